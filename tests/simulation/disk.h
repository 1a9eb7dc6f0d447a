/**
 * @file
 * @brief A simulated directory that can lose power. It is as strict as mem_env.h, but applies damage in
 * place, which is faster.
 *
 * File contents and directory entries become durable separately, and any subset of unsynced directory changes
 * may survive. After a failed sync the data can still be read, but no later sync makes it durable.
 */
#ifndef BLITZDB_TESTS_DISK_H
#define BLITZDB_TESTS_DISK_H

#include <stdbool.h>

#include <blitzdb/env.h>

#define DISK_DIRECTORY "/data/group"

/** The kinds of file call. */
enum disk_call { DISK_READS, DISK_GROWS, DISK_CHANGES, DISK_SYNCS };

/** A disk is empty when everything but `before` is zeroed. */
struct disk {
    /**
     * Runs before each file call, and may let time pass. Returns 0, or the errno with which the call fails.
     */
    int (*before)(struct disk *disk, enum disk_call call, const char *verb, const char *path);
    struct disk_name *names;
    blitzdb_file *files;
    struct disk_move *moves; /**< The directory changes that are not durable yet. */
    size_t move_count;
    int open_count;
};

/** Fills in the file functions of an environment whose `user` points to a disk. */
void disk_serve(blitzdb_env *env);
/** Randomly keeps, loses, tears or damages everything that is not durable. No file may be open. */
void disk_lose_power(struct disk *disk);
/** Empties the disk and frees its memory. */
void disk_wipe(struct disk *disk);

#endif
