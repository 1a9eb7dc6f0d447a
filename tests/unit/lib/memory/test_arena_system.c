/* The calls that an arena makes to the system: mapping, unmapping and discarding pages. */
#include <criterion/criterion.h>

#include "memory/arena_region.h"

#define MIB ((size_t)1 << 20)
#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

static struct bzd_arena arena;

static uint64_t held(void) {
    return atomic_load(&arena.held_bytes);
}

static bzd_ref alloc(size_t size) {
    bzd_ref ref;
    cr_assert_eq(bzd_arena_alloc(&arena, size, &ref), BLITZDB_OK);
    return ref;
}

static size_t maps;
static size_t huge_maps;
static size_t misaligned_maps;
static size_t discarded_bytes;
static size_t unmaps;
static size_t locked_calls; /* the discards and unmaps that ran under the arena's mutex */

static void note_lock(void) {
    if (bzd_spin_mutex_try_acquire(&arena.mutex))
        bzd_spin_mutex_release(&arena.mutex);
    else
        locked_calls++;
}

static void counting_unmap(void *user, void *memory, size_t size) {
    const blitzdb_env *system = blitzdb_env_default();
    unmaps++;
    note_lock();
    (void)user;
    system->unmap(system->user, memory, size);
}

static void *counting_map(void *user, size_t size, size_t alignment, unsigned flags) {
    const blitzdb_env *system = blitzdb_env_default();
    bool is_header = size < 2 * MIB; /* of a region that is mapped for huge pages */
    maps += !is_header;
    huge_maps += (flags & BLITZDB_MAP_HUGE) != 0;
    misaligned_maps += alignment < (is_header ? 4096 : 2 * MIB);
    (void)user;
    return system->map(system->user, size, alignment, flags);
}

static void counting_discard(void *user, void *memory, size_t size) {
    const blitzdb_env *system = blitzdb_env_default();
    discarded_bytes += size;
    note_lock();
    (void)user;
    system->discard(system->user, memory, size);
}

static void open_counting(void) {
    static blitzdb_env counting;
    counting = *blitzdb_env_default();
    counting.map = counting_map;
    counting.unmap = counting_unmap;
    counting.discard = counting_discard;
    cr_assert_eq(bzd_arena_init(&arena, &counting), BLITZDB_OK);
}

static void close_counting(void) {
    bzd_arena_deinit(&arena);
}

TestSuite(arena_system, .init = open_counting, .fini = close_counting);

/* Small arenas use small pages; from 16 regions on new ones ask for huge pages, which need aligned
 * regions. */
Test(arena_system, huge_pages_once_it_is_large) {
    while (maps < 16)
        alloc(30000);
    cr_assert_eq(huge_maps, 0);
    while (maps < 17)
        alloc(30000);

    cr_assert_eq(huge_maps, 1);
    cr_assert_eq(misaligned_maps, 0);
}

/* The pages a borrower used go back to the system at once: the arena does not count them. */
Test(arena_system, discards_what_was_lent) {
    bzd_ref lent;
    cr_assert_eq(bzd_arena_lend(&arena, BZD_LEND_MAX, &lent), BLITZDB_OK);

    bzd_arena_take_back(&arena, lent, BZD_LEND_MAX);

    cr_assert_eq(discarded_bytes, BZD_LEND_MAX);
}

/* A flush frees all regions and all lent memory within moments, and other writers need the mutex meanwhile.
 */
Test(arena_system, gives_memory_back_without_the_mutex) {
    static bzd_ref blocks[300];
    bzd_ref lent, large = alloc(3 * MIB);
    for (size_t i = 0; i < COUNT_OF(blocks); i++)
        blocks[i] = alloc(30000);
    cr_assert_eq(bzd_arena_lend(&arena, BZD_LEND_MAX, &lent), BLITZDB_OK);
    locked_calls = 0;

    bzd_arena_begin_sweep(&arena);
    bzd_arena_free(&arena, large, 3 * MIB);
    for (size_t i = 0; i < COUNT_OF(blocks); i++)
        bzd_arena_free(&arena, blocks[i], 30000);
    bzd_arena_take_back(&arena, lent, BZD_LEND_MAX);
    bzd_arena_end_sweep(&arena);

    cr_assert_geq(unmaps, 5);
    cr_assert_eq(locked_calls, arena.page_parts > 4,
                 "a page larger than a span is discarded under the mutex");
}

/* A queue of large values frees and allocates blocks of one size all the time. */
Test(arena_system, discards_only_the_pages_that_a_reused_run_leaves_unused) {
    const size_t system_page = arena.page_parts * (size_t)4096, size = 6 * 16384 + 3 * 4096;
    arena.spare_classes = BZD_ARENA_CLASSES;
    arena.kept_idle_bytes = 2 * 1024 * 1024;
    alloc(100);
    bzd_arena_free(&arena, alloc(size), size);
    bzd_arena_free(&arena, alloc(size), size);
    cr_assert_eq(discarded_bytes, 0);

    const uint64_t held_before = held();
    alloc(size - 4096);
    cr_assert_eq(held_before - held(), system_page == 4096 ? 4096 : 0);
    cr_assert_eq(discarded_bytes, system_page == 4096 ? 2 * 4096 : 0);
}

Test(arena_system, discards_whole_system_pages_after_a_block) {
    const size_t size = 20 * 16384;
    arena.spare_classes = BZD_ARENA_CLASSES;
    arena.kept_idle_bytes = 2 * 1024 * 1024;
    arena.page_parts = arena.page_parts > 2 ? arena.page_parts : 2;
    alloc(100);
    bzd_arena_free(&arena, alloc(size), size);

    alloc(size - 3 * 4096);

    cr_assert_eq(discarded_bytes, arena.page_parts == 2 ? 2 * 4096 : 0);
    cr_assert(bzd_arena_is_valid(&arena));
}

/* Whatever leaves `held_bytes` while its region stays was really given back. */
Test(arena_system, discards_what_it_no_longer_counts) {
    static bzd_ref blocks[100];
    for (size_t i = 0; i < COUNT_OF(blocks); i++)
        blocks[i] = alloc(16384);
    uint64_t held_before = held();

    for (size_t i = 1; i < COUNT_OF(blocks); i++)
        bzd_arena_free(&arena, blocks[i], 16384);

    cr_assert_eq(arena.region_count, 1);
    cr_assert_lt(held(), held_before / 2);
    cr_assert_geq(discarded_bytes, held_before - held());
}
