/**
 * @file
 * @brief The declaration of an index: what is valid, and the attachment that it is stored as.
 *
 * The attachment is named `blitzdb.index.`, a letter from `a` for the stored keyspace, and the index's name.
 * Its value (v = varint; s = a varint and so many bytes; t = the same, the last of them a zero):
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

/** One block of memory with all that it points to. */
struct bzd_declaration {
    blitzdb_index index;
    unsigned keyspace;        /**< as stored */
    struct bzd_record record; /**< that attaches it */
    blitzdb_field fields[];
};

/** Whether an attachment of this name is meant to be one. */
bool bzd_declaration_has_name(struct bzd_slice name);

/** INVALID, with the reason. */
blitzdb_status bzd_declaration_check(const blitzdb_index *index, blitzdb_error *error);
/** Copies a valid one, for bzd_free(). NO_MEMORY. */
blitzdb_status bzd_declaration_copy(const blitzdb_env *env, const blitzdb_index *index, unsigned keyspace,
                                    struct bzd_declaration **declaration_out);
/** The same from an ATTACH record. INVALID: it is none that this version knows. */
blitzdb_status bzd_declaration_decode(const blitzdb_env *env, const struct bzd_record *record,
                                      struct bzd_declaration **declaration_out);

#endif
