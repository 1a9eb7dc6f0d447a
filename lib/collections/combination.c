#include "collections/combination.h"

#include <math.h>
#include <stdlib.h>

#include "collections/rank_range.h"
#include "types/integer_set.h"
#include "types/value_lookup.h"
#include "types/value_replay.h"

enum { ENOUGH = 1 };              /* ends an iteration early; it is not a status */
enum { BYTES_PER_MEMBER = 8192 }; /* These bytes count as one more member for `work_max`. */

/** Returns false if the caller wants only the number of members. */
static bool wants_members(const struct bzd_combination *job) {
    return job->see != NULL || job->options.target != NULL;
}

static double or_zero(double score) {
    return isnan(score) ? 0 : score;
}

static double score_in(const struct bzd_combination *job, const struct bzd_combined_source *source,
                       const blitzdb_element *element) {
    const bool counts =
        job->options.aggregate == BLITZDB_AGGREGATE_COUNT && job->options.kind != BLITZDB_DIFFERENCE;
    return source->weight * (bzd_value_has_scores(source->value) && !counts ? element->score : 1);
}

static double aggregate(const struct bzd_combination *job, double so_far, double score) {
    if (job->options.aggregate == BLITZDB_AGGREGATE_SUM || job->options.aggregate == BLITZDB_AGGREGATE_COUNT)
        return or_zero(so_far + score);
    return (job->options.aggregate == BLITZDB_AGGREGATE_MIN ? score < so_far : score > so_far) ? score
                                                                                               : so_far;
}

static int unite(void *user, const blitzdb_element *element, uint32_t hash) {
    struct bzd_combination *job = user;
    blitzdb_element member = {.data = element->data, .size = element->size}, *old;
    if (bzd_value_has_scores(job->result))
        member.score = or_zero(score_in(job, job->walked, element));
    const blitzdb_status status = bzd_members_put(&job->members, &member, hash, &old);
    if (status == BLITZDB_OK && old != NULL)
        old->score = aggregate(job, old->score, member.score);
    job->length = job->members.count;
    return status;
}

/**
 * Returns true if a source has a member or, for a difference, if it lacks the member. `other` is the source's
 * element, or NULL. It also aggregates the member's scores.
 */
static bool passes_source(const struct bzd_combination *job, size_t index, const blitzdb_element *other,
                          blitzdb_element *member) {
    if (other != NULL)
        member->score = aggregate(job, member->score, score_in(job, &job->sources[index], other));
    return (other != NULL) == (job->options.kind == BLITZDB_INTERSECTION);
}

/** Returns true if a member passes all sources that are not skipped. */
static bool belongs_to_result(const struct bzd_combination *job, blitzdb_element *member) {
    for (size_t i = job->skipped; i < job->count; i++) {
        struct bzd_found found;
        if (!passes_source(job, i,
                           bzd_value_look_up(job->sources[i].value, bzd_element_name(member), 0, &found),
                           member))
            return false;
    }
    if (!bzd_value_has_scores(job->result))
        member->score = 0;
    return true;
}

/** Returns an element of the first source with its weighted score. */
static blitzdb_element candidate_of(const struct bzd_combination *job, const blitzdb_element *element) {
    return (blitzdb_element){
        .data = element->data, .size = element->size, .score = or_zero(score_in(job, job->sources, element))};
}

/** Counts the visit of a member. Returns false if the job has exceeded `visits_max`. */
static bool count_visit(struct bzd_combination *job, const blitzdb_element *element) {
    job->visits += 1 + element->size / BYTES_PER_MEMBER;
    return job->visits_max == 0 || job->visits <= job->visits_max;
}

static int add_if_it_belongs(struct bzd_combination *job, blitzdb_element *member) {
    if (!belongs_to_result(job, member))
        return 0;
    const int status = wants_members(job) ? bzd_members_append(&job->members, member) : BLITZDB_OK;
    return status == BLITZDB_OK && ++job->length == job->options.limit ? ENOUGH : status;
}

/** Adds a member of the first source to the result if it belongs there. */
static int sift(void *job, const blitzdb_element *element) {
    blitzdb_element member = candidate_of(job, element);
    return count_visit(job, element) ? add_if_it_belongs(job, &member) : BLITZDB_TOO_LARGE;
}

/** Works like sift() for a run of members, and looks them up in the second source in batches. */
static int sift_in_batches(struct bzd_combination *job, struct bzd_rank_range run) {
    const struct bzd_value *first = job->sources->value;
    struct bzd_decoded batch[BZD_PREFETCH_BATCH_MAX];
    blitzdb_element others[BZD_PREFETCH_BATCH_MAX];
    struct bzd_place place;
    int answer = 0;
    job->skipped = 2;
    bzd_place_at_rank(&place, first->trees, run.rank);
    for (size_t size; (size = bzd_batch_size(run.count)) > 0 && answer == 0; run.count -= size) {
        for (size_t i = 0; i < size; i++, (void)bzd_place_step(&place, false)) {
            first->type->decode(bzd_place_item(&place), &batch[i]);
            if (!count_visit(job, &batch[i].element))
                return BLITZDB_TOO_LARGE;
            others[i] = (blitzdb_element){.data = batch[i].element.data, .size = batch[i].element.size};
        }
        const uint32_t present = bzd_value_look_up_batch(job->sources[1].value, others, size, 0);
        for (size_t i = 0; i < size && answer == 0; i++) {
            blitzdb_element member = candidate_of(job, &batch[i].element);
            if (passes_source(job, 1, (present >> i & 1) != 0 ? &others[i] : NULL, &member))
                answer = add_if_it_belongs(job, &member);
        }
    }
    return answer;
}

/**
 * Calls sift() for each member of the first source. If the caller wants only a count up to a limit, the
 * source is visited in scattered runs instead of in order. The common members often have similar scores or
 * ages, so in the order of a sorted set or of a page they might all come last.
 */
static int sift_all(struct bzd_combination *job) {
    enum { SHORT_RUN = 8, LONG_RUN = 64 };
    const struct bzd_value *value = job->sources->value;
    const uint64_t count = bzd_value_count(value);
    const bool scatters = job->options.limit != 0 && !wants_members(job);
    const uint64_t scattered = job->options.limit <= LONG_RUN ? SHORT_RUN : LONG_RUN;
    const uint64_t length = scatters ? scattered : count + 1, runs = (count + length - 1) / length;
    const bool is_batched = job->count > 1 && bzd_limit_allows_prefetch(job->options.limit);
    int answer = 0;
    /* Each pass takes the runs halfway between those of the earlier passes, so no large gap stays unvisited.
     */
    for (uint64_t gap = UINT64_C(1) << (63 - __builtin_clzll(runs | 1)); gap > 0; gap /= 2) {
        for (uint64_t i = gap - 1; i < runs && answer == 0; i += 2 * gap) {
            struct bzd_rank_range run = {.rank = i * length};
            run.count = count - run.rank < length ? count - run.rank : length;
            answer = is_batched ? sift_in_batches(job, run) : bzd_rank_range_show(value, &run, sift, job);
        }
    }
    return answer;
}

static int by_order(const void *a, const void *b) {
    const struct bzd_combined_source *first = a, *second = b;
    if (first->order != second->order)
        return first->order < second->order ? -1 : 1;
    return first->index < second->index ? -1 : 1;
}

/**
 * Sorts the smallest source first. Scores are summed in this order too, so that they round as in Redis. A
 * difference keeps its first source, and continues with the largest, which is the likeliest to contain a
 * member. Its empty sources are dropped.
 */
static void sort_sources(struct bzd_combination *job) {
    const size_t fixed = job->options.kind == BLITZDB_DIFFERENCE;
    for (struct bzd_combined_source *source = job->sources; source < job->sources + job->count; source++)
        source->order = (fixed ? -1 : 1) * (int64_t)bzd_value_count(source->value);
    qsort(job->sources + fixed, job->count - fixed, sizeof *job->sources, by_order);
    while (fixed && job->count > 1 && job->sources[job->count - 1].order == 0)
        job->count--;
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
 * Returns true if the stored items of the first two sets can be compared without decoding them, in an
 * intersection or in a difference of two sets.
 */
static bool compares_items(const struct bzd_combination *job) {
    const bool suits_kind = job->options.kind == BLITZDB_INTERSECTION
                                ? job->count > 1
                                : job->options.kind == BLITZDB_DIFFERENCE && job->count == 2;
    return suits_kind && !bzd_value_has_scores(job->result) && job->sources->value->trees->root != 0 &&
           !bzd_tree_is_intset(job->sources->value->trees) && has_hash_order(job->sources[1].value);
}

/**
 * Returns true if the job should compare its first two sets page by page. That is cheaper than looking up
 * each member of the first set, unless the second set is much larger.
 */
static bool goes_by_pages(const struct bzd_combination *job) {
    enum { READS_FOR_SEARCH = 8 };
    return compares_items(job) &&
           bzd_value_count(job->sources[1].value) < READS_FOR_SEARCH * bzd_value_count(job->sources->value) &&
           has_hash_order(job->sources[0].value);
}

/**
 * Estimates the work that is saved by reading a source from start to end, instead of searching it for each of
 * the candidates. The unit is the work of reading one member and looking it up in a hash table.
 */
static uint64_t saving_of_reading(const struct bzd_combined_source *source, uint64_t candidates) {
    const bool is_slow =
        source->value->type == &bzd_type_sorted_set || bzd_tree_is_intset(source->value->trees);
    const uint64_t searching = candidates * (is_slow ? 4 : 2);
    const uint64_t reading = bzd_value_count(source->value);
    return searching > reading ? searching - reading : 0;
}

/** Returns true if sift_in_table() saves more work than it needs to fill its table. */
static bool is_table_worthwhile(const struct bzd_combination *job) {
    const uint64_t candidates = bzd_value_count(job->sources->value);
    uint64_t saving = 0;
    for (size_t i = 1; i < job->count; i++)
        saving += saving_of_reading(&job->sources[i], candidates);
    return saving > candidates && job->options.limit == 0;
}

/** Raises the mark of a candidate that the source being read contains, and counts it in `length`. */
static int mark_candidate(void *user, const blitzdb_element *element, uint32_t hash) {
    struct bzd_combination *job = user;
    blitzdb_element *member = bzd_members_find(&job->members, bzd_element_name(element), hash);
    if (member != NULL && member->value_size == job->candidate_mark) {
        member->value_size++;
        member->score = aggregate(job, member->score, score_in(job, job->walked, element));
        job->length++;
    }
    return 0;
}

/** Removes the members that are no longer candidates, or that the remaining sources rule out. */
static void keep_candidates(struct bzd_combination *job) {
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
static int sift_in_table(struct bzd_combination *job) {
    const bool intersects = job->options.kind == BLITZDB_INTERSECTION;
    uint64_t candidates = job->members.expected_count = bzd_value_count(job->sources->value);
    job->walked = job->sources;
    job->candidate_mark = 0;
    const int answer = bzd_members_show_hashed(&job->members, job->walked->value, unite, job);
    if (answer != 0)
        return answer;
    struct bzd_combined_source *unread_end = job->sources + 1;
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

static const struct bzd_combined_source *largest_source(const struct bzd_combination *job) {
    const struct bzd_combined_source *largest = job->sources;
    for (const struct bzd_combined_source *source = job->sources; source < job->sources + job->count;
         source++)
        largest = bzd_value_count(source->value) > bzd_value_count(largest->value) ? source : largest;
    return largest;
}

/**
 * Returns true if the result should be made by editing a copy of `base`. The members that only `base` has
 * must reach the result unchanged, and the result must be too large to be compact or an intset.
 */
static bool is_close_to(const struct bzd_combination *job, const struct bzd_combined_source *base) {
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
    for (const struct bzd_combined_source *source = job->sources; source < job->sources + job->count;
         source++)
        others += source != base ? bzd_value_count(source->value) : 0;
    /* An intset that outgrows its page would be converted member by member. */
    if (removes ? count <= others + BZD_INTSET_MAX
                : bzd_tree_is_intset(base->value->trees) && count + others > BZD_INTSET_MAX)
        return false;
    const bool edits_in_bulk =
        !removes && !bzd_value_has_scores(job->result) && !bzd_tree_is_intset(base->value->trees);
    return others * (edits_in_bulk ? 1 : LOADS_FOR_EDIT) <= count &&
           count - (removes ? others : 0) > job->members.heap->set_limit.length_max &&
           !bzd_tree_is_compact(base->value->trees);
}

/** Calls `see` for each member of all sources but `except`, which may be NULL. */
static int show_sources(struct bzd_combination *job, const struct bzd_combined_source *except,
                        bzd_hashed_member_fn see) {
    int answer = 0;
    for (job->walked = job->sources; answer == 0 && job->walked < job->sources + job->count; job->walked++)
        if (job->walked != except)
            answer = bzd_members_show_hashed(&job->members, job->walked->value, see, job);
    return answer;
}

/** Adds an edit to the delta if a member of the other sources changes the copy. */
static int plan_edit(void *user, const blitzdb_element *member, uint32_t unused_hash) {
    (void)unused_hash;
    struct bzd_combination *job = user;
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

static bool is_target(const struct bzd_combination *job, const struct bzd_combined_source *source) {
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
static blitzdb_status copy_base(struct bzd_combination *job, const struct bzd_combined_source *base) {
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
static int edit_copy(struct bzd_combination *job, const struct bzd_combined_source *base) {
    struct bzd_buffer *edits = &job->delta;
    /* In a union with scores, a member of several sources needs a single edit that combines all its scores.
     * In the other cases, a repeated edit is harmless. */
    const bool aggregates = job->options.kind == BLITZDB_UNION && bzd_value_has_scores(job->result);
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
static bool reaches_limit_early(struct bzd_combination *job) {
    enum { LIMIT_MAX = 4, LOOKUPS = 16, PARTS = LOOKUPS + 1, STRIDE = 10 };
    const struct bzd_value *first = job->sources->value;
    const uint64_t count = bzd_value_count(first);
    if (job->options.limit - 1 >= LIMIT_MAX || wants_members(job) || count < 4 * LOOKUPS)
        return false;
    /* PARTS is prime, so the stride visits each boundary between two parts once. */
    for (unsigned part = STRIDE; part != 0; part = (part + STRIDE) % PARTS) {
        const struct bzd_rank_range member = {.rank = count * part / PARTS, .count = 1};
        if (bzd_rank_range_show(first, &member, sift, job) == ENOUGH)
            return true;
    }
    job->length = 0;
    return false;
}

/** Collects the members of an intersection or a difference. */
static int sift_sources(struct bzd_combination *job) {
    job->skipped = 1;
    const bool by_pages = goes_by_pages(job);
    if (!by_pages && is_table_worthwhile(job))
        return sift_in_table(job);
    if (!by_pages && !(compares_items(job) && bzd_limit_allows_prefetch(job->options.limit)))
        return sift_all(job);
    if (reaches_limit_early(job))
        return ENOUGH;
    job->skipped = 2;
    return (by_pages ? bzd_tree_compare
                     : bzd_tree_search_all)(job->sources[0].value->trees, job->sources[1].value->trees,
                                            job->options.kind == BLITZDB_INTERSECTION, sift_item, job);
}

/**
 * Computes a set without scores as an array of integers. The array starts with the first source or, for a
 * union, with all sources. Returns false if they do not fit, or if the result could have other members than
 * integers. A limit ends only the search in the last source early. With a limit, the array is therefore used
 * only if there are two sources, or if the second source is an intset, which is fast to search.
 */
static bool combine_integers(const struct bzd_combination *job, struct bzd_integer_set *set) {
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
static __attribute__((noinline)) int collect_integers(struct bzd_combination *job) {
    struct bzd_integer_set set;
    bool is_compact;
    if (bzd_value_has_scores(job->result) || (job->options.target == NULL && goes_by_pages(job)) ||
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
static int compute(struct bzd_combination *job) {
    const bool is_union = job->options.kind == BLITZDB_UNION;
    const struct bzd_combined_source *base = is_union ? largest_source(job) : job->sources;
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

/** Estimates the number of members that computing the whole result visits. Long members count as several. */
static uint64_t estimate_work(const struct bzd_combination *job) {
    uint64_t all = 0, first = 0;
    for (size_t i = job->count; i-- > 0; all += first)
        first = bzd_value_count(job->sources[i].value) +
                bzd_value_bytes(job->sources[i].value) / BYTES_PER_MEMBER;
    const uint64_t lookups = first * job->count;
    return job->options.kind == BLITZDB_UNION || all < lookups ? all : lookups;
}

/**
 * Handles sources that are too large for `work_max`. A count can still reach its limit early, so this looks
 * up members until it has used half of `work_max`. It stops there because the caller
 * repeats the whole work after a failure.
 */
static int try_to_reach_limit(struct bzd_combination *job) {
    job->visits_max = job->options.work_max / 2 / job->count;
    if (job->options.kind == BLITZDB_UNION || wants_members(job) || job->options.limit - 1 >= job->visits_max)
        return BLITZDB_TOO_LARGE;
    job->skipped = 1;
    return reaches_limit_early(job) ? ENOUGH : sift_all(job);
}

blitzdb_status bzd_combination_compute(struct bzd_combination *job) {
    bool only_counts_sets = !wants_members(job);
    for (size_t i = 0; i < job->count; i++)
        only_counts_sets &= job->sources[i].value->type != &bzd_type_sorted_set;
    if (only_counts_sets) /* A count needs no scores, and the methods for plain sets are faster. */
        bzd_value_init(job->result, job->result->trees->home, &bzd_type_set);
    if (job->count > 1 && (job->options.kind != BLITZDB_UNION || bzd_value_has_scores(job->result)))
        sort_sources(job);
    const bool is_too_large = job->options.work_max != 0 && estimate_work(job) > job->options.work_max;
    const int answer = is_too_large ? try_to_reach_limit(job) : compute(job);
    return answer < 0 ? answer : BLITZDB_OK;
}
