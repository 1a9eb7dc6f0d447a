#include "raft/consensus/raft_step.h"

#include <assert.h>

#include "raft/consensus/fsm.h"
#include "raft/consensus/raft_send.h"

static bool check(struct bzs_member *member, int result) {
    return result == 0 || bzs_member_fail(member, "running the Raft protocol", raft_strerror(result));
}

struct raft_entry bzs_raft_convert_entry(struct bzs_raft_entry entry, const void *bytes, void *batch) {
    /*
     * libraft only reads the bytes, so removing `const` is safe. It frees only `batch`, so the bytes need not
     * be part of that allocation.
     */
    union {
        const void *given;
        void *taken;
    } base = {bytes};
    return (struct raft_entry){.term = entry.term,
                               .type = entry.kind == BZS_ENTRY_CONFIGURATION ? RAFT_CHANGE : RAFT_COMMAND,
                               .buf = {base.taken, entry.size},
                               .batch = batch};
}

/**
 * Stores the entry that libraft has accepted, which replaces any conflicting entries (thesis, section 3.5).
 * The member fails rather than replace a committed entry. If `entry` is NULL, libraft has created a barrier
 * (a new leader's no-op entry) itself.
 */
static void store_entry(struct bzs_member *member, const struct raft_update *update,
                        const struct bzs_raft_entry *entry) {
    const struct raft_entry *accepted = update->entries.batch;
    uint64_t index = update->entries.index;
    struct bzs_raft_entry barrier = {accepted->term, bzs_member_entry(member, index - 1).position, 0,
                                     BZS_ENTRY_BARRIER};
    if (check(member, index > member->commit_index ? 0 : RAFT_CORRUPT))
        (void)bzs_member_check(
            member, "appending to the Raft log",
            bzs_raft_log_append(member->log, index, entry != NULL ? *entry : barrier, accepted->buf.base));
    if (entry == NULL)
        member->barrier = index;
    else if (entry->kind == BZS_ENTRY_CONFIGURATION && bzs_member_is_elected(member))
        member->own_configuration_index = index;
    raft_free(accepted->batch);
}

/** Records the current term and the vote, for the next flush. */
static void store_hard_state(struct bzs_member *member) {
    struct bzs_hard_state hard_state = bzs_raft_log_hard_state(member->log);
    if (hard_state.term != raft_current_term(&member->raft)) {
        member->leader = (struct bzs_peer_state){.heard_ms = member->leader.heard_ms};
        member->held_vote_count = 0;
    }
    hard_state.term = raft_current_term(&member->raft);
    hard_state.vote = raft_voted_for(&member->raft);
    bzs_raft_log_set_hard_state(member->log, hard_state);
}

static void on_raft_state_change(struct bzs_member *member) {
    bzs_fsm_step_down(member);
    member->transfer_ms = 0;
    member->own_configuration_index = 0;
    member->catch_up_index = bzs_raft_log_last_index(member->log);
    memset(member->peers, 0, sizeof(member->peers));
}

/**
 * Carries out what libraft asks for after an event. The order matters: the role epoch ends and the hard state
 * is recorded before a vote is sent or held.
 */
static void handle_update(struct bzs_member *member, const struct raft_update *update,
                          const struct bzs_raft_entry *entry) {
    if ((update->flags & (RAFT_UPDATE_STATE)) != 0)
        on_raft_state_change(member);
    if ((update->flags & (RAFT_UPDATE_ENTRIES)) != 0)
        store_entry(member, update, entry);
    if ((update->flags & ((RAFT_UPDATE_CURRENT_TERM) | (RAFT_UPDATE_VOTED_FOR))) != 0)
        store_hard_state(member);
    /*
     * The commit index advances here. On a leader, libraft raises it when a quorum has stored an entry of the
     * current term (thesis, sections 3.5 and 3.6.2). A follower learns it from AppendEntries, or in
     * bzs_applied_receive_commit().
     */
    if (raft_commit_index(&member->raft) > member->commit_index && !member->has_failed)
        member->commit_index = raft_commit_index(&member->raft);
    for (unsigned i = 0; i < update->messages.n; i++)
        bzs_raft_send(member, &update->messages.batch[i]);
}

/**
 * Returns the `batch` allocation that the caller must free because libraft has not accepted the entry of an
 * event, or NULL if there is none.
 */
static void *unclaimed_batch(const struct raft_event *event, bool has_stepped) {
    if (event->type == RAFT_SUBMIT)
        return event->submit.entries->batch;
    if (has_stepped || event->type != RAFT_RECEIVE || event->receive.message->type != RAFT_APPEND_ENTRIES)
        return NULL;
    const struct raft_append_entries *append = &event->receive.message->append_entries;
    return append->n_entries > 0 ? append->entries->batch : NULL;
}

bool bzs_raft_step(struct bzs_member *member, struct raft_event *event, const struct bzs_raft_entry *entry) {
    struct raft_update update;
    bool steps = !member->has_failed;
    event->time = (raft_time)member->now_ms;
    if (steps && check(member, raft_step(&member->raft, event, &update)))
        handle_update(member, &update, entry);
    else
        raft_free(unclaimed_batch(event, steps));
    return !member->has_failed;
}

void bzs_raft_submit(struct bzs_member *member, struct bzs_raft_entry entry, const void *bytes) {
    assert(entry.size <= BZS_ENTRY_SIZE_MAX);
    entry.term = raft_current_term(&member->raft);
    if (entry.kind != BZS_ENTRY_CHANGES)
        entry.position = bzs_member_entry(member, bzs_raft_log_last_index(member->log)).position;
    struct raft_entry submitted = bzs_raft_convert_entry(entry, bytes, raft_malloc(1));
    (void)bzs_raft_step(member, &(struct raft_event){.type = RAFT_SUBMIT, .submit = {&submitted, 1}}, &entry);
}

/*
 * libraft has no event for entering a term. A RequestVote from a candidate with an empty log has the same
 * effect, and that candidate gets no vote.
 */
void bzs_raft_enter_term(struct bzs_member *member, uint64_t term) {
    struct raft_message rpc = {.type = RAFT_REQUEST_VOTE,
                               .server_id = bzs_member_id(member),
                               .server_address = "",
                               .request_vote = {.term = term, .disrupt_leader = true}};
    (void)bzs_raft_step(member, &(struct raft_event){.type = RAFT_RECEIVE, .receive = {&rpc}}, NULL);
}

static bool decode_configuration(struct bzs_member *member, struct raft_buffer bytes,
                                 struct raft_configuration *members_out) {
    bool is_valid = bzs_configuration_is_valid((struct bzs_slice){bytes.base, bytes.len});
    return !member->has_failed &&
           check(member, is_valid ? raft_configuration_decode(&bytes, members_out) : RAFT_MALFORMED);
}

static bool read_configuration(struct bzs_member *member, uint64_t index,
                               struct raft_configuration *members_out) {
    struct bzs_raft_entry entry = bzs_member_entry(member, index);
    assert(entry.kind == BZS_ENTRY_CONFIGURATION);
    return decode_configuration(
        member, bzs_raft_convert_entry(entry, bzs_raft_log_peek(member->log, index), NULL).buf, members_out);
}

void bzs_raft_commit_configuration(struct bzs_member *member, uint64_t index) {
    uint64_t uncommitted = bzs_libraft_uncommitted_configuration_index(&member->raft);
    struct raft_event event = {.type = RAFT_CONFIGURATION, .configuration.index = uncommitted};
    if (uncommitted != 0 && uncommitted <= index &&
        read_configuration(member, uncommitted, &event.configuration.conf))
        (void)bzs_raft_step(member, &event, NULL);
}

unsigned bzs_raft_voters_at(struct bzs_member *member, uint64_t index) {
    struct raft_configuration members;
    if (!read_configuration(member, index, &members))
        return 0;
    unsigned count = bzs_configuration_voters(&members);
    raft_configuration_close(&members);
    return count;
}

bool bzs_raft_describe_snapshot(struct bzs_member *member, struct raft_snapshot_metadata *metadata_out) {
    struct bzs_raft_snapshot_metadata *metadata = &member->snapshot.metadata;
    *metadata_out = (struct raft_snapshot_metadata){.index = metadata->index,
                                                    .term = metadata->term,
                                                    .configuration_index = metadata->configuration_index};
    return decode_configuration(member, (struct raft_buffer){metadata->members, metadata->configuration_size},
                                &metadata_out->configuration);
}
