/**
 * @file
 * @brief One run of a scenario in which calls fail. It tracks the states that the database may show now,
 * after a power failure and after reopening, and reports any other state.
 *
 * Part of fault_sweep.c, kept apart for its length.
 */
#ifndef BLITZDB_TESTS_FAULT_STATES_H
#define BLITZDB_TESTS_FAULT_STATES_H

#include <errno.h>
#include <inttypes.h>

#include "../support/mem_env.h"
#include "../support/operation.h"

/** States kept since the last durable one. */
#define CHAIN_MAX 80
/** Violations printed in full. */
#define REPORTS_MAX 20

/** How the database is opened. */
struct setup {
    const char *name;
    const char *path;
    uint32_t flags;
    uint32_t durability;
    bool has_collections; /**< They are written instead of strings. */
};

static const struct setup setups[] = {
    {"always", "db", 0, BLITZDB_DURABILITY_ALWAYS, false},
    {"interval", "db", 0, BLITZDB_DURABILITY_INTERVAL, false},
    {"no log", "db", BLITZDB_OPEN_NO_LOG, BLITZDB_DURABILITY_DEFAULT, false},
    {"memory only", NULL, 0, BLITZDB_DURABILITY_DEFAULT, false},
    {"collections, always", "db", 0, BLITZDB_DURABILITY_ALWAYS, true},
    {"collections, no log", "db", BLITZDB_OPEN_NO_LOG, BLITZDB_DURABILITY_DEFAULT, true},
};

/** One run of the scenario. */
struct sweep {
    const struct setup *setup;
    struct mem_env_fault fault;
    struct mem_env *env;
    blitzdb *db;
    struct model model;            /**< what the database shows */
    struct model chain[CHAIN_MAX]; /**< [0] is durable, then the states after each later change */
    size_t chain_count;
    bool is_over;   /**< No more faults are injected. */
    bool is_broken; /**< a violation was found: the rest of the run proves nothing */
};

static struct {
    uint64_t memory_points;
    uint64_t file_points;
    uint64_t applied;
    uint64_t lost;        /**< acknowledged and gone, or invented */
    uint64_t not_on_disk; /**< acknowledged as durable and gone when the power failed */
    uint64_t violations;  /**< of all kinds, these included */
    uint64_t seed;
} totals;

static bool is_memory_fault(const struct sweep *sweep) {
    return sweep->fault.call == MEM_CALL_ANY_MEMORY;
}

static void violation(struct sweep *sweep, const char *what, blitzdb_status status) {
    const struct mem_env_fault *fault = &sweep->fault;
    if (!sweep->is_broken && totals.violations++ < REPORTS_MAX) {
        struct mem_env_trace_entry hit = mem_env_fault_hit(sweep->env);
        (void)fprintf(
            stderr, "%s: status %s; setup %s, %s call %" PRIu64 " (%s %s) fails %s with errno %d, part %d\n",
            what, blitzdb_status_name(status), sweep->setup->name, mem_env_call_name(fault->call), fault->nth,
            mem_env_call_name(hit.call), hit.path, fault->for_good ? "for good" : "once", fault->error,
            (int)fault->part);
    }
    sweep->is_broken = true;
}

static void operation_violation(struct sweep *sweep, const char *what, blitzdb_status status,
                                const struct operation *operation) {
    bool is_new = !sweep->is_broken;
    violation(sweep, what, status);
    if (is_new && totals.violations <= REPORTS_MAX) {
        (void)fprintf(stderr, "  in ");
        operation_print(operation, stderr);
    }
}

static void pause_fault(const struct sweep *sweep) {
    mem_env_disarm(sweep->env);
}

static void resume_fault(const struct sweep *sweep) {
    if (!sweep->is_over)
        mem_env_rearm(sweep->env);
}

/** Returns true if the injected fault explains this status. */
static bool is_explained(const struct sweep *sweep, blitzdb_status status) {
    if (mem_env_faults(sweep->env) == 0)
        return false;
    if (is_memory_fault(sweep))
        return status == BLITZDB_NO_MEMORY;
    int error = sweep->fault.error;
    if (error == EAGAIN && mem_env_fault_hit(sweep->env).call == MEM_CALL_LOCK)
        return status == BLITZDB_LOCKED; /* A lock that another process holds gives this status. */
    if (status == BLITZDB_LOG_FAILED || ((error == ENOMEM || error == EMFILE) && status == BLITZDB_NO_MEMORY))
        return true;
    return status == (error == ENOSPC || error == EDQUOT ? BLITZDB_NO_SPACE : BLITZDB_IO);
}

/* States */

/** Everything the database shows now is durable. */
static void chain_reset(struct sweep *sweep) {
    for (size_t i = 0; i < sweep->chain_count; i++)
        model_deinit(&sweep->chain[i]);
    model_copy(&sweep->chain[0], &sweep->model);
    sweep->chain_count = 1;
}

static void adopt(struct sweep *sweep, const struct model *state, bool is_durable) {
    model_copy(&sweep->model, state);
    if (is_durable)
        chain_reset(sweep);
    else if (sweep->chain_count < CHAIN_MAX)
        model_copy(&sweep->chain[sweep->chain_count++], state);
}

static bool shows(const struct sweep *sweep, blitzdb *db, const struct model *expected) {
    return model_matches(expected, db, mem_env_now_ms(sweep->env));
}

/**
 * Returns true if an acknowledged operation that leads to this state must be on disk. An operation that
 * changes nothing proves nothing.
 */
static bool makes_durable(const struct sweep *sweep, const struct operation *operation,
                          const struct model *after) {
    if (operation->kind == OPERATION_SNAPSHOT)
        return true;
    if ((sweep->setup->flags & BLITZDB_OPEN_NO_LOG) != 0)
        return false;
    bool is_change = !model_equal(&sweep->model, after, mem_env_now_ms(sweep->env));
    return operation->kind == OPERATION_SYNC ||
           (is_change && sweep->setup->durability == BLITZDB_DURABILITY_ALWAYS);
}

/* Power failures */

static blitzdb_status open_database(const struct sweep *sweep, const struct mem_env *env, blitzdb **db_out) {
    blitzdb_options options = {.struct_size = sizeof(options)};
    options.flags = sweep->setup->flags;
    options.durability = sweep->setup->durability;
    options.shard_count = 4;
    options.log_segment_bytes = 4096;
    options.env = mem_env_table(env);
    return blitzdb_open(sweep->setup->path, &options, db_out);
}

/** Finds the contents of an opened database among the allowed states, and continues from that state. */
static void adopt_chain(struct sweep *sweep, blitzdb *db, uint64_t *counter, const char *what) {
    for (size_t i = sweep->chain_count; i > 0; i--) {
        if (shows(sweep, db, &sweep->chain[i - 1])) {
            model_copy(&sweep->model, &sweep->chain[i - 1]);
            return;
        }
    }
    *counter += !sweep->is_broken;
    violation(sweep, what, BLITZDB_OK);
}

/** Simulates a power failure on a copy of the disk, and checks what is left. */
static void check_power_loss(struct sweep *sweep) {
    static const enum mem_env_damage damages[] = {MEM_DAMAGE_DROPPED, MEM_DAMAGE_APPLIED};
    for (size_t i = 0; i < 2 && mem_env_crash_count(sweep->env, damages[i]) > 0; i++) {
        struct mem_env *image = mem_env_crash(sweep->env, damages[i], 0);
        struct model kept = {0};
        blitzdb *db = NULL;
        blitzdb_status status = open_database(sweep, image, &db);
        if (status != BLITZDB_OK) {
            violation(sweep, "recovery after a power failure fails", status);
        } else {
            model_copy(&kept, &sweep->model);
            adopt_chain(sweep, db, &totals.not_on_disk,
                        "something is lost or invented after a power failure");
            model_copy(&sweep->model, &kept);
            (void)blitzdb_close(db);
        }
        model_deinit(&kept);
        mem_env_destroy(image);
    }
}

#endif
