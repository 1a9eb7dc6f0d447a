#include "raft/consensus/replicate.h"

enum {
    /* A slow or distant follower keeps up only with many entries in flight. */
    UNACKNOWLEDGED_ENTRIES_MAX = 4096,
    UNACKNOWLEDGED_CHUNKS_MAX = 8,
    /* A follower that catches up gets this many entries at a time, so that the others need not wait. */
    BURST_ENTRIES = 64,
    READ_ENTRIES_MAX = 512,
};

uint64_t bzs_replicate_last_sendable(const struct bzs_member *member) {
    uint64_t synced = bzs_raft_log_synced_index(member->log);
    bool may_be_alone = bzs_configuration_voters(bzs_member_configuration(member)) == 1 ||
                        member->own_configuration_index > synced;
    return may_be_alone ? synced : bzs_raft_log_last_index(member->log);
}

bool bzs_replicate_have_followers_quorum(struct bzs_member *member, uint64_t index) {
    const struct raft_configuration *members = bzs_member_configuration(member);
    unsigned count = 0;
    for (const struct raft_server *server = members->servers; server < members->servers + members->n;
         server++)
        count += server->role == RAFT_VOTER && server->id != bzs_member_id(member) &&
                 bzs_member_peer(member, server->id)->promised_ms > member->now_ms &&
                 bzs_member_match_index(member, server->id) >= index;
    return count > bzs_configuration_voters(members) / 2;
}

/* ---- Entries ---- */

/**
 * Returns AppendEntries without an entry. The follower's timestamp is echoed only while the lease is valid,
 * because the echo tells the follower that the commit index is current.
 */
static struct bzs_raft_message make_heartbeat(struct bzs_member *member,
                                              const struct bzs_peer_state *follower) {
    bool has_lease = bzs_member_leads(member) && member->now_ms < member->setup.raft_status->fresh_until_ms;
    return (struct bzs_raft_message){.kind = BZS_RAFT_APPEND_ENTRIES,
                                     .to = follower->id,
                                     .echo_ms = has_lease ? follower->timestamp_ms : 0,
                                     .index = follower->unsent - 1,
                                     .index_term = bzs_member_entry(member, follower->unsent - 1).term,
                                     .commit_index = member->commit_index};
}

/** Returns true if the log has the entries after `index`, and knows the term of `index` itself. */
static bool can_send_after(const struct bzs_member *member, uint64_t index) {
    return index >= bzs_libraft_first_index(&member->raft) || index == member->snapshot.metadata.index ||
           (index == 0 && bzs_libraft_first_index(&member->raft) == 1);
}

/** Returns true if the leader knows a match index of the follower, and still has the entries after it. */
static bool is_matched(const struct bzs_member *member, uint64_t match) {
    return match > 0 && can_send_after(member, match);
}

/**
 * Skips the entries that the follower has acknowledged, and returns true if the next one may be sent now.
 * This limits the entries and bytes in flight.
 */
static bool may_send(const struct bzs_member *member, struct bzs_peer_state *follower) {
    const uint64_t match = bzs_member_match_index(member, follower->id);
    if (follower->unsent <= match)
        follower->unsent = match + 1;
    if (follower->id == bzs_member_id(member) || follower->unsent > bzs_replicate_last_sendable(member))
        return false;
    if (!is_matched(member, match))
        return follower->unsent < follower->probe_end && can_send_after(member, follower->unsent - 1);
    return follower->unsent - match <= UNACKNOWLEDGED_ENTRIES_MAX &&
           bzs_raft_log_distance(member->log, match + 1, follower->unsent) <
               (uint64_t)UNACKNOWLEDGED_CHUNKS_MAX * member->setup.chunk_bytes;
}

/** Returns the payload of an entry, or NULL if it has to be read first. */
static const void *find_payload(struct bzs_member *member, uint64_t index) {
    const struct bzs_read_work *work = &member->read_work;
    const void *bytes = bzs_raft_log_peek(member->log, index);
    /* A leader never replaces entries, so what it has read stays valid during its term. */
    if (bytes != NULL || member->has_failed || bzs_member_is_working(member, BZS_WORK_READ) ||
        work->term != raft_current_term(&member->raft) || index - work->entries.first >= work->entries.count)
        return bytes;
    struct bzs_raft_entry entry;
    size_t offset = 0;
    for (uint64_t at = work->entries.first; at <= index; at++)
        bytes = bzs_raft_log_range_next(&work->entries, &offset, &entry);
    return bytes;
}

/**
 * Sends the waiting entries that are ready, and returns true if there were any. Each entry gets its own
 * AppendEntries message, because libraft records the wrong index for a configuration change that is not the
 * first entry of its message.
 */
static bool send_entries(struct bzs_member *member, struct bzs_peer_state *follower, const char *address) {
    unsigned count = 0;
    for (; count < BURST_ENTRIES && may_send(member, follower); follower->unsent++, count++) {
        const void *bytes = find_payload(member, follower->unsent);
        if (bytes == NULL)
            break;
        struct bzs_raft_entry entry = bzs_member_entry(member, follower->unsent);
        struct bzs_raft_message message = make_heartbeat(member, follower);
        message.entry_kind = (uint8_t)entry.kind;
        message.entry_term = entry.term;
        message.position = entry.position;
        message.body = (struct bzs_slice){bytes, entry.size};
        bzs_member_send(member, address, message);
    }
    return count > 0;
}

/**
 * Prepares a probe, with which libraft looks for the index at which the logs match. libraft repeats a probe
 * at every heartbeat, so the probe carries at most one entry, and never one with data.
 */
static void prepare_probe(struct bzs_member *member, struct bzs_peer_state *follower,
                          const struct raft_append_entries *append) {
    follower->unsent = follower->probe_end = append->prev_log_index + 1;
    const unsigned kind = append->n_entries > 0 ? bzs_member_entry(member, follower->unsent).kind : 0;
    if (kind == BZS_ENTRY_BARRIER || kind == BZS_ENTRY_CONFIGURATION)
        follower->probe_end++;
}

void bzs_replicate_append_entries(struct bzs_member *member, const struct raft_message *rpc) {
    struct bzs_peer_state *follower = bzs_member_peer(member, rpc->server_id);
    if (!is_matched(member, bzs_member_match_index(member, follower->id)))
        prepare_probe(member, follower, &rpc->append_entries);
    if (!send_entries(member, follower, rpc->server_address))
        bzs_member_send(member, rpc->server_address, make_heartbeat(member, follower));
}

void bzs_replicate_resend(struct bzs_member *member, struct bzs_peer_state *follower, int64_t sent_ms) {
    const uint64_t match = bzs_member_match_index(member, follower->id);
    if (!is_matched(member, match) || sent_ms <= follower->resent_ms)
        return;
    follower->unsent = match + 1;
    follower->resent_ms = member->now_ms;
}

static void read_entries(struct bzs_member *member, uint64_t first) {
    struct bzs_read_work *work = &member->read_work;
    uint64_t last = bzs_raft_log_last_index(member->log);
    work->term = raft_current_term(&member->raft);
    work->chunk_to = 0;
    if (bzs_member_check(
            member, "reading the Raft log",
            bzs_raft_log_range_select(&work->entries, member->log, first,
                                      last - first < READ_ENTRIES_MAX ? last : first + READ_ENTRIES_MAX,
                                      member->setup.chunk_bytes)))
        bzs_member_begin_work(member, BZS_WORK_READ);
}

/* ---- Snapshot chunks ---- */

bool bzs_replicate_request_chunk(struct bzs_member *member, const struct bzs_raft_message *fetch) {
    if (fetch->index != member->snapshot.metadata.index)
        return false;
    struct bzs_peer_state *follower = bzs_member_peer(member, fetch->from);
    follower->progress_ms = member->now_ms;
    if (fetch->offset >= member->snapshot.size)
        return true;
    if (follower->fetched_index != fetch->index || follower->fetched_end != fetch->offset)
        /* A request that does not directly follow the waiting requests replaces them. */
        follower->fetched_offset = fetch->offset;
    follower->fetched_index = fetch->index;
    follower->fetched_end = fetch->offset + member->setup.chunk_bytes;
    return true;
}

static void read_chunk(struct bzs_member *member, struct bzs_peer_state *follower) {
    struct bzs_read_work *work = &member->read_work;
    work->chunk_to = follower->id;
    work->offset = follower->fetched_offset;
    follower->fetched_offset += member->setup.chunk_bytes;
    if (follower->fetched_offset >= follower->fetched_end)
        follower->fetched_index = 0;
    if (bzs_member_size_chunk(member, &work->chunk, member->snapshot.size - work->offset))
        bzs_member_begin_work(member, BZS_WORK_READ);
}

static void send_chunk(struct bzs_member *member) {
    const struct bzs_read_work *work = &member->read_work;
    const struct raft_server *server =
        bzs_configuration_find(bzs_member_configuration(member), work->chunk_to);
    if (server == NULL || !bzs_member_is_elected(member))
        return;
    bzs_member_send(member, server->address,
                    (struct bzs_raft_message){.kind = BZS_RAFT_SNAPSHOT_CHUNK,
                                              .to = server->id,
                                              .index = member->snapshot.metadata.index,
                                              .offset = work->offset,
                                              .body = {(const char *)work->chunk.memory, work->chunk.size}});
}

/* ---- Reading ---- */

void bzs_replicate_work(struct bzs_member *member) {
    struct bzs_read_work *work = &member->read_work;
    work->error = work->chunk_to != 0 ? bzs_raft_snapshot_read(&member->snapshot, work->offset,
                                                               work->chunk.memory, work->chunk.size)
                                      : bzs_raft_log_range_load(&work->entries, member->log);
}

void bzs_replicate_collect(struct bzs_member *member) {
    const struct bzs_read_work *work = &member->read_work;
    if (!bzs_member_collect_work(member, BZS_WORK_READ))
        return;
    if (work->chunk_to == 0)
        (void)bzs_member_check(member, "reading the Raft log", work->error);
    else if (bzs_member_check(member, "reading the Raft snapshot", work->error))
        send_chunk(member);
}

/** Begins a read for the next follower that needs one. The followers take turns. */
static void begin_read(struct bzs_member *member) {
    const struct raft_configuration *members = bzs_member_configuration(member);
    for (unsigned i = 0; i < members->n && !bzs_member_is_working(member, BZS_WORK_READ); i++) {
        member->read_turn = (member->read_turn + 1) % members->n;
        struct bzs_peer_state *follower = bzs_member_peer(member, members->servers[member->read_turn].id);
        if (follower->fetched_index != 0 && follower->fetched_index == member->snapshot.metadata.index)
            read_chunk(member, follower);
        else if (may_send(member, follower) && find_payload(member, follower->unsent) == NULL)
            read_entries(member, follower->unsent);
    }
}

bool bzs_replicate_advance(struct bzs_member *member) {
    const struct raft_configuration *members = bzs_member_configuration(member);
    bool has_sent = false;
    if (!bzs_member_is_elected(member) || !bzs_member_is_healthy(member))
        return false;
    for (unsigned i = 0; i < members->n; i++)
        has_sent |= send_entries(member, bzs_member_peer(member, members->servers[i].id),
                                 members->servers[i].address);
    begin_read(member);
    return has_sent;
}
