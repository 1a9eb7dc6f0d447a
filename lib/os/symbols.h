/**
 * @file
 * @brief Loads the functions of an optional shared library.
 */
#ifndef BZD_SYMBOLS_H
#define BZD_SYMBOLS_H

#include <stdbool.h>

/**
 * Fills a structure of function pointers from a library, which then stays loaded. `names` has one name for
 * each pointer. Each name ends with a zero byte, and an empty name ends the list. Returns false if the
 * library or a function is missing.
 */
bool bzd_symbols_load(const char *library, const char *names, void *functions_out);

#endif
