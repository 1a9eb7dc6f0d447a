/**
 * @file
 * @brief The sliding window of requests that a leader has sent to another shard, and that await responses.
 *
 * The other shard executes the requests in order, so one response also acknowledges all earlier requests. The
 * window grows until the latency has doubled. That fills a link with a long round-trip time, but builds no
 * long queue in front of the gossip and the published messages on a slow link.
 */
#ifndef BLITZDB_SERVER_REQUEST_WINDOW_H
#define BLITZDB_SERVER_REQUEST_WINDOW_H

#include "sharding/cluster_message.h"

enum { BZS_WINDOW_REQUESTS_MAX = 32 };

/** A request that awaits its response. */
struct bzs_pending_request {
    struct bzs_cluster_message message;
    void *owned_body; /**< The window frees this pointer. It is NULL if the body is borrowed. */
    int64_t sent_ms;  /**< When the request was first sent, or was repeated after a BUSY response. */
};

/** A zeroed window is empty, and has room for one request. */
struct bzs_request_window {
    struct bzs_pending_request requests[BZS_WINDOW_REQUESTS_MAX]; /**< The oldest request is first. */
    size_t count, size_bytes, limit_bytes;
    int64_t latency_ms;     /**< The longest recent wait for a response. */
    int64_t min_latency_ms; /**< The shortest wait for the response to a large request, or 0. */
};

/** Returns true if the next request must wait for a response. */
bool bzs_request_window_is_full(const struct bzs_request_window *window);

/** Adds a request to a window that is not full. */
void bzs_request_window_add(struct bzs_request_window *window, struct bzs_pending_request request);

/** Removes the requests up to and including `step`, and adapts the limit to their latency. */
void bzs_request_window_acknowledge(struct bzs_request_window *window, uint64_t step, int64_t now_ms);

/** Discards all requests and measurements. */
void bzs_request_window_clear(struct bzs_request_window *window);

#endif
