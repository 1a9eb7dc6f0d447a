/**
 * @file
 * @brief Decides which commands a follower forwards to the leader if `group-forward` is on.
 *
 * A client's first command that needs the leader opens a tunnel (net/forwarding.h), and the client then has a
 * second session on the leader. From then on the follower forwards all its commands, except those that are
 * about the member to which the client has connected. The leader refuses to be administered through a tunnel.
 */
#ifndef BLITZDB_SERVER_FORWARDING_H
#define BLITZDB_SERVER_FORWARDING_H

#include "session/call.h"

struct bzs_group_view;

/** The pause between two attempts to open a tunnel. */
enum { BZS_FORWARDING_RETRY_MS = 25 };

/** Says where a command runs if its client can be forwarded. The last two places need a tunnel. */
enum bzs_place {
    BZS_PLACE_MEMBER, /**< The command always runs on the member to which the client has connected. */
    /** The command runs on the leader if the client has a tunnel, but does not open one. */
    BZS_PLACE_SESSION,
    BZS_PLACE_LEADER,
    BZS_PLACE_BOTH, /**< The command runs as bzs_forwarding_set_events() describes. */
};

/** The result of the attempt to open a tunnel. */
enum bzs_forwarding_start {
    BZS_FORWARDING_OPENING, /**< The session must suspend. It is woken when the attempt has ended. */
    BZS_FORWARDING_LATER,   /**< The session should try again soon. */
    BZS_FORWARDING_REFUSED, /**< The command is routed as without `group-forward`. */
};

/** What to do with a command of ::BZS_PLACE_MEMBER from a client that has a tunnel. */
enum bzs_forwarding_turn {
    BZS_FORWARDING_RUN_HERE,
    BZS_FORWARDING_WAIT, /**< The session must suspend. It is woken when all earlier commands are answered. */
    BZS_FORWARDING_SEND, /**< The command belongs to a transaction on the leader. */
};

/** The functions through which a worker forwards clients to the leader. Its event loop provides them. */
struct bzs_forwarder {
    /** Tries to open a tunnel to the member with the address `leader`, which leads in `term`. */
    enum bzs_forwarding_start (*open)(struct bzs_session *session, const char *leader, uint64_t term);
    /** Sends a command through the session's tunnel. */
    void (*send)(const struct bzs_call *call);
    /** Pauses the session's tunnel, so that this member can write a reply. */
    enum bzs_forwarding_turn (*pause)(struct bzs_session *session);
};

/** Returns where a call with valid arity runs. `uses_data` is true if the call reads or writes data, and
 * `needs_leader` if only a leader can run it. */
enum bzs_place bzs_forwarding_place_of(const struct bzs_call *call, bool uses_data, bool needs_leader);

/** Notes if the call shows that its client finds the leader by itself, as a cluster client does. */
void bzs_forwarding_note_call(const struct bzs_call *call);

/** Returns true if this member forwards the client when it is not the leader. */
bool bzs_forwarding_applies_to(const struct bzs_session *session);

/**
 * Suspends the call until a tunnel to the leader in `view` is open. Returns false if that leader does not
 * accept the client.
 */
bool bzs_forwarding_open(struct bzs_call *call, const struct bzs_group_view *view);

/** Forwards or suspends a call of a client that has a tunnel. Returns false if the call must run here. */
bool bzs_forwarding_pass(struct bzs_call *call, enum bzs_place place);

/**
 * Runs a CONFIG SET that includes `notify-keyspace-events` for a client whose tunnel is paused. All settings
 * change on this member. `notify-keyspace-events` is also forwarded, so that the leader applies it before the
 * client gets its reply. Returns false, and does nothing, for any other call.
 */
bool bzs_forwarding_set_events(struct bzs_call *call);

/** On the leader: returns true if a forwarded client may not make this call of ::BZS_PLACE_MEMBER. */
bool bzs_forwarding_forbids(const struct bzs_call *call);

/** Returns true for AUTH and HELLO. */
static inline bool bzs_command_is_login(const struct bzs_command *command) {
    return (command->flags & BZS_NOAUTH) != 0 && (command->traits & BZS_PRIVATE) != 0;
}

#endif
