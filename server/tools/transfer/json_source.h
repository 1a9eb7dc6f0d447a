/**
 * @file
 * @brief Reads JSON lines as `export` writes them.
 *
 * The reader is strict. It stops and reports the line number if a line is not such an object, or has an
 * unknown or repeated member. Members may be in any order and have blanks between them. Empty lines are
 * skipped.
 */
#ifndef BLITZDB_TRANSFER_JSON_SOURCE_H
#define BLITZDB_TRANSFER_JSON_SOURCE_H

#include "byte_buffer.h"
#include "entry_source.h"

/** Room for what is wrong with a line. */
enum { BZX_JSON_REASON_SIZE = 96 };

/** Returns the JSON name for the bytes of an element in a collection of this type. */
static inline const char *bzx_json_element_name(uint32_t type) {
    return type == BLITZDB_TYPE_HASH ? "field" : type == BLITZDB_TYPE_LIST ? "value" : "member";
}

/**
 * Decodes one line in place. Returns false, with the reason in `reason_out`, if the line is invalid. The
 * entry points into the line, or for a collection into `elements`.
 */
bool bzx_json_entry_decode(uint8_t *line, size_t size, struct bzx_packing *elements,
                           struct bzx_entry *entry_out, char reason_out[BZX_JSON_REASON_SIZE]);

/** A source that reads a path or "-". */
struct bzx_source *bzx_json_source_open(const char *path, struct bzx_tally *tally,
                                        struct bzx_failure *failure);

#endif
