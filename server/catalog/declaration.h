/**
 * @file
 * @brief What a command is: one declaration says everything about it.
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
 * It stands in the table of its family, in the file of its handler. What the server asks about a command it
 * asks the declaration, never its name: names may be changed by the setting rename-command, and the next
 * command may want the same. COMMAND INFO, DOCS and GETKEYS, the categories of ACL CAT, the keys that a
 * transaction locks and a client's cache remembers: all of it follows from here. A new family is a file with
 * a table, and a line in commands/families.h.
 */
#ifndef BLITZDB_SERVER_DECLARATION_H
#define BLITZDB_SERVER_DECLARATION_H

#include <stdbool.h>
#include <stddef.h>

#include "protocol/reply.h"

struct bzs_call;

/** Runs one command and writes exactly one reply. */
typedef void (*bzs_handler)(struct bzs_call *call);

/** What COMMAND INFO shows, in the words of Redis. */
enum bzs_command_flags {
    BZS_WRITE = 1 << 0,              /**< "write": its answer waits for the log */
    BZS_READONLY = 1 << 1,           /**< "readonly" */
    BZS_DENYOOM = 1 << 2,            /**< "denyoom": may grow the data set */
    BZS_ADMIN = 1 << 3,              /**< "admin" */
    BZS_PUBSUB = 1 << 4,             /**< "pubsub" */
    BZS_NOSCRIPT = 1 << 5,           /**< "noscript" */
    BZS_BLOCKING = 1 << 6,           /**< "blocking": may wait for a key */
    BZS_LOADING = 1 << 7,            /**< "loading": also before the data is there */
    BZS_STALE = 1 << 8,              /**< "stale" */
    BZS_FAST = 1 << 9,               /**< "fast" */
    BZS_NOAUTH = 1 << 10,            /**< "no_auth": also before AUTH */
    BZS_NO_ASYNC_LOADING = 1 << 11,  /**< "no_async_loading" */
    BZS_ALLOW_BUSY = 1 << 12,        /**< "allow_busy" */
    BZS_NO_MULTI = 1 << 13,          /**< "no_multi": not in a transaction */
    BZS_SKIP_SLOWLOG = 1 << 14,      /**< "skip_slowlog": what it runs is looked at, not it */
    BZS_SKIP_MONITOR = 1 << 15,      /**< "skip_monitor": MONITOR shows what it runs, not it */
    BZS_NO_MANDATORY_KEYS = 1 << 16, /**< "no_mandatory_keys": may be called without keys */
    BZS_MOVABLE_KEYS = 1 << 17,      /**< "movablekeys": follows from the keys, is never declared */
};

/** What this server asks beside that, and shows to nobody. */
enum bzs_command_traits {
    BZS_NOT_QUEUED = 1 << 0, /**< runs at once in a transaction, too */
    BZS_RUNS_QUEUE = 1 << 1, /**< is judged by the commands that its transaction has queued */
    BZS_SELECTS = 1 << 2,    /**< argument 1 is the keyspace of the commands behind it */
    BZS_MORE_KEYS = 1 << 3,  /**< is about keys that `keys` does not tell, or in another keyspace */
    BZS_GETS = 1 << 4,       /**< answers the value of its only argument: several run as one */
    BZS_QUICK = 1 << 5,      /**< its work does not depend on its arguments: timed together with others;
                                  follows for most, and is declared for what Redis does not call fast */
    BZS_PUBLISHES = 1 << 6,  /**< others see what it does: CLIENT PAUSE WRITE puts it off as well */
    BZS_PUSHES = 1 << 7,     /**< is answered by pushes, which CLIENT REPLY does not mute */
    BZS_FOR_SUBSCRIBERS =
        1 << 8, /**< a subscriber may call it that speaks RESP2, where pushes look like replies */
    BZS_KEEPS_CACHING = 1 << 9,       /**< CLIENT CACHING still counts for the command behind it */
    BZS_STOPS_WITH_WRITES = 1 << 10,  /**< is refused while writes are because no snapshot succeeds */
    BZS_PRIVATE = 1 << 11,            /**< its arguments may be passwords: they are shown to nobody */
    BZS_PRIVATE_AFTER_AUTH = 1 << 12, /**< MONITOR shows them, but for the two behind the word AUTH */
    BZS_RUNS_SCRIPT = 1 << 13,        /**< its handler runs in an attempt, see session/dispatch/execution.h */
    BZS_ADMINISTERS = 1 << 14, /**< changes what other clients meet, beside data: not in a read-only guest */
    BZS_FOR_OWNER = 1 << 15,   /**< ends the process or moves files: in no guest */
    BZS_READS_AND_WRITES_KEYS = 1 << 16, /**< its keys, though their flags, those of Redis, say less */
    BZS_SEES_DATA = 1 << 17,             /**< reads the database, though its flags do not say so */
    BZS_ON_INDEX = 1 << 18,              /**< is about the keys of an index; follows from its group */
};

/** Categories of access rules, "@read" and so on. */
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
};

/** Chapters of the documentation; declaration.c has their names and categories. */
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
    BZS_FAMILY_COUNT
};

/** What happens to a key: one of the first four, and some of the others. */
enum bzs_key_flags {
    BZS_RO = 1 << 0,       /**< "RO": read */
    BZS_RW = 1 << 1,       /**< "RW": changed, depending on what it was */
    BZS_OW = 1 << 2,       /**< "OW": overwritten, whatever it was */
    BZS_RM = 1 << 3,       /**< "RM": removed */
    BZS_ACCESS = 1 << 4,   /**< "access": the answer tells about the value */
    BZS_UPDATE = 1 << 5,   /**< "update": the value may change */
    BZS_INSERT = 1 << 6,   /**< "insert": something is added, nothing changed */
    BZS_DELETE = 1 << 7,   /**< "delete": something is removed */
    BZS_NOT_KEY = 1 << 8,  /**< "not_key": no key, but goes where a key of this name would be */
    BZS_VARIABLE = 1 << 9, /**< "variable_flags": the other arguments tell what happens */
};

/** Keys among the arguments of one call. */
struct bzs_key_range {
    size_t first, last, step; /**< arguments; first 0: there is no such key */
    unsigned flags;           /**< ::bzs_key_flags */
};

/** Where some keys of a command stand, and what happens to them: a key specification of Redis. */
struct bzs_key_spec {
    unsigned flags; /**< ::bzs_key_flags; 0: there is no such specification */
    int first;      /**< argument of the first key */
    int last;       /**< how far behind the first one the last one is; negative: from the end */
    int step;       /**< from one key to the next; 0 means 1 */
    int limit; /**< for clients: keys are 1/limit of the arguments that are left; `look` has to find them */
    bool is_counted; /**< argument `first` is a number instead, and that many keys follow */
    bool is_unknown; /**< no numbers can tell where they are */
    /** The key stands behind the last such word, in capitals, from argument `first` on. */
    const char *keyword;
    /** Looks at the arguments and corrects what the numbers and flags say; NULL: they are right. */
    void (*adjust)(const struct bzs_slice *argv, size_t argc, struct bzs_key_range *range);
};

/** Which arguments are channels that a user needs the right to. */
enum bzs_channel_arguments { BZS_CHANNELS_NONE, BZS_CHANNEL_FIRST, BZS_CHANNEL_NAMES, BZS_CHANNEL_PATTERNS };

/** Most key specifications of one command. */
enum { BZS_KEY_SPECS_MAX = 4 };

/**
 * A command, or a subcommand, which is named "parent|child" and has the group and the traits of its parent.
 *
 * What people and clients' libraries read is written in short notations:
 *
 *     arguments   "key:key ?condition@2.6.12(nx=NX xx=XX) *pair{field value}"
 *                 marks before the name: ? optional, * several times, + with its token each time
 *                 behind the name: :type (string if nothing is said; a colon in the name needs one), =TOKEN,
 *                 @since, !deprecated since, #key specification
 *                 (...) one of these, {...} all of these; what has a token and no type is the token alone
 *     history     "2.6.12 EX and PX|6.0.0 KEEPTTL"
 *     tips        words with blanks between them
 *     replaced    "6.2.0 SET with GET": since when it is deprecated, and what replaces it
 */
struct bzs_command {
    const char *name;    /**< lower case */
    bzs_handler handler; /**< NULL: it only has subcommands */
    /** True if this call would keep other clients waiting: it runs in a side thread then, see
     * commands/long.h. NULL: never. A call that may wait is not long. */
    bool (*is_long)(const struct bzs_call *call);
    /** Returns true if the script or function of this call has the flag `no-writes`. NULL: it never has. */
    bool (*declares_no_writes)(const struct bzs_call *call);
    int arity;           /**< number of arguments with the name; negative: at least that many */
    unsigned flags;      /**< ::bzs_command_flags */
    unsigned traits;     /**< ::bzs_command_traits */
    unsigned categories; /**< ::bzs_command_categories instead of the group's; those of the flags follow */
    struct bzs_key_spec keys[BZS_KEY_SPECS_MAX];
    const struct bzs_command *subcommands; /**< ends with a row without name; NULL: none */
    enum bzs_channel_arguments channels;
    enum bzs_command_family family;
    const char *since;      /**< Redis version that brought it; for what Redis does not have, ours */
    const char *summary;    /**< one line, our own words */
    const char *complexity; /**< NULL: O(1) */
    const char *arguments, *history, *tips, *replaced; /**< NULL: none */
};

/** Adds to a declaration what follows from it, and from that of its parent (NULL: it has none). */
void bzs_declaration_complete(struct bzs_command *command, const struct bzs_command *parent);

/** The name of a group in the documentation. */
const char *bzs_declaration_family_name(enum bzs_command_family family);

/** Overwrites arguments that may be passwords: they stand in a buffer of the server, and would stay there. */
void bzs_command_wipe(const struct bzs_command *command, const struct bzs_slice *argv, size_t argc);

/** Writes a command's name in capitals, without that of a subcommand. */
enum { BZS_NAME_SHOWN_SIZE = 64 };
void bzs_command_upper_name(const struct bzs_command *command, char name_out[BZS_NAME_SHOWN_SIZE]);

/** How much of an argument an error reply shows, at most: the precision of a "%.*s". */
static inline int bzs_shown_size(struct bzs_slice argument) {
    return argument.size < 128 ? (int)argument.size : 128;
}

#endif
