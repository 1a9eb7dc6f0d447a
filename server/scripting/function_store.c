#include "scripting/function_store.h"

#include "session/dispatch/scope.h"
#include "session/shared/shared.h"
#include "sharding/router.h"

/** Packs both counts into one word. The result is never 0, because 0 means that the counts are unknown. */
static uint64_t pack_counts(struct bzs_function_counts counts) {
    return ~((uint64_t)counts.libraries << 32 | counts.functions);
}

static bool has_none(blitzdb *db) {
    void *tail;
    size_t size;
    /* The offset is beyond the end of any attachment, so nothing is copied. */
    return blitzdb_attachment_get_tail(db, BZS_LIBRARIES_ATTACHMENT, SIZE_MAX, &tail, &size) ==
           BLITZDB_NOT_FOUND;
}

void bzs_function_store_invalidate(struct bzs_server *server) {
    server->served->functions_version++;
    server->served->functions_counted = 0;
}

/**
 * Returns true if the server is embedded in a host program, and its database has received libraries although
 * none were counted. The position of a replica cannot reveal this change, because it is 0 both before the
 * first snapshot and after the promotion.
 */
static bool has_received_libraries(const struct bzs_call *call) {
    const uint64_t none = pack_counts((struct bzs_function_counts){0, 0});
    return call->server->is_embedded && call->server->served->functions_counted == none &&
           !has_none(call->db);
}

static void check_position(struct bzs_server *server) {
    if (!server->is_embedded && !bzs_server_follows(server))
        return;
    uint64_t position = blitzdb_changes_position(server->db);
    if (position != server->served->functions_position) {
        bzs_function_store_invalidate(server);
        server->served->functions_position = position;
    }
}

uint64_t bzs_function_store_version(const struct bzs_call *call) {
    check_position(call->server);
    if (has_received_libraries(call))
        bzs_function_store_invalidate(call->server);
    return call->server->served->functions_version;
}

/**
 * Stores the function libraries in the database. `call->db` is the handle of a transaction that holds all
 * locks.
 */
static blitzdb_status put(struct bzs_call *call, const void *user) {
    const struct bzs_function_update *update = user;
    struct bzs_server *server = call->server;
    size_t size = update->counts.libraries > 0 ? update->payload.size : 0;
    if (update->version != NULL && *update->version != server->served->functions_version)
        return BLITZDB_CONDITION_FAILED;
    blitzdb_status status = blitzdb_attachment_set_tail(call->db, BZS_LIBRARIES_ATTACHMENT, update->offset,
                                                        update->payload.data, size);
    if (status == BLITZDB_OK) {
        server->served->functions_version++;
        server->served->functions_counted = pack_counts(update->counts);
        bzs_router_note_keyless_write(server->cluster);
    }
    return status;
}

blitzdb_status bzs_function_store_put(const struct bzs_call *call, const struct bzs_function_update *update) {
    return bzs_scope_run_alone(call, update->grows, put, update);
}

blitzdb_status bzs_function_store_dump(blitzdb *db, struct bzs_rdb_payload *payload_out) {
    struct bzs_rdb_libraries stored;
    bzs_rdb_libraries_open_stored(&stored, db);
    bzs_rdb_libraries_begin(payload_out);
    for (struct bzs_slice code; bzs_rdb_libraries_next(&stored, &code);)
        bzs_rdb_libraries_add(payload_out, code);
    blitzdb_status status = bzs_rdb_libraries_close(&stored);
    return bzs_rdb_libraries_end(payload_out) ? status : BLITZDB_NO_MEMORY;
}

void bzs_function_store_cache_counts(struct bzs_server *server, struct bzs_function_counts counts) {
    uint64_t unknown = 0;
    (void)atomic_compare_exchange_strong(&server->served->functions_counted, &unknown, pack_counts(counts));
}

bool bzs_function_store_count(const struct bzs_call *call, struct bzs_function_counts *counts_out) {
    *counts_out = (struct bzs_function_counts){0, 0};
    if (call->session->worker->loading)
        return true;
    check_position(call->server);
    if (call->server->served->functions_counted == 0 && has_none(call->db))
        bzs_function_store_cache_counts(call->server, *counts_out);
    uint64_t counted = call->server->served->functions_counted;
    if (counted != 0)
        *counts_out = (struct bzs_function_counts){(uint32_t)(~counted >> 32), (uint32_t)~counted};
    return counted != 0;
}
