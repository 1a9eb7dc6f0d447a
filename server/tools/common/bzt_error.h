/**
 * @file
 * @brief The reason why something failed, as a sentence for the user: what was tried, where, and what to do.
 *
 * The caller owns it; a function that fails fills it, one that does not leaves it alone. NULL is allowed.
 */
#ifndef BLITZDB_TOOLS_ERROR_H
#define BLITZDB_TOOLS_ERROR_H

#include <stdbool.h>

/** One sentence without a newline. */
struct bzt_error {
    char text[512];
};

/**
 * Sets the text of an error, truncated if necessary. Always returns false, so that a failing caller can
 * return its result.
 */
bool bzt_error_set(struct bzt_error *error, const char *format, ...) __attribute__((format(printf, 2, 3)));

/** Appends to the text of an error that has been set. */
void bzt_error_add(struct bzt_error *error, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
