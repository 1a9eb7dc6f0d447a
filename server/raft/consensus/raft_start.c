#include "raft/consensus/raft_start.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>

#include "raft/consensus/raft_heap.h"
#include "raft/consensus/raft_step.h"

/**
 * Converts a log entry for libraft. The payload is included only for a configuration, because libraft reads
 * no other payload.
 */
static bool load_entry(struct bzs_member *member, uint64_t index, void *batch, struct raft_entry *entry_out) {
    struct bzs_raft_entry entry = bzs_member_entry(member, index);
    const char *bytes = entry.kind == BZS_ENTRY_CONFIGURATION ? bzs_raft_log_peek(member->log, index) : NULL;
    *entry_out = bzs_raft_convert_entry(entry, bytes, batch);
    return bytes == NULL ||
           bzs_member_check(member, "reading the Raft log",
                            bzs_configuration_is_valid((struct bzs_slice){bytes, entry.size}) ? 0 : EBADMSG);
}

static bool step_start(struct bzs_member *member, struct bzs_hard_state hard_state) {
    uint64_t first = bzs_raft_log_first_index(member->log);
    unsigned count = (unsigned)(bzs_raft_log_last_index(member->log) + 1 - first);
    /*
     * This array uses calloc() instead of raft_calloc(), because it may not fit into the emergency reserve of
     * raft_heap.h.
     */
    struct raft_entry *entries = count > 0 ? calloc(count, sizeof(*entries)) : NULL;
    if (count > 0 && entries == NULL)
        return bzs_member_check(member, "starting", ENOMEM);
    void *batch = count > 0 ? raft_malloc(1) : NULL;
    struct raft_snapshot_metadata snapshot;
    struct raft_event event = {.time = (raft_time)member->now_ms,
                               .type = RAFT_START,
                               .start = {hard_state.term, hard_state.vote, NULL, first, entries, count}};
    /* The update is ignored. At most it holds a sole voter's heartbeats, which are sent again. */
    struct raft_update update;
    for (unsigned i = 0; i < count && load_entry(member, first + i, batch, &entries[i]); i++)
        continue;
    if (member->snapshot.metadata.index > 0 && bzs_raft_describe_snapshot(member, &snapshot))
        event.start.metadata = &snapshot;
    int result = member->has_failed ? 0 : raft_step(&member->raft, &event, &update);
    if (result != 0) /* libraft has already freed the entries and their batch. */
        return bzs_member_fail(member, "starting", raft_strerror(result));
    raft_free(batch);
    raft_free(entries);
    member->commit_index = raft_commit_index(&member->raft);
    return !member->has_failed;
}

bool bzs_raft_start(struct bzs_member *member) {
    struct bzs_hard_state hard_state = bzs_raft_log_hard_state(member->log);
    struct raft *raft = &member->raft;
    bzs_raft_heap_install();
    if (member->has_raft)
        raft_close(raft, NULL);
    memset(raft, 0, sizeof(*raft));
    member->has_raft = raft_init(raft, NULL, NULL, hard_state.id, member->setup.address) == 0;
    if (!member->has_raft)
        return bzs_member_check(member, "starting", ENOMEM);
    bzs_libraft_disable_tracing(raft);
    raft_seed(raft, (unsigned)bzs_member_random(member));
    raft_set_election_timeout(raft, member->setup.election_ms);
    raft_set_heartbeat_timeout(raft, (unsigned)bzs_member_heartbeat_ms(member));
    /*
     * libraft repeats InstallSnapshot when a heartbeat is rejected. If there is a newer snapshot, it does so
     * only after this timeout.
     */
    raft_set_install_snapshot_timeout(raft, member->setup.election_ms);
    /*
     * With pre-vote, a member that rejoins after a partition does not depose the leader (thesis, section
     * 9.6).
     */
    raft_set_pre_vote(raft, true);
    raft_set_max_inflight_entries(raft, INT_MAX); /* replicate.c sets the limit. */
    return step_start(member, hard_state);
}

static int append_lone_configuration(struct bzs_member *member, struct bzs_hard_state hard_state) {
    char address[BZS_MEMBER_ADDRESS_SIZE];
    snprintf(address, sizeof(address), "%s", member->setup.address);
    struct raft_server itself = {hard_state.id, address, RAFT_VOTER};
    struct raft_buffer bytes;
    if (raft_configuration_encode(&(struct raft_configuration){&itself, 1}, &bytes) != 0)
        return ENOMEM;
    uint64_t last = bzs_raft_log_last_index(member->log);
    struct bzs_raft_entry entry = {hard_state.term, bzs_member_entry(member, last).position,
                                   (uint32_t)bytes.len, BZS_ENTRY_CONFIGURATION};
    int error = bzs_raft_log_append(member->log, last + 1, entry, bytes.base);
    raft_free(bytes.base);
    return error;
}

/*
 * The new group gets a new random id, so that it ignores the members of any previous group, whose logs may
 * differ.
 */
bool bzs_raft_bootstrap(struct bzs_member *member) {
    if (bzs_member_is_working(member, BZS_WORK_LOG))
        return false; /* The founder tries again at its next heartbeat. */
    struct bzs_hard_state hard_state = bzs_raft_log_hard_state(member->log);
    uint64_t id =
        hard_state.id | BZS_ID_MAY_VOTE; /* A read replica that recovers a group becomes its voter. */
    hard_state = (struct bzs_hard_state){id, bzs_member_random(member), hard_state.term + 1, id};
    bzs_raft_log_set_hard_state(member->log, hard_state);
    return !member->has_failed &&
           bzs_member_check(member, "bootstrapping the group",
                            append_lone_configuration(member, hard_state)) &&
           bzs_member_check(member, "bootstrapping the group", bzs_raft_log_flush(member->log)) &&
           bzs_raft_start(member);
}
