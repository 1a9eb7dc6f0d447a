#include "staged_directory.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* The library refuses to create a database in a directory that contains this name. */
static const char SUFFIX[] = ".partial-blitzdb";

/* The functions that take this structure return 0 or an errno. */
struct staging {
    const blitzdb_env *env;
    const char *source, *output;
    bool is_inside_output;
    int fd; /**< the staging directory, whose lock excludes other runs */
    char path[PATH_MAX];
};

/** The text has room for any directory and file name, so a path that is too long fails in the system call. */
struct file_path {
    char text[PATH_MAX + NAME_MAX + 2];
};

static struct file_path join(const char *dir, const char *name) {
    struct file_path path;
    (void)snprintf(path.text, sizeof path.text, "%s/%s", dir, name);
    return path;
}

static int refuse_file(void *user, const char *name) {
    (void)user;
    return strcmp(name, "LOCK") == 0 || strcmp(name, SUFFIX) == 0 ? 0 : ENOTEMPTY;
}

static int check_output_is_empty(const struct staging *staging) {
    return staging->env->list_dir(staging->env->user, staging->output, refuse_file, NULL);
}

static int choose_path(struct staging *staging) {
    const int failure = check_output_is_empty(staging);
    size_t size = strlen(staging->output);
    if (failure != 0 && (failure != ENOENT || size == 0))
        return failure;
    staging->is_inside_output = failure == 0;
    while (size > 1 && staging->output[size - 1] == '/')
        size--;
    const int length = snprintf(staging->path, sizeof staging->path, "%.*s%s%s", (int)size, staging->output,
                                staging->is_inside_output ? "/" : "", SUFFIX);
    return length < PATH_MAX ? 0 : ENAMETOOLONG;
}

static int remove_file(void *user, const char *name) {
    const struct staging *staging = user;
    return strcmp(name, "LOCK") == 0 || unlinkat(staging->fd, name, 0) == 0 ? 0 : errno;
}

/** Removes the staged files, unless a server has been started on them. */
static int clear(struct staging *staging) {
    const blitzdb_env *env = staging->env;
    blitzdb_file *lock;
    int failure = env->lock(env->user, join(staging->path, "LOCK").text, &lock);
    if (failure != 0)
        return failure;
    failure = env->list_dir(env->user, staging->path, remove_file, staging);
    env->unlock(env->user, lock);
    return failure;
}

static void discard(struct staging *staging) {
    if (clear(staging) == 0)
        (void)unlinkat(staging->fd, "LOCK", 0);
    (void)rmdir(staging->path);
}

static bool is_same_file(const struct stat *status, const char *path) {
    struct stat other;
    return stat(path, &other) == 0 && other.st_dev == status->st_dev && other.st_ino == status->st_ino;
}

/** Creates and locks the staging directory, or takes over the directory of a killed run. */
static int acquire(struct staging *staging) {
    struct stat status;
    const bool is_new = mkdir(staging->path, 0700) == 0;
    if (!is_new && errno != EEXIST)
        return errno;
    staging->fd = open(staging->path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (staging->fd < 0 || fstat(staging->fd, &status) != 0)
        return errno;
    if (!is_new && (status.st_uid != geteuid() || is_same_file(&status, staging->source)))
        return EEXIST;
    /* A file system that cannot lock a directory is tolerated. The path is checked again, because another run
     * may have renamed the directory since it was opened. */
    if ((flock(staging->fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) ||
        !is_same_file(&status, staging->path))
        return EWOULDBLOCK;
    return is_new ? 0 : clear(staging);
}

static int move_file(const struct staging *staging, const char *name) {
    return renameat(staging->fd, name, AT_FDCWD, join(staging->output, name).text) == 0
               ? staging->env->sync_dir(staging->env->user, staging->output)
               : errno;
}

static int move_data_file(void *staging, const char *name) {
    return strcmp(name, "LOCK") == 0 || strcmp(name, "MANIFEST") == 0 ? 0 : move_file(staging, name);
}

/**
 * Moves the staged files into the output directory. The MANIFEST is moved last, because a server refuses data
 * files without it.
 */
static int move_files_up(struct staging *staging) {
    const blitzdb_env *env = staging->env;
    blitzdb_file *lock;
    int failure = env->lock(env->user, join(staging->output, "LOCK").text, &lock);
    if (failure != 0)
        return failure;
    failure = check_output_is_empty(staging); /* A server may have used the directory meanwhile. */
    if (failure == 0)
        failure = env->list_dir(env->user, staging->path, move_data_file, staging);
    if (failure == 0)
        failure = move_file(staging, "MANIFEST");
    env->unlock(env->user, lock);
    return failure;
}

static int publish(struct staging *staging) {
    if (!staging->is_inside_output && rename(staging->path, staging->output) == 0)
        return staging->env->sync_dir(staging->env->user, join(staging->output, "..").text);
    const int failure = staging->is_inside_output ? move_files_up(staging) : errno;
    discard(staging);
    return failure;
}

static blitzdb_status explain(int failure, const char *path, blitzdb_error *error) {
    if (failure == 0)
        return BLITZDB_OK;
    *error = (blitzdb_error){.status = BLITZDB_IO, .system_errno = failure};
    if (failure == ENOTEMPTY)
        snprintf(error->text, sizeof error->text, "%.400s is not empty", path);
    else if (failure == EWOULDBLOCK)
        snprintf(error->text, sizeof error->text, "%.400s is in use by another process", path);
    else
        snprintf(error->text, sizeof error->text, "cannot create %.400s: %s", path, strerror(failure));
    return BLITZDB_IO;
}

blitzdb_status bzt_staged_directory_write(const char *source, const char *output, bzt_database_writer *writer,
                                          void *user, blitzdb_error *error) {
    struct staging staging = {blitzdb_env_default(), source, output, .fd = -1};
    blitzdb_status status = explain(choose_path(&staging), output, error);
    if (status == BLITZDB_OK)
        status = explain(acquire(&staging), staging.path, error);
    if (status == BLITZDB_OK) {
        status = writer(user, staging.path);
        if (status == BLITZDB_OK)
            status = explain(publish(&staging), output, error);
        else
            discard(&staging);
    }
    if (staging.fd >= 0)
        (void)close(staging.fd);
    return status;
}
