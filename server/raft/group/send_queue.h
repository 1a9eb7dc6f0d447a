/**
 * @file
 * @brief Bounded queues of messages that wait to be sent. The caller does any locking.
 */
#ifndef BLITZDB_SERVER_SEND_QUEUE_H
#define BLITZDB_SERVER_SEND_QUEUE_H

#include <stdint.h>

#include "raft/group/wire.h"

/** The message kinds for Raft and for tunnel links. All other kinds are bus messages (::bzs_bus_kind). */
enum { BZS_SEND_RAFT = 0, BZS_SEND_TUNNEL = 0x7F };

/** A message and its destination, in one block from malloc(). */
struct bzs_send_item {
    struct bzs_send_item *next;
    const char *address;
    size_t size, sent;
    const char *borrowed; /**< The bytes after the first frame while they are not in `bytes`, or NULL. */
    uint8_t kind;
    char bytes[];
};

/** A first-in, first-out queue of items. A zeroed queue is empty. */
struct bzs_send_queue {
    struct bzs_send_item *first, *last;
    size_t weight;
};

/** Returns the size of the largest message of a kind. */
size_t bzs_send_item_size_max(uint8_t kind);

/** Copies a message into a new item. Returns NULL if it is too large or memory runs out. */
struct bzs_send_item *bzs_send_item_create(const char *address, uint8_t kind, struct bzs_slice message);

/**
 * Creates an item for a short header and a body, but copies only the first frame. The body must stay valid
 * until the item is freed or passed to bzs_send_item_copy_rest(). Returns NULL like bzs_send_item_create().
 */
struct bzs_send_item *bzs_send_item_borrow(const char *address, uint8_t kind, struct bzs_slice header,
                                           struct bzs_slice body);

/** Copies the borrowed bytes that have not been sent yet, if there are any, into the item. */
void bzs_send_item_copy_rest(struct bzs_send_item *item);

/** Returns the item's next frame, and counts it as sent. */
struct bzs_wire_frame bzs_send_item_take_frame(struct bzs_send_item *item);

/** Takes ownership of an item and queues it. If the queue is full, it frees the item and returns false. */
bool bzs_send_queue_push(struct bzs_send_queue *queue, struct bzs_send_item *item);

/** Takes ownership of an item, which may be NULL, and puts it first. No item may be partly sent. */
void bzs_send_queue_push_front(struct bzs_send_queue *queue, struct bzs_send_item *item);

/** Removes and returns the first item, or returns NULL if the queue is empty. */
struct bzs_send_item *bzs_send_queue_pop(struct bzs_send_queue *queue);

/** Frees all items. */
void bzs_send_queue_clear(struct bzs_send_queue *queue);

#endif
