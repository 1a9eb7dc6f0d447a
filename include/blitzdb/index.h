/**
 * @file
 * @brief Secondary indexes over hashes, JSON documents and structs. Every write updates them, and they are
 * rebuilt when the database is opened.
 *
 * An index moves with its data when keyspaces are swapped, and remains declared after a flush. Its memory
 * counts against the memory limit. At that limit, an indexed struct cannot be overwritten. If an allocation
 * for an index fails, the write still succeeds, and background maintenance or the next query rebuilds the
 * index.
 *
 * In a JSON document, the values of a field are the matches of the field's path. If a match is an array, its
 * elements are values of the field. A word field takes strings, `true` and `false`, a point field takes
 * strings, and a vector field takes arrays of numbers. Values of the wrong kind are not indexed. A key
 * matches a filter if any of its values matches, and is sorted by its first value.
 *
 * A unique constraint is checked against the final state of a call, a batch or a transaction; in a section it
 * is checked after each call. Expired data do not count, and a replica never refuses a change from its
 * primary. An optimistic transaction that adds a key under the prefixes of a unique index locks all keys.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic. A write is as durable as
 * its handle (see durability.h), and status.h describes the state after a failed write.
 */
#ifndef BLITZDB_INDEX_H
#define BLITZDB_INDEX_H

#include <stddef.h>

#include <blitzdb/options.h>
#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The maximum number of fields in an index. */
#define BLITZDB_INDEX_FIELDS_MAX 64

/** How a field is indexed and searched. */
enum blitzdb_field_kind {
    BLITZDB_FIELD_WORD = 1,   /**< an exact byte string (a tag), or several with separators between them */
    BLITZDB_FIELD_NUMBER = 2, /**< a number other than NaN; in a hash it must be finite */
    BLITZDB_FIELD_TEXT = 3,   /**< case-insensitive words, separated by blanks and punctuation */
    /** a geographic point: "longitude,latitude" or "longitude latitude" in a hash, two doubles in a struct */
    BLITZDB_FIELD_POINT = 4,
    BLITZDB_FIELD_VECTOR = 5, /**< an array of 32-bit floats, unless its flags name another type */
};

/** How a struct stores a number, in the machine's byte order. A hash stores numbers as decimal text. */
enum blitzdb_number_format {
    BLITZDB_NUMBER_SIGNED = 1,   /**< a signed integer of 1, 2, 4 or 8 bytes */
    BLITZDB_NUMBER_UNSIGNED = 2, /**< an unsigned integer of 1, 2, 4 or 8 bytes */
    BLITZDB_NUMBER_FLOATING = 3, /**< a float or a double */
};

/** How the distance between two vectors is measured. */
enum blitzdb_metric {
    BLITZDB_METRIC_L2 = 1,     /**< the squared Euclidean distance */
    BLITZDB_METRIC_INNER = 2,  /**< 1 minus the inner product */
    BLITZDB_METRIC_COSINE = 3, /**< 1 minus the cosine of their angle */
};

/** Flags of a field, combined with `|`. */
enum blitzdb_field_flags {
    /** A write that gives two keys the same word or number fails with ::BLITZDB_DUPLICATE. It is not
     * available for JSON, with a filter, or with ::BLITZDB_INDEX_SKIP_EXISTING. */
    BLITZDB_FIELD_UNIQUE = 1,
    BLITZDB_FIELD_IGNORE_CASE = 2, /**< Words are compared case-insensitively. */
    /** The field costs no memory and no work on writes; queries read it from the values. */
    BLITZDB_FIELD_UNSORTED = 4,
    BLITZDB_FIELD_NO_STEM = 8, /**< A text is not stemmed, even if the index has a language. Since 0.1.2 */
    /** The empty string can be searched for, in a text or among separated words. Since 0.1.2 */
    BLITZDB_FIELD_INDEX_EMPTY = 16,
    /** A search for the nearest vectors is much faster, but may miss a few of them. Since 0.1.2 */
    BLITZDB_FIELD_APPROXIMATE = 32,
    BLITZDB_FIELD_FLOAT16 = 64,   /**< A vector has IEEE 754 half-precision components. Since 0.1.2 */
    BLITZDB_FIELD_BFLOAT16 = 128, /**< A vector has bfloat16 components. Since 0.1.2 */
    BLITZDB_FIELD_FLOAT64 = 256,  /**< The components of a vector are doubles. Since 0.1.2 */
};

/** An indexed field. A key whose field is missing or malformed is indexed without that field. */
typedef struct blitzdb_field {
    const char *name; /**< the name that queries use */
    uint32_t kind;    /**< ::blitzdb_field_kind */
    /** a ::blitzdb_number_format for a number in a struct, or the ::blitzdb_metric of a vector */
    uint32_t format;
    uint32_t offset; /**< the offset of the field in a struct */
    /** The size in bytes of a struct member, or of a vector in a struct or hash. Words and text in a struct
     * end at the first zero byte. */
    uint32_t size;
    uint32_t flags; /**< ::blitzdb_field_flags */
    /** The byte that separates words, or 0 for a single word. Separated words are trimmed of blanks. */
    uint32_t separator;
    /** The name of the hash field, or the path in a JSON document. NULL means the same as `name`. */
    const char *source;
} blitzdb_field;

/** Sets the name, offset and size of a struct member in the C initializer of a blitzdb_field. */
#define BLITZDB_MEMBER(type, member)                                                                         \
    .name = #member, .offset = offsetof(type, member), .size = sizeof(((type *)0)->member)

/** A byte string that is not owned. */
typedef struct blitzdb_bytes {
    const void *data; /**< the bytes; may be NULL if `size` is 0 */
    size_t size;      /**< the number of bytes */
} blitzdb_bytes;

/** Flags of an index declaration. */
enum blitzdb_index_flags {
    /** Background maintenance builds the index after the call. It is not allowed with unique fields. */
    BLITZDB_INDEX_BACKGROUND = 1,
    BLITZDB_INDEX_REPLACE = 2, /**< The index replaces an existing index of the same name. */
    /** Keys that already exist are left out until they change, or until the index is rebuilt, as it is when
     * the database is opened. Since 0.1.2 */
    BLITZDB_INDEX_SKIP_EXISTING = 4,
};

/** The declaration of an index. */
typedef struct blitzdb_index {
    size_t struct_size; /**< sizeof(blitzdb_index) */
    const char *name;   /**< the name, which is unique in its keyspace */
    uint32_t type;      /**< ::BLITZDB_TYPE_HASH, ::BLITZDB_TYPE_JSON, or ::BLITZDB_TYPE_STRING for structs */
    uint32_t flags;     /**< ::blitzdb_index_flags */
    /** The index covers the keys of its type that begin with one of these prefixes. */
    const blitzdb_bytes *prefixes;
    size_t prefix_count;         /**< the number of prefixes, at most 1024; 0 covers every key */
    const blitzdb_field *fields; /**< the fields, at least one */
    size_t field_count;          /**< the number of fields */
    blitzdb_bytes note;          /**< up to 1 MiB of your own data, stored with the declaration */
    /**
     * One weight for each field, which says how much a word in that field counts in a relevance score. For an
     * approximate vector field, the number is not a weight but the default of blitzdb_query::breadth. NULL
     * gives every field the weight 1. Since 0.1.2
     */
    const double *weights;
    /** The language in which text is stemmed, such as "english". It needs `stem` in ::blitzdb_options. With
     * NULL, a word matches only itself. Since 0.1.2 */
    const char *language;
    /** An expression, as in aggregate.h, that a key must satisfy to be indexed; may be NULL. It can use
     * `@__key`, the fields of the index, and any other field of a hash. Since 0.1.2 */
    const char *filter;
} blitzdb_index;

/** Initializer for blitzdb_index. */
#define BLITZDB_INDEX_INIT BLITZDB_INIT(blitzdb_index)

/** The current state of an index. */
typedef struct blitzdb_index_info {
    const blitzdb_index *index; /**< the declaration, without its `flags` */
    uint64_t keys;         /**< the number of indexed keys, including expired keys that are not yet removed */
    uint64_t entries;      /**< the number of indexed words and numbers */
    uint64_t memory_bytes; /**< its memory, which counts against the memory limit */
    uint32_t percent;      /**< the progress of the build; 100 only when it is complete */
    /**
     * For each field, how often the index has found a malformed value, such as a vector of the wrong size,
     * since it was created or the database was opened. A value may count again when its key is rewritten.
     * Libraries before 0.1.2 lack this member.
     */
    const uint64_t *failures;
} blitzdb_index_info;

/** Receives the state of an index. No lock is held, so it may use the database. `info` is valid until it
 * returns. */
typedef void (*blitzdb_index_fn)(void *user, const blitzdb_index_info *info);

/**
 * @brief Creates an index in the handle's keyspace, and builds it without blocking readers or writers.
 *
 * The index becomes visible, and replaces an older one, only when it is complete. With
 * ::BLITZDB_INDEX_BACKGROUND it becomes visible and replaces the older index immediately, before it is built.
 *
 * @param[in] db any handle of the database. A section needs the option `whole`; an optimistic transaction
 * becomes an ordinary section.
 * @param[in] index the declaration. It is copied with everything it points to.
 * @param[out] error receives the reason for a failure, and the field concerned; may be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_CONDITION_FAILED an index of this name exists.
 * @retval BLITZDB_UNSUPPORTED the options of the database have no stemmer that knows the language, or the
 * filter uses a function that is not supported.
 * @retval BLITZDB_FORMAT_LIMIT the index uses an option of version 0.1.2, which blitzdb_format_limit()
 * forbids.
 * @retval BLITZDB_DUPLICATE two keys have the same value in a unique field.
 * @retval BLITZDB_MEMORY_LIMIT the memory limit is reached and nothing may be evicted.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * O(n log n) for the n keys of the database, in steps of about a hundred keys.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_index_create(blitzdb *db, const blitzdb_index *index,
                                                                  blitzdb_error *error);

/**
 * @brief Drops an index. Its keys remain, and queries that have already begun run to completion.
 *
 * @param[in] db any handle of the database. A section needs the option `whole`; an optimistic transaction
 * becomes an ordinary section.
 * @param[in] name the name of the index; used during the call only.
 * @retval BLITZDB_OK dropped.
 * @retval BLITZDB_NOT_FOUND the keyspace has no index of this name.
 * @retval BLITZDB_NO_MEMORY an allocation failed.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID, BLITZDB_TOO_LARGE an argument is invalid, or is larger than 512 MiB.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * one block is freed for about every fifty entries. All shards are locked meanwhile.
 * @since 0.1.1
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_index_drop(blitzdb *db, const char *name);

/**
 * @brief Reports the state of one index of the keyspace, or of all of them.
 *
 * @param[in] db any handle of the database, or of any section.
 * @param[in] name the name of the index, or NULL for all indexes, of which there may be none.
 * @param[in] fn called for each index.
 * @param[in] user the argument of `fn`.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND the keyspace has no index of this name.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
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
