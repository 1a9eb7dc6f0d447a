/**
 * @file
 * @brief Messages that wait to be sent, in queues of bounded length. No locks.
 */
#ifndef BLITZDB_SERVER_SEND_QUEUE_H
#define BLITZDB_SERVER_SEND_QUEUE_H

#include <stdint.h>

#include "base/slice.h"

/** The kind of the member's messages; all others are notes (::bzs_bus_kind). */
enum { BZS_SEND_RAFT = 0 };

/** A message and whom it is for, in one block of malloc(). */
struct bzs_send_item {
    struct bzs_send_item *next;
    const char *address;
    size_t size, sent;
    uint8_t kind;
    char bytes[];
};

/** Parcels in their order. Zeroed is initialized. */
struct bzs_send_queue {
    struct bzs_send_item *first, *last;
    size_t weight;
};

/** The largest message of a kind. */
size_t bzs_send_item_size_max(uint8_t kind);

/** Copies a message; NULL if it is too large or memory ran out. */
struct bzs_send_item *bzs_send_item_create(const char *address, uint8_t kind, struct bzs_slice message);

/** Takes a parcel over. If the queue is crowded it is freed, and the answer is false. */
bool bzs_send_queue_push(struct bzs_send_queue *queue, struct bzs_send_item *item);

/** Hands the first one out; NULL: there is none. */
struct bzs_send_item *bzs_send_queue_pop(struct bzs_send_queue *queue);

/** Frees all. */
void bzs_send_queue_clear(struct bzs_send_queue *queue);

#endif
