#include <criterion/criterion.h>

#include "raft/group/batching.h"

enum { NOW_NS = 5000, LATER_NS = NOW_NS + BZS_BATCHING_DELAY_MS * 1000000 };

static struct bzs_batching batching;

static void propose_for(unsigned clients, unsigned latecomers) {
    cr_assert(bzs_batching_add(&batching, clients));
    cr_assert_not(bzs_batching_delays_proposal(&batching, NOW_NS));
    cr_assert(bzs_batching_add(&batching, latecomers));
}

/* A small number of clients never wait for each other. */
Test(batching, few_are_proposed_at_once) {
    propose_for(BZS_BATCHING_MIN - 2, 1);

    cr_assert_not(bzs_batching_delays_proposal(&batching, NOW_NS));
}

/* Two halves merge into one batch, and only the last client wakes the member. */
Test(batching, waits_for_those_just_answered) {
    propose_for(20, 30);

    cr_assert(bzs_batching_delays_proposal(&batching, NOW_NS));
    cr_assert_not(bzs_batching_add(&batching, 19));
    cr_assert(bzs_batching_delays_proposal(&batching, NOW_NS));
    cr_assert(bzs_batching_add(&batching, 1));
    cr_assert_not(bzs_batching_delays_proposal(&batching, NOW_NS));
    cr_assert_eq(batching.in_flight, 50);
}

/* The leader waits only once for clients that do not come back. */
Test(batching, gives_up) {
    propose_for(50, 0);

    cr_assert(bzs_batching_delays_proposal(&batching, NOW_NS));
    cr_assert(bzs_batching_delays_proposal(&batching, LATER_NS - 1));
    cr_assert_not(bzs_batching_delays_proposal(&batching, LATER_NS));
    cr_assert(bzs_batching_add(&batching, 0));
    cr_assert_not(bzs_batching_delays_proposal(&batching, LATER_NS));
}
