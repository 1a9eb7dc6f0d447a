/* Tests the radix heap of deadlines. */
#include <criterion/criterion.h>

#include "base/deadlines.h"

enum { TIMER_COUNT = 2000, TIMEOUT_BITS = 16 };

static struct timer {
    struct bzs_link link;
    int64_t until_ms, fired_ms;
    unsigned visits;
} timers[TIMER_COUNT];
static struct bzs_deadlines deadlines;

static void fire_due_timers(int64_t now_ms) {
    struct bzs_link taken;
    bzs_link_init(&taken);
    if (deadlines.earliest_ms <= now_ms)
        bzs_deadlines_take(&deadlines, now_ms, &taken);
    while (!bzs_link_is_alone(&taken)) {
        struct timer *timer = BZS_LINK_OWNER(taken.next, struct timer, link);
        bzs_link_remove(&timer->link);
        timer->visits++;
        if (timer->until_ms <= now_ms)
            timer->fired_ms = now_ms;
        else
            bzs_deadlines_add(&deadlines, &timer->link, timer->until_ms, now_ms);
    }
}

/* Each timer fires exactly at its deadline after a few visits, also when the clock passes a power of two. */
Test(radix_heap, fires_on_time_with_few_visits) {
    int64_t now_ms = ((int64_t)1 << 40) - TIMER_COUNT / 2;
    bzs_deadlines_init(&deadlines);

    for (int i = 0; i < TIMER_COUNT; i++, now_ms++) {
        timers[i].until_ms = i % 10 == 9 ? INT64_MAX : now_ms + i * 7919 % (1 << TIMEOUT_BITS);
        bzs_link_init(&timers[i].link);
        bzs_deadlines_add(&deadlines, &timers[i].link, timers[i].until_ms, now_ms);
        if (i % 10 == 8)
            bzs_link_remove(&timers[i].link);
        fire_due_timers(now_ms);
    }
    while (deadlines.earliest_ms != INT64_MAX)
        fire_due_timers(deadlines.earliest_ms);

    for (int i = 0; i < TIMER_COUNT; i++) {
        cr_assert_eq(timers[i].fired_ms, i % 10 < 8 ? timers[i].until_ms : 0);
        cr_assert_leq(timers[i].visits, i % 10 < 8 ? TIMEOUT_BITS + 1 : 0);
    }
}
