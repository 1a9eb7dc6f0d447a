#include "session/forwarding.h"

#include <stdlib.h>
#include <string.h>

#include "base/decimal.h"
#include "pubsub/peer.h"
#include "session/shared/group_events.h"
#include "session/shared/offloaded_scripts.h"
#include "session/shared/shared.h"
#include "session/status.h"
#include "session/suspend.h"

/** The session waits for its tunnel. The tunnel's code (net/tunnel_follower.h) wakes it or sets its deadline.
 */
static const struct bzs_suspend_reason for_tunnel = {.resumption = BZS_RESUME_DISPATCH,
                                                     .at_shutdown = BZS_SHUTDOWN_WAITS};

static void suspend(const struct bzs_call *call, int64_t until_ms) {
    bzs_session_suspend(call, (struct bzs_suspension){.reason = &for_tunnel, .until_ms = until_ms});
}

/** Returns the id in CLIENT KILL ID, or 0 for any other command. */
static uint64_t killed_id(const struct bzs_call *call) {
    int64_t id;
    bool is_by_id = (call->command->traits & BZS_KILLS_CLIENTS) != 0 && call->argc == 4 &&
                    bzs_slice_is(call->argv[2], "id");
    return is_by_id && bzs_parse_integer(call->argv[3], &id) && id > 0 ? (uint64_t)id : 0;
}

/** Returns true if the id is outside the range that this member has given to its own clients. */
static bool is_foreign_id(const struct bzs_server *server, uint64_t id) {
    return id != 0 && (id <= server->forwarding.first_client_id || id > server->next_client_id);
}

/**
 * Returns the argument of a CONFIG SET that names the setting for keyspace notifications, which the leader
 * publishes. Returns 0 unless the call names that setting exactly once.
 */
static size_t find_events_setting(const struct bzs_call *call) {
    size_t index = 0, count = 0;
    for (size_t i = 2; (call->command->traits & BZS_CHANGES_SETTINGS) != 0 && i + 1 < call->argc; i += 2)
        if (bzs_slice_is(call->argv[i], BZS_EVENTS_SETTING)) {
            index = i;
            count++;
        }
    return count == 1 && call->argc % 2 == 0 ? index : 0;
}

/**
 * Returns true for a command such as SCRIPT KILL while a READONLY client's script on this member has exceeded
 * `lua-time-limit`. Before that limit, the client probably means a script on the leader.
 */
static bool is_about_local_script(const struct bzs_call *call) {
    return call->command->family == BZS_FAMILY_SCRIPTING && (call->command->flags & BZS_ALLOW_BUSY) != 0 &&
           bzs_offloaded_scripts_have_overdue(call->server);
}

enum bzs_place bzs_forwarding_place_of(const struct bzs_call *call, bool uses_data, bool needs_leader) {
    const struct bzs_command *command = call->command;
    enum bzs_command_family family = command->family;
    if (needs_leader || (command->traits & BZS_NEEDS_LEADERS_SESSION) != 0 ||
        is_foreign_id(call->server, killed_id(call)))
        return BZS_PLACE_LEADER;
    if (find_events_setting(call) != 0) {
        if (!call->session->is_forwarded && !bzs_multi_is_open(call->session->multi))
            return BZS_PLACE_BOTH;
        /* The leader lets a forwarded client change no other setting. */
        return call->argc == 4 ? BZS_PLACE_LEADER : BZS_PLACE_MEMBER;
    }
    if ((command->traits & BZS_FOLLOWS_SESSION) != 0)
        return BZS_PLACE_SESSION;
    /* Commands with secret arguments, such as AUTH, run here so that no password travels to the leader. */
    if ((command->flags & BZS_ADMIN) != 0 || (command->traits & BZS_PRIVATE) != 0 ||
        is_about_local_script(call))
        return BZS_PLACE_MEMBER;
    if (uses_data || family == BZS_FAMILY_PUBSUB || family == BZS_FAMILY_SCRIPTING ||
        family == BZS_FAMILY_GENERIC)
        return BZS_PLACE_LEADER;
    return family == BZS_FAMILY_CONNECTION || family == BZS_FAMILY_TRANSACTIONS ? BZS_PLACE_SESSION
                                                                                : BZS_PLACE_MEMBER;
}

/**
 * Returns true for a subscription to `+switch-master`. Such a client is not forwarded, because its tunnel
 * would close just before that message is published.
 */
static bool awaits_failover(const struct bzs_call *call) {
    for (size_t i = 1; call->command->channels == BZS_CHANNEL_NAMES && i < call->argc; i++)
        if (bzs_slice_is(call->argv[i], "+switch-master"))
            return true;
    return false;
}

void bzs_forwarding_note_call(const struct bzs_call *call) {
    if ((call->command->traits & BZS_FINDS_LEADER) != 0 || awaits_failover(call))
        call->session->finds_leader = true;
}

bool bzs_forwarding_applies_to(const struct bzs_session *session) {
    return session->worker->server->config->group.forwards && session->worker->owner->forwarder != NULL &&
           !session->finds_leader && !session->accepts_lag && !session->has_tunnel &&
           !session->is_forwarded && (session->modes & BZS_MODE_MONITOR) == 0;
}

/** Returns true if the client gets pushes from this member, which cannot be mixed with the leader's output.
 */
static bool listens_here(const struct bzs_session *session) {
    const struct bzs_peer *peer = session->peer;
    return (session->modes & BZS_MODE_SUBSCRIBED) != 0 ||
           (peer != NULL && (peer->tracking & BZS_TRACKING_ON) != 0);
}

bool bzs_forwarding_open(struct bzs_call *call, const struct bzs_group_view *view) {
    struct bzs_session *session = call->session;
    enum bzs_forwarding_start start = BZS_FORWARDING_REFUSED;
    for (unsigned i = 0; i < view->count && !listens_here(session); i++)
        if (view->peers[i].id == view->leader_id)
            start = session->worker->owner->forwarder->open(session, view->peers[i].address, view->term);
    if (start != BZS_FORWARDING_REFUSED)
        suspend(call, start == BZS_FORWARDING_LATER ? session->worker->tick_ms + BZS_FORWARDING_RETRY_MS
                                                    : INT64_MAX);
    return start != BZS_FORWARDING_REFUSED;
}

bool bzs_forwarding_pass(struct bzs_call *call, enum bzs_place place) {
    struct bzs_session *session = call->session;
    const struct bzs_forwarder *forwarder = session->worker->owner->forwarder;
    enum bzs_forwarding_turn turn = place == BZS_PLACE_MEMBER || place == BZS_PLACE_BOTH
                                        ? forwarder->pause(session)
                                        : BZS_FORWARDING_SEND;
    if (turn == BZS_FORWARDING_RUN_HERE)
        return false;
    if (turn == BZS_FORWARDING_WAIT)
        suspend(call, INT64_MAX);
    else
        forwarder->send(call);
    if (call->command != NULL) {
        atomic_store_explicit(&session->command, call->command, memory_order_relaxed);
        bzs_command_wipe(call->command, call->argv, call->argc);
    }
    return true;
}

/** Runs a CONFIG SET without the setting at `index`. Returns true without a reply if it succeeds. */
static bool set_others(struct bzs_call *call, size_t index) {
    const uint64_t errors = call->reply->errors, output_begin = bzs_reply_stream_end(call->reply);
    struct bzs_call others = *call;
    struct bzs_slice *argv = malloc(call->argc * sizeof(*argv));
    if (argv == NULL) {
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
        return false;
    }
    others.argc -= 2;
    others.argv = memcpy(argv, call->argv, index * sizeof(*argv));
    memcpy(&argv[index], &call->argv[index + 2], (others.argc - index) * sizeof(*argv));
    call->command->handler(&others);
    free(argv);
    if (call->reply->errors != errors)
        return false;
    bzs_reply_truncate(call->reply, output_begin);
    return true;
}

/*
 * `notify-keyspace-events` is hidden from the command's handler, which would send it to the other members.
 * That message could reach the leader after a later change that went through a tunnel, and undo that change.
 */
bool bzs_forwarding_set_events(struct bzs_call *call) {
    const size_t index = find_events_setting(call);
    int64_t events;
    if (index == 0 || !bzs_group_events_parse(call->argv[index + 1], &events))
        return false;
    if (call->argc > 4 && !set_others(call, index))
        return true;
    const struct bzs_slice argv[] = {call->argv[0], call->argv[1], call->argv[index], call->argv[index + 1]};
    struct bzs_call forwarded = *call;
    forwarded.argv = argv;
    forwarded.argc = sizeof(argv) / sizeof(*argv);
    bzs_group_events_apply(call->server, events);
    call->session->worker->owner->forwarder->send(&forwarded);
    return true;
}

bool bzs_forwarding_forbids(const struct bzs_call *call) {
    if (!bzs_command_is_login(call->command))
        return (call->command->flags & BZS_ADMIN) != 0 && killed_id(call) == 0;
    /* Only the client's own member may check a password. HELLO contains a password only after AUTH. */
    bool has_password = (call->command->traits & BZS_PRIVATE_AFTER_AUTH) == 0;
    for (size_t i = 2; i < call->argc; i++)
        has_password |= bzs_slice_is(call->argv[i], "auth");
    return has_password;
}
