/**
 * @file
 * @brief A query before and after it is read, and its limits.
 */
#ifndef BLITZDB_SERVER_QUERY_H
#define BLITZDB_SERVER_QUERY_H

#include <blitzdb/question.h>

#include "search/pile.h"

enum {
    BZS_QUERY_SIZE_MAX = 1 << 20, /**< bytes of the text, and of parameters each time they are used */
    BZS_QUERY_STEPS_MAX = 16384,  /**< tests, and the fields, parameters and stop words that are named */
    BZS_QUERY_DEPTH_MAX = 60,     /**< of the filter, and of parentheses */
    BZS_QUERY_ERROR_SIZE = 256,
};

/** The format of the error for what the server does not have. */
#define BZS_QUERY_LACKS "ERR %.*s is not supported by this server"

/** FILTER or GEOFILTER: a condition beside the text. */
struct bzs_query_restriction {
    const struct bzs_query_restriction *next;
    const struct bzs_slice *words; /**< a field, and the two or four that would stand in brackets */
    bool is_circle;
};

/** A text, and what gives it its meaning. */
struct bzs_query_source {
    struct bzs_slice text;
    const blitzdb_index *index;
    const struct bzs_slice *params; /**< names and values in turn */
    size_t param_count;             /**< of both together */
    int dialect;                    /**< 1 to 4 */
    uint64_t passed_over;           /**< a bit a field: words without a field are not looked for there */
    bool keeps_stop_words;
    const struct bzs_query_restriction *restrictions;
};

/** What a text asks; it points into its source and into the pile. */
struct bzs_query {
    const blitzdb_filter *filter; /**< NULL: every key */
    blitzdb_bytes near;           /**< the vector of KNN, or of a VECTOR_RANGE that yields its distance */
    const char *near_field;       /**< NULL: there is no such vector */
    const char *distance_name;    /**< by which the command knows the distance from it; NULL likewise */
    uint64_t nearest;             /**< of KNN; 0: there is none */
    char error[BZS_QUERY_ERROR_SIZE];
};

#endif
