#include "resume_state.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <blitzdb/checksum.h>

#include "base/line_reader.h"
#include "file_in.h"
#include "file_out.h"

enum { TEXT_SIZE = 2 * BZX_RESUME_NAME_SIZE + BZX_RUN_ID_SIZE + BZX_POSITION_SIZE + 192, CHECK_SIZE = 16 };

static uint32_t checksum_of(const char *text, size_t size) {
    return blitzdb_crc32c(0, text, size);
}

/* The text without its last line. */
static size_t write_text(const struct bzx_resume_state *state, char text_out[TEXT_SIZE]) {
    int size =
        snprintf(text_out, TEXT_SIZE,
                 "blitzdb transfer 3\nfrom %s\nto %s\nto-run %s\nmode %s\nposition %s\nentries %" PRIu64
                 "\nleft-out %" PRIu64 "\nput %" PRIu64 "\nended %s\n",
                 state->from, state->to, state->to_run, bzx_put_mode_name(state->mode), state->position,
                 state->entries, state->left_out, state->put, state->has_ended ? "yes" : "no");
    return (size_t)size;
}

static bool fail_in_use(struct bzx_resume_state *state, struct bzx_failure *failure) {
    bzx_resume_state_forget(state);
    return bzx_fail(failure, BZX_EXIT_FAILED,
                    "%s: another run is using it; wait for that run, or name another file with --state",
                    state->path);
}

void bzx_resume_state_unlock(struct bzx_resume_state *state) {
    if (state->is_locked)
        (void)close(state->lock_fd);
    state->is_locked = false;
}

static void keep_lock(struct bzx_resume_state *state, int fd) {
    bzx_resume_state_unlock(state);
    state->lock_fd = fd;
    state->is_locked = true;
}

/* Locks the file of an earlier run. If the file has been replaced or removed meanwhile, that run is not over.
 */
static bool lock_existing(struct bzx_resume_state *state, struct bzx_failure *failure) {
    struct stat status;
    /* NFS locks a file exclusively only if it is open for writing. */
    const int fd = open(state->path, (access(state->path, W_OK) == 0 ? O_RDWR : O_RDONLY) | O_CLOEXEC);
    if (fd < 0)
        return bzx_fail(failure, BZX_EXIT_FAILED, "%s: cannot open: %s", state->path, strerror(errno));
    if (flock(fd, LOCK_EX | LOCK_NB) != 0 || fstat(fd, &status) != 0 || status.st_nlink == 0) {
        (void)close(fd);
        return fail_in_use(state, failure);
    }
    keep_lock(state, fd);
    return true;
}

bool bzx_resume_state_save(struct bzx_resume_state *state, struct bzx_failure *failure) {
    if (state->path == NULL)
        return true;
    char text[TEXT_SIZE + CHECK_SIZE];
    size_t size = write_text(state, text);
    (void)snprintf(text + size, sizeof text - size, "crc32c %08" PRIx32 "\n", checksum_of(text, size));
    struct bzx_file_out out;
    /* Another run may have created the file since the load. The lock of `out` makes this check safe. */
    bool is_saved = bzx_file_out_open(&out, state->path, failure) &&
                    (state->is_locked || access(state->path, F_OK) != 0 || fail_in_use(state, failure)) &&
                    bzx_file_out_write(&out, text, strlen(text), failure) &&
                    bzx_file_out_finish(&out, failure);
    if (is_saved) {
        keep_lock(state, out.fd); /* The new file was locked before it got its name. */
        out.fd = -1;
    }
    bzx_file_out_close(&out);
    return is_saved;
}

enum field { VERSION, FROM, TO, TO_RUN, MODE, POSITION, ENTRIES, LEFT_OUT, PUT, ENDED, CHECK, FIELD_COUNT };

static const char *const field_names[FIELD_COUNT] = {
    "blitzdb transfer", "from",     "to",  "to-run", "mode",  "position",
    "entries",          "left-out", "put", "ended",  "crc32c"};

/* Splits the lines "NAME value" in place. The checksum covers them as they were written, with LF. */
static bool read_fields(const char *path, char *text, size_t size, const char *values_out[FIELD_COUNT],
                        struct bzx_failure *failure) {
    struct bzs_line_reader reader;
    struct bzs_line line;
    uint32_t checksum = 0;
    bzs_line_reader_init(&reader, BZS_SYNTAX_PLAIN, text, size);
    for (size_t i = 0; i < FIELD_COUNT; i++) {
        size_t name_size = strlen(field_names[i]);
        enum bzs_line_result result = bzs_line_reader_next(&reader, &line);
        if (result == BZS_LINE_REFUSED)
            return bzx_fail(failure, BZX_EXIT_DAMAGED, "%s:%zu: %s", path, i + 1, reader.reason);
        if (result != BZS_LINE_OK || line.size <= name_size ||
            memcmp(line.text, field_names[i], name_size) != 0 || line.text[name_size] != ' ')
            return bzx_fail(failure, BZX_EXIT_DAMAGED,
                            "%s:%zu: the line must start with \"%s\", so the file is damaged or of another "
                            "version; remove it to start over",
                            path, i + 1, field_names[i]);
        if (i != CHECK)
            checksum = blitzdb_crc32c(blitzdb_crc32c(checksum, line.text, line.size), "\n", 1);
        line.text[line.size] = '\0';
        values_out[i] = line.text + name_size + 1;
    }
    return strtoul(values_out[CHECK], NULL, 16) == checksum ||
           bzx_fail(failure, BZX_EXIT_DAMAGED,
                    "%s:%d: the checksum does not match, so the file is damaged; remove it to start over",
                    path, CHECK + 1);
}

static bool parse(struct bzx_resume_state *state, char *text, size_t size, struct bzx_failure *failure) {
    const char *values[FIELD_COUNT];
    for (size_t i = 0; i < FIELD_COUNT; i++)
        values[i] = "";
    if (!read_fields(state->path, text, size, values, failure))
        return false;
    const char *from = values[FROM], *to = values[TO], *to_run = values[TO_RUN], *mode = values[MODE];
    const char *position = values[POSITION];
    if (strcmp(values[VERSION], "3") != 0 || strlen(position) >= sizeof state->position ||
        strlen(to_run) >= sizeof state->to_run)
        return bzx_fail(failure, BZX_EXIT_DAMAGED, "%s: not of this version; remove it to start over",
                        state->path);
    if (strcmp(from, state->from) != 0 || strcmp(to, state->to) != 0)
        return bzx_fail(
            failure, BZX_EXIT_FAILED,
            "%s: belongs to unfinished work from %.200s to %.200s; finish that, remove the file, or name "
            "another with --state",
            state->path, from, to);
    if (strcmp(mode, bzx_put_mode_name(state->mode)) != 0)
        return bzx_fail(failure, BZX_EXIT_FAILED,
                        "%s: belongs to unfinished work that was begun with another choice of --replace and "
                        "--skip-existing (%.32s); make that choice, or remove the file",
                        state->path, mode);
    memcpy(state->to_run, to_run, strlen(to_run) + 1);
    memcpy(state->position, position, strlen(position) + 1);
    state->entries = strtoull(values[ENTRIES], NULL, 10);
    state->left_out = strtoull(values[LEFT_OUT], NULL, 10);
    state->put = strtoull(values[PUT], NULL, 10);
    state->has_ended = strcmp(values[ENDED], "yes") == 0;
    return true;
}

/* Whether there is room for the file, as far as that is known before the work. */
static bool can_save(const struct bzx_resume_state *state, struct bzx_failure *failure) {
    struct bzx_failure reason = {BZX_EXIT_OK, ""};
    struct bzx_file_out out;
    bool is_open = bzx_file_out_open(&out, state->path, &reason);
    bzx_file_out_close(&out);
    return is_open || bzx_fail(failure, BZX_EXIT_FAILED,
                               "%.300s; this file records the progress: --state FILE names another file, and "
                               "--no-state records none",
                               reason.text);
}

void bzx_resume_state_forget(struct bzx_resume_state *state) {
    state->position[0] = '\0';
    state->entries = state->left_out = state->put = 0;
    state->has_ended = false;
}

bool bzx_resume_state_load(struct bzx_resume_state *state, struct bzx_failure *failure) {
    memcpy(state->to_run, "-", 2);
    bzx_resume_state_forget(state);
    if (state->path == NULL)
        return true;
    struct stat status;
    bool is_there = stat(state->path, &status) == 0;
    if (is_there && !S_ISREG(status.st_mode))
        return bzx_fail(failure, BZX_EXIT_USAGE, "%s is not a regular file; --no-state keeps no state",
                        state->path);
    if ((is_there && !lock_existing(state, failure)) || !can_save(state, failure))
        return false;
    if (!is_there)
        return true;
    struct bzx_file_in in;
    struct bzx_byte_buffer text = {NULL, 0, 0};
    size_t got = 0;
    bool is_loaded = bzx_file_in_open(&in, state->path, failure) &&
                     bzx_file_in_read(&in, TEXT_SIZE, &text, &got, failure) &&
                     (bzx_byte_buffer_append(&text, "", 1) || bzx_fail_memory(failure)) &&
                     parse(state, (char *)text.data, got, failure);
    bzx_file_in_close(&in);
    bzx_byte_buffer_deinit(&text);
    if (!is_loaded)
        bzx_resume_state_unlock(state);
    return is_loaded;
}

void bzx_resume_state_remove(struct bzx_resume_state *state) {
    state->position[0] = '\0';
    if (state->path != NULL)
        (void)unlink(state->path);
}
