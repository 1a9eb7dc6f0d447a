/**
 * @file
 * @brief Writes a reply as JSON, from which any program can recover the original bytes.
 *
 * Maps become objects, sets and pushes become arrays, integers and big numbers become numbers, and errors
 * become {"error": text}. Doubles that JSON cannot represent become strings ("inf", "-inf", "nan").
 */
#ifndef BLITZDB_CLI_JSON_H
#define BLITZDB_CLI_JSON_H

#include <stdio.h>

#include "bzt_reply.h"

/** Writes the reply in one line, without a line end. */
void cli_json(FILE *out, const struct bzt_reply *reply);

#endif
