/**
 * @file
 * @brief Converts the function libraries of a payload into entries, and stores such entries in a database.
 */
#ifndef BLITZDB_TRANSFER_LIBRARY_ENTRY_H
#define BLITZDB_TRANSFER_LIBRARY_ENTRY_H

#include "entry_source.h"
#include "protocol/rdb/libraries.h"

/** Returns an entry that borrows the code. */
static inline struct bzx_entry bzx_library_entry(struct bzs_slice code) {
    return (struct bzx_entry){
        .key = "", .value = code.data, .value_size = code.size, .type = BZX_TYPE_LIBRARY};
}

enum bzx_step bzx_library_next(struct bzs_rdb_libraries *libraries, struct bzx_entry *entry_out,
                               struct bzx_failure *failure);

/**
 * Stores a library without compiling it, replacing one of the same name. CONDITION_FAILED means that the
 * existing library was kept, and INVALID that the first line is not a valid library header.
 */
blitzdb_status bzx_library_store(blitzdb *db, const struct bzx_entry *entry, bool keeps_existing);

#endif
