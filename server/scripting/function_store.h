/**
 * @file
 * @brief Stores the function libraries in an attachment of the database. This module does not use Lua.
 *
 * The shared `functions_version` increases with each change, while all locks of the database are held. A
 * thread that reads the version and then the attachment therefore gets libraries that are at least as new as
 * that version. `functions_counted` caches the counts, so INFO and FUNCTION STATS need neither locks nor Lua.
 */
#ifndef BLITZDB_SERVER_FUNCTION_STORE_H
#define BLITZDB_SERVER_FUNCTION_STORE_H

#include "protocol/rdb/libraries.h"
#include "session/call.h"

struct bzs_function_counts {
    uint32_t libraries, functions;
};

/** A replacement for all stored libraries. A zeroed update deletes them unconditionally. */
struct bzs_function_update {
    struct bzs_slice payload;
    size_t offset; /**< The number of stored bytes that are kept. `payload` replaces the bytes after them. */
    struct bzs_function_counts counts;
    const uint64_t *version; /**< The version that the update is based on, or NULL for no check. */
    bool grows;              /**< The update may add data, so it is refused at the memory limit. */
};

/**
 * Increments the version and forgets the cached counts. Call it if the libraries may have been changed
 * outside this module.
 */
void bzs_function_store_invalidate(struct bzs_server *server);

/** Returns the current version. On a follower or a replica, it increases after any replicated change. */
uint64_t bzs_function_store_version(const struct bzs_call *call);

/** Stores an update. Returns ::BLITZDB_CONDITION_FAILED if another change came first. */
blitzdb_status bzs_function_store_put(const struct bzs_call *call, const struct bzs_function_update *update);

/** Serializes all libraries into a payload. The caller frees `payload_out->data`, even after a failure. */
blitzdb_status bzs_function_store_dump(blitzdb *db, struct bzs_rdb_payload *payload_out);

/** Gets the counts. Returns false if there are libraries that have not been compiled and counted yet. */
bool bzs_function_store_count(const struct bzs_call *call, struct bzs_function_counts *counts_out);

/** Caches the counts of the stored libraries, unless counts are already cached. */
void bzs_function_store_cache_counts(struct bzs_server *server, struct bzs_function_counts counts);

#endif
