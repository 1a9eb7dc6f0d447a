/**
 * @file
 * @brief Fails every allocation and every file call of a scenario through the whole public API, one by one.
 *
 * The scenario opens a database, writes in every way, reads in every way, takes snapshots, closes and opens
 * again. It runs once for each call that can fail and each way to fail: once or for good, no memory, each of
 * nine errors, with a part of a write left behind, with a part of what was to be read. Each run checks that
 *
 *   - a call answers as always, or with the status of the fault; reads do not care about the disk;
 *   - a call that failed for lack of memory changed nothing, and works when it is made again;
 *   - a call whose log record could not be written or synced is there or not, but as a whole, and what the
 *     database shows is what the model says;
 *   - after a power failure, and after closing and opening, all that was acknowledged as durable is there,
 *     and what is there is a prefix of the calls; that is looked at after each call since the fault;
 *   - when there is room again, writing works; after a failed sync it does not, until a snapshot or a reopen;
 *   - nothing leaks, neither memory nor files, also when opening fails, and nothing hangs.
 *
 * An EINTR or EAGAIN of the environment is a failure like any other: the POSIX one repeats what can be
 * repeated by itself, so the library need not guess which calls those are.
 *
 * Usage: fault_sweep [--all | SHARE [SEED]]. File calls fail with EIO, with ENOSPC and with one of the
 * others, which take turns; with --all, with each. Of the calls every SHARE-th fails, beginning with one that
 * the seed chooses, as it does the errors; with collections a fifth of those, unless with --all.
 */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../support/reading.h"
#include "fault_states.h"

/** A run takes milliseconds; after this time it hangs. */
#define HANGS_AFTER_S 120

/** What a file call answers: the first ones with every call, the others in turn. */
static const int errors[] = {EIO, ENOSPC, EDQUOT, EROFS, EINTR, EAGAIN, EMFILE, EACCES, ENOMEM};
#define ERRORS (sizeof(errors) / sizeof(errors[0]))
#define ERRORS_ALWAYS 2
#define OTHER_ERRORS (-1) /* whichever has its turn */

static bool wants_all;
static uint64_t share = 1;

static void before_change(void *user, enum mem_env_call call, const char *path) {
    (void)call;
    (void)path;
    check_power_loss(user);
}

/* Operations */

/** Looks at what an operation that failed has done, and takes that over. */
static void look_after_failure(struct sweep *sweep, const struct operation *operation, blitzdb_status status,
                               const struct model *after) {
    if (!is_explained(sweep, status))
        operation_violation(sweep, "wrong status", status, operation);
    pause_fault(sweep);
    if (!shows(sweep, sweep->db, &sweep->model)) {
        if (is_memory_fault(sweep) || !shows(sweep, sweep->db, after))
            operation_violation(sweep, "a failed call changed something", status, operation);
        adopt(sweep, after, false);
        totals.applied++;
    }
    resume_fault(sweep);
}

/** Makes one operation; when it fails for lack of memory that comes back, makes it again. */
static void do_operation(struct sweep *sweep, const struct operation *operation) {
    struct model after = {0};
    model_copy(&after, &sweep->model);
    blitzdb_status expected = operation_apply(&after, operation, mem_env_now_ms(sweep->env));
    if (operation->kind == OPERATION_SNAPSHOT && sweep->setup->path == NULL)
        expected = BLITZDB_UNSUPPORTED;
    bool is_watched = operation->kind == OPERATION_SNAPSHOT && mem_env_faults(sweep->env) > 0;
    mem_env_before_change(sweep->env, is_watched ? before_change : NULL, sweep);
    blitzdb_status status = operation_run(sweep->db, operation);
    mem_env_before_change(sweep->env, NULL, NULL);
    if (status != expected) {
        look_after_failure(sweep, operation, status, &after);
        bool is_over = is_memory_fault(sweep) && !sweep->fault.for_good;
        status = is_over ? operation_run(sweep->db, operation) : status;
        if (is_over && status != expected)
            operation_violation(sweep, "the second try failed too", status, operation);
    }
    if (status == expected)
        adopt(sweep, &after, status == BLITZDB_OK && makes_durable(sweep, operation, &after));
    model_deinit(&after);
    if (mem_env_faults(sweep->env) > 0 && sweep->setup->path != NULL && !is_memory_fault(sweep))
        check_power_loss(sweep);
}

static struct operation expiring(struct operation operation, int64_t ttl_ms) {
    operation.steps[0].expire_at_ms = MEM_ENV_START_MS + ttl_ms;
    return operation;
}

static void do_writes(struct sweep *sweep) {
    const struct operation operations[] = {
        operation_single(STEP_SET, 0, "a", "first"),
        operation_single(STEP_SET, 0, "a", "second"),
        operation_sized(operation_single(STEP_SET, 0, "large", "large "), 3000),
        expiring(operation_single(STEP_SET, 1, "b", "expires"), 60000),
        operation_single(STEP_INCREMENT, 0, "n", ""),
        operation_single(STEP_INCREMENT, 0, "n", ""),
        operation_single(STEP_INCREMENT_DOUBLE, 0, "d", ""),
        operation_sized(operation_single(STEP_APPEND, 0, "large", "more "), 2000),
        operation_single(STEP_APPEND, 0, "new", "text"),
        operation_between(STEP_COPY, "large", "twin"),
        operation_range("large", 10, "copies"),
        operation_joined(OPERATION_TXN, operation_range("large", 20, "in place"),
                         operation_range("gap", 100, "new")),
        operation_joined(OPERATION_ABORTED_TXN, operation_range("large", 22, "undone"),
                         operation_range("large", 6000, "too")),
        operation_single(STEP_DEL, 0, "twin", ""),
        operation_sized(operation_elements(STEP_ADD, BLITZDB_TYPE_HASH, 7, 2), 1024),
        expiring(operation_elements(STEP_EXPIRE_FIELDS, BLITZDB_TYPE_HASH, 7, 2), 70000),
        expiring(operation_single(STEP_EXPIRE_AT, 0, "a", ""), 50000),
        operation_single(STEP_PERSIST, 0, "a", ""),
        operation_joined(OPERATION_BATCH, operation_single(STEP_SET, 0, "p", "1"),
                         operation_single(STEP_INCREMENT, 1, "q", "")),
        operation_joined(OPERATION_BATCH, operation_single(STEP_SET, 0, "x", "1"),
                         operation_single(STEP_CHECK_PRESENT, 0, "none", "")),
        operation_joined(OPERATION_BATCH, operation_single(STEP_APPEND, 0, "p", "2"),
                         operation_single(STEP_DEL, 1, "q", "")),
        operation_joined(OPERATION_TXN, operation_single(STEP_SET, 0, "t", "1"),
                         operation_single(STEP_DEL, 0, "new", "")),
        operation_joined(OPERATION_ABORTED_TXN, operation_single(STEP_SET, 0, "t", "2"),
                         operation_single(STEP_DEL, 0, "a", "")),
        {.kind = OPERATION_SNAPSHOT},
        operation_single(STEP_DEL, 0, "t", ""),
        operation_single(STEP_DEL, 0, "t", ""),
        operation_sized(operation_single(STEP_SET, 2, "large", "z "), 3000),
        {.kind = OPERATION_SWAP_KEYSPACES, .step_count = 2, .steps = {[1] = {.keyspace = 1}}},
        operation_single(STEP_SET, 2, "gone", "text"),
        {.kind = OPERATION_FLUSH_KEYSPACE, .step_count = 1, .steps = {{.keyspace = 2}}},
        {.kind = OPERATION_SYNC},
        operation_sized(operation_single(STEP_SET, 3, "large", "y "), 3000),
        {.kind = OPERATION_PUMP},
        {.kind = OPERATION_SNAPSHOT},
        operation_single(STEP_SET, 0, "last", "text"),
    };
    for (size_t i = 0; i < sizeof(operations) / sizeof(operations[0]); i++)
        do_operation(sweep, &operations[i]);
}

/** Small ones of each type, and a large one whose type changes from fault to fault; then list moves. */
static void do_collections(struct sweep *sweep) {
    uint32_t type = BLITZDB_TYPE_HASH + (uint32_t)((totals.seed + sweep->fault.nth) % OPERATION_ALL_TYPES);
    const struct operation operations[] = {
        operation_each_type(OPERATION_BATCH, STEP_ADD, 0, 3),
        operation_large(STEP_STORE, type),
        {.kind = OPERATION_SNAPSHOT},
        type == BLITZDB_TYPE_STREAM ? operation_queue(OPERATION_TXN)
        : type == BLITZDB_TYPE_JSON ? operation_document(OPERATION_TXN)
                                    : operation_each_type(OPERATION_TXN, STEP_ADD, 2, 2),
        operation_large(STEP_RENAME, type),
        operation_elements(STEP_PUSH, BLITZDB_TYPE_LIST, OPERATION_REFERENCED, 2),
        operation_elements(STEP_MOVE, BLITZDB_TYPE_LIST, 0, 1),
        operation_elements(STEP_MOVE, BLITZDB_TYPE_LIST, 0, 1),
    };
    for (size_t i = 0; i < sizeof(operations) / sizeof(operations[0]); i++)
        do_operation(sweep, &operations[i]);
}

/** Writes whose results come back through pointers. */
static void do_results(struct sweep *sweep) {
    blitzdb_key key = {"result", 6, 0};
    for (unsigned i = 0; i < 2; i++) {
        void *old = NULL;
        size_t old_size = 0;
        blitzdb_set_options options = {
            .struct_size = sizeof(options), .old_value_out = &old, .old_size_out = &old_size};
        struct model after = {0};
        struct operation operation = operation_single(STEP_SET, 0, "result", "text");
        model_copy(&after, &sweep->model);
        bool was_there = model_find(&after, &key, 1) != NULL;
        (void)operation_apply(&after, &operation, 1);
        blitzdb_status status = blitzdb_set_with(sweep->db, key.data, key.size, "text", 4, &options);
        if (status != BLITZDB_OK) {
            blitzdb_free(sweep->db, old); /* handed out as well if only the sync failed */
            look_after_failure(sweep, &operation, status, &after);
        } else {
            if ((old != NULL) != was_there || (was_there && (old_size != 4 || memcmp(old, "text", 4) != 0)))
                operation_violation(sweep, "wrong old value", status, &operation);
            blitzdb_free(sweep->db, old);
            adopt(sweep, &after, makes_durable(sweep, &operation, &after));
        }
        model_deinit(&after);
    }
}

/** Every reading call; nothing here may depend on the disk. */
static void do_reads(struct sweep *sweep) {
    struct reading reading = {.db = sweep->db,
                              .model = &sweep->model,
                              .now_ms = mem_env_now_ms(sweep->env),
                              .may_lack_memory = is_memory_fault(sweep)};
    const char *wrong = reading_check_key(&reading, &(blitzdb_key){"large", 5, 0});
    wrong = wrong == NULL ? reading_check_key(&reading, &(blitzdb_key){"none", 4, 0}) : wrong;
    wrong = wrong == NULL ? reading_check_database(&reading) : wrong;
    if (wrong != NULL)
        violation(sweep, wrong, reading.status);
    blitzdb_status status = blitzdb_set_memory_limit(sweep->db, 0, BLITZDB_EVICTION_NONE);
    if (status != BLITZDB_OK)
        violation(sweep, "set_memory_limit", status);
}

static blitzdb_status log_status(const struct sweep *sweep) {
    blitzdb_stats_info stats = {.struct_size = sizeof(stats)};
    blitzdb_status status = blitzdb_stats(sweep->db, &stats);
    return status == BLITZDB_OK ? (blitzdb_status)stats.log_status : status;
}

/** Whether the fault was a write for which there was no room: it passes. */
static bool is_passing(const struct sweep *sweep) {
    int error = sweep->fault.error;
    return mem_env_fault_hit(sweep->env).call == MEM_CALL_WRITE &&
           (error == ENOSPC || error == EDQUOT || error == ENOMEM || error == EMFILE);
}

/**
 * Writes without the fault: where it passes, or never touched the log, that works. A log that has failed
 * takes nothing, and tells, until a snapshot that is reported as done makes up for it.
 */
static void do_writes_again(struct sweep *sweep) {
    struct operation operation = operation_single(STEP_SET, 0, "room", "text");
    blitzdb_status status = log_status(sweep);
    if (status == BLITZDB_LOG_FAILED && is_passing(sweep) && !sweep->fault.for_good)
        violation(sweep, "the log has failed for lack of room", status);
    if (status == BLITZDB_LOG_FAILED) {
        status = operation_run(sweep->db, &operation);
        if (status != BLITZDB_LOG_FAILED)
            violation(sweep, "a failed log takes a write", status);
        status = operation_run(sweep->db, &(struct operation){.kind = OPERATION_SNAPSHOT});
        if (status != BLITZDB_OK && status != BLITZDB_LOG_FAILED)
            violation(sweep, "wrong status of a snapshot with a failed log", status);
        if (status != BLITZDB_OK)
            return;
        chain_reset(sweep);
    }
    struct model after = {0};
    model_copy(&after, &sweep->model);
    (void)operation_apply(&after, &operation, mem_env_now_ms(sweep->env));
    status = operation_run(sweep->db, &operation);
    if (status != BLITZDB_OK)
        violation(sweep, "writing does not work again", status);
    adopt(sweep, &after, makes_durable(sweep, &operation, &after));
    model_deinit(&after);
}

/* Opening and closing */

static void check_leaks(struct sweep *sweep) {
    if (mem_env_live_memory(sweep->env) != 0 || mem_env_open_files(sweep->env) != 0)
        violation(sweep, "memory or a file leaks", BLITZDB_OK);
}

/** Opens; after a failure that the fault explains, without the fault. */
static void do_open(struct sweep *sweep) {
    sweep->db = NULL;
    blitzdb_status status = open_database(sweep, sweep->env, &sweep->db);
    if (status != BLITZDB_OK) {
        if (!is_explained(sweep, status))
            violation(sweep, "wrong status of open", status);
        check_leaks(sweep);
        pause_fault(sweep);
        status = open_database(sweep, sweep->env, &sweep->db);
        resume_fault(sweep);
    }
    if (status != BLITZDB_OK) {
        violation(sweep, "open fails without the fault", status);
        sweep->db = NULL;
    }
}

static void do_close(struct sweep *sweep) {
    blitzdb_status status = blitzdb_close(sweep->db);
    bool has_log = sweep->setup->path != NULL && (sweep->setup->flags & BLITZDB_OPEN_NO_LOG) == 0;
    /* Closing needs no memory to keep its promise. */
    if (status != BLITZDB_OK && (!is_explained(sweep, status) || is_memory_fault(sweep)))
        violation(sweep, "wrong status of close", status);
    if (status == BLITZDB_OK && has_log)
        chain_reset(sweep);
    sweep->db = NULL;
    check_leaks(sweep);
}

static void do_reopen(struct sweep *sweep) {
    do_close(sweep);
    do_open(sweep);
    if (sweep->db == NULL)
        return;
    if (sweep->setup->path == NULL) {
        model_deinit(&sweep->model);
    } else {
        pause_fault(sweep);
        adopt_chain(sweep, sweep->db, &totals.lost, "something is lost or invented after opening again");
        resume_fault(sweep);
    }
    chain_reset(sweep);
}

/* Sweeps */

/** The fault that is tried, for the watchdog. */
static struct mem_env_fault watched;

static void bark(int signal) {
    (void)signal;
    /* Nobody else runs: the library is stuck in a call, and the program ends here. */
    (void)fprintf(stderr, "hangs: 1, seed %" PRIu64 ", %s call %" PRIu64 " fails %s with errno %d, part %d\n",
                  totals.seed, mem_env_call_name(watched.call), watched.nth,
                  watched.for_good ? "for good" : "once", watched.error, (int)watched.part);
    _exit(1);
}

static void begin(struct sweep *sweep, const struct setup *setup, const struct mem_env_fault *fault) {
    *sweep = (struct sweep){.setup = setup, .fault = *fault, .chain_count = 1};
    if (fault->error == OTHER_ERRORS)
        sweep->fault.error = errors[ERRORS_ALWAYS + (totals.seed + fault->nth) % (ERRORS - ERRORS_ALWAYS)];
    sweep->env = mem_env_create(totals.seed);
    watched = sweep->fault;
    (void)alarm(HANGS_AFTER_S);
}

static void end(struct sweep *sweep) {
    for (size_t i = 0; i < sweep->chain_count; i++)
        model_deinit(&sweep->chain[i]);
    model_deinit(&sweep->model);
    mem_env_destroy(sweep->env);
}

static void run_scenario(struct sweep *sweep) {
    do_open(sweep);
    if (sweep->db == NULL)
        return;
    (sweep->setup->has_collections ? do_collections : do_writes)(sweep);
    do_results(sweep);
    do_reads(sweep);
    pause_fault(sweep);
    do_writes_again(sweep);
    if (sweep->setup->path != NULL)
        check_power_loss(sweep);
    resume_fault(sweep);
    do_reopen(sweep);
    if (sweep->db == NULL)
        return;
    do_reads(sweep);
    do_operation(sweep, &(struct operation){.kind = OPERATION_FLUSH_ALL});
    sweep->is_over = true;
    pause_fault(sweep);
    do_reopen(sweep);
    if (sweep->db != NULL) {
        struct operation operation = operation_single(STEP_SET, 0, "end", "text");
        do_operation(sweep, &operation);
        do_reads(sweep);
        do_close(sweep);
    }
}

/** Runs the scenario with one fault; answers whether it came to that call at all. */
static bool run_fault(const struct setup *setup, const struct mem_env_fault *fault) {
    static struct sweep sweep;
    begin(&sweep, setup, fault);
    mem_env_fail(sweep.env, &sweep.fault);
    run_scenario(&sweep);
    bool has_fired = mem_env_faults(sweep.env) > 0;
    end(&sweep);
    return has_fired;
}

/** Fails each call in each setup. */
static void sweep_calls(struct mem_env_fault fault, uint64_t *points) {
    for (size_t i = 0; i < sizeof(setups) / sizeof(setups[0]); i++) {
        uint64_t step = setups[i].has_collections && !wants_all ? 5 * share : share;
        for (fault.nth = 1 + (totals.seed + *points) % step; run_fault(&setups[i], &fault); fault.nth += step)
            (*points)++;
    }
}

/* A failed sync */

/** After the n-th sync failed: no write any more, all reads, and after a reopen everything acknowledged. */
static bool run_failed_sync(uint64_t nth, int error) {
    static struct sweep sweep;
    struct mem_env_fault fault = {.call = MEM_CALL_SYNC, .nth = nth, .error = error};
    begin(&sweep, &setups[0], &fault);
    do_open(&sweep);
    mem_env_fail(sweep.env, &sweep.fault);
    for (unsigned i = 0; i < 8; i++) {
        char key[8];
        (void)snprintf(key, sizeof(key), "k%u", i);
        struct operation operation = operation_sized(operation_single(STEP_SET, 0, key, key), 1000);
        bool has_failed = mem_env_faults(sweep.env) > 0;
        do_operation(&sweep, &operation);
        blitzdb_status status = operation_run(sweep.db, &(struct operation){.kind = OPERATION_SYNC});
        if (has_failed && (status != BLITZDB_LOG_FAILED || operation_run(sweep.db, &operation) != status))
            violation(&sweep, "work goes on after a failed sync", status);
        do_reads(&sweep);
    }
    bool has_failed = mem_env_faults(sweep.env) > 0;
    if (has_failed && log_status(&sweep) != BLITZDB_LOG_FAILED)
        violation(&sweep, "the statistics do not tell of the failed sync", log_status(&sweep));
    check_power_loss(&sweep);
    do_reopen(&sweep);
    do_reads(&sweep);
    check_power_loss(&sweep); /* what was found is on disk, also what the failed sync had not saved */
    do_writes_again(&sweep);
    check_power_loss(&sweep);
    do_close(&sweep);
    end(&sweep);
    return has_failed;
}

/** All file calls with every error, writes and reads also with a part of what was asked. */
static void sweep_files(bool for_good) {
    struct mem_env_fault file = {.call = MEM_CALL_ANY_FILE, .for_good = for_good};
    for (size_t i = 0; i < (wants_all ? ERRORS : ERRORS_ALWAYS + 1); i++) {
        file.error = wants_all || i < ERRORS_ALWAYS ? errors[i] : OTHER_ERRORS;
        sweep_calls(file, &totals.file_points);
    }
    for (unsigned part = MEM_PART_ONE_BYTE; part <= MEM_PART_ALL_BUT_ONE; part++) {
        file.part = (enum mem_env_part)part;
        file.call = MEM_CALL_WRITE;
        file.error = ENOSPC;
        sweep_calls(file, &totals.file_points);
        file.error = EIO;
        sweep_calls(file, &totals.file_points);
        file.call = MEM_CALL_READ;
        sweep_calls(file, &totals.file_points);
    }
}

int main(int argc, char **argv) {
    struct sigaction action = {.sa_handler = bark};
    totals.seed = rng_seed(argc > 2 ? argv[2] : NULL);
    wants_all = argc > 1 && strcmp(argv[1], "--all") == 0;
    share = argc > 1 && !wants_all ? strtoull(argv[1], NULL, 10) : share;
    if (share == 0)
        return 2;
    (void)printf("seed %" PRIu64 "\n", totals.seed);
    (void)sigaction(SIGALRM, &action, NULL);
    mem_env_keep_mappings();
    for (unsigned for_good = 0; for_good < 2; for_good++) {
        struct mem_env_fault memory = {.call = MEM_CALL_ANY_MEMORY, .for_good = for_good == 1};
        sweep_calls(memory, &totals.memory_points);
        sweep_files(for_good == 1);
    }
    uint64_t syncs = 0;
    for (size_t i = 0; i < ERRORS; i++)
        for (uint64_t nth = 1; run_failed_sync(nth, errors[i]); nth++)
            syncs++;
    (void)printf("allocations failed %" PRIu64 ", I/O faults %" PRIu64 " (and syncs %" PRIu64
                 "), failed calls found applied %" PRIu64 "\n",
                 totals.memory_points, totals.file_points, syncs, totals.applied);
    (void)printf("acknowledged but lost %" PRIu64 ", reported OK but not written %" PRIu64
                 ", hangs 0, violations %" PRIu64 "\n",
                 totals.lost, totals.not_on_disk, totals.violations);
    return totals.violations == 0 && syncs > 0 ? 0 : 1;
}
