#include "consensus/start.h"

#include <errno.h>
#include <stdlib.h>

#include "consensus/reserve.h"
#include "consensus/steps.h"

/** Lists of members are read, each into memory of its own. */
static bool list_entry(struct bzs_member *member, uint64_t index, struct raft_entry *entry_out) {
    struct bzs_entry entry = bzs_state_entry(member, index);
    char *bytes = entry.kind == BZS_ENTRY_MEMBERS ? raft_malloc(entry.size) : NULL;
    *entry_out = bzs_steps_entry(entry, bytes);
    if (entry.kind != BZS_ENTRY_MEMBERS)
        return true;
    entry_out->batch = bytes;
    return bzs_state_read(member, index, bytes) &&
           bzs_state_check(member, "reading the journal",
                           bzs_members_are_sound((struct bzs_slice){bytes, entry.size}) ? 0 : EBADMSG);
}

static bool take_first_step(struct bzs_member *member, struct bzs_ballot ballot) {
    uint64_t first = bzs_journal_first(member->journal);
    unsigned count = (unsigned)(bzs_journal_last(member->journal) + 1 - first);
    struct raft_entry *entries = calloc(count + 1, sizeof(*entries)); /* too many for the reserve */
    if (entries == NULL)
        return bzs_state_check(member, "starting", ENOMEM);
    struct raft_snapshot_metadata image;
    struct raft_event event = {.time = (raft_time)member->now_ms,
                               .type = RAFT_START,
                               .start = {ballot.term, ballot.vote, NULL, first, entries, count}};
    struct raft_update update; /* of nothing that matters: a lone voter's heartbeats are repeated */
    for (unsigned i = 0; i < count && list_entry(member, first + i, &entries[i]); i++)
        continue;
    if (member->image.label.index > 0 && bzs_steps_describe_image(member, &image))
        event.start.metadata = &image;
    int result = member->has_failed ? 0 : raft_step(&member->raft, &event, &update);
    if (result != 0) /* and libraft has freed the entries */
        return bzs_state_fail(member, "starting", raft_strerror(result));
    for (unsigned i = 0; i < count; i++)
        raft_free(entries[i].batch);
    raft_free(entries);
    member->commit = raft_commit_index(&member->raft);
    return !member->has_failed;
}

bool bzs_start_from_files(struct bzs_member *member) {
    struct bzs_ballot ballot = bzs_journal_ballot(member->journal);
    struct raft *raft = &member->raft;
    bzs_reserve_install();
    if (member->has_raft)
        raft_close(raft, NULL);
    memset(raft, 0, sizeof(*raft));
    member->has_raft = raft_init(raft, NULL, NULL, ballot.id, member->setup.address) == 0;
    if (!member->has_raft)
        return bzs_state_check(member, "starting", ENOMEM);
    raft->tracer = NULL; /* or it formats lines that nobody reads */
    raft_seed(raft, (unsigned)bzs_state_draw(member));
    raft_set_election_timeout(raft, member->setup.election_ms);
    raft_set_heartbeat_timeout(raft, (unsigned)bzs_state_beat_ms(member));
    /* An offer is repeated when a heartbeat is refused; but if there is a newer image, only after this time.
     */
    raft_set_install_snapshot_timeout(raft, member->setup.election_ms);
    raft_set_pre_vote(raft, true);
    return take_first_step(member, ballot);
}

static int list_itself(struct bzs_member *member, struct bzs_ballot ballot) {
    char address[BZS_MEMBER_ADDRESS_SIZE];
    snprintf(address, sizeof(address), "%s", member->setup.address);
    struct raft_server itself = {ballot.id, address, RAFT_VOTER};
    struct raft_buffer bytes;
    if (raft_configuration_encode(&(struct raft_configuration){&itself, 1}, &bytes) != 0)
        return ENOMEM;
    uint64_t last = bzs_journal_last(member->journal);
    struct bzs_entry entry = {ballot.term, bzs_state_entry(member, last).position, (uint32_t)bytes.len,
                              BZS_ENTRY_MEMBERS};
    int error = bzs_journal_put(member->journal, last + 1, entry, bytes.base);
    raft_free(bytes.base);
    return error;
}

/* The new id of the group keeps out the members of the one before, whose journals may differ. */
bool bzs_start_alone(struct bzs_member *member) {
    struct bzs_ballot ballot = bzs_journal_ballot(member->journal);
    ballot = (struct bzs_ballot){ballot.id, bzs_state_draw(member), ballot.term + 1, ballot.id};
    bzs_journal_set_ballot(member->journal, ballot);
    return !member->has_failed && bzs_state_check(member, "making a group", list_itself(member, ballot)) &&
           bzs_state_check(member, "making a group", bzs_journal_flush(member->journal)) &&
           bzs_start_from_files(member);
}
