/**
 * @file
 * @brief A node of the tree of keys: sorted cells in one block, which has their common prefix once.
 *
 *     | head | where each cell begins, and where the last ends | prefix | rest of a key, link | ... | room |
 *
 * A link is the reference of a child; leaves have none. Of a long key the cell has the first ::BZD_KEY_INLINE
 * bytes and the reference of a blob with all, which counts its cells. Nothing here locks.
 */
#ifndef BZD_KEY_NODE_H
#define BZD_KEY_NODE_H

#include "pages/heap.h"

enum {
    BZD_KEY_CELLS = 128,
    BZD_KEY_INLINE = 160,
    BZD_KEY_STRIDE = 16, /**< so many bytes may be read from where any cell begins */
};

struct bzd_key_node {
    uint16_t block_size;
    uint16_t count;
    uint16_t link_size;
    uint16_t starts[]; /**< in the text behind them; the first is the size of the prefix */
};

/** A cell outside a node, with its prefix. */
struct bzd_key_cell {
    size_t size; /**< without the link that follows; above ::BZD_KEY_INLINE: the key is long */
    uint8_t bytes[BZD_KEY_INLINE + sizeof(bzd_ref) + BZD_KEY_STRIDE];
};

/** Some cells of a node. */
struct bzd_key_run {
    struct bzd_key_node *node;
    unsigned begin, end;
};

/** A place between keys: just before one, just behind it, or behind all that begin with it. */
struct bzd_key_gap {
    struct bzd_slice key;
    enum { BZD_GAP_BEFORE, BZD_GAP_AFTER, BZD_GAP_AFTER_ALL } side;
};

bool bzd_key_gap_precedes(const struct bzd_key_gap *gap, const struct bzd_key_gap *other);

/** NO_MEMORY. */
blitzdb_status bzd_key_cell_init(struct bzd_key_cell *cell, struct bzd_heap *heap, struct bzd_slice key);
/** Counts one cell more (1) or less (-1) for the blob, if there is one. */
void bzd_key_cell_count(const struct bzd_key_cell *cell, struct bzd_heap *heap, int change);
/** The whole key, in the cell or in its blob. */
struct bzd_slice bzd_key_cell_key(const struct bzd_key_cell *cell, const struct bzd_heap *heap);
/** How many of its first ::BZD_KEY_INLINE bytes it shares with these. */
size_t bzd_key_cell_shares(const struct bzd_key_cell *cell, const uint8_t *bytes, size_t size);

static inline uint8_t *bzd_key_node_text(struct bzd_key_node *node) {
    return (uint8_t *)&node->starts[node->count + 1];
}

static inline uint8_t *bzd_key_node_link(struct bzd_key_node *node, unsigned index) {
    return bzd_key_node_text(node) + node->starts[index + 1] - sizeof(bzd_ref);
}

/** The node that a link names. */
struct bzd_key_node *bzd_key_node_at(const struct bzd_heap *heap, const uint8_t *link);
void bzd_key_node_read(struct bzd_key_node *node, unsigned index, struct bzd_key_cell *cell_out);
/** The number of cells before a gap. */
unsigned bzd_key_node_rank(struct bzd_key_node *node, const struct bzd_heap *heap,
                           const struct bzd_key_gap *gap);

/** Makes an empty node; 0: no memory. */
bzd_ref bzd_key_node_create(struct bzd_heap *heap, bool is_leaf);
/** Makes one of two runs, the second of which may be zeroed, with room for a cell if one is `coming`. Blobs
 * are not counted. 0: no memory. */
bzd_ref bzd_key_node_pack(struct bzd_heap *heap, const struct bzd_key_run runs[2],
                          const struct bzd_key_cell *coming);
/** Frees the block alone. 0 is allowed. */
void bzd_key_node_free(struct bzd_heap *heap, bzd_ref ref);
/** Frees the one that a link names, and lets it name another. */
void bzd_key_node_replace(struct bzd_heap *heap, uint8_t *link, bzd_ref ref);

/** Puts a cell into a node that is not full, which may move. BLITZDB_NO_MEMORY changes nothing. */
blitzdb_status bzd_key_node_put(struct bzd_heap *heap, uint8_t *link, unsigned index,
                                const struct bzd_key_cell *cell);
/** Removes a cell, but not its child. */
void bzd_key_node_cut(struct bzd_key_node *node, struct bzd_heap *heap, unsigned index);

#endif
