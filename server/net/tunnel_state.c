#include "net/tunnel_state.h"

#include "acl/user.h"
#include "base/byte_order.h"
#include "session/address.h"
#include "session/multi.h"
#include "session/shared/shared.h"
#include "session/shared/worker.h"

enum { NUMBERS_SIZE = 6, GROUP_ID_SIZE = 8 };

/* ---- Sessions ---- */

static struct bzs_slice text_of(const char *text) {
    return (struct bzs_slice){text != NULL ? text : "",
                              text != NULL ? strnlen(text, BZS_TUNNEL_TEXT_MAX) : 0};
}

static bool is_same(struct bzs_slice a, struct bzs_slice b) {
    return a.size == b.size && memcmp(a.data, b.data, a.size) == 0;
}

static uint8_t flags_of(const struct bzs_session *session) {
    const struct bzs_multi *multi = session->multi;
    return (session->authenticated ? BZS_TUNNEL_LOGGED_IN : 0) |
           (session->speaks_tls ? BZS_TUNNEL_SPEAKS_TLS : 0) |
           (session->user->needs_no_password ? BZS_TUNNEL_NO_PASSWORD : 0) |
           (session->user->is_on ? 0 : BZS_TUNNEL_USER_IS_OFF) |
           (session->worker->server->access.is_open ? 0 : BZS_TUNNEL_NEEDS_LOGIN) |
           (bzs_multi_is_open(multi) ? BZS_TUNNEL_IN_MULTI : 0) |
           (multi != NULL && multi->spoiled ? BZS_TUNNEL_SPOILED : 0) |
           (multi != NULL && multi->watch_count > 0 ? BZS_TUNNEL_LOST_WATCH : 0);
}

struct bzs_tunnel_state bzs_tunnel_state_of(const struct bzs_session *session) {
    struct bzs_slice user = session->user->name;
    /* A user name that is too long is left out, because a truncated name could belong to another user. */
    return (struct bzs_tunnel_state){.keyspace = session->keyspace,
                                     .protocol = session->protocol,
                                     .durability = session->durability,
                                     .modes = session->modes,
                                     .flags = flags_of(session),
                                     .user = user.size <= BZS_TUNNEL_TEXT_MAX ? user : text_of(NULL),
                                     .name = text_of(session->name),
                                     .library_name = text_of(session->library_name),
                                     .library_version = text_of(session->library_version)};
}

/**
 * Returns true if a login on the other member counts here. A login that needed no password does not count
 * where the user needs one. If the user is off on both members, the client logged in before that change, and
 * stays logged in as a direct client would.
 */
static bool accepts_login(const struct bzs_user *user, uint8_t flags) {
    return (user->is_on || (flags & BZS_TUNNEL_USER_IS_OFF) != 0) &&
           (user->needs_no_password || (flags & BZS_TUNNEL_NO_PASSWORD) == 0);
}

/** Logs the session in as the state's user. */
static bool apply_user(const struct bzs_tunnel_state *state, struct bzs_session *session) {
    struct bzs_access *access = &session->worker->server->access;
    session->needs_login = session->is_forwarded && (state->flags & BZS_TUNNEL_NEEDS_LOGIN) != 0;
    if ((state->flags & BZS_TUNNEL_LOGGED_IN) == 0) {
        if (session->authenticated) {
            session->unauthenticated_since_ms = session->worker->tick_ms;
            bzs_session_set_user(session, NULL);
        }
        return true;
    }
    if (session->authenticated && is_same(session->user->name, state->user))
        return true;
    struct bzs_user *user = state->user.size > 0 ? bzs_access_find(access, state->user) : NULL;
    if (user == NULL || !accepts_login(user, state->flags)) {
        bzs_user_release(user);
        return false;
    }
    bzs_session_set_user(session, user);
    return true;
}

static bool apply_text(struct bzs_session *session, char **text, struct bzs_slice value) {
    return is_same(text_of(*text), value) || bzs_session_set_text(session, text, value);
}

bool bzs_tunnel_state_apply(const struct bzs_tunnel_state *state, unsigned modes,
                            struct bzs_session *session) {
    if (state->keyspace >= session->worker->server->config->databases ||
        !bzs_session_select(session, state->keyspace) || !apply_user(state, session))
        return false;
    bzs_session_set_protocol(session, state->protocol);
    bzs_session_set_durability(session, (enum bzs_durability)state->durability);
    bzs_session_set_mode(session, modes & ~(unsigned)state->modes, false);
    bzs_session_set_mode(session, modes & state->modes, true);
    return apply_text(session, &session->name, state->name) &&
           apply_text(session, &session->library_name, state->library_name) &&
           apply_text(session, &session->library_version, state->library_version);
}

/* ---- Encoding ---- */

static char *put_u16(char *to, size_t number) {
    to[0] = (char)(number & 0xFF);
    to[1] = (char)(number >> 8);
    return to + 2;
}

static char *put_text(char *to, struct bzs_slice text) {
    memcpy(put_u16(to, text.size), text.data, text.size);
    return to + 2 + text.size;
}

static char *put_state(char *to, const struct bzs_tunnel_state *state) {
    to = put_u16(to, state->keyspace);
    *to++ = (char)state->protocol;
    *to++ = (char)state->durability;
    *to++ = (char)state->modes;
    *to++ = (char)state->flags;
    to = put_text(put_text(to, state->user), state->name);
    return put_text(put_text(to, state->library_name), state->library_version);
}

struct bzs_slice bzs_tunnel_state_encode(const struct bzs_tunnel_state *state,
                                         char room[BZS_TUNNEL_STATE_MAX]) {
    return (struct bzs_slice){room, (size_t)(put_state(room, state) - room)};
}

struct bzs_slice bzs_tunnel_state_encode_opening(const struct bzs_tunnel_opening *opening,
                                                 char room[BZS_TUNNEL_STATE_MAX]) {
    char *to = (char *)bzs_put_u64((uint8_t *)room, opening->group_id);
    to = put_state(put_text(put_text(to, opening->remote), opening->local), &opening->state);
    return (struct bzs_slice){room, (size_t)(to - room)};
}

/* ---- Decoding ---- */

static uint16_t load_u16(const char *from) {
    return (uint16_t)((uint8_t)from[0] | (uint8_t)from[1] << 8);
}

/**
 * Takes a text from the front of `rest`. Returns false if the text is too long, or has a line feed or a zero
 * byte, which would break CLIENT LIST.
 */
static bool take_text(struct bzs_slice *rest, size_t size_max, struct bzs_slice *text_out) {
    size_t size = rest->size >= 2 ? load_u16(rest->data) : SIZE_MAX;
    if (size > size_max || size > rest->size - 2)
        return false;
    *text_out = (struct bzs_slice){rest->data + 2, size};
    *rest = (struct bzs_slice){rest->data + 2 + size, rest->size - 2 - size};
    return memchr(text_out->data, '\0', size) == NULL && memchr(text_out->data, '\n', size) == NULL;
}

bool bzs_tunnel_state_decode(struct bzs_slice payload, struct bzs_tunnel_state *state_out) {
    if (payload.size < NUMBERS_SIZE)
        return false;
    const uint8_t *bytes = (const uint8_t *)payload.data;
    struct bzs_slice rest = {payload.data + NUMBERS_SIZE, payload.size - NUMBERS_SIZE};
    *state_out = (struct bzs_tunnel_state){.keyspace = load_u16(payload.data),
                                           .protocol = bytes[2],
                                           .durability = bytes[3],
                                           .modes = bytes[4],
                                           .flags = bytes[5]};
    return (state_out->protocol == 2 || state_out->protocol == 3) &&
           state_out->durability <= BZS_DURABILITY_NO &&
           take_text(&rest, BZS_TUNNEL_TEXT_MAX, &state_out->user) &&
           take_text(&rest, BZS_TUNNEL_TEXT_MAX, &state_out->name) &&
           take_text(&rest, BZS_TUNNEL_TEXT_MAX, &state_out->library_name) &&
           take_text(&rest, BZS_TUNNEL_TEXT_MAX, &state_out->library_version);
}

bool bzs_tunnel_state_decode_opening(struct bzs_slice payload, struct bzs_tunnel_opening *opening_out) {
    if (payload.size < GROUP_ID_SIZE)
        return false;
    struct bzs_slice rest = {payload.data + GROUP_ID_SIZE, payload.size - GROUP_ID_SIZE};
    opening_out->group_id = bzs_load_u64((const uint8_t *)payload.data);
    return take_text(&rest, BZS_ADDRESS_SIZE - 1, &opening_out->remote) &&
           take_text(&rest, BZS_ADDRESS_SIZE - 1, &opening_out->local) &&
           bzs_tunnel_state_decode(rest, &opening_out->state);
}
