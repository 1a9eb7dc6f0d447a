/**
 * @file
 * @brief The everyday calls of json.h, on a document without a key that is large enough to have runs.
 */
#ifndef BLITZDB_TESTS_CALL_SWEEP_JSON_H
#define BLITZDB_TESTS_CALL_SWEEP_JSON_H

#include <blitzdb/json.h>

#include "call_sweep_collections.h"

static int ignore_json(void *user, const blitzdb_json_value *value) {
    (void)user, (void)value;
    return 0;
}

static blitzdb_status use_document(blitzdb *handle) {
    static char text[10000];
    const blitzdb_json_request walk = {sizeof walk, BLITZDB_JSON_WALK, .path = "$.*", .path_size = 3};
    const blitzdb_json_request toggle = {sizeof toggle, BLITZDB_JSON_TOGGLE, .path = "$.*", .path_size = 3};
    const size_t size = (size_t)snprintf(text, sizeof text, "{\"b\":0,\"s\":\"%09000d\",\"b\":false}", 0);
    int64_t number = 0;
    blitzdb_status status = blitzdb_json_parse(text, size, NULL, NULL, NULL, NULL);
    status = status == BLITZDB_OK ? blitzdb_json_set(handle, NULL, 0, NULL, text, size, NULL) : status;
    status = status == BLITZDB_OK ? blitzdb_json_update(handle, NULL, 0, &toggle, NULL, NULL, NULL) : status;
    status =
        status == BLITZDB_OK ? blitzdb_json_read(handle, NULL, 0, &walk, ignore_json, NULL, NULL) : status;
    status = status == BLITZDB_OK ? blitzdb_json_get(handle, NULL, 0, NULL, text, sizeof text, NULL) : status;
    status = status == BLITZDB_OK ? blitzdb_json_get_string(handle, NULL, 0, "s", text, sizeof text, NULL)
                                  : status;
    status = status == BLITZDB_OK ? blitzdb_json_del(handle, NULL, 0, "s", NULL) : status;
    status = status == BLITZDB_OK ? blitzdb_json_get_number(handle, NULL, 0, "b", &number, NULL) : status;
    return status == BLITZDB_OK && number != 1 ? BLITZDB_CORRUPT : status;
}

static blitzdb_status do_json(struct probe *probe) {
    blitzdb_value *document = NULL;
    blitzdb_status status = blitzdb_value_create(probe->db, &document);
    status = status == BLITZDB_OK ? use_document(blitzdb_value_handle(document)) : status;
    blitzdb_value_destroy(document);
    return status;
}

#endif
