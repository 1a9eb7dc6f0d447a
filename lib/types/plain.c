#include "types/plain.h"

#include "base/alloc.h"

blitzdb_status bzd_plain_decompress(struct bzd_plain *plain, struct bzd_home home, struct bzd_entry *entry) {
    struct bzd_slice bytes = {plain->room, bzd_compressed_plain_size(entry)};
    uint8_t *to = plain->room;
    plain->allocated = NULL;
    plain->document.trees->home = home;
    plain->document.type = NULL;
    if (bytes.size > sizeof plain->room)
        bytes.data = plain->allocated = to = bzd_alloc(home.heap->arenas->env, bytes.size);
    blitzdb_status status =
        to != NULL && bzd_compressed_read(home.heap, entry, to) ? BLITZDB_OK : BLITZDB_NO_MEMORY;
    if (status == BLITZDB_OK && entry->collection != 0) {
        bzd_value_init(&plain->document, home, bzd_type_at(entry->collection));
        plain->document.version = bzd_load_u48((const uint8_t *)entry->value.data + BZD_COMPRESSED_HEAD);
        status = bzd_value_apply(&plain->document, bytes);
        bytes = bzd_value_anchor(&plain->document, plain->room);
    }
    if (status != BLITZDB_OK) {
        bzd_plain_release(plain);
        return status;
    }
    plain->is_used = true;
    entry->value = bytes;
    entry->dictionary = 0;
    return BLITZDB_OK;
}

void bzd_plain_release(struct bzd_plain *plain) {
    if (plain->document.type != NULL)
        bzd_value_release(&plain->document);
    bzd_free(plain->document.trees->home.heap->arenas->env, plain->allocated);
    plain->is_used = false;
}
