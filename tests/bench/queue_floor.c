/* Shows the least that a server must spend on a Sidekiq job, including the network.
 *
 *     queue_floor PORT
 *
 * It has one queue of a fixed size, and ignores the names of keys. LPUSH hands its job to the client that has
 * waited longest in BRPOP, or else stores it. BRPOP has no timeout. Sidekiq's other commands get constant
 * replies. */
#include <stdio.h>
#include <string.h>

#include "floor_command.h"

enum { JOBS_MAX = 8192, JOB_REPLY_MAX = 512, CLIENTS_MAX = 256 };

/** A job, in the form of the reply to BRPOP. */
struct job {
    size_t size;
    char reply[JOB_REPLY_MAX];
};

static struct job jobs[JOBS_MAX];
static size_t first_job, job_count;
static int waiters[CLIENTS_MAX];
static size_t first_waiter, waiter_count;

/** The replies of each client's open transaction. */
static struct transaction {
    bool is_open;
    size_t count, size;
    char replies[256];
} transactions[CLIENTS_MAX];

static bool is_named(const struct command *command, const char *name) {
    return command->words->size == strlen(name) && memcmp(command->words->data, name, strlen(name)) == 0;
}

static char *put(char *to, const char *text) {
    return mempcpy(to, text, strlen(text));
}

/** Returns the oldest job. An empty queue begins at the first slot again, which is probably in the cache. */
static const struct job *take_job(void) {
    const struct job *job = &jobs[first_job];
    first_job = --job_count > 0 ? (first_job + 1) % JOBS_MAX : 0;
    return job;
}

static void push(struct word text) {
    floor_require(job_count < JOBS_MAX && text.size < JOB_REPLY_MAX - 64, "the queue has no room for a job");
    struct job *job = &jobs[(first_job + job_count++) % JOBS_MAX];
    char *end = job->reply + sprintf(job->reply, "*2\r\n$13\r\nqueue:default\r\n$%zu\r\n", text.size);
    job->size = (size_t)(put(mempcpy(end, text.data, text.size), "\r\n") - job->reply);
    if (waiter_count == 0)
        return;
    const struct job *oldest = take_job();
    floor_send(waiters[first_waiter], oldest->reply, oldest->size);
    first_waiter = (first_waiter + 1) % CLIENTS_MAX;
    waiter_count--;
}

static char *pop_or_wait(char *to, int client) {
    if (job_count == 0) {
        waiters[(first_waiter + waiter_count++) % CLIENTS_MAX] = client;
        return to;
    }
    const struct job *job = take_job();
    return mempcpy(to, job->reply, job->size);
}

static const char *constant_reply(const struct command *command) {
    if (is_named(command, "info"))
        return "$21\r\nredis_version:7.0.0\r\n\r\n";
    if (is_named(command, "script"))
        return "$1\r\n0\r\n";
    return is_named(command, "rpop") || is_named(command, "evalsha") ? "$-1\r\n" : ":1\r\n";
}

static char *run_in_transaction(char *to, struct transaction *transaction, const struct command *command) {
    if (is_named(command, "exec")) {
        transaction->is_open = false;
        return mempcpy(to + sprintf(to, "*%zu\r\n", transaction->count), transaction->replies,
                       transaction->size);
    }
    const char *reply = constant_reply(command);
    floor_require(transaction->size + strlen(reply) <= sizeof transaction->replies,
                  "a transaction is too long");
    transaction->size = (size_t)(put(transaction->replies + transaction->size, reply) - transaction->replies);
    transaction->count++;
    return put(to, "+QUEUED\r\n");
}

static char *run(char *to, int client, const struct command *command) {
    if (transactions[client].is_open)
        return run_in_transaction(to, &transactions[client], command);
    if (is_named(command, "brpop"))
        return pop_or_wait(to, client);
    if (is_named(command, "multi")) {
        transactions[client] = (struct transaction){.is_open = true};
        return put(to, "+OK\r\n");
    }
    if (is_named(command, "lpush") && command->count == 3)
        push(command->words[2]);
    return put(to, constant_reply(command));
}

static size_t respond(int client, const char *input, size_t size, const char **replies_out) {
    static char replies[FLOOR_INPUT_SIZE];
    char *to = replies;
    floor_require(client < CLIENTS_MAX, "there are too many clients");
    for (const char *at = input; at < input + size;) {
        struct command command;
        at = parse_command(at, input + size, &command);
        floor_require(to + JOB_REPLY_MAX <= replies + sizeof replies, "a read has too many commands");
        to = run(to, client, &command);
    }
    *replies_out = replies;
    return (size_t)(to - replies);
}

int main(int argc, char *argv[]) {
    return floor_serve(argc, argv, respond);
}
