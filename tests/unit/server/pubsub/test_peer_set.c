/* The members of one topic: growth, removal, and failed allocations. */
#include "pubsub/peer_set.h"

#include "peer_fixture.h"
#include "pubsub/pubsub.h"
#include "refuse_allocations.h"

enum { MANY = 300 };

static struct bzs_peer *many[MANY];
static struct bzs_peer_set set;

static void open_set(void) {
    peers_open();
    for (unsigned i = 0; i < MANY; i++)
        many[i] = bzs_peer_create(&fixture_hub, &fixture_box, i, NULL);
}

static void close_set(void) {
    allocations_left = -1;
    bzs_peer_set_deinit(&set);
    for (unsigned i = 0; i < MANY; i++)
        bzs_peer_retire(many[i]);
    peers_close();
}

TestSuite(peer_set, .init = open_set, .fini = close_set);

static bool add(unsigned index) {
    return bzs_peer_set_add(&set, (struct bzs_peer_slot){.peer = many[index]});
}

/** Checks that the set has, and holds, exactly the peers from `begin` up to `end`. */
static void expect_members(unsigned begin, unsigned end) {
    unsigned wrong = 0;
    for (unsigned i = 0; i < MANY; i++) {
        const bool is_member = i >= begin && i < end;
        wrong +=
            (bzs_peer_set_find(&set, many[i]) != NULL) != is_member || many[i]->holders != 1u + is_member;
    }
    cr_assert_eq(wrong, 0);
    cr_assert_eq(set.count, end - begin);
}

Test(peer_set, grows_and_shrinks_with_its_members) {
    for (unsigned i = 0; i < MANY; i++) {
        cr_assert(add(i));
        expect_members(0, i + 1);
    }
    for (unsigned i = 0; i < MANY; i++) {
        bzs_peer_set_remove(&set, many[i]);
        expect_members(i + 1, MANY);
        cr_assert_lt(set.mask, 8 * (set.count + 1));
    }
}

Test(peer_set, removes_from_a_full_table) {
    cr_assert(add(0));
    for (unsigned i = 1; i < MANY; i++) {
        cr_assert(add(i));
        cr_assert_eq(set.count, set.mask + 1);
        bzs_peer_set_remove(&set, many[i - 1]);
        expect_members(i, i + 1);
    }
}

Test(peer_set, keeps_its_members_without_memory) {
    allocations_left = 0;
    cr_assert(add(0));
    cr_assert_not(add(1));
    expect_members(0, 1);

    allocations_left = -1;
    for (unsigned i = 1; i < MANY; i++)
        cr_assert(add(i));
    allocations_left = 0;
    for (unsigned i = 1; i < MANY; i++)
        bzs_peer_set_remove(&set, many[i]);
    expect_members(0, 1);
}

Test(peer_set, a_failed_subscription_leaves_nothing_behind) {
    struct bzs_topics *channels = &fixture_hub.channels;
    for (unsigned i = 0; i < PEERS; i++) {
        struct bzs_link *list = &peers[i]->subscriptions[BZS_SUBSCRIPTION_CHANNEL];
        for (int allowed = 0;; allowed++) {
            allocations_left = allowed;
            if (bzs_topics_join(channels, slice_of("news"), peers[i], list) == BZS_JOINED)
                break;
            cr_assert(bzs_link_is_alone(list));
            cr_assert_eq(channels->member_count, i);
            cr_assert_eq(channels->topic_count, i > 0);
        }
    }
}

Test(peer_set, each_of_many_subscribers_gets_a_message_once) {
    for (unsigned i = 0; i < MANY; i++)
        cr_assert_eq(bzs_topics_join(&fixture_hub.channels, slice_of("news"), many[i], NULL), BZS_JOINED);

    cr_assert_eq(bzs_publish_count(&fixture_hub, slice_of("news"), false), MANY);
    cr_assert_eq(bzs_publish(&fixture_hub, slice_of("news"), slice_of("x")), MANY);

    cr_assert_eq(fixture_box.count, MANY);
    for (unsigned i = 0; i < MANY; i++)
        cr_assert_eq(many[i]->queued_bytes, fixture_box.envelopes->message->size);
}
