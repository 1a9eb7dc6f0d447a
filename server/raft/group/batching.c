#include "raft/group/batching.h"

#include <stdatomic.h>

bool bzs_batching_add(struct bzs_batching *batching, unsigned count) {
    uint64_t arrived = atomic_fetch_add(&batching->arrived, count) + count;
    return arrived >= batching->awaited;
}

static void begin_delay(struct bzs_batching *batching, int64_t now_ns) {
    uint64_t awaited = batching->arrived + batching->in_flight;
    batching->in_flight = 0;
    if (awaited - batching->proposed < BZS_BATCHING_MIN)
        return;
    batching->awaited = awaited;
    batching->until_ns = now_ns + BZS_BATCHING_DELAY_MS * INT64_C(1000000);
}

bool bzs_batching_delays_proposal(struct bzs_batching *batching, int64_t now_ns) {
    if (batching->in_flight > 0)
        begin_delay(batching, now_ns);
    if (now_ns < batching->until_ns && batching->arrived < batching->awaited)
        return true;
    batching->until_ns = 0;
    /*
     * `awaited` is cleared before `arrived` is read. A client that saw the old value and so did not wake the
     * member is then certain to be counted in this proposal.
     */
    batching->awaited = 0;
    batching->in_flight = batching->arrived - batching->proposed;
    batching->proposed += batching->in_flight;
    if (batching->in_flight > 0)
        batching->batch_size = batching->in_flight;
    return false;
}
