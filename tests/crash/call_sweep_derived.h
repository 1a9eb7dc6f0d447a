/**
 * @file
 * @brief The calls that compute with collections or combine several steps. call_sweep.c sweeps them in a
 * database that has collections.
 */
#ifndef BLITZDB_TESTS_CALL_SWEEP_DERIVED_H
#define BLITZDB_TESTS_CALL_SWEEP_DERIVED_H

#include "call_sweep_collections.h"

static const blitzdb_geo_query whole_earth = {sizeof whole_earth, .radius = 1e8, .limit = 3};

static blitzdb_status do_geo_add(struct probe *probe) {
    static const blitzdb_geo_member members[40] = {{"place", 5, .point = {13, 38}}};
    return blitzdb_geo_add(probe->db, "z0", 2, 40, members, 0, NULL);
}

static blitzdb_status do_geo_reads(struct probe *probe) {
    const blitzdb_element name = {.data = "1", .size = 1};
    blitzdb *db = probe->db;
    blitzdb_geo_point point;
    char text[BLITZDB_GEO_HASH_SIZE];
    double distance_m;
    uint64_t count = 0;
    blitzdb_status status = blitzdb_geo_positions(db, "z0", 2, 1, &name, &point);
    status = status == BLITZDB_OK ? blitzdb_geo_hash(&point, text) : status;
    status = status == BLITZDB_OK ? blitzdb_geo_distance(db, "z0", 2, "1", 1, "2", 1, &distance_m) : status;
    status = status == BLITZDB_OK ? blitzdb_geo_estimate(db, "z0", 2, &whole_earth, &count) : status;
    status =
        status == BLITZDB_OK ? blitzdb_geo_search(db, "z0", 2, &whole_earth, NULL, NULL, &count) : status;
    return status == BLITZDB_OK && count != 3 ? BLITZDB_CORRUPT : status;
}

static blitzdb_status do_geo_store(struct probe *probe) {
    static const blitzdb_key keys[] = {{"z0", 2, 0}, {"z1", 2, 0}};
    return blitzdb_geo_store(probe->db, &keys[0], &keys[1], &whole_earth, NULL);
}

static blitzdb_status do_sort(struct probe *probe) {
    const blitzdb_sort_options options = {sizeof options, .flags = BLITZDB_SORT_ALPHA, .by = "h*->1",
                                          .by_size = 5};
    unsigned seen = 0;
    blitzdb_status status = blitzdb_sort(probe->db, "s0", 2, &options, count_element, &seen, NULL);
    return status == BLITZDB_OK && seen != 4 ? BLITZDB_CORRUPT : status;
}

static blitzdb_status do_sort_and_store(struct probe *probe) {
    const blitzdb_sort_options options = {sizeof options, .target = &(blitzdb_key){"l1", 2, 0}};
    return blitzdb_sort(probe->db, "z0", 2, &options, NULL, NULL, NULL);
}

static blitzdb_status copy_by_payload(blitzdb *db, const char *from, const char *to) {
    const blitzdb_restore_options options = {sizeof options, .replace = 1};
    void *payload = NULL;
    size_t size = 0;
    blitzdb_status status = blitzdb_dump(db, from, strlen(from), NULL, &payload, &size, NULL);
    if (status == BLITZDB_OK)
        status = blitzdb_restore(db, to, strlen(to), payload, size, &options, NULL);
    blitzdb_free(db, payload);
    return status;
}

/** The keys are so small that one piece holds them. */
static blitzdb_status copy_by_piece(blitzdb *db, const char *from, const char *to) {
    blitzdb_piece_reader *reader = NULL;
    const void *piece;
    size_t size;
    int64_t expire_at_ms;
    blitzdb_status status = blitzdb_piece_reader_create(db, from, strlen(from), 65536, &reader);
    if (status == BLITZDB_OK)
        status = blitzdb_piece_reader_begin(reader, &expire_at_ms);
    if (status == BLITZDB_OK)
        status = blitzdb_piece_reader_next(reader, &piece, &size);
    if (status == BLITZDB_OK)
        status = blitzdb_piece_apply(db, to, strlen(to), piece, size);
    blitzdb_piece_reader_destroy(reader);
    return status;
}

static blitzdb_status do_piece_of_hash(struct probe *probe) {
    return copy_by_piece(probe->db, "h0", "h1");
}

static blitzdb_status do_piece_of_string(struct probe *probe) {
    return copy_by_piece(probe->db, "a", "new");
}

static blitzdb_status do_restore_hash(struct probe *probe) {
    return copy_by_payload(probe->db, "h0", "h1");
}

static blitzdb_status do_restore_string(struct probe *probe) {
    return copy_by_payload(probe->db, "a", "new");
}

static blitzdb_status do_restore_stream(struct probe *probe) {
    return copy_by_payload(probe->db, "x0", "x1");
}

/** The payload that it encodes is large enough to grow, and the list that it decodes is compressed. */
static int discard_rdb(void *user, const void *data, size_t size) {
    (void)user, (void)data, (void)size;
    return 0;
}

static blitzdb_status do_rdb(struct probe *probe) {
    static const char long_text[1000];
    static const char list[] = "\1\xc3\5\x0a\0a\xe0\0\0";
    const blitzdb_element element = {.data = long_text, .size = sizeof long_text};
    const blitzdb_env *env = &probe->db->core->env;
    blitzdb_rdb_value value = {list, sizeof list - 1, 1, BLITZDB_RDB_REDIS_5};
    blitzdb_value *loaded = NULL;
    void *payload = NULL;
    size_t size = 0;
    blitzdb_status status = blitzdb_rdb_decode(env, &value, NULL, NULL, &size);
    status = status == BLITZDB_OK ? blitzdb_rdb_load(probe->db, &value, &loaded) : status;
    const blitzdb_rdb_key key = {.type = BLITZDB_TYPE_LIST, .collection = blitzdb_value_handle(loaded)};
    if (status == BLITZDB_OK)
        status = blitzdb_rdb_write(&key, value.version, discard_rdb, NULL, &(blitzdb_rdb_outcome){0});
    if (status == BLITZDB_OK)
        status = blitzdb_rdb_encode(env, blitzdb_rdb_type(1, value.version), 1, &element, 0, &payload, &size);
    status = status == BLITZDB_OK ? blitzdb_rdb_verify(payload, size, &value) : status;
    const bool is_right = status != BLITZDB_OK || blitzdb_rdb_crc(0, payload, size) == 0;
    blitzdb_free(probe->db, payload);
    blitzdb_value_destroy(loaded);
    return is_right ? status : BLITZDB_CORRUPT;
}

static blitzdb_status do_del_many(struct probe *probe) {
    static const blitzdb_key keys[] = {{"a", 1, 0}, {"l0", 2, 0}, {"absent", 6, 0}};
    return blitzdb_del_many(probe->db, 3, keys, NULL, NULL);
}

static blitzdb_status do_set_many(struct probe *probe) {
    static const blitzdb_key keys[] = {{"a", 1, 0}, {"l0", 2, 0}, {"absent", 6, 0}};
    static const char large[20000];
    static const blitzdb_element values[] = {
        {.data = "1", .size = 1}, {.data = large, .size = sizeof large}, {0}};
    return blitzdb_set_many(probe->db, 3, keys, values, NULL);
}

static int accept_any(void *user, const blitzdb_view_entry *entry) {
    (void)user;
    (void)entry;
    return 1;
}

static blitzdb_status do_set_when(struct probe *probe) {
    return blitzdb_set_when(probe->db, "a", 1, "a longer value", 14, NULL, accept_any, NULL);
}

static blitzdb_status do_del_when(struct probe *probe) {
    return blitzdb_del_when(probe->db, "a", 1, accept_any, NULL);
}

static int count_index(void *count, uint64_t index) {
    *(unsigned *)count += index < 4;
    return 0;
}

static blitzdb_status do_store_range(struct probe *probe) {
    static const blitzdb_key keys[] = {{"z0", 2, 0}, {"z1", 2, 0}};
    unsigned seen = 0;
    if (blitzdb_list_find(probe->db, "l0", 2, "1", 1, 1, 0, count_index, &seen) != BLITZDB_OK || seen != 1)
        return BLITZDB_CORRUPT;
    return blitzdb_sorted_set_store_range(probe->db, &keys[0], &keys[1], NULL, NULL);
}

static const blitzdb_element two_fields[] = {{"1", 1, "a longer value", 14, 0, 0}, {"2", 1, "", 0, 0, 0}};

static blitzdb_status do_hash_set_and_expire(struct probe *probe) {
    return blitzdb_hash_set_and_expire(probe->db, "h0", 2, 2, two_fields, 0, MEM_ENV_START_MS + 90000, 0,
                                       NULL);
}

static blitzdb_status do_hash_get_and_expire(struct probe *probe) {
    return blitzdb_hash_get_and_expire(probe->db, "h0", 2, 2, two_fields, MEM_ENV_START_MS + 90000, 0, NULL,
                                       NULL, NULL);
}

static blitzdb_status do_hash_get_and_del(struct probe *probe) {
    return blitzdb_hash_get_and_del(probe->db, "h0", 2, 2, two_fields, NULL, NULL, NULL);
}

static void sweep_derived(void (*sweep)(const struct world *, const struct call *)) {
    static blitzdb_status (*const runs[])(struct probe *) = {do_geo_add,
                                                             do_geo_reads,
                                                             do_geo_store,
                                                             do_sort,
                                                             do_sort_and_store,
                                                             do_restore_hash,
                                                             do_restore_string,
                                                             do_rdb,
                                                             do_del_many,
                                                             do_store_range,
                                                             do_hash_set_and_expire,
                                                             do_hash_get_and_expire,
                                                             do_hash_get_and_del,
                                                             do_set_many,
                                                             do_set_when,
                                                             do_del_when,
                                                             do_piece_of_hash,
                                                             do_piece_of_string};
    swept = (struct operation){0};
    for (unsigned i = 0; i < sizeof runs / sizeof *runs; i++)
        sweep_in_turn(runs[i], 100 + i, sweep);
    swept = operation_queue(OPERATION_BATCH);
    sweep_in_turn(do_restore_stream, 200, sweep);
}

#endif
