#include "base/spare_buffers.h"

#include <stdlib.h>
#include <string.h>

#include "base/copy.h"

static _Thread_local struct bzs_spare_buffers *attached;

static struct bzs_buffer take_out(struct bzs_spare_buffers *spares, unsigned index) {
    const struct bzs_buffer buffer = spares->buffers[index];
    spares->count--;
    spares->old_count -= index < spares->old_count;
    spares->bytes -= buffer.capacity;
    memmove(&spares->buffers[index], &spares->buffers[index + 1], (spares->count - index) * sizeof(buffer));
    return buffer;
}

void bzs_spare_buffers_attach(struct bzs_spare_buffers *spares) {
    while (attached != NULL && attached->count > 0)
        free(take_out(attached, 0).data);
    attached = spares;
}

void bzs_spare_buffers_age(void) {
    if (attached == NULL)
        return;
    while (attached->old_count > 0)
        free(take_out(attached, 0).data);
    attached->old_count = attached->count;
}

/**
 * Takes the smallest spare whose size is between `capacity` and `most`. The result's `data` is NULL if there
 * is none.
 */
static struct bzs_buffer take_spare(size_t capacity, size_t most) {
    struct bzs_spare_buffers *spares = attached;
    unsigned best = BZS_SPARE_BUFFERS_MAX;
    if (spares == NULL || capacity < BZS_SPARE_BUFFER_SIZE_MIN)
        return (struct bzs_buffer){0};
    for (unsigned i = 0; i < spares->count; i++)
        if (spares->buffers[i].capacity >= capacity && spares->buffers[i].capacity <= most) {
            most = spares->buffers[i].capacity;
            best = i;
        }
    return best < BZS_SPARE_BUFFERS_MAX ? take_out(spares, best) : (struct bzs_buffer){0};
}

struct bzs_buffer bzs_buffer_resize(struct bzs_buffer old, size_t offset, size_t size, size_t capacity,
                                    size_t spare_max) {
    struct bzs_buffer buffer = take_spare(capacity, spare_max);
    if (buffer.data == NULL && offset == 0)
        return (struct bzs_buffer){realloc(old.data, capacity), capacity};
    if (buffer.data == NULL)
        buffer = (struct bzs_buffer){malloc(capacity), capacity};
    if (buffer.data == NULL)
        return buffer;
    if (size > 0)
        bzs_copy_long(buffer.data, old.data + offset, size);
    bzs_buffer_release(old);
    return buffer;
}

void bzs_buffer_release(struct bzs_buffer buffer) {
    struct bzs_spare_buffers *spares = attached;
    if (spares == NULL || buffer.capacity < BZS_SPARE_BUFFER_SIZE_MIN ||
        buffer.capacity > BZS_SPARE_BYTES_MAX) {
        free(buffer.data);
        return;
    }
    while (spares->count == BZS_SPARE_BUFFERS_MAX || spares->bytes + buffer.capacity > BZS_SPARE_BYTES_MAX)
        free(take_out(spares, 0).data);
    spares->buffers[spares->count++] = buffer;
    spares->bytes += buffer.capacity;
}
