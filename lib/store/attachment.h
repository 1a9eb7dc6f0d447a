/**
 * @file
 * @brief The attachments of a store: named values, each stored as the record that creates it.
 *
 * The attachments form a list in the order of their creation. They also form a digital search tree (Knuth,
 * volume 3, section 6.3), in which the bits of a name's checksum choose the path. Unlike a hash table, the
 * tree never has to allocate.
 *
 * The attachments change under the write locks of all shards, and may be read under any lock of any shard.
 */
#ifndef BZD_ATTACHMENT_H
#define BZD_ATTACHMENT_H

#include "types/record.h"

struct bzd_attachment {
    struct bzd_attachment *next, *previous, *children[2];
    struct bzd_record record; /**< Its key is the name of the attachment. */
    size_t capacity;          /**< the room for the value */
    uint8_t bytes[];
};

/** A zeroed set is empty. */
struct bzd_attachments {
    struct bzd_attachment *first, *last, *root;
    /** True if ::BLITZDB_ATTACHMENT_KEEP_EXPIRED is among the attachments. It may be read without a lock. */
    _Atomic bool keeps_expired;
};

/**
 * Copies an ATTACH record, or returns NULL if there is no memory. Pass the copy to bzd_attachment_put() or
 * bzd_free().
 */
struct bzd_attachment *bzd_attachment_create(const blitzdb_env *env, const struct bzd_record *record);

/** Returns the attachment with this name, or NULL. */
const struct bzd_attachment *bzd_attachment_find(struct bzd_attachments *all, struct bzd_slice name);

/**
 * Adds an attachment, replacing any of the same name. An empty attachment only removes the old one. To remove
 * an attachment without allocating, empty its value and pass the attachment itself.
 */
void bzd_attachment_put(const blitzdb_env *env, struct bzd_attachments *all,
                        struct bzd_attachment *attachment);

/**
 * Finds the attachment whose end an ATTACH_TAIL record replaces, and makes room for the record's bytes.
 * Returns OUT_OF_RANGE if the attachment is missing or shorter than the record's offset. It may return
 * NO_MEMORY.
 */
blitzdb_status bzd_attachment_reserve_tail(const blitzdb_env *env, struct bzd_attachments *all,
                                           const struct bzd_record *tail,
                                           struct bzd_attachment **attachment_out);
/** Applies an ATTACH_TAIL record for which room was reserved. */
void bzd_attachment_write_tail(struct bzd_attachment *attachment, const struct bzd_record *tail);

/** Removes and frees all attachments. */
void bzd_attachment_drop_all(const blitzdb_env *env, struct bzd_attachments *all);

#endif
