#include "world.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

struct world world;
struct counts counts;

void world_begin(uint64_t seed) {
    world = (struct world){.seed = seed, .rng = {seed}, .is_traced = world.is_traced, .is_calm = true};
}

void world_add(struct actor *actor, void (*act)(void *user), void *user) {
    *actor = (struct actor){.due = NEVER, .act = act, .user = user};
    world.actors[world.actor_count++] = actor;
}

static struct actor *first_due(int64_t before) {
    struct actor *first = NULL;
    for (unsigned i = 0; i < world.actor_count; i++) {
        if (world.actors[i]->due < before && !world.actors[i]->is_acting) {
            first = world.actors[i];
            before = first->due;
        }
    }
    return first;
}

void world_pass(int64_t span) {
    int64_t end = world.now + span;
    for (struct actor *actor; world.now < end && (actor = first_due(end)) != NULL;) {
        if (actor->due > world.now)
            world.now = actor->due;
        actor->due = NEVER;
        const struct actor *outer = world.running;
        actor->is_acting = true;
        world.running = actor;
        actor->act(actor->user);
        world.running = outer;
        actor->is_acting = false;
    }
    if (end > world.now)
        world.now = end;
}

void world_await(bool (*holds)(void), const char *what) {
    for (int64_t end = world.now + 30 * TIMEOUT; !holds(); world_pass(TIMEOUT / 10))
        if (world.now > end)
            fail("waited in vain until %s", what);
}

void trace(const char *format, ...) {
    if (!world.is_traced)
        return;
    va_list arguments;
    va_start(arguments, format);
    printf("%10.3f ", (double)world.now / MS);
    vprintf(format, arguments);
    putchar('\n');
    va_end(arguments);
}

void fail(const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    printf("failed: --seed %" PRIu64 " at %.3f ms: ", world.seed, (double)world.now / MS);
    vprintf(format, arguments);
    putchar('\n');
    va_end(arguments);
    (void)fflush(stdout);
    _Exit(1);
}

void *resize(void *memory, size_t size) {
    memory = realloc(memory, size);
    if (memory == NULL)
        fail("the simulation has no memory");
    return memory;
}
