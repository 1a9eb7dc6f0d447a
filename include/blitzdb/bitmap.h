/**
 * @file
 * @brief Uses a string as an array of bits, or of small integers.
 *
 * Bit 0 is the most significant bit of the first byte, as in Redis. An absent key counts as an empty string,
 * and the bits after the end of a string count as zeros. A write extends the string as far as it needs, keeps
 * the expiry, and logs only the bytes that it changes (see string_range.h). A string has at most 512 MiB, so
 * an offset of 2^32 or more returns ::BLITZDB_TOO_LARGE.
 *
 * Every call is atomic, and any thread may call it. A write is as durable as its handle. The calls also take
 * the handle of a section or of a transaction. The writes also take the handle of a batch: they then run at
 * the commit and set no outputs. After a failure the outputs are undefined, unless the function's description
 * says otherwise. In a transaction, a write that runs out of memory after staging a part of its bytes also
 * makes the commit fail.
 */
#ifndef BLITZDB_BITMAP_H
#define BLITZDB_BITMAP_H

#include <stddef.h>
#include <stdint.h>

#include <blitzdb/collection.h>
#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * @brief Sets or clears one bit (Redis SETBIT).
 *
 * @param[in] db the database handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] offset the position of the bit, less than 2^32.
 * @param[in] bit 0 or 1.
 * @param[out] previous_out the bit before the call; may be NULL.
 * @param[out] changed_out 1 if the bit changed or the string grew, otherwise 0; may be NULL.
 * @retval BLITZDB_OK the bit has the value.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size + bytes by which the string grows), amortized.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_bitmap_set(blitzdb *db, const void *key, size_t key_size,
                                                                uint64_t offset, int bit, int *previous_out,
                                                                int *changed_out);

/**
 * @brief Reads one bit (Redis GETBIT).
 *
 * @param[in] db the database handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] offset of the bit, less than 2^32.
 * @param[out] bit_out 0 or 1.
 * @retval BLITZDB_OK read.
 * @retval BLITZDB_NOT_FOUND the key does not exist; `bit_out` is 0.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size).
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_bitmap_get(blitzdb *db, const void *key, size_t key_size,
                                                                uint64_t offset, int *bit_out);

/** Flags of ::blitzdb_bitmap_range. */
enum blitzdb_bitmap_range_flags {
    BLITZDB_BITMAP_IN_BITS = 1,  /**< the positions count bits; by default they count bytes */
    BLITZDB_BITMAP_OPEN_END = 2, /**< the range has no end, and `last` is ignored */
};

/** A part of a string. A negative position counts from the end, where -1 is the last byte or bit. A position
 * outside of the string is moved to its nearest end. */
typedef struct blitzdb_bitmap_range {
    size_t struct_size; /**< sizeof(blitzdb_bitmap_range) */
    int64_t first;      /**< the first position */
    int64_t last;       /**< the last position, which is included */
    uint32_t flags;     /**< ::blitzdb_bitmap_range_flags */
    uint32_t reserved;  /**< must be zero */
} blitzdb_bitmap_range;

/**
 * @brief Counts the bits that are set (Redis BITCOUNT).
 *
 * @param[in] db the database handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] range where to count; NULL means the whole string.
 * @param[out] count_out the number of bits that are 1.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the key does not exist; `count_out` is 0.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size + bytes in the range).
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_bitmap_count(blitzdb *db, const void *key,
                                                                  size_t key_size,
                                                                  const blitzdb_bitmap_range *range,
                                                                  uint64_t *count_out);

/**
 * @brief Finds the first bit that is set, or the first that is clear (Redis BITPOS).
 *
 * If the range has no end and all of its bits are 1, a search for 0 finds the first bit after the string.
 *
 * @param[in] db the database handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] bit the value to search for, 0 or 1.
 * @param[in] range where to search; NULL means from the start and without an end.
 * @param[out] offset_out the offset of the bit from the start of the string, or -1 if there is none.
 * @retval BLITZDB_OK searched.
 * @retval BLITZDB_NOT_FOUND the key does not exist; `offset_out` is 0 if `bit` is 0, and -1 otherwise.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size + bytes searched).
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_bitmap_find(blitzdb *db, const void *key,
                                                                 size_t key_size, int bit,
                                                                 const blitzdb_bitmap_range *range,
                                                                 int64_t *offset_out);

/** Which bits are set in the result of blitzdb_bitmap_combine(). */
enum blitzdb_bitmap_operation {
    BLITZDB_BITMAP_AND = 0,   /**< those that are set in all sources */
    BLITZDB_BITMAP_OR = 1,    /**< those that are set in any source */
    BLITZDB_BITMAP_XOR = 2,   /**< those that are set in an odd number of sources */
    BLITZDB_BITMAP_NOT = 3,   /**< those that are clear in the only source */
    BLITZDB_BITMAP_ONE = 4,   /**< those that are set in exactly one source */
    BLITZDB_BITMAP_DIFF = 5,  /**< those that are set in the first source and in none of the others */
    BLITZDB_BITMAP_DIFF1 = 6, /**< those that are clear in the first source and set in any of the others */
    BLITZDB_BITMAP_ANDOR = 7, /**< those that are set in the first source and in any of the others */
};

/**
 * @brief Combines strings bit by bit and stores the result (Redis BITOP).
 *
 * The result is as long as the longest source. It replaces whatever the target holds, and has no expiry. An
 * empty result deletes the target.
 *
 * @param[in] db the database handle.
 * @param[in] operation a ::blitzdb_bitmap_operation.
 * @param[in] count,sources the keys to read: exactly one for NOT, at least two for DIFF, DIFF1 and ANDOR, and
 * otherwise at least one.
 * @param[in] target the key to write, which may also be a source.
 * @param[out] statuses_out NULL, or `count` statuses. Each source gets ::BLITZDB_OK, ::BLITZDB_NOT_FOUND or
 * ::BLITZDB_WRONG_TYPE, up to the first one that makes the call fail. The others stay as they are.
 * @param[out] outcome_out `length` is the size of the result in bytes, and `removed` is 1 if the target
 * existed; may be NULL.
 * @retval BLITZDB_OK stored.
 * @retval BLITZDB_WRONG_TYPE a source holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(count * size of the result).
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_bitmap_combine(blitzdb *db, uint32_t operation,
                                                                    size_t count, const blitzdb_key sources[],
                                                                    const blitzdb_key *target,
                                                                    blitzdb_status statuses_out[],
                                                                    blitzdb_outcome *outcome_out);

/** What is done with a bit field. */
enum blitzdb_bitfield_operation {
    BLITZDB_BITFIELD_GET = 0,       /**< returns the field */
    BLITZDB_BITFIELD_SET = 1,       /**< stores `value`, and returns the field as it was before */
    BLITZDB_BITFIELD_INCREMENT = 2, /**< adds `value`, and returns the sum */
};

/** What happens to a number that does not fit its bit field. */
enum blitzdb_bitfield_overflow {
    BLITZDB_BITFIELD_WRAP = 0,     /**< the high bits are dropped */
    BLITZDB_BITFIELD_SATURATE = 1, /**< the smallest or the largest number of the field is stored */
    BLITZDB_BITFIELD_FAIL = 2,     /**< the field is unchanged, and the result has `overflowed` set */
};

/** One operation on an integer that is stored at any bit of a string, most significant bit first. */
typedef struct blitzdb_bitfield {
    uint32_t operation; /**< ::blitzdb_bitfield_operation */
    uint32_t overflow;  /**< ::blitzdb_bitfield_overflow */
    uint32_t width;     /**< the width in bits: 1 to 64 if the field is signed, otherwise 1 to 63 */
    uint32_t is_signed; /**< non-zero if the field is in two's complement */
    uint64_t offset;    /**< the position of the field's first bit, less than 2^32 */
    /** The number to store or to add. Storing a negative number in an unsigned field is an overflow. */
    int64_t value;
} blitzdb_bitfield;

/** The result of one ::blitzdb_bitfield. */
typedef struct blitzdb_bitfield_result {
    int64_t value;       /**< what the operation returns; 0 if it overflowed */
    uint32_t overflowed; /**< 1 if ::BLITZDB_BITFIELD_FAIL has skipped the operation, otherwise 0 */
    uint32_t reserved;   /**< zero */
} blitzdb_bitfield_result;

/**
 * @brief Reads, sets and increments bit fields, in the given order and as one atomic step (Redis BITFIELD).
 *
 * Fields may overlap, and each operation sees the earlier ones. The string is extended to hold every field
 * that is set or incremented, even if that operation overflows.
 *
 * @param[in] db the database handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] count,fields the operations; `fields` may be NULL only if `count` is 0.
 * @param[out] results_out `count` results; may be NULL.
 * @param[out] changed_out 1 if an operation changed a bit or the string grew, otherwise 0; may be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_NO_MEMORY, BLITZDB_MEMORY_LIMIT an allocation failed, or the memory limit is reached.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size + count * log(count) + bytes by which the string grows), amortized.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_bitmap_update_fields(
    blitzdb *db, const void *key, size_t key_size, size_t count, const blitzdb_bitfield fields[],
    blitzdb_bitfield_result results_out[], int *changed_out);

/**
 * @brief Reads bit fields under a read lock (Redis BITFIELD_RO).
 *
 * @param[in] db the database handle.
 * @param[in] key,key_size the key: 0 to 512 MiB, used during the call only; NULL only with 0.
 * @param[in] count,fields the operations, which must all be ::BLITZDB_BITFIELD_GET.
 * @param[out] results_out `count` results. Both arrays may be NULL only if `count` is 0.
 * @retval BLITZDB_OK read.
 * @retval BLITZDB_NOT_FOUND the key does not exist; all results are 0.
 * @retval BLITZDB_WRONG_TYPE the key holds another type.
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(key_size + count).
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_bitmap_get_fields(blitzdb *db, const void *key,
                                                                       size_t key_size, size_t count,
                                                                       const blitzdb_bitfield fields[],
                                                                       blitzdb_bitfield_result results_out[]);

#ifdef __cplusplus
}
#endif

#endif
