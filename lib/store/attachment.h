/**
 * @file
 * @brief The attachments of a store: a short list, each kept as the record that makes it.
 *
 * The list changes under the write locks of all shards, and is read under any lock of one.
 */
#ifndef BZD_ATTACHMENT_H
#define BZD_ATTACHMENT_H

#include "types/record.h"

struct bzd_attachment {
    struct bzd_attachment *next;
    struct bzd_record record; /**< its key is the name */
    uint8_t bytes[];
};

/** A copy of an ATTACH record, for bzd_attachment_put() or bzd_free(). NULL: no memory. */
struct bzd_attachment *bzd_attachment_create(const blitzdb_env *env, const struct bzd_record *record);

/** Where the one with a name is, or would be, in a list. */
struct bzd_attachment **bzd_attachment_link(struct bzd_attachment **list, struct bzd_slice name);

/** Frees what a link points to, if anything. */
void bzd_attachment_drop(const blitzdb_env *env, struct bzd_attachment **link);

/** Gives it to a list in place of the one with its name; an empty one only removes that. */
void bzd_attachment_put(const blitzdb_env *env, struct bzd_attachment **list,
                        struct bzd_attachment *attachment);

#endif
