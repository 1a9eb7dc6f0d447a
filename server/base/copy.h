/**
 * @file
 * @brief Copies large values, without the slow case that memcpy() has on some processors.
 */
#ifndef BLITZDB_SERVER_COPY_H
#define BLITZDB_SERVER_COPY_H

#include <stddef.h>

/** Copies bytes to a range that does not overlap them. The pointers may be NULL if `size` is 0. */
void bzs_copy_long(void *to, const void *from, size_t size);

#endif
