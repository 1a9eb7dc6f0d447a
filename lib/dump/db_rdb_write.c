/** Writes one key of an RDB file, and passes the bytes to a callback in chunks. */
#include "collections/scope.h"
#include "dump/stream_write.h"

static blitzdb_status write_stream(struct bzd_rdb_payload *payload, blitzdb *stream, uint32_t version) {
    const bool is_for_valkey = version == BLITZDB_RDB_VALKEY_9;
    const blitzdb_dump_options options = {.flags = is_for_valkey ? BLITZDB_DUMP_FOR_VALKEY : 0,
                                          .stream_version = is_for_valkey ? BLITZDB_RDB_REDIS_7_2 : version};
    uint32_t type = BLITZDB_TYPE_NONE;
    blitzdb_status status = blitzdb_type_of(stream, NULL, 0, &type);
    if (status != BLITZDB_OK)
        return status;
    if (type != BLITZDB_TYPE_STREAM)
        return type == BLITZDB_TYPE_NONE ? BLITZDB_NOT_FOUND : BLITZDB_WRONG_TYPE;
    payload->env = &stream->core->env;
    return bzd_rdb_stream_write(payload, stream, &options);
}

static blitzdb_status check_key(const blitzdb_rdb_key *key) {
    if (key == NULL || key->reserved != 0 || key->expire_at_ms < 0)
        return BLITZDB_INVALID;
    const blitzdb *collection = key->collection;
    if (collection != NULL && (key->type <= BLITZDB_TYPE_STRING || key->type > BLITZDB_TYPE_JSON ||
                               collection->scope == NULL || collection->scope->value == NULL))
        return BLITZDB_INVALID;
    return bzd_check_bytes(key->key, key->key_size);
}

blitzdb_status blitzdb_rdb_write(const blitzdb_rdb_key *key, uint32_t version, blitzdb_rdb_output_fn output,
                                 void *user, blitzdb_rdb_outcome *outcome_out) {
    const bool is_known = version == BLITZDB_RDB_VALKEY_9 ||
                          (version >= BLITZDB_RDB_REDIS_5 && version <= BLITZDB_RDB_REDIS_8_8);
    blitzdb_status status =
        is_known && output != NULL && outcome_out != NULL ? check_key(key) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    char buffer[BZD_RDB_OUTPUT_SIZE];
    struct bzd_rdb_output to = {key, output, user, buffer, false};
    struct bzd_rdb_payload payload = {.output = &to};
    if (key->collection == NULL || key->type < BLITZDB_TYPE_STREAM)
        status = bzd_rdb_payload_of_elements(&payload, key, version);
    else if (key->type == BLITZDB_TYPE_STREAM)
        status = write_stream(&payload, key->collection, version);
    else
        status = bzd_rdb_payload_of_json(&payload, key->collection);
    if (status == BLITZDB_OK)
        bzd_rdb_payload_flush(&payload);
    bzd_rdb_payload_discard(&payload);
    if (to.is_canceled)
        return BLITZDB_CANCELED;
    if (status == BLITZDB_OK)
        *outcome_out = (blitzdb_rdb_outcome){payload.version, payload.losses};
    return status;
}
