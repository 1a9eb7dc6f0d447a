/**
 * @file
 * @brief The declaration of a command, which is the only place where its properties are stated.
 *
 *     {.name = "getdel",
 *      .handler = run_getdel,
 *      .arity = 2,
 *      .flags = BZS_WRITE | BZS_FAST,
 *      .keys = {{BZS_RW | BZS_ACCESS | BZS_DELETE, .first = 1}},
 *      .family = BZS_FAMILY_STRING,
 *      .since = "6.2.0",
 *      .summary = "Gets the value of a key and deletes the key.",
 *      .arguments = "key:key"},
 *
 * A declaration is a row of a table in the file of its handler, and commands/families.h lists these tables.
 * The server never decides anything by a command's name, because the setting rename-command can change names,
 * and because another command may need the same treatment. COMMAND INFO, DOCS and GETKEYS, the categories of
 * ACL CAT, the keys that a transaction locks and the keys that client tracking records are all derived from
 * the declaration.
 */
#ifndef BLITZDB_SERVER_DECLARATION_H
#define BLITZDB_SERVER_DECLARATION_H

#include <stdbool.h>
#include <stddef.h>

#include "protocol/reply.h"

struct bzs_call;

/** Runs one command and writes its reply, unless it suspends the session. */
typedef void (*bzs_handler)(struct bzs_call *call);

/** The flags that COMMAND INFO shows, with their names in Redis. */
enum bzs_command_flags {
    BZS_WRITE = 1 << 0,              /**< "write": the reply waits for the WAL */
    BZS_READONLY = 1 << 1,           /**< "readonly" */
    BZS_DENYOOM = 1 << 2,            /**< "denyoom": may grow the data set */
    BZS_ADMIN = 1 << 3,              /**< "admin" */
    BZS_PUBSUB = 1 << 4,             /**< "pubsub" */
    BZS_NOSCRIPT = 1 << 5,           /**< "noscript" */
    BZS_BLOCKING = 1 << 6,           /**< "blocking": may wait for a key */
    BZS_LOADING = 1 << 7,            /**< "loading": allowed while the data is being loaded */
    BZS_STALE = 1 << 8,              /**< "stale" */
    BZS_FAST = 1 << 9,               /**< "fast" */
    BZS_NOAUTH = 1 << 10,            /**< "no_auth": allowed before AUTH */
    BZS_NO_ASYNC_LOADING = 1 << 11,  /**< "no_async_loading" */
    BZS_ALLOW_BUSY = 1 << 12,        /**< "allow_busy" */
    BZS_NO_MULTI = 1 << 13,          /**< "no_multi": not allowed in a transaction */
    BZS_SKIP_SLOWLOG = 1 << 14,      /**< "skip_slowlog": only the commands that it runs are logged */
    BZS_SKIP_MONITOR = 1 << 15,      /**< "skip_monitor": MONITOR shows only the commands that it runs */
    BZS_NO_MANDATORY_KEYS = 1 << 16, /**< "no_mandatory_keys": may be called without keys */
    BZS_MOVABLE_KEYS = 1 << 17,      /**< "movablekeys": derived from `keys`, and never declared */
};

/** Internal properties of a command, which clients do not see. */
enum bzs_command_traits {
    BZS_NOT_QUEUED = 1 << 0, /**< The command runs at once even after MULTI. */
    /** The command is EXEC. It runs the queued commands, so it must pass the checks that apply to them. */
    BZS_RUNS_QUEUE = 1 << 1,
    BZS_SELECTS = 1 << 2,   /**< Argument 1 is the keyspace for the commands after it. */
    BZS_MORE_KEYS = 1 << 3, /**< The command uses keys that `keys` does not describe, or another keyspace. */
    /**
     * The command only returns the value of the key that is its argument, like GET. Consecutive calls can
     * therefore run as one batch.
     */
    BZS_GETS = 1 << 4,
    /**
     * The command is so cheap, whatever its arguments, that consecutive calls share one measurement of their
     * duration. Most fast commands get this trait automatically. It is declared only for commands that lack
     * the flag "fast" in Redis.
     */
    BZS_QUICK = 1 << 5,
    /** Other clients see the command's effect, so CLIENT PAUSE WRITE postpones it like a write. */
    BZS_PUBLISHES = 1 << 6,
    /** The command's replies are push messages, which CLIENT REPLY does not suppress. */
    BZS_PUSHES = 1 << 7,
    /**
     * A subscribed RESP2 client may run the command. Such a client may run only a few commands, because it
     * cannot tell replies from push messages.
     */
    BZS_FOR_SUBSCRIBERS = 1 << 8,
    /** The command does not use up a preceding CLIENT CACHING, which then applies to the next command. */
    BZS_KEEPS_CACHING = 1 << 9,
    /** The command is not a write, but it is refused too while writes are stopped after a failed snapshot. */
    BZS_STOPS_WITH_WRITES = 1 << 10,
    BZS_PRIVATE = 1 << 11,            /**< The command's arguments may be passwords, and are never shown. */
    BZS_PRIVATE_AFTER_AUTH = 1 << 12, /**< MONITOR hides the two arguments after the word AUTH. */
    /** The command's handler runs as a script execution; see session/dispatch/execution.h. */
    BZS_RUNS_SCRIPT = 1 << 13,
    /** The command changes server state other than data, so a read-only embedded server refuses it. */
    BZS_ADMINISTERS = 1 << 14,
    /** The command ends the process or moves files, so an embedded server refuses it. */
    BZS_FOR_OWNER = 1 << 15,
    /** The command needs read and write access to its keys, although their Redis flags require less. */
    BZS_READS_AND_WRITES_KEYS = 1 << 16,
    BZS_SEES_DATA = 1 << 17, /**< The command reads the database, although its flags do not say so. */
    /** The command uses the keys of an index. This is derived from its family. */
    BZS_ON_INDEX = 1 << 18,
    /**
     * A client that sends this command can find the leader by itself, so that client's commands are not
     * forwarded (session/forwarding.h).
     */
    BZS_FINDS_LEADER = 1 << 24,
    /**
     * The command uses no data. A follower that forwards commands must still run it on the leader, because it
     * concerns the client's session there.
     */
    BZS_NEEDS_LEADERS_SESSION = 1 << 25,
    /**
     * The command runs on the leader if the client's commands are already being forwarded there
     * (session/forwarding.h), and otherwise on this member.
     */
    BZS_FOLLOWS_SESSION = 1 << 26,
    /** The command is CLIENT KILL, whose argument after ID may name a client of another member. */
    BZS_KILLS_CLIENTS = 1 << 27,
    /** The command is served on `sentinel-port`; see session/dispatch/sentinel_port.h. */
    BZS_ON_SENTINEL_PORT = 1 << 28,
    /** The command stores a whole value, which the library logs in pieces by itself if it is large. */
    BZS_STORES_VALUE = 1 << 19,
    /**
     * If `is_long` is true for a call, the call writes a large value, which a Raft leader has to replicate in
     * pieces.
     */
    BZS_LOGS_RESULT = 1 << 29,
    /**
     * The command adds no data that a blocked client could be waiting for, and deletes no stream, so blocked
     * clients are not checked after it.
     */
    BZS_WAKES_NO_CLIENT = 1 << 20,
    /* The command changes users. This and the next three traits matter if a Raft group replicates its users
     * and scripts (session/shared/group_users.h). */
    BZS_CHANGES_USERS = 1 << 21,
    /** Every second argument names a setting, and one of them may be `requirepass`. */
    BZS_CHANGES_SETTINGS = 1 << 22,
    BZS_CHANGES_SCRIPTS = 1 << 23, /**< On the leader, the command writes to the stored scripts. */
    BZS_SHOWS_USERS = 1 << 30,     /**< The command reads the users, or writes them to a file. */
};

/** The ACL categories, such as "@read". */
enum bzs_command_categories {
    BZS_AT_KEYSPACE = 1 << 0,
    BZS_AT_READ = 1 << 1,
    BZS_AT_WRITE = 1 << 2,
    BZS_AT_SET = 1 << 3,
    BZS_AT_SORTEDSET = 1 << 4,
    BZS_AT_LIST = 1 << 5,
    BZS_AT_HASH = 1 << 6,
    BZS_AT_STRING = 1 << 7,
    BZS_AT_BITMAP = 1 << 8,
    BZS_AT_HYPERLOGLOG = 1 << 9,
    BZS_AT_GEO = 1 << 10,
    BZS_AT_STREAM = 1 << 11,
    BZS_AT_PUBSUB = 1 << 12,
    BZS_AT_ADMIN = 1 << 13,
    BZS_AT_FAST = 1 << 14,
    BZS_AT_SLOW = 1 << 15,
    BZS_AT_BLOCKING = 1 << 16,
    BZS_AT_DANGEROUS = 1 << 17,
    BZS_AT_CONNECTION = 1 << 18,
    BZS_AT_TRANSACTION = 1 << 19,
    BZS_AT_SCRIPTING = 1 << 20,
    BZS_AT_SEARCH = 1 << 21,
    BZS_AT_JSON = 1 << 22,
};

/** The command families, which COMMAND DOCS calls groups. declaration.c has their names and categories. */
enum bzs_command_family {
    BZS_FAMILY_OF_PARENT,
    BZS_FAMILY_GENERIC,
    BZS_FAMILY_STRING,
    BZS_FAMILY_BITMAP,
    BZS_FAMILY_HASH,
    BZS_FAMILY_SET,
    BZS_FAMILY_SORTED_SET,
    BZS_FAMILY_LIST,
    BZS_FAMILY_STREAM,
    BZS_FAMILY_GEO,
    BZS_FAMILY_HYPERLOGLOG,
    BZS_FAMILY_TRANSACTIONS,
    BZS_FAMILY_CONNECTION,
    BZS_FAMILY_SERVER,
    BZS_FAMILY_PUBSUB,
    BZS_FAMILY_SCRIPTING,
    BZS_FAMILY_CLUSTER,
    BZS_FAMILY_SEARCH,
    BZS_FAMILY_JSON,
    BZS_FAMILY_COUNT
};

/** How a command uses a key: exactly one of the first four flags, and any of the others. */
enum bzs_key_flags {
    BZS_RO = 1 << 0,       /**< "RO": read */
    BZS_RW = 1 << 1,       /**< "RW": changed, depending on its old value */
    BZS_OW = 1 << 2,       /**< "OW": overwritten, regardless of its old value */
    BZS_RM = 1 << 3,       /**< "RM": removed */
    BZS_ACCESS = 1 << 4,   /**< "access": the reply reveals something about the value */
    BZS_UPDATE = 1 << 5,   /**< "update": the value may change */
    BZS_INSERT = 1 << 6,   /**< "insert": data is added, and none is changed */
    BZS_DELETE = 1 << 7,   /**< "delete": something is removed */
    BZS_NOT_KEY = 1 << 8,  /**< "not_key": not a key, but routed like a key of this name */
    BZS_VARIABLE = 1 << 9, /**< "variable_flags": the use depends on the other arguments */
};

/** A range of keys among the arguments of one call. */
struct bzs_key_range {
    size_t first, last, step; /**< Argument indexes. If `first` is 0, the range is empty. */
    unsigned flags;           /**< ::bzs_key_flags */
};

/** A key specification as in Redis: which arguments are keys, and how the command uses them. */
struct bzs_key_spec {
    uint16_t flags; /**< The ::bzs_key_flags, or 0 if this specification is unused. */
    uint8_t first;  /**< The index of the first key. */
    /** The offset of the last key from the first. If negative, it counts from the last argument (-1). */
    int8_t last;
    uint8_t step; /**< The distance between keys, where 0 means 1. */
    /**
     * Tells clients that 1/limit of the remaining arguments are keys. The server itself ignores this field
     * and uses `adjust`.
     */
    uint8_t limit;
    bool is_counted; /**< Argument `first` is a count, and that many keys follow it. */
    bool is_unknown; /**< The positions of the keys cannot be described by these fields. */
    /** The key follows the last occurrence of this upper-case word, searching from argument `first`. */
    const char *keyword;
    /**
     * Corrects the range and its flags from the actual arguments, or with ::BZS_VARIABLE only the flags. It
     * is NULL if they need no correction.
     */
    void (*adjust)(const struct bzs_slice *argv, size_t argc, struct bzs_key_range *range);
};

/** Which arguments are channels for which the user needs a permission. */
enum bzs_channel_arguments { BZS_CHANNELS_NONE, BZS_CHANNEL_FIRST, BZS_CHANNEL_NAMES, BZS_CHANNEL_PATTERNS };

/** The maximum number of key specifications of one command. */
enum { BZS_KEY_SPECS_MAX = 4 };

/**
 * A command or a subcommand. A subcommand is named "parent|child", and inherits the family and the traits of
 * its parent.
 *
 * The documentation fields use these short notations:
 *
 *     arguments   "key:key ?condition@2.6.12(nx=NX xx=XX) *pair{field value}"
 *                 before the name: ? optional, * repeatable, + repeatable with its token each time
 *                 after the name: :type (default string; required if the name has a colon), =TOKEN,
 *                 @since, !deprecated since, #key specification
 *                 (...) means one of these, and {...} means all of these
 *                 an argument with a token and no type consists of the token alone
 *     history     "2.6.12 EX and PX|6.0.0 KEEPTTL"
 *     tips        words separated by spaces
 *     replaced    "6.2.0 SET with GET": the version that deprecated it, and its replacement
 */
struct bzs_command {
    const char *name;    /**< The name in lower case. */
    bzs_handler handler; /**< NULL if the command only has subcommands. */
    /**
     * Returns true if this call would keep other clients waiting, and so has to be offloaded to the job pool
     * (commands/long.h). NULL means never. A blocking call does not count as long.
     */
    bool (*is_long)(const struct bzs_call *call);
    /** Returns true if the script or function of this call has the flag `no-writes`. NULL means never. */
    bool (*declares_no_writes)(const struct bzs_call *call);
    int arity;       /**< The number of arguments including the name. A negative number is a minimum. */
    unsigned flags;  /**< ::bzs_command_flags */
    unsigned traits; /**< ::bzs_command_traits */
    /**
     * If not 0, these ::bzs_command_categories replace those of the family. The categories that follow from
     * the flags are always added.
     */
    unsigned categories;
    /** Argument 1 is the only key that the command reads or writes. This is derived from the other fields. */
    bool has_one_key;
    /**
     * The handler calls `is_long` itself, and only if it finds many elements
     * (commands/collections/elements.h). That saves a lookup in most calls. A script still calls `is_long` in
     * advance. Commands on hashes do not defer it, because counting a hash's unexpired fields can itself be
     * long.
     */
    bool defers_is_long;
    /**
     * The index of an argument that names a field or member of the key in argument 1, or -1 for the last
     * argument. It is 0 if there is none. Pipelines prefetch this element.
     */
    int16_t element_argument;
    struct bzs_key_spec keys[BZS_KEY_SPECS_MAX];
    const struct bzs_command *subcommands; /**< A table that ends with a nameless row, or NULL. */
    enum bzs_channel_arguments channels;
    enum bzs_command_family family;
    const char *since;      /**< The Redis version that added it, or our version if Redis lacks it. */
    const char *summary;    /**< One line in our own words. */
    const char *complexity; /**< NULL means O(1). */
    const char *arguments, *history, *tips, *replaced; /**< Each may be NULL. */
};

/** Fills in the properties that are derived from a declaration and from its parent, which may be NULL. */
void bzs_declaration_complete(struct bzs_command *command, const struct bzs_command *parent);

/** Returns the name under which COMMAND DOCS shows a family. */
const char *bzs_declaration_family_name(enum bzs_command_family family);

/** Overwrites arguments that may be passwords, which would otherwise stay in the server's input buffer. */
void bzs_command_wipe(const struct bzs_command *command, const struct bzs_slice *argv, size_t argc);

enum { BZS_NAME_SHOWN_SIZE = 64 };
/** Writes a command's name in upper case, without the name of the subcommand. */
void bzs_command_upper_name(const struct bzs_command *command, char name_out[BZS_NAME_SHOWN_SIZE]);

/** Returns how many bytes of an argument an error reply shows, as the precision for "%.*s". */
static inline int bzs_shown_size(struct bzs_slice argument) {
    return argument.size < 128 ? (int)argument.size : 128;
}

#endif
