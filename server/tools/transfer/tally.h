/**
 * @file
 * @brief Counts what was moved and what was left out, and says so at the end.
 */
#ifndef BLITZDB_TRANSFER_TALLY_H
#define BLITZDB_TRANSFER_TALLY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

struct bzx_entry;

enum { BZX_TALLY_KINDS = 24, BZX_TALLY_NAME_SIZE = 40 };

/** Something that could not be moved, and how often. */
struct bzx_skipped {
    char name[BZX_TALLY_NAME_SIZE];
    uint64_t count;
};

/** Zeroed: nothing yet. */
struct bzx_tally {
    uint64_t entries;   /**< put into the sink */
    uint64_t bytes;     /**< of their keys and values */
    uint64_t expiring;  /**< of these, entries with an expiry */
    uint64_t expired;   /**< not put: their time had passed */
    uint64_t existing;  /**< not put: the key was there and --skip-existing was given */
    uint64_t gone;      /**< deleted or expired between being listed and being read */
    uint64_t clamped;   /**< expiries of keys and fields that were lowered to the limit of the target */
    uint64_t libraries; /**< function libraries, which are not counted as entries */
    uint64_t indexes;   /**< indexes, which are not counted as entries either */
    struct bzx_skipped
        skipped[BZX_TALLY_KINDS]; /**< by name; the last is for all others if they are too many */
    unsigned kinds;
    /** Says whether a server was written to while it was scanned, and what kind of server it is. */
    enum { BZX_SOURCE_UNCHANGED, BZX_REDIS_CHANGED, BZX_BLITZDB_CHANGED } source_changed;
    bool needs_attention; /**< a notice was printed that makes the exit status 3 */
    bool is_silent;       /**< keys that are left out are counted, but not named */
};

/** Counts an entry that was put; `bytes` are those of key and value. */
void bzx_tally_count(struct bzx_tally *tally, size_t bytes, bool expires);

/** Counts things that could not be moved: "key of type array", "command VADD". */
void bzx_tally_skip(struct bzx_tally *tally, const char *name, uint64_t count);

/** Counts a key that could not be moved, and names it on standard error. Only the key and keyspace are used.
 */
void bzx_tally_skip_key(struct bzx_tally *tally, const char *reason, const struct bzx_entry *entry);

/** Prints a line such as `label: reason: {"keyspace":0,"key":"a"}`. */
void bzx_print_key(FILE *out, const char *label, const char *reason, const struct bzx_entry *entry);

/**
 * Counts an index or an alias as left out. Each name counts once, because a server may show the same index in
 * all its keyspaces.
 */
void bzx_tally_skip_index(struct bzx_tally *tally, const char *index, bool is_alias);

/** How many could not be moved. */
uint64_t bzx_tally_skipped(const struct bzx_tally *tally);

/** Prints how many expiries were clamped, if any were. */
void bzx_tally_print_notice(const struct bzx_tally *tally, FILE *out);

/** Prints what there is to say in one or more lines; `done` is "dumped", "restored" and so on. */
void bzx_tally_print(const struct bzx_tally *tally, FILE *out, const char *done, double seconds);

#endif
