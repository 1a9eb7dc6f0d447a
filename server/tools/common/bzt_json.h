/**
 * @file
 * @brief Writes JSON strings, from which any program can recover the original bytes.
 */
#ifndef BLITZDB_TOOLS_JSON_H
#define BLITZDB_TOOLS_JSON_H

#include <stdio.h>

/**
 * Writes a quoted string in UTF-8. A byte that is not valid UTF-8, such as 0xFF, becomes the lone surrogate
 * \udcff, as in Python's "surrogateescape", so different inputs never give the same output.
 */
void bzt_json_text(FILE *out, const char *text, size_t size);

#endif
