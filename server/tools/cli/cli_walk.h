/**
 * @file
 * @brief Walks over the keys of the selected database with SCAN, as --pattern, --type and --count ask.
 */
#ifndef BLITZDB_CLI_WALK_H
#define BLITZDB_CLI_WALK_H

#include "cli_session.h"

/** Receives the keys of one step: a reply whose elements, if any, are texts. False ends the walk. */
typedef bool cli_walk_fn(void *user, const struct bzt_reply *keys);

/** How a walk ended. */
enum cli_walked {
    CLI_WALKED,       /**< all keys were seen, or the function ended it */
    CLI_WALK_STOPPED, /**< by Ctrl-C */
    CLI_WALK_FAILED,  /**< see the error */
};

/** Walks; waits for the interval of the settings between steps. */
enum cli_walked cli_walk(struct cli_session *session, cli_walk_fn *take, void *user, struct bzt_error *error);

/** Connects in such a way that a follower in a group also answers reads of keys and indexes. */
bool cli_walk_connect(struct cli_session *session, struct bzt_error *error);

/** Appends a command of a text and a key to what is to be sent. */
bool cli_walk_ask(struct cli_session *session, const char *command, const char *subcommand,
                  const struct bzt_reply *key);

/** Returns the next reply, or NULL with an error. An error reply is a failure too, unless it concerns one
 * key. */
struct bzt_reply *cli_walk_read(struct cli_session *session, struct bzt_error *error);

/** Returns the number of keys that a walk will see, or 0 if that is not known, as with a pattern. */
uint64_t cli_walk_count_keys(struct cli_session *session);

#endif
