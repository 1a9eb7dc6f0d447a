/**
 * @file
 * @brief An entry of a journal.
 */
#ifndef BLITZDB_SERVER_RAFT_ENTRY_H
#define BLITZDB_SERVER_RAFT_ENTRY_H

#include <stdint.h>

/** Largest size of an entry. */
enum { BZS_ENTRY_SIZE_MAX = 1 << 20 };

/** What an entry holds. */
enum bzs_raft_entry_kind {
    BZS_ENTRY_CHANGES = 1,   /**< a frame of changes, or its end */
    BZS_ENTRY_BARRIER,       /**< nothing */
    BZS_ENTRY_CONFIGURATION, /**< who is in the group */
    BZS_ENTRY_PART,          /**< a piece of a frame that goes on */
};

/** What is known of an entry without reading it. */
struct bzs_raft_entry {
    uint64_t term;
    uint64_t position; /**< of the database behind it */
    uint32_t size;
    uint32_t kind;
};

#endif
