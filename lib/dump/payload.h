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
 */
#ifndef BZD_RDB_PAYLOAD_H
#define BZD_RDB_PAYLOAD_H

#include "dump/unpack.h"

/** The facts about a value that must be known before its first element is written. */
struct bzd_rdb_outline {
    uint32_t type;       /**< ::blitzdb_type */
    uint64_t count;      /**< the number of elements */
    int64_t earliest_ms; /**< the earliest expiry of a field, or 0 if no field has one */
    bool is_for_valkey;  /**< Valkey has its own encoding for fields that expire. */
};

/** Adds an element to an outline. It is a ::blitzdb_element_fn. */
int bzd_rdb_outline_add(void *outline, const blitzdb_element *element);

/** A payload that is being written. The caller sets `env` before it is begun. */
struct bzd_rdb_payload {
    const blitzdb_env *env;
    char *data; /**< NULL after an allocation has failed */
    size_t size, capacity;
    enum bzd_rdb_encoding encoding;
    struct bzd_rdb_outline outline;
    unsigned version;
};

void bzd_rdb_payload_begin(struct bzd_rdb_payload *payload, const struct bzd_rdb_outline *outline);

/** Begins a payload with only its encoding. The caller writes the value with the functions below. */
void bzd_rdb_payload_begin_as(struct bzd_rdb_payload *payload, enum bzd_rdb_encoding encoding,
                              unsigned version);

/** Writes the next element, or the string. It is a ::blitzdb_element_fn. */
int bzd_rdb_payload_add(void *payload, const blitzdb_element *element);

/** Writes the footer and hands the payload out. Returns NO_MEMORY if any write has failed. */
blitzdb_status bzd_rdb_payload_end(struct bzd_rdb_payload *payload, void **data_out, size_t *size_out);

/* These functions write the pieces of a value. */
void bzd_rdb_put_bytes(struct bzd_rdb_payload *payload, const void *data, size_t size);
void bzd_rdb_put_number(struct bzd_rdb_payload *payload, uint64_t number, unsigned size);
void bzd_rdb_put_length(struct bzd_rdb_payload *payload, uint64_t length);
void bzd_rdb_put_string(struct bzd_rdb_payload *payload, const void *data, size_t size);

#endif
