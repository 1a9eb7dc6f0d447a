/* EXEC replies with exactly one element for each command, and the next reply follows them. */
#include "base/buffer_heap.h"
#include "command_lines.h"
#include "refuse_allocations.h"
#include "server_fixture.h"
#include "session/multi.h"
#include "whole_reply.h"

static char answers[512 * 1024];
static size_t answers_size;

static void open_server(void) {
    char text[] = "bind 127.0.0.1\nport 0\nthreads 1\nloglevel warning\n ";
    create_server_with(text);
}

/** Sends an inline command, in which @ is replaced by a word, and keeps the reply. */
static void send_line(struct bzs_connection *client, const char *words) {
    char line[256];
    snprintf(line, sizeof(line), "%s\r\n", words);
    for (char *at = line; (at = strchr(at, '@')) != NULL;)
        *at = 'x';
    struct bzs_slice answer = ask(client, line);
    cr_assert_leq(answers_size + answer.size, sizeof(answers));
    memcpy(answers + answers_size, answer.data, answer.size);
    answers_size += answer.size;
}

/** Returns the number of replies, not counting pushes, or 0 if one is incomplete. */
static size_t count_replies(void) {
    size_t count = 0;
    for (size_t at = 0; at < answers_size;) {
        count += answers[at] != '>';
        at = reply_end(answers, answers_size, at, 0);
        if (at == 0)
            return 0;
    }
    return count;
}

/** Runs a command between two others in a transaction. Returns false if it closed the connection. */
static bool run_in_transaction(const char *hello, const char *line) {
    const char *const lines[] = {hello, "MULTI", "ECHO before", line, "ECHO behind", "EXEC", "ECHO last"};
    struct bzs_connection *client = connect_client();
    answers_size = 0;
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++)
        send_line(client, lines[i]);
    bool is_open = !bzs_session_is_over(&client->session);
    bzs_connection_destroy(client);
    return is_open;
}

/* No command can make the replies of a connection get out of step with its requests. */
Test(multi, announces_what_comes) {
    static const char *const protocols[] = {"HELLO 2", "HELLO 3"};
    for (size_t i = 0; i < sizeof(command_lines) / sizeof(command_lines[0]); i++) {
        const char *line = command_lines[i] + strspn(command_lines[i], "~*");
        for (int k = 0; k < 2 && strchr(line, '|') == NULL; k++) {
            open_server();
            if (run_in_transaction(protocols[k], line))
                cr_expect_eq(count_replies(), 7, "%s, %s: %.*s", protocols[k], line, (int)answers_size,
                             answers);
            destroy_server();
        }
    }
}

static void expect(const char *const lines[], const char *last_answer) {
    open_server();
    struct bzs_connection *client = connect_client();
    for (; *lines != NULL; lines++) {
        answers_size = 0;
        send_line(client, *lines);
    }
    cr_expect_eq(answers_size, strlen(last_answer), "%.*s", (int)answers_size, answers);
    cr_expect_eq(memcmp(answers, last_answer, answers_size), 0, "%.*s", (int)answers_size, answers);
    bzs_connection_destroy(client);
    destroy_server();
}

/* A transaction that would mute its replies is refused as a whole. */
Test(multi, refuses_to_mute) {
    expect((const char *const[]){"MULTI", "CLIENT REPLY SKIP", NULL},
           "-ERR Command not allowed inside a transaction\r\n");
    expect((const char *const[]){"MULTI", "ECHO a", "CLIENT REPLY OFF", "EXEC", NULL},
           "-EXECABORT Transaction discarded because of previous errors.\r\n");
}

/* Each channel would get a reply of its own, which EXEC cannot announce. */
Test(multi, refuses_several_subscriptions_at_once) {
    expect((const char *const[]){"MULTI", "SUBSCRIBE a b", "EXEC", NULL},
           "*1\r\n-ERR 'subscribe' takes one name at a time inside a transaction\r\n");
    expect((const char *const[]){"HELLO 3", "SUBSCRIBE a b", "MULTI", "UNSUBSCRIBE", "EXEC", NULL},
           "*1\r\n-ERR 'unsubscribe' takes one name at a time inside a transaction\r\n");
    expect((const char *const[]){"MULTI", "SUBSCRIBE a", "EXEC", NULL},
           "*1\r\n*3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:1\r\n");
}

enum { KIB = 1024, MIB = 1024 * KIB };

/** Leaves a command in the client's input buffer, as if all but its final line break had arrived. */
static void buffer_command(struct bzs_connection *client, const char *name, size_t argument_size) {
    char text[KIB];
    const int length =
        snprintf(text, sizeof(text), "*2\r\n$%zu\r\n%s\r\n$%zu\r\n", strlen(name), name, argument_size);
    cr_assert(bzs_input_append(&client->input, text, (size_t)length));
    memset(text, 'x', KIB);
    for (size_t i = 0; i < argument_size / KIB; i++)
        cr_assert(bzs_input_append(&client->input, text, KIB));
}

static bool replies(struct bzs_connection *client, const char *text, const char *expected) {
    const struct bzs_slice reply = ask(client, text);
    return reply.size == strlen(expected) && memcmp(reply.data, expected, reply.size) == 0;
}

Test(multi, a_large_command_takes_over_the_input_buffer, .init = open_server, .fini = destroy_server) {
    bzs_buffer_heap_start();
    struct bzs_connection *client = connect_client();
    run(client, "MULTI\r\n");
    buffer_command(client, "EXISTS", MIB + KIB);
    const char *input = client->input.data;
    cr_assert(replies(client, "\r\nECHO a\r\nEXEC\r\nEC", "+QUEUED\r\n"));

    const struct bzs_multi *multi = client->session.multi;
    cr_assert(multi->commands[0]->input == input && multi->memory_bytes > MIB);
    cr_assert_lt(bzs_buffer_heap_sizes().used_bytes, MIB + 128 * KIB, "the unused capacity is given up");
    cr_assert(client->commands_left &&
              replies(client, "HO b\r\n", "+QUEUED\r\n*2\r\n:0\r\n$1\r\na\r\n$1\r\nb\r\n"));
    cr_assert_eq(bzs_buffer_heap_sizes().used_bytes, 0);
    bzs_connection_destroy(client);
}

/** The outcomes of a transaction whose large command arrives while memory runs out. */
enum outcome { DROPPED, REFUSED, COMMITTED };

static enum outcome run_with_allocations(int allowed_count) {
    struct bzs_connection *client = connect_client();
    run(client, "MULTI\r\n");
    buffer_command(client, "EXISTS", MIB + KIB);
    allocations_left = allowed_count;
    const bool is_queued = replies(client, "\r\nEX", "+QUEUED\r\n");
    allocations_left = -1;

    const enum outcome outcome = client->session.close_now ? DROPPED : is_queued ? COMMITTED : REFUSED;
    if (outcome == COMMITTED)
        cr_assert(replies(client, "EC\r\n", "*1\r\n:0\r\n"));
    else if (outcome == REFUSED)
        cr_assert(strncmp(ask(client, "EC\r\n").data, "-EXECABORT", 10) == 0);
    bzs_connection_destroy(client);
    return outcome;
}

Test(multi, the_input_buffer_is_freed_if_memory_runs_out, .init = open_server, .fini = destroy_server) {
    bool has_occurred[COMMITTED + 1] = {};
    bzs_buffer_heap_start();
    for (int allowed_count = 0; !has_occurred[COMMITTED]; allowed_count++) {
        has_occurred[run_with_allocations(allowed_count)] = true;
        cr_assert_eq(bzs_buffer_heap_sizes().used_bytes, 0, "after %d allocations", allowed_count);
    }
    cr_assert(has_occurred[DROPPED] && has_occurred[REFUSED]);
}

Test(multi, other_commands_are_copied, .init = open_server, .fini = destroy_server) {
    struct bzs_connection *client = connect_client();
    run(client, "MULTI\r\n");
    buffer_command(client, "EXISTS", MIB - KIB);
    run(client, "\r\n");
    buffer_command(client, "AUTH", 2 * MIB); /* The password is wiped from the input. */
    run(client, "\r\n");

    /* Each of these two commands shares the buffer with the other. */
    buffer_command(client, "EXISTS", MIB);
    cr_assert(bzs_input_append(&client->input, "\r\n", 2));
    buffer_command(client, "EXISTS", 2 * MIB);
    run(client, "\r");
    run(client, "\n");

    /* The headers of these arguments take most of the buffer. */
    run(client, "*120001\r\n$6\r\nEXISTS\r\n");
    for (int i = 0; i < 120000; i++)
        cr_assert(bzs_input_append(&client->input, "$9\r\nshort-key\r\n", 15));
    run(client, "");

    const struct bzs_multi *multi = client->session.multi;
    cr_assert_eq(multi->command_count, 5);
    for (size_t i = 0; i < multi->command_count; i++)
        cr_assert_null(multi->commands[i]->input);
    bzs_connection_destroy(client);
}
