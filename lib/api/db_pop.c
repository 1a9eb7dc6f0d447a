/** The calls of wait.h on lists and sorted sets. */
#include "api/key_list.h"
#include "collections/call.h"

static bool has_type(const struct bzd_value *value, unsigned type) {
    return value->type != NULL && value->type->number == type;
}

static bool is_list(const struct bzd_wait_condition *condition, const struct bzd_value *value) {
    (void)condition;
    return has_type(value, BLITZDB_TYPE_LIST);
}

static bool is_sorted_set(const struct bzd_wait_condition *condition, const struct bzd_value *value) {
    (void)condition;
    return has_type(value, BLITZDB_TYPE_SORTED_SET);
}

/* -- From the first of several keys ------------------------------------------------------------------ */

struct pop_call {
    struct bzd_operation operation;
    const blitzdb_bytes *keys;
    uint32_t type;
    unsigned end; /**< 0 is the end with the lowest rank, in both types */
    uint64_t count;
    blitzdb_element_fn see;
    void *user;
    blitzdb_pop_outcome *outcome_out;
    size_t key_index;      /**< the key that is being tried */
    blitzdb_outcome taken; /**< what was taken from that key */
};

static void report(const struct pop_call *pop) {
    if (pop->outcome_out != NULL)
        *pop->outcome_out = (blitzdb_pop_outcome){pop->key_index, pop->taken.removed, pop->taken.length};
}

static int show(void *user, const blitzdb_element *element) {
    const struct pop_call *pop = user;
    report(pop);
    return pop->see(pop->user, element);
}

static blitzdb_status take(struct pop_call *pop, blitzdb *db, blitzdb_bytes key, size_t key_index) {
    const blitzdb_range range = {
        .struct_size = sizeof range, .flags = pop->end != 0 ? BLITZDB_RANGE_REVERSE : 0, .limit = pop->count};
    pop->key_index = key_index;
    blitzdb_status status = blitzdb_collection_take(db, key.data, key.size, pop->type, &range,
                                                    pop->see != NULL ? show : NULL, pop, &pop->taken);
    if (status == BLITZDB_OK && pop->taken.removed == 0)
        return BLITZDB_TIMED_OUT;
    report(pop);
    return status;
}

static blitzdb_status take_from_first(struct bzd_operation *operation, blitzdb *db) {
    struct pop_call *pop = (struct pop_call *)operation;
    blitzdb_status status = BLITZDB_TIMED_OUT;
    for (size_t i = 0; i < operation->key_count && status == BLITZDB_TIMED_OUT; i++) {
        /* Most of a consumer's queues are usually absent, and a read finds that out much faster than a write.
         */
        if (blitzdb_exists(db, pop->keys[i].data, pop->keys[i].size) != BLITZDB_NOT_FOUND)
            status = take(pop, db, pop->keys[i], i);
    }
    return status;
}

static blitzdb_status run_kept(const struct bzd_call *call, blitzdb *inside) {
    struct pop_call pop = *(const struct pop_call *)call->arguments.data;
    blitzdb_status status = BLITZDB_TIMED_OUT;
    for (size_t i = 0; i < call->count && status == BLITZDB_TIMED_OUT; i++)
        status = take(&pop, inside, (blitzdb_bytes){call->sources[i].data, call->sources[i].size}, i);
    return status;
}

static blitzdb_status add_to_batch(const struct pop_call *pop) {
    blitzdb *db = pop->operation.db;
    const struct pop_call kept = {.type = pop->type, .end = pop->end, .count = pop->count};
    blitzdb_key *keys = bzd_key_list_create(&pop->operation);
    if (keys == NULL)
        return BLITZDB_NO_MEMORY;
    const struct bzd_call call = {.run = run_kept,
                                  .count = pop->operation.key_count,
                                  .sources = keys,
                                  .target = keys[0],
                                  .arguments = bzd_slice_of(&kept, sizeof kept)};
    blitzdb_status status = bzd_call_submit(&call, db);
    bzd_free(&db->core->env, keys);
    return status;
}

static blitzdb_status attempt_pop(struct bzd_operation *operation, size_t ready_index) {
    struct pop_call *pop = (struct pop_call *)operation;
    blitzdb *db = operation->db;
    if (ready_index != BZD_ANY_KEY)
        return take(pop, db, pop->keys[ready_index], ready_index);
    if (db->scope != NULL && db->scope->batch != NULL)
        return add_to_batch(pop);
    /* If the first key has elements, the other keys do not matter and need not be locked. */
    blitzdb_status status = take(pop, db, pop->keys[0], 0);
    if (status != BLITZDB_TIMED_OUT || operation->key_count == 1)
        return status;
    return bzd_key_list_run(operation, BLITZDB_SECTION_WRITES, take_from_first);
}

static struct bzd_wait_condition pop_condition(const struct bzd_operation *operation, size_t index) {
    const struct pop_call *pop = (const struct pop_call *)operation;
    return (struct bzd_wait_condition){.key = bzd_slice_of(pop->keys[index].data, pop->keys[index].size),
                                       .is_ready = pop->type == BLITZDB_TYPE_LIST ? is_list : is_sorted_set};
}

static blitzdb_status run_pop(struct pop_call *pop, const blitzdb_wait *wait) {
    blitzdb_status status = bzd_enter_any(pop->operation.db);
    if (pop->operation.key_count == 0 || pop->keys == NULL || pop->end > 1 || pop->count == 0)
        return BLITZDB_INVALID;
    for (size_t i = 0; i < pop->operation.key_count && status == BLITZDB_OK; i++)
        status = bzd_check_bytes(pop->keys[i].data, pop->keys[i].size);
    return status == BLITZDB_OK ? bzd_wait_run(&pop->operation, wait) : status;
}

blitzdb_status blitzdb_list_pop_any(blitzdb *db, size_t key_count, const blitzdb_bytes keys[], unsigned end,
                                    uint64_t count, const blitzdb_wait *wait, blitzdb_element_fn see,
                                    void *user, blitzdb_pop_outcome *outcome_out) {
    struct pop_call pop = {{db, key_count, attempt_pop, pop_condition},
                           keys,
                           BLITZDB_TYPE_LIST,
                           end,
                           count,
                           see,
                           user,
                           .outcome_out = outcome_out};
    return run_pop(&pop, wait);
}

blitzdb_status blitzdb_sorted_set_pop_any(blitzdb *db, size_t key_count, const blitzdb_bytes keys[],
                                          unsigned end, uint64_t count, const blitzdb_wait *wait,
                                          blitzdb_element_fn see, void *user,
                                          blitzdb_pop_outcome *outcome_out) {
    struct pop_call pop = {{db, key_count, attempt_pop, pop_condition},
                           keys,
                           BLITZDB_TYPE_SORTED_SET,
                           end,
                           count,
                           see,
                           user,
                           .outcome_out = outcome_out};
    return run_pop(&pop, wait);
}

/* -- From one list to another ------------------------------------------------------------------------ */

struct move_call {
    struct bzd_operation operation;
    struct bzd_slice from, to;
    unsigned end, to_end;
    blitzdb_element_fn see;
    void *user;
    blitzdb_outcome *outcome_out;
};

static blitzdb_status attempt_move(struct bzd_operation *operation, size_t ready_index) {
    const struct move_call *move = (const struct move_call *)operation;
    (void)ready_index;
    blitzdb_status status =
        blitzdb_list_move(operation->db, move->from.data, move->from.size, move->end, move->to.data,
                          move->to.size, move->to_end, move->see, move->user, move->outcome_out);
    return status == BLITZDB_NOT_FOUND ? BLITZDB_TIMED_OUT : status;
}

static struct bzd_wait_condition move_condition(const struct bzd_operation *operation, size_t index) {
    (void)index;
    return (struct bzd_wait_condition){.key = ((const struct move_call *)operation)->from,
                                       .is_ready = is_list};
}

blitzdb_status blitzdb_list_move_wait(blitzdb *db, const void *key, size_t key_size, unsigned end,
                                      const void *to, size_t to_size, unsigned to_end,
                                      const blitzdb_wait *wait, blitzdb_element_fn see, void *user,
                                      blitzdb_outcome *outcome_out) {
    struct move_call move = {{db, 1, attempt_move, move_condition},
                             {key, key_size},
                             {to, to_size},
                             end,
                             to_end,
                             see,
                             user,
                             outcome_out};
    blitzdb_status status = bzd_enter_any(db);
    return status == BLITZDB_OK ? bzd_wait_run(&move.operation, wait) : status;
}
