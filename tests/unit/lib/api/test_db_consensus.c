/* Three members, each with a clock of its own, and the frames that they have committed. */
#include <criterion/criterion.h>

#include <blitzdb/index.h>
#include <blitzdb/json.h>

#include "mem_env.h"
#include "operation.h"
#include "write/txn_log.h"

#define IS(call, name) is_status(call, BLITZDB_##name, __LINE__)
#define OK(call) IS(call, OK)

enum { MEMBERS = 3, FRAMES_MAX = 20000 };

static struct member {
    struct mem_env *env;
    blitzdb *db;
} members[MEMBERS], *leader, *const one = members + 1, *const two = members + 2;

static struct frame {
    struct bzd_buffer bytes;
    uint64_t end;
} frames[FRAMES_MAX];

static size_t frame_count;
static struct rng rng = {1};
static struct model model;
static unsigned held_up; /* frames, by a snapshot */

static void is_status(blitzdb_status status, blitzdb_status expected, int line) {
    if (status != expected)
        cr_assert_fail("line %d: %s", line, blitzdb_status_name(status));
}

static void begin(void) {
    if (getenv("TEST_SEED") != NULL)
        rng.state = rng_seed(NULL);
    mem_env_keep_mappings();
    for (unsigned i = 0; i < MEMBERS; i++) {
        members[i].env = mem_env_create(i + 1);
        const blitzdb_options options = {.struct_size = sizeof options,
                                         .flags = BLITZDB_OPEN_CONSENSUS,
                                         .shard_count = 2u << i,
                                         .log_buffer_bytes = 100,
                                         .env = mem_env_table(members[i].env)};
        OK(blitzdb_open(NULL, &options, &members[i].db));
        OK(blitzdb_format_limit(members[i].db, BLITZDB_FORMAT_PARTIAL_WRITES));
    }
    leader = members;
    OK(blitzdb_consensus_lead(leader->db));
}

static void end(void) {
    for (struct member *member = members; member < members + MEMBERS; member++) {
        OK(blitzdb_close(member->db));
        cr_assert(mem_env_live_memory(member->env) == 0 &&
                  mem_env_calls(member->env, MEM_CALL_ANY_FILE) == 0);
        mem_env_destroy(member->env);
    }
    while (frame_count > 0)
        bzd_buffer_deinit(&frames[--frame_count].bytes);
    model_deinit(&model);
}

TestSuite(db_consensus, .init = begin, .fini = end);

/** Takes all that the leader has, in pieces of any size. */
static void agree(void) {
    for (size_t size = 1; size > 0 && frame_count < FRAMES_MAX;) {
        uint8_t piece[4096];
        struct frame *frame = &frames[frame_count];
        size_t room = 1 + rng_below(&rng, rng_below(&rng, 2) ? 70 : sizeof piece);
        frame->bytes.env = blitzdb_env_default();
        OK(blitzdb_consensus_propose(leader->db, piece, room, &size, &frame->end));
        OK(bzd_buffer_append(&frame->bytes, piece, size));
        OK(blitzdb_consensus_commit(leader->db, frame->end));
        frame_count += frame->end != 0;
    }
}

static blitzdb_status apply(struct member *member, size_t index) {
    return blitzdb_changes_apply(member->db, frames[index].bytes.data, frames[index].bytes.size);
}

static blitzdb_status catch_up(struct member *member) {
    blitzdb_status status = BLITZDB_OK;
    agree();
    size_t next = frame_count;
    while (next > 0 && frames[next - 1].end > blitzdb_log_position(member->db))
        next--;
    while (next < frame_count && status == BLITZDB_OK)
        status = apply(member, next++);
    return status;
}

static void run(struct operation operation) {
    if (operation.kind == OPERATION_SYNC || operation.kind == OPERATION_SNAPSHOT)
        operation.kind = OPERATION_PUMP;
    operation.durability = BLITZDB_DURABILITY_DEFAULT;
    is_status(operation_run(leader->db, &operation),
              operation_apply(&model, &operation, mem_env_now_ms(leader->env)), __LINE__);
}

static void operate(unsigned count) {
    while (count-- > 0) {
        uint32_t type = BLITZDB_TYPE_HASH + (uint32_t)rng_below(&rng, OPERATION_ALL_TYPES);
        uint64_t chance = rng_below(&rng, 24);
        run(chance < 2 ? operation_large(chance == 0 ? STEP_STORE : STEP_COPY, type)
                       : operation_random(&rng, mem_env_now_ms(leader->env)));
        mem_env_advance_ms(leader->env, rng_below(&rng, 100) == 0 ? 3000 : rng_below(&rng, 20));
    }
}

/** They are equal even in what has expired, which a clock that is set back shows. */
static void compare(struct member *member) {
    struct model all = {0};
    int64_t now_ms = mem_env_now_ms(leader->env);
    OK(catch_up(member));
    mem_env_set_now_ms(member->env, now_ms + 86400000);
    OK(blitzdb_pump(member->db, NULL));
    mem_env_set_now_ms(leader->env, 1);
    mem_env_set_now_ms(member->env, 1);
    OK(model_read_database(&all, leader->db));
    cr_assert(model_matches(&all, member->db, 1) &&
              blitzdb_changes_position(member->db) == blitzdb_log_position(leader->db));
    mem_env_set_now_ms(leader->env, now_ms);
    model_deinit(&all);
}

static void hand_over(struct member *next) {
    mem_env_set_now_ms(next->env, mem_env_now_ms(leader->env));
    OK(blitzdb_consensus_follow(leader->db));
    OK(blitzdb_consensus_lead(next->db));
    leader = next;
}

struct transfer {
    struct member *from, *to;
    void (*meanwhile)(struct member *from);
};

static int deliver(void *user, const void *bytes, size_t size) {
    const struct transfer *transfer = user;
    if (transfer->meanwhile != NULL)
        transfer->meanwhile(transfer->from);
    return blitzdb_changes_apply(transfer->to->db, bytes, size);
}

static blitzdb_status load(struct member *from, struct member *to, void (*meanwhile)(struct member *from)) {
    uint64_t first, last;
    OK(blitzdb_consensus_clear(to->db));
    blitzdb_status status =
        blitzdb_consensus_snapshot(from->db, deliver, &(struct transfer){from, to, meanwhile}, &first, &last);
    if (status != BLITZDB_OK)
        return status;
    cr_assert(blitzdb_log_position(to->db) == first &&
              blitzdb_changes_position(to->db) == (first == last ? last : 0));
    if (first < last)
        IS(blitzdb_consensus_lead(to->db), CONDITION_FAILED);
    return status;
}

static void go_on(struct member *from) {
    const bool has_room = rng_below(&rng, 2) == 0; /* for the sources of copies, which the snapshot freezes */
    from->db->core->checkpoint.copy_sources.room_bytes = has_room ? INT32_MAX : INT32_MIN;
    operate(3);
    run(operation_moves(OPERATION_REFERENCED + (unsigned)rng_below(&rng, 100)));
    run(operation_elements(STEP_CUT, BLITZDB_TYPE_LIST, 0, 1));
    blitzdb_status status = from == leader ? BLITZDB_OK : catch_up(from);
    held_up += status == BLITZDB_BUSY;
    OK(status == BLITZDB_BUSY && !has_room ? BLITZDB_OK : status);
}

/* Random calls, also amid snapshots of either role; leaders change, some with writes that nobody gets. */
Test(db_consensus, model) {
    for (unsigned round = 1; round <= 400; round++) {
        struct member *old = leader, *next = members + (leader - members + 1) % MEMBERS;
        struct member *third = members + (next - members + 1) % MEMBERS;
        operate(5);
        if (round % 3 == 0)
            OK(load(round % 2 ? leader : next, third, go_on));
        compare(next);
        compare(third);
        if (round % 14 == 0)
            OK(blitzdb_swap_keyspaces(leader->db, 0, 1));
        if (round % 7 == 0)
            hand_over(next);
        if (round % 14 == 0)
            OK(load(third, old, NULL));
        cr_assert(model_matches(&model, leader->db, mem_env_now_ms(leader->env)));
    }
    cr_assert_gt(held_up, 0);
}

Test(db_consensus, refusals) {
    blitzdb_options options = {
        .struct_size = sizeof options, .flags = BLITZDB_OPEN_CONSENSUS, .env = mem_env_table(one->env)};
    blitzdb *other;
    uint64_t position = 1;
    IS(blitzdb_open("db", &options, &other), INVALID);
    options.flags |= BLITZDB_OPEN_REPLICA;
    IS(blitzdb_open(NULL, &options, &other), INVALID);
    OK(blitzdb_open(NULL, NULL, &other));
    IS(blitzdb_consensus_follow(other), UNSUPPORTED);
    OK(blitzdb_close(other));
    IS(blitzdb_consensus_propose(leader->db, NULL, 0, NULL, NULL), INVALID);
    IS(blitzdb_consensus_snapshot(leader->db, NULL, NULL, NULL, NULL), INVALID);
    IS(blitzdb_consensus_clear(leader->db), CONDITION_FAILED);
    IS(blitzdb_changes_apply(leader->db, "B", 1), UNSUPPORTED);
    IS(blitzdb_changes_read(leader->db, &position, 0, deliver, NULL), UNSUPPORTED);
    IS(blitzdb_snapshot_to(leader->db, "backup", NULL), UNSUPPORTED);
    IS(blitzdb_replica_promote(one->db), UNSUPPORTED);
    IS(blitzdb_set(one->db, "k", 1, "1", 1), UNSUPPORTED);
    OK(blitzdb_set(leader->db, "k", 1, "1", 1));
    IS(blitzdb_consensus_commit(leader->db, blitzdb_log_position(leader->db)), INVALID);
    OK(load(leader, one, NULL));
    IS(blitzdb_consensus_snapshot(two->db, deliver, &(struct transfer){.to = one}, &position, &position),
       CANCELED);
    OK(blitzdb_set(leader->db, "k", 1, "2", 1));
    IS(load(leader, two, NULL), BUSY);
    compare(one);
    OK(apply(one, 0));
    IS(apply(two, 1), CONDITION_FAILED);
}

/* A position is used again, and a writer that comes late for its wait is not told that it was committed. */
Test(db_consensus, lost_write) {
    blitzdb *db = leader->db;
    OK(blitzdb_swap_keyspaces(db, 0, 1));
    uint64_t appended = db->core->log.position, position = blitzdb_log_position(db);
    OK(blitzdb_consensus_follow(db));
    agree();
    cr_assert(frame_count == 0 && blitzdb_log_position(db) == position && blitzdb_durable_position(db) == 0);
    IS(blitzdb_sync(db), LOG_FAILED);
    OK(blitzdb_consensus_clear(db));
    OK(blitzdb_consensus_lead(db));
    OK(blitzdb_set(db, "a longer key", 12, "1", 1));
    compare(one);
    OK(blitzdb_sync(db));
    cr_assert_geq(blitzdb_durable_position(db), position);
    IS(bzd_consensus_log_await(&db->core->log, appended), LOG_FAILED);
}

static blitzdb_section *paused_write(void) {
    const blitzdb_section_options whole = {.struct_size = sizeof whole, .whole = 1};
    const struct operation large = operation_large(STEP_STORE, BLITZDB_TYPE_SET);
    blitzdb_section *section;
    blitzdb *handle;
    OK(blitzdb_section_begin_optimistic(leader->db, &whole, &section));
    OK(blitzdb_section_handle(section, 0, &handle));
    OK(step_run_elements(handle, large.steps));
    OK(blitzdb_section_pause(section));
    return section;
}

/* They lose while it follows, and later if anything was applied or cleared; they leave no parts. */
Test(db_consensus, paused_sections) {
    blitzdb_section *first = paused_write(), *second = paused_write();
    cr_assert_eq(blitzdb_log_position(leader->db), 0);
    hand_over(one);
    IS(blitzdb_section_end(first, 0), CONDITION_FAILED);
    OK(blitzdb_set(leader->db, "k", 1, "1", 1));
    compare(members);
    hand_over(members);
    IS(blitzdb_section_end(second, 0), CONDITION_FAILED);
    first = paused_write();
    hand_over(one);
    OK(load(one, members, NULL));
    hand_over(members);
    IS(blitzdb_section_end(first, 0), CONDITION_FAILED);
    compare(two);
}

static void flip(struct member *from) {
    OK(blitzdb_consensus_lead(from->db));
    OK(blitzdb_consensus_follow(from->db));
}

static void clear(struct member *from) {
    OK(blitzdb_consensus_clear(from->db));
}

/** The frame has to wait, because the snapshot has no room to freeze the source. */
static void offer_rest_of_copy(struct member *from) {
    from->db->core->checkpoint.copy_sources.room_bytes = 0;
    IS(blitzdb_changes_apply(from->db, frames[1].bytes.data + 9, frames[1].bytes.size - 9), BUSY);
}

Test(db_consensus, beside_a_snapshot) {
    run(operation_large(STEP_STORE, BLITZDB_TYPE_LIST));
    compare(one);
    run(operation_large(STEP_COPY, BLITZDB_TYPE_LIST));
    agree();
    OK(blitzdb_changes_apply(one->db, frames[1].bytes.data, 9));
    OK(load(one, two, offer_rest_of_copy));
    OK(blitzdb_changes_apply(one->db, frames[1].bytes.data + 9, frames[1].bytes.size - 9));
    cr_assert_eq(blitzdb_log_position(one->db), frames[1].end);
    IS(load(one, two, flip), CANCELED);
    IS(blitzdb_consensus_lead(two->db), CONDITION_FAILED);
    IS(apply(two, 1), CONDITION_FAILED);
    IS(load(two, one, NULL), BUSY);
    IS(load(one, two, clear), CANCELED);
    compare(one);
}

/* Parts that no write adopts go with the first frame behind the leader's snapshot, and of a new leader. */
Test(db_consensus, leftover_parts) {
    const struct bzd_record part = {
        .type = BZD_RECORD_PART, .collection = BLITZDB_TYPE_SET, .number = 1, .value = {"\1\1a", 3}};
    for (int changes = 0; changes <= 1; changes++) {
        OK(bzd_txn_log_append(leader->db, &part, &(uint64_t){0}));
        compare(one);
        cr_assert_not_null(one->db->core->store.parts);
        OK(changes ? catch_up(two) : load(leader, two, NULL));
        if (changes)
            hand_over(two);
        OK(blitzdb_set(leader->db, "k", 1, "1", 1));
        compare(one);
        cr_assert_null(one->db->core->store.parts);
    }
}

static void add_expiring(unsigned fields) {
    struct operation add = operation_elements(STEP_ADD, BLITZDB_TYPE_HASH, 0, fields);
    run(add);
    add.steps->count = fields / 2;
    add.steps->expire_at_ms = mem_env_now_ms(leader->env) + 5;
    run(add);
    add.steps->key[0] = 'e';
    run(add);
    OK(blitzdb_set(leader->db, "k", 1, "1", 1));
    OK(blitzdb_expire(leader->db, "k", 1, 5));
    mem_env_advance_ms(leader->env, 10);
}

Test(db_consensus, expiry_and_eviction) {
    uint64_t keys;
    add_expiring(1200);
    OK(blitzdb_set_memory_limit(one->db, 1, BLITZDB_EVICTION_ALLKEYS_RANDOM));
    for (int i = 0; i < 5; i++) {
        compare(one);
        OK(blitzdb_pump(leader->db, NULL));
    }
    OK(blitzdb_count(one->db, &keys, NULL));
    cr_assert_eq(keys, 1);
    run(operation_elements(STEP_ADD, BLITZDB_TYPE_HASH, 0, 1));
    compare(one);
    hand_over(one);
    IS(blitzdb_del(leader->db, "h0", 2), NOT_FOUND);
    compare(members);
}

static void refuse_memory(struct member *member, uint64_t nth) {
    mem_env_fail(member->env, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth});
}

/** Every allocation of a member fails once: in the leader's sweep, in a snapshot, or while it applies. */
static bool survive_refusal(unsigned victim, uint64_t nth) {
    add_expiring(20);
    run(operation_large(STEP_STORE, BLITZDB_TYPE_SET));
    agree();
    hand_over(leader); /* frees the buffers of its log */
    refuse_memory(members + victim, nth);
    uint64_t faults = mem_env_faults(members[victim].env);
    OK(blitzdb_pump(leader->db, NULL));
    if (load(leader, one, NULL) != BLITZDB_OK)
        OK(load(leader, one, NULL));
    blitzdb_status status = catch_up(two);
    cr_assert(status == BLITZDB_OK || (status == BLITZDB_LOG_FAILED && blitzdb_log_position(two->db) == 0));
    bool has_failed = mem_env_faults(members[victim].env) > faults;
    mem_env_disarm(members[victim].env);
    compare(one);
    compare(two);
    return has_failed;
}

Test(db_consensus, no_memory) {
    for (unsigned victim = 0; victim < MEMBERS; victim++) {
        uint64_t nth = 0;
        do {
            end();
            begin();
            OK(blitzdb_set(leader->db, "a small frame", 13, "1", 1));
            agree();
        } while (survive_refusal(victim, ++nth));
        cr_assert_gt(nth, 3);
    }
}

/** Checks which of the keys "a", "b" and "h" a change has affected, and commits it. */
static void expect_affected(const char *affected) {
    const uint64_t committed = blitzdb_durable_position(leader->db);
    for (const char *key = "abh"; *key != '\0'; key++) {
        const uint64_t position = blitzdb_consensus_key_position(leader->db, key, 1);
        cr_assert(position <= blitzdb_log_position(leader->db));
        cr_assert((position > committed) == (strchr(affected, *key) != NULL), "%c of %s", *key, affected);
    }
    agree();
}

/* A key's position follows its own changes, including those that no caller makes. */
Test(db_consensus, a_key_has_the_position_of_its_last_change) {
    OK(blitzdb_set(leader->db, "a", 1, "1", 1));
    expect_affected("a");
    OK(blitzdb_set(leader->db, "a", 1, "2", 1)); /* This takes the fast path. */
    expect_affected("a");
    OK(blitzdb_hash_set(leader->db, "h", 1, "f", 1, "v", 1));
    expect_affected("h");
    OK(blitzdb_copy(leader->db, &(blitzdb_key){"h", 1, 0}, &(blitzdb_key){"b", 1, 0}, 0));
    expect_affected("b");
    OK(blitzdb_expire(leader->db, "a", 1, 10));
    expect_affected("a");
    mem_env_advance_ms(leader->env, 1000);
    OK(blitzdb_pump(leader->db, NULL));
    expect_affected("a");
    OK(blitzdb_expire(leader->db, "b", 1, 1000000));
    expect_affected("b");
    OK(blitzdb_set_memory_limit(leader->db, 1 << 20, BLITZDB_EVICTION_VOLATILE_TTL));
    static const char filling[4000];
    for (unsigned i = 0; i < 1000 && blitzdb_set(leader->db, &i, sizeof i, filling, sizeof filling) == 0; i++)
        if (blitzdb_exists(leader->db, "b", 1) == BLITZDB_OK)
            agree();
    IS(blitzdb_exists(leader->db, "b", 1), NOT_FOUND);
    expect_affected("b");
    OK(blitzdb_flush_all(leader->db));
    expect_affected("abh");

    OK(blitzdb_consensus_follow(leader->db));
    cr_assert(blitzdb_consensus_key_position(leader->db, "c", 1) == blitzdb_log_position(leader->db));
    OK(blitzdb_consensus_lead(leader->db));
    cr_assert(blitzdb_consensus_key_position(leader->db, "a", 1) == 0);
}

static void write_string(blitzdb *db) {
    OK(blitzdb_set(db, "k", 1, "1", 1));
}

static void write_document(blitzdb *db) {
    OK(blitzdb_json_set(db, "k", 1, "$", "1", 1, NULL));
}

static void write_with_index(blitzdb *db, const char *filter) {
    const blitzdb_field field = {.name = "n", .kind = BLITZDB_FIELD_NUMBER};
    const blitzdb_index index = {.struct_size = sizeof index,
                                 .name = "i",
                                 .type = BLITZDB_TYPE_HASH,
                                 .fields = &field,
                                 .field_count = 1,
                                 .filter = filter};
    OK(blitzdb_index_create(db, &index, NULL));
    write_string(db);
}

static void write_with_plain_index(blitzdb *db) {
    write_with_index(db, NULL);
}

static void write_with_filtered_index(blitzdb *db) {
    write_with_index(db, "@n > 1");
}

/** Keeps the highest format that the header of a frame names. */
static int note_format(void *user, const void *bytes, size_t size) {
    uint8_t *highest = user;
    const uint8_t *header = bytes;
    if (size > 8 && memcmp(header, "BLITZCHG", 8) == 0 && header[8] > *highest)
        *highest = header[8];
    return 0;
}

/** Opens a directory with one key in this keyspace as a follower, and passes its data on to a member. */
static void start_from_a_directory(unsigned keyspace, void (*write)(blitzdb *db), uint32_t format) {
    struct member first = {mem_env_create(9), NULL};
    blitzdb_options options = {
        .struct_size = sizeof options, .keyspaces = 32, .env = mem_env_table(first.env)};
    blitzdb *selected;
    uint64_t begin, end, count = 0;
    OK(blitzdb_open("db", &options, &first.db));
    OK(blitzdb_keyspace(first.db, keyspace, &selected));
    write(selected);
    OK(blitzdb_close(first.db));

    options.flags = BLITZDB_OPEN_CONSENSUS | BLITZDB_OPEN_DETACHED;
    IS(blitzdb_open(NULL, &options, &first.db), INVALID);
    OK(blitzdb_open("db", &options, &first.db));
    IS(blitzdb_set(first.db, "k", 1, "2", 1), UNSUPPORTED);
    OK(blitzdb_consensus_clear(one->db));
    OK(blitzdb_consensus_snapshot(first.db, deliver, &(struct transfer){.to = one}, &begin, &end));
    OK(blitzdb_count(one->db, &count, NULL));

    uint8_t frame_format = 0;
    OK(blitzdb_consensus_snapshot(first.db, note_format, &frame_format, &begin, &end));
    cr_assert(frame_format == (format > 4 ? format : 4), "frames exist since format 4");
    cr_assert(blitzdb_format_used(first.db) == format);
    cr_assert(begin == 1 && end == 1 && blitzdb_changes_position(one->db) == 1 && count == (keyspace == 0));
    OK(blitzdb_close(first.db));
    mem_env_destroy(first.env);
}

/* A detached directory is a follower's first state, and its snapshot needs no newer format than its data. */
Test(db_consensus, starts_from_a_directory) {
    start_from_a_directory(0, write_string, 1);
    start_from_a_directory(20, write_string, 7);
    start_from_a_directory(0, write_document, 7);
    start_from_a_directory(0, write_with_plain_index, 4);
    start_from_a_directory(0, write_with_filtered_index, 7);
}

/** Replicates one frame of `count` values of 100 KB. No call of the leader finds it without changes. */
static void replicate_values(uint8_t count) {
    static uint8_t value[100000], chunk[1 << 20];
    for (uint8_t key = 0; key < count; key++)
        OK(blitzdb_set(leader->db, &key, 1, value, sizeof value));
    for (uint64_t position = 0; position == 0;) {
        size_t size;
        OK(blitzdb_consensus_propose(leader->db, chunk, sizeof chunk, &size, &position));
        OK(blitzdb_consensus_commit(leader->db, position));
        OK(blitzdb_changes_apply(one->db, chunk, size));
    }
}

static void expect_large_buffers(bool are_kept) {
    for (struct member *member = leader; member <= one; member++) {
        blitzdb_stats_info stats = {.struct_size = sizeof stats};
        OK(blitzdb_stats(member->db, &stats));
        cr_assert_eq(stats.log_buffer_bytes > 2 << 20, are_kept);
    }
}

Test(db_consensus, keeps_large_buffers_only_while_large_frames_are_frequent) {
    replicate_values(30);
    expect_large_buffers(false);
    replicate_values(1);
    replicate_values(30);
    replicate_values(1);
    expect_large_buffers(true);
    for (int i = 0; i < 16; i++)
        replicate_values(1);
    expect_large_buffers(false);

    for (int i = 0; i < 3; i++)
        replicate_values(30);
    agree();
    OK(blitzdb_changes_apply(one->db, NULL, 0));
    expect_large_buffers(false);
    replicate_values(30);
    expect_large_buffers(false);
}

Test(db_consensus, keeps_no_large_buffers_under_a_small_memory_limit) {
    OK(blitzdb_set_memory_limit(leader->db, 100 << 20, BLITZDB_EVICTION_NONE));
    OK(blitzdb_set_memory_limit(one->db, 100 << 20, BLITZDB_EVICTION_NONE));
    for (int i = 0; i < 3; i++)
        replicate_values(30);
    expect_large_buffers(false);
}

Test(db_consensus, keeps_promised_room_when_it_has_nothing_to_propose) {
    enum { PROMISED_BYTES = 3 << 20 };
    struct bzd_log *log = &leader->db->core->log;
    OK(bzd_log_promise(log, PROMISED_BYTES));
    agree();
    cr_assert_geq(log->collecting.capacity, PROMISED_BYTES);
    bzd_log_withdraw(log, PROMISED_BYTES);
}
