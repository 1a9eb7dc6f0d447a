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

/** Adds an element to a summary. It is a ::blitzdb_element_fn. */
int bzd_rdb_summary_add(void *summary, const blitzdb_element *element);

/** Checks the elements of a value that is not a stream, and adds them to a summary that has their type. */
blitzdb_status bzd_rdb_summary_add_all(struct bzd_rdb_summary *summary, size_t count,
                                       const blitzdb_element elements[]);

enum { BZD_RDB_OUTPUT_SIZE = 4096 };

/** The destination to which one key of an RDB file is written. */
struct bzd_rdb_output {
    const blitzdb_rdb_key *key;
    blitzdb_rdb_output_fn receive;
    void *user;
    char *buffer; /**< has ::BZD_RDB_OUTPUT_SIZE bytes; a larger one is allocated only under `defers_flush` */
    bool is_canceled;
};

/** A payload that is being written. The caller sets `env` and `output` before it begins the payload. */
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

void bzd_rdb_payload_begin(struct bzd_rdb_payload *payload, const struct bzd_rdb_summary *summary);

/** Begins a payload with only its encoding. The caller writes the value with the functions below. */
void bzd_rdb_payload_begin_as(struct bzd_rdb_payload *payload, enum bzd_rdb_encoding encoding,
                              unsigned version);

/** Writes the next element, or the string. It is a ::blitzdb_element_fn. */
int bzd_rdb_payload_add(void *payload, const blitzdb_element *element);
struct bzd_tree;
/** Adds all elements of a list or a set that is not empty. Small integers are never converted to text. */
void bzd_rdb_payload_add_names(struct bzd_rdb_payload *payload, const struct bzd_tree *tree);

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

/* These functions write the pieces of a value. */
void bzd_rdb_put_bytes(struct bzd_rdb_payload *payload, const void *data, size_t size);
void bzd_rdb_put_number(struct bzd_rdb_payload *payload, uint64_t number, unsigned size);
void bzd_rdb_put_length(struct bzd_rdb_payload *payload, uint64_t length);
void bzd_rdb_put_string(struct bzd_rdb_payload *payload, const void *data, size_t size);

#endif
