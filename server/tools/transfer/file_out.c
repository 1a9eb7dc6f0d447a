#include "file_out.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/dirname.h"
#include "bzt_interrupt.h"

enum { PENDING_SIZE = 256 * 1024, CACHED_BYTES_MAX = 16 << 20 };

static bool fail_on(const struct bzx_file_out *file, const char *what, struct bzx_failure *failure) {
    return bzx_fail(failure, BZX_EXIT_FAILED, "%s: %s: %s", file->name, what, strerror(errno));
}

/* Whether the descriptor is still of the file of this name. */
static bool is_named(int fd, const char *path) {
    struct stat of_fd, of_path;
    return fstat(fd, &of_fd) == 0 && stat(path, &of_path) == 0 && of_fd.st_ino == of_path.st_ino &&
           of_fd.st_dev == of_path.st_dev;
}

/* Whether it is what a killed process may have left of it. */
static bool is_leftover(int fd) {
    struct stat status;
    return fstat(fd, &status) == 0 && S_ISREG(status.st_mode) && status.st_nlink == 1 &&
           status.st_uid == geteuid() && (status.st_mode & 07777) == 0600;
}

/* Makes the file of the other name; -1 with errno. */
static int create_or_open(const char *path, bool *is_ours_out) {
    /* What is in a database is nobody's business: for the owner only. */
    int fd;
    do {
        fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
        *is_ours_out = true;
        if (fd >= 0 || errno != EEXIST)
            return fd;
        fd = open(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC); /* a FIFO has no reader, and fails */
    } while (fd < 0 && errno == ENOENT);                                 /* it got its name in between */
    *is_ours_out = fd >= 0 && is_leftover(fd);
    return fd;
}

/* Makes the file of the other name, or takes over what a killed process left of it, and locks it. */
static bool open_temporary(struct bzx_file_out *file, struct bzx_failure *failure) {
    for (;;) {
        bool is_ours = false;
        file->fd = create_or_open(file->temporary, &is_ours);
        if (file->fd < 0)
            return fail_on(file, "cannot create", failure);
        if (!is_ours)
            return bzx_fail(failure, BZX_EXIT_FAILED, "%s is in the way, and was not created by blitzdb-cli",
                            file->temporary);
        if (flock(file->fd, LOCK_EX | LOCK_NB) != 0)
            return bzx_fail(failure, BZX_EXIT_FAILED, "%s: another process is writing it", file->name);
        if (is_named(file->fd, file->temporary))
            return ftruncate(file->fd, 0) == 0 || fail_on(file, "cannot create", failure);
        (void)close(file->fd); /* it got its name between our two calls */
    }
}

/* Whether the name stands for a file that somebody has open, such as /dev/stdout: nobody would look for the
 * bytes in a new file. */
static bool is_of_descriptor(const char *path) {
    static const char *const folders[] = {"/dev/std", "/dev/fd/", "/proc/"};
    for (size_t i = 0; i < sizeof folders / sizeof folders[0]; i++)
        if (strncmp(path, folders[i], strlen(folders[i])) == 0)
            return true;
    return false;
}

#define HEX_4 "[0-9a-f][0-9a-f][0-9a-f][0-9a-f]"
#define HEX_16 HEX_4 HEX_4 HEX_4 HEX_4

/* The files of a database or of a Raft member (docs/file-formats.md). */
static const char *const database_files[] = {
    "MANIFEST", "HISTORY", "LOCK",  "log-" HEX_16,  "spare-" HEX_16, "snapshot-" HEX_16, "times-" HEX_16,
    "ballot",   "users",   "image", "image.staged", "image-" HEX_16, HEX_16 ".journal"};

static bool has_sibling(const char *path, const char *name) {
    char sibling[PATH_MAX + NAME_MAX];
    (void)snprintf(sibling, sizeof sibling, "%.*s/%s", (int)(strrchr(path, '/') - path), path, name);
    return access(sibling, F_OK) == 0;
}

/* Returns true if an absolute path names a file that belongs to the database in its directory. */
static bool is_database_file(const char *path) {
    for (size_t i = 0; i < sizeof database_files / sizeof *database_files; i++)
        if (fnmatch(database_files[i], strrchr(path, '/') + 1, 0) == 0)
            return has_sibling(path, "MANIFEST") || has_sibling(path, "ballot");
    return false;
}

/* A regular file, or one that is to be made, is written under another name; behind a link, where that leads.
 */
static bool open_path(struct bzx_file_out *file, const char *path, struct bzx_failure *failure) {
    struct stat status;
    bool is_there = stat(path, &status) == 0;
    if (is_there && (!S_ISREG(status.st_mode) || is_of_descriptor(path))) {
        file->fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
        return file->fd >= 0 || fail_on(file, "cannot open", failure);
    }
    file->target = is_there ? realpath(path, NULL) : strdup(path);
    if (file->target == NULL)
        return is_there ? fail_on(file, "cannot open", failure) : bzx_fail_memory(failure);
    if (is_there && is_database_file(file->target))
        return bzx_fail(failure, BZX_EXIT_USAGE, "%s is part of a database; name another file", file->name);
    if (asprintf(&file->temporary, "%s.blitzdb-tmp", file->target) < 0) {
        file->temporary = NULL;
        return bzx_fail_memory(failure);
    }
    if (open_temporary(file, failure))
        return true;
    free(file->temporary); /* it is not ours to remove */
    file->temporary = NULL;
    return false;
}

bool bzx_file_out_open(struct bzx_file_out *file, const char *path, struct bzx_failure *failure) {
    /* Opened by its name it would be written from the beginning by whoever writes after us. */
    bool is_standard = strcmp(path, "-") == 0 || strcmp(path, "/dev/stdout") == 0;
    *file = (struct bzx_file_out){.name = is_standard ? "standard output" : path, .fd = -1};
    if (!is_standard)
        return open_path(file, path, failure);
    file->fd = STDOUT_FILENO;
    return true;
}

/*
 * Syncs what has been written, and drops it from the page cache. Otherwise a backup would fill that cache
 * with a copy of the database, and its final sync would delay the syncs of a server on the same disk.
 */
static bool sync_and_release(struct bzx_file_out *file, struct bzx_failure *failure) {
    if (fdatasync(file->fd) != 0)
        return fail_on(file, "cannot sync", failure);
    (void)posix_fadvise(file->fd, 0, 0, POSIX_FADV_DONTNEED);
    file->cached_bytes = 0;
    return true;
}

static bool write_all(struct bzx_file_out *file, const uint8_t *data, size_t size,
                      struct bzx_failure *failure) {
    if (file->temporary != NULL && file->cached_bytes >= CACHED_BYTES_MAX && !sync_and_release(file, failure))
        return false;
    file->cached_bytes += size;
    while (size > 0) {
        ssize_t done = write(file->fd, data, size);
        if (done < 0 && errno == EINTR && bzt_interrupted())
            return bzx_fail_stopped(failure);
        if (done < 0 && errno != EINTR)
            return fail_on(file, "cannot write", failure);
        data += done > 0 ? done : 0;
        size -= done > 0 ? (size_t)done : 0;
    }
    return true;
}

bool bzx_file_out_flush(struct bzx_file_out *file, struct bzx_failure *failure) {
    if (!write_all(file, file->pending.data, file->pending.size, failure))
        return false;
    file->pending.size = 0;
    return true;
}

bool bzx_file_out_write(struct bzx_file_out *file, const void *data, size_t size,
                        struct bzx_failure *failure) {
    if (size >= PENDING_SIZE / 2)
        return bzx_file_out_flush(file, failure) && write_all(file, data, size, failure);
    if (!bzx_byte_buffer_append(&file->pending, data, size))
        return bzx_fail_memory(failure);
    return file->pending.size < PENDING_SIZE || bzx_file_out_flush(file, failure);
}

/* The new name is on the disk when the directory is. */
static bool sync_directory(struct bzx_file_out *file, struct bzx_failure *failure) {
    char *path = strdup(file->target);
    if (path == NULL)
        return bzx_fail_memory(failure);
    int fd = open(dirname(path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    /* Some file systems cannot sync a directory; the file is there all the same. */
    bool is_synced = fd >= 0 && (fsync(fd) == 0 || errno == EINVAL);
    if (!is_synced)
        (void)fail_on(file, "cannot sync its directory", failure);
    if (fd >= 0)
        (void)close(fd);
    free(path);
    return is_synced;
}

bool bzx_file_out_finish(struct bzx_file_out *file, struct bzx_failure *failure) {
    if (!bzx_file_out_flush(file, failure))
        return false;
    if (file->temporary == NULL)
        return true;
    if (fsync(file->fd) != 0)
        return fail_on(file, "cannot sync", failure);
    if (rename(file->temporary, file->target) != 0)
        return fail_on(file, "cannot rename", failure);
    free(file->temporary);
    file->temporary = NULL;
    return sync_directory(file, failure);
}

void bzx_file_out_close(struct bzx_file_out *file) {
    if (file->temporary != NULL)
        (void)unlink(file->temporary); /* while it is locked */
    if (file->fd > STDOUT_FILENO)
        (void)close(file->fd);
    free(file->temporary);
    free(file->target);
    bzx_byte_buffer_deinit(&file->pending);
    *file = (struct bzx_file_out){.fd = -1};
}
