#include "protocol/rdb/rdb_file.h"

#include <stdlib.h>
#include <string.h>

#include "base/decimal.h"
#include "protocol/rdb/libraries.h"
#include "protocol/rdb/rdb_format.h"

enum { ENCODING_MODULE = 7, ENCODING_ARRAY = 28, FIRST_VERSION_WITH_CRC = 5 };

/*
 * The records that are skipped, and their layouts. L is a length, S a string, a digit that many bytes, M the
 * data of a module, and A an array.
 */
static const struct skipped {
    unsigned kind;
    const char *shape;
    const char *name; /* NULL if skipping the record loses no data. */
} skipped[] = {
    {ENCODING_MODULE, "LM", "key of a module"},
    {ENCODING_ARRAY, "A", "key of type array"},
    {BZS_RDB_OPCODE_MODULE_AUX, "LM", "state of a module"},
    {BZS_RDB_OPCODE_SLOT_INFO, "LLL", NULL},
    {BZS_RDB_OPCODE_IDLE, "L", NULL},
    {BZS_RDB_OPCODE_FREQ, "1", NULL},
    {BZS_RDB_OPCODE_RESIZEDB, "LL", NULL},
};

/**
 * Skips the field that one character of a shape describes: a length (L), a string (S), or as many bytes as a
 * digit says.
 */
static void skip_simple(struct bzs_rdb_file *file, char shape) {
    if (shape == 'L')
        (void)bzs_rdb_take_length(&file->cursor);
    else if (shape == 'S')
        (void)bzs_rdb_take_string(&file->cursor, &file->spare_scratch);
    else
        (void)bzs_rdb_take_bytes(&file->cursor, (uint64_t)(shape - '0'));
}

/** Reads a length as a tag, skips the field that the tag selects from `shapes`, and returns the tag. */
static uint64_t skip_tagged(struct bzs_rdb_file *file, const char *shapes) {
    uint64_t tag = bzs_rdb_take_length(&file->cursor);
    if (bzs_rdb_require(&file->cursor, tag < strlen(shapes)))
        skip_simple(file, shapes[tag]);
    return tag;
}

static void skip_module(struct bzs_rdb_file *file) {
    /* The tags 0 to 5 mean: end, signed integer, unsigned integer, float, double, string. */
    while (skip_tagged(file, "0LL48S") != 0)
        continue;
}

static void skip_array(struct bzs_rdb_file *file) {
    uint64_t count = bzs_rdb_take_length(&file->cursor);
    (void)skip_tagged(file, "0L"); /* Skip the array's insert position. */
    for (; count > 0 && bzs_rdb_is_good(&file->cursor); count--) {
        skip_simple(file, 'L');
        (void)skip_tagged(file, "S88S");
    }
}

static void skip(struct bzs_rdb_file *file, const char *shape) {
    for (; *shape != '\0'; shape++)
        if (*shape == 'M')
            skip_module(file);
        else if (*shape == 'A')
            skip_array(file);
        else
            skip_simple(file, *shape);
}

static void skip_record(struct bzs_rdb_file *file, unsigned kind) {
    for (size_t i = 0; i < sizeof skipped / sizeof skipped[0]; i++)
        if (skipped[i].kind == kind) {
            skip(file, skipped[i].shape);
            file->foreign = skipped[i].name;
            return;
        }
    bzs_rdb_fail(&file->cursor, BZS_RDB_UNKNOWN);
}

void bzs_rdb_file_begin(struct bzs_rdb_file *file, struct bzs_slice bytes) {
    *file = (struct bzs_rdb_file){.cursor = bzs_rdb_cursor_of(bytes), .begin = bytes.data};
    struct bzs_slice header = bzs_rdb_take_bytes(&file->cursor, BZS_RDB_HEADER_SIZE);
    if (header.size < BZS_RDB_HEADER_SIZE)
        return;
    bool is_valkey = memcmp(header.data, "VALKEY", 6) == 0;
    bzs_rdb_require(&file->cursor, is_valkey || memcmp(header.data, "REDIS0", 6) == 0);
    for (size_t i = 6; i < BZS_RDB_HEADER_SIZE; i++)
        if (bzs_rdb_require(&file->cursor, header.data[i] >= '0' && header.data[i] <= '9'))
            file->version = 10 * file->version + (unsigned)(header.data[i] - '0');
    if (is_valkey ? file->version != BLITZDB_RDB_VALKEY_9
                  : file->version == 0 || file->version > BLITZDB_RDB_REDIS_8_8)
        bzs_rdb_fail(&file->cursor, BZS_RDB_UNKNOWN);
}

/**
 * Returns true if the library can read the value at the cursor. JSON is the only module type that it knows.
 */
static bool is_supported(const struct bzs_rdb_file *file, unsigned encoding) {
    struct bzs_rdb_cursor probe = file->cursor;
    if (encoding == ENCODING_MODULE)
        bzs_rdb_take_value(&probe, encoding, file->version, NULL, NULL);
    return blitzdb_rdb_type(encoding, file->version) != BLITZDB_TYPE_NONE && probe.result != BZS_RDB_UNKNOWN;
}

static void take_key(struct bzs_rdb_file *file, unsigned encoding) {
    file->has_key = true;
    file->key = bzs_rdb_take_string(&file->cursor, &file->key_scratch);
    bzs_rdb_require(&file->cursor, file->key.size <= BLITZDB_SIZE_MAX);
    if (!is_supported(file, encoding)) {
        skip_record(file, encoding);
        return;
    }
    file->encoding = encoding;
    file->value_at = file->cursor.at;
}

/**
 * Reads an auxiliary field. The field ::BZS_RDB_LEFT_OUT, which names data that the writer has left out, is
 * reported like an unsupported record.
 */
static void take_aux_field(struct bzs_rdb_file *file) {
    struct bzs_slice name = bzs_rdb_take_string(&file->cursor, &file->key_scratch);
    struct bzs_slice value = bzs_rdb_take_string(&file->cursor, &file->spare_scratch);
    int64_t keyspace = 0;
    if (bzs_slice_is(name, "repl-stream-db") && bzs_parse_integer(value, &keyspace) && keyspace >= 0 &&
        keyspace <= INT32_MAX)
        file->stream_keyspace = (unsigned)keyspace;
    if (!bzs_slice_is(name, BZS_RDB_LEFT_OUT) || !bzs_rdb_is_good(&file->cursor))
        return;
    memset(file->left_out, 0, sizeof file->left_out);
    for (size_t i = 0; i < value.size && i < sizeof file->left_out - 1; i++)
        file->left_out[i] = value.data[i] >= ' ' && value.data[i] <= '~' ? value.data[i] : '?';
    file->foreign = file->left_out;
}

static void take_record(struct bzs_rdb_file *file, unsigned kind) {
    struct bzs_rdb_cursor *cursor = &file->cursor;
    if (kind == BZS_RDB_OPCODE_SELECTDB) {
        uint64_t keyspace = bzs_rdb_take_length(cursor);
        bzs_rdb_require(cursor, keyspace <= INT32_MAX);
        file->keyspace = (unsigned)keyspace;
    } else if (kind == BZS_RDB_OPCODE_EXPIRETIME_MS || kind == BZS_RDB_OPCODE_EXPIRETIME) {
        int64_t time_ms = kind == BZS_RDB_OPCODE_EXPIRETIME_MS
                              ? (int64_t)bzs_rdb_take_number(cursor, 8)
                              : INT64_C(1000) * (int32_t)bzs_rdb_take_number(cursor, 4);
        file->expire_at_ms = time_ms > 0 ? time_ms : 1;
    } else if (kind == BZS_RDB_OPCODE_AUX) {
        take_aux_field(file);
    } else if (kind == BZS_RDB_LIBRARY) {
        file->library = bzs_rdb_take_string(cursor, &file->spare_scratch);
    } else if (kind <= ENCODING_ARRAY) {
        take_key(file, kind);
    } else {
        skip_record(file, kind);
    }
}

static void take_checksum(struct bzs_rdb_file *file) {
    uint64_t crc = blitzdb_rdb_crc(file->crc, file->begin, (size_t)(file->cursor.at - file->begin));
    uint64_t stored = file->version >= FIRST_VERSION_WITH_CRC ? bzs_rdb_take_number(&file->cursor, 8) : 0;
    if (bzs_rdb_is_good(&file->cursor))
        file->crc = crc;
    if (stored != 0 && stored != crc)
        bzs_rdb_fail(&file->cursor, BZS_RDB_BAD_CHECKSUM);
}

bool bzs_rdb_file_next(struct bzs_rdb_file *file) {
    if (file->value_at == file->cursor.at)
        bzs_rdb_take_value(&file->cursor, file->encoding, file->version, NULL, NULL);
    file->foreign = NULL;
    file->library.data = NULL;
    file->has_key = false;
    file->expire_at_ms = 0;
    while (bzs_rdb_is_good(&file->cursor) && !file->has_key && file->foreign == NULL &&
           file->library.data == NULL) {
        unsigned kind = (unsigned)bzs_rdb_take_number(&file->cursor, 1);
        if (kind == BZS_RDB_OPCODE_EOF) {
            take_checksum(file);
            return false;
        }
        take_record(file, kind);
    }
    return bzs_rdb_is_good(&file->cursor);
}

void bzs_rdb_file_end(struct bzs_rdb_file *file) {
    free(file->key_scratch.unpacked);
    free(file->spare_scratch.unpacked);
}
