/* A union or difference that is close to one source is made by editing a copy of that source. */
#include <errno.h>

#include "collection_fixture.h"

enum { LARGE_COUNT = 2000, FEW_COUNT = 10, LOGGED_BYTES_MAX = 600 };
enum handle_kind { PLAIN, IN_TRANSACTION, IN_OPTIMISTIC, HANDLE_KINDS };

static const blitzdb_key keys[] = {{"large", 5, 0}, {"few", 3, 0}, {"target", 6, 0}};
static const blitzdb_key sources[] = {{"large", 5, 0}, {"few", 3, 0}, {"few", 3, 0}};
static blitzdb_combine_options options = {.struct_size = sizeof options};

TestSuite(delta, .init = fixture_open, .fini = fixture_close, .timeout = 300);

/** Adds an element to a checksum that does not depend on the order. */
static int add_to_sum(void *sum, const blitzdb_element *element) {
    const uint32_t name = blitzdb_crc32c(0, element->data, element->size);
    *(uint64_t *)sum += blitzdb_crc32c(name, &element->score, sizeof element->score);
    return 0;
}

static uint64_t sum_of(const blitzdb_key *key) {
    uint64_t sum = 0;
    OK(blitzdb_collection_range(db, key->data, key->size, ANY, NULL, add_to_sum, &sum, NULL));
    return sum;
}

static uint64_t sum_of_all(void) {
    int64_t expire_at_ms = 0;
    cr_assert_eq(blitzdb_expire_time(db, T("large"), &expire_at_ms), exists_text(db, "large"));
    return (uint64_t)expire_at_ms + sum_of(&keys[0]) + 3 * sum_of(&keys[1]) + 7 * sum_of(&keys[2]);
}

/** Without a target, the result is computed from all members, so it serves as the reference. */
static uint64_t expected_sum(void) {
    uint64_t sum = 0;
    options.target = NULL;
    OK(blitzdb_combine(db, 3, sources, &options, add_to_sum, &sum, NULL));
    return sum;
}

/** Half of the few members are also in the large source. */
static void fill_sources(uint32_t type) {
    OK(blitzdb_flush_all(db));
    fill("large", type, 0, LARGE_COUNT, 0);
    fill("few", type, LARGE_COUNT - FEW_COUNT / 2, LARGE_COUNT + FEW_COUNT / 2, 0);
    options.type = type;
}

static blitzdb *begin_optimistic(blitzdb_section **section_out) {
    const blitzdb_section_options defaults = BLITZDB_SECTION_OPTIONS_INIT;
    blitzdb *inside;
    OK(blitzdb_section_begin_optimistic(db, &defaults, section_out));
    OK(blitzdb_section_handle(*section_out, 0, &inside));
    OK(blitzdb_section_add_keys(*section_out, keys, 3));
    return inside;
}

/** Stores the result, and commits even if that fails. Unless `failing` is 0, that allocation is refused. */
static blitzdb_status store(enum handle_kind kind, const blitzdb_key *target, uint64_t failing) {
    blitzdb_section *section = NULL;
    blitzdb_txn *txn = NULL;
    blitzdb *handle = kind == IN_OPTIMISTIC ? begin_optimistic(&section) : db;
    if (kind == IN_TRANSACTION) {
        OK(blitzdb_txn_begin(db, keys, 3, &txn));
        OK(blitzdb_txn_handle(txn, 0, &handle));
    }
    options.target = target;
    if (failing != 0)
        mem_env_fail(disk,
                     &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = failing, .error = ENOMEM});
    const blitzdb_status status = blitzdb_combine(handle, 3, sources, &options, NULL, NULL, NULL);
    mem_env_disarm(disk);
    if (txn != NULL)
        OK(blitzdb_txn_commit(txn, BLITZDB_DURABILITY_DEFAULT));
    if (section != NULL)
        OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));
    return status;
}

static void expect_recovered(void) {
    const uint64_t before = sum_of_all();
    reopen();
    cr_assert_eq(sum_of_all(), before);
}

static void check_store(enum handle_kind kind, const blitzdb_key *target) {
    OK(blitzdb_expire_at(db, T("large"), mem_env_now_ms(disk) + 1000, 0));
    const uint64_t expected = expected_sum(), source = sum_of(keys), position = blitzdb_log_position(db);

    OK(store(kind, target, 0));

    cr_assert_eq(blitzdb_log_position(db) - position <= LOGGED_BYTES_MAX, target == keys);
    cr_assert_eq(sum_of(keys), target == keys ? expected : source);
    mem_env_advance_ms(disk, 2000); /* The result does not inherit the expiry. */
    cr_assert_eq(sum_of(target), expected);
    expect_recovered();
}

Test(delta, is_logged_only_if_the_large_source_is_the_target) {
    for (unsigned variant = 0; variant < 4; variant++) {
        options.kind = variant < 2 ? BLITZDB_UNION : BLITZDB_DIFFERENCE;
        for (enum handle_kind kind = PLAIN; kind < HANDLE_KINDS; kind++) {
            for (size_t target = 0; target < 3; target++) {
                fill_sources(variant % 2 == 0 ? SET : SORTED);
                check_store(kind, &keys[target]);
            }
        }
    }
}

Test(delta, respects_weights_aggregates_and_types) {
    static const double weights[][3] = {{1, 1, 1}, {1, -1, 0}, {1, 0.1, 0.7}, {2, 1, 1}};
    for (uint32_t type = SET; type <= SORTED; type++) {
        fill_sources(type);
        options.type = SORTED;
        for (unsigned i = 0; i < 16; i++) {
            options.weights = weights[i % 4];
            options.aggregate = i / 4;
            const uint64_t expected = expected_sum();
            OK(store(PLAIN, &keys[2], 0));
            cr_assert_eq(sum_of(&keys[2]), expected, "type %u, variant %u", type, i);
            expect_recovered();
        }
    }
}

Test(delta, is_rolled_back) {
    fill_sources(SORTED);
    const uint64_t before = sum_of_all();
    for (size_t i = 0; i < 6; i++) {
        blitzdb_section *section;
        blitzdb *inside = begin_optimistic(&section);
        blitzdb_section_allow_pauses(section, i < 3);
        options.target = &keys[i % 3];
        OK(blitzdb_combine(inside, 3, sources, &options, NULL, NULL, NULL));
        OK(blitzdb_section_abort(section));
        cr_assert_eq(sum_of_all(), before);
    }
    expect_recovered();
}

Test(delta, is_a_write_even_if_no_member_changes) {
    blitzdb_section *section;
    fill_sources(SET);
    OK(store(PLAIN, keys, 0));
    OK(set_text(begin_optimistic(&section), "target", "1"));
    OK(blitzdb_section_pause(section));
    const uint64_t position = blitzdb_log_position(db);

    OK(store(PLAIN, keys, 0));

    cr_assert_leq(blitzdb_log_position(db) - position, LOGGED_BYTES_MAX);
    cr_assert_eq(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT), BLITZDB_CONDITION_FAILED);
    expect_recovered();
}

/** Returns false if the call makes fewer allocations than `failing`. It can do without some of them. */
static bool check_refused_allocation(enum handle_kind kind, const blitzdb_key *target, uint64_t failing) {
    fill_sources(SORTED);
    fill("few", SORTED, 0, LARGE_COUNT / 20, 0);
    OK(blitzdb_expire_at(db, T("large"), mem_env_now_ms(disk) + 1000, 0));
    const uint64_t before = sum_of_all(), expected = expected_sum();

    const blitzdb_status status = store(kind, target, failing);

    cr_assert(status == BLITZDB_OK ? sum_of(target) == expected
                                   : status == BLITZDB_NO_MEMORY && sum_of_all() == before);
    return mem_env_faults(disk) > 0;
}

Test(delta, changes_nothing_if_memory_runs_out) {
    for (unsigned variant = 0; variant < 2 * HANDLE_KINDS; variant++) {
        uint64_t failing = 1;
        while (check_refused_allocation(variant / 2, &keys[variant % 2], failing))
            failing++;
        cr_assert_gt(failing, 3);
    }
    expect_recovered();
}

/** Stores results before one of the snapshot's file calls, and then changes their source. */
static void store_during_snapshot(void *calls_left, enum mem_env_call call, const char *path) {
    (void)call;
    if (strstr(path, "snapshot") == NULL || --*(int *)calls_left != 0)
        return;
    OK(store(PLAIN, &keys[2], 0));
    OK(store(PLAIN, keys, 0));
    OK(add(db, "large", SORTED, "later:1", 0));
}

Test(delta, is_recovered_after_a_concurrent_snapshot) {
    int nth = 0;
    for (int calls_left = 0; calls_left <= 0;) {
        calls_left = ++nth;
        fill_sources(SORTED);
        mem_env_before_change(disk, store_during_snapshot, &calls_left);
        OK(blitzdb_snapshot(db, NULL));
        mem_env_before_change(disk, NULL, NULL);
        expect_recovered();
    }
    cr_assert_gt(nth, 2);
}

static bool must_interfere;

/* A large result is checked after its computation, while no key is locked. */
struct bzd_assignment;
bool __real_bzd_assignment_can_fit(const struct bzd_assignment *assignment, const blitzdb *handle);
bool __wrap_bzd_assignment_can_fit(const struct bzd_assignment *assignment, const blitzdb *handle);
bool __wrap_bzd_assignment_can_fit(const struct bzd_assignment *assignment, const blitzdb *handle) {
    if (must_interfere)
        OK(del_text(db, "few"));
    must_interfere = false;
    return __real_bzd_assignment_can_fit(assignment, handle);
}

Test(delta, is_computed_again_if_a_source_changes) {
    fill_sources(SORTED);
    const uint64_t before = sum_of(keys);
    must_interfere = true;
    OK(store(PLAIN, keys, 0));
    cr_assert_eq(sum_of(keys), before);
    expect_recovered();
}

static void add_padded(const char *key, unsigned count, int width) {
    for (unsigned i = 0; i < count; i++) {
        char member[400];
        OK(blitzdb_set_add(db, T(key), member, (size_t)snprintf(member, sizeof member, "%0*u", width, i)));
    }
}

static int note_if_short(void *user, const blitzdb_element *element) {
    return element->size == 1 ? note(user, element) : 0;
}

/* Only a compact set keeps the order of insertion. */
Test(delta, makes_a_small_difference_compact) {
    enum { COMPACT_COUNT_MAX = 600, COMPACT_SIZE_MAX = 16 };
    OK(blitzdb_set_compact_limit(db, SET, COMPACT_COUNT_MAX, COMPACT_SIZE_MAX));
    add_padded("large", COMPACT_COUNT_MAX + 1, COMPACT_SIZE_MAX);
    add_padded("few", 8, COMPACT_SIZE_MAX);
    options.kind = BLITZDB_DIFFERENCE;
    OK(store(PLAIN, keys, 0));
    OK(add(db, "large", SET, "g f e d c b a", 0));
    OK(blitzdb_collection_range(db, T("large"), ANY, NULL, note_if_short, NULL, NULL));
    cr_assert_str_eq(seen, "g f e d c b a");
}

static uint64_t entry_bytes(void) {
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    OK(blitzdb_stats(db, &stats));
    return stats.entry_bytes;
}

Test(delta, packs_a_small_difference_of_integers) {
    blitzdb_key_info info = {.struct_size = sizeof info};
    add_padded("large", 520, 1);
    add_padded("few", 20, 1);
    options.kind = BLITZDB_DIFFERENCE;
    OK(store(PLAIN, keys, 0));
    OK(blitzdb_inspect(db, T("large"), &info));
    cr_assert_lt(info.memory_bytes, 1500);
}

/* Otherwise the memory limit would admit more results than fit into memory after a restart. */
Test(delta, shares_no_memory_between_keys) {
    for (int width = 30; width <= 300; width *= 10) {
        OK(blitzdb_flush_all(db));
        reopen();
        add_padded("large", LARGE_COUNT, width);
        const uint64_t before = entry_bytes();
        OK(store(PLAIN, &keys[2], 0));
        cr_assert_geq(entry_bytes() - before, (uint64_t)width * LARGE_COUNT);
        reopen();
        cr_assert_geq(entry_bytes(), (uint64_t)width * LARGE_COUNT * 2);
        cr_assert_eq(sum_of(&keys[2]), sum_of(keys));
    }
}

enum { LONG_SIZE = 300 };

static const char *long_name(char filler, unsigned number) {
    static char name[LONG_SIZE];
    memset(name, filler, sizeof name);
    return memcpy(name, &number, sizeof number);
}

static void add_long_names(char filler, unsigned count) {
    for (unsigned i = 0; i < count; i++)
        OK(blitzdb_sorted_set_add(db, T("large"), long_name(filler, i), LONG_SIZE, i % 7));
    options.type = SORTED;
}

static void expect_long_names(const char *key, unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        double score;
        OK(blitzdb_sorted_set_score(db, T(key), long_name('a', i), LONG_SIZE, &score));
        cr_assert_eq(score, i % 7);
    }
}

/* The name index of each key must refer to that key's own copies of the names. */
Test(delta, keeps_long_names_when_the_other_key_is_freed) {
    for (unsigned i = 0; i < 2; i++) {
        OK(blitzdb_flush_all(db));
        add_long_names('a', LARGE_COUNT);
        OK(store(PLAIN, &keys[2], 0));
        OK(del_text(db, i == 0 ? "large" : "target"));
        OK(blitzdb_pump(db, NULL));
        add_long_names('b', 2 * LARGE_COUNT); /* These names reuse the freed memory. */
        expect_long_names(i == 0 ? "target" : "large", LARGE_COUNT);
    }
}

Test(delta, keeps_long_names_if_memory_runs_out) {
    enum { COUNT = 10 * LARGE_COUNT };
    add_long_names('a', COUNT);
    unsigned refusals = 0;
    for (blitzdb_status status; (status = store(PLAIN, &keys[2], refusals + 1)) != BLITZDB_OK; refusals++) {
        cr_assert_eq(status, BLITZDB_NO_MEMORY);
        cr_assert_eq(exists_text(db, "target"), BLITZDB_NOT_FOUND);
    }
    cr_assert_gt(refusals, 2);
    expect_long_names("large", COUNT);
    expect_long_names("target", COUNT);
    OK(del_text(db, "large"));
    OK(del_text(db, "target"));
    for (unsigned i = 0; i < COUNT && entry_bytes() > 0; i++)
        OK(blitzdb_pump(db, NULL));
    cr_assert_eq(entry_bytes(), 0);
}
