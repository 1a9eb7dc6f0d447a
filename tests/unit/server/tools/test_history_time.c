/* The times and durations that blitzdb-cli history and recover accept. */
#include <criterion/criterion.h>
#include <stdlib.h>
#include <time.h>

#include "history_time.h"

#define NOW_MS INT64_C(1700000000000) /* 2023-11-14T22:13:20Z */

static void live_east_of_utc(void) {
    setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
    tzset();
}

Test(history_time, reads_what_people_write, .init = live_east_of_utc) {
    static const char *const cases[][2] = {
        {"2023-11-14T10:00:05Z", "2023-11-14T10:00:05.000Z"},
        {"2023-11-14t10:00:05.123456z", "2023-11-14T10:00:05.123Z"},
        {"2023-11-14 10:00 UTC", "2023-11-14T10:00:00.000Z"},
        {"2023-11-14T10:00:00+05:30", "2023-11-14T04:30:00.000Z"},
        {"2023-11-14 10:00:00 -0800", "2023-11-14T18:00:00.000Z"},
        {"2023-11-14T10:00", "2023-11-14T09:00:00.000Z"},
        {"2023-07-01", "2023-06-30T22:00:00.000Z"},
        {"9:30", "2023-11-14T08:30:00.000Z"},
        {"01:00+03", "2023-11-14T22:00:00.000Z"},
        {"1700000000", "2023-11-14T22:13:20.000Z"},
        {"@1700000000.5", "2023-11-14T22:13:20.500Z"},
        {"1700000000123", "2023-11-14T22:13:20.123Z"},
        {"now", "2023-11-14T22:13:20.000Z"},
        {"10m ago", "2023-11-14T22:03:20.000Z"},
        {"1 day 2h30s ago", "2023-11-13T20:12:50.000Z"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        int64_t time_ms = 0;
        cr_assert(history_time_read(cases[i][0], NOW_MS, &time_ms), "%s", cases[i][0]);
        const struct history_time_text printed = history_time_print(time_ms);
        cr_assert_str_eq(printed.text, cases[i][1], "%s gives %s", cases[i][0], printed.text);
    }
}

Test(history_time, refuses_the_rest, .init = live_east_of_utc) {
    static const char *const cases[] = {"",
                                        "0",
                                        "-5",
                                        "10m",
                                        "ago",
                                        "10 ago",
                                        "1 month ago",
                                        "2023-02-30",
                                        "2023-11-14T25:00",
                                        "2023-11-14T10:00:61",
                                        "2023-11-14T10:00+1",
                                        "2023-03-26T02:30",
                                        "14/11/2023",
                                        "999999999d ago",
                                        "99999999999999999999"};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        cr_assert_not(history_time_read(cases[i], NOW_MS, &(int64_t){0}), "%s", cases[i]);
}
