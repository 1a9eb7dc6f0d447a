#include "backup/rdb_encoder.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "backup/backup.h"
#include "protocol/dump/index_list.h"
#include "protocol/rdb/libraries.h"
#include "protocol/rdb/rdb_writer.h"
#include "session/shared/shared.h"
#include "telemetry/messages.h"

enum { MARK_SIZE = 40, COPY_BUFFER_SIZE = 16384, TEXT_SIZE = 128 };

struct encoder {
    const struct bzs_server *server;
    struct bzs_rdb_request request;
    struct bzs_backup *backup;
    struct bzs_rdb_writer writer;
    char mark[MARK_SIZE + 1];
    FILE *spool; /* The temporary file, or NULL if the RDB file is sent while it is being written. */
    uint64_t spooled_bytes;
};

static const char *spool_folder(const struct encoder *self) {
    const char *folder = self->server->config->dir;
    if (folder == NULL || folder[0] == '\0')
        folder = getenv("TMPDIR");
    return folder != NULL && folder[0] != '\0' ? folder : "/tmp";
}

static bool fail_to_spool(struct encoder *self, int error) {
    return bzs_backup_fail(self->backup,
                           "cannot use a temporary file in %s: %s; redis-cli 6.2 and later need no such file",
                           spool_folder(self), strerror(error));
}

/** Creates a file without a name, so that nothing is left behind if the server ends. */
static bool open_spool(struct encoder *self) {
    char path[PATH_MAX];
    if (snprintf(path, sizeof path, "%s/sync-XXXXXX", spool_folder(self)) >= (int)sizeof path)
        return fail_to_spool(self, ENAMETOOLONG);
    const int fd = mkostemp(path, O_CLOEXEC);
    if (fd < 0)
        return fail_to_spool(self, errno);
    self->spool = unlink(path) == 0 ? fdopen(fd, "w+") : NULL;
    if (self->spool != NULL)
        return true;
    const int error = errno;
    close(fd);
    return fail_to_spool(self, error);
}

static int write_bytes(void *user, const void *data, size_t size) {
    struct encoder *self = user;
    if (self->spool == NULL)
        return !bzs_backup_write(self->backup, data, size);
    self->spooled_bytes += size;
    return fwrite(data, 1, size, self->spool) != size && !fail_to_spool(self, errno);
}

static bool send_text(struct encoder *self, const char *text) {
    return bzs_backup_write(self->backup, text, strlen(text));
}

static bool send_spool(struct encoder *self) {
    char buffer[COPY_BUFFER_SIZE];
    if (fflush(self->spool) != 0 || fseek(self->spool, 0, SEEK_SET) != 0)
        return fail_to_spool(self, errno);
    snprintf(buffer, sizeof buffer, "$%" PRIu64 "\r\n", self->spooled_bytes);
    bool is_sent = send_text(self, buffer);
    for (size_t size; is_sent && (size = fread(buffer, 1, sizeof buffer, self->spool)) > 0;)
        is_sent = bzs_backup_write(self->backup, buffer, size);
    return ferror(self->spool) == 0 ? is_sent : fail_to_spool(self, errno);
}

static bool send_mark_header(struct encoder *self) {
    uint8_t random[MARK_SIZE / 2];
    randombytes_buf(random, sizeof random);
    sodium_bin2hex(self->mark, sizeof self->mark, random, sizeof random);
    return send_text(self, "$EOF:") && send_text(self, self->mark) && send_text(self, "\r\n");
}

static bool leave_out(struct encoder *self, const char *what) {
    bzs_say(self->server->messages, BZS_WARNING, "left out of the RDB file for SYNC: %s", what);
    return bzs_rdb_writer_add_left_out(&self->writer, what);
}

static bool add_functions(struct encoder *self, struct bzs_slice functions) {
    struct bzs_rdb_libraries libraries = {0};
    if (functions.size > 0)
        bzs_rdb_libraries_open(&libraries, functions);
    bool is_added = true;
    for (struct bzs_slice code; is_added && bzs_rdb_libraries_next(&libraries, &code);)
        is_added = bzs_rdb_target_has_functions(self->writer.target)
                       ? bzs_rdb_writer_add_library(&self->writer, code)
                       : leave_out(self, "library of functions");
    const blitzdb_status status = bzs_rdb_libraries_close(&libraries);
    if (status != BLITZDB_OK)
        return bzs_backup_fail(self->backup, "the functions could not be read: %s",
                               blitzdb_status_text(status));
    return is_added;
}

static bool leave_out_indexes(struct encoder *self, struct bzs_slice indexes) {
    struct bzs_listed_index listed;
    bool is_written = true;
    while (is_written && bzs_index_list_next(&indexes, &listed)) {
        char text[TEXT_SIZE];
        snprintf(text, sizeof text, "%s %.100s", bzs_index_list_alias_of(&listed) != NULL ? "alias" : "index",
                 listed.index.name);
        is_written = leave_out(self, text);
    }
    return is_written;
}

static bool owns_all_slots(const struct bzs_backup_contents *contents) {
    for (size_t i = 0; i < sizeof contents->slots; i++)
        if (contents->slots[i] != UINT8_MAX)
            return false;
    return true;
}

static bool begin(void *state, struct bzs_backup *backup, const struct bzs_backup_contents *contents) {
    struct encoder *self = state;
    self->backup = backup;
    /* A client recognizes the end mark only if nothing follows it. */
    const bool uses_mark = self->request.accepts_end_mark && self->request.is_rdb_only;
    if (!(uses_mark ? send_mark_header : open_spool)(self) ||
        !bzs_rdb_writer_begin(&self->writer, contents->time_ms) || !add_functions(self, contents->functions))
        return false;
    if (self->request.is_functions_only)
        return true;
    return leave_out_indexes(self, contents->indexes) &&
           (owns_all_slots(contents) || leave_out(self, "keys of the other groups"));
}

static bool add(void *state, struct bzs_backup *backup, const blitzdb_read_view_entry *entry) {
    struct encoder *self = state;
    const blitzdb_element string = {.data = entry->value, .size = entry->value_size};
    const blitzdb_rdb_key key = {
        entry->key, entry->key_size,    entry->expire_at_ms, entry->type, .collection = entry->collection,
        .count = 1, .elements = &string};
    uint32_t losses;
    return bzs_rdb_writer_add_key(&self->writer, entry->keyspace, &key, &losses) ||
           bzs_backup_fail(backup, "a key could not be written as RDB: %s",
                           blitzdb_status_text(self->writer.status));
}

static void log_advice(void *user, const char *sentence) {
    bzs_say(((struct encoder *)user)->server->messages, BZS_WARNING, "SYNC: %s", sentence);
}

static void log_outcome(struct encoder *self) {
    for (unsigned i = 0; i < BZS_RDB_LOSS_COUNT; i++)
        if (self->writer.losses[i] > 0)
            bzs_say(self->server->messages, BZS_WARNING,
                    "left out of the RDB file for SYNC: %" PRIu64 " x %s; see the setting 'sync-rdb-target'",
                    self->writer.losses[i], bzs_rdb_loss_names[i]);
    bzs_rdb_writer_advise(&self->writer, "sync-rdb-target", log_advice, self);
}

static bool end(void *state, struct bzs_backup *backup) {
    struct encoder *self = state;
    (void)backup;
    if (!bzs_rdb_writer_end(&self->writer))
        return false;
    log_outcome(self);
    if (self->spool == NULL)
        return send_text(self, self->mark);
    return send_spool(self) &&
           (self->request.is_rdb_only ||
            send_text(self,
                      "-ERR no commands follow the RDB file, because BlitzDB has no Redis replicas\r\n"));
}

static void destroy(void *state) {
    struct encoder *self = state;
    if (self->spool != NULL)
        fclose(self->spool);
    free(self);
}

void bzs_rdb_encoder_start(struct bzs_call *call, struct bzs_rdb_request request) {
    static const struct bzs_backup_encoder all = {
        .name = "RDB", .begin = begin, .add = add, .end = end, .destroy = destroy};
    static const struct bzs_backup_encoder functions = {
        .name = "RDB of the functions", .begin = begin, .end = end, .destroy = destroy};
    struct encoder *self = malloc(sizeof *self);
    if (self == NULL) {
        bzs_reply_error(call->reply, "OOM there is no memory for a backup");
        return;
    }
    const enum bzs_rdb_target target = (enum bzs_rdb_target)call->server->config->sync_rdb_target;
    *self = (struct encoder){call->server, request, .writer = {target, write_bytes, .user = self}};
    bzs_backup_start(call, request.is_functions_only ? &functions : &all, self);
}
