/* When the server returns freed memory to the system. */
#include <criterion/criterion.h>

#include "base/heap.h"

static struct bzs_trim_schedule schedule;
static uint64_t used_mib = 10;

static unsigned count_trims(uint64_t overhead_mib, unsigned seconds) {
    unsigned trims = 0;
    while (seconds-- > 0)
        trims += bzs_heap_trim_is_due(&schedule, (used_mib + overhead_mib) << 20, used_mib << 20);
    return trims;
}

Test(heap, a_small_overhead_is_left_alone) {
    cr_assert_eq(count_trims(8, 100), 0);
    used_mib = 1000;
    cr_assert_eq(count_trims(200, 100), 0);
}

Test(heap, trims_become_rare_while_the_memory_is_in_use) {
    cr_assert_eq(count_trims(100, 33), 6);
    cr_assert_eq(count_trims(101, 1000), 5);
}

Test(heap, a_trim_follows_each_rise) {
    for (unsigned i = 0; i < 3; i++) {
        cr_assert_eq(count_trims(100, 2), 1);
        (void)count_trims(20, 100);
    }
}
