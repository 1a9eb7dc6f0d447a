/**
 * @file
 * @brief Maps memory directly from the system, in whole pages of the system's page size.
 *
 * These functions are thread-safe, even while another thread forks.
 */
#ifndef BZD_MAPPING_H
#define BZD_MAPPING_H

#include <stdbool.h>
#include <stddef.h>

/**
 * This flag for bzd_mapping_create() reserves only addresses. They take no memory, even if the system does
 * not overcommit or the process has locked its memory. It fails if the process has a limit on its address
 * space.
 */
enum { BZD_MAP_RESERVE = 1 << 8 };
/** This flag maps usable memory before it is needed. It also fails if the address space is limited. */
enum { BZD_MAP_AHEAD = 1 << 9 };

/** Returns the size of a page in bytes, which is a power of two and at least 4096. */
size_t bzd_page_size(void);

/**
 * Maps at least `size` zeroed bytes at a multiple of `alignment`, which is a power of two. `flags` are
 * ::blitzdb_map_flags or those above. Returns NULL if the system has no memory or allows no more
 * mappings.
 */
void *bzd_mapping_create(size_t size, size_t alignment, unsigned flags);
/** Unmaps a whole mapping, or some pages of a ::BZD_MAP_AHEAD mapping. */
void bzd_mapping_destroy(void *memory, size_t size);
/**
 * Releases the pages that lie completely within a range. Afterwards each byte of the range is either zero or
 * unchanged.
 */
void bzd_mapping_discard(void *memory, size_t size);
/** Makes the first `size` bytes of a ::BZD_MAP_RESERVE mapping usable. Returns false if there is no memory.
 */
bool bzd_mapping_commit(void *memory, size_t size);
/**
 * Faults in the pages that lie completely within a range, at half the cost of faulting them in one by one. It
 * changes no byte, and does nothing before Linux 5.14.
 */
void bzd_mapping_prefault(void *memory, size_t size);

#endif
