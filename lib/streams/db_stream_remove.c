/** The calls of stream.h and stream_group.h that remove entries, or acknowledge them. */
#include "streams/db_stream_remove.h"
#include "base/struct_size.h"

enum {
    HOW_MANY = BLITZDB_STREAM_MAX_LENGTH | BLITZDB_STREAM_MIN_ID,
    MINDS_GROUPS = BLITZDB_STREAM_DROP_PENDING | BLITZDB_STREAM_ONLY_ACKED,
};

static bool has_both(unsigned flags, unsigned pair) {
    return (flags & pair) == pair;
}

/**
 * Adds the number of removed entries to the head row. The row then also stores the last id, because the entry
 * with that id may be gone.
 */
static void note_removed(struct bzd_stream_update *update, struct bzd_stream_head *head) {
    head->gone += update->outcome.removed;
    if (update->outcome.removed > 0)
        bzd_stream_update_put_head(update, head);
}

/* -- Entries that consumer groups still need --------------------------------------------------------- */

enum { WINDOW_MAX = 256 };

/** Consecutive entries that are compared with the consumer groups together. */
struct window {
    size_t count;
    blitzdb_stream_id ids[WINDOW_MAX];
    bool is_pending[WINDOW_MAX];
};

static bool seek_pending(const struct bzd_tree *rows, uint64_t group, blitzdb_stream_id id,
                         struct bzd_place *place_out) {
    const struct bzd_row_name name = bzd_name_of_pending(group, id);
    return bzd_row_seek(rows, &name, place_out);
}

/**
 * Looks up the ids of a window among the pending entries of one group. With DROP_PENDING it removes these
 * pending entries, and otherwise it sets `is_pending` in the window. Pending rows are ordered by group and
 * id, so the search also finds the next group that may have pending entries. Returns the number of that
 * group, or 0 if there is none.
 */
static uint64_t release_in_group(struct bzd_stream_update *update, struct window *window, uint64_t group) {
    const bool drops = bzd_stream_update_has(update, BLITZDB_STREAM_DROP_PENDING);
    /* A removal would invalidate a cursor in `now`, so DROP_PENDING iterates over the copy in `before`. */
    const struct bzd_tree *rows = drops ? update->before.trees : update->now->trees;
    struct bzd_place place;
    blitzdb_stream_id id;
    uint64_t owner;
    /* Pending ids whose entries were deleted are skipped. After this many, a search is faster than stepping.
     */
    enum { SKIPPED_MAX = 16 };
    for (size_t at = 0, skipped = SKIPPED_MAX;;) {
        const bool has_row = skipped == SKIPPED_MAX ? seek_pending(rows, group, window->ids[at], &place)
                                                    : bzd_place_step(&place, false);
        if (!has_row || !bzd_row_split_pending(bzd_place_item(&place), &owner, &id))
            return 0;
        if (owner != group) /* A lower number means that a number from a damaged file has overflowed. */
            return owner > group ? owner : 0;
        while (bzd_id_is_less(window->ids[at], id))
            if (++at == window->count)
                return group + 1;
        skipped = bzd_id_is_less(id, window->ids[at]) ? skipped % SKIPPED_MAX + 1 : 0;
        if (skipped > 0)
            continue;
        window->is_pending[at] = !drops;
        if (drops)
            (void)bzd_stream_update_remove(update, bzd_name_of_pending(group, id));
    }
}

/**
 * Returns true if the remaining groups need not be checked, because the window is empty or its only entry is
 * already known to be pending.
 */
static bool is_decided(const struct window *window) {
    return window->count == 0 || (window->count == 1 && window->is_pending[0]);
}

/**
 * With DROP_PENDING, removes the ids of a window from the pending entries of all groups. With ONLY_ACKED, it
 * instead marks the ids that are pending in any group, and shortens the window to the entries that all groups
 * have read.
 */
static void release_window(struct bzd_stream_update *update, struct window *window) {
    struct bzd_rows groups;
    if (bzd_stream_update_has(update, BLITZDB_STREAM_DROP_PENDING)) {
        for (uint64_t group = 0; window->count > 0 && (group = release_in_group(update, window, group)) != 0;)
            continue;
        return;
    }
    for (bzd_rows_of_groups(&groups, update->now); !is_decided(window) && bzd_rows_next(&groups);) {
        const blitzdb_element row = bzd_row_at(&groups.place);
        const struct bzd_stream_group group = bzd_group_of_row(&row);
        while (window->count > 0 && bzd_id_is_less(group.last_id, window->ids[window->count - 1]))
            window->count--;
        if (window->count > 0)
            (void)release_in_group(update, window, group.number);
    }
}

/** Applies release_window() to one id, and returns false if a group still needs the entry. */
static bool release(struct bzd_stream_update *update, blitzdb_stream_id id) {
    struct window window;
    window.count = 1;
    window.ids[0] = id;
    window.is_pending[0] = false;
    release_window(update, &window);
    return window.count > 0 && !window.is_pending[0];
}

/* -- Trimming ---------------------------------------------------------------------------------------- */

bool bzd_stream_take_options(const blitzdb_stream_options *given, struct bzd_stream_operation *operation) {
    if (!bzd_struct_copy(&operation->options, given, sizeof operation->options))
        return false;
    const unsigned flags = operation->flags = operation->options.flags;
    return flags < 2 * BLITZDB_STREAM_ONLY_ACKED && !has_both(flags, HOW_MANY) &&
           !has_both(flags, MINDS_GROUPS) &&
           !has_both(flags, BLITZDB_STREAM_GIVEN_ID | BLITZDB_STREAM_GIVEN_MS);
}

/* The approximate overhead in bytes that Redis has for each node of a stream, and for each entry. */
enum { NODE_OVERHEAD = 20, ENTRY_OVERHEAD = 3 };

/**
 * Approximate trimming removes only whole *steps*. A step is a run of consecutive entries that would fill one
 * node of a Redis stream. This structure measures one step while entries are added to it.
 */
struct step {
    const blitzdb_stream_options *options;
    uint64_t count, bytes;
};

/** Adds entries to a step if all of them fit. Returns false otherwise. */
static bool extend_step(struct step *step, uint64_t count, uint64_t item_bytes) {
    const uint64_t bytes = step->bytes + item_bytes + count * ENTRY_OVERHEAD;
    if (step->count + count > step->options->step || NODE_OVERHEAD + bytes >= step->options->step_bytes)
        return false;
    step->count += count;
    step->bytes = bytes;
    return true;
}

/**
 * Adds up to `most` consecutive entries of the current page to a step at once, and moves `place` past them.
 * It adds none if they do not all fit or if the page has blobs, and never adds the page's last entry.
 */
static void extend_within_page(struct step *step, struct bzd_place *place, uint64_t most) {
    uint64_t count = place->page->head.count - 1u - place->index;
    count = most < count ? most : count;
    count = step->options->step - step->count < count ? step->options->step - step->count : count;
    if ((place->page->head.flags & BZD_HAS_BLOBS) != 0)
        return;
    const uint8_t *end = bzd_page_body(place->page, place->index + (unsigned)count);
    if (extend_step(step, count, (uint64_t)(end - place->body))) {
        place->index += (unsigned)count;
        place->body = end;
    }
}

/**
 * Rounds the number of entries to trim down to whole steps (see `struct step`), as Redis trims only whole
 * nodes. The candidates are the `excess` entries that begin at rank `first`. A step is whole if the entry
 * after it would exceed the step's limit on entries or bytes. For a step at the end of the stream, that test
 * uses the new entry that the call is appending.
 */
static uint64_t count_whole_steps(const struct bzd_stream_update *update, uint64_t first, uint64_t excess) {
    enum { MEASURED_MAX = 10000, ID_SIZE = 8 };
    struct step step = {.options = &update->call.operation->options};
    /* Only the end of a very long range is measured, so that the cost stays bounded. */
    uint64_t whole = excess > MEASURED_MAX ? excess - MEASURED_MAX : 0;
    whole -= whole % step.options->step;
    struct bzd_place place;
    bzd_place_at_rank(&place, update->now->trees, first + whole);
    bool is_in_tree = first + whole < bzd_value_count(update->now);
    while (whole + step.count <= excess) {
        if (is_in_tree && (step.count <= 1 || place.index == 0))
            extend_within_page(&step, &place, excess - whole - step.count);
        const size_t size = is_in_tree ? bzd_place_item(&place).size : ID_SIZE + update->call.values.size;
        if (!extend_step(&step, 1, size)) {
            whole += step.count;
            step = (struct step){step.options, 1, size + ENTRY_OVERHEAD};
        }
        is_in_tree = is_in_tree && bzd_place_step(&place, false);
    }
    return whole;
}

struct bzd_ranks bzd_stream_excess(const struct bzd_stream_update *update, const blitzdb_stream_id *coming) {
    const blitzdb_stream_options *options = &update->call.operation->options;
    if (!bzd_stream_update_has(update, HOW_MANY))
        return (struct bzd_ranks){0};
    const uint64_t there = bzd_value_shown_count(update->now), length = there + (coming != NULL);
    const uint64_t first = bzd_value_count(update->now) - there;
    uint64_t kept = options->max_length;
    if (bzd_stream_update_has(update, BLITZDB_STREAM_MIN_ID)) {
        struct bzd_rows rows;
        bzd_rows_of_entries(&rows, update->now, options->min_id, BZD_ID_MAX);
        kept = bzd_rows_left(&rows) + (coming != NULL && !bzd_id_is_less(*coming, options->min_id));
    }
    uint64_t excess = length > kept ? length - kept : 0;
    if (options->limit != 0 && excess > options->limit)
        excess = options->limit;
    if (excess > 0 && excess < length && options->step > 1)
        excess = options->step_bytes != 0 ? count_whole_steps(update, first, excess)
                                          : excess - excess % options->step;
    return (struct bzd_ranks){first, first + excess};
}

/**
 * Fills a window with up to `most` ids, starting `left` entries before the end of the stream. With MIN_ID, it
 * stops at the first id that is not below `min_id`.
 */
static void fill_window(const struct bzd_stream_update *update, struct window *window, uint64_t left,
                        uint64_t most) {
    struct bzd_rows rows;
    bzd_rows_of_entries(&rows, update->now, BZD_ID_MIN, BZD_ID_MAX);
    rows.ranks.begin = rows.ranks.end - left;
    for (window->count = 0; window->count < most && bzd_rows_next(&rows); window->count++) {
        const blitzdb_stream_id id = window->ids[window->count] = bzd_rows_id(&rows);
        window->is_pending[window->count] = false;
        if (bzd_stream_update_has(update, BLITZDB_STREAM_MIN_ID) &&
            !bzd_id_is_less(id, update->call.operation->options.min_id))
            break;
    }
}

/** Removes the `count` entries that precede the last `left` entries. */
static void cut_before(struct bzd_stream_update *update, uint64_t left, uint64_t count) {
    const uint64_t end = bzd_value_count(update->now) - left;
    if (count > 0)
        bzd_stream_update_cut(update, (struct bzd_ranks){end - count, end});
}

/**
 * Trims a stream, taking its consumer groups into account. With ONLY_ACKED it skips pending entries, and
 * stops at the first entry that some group has not read. With DROP_PENDING it also removes the ids from the
 * groups. Positions are counted from the end of the stream, because the removals do not change such
 * positions.
 */
static __attribute__((noinline)) void trim_minding_groups(struct bzd_stream_update *update, uint64_t excess) {
    struct window window;
    uint64_t left = bzd_value_shown_count(update->now), run = 0, skipped = 0, most;
    do {
        most = excess + skipped < WINDOW_MAX ? excess + skipped : WINDOW_MAX;
        fill_window(update, &window, left, most);
        release_window(update, &window);
        for (size_t i = 0; i < window.count && excess > 0; i++, left--) {
            if (window.is_pending[i]) {
                cut_before(update, left, run);
                run = 0;
                skipped++;
            } else {
                run++;
                excess--;
                update->outcome.removed++;
            }
        }
    } while (window.count == most && excess > 0 && update->status == BLITZDB_OK);
    cut_before(update, left, run);
}

void bzd_stream_trim(struct bzd_stream_update *update, struct bzd_stream_head *head,
                     struct bzd_ranks excess) {
    if (excess.begin == excess.end)
        return;
    if (bzd_stream_update_has(update, MINDS_GROUPS) && head->groups_ever > 0) {
        trim_minding_groups(update, excess.end - excess.begin);
    } else {
        bzd_stream_update_cut(update, excess);
        update->outcome.removed = excess.end - excess.begin;
    }
    note_removed(update, head);
}

bool bzd_stream_trim_ahead(struct bzd_stream_update *update, struct bzd_stream_head head,
                           struct bzd_ranks excess) {
    if (excess.end - excess.begin != 1 || excess.end > bzd_value_count(update->now) ||
        bzd_stream_update_has(update, MINDS_GROUPS))
        return excess.begin == excess.end;

    /* The last id need not be stored, because the new entry holds it. The head row then keeps its size. */
    head.last_id = BZD_ID_MIN;
    update->next_edit = BZD_THEN_A_PUT;
    update->outcome.removed = 1;
    note_removed(update, &head);
    bzd_stream_update_cut(update, excess);
    return true;
}

static blitzdb_status run_trim(struct bzd_stream_update *update) {
    struct bzd_stream_head head = bzd_rows_head(update->now);
    bzd_stream_trim(update, &head, bzd_stream_excess(update, NULL));
    return BLITZDB_OK;
}

blitzdb_status blitzdb_stream_trim(blitzdb *db, const void *key, size_t key_size,
                                   const blitzdb_stream_options *options,
                                   blitzdb_stream_outcome *outcome_out) {
    struct bzd_stream_operation operation = {.run = run_trim};
    if (options == NULL || !bzd_stream_take_options(options, &operation))
        return BLITZDB_INVALID;
    return bzd_stream_update_submit(&(struct bzd_stream_call){.operation = &operation}, db, key, key_size,
                                    outcome_out);
}

/* -- By id ------------------------------------------------------------------------------------------- */

static int32_t count_removed(struct bzd_stream_update *update, struct bzd_stream_head *head,
                             blitzdb_stream_id id) {
    update->outcome.removed++;
    if (bzd_id_is_less(head->max_removed_id, id))
        head->max_removed_id = id;
    return BLITZDB_ENTRY_DONE;
}

static int32_t remove_entry(struct bzd_stream_update *update, struct bzd_stream_head *head,
                            blitzdb_stream_id id) {
    if (bzd_stream_update_has(update, MINDS_GROUPS) && !release(update, id))
        return BLITZDB_ENTRY_KEPT;
    return bzd_stream_update_remove(update, bzd_name_of_entry(id)) ? count_removed(update, head, id)
                                                                   : BLITZDB_ENTRY_ABSENT;
}

static int32_t acknowledge(struct bzd_stream_update *update, struct bzd_stream_head *head,
                           blitzdb_stream_id id) {
    if (!bzd_stream_update_remove(update, bzd_name_of_pending(update->group.number, id)))
        return BLITZDB_ENTRY_ABSENT;
    update->outcome.settled++;
    bool is_kept = bzd_stream_update_has(update, BLITZDB_STREAM_REMOVE) &&
                   remove_entry(update, head, id) == BLITZDB_ENTRY_KEPT;
    return is_kept ? BLITZDB_ENTRY_KEPT : BLITZDB_ENTRY_DONE;
}

/** Returns false for an absent stream, and for one from a file that lacks the head row. */
static bool has_head(const struct bzd_value *stream) {
    struct bzd_decoded first;
    if (stream->trees->root == 0)
        return false;
    bzd_value_at(stream, 0, &first);
    return first.element.size == 1 && *(const uint8_t *)first.element.data == BZD_ROW_HEAD;
}

/**
 * Removes the call's only entry in place. The removal is queued, and is applied together with the later PUT
 * of the head row ("piggybacked" in collections/editing.h). That PUT changes no rank.
 */
static int32_t remove_only_entry(struct bzd_stream_update *update, struct bzd_stream_head *head,
                                 blitzdb_stream_id id) {
    struct bzd_found found;
    if (bzd_rows_find(update->now, bzd_name_of_entry(id), &found) == NULL)
        return BLITZDB_ENTRY_ABSENT;
    const uint64_t rank = bzd_place_rank(found.places);
    update->next_edit = BZD_THEN_A_PUT;
    bzd_stream_update_cut(update, (struct bzd_ranks){rank, rank + 1});
    update->next_edit = BZD_THEN_NOTHING;
    return count_removed(update, head, id);
}

static blitzdb_status run_by_id(struct bzd_stream_update *update) {
    const struct bzd_stream_call *call = &update->call;
    const bool removes = bzd_stream_update_has(update, BLITZDB_STREAM_REMOVE);
    struct bzd_stream_head head = removes ? bzd_rows_head(update->now) : (struct bzd_stream_head){0};
    const bool is_only_edit =
        removes && call->count == 1 && !bzd_stream_update_has(update, MINDS_GROUPS) && has_head(update->now);
    for (size_t i = 0; i < call->count; i++) {
        update->next_edit = !removes && i + 1 == call->count ? BZD_THEN_NOTHING : BZD_THEN_ANYTHING;
        int32_t result = call->operation->needs_group ? acknowledge(update, &head, call->ids[i])
                         : is_only_edit               ? remove_only_entry(update, &head, call->ids[i])
                                                      : remove_entry(update, &head, call->ids[i]);
        if (call->results != NULL)
            call->results[i] = result;
    }
    note_removed(update, &head);
    return BLITZDB_OK;
}

static bool are_flags_of_removal(unsigned flags) {
    return flags == 0 || flags == BLITZDB_STREAM_DROP_PENDING || flags == BLITZDB_STREAM_ONLY_ACKED;
}

blitzdb_status blitzdb_stream_remove(blitzdb *db, const void *key, size_t key_size, size_t count,
                                     const blitzdb_stream_id ids[], unsigned flags, int32_t results_out[],
                                     blitzdb_stream_outcome *outcome_out) {
    const struct bzd_stream_operation operation = {.run = run_by_id, .flags = flags | BLITZDB_STREAM_REMOVE};
    const struct bzd_stream_call call = {
        .operation = &operation, .count = count, .ids = ids, .results = results_out};
    return are_flags_of_removal(flags) ? bzd_stream_update_submit(&call, db, key, key_size, outcome_out)
                                       : BLITZDB_INVALID;
}

blitzdb_status blitzdb_stream_acknowledge(blitzdb *db, const void *key, size_t key_size, const void *group,
                                          size_t group_size, size_t count, const blitzdb_stream_id ids[],
                                          unsigned flags, int32_t results_out[],
                                          blitzdb_stream_outcome *outcome_out) {
    const struct bzd_stream_operation operation = {.run = run_by_id, .needs_group = true, .flags = flags};
    const struct bzd_stream_call call = {.operation = &operation,
                                         .group = {group, group_size},
                                         .count = count,
                                         .ids = ids,
                                         .results = results_out};
    if (flags != 0 && !are_flags_of_removal(flags ^ BLITZDB_STREAM_REMOVE))
        return BLITZDB_INVALID;
    return bzd_stream_update_submit(&call, db, key, key_size, outcome_out);
}
