#include "table/table_places.h"

#include "base/alloc.h"
#include "base/invariant.h"
#include "os/mapping.h"

enum {
    LINE_SIZE = 64,
    PAGE_SIZE_MIN = 4096,
    SLABS_MIN = 1, /* Most tables of small keyspaces need only one slab (see table_places.h). */
};

_Static_assert(64 * BZD_PLACES_LARGE <= BZD_LEND_MAX, "the largest slab can be lent");

void bzd_places_init(struct bzd_places *places, const blitzdb_env *env, struct bzd_arena *arena,
                     uint32_t place_size) {
    memset(places, 0, sizeof *places);
    places->env = env;
    places->arena = arena;
    places->place_size = place_size;
    places->page_size = (uint32_t)bzd_page_size();
}

static size_t slab_size(const struct bzd_places *places, uint32_t slab) {
    uint32_t count = bzd_places_slab_begin(slab + 1) - bzd_places_slab_begin(slab);
    return (size_t)count * places->place_size;
}

static bool is_lent(size_t size) {
    return size >= BZD_LEND_MIN;
}

/**
 * Returns true if the pages of a slab are added to the memory usage one at a time, as they come into use.
 * This requires that the slab consists of whole pages.
 */
static bool is_paged(const struct bzd_places *places, size_t size) {
    return is_lent(size) && places->page_size <= BZD_LEND_MIN;
}

/**
 * Returns true if a slab is a mapping of its own. An allocator would keep blocks of this size in its pool
 * forever after a table has shrunk, and there are few such slabs.
 */
static bool is_mapped(const struct bzd_places *places, size_t size) {
    return !is_lent(size) && size >= places->page_size;
}

/** Returns how many bytes of a slab are added to the memory usage as soon as the slab is created. */
static size_t counted_size(const struct bzd_places *places, size_t size) {
    if (is_paged(places, size))
        return 0;
    return is_lent(size) || is_mapped(places, size) ? size : size + LINE_SIZE;
}

static bool create_slab(struct bzd_places *places, size_t size, struct bzd_slab *slab_out) {
    if (is_lent(size)) {
        if (bzd_arena_lend(places->arena, size, &slab_out->origin.lent) != BLITZDB_OK)
            return false;
        slab_out->base = bzd_arena_at(places->arena, slab_out->origin.lent);
        places->bytes += counted_size(places, size);
        return true;
    }
    uint8_t *memory = is_mapped(places, size) ? places->env->map(places->env->user, size, PAGE_SIZE_MIN, 0)
                                              : bzd_alloc(places->env, size + LINE_SIZE);
    if (memory == NULL)
        return false;
    slab_out->origin.allocated = memory;
    slab_out->base = is_mapped(places, size) ? memory : memory + (LINE_SIZE - (uintptr_t)memory % LINE_SIZE);
    places->bytes += counted_size(places, size);
    return true;
}

static void destroy_slab(struct bzd_places *places, size_t size, const struct bzd_slab *slab) {
    if (is_lent(size))
        bzd_arena_take_back(places->arena, slab->origin.lent, size);
    else if (is_mapped(places, size))
        places->env->unmap(places->env->user, slab->origin.allocated, size);
    else
        bzd_free(places->env, slab->origin.allocated);
    places->bytes -= counted_size(places, size);
}

/** Makes the array of slabs longer if it is full. */
static bool reserve_array(struct bzd_places *places) {
    if (places->slab_count < places->slab_capacity)
        return true;
    uint32_t capacity = places->slab_capacity > 0 ? places->slab_capacity * 2 : SLABS_MIN;
    struct bzd_slab *slabs = bzd_realloc(places->env, places->slabs, capacity * sizeof *slabs);
    if (slabs == NULL)
        return false;
    places->bytes += (capacity - places->slab_capacity) * sizeof *slabs;
    places->slabs = slabs;
    places->slab_capacity = capacity;
    return true;
}

static void release_array(struct bzd_places *places) {
    bzd_free(places->env, places->slabs);
    places->bytes -= places->slab_capacity * sizeof *places->slabs;
    places->slabs = NULL;
    places->slab_capacity = 0;
}

bool bzd_places_add_slab(struct bzd_places *places) {
    if (!reserve_array(places))
        return false;
    struct bzd_slab *slab = &places->slabs[places->slab_count];
    bool created = create_slab(places, slab_size(places, places->slab_count), slab);
    if (created)
        places->slab_count++;
    else if (places->slab_count == 0)
        release_array(places);
    return created;
}

void bzd_places_drop_slab(struct bzd_places *places) {
    uint32_t last = --places->slab_count;
    destroy_slab(places, slab_size(places, last), &places->slabs[last]);
    if (last == 0)
        release_array(places);
}

void bzd_places_deinit(struct bzd_places *places) {
    while (places->slab_count > 0)
        bzd_places_drop_slab(places);
    bzd_places_init(places, places->env, places->arena, places->place_size);
}

/**
 * Returns the bytes that using the place `index` adds to the memory usage: one page if the place begins a
 * page of a slab that is counted by pages, and otherwise 0.
 */
static size_t page_at(const struct bzd_places *places, uint32_t index) {
    uint32_t slab = bzd_places_slab_of(index);
    size_t offset = (size_t)(index - bzd_places_slab_begin(slab)) * places->place_size;
    if (offset % PAGE_SIZE_MIN != 0 || !is_paged(places, slab_size(places, slab)))
        return 0;
    return offset % places->page_size == 0 ? places->page_size : 0;
}

void bzd_places_enter(struct bzd_places *places, uint32_t index) {
    BZD_ASSERT(index < bzd_places_capacity(places));
    places->bytes += page_at(places, index);
}

void bzd_places_leave(struct bzd_places *places, uint32_t index) {
    size_t size = page_at(places, index);
    if (size == 0)
        return;
    places->env->discard(places->env->user, bzd_places_at(places, index, places->place_size), size);
    places->bytes -= size;
}

uint64_t bzd_places_bytes_ahead(const struct bzd_places *places, uint32_t used, int64_t count) {
    uint64_t bytes = 0;
    if (used + count > bzd_places_capacity(places)) {
        size_t size = slab_size(places, places->slab_count);
        bytes += is_paged(places, size) ? places->page_size : counted_size(places, size);
        if (places->slab_count == places->slab_capacity)
            bytes += (places->slab_capacity > 0 ? places->slab_capacity : SLABS_MIN) * sizeof *places->slabs;
    } else {
        for (uint32_t i = 0; i < count; i++)
            bytes += page_at(places, used + (uint32_t)i);
    }
    return bytes;
}

uint64_t bzd_places_count_bytes(const struct bzd_places *places, uint32_t used) {
    uint64_t bytes = places->slab_capacity * sizeof *places->slabs;
    const size_t mask = places->page_size - 1;
    for (uint32_t slab = 0; slab < places->slab_count; slab++) {
        size_t size = slab_size(places, slab);
        uint32_t begin = bzd_places_slab_begin(slab);
        size_t touched = used > begin ? (size_t)(used - begin) * places->place_size : 0;
        if (!is_paged(places, size))
            bytes += counted_size(places, size);
        else
            bytes += touched < size ? (touched + mask) & ~mask : size;
    }
    return bytes;
}
