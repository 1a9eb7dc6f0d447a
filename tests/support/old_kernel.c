/**
 * @file
 * @brief Link this into a test to simulate Linux before 4.14 or gVisor. If the variable OLD_KERNEL is set,
 * madvise() rejects MADV_WIPEONFORK.
 */
#include <errno.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

int madvise(void *memory, size_t size, int advice) {
    if (advice == MADV_WIPEONFORK && getenv("OLD_KERNEL") != NULL) {
        errno = EINVAL;
        return -1;
    }
    return (int)syscall(SYS_madvise, memory, size, advice);
}
