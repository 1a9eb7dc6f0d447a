/**
 * @file
 * @brief SUMMARIZE of FT.SEARCH, which cuts a text down to the fragments around its matching words.
 */
#ifndef BLITZDB_SERVER_SUMMARY_H
#define BLITZDB_SERVER_SUMMARY_H

#include "commands/command.h"

/**
 * The marks that the query must put before and after each matching word. Neither can occur in valid UTF-8.
 */
#define BZS_SUMMARY_OPEN "\xff\xfe"
#define BZS_SUMMARY_CLOSE "\xff\xfd"

/** The shape of a summary. */
struct bzs_summary {
    uint64_t fragments;         /**< the maximum number of fragments */
    uint64_t words;             /**< the maximum number of words in a fragment */
    struct bzs_slice separator; /**< follows each fragment */
};

/** Appends a marked text to `out`, with these two tags in place of the marks. */
void bzs_summary_put_tagged(struct bzs_reply *out, struct bzs_slice text, const struct bzs_slice tags[2]);

/**
 * Works like bzs_summary_put_tagged(), but appends only the first fragments that have a matching word. If the
 * text has no matching word, it appends the beginning of the text.
 */
void bzs_summary_put(struct bzs_reply *out, struct bzs_slice text, const struct bzs_slice tags[2],
                     const struct bzs_summary *summary);

#endif
