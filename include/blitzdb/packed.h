/**
 * @file
 * @brief Many keys and values in one piece of memory each: calls for bindings, where a call costs more than a
 * look-up and arrays of pointers are hard to make.
 *
 * Packed keys (or values) are their bytes one behind the other, with nothing in between, and an array of
 * their sizes. C programs do as well with blitzdb_mget(), blitzdb_batch_set() and blitzdb_iterator_next().
 * Two keys, "apple" and "pear", are asked for like this:
 *
 *     static const uint32_t sizes[] = {5, 4};
 *     uint32_t value_sizes[2];
 *     char values[4096];
 *     size_t size;
 *     blitzdb_status status =
 *         blitzdb_mget_packed(db, 2, "applepear", sizes, values, sizeof values, value_sizes, &size);
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 */
#ifndef BLITZDB_PACKED_H
#define BLITZDB_PACKED_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/batch.h>
#include <blitzdb/collection.h>
#include <blitzdb/geo.h>
#include <blitzdb/list.h>
#include <blitzdb/query.h>
#include <blitzdb/read_view.h>
#include <blitzdb/scan.h>
#include <blitzdb/stream.h>
#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Stands for the size of a value that is not there. */
#define BLITZDB_PACKED_ABSENT ((uint32_t)0xffffffff)

/**
 * @brief Gets many values at one moment, packed; see blitzdb_mget().
 *
 * @param[in] db handle.
 * @param[in] count number of keys.
 * @param[in] keys,key_sizes the packed keys; `keys` may be NULL if all are empty, both if `count` is 0.
 * @param[out] buffer receives the packed values in the order of their keys; may be NULL if `buffer_size` is
 * 0.
 * @param[in] buffer_size room in bytes.
 * @param[out] value_sizes_out one size per key; ::BLITZDB_PACKED_ABSENT if it holds no string.
 * @param[out] size_out bytes of all values together, also when they did not fit.
 * @retval BLITZDB_OK all keys were looked up.
 * @retval BLITZDB_BUFFER_TOO_SMALL only the sizes were filled in; call again with at least `*size_out` bytes.
 * @retval BLITZDB_NO_MEMORY no room for a list of the keys (only with more than 64 keys).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * that of blitzdb_mget().
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_mget_packed(blitzdb *db, size_t count, const void *keys,
                                                                 const uint32_t key_sizes[], void *buffer,
                                                                 size_t buffer_size,
                                                                 uint32_t value_sizes_out[],
                                                                 size_t *size_out);

/**
 * @brief Adds many sets to a batch; see blitzdb_batch_set().
 *
 * @param[in] batch the batch.
 * @param[in] count number of keys.
 * @param[in] keys,key_sizes the packed keys; copied.
 * @param[in] values,value_sizes the packed values, one for each key; copied.
 * @param[in] options for each of the sets; NULL: plain. As for blitzdb_batch_set().
 * @retval BLITZDB_OK added.
 * @retval BLITZDB_OUT_OF_RANGE the expiry is later than ::BLITZDB_EXPIRE_MAX_MS; nothing was added.
 * @retval BLITZDB_NO_MEMORY an allocation failed; nothing was added.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @par Threads
 * that of the batch.
 * @par Complexity
 * linear in the bytes.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_set_packed(
    blitzdb_batch *batch, size_t count, const void *keys, const uint32_t key_sizes[], const void *values,
    const uint32_t value_sizes[], const blitzdb_set_options *options);

/**
 * @brief Adds many deletions to a batch; see blitzdb_batch_del().
 *
 * @param[in] batch the batch.
 * @param[in] count number of keys.
 * @param[in] keys,key_sizes the packed keys; copied.
 * @retval BLITZDB_OK added.
 * @retval BLITZDB_NO_MEMORY an allocation failed; nothing was added.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @par Threads
 * that of the batch.
 * @par Complexity
 * linear in the bytes.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_batch_del_packed(blitzdb_batch *batch, size_t count,
                                                                      const void *keys,
                                                                      const uint32_t key_sizes[]);

/** What stands in front of each entry that blitzdb_scan_packed() found; key and value follow it. The next one
 * begins at the next multiple of 8 bytes. */
typedef struct blitzdb_packed_entry {
    uint32_t key_size;    /**< bytes of the key */
    uint32_t value_size;  /**< bytes of the value; 0 if values are left out */
    int64_t expire_at_ms; /**< Unix time in milliseconds, 0: never */
} blitzdb_packed_entry;

/** For blitzdb_scan_packed(): only the keys are wanted, values look empty. */
#define BLITZDB_SCAN_KEYS_ONLY ((uint32_t)1)
/** Keys that hold collections are left out; otherwise they come with an empty value. */
#define BLITZDB_SCAN_STRINGS_ONLY ((uint32_t)2)

/** What blitzdb_scan_packed() looks for. */
typedef struct blitzdb_scan_options {
    size_t struct_size;  /**< sizeof(blitzdb_scan_options) */
    const void *pattern; /**< a glob as of blitzdb_scan(); default NULL: all keys */
    size_t pattern_size; /**< its size in bytes */
    size_t count;        /**< about how many entries to look at, matching or not; default 1000 */
    uint32_t flags;      /**< ::BLITZDB_SCAN_KEYS_ONLY, ::BLITZDB_SCAN_STRINGS_ONLY */
    uint32_t reserved;   /**< leave zero */
} blitzdb_scan_options;

/** Initializer for blitzdb_scan_options: all entries, about 1000 of them. */
#define BLITZDB_SCAN_OPTIONS_INIT BLITZDB_INIT(blitzdb_scan_options)

/**
 * @brief Visits the next entries of the keyspace as blitzdb_scan() does, and copies what it finds.
 *
 * It ends when it has looked at enough entries or the next ones would not fit. There is no object behind the
 * cursor, so there is nothing to release; it is valid for blitzdb_scan() as well.
 *
 * @param[in] db handle.
 * @param[in,out] cursor 0 to begin; set to where to go on, or to 0 at the end. Unchanged on failure.
 * @param[in] options NULL: all defaults.
 * @param[out] buffer receives the entries, each behind a ::blitzdb_packed_entry; aligned to 8 bytes.
 * @param[in] buffer_size room in bytes; some 64 KiB are a good size.
 * @param[out] size_out bytes filled, 0 if nothing was found this time.
 * @retval BLITZDB_OK go on while `*cursor` is not 0.
 * @retval BLITZDB_BUFFER_TOO_SMALL not even the next step fits: call again with at least `*size_out` bytes.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * that of blitzdb_scan(), and the copies.
 * @since 0.1.0
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_scan_packed(blitzdb *db, uint64_t *cursor,
                                                                 const blitzdb_scan_options *options,
                                                                 void *buffer, size_t buffer_size,
                                                                 size_t *size_out);

/** The header of a packed element. The element's bytes and its value follow, and the next header begins at a
 * multiple of 8. */
typedef struct blitzdb_packed_element {
    uint32_t size;        /**< the size of the bytes, or ::BLITZDB_PACKED_ABSENT for a NULL element */
    uint32_t value_size;  /**< the size of the value */
    double score;         /**< as in ::blitzdb_element */
    int64_t expire_at_ms; /**< as in ::blitzdb_element */
} blitzdb_packed_element;

/** A growing buffer of packed elements. Initialize `db`, and set the other members to zero. */
typedef struct blitzdb_packed_elements {
    blitzdb *db;           /**< any kind of handle; its allocator is used */
    void *data;            /**< the buffer; release it with blitzdb_free() */
    size_t size;           /**< bytes in use */
    size_t room;           /**< the capacity of the buffer */
    blitzdb_status status; /**< ::BLITZDB_NO_MEMORY once an element could not be appended */
} blitzdb_packed_elements;

/**
 * @brief Appends an element to the buffer. Use it as a ::blitzdb_element_fn, so that no interpreter runs
 * under a lock.
 *
 * @param[in,out] user a ::blitzdb_packed_elements.
 * @param[in] element the element; may be NULL.
 * @return the `status` of the buffer.
 * @par Threads
 * one thread at a time for each buffer.
 * @par Complexity
 * linear in the bytes, amortised.
 * @since 0.1.1
 */
BLITZDB_API int blitzdb_pack_element(void *user, const blitzdb_element *element);

/**
 * @brief Appends a stream entry to the buffer. It is a ::blitzdb_stream_entry_fn.
 *
 * The first element has the ::blitzdb_stream_id as its bytes and the number of fields as its score. One
 * element follows for each field.
 *
 * @param[in,out] user a ::blitzdb_packed_elements.
 * @param[in,out] entry the stream entry.
 * @return the `status` of the buffer.
 * @par Threads
 * one thread at a time for each buffer.
 * @par Complexity
 * linear in the bytes, amortised.
 * @since 0.1.1
 */
BLITZDB_API int blitzdb_pack_stream_entry(void *user, blitzdb_stream_entry *entry);

/**
 * @brief Appends a key to the buffer. It is a ::blitzdb_scan_fn.
 *
 * It appends an element with the key, its value and its expiry.
 *
 * @param[in,out] user a ::blitzdb_packed_elements.
 * @param[in] entry the key with its value.
 * @par Threads
 * one thread at a time for each buffer.
 * @par Complexity
 * linear in the bytes, amortised.
 * @since 0.1.1
 */
BLITZDB_API void blitzdb_pack_scan_entry(void *user, const blitzdb_scan_entry *entry);

/**
 * @brief Appends a key of a read view to the buffer. It is a ::blitzdb_read_view_fn.
 *
 * It appends an element with the key, the value of a string, and the expiry. The score is 256 times the
 * number of the keyspace, plus the ::blitzdb_type.
 *
 * @param[in,out] user a ::blitzdb_packed_elements.
 * @param[in] entry the key.
 * @return 0 to continue; nonzero if an allocation has failed.
 * @par Threads
 * one thread at a time for each buffer.
 * @par Complexity
 * linear in the bytes, amortised.
 * @since 0.1.2
 */
BLITZDB_API int blitzdb_pack_read_view_entry(void *user, const blitzdb_read_view_entry *entry);

/**
 * @brief Appends a result row of a query to the buffer. It is a ::blitzdb_row_fn.
 *
 * The first element has the key as its bytes and the number of columns as its score. One element follows for
 * each ::blitzdb_datum, with `bytes` as its bytes, `integer` as its value, `real` as its score and `kind` as
 * its expiry.
 *
 * @param[in,out] user a ::blitzdb_packed_elements.
 * @param[in] row the row.
 * @return the `status` of the buffer.
 * @par Threads
 * one thread at a time for each buffer.
 * @par Complexity
 * linear in the bytes, amortised.
 * @since 0.1.1
 */
BLITZDB_API int blitzdb_pack_row(void *user, const blitzdb_row *row);

/**
 * @brief Appends the state of an index to the buffer. It is a ::blitzdb_index_fn.
 *
 * The first element has the name as its bytes and the number of fields as its score. Its value holds `keys`,
 * `entries`, `memory_bytes` and `percent`, in 64 bits each. One element follows for each field, with the name
 * as its bytes, the kind as its score and, since 0.1.2, its `failures` as its `expire_at_ms`.
 *
 * @param[in,out] user a ::blitzdb_packed_elements.
 * @param[in] info the state of the index.
 * @par Threads
 * one thread at a time for each buffer.
 * @par Complexity
 * linear in the bytes, amortised.
 * @since 0.1.1
 */
BLITZDB_API void blitzdb_pack_index(void *user, const blitzdb_index_info *info);

/**
 * @brief Appends a result of blitzdb_geo_search(): a ::blitzdb_geo_member_fn.
 *
 * It appends an element whose bytes are the name, whose value is the ::blitzdb_geo_point and whose score is
 * the distance.
 *
 * @param[in,out] user a ::blitzdb_packed_elements.
 * @param[in] member the member.
 * @return the `status` of the buffer.
 * @par Threads
 * one thread at a time for each buffer.
 * @par Complexity
 * linear in the bytes, amortised.
 * @since 0.1.2
 */
BLITZDB_API int blitzdb_pack_geo_member(void *user, const blitzdb_geo_member *member);

/**
 * @brief Appends an entry of blitzdb_stream_read() as blitzdb_pack_stream_entry() does.
 *
 * @param[in,out] user a ::blitzdb_packed_elements.
 * @param[in] cursor_index is ignored. The `count` of each cursor says how many entries belong to its stream.
 * @param[in,out] entry the stream entry.
 * @return the `status` of the buffer.
 * @par Threads
 * one thread at a time for each buffer.
 * @par Complexity
 * linear in the bytes, amortised.
 * @since 0.1.2
 */
BLITZDB_API int blitzdb_pack_stream_read(void *user, size_t cursor_index, blitzdb_stream_entry *entry);

/**
 * @brief Appends an index that blitzdb_list_find() has found. It is a ::blitzdb_list_index_fn.
 *
 * It appends an element without bytes whose score is the index.
 *
 * @param[in,out] user a ::blitzdb_packed_elements.
 * @param[in] index the index.
 * @return the `status` of the buffer.
 * @par Threads
 * one thread at a time for each buffer.
 * @par Complexity
 * linear in the bytes, amortised.
 * @since 0.1.2
 */
BLITZDB_API int blitzdb_pack_list_index(void *user, uint64_t index);

/**
 * @brief Appends the state of a consumer group. It is a ::blitzdb_stream_group_fn.
 *
 * The element has the name as its bytes. Its value holds the two parts of `last_id`, `entries_read`, `lag`,
 * `consumers` and `pending`, in 64 bits each.
 *
 * @param[in,out] user a ::blitzdb_packed_elements.
 * @param[in] group the group.
 * @return the `status` of the buffer.
 * @par Threads
 * one thread at a time for each buffer.
 * @par Complexity
 * linear in the bytes, amortised.
 * @since 0.1.2
 */
BLITZDB_API int blitzdb_pack_stream_group(void *user, const blitzdb_stream_group *group);

/**
 * @brief Appends the state of a consumer. It is a ::blitzdb_stream_consumer_fn.
 *
 * The element has the name as its bytes. Its value holds `seen_ms`, `active_ms` and `pending`, in 64 bits
 * each.
 *
 * @param[in,out] user a ::blitzdb_packed_elements.
 * @param[in] consumer the consumer.
 * @return the `status` of the buffer.
 * @par Threads
 * one thread at a time for each buffer.
 * @par Complexity
 * linear in the bytes, amortised.
 * @since 0.1.2
 */
BLITZDB_API int blitzdb_pack_stream_consumer(void *user, const blitzdb_stream_consumer *consumer);

/**
 * @brief Appends a pending entry. It is a ::blitzdb_stream_pending_fn.
 *
 * The element has the name of the consumer as its bytes. Its value holds the two parts of `id`,
 * `delivered_ms` and `deliveries`, in 64 bits each.
 *
 * @param[in,out] user a ::blitzdb_packed_elements.
 * @param[in] pending the pending entry.
 * @return the `status` of the buffer.
 * @par Threads
 * one thread at a time for each buffer.
 * @par Complexity
 * linear in the bytes, amortised.
 * @since 0.1.2
 */
BLITZDB_API int blitzdb_pack_stream_pending(void *user, const blitzdb_stream_pending *pending);

#ifdef __cplusplus
}
#endif

#endif
