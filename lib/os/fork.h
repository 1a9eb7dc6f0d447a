/**
 * @file
 * @brief Wipes memory in a forked child on systems that cannot do it themselves (Linux before 4.14, gVisor).
 *
 * A fork handler zeroes the memory in the child before fork() returns there. A child of a bare clone() is not
 * covered. These functions are thread-safe, even while another thread forks.
 */
#ifndef BZD_FORK_H
#define BZD_FORK_H

#include <stdbool.h>
#include <stddef.h>

/** Registers a private mapping, which children will read as zeros. Returns false if there is no memory. */
bool bzd_fork_wipe(void *memory, size_t size);
/** Unregisters a mapping before it is unmapped. It does nothing if the mapping is not registered. */
void bzd_fork_forget(const void *memory);

#endif
