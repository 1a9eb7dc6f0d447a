#include "server_sink.h"

#include <stdlib.h>
#include <string.h>

#include <blitzdb/expiry.h>

#include "entry_commands.h"
#include "server_reply.h"
#include "stream_entry.h"

enum { WINDOW = 1024, BYTES_MAX = 1 << 20, SMALL_MAX = 1 << 18 };

/* The format in which the server expects fields that expire. */
enum dialect { DIALECT_NOT_ASKED, DIALECT_REDIS, DIALECT_VALKEY, DIALECT_NONE };

/* A connection, with a ring of the commands that await their replies. */
struct server_sink {
    struct bzx_sink sink;
    struct bzt_client *client;
    struct bzx_failure *failure; /* the failure of the current call */
    bool keeps_existing;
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
        bool is_entry; /* the command sets the value of a key */
        bool expires;
        size_t bytes;
    } owed[WINDOW];
    size_t first, count;
};

static bool says(const struct bzt_reply *reply, const char *words) {
    return reply->type == BZT_ERROR && strstr(reply->text, words) != NULL;
}

/* Counts an expiry that the server refused. Servers differ in the latest expiry that they accept. */
static void count_late(struct server_sink *self) {
    bzx_tally_skip(self->sink.tally, "expiry that the server refuses", 1);
}

/* Counts the outcome of a reply. Returns false for an error that ends the transfer. */
static bool count_answer(struct server_sink *self, struct owed owed, const struct bzt_reply *reply) {
    struct bzx_tally *tally = self->sink.tally;
    bool is_late = says(reply, "invalid expire");
    if (!owed.is_entry) {
        self->is_piece_late |= is_late;
        return is_late || reply->type != BZT_ERROR;
    }
    if (is_late)
        count_late(self);
    else if (says(reply, "no such key")) /* The temporary key expired before its rename. */
        tally->expired++;
    else if (reply->type == BZT_NULL || says(reply, "BUSYKEY") ||
             (reply->type == BZT_INTEGER && reply->integer == 0))
        tally->existing++;
    else if (reply->type != BZT_ERROR)
        bzx_tally_count(tally, owed.bytes, owed.expires);
    else
        return false;
    return true;
}

static bool read_until(struct server_sink *self, size_t left) {
    for (; self->count > left && !self->is_broken; self->count--, self->first = (self->first + 1) % WINDOW) {
        struct owed owed = self->owed[self->first];
        struct bzt_reply *reply = bzx_server_read_any(self->client, self->failure);
        if (reply != NULL && !count_answer(self, owed, reply))
            reply = bzx_server_admit(self->client, reply, owed.command, self->failure);
        self->is_broken = reply == NULL;
        bzt_reply_destroy(reply);
    }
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

static bool send_owed(struct server_sink *self, struct owed owed, const struct bzs_slice words[],
                      size_t count) {
    bool is_full = self->count == WINDOW || bzt_client_unsent(self->client) >= BYTES_MAX;
    if ((is_full && !read_until(self, self->count / 2)) || !append(self, words, count))
        return false;
    owed.command = words[0].data;
    self->owed[(self->first + self->count++) % WINDOW] = owed;
    return true;
}

/* Sends a command whose reply only needs to be checked for an error. It is a ::bzx_command_fn. */
static bool send_step(void *self, const struct bzs_slice words[], size_t count) {
    return send_owed(self, (struct owed){.is_entry = false}, words, count);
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

static bool put_large(struct server_sink *self, const struct bzx_entry *entry, struct owed owed) {
    struct bzx_byte_buffer temporary = {NULL, 0, 0};
    bool is_put = bzx_byte_buffer_append(&temporary, entry->key, entry->key_size) &&
                          bzx_byte_buffer_append_text(&temporary, ".blitzdb-tmp")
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
    struct bzt_reply *ttl = bzx_server_read_any(self->client, self->failure);
    struct bzt_reply *info = ttl != NULL ? bzx_server_read(self->client, "INFO", self->failure) : NULL;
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
    struct bzt_reply *reply = bzx_server_read_any(self->client, self->failure);
    self->is_broken = reply == NULL;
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

static bool put(struct bzx_sink *sink, const struct bzx_entry *given, struct bzx_failure *failure) {
    struct server_sink *self = (struct server_sink *)sink;
    struct bzx_entry copy = *given, *entry = &copy;
    struct bzx_measure measure = bzx_entry_measure(entry);
    struct owed owed = {.is_entry = true, .expires = entry->expire_at_ms != 0, .bytes = measure.bytes};
    bool has_expiring_fields = measure.has_expiring_fields;
    self->failure = failure;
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
        bzx_tally_skip(sink->tally, "hash with fields that expire", 1);
        return true;
    }
    if (!choose_keyspace(self, entry->keyspace))
        return false;
    if (entry->type == BLITZDB_TYPE_STRING)
        return put_string(self, entry, owed);
    if (entry->type == BLITZDB_TYPE_STREAM)
        return put_stream(self, entry, owed);
    if (entry->type != BLITZDB_TYPE_LIST && !check_names(entry, measure.count, failure))
        return false;
    return entry->value_size <= SMALL_MAX ? put_small(self, entry, owed, measure.count)
                                          : put_large(self, entry, owed);
}

static bool settle(struct bzx_sink *sink, struct bzx_failure *failure) {
    struct server_sink *self = (struct server_sink *)sink;
    self->failure = failure;
    return read_until(self, 0);
}

static void close_sink(struct bzx_sink *sink) {
    struct server_sink *self = (struct server_sink *)sink;
    bzt_client_close(self->client);
    bzx_byte_buffer_deinit(&self->clamped.bytes);
    free(self);
}

struct bzx_sink *bzx_server_sink(struct bzt_client *client, enum bzx_put_mode mode, struct bzx_tally *tally,
                                 struct bzx_failure *failure) {
    struct server_sink *self = calloc(1, sizeof *self);
    if (self == NULL) {
        (void)bzx_fail_memory(failure);
        bzt_client_close(client);
        return NULL;
    }
    self->sink = (struct bzx_sink){put, settle, settle, close_sink, tally};
    self->client = client;
    self->keeps_existing = mode == BZX_PUT_SKIP_EXISTING;
    return &self->sink;
}
