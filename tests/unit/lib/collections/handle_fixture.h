/**
 * @file
 * @brief The keys, arguments and results of the calls in handle_calls.h.
 */
#ifndef BLITZDB_TESTS_HANDLE_FIXTURE_H
#define BLITZDB_TESTS_HANDLE_FIXTURE_H

#include <blitzdb/aggregate.h>
#include <blitzdb/json.h>

#include "collection_fixture.h"

#define KEY(text) (&(blitzdb_key){T(text), 0})
#define BYTES(text) (&(blitzdb_bytes){T(text)})
#define ELEMENT(text) (&(blitzdb_element){.data = (text), .size = strlen(text)})
#define OPTIONS(type, ...) (&(blitzdb_##type){.struct_size = sizeof(blitzdb_##type), __VA_ARGS__})

static const blitzdb_key keys[] = {{"text", 4, 0},   {"number", 6, 0}, {"large", 5, 0}, {"large", 5, 1},
                                   {"hash", 4, 0},   {"set", 3, 0},    {"list", 4, 0},  {"long list", 9, 0},
                                   {"sorted", 6, 0}, {"stream", 6, 0}, {"new", 3, 0},   {"sketch", 6, 0},
                                   {"json", 4, 0}};
enum { KEY_COUNT = sizeof keys / sizeof keys[0] };

static struct {
    char text[64];
    size_t size, sizes[3];
    blitzdb_status statuses[3];
    uint32_t type, packed[2];
    int flag;
    int64_t number;
    uint64_t count;
    double real;
    blitzdb_outcome outcome;
    blitzdb_stream_info stream;
    blitzdb_stream_outcome stream_outcome;
    blitzdb_geo_point point;
    blitzdb_bitfield_result fields[2];
} out;

static char large[5000]; /* so large that it is patched in place, and that a copy shares it */
static void *allocated, *payload;
static size_t payload_size;
static blitzdb_rdb_value serialized;
static blitzdb_cancel_token *token;
static blitzdb_lcs_result *subsequence;
static blitzdb_pinned *pinned;
static const void *pinned_value;
static blitzdb_value *frozen, *keyless;
static blitzdb_key_info info = {.struct_size = sizeof info};
static const void *const names[] = {"text", "list", "new"};
static const size_t name_sizes[] = {4, 4, 3}, buffer_sizes[] = {16, 16, 16};
static void *const buffers[] = {out.text, out.text + 16, out.text + 32};
static const blitzdb_bitfield distant_fields[] = {
    {.operation = BLITZDB_BITFIELD_INCREMENT, .width = 8, .value = 1},
    {.operation = BLITZDB_BITFIELD_INCREMENT, .width = 8, .offset = 32000, .value = 1}};
static const blitzdb_stream_id first_id = {1, 1};
static const blitzdb_stream_reader reader = {"g", 1, "c", 1};
static const blitzdb_stream_group group = {.name = "g", .name_size = 1};
static const blitzdb_geo_query nearby = {
    .struct_size = sizeof nearby, .member = "a", .member_size = 1, .radius = 1000};
static const blitzdb_set_options if_equal = {
    .struct_size = sizeof if_equal, .condition = BLITZDB_IF_EQUAL, .expected = "hello", .expected_size = 5};
static const blitzdb_set_options with_old_value = {
    .struct_size = sizeof with_old_value, .old_value_out = &allocated, .old_size_out = &out.size};

/* Each of these moves a result to `out` or `seen`, and releases it. */

static blitzdb_status keep_allocated(blitzdb_status status) {
    if (allocated != NULL)
        out.count = blitzdb_crc32c(0, allocated, out.size);
    blitzdb_free(db, allocated);
    allocated = NULL;
    return status;
}

static blitzdb_status keep_pinned(blitzdb_status status) {
    if (status == BLITZDB_OK) {
        out.count = blitzdb_crc32c(0, pinned_value, out.size);
        blitzdb_unpin(pinned);
    }
    return status;
}

static blitzdb_status keep_frozen(blitzdb_status status) {
    if (status == BLITZDB_OK) {
        out.count = length(blitzdb_value_handle(frozen), "");
        blitzdb_value_destroy(frozen);
    }
    return status;
}

static blitzdb_status keep_token(blitzdb_status status) {
    if (status == BLITZDB_OK)
        blitzdb_cancel_token_destroy(token);
    return status;
}

static blitzdb_status keep_subsequence(blitzdb_status status) {
    if (status == BLITZDB_OK) {
        out.size = subsequence->size;
        blitzdb_free(db, subsequence);
    }
    return status;
}

static int keep_index(void *kept, uint64_t index) {
    *(uint64_t *)kept = index;
    return 0;
}

static blitzdb_status keep_info(blitzdb_status status) {
    out.count = status == BLITZDB_OK ? info.value_size + info.memory_bytes : 0;
    return status;
}

static void note_view(void *user, const blitzdb_view_entry *entry) {
    note(user, &(blitzdb_element){"", 0, entry->value, entry->value_size, entry->type, 0});
    out.number += entry->expire_at_ms;
}

static int note_json(void *user, const blitzdb_json_value *value) {
    return note(user, &(blitzdb_element){"", 0, value->data, value->size, (double)value->result, 0});
}

static int accept_value(void *user, const blitzdb_view_entry *entry) {
    note_view(user, entry);
    return 1;
}

static blitzdb_status note_source(void *user, size_t count, blitzdb *const sources[], blitzdb *result) {
    (void)result;
    return blitzdb_collection_range(sources[count - 1], T(""), ANY, NULL, note, user, NULL);
}

static int drop_changes(void *user, const void *bytes, size_t size) {
    (void)user, (void)bytes, (void)size;
    return 0;
}

/** Makes all keys but "new" and the one in keyspace 1, through any handle. */
static void seed(blitzdb *h) {
    OK(blitzdb_set_with(h, T("text"), T("hello"), OPTIONS(set_options, .ttl_ms = 9000)));
    OK(set_text(h, "number", "10"));
    OK(blitzdb_set(h, T("large"), memset(large, 'x', sizeof large), sizeof large));
    OK(blitzdb_hyperloglog_add(h, T("sketch"), 1, ELEMENT("a"), NULL, NULL));
    OK(add(h, "hash", HASH, "a=1", 0));
    OK(add(h, "set", SET, "a", 0));
    OK(add(h, "list", LIST, "a b c", 0));
    OK(add(h, "sorted", SORTED, "a:1 b:2", 0));
    const blitzdb_status status =
        blitzdb_json_set(h, T("json"), NULL, T("{\"n\":1,\"s\":\"a\",\"b\":true}"), NULL);
    cr_assert(status == BLITZDB_OK || status == BLITZDB_FORMAT_LIMIT); /* Older formats have no documents. */
    for (int i = 0; i < 5; i++)
        OK(blitzdb_list_push(h, T("long list"), BLITZDB_LIST_TAIL, large, 3500));
    for (uint64_t i = 1; i <= 2; i++)
        OK(blitzdb_stream_add(h, T("stream"), 1, ELEMENT("a"),
                              OPTIONS(stream_options, .flags = BLITZDB_STREAM_GIVEN_ID, .id = {i, 1}), NULL));
    OK(blitzdb_stream_create_group(h, T("stream"), &group, 0));
    OK(blitzdb_stream_deliver(h, T("stream"), &reader, OPTIONS(stream_delivery, .limit = 1), NULL, NULL,
                              NULL));
}

#endif
