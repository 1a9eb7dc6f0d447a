/** The calls of blitzdb/buffer.h. */
#include "types/string_buffer.h"
#include "write/section.h"

struct blitzdb_buffer {
    struct bzd_core *core;
    struct bzd_string_buffer string;
};

blitzdb_status blitzdb_buffer_create(blitzdb *db, size_t size, blitzdb_buffer **buffer_out, void **data_out) {
    blitzdb_status status = bzd_enter_outside(db);
    if (status != BLITZDB_OK)
        return status;
    if (buffer_out == NULL || data_out == NULL || size < BZD_STRING_BUFFER_MIN)
        return BLITZDB_INVALID;
    struct bzd_core *core = db->core;
    blitzdb_buffer *buffer = bzd_alloc(&core->env, sizeof *buffer);
    if (buffer == NULL)
        return BLITZDB_NO_MEMORY;
    buffer->core = core;
    const struct bzd_home home = {&core->store.heap, (unsigned)(bzd_random(core) % BZD_HEAP_ARENAS)};
    status = bzd_string_buffer_init(&buffer->string, home, size);
    if (status != BLITZDB_OK) {
        bzd_free(&core->env, buffer);
        return status;
    }
    *buffer_out = buffer;
    *data_out = buffer->string.blob->bytes;
    return BLITZDB_OK;
}

void blitzdb_buffer_destroy(blitzdb_buffer *buffer) {
    if (buffer == NULL || buffer->core->fast_paths->is_alive != 1)
        return;
    bzd_string_buffer_deinit(&buffer->string, &buffer->core->store.heap);
    bzd_free(&buffer->core->env, buffer);
}
