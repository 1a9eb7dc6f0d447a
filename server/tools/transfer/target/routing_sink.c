#include "target/routing_sink.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "bzt_info.h"
#include "bzt_interrupt.h"
#include "server_sink.h"

enum {
    KEPT_SIZE_MAX = 1 << 20,  /* a larger entry is not copied; its reply is awaited instead */
    SILENCE_MS = 20000,       /* after this long without a reply, the leader is looked up again */
    RETRY_TIMEOUT_MS = 60000, /* the sink gives up if it cannot write for this long */
    PAUSE_MS = 100,
};

/* Copies of entries in the order of their puts. Each is a struct bzx_entry, its key and its value. */
struct backlog {
    struct bzx_byte_buffer bytes;
    size_t begin;
    uint64_t count;
};

/* The connection to one group, and its unacknowledged entries. */
struct route {
    struct bzx_sink *sink;  /* NULL while there is no connection */
    struct backlog backlog; /* the entries that the group has not acknowledged */
};

struct routing_sink {
    struct bzx_sink sink;
    struct bzx_deployment *deployment;
    enum bzx_put_mode mode;
    struct bzx_failure error; /* why the latest attempt failed */
    bool is_fatal;            /* another attempt cannot succeed */
    struct backlog retries;   /* the entries of failed connections, which are to be routed again */
    struct route routes[BZX_GROUPS_MAX];
};

static bool backlog_push(struct backlog *backlog, const struct bzx_entry *entry) {
    size_t size = sizeof *entry + entry->key_size + entry->value_size;
    uint8_t *at = bzx_byte_buffer_room(&backlog->bytes, size);
    if (at == NULL)
        return false;
    memcpy(at, entry, sizeof *entry);
    if (entry->key_size > 0)
        memcpy(at + sizeof *entry, entry->key, entry->key_size);
    if (entry->value_size > 0)
        memcpy(at + sizeof *entry + entry->key_size, entry->value, entry->value_size);
    backlog->bytes.size += size;
    backlog->count++;
    return true;
}

/* Removes the oldest entry. The result is valid until the next push or trim. */
static struct bzx_entry backlog_pop(struct backlog *backlog) {
    struct bzx_entry entry;
    const uint8_t *at = backlog->bytes.data + backlog->begin;
    memcpy(&entry, at, sizeof entry);
    entry.key = at + sizeof entry;
    entry.value = at + sizeof entry + entry.key_size;
    backlog->begin += sizeof entry + entry.key_size + entry.value_size;
    backlog->count--;
    return entry;
}

/* Keeps only the latest `count` entries. */
static void backlog_trim(struct backlog *backlog, uint64_t count) {
    while (backlog->count > count)
        (void)backlog_pop(backlog);
    if (backlog->begin <= backlog->bytes.size / 2)
        return;
    backlog->bytes.size -= backlog->begin;
    memmove(backlog->bytes.data, backlog->bytes.data + backlog->begin, backlog->bytes.size);
    backlog->begin = 0;
}

static bool fail_memory(struct routing_sink *self) {
    self->is_fatal = true;
    return bzx_fail_memory(&self->error);
}

static bool connect_route(struct routing_sink *self, unsigned group) {
    struct route *route = &self->routes[group];
    if (route->sink != NULL)
        return true;
    struct bzt_client *client = bzx_deployment_connect(self->deployment, group, &self->error);
    if (client == NULL)
        return false;
    bzt_client_set_timeout(client, SILENCE_MS);
    route->sink = bzx_server_sink(client, self->mode, bzx_deployment_is_sharded(self->deployment),
                                  self->sink.tally, &self->error);
    return route->sink != NULL;
}

/* Forgets the acknowledged entries after a call of a route's sink, and disconnects if the call failed. */
static bool conclude(struct routing_sink *self, struct route *route, bool has_succeeded) {
    backlog_trim(&route->backlog, bzx_server_sink_pending(route->sink));
    if (has_succeeded)
        return true;
    self->is_fatal |= !bzx_server_sink_may_retry(route->sink);
    bzx_sink_close(route->sink);
    route->sink = NULL;
    return false;
}

static bool settle_routes(struct routing_sink *self) {
    bool is_settled = true;
    for (struct route *route = self->routes; route < self->routes + BZX_GROUPS_MAX; route++)
        if (route->sink != NULL)
            is_settled &= conclude(self, route, route->sink->settle(route->sink, &self->error));
    return is_settled;
}

/* Sends a key without waiting. Unless the failure is fatal, the entry is in a backlog afterwards. */
static bool send_key(struct routing_sink *self, const struct bzx_entry *entry) {
    unsigned group = bzx_deployment_group_of(self->deployment, entry->key, entry->key_size);
    struct route *route = &self->routes[group];
    if (!backlog_push(&route->backlog, entry))
        return fail_memory(self);
    return connect_route(self, group) &&
           conclude(self, route, route->sink->put(route->sink, entry, &self->error));
}

static bool move_backlog(struct routing_sink *self, struct backlog *from, struct backlog *to) {
    while (from->count > 0) {
        const struct bzx_entry entry = backlog_pop(from);
        if (!backlog_push(to, &entry))
            return fail_memory(self);
    }
    backlog_trim(from, 0);
    return true;
}

/* Closes all connections, and puts their unacknowledged entries in front of those that wait for a retry. */
static bool collect_retries(struct routing_sink *self) {
    struct backlog all = {.count = 0};
    bool is_collected = true;
    for (struct route *route = self->routes; route < self->routes + BZX_GROUPS_MAX; route++) {
        bzx_sink_close(route->sink);
        route->sink = NULL;
        is_collected = is_collected && move_backlog(self, &route->backlog, &all);
    }
    is_collected = is_collected && move_backlog(self, &self->retries, &all);
    bzx_byte_buffer_deinit(&self->retries.bytes);
    self->retries = all;
    return is_collected;
}

static bool resend(struct routing_sink *self) {
    if (!settle_routes(self) || !collect_retries(self) ||
        !bzx_deployment_refresh(self->deployment, &self->error))
        return false;
    while (self->retries.count > 0) {
        const struct bzx_entry entry = backlog_pop(&self->retries);
        if (!send_key(self, &entry))
            return false;
    }
    return settle_routes(self);
}

/*
 * Waits before another attempt. Sets `failure` and returns false after a fatal error or an interrupt, or once
 * `end_ms` has passed.
 */
static bool may_try_again(struct routing_sink *self, int64_t end_ms, struct bzx_failure *failure) {
    if (self->is_fatal)
        return bzx_fail(failure, self->error.exit, "%s", self->error.text);
    if (bzt_interrupt_wait(PAUSE_MS))
        return bzx_fail_stopped(failure);
    return bzs_clock_ms(CLOCK_MONOTONIC) < end_ms ||
           bzx_fail(failure, BZX_EXIT_FAILED, "%.600s; gave up after %d seconds, see `cluster status`",
                    self->error.text, RETRY_TIMEOUT_MS / 1000);
}

/* Repeats the unacknowledged entries until all are stored. `*end_ms` is 0 at the first failure of a call. */
static bool recover(struct routing_sink *self, int64_t *end_ms, struct bzx_failure *failure) {
    if (*end_ms == 0)
        *end_ms = bzs_clock_ms(CLOCK_MONOTONIC) + RETRY_TIMEOUT_MS;
    while (may_try_again(self, *end_ms, failure)) {
        self->error.exit = BZX_EXIT_OK;
        if (resend(self))
            return true;
    }
    self->is_fatal = true;
    return false;
}

static bool settle(struct bzx_sink *sink, struct bzx_failure *failure) {
    struct routing_sink *self = (struct routing_sink *)sink;
    int64_t end_ms = 0;
    return (!self->is_fatal && settle_routes(self)) || recover(self, &end_ms, failure);
}

/* Puts an entry and waits for the reply. The backlogs must be empty. */
static bool put_now(struct routing_sink *self, unsigned group, const struct bzx_entry *entry,
                    struct bzx_tally *tally) {
    struct route *route = &self->routes[group];
    if (!connect_route(self, group))
        return false;
    route->sink->tally = tally;
    bool is_put =
        route->sink->put(route->sink, entry, &self->error) && route->sink->settle(route->sink, &self->error);
    route->sink->tally = self->sink.tally;
    return conclude(self, route, is_put);
}

static bool put_large(struct routing_sink *self, const struct bzx_entry *entry, struct bzx_failure *failure) {
    int64_t end_ms = 0;
    while (!put_now(self, bzx_deployment_group_of(self->deployment, entry->key, entry->key_size), entry,
                    self->sink.tally))
        if (!recover(self, &end_ms, failure))
            return false;
    return true;
}

/* Puts an entry that is not a key, such as a library, into every group. The entry is counted once. */
static bool put_everywhere(struct routing_sink *self, const struct bzx_entry *entry,
                           struct bzx_failure *failure) {
    struct bzx_tally *tally = self->sink.tally, others = {.is_silent = true};
    uint64_t skipped = bzx_tally_skipped(tally);
    for (unsigned group = 0; group < bzx_deployment_count(self->deployment); group++)
        for (int64_t end_ms = 0; !put_now(self, group, entry, group == 0 ? tally : &others);)
            if (!recover(self, &end_ms, failure))
                return false;
    if (others.kinds > 0 && bzx_tally_skipped(tally) == skipped)
        bzx_tally_skip(tally, others.skipped[0].name, 1);
    return true;
}

static bool put(struct bzx_sink *sink, const struct bzx_entry *entry, struct bzx_failure *failure) {
    struct routing_sink *self = (struct routing_sink *)sink;
    int64_t end_ms = 0;
    if (entry->type >= BZX_TYPE_LIBRARY)
        return settle(sink, failure) && put_everywhere(self, entry, failure);
    if (entry->value_size > KEPT_SIZE_MAX)
        return settle(sink, failure) && put_large(self, entry, failure);
    return send_key(self, entry) || recover(self, &end_ms, failure);
}

static void close_sink(struct bzx_sink *sink) {
    struct routing_sink *self = (struct routing_sink *)sink;
    for (struct route *route = self->routes; route < self->routes + BZX_GROUPS_MAX; route++) {
        bzx_sink_close(route->sink);
        bzx_byte_buffer_deinit(&route->backlog.bytes);
    }
    bzx_byte_buffer_deinit(&self->retries.bytes);
    free(self);
}

/* Opens the sink for a server outside a Raft group. Such a server may lose keys when it restarts, so a lost
 * connection ends the run. */
static struct bzx_sink *open_single(struct bzx_deployment *deployment, enum bzx_put_mode mode,
                                    struct bzx_tally *tally, struct bzx_failure *failure) {
    struct bzt_client *client = bzx_deployment_connect(deployment, 0, failure);
    if (client == NULL)
        return NULL;
    struct bzt_reply *info = bzt_client_call(client, NULL, "INFO", "cluster", NULL);
    bool has_slots =
        info != NULL && bzt_type_has_text(info->type) && bzt_info_number(info->text, "cluster_enabled") != 0;
    bzt_reply_destroy(info);
    return bzx_server_sink(client, mode, has_slots, tally, failure);
}

struct bzx_sink *bzx_routing_sink(struct bzx_deployment *deployment, enum bzx_put_mode mode,
                                  struct bzx_tally *tally, struct bzx_failure *failure) {
    if (!bzx_deployment_is_replicated(deployment))
        return open_single(deployment, mode, tally, failure);
    struct routing_sink *self = calloc(1, sizeof *self);
    if (self == NULL) {
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    self->sink = (struct bzx_sink){put, settle, settle, close_sink, .tally = tally};
    self->deployment = deployment;
    self->mode = mode;
    return &self->sink;
}
