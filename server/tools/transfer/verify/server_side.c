#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <blitzdb/expiry.h>

#include "base/clock.h"
#include "bzt_interrupt.h"
#include "protocol/rdb/libraries.h"
#include "server_keyspaces.h"
#include "server_reply.h"
#include "verify/side.h"

enum {
    FLIGHT_BYTES = 4 << 20,   /* the total size of the values that are requested at once */
    GUESSED_BYTES = 16 << 10, /* assumed if the server reports no size */
    RETRY_TIMEOUT_MS = 60000, /* how long a failover may take */
    PAUSE_MS = 100,
};

/* The connection to one master. */
struct link {
    struct bzt_client *client; /* NULL while there is no connection */
    bool has_expire_time;      /* the server knows PEXPIRETIME */
    bool is_selected, lacks_keyspace;
    unsigned keyspace;
};

struct server_side {
    struct bzx_side side;
    struct bzx_masters masters;
    struct bzx_choice choice;
    struct link *links;       /* one for each of `side.masters` */
    struct bzx_failure error; /* why the latest attempt failed */
    bool may_retry;
    char run_id[BZX_RUN_ID_SIZE];
    struct bzx_packing scratch;

    size_t master; /* the master that is being scanned */
    bool has_keyspaces;
    struct bzx_server_keyspaces keyspaces; /* the keyspaces of that master */
    unsigned index;                        /* the index of the current keyspace in that list */
    char cursor[BZS_DECIMAL_SIZE];
    struct bzt_reply *batch; /* the reply to SCAN */
    struct bzx_side_key *keys;
};

/* The keys of one call, and the place for their results. */
struct request {
    struct bzx_side_key *keys;
    size_t count;
    struct bzx_fingerprint *fingerprints;
};

/* ---- Connections ---- */

/* Reads a reply. If the connection ends, or the reply is an error that a retry may cure, such as MOVED or
 * LOADING, it records the error, sets `may_retry` and returns NULL. */
static struct bzt_reply *receive(struct server_side *self, struct link *link, const char *command) {
    struct bzt_reply *reply = bzx_server_read_any(link->client, &self->error);
    self->may_retry = reply == NULL || bzx_deployment_should_retry(reply);
    return reply != NULL && self->may_retry ? bzx_server_admit(link->client, reply, command, &self->error)
                                            : reply;
}

/* Reads a reply that must have the given type. */
static struct bzt_reply *receive_typed(struct server_side *self, struct link *link, const char *command,
                                       enum bzt_type type) {
    struct bzt_reply *reply = receive(self, link, command);
    if (reply == NULL || reply->type == type || (type == BZT_BULK && reply->type == BZT_VERBATIM))
        return reply;
    (void)bzx_fail(&self->error, BZX_EXIT_FAILED, "%.200s: %s: %.300s", bzt_client_name(link->client),
                   command, reply->type == BZT_ERROR ? reply->text : "unexpected reply");
    bzt_reply_destroy(reply);
    return NULL;
}

static bool receive_integer(struct server_side *self, struct link *link, const char *command,
                            int64_t *number_out) {
    struct bzt_reply *reply = receive_typed(self, link, command, BZT_INTEGER);
    if (reply == NULL)
        return false;
    *number_out = reply->integer;
    bzt_reply_destroy(reply);
    return true;
}

static bool connect_link(struct server_side *self, size_t master) {
    struct link *link = &self->links[master];
    struct bzt_error error = {""};
    if (link->client != NULL)
        return true;
    self->may_retry = true;
    if ((link->client = bzx_masters_connect(&self->masters, master, &self->error)) == NULL)
        return false;
    bzt_client_take_any_size(link->client);
    struct bzt_reply *reply = bzt_client_call(link->client, &error, "PEXPIRETIME", "", NULL);
    if (reply == NULL)
        return bzx_server_fail(link->client, &error, &self->error);
    link->has_expire_time = !bzt_reply_is_error(reply, "ERR");
    bzt_reply_destroy(reply);
    self->may_retry = false;
    return true;
}

static bool select_keyspace(struct server_side *self, size_t master, unsigned keyspace) {
    struct link *link = &self->links[master];
    char number[BZS_DECIMAL_SIZE];
    if (!connect_link(self, master))
        return false;
    if (link->is_selected && link->keyspace == keyspace)
        return true;
    (void)snprintf(number, sizeof number, "%u", keyspace);
    if (!bzt_client_append_words(link->client, "SELECT", number, NULL))
        return bzx_fail_memory(&self->error);
    struct bzt_reply *reply = receive(self, link, "SELECT");
    link->lacks_keyspace = reply != NULL && keyspace > 0 && bzt_reply_is_error(reply, "ERR");
    if (reply != NULL && keyspace > 0 && !link->lacks_keyspace)
        reply = bzx_server_admit(link->client, reply, "SELECT", &self->error);
    link->is_selected = reply != NULL;
    link->keyspace = keyspace;
    bzt_reply_destroy(reply);
    return link->is_selected;
}

static void disconnect(struct server_side *self) {
    for (size_t i = 0; i < self->side.masters; i++) {
        bzt_client_close(self->links[i].client);
        self->links[i] = (struct link){.client = NULL};
    }
}

/* Prepares another attempt after a failure. `*end_ms` is 0 at the first failure of a call. */
static bool recover(struct server_side *self, int64_t *end_ms, struct bzx_failure *failure) {
    int64_t now_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    *end_ms = *end_ms != 0 ? *end_ms : now_ms + RETRY_TIMEOUT_MS;
    if (!self->may_retry || !bzx_masters_can_fail_over(&self->masters) || now_ms >= *end_ms)
        return bzx_fail(failure, self->error.exit, "%s", self->error.text);
    if (bzt_interrupt_wait(PAUSE_MS))
        return bzx_fail_stopped(failure);
    disconnect(self);
    strcpy(self->cursor, "0"); /* A SCAN cursor is valid only on the server that returned it. */
    if (self->masters.deployment != NULL)
        (void)bzx_deployment_refresh(self->masters.deployment, &self->error);
    self->error.exit = BZX_EXIT_OK;
    self->may_retry = false;
    return bzx_masters_count(&self->masters) == self->side.masters ||
           bzx_fail(failure, BZX_EXIT_FAILED,
                    "a group has joined the cluster; verify again when its slots have moved");
}

/* ---- Scanning ---- */

static bool ask_keyspaces(struct server_side *self, size_t master) {
    struct link *link = &self->links[master];
    if (!connect_link(self, master))
        return false;
    if (!bzt_client_append_words(link->client, "INFO", NULL))
        return bzx_fail_memory(&self->error);
    struct bzt_reply *info = receive_typed(self, link, "INFO", BZT_BULK);
    if (info == NULL)
        return false;
    struct bzx_server_keyspaces *keyspaces = &self->keyspaces;
    bzx_server_keyspaces_parse(keyspaces, info->text);
    bzt_reply_destroy(info);
    unsigned listed = keyspaces->count;
    keyspaces->count = 0;
    keyspaces->keys = 0;
    for (unsigned i = 0; i < listed; i++)
        if (self->choice.keyspace < 0 || keyspaces->list[i].number == (unsigned)self->choice.keyspace) {
            keyspaces->keys += keyspaces->list[i].keys;
            keyspaces->list[keyspaces->count++] = keyspaces->list[i];
        }
    return true;
}

static bool take_batch(struct server_side *self, unsigned keyspace, size_t *count_out) {
    const struct bzt_reply *parts = self->batch->elements;
    bool is_valid = self->batch->count == 2 && parts[0].type == BZT_BULK &&
                    parts[0].size < sizeof self->cursor && parts[1].type == BZT_ARRAY;
    if (is_valid && (self->keys = calloc(parts[1].count + 1, sizeof *self->keys)) == NULL)
        return bzx_fail_memory(&self->error);
    for (size_t i = 0; is_valid && i < parts[1].count; i++) {
        const struct bzt_reply *key = &parts[1].elements[i];
        is_valid = key->type == BZT_BULK;
        self->keys[i] = (struct bzx_side_key){{key->text, key->size}, keyspace, 0};
    }
    if (!is_valid)
        return bzx_fail(&self->error, BZX_EXIT_FAILED, "%.200s: SCAN: unexpected reply",
                        bzt_client_name(self->links[self->master].client));
    memcpy(self->cursor, parts[0].text, parts[0].size + 1);
    self->index += strcmp(self->cursor, "0") == 0;
    *count_out = parts[1].count;
    return true;
}

static void drop_batch(struct server_side *self) {
    bzt_reply_destroy(self->batch);
    free(self->keys);
    self->batch = NULL;
    self->keys = NULL;
}

static bool try_scan(struct server_side *self, size_t *count_out) {
    struct link *link = &self->links[self->master];
    drop_batch(self);
    *count_out = 0;
    if (!self->has_keyspaces && !(self->has_keyspaces = ask_keyspaces(self, self->master)))
        return false;
    if (self->index == self->keyspaces.count) {
        self->master++;
        self->index = 0;
        self->has_keyspaces = false;
        return true;
    }
    unsigned keyspace = self->keyspaces.list[self->index].number;
    const char *pattern = self->choice.pattern != NULL ? self->choice.pattern : "*";
    if (!select_keyspace(self, self->master, keyspace))
        return false;
    if (!bzt_client_append_words(link->client, "SCAN", self->cursor, "MATCH", pattern, "COUNT", "1000", NULL))
        return bzx_fail_memory(&self->error);
    self->batch = receive_typed(self, link, "SCAN", BZT_ARRAY);
    return self->batch != NULL && take_batch(self, keyspace, count_out);
}

static enum bzx_step scan(struct bzx_side *side, struct bzx_side_key **keys_out, size_t *count_out,
                          struct bzx_failure *failure) {
    struct server_side *self = (struct server_side *)side;
    if (self->master == side->masters)
        return BZX_STEP_END;
    for (int64_t end_ms = 0; !try_scan(self, count_out);)
        if (!recover(self, &end_ms, failure))
            return BZX_STEP_FAILED;
    *keys_out = self->keys;
    return BZX_STEP_ENTRY;
}

/* ---- Reading ---- */

/* The functions that send the commands for a key and read their replies. */
struct query {
    bool (*append)(struct link *link, const struct bzx_side_key *key);
    bool (*take)(struct server_side *self, struct link *link, struct bzx_side_key *key,
                 struct bzx_fingerprint *fingerprint_out);
};

static bool append_key(struct link *link, const char *command, const struct bzx_side_key *key) {
    const struct bzt_slice words[] = {{command, strlen(command)}, {key->name.data, key->name.size}};
    return bzt_client_append(link->client, 2, words);
}

static bool append_exists(struct link *link, const struct bzx_side_key *key) {
    return append_key(link, "EXISTS", key);
}

static bool take_exists(struct server_side *self, struct link *link, struct bzx_side_key *key,
                        struct bzx_fingerprint *fingerprint_out) {
    int64_t count = 0;
    (void)key;
    bool is_taken = receive_integer(self, link, "EXISTS", &count);
    fingerprint_out->type = count > 0;
    return is_taken;
}

static bool append_size(struct link *link, const struct bzx_side_key *key) {
    const struct bzt_slice words[] = {{"MEMORY", 6}, {"USAGE", 5}, {key->name.data, key->name.size}};
    return key->value_bytes > 0 || bzt_client_append(link->client, 3, words);
}

static bool take_size(struct server_side *self, struct link *link, struct bzx_side_key *key,
                      struct bzx_fingerprint *fingerprint_out) {
    (void)fingerprint_out;
    if (key->value_bytes > 0)
        return true;
    struct bzt_reply *reply = receive(self, link, "MEMORY USAGE");
    if (reply == NULL)
        return false;
    if (reply->type != BZT_NULL)
        key->value_bytes =
            reply->type == BZT_INTEGER && reply->integer > 0 ? (size_t)reply->integer : GUESSED_BYTES;
    bzt_reply_destroy(reply);
    return true;
}

static bool append_value(struct link *link, const struct bzx_side_key *key) {
    return (link->has_expire_time
                ? append_key(link, "PEXPIRETIME", key)
                : append_key(link, "PTTL", key) && bzt_client_append_words(link->client, "TIME", NULL)) &&
           append_key(link, "DUMP", key);
}

static bool take_expiry(struct server_side *self, struct link *link, int64_t *expire_at_ms_out) {
    int64_t time_ms = 0, seconds = 0, microseconds = 0;
    if (!receive_integer(self, link, link->has_expire_time ? "PEXPIRETIME" : "PTTL", &time_ms))
        return false;
    *expire_at_ms_out = time_ms > 0 ? time_ms : 0;
    if (link->has_expire_time)
        return true;
    struct bzt_reply *now = receive_typed(self, link, "TIME", BZT_ARRAY);
    if (now == NULL)
        return false;
    bool is_time = now->count == 2 && bzt_reply_number(&now->elements[0], &seconds) &&
                   bzt_reply_number(&now->elements[1], &microseconds) && (uint64_t)seconds <= UINT32_MAX &&
                   (uint64_t)microseconds < 1000000;
    bzt_reply_destroy(now);
    if (is_time && time_ms >= 0 && time_ms < BLITZDB_EXPIRE_MAX_MS)
        *expire_at_ms_out = seconds * 1000 + microseconds / 1000 + time_ms;
    return is_time || bzx_fail(&self->error, BZX_EXIT_FAILED, "%.200s: TIME: unexpected reply",
                               bzt_client_name(link->client));
}

static bool take_value(struct server_side *self, struct link *link, struct bzx_side_key *key,
                       struct bzx_fingerprint *fingerprint_out) {
    int64_t expire_at_ms = 0;
    (void)key;
    struct bzt_reply *reply = take_expiry(self, link, &expire_at_ms) ? receive(self, link, "DUMP") : NULL;
    if (reply != NULL)
        reply = bzx_server_admit(link->client, reply, "DUMP", &self->error);
    bool is_taken =
        reply != NULL && (reply->type != BZT_BULK ||
                          bzx_fingerprint_of((struct bzs_slice){reply->text, reply->size}, expire_at_ms,
                                             &self->scratch, fingerprint_out, &self->error));
    fingerprint_out->is_expiry_approximate = !link->has_expire_time;
    bzt_reply_destroy(reply);
    return is_taken;
}

static struct link *link_of(struct server_side *self, const struct bzx_side_key *key) {
    return &self->links[bzx_masters_find(&self->masters, key->name.data, key->name.size)];
}

/* Sends the query for all keys, so that the masters work at the same time, and then takes the replies. */
static bool try_query(struct server_side *self, struct query query, struct request request) {
    struct bzt_error error = {""};
    for (size_t master = 0; master < self->side.masters; master++)
        if (!select_keyspace(self, master, request.keys[0].keyspace))
            return false;
    for (size_t i = 0; i < request.count; i++) {
        struct link *link = link_of(self, &request.keys[i]);
        if (!link->lacks_keyspace && !query.append(link, &request.keys[i]))
            return bzx_fail_memory(&self->error);
    }
    for (struct link *link = self->links; link < self->links + self->side.masters; link++)
        if ((self->may_retry = !bzt_client_flush(link->client, &error)))
            return bzx_server_fail(link->client, &error, &self->error);
    for (size_t i = 0; i < request.count; i++) {
        struct link *link = link_of(self, &request.keys[i]);
        request.fingerprints[i] = (struct bzx_fingerprint){.type = BLITZDB_TYPE_NONE};
        if (!link->lacks_keyspace && !query.take(self, link, &request.keys[i], &request.fingerprints[i]))
            return false;
    }
    return true;
}

static bool run_query(struct server_side *self, struct query query, struct request request,
                      struct bzx_failure *failure) {
    for (int64_t end_ms = 0; request.count > 0 && !try_query(self, query, request);)
        if (!recover(self, &end_ms, failure))
            return false;
    return true;
}

static bool probe(struct bzx_side *side, struct bzx_side_key keys[], size_t count,
                  struct bzx_fingerprint fingerprints_out[], struct bzx_failure *failure) {
    return run_query((struct server_side *)side, (struct query){append_exists, take_exists},
                     (struct request){keys, count, fingerprints_out}, failure);
}

/* Reads the fingerprints of keys. It requests their sizes first, so that a server never has to buffer many
 * large values. */
static bool read_keys(struct bzx_side *side, struct bzx_side_key keys[], size_t count,
                      struct bzx_fingerprint fingerprints_out[], struct bzx_failure *failure) {
    struct server_side *self = (struct server_side *)side;
    if (!run_query(self, (struct query){append_size, take_size},
                   (struct request){keys, count, fingerprints_out}, failure))
        return false;
    for (size_t first = 0, end = 0; first < count; first = end) {
        for (size_t bytes = 0; end < count && bytes < FLIGHT_BYTES; end++)
            bytes += keys[end].value_bytes;
        if (!run_query(self, (struct query){append_value, take_value},
                       (struct request){keys + first, end - first, fingerprints_out + first}, failure))
            return false;
    }
    return true;
}

/* ---- Libraries ---- */

static struct bzt_reply *dump_functions(struct server_side *self, size_t master) {
    if (!connect_link(self, master))
        return NULL;
    if (bzt_client_append_words(self->links[master].client, "FUNCTION", "DUMP", NULL))
        return receive(self, &self->links[master], "FUNCTION DUMP");
    (void)bzx_fail_memory(&self->error);
    return NULL;
}

static enum bzx_step list_libraries(struct bzx_side *side, size_t master, bzx_library_fn see, void *user,
                                    struct bzx_failure *failure) {
    struct server_side *self = (struct server_side *)side;
    struct bzt_reply *reply;
    for (int64_t end_ms = 0; (reply = dump_functions(self, master)) == NULL;)
        if (!recover(self, &end_ms, failure))
            return BZX_STEP_FAILED;
    enum bzx_step step = BZX_STEP_ENTRY;
    if (reply->type == BZT_BULK) {
        struct bzs_rdb_libraries libraries;
        bzs_rdb_libraries_open(&libraries, (struct bzs_slice){reply->text, reply->size});
        for (struct bzs_slice code; step == BZX_STEP_ENTRY && bzs_rdb_libraries_next(&libraries, &code);)
            step = see(user, code) || bzx_fail_memory(failure) ? BZX_STEP_ENTRY : BZX_STEP_FAILED;
        if (bzs_rdb_libraries_close(&libraries) != BLITZDB_OK && step == BZX_STEP_ENTRY)
            step = BZX_STEP_END;
    } else if (reply->type != BZT_ERROR || strstr(reply->text, "unknown command") == NULL) {
        step = BZX_STEP_END;
    }
    bzt_reply_destroy(reply);
    return step;
}

static void close_side(struct bzx_side *side) {
    struct server_side *self = (struct server_side *)side;
    disconnect(self);
    drop_batch(self);
    bzx_masters_close(&self->masters);
    bzx_byte_buffer_deinit(&self->scratch.bytes);
    free(self->links);
    free(self);
}

static bool count_keys(struct server_side *self, struct bzx_failure *failure) {
    for (size_t master = self->side.masters; master-- > 0;) {
        for (int64_t end_ms = 0; !ask_keyspaces(self, master);)
            if (!recover(self, &end_ms, failure))
                return false;
        self->side.total += self->keyspaces.keys;
    }
    memcpy(self->run_id, self->keyspaces.run_id, sizeof self->run_id);
    self->side.run_id = strcmp(self->run_id, "-") != 0 ? self->run_id : NULL;
    return true;
}

struct bzx_side *bzx_server_side_open(struct bzx_masters masters, struct bzx_choice choice,
                                      struct bzx_failure *failure) {
    size_t count = bzx_masters_count(&masters);
    struct server_side *self = calloc(1, sizeof *self);
    if (self == NULL || (self->links = calloc(count, sizeof *self->links)) == NULL) {
        (void)bzx_fail_memory(failure);
        bzx_masters_close(&masters);
        free(self);
        return NULL;
    }
    self->side = (struct bzx_side){scan, read_keys, probe, list_libraries, close_side, .masters = count};
    self->masters = masters;
    self->choice = choice;
    strcpy(self->cursor, "0");
    if (count_keys(self, failure))
        return &self->side;
    close_side(&self->side);
    return NULL;
}
