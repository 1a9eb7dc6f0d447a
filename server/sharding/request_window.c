#include "sharding/request_window.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum {
    LIMIT_BYTES_MAX = 8 << 20, /* This is half of what the receiver's inbox holds. */
    LARGE_BYTES = 128 << 10,   /* The latency of a smaller request says little about the bandwidth. */
};

bool bzs_request_window_is_full(const struct bzs_request_window *window) {
    return window->count == BZS_WINDOW_REQUESTS_MAX || window->size_bytes > window->limit_bytes;
}

void bzs_request_window_add(struct bzs_request_window *window, struct bzs_pending_request request) {
    assert(window->count < BZS_WINDOW_REQUESTS_MAX);
    window->requests[window->count++] = request;
    window->size_bytes += request.message.body.size;
}

static void adapt_limit(struct bzs_request_window *window, size_t size, int64_t latency_ms) {
    const size_t limit = window->limit_bytes;
    if (window->min_latency_ms == 0 || latency_ms < window->min_latency_ms)
        window->min_latency_ms = latency_ms;
    if (latency_ms <= 2 * window->min_latency_ms)
        window->limit_bytes = limit + size < LIMIT_BYTES_MAX ? limit + size : LIMIT_BYTES_MAX;
    else
        window->limit_bytes = limit > size / 2 ? limit - size / 2 : 0;
}

void bzs_request_window_acknowledge(struct bzs_request_window *window, uint64_t step, int64_t now_ms) {
    struct bzs_pending_request *oldest = window->requests;
    while (window->count > 0 && oldest->message.step <= step) {
        const int64_t latency_ms = now_ms - oldest->sent_ms, decayed_ms = window->latency_ms * 3 / 4;
        window->latency_ms = latency_ms > decayed_ms ? latency_ms : decayed_ms;
        if (oldest->message.body.size >= LARGE_BYTES)
            adapt_limit(window, oldest->message.body.size, latency_ms);
        window->size_bytes -= oldest->message.body.size;
        free(oldest->owned_body);
        memmove(oldest, oldest + 1, --window->count * sizeof(*oldest));
    }
}

void bzs_request_window_clear(struct bzs_request_window *window) {
    for (size_t i = 0; i < window->count; i++)
        free(window->requests[i].owned_body);
    *window = (struct bzs_request_window){.count = 0};
}
