/* Tests that prefetching loads what the searches then read, and that it changes no result. */
#include "collection_fixture.h"
#include "pages/tree_prefetch.h"

TestSuite(prefetch, .init = fixture_open, .fini = fixture_close, .timeout = 240);

enum { SMALL = 1000, LARGE = 140000, VERY_LARGE = 270000, NAMES = 70, NAME_SIZE = 16, ADDRESSES_MAX = 1024 };

/** The addresses that the wrapped functions have seen. */
struct addresses {
    size_t count;
    const void *all[ADDRESSES_MAX];
};

static struct addresses items, pages, whole_pages, roots;
static size_t prefetched_names, descents_in_batches;

static void record(struct addresses *addresses, const void *address) {
    if (addresses->count < ADDRESSES_MAX)
        addresses->all[addresses->count++] = address;
}

static void forget(void) {
    items.count = pages.count = whole_pages.count = roots.count = prefetched_names = descents_in_batches = 0;
}

static bool contains(const struct addresses *addresses, const void *address) {
    for (size_t i = 0; i < addresses->count; i++)
        if (addresses->all[i] == address)
            return true;
    return false;
}

static bool contains_all(const struct addresses *addresses, const struct addresses *wanted) {
    for (size_t i = 0; i < wanted->count; i++)
        if (!contains(addresses, wanted->all[i]))
            return false;
    return true;
}

const uint8_t *__real_bzd_page_body(const struct bzd_page *page, unsigned index);
const uint8_t *__wrap_bzd_page_body(const struct bzd_page *page, unsigned index);
void __real_bzd_page_prefetch(const struct bzd_page *page);
void __wrap_bzd_page_prefetch(const struct bzd_page *page);
void __real_bzd_block_prefetch(const void *block);
void __wrap_bzd_block_prefetch(const void *block);
void __real_bzd_tree_prefetch_hashes(const struct bzd_tree *tree, struct bzd_descent *descents, size_t count);
void __wrap_bzd_tree_prefetch_hashes(const struct bzd_tree *tree, struct bzd_descent *descents, size_t count);
void __real_bzd_tree_descend(const struct bzd_tree *tree, struct bzd_descent *descents, size_t count);
void __wrap_bzd_tree_descend(const struct bzd_tree *tree, struct bzd_descent *descents, size_t count);

void __wrap_bzd_tree_descend(const struct bzd_tree *tree, struct bzd_descent *descents, size_t count) {
    descents_in_batches += count;
    __real_bzd_tree_descend(tree, descents, count);
}

const uint8_t *__wrap_bzd_page_body(const struct bzd_page *page, unsigned index) {
    const uint8_t *body = __real_bzd_page_body(page, index);
    record(&pages, page);
    if ((page->head.flags & BZD_HAS_TAGS) != 0)
        record(&items, body);
    return body;
}

void __wrap_bzd_page_prefetch(const struct bzd_page *page) {
    record(&whole_pages, page);
    __real_bzd_page_prefetch(page);
}

void __wrap_bzd_block_prefetch(const void *block) {
    record(&roots, block);
    __real_bzd_block_prefetch(block);
}

void __wrap_bzd_tree_prefetch_hashes(const struct bzd_tree *tree, struct bzd_descent *descents,
                                     size_t count) {
    prefetched_names += count;
    __real_bzd_tree_prefetch_hashes(tree, descents, count);
}

/** Returns `count` elements with the numbers 0, `step`, 2 * `step` and so on. The caller frees them. */
static blitzdb_element *make_elements(const char *prefix, size_t count, size_t step) {
    blitzdb_element *elements = malloc(count * (sizeof *elements + NAME_SIZE));
    cr_assert_not_null(elements);
    for (size_t i = 0; i < count; i++) {
        char *name = (char *)(elements + count) + i * NAME_SIZE;
        const size_t size = (size_t)snprintf(name, NAME_SIZE, "%s%zu", prefix, i * step);
        elements[i] = (blitzdb_element){name, size, "v", 1, (double)(i * step), 0};
    }
    return elements;
}

static void load(const char *key, uint32_t type, const char *prefix, size_t count, size_t step) {
    blitzdb_element *elements = make_elements(prefix, count, step);
    OK(blitzdb_collection_add(db, T(key), type, count, elements, 0, NULL));
    free(elements);
}

static int expect_present(void *user, const blitzdb_element *element) {
    (void)user;
    cr_assert_not_null(element);
    return 0;
}

/** Checks that single lookups read only the items and ordered pages that the hint has loaded. */
static void check_hint(uint32_t type, const char *prefix, size_t length) {
    int is_large = 0;
    load("key", type, prefix, length, 1);
    blitzdb_element *names = make_elements(prefix, NAMES, length / NAMES);
    forget();
    OK(blitzdb_collection_prefetch(db, T("key"), NAMES, names, &is_large));
    const struct addresses loaded_items = items, loaded_pages = whole_pages;

    forget();
    for (size_t i = 0; i < NAMES; i++)
        OK(blitzdb_collection_find(db, T("key"), type, 1, &names[i], expect_present, NULL));

    cr_assert_eq(is_large, 1);
    cr_assert_geq(items.count, NAMES);
    cr_assert(contains_all(&loaded_items, &items));
    if (length == VERY_LARGE) {
        size_t hits = 0;
        for (size_t i = 0; i < whole_pages.count; i++)
            hits += contains(&loaded_pages, whole_pages.all[i]);
        cr_assert_geq(hits, NAMES - 2); /* Two hashes may collide. */
    } else {
        cr_assert_eq(loaded_pages.count, 0);
    }
    free(names);
    OK(blitzdb_del(db, T("key")));
}

Test(prefetch, loads_the_items_that_lookups_read) {
    check_hint(HASH, "f", LARGE);
    check_hint(SET, "m", LARGE);
    check_hint(SET, "", LARGE); /* Integers are hashed in their encoded form. */
    check_hint(SORTED, "m", LARGE);
}

Test(prefetch, loads_the_ordered_pages_of_a_very_large_sorted_set) {
    check_hint(SORTED, "m", VERY_LARGE);
}

Test(prefetch, skips_other_keys) {
    static const char *const keys[] = {"small", "integers", "list", "string", "absent"};
    load("small", HASH, "f", SMALL, 1);
    load("integers", SET, "", 200, 1);
    load("list", LIST, "e", LARGE, 1);
    OK(blitzdb_set(db, T("string"), T("value")));
    forget();

    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        int is_large = 1;
        OK(blitzdb_collection_prefetch(db, T(keys[i]), parse("1 2 3"), parsed, &is_large));
        cr_assert_eq(is_large, 0, "%s", keys[i]);
    }

    cr_assert_eq(prefetched_names, 0);
}

Test(prefetch, checks_its_arguments) {
    load("key", SET, "m", LARGE, 1);
    OK(blitzdb_collection_prefetch(db, T("key"), 0, NULL, NULL));
    cr_assert_eq(blitzdb_collection_prefetch(NULL, T("key"), 0, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_collection_prefetch(db, T("key"), 1, NULL, NULL), BLITZDB_INVALID);
    cr_assert_eq(blitzdb_collection_prefetch(db, T("key"), 1, &(blitzdb_element){.size = 1}, NULL),
                 BLITZDB_INVALID);
}

Test(prefetch, is_no_use_of_the_key) {
    blitzdb_key_info info = BLITZDB_KEY_INFO_INIT;
    load("key", SET, "m", LARGE, 1);
    OK(blitzdb_set_memory_limit(db, 1 << 30, BLITZDB_EVICTION_ALLKEYS_LRU));

    OK(blitzdb_collection_prefetch(db, T("key"), parse("m1"), parsed, NULL));
    OK(blitzdb_inspect(db, T("key"), &info));
    cr_assert_eq(info.use, 0);

    OK(blitzdb_set_contains(db, T("key"), T("m1")));
    OK(blitzdb_inspect(db, T("key"), &info));
    cr_assert_eq(info.use, 1);
}

Test(prefetch, precedes_calls_on_several_elements) {
    load("key", HASH, "f", LARGE, 1);
    blitzdb_element *names = make_elements("f", NAMES, 7);
    forget();

    OK(blitzdb_collection_find(db, T("key"), HASH, NAMES, names, expect_present, NULL));
    cr_assert_eq(prefetched_names, NAMES);
    OK(blitzdb_collection_add(db, T("key"), HASH, NAMES, names, 0, NULL));
    cr_assert_eq(prefetched_names, 2 * NAMES);

    free(names);
}

Test(prefetch, precedes_the_removal_of_a_range_from_the_name_index) {
    const blitzdb_range last = {sizeof last, BLITZDB_RANGE_RANK, .first = -NAMES, .last = -1};
    load("key", SORTED, "m", LARGE, 1);
    forget();

    OK(blitzdb_collection_take(db, T("key"), SORTED, &last, NULL, NULL, &outcome));

    cr_assert_eq(outcome.removed, NAMES);
    cr_assert_eq(prefetched_names, NAMES);
}

/** Combines the keys "few" and "many", and returns the number of members in the result. */
static uint64_t combine(unsigned kind, uint32_t type, uint64_t limit) {
    const blitzdb_key keys[] = {{T("few"), 0}, {T("many"), 0}};
    const blitzdb_combine_options options = {sizeof options, .kind = kind, .type = type, .limit = limit};
    forget();
    OK(blitzdb_combine(db, 2, keys, &options, NULL, NULL, &outcome));
    return outcome.length;
}

/** `batched` counts the names whose cache misses overlap. */
static void check_combinations(uint32_t type, const char *prefix, const size_t *batched) {
    enum { FEW = 150, COMMON = FEW / 3 };
    load("few", type, prefix, FEW, 1);
    load("many", type, prefix, LARGE, 3);

    cr_assert_eq(combine(BLITZDB_INTERSECTION, type, 0), COMMON);
    cr_assert_eq(*batched, FEW);
    cr_assert_eq(combine(BLITZDB_DIFFERENCE, type, 0), FEW - COMMON);
    cr_assert_eq(*batched, FEW);
    cr_assert_eq(combine(BLITZDB_INTERSECTION, type, COMMON - 1), COMMON - 1);
    cr_assert_eq(combine(BLITZDB_INTERSECTION, type, 2), 2);
    cr_assert_eq(*batched, 0);

    OK(blitzdb_del(db, T("few")));
    OK(blitzdb_del(db, T("many")));
}

Test(prefetch, precedes_the_lookups_of_intersections_and_differences) {
    check_combinations(SET, "m", &descents_in_batches);
    check_combinations(SET, "", &prefetched_names);
    check_combinations(SORTED, "m", &prefetched_names);
}

Test(prefetch, of_keys_loads_the_page_of_a_small_collection) {
    const void *const keys[] = {"string", "json", "absent", "hash"};
    const size_t sizes[] = {6, 4, 6, 4};
    OK(blitzdb_set(db, T("string"), T("value")));
    OK(blitzdb_json_set(db, T("json"), "$", T("{\"a\":1}"), NULL));
    OK(add(db, "hash", HASH, "a=1 b=2", 0));
    forget();

    blitzdb_prefetch(db, 4, keys, sizes);
    OK(blitzdb_collection_find(db, T("hash"), HASH, parse("b"), parsed, expect_present, NULL));

    cr_assert_eq(roots.count, 2); /* the document and the hash */
    cr_assert(contains(&pages, roots.all[1]));
}
