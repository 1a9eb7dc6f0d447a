/**
 * @file
 * @brief An entry of the Raft log.
 *
 * A *frame* is a batch of database changes. It may span several entries.
 */
#ifndef BLITZDB_SERVER_RAFT_ENTRY_H
#define BLITZDB_SERVER_RAFT_ENTRY_H

#include <stdint.h>

/** The largest payload of an entry, in bytes. */
enum { BZS_ENTRY_SIZE_MAX = 1 << 20 };

/** The kinds of entry. */
enum bzs_raft_entry_kind {
    BZS_ENTRY_CHANGES = 1,   /**< A whole frame of database changes, or the last part of one. */
    BZS_ENTRY_BARRIER,       /**< The no-op entry with which a leader begins its term. */
    BZS_ENTRY_CONFIGURATION, /**< The members of the group. */
    BZS_ENTRY_PART,          /**< A part of a frame that continues in a later entry. */
};

/** The description of an entry, which is kept in memory. */
struct bzs_raft_entry {
    uint64_t term;
    uint64_t position; /**< The database position after this entry. */
    uint32_t size;
    uint32_t kind;
};

#endif
