/**
 * @file
 * @brief The fixed set of buffers through which the output of a backup travels to its client.
 *
 * The backup's thread acquires a chunk, fills it and passes it to the worker. The worker sends it without a
 * copy, and then releases it. A client that reads slowly therefore makes the backup wait for a free chunk.
 */
#ifndef BLITZDB_SERVER_CHUNKS_H
#define BLITZDB_SERVER_CHUNKS_H

#include "session/background.h"

enum { BZS_CHUNK_SIZE = 256 * 1024, BZS_CHUNK_COUNT = 4 };

struct bzs_chunks;

/** Creates the set of chunks. Returns NULL if memory ran out. */
struct bzs_chunks *bzs_chunks_create(void);

/**
 * Gives up the backup's reference to the chunks. Their memory is freed once the worker has released all of
 * them. NULL is allowed.
 */
void bzs_chunks_destroy(struct bzs_chunks *chunks);

/** Returns the ::BZS_CHUNK_SIZE bytes of the next chunk, or NULL if none became free within the time. */
char *bzs_chunks_acquire(struct bzs_chunks *chunks, int timeout_ms);

/** Sends the first `size` bytes of the acquired chunk, as they are or as a bulk string. */
void bzs_chunks_send(struct bzs_chunks *chunks, struct bzs_background *background, size_t size, bool is_bulk);

#endif
