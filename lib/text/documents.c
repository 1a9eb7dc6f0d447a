/** The table is a radix tree, which grows and shrinks at its end. */
#include "text/documents.h"

static struct bzd_text_node *create_node(struct bzd_text_memory *memory, unsigned height) {
    return bzd_text_node_create(
        memory, height > 0 ? sizeof(struct bzd_text_branch) : sizeof(struct bzd_document_page), height);
}

/** Adds a level above the root if the tree has no room for the page. */
static bool grow_root(struct bzd_text_node **root, struct bzd_text_memory *memory, uint32_t page) {
    if (*root != NULL && page >> (*root)->height * BZD_TEXT_NODE_BITS == 0)
        return true;
    struct bzd_text_node *above = create_node(memory, *root != NULL ? (*root)->height + 1u : 0);
    if (above == NULL)
        return false;
    if (*root != NULL)
        bzd_text_node_children(above)[above->count++] = *root;
    *root = above;
    return true;
}

/**
 * Returns a page that may be changed. It copies shared nodes on the way, and creates missing ones. Returns
 * NULL if there is no memory.
 */
static struct bzd_document_page *own_page(struct bzd_text_node **link, struct bzd_text_memory *memory,
                                          uint32_t page) {
    if (!grow_root(link, memory, page))
        return NULL;
    while (bzd_text_node_own(memory, link)) {
        struct bzd_text_node *node = *link;
        if (node->height == 0)
            return (struct bzd_document_page *)(void *)node;
        const unsigned below = node->height - 1u,
                       slot = (page >> below * BZD_TEXT_NODE_BITS) % BZD_TEXT_NODE_WIDTH;
        link = bzd_text_node_children(node) + slot;
        if (slot < node->count)
            continue;
        *link = create_node(memory, below);
        if (*link == NULL)
            break;
        node->count++;
    }
    return NULL;
}

static void advance_gap(struct bzd_documents *documents) {
    while (documents->gap < documents->end && bzd_documents_entry(documents, documents->gap) != NULL)
        documents->gap++;
}

bool bzd_documents_set(struct bzd_documents *documents, struct bzd_text_memory *memory, uint32_t number,
                       const uint8_t *entry, struct bzd_document_stats stats) {
    const unsigned slot = number % BZD_DOCUMENT_PAGE_SIZE;
    struct bzd_document_page *page =
        number < UINT32_MAX ? own_page(&documents->root, memory, number >> BZD_DOCUMENT_PAGE_BITS) : NULL;
    if (page == NULL)
        return false;
    if (page->entries[slot] != NULL)
        documents->length -= page->slots[slot].stats.length;
    else if (number == documents->end)
        documents->end++;
    else if (number < documents->gap)
        documents->first_free = page->slots[slot].next_free;
    page->entries[slot] = entry;
    if (entry != NULL) {
        page->slots[slot].stats = stats;
        documents->length += stats.length;
        advance_gap(documents);
    } else if (number < documents->gap) {
        page->slots[slot].next_free = documents->first_free;
        documents->first_free = number + 1;
    }
    return true;
}

/** Frees the last page of a subtree, whose path must not be shared. Returns true if `node` was freed too. */
static bool drop_last_page(struct bzd_text_node *node, struct bzd_text_memory *memory) {
    if (node->height > 0 &&
        (!drop_last_page(bzd_text_node_children(node)[node->count - 1], memory) || --node->count > 0))
        return false;
    bzd_text_node_destroy(memory, node);
    return true;
}

const uint8_t *bzd_documents_compact(struct bzd_documents *documents, struct bzd_text_memory *memory,
                                     uint64_t count, uint64_t words_max) {
    /*
     * Moving a document indexes its text again, so compaction starts only when less than an eighth of the
     * numbers are in use.
     */
    enum { SPARSE_SHARE = 8 };
    if (documents->gap == documents->end && count < documents->end / SPARSE_SHARE) {
        documents->gap = documents->first_free = 0;
        advance_gap(documents);
    }
    for (; documents->gap < documents->end; documents->end--) {
        const uint32_t last = documents->end - 1;
        const uint8_t *entry = bzd_documents_entry(documents, last);
        if (entry != NULL)
            return bzd_documents_stats(documents, last).length <= words_max ? entry : NULL;
        if (last % BZD_DOCUMENT_PAGE_SIZE != 0)
            continue;
        /* A step frees at most one page. If memory runs out, the next step tries again. */
        if (own_page(&documents->root, memory, last >> BZD_DOCUMENT_PAGE_BITS) != NULL) {
            (void)drop_last_page(documents->root, memory);
            documents->end--;
        }
        break;
    }
    return NULL;
}
