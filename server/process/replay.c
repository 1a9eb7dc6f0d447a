#include "process/replay.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <blitzdb/stream.h>

#include "base/clock.h"
#include "base/decimal.h"
#include "base/stemmer.h"
#include "catalog/key_search.h"
#include "catalog/lookup.h"
#include "commands/families.h"
#include "commands/streams/stream_id.h"
#include "session/dispatch/accounting.h"
#include "session/dispatch/run.h"
#include "session/shared/server.h"
#include "session/shared/worker.h"
#include "session/suspend.h"

/* The fixed time of a replay. It is not 0, because 0 is used for a time that is not set. */
enum { FIXED_CLOCK_MS = 1 };

struct bzs_replay {
    struct bzs_config config;
    struct bzs_messages messages;
    struct bzs_server *server;
    struct bzs_worker worker;
    struct bzs_reply reply;
    struct bzs_session session;
    bool has_config, has_messages, has_session;
};

static int64_t read_clock(void *user) {
    (void)user;
    return FIXED_CLOCK_MS;
}

static bool create_server(struct bzs_replay *replay) {
    char settings[] = "loglevel warning\n ";
    struct bzs_config_error error = {.all_to = NULL};
    replay->has_config = bzs_config_init(&replay->config);
    if (!replay->has_config ||
        !bzs_config_parse(&replay->config, "replay", settings, sizeof settings - 2, &error))
        return false;
    replay->config.databases = BLITZDB_KEYSPACES_MAX;
    replay->has_messages = bzs_messages_open(&replay->messages, &replay->config);
    if (replay->has_messages)
        replay->server = bzs_server_create(&replay->config, &replay->messages);
    return replay->server != NULL;
}

static bool create_database(struct bzs_replay *replay) {
    blitzdb_options options = BLITZDB_OPTIONS_INIT;
    blitzdb_env env = *blitzdb_env_default();
    blitzdb *db = NULL;
    env.now_ms = read_clock;
    options.env = &env;
    options.stem = bzs_stem;
    options.keyspaces = BLITZDB_KEYSPACES_MAX;
    if (blitzdb_open(NULL, &options, &db) != BLITZDB_OK)
        return false;
    replay->server->loader.db = db; /* The server closes the database. */
    replay->server->db = db;
    return true;
}

static bool create_session(struct bzs_replay *replay) {
    struct bzs_worker *worker = &replay->worker;
    struct bzs_account *account = bzs_account_create();
    if (account == NULL)
        return false;
    bzs_worker_init(worker, replay->server, account, &bzs_worker_owner_none);
    worker->loading = false;
    worker->has_fixed_time = true;
    worker->replay_ms = bzs_clock_ms(CLOCK_REALTIME);
    worker->now_ms = FIXED_CLOCK_MS;
    bzs_reply_init(&replay->reply);
    bzs_session_init(&replay->session, worker, &replay->reply, NULL);
    replay->has_session = true;
    return true;
}

struct bzs_replay *bzs_replay_create(void) {
    struct bzs_replay *replay = aligned_alloc(_Alignof(struct bzs_replay), sizeof *replay);
    if (replay == NULL)
        return NULL;
    memset(replay, 0, sizeof *replay);
    bzs_families_declare();
    if (create_server(replay) && create_database(replay) && create_session(replay))
        return replay;
    bzs_replay_destroy(replay);
    return NULL;
}

bool bzs_replay_knows(const char *name, size_t name_size) {
    struct bzs_slice word = {name, name_size};
    bzs_families_declare();
    const struct bzs_command *command = bzs_command_find(word);
    if (command == NULL)
        return false;
    /*
     * PFCOUNT is declared read-only but caches its result in the value. XGROUP and FUNCTION have no write
     * flag, but their subcommands write.
     */
    return (command->flags & BZS_WRITE) != 0 || (command->traits & BZS_SELECTS) != 0 ||
           bzs_slice_is(word, "pfcount") || bzs_slice_is(word, "xgroup") || bzs_slice_is(word, "function");
}

_Static_assert((int)BZS_REPLAY_RANGES_MAX >= BZS_KEY_SPECS_MAX, "each key specification gives a range");

bool bzs_replay_find_keys(const struct bzs_slice *argv, size_t argc,
                          struct bzs_replay_keys ranges_out[BZS_REPLAY_RANGES_MAX], size_t *count_out) {
    bzs_families_declare();
    const struct bzs_command *command = bzs_command_of_call(argv, argc);
    if (command == NULL || !bzs_command_fits_arity(command, argc))
        return false;
    struct bzs_key_range found[BZS_KEY_SPECS_MAX];
    *count_out = bzs_keys_find(command, argv, argc, found);
    for (size_t i = 0; i < *count_out; i++) {
        enum bzs_replay_use use = (found[i].flags & BZS_RO) != 0   ? BZS_REPLAY_READS
                                  : (found[i].flags & BZS_OW) != 0 ? BZS_REPLAY_OVERWRITES
                                                                   : BZS_REPLAY_UPDATES;
        ranges_out[i] = (struct bzs_replay_keys){found[i].first, found[i].last, found[i].step, use};
    }
    return true;
}

/** Copies the text of an error reply, without the leading minus and the line ending. */
static void copy_error(const char *answer, size_t size, char error_out[BZS_REPLAY_ERROR_SIZE]) {
    size_t length = size < 100 ? size : 100;
    (void)snprintf(error_out, BZS_REPLAY_ERROR_SIZE, "%.*s", (int)length - 1, answer + 1);
    error_out[strcspn(error_out, "\r\n")] = '\0';
}

/**
 * Restores the delivery time of a pending stream entry. Redis logs a delivery as `XCLAIM key group consumer 0
 * id TIME ms RETRYCOUNT n FORCE ...`. XCLAIM does not accept a future time, and in a replay every time is in
 * the future, so this sets the delivery time afterwards. Returns false if memory ran out.
 */
static bool set_delivery_time(blitzdb *db, const struct bzs_slice *argv, size_t argc) {
    blitzdb_stream_span span = {.struct_size = sizeof span, .flags = BLITZDB_STREAM_UP_TO};
    int64_t time_ms = 0, deliveries = 0;
    uint64_t count = 0;
    if (argc < 11 || !bzs_slice_is(argv[0], "xclaim") || !bzs_stream_id_parse(argv[5], 0, &span.min) ||
        !bzs_slice_is(argv[6], "time") || !bzs_parse_integer(argv[7], &time_ms) ||
        !bzs_slice_is(argv[8], "retrycount") || !bzs_parse_integer(argv[9], &deliveries) || time_ms < 0 ||
        deliveries < 0)
        return true;
    const blitzdb_stream_reader reader = {argv[2].data, argv[2].size, argv[3].data, argv[3].size};
    const blitzdb_stream_pending pending = {span.min, argv[3].data, argv[3].size, time_ms,
                                            (uint64_t)deliveries};
    span.max = span.min;
    blitzdb_status status =
        blitzdb_stream_list_pending(db, argv[1].data, argv[1].size, &reader, &span, NULL, NULL, &count);
    if (status == BLITZDB_OK && count == 1)
        status = blitzdb_stream_set_pending(db, argv[1].data, argv[1].size, reader.group, reader.group_size,
                                            &pending);
    return status != BLITZDB_NO_MEMORY;
}

enum bzs_replay_result bzs_replay_run(struct bzs_replay *replay, const struct bzs_slice *argv, size_t argc,
                                      char error_out[BZS_REPLAY_ERROR_SIZE]) {
    struct bzs_reply *reply = &replay->reply;
    enum bzs_replay_result result = BZS_REPLAY_DONE;
    bzs_session_run(&replay->session, argv, argc);
    bzs_account_close(&replay->session); /* The arguments are only borrowed. */
    size_t answered = bzs_reply_pending(reply);
    if (answered == 0 || reply->failed || !set_delivery_time(replay->session.db, argv, argc)) {
        result = BZS_REPLAY_NO_MEMORY;
    } else if (reply->data[reply->sent] == '-') {
        copy_error(reply->data + reply->sent, answered, error_out);
        result = BZS_REPLAY_REFUSED;
    }
    bzs_reply_consume(reply, answered);
    return result;
}

uint64_t bzs_replay_clamped_expiries(const struct bzs_replay *replay) {
    return replay->worker.replay_clamps;
}

blitzdb *bzs_replay_database(struct bzs_replay *replay) {
    return replay->server->db;
}

void bzs_replay_destroy(struct bzs_replay *replay) {
    if (replay == NULL)
        return;
    if (replay->has_session) {
        bzs_session_cancel_suspension(&replay->session);
        bzs_session_deinit(&replay->session);
        bzs_reply_deinit(&replay->reply);
        bzs_worker_deinit(&replay->worker);
        bzs_account_destroy(replay->worker.account);
    }
    if (replay->server != NULL)
        (void)bzs_server_destroy(replay->server);
    if (replay->has_messages)
        bzs_messages_close(&replay->messages);
    if (replay->has_config)
        bzs_config_deinit(&replay->config);
    free(replay);
}
