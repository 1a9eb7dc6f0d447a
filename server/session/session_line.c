/**
 * @file
 * @brief Writes a session's line of CLIENT LIST. Any thread may do so under the worker's `sessions_mutex`.
 */
#include <limits.h>
#include <string.h>

#include "acl/user.h"
#include "base/decimal.h"
#include "catalog/declaration.h"
#include "pubsub/peer.h"
#include "session/address.h"
#include "session/session.h"
#include "session/shared/worker.h"

enum { FLAGS_SIZE = 16 };
/* A user's name, and the name and version of a client library, are cut off. Other texts are shown whole. */
enum { USER_NAME_MAX = 256, LIBRARY_TEXT_MAX = 64, TEXT_MAX = INT_MAX };

/** The letters of Redis, in its order. */
static void describe_flags(const struct bzs_session *session, char text_out[FLAGS_SIZE]) {
    const struct bzs_peer *peer = atomic_load(&session->peer);
    unsigned modes = atomic_load_explicit(&session->modes, memory_order_relaxed);
    unsigned tracking = peer != NULL ? atomic_load_explicit(&peer->tracking, memory_order_relaxed) : 0;
    const struct {
        bool is_set;
        char letter;
    } letters[] = {
        {(modes & BZS_MODE_MONITOR) != 0, 'O'},
        {(modes & BZS_MODE_SUBSCRIBED) != 0, 'P'},
        {atomic_load_explicit(&session->multi_commands, memory_order_relaxed) >= 0, 'x'},
        {atomic_load_explicit(&session->blocked, memory_order_relaxed) != BZS_NOT_BLOCKED, 'b'},
        {(tracking & BZS_TRACKING_ON) != 0, 't'},
        {(tracking & BZS_TRACKING_BROKEN) != 0, 'R'},
        {(tracking & BZS_TRACKING_BCAST) != 0, 'B'},
        {bzs_address_is_path(session->address), 'U'},
        {(modes & BZS_MODE_NO_EVICT) != 0, 'e'},
        {(modes & BZS_MODE_NO_TOUCH) != 0, 'T'},
    };
    size_t size = 0;
    for (size_t i = 0; i < sizeof(letters) / sizeof(letters[0]); i++)
        if (letters[i].is_set)
            text_out[size++] = letters[i].letter;
    if (size == 0)
        text_out[size++] = 'N';
    text_out[size] = '\0';
}

/** Fills in the numbers of subscriptions; returns who takes the invalidations, -1: nothing is tracked. */
static int64_t describe_peer(const struct bzs_session *session, unsigned subscribed_out[]) {
    struct bzs_peer *peer = atomic_load(&session->peer);
    for (unsigned i = 0; i < BZS_SUBSCRIPTION_KINDS; i++)
        subscribed_out[i] = peer != NULL ? atomic_load(&peer->subscribed[i]) : 0;
    return bzs_peer_redirection_id(peer);
}

/* A line has about 30 fields, so the following functions avoid printf(), which would take most of the time.
 */

/** Appends a label and at most `size_max` bytes of a text, which may be NULL. */
static void put_text(struct bzs_reply *line, const char *label, const char *text, size_t size_max) {
    bzs_reply_raw(line, label, strlen(label));
    if (text != NULL)
        bzs_reply_raw(line, text, strnlen(text, size_max));
}

static void put_number(struct bzs_reply *line, const char *label, int64_t number) {
    char digits[BZS_DECIMAL_SIZE];
    bzs_reply_raw(line, label, strlen(label));
    bzs_reply_raw(line, digits, bzs_format_integer(number, digits));
}

/** Appends the fields from `qbuf` to `events`. */
static void describe_buffers(const struct bzs_session *session, struct bzs_reply *line) {
    const int64_t input = (int64_t)atomic_load_explicit(&session->input_bytes, memory_order_relaxed);
    const int64_t input_room = (int64_t)atomic_load_explicit(&session->input_room, memory_order_relaxed);
    const int64_t output = (int64_t)atomic_load_explicit(&session->output_bytes, memory_order_relaxed);
    const int64_t output_room = (int64_t)atomic_load_explicit(&session->output_room, memory_order_relaxed);
    const int64_t multi_bytes = (int64_t)atomic_load_explicit(&session->multi_bytes, memory_order_relaxed);
    put_number(line, " qbuf=", input);
    put_number(line, " qbuf-free=", input_room > input ? input_room - input : 0);
    put_number(line, " argv-mem=0 multi-mem=", multi_bytes);
    put_number(line, " rbs=", output_room);
    put_number(line, " rbp=", output_room);
    put_number(line, " obl=0 oll=0 omem=", output);
    put_number(line, " tot-mem=",
               (int64_t)session->worker->owner->session_bytes + input_room + output_room + multi_bytes);
    put_text(line, " events=", output > 0 ? "rw" : "r", TEXT_MAX);
}

void bzs_session_describe(const struct bzs_session *session, int64_t tick_ms, struct bzs_reply *line_out) {
    const struct bzs_command *command = atomic_load_explicit(&session->command, memory_order_relaxed);
    const int64_t idle_ms = tick_ms - atomic_load_explicit(&session->last_ms, memory_order_relaxed);
    unsigned subscribed[BZS_SUBSCRIPTION_KINDS];
    char flags[FLAGS_SIZE];
    const int64_t redirect = describe_peer(session, subscribed);
    describe_flags(session, flags);
    put_number(line_out, "id=", (int64_t)session->id);
    put_text(line_out, " addr=", session->address, TEXT_MAX);
    put_text(line_out, " laddr=", bzs_session_local_address(session), TEXT_MAX);
    put_number(line_out, " fd=", session->fd);
    put_text(line_out, " name=", session->name, TEXT_MAX);
    put_number(line_out, " age=", (tick_ms - session->created_ms) / 1000);
    put_number(line_out, " idle=", idle_ms > 0 ? idle_ms / 1000 : 0);
    put_text(line_out, " flags=", flags, TEXT_MAX);
    put_number(line_out, " db=", session->keyspace);
    put_number(line_out, " sub=", subscribed[BZS_SUBSCRIPTION_CHANNEL]);
    put_number(line_out, " psub=", subscribed[BZS_SUBSCRIPTION_PATTERN]);
    put_number(line_out, " ssub=", subscribed[BZS_SUBSCRIPTION_SHARD]);
    put_number(line_out, " multi=", atomic_load_explicit(&session->multi_commands, memory_order_relaxed));
    put_number(line_out, " watch=", atomic_load_explicit(&session->watch_count, memory_order_relaxed));
    describe_buffers(session, line_out);
    put_text(line_out, " cmd=", command != NULL ? command->name : "NULL", TEXT_MAX);
    put_text(line_out, " user=", session->user->name.data, USER_NAME_MAX);
    put_number(line_out, " redir=", redirect);
    put_number(line_out, " resp=", session->protocol);
    put_text(line_out, " lib-name=", session->library_name, LIBRARY_TEXT_MAX);
    put_text(line_out, " lib-ver=", session->library_version, LIBRARY_TEXT_MAX);
    bzs_reply_raw(line_out, "\n", 1);
}
