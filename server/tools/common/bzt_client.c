#include "bzt_client.h"

#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/decimal.h"
#include "base/input.h"
#include "bzt_greeting.h"
#include "bzt_reader.h"

enum {
    RECEIVE_SIZE = 64 * 1024,
    UNPARSED_MAX = 16 << 20, /* that much is received while sending before it is looked at */
    WORDS_MAX = 32
};

struct bzt_client {
    struct bzt_socket socket;
    int interrupt_fd;
    unsigned protocol;
    unsigned read_timeout_ms;
    struct bzs_input out; /**< to be sent */
    struct bzs_input in;  /**< received and not yet parsed */
    struct bzt_reader reader;
    char name[BZT_ENDPOINT_NAME_SIZE];
    struct bzt_error login_refusal; /**< empty: there was none */
};

struct bzt_client *bzt_client_open(const struct bzt_endpoint *endpoint, struct bzt_error *error) {
    struct bzt_socket socket;
    if (!bzt_socket_open(endpoint, &socket, error))
        return NULL;
    struct bzt_client *client = calloc(1, sizeof *client);
    if (client == NULL) {
        bzt_error_set(error, "out of memory");
        bzt_socket_close(&socket);
        return NULL;
    }
    client->socket = socket;
    client->interrupt_fd = endpoint->interrupt_fd;
    client->protocol = 2;
    client->read_timeout_ms = endpoint->read_timeout_ms;
    bzt_endpoint_name(endpoint, client->name);
    bzt_reader_init(&client->reader);
    if (bzt_greet(client, endpoint, error))
        return client;
    bzt_client_close(client);
    return NULL;
}

void bzt_client_note_login_refusal(struct bzt_client *client, const char *answer) {
    bzt_error_set(&client->login_refusal, "AUTH failed: %s", answer);
}

const char *bzt_client_login_refusal(const struct bzt_client *client) {
    return client->login_refusal.text;
}

void bzt_client_close(struct bzt_client *client) {
    if (client == NULL)
        return;
    struct bzt_socket socket = bzt_client_detach(client);
    bzt_socket_close(&socket);
}

struct bzt_socket bzt_client_detach(struct bzt_client *client) {
    struct bzt_socket socket = client->socket;
    bzs_input_deinit(&client->out);
    bzs_input_deinit(&client->in);
    bzt_reader_deinit(&client->reader);
    free(client);
    return socket;
}

bool bzt_client_append_raw(struct bzt_client *client, const void *data, size_t size) {
    return bzs_input_append(&client->out, data, size);
}

/** Writes a line such as "$12" and returns its end. */
static char *put_header(char *at, char type, size_t number) {
    *at++ = type;
    at += bzs_format_integer((int64_t)number, at);
    *at++ = '\r';
    *at++ = '\n';
    return at;
}

bool bzt_client_append(struct bzt_client *client, size_t argc, const struct bzt_slice argv[]) {
    enum { FRAME_SIZE = BZS_DECIMAL_SIZE + 8 };
    struct bzs_input *out = &client->out;
    size_t total = FRAME_SIZE;
    for (size_t i = 0; i < argc; i++)
        total += argv[i].size + FRAME_SIZE;
    if (!bzs_input_reserve(out, total))
        return false;
    char *at = put_header(out->data + out->end, '*', argc);
    for (size_t i = 0; i < argc; i++) {
        at = put_header(at, '$', argv[i].size);
        if (argv[i].size > 0)
            memcpy(at, argv[i].data, argv[i].size);
        at += argv[i].size;
        *at++ = '\r';
        *at++ = '\n';
    }
    out->end = (size_t)(at - out->data);
    return true;
}

/** Appends a command of texts up to NULL. */
static bool append_list(struct bzt_client *client, va_list words) {
    struct bzt_slice argv[WORDS_MAX];
    size_t argc = 0;
    for (const char *word = va_arg(words, const char *); word != NULL; word = va_arg(words, const char *)) {
        if (argc == WORDS_MAX)
            return false;
        argv[argc++] = (struct bzt_slice){word, strlen(word)};
    }
    return bzt_client_append(client, argc, argv);
}

bool bzt_client_append_words(struct bzt_client *client, ...) {
    va_list words;
    va_start(words, client);
    bool fine = append_list(client, words);
    va_end(words);
    return fine;
}

size_t bzt_client_unsent(const struct bzt_client *client) {
    return bzs_input_size(&client->out);
}

static bool lose(const struct bzt_client *client, const char *doing, const char *reason,
                 struct bzt_error *error) {
    return bzt_error_set(error, "cannot %s %s: %s", doing, client->name, reason);
}

/** Receives what is there; nothing there is fine. */
static bool receive(struct bzt_client *client, struct bzt_error *error) {
    if (!bzs_input_reserve(&client->in, RECEIVE_SIZE))
        return lose(client, "read from", "out of memory", error);
    struct bzs_input *in = &client->in;
    ssize_t size = bzt_socket_receive(&client->socket, in->data + in->end, in->capacity - in->end);
    if (size > 0)
        in->end += (size_t)size;
    if (size > 0 || (size < 0 && (errno == EAGAIN || errno == EINTR)))
        return true;
    if (size == 0 || errno == ECONNRESET)
        return bzt_error_set(error, "%s closed the connection", client->name) ||
               bzt_socket_advise(&client->socket, error);
    return lose(client, "read from", strerror(errno), error);
}

static int64_t read_timeout(const struct bzt_client *client) {
    return client->read_timeout_ms > 0 ? (int64_t)client->read_timeout_ms : -1;
}

/** Waits until the socket can be written to, and receives meanwhile. */
static bool wait_to_send(struct bzt_client *client, struct bzt_error *error) {
    switch (
        bzt_socket_wait(client->socket.fd, POLLIN | POLLOUT, client->interrupt_fd, read_timeout(client))) {
    case BZT_WAIT_READY:
        return receive(client, error);
    case BZT_WAIT_TIMEOUT:
        return lose(client, "send to", "it accepted no more data within --read-timeout", error);
    case BZT_WAIT_INTERRUPTED:
        return lose(client, "send to", "interrupted", error);
    default:
        return lose(client, "send to", strerror(errno), error);
    }
}

/** Sends until all is sent, or until so much was received that it has to be parsed first. */
static bool send_some(struct bzt_client *client, struct bzt_error *error) {
    struct bzs_input *out = &client->out;
    while (bzs_input_size(out) > 0 && bzs_input_size(&client->in) < UNPARSED_MAX) {
        ssize_t size = bzt_socket_send(&client->socket, out->data + out->begin, bzs_input_size(out));
        if (size >= 0)
            bzs_input_consume(out, (size_t)size);
        else if (errno == EAGAIN && !wait_to_send(client, error))
            return false;
        else if (errno == EPIPE || errno == ECONNRESET)
            return lose(client, "send to", "it closed the connection", error) ||
                   bzt_socket_advise(&client->socket, error);
        else if (errno != EAGAIN && errno != EINTR)
            return lose(client, "send to", strerror(errno), error);
    }
    return true;
}

bool bzt_client_flush(struct bzt_client *client, struct bzt_error *error) {
    if (!send_some(client, error)) {
        bzs_input_deinit(&client->out);
        return false;
    }
    return bzt_client_unsent(client) == 0 ||
           lose(client, "send to", "it sends unrequested data and does not read", error);
}

void bzt_client_end_sending(struct bzt_client *client) {
    bzt_socket_end_sending(&client->socket);
}

/** Takes the next reply out of what was received. */
static enum bzt_read_result parse(struct bzt_client *client, struct bzt_reply **reply_out) {
    struct bzs_input *in = &client->in;
    size_t taken;
    enum bzt_read_result result =
        bzt_reader_take(&client->reader, in->data + in->begin, bzs_input_size(in), &taken);
    bzs_input_consume(in, taken);
    if (result != BZT_READ_REPLY)
        return result;
    *reply_out = bzt_reader_release(&client->reader);
    return *reply_out != NULL ? BZT_READ_REPLY : BZT_READ_NO_MEMORY;
}

static enum bzt_outcome fail_to_parse(const struct bzt_client *client, enum bzt_read_result result,
                                      struct bzt_error *error) {
    const char *reason = result == BZT_READ_TOO_LARGE   ? "the reply is larger than is allowed here"
                         : result == BZT_READ_NO_MEMORY ? "out of memory"
                                                        : "it does not speak the Redis protocol";
    lose(client, "read from", reason, error);
    return BZT_FAILED;
}

enum bzt_outcome bzt_client_next(struct bzt_client *client, int timeout_ms, struct bzt_reply **reply_out,
                                 struct bzt_error *error) {
    for (;;) {
        enum bzt_read_result result = BZT_READ_MORE;
        if (!send_some(client, error))
            return BZT_FAILED;
        if (bzs_input_size(&client->in) > 0)
            result = parse(client, reply_out);
        if (result == BZT_READ_REPLY)
            return BZT_GOT_REPLY;
        if (result != BZT_READ_MORE)
            return fail_to_parse(client, result, error);
        if (bzt_client_unsent(client) > 0)
            continue;
        enum bzt_wait waited = bzt_socket_wait(client->socket.fd, POLLIN, client->interrupt_fd, timeout_ms);
        if (waited == BZT_WAIT_TIMEOUT)
            return BZT_TIMED_OUT;
        if (waited == BZT_WAIT_INTERRUPTED)
            return BZT_INTERRUPTED;
        if (!receive(client, error))
            return BZT_FAILED;
    }
}

struct bzt_reply *bzt_client_read(struct bzt_client *client, struct bzt_error *error) {
    for (;;) {
        struct bzt_reply *reply;
        switch (bzt_client_next(client, (int)read_timeout(client), &reply, error)) {
        case BZT_GOT_REPLY:
            if (reply->type != BZT_PUSH)
                return reply;
            bzt_reply_destroy(reply);
            break;
        case BZT_TIMED_OUT:
            lose(client, "read from", "no answer within --read-timeout", error);
            return NULL;
        case BZT_INTERRUPTED:
            lose(client, "read from", "interrupted", error);
            return NULL;
        default:
            return NULL;
        }
    }
}

struct bzt_reply *bzt_client_call(struct bzt_client *client, struct bzt_error *error, ...) {
    va_list words;
    va_start(words, error);
    bool fine = append_list(client, words);
    va_end(words);
    if (fine)
        return bzt_client_read(client, error);
    bzt_error_set(error, "out of memory");
    return NULL;
}

void bzt_client_take_any_size(struct bzt_client *client) {
    client->reader.memory_max = SIZE_MAX / 2;
}

void bzt_client_set_timeout(struct bzt_client *client, unsigned timeout_ms) {
    client->read_timeout_ms = timeout_ms;
}

unsigned bzt_client_protocol(const struct bzt_client *client) {
    return client->protocol;
}

void bzt_client_set_protocol(struct bzt_client *client, unsigned protocol) {
    client->protocol = protocol;
}

int bzt_client_fd(const struct bzt_client *client) {
    return client->socket.fd;
}

const char *bzt_client_name(const struct bzt_client *client) {
    return client->name;
}
