#include "follow/follower.h"

#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "bzt_interrupt.h"
#include "follow/full_sync.h"
#include "follow/left_out.h"
#include "follow/stream_command.h"

enum {
    TURN_BYTES = 1 << 20, /* the bytes applied from one master before the next is served */
    IDLE_POLL_MS = 20,
    PROBE_PERIOD_MS = 250,
    TOPOLOGY_PERIOD_MS = 3000,
    CAUGHT_UP_MS = 500,       /* the lag below which the import has caught up */
    BEHIND_MS = 5000,         /* the lag above which the import has fallen behind again */
    LATE_WRITE_MS = 100,      /* how long the streams are watched for writes after the import has ended */
    LATE_DELETIONS_MAX = 100, /* how many of the deletions among those writes are looked up in the target */
};

struct master {
    struct bzx_link *link;
    struct bzx_stream_state stream;
    bool has_keys, is_loaded; /* A full sync has begun; the latest RDB was read to its end. */
    /* Offsets in the stream: read from the master, covered by the follower's `ticket`, and applied by the
     * target. */
    uint64_t read, marked, applied;
    bool has_probe_offset;
    uint64_t probe_offset, probe_syncs; /* the probe's offset, and the link's sync count at that time */
    struct bzt_error probe_error;       /* why the master's offset could not be read, or empty */
    uint64_t resumptions;               /* the partial syncs that have been reported */
};

struct follower {
    struct bzx_applier *applier;
    struct bzx_follower_state *state;
    struct master *masters;
    struct pollfd *polls;
    size_t count;
    bool has_begun, is_stopping, is_caught_up, is_probing;
    uint64_t ticket;
    int64_t probe_ms, lag_ms, checked_ms;
};

static atomic_bool is_stop_requested;

static void handle_signal(int signal) {
    static const char text[] = "\nblitzdb-cli import: aborted; the target is incomplete\n";
    (void)signal;
    if (!atomic_exchange(&is_stop_requested, true))
        return;
    ssize_t written = write(STDERR_FILENO, text, sizeof text - 1);
    (void)written;
    _exit(BZX_EXIT_INTERRUPTED);
}

bool bzx_follower_is_asked_to_finish(void) {
    return atomic_load(&is_stop_requested);
}

void bzx_follower_catch_signals(void) {
    struct sigaction action = {.sa_handler = handle_signal, .sa_flags = SA_RESTART};
    sigemptyset(&action.sa_mask);
    (void)sigaction(SIGINT, &action, NULL);
    (void)sigaction(SIGTERM, &action, NULL);
}

static __attribute__((format(printf, 2, 3))) void say(const struct follower *self, const char *format, ...) {
    char text[1024];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    progress_line_clear(self->applier->line);
    if (!self->applier->line->is_quiet)
        (void)fprintf(stderr, "%s\n", text);
}

static void notice_signal(struct follower *self) {
    if (self->is_stopping || !atomic_load(&is_stop_requested))
        return;
    self->is_stopping = true;
    self->is_probing = false;
    say(self, "finishing as soon as the target has caught up; a second signal aborts the import");
}

/* ---- Full syncs ---- */

/* Finds out whether an unfinished import of another process has left function libraries in the target. */
static bool find_old_libraries(struct bzx_applier *applier) {
    const struct bzs_slice list[] = {{"FUNCTION", 8}, {"LIST", 4}};
    struct bzt_reply *reply = bzx_writer_call(applier->writer, (struct bzx_destination){0, 0}, list, 2);
    if (reply == NULL)
        return false;
    applier->has_libraries |= reply->type == BZT_ARRAY && reply->count > 0;
    bzt_reply_destroy(reply);
    return true;
}

/*
 * Deletes the keys that a full sync replaces. The target is not changed before a master has accepted PSYNC.
 */
static bool delete_old_keys(struct follower *self, struct master *master) {
    struct bzx_applier *applier = self->applier;
    bool deletes_all = !self->has_begun && self->state->target_has_keys;
    self->state->target_has_keys = true;
    if (!self->has_begun && !bzx_writer_begin(applier->writer))
        return false;
    self->has_begun = true;
    if (!deletes_all && !master->has_keys)
        return true;
    if (deletes_all && !find_old_libraries(applier))
        return false;
    if (deletes_all || self->count == 1) {
        const struct bzs_slice flush[] = {{"FUNCTION", 8}, {"FLUSH", 5}};
        *applier->tally = (struct bzx_tally){0};
        if (applier->has_libraries && !bzx_full_sync_function(applier, flush, 2))
            return false;
    }
    return bzx_full_sync_delete(applier, deletes_all ? BZX_ALL_SHARDS : master->stream.shard, -1);
}

static void show_copy(struct follower *self) {
    struct bzx_applier *applier = self->applier;
    char detail[PROGRESS_LINE_SIZE];
    notice_signal(self);
    if (!progress_line_is_due(applier->line))
        return;
    (void)snprintf(detail, sizeof detail, "%" PRIu64 " keys, %.1f MB", applier->tally->entries,
                   (double)applier->tally->bytes / 1e6);
    applier->line->what = "copying";
    progress_line_show(applier->line, -1, detail);
}

static bool load_rdb(struct follower *self, struct master *master) {
    static const char foreign[] = "?";
    struct bzx_applier *applier = self->applier;
    struct bzx_source *rdb = bzx_link_rdb(master->link, (struct bzx_choice){-1, NULL}, applier->tally);
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    struct bzx_entry entry;
    enum bzx_step step;
    bzx_link_set_placeholder(master->link, (struct bzs_slice){foreign, 1});
    for (uint64_t count = 1; (step = rdb->next(rdb, &entry, &failure)) == BZX_STEP_ENTRY; count++) {
        const struct bzs_slice key = {entry.key, entry.key_size};
        if (entry.type != BZX_TYPE_LIBRARY && !bzx_applier_is_of_shard(applier, master->stream.shard, key))
            continue;
        if (entry.value == foreign ? !bzx_left_out_add(applier, entry.keyspace, key)
                                   : !bzx_full_sync_put(applier, &entry))
            return false;
        if (count % 256 == 0)
            show_copy(self);
    }
    master->is_loaded = step == BZX_STEP_END;
    return master->is_loaded || bzx_link_rdb_was_cut(master->link) ||
           bzx_fail(applier->failure, failure.exit, "%s", failure.text);
}

static bool sync_fully(struct follower *self, struct master *master) {
    say(self,
        master->has_keys ? "%s cannot continue its stream; copying its keys again" : "copying the keys of %s",
        bzx_link_status(master->link).master);
    master->is_loaded = master->has_probe_offset = master->stream.in_transaction = self->is_caught_up = false;
    master->read = master->marked = master->applied = 0;
    if (!delete_old_keys(self, master))
        return false;
    master->has_keys = true;
    if (!load_rdb(self, master))
        return false;
    if (master->is_loaded)
        master->read = bzx_link_position(master->link).offset;
    self->is_probing = false;
    return true;
}

/* ---- The streams ---- */

/* Applies the commands that a master has sent. Sets `is_busy_out` if there may be more. */
static bool take_turn(struct follower *self, struct master *master, bool *is_busy_out) {
    struct bzx_link_command command;
    struct bzx_failure failure = {BZX_EXIT_OK, ""};
    for (size_t bytes = 0; bytes < TURN_BYTES || master->stream.in_transaction; bytes += command.raw.size) {
        enum bzx_link_event event = bzx_link_next(master->link, 0, &command, &failure);
        if (event == BZX_LINK_FULL_SYNC) {
            *is_busy_out = true;
            return sync_fully(self, master);
        }
        if (event == BZX_LINK_IDLE)
            return true;
        if (event == BZX_LINK_FAILED)
            return !bzx_link_saw_migration(master->link) &&
                   bzx_fail(self->applier->failure, failure.exit, "%s", failure.text);
        if (!command.is_control && !bzx_stream_command_apply(self->applier, &master->stream, &command))
            return false;
        self->state->commands += !command.is_control;
        master->read = command.end_offset;
    }
    *is_busy_out = true;
    return true;
}

/*
 * Once the target has applied the previous ticket, acknowledges its offsets to the masters, and records the
 * offsets that the new `ticket` covers.
 */
static void acknowledge(struct follower *self, uint64_t ticket) {
    if (!bzx_writer_has_applied(self->applier->writer, self->ticket))
        return;
    bool is_all_applied = bzx_writer_has_applied(self->applier->writer, ticket);
    for (struct master *master = self->masters; master < self->masters + self->count; master++) {
        master->applied = is_all_applied ? master->read : master->marked;
        master->marked = master->read;
        if (master->is_loaded && (master->applied > 0 || is_all_applied))
            bzx_link_acknowledge(master->link, master->applied);
    }
    self->ticket = ticket;
}

/* ---- The lag ---- */

/* Asks a master for its offset. If that fails during the cut-over, it tells the user each new reason once. */
static bool fetch_probe_offset(struct follower *self, struct master *master) {
    struct bzt_error error = {""};
    const bool has_probe_offset = bzx_link_master_offset(master->link, &master->probe_offset, &error);
    if (!self->is_stopping)
        return has_probe_offset;
    if (!has_probe_offset && strcmp(error.text, master->probe_error.text) != 0) {
        progress_line_clear(self->applier->line);
        (void)fprintf(stderr, "the import cannot finish yet: %s\n", error.text);
    }
    master->probe_error = error;
    return has_probe_offset;
}

/* Returns true if the target has applied a master's stream up to the probe's offset. After a failover the new
 * master may have a lower offset, so the offset is fetched again if the link has reconnected. */
static bool has_reached_probe_offset(struct follower *self, struct master *master) {
    const struct bzx_link_status status = bzx_link_status(master->link);
    uint64_t syncs = status.full_syncs + status.partial_syncs;
    if (!master->is_loaded)
        return false;
    if (!master->has_probe_offset || (master->probe_syncs != syncs && master->applied < master->probe_offset))
        master->has_probe_offset = status.is_connected && fetch_probe_offset(self, master);
    master->probe_syncs = syncs;
    return master->has_probe_offset && master->applied >= master->probe_offset &&
           !master->stream.in_transaction;
}

/* Starts or continues a probe (follower.h), and updates the lag. Returns true if the probe has completed. */
static bool probe(struct follower *self) {
    int64_t now_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    if (!self->is_probing) {
        if (!self->is_stopping && self->is_caught_up && now_ms - self->probe_ms < PROBE_PERIOD_MS)
            return false;
        for (size_t i = 0; i < self->count; i++)
            self->masters[i].has_probe_offset = false;
        self->probe_ms = now_ms;
    }
    self->is_probing = false;
    for (size_t i = 0; i < self->count; i++)
        self->is_probing |= !has_reached_probe_offset(self, &self->masters[i]);
    int64_t age_ms = bzs_clock_ms(CLOCK_MONOTONIC) - self->probe_ms;
    self->lag_ms = self->is_probing && self->lag_ms > age_ms ? self->lag_ms : age_ms;
    return !self->is_probing;
}

static void show_lag(struct follower *self, bool is_measured) {
    struct progress_line *line = self->applier->line;
    if (is_measured && !self->is_caught_up && !self->is_stopping && self->lag_ms < CAUGHT_UP_MS) {
        self->is_caught_up = true;
        say(self, "caught up with the source; to cut over, stop its writers and then press Ctrl-C");
    } else if (self->is_caught_up && self->lag_ms > BEHIND_MS) {
        self->is_caught_up = false;
        say(self, "the target has fallen behind the source");
    }
    if (!progress_line_is_due(line))
        return;
    char detail[PROGRESS_LINE_SIZE], link_error[160] = "";
    uint64_t waiting = 0;
    for (size_t i = 0; i < self->count; i++) {
        const struct bzx_link_status status = bzx_link_status(self->masters[i].link);
        waiting += status.spooled_bytes;
        if (!status.is_connected)
            (void)snprintf(link_error, sizeof link_error, "; reconnecting: %.130s", status.error.text);
    }
    (void)snprintf(detail, sizeof detail, "lag %" PRId64 " ms, %.1f MB waiting, %" PRIu64 " commands%s",
                   self->lag_ms, (double)waiting / 1e6, self->state->commands, link_error);
    line->what = self->has_begun ? "following" : "waiting for the source";
    progress_line_show(line, -1, detail);
}

static void report_resumptions(struct follower *self) {
    for (struct master *master = self->masters; master < self->masters + self->count; master++) {
        const struct bzx_link_status status = bzx_link_status(master->link);
        if (status.partial_syncs != master->resumptions)
            say(self, "source: reconnected to %s without losing a write", status.master);
        master->resumptions = status.partial_syncs;
    }
}

/* ---- The end ---- */

/* Returns true if the first key or field that a command deletes is in the target and has no expiry. */
static bool deletes_persistent_data(struct bzx_applier *applier, const struct bzx_link_command *command) {
    const bool is_field = bzs_slice_is(command->argv[0], "HDEL");
    if (command->argc < (is_field ? 3 : 2))
        return false;
    const struct bzs_slice key = command->argv[1], last = command->argv[is_field ? 2 : 1];
    const struct bzs_slice words[] = {
        bzs_slice_of(is_field ? "HPTTL" : "PTTL"), key, {"FIELDS", 6}, {"1", 1}, last};
    struct bzt_reply *reply = bzx_writer_call(
        applier->writer, bzx_applier_destination(applier, command->keyspace, key), words, is_field ? 5 : 2);
    const struct bzt_reply *ttl =
        reply != NULL && reply->type == BZT_ARRAY && reply->count > 0 ? reply->elements : reply;
    const bool is_persistent = ttl != NULL && ttl->type == BZT_INTEGER && ttl->integer == -1;
    bzt_reply_destroy(reply);
    return is_persistent;
}

/*
 * Returns true if a client has written to a master after the import ended. It ignores expiries, which arrive
 * as deletions, and published messages, because a master replicates those even without writers.
 */
static bool has_late_write(struct bzx_applier *applier, struct master *master) {
    struct bzx_link_command command;
    struct bzx_failure ignored = {BZX_EXIT_OK, ""};
    unsigned deletions = 0;
    for (size_t bytes = 0; bytes < TURN_BYTES; bytes += command.raw.size) {
        if (bzx_link_next(master->link, 0, &command, &ignored) != BZX_LINK_COMMAND)
            return false;
        if (command.is_control || bzs_slice_is_among(command.argv[0], "MULTI EXEC PUBLISH SPUBLISH SCRIPT"))
            continue;
        if (!bzs_slice_is_among(command.argv[0], "DEL UNLINK HDEL") ||
            (deletions++ < LATE_DELETIONS_MAX && deletes_persistent_data(applier, &command)))
            return true;
    }
    return false;
}

/* Ends the import, and warns if the user has forgotten to stop a writer. */
static bool finish(struct follower *self) {
    if (!bzx_writer_end(self->applier->writer))
        return false;
    (void)poll(NULL, 0, LATE_WRITE_MS);
    progress_line_clear(self->applier->line);
    for (struct master *master = self->masters; master < self->masters + self->count; master++) {
        if (!has_late_write(self->applier, master))
            continue;
        self->applier->tally->needs_attention = true;
        (void)fprintf(stderr,
                      "warning: %s is still being written to, and the target lacks those writes; to cut "
                      "over, empty the target, import again, and stop all writers before Ctrl-C\n",
                      bzx_link_status(master->link).master);
    }
    return true;
}

/* ---- The loop ---- */

/* Checks whether slots of the source have moved. Returns ::BZX_TOPOLOGY_UNKNOWN if no check is due. */
static enum bzx_topology_state check_topology(struct follower *self, bool is_due) {
    struct bzx_failure ignored = {BZX_EXIT_OK, ""};
    if (self->applier->saw_migration)
        return BZX_TOPOLOGY_CHANGED;
    if (!is_due && bzs_clock_ms(CLOCK_MONOTONIC) - self->checked_ms < TOPOLOGY_PERIOD_MS)
        return BZX_TOPOLOGY_UNKNOWN;
    enum bzx_topology_state state = bzx_topology_check(self->applier->topology, &ignored);
    self->checked_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    return state;
}

static bool apply_round(struct follower *self, bool *is_busy_out) {
    struct bzx_writer *writer = self->applier->writer;
    uint64_t ticket = 0;
    for (size_t i = 0; i < self->count; i++)
        if (!take_turn(self, &self->masters[i], is_busy_out))
            return false;
    if (!self->has_begun) /* The writer may still hold batches from before the import started again. */
        return true;
    if (!bzx_writer_send(writer, &ticket) || (!*is_busy_out && !bzx_writer_drain(writer)))
        return false;
    acknowledge(self, ticket);
    return true;
}

static bool follow_masters(struct follower *self) {
    while (!bzt_interrupted()) {
        bool is_busy = false;
        if (!apply_round(self, &is_busy))
            return false;
        notice_signal(self);
        bool is_measured = probe(self), may_end = is_measured && self->is_stopping;
        report_resumptions(self);
        show_lag(self, is_measured);
        enum bzx_topology_state state = check_topology(self, may_end);
        if (state == BZX_TOPOLOGY_CHANGED)
            return false;
        if (may_end && state == BZX_TOPOLOGY_SAME)
            return finish(self);
        if (!is_busy)
            (void)poll(self->polls, self->count, IDLE_POLL_MS);
    }
    return bzx_fail_stopped(self->applier->failure);
}

/* Opens a link to each master. If slots have begun to move since the discovery, it returns false without a
 * failure. */
static bool open_links(struct follower *self) {
    struct bzx_applier *applier = self->applier;
    for (size_t i = 0; i < self->count; i++) {
        struct bzx_failure failure = {BZX_EXIT_OK, ""};
        struct bzx_link *link = bzx_link_open(applier->topology, i, NULL, &failure);
        if (link == NULL)
            return !bzx_topology_has_changed(applier->topology) &&
                   bzx_fail(applier->failure, failure.exit, "%s", failure.text);
        self->masters[i] = (struct master){.link = link, .stream.shard = i};
        self->polls[i] = (struct pollfd){.fd = bzx_link_fd(link), .events = POLLIN};
    }
    return true;
}

bool bzx_follower_run(struct bzx_applier *applier, struct bzx_follower_state *state) {
    struct follower self = {applier, state, .count = bzx_topology_count(applier->topology),
                            .checked_ms = bzs_clock_ms(CLOCK_MONOTONIC)};
    applier->saw_migration = false;
    self.masters = calloc(self.count, sizeof *self.masters);
    self.polls = calloc(self.count, sizeof *self.polls);
    bool is_done = self.masters != NULL && self.polls != NULL ? open_links(&self) && follow_masters(&self)
                                                              : bzx_fail_memory(applier->failure);
    for (size_t i = 0; self.masters != NULL && i < self.count && self.masters[i].link != NULL; i++)
        bzx_link_close(self.masters[i].link);
    free(self.masters);
    free(self.polls);
    return is_done;
}
