#include "types/string_buffer.h"

/** Returns true if another buffer of `bytes` bytes would stay within the heap's `buffer_bytes_max`. */
static bool has_room(const struct bzd_heap *heap, size_t bytes) {
    const uint64_t most = heap->buffer_bytes_max;
    return bytes <= most && bzd_heap_buffer_bytes(heap) <= most - bytes;
}

/** Adds a buffer to the list, and returns false if there is no room for it. */
static bool add_to_list(struct bzd_string_buffer *buffer, struct bzd_heap *heap) {
    const size_t bytes = bzd_string_blob_bytes(buffer->blob);
    bzd_mutex_acquire(&heap->mutex);
    const bool fits = has_room(heap, bytes);
    if (fits) {
        buffer->next = heap->buffers;
        heap->buffers = buffer;
        heap->buffer_bytes += bytes;
        heap->spare_bytes += bytes;
    }
    bzd_mutex_release(&heap->mutex);
    return fits;
}

blitzdb_status bzd_string_buffer_init(struct bzd_string_buffer *buffer, struct bzd_home home, size_t size) {
    if (!has_room(home.heap, size))
        return BLITZDB_MEMORY_LIMIT;
    buffer->blob = bzd_string_blob_create_unfilled(home, size);
    if (buffer->blob == NULL)
        return BLITZDB_NO_MEMORY;
    if (!add_to_list(buffer, home.heap)) {
        bzd_string_blob_release(home.heap, buffer->blob);
        return BLITZDB_MEMORY_LIMIT;
    }
    if (bzd_heap_spare_bytes(home.heap) > home.heap->spare_bytes_max)
        bzd_heap_free_spares(home.heap, false);
    return BLITZDB_OK;
}

void bzd_string_buffer_deinit(struct bzd_string_buffer *buffer, struct bzd_heap *heap) {
    (void)bzd_string_buffer_take(heap, bzd_string_blob_value(buffer->blob));
    bzd_string_blob_recycle(heap, buffer->blob);
}

static bool may_be_listed(const struct bzd_heap *heap, struct bzd_slice value) {
    return value.size >= BZD_STRING_BUFFER_MIN && bzd_heap_buffer_bytes(heap) > 0;
}

/** Returns the link to the buffer with these bytes, or the link that ends the list. The mutex is held. */
static struct bzd_string_buffer **find_link(struct bzd_heap *heap, struct bzd_slice value) {
    struct bzd_string_buffer **link = &heap->buffers;
    while (*link != NULL && ((*link)->blob->bytes != value.data || (*link)->blob->size != value.size))
        link = &(*link)->next;
    return link;
}

bool bzd_string_buffer_is_listed(struct bzd_heap *heap, struct bzd_slice value) {
    if (!may_be_listed(heap, value))
        return false;
    bzd_mutex_acquire(&heap->mutex);
    const bool is_listed = *find_link(heap, value) != NULL;
    bzd_mutex_release(&heap->mutex);
    return is_listed;
}

struct bzd_string_blob *bzd_string_buffer_take(struct bzd_heap *heap, struct bzd_slice value) {
    struct bzd_string_blob *blob = NULL;
    if (!may_be_listed(heap, value))
        return NULL;
    bzd_mutex_acquire(&heap->mutex);
    struct bzd_string_buffer **link = find_link(heap, value);
    if (*link != NULL) {
        blob = (*link)->blob;
        *link = (*link)->next;
        heap->buffer_bytes -= bzd_string_blob_bytes(blob);
        heap->spare_bytes -= bzd_string_blob_bytes(blob);
    }
    bzd_mutex_release(&heap->mutex);
    return blob;
}
