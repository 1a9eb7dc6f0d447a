/** blitzdb_combine(), which runs collections/combination.h on read views of its sources. */
#include <stdlib.h>

#include "api/db_derive.h"
#include "base/struct_size.h"
#include "collections/combination.h"

static blitzdb_status take_sources(struct bzd_combination *job, blitzdb *const handles[]) {
    const blitzdb_combine_options *options = &job->options;
    for (size_t i = 0; i < job->count; i++) {
        const struct bzd_value *value = &handles[i]->scope->value->value;
        const uint32_t type = value->type != NULL ? value->type->number : BLITZDB_TYPE_NONE;
        if (options->types_out != NULL)
            options->types_out[i] = type;
        if (type != BLITZDB_TYPE_NONE && type != BLITZDB_TYPE_SET && type != options->type)
            return BLITZDB_WRONG_TYPE;
        job->sources[i] =
            (struct bzd_combined_source){value, options->weights != NULL ? options->weights[i] : 1, i, 0};
    }
    return BLITZDB_OK;
}

static int by_score(const void *a, const void *b) {
    const blitzdb_element *first = a, *second = b;
    if (first->score != second->score)
        return first->score < second->score ? -1 : 1;
    return bzd_slice_compare(bzd_element_name(first), bzd_element_name(second));
}

/**
 * Passes the result to the caller. It builds no collection, because pages count against the memory limit and
 * would make other writers evict keys.
 */
static void show_result(const struct bzd_combination *job) {
    if (job->outcome_out != NULL)
        *job->outcome_out = (blitzdb_outcome){.length = job->length};
    if (job->see == NULL)
        return;
    if (bzd_value_has_scores(job->result) && job->members.count > 1)
        qsort(job->members.elements, job->members.count, sizeof *job->members.elements, by_score);
    for (size_t i = 0; i < job->members.count; i++) {
        job->members.elements[i].score += 0.0; /* This turns -0 into 0, as storing a score does. */
        if (job->see(job->user, &job->members.elements[i]) != 0)
            break;
    }
}

static blitzdb_status combine(void *user, size_t count, blitzdb *const sources[], blitzdb *result) {
    struct bzd_combination *job = user;
    const blitzdb_combine_options *options = &job->options;
    job->count = count;
    job->length = 0;
    job->delta.size = 0;
    job->result = &result->scope->value->value;
    bzd_value_init(job->result, job->result->trees->home, bzd_type_at(options->type));
    job->members = (struct bzd_members){.heap = job->result->trees->home.heap};
    blitzdb_status status = take_sources(job, sources);
    if (status == BLITZDB_OK)
        status = bzd_combination_compute(job);
    if (status == BLITZDB_OK && options->target == NULL)
        show_result(job);
    bzd_members_deinit(&job->members);
    return status;
}

static bool read_options(const blitzdb_combine_options *given, blitzdb_combine_options *options) {
    if (!bzd_struct_copy(options, given, sizeof *options))
        return false;
    if (options->type == BLITZDB_TYPE_NONE)
        options->type = BLITZDB_TYPE_SET;
    return options->kind <= BLITZDB_DIFFERENCE && options->aggregate <= BLITZDB_AGGREGATE_COUNT &&
           (options->type == BLITZDB_TYPE_SET || options->type == BLITZDB_TYPE_SORTED_SET);
}

static blitzdb_status run_kept(const struct bzd_call *call, blitzdb *inside) {
    blitzdb_combine_options options;
    memcpy(&options, call->arguments.data, sizeof options);
    options.weights = call->more.size > 0 ? (const void *)call->more.data : NULL;
    options.target = &call->target;
    options.types_out = NULL;
    return blitzdb_combine(inside, call->count, call->sources, &options, NULL, NULL, NULL);
}

/** Runs the call through a transaction or a batch. Without a target it is a read, which a batch refuses. */
static blitzdb_status keep(blitzdb *db, size_t count, const blitzdb_key sources[],
                           const blitzdb_combine_options *options) {
    blitzdb_status status = options->target != NULL
                                ? bzd_check_keys(db->core, count, sources, options->target)
                                : bzd_scope_refuse_key(db);
    if (status != BLITZDB_OK)
        return status;
    const struct bzd_call call = {
        .run = run_kept,
        .count = count,
        .sources = sources,
        .target = *options->target,
        .growth = options->target->size + BZD_ANCHOR_SIZE_MAX,
        .arguments = bzd_slice_of(options, sizeof *options),
        .more = bzd_slice_of(options->weights, options->weights != NULL ? count * sizeof(double) : 0)};
    return bzd_call_submit(&call, db);
}

blitzdb_status blitzdb_combine(blitzdb *db, size_t count, const blitzdb_key sources[],
                               const blitzdb_combine_options *options, blitzdb_element_fn see, void *user,
                               blitzdb_outcome *outcome_out) {
    struct bzd_combination job = {.see = see, .user = user, .outcome_out = outcome_out, .keys = sources};
    blitzdb_status status = read_options(options, &job.options) ? bzd_enter_any(db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    if (db->scope != NULL && db->scope->batch != NULL)
        return keep(db, count, sources, &job.options);
    job.sources = bzd_alloc(&db->core->env, count * sizeof *job.sources);
    if (job.sources == NULL)
        return BLITZDB_NO_MEMORY;
    job.delta.env = &db->core->env;
    status = bzd_derive(db, count, sources, job.options.target, combine, &job,
                        job.options.target != NULL ? outcome_out : NULL, &job.delta);
    bzd_buffer_deinit(&job.delta);
    bzd_free(&db->core->env, job.sources);
    return status;
}
