#include "sharding/office.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"

enum { GLANCE_MS = 1 }; /* between two looks at what calls nobody */

struct bzs_office *bzs_office_create(struct bzs_cluster *cluster) {
    uint64_t role_epoch = cluster->place.raft_status->role_epoch;
    struct bzs_group_view view;
    bzs_raft_status_view(cluster->place.raft_status, &view);
    if (cluster->place.raft_status->role != BZS_ROLE_LEADER || cluster->role_epoch != role_epoch ||
        view.leader_id != view.id)
        return NULL;
    struct bzs_office *office = calloc(1, sizeof(*office));
    if (office == NULL)
        return NULL;
    office->cluster = cluster;
    office->role_epoch = role_epoch;
    bzs_office_revert(office);
    return office;
}

bool bzs_office_lasts(struct bzs_office *office) {
    const struct bzs_cluster *cluster = office->cluster;
    return (cluster->place.raft_status->role_epoch == office->role_epoch && !cluster->is_stopping) ||
           bzs_office_fail(office, "the leader has changed meanwhile: the outcome is unknown");
}

bool bzs_office_fail(struct bzs_office *office, const char *error) {
    snprintf(office->error, sizeof(office->error), "%s", error);
    office->is_hopeless = false;
    return false;
}

bool bzs_office_refuse(struct bzs_office *office, const char *error) {
    (void)bzs_office_fail(office, error);
    office->is_hopeless = true;
    return false;
}

bool bzs_office_check(struct bzs_office *office, blitzdb_status status) {
    return status == BLITZDB_OK || bzs_office_refuse(office, blitzdb_status_text(status));
}

int64_t bzs_office_patience_ms(const struct bzs_office *office) {
    const struct bzs_cluster *cluster = office->cluster;
    return cluster->election_ms *
           (cluster->guard >= BZS_GUARD_SEALS ? BZS_HASTE_TIMEOUTS : BZS_PATIENCE_TIMEOUTS);
}

/* ---- Writing ---- */

/** What is visible and not in the log can be neither told nor taken back: only a new reign helps. */
static bool sit_out(struct bzs_office *office) {
    while (bzs_office_lasts(office))
        bzs_cluster_rest(office->cluster, office->cluster->election_ms);
    return false;
}

bool bzs_office_write(struct bzs_office *office, const struct bzs_slice *key,
                      blitzdb_status (*change)(blitzdb *db, void *user), void *user) {
    struct bzs_cluster *cluster = office->cluster;
    blitzdb_key name = key != NULL ? (blitzdb_key){key->data, key->size, 0} : (blitzdb_key){NULL, 0, 0};
    const blitzdb_section_options options = {sizeof(options), &name, key != NULL,
                                             .kind = BLITZDB_SECTION_WRITES, .whole = key == NULL};
    blitzdb_section *section;
    blitzdb *db;
    while (cluster->place.raft_status->role == BZS_ROLE_TRANSFERRING && bzs_office_lasts(office))
        bzs_cluster_rest(cluster, GLANCE_MS);
    if (!bzs_office_check(office, blitzdb_section_begin(cluster->place.db, &options, &section)))
        return false;
    bool is_done = bzs_office_lasts(office) &&
                   bzs_office_check(office, blitzdb_section_handle(section, 0, &db)) &&
                   bzs_office_check(office, change(db, user));
    return blitzdb_section_end(section, BLITZDB_DURABILITY_NONE) == BLITZDB_OK ? is_done : sit_out(office);
}

static blitzdb_status delete_key(blitzdb *db, void *user) {
    const struct bzs_slice *key = user;
    blitzdb_status status = blitzdb_del(db, key->data, key->size);
    return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
}

bool bzs_office_delete(struct bzs_office *office, struct bzs_slice key) {
    return bzs_office_write(office, &key, delete_key, &key);
}

bool bzs_office_agree(struct bzs_office *office) {
    struct bzs_cluster *cluster = office->cluster;
    uint64_t position = blitzdb_log_position(cluster->place.db);
    cluster->awaits_agreement = true;
    bzs_group_propose(cluster->group, 0);
    while (bzs_office_lasts(office) &&
           bzs_raft_status_progress(cluster->place.raft_status, office->role_epoch, 0).committed < position)
        bzs_cluster_rest(cluster, cluster->election_ms);
    cluster->awaits_agreement = false;
    bzs_cluster_call(cluster); /* for whatever else it was called meanwhile */
    return bzs_office_lasts(office);
}

/* ---- The atlas ---- */

uint64_t bzs_office_advance(struct bzs_office *office) {
    uint64_t now_ms = (uint64_t)bzs_clock_ms(CLOCK_REALTIME);
    office->atlas.serial = now_ms > office->atlas.serial ? now_ms : office->atlas.serial + 1;
    return office->atlas.serial;
}

bool bzs_office_describe(struct bzs_office *office) {
    struct bzs_group_view view;
    bzs_raft_status_view(office->cluster->place.raft_status, &view);
    view.leader_id = view.id;
    if (!bzs_atlas_describe(&office->atlas, &view, office->cluster->election_ms))
        return false;
    office->atlas.groups[BZS_OWN_GROUP].edition = bzs_office_advance(office);
    return true;
}

void bzs_office_found(struct bzs_office *office) {
    struct bzs_atlas *atlas = &office->atlas;
    (void)bzs_office_describe(office);
    atlas->cluster_id = atlas->groups[BZS_OWN_GROUP].name;
    bzs_atlas_give(atlas, (struct bzs_slots){0, BZS_SLOTS - 1}, BZS_OWN_GROUP);
}

void bzs_office_revert(struct bzs_office *office) {
    pthread_mutex_lock(&office->cluster->mutex);
    bzs_atlas_copy(&office->atlas, office->cluster->atlas);
    pthread_mutex_unlock(&office->cluster->mutex);
}

static blitzdb_status attach(blitzdb *db, void *user) {
    const struct bzs_rdb_payload *bytes = user;
    return bytes->data != NULL ? blitzdb_attachment_set(db, BZS_ATLAS_ATTACHMENT, bytes->data, bytes->size)
                               : BLITZDB_NO_MEMORY;
}

/** It is agreed on, so there is no way back: memory is waited for. */
static bool show(struct bzs_office *office, struct bzs_slice stored) {
    struct bzs_cluster *cluster = office->cluster;
    bool has_lost = office->atlas.losses != cluster->losses;
    while (!bzs_cluster_show(cluster, office->role_epoch, stored) && bzs_office_lasts(office))
        bzs_cluster_rest(cluster, GLANCE_MS);
    if (has_lost)
        office->sweep_cursor = 0;
    office->news_due_ms = 0;
    cluster->place.stir(cluster->place.user, has_lost);
    return bzs_office_lasts(office);
}

bool bzs_office_save(struct bzs_office *office) {
    (void)bzs_office_advance(office);
    struct bzs_rdb_payload bytes = bzs_note_encode(&(struct bzs_note){.kind = BZS_TELL_NEWS}, &office->atlas);
    bool is_saved = bzs_office_write(office, NULL, attach, &bytes) && bzs_office_agree(office) &&
                    show(office, (struct bzs_slice){bytes.data, bytes.size});
    free(bytes.data);
    if (!is_saved)
        bzs_office_revert(office);
    return is_saved;
}

/* ---- The gate ---- */

static bool have_workers_passed(struct bzs_cluster *cluster, bool begins) {
    return cluster->place.call_roll(cluster->place.user, begins);
}

static bool are_tickets_back(struct bzs_cluster *cluster, bool begins) {
    pthread_mutex_lock(&cluster->mutex);
    if (begins) {
        cluster->ticket++;
        cluster->old_tickets += cluster->new_tickets;
        cluster->new_tickets = 0;
    }
    bool are_back = cluster->old_tickets == 0;
    pthread_mutex_unlock(&cluster->mutex);
    return are_back;
}

static bool await(struct bzs_office *office, bool (*is_over)(struct bzs_cluster *cluster, bool begins)) {
    int64_t until_ms = bzs_clock_ms(CLOCK_MONOTONIC) + bzs_office_patience_ms(office);
    for (bool begins = true; bzs_office_lasts(office) && !is_over(office->cluster, begins); begins = false) {
        if (bzs_clock_ms(CLOCK_MONOTONIC) > until_ms)
            return bzs_office_fail(office, "a command or a script has run for too long");
        bzs_cluster_rest(office->cluster, GLANCE_MS);
    }
    return bzs_office_lasts(office);
}

bool bzs_office_guard(struct bzs_office *office, enum bzs_guard guard, struct bzs_slots slots) {
    struct bzs_cluster *cluster = office->cluster;
    cluster->guarded_first = slots.first;
    cluster->guarded_last = slots.last;
    cluster->guard = (int)guard;
    return await(office, have_workers_passed) && await(office, are_tickets_back);
}

bool bzs_office_is_undisturbed(struct bzs_office *office) {
    return !office->cluster->is_disturbed ||
           bzs_office_fail(office, "a flush or a change of the functions came between");
}

void bzs_office_lift(struct bzs_office *office) {
    struct bzs_cluster *cluster = office->cluster;
    if (cluster->is_stopping) /* the reign goes on, and an atlas may be on its way to agreement */
        return;
    cluster->guard = BZS_GUARD_NONE;
    cluster->place.stir(cluster->place.user, false);
    struct bzs_key_set noted = bzs_cluster_take_noted(cluster);
    bzs_key_set_clear(&noted);
}

/* ---- The keys ---- */

bool bzs_office_is_empty(struct bzs_office *office, unsigned first_keyspace) {
    for (unsigned keyspace = first_keyspace; keyspace < blitzdb_keyspace_count(office->cluster->place.db);
         keyspace++) {
        blitzdb *db;
        uint64_t count;
        if (blitzdb_keyspace(office->cluster->place.db, keyspace, &db) != BLITZDB_OK ||
            blitzdb_count(db, &count, NULL) != BLITZDB_OK || count > 0)
            return false;
    }
    return true;
}

static bool is_foreign(const void *user, int slot) {
    const struct bzs_atlas *atlas = user;
    return atlas->owners[slot] != BZS_OWN_GROUP;
}

bool bzs_office_sweep(struct bzs_office *office) {
    struct bzs_key_set strays = {.secret = &office->cluster->secret};
    struct bzs_slot_walk walk = {office->cluster->place.db, is_foreign, &office->atlas, office->sweep_cursor};
    bool is_good = bzs_office_check(office, bzs_key_set_gather(&strays, &walk));
    for (const struct bzs_key_name *key = strays.first; key != NULL && is_good; key = key->next)
        is_good = bzs_office_delete(office, (struct bzs_slice){key->data, key->size});
    bzs_key_set_clear(&strays);
    bzs_group_propose(office->cluster->group, 0);
    if (!is_good)
        return false;
    office->sweep_cursor = walk.cursor;
    office->atlas.has_strays = walk.cursor != 0;
    return office->atlas.has_strays || bzs_office_save(office);
}
