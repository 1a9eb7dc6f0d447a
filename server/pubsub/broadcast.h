/**
 * @file
 * @brief CLIENT TRACKING BCAST: sends changed keys to the clients that registered a prefix of them.
 *
 * A thread collects the keys that it changes in a batch. When the batch ends, a client gets one push for each
 * of its prefixes, with the keys sorted and without duplicates, as in Redis. An event loop ends its batch
 * before it sends any reply, so the invalidation is in the client's mailbox before the write is acknowledged.
 * A key that changes outside a batch, by expiry for example, is sent at once.
 *
 * Any thread may call these functions, even while it holds the lock of a shard. Each thread has its own
 * batch.
 */
#ifndef BLITZDB_SERVER_BROADCAST_H
#define BLITZDB_SERVER_BROADCAST_H

#include <stdint.h>

#include "base/slice.h"

struct bzs_hub;

/** Begins a batch in this thread. Batches nest, and only the end of the outermost one sends the keys. */
void bzs_broadcast_begin(void);

/** Ends the batch that this thread began last. */
void bzs_broadcast_end(struct bzs_hub *hub);

/** Reports a changed key. `writer` is the id of the client that changed the key, or 0. */
void bzs_broadcast_add(struct bzs_hub *hub, struct bzs_slice key, uint64_t writer);

#endif
