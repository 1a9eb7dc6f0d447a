/** Atomic batches: changes are kept in a list until commit makes one transaction of them. */
#include <blitzdb/packed.h>

#include "collections/request.h"
#include "write/admit.h"
#include "write/change.h"
#include "write/striped.h"

enum operation_kind {
    OPERATION_SET,
    OPERATION_DEL,
    OPERATION_INCREMENT,
    OPERATION_APPEND,
    OPERATION_SET_RANGE,
    OPERATION_EXPIRE_AT,
    OPERATION_CHECK_PRESENT,
    OPERATION_CHECK_ABSENT,
    OPERATION_REQUEST, /**< a write to one collection */
    OPERATION_CALL,    /**< a call on several keys, which it names itself */
};

/** One change. Bytes are named by their offset, because the buffer that holds them may move. */
struct operation {
    enum operation_kind kind;
    unsigned selected;
    size_t key_at, key_size;
    size_t value_at, value_size;
    size_t expected_at;
    blitzdb_set_options set; /**< of a set; `expected` is filled in at commit */
    int64_t number;          /**< increment, expiry or offset */
    void *kept;              /**< the request or the call, which the batch owns */
};

struct blitzdb_batch {
    blitzdb *db;                  /**< the handle it was made with */
    size_t source_count;          /**< the number of source keys of all calls */
    struct bzd_buffer operations; /**< array of struct operation */
    struct bzd_buffer bytes;      /**< keys and values */
    struct bzd_scope scope;       /**< its `batch` is NULL until blitzdb_batch_handle() is called */
    struct blitzdb handle;        /**< its keyspace is the selected one */
    const char *refusal;          /**< for blitzdb_handle_error() */
};

static const struct operation *operation_at(const blitzdb_batch *batch, size_t index) {
    return (const struct operation *)(const void *)batch->operations.data + index;
}

static void free_requests(const blitzdb_batch *batch) {
    for (size_t i = 0; batch->scope.batch != NULL && i < blitzdb_batch_count(batch); i++) {
        const struct operation *operation = operation_at(batch, i);
        const struct bzd_call *call = operation->kind == OPERATION_CALL ? operation->kept : NULL;
        if (call != NULL && call->release != NULL && bzd_enter_any(batch->db) == BLITZDB_OK)
            call->release(call);
        bzd_free(&batch->db->core->env, operation->kept);
    }
}

blitzdb_status blitzdb_batch_create(blitzdb *db, blitzdb_batch **batch_out) {
    blitzdb_status status = bzd_enter(db);
    if (status != BLITZDB_OK)
        return status;
    if (batch_out == NULL)
        return BLITZDB_INVALID;
    const blitzdb_env *env = &db->core->env;
    blitzdb_batch *batch = bzd_alloc_zeroed(env, sizeof *batch);
    if (batch == NULL)
        return BLITZDB_NO_MEMORY;
    batch->db = db;
    batch->handle.keyspace = db->keyspace;
    bzd_buffer_init(&batch->operations, env);
    bzd_buffer_init(&batch->bytes, env);
    *batch_out = batch;
    return BLITZDB_OK;
}

void blitzdb_batch_destroy(blitzdb_batch *batch) {
    if (batch == NULL)
        return;
    const blitzdb_env *env = &batch->db->core->env;
    free_requests(batch);
    bzd_buffer_deinit(&batch->operations);
    bzd_buffer_deinit(&batch->bytes);
    bzd_free(env, batch);
}

void blitzdb_batch_clear(blitzdb_batch *batch) {
    enum { KEEP_BYTES = 1 << 20 };
    if (batch == NULL)
        return;
    free_requests(batch);
    batch->source_count = 0;
    bzd_buffer_clear(&batch->operations, KEEP_BYTES);
    bzd_buffer_clear(&batch->bytes, KEEP_BYTES);
}

blitzdb_status blitzdb_batch_select(blitzdb_batch *batch, unsigned keyspace) {
    if (batch == NULL || keyspace >= batch->db->core->keyspace_count)
        return BLITZDB_INVALID;
    batch->handle.keyspace = keyspace;
    return BLITZDB_OK;
}

size_t blitzdb_batch_count(const blitzdb_batch *batch) {
    return batch == NULL ? 0 : batch->operations.size / sizeof(struct operation);
}

/** Appends bytes to a buffer that has room for them. */
static inline void put(struct bzd_buffer *buffer, const void *data, size_t size) {
    if (size > 0)
        memcpy(buffer->data + buffer->size, data, size);
    buffer->size += size;
}

/** Appends an operation with its key and value; on failure the batch is as before. */
static blitzdb_status add(blitzdb_batch *batch, struct operation *operation, struct bzd_slice key,
                          struct bzd_slice value) {
    if (batch == NULL)
        return BLITZDB_INVALID;
    blitzdb_status status = bzd_check_bytes(key.data, key.size);
    if (status == BLITZDB_OK)
        status = bzd_check_bytes(value.data, value.size);
    struct bzd_slice expected = bzd_slice_of(operation->set.expected, operation->set.expected_size);
    if (status == BLITZDB_OK)
        status = bzd_buffer_reserve(&batch->operations, sizeof *operation);
    if (status == BLITZDB_OK)
        status = bzd_buffer_reserve(&batch->bytes, key.size + value.size + expected.size);
    if (status != BLITZDB_OK)
        return status;
    operation->selected = batch->handle.keyspace;
    operation->key_at = batch->bytes.size;
    operation->key_size = key.size;
    operation->value_at = operation->key_at + key.size;
    operation->value_size = value.size;
    operation->expected_at = operation->value_at + value.size;
    put(&batch->bytes, key.data, key.size);
    put(&batch->bytes, value.data, value.size);
    put(&batch->bytes, expected.data, expected.size);
    put(&batch->operations, operation, sizeof *operation);
    return BLITZDB_OK;
}

blitzdb_status blitzdb_batch_set(blitzdb_batch *batch, const void *key, size_t key_size, const void *value,
                                 size_t value_size, const blitzdb_set_options *options) {
    struct operation operation; /* For an initializer, gcc emits a slow string instruction. */
    operation.kind = OPERATION_SET;
    operation.kept = NULL;
    blitzdb_status status = bzd_set_options_read(options, &operation.set);
    if (status != BLITZDB_OK)
        return status;
    if (operation.set.durability != BLITZDB_DURABILITY_DEFAULT || operation.set.old_value_out != NULL)
        return BLITZDB_INVALID;
    return add(batch, &operation, bzd_slice_of(key, key_size), bzd_slice_of(value, value_size));
}

/** Appends an operation that has a key and at most a number. */
static blitzdb_status add_keyed(blitzdb_batch *batch, const void *key, size_t key_size, int64_t number,
                                enum operation_kind kind) {
    struct operation operation = {.kind = kind, .number = number};
    return add(batch, &operation, bzd_slice_of(key, key_size), bzd_slice_of(NULL, 0));
}

blitzdb_status blitzdb_batch_del(blitzdb_batch *batch, const void *key, size_t key_size) {
    return add_keyed(batch, key, key_size, 0, OPERATION_DEL);
}

blitzdb_status blitzdb_batch_increment(blitzdb_batch *batch, const void *key, size_t key_size,
                                       int64_t delta) {
    return add_keyed(batch, key, key_size, delta, OPERATION_INCREMENT);
}

blitzdb_status blitzdb_batch_append(blitzdb_batch *batch, const void *key, size_t key_size, const void *data,
                                    size_t data_size) {
    struct operation operation = {.kind = OPERATION_APPEND};
    return add(batch, &operation, bzd_slice_of(key, key_size), bzd_slice_of(data, data_size));
}

blitzdb_status blitzdb_batch_set_range(blitzdb_batch *batch, const void *key, size_t key_size, size_t offset,
                                       const void *data, size_t data_size) {
    if (data_size > 0 && (data_size > BLITZDB_SIZE_MAX || offset > BLITZDB_SIZE_MAX - data_size))
        return BLITZDB_TOO_LARGE;
    struct operation operation = {.kind = OPERATION_SET_RANGE, .number = data_size > 0 ? (int64_t)offset : 0};
    return add(batch, &operation, bzd_slice_of(key, key_size), bzd_slice_of(data, data_size));
}

blitzdb_status blitzdb_batch_expire_at(blitzdb_batch *batch, const void *key, size_t key_size,
                                       int64_t expire_at_ms) {
    if (expire_at_ms > BLITZDB_EXPIRE_MAX_MS)
        return BLITZDB_OUT_OF_RANGE;
    return add_keyed(batch, key, key_size, expire_at_ms, OPERATION_EXPIRE_AT);
}

blitzdb_status blitzdb_batch_check_present(blitzdb_batch *batch, const void *key, size_t key_size) {
    return add_keyed(batch, key, key_size, 0, OPERATION_CHECK_PRESENT);
}

blitzdb_status blitzdb_batch_check_absent(blitzdb_batch *batch, const void *key, size_t key_size) {
    return add_keyed(batch, key, key_size, 0, OPERATION_CHECK_ABSENT);
}

/**
 * Adds an operation that takes ownership of `kept`. `kept` is a copy of a request or call, or NULL if the
 * copy could not be allocated.
 */
static blitzdb_status add_kept(blitzdb_batch *batch, enum operation_kind kind, struct bzd_slice key,
                               void *kept) {
    struct operation operation = {.kind = kind, .kept = kept};
    if (kept == NULL)
        return BLITZDB_NO_MEMORY;
    blitzdb_status status = add(batch, &operation, key, bzd_slice_of(NULL, 0));
    if (status != BLITZDB_OK)
        bzd_free(&batch->db->core->env, kept);
    return status;
}

static blitzdb_status add_request(blitzdb_batch *batch, struct bzd_slice key,
                                  const struct bzd_request *request) {
    return add_kept(batch, OPERATION_REQUEST, key, bzd_request_copy(request, &batch->db->core->env));
}

static blitzdb_status add_call(blitzdb_batch *batch, const struct bzd_call *call) {
    blitzdb_status status =
        add_kept(batch, OPERATION_CALL, bzd_slice_of(NULL, 0), bzd_call_copy(call, &batch->db->core->env));
    if (status == BLITZDB_OK)
        batch->source_count += call->count;
    return status;
}

blitzdb_status blitzdb_batch_handle(blitzdb_batch *batch, blitzdb **handle_out) {
    if (batch == NULL || handle_out == NULL)
        return BLITZDB_INVALID;
    batch->scope = (struct bzd_scope){
        .batch = batch, .keep = add_request, .keep_call = add_call, .refusal = &batch->refusal};
    *handle_out = bzd_scope_handle(&batch->handle, batch->db->core, batch->handle.keyspace, &batch->scope);
    return bzd_enter_any(*handle_out);
}

/** Cuts one string off packed ones; there may be no bytes as long as all are empty. */
static struct bzd_slice take_packed(const uint8_t **at, uint32_t size) {
    struct bzd_slice taken = bzd_slice_of(*at, size);
    if (*at != NULL)
        *at += size;
    return taken;
}

/** Takes back what was added behind a state of the batch. */
static blitzdb_status add_none(blitzdb_batch *batch, size_t operations_size, size_t bytes_size,
                               blitzdb_status status) {
    batch->operations.size = operations_size;
    batch->bytes.size = bytes_size;
    return status;
}

blitzdb_status blitzdb_batch_set_packed(blitzdb_batch *batch, size_t count, const void *keys,
                                        const uint32_t key_sizes[], const void *values,
                                        const uint32_t value_sizes[], const blitzdb_set_options *options) {
    if (batch == NULL || (count > 0 && (key_sizes == NULL || value_sizes == NULL)))
        return BLITZDB_INVALID;
    size_t operations_size = batch->operations.size;
    size_t bytes_size = batch->bytes.size;
    const uint8_t *keys_at = keys;
    const uint8_t *values_at = values;
    for (size_t i = 0; i < count; i++) {
        struct bzd_slice key = take_packed(&keys_at, key_sizes[i]);
        struct bzd_slice value = take_packed(&values_at, value_sizes[i]);
        blitzdb_status status = blitzdb_batch_set(batch, key.data, key.size, value.data, value.size, options);
        if (status != BLITZDB_OK)
            return add_none(batch, operations_size, bytes_size, status);
    }
    return BLITZDB_OK;
}

blitzdb_status blitzdb_batch_del_packed(blitzdb_batch *batch, size_t count, const void *keys,
                                        const uint32_t key_sizes[]) {
    if (batch == NULL || (count > 0 && key_sizes == NULL))
        return BLITZDB_INVALID;
    size_t operations_size = batch->operations.size;
    size_t bytes_size = batch->bytes.size;
    const uint8_t *keys_at = keys;
    for (size_t i = 0; i < count; i++) {
        struct bzd_slice key = take_packed(&keys_at, key_sizes[i]);
        blitzdb_status status = blitzdb_batch_del(batch, key.data, key.size);
        if (status != BLITZDB_OK)
            return add_none(batch, operations_size, bytes_size, status);
    }
    return BLITZDB_OK;
}

static struct bzd_slice bytes_at(const blitzdb_batch *batch, size_t at, size_t size) {
    return size == 0 ? bzd_slice_of(NULL, 0) : bzd_slice_of(batch->bytes.data + at, size);
}

static blitzdb_status run_set(const blitzdb_batch *batch, const struct operation *operation,
                              struct bzd_txn *txn, struct bzd_txn_key *txn_key) {
    blitzdb_set_options options = operation->set;
    options.expected = bytes_at(batch, operation->expected_at, options.expected_size).data;
    return bzd_striped_set(txn, txn_key, bytes_at(batch, operation->value_at, operation->value_size),
                           &options);
}

static blitzdb_status run_expire_at(const struct operation *operation, struct bzd_txn *txn,
                                    struct bzd_txn_key *txn_key) {
    if (operation->number != 0)
        return bzd_change_expire_at(txn, txn_key, operation->number, 0);
    blitzdb_status status = bzd_change_persist(txn, txn_key);
    return status == BLITZDB_CONDITION_FAILED ? BLITZDB_OK : status; /* it had none: as wanted */
}

static blitzdb_status run_operation(const blitzdb_batch *batch, size_t index, struct bzd_txn *txn,
                                    const struct bzd_distinct *distinct) {
    const struct operation *operation = operation_at(batch, index);
    struct bzd_txn_key *txn_key = bzd_distinct_txn_key(distinct, index);
    int64_t result;
    size_t value_size;
    switch (operation->kind) {
    case OPERATION_SET:
        return run_set(batch, operation, txn, txn_key);
    case OPERATION_DEL:
        bzd_txn_del(txn_key);
        return BLITZDB_OK;
    case OPERATION_INCREMENT:
        return bzd_change_increment(txn, txn_key, operation->number, &result);
    case OPERATION_APPEND:
        return bzd_change_append(txn, txn_key, bytes_at(batch, operation->value_at, operation->value_size),
                                 &value_size);
    case OPERATION_SET_RANGE:
        return bzd_change_set_range(
            txn, txn_key,
            (struct bzd_patch){(size_t)operation->number,
                               bytes_at(batch, operation->value_at, operation->value_size)});
    case OPERATION_EXPIRE_AT:
        return run_expire_at(operation, txn, txn_key);
    case OPERATION_REQUEST:
        return bzd_request_stage(operation->kept, txn, txn_key);
    case OPERATION_CALL:
        return bzd_call_run(operation->kept, txn->core, &(struct bzd_scope){.txn = txn, .keys = distinct});
    case OPERATION_CHECK_PRESENT:
        return txn_key->present ? BLITZDB_OK : BLITZDB_CONDITION_FAILED;
    case OPERATION_CHECK_ABSENT:
        return txn_key->present ? BLITZDB_CONDITION_FAILED : BLITZDB_OK;
    }
    return BLITZDB_INVALID;
}

/** Stages all operations on the locked keys, and stops at the first that fails. */
static blitzdb_status stage_all(blitzdb_batch *batch, struct bzd_txn *txn, struct bzd_distinct *distinct,
                                size_t *failed_index_out) {
    size_t count = blitzdb_batch_count(batch);
    for (size_t i = 0; i < count; i++) {
        blitzdb_status status = run_operation(batch, i, txn, distinct);
        if (status != BLITZDB_OK) {
            *failed_index_out = i;
            return status;
        }
    }
    return BLITZDB_OK;
}

/** Bytes the batch may add to memory, 0 if it can only free. What is put into a key counts as often as it is
 * named, but for its header and a number that is counted. */
static size_t growth_of(const blitzdb_batch *batch, const struct bzd_distinct *distinct) {
    size_t growth = 0;
    for (size_t i = 0; i < blitzdb_batch_count(batch); i++) {
        const struct operation *operation = operation_at(batch, i);
        struct bzd_txn_key *txn_key = bzd_distinct_txn_key(distinct, i);
        if (operation->kind == OPERATION_REQUEST)
            growth += bzd_request_growth(operation->kept, operation->key_size);
        if (operation->kind == OPERATION_CALL)
            growth += ((const struct bzd_call *)operation->kept)->growth;
        bool counts = operation->kind == OPERATION_INCREMENT;
        if (!counts && operation->kind != OPERATION_SET && operation->kind != OPERATION_APPEND &&
            operation->kind != OPERATION_SET_RANGE)
            continue;
        size_t size = operation->value_size;
        if (!txn_key->present)
            size += operation->key_size + BZD_ENTRY_HEADER_MAX + (counts ? sizeof operation->number : 0);
        txn_key->present = true; /* a mark until the transaction looks the key up */
        growth += size > 0 ? bzd_arena_block_size(size) : 0;
    }
    return growth;
}

static void name_key(struct bzd_distinct *distinct, const blitzdb_key *key) {
    bzd_distinct_add(distinct, key->keyspace, bzd_slice_of(key->data, key->size));
}

/** Lists one key for each operation, in order, and then the source keys of the calls. */
static void name_keys(const blitzdb_batch *batch, struct bzd_distinct *distinct) {
    size_t count = blitzdb_batch_count(batch);
    for (size_t i = 0; i < count; i++) {
        const struct operation *operation = operation_at(batch, i);
        if (operation->kind == OPERATION_CALL)
            name_key(distinct, &((const struct bzd_call *)operation->kept)->target);
        else
            bzd_distinct_add(distinct, operation->selected,
                             bytes_at(batch, operation->key_at, operation->key_size));
    }
    for (size_t i = 0; batch->source_count > 0 && i < count; i++) {
        const struct bzd_call *call = operation_at(batch, i)->kept;
        for (size_t j = 0; operation_at(batch, i)->kind == OPERATION_CALL && j < call->count; j++)
            name_key(distinct, &call->sources[j]);
    }
}

static enum bzd_striped_work work_of(const struct operation *operation) {
    switch (operation->kind) {
    case OPERATION_SET:
        return bzd_striped_work_of_set(&operation->set);
    case OPERATION_DEL:
    case OPERATION_CHECK_PRESENT:
    case OPERATION_CHECK_ABSENT:
        return BZD_STRIPED_IGNORES_VALUES;
    case OPERATION_INCREMENT:
    case OPERATION_EXPIRE_AT:
        return BZD_STRIPED_READS_VALUES;
    default:
        return BZD_STRIPED_UNSUPPORTED;
    }
}

/** Returns the most demanding work of all operations, and gives each key its last value for plain SETs. */
static enum bzd_striped_work prepare_work(const blitzdb_batch *batch, const struct bzd_distinct *distinct) {
    enum bzd_striped_work most = BZD_STRIPED_PLAIN_SETS;
    for (size_t i = 0, count = blitzdb_batch_count(batch); i < count; i++) {
        const struct operation *operation = operation_at(batch, i);
        const enum bzd_striped_work work = work_of(operation);
        most = work > most ? work : most;
        bzd_distinct_txn_key(distinct, i)->now.value =
            bytes_at(batch, operation->value_at, operation->value_size);
    }
    return most;
}

blitzdb_status blitzdb_batch_commit(blitzdb_batch *batch, unsigned durability, size_t *failed_index_out) {
    if (batch == NULL || durability > BLITZDB_DURABILITY_ALWAYS)
        return BLITZDB_INVALID;
    struct bzd_core *core = batch->db->core;
    blitzdb_status status = bzd_enter(batch->db);
    size_t count = blitzdb_batch_count(batch);
    size_t failed_index = count;
    if (status != BLITZDB_OK || count == 0)
        return status;
    struct bzd_distinct distinct;
    status = bzd_distinct_init(&distinct, &core->store, count + batch->source_count);
    struct bzd_txn txn;
    if (status == BLITZDB_OK) {
        name_keys(batch, &distinct);
        const size_t growth = growth_of(batch, &distinct);
        status = bzd_striped_begin(&txn, batch->db, &distinct, growth, prepare_work(batch, &distinct));
    }
    if (status == BLITZDB_OK) {
        if (!txn.published)
            status = stage_all(batch, &txn, &distinct, &failed_index);
        status = bzd_striped_end(&txn, status, durability);
    }
    if (status == BLITZDB_OK)
        bzd_admit_after_write(
            batch->db); /* tables may have grown by more steps than the one they announced */
    bzd_distinct_deinit(&distinct);
    if (status != BLITZDB_OK && failed_index_out != NULL)
        *failed_index_out = failed_index;
    return status;
}
