/**
 * @file
 * @brief Checks that an index always agrees with the data, by running random queries during every kind of
 * change.
 *
 * The results are compared with what plain reads return. A twin database without indexes gets the same
 * writes. It shows that indexes change no write, and that each refused duplicate was a real one. In the
 * worlds with faults, a short run is repeated, and each time a different allocation or file call fails.
 *
 * Usage: index_model [SECONDS [SEED [WORLD]]]. It continues with the next seeds until the time is over.
 */
#include <inttypes.h>

#include "counted_blocks.h"
#include "operation.h"
#include "things.h"
#include "worlds.h"
#include "write/core.h"

enum { NAMES = 3, BALLAST_SPACE = SPACES, FAULTS_PER_SEED = 40 };

static const char *const names[NAMES] = {"i", "i2", "an index: \xff"};

static const struct world *world;
static uint64_t seed, queries, faults;

static struct run {
    struct rng rng;
    struct mem_env *env;
    blitzdb *db, *twin, *follower;
    blitzdb *inside[SPACES];          /**< handles of a section */
    uint64_t declared[SPACES][NAMES]; /**< the seed of each schema; 0 for none */
    uint64_t calls;                   /**< the calls that could fail, up to the end of the run */
    unsigned step, depth;
    bool may_fail, fails_for_good;
} run;

static void act(void);

static uint64_t below(uint64_t bound) {
    return rng_below(&run.rng, bound);
}

/** Returns true if a call has hit the injected fault. No other failure is allowed. */
static bool has_failed(blitzdb_status status) {
    bool is_fault = status == BLITZDB_NO_MEMORY || status == BLITZDB_IO || status == BLITZDB_LOG_FAILED;
    if ((is_fault && run.may_fail && (mem_env_faults(run.env) > 0 || world->traits & STARVES)) ||
        (status == BLITZDB_MEMORY_LIMIT && world->traits & EVICTS))
        return true;
    check(status, "a call");
    return false;
}

static void allow_faults(bool are_allowed) {
    (are_allowed && run.may_fail ? mem_env_rearm : mem_env_disarm)(run.env);
}

static blitzdb *open_database(const char *path, uint32_t flags) {
    blitzdb_options options = {sizeof options, flags, .shard_count = 1U << below(3),
                               .log_segment_bytes = 1 << 16, .env = mem_env_table(run.env)};
    blitzdb *db;
    if (has_failed(blitzdb_open(path, &options, &db))) {
        allow_faults(false);
        OK(blitzdb_open(path, &options, &db));
        allow_faults(true);
    }
    OK(blitzdb_set_snapshot_share(db, 100));
    return db;
}

static struct things read_things(blitzdb *db, const struct schema *schema) {
    allow_faults(false);
    struct things things = things_read(db, schema, world->keys);
    allow_faults(true);
    return things;
}

/* Declarations */

static void note_declared(void *seeds, const blitzdb_index_info *info) {
    const blitzdb_index *index = info->index;
    struct schema schema;
    size_t name = 0;
    while (strcmp(names[name], index->name) != 0)
        expect(++name < NAMES, "the name of an index");
    uint64_t *noted = (uint64_t *)seeds + name;
    expect(*noted == 0 && index->note.size == sizeof *noted, "an index is shown once, with its note");
    memcpy(noted, index->note.data, sizeof *noted);
    schema_init(&schema, index->name, *noted);
    expect(index->field_count == schema.index.field_count &&
               index->prefix_count == schema.index.prefix_count && info->percent <= 100,
           "an index is shown as declared");
}

static void read_declared(blitzdb *db, uint64_t seeds_out[SPACES][NAMES]) {
    memset(seeds_out, 0, sizeof run.declared);
    allow_faults(false);
    for (unsigned space = 0; space < SPACES; space++)
        OK(blitzdb_index_describe(space_of(db, space), NULL, note_declared, seeds_out[space]));
    allow_faults(true);
}

static void compare_declared(blitzdb *db) {
    uint64_t found[SPACES][NAMES];
    read_declared(db, found);
    expect(memcmp(found, run.declared, sizeof found) == 0, "the indexes are those that were declared");
}

static bool violates(blitzdb *db, uint64_t declared) {
    struct schema schema;
    if (!(declared & SCHEMA_UNIQUE))
        return false;
    schema_init(&schema, "", declared);
    struct things things = read_things(db, &schema);
    bool has_duplicate = things_have_duplicate(&things);
    things_free(&things);
    return has_duplicate;
}

static bool violates_any(blitzdb *const spaces[SPACES]) {
    for (unsigned i = 0; i < SPACES * NAMES; i++)
        if (violates(spaces[i / NAMES], run.declared[i / NAMES][i % NAMES]))
            return true;
    return false;
}

/** Returns true if a change of the declarations took effect. After a log failure, either outcome is
 * allowed. */
static bool took_effect(blitzdb_status status, blitzdb_status expected) {
    if (status != expected)
        expect(has_failed(status), "the call is refused");
    if (status == BLITZDB_IO || status == BLITZDB_LOG_FAILED)
        read_declared(run.db, run.declared);
    return status == BLITZDB_OK;
}

static void declare(void) {
    unsigned space = below(4) == 0, name = (unsigned)below(NAMES);
    uint64_t *declared = &run.declared[space][name];
    blitzdb *db = space_of(run.db, space);
    struct schema schema;
    schema_init(&schema, names[name], world->traits & UNIQUE ? rng_next(&run.rng) : below(SCHEMA_UNIQUE));
    schema.index.flags = (uint32_t)below(4) & (schema.seed & SCHEMA_UNIQUE ? BLITZDB_INDEX_REPLACE : ~0U);
    blitzdb_status expected = violates(db, schema.seed) ? BLITZDB_DUPLICATE : BLITZDB_OK;
    if (*declared != 0 && !(schema.index.flags & BLITZDB_INDEX_REPLACE))
        expected = BLITZDB_CONDITION_FAILED;
    if (below(6) == 0) {
        if (took_effect(blitzdb_index_drop(db, names[name]), *declared ? BLITZDB_OK : BLITZDB_NOT_FOUND))
            *declared = 0;
    } else if (took_effect(blitzdb_index_create(db, &schema.index, NULL), expected)) {
        *declared = schema.seed;
    }
    compare_declared(run.db);
}

/* Queries */

static void act_meanwhile(void) {
    run.depth++;
    if (below(3) == 0)
        declare();
    for (uint64_t left = below(8); left > 0; left--)
        act();
    run.depth--;
}

static void query_index(blitzdb *db, unsigned space, uint64_t name, void (*meanwhile)(void)) {
    struct schema schema;
    if (run.declared[space][name] == 0)
        return;
    db = space == 0 ? db : space_of(db, space);
    schema_init(&schema, names[name], run.declared[space][name]);

    struct things things = read_things(db, &schema);
    for (unsigned left = 4; left > 0; left--)
        queries += !has_failed(ask_and_compare(&run.rng, db, &things, left == 1 ? meanwhile : NULL));
    things_free(&things);
}

static void query_all(blitzdb *db) {
    compare_declared(db);
    for (unsigned i = 0; i < SPACES * NAMES; i++)
        query_index(db, i / NAMES, i % NAMES, NULL);
}

static void query_follower(void) {
    query_all(run.follower);
    query_index(run.follower, 0, below(NAMES), run.depth == 0 ? act_meanwhile : NULL);
}

static void query_quietly(void) {
    query_index(run.db, 0, below(NAMES), NULL);
}

static void query(void) {
    unsigned space = below(4) == 0;
    bool may_act = run.depth < 2 && below(3) == 0;
    query_index(run.db, space, below(NAMES), may_act ? act_meanwhile : NULL);
}

/* Writes */

static struct writer new_writer(void) {
    return (struct writer){{rng_next(&run.rng)},
                           world->keys,
                           world->variety,
                           world->struct_size,
                           world->traits & TIME ? mem_env_now_ms(run.env) : 0,
                           !run.fails_for_good};
}

/** Returns true if the twin has to make the same write. */
static bool concerns_twin(blitzdb_status status) {
    expect(!violates_any((blitzdb *[]){run.db, space_of(run.db, 1)}), "no two keys share what is unique");
    if (status == BLITZDB_DUPLICATE && world->traits & UNIQUE)
        return false;
    return (operation_is_answer(status) || !has_failed(status)) && run.twin != NULL;
}

/** Begins a section over all keys. Returns NULL if that hit the injected fault. */
static blitzdb_section *begin_whole(blitzdb *db) {
    const blitzdb_section_options whole = {sizeof whole, .whole = 1};
    blitzdb_section *section;
    if (has_failed(blitzdb_section_begin_optimistic(db, &whole, &section)))
        return NULL;
    for (unsigned space = 0; space < SPACES; space++)
        OK(blitzdb_section_handle(section, space, &run.inside[space]));
    return section;
}

static void confirm_duplicate(struct writer *writer) {
    blitzdb_section *section = begin_whole(run.twin);
    OK(write_atom(writer, run.inside));
    expect(violates_any(run.inside), "what was refused makes a duplicate");
    OK(blitzdb_section_rollback(section));
}

static void change_inside(void) {
    struct writer writer = new_writer();
    for (unsigned i = 0; i < 4; i++)
        (void)write_atom(&writer, run.inside);
}

/** A query in a transaction sees the transaction's own writes, which are then rolled back. */
static void query_in_section(void) {
    blitzdb_section *section = begin_whole(run.db);
    if (section == NULL)
        return;
    change_inside();
    query_index(run.inside[0], 0, below(NAMES), change_inside);
    if (has_failed(blitzdb_section_rollback(section)))
        (void)has_failed(blitzdb_section_end(section, 0));
}

static void change(void) {
    struct writer writer = new_writer(), again = writer;
    blitzdb_status status = write_atom(&writer, (blitzdb *[]){run.db, space_of(run.db, 1)});
    if (concerns_twin(status))
        expect(write_atom(&again, (blitzdb *[]){run.twin, space_of(run.twin, 1)}) == status,
               "the twin answers the same");
    else if (run.twin != NULL)
        confirm_duplicate(&again);
}

static void change_in_section(void) {
    struct writer writer = new_writer(), again = writer;
    unsigned atoms = run.twin != NULL && world->traits & UNIQUE ? 1 : 1 + (unsigned)below(5);
    blitzdb_status status = write_section(&writer, run.db, atoms,
                                          run.twin != NULL || run.depth > 1 ? query_quietly : act_meanwhile);
    if (concerns_twin(status))
        expect(write_section(&again, run.twin, atoms, NULL) == status, "the twin's section answers the same");
}

static blitzdb_status remove_thing(struct writer *writer, blitzdb *db, unsigned number) {
    char key[KEY_MAX];
    return one_in(&writer->rng, 16) ? BLITZDB_OK : blitzdb_del(db, key, thing_key(number, key));
}

/** Makes the trees grow or shrink by whole levels. */
static void change_all(blitzdb_status (*write)(struct writer *, blitzdb *, unsigned)) {
    for (unsigned number = 0; number < world->keys; number++) {
        struct writer writer = new_writer(), again = writer;
        blitzdb_status status = write(&writer, run.db, number);
        if (concerns_twin(status))
            expect(write(&again, run.twin, number) == status, "the twin answers the same");
    }
}

static void empty_and_fill(void) {
    blitzdb_status (*flush)(blitzdb *) = below(2) ? blitzdb_flush_keyspace : blitzdb_flush_all;
    if (below(2))
        change_all(remove_thing);
    else if (concerns_twin(flush(run.db)))
        OK(flush(run.twin));
    query_quietly();
    change_all(write_thing);
}

static void swap(void) {
    if (!took_effect(blitzdb_swap_keyspaces(run.db, 0, 1), BLITZDB_OK))
        return;
    for (unsigned name = 0; name < NAMES; name++) {
        uint64_t first = run.declared[0][name];
        run.declared[0][name] = run.declared[1][name];
        run.declared[1][name] = first;
    }
    if (run.twin != NULL)
        OK(blitzdb_swap_keyspaces(run.twin, 0, 1));
}

/* Upkeep */

static void pass_time(void) {
    mem_env_advance_ms(run.env, below(30) == 0 ? 1000 : below(6));
    if (below(3) == 0)
        (void)has_failed(blitzdb_pump(run.db, NULL));
}

static void settle(void) {
    for (unsigned i = 0; i < 30; i++) {
        mem_env_advance_ms(run.env, 1000);
        OK(blitzdb_pump(run.db, NULL));
    }
}

/** Writes things between filler values of the same sizes and deletes the fillers, so that compaction moves
 * the things. */
static void leave_gaps(void) {
    struct writer writer = {{seed}, .keys = UINT32_MAX};
    blitzdb *ballast = space_of(run.db, BALLAST_SPACE);
    for (unsigned i = 0; i < 30 * world->keys; i++)
        (void)concerns_twin(i % 30 ? write_thing(&writer, ballast, i) : write_thing(&writer, run.db, i / 30));
    for (unsigned i = 0; i < 30 * world->keys; i++)
        (void)concerns_twin(remove_thing(&writer, ballast, i));
}

static int deliver(void *status, const void *bytes, size_t size) {
    return *(blitzdb_status *)status = blitzdb_changes_apply(run.follower, bytes, size);
}

static void feed_copy(void) {
    uint64_t position = blitzdb_changes_position(run.follower);
    blitzdb_status applied = BLITZDB_OK, status = blitzdb_sync(run.db);
    if (status == BLITZDB_OK)
        status = position ? blitzdb_changes_read(run.db, &position, 0, deliver, &applied) : BLITZDB_NOT_FOUND;
    if (status == BLITZDB_NOT_FOUND && run.depth > 0)
        return; /* a query on the replica may be running */
    if (status == BLITZDB_NOT_FOUND) {
        OK(blitzdb_close(run.follower));
        run.follower = open_database(NULL, BLITZDB_OPEN_REPLICA);
        status = blitzdb_changes_snapshot(run.db, deliver, &applied, &position);
    }
    if (has_failed(applied) || has_failed(status)) {
        OK(blitzdb_changes_apply(run.follower, NULL, 0));
        return;
    }
    query_follower();
}

static void propose_all(bool arrives) {
    char piece[4096];
    uint64_t position;
    for (size_t size = 1; size > 0;) {
        OK(blitzdb_consensus_propose(run.db, piece, sizeof piece, &size, &position));
        OK(blitzdb_changes_apply(run.follower, piece, arrives ? size : 0));
        OK(blitzdb_consensus_commit(run.db, position));
    }
}

static void feed_follower(void) {
    uint64_t begin, end;
    bool has_fallen_behind = below(3) == 0;
    propose_all(!has_fallen_behind);
    if (has_fallen_behind) {
        OK(blitzdb_consensus_clear(run.follower));
        OK(blitzdb_consensus_snapshot(run.db, deliver, &(blitzdb_status){0}, &begin, &end));
        propose_all(true);
    }
    query_follower();
}

static void change_leader(void) {
    blitzdb *resigned = run.db;
    propose_all(true);
    OK(blitzdb_consensus_follow(resigned));
    OK(blitzdb_consensus_lead(run.follower));
    run.db = run.follower;
    run.follower = resigned;
}

static void compare_twin(void) {
    struct model model = {0};
    OK(model_read_database(&model, run.twin));
    expect(model_matches(&model, run.db, mem_env_now_ms(run.env)), "the twin has the same data");
    model_deinit(&model);
}

static void act_for_world(void) {
    if (run.step > world->steps / 2 && !run.may_fail && !(world->traits & EVICTS))
        things_compare_order(run.db, world->keys);
    if (world->traits & TWIN)
        compare_twin();
    if (world->traits & EVICTS)
        OK(blitzdb_set_memory_limit(run.db, 40000 + run.rng.state % 100000, (unsigned)(run.rng.state >> 61)));
    if (world->traits & FILES && below(4) == 0)
        (void)has_failed(blitzdb_snapshot(run.db, NULL));
    if (world->traits & COPY)
        feed_copy();
    if (world->traits & CONSENSUS)
        feed_follower();
    if (world->traits & GAPS)
        settle();
}

static void act(void) {
    static const struct {
        unsigned share;
        void (*run)(void);
    } acts[] = {{116, change},      {4, query_in_section}, {16, change_in_section}, {30, query},
                {18, pass_time},    {7, declare},          {7, act_for_world},      {1, swap},
                {1, empty_and_fill}};
    size_t i = 0;
    for (uint64_t lot = below(200); lot >= acts[i].share; i++)
        lot -= acts[i].share;
    if (world->traits & STARVES && below(4) == 0)
        mem_env_fail(run.env, &(struct mem_env_fault){MEM_CALL_ANY_MEMORY, 1 + below(12),
                                                      .for_good = run.fails_for_good && run.step % 2});
    acts[i].run();
}

/* Runs */

static void close_all(void) {
    (void)has_failed(blitzdb_close(run.db));
    OK(blitzdb_close(run.twin));
    OK(blitzdb_close(run.follower));
    run.follower = NULL;
    expect(mem_env_live_memory(run.env) == 0, "closing gives all memory back");
}

/** Reopens after a power failure, or after closing in a world that counts faults. Synced declarations must
 * survive. */
static void reopen(void) {
    bool is_synced = below(2) && !has_failed(blitzdb_sync(run.db));
    (void)has_failed(blitzdb_write_out(run.db));
    struct mem_env *image =
        world->fault.error ? NULL : mem_env_crash(run.env, MEM_DAMAGE_RANDOM, rng_next(&run.rng));
    close_all();
    if (image != NULL) {
        mem_env_destroy(run.env);
        run.env = image;
    }
    run.db = open_database("db", 0);
    if (!is_synced)
        read_declared(run.db, run.declared);
    if (below(2)) /* otherwise writes come first */
        query_all(run.db);
}

/** Checks that all memory is returned. Closing frees whole arenas, and would hide an entry that a view has
 * leaked. */
static void give_all_back(void) {
    blitzdb_stats_info stats = BLITZDB_STATS_INFO_INIT;
    char key[KEY_MAX];
    for (unsigned space = 0; space < SPACES; space++) {
        for (unsigned number = 0; number < world->keys; number++)
            expect(operation_is_answer(blitzdb_del(space_of(run.db, space), key, thing_key(number, key))),
                   "del");
        for (unsigned name = 0; name < NAMES; name++)
            if (run.declared[space][name] != 0)
                OK(blitzdb_index_drop(space_of(run.db, space), names[name]));
    }
    OK(blitzdb_flush_keyspace(space_of(run.db, BALLAST_SPACE)));
    OK(blitzdb_order_set(run.db, BLITZDB_ORDER_OFF));
    settle();
    OK(blitzdb_stats(run.db, &stats));
    /* more entries may be retired than there are spare records */
    bool may_strand = run.fails_for_good && world->keys > 100;
    expect(stats.keys == 0 && (stats.entry_bytes == 0 || may_strand), "no entry is left");
    expect(run.db->core->store.observer_bytes == 0 && run.db->core->store.retired_bytes == 0, "nor counted");
}

static void begin_run(uint64_t run_seed) {
    run = (struct run){{run_seed}, .env = mem_env_create(run_seed)};
    run.db = open_database(world->traits & FILES ? "db" : NULL,
                           world->traits & CONSENSUS ? BLITZDB_OPEN_CONSENSUS : 0);
    run.twin = world->traits & TWIN ? open_database(NULL, 0) : NULL;
    if (world->traits & CONSENSUS) {
        run.follower = open_database(NULL, BLITZDB_OPEN_CONSENSUS);
        OK(blitzdb_consensus_lead(run.db));
    }
}

static void end_run(void) {
    faults += mem_env_faults(run.env) > 0;
    run.calls = mem_env_calls(run.env, world->fault.call);
    run.may_fail = false;
    allow_faults(false);
    OK(blitzdb_set_memory_limit(run.db, 0, BLITZDB_EVICTION_NONE));
    query_all(run.db);
    if (world->traits & FILES) /* repairs the log */
        OK(blitzdb_snapshot(run.db, NULL));
    give_all_back();
    close_all();
    mem_env_destroy(run.env);
}

static void run_once(uint64_t run_seed, const struct mem_env_fault *fault) {
    begin_run(run_seed);
    run.may_fail = fault != NULL || world->traits & STARVES;
    run.fails_for_good = fault != NULL ? fault->for_good : run.may_fail && run_seed % 3 == 0;
    if (fault != NULL)
        mem_env_fail(run.env, fault);
    for (unsigned i = 0; i < 2 * NAMES; i++) {
        if (i == NAMES && world->traits & GAPS)
            leave_gaps();
        else if (i == NAMES)
            change_all(write_thing);
        declare();
    }
    if (world->traits & GAPS)
        query_index(run.db, 0, below(NAMES), settle);
    for (; run.step < world->steps; run.step++) {
        act();
        if (world->traits & (FILES | CONSENSUS) && below(50) == 0)
            (world->traits & FILES ? reopen : change_leader)();
    }
    end_run();
}

static void run_world(void) {
    struct rng seeds = {seed + (uint64_t)(world - worlds) * UINT32_MAX};
    struct mem_env_fault fault = world->fault;
    counts_blocks = fault.error == ENOMEM || world->traits & STARVES;
    for (unsigned i = 0; i < world->runs; i++) {
        uint64_t run_seed = rng_next(&seeds);
        run_once(run_seed, NULL);
        uint64_t calls = fault.error ? run.calls : 0, stride = calls / FAULTS_PER_SEED + 1;
        for (fault.nth = 1 + run_seed % stride; fault.nth <= calls; fault.nth += stride) {
            fault.for_good = one_in(&seeds, 3);
            run_once(run_seed, &fault);
        }
    }
}

static void tell_where(void) {
    if (world < worlds + COUNT(worlds))
        (void)fprintf(stderr, "at step %u, depth %u of: index_model 0 %" PRIu64 " %s\n", run.step, run.depth,
                      seed, world->name);
}

int main(int argc, char **argv) {
    time_t end = time(NULL) + (argc > 1 ? strtol(argv[1], NULL, 10) : 0);
    seed = rng_seed(argc > 2 ? argv[2] : NULL);
    OK(atexit(tell_where));
    mem_env_keep_mappings();
    do {
        (void)fprintf(stderr, "seed %" PRIu64 "\n", seed);
        for (world = worlds; world < worlds + COUNT(worlds); world++)
            if (argc < 4 || strcmp(argv[3], world->name) == 0)
                run_world();
        seed++;
    } while (time(NULL) < end);
    printf("%" PRIu64 " queries, %" PRIu64 " runs with a fault\n", queries, faults);
    return queries == 0;
}
