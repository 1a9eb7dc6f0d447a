/**
 * @file
 * @brief The calls on packed keys and values that call_sweep.c sweeps.
 */
#ifndef BLITZDB_TESTS_CALL_SWEEP_PACKED_H
#define BLITZDB_TESTS_CALL_SWEEP_PACKED_H

#include <blitzdb/json.h>
#include <blitzdb/packed.h>
#include <blitzdb/stemmer.h>

#include "sweep.h"

/** A hundred keys of one byte each, packed. */
struct packed_keys {
    char bytes[100];
    uint32_t sizes[100];
};

static struct packed_keys packed_keys(void) {
    struct packed_keys keys;
    for (unsigned i = 0; i < 100; i++) {
        keys.bytes[i] = (char)('A' + i);
        keys.sizes[i] = 1;
    }
    return keys;
}

/** Sets keys and deletes half of them; what could not be added left no trace in the batch. */
static blitzdb_status add_packed(struct probe *probe, blitzdb_batch *batch) {
    struct packed_keys keys = packed_keys();
    blitzdb_status status;
    do
        status = blitzdb_batch_set_packed(batch, 100, keys.bytes, keys.sizes, keys.bytes, keys.sizes, NULL);
    while (again(probe, status));
    if (blitzdb_batch_count(batch) != (status == BLITZDB_OK ? 100 : 0))
        return BLITZDB_CORRUPT;
    if (status == BLITZDB_OK)
        do
            status = blitzdb_batch_del_packed(batch, 50, keys.bytes, keys.sizes);
        while (again(probe, status));
    return status;
}

/** Calls the functions for bindings that are passed to the library as callbacks. */
static blitzdb_status do_callbacks(struct probe *probe) {
    blitzdb_packed_elements packed = {.db = probe->db};
    char stem[8];
    if (blitzdb_stemmer_stem(NULL, "english", "a", 1, stem, &(size_t){sizeof stem}) != BLITZDB_UNSUPPORTED)
        return BLITZDB_CORRUPT;
    const blitzdb_status status =
        blitzdb_pack_json_value(&packed, &(blitzdb_json_value){BLITZDB_JSON_STRING, .data = "a", .size = 1});
    blitzdb_free(probe->db, packed.data);
    return status;
}

static blitzdb_status do_batch_packed(struct probe *probe) {
    blitzdb_batch *batch = NULL;
    blitzdb_status status = blitzdb_batch_create(probe->db, &batch);
    if (status != BLITZDB_OK)
        return status;
    status = add_packed(probe, batch);
    if (status == BLITZDB_OK)
        do
            status = blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, NULL);
        while (again(probe, status));
    blitzdb_batch_destroy(batch);
    return status;
}

/** Reads the same key a hundred times, and runs a scan, which needs no memory. */
static blitzdb_status do_read_packed(struct probe *probe) {
    struct packed_keys keys = packed_keys();
    memset(keys.bytes, 'a', sizeof keys.bytes);
    uint64_t buffer[512];
    uint32_t sizes[100] = {0};
    uint64_t cursor = 0;
    size_t size = 0;
    expect(probe, blitzdb_scan_packed(probe->db, &cursor, NULL, buffer, sizeof buffer, &size), "scan packed");
    if (cursor != 0 || size < 100)
        return BLITZDB_CORRUPT;
    size = 0;
    blitzdb_status status;
    do
        status =
            blitzdb_mget_packed(probe->db, 100, keys.bytes, keys.sizes, buffer, sizeof buffer, sizes, &size);
    while (again(probe, status));
    bool is_right = status == BLITZDB_OK ? size == 500 && sizes[99] == 5 : size == 0;
    return is_right ? status : BLITZDB_CORRUPT;
}

static void ignore_key(void *user, const blitzdb_scan_entry *entry) {
    (void)user, (void)entry;
}

/** Compresses what can be compressed, which may fail silently, and scans the keys. */
static blitzdb_status do_compression(struct probe *probe) {
    blitzdb_compression_info info = BLITZDB_COMPRESSION_INFO_INIT;
    const blitzdb_codec *codec;
    uint64_t cursor = 0;
    uint32_t next_ms;
    expect(probe, blitzdb_codec_find("lz4", &codec, NULL), "find a codec");
    expect(probe, blitzdb_set_codec(probe->db, codec), "set the codec");
    expect(probe, blitzdb_pump(probe->db, &next_ms), "compress");
    expect(probe, blitzdb_compression_stats(probe->db, &info), "read the statistics");
    return blitzdb_scan_keys(probe->db, &cursor, NULL, 0, 1000, ignore_key, NULL);
}

#endif
