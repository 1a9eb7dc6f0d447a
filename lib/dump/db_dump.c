#include "rdb/keyed.h"

/** Notes type and expiry, and packs a string. */
static void look_at(void *user, const blitzdb_view_entry *entry) {
    struct bzs_rdb_packing *packing = user;
    packing->outline.type = entry->type;
    packing->expire_at_ms = entry->expire_at_ms;
    if (entry->type != BLITZDB_TYPE_STRING)
        return;
    bzs_rdb_payload_begin(&packing->payload, &packing->outline);
    (void)bzs_rdb_payload_add(&packing->payload,
                              &(blitzdb_element){.data = entry->value, .size = entry->value_size});
}

static blitzdb_status show_all(blitzdb *value, blitzdb_element_fn see, void *user) {
    return blitzdb_collection_range(value, NULL, 0, BLITZDB_TYPE_NONE, NULL, see, user, NULL);
}

static blitzdb_status pack_collection(blitzdb *value, struct bzs_rdb_packing *packing) {
    if (packing->outline.type == BLITZDB_TYPE_STREAM)
        return bzs_rdb_stream_write(&packing->payload, value, packing->options);
    blitzdb_status status = show_all(value, bzs_rdb_outline_add, &packing->outline);
    if (status != BLITZDB_OK)
        return status;
    if (packing->outline.count == 0)
        return BLITZDB_NOT_FOUND; /* it has gone since the look at it */
    bzs_rdb_payload_begin(&packing->payload, &packing->outline);
    return show_all(value, bzs_rdb_payload_add, &packing->payload);
}

/** ::BLITZDB_WRONG_TYPE: the key was replaced between the look at it and its freezing. */
static blitzdb_status pack(blitzdb *db, struct bzs_slice key, struct bzs_rdb_packing *packing) {
    blitzdb_value *value = NULL;
    const void *name = key.data;
    blitzdb_status status = blitzdb_view(db, 1, &name, &key.size, look_at, packing);
    uint32_t type = packing->outline.type;
    if (status != BLITZDB_OK || type == BLITZDB_TYPE_STRING)
        return status;
    if (type == BLITZDB_TYPE_NONE)
        return BLITZDB_NOT_FOUND;
    status = blitzdb_value_freeze(db, key.data, key.size, type, &value);
    if (status == BLITZDB_OK)
        status = pack_collection(blitzdb_value_handle(value), packing);
    blitzdb_value_destroy(value);
    return status;
}

blitzdb_status bzs_rdb_keyed_pack(blitzdb *db, struct bzs_slice key, struct bzs_rdb_packing *packing) {
    blitzdb_status status;
    packing->outline.is_for_valkey = packing->options.is_for_valkey;
    do
        status = pack(db, key, packing);
    while (status == BLITZDB_WRONG_TYPE);
    return status != BLITZDB_OK || bzs_rdb_payload_end(&packing->payload) ? status : BLITZDB_NO_MEMORY;
}

static blitzdb_status unpack_stream(blitzdb *db, struct bzs_rdb_unpacked *value) {
    struct bzs_rdb_cursor *from = &value->from;
    blitzdb_status status = blitzdb_value_create(db, &value->collection);
    if (status == BLITZDB_OK)
        status = bzs_rdb_stream_read(from, value->unpack.encoding, blitzdb_value_handle(value->collection));
    bzs_rdb_require(from, from->at == from->end);
    value->length = 1; /* it is kept without entries, too */
    return status;
}

static blitzdb_status unpack_elements(blitzdb *db, struct bzs_rdb_unpacked *value) {
    struct bzs_rdb_cursor *from = &value->from;
    struct bzs_rdb_unpack *unpack = &value->unpack;
    blitzdb_element *element = &value->string;
    if (!bzs_rdb_require(from, bzs_rdb_unpack_next(unpack, element)) || unpack->type == BLITZDB_TYPE_STRING)
        return BLITZDB_OK;
    blitzdb_status status = blitzdb_value_create(db, &value->collection);
    for (bool has_more = true; status == BLITZDB_OK && has_more;
         has_more = bzs_rdb_unpack_next(unpack, element))
        status = bzs_rdb_collect(value->collection, unpack->type, element);
    bzs_rdb_require(from, status == BLITZDB_OK ? from->at == from->end : status != BLITZDB_CORRUPT);
    if (status != BLITZDB_OK)
        return status;
    return blitzdb_collection_length(blitzdb_value_handle(value->collection), NULL, 0, unpack->type,
                                     &value->length);
}

blitzdb_status bzs_rdb_keyed_unpack(blitzdb *db, struct bzs_slice payload, struct bzs_rdb_unpacked *value) {
    *value = (struct bzs_rdb_unpacked){.from = bzs_rdb_over(payload)};
    bzs_rdb_payload_open(&value->unpack, &value->from);
    blitzdb_status status =
        value->unpack.type == BLITZDB_TYPE_STREAM ? unpack_stream(db, value) : unpack_elements(db, value);
    if (status != BLITZDB_OK || bzs_rdb_is_good(&value->from))
        return status;
    return value->from.result == BZS_RDB_NO_MEMORY ? BLITZDB_NO_MEMORY : BLITZDB_CORRUPT;
}

void bzs_rdb_keyed_release(struct bzs_rdb_unpacked *value) {
    blitzdb_value_destroy(value->collection);
    bzs_rdb_unpack_end(&value->unpack);
}

blitzdb_status bzs_rdb_keyed_store(blitzdb *db, struct bzs_slice key, const struct bzs_rdb_unpacked *value,
                                   const blitzdb_set_options *how) {
    if (value->collection == NULL)
        return blitzdb_set_with(db, key.data, key.size, value->string.data, value->string.size, how);
    return blitzdb_value_store(db, key.data, key.size, value->collection, how->expire_at_ms,
                               how->condition == BLITZDB_IF_ANY ? BLITZDB_COPY_REPLACE : 0);
}
