/**
 * @file
 * @brief The calls on collections that call_sweep.c sweeps, and the data that they work on.
 *
 * Part of call_sweep.c, kept apart for its length.
 */
#ifndef BLITZDB_TESTS_CALL_SWEEP_COLLECTIONS_H
#define BLITZDB_TESTS_CALL_SWEEP_COLLECTIONS_H

#include <blitzdb/alias.h>
#include <blitzdb/packed.h>

#include "counted_blocks.h"
#include "sweep.h"
#include "write/core.h"

static struct operation swept; /**< by do_operation() */

/**
 * Adds a stream, a document, or one collection of each type with the elements 0 to 3. The collection of the
 * swept operation is large if its elements are.
 */
static void add_collections(struct probe *probe) {
    struct operation small = swept.steps[0].type == BLITZDB_TYPE_STREAM ? operation_queue(OPERATION_BATCH)
                             : swept.steps[0].type == BLITZDB_TYPE_JSON
                                 ? operation_document(OPERATION_BATCH)
                                 : operation_each_type(OPERATION_BATCH, STEP_ADD, 0, 4);
    expect(probe, operation_run(probe->db, &small), "add");
    if (swept.steps[0].first >= OPERATION_LONG) {
        struct operation large = operation_large(STEP_ADD, swept.steps[0].type);
        expect(probe, operation_run(probe->db, &large), "add");
    }
}

/** Checks for leaked pages before closing, because closing frees whole arenas and would hide them. */
static void check_pages(struct probe *probe) {
    struct bzd_heap *heap = &probe->db->core->store.heap;
    for (unsigned i = 0; i < 2 * OPERATION_ALL_TYPES; i++) {
        blitzdb_status status = blitzdb_del(probe->db, (char[]){"hszlxj"[i / 2], "01"[i % 2]}, 2);
        expect(probe, status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status, "del");
    }
    bzd_heap_collect_bytes(heap, UINT64_MAX);
    bzd_heap_free_spares(heap, false);
    for (unsigned i = 0; i < BZD_HEAP_ARENAS; i++)
        if (atomic_load(&heap->arenas[i].used_bytes) != 0)
            violation(probe, "a page leaks", BLITZDB_OK);
}

static blitzdb_status do_operation(struct probe *probe) {
    swept.pauses = probe->manner != FOR_GOOD; /* after a pause the end may wait for memory */
    return operation_run(probe->db, &swept);
}

static int count_element(void *count, const blitzdb_element *element) {
    *(unsigned *)count += element != NULL;
    return 0;
}

static blitzdb_status copy_last(void *user, size_t count, blitzdb *const sources[], blitzdb *result) {
    char element;
    (void)user;
    blitzdb_status status = blitzdb_list_get(sources[count - 1], NULL, 0, -1, &element, 1, NULL);
    return status == BLITZDB_OK ? blitzdb_set_add(result, NULL, 0, &element, 1) : status;
}

/** Visits 1 + 4 + 2 elements. */
static blitzdb_status read_elements(blitzdb *db, unsigned *seen) {
    const blitzdb_element name = {.data = "1", .size = 1};
    blitzdb_value *value = NULL;
    uint64_t cursor = 0, number;
    double score;
    char text;
    blitzdb_status status = blitzdb_hash_get(db, "h0", 2, "1", 1, &text, 1, NULL);
    status = status == BLITZDB_OK ? blitzdb_set_contains(db, "s0", 2, "1", 1) : status;
    status = status == BLITZDB_OK ? blitzdb_sorted_set_score(db, "z0", 2, "1", 1, &score) : status;
    status = status == BLITZDB_OK ? blitzdb_sorted_set_rank(db, "z0", 2, "1", 1, 0, &number, NULL) : status;
    status = status == BLITZDB_OK ? blitzdb_collection_length(db, "l0", 2, 0, &number) : status;
    status = status == BLITZDB_OK ? blitzdb_collection_prefetch(db, "h0", 2, 1, &name, NULL) : status;
    if (status == BLITZDB_OK)
        status = blitzdb_collection_find(db, "h0", 2, 0, 1, &name, count_element, seen);
    if (status == BLITZDB_OK)
        status = blitzdb_collection_walk(db, "z0", 2, 0, &cursor, 10, count_element, seen);
    if (status == BLITZDB_OK)
        status = blitzdb_collection_sample(db, "s0", 2, 0, 2, count_element, seen, NULL);
    status = status == BLITZDB_OK ? blitzdb_value_freeze(db, "l0", 2, 0, &value) : status;
    blitzdb_value_destroy(value);
    return status == BLITZDB_OK && *seen != 7 ? BLITZDB_CORRUPT : status;
}

static blitzdb_status read_packed_elements(blitzdb *db, bool is_stream) {
    blitzdb_packed_elements packed = {.db = db};
    blitzdb_status status =
        is_stream ? blitzdb_stream_range(db, "x0", 2, NULL, blitzdb_pack_stream_entry, &packed, NULL)
                  : blitzdb_collection_range(db, "h0", 2, 0, NULL, blitzdb_pack_element, &packed, NULL);
    blitzdb_stream_cursor cursor = {"x0", 2, .start = BLITZDB_STREAM_START_AFTER};
    if (status == BLITZDB_OK && is_stream)
        status = blitzdb_stream_read(db, 1, &cursor, NULL, NULL, blitzdb_pack_stream_read, &packed);
    if (status == BLITZDB_OK)
        status = blitzdb_pack_geo_member(&packed, &(blitzdb_geo_member){.data = "m", .size = 1});
    status = status == BLITZDB_OK ? blitzdb_pack_list_index(&packed, 1) : status;
    status = status == BLITZDB_OK ? blitzdb_pack_stream_group(&packed, &(blitzdb_stream_group){0}) : status;
    status =
        status == BLITZDB_OK ? blitzdb_pack_stream_consumer(&packed, &(blitzdb_stream_consumer){0}) : status;
    status =
        status == BLITZDB_OK ? blitzdb_pack_stream_pending(&packed, &(blitzdb_stream_pending){0}) : status;
    blitzdb_free(db, packed.data);
    return status == BLITZDB_OK ? packed.status : status;
}

static blitzdb_status move_and_combine_in_batch(blitzdb *db) {
    static const blitzdb_key keys[] = {{"s0", 2, 0}, {"z0", 2, 0}};
    const blitzdb_combine_options options = {
        .struct_size = sizeof options, .type = BLITZDB_TYPE_SORTED_SET, .target = &keys[1]};
    blitzdb_batch *batch = NULL;
    blitzdb_status status = blitzdb_batch_create(db, &batch);
    status = status == BLITZDB_OK ? blitzdb_batch_handle(batch, &db) : status;
    status = status == BLITZDB_OK ? blitzdb_set_move(db, "s0", 2, "s1", 2, "1", 1, NULL) : status;
    status = status == BLITZDB_OK ? blitzdb_set_move(db, "s0", 2, "s1", 2, "2", 1, NULL) : status;
    status = status == BLITZDB_OK ? blitzdb_combine(db, 2, keys, &options, NULL, NULL, NULL) : status;
    status = status == BLITZDB_OK ? blitzdb_batch_commit(batch, 0, NULL) : status;
    blitzdb_batch_destroy(batch);
    return status;
}

/** Commits even if the move has failed, in which case the move must have staged nothing. */
static blitzdb_status move_in_txn(blitzdb *db) {
    static const blitzdb_key keys[] = {{"l0", 2, 0}, {"l1", 2, 0}};
    blitzdb_txn *txn;
    blitzdb_status status = blitzdb_txn_begin(db, keys, 2, &txn);
    if (status != BLITZDB_OK)
        return status;
    status = blitzdb_txn_handle(txn, 0, &db);
    status = status == BLITZDB_OK ? blitzdb_list_move(db, "l0", 2, 0, "l1", 2, 0, NULL, NULL, NULL) : status;
    blitzdb_status committed = blitzdb_txn_commit(txn, 0);
    return status == BLITZDB_OK ? committed : status;
}

static blitzdb_status attach(blitzdb *db) {
    void *copy = NULL;
    size_t size = 0;
    blitzdb_status status = blitzdb_attachment_set(db, "name", "value", 5);
    status = status == BLITZDB_OK ? blitzdb_attachment_get(db, "name", &copy, &size) : status;
    blitzdb_free(db, copy);
    copy = NULL;
    status = status == BLITZDB_OK ? blitzdb_attachment_set_tail(db, "name", size - 1, "ation", 5) : status;
    status = status == BLITZDB_OK ? blitzdb_attachment_get_tail(db, "name", 4, &copy, &size) : status;
    blitzdb_free(db, copy);
    return status == BLITZDB_OK && size != 5 ? BLITZDB_CORRUPT : status;
}

static int apply_changes(void *copy, const void *bytes, size_t size) {
    return blitzdb_changes_apply(copy, bytes, size);
}

/** This fails the allocations of the primary. test_db_changes.c fails those of a replica. */
static blitzdb_status make_replica(blitzdb *db) {
    const blitzdb_options options = {
        .struct_size = sizeof options, .flags = BLITZDB_OPEN_REPLICA, .shard_count = 1};
    blitzdb *copy = NULL;
    uint64_t position = 0;
    blitzdb_status status = blitzdb_open(NULL, &options, &copy);
    status = status == BLITZDB_OK ? blitzdb_changes_snapshot(db, apply_changes, copy, &position) : status;
    status = status == BLITZDB_OK ? blitzdb_changes_read(db, &position, 0, apply_changes, copy) : status;
    if (status == BLITZDB_OK)
        status = blitzdb_changes_position(copy) == position ? blitzdb_replica_promote(copy) : BLITZDB_CORRUPT;
    blitzdb_status closed = blitzdb_close(copy);
    return status == BLITZDB_OK || (status == BLITZDB_UNSUPPORTED && blitzdb_log_position(db) == 0) ? closed
                                                                                                    : status;
}

/** This database is not in consensus mode. test_db_consensus.c fails the allocations of one that is. */
static bool refuses_consensus(blitzdb *db) {
    uint8_t byte;
    size_t size;
    uint64_t position;
    return blitzdb_consensus_key_position(db, "k", 1) == blitzdb_log_position(db) &&
           blitzdb_consensus_lead(db) != BLITZDB_OK && blitzdb_consensus_follow(db) != BLITZDB_OK &&
           blitzdb_consensus_clear(db) != BLITZDB_OK && blitzdb_consensus_commit(db, 0) != BLITZDB_OK &&
           blitzdb_consensus_propose(db, &byte, 1, &size, &position) != BLITZDB_OK &&
           blitzdb_consensus_snapshot(db, apply_changes, NULL, &position, &position) != BLITZDB_OK;
}

static blitzdb_status add_beyond_limit(blitzdb *db) {
    const blitzdb_section_options options = {.struct_size = sizeof options, .whole = 1};
    blitzdb_section *section;
    blitzdb_status status = blitzdb_section_begin(db, &options, &section);
    if (status != BLITZDB_OK)
        return status;
    blitzdb_section_lift_limit(section);
    (void)blitzdb_section_overhead(section);
    (void)blitzdb_section_time(section);
    (void)blitzdb_section_has_waiters(section);
    blitzdb_section_allow_pauses(section, 1);
    status = blitzdb_section_log_ahead(section) == BLITZDB_INVALID ? blitzdb_section_handle(section, 0, &db)
                                                                   : BLITZDB_CORRUPT;
    status = status == BLITZDB_OK ? blitzdb_set_add(db, "s1", 2, "1", 1) : status;
    blitzdb_status ended = blitzdb_section_end(section, 0);
    return status == BLITZDB_OK ? ended : status;
}

static void count_alias(void *count, unsigned keyspace, const char *alias, const char *index) {
    *(unsigned *)count += keyspace == 0 && strcmp(alias, "alias") == 0 && strcmp(index, "i") == 0;
}

static blitzdb_status use_alias(blitzdb *db) {
    const blitzdb_query query = {sizeof query, .index = "alias"};
    unsigned count = 0;
    blitzdb_status status = blitzdb_alias_set(db, "alias", "i", BLITZDB_INDEX_REPLACE);
    status = status == BLITZDB_OK ? blitzdb_query_execute(db, &query, NULL, NULL) : status;
    status = status == BLITZDB_OK ? blitzdb_alias_list(db, count_alias, &count) : status;
    return status == BLITZDB_OK && count != 1 ? BLITZDB_CORRUPT : status;
}

static blitzdb_status use_index(blitzdb *db) {
    const blitzdb_field field = {"1", BLITZDB_FIELD_WORD, .flags = BLITZDB_FIELD_UNIQUE};
    const blitzdb_index index = {
        sizeof index, "i", BLITZDB_TYPE_HASH, BLITZDB_INDEX_REPLACE, .fields = &field, .field_count = 1};
    const blitzdb_filter filter = {BLITZDB_TEST_RANGE, .field = "1"};
    const blitzdb_column column = {"1", BLITZDB_COLUMN_GROUP, -1};
    uint64_t groups = 0;
    blitzdb_packed_elements packed = {.db = db};
    const blitzdb_query query = {sizeof query, "i", &filter, &column, 1, .total_out = &groups};
    const blitzdb_query tags = {sizeof tags, "i", NULL, &(blitzdb_column){"1", BLITZDB_COLUMN_TAG, 0},
                                .column_count = 1};
    const blitzdb_query none = {sizeof none, "i", .offset = 1000}; /* The sweep expects the keys to remain. */
    blitzdb_status status = blitzdb_index_create(db, &index, NULL);
    status = status == BLITZDB_OK ? blitzdb_query_execute(db, &query, blitzdb_pack_row, &packed) : status;
    status = status == BLITZDB_OK ? blitzdb_query_execute(db, &tags, blitzdb_pack_row, &packed) : status;
    status = status == BLITZDB_OK ? blitzdb_query_del(db, &none, NULL, NULL, NULL) : status;
    status = status == BLITZDB_OK ? blitzdb_index_describe(db, NULL, blitzdb_pack_index, &packed) : status;
    status = status == BLITZDB_OK ? use_alias(db) : status;
    status = status == BLITZDB_OK ? blitzdb_index_drop(db, "i") : status;
    status = status == BLITZDB_OK ? packed.status : status;
    blitzdb_free(db, packed.data);
    return status == BLITZDB_OK && groups != 1 ? BLITZDB_CORRUPT : status;
}

static blitzdb_status use_order(blitzdb *db) {
    const blitzdb_key_range range = {sizeof range, "e", .prefix_size = 1};
    blitzdb_iterator *iterator = NULL;
    blitzdb_scan_entry entry;
    blitzdb_packed_elements packed = {.db = db};
    size_t count = 0;
    blitzdb_status status = blitzdb_order_set(db, BLITZDB_ORDER_ON);
    status = status == BLITZDB_OK ? blitzdb_order_scan(db, &range, blitzdb_pack_scan_entry, &packed, &count)
                                  : status;
    status = status == BLITZDB_OK ? blitzdb_order_iterator_create(db, &range, &iterator) : status;
    status = status == BLITZDB_OK ? blitzdb_iterator_next(iterator, &entry) : status;
    blitzdb_iterator_destroy(iterator);
    status = status == BLITZDB_OK ? blitzdb_order_set(db, BLITZDB_ORDER_OFF) : status;
    status = status == BLITZDB_OK ? packed.status : status;
    blitzdb_free(db, packed.data);
    return status == BLITZDB_OK && (count != 2 || entry.key_size != 1) ? BLITZDB_CORRUPT : status;
}

enum { OTHER_CALLS = 22 };
static unsigned other_call;

/** Makes the calls that no random operation makes. */
static blitzdb_status do_other_call(struct probe *probe) {
    static const blitzdb_key keys[] = {{"l0", 2, 0}, {"s1", 2, 0}};
    blitzdb *db = probe->db;
    unsigned seen = 0;
    char text;
    switch (other_call) {
    case 0:
        return blitzdb_hash_set(db, "h0", 2, "field", 5, "a longer value", 14);
    case 1:
        return blitzdb_hash_del(db, "h0", 2, "1", 1);
    case 2:
        return blitzdb_hash_increment_double(db, "h0", 2, "1", 1, 0.0078125, NULL);
    case 3:
        return blitzdb_set_remove(db, "s0", 2, "1", 1);
    case 4:
        return blitzdb_set_pop(db, "s0", 2, 4, count_element, &seen, NULL);
    case 5:
        return blitzdb_sorted_set_add(db, "z0", 2, "1", 1, -0.1);
    case 6:
        return blitzdb_sorted_set_remove(db, "z0", 2, "1", 1);
    case 7:
        return blitzdb_list_push(db, "l1", 2, BLITZDB_LIST_TAIL, "element", 7);
    case 8:
        return blitzdb_list_pop(db, "l0", 2, BLITZDB_LIST_HEAD, &text, 1, NULL);
    case 9:
        return blitzdb_list_insert(db, "l0", 2, BLITZDB_LIST_TAIL, "1", 1, "a longer element", 16, NULL);
    case 10:
        return blitzdb_list_trim(db, "l0", 2, 1, 2, NULL);
    case 11:
        return blitzdb_derive(db, 1, &keys[0], &keys[1], copy_last, NULL, NULL);
    case 12:
        return blitzdb_list_splice(db, "l0", 2, 1, 3, 1, &(blitzdb_element){.data = "new", .size = 3}, NULL);
    case 13:
        return read_packed_elements(db, false);
    case 14:
        return move_and_combine_in_batch(db);
    case 15:
        return move_in_txn(db);
    case 16:
        return attach(db);
    case 17:
        return add_beyond_limit(db);
    case 18:
        return refuses_consensus(db) ? make_replica(db) : BLITZDB_CORRUPT;
    case 19:
        return use_index(db);
    case 20:
        return use_order(db);
    default:
        return read_elements(db, &seen);
    }
}

enum { STREAM_CALLS = 8 };

static blitzdb_status do_stream_call(struct probe *probe) {
    blitzdb *db = probe->db;
    switch (other_call - OTHER_CALLS) {
    case 0:
        return blitzdb_stream_create_group(db, "x0", 2, &(blitzdb_stream_group){"other", .name_size = 5}, 0);
    case 1:
        return blitzdb_stream_set_group(db, "x0", 2, &(blitzdb_stream_group){"g", 1, .last_id = {9000, 0}},
                                        0);
    case 2:
        return blitzdb_stream_remove_group(db, "x0", 2, "g", 1);
    case 3:
        return blitzdb_stream_create_consumer(db, "x0", 2, "g", 1,
                                              &(blitzdb_stream_consumer){"a", .name_size = 1});
    case 4:
        return blitzdb_stream_remove_consumer(db, "x0", 2, &(blitzdb_stream_reader){"g", 1, "b", 1}, NULL);
    case 5:
        return blitzdb_stream_set_pending(db, "x0", 2, "g", 1,
                                          &(blitzdb_stream_pending){{0, 2}, "b", 1, 5, 7});
    case 6:
        return blitzdb_stream_set_ids(db, "x1", 2, &(blitzdb_stream_info){.added = 5, .last_id = {0, 5}}, 0);
    default:
        return read_packed_elements(db, true);
    }
}

/** Sweeps a call in one of the databases that do not evict, using a different one each time. */
static void sweep_in_turn(blitzdb_status (*run)(struct probe *), unsigned number,
                          void (*sweep)(const struct world *, const struct call *)) {
    static const unsigned turns[] = {0, 1, 2, 1};
    static unsigned turn;
    char name[64];
    uint64_t violations = totals.violations;
    (void)snprintf(name, sizeof name, "call %u on collections", number);
    sweep(&worlds[turns[(seed + turn++) % 4]], &(struct call){name, run});
    if (totals.violations > violations && run == do_operation)
        operation_print(&swept, stderr);
}

static void sweep_collections(void (*sweep)(const struct world *, const struct call *)) {
    counts_blocks = true;
    for (other_call = 0; other_call < OTHER_CALLS; other_call++)
        sweep_in_turn(do_other_call, other_call, sweep);
    for (swept = operation_queue(OPERATION_BATCH); other_call < OTHER_CALLS + STREAM_CALLS; other_call++)
        sweep_in_turn(do_stream_call, other_call, sweep);
    for (enum operation_kind kind = OPERATION_BATCH; kind <= OPERATION_TXN; kind++) {
        swept = operation_each_type(kind, STEP_ADD, 3, 2);
        sweep_in_turn(do_operation, kind, sweep);
    }
    for (enum step_kind kind = STEP_ADD; kind < STEP_KINDS; kind++)
        for (uint32_t type = BLITZDB_TYPE_HASH; type <= BLITZDB_TYPE_JSON; type++) {
            struct rng dice = {seed + (uint64_t)kind * OPERATION_ALL_TYPES + type};
            bool is_large = kind >= STEP_STORE && rng_below(&dice, 2) == 0;
            swept = is_large ? operation_large(kind, type)
                             : operation_elements(kind, type, kind == STEP_ADD ? 3 : 1, 2);
            swept.kind = rng_below(&dice, 3) == 0 ? OPERATION_SECTION : OPERATION_SINGLE;
            swept.is_optimistic = swept.kind == OPERATION_SECTION && rng_below(&dice, 2) == 0;
            swept.steps[0].expire_at_ms = MEM_ENV_START_MS + 90000;
            if (step_takes(kind, type) && kind != STEP_GROUP) /* that one is there */
                sweep_in_turn(do_operation, kind, sweep);
        }
}

#endif
