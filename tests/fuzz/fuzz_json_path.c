/*
 * Any path is refused with a position, or is evaluated within its budget. Every match is then the child that
 * its parent has under its name or index. The input is also tried as a regular expression.
 */
#include <stdlib.h>

#include "json/path_match.h"
#include "json/path_regex.h"
#include "json/text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char document[] = "{\"a\":{\"a\":[1,2.5,\"ab\",null,true,{\"b\":\"(a|b)+\"}],\"\":[[],{}]},"
                               "\"b\":[[0,1],[0,1],18446744073709551615],\"c\":\"gr\\u00f6\\u00dfe\"}";

static void require(int holds) {
    if (!holds)
        abort();
}

static blitzdb_status check_match(void *count, const struct bzd_json_match *match) {
    const struct bzd_json_match *parent = match->parent;
    struct bzd_json_node child;
    if (parent != NULL) {
        bool is_there = parent->value.kind == BLITZDB_JSON_ARRAY
                            ? bzd_json_element(&parent->value, match->index, &child)
                            : bzd_json_member(&parent->value, match->name, &child);
        require(is_there == !match->is_missing);
        require(!is_there || child.data == match->value.data);
    }
    *(size_t *)count += !match->is_missing;
    return BLITZDB_OK;
}

static void evaluate(const struct bzd_json_path *path) {
    struct bzd_buffer packed;
    struct bzd_json_node root, first;
    unsigned depth;
    size_t count = 0;
    bzd_buffer_init(&packed, blitzdb_env_default());
    require(bzd_json_pack(bzd_slice_of(document, sizeof document - 1), &packed, &depth, NULL) == BLITZDB_OK);
    bzd_json_of_packed(bzd_slice_of(packed.data, packed.size), &root);
    blitzdb_status status = bzd_json_path_evaluate(path, &root, BZD_JSON_PATH_MISSING, check_match, &count);
    require(status == BLITZDB_OK || status == BLITZDB_TOO_LARGE);
    require(!path->is_definite || (status == BLITZDB_OK && count <= 1));
    require((bzd_json_path_first(path, &root, &first) == BLITZDB_OK) == (count > 0));
    bzd_buffer_deinit(&packed);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const struct bzd_slice text = bzd_slice_of(data, size);
    struct bzd_json_path path;
    blitzdb_json_error error;
    if (bzd_json_path_init(&path, blitzdb_env_default(), text, &error) == BLITZDB_OK)
        evaluate(&path);
    else
        require(error.problem == BLITZDB_JSON_BAD_PATH && error.offset <= size && error.message != NULL);
    bzd_json_path_deinit(&path);
    int64_t work = 10000;
    (void)bzd_json_regex_search(text, text, &work);
    return 0;
}
