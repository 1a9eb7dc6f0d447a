/* The set of hashes: growth, collisions and a refused allocation. */
#include <criterion/criterion.h>

#include "base/hash_set.h"

static bool refuses_memory;

void *real_calloc(size_t count, size_t size) __asm__("__real_calloc");
void *calloc_or_refuse(size_t count, size_t size) __asm__("__wrap_calloc");

void *calloc_or_refuse(size_t count, size_t size) {
    return refuses_memory ? NULL : real_calloc(count, size);
}

/* These hashes all begin to probe at the last slot. */
static uint64_t colliding(uint64_t number) {
    return number << 32 | UINT32_MAX;
}

Test(hash_set, keeps_each_hash_once_while_it_grows) {
    struct bzs_hash_set set = {0};
    cr_assert_not(bzs_hash_set_contains(&set, 0));

    cr_assert(bzs_hash_set_add(&set, 0));
    for (unsigned i = 0; i < 1000; i++)
        cr_assert(bzs_hash_set_add(&set, colliding(i % 500)));

    cr_assert(set.count == 501 && bzs_hash_set_contains(&set, 0));
    for (unsigned i = 0; i < 1000; i++)
        cr_assert_eq(bzs_hash_set_contains(&set, colliding(i)), i < 500);
    bzs_hash_set_deinit(&set);
}

Test(hash_set, a_refused_allocation_loses_nothing) {
    struct bzs_hash_set set = {0};
    unsigned added = 1;
    cr_assert(bzs_hash_set_add(&set, colliding(0)));

    refuses_memory = true;
    while (added < 1000 && bzs_hash_set_add(&set, colliding(added)))
        added++;
    refuses_memory = false;

    cr_assert_lt(added, 1000);
    for (unsigned i = 0; i <= added; i++)
        cr_assert_eq(bzs_hash_set_contains(&set, colliding(i)), i < added);
    bzs_hash_set_deinit(&set);
}
