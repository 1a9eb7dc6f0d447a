/**
 * @file
 * @brief A fixture for sessions without a connection: a server without a network, one worker on the test's
 * thread, and a writer that receives the replies.
 */
#ifndef BLITZDB_TESTS_SESSION_FIXTURE_H
#define BLITZDB_TESTS_SESSION_FIXTURE_H

#include <criterion/criterion.h>
#include <string.h>

#include "commands/families.h"
#include "session/dispatch/accounting.h"
#include "session/dispatch/modes.h"
#include "session/dispatch/run.h"
#include "session/shared/server.h"
#include "session/shared/worker.h"
#include "session/suspend.h"

static struct bzs_config config;
static struct bzs_messages messages;
static struct bzs_server *server;
static struct bzs_worker worker;

/** The buffer must have one spare byte after the settings. */
static inline void open_worker_with(char *settings) {
    struct bzs_config_error error = {.all_to = NULL};
    bzs_families_declare();
    cr_assert(bzs_config_init(&config));
    cr_assert(bzs_config_parse(&config, "settings", settings, strlen(settings) - 1, &error));
    cr_assert(bzs_messages_open(&messages, &config));
    server = bzs_server_create(&config, &messages);
    cr_assert_not_null(server);
    bzs_worker_init(&worker, server, bzs_account_create(), &bzs_worker_owner_none);
    worker.loading = false;
}

static inline void open_worker(void) {
    char settings[] = "loglevel warning\n ";
    open_worker_with(settings);
}

static inline void close_worker(void) {
    bzs_worker_deinit(&worker);
    bzs_account_destroy(worker.account);
    cr_assert_eq(bzs_server_destroy(server), BLITZDB_OK);
    bzs_messages_close(&messages);
    bzs_config_deinit(&config);
}

/** A session and its replies. */
struct talk {
    struct bzs_session session;
    struct bzs_reply reply;
};

static inline void begin_talk(struct talk *talk) {
    bzs_reply_init(&talk->reply);
    bzs_session_init(&talk->session, &worker, &talk->reply, NULL);
}

static inline void end_talk(struct talk *talk) {
    bzs_session_cancel_suspension(&talk->session);
    bzs_session_deinit(&talk->session);
    bzs_reply_deinit(&talk->reply);
}

/**
 * Runs a command whose words are separated by spaces. Returns the reply, which is valid until the next
 * command.
 */
static inline const char *ask(struct talk *talk, const char *words) {
    static char answer[4096];
    char text[256]; /* passwords are wiped */
    enum { WORDS_MAX = 16 };
    struct bzs_slice argv[WORDS_MAX];
    size_t argc = 0;
    cr_assert_lt(strlen(words), sizeof(text));
    strcpy(text, words);
    for (const char *at = text; *at != '\0' && argc < WORDS_MAX; at += *at == ' ') {
        argv[argc++] = (struct bzs_slice){at, strcspn(at, " ")};
        at += strcspn(at, " ");
    }
    bzs_session_run(&talk->session, argv, argc);
    bzs_account_close(&talk->session);
    size_t size = bzs_reply_pending(&talk->reply);
    cr_assert_lt(size, sizeof(answer));
    if (size > 0)
        memcpy(answer, talk->reply.data + talk->reply.sent, size);
    answer[size] = '\0';
    bzs_reply_consume(&talk->reply, size);
    return answer;
}

#endif
