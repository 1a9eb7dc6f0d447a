/**
 * @file
 * @brief Fast paths into hashes, for callers that read the same field of many hashes.
 */
#ifndef BZD_TYPE_HASH_H
#define BZD_TYPE_HASH_H

#include "base/prefetch.h"
#include "types/entry.h"
#include "types/type.h"

enum {
    BZD_HASH_LONG_FIELD = 0x7F,
    /** From this size on, the expiry of a field is changed without rewriting its value. */
    BZD_HASH_LARGE_VALUE = 256,
};

/** Makes the item for a field, without its hash. The item refers to `front` and to the field's bytes. */
void bzd_type_hash_item(const blitzdb_element *field, uint8_t front[BZD_FRONT_SIZE],
                        struct bzd_item *item_out);

/** Returns the root of a hash from the anchor (value.h) in its entry. */
static inline bzd_ref bzd_type_hash_root(const uint8_t *entry) {
    const bool is_plain = (entry[0] & ~BZD_ENTRY_KEYSPACE_MASK) == 1 << BZD_ENTRY_TYPE_SHIFT;
    const uint8_t *anchor =
        is_plain ? entry + BZD_ENTRY_SMALL_HEADER + 1 + entry[2] : bzd_entry_value(entry).data;
    return bzd_load_u48(anchor + 6);
}

/**
 * Prefetches the first two cache lines of a hash's root, which hold most of a small hash. Returns the root,
 * or NULL if the hash is empty because all its fields have expired.
 */
static inline __attribute__((always_inline)) const struct bzd_page *
bzd_type_hash_load(const struct bzd_heap *heap, const uint8_t *entry) {
    const bzd_ref ref = bzd_type_hash_root(entry);
    if (ref == 0)
        return NULL;
    const void *root = bzd_heap_at(heap, ref);
    bzd_prefetch(root);
    bzd_prefetch((const uint8_t *)root + 64);
    return root;
}

/**
 * Returns the value of a field, given its name and its bzd_heap_hash(). The result's `data` is NULL if the
 * field is absent or has expired at `now_ms`.
 */
struct bzd_slice bzd_type_hash_value(struct bzd_heap *heap, const uint8_t *entry, struct bzd_slice name,
                                     uint32_t hash, int64_t now_ms);

/**
 * Returns the first item whose one-byte tag matches `hash`, which is probably the wanted field. Returns an
 * empty slice if there is none, or if the root is not a leaf page. It does not read the contents of a blob.
 */
static inline struct bzd_slice bzd_type_hash_guess(const struct bzd_heap *heap, const struct bzd_page *root,
                                                   uint32_t hash) {
    if (root == NULL || (root->head.flags & BZD_IS_NODE) != 0)
        return bzd_slice_of(NULL, 0);
    const size_t count = root->head.count;
    const uint8_t *sizes = root->bytes + count, *body = bzd_page_bodies(root);
    for (size_t i = 0; i < count; body += bzd_body_size(sizes[i++]))
        if (root->bytes[i] == (uint8_t)hash)
            return bzd_cell_bytes(heap, body, sizes[i]);
    return bzd_slice_of(NULL, 0);
}

/**
 * Returns true if an item consists of a size byte, this name and a value. That is not so for a field with an
 * expiry or a long name.
 */
static inline bool bzd_type_hash_is_plain(struct bzd_slice item, struct bzd_slice name) {
    const uint8_t *bytes = item.data, *wanted = name.data;
    if (item.size == 0 || bytes[0] != name.size || name.size >= BZD_HASH_LONG_FIELD)
        return false;
    if (name.size - 4 <= 4)
        return bzd_load_u32(bytes + 1) == bzd_load_u32(wanted) &&
               bzd_load_u32(bytes + name.size - 3) == bzd_load_u32(wanted + name.size - 4);
    return bzd_slice_equal(bzd_slice_of(bytes + 1, name.size), name);
}

static inline struct bzd_slice bzd_type_hash_plain_value(struct bzd_slice item, struct bzd_slice name) {
    return bzd_slice_of((const uint8_t *)item.data + 1 + name.size, item.size - 1 - name.size);
}

#endif
