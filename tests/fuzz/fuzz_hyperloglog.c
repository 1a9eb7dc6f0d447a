/* Any bytes are a HyperLogLog or are refused. What is accepted stays valid when it is added to or merged, and
 * has the same registers as its dense form. */
#include <stdlib.h>
#include <string.h>

#include "commands/strings/hyperloglog_format.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/** Ends the run: a property does not hold. */
static void require(int holds) {
    if (!holds)
        abort();
}

static void require_registers(struct bzs_hll *hll, const struct bzs_hll_union *wanted) {
    struct bzs_hll_union found = {.has_dense = false};
    require(bzs_hll_decode(hll, hll->bytes, hll->size) == BZS_HLL_VALID);
    bzs_hll_union_add(&found, hll);
    require(memcmp(found.registers, wanted->registers, sizeof(found.registers)) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct bzs_hll hll;
    struct bzs_hll_union all = {.has_dense = false};
    bzs_hll_init(&hll, size % 2 == 0 ? SIZE_MAX : size + 8);
    if (bzs_hll_decode(&hll, data, size) != BZS_HLL_VALID)
        return 0;
    struct bzs_hll dense = hll;
    bzs_hll_make_dense(&dense);
    for (size_t i = 0; i <= BZS_HLL_HEAD_SIZE; i++) {
        struct bzs_slice element = {(const char *)data, i};
        require(bzs_hll_add(&hll, element) == bzs_hll_add(&dense, element));
    }
    bzs_hll_union_add(&all, &dense);
    require(bzs_hll_union_estimate(&all) >= 0);
    require_registers(&hll, &all);

    all.has_dense = false;
    bzs_hll_init(&hll, SIZE_MAX);
    bzs_hll_add_union(&hll, &all);
    require_registers(&hll, &all);
    return 0;
}
