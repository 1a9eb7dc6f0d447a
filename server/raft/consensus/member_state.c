#include "raft/consensus/member_state.h"

#include <assert.h>
#include <errno.h>
#include <stdarg.h>

enum { WARNING_INTERVAL_MS = 10000, TEXT_SIZE = 1024 };
enum { ENTRY_BYTES = 64 }; /* The approximate overhead of one entry in the log. */

void bzs_member_begin_work(struct bzs_member *member, enum bzs_work kind) {
    assert(!bzs_member_is_working(member, kind));
    member->work_states[kind] = BZS_WORK_RUNNING;
    member->setup.host->begin_work(member->setup.user, kind);
}

bool bzs_member_collect_work(struct bzs_member *member, enum bzs_work kind) {
    if (member->work_states[kind] != BZS_WORK_DONE)
        return false;
    member->work_states[kind] = BZS_WORK_IDLE;
    return true;
}

bool bzs_member_size_chunk(struct bzs_member *member, struct bzs_fifo *chunk, uint64_t size) {
    size_t wanted = size < member->setup.chunk_bytes ? (size_t)size : member->setup.chunk_bytes;
    chunk->size = 0;
    if (!bzs_member_check(member, "allocating a buffer", bzs_fifo_reserve(member->setup.env, chunk, wanted)))
        return false;
    chunk->size = wanted;
    return true;
}

void bzs_member_read_clock(struct bzs_member *member) {
    const blitzdb_env *env = member->setup.env;
    member->now_ms = (int64_t)(env->monotonic_ns(env->user) / 1000000);
}

uint64_t bzs_member_random(struct bzs_member *member) {
    const blitzdb_env *env = member->setup.env;
    uint64_t number = 0;
    (void)bzs_member_check(member, "generating a random number",
                           env->random(env->user, &number, sizeof(number)));
    return number | 1;
}

void bzs_member_say(struct bzs_member *member, bool is_warning, const char *format, ...) {
    char text[TEXT_SIZE];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    member->setup.host->say(member->setup.user, is_warning, text);
}

bool bzs_member_may_warn(struct bzs_member *member) {
    if (member->now_ms < member->next_warning_ms)
        return false;
    member->next_warning_ms = member->now_ms + WARNING_INTERVAL_MS;
    return true;
}

bool bzs_member_fail(struct bzs_member *member, const char *doing, const char *why) {
    if (!member->has_failed)
        bzs_member_say(member, true, "%s: %s", doing, why);
    member->has_failed = true;
    return false;
}

bool bzs_member_check(struct bzs_member *member, const char *doing, int error) {
    if (error == 0)
        return true;
    char why[TEXT_SIZE / 2];
    snprintf(why, sizeof(why),
             "a file is damaged. If the group has a leader, remove %s and restart to copy the data",
             member->setup.dir);
    return bzs_member_fail(member, doing, error == EBADMSG ? why : strerror(error));
}

struct bzs_raft_entry bzs_member_entry(const struct bzs_member *member, uint64_t index) {
    const struct bzs_raft_snapshot_metadata *metadata = &member->snapshot.metadata;
    if (index >= bzs_raft_log_first_index(member->log) && index <= bzs_raft_log_last_index(member->log))
        return bzs_raft_log_entry(member->log, index);
    return index == metadata->index
               ? (struct bzs_raft_entry){.term = metadata->term, .position = metadata->position}
               : (struct bzs_raft_entry){0};
}

bool bzs_member_is_inside_frame(const struct bzs_member *member, uint64_t index) {
    while (index > member->snapshot.metadata.index &&
           bzs_member_entry(member, index).kind == BZS_ENTRY_CONFIGURATION)
        index--;
    return bzs_member_entry(member, index).kind == BZS_ENTRY_PART;
}

uint64_t bzs_member_bytes_between(const struct bzs_member *member, uint64_t first, uint64_t last) {
    return bzs_member_entry(member, last).position - bzs_member_entry(member, first).position +
           (last - first) * ENTRY_BYTES;
}

const struct raft_server *bzs_configuration_find(const struct raft_configuration *members, uint64_t id) {
    for (unsigned i = 0; i < members->n; i++)
        if (members->servers[i].id == id)
            return &members->servers[i];
    return NULL;
}

unsigned bzs_configuration_voters(const struct raft_configuration *members) {
    unsigned count = 0;
    for (unsigned i = 0; i < members->n; i++)
        count += members->servers[i].role == RAFT_VOTER;
    return count;
}

struct bzs_peer_state *bzs_member_peer(struct bzs_member *member, uint64_t id) {
    for (unsigned i = 0; i < BZS_MEMBERS_MAX; i++)
        if (member->peers[i].id == id)
            return &member->peers[i];
    struct bzs_peer_state *unused = member->peers;
    while (unused->id != 0 && bzs_configuration_find(bzs_member_configuration(member), unused->id) != NULL)
        unused++;
    *unused = (struct bzs_peer_state){.id = id, .heard_ms = member->now_ms, .progress_ms = member->now_ms};
    return unused;
}

int64_t bzs_member_quorum_value(struct bzs_member *member, bzs_peer_value_fn *value_of) {
    const struct raft_configuration *members = bzs_member_configuration(member);
    int64_t values[BZS_MEMBERS_MAX] = {0}; /* The array is sorted with the highest first. */
    unsigned count = 0;
    for (const struct raft_server *server = members->servers; server < members->servers + members->n;
         server++) {
        if (server->role != RAFT_VOTER)
            continue;
        const int64_t value = server->id == bzs_member_id(member)
                                  ? INT64_MAX
                                  : value_of(member, bzs_member_peer(member, server->id));
        unsigned at = count++;
        for (; at > 0 && values[at - 1] < value; at--)
            values[at] = values[at - 1];
        values[at] = value;
    }
    return values[count / 2];
}

uint64_t bzs_member_match_index(const struct bzs_member *member, uint64_t id) {
    raft_index index;
    return raft_match_index(&member->raft, id, &index) == 0 ? index : 0;
}

int64_t bzs_member_echoed_ms(const struct bzs_member *member, const struct bzs_raft_message *message) {
    uint64_t then_ms = message->echo_ms - member->origin_ms;
    return message->echo_ms != 0 && then_ms <= (uint64_t)member->now_ms ? (int64_t)then_ms : 0;
}

void bzs_member_forward(struct bzs_member *member, const char *address,
                        const struct bzs_raft_message *message) {
    assert(message->body.size <= BZS_ENTRY_SIZE_MAX);
    char header[BZS_RAFT_HEADER_SIZE_MAX];
    const struct bzs_member_host *host = member->setup.host;
    if (bzs_member_is_healthy(member))
        (message->kind == BZS_RAFT_PING ? host->send_ping : host->send)(
            member->setup.user, address, bzs_raft_message_encode_header(message, header), message->body);
}

void bzs_member_send(struct bzs_member *member, const char *address, struct bzs_raft_message message) {
    struct bzs_hard_state hard_state = bzs_raft_log_hard_state(member->log);
    message.group_id = hard_state.group_id;
    message.from = hard_state.id;
    message.flags |=
        BZS_RAFT_UPGRADED | (bzs_raft_log_is_format_upgraded(member->log) ? BZS_RAFT_FORMAT_UPGRADED : 0);
    message.term = hard_state.term;
    message.timestamp_ms = member->origin_ms + (uint64_t)member->now_ms;
    message.address = member->setup.address;
    bzs_member_forward(member, address, &message);
}
