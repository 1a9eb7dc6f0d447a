/*
 * Treats the input as a JSON text, and then as the rows of a stored document. A text that is accepted prints
 * as a text with the same value. Damaged rows may give any result, but every call on them must end.
 */
#include <stdlib.h>

#include <blitzdb/blitzdb.h>

#include "collections/scope.h"
#include "json/text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/** Ends the run: a property does not hold. */
static void require(int holds) {
    if (!holds)
        abort();
}

static int touch(void *user, const blitzdb_json_value *value) {
    *(uint32_t *)user =
        blitzdb_crc32c(blitzdb_crc32c(0, value->name, value->name_size), value->data, value->size);
    return 0;
}

static void check_text(blitzdb *handle, struct bzd_slice text) {
    struct bzd_buffer packed = {.env = blitzdb_env_default()}, printed = packed;
    blitzdb_json_parser options = {sizeof options, .scratch = malloc(text.size + 1)};
    uint32_t sum;
    const blitzdb_status status = blitzdb_json_parse(text.data, text.size, &options, touch, &sum, NULL);
    require(bzd_json_pack(text, &packed, NULL, NULL) == status);
    options.flags = BLITZDB_JSON_ANY_BYTES | BLITZDB_JSON_ANY_NUMBERS;
    require(blitzdb_json_parse(text.data, text.size, &options, touch, &sum, NULL) == BLITZDB_OK ||
            status != BLITZDB_OK);
    if (status == BLITZDB_OK) {
        struct bzd_json_node value, stored;
        bzd_json_of_packed(bzd_slice_of(packed.data, packed.size), &value);
        require(bzd_json_print(&value, NULL, 0, &printed) == BLITZDB_OK);
        require(blitzdb_json_set(handle, NULL, 0, NULL, (const char *)printed.data, printed.size, NULL) ==
                BLITZDB_OK);
        bzd_json_root(handle->scope->value->value.trees, &stored);
        require(bzd_json_equal(&value, &stored));
        require(blitzdb_json_del(handle, NULL, 0, NULL, NULL) == BLITZDB_OK);
    }
    bzd_buffer_deinit(&packed);
    bzd_buffer_deinit(&printed);
    free(options.scratch);
}

/** Fills an empty value with rows, each of which follows its size. */
static void load_rows(blitzdb_value *document, struct bzd_cursor cursor) {
    struct bzd_value *value = &document->value;
    bzd_value_init(value, value->trees->home, &bzd_type_json);
    while (bzd_cursor_left(&cursor) > 0) {
        const size_t size = bzd_cursor_u8(&cursor), left = bzd_cursor_left(&cursor);
        const struct bzd_slice row = bzd_cursor_bytes(&cursor, size < left ? size : left);
        const struct bzd_edit put = {.kind = BZD_EDIT_PUT, .element = {.data = row.data, .size = row.size}};
        require(bzd_type_json.apply(value->trees, &put, NULL) == BLITZDB_OK);
    }
}

/** Applies the operation that a byte chooses. A request whose values do not suit its operation is refused. */
static void apply(blitzdb *handle, unsigned choice, unsigned operation) {
    static const char *const paths[] = {"$", "$.a", "$[*]", "$[-1]", "$.*.*", "$.a.b", "$.*[0,0]", "$.b[1:]"};
    static const char *const texts[] = {"2", "\"s\"", "{\"a\":{\"a\":null,\"b\":[]},\"b\":null}", "[1]"};
    const blitzdb_element value = {.data = texts[choice / 8 % 4], .size = strlen(texts[choice / 8 % 4])};
    blitzdb_json_request request = {sizeof request,
                                    operation,
                                    .path = paths[choice % 8],
                                    .path_size = strlen(paths[choice % 8]),
                                    .values = &value,
                                    .start = choice >> 6,
                                    .stop = 1};
    uint32_t sum;
    for (; request.count < 2; request.count++)
        require((operation < BLITZDB_JSON_SET ? blitzdb_json_read : blitzdb_json_update)(
                    handle, NULL, 0, &request, touch, &sum, NULL) != BLITZDB_NO_MEMORY);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static blitzdb *db;
    blitzdb_value *document;
    require(db != NULL || blitzdb_open(NULL, NULL, &db) == BLITZDB_OK);
    require(blitzdb_value_create(db, &document) == BLITZDB_OK);
    blitzdb *handle = blitzdb_value_handle(document);
    check_text(handle, bzd_slice_of(data, size));
    if (size > 2) {
        load_rows(document, bzd_cursor_over(bzd_slice_of(data + 2, size - 2)));
        apply(handle, data[0], BLITZDB_JSON_SET + data[1] % 13u);
        for (unsigned operation = 0; operation <= BLITZDB_JSON_MEMORY; operation++)
            apply(handle, data[0], operation);
        apply(handle, 0, BLITZDB_JSON_TEXTS);
    }
    blitzdb_value_destroy(document);
    return 0;
}
