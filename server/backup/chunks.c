#include "backup/chunks.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/timed_wait.h"

enum { HEAD_SIZE = 16 }; /* The room for the line that announces a bulk string. */

struct chunk {
    struct bzs_background_part part;
    struct bzs_chunks *all;
    bool is_sending; /**< The worker is sending this chunk. The mutex guards this field. */
    char bytes[HEAD_SIZE + BZS_CHUNK_SIZE + 2];
};

struct bzs_chunks {
    pthread_mutex_t mutex;
    pthread_cond_t released;
    unsigned references; /**< One for the backup, plus one for each chunk being sent. The mutex guards it. */
    unsigned next;       /**< The index of the next chunk to fill. The chunks are used in rotation. */
    struct chunk list[BZS_CHUNK_COUNT];
};

struct bzs_chunks *bzs_chunks_create(void) {
    struct bzs_chunks *chunks = calloc(1, sizeof(*chunks));
    if (chunks == NULL)
        return NULL;
    pthread_mutex_init(&chunks->mutex, NULL);
    bzs_timed_wait_init(&chunks->released);
    chunks->references = 1;
    return chunks;
}

static void drop_reference_and_unlock(struct bzs_chunks *chunks) {
    bool is_last = --chunks->references == 0;
    pthread_mutex_unlock(&chunks->mutex);
    if (!is_last)
        return;
    pthread_cond_destroy(&chunks->released);
    pthread_mutex_destroy(&chunks->mutex);
    free(chunks);
}

void bzs_chunks_destroy(struct bzs_chunks *chunks) {
    if (chunks == NULL)
        return;
    pthread_mutex_lock(&chunks->mutex);
    drop_reference_and_unlock(chunks);
}

char *bzs_chunks_acquire(struct bzs_chunks *chunks, int timeout_ms) {
    struct chunk *chunk = &chunks->list[chunks->next];
    int64_t until_ms = bzs_clock_ms(CLOCK_MONOTONIC) + timeout_ms;
    pthread_mutex_lock(&chunks->mutex);
    while (chunk->is_sending && bzs_timed_wait(&chunks->released, &chunks->mutex, until_ms))
        continue;
    bool is_free = !chunk->is_sending;
    pthread_mutex_unlock(&chunks->mutex);
    return is_free ? chunk->bytes + HEAD_SIZE : NULL;
}

static void release(void *part) {
    struct chunk *chunk = BZS_LINK_OWNER(part, struct chunk, part);
    struct bzs_chunks *chunks = chunk->all;
    pthread_mutex_lock(&chunks->mutex);
    chunk->is_sending = false;
    pthread_cond_signal(&chunks->released);
    drop_reference_and_unlock(chunks);
}

/** Adds the length line before `data` and CRLF after it, and returns the resulting bulk string. */
static struct bzs_slice frame(char *data, size_t size) {
    char head[HEAD_SIZE];
    size_t head_size = (size_t)snprintf(head, sizeof(head), "$%u\r\n", (unsigned)size);
    memcpy(data - head_size, head, head_size);
    memcpy(data + size, "\r\n", 2);
    return (struct bzs_slice){data - head_size, head_size + size + 2};
}

void bzs_chunks_send(struct bzs_chunks *chunks, struct bzs_background *background, size_t size,
                     bool is_bulk) {
    assert(size <= BZS_CHUNK_SIZE);
    struct chunk *chunk = &chunks->list[chunks->next];
    char *data = chunk->bytes + HEAD_SIZE;
    chunks->next = (chunks->next + 1) % BZS_CHUNK_COUNT;
    chunk->all = chunks;
    chunk->part = (struct bzs_background_part){
        .bytes = is_bulk ? frame(data, size) : (struct bzs_slice){data, size}, .release = release};
    pthread_mutex_lock(&chunks->mutex);
    assert(!chunk->is_sending);
    chunk->is_sending = true;
    chunks->references++;
    pthread_mutex_unlock(&chunks->mutex);
    bzs_background_send_part(background, &chunk->part);
}
