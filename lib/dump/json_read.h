/**
 * @file
 * @brief Reads a JSON document in RDB, as the JSON modules of Redis and Valkey write it.
 *
 * The value of a module consists of a type identifier and a series of items. Each item is preceded by an
 * opcode, and the opcode 0 ends the series. The identifier and the opcodes are encoded as RDB lengths. The
 * low 10 bits of the identifier are a version:
 *
 *     2   a string with the text; a number; two more strings unless that number is 0
 *     3   a string with the text
 *     4   a string with the document in CBOR (RFC 8949), which may have typed arrays (RFC 8746)
 *     5   the same after a zero byte; any other first byte means that the document needs a dictionary
 *
 * BlitzDB writes version 3, because every version of these modules since 2021 loads it.
 */
#ifndef BZD_RDB_JSON_READ_H
#define BZD_RDB_JSON_READ_H

#include "dump/cursor.h"

/**
 * Returns the text of the document at the cursor, without validating it as JSON. The text points into the
 * input, `scratch` or `spare`. The cursor fails with VERSION if the value has another type or cannot be
 * converted.
 */
struct bzd_slice bzd_rdb_json_read(struct bzd_rdb_cursor *from, struct bzd_rdb_scratch *scratch,
                                   struct bzd_rdb_scratch *spare);

#endif
