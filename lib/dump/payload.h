/**
 * @file
 * @brief The payload of DUMP and RESTORE: one value in RDB, so that values can move between servers.
 *
 *     offset   size  what
 *     0        1     encoding
 *     1              the value
 *     end-10   2     version
 *     end-8    8     CRC-64 of everything before it
 *
 * Any version is read, because an encoding never changes its meaning. The writer uses the plain encodings
 * without LZF, and version 9, which every server since Redis 5 accepts. Fields that expire need a later
 * version, and so may streams (stream_write.h).
 *
 * The same functions write a key of an RDB file (`struct bzd_rdb_output`). Such a key has no footer, and its
 * bytes are passed to the output callback whenever the buffer is full.
 */
#ifndef BZD_RDB_PAYLOAD_H
#define BZD_RDB_PAYLOAD_H

#include "dump/packed.h"

/** The facts about a value that must be known before its first element is written. */
struct bzd_rdb_summary {
    uint32_t type;       /**< ::blitzdb_type */
    uint64_t count;      /**< the number of elements */
    int64_t earliest_ms; /**< the earliest expiry of a field, or 0 if no field has one */
    bool is_for_valkey;  /**< Valkey has its own encoding for fields that expire. */
};

enum { BZD_RDB_OUTPUT_SIZE = 4096 };

/** The destination to which one key of an RDB file is written. */
struct bzd_rdb_output {
    const blitzdb_rdb_key *key;
    blitzdb_rdb_output_fn receive;
    void *user;
    char *buffer; /**< ::BZD_RDB_OUTPUT_SIZE bytes; only `defers_flush` makes a payload allocate more */
    bool is_canceled;
};

/** A payload that is being written. The caller sets `env` and `output`, and zeroes the rest. */
struct bzd_rdb_payload {
    const blitzdb_env *env;
    char *data; /**< NULL after an allocation or the output has failed */
    size_t size, capacity;
    enum bzd_rdb_encoding encoding;
    struct bzd_rdb_summary summary;
    unsigned version;
    struct bzd_rdb_output *output; /**< NULL if the payload is built in memory */
    bool defers_flush;             /**< The bytes will be patched, so the buffer grows instead of flushing. */
    uint32_t losses;               /**< ::blitzdb_rdb_loss */
};

/** Begins a payload with only its encoding. The caller writes the value with the functions below. */
void bzd_rdb_payload_begin_as(struct bzd_rdb_payload *payload, enum bzd_rdb_encoding encoding,
                              unsigned version);

/**
 * Begins the payload and writes the elements or the collection of `key`. A collection must not be a stream or
 * a JSON document. `version` is the newest version that the reader knows. Returns NOT_FOUND if the collection
 * is empty.
 */
blitzdb_status bzd_rdb_payload_of_elements(struct bzd_rdb_payload *payload, const blitzdb_rdb_key *key,
                                           uint32_t version);

/** Returns the newest version for a reader that is described by ::blitzdb_dump_flags. */
static inline uint32_t bzd_rdb_newest_version(unsigned flags) {
    return (flags & BLITZDB_DUMP_FOR_VALKEY) != 0 ? BLITZDB_RDB_VALKEY_9 : BLITZDB_RDB_REDIS_8_8;
}

/** Begins the payload and writes a string or the text of a JSON document, as `type` says. */
void bzd_rdb_payload_of_text(struct bzd_rdb_payload *payload, uint32_t type, const void *data, size_t size);

/**
 * Begins the payload and writes the JSON document in `document`, which is the handle of a ::blitzdb_value.
 */
blitzdb_status bzd_rdb_payload_of_json(struct bzd_rdb_payload *payload, blitzdb *document);

/**
 * Writes the footer and passes ownership of the payload to the caller. Returns NO_MEMORY if any write has
 * failed.
 */
blitzdb_status bzd_rdb_payload_end(struct bzd_rdb_payload *payload, void **data_out, size_t *size_out);

/** Passes the buffered bytes to the output, if the payload has one. */
void bzd_rdb_payload_flush(struct bzd_rdb_payload *payload);

/** Frees the buffer. Later writes are ignored. */
void bzd_rdb_payload_discard(struct bzd_rdb_payload *payload);

/* These functions write the parts of a value. */
void bzd_rdb_put_bytes(struct bzd_rdb_payload *payload, const void *data, size_t size);
void bzd_rdb_put_number(struct bzd_rdb_payload *payload, uint64_t number, unsigned size);
void bzd_rdb_put_length(struct bzd_rdb_payload *payload, uint64_t length);
void bzd_rdb_put_string(struct bzd_rdb_payload *payload, const void *data, size_t size);

static inline bool bzd_rdb_has_room(const struct bzd_rdb_payload *payload, size_t size) {
    return payload->data != NULL && size <= payload->capacity - payload->size;
}

/** Copies a short string. For memcpy(), gcc would use `rep movs`, which is slow to start. */
static inline void bzd_rdb_copy(void *to, const void *from, size_t size) {
    memmove(to, from, size);
}

/** Parses an integer. Most other text is rejected by its first byte, without a call. */
static inline bool bzd_rdb_is_integer(struct bzd_slice text, int64_t *number_out) {
    return text.size > 0 && *(const uint8_t *)text.data <= '9' && bzd_parse_integer(text, number_out);
}

#endif
