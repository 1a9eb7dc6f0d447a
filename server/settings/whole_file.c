#include "settings/whole_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "settings/config_place.h"

/* A temporary file has the name of its target, this infix and the id of the writing process. */
#define INFIX ".rewrite-"
enum { PID_MAX = 1 << 22 }; /* This is the limit of Linux. */

char *bzs_whole_file_read(const char *path, size_t *size_out) {
    FILE *stream = fopen(path, "re");
    if (stream == NULL)
        return NULL;
    setvbuf(stream, NULL, _IONBF, 0);
    char *text = bzs_config_read_stream(stream, size_out);
    int error = errno;
    if (text != NULL && ferror(stream) != 0) {
        explicit_bzero(text, *size_out);
        free(text);
        text = NULL;
    }
    if (text != NULL)
        text[*size_out] = '\0';
    fclose(stream);
    errno = error;
    return text;
}

static DIR *open_folder(const char *path) {
    char folder[BZS_CONFIG_VALUE_SIZE];
    const char *slash = strrchr(path, '/');
    snprintf(folder, sizeof(folder), "%.*s", slash != NULL ? (int)(slash - path + 1) : 1,
             slash != NULL ? path : ".");
    return opendir(folder);
}

/**
 * Syncs the directory to make the rename durable. A failure is ignored, because the new file is already in
 * place.
 */
static void sync_folder(const char *path) {
    DIR *folder = open_folder(path);
    if (folder == NULL)
        return;
    (void)fsync(dirfd(folder));
    closedir(folder);
}

/**
 * Returns true if a suffix belongs to a temporary file that no other process is writing. In a container, a
 * killed server usually had the same process id as this one.
 */
static bool is_leftover(const char *suffix) {
    char *end;
    if (strncmp(suffix, INFIX, strlen(INFIX)) != 0)
        return false;
    const long pid = strtol(suffix + strlen(INFIX), &end, 10);
    return *end == '\0' && pid > 0 && pid <= PID_MAX &&
           (pid == getpid() || (kill((pid_t)pid, 0) != 0 && errno == ESRCH));
}

/** Removes the temporary files that killed servers have left, which may hold old passwords. */
static void remove_leftovers(const char *path) {
    const char *slash = strrchr(path, '/'), *name = slash != NULL ? slash + 1 : path;
    const size_t size = strlen(name);
    DIR *folder = open_folder(path);
    if (folder == NULL)
        return;
    for (const struct dirent *entry; (entry = readdir(folder)) != NULL;)
        if (strncmp(entry->d_name, name, size) == 0 && is_leftover(entry->d_name + size))
            (void)unlinkat(dirfd(folder), entry->d_name, 0);
    closedir(folder);
}

static bool copy_mode(int fd, const char *path) {
    struct stat status;
    if (stat(path, &status) != 0)
        return errno == ENOENT;
    if (fchown(fd, status.st_uid, status.st_gid) != 0)
        errno = 0; /* Only root may change the owner of a file. The mode still decides who can read it. */
    return fchmod(fd, status.st_mode & 0777) == 0;
}

/** Writes and closes the new file for a path. Returns 0 or an errno. */
static int fill(int fd, const char *path, bzs_file_writer *writer, void *user) {
    char buffer[BUFSIZ];
    int error = 0;
    FILE *out = copy_mode(fd, path) ? fdopen(fd, "w") : NULL;
    if (out == NULL) {
        error = errno;
        close(fd);
        return error;
    }
    setvbuf(out, buffer, _IOFBF, sizeof(buffer));
    if (!writer(user, out) || fflush(out) != 0 || ferror(out) != 0 || fsync(fd) != 0)
        error = errno != 0 ? errno : EIO;
    if (fclose(out) != 0 && error == 0)
        error = errno;
    explicit_bzero(buffer, sizeof(buffer));
    return error;
}

int bzs_whole_file_replace(const char *name, bzs_file_writer *writer, void *user) {
    char temporary[BZS_CONFIG_VALUE_SIZE], resolved[PATH_MAX];
    const char *path = realpath(name, resolved) != NULL ? resolved : name;
    if (path == name && errno != ENOENT)
        return errno;
    remove_leftovers(path);
    snprintf(temporary, sizeof(temporary), "%s" INFIX "%ld", path, (long)getpid());
    int fd = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
    int error = fd >= 0 ? fill(fd, path, writer, user) : errno;
    if (error == 0 && rename(temporary, path) != 0)
        error = errno;
    if (error != 0)
        unlink(temporary);
    else
        sync_folder(path);
    return error;
}
