/**
 * Serializes the value of a key. A string is read under the key's lock, and a collection from a read view.
 */
#include "base/struct_size.h"
#include "collections/scope.h"
#include "dump/stream_write.h"

struct dump_job {
    blitzdb_dump_options options;
    uint32_t type;
    struct bzd_rdb_payload payload;
    int64_t expire_at_ms;
};

/** Records the type and the expiry of the key, and serializes the value if it is a string. */
static void inspect_entry(void *user, const blitzdb_view_entry *entry) {
    struct dump_job *job = user;
    job->type = entry->type;
    job->expire_at_ms = entry->expire_at_ms;
    if (entry->type == BLITZDB_TYPE_STRING)
        bzd_rdb_payload_of_text(&job->payload, entry->type, entry->value, entry->value_size);
}

static blitzdb_status dump_value(struct dump_job *job, blitzdb *value) {
    blitzdb_rdb_key key = {.collection = value};
    const blitzdb_status status = blitzdb_type_of(value, NULL, 0, &key.type);
    if (status != BLITZDB_OK)
        return status;
    if (key.type == BLITZDB_TYPE_STREAM)
        return bzd_rdb_stream_write(&job->payload, value, &job->options);
    if (key.type == BLITZDB_TYPE_JSON)
        return bzd_rdb_payload_of_json(&job->payload, value);
    return bzd_rdb_payload_of_elements(&job->payload, &key, bzd_rdb_newest_version(job->options.flags));
}

/**
 * Dumps a key. Returns WRONG_TYPE if the key was replaced after the first lookup, before the read view was
 * taken.
 */
static blitzdb_status try_key(struct dump_job *job, blitzdb *db, const void *key, size_t key_size) {
    blitzdb_value *value = NULL;
    blitzdb_status status = blitzdb_view(db, 1, &key, &key_size, inspect_entry, job);
    if (status != BLITZDB_OK || job->type == BLITZDB_TYPE_STRING)
        return status;
    if (job->type == BLITZDB_TYPE_NONE)
        return BLITZDB_NOT_FOUND;
    status = blitzdb_value_freeze(db, key, key_size, job->type, &value);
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
    if (!bzd_struct_copy(options, given, sizeof *options))
        return false;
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
    status = dump_key(&job, db, key, key_size);
    if (status == BLITZDB_OK)
        status = bzd_rdb_payload_end(&job.payload, payload_out, size_out);
    else
        bzd_free(job.payload.env, job.payload.data);
    if (status == BLITZDB_OK && expire_at_ms_out != NULL)
        *expire_at_ms_out = job.expire_at_ms;
    return status;
}
