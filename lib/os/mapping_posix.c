#include "os/mapping.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include <blitzdb/env.h>

#include "os/fork.h"

/**
 * An address range that could not be unmapped. This record is stored in the range's own first bytes. A
 * process that has reached its limit of mappings (vm.max_map_count) cannot unmap the middle of a mapping,
 * because that would split it in two.
 */
struct pending_unmap {
    struct pending_unmap *next;
    size_t size;
};

/* The list is global, because the limit applies to the whole process. */
static struct pending_unmap *_Atomic pending_unmaps;
/* Only the thread that sets this flag may remove ranges from the list. */
static atomic_flag is_retrying = ATOMIC_FLAG_INIT;

size_t bzd_page_size(void) {
    return (size_t)sysconf(_SC_PAGESIZE);
}

static void add_pending(struct pending_unmap *range) {
    range->next = atomic_load(&pending_unmaps);
    while (!atomic_compare_exchange_weak(&pending_unmaps, &range->next, range))
        continue;
}

static struct pending_unmap *take_pending(void) {
    struct pending_unmap *range = atomic_load(&pending_unmaps);
    while (range != NULL && !atomic_compare_exchange_weak(&pending_unmaps, &range, range->next))
        continue;
    return range;
}

/** Unmaps the pending ranges until the list is empty or the system refuses again. */
static void retry_pending(void) {
    if (atomic_flag_test_and_set(&is_retrying))
        return;
    struct pending_unmap *range = take_pending();
    while (range != NULL && munmap(range, range->size) == 0)
        range = take_pending();
    if (range != NULL)
        add_pending(range);
    atomic_flag_clear(&is_retrying);
}

/**
 * Releases whole pages. Their memory is freed at once, and their addresses as soon as the system allows it.
 */
static void unmap(void *memory, size_t size) {
    if (size == 0)
        return;
    if (munmap(memory, size) == 0) {
        if (atomic_load_explicit(&pending_unmaps, memory_order_relaxed) != NULL)
            retry_pending();
        return;
    }
    (void)madvise(memory, size, MADV_DONTNEED);
    struct pending_unmap *range = memory;
    range->size = size;
    add_pending(range);
}

/** Rounds a size up to whole pages. */
static size_t whole_pages(size_t size) {
    const size_t mask = bzd_page_size() - 1;
    return (size + mask) & ~mask;
}

/** Maps enough extra bytes to reach the alignment, and unmaps the excess at both ends. */
static void *map_aligned(size_t size, size_t alignment, int protection) {
    const size_t page = bzd_page_size();
    const size_t slack = alignment > page ? alignment - page : 0;
    if (size > SIZE_MAX - slack)
        return NULL;
    uint8_t *memory = mmap(NULL, size + slack, protection, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED)
        return NULL;
    const size_t before = slack > 0 ? (0 - (uintptr_t)memory) & (alignment - 1) : 0;
    unmap(memory, before);
    unmap(memory + before + size, slack - before);
    return memory + before;
}

void *bzd_mapping_create(size_t size, size_t alignment, unsigned flags) {
    const size_t whole = whole_pages(size);
    const bool reserves = (flags & BZD_MAP_RESERVE) != 0;
    const bool is_optional = (flags & (BZD_MAP_RESERVE | BZD_MAP_AHEAD)) != 0;
    struct rlimit limit;
    if (whole < size ||
        (is_optional && (getrlimit(RLIMIT_AS, &limit) != 0 || limit.rlim_cur != RLIM_INFINITY)))
        return NULL;
    void *memory = map_aligned(whole, alignment, reserves ? PROT_NONE : PROT_READ | PROT_WRITE);
    if (memory == NULL)
        return NULL;
    if ((flags & BLITZDB_MAP_WIPE_ON_FORK) != 0 && madvise(memory, whole, MADV_WIPEONFORK) != 0 &&
        !bzd_fork_wipe(memory, size)) {
        unmap(memory, whole);
        return NULL;
    }
    /* Huge pages only improve speed, so a failure is ignored. */
    if ((flags & BLITZDB_MAP_HUGE) != 0)
        (void)madvise(memory, whole, MADV_HUGEPAGE);
    return memory;
}

void bzd_mapping_destroy(void *memory, size_t size) {
    bzd_fork_forget(memory);
    unmap(memory, whole_pages(size));
}

static void advise_whole_pages(void *memory, size_t size, int advice) {
    const uintptr_t mask = bzd_page_size() - 1;
    uint8_t *begin = (uint8_t *)memory + ((0 - (uintptr_t)memory) & mask);
    uint8_t *end = (uint8_t *)memory + size - (((uintptr_t)memory + size) & mask);
    if (begin < end)
        (void)madvise(begin, (size_t)(end - begin), advice);
}

void bzd_mapping_discard(void *memory, size_t size) {
    advise_whole_pages(memory, size, MADV_DONTNEED);
}

bool bzd_mapping_commit(void *memory, size_t size) {
    return mprotect(memory, size, PROT_READ | PROT_WRITE) == 0;
}

void bzd_mapping_prefault(void *memory, size_t size) {
    enum {
        POPULATE_WRITE = 23, /* MADV_POPULATE_WRITE, which older C libraries do not define */
        /* The range is faulted in in chunks, because other threads cannot map or unmap memory during a call.
         */
        PIECE_SIZE = 1024 * 1024,
    };
    for (size_t done = 0; done < size; done += PIECE_SIZE)
        advise_whole_pages((uint8_t *)memory + done, size - done < PIECE_SIZE ? size - done : PIECE_SIZE,
                           POPULATE_WRITE);
}
