/** Unions, intersections and differences of sets and sorted sets. */
#include <math.h>
#include <stdlib.h>

#include "base/struct_size.h"
#include "collections/scope.h"
#include "collections/stretch.h"

enum { ENOUGH = 1 }; /* ends a walk, and is no status */

struct source {
    const struct bzd_value *value;
    double weight;
    size_t index;
};

struct combining {
    blitzdb_combine_options options;
    blitzdb_element_fn see;
    void *user;
    blitzdb_outcome *outcome_out;
    size_t count;
    struct source *sources;
    const struct source *walked;
    struct bzd_value *result;
};

static bool has_scores(const struct bzd_value *value) {
    return (value->type->parts & BZD_PART_SCORE) != 0;
}

static double or_zero(double score) {
    return isnan(score) ? 0 : score;
}

static double score_in(const struct source *source, const blitzdb_element *element) {
    return source->weight * (has_scores(source->value) ? element->score : 1);
}

static double aggregate(const struct combining *job, double so_far, double score) {
    if (job->options.aggregate == BLITZDB_AGGREGATE_SUM)
        return or_zero(so_far + score);
    return (job->options.aggregate == BLITZDB_AGGREGATE_MIN ? score < so_far : score > so_far) ? score
                                                                                               : so_far;
}

static blitzdb_status add(const struct combining *job, struct bzd_slice name, double score) {
    struct bzd_found found;
    const blitzdb_element *old = bzd_value_find(job->result, name, 0, &found);
    struct bzd_edit edit = {.kind = BZD_EDIT_PUT, .element = {.data = name.data, .size = name.size}};
    if (has_scores(job->result))
        edit.element.score = old != NULL ? aggregate(job, old->score, score) : score;
    return job->result->type->apply(job->result->trees, &edit, &found);
}

static int unite(void *user, const blitzdb_element *element) {
    const struct combining *job = user;
    return add(job, bzd_element_name(element), or_zero(score_in(job->walked, element)));
}

/** Keeps a member of the first source if all others have it or, for a difference, none has. */
static int sift(void *user, const blitzdb_element *element) {
    const struct combining *job = user;
    double score = or_zero(score_in(job->sources, element));
    for (size_t i = 1; i < job->count; i++) {
        struct bzd_found found;
        const blitzdb_element *other =
            bzd_value_find(job->sources[i].value, bzd_element_name(element), 0, &found);
        if ((other != NULL) != (job->options.kind == BLITZDB_INTERSECTION))
            return 0;
        if (other != NULL)
            score = aggregate(job, score, score_in(&job->sources[i], other));
    }
    blitzdb_status status = add(job, bzd_element_name(element), score);
    return status == BLITZDB_OK && bzd_value_count(job->result) == job->options.limit ? ENOUGH : status;
}

static int show_all(const struct bzd_value *value, blitzdb_element_fn see, void *user) {
    return bzd_stretch_show(value, &(struct bzd_stretch){.count = bzd_value_count(value)}, see, user);
}

/** The smallest first. Sums are made in this order too, and so are rounded as those of Redis. */
static int by_size(const void *a, const void *b) {
    const struct source *first = a, *second = b;
    uint64_t one = bzd_value_count(first->value), other = bzd_value_count(second->value);
    if (one != other)
        return one < other ? -1 : 1;
    return first->index < second->index ? -1 : 1;
}

static blitzdb_status take_sources(struct combining *job, blitzdb *const handles[]) {
    const blitzdb_combine_options *options = &job->options;
    for (size_t i = 0; i < job->count; i++) {
        const struct bzd_value *value = &handles[i]->scope->value->value;
        if (bzd_check_type(value, options->type) != BLITZDB_OK &&
            bzd_check_type(value, BLITZDB_TYPE_SET) != BLITZDB_OK)
            return BLITZDB_WRONG_TYPE;
        job->sources[i] = (struct source){value, options->weights != NULL ? options->weights[i] : 1, i};
    }
    if (options->kind == BLITZDB_INTERSECTION || (options->kind == BLITZDB_UNION && has_scores(job->result)))
        qsort(job->sources, job->count, sizeof *job->sources, by_size);
    return BLITZDB_OK;
}

static blitzdb_status combine(void *user, size_t count, blitzdb *const sources[], blitzdb *result) {
    struct combining *job = user;
    bool is_union = job->options.kind == BLITZDB_UNION;
    job->result = &result->scope->value->value;
    bzd_value_init(job->result, job->result->trees->home, bzd_type_at(job->options.type));
    int answer = take_sources(job, sources);
    for (job->walked = job->sources; answer == 0 && job->walked < job->sources + (is_union ? count : 1);
         job->walked++)
        answer = show_all(job->walked->value, is_union ? unite : sift, job);
    if (answer < 0)
        return answer;
    if (job->options.target != NULL || job->see == NULL)
        return BLITZDB_OK;
    if (job->outcome_out != NULL)
        *job->outcome_out = (blitzdb_outcome){.length = bzd_value_count(job->result)};
    (void)show_all(job->result, job->see, job->user);
    return BLITZDB_OK;
}

static bool read_options(const blitzdb_combine_options *given, blitzdb_combine_options *options) {
    if (given != NULL && !bzd_struct_size_is_known(given->struct_size, sizeof *options))
        return false;
    if (given != NULL)
        memcpy(options, given, given->struct_size);
    if (options->type == BLITZDB_TYPE_NONE)
        options->type = BLITZDB_TYPE_SET;
    return options->kind <= BLITZDB_DIFFERENCE && options->aggregate <= BLITZDB_AGGREGATE_MAX &&
           (options->type == BLITZDB_TYPE_SET || options->type == BLITZDB_TYPE_SORTED_SET);
}

blitzdb_status blitzdb_combine(blitzdb *db, size_t count, const blitzdb_key sources[],
                               const blitzdb_combine_options *options, blitzdb_element_fn see, void *user,
                               blitzdb_outcome *outcome_out) {
    struct combining job = {.see = see, .user = user, .outcome_out = outcome_out, .count = count};
    blitzdb_status status = read_options(options, &job.options) ? bzd_enter(db) : BLITZDB_INVALID;
    if (status != BLITZDB_OK)
        return status;
    job.sources = bzd_alloc(&db->core->env, count * sizeof *job.sources);
    if (job.sources == NULL)
        return BLITZDB_NO_MEMORY;
    status = blitzdb_derive(db, count, sources, job.options.target, combine, &job, outcome_out);
    bzd_free(&db->core->env, job.sources);
    return status;
}
