/**
 * @file
 * @brief Reads JSON lines as `export` writes them.
 *
 * Strict: a line that is no such object, has another member, or one twice, ends the work with its number.
 * Members may stand in any order and with blanks between; empty lines are passed over.
 */
#ifndef BLITZDB_TRANSFER_JSON_SOURCE_H
#define BLITZDB_TRANSFER_JSON_SOURCE_H

#include "byte_buffer.h"
#include "entry_source.h"

/** Room for what is wrong with a line. */
enum { BZX_JSON_REASON_SIZE = 96 };

/** What the bytes of an element are called in a collection of this type. */
static inline const char *bzx_json_element_name(uint32_t type) {
    return type == BLITZDB_TYPE_HASH ? "field" : type == BLITZDB_TYPE_LIST ? "value" : "member";
}

/** Decodes one line in place; false: it is not one of ours, and `reason_out` says what is wrong. The entry's
 * bytes lie in the line, those of a collection in `elements`. */
bool bzx_json_entry_decode(uint8_t *line, size_t size, struct bzx_packing *elements,
                           struct bzx_entry *entry_out, char reason_out[BZX_JSON_REASON_SIZE]);

/** A source that reads a path or "-". */
struct bzx_source *bzx_json_source_open(const char *path, struct bzx_tally *tally,
                                        struct bzx_failure *failure);

#endif
