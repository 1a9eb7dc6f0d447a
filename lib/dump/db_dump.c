/**
 * Serializes the value of a key. A string is read under the key's lock, and a collection from a read view.
 */
#include "base/struct_size.h"
#include "collections/scope.h"
#include "dump/stream_write.h"

struct dump_job {
    blitzdb_dump_options options;
    struct bzd_rdb_summary summary;
    struct bzd_rdb_payload payload;
    int64_t expire_at_ms;
};

/** Records the type and the expiry of the key, and serializes the value if it is a string. */
static void inspect_entry(void *user, const blitzdb_view_entry *entry) {
    struct dump_job *job = user;
    job->summary.type = entry->type;
    job->expire_at_ms = entry->expire_at_ms;
    if (entry->type != BLITZDB_TYPE_STRING)
        return;
    bzd_rdb_payload_begin(&job->payload, &job->summary);
    (void)bzd_rdb_payload_add(&job->payload,
                              &(blitzdb_element){.data = entry->value, .size = entry->value_size});
}

static blitzdb_status visit_all(blitzdb *value, blitzdb_element_fn see, void *user) {
    return blitzdb_collection_range(value, NULL, 0, BLITZDB_TYPE_NONE, NULL, see, user, NULL);
}

static blitzdb_status dump_value(struct dump_job *job, blitzdb *value) {
    blitzdb_status status = blitzdb_type_of(value, NULL, 0, &job->summary.type);
    if (status == BLITZDB_OK && job->summary.type == BLITZDB_TYPE_STREAM)
        return bzd_rdb_stream_write(&job->payload, value, &job->options);
    if (status == BLITZDB_OK && job->summary.type == BLITZDB_TYPE_JSON)
        return bzd_rdb_payload_of_json(&job->payload, value);
    if (status == BLITZDB_OK && bzd_value_has_deadlines(&value->scope->value->value))
        status = visit_all(value, bzd_rdb_summary_add, &job->summary);
    else if (status == BLITZDB_OK)
        job->summary.count = bzd_value_count(&value->scope->value->value);
    if (status != BLITZDB_OK)
        return status;
    if (job->summary.count == 0)
        return BLITZDB_NOT_FOUND;
    bzd_rdb_payload_begin(&job->payload, &job->summary);
    if (job->summary.type != BLITZDB_TYPE_LIST && job->summary.type != BLITZDB_TYPE_SET)
        return visit_all(value, bzd_rdb_payload_add, &job->payload);
    bzd_rdb_payload_add_names(&job->payload, value->scope->value->value.trees);
    return BLITZDB_OK;
}

/**
 * Dumps a key. Returns WRONG_TYPE if the key was replaced after the first lookup, before the read view was
 * taken.
 */
static blitzdb_status try_key(struct dump_job *job, blitzdb *db, const void *key, size_t key_size) {
    blitzdb_value *value = NULL;
    blitzdb_status status = blitzdb_view(db, 1, &key, &key_size, inspect_entry, job);
    if (status != BLITZDB_OK || job->summary.type == BLITZDB_TYPE_STRING)
        return status;
    if (job->summary.type == BLITZDB_TYPE_NONE)
        return BLITZDB_NOT_FOUND;
    status = blitzdb_value_freeze(db, key, key_size, job->summary.type, &value);
    if (status == BLITZDB_OK)
        status = dump_value(job, blitzdb_value_handle(value));
    blitzdb_value_destroy(value);
    return status;
}

static blitzdb_status dump_key(struct dump_job *job, blitzdb *db, const void *key, size_t key_size) {
    if (db->scope != NULL && db->scope->value != NULL)
        return dump_value(job, db);
    blitzdb_status status;
    do
        status = try_key(job, db, key, key_size);
    while (status == BLITZDB_WRONG_TYPE);
    return status;
}

static bool read_options(const blitzdb_dump_options *given, blitzdb_dump_options *options) {
    if (given != NULL && !bzd_struct_size_is_known(given->struct_size, sizeof *options))
        return false;
    if (given != NULL)
        memcpy(options, given, given->struct_size);
    if (options->stream_version == 0)
        options->stream_version = BLITZDB_RDB_REDIS_8_8;
    return options->flags < 2 * BLITZDB_DUMP_WITHOUT_ENTRIES && options->replayed_ms >= 0 &&
           options->stream_version >= BLITZDB_RDB_REDIS_5 && options->stream_version <= BLITZDB_RDB_REDIS_8_8;
}

blitzdb_status blitzdb_dump(blitzdb *db, const void *key, size_t key_size,
                            const blitzdb_dump_options *options, void **payload_out, size_t *size_out,
                            int64_t *expire_at_ms_out) {
    struct dump_job job = {0};
    const bool is_valid = payload_out != NULL && size_out != NULL && read_options(options, &job.options);
    blitzdb_status status = is_valid ? bzd_enter_any(db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    job.payload.env = &db->core->env;
    job.summary.is_for_valkey = (job.options.flags & BLITZDB_DUMP_FOR_VALKEY) != 0;
    status = dump_key(&job, db, key, key_size);
    if (status == BLITZDB_OK)
        status = bzd_rdb_payload_end(&job.payload, payload_out, size_out);
    else
        bzd_free(job.payload.env, job.payload.data);
    if (status == BLITZDB_OK && expire_at_ms_out != NULL)
        *expire_at_ms_out = job.expire_at_ms;
    return status;
}
