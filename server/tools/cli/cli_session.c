#include "cli_session.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "bzt_interrupt.h"
#include "cli_direct.h"
#include "cli_table.h"

enum { REDIRECTIONS_MAX = 16 };

bool cli_session_open(struct cli_session *session, struct cli_settings *settings, struct bzt_error *error) {
    *session = (struct cli_session){
        .settings = settings, .endpoint = &settings->endpoint, .out = stdout, .form = settings->form};
    session->endpoint->interrupt_fd = bzt_interrupt_fd();
    if (session->form == CLI_FORM_JSON && session->endpoint->protocol == 0)
        session->endpoint->protocol = 3; /* maps are objects then */
    return settings->dir == NULL || cli_direct_open(settings, &session->embedded, error);
}

void cli_session_close(struct cli_session *session) {
    cli_session_drop(session);
    cli_direct_close(session->embedded);
}

void cli_session_drop(struct cli_session *session) {
    bzt_client_close(session->client);
    session->client = NULL;
    session->in_multi = false;
    session->is_watching = false;
    session->is_silent = false;
    session->skips_next = false;
}

/** True if the other side has ended a connection on which nothing is owed. What it said unasked is shown. */
static bool has_ended(struct cli_session *session) {
    struct bzt_reply *reply;
    for (;;) {
        switch (bzt_client_next(session->client, 0, &reply, NULL)) {
        case BZT_GOT_REPLY:
            cli_format(session->out, reply, session->form);
            bzt_reply_destroy(reply);
            break;
        case BZT_FAILED:
            return true;
        default:
            return false;
        }
    }
}

static bool is_in_transaction(const struct cli_session *session) {
    return session->in_multi || session->is_watching;
}

bool cli_session_connect(struct cli_session *session, struct bzt_error *error) {
    if (session->client != NULL && has_ended(session)) {
        if (is_in_transaction(session))
            fprintf(stderr, "The connection was lost, and with it the transaction.\n");
        cli_session_drop(session);
    }
    if (session->client != NULL)
        return true;
    session->client = bzt_client_open(session->endpoint, error);
    if (session->client == NULL)
        return false;
    if (session->connects++ == 0 && *bzt_client_login_refusal(session->client) != '\0')
        fprintf(stderr, "%s\n", bzt_client_login_refusal(session->client));
    return true;
}

void cli_session_name(const struct cli_session *session, char name_out[BZT_ENDPOINT_NAME_SIZE]) {
    if (session->settings->dir != NULL)
        snprintf(name_out, BZT_ENDPOINT_NAME_SIZE, "%s", session->settings->dir);
    else
        bzt_endpoint_name(session->endpoint, name_out);
}

/** Replaces a text of the endpoint by a copy of a word; NULL if there is none, or no memory. */
static void keep(char **field, const struct bzt_slice *word) {
    if (*field != NULL)
        explicit_bzero(*field, strlen(*field));
    free(*field);
    *field = word != NULL ? strndup(word->data, word->size) : NULL;
}

/** A login that worked is used again when the connection has to be. */
static void follow_login(struct cli_session *session, const struct cli_words *words) {
    struct bzt_endpoint *endpoint = session->endpoint;
    size_t at = 0;
    if (cli_words_has(words, 0, "auth") && words->count >= 2)
        at = words->count - 1;
    for (size_t i = 2; cli_words_has(words, 0, "hello") && i + 2 < words->count; i++)
        if (cli_words_has(words, i, "auth"))
            at = i + 2;
    if (at == 0)
        return;
    keep(&endpoint->password, &words->words[at]);
    keep(&endpoint->user, at >= 2 ? &words->words[at - 1] : NULL);
    bool wants_resp3 = endpoint->protocol != 2 && bzt_client_protocol(session->client) == 2;
    if (!wants_resp3 || !cli_words_has(words, 0, "auth"))
        return;
    struct bzt_reply *reply = bzt_client_call(session->client, NULL, "HELLO", "3", NULL);
    if (reply != NULL && reply->type != BZT_ERROR)
        bzt_client_set_protocol(session->client, 3);
    bzt_reply_destroy(reply);
}

/** A number among the words. */
static unsigned number_at(const struct cli_words *words, size_t index, unsigned otherwise) {
    char text[16];
    if (index >= words->count || words->words[index].size >= sizeof text)
        return otherwise;
    memcpy(text, words->words[index].data, words->words[index].size);
    text[words->words[index].size] = '\0';
    return (unsigned)strtoul(text, NULL, 10);
}

/** The same in a transaction, where a SELECT takes place when EXEC does. */
static void follow_in_multi(struct cli_session *session, const struct cli_words *words,
                            const struct bzt_reply *reply) {
    size_t at = session->select_at;
    session->queued++;
    if (cli_words_has(words, 0, "select")) {
        session->select_at = session->queued;
        session->selected = number_at(words, 1, 0);
    }
    session->in_multi = !cli_words_has(words, 0, "exec") && !cli_words_has(words, 0, "discard") &&
                        !cli_words_has(words, 0, "reset");
    if (cli_words_has(words, 0, "exec") && reply->type == BZT_ARRAY && at > 0 && at <= reply->count &&
        reply->elements[at - 1].type != BZT_ERROR)
        session->endpoint->database = session->selected;
}

/** What a command that worked has changed on the connection. */
static void follow(struct cli_session *session, const struct cli_words *words,
                   const struct bzt_reply *reply) {
    if (cli_words_has(words, 0, "watch"))
        session->is_watching = true;
    if (session->in_multi || cli_words_has(words, 0, "unwatch") || cli_words_has(words, 0, "reset"))
        session->is_watching = false;
    if (session->in_multi) {
        follow_in_multi(session, words, reply);
        if (!cli_words_has(words, 0, "reset"))
            return;
    }
    if (cli_words_has(words, 0, "multi")) {
        session->in_multi = true;
        session->queued = session->select_at = 0;
    } else if (cli_words_has(words, 0, "select"))
        session->endpoint->database = number_at(words, 1, 0);
    else if (cli_words_has(words, 0, "auth") || cli_words_has(words, 0, "hello"))
        follow_login(session, words);
    if (cli_words_has(words, 0, "hello") && words->count > 1)
        bzt_client_set_protocol(session->client, session->endpoint->protocol = number_at(words, 1, 2));
    if (cli_words_has(words, 0, "reset")) {
        session->endpoint->database = 0;
        bzt_client_set_protocol(session->client, 2);
    }
}

/** Commands whose answer is a text for people, not a value. */
static bool is_text_for_people(const struct cli_words *words) {
    static const char *const commands[][2] = {
        {"info", NULL},       {"lolwut", NULL},           {"client", "list"},   {"client", "info"},
        {"cluster", "info"},  {"cluster", "nodes"},       {"latency", "graph"}, {"latency", "doctor"},
        {"memory", "doctor"}, {"memory", "malloc-stats"}, {"debug", "htstats"}};
    for (size_t i = 0; i < sizeof commands / sizeof commands[0]; i++)
        if (cli_words_has(words, 0, commands[i][0]) &&
            (commands[i][1] == NULL || cli_words_has(words, 1, commands[i][1])))
            return true;
    return false;
}

static void show(struct cli_session *session, const struct cli_words *words, const struct bzt_reply *reply) {
    bool is_text = (reply->type == BZT_BULK || reply->type == BZT_VERBATIM) && is_text_for_people(words);
    if (is_text && session->form != CLI_FORM_JSON) {
        fwrite(reply->text, 1, reply->size, session->out);
        if (reply->size == 0 || reply->text[reply->size - 1] != '\n')
            fputc('\n', session->out);
    } else if (!session->settings->shows_tables || !cli_table_answer(session->out, reply)) {
        cli_format(session->out, reply, session->form);
    }
    fflush(session->out);
}

/** Says why there is no connection any more. */
static enum cli_result fail(struct cli_session *session, const struct bzt_error *error) {
    cli_session_drop(session);
    if (bzt_interrupted())
        return CLI_INTERRUPTED;
    fflush(session->out);
    fprintf(stderr, "Error: %s\n", error->text);
    return CLI_FAILED;
}

/**
 * With -c, handles a MOVED or ASK reply by turning to the server that it names. A transaction is never
 * redirected.
 */
static bool take_redirection(struct cli_session *session, struct bzt_reply *reply) {
    bool is_ask = bzt_reply_is_error(reply, "ASK");
    if (!session->settings->follows_moves || is_in_transaction(session) ||
        session->redirections == REDIRECTIONS_MAX || !(is_ask || bzt_reply_is_error(reply, "MOVED")))
        return false;
    const char *address = strrchr(reply->text, ' ');
    if (address == NULL || !bzt_endpoint_turn_to(session->endpoint, address + 1, NULL))
        return false;
    if (session->form == CLI_FORM_PRETTY)
        fprintf(session->out, "-> Redirected to%s\n", address);
    session->redirections++;
    session->must_ask = is_ask;
    cli_session_drop(session);
    bzt_reply_destroy(reply);
    return true;
}

static bool subscribes(const struct cli_words *words) {
    return cli_words_has(words, 0, "subscribe") || cli_words_has(words, 0, "psubscribe") ||
           cli_words_has(words, 0, "ssubscribe") || cli_words_has(words, 0, "monitor");
}

static bool unsubscribes(const struct cli_words *words) {
    return cli_words_has(words, 0, "unsubscribe") || cli_words_has(words, 0, "punsubscribe") ||
           cli_words_has(words, 0, "sunsubscribe");
}

/** Shows all that comes, until Ctrl-C. The connection is of no other use and ends with it. */
static enum cli_result listen_to_all(struct cli_session *session, const struct cli_words *words) {
    struct bzt_error error;
    bool is_first = true;
    for (;;) {
        struct bzt_reply *reply;
        enum bzt_outcome outcome = bzt_client_next(session->client, -1, &reply, &error);
        if (outcome == BZT_FAILED)
            return fail(session, &error);
        if (outcome != BZT_GOT_REPLY)
            break;
        if (is_first && take_redirection(session, reply))
            return CLI_RAN;
        show(session, words, reply);
        bool refused = is_first && reply->type == BZT_ERROR;
        bzt_reply_destroy(reply);
        if (refused)
            return CLI_RAN_INTO_ERROR;
        if (is_first && session->form == CLI_FORM_PRETTY)
            fputs("Reading messages... (press Ctrl-C to quit)\n", session->out);
        fflush(session->out);
        is_first = false;
        if (ferror(session->out)) /* nobody reads any more */
            break;
    }
    cli_session_drop(session);
    return ferror(session->out) ? CLI_QUIT : CLI_INTERRUPTED;
}

/** In RESP3 the answer to UNSUBSCRIBE comes as pushes, one for each name, and at least one. */
static size_t replies_to(const struct cli_session *session, const struct cli_words *words) {
    bool many = unsubscribes(words) && !session->in_multi && words->count > 2;
    return many ? words->count - 1 : 1;
}

/** Waits for the reply and shows it, and pushes that come before it. */
static enum cli_result take_reply(struct cli_session *session, const struct cli_words *words) {
    struct bzt_error error;
    enum cli_result result = CLI_RAN;
    int timeout_ms = session->endpoint->read_timeout_ms > 0 ? (int)session->endpoint->read_timeout_ms : -1;
    for (size_t missing = replies_to(session, words); missing > 0;) {
        struct bzt_reply *reply;
        enum bzt_outcome outcome = bzt_client_next(session->client, timeout_ms, &reply, &error);
        if (outcome == BZT_TIMED_OUT)
            bzt_error_set(&error, "%s gave no answer within --read-timeout",
                          bzt_client_name(session->client));
        if (outcome != BZT_GOT_REPLY)
            return fail(session, &error);
        if (take_redirection(session, reply))
            return CLI_RAN;
        bool is_answer = reply->type != BZT_PUSH || unsubscribes(words);
        if (is_answer && reply->type == BZT_ERROR)
            result = CLI_RAN_INTO_ERROR;
        show(session, words, reply);
        bool ends_multi = session->in_multi && cli_words_has(words, 0, "exec");
        if (is_answer && (reply->type != BZT_ERROR || ends_multi))
            follow(session, words, reply);
        bzt_reply_destroy(reply);
        missing -= is_answer;
    }
    return result;
}

/**
 * Returns false if CLIENT REPLY suppresses the reply to this command. Inside a transaction the server refuses
 * CLIENT REPLY.
 */
static bool expects_reply(struct cli_session *session, const struct cli_words *words) {
    bool was_skipped = session->skips_next;
    session->skips_next = false;
    if (!session->in_multi && cli_words_has(words, 0, "client") && cli_words_has(words, 1, "reply")) {
        session->skips_next = cli_words_has(words, 2, "skip") && !session->is_silent;
        if (cli_words_has(words, 2, "on"))
            session->is_silent = false;
        if (cli_words_has(words, 2, "off"))
            session->is_silent = true;
        return !session->is_silent && !session->skips_next;
    }
    return !session->is_silent && !was_skipped;
}

static bool say_asking(struct cli_session *session, struct bzt_error *error) {
    struct bzt_reply *reply = bzt_client_call(session->client, error, "ASKING", NULL);
    bool has_reply = reply != NULL;
    bzt_reply_destroy(reply);
    return has_reply;
}

static enum cli_result run_once(struct cli_session *session, const struct cli_words *words) {
    struct bzt_error error;
    const bool was_in_transaction = is_in_transaction(session);
    if (!cli_session_connect(session, &error) || (session->must_ask && !say_asking(session, &error)))
        return fail(session, &error);
    if (was_in_transaction && !is_in_transaction(session)) {
        fputs("Error: the command was not sent, because it would have run outside its transaction\n", stderr);
        return CLI_FAILED;
    }
    if (!bzt_client_append(session->client, words->count, words->words)) {
        bzt_error_set(&error, "out of memory");
        return fail(session, &error);
    }
    if (!expects_reply(session, words))
        return bzt_client_flush(session->client, &error) ? CLI_RAN : fail(session, &error);
    if (subscribes(words) && !session->in_multi)
        return listen_to_all(session, words);
    if (!cli_words_has(words, 0, "quit") && !cli_words_has(words, 0, "shutdown")) {
        enum cli_result result = take_reply(session, words);
        return ferror(session->out) ? CLI_QUIT : result; /* nobody reads any more */
    }
    /* The connection ends with these, and that is no failure. */
    struct bzt_reply *reply = bzt_client_read(session->client, &error);
    bool was_refused = reply != NULL && reply->type == BZT_ERROR;
    if (reply != NULL)
        show(session, words, reply);
    bzt_reply_destroy(reply);
    if (was_refused)
        return CLI_RAN_INTO_ERROR;
    cli_session_drop(session);
    if (cli_words_has(words, 0, "quit"))
        return CLI_QUIT;
    if (session->embedded == NULL)
        return CLI_RAN;
    fputs("The database is closed.\n", stderr); /* its server was this process's own, so there is no other */
    return CLI_QUIT;
}

enum cli_result cli_session_run(struct cli_session *session, const struct cli_words *words) {
    session->redirections = 0;
    session->must_ask = false;
    enum cli_result result = CLI_RAN;
    for (unsigned runs = 0; runs <= session->redirections; runs++)
        result = run_once(session, words);
    return result;
}
