#include "session/dispatch/monitor.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "pubsub/mailbox.h"
#include "pubsub/peer.h"
#include "session/address.h"
#include "session/session.h"
#include "session/shared/deferred.h"
#include "session/shared/shared.h"

static const struct bzs_slice everybody = {"", 0};

/** The letter behind the backslash for a character that has one, else 0. */
static char escape_of(char c) {
    static const char from[] = "\\\"\n\r\t\a\b";
    static const char to[] = "\\\"nrtab";
    const char *at = c != '\0' ? strchr(from, c) : NULL;
    return at != NULL ? to[at - from] : 0;
}

static void put_quoted(struct bzs_reply *line, struct bzs_slice text) {
    static const char digits[] = "0123456789abcdef";
    char piece[512] = " \"";
    size_t size = 2;
    for (size_t i = 0; i < text.size; i++) {
        const unsigned char c = (unsigned char)text.data[i];
        if (c >= ' ' && c <= '~' && c != '"' && c != '\\') {
            piece[size++] = text.data[i];
        } else if (c <= '\\' && escape_of(text.data[i]) != 0) {
            piece[size++] = '\\';
            piece[size++] = escape_of(text.data[i]);
        } else {
            memcpy(piece + size, (const char[]){'\\', 'x', digits[c >> 4], digits[c & 15]}, 4);
            size += 4;
        }
        if (size > sizeof(piece) - 4) {
            bzs_reply_raw(line, piece, size);
            size = 0;
        }
    }
    piece[size++] = '"';
    bzs_reply_raw(line, piece, size);
}

/** Returns true for an argument that may be a password. */
static bool is_secret(const struct bzs_call *call, size_t index) {
    if ((call->command->traits & BZS_PRIVATE_AFTER_AUTH) == 0)
        return (call->command->traits & BZS_PRIVATE) != 0 && index > 0;
    return (index > 1 && bzs_slice_is(call->argv[index - 1], "auth")) ||
           (index > 2 && bzs_slice_is(call->argv[index - 2], "auth"));
}

static void put_line(struct bzs_reply *line, const struct bzs_call *call) {
    static const struct bzs_slice redacted = {"(redacted)", 10};
    char head[64 + BZS_ADDRESS_SIZE];
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    const char *address = call->session->address;
    size_t size = strlen(address);
    bool is_unix = bzs_address_is_path(address);
    snprintf(head, sizeof(head), "+%lld.%06ld [%u %s%.*s]", (long long)now.tv_sec, now.tv_nsec / 1000,
             atomic_load_explicit(&call->session->keyspace, memory_order_relaxed), is_unix ? "unix:" : "",
             (int)(size - (is_unix ? 2 : 0)), address);
    bzs_reply_raw(line, head, strlen(head));
    for (size_t i = 0; i < call->argc; i++)
        put_quoted(line, is_secret(call, i) ? redacted : call->argv[i]);
    bzs_reply_raw(line, "\r\n", 2);
}

static void send_to(void *user, struct bzs_peer *peer) {
    bzs_peer_post(peer, NULL, user);
}

static void send_line(struct bzs_server *server, const struct bzs_action *action) {
    struct bzs_reply line = {.data = (char *)(uintptr_t)action->parts->data, .size = action->parts->size};
    struct bzs_message *message = bzs_message_of_reply(BZS_MESSAGE_PLAIN, &line);
    if (message != NULL)
        bzs_topics_visit(&server->hub.monitors, everybody, send_to, message);
    bzs_message_release(message);
}

void bzs_monitor_show_always(const struct bzs_call *call) {
    if (atomic_load(&call->server->hub.monitors.member_count) == 0)
        return;
    struct bzs_reply line;
    bzs_reply_init(&line);
    put_line(&line, call);
    struct bzs_slice text = {line.data, line.size};
    if (!line.failed)
        bzs_defer(call->server, &(struct bzs_action){send_line, {0}, &text, 1, .is_diagnostic = true});
    bzs_reply_deinit(&line);
}

void bzs_monitor_show(const struct bzs_call *call) {
    if ((call->command->flags & (BZS_ADMIN | BZS_SKIP_MONITOR)) == 0 &&
        call->session->suspension.queued == NULL)
        bzs_monitor_show_always(call);
}
