/* Tests that the reply for a set of integers is sorted, even while allocations fail. */
#include <stdio.h>

#include "commands/collections/listing.h"
#include "refuse_allocations.h"
#include "session_fixture.h"

/* The array of integers has to grow twice: from the inline array to the heap, and then on the heap. */
enum { MEMBER_COUNT = 2 * BZS_INTEGERS_INLINE + 1 };

static char sorted_members[MEMBER_COUNT * 16];

static void create_set(void) {
    char settings[] = "loglevel warning\nset-max-intset-entries 5000\n ", command[32];
    struct talk talk;
    size_t size = 0;
    open_worker_with(settings);
    begin_talk(&talk);
    for (int i = 0; i < MEMBER_COUNT; i++) {
        snprintf(command, sizeof(command), "SADD s %d", 1000 + MEMBER_COUNT - 1 - i);
        cr_assert_str_eq(ask(&talk, command), ":1\r\n");
        size +=
            (size_t)snprintf(sorted_members + size, sizeof(sorted_members) - size, "$4\r\n%d\r\n", 1000 + i);
    }
    end_talk(&talk);
}

TestSuite(listing, .init = create_set, .fini = close_worker);

/** Returns true if the reply has all members in order. Any other reply must close the connection or say OOM.
 */
static bool is_answered(const struct bzs_slice *argv, size_t argc, int allocations) {
    struct talk talk;
    begin_talk(&talk);
    /* The reply gets its memory first, so that only the sorting can fail. */
    bzs_reply_bulk(&talk.reply, sorted_members, sizeof(sorted_members));
    bzs_reply_truncate(&talk.reply, 0);

    allocations_left = allocations;
    bzs_session_run(&talk.session, argv, argc);
    allocations_left = -1;
    bzs_account_close(&talk.session);

    const char *reply = talk.reply.data + talk.reply.sent;
    size_t size = bzs_reply_pending(&talk.reply);
    bool is_refusal = talk.reply.failed || (size >= 4 && memcmp(reply, "-OOM", 4) == 0);
    if (!is_refusal)
        cr_assert_not_null(memmem(reply, size, sorted_members, strlen(sorted_members)),
                           "%s with %d allocations", argv[0].data, allocations);
    end_talk(&talk);
    return !is_refusal;
}

static void fail_each_allocation(const struct bzs_slice *argv, size_t argc) {
    int allocations = 0;
    while (!is_answered(argv, argc, allocations))
        cr_assert_lt(++allocations, 100);
    cr_assert_geq(allocations, 2);
}

/* The sort makes different comparisons for each count. The numbers are added in a scattered order. */
Test(listing, sorts_every_number_of_integers) {
    enum { COUNT_MAX = 131, STRIDE = 50 };
    char command[32], wanted[COUNT_MAX * 16];
    bool is_member[COUNT_MAX] = {0};
    struct talk talk;
    begin_talk(&talk);
    for (int count = 1; count <= COUNT_MAX; count++) {
        const int added = count * STRIDE % COUNT_MAX;
        snprintf(command, sizeof(command), "SADD few %d", added - 70);
        cr_assert_str_eq(ask(&talk, command), ":1\r\n");
        is_member[added] = true;
        int size = sprintf(wanted, "*%d\r\n", count);
        for (int i = 0; i < COUNT_MAX; i++)
            if (is_member[i])
                size += sprintf(wanted + size, "$%d\r\n%d\r\n", snprintf(NULL, 0, "%d", i - 70), i - 70);
        cr_assert_str_eq(ask(&talk, "SMEMBERS few"), wanted);
    }
    end_talk(&talk);
}

/* The set has several pages, so the first step is dropped and replaced by the whole set. */
Test(listing, sscan_returns_each_integer_once_and_ends) {
    static char wanted[sizeof(sorted_members) + 32];
    struct talk talk;
    begin_talk(&talk);
    const int size = sprintf(wanted, "*2\r\n$1\r\n0\r\n*%d\r\n%s", MEMBER_COUNT, sorted_members);

    bzs_session_run(&talk.session, (const struct bzs_slice[]){{"SSCAN", 5}, {"s", 1}, {"0", 1}}, 3);
    bzs_account_close(&talk.session);
    cr_assert_eq(bzs_reply_pending(&talk.reply), (size_t)size);
    cr_assert_arr_eq(talk.reply.data + talk.reply.sent, wanted, (size_t)size);
    end_talk(&talk);
}

Test(listing, smembers_is_sorted_or_fails) {
    fail_each_allocation((const struct bzs_slice[]){{"SMEMBERS", 8}, {"s", 1}}, 2);
}

Test(listing, sscan_is_sorted_or_fails) {
    fail_each_allocation((const struct bzs_slice[]){{"SSCAN", 5}, {"s", 1}, {"0", 1}}, 3);
}
