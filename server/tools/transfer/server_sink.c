#include "server_sink.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <blitzdb/expiry.h>
#include <blitzdb/keyspace.h>

#include "base/keyed_hash.h"
#include "entry_commands.h"
#include "json_entry.h"
#include "server_reply.h"
#include "stream_entry.h"
#include "target/pipeline.h"

enum { SMALL_MAX = 1 << 18 }; /* the largest collection that is written with one command */

/* The format in which the server expects fields that expire. */
enum dialect { DIALECT_NOT_ASKED, DIALECT_REDIS, DIALECT_VALKEY, DIALECT_NONE };

struct server_sink {
    struct bzx_sink sink;
    bool keeps_existing;
    bool has_slots;
    bool has_keyspace;
    bool is_blitzdb; /* known together with the dialect */
    enum { JSON_NOT_ASKED, JSON_SUPPORTED, JSON_UNSUPPORTED } json;
    unsigned keyspace, highest_keyspace;
    enum dialect dialect;
    unsigned stream_version;    /* the latest RDB version in which the server accepts streams */
    blitzdb *stream;            /* the loaded entry if it is a stream */
    struct bzx_packing clamped; /* the current entry, if expiries of its fields were lowered */
    struct bzs_hash_key hash_key;
    struct bzx_pipeline pipeline;
};

static bool says(const struct bzt_reply *reply, const char *words) {
    return reply->type == BZT_ERROR && strstr(reply->text, words) != NULL;
}

/* Sends a command whose reply only needs to be checked for an error. It is a ::bzx_command_fn. */
static bool send_step(void *sink, const struct bzs_slice words[], size_t count) {
    struct server_sink *self = sink;
    return bzx_pipeline_send(&self->pipeline, (struct bzx_pending_command){.entries = 0}, words, count);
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
    return send_step(self, words, 2) && (is_known || bzx_pipeline_await(&self->pipeline, 0));
}

static bool put_string(struct server_sink *self, const struct bzx_entry *entry,
                       struct bzx_pending_command pending) {
    char time[BZS_DECIMAL_SIZE];
    struct bzs_slice words[6] = {{"SET", 3},
                                 {entry->key, entry->key_size},
                                 {entry->value, entry->value_size},
                                 {"PXAT", 4},
                                 {time, bzs_format_integer(entry->expire_at_ms, time)}};
    size_t count = entry->expire_at_ms != 0 ? 5 : 3;
    if (self->keeps_existing)
        words[count++] = (struct bzs_slice){"NX", 2};
    return bzx_pipeline_send(&self->pipeline, pending, words, count);
}

static bool pack_stream(const struct server_sink *self, void **payload_out, size_t *size_out) {
    return bzx_stream_dump(self->stream, (blitzdb_dump_options){.stream_version = self->stream_version},
                           payload_out, size_out);
}

/* Makes the payload of the current entry, which has `count` elements unless it is a stream or JSON. */
static bool pack(const struct server_sink *self, const struct bzx_entry *entry, size_t count,
                 void **payload_out, size_t *size_out) {
    if (self->stream != NULL)
        return pack_stream(self, payload_out, size_out);
    if (entry->type == BLITZDB_TYPE_JSON)
        return blitzdb_rdb_encode(NULL, entry->type, 1,
                                  &(blitzdb_element){.data = entry->value, .size = entry->value_size}, 0,
                                  payload_out, size_out) == BLITZDB_OK;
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

static bool put_small(struct server_sink *self, const struct bzx_entry *entry,
                      struct bzx_pending_command pending, size_t count) {
    char time[BZS_DECIMAL_SIZE];
    void *payload = NULL;
    size_t size = 0;
    if (!pack(self, entry, count, &payload, &size))
        return bzx_fail_memory(self->pipeline.failure);
    const struct bzs_slice words[] = {{"RESTORE", 7},
                                      {entry->key, entry->key_size},
                                      {time, bzs_format_integer(entry->expire_at_ms, time)},
                                      {payload, size},
                                      {"ABSTTL", 6},
                                      {"REPLACE", 7}};
    bool is_sent = bzx_pipeline_send(&self->pipeline, pending, words, self->keeps_existing ? 5 : 6);
    free(payload);
    return is_sent;
}

/*
 * Asks whether a key has as many elements as its entry. If the key is evicted, or deleted by another run,
 * while it is being built, the remaining commands create it again. The key passes if the user may not ask.
 */
static bool check_length(struct server_sink *self, const struct bzx_entry *entry, bool *is_whole_out) {
    static const char *const commands[] = {[BLITZDB_TYPE_HASH] = "HLEN",
                                           [BLITZDB_TYPE_SET] = "SCARD",
                                           [BLITZDB_TYPE_SORTED_SET] = "ZCARD",
                                           [BLITZDB_TYPE_LIST] = "LLEN",
                                           [BLITZDB_TYPE_STREAM] = "XLEN"};
    const char *command = commands[entry->type];
    const struct bzs_slice words[] = {{command, strlen(command)}, {entry->key, entry->key_size}};
    uint64_t length = bzx_entry_measure(entry).count;
    if (self->stream != NULL &&
        blitzdb_collection_length(self->stream, NULL, 0, entry->type, &length) != BLITZDB_OK)
        return false;
    if (!bzx_pipeline_append(&self->pipeline, words, 2) || !bzx_pipeline_await(&self->pipeline, 0))
        return false;
    struct bzt_reply *reply = bzx_pipeline_read(&self->pipeline, command);
    if (reply == NULL)
        return false;
    *is_whole_out = reply->type != BZT_INTEGER || (uint64_t)reply->integer == length;
    bzt_reply_destroy(reply);
    return true;
}

/* Builds a collection under a temporary key, and renames it only when all of it is known to have arrived. */
static bool build_and_rename(struct server_sink *self, const struct bzx_entry *given,
                             struct bzx_pending_command pending, struct bzs_slice temporary) {
    struct bzx_entry entry = *given;
    bool is_whole = false;
    const char *command = self->keeps_existing ? "RENAMENX" : "RENAME";
    const struct bzs_slice words[] = {{command, strlen(command)}, temporary, {entry.key, entry.key_size}};
    entry.key = temporary.data;
    entry.key_size = temporary.size;
    self->pipeline.has_refused_expiry = false;
    if (!bzx_entry_value_commands(&entry, self->stream, self->stream_version, send_step, self) ||
        !check_length(self, &entry, &is_whole) || !bzx_entry_expiry_commands(&entry, send_step, self) ||
        !bzx_pipeline_await(&self->pipeline, 0))
        return bzx_fail_memory(self->pipeline.failure); /* unless another failure came first */
    if (!is_whole)
        bzx_tally_skip_key(self->sink.tally, "collection evicted or changed midway", given);
    else if (self->pipeline.has_refused_expiry)
        bzx_pipeline_count_refused_expiry(&self->pipeline, given);
    else if (!bzx_pipeline_send(&self->pipeline, pending, words, 3))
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

static bool put_large(struct server_sink *self, const struct bzx_entry *entry,
                      struct bzx_pending_command pending) {
    struct bzx_byte_buffer temporary = {NULL, 0, 0};
    bool is_put = name_temporary(self, entry, &temporary)
                      ? build_and_rename(self, entry, pending,
                                         (struct bzs_slice){(const char *)temporary.data, temporary.size})
                      : bzx_fail_memory(self->pipeline.failure);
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
    if (!bzx_pipeline_await(&self->pipeline, 0) || !bzx_pipeline_append(&self->pipeline, probe, 5) ||
        !bzx_pipeline_append(&self->pipeline, (struct bzs_slice[]){{"INFO", 4}, {"server", 6}}, 2))
        return false;
    struct bzt_reply *ttl = bzx_pipeline_read(&self->pipeline, "HPTTL");
    struct bzt_reply *info = ttl != NULL ? bzx_pipeline_read(&self->pipeline, "INFO") : NULL;
    if (info != NULL)
        info = bzx_server_admit(self->pipeline.client, info, "INFO", self->pipeline.failure);
    self->pipeline.is_broken = info == NULL;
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
    return !self->pipeline.is_broken;
}

static bool has_name_at(const struct bzx_entry *entry, size_t offset, const blitzdb_element *wanted) {
    blitzdb_element found;
    return bzx_entry_next(entry, &offset, &found) && found.size == wanted->size &&
           memcmp(found.data, wanted->data, found.size) == 0;
}

/*
 * Fails if a collection has the same name twice. Redis trusts a payload, and would keep a hash with a
 * duplicate field.
 */
static bool check_names(const struct server_sink *self, const struct bzx_entry *entry, size_t count) {
    /* Each slot of this hash table is 0, or the offset of an element plus 1. */
    const size_t capacity = 2 * count + 1;
    size_t *slots = calloc(capacity, sizeof *slots);
    blitzdb_element element;
    bool is_new = true;
    if (slots == NULL)
        return bzx_fail_memory(self->pipeline.failure);
    for (size_t offset = 0, next = 0; is_new && bzx_entry_next(entry, &next, &element); offset = next) {
        size_t at = bzs_hash(&self->hash_key, element.data, element.size) % capacity;
        while (slots[at] != 0 && !has_name_at(entry, slots[at] - 1, &element))
            at = (at + 1) % capacity;
        is_new = slots[at] == 0;
        slots[at] = offset + 1;
    }
    free(slots);
    return is_new || bzx_fail_duplicate(self->pipeline.failure);
}

/* Adds the bytes of a stream entry to `*total`. A field that must not be in a payload counts as too large. */
static int add_entry_size(void *total, blitzdb_stream_entry *entry) {
    /*
     * The smallest size of a field that Redis up to 8.6 encodes differently from later versions and Valkey.
     * The other two sizes are 2097146 and 268435450.
     */
    enum { DISPUTED_SIZE = 16378, FIELD_OVERHEAD = 2 };
    size_t *size = total;
    for (blitzdb_element field; blitzdb_stream_next_field(entry, &field);) {
        bool is_disputed = field.size == DISPUTED_SIZE || field.value_size == DISPUTED_SIZE;
        *size += FIELD_OVERHEAD + (is_disputed ? SMALL_MAX : field.size + field.value_size);
    }
    return *size > SMALL_MAX;
}

/*
 * Returns true if every server accepts the stream as one payload. The entry may be compressed with LZF, so
 * its size alone does not decide that.
 */
static bool is_small_stream(const struct server_sink *self, const struct bzx_entry *entry) {
    size_t size = 0;
    return entry->value_size <= SMALL_MAX &&
           blitzdb_stream_range(self->stream, NULL, 0, NULL, add_entry_size, &size, NULL) == BLITZDB_OK &&
           size <= SMALL_MAX;
}

/*
 * Writes a stream to the server. The stream is serialized again, which validates it and gives it an encoding
 * that the server knows.
 */
static bool put_stream(struct server_sink *self, const struct bzx_entry *entry,
                       struct bzx_pending_command pending) {
    if (self->dialect == DIALECT_NOT_ASKED && !ask_dialect(self, entry))
        return false;
    blitzdb_value *value = bzx_stream_load(entry, self->pipeline.failure);
    if (value == NULL)
        return false;
    self->stream = blitzdb_value_handle(value);
    bool is_put =
        is_small_stream(self, entry) ? put_small(self, entry, pending, 0) : put_large(self, entry, pending);
    self->stream = NULL;
    blitzdb_value_destroy(value);
    return is_put;
}

/* Finds out whether the server has JSON. Redis before 8.0 and Valkey need a module for it. */
static bool ask_json(struct server_sink *self, const struct bzx_entry *entry) {
    const struct bzs_slice probe[] = {{"JSON.TYPE", 9}, {entry->key, entry->key_size}};
    if (!bzx_pipeline_await(&self->pipeline, 0) || !bzx_pipeline_append(&self->pipeline, probe, 2))
        return false;
    struct bzt_reply *reply = bzx_pipeline_read(&self->pipeline, "JSON.TYPE");
    if (reply == NULL)
        return false;
    self->json = says(reply, "unknown command") ? JSON_UNSUPPORTED : JSON_SUPPORTED;
    bzt_reply_destroy(reply);
    return true;
}

/* Writes a document with one command, whatever its size. */
static bool put_document(struct server_sink *self, const struct bzx_entry *entry,
                         struct bzx_pending_command pending) {
    if (self->json == JSON_NOT_ASKED && !ask_json(self, entry))
        return false;
    if (self->json == JSON_SUPPORTED)
        return bzx_document_check(entry, self->pipeline.failure) && put_small(self, entry, pending, 1);
    bzx_tally_skip_key(self->sink.tally, "document that needs a JSON module", entry);
    return true;
}

static bool put_library(struct server_sink *self, const struct bzx_entry *entry) {
    struct bzs_slice words[4] = {{"FUNCTION", 8}, {"LOAD", 4}, {"REPLACE", 7}};
    size_t count = self->keeps_existing ? 3 : 4;
    words[count - 1] = (struct bzs_slice){entry->value, entry->value_size};
    if (!bzx_pipeline_await(&self->pipeline, 0) || !bzx_pipeline_append(&self->pipeline, words, count))
        return false;
    struct bzt_reply *reply = bzx_pipeline_read(&self->pipeline, "FUNCTION LOAD");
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
           bzx_entry_clamp_fields(entry, &self->clamped, count) || bzx_fail_memory(self->pipeline.failure);
}

static bool put_entry(struct server_sink *self, const struct bzx_entry *given) {
    struct bzx_sink *sink = &self->sink;
    struct bzx_entry copy = *given, *entry = &copy;
    struct bzx_measure measure = bzx_entry_measure(entry);
    struct bzx_pending_command pending = {.entries = 1,
                                          .done = self->pipeline.puts,
                                          .expires = entry->expire_at_ms != 0,
                                          .bytes = measure.bytes};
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
        return put_string(self, entry, pending);
    if (entry->type == BLITZDB_TYPE_STREAM)
        return put_stream(self, entry, pending);
    if (entry->type == BLITZDB_TYPE_JSON)
        return put_document(self, entry, pending);
    if (entry->type != BLITZDB_TYPE_LIST && !check_names(self, entry, measure.count))
        return false;
    return entry->value_size <= SMALL_MAX ? put_small(self, entry, pending, measure.count)
                                          : put_large(self, entry, pending);
}

/* Puts an entry whose expiry the server may refuse, and waits for the reply so that the key can be named. */
static bool put_alone(struct server_sink *self, const struct bzx_entry *entry) {
    if (!bzx_pipeline_await(&self->pipeline, 0))
        return false;
    self->pipeline.entry = entry;
    bool is_put = put_entry(self, entry) && bzx_pipeline_await(&self->pipeline, 0);
    self->pipeline.entry = NULL;
    return is_put;
}

static bool may_join_batch(const struct server_sink *self, const struct bzx_entry *entry) {
    return self->pipeline.batch.permission != BZX_BATCH_REFUSED && entry->type == BLITZDB_TYPE_STRING &&
           entry->expire_at_ms == 0 && entry->key_size + entry->value_size <= BZX_BATCHED_SIZE_MAX &&
           self->has_keyspace && entry->keyspace == self->keyspace;
}

static bool put(struct bzx_sink *sink, const struct bzx_entry *entry, struct bzx_failure *failure) {
    struct server_sink *self = (struct server_sink *)sink;
    self->pipeline.failure = failure;
    self->pipeline.tally = sink->tally;
    self->pipeline.puts++;
    if (may_join_batch(self, entry))
        return bzx_pipeline_join_batch(&self->pipeline, entry);
    if (!bzx_pipeline_send_batch(&self->pipeline, self->pipeline.puts - 1))
        return false;
    bool may_be_late = entry->expire_at_ms > BLITZDB_EXPIRE_MAX_MS && !self->is_blitzdb;
    if (!(may_be_late ? put_alone(self, entry) : put_entry(self, entry)))
        return false;
    bzx_pipeline_end_put(&self->pipeline);
    return true;
}

static bool settle(struct bzx_sink *sink, struct bzx_failure *failure) {
    struct server_sink *self = (struct server_sink *)sink;
    self->pipeline.failure = failure;
    self->pipeline.tally = sink->tally;
    if (self->pipeline.is_broken || !bzx_pipeline_send_batch(&self->pipeline, self->pipeline.puts) ||
        !bzx_pipeline_await(&self->pipeline, 0))
        return false;
    self->pipeline.done = self->pipeline.puts;
    return true;
}

uint64_t bzx_server_sink_pending(const struct bzx_sink *sink) {
    const struct server_sink *self = (const struct server_sink *)sink;
    return self->pipeline.puts - self->pipeline.done;
}

bool bzx_server_sink_may_retry(const struct bzx_sink *sink) {
    return ((const struct server_sink *)sink)->pipeline.may_retry;
}

static void close_sink(struct bzx_sink *sink) {
    struct server_sink *self = (struct server_sink *)sink;
    bzt_client_close(self->pipeline.client);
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
    bzs_hash_key_init(&self->hash_key);
    self->pipeline.client = client;
    self->keeps_existing = mode == BZX_PUT_SKIP_EXISTING;
    self->has_slots = has_slots;
    self->pipeline.batch.permission =
        has_slots || self->keeps_existing ? BZX_BATCH_REFUSED : BZX_BATCH_UNTRIED;
    return &self->sink;
}
