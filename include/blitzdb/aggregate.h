/**
 * @file
 * @brief Aggregation pipelines (Redis FT.AGGREGATE): steps that compute, filter, group and sort the matches
 * of a query.
 *
 * A row is a set of named *properties*. Each step receives the rows of the step before it. The first rows are
 * the keys that match the query. Their properties are the fields of the index, `__key`, and what LOAD adds.
 *
 * An *expression* consists of `@property`, `$parameter`, numbers, strings in single or double quotes, `NULL`,
 * parentheses, functions and operators. From the weakest to the strongest, the operators are `||`, `&&`, `!`,
 * the comparisons `== != < <= > >=`, `+ -`, `* / %`, `^` and the sign. A backslash escapes a character in a
 * name or a string.
 *
 * | Functions | Result |
 * |---|---|
 * | `exists(x)`, `case(condition, x, y)` | 1 unless x is null; x if the condition is true, and otherwise y |
 * | `log log2 exp sqrt abs ceil floor` | as in C |
 * | `to_number(s)`, `to_str(x)` | the converted value; a fraction is written with 12 digits |
 * | `upper(s)`, `lower(s)`, `strlen(s)` | these count bytes, and change only ASCII letters |
 * | `startswith(s, t)`, `contains(s, t)` | 1 or 0; the number of occurrences |
 * | `substr(s, offset, count)` | a negative offset counts from the end; a count of -n drops the last n |
 * | `format(f, x...)` | f, with the next argument in place of each `%%s` |
 * | `split(s, separators = ",", trimmed = " ")` | a list of the parts that are not empty |
 * | `timefmt(t, f)`, `parsetime(s, f)` | strftime() and strptime() in UTC; f is ISO 8601 by default |
 * | `minute hour day month` | the Unix time at which that period began |
 * | `dayofweek dayofmonth dayofyear monthofyear year` | the member of `struct tm`, but the full year |
 * | `geodistance(a, b)` | metres between two points, each a text as in a point field or two numbers |
 *
 * A string is converted where a number is needed. A missing property is null. Null, 0, the empty string and
 * the empty list are false, and `!`, `&&` and `||` always return 1 or 0. `exists(x)`, `x == NULL` and
 * `x != NULL` test for null, and `case` accepts it. `to_str(x)` and `format(f, x...)` write an x that is null
 * as `(null)`. Otherwise, the result is null if an operand is null or has the wrong type.
 *
 * An expression is limited to 64 KiB, 8,192 operands and operators, 128 properties, 64 levels of nesting and
 * 32 arguments of a function. A time format is limited to 256 bytes.
 *
 * The filter of an index is also limited to a cost of 256. That cost is a sum over its operators and
 * functions. Each of them costs 1 for every property that it receives, either directly or as part of a
 * computed string. `upper`, `lower`, `format`, `split` and `geodistance` cost 8 instead, because they
 * allocate memory.
 */
#ifndef BLITZDB_AGGREGATE_H
#define BLITZDB_AGGREGATE_H

#include <blitzdb/search.h>

#ifdef __cplusplus
extern "C" {
#endif

/** An additional ::blitzdb_datum_kind, which occurs only in the rows of a pipeline. */
enum blitzdb_list_kind {
    /**
     * `bytes.data` points to an array of `integer` values of the type ::blitzdb_datum. Lists are not nested.
     */
    BLITZDB_DATUM_LIST = 5,
};

/** The operation of a step. */
enum blitzdb_step_kind {
    /** Reads each term's `source`, which is a field, a JSON path or `__key`. Without terms, it reads the
     * whole hash, all fields of a struct, or the JSON document as the property `$`. It cannot follow GROUP.
     */
    BLITZDB_STEP_LOAD = 1,
    BLITZDB_STEP_APPLY = 2,  /**< Sets the property `name` to the value of `expression`. */
    BLITZDB_STEP_FILTER = 3, /**< Keeps the rows for which `expression` is true. */
    /**
     * Groups the rows by the terms that have no reducer, or into a single group if every term has one. Each
     * group becomes one row with all terms. A row belongs to one group for each element of a list or JSON
     * array.
     */
    BLITZDB_STEP_GROUP = 4,
    /** Sorts by the terms. Numbers precede strings, and null is last. The key or the group breaks ties. */
    BLITZDB_STEP_SORT = 5,
    BLITZDB_STEP_LIMIT = 6, /**< Skips `offset` rows, and keeps at most `limit` rows, which may be 0. */
};

/** How the values of a group are reduced to one. All reducers but COUNT and FIRST_VALUE skip null, and take
 * the elements of a list one by one. Those that need numbers skip other values. */
enum blitzdb_reducer {
    BLITZDB_REDUCE_NONE = 0,           /**< The rows are grouped by this term. */
    BLITZDB_REDUCE_COUNT = 1,          /**< the number of rows; it needs no `source` */
    BLITZDB_REDUCE_SUM = 2,            /**< the sum, or 0 without numbers */
    BLITZDB_REDUCE_MIN = 3,            /**< the minimum, or null without numbers */
    BLITZDB_REDUCE_MAX = 4,            /**< the maximum, or null without numbers */
    BLITZDB_REDUCE_AVG = 5,            /**< the arithmetic mean, or null without numbers */
    BLITZDB_REDUCE_STDDEV = 6,         /**< the sample standard deviation, or 0 with fewer than two numbers */
    BLITZDB_REDUCE_QUANTILE = 7,       /**< the exact quantile `argument`, from 0 to 1, by nearest rank */
    BLITZDB_REDUCE_COUNT_DISTINCT = 8, /**< the exact number of different values */
    BLITZDB_REDUCE_TOLIST = 9,         /**< a list of the different values */
    BLITZDB_REDUCE_RANDOM_SAMPLE = 10, /**< a list of at most `argument` values, which is 0 to 1,000 */
    /** the value in the first row, after sorting by `by` if that is set */
    BLITZDB_REDUCE_FIRST_VALUE = 11,
};

/** One property of a LOAD, GROUP or SORT step. Names have no `@`. */
typedef struct blitzdb_step_term {
    const char *source; /**< the property that is read */
    const char *name;   /**< the name of the result; default: `source` */
    uint32_t reducer;   /**< ::blitzdb_reducer, in a GROUP step */
    int32_t order;      /**< negative for descending order, in a SORT step and for FIRST_VALUE */
    const char *by;     /**< the property by which FIRST_VALUE orders the rows; may be NULL */
    double argument;    /**< the argument of QUANTILE or RANDOM_SAMPLE */
} blitzdb_step_term;

/** A step of a pipeline. It ignores the members that its kind does not use. */
typedef struct blitzdb_step {
    uint32_t kind;                  /**< ::blitzdb_step_kind */
    const blitzdb_step_term *terms; /**< the terms of LOAD, GROUP or SORT */
    size_t term_count;              /**< the number of terms */
    const char *expression;         /**< the expression of APPLY or FILTER */
    const char *name;               /**< the property that APPLY sets */
    uint64_t offset;                /**< the number of rows that LIMIT skips */
    uint64_t limit;                 /**< the number of rows that LIMIT keeps */
} blitzdb_step;

/** A pipeline. It has at most 1,024 steps, and a row has at most 128 properties besides those of a whole
 * hash. */
typedef struct blitzdb_pipeline {
    size_t struct_size;                         /**< sizeof(blitzdb_pipeline) */
    const blitzdb_step *steps;                  /**< the steps, in the order in which they are applied */
    size_t step_count;                          /**< the number of steps */
    const blitzdb_search_parameter *parameters; /**< the values of `$name` in the expressions */
    size_t parameter_count;                     /**< the number of parameters */
    /** adds a property of this name with the distance between the query's `near_field` and `near`; may be
     * NULL */
    const char *distance_name;
    const char *score_name; /**< adds a property of this name with the relevance score; may be NULL */
} blitzdb_pipeline;

/** Initializer for blitzdb_pipeline. */
#define BLITZDB_PIPELINE_INIT BLITZDB_INIT(blitzdb_pipeline)

/**
 * @brief Passes the matches of a query through a pipeline, on a consistent read view.
 *
 * The columns of each result row are pairs of a name and a value. They are the properties that the steps have
 * loaded, read or computed since the last GROUP, without the fields that a key lacks. A number that an
 * expression has computed also has its text in `bytes`. The point of a struct is given as text.
 *
 * `*total_out` is set when the call returns. It is the number of rows that reach the first LIMIT after the
 * last GROUP or FILTER. Without such a LIMIT, it is the number of rows that were returned.
 *
 * @param[in] db a handle of the index's keyspace. A section needs the option `whole`.
 * @param[in] query selects the keys and limits the resources. It must have no columns, offset or limit.
 * @param[in] pipeline the steps. Like the query, they are borrowed until the call returns.
 * @param[in] fn called for each row; with NULL the rows are only counted.
 * @param[in] user the argument of `fn`.
 * @retval BLITZDB_OK success, even if there was no row or `fn` stopped the pipeline.
 * @retval BLITZDB_INVALID an argument or an expression is invalid or exceeds a limit of this header, or a
 * property is unknown. The query's `error` has the reason, and the offset of an error in an expression.
 * @retval BLITZDB_UNSUPPORTED an expression calls `matched_terms`.
 * @retval BLITZDB_NOT_FOUND there is no such index.
 * @retval BLITZDB_TOO_LARGE, BLITZDB_CANCELED, BLITZDB_NO_MEMORY as for blitzdb_query_execute().
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * safe from any thread.
 * @par Complexity
 * that of the query, plus linear in the rows for each step and O(N log N) for sorting. Only GROUP and SORT
 * hold rows in memory, and a SORT before a LIMIT holds at most twice the rows that are needed.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_pipeline_execute(blitzdb *db, const blitzdb_query *query,
                                                                      const blitzdb_pipeline *pipeline,
                                                                      blitzdb_row_fn fn, void *user);

#ifdef __cplusplus
}
#endif

#endif
