#include "server_source.h"

#include <blitzdb/keyspace.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "bzt_interrupt.h"
#include "library_entry.h"
#include "replica/change_watch.h"
#include "replica/topology.h"
#include "server_keyspaces.h"
#include "server_reply.h"

enum {
    SCAN_COUNT = 512,
    GROUP_KEYS_MAX = 256,
    GROUP_BYTES_MAX = 4 << 20,
    LARGE_BYTES = 256 << 10,  /* a collection of this size is fetched alone */
    GUESSED_BYTES = 64 << 10, /* assumed if the server reports no size */
    NUMBER_SIZE = 24,
    WATCH_PERIOD_MS = 1000,
};

/* What is known of a key before it is fetched. */
struct probe {
    enum { KEY_STRING, KEY_COLLECTION, KEY_LEFT_OUT } kind;
    size_t size; /* an estimate; SIZE_MAX for a large collection */
};

/* One SCAN answer at a time, and of its keys one group at a time. */
struct server_source {
    struct bzx_source source;
    struct bzt_client *client;
    const char *pattern;
    bool has_expire_time; /* the server knows PEXPIRETIME */
    bool has_slots;       /* the server refuses a transaction with keys of several slots */
    bool is_cut_off;      /* the server has been reported as a replica without a master */
    struct bzx_change_watch watch;
    int64_t watched_ms;
    struct bzx_server_keyspaces keyspaces;
    unsigned index;               /* of the current keyspace in the list */
    bool is_begun;                /* the current keyspace is selected */
    bool is_last;                 /* the current batch is the last one of its keyspace */
    uint64_t cursor, next_cursor; /* that brought the current batch, and that brings the next */

    struct bzt_reply *batch; /* answer to SCAN: cursor and keys */
    struct probe *probes;    /* one for each key of the batch */
    size_t at;               /* the first key behind the group */
    size_t group[GROUP_KEYS_MAX];
    size_t group_size, group_at;
    size_t answered; /* the keys of the group whose transaction has been read */
    /* The reply to EXEC, with alternating expiries and values, or to a single DUMP. */
    struct bzt_reply *values;
    const struct bzt_reply *answers; /* the next expiry and value, in `values` or `alone` */
    struct bzt_reply alone[2];       /* borrows from `values` */
    struct bzx_packing elements;
    int64_t now_ms; /* of the server, without PEXPIRETIME */

    bool wants_libraries;        /* they are returned after the keys */
    struct bzt_reply *functions; /* the reply to FUNCTION DUMP */
    struct bzs_rdb_libraries libraries;
};

static const struct bzt_reply *batch_keys(const struct server_source *self) {
    return &self->batch->elements[1];
}

static bool fail_answer(struct server_source *self, const char *what, struct bzx_failure *failure) {
    return bzx_fail(failure, BZX_EXIT_FAILED, "%.200s: unexpected reply to %s", bzt_client_name(self->client),
                    what);
}

/* Reads an answer that need only not be an error. */
static bool expect(struct server_source *self, const char *what, struct bzx_failure *failure) {
    struct bzt_reply *reply = bzx_server_read(self->client, what, failure);
    bzt_reply_destroy(reply);
    return reply != NULL;
}

static bool select_keyspace(struct server_source *self, struct bzx_failure *failure) {
    char number[NUMBER_SIZE];
    (void)snprintf(number, sizeof number, "%u", self->keyspaces.list[self->index].number);
    if (!bzt_client_append_words(self->client, "SELECT", number, NULL))
        return bzx_fail_memory(failure);
    self->is_begun = true;
    return expect(self, "SELECT", failure);
}

static void drop_batch(struct server_source *self) {
    bzt_reply_destroy(self->batch);
    bzt_reply_destroy(self->values);
    free(self->probes);
    self->batch = self->values = NULL;
    self->probes = NULL;
    self->at = self->group_size = self->group_at = self->answered = 0;
}

/* Whether the answer is a cursor and an array of keys. */
static bool is_scan_answer(const struct bzt_reply *reply) {
    if (reply->type != BZT_ARRAY || reply->count != 2 || reply->elements[0].type != BZT_BULK ||
        reply->elements[1].type != BZT_ARRAY)
        return false;
    const struct bzt_reply *keys = &reply->elements[1];
    for (size_t i = 0; i < keys->count; i++)
        if (keys->elements[i].type != BZT_BULK)
            return false;
    return true;
}

static bool scan(struct server_source *self, struct bzx_failure *failure) {
    char cursor[NUMBER_SIZE], count[NUMBER_SIZE];
    (void)snprintf(cursor, sizeof cursor, "%" PRIu64, self->cursor);
    (void)snprintf(count, sizeof count, "%d", SCAN_COUNT);
    bool is_appended = self->pattern != NULL
                           ? bzt_client_append_words(self->client, "SCAN", cursor, "MATCH", self->pattern,
                                                     "COUNT", count, NULL)
                           : bzt_client_append_words(self->client, "SCAN", cursor, "COUNT", count, NULL);
    if (!is_appended)
        return bzx_fail_memory(failure);
    self->batch = bzx_server_read(self->client, "SCAN", failure);
    if (self->batch == NULL)
        return false;
    if (!is_scan_answer(self->batch)) {
        drop_batch(self);
        return fail_answer(self, "SCAN", failure);
    }
    self->next_cursor = strtoull(self->batch->elements[0].text, NULL, 10);
    self->is_last = self->next_cursor == 0;
    return true;
}

static bool append_key(struct server_source *self, const char *command, const struct bzt_reply *key) {
    const struct bzt_slice argv[2] = {{command, strlen(command)}, {key->text, key->size}};
    return bzt_client_append(self->client, 2, argv);
}

static bool is_known_type(const struct bzt_reply *name) {
    for (uint32_t type = BLITZDB_TYPE_STRING; type <= BLITZDB_TYPE_JSON; type++)
        if (bzt_reply_is(name, blitzdb_type_name(type)))
            return true;
    return false;
}

static void skip_key(struct server_source *self, const char *reason, const struct bzt_reply *key) {
    const struct bzx_entry entry = {
        .key = key->text, .key_size = key->size, .keyspace = self->keyspaces.list[self->index].number};
    bzx_tally_skip_key(self->source.tally, reason, &entry);
}

static void leave_out(struct server_source *self, const struct bzt_reply *type, const struct bzt_reply *key) {
    char name[BZX_TALLY_NAME_SIZE];
    (void)snprintf(name, sizeof name, "key of type %.24s", type->type == BZT_SIMPLE ? type->text : "?");
    if (bzt_reply_is(type, "none"))
        self->source.tally->gone++;
    else
        skip_key(self, name, key);
}

static bool read_type_and_size(struct server_source *self, struct probe *probe, struct bzx_failure *failure) {
    struct bzt_reply *type = bzx_server_read(self->client, "TYPE", failure);
    struct bzt_reply *size = type != NULL ? bzx_server_read_any(self->client, failure) : NULL;
    bool is_read = size != NULL;
    if (is_read && is_known_type(type)) {
        probe->size = size->type == BZT_INTEGER ? (size_t)size->integer : GUESSED_BYTES;
        probe->size = probe->size < LARGE_BYTES ? probe->size : SIZE_MAX;
    } else if (is_read) {
        probe->kind = KEY_LEFT_OUT;
        leave_out(self, type, &batch_keys(self)->elements[probe - self->probes]);
    }
    bzt_reply_destroy(type);
    bzt_reply_destroy(size);
    return is_read;
}

/* Requests the type and size of every key that is not a string. */
static bool measure_others(struct server_source *self, struct bzx_failure *failure) {
    const struct bzt_reply *keys = batch_keys(self);
    for (size_t i = 0; i < keys->count; i++) {
        const struct bzt_reply *key = &keys->elements[i];
        const struct bzt_slice usage[] = {{"MEMORY", 6}, {"USAGE", 5}, {key->text, key->size}};
        if (self->probes[i].kind != KEY_STRING &&
            !(append_key(self, "TYPE", key) && bzt_client_append(self->client, 3, usage)))
            return bzx_fail_memory(failure);
    }
    for (size_t i = 0; i < keys->count; i++)
        if (self->probes[i].kind != KEY_STRING && !read_type_and_size(self, &self->probes[i], failure))
            return false;
    return true;
}

/* Asks how large the values are. */
static bool measure(struct server_source *self, struct bzx_failure *failure) {
    const struct bzt_reply *keys = batch_keys(self);
    self->probes = calloc(keys->count + 1, sizeof *self->probes);
    if (self->probes == NULL)
        return bzx_fail_memory(failure);
    for (size_t i = 0; i < keys->count; i++)
        if (!append_key(self, "STRLEN", &keys->elements[i]))
            return bzx_fail_memory(failure);
    for (size_t i = 0; i < keys->count; i++) {
        struct bzt_error error = {""};
        struct bzt_reply *reply = bzt_client_read(self->client, &error);
        if (reply == NULL)
            return bzx_server_fail(self->client, &error, failure);
        bool is_size = reply->type == BZT_INTEGER && reply->integer >= 0;
        bool is_other = bzt_reply_is_error(reply, "WRONGTYPE");
        self->probes[i] =
            is_size ? (struct probe){KEY_STRING, (size_t)reply->integer} : (struct probe){KEY_COLLECTION, 0};
        if (!is_size && !is_other)
            (void)bzx_fail(failure, BZX_EXIT_FAILED, "%.200s: STRLEN: %s", bzt_client_name(self->client),
                           reply->type == BZT_ERROR ? reply->text : "no number");
        bzt_reply_destroy(reply);
        if (!is_size && !is_other)
            return false;
    }
    return measure_others(self, failure);
}

static void warn_if_cut_off(struct server_source *self, const char *info) {
    if (self->is_cut_off || !bzx_topology_is_cut_off(info))
        return;
    self->is_cut_off = true;
    (void)fprintf(stderr, "warning: %s is a replica that has lost its master, so it may lack writes\n",
                  bzt_client_name(self->client));
}

/* Samples INFO. A connection that has failed is noticed by the next request. */
void bzx_server_source_watch(struct bzx_source *source) {
    struct server_source *self = (struct server_source *)source;
    struct bzt_reply *info = bzt_client_call(self->client, NULL, "INFO", NULL);
    self->watched_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    if (info != NULL && (info->type == BZT_BULK || info->type == BZT_VERBATIM)) {
        self->has_slots |= bzx_topology_kind_of(info->text) == BZX_TOPOLOGY_CLUSTER;
        warn_if_cut_off(self, info->text);
        if (bzx_change_watch_sample(&self->watch, info->text))
            source->tally->source_changed =
                strstr(info->text, "\nblitzdb_version:") != NULL ? BZX_BLITZDB_CHANGED : BZX_REDIS_CHANGED;
    }
    bzt_reply_destroy(info);
}

/* The next batch of the keyspace, or of the next one; false with `is_end_out` if there is none. */
static bool next_batch(struct server_source *self, bool *is_end_out, struct bzx_failure *failure) {
    bool was_last = self->batch != NULL && self->is_last;
    if (self->batch != NULL)
        self->cursor = self->next_cursor;
    drop_batch(self);
    if (was_last) {
        self->index++;
        self->is_begun = false;
    }
    *is_end_out = self->index == self->keyspaces.count;
    if (*is_end_out ? was_last || self->keyspaces.count == 0
                    : bzs_clock_ms(CLOCK_MONOTONIC) - self->watched_ms >= WATCH_PERIOD_MS)
        bzx_server_source_watch(&self->source);
    if (*is_end_out)
        return true;
    if (bzt_interrupted())
        return bzx_fail_stopped(failure);
    return (self->is_begun || select_keyspace(self, failure)) && scan(self, failure) &&
           measure(self, failure);
}

static bool append_end(struct server_source *self) {
    return bzt_client_append_words(self->client, "TIME", NULL) &&
           bzt_client_append_words(self->client, "EXEC", NULL);
}

/* Returns true if two keys of the batch may be in one transaction. */
static bool go_together(const struct server_source *self, size_t one, size_t other) {
    const struct bzt_reply *keys = batch_keys(self)->elements;
    return !self->has_slots || blitzdb_slot_of(keys[one].text, keys[one].size) ==
                                   blitzdb_slot_of(keys[other].text, keys[other].size);
}

/* Appends the transactions of the next group of keys; false: no memory. */
static bool append_group(struct server_source *self) {
    const struct bzt_reply *keys = batch_keys(self);
    size_t bytes = 0;
    self->group_size = self->group_at = self->answered = 0;
    if (!bzt_client_append_words(self->client, "MULTI", NULL))
        return false;
    for (; self->at < keys->count && self->group_size < GROUP_KEYS_MAX; self->at++) {
        const struct probe *probe = &self->probes[self->at];
        if (probe->kind == KEY_LEFT_OUT)
            continue;
        size_t size = probe->size;
        if (self->group_size > 0 && size > GROUP_BYTES_MAX - bytes)
            break;
        if (self->group_size > 0 && !go_together(self, self->group[self->group_size - 1], self->at) &&
            !(append_end(self) && bzt_client_append_words(self->client, "MULTI", NULL)))
            return false;
        const struct bzt_reply *key = &keys->elements[self->at];
        if (!append_key(self, self->has_expire_time ? "PEXPIRETIME" : "PTTL", key) ||
            !append_key(self, probe->kind == KEY_STRING ? "GET" : "DUMP", key))
            return false;
        self->group[self->group_size++] = self->at;
        bytes += size < GROUP_BYTES_MAX - bytes ? size : GROUP_BYTES_MAX - bytes;
    }
    return append_end(self);
}

static bool take_time(struct server_source *self, const struct bzt_reply *time) {
    int64_t seconds = 0, microseconds = 0;
    if (time->type != BZT_ARRAY || time->count != 2 || !bzt_reply_number(&time->elements[0], &seconds) ||
        !bzt_reply_number(&time->elements[1], &microseconds))
        return false;
    bool is_time = seconds >= 0 && seconds < INT64_MAX / 1000 && microseconds >= 0 && microseconds < 1000000;
    if (is_time)
        self->now_ms = seconds * 1000 + microseconds / 1000;
    return is_time;
}

static bool read_transaction(struct server_source *self, size_t keys, struct bzx_failure *failure) {
    bzt_reply_destroy(self->values);
    self->values = NULL;
    size_t queued = 2 * keys + 1;
    for (size_t i = 0; i < 1 + queued; i++)
        if (!expect(self, "MULTI", failure))
            return false;
    self->values = bzx_server_read(self->client, "EXEC", failure);
    if (self->values == NULL)
        return false;
    bool is_right = self->values->type == BZT_ARRAY && self->values->count == queued &&
                    take_time(self, &self->values->elements[queued - 1]);
    self->answers = self->values->elements;
    return is_right || fail_answer(self, "EXEC", failure);
}

static bool fetch_group(struct server_source *self, struct bzx_failure *failure) {
    if (!append_group(self))
        return bzx_fail_memory(failure);
    return self->group_size > 0 || read_transaction(self, 0, failure);
}

static bool read_next_transaction(struct server_source *self, struct bzx_failure *failure) {
    size_t first = self->answered++;
    while (self->answered < self->group_size &&
           go_together(self, self->group[first], self->group[self->answered]))
        self->answered++;
    return read_transaction(self, self->answered - first, failure);
}

static bool read_expiry(struct server_source *self, int64_t *time_out, struct bzx_failure *failure) {
    struct bzt_reply *reply = bzx_server_read(self->client, "PEXPIRETIME", failure);
    bool is_read = reply != NULL && bzt_reply_number(reply, time_out);
    bzt_reply_destroy(reply);
    return is_read || fail_answer(self, "PEXPIRETIME", failure);
}

/*
 * Fetches a large collection outside a transaction, in which it would block other clients. A transaction is
 * needed only if its expiry changes meanwhile.
 */
static bool fetch_alone(struct server_source *self, struct bzx_failure *failure) {
    const struct bzt_reply *key = &batch_keys(self)->elements[self->at];
    int64_t before = 0, after = 0;
    if (!append_key(self, "PEXPIRETIME", key) || !append_key(self, "DUMP", key) ||
        !append_key(self, "PEXPIRETIME", key))
        return bzx_fail_memory(failure);
    bzt_reply_destroy(self->values);
    self->values =
        read_expiry(self, &before, failure) ? bzx_server_read(self->client, "DUMP", failure) : NULL;
    if (self->values == NULL || !read_expiry(self, &after, failure))
        return false;
    if (before != after || before < -1)
        return fetch_group(self, failure);
    self->alone[0] = (struct bzt_reply){.type = BZT_INTEGER, .integer = before};
    self->alone[1] = *self->values;
    self->answers = self->alone;
    self->group[0] = self->at++;
    self->group_size = self->answered = 1;
    self->group_at = 0;
    return true;
}

static bool fetch(struct server_source *self, struct bzx_failure *failure) {
    const struct probe *probe = &self->probes[self->at];
    if (probe->kind == KEY_LEFT_OUT) {
        self->at++;
        return true;
    }
    return probe->size == SIZE_MAX && self->has_expire_time ? fetch_alone(self, failure)
                                                            : fetch_group(self, failure);
}

/* Replaces the DUMP payload in an entry with the decoded value. Returns false if no entry results. */
static bool unpack(struct server_source *self, struct bzx_entry *entry, struct bzx_failure *failure) {
    blitzdb_rdb_value value;
    if (blitzdb_rdb_verify(entry->value, entry->value_size, &value) != BLITZDB_OK)
        return fail_answer(self, "DUMP", failure);
    struct bzs_rdb_cursor payload = bzs_rdb_cursor_of((struct bzs_slice){value.data, value.size});
    bool is_unpacked = bzx_packing_of_rdb(&self->elements, &payload, value.encoding, value.version, entry);
    if (payload.result == BZS_RDB_UNKNOWN)
        bzx_tally_skip_key(self->source.tally, "key in an unknown encoding", entry);
    else if (!is_unpacked)
        return payload.result == BZS_RDB_NO_MEMORY ? bzx_fail_memory(failure)
                                                   : fail_answer(self, "DUMP", failure);
    return is_unpacked && !bzx_entry_is_empty(entry);
}

/* Puts an entry together; false: the key is not one any more, or something is wrong. */
static bool take_entry(struct server_source *self, struct bzx_entry *entry_out, struct bzx_failure *failure) {
    if (self->group_at == self->answered && !read_next_transaction(self, failure))
        return false;
    const struct bzt_reply *expiry = self->answers++;
    const struct bzt_reply *value = self->answers++;
    size_t index = self->group[self->group_at++];
    const struct bzt_reply *key = &batch_keys(self)->elements[index];
    bool is_string = self->probes[index].kind == KEY_STRING;
    if (value->type == BZT_NULL) {
        self->source.tally->gone++;
        return false;
    }
    if (bzt_reply_is_error(value, "WRONGTYPE")) {
        skip_key(self, "key that is no longer a string", key);
        return false;
    }
    if (value->type != BZT_BULK || expiry->type != BZT_INTEGER)
        return fail_answer(self, is_string ? "GET" : "DUMP", failure);
    int64_t expire_at_ms = expiry->integer < 0 ? 0 : expiry->integer;
    if (!self->has_expire_time && expiry->integer >= 0) {
        if (expiry->integer > INT64_MAX - self->now_ms)
            return fail_answer(self, "PTTL", failure);
        expire_at_ms = self->now_ms + expiry->integer;
    }
    *entry_out =
        (struct bzx_entry){key->text,          key->size,    value->text,
                           value->size,        expire_at_ms, self->keyspaces.list[self->index].number,
                           BLITZDB_TYPE_STRING};
    return is_string || unpack(self, entry_out, failure);
}

static bool ask_libraries(struct server_source *self, struct bzx_failure *failure) {
    if (!self->wants_libraries || self->functions != NULL)
        return true;
    if (!bzt_client_append_words(self->client, "FUNCTION", "DUMP", NULL))
        return bzx_fail_memory(failure);
    const struct bzt_reply *reply = self->functions = bzx_server_read_any(self->client, failure);
    if (reply == NULL)
        return false;
    if (reply->type == BZT_BULK)
        bzs_rdb_libraries_open(&self->libraries, (struct bzs_slice){reply->text, reply->size});
    else if (reply->type != BZT_ERROR || strstr(reply->text, "unknown command") == NULL)
        bzx_tally_skip(self->source.tally, "FUNCTION DUMP (refused)", 1);
    return true;
}

static enum bzx_step next(struct bzx_source *source, struct bzx_entry *entry_out,
                          struct bzx_failure *failure) {
    struct server_source *self = (struct server_source *)source;
    for (;;) {
        bool is_end = false;
        while (self->group_at < self->group_size) {
            if (take_entry(self, entry_out, failure))
                return BZX_STEP_ENTRY;
            if (failure->exit != BZX_EXIT_OK)
                return BZX_STEP_FAILED;
        }
        bool has_keys = self->batch != NULL && self->at < batch_keys(self)->count;
        if (has_keys ? !fetch(self, failure) : !next_batch(self, &is_end, failure))
            return BZX_STEP_FAILED;
        if (is_end)
            return ask_libraries(self, failure) ? bzx_library_next(&self->libraries, entry_out, failure)
                                                : BZX_STEP_FAILED;
    }
}

/*
 * Reports the indexes of a keyspace as left out. If the server refuses, it has no indexes, or none that this
 * user may see.
 */
static enum bzx_step name_indexes(struct bzx_source *source, unsigned keyspace, struct bzx_tally *tally,
                                  struct bzx_failure *failure) {
    struct bzt_client *client = ((struct server_source *)source)->client;
    char number[NUMBER_SIZE];
    (void)snprintf(number, sizeof number, "%u", keyspace);
    if (!bzt_client_append_words(client, "SELECT", number, NULL) ||
        !bzt_client_append_words(client, "FT._LIST", NULL)) {
        (void)bzx_fail_memory(failure);
        return BZX_STEP_FAILED;
    }
    struct bzt_reply *selected = bzx_server_read_any(client, failure);
    struct bzt_reply *names = selected != NULL ? bzx_server_read_any(client, failure) : NULL;
    enum bzx_step step = BZX_STEP_FAILED;
    if (names != NULL)
        step =
            selected->type != BZT_ERROR && bzt_type_has_elements(names->type) ? BZX_STEP_ENTRY : BZX_STEP_END;
    for (size_t i = 0; step == BZX_STEP_ENTRY && i < names->count; i++)
        if (bzt_type_has_text(names->elements[i].type))
            bzx_tally_skip_index(tally, names->elements[i].text, false);
    bzt_reply_destroy(selected);
    bzt_reply_destroy(names);
    return step;
}

static void position(const struct bzx_source *source, char text_out[BZX_POSITION_SIZE]) {
    const struct server_source *self = (const struct server_source *)source;
    bool is_over = self->index == self->keyspaces.count;
    (void)snprintf(text_out, BZX_POSITION_SIZE, "run %s keyspace %u cursor %" PRIu64, self->keyspaces.run_id,
                   is_over ? UINT32_MAX : self->keyspaces.list[self->index].number, self->cursor);
}

/*
 * The keyspaces are in ascending order in INFO, and so were worked through. Of another run nothing is known
 * to be done: what was loaded then may be something else.
 */
static bool seek(struct bzx_source *source, const char *text, struct bzx_failure *failure) {
    struct server_source *self = (struct server_source *)source;
    char run_id[BZX_RUN_ID_SIZE];
    unsigned keyspace = 0;
    uint64_t cursor = 0;
    if (sscanf(text, "run %63s keyspace %u cursor %" SCNu64, run_id, &keyspace, &cursor) != 3)
        return bzx_fail(failure, BZX_EXIT_FAILED, "the position \"%s\" is not one of a server", text);
    if (strcmp(run_id, self->keyspaces.run_id) != 0)
        return true;
    while (self->index < self->keyspaces.count && self->keyspaces.list[self->index].number < keyspace)
        self->index++;
    if (self->index < self->keyspaces.count && self->keyspaces.list[self->index].number == keyspace)
        self->cursor = cursor;
    return true;
}

static void close_source(struct bzx_source *source) {
    struct server_source *self = (struct server_source *)source;
    drop_batch(self);
    bzx_byte_buffer_deinit(&self->elements.bytes);
    (void)bzs_rdb_libraries_close(&self->libraries);
    bzt_reply_destroy(self->functions);
    bzt_client_close(self->client);
    free(self);
}

/* Whether the server knows PEXPIRETIME. */
static bool ask_expire_time(struct server_source *self, struct bzx_failure *failure) {
    struct bzt_error error = {""};
    if (!bzt_client_append_words(self->client, "PEXPIRETIME", "", NULL))
        return bzx_fail_memory(failure);
    struct bzt_reply *reply = bzt_client_read(self->client, &error);
    if (reply == NULL)
        return bzx_server_fail(self->client, &error, failure);
    self->has_expire_time =
        reply->type == BZT_INTEGER || self->keyspaces.is_shard || bzt_reply_is_error(reply, "MOVED");
    bzt_reply_destroy(reply);
    return true;
}

static void choose_keyspace(struct bzx_server_keyspaces *keyspaces, unsigned number) {
    struct bzx_keyspace chosen = {number, 0};
    for (unsigned i = 0; i < keyspaces->count; i++)
        if (keyspaces->list[i].number == number)
            chosen = keyspaces->list[i];
    keyspaces->count = 1;
    keyspaces->list[0] = chosen;
    keyspaces->keys = chosen.keys;
}

struct bzx_source *bzx_server_source(struct bzt_client *client, int keyspace, const char *pattern,
                                     struct bzx_tally *tally, struct bzx_failure *failure) {
    struct server_source *self = calloc(1, sizeof *self);
    if (self == NULL) {
        (void)bzx_fail_memory(failure);
        bzt_client_close(client);
        return NULL;
    }
    self->source = (struct bzx_source){.next = next,
                                       .position = position,
                                       .seek = seek,
                                       .name_indexes = name_indexes,
                                       .close = close_source,
                                       .tally = tally};
    self->client = client;
    bzt_client_take_any_size(client);
    self->pattern = pattern;
    self->wants_libraries = keyspace < 0 && pattern == NULL;
    if (!bzx_server_keyspaces_ask(&self->keyspaces, client, failure) || !ask_expire_time(self, failure)) {
        close_source(&self->source);
        return NULL;
    }
    self->has_slots = self->keyspaces.is_shard;
    bzx_server_source_watch(&self->source);
    if (self->keyspaces.is_shard)
        bzx_tally_skip(tally, "what the other groups hold", 1);
    if (strcmp(self->keyspaces.run_id, "-") != 0)
        self->source.run_id = self->keyspaces.run_id;
    if (keyspace >= 0)
        choose_keyspace(&self->keyspaces, (unsigned)keyspace);
    self->source.total = pattern == NULL ? self->keyspaces.keys : 0;
    return &self->source;
}
