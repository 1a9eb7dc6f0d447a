#include "table/table_places.h"

#include "base/alloc.h"
#include "base/invariant.h"
#include "os/mapping.h"

enum {
    LINE_SIZE = 64,
    PAGE_SIZE_MIN = 4096,
    SHELVES_MIN = 1, /* Most tables of small keyspaces need only one shelf (see table_places.h). */
};

_Static_assert(64 * BZD_PLACES_LARGE <= BZD_LEND_MAX, "the largest shelf can be lent");

void bzd_places_init(struct bzd_places *places, const blitzdb_env *env, struct bzd_arena *arena,
                     uint32_t place_size) {
    memset(places, 0, sizeof *places);
    places->env = env;
    places->arena = arena;
    places->place_size = place_size;
    places->page_size = (uint32_t)bzd_page_size();
}

static size_t shelf_size(const struct bzd_places *places, uint32_t shelf) {
    uint32_t count = bzd_places_shelf_begin(shelf + 1) - bzd_places_shelf_begin(shelf);
    return (size_t)count * places->place_size;
}

static bool is_lent(size_t size) {
    return size >= BZD_LEND_MIN;
}

/**
 * Returns true if the pages of a shelf are added to the memory usage one at a time, as they come into use.
 * This requires that the shelf consists of whole pages.
 */
static bool is_paged(const struct bzd_places *places, size_t size) {
    return is_lent(size) && places->page_size <= BZD_LEND_MIN;
}

/**
 * Returns true if a shelf is a mapping of its own. An allocator would keep blocks of this size in its pool
 * forever after a table has shrunk, and there are few such shelves.
 */
static bool is_mapped(const struct bzd_places *places, size_t size) {
    return !is_lent(size) && size >= places->page_size;
}

/** Returns how many bytes of a shelf are added to the memory usage as soon as the shelf is created. */
static size_t counted_size(const struct bzd_places *places, size_t size) {
    if (is_paged(places, size))
        return 0;
    return is_lent(size) || is_mapped(places, size) ? size : size + LINE_SIZE;
}

static bool create_shelf(struct bzd_places *places, size_t size, struct bzd_shelf *shelf_out) {
    if (is_lent(size)) {
        if (bzd_arena_lend(places->arena, size, &shelf_out->origin.lent) != BLITZDB_OK)
            return false;
        shelf_out->base = bzd_arena_at(places->arena, shelf_out->origin.lent);
        places->bytes += counted_size(places, size);
        return true;
    }
    uint8_t *memory = is_mapped(places, size) ? places->env->map(places->env->user, size, PAGE_SIZE_MIN, 0)
                                              : bzd_alloc(places->env, size + LINE_SIZE);
    if (memory == NULL)
        return false;
    shelf_out->origin.allocated = memory;
    shelf_out->base = is_mapped(places, size) ? memory : memory + (LINE_SIZE - (uintptr_t)memory % LINE_SIZE);
    places->bytes += counted_size(places, size);
    return true;
}

static void destroy_shelf(struct bzd_places *places, size_t size, const struct bzd_shelf *shelf) {
    if (is_lent(size))
        bzd_arena_take_back(places->arena, shelf->origin.lent, size);
    else if (is_mapped(places, size))
        places->env->unmap(places->env->user, shelf->origin.allocated, size);
    else
        bzd_free(places->env, shelf->origin.allocated);
    places->bytes -= counted_size(places, size);
}

/** Makes the array of shelves longer if it is full. */
static bool reserve_array(struct bzd_places *places) {
    if (places->shelf_count < places->shelf_capacity)
        return true;
    uint32_t capacity = places->shelf_capacity > 0 ? places->shelf_capacity * 2 : SHELVES_MIN;
    struct bzd_shelf *shelves = bzd_realloc(places->env, places->shelves, capacity * sizeof *shelves);
    if (shelves == NULL)
        return false;
    places->bytes += (capacity - places->shelf_capacity) * sizeof *shelves;
    places->shelves = shelves;
    places->shelf_capacity = capacity;
    return true;
}

static void release_array(struct bzd_places *places) {
    bzd_free(places->env, places->shelves);
    places->bytes -= places->shelf_capacity * sizeof *places->shelves;
    places->shelves = NULL;
    places->shelf_capacity = 0;
}

bool bzd_places_add_shelf(struct bzd_places *places) {
    if (!reserve_array(places))
        return false;
    struct bzd_shelf *shelf = &places->shelves[places->shelf_count];
    bool created = create_shelf(places, shelf_size(places, places->shelf_count), shelf);
    if (created)
        places->shelf_count++;
    else if (places->shelf_count == 0)
        release_array(places);
    return created;
}

void bzd_places_drop_shelf(struct bzd_places *places) {
    uint32_t last = --places->shelf_count;
    destroy_shelf(places, shelf_size(places, last), &places->shelves[last]);
    if (last == 0)
        release_array(places);
}

void bzd_places_deinit(struct bzd_places *places) {
    while (places->shelf_count > 0)
        bzd_places_drop_shelf(places);
    bzd_places_init(places, places->env, places->arena, places->place_size);
}

/**
 * Returns the bytes that using the place `index` adds to the memory usage: one page if the place begins a
 * page of a shelf that is counted by pages, and otherwise 0.
 */
static size_t page_at(const struct bzd_places *places, uint32_t index) {
    uint32_t shelf = bzd_places_shelf_of(index);
    size_t offset = (size_t)(index - bzd_places_shelf_begin(shelf)) * places->place_size;
    if (offset % PAGE_SIZE_MIN != 0 || !is_paged(places, shelf_size(places, shelf)))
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
        size_t size = shelf_size(places, places->shelf_count);
        bytes += is_paged(places, size) ? places->page_size : counted_size(places, size);
        if (places->shelf_count == places->shelf_capacity)
            bytes +=
                (places->shelf_capacity > 0 ? places->shelf_capacity : SHELVES_MIN) * sizeof *places->shelves;
    } else {
        for (uint32_t i = 0; i < count; i++)
            bytes += page_at(places, used + (uint32_t)i);
    }
    return bytes;
}

uint64_t bzd_places_count_bytes(const struct bzd_places *places, uint32_t used) {
    uint64_t bytes = places->shelf_capacity * sizeof *places->shelves;
    const size_t mask = places->page_size - 1;
    for (uint32_t shelf = 0; shelf < places->shelf_count; shelf++) {
        size_t size = shelf_size(places, shelf);
        uint32_t begin = bzd_places_shelf_begin(shelf);
        size_t touched = used > begin ? (size_t)(used - begin) * places->place_size : 0;
        if (!is_paged(places, size))
            bytes += counted_size(places, size);
        else
            bytes += touched < size ? (touched + mask) & ~mask : size;
    }
    return bytes;
}
