#include "replica/link.h"

#include <assert.h>
#include <poll.h>
#include <stdlib.h>

#include "base/clock.h"
#include "bzt_info.h"
#include "bzt_interrupt.h"
#include "replica/command_stream.h"
#include "replica/rdb_stream.h"
#include "replica/receiver.h"

enum { SPOOL_MEMORY_BYTES = 32 << 20 };

enum rdb_state { RDB_NONE, RDB_ANNOUNCED, RDB_CUT };

struct bzx_link {
    struct bzx_source source; /* reads `rdb`; it is first so that it can be cast to the link */
    const struct bzx_topology *topology;
    size_t shard;
    struct bzx_spool *spool;
    struct bzx_receiver *receiver;
    struct bzt_client *observer; /* the second connection, or NULL */

    uint64_t full_syncs; /* the full syncs that were announced to the consumer */
    char id[BZX_REPLICATION_ID_SIZE];
    enum rdb_state rdb_state;
    bool saw_migration;
    struct bzx_rdb_stream rdb;
    struct bzx_command_stream commands;
    uint64_t first_getack, last_getack; /* the end offsets of unanswered GETACKs, or 0 */
};

struct bzx_link *bzx_link_open(const struct bzx_topology *topology, size_t shard,
                               const struct bzx_link_position *resume, struct bzx_failure *failure) {
    if (!bzx_topology_can_be_followed(topology, failure))
        return NULL;
    struct bzx_link *link = calloc(1, sizeof *link);
    if (link == NULL) {
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    link->topology = topology;
    link->shard = shard;
    if (resume != NULL) {
        memcpy(link->id, resume->id, sizeof link->id - 1);
        link->commands.offset = resume->offset;
        link->commands.keyspace = resume->keyspace;
    }
    link->spool = bzx_spool_create(SPOOL_MEMORY_BYTES, failure);
    if (link->spool != NULL)
        link->receiver = bzx_receiver_start(topology, shard, resume, link->spool, failure);
    if (link->receiver != NULL)
        return link;
    bzx_link_close(link);
    return NULL;
}

void bzx_link_close(struct bzx_link *link) {
    if (link == NULL)
        return;
    bzx_receiver_stop(link->receiver);
    bzx_spool_destroy(link->spool);
    bzt_client_close(link->observer);
    bzx_rdb_stream_deinit(&link->rdb);
    bzx_command_stream_deinit(&link->commands);
    free(link);
}

static void drop_rdb(struct bzx_link *link) {
    bzx_rdb_stream_deinit(&link->rdb);
    link->rdb = (struct bzx_rdb_stream){0};
}

/* Removes the position that a spool record has appended to the command buffer, and adopts its replication id.
 * For a full sync it also resets the stream. */
static void take_position(struct bzx_link *link, unsigned kind) {
    struct bzx_byte_buffer *bytes = &link->commands.bytes;
    struct bzx_link_position position;
    bytes->size -= sizeof position;
    memcpy(&position, bytes->data + bytes->size, sizeof position);
    memcpy(link->id, position.id, sizeof link->id);
    if (kind != BZX_RECORD_FULL_SYNC)
        return;
    bzx_command_stream_deinit(&link->commands);
    link->commands.offset = position.offset;
    link->first_getack = link->last_getack = 0;
    link->full_syncs++;
    link->rdb_state = RDB_ANNOUNCED;
    drop_rdb(link);
}

/*
 * Returns true for a command that shows a slot migration. A key that moves between masters is deleted in one
 * stream and restored in another. The streams have no common order, so the deletion could be applied last.
 * MIGRATE is replicated as RESTORE-ASKING, and the atomic migrations of Redis 8.4 and Valkey 9 as the other
 * two commands.
 */
static bool is_migration(const struct bzx_link_command *command) {
    const struct bzs_slice name = command->argv[0];
    return bzs_slice_is(name, "restore-asking") || bzs_slice_is(name, "trimslots") ||
           (bzs_slice_is(name, "cluster") && command->argc > 1 &&
            bzs_slice_is(command->argv[1], "syncslots"));
}

static enum bzx_link_event inspect(struct bzx_link *link, const struct bzx_link_command *command,
                                   struct bzx_failure *failure) {
    if (command->is_control && command->argc > 1 && bzs_slice_is(command->argv[1], "getack")) {
        link->last_getack = command->end_offset;
        if (link->first_getack == 0)
            link->first_getack = command->end_offset;
    }
    if (bzx_topology_kind(link->topology) != BZX_TOPOLOGY_CLUSTER || !is_migration(command))
        return BZX_LINK_COMMAND;
    link->saw_migration = true;
    (void)bzx_topology_fail_changed(bzx_topology_name(link->topology, link->shard), failure);
    return BZX_LINK_FAILED;
}

enum bzx_link_event bzx_link_next(struct bzx_link *link, int timeout_ms, struct bzx_link_command *command_out,
                                  struct bzx_failure *failure) {
    assert(link->rdb_state != RDB_ANNOUNCED);
    for (int64_t end_ms = 0;;) {
        enum bzx_link_event event = bzx_command_stream_next(&link->commands, command_out, failure);
        if (event != BZX_LINK_IDLE)
            return event == BZX_LINK_COMMAND ? inspect(link, command_out, failure) : event;
        unsigned kind = BZX_RECORD_STREAM;
        enum bzx_spool_step step = bzx_spool_take(link->spool, &kind, &link->commands.bytes, failure);
        if (step == BZX_SPOOL_FAILED)
            return BZX_LINK_FAILED;
        if (kind != BZX_RECORD_STREAM)
            take_position(link, kind);
        if (kind == BZX_RECORD_FULL_SYNC)
            return BZX_LINK_FULL_SYNC;
        if (step == BZX_SPOOL_RECORD)
            continue;
        int64_t now_ms = bzs_clock_ms(CLOCK_MONOTONIC);
        end_ms = end_ms == 0 ? now_ms + timeout_ms : end_ms;
        if (now_ms >= end_ms)
            return BZX_LINK_IDLE;
        (void)bzt_socket_wait(bzx_link_fd(link), POLLIN, -1, end_ms - now_ms);
    }
}

int bzx_link_fd(const struct bzx_link *link) {
    return bzx_spool_fd(link->spool);
}

static enum bzx_step fill_rdb(void *user, struct bzx_byte_buffer *buffer, struct bzx_failure *failure) {
    struct bzx_link *link = user;
    unsigned kind = BZX_RECORD_RDB;
    enum bzx_spool_step step = BZX_SPOOL_EMPTY;
    while (!bzt_interrupted() &&
           (step = bzx_spool_take(link->spool, &kind, buffer, failure)) == BZX_SPOOL_EMPTY)
        (void)bzt_socket_wait(bzx_link_fd(link), POLLIN, bzt_interrupt_fd(), -1);
    if (step == BZX_SPOOL_EMPTY)
        (void)bzx_fail_stopped(failure);
    if (step != BZX_SPOOL_RECORD)
        return BZX_STEP_FAILED;
    if (kind != BZX_RECORD_RDB_CUT)
        return kind == BZX_RECORD_RDB ? BZX_STEP_ENTRY : BZX_STEP_END;
    link->rdb_state = RDB_CUT;
    (void)bzx_fail(failure, BZX_EXIT_FAILED, "%.300s: the connection broke during the full sync",
                   link->rdb.name);
    return BZX_STEP_FAILED;
}

static enum bzx_step next_entry(struct bzx_source *source, struct bzx_entry *entry_out,
                                struct bzx_failure *failure) {
    struct bzx_link *link = (struct bzx_link *)source;
    if (link->rdb_state == RDB_NONE)
        return BZX_STEP_END;
    enum bzx_step step = bzx_rdb_stream_next(&link->rdb, entry_out, failure);
    if (step == BZX_STEP_ENTRY && entry_out->type != BZX_TYPE_LIBRARY &&
        bzx_topology_shard_of(link->topology, entry_out->key, entry_out->key_size) != link->shard) {
        (void)bzx_fail(
            failure, BZX_EXIT_FAILED,
            "%.300s holds keys of slots that it does not own; wait until the resharding has ended, or "
            "repair the cluster with redis-cli --cluster fix",
            link->rdb.name);
        return BZX_STEP_FAILED;
    }
    if (step == BZX_STEP_END) {
        link->commands.keyspace = link->rdb.reader.file.stream_keyspace;
        link->rdb_state = RDB_NONE;
        drop_rdb(link);
    }
    return step;
}

static void keep_open(struct bzx_source *source) {
    (void)source;
}

struct bzx_source *bzx_link_rdb(struct bzx_link *link, struct bzx_choice choice, struct bzx_tally *tally) {
    assert(link->rdb_state == RDB_ANNOUNCED);
    link->rdb.name = bzx_topology_name(link->topology, link->shard);
    link->rdb.fill = fill_rdb;
    link->rdb.user = link;
    link->rdb.reader.tally = tally;
    link->rdb.reader.choice = choice;
    link->source = (struct bzx_source){.next = next_entry, .close = keep_open, .tally = tally};
    return &link->source;
}

void bzx_link_set_placeholder(struct bzx_link *link, struct bzs_slice placeholder) {
    link->rdb.reader.placeholder = placeholder;
}

bool bzx_link_rdb_was_cut(const struct bzx_link *link) {
    return link->rdb_state == RDB_CUT;
}

bool bzx_link_saw_migration(const struct bzx_link *link) {
    return link->saw_migration;
}

struct bzx_link_position bzx_link_position(struct bzx_link *link) {
    struct bzx_link_position position = {.offset = link->commands.offset,
                                         .keyspace = link->commands.keyspace};
    memcpy(position.id, link->id, sizeof position.id);
    return position;
}

void bzx_link_acknowledge(struct bzx_link *link, uint64_t offset) {
    if (link->rdb_state != RDB_NONE || offset > link->commands.offset)
        return;
    bool is_urgent = link->first_getack != 0 && offset >= link->first_getack;
    if (is_urgent)
        link->first_getack = offset >= link->last_getack ? 0 : link->last_getack;
    bzx_receiver_acknowledge(link->receiver, link->full_syncs, offset, is_urgent);
}

struct bzx_link_status bzx_link_status(struct bzx_link *link) {
    struct bzx_link_status status = bzx_receiver_status(link->receiver);
    status.spooled_bytes = bzx_spool_size(link->spool);
    return status;
}

static bool read_offset(struct bzx_link *link, const struct bzx_link_status *before,
                        const struct bzt_reply *info, uint64_t *offset_out, struct bzt_error *error) {
    const char *name = bzt_client_name(link->observer);
    char id[BZX_REPLICATION_ID_SIZE];
    if (info->type != BZT_BULK)
        return bzt_error_set(error, "%s: INFO: %s", name,
                             info->type == BZT_ERROR ? info->text : "unexpected reply");
    bzt_info_text(info->text, "master_replid", id, sizeof id);
    if (id[0] == '\0')
        return bzt_error_set(error, "%s does not report its replication offset", name);
    if (!bzx_receiver_confirm_id(link->receiver, before, id) || before->full_syncs != link->full_syncs)
        return bzt_error_set(error, "the link to %s has yet to be synchronized", name);
    if (bzx_topology_is_cut_off(info->text))
        return bzt_error_set(error,
                             "%s is a replica that has lost its master, so it may lack writes; restore its "
                             "link, or promote it with REPLICAOF NO ONE",
                             name);
    *offset_out = bzt_info_number(info->text, "master_repl_offset");
    return true;
}

bool bzx_link_master_offset(struct bzx_link *link, uint64_t *offset_out, struct bzt_error *error) {
    const struct bzx_link_status before = bzx_receiver_status(link->receiver);
    if (link->observer == NULL)
        link->observer = bzx_topology_connect(link->topology, link->shard, -1, error);
    if (link->observer == NULL)
        return false;
    struct bzt_reply *info = bzt_client_call(link->observer, error, "INFO", "replication", NULL);
    bool is_read = info != NULL && read_offset(link, &before, info, offset_out, error);
    bzt_reply_destroy(info);
    /* A master that was replaced may not know it yet, so a source with failover is looked up every time. */
    if (!is_read || bzx_topology_kind(link->topology) != BZX_TOPOLOGY_SINGLE) {
        bzt_client_close(link->observer);
        link->observer = NULL;
    }
    return is_read;
}
