/**
 * The heap consists of units, and a buffer takes the first run of free units that is long enough. The buffers
 * therefore stay near the start of the mapping, where the pages are most likely to be resident.
 */
#include "base/buffer_heap.h"

#include <assert.h>
#include <malloc.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>

#include "base/copy.h"

#if __has_include(<sanitizer/asan_interface.h>)
#include <sanitizer/asan_interface.h> /* Its macros do nothing in a build without the sanitizer. */
#else
#define ASAN_POISON_MEMORY_REGION(address, size) ((void)0)
#define ASAN_UNPOISON_MEMORY_REGION(address, size) ((void)0)
#endif

enum : size_t {
    UNIT_SIZE = 64 * 1024, /* This is a multiple of the page size on all supported processors. */
    UNIT_COUNT = BZS_BUFFER_HEAP_SIZE / UNIT_SIZE,
    DATABASE_UNIT_COUNT = UNIT_COUNT / 2,
};

/* A unit keeps its pages once it has been freed this often, so a single large command leaves none behind. */
enum { FREES_TO_KEEP = 3 };

enum unit_state : uint8_t {
    EMPTY, /* The unit is free and has no pages. */
    STALE, /* It is free, and was already free at the last call of bzs_buffer_heap_age(). */
    FRESH, /* It has been freed since then. */
    USED,
};

static struct {
    _Atomic(char *) base; /* NULL until the heap has been started */
    /* The mutex is not in the cache line of `base`, because every call reads that. */
    alignas(64) pthread_mutex_t mutex;
    size_t writable_count; /* The units from this one on are only reserved. */
    enum unit_state states[UNIT_COUNT];
    /* How often each unit has been freed, up to FREES_TO_KEEP. The number falls while the unit has no pages.
     */
    uint8_t frees[UNIT_COUNT];
    /* The size of the buffer that starts at each unit. Its owner may read that size without the mutex. */
    uint32_t sizes[UNIT_COUNT];
} heap = {.mutex = PTHREAD_MUTEX_INITIALIZER};

static void lock(void) {
    pthread_mutex_lock(&heap.mutex);
}

static void unlock(void) {
    pthread_mutex_unlock(&heap.mutex);
}

static size_t units_for(size_t size) {
    return (size + UNIT_SIZE - 1) / UNIT_SIZE;
}

static char *address_of(size_t unit) {
    return heap.base + unit * UNIT_SIZE;
}

/** Returns the first unit of a buffer, or at least ::UNIT_COUNT if the buffer is not from the heap. */
static size_t unit_of(const void *buffer) {
    const char *base = heap.base;
    return base != NULL ? ((uintptr_t)buffer - (uintptr_t)base) / UNIT_SIZE : UNIT_COUNT;
}

static bool is_large(size_t size) {
    return size >= BZS_LARGE_BUFFER_MIN && size <= BZS_LARGE_BUFFER_MAX && heap.base != NULL;
}

/* ---- The units. The mutex is held. ---- */

/** Returns the first used unit in a range, or `end` if the whole range is free. */
static size_t find_used(size_t begin, size_t end) {
    const enum unit_state *used = memchr(&heap.states[begin], USED, end - begin);
    return used != NULL ? (size_t)(used - heap.states) : end;
}

/** Creates or resizes the buffer at `unit`, or frees it if `size` is 0. */
static void set_size(size_t unit, size_t size) {
    memset(&heap.states[unit], FRESH, units_for(heap.sizes[unit]));
    if (size < heap.sizes[unit])
        ASAN_POISON_MEMORY_REGION(address_of(unit) + size, heap.sizes[unit] - size);
    heap.sizes[unit] = (uint32_t)size;
    memset(&heap.states[unit], USED, units_for(size));
    ASAN_UNPOISON_MEMORY_REGION(address_of(unit), size);
}

/**
 * Makes all units below `end` writable, and returns false on failure. Writable memory counts in full if the
 * system does not overcommit, or if the process locks its pages.
 */
static bool make_writable(size_t end) {
    const size_t begin = heap.writable_count;
    if (end <= begin)
        return true;
    if (mprotect(address_of(begin), (end - begin) * UNIT_SIZE, PROT_READ | PROT_WRITE) != 0)
        return false;
    heap.writable_count = end;
    return true;
}

static void *take_first_fit(size_t size, size_t unit_limit) {
    const size_t count = units_for(size);
    for (size_t unit = 0; unit + count <= unit_limit;) {
        const size_t used = find_used(unit, unit + count);
        if (used == unit + count) {
            if (!make_writable(unit + count))
                return NULL;
            set_size(unit, size);
            return address_of(unit);
        }
        assert(heap.sizes[used] > 0);
        unit = used + units_for(heap.sizes[used]);
    }
    return NULL;
}

static bool resize_in_place(size_t unit, size_t size, size_t unit_limit) {
    const size_t old_end = unit + units_for(heap.sizes[unit]), end = unit + units_for(size);
    const bool fits =
        end <= old_end || (end <= unit_limit && find_used(old_end, end) == end && make_writable(end));
    if (fits)
        set_size(unit, size);
    return fits;
}

/**
 * Returns the pages of free units to the system. That can take milliseconds, so the function releases the
 * mutex meanwhile, and holds the units as a buffer.
 */
static void discard(size_t unit, size_t count) {
    set_size(unit, count * UNIT_SIZE);
    unlock();
    /* This fails only for locked pages, which must stay resident anyway. */
    (void)madvise(address_of(unit), count * UNIT_SIZE, MADV_DONTNEED);
    lock();
    set_size(unit, 0);
    memset(&heap.states[unit], EMPTY, count);
}

/* ---- The heap ---- */

static bool has_memory_limit(void) {
    struct rlimit space, data;
    return getrlimit(RLIMIT_AS, &space) != 0 || getrlimit(RLIMIT_DATA, &data) != 0 ||
           space.rlim_cur != RLIM_INFINITY || data.rlim_cur != RLIM_INFINITY;
}

static void start_once(void) {
    if (has_memory_limit())
        return;
    char *base =
        mmap(NULL, BZS_BUFFER_HEAP_SIZE, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (base == MAP_FAILED)
        return;
    /* With huge pages, the first buffer would make 2 MiB resident. */
    (void)madvise(base, BZS_BUFFER_HEAP_SIZE, MADV_NOHUGEPAGE);
    /* A program that embeds a server may fork, and start another server in the child. */
    (void)pthread_atfork(lock, unlock, unlock);
    heap.base = base;
}

void bzs_buffer_heap_start(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, start_once);
}

void bzs_buffer_heap_age(void) {
    lock();
    for (size_t unit = 0; unit < heap.writable_count; unit++) {
        size_t end = unit;
        while (end < heap.writable_count && heap.states[end] == STALE)
            end++;
        if (end > unit)
            discard(unit, end - unit);
        else if (heap.states[unit] == FRESH)
            heap.states[unit] = STALE;
        if (heap.states[unit] == EMPTY && heap.frees[unit] > 0)
            heap.frees[unit]--;
    }
    unlock();
}

void bzs_buffer_heap_trim(void) {
    bzs_buffer_heap_age();
    bzs_buffer_heap_age();
}

struct bzs_buffer_heap_sizes bzs_buffer_heap_sizes(void) {
    size_t bytes[USED + 1] = {};
    lock();
    for (size_t unit = 0; unit < UNIT_COUNT; unit++)
        bytes[heap.states[unit]] += UNIT_SIZE;
    unlock();
    return (struct bzs_buffer_heap_sizes){bytes[USED], bytes[STALE] + bytes[FRESH]};
}

/* ---- Buffers ---- */

void bzs_buffer_free(void *buffer) {
    const size_t unit = unit_of(buffer);
    if (unit >= UNIT_COUNT) {
        free(buffer);
        return;
    }
    lock();
    assert(buffer == address_of(unit) && heap.sizes[unit] > 0);
    const size_t end = unit + units_for(heap.sizes[unit]);
    size_t kept_end = unit;
    for (size_t i = unit; i < end; i++) {
        if (heap.frees[i] < FREES_TO_KEEP)
            heap.frees[i]++;
        if (heap.frees[i] == FREES_TO_KEEP)
            kept_end = i + 1;
    }
    set_size(unit, 0);
    if (kept_end < end)
        discard(kept_end, end - kept_end);
    unlock();
}

/** Works like bzs_buffer_resize(), but uses only the units below `unit_limit`. */
static void *resize(void *buffer, size_t kept_size, size_t size, size_t unit_limit) {
    const size_t unit = unit_of(buffer);
    void *moved = NULL;
    if (is_large(size)) {
        lock();
        const bool stays = unit < UNIT_COUNT && resize_in_place(unit, size, unit_limit);
        moved = stays ? NULL : take_first_fit(size, unit_limit);
        unlock();
        if (stays)
            return buffer;
    }
    if (moved == NULL && unit >= UNIT_COUNT)
        return realloc(buffer, size);
    if (moved == NULL && (moved = malloc(size)) == NULL)
        return NULL;
    bzs_copy_long(moved, buffer, kept_size);
    bzs_buffer_free(buffer);
    return moved;
}

void *bzs_buffer_alloc(size_t size) {
    return is_large(size) ? resize(NULL, 0, size, UNIT_COUNT) : malloc(size);
}

void *bzs_buffer_resize(void *buffer, size_t kept_size, size_t size) {
    assert(kept_size <= size);
    return resize(buffer, kept_size, size, UNIT_COUNT);
}

void bzs_buffer_truncate(void *buffer, size_t size) {
    const size_t unit = unit_of(buffer);
    if (unit >= UNIT_COUNT)
        return; /* realloc() could move the block. */
    lock();
    assert(size > 0 && size <= heap.sizes[unit]);
    set_size(unit, size);
    unlock();
}

/* ---- The environment of a database ---- */

static void *env_alloc([[maybe_unused]] void *user, size_t size) {
    return is_large(size) ? resize(NULL, 0, size, DATABASE_UNIT_COUNT) : malloc(size);
}

static void *env_realloc([[maybe_unused]] void *user, void *memory, size_t size) {
    const size_t unit = unit_of(memory);
    const size_t old_size = unit < UNIT_COUNT ? heap.sizes[unit] : malloc_usable_size(memory);
    return resize(memory, old_size < size ? old_size : size, size, DATABASE_UNIT_COUNT);
}

static void env_free([[maybe_unused]] void *user, void *memory) {
    bzs_buffer_free(memory);
}

const blitzdb_env bzs_buffer_heap_env = {
    .struct_size = sizeof(blitzdb_env), .alloc = env_alloc, .realloc = env_realloc, .free = env_free};
