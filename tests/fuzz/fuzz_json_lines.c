/*
 * Any bytes are a line of JSON with an entry or are refused; what is accepted lies in the line or is a
 * well-formed collection. Any bytes survive base64 and, if they are UTF-8, a JSON string.
 */
#include <stdlib.h>
#include <string.h>

#include <blitzdb/json.h>

#include "json_source.h"
#include "text_encoding.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/** Ends the run: a property does not hold. */
static void require(int holds) {
    if (!holds)
        abort();
}

/** A copy to be decoded in place. */
static uint8_t *copy_of(const uint8_t *data, size_t size) {
    uint8_t *copy = malloc(size + 1);
    require(copy != NULL);
    if (size > 0)
        memcpy(copy, data, size);
    return copy;
}

static void check_base64(const uint8_t *data, size_t size) {
    struct bzx_byte_buffer text = {NULL, 0, 0}, again = {NULL, 0, 0};
    size_t decoded = 0;
    require(bzx_base64_encode(&text, data, size));
    require(bzx_base64_decode(text.data, text.size, &decoded) && decoded == size);
    require(size == 0 || memcmp(text.data, data, size) == 0);
    uint8_t *copy = copy_of(data, size);
    if (bzx_base64_decode(copy, size, &decoded)) { /* the only text for these bytes */
        require(bzx_base64_encode(&again, copy, decoded) && again.size == size);
        require(size == 0 || memcmp(again.data, data, size) == 0);
    }
    free(copy);
    bzx_byte_buffer_deinit(&text);
    bzx_byte_buffer_deinit(&again);
}

static int keep_string(void *string, const blitzdb_json_value *value) {
    *(blitzdb_json_value *)string = *value;
    return 0;
}

static void check_string(const uint8_t *data, size_t size) {
    struct bzx_byte_buffer text = {NULL, 0, 0};
    blitzdb_json_value string = {0};
    if (!bzx_is_utf8(data, size))
        return;
    require(bzx_json_string_encode(&text, data, size));
    const blitzdb_json_parser parser = {sizeof parser, .scratch = (char *)text.data};
    require(blitzdb_json_parse(parser.scratch, text.size, &parser, keep_string, &string, NULL) == BLITZDB_OK);
    require(string.size == size && (size == 0 || memcmp(string.data, data, size) == 0));
    bzx_byte_buffer_deinit(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct bzx_entry entry;
    struct bzx_packing elements = {0};
    char reason[BZX_JSON_REASON_SIZE];
    uint8_t *line = copy_of(data, size);
    if (bzx_json_entry_decode(line, size, &elements, &entry, reason)) {
        const uint8_t *key = entry.key, *value = entry.value;
        require(key > line && key + entry.key_size < line + size);
        require(entry.type != BLITZDB_TYPE_STRING ||
                (value > line && value + entry.value_size < line + size));
        require(bzx_entry_validate(&entry).is_valid);
        require(entry.type != BLITZDB_TYPE_JSON ||
                blitzdb_json_parse(entry.value, entry.value_size, NULL, NULL, NULL, NULL) == BLITZDB_OK);
        require(entry.expire_at_ms >= 0 && entry.keyspace <= UINT16_MAX);
    }
    bzx_byte_buffer_deinit(&elements.bytes);
    free(line);
    check_base64(data, size);
    check_string(data, size);
    return 0;
}
