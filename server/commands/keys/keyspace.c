/**
 * @file
 * @brief DBSIZE, FLUSHDB, FLUSHALL and SWAPDB: commands on whole keyspaces, which Redis calls databases.
 */
#include "base/import_marks.h"
#include "commands/data.h"
#include "commands/long.h"
#include "commands/search/schema.h"
#include "session/changes.h"
#include "session/dispatch/scope.h"
#include "session/shared/server.h"
#include "sharding/router.h"

#include <limits.h>

static void run_dbsize(struct bzs_call *call) {
    uint64_t keys = 0;

    if (bzs_data_succeeded(call, blitzdb_count(call->db, &keys, NULL)))
        bzs_reply_integer(call->reply, (int64_t)keys);
}

struct dropping {
    blitzdb *db;
    blitzdb_status status;
};

/**
 * Drops an index if a client created it. Indexes that the program embedding the server declared are kept,
 * because that program relies on them.
 */
static void drop_if_of_client(void *user, const blitzdb_index_info *info) {
    struct dropping *dropping = user;
    if (bzs_schema_note(info->index) == NULL)
        return;
    blitzdb_status status = blitzdb_index_drop(dropping->db, info->index->name);
    if (status != BLITZDB_OK && status != BLITZDB_NOT_FOUND)
        dropping->status = status;
}

static blitzdb_status drop_indexes(blitzdb *db) {
    struct dropping dropping = {db, BLITZDB_OK};
    blitzdb_status status = blitzdb_index_describe(db, NULL, drop_if_of_client, &dropping);
    return status == BLITZDB_OK ? dropping.status : status;
}

static blitzdb_status drop_all_indexes(blitzdb *db) {
    blitzdb_status status = BLITZDB_OK;
    for (unsigned i = 0; status == BLITZDB_OK && i < blitzdb_keyspace_count(db); i++) {
        status = blitzdb_keyspace(db, i, &db);
        if (status == BLITZDB_OK)
            status = drop_indexes(db);
    }
    return status;
}

static bool is_async(const struct bzs_call *call) {
    return call->argc == 2 && bzs_arg_is(call->argv[1], "async");
}

/** Records a flush or a swap, so that running imports and migrations can tell that their keys may be gone. */
static blitzdb_status note_flush(const struct bzs_call *call) {
    atomic_fetch_add(&call->server->flushes, 1);
    bzs_router_note_keyless_write(call->server->cluster);
    return bzs_import_note_flush(call->db);
}

/**
 * Drops the indexes and the keys. It runs in one section, so that no backup or recovery has the keys without
 * their indexes. A flush that an import replays keeps the indexes, because they were created on this server
 * and did not come from the import's source.
 */
static blitzdb_status flush_with_indexes(struct bzs_call *call, const void *user) {
    const uint32_t flags = *(const uint32_t *)user;
    if (call->session->worker->replay_ms != 0) /* IMPORT itself has restarted any migration. */
        return blitzdb_flush(call->db, flags);
    blitzdb_status status = note_flush(call);
    if (status == BLITZDB_OK)
        status = (flags & BLITZDB_FLUSH_ALL) != 0 ? drop_all_indexes(call->db) : drop_indexes(call->db);
    return status == BLITZDB_OK ? blitzdb_flush(call->db, flags) : status;
}

/**
 * Runs FLUSHDB or FLUSHALL. The keys are deleted before the reply is sent. Their memory is freed by then too,
 * except with ASYNC or in a transaction. Returns false after an error reply.
 */
static bool flush(struct bzs_call *call, uint32_t flags) {
    if (call->argc > 1 && !is_async(call) && (call->argc > 2 || !bzs_arg_is(call->argv[1], "sync"))) {
        bzs_reply_syntax_error(call);
        return false;
    }
    if (is_async(call) || call->session->in_exec)
        flags |= BLITZDB_FLUSH_ASYNC;
    if (!bzs_data_succeeded(call, bzs_scope_run_alone(call, false, flush_with_indexes, &flags)))
        return false;
    bzs_call_flushed(call);
    bzs_reply_simple(call->reply, "OK");
    return true;
}

/**
 * Returns true if FLUSHDB would free so many keys that the other clients of this thread would have to wait.
 */
static bool flushdb_is_long(const struct bzs_call *call) {
    uint64_t keys = 0;
    return !is_async(call) && blitzdb_count(call->db, &keys, NULL) == BLITZDB_OK && keys >= BZS_LONG_ELEMENTS;
}

static void run_flushdb(struct bzs_call *call) {
    (void)flush(call, 0);
}

/**
 * Returns true if FLUSHALL must write a snapshot, as in Redis. Without a WAL, a crash would bring the keys
 * back.
 */
static bool flushall_saves(const struct bzs_call *call) {
    return !call->server->is_embedded && bzs_server_relies_on_snapshots(call->server);
}

static bool flushall_is_long(const struct bzs_call *call) {
    blitzdb_stats_info stats = {.struct_size = sizeof stats};
    return flushall_saves(call) || (!is_async(call) && blitzdb_stats(call->db, &stats) == BLITZDB_OK &&
                                    stats.keys >= BZS_LONG_ELEMENTS);
}

static void run_flushall(struct bzs_call *call) {
    if (!flush(call, BLITZDB_FLUSH_ALL) || !flushall_saves(call))
        return;
    call->session->must_save = true;
    bzs_session_save_flush(call->session);
}

/**
 * Parses a database number. `name` is "first" or "second", for the error message. Returns false after an
 * error reply.
 */
static bool parse_index(struct bzs_call *call, size_t index, const char *name, int *number_out) {
    int64_t number = 0;

    if (!bzs_parse_integer(call->argv[index], &number) || number < INT_MIN || number > INT_MAX) {
        bzs_reply_error(call->reply, "ERR invalid %s DB index", name);
        return false;
    }
    *number_out = (int)number;
    return true;
}

static void run_swapdb(struct bzs_call *call) {
    int first = 0;
    int second = 0;

    if (!bzs_call_has_keyspaces(call, "SWAPDB") || !parse_index(call, 1, "first", &first) ||
        !parse_index(call, 2, "second", &second))
        return;
    const int64_t databases = call->server->config->databases;
    if (first < 0 || first >= databases || second < 0 || second >= databases) {
        bzs_reply_error(call->reply, "ERR DB index is out of range");
        return;
    }
    const bool disturbs_import = first != second && call->session->worker->replay_ms == 0;
    if ((!disturbs_import || bzs_data_succeeded(call, note_flush(call))) &&
        bzs_data_succeeded(call, blitzdb_swap_keyspaces(call->db, (unsigned)first, (unsigned)second)))
        bzs_reply_simple(call->reply, "OK");
}

const struct bzs_command bzs_commands_keyspace[] = {
    {.name = "dbsize",
     .handler = run_dbsize,
     .arity = 1,
     .flags = BZS_READONLY | BZS_FAST,
     .categories = BZS_AT_KEYSPACE,
     .family = BZS_FAMILY_SERVER,
     .since = "1.0.0",
     .summary = "Counts the keys of the selected database.",
     .tips = "request_policy:all_shards response_policy:agg_sum"},
    {.name = "flushall",
     .handler = run_flushall,
     .is_long = flushall_is_long,
     .arity = -1,
     .flags = BZS_WRITE,
     .categories = BZS_AT_DANGEROUS | BZS_AT_KEYSPACE,
     .family = BZS_FAMILY_SERVER,
     .since = "1.0.0",
     .summary = "Removes all keys of all databases.",
     .complexity = "O(N) for N keys",
     .arguments = "?async(async=ASYNC@4.0.0 sync=SYNC@6.2.0)",
     .history = "4.0.0 ASYNC|6.2.0 SYNC",
     .tips = "request_policy:all_shards response_policy:all_succeeded"},
    {.name = "flushdb",
     .handler = run_flushdb,
     .is_long = flushdb_is_long,
     .arity = -1,
     .flags = BZS_WRITE,
     .categories = BZS_AT_DANGEROUS | BZS_AT_KEYSPACE,
     .family = BZS_FAMILY_SERVER,
     .since = "1.0.0",
     .summary = "Removes all keys of the selected database.",
     .complexity = "O(N) for N keys",
     .arguments = "?async(async=ASYNC@4.0.0 sync=SYNC@6.2.0)",
     .history = "4.0.0 ASYNC|6.2.0 SYNC",
     .tips = "request_policy:all_shards response_policy:all_succeeded"},
    {.name = "swapdb",
     .handler = run_swapdb,
     .arity = 3,
     .flags = BZS_WRITE | BZS_FAST,
     .categories = BZS_AT_DANGEROUS | BZS_AT_KEYSPACE,
     .family = BZS_FAMILY_SERVER,
     .since = "4.0.0",
     .summary = "Exchanges the keys of two databases.",
     .arguments = "index1:integer index2:integer"},
    {.name = NULL},
};
