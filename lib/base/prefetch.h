/**
 * @file
 * @brief Starts to load a cache line, so that the cache misses of several accesses overlap.
 *
 * gcc does not count `__builtin_prefetch()` as a side effect. It therefore removes every call of a function
 * that only computes an address and prefetches it, unless it has inlined that function first. The empty
 * `volatile` statement in these functions is a side effect that costs no instruction.
 *
 * The address need not be valid.
 */
#ifndef BZD_PREFETCH_H
#define BZD_PREFETCH_H

static inline __attribute__((always_inline)) void bzd_prefetch(const void *address) {
    __builtin_prefetch(address);
    __asm__ volatile("" : :);
}

static inline __attribute__((always_inline)) void bzd_prefetch_for_write(const void *address) {
#if defined(__x86_64__)
    /* Every x86-64 processor accepts this instruction, but compilers use it only with -mprfchw. */
    __asm__ volatile("prefetchw (%0)" : : "r"(address));
#else
    __builtin_prefetch(address, 1);
    __asm__ volatile("" : :);
#endif
}

/**
 * Prefetches a line into the outer caches only. Use it to prefetch many lines, because the L1 cache can have
 * only a few outstanding misses.
 */
static inline __attribute__((always_inline)) void bzd_prefetch_outer(const void *address) {
    __builtin_prefetch(address, 0, 1);
    __asm__ volatile("" : :);
}

#endif
