/**
 * @file
 * @brief CLIENT TRACKING, CACHING, TRACKINGINFO and GETREDIR; see tracking.h.
 */
#include <string.h>

#include "commands/connection/client_handlers.h"
#include "pubsub/peer.h"
#include "pubsub/topics.h"
#include "pubsub/tracking.h"
#include "session/dispatch/modes.h"
#include "session/session.h"
#include "session/shared/shared.h"

/** What CLIENT TRACKING ON was given. */
struct options {
    unsigned flags;
    uint64_t redirect;              /* 0: nobody */
    struct bzs_peer *redirect_peer; /* held */
    size_t prefixes;
};

/** Looks for a client by its number, and holds its peer. */
struct search {
    bool is_found;
    struct bzs_peer *peer; /* NULL if found: no memory */
};

static void hold_peer(void *user, struct bzs_session *session) {
    struct search *search = user;
    search->is_found = true;
    search->peer = bzs_session_peer(session);
    if (search->peer != NULL)
        bzs_peer_hold(search->peer);
}

static bool read_redirect(struct bzs_call *call, size_t index, struct options *options) {
    int64_t id;
    if (options->redirect != 0) {
        bzs_reply_error(call->reply, "ERR A client can only redirect to a single other client");
        return false;
    }
    if (!bzs_arg_integer(call, index, &id))
        return false;
    struct search search = {.is_found = false};
    if (id > 0)
        bzs_sessions_with_id(call->server, (uint64_t)id, hold_peer, &search);
    options->redirect = (uint64_t)id;
    options->redirect_peer = search.peer;
    if (!search.is_found)
        bzs_reply_error(call->reply, "ERR The client ID you want redirect to does not exist");
    else if (search.peer == NULL)
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    return search.peer != NULL;
}

/** Reads what stands behind ON; false: the error reply has been written. */
static bool read_options(struct bzs_call *call, struct options *options) {
    static const struct {
        const char *word;
        unsigned flag;
    } words[] = {{"bcast", BZS_TRACKING_BCAST},
                 {"optin", BZS_TRACKING_OPTIN},
                 {"optout", BZS_TRACKING_OPTOUT},
                 {"noloop", BZS_TRACKING_NOLOOP}};
    for (size_t i = 3; i < call->argc; i++) {
        unsigned flag = 0;
        bool has_value = i + 1 < call->argc;
        for (size_t k = 0; k < sizeof(words) / sizeof(words[0]); k++)
            if (bzs_arg_is(call->argv[i], words[k].word))
                flag = words[k].flag;
        if (has_value && bzs_arg_is(call->argv[i], "redirect")) {
            if (!read_redirect(call, ++i, options))
                return false;
        } else if (has_value && bzs_arg_is(call->argv[i], "prefix")) {
            options->prefixes++;
            i++;
        } else if (flag == 0) {
            bzs_reply_syntax_error(call);
            return false;
        }
        options->flags |= flag;
    }
    return true;
}

/** What forbids these options, also with what is in force; NULL: nothing. */
static const char *find_conflict(const struct options *options, unsigned present) {
    const unsigned opts = BZS_TRACKING_OPTIN | BZS_TRACKING_OPTOUT;
    unsigned flags = options->flags;
    bool is_on = (present & BZS_TRACKING_ON) != 0;
    if (options->prefixes > 0 && (flags & BZS_TRACKING_BCAST) == 0)
        return "PREFIX option requires BCAST mode to be enabled";
    if (is_on && ((flags ^ present) & BZS_TRACKING_BCAST) != 0)
        return "You can't switch BCAST mode on/off before disabling tracking for this client, and then "
               "re-enabling it with a different mode.";
    if ((flags & BZS_TRACKING_BCAST) != 0 && (flags & opts) != 0)
        return "OPTIN and OPTOUT are not compatible with BCAST";
    if ((flags & opts) == opts)
        return "You can't specify both OPTIN mode and OPTOUT mode";
    if (((flags & BZS_TRACKING_OPTIN) != 0 && (present & BZS_TRACKING_OPTOUT) != 0) ||
        ((flags & BZS_TRACKING_OPTOUT) != 0 && (present & BZS_TRACKING_OPTIN) != 0))
        return "You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, and then "
               "re-enabling it with a different mode.";
    return NULL;
}

/** One is the begin of the other. */
static bool overlaps(struct bzs_slice a, struct bzs_slice b) {
    size_t size = a.size < b.size ? a.size : b.size;
    return size == 0 || memcmp(a.data, b.data, size) == 0;
}

/** A prefix that is to be new, and the first it overlaps with. */
struct overlap {
    struct bzs_slice prefix, other;
    bool found;
};

static void compare_prefix(void *user, struct bzs_slice name) {
    struct overlap *overlap = user;
    if (!overlap->found && overlaps(overlap->prefix, name)) {
        overlap->other = name;
        overlap->found = true;
    }
}

/** Finds the next prefix that is given and moves behind it; false: there is none any more. */
static bool next_prefix(const struct bzs_call *call, size_t *argument, struct bzs_slice *prefix_out) {
    while (*argument + 1 < call->argc) {
        struct bzs_slice option = call->argv[(*argument)++];
        bool is_prefix = bzs_arg_is(option, "prefix");
        if (is_prefix)
            *prefix_out = call->argv[*argument];
        if (is_prefix || bzs_arg_is(option, "redirect"))
            ++*argument;
        if (is_prefix)
            return true;
    }
    return false;
}

/** Checks every prefix against those in force and those that are given with it. */
static bool prefixes_fit(struct bzs_call *call, const struct bzs_peer *peer) {
    struct overlap overlap = {.found = false};
    for (size_t i = 3; next_prefix(call, &i, &overlap.prefix);) {
        bzs_topics_of(&peer->subscriptions[BZS_SUBSCRIPTION_PREFIX], compare_prefix, &overlap);
        const char *kind = overlap.found ? "an existing" : "another provided";
        struct bzs_slice given;
        for (size_t k = i; next_prefix(call, &k, &given);)
            compare_prefix(&overlap, given);
        if (overlap.found) {
            bzs_reply_error(call->reply,
                            "ERR Prefix '%.*s' overlaps with %s prefix '%.*s'. Prefixes for a single client "
                            "must not overlap.",
                            bzs_shown_size(overlap.prefix), overlap.prefix.data, kind,
                            bzs_shown_size(overlap.other), overlap.other.data);
            return false;
        }
    }
    return true;
}

static bool add_prefixes(struct bzs_call *call, struct bzs_peer *peer, const struct options *options) {
    struct bzs_slice prefix;
    bool added = true;
    if ((options->flags & BZS_TRACKING_BCAST) == 0)
        return true;
    if (options->prefixes == 0) /* all keys, beside the prefixes that are in force */
        return bzs_tracking_add_prefix(&call->server->hub, peer, (struct bzs_slice){"", 0});
    for (size_t i = 3; added && next_prefix(call, &i, &prefix);)
        added = bzs_tracking_add_prefix(&call->server->hub, peer, prefix);
    return added;
}

/** Turns tracking on with options that were read. */
static void turn_on(struct bzs_call *call, struct bzs_peer *peer, const struct options *options) {
    unsigned present = peer != NULL ? atomic_load(&peer->tracking) : 0;
    const char *conflict = find_conflict(options, present);
    if (conflict != NULL) {
        bzs_reply_error(call->reply, "ERR %s", conflict);
    } else if ((options->flags & BZS_TRACKING_BCAST) != 0 && bzs_server_follows(call->server)) {
        bzs_reply_error(call->reply, "ERR client-side caching is available only on the leader of a group");
    } else if (peer == NULL) {
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    } else if (prefixes_fit(call, peer)) {
        if (add_prefixes(call, peer, options) &&
            bzs_tracking_start(&call->server->hub, peer, options->flags, options->redirect_peer))
            bzs_reply_simple(call->reply, "OK");
        else
            bzs_reply_status(call, BLITZDB_NO_MEMORY);
    }
}

void bzs_run_client_tracking(struct bzs_call *call) {
    struct options options = {.flags = 0};
    struct bzs_peer *peer = bzs_session_peer(call->session);
    bool parsed = read_options(call, &options);
    if (parsed && bzs_arg_is(call->argv[2], "on") && call->server->is_embedded) {
        bzs_reply_error(call->reply,
                        "ERR client-side caching is refused: the program that this server runs in changes "
                        "keys without sending invalidations, so a cache would go stale");
    } else if (parsed && bzs_arg_is(call->argv[2], "on")) {
        turn_on(call, peer, &options);
    } else if (parsed && bzs_arg_is(call->argv[2], "off")) {
        if (peer != NULL)
            bzs_tracking_stop(&call->server->hub, peer);
        bzs_session_set_mode(call->session, BZS_MODE_CACHING, false);
        bzs_reply_simple(call->reply, "OK");
    } else if (parsed) {
        bzs_reply_syntax_error(call);
    }
    bzs_peer_release(options.redirect_peer);
}

static unsigned tracking_of(const struct bzs_call *call) {
    struct bzs_peer *peer = atomic_load_explicit(&call->session->peer, memory_order_acquire);
    return peer != NULL ? atomic_load(&peer->tracking) : 0;
}

void bzs_run_client_caching(struct bzs_call *call) {
    unsigned flags = tracking_of(call);
    bool yes = bzs_arg_is(call->argv[2], "yes");
    bool no = bzs_arg_is(call->argv[2], "no");
    if ((flags & BZS_TRACKING_ON) == 0) {
        bzs_reply_error(call->reply,
                        "ERR CLIENT CACHING can be called only when the client is in tracking mode "
                        "with OPTIN or OPTOUT mode enabled");
    } else if (yes && (flags & BZS_TRACKING_OPTIN) == 0) {
        bzs_reply_error(call->reply,
                        "ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.");
    } else if (no && (flags & BZS_TRACKING_OPTOUT) == 0) {
        bzs_reply_error(call->reply,
                        "ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.");
    } else if (!yes && !no) {
        bzs_reply_syntax_error(call);
    } else {
        bzs_session_set_mode(call->session, BZS_MODE_CACHING, true);
        bzs_reply_simple(call->reply, "OK");
    }
}

static int64_t redirect_of(const struct bzs_call *call) {
    return bzs_peer_redirection_id(atomic_load_explicit(&call->session->peer, memory_order_acquire));
}

void bzs_run_client_getredir(struct bzs_call *call) {
    bzs_reply_integer(call->reply, redirect_of(call));
}

static void reply_prefix(void *user, struct bzs_slice name) {
    bzs_reply_bulk(user, name.data, name.size);
}

static void count_prefix(void *user, struct bzs_slice name) {
    (void)name;
    ++*(size_t *)user;
}

static void reply_flags(struct bzs_call *call, unsigned flags) {
    bool caching = (call->session->modes & BZS_MODE_CACHING) != 0;
    bool optin = (flags & BZS_TRACKING_OPTIN) != 0;
    bool optout = (flags & BZS_TRACKING_OPTOUT) != 0;
    const struct {
        bool is_set;
        const char *name;
    } names[] = {{(flags & BZS_TRACKING_ON) == 0, "off"},
                 {(flags & BZS_TRACKING_ON) != 0, "on"},
                 {(flags & BZS_TRACKING_BCAST) != 0, "bcast"},
                 {optin, "optin"},
                 {optin && caching, "caching-yes"},
                 {optout, "optout"},
                 {optout && caching, "caching-no"},
                 {(flags & BZS_TRACKING_NOLOOP) != 0, "noloop"},
                 {(flags & BZS_TRACKING_BROKEN) != 0, "broken_redirect"}};
    size_t count = 0;
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        count += names[i].is_set;
    bzs_reply_set(call->reply, count);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (names[i].is_set)
            bzs_reply_text(call->reply, names[i].name);
}

void bzs_run_client_trackinginfo(struct bzs_call *call) {
    struct bzs_peer *peer = atomic_load_explicit(&call->session->peer, memory_order_acquire);
    size_t prefixes = 0;
    if (peer != NULL)
        bzs_topics_of(&peer->subscriptions[BZS_SUBSCRIPTION_PREFIX], count_prefix, &prefixes);
    bzs_reply_map(call->reply, 3);
    bzs_reply_text(call->reply, "flags");
    reply_flags(call, tracking_of(call));
    bzs_reply_text(call->reply, "redirect");
    bzs_reply_integer(call->reply, redirect_of(call));
    bzs_reply_text(call->reply, "prefixes");
    bzs_reply_array(call->reply, prefixes);
    if (peer != NULL)
        bzs_topics_of(&peer->subscriptions[BZS_SUBSCRIPTION_PREFIX], reply_prefix, call->reply);
}
