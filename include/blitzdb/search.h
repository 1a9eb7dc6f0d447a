/**
 * @file
 * @brief Queries as text, in the language of FT.SEARCH: `@city:{Paris} @age:[30 40] hello`.
 *
 * docs/search.md describes the language. It works on every index, whether blitzdb_index_create() or FT.CREATE
 * declared it. TAG is ::BLITZDB_FIELD_WORD, NUMERIC is ::BLITZDB_FIELD_NUMBER, and GEO is
 * ::BLITZDB_FIELD_POINT. Numbers are read in the same way in every locale.
 *
 * A query text is limited to 1 MiB, 16,384 terms and 60 levels of nesting. A parameter counts towards the
 * size each time it is used.
 */
#ifndef BLITZDB_SEARCH_H
#define BLITZDB_SEARCH_H

#include <blitzdb/query.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The value of `$name` in a query. A value is never read as syntax, so it may come from an untrusted user.
 */
typedef struct blitzdb_search_parameter {
    blitzdb_bytes name;  /**< the name, without the dollar sign */
    blitzdb_bytes value; /**< a word, a tag, a number as text, or the floats of a vector */
} blitzdb_search_parameter;

/** A condition that is added to the text, like FILTER and GEOFILTER of FT.SEARCH. */
typedef struct blitzdb_search_condition {
    blitzdb_bytes field;    /**< the name of a number or point field */
    blitzdb_bytes words[4]; /**< as text: minimum and maximum, or longitude, latitude, radius and unit */
    size_t word_count;      /**< the number of words, 2 or 4 */
} blitzdb_search_condition;

/** Flags for parsing a query text, combined with `|`. */
enum blitzdb_search_flags {
    BLITZDB_SEARCH_KEEP_STOP_WORDS = 1, /**< stop words are searched for too (NOSTOPWORDS) */
    BLITZDB_SEARCH_SHORT_ERRORS = 2,    /**< messages have the wording of FT.SEARCH, without added hints */
    BLITZDB_SEARCH_VERBATIM = 4,        /**< words are not stemmed (VERBATIM) */
};

/** How a query text is parsed. Zero selects the default of every field. */
typedef struct blitzdb_search_options {
    size_t struct_size;                         /**< sizeof(blitzdb_search_options) */
    const blitzdb_search_parameter *parameters; /**< the parameters, which need dialect 2 or later */
    size_t parameter_count;                     /**< the number of parameters */
    uint32_t dialect;                           /**< 1 to 4; default: 2, whereas that of FT.SEARCH is 1 */
    uint32_t flags;                             /**< ::blitzdb_search_flags */
    size_t *error_offset_out; /**< receives the byte offset of an error in the text; may be NULL */
    /** the fields that are searched for words that name no field (INFIELDS) */
    const char *const *text_fields;
    /** the number of text fields; default: all text fields without ::BLITZDB_FIELD_UNSORTED */
    size_t text_field_count;
    const blitzdb_search_condition *conditions; /**< further conditions that a key must meet */
    size_t condition_count;                     /**< the number of conditions */
    /** a declaration to use instead of looking up the index; may be NULL */
    const blitzdb_index *declaration;
} blitzdb_search_options;

/** Initializer for blitzdb_search_options. */
#define BLITZDB_SEARCH_OPTIONS_INIT BLITZDB_INIT(blitzdb_search_options)

/** A parsed query text. Copy `filter`, `near`, `near_field`, `nearest` and `breadth` into a ::blitzdb_query.
 */
typedef struct blitzdb_search {
    const blitzdb_filter *filter; /**< the filter; NULL selects all keys of the index */
    blitzdb_bytes near;           /**< the vector of KNN, or of a VECTOR_RANGE that yields its distance */
    const char *near_field;    /**< the field that `near` is compared with; NULL if the text has no vector */
    uint64_t nearest;          /**< the count of KNN; 0 if the text has no KNN clause */
    const char *distance_name; /**< the name that the text gives to the distance; NULL if it has no vector */
    uint32_t breadth;          /**< the EF_RUNTIME of the text; 0 if it has none */
} blitzdb_search;

/**
 * @brief Parses a query text and runs it, as blitzdb_query_execute() runs a filter.
 *
 * The query names the index, and gives the columns, the order and the limits. If it has a filter, a key has
 * to pass both that filter and the text. The text can give a name to a distance, such as `score` in
 * `*=>[KNN 3 @v $vector AS score]`. A column with that name as its field holds the distance. Unless the query
 * has another order, the keys that match the text's words best come first.
 *
 * @param[in] db a handle of the index's keyspace. A section needs the option `whole`.
 * @param[in] query the query; borrowed for the call. Its `error` also receives the errors in the text.
 * @param[in] text,text_size the query text.
 * @param[in] options the options, or NULL for the defaults.
 * @param[in] fn,user called for each row; with NULL the rows are only counted.
 * @retval BLITZDB_OK the query was run, also if there was no row.
 * @retval BLITZDB_INVALID the text has a syntax error, or an unknown field or parameter; or an argument is
 * NULL or out of range.
 * @retval BLITZDB_UNSUPPORTED the text uses a feature that BlitzDB does not have, such as `$slop`.
 * @retval BLITZDB_NOT_FOUND there is no such index.
 * @retval BLITZDB_TOO_LARGE the text exceeds the limits of this header, or the execution exceeds those of
 * `query`.
 * @retval BLITZDB_CANCELED, BLITZDB_NO_MEMORY as for blitzdb_query_execute().
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Threads
 * safe from any thread.
 * @par Complexity
 * that of blitzdb_search_parse() and of blitzdb_query_execute().
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_search_run(blitzdb *db, const blitzdb_query *query,
                                                                const char *text, size_t text_size,
                                                                const blitzdb_search_options *options,
                                                                blitzdb_row_fn fn, void *user);

/**
 * @brief Turns a query text into a filter.
 *
 * @param[in] db a handle of the index's keyspace.
 * @param[in] index the name of the index; it may be NULL if the options have a `declaration`.
 * @param[in] text,text_size the query text.
 * @param[in] options the options, or NULL for the defaults.
 * @param[out] search_out receives the parsed text, with its own copies of the text, the parameters and the
 * field names.
 * @param[out] error receives the reason for a failure and its offset; may be NULL.
 * @retval BLITZDB_OK the text was parsed.
 * @retval BLITZDB_INVALID the text has a syntax error, or an unknown field or parameter; or an argument is
 * NULL or out of range.
 * @retval BLITZDB_UNSUPPORTED the text uses a feature that BlitzDB does not have, such as `$slop`.
 * @retval BLITZDB_NOT_FOUND there is no such index.
 * @retval BLITZDB_TOO_LARGE the text exceeds the limits of this header.
 * @retval BLITZDB_NO_MEMORY try again later.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Ownership
 * release the result with blitzdb_search_destroy(), before or after the database is closed.
 * @par Threads
 * safe from any thread. Several threads may use one result at the same time.
 * @par Complexity
 * linear in the text; a field or parameter is searched for in a list each time the text names it.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_search_parse(blitzdb *db, const char *index,
                                                                  const char *text, size_t text_size,
                                                                  const blitzdb_search_options *options,
                                                                  blitzdb_search **search_out,
                                                                  blitzdb_error *error);

/**
 * @brief Releases a parsed query text and its filter.
 *
 * @param[in] search a result of blitzdb_search_parse(); NULL is allowed.
 * @par Threads
 * any thread, when no other thread uses `search`.
 * @par Complexity
 * linear in the text.
 * @since 0.1.2
 */
BLITZDB_API void blitzdb_search_destroy(blitzdb_search *search);

/** The first four bytes of a ::blitzdb_search_note. */
#define BLITZDB_SEARCH_NOTE_MAGIC "FT.1"

/**
 * The header of the `note` of an index that FT.CREATE has declared. The index's own stop words follow this
 * header, with a space after each. The server treats every index with such a note as if FT.CREATE had
 * declared it.
 */
typedef struct blitzdb_search_note {
    char magic[4];                           /**< ::BLITZDB_SEARCH_NOTE_MAGIC */
    uint8_t has_stop_words;                  /**< 0 if the index has the default stop words */
    uint8_t marks[BLITZDB_INDEX_FIELDS_MAX]; /**< options of each field that only FT.INFO reports */
} blitzdb_search_note;

/**
 * @brief Returns the words that are left out of the queries on an index.
 *
 * An index that FT.CREATE has declared has either its own stop words or the 33 default English ones. Any
 * other index has none.
 *
 * @param[in] index a declaration; NULL has no stop words.
 * @param[out] size_out the size of the result, which does not end with a zero byte; may be NULL.
 * @return the words, with a space after each; never NULL. They are valid as long as the declaration is.
 * @par Threads
 * safe from any thread.
 * @par Complexity
 * constant.
 * @since 0.1.2
 */
BLITZDB_API const char *blitzdb_search_stop_words(const blitzdb_index *index, size_t *size_out);

#ifdef __cplusplus
}
#endif

#endif
