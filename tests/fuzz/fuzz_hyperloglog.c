/* Any bytes are a HyperLogLog or are refused. What is accepted stays valid when it is added to or merged, and
 * has the same registers as its dense form. */
#include <stdlib.h>
#include <string.h>

#include "strings/hyperloglog_format.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/** Ends the run: a property does not hold. */
static void require(int holds) {
    if (!holds)
        abort();
}

static void require_registers(struct bzd_hll *hll, const struct bzd_hll_union *wanted) {
    struct bzd_hll_union found = {.has_dense = false};
    require(bzd_hll_decode(hll, hll->bytes, hll->size, NULL) == BLITZDB_OK);
    bzd_hll_union_add(&found, hll->bytes);
    require(memcmp(found.registers, wanted->registers, sizeof(found.registers)) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct bzd_hll hll;
    struct bzd_hll_union all = {.has_dense = false};
    bzd_hll_init(&hll, size % 2 == 0 ? SIZE_MAX : size + 8);
    if (bzd_hll_decode(&hll, data, size, &(struct bzd_slice){data, 0}) != BLITZDB_OK)
        return 0;
    struct bzd_hll dense = hll;
    bzd_hll_make_dense(&dense);
    for (size_t i = 0; i <= BZD_HLL_HEAD_SIZE; i++) {
        struct bzd_slice element = {(const char *)data, i};
        require(bzd_hll_add(&hll, element) == bzd_hll_add(&dense, element));
    }
    bzd_hll_union_add(&all, dense.bytes);
    require(bzd_hll_registers_estimate(all.registers) >= 0);
    require(bzd_hll_registers_estimate(all.registers) == bzd_hll_estimate(hll.bytes, hll.size));
    require_registers(&hll, &all);

    all.has_dense = false;
    bzd_hll_init(&hll, SIZE_MAX);
    bzd_hll_merge(&hll, &all);
    require_registers(&hll, &all);
    return 0;
}
