/* The table of keys that clients keep: who is told, once, and who is not. */
#include "pubsub/tracking.h"

#include "peer_fixture.h"
#include "pubsub/broadcast.h"
#include "refuse_allocations.h"

TestSuite(tracking, .init = peers_open, .fini = peers_close);

static void start(unsigned index, unsigned flags, struct bzs_peer *redirect) {
    cr_assert(bzs_tracking_start(&fixture_hub, peers[index], flags, redirect));
}

static void remember(unsigned index, const char *key) {
    bzs_tracking_remember(&fixture_hub, peers[index], slice_of(key));
}

static const char *after_change_of(const char *key, uint64_t writer) {
    bzs_tracking_invalidate(&fixture_hub, slice_of(key), writer);
    return peers_mail();
}

/* A client is told once of a key that it has read, and not of others. */
Test(tracking, tells_once) {
    start(0, 0, NULL);
    remember(0, "a");
    remember(0, "a");

    cr_assert_str_eq(after_change_of("b", 0), "");
    cr_assert_str_eq(after_change_of("a", 0), "1:*1..$1..a.. ");
    cr_assert_str_eq(after_change_of("a", 0), "");
    remember(0, "a");
    cr_assert_str_eq(after_change_of("a", 0), "1:*1..$1..a.. ");
}

/* The writer is told as well, unless it said NOLOOP. */
Test(tracking, spares_the_writer_with_noloop) {
    start(0, 0, NULL);
    start(1, BZS_TRACKING_NOLOOP, NULL);
    remember(0, "a");
    remember(1, "a");
    cr_assert_str_eq(after_change_of("a", peers[1]->id), "1:*1..$1..a.. ");
    remember(0, "a");
    cr_assert_str_eq(after_change_of("a", peers[0]->id), "1:*1..$1..a.. ");
}

/* With BCAST everything with the prefix is told, read or not, again and again. */
Test(tracking, broadcasts_prefixes) {
    start(2, BZS_TRACKING_BCAST, NULL);
    cr_assert(bzs_tracking_add_prefix(&fixture_hub, peers[2], slice_of("user:")));

    cr_assert_str_eq(after_change_of("user:1", 0), "3:*1..$6..user:1.. ");
    cr_assert_str_eq(after_change_of("user:1", 0), "3:*1..$6..user:1.. ");
    cr_assert_str_eq(after_change_of("user", 0), "");
    cr_assert_str_eq(after_change_of("a user:", 0), "");
}

static void start_broadcast(unsigned index, unsigned flags, const char *prefix) {
    start(index, BZS_TRACKING_BCAST | flags, NULL);
    cr_assert(bzs_tracking_add_prefix(&fixture_hub, peers[index], slice_of(prefix)));
}

/* A batch is sent when the outermost one ends: sorted, without duplicates, and with NOLOOP without the keys
 * that only the client itself changed. */
Test(tracking, broadcasts_a_batch) {
    start_broadcast(0, 0, "k");
    start_broadcast(1, BZS_TRACKING_NOLOOP, "k");

    bzs_broadcast_begin();
    bzs_broadcast_begin();
    cr_assert_str_eq(after_change_of("k2", 0), "");
    cr_assert_str_eq(after_change_of("k2", peers[1]->id), "");
    bzs_broadcast_end(&fixture_hub);
    cr_assert_str_eq(after_change_of("k1", peers[1]->id), "");
    bzs_broadcast_end(&fixture_hub);

    cr_assert_str_eq(peers_mail(), "1:*2..$2..k1..$2..k2.. 2:*1..$2..k2.. ");
}

/* Whichever allocation fails, the client either learns every key or is closed. */
Test(tracking, broadcasts_without_memory) {
    start_broadcast(0, 0, "k");
    for (int allowed = 0; allowed < 8; allowed++) {
        peers[0]->dropped = false;
        allocations_left = allowed;
        bzs_broadcast_begin();
        bzs_tracking_invalidate(&fixture_hub, slice_of("k1"), 0);
        bzs_tracking_invalidate(&fixture_hub, slice_of("k2"), 0);
        bzs_broadcast_end(&fixture_hub);
        allocations_left = -1;

        bool is_closed = peers[0]->dropped || fixture_box.has_lost;
        const char *mail = peers_mail();
        cr_assert(is_closed || (strstr(mail, "k1") != NULL && strstr(mail, "k2") != NULL), "%s", mail);
    }
}

/* Another client may take the invalidations. */
Test(tracking, redirects) {
    start(0, 0, peers[3]);
    remember(0, "a");
    cr_assert_str_eq(after_change_of("a", 0), "4:*1..$1..a.. ");
}

/* A flush forgets every key and tells everybody who tracks, whatever it has read. */
Test(tracking, tells_a_flush) {
    start(0, 0, NULL);
    start(1, BZS_TRACKING_BCAST, NULL);
    remember(0, "a");
    bzs_tracking_invalidate_all(&fixture_hub);

    const char *mail = peers_mail();
    cr_assert(strcmp(mail, "1: 2: ") == 0 || strcmp(mail, "2: 1: ") == 0, "%s", mail);
    cr_assert_eq(fixture_hub.cached_keys.topic_count, 0);
    cr_assert_eq(fixture_hub.cached_keys.member_count, 0);

    /* The old entries are freed later, and a key that was read again meanwhile stays. */
    remember(0, "a");
    const unsigned holders = peers[0]->holders;
    bzs_topics_free_discarded(&fixture_hub.cached_keys);
    cr_assert_eq(peers[0]->holders, holders - 1);
    cr_assert_eq(bzs_topics_size(&fixture_hub.cached_keys, bzs_slice_of("a")), 1);
}

/* Beyond its bound the table forgets keys, and their readers are told that these are not valid. */
Test(tracking, bounds_the_table) {
    char key[16];
    fixture_config.tracking_keys_max = 10;
    start(0, 0, NULL);
    for (unsigned i = 0; i < 30; i++) {
        snprintf(key, sizeof(key), "key%02u", i);
        remember(0, key);
    }
    size_t told = 0;
    for (const char *at = peers_mail(); (at = strstr(at, "key")) != NULL; at++)
        told++;

    cr_assert_eq(told, 20);
    cr_assert_eq(fixture_hub.cached_keys.topic_count, 10);
}

/** A client that reads a key and goes. */
static void visit(const char *key) {
    struct bzs_peer *peer = bzs_peer_create(&fixture_hub, &fixture_box, PEERS + 1, NULL);
    cr_assert_not_null(peer);
    bzs_tracking_remember(&fixture_hub, peer, slice_of(key));
    bzs_peer_retire(peer);
}

/* The bound is one of keys, so a key that everybody reads must not keep all who ever came. */
Test(tracking, forgets_readers_that_have_gone) {
    for (unsigned i = 0; i < PEERS; i++)
        start(i, 0, NULL);
    for (unsigned i = 0; i < 10000; i++) {
        visit("hot");
        if (i % 2000 == 0)
            remember(i / 2000, "hot");
        cr_assert_leq(fixture_hub.cached_keys.member_count, 4 * PEERS);
    }
    const char *mail = after_change_of("hot", 0);
    for (unsigned i = 0; i < PEERS; i++) {
        char expected[32];
        snprintf(expected, sizeof(expected), "%u:*1..$3..hot.. ", i + 1);
        cr_assert_not_null(strstr(mail, expected), "%s in %s", expected, mail);
    }
    cr_assert_eq(fixture_hub.cached_keys.member_count, 0);
}

/* Who has turned it off is told nothing, also of what was read before. */
Test(tracking, ends) {
    start(0, 0, NULL);
    cr_assert_eq(fixture_hub.watching, BZS_WATCHING_TRACKING);
    remember(0, "a");
    bzs_tracking_stop(&fixture_hub, peers[0]);

    cr_assert_str_eq(after_change_of("a", 0), "");
    cr_assert_eq(fixture_hub.watching, 0);
}
