#include "net/tunnel.h"

#include <assert.h>
#include <stdlib.h>

#include "base/byte_order.h"
#include "session/shared/worker.h"

enum { CREDIT_SIZE = 4, CREDIT_MIN = BZS_TUNNEL_WINDOW / 4 };

struct bzs_tunnel *bzs_tunnel_create(struct bzs_connection *connection, uint64_t id) {
    struct bzs_tunnel *tunnel = calloc(1, sizeof(*tunnel));
    if (tunnel == NULL)
        return NULL;
    tunnel->connection = connection;
    tunnel->id = id;
    bzs_link_init(&tunnel->place);
    bzs_reply_init(&tunnel->commands);
    return tunnel;
}

void bzs_tunnel_destroy(struct bzs_tunnel *tunnel) {
    const char reason = BZS_TUNNEL_ENDED;
    if (tunnel == NULL)
        return;
    if (tunnel->link != NULL && tunnel->phase != BZS_TUNNEL_IS_NEW)
        bzs_tunnel_put(tunnel, BZS_TUNNEL_CLOSE, (struct bzs_slice){&reason, 1});
    bzs_tunnel_detach(tunnel);
    bzs_reply_deinit(&tunnel->commands);
    free(tunnel->last_error);
    free(tunnel);
}

bool bzs_tunnel_attach(struct bzs_tunnel *tunnel, struct bzs_tunnel_link *link) {
    assert(tunnel->link == NULL);
    if (!bzs_map_add(&link->by_id, &tunnel->node, tunnel->id))
        return false;
    bzs_link_append(&link->tunnels, &tunnel->place);
    tunnel->link = link;
    tunnel->credit = tunnel->window = BZS_TUNNEL_WINDOW;
    tunnel->limit = bzs_flow_window_of(BZS_TUNNEL_WINDOW);
    return true;
}

void bzs_tunnel_detach(struct bzs_tunnel *tunnel) {
    if (tunnel->link == NULL)
        return;
    bzs_map_remove(&tunnel->link->by_id, &tunnel->node);
    bzs_link_remove(&tunnel->place);
    tunnel->link = NULL;
}

struct bzs_tunnel *bzs_tunnel_find(const struct bzs_tunnel_link *link, uint64_t id) {
    struct bzs_node *node = bzs_map_first(&link->by_id, id);
    return node != NULL ? BZS_NODE_OWNER(node, struct bzs_tunnel, node) : NULL;
}

struct bzs_tunnel *bzs_tunnel_any(const struct bzs_tunnel_link *link) {
    const struct bzs_link *list = bzs_link_is_alone(&link->ready) ? &link->tunnels : &link->ready;
    return bzs_link_is_alone(list) ? NULL : BZS_LINK_OWNER(list->next, struct bzs_tunnel, place);
}

/**
 * Returns true if the link accepts data of this size now. A congested link accepts some small data, so that
 * short replies do not wait for all long ones. The amount is limited, so that the link drains and no tunnel
 * starves.
 */
static bool reserve_room(struct bzs_tunnel_link *link, size_t size) {
    if (!bzs_tunnel_link_is_congested(link))
        return true;
    if (size > BZS_TUNNEL_SMALL_MAX || link->overtaking_bytes >= BZS_TUNNEL_OVERTAKING_MAX)
        return false;
    link->overtaking_bytes += BZS_TUNNEL_HEAD_SIZE + size;
    return true;
}

size_t bzs_tunnel_send(struct bzs_tunnel *tunnel, struct bzs_slice data) {
    /* One call sends a limited amount, so that a tunnel with much credit does not starve the others. */
    const size_t most = tunnel->credit < BZS_TUNNEL_WINDOW ? tunnel->credit : BZS_TUNNEL_WINDOW;
    data.size = data.size < most ? data.size : most;
    if (data.size == 0 || !reserve_room(tunnel->link, data.size))
        return 0;
    bzs_tunnel_put(tunnel, BZS_TUNNEL_DATA, data);
    tunnel->credit -= data.size;
    return data.size;
}

bool bzs_tunnel_receive(struct bzs_tunnel *tunnel, struct bzs_slice data, struct bzs_reply *buffer) {
    if (data.size > tunnel->window)
        return false;
    tunnel->window -= data.size;
    bzs_flow_window_count(&tunnel->limit, data.size, tunnel->link->worker->tick_ms,
                          tunnel->link->round_trip_ms);
    if (!buffer->failed)
        bzs_reply_raw(buffer, data.data, data.size);
    return true;
}

void bzs_tunnel_give_credit(struct bzs_tunnel *tunnel, size_t unread) {
    uint8_t payload[CREDIT_SIZE];
    if (tunnel->window + unread + CREDIT_MIN > tunnel->limit.size_bytes)
        return;
    size_t credit = tunnel->limit.size_bytes - tunnel->window - unread;
    tunnel->window += credit;
    bzs_put_u32(payload, (uint32_t)credit);
    bzs_tunnel_put(tunnel, BZS_TUNNEL_CREDIT, (struct bzs_slice){(char *)payload, sizeof(payload)});
}

bool bzs_tunnel_receive_credit(struct bzs_tunnel *tunnel, struct bzs_slice payload) {
    size_t credit = payload.size == CREDIT_SIZE ? bzs_load_u32((const uint8_t *)payload.data) : SIZE_MAX;
    if (credit > BZS_FLOW_WINDOW_MAX - tunnel->credit)
        return false;
    tunnel->credit += credit;
    return true;
}
