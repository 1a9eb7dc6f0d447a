/* The names of version 0.1.1 do what the functions do that replaced them. */
#include <criterion/criterion.h>

#include <blitzdb/blitzdb.h>

#define OK(call) cr_assert_eq(call, BLITZDB_OK)

static blitzdb *db;

static void open_with(uint32_t flags) {
    const blitzdb_options options = {.struct_size = sizeof options, .flags = flags};
    OK(blitzdb_open(NULL, &options, &db));
}

static void close_db(void) {
    OK(blitzdb_close(db));
}

static int count_bytes(void *total, const void *bytes, size_t size) {
    (void)bytes;
    *(size_t *)total += size;
    return 0;
}

TestSuite(aliases, .fini = close_db);

Test(aliases, ask_executes_a_query) {
    const blitzdb_field name = {.name = "name", .kind = BLITZDB_FIELD_WORD};
    const blitzdb_index index = {sizeof index, "i", BLITZDB_TYPE_HASH, .fields = &name, .field_count = 1};
    uint64_t total = 0;
    struct blitzdb_question question = BLITZDB_QUESTION_INIT;
    question.index = "i";
    question.flags = BLITZDB_QUESTION_WHOLE_HASH;
    question.total_out = &total;
    open_with(0);
    OK(blitzdb_index_create(db, &index, NULL));
    OK(blitzdb_hash_set(db, "k", 1, "name", 4, "ann", 3));

    OK(blitzdb_ask(db, &question, NULL, NULL));

    cr_assert_eq(total, 1);
}

/** Begins an optimistic transaction that has set the key "k". */
static blitzdb_section *begin_and_set(void) {
    const blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    blitzdb_section *section;
    OK(blitzdb_section_begin_tentative(db, &options, &section));
    OK(blitzdb_section_reach(section, &(blitzdb_key){"k", 1, 0}, 1));
    blitzdb *inside;
    OK(blitzdb_section_handle(section, 0, &inside));
    OK(blitzdb_set(inside, "k", 1, "v", 1));
    return section;
}

Test(aliases, abort_rolls_back_and_confirm_commits) {
    open_with(0);
    OK(blitzdb_section_abort(begin_and_set()));
    cr_assert_eq(blitzdb_exists(db, "k", 1), BLITZDB_NOT_FOUND);

    blitzdb_section *section = begin_and_set();
    OK(blitzdb_section_confirm(section));
    cr_assert_eq(blitzdb_section_rollback(section), BLITZDB_INVALID);
    OK(blitzdb_section_end(section, 0));
    OK(blitzdb_exists(db, "k", 1));
}

Test(aliases, take_over_promotes_a_replica) {
    open_with(BLITZDB_OPEN_COPY);

    /* A replica without a snapshot has no data with which to become a primary. */
    cr_assert_eq(blitzdb_changes_take_over(db), BLITZDB_CONDITION_FAILED);
}

Test(aliases, agreed_calls_drive_a_consensus_database) {
    char frame[256];
    size_t size = 0, snapshot_size = 0;
    uint64_t position = 0, begin = 0, end = 0;
    open_with(BLITZDB_OPEN_AGREED);

    OK(blitzdb_agreed_lead(db));
    OK(blitzdb_set(db, "k", 1, "v", 1));
    OK(blitzdb_agreed_propose(db, frame, sizeof frame, &size, &position));
    OK(blitzdb_agreed_commit(db, position));
    cr_assert(position > 0 && blitzdb_durable_position(db) == position);
    OK(blitzdb_agreed_snapshot(db, count_bytes, &snapshot_size, &begin, &end));
    cr_assert_gt(snapshot_size, 0);
    OK(blitzdb_agreed_follow(db));
    OK(blitzdb_agreed_clear(db));
    cr_assert_eq(blitzdb_exists(db, "k", 1), BLITZDB_NOT_FOUND);
}
