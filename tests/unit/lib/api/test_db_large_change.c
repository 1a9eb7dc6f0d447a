/* Large changes on a leader whose callback commits each piece and passes it to a follower. */
#include <criterion/criterion.h>

#include "mem_env.h"
#include "write/txn_log.h"

#define IS(call, name) cr_assert_eq(call, BLITZDB_##name)
#define OK(call) IS(call, OK)

enum { VALUE_SIZE = 3 << 20, FRAME_SIZE_MAX = 400 << 10, MEMBER_COUNT = 40000 };

static struct node {
    struct mem_env *env;
    blitzdb *db;
} nodes[3], *const leader = nodes, *const follower = nodes + 1, *const third = nodes + 2;

static char value[VALUE_SIZE], frame[VALUE_SIZE + 4096];
static size_t largest_frame;
static unsigned pieces, conflicts;
static bool third_follows;
static blitzdb_status follower_status;
static void (*amid)(void); /* runs once, after the third piece */

static void replicate(void) {
    for (;;) {
        size_t size = 0;
        uint64_t end = 0;
        blitzdb_status status;
        do /* A refused allocation loses nothing. */
            status = blitzdb_consensus_propose(leader->db, frame, sizeof frame, &size, &end);
        while (status == BLITZDB_NO_MEMORY);
        OK(status);
        if (size == 0)
            return;
        largest_frame = size > largest_frame ? size : largest_frame;
        OK(blitzdb_consensus_commit(leader->db, end));
        if (follower_status == BLITZDB_OK)
            follower_status = blitzdb_changes_apply(follower->db, frame, size);
        if (third_follows)
            OK(blitzdb_changes_apply(third->db, frame, size));
    }
}

static int answer(void *user, uint32_t event) {
    (void)user;
    if (event == BLITZDB_LARGE_CHANGE_CONFLICT)
        return ++conflicts > 0;
    replicate();
    if (++pieces == 5 && amid != NULL)
        amid();
    return 1;
}

static void begin(void) {
    for (unsigned i = 0; i < 3; i++) {
        nodes[i].env = mem_env_create(i + 1);
        const blitzdb_options options = {.struct_size = sizeof options,
                                         .flags = BLITZDB_OPEN_CONSENSUS,
                                         .shard_count = 4,
                                         .env = mem_env_table(nodes[i].env)};
        OK(blitzdb_open(NULL, &options, &nodes[i].db));
    }
    for (size_t i = 0; i < sizeof value; i += 509)
        value[i] = (char)(i / 509);
    follower_status = BLITZDB_OK;
    OK(blitzdb_consensus_lead(leader->db));
    OK(blitzdb_format_limit(leader->db, BLITZDB_FORMAT_PARTIAL_WRITES));
    OK(blitzdb_watch_large_changes(leader->db, answer, NULL));
}

static void end(void) {
    cr_assert_eq(leader->db->core->large_changes.delaying, 0);
    for (unsigned i = 0; i < 3; i++) {
        OK(blitzdb_close(nodes[i].db));
        cr_assert_eq(mem_env_live_memory(nodes[i].env), 0);
        mem_env_destroy(nodes[i].env);
    }
}

TestSuite(db_large_change, .init = begin, .fini = end);

static bool has_value(const struct node *node, const char *key) {
    size_t size = 0;
    return blitzdb_get(node->db, key, strlen(key), frame, sizeof frame, &size) == BLITZDB_OK &&
           size == sizeof value && memcmp(frame, value, size) == 0;
}

static void expect_pieces_and_no_parts(void) {
    replicate();
    OK(follower_status);
    cr_assert_leq(largest_frame, FRAME_SIZE_MAX);
    cr_assert_null(follower->db->core->store.parts);
}

static void write_another_key(void) {
    OK(blitzdb_set(leader->db, "other", 5, "1", 1));
    replicate();
    OK(blitzdb_exists(follower->db, "other", 5));
    IS(blitzdb_exists(follower->db, "k", 1), NOT_FOUND);
    IS(blitzdb_exists(leader->db, "k", 1), NOT_FOUND);
}

/* Another write is committed between the pieces, and the string appears at once with its expiry. */
Test(db_large_change, string) {
    const blitzdb_set_options options = {.struct_size = sizeof options, .ttl_ms = 5000};
    int64_t ttl_ms = 0;
    amid = write_another_key;

    OK(blitzdb_set_with(leader->db, "k", 1, value, sizeof value, &options));
    OK(blitzdb_set(leader->db, "plain", 5, value, sizeof value));

    expect_pieces_and_no_parts();
    cr_assert(has_value(leader, "k") && has_value(follower, "k") && has_value(follower, "plain"));
    mem_env_set_now_ms(follower->env, mem_env_now_ms(leader->env));
    OK(blitzdb_ttl(follower->db, "k", 1, &ttl_ms));
    cr_assert_eq(ttl_ms, 5000);
    OK(blitzdb_exists(follower->db, "other", 5));
}

static void write_the_key(void) {
    OK(blitzdb_set(leader->db, "k", 1, "1", 1));
}

/* The condition is checked after the last piece, and the follower then drops the pieces. */
Test(db_large_change, failed_condition) {
    const blitzdb_set_options options = {.struct_size = sizeof options, .condition = BLITZDB_IF_ABSENT};
    amid = write_the_key;

    IS(blitzdb_set_with(leader->db, "k", 1, value, sizeof value, &options), CONDITION_FAILED);

    expect_pieces_and_no_parts();
    cr_assert_not(has_value(leader, "k") || has_value(follower, "k"));
}

static void swap_keyspaces(void) {
    OK(blitzdb_swap_keyspaces(leader->db, 0, 1));
}

static void limit_format(void) {
    OK(blitzdb_format_limit(leader->db, BLITZDB_FORMAT_WHOLE_VALUES));
}

static void lead_again(void) {
    OK(blitzdb_consensus_follow(leader->db));
    OK(blitzdb_consensus_lead(leader->db));
}

/* Pieces that have become useless are not used: the value is logged again. */
Test(db_large_change, useless_pieces) {
    void (*const events[])(void) = {swap_keyspaces, lead_again, limit_format};
    for (unsigned i = 0; i < 3; i++) {
        const char key[] = {(char)('a' + i), 0};
        pieces = 0;
        amid = events[i];
        OK(blitzdb_set(leader->db, key, 1, value, sizeof value));
        replicate();
        cr_assert(has_value(leader, key) && has_value(follower, key));
        cr_assert_null(follower->db->core->store.parts);
    }
}

/* A leader that must write format 4 logs a string as a single record. */
Test(db_large_change, old_format) {
    limit_format();

    OK(blitzdb_set(leader->db, "k", 1, value, sizeof value));

    cr_assert_eq(pieces, 0);
    cr_assert_lt(blitzdb_format_used(leader->db), BLITZDB_FORMAT_PARTIAL_WRITES);
}

static int load_third(void *user, const void *bytes, size_t size) {
    (void)user;
    return blitzdb_changes_apply(third->db, bytes, size);
}

static blitzdb_status snapshot_to_third(const struct node *from) {
    uint64_t first, last;
    return blitzdb_consensus_snapshot(from->db, load_third, NULL, &first, &last);
}

static void snapshot_follower(void) {
    IS(snapshot_to_third(leader), BUSY);
    OK(snapshot_to_third(follower));
    third_follows = true;
}

static void snapshot_leader(void) {
    OK(snapshot_to_third(leader));
    third_follows = true;
}

/* A follower's snapshot includes the pieces so far. A leader's snapshot waits, but for one change only. */
Test(db_large_change, snapshots) {
    amid = snapshot_follower;
    OK(blitzdb_set(leader->db, "k", 1, value, sizeof value));
    replicate();
    cr_assert(has_value(third, "k"));

    third_follows = false;
    OK(blitzdb_consensus_clear(third->db));
    pieces = 0;
    amid = snapshot_leader;
    OK(blitzdb_set(leader->db, "next", 4, value, sizeof value));

    expect_pieces_and_no_parts();
    cr_assert(has_value(third, "k") && has_value(third, "next") && has_value(follower, "next"));
}

static blitzdb_status write_in_transaction(void) {
    const blitzdb_key keys[] = {{"k", 1, 0}, {"before", 6, 0}, {"after", 5, 0}};
    const blitzdb_section_options options = {.struct_size = sizeof options, .keys = keys, .key_count = 2};
    blitzdb_section *section;
    blitzdb *inside;
    blitzdb_status status = blitzdb_section_begin_optimistic(leader->db, &options, &section);
    if (status != BLITZDB_OK)
        return status;
    OK(blitzdb_section_handle(section, 0, &inside));
    status = blitzdb_set(inside, "before", 6, "1", 1);
    if (status == BLITZDB_OK)
        status = blitzdb_set(inside, "k", 1, value, sizeof value);
    if (status == BLITZDB_OK)
        status = blitzdb_section_log_ahead(section);
    if (status == BLITZDB_OK)
        status = blitzdb_section_add_keys(section, keys + 2, 1);
    if (status == BLITZDB_OK)
        status = blitzdb_set(inside, "after", 5, "1", 1);
    if (status == BLITZDB_OK)
        return blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT);
    OK(blitzdb_section_rollback(section));
    return status;
}

/* A transaction travels in pieces, may write on afterwards, and is applied as a whole. */
Test(db_large_change, transaction) {
    amid = write_another_key;

    OK(write_in_transaction());

    expect_pieces_and_no_parts();
    cr_assert(has_value(follower, "k"));
    OK(blitzdb_exists(follower->db, "before", 6));
    OK(blitzdb_exists(follower->db, "after", 5));
    cr_assert_eq(blitzdb_format_used(leader->db), BLITZDB_FORMAT_PARTIAL_WRITES);
}

/* A write to one of its keys is a conflict, and so is a limit that forbids its record. */
Test(db_large_change, conflicting_transaction) {
    for (unsigned i = 0; i < 2; i++) {
        pieces = 0;
        amid = i == 0 ? write_the_key : limit_format;
        IS(write_in_transaction(), CONDITION_FAILED);
        expect_pieces_and_no_parts();
        IS(blitzdb_exists(follower->db, "before", 6), NOT_FOUND);
    }
}

static void add_members(blitzdb *db, unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        const blitzdb_element member = {.data = &i, .size = sizeof i, .score = i};
        OK(blitzdb_collection_add(db, "z", 1, BLITZDB_TYPE_SORTED_SET, 1, &member, 0, NULL));
        if (db == leader->db && i % 1000 == 0)
            replicate();
    }
}

static uint64_t length_of(const struct node *node, const char *key) {
    uint64_t length = 0;
    OK(blitzdb_collection_length(node->db, key, strlen(key), BLITZDB_TYPE_SORTED_SET, &length));
    return length;
}

static int check_next_member(void *next, const blitzdb_element *element) {
    cr_assert_eq(element->score, (*(unsigned *)next)++);
    return 0;
}

static blitzdb_status take_range(blitzdb *db, unsigned *next) {
    const blitzdb_range range = {
        .struct_size = sizeof range, .kind = BLITZDB_RANGE_SCORE, .min_score = 100, .max_score = 5099};
    return blitzdb_collection_take(db, "z", 1, BLITZDB_TYPE_SORTED_SET, &range, check_next_member, next,
                                   NULL);
}

/* A large range is logged as its ranks. The key keeps its expiry, and later edits still apply to it. */
Test(db_large_change, range) {
    unsigned next = 100;
    int64_t ttl_ms = 0;
    add_members(leader->db, 6000);
    OK(blitzdb_expire(leader->db, "z", 1, 5000));
    const uint64_t position = blitzdb_log_position(leader->db);

    OK(take_range(leader->db, &next));

    cr_assert(next == 5100 && blitzdb_log_position(leader->db) < position + 100);
    add_members(leader->db, 102);
    expect_pieces_and_no_parts();
    cr_assert(length_of(leader, "z") == 1002 && length_of(follower, "z") == 1002);
    mem_env_set_now_ms(follower->env, mem_env_now_ms(leader->env));
    OK(blitzdb_ttl(follower->db, "z", 1, &ttl_ms));
    cr_assert_eq(ttl_ms, 5000);
}

static blitzdb_status make_members(void *computations, size_t count, blitzdb *const sources[],
                                   blitzdb *result) {
    (void)count;
    (void)sources;
    const unsigned number = ++*(unsigned *)computations;
    const blitzdb_element member = {.data = "new", .size = 3, .score = number};
    if (number <= 2)
        OK(blitzdb_collection_add(leader->db, "z", 1, BLITZDB_TYPE_SORTED_SET, 1, &member, 0, NULL));
    add_members(result, MEMBER_COUNT + number);
    return BLITZDB_OK;
}

/* After a conflict the result is computed again without locks, which lets this callback write a source. */
Test(db_large_change, derived_result) {
    unsigned computations = 0;
    add_members(leader->db, 3000);

    OK(blitzdb_derive(leader->db, 1, &(blitzdb_key){"z", 1, 0}, &(blitzdb_key){"k", 1, 0}, make_members,
                      &computations, NULL));

    expect_pieces_and_no_parts();
    cr_assert(computations == 3 && conflicts == 2);
    cr_assert_eq(length_of(follower, "k"), MEMBER_COUNT + 3);
}

static blitzdb_status make_unlocked(void *user, size_t count, blitzdb *const sources[], blitzdb *result) {
    (void)user;
    cr_assert_eq(count, 1);
    uint64_t length = 0;
    OK(blitzdb_collection_length(sources[0], "", 0, BLITZDB_TYPE_SORTED_SET, &length));
    cr_assert_eq(length, 4000);                 /* The transaction sees its own removal. */
    cr_assert_eq(length_of(leader, "z"), 9000); /* This call would block if the key were locked. */
    add_members(result, MEMBER_COUNT);
    return BLITZDB_OK;
}

static blitzdb_status compute_in_transaction(bool commits) {
    const blitzdb_key keys[] = {{"z", 1, 0}, {"k", 1, 0}};
    const blitzdb_section_options options = {.struct_size = sizeof options, .keys = keys, .key_count = 2};
    blitzdb_section *section;
    blitzdb *inside;
    OK(blitzdb_section_begin_optimistic(leader->db, &options, &section));
    OK(blitzdb_section_handle(section, 0, &inside));
    blitzdb_section_allow_pauses(section, 1);
    OK(take_range(inside, &(unsigned){100}));
    OK(blitzdb_section_add_keys(section, keys, 2));
    const blitzdb_status status = blitzdb_derive(inside, 1, keys, keys + 1, make_unlocked, NULL, NULL);
    cr_assert_eq(blitzdb_section_add_keys(section, keys, 2), status);
    OK(status == BLITZDB_OK && commits ? blitzdb_section_end(section, 0) : blitzdb_section_rollback(section));
    return status;
}

/* A transaction that allows pauses computes without locks. A conflict or a rollback leaves nothing behind. */
Test(db_large_change, computed_in_transaction) {
    add_members(leader->db, 9000);
    OK(compute_in_transaction(false));
    expect_pieces_and_no_parts();
    IS(blitzdb_exists(follower->db, "k", 1), NOT_FOUND);

    pieces = 2;
    amid = write_the_key;
    IS(compute_in_transaction(true), CONDITION_FAILED);
    expect_pieces_and_no_parts();
    cr_assert_eq(length_of(follower, "z"), 9000);

    OK(compute_in_transaction(true));
    expect_pieces_and_no_parts();
    cr_assert(length_of(follower, "z") == 4000 && length_of(follower, "k") == MEMBER_COUNT);
}

/* A JOIN whose parts are missing or are no records empties the follower. */
Test(db_large_change, damaged_join) {
    const struct bzd_record part = {
        .type = BZD_RECORD_PART, .collection = BLITZDB_TYPE_LIST, .number = 1, .value = {"\1\1a", 3}};
    for (unsigned has_part = 0; has_part < 2; has_part++) {
        write_the_key();
        if (has_part)
            OK(bzd_txn_log_append(leader->db, &part, &(uint64_t){0}));
        OK(bzd_txn_log_append(leader->db, &(struct bzd_record){BZD_RECORD_JOIN, .number = 1, .count = 1},
                              &(uint64_t){0}));
        replicate();
        IS(follower_status, LOG_FAILED);
        IS(blitzdb_exists(follower->db, "k", 1), NOT_FOUND);
        end();
        begin();
    }
}

/** Fails one allocation of a node during a change. Returns false if there were fewer allocations. */
static bool survive_refusal(const struct node *victim, unsigned change, uint64_t nth) {
    unsigned next = 100;
    if (change == 2)
        add_members(leader->db, 5200);
    replicate();
    mem_env_fail(victim->env, &(struct mem_env_fault){.call = MEM_CALL_ANY_MEMORY, .nth = nth});
    const blitzdb_status status = change == 0   ? blitzdb_set(leader->db, "k", 1, value, sizeof value)
                                  : change == 1 ? write_in_transaction()
                                                : take_range(leader->db, &next);
    replicate();
    const bool has_failed = mem_env_faults(victim->env) > 0;
    mem_env_disarm(victim->env);
    cr_assert(status == BLITZDB_OK || (has_failed && victim == leader));
    for (const struct node *node = leader; node <= (follower_status == BLITZDB_OK ? follower : leader);
         node++)
        cr_assert_eq(change == 2 ? length_of(node, "z") == 200 : has_value(node, "k"), status == BLITZDB_OK);
    cr_assert(follower_status == BLITZDB_OK || (victim == follower && blitzdb_log_position(victim->db) == 0));
    return has_failed;
}

Test(db_large_change, no_memory) {
    for (unsigned variant = 0; variant < 6; variant++)
        for (uint64_t nth = 1, goes_on = true; goes_on; nth++) {
            goes_on = survive_refusal(nodes + variant % 2, variant / 2, nth);
            end();
            begin();
        }
}
