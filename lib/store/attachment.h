/**
 * @file
 * @brief The attachments of a store: a short list of named values, each stored as the record that creates it.
 *
 * The list changes under the write locks of all shards, and may be read under any lock of any shard.
 */
#ifndef BZD_ATTACHMENT_H
#define BZD_ATTACHMENT_H

#include "types/record.h"

struct bzd_attachment {
    struct bzd_attachment *next;
    struct bzd_record record; /**< Its key is the name of the attachment. */
    uint8_t bytes[];
};

/**
 * Copies an ATTACH record, or returns NULL if there is no memory. Pass the copy to bzd_attachment_put() or
 * bzd_free().
 */
struct bzd_attachment *bzd_attachment_create(const blitzdb_env *env, const struct bzd_record *record);

/** Returns the link to the attachment with this name, or the link at the end of the list. */
struct bzd_attachment **bzd_attachment_link(struct bzd_attachment **list, struct bzd_slice name);

/** Removes and frees the attachment that a link points to, if there is one. */
void bzd_attachment_drop(const blitzdb_env *env, struct bzd_attachment **link);

/**
 * Adds an attachment to a list, replacing any of the same name. An empty attachment only removes the old one.
 */
void bzd_attachment_put(const blitzdb_env *env, struct bzd_attachment **list,
                        struct bzd_attachment *attachment);

#endif
