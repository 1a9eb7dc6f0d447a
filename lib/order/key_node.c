#include "order/key_node.h"

struct key_blob {
    uint32_t cells;
    uint32_t size;
    uint8_t bytes[];
};

_Static_assert(2 * BZD_KEY_CELLS * sizeof(struct bzd_key_cell) <= UINT16_MAX, "sizes in a node have 16 bits");

/** Returns the length of the common prefix. It is usually a few bytes, for which memcmp() would be slower. */
static inline size_t equal_bytes(const uint8_t *a, const uint8_t *b, size_t size) {
    size_t at = 0;
    while (at + 8 <= size && bzd_load_u64(a + at) == bzd_load_u64(b + at))
        at += 8;
    while (at < size && a[at] == b[at])
        at++;
    return at;
}

bool bzd_key_bound_precedes(const struct bzd_key_bound *bound, const struct bzd_key_bound *other) {
    const uint8_t *a = bound->key.data, *b = other->key.data;
    size_t size = bound->key.size < other->key.size ? bound->key.size : other->key.size;
    size_t at = equal_bytes(a, b, size);
    if (at < size)
        return a[at] < b[at];
    if (bound->key.size == other->key.size)
        return bound->side < other->side;
    return size == bound->key.size ? bound->side != BZD_KEY_BOUND_AFTER_PREFIX
                                   : other->side == BZD_KEY_BOUND_AFTER_PREFIX;
}

blitzdb_status bzd_key_cell_init(struct bzd_key_cell *cell, struct bzd_heap *heap, struct bzd_slice key) {
    if (bzd_copy_value(key, cell->bytes, BZD_KEY_INLINE, &cell->size) == BLITZDB_OK)
        return BLITZDB_OK;
    bzd_ref ref;
    struct key_blob *blob = bzd_heap_alloc(heap, 0, sizeof *blob + key.size, &ref);
    if (blob == NULL)
        return BLITZDB_NO_MEMORY;
    blob->cells = 1;
    blob->size = (uint32_t)key.size;
    memcpy(blob->bytes, key.data, key.size);
    bzd_put_u64(cell->bytes + BZD_KEY_INLINE, ref);
    cell->size = BZD_KEY_INLINE + sizeof ref;
    return BLITZDB_OK;
}

void bzd_key_cell_count(const struct bzd_key_cell *cell, struct bzd_heap *heap, int change) {
    if (cell->size <= BZD_KEY_INLINE)
        return;
    bzd_ref ref = bzd_load_u64(cell->bytes + BZD_KEY_INLINE);
    struct key_blob *blob = bzd_heap_at(heap, ref);
    blob->cells += (uint32_t)change;
    if (blob->cells == 0)
        bzd_heap_free(heap, ref, sizeof *blob + blob->size);
}

struct bzd_slice bzd_key_rest(const struct bzd_heap *heap, const uint8_t *bytes, size_t size,
                              size_t skipped) {
    if (skipped + size <= BZD_KEY_INLINE)
        return bzd_slice_of(bytes, size);
    const struct key_blob *blob = bzd_heap_at(heap, bzd_load_u64(bytes + size - sizeof(bzd_ref)));
    return bzd_slice_of(blob->bytes + skipped, blob->size - skipped);
}

struct bzd_slice bzd_key_cell_key(const struct bzd_key_cell *cell, const struct bzd_heap *heap) {
    return bzd_key_rest(heap, cell->bytes, cell->size, 0);
}

size_t bzd_key_cell_shares(const struct bzd_key_cell *cell, const uint8_t *bytes, size_t size) {
    size_t own = cell->size < BZD_KEY_INLINE ? cell->size : BZD_KEY_INLINE;
    return equal_bytes(cell->bytes, bytes, size < own ? size : own);
}

struct bzd_key_node *bzd_key_node_at(const struct bzd_heap *heap, const uint8_t *link) {
    return bzd_heap_at(heap, bzd_load_u64(link));
}

void bzd_key_node_read(struct bzd_key_node *node, unsigned index, struct bzd_key_cell *cell_out) {
    const uint8_t *text = bzd_key_node_text(node);
    size_t prefix = node->starts[0], size = (size_t)node->starts[index + 1] - node->starts[index];
    memcpy(cell_out->bytes, text, prefix);
    memcpy(cell_out->bytes + prefix, text + node->starts[index], size);
    cell_out->size = prefix + size - node->link_size;
}

/** Returns the first eight bytes as a number that sorts like them. Missing bytes count as zeros. */
static inline uint64_t word_of_cell(const uint8_t *bytes, size_t size) {
    const uint64_t missing = size < 8 ? UINT64_MAX >> 8 * size : 0;
    return __builtin_bswap64(bzd_load_u64(bytes)) & ~missing;
}

/** Returns the same number for a bound. Missing bytes count as 0xFF if the bound is after a whole prefix. */
static uint64_t word_of_bound(const struct bzd_key_bound *bound) {
    const uint8_t *bytes = bound->key.data;
    const uint8_t filler = bound->side == BZD_KEY_BOUND_AFTER_PREFIX ? UINT8_MAX : 0;
    uint64_t word = 0;
    for (size_t i = 0; i < 8; i++)
        word = word << 8 | (i < bound->key.size ? bytes[i] : filler);
    return word;
}

unsigned bzd_key_node_rank(struct bzd_key_node *node, const struct bzd_heap *heap,
                           const struct bzd_key_bound *bound) {
    const uint8_t *text = bzd_key_node_text(node), *wanted = bound->key.data;
    size_t prefix = node->starts[0];
    struct bzd_key_bound before = {{text, prefix}, BZD_KEY_BOUND_BEFORE};
    if (bound->key.size < prefix || equal_bytes(text, wanted, prefix) < prefix)
        return bzd_key_bound_precedes(&before, bound) ? node->count : 0;
    const struct bzd_key_bound rest = {{wanted + prefix, bound->key.size - prefix}, bound->side};
    /*
     * The eight bytes after the prefix decide most steps, without a branch that could be mispredicted. If the
     * prefix is very long, they may include the reference to a blob, so whole keys are compared.
     */
    const bool compares_words = prefix + 8 <= BZD_KEY_INLINE;
    const uint64_t wanted_word = word_of_bound(&rest);
    unsigned low = 0;
    for (unsigned high = node->count; low < high;) {
        const unsigned middle = (low + high) / 2;
        const size_t start = node->starts[middle], size = node->starts[middle + 1] - start - node->link_size;
        const uint64_t word = word_of_cell(text + start, size);
        bool precedes = word < wanted_word;
        if (__builtin_expect(word == wanted_word || !compares_words, 0)) {
            before.key = bzd_key_rest(heap, text + start, size, prefix);
            precedes = bzd_key_bound_precedes(&before, &rest);
        }
        const unsigned mask = 0 - (unsigned)precedes;
        low += (middle + 1 - low) & mask;
        high = middle + ((high - middle) & mask);
    }
    return low;
}

static size_t key_node_size(size_t count, size_t text_size) {
    return sizeof(struct bzd_key_node) + (count + 1) * sizeof(uint16_t) + text_size + BZD_KEY_STRIDE;
}

/**
 * Allocates an empty node with room to grow, and rounds its size up to a multiple of 128 bytes. Returns 0 if
 * there is no memory.
 */
static bzd_ref alloc_key_node(struct bzd_heap *heap, size_t size, size_t link_size) {
    bzd_ref ref;
    size = ((size + size / 8) | 127) + 1;
    void *block = bzd_heap_alloc(heap, 0, size, &ref);
    if (block == NULL)
        return 0;
    struct bzd_key_node *node = memset(block, 0, key_node_size(0, 0));
    node->block_size = (uint16_t)size;
    node->link_size = (uint16_t)link_size;
    return ref;
}

bzd_ref bzd_key_node_create(struct bzd_heap *heap, bool is_leaf) {
    return alloc_key_node(heap, 0, is_leaf ? 0 : sizeof(bzd_ref));
}

/** Reads the cell at `index` in the concatenation of two ranges of cells. */
static void read_of_runs(const struct bzd_key_run *run, unsigned index, struct bzd_key_cell *cell_out) {
    if (index >= run->end - run->begin) {
        index -= run->end - run->begin;
        run++;
    }
    bzd_key_node_read(run->node, run->begin + index, cell_out);
}

/** Returns the total size of a range of cells, counting the prefix once for each cell. */
static size_t key_run_size(const struct bzd_key_run *run) {
    if (run->node == NULL)
        return 0;
    const uint16_t *starts = run->node->starts;
    return (size_t)(run->end - run->begin) * starts[0] + starts[run->end] - starts[run->begin];
}

bzd_ref bzd_key_node_pack(struct bzd_heap *heap, const struct bzd_key_run runs[2],
                          const struct bzd_key_cell *new_cell) {
    unsigned count = runs[0].end - runs[0].begin + runs[1].end - runs[1].begin;
    size_t prefix = 0, link_size = runs->node->link_size;
    size_t size = key_run_size(&runs[0]) + key_run_size(&runs[1]);
    struct bzd_key_cell cell = {0}, last;
    if (count > 0) {
        read_of_runs(runs, 0, &cell);
        read_of_runs(runs, count - 1, &last);
        prefix = bzd_key_cell_shares(&cell, last.bytes, last.size);
    }
    if (new_cell != NULL) {
        prefix = bzd_key_cell_shares(new_cell, cell.bytes, prefix);
        size += new_cell->size + link_size - prefix;
    }
    bzd_ref ref = alloc_key_node(heap, key_node_size(count + 1, prefix + size - count * prefix), link_size);
    if (ref == 0)
        return 0;
    struct bzd_key_node *node = bzd_heap_at(heap, ref);
    node->count = (uint16_t)count;
    node->starts[0] = (uint16_t)prefix;
    uint8_t *text = memcpy(bzd_key_node_text(node), cell.bytes, prefix);
    for (unsigned i = 0; i < count; i++) {
        read_of_runs(runs, i, &cell);
        size = cell.size + link_size - prefix;
        memcpy(text + node->starts[i], cell.bytes + prefix, size);
        node->starts[i + 1] = (uint16_t)(node->starts[i] + size);
    }
    return ref;
}

void bzd_key_node_free(struct bzd_heap *heap, bzd_ref ref) {
    if (ref != 0)
        bzd_heap_free(heap, ref, ((const struct bzd_key_node *)bzd_heap_at(heap, ref))->block_size);
}

void bzd_key_node_replace(struct bzd_heap *heap, uint8_t *link, bzd_ref ref) {
    bzd_key_node_free(heap, bzd_load_u64(link));
    bzd_put_u64(link, ref);
}

static bool takes_cell(struct bzd_key_node *node, const struct bzd_key_cell *cell) {
    size_t prefix = node->starts[0], size = cell->size + node->link_size - prefix;
    return bzd_key_cell_shares(cell, bzd_key_node_text(node), prefix) == prefix &&
           key_node_size(node->count + 1u, node->starts[node->count] + size) <= node->block_size;
}

blitzdb_status bzd_key_node_put(struct bzd_heap *heap, uint8_t *link, unsigned index,
                                const struct bzd_key_cell *cell) {
    struct bzd_key_node *node = bzd_key_node_at(heap, link);
    if (!takes_cell(node, cell)) {
        bzd_ref ref = bzd_key_node_pack(heap, (struct bzd_key_run[2]){{node, 0, node->count}}, cell);
        if (ref == 0)
            return BLITZDB_NO_MEMORY;
        bzd_key_node_replace(heap, link, ref);
        node = bzd_key_node_at(heap, link);
    }
    uint8_t *old = bzd_key_node_text(node), *text = old + sizeof *node->starts;
    size_t start = node->starts[index], size = cell->size + node->link_size - node->starts[0];
    memmove(text + start + size, old + start, node->starts[node->count] - start);
    memmove(text, old, start);
    memcpy(text + start, cell->bytes + node->starts[0], size);
    for (size_t i = ++node->count; i > index; i--)
        node->starts[i] = (uint16_t)(node->starts[i - 1] + size);
    bzd_key_cell_count(cell, heap, 1);
    return BLITZDB_OK;
}

void bzd_key_node_cut(struct bzd_key_node *node, struct bzd_heap *heap, unsigned index) {
    struct bzd_key_cell cell;
    bzd_key_node_read(node, index, &cell);
    bzd_key_cell_count(&cell, heap, -1);
    uint8_t *old = bzd_key_node_text(node), *text = old - sizeof *node->starts;
    size_t start = node->starts[index], size = node->starts[index + 1] - start, count = --node->count;
    for (size_t i = index; i <= count; i++)
        node->starts[i] = (uint16_t)(node->starts[i + 1] - size);
    memmove(text, old, start);
    memmove(text + start, old + start + size, node->starts[count] - start);
}
