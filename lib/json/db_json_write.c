/* The calls of json.h that change a document. */
#include "base/prefetch.h"
#include "collections/request.h"
#include "table/table_lookup.h"
#include "json/arguments.h"
#include "json/number_text.h"
#include "json/text.h"
#include "json/update.h"

/**
 * The positions of the arguments in the `elements` of a request. The arguments are passed as elements so that
 * a batch copies them.
 */
enum { OPERATION, PATH, VALUES, ELEMENT_COUNT };

/** The state that blitzdb_json_update() shares with run(). A call in a batch does not have it. */
struct caller {
    const struct bzd_json_path *path;
    struct bzd_buffer targets, texts;
    bool is_too_deep;
};

static blitzdb_status run_in_batch(struct bzd_editing *editing, const struct bzd_json_operation *operation,
                                   struct bzd_slice text) {
    struct bzd_buffer targets = {.env = &editing->core->env};
    struct bzd_json_path path;
    blitzdb_status status = bzd_json_path_init(&path, targets.env, text, NULL);
    if (status != BLITZDB_OK)
        return status;
    status = bzd_json_update(editing, operation, &path, &targets);
    bzd_json_path_deinit(&path);
    bzd_buffer_deinit(&targets);
    bzd_buffer_deinit(&editing->taken);
    /* As with other types, deleting something that does not exist does not fail a batch. */
    return status == BLITZDB_NOT_FOUND && operation->number == BLITZDB_JSON_DELETE ? BLITZDB_OK : status;
}

static blitzdb_status run(struct bzd_editing *editing, const struct bzd_request *request) {
    struct caller *caller = request->results.user;
    struct bzd_json_operation operation;
    memcpy(&operation, request->elements[OPERATION].data, sizeof operation);
    operation.values = bzd_element_name(&request->elements[VALUES]);
    if (caller == NULL)
        return run_in_batch(editing, &operation, bzd_element_name(&request->elements[PATH]));
    const blitzdb_status status = bzd_json_update(editing, &operation, caller->path, &caller->targets);
    caller->is_too_deep = status == BLITZDB_INVALID;
    caller->texts = editing->taken;
    bzd_buffer_init(&editing->taken, caller->texts.env);
    return status;
}

static void deliver(const struct caller *caller, blitzdb_json_fn see, void *user) {
    const struct bzd_json_target *targets = (const void *)caller->targets.data;
    const size_t count = caller->targets.size / sizeof *targets;
    for (size_t i = 0; i < count; i++) {
        const struct bzd_json_target *target = &targets[i];
        char number_text[BZD_JSON_NUMBER_TEXT_MAX];
        blitzdb_json_value value = bzd_json_describe(&target->node);
        value.result = target->result;
        value.index = i;
        value.count = count;
        value.is_skipped = !target->is_changed;
        if (target->text_size > 0) {
            value.data = (const char *)caller->texts.data + target->text_offset;
            value.size = target->text_size;
        } else if (bzd_json_is_number(&target->node)) {
            value.data = number_text;
            value.size = bzd_json_number_text_encode(&target->node, number_text);
        }
        if (see(user, &value) != 0)
            return;
    }
}

/**
 * Starts to load the key's bucket if a long text has to be parsed first, so that the lookup does not wait for
 * memory. The arguments have not been checked yet.
 */
static void prefetch_bucket(const blitzdb *db, struct bzd_slice key, const blitzdb_json_request *request) {
    enum { LONG_TEXT = 256 };
    if (request == NULL || request->struct_size != sizeof *request || request->count == 0 ||
        request->values == NULL || request->values->size < LONG_TEXT || bzd_enter_any(db) != BLITZDB_OK ||
        db->scope != NULL || db->section != NULL || bzd_check_bytes(key.data, key.size) != BLITZDB_OK)
        return;
    struct bzd_store *store = &db->core->store;
    const unsigned keyspace = bzd_store_keyspace(store, db->keyspace);
    const uint64_t hash = bzd_store_hash(store, keyspace, key);
    struct bzd_shard *shard = &store->shards[bzd_store_shard_index(store, hash)];
    struct bzd_probe probe;
    if (!bzd_rwlock_read_try(&shard->lock))
        return;
    bzd_probe_begin(&probe, bzd_shard_table(shard, keyspace), hash);
    bzd_rwlock_read_release(&shard->lock);
    /*
     * The bucket is prefetched again, because the compiler removes the unused probe together with its
     * prefetch.
     */
    bzd_prefetch(probe.bucket);
}

blitzdb_status blitzdb_json_update(blitzdb *db, const void *key, size_t key_size,
                                   const blitzdb_json_request *request, blitzdb_json_fn see, void *user,
                                   blitzdb_json_error *error_out) {
    struct bzd_json_arguments arguments;
    prefetch_bucket(db, bzd_slice_of(key, key_size), request);
    blitzdb_status status = bzd_json_arguments_init(&arguments, db, request, true, error_out);
    if (status != BLITZDB_OK)
        return status;
    request = &arguments.request;
    const struct bzd_json_operation operation = {.number = request->operation,
                                                 .flags = request->flags,
                                                 .depth = arguments.depth,
                                                 .start = request->start,
                                                 .stop = request->stop,
                                                 .count = request->count};
    const blitzdb_element elements[] = {
        [OPERATION] = {.data = &operation, .size = sizeof operation},
        [PATH] = {.data = request->path, .size = request->path_size},
        [VALUES] = {.data = arguments.values.data, .size = arguments.values.size}};
    struct caller caller = {.path = &arguments.path, .targets.env = arguments.values.env};
    status = bzd_request_submit(&(struct bzd_request){.run = run,
                                                      .type = BLITZDB_TYPE_JSON,
                                                      .grows = request->count > 0,
                                                      .count = ELEMENT_COUNT,
                                                      .elements = elements,
                                                      .results.user = &caller},
                                db, key, key_size);
    if (caller.is_too_deep)
        (void)bzd_json_refuse(error_out, BLITZDB_JSON_TOO_DEEP, bzd_slice_of(NULL, 0), 0);
    if (status == BLITZDB_OK && see != NULL)
        deliver(&caller, see, user);
    bzd_free(caller.targets.env, caller.targets.data);
    bzd_free(&db->core->env, caller.texts.data);
    bzd_json_arguments_deinit(&arguments);
    return status;
}

blitzdb_status blitzdb_json_set(blitzdb *db, const void *key, size_t key_size, const char *path,
                                const char *json, size_t json_size, blitzdb_json_error *error_out) {
    blitzdb_json_request request = bzd_json_request_of(BLITZDB_JSON_SET, path);
    const blitzdb_element value = {.data = json, .size = json_size};
    request.count = 1;
    request.values = &value;
    return blitzdb_json_update(db, key, key_size, &request, NULL, NULL, error_out);
}

static int count_removal(void *user, const blitzdb_json_value *value) {
    *(size_t *)user += !value->is_skipped;
    return 0;
}

blitzdb_status blitzdb_json_del(blitzdb *db, const void *key, size_t key_size, const char *path,
                                size_t *count_out) {
    const blitzdb_json_request request = bzd_json_request_of(BLITZDB_JSON_DELETE, path);
    size_t count = 0;
    const blitzdb_status status =
        blitzdb_json_update(db, key, key_size, &request, count_removal, &count, NULL);
    if (status == BLITZDB_OK && count_out != NULL)
        *count_out = count;
    return status;
}
