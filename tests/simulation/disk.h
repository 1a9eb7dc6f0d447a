/**
 * @file
 * @brief One directory whose power can fail. As strict as mem_env.h, but it is damaged in place, and cheaply.
 *
 * Contents and names become durable apart. Of the changes of names any may survive. What a failed sync should
 * have saved can be read, but no later sync saves it.
 */
#ifndef BLITZDB_TESTS_DISK_H
#define BLITZDB_TESTS_DISK_H

#include <stdbool.h>

#include <blitzdb/env.h>

#define DISK_DIRECTORY "/data/group"

/** What a file call does. */
enum disk_call { DISK_READS, DISK_GROWS, DISK_CHANGES, DISK_SYNCS };

/** Zeroed but for `before`: empty. */
struct disk {
    /** Sees each call first, and may let time pass; answers 0, or the errno with which it fails. */
    int (*before)(struct disk *disk, enum disk_call call, const char *verb, const char *path);
    struct disk_name *names;
    blitzdb_file *files;
    struct disk_move *moves; /**< changes of names that are not durable */
    size_t move_count;
    int open_count;
};

/** Fills in the file calls of an environment whose `user` points to a disk. */
void disk_serve(blitzdb_env *env);
/** Keeps, loses, tears or damages what is not durable. No file is open. */
void disk_lose_power(struct disk *disk);
/** Makes it empty, and frees all. */
void disk_wipe(struct disk *disk);

#endif
