#include "consensus/steps.h"

#include "consensus/outbox.h"
#include "consensus/replica.h"

static bool check(struct bzs_member *member, int result) {
    return result == 0 || bzs_state_fail(member, "agreeing with the others", raft_strerror(result));
}

struct raft_entry bzs_steps_entry(struct bzs_entry entry, const void *bytes) {
    /* libraft only reads the bytes, and has nothing to free without a batch. */
    union {
        const void *given;
        void *taken;
    } base = {bytes};
    return (struct raft_entry){.term = entry.term,
                               .type = entry.kind == BZS_ENTRY_MEMBERS ? RAFT_CHANGE : RAFT_COMMAND,
                               .buf = {base.taken, entry.size}};
}

/** Without `entry` it is a barrier that libraft has made itself. */
static void keep_entry(struct bzs_member *member, const struct raft_update *update,
                       const struct bzs_entry *entry) {
    const struct raft_entry *accepted = update->entries.batch;
    uint64_t index = update->entries.index;
    struct bzs_entry barrier = {accepted->term, bzs_state_entry(member, index - 1).position, 0,
                                BZS_ENTRY_BARRIER};
    if (check(member, index > member->commit ? 0 : RAFT_CORRUPT))
        (void)bzs_state_check(
            member, "adding to the journal",
            bzs_journal_put(member->journal, index, entry != NULL ? *entry : barrier, accepted->buf.base));
    if (entry == NULL) {
        member->barrier = index;
        raft_free(accepted->batch);
    }
}

static void keep_ballot(struct bzs_member *member) {
    struct bzs_ballot ballot = bzs_journal_ballot(member->journal);
    if (ballot.term != raft_current_term(&member->raft))
        member->leader = (struct bzs_contact){.heard_ms = member->leader.heard_ms};
    ballot.term = raft_current_term(&member->raft);
    ballot.vote = raft_voted_for(&member->raft);
    bzs_journal_set_ballot(member->journal, ballot);
    (void)bzs_state_flush(member);
}

static void change_role(struct bzs_member *member) {
    bzs_replica_resign(member);
    member->handed_ms = 0;
    memset(member->followers, 0, sizeof(member->followers));
}

/** The order counts: the reign ends and the ballot is on disk before anybody gets a vote. */
static void carry_out(struct bzs_member *member, const struct raft_update *update,
                      const struct bzs_entry *entry) {
    if ((update->flags & (RAFT_UPDATE_STATE)) != 0)
        change_role(member);
    if ((update->flags & (RAFT_UPDATE_ENTRIES)) != 0)
        keep_entry(member, update, entry);
    if ((update->flags & ((RAFT_UPDATE_CURRENT_TERM) | (RAFT_UPDATE_VOTED_FOR))) != 0)
        keep_ballot(member);
    /* A lone voter elects itself in the same term again, so it must not forget what it has sent. */
    if (entry != NULL && bzs_state_is_elected(member) &&
        (bzs_state_voters(&member->raft.configuration) == 1 || entry->kind == BZS_ENTRY_MEMBERS))
        (void)bzs_state_flush(member);
    if (raft_commit_index(&member->raft) > member->commit && !member->has_failed)
        member->commit = raft_commit_index(&member->raft);
    for (unsigned i = 0; i < update->messages.n; i++)
        bzs_outbox_send(member, &update->messages.batch[i]);
}

bool bzs_steps_take(struct bzs_member *member, struct raft_event *event, const struct bzs_entry *entry) {
    struct raft_update update;
    event->time = (raft_time)member->now_ms;
    if (!member->has_failed && check(member, raft_step(&member->raft, event, &update)))
        carry_out(member, &update, entry);
    return !member->has_failed;
}

void bzs_steps_submit(struct bzs_member *member, struct bzs_entry entry, const void *bytes) {
    entry.term = raft_current_term(&member->raft);
    if (entry.kind != BZS_ENTRY_CHANGES)
        entry.position = bzs_state_entry(member, bzs_journal_last(member->journal)).position;
    struct raft_entry submitted = bzs_steps_entry(entry, bytes);
    (void)bzs_steps_take(member, &(struct raft_event){.type = RAFT_SUBMIT, .submit = {&submitted, 1}},
                         &entry);
}

void bzs_steps_persist(struct bzs_member *member) {
    struct raft_event event = {.type = RAFT_PERSISTED_ENTRIES,
                               .persisted_entries.index = bzs_journal_last(member->journal)};
    if (bzs_state_flush(member) && event.persisted_entries.index > member->raft.last_stored)
        (void)bzs_steps_take(member, &event, NULL);
    bzs_steps_confirm_members(member, member->commit);
}

/* libraft has no event for it; a candidate without entries, who gets no vote, does the same. */
void bzs_steps_enter_term(struct bzs_member *member, uint64_t term) {
    struct raft_message message = {.type = RAFT_REQUEST_VOTE,
                                   .server_id = member->raft.id,
                                   .server_address = "",
                                   .request_vote = {.term = term, .disrupt_leader = true}};
    (void)bzs_steps_take(member, &(struct raft_event){.type = RAFT_RECEIVE, .receive = {&message}}, NULL);
}

static bool decode_members(struct bzs_member *member, struct raft_buffer bytes,
                           struct raft_configuration *members_out) {
    bool is_sound = bzs_members_are_sound((struct bzs_slice){bytes.base, bytes.len});
    return !member->has_failed &&
           check(member, is_sound ? raft_configuration_decode(&bytes, members_out) : RAFT_MALFORMED);
}

static bool read_members(struct bzs_member *member, uint64_t index, struct raft_configuration *members_out) {
    return bzs_state_read(member, index, member->body) &&
           decode_members(member, (struct raft_buffer){member->body, bzs_state_entry(member, index).size},
                          members_out);
}

void bzs_steps_confirm_members(struct bzs_member *member, uint64_t index) {
    uint64_t open = member->raft.configuration_uncommitted_index;
    struct raft_event event = {.type = RAFT_CONFIGURATION, .configuration.index = open};
    if (open != 0 && open <= index && read_members(member, open, &event.configuration.conf))
        (void)bzs_steps_take(member, &event, NULL);
}

unsigned bzs_steps_voters_at(struct bzs_member *member, uint64_t index) {
    struct raft_configuration members;
    if (!read_members(member, index, &members))
        return 0;
    unsigned count = bzs_state_voters(&members);
    raft_configuration_close(&members);
    return count;
}

bool bzs_steps_describe_image(struct bzs_member *member, struct raft_snapshot_metadata *metadata_out) {
    struct bzs_image_label *label = &member->image.label;
    *metadata_out = (struct raft_snapshot_metadata){
        .index = label->index, .term = label->term, .configuration_index = label->members_index};
    return decode_members(member, (struct raft_buffer){label->members, label->members_size},
                          &metadata_out->configuration);
}
