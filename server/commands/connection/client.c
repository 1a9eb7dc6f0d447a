/**
 * @file
 * @brief Declares CLIENT and MONITOR, and handles the subcommands about the caller's own connection.
 */
#include "commands/connection/client_handlers.h"

#include "pubsub/peer.h"
#include "session/dispatch/modes.h"
#include "session/dispatch/monitor.h"
#include "session/session.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"

bool bzs_name_is_valid(struct bzs_slice name) {
    for (size_t i = 0; i < name.size; i++)
        if (name.data[i] < '!' || name.data[i] > '~')
            return false;
    return true;
}

bool bzs_arg_set_name(struct bzs_call *call, struct bzs_slice name) {
    if (!bzs_name_is_valid(name)) {
        bzs_reply_error(call->reply, BZS_BAD_NAME);
        return false;
    }
    if (!bzs_session_set_text(call->session, &call->session->name, name)) {
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
        return false;
    }
    return true;
}

static void run_client_id(struct bzs_call *call) {
    bzs_reply_integer(call->reply, (int64_t)call->session->id);
}

static void run_client_getname(struct bzs_call *call) {
    if (call->session->name == NULL)
        bzs_reply_null(call->reply);
    else
        bzs_reply_text(call->reply, call->session->name);
}

static void run_client_setname(struct bzs_call *call) {
    if (bzs_arg_set_name(call, call->argv[2]))
        bzs_reply_simple(call->reply, "OK");
}

static void run_client_setinfo(struct bzs_call *call) {
    struct bzs_slice option = call->argv[2];
    bool is_name = bzs_arg_is(option, "lib-name");
    if (!is_name && !bzs_arg_is(option, "lib-ver")) {
        bzs_reply_error(call->reply, "ERR Unrecognized option '%.*s'", bzs_shown_size(option), option.data);
        return;
    }
    if (!bzs_name_is_valid(call->argv[3])) {
        bzs_reply_error(call->reply, "ERR %s cannot contain spaces, newlines or special characters.",
                        is_name ? "lib-name" : "lib-ver");
        return;
    }
    char **text = is_name ? &call->session->library_name : &call->session->library_version;
    if (bzs_session_set_text(call->session, text, call->argv[3]))
        bzs_reply_simple(call->reply, "OK");
    else
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
}

static const char *const durability_words[] = {
    [BZS_DURABILITY_DEFAULT] = "default",
    [BZS_DURABILITY_ALWAYS] = "always",
    [BZS_DURABILITY_EVERYSEC] = "everysec",
    [BZS_DURABILITY_NO] = "no",
};

static void set_durability(struct bzs_call *call, enum bzs_durability durability) {
    bool promises = durability == BZS_DURABILITY_ALWAYS || durability == BZS_DURABILITY_EVERYSEC;
    if (promises && !call->server->logs_writes) {
        bzs_reply_error(call->reply, "ERR this server has no log that could be synced: it needs 'dir', and "
                                     "'appendonly' must not be 'no'");
        return;
    }
    bzs_session_set_durability(call->session, durability);
    bzs_reply_simple(call->reply, "OK");
}

/**
 * Runs CLIENT DURABILITY, which Redis does not have. It returns or sets when the writes of this connection
 * are synced to disk.
 */
static void run_client_durability(struct bzs_call *call) {
    if (call->argc == 2) {
        bzs_reply_text(call->reply, durability_words[call->session->durability]);
        return;
    }
    for (unsigned i = 0; call->argc == 3 && i < sizeof(durability_words) / sizeof(*durability_words); i++) {
        if (bzs_arg_is(call->argv[2], durability_words[i])) {
            set_durability(call, (enum bzs_durability)i);
            return;
        }
    }
    if (call->argc == 3)
        bzs_reply_error(call->reply, "ERR durability must be one of always, everysec, no, default");
    else
        bzs_reply_syntax_error(call);
}

/** Parses ON or OFF in argument 2. Returns false after an error reply. */
static bool read_switch(struct bzs_call *call, bool *on_out) {
    *on_out = bzs_arg_is(call->argv[2], "on");
    bool known = *on_out || bzs_arg_is(call->argv[2], "off");
    if (!known)
        bzs_reply_syntax_error(call);
    return known;
}

/**
 * Runs CLIENT NO-EVICT. The server never evicts clients, so the flag only appears in CLIENT LIST. The command
 * exists because client libraries send it.
 */
static void run_client_no_evict(struct bzs_call *call) {
    bool on;
    if (read_switch(call, &on)) {
        bzs_session_set_mode(call->session, BZS_MODE_NO_EVICT, on);
        bzs_reply_simple(call->reply, "OK");
    }
}

/**
 * Runs CLIENT NO-TOUCH, which only records the flag. Reads still mark keys as recently used. That mark is a
 * single bit, and affects only which keys are evicted.
 */
static void run_client_no_touch(struct bzs_call *call) {
    bool on;
    if (read_switch(call, &on)) {
        bzs_session_set_mode(call->session, BZS_MODE_NO_TOUCH, on);
        bzs_reply_simple(call->reply, "OK");
    }
}

/** Runs CLIENT REPLY. bzs_modes_conclude() later discards the replies that are muted. */
static void run_client_reply(struct bzs_call *call) {
    struct bzs_session *session = call->session;
    if (bzs_arg_is(call->argv[2], "on")) {
        bzs_session_set_mode(session, BZS_MODE_REPLY_OFF | BZS_MODE_REPLY_SKIP, false);
        bzs_reply_simple(call->reply, "OK");
    } else if (bzs_arg_is(call->argv[2], "off")) {
        bzs_session_set_mode(session, BZS_MODE_REPLY_OFF, true);
    } else if (bzs_arg_is(call->argv[2], "skip")) {
        bzs_session_set_mode(session, BZS_MODE_REPLY_SKIP_NEXT, (session->modes & BZS_MODE_REPLY_OFF) == 0);
    } else {
        bzs_reply_syntax_error(call);
    }
}

static void run_monitor(struct bzs_call *call) {
    struct bzs_peer *peer = call->session->in_exec ? NULL : bzs_session_peer(call->session);
    if (call->session->in_exec) {
        bzs_reply_error(call->reply, "ERR MONITOR isn't allowed for DENY BLOCKING client");
    } else if (peer == NULL || !bzs_hub_add_monitor(&call->server->hub, peer)) {
        bzs_reply_status(call, BLITZDB_NO_MEMORY);
    } else {
        bzs_session_set_mode(call->session, BZS_MODE_MONITOR, true);
        bzs_reply_simple(call->reply, "OK");
    }
}

static void run_client_help(struct bzs_call *call) {
    static const char *const lines[] = {
        "CACHING (YES|NO)",
        "    Choose whether the next command's keys are tracked.",
        "DURABILITY [ALWAYS|EVERYSEC|NO|DEFAULT]",
        "    Show or set when the writes of this connection become durable.",
        "GETNAME",
        "    The name of this connection.",
        "GETREDIR",
        "    Show which connection receives the invalidations of this one.",
        "ID",
        "    The number of this connection.",
        "INFO",
        "    The line of CLIENT LIST for this connection.",
        "KILL <ip:port>",
        "    Close the connection from this address.",
        "KILL <filter> <value> [<filter> <value> ...]",
        "    Close the connections that pass all filters: ID, TYPE, USER,",
        "    ADDR, LADDR, MAXAGE. SKIPME (YES|NO) says whether to spare this connection.",
        "LIST [TYPE (NORMAL|MASTER|REPLICA|PUBSUB) | ID <id> [<id> ...]]",
        "    One line per connection.",
        "NO-EVICT (ON|OFF)",
        "    Accepted for compatibility.",
        "NO-TOUCH (ON|OFF)",
        "    Accepted for compatibility.",
        "PAUSE <milliseconds> [WRITE|ALL]",
        "    Hold back all commands, or only writes.",
        "REPLY (ON|OFF|SKIP)",
        "    Choose whether the commands of this connection get replies.",
        "SETINFO (LIB-NAME|LIB-VER) <text>",
        "    Record which client library this connection uses.",
        "SETNAME <name>",
        "    Give this connection a name.",
        "TRACKING (ON|OFF) [REDIRECT <id>] [BCAST] [PREFIX <prefix> ...]",
        "         [OPTIN] [OPTOUT] [NOLOOP]",
        "    Receive invalidations when keys that were read change.",
        "TRACKINGINFO",
        "    Show the tracking settings of this connection.",
        "UNBLOCK <id> [TIMEOUT|ERROR]",
        "    End the wait of a connection.",
        "UNPAUSE",
        "    End a pause.",
        NULL};
    bzs_reply_help(call, lines);
}

enum { SESSION = BZS_NOSCRIPT | BZS_LOADING | BZS_STALE };

static const struct bzs_command client_commands[] = {
    {.name = "client|caching",
     .handler = bzs_run_client_caching,
     .arity = 3,
     .flags = SESSION,
     .since = "6.0.0",
     .summary = "Chooses whether the next command's keys are tracked.",
     .arguments = "mode(yes=YES no=NO)"},
    {.name = "client|durability",
     .handler = run_client_durability,
     .arity = -2,
     .flags = SESSION,
     .since = "0.1.0",
     .summary = "Returns or sets when the writes of the connection become durable.",
     .arguments = "?durability(always=ALWAYS everysec=EVERYSEC no=NO default=DEFAULT)"},
    {.name = "client|getname",
     .handler = run_client_getname,
     .arity = 2,
     .flags = SESSION,
     .traits = BZS_ON_SENTINEL_PORT,
     .since = "2.6.9",
     .summary = "Returns the name of the connection."},
    {.name = "client|getredir",
     .handler = bzs_run_client_getredir,
     .arity = 2,
     .flags = SESSION,
     .since = "6.0.0",
     .summary = "Returns which connection receives the invalidations of this one."},
    {.name = "client|help",
     .handler = run_client_help,
     .arity = 2,
     .flags = BZS_LOADING | BZS_STALE,
     .since = "5.0.0",
     .summary = "Explains the subcommands."},
    {.name = "client|id",
     .handler = run_client_id,
     .arity = 2,
     .flags = SESSION,
     .traits = BZS_NEEDS_LEADERS_SESSION | BZS_ON_SENTINEL_PORT,
     .since = "5.0.0",
     .summary = "Returns the number of the connection."},
    {.name = "client|info",
     .handler = bzs_run_client_info,
     .arity = 2,
     .flags = SESSION,
     .since = "6.2.0",
     .summary = "Describes the connection.",
     .tips = "nondeterministic_output"},
    {.name = "client|kill",
     .handler = bzs_run_client_kill,
     .arity = -3,
     .flags = SESSION | BZS_ADMIN,
     .traits = BZS_KILLS_CLIENTS | BZS_ADMINISTERS,
     .since = "2.4.0",
     .summary = "Closes connections.",
     .complexity = "O(N) for N connections",
     .arguments = "filter(ip:port:string!2.8.12 *new-format(?client-id:integer=ID@2.8.12 "
                  "?normal_master_slave_pubsub=TYPE@2.8.12(normal=NORMAL master=MASTER@3.2.0 slave=SLAVE "
                  "replica=REPLICA@5.0.0 pubsub=PUBSUB) ?username:string=USER ?ip:port:string=ADDR "
                  "?ip:port:string=LADDR@6.2.0 ?yes/no:string=SKIPME ?maxage:integer=MAXAGE@7.4.0))",
     .history = "2.8.12 filters as options|2.8.12 ID|3.2.0 TYPE master|5.0.0 TYPE replica, beside "
                "slave|6.2.0 LADDR|7.4.0 MAXAGE"},
    {.name = "client|list",
     .handler = bzs_run_client_list,
     .arity = -2,
     .flags = SESSION | BZS_ADMIN,
     .since = "2.4.0",
     .summary = "Describes all connections.",
     .complexity = "O(N) for N connections",
     .arguments = "?normal_master_replica_pubsub=TYPE@5.0.0(normal=NORMAL master=MASTER replica=REPLICA "
                  "pubsub=PUBSUB) ?id=ID@6.2.0{*client-id:integer}",
     .history = "2.8.12 field id|5.0.0 TYPE|6.0.0 field user|6.2.0 fields argv-mem, tot-mem, laddr and "
                "redir, and ID|7.0.0 fields resp, multi-mem, rbs and rbp|7.0.3 field ssub|7.2.0 fields "
                "lib-name and lib-ver|7.4.0 field watch",
     .tips = "nondeterministic_output"},
    {.name = "client|no-evict",
     .handler = run_client_no_evict,
     .arity = 3,
     .flags = SESSION | BZS_ADMIN,
     .since = "7.0.0",
     .summary = "Is accepted for compatibility. The server never evicts clients.",
     .arguments = "enabled(on=ON off=OFF)"},
    {.name = "client|no-touch",
     .handler = run_client_no_touch,
     .arity = 3,
     .flags = SESSION,
     .since = "7.2.0",
     .summary = "Is accepted for compatibility. Reads still mark keys as recently used.",
     .arguments = "enabled(on=ON off=OFF)"},
    {.name = "client|pause",
     .handler = bzs_run_client_pause,
     .arity = -3,
     .flags = SESSION | BZS_ADMIN,
     .traits = BZS_ADMINISTERS,
     .since = "2.9.50",
     .summary = "Holds back all commands, or only writes, for some time.",
     .arguments = "timeout:integer ?mode@6.2.0(write=WRITE all=ALL)",
     .history = "6.2.0 WRITE, beside ALL"},
    {.name = "client|reply",
     .handler = run_client_reply,
     .arity = 3,
     .flags = SESSION | BZS_NO_MULTI,
     .since = "3.2.0",
     .summary = "Chooses whether the commands of the connection get replies.",
     .arguments = "on_off_skip(on=ON off=OFF skip=SKIP)"},
    {.name = "client|setinfo",
     .handler = run_client_setinfo,
     .arity = 4,
     .flags = SESSION,
     .traits = BZS_ON_SENTINEL_PORT,
     .since = "7.2.0",
     .summary = "Records the name or version of the client library.",
     .arguments = "attr(libname:string=LIB-NAME libver:string=LIB-VER)"},
    {.name = "client|setname",
     .handler = run_client_setname,
     .arity = 3,
     .flags = SESSION,
     .traits = BZS_ON_SENTINEL_PORT,
     .since = "2.6.9",
     .summary = "Names the connection.",
     .arguments = "connection-name"},
    {.name = "client|tracking",
     .handler = bzs_run_client_tracking,
     .arity = -3,
     .flags = SESSION,
     .traits = BZS_NEEDS_LEADERS_SESSION,
     .since = "6.0.0",
     .summary = "Turns invalidation messages for client-side caching on or off.",
     .arguments = "status(on=ON off=OFF) ?client-id:integer=REDIRECT ?*+prefix:string=PREFIX ?bcast=BCAST "
                  "?optin=OPTIN ?optout=OPTOUT ?noloop=NOLOOP"},
    {.name = "client|trackinginfo",
     .handler = bzs_run_client_trackinginfo,
     .arity = 2,
     .flags = SESSION,
     .since = "6.2.0",
     .summary = "Returns the tracking settings of the connection."},
    {.name = "client|unblock",
     .handler = bzs_run_client_unblock,
     .arity = -3,
     .flags = SESSION | BZS_ADMIN,
     .traits = BZS_NEEDS_LEADERS_SESSION | BZS_ADMINISTERS,
     .since = "5.0.0",
     .summary = "Ends the wait of a connection.",
     .complexity = "O(N) for N connections",
     .arguments = "client-id:integer ?timeout_error(timeout=TIMEOUT error=ERROR)"},
    {.name = "client|unpause",
     .handler = bzs_run_client_unpause,
     .arity = 2,
     .flags = SESSION | BZS_ADMIN,
     .since = "6.2.0",
     .summary = "Ends a pause.",
     .complexity = "O(N) for N paused connections"},
    {.name = NULL},
};

const struct bzs_command bzs_commands_client[] = {
    {.name = "client",
     .arity = -2,
     .traits = BZS_KEEPS_CACHING,
     .subcommands = client_commands,
     .family = BZS_FAMILY_CONNECTION,
     .since = "2.4.0",
     .summary = "Groups the commands about connections."},
    {.name = "monitor",
     .handler = run_monitor,
     .arity = 1,
     .flags = SESSION | BZS_ADMIN,
     .traits = BZS_FOLLOWS_SESSION,
     .family = BZS_FAMILY_SERVER,
     .since = "1.0.0",
     .summary = "Shows every command that runs."},
    {.name = NULL},
};
