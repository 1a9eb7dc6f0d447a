#include "group/crowd.h"

#include <stdatomic.h>

bool bzs_crowd_join(struct bzs_crowd *crowd, unsigned count) {
    uint64_t arrived = atomic_fetch_add(&crowd->arrived, count) + count;
    return arrived >= crowd->awaited;
}

static void expect_answered(struct bzs_crowd *crowd, int64_t now_ns) {
    uint64_t awaited = crowd->arrived + crowd->under_way;
    crowd->under_way = 0;
    if (awaited - crowd->proposed < BZS_CROWD_MIN)
        return;
    crowd->awaited = awaited;
    crowd->until_ns = now_ns + BZS_CROWD_LINGER_MS * INT64_C(1000000);
}

bool bzs_crowd_lingers(struct bzs_crowd *crowd, int64_t now_ns) {
    if (crowd->under_way > 0)
        expect_answered(crowd, now_ns);
    if (now_ns < crowd->until_ns && crowd->arrived < crowd->awaited)
        return true;
    crowd->until_ns = 0;
    crowd->awaited = 0; /* first: who has not woken the member is in the proposal */
    crowd->under_way = crowd->arrived - crowd->proposed;
    crowd->proposed += crowd->under_way;
    return false;
}
