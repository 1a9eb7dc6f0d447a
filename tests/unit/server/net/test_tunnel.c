/* How the tunnels of forwarded clients share a link, and how much data each of them has in flight. */
#include <criterion/criterion.h>

#include "net/tunnel.h"
#include "session/shared/worker.h"

static struct bzs_worker worker;
static struct bzs_tunnel_link shared = {.worker = &worker, .stage = BZS_TUNNEL_LINK_OPEN};
static struct bzs_tunnel tunnel = {.link = &shared, .credit = 16 << 20};

/** Sends pieces of one size until the link refuses one, and returns the bytes that it has accepted. */
static size_t fill_with(size_t size) {
    static const char bytes[2 * BZS_TUNNEL_SMALL_MAX];
    size_t total = 0;
    while (bzs_tunnel_send(&tunnel, (struct bzs_slice){bytes, size}) == size)
        total += size;
    return total;
}

Test(tunnel, small_data_passes_bulk_data_up_to_a_limit) {
    const size_t bulk_bytes = fill_with(BZS_TUNNEL_SMALL_MAX + 1);
    cr_assert(bzs_tunnel_link_is_congested(&shared));
    const size_t small_bytes = fill_with(BZS_TUNNEL_SMALL_MAX);

    cr_assert_lt(bulk_bytes, BZS_TUNNEL_QUEUED_MAX + 2 * BZS_FRAME_CONTENT_MAX);
    cr_assert_eq(small_bytes, BZS_TUNNEL_OVERTAKING_MAX);
    /* The room that the socket frees next belongs to the tunnels that have been waiting. */
    shared.connection.output.begin += BZS_FRAME_CONTENT_MAX;
    cr_assert_eq(fill_with(1), 0);
    bzs_input_deinit(&shared.connection.output);
}

/**
 * Receives as much data as the credit and the bandwidth allow in each of 40 round trips. Returns the credit
 * of the other end.
 */
static size_t receive_from(int64_t round_trip_ms, size_t bytes_per_trip, bool client_reads) {
    static const char bytes[BZS_FLOW_WINDOW_MAX];
    struct bzs_reply unread;
    bzs_reply_init(&unread);
    shared.round_trip_ms = round_trip_ms;
    for (int i = 0; i < 40; i++) {
        const size_t size = tunnel.window < bytes_per_trip ? tunnel.window : bytes_per_trip;
        worker.tick_ms += round_trip_ms;
        cr_assert(bzs_tunnel_receive(&tunnel, (struct bzs_slice){bytes, size}, &unread));
        bzs_reply_consume(&unread, client_reads ? size : 0);
        bzs_tunnel_give_credit(&tunnel, bzs_reply_pending(&unread));
    }
    cr_assert_leq(bzs_reply_pending(&unread), BZS_FLOW_WINDOW_MAX);
    bzs_reply_deinit(&unread);
    return tunnel.window;
}

Test(tunnel, the_window_follows_the_bandwidth_and_the_delay) {
    tunnel.window = BZS_TUNNEL_WINDOW;
    tunnel.limit = bzs_flow_window_of(BZS_TUNNEL_WINDOW);

    cr_assert_eq(receive_from(0, SIZE_MAX, true), BZS_TUNNEL_WINDOW);
    cr_assert_eq(receive_from(50, SIZE_MAX, true), BZS_FLOW_WINDOW_MAX);
    cr_assert_leq(receive_from(50, 400000, true), 2 * 400000);
    cr_assert_eq(receive_from(50, SIZE_MAX, false), 0);
}

Test(tunnel, much_credit_is_used_in_several_turns) {
    static const char bytes[BZS_FLOW_WINDOW_MAX];

    cr_assert_eq(bzs_tunnel_send(&tunnel, (struct bzs_slice){bytes, sizeof bytes}), BZS_TUNNEL_WINDOW);
    bzs_input_deinit(&shared.connection.output);
}
