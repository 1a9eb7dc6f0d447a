/**
 * @file
 * @brief The regular expressions of `=~` in a path's filter.
 *
 * A pattern is compiled on the stack, and all of its alternatives advance over the text together (Ken
 * Thompson, "Regular expression search algorithm", 1968). A search therefore allocates nothing, and its cost
 * is at most the size of the pattern times the size of the text.
 *
 * Patterns and texts are UTF-8. The syntax has `.`, `[a-z]`, `[^a]`, `\d`, `\s`, `\w`, `\b` and their
 * negations, `^`, `$`, `|`, groups, `*`, `+`, `?`, `{m,n}`, and `(?i)` or `(?i:...)`. The named classes and
 * `(?i)` cover only ASCII and the letters of Latin-1, Greek and Cyrillic.
 */
#ifndef BZD_JSON_PATH_REGEX_H
#define BZD_JSON_PATH_REGEX_H

#include "base/bytes.h"

/** The limits of a pattern. A literal character takes one instruction, and `{m,n}` copies its operand. */
enum { BZD_JSON_REGEX_INSTRUCTIONS_MAX = 1024, BZD_JSON_REGEX_NESTING_MAX = 16 };

/**
 * Searches for a pattern anywhere in a text.
 * @param[in,out] work the steps that may still be taken; the search stops when this is negative
 * @retval BLITZDB_OK the pattern was found
 * @retval BLITZDB_NOT_FOUND it was not found, or the work was used up
 * @retval BLITZDB_INVALID the pattern is malformed, unsupported or too large
 */
blitzdb_status bzd_json_regex_search(struct bzd_slice pattern, struct bzd_slice text, int64_t *work);

#endif
