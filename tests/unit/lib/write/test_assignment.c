/*
 * A snapshot is fuzzy, and replay begins before the states that it holds. So each scenario here runs at every
 * moment of a snapshot: with each type, small and large, with a log and without. Then the database is
 * reopened.
 */
#include "collections/scope.h"
#include "db_fixture.h"
#include "operation.h"
#include "write/assignment.h"

enum { STORY_MAX = 6 };

/** A scenario. Steps that a type does not support are left out, and the first STEP_SET ends it. */
struct story {
    enum step_kind steps[STORY_MAX];
    enum operation_kind kind;
};

static struct model model;
static struct story story;
static uint32_t type;
static bool has_room; /**< The snapshot may save the sources of copies. */
static int countdown; /**< the moments until the scenario runs */
/** Whether the scenario runs in an optimistic transaction, and how that ends. */
static enum { NO_TRANSACTION, COMMITTED, ROLLED_BACK } ending;
static blitzdb *inside; /**< the handle of that transaction while it is open */

static void perform(struct operation operation) {
    const blitzdb_status expected = inside != NULL && ending == ROLLED_BACK
                                        ? BLITZDB_OK
                                        : operation_apply(&model, &operation, mem_env_now_ms(disk));
    cr_assert_eq(operation_run(inside != NULL ? inside : db, &operation), expected);
}

static void tell(void) {
    for (size_t i = 0; i < STORY_MAX && story.steps[i] != STEP_SET; i++) {
        struct operation operation = operation_elements(story.steps[i], type, 1, 2);
        operation.kind = story.kind;
        if (step_takes(story.steps[i], type))
            perform(operation);
    }
}

static void tell_in_transaction(void) {
    const blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    const bool is_opening = db->core->checkpoint.window == BZD_WINDOW_OPENING;
    const uint64_t before = blitzdb_log_position(db);
    blitzdb_section *section;
    cr_assert_eq(blitzdb_section_begin_optimistic(db, &options, &section), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_add_keys(section, NULL, 0), BLITZDB_OK);
    cr_assert_eq(blitzdb_section_handle(section, 0, &inside), BLITZDB_OK);
    tell();
    inside = NULL;
    cr_assert_eq(ending == COMMITTED ? blitzdb_section_end(section, BLITZDB_DURABILITY_DEFAULT)
                                     : blitzdb_section_rollback(section),
                 BLITZDB_OK);
    cr_assert(is_opening || blitzdb_log_position(db) - before < 1000);
}

static void pass_moment(void *user) {
    (void)user;
    if (!has_room)
        db->core->checkpoint.copy_sources.room_bytes = 0;
    if (countdown-- == 0)
        (ending == NO_TRANSACTION ? tell : tell_in_transaction)();
}

/** The first call is on the log, while the window opens. */
static void pass_file_call(void *user, enum mem_env_call call, const char *path) {
    (void)call;
    if (strstr(path, "snapshot-") != NULL) /* From here on, the moments are the snapshot's pauses. */
        mem_env_before_change(disk, NULL, NULL);
    pass_moment(user);
}

static void begin(uint64_t seed, uint32_t flags) {
    disk = mem_env_create(seed);
    blitzdb_options options = fixture_options();
    options.flags = flags;
    db = fixture_open_with(&options);
}

static bool ends_as_the_model(void) {
    blitzdb_options options = fixture_options();
    fixture_reopen(&options);
    bool is_same = model_matches(&model, db, mem_env_now_ms(disk));
    model_deinit(&model);
    fixture_close();
    return is_same;
}

/** Without a log, writes after the snapshot's window are not kept. */
static void pass_pause(void *user) {
    if (db->core->logging)
        pass_moment(user);
}

/** Returns false if the snapshot has no such moment. The seed decides which shards the keys are in. */
static bool tell_at(int moment, bool is_large, uint32_t flags) {
    const struct bzd_checkpoint_request request = {.pause = pass_pause};
    begin(type + (uint64_t)moment, flags);
    perform(is_large ? operation_large(STEP_ADD, type) : operation_elements(STEP_ADD, type, 10, 4));
    countdown = moment;
    mem_env_before_change(disk, pass_file_call, NULL);
    cr_assert_eq(bzd_checkpoint_run(&db->core->checkpoint, &request, NULL), BLITZDB_OK);
    cr_assert(ends_as_the_model(), "%s, large %d, flags %u, moment %d", blitzdb_type_name(type), is_large,
              flags, moment);
    return countdown < 0;
}

static void tell_everywhere(struct story told) {
    story = told;
    mem_env_keep_mappings();
    for (type = BLITZDB_TYPE_HASH; type <= BLITZDB_TYPE_LIST; type++)
        for (unsigned way = 0; way < 3; way++) {
            int moment = 0;
            while (tell_at(moment, way > 0, way == 2 ? BLITZDB_OPEN_NO_LOG : 0))
                moment++;
            cr_assert_geq(moment, 6);
        }
}

/* An edit that the snapshot contains is not applied again, because its ranks would mean other elements. */
Test(assignment, edits_bear_repetition) {
    tell_everywhere((struct story){{STEP_CUT, STEP_ADD, STEP_RAISE, STEP_PUSH, STEP_MOVE}, OPERATION_SINGLE});
}

/* The snapshot may have the value under both keys, or under neither. */
Test(assignment, a_rename_loses_nothing) {
    tell_everywhere((struct story){{STEP_RENAME}, OPERATION_SINGLE});
    tell_everywhere((struct story){{STEP_RENAME, STEP_ADD}, OPERATION_SECTION});
}

/* A copy or a union uses its sources as they were at the time, and not as the snapshot has them. */
Test(assignment, derived_values_are_not_made_again) {
    tell_everywhere((struct story){{STEP_COPY, STEP_ADD}, OPERATION_SINGLE});
    tell_everywhere((struct story){{STEP_UNITE, STEP_ADD}, OPERATION_SINGLE});
}

/* This also holds if the log names the source, and the snapshot saves it. */
Test(assignment, a_frozen_source_is_as_it_was) {
    has_room = true;
    tell_everywhere((struct story){{STEP_ADD, STEP_COPY, STEP_CUT, STEP_RENAME, STEP_ADD}, OPERATION_SINGLE});
}

/* The snapshot gets the committed state of a source that a transaction has changed, and the log no value. */
Test(assignment, a_transaction_changes_a_source_and_renames_it) {
    has_room = true;
    for (ending = COMMITTED; ending <= ROLLED_BACK; ending++)
        tell_everywhere((struct story){{STEP_ADD, STEP_COPY, STEP_ADD, STEP_RENAME}, OPERATION_SINGLE});
}

/** Logs the parts of a large value, like a thread that is then delayed before it locks its key. */
static blitzdb_value *prepare(struct bzd_assignment *assignment_out) {
    blitzdb_value *value;
    struct operation copy = operation_large(STEP_COPY, BLITZDB_TYPE_LIST);
    begin(1, 0);
    perform(operation_large(STEP_ADD, BLITZDB_TYPE_LIST));
    cr_assert_eq(operation_apply(&model, &copy, MEM_ENV_START_MS), BLITZDB_OK);
    cr_assert_eq(blitzdb_value_freeze(db, "l0", 2, BLITZDB_TYPE_LIST, &value), BLITZDB_OK);
    *assignment_out = (struct bzd_assignment){.value = value->value};
    bzd_assignment_prepare(assignment_out, db);
    cr_assert_neq(assignment_out->parts.number, 0);
    return value;
}

static void store(void *assignment, enum mem_env_call call, const char *path) {
    (void)call;
    (void)path;
    mem_env_before_change(disk, NULL, NULL);
    cr_assert_eq(bzd_assignment_store(assignment, db, bzd_slice_of("l1", 2), true), BLITZDB_OK);
}

/* Replay would begin after the parts and before their ADOPT. */
Test(assignment, parts_before_a_snapshot_are_logged_again) {
    struct bzd_assignment assignment;
    blitzdb_value *value = prepare(&assignment);

    cr_assert_eq(blitzdb_snapshot(db, NULL), BLITZDB_OK);
    store(&assignment, MEM_CALL_KINDS, "");

    blitzdb_value_destroy(value);
    cr_assert(ends_as_the_model());
}

/*
 * This also holds while the WAL group with the parts is being written, and the snapshot has not chosen its
 * start yet.
 */
Test(assignment, parts_do_not_count_while_a_window_opens) {
    struct bzd_assignment assignment;
    blitzdb_value *value = prepare(&assignment);

    mem_env_before_change(disk, store, &assignment);
    cr_assert_eq(blitzdb_snapshot(db, NULL), BLITZDB_OK);

    blitzdb_value_destroy(value);
    cr_assert(ends_as_the_model());
}

/* Outside a snapshot, neither an edit nor a rename logs the elements that stay. */
Test(assignment, records_of_a_large_value_are_small) {
    for (type = BLITZDB_TYPE_HASH; type <= BLITZDB_TYPE_LIST; type++) {
        begin(1, 0);
        perform(operation_large(STEP_STORE, type));
        uint64_t before = blitzdb_log_position(db);

        story = (struct story){{STEP_ADD, STEP_COPY, STEP_RENAME}, OPERATION_SINGLE};
        tell();

        cr_assert_lt(blitzdb_log_position(db) - before, 200);
        cr_assert(ends_as_the_model());
    }
}
