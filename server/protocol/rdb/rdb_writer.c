#include "protocol/rdb/rdb_writer.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <blitzdb/version.h>

#include "base/byte_order.h"
#include "protocol/rdb/libraries.h"
#include "protocol/rdb/rdb_format.h"

enum { SENTENCE_SIZE = 320 };

const char *const bzs_rdb_target_names[] = {"auto",      "redis-6.2", "redis-7.0", "redis-7.2",
                                            "redis-7.4", "redis-8.8", "valkey-9",  NULL};

const char *const bzs_rdb_loss_names[] = {"field expiries of a hash", "field expiries after the year 10889",
                                          "counters of a stream", "active times of a stream's consumers",
                                          "unowned state of pending entries"};

_Static_assert(BLITZDB_RDB_LOST_UNOWNED_STATE == 1 << (BZS_RDB_LOSS_COUNT - 1), "Every loss has a name.");

static const struct {
    const char *header;
    uint32_t version; /* the newest version whose encodings are used */
} targets[] = {
    [BZS_RDB_AUTO] = {"REDIS0009", BLITZDB_RDB_REDIS_8_8},
    [BZS_RDB_REDIS_6_2] = {"REDIS0009", BLITZDB_RDB_REDIS_5},
    [BZS_RDB_REDIS_7_0] = {"REDIS0010", BLITZDB_RDB_REDIS_7},
    [BZS_RDB_REDIS_7_2] = {"REDIS0011", BLITZDB_RDB_REDIS_7_2},
    [BZS_RDB_REDIS_7_4] = {"REDIS0012", BLITZDB_RDB_REDIS_7_4},
    [BZS_RDB_REDIS_8_8] = {"REDIS0014", BLITZDB_RDB_REDIS_8_8},
    [BZS_RDB_VALKEY_9] = {"VALKEY080", BLITZDB_RDB_VALKEY_9},
};

static bool is_good(const struct bzs_rdb_writer *writer) {
    return writer->status == BLITZDB_OK;
}

/** Adds bytes to the checksum and passes them on. It is a ::blitzdb_rdb_output_fn. */
static int put_bytes(void *user, const void *data, size_t size) {
    struct bzs_rdb_writer *writer = user;
    writer->crc = blitzdb_rdb_crc(writer->crc, data, size);
    if (is_good(writer) && writer->output(writer->user, data, size) != 0)
        writer->status = BLITZDB_CANCELED;
    return !is_good(writer);
}

static void put_opcode(struct bzs_rdb_writer *writer, uint8_t opcode) {
    (void)put_bytes(writer, &opcode, 1);
}

static void put_length(struct bzs_rdb_writer *writer, uint64_t length) {
    char bytes[BZS_RDB_LENGTH_SIZE_MAX];
    struct bzs_rdb_payload encoded = {bytes, 0, sizeof bytes};
    bzs_rdb_put_length(&encoded, length);
    (void)put_bytes(writer, bytes, encoded.size);
}

static void put_string(struct bzs_rdb_writer *writer, const char *data, size_t size) {
    put_length(writer, size);
    (void)put_bytes(writer, data, size);
}

static bool put_aux_field(struct bzs_rdb_writer *writer, const char *name, const char *value) {
    put_opcode(writer, BZS_RDB_OPCODE_AUX);
    put_string(writer, name, strlen(name));
    put_string(writer, value, strlen(value));
    return is_good(writer);
}

bool bzs_rdb_writer_begin(struct bzs_rdb_writer *writer, int64_t time_ms) {
    char seconds[24];
    (void)snprintf(seconds, sizeof seconds, "%" PRId64, time_ms / 1000);
    (void)put_bytes(writer, targets[writer->target].header, BZS_RDB_HEADER_SIZE);
    return put_aux_field(writer, "blitzdb-ver", BLITZDB_VERSION_TEXT) &&
           put_aux_field(writer, "ctime", seconds);
}

static void select_keyspace(struct bzs_rdb_writer *writer, unsigned keyspace) {
    put_opcode(writer, BZS_RDB_OPCODE_SELECTDB);
    put_length(writer, keyspace);
    writer->has_keyspace = true;
    writer->keyspace = keyspace;
    if (keyspace > writer->highest_keyspace)
        writer->highest_keyspace = keyspace;
}

bool bzs_rdb_writer_add_key(struct bzs_rdb_writer *writer, unsigned keyspace, const blitzdb_rdb_key *key,
                            uint32_t *losses_out) {
    blitzdb_rdb_outcome outcome = {0};
    if (!writer->has_keyspace || keyspace != writer->keyspace)
        select_keyspace(writer, keyspace);
    blitzdb_status status =
        blitzdb_rdb_write(key, targets[writer->target].version, put_bytes, writer, &outcome);
    if (is_good(writer) && status != BLITZDB_NOT_FOUND)
        writer->status = status;
    writer->documents += key->type == BLITZDB_TYPE_JSON;
    writer->keys_for_7_4 += outcome.version == BLITZDB_RDB_REDIS_7_4;
    writer->keys_for_8_8 += outcome.version == BLITZDB_RDB_REDIS_8_8;
    for (unsigned i = 0; outcome.losses >> i != 0; i++)
        writer->losses[i] += outcome.losses >> i & 1;
    *losses_out = outcome.losses;
    return is_good(writer);
}

bool bzs_rdb_writer_add_library(struct bzs_rdb_writer *writer, struct bzs_slice code) {
    assert(bzs_rdb_target_has_functions(writer->target));
    put_opcode(writer, BZS_RDB_LIBRARY);
    put_string(writer, code.data, code.size);
    return is_good(writer);
}

bool bzs_rdb_writer_add_left_out(struct bzs_rdb_writer *writer, const char *what) {
    return put_aux_field(writer, BZS_RDB_LEFT_OUT, what);
}

bool bzs_rdb_writer_end(struct bzs_rdb_writer *writer) {
    uint8_t crc[sizeof writer->crc];
    for (unsigned i = 0; i < BZS_RDB_LOSS_COUNT; i++)
        if (writer->losses[i] > 0)
            (void)bzs_rdb_writer_add_left_out(writer, bzs_rdb_loss_names[i]);
    put_opcode(writer, BZS_RDB_OPCODE_EOF);
    bzs_put_u64(crc, writer->crc);
    return put_bytes(writer, crc, sizeof crc) == 0;
}

bool bzs_rdb_writer_needs_databases(const struct bzs_rdb_writer *writer) {
    return writer->highest_keyspace >= BZS_REDIS_DEFAULT_DATABASES;
}

void bzs_rdb_writer_advise(const struct bzs_rdb_writer *writer, const char *option,
                           void (*tell)(void *user, const char *sentence), void *user) {
    char text[SENTENCE_SIZE];
    if (bzs_rdb_writer_needs_databases(writer)) {
        (void)snprintf(text, sizeof text,
                       "Redis and Valkey load this RDB file only with the setting 'databases %u' or higher, "
                       "because it has keys in database %u",
                       writer->highest_keyspace + 1, writer->highest_keyspace);
        tell(user, text);
    }
    if (writer->documents > 0) {
        (void)snprintf(
            text, sizeof text,
            "Redis and Valkey load this RDB file only with their JSON module, because it has %" PRIu64
            " JSON document%s",
            writer->documents, writer->documents == 1 ? "" : "s");
        tell(user, text);
    }
    if (writer->target == BZS_RDB_AUTO && writer->keys_for_7_4 > 0) {
        (void)snprintf(
            text, sizeof text,
            "Valkey cannot load this RDB file, because it has %" PRIu64
            " hash%s with expiring fields in the encoding of Redis 7.4; for Valkey, use '%s valkey-9'",
            writer->keys_for_7_4, writer->keys_for_7_4 == 1 ? "" : "es", option);
        tell(user, text);
    }
    if (writer->target == BZS_RDB_AUTO && writer->keys_for_8_8 > 0) {
        (void)snprintf(
            text, sizeof text,
            "only Redis 8.8 and later can load this RDB file, because it has %" PRIu64
            " stream%s in that version's encoding; for other servers, use '%s redis-7.4' or 'valkey-9'",
            writer->keys_for_8_8, writer->keys_for_8_8 == 1 ? "" : "s", option);
        tell(user, text);
    }
}
