/** Writes one key of an RDB file, in pieces. */
#include "collections/scope.h"
#include "dump/stream_write.h"

static blitzdb_status visit_elements(const blitzdb_rdb_key *key, blitzdb_element_fn see, void *user) {
    if (key->collection != NULL)
        return blitzdb_collection_range(key->collection, NULL, 0, key->type, NULL, see, user, NULL);
    for (size_t i = 0; i < key->count && see(user, &key->elements[i]) == 0;)
        i++;
    return BLITZDB_OK;
}

static blitzdb_status make_summary(const blitzdb_rdb_key *key, struct bzd_rdb_summary *summary) {
    if (key->collection == NULL)
        return bzd_rdb_summary_add_all(summary, key->count, key->elements);
    if (key->type == BLITZDB_TYPE_HASH) /* Its length may include fields that have expired. */
        return visit_elements(key, bzd_rdb_summary_add, summary);
    return blitzdb_collection_length(key->collection, NULL, 0, key->type, &summary->count);
}

/** Writes a field of a hash with an expiry that Redis accepts. It is a ::blitzdb_element_fn. */
static int add_clamped_field(void *user, const blitzdb_element *field) {
    struct bzd_rdb_payload *payload = user;
    blitzdb_element clamped = *field;
    if (clamped.expire_at_ms > BZD_RDB_FIELD_EXPIRE_MAX_MS) {
        clamped.expire_at_ms = BZD_RDB_FIELD_EXPIRE_MAX_MS;
        payload->losses |= BLITZDB_RDB_LOST_LATE_EXPIRIES;
    }
    return bzd_rdb_payload_add(payload, &clamped);
}

static blitzdb_status write_elements(struct bzd_rdb_payload *payload, const blitzdb_rdb_key *key,
                                     uint32_t version) {
    struct bzd_rdb_summary summary = {.type = key->type, .is_for_valkey = version == BLITZDB_RDB_VALKEY_9};
    blitzdb_status status = make_summary(key, &summary);
    if (status != BLITZDB_OK)
        return status;
    if (summary.count == 0)
        return BLITZDB_NOT_FOUND;
    if (summary.earliest_ms != 0 && version < BLITZDB_RDB_REDIS_7_4) {
        summary.earliest_ms = 0;
        payload->losses |= BLITZDB_RDB_LOST_FIELD_EXPIRIES;
    }
    if (summary.earliest_ms > BZD_RDB_FIELD_EXPIRE_MAX_MS)
        summary.earliest_ms = BZD_RDB_FIELD_EXPIRE_MAX_MS;
    bzd_rdb_payload_begin(payload, &summary);
    return visit_elements(
        key, payload->encoding == BZD_RDB_HASH_EXPIRING ? add_clamped_field : bzd_rdb_payload_add, payload);
}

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
        status = write_elements(&payload, key, version);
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
