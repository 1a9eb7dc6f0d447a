/**
 * @file
 * @brief Indexes: declared once, kept by every write, and made again when the database is opened.
 *
 * An index goes with its data when keyspaces are exchanged, and a flush leaves it declared. Its memory counts
 * against the limit, at which a struct in an index cannot be written over. If the system refuses an index
 * memory, the write succeeds, and the upkeep or the next query builds the index again.
 *
 * A unique field is checked on what a call, batch or transaction leads to; in a section, call by call. What
 * has expired does not count, and a copy refuses no change of its source. A tentative section that reaches
 * for a key under the prefixes of such an index reaches for all keys.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 * A write is as durable as its handle (see durability.h), and status.h says what a failed write leaves.
 */
#ifndef BLITZDB_INDEX_H
#define BLITZDB_INDEX_H

#include <stddef.h>

#include <blitzdb/options.h>
#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Most fields of an index. */
#define BLITZDB_INDEX_FIELDS_MAX 64

/** What a field is searched as. */
enum blitzdb_field_kind {
    BLITZDB_FIELD_WORD = 1,   /**< bytes as a whole, or several between separators */
    BLITZDB_FIELD_NUMBER = 2, /**< a number; no NaN, and in a hash a finite one */
    BLITZDB_FIELD_TEXT = 3,   /**< words between blanks and punctuation, whatever their case */
    BLITZDB_FIELD_POINT = 4,  /**< on the earth: "longitude,latitude" in a hash, two doubles in a struct */
    BLITZDB_FIELD_VECTOR = 5, /**< floats of 32 bits */
};

/** How a number stands in a struct, in the machine's order of bytes. In a hash it is decimal text. */
enum blitzdb_number_format {
    BLITZDB_NUMBER_SIGNED = 1,   /**< 1, 2, 4 or 8 bytes */
    BLITZDB_NUMBER_UNSIGNED = 2, /**< the same */
    BLITZDB_NUMBER_FLOATING = 3, /**< 4 or 8 bytes */
};

/** The distance of two vectors. */
enum blitzdb_metric {
    BLITZDB_METRIC_L2 = 1,     /**< the sum of the squares of the differences */
    BLITZDB_METRIC_INNER = 2,  /**< 1 less the inner product */
    BLITZDB_METRIC_COSINE = 3, /**< 1 less the cosine */
};

/** Flags of a field, combined with `|`. */
enum blitzdb_field_flags {
    BLITZDB_FIELD_UNIQUE = 1, /**< a write that gives two keys one word or number is ::BLITZDB_DUPLICATE */
    BLITZDB_FIELD_IGNORE_CASE = 2, /**< of a word */
    BLITZDB_FIELD_UNSORTED = 4,    /**< costs no memory and no write; queries read it from the values */
};

/** A field. A value in which it is missing, or is not what it should be, is in the index without it. */
typedef struct blitzdb_field {
    const char *name;   /**< by which queries know it */
    uint32_t kind;      /**< ::blitzdb_field_kind */
    uint32_t format;    /**< ::blitzdb_number_format in a struct, or ::blitzdb_metric */
    uint32_t offset;    /**< in a struct */
    uint32_t size;      /**< bytes in a struct, where words and text end at a zero; bytes of any vector */
    uint32_t flags;     /**< ::blitzdb_field_flags */
    uint32_t separator; /**< the byte between words, which lose blanks at their ends; 0: one word */
    const char *source; /**< the field of the hash; NULL: as `name` */
} blitzdb_field;

/** In the initializer of a blitzdb_field in C: name, offset and size of a member of a struct. */
#define BLITZDB_MEMBER(type, member)                                                                         \
    .name = #member, .offset = offsetof(type, member), .size = sizeof(((type *)0)->member)

/** Bytes. */
typedef struct blitzdb_bytes {
    const void *data; /**< may be NULL if there are none */
    size_t size;      /**< their number */
} blitzdb_bytes;

/** Flags of a declaration. */
enum blitzdb_index_flags {
    BLITZDB_INDEX_BACKGROUND = 1, /**< the upkeep builds it, after the call; not with unique fields */
    BLITZDB_INDEX_REPLACE = 2,    /**< takes the place of the index of this name, if there is one */
};

/** The declaration of an index. */
typedef struct blitzdb_index {
    size_t struct_size;            /**< sizeof(blitzdb_index) */
    const char *name;              /**< in its keyspace */
    uint32_t type;                 /**< ::BLITZDB_TYPE_HASH, or ::BLITZDB_TYPE_STRING for structs */
    uint32_t flags;                /**< ::blitzdb_index_flags */
    const blitzdb_bytes *prefixes; /**< a key of that type belongs to it if it begins with one of them */
    size_t prefix_count;           /**< up to 1024; 0: every key does */
    const blitzdb_field *fields;   /**< at least one */
    size_t field_count;            /**< their number */
    blitzdb_bytes note;            /**< yours, up to 1 MiB; kept with it */
} blitzdb_index;

/** Initializer for blitzdb_index. */
#define BLITZDB_INDEX_INIT BLITZDB_INIT(blitzdb_index)

/** An index as it is. */
typedef struct blitzdb_index_info {
    const blitzdb_index *index; /**< as declared, without `flags` */
    uint64_t keys;              /**< in it, with expired ones that were not reclaimed */
    uint64_t entries;           /**< words and numbers of these */
    uint64_t memory_bytes;      /**< counted against the memory limit */
    uint32_t percent;           /**< that is built; 100 only when all is */
} blitzdb_index_info;

/** Sees an index. No lock is held, so it may use the database; `info` is valid until it returns. */
typedef void (*blitzdb_index_fn)(void *user, const blitzdb_index_info *info);

/**
 * @brief Declares an index of the handle's keyspace, and builds it beside readers and writers.
 *
 * It is seen, and replaces another, only when it is built; with ::BLITZDB_INDEX_BACKGROUND at once.
 *
 * @param[in] db any handle of the database. A section must be `whole`; a tentative one becomes ordinary.
 * @param[in] index copied with all that it points to.
 * @param[out] error says what is wrong, and with which field; may be NULL.
 * @retval BLITZDB_OK declared.
 * @retval BLITZDB_CONDITION_FAILED the name is taken.
 * @retval BLITZDB_DUPLICATE two keys have the same value in a unique field.
 * @retval BLITZDB_NO_MEMORY memory was refused.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * n log n for the n keys of the database, in pieces of about a hundred.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_index_create(blitzdb *db, const blitzdb_index *index,
                                                                  blitzdb_error *error);

/**
 * @brief Drops an index. Its keys stay, and queries that have begun are answered.
 *
 * @param[in] db any handle of the database. A section must be `whole`; a tentative one becomes ordinary.
 * @param[in] name a text; used during the call only.
 * @retval BLITZDB_OK dropped.
 * @retval BLITZDB_NOT_FOUND the keyspace has none of this name.
 * @retval BLITZDB_NO_MEMORY memory was refused.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is not valid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * a block is freed for some fifty entries; every shard is locked meanwhile.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_index_drop(blitzdb *db, const char *name);

/**
 * @brief Shows one index of the keyspace, or all of them.
 *
 * @param[in] db any handle of the database, or of any section.
 * @param[in] name a text; NULL: all, of which there may be none.
 * @param[in] fn called for each.
 * @param[in] user handed to it.
 * @retval BLITZDB_OK shown.
 * @retval BLITZDB_NOT_FOUND the keyspace has none of this name.
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the number of indexes and fields.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_index_describe(blitzdb *db, const char *name,
                                                                    blitzdb_index_fn fn, void *user);

#ifdef __cplusplus
}
#endif

#endif
