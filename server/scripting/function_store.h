/**
 * @file
 * @brief Where the libraries of functions are: in an attachment of the database. Knows no Lua.
 *
 * The server's `functions_version` goes up with each change, under all locks of the database. Who reads
 * the version first and the attachment then has nothing older than that version. `functions_counted` spares
 * INFO and FUNCTION STATS both locks and Lua.
 */
#ifndef BLITZDB_SERVER_FUNCTION_STORE_H
#define BLITZDB_SERVER_FUNCTION_STORE_H

#include "protocol/rdb/libraries.h"
#include "session/call.h"

struct bzs_function_counts {
    uint32_t libraries, functions;
};

/** What takes the place of all libraries. Zeroed is none of them, whatever is there. */
struct bzs_function_update {
    struct bzs_slice payload;
    struct bzs_function_counts counts;
    const uint64_t *version; /**< that it was made from; NULL: none */
    bool grows;              /**< it is refused at the memory limit */
};

/** The libraries may have changed, and not by this server. */
void bzs_function_store_invalidate(struct bzs_server *server);

/** The version; on a follower it goes up with whatever was applied. */
uint64_t bzs_function_store_version(struct bzs_server *server);

/** CONDITION_FAILED: another change came between. */
blitzdb_status bzs_function_store_put(const struct bzs_call *call, const struct bzs_function_update *update);

/** Writes all libraries as a payload or a file, whose `data` the caller frees in any case. */
blitzdb_status bzs_function_store_dump(blitzdb *db, bool is_file, struct bzs_rdb_payload *payload_out);

/** False: there are libraries, and none has been compiled since the start. */
bool bzs_function_store_count(const struct bzs_call *call, struct bzs_function_counts *counts_out);

/** Tells what was found in the database; it counts unless something is known already. */
void bzs_function_store_cache_counts(struct bzs_server *server, struct bzs_function_counts counts);

#endif
