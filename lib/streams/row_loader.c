#include "streams/row_loader.h"

#include "pages/tree_load.h"

static void buffered_item(const void *user, size_t index, uint8_t scratch[BZD_ITEM_SCRATCH],
                          struct bzd_item *out) {
    const struct bzd_row_loader *loader = user;
    const uint32_t *offsets = &loader->offsets[index];
    (void)scratch;
    *out = (struct bzd_item){.parts = {{loader->bytes.data + offsets[0], offsets[1] - offsets[0]}}};
}

static size_t seek_item(const void *user, size_t index, struct bzd_place *place_out) {
    const struct bzd_row_loader *loader = user;
    bzd_place_at_rank(place_out, loader->target, loader->rank + index);
    return loader->count - index;
}

static blitzdb_status run_flush(struct bzd_stream_update *update) {
    struct bzd_row_loader *loader = update->call.operation->loader;
    struct bzd_tree *tree = &update->editing->value.trees[loader->tree];
    if (bzd_tree_count(tree->home.heap, tree->root) + loader->count > UINT32_MAX)
        return BLITZDB_TOO_LARGE;
    loader->target = tree;
    loader->rank = bzd_row_rank(tree, &loader->name);
    const struct bzd_item_source source = {
        .count = loader->count, .at = buffered_item, .user = loader, .seek = seek_item};
    return bzd_editing_end_in_place(update->editing, NULL, bzd_tree_load(tree, &source));
}

blitzdb_status bzd_row_loader_flush(struct bzd_row_loader *loader) {
    if (loader->count == 0)
        return BLITZDB_OK;
    const struct bzd_stream_operation operation = {.run = run_flush, .grows = true, .loader = loader};
    /* The call carries the bytes only so that their size is checked against the memory limit. */
    const size_t size = loader->bytes.size < BLITZDB_SIZE_MAX ? loader->bytes.size : BLITZDB_SIZE_MAX;
    const struct bzd_stream_call call = {.operation = &operation, .values = {loader->bytes.data, size}};
    const blitzdb_status status = bzd_stream_update_submit(&call, loader->stream, NULL, 0, NULL);
    loader->bytes.size = loader->count = 0;
    return status;
}

blitzdb_status bzd_row_loader_begin_item(struct bzd_row_loader *loader, blitzdb_stream_id id) {
    struct bzd_row_name *name = &loader->name;
    *name = loader->prefix;
    bzd_row_add_id(name, id);
    return bzd_buffer_append(&loader->bytes, name->bytes, name->size);
}

blitzdb_status bzd_row_loader_end_item(struct bzd_row_loader *loader) {
    enum { FULL_BYTES = 64 * 1024 };
    if (loader->bytes.size - loader->offsets[loader->count] > BLITZDB_SIZE_MAX)
        return BLITZDB_TOO_LARGE;
    loader->offsets[++loader->count] = (uint32_t)loader->bytes.size;
    const bool is_full = loader->count == BZD_ROW_LOADER_ITEMS || loader->bytes.size >= FULL_BYTES;
    return is_full ? bzd_row_loader_flush(loader) : BLITZDB_OK;
}
