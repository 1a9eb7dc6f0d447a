/**
 * @file
 * @brief A flow control window that follows the bandwidth-delay product of a link.
 *
 * The size is set to twice the bytes that were delivered per round trip. The size therefore doubles as long
 * as the window is what limits the transfer. Once the link is saturated, the transfer delays other data by
 * about one round trip.
 */
#ifndef BLITZDB_SERVER_FLOW_WINDOW_H
#define BLITZDB_SERVER_FLOW_WINDOW_H

#include <stdint.h>

/** The largest size in bytes. It is also the default limit of a TCP socket's send buffer in Linux. */
enum { BZS_FLOW_WINDOW_MAX = 4 << 20 };

/** A flow control window. Each measurement of the throughput lasts until `size_bytes` have been delivered. */
struct bzs_flow_window {
    uint32_t size_bytes, min_bytes;
    uint64_t delivered_bytes; /**< The bytes that the current measurement has counted. */
    int64_t began_ms;         /**< When the current measurement began. */
};

/** Returns a new window, whose size starts at the minimum. */
static inline struct bzs_flow_window bzs_flow_window_of(uint32_t min_bytes) {
    return (struct bzs_flow_window){.size_bytes = min_bytes, .min_bytes = min_bytes};
}

/** Counts delivered bytes, and adapts the size if that completes a measurement. */
static inline void bzs_flow_window_count(struct bzs_flow_window *window, uint64_t bytes, int64_t now_ms,
                                         int64_t round_trip_ms) {
    window->delivered_bytes += bytes;
    if (window->delivered_bytes < window->size_bytes)
        return;
    const int64_t elapsed_ms = now_ms - window->began_ms;
    int64_t size = 2 * round_trip_ms * window->size_bytes;
    size /= 1 + (elapsed_ms > round_trip_ms ? elapsed_ms : round_trip_ms);
    size = size > window->min_bytes ? size : window->min_bytes;
    window->size_bytes = (uint32_t)(size < BZS_FLOW_WINDOW_MAX ? size : BZS_FLOW_WINDOW_MAX);
    window->delivered_bytes = 0;
    window->began_ms = now_ms;
}

#endif
