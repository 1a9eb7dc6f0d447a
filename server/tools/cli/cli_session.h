/**
 * @file
 * @brief One connection and what the user has made of it: database, transaction, protocol, and its return
 * after a loss.
 *
 * Both doors end here: --dir starts a server in this process, for this process, and is a connection like any
 * other from then on.
 */
#ifndef BLITZDB_CLI_SESSION_H
#define BLITZDB_CLI_SESSION_H

#include "bzt_client.h"
#include "cli_settings.h"
#include "cli_words.h"

struct bzs_embedded;

/** The session. */
struct cli_session {
    struct cli_settings *settings;
    struct bzt_endpoint *endpoint; /**< follows what the user says: login, database, protocol */
    struct bzs_embedded *embedded; /**< the server for --dir, or NULL */
    struct bzt_client *client;     /**< NULL: not connected */
    unsigned connects;             /**< counts the connections there were */
    bool is_watching;              /**< between WATCH and MULTI */
    bool in_multi;
    size_t queued;         /**< commands since MULTI */
    size_t select_at;      /**< which of them is the last SELECT, from 1; 0: none */
    unsigned selected;     /**< and its database, valid when EXEC did it */
    bool is_silent;        /**< CLIENT REPLY OFF */
    bool skips_next;       /**< CLIENT REPLY SKIP */
    unsigned redirections; /**< how often the current command was redirected, with -c */
    bool must_ask;         /**< the last redirection was ASK */
    FILE *out;
    enum cli_form form;
};

/** How a command ended. */
enum cli_result {
    CLI_RAN,
    CLI_RAN_INTO_ERROR, /**< the server answered with an error */
    CLI_FAILED,         /**< the session cannot go on; the reason was printed on standard error */
    CLI_INTERRUPTED,
    CLI_QUIT,
};

/** Prepares the session, and with --dir opens the directory; does not connect. False with an error. */
bool cli_session_open(struct cli_session *session, struct cli_settings *settings, struct bzt_error *error);
void cli_session_close(struct cli_session *session);

/** Connects unless there is a sound connection; false with an error. */
bool cli_session_connect(struct cli_session *session, struct bzt_error *error);

/** Ends the connection; the next command makes another one. */
void cli_session_drop(struct cli_session *session);

/** Sends a command and shows its reply, or, if it subscribes, all that comes until Ctrl-C. */
enum cli_result cli_session_run(struct cli_session *session, const struct cli_words *words);

/** What the prompt calls it: "127.0.0.1:6379" or the directory. */
void cli_session_name(const struct cli_session *session, char name_out[BZT_ENDPOINT_NAME_SIZE]);

#endif
