#include "history.h"

#include <inttypes.h>

#include "world.h"

enum { STATES_MAX = 1 << 14 };

struct state {
    struct observation first;
    uint64_t last_position; /**< The highest position at which this state was seen. */
    struct state *parent;
    struct state *successor; /**< The child on the path to a state that a client has seen. */
    int64_t acknowledged;    /**< When a leader first replied with this state or a later one. */
};

static struct state states[STATES_MAX];
static size_t state_count;

void history_begin(void) {
    states[0] = (struct state){0};
    state_count = 1;
}

static struct state *find(uint64_t digest) {
    for (size_t i = state_count; i-- > 0;)
        if (states[i].first.digest == digest)
            return &states[i];
    fail("data that no write has led to: %016" PRIx64, digest);
}

void history_write(uint64_t before, struct observation after) {
    if (state_count == STATES_MAX)
        fail("too many writes");
    struct state *parent = find(before);
    states[state_count++] = (struct state){.first = after, .parent = parent, .acknowledged = NEVER};
}

static void check_positions(const struct state *state) {
    if (state->successor != NULL && state->last_position >= state->successor->first.position)
        fail("different data at position %" PRIu64, state->last_position);
}

static void settle(struct state *state) {
    for (; state->parent != NULL && state->parent->successor != state; state = state->parent) {
        if (state->parent->successor != NULL)
            fail("a write is lost: clients were told both %016" PRIx64 " and %016" PRIx64,
                 state->parent->successor->first.digest, state->first.digest);
        state->parent->successor = state;
        check_positions(state->parent);
    }
}

void history_answer(struct observation observation, int64_t fresh_as_of, bool is_of_leader) {
    struct state *state = find(observation.digest);
    settle(state);
    if (state->successor != NULL && state->successor->acknowledged < fresh_as_of)
        fail("a stale answer of a %s: it lacks %016" PRIx64, is_of_leader ? "leader" : "follower",
             state->successor->first.digest);
    if (observation.position < state->first.position)
        fail("data of position %" PRIu64 " at %" PRIu64, state->first.position, observation.position);
    if (observation.position > state->last_position)
        state->last_position = observation.position;
    check_positions(state);
    for (; is_of_leader && state->acknowledged == NEVER; state = state->parent)
        state->acknowledged = world.now;
}

void history_answer_key(struct observation observation, int64_t fresh_as_of) {
    /* The reply proves only the write that gave the key its value. Later writes may still be discarded. */
    struct state *state = find(observation.digest);
    while (state->parent != NULL && state->parent->first.key_digest == observation.key_digest)
        state = state->parent;
    settle(state);
    const struct state *next = state->successor;
    while (next != NULL && next->first.key_digest == observation.key_digest)
        next = next->successor;
    if (next != NULL && next->acknowledged < fresh_as_of)
        fail("a stale read of a key: it lacks %016" PRIx64, next->first.digest);
    for (; state->acknowledged == NEVER; state = state->parent)
        state->acknowledged = world.now;
}

void history_end(struct observation observation) {
    history_answer(observation, NEVER, true);
    if (find(observation.digest)->successor != NULL)
        fail("a write is lost that a follower has shown");
    for (size_t i = 0; i < state_count; i++)
        counts.undone_writes += states[i].acknowledged == NEVER;
}
