#include "backup/exact_source.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/dump_stream.h"
#include "base/clock.h"
#include "base/import_marks.h"
#include "bzt_info.h"
#include "bzt_interrupt.h"
#include "library_entry.h"
#include "server_keyspaces.h"
#include "server_reply.h"
#include "target/deployment.h"

enum { RETRY_PAUSE_MS = 100, RETRY_FOR_MS = 15000, QUIET_MS = 1000 };

struct exact_source {
    struct bzx_source source;
    struct bzx_choice choice;
    char run_id[BZX_RUN_ID_SIZE];
    struct bzx_deployment *deployment; /**< NULL if the server that the user has named sends all the data. */
    struct bzx_dump_stream streams[BZX_GROUPS_MAX];
    unsigned count, current;
    struct bzx_byte_buffer indexes;
    /** The distinct libraries of all groups, each as its size and its code. They follow the keys. */
    struct bzx_byte_buffer libraries;
    size_t libraries_at;
};

/* ---- Reading ---- */

static struct bzs_slice library_at(const struct exact_source *self, size_t *offset) {
    struct bzs_slice code = {(const char *)self->libraries.data + *offset + sizeof code.size, 0};
    memcpy(&code.size, self->libraries.data + *offset, sizeof code.size);
    *offset += sizeof code.size + code.size;
    return code;
}

static bool keep_library(struct exact_source *self, const struct bzx_entry *entry,
                         struct bzx_failure *failure) {
    const struct bzs_slice code = {entry->value, entry->value_size};
    for (size_t offset = 0; offset < self->libraries.size;)
        if (bzs_slice_equals(library_at(self, &offset), code))
            return true;
    return (bzx_byte_buffer_append(&self->libraries, &code.size, sizeof code.size) &&
            bzx_byte_buffer_append(&self->libraries, code.data, code.size)) ||
           bzx_fail_memory(failure);
}

/**
 * Chooses the stream to read next: one that has not ended, and preferably has data. A group that waited for a
 * slower one would have to keep more and more old versions of its keys.
 */
static enum bzx_step choose_stream(struct exact_source *self, struct bzx_failure *failure) {
    for (;;) {
        struct pollfd waiting[BZX_GROUPS_MAX];
        nfds_t count = 0;
        const unsigned previous = self->current;
        for (unsigned i = 1; i <= self->count; i++) {
            struct bzx_dump_stream *stream = &self->streams[(previous + i) % self->count];
            bool is_ready = self->count == 1;
            if (stream->reader.is_ended)
                continue;
            self->current = (previous + i) % self->count;
            if (!is_ready && !bzx_dump_stream_poll(stream, &is_ready, failure))
                return BZX_STEP_FAILED;
            if (is_ready)
                return BZX_STEP_ENTRY;
            waiting[count++] = (struct pollfd){.fd = bzt_client_fd(stream->client), .events = POLLIN};
        }
        if (count == 0)
            return BZX_STEP_END;
        if (poll(waiting, count, QUIET_MS) <= 0) /* The read that follows applies the user's timeout. */
            return BZX_STEP_ENTRY;
    }
}

/**
 * Advances until the current stream is in a block with keys. Libraries have blocks of their own, and are
 * saved so that they can be returned after the keys.
 */
static enum bzx_step find_keys(struct exact_source *self, struct bzx_failure *failure) {
    for (;;) {
        struct bzx_dump_reader *reader = &self->streams[self->current].reader;
        struct bzx_entry entry;
        if (reader->block_entries > 0 && reader->block_libraries == 0)
            return BZX_STEP_ENTRY;
        if (reader->block_entries > 0) {
            if (bzx_dump_reader_next(reader, &entry, failure) != BZX_STEP_ENTRY ||
                (entry.type != BZX_TYPE_LIBRARY &&
                 !bzx_fail(failure, BZX_EXIT_FAILED, "%.200s: unexpected reply to DUMPALL",
                           reader->in->name)) ||
                !keep_library(self, &entry, failure))
                return BZX_STEP_FAILED;
            continue;
        }
        enum bzx_step step = choose_stream(self, failure);
        if (step != BZX_STEP_ENTRY)
            return step;
        if (!bzx_dump_reader_load(&self->streams[self->current].reader, failure))
            return BZX_STEP_FAILED;
    }
}

static enum bzx_step next_block(struct bzx_source *source, struct bzx_block *block_out,
                                struct bzx_failure *failure) {
    struct exact_source *self = (struct exact_source *)source;
    enum bzx_step step = find_keys(self, failure);
    if (step == BZX_STEP_ENTRY)
        *block_out = bzx_dump_reader_take_block(&self->streams[self->current].reader);
    return step;
}

static enum bzx_step next(struct bzx_source *source, struct bzx_entry *entry_out,
                          struct bzx_failure *failure) {
    struct exact_source *self = (struct exact_source *)source;
    enum bzx_step step = find_keys(self, failure);
    if (step == BZX_STEP_ENTRY)
        return bzx_dump_reader_next(&self->streams[self->current].reader, entry_out, failure);
    if (step == BZX_STEP_FAILED || self->libraries_at == self->libraries.size)
        return step;
    *entry_out = bzx_library_entry(library_at(self, &self->libraries_at));
    return BZX_STEP_ENTRY;
}

static void position(const struct bzx_source *source, char text_out[BZX_POSITION_SIZE]) {
    (void)source;
    (void)snprintf(text_out, BZX_POSITION_SIZE, BZX_EXACT_SOURCE_POSITION);
}

static void close_streams(struct exact_source *self) {
    while (self->count > 0)
        bzx_dump_stream_close(&self->streams[--self->count]);
}

static void close_source(struct bzx_source *source) {
    struct exact_source *self = (struct exact_source *)source;
    close_streams(self);
    bzx_deployment_close(self->deployment);
    bzx_byte_buffer_deinit(&self->indexes);
    bzx_byte_buffer_deinit(&self->libraries);
    free(self);
}

/* ---- Opening ---- */

/** Checks that every slot belongs to exactly one stream. Otherwise sets `failure` and returns false. */
static bool check_slots(const struct exact_source *self, struct bzx_failure *failure) {
    for (unsigned slot = 0; slot < BLITZDB_SLOTS; slot++) {
        unsigned owners = 0;
        for (unsigned i = 0; i < self->count; i++)
            owners += bzx_dump_stream_owns(&self->streams[i], slot);
        if (owners != 1)
            return bzx_fail(
                failure, BZX_EXIT_FAILED,
                "slot %u belonged to %u groups when the backup began; repeat the backup when the slot "
                "migration has ended",
                slot, owners);
    }
    return true;
}

/** Requests all streams before it reads any, so that their points in time are close together. */
static enum bzx_dump_answer begin_streams(struct exact_source *self, struct bzx_failure *failure) {
    for (unsigned i = 0; i < self->count; i++)
        if (!bzx_dump_stream_request(&self->streams[i], self->choice, failure))
            return BZX_DUMP_FAILED;
    for (unsigned i = 0; i < self->count; i++) {
        enum bzx_dump_answer answer = bzx_dump_stream_begin(&self->streams[i], failure);
        if (answer != BZX_DUMP_BEGUN)
            return answer;
    }
    return check_slots(self, failure) ? BZX_DUMP_BEGUN : BZX_DUMP_NOT_NOW;
}

static enum bzx_dump_answer begin_at_leaders(struct exact_source *self, struct bzx_failure *failure) {
    close_streams(self);
    for (; self->count < bzx_deployment_count(self->deployment); self->count++) {
        self->streams[self->count].client = bzx_deployment_connect(self->deployment, self->count, failure);
        if (self->streams[self->count].client == NULL)
            return BZX_DUMP_FAILED;
    }
    return begin_streams(self, failure);
}

/** Asks the leaders of all groups, and tries again during an election or at the end of a slot migration. */
static enum bzx_dump_answer begin_in_deployment(struct exact_source *self, struct bzt_endpoint *endpoint,
                                                struct bzx_failure *failure) {
    const int64_t until_ms = bzs_clock_ms(CLOCK_MONOTONIC) + RETRY_FOR_MS;
    close_streams(self);
    *failure = (struct bzx_failure){BZX_EXIT_OK, ""};
    self->deployment = bzx_deployment_open(endpoint, failure);
    for (bool is_known = self->deployment != NULL; is_known;) {
        enum bzx_dump_answer answer = begin_at_leaders(self, failure);
        if (answer != BZX_DUMP_NOT_NOW || bzs_clock_ms(CLOCK_MONOTONIC) >= until_ms)
            return answer;
        close_streams(self);
        *failure = (struct bzx_failure){BZX_EXIT_OK, ""};
        (void)poll(NULL, 0, RETRY_PAUSE_MS);
        is_known =
            bzt_interrupted() ? bzx_fail_stopped(failure) : bzx_deployment_refresh(self->deployment, failure);
    }
    return BZX_DUMP_FAILED;
}

static bool gather_contents(struct exact_source *self, struct bzx_failure *failure) {
    bool wants_all = self->choice.keyspace < 0 && self->choice.pattern == NULL;
    for (unsigned i = 0; i < self->count; i++) {
        const struct bzx_dump_stream *stream = &self->streams[i];
        self->source.total += wants_all ? stream->key_count : 0;
        if (!bzx_byte_buffer_append(&self->indexes, stream->reader.indexes.data, stream->reader.indexes.size))
            return bzx_fail_memory(failure);
    }
    self->source.indexes = (struct bzs_slice){(const char *)self->indexes.data, self->indexes.size};
    return true;
}

/** Finds out whether the server is BlitzDB, because a proxy may close the connection at an unknown command.
 */
static enum bzx_dump_answer identify(struct exact_source *self, struct bzt_client *client,
                                     bool *is_member_out, struct bzx_failure *failure) {
    char version[16];
    if (!bzt_client_append_words(client, "INFO", NULL)) {
        (void)bzx_fail_memory(failure);
        return BZX_DUMP_FAILED;
    }
    struct bzt_reply *reply = bzx_server_read_any(client, failure);
    if (reply == NULL)
        return BZX_DUMP_FAILED;
    const char *info = reply->type == BZT_BULK || reply->type == BZT_VERBATIM ? reply->text : "";
    bool is_forbidden = bzt_reply_is_error(reply, "NOPERM"); /* A user for backups may have only DUMPALL. */
    bzt_info_text(info, "blitzdb_version", version, sizeof version);
    bzt_info_text(info, "run_id", self->run_id, sizeof self->run_id);
    *is_member_out =
        bzt_info_number(info, "cluster_enabled") != 0 || bzt_info_number(info, "group_members") != 0;
    if (bzt_info_number(info, "import_unfinished") != 0 || bzt_info_number(info, "import_partial") != 0)
        bzs_import_warn(bzt_client_name(client));
    bzt_reply_destroy(reply);
    if (version[0] != '\0' || is_forbidden)
        return BZX_DUMP_BEGUN;
    (void)bzx_fail(failure, BZX_EXIT_FAILED, "%.200s is not BlitzDB", bzt_client_name(client));
    return BZX_DUMP_REFUSED;
}

struct bzx_source *bzx_exact_source_open(struct bzt_client **client, struct bzt_endpoint *endpoint,
                                         struct bzx_choice choice, struct bzx_failure *refusal_out,
                                         struct bzx_failure *failure) {
    struct exact_source *self = calloc(1, sizeof *self);
    struct bzx_failure reason = {BZX_EXIT_OK, ""};
    bool is_member = false;
    if (self == NULL) {
        (void)bzx_fail_memory(failure);
        return NULL;
    }
    self->choice = choice;
    self->source = (struct bzx_source){.next = next,
                                       .next_block = next_block,
                                       .position = position,
                                       .close = close_source,
                                       .has_unique_keys = true};
    enum bzx_dump_answer answer = identify(self, *client, &is_member, &reason);
    if (answer == BZX_DUMP_BEGUN) {
        self->streams[self->count++].client = *client;
        *client = NULL;
        answer = begin_streams(self, &reason);
    }
    if (answer == BZX_DUMP_NOT_NOW && is_member)
        answer = begin_in_deployment(self, endpoint, &reason);
    self->source.run_id = self->run_id[0] != '\0' ? self->run_id : NULL;
    if (answer == BZX_DUMP_BEGUN && gather_contents(self, &reason))
        return &self->source;
    *(answer == BZX_DUMP_REFUSED ? refusal_out : failure) = reason;
    close_source(&self->source);
    return NULL;
}
