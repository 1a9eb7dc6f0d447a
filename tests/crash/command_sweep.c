/**
 * @file
 * @brief Fails every allocation of every command of the server, one after the other, once and for good.
 *
 * Each command runs in a server of its own without threads and sockets, beside somebody who listens, tracks
 * and monitors. It is answered as without a fault, or by an error that says OOM, or its connection is closed;
 * the data is as behind the command or as before it; the replies are whole; server and connection go on. What
 * a command names beside memory (the listener's messages) may get lost with the connection it was for.
 *
 * Allocations are those of the server and the library: the linker puts the functions below in the place of
 * malloc() and its relatives (-Wl,--wrap). A command that no line of the table runs gets as many words as it
 * takes. Usage: command_sweep [LINE...]
 */
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>

#include "catalog/catalog.h"
#include "command_lines.h"
#include "net/delivery.h"
#include "process/instance.h"
#include "whole_reply.h"

/* ---- Allocations that fail ---- */

static struct {
    bool armed;
    bool for_good;
    uint64_t count; /* of the allocations while armed */
    uint64_t nth;   /* the one to fail; 0: none */
} fault;

static bool fails(void) {
    if (!fault.armed)
        return false;
    fault.count++;
    return fault.nth != 0 && (fault.count == fault.nth || (fault.for_good && fault.count > fault.nth));
}

void *__real_malloc(size_t size);
void *__real_calloc(size_t count, size_t size);
void *__real_realloc(void *block, size_t size);
char *__real_strdup(const char *text);
char *__real_strndup(const char *text, size_t size);
void *__wrap_malloc(size_t size);
void *__wrap_calloc(size_t count, size_t size);
void *__wrap_realloc(void *block, size_t size);
char *__wrap_strdup(const char *text);
char *__wrap_strndup(const char *text, size_t size);

void *__wrap_malloc(size_t size) {
    return fails() ? NULL : __real_malloc(size);
}

void *__wrap_calloc(size_t count, size_t size) {
    return fails() ? NULL : __real_calloc(count, size);
}

void *__wrap_realloc(void *block, size_t size) {
    return fails() ? NULL : __real_realloc(block, size);
}

char *__wrap_strdup(const char *text) {
    return fails() ? NULL : __real_strdup(text);
}

char *__wrap_strndup(const char *text, size_t size) {
    return fails() ? NULL : __real_strndup(text, size);
}

/* What a key may be after a line. */
static const char look[] =
    "SELECT 0\r\nMGET a b n e none new new2\r\nSTRLEN large\r\nEXPIRETIME e\r\nEXISTS a b n e\r\n"
    "HMGET h f g new\r\nHEXPIRETIME h FIELDS 2 f g\r\nSCARD s\r\nZRANGE z 0 -1 WITHSCORES\r\nLRANGE l 0 "
    "-1\r\nTYPE new\r\n"
    "DBSIZE\r\nSELECT 1\r\nMGET a b n e new\r\nSTRLEN large\r\nDBSIZE\r\nSELECT 0\r\n";

enum { LONG_WORD = 20000, TEXT_MAX = 4 * LONG_WORD, VIOLATIONS_SHOWN = 200 };
/* Of the loop: nothing expires by itself. */
#define NOW_MS INT64_C(3000000000000)

static uint64_t violations, points;

/* ---- A server without threads ---- */

enum { MAIN, LISTENER, MONITOR, CLIENTS };

struct place {
    struct bzs_config config;
    struct bzs_messages messages;
    struct bzs_instance instance;
    struct bzs_connection *clients[CLIENTS];
};

/** Bytes that grow. */
struct answer {
    char *bytes;
    size_t size;
};

static void require(bool holds, const char *what) {
    if (holds)
        return;
    fprintf(stderr, "command_sweep: %s\n", what);
    abort();
}

/** Takes what would be sent. */
static void take(struct bzs_connection *client, struct answer *answer) {
    for (size_t sendable; (sendable = bzs_connection_sendable(client)) > 0;) {
        struct iovec parts[16];
        size_t count = bzs_reply_parts(&client->reply,
                                       client->reply.discarded + client->reply.sent + sendable, parts, 16);
        size_t taken = 0;
        for (size_t i = 0; i < count; i++) {
            char *bytes = __real_realloc(answer->bytes, answer->size + parts[i].iov_len + 1);
            require(bytes != NULL, "no memory for the test itself");
            memcpy(bytes + answer->size, parts[i].iov_base, parts[i].iov_len);
            answer->bytes = bytes;
            answer->size += parts[i].iov_len;
            taken += parts[i].iov_len;
        }
        bzs_reply_consume(&client->reply, taken);
    }
}

static bool is_closing(const struct bzs_connection *client) {
    return bzs_session_is_over(&client->session);
}

/** One turn of the loop with this input, as turn.c does it; what it sends to the client is added. */
static void turn(struct bzs_connection *client, const char *text, struct answer *answer) {
    static char bytes[TEXT_MAX];
    struct bzs_loop *loop = bzs_loop_of(client->session.worker);
    size_t size = strlen(text);
    memcpy(bytes, text, size);
    client->iteration_begin = bzs_reply_stream_end(&client->reply);
    bzs_reply_borrow(&client->reply, &loop->buffers);
    bzs_connection_input(client, &loop->batch, bytes, size);
    bzs_delivery_answer_calls(loop);
    bzs_delivery_finish_too(loop);
    take(client, answer);
    bzs_reply_give_back(&client->reply, &loop->buffers);
}

static void run_quietly(struct bzs_connection *client, const char *text) {
    struct answer ignored = {NULL, 0};
    turn(client, text, &ignored);
    free(ignored.bytes);
}

static struct bzs_connection *connect_client(struct bzs_worker *worker) {
    struct bzs_connection *client =
        bzs_connection_create(worker, (struct bzs_stream){.transport = &bzs_transport_plain, .fd = -1});
    require(client != NULL, "a client");
    return client;
}

static void open_place(struct place *place) {
    char text[] = "bind 127.0.0.1\nport 0\nthreads 1\nmaxclients 10\nloglevel warning\n"
                  "notify-keyspace-events KEA\nlatency-monitor-threshold 1000\n ";
    struct bzs_config_error error = {.all_to = NULL};
    require(bzs_config_init(&place->config), "the settings");
    require(bzs_config_parse(&place->config, "settings", text, strlen(text) - 1, &error), error.text);
    require(bzs_messages_open(&place->messages, &place->config), "the messages");
    place->messages.level = BZS_WARNING + 1; /* who is dropped is no news here */
    require(bzs_instance_open(&place->instance, &place->config, &place->messages) == BZS_INSTANCE_OK,
            "the server");
    struct bzs_worker *worker = &place->instance.network.acceptor.loops[0].worker;
    bzs_job_pool_stop(&worker->server->jobs,
                      BZS_JOB_COMMAND); /* long commands too run here, where faults are counted */
    /* The thread of a backup would take faults and reply at any moment, so a backup is refused at its last
     * step. */
    bzs_job_pool_stop(&worker->server->jobs, BZS_JOB_BACKUP);
    worker->loading = false;
    worker->has_fixed_time = true;
    worker->now_ms = NOW_MS;
    bzs_worker_enter(worker);
    for (size_t i = 0; i < CLIENTS; i++) {
        place->clients[i] = connect_client(worker);
        if (!bzs_sessions_reserve(worker))
            abort();
        bzs_sessions_add(worker, &place->clients[i]->session); /* released by the loop */
    }
    run_quietly(place->clients[MAIN],
                "MSET a text b other n 7\r\nSETRANGE large 100000 x\r\nSET e v EXAT 4000000000\r\n"
                "HSET h f 1 g 2\r\nSADD s 1 2\r\nZADD z 1 m 2 n\r\nRPUSH l 1 2 3\r\n");
    run_quietly(place->clients[LISTENER],
                "HELLO 3\r\nSUBSCRIBE heard\r\nPSUBSCRIBE h* __key*\r\nCLIENT TRACKING ON BCAST\r\n");
    run_quietly(place->clients[MONITOR], "MONITOR\r\n");
}

static void close_place(struct place *place) {
    bzs_worker_enter(NULL);
    require(bzs_instance_close(&place->instance) == BLITZDB_OK, "the server ends");
    bzs_messages_close(&place->messages);
    bzs_config_deinit(&place->config);
}

/* ---- One run ---- */

/** What became of a line. */
struct outcome {
    struct answer answer; /* to the last command */
    struct answer state;  /* of the data behind it */
    bool closes;
    uint64_t allocations;
};

static void free_outcome(struct outcome *outcome) {
    free(outcome->answer.bytes);
    free(outcome->state.bytes);
}

/** Writes one command of a line, with its line end. An @ before a name stands for itself. */
static void expand(const char *command, size_t size, char text_out[TEXT_MAX]) {
    size_t used = 0;
    for (size_t i = 0; i < size; i++) {
        bool is_long = command[i] == '@' && strspn(command + i + 1, "_abcdefghijklmnopqrstuvwxyz") == 0;
        size_t times = is_long ? LONG_WORD : 1;
        memset(text_out + used, is_long ? 'x' : command[i], times);
        used += times;
    }
    memcpy(text_out + used, "\r\n", 3);
}

/** Whether a command has run in some line, by bzs_command_id(). */
static bool has_run[BZS_COMMAND_ROWS_MAX];

static bool is_whole(const struct answer *answer) {
    for (size_t at = 0; at < answer->size;) {
        at = reply_end(answer->bytes, answer->size, at, 0);
        if (at == 0)
            return false;
    }
    return true;
}

static void look_at_data(struct place *place, struct outcome *outcome) {
    struct bzs_connection *looker = connect_client(place->clients[MAIN]->session.worker);
    turn(looker, look, &outcome->state);
    bzs_connection_destroy(looker);
}

/** Runs a line; the nth allocation of its last command fails, or none if that is 0. */
static struct outcome run_line(const char *line, uint64_t nth, bool for_good) {
    static char text[TEXT_MAX];
    struct outcome outcome = {.closes = false};
    struct place place;
    open_place(&place);
    struct bzs_connection *client = place.clients[MAIN];
    const char *command = line[0] == '~' || line[0] == '*' ? line + 1 : line;
    for (const char *bar; (bar = strchr(command, '|')) != NULL; command = bar + 1) {
        expand(command, (size_t)(bar - command), text);
        run_quietly(client, text);
    }
    expand(command, strlen(command), text);
    fault.for_good = for_good;
    fault.count = 0;
    fault.nth = nth;
    fault.armed = true;
    turn(client, text, &outcome.answer);
    fault.armed = false;
    outcome.allocations = fault.count;
    outcome.closes = is_closing(client);
    if (client->session.command != NULL)
        has_run[bzs_command_id(client->session.command)] = true;
    look_at_data(&place, &outcome);
    if (!outcome.closes && !bzs_session_is_waiting(&client->session)) {
        struct answer pong = {NULL, 0};
        turn(client, "CLIENT REPLY ON\r\nPING\r\n", &pong);
        require(pong.size > 0 && is_whole(&pong), line);
        free(pong.bytes);
    }
    close_place(&place);
    return outcome;
}

/* ---- What must hold ---- */

static bool is_same(const struct answer *left, const struct answer *right) {
    return left->size == right->size &&
           (left->size == 0 || memcmp(left->bytes, right->bytes, left->size) == 0);
}

/** True if a reply, or a part of one, says that memory ran out. */
static bool says_oom(const struct answer *answer) {
    static const char *const words[] = {"-OOM ", " OOM ", "-ERR Insufficient memory, "};
    for (size_t i = 0; answer->size > 0 && i < sizeof(words) / sizeof(words[0]); i++)
        if (memmem(answer->bytes, answer->size, words[i], strlen(words[i])) != NULL)
            return true;
    return false;
}

static void report(const char *line, uint64_t nth, const char *what, const struct answer *answer) {
    if (violations++ < VIOLATIONS_SHOWN)
        fprintf(stderr, "%s, allocation %llu: %s: %.*s\n", line, (unsigned long long)nth, what,
                (int)(answer->size < 200 ? answer->size : 200), answer->bytes != NULL ? answer->bytes : "");
}

static void judge(const char *line, uint64_t nth, const struct outcome *good, const struct outcome *found,
                  const struct answer *before) {
    bool may_differ = line[0] == '~';
    bool is_done = is_same(&found->answer, &good->answer) || (may_differ && !says_oom(&found->answer));
    points++;
    if (!is_whole(&found->answer) && !found->closes)
        report(line, nth, "half a reply", &found->answer);
    if (!is_done && !says_oom(&found->answer) && !found->closes)
        report(line, nth, "a wrong reply", &found->answer);
    bool is_as_before = is_same(&found->state, before);
    bool is_as_after = is_same(&found->state, &good->state);
    if (!is_as_before && !is_as_after && line[0] != '*')
        report(line, nth, "half of the work", &found->state);
    if (says_oom(&found->answer) && !is_as_before && line[0] != '*')
        report(line, nth, "refused, and done", &found->state);
    if (is_done && !found->closes && !is_as_after)
        report(line, nth, "answered, and not done", &found->state);
}

/** The data before the last command. */
static struct outcome run_preamble(const char *line) {
    char text[TEXT_MAX];
    const char *bar = strrchr(line, '|');
    snprintf(text, sizeof(text), "%.*s|PING", bar != NULL ? (int)(bar - line) : 4,
             bar != NULL ? line : "PING");
    return run_line(text, 0, false);
}

static void sweep(const char *line) {
    struct outcome before = run_preamble(line);
    struct outcome good = run_line(line, 0, false);
    if (!is_whole(&good.answer))
        report(line, 0, "half a reply without any fault", &good.answer);
    for (int for_good = 0; for_good < 2; for_good++) {
        for (uint64_t nth = 1; nth <= good.allocations; nth++) {
            struct outcome found = run_line(line, nth, for_good);
            judge(line, nth, &good, &found, &before.state);
            free_outcome(&found);
        }
    }
    free_outcome(&good);
    free_outcome(&before);
}

/** What groups subcommands only, and what ends the server. */
static bool is_left_out(const struct bzs_command *command) {
    return command->handler == NULL || strcmp(command->name, "shutdown") == 0;
}

/** Sweeps a command of which the table says nothing, with as many words as it takes. */
static void sweep_without_line(const struct bzs_command *command) {
    char line[256];
    size_t used = (size_t)snprintf(line, sizeof(line), "%s", command->name);
    char *bar = strchr(line, '|');
    if (bar != NULL)
        *bar = ' ';
    for (int words = bar != NULL ? 2 : 1; words < abs(command->arity); words++)
        used += (size_t)snprintf(line + used, sizeof(line) - used, " 1");
    sweep(line);
    if (!has_run[bzs_command_id(command)])
        report(line, 0, "is not run", &(struct answer){NULL, 0});
}

int main(int argc, char *argv[]) {
    for (int i = 1; i < argc; i++)
        sweep(argv[i]);
    for (size_t i = 0; argc == 1 && i < sizeof(command_lines) / sizeof(command_lines[0]); i++)
        sweep(command_lines[i]);
    struct bzs_catalog_walk walk = {0};
    for (const struct bzs_command *command; argc == 1 && (command = bzs_catalog_next(&walk)) != NULL;)
        if (!has_run[bzs_command_id(command)] && !is_left_out(command))
            sweep_without_line(command);
    printf("points %llu, violations %llu\n", (unsigned long long)points, (unsigned long long)violations);
    return violations == 0 ? 0 : 1;
}
