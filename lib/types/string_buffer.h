/**
 * @file
 * @brief A string buffer is a blob that the library's user fills before a write stores it (blitzdb/buffer.h).
 *
 * The heap lists the buffers that are not stored yet. A write recognizes a buffer by the address and size of
 * its value, so every call that stores a string can share the blob. A listed buffer counts as a spare block,
 * which the memory limit leaves out. The buffer owns a reference until it is released, so the blob is neither
 * patched in place nor moved while the user may read it.
 */
#ifndef BZD_STRING_BUFFER_H
#define BZD_STRING_BUFFER_H

#include "types/string_blob.h"

/** The smallest buffer. This size bounds the length of the list. */
enum { BZD_STRING_BUFFER_MIN = 64 * 1024 };

struct bzd_string_buffer {
    struct bzd_string_buffer *next; /**< guarded by the heap's mutex */
    struct bzd_string_blob *blob;
};

/** Allocates and lists a blob of `size` undefined bytes. It may return MEMORY_LIMIT or NO_MEMORY. */
blitzdb_status bzd_string_buffer_init(struct bzd_string_buffer *buffer, struct bzd_home home, size_t size);
/** Releases the buffer's reference to its blob. */
void bzd_string_buffer_deinit(struct bzd_string_buffer *buffer, struct bzd_heap *heap);

/** Returns true if `value` is exactly the bytes of a listed buffer. */
bool bzd_string_buffer_is_listed(struct bzd_heap *heap, struct bzd_slice value);
/**
 * If `value` is exactly the bytes of a listed buffer, removes that buffer from the list and returns its blob.
 * Otherwise it returns NULL. The caller retains the blob.
 */
struct bzd_string_blob *bzd_string_buffer_take(struct bzd_heap *heap, struct bzd_slice value);

#endif
