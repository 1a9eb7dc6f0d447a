/** The calls of blitzdb/read_view.h. */
#include "api/db_read_view.h"

#include <blitzdb/alias.h>

#include "api/scoped.h"
#include "base/struct_size.h"
#include "index/alias.h"
#include "index/declaration.h"
#include "store/read_view_access.h"
#include "types/plain.h"
#include "write/section.h"

enum { DEFAULT_LIMIT_BYTES_MIN = 64 << 20, DEFAULT_SCAN_COUNT = 256 };

struct blitzdb_read_view {
    struct bzd_core *core;
    struct bzd_read_view view;
    uint64_t log_position;
    uint64_t next_cursor; /**< the only cursor that a one-pass view accepts; ::BZD_VIEW_END if none */
    struct bzd_attachments attachments;
    uint16_t to_selected[BLITZDB_KEYSPACES_MAX];
    /** A transaction without keys. It makes the handles refuse every write, and gives them the view's time.
     */
    struct bzd_txn no_keys;
    struct bzd_scope scope;
    struct bzd_scoped_view scoped;
    struct blitzdb handles[];
};

/* -- Opening and closing ----------------------------------------------------------------------------- */

static bool read_options(const blitzdb_read_view_options *given, blitzdb_read_view_options *options) {
    if (!bzd_struct_copy(options, given, sizeof *options))
        return false;
    return options->flags <= BLITZDB_READ_VIEW_ONE_PASS && options->reserved == 0;
}

static blitzdb_status copy_attachments(blitzdb_read_view *view) {
    const blitzdb_env *env = &view->core->env;
    for (const struct bzd_attachment *at = view->core->store.attachments.first; at != NULL; at = at->next) {
        struct bzd_attachment *copy = bzd_attachment_create(env, &at->record);
        if (copy == NULL)
            return BLITZDB_NO_MEMORY;
        bzd_attachment_put(env, &view->attachments, copy);
    }
    return BLITZDB_OK;
}

/**
 * Makes SET leave its fast path while a view is open, because old entries must then be saved. The caller has
 * locked every shard for writing.
 */
static void choose_write_path(struct bzd_core *core) {
    for (unsigned i = 0; i < BZD_FAST_PATHS; i++)
        bzd_fast_path_set_slow_reason(&core->fast_paths->of[i], BZD_SLOW_PATH_VIEW,
                                      core->store.views != NULL);
}

/** Records the present state of the database. Every shard is locked for writing. */
static blitzdb_status capture(blitzdb_read_view *view, blitzdb *db,
                              const blitzdb_read_view_options *options) {
    struct bzd_core *core = db->core;
    if (core->is_replica && core->replica.complete_to == 0)
        return BLITZDB_BUSY;
    view->log_position = blitzdb_log_position(db);
    view->view.now_ms = bzd_now_ms(core);
    view->view.limit_bytes = options->memory_limit != 0
                                 ? options->memory_limit
                                 : DEFAULT_LIMIT_BYTES_MIN + bzd_store_claimed_bytes(&core->store) / 2;
    for (unsigned i = 0; i < BLITZDB_KEYSPACES_MAX; i++) {
        view->scoped.to_stored[i] = (uint16_t)bzd_store_keyspace(&core->store, i);
        view->to_selected[view->scoped.to_stored[i]] = (uint16_t)i;
    }
    blitzdb_status status = copy_attachments(view);
    if (status != BLITZDB_OK)
        return status;
    return bzd_read_view_attach(&view->view, &core->store,
                                (options->flags & BLITZDB_READ_VIEW_ONE_PASS) != 0);
}

static void make_handles(blitzdb_read_view *view) {
    struct bzd_core *core = view->core;
    view->no_keys = (struct bzd_txn){.db = view->handles, .core = core, .now_ms = view->view.now_ms};
    view->scoped.view = &view->view;
    view->scope = (struct bzd_scope){.txn = &view->no_keys, .view = &view->scoped};
    for (unsigned i = 0; i < core->keyspace_count; i++)
        (void)bzd_scope_handle(&view->handles[i], core, i, &view->scope);
}

static void destroy(blitzdb_read_view *view) {
    struct bzd_core *core = view->core;
    bzd_read_view_deinit(&view->view, &core->store);
    bzd_attachment_drop_all(&core->env, &view->attachments);
    bzd_free(&core->env, view);
}

blitzdb_status blitzdb_read_view_open(blitzdb *db, const blitzdb_read_view_options *options,
                                      blitzdb_read_view **view_out) {
    blitzdb_read_view_options chosen = {0};
    blitzdb_status status = bzd_enter_outside(db);
    if (status != BLITZDB_OK)
        return status;
    if (view_out == NULL || !read_options(options, &chosen))
        return BLITZDB_INVALID;
    struct bzd_core *core = db->core;
    blitzdb_read_view *view =
        bzd_alloc_zeroed(&core->env, sizeof *view + core->keyspace_count * sizeof *view->handles);
    if (view == NULL)
        return BLITZDB_NO_MEMORY;
    view->core = core;
    bzd_store_write_acquire_all(&core->store);
    status = capture(view, db, &chosen);
    choose_write_path(core);
    bzd_store_write_release_all(&core->store);
    if (status != BLITZDB_OK) {
        destroy(view);
        return status;
    }
    make_handles(view);
    *view_out = view;
    return BLITZDB_OK;
}

static blitzdb_status enter(const blitzdb_read_view *view) {
    return view != NULL ? bzd_enter_any(view->handles) : BLITZDB_INVALID;
}

void blitzdb_read_view_close(blitzdb_read_view *view) {
    if (enter(view) != BLITZDB_OK)
        return;
    struct bzd_core *core = view->core;
    bzd_store_write_acquire_all(&core->store);
    bzd_read_view_detach(&view->view, &core->store);
    choose_write_path(core);
    bzd_store_write_release_all(&core->store);
    const bool has_kept_tables = view->view.flushed_bytes > 0;
    destroy(view);
    if (has_kept_tables)
        bzd_core_free_detached(core);
}

void bzd_read_views_close_all(struct bzd_core *core) {
    while (core->store.views != NULL) {
        void *view = (char *)core->store.views - offsetof(blitzdb_read_view, view);
        if (enter(view) != BLITZDB_OK) /* The views belong to the parent process. */
            return;
        blitzdb_read_view_close(view);
    }
}

blitzdb *blitzdb_read_view_handle(blitzdb_read_view *view, unsigned keyspace) {
    return view != NULL && keyspace < view->core->keyspace_count ? &view->handles[keyspace] : NULL;
}

blitzdb_status blitzdb_read_view_describe(blitzdb_read_view *view, blitzdb_read_view_info *info) {
    blitzdb_status status = enter(view);
    if (status != BLITZDB_OK)
        return status;
    if (info == NULL || !bzd_struct_size_is_known(info->struct_size, sizeof *info))
        return BLITZDB_INVALID;
    const blitzdb_read_view_info filled = {.struct_size = info->struct_size,
                                           .opened_at_ms = view->view.now_ms,
                                           .log_position = view->log_position,
                                           .keys = view->view.key_count,
                                           .memory_bytes = view->view.bytes,
                                           .memory_limit = view->view.limit_bytes};
    memcpy(info, &filled, filled.struct_size);
    return bzd_read_view_status(&view->view);
}

/* -- Scanning ---------------------------------------------------------------------------------------- */

static int show(const blitzdb_read_view *view, struct bzd_entry entry, blitzdb_read_view_fn fn, void *user) {
    struct blitzdb_value collection;
    blitzdb_read_view_entry shown = {.key = entry.key.data,
                                     .key_size = entry.key.size,
                                     .expire_at_ms = entry.expire_at_ms,
                                     .keyspace = view->to_selected[entry.keyspace],
                                     .type = bzd_entry_type(&entry)};
    if (entry.collection == 0) {
        shown.value = entry.value.data;
        shown.value_size = entry.value.size;
        return fn(user, &shown);
    }
    /*
     * The handle takes its own reference to the collection, so a write through it changes only a private
     * copy.
     */
    bzd_keyless_init(&collection, view->core, view->view.now_ms);
    bzd_value_of_entry(&collection.value, collection.value.trees->home, &entry);
    bzd_value_retain(&collection.value);
    shown.collection = &collection.handle;
    const int result = fn(user, &shown);
    bzd_value_release(&collection.value);
    return result;
}

static blitzdb_status show_block(const blitzdb_read_view *view, const uint8_t *block, blitzdb_read_view_fn fn,
                                 void *user) {
    struct bzd_entry entry;
    struct bzd_plain plain;
    bzd_entry_decode(block, &entry);
    blitzdb_status status = bzd_plain_init(&plain, view->core->store.shards->home, &entry);
    if (status == BLITZDB_OK && show(view, entry, fn, user) != 0)
        status = BLITZDB_CANCELED;
    bzd_plain_deinit(&plain);
    return status;
}

/**
 * Passes the entries of a batch to `fn` as long as the status is OK. The references that the entries hold are
 * dropped even after a failure.
 */
static blitzdb_status show_batch(const blitzdb_read_view *view, const struct bzd_buffer *batch,
                                 blitzdb_status status, blitzdb_read_view_fn fn, void *user) {
    for (size_t at = 0; at < batch->size; at += bzd_entry_block_size(batch->data + at)) {
        const uint8_t *block = batch->data + at;
        if (status == BLITZDB_OK)
            status = show_block(view, block, fn, user);
        if (bzd_entry_has_anchor(block))
            bzd_value_release_anchor(view->core->store.shards->home, block);
    }
    return status;
}

blitzdb_status blitzdb_read_view_scan(blitzdb_read_view *view, uint64_t *cursor, size_t count,
                                      blitzdb_read_view_fn fn, void *user) {
    blitzdb_status status = cursor != NULL && fn != NULL ? enter(view) : BLITZDB_INVALID;
    if (status == BLITZDB_OK)
        status = bzd_read_view_status(&view->view);
    if (status != BLITZDB_OK)
        return status;
    const bool is_one_pass = view->view.backlogs != NULL;
    if (*cursor == BZD_VIEW_END || (is_one_pass && *cursor != view->next_cursor))
        return BLITZDB_INVALID;
    /* A cursor is its position plus 1, because a call may end at position 0 without ending the scan. */
    uint64_t position = *cursor > 0 ? *cursor - 1 : 0;
    struct bzd_buffer batch;
    bzd_buffer_init(&batch, &view->core->env);
    status = bzd_read_view_collect(&view->view, &view->core->store, &position,
                                   count > 0 ? count : DEFAULT_SCAN_COUNT, &batch);
    status = show_batch(view, &batch, status, fn, user);
    bzd_buffer_deinit(&batch);
    if (status == BLITZDB_OK)
        *cursor = position != BZD_VIEW_END ? position + 1 : 0;
    if (is_one_pass) {
        view->next_cursor = status == BLITZDB_OK && position != BZD_VIEW_END ? *cursor : BZD_VIEW_END;
        view->core->store.retired_bytes -= view->view.drained_bytes;
        view->view.drained_bytes = 0;
    }
    return status;
}

blitzdb_status blitzdb_read_view_attachments(blitzdb_read_view *view, blitzdb_read_view_fn fn, void *user) {
    blitzdb_status status = fn != NULL ? enter(view) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    for (const struct bzd_attachment *at = view->attachments.first; at != NULL; at = at->next) {
        const blitzdb_read_view_entry shown = {.key = at->record.key.data,
                                               .key_size = at->record.key.size,
                                               .value = at->record.value.data,
                                               .value_size = at->record.value.size,
                                               .type = BLITZDB_TYPE_STRING};
        if (fn(user, &shown) != 0)
            return BLITZDB_CANCELED;
    }
    return BLITZDB_OK;
}

blitzdb_status blitzdb_read_view_aliases(blitzdb_read_view *view, blitzdb_alias_fn fn, void *user) {
    struct bzd_index_alias alias;
    blitzdb_status status = fn != NULL ? enter(view) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    for (const struct bzd_attachment *at = view->attachments.first; at != NULL; at = at->next)
        if (bzd_index_alias_decode(&at->record, &alias))
            fn(user, view->to_selected[alias.keyspace], alias.name, alias.index);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_read_view_indexes(blitzdb_read_view *view, blitzdb_read_view_index_fn fn, void *user) {
    blitzdb_status status = fn != NULL ? enter(view) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    for (const struct bzd_attachment *at = view->attachments.first; at != NULL; at = at->next) {
        struct bzd_declaration *declaration;
        status = bzd_declaration_decode(&view->core->env, &at->record, &declaration);
        if (status == BLITZDB_INVALID) /* The attachment does not declare an index. */
            continue;
        if (status != BLITZDB_OK)
            return status;
        fn(user, view->to_selected[declaration->keyspace], &declaration->index);
        bzd_free(&view->core->env, declaration);
    }
    return BLITZDB_OK;
}
