/**
 * @file
 * @brief Validates the declaration of an index, and encodes it as an attachment.
 *
 * The name of the attachment is `blitzdb.index.`, the stored keyspace as a varint counted from `a`, and the
 * name of the index. In the layout of its value, v is a varint, s is a varint length and that many bytes, and
 * t is like s but ends in a zero byte:
 *
 *     v version, 1   v type   v prefixes   v fields   s note
 *     each prefix:   s bytes
 *     each field:    t name   t source, no bytes for none   v kind   v format   v offset   v size   v flags
 *                    v separator
 */
#ifndef BZD_DECLARATION_H
#define BZD_DECLARATION_H

#include <blitzdb/index.h>

#include "types/record.h"

/** The declaration of an index. It is a single allocation, which includes everything it points to. */
struct bzd_declaration {
    blitzdb_index index;
    unsigned keyspace;        /**< the stored number of the keyspace */
    struct bzd_record record; /**< the ATTACH record that stores the declaration */
    blitzdb_field fields[];
};

/** Returns true if an attachment of this name is meant to be an index declaration. */
bool bzd_declaration_has_name(struct bzd_slice name);

/** Validates a declaration. Returns INVALID, and sets the reason, if it is wrong. */
blitzdb_status bzd_declaration_check(const blitzdb_index *index, blitzdb_error *error);
/** Copies a valid declaration; release the copy with bzd_free(). Can return NO_MEMORY. */
blitzdb_status bzd_declaration_copy(const blitzdb_env *env, const blitzdb_index *index, unsigned keyspace,
                                    struct bzd_declaration **declaration_out);
/** Creates a declaration from an ATTACH record. Returns INVALID if this version cannot read the record as a
 * declaration. */
blitzdb_status bzd_declaration_decode(const blitzdb_env *env, const struct bzd_record *record,
                                      struct bzd_declaration **declaration_out);

#endif
