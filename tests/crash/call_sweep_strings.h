/**
 * @file
 * @brief The calls on bitmaps, HyperLogLogs and other strings that call_sweep.c sweeps. The key "a" is a
 * text.
 */
#ifndef BLITZDB_TESTS_CALL_SWEEP_STRINGS_H
#define BLITZDB_TESTS_CALL_SWEEP_STRINGS_H

#include "call_sweep_collections.h"

static const blitzdb_key text_key = {"a", 1, 0}, absent_key = {"absent", 6, 0};

static blitzdb_status do_bitmap_set(struct probe *probe) {
    return blitzdb_bitmap_set(probe->db, "a", 1, 50000, 1, NULL, NULL);
}

static blitzdb_status do_bitmap_update_fields(struct probe *probe) {
    const blitzdb_bitfield fields[] = {{BLITZDB_BITFIELD_SET, .width = 8, .offset = 50000, .value = 1},
                                       {BLITZDB_BITFIELD_INCREMENT, .width = 8, .value = 1}};
    return blitzdb_bitmap_update_fields(probe->db, "a", 1, 2, fields, NULL, NULL);
}

static blitzdb_status do_bitmap_combine(struct probe *probe) {
    return blitzdb_bitmap_combine(probe->db, BLITZDB_BITMAP_NOT, 1, &text_key, &absent_key, NULL, NULL);
}

static blitzdb_status do_bitmap_reads(struct probe *probe) {
    blitzdb *db = probe->db;
    blitzdb_status status = blitzdb_bitmap_get(db, "a", 1, 0, &(int){0});
    status = status == BLITZDB_OK ? blitzdb_bitmap_count(db, "a", 1, NULL, &(uint64_t){0}) : status;
    status = status == BLITZDB_OK ? blitzdb_bitmap_find(db, "a", 1, 1, NULL, &(int64_t){0}) : status;
    return status == BLITZDB_OK ? blitzdb_bitmap_get_fields(db, "a", 1, 0, NULL, NULL) : status;
}

static blitzdb_status do_hyperloglog_add(struct probe *probe) {
    const blitzdb_hyperloglog_options dense = {sizeof dense, 1};
    const blitzdb_element element = {.data = "x", .size = 1};
    return blitzdb_hyperloglog_add(probe->db, "absent", 6, 1, &element, &dense, NULL);
}

static blitzdb_status do_hyperloglog_merge(struct probe *probe) {
    return blitzdb_hyperloglog_merge(probe->db, 1, &absent_key, &absent_key, NULL, NULL);
}

static blitzdb_status do_hyperloglog_of_nothing(struct probe *probe) {
    blitzdb *db = probe->db;
    const blitzdb_status absent = BLITZDB_NOT_FOUND;
    uint64_t count;
    blitzdb_status status = blitzdb_hyperloglog_count(db, "absent", 6, &count);
    status = status == absent ? blitzdb_hyperloglog_count_and_cache(db, "absent", 6, &count, NULL) : status;
    status = status == absent ? blitzdb_hyperloglog_inspect(db, "absent", 6, NULL, NULL, NULL) : status;
    status = status == absent ? blitzdb_hyperloglog_make_dense(db, "absent", 6, NULL) : status;
    status = status == absent ? blitzdb_hyperloglog_count_union(db, 1, &absent_key, NULL, &count) : status;
    return status == BLITZDB_OK ? blitzdb_hyperloglog_self_test(db) : status;
}

static blitzdb_status do_lcs(struct probe *probe) {
    blitzdb_lcs_result *result = NULL;
    blitzdb_status status = blitzdb_lcs(probe->db, "a", 1, "a", 1, NULL, NULL, &result);
    blitzdb_free(probe->db, result);
    return status;
}

static blitzdb_status do_increment_decimal(struct probe *probe) {
    return blitzdb_increment_decimal(probe->db, "absent", 6, "0.5", 3, NULL, NULL);
}

static blitzdb_status do_hash_increment_decimal(struct probe *probe) {
    return blitzdb_hash_increment_decimal(probe->db, "absent", 6, "f", 1, "0.5", 3, NULL, NULL);
}

static blitzdb_status do_del_if(struct probe *probe) {
    return blitzdb_del_if(probe->db, "a", 1, BLITZDB_IF_NOT_EQUAL, NULL, 0);
}

static blitzdb_status do_get_and_del(struct probe *probe) {
    return blitzdb_get_and_del(probe->db, "a", 1, NULL, NULL);
}

static blitzdb_status do_get_and_expire(struct probe *probe) {
    return blitzdb_get_and_expire(probe->db, "a", 1, 5000, BLITZDB_EXPIRE_FROM_NOW, NULL, NULL);
}

#endif
