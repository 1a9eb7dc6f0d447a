/* How the tunnels of forwarded clients share a link whose socket takes nothing. */
#include <criterion/criterion.h>

#include "net/tunnel.h"

static struct bzs_tunnel_link shared = {.stage = BZS_TUNNEL_LINK_OPEN};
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
