/** Writes of strings and whole keys through the handle of a transaction or a batch: each is a bzd_call. */
#include "api/scoped.h"
#include "collections/call.h"
#include "write/change.h"

/** The `arguments` of these calls. The value, or the bytes to write, are passed in the call's `more`. */
struct key_write {
    enum {
        KEY_WRITE_SET,
        KEY_WRITE_DEL,
        KEY_WRITE_INCREMENT,
        KEY_WRITE_INCREMENT_DOUBLE,
        KEY_WRITE_APPEND,
        KEY_WRITE_SET_RANGE,
        KEY_WRITE_EXPIRE_AT,
        KEY_WRITE_PERSIST,
    } kind;
    unsigned flags;
    union {
        /** `expected` is passed as the call's element instead, so that a batch copies it */
        blitzdb_set_options options;
        int64_t number;
        double real;
        size_t offset;
    };
};

union key_result {
    int64_t number;
    double real;
    size_t size;
};

static blitzdb_status run_set(const struct bzd_call *call, blitzdb *inside, blitzdb_set_options options) {
    const bool wants_old = call->results != NULL && options.old_value_out != NULL;
    void *old = NULL;
    size_t old_size = 0;
    blitzdb_status status =
        wants_old ? blitzdb_get_alloc(inside, call->target.data, call->target.size, &old, &old_size)
                  : BLITZDB_OK;
    if (status != BLITZDB_OK && status != BLITZDB_NOT_FOUND)
        return status;
    options.expected = call->elements->data;
    status =
        bzd_change_set(bzd_call_txn(inside), bzd_call_txn_key(inside, &call->target), call->more, &options);
    if (wants_old && (status == BLITZDB_OK || status == BLITZDB_CONDITION_FAILED)) {
        *options.old_value_out = old;
        *options.old_size_out = old_size;
    } else {
        bzd_free(&inside->core->env, old);
    }
    return status;
}

static blitzdb_status run(const struct bzd_call *call, blitzdb *inside) {
    const struct key_write *write = (const void *)call->arguments.data;
    if (write->kind == KEY_WRITE_SET)
        return run_set(call, inside, write->options);
    struct bzd_txn *txn = bzd_call_txn(inside);
    struct bzd_txn_key *txn_key = bzd_call_txn_key(inside, &call->target);
    const bool is_batch = call->results == NULL;
    union key_result unused, *result = is_batch ? &unused : call->results;
    blitzdb_status status;
    switch (write->kind) {
    case KEY_WRITE_DEL:
        return is_batch && !txn_key->present ? BLITZDB_OK : bzd_change_del(txn_key);
    case KEY_WRITE_INCREMENT:
        return bzd_change_increment(txn, txn_key, write->number, &result->number);
    case KEY_WRITE_INCREMENT_DOUBLE:
        return bzd_change_increment_double(txn, txn_key, write->real, &result->real);
    case KEY_WRITE_APPEND:
        return bzd_change_append(txn, txn_key, call->more, &result->size);
    case KEY_WRITE_SET_RANGE:
        status = bzd_change_set_range(txn, txn_key, (struct bzd_patch){write->offset, call->more});
        result->size = txn_key->present ? txn_key->now.value.size : 0;
        return status;
    case KEY_WRITE_EXPIRE_AT:
        return bzd_change_expire_at(txn, txn_key, write->number, write->flags);
    default:
        status = bzd_change_persist(txn, txn_key);
        return is_batch && status == BLITZDB_CONDITION_FAILED ? BLITZDB_OK : status;
    }
}

/**
 * Submits a write. Copies its result, which has `result_size` bytes, to `result_out`, unless `result_out` is
 * NULL or a batch keeps the call.
 */
static blitzdb_status submit(blitzdb *db, struct bzd_slice key, const struct key_write *write,
                             struct bzd_slice bytes, void *result_out, size_t result_size) {
    const bool is_set = write->kind == KEY_WRITE_SET;
    const bool grows = write->kind != KEY_WRITE_DEL && write->kind != KEY_WRITE_EXPIRE_AT &&
                       write->kind != KEY_WRITE_PERSIST;
    const blitzdb_element expected = {.data = is_set ? write->options.expected : NULL,
                                      .size = is_set ? write->options.expected_size : 0};
    union key_result result = {0};
    const struct bzd_call call = {.run = run,
                                  .target = bzd_call_key(db, key.data, key.size),
                                  .growth = grows ? BZD_ENTRY_HEADER_MAX + key.size + bytes.size : 0,
                                  .arguments = bzd_slice_of(write, sizeof *write),
                                  .more = bytes,
                                  .element_count = is_set,
                                  .elements = &expected,
                                  .results = &result};
    blitzdb_status status = bzd_check_bytes(bytes.data, bytes.size);
    if (status == BLITZDB_OK)
        status = bzd_call_submit(&call, db);
    if (status == BLITZDB_OK && result_out != NULL && db->scope->batch == NULL)
        memcpy(result_out, &result, result_size);
    return status;
}

static const struct bzd_slice no_bytes;

blitzdb_status bzd_scoped_set_with(blitzdb *db, const void *key, size_t key_size, const void *value,
                                   size_t value_size, const blitzdb_set_options *given) {
    struct key_write write = {.kind = KEY_WRITE_SET};
    blitzdb_status status = bzd_set_options_read(given, &write.options);
    if (status != BLITZDB_OK)
        return status;
    if (write.options.old_value_out != NULL) {
        *write.options.old_value_out = NULL;
        *write.options.old_size_out = 0;
    }
    if (write.options.durability != BLITZDB_DURABILITY_DEFAULT)
        return bzd_refuse(db, "a transaction or a batch has one durability; pass it to the commit");
    return submit(db, bzd_slice_of(key, key_size), &write, bzd_slice_of(value, value_size), NULL, 0);
}

blitzdb_status bzd_scoped_del(blitzdb *db, const void *key, size_t key_size) {
    const struct key_write write = {.kind = KEY_WRITE_DEL};
    return submit(db, bzd_slice_of(key, key_size), &write, no_bytes, NULL, 0);
}

blitzdb_status bzd_scoped_increment(blitzdb *db, const void *key, size_t key_size, int64_t delta,
                                    int64_t *result_out) {
    const struct key_write write = {.kind = KEY_WRITE_INCREMENT, .number = delta};
    return submit(db, bzd_slice_of(key, key_size), &write, no_bytes, result_out, sizeof *result_out);
}

blitzdb_status bzd_scoped_increment_double(blitzdb *db, const void *key, size_t key_size, double delta,
                                           double *result_out) {
    const struct key_write write = {.kind = KEY_WRITE_INCREMENT_DOUBLE, .real = delta};
    return submit(db, bzd_slice_of(key, key_size), &write, no_bytes, result_out, sizeof *result_out);
}

blitzdb_status bzd_scoped_append(blitzdb *db, const void *key, size_t key_size, const void *data,
                                 size_t data_size, size_t *value_size_out) {
    const struct key_write write = {.kind = KEY_WRITE_APPEND};
    return submit(db, bzd_slice_of(key, key_size), &write, bzd_slice_of(data, data_size), value_size_out,
                  sizeof *value_size_out);
}

blitzdb_status bzd_scoped_set_range(blitzdb *db, const void *key, size_t key_size, size_t offset,
                                    const void *data, size_t data_size, size_t *value_size_out) {
    const struct key_write write = {.kind = KEY_WRITE_SET_RANGE, .offset = offset};
    return submit(db, bzd_slice_of(key, key_size), &write, bzd_slice_of(data, data_size), value_size_out,
                  sizeof *value_size_out);
}

blitzdb_status bzd_scoped_expire_at(blitzdb *db, const void *key, size_t key_size, int64_t expire_at_ms,
                                    unsigned flags) {
    const struct key_write write = {.kind = KEY_WRITE_EXPIRE_AT, .flags = flags, .number = expire_at_ms};
    return submit(db, bzd_slice_of(key, key_size), &write, no_bytes, NULL, 0);
}

blitzdb_status bzd_scoped_persist(blitzdb *db, const void *key, size_t key_size) {
    const struct key_write write = {.kind = KEY_WRITE_PERSIST};
    return submit(db, bzd_slice_of(key, key_size), &write, no_bytes, NULL, 0);
}
