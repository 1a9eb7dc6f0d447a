/**
 * @file
 * @brief Queries to an index: which keys, in which order, and what they add up to, as of one moment.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 */
#ifndef BLITZDB_QUERY_H
#define BLITZDB_QUERY_H

#include <blitzdb/index.h>

#ifdef __cplusplus
extern "C" {
#endif

/** What a datum is. */
enum blitzdb_datum_kind {
    BLITZDB_DATUM_NONE = 0,     /**< absent; as an end of a range: open */
    BLITZDB_DATUM_INTEGER = 1,  /**< `integer` */
    BLITZDB_DATUM_UNSIGNED = 2, /**< the bits of `integer`; given out only above INT64_MAX */
    BLITZDB_DATUM_REAL = 3,     /**< `real` */
    BLITZDB_DATUM_BYTES = 4,    /**< `bytes` */
};

/** What a field holds, or is compared with. Numbers of all kinds compare exactly. */
typedef struct blitzdb_datum {
    uint32_t kind;       /**< ::blitzdb_datum_kind */
    int64_t integer;     /**< see there */
    double real;         /**< given out for every number, rounded if need be */
    blitzdb_bytes bytes; /**< given out for a number in a hash too, which is REAL; never need be aligned */
} blitzdb_datum;

/** What a filter asks. Of several words in a field one has to pass. */
enum blitzdb_test {
    BLITZDB_TEST_EQUAL = 1,   /**< is `value`; a text has the words of `value` in a row */
    BLITZDB_TEST_RANGE = 2,   /**< a number or word from `value` to `upper` */
    BLITZDB_TEST_PREFIX = 3,  /**< a word begins with `value` */
    BLITZDB_TEST_WITHIN = 4,  /**< at most `upper` from `value`: a vector, or two doubles and metres */
    BLITZDB_TEST_PRESENT = 5, /**< the field is there */
    BLITZDB_TEST_AND = 6,     /**< all parts pass; true of no parts */
    BLITZDB_TEST_OR = 7,      /**< one does; false of no parts */
    BLITZDB_TEST_NOT = 8,     /**< none does */
};

/** Flags of a range. */
enum blitzdb_filter_flags {
    BLITZDB_FILTER_ABOVE = 1, /**< without `value` itself */
    BLITZDB_FILTER_BELOW = 2, /**< without `upper` itself */
};

/** Which keys are meant; 64 levels deep at most. filters.h has short ways to write one. */
typedef struct blitzdb_filter {
    uint32_t test;                      /**< ::blitzdb_test */
    uint32_t flags;                     /**< ::blitzdb_filter_flags */
    const char *field;                  /**< of the index */
    blitzdb_datum value;                /**< see the test */
    blitzdb_datum upper;                /**< the same */
    const struct blitzdb_filter *parts; /**< of AND, OR and NOT */
    size_t part_count;                  /**< their number */
} blitzdb_filter;

/** What a column holds. With one from GROUP on, all are such, and a row is a group. */
enum blitzdb_column_kind {
    BLITZDB_COLUMN_FIELD = 0,    /**< a field of the index, or else any of the hash */
    BLITZDB_COLUMN_VALUE = 1,    /**< the whole struct */
    BLITZDB_COLUMN_DISTANCE = 2, /**< of the field from the query's `near` */
    BLITZDB_COLUMN_GROUP =
        3, /**< keys in which these fields are equal are a group; without any there is one row */
    BLITZDB_COLUMN_COUNT = 4,                  /**< keys of the group; with a field, those that have it */
    BLITZDB_COLUMN_SUM = 5,                    /**< exact for integers while it fits 64 bits; 0 of no keys */
    BLITZDB_COLUMN_MIN = 6,                    /**< none if no key has the field */
    BLITZDB_COLUMN_MAX = 7,                    /**< the same */
    BLITZDB_COLUMN_AVG = 8,                    /**< the same */
    BLITZDB_COLUMN_LEAST = BLITZDB_COLUMN_MIN, /**< the former name of MIN */
    BLITZDB_COLUMN_GREATEST = BLITZDB_COLUMN_MAX, /**< the former name of MAX */
    BLITZDB_COLUMN_MEAN = BLITZDB_COLUMN_AVG,     /**< the former name of AVG */
};

/** A column of the answer. */
typedef struct blitzdb_column {
    const char *field; /**< what it is made of */
    uint32_t kind;     /**< ::blitzdb_column_kind */
    int32_t order; /**< 1: rows rise by it, -1: they fall; 2 and -2 decide ties, and so on. Absent is last */
} blitzdb_column;

/** Flags of a query. */
enum blitzdb_query_flags {
    BLITZDB_QUERY_WHOLE_HASH = 1, /**< behind the columns come name and value of each field of the hash */
};

/** Asked by the thread of a query every few hundred keys; anything but 0 ends it. No lock is held. */
typedef int (*blitzdb_cancel_fn)(void *user);

/** A query; zero is the default everywhere. */
typedef struct blitzdb_question {  /* The tag is that of 0.1.1, because C++ symbol names contain it. */
    size_t struct_size;            /**< sizeof(blitzdb_query) */
    const char *index;             /**< its name */
    const blitzdb_filter *filter;  /**< NULL: all keys of the index */
    const blitzdb_column *columns; /**< none: only keys */
    size_t column_count;           /**< their number */
    uint64_t offset;               /**< rows to pass over */
    uint64_t limit;                /**< most rows; 0: all */
    blitzdb_bytes near;            /**< a vector, or two doubles */
    const char *near_field;        /**< with `nearest` */
    uint64_t nearest;     /**< only so many keys count, the nearest that pass the filter, in this order */
    uint32_t timeout_ms;  /**< then ::BLITZDB_CANCELED; 0: never */
    uint32_t flags;       /**< ::blitzdb_query_flags */
    uint64_t effort;      /**< most keys to look at, or else ::BLITZDB_TOO_LARGE before any row; 0: any */
    uint64_t *total_out;  /**< gets the number of rows without offset and limit; NULL saves counting */
    blitzdb_error *error; /**< says what is wrong with the query; may be NULL */
    uint64_t max_memory_bytes; /**< most that it allocates, or else ::BLITZDB_TOO_LARGE; 0: any */
    blitzdb_cancel_fn cancel;  /**< may end it with ::BLITZDB_CANCELED; may be NULL */
    void *cancel_user;         /**< for `cancel` */
} blitzdb_query;

/** Initializer for blitzdb_query. */
#define BLITZDB_QUERY_INIT BLITZDB_INIT(blitzdb_query)

/** A row of the answer; valid during the callback. */
typedef struct blitzdb_row {
    blitzdb_bytes key;            /**< a group has none */
    const blitzdb_datum *columns; /**< as asked */
    size_t column_count;          /**< their number */
} blitzdb_row;

/** Takes a row; anything but 0 wants no more. No lock is held: it may use the database. */
typedef int (*blitzdb_row_fn)(void *user, const blitzdb_row *row);

/**
 * @brief Answers a query as of one moment, while writers go on.
 *
 * Rows come in the order of the columns. Ties are decided by the bytes of the key, or of the columns GROUP,
 * rising. Without an order, keys come as they are found. `*total_out` is set before the first row. An index
 * that is being built is finished first, with this thread's help.
 *
 * @param[in] db the keyspace of the index; a section must be `whole`
 * @param[in] query borrowed, with all that it points to, until the call returns
 * @param[in] fn gets each row; NULL: only check the query, and count
 * @param[in] user for `fn`
 * @retval BLITZDB_OK also if there is no row, or `fn` wanted no more
 * @retval BLITZDB_NOT_FOUND there is no such index
 * @retval BLITZDB_TOO_LARGE `effort` does not suffice, or is set while the index is built; no row was shown.
 * Or `max_memory_bytes` do not; the first rows may have been shown
 * @retval BLITZDB_CANCELED `timeout_ms` have passed, or `cancel` said so; the first rows may have been shown
 * @retval BLITZDB_NO_MEMORY the first rows may have been shown
 * @retval BLITZDB_INVALID an argument is not valid, or this handle does not take the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic for each test, then linear in the keys that are looked at; docs/queries.md says which.
 * @since 0.1.2; in 0.1.1 it is called blitzdb_ask().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_query_execute(blitzdb *db, const blitzdb_query *query,
                                                                   blitzdb_row_fn fn, void *user);

#ifdef __cplusplus
}
#endif

#endif
