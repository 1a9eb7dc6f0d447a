/**
 * @file
 * @brief Libraries of functions as entries: out of a payload, and into a database.
 */
#ifndef BLITZDB_TRANSFER_LIBRARY_ENTRY_H
#define BLITZDB_TRANSFER_LIBRARY_ENTRY_H

#include "entry_source.h"
#include "protocol/rdb/libraries.h"

/** Borrows the code. */
static inline struct bzx_entry bzx_library_entry(struct bzs_slice code) {
    return (struct bzx_entry){
        .key = "", .value = code.data, .value_size = code.size, .type = BZX_TYPE_LIBRARY};
}

enum bzx_step bzx_library_next(struct bzs_rdb_libraries *libraries, struct bzx_entry *entry_out,
                               struct bzx_failure *failure);

/**
 * Puts one in the place of its namesake; nothing is compiled. CONDITION_FAILED: that one is kept.
 * INVALID: its first line is not that of a library.
 */
blitzdb_status bzx_library_store(blitzdb *db, const struct bzx_entry *entry, bool keeps_existing);

#endif
