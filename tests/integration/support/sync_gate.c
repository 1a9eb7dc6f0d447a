/**
 * @file
 * @brief fdatasync() with a gate, and a wall clock that jumps, for a server that is tested: LD_PRELOAD it and
 *        set SYNC_GATE_SOCKET to a folder.
 *
 * While the folder has a file named `shut`, a sync writes one byte into the pipe `begun` there, reads one
 * from the pipe `verdicts`, and then happens, or fails with EIO if that byte was an `e`. The file `clock`, if
 * it is there, says how many seconds the wall clock is ahead. If there is a pipe `pool`, each new pool thread
 * reads a byte from it before its first job.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/** Opens something in the folder; -1 if it is not there. */
static int open_in(const char *folder, const char *name, int how) {
    char path[4096];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    return open(path, how | O_CLOEXEC);
}

/** Moves one byte into a pipe or out of it; false if that did not work. */
static bool move_byte(const char *folder, const char *name, int how, char *byte) {
    int pipe = open_in(folder, name, how);
    bool moved = pipe >= 0 && (how == O_WRONLY ? write(pipe, byte, 1) : read(pipe, byte, 1)) == 1;
    if (pipe >= 0)
        close(pipe);
    return moved;
}

static bool fails(const char *folder) {
    char verdict = 'b';
    int shut = folder != NULL ? open_in(folder, "shut", O_RDONLY) : -1;
    if (shut < 0)
        return false;
    close(shut);
    return !move_byte(folder, "begun", O_WRONLY, &verdict) ||
           !move_byte(folder, "verdicts", O_RDONLY, &verdict) || verdict == 'e';
}

__attribute__((visibility("default"))) int fdatasync(int fd) {
    if (fails(getenv("SYNC_GATE_SOCKET"))) {
        errno = EIO;
        return -1;
    }
    return (int)syscall(SYS_fdatasync, fd);
}

/** Only a new low-priority pool thread calls this. The headers of C libraries disagree on its types. */
__attribute__((visibility("default"))) int setpriority(int which, id_t who, int niceness);

int setpriority(int which, id_t who, int niceness) {
    const char *folder = getenv("SYNC_GATE_SOCKET");
    char byte = 0;
    if (folder != NULL)
        (void)move_byte(folder, "pool", O_RDONLY, &byte);
    return (int)syscall(SYS_setpriority, which, who, niceness);
}

__attribute__((visibility("default"))) int clock_gettime(clockid_t clock, struct timespec *time) {
    const char *folder = getenv("SYNC_GATE_SOCKET");
    char seconds[32] = "";
    int result = (int)syscall(SYS_clock_gettime, clock, time);
    int ahead = clock == CLOCK_REALTIME && folder != NULL ? open_in(folder, "clock", O_RDONLY) : -1;
    if (ahead < 0)
        return result;
    if (read(ahead, seconds, sizeof seconds - 1) > 0)
        time->tv_sec += strtol(seconds, NULL, 10);
    close(ahead);
    return result;
}
