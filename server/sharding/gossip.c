#include "sharding/gossip.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "sharding/directory.h"
#include "sharding/migration.h"
#include "telemetry/messages.h"

enum {
    RETRY_MS = 20,
    WARNING_MS = 60000,
    BYTES_PER_MS = 1024, /* The rate at which a large request is assumed to be transferred and committed. */
    LATENCY_TIMEOUTS_MAX = 4, /* Measured latency extends a wait by at most this many election timeouts. */
};

static const struct bzs_slot_range all_slots = {0, BZS_SLOTS - 1};

/**
 * Sends to one address, or to all other shards if it is NULL. If memory runs out the message is lost, which
 * the protocol tolerates.
 */
static void send_message(struct bzs_leader *leader, const char *address,
                         const struct bzs_cluster_message *message) {
    struct bzs_rdb_payload encoded = bzs_cluster_message_encode(message, &leader->map);
    struct bzs_slice bytes = {encoded.data, encoded.size};
    if (bytes.data != NULL && address != NULL)
        bzs_group_send_bus(leader->cluster->group, address, BZS_BUS_SLOTS, bytes);
    else if (bytes.data != NULL)
        bzs_cluster_broadcast(leader->cluster, BZS_BUS_SLOTS, bytes);
    free(encoded.data);
}

static void respond(struct bzs_leader *leader, const struct bzs_cluster_message *request,
                    enum bzs_cluster_message_kind kind) {
    if (!bzs_leader_is_current(leader))
        return;
    const char capabilities = BZS_IMPORTS_PIPELINED | BZS_IMPORTS_COLLECTION_PIECES |
                              (leader->needs_whole_strings ? 0 : BZS_IMPORTS_STRING_PIECES);
    const struct bzs_cluster_message message = {
        kind, request->attempt, request->step,
        kind >= BZS_RESPONSE_RESTART ? bzs_slice_of(leader->error)
                                     : (struct bzs_slice){&capabilities, kind == BZS_RESPONSE_OK}};
    bool is_alone = leader->map.cluster_id == 0;
    if (is_alone)
        bzs_leader_bootstrap(leader); /* Even a refusal must carry a valid slot map. */
    send_message(leader, leader->received_map.shards[BZS_OWN_SHARD].members[0].address, &message);
    if (is_alone)
        bzs_leader_revert_map(leader);
}

/* ---- Receiving ---- */

/**
 * Raises the version of this shard's member list above the version in the received map, and commits the map.
 * After a MEET, this shard therefore replaces any other shard that has used its name.
 */
static bool reannounce(struct bzs_leader *leader) {
    struct bzs_slot_map *map = &leader->map;
    int remote = bzs_slot_map_find(&leader->received_map, map->shards[BZS_OWN_SHARD].name);
    if (remote >= 0 && leader->received_map.shards[remote].members_version > map->serial)
        map->serial = leader->received_map.shards[remote].members_version;
    map->shards[BZS_OWN_SHARD].members_version = bzs_leader_next_serial(leader);
    return bzs_leader_commit_map(leader);
}

/**
 * Takes over the name and the slots of a failed shard, if a member of this group has the address of one of
 * that shard's members.
 */
static bool replace_failed_shard(struct bzs_leader *leader) {
    struct bzs_shard *own = &leader->map.shards[BZS_OWN_SHARD];
    for (unsigned i = 0; i < own->count; i++) {
        int known = bzs_slot_map_find_address(&leader->received_map, own->members[i].address);
        if (known < 0)
            continue;
        if (!leader->received_map.shards[known].is_failed)
            return bzs_leader_refuse(leader, "it has an address of a group that has not failed");
        own->name = leader->received_map.shards[known].name;
    }
    return true;
}

static bool join_cluster(struct bzs_leader *leader) {
    struct bzs_slot_map *map = &leader->map;
    (void)bzs_leader_update_members(leader);
    if (!replace_failed_shard(leader)) {
        bzs_leader_revert_map(leader);
        return false;
    }
    map->cluster_id = leader->received_map.cluster_id;
    map->count = 1;
    memset(map->versions, 0, sizeof(map->versions));
    (void)bzs_slot_map_merge(map, &leader->received_map);
    map->has_orphans = false;
    return reannounce(leader);
}

static bool has_no_keys(struct bzs_leader *leader) {
    return bzs_leader_is_empty(leader, 0) || bzs_leader_refuse(leader, "it is not empty");
}

/**
 * Returns true if the member list versions in a received map are small enough for reannounce() to raise the
 * serial above them without overflow.
 */
static bool has_plausible_versions(const struct bzs_slot_map *map) {
    for (unsigned i = 0; i < map->count; i++)
        if (map->shards[i].members_version > INT64_MAX)
            return false;
    return true;
}

static bool handle_meet(struct bzs_leader *leader, int sender) {
    if (!has_plausible_versions(&leader->received_map))
        return bzs_leader_refuse(leader, "it has received a damaged slot map");
    if (sender == BZS_SHARD_DEFERRED)
        return bzs_leader_refuse(
            leader, "it has keys outside database 0; the MEET will take effect once they are removed");
    if (leader->map.cluster_id == leader->received_map.cluster_id)
        return sender >= 0
                   ? reannounce(leader)
                   : bzs_leader_refuse(
                         leader, "it knows this group elsewhere; send CLUSTER MEET from that group instead");
    /*
     * A migration may still run after all other shards were forgotten. Its fence, the restrictions that it
     * puts on clients (::bzs_fence), must stay in place.
     */
    if (leader->cluster->is_sharded || leader->map.migration.stage != BZS_MIGRATION_NONE ||
        leader->request.kind == BZS_REQUEST_MEET)
        return bzs_leader_refuse(leader, "it is a part of another cluster");
    if (leader->received_map.count == BZS_SHARDS_MAX)
        return bzs_leader_refuse(leader, "the cluster already has the maximum number of groups");
    bool has_joined = has_no_keys(leader) && bzs_leader_set_fence(leader, BZS_FENCE_PAUSE_SLOTS, all_slots) &&
                      has_no_keys(leader) && join_cluster(leader);
    bzs_leader_clear_fence(leader);
    return has_joined;
}

/** Returns why the received map must not be merged, or NULL if it may be. */
static const char *rejection_reason(const struct bzs_leader *leader,
                                    const struct bzs_cluster_message *message) {
    bool is_invited = leader->request.kind == BZS_REQUEST_MEET && message->attempt == leader->request.attempt;
    if (leader->received_map.cluster_id != leader->map.cluster_id)
        return "lists this group in a cluster that is unknown here, so both may serve the same slots";
    if (!is_invited && bzs_slot_map_is_suspect(&leader->map, &leader->received_map.shards[BZS_OWN_SHARD]))
        return "claims the place of a known group and is ignored; use CLUSTER MEET to accept it";
    return NULL;
}

static void warn_of_sender(struct bzs_leader *leader, const char *reason) {
    int64_t now_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    if (now_ms < leader->warning_due_ms)
        return;
    leader->warning_due_ms = now_ms + WARNING_MS;
    bzs_say(leader->cluster->host.messages, BZS_WARNING, "%s %s",
            leader->received_map.shards[BZS_OWN_SHARD].members[0].address, reason);
}

static bool accepts(struct bzs_leader *leader, const struct bzs_cluster_message *message) {
    const char *reason = rejection_reason(leader, message);
    if (reason != NULL && message->kind == BZS_MESSAGE_GOSSIP)
        warn_of_sender(leader, reason);
    return reason == NULL;
}

/**
 * Returns true if the merged map is the first that has another shard. A map that also takes slots from this
 * shard does not count, because two shards would serve those slots if it were deferred.
 */
static bool begins_sharding(const struct bzs_leader *leader) {
    return !leader->cluster->is_sharded && bzs_slot_map_is_sharded(&leader->map) &&
           bzs_slot_map_owns(&leader->map, BZS_OWN_SHARD, all_slots);
}

/**
 * Commits the first map that has another shard, or else discards it. That map would make keys outside
 * database 0 unreachable. Clients may have written such keys since the MEET was sent, so this function checks
 * for them again while clients are paused.
 */
static bool commit_first_sharded_map(struct bzs_leader *leader) {
    bool is_committed = false;
    /*
     * The fence of a migration must stay in place. The call with BZS_FENCE_NONE waits for the running
     * commands before any client is paused, so that a long command does not stall the clients.
     */
    if (leader->map.migration.stage == BZS_MIGRATION_NONE && bzs_leader_is_empty(leader, 1) &&
        bzs_leader_set_fence(leader, BZS_FENCE_NONE, all_slots)) {
        is_committed = bzs_leader_set_fence(leader, BZS_FENCE_PAUSE_SLOTS, all_slots) &&
                       bzs_leader_is_empty(leader, 1) && bzs_leader_commit_map(leader);
        bzs_leader_clear_fence(leader);
    }
    if (!is_committed)
        bzs_leader_revert_map(leader);
    return is_committed;
}

/** Merges the received map. Returns the index of the sender, ::BZS_SHARD_IGNORED or ::BZS_SHARD_DEFERRED. */
static int merge_received_map(struct bzs_leader *leader) {
    struct bzs_slot_map *map = &leader->map;
    bool has_changed = bzs_slot_map_merge(map, &leader->received_map);
    int sender = bzs_slot_map_find(map, leader->received_map.shards[BZS_OWN_SHARD].name);
    if (bzs_migration_import_is_over(leader, (unsigned)sender)) {
        bzs_migration_end_import(leader);
        has_changed = true;
    }
    bool is_first = begins_sharding(leader);
    bool is_merged =
        is_first ? commit_first_sharded_map(leader) : !has_changed || bzs_leader_commit_map(leader);
    if (is_first && !is_merged && !bzs_leader_is_empty(leader, 1)) {
        warn_of_sender(leader, "cannot join this cluster until the keys outside database 0 are removed");
        return BZS_SHARD_DEFERRED;
    }
    if (!is_merged || sender <= BZS_OWN_SHARD)
        return BZS_SHARD_IGNORED;
    leader->last_contact_ms[sender] = bzs_clock_ms(CLOCK_MONOTONIC);
    return sender;
}

static bool is_request(const struct bzs_cluster_message *request) {
    return request->kind != BZS_MESSAGE_GOSSIP && request->kind < BZS_RESPONSE_OK;
}

static void handle_response(struct bzs_leader *leader, int sender,
                            const struct bzs_cluster_message *message) {
    struct bzs_cluster_message *request = &leader->request;
    if (!is_request(request) || message->attempt != request->attempt || message->step > request->step ||
        request->step - message->step >= leader->window.count)
        return;
    if (message->kind == BZS_RESPONSE_BUSY) {
        leader->must_resend |= message->step == request->step;
        return;
    }
    if (message->kind == BZS_RESPONSE_OK)
        bzs_request_window_acknowledge(&leader->window, message->step, bzs_clock_ms(CLOCK_MONOTONIC));
    if (message->kind != BZS_RESPONSE_OK || leader->window.count == 0)
        request->kind = message->kind;
    leader->responder = sender;
    if (message->kind == BZS_RESPONSE_OK)
        leader->peer_capabilities = message->body.size > 0 ? (uint8_t)message->body.data[0] : 0;
    snprintf(leader->peer_error, sizeof(leader->peer_error), "the other group: %.*s", (int)message->body.size,
             message->body.data);
    leader->peer_error[strcspn(leader->peer_error, "\r\n")] = '\0';
}

static void handle_message(struct bzs_leader *leader, const struct bzs_cluster_message *message) {
    int sender = accepts(leader, message) ? merge_received_map(leader) : BZS_SHARD_IGNORED;
    if (message->kind == BZS_REQUEST_MEET)
        respond(leader, message, handle_meet(leader, sender) ? BZS_RESPONSE_OK : BZS_RESPONSE_REFUSED);
    else if (is_request(message) && sender >= 0)
        respond(leader, message, bzs_migration_handle_request(leader, (unsigned)sender, message));
    else if (message->kind == BZS_RESPONSE_REFUSED || (message->kind >= BZS_RESPONSE_OK && sender >= 0) ||
             (message->kind == BZS_RESPONSE_OK && sender == BZS_SHARD_DEFERRED &&
              leader->request.kind == BZS_REQUEST_MEET))
        handle_response(leader, sender, message);
}

/**
 * Marks silent shards as failed, and returns true if the map has changed. It also abandons an import whose
 * source is silent. That is safe before the import is prepared, because nothing has been promised yet.
 */
static bool detect_failures(struct bzs_leader *leader, int64_t now_ms) {
    struct bzs_slot_map *map = &leader->map;
    bool has_changed = false;
    for (unsigned i = 1; i < map->count; i++) {
        leader->last_contact_ms[i] = leader->last_contact_ms[i] != 0 ? leader->last_contact_ms[i] : now_ms;
        bool is_failed =
            now_ms - leader->last_contact_ms[i] > BZS_FAILURE_TIMEOUTS * leader->cluster->election_ms;
        has_changed |= map->shards[i].is_failed != is_failed;
        map->shards[i].is_failed = is_failed;
    }
    if (map->migration.stage != BZS_MIGRATION_IMPORTING ||
        now_ms - leader->last_contact_ms[map->migration.peer] <= 2 * bzs_leader_timeout_ms(leader))
        return has_changed;
    bzs_migration_end_import(leader);
    return true;
}

/**
 * Detects failed shards, and sends gossip if it is due. A shard's silence is measured only up to
 * `handled_ms`, because later messages may still be in the inbox.
 */
static void send_gossip(struct bzs_leader *leader, int64_t handled_ms) {
    int64_t now_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    if (leader->map.cluster_id == 0)
        return;
    bool has_changed = detect_failures(leader, handled_ms);
    if (bzs_leader_update_members(leader) || has_changed)
        (void)bzs_leader_commit_map(leader);
    if (now_ms < leader->gossip_due_ms)
        return;
    leader->gossip_due_ms = now_ms + leader->cluster->election_ms;
    send_message(leader, NULL, &(struct bzs_cluster_message){.kind = BZS_MESSAGE_GOSSIP});
}

void bzs_gossip_announce(struct bzs_cluster *cluster) {
    struct bzs_group_view view;
    struct bzs_reply text = {0};
    int64_t now_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    bzs_raft_status_view(cluster->host.raft_status, &view);
    if (cluster->host.directory == NULL ||
        (now_ms < cluster->announce_due_ms && view.count == cluster->announced_count &&
         cluster->serial == cluster->announced_serial))
        return;
    cluster->announce_due_ms = now_ms + cluster->election_ms;
    cluster->announced_count = view.count;
    cluster->announced_serial = cluster->serial;
    bzs_directory_announce(cluster->host.directory, &text);
    if (!text.failed) {
        const struct bzs_slice message = {text.data, text.size};
        for (unsigned i = 0; i < view.count; i++)
            if (view.peers[i].id != view.id)
                bzs_group_send_bus(cluster->group, view.peers[i].address, BZS_BUS_ANNOUNCEMENT, message);
        bzs_cluster_broadcast(cluster, BZS_BUS_ANNOUNCEMENT, message);
    }
    bzs_reply_deinit(&text);
}

void bzs_gossip_tick(struct bzs_leader *leader) {
    struct bzs_inbox_entry *received;
    if (leader->map.migration.stage == BZS_MIGRATION_IMPORTING &&
        leader->import_step == 0) { /* The import began under an earlier leader. */
        bzs_migration_end_import(leader);
        (void)bzs_leader_commit_map(leader);
    }
    /* Later messages wait for the next tick, because a migration may never let the inbox become empty. */
    const int64_t began_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    size_t left_bytes = leader->cluster->inbox_bytes;
    while (left_bytes > 0 && bzs_leader_is_current(leader) &&
           (received = bzs_cluster_next_message(leader->cluster)) != NULL) {
        struct bzs_cluster_message message;
        left_bytes -= received->size;
        if (bzs_cluster_message_decode((struct bzs_slice){received->bytes, received->size}, &message,
                                       &leader->received_map))
            handle_message(leader, &message);
        free(received);
    }
    bzs_gossip_announce(leader->cluster);
    send_gossip(leader, began_ms);
    if (leader->cluster->inbox_bytes > 0)
        bzs_cluster_wake(leader->cluster);
}

void bzs_gossip_forward_to_leader(struct bzs_cluster *cluster) {
    for (struct bzs_inbox_entry *received; (received = bzs_cluster_next_message(cluster)) != NULL;
         free(received)) {
        struct bzs_slice bytes = {received->bytes, received->size};
        struct bzs_group_view view;
        if (bzs_cluster_message_peek_kind(bytes) != BZS_REQUEST_MEET)
            continue;
        bzs_raft_status_view(cluster->host.raft_status, &view);
        for (unsigned i = 0; i < view.count; i++)
            if (view.peers[i].id == view.leader_id && view.leader_id != view.id)
                bzs_group_send_bus(cluster->group, view.peers[i].address, BZS_BUS_SLOTS, bytes);
    }
}

/* ---- Requests ---- */

/** Repeats all requests in the window after a BUSY response. */
static void resend_all(struct bzs_leader *leader, const char *address) {
    for (size_t i = 0; i < leader->window.count; i++) {
        leader->window.requests[i].sent_ms = bzs_clock_ms(CLOCK_MONOTONIC);
        send_message(leader, address, &leader->window.requests[i].message);
    }
    leader->must_resend = false;
}

/**
 * Waits for the response to the oldest request, and returns false if none arrives in time. A late response
 * usually means a slow link, which duplicates would slow down further. So only the last request is repeated,
 * at intervals that grow by the transfer time. If an earlier request was lost, the response is BUSY.
 */
static bool await_oldest(struct bzs_leader *leader, const char *address) {
    struct bzs_cluster *cluster = leader->cluster;
    const struct bzs_request_window *window = &leader->window;
    const size_t count = window->count;
    const int64_t transfer_ms = (int64_t)(window->requests[0].message.body.size / BYTES_PER_MS);
    const int64_t most_ms = LATENCY_TIMEOUTS_MAX * cluster->election_ms;
    const int64_t expected_ms =
        transfer_ms + (2 * window->latency_ms < most_ms ? 2 * window->latency_ms : most_ms);
    int64_t interval_ms = expected_ms + cluster->election_ms / 2;
    int64_t now_ms = bzs_clock_ms(CLOCK_MONOTONIC), began_ms = now_ms, sent_ms = now_ms;
    while (is_request(&leader->request) && window->count == count) {
        if (now_ms - began_ms >= expected_ms + bzs_leader_timeout_ms(leader) ||
            !bzs_leader_is_current(leader))
            return false;
        if (leader->must_resend && now_ms - sent_ms >= RETRY_MS) {
            resend_all(leader, address);
            sent_ms = now_ms;
            if (leader->request.kind == BZS_REQUEST_BEGIN)
                /* The timeout restarts, because the target may take long to delete its orphaned keys. */
                began_ms = now_ms;
        } else if (now_ms - sent_ms >= interval_ms) {
            send_message(leader, address, &leader->request);
            sent_ms = now_ms;
            interval_ms += transfer_ms;
        }
        bzs_cluster_sleep(cluster, RETRY_MS);
        now_ms = bzs_clock_ms(CLOCK_MONOTONIC);
        bzs_cluster_complete_request(cluster, bzs_cluster_next_request(cluster), BZS_CLUSTER_BUSY);
        bzs_gossip_tick(leader);
    }
    return true;
}

void bzs_gossip_cancel_requests(struct bzs_leader *leader) {
    bzs_request_window_clear(&leader->window);
    leader->request.kind = BZS_MESSAGE_GOSSIP;
}

/** Records why the requests have failed, cancels them, and returns false. */
static bool fail_requests(struct bzs_leader *leader) {
    const enum bzs_cluster_message_kind response = leader->request.kind;
    bzs_gossip_cancel_requests(leader);
    if (!bzs_leader_is_current(leader))
        return false;
    if (response == BZS_REQUEST_MEET)
        return bzs_leader_fail(leader, "the other group does not answer, but the MEET may still take effect");
    const char *error = response < BZS_RESPONSE_OK ? "the other group does not answer" : leader->peer_error;
    bool is_permanent = response == BZS_RESPONSE_REFUSED || response == BZS_REQUEST_BEGIN;
    return is_permanent ? bzs_leader_refuse(leader, error) : bzs_leader_fail(leader, error);
}

/** Waits for the responses to all requests or, if `needs_all` is false, only until the window has room. */
static bool await_window(struct bzs_leader *leader, const char *address, bool needs_all) {
    while (is_request(&leader->request) && (needs_all || bzs_request_window_is_full(&leader->window)))
        if (!await_oldest(leader, address))
            return fail_requests(leader);
    return (leader->request.kind < BZS_RESPONSE_RESTART && bzs_leader_is_current(leader)) ||
           fail_requests(leader);
}

/** Sends a request as the next step, unless an earlier request has failed. */
static void send_next(struct bzs_leader *leader, const char *address, struct bzs_pending_request pending) {
    if (leader->request.kind >= BZS_RESPONSE_RESTART || !bzs_leader_is_current(leader)) {
        free(pending.owned_body);
        return;
    }
    pending.message.attempt = leader->request.attempt;
    pending.message.step = leader->request.step + 1;
    pending.sent_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    leader->request = pending.message;
    leader->must_resend = false;
    bzs_request_window_add(&leader->window, pending);
    send_message(leader, address, &leader->request);
}

bool bzs_gossip_await_responses(struct bzs_leader *leader, const char *address) {
    return await_window(leader, address, true);
}

bool bzs_gossip_request(struct bzs_leader *leader, const char *address, enum bzs_cluster_message_kind kind,
                        struct bzs_slice body) {
    send_next(leader, address, (struct bzs_pending_request){.message = {kind, .body = body}});
    return bzs_gossip_await_responses(leader, address);
}

bool bzs_gossip_send_batch(struct bzs_leader *leader, const char *address, struct bzs_rdb_payload batch) {
    struct bzs_cluster *cluster = leader->cluster;
    const struct bzs_cluster_message message = {BZS_REQUEST_STORE, .body = {batch.data, batch.size}};
    send_next(leader, address, (struct bzs_pending_request){message, .owned_body = batch.data});
    bzs_cluster_complete_request(cluster, bzs_cluster_next_request(cluster), BZS_CLUSTER_BUSY);
    bzs_gossip_tick(leader);
    return await_window(leader, address, (leader->peer_capabilities & BZS_IMPORTS_PIPELINED) == 0);
}
