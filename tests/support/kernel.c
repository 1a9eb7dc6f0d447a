#include "kernel.h"

#include <dlfcn.h>
#include <errno.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { REAL_PAGE = 4096 };

static size_t page_size = REAL_PAGE;
static bool is_full;
static size_t refusals;
static size_t mapped_bytes;

void kernel_set_page_size(size_t size) {
    page_size = size;
}

void kernel_set_full(bool full) {
    is_full = full;
}

size_t kernel_refusals(void) {
    return refusals;
}

size_t kernel_mapped_bytes(void) {
    return mapped_bytes;
}

static size_t whole_pages(size_t size) {
    return (size + page_size - 1) & ~(page_size - 1);
}

size_t kernel_resident_bytes(const void *memory, size_t size) {
    size_t bytes = 0;
    for (size_t page = 0; page < size; page += page_size) {
        bool is_resident = false;
        for (size_t part = 0; part < page_size; part += REAL_PAGE) {
            unsigned char is_there = 0;
            (void)mincore((char *)(uintptr_t)memory + page + part, REAL_PAGE, &is_there);
            is_resident = is_resident || (is_there & 1) != 0;
        }
        bytes += is_resident ? page_size : 0;
    }
    return bytes;
}

/* The following functions replace those of the C library; see mmap(2) and madvise(2). */

long sysconf(int name) {
    static long (*real)(int);
    if (name == _SC_PAGESIZE)
        return (long)page_size;
    if (real == NULL)
        *(void **)&real = dlsym(RTLD_NEXT, "sysconf");
    return real(name);
}

/** Returns true and sets errno if a kernel with this page size would reject the address. */
static bool is_refused(const void *memory) {
    if ((uintptr_t)memory % page_size == 0)
        return false;
    refusals++;
    errno = EINVAL;
    return true;
}

void *mmap(void *address, size_t size, int protection, int flags, int fd, off_t offset) {
    if (address != NULL || fd >= 0)
        return (void *)syscall(SYS_mmap, address, size, protection, flags, fd, offset);
    size = whole_pages(size);
    const size_t slack = page_size - REAL_PAGE;
    long memory = syscall(SYS_mmap, NULL, size + slack, protection, flags, fd, offset);
    if (memory == -1)
        return MAP_FAILED;
    const size_t before = (size_t)-memory & (page_size - 1);
    if (before > 0)
        syscall(SYS_munmap, memory, before);
    if (before < slack)
        syscall(SYS_munmap, (size_t)memory + before + size, slack - before);
    mapped_bytes += size;
    return (void *)((size_t)memory + before);
}

int munmap(void *memory, size_t size) {
    if (is_refused(memory))
        return -1;
    if (is_full) {
        errno = ENOMEM;
        return -1;
    }
    mapped_bytes -= whole_pages(size);
    return (int)syscall(SYS_munmap, memory, whole_pages(size));
}

int madvise(void *memory, size_t size, int advice) {
    return is_refused(memory) ? -1 : (int)syscall(SYS_madvise, memory, whole_pages(size), advice);
}
