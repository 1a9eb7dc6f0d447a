#include "base/error.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

blitzdb_status bzd_status_of_errno(int system_errno) {
    switch (system_errno) {
    case ENOSPC:
    case EDQUOT:
        return BLITZDB_NO_SPACE;
    case ENOMEM:
    case EMFILE:
    case ENFILE:
        return BLITZDB_NO_MEMORY; /* A lack of descriptors is temporary, like a lack of memory. */
    default:
        return BLITZDB_IO;
    }
}

blitzdb_status bzd_status_of_make_dir(int system_errno) {
    return system_errno == ENOENT ? BLITZDB_NOT_FOUND : bzd_status_of_errno(system_errno);
}

/** Returns why a file or directory could not be opened, or NULL if the errno has no specific explanation. */
static const char *obstacle_of_errno(int system_errno) {
    switch (system_errno) {
    case EISDIR:
        return "a directory is where the file should be";
    case ELOOP:
        return "a symbolic link is where the file should be; links are not followed";
    case EINVAL:
        return "a device, pipe or socket is where the file should be";
    case ENOTDIR:
        return "a part of the path is a file, not a directory";
    case ENOENT:
        return "its parent directory does not exist; create that first";
    case EACCES:
    case EPERM:
        return "this user has no permission; run as the owner of the database";
    case EROFS:
        return "the file system is read-only, but a database needs to write";
    case EMFILE:
    case ENFILE:
        return "no file descriptor is left; raise the limit (ulimit -n)";
    case ENAMETOOLONG:
        return "the name is too long";
    case ENOLCK:
        return "the file system has no locks to keep other processes out; mount it with locks, or put the "
               "database on another one";
    case ENOTSUP:
        return "the file system cannot do that; put the database on another one, such as ext4 or XFS";
    default:
        return NULL;
    }
}

const char *bzd_text_of_errno(int system_errno) {
    const char *obstacle = obstacle_of_errno(system_errno);
    return obstacle != NULL ? obstacle : "cannot be opened";
}

/** Returns the explanation of an errno from any file operation, or NULL if there is none. */
static const char *known_reason(int system_errno) {
    switch (system_errno) {
    case ENOSPC:
        return "no space left on the device; make room";
    case EDQUOT:
        return "the disk quota is used up; make room";
    case EFBIG:
        return "the file would exceed the size limit; raise the limit (ulimit -f)";
    case EIO:
        return "input/output error of the device; look at the kernel's log";
    case ENOMEM:
        return "the system has no memory left";
    case ENOENT:
        return "the file or its directory does not exist";
    case EINVAL:
        return "the file system cannot do that, or a device, pipe or socket is where the file should be";
    default:
        return obstacle_of_errno(system_errno);
    }
}

const char *bzd_reason_of_errno(int system_errno, char number_out[BZD_REASON_MAX]) {
    const char *reason = known_reason(system_errno);
    if (reason != NULL)
        return reason;
    (void)snprintf(number_out, BZD_REASON_MAX, "system error %d", system_errno);
    return number_out;
}

/** Appends the explanation of the errno to the text of an error, unless the text already has it. */
static void add_reason(blitzdb_error *error) {
    const char *obstacle = obstacle_of_errno(error->system_errno);
    char number[BZD_REASON_MAX];
    const char *reason = bzd_reason_of_errno(error->system_errno, number);
    if (obstacle != NULL && strstr(error->text, obstacle) != NULL)
        return;
    if (strstr(error->text, reason) != NULL) /* The text quotes a lower-level error that has it. */
        return;
    size_t used = strlen(error->text);
    (void)snprintf(error->text + used, sizeof error->text - used, "%s%s", used > 0 ? ": " : "", reason);
}

void bzd_error_clear(blitzdb_error *error) {
    if (error != NULL)
        memset(error, 0, sizeof *error);
}

blitzdb_status bzd_error_set(blitzdb_error *error, blitzdb_status status, int system_errno,
                             const char *format, ...) {
    if (error == NULL || error->status != BLITZDB_OK)
        return status;

    error->status = status;
    error->system_errno = system_errno;
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(error->text, sizeof error->text, format, arguments);
    va_end(arguments);
    if (system_errno != 0 && status != BLITZDB_NOT_FOUND) /* That text already says what is missing. */
        add_reason(error);
    return status;
}

blitzdb_status bzd_error_complete(blitzdb_error *error, blitzdb_status status) {
    return status == BLITZDB_OK ? status : bzd_error_set(error, status, 0, "%s", blitzdb_status_text(status));
}

blitzdb_status bzd_error_struct_size(blitzdb_error *error, const char *name, size_t given, size_t known) {
    if (given > known)
        return bzd_error_set(error, BLITZDB_INVALID, 0,
                             "the %s have %zu bytes, but this library knows only %zu: the program was "
                             "compiled for a newer version of BlitzDB; install that one",
                             name, given, known);
    return bzd_error_set(error, BLITZDB_INVALID, 0,
                         "the %s have no struct_size; begin with BLITZDB_OPTIONS_INIT or the matching macro",
                         name);
}
