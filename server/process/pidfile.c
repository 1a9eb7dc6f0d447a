#include "process/pidfile.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/** The number in the file, 0: there is none. */
static long read_number(const char *path) {
    FILE *file = path != NULL ? fopen(path, "re") : NULL;
    long number = 0;
    if (file != NULL && fscanf(file, "%ld", &number) != 1)
        number = 0;
    if (file != NULL)
        fclose(file);
    return number;
}

void bzs_pidfile_write(const char *path, const struct bzs_messages *messages) {
    /* Writing the same number again would let a reader find the file empty. */
    if (path == NULL || read_number(path) == (long)getpid())
        return;
    FILE *file = fopen(path, "we");
    bool written = file != NULL && fprintf(file, "%ld\n", (long)getpid()) > 0;
    if (file != NULL && fclose(file) != 0)
        written = false;
    if (!written)
        bzs_say(messages, BZS_WARNING, "the pid file %s cannot be written: %s", path, strerror(errno));
}

bool bzs_pidfile_is_taken(const char *path) {
    long number = read_number(path);
    return number > 0 && number != (long)getpid() && (kill((pid_t)number, 0) == 0 || errno == EPERM);
}

void bzs_pidfile_remove(const char *path) {
    if (read_number(path) == (long)getpid())
        unlink(path);
}
