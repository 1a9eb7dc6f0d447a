#include "query/hits.h"

enum { CAPACITY_MIN = 256 };

bool bzd_hits_reserve(struct bzd_hits *hits, size_t count) {
    if (count > hits->capacity - hits->top) {
        const size_t capacity = 2 * hits->capacity + count + CAPACITY_MIN;
        struct bzd_hit *all =
            bzd_execution_grow(hits->execution, hits->all, hits->top, capacity, sizeof *all);
        if (all == NULL)
            return false;
        hits->all = all;
        hits->capacity = capacity;
    }
    return bzd_execution_step(hits->execution, count / BZD_POSTINGS_PER_KEY);
}

/** Replaces the two lists at `first` and `second` with their union. */
static void merge(struct bzd_hits *hits, size_t first, size_t second, bool takes_maximum) {
    if (first == second || second == hits->top || hits->all[second - 1].document < hits->all[second].document)
        return;
    if (!bzd_hits_reserve(hits, second - first)) {
        hits->top = second;
        return;
    }
    struct bzd_hit *to = hits->all + first, *right = hits->all + second, *right_end = hits->all + hits->top;
    const struct bzd_hit *left = memcpy(right_end, to, (second - first) * sizeof *to),
                         *left_end = left + (second - first);
    while (left < left_end && right < right_end) {
        const struct bzd_hit a = *left, b = *right;
        *to = *(a.document < b.document ? left : right);
        if (a.document == b.document)
            to->score = takes_maximum ? (a.score > b.score ? a.score : b.score) : a.score + b.score;
        to++;
        left += a.document <= b.document;
        right += b.document <= a.document;
    }
    const struct bzd_hit *rest = left < left_end ? left : right;
    const size_t count = (size_t)(left_end - left) + (size_t)(right_end - right);
    memmove(to, rest, count * sizeof *to);
    hits->top = (size_t)(to - hits->all) + count;
}

void bzd_hits_unite(struct bzd_hits *hits, const struct bzd_union *of, size_t begin, size_t end,
                    struct bzd_hit_scope candidates) {
    if (end - begin == 1)
        of->push(hits, of->operands, begin, candidates);
    if (end - begin <= 1 || hits->execution->status != BLITZDB_OK)
        return;
    const size_t first = hits->top, middle = begin + (end - begin) / 2;
    bzd_hits_unite(hits, of, begin, middle, candidates);
    const size_t second = hits->top;
    bzd_hits_unite(hits, of, middle, end, candidates);
    merge(hits, first, second, of->takes_maximum);
}

void bzd_hits_narrow(struct bzd_hits *hits, size_t first, size_t second) {
    struct bzd_hit *all = hits->all;
    size_t to = first;
    for (size_t i = second; i < hits->top; i++) {
        while (all[first].document < all[i].document)
            first++;
        all[to++] = (struct bzd_hit){all[i].document, all[first++].score + all[i].score};
    }
    hits->top = to;
}

void bzd_hits_negate(struct bzd_hits *hits, size_t first, struct bzd_hit_scope candidates) {
    const size_t end = hits->top;
    size_t at = first, to = end;
    hits->top = bzd_hits_reserve(hits, candidates.count) ? end : first;
    if (hits->execution->status != BLITZDB_OK)
        return;
    for (size_t i = candidates.first; i < candidates.first + candidates.count; i++)
        if (at < end && hits->all[at].document == hits->all[i].document)
            at++;
        else
            hits->all[to++] = (struct bzd_hit){hits->all[i].document, 0};
    memmove(hits->all + first, hits->all + end, (to - end) * sizeof *hits->all);
    hits->top = first + to - end;
}

/**
 * Returns the number of hits of a list that come before a document. It uses a galloping search, which is
 * fastest if that number is small.
 */
static size_t count_before(const struct bzd_hit *list, size_t count, uint32_t document) {
    size_t before = 0, step = 1;
    for (; before + step <= count && list[before + step - 1].document < document; step *= 2)
        before += step;
    for (; step > 0; step /= 2)
        before += before + step <= count && list[before + step - 1].document < document ? step : 0;
    return before;
}

void bzd_hits_push_from(struct bzd_hits *hits, const struct bzd_hit *list, size_t count,
                        struct bzd_hit_scope candidates) {
    size_t at = count_before(list, count, candidates.from);
    const size_t end = count_before(list, count, candidates.to);
    if (at == end || !bzd_hits_reserve(hits, candidates.count > 0 ? candidates.count : end - at))
        return;
    while (candidates.count == 0 && at < end)
        hits->all[hits->top++] = list[at++];
    for (size_t i = candidates.first; i < candidates.first + candidates.count; i++) {
        at += count_before(list + at, end - at, hits->all[i].document);
        if (at < end && list[at].document == hits->all[i].document)
            hits->all[hits->top++] = list[at];
    }
}

void bzd_hits_push_all(struct bzd_hits *hits, struct bzd_hit_scope candidates) {
    const struct bzd_documents *documents = &hits->execution->view.text.documents;
    if (!bzd_execution_spend(hits->execution, candidates.to - candidates.from) ||
        !bzd_hits_reserve(hits, candidates.to - candidates.from))
        return;
    for (uint32_t document = candidates.from; document < candidates.to; document++)
        if (bzd_documents_entry(documents, document) != NULL)
            hits->all[hits->top++] = (struct bzd_hit){document, 0};
}

/* ---- Terms ---- */

/**
 * Adds the postings of a run to the list at `first`, with their weighted frequencies as scores. It advances
 * `candidates` past those that it has handled. Returns false if it has passed the last candidate.
 */
static bool push_run(struct bzd_hits *hits, size_t first, struct bzd_posting_run run, uint64_t fields,
                     struct bzd_hit_scope *candidates) {
    enum { STRIDE = 8 };
    const struct bzd_view *view = &hits->execution->view;
    const double *weights = view->declared->weights;
    const struct bzd_hit *candidate = hits->all + candidates->first;
    struct bzd_hit *to = hits->all + hits->top;
    const bool is_list = candidates->count > 0,
               fields_expire = view->due_count > 0 && view->declared->type == BLITZDB_TYPE_HASH;
    const uint32_t upper = (uint32_t)(run.upper >> BZD_POSTING_DOCUMENT_SHIFT), end = candidates->to;
    uint32_t latest = hits->top > first ? to[-1].document : UINT32_MAX;
    for (; run.at < run.end; run.at++) {
        const uint32_t document = upper | *run.at >> BZD_POSTING_DOCUMENT_SHIFT;
        const unsigned field = (*run.at >> BZD_POSTING_FIELD_SHIFT) % BLITZDB_INDEX_FIELDS_MAX;
        if (document >= end)
            break;
        while (is_list && candidate->document < document)
            candidate++;
        if (is_list && candidate->document != document) {
            while (run.end - run.at > STRIDE &&
                   (upper | run.at[STRIDE] >> BZD_POSTING_DOCUMENT_SHIFT) < candidate->document)
                run.at += STRIDE;
        } else if ((fields >> field & 1) != 0 &&
                   (!fields_expire || bzd_view_has_document(view, document, &view->fields[field]))) {
            const float frequency =
                (float)(*run.at & BZD_FREQUENCY_MAX) * (weights != NULL ? (float)weights[field] : 1);
            if (document == latest)
                to[-1].score += frequency;
            else
                *to++ = (struct bzd_hit){latest = document, frequency};
        }
    }
    hits->top = (size_t)(to - hits->all);
    candidates->first = (size_t)(candidate - hits->all);
    candidates->from = is_list ? candidate->document : candidates->from;
    return run.at == run.end;
}

static void push_form(struct bzd_hits *hits, const void *forms, size_t index,
                      struct bzd_hit_scope candidates) {
    const struct bzd_form *form = (const struct bzd_form *)forms + index;
    const size_t first = hits->top;
    struct bzd_posting_run run;
    for (uint64_t next = 0;; next = (run.upper | run.end[-1]) + 1) {
        const uint64_t wanted = (uint64_t)candidates.from << BZD_POSTING_DOCUMENT_SHIFT;
        if (!bzd_postings_seek(hits->execution->view.text.postings, form->word, next > wanted ? next : wanted,
                               &run) ||
            !bzd_slice_equal(run.word, form->word))
            return;
        const size_t count = (size_t)(run.end - run.at);
        if (!bzd_execution_spend(hits->execution, candidates.count > 0 && candidates.count < count
                                                      ? candidates.count
                                                      : count) ||
            !bzd_hits_reserve(hits, count) || !push_run(hits, first, run, form->fields, &candidates))
            return;
    }
}

void bzd_hits_push_term(struct bzd_hits *hits, const struct bzd_term *term, struct bzd_hit_scope candidates) {
    static const float k1 = 1.2F, b = 0.75F; /* the usual parameters of BM25 */
    const struct bzd_documents *documents = &hits->execution->view.text.documents;
    const uint32_t scorer = hits->execution->query.scorer;
    const size_t first = hits->top;
    bzd_hits_unite(hits, &(struct bzd_union){push_form, term->forms, false}, 0, term->form_count, candidates);
    if (scorer == BLITZDB_SCORER_DISMAX)
        return;
    const float per_word =
        documents->length > 0
            ? k1 * b * (float)((double)hits->execution->key_count / (double)documents->length)
            : 0;
    const float idf = term->idf;
    const struct bzd_document_page *page = NULL;
    uint32_t page_end = 0;
    for (size_t i = first; i < hits->top; i++) {
        struct bzd_hit *hit = &hits->all[i];
        if (page == NULL || hit->document > page_end) {
            page = bzd_documents_page(documents, hit->document);
            page_end = hit->document | (BZD_DOCUMENT_PAGE_SIZE - 1);
        }
        const struct bzd_document_stats stats = page->slots[hit->document % BZD_DOCUMENT_PAGE_SIZE].stats;
        const unsigned divisor = scorer == BLITZDB_SCORER_TFIDF ? stats.top_frequency : stats.length;
        if (scorer < BLITZDB_SCORER_TFIDF)
            hit->score =
                idf * (k1 + 1) * (hit->score / (hit->score + k1 * (1 - b) + per_word * (float)divisor));
        else
            hit->score = idf * (hit->score / (float)(divisor + (divisor == 0)));
    }
}
