/**
 * @file
 * @brief Link this into a test to simulate a kernel with larger pages, or a process that has reached its
 * limit of mappings.
 */
#ifndef BLITZDB_TESTS_KERNEL_H
#define BLITZDB_TESTS_KERNEL_H

#include <stdbool.h>
#include <stddef.h>

/** Sets the page size, which must be a power of two and at least 4096. */
void kernel_set_page_size(size_t size);
/** While `is_full` is true, no mapping can be split, and munmap() fails with ENOMEM. */
void kernel_set_full(bool is_full);
/** Returns the number of calls with an address that was not a multiple of the page size. */
size_t kernel_refusals(void);
/** Returns the bytes that this program currently has mapped with mmap(). */
size_t kernel_mapped_bytes(void);
/** Returns the bytes of the resident pages in a mapping. */
size_t kernel_resident_bytes(const void *memory, size_t size);

#endif
