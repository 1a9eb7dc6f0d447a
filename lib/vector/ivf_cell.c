#include "vector/ivf_cell.h"

#include <assert.h>

#include "base/alloc.h"

enum { LINE_SIZE = 64 };

/** Returns the size of a centre and the blocks for `capacity` points. */
static size_t content_size(size_t width, uint32_t capacity) {
    return width * sizeof(float) + capacity / BZD_CODE_SLOTS * bzd_code_block_size(width);
}

static size_t cell_size(size_t width, uint32_t capacity) {
    return sizeof(struct bzd_ivf_cell) + LINE_SIZE + content_size(width, capacity);
}

static struct bzd_ivf_cell *copy_cell(const struct bzd_ivf_cell *old, struct bzd_ivf_space *space,
                                      uint32_t capacity) {
    struct bzd_ivf_cell *cell = bzd_alloc(space->env, cell_size(space->width, capacity));
    if (cell == NULL)
        return NULL;
    const size_t kept = content_size(space->width, capacity < old->capacity ? capacity : old->capacity);
    uint8_t *content = (uint8_t *)(cell + 1) + (0 - (uintptr_t)(cell + 1)) % LINE_SIZE;
    *cell = *old;
    cell->owners = 1;
    cell->capacity = capacity;
    cell->centre = memcpy(content, old->centre, kept);
    memset(content + kept, 0, content_size(space->width, capacity) - kept);
    space->bytes += cell_size(space->width, capacity);
    return cell;
}

struct bzd_ivf_cell *bzd_ivf_cell_create(struct bzd_ivf_space *space, const float *centre) {
    return copy_cell(&(struct bzd_ivf_cell){.centre = (float *)centre}, space, 0);
}

void bzd_ivf_cell_release(struct bzd_ivf_cell *cell, const blitzdb_env *env) {
    if (cell != NULL && --cell->owners == 0)
        bzd_free(env, cell);
}

void bzd_ivf_cell_discard(struct bzd_ivf_cell *cell, struct bzd_ivf_space *space) {
    space->bytes -= cell != NULL ? cell_size(space->width, cell->capacity) : 0;
    bzd_ivf_cell_release(cell, space->env);
}

/** Makes sure that a cell is not shared, and has room for `count` points and at most one spare block. */
static bool make_writable(struct bzd_ivf_cell **cell, struct bzd_ivf_space *space, uint32_t count) {
    const uint32_t needed = (count + BZD_CODE_SLOTS - 1) / BZD_CODE_SLOTS * BZD_CODE_SLOTS;
    if ((*cell)->owners == 1 && (*cell)->capacity - needed <= BZD_CODE_SLOTS)
        return true;
    struct bzd_ivf_cell *copy = copy_cell(*cell, space, needed);
    if (copy == NULL)
        return false;
    bzd_ivf_cell_discard(*cell, space);
    *cell = copy;
    return true;
}

bool bzd_ivf_cell_add(struct bzd_ivf_cell **cell, struct bzd_ivf_space *space, const uint8_t *entry,
                      const float *point) {
    if (!make_writable(cell, space, (*cell)->count + 1))
        return false;
    struct bzd_code_block *block = bzd_ivf_cell_block(*cell, space->width, (*cell)->count);
    const unsigned slot = (*cell)->count++ % BZD_CODE_SLOTS;
    block->entries[slot] = entry;
    bzd_code_block_encode(block, slot, point, (*cell)->centre, space->width);
    (*cell)->added++;
    if (block->lengths[slot] > (*cell)->radius)
        (*cell)->radius = block->lengths[slot];
    return true;
}

/**
 * Returns the length of the longest residual in a cell. The search stops early at a residual that is as long
 * as the old radius, because none can be longer.
 */
static float longest_residual(const struct bzd_ivf_cell *cell, size_t width) {
    float longest = 0;
    for (uint32_t at = 0; at < cell->count && longest < cell->radius; at++) {
        const float length = bzd_ivf_cell_block(cell, width, at)->lengths[at % BZD_CODE_SLOTS];
        longest = length > longest ? length : longest;
    }
    return longest;
}

bool bzd_ivf_cell_replace(struct bzd_ivf_cell **cell, struct bzd_ivf_space *space, const uint8_t *entry,
                          const uint8_t *replacement) {
    if (!make_writable(cell, space, (*cell)->count))
        return false;
    const size_t width = space->width;
    const uint32_t last = (*cell)->count - 1;
    uint32_t at = last;
    for (; bzd_ivf_cell_entry(*cell, width, at) != entry; at--)
        assert(at > 0);
    struct bzd_code_block *block = bzd_ivf_cell_block(*cell, width, at);
    const bool was_longest = block->lengths[at % BZD_CODE_SLOTS] == (*cell)->radius;
    if (replacement != NULL)
        block->entries[at % BZD_CODE_SLOTS] = replacement;
    else if (at != last)
        bzd_code_block_copy(block, at % BZD_CODE_SLOTS, bzd_ivf_cell_block(*cell, width, last),
                            last % BZD_CODE_SLOTS, width);
    (*cell)->count -= replacement == NULL;
    if (was_longest)
        (*cell)->radius = longest_residual(*cell, width);
    return true;
}
