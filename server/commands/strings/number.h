/**
 * @file
 * @brief The arithmetic of INCRBYFLOAT and HINCRBYFLOAT.
 *
 * The library computes with 64 bits and writes the shortest text, where Redis computes with long double and
 * writes up to 17 decimals.
 */
#ifndef BLITZDB_SERVER_NUMBER_H
#define BLITZDB_SERVER_NUMBER_H

#include "commands/command.h"

/** Room for any long double written out with 17 decimals, and the longest number text that is read. */
enum { BZS_FLOAT_TEXT_SIZE = 5 * 1024 };

/** A sum as it is stored and answered. */
struct bzs_float_text {
    size_t size;
    char data[BZS_FLOAT_TEXT_SIZE];
};

/** Reads a number as strtold() does, but all of the text and nothing else, and no NaN. */
bool bzs_float_parse(const void *data, size_t size, long double *number_out);

/** Writes a sum; false: it is not finite, and the error reply has been written. */
bool bzs_float_format(struct bzs_call *call, long double sum, struct bzs_float_text *text_out);

#endif
