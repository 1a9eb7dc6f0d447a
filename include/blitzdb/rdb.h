/**
 * @file
 * @brief The building blocks of dump.h, to read and write RDB files or to convert payloads.
 *
 * A payload consists of one byte for the encoding, the value, 2 bytes of version and 8 bytes of CRC-64. An
 * RDB file has the key between the encoding and the value. Keys and other strings in such a file are decoded
 * like a value of encoding 0.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 */
#ifndef BLITZDB_RDB_H
#define BLITZDB_RDB_H

#include <blitzdb/dump.h>
#include <blitzdb/env.h>
#include <blitzdb/value.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The size of the version and the checksum at the end of a payload. */
#define BLITZDB_RDB_FOOTER_SIZE 10

/** One serialized value. */
typedef struct blitzdb_rdb_value {
    const void *data;  /**< where it begins */
    size_t size;       /**< the number of bytes available at `data` */
    uint32_t encoding; /**< the byte that gives its type and layout */
    uint32_t version;  /**< the RDB version of the payload or the file */
} blitzdb_rdb_value;

/**
 * @brief Verifies the checksum of a payload and locates its value, which is not decoded.
 *
 * @param[in] payload,size the payload.
 * @param[out] value_out points into the payload. If there is only a footer, the encoding is 255.
 * @retval BLITZDB_OK the checksum is right.
 * @retval BLITZDB_CORRUPT the checksum is wrong, or the payload is too short to have one.
 * @retval BLITZDB_INVALID an argument is NULL.
 * @par Complexity
 * linear in the size.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_rdb_verify(const void *payload, size_t size,
                                                                blitzdb_rdb_value *value_out);

/**
 * @brief Returns the type that an encoding holds.
 *
 * @param[in] encoding,version as in ::blitzdb_rdb_value.
 * @return a ::blitzdb_type; ::BLITZDB_TYPE_NONE if the encoding is not supported.
 * @par Complexity
 * constant.
 * @since 0.1.2
 */
BLITZDB_API uint32_t blitzdb_rdb_type(uint32_t encoding, uint32_t version);

/**
 * @brief Decodes a value element by element, and reports how many bytes it took.
 *
 * A string is one element, and so is the unchecked text of a JSON document. A stream is one element with its
 * serialized bytes; only its structure is checked. Duplicate names are not detected.
 *
 * @param[in] env supplies memory for compressed strings; NULL selects the default.
 * @param[in] value the value; other bytes may follow it.
 * @param[in] see,user called for each element, possibly before an error is found; may be NULL.
 * @param[out] size_out the size of the value, or after a failure the offset that was reached.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_CORRUPT the value is malformed.
 * @retval BLITZDB_BUFFER_TOO_SMALL the bytes end before the value does.
 * @retval BLITZDB_VERSION the encoding is not supported, or the value belongs to a module other than JSON.
 * @retval BLITZDB_CANCELED `see` returned something other than 0.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_INVALID an argument is invalid.
 * @par Complexity
 * linear in the size of the value.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_rdb_decode(const blitzdb_env *env,
                                                                const blitzdb_rdb_value *value,
                                                                blitzdb_element_fn see, void *user,
                                                                size_t *size_out);

/**
 * @brief Decodes a collection into a value without a key, which blitzdb_value_store() can store.
 *
 * @param[in] db any handle of the database.
 * @param[in] value the serialized collection; no other bytes may follow it.
 * @param[out] value_out the collection, without fields that have expired.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_CORRUPT the value is malformed, or its encoding is not supported.
 * @retval BLITZDB_WRONG_TYPE the value is a string.
 * @retval BLITZDB_OUT_OF_RANGE the expiry of a field is later than ::BLITZDB_EXPIRE_MAX_MS.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_INVALID an argument is NULL.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release the result with blitzdb_value_destroy().
 * @par Complexity
 * linear in the size of the value.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_rdb_load(blitzdb *db, const blitzdb_rdb_value *value,
                                                              blitzdb_value **value_out);

/**
 * @brief Makes a payload from elements. A stream needs blitzdb_dump() on the handle of a value instead.
 *
 * @param[in] env supplies the memory; NULL selects the default, which is malloc().
 * @param[in] type the ::blitzdb_type.
 * @param[in] count,elements at least one; one for a string or JSON text. Duplicate names are not detected.
 * @param[in] flags 0 or ::BLITZDB_DUMP_FOR_VALKEY.
 * @param[out] payload_out,size_out the payload and its size.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @par Ownership
 * release the payload with the `free` of the environment, by default free().
 * @par Complexity
 * linear in the size of the elements.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_rdb_encode(const blitzdb_env *env, uint32_t type,
                                                                size_t count,
                                                                const blitzdb_element elements[],
                                                                unsigned flags, void **payload_out,
                                                                size_t *size_out);

/** One key that is written to an RDB file. */
typedef struct blitzdb_rdb_key {
    const void *key;      /**< the key */
    size_t key_size;      /**< its size */
    int64_t expire_at_ms; /**< the expiry as Unix time in milliseconds; 0 means never */
    uint32_t type;        /**< ::blitzdb_type */
    uint32_t reserved;    /**< must be zero */
    /** The handle of a value, or the collection of a read view's entry; NULL if `elements` are given. */
    blitzdb *collection;
    size_t count;                    /**< the number of `elements` */
    const blitzdb_element *elements; /**< as for blitzdb_rdb_encode() */
} blitzdb_rdb_key;

/** The parts of a value that a version of RDB cannot hold, combined with `|`. */
enum blitzdb_rdb_loss {
    BLITZDB_RDB_LOST_FIELD_EXPIRIES = 1, /**< the fields of a hash were written without their expiries */
    BLITZDB_RDB_LOST_LATE_EXPIRIES = 2,  /**< expiries of fields were lowered to the year 10889 */
    BLITZDB_RDB_LOST_STREAM_COUNTERS =
        4, /**< the counts of entries added and read, and the highest deleted id */
    BLITZDB_RDB_LOST_ACTIVE_TIMES = 8, /**< the times when consumers were last active */
    /** pending entries that had no consumer were assigned to a consumer */
    BLITZDB_RDB_LOST_UNOWNED_STATE = 16,
};

/** How a key was written. */
typedef struct blitzdb_rdb_outcome {
    uint32_t version; /**< the ::blitzdb_rdb_version that introduced the encoding that was used */
    uint32_t losses;  /**< ::blitzdb_rdb_loss */
} blitzdb_rdb_outcome;

/**
 * @brief Receives the next bytes of an RDB file. No lock is held, so it may block.
 *
 * @param[in] user the pointer that was passed with the callback.
 * @param[in] data,size the bytes, which are valid during the callback only.
 * @return 0 to continue. Any other value ends the call with ::BLITZDB_CANCELED.
 */
typedef int (*blitzdb_rdb_output_fn)(void *user, const void *data, size_t size);

/**
 * @brief Writes the expiry, the encoding, the name and the value of a key as an RDB file holds them.
 *
 * It uses the oldest encoding that holds the value. The output is streamed, so the call needs only a few KiB
 * of memory and room for one entry of a stream.
 *
 * @param[in] key the key and its value.
 * @param[in] version the newest version that the reader knows: 9 to 14, or ::BLITZDB_RDB_VALKEY_9.
 * @param[in] output,user receives the bytes. After a failure they may be incomplete.
 * @param[out] outcome_out receives the RDB version that the key needs, and the parts of the value that were
 * lost because `version` cannot hold them.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the collection is empty, and nothing was written.
 * @retval BLITZDB_CANCELED `output` has ended the call.
 * @retval BLITZDB_WRONG_TYPE the collection has another type.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the size of the value.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_rdb_write(const blitzdb_rdb_key *key, uint32_t version,
                                                               blitzdb_rdb_output_fn output, void *user,
                                                               blitzdb_rdb_outcome *outcome_out);

/**
 * @brief Computes the checksum of payloads and RDB files, the reflected CRC-64 with Jones's polynomial.
 *
 * @param[in] crc 0 for the first chunk of the data, and the previous result for each further chunk.
 * @param[in] data,size the chunk.
 * @return the checksum of all chunks so far.
 * @par Complexity
 * linear in the size.
 * @since 0.1.2
 */
BLITZDB_API uint64_t blitzdb_rdb_crc(uint64_t crc, const void *data, size_t size);

#ifdef __cplusplus
}
#endif

#endif
