/* EXEC replies with exactly one element for each command, and the next reply follows them. */
#include "command_lines.h"
#include "server_fixture.h"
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
