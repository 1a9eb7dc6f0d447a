/**
 * @file
 * @brief Evaluates a filter that looks for words in the inverted index, and scores its matches.
 *
 * The filter is evaluated for one range of document numbers at a time, so that its lists (hits.h) stay small.
 * An AND begins with its rarest part, and passes the result to the next part as candidates. Words are matched
 * and scored from postings alone. Entries are read only for phrases, and for predicates on other fields.
 */
#ifndef BZD_TEXT_SEARCH_H
#define BZD_TEXT_SEARCH_H

#include "query/index_scan.h"

/** Sets `execution->text` for a plan that has text. Returns false if the query has failed. */
bool bzd_text_search_begin(struct bzd_execution *execution, const struct bzd_plan *root);

/** Returns the score of a key that matches the query. */
double bzd_text_search_score(struct bzd_execution *execution, const uint8_t *entry);

#endif
