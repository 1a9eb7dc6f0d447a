/**
 * @file
 * @brief A string buffer is a blob that the library's user fills before a write stores it (blitzdb/buffer.h).
 *
 * The heap keeps a linked list of the buffers that no write has stored yet, which are called *listed*. A
 * write recognizes a buffer by the address and size of its value, so every call that stores a string can
 * share the blob. A listed buffer counts as a spare block, which does not count against the memory limit. The
 * buffer owns a reference until bzd_string_buffer_deinit(), so the blob is neither patched in place nor moved
 * while the user may read it.
 */
#ifndef BZD_STRING_BUFFER_H
#define BZD_STRING_BUFFER_H

#include "types/string_blob.h"

/** The minimum size of a buffer. It keeps the heap's list of buffers short. */
enum { BZD_STRING_BUFFER_MIN = 64 * 1024 };

struct bzd_string_buffer {
    struct bzd_string_buffer *next; /**< guarded by the heap's mutex */
    struct bzd_string_blob *blob;
};

/**
 * Allocates a blob of `size` uninitialized bytes for the buffer, and adds the buffer to the heap's list of
 * buffers that are not stored yet. Returns MEMORY_LIMIT if the listed buffers would exceed the heap's
 * `buffer_bytes_max`, and otherwise OK or NO_MEMORY.
 */
blitzdb_status bzd_string_buffer_init(struct bzd_string_buffer *buffer, struct bzd_home home, size_t size);
/** Removes the buffer from the heap's list if it is still there, and drops its reference to the blob. */
void bzd_string_buffer_deinit(struct bzd_string_buffer *buffer, struct bzd_heap *heap);

/** Returns true if `value` has the same address and size as a buffer in the heap's list. */
bool bzd_string_buffer_is_listed(struct bzd_heap *heap, struct bzd_slice value);
/**
 * If `value` has the same address and size as a buffer in the heap's list, this removes that buffer from the
 * list and returns its blob. Otherwise it returns NULL. It takes no reference, so a caller that keeps the
 * blob must call bzd_string_blob_retain().
 */
struct bzd_string_blob *bzd_string_buffer_take(struct bzd_heap *heap, struct bzd_slice value);

#endif
