#include <criterion/criterion.h>

#include "group/crowd.h"

enum { NOW_NS = 5000, LATER_NS = NOW_NS + BZS_CROWD_LINGER_MS * 1000000 };

static struct bzs_crowd crowd;

static void propose_for(unsigned clients, unsigned latecomers) {
    cr_assert(bzs_crowd_join(&crowd, clients));
    cr_assert_not(bzs_crowd_lingers(&crowd, NOW_NS));
    cr_assert(bzs_crowd_join(&crowd, latecomers));
}

/* Few clients never wait for each other. */
Test(crowd, few_are_proposed_at_once) {
    propose_for(BZS_CROWD_MIN - 2, 1);

    cr_assert_not(bzs_crowd_lingers(&crowd, NOW_NS));
}

/* Two halves become one, and only the last client wakes the member. */
Test(crowd, waits_for_those_just_answered) {
    propose_for(20, 30);

    cr_assert(bzs_crowd_lingers(&crowd, NOW_NS));
    cr_assert_not(bzs_crowd_join(&crowd, 19));
    cr_assert(bzs_crowd_lingers(&crowd, NOW_NS));
    cr_assert(bzs_crowd_join(&crowd, 1));
    cr_assert_not(bzs_crowd_lingers(&crowd, NOW_NS));
    cr_assert_eq(crowd.under_way, 50);
}

/* Those who stay away are waited for once. */
Test(crowd, gives_up) {
    propose_for(50, 0);

    cr_assert(bzs_crowd_lingers(&crowd, NOW_NS));
    cr_assert(bzs_crowd_lingers(&crowd, LATER_NS - 1));
    cr_assert_not(bzs_crowd_lingers(&crowd, LATER_NS));
    cr_assert(bzs_crowd_join(&crowd, 0));
    cr_assert_not(bzs_crowd_lingers(&crowd, LATER_NS));
}
