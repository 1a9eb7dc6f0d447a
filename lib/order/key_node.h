/**
 * @file
 * @brief A node of the tree of keys. It holds sorted cells in one block, and stores their common prefix once.
 *
 *     | head | where each cell begins, and where the last ends | prefix | rest of a key, link | ... | room |
 *
 * A *cell* holds a key without the common prefix, followed by a *link*, which is the reference to a child
 * node. The cells of leaves have no link. The cell of a long key holds the key's first ::BZD_KEY_INLINE
 * bytes, and a reference to a reference-counted blob with the whole key. These functions take no lock.
 */
#ifndef BZD_KEY_NODE_H
#define BZD_KEY_NODE_H

#include "pages/heap.h"

enum {
    BZD_KEY_CELLS = 128,
    BZD_KEY_INLINE = 160,
    BZD_KEY_STRIDE = 16, /**< This many bytes are readable from the start of any cell. */
};

struct bzd_key_node {
    uint16_t block_size;
    uint16_t count;
    uint16_t link_size;
    /**
     * The offsets of the cells in the bytes that follow this array. The first offset is also the size of the
     * prefix.
     */
    uint16_t starts[];
};

/** A cell that was copied out of a node, including its prefix. */
struct bzd_key_cell {
    size_t size; /**< The size without the link. It exceeds ::BZD_KEY_INLINE for a long key. */
    uint8_t bytes[BZD_KEY_INLINE + sizeof(bzd_ref) + BZD_KEY_STRIDE];
};

/** A range of cells in a node. */
struct bzd_key_run {
    struct bzd_key_node *node;
    unsigned begin, end;
};

/** A position between keys: just before a key, just after it, or after all keys that begin with it. */
struct bzd_key_bound {
    struct bzd_slice key;
    enum { BZD_KEY_BOUND_BEFORE, BZD_KEY_BOUND_AFTER, BZD_KEY_BOUND_AFTER_PREFIX } side;
};

bool bzd_key_bound_precedes(const struct bzd_key_bound *bound, const struct bzd_key_bound *other);

/** Makes a cell for a key, with a blob if the key is long. It may return NO_MEMORY. */
blitzdb_status bzd_key_cell_init(struct bzd_key_cell *cell, struct bzd_heap *heap, struct bzd_slice key);
/** Adds `change`, which is 1 or -1, to the reference count of the cell's blob, if it has one. */
void bzd_key_cell_count(const struct bzd_key_cell *cell, struct bzd_heap *heap, int change);
/**
 * Returns a key without its first `skipped` bytes. `bytes` and `size` describe the key's cell, also without
 * those bytes.
 */
struct bzd_slice bzd_key_rest(const struct bzd_heap *heap, const uint8_t *bytes, size_t size, size_t skipped);
/** Returns the whole key, which is in the cell or in its blob. */
struct bzd_slice bzd_key_cell_key(const struct bzd_key_cell *cell, const struct bzd_heap *heap);
/** Returns the length of the prefix that a cell shares with `bytes`, up to ::BZD_KEY_INLINE. */
size_t bzd_key_cell_shares(const struct bzd_key_cell *cell, const uint8_t *bytes, size_t size);

static inline uint8_t *bzd_key_node_text(struct bzd_key_node *node) {
    return (uint8_t *)&node->starts[node->count + 1];
}

static inline uint8_t *bzd_key_node_link(struct bzd_key_node *node, unsigned index) {
    return bzd_key_node_text(node) + node->starts[index + 1] - sizeof(bzd_ref);
}

/** Returns the node that a link refers to. */
struct bzd_key_node *bzd_key_node_at(const struct bzd_heap *heap, const uint8_t *link);
void bzd_key_node_read(struct bzd_key_node *node, unsigned index, struct bzd_key_cell *cell_out);
/** Returns the number of cells before a bound. */
unsigned bzd_key_node_rank(struct bzd_key_node *node, const struct bzd_heap *heap,
                           const struct bzd_key_bound *bound);

/** Creates an empty node. Returns 0 if there is no memory. */
bzd_ref bzd_key_node_create(struct bzd_heap *heap, bool is_leaf);
/**
 * Creates a node from two ranges of cells. The second range may be zeroed. If `new_cell` is not NULL, the
 * node also has room to insert that cell. The reference counts of blobs do not change. Returns 0 if there is
 * no memory.
 */
bzd_ref bzd_key_node_pack(struct bzd_heap *heap, const struct bzd_key_run runs[2],
                          const struct bzd_key_cell *new_cell);
/** Frees a node, but not its children or blobs. `ref` may be 0. */
void bzd_key_node_free(struct bzd_heap *heap, bzd_ref ref);
/** Frees the node that a link refers to, and points the link to `ref`. */
void bzd_key_node_replace(struct bzd_heap *heap, uint8_t *link, bzd_ref ref);

/**
 * Inserts a cell into a node that is not full, and may move the node. If it returns NO_MEMORY, nothing has
 * changed.
 */
blitzdb_status bzd_key_node_put(struct bzd_heap *heap, uint8_t *link, unsigned index,
                                const struct bzd_key_cell *cell);
/** Removes a cell, but not its child. */
void bzd_key_node_cut(struct bzd_key_node *node, struct bzd_heap *heap, unsigned index);

#endif
