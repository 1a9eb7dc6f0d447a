/**
 * @file
 * @brief Simulates a suspend of the machine for the process into which it is loaded with LD_PRELOAD.
 *
 * A process sees only one thing of a suspend: CLOCK_BOOTTIME has moved on, and CLOCK_MONOTONIC has not. Here
 * that happens as soon as the file that the variable SUSPEND_FILE names exists.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { SUSPEND_S = 3600 };

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): the C library's names are reserved. */
__attribute__((visibility("default"))) int clock_gettime(clockid_t clock, struct timespec *time_out) {
    if (syscall(SYS_clock_gettime, clock, time_out) != 0)
        return -1;
    int errno_before = errno;
    const char *path = clock == CLOCK_BOOTTIME ? getenv("SUSPEND_FILE") : NULL;
    if (path != NULL && syscall(SYS_faccessat, AT_FDCWD, path, F_OK) == 0)
        time_out->tv_sec += SUSPEND_S;
    errno = errno_before;
    return 0;
}
