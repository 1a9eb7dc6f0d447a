/**
 * @file
 * @brief Queries on a secondary index, with filters, sorting, grouping and aggregates.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic.
 */
#ifndef BLITZDB_QUERY_H
#define BLITZDB_QUERY_H

#include <blitzdb/index.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The type of a ::blitzdb_datum. */
enum blitzdb_datum_kind {
    BLITZDB_DATUM_NONE = 0,    /**< no value; as the bound of a range, it leaves that end open */
    BLITZDB_DATUM_INTEGER = 1, /**< a signed integer in `integer` */
    /** an unsigned integer in the bits of `integer`; results use it only above INT64_MAX */
    BLITZDB_DATUM_UNSIGNED = 2,
    BLITZDB_DATUM_REAL = 3,  /**< a floating-point number in `real` */
    BLITZDB_DATUM_BYTES = 4, /**< a byte string in `bytes` */
};

/** A typed value in a filter or in a result row. A number is compared with a member of a struct without
 * rounding. In a hash or a JSON document, both sides are rounded to the nearest double. */
typedef struct blitzdb_datum {
    uint32_t kind;   /**< ::blitzdb_datum_kind */
    int64_t integer; /**< the value of an INTEGER or UNSIGNED datum */
    double real;     /**< the value of a REAL datum; results set it for every number, rounded if necessary */
    /** The value of a BYTES datum, which need not be aligned. A number from a hash is returned as REAL, with
     * its text here. A malformed number or point is NONE, and has its text here too. */
    blitzdb_bytes bytes;
} blitzdb_datum;

/** The operator of a filter. If a field has several words, one matching word is enough. */
enum blitzdb_test {
    /** The field equals `value`. A text field must contain the words of `value` as a phrase. */
    BLITZDB_TEST_EQUAL = 1,
    BLITZDB_TEST_RANGE = 2,  /**< The number or word is between `value` and `upper`. */
    BLITZDB_TEST_PREFIX = 3, /**< A word begins with `value`. */
    /**
     * The field is at most `upper` away from `value`, which is a vector or a point. A point is two doubles,
     * and its distance is in metres. Since 0.1.2, `upper.bytes` may give the distance a name, by which a
     * column can refer to it.
     */
    BLITZDB_TEST_WITHIN = 4,
    BLITZDB_TEST_PRESENT = 5, /**< The field exists. */
    BLITZDB_TEST_AND = 6,     /**< All parts match; true if there are no parts. */
    BLITZDB_TEST_OR = 7,      /**< At least one part matches; false if there are no parts. */
    BLITZDB_TEST_NOT = 8,     /**< No part matches. */
    /** A word of a text differs from `value` by at most `upper` inserted, deleted or replaced characters,
     * which is 1 to 3. Since 0.1.2 */
    BLITZDB_TEST_FUZZY = 9,
    /**
     * A word matches the pattern `value`, in which `*` matches any characters, `?` matches one character, and
     * a backslash makes the next character literal. Since 0.1.2
     */
    BLITZDB_TEST_PATTERN = 10,
    /**
     * Every key matches, and each part that matches a key adds to that key's score. A part that does not
     * search text adds 1, provided that the index has a text field. Since 0.1.2
     */
    BLITZDB_TEST_OPTIONAL = 11,
    /**
     * All parts match, and their score is multiplied by the number `value`. If no part searches text, that
     * score is 1, provided that the index has a text field. Since 0.1.2
     */
    BLITZDB_TEST_WEIGHT = 12,
};

/** Flags of a filter, combined with `|`. */
enum blitzdb_filter_flags {
    BLITZDB_FILTER_ABOVE = 1, /**< A range excludes `value`. */
    BLITZDB_FILTER_BELOW = 2, /**< A range excludes `upper`. */
    /** A word matches only itself, and not the other words with its stem. Since 0.1.2 */
    BLITZDB_FILTER_VERBATIM = 4,
    /**
     * A text may have stop words between the words of a phrase. The stop words are given in `upper`, as
     * bytes, separated by spaces. Since 0.1.2
     */
    BLITZDB_FILTER_SKIP_STOP_WORDS = 8,
};

/** A predicate that selects keys. Filters nest at most 64 levels deep. filters.h has helpers that build
 * them. */
typedef struct blitzdb_filter {
    uint32_t test;                      /**< ::blitzdb_test */
    uint32_t flags;                     /**< ::blitzdb_filter_flags */
    const char *field;                  /**< the name of a field of the index */
    blitzdb_datum value;                /**< the operand, or the lower bound of a range */
    blitzdb_datum upper;                /**< the upper bound of RANGE, or the radius of WITHIN */
    const struct blitzdb_filter *parts; /**< the operands of AND, OR, NOT, OPTIONAL and WEIGHT */
    size_t part_count;                  /**< the number of parts */
} blitzdb_filter;

/** The content of a result column. The kinds from GROUP to TAG make a query an aggregate query, which
 * returns one row for each group and cannot have columns of the other kinds. */
enum blitzdb_column_kind {
    BLITZDB_COLUMN_FIELD = 0,    /**< a field of the index, any other field of the hash, or a JSON path */
    BLITZDB_COLUMN_VALUE = 1,    /**< the whole struct, or the JSON document as text */
    BLITZDB_COLUMN_DISTANCE = 2, /**< the distance between the field and the query's `near` */
    /** Groups the keys by this field (GROUP BY). An aggregate query without such a column returns one
     * row. */
    BLITZDB_COLUMN_GROUP = 3,
    BLITZDB_COLUMN_COUNT = 4, /**< the number of keys in the group, or of those that have the given field */
    BLITZDB_COLUMN_SUM = 5, /**< the sum, or 0 without keys; exact for integers as long as it fits 64 bits */
    BLITZDB_COLUMN_MIN = 6, /**< the minimum; NONE if no key has the field */
    BLITZDB_COLUMN_MAX = 7, /**< the maximum; NONE if no key has the field */
    BLITZDB_COLUMN_AVG = 8, /**< the arithmetic mean; NONE if no key has the field */
    /** Returns one row for each distinct, non-empty word of a ::BLITZDB_FIELD_WORD (Redis FT.TAGVALS), split
       and case-folded as the index does it. It must be the only column. Without a filter, the query usually
       reads only one key for each word. Since 0.1.2 */
    BLITZDB_COLUMN_TAG = 9,
    /** The relevance of the key to the words in the filter. It needs no `field`. Since 0.1.2 */
    BLITZDB_COLUMN_SCORE = 10,
    /** A text field, with the query's `highlight` around each word that the filter looks for. Since 0.1.2 */
    BLITZDB_COLUMN_HIGHLIGHT = 11,
    BLITZDB_COLUMN_LEAST = BLITZDB_COLUMN_MIN,    /**< the name of MIN in 0.1.1 */
    BLITZDB_COLUMN_GREATEST = BLITZDB_COLUMN_MAX, /**< the name of MAX in 0.1.1 */
    BLITZDB_COLUMN_MEAN = BLITZDB_COLUMN_AVG,     /**< the name of AVG in 0.1.1 */
};

/** A column of the result. */
typedef struct blitzdb_column {
    const char *field; /**< the name of the field that is read */
    uint32_t kind;     /**< ::blitzdb_column_kind */
    /** Makes the column a sort key: 1 is ascending and -1 descending. Ties are broken by the column with 2 or
     * -2, and so on. Missing values sort last. */
    int32_t order;
} blitzdb_column;

/** Flags of a query. */
enum blitzdb_query_flags {
    BLITZDB_QUERY_WHOLE_HASH = 1, /**< appends the name and value of every hash field to the columns */
    /** Sorts by descending score if the filter looks for words in a text, and neither a column nor `nearest`
     * gives another order. Since 0.1.2 */
    BLITZDB_QUERY_RANKED = 2,
    BLITZDB_QUERY_EXACT = 4, /**< searches an approximate vector field exactly; since 0.1.2 */
    /**
     * With this flag, a column of a JSON document holds all matches of its path, as the text of a JSON array.
     * Without the flag, the column holds the first match: a string, a number (1 or 0 for a boolean), or the
     * JSON text of any other value. Since 0.1.2
     */
    BLITZDB_QUERY_ALL_MATCHES = 8,
    /** A column of a JSON document that has an `order` holds the value that it is sorted by. Since 0.1.2 */
    BLITZDB_QUERY_SORT_VALUES = 16,
};

/** How the relevance of a key is computed. docs/search.md has the formulas. Since 0.1.2 */
enum blitzdb_scorer {
    BLITZDB_SCORER_BM25 = 0,          /**< Okapi BM25, with k1 = 1.2 and b = 0.75 */
    BLITZDB_SCORER_BM25_TANH = 1,     /**< tanh(BM25 / 4), which is between 0 and 1 */
    BLITZDB_SCORER_BM25_NORM = 2,     /**< BM25, divided by the best score among the matches */
    BLITZDB_SCORER_TFIDF = 3,         /**< TF-IDF, divided by the frequency of the key's commonest word */
    BLITZDB_SCORER_TFIDF_DOCNORM = 4, /**< TF-IDF, divided by the length of the key's text */
    BLITZDB_SCORER_DISMAX = 5,        /**< the sum of the frequencies, or their maximum within an OR */
    BLITZDB_SCORER_CONSTANT = 6,      /**< 1 for every key */
};

/** Cancels a query by returning a value other than 0. The thread that executes the query calls it every few
 * hundred keys, with no lock held. */
typedef int (*blitzdb_cancel_fn)(void *user);

/**
 * A query. Zero selects the default of every field. The struct keeps its tag from version 0.1.1, because the
 * mangled symbol names of C++ programs contain the tag.
 */
typedef struct blitzdb_question {
    size_t struct_size;            /**< sizeof(blitzdb_query) */
    const char *index;             /**< the name of the index */
    const blitzdb_filter *filter;  /**< the predicate; NULL selects all keys of the index */
    const blitzdb_column *columns; /**< the columns; without any, the rows contain only keys */
    size_t column_count;           /**< the number of columns */
    uint64_t offset;               /**< the number of rows to skip */
    uint64_t limit;                /**< the maximum number of rows; 0 means no limit */
    blitzdb_bytes near;            /**< the vector or point (two doubles) from which distances are measured */
    const char *near_field;        /**< the field that `nearest` compares with `near` */
    /** Limits the query to this many matching keys, those nearest to `near`, in the order of their
     * distance. */
    uint64_t nearest;
    uint32_t timeout_ms; /**< the time after which the query is canceled; 0 means no limit */
    uint32_t flags;      /**< ::blitzdb_query_flags */
    /** The maximum number of keys to examine, or 0 for no limit. A query that needs more fails with
     * ::BLITZDB_TOO_LARGE before it returns a row. */
    uint64_t effort;
    /** Receives the number of rows before `offset` and `limit` are applied. With NULL they are not counted,
     * which is faster. */
    uint64_t *total_out;
    blitzdb_error *error; /**< receives the reason why the query failed; may be NULL */
    /** The maximum memory that the query allocates, or 0 for no limit. A query that needs more fails with
     * ::BLITZDB_TOO_LARGE. */
    uint64_t max_memory_bytes;
    blitzdb_cancel_fn cancel; /**< can end the query with ::BLITZDB_CANCELED; may be NULL */
    void *cancel_user;        /**< the argument of `cancel` */
    uint32_t scorer;          /**< ::blitzdb_scorer; since 0.1.2 */
    /** Makes an approximate vector search look further than it does by default, like EF_RUNTIME in Redis.
     * Since 0.1.2 */
    uint32_t breadth;
    /** The bytes before and after each matching word of a HIGHLIGHT column; since 0.1.2 */
    blitzdb_bytes highlight[2];
    /** Unless this is NULL, the query examines only these keys, like INKEYS in Redis. Missing and repeated
     * keys are ignored, and an empty list matches nothing. All writers of the database wait while the keys
     * are looked up. Since 0.1.2 */
    const blitzdb_bytes *keys;
    size_t key_count; /**< the number of `keys`; since 0.1.2 */
    /**
     * Unless this is NULL, the query runs only on the index that has this declaration. The pointer must be
     * the blitzdb_index_info::index that blitzdb_index_describe() has passed to a callback that is still
     * running. Set it if the query was prepared or authorized for that index, because another index can take
     * over the name before the query runs. Since 0.1.2
     */
    const blitzdb_index *declaration;
} blitzdb_query;

/** Initializer for blitzdb_query. */
#define BLITZDB_QUERY_INIT BLITZDB_INIT(blitzdb_query)

/** A row of the result. It is valid only during the callback. */
typedef struct blitzdb_row {
    blitzdb_bytes key;            /**< the key; empty in an aggregate query */
    const blitzdb_datum *columns; /**< the values of the requested columns */
    size_t column_count;          /**< the number of columns */
} blitzdb_row;

/** Receives a row, and returns 0 to continue or another value to stop. No lock is held, so it may use the
 * database. */
typedef int (*blitzdb_row_fn)(void *user, const blitzdb_row *row);

/**
 * @brief Executes a query on a consistent read view, without blocking writers.
 *
 * Rows are sorted by the columns that have an `order`. Ties are broken by the bytes of the key, or by the
 * GROUP columns, in ascending order. Without sort keys, the order of the rows is unspecified. `*total_out` is
 * set before the first row. If the index is still being built, the calling thread first helps to finish it.
 *
 * @param[in] db a handle of the index's keyspace. A section needs the option `whole`.
 * @param[in] query the query. It and everything it points to are borrowed until the call returns.
 * @param[in] fn called for each row. With NULL, the query is only validated and its rows are counted.
 * @param[in] user the argument of `fn`.
 * @retval BLITZDB_OK success, even if there was no row or `fn` stopped the query.
 * @retval BLITZDB_NOT_FOUND there is no such index.
 * @retval BLITZDB_CONDITION_FAILED the index does not have the given `declaration`; no row was returned.
 * @retval BLITZDB_TOO_LARGE the query needs more than `effort`, or `effort` is set while the index is being
 * built; no row was returned. Or it needs more than `max_memory_bytes`; some rows may have been returned.
 * @retval BLITZDB_CANCELED the timeout has passed, or `cancel` ended the query; some rows may have been
 * returned.
 * @retval BLITZDB_NO_MEMORY an allocation failed; some rows may have been returned.
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic for each predicate, plus linear in the keys that are examined (see docs/search.md).
 * @since 0.1.2; in 0.1.1 it is called blitzdb_ask().
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_query_execute(blitzdb *db, const blitzdb_query *query,
                                                                   blitzdb_row_fn fn, void *user);

/**
 * @brief Deletes the keys that a query returns. Without a filter, it empties the index (Redis FT.DROPINDEX
 * with DD).
 *
 * The keys are those that match in the query's read view. Each is deleted in a write of its own. A key that
 * has changed since is deleted only if it still matches the filter, which is tested with all keys locked. Use
 * a section to make the whole call atomic. The query's `cancel` is called at least once after the view is
 * opened and before the first key is deleted.
 *
 * @param[in] db a handle of the index's keyspace. A section needs the option `whole`. The handles of
 * transactions and batches are refused, because the keys are not known in advance.
 * @param[in] query the query, as for blitzdb_query_execute(). It must not be an aggregate query.
 * @param[in] fn called with the row of each key after that key is deleted; may be NULL.
 * @param[in] user the argument of `fn`.
 * @param[out] count_out receives the number of deleted keys, also after a failure; may be NULL.
 * @retval BLITZDB_OK success, even if there was no key or `fn` stopped the query.
 * @retval BLITZDB_NOT_FOUND there is no such index. This is also returned if a key has changed during the
 * call and cannot be tested again, because the index has been dropped or replaced.
 * @retval BLITZDB_TOO_LARGE, BLITZDB_CANCELED as for blitzdb_query_execute(); some keys may be deleted.
 * @retval BLITZDB_NO_MEMORY an allocation failed; some keys may be deleted.
 * @retval BLITZDB_IO, BLITZDB_NO_SPACE, BLITZDB_LOG_FAILED the log cannot be written (see status.h).
 * @retval BLITZDB_INVALID an argument is invalid, or this kind of handle does not support the call.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Durability
 * that of the handle, for each deletion.
 * @par Complexity
 * that of the query, and one deletion for each row.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_query_del(blitzdb *db, const blitzdb_query *query,
                                                               blitzdb_row_fn fn, void *user,
                                                               uint64_t *count_out);

#ifdef __cplusplus
}
#endif

#endif
