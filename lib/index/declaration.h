/**
 * @file
 * @brief Validates the declaration of an index, and encodes it as an attachment.
 *
 * The name of the attachment is `blitzdb.index.`, the stored keyspace (see store/keyspaces.h) as a varint
 * counted from `a`, and the name of the index. In the layout of its value, v is a varint, s is a varint
 * length and that many bytes, and t is like s but ends in a zero byte:
 *
 *     v version   v type   v prefixes   v fields   s note
 *     each prefix:   s bytes
 *     each field:    t name   t source, no bytes for none   v kind   v format   v offset   v size   v flags
 *                    v separator
 *     version 2:     v flags   t language   t filter   s weights, no bytes or a little-endian double a field
 *
 * A declaration has version 1 unless it uses something that release 0.1.1 does not know.
 */
#ifndef BZD_DECLARATION_H
#define BZD_DECLARATION_H

#include <blitzdb/index.h>

#include "types/record.h"

/** The declaration of an index. It is a single allocation, which includes everything it points to. */
struct bzd_declaration {
    blitzdb_index index;
    unsigned keyspace;        /**< the stored number of the keyspace */
    bool skips_existing;      /**< ::BLITZDB_INDEX_SKIP_EXISTING was set; `index.flags` is always 0 */
    struct bzd_record record; /**< the ATTACH record that stores the declaration */
    blitzdb_field fields[];
};

/** Returns the size in bytes of one component of a vector field. */
static inline uint32_t bzd_declaration_component_size(const blitzdb_field *field) {
    if ((field->flags & BLITZDB_FIELD_FLOAT64) != 0)
        return 8;
    return (field->flags & (BLITZDB_FIELD_FLOAT16 | BLITZDB_FIELD_BFLOAT16)) != 0 ? 2 : 4;
}

/** Validates a declaration. Returns INVALID, and sets the reason, if it is wrong. */
blitzdb_status bzd_declaration_check(const blitzdb_index *index, blitzdb_error *error);
/** Copies a valid declaration. The caller frees the copy with bzd_free(). It can return NO_MEMORY. */
blitzdb_status bzd_declaration_copy(const blitzdb_env *env, const blitzdb_index *index, unsigned keyspace,
                                    struct bzd_declaration **declaration_out);
/** Creates a declaration from an ATTACH record. Returns INVALID if this version cannot read the record as a
 * declaration. */
blitzdb_status bzd_declaration_decode(const blitzdb_env *env, const struct bzd_record *record,
                                      struct bzd_declaration **declaration_out);

/** Returns true if a key has one of the declared prefixes, or if there are none. */
bool bzd_declaration_has_key(const struct bzd_declaration *declaration, struct bzd_slice key);

#endif
