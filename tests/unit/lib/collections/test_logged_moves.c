/*
 * The move of a large list element is logged as a COPY_ELEMENT record wherever that is safe, and recovery,
 * replicas and followers arrive at the same lists. An element is a letter that is repeated SIZE times, so a
 * list can be written as a word.
 */
#include <blitzdb/consensus.h>
#include <blitzdb/format.h>
#include <blitzdb/read_view.h>

#include "store/apply.h"
#include "write/core.h"

#include "collection_fixture.h"

enum { SIZE = 1000, RECORDS_SIZE_MAX = 100, HEAD = BLITZDB_LIST_HEAD, TAIL = BLITZDB_LIST_TAIL };

TestSuite(logged_moves, .init = fixture_open, .fini = fixture_close, .timeout = 120);

static void push(blitzdb *handle, const char *key, const char *letters) {
    char element[SIZE];
    for (; *letters != '\0'; letters++)
        OK(blitzdb_list_push(handle, T(key), TAIL, memset(element, *letters, SIZE), SIZE));
}

static int note_letter(void *user, const blitzdb_element *element) {
    const char *bytes = element->data;
    (void)user;
    cr_assert(element->size == SIZE && memcmp(bytes, bytes + 1, SIZE - 1) == 0);
    strncat(seen, bytes, 1);
    return 0;
}

/** Returns the letters of the lists "a" and "b", separated by a bar. */
static const char *both(blitzdb *handle) {
    const blitzdb_range range = {.struct_size = sizeof range};
    seen[0] = '\0';
    OK(blitzdb_collection_range(handle, T("a"), LIST, &range, note_letter, NULL, NULL));
    strcat(seen, "|");
    OK(blitzdb_collection_range(handle, T("b"), LIST, &range, note_letter, NULL, NULL));
    return seen;
}

/** Moves the head of one list to the tail of another, and returns the number of bytes that were logged. */
static uint64_t move(blitzdb *handle, const char *from, const char *to) {
    const uint64_t before = blitzdb_log_position(handle);
    OK(blitzdb_list_move(handle, T(from), HEAD, T(to), TAIL, NULL, NULL, NULL));
    return blitzdb_log_position(handle) - before;
}

static blitzdb *begin_optimistic(blitzdb_section **section_out) {
    const blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    blitzdb *inside;
    OK(blitzdb_section_begin_optimistic(db, &options, section_out));
    OK(blitzdb_section_add_keys(*section_out, (blitzdb_key[]){{T("a"), 0}, {T("b"), 0}}, 2));
    OK(blitzdb_section_handle(*section_out, 0, &inside));
    return inside;
}

/* -- Recovery ---------------------------------------------------------------------------------------- */

/** A move from the list "a", with both lists before and after it. */
static const struct example {
    const char *to;
    unsigned end, to_end;
    const char *a, *b, *after;
} examples[] = {
    {"b", HEAD, HEAD, "xyz", "pq", "yz|xpq"}, {"b", HEAD, TAIL, "xyz", "pq", "yz|pqx"},
    {"b", TAIL, HEAD, "xyz", "pq", "xy|zpq"}, {"b", TAIL, TAIL, "xyz", "pq", "xy|pqz"},
    {"b", HEAD, HEAD, "xy", "", "y|x"},       {"b", TAIL, TAIL, "xy", "", "x|y"},
    {"b", TAIL, HEAD, "x", "p", "|xp"},       {"b", HEAD, TAIL, "x", "", "|x"},
    {"a", HEAD, TAIL, "xyz", "", "yzx|"},     {"a", TAIL, HEAD, "xyz", "", "zxy|"},
    {"a", HEAD, HEAD, "xyz", "", "xyz|"},     {"a", TAIL, TAIL, "xyz", "", "xyz|"},
    {"a", TAIL, HEAD, "x", "", "x|"},         {"a", HEAD, TAIL, "x", "", "x|"},
};

static void check_example(const struct example *example, bool is_optimistic, bool has_snapshot) {
    char expected[16];
    blitzdb_section *section = NULL;
    OK(blitzdb_flush_keyspace(db));
    push(db, "a", example->a);
    push(db, "b", example->b);
    if (has_snapshot)
        OK(blitzdb_snapshot(db, NULL));
    const uint64_t before = blitzdb_log_position(db);

    OK(blitzdb_list_move(is_optimistic ? begin_optimistic(&section) : db, T("a"), example->end,
                         T(example->to), example->to_end, NULL, NULL, NULL));
    if (is_optimistic)
        OK(blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT));

    cr_assert_lt(blitzdb_log_position(db) - before, RECORDS_SIZE_MAX);
    cr_assert_eq(blitzdb_format_used(db), 7);
    cr_assert_str_eq(both(db), example->after);
    /* These records are replayed only if both lists have the right versions. */
    push(db, "a", "m");
    push(db, "b", "n");
    strcpy(expected, both(db));
    reopen();
    cr_assert_str_eq(both(db), expected);
}

Test(logged_moves, every_kind_of_move_logs_a_few_bytes_and_is_replayed) {
    for (size_t i = 0; i < sizeof examples / sizeof *examples; i++)
        for (unsigned way = 0; way < 4; way++)
            check_example(&examples[i], way % 2 == 1, way / 2 == 1);
}

Test(logged_moves, the_source_is_in_the_keyspace_of_the_target) {
    push(db, "a", "xy");
    OK(blitzdb_swap_keyspaces(db, 0, 3));
    push(db, "a", "pq");

    cr_assert_lt(move(db, "a", "b"), RECORDS_SIZE_MAX);

    reopen();
    cr_assert_str_eq(both(db), "q|p");
}

Test(logged_moves, an_expired_target_is_replaced_and_the_source_may_expire_later) {
    push(db, "a", "xy");
    push(db, "b", "p");
    OK(blitzdb_expire(db, T("a"), 200));
    OK(blitzdb_expire(db, T("b"), 50));
    OK(blitzdb_snapshot(db, NULL));
    mem_env_advance_ms(disk, 100);

    cr_assert_lt(move(db, "a", "b"), RECORDS_SIZE_MAX);

    mem_env_advance_ms(disk, 1000);
    reopen();
    cr_assert_str_eq(both(db), "|x");
}

Test(logged_moves, the_target_keeps_its_expiry) {
    push(db, "a", "xy");
    push(db, "b", "p");
    OK(blitzdb_expire(db, T("b"), 50));

    cr_assert_lt(move(db, "a", "b") + move(db, "b", "b"), RECORDS_SIZE_MAX);

    reopen();
    cr_assert_str_eq(both(db), "y|xp");
    mem_env_advance_ms(disk, 100);
    cr_assert_str_eq(both(db), "y|");
}

Test(logged_moves, a_small_element_and_a_format_limit_keep_the_older_format) {
    OK(add(db, "c", LIST, "small", 0));
    (void)move(db, "c", "d");
    OK(blitzdb_format_limit(db, BLITZDB_FORMAT_WHOLE_VALUES));
    push(db, "a", "xyz");

    cr_assert(move(db, "a", "b") > SIZE && move(db, "a", "a") > SIZE);

    cr_assert_eq(blitzdb_format_used(db), 2);
    reopen();
    cr_assert_str_eq(both(db), "zy|x");
}

static void move_back_and_forth(void *user) {
    (void)user;
    if (db->core->checkpoint.window == BZD_WINDOW_OPEN)
        cr_assert(move(db, "a", "b") > SIZE && move(db, "b", "a") > SIZE);
}

/* The snapshot may hold the source as it was after the move. */
Test(logged_moves, a_move_during_a_snapshot_logs_the_element) {
    char expected[16];
    push(db, "a", "stuvwxyz");
    push(db, "b", "pqr");

    OK(bzd_checkpoint_run(&db->core->checkpoint,
                          &(struct bzd_checkpoint_request){.pause = move_back_and_forth}, NULL));

    cr_assert_lt(move(db, "a", "b"), RECORDS_SIZE_MAX);
    strcpy(expected, both(db));
    reopen();
    cr_assert_str_eq(both(db), expected);
}

/** Counts the elements that it sees, and keeps the address of the last one. */
struct sighting {
    unsigned count;
    const void *data;
};

static int note_sighting(void *user, const blitzdb_element *element) {
    struct sighting *sighting = user;
    sighting->count++;
    sighting->data = element->data;
    return note_letter(NULL, element);
}

static const void *address_at(const char *key, int64_t index) {
    const blitzdb_range range = {
        .struct_size = sizeof range, .kind = BLITZDB_RANGE_RANK, .first = index, .last = index};
    struct sighting sighting = {0};
    OK(blitzdb_collection_range(db, T(key), LIST, &range, note_sighting, &sighting, NULL));
    return sighting.data;
}

/** Moves the head of "a" to the tail of a list, and returns true if the element has kept its address. */
static bool moves_without_copy(const char *to) {
    const void *before = address_at("a", 0);
    struct sighting sighting = {0};
    OK(blitzdb_list_move(db, T("a"), HEAD, T(to), TAIL, note_sighting, &sighting, NULL));
    cr_assert_eq(sighting.count, 1);
    return sighting.data == before && address_at(to, -1) == before;
}

/* The moves rotate a list, create the target, edit both lists, and delete the source. */
Test(logged_moves, a_large_element_is_not_copied) {
    push(db, "a", "xyz");

    cr_assert(moves_without_copy("a"));
    for (unsigned i = 0; i < 3; i++)
        cr_assert(moves_without_copy("b"));

    cr_assert_str_eq(both(db), "|yzx");
    OK(blitzdb_del(db, T("b")));
    cr_assert_eq(bzd_store_data_bytes(&db->core->store), 0);
}

/* The frozen value shares the page of the source, so the move cannot be made in place. */
Test(logged_moves, a_staged_move_shows_its_element_once) {
    blitzdb_value *view;
    push(db, "a", "xy");
    push(db, "b", "p");
    OK(blitzdb_value_freeze(db, T("a"), LIST, &view));

    (void)moves_without_copy("b");

    blitzdb_value_destroy(view);
    cr_assert_str_eq(both(db), "y|px");
    OK(blitzdb_flush_keyspace(db));
    cr_assert_eq(bzd_store_data_bytes(&db->core->store), 0);
}

static int delete_target(void *user, const blitzdb_element *element) {
    OK(blitzdb_del(db, T("b")));
    push(db, "c", "pq");
    return note_letter(user, element);
}

/* The keys are unlocked during the callback, so another thread could delete the element. */
Test(logged_moves, the_shown_element_outlives_its_list) {
    push(db, "a", "xy");
    seen[0] = '\0';

    OK(blitzdb_list_move(db, T("a"), HEAD, T("b"), TAIL, delete_target, NULL, NULL));

    cr_assert_str_eq(seen, "x");
}

/* The view would not count a shared blob as memory that it holds. */
Test(logged_moves, a_large_element_is_copied_while_a_read_view_is_open) {
    blitzdb_read_view *view;
    push(db, "a", "xyz");
    OK(blitzdb_read_view_open(db, NULL, &view));

    cr_assert_not(moves_without_copy("a"));

    blitzdb_read_view_close(view);
    cr_assert_str_eq(both(db), "yzx|");
}

static void end_section(void *user) {
    blitzdb_section **section = user;
    if (*section != NULL)
        cr_assert_eq(blitzdb_section_end(*section, BLITZDB_DURABILITY_DEFAULT), BLITZDB_CONDITION_FAILED);
    *section = NULL;
}

Test(logged_moves, a_paused_transaction_cannot_commit_its_record_during_a_snapshot) {
    blitzdb_section *section;
    push(db, "a", "xy");
    OK(blitzdb_list_move(begin_optimistic(&section), T("a"), HEAD, T("b"), TAIL, NULL, NULL, NULL));
    OK(blitzdb_section_pause(section));

    OK(bzd_checkpoint_run(&db->core->checkpoint,
                          &(struct bzd_checkpoint_request){.pause = end_section, .user = &section}, NULL));

    reopen();
    cr_assert_str_eq(both(db), "xy|");
}

Test(logged_moves, a_record_without_the_expected_source_does_nothing) {
    push(db, "a", "xy");
    push(db, "b", "p");
    OK(set_text(db, "string", "1"));
    OK(add(db, "set", SET, "1", 0));

    /* The list "a" has version 1, and the flags ask for version 0. */
    for (const char *const *source = (const char *[]){"a", "absent", "string", "set", NULL}; *source;
         source++)
        for (uint32_t flags = 0; flags < 1 << BZD_ELEMENT_FLAG_BITS; flags++)
            OK(bzd_store_apply(
                &db->core->store,
                &(struct bzd_record){BZD_RECORD_COPY_ELEMENT, 0, {T("b")}, {T(*source)}, .count = flags}));

    cr_assert_str_eq(both(db), "xy|p");
}

/* -- Replicas and followers -------------------------------------------------------------------------- */

static blitzdb *open_in_memory(uint32_t flags) {
    blitzdb_options options = fixture_options();
    blitzdb *opened;
    options.flags = flags;
    OK(blitzdb_open(NULL, &options, &opened));
    return opened;
}

static int deliver(void *replica, const void *bytes, size_t size) {
    return blitzdb_changes_apply(replica, bytes, size);
}

/* A replica may have removed either list as expired, if the clock of its primary was set back. */
Test(logged_moves, a_replica_that_lacks_a_list_starts_over) {
    push(db, "a", "wxyz");
    push(db, "b", "p");
    for (const char *lost = "ab-"; *lost != '\0'; lost++) {
        blitzdb *replica = open_in_memory(BLITZDB_OPEN_REPLICA);
        uint64_t position;
        OK(blitzdb_changes_snapshot(db, deliver, replica, &position));
        OK(bzd_store_apply(&replica->core->store, &(struct bzd_record){BZD_RECORD_DEL, .key = {lost, 1}}));

        cr_assert_lt(move(db, "a", "b"), RECORDS_SIZE_MAX);
        OK(blitzdb_sync(db));

        cr_assert_eq(blitzdb_changes_read(db, &position, 0, deliver, replica),
                     *lost == '-' ? BLITZDB_OK : BLITZDB_CANCELED);
        cr_assert_str_eq(both(replica), *lost == '-' ? "z|pwxy" : "|");
        OK(blitzdb_close(replica));
    }
}

static blitzdb *leader, *follower, *newcomer;
static struct bzd_buffer frames; /**< the leader's frames since the follower began its snapshot */

static void open_group(void) {
    leader = open_in_memory(BLITZDB_OPEN_CONSENSUS);
    follower = open_in_memory(BLITZDB_OPEN_CONSENSUS);
    newcomer = open_in_memory(BLITZDB_OPEN_CONSENSUS);
    frames = (struct bzd_buffer){.env = blitzdb_env_default()};
    OK(blitzdb_format_limit(leader, BLITZDB_FORMAT_PARTIAL_WRITES));
    OK(blitzdb_consensus_lead(leader));
}

static void close_group(void) {
    OK(blitzdb_close(leader));
    OK(blitzdb_close(follower));
    OK(blitzdb_close(newcomer));
    bzd_buffer_deinit(&frames);
}

static void replicate(void) {
    uint8_t piece[4096];
    for (size_t size = 1; size > 0;) {
        uint64_t end;
        OK(blitzdb_consensus_propose(leader, piece, sizeof piece, &size, &end));
        OK(blitzdb_consensus_commit(leader, end));
        OK(size > 0 ? blitzdb_changes_apply(follower, piece, size) : BLITZDB_OK);
        OK(bzd_buffer_append(&frames, piece, size));
    }
}

/** Passes on a piece of the follower's snapshot, and makes three moves before the first piece. */
static int deliver_and_move(void *pieces, const void *bytes, size_t size) {
    if ((*(unsigned *)pieces)++ == 0) {
        cr_assert_gt(move(leader, "a", "b") + move(leader, "a", "b"), 2 * SIZE);
        OK(blitzdb_del(leader, T("b")));
        cr_assert_gt(move(leader, "a", "b"), SIZE);
        replicate();
    }
    return deliver(newcomer, bytes, size);
}

/* The leader does not know of the follower's snapshot, so it logs the elements. */
Test(logged_moves, a_follower_applies_moves_during_its_snapshot) {
    uint64_t begin, end;
    unsigned pieces = 0;
    open_group();
    push(leader, "a", "wxyz");
    replicate();
    frames.size = 0;

    OK(blitzdb_consensus_snapshot(follower, deliver_and_move, &pieces, &begin, &end));
    OK(blitzdb_changes_apply(newcomer, frames.data, frames.size));

    cr_assert_str_eq(both(follower), "z|y");
    cr_assert_str_eq(both(newcomer), "z|y");
    close_group();
}
