#include "store/attachment.h"

#include <blitzdb/attachment.h>

#include "base/alloc.h"
#include "base/crc32c.h"

static struct bzd_slice copied_to(uint8_t *to, struct bzd_slice bytes) {
    if (bytes.size > 0)
        memcpy(to, bytes.data, bytes.size);
    return bzd_slice_of(to, bytes.size);
}

static struct bzd_attachment *create_with_room(const blitzdb_env *env, const struct bzd_record *record,
                                               size_t capacity) {
    struct bzd_attachment *made = bzd_alloc(env, sizeof *made + record->key.size + capacity);
    if (made == NULL)
        return NULL;
    made->record = *record;
    made->capacity = capacity;
    made->record.key = copied_to(made->bytes, record->key);
    made->record.value = copied_to(made->bytes + record->key.size, record->value);
    return made;
}

struct bzd_attachment *bzd_attachment_create(const blitzdb_env *env, const struct bzd_record *record) {
    return create_with_room(env, record, record->value.size);
}

/**
 * Returns the link of the tree that points to the attachment with this name, or else the NULL link at which
 * such an attachment would be inserted.
 */
static struct bzd_attachment **locate(struct bzd_attachments *all, struct bzd_slice name) {
    struct bzd_attachment **link = &all->root;
    for (uint32_t path = bzd_crc32c(0, name.data, name.size);
         *link != NULL && !bzd_slice_equal((*link)->record.key, name); path >>= 1)
        link = &(*link)->children[path & 1];
    return link;
}

const struct bzd_attachment *bzd_attachment_find(struct bzd_attachments *all, struct bzd_slice name) {
    return *locate(all, name);
}

/** Removes a node from the tree. Any leaf below the node shares its path, and can therefore take its place.
 */
static void remove_from_tree(struct bzd_attachment **link) {
    struct bzd_attachment *removed = *link, **leaf_link = link;
    while ((*leaf_link)->children[0] != NULL || (*leaf_link)->children[1] != NULL)
        leaf_link = &(*leaf_link)->children[(*leaf_link)->children[0] == NULL];
    struct bzd_attachment *leaf = *leaf_link;
    *leaf_link = NULL;
    if (leaf == removed)
        return;
    leaf->children[0] = removed->children[0];
    leaf->children[1] = removed->children[1];
    *link = leaf;
}

/** Makes two attachments neighbors in the list. NULL means an end of the list. */
static void join(struct bzd_attachments *all, struct bzd_attachment *previous, struct bzd_attachment *next) {
    *(previous != NULL ? &previous->next : &all->first) = next;
    *(next != NULL ? &next->previous : &all->last) = previous;
}

void bzd_attachment_put(const blitzdb_env *env, struct bzd_attachments *all,
                        struct bzd_attachment *attachment) {
    struct bzd_attachment **link = locate(all, attachment->record.key), *old = *link;
    static const char keep_expired[] = BLITZDB_ATTACHMENT_KEEP_EXPIRED;
    if (bzd_slice_equal(attachment->record.key, bzd_slice_of(keep_expired, sizeof keep_expired - 1)))
        all->keeps_expired = attachment->record.value.size > 0;
    if (attachment->record.value.size > 0) {
        attachment->children[0] = old != NULL ? old->children[0] : NULL;
        attachment->children[1] = old != NULL ? old->children[1] : NULL;
        *link = attachment;
        join(all, old != NULL ? old->previous : all->last, attachment);
        join(all, attachment, old != NULL ? old->next : NULL);
    } else {
        if (attachment != old)
            bzd_free(env, attachment);
        if (old == NULL)
            return;
        remove_from_tree(link);
        join(all, old->previous, old->next);
    }
    bzd_free(env, old);
}

blitzdb_status bzd_attachment_reserve_tail(const blitzdb_env *env, struct bzd_attachments *all,
                                           const struct bzd_record *tail,
                                           struct bzd_attachment **attachment_out) {
    struct bzd_attachment *attachment = *locate(all, tail->key);
    const size_t size = tail->number + tail->value.size;
    if (attachment == NULL || attachment->record.value.size < tail->number)
        return BLITZDB_OUT_OF_RANGE;
    if (size > attachment->capacity) {
        attachment = create_with_room(env, &attachment->record, size + size / 4);
        if (attachment == NULL)
            return BLITZDB_NO_MEMORY;
        bzd_attachment_put(env, all, attachment);
    }
    *attachment_out = attachment;
    return BLITZDB_OK;
}

void bzd_attachment_write_tail(struct bzd_attachment *attachment, const struct bzd_record *tail) {
    (void)copied_to(attachment->bytes + attachment->record.key.size + tail->number, tail->value);
    attachment->record.value.size = tail->number + tail->value.size;
}

void bzd_attachment_drop_all(const blitzdb_env *env, struct bzd_attachments *all) {
    for (struct bzd_attachment *at = all->first, *next; at != NULL; at = next) {
        next = at->next;
        bzd_free(env, at);
    }
    all->first = all->last = all->root = NULL;
    all->keeps_expired = false;
}
