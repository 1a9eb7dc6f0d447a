/**
 * @file
 * @brief Indexes: declared once, kept by every write, and made again when the database is opened.
 */
#ifndef BLITZDB_INDEX_H
#define BLITZDB_INDEX_H

#include <blitzdb/types.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Most fields of an index. */
#define BLITZDB_INDEX_FIELDS_MAX 64

/** What a field is searched as. */
enum blitzdb_field_kind {
    BLITZDB_FIELD_WORD = 1,   /**< bytes as a whole, or several between separators */
    BLITZDB_FIELD_NUMBER = 2, /**< a number */
    BLITZDB_FIELD_TEXT = 3,   /**< words between blanks and punctuation, whatever their case */
    BLITZDB_FIELD_POINT = 4,  /**< on the earth: "longitude,latitude" in a hash, two doubles in a struct */
    BLITZDB_FIELD_VECTOR = 5, /**< floats of 32 bits */
};

/** How a number stands in a struct, in the machine's order of bytes. In a hash it is text, read as a double.
 */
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
    BLITZDB_FIELD_UNSORTED = 4,    /**< costs no memory and no write; questions read it from the values */
};

/** A field. A value in which it is missing, or is not what it should be, is in the index without it. */
typedef struct blitzdb_field {
    const char *name; /**< by which questions know it */
    uint32_t kind;    /**< ::blitzdb_field_kind */
    uint32_t format;  /**< ::blitzdb_number_format, or ::blitzdb_metric */
    uint32_t offset;  /**< in a struct */
    uint32_t size;    /**< bytes in a struct, where words and text end at a zero; bytes of any vector */
    uint32_t flags;   /**< ::blitzdb_field_flags */
    uint32_t
        separator; /**< the byte between words, which lose the blanks around them; 0: there is one word */
    const char *source; /**< the field of the hash; NULL: as `name` */
} blitzdb_field;

/** Bytes. */
typedef struct blitzdb_bytes {
    const void *data; /**< may be NULL if there are none */
    size_t size;      /**< their number */
} blitzdb_bytes;

/** Flags of a declaration. */
enum blitzdb_index_flags {
    BLITZDB_INDEX_BACKGROUND =
        1,                     /**< the call returns at once, and the upkeep builds; not with unique fields */
    BLITZDB_INDEX_REPLACE = 2, /**< takes the place of the index of this name, if there is one */
};

/** The declaration of an index. */
typedef struct blitzdb_index {
    size_t struct_size;            /**< sizeof(blitzdb_index) */
    const char *name;              /**< in its keyspace */
    uint32_t type;                 /**< ::BLITZDB_TYPE_HASH, or ::BLITZDB_TYPE_STRING for structs */
    uint32_t flags;                /**< ::blitzdb_index_flags */
    const blitzdb_bytes *prefixes; /**< a key of that type belongs to it if it begins with one of them */
    size_t prefix_count;           /**< 0: every key does */
    const blitzdb_field *fields;   /**< at least one */
    size_t field_count;            /**< their number */
    blitzdb_bytes note;            /**< yours; kept with it */
} blitzdb_index;

/** Initializer for blitzdb_index. */
#define BLITZDB_INDEX_INIT BLITZDB_INIT(blitzdb_index)

/** An index as it is. */
typedef struct blitzdb_index_info {
    const blitzdb_index *index; /**< as declared */
    uint64_t keys;              /**< in it */
    uint64_t entries;           /**< words and numbers of these */
    uint64_t memory_bytes;      /**< counted against the memory limit */
    uint32_t percent;           /**< that is built; 100 only when all is */
} blitzdb_index_info;

/** Sees an index; no lock is held. */
typedef void (*blitzdb_index_fn)(void *user, const blitzdb_index_info *info);

/** Declares and builds beside readers and writers. CONDITION_FAILED: the name is taken. DUPLICATE. */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_index_create(blitzdb *db, const blitzdb_index *index,
                                                                  blitzdb_error *error);

/** NOT_FOUND. */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_index_drop(blitzdb *db, const char *name);

/** Shows one index of the keyspace, or with NULL all. NOT_FOUND. */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_index_describe(blitzdb *db, const char *name,
                                                                    blitzdb_index_fn fn, void *user);

#ifdef __cplusplus
}
#endif

#endif
