/**
 * @file
 * @brief The names that version 0.1.1 used for the contents of query.h. They remain supported.
 *
 * New programs should include query.h instead. Unless a function says otherwise, any thread may call it.
 */
#ifndef BLITZDB_QUESTION_H
#define BLITZDB_QUESTION_H

#include <blitzdb/query.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The former name of ::blitzdb_query. */
typedef blitzdb_query blitzdb_question;

/** The former name of ::BLITZDB_QUERY_INIT. */
#define BLITZDB_QUESTION_INIT BLITZDB_QUERY_INIT

/** The former name of ::blitzdb_query_flags. */
enum blitzdb_question_flags {
    BLITZDB_QUESTION_WHOLE_HASH = BLITZDB_QUERY_WHOLE_HASH, /**< see ::BLITZDB_QUERY_WHOLE_HASH */
};

/**
 * @brief The former name of blitzdb_query_execute().
 * @copydetails blitzdb_query_execute
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_ask(blitzdb *db, const blitzdb_query *query,
                                                         blitzdb_row_fn fn, void *user);

#ifdef __cplusplus
}
#endif

#endif
