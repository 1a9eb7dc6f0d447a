#include "aggregate/group_stage.h"

#include "aggregate/reducer.h"
#include "aggregate/saved_row.h"

struct group {
    struct group *next;
    struct bzd_reducer terms[];
};

struct groups {
    struct bzd_reducers reducers;
    struct bzd_lookup_table table;
    struct group *first, **end;
};

static bool is_group_of(const struct bzd_stage *stage, const struct group *group) {
    for (size_t i = 0; i < stage->step->term_count; i++)
        if (stage->step->terms[i].reducer == BLITZDB_REDUCE_NONE &&
            bzd_operand_compare(group->terms[i].buffer.data, &stage->output->values[i]) != 0)
            return false;
    return true;
}

/** Finds or adds the group whose keys are in the output row. Returns NULL if the query has failed. */
static struct group *find_group(const struct bzd_stage *stage, struct bzd_execution *execution,
                                uint64_t hash) {
    struct groups *groups = stage->state;
    const blitzdb_step *step = stage->step;
    struct bzd_lookup_slot *slot;
    if (!bzd_lookup_table_reserve(&groups->table, execution, 1))
        return NULL;
    for (uint64_t at = hash; (slot = bzd_lookup_table_next(&groups->table, hash, &at))->hash != 0;)
        if (is_group_of(stage, slot->item))
            return slot->item;
    struct group *group =
        bzd_execution_alloc(execution, 1, sizeof *group + step->term_count * sizeof *group->terms);
    if (group == NULL)
        return NULL;
    for (size_t i = 0; i < step->term_count; i++)
        if (step->terms[i].reducer == BLITZDB_REDUCE_NONE &&
            bzd_saved_row_store(&group->terms[i].buffer, execution, &stage->output->values[i], 1) == NULL)
            return NULL;
    *slot = (struct bzd_lookup_slot){hash, group};
    groups->table.count++;
    *groups->end = group;
    groups->end = &group->next;
    return group;
}

/**
 * Adds the input row to its groups. A key that is a list puts the row into one group for each element, so
 * this function recurses over the key terms from index `first` on to visit every combination.
 */
static void add_to_groups(const struct bzd_stage *stage, struct bzd_execution *execution, size_t first,
                          uint64_t hash) {
    const blitzdb_step *step = stage->step;
    const blitzdb_datum *row = stage->input->values;
    while (first < step->term_count && step->terms[first].reducer != BLITZDB_REDUCE_NONE)
        first++;
    if (first == step->term_count) {
        struct groups *groups = stage->state;
        struct group *group = find_group(stage, execution, hash);
        for (size_t i = 0; group != NULL && i < step->term_count; i++)
            if (step->terms[i].reducer != BLITZDB_REDUCE_NONE)
                bzd_reducer_add(&group->terms[i], &groups->reducers, &step->terms[i],
                                &row[stage->slots[2 * i]], &row[stage->slots[2 * i + 1]]);
        return;
    }
    const blitzdb_datum *value = &row[stage->slots[2 * first]];
    const bool is_list = value->kind == BLITZDB_DATUM_LIST;
    const blitzdb_datum *elements = is_list ? value->bytes.data : value;
    const int64_t count = is_list ? value->integer : 1;
    blitzdb_datum *key = &stage->output->values[first];
    /* An empty list is grouped like a null value. */
    for (int64_t i = 0; (i == 0 || i < count) && bzd_execution_step(execution, 1); i++) {
        *key = i < count && elements[i].kind != BLITZDB_DATUM_NONE ? elements[i] : blitzdb_datum_none();
        add_to_groups(stage, execution, first + 1, bzd_reducer_hash(execution, hash, key));
    }
}

void bzd_group_stage_take(struct bzd_stage *stage, struct bzd_execution *execution) {
    add_to_groups(stage, execution, 0, 1);
}

void bzd_group_stage_init(struct bzd_stage *stage, struct bzd_execution *execution) {
    struct groups *groups = bzd_execution_alloc(execution, 1, sizeof *groups);
    if (groups == NULL)
        return;
    stage->state = groups;
    groups->reducers.execution = execution;
    groups->reducers.random = bzd_lookup_table_mix(execution->env->monotonic_ns(execution->env->user));
    groups->end = &groups->first;
    for (size_t i = 0; i < stage->step->term_count; i++)
        if (stage->step->terms[i].reducer == BLITZDB_REDUCE_NONE)
            return;
    find_group(stage, execution, 1); /* Without keys there is one group, even if there are no rows. */
}

bool bzd_group_stage_next(struct bzd_stage *stage, struct bzd_execution *execution) {
    struct groups *groups = stage->state;
    const struct group *group = groups->first;
    if (group == NULL)
        return false;
    groups->first = group->next;
    for (size_t i = 0; i < stage->step->term_count; i++)
        stage->output->values[i] = bzd_reducer_result(&group->terms[i], execution, &stage->step->terms[i]);
    return true;
}
