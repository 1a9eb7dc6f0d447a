#include "cli_walk.h"

#include <inttypes.h>
#include <string.h>

#include "bzt_interrupt.h"

bool cli_walk_connect(struct cli_session *session, struct bzt_error *error) {
    if (!cli_session_connect(session, error))
        return false;
    struct bzt_reply *reply = bzt_client_call(session->client, error, "HELLO", NULL);
    const struct bzt_reply *mode = reply != NULL ? bzt_reply_find(reply, "mode") : NULL;
    if (mode != NULL && bzt_type_has_text(mode->type) && strcmp(mode->text, "cluster") == 0) {
        bzt_reply_destroy(reply);
        /* A refusal is ignored, because a leader serves reads without READONLY. */
        reply = bzt_client_call(session->client, error, "READONLY", NULL);
    }
    bool has_reply = reply != NULL;
    bzt_reply_destroy(reply);
    return has_reply;
}

bool cli_walk_ask(struct cli_session *session, const char *command, const char *subcommand,
                  const struct bzt_reply *key) {
    struct bzt_slice argv[3] = {{command, strlen(command)}};
    size_t argc = 1;
    if (subcommand != NULL)
        argv[argc++] = (struct bzt_slice){subcommand, strlen(subcommand)};
    argv[argc++] = (struct bzt_slice){key->text, key->size};
    return bzt_client_append(session->client, argc, argv);
}

/** True for a cursor and keys. */
static bool is_step(const struct bzt_reply *reply) {
    if (reply->type != BZT_ARRAY || reply->count != 2 || !bzt_type_has_text(reply->elements[0].type) ||
        !bzt_type_has_elements(reply->elements[1].type))
        return false;
    const struct bzt_reply *keys = &reply->elements[1];
    for (size_t i = 0; i < keys->count; i++)
        if (!bzt_type_has_text(keys->elements[i].type))
            return false;
    return true;
}

/** One SCAN; NULL with an error. */
static struct bzt_reply *step(struct cli_session *session, const char *cursor, struct bzt_error *error) {
    const struct cli_settings *settings = session->settings;
    struct bzt_slice argv[8] = {{"SCAN", 4}, {cursor, strlen(cursor)}};
    char count[24];
    size_t argc = 2;
    snprintf(count, sizeof count, "%" PRIu64, settings->count > 0 ? settings->count : 100);
    const char *const options[][2] = {
        {"MATCH", settings->pattern}, {"COUNT", count}, {"TYPE", settings->type}};
    for (size_t i = 0; i < 3; i++) {
        if (options[i][1] == NULL)
            continue;
        argv[argc++] = (struct bzt_slice){options[i][0], strlen(options[i][0])};
        argv[argc++] = (struct bzt_slice){options[i][1], strlen(options[i][1])};
    }
    if (!bzt_client_append(session->client, argc, argv)) {
        bzt_error_set(error, "out of memory");
        return NULL;
    }
    struct bzt_reply *reply = bzt_client_read(session->client, error);
    if (reply == NULL)
        return NULL;
    if (is_step(reply))
        return reply;
    bzt_error_set(error, "%s answers SCAN with %s", bzt_client_name(session->client),
                  reply->type == BZT_ERROR ? reply->text : "something else");
    bzt_reply_destroy(reply);
    return NULL;
}

enum cli_walked cli_walk(struct cli_session *session, cli_walk_fn *take, void *user,
                         struct bzt_error *error) {
    char cursor[32] = "0";
    if (!cli_session_connect(session, error))
        return CLI_WALK_FAILED;
    do {
        struct bzt_reply *reply = step(session, cursor, error);
        if (reply == NULL)
            return bzt_interrupted() ? CLI_WALK_STOPPED : CLI_WALK_FAILED;
        snprintf(cursor, sizeof cursor, "%s", reply->elements[0].text);
        bool goes_on = take(user, &reply->elements[1]);
        bzt_reply_destroy(reply);
        if (!goes_on)
            return bzt_interrupted() ? CLI_WALK_STOPPED : CLI_WALKED;
        if (bzt_interrupted() || bzt_interrupt_wait((int64_t)(session->settings->interval_s * 1000)))
            return CLI_WALK_STOPPED;
    } while (strcmp(cursor, "0") != 0);
    return CLI_WALKED;
}

struct bzt_reply *cli_walk_read(struct cli_session *session, struct bzt_error *error) {
    struct bzt_reply *reply = bzt_client_read(session->client, error);
    if (reply == NULL || reply->type != BZT_ERROR || bzt_reply_is_error(reply, "WRONGTYPE") ||
        bzt_reply_is_error(reply, "NOPERM"))
        return reply;
    bzt_error_set(error, "%s answers with %s", bzt_client_name(session->client), reply->text);
    bzt_reply_destroy(reply);
    return NULL;
}

uint64_t cli_walk_count_keys(struct cli_session *session) {
    if (session->settings->pattern != NULL)
        return 0;
    struct bzt_reply *reply = bzt_client_call(session->client, NULL, "DBSIZE", NULL);
    int64_t keys;
    const bool is_known = reply != NULL && bzt_reply_number(reply, &keys);
    bzt_reply_destroy(reply);
    return is_known ? (uint64_t)keys : 0;
}
