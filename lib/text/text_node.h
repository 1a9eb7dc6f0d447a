/**
 * @file
 * @brief The reference-counted nodes of the two copy-on-write trees of a text index (documents.h,
 * postings.h).
 *
 * A node with several references never changes, so a thread that has retained a root can read the tree
 * without a lock. All other operations must be called by one thread at a time. The empty tree is NULL.
 */
#ifndef BZD_TEXT_NODE_H
#define BZD_TEXT_NODE_H

#include "base/alloc.h"
#include "base/bytes.h"

enum { BZD_TEXT_NODE_BITS = 6, BZD_TEXT_NODE_WIDTH = 1 << BZD_TEXT_NODE_BITS };

/** The header with which every node begins. */
struct bzd_text_node {
    uint32_t owners;
    uint16_t size;  /**< the size of the allocation */
    uint8_t count;  /**< the number of children, or a size that the leaf defines */
    uint8_t height; /**< 0 in a leaf */
};

/** The beginning of every inner node. */
struct bzd_text_branch {
    struct bzd_text_node head;
    struct bzd_text_node *children[BZD_TEXT_NODE_WIDTH];
};

/** The allocator of a text index, and its memory usage. */
struct bzd_text_memory {
    const blitzdb_env *env;
    uint64_t bytes; /**< the size of the current trees, without nodes that only read views still own */
};

static inline struct bzd_text_node **bzd_text_node_children(const struct bzd_text_node *node) {
    return ((struct bzd_text_branch *)(uintptr_t)node)->children;
}

/** Allocates a zeroed node with one reference. Returns NULL if there is no memory. */
void *bzd_text_node_create(struct bzd_text_memory *memory, size_t size, unsigned height);
/** Frees a node that has one reference, but not its children. */
void bzd_text_node_destroy(struct bzd_text_memory *memory, struct bzd_text_node *node);
/**
 * Changes the size of a node that has one reference. Returns false, and changes nothing, if there is no
 * memory.
 */
bool bzd_text_node_resize(struct bzd_text_memory *memory, struct bzd_text_node **link, size_t size);

bool bzd_text_node_copy(const struct bzd_text_memory *memory, struct bzd_text_node **link);

/**
 * Makes `link` the only reference to its node, by copying the node if it is shared. Returns false if there is
 * no memory.
 */
static inline bool bzd_text_node_own(const struct bzd_text_memory *memory, struct bzd_text_node **link) {
    return (*link)->owners == 1 || bzd_text_node_copy(memory, link);
}

static inline void bzd_text_node_retain(struct bzd_text_node *root) {
    if (root != NULL)
        root->owners++;
}

void bzd_text_node_release(struct bzd_text_node *root, const blitzdb_env *env);
/**
 * Frees the last few leaves of a tree whose nodes are not shared. Returns the root, or NULL if nothing is
 * left. The remaining tree can only be freed.
 */
struct bzd_text_node *bzd_text_node_free_step(struct bzd_text_node *root, const blitzdb_env *env);

#endif
