/**
 * Restores a value. A collection is decoded into a value without a key, so no lock is held during decoding.
 */
#include <blitzdb/json.h>

#include "base/struct_size.h"
#include "collections/bulk_add.h"
#include "collections/call.h"
#include "dump/stream_read.h"
#include "dump/unpack.h"
#include "write/section.h"

/** Maps a failure of the decoder, or a repeated element, to the statuses of the calls in this file. */
static blitzdb_status status_of(const struct bzd_rdb_cursor *from) {
    return from->status == BLITZDB_VERSION || from->status == BLITZDB_BUFFER_TOO_SMALL ||
                   from->status == BLITZDB_CONDITION_FAILED
               ? BLITZDB_CORRUPT
               : from->status;
}

/**
 * Adds an element or a JSON document. Returns CORRUPT if the collection already has an element of that name,
 * or if the document is invalid.
 */
static blitzdb_status add_new(blitzdb *collection, uint32_t type, const blitzdb_element *element) {
    blitzdb_outcome outcome;
    if (type == BLITZDB_TYPE_JSON) {
        blitzdb_status status =
            blitzdb_json_set(collection, NULL, 0, NULL, element->data, element->size, NULL);
        return status == BLITZDB_INVALID ? BLITZDB_CORRUPT : status;
    }
    blitzdb_status status = blitzdb_collection_add(collection, NULL, 0, type, 1, element, 0, &outcome);
    if (status != BLITZDB_OK || outcome.added == 1)
        return status;
    const bool has_expired = element->expire_at_ms != 0 && outcome.updated + outcome.removed == 0;
    return has_expired ? BLITZDB_OK : BLITZDB_CORRUPT;
}

static void load_elements(struct bzd_rdb_unpack *unpack, blitzdb *collection) {
    struct bzd_bulk_add bulk;
    bool has_any = false;
    bzd_bulk_add_begin(&bulk, collection, unpack->type);
    for (blitzdb_element element; bzd_rdb_unpack_next(unpack, &element); has_any = true) {
        const bool goes_alone = unpack->type == BLITZDB_TYPE_JSON || element.expire_at_ms != 0;
        blitzdb_status status =
            goes_alone ? bzd_bulk_add_flush(&bulk) : bzd_bulk_add_element(&bulk, &element);
        if (goes_alone && status == BLITZDB_OK)
            status = add_new(collection, unpack->type, &element);
        bzd_rdb_fail(&unpack->from, status);
    }
    bzd_rdb_fail(&unpack->from, bzd_bulk_add_end(&bulk, unpack->from.status));
    bzd_rdb_require(&unpack->from, has_any);
}

blitzdb_status blitzdb_rdb_load(blitzdb *db, const blitzdb_rdb_value *value, blitzdb_value **value_out) {
    if (value == NULL || value->data == NULL || value_out == NULL)
        return BLITZDB_INVALID;
    if (blitzdb_rdb_type(value->encoding, value->version) == BLITZDB_TYPE_STRING)
        return BLITZDB_WRONG_TYPE;
    blitzdb_value *collection = NULL;
    blitzdb_status status = blitzdb_value_create(db, &collection);
    if (status != BLITZDB_OK)
        return status;
    struct bzd_rdb_unpack unpack;
    bzd_rdb_unpack_begin(&unpack, &db->core->env, value);
    if (unpack.type == BLITZDB_TYPE_STREAM)
        bzd_rdb_stream_read(&unpack.from, value->encoding, blitzdb_value_handle(collection));
    else
        load_elements(&unpack, blitzdb_value_handle(collection));
    bzd_rdb_unpack_end(&unpack);
    if (bzd_rdb_require(&unpack.from, unpack.from.at == unpack.from.end))
        *value_out = collection;
    else
        blitzdb_value_destroy(collection);
    return status_of(&unpack.from);
}

struct restore_job {
    blitzdb *db;
    struct bzd_slice key;
    blitzdb_restore_options options;
    blitzdb_outcome outcome;
};

static int64_t now_ms(const blitzdb *db) {
    return db->scope != NULL ? bzd_txn_now_ms(db->scope->txn) : bzd_clock_ms(db);
}

static bool has_expired(const struct restore_job *job) {
    return job->options.expire_at_ms != 0 && job->options.expire_at_ms <= now_ms(job->db);
}

/**
 * Handles the restore of a value that has already expired. The value is not stored, but with `replace` the
 * old value is still deleted.
 */
static blitzdb_status store_nothing(struct restore_job *job) {
    const bool replaces = job->options.replace != 0;
    blitzdb_status status = replaces ? blitzdb_del(job->db, job->key.data, job->key.size)
                                     : blitzdb_exists(job->db, job->key.data, job->key.size);
    job->outcome = (blitzdb_outcome){.removed = status == BLITZDB_OK};
    if (status == BLITZDB_OK && !replaces)
        return BLITZDB_CONDITION_FAILED;
    return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
}

static blitzdb_status restore_string(struct restore_job *job, const blitzdb_rdb_value *value) {
    const blitzdb_set_options how = {.struct_size = sizeof how,
                                     .condition =
                                         job->options.replace != 0 ? BLITZDB_IF_ANY : BLITZDB_IF_ABSENT,
                                     .ttl_ms = job->options.ttl_ms,
                                     .expire_at_ms = job->options.expire_at_ms};
    struct bzd_rdb_unpack unpack;
    blitzdb_element string;
    blitzdb_status status;
    bzd_rdb_unpack_begin(&unpack, &job->db->core->env, value);
    if (!bzd_rdb_unpack_next(&unpack, &string))
        status = status_of(&unpack.from);
    else if (has_expired(job))
        status = store_nothing(job);
    else
        status = blitzdb_set_with(job->db, job->key.data, job->key.size, string.data, string.size, &how);
    bzd_rdb_unpack_end(&unpack);
    return status;
}

static blitzdb_status store_collection(struct restore_job *job, const blitzdb_value *collection) {
    const blitzdb_restore_options *options = &job->options;
    /* A stream is kept even without entries. */
    const bool is_stream = bzd_type_hides_elements(collection->value.type);
    if (has_expired(job) || (!is_stream && bzd_value_count(&collection->value) == 0))
        return store_nothing(job);
    const int64_t expire_at_ms =
        options->ttl_ms != 0 ? now_ms(job->db) + options->ttl_ms : options->expire_at_ms;
    return blitzdb_value_store(job->db, job->key.data, job->key.size, collection, expire_at_ms,
                               options->replace != 0 ? BLITZDB_COPY_REPLACE : 0);
}

static blitzdb_status restore_value(struct restore_job *job, const blitzdb_rdb_value *value) {
    if (blitzdb_rdb_type(value->encoding, value->version) == BLITZDB_TYPE_STRING)
        return restore_string(job, value);
    blitzdb_value *collection = NULL;
    blitzdb_status status = blitzdb_rdb_load(job->db, value, &collection);
    if (status == BLITZDB_OK)
        status = store_collection(job, collection);
    blitzdb_value_destroy(collection);
    return status;
}

static blitzdb_status run_batched(const struct bzd_call *call, blitzdb *inside) {
    return blitzdb_restore(inside, call->target.data, call->target.size, call->more.data, call->more.size,
                           call->arguments.data, NULL);
}

static blitzdb_status add_to_batch(const struct restore_job *job, struct bzd_slice payload) {
    const struct bzd_call call = {.run = run_batched,
                                  .target = bzd_call_key(job->db, job->key.data, job->key.size),
                                  .growth = job->key.size + payload.size,
                                  .arguments = bzd_slice_of(&job->options, sizeof job->options),
                                  .more = payload};
    return bzd_call_submit(&call, job->db);
}

static blitzdb_status read_options(const blitzdb_restore_options *given, blitzdb_restore_options *options) {
    if (!bzd_struct_copy(options, given, sizeof *options))
        return BLITZDB_INVALID;
    options->struct_size = sizeof *options;
    if (options->ttl_ms < 0 || (options->ttl_ms != 0 && options->expire_at_ms != 0))
        return BLITZDB_INVALID;
    const bool is_too_late =
        options->ttl_ms > BLITZDB_EXPIRE_MAX_MS || options->expire_at_ms > BLITZDB_EXPIRE_MAX_MS;
    return is_too_late ? BLITZDB_OUT_OF_RANGE : BLITZDB_OK;
}

/**
 * Converts the decoder's CORRUPT into DAMAGED_PAYLOAD, because the message of CORRUPT is about database
 * files.
 */
static blitzdb_status to_payload_status(blitzdb_status status) {
    return status == BLITZDB_CORRUPT ? BLITZDB_DAMAGED_PAYLOAD : status;
}

blitzdb_status blitzdb_restore(blitzdb *db, const void *key, size_t key_size, const void *payload,
                               size_t size, const blitzdb_restore_options *options,
                               blitzdb_outcome *outcome_out) {
    struct restore_job job = {db, bzd_slice_of(key, key_size), .outcome = {.added = 1}};
    blitzdb_rdb_value value;
    blitzdb_status status = bzd_scope_enter(db, job.key, BLITZDB_TYPE_NONE);
    if (status == BLITZDB_OK)
        status = read_options(options, &job.options);
    if (status == BLITZDB_OK)
        status = to_payload_status(blitzdb_rdb_verify(payload, size, &value));
    if (status != BLITZDB_OK)
        return status;
    if (db->scope != NULL && db->scope->value != NULL)
        return bzd_refuse(db, "a value has no key to restore; use blitzdb_rdb_load()");
    if (db->scope != NULL && db->scope->batch != NULL)
        return add_to_batch(&job, bzd_slice_of(payload, size));
    status = to_payload_status(restore_value(&job, &value));
    if (status == BLITZDB_OK && outcome_out != NULL)
        *outcome_out = job.outcome;
    return status;
}
