#include "session/dispatch/sentinel_port.h"

#include "pubsub/peer.h"
#include "session/rights.h"

/* These limits bound the memory of a client that need not log in. Sentinel has about 40 channels. */
enum { SUBSCRIPTIONS_MAX = 64, CHANNEL_SIZE_MAX = 128 };

static bool subscribes_too_much(const struct bzs_call *call) {
    const struct bzs_peer *peer = call->session->peer;
    size_t count = call->argc - 1;
    if (call->command->channels == BZS_CHANNELS_NONE)
        return false;
    for (size_t i = 1; i < call->argc; i++)
        if (call->argv[i].size > CHANNEL_SIZE_MAX)
            return true;
    if (peer != NULL)
        count += peer->subscribed[BZS_SUBSCRIPTION_CHANNEL] + peer->subscribed[BZS_SUBSCRIPTION_PATTERN];
    return count > SUBSCRIPTIONS_MAX;
}

bool bzs_sentinel_port_admit(struct bzs_call *call) {
    struct bzs_session *session = call->session;
    const struct bzs_command *command = call->command;
    bool administers = (command->flags & BZS_ADMIN) != 0;
    bool needs_login =
        (command->flags & BZS_NOAUTH) == 0 && (administers || !bzs_sentinel_port_is_open(session));
    bzs_session_renew_user(session);
    if ((command->traits & BZS_ON_SENTINEL_PORT) == 0)
        bzs_reply_error(call->reply,
                        "ERR unknown command '%s' on the Sentinel port: use the port for clients",
                        command->name);
    else if (needs_login && !session->authenticated)
        bzs_reply_error(call->reply, "NOAUTH Authentication required.");
    else if (subscribes_too_much(call))
        bzs_reply_error(call->reply,
                        "ERR the Sentinel port allows %d subscriptions with names of up to %d bytes",
                        SUBSCRIPTIONS_MAX, CHANNEL_SIZE_MAX);
    else
        return !administers || !bzs_rights_refuse(session, call, BZS_FROM_CLIENT);
    return false;
}
