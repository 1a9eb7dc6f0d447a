/*
 * Tests the Raft log against a model: with a power failure before every call that changes a file, with a
 * fault in every call, and in long random runs of both. usage: raft_log_loss [LIVES]
 */
#include <errno.h>
#include <string.h>

#include "expect.h"
#include "mem_env.h"
#include "raft/storage/raft_log_range.h"
#include "rng.h"

enum { SEGMENT_BYTES = 2048, INDEX_MAX = 512, STEPS_MAX = 250, ENTRY_MAX = 700, FILES_MAX = 4 };

/** The contents of a log. No two entries have the same term, so the term determines the rest of an entry. */
struct state {
    struct bzs_hard_state hard_state;
    uint64_t first, last, restarts;
    uint16_t terms[INDEX_MAX];
};

struct life {
    struct mem_env *env;
    struct bzs_raft_log *raft_log;
    struct rng rng;
    uint16_t term;
    bool tries_every_crash;
    size_t changes; /**< since the last flush */
    struct state states[STEPS_MAX + 1];
};

/** Most entries have the same size, so that a stale record would line up after a new one. */
static struct bzs_raft_entry entry_of(uint64_t term, uint8_t *bytes_out) {
    uint32_t size = term % 7 == 0 ? (uint32_t)(term * 37 % ENTRY_MAX) : term % 11 == 0 ? 0 : 80;
    memset(bytes_out, (int)term, size);
    return (struct bzs_raft_entry){term, 3 * term, size, (uint32_t)(1 + term % 4)};
}

static bool has_root(const struct bzs_raft_log *raft_log, const struct state *state) {
    struct bzs_hard_state hard_state = bzs_raft_log_hard_state(raft_log);
    return memcmp(&hard_state, &state->hard_state, sizeof hard_state) == 0 &&
           bzs_raft_log_first_index(raft_log) == state->first;
}

static bool has_entries(const struct bzs_raft_log *raft_log, const struct state *state) {
    bool is_equal = bzs_raft_log_last_index(raft_log) == state->last;
    for (uint64_t index = bzs_raft_log_first_index(raft_log); is_equal && index <= state->last; index++)
        is_equal = bzs_raft_log_entry(raft_log, index).term == state->terms[index];
    return is_equal;
}

static int read_entries(struct bzs_raft_log *raft_log) {
    for (uint64_t index = bzs_raft_log_first_index(raft_log); index <= bzs_raft_log_last_index(raft_log);
         index++) {
        uint8_t bytes[ENTRY_MAX], wanted_bytes[ENTRY_MAX];
        struct bzs_raft_entry entry = bzs_raft_log_entry(raft_log, index),
                              wanted = entry_of(entry.term, wanted_bytes);
        expect(memcmp(&entry, &wanted, sizeof entry) == 0, "an entry is as it was put");
        int failure = bzs_raft_log_read(raft_log, index, bytes);
        if (failure != 0)
            return failure;
        expect(memcmp(bytes, wanted_bytes, entry.size) == 0, "its bytes are");
    }
    return 0;
}

/**
 * A newly opened log must hold the entries of some moment since the flush, and a hard state that is no older.
 */
static struct state recognize(const struct life *life, const struct bzs_raft_log *raft_log) {
    for (const struct state *root = life->states; root <= &life->states[life->changes]; root++)
        for (const struct state *state = life->states; state <= root && has_root(raft_log, root); state++)
            if (state->restarts == root->restarts && has_entries(raft_log, state)) {
                struct state found = *state;
                found.hard_state = root->hard_state;
                found.first = root->first;
                return found;
            }
    expect(false, "a Raft log holds all that was flushed, and a beginning of the rest");
    return life->states[0];
}

static void try_every_crash(void *user, enum mem_env_call call, const char *path) {
    (void)call;
    (void)path;
    const struct life *life = user;
    for (enum mem_env_damage damage = 0; damage < MEM_DAMAGE_KINDS; damage++)
        for (uint64_t i = 0; i < mem_env_crash_count(life->env, damage); i++) {
            blitzdb_error error = {0};
            struct mem_env *after = mem_env_crash(life->env, damage, i);
            struct bzs_raft_log *raft_log =
                bzs_raft_log_open(mem_env_table(after), "group", SEGMENT_BYTES, &error);
            expect(raft_log != NULL, error.text);
            (void)recognize(life, raft_log);
            expect(read_entries(raft_log) == 0, "all can be read");
            bzs_raft_log_close(raft_log);
            mem_env_destroy(after);
        }
}

static void close_log(struct life *life) {
    bzs_raft_log_close(life->raft_log);
    life->raft_log = NULL;
    expect(mem_env_live_memory(life->env) == 0 && mem_env_open_files(life->env) == 0, "nothing leaks");
}

static void reopen(struct life *life) {
    mem_env_before_change(life->env, life->tries_every_crash ? try_every_crash : NULL, life);
    do {
        blitzdb_error error = {0};
        close_log(life);
        uint64_t faults = mem_env_faults(life->env);
        life->raft_log = bzs_raft_log_open(mem_env_table(life->env), "group", SEGMENT_BYTES, &error);
        expect(life->raft_log != NULL || mem_env_faults(life->env) > faults, error.text);
    } while (life->raft_log == NULL);
    life->states[0] = recognize(life, life->raft_log);
    life->changes = 0;
}

static void flush(struct life *life) {
    int failure = bzs_raft_log_flush(life->raft_log);
    expect(failure == 0 || mem_env_faults(life->env) > 0, "only a fault fails a flush");
    if (failure == 0) {
        life->states[0] = life->states[life->changes];
        life->changes = 0;
    } else if (failure != ENOSPC) {
        reopen(life);
    }
}

static void lose_power(struct life *life) {
    close_log(life);
    struct mem_env *after = mem_env_crash(life->env, MEM_DAMAGE_RANDOM, rng_next(&life->rng));
    mem_env_destroy(life->env);
    life->env = after;
    reopen(life);
}

static void put(struct life *life, struct state *state, uint64_t index) {
    uint8_t bytes[ENTRY_MAX];
    int failure = bzs_raft_log_append(life->raft_log, index, entry_of(++life->term, bytes), bytes);
    expect(index < INDEX_MAX && (failure == 0 || failure == ENOMEM), "an entry is put");
    if (failure == 0)
        state->terms[state->last = index] = life->term;
}

static void change(struct life *life) {
    struct state *state = &life->states[++life->changes];
    *state = state[-1];
    uint64_t choice = rng_below(&life->rng, 100);
    uint64_t index = state->first + rng_below(&life->rng, state->last + 2 - state->first);
    if (choice < 82) {
        put(life, state, choice < 8 ? index : state->last + 1);
    } else if (choice < 94) {
        bzs_raft_log_compact(life->raft_log, index);
        expect(bzs_raft_log_first_index(life->raft_log) <= index, "a trim keeps what is needed");
        state->first = bzs_raft_log_first_index(life->raft_log);
    } else if (choice < 99) {
        state->hard_state = (struct bzs_hard_state){1, 2, ++life->term, index};
        bzs_raft_log_set_hard_state(life->raft_log, state->hard_state);
    } else {
        *state = (struct state){state->hard_state, index + 1, index, state->restarts + 1, {0}};
        bzs_raft_log_reset(life->raft_log, state->first);
    }
    expect(has_root(life->raft_log, state) && has_entries(life->raft_log, state), "a change is seen at once");
}

static void step(struct life *life) {
    change(life);
    uint64_t choice = rng_below(&life->rng, 50);
    if (choice < 12)
        flush(life);
    else if (choice < 15)
        expect(read_entries(life->raft_log) == 0 || mem_env_faults(life->env) > 0, "all can be read");
    else if (choice == 15)
        reopen(life);
    expect(mem_env_open_files(life->env) <= FILES_MAX, "few files are open");
}

static void make_trouble(struct life *life) {
    uint64_t choice = rng_below(&life->rng, 30), nth = 1 + rng_below(&life->rng, 4);
    if (choice == 0) {
        mem_env_crash_at(life->env, nth);
        (void)bzs_raft_log_flush(life->raft_log);
        lose_power(life);
    } else if (choice < 4) {
        enum mem_env_part part = (enum mem_env_part)rng_below(&life->rng, 4);
        mem_env_fail(life->env, &(struct mem_env_fault){MEM_CALL_ANY_CHANGE, nth, ENOSPC, false, part});
    }
}

/**
 * Runs one random life of a log. If no fault is given, it injects random ones. Returns true if the given
 * fault was reached.
 */
static bool live(uint64_t seed, unsigned steps, const struct mem_env_fault *fault, bool tries_every_crash) {
    static struct life life;
    life = (struct life){.env = mem_env_create(seed), .rng = {seed}, .tries_every_crash = tries_every_crash};
    life.states[0].first = 1;
    if (fault != NULL)
        mem_env_fail(life.env, fault);
    reopen(&life);
    for (unsigned i = 0; i < steps; i++) {
        step(&life);
        if (fault == NULL)
            make_trouble(&life);
    }
    bool has_come = mem_env_faults(life.env) > 0;
    lose_power(&life);
    close_log(&life);
    mem_env_destroy(life.env);
    return has_come;
}

static void sweep(enum mem_env_call call, int error, enum mem_env_part part) {
    struct mem_env_fault fault = {call, 1, error, false, part};
    while (live(1, 100, &fault, false))
        fault.nth++;
    expect(fault.nth > 1, "a sweep meets calls");
}

int main(int argc, char **argv) {
    uint64_t lives = argc > 1 ? strtoull(argv[1], NULL, 10) : 300;
    sweep(MEM_CALL_ANY_MEMORY, ENOMEM, MEM_PART_NONE);
    sweep(MEM_CALL_RANDOM, EIO, MEM_PART_NONE);
    sweep(MEM_CALL_ANY_FILE, EIO, MEM_PART_NONE);
    sweep(MEM_CALL_ANY_CHANGE, ENOSPC, MEM_PART_HALF);
    for (uint64_t seed = 0; seed < lives; seed++)
        (void)live(seed, STEPS_MAX, NULL, seed % 150 == 0);
    return 0;
}
