/**
 * @file
 * @brief Decodes a JSON line, as `export` writes it, into an entry.
 *
 * The decoder is strict: it refuses a line that is not such an object, or has an unknown or repeated member.
 * Members may be in any order and have blanks between them.
 */
#ifndef BLITZDB_TRANSFER_JSON_LINE_H
#define BLITZDB_TRANSFER_JSON_LINE_H

#include "entry.h"

/** The size of the message that says why a line is invalid. */
enum { BZX_JSON_REASON_SIZE = 96 };

/** Returns the JSON name for the value of a key that is not a string. */
static inline const char *bzx_json_type_name(uint32_t type) {
    return type == BLITZDB_TYPE_JSON ? "json" : blitzdb_type_name(type);
}

/** Returns the JSON name for the bytes of an element in a collection of this type. */
static inline const char *bzx_json_element_name(uint32_t type) {
    return type == BLITZDB_TYPE_HASH ? "field" : type == BLITZDB_TYPE_LIST ? "value" : "member";
}

/**
 * Decodes one line in place. Returns false, with the reason in `reason_out`, if the line is invalid. The
 * entry's key points into the line. Its value does so too for a string, and otherwise points into `elements`.
 */
bool bzx_json_entry_decode(uint8_t *line, size_t size, struct bzx_packing *elements,
                           struct bzx_entry *entry_out, char reason_out[BZX_JSON_REASON_SIZE]);

#endif
