#include "base/import_marks.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

/* This attachment exists if a keyspace was flushed or swapped after the partial import began. */
#define FLUSHED_ATTACHMENT "blitzdb.import.flushed"

static bool has_attachment(blitzdb *db, const char *name) {
    void *value = NULL;
    size_t size = 0;
    blitzdb_status status = blitzdb_attachment_get(db, name, &value, &size);
    if (status == BLITZDB_OK)
        blitzdb_free(db, value);
    return status == BLITZDB_OK || status == BLITZDB_NO_MEMORY;
}

static blitzdb_status remove_attachment(blitzdb *db, const char *name) {
    return has_attachment(db, name) ? blitzdb_attachment_set(db, name, NULL, 0) : BLITZDB_OK;
}

bool bzs_import_is_unfinished(blitzdb *db) {
    return has_attachment(db, BLITZDB_ATTACHMENT_KEEP_EXPIRED);
}

blitzdb_status bzs_import_note_flush(blitzdb *db) {
    blitzdb_status status = BLITZDB_OK;
    if (bzs_import_is_unfinished(db))
        status = blitzdb_attachment_set(db, BZS_IMPORT_STATE_ATTACHMENT, NULL, 0);
    if (status == BLITZDB_OK && has_attachment(db, BZS_IMPORT_PARTIAL_ATTACHMENT))
        status = blitzdb_attachment_set(db, FLUSHED_ATTACHMENT, "1", 1);
    return status;
}

bool bzs_import_was_flushed(blitzdb *db) {
    return has_attachment(db, FLUSHED_ATTACHMENT);
}

static bool find_file(const char *dir, char path_out[PATH_MAX]) {
    return dir != NULL && snprintf(path_out, PATH_MAX, "%s/" BZS_IMPORT_PARTIAL_FILE, dir) < PATH_MAX &&
           access(path_out, F_OK) == 0;
}

bool bzs_import_directory_is_marked(const char *dir) {
    char path[PATH_MAX];
    return find_file(dir, path);
}

bool bzs_import_is_partial(blitzdb *db, const char *dir) {
    return has_attachment(db, BZS_IMPORT_PARTIAL_ATTACHMENT) || bzs_import_directory_is_marked(dir);
}

blitzdb_status bzs_import_mark_partial(blitzdb *db) {
    blitzdb_status status = blitzdb_attachment_set(db, BZS_IMPORT_PARTIAL_ATTACHMENT, "1", 1);
    return status == BLITZDB_OK ? remove_attachment(db, FLUSHED_ATTACHMENT) : status;
}

blitzdb_status bzs_import_mark_directory(const char *dir) {
    const int dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir_fd < 0)
        return BLITZDB_IO;
    const int fd = openat(dir_fd, BZS_IMPORT_PARTIAL_FILE, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    /* Some file systems cannot sync a directory. */
    const bool is_marked = fd >= 0 && close(fd) == 0 && (fsync(dir_fd) == 0 || errno == EINVAL);
    (void)close(dir_fd);
    return is_marked ? BLITZDB_OK : BLITZDB_IO;
}

blitzdb_status bzs_import_clear_partial(blitzdb *db, const char *dir) {
    char path[PATH_MAX];
    if (find_file(dir, path) && unlink(path) != 0)
        return BLITZDB_IO;
    blitzdb_status status = remove_attachment(db, BZS_IMPORT_PARTIAL_ATTACHMENT);
    return status == BLITZDB_OK ? remove_attachment(db, FLUSHED_ATTACHMENT) : status;
}

void bzs_import_warn(const char *source_name) {
    (void)fprintf(stderr, "warning: an import into %s has not finished, so its data may be incomplete\n",
                  source_name);
}
