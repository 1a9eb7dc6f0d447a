#include "raft/group/send_queue.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "raft/consensus/member.h"

/* Raft resends lost messages, but nothing resends a bus message. So the bus queue is much larger. */
enum { RAFT_WEIGHT_MAX = 16 << 20, BUS_WEIGHT_MAX = 128 << 20, BUS_SIZE_MAX = 1 << 30 };

size_t bzs_send_item_size_max(uint8_t kind) {
    return kind == BZS_SEND_RAFT ? (size_t)BZS_RAFT_MESSAGE_SIZE_MAX : (size_t)BUS_SIZE_MAX;
}

struct bzs_send_item *bzs_send_item_borrow(const char *address, uint8_t kind, struct bzs_slice header,
                                           struct bzs_slice body) {
    assert(header.size <= BZS_FRAME_CONTENT_MAX);
    size_t size = header.size + body.size;
    if (size > bzs_send_item_size_max(kind))
        return NULL;
    struct bzs_send_item *item = malloc(sizeof(*item) + size + strlen(address) + 1);
    if (item == NULL)
        return NULL;
    *item = (struct bzs_send_item){.size = size, .kind = kind};
    if (size > BZS_FRAME_CONTENT_MAX) {
        body.size = BZS_FRAME_CONTENT_MAX - header.size;
        item->borrowed = body.data + body.size;
    }
    memcpy(item->bytes, header.data, header.size);
    if (body.size > 0)
        memcpy(item->bytes + header.size, body.data, body.size);
    item->address = memcpy(item->bytes + size, address, strlen(address) + 1);
    return item;
}

struct bzs_send_item *bzs_send_item_create(const char *address, uint8_t kind, struct bzs_slice message) {
    struct bzs_send_item *item = bzs_send_item_borrow(address, kind, (struct bzs_slice){"", 0}, message);
    if (item != NULL)
        bzs_send_item_copy_rest(item);
    return item;
}

/** Returns the address of the frame that begins at an offset in the message. */
static const char *frame_at(const struct bzs_send_item *item, size_t offset) {
    return item->borrowed != NULL && offset > 0 ? item->borrowed + (offset - BZS_FRAME_CONTENT_MAX)
                                                : item->bytes + offset;
}

void bzs_send_item_copy_rest(struct bzs_send_item *item) {
    size_t offset = item->sent > 0 ? item->sent : BZS_FRAME_CONTENT_MAX;
    if (item->borrowed != NULL)
        memcpy(item->bytes + offset, frame_at(item, offset), item->size - offset);
    item->borrowed = NULL;
}

struct bzs_wire_frame bzs_send_item_take_frame(struct bzs_send_item *item) {
    size_t rest = item->size - item->sent, size = rest < BZS_FRAME_CONTENT_MAX ? rest : BZS_FRAME_CONTENT_MAX;
    const struct bzs_wire_frame frame = {item->kind, size < rest, {frame_at(item, item->sent), size}};
    item->sent += size;
    return frame;
}

/**
 * Returns what an item counts towards the limit. This is the item's size, capped so that one huge bus message
 * for each member still leaves room for later messages.
 */
static size_t weigh(const struct bzs_send_item *item) {
    size_t most = BUS_WEIGHT_MAX / BZS_MEMBERS_MAX;
    return sizeof(*item) + (item->size < most ? item->size : most);
}

bool bzs_send_queue_push(struct bzs_send_queue *queue, struct bzs_send_item *item) {
    if (queue->weight >= (item->kind == BZS_SEND_RAFT ? RAFT_WEIGHT_MAX : BUS_WEIGHT_MAX)) {
        free(item);
        return false;
    }
    item->next = NULL;
    *(queue->first != NULL ? &queue->last->next : &queue->first) = item;
    queue->last = item;
    queue->weight += weigh(item);
    return true;
}

void bzs_send_queue_push_front(struct bzs_send_queue *queue, struct bzs_send_item *item) {
    if (item == NULL)
        return;
    assert(queue->first == NULL || queue->first->sent == 0);
    if (queue->first == NULL)
        queue->last = item;
    item->next = queue->first;
    queue->first = item;
    queue->weight += weigh(item);
}

struct bzs_send_item *bzs_send_queue_pop(struct bzs_send_queue *queue) {
    struct bzs_send_item *item = queue->first;
    if (item != NULL) {
        assert(queue->weight >= weigh(item));
        queue->first = item->next;
        queue->weight -= weigh(item);
    }
    return item;
}

void bzs_send_queue_clear(struct bzs_send_queue *queue) {
    while (queue->first != NULL)
        free(bzs_send_queue_pop(queue));
}
