#include "server_sink.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <blitzdb/expiry.h>
#include <blitzdb/keyspace.h>

#include "entry_commands.h"
#include "server_reply.h"
#include "stream_entry.h"
#include "target/deployment.h"

enum {
    WINDOW = 4096,           /* the commands in flight */
    WINDOW_BYTES = 4 << 20,  /* the keys and values in flight */
    SEND_BYTES = 64 << 10,   /* this much is sent at once, so that the server works while more is prepared */
    SMALL_MAX = 1 << 18,     /* the largest collection that is written with one command */
    BATCH_KEYS = 256,        /* the keys of one MSET */
    BATCH_BYTES = 32 << 10,  /* the keys and values of one MSET */
    BATCHED_SIZE_MAX = 1024, /* the largest key and value that joins an MSET */
};

/* Small strings without an expiry that wait to be sent as one MSET. */
struct batch {
    enum { BATCH_UNTRIED, BATCH_ALLOWED, BATCH_REFUSED } permission;
    size_t keys, size;
    struct bzt_slice words[1 + 2 * BATCH_KEYS];
    char bytes[BATCH_BYTES];
};

/* The format in which the server expects fields that expire. */
enum dialect { DIALECT_NOT_ASKED, DIALECT_REDIS, DIALECT_VALKEY, DIALECT_NONE };

/* A connection, with a ring of the commands that await their replies. */
struct server_sink {
    struct bzx_sink sink;
    struct bzt_client *client;
    struct bzx_failure *failure;   /* the failure of the current call */
    const struct bzx_entry *entry; /* the entry of the current call, if replies are awaited for it alone */
    bool keeps_existing;
    bool has_slots;
    bool may_retry; /* a failure came from the connection, a change of leader or a slot migration */
    bool has_keyspace;
    bool is_blitzdb;    /* known together with the dialect */
    bool is_broken;     /* nothing can be sent any more */
    bool is_piece_late; /* an expiry in the large collection was refused */
    unsigned keyspace, highest_keyspace;
    enum dialect dialect;
    unsigned stream_version;    /* the latest RDB version in which the server accepts streams */
    blitzdb *stream;            /* the loaded entry if it is a stream */
    struct bzx_packing clamped; /* the current entry, if expiries of its fields were lowered */
    struct owed {
        const char *command;
        size_t entries; /* the keys whose values the command sets */
        uint64_t done;  /* the value of `done` after the reply, or 0 if it completes no put */
        bool expires;
        size_t bytes;
    } owed[WINDOW];
    size_t first, count, owed_bytes;
    uint64_t puts, done; /* the calls of put, and how many of them are known to be complete */
    struct batch batch;
};

static bool says(const struct bzt_reply *reply, const char *words) {
    return reply->type == BZT_ERROR && strstr(reply->text, words) != NULL;
}

/* Reports an expiry that the server refused. Servers differ in the latest expiry that they accept. */
static void count_late(struct server_sink *self) {
    static const char reason[] = "expiry that the server refuses";
    if (self->entry != NULL)
        bzx_tally_skip_key(self->sink.tally, reason, self->entry);
    else
        bzx_tally_skip(self->sink.tally, reason, 1);
}

/* Counts the outcome of a reply. Returns false for an error that ends the transfer. */
static bool count_answer(struct server_sink *self, struct owed owed, const struct bzt_reply *reply) {
    struct bzx_tally *tally = self->sink.tally;
    bool is_late = says(reply, "invalid expire");
    if (owed.entries == 0) {
        self->is_piece_late |= is_late;
        return is_late || reply->type != BZT_ERROR;
    }
    if (is_late) {
        count_late(self);
    } else if (says(reply, "no such key")) { /* The temporary key expired before its rename. */
        tally->expired++;
    } else if (reply->type == BZT_NULL || says(reply, "BUSYKEY") ||
               (reply->type == BZT_INTEGER && reply->integer == 0)) {
        tally->existing++;
    } else if (reply->type != BZT_ERROR) {
        bzx_tally_count(tally, owed.bytes, owed.expires);
        tally->entries += owed.entries - 1;
    } else {
        return false;
    }
    return true;
}

static bool fail_reply(struct server_sink *self, const char *command, const struct bzt_reply *reply) {
    const char *advice = "";
    if (bzt_reply_is_error(reply, "OOM"))
        advice = " Raise the target's maxmemory";
    else if (strcmp(command, "SELECT") == 0 && bzt_reply_is_error(reply, "ERR"))
        advice =
            "; the target lacks a database of the source, so raise its `databases` or choose one with -n";
    self->is_broken = true;
    return bzx_fail(self->failure, BZX_EXIT_FAILED, "%.200s: %s: %.300s%s", bzt_client_name(self->client),
                    command, reply->text, advice);
}

/*
 * Reads the replies that follow a refusal. A command that was still on its way could otherwise overwrite what
 * a new connection has written.
 */
static void drain(struct server_sink *self) {
    for (size_t i = 1; i < self->count; i++) {
        struct bzt_reply *reply = bzt_client_read(self->client, NULL);
        if (reply == NULL)
            return;
        bzt_reply_destroy(reply);
    }
}

/* Reads the next reply. Returns NULL with a failure if the command may succeed on a new connection. */
static struct bzt_reply *read_reply(struct server_sink *self, const char *command) {
    struct bzt_reply *reply = bzx_server_read_any(self->client, self->failure);
    if (reply != NULL && !bzx_deployment_should_retry(reply))
        return reply;
    if (reply != NULL) {
        (void)fail_reply(self, command, reply);
        drain(self);
    }
    bzt_reply_destroy(reply);
    self->is_broken = self->may_retry = true;
    return NULL;
}

static bool read_one(struct server_sink *self) {
    struct owed owed = self->owed[self->first];
    struct bzt_reply *reply = read_reply(self, owed.command);
    bool is_good =
        reply != NULL && (count_answer(self, owed, reply) || fail_reply(self, owed.command, reply));
    bzt_reply_destroy(reply);
    if (is_good && owed.done > 0)
        self->done = owed.done;
    self->owed_bytes -= owed.bytes;
    self->first = (self->first + 1) % WINDOW;
    self->count--;
    return is_good;
}

static bool read_until(struct server_sink *self, size_t left) {
    while (self->count > left && !self->is_broken)
        (void)read_one(self);
    return !self->is_broken;
}

static bool append(struct server_sink *self, const struct bzs_slice words[], size_t count) {
    struct bzt_slice few[BZX_COMMAND_WORDS_MAX];
    few[0] = (struct bzt_slice){0}; /* gcc cannot know that a command has a name */
    struct bzt_slice *argv = count <= BZX_COMMAND_WORDS_MAX ? few : calloc(count, sizeof *argv);
    for (size_t i = 0; argv != NULL && i < count; i++)
        argv[i] = (struct bzt_slice){words[i].data, words[i].size};
    bool is_appended = argv != NULL && bzt_client_append(self->client, count, argv);
    if (argv != few)
        free(argv);
    return is_appended || bzx_fail_memory(self->failure);
}

/* Notes that the command that was appended last awaits its reply, and keeps the pipeline moving. */
static bool owe(struct server_sink *self, struct owed owed) {
    struct bzt_error error;
    self->owed[(self->first + self->count++) % WINDOW] = owed;
    self->owed_bytes += owed.bytes;
    if (bzt_client_unsent(self->client) >= SEND_BYTES && !bzt_client_flush(self->client, &error)) {
        self->is_broken = self->may_retry = true;
        return bzx_server_fail(self->client, &error, self->failure);
    }
    bool is_full = self->count == WINDOW || self->owed_bytes >= WINDOW_BYTES;
    return !is_full || read_until(self, self->count / 2);
}

static bool send_singly(struct server_sink *self, size_t keys, uint64_t done) {
    for (size_t i = 0; i < keys; i++) {
        const struct bzt_slice *pair = &self->batch.words[1 + 2 * i];
        const struct owed owed = {.command = "SET",
                                  .entries = 1,
                                  .done = i + 1 == keys ? done : 0,
                                  .bytes = pair[0].size + pair[1].size};
        if (!bzt_client_append(self->client, 3, (struct bzt_slice[]){{"SET", 3}, pair[0], pair[1]}))
            return bzx_fail_memory(self->failure);
        if (!owe(self, owed))
            return false;
    }
    return true;
}

/* Waits for the reply to the first MSET, because a user who may run SET may still be denied MSET. */
static bool try_first_batch(struct server_sink *self, struct owed owed) {
    struct bzt_reply *reply = read_reply(self, owed.command);
    if (reply == NULL)
        return false;
    bool is_allowed = count_answer(self, owed, reply);
    bzt_reply_destroy(reply);
    self->batch.permission = is_allowed ? BATCH_ALLOWED : BATCH_REFUSED;
    if (is_allowed)
        self->done = owed.done;
    return is_allowed || send_singly(self, owed.entries, owed.done);
}

/* Sends the strings that wait, which completes the first `done` puts. */
static bool send_batch(struct server_sink *self, uint64_t done) {
    struct batch *batch = &self->batch;
    const struct owed owed = {.command = "MSET", .entries = batch->keys, .done = done, .bytes = batch->size};
    bool is_first = batch->permission == BATCH_UNTRIED;
    batch->keys = batch->size = 0;
    if (owed.entries < 2)
        return send_singly(self, owed.entries, done);
    if (is_first && !read_until(self, 0))
        return false;
    batch->words[0] = (struct bzt_slice){"MSET", 4};
    if (!bzt_client_append(self->client, 1 + 2 * owed.entries, batch->words))
        return bzx_fail_memory(self->failure);
    return is_first ? try_first_batch(self, owed) : owe(self, owed);
}

static struct bzt_slice keep_in_batch(struct batch *batch, const void *data, size_t size) {
    char *copy = batch->bytes + batch->size;
    if (size > 0)
        memcpy(copy, data, size);
    batch->size += size;
    return (struct bzt_slice){copy, size};
}

static bool may_join_batch(const struct server_sink *self, const struct bzx_entry *entry) {
    return self->batch.permission != BATCH_REFUSED && entry->type == BLITZDB_TYPE_STRING &&
           entry->expire_at_ms == 0 && entry->key_size + entry->value_size <= BATCHED_SIZE_MAX &&
           self->has_keyspace && entry->keyspace == self->keyspace;
}

static bool join_batch(struct server_sink *self, const struct bzx_entry *entry) {
    struct batch *batch = &self->batch;
    struct bzt_slice *pair = &batch->words[1 + 2 * batch->keys++];
    pair[0] = keep_in_batch(batch, entry->key, entry->key_size);
    pair[1] = keep_in_batch(batch, entry->value, entry->value_size);
    bool has_room = batch->keys < BATCH_KEYS && batch->size + BATCHED_SIZE_MAX <= BATCH_BYTES;
    return has_room || send_batch(self, self->puts);
}

static bool send_owed(struct server_sink *self, struct owed owed, const struct bzs_slice words[],
                      size_t count) {
    owed.command = words[0].data;
    return append(self, words, count) && owe(self, owed);
}

/* Sends a command whose reply only needs to be checked for an error. It is a ::bzx_command_fn. */
static bool send_step(void *self, const struct bzs_slice words[], size_t count) {
    return send_owed(self, (struct owed){.entries = 0}, words, count);
}

/*
 * Selects a keyspace. It waits for the reply unless the keyspace is known to exist, because after a refused
 * SELECT keys would go to the wrong keyspace.
 */
static bool choose_keyspace(struct server_sink *self, unsigned keyspace) {
    char number[BZS_DECIMAL_SIZE];
    if (self->has_keyspace && self->keyspace == keyspace)
        return true;
    self->has_keyspace = true;
    self->keyspace = keyspace;
    const struct bzs_slice words[] = {{"SELECT", 6}, {number, bzs_format_integer(keyspace, number)}};
    bool is_known = keyspace <= self->highest_keyspace;
    if (!is_known)
        self->highest_keyspace = keyspace;
    return send_step(self, words, 2) && (is_known || read_until(self, 0));
}

static bool put_string(struct server_sink *self, const struct bzx_entry *entry, struct owed owed) {
    char time[BZS_DECIMAL_SIZE];
    struct bzs_slice words[6] = {{"SET", 3},
                                 {entry->key, entry->key_size},
                                 {entry->value, entry->value_size},
                                 {"PXAT", 4},
                                 {time, bzs_format_integer(entry->expire_at_ms, time)}};
    size_t count = entry->expire_at_ms != 0 ? 5 : 3;
    if (self->keeps_existing)
        words[count++] = (struct bzs_slice){"NX", 2};
    return send_owed(self, owed, words, count);
}

/* Makes the payload of the current entry, which has `count` elements unless it is a stream. */
static bool pack(const struct server_sink *self, const struct bzx_entry *entry, size_t count,
                 void **payload_out, size_t *size_out) {
    if (self->stream != NULL)
        return bzx_stream_dump(self->stream, (blitzdb_dump_options){.stream_version = self->stream_version},
                               payload_out, size_out);
    const unsigned flags = self->dialect == DIALECT_VALKEY ? BLITZDB_DUMP_FOR_VALKEY : 0;
    blitzdb_element *elements = malloc(count * sizeof *elements);
    if (elements == NULL)
        return false;
    for (size_t i = 0, offset = 0; i < count; i++)
        (void)bzx_entry_next(entry, &offset, &elements[i]);
    blitzdb_status status =
        blitzdb_rdb_encode(NULL, entry->type, count, elements, flags, payload_out, size_out);
    free(elements);
    return status == BLITZDB_OK;
}

static bool put_small(struct server_sink *self, const struct bzx_entry *entry, struct owed owed,
                      size_t count) {
    char time[BZS_DECIMAL_SIZE];
    void *payload = NULL;
    size_t size = 0;
    if (!pack(self, entry, count, &payload, &size))
        return bzx_fail_memory(self->failure);
    const struct bzs_slice words[] = {{"RESTORE", 7},
                                      {entry->key, entry->key_size},
                                      {time, bzs_format_integer(entry->expire_at_ms, time)},
                                      {payload, size},
                                      {"ABSTTL", 6},
                                      {"REPLACE", 7}};
    bool is_sent = send_owed(self, owed, words, self->keeps_existing ? 5 : 6);
    free(payload);
    return is_sent;
}

/* Builds a collection under a temporary key, and renames it only when all of it is known to have arrived. */
static bool build_and_rename(struct server_sink *self, struct bzx_entry entry, struct owed owed,
                             struct bzs_slice temporary) {
    const char *command = self->keeps_existing ? "RENAMENX" : "RENAME";
    const struct bzs_slice words[] = {{command, strlen(command)}, temporary, {entry.key, entry.key_size}};
    entry.key = temporary.data;
    entry.key_size = temporary.size;
    self->is_piece_late = false;
    if (!bzx_entry_commands(&entry, self->stream, self->stream_version, send_step, self) ||
        !read_until(self, 0))
        return bzx_fail_memory(self->failure); /* unless another failure came first */
    if (self->is_piece_late)
        count_late(self);
    else if (!send_owed(self, owed, words, 3))
        return false;
    return send_step(self, (struct bzs_slice[]){{"DEL", 3}, temporary}, 2);
}

/* Names the temporary key. Where slots matter, a hash tag in front puts it into the slot of the entry. */
static bool name_temporary(const struct server_sink *self, const struct bzx_entry *entry,
                           struct bzx_byte_buffer *name_out) {
    char tag[BZS_DECIMAL_SIZE + 2] = "";
    unsigned slot = blitzdb_slot_of(entry->key, entry->key_size), number = 0;
    if (self->has_slots)
        do
            (void)snprintf(tag, sizeof tag, "{%u}", number++);
        while (blitzdb_slot_of(tag, strlen(tag)) != slot);
    return bzx_byte_buffer_append_text(name_out, tag) &&
           bzx_byte_buffer_append(name_out, entry->key, entry->key_size) &&
           bzx_byte_buffer_append_text(name_out, ".blitzdb-tmp");
}

static bool put_large(struct server_sink *self, const struct bzx_entry *entry, struct owed owed) {
    struct bzx_byte_buffer temporary = {NULL, 0, 0};
    bool is_put = name_temporary(self, entry, &temporary)
                      ? build_and_rename(self, *entry, owed,
                                         (struct bzs_slice){(const char *)temporary.data, temporary.size})
                      : bzx_fail_memory(self->failure);
    bzx_byte_buffer_deinit(&temporary);
    return is_put;
}

static unsigned stream_version_of(const char *info) {
    const char *line = strstr(info, "\nredis_version:");
    char *rest = NULL;
    unsigned long release = 100 * strtoul(line != NULL ? strchr(line, ':') + 1 : "", &rest, 10);
    release += *rest == '.' ? strtoul(rest + 1, NULL, 10) : 0;
    if (release >= 808 || strstr(info, "\nblitzdb_version:") != NULL)
        return BLITZDB_RDB_REDIS_8_8;
    return release >= 702   ? BLITZDB_RDB_REDIS_7_2
           : release >= 700 ? BLITZDB_RDB_REDIS_7
                            : BLITZDB_RDB_REDIS_5;
}

/* Finds out which server this is, and whether it supports fields that expire. */
static bool ask_dialect(struct server_sink *self, const struct bzx_entry *entry) {
    const struct bzs_slice probe[] = {
        {"HPTTL", 5}, {entry->key, entry->key_size}, {"FIELDS", 6}, {"1", 1}, {"", 0}};
    if (!read_until(self, 0) || !append(self, probe, 5) ||
        !append(self, (struct bzs_slice[]){{"INFO", 4}, {"server", 6}}, 2))
        return false;
    struct bzt_reply *ttl = read_reply(self, "HPTTL");
    struct bzt_reply *info = ttl != NULL ? read_reply(self, "INFO") : NULL;
    if (info != NULL)
        info = bzx_server_admit(self->client, info, "INFO", self->failure);
    self->is_broken = info == NULL;
    if (info != NULL) {
        const char *text = bzt_type_has_text(info->type) ? info->text : "";
        self->stream_version = stream_version_of(text);
        self->is_blitzdb = strstr(text, "\nblitzdb_version:") != NULL;
        bool is_valkey = strstr(text, "\nvalkey_version:") != NULL;
        self->dialect = says(ttl, "unknown command") ? DIALECT_NONE
                        : is_valkey                  ? DIALECT_VALKEY
                                                     : DIALECT_REDIS;
    }
    bzt_reply_destroy(ttl);
    bzt_reply_destroy(info);
    return !self->is_broken;
}

static int compare_names(const void *left, const void *right) {
    const struct bzs_slice *one = left, *other = right;
    if (one->size != other->size)
        return one->size < other->size ? -1 : 1;
    return memcmp(one->data, other->data, one->size);
}

/*
 * Fails if a collection has the same name twice. Redis trusts a payload, and would keep a hash with a
 * duplicate field.
 */
static bool check_names(const struct bzx_entry *entry, size_t count, struct bzx_failure *failure) {
    struct bzs_slice *names = calloc(count, sizeof *names);
    blitzdb_element element;
    if (names == NULL)
        return bzx_fail_memory(failure);
    for (size_t i = 0, offset = 0; bzx_entry_next(entry, &offset, &element); i++)
        names[i] = (struct bzs_slice){element.data, element.size};
    qsort(names, count, sizeof *names, compare_names);
    size_t distinct = 1;
    while (distinct < count && compare_names(&names[distinct - 1], &names[distinct]) != 0)
        distinct++;
    free(names);
    return distinct == count || bzx_fail_duplicate(failure);
}

/*
 * Returns true if every server accepts the stream as one payload. The entry may be compressed with LZF, so
 * its size alone does not decide that.
 */
static bool is_small_stream(const struct server_sink *self, const struct bzx_entry *entry) {
    /*
     * The smallest size of a field that Redis up to 8.6 encodes differently from later versions and Valkey.
     */
    enum { DISPUTED_SIZE = 16378 };
    void *payload = NULL;
    size_t size = 0;
    bool is_packed = entry->value_size < DISPUTED_SIZE && pack(self, entry, 0, &payload, &size);
    free(payload);
    return is_packed && size - BLITZDB_RDB_FOOTER_SIZE < DISPUTED_SIZE;
}

/*
 * Writes a stream to the server. The stream is serialized again, which validates it and gives it an encoding
 * that the server knows.
 */
static bool put_stream(struct server_sink *self, const struct bzx_entry *entry, struct owed owed) {
    if (self->dialect == DIALECT_NOT_ASKED && !ask_dialect(self, entry))
        return false;
    blitzdb_value *value = bzx_stream_load(entry, self->failure);
    if (value == NULL)
        return false;
    self->stream = blitzdb_value_handle(value);
    bool is_put =
        is_small_stream(self, entry) ? put_small(self, entry, owed, 0) : put_large(self, entry, owed);
    self->stream = NULL;
    blitzdb_value_destroy(value);
    return is_put;
}

static bool put_library(struct server_sink *self, const struct bzx_entry *entry) {
    struct bzs_slice words[4] = {{"FUNCTION", 8}, {"LOAD", 4}, {"REPLACE", 7}};
    size_t count = self->keeps_existing ? 3 : 4;
    words[count - 1] = (struct bzs_slice){entry->value, entry->value_size};
    if (!read_until(self, 0) || !append(self, words, count))
        return false;
    struct bzt_reply *reply = read_reply(self, "FUNCTION LOAD");
    if (reply == NULL)
        return false;
    if (reply->type != BZT_ERROR)
        self->sink.tally->libraries++;
    else if (says(reply, "' already exists"))
        self->sink.tally->existing++;
    else
        bzx_tally_skip(self->sink.tally, "library that the server refuses", 1);
    bzt_reply_destroy(reply);
    return true;
}

/* Lowers the expiries that this server would refuse. Redis has a limit for fields only, and Valkey has none.
 */
static bool clamp(struct server_sink *self, struct bzx_entry *entry, bool has_expiring_fields) {
    bool needs_dialect = has_expiring_fields || entry->expire_at_ms > BLITZDB_EXPIRE_MAX_MS;
    if (needs_dialect && self->dialect == DIALECT_NOT_ASKED && !ask_dialect(self, entry))
        return false;
    uint64_t *count = &self->sink.tally->clamped;
    if (self->is_blitzdb)
        *count += bzx_entry_clamp_key(entry);
    return !has_expiring_fields || self->dialect != DIALECT_REDIS ||
           bzx_entry_clamp_fields(entry, &self->clamped, count) || bzx_fail_memory(self->failure);
}

static bool put_entry(struct server_sink *self, const struct bzx_entry *given) {
    struct bzx_sink *sink = &self->sink;
    struct bzx_entry copy = *given, *entry = &copy;
    struct bzx_measure measure = bzx_entry_measure(entry);
    struct owed owed = {
        .entries = 1, .done = self->puts, .expires = entry->expire_at_ms != 0, .bytes = measure.bytes};
    bool has_expiring_fields = measure.has_expiring_fields;
    if (entry->type == BZX_TYPE_LIBRARY)
        return put_library(self, entry);
    if (bzx_is_expired(measure.gone_at_ms)) {
        sink->tally->expired++;
        return true;
    }
    if (!clamp(self, entry, has_expiring_fields))
        return false;
    if (entry->value != given->value)
        measure = bzx_entry_measure(entry);
    if (has_expiring_fields && self->dialect == DIALECT_NONE) {
        bzx_tally_skip_key(sink->tally, "hash with fields that expire", entry);
        return true;
    }
    if (!choose_keyspace(self, entry->keyspace))
        return false;
    if (entry->type == BLITZDB_TYPE_STRING)
        return put_string(self, entry, owed);
    if (entry->type == BLITZDB_TYPE_STREAM)
        return put_stream(self, entry, owed);
    if (entry->type != BLITZDB_TYPE_LIST && !check_names(entry, measure.count, self->failure))
        return false;
    return entry->value_size <= SMALL_MAX ? put_small(self, entry, owed, measure.count)
                                          : put_large(self, entry, owed);
}

/* Puts an entry whose expiry the server may refuse, and waits for the reply so that the key can be named. */
static bool put_alone(struct server_sink *self, const struct bzx_entry *entry) {
    if (!read_until(self, 0))
        return false;
    self->entry = entry;
    bool is_put = put_entry(self, entry) && read_until(self, 0);
    self->entry = NULL;
    return is_put;
}

static bool put(struct bzx_sink *sink, const struct bzx_entry *entry, struct bzx_failure *failure) {
    struct server_sink *self = (struct server_sink *)sink;
    self->failure = failure;
    self->puts++;
    if (may_join_batch(self, entry))
        return join_batch(self, entry);
    if (!send_batch(self, self->puts - 1))
        return false;
    bool is_large = entry->type != BLITZDB_TYPE_STRING && entry->value_size > SMALL_MAX;
    bool may_be_late = is_large || (entry->expire_at_ms > BLITZDB_EXPIRE_MAX_MS && !self->is_blitzdb);
    if (!(may_be_late ? put_alone(self, entry) : put_entry(self, entry)))
        return false;
    if (self->count == 0)
        self->done = self->puts;
    else /* An entry that was left out has no command, and is complete when those before it are. */
        self->owed[(self->first + self->count - 1) % WINDOW].done = self->puts;
    return true;
}

static bool settle(struct bzx_sink *sink, struct bzx_failure *failure) {
    struct server_sink *self = (struct server_sink *)sink;
    self->failure = failure;
    if (self->is_broken || !send_batch(self, self->puts) || !read_until(self, 0))
        return false;
    self->done = self->puts;
    return true;
}

uint64_t bzx_server_sink_pending(const struct bzx_sink *sink) {
    const struct server_sink *self = (const struct server_sink *)sink;
    return self->puts - self->done;
}

bool bzx_server_sink_may_retry(const struct bzx_sink *sink) {
    return ((const struct server_sink *)sink)->may_retry;
}

static void close_sink(struct bzx_sink *sink) {
    struct server_sink *self = (struct server_sink *)sink;
    bzt_client_close(self->client);
    bzx_byte_buffer_deinit(&self->clamped.bytes);
    free(self);
}

struct bzx_sink *bzx_server_sink(struct bzt_client *client, enum bzx_put_mode mode, bool has_slots,
                                 struct bzx_tally *tally, struct bzx_failure *failure) {
    struct server_sink *self = calloc(1, sizeof *self);
    if (self == NULL) {
        (void)bzx_fail_memory(failure);
        bzt_client_close(client);
        return NULL;
    }
    self->sink = (struct bzx_sink){put, settle, settle, close_sink, .tally = tally};
    self->client = client;
    self->keeps_existing = mode == BZX_PUT_SKIP_EXISTING;
    self->has_slots = has_slots;
    self->batch.permission = has_slots || self->keeps_existing ? BATCH_REFUSED : BATCH_UNTRIED;
    return &self->sink;
}
