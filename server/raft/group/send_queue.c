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

struct bzs_send_item *bzs_send_item_create(const char *address, uint8_t kind, struct bzs_slice message) {
    if (message.size > bzs_send_item_size_max(kind))
        return NULL;
    struct bzs_send_item *item = malloc(sizeof(*item) + message.size + strlen(address) + 1);
    if (item == NULL)
        return NULL;
    *item = (struct bzs_send_item){.size = message.size, .kind = kind};
    if (message.size > 0)
        memcpy(item->bytes, message.data, message.size);
    item->address = memcpy(item->bytes + message.size, address, strlen(address) + 1);
    return item;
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
