/** The calls of rdb.h that need no database. */
#include "dump/payload.h"
#include "dump/unpack.h"
#include "os/env_table.h"
#include "write/core.h"

blitzdb_status blitzdb_rdb_verify(const void *payload, size_t size, blitzdb_rdb_value *value_out) {
    if (!bzd_size_is_valid(payload, size) || value_out == NULL)
        return BLITZDB_INVALID;
    if (size < BLITZDB_RDB_FOOTER_SIZE)
        return BLITZDB_CORRUPT;
    const uint8_t *bytes = payload;
    const size_t body_size = size - BLITZDB_RDB_FOOTER_SIZE;
    const uint32_t version = bzd_load_u16(bytes + body_size);
    if (bzd_load_u64(bytes + size - 8) != blitzdb_rdb_crc(0, payload, size - 8))
        return BLITZDB_CORRUPT;
    *value_out = body_size > 0 ? (blitzdb_rdb_value){bytes + 1, body_size - 1, bytes[0], version}
                               : (blitzdb_rdb_value){bytes, 0, UINT8_MAX, version};
    return BLITZDB_OK;
}

blitzdb_status blitzdb_rdb_decode(const blitzdb_env *env, const blitzdb_rdb_value *value,
                                  blitzdb_element_fn see, void *user, size_t *size_out) {
    blitzdb_env complete;
    if (value == NULL || value->data == NULL || size_out == NULL ||
        bzd_env_complete(env, &complete) != BLITZDB_OK)
        return BLITZDB_INVALID;
    struct bzd_rdb_unpack unpack;
    bzd_rdb_unpack_begin(&unpack, &complete, value);
    for (blitzdb_element element; bzd_rdb_unpack_next(&unpack, &element);)
        if (see != NULL && see(user, &element) != 0)
            bzd_rdb_fail(&unpack.from, BLITZDB_CANCELED);
    bzd_rdb_unpack_end(&unpack);
    *size_out = (size_t)(unpack.from.at - (const char *)value->data);
    return unpack.from.status;
}

blitzdb_status blitzdb_rdb_encode(const blitzdb_env *env, uint32_t type, size_t count,
                                  const blitzdb_element elements[], unsigned flags, void **payload_out,
                                  size_t *size_out) {
    blitzdb_env complete;
    if (flags > BLITZDB_DUMP_FOR_VALKEY || payload_out == NULL || size_out == NULL ||
        bzd_env_complete(env, &complete) != BLITZDB_OK)
        return BLITZDB_INVALID;
    struct bzd_rdb_payload payload = {.env = &complete};
    const blitzdb_rdb_key key = {.type = type, .count = count, .elements = elements};
    const blitzdb_status status = bzd_rdb_payload_of_elements(&payload, &key, bzd_rdb_newest_version(flags));
    return status == BLITZDB_OK ? bzd_rdb_payload_end(&payload, payload_out, size_out) : status;
}
