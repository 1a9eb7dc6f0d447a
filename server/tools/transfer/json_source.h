/**
 * @file
 * @brief Reads JSON lines as `export` writes them.
 *
 * The reader skips empty lines. It stops at a line that json_line.h refuses, and reports its number.
 */
#ifndef BLITZDB_TRANSFER_JSON_SOURCE_H
#define BLITZDB_TRANSFER_JSON_SOURCE_H

#include "entry_source.h"
#include "json_line.h"

/** A source that reads a path or "-". */
struct bzx_source *bzx_json_source_open(const char *path, struct bzx_tally *tally,
                                        struct bzx_failure *failure);

#endif
