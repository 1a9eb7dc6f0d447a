/**
 * Unions, intersections and differences of sets and sorted sets. The members of the result are collected in
 * an array, which is then bulk loaded, or is passed to the caller if it has no target. A stored result that
 * is close to one large source is instead made by editing a copy of that source. Small sets of integers are
 * combined as arrays of numbers.
 */
#include <math.h>
#include <stdlib.h>

#include "api/db_derive.h"
#include "base/struct_size.h"
#include "collections/members.h"
#include "collections/rank_range.h"
#include "types/integer_set.h"
#include "types/type_sorted_set.h"
#include "types/value_replay.h"

enum { ENOUGH = 1 }; /* ends an iteration early; it is not a status */
enum { SCATTERED_RUN = 64 };

struct source {
    const struct bzd_value *value;
    double weight;
    size_t index;
    int64_t order; /**< the sort key: the number of members, negated for a difference */
};

struct combining {
    blitzdb_combine_options options;
    blitzdb_element_fn see;
    void *user;
    blitzdb_outcome *outcome_out;
    size_t count;
    const blitzdb_key *keys;
    struct source *sources;
    const struct source *walked;
    size_t skipped; /**< the search for the current member skips this many sources */
    struct bzd_value *result;
    struct bzd_members members; /**< the members that are to be added to `result` */
    size_t candidate_mark;      /**< See sift_in_table(). */
    uint64_t length;
    struct bzd_buffer delta; /**< See bzd_derive(). */
};

static bool has_scores(const struct bzd_value *value) {
    return (value->type->parts & BZD_PART_SCORE) != 0;
}

/** Returns false if the caller wants only the number of members. */
static bool wants_members(const struct combining *job) {
    return job->see != NULL || job->options.target != NULL;
}

static double or_zero(double score) {
    return isnan(score) ? 0 : score;
}

static double score_in(const struct combining *job, const struct source *source,
                       const blitzdb_element *element) {
    const bool counts =
        job->options.aggregate == BLITZDB_AGGREGATE_COUNT && job->options.kind != BLITZDB_DIFFERENCE;
    return source->weight * (has_scores(source->value) && !counts ? element->score : 1);
}

static double aggregate(const struct combining *job, double so_far, double score) {
    if (job->options.aggregate == BLITZDB_AGGREGATE_SUM || job->options.aggregate == BLITZDB_AGGREGATE_COUNT)
        return or_zero(so_far + score);
    return (job->options.aggregate == BLITZDB_AGGREGATE_MIN ? score < so_far : score > so_far) ? score
                                                                                               : so_far;
}

static int unite(void *user, const blitzdb_element *element, uint32_t hash) {
    struct combining *job = user;
    blitzdb_element member = {.data = element->data, .size = element->size}, *old;
    if (has_scores(job->result))
        member.score = or_zero(score_in(job, job->walked, element));
    const blitzdb_status status = bzd_members_put(&job->members, &member, hash, &old);
    if (status == BLITZDB_OK && old != NULL)
        old->score = aggregate(job, old->score, member.score);
    job->length = job->members.count;
    return status;
}

static const blitzdb_element *find_in(const struct bzd_value *value, struct bzd_slice name,
                                      struct bzd_found *found) {
    return value->type == &bzd_type_sorted_set ? bzd_sorted_set_look_up(value->trees, name, found)
                                               : bzd_value_find(value, name, 0, found);
}

/**
 * Returns true if all sources that are not skipped have a member or, for a difference, if none of them has
 * it. It also aggregates the member's scores.
 */
static bool belongs_to_result(const struct combining *job, blitzdb_element *member) {
    for (size_t i = job->skipped; i < job->count; i++) {
        struct bzd_found found;
        const blitzdb_element *other = find_in(job->sources[i].value, bzd_element_name(member), &found);
        if ((other != NULL) != (job->options.kind == BLITZDB_INTERSECTION))
            return false;
        if (other != NULL)
            member->score = aggregate(job, member->score, score_in(job, &job->sources[i], other));
    }
    if (!has_scores(job->result))
        member->score = 0;
    return true;
}

/** Adds a member of the first source to the result if it belongs there. */
static int sift(void *user, const blitzdb_element *element) {
    struct combining *job = user;
    blitzdb_element member = {
        .data = element->data, .size = element->size, .score = or_zero(score_in(job, job->sources, element))};
    if (!belongs_to_result(job, &member))
        return 0;
    const int status = wants_members(job) ? bzd_members_append(&job->members, &member) : BLITZDB_OK;
    return status == BLITZDB_OK && ++job->length == job->options.limit ? ENOUGH : status;
}

/**
 * Calls sift() for each member of the first source. If the caller wants only a count up to a limit, a sorted
 * set is visited in scattered runs instead of in order. The common members often have similar scores, so in
 * score order they might all come last.
 */
static int sift_all(struct combining *job) {
    const struct bzd_value *value = job->sources->value;
    const uint64_t count = bzd_value_count(value);
    const bool scatters =
        job->options.limit != 0 && !wants_members(job) && value->type == &bzd_type_sorted_set;
    const uint64_t length = scatters ? SCATTERED_RUN : count + 1, runs = (count + length - 1) / length;
    const bool prefetches = job->count > 1 && bzd_limit_allows_prefetch(job->options.limit);
    int answer = 0;
    /* Each pass takes the runs halfway between those of the earlier passes, so no large gap stays unvisited.
     */
    for (uint64_t gap = UINT64_C(1) << (63 - __builtin_clzll(runs | 1)); gap > 0; gap /= 2) {
        for (uint64_t i = gap - 1; i < runs && answer == 0; i += 2 * gap) {
            struct bzd_rank_range run = {.rank = i * length};
            run.count = count - run.rank < length ? count - run.rank : length;
            answer = prefetches ? bzd_rank_range_show_for(value, run, job->sources[1].value, sift, job)
                                : bzd_rank_range_show(value, &run, sift, job);
        }
    }
    return answer;
}

static int by_order(const void *a, const void *b) {
    const struct source *first = a, *second = b;
    if (first->order != second->order)
        return first->order < second->order ? -1 : 1;
    return first->index < second->index ? -1 : 1;
}

/**
 * Sorts the smallest source first. Scores are summed in this order too, so that they round as in Redis. A
 * difference keeps its first source, and continues with the largest, which is the likeliest to contain a
 * member. Its empty sources are dropped.
 */
static void sort_sources(struct combining *job) {
    const size_t fixed = job->options.kind == BLITZDB_DIFFERENCE;
    for (struct source *source = job->sources; source < job->sources + job->count; source++)
        source->order = (fixed ? -1 : 1) * (int64_t)bzd_value_count(source->value);
    qsort(job->sources + fixed, job->count - fixed, sizeof *job->sources, by_order);
    while (fixed && job->count > 1 && job->sources[job->count - 1].order == 0)
        job->count--;
}

static blitzdb_status take_sources(struct combining *job, blitzdb *const handles[]) {
    const blitzdb_combine_options *options = &job->options;
    bool only_counts_sets = !wants_members(job);
    for (size_t i = 0; i < job->count; i++) {
        const struct bzd_value *value = &handles[i]->scope->value->value;
        if (bzd_check_type(value, options->type) != BLITZDB_OK &&
            bzd_check_type(value, BLITZDB_TYPE_SET) != BLITZDB_OK)
            return BLITZDB_WRONG_TYPE;
        job->sources[i] = (struct source){value, options->weights != NULL ? options->weights[i] : 1, i, 0};
        only_counts_sets &= value->type != &bzd_type_sorted_set;
    }
    if (only_counts_sets) /* A count needs no scores, and the methods for plain sets are faster. */
        bzd_value_init(job->result, job->result->trees->home, &bzd_type_set);
    if (job->count > 1 && (options->kind != BLITZDB_UNION || has_scores(job->result)))
        sort_sources(job);
    return BLITZDB_OK;
}

static int sift_item(void *job, struct bzd_slice item) {
    struct bzd_decoded decoded;
    bzd_type_set.decode(item, &decoded);
    return sift(job, &decoded.element);
}

/**
 * Returns true if a set can be read in the order of its hashes. That fails for an intset, and for a compact
 * set of several pages, which is in insertion order.
 */
static bool has_hash_order(const struct bzd_value *set) {
    return !bzd_tree_is_intset(set->trees) &&
           (!bzd_tree_is_compact(set->trees) || bzd_node_at(set->trees->home.heap, set->trees->root) == NULL);
}

/**
 * Returns true if an intersection, or a difference of two sets, should compare its first two sets page by
 * page. That is cheaper than looking up each member of the first set, unless the second set is much larger.
 */
static bool goes_by_pages(const struct combining *job) {
    enum { READS_FOR_SEARCH = 8 };
    const bool suits_kind = job->options.kind == BLITZDB_INTERSECTION
                                ? job->count > 1
                                : job->options.kind == BLITZDB_DIFFERENCE && job->count == 2;
    return suits_kind && !has_scores(job->result) &&
           bzd_value_count(job->sources[1].value) < READS_FOR_SEARCH * bzd_value_count(job->sources->value) &&
           has_hash_order(job->sources[0].value) && has_hash_order(job->sources[1].value);
}

/**
 * Estimates the work that is saved by reading a source from start to end, instead of searching it for each of
 * the candidates. The unit is the work of reading one member and looking it up in a hash table.
 */
static uint64_t saving_of_reading(const struct source *source, uint64_t candidates) {
    const uint64_t searching = candidates * (source->value->type == &bzd_type_sorted_set ? 4 : 2);
    const uint64_t reading = bzd_value_count(source->value);
    return searching > reading ? searching - reading : 0;
}

/** Returns true if sift_in_table() saves more work than it needs to fill its table. */
static bool is_table_worthwhile(const struct combining *job) {
    const uint64_t candidates = bzd_value_count(job->sources->value);
    uint64_t saving = 0;
    for (size_t i = 1; i < job->count; i++)
        saving += saving_of_reading(&job->sources[i], candidates);
    return saving > candidates && job->options.limit == 0;
}

/** Raises the mark of a candidate that the source being read contains, and counts it in `length`. */
static int mark_candidate(void *user, const blitzdb_element *element, uint32_t hash) {
    struct combining *job = user;
    blitzdb_element *member = bzd_members_find(&job->members, bzd_element_name(element), hash);
    if (member != NULL && member->value_size == job->candidate_mark) {
        member->value_size++;
        member->score = aggregate(job, member->score, score_in(job, job->walked, element));
        job->length++;
    }
    return 0;
}

/** Removes the members that are no longer candidates, or that the remaining sources rule out. */
static void keep_candidates(struct combining *job) {
    struct bzd_members *members = &job->members;
    job->length = 0;
    for (blitzdb_element *member = members->elements; member < members->elements + members->count; member++) {
        if (member->value_size == job->candidate_mark && belongs_to_result(job, member)) {
            member->value_size = 0;
            members->elements[job->length++] = *member;
        }
    }
    members->count = job->length;
}

/**
 * Puts the members of the first source into a hash table, and reads each source that is small enough. The
 * other sources are then searched for the *candidates*, which are the members that can still be in the
 * result.
 *
 * The `value_size` of a member is its *mark*, which increases whenever a source that is read contains the
 * candidate. A member is a candidate while its mark equals `candidate_mark`. That is the number of sources
 * read so far in an intersection, and 0 in a difference.
 */
static int sift_in_table(struct combining *job) {
    const bool intersects = job->options.kind == BLITZDB_INTERSECTION;
    uint64_t candidates = job->members.expected_count = bzd_value_count(job->sources->value);
    job->walked = job->sources;
    job->candidate_mark = 0;
    const int answer = bzd_members_show_hashed(&job->members, job->walked->value, unite, job);
    if (answer != 0)
        return answer;
    struct source *unread_end = job->sources + 1;
    while (++job->walked < job->sources + job->count) {
        /* An intersection must aggregate its scores in the order of the sources. */
        const bool must_wait = intersects && unread_end > job->sources + 1;
        if (must_wait || saving_of_reading(job->walked, candidates) == 0) {
            *unread_end++ = *job->walked;
            continue;
        }
        job->length = 0;
        (void)bzd_members_show_hashed(&job->members, job->walked->value, mark_candidate, job);
        candidates = intersects ? job->length : candidates - job->length;
        job->candidate_mark += intersects;
    }
    job->count = (size_t)(unread_end - job->sources);
    keep_candidates(job);
    return 0;
}

static const struct source *largest_source(const struct combining *job) {
    const struct source *largest = job->sources;
    for (const struct source *source = job->sources; source < job->sources + job->count; source++)
        largest = bzd_value_count(source->value) > bzd_value_count(largest->value) ? source : largest;
    return largest;
}

/**
 * Returns true if the result should be made by editing a copy of `base`. The members that only `base` has
 * must reach the result unchanged, and the result must be too large to be compact or an intset.
 */
static bool is_close_to(const struct combining *job, const struct source *base) {
    /* An edit costs about as much as loading this many members, unless the edits are made in bulk. */
    enum { LOADS_FOR_EDIT = 8 };
    const blitzdb_combine_options *options = &job->options;
    if (options->target == NULL || options->kind == BLITZDB_INTERSECTION || options->limit != 0 ||
        options->aggregate == BLITZDB_AGGREGATE_COUNT || base->weight != 1 ||
        base->value->type != job->result->type)
        return false;
    const bool removes = options->kind == BLITZDB_DIFFERENCE;
    const uint64_t count = bzd_value_count(base->value);
    uint64_t others = 0;
    for (const struct source *source = job->sources; source < job->sources + job->count; source++)
        others += source != base ? bzd_value_count(source->value) : 0;
    /* An intset that outgrows its page would be converted member by member. */
    if (removes ? count <= others + BZD_INTSET_MAX
                : bzd_tree_is_intset(base->value->trees) && count + others > BZD_INTSET_MAX)
        return false;
    const bool edits_in_bulk =
        !removes && !has_scores(job->result) && !bzd_tree_is_intset(base->value->trees);
    return others * (edits_in_bulk ? 1 : LOADS_FOR_EDIT) <= count &&
           count - (removes ? others : 0) > job->members.heap->set_limit.length_max &&
           !bzd_tree_is_compact(base->value->trees);
}

/** Calls `see` for each member of all sources but `except`, which may be NULL. */
static int show_sources(struct combining *job, const struct source *except, bzd_hashed_member_fn see) {
    int answer = 0;
    for (job->walked = job->sources; answer == 0 && job->walked < job->sources + job->count; job->walked++)
        if (job->walked != except)
            answer = bzd_members_show_hashed(&job->members, job->walked->value, see, job);
    return answer;
}

/** Adds an edit to the delta if a member of the other sources changes the copy. */
static int plan_edit(void *user, const blitzdb_element *member, uint32_t unused_hash) {
    (void)unused_hash;
    struct combining *job = user;
    struct bzd_found found;
    const blitzdb_element *old = bzd_value_find(job->result, bzd_element_name(member), 0, &found);
    struct bzd_edit edit = {.kind = BZD_EDIT_PUT, .element = *member};
    if (job->options.kind == BLITZDB_DIFFERENCE) {
        if (old == NULL)
            return BLITZDB_OK;
        edit.kind = BZD_EDIT_REMOVE;
        edit.element.score = 0;
    } else if (old != NULL) {
        /* The largest source is aggregated last. */
        edit.element.score = aggregate(job, member->score, old->score);
        if (edit.element.score == old->score)
            return BLITZDB_OK;
    }
    return bzd_edit_append(&job->delta, &edit);
}

static bool is_target(const struct combining *job, const struct source *source) {
    const blitzdb_key *key = &job->keys[source->index], *target = job->options.target;
    return key->keyspace == target->keyspace &&
           bzd_slice_equal(bzd_slice_of(key->data, key->size), bzd_slice_of(target->data, target->size));
}

/**
 * Makes the result a copy of `base`.
 *
 * The copy shares pages with `base` only if `base` is the target. A snapshot stores each key in full, so a
 * database with many keys that share pages would need far more memory after a restart than its limit allows.
 */
static blitzdb_status copy_base(struct combining *job, const struct source *base) {
    blitzdb_status status = BLITZDB_OK;
    for (unsigned i = 0; i < BZD_TREES_MAX; i++)
        job->result->trees[i].root = base->value->trees[i].root;
    bzd_value_retain(job->result);
    /* The name index comes first, because it holds the addresses of the other tree's blobs. */
    for (unsigned i = BZD_TREES_MAX; i > 0 && !is_target(job, base) && status == BLITZDB_OK; i--)
        status = bzd_tree_unshare_all(&job->result->trees[i - 1]);
    return status;
}

/** Turns the copy of `base` into the result. The edits are kept in `delta` only if `base` is the target. */
static int edit_copy(struct combining *job, const struct source *base) {
    struct bzd_buffer *edits = &job->delta;
    /* In a union with scores, a member of several sources needs a single edit that combines all its scores.
     * In the other cases, a repeated edit is harmless. */
    const bool aggregates = job->options.kind == BLITZDB_UNION && has_scores(job->result);
    int answer = show_sources(job, base, aggregates ? unite : plan_edit);
    for (size_t i = 0; i < job->members.count && answer == 0; i++)
        answer = plan_edit(job, &job->members.elements[i], 0);
    if (answer == 0 && edits->size > 0)
        answer = bzd_value_replay(job->result, bzd_slice_of(edits->data, edits->size));
    /* Storing the result counts as a write even if no member changes. The log record needs at least one edit,
     * so an existing member is written again. */
    if (answer == 0 && edits->size == 0)
        answer = bzd_value_save(job->result, &(uint64_t){0}, 1, edits);
    if (!is_target(job, base))
        edits->size = 0;
    return answer;
}

/**
 * Looks up a few members if the caller counts only up to a small limit, because that is often enough and
 * costs less than comparing one page. Returns true if the limit was reached, and otherwise counts nothing.
 *
 * The members are spread over the set. A page keeps the order of insertion, so its first members are the
 * oldest ones, which two sets often do not share.
 */
static bool reaches_limit_early(struct combining *job) {
    enum { LIMIT_MAX = 4, LOOKUPS = 16 };
    const struct bzd_value *first = job->sources->value;
    const uint64_t count = bzd_value_count(first);
    if (job->options.limit - 1 >= LIMIT_MAX || wants_members(job) || count < 4 * LOOKUPS)
        return false;
    for (uint64_t i = 1; i <= LOOKUPS; i++) {
        const struct bzd_rank_range member = {.rank = count * i / (LOOKUPS + 1), .count = 1};
        if (bzd_rank_range_show(first, &member, sift, job) == ENOUGH)
            return true;
    }
    job->length = 0;
    return false;
}

/** Collects the members of an intersection or a difference. */
static int sift_sources(struct combining *job) {
    job->skipped = 1;
    if (goes_by_pages(job)) {
        if (reaches_limit_early(job))
            return ENOUGH;
        job->skipped = 2;
        return bzd_tree_compare(job->sources[0].value->trees, job->sources[1].value->trees,
                                job->options.kind == BLITZDB_INTERSECTION, sift_item, job);
    }
    return is_table_worthwhile(job) ? sift_in_table(job) : sift_all(job);
}

/**
 * Computes a set without scores as an array of integers. The array starts with the first source or, for a
 * union, with all sources. Returns false if they do not fit, or if the result could have other members than
 * integers. A limit ends only the search in the last source early. With a limit, the array is therefore used
 * only if there are two sources, or if the second source is an intset, which is fast to search.
 */
static bool combine_integers(const struct combining *job, struct bzd_integer_set *set) {
    const bool intersects = job->options.kind == BLITZDB_INTERSECTION;
    const bool meets_intset =
        intersects && job->count > 1 && bzd_tree_is_intset(job->sources[1].value->trees);
    const size_t added = job->options.kind == BLITZDB_UNION ? job->count : 1;
    if (job->options.limit != 0 && job->count != 2 && !meets_intset)
        return false;
    bzd_integer_set_init(set);
    for (size_t i = 0; i < added; i++)
        if (!bzd_integer_set_add(set, job->sources[i].value->trees, meets_intset))
            return false;
    for (size_t i = added; i < job->count; i++)
        bzd_integer_set_filter(set, job->sources[i].value->trees, intersects,
                               i + 1 == job->count ? job->options.limit : 0);
    if (added > 1 || wants_members(job))
        bzd_integer_set_sort(set);
    return true;
}

/**
 * Collects the members of a result that combine_integers() can compute, and otherwise returns BUSY. If the
 * result is stored as an intset, it is built at once, and no members are collected. For a result that is not
 * stored, comparing pages is faster.
 */
static __attribute__((noinline)) int collect_integers(struct combining *job) {
    struct bzd_integer_set set;
    bool is_compact;
    if (has_scores(job->result) || (job->options.target == NULL && goes_by_pages(job)) ||
        !combine_integers(job, &set))
        return BLITZDB_BUSY;
    job->length = job->members.expected_count = set.count;
    if (job->options.target != NULL &&
        bzd_integer_set_suits_intset(job->members.heap, set.count, &is_compact))
        return bzd_intset_create(job->result->trees, set.numbers, set.count, is_compact) ? 0
                                                                                         : BLITZDB_NO_MEMORY;
    int answer = 0;
    for (unsigned i = 0; wants_members(job) && i < set.count && answer == 0; i++) {
        char text[BZD_INTEGER_TEXT_MAX];
        const blitzdb_element member = {.data = text, .size = bzd_format_integer(set.numbers[i], text)};
        answer = bzd_members_append(&job->members, &member);
    }
    return answer;
}

/** Builds the result, or only collects its members if there is no target. */
static int compute(struct combining *job) {
    const bool is_union = job->options.kind == BLITZDB_UNION;
    const struct source *base = is_union ? largest_source(job) : job->sources;
    if (is_close_to(job, base))
        return copy_base(job, base) == BLITZDB_OK ? edit_copy(job, base) : BLITZDB_NO_MEMORY;
    /* A union is at least as large as its largest source. The extra half often saves growing the table. */
    job->members.expected_count = is_union ? bzd_value_count(base->value) * 3 / 2 : 0;
    int answer = collect_integers(job);
    if (answer == BLITZDB_BUSY)
        answer = is_union ? show_sources(job, NULL, unite) : sift_sources(job);
    return answer >= 0 && job->options.target != NULL ? bzd_members_store(&job->members, job->result)
                                                      : answer;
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
static void show_result(const struct combining *job) {
    if (job->outcome_out != NULL)
        *job->outcome_out = (blitzdb_outcome){.length = job->length};
    if (job->see == NULL)
        return;
    if (has_scores(job->result) && job->members.count > 1)
        qsort(job->members.elements, job->members.count, sizeof *job->members.elements, by_score);
    for (size_t i = 0; i < job->members.count; i++) {
        job->members.elements[i].score += 0.0; /* This turns -0 into 0, as storing a score does. */
        if (job->see(job->user, &job->members.elements[i]) != 0)
            break;
    }
}

static blitzdb_status combine(void *user, size_t count, blitzdb *const sources[], blitzdb *result) {
    struct combining *job = user;
    const blitzdb_combine_options *options = &job->options;
    job->count = count;
    job->length = 0;
    job->delta.size = 0;
    job->result = &result->scope->value->value;
    bzd_value_init(job->result, job->result->trees->home, bzd_type_at(options->type));
    job->members = (struct bzd_members){.heap = job->result->trees->home.heap};
    int answer = take_sources(job, sources);
    if (answer == BLITZDB_OK)
        answer = compute(job);
    if (answer >= 0 && options->target == NULL)
        show_result(job);
    bzd_members_deinit(&job->members);
    return answer < 0 ? answer : BLITZDB_OK;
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
    struct combining job = {.see = see, .user = user, .outcome_out = outcome_out, .keys = sources};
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
