/* Many threads allocate and free blocks of one arena, while caching starts and stops. No block is handed out
 * twice, and none is lost. Arguments: none. */
#include <string.h>

#include "expect.h"
#include "memory/arena_cache.h"
#include "rng.h"

enum { THREADS = 6, ROUNDS = 60000, BLOCKS = 128, ROUNDS_PER_SWEEP = 5000 };

static struct bzd_arena arena;

struct worker {
    uint8_t number;
    struct bzd_thread thread;
    bzd_ref refs[BLOCKS];
};

static size_t size_of(size_t index) {
    return 8 + index % 4 * 200;
}

/** Frees a block, which must still have the bytes that its worker wrote. */
static void free_block(struct worker *worker, size_t index) {
    const uint8_t *block = bzd_arena_at(&arena, worker->refs[index]);
    expect(block[0] == worker->number && block[size_of(index) - 1] == worker->number, "the block is intact");
    bzd_arena_free(&arena, worker->refs[index], size_of(index));
    worker->refs[index] = 0;
}

/** Starts caching again after the sweep, because the threads need not contend on a busy machine. */
static void sweep(void) {
    bzd_arena_begin_sweep(&arena);
    bzd_arena_end_sweep(&arena);
    bzd_arena_lock(&arena);
    bzd_arena_cache_start(&arena);
    bzd_arena_unlock(&arena);
}

static void work(void *argument) {
    struct worker *worker = argument;
    struct rng rng = {worker->number};
    for (unsigned round = 0; round < ROUNDS; round++) {
        const size_t index = (size_t)rng_below(&rng, BLOCKS);
        if (round % ROUNDS_PER_SWEEP == 0)
            sweep();
        if (worker->refs[index] != 0) {
            free_block(worker, index);
            continue;
        }
        check(bzd_arena_alloc(&arena, size_of(index), &worker->refs[index]), "a block is allocated");
        memset(bzd_arena_at(&arena, worker->refs[index]), worker->number, size_of(index));
    }
    for (size_t index = 0; index < BLOCKS; index++)
        if (worker->refs[index] != 0)
            free_block(worker, index);
}

int main(void) {
    static struct worker workers[THREADS];
    bzd_ref ballast;
    check(bzd_arena_init(&arena, blitzdb_env_default()), "the arena is made");
    arena.may_cache = true;
    check(bzd_arena_alloc(&arena, BZD_CACHING_MIN, &ballast), "the arena is large enough to cache");
    for (uint8_t i = 0; i < THREADS; i++) {
        workers[i].number = (uint8_t)(i + 1);
        check(bzd_thread_start(&workers[i].thread, work, &workers[i]), "a thread starts");
    }
    for (unsigned i = 0; i < THREADS; i++)
        bzd_thread_join(&workers[i].thread);

    expect(arena.used_bytes > BZD_CACHING_MIN, "some blocks are cached");
    bzd_arena_cache_stop(&arena);
    expect(arena.used_bytes == BZD_CACHING_MIN && bzd_arena_is_valid(&arena), "every block is back");
    bzd_arena_deinit(&arena);
    return 0;
}
