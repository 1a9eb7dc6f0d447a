#include "json_entry.h"

#include <blitzdb/json.h>

#include "stream_entry.h"
#include "text_encoding.h"

bool bzx_document_check(const struct bzx_entry *entry, struct bzx_failure *failure) {
    struct bzx_byte_buffer key = {NULL, 0, 0};
    blitzdb_json_error error;
    if (blitzdb_json_parse(entry->value, entry->value_size, NULL, NULL, NULL, &error) == BLITZDB_OK)
        return true;
    if (bzx_json_member_encode(&key, "key", entry->key, entry->key_size) &&
        bzx_byte_buffer_append(&key, "", 1))
        (void)bzx_fail(failure, BZX_EXIT_DAMAGED,
                       "the JSON document of {%.300s} is invalid: %s at offset %zu", (const char *)key.data,
                       error.message, error.offset);
    bzx_byte_buffer_deinit(&key);
    return bzx_fail_memory(failure); /* If the failure above was set, it is kept. */
}

static blitzdb_status set_text(blitzdb_value *value, const struct bzx_entry *entry) {
    blitzdb_status status =
        blitzdb_json_set(blitzdb_value_handle(value), NULL, 0, NULL, entry->value, entry->value_size, NULL);
    return status == BLITZDB_INVALID ? BLITZDB_CORRUPT : status;
}

blitzdb_status bzx_document_read(const struct bzx_entry *entry, blitzdb *db, blitzdb_value **value_out) {
    blitzdb_status status = blitzdb_value_create(db, value_out);
    return status == BLITZDB_OK ? set_text(*value_out, entry) : status;
}

static int add_text(void *packing, const blitzdb_json_value *value) {
    return bzx_packing_add(packing, &(blitzdb_element){.data = value->data, .size = value->size});
}

blitzdb_status bzx_packing_of_document(struct bzx_packing *packing, blitzdb *db, const void *key,
                                       size_t key_size) {
    const blitzdb_json_request request = {sizeof request, .operation = BLITZDB_JSON_TEXTS};
    bzx_packing_begin(packing, BLITZDB_TYPE_JSON);
    blitzdb_status status = blitzdb_json_read(db, key, key_size, &request, add_text, packing, NULL);
    return packing->has_failed ? BLITZDB_NO_MEMORY : status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
}

bool bzx_document_normalize(struct bzx_entry *entry, struct bzx_packing *packing,
                            struct bzx_failure *failure) {
    blitzdb_value *value = bzx_stream_create();
    blitzdb_status status = value != NULL ? set_text(value, entry) : BLITZDB_NO_MEMORY;
    if (status == BLITZDB_OK)
        status = bzx_packing_of_document(packing, blitzdb_value_handle(value), NULL, 0);
    blitzdb_value_destroy(value);
    if (status == BLITZDB_OK)
        return bzx_packing_end(packing, entry);
    if (status == BLITZDB_CORRUPT && !bzx_document_check(entry, failure))
        return false;
    return bzx_fail(failure, BZX_EXIT_FAILED, "cannot load a JSON document: %s", blitzdb_status_text(status));
}
