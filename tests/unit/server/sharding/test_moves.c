/**
 * @file
 * @brief Atlases, notes, and a move between two groups in one thread, with a mishap at every moment.
 */
#include <criterion/criterion.h>
#include <stdio.h>

#include "refuse_allocations.h"
#include "settings/config.h"
#include "sharding/cluster.h"
#include "sharding/departure.h"
#include "sharding/envoy.h"
#include "sharding/gate.h"
#include "telemetry/messages.h"

enum { NOTES_MAX = 256 };

/** A group of one member, which agrees at once. */
static struct side {
    struct bzs_raft_status raft_status;
    struct bzs_cluster *cluster;
    struct bzs_office *office;
    blitzdb *db;
} source, target;

static struct {
    struct side *to;
    char bytes[256];
    size_t size;
} notes[NOTES_MAX];
static size_t note_count;

static const struct bzs_slots lower = {0, 8191}; /* has "b" and "c", not "a" */
static const struct bzs_command write_key = {.flags = BZS_WRITE, .keys = {{BZS_RW, .first = 1}}};
static const struct bzs_command flush = {.flags = BZS_WRITE};

static void (*mishap)(void);
static int moments_left;
static bool drops_note, has_c;
static uint8_t value_of_b;
static int64_t skipped_ms;

static const char *address_of(const struct side *side) {
    return side->raft_status.view.peers[0].address;
}

static enum bzs_gate_verdict admit(struct side *side, const struct bzs_command *command, const char *key) {
    char error[BZS_GATE_ERROR_SIZE];
    const struct bzs_slice argv[] = {{"", 0}, bzs_slice_of(key)};
    return bzs_gate_admit(side->cluster, &(struct bzs_passage){command, argv, 2, 0, BZS_NO_SLOT, error});
}

/** A client writes wherever it may, and must find what it wrote last. */
static void work_at(struct side *side) {
    uint8_t value = 0;
    size_t size;
    if (admit(side, &write_key, "b") != BZS_GATE_OPEN)
        return;
    cr_assert_eq(blitzdb_get(side->db, "b", 1, &value, 1, &size), BLITZDB_OK);
    cr_assert_eq(value, value_of_b++);
    cr_assert_eq(blitzdb_set(side->db, "b", 1, &value_of_b, 1), BLITZDB_OK);
    cr_assert_eq(blitzdb_exists(side->db, "c", 1) == BLITZDB_OK, has_c);
}

/** Also ends a lack of memory. */
static void pass_moment(void) {
    if (mishap == NULL)
        return;
    int left = allocations_left;
    allocations_left = -1;
    work_at(&source);
    work_at(&target);
    allocations_left = left != 0 ? left : -1;
    if (moments_left-- == 0)
        mishap();
}

static void attend(struct side *side) {
    if (side->office == NULL || !bzs_office_lasts(side->office)) {
        free(side->office);
        bzs_cluster_refresh(side->cluster);
        side->office = bzs_office_create(side->cluster);
    }
    bzs_envoy_attend(side->office);
    while (side->office->atlas.has_strays && bzs_office_sweep(side->office))
        continue;
}

void __wrap_bzs_group_propose(struct bzs_group_thread *group, unsigned clients);
void __wrap_bzs_group_propose(struct bzs_group_thread *group, unsigned clients) {
    (void)clients;
    (void)group;
    pass_moment();
}

/** Nothing waits: so the time passes in which memory comes back. */
void __wrap_bzs_cluster_rest(struct bzs_cluster *cluster, int64_t time_ms);
void __wrap_bzs_cluster_rest(struct bzs_cluster *cluster, int64_t time_ms) {
    (void)cluster;
    allocations_left = allocations_left != 0 ? allocations_left : -1;
    skipped_ms += time_ms;
}

void __wrap_bzs_group_send_bus(struct bzs_group_thread *group, const char *address, enum bzs_bus_kind kind,
                               struct bzs_slice note);
void __wrap_bzs_group_send_bus(struct bzs_group_thread *group, const char *address, enum bzs_bus_kind kind,
                               struct bzs_slice note) {
    struct side *to = strcmp(address, address_of(&source)) == 0 ? &source : &target;
    (void)group;
    (void)kind;
    cr_assert_lt(note_count, NOTES_MAX);
    notes[note_count].to = to;
    cr_assert_leq(note.size, sizeof(notes[0].bytes));
    memcpy(notes[note_count].bytes, note.data, note.size);
    notes[note_count++].size = note.size;
    pass_moment();
    if (!drops_note)
        bzs_cluster_take_note(to->cluster, note);
    drops_note = false;
    if (to == &target)
        attend(to);
}

int __wrap_clock_gettime(clockid_t clock, struct timespec *now);
int __wrap_clock_gettime(clockid_t clock, struct timespec *now) {
    (void)clock;
    *now = (struct timespec){1000 + skipped_ms / 1000, skipped_ms % 1000 * 1000000};
    return 0;
}

static void stir(void *user, bool has_lost_slots) {
    (void)user;
    (void)has_lost_slots;
}

static bool call_roll(void *user, bool begins) {
    (void)user;
    pass_moment();
    return begins;
}

static void open_side(struct side *side, uint64_t id) {
    static struct bzs_config config = {.group.election_ms = 500};
    static struct bzs_messages messages = {.level = BZS_WARNING + 1};
    struct bzs_group_view *view = &side->raft_status.view;
    *side = (struct side){.db = NULL};
    bzs_raft_status_init(&side->raft_status);
    side->raft_status.role = BZS_ROLE_LEADER;
    *view = (struct bzs_group_view){id, id, id, .count = 1, .peers = {{id, .votes = true}}};
    snprintf(view->peers[0].address, BZS_MEMBER_ADDRESS_SIZE, "127.0.0.1:%d@9", (int)id);
    cr_assert_eq(blitzdb_open(NULL, NULL, &side->db), BLITZDB_OK);
    side->cluster = bzs_cluster_create(&(struct bzs_cluster_place){&config, &messages, &side->raft_status,
                                                                   side->db, stir, .call_roll = call_roll});
    attend(side);
}

static void close_side(struct side *side) {
    free(side->office);
    bzs_cluster_destroy(side->cluster);
    bzs_raft_status_deinit(&side->raft_status);
    cr_assert_eq(blitzdb_close(side->db), BLITZDB_OK);
}

static void set_up(void) {
    open_side(&source, 1);
    open_side(&target, 2);
    for (const char *key = "abc"; *key != '\0'; key++)
        cr_assert_eq(blitzdb_set(source.db, key, 1, &value_of_b, 1), BLITZDB_OK);
    has_c = true;
    bzs_office_found(source.office);
    cr_assert(bzs_office_save(source.office));
    cr_assert(bzs_envoy_ask(source.office, address_of(&target), BZS_ASK_JOIN, bzs_slice_of("")));
    source.office->atlas.move = (struct bzs_move){BZS_MOVE_LEAVING, 1, lower, 0};
    cr_assert(bzs_office_save(source.office));
}

static void tear_down(void) {
    close_side(&source);
    close_side(&target);
    note_count = 0;
}

static void exchange_news(void) {
    attend(&target);
    source.office->news_due_ms = 0;
    attend(&source);
}

static uint64_t count_of(const struct side *side) {
    uint64_t count = 0;
    cr_assert_eq(blitzdb_count(side->db, &count, NULL), BLITZDB_OK);
    return count;
}

/** Returns who has the slots. */
static struct side *check_outcome(void) {
    mishap = NULL;
    drops_note = false;
    exchange_news();
    bool has_moved = admit(&source, &write_key, "b") != BZS_GATE_OPEN;
    cr_assert_eq(admit(&target, &write_key, "b"), has_moved ? BZS_GATE_OPEN : BZS_GATE_REFUSED);
    cr_assert_eq(count_of(&target), has_moved ? 1U + has_c : 0);
    cr_assert_eq(count_of(&source) + count_of(&target), 2U + has_c);
    cr_assert_eq(target.office->atlas.move.stage, BZS_MOVE_NONE);
    work_at(has_moved ? &target : &source);
    return has_moved ? &target : &source;
}

static void run_move(void (*what)(void), int moment) {
    mishap = what;
    moments_left = moment;
    while (source.office->atlas.move.stage == BZS_MOVE_LEAVING && !bzs_departure_run(source.office)) {
        allocations_left = -1;
        attend(&source);
    }
}

static void sweep(void (*what)(void)) {
    moments_left = -1;
    for (int moment = 0; moments_left < 0; moment++) {
        set_up();
        run_move(what, moment);
        cr_assert_eq(check_outcome(), &target, "moment %d: %s", moment, source.cluster->move_error);
        tear_down();
    }
}

static void depose_source(void) {
    source.raft_status.role_epoch++;
}

static void depose_target(void) {
    target.raft_status.role_epoch++;
}

static void lose_note(void) {
    drops_note = true;
}

static void repeat_note(size_t index) {
    bzs_cluster_take_note(notes[index].to->cluster,
                          (struct bzs_slice){notes[index].bytes, notes[index].size});
}

static void repeat_notes(void) {
    for (size_t i = 0; i < note_count; i++)
        repeat_note(i);
}

static void flush_target(void) {
    if (bzs_gate_hides(target.cluster, bzs_slice_of("b")) && admit(&target, &flush, "") == BZS_GATE_OPEN)
        cr_assert_eq(blitzdb_flush_all(target.db), BLITZDB_OK);
}

static void remove_c(void) {
    cr_assert_eq(blitzdb_del(source.db, "c", 1), BLITZDB_OK);
    has_c = false;
}

/** One key stands for all that a flush takes. */
static void flush_source(void) {
    if (!bzs_gate_hides(source.cluster, bzs_slice_of("c")) && admit(&source, &flush, "") == BZS_GATE_OPEN)
        remove_c();
}

static void evict(void) {
    if (admit(&source, &write_key, "b") != BZS_GATE_OPEN)
        return;
    bzs_gate_note(source.cluster, bzs_slice_of("c"));
    remove_c();
}

Test(move, survives_a_new_leader_of_the_source) {
    sweep(depose_source);
}

Test(move, survives_a_new_leader_of_the_target) {
    sweep(depose_target);
}

Test(move, survives_a_lost_note) {
    sweep(lose_note);
}

Test(move, survives_repeated_notes) {
    sweep(repeat_notes);
}

Test(move, survives_a_flush_of_the_target) {
    sweep(flush_target);
}

Test(move, brings_back_nothing_that_was_flushed) {
    sweep(flush_source);
}

Test(move, brings_back_nothing_that_was_evicted) {
    sweep(evict);
}

Test(move, ends_one_way_or_the_other_without_memory) {
    for (int granted = 0, left = 0; left <= 0; granted++) {
        set_up();
        allocations_left = granted;
        run_move(lose_note, -1);
        left = allocations_left;
        allocations_left = -1;
        (void)check_outcome();
        tear_down();
    }
}

/* A command that never ends makes it give up, and what it has sent is deleted. */
static void take_ticket(void) {
    (void)bzs_gate_take_ticket(source.cluster, &write_key);
}

Test(move, waits_for_long_commands, .init = set_up, .fini = tear_down) {
    run_move(take_ticket, 8);
    cr_assert_eq(check_outcome(), &source);
    cr_assert_not_null(strstr(source.cluster->move_error, "too long"));
}

/* Once it has sealed, the target neither serves the keys nor drops them, however long the source is silent.
 */
static void fall_silent(void) {
    if (source.office->atlas.move.stage == BZS_MOVE_LEAVING) {
        moments_left = 0;
        return;
    }
    cr_assert_eq(admit(&target, &write_key, "b"), BZS_GATE_WAIT);
    skipped_ms += 3600000;
    attend(&target);
    cr_assert_eq(admit(&target, &write_key, "b"), BZS_GATE_REFUSED);
    cr_assert_eq(admit(&target, &flush, ""), BZS_GATE_REFUSED);
}

Test(move, awaits_the_decision, .init = set_up, .fini = tear_down) {
    run_move(fall_silent, 0);
    cr_assert_lt(moments_left, 0);
    cr_assert_eq(check_outcome(), &target);
}

Test(move, is_not_undone_by_old_notes, .init = set_up, .fini = tear_down) {
    run_move(depose_source, 14);
    for (size_t i = 0, count = note_count; i < count; i++) {
        repeat_note(i);
        cr_assert_eq(check_outcome(), &target);
    }
}

/* The second group has passed some slots on to a third, of which the first has never heard. */
Test(atlas, merges_by_version, .init = set_up, .fini = tear_down) {
    struct bzs_atlas *first = &source.office->atlas, *second = &target.office->atlas;
    bzs_atlas_give(first, lower, 1);
    cr_assert(bzs_atlas_merge(second, first));
    second->groups[second->count++] = (struct bzs_atlas_group){3, 1, .is_forgotten = true};
    cr_assert_not(bzs_atlas_lists(second, 2));
    bzs_atlas_give(second, (struct bzs_slots){5, 9}, 2);

    cr_assert_not(bzs_atlas_merge(second, first));
    cr_assert(bzs_atlas_merge(first, second));

    cr_assert(bzs_atlas_owns(first, 2, (struct bzs_slots){5, 9}) && bzs_atlas_lists(first, 2));
    cr_assert(bzs_atlas_owns(first, 1, (struct bzs_slots){10, lower.last}));
}

/* No beginning of a note is one, and what a flipped bit leaves readable can be merged and written. */
Test(note, stands_bad_bytes, .init = set_up, .fini = tear_down) {
    struct bzs_atlas *read = &target.office->heard, *own = &target.office->atlas;
    struct bzs_note note = {.kind = BZS_ASK_SEAL};
    struct bzs_rdb_payload bytes = bzs_note_encode(&note, &source.office->atlas);
    for (size_t size = 0; size <= bytes.size; size++)
        cr_assert_eq(bzs_note_decode((struct bzs_slice){bytes.data, size}, &note, read), size == bytes.size);
    for (size_t bit = 0; bit < 8 * bytes.size; bit++) {
        ((uint8_t *)bytes.data)[bit / 8] ^= (uint8_t)(1U << bit % 8);
        if (bzs_note_decode((struct bzs_slice){bytes.data, bytes.size}, &note, read)) {
            (void)bzs_atlas_merge(own, read);
            cr_assert(bzs_office_save(target.office));
        }
        ((uint8_t *)bytes.data)[bit / 8] ^= (uint8_t)(1U << bit % 8);
    }
    free(bytes.data);
}
