/**
 * @file
 * @brief The layout of the five kinds of blocks in a tree. They are never written to disk.
 *
 *     node   an inner node with up to 32 children, which are all nodes or all pages. For each child it has
 *            the lowest key, the item count, the memory and a lower bound of the deadlines.
 *     page   a leaf: | head | a tag for each item, if hashed | a size for each item | gap | items' bytes |
 *            A *tag* is the lowest byte of an item's hash. Some of the block's unused bytes may form a *gap*,
 *            whose first byte holds its size. It lets most of the page stay in place when an item changes.
 *     intset a root page that holds only integers, in a few bits each; see intset.h
 *     blob   one item that is too long for a page, or whose address must stay the same. In its place, the
 *            page has the size 255 and a *stub*, which holds the blob's reference and the item's size.
 *     alias  a small block that refers to a blob and overrides its first bytes, the *front*. It avoids
 *            copying the blob when the front changes its size, or changes while the blob is shared.
 *
 * Each block has a reference count. A block that has several owners is never changed.
 */
#ifndef BZD_LAYOUT_H
#define BZD_LAYOUT_H

#include "base/codec.h"
#include "memory/arena.h"

enum {
    BZD_NODE_CHILDREN = 32,
    BZD_PAGE_ITEMS = 128,
    BZD_BLOB_MARK = 255,
    BZD_STUB_SIZE = 6 + 4,
};

enum bzd_head_flags {
    BZD_IS_NODE = 1,
    BZD_HAS_TAGS = 2,
    BZD_HAS_BLOBS = 4,     /**< Some items may be blobs. */
    BZD_HAS_DEADLINES = 8, /**< at least one item has a deadline */
    BZD_IS_COMPACT = 16,   /**< set in all pages of a compact tree; see place.h */
    BZD_IS_ALIAS = 32,
    BZD_IS_INTSET = 64,
    BZD_HAS_GAP = 128,
};

/** The deadline of something that does not expire. */
#define BZD_NEVER INT64_MAX

/**
 * This bit is set beside the reference count of a node if a block below it may have other owners. A node gets
 * it when it is created and when its children get another owner. Only bzd_tree_owns_all() clears it.
 */
#define BZD_MAY_SHARE_BELOW (UINT32_C(1) << 31)

/** The header with which every block begins. */
struct bzd_head {
    _Atomic uint32_t owners; /**< the reference count, and ::BZD_MAY_SHARE_BELOW */
    uint8_t flags;
    uint8_t count; /**< the number of items or children */
    /**
     * In a page, the offset in `bytes` at which the last item ends. In a node, the levels of nodes below it.
     * In an intset, the number of integers. In a blob, its surplus (bzd_heap_alloc_blob()).
     */
    uint16_t size;
};

struct bzd_page {
    struct bzd_head head;
    uint16_t block_size;
    uint8_t bytes[];
};

/** An intset begins like a page that has one item without a tag. */
struct __attribute__((may_alias)) bzd_intset {
    struct bzd_head head;
    uint16_t block_size;
    uint8_t item_size;
    uint8_t width;   /**< the bits of each distance */
    uint8_t base[8]; /**< An integer is this base plus its distance, modulo 2^64. */
    uint8_t distances[];
};

static inline uint64_t bzd_intset_mask(const struct bzd_intset *set) {
    return UINT64_MAX >> (64 - set->width);
}

/** Returns the integer at a rank of an intset. */
static inline int64_t bzd_intset_at(const struct bzd_page *page, unsigned rank) {
    const struct bzd_intset *set = (const void *)page;
    const size_t bit = (size_t)rank * set->width;
    return (int64_t)(bzd_load_u64(set->base) +
                     (bzd_load_u64(set->distances + bit / 8) >> bit % 8 & bzd_intset_mask(set)));
}

static inline bool bzd_page_is_intset(const struct bzd_page *page) {
    return (page->head.flags & BZD_IS_INTSET) != 0;
}

enum { BZD_FRONT_SIZE = 12 };

/**
 * An alias represents an item that consists of the alias's `front`, followed by the rest of the blob that the
 * alias owns. The stub in the page holds the size of that item.
 */
struct bzd_alias {
    struct bzd_head head;
    uint8_t front[BZD_FRONT_SIZE];
    uint32_t blob_item_size;
    uint8_t blob_ref[6];
    uint8_t rest[sizeof(void *)]; /**< see bzd_blob_rest() */
};

/**
 * Given the address of an item in a blob or an alias, returns an address at which the bytes after the item's
 * front can be read, at their usual offsets. For a blob, that is `item` itself.
 */
static inline const uint8_t *bzd_blob_rest(const uint8_t *item) {
    const struct bzd_head *head = (const struct bzd_head *)(const void *)item - 1;
    if ((head->flags & BZD_IS_ALIAS) != 0)
        memcpy((void *)&item, ((const struct bzd_alias *)head)->rest, sizeof item);
    return item;
}

/** Returns the blob that an alias owns, or 0 if the block is itself a blob. */
static inline bzd_ref bzd_alias_blob(const struct bzd_head *head) {
    return (head->flags & BZD_IS_ALIAS) != 0 ? bzd_load_u48(((const struct bzd_alias *)head)->blob_ref) : 0;
}

/** The data that a node keeps about a child, apart from the fields that searches read. */
struct bzd_child {
    uint64_t bytes; /**< the memory of all its blocks */
    int64_t due_ms; /**< No deadline in the child is earlier than this. */
};

/**
 * An inner node. `keys` is followed by three more arrays with `capacity` elements: references, item counts
 * and ::bzd_child records. Only a root can have less than the full capacity, so that a tree of a few pages
 * stays small.
 */
struct bzd_node {
    struct bzd_head head;
    union {
        uint64_t items;       /**< the sum over all children */
        bzd_ref next_dropped; /**< links the node into the heap's list once it has no owner; see heap.h */
    };
    uint64_t bytes; /**< the memory of all children and of the node itself */
    int64_t due_ms;
    uint16_t capacity; /**< a power of two from 4 to ::BZD_NODE_CHILDREN */
    uint64_t keys[];   /**< Unused keys are `UINT64_MAX`, because searches read them too. */
};

/** The bytes that a search reads for each child of a node: a key, a reference and a count. */
enum { BZD_CHILD_SEARCHED = sizeof(uint64_t) + sizeof(bzd_ref) + sizeof(uint32_t) };

static inline size_t bzd_node_size(unsigned capacity) {
    return sizeof(struct bzd_node) + capacity * (BZD_CHILD_SEARCHED + sizeof(struct bzd_child));
}

static inline bzd_ref *bzd_node_refs(const struct bzd_node *node) {
    return (bzd_ref *)(uintptr_t)(node->keys + node->capacity);
}

/** Returns an array with the item count of each child. */
static inline uint32_t *bzd_node_counts(const struct bzd_node *node) {
    return (uint32_t *)(bzd_node_refs(node) + node->capacity);
}

static inline struct bzd_child *bzd_node_children(const struct bzd_node *node) {
    return (void *)(bzd_node_counts(node) + node->capacity);
}

/** Counts the keys below `key` among the three that follow `keys[0]` at intervals of `step`. */
static inline size_t bzd_count_below(const uint64_t *keys, size_t step, uint64_t key) {
    return (size_t)(keys[step] < key) + (keys[2 * step] < key) + (keys[3 * step] < key);
}

/**
 * Returns the last child whose key is below `key`, or the first child if there is none. The search has no
 * branch that depends on a key or on the number of children, and most of its loads can overlap.
 */
static inline unsigned bzd_node_last_below(const struct bzd_node *node, uint64_t key) {
    _Static_assert(BZD_NODE_CHILDREN == 32, "The search covers four groups of eight keys.");
    size_t slot = 0;
    if (node->capacity == 32)
        slot = 8 * bzd_count_below(node->keys, 8, key);
    else if (node->capacity == 16)
        slot = 8 * (size_t)(node->keys[8] < key);
    const uint64_t *group = node->keys + slot;
    if (node->capacity > 4)
        slot += (group[4] < key) + bzd_count_below(group + 4, 1, key);
    return (unsigned)(slot + bzd_count_below(group, 1, key));
}

static inline bool bzd_page_is_compact(const struct bzd_page *page) {
    return (page->head.flags & BZD_IS_COMPACT) != 0;
}

static inline const uint8_t *bzd_page_sizes(const struct bzd_page *page) {
    return page->bytes + ((page->head.flags & BZD_HAS_TAGS) != 0 ? page->head.count : 0);
}

static inline unsigned bzd_page_gap(const struct bzd_page *page) {
    return (page->head.flags & BZD_HAS_GAP) != 0 ? bzd_page_sizes(page)[page->head.count] : 0;
}

static inline const uint8_t *bzd_page_bodies(const struct bzd_page *page) {
    return bzd_page_sizes(page) + page->head.count + bzd_page_gap(page);
}

/** Returns the bytes that an item with this size byte takes in its page. */
static inline unsigned bzd_body_size(uint8_t size) {
    return size == BZD_BLOB_MARK ? BZD_STUB_SIZE : size;
}

/** Maps each of the eight size bytes in a word to 1 if it marks a blob, and to 0 otherwise. */
static inline uint64_t bzd_blob_marks(uint64_t sizes) {
    const uint64_t ones = UINT64_C(0x0101010101010101);
    /* The addition carries into the highest bit of a byte only if its other seven bits are set. */
    return (((sizes & 0x7F * ones) + ones) & sizes) >> 7 & ones;
}

/** Applies bzd_body_size() to each of the eight size bytes in a word. */
static inline uint64_t bzd_body_sizes(uint64_t sizes) {
    return sizes - bzd_blob_marks(sizes) * (BZD_BLOB_MARK - BZD_STUB_SIZE);
}

static inline bzd_ref bzd_stub_ref(const uint8_t *stub) {
    return bzd_load_u48(stub);
}

static inline size_t bzd_stub_size(const uint8_t *stub) {
    return bzd_load_u32(stub + 6);
}

#endif
