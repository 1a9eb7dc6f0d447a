#include "raft/storage/fifo.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

enum { SPARE_BYTES = 4 << 20 };

static int resize(const blitzdb_env *env, struct bzs_fifo *fifo, size_t capacity) {
    uint8_t *memory = env->realloc(env->user, fifo->memory, capacity);
    if (memory == NULL)
        return ENOMEM;
    fifo->memory = memory;
    fifo->capacity = capacity;
    return 0;
}

int bzs_fifo_reserve(const blitzdb_env *env, struct bzs_fifo *fifo, size_t more) {
    size_t needed = fifo->skipped + fifo->size + more;
    return needed <= fifo->capacity ? 0 : resize(env, fifo, needed + needed / 2);
}

int bzs_fifo_push(const blitzdb_env *env, struct bzs_fifo *fifo, const void *item, size_t size) {
    if (bzs_fifo_reserve(env, fifo, size) != 0)
        return ENOMEM;
    memcpy(bzs_fifo_at(fifo, fifo->size), item, size);
    fifo->size += size;
    return 0;
}

void bzs_fifo_drop(const blitzdb_env *env, struct bzs_fifo *fifo, size_t size) {
    assert(size <= fifo->size);
    fifo->skipped += size;
    fifo->size -= size;
    if (fifo->skipped <= fifo->size)
        return;
    memmove(fifo->memory, bzs_fifo_at(fifo, 0), fifo->size);
    fifo->skipped = 0;
    size_t ample = 2 * fifo->size + SPARE_BYTES;
    if (fifo->capacity > 2 * ample)
        (void)resize(env, fifo, ample); /* If shrinking fails, the larger block is kept. */
}
