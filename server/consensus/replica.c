#include "consensus/replica.h"

#include <errno.h>

#include <blitzdb/agreed.h>

enum { PIECES_AT_ONCE = 8, ENTRY_COST_BYTES = 256 };

static bool check(struct bzs_member *member, const char *doing, blitzdb_status status) {
    if (status == BLITZDB_CORRUPT)
        return bzs_state_check(member, doing, EBADMSG);
    return status == BLITZDB_OK || bzs_state_fail(member, doing, blitzdb_status_text(status));
}

/** Who finds the new reign finds neither the duty nor the freshness of the old one. */
static void change_reign(struct bzs_member *member, enum bzs_duty duty) {
    struct bzs_standing *standing = member->setup.standing;
    pthread_mutex_lock(&standing->mutex);
    standing->duty = BZS_DUTY_NONE;
    standing->fresh_until_ms = 0;
    standing->filled = NULL;
    standing->reign++;
    if (duty == BZS_DUTY_LEADS) {
        standing->led_reign = standing->reign;
        standing->agreed = member->replica.proposed;
    }
    standing->duty = (int)duty;
    pthread_mutex_unlock(&standing->mutex);
    member->setup.host->tell(member->setup.user, false);
}

void bzs_replica_abandon_draft(struct bzs_member *member) {
    member->draft.is_abandoned = true;
    (void)check(member, "canceling an image", blitzdb_snapshot_cancel(member->setup.db));
}

void bzs_replica_reload(struct bzs_member *member) {
    change_reign(member, BZS_DUTY_NONE);
    bzs_replica_abandon_draft(member);
    member->view.reloads++;
    member->replica =
        (struct bzs_replica){.is_loading = member->image.size > 0, .applied = member->image.label.index};
    (void)check(member, "dropping the data", blitzdb_agreed_clear(member->setup.db));
}

static void drop_own_changes(struct bzs_member *member) {
    bzs_state_say(member, false,
                  "its last changes were not agreed on, nor acknowledged: loading the data anew");
    bzs_replica_reload(member);
}

void bzs_replica_resign(struct bzs_member *member) {
    blitzdb *db = member->setup.db;
    member->barrier = 0;
    if (!bzs_state_reigns(member))
        return;
    change_reign(member, BZS_DUTY_NONE);
    bzs_state_say(member, false, "this member leads no more");
    if (check(member, "ending the writes", blitzdb_agreed_follow(db)) &&
        blitzdb_log_position(db) != member->replica.proposed)
        drop_own_changes(member);
}

void bzs_replica_reign(struct bzs_member *member) {
    if (!check(member, "beginning to lead", blitzdb_agreed_lead(member->setup.db)))
        return;
    member->replica.own_term = raft_current_term(&member->raft);
    member->replica.proposed = bzs_state_entry(member, member->replica.applied).position;
    change_reign(member, BZS_DUTY_LEADS);
    bzs_state_say(member, false, "this member leads, in term %llu", raft_current_term(&member->raft));
}

/** Nobody may read what a failure leaves. */
static bool check_data(struct bzs_member *member, const char *doing, blitzdb_status status,
                       uint64_t position) {
    if (status == BLITZDB_OK && position != 0 && blitzdb_changes_position(member->setup.db) != position)
        status = BLITZDB_CORRUPT;
    if (status != BLITZDB_OK)
        change_reign(member, BZS_DUTY_NONE);
    return check(member, doing, status);
}

static void load_piece(struct bzs_member *member) {
    struct bzs_replica *replica = &member->replica;
    uint64_t left = member->image.size - replica->loaded;
    size_t size = left < member->setup.piece_bytes ? left : member->setup.piece_bytes;
    if (!bzs_state_check(member, "reading the image",
                         bzs_image_read(&member->image, replica->loaded, member->body, size)))
        return;
    replica->loaded += size;
    replica->is_loading = size < left;
    (void)check_data(member, "loading the image", blitzdb_changes_apply(member->setup.db, member->body, size),
                     replica->is_loading ? 0 : member->image.label.position);
}

/** False: not now. A barrier drops the frame that an earlier leader has left unfinished. */
static bool apply(struct bzs_member *member, uint64_t index, struct bzs_entry entry) {
    if (entry.kind == BZS_ENTRY_MEMBERS)
        return true;
    bool has_bytes = entry.kind != BZS_ENTRY_BARRIER;
    if (has_bytes && !bzs_state_read(member, index, member->body))
        return false;
    blitzdb_status status =
        blitzdb_changes_apply(member->setup.db, has_bytes ? member->body : NULL, has_bytes ? entry.size : 0);
    if (status == BLITZDB_BUSY && bzs_state_is_elected(member))
        bzs_replica_abandon_draft(member);
    return status != BLITZDB_BUSY && check_data(member, "applying changes", status, entry.position);
}

static bool apply_some(struct bzs_member *member) {
    struct bzs_replica *replica = &member->replica;
    for (uint64_t spent = 0; replica->applied < member->commit; replica->applied++) {
        struct bzs_entry entry = bzs_state_entry(member, replica->applied + 1);
        bool is_own = replica->applied < replica->own_last;
        if (spent >= (uint64_t)PIECES_AT_ONCE * member->setup.piece_bytes)
            return true;
        if (is_own && entry.term != replica->own_term) {
            drop_own_changes(member);
            return true;
        }
        if (!is_own && !apply(member, replica->applied + 1, entry))
            return false;
        spent += is_own ? 0 : ENTRY_COST_BYTES + entry.size;
    }
    return false;
}

bool bzs_replica_advance(struct bzs_member *member) {
    struct bzs_replica *replica = &member->replica;
    struct bzs_standing *standing = member->setup.standing;
    if (replica->is_loading) {
        if (member->draft.stage == BZS_DRAFT_WRITING)
            return false; /* it is about to end */
        load_piece(member);
        return true;
    }
    uint64_t before = replica->applied;
    bool has_more = apply_some(member);
    if (replica->applied >= replica->next_commit)
        replica->current_ms = replica->next_current_ms;
    if (bzs_state_reigns(member) && replica->applied > before)
        (void)check(
            member, "noting an agreement",
            blitzdb_agreed_commit(member->setup.db, bzs_state_entry(member, replica->applied).position));
    if (standing->duty == BZS_DUTY_NONE && !member->has_failed && replica->current_ms != 0 &&
        replica->applied >= replica->own_last)
        change_reign(member, BZS_DUTY_FOLLOWS);
    return has_more;
}

bool bzs_replica_is_ready(const struct bzs_member *member) {
    return !member->replica.is_loading && member->commit - member->replica.applied <= 4 * PIECES_AT_ONCE;
}
