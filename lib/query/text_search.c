#include "query/text_search.h"

#include "base/elementary.h"
#include "query/hits.h"

enum {
    RANGE_POSTINGS = 2048, /* the expected number of candidates in a range of documents */
    SEEK_POSTINGS = 64,    /* Finding a word costs about as much as reading this many postings. */
    LOOKUP_POSTINGS = 8,   /* One candidate from a field's tree costs as much as this many postings. */
    FORMS_MANY = 8,        /* The matches of a term with more forms than this may be cached. */
    BEST_MAX = 4096,       /* If a query wants at most this many rows, low scores are dropped early. */
};

struct text_search {
    struct bzd_text_hooks hooks;
    struct bzd_hits hits;
    /* The batch that the scan's callback is receiving, or NULL. The `code` of each pair holds that key's
     * score, as the bits of a double. */
    const struct bzd_key_batch *scored;
    unsigned scored_at; /* the key of that batch whose score was read last */
    bool has_best;
    float best; /* the highest score of all matches */
};

static void evaluate(struct bzd_hits *hits, const struct bzd_plan *plan, struct bzd_hit_scope candidates);

static struct bzd_hit_scope everything(const struct bzd_hits *hits) {
    return (struct bzd_hit_scope){.to = hits->execution->view.text.documents.end};
}

/** Puts the entries of up to 64 hits, from the position `at` on, into a batch. Returns their number. */
static unsigned fill_batch(const struct bzd_hits *hits, size_t at, size_t end, struct bzd_key_batch *batch) {
    const unsigned count = end - at < BZD_KEY_BATCH_MAX ? (unsigned)(end - at) : BZD_KEY_BATCH_MAX;
    batch->execution = hits->execution;
    batch->coded = NULL;
    batch->loaded = batch->started = 0;
    batch->filled = count;
    for (unsigned i = 0; i < count; i++)
        batch->pairs[i] = (struct bzd_pair){
            bzd_bits_of_double((double)hits->all[at + i].score),
            bzd_documents_entry(&hits->execution->view.text.documents, hits->all[at + i].document)};
    return count;
}

/**
 * Keeps those hits from the position `first` on whose entries match a plan. The function is not inlined,
 * because its batch would then be on the stack once for each level of the filter.
 */
static __attribute__((noinline)) void keep_by_entries(struct bzd_hits *hits, size_t first,
                                                      const struct bzd_plan *plan) {
    struct bzd_key_batch batch;
    const size_t end = hits->top;
    hits->top = first;
    for (size_t at = first; at < end; at += batch.filled) {
        const unsigned count = fill_batch(hits, at, end, &batch);
        if (!bzd_execution_spend(hits->execution, (uint64_t)count * BZD_POSTINGS_PER_KEY / 2))
            return;
        for (uint64_t keys = bzd_plan_select_by_entries(plan, &batch, bzd_key_batch_first(count)); keys != 0;)
            hits->all[hits->top++] = hits->all[at + bzd_key_batch_next(&keys)];
    }
}

static void push_terms(struct bzd_hits *hits, const struct bzd_plan *test, struct bzd_hit_scope candidates) {
    const size_t first = hits->top;
    bzd_hits_push_term(hits, test->terms, candidates);
    for (const struct bzd_term *term = test->terms->next; term != NULL && hits->top > first;
         term = term->next) {
        const size_t second = hits->top;
        bzd_hits_push_term(hits, term, bzd_hits_from(hits, first));
        bzd_hits_narrow(hits, first, second);
    }
    if (test->terms->needs_text)
        keep_by_entries(hits, first, test);
}

/* ---- Entries as documents ---- */

static void push_copy(struct bzd_hits *hits, const void *first, size_t index,
                      struct bzd_hit_scope candidates) {
    (void)candidates;
    if (bzd_hits_reserve(hits, 1))
        hits->all[hits->top++] = hits->all[*(const size_t *)first + index];
}

/** Pushes a sorted copy of the hits from the position `first` on, and returns its position. */
static size_t push_sorted(struct bzd_hits *hits, size_t first) {
    const size_t end = hits->top;
    bzd_hits_unite(hits, &(struct bzd_union){push_copy, &first, true}, 0, end - first, everything(hits));
    return end;
}

/** Pushes the document of an entry, which the view contains. */
static void push_entry(struct bzd_hits *hits, const uint8_t *entry) {
    uint32_t document;
    if (bzd_document_find(hits->execution->view.keys[1], entry, &document) && bzd_hits_reserve(hits, 1))
        hits->all[hits->top++] = (struct bzd_hit){document, 0};
}

/** Pushes the documents of some keys, in the order of the keys. It is a ::bzd_key_batch_fn. */
static bool push_keys(void *hits, struct bzd_key_batch *batch, uint64_t keys) {
    while (keys != 0)
        push_entry(hits, batch->pairs[bzd_key_batch_next(&keys)].entry);
    return batch->execution->status == BLITZDB_OK;
}

/**
 * Pushes the candidates that match a plan. The first call computes and caches all matches of the plan, and
 * each call filters that list.
 */
static __attribute__((noinline)) void push_cached(struct bzd_hits *hits, struct bzd_plan *plan,
                                                  struct bzd_hit_scope candidates) {
    if (plan->cache == NULL) {
        const size_t base = hits->top;
        struct bzd_index_scan scan = {
            .execution = hits->execution, .root = plan, .take = push_keys, .user = hits};
        if (plan->has_text)
            push_terms(hits, plan, everything(hits));
        else
            bzd_index_scan(&scan, NULL);
        /* `effort` limits each scan separately, so the work is also charged here to limit the total. */
        bzd_execution_spend(hits->execution, scan.examined * BZD_POSTINGS_PER_KEY);
        const size_t first = plan->has_text ? base : push_sorted(hits, base), count = hits->top - first;
        hits->top = base;
        plan->cache = bzd_execution_alloc(hits->execution, count + 1, sizeof *plan->cache);
        if (plan->cache == NULL)
            return;
        plan->cache_count = count;
        if (count > 0)
            memcpy(plan->cache, hits->all + first, count * sizeof *plan->cache);
    }
    bzd_hits_push_from(hits, plan->cache, plan->cache_count, candidates);
}

/* ---- Operators ---- */

/** Narrows the list at `first` to the documents that match a part of an AND. */
static void require(struct bzd_hits *hits, size_t first, const struct bzd_plan *part) {
    const size_t second = hits->top;
    if (second == first)
        return;
    evaluate(hits, part, bzd_hits_from(hits, first));
    bzd_hits_narrow(hits, first, second);
}

/** Gives the score 1 to the hits from the position `first` on, if `plan` is a condition without text. */
static void score_condition(struct bzd_hits *hits, size_t first, const struct bzd_plan *plan) {
    for (size_t i = first; !plan->has_text && i < hits->top; i++)
        hits->all[i].score = 1;
}

static void push_and(struct bzd_hits *hits, const struct bzd_plan *all, struct bzd_hit_scope candidates) {
    static const float score_max = 1e20F; /* This cap keeps nested weights from overflowing. */
    const struct bzd_plan *rarest = all->parts, *end = all->parts + all->part_count;
    const size_t first = hits->top;
    for (const struct bzd_plan *part = all->parts; part < end; part++)
        if (part->has_text && (!rarest->has_text || part->cost < rarest->cost))
            rarest = part;
    const struct bzd_plan *driver =
        candidates.count == 0 && all->cost < rarest->cost / LOOKUP_POSTINGS ? all->cheapest : rarest;
    evaluate(hits, driver, candidates);
    if (driver != rarest)
        require(hits, first, rarest);
    for (int wants_text = 1; wants_text >= 0; wants_text--)
        for (const struct bzd_plan *part = all->parts; part < end; part++)
            if (part->has_text == wants_text && part != driver && part != rarest)
                require(hits, first, part);
    if (all->filter->test != BLITZDB_TEST_WEIGHT)
        return;
    score_condition(hits, first, rarest);
    for (size_t i = first; i < hits->top; i++)
        hits->all[i].score = (hits->all[i].score < score_max ? hits->all[i].score : score_max) * all->weight;
}

static void push_part(struct bzd_hits *hits, const void *parts, size_t index,
                      struct bzd_hit_scope candidates) {
    const struct bzd_plan *part = (const struct bzd_plan *)parts + index;
    const size_t first = hits->top;
    evaluate(hits, part, candidates);
    if (index > 0 && part->parent->filter->test == BLITZDB_TEST_OPTIONAL) /* Part 0 matches every key. */
        score_condition(hits, first, part);
}

static void push_or(struct bzd_hits *hits, const struct bzd_plan *any, struct bzd_hit_scope candidates) {
    const bool takes_best =
        hits->execution->query.scorer == BLITZDB_SCORER_DISMAX && any->filter->test == BLITZDB_TEST_OR;
    const struct bzd_union parts = {push_part, any->parts, takes_best};
    const size_t first = hits->top;
    bzd_hits_unite(hits, &parts, 0, any->part_count, candidates);
    if (any->filter->test == BLITZDB_TEST_NOT)
        bzd_hits_negate(hits, first, candidates);
}

/** Pushes the candidates that match a plan, with their scores. */
static void evaluate(struct bzd_hits *hits, const struct bzd_plan *plan, struct bzd_hit_scope candidates) {
    /* Only the plan's cache and `seeks` are changed. */
    struct bzd_plan *state = (struct bzd_plan *)(uintptr_t)plan;
    const size_t first = hits->top;
    if (plan->cost == 0 || !bzd_execution_step(hits->execution, 1))
        return;
    if (plan->terms != NULL) {
        /* A term with many forms (see text_term.h) is cached once the repeated lookups of its forms have cost
         * as much as reading all of its postings. */
        state->seeks += plan->terms->form_count;
        if (plan->terms->form_count > FORMS_MANY && plan->seeks > plan->cost / SEEK_POSTINGS)
            push_cached(hits, state, candidates);
        else
            push_terms(hits, plan, candidates);
    } else if (candidates.count == 0 &&
               plan->cost > (plan->has_text ? BZD_UNKNOWN - 1 : hits->execution->key_count)) {
        bzd_hits_push_all(hits, candidates);
        require(hits, first, plan);
    } else if (plan->has_text) {
        (bzd_plan_is_and(plan) ? push_and : push_or)(hits, plan, candidates);
    } else if (candidates.count == 0) {
        push_cached(hits, state, candidates);
    } else {
        /* Negating an empty list pushes a copy of the candidates. */
        bzd_hits_negate(hits, first, candidates);
        if (plan->field != NULL || plan->part_count > 0)
            keep_by_entries(hits, first, plan);
    }
}

/* ---- The interface to the rest of the query ---- */

static uint64_t select_keys(const struct bzd_plan *plan, struct bzd_key_batch *batch, uint64_t keys) {
    struct bzd_hits *hits = &((struct text_search *)batch->execution->text)->hits;
    const size_t base = hits->top;
    push_keys(hits, batch, keys);
    const size_t sorted = push_sorted(hits, base), found = hits->top;
    uint64_t passed = 0;
    if (batch->execution->status == BLITZDB_OK)
        evaluate(hits, plan, bzd_hits_from(hits, sorted));
    for (size_t at = base; at < sorted && batch->execution->status == BLITZDB_OK; at++) {
        const unsigned key = bzd_key_batch_next(&keys);
        for (size_t i = found; i < hits->top; i++)
            passed |= (uint64_t)(hits->all[i].document == hits->all[at].document) << key;
    }
    hits->top = base;
    return passed;
}

/**
 * Pushes the unexpired matches of the next range of documents, and advances `*from`. Returns false at the
 * end.
 */
static bool push_next_range(struct bzd_hits *hits, const struct bzd_plan *root, uint32_t *from) {
    const struct bzd_view *view = &hits->execution->view;
    const struct bzd_documents *documents = &view->text.documents;
    const uint64_t end = documents->end, first = hits->top;
    if (*from >= end || root->cost == 0)
        return false;
    const uint64_t effort = hits->execution->query.effort;
    const uint64_t to = *from + end * (effort - 1 < RANGE_POSTINGS ? effort : RANGE_POSTINGS) /
                                    (root->cost < end ? root->cost : end);
    const struct bzd_hit_scope range = {.from = *from, .to = (uint32_t)(to < end ? to : end)};
    evaluate(hits, root, range);
    *from = range.to;
    size_t kept = view->due_count > 0 ? first : hits->top;
    for (size_t i = kept; i < hits->top; i++)
        if (bzd_view_has_document(view, hits->all[i].document, NULL))
            hits->all[kept++] = hits->all[i];
    hits->top = kept;
    return hits->execution->status == BLITZDB_OK;
}

/**
 * Keeps the hits from the position `first` on that can still be among the best `count`. `best` is a min-heap
 * of the best scores so far, which is initially all zeros.
 */
static void keep_best(struct bzd_hits *hits, size_t first, float *best, size_t count) {
    size_t kept = first;
    for (size_t i = first; i < hits->top; i++) {
        const float score = hits->all[i].score;
        if (score < best[0])
            continue;
        size_t at = 0;
        for (size_t child = 1; child < count; at = child, child = 2 * child + 1) {
            child += child + 1 < count && best[child + 1] < best[child];
            if (best[child] >= score)
                break;
            best[at] = best[child];
        }
        best[at] = score;
        hits->all[kept++] = hits->all[i];
    }
    hits->top = first;
    for (size_t i = first; i < kept; i++)
        if (hits->all[i].score >= best[0])
            hits->all[hits->top++] = hits->all[i];
}

/**
 * Passes the hits from the position `first` on to the scan's callback. Returns false if the scan must end.
 */
static bool emit_hits(struct text_search *search, struct bzd_index_scan *scan, size_t first) {
    struct bzd_key_batch batch;
    const size_t end = search->hits.top;
    bool goes_on = true;
    for (size_t at = first; at < end && goes_on; at += batch.filled) {
        const unsigned count =
            fill_batch(&search->hits, at, at + bzd_index_scan_next_count(scan, end - at), &batch);
        if (count == 0)
            return bzd_execution_fail_over_budget(scan->execution);
        scan->examined += count;
        scan->is_short = false;
        search->scored = scan->root == search->hooks.root ? &batch : NULL;
        search->scored_at = 0;
        goes_on = bzd_execution_step(scan->execution, count) &&
                  scan->take(scan->user, &batch, bzd_key_batch_first(count));
        search->scored = NULL;
    }
    return goes_on;
}

static void scan_matches(struct bzd_index_scan *scan) {
    struct text_search *search = (struct text_search *)scan->execution->text;
    struct bzd_hits *hits = &search->hits;
    const uint32_t scorer = scan->execution->query.scorer;
    /* These two scorers can map different raw scores to the same result. A hit with a lower raw score could
     * then still tie, so nothing is pruned for them. */
    const bool prunes = scan->best_count - 1 < BEST_MAX && scorer != BLITZDB_SCORER_BM25_TANH &&
                        scorer != BLITZDB_SCORER_CONSTANT;
    float *best =
        prunes ? bzd_execution_alloc(scan->execution, (size_t)scan->best_count, sizeof *best) : NULL;
    const size_t base = hits->top;
    uint32_t from = 0;
    for (size_t first = base; push_next_range(hits, scan->root, &from); first = hits->top) {
        const size_t end = hits->top;
        if (best != NULL) { /* The remaining hits are held back, because later ranges may have better ones. */
            keep_best(hits, first, best, (size_t)scan->best_count);
            scan->skipped += end - hits->top;
            if (hits->top - base < RANGE_POSTINGS && from < everything(hits).to)
                continue;
            const size_t waiting = hits->top;
            hits->top = base;
            for (size_t i = base; i < waiting; i++)
                if (hits->all[i].score >= best[0])
                    hits->all[hits->top++] = hits->all[i];
            scan->skipped += waiting - hits->top;
        }
        if (!emit_hits(search, scan, base))
            break;
        hits->top = base;
    }
    hits->top = base;
}

bool bzd_text_search_begin(struct bzd_execution *execution, const struct bzd_plan *root) {
    struct text_search *search = bzd_execution_alloc(execution, 1, sizeof *search);
    if (search == NULL)
        return false;
    *search = (struct text_search){.hooks = {select_keys, scan_matches, root}, .hits.execution = execution};
    execution->text = &search->hooks;
    return true;
}

static double score_of(struct text_search *search, const uint8_t *entry) {
    struct bzd_hits *hits = &search->hits;
    for (const struct bzd_key_batch *batch = search->scored;
         batch != NULL && search->scored_at < batch->filled; search->scored_at++)
        if (batch->pairs[search->scored_at].entry == entry)
            return bzd_double_of_bits(batch->pairs[search->scored_at].code);
    const size_t first = hits->top;
    search->scored_at = 0;
    push_entry(hits, entry);
    require(hits, first, search->hooks.root);
    const double score = hits->top > first ? (double)hits->all[first].score : 0;
    hits->top = first;
    return score;
}

static double best_score(struct text_search *search) {
    struct bzd_hits *hits = &search->hits;
    const size_t first = hits->top;
    for (uint32_t from = 0; !search->has_best && push_next_range(hits, search->hooks.root, &from);
         hits->top = first)
        for (size_t i = first; i < hits->top; i++)
            search->best = hits->all[i].score > search->best ? hits->all[i].score : search->best;
    hits->top = first;
    search->has_best = true;
    return (double)search->best;
}

double bzd_text_search_score(struct bzd_execution *execution, const uint8_t *entry) {
    struct text_search *search = (struct text_search *)execution->text;
    const uint32_t scorer = execution->query.scorer;
    if (scorer == BLITZDB_SCORER_CONSTANT || search == NULL)
        return scorer == BLITZDB_SCORER_CONSTANT;
    const uint64_t effort = execution->query.effort, postings = execution->postings;
    execution->query.effort = 0; /* Exceeding `effort` must not fail a query that has returned a row. */
    double score = score_of(search, entry);
    if (scorer == BLITZDB_SCORER_BM25_NORM && score > 0)
        score /= best_score(search);
    execution->query.effort = effort;
    execution->postings = postings;
    return scorer == BLITZDB_SCORER_BM25_TANH ? 1 - 2 / (bzd_exp(score / 2) + 1) : score;
}
