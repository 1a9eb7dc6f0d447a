/* info: what is in a directory, or what a server says about itself. */
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "base/byte_order.h"
#include "bzt_info.h"
#include "bzt_interrupt.h"
#include "database_door.h"
#include "file_in.h"
#include "manifest_text.h"
#include "server_reply.h"
#include "transfer_work.h"

enum { MANIFEST_MAX = 4096, VERSION_OFFSET = 8, SNAPSHOT_HEADER_SIZE = 64, SNAPSHOT_TIME_OFFSET = 56 };

/* Reads the beginning of a file of the directory; what is there is ended by a zero. */
static bool read_head(const char *dir, const char *name, size_t size, struct bzx_byte_buffer *head,
                      struct bzx_failure *failure) {
    char path[4096];
    struct bzx_file_in in;
    size_t got = 0;
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    head->size = 0;
    bool is_read = bzx_file_in_open(&in, path, failure);
    if (is_read) {
        is_read = bzx_file_in_read(&in, size, head, &got, failure) &&
                  (bzx_byte_buffer_append(head, "", 1) || bzx_fail_memory(failure));
        bzx_file_in_close(&in);
    }
    if (is_read)
        head->size--;
    return is_read;
}

static void print_manifest(const struct bzx_manifest_text *manifest) {
    static const char *const states[] = {
        "no: it is in use, or its process died; the next open replays the log",
        "yes",
        "yes, without a log",
    };
    (void)printf("database id      %s\n", manifest->database_id);
    (void)printf("closed in order  %s\n", states[manifest->log_state]);
    if (strcmp(manifest->snapshot, "none") == 0)
        (void)printf("snapshot         none\n");
    else
        (void)printf("snapshot         snapshot-%s\n", manifest->snapshot);
    (void)printf("log from         position 0x%s\n", manifest->log);
}

/* When a snapshot was begun, from its header. */
static void print_snapshot_time(const char *dir, const char *name) {
    struct bzx_failure ignored = {BZX_EXIT_OK, ""};
    struct bzx_byte_buffer head = {NULL, 0, 0};
    if (read_head(dir, name, SNAPSHOT_HEADER_SIZE, &head, &ignored) && head.size == SNAPSHOT_HEADER_SIZE) {
        time_t seconds = (time_t)(bzs_load_u64(head.data + SNAPSHOT_TIME_OFFSET) / 1000);
        struct tm utc;
        char text[32];
        if (gmtime_r(&seconds, &utc) != NULL && strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &utc) > 0)
            (void)printf("  begun %s", text);
    }
    bzx_byte_buffer_deinit(&head);
}

/* Returns the format version in the header of a log file or snapshot, or 0 for other files. */
static uint32_t version_of(const char *dir, const char *name) {
    struct bzx_failure ignored = {BZX_EXIT_OK, ""};
    struct bzx_byte_buffer head = {NULL, 0, 0};
    uint32_t version = 0;
    size_t size = VERSION_OFFSET + sizeof version;
    bool has_data = strncmp(name, "log-", 4) == 0 || strncmp(name, "snapshot-", 9) == 0;
    if (has_data && strchr(name, '.') == NULL && read_head(dir, name, size, &head, &ignored) &&
        head.size == size)
        version = bzs_load_u32(head.data + VERSION_OFFSET);
    bzx_byte_buffer_deinit(&head);
    return version;
}

static int is_shown(const struct dirent *entry) {
    return entry->d_name[0] != '.';
}

static bool print_files(const char *dir, uint32_t version, struct bzx_failure *failure) {
    struct dirent **entries = NULL;
    uint64_t total = 0;
    int count = scandir(dir, &entries, is_shown, alphasort);
    if (count < 0)
        return bzx_fail(failure, BZX_EXIT_FAILED, "%s: %s", dir, strerror(errno));
    for (int i = 0; i < count; i++) {
        char path[4096];
        struct stat status;
        const char *name = entries[i]->d_name;
        (void)snprintf(path, sizeof path, "%s/%s", dir, name);
        if (stat(path, &status) == 0 && S_ISREG(status.st_mode)) {
            (void)printf("file             %-25s %12lld bytes", name, (long long)status.st_size);
            if (strncmp(name, "snapshot-", 9) == 0 && strchr(name, '.') == NULL)
                print_snapshot_time(dir, name);
            (void)printf("\n");
            total += (uint64_t)status.st_size;
            uint32_t own = version_of(dir, name);
            version = own > version ? own : version;
        }
        free(entries[i]);
    }
    free(entries);
    (void)printf("files together   %" PRIu64 " bytes\n", total);
    (void)printf("format version   %" PRIu32 "\n", version);
    return true;
}

/* What one keyspace holds. */
struct contents {
    uint64_t keys, expiring, key_bytes, value_bytes;
};

static void print_contents(unsigned keyspace, const struct contents *contents) {
    if (contents->keys > 0)
        (void)printf("keyspace %-7u %" PRIu64 " keys, %" PRIu64 " with an expiry, %" PRIu64
                     " bytes of keys, %" PRIu64 " of values\n",
                     keyspace, contents->keys, contents->expiring, contents->key_bytes,
                     contents->value_bytes);
}

/* Loads the database and counts. */
static bool count_entries(struct bzx_work *work, const char *dir) {
    struct contents all[BLITZDB_KEYSPACES_MAX] = {{0, 0, 0, 0}};
    if (!bzx_work_open_source(work, dir, NULL))
        return false;
    bzx_progress_begin(&work->progress, "counting", "keys", work->options.is_quiet);
    work->progress.total = work->source->total;
    uint64_t keys = 0, bytes = 0;
    for (;;) {
        struct bzx_entry entry;
        if (bzt_interrupted())
            return bzx_fail_stopped(&work->failure);
        enum bzx_step step = work->source->next(work->source, &entry, &work->failure);
        if (step == BZX_STEP_FAILED)
            return false;
        if (step == BZX_STEP_END)
            break;
        if (entry.type == BZX_TYPE_LIBRARY)
            continue;
        struct contents *contents = &all[entry.keyspace];
        contents->keys++;
        contents->expiring += entry.expire_at_ms != 0;
        contents->key_bytes += entry.key_size;
        size_t entry_bytes = bzx_entry_measure(&entry).bytes;
        contents->value_bytes += entry_bytes - entry.key_size;
        bytes += entry_bytes;
        bzx_progress_show(&work->progress, ++keys, bytes);
    }
    progress_line_clear(&work->progress.line);
    for (unsigned keyspace = 0; keyspace < BLITZDB_KEYSPACES_MAX; keyspace++)
        print_contents(keyspace, &all[keyspace]);
    (void)printf("keys together    %" PRIu64 "\n", keys);
    return true;
}

static bool show_directory(struct bzx_work *work, const char *dir) {
    struct bzx_byte_buffer text = {NULL, 0, 0};
    struct bzx_manifest_text manifest;
    bool is_read = bzx_database_is_single(dir, &work->failure) &&
                   read_head(dir, "MANIFEST", MANIFEST_MAX, &text, &work->failure);
    if (is_read && !bzx_manifest_text_read((const char *)text.data, &manifest))
        is_read = bzx_fail(&work->failure, BZX_EXIT_DAMAGED,
                           "%.150s: its MANIFEST cannot be read; `blitzdb-check %.150s` gives details, and "
                           "with --salvage OUT saves what is sound",
                           dir, dir);
    bzx_byte_buffer_deinit(&text);
    if (!is_read)
        return false;
    (void)printf("directory        %s\n", dir);
    print_manifest(&manifest);
    return print_files(dir, manifest.version, &work->failure) &&
           (work->options.lists_files_only || count_entries(work, dir));
}

/* The lines of INFO that a user looks for first, as far as the server has them. */
static void print_info(const char *info) {
    static const char *const wanted[] = {"redis_version",
                                         "blitzdb_version",
                                         "os",
                                         "process_id",
                                         "tcp_port",
                                         "uptime_in_seconds",
                                         "connected_clients",
                                         "used_memory_human",
                                         "maxmemory_human",
                                         "maxmemory_policy",
                                         "aof_enabled",
                                         "rdb_last_save_time",
                                         "rdb_last_bgsave_status",
                                         "aof_last_write_status",
                                         "total_commands_processed",
                                         "instantaneous_ops_per_sec",
                                         "keyspace_hits",
                                         "keyspace_misses",
                                         "expired_keys",
                                         "evicted_keys",
                                         "role",
                                         "group_state",
                                         "group_term",
                                         "group_leader"};
    struct bzt_info_line line;
    while (bzt_info_next(&info, &line)) {
        unsigned keyspace;
        uint64_t keys;
        bool is_wanted = bzt_info_keyspace(&line, &keyspace, &keys);
        for (size_t i = 0; i < sizeof wanted / sizeof wanted[0]; i++)
            is_wanted |= bzt_info_is(&line, wanted[i]);
        if (is_wanted)
            (void)printf("%-26.*s %.*s\n", (int)line.name_size, line.name, (int)line.value_size, line.value);
    }
}

static bool show_server(struct bzx_work *work) {
    struct bzt_client *client = bzx_work_connect(work, &work->options.server, true);
    if (client == NULL)
        return false;
    struct bzt_reply *reply = bzt_client_append_words(client, "INFO", NULL)
                                  ? bzx_server_read(client, "INFO", &work->failure)
                                  : NULL;
    bool is_text = reply != NULL && (reply->type == BZT_BULK || reply->type == BZT_VERBATIM);
    if (is_text) {
        (void)printf("%-26s %s\n", "server", bzt_client_name(client));
        print_info(reply->text);
    } else
        (void)bzx_fail(&work->failure, BZX_EXIT_FAILED, "the server's reply to INFO is not text");
    bzt_reply_destroy(reply);
    bzt_client_close(client);
    return is_text;
}

int bzx_work_info(struct bzx_work *work) {
    const struct bzx_options *options = &work->options;
    if (options->dir != NULL ? show_directory(work, options->dir) : show_server(work))
        if (fflush(stdout) != 0)
            (void)bzx_fail(&work->failure, BZX_EXIT_FAILED, "standard output: %s", strerror(errno));
    bool is_incomplete = bzx_tally_skipped(&work->tally) > 0;
    int status = bzx_work_close(work);
    return status == BZX_EXIT_OK && is_incomplete ? BZX_EXIT_INCOMPLETE : status;
}
