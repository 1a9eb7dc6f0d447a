#include "replica/topology_source.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/clock.h"
#include "bzt_interrupt.h"
#include "library_versions.h"
#include "server_source.h"

enum { WATCH_PERIOD_MS = 1000, WATCH_EVERY_ENTRIES = 64 };

struct topology_source {
    struct bzx_source source;
    struct bzx_topology *topology;
    size_t count, current;
    unsigned entries;
    int64_t watched_ms;
    struct bzx_library_versions libraries;
    struct bzx_source *shards[];
};

/* Checks the other masters for writes. This also keeps their connections from being closed as idle. */
static void watch_others(struct topology_source *self) {
    for (size_t shard = 0; shard < self->count; shard++)
        if (shard != self->current)
            bzx_server_source_watch(self->shards[shard]);
    self->watched_ms = bzs_clock_ms(CLOCK_MONOTONIC);
}

static bool is_repeated_library(struct topology_source *self, const struct bzx_entry *entry) {
    /* If memory runs out, the library is returned again, which loses nothing. */
    return entry->type == BZX_TYPE_LIBRARY &&
           bzx_library_versions_add(&self->libraries, entry) == BZX_LIBRARY_REPEATED;
}

/*
 * Replaces the failure if slots have moved, because the redirection error would not tell the user what to do.
 */
static enum bzx_step explain(const struct topology_source *self, struct bzx_failure *failure) {
    struct bzx_failure cause = {BZX_EXIT_OK, ""};
    if (!bzt_interrupted() && bzx_topology_check(self->topology, &cause) == BZX_TOPOLOGY_CHANGED)
        *failure = cause;
    return BZX_STEP_FAILED;
}

static enum bzx_step next(struct bzx_source *source, struct bzx_entry *entry_out,
                          struct bzx_failure *failure) {
    struct topology_source *self = (struct topology_source *)source;
    if (++self->entries % WATCH_EVERY_ENTRIES == 0 &&
        bzs_clock_ms(CLOCK_MONOTONIC) - self->watched_ms >= WATCH_PERIOD_MS)
        watch_others(self);
    for (;;) {
        struct bzx_source *shard = self->shards[self->current];
        enum bzx_step step = shard->next(shard, entry_out, failure);
        if (step == BZX_STEP_FAILED)
            return explain(self, failure);
        if (step == BZX_STEP_ENTRY && !is_repeated_library(self, entry_out))
            return BZX_STEP_ENTRY;
        if (step == BZX_STEP_END && self->current + 1 == self->count)
            break;
        self->current += step == BZX_STEP_END;
    }
    watch_others(self);
    return bzx_topology_check(self->topology, failure) == BZX_TOPOLOGY_SAME ? BZX_STEP_END : BZX_STEP_FAILED;
}

static void position(const struct bzx_source *source, char text_out[BZX_POSITION_SIZE]) {
    const struct topology_source *self = (const struct topology_source *)source;
    const struct bzx_source *shard = self->shards[self->current];
    char inner[BZX_POSITION_SIZE];
    if (bzx_topology_has_changed(self->topology)) {
        /* This position makes seek() start from the beginning, even if the slots have moved back by then. */
        (void)snprintf(text_out, BZX_POSITION_SIZE, "slots moved");
        return;
    }
    shard->position(shard, inner);
    (void)snprintf(text_out, BZX_POSITION_SIZE, "slots %016" PRIx64 " shard %u %.118s",
                   bzx_topology_hash(self->topology), (unsigned)self->current, inner);
}

static bool seek(struct bzx_source *source, const char *text, struct bzx_failure *failure) {
    struct topology_source *self = (struct topology_source *)source;
    uint64_t hash = 0;
    unsigned shard = 0;
    int length = 0;
    if (sscanf(text, "slots %" SCNx64 " shard %u %n", &hash, &shard, &length) != 2 ||
        hash != bzx_topology_hash(self->topology) || shard >= self->count)
        return true;
    self->current = shard;
    return self->shards[shard]->seek(self->shards[shard], text + length, failure);
}

/* Lists the indexes of the current master only, because every master of a cluster has the same ones. */
static enum bzx_step name_indexes(struct bzx_source *source, unsigned keyspace, struct bzx_tally *tally,
                                  struct bzx_failure *failure) {
    struct topology_source *self = (struct topology_source *)source;
    struct bzx_source *shard = self->shards[self->current];
    return shard->name_indexes(shard, keyspace, tally, failure);
}

static void close_source(struct bzx_source *source) {
    struct topology_source *self = (struct topology_source *)source;
    for (size_t shard = 0; shard < self->count; shard++)
        bzx_source_close(self->shards[shard]);
    bzx_library_versions_clear(&self->libraries);
    bzx_topology_destroy(self->topology);
    free(self);
}

static bool open_shard(struct topology_source *self, size_t shard, struct bzx_choice choice,
                       struct bzx_failure *failure) {
    struct bzt_error error = {""};
    struct bzt_client *client = bzx_topology_connect(self->topology, shard, bzt_interrupt_fd(), &error);
    if (client == NULL)
        return bzx_fail_request(failure, error.text);
    bzt_client_set_timeout(client, bzx_topology_timeout_ms(self->topology));
    self->shards[shard] =
        bzx_server_source(client, choice.keyspace, choice.pattern, self->source.tally, failure);
    if (self->shards[shard] == NULL)
        return false;
    self->source.total += self->shards[shard]->total;
    return true;
}

struct bzx_source *bzx_topology_source(struct bzx_topology *topology, struct bzx_choice choice,
                                       struct bzx_tally *tally, struct bzx_failure *failure) {
    size_t count = bzx_topology_count(topology);
    struct topology_source *self = calloc(1, sizeof *self + count * sizeof(struct bzx_source *));
    if (self == NULL) {
        bzx_topology_destroy(topology);
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    self->source = (struct bzx_source){.next = next,
                                       .position = position,
                                       .seek = seek,
                                       .name_indexes = name_indexes,
                                       .close = close_source,
                                       .tally = tally};
    self->topology = topology;
    self->count = count;
    for (size_t shard = 0; shard < count; shard++)
        if (!open_shard(self, shard, choice, failure)) {
            close_source(&self->source);
            return NULL;
        }
    self->source.run_id = self->shards[0]->run_id;
    return &self->source;
}
