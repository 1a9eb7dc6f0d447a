#include "follow/full_sync.h"

#include "entry_commands.h"
#include "follow/left_out.h"
#include "follow/list_mirror.h"
#include "stream_entry.h"

/* A longer string is sent in chunks, so that no entry of a Raft log becomes large. */
enum { CHUNK_BYTES = 1 << 20 };

/* ---- Deleting ---- */

static bool is_scan_reply(const struct bzt_reply *reply) {
    return reply->type == BZT_ARRAY && reply->count == 2 && bzt_type_has_text(reply->elements[0].type) &&
           reply->elements[0].size <= BZS_DECIMAL_SIZE && bzt_type_has_elements(reply->elements[1].type);
}

static bool delete_listed(struct bzx_applier *applier, size_t shard, struct bzx_destination from,
                          const struct bzt_reply *keys) {
    for (const struct bzt_reply *key = keys->elements; key < keys->elements + keys->count; key++) {
        const struct bzs_slice words[] = {{"UNLINK", 6}, {key->text, key->size}};
        if (bzt_type_has_text(key->type) && bzx_applier_is_of_shard(applier, shard, words[1]) &&
            !bzx_writer_add(applier->writer, from, words, 2))
            return false;
    }
    return true;
}

/* Deletes a master's keys in one keyspace of one group. Sets `is_absent_out` if the group lacks the
 * keyspace. */
static bool delete_in_keyspace(struct bzx_applier *applier, size_t shard, struct bzx_destination from,
                               bool *is_absent_out) {
    char cursor[BZS_DECIMAL_SIZE + 1] = "0";
    for (bool has_more = true; has_more;) {
        const struct bzs_slice words[] = {{"IMPORT", 6},        {"READ", 4},  {"SCAN", 4},
                                          bzs_slice_of(cursor), {"COUNT", 5}, {"2000", 4}};
        uint64_t connections = bzx_writer_connections(applier->writer);
        struct bzt_reply *reply = bzx_writer_call(applier->writer, from, words, 6);
        if (reply == NULL)
            return false;
        bool is_stale = connections != bzx_writer_connections(applier->writer) && strcmp(cursor, "0") != 0;
        bool is_listed = is_scan_reply(reply), is_error = reply->type == BZT_ERROR;
        *is_absent_out =
            is_error && (strstr(reply->text, "DB index") != NULL || strstr(reply->text, "SELECT") != NULL);
        bool is_done = is_listed
                           ? delete_listed(applier, shard, from, &reply->elements[1])
                           : is_stale || *is_absent_out ||
                                 bzx_fail(applier->failure, BZX_EXIT_FAILED, "cannot scan the target: %.500s",
                                          is_error ? reply->text : "unexpected reply");
        (void)snprintf(cursor, sizeof cursor, "%s", is_listed && !is_stale ? reply->elements[0].text : "0");
        has_more = is_stale || strcmp(cursor, "0") != 0;
        bzt_reply_destroy(reply);
        if (!is_done)
            return false;
    }
    return true;
}

bool bzx_full_sync_delete(struct bzx_applier *applier, size_t shard, int keyspace) {
    unsigned first = keyspace < 0 ? 0 : (unsigned)keyspace,
             end = keyspace < 0 ? BLITZDB_KEYSPACES_MAX : first + 1;
    bzx_list_mirror_clear(applier);
    for (unsigned group = 0; group < bzx_deployment_count(applier->deployment); group++) {
        bool is_absent = false;
        for (unsigned at = first; at < end && !is_absent; at++)
            if (!delete_in_keyspace(applier, shard, (struct bzx_destination){group, at}, &is_absent))
                return false;
    }
    return bzx_left_out_forget(applier, shard, keyspace);
}

/* ---- Writing ---- */

static bool call_function_command(struct bzx_applier *applier, const struct bzs_slice words[], size_t count) {
    bool is_refused = false;
    applier->has_libraries = true;
    for (unsigned group = 0; group < bzx_deployment_count(applier->deployment) && !is_refused; group++) {
        struct bzt_reply *reply =
            bzx_writer_call_write(applier->writer, (struct bzx_destination){group, 0}, words, count);
        if (reply == NULL)
            return false;
        /* "Library not found" is ignored, because every master sends the deletion and a call may be
         * repeated. */
        is_refused = reply->type == BZT_ERROR && strstr(reply->text, "Library not found") == NULL;
        if (is_refused) {
            progress_line_clear(applier->line);
            (void)fprintf(stderr, "left out: FUNCTION %.*s: %s\n", (int)words[1].size, words[1].data,
                          reply->text);
            bzx_tally_skip(applier->tally, "library that the server refuses", 1);
        }
        bzt_reply_destroy(reply);
    }
    return true;
}

bool bzx_full_sync_function(struct bzx_applier *applier, const struct bzs_slice words[], size_t count) {
    bzx_library_versions_clear(&applier->libraries);
    return call_function_command(applier, words, count);
}

static bool put_library(struct bzx_applier *applier, const struct bzx_entry *entry) {
    const struct bzs_slice words[] = {
        {"FUNCTION", 8}, {"LOAD", 4}, {"REPLACE", 7}, {entry->value, entry->value_size}};
    const enum bzx_library_version version =
        bzx_library_versions_check(&applier->libraries, entry, applier->tally, applier->line);
    if (version == BZX_LIBRARY_NO_MEMORY)
        return bzx_fail_memory(applier->failure);
    applier->tally->libraries += version == BZX_LIBRARY_NEW;
    return call_function_command(applier, words, 4);
}

static bool put_string(struct bzx_writer *writer, struct bzx_destination to, const struct bzx_entry *entry) {
    char time[BZS_DECIMAL_SIZE];
    struct bzs_slice rest = {entry->value, entry->value_size};
    struct bzs_slice words[5] = {{"SET", 3}, {entry->key, entry->key_size}, rest, {"PXAT", 4}};
    size_t count = entry->expire_at_ms != 0 ? 5 : 3;
    if (entry->expire_at_ms != 0)
        words[4] = (struct bzs_slice){time, bzs_format_integer(entry->expire_at_ms, time)};
    do {
        words[2] = (struct bzs_slice){rest.data, rest.size < CHUNK_BYTES ? rest.size : CHUNK_BYTES};
        if (!bzx_writer_add(writer, to, words, count))
            return false;
        rest = bzs_slice_from(rest, CHUNK_BYTES);
        words[0] = (struct bzs_slice){"APPEND", 6};
        count = 3;
    } while (rest.size > 0);
    return true;
}

struct building {
    struct bzx_writer *writer;
    struct bzx_destination to;
};

/* Passes a command to the writer, as a ::bzx_command_fn. The key does not exist yet, so DEL is dropped. */
static bool add_command(void *user, const struct bzs_slice words[], size_t count) {
    const struct building *building = user;
    return bzs_slice_is(words[0], "DEL") || bzx_writer_add(building->writer, building->to, words, count);
}

static bool put_collection(struct bzx_applier *applier, struct bzx_destination to,
                           const struct bzx_entry *entry) {
    struct building building = {applier->writer, to};
    blitzdb_value *stream = NULL;
    if (entry->type == BLITZDB_TYPE_STREAM && (stream = bzx_stream_load(entry, applier->failure)) == NULL)
        return false;
    bool is_put = bzx_entry_commands(entry, stream != NULL ? blitzdb_value_handle(stream) : NULL,
                                     BLITZDB_RDB_REDIS_8_8, add_command, &building);
    blitzdb_value_destroy(stream);
    return is_put || (!bzx_writer_has_gap(applier->writer) && bzx_fail_memory(applier->failure));
}

bool bzx_full_sync_put(struct bzx_applier *applier, const struct bzx_entry *entry) {
    if (entry->type == BZX_TYPE_LIBRARY)
        return put_library(applier, entry);
    const struct bzx_destination to =
        bzx_applier_destination(applier, entry->keyspace, (struct bzs_slice){entry->key, entry->key_size});
    bool is_string = entry->type == BLITZDB_TYPE_STRING;
    bzx_tally_count(applier->tally,
                    is_string ? entry->key_size + entry->value_size : bzx_entry_measure(entry).bytes,
                    entry->expire_at_ms != 0);
    return is_string ? put_string(applier->writer, to, entry) : put_collection(applier, to, entry);
}
