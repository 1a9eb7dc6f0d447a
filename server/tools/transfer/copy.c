#include "copy.h"

#include "backup/index_restore.h"
#include "base/clock.h"
#include "bzt_interrupt.h"

static uint64_t done_in_all(const struct bzx_copy *copy) {
    const struct bzx_tally *tally = copy->tally;
    return copy->progress->begun_with + tally->entries + tally->expired + tally->existing + tally->gone +
           bzx_tally_skipped(tally);
}

/*
 * Counts the keys that the target had before this run and must not lose: those of earlier runs, and those
 * that were skipped because they exist. Each run repeats some keys. If those added up without a limit, a
 * later run would conclude that keys were lost.
 */
static uint64_t count_earlier_keys(const struct bzx_copy *copy) {
    const uint64_t count = copy->put_before + copy->tally->existing;
    return count < copy->sink->initial_keys ? count : copy->sink->initial_keys;
}

/* Settles what was put and writes down where to go on. */
static bool save(struct bzx_copy *copy, struct bzx_failure *failure) {
    if (copy->state == NULL || copy->state->path == NULL || copy->source->position == NULL)
        return true;
    if (!copy->sink->settle(copy->sink, failure))
        return false;
    /* A source repeats what it has read last. Right after a seek, that lies before the saved position. */
    if (copy->has_read || copy->state->position[0] == '\0')
        copy->source->position(copy->source, copy->state->position);
    copy->state->entries = done_in_all(copy);
    copy->state->left_out = bzx_tally_skipped(copy->tally);
    copy->state->put = count_earlier_keys(copy) + copy->tally->entries;
    return bzx_resume_state_save(copy->state, failure);
}

static bool begin(struct bzx_copy *copy, struct bzx_failure *failure) {
    copy->progress->total = copy->source->total;
    if (copy->state == NULL)
        return true;
    copy->put_before = copy->state->put;
    copy->state->has_ended = false;
    copy->progress->begun_with = copy->state->entries - copy->state->left_out;
    if (copy->state->left_out > 0)
        bzx_tally_skip(copy->tally, "left out before the interruption", copy->state->left_out);
    if (copy->state->position[0] != '\0' && copy->source->seek != NULL &&
        !copy->source->seek(copy->source, copy->state->position, failure))
        return false;
    return save(copy, failure); /* from now on a second run knows that the target is its own */
}

static bool put(struct bzx_copy *copy, const struct bzx_entry *entry, struct bzx_failure *failure) {
    if (!bzx_choice_has((struct bzx_choice){copy->keyspace, copy->pattern}, entry))
        return true;
    if (entry->type == BZX_TYPE_LIBRARY &&
        bzx_library_versions_check(&copy->libraries, entry, copy->tally, &copy->progress->line) ==
            BZX_LIBRARY_NO_MEMORY)
        return bzx_fail_memory(failure);
    if (!copy->sink->put(copy->sink, entry, failure))
        return false;
    bzx_progress_show(copy->progress, done_in_all(copy), copy->tally->bytes);
    return true;
}

static bool move_all(struct bzx_copy *copy, struct bzx_failure *failure) {
    int64_t saved_ms = bzs_clock_ms(CLOCK_MONOTONIC);
    copy->has_read = true;
    for (;;) {
        struct bzx_entry entry;
        enum bzx_step step = copy->source->next(copy->source, &entry, failure);
        if (step != BZX_STEP_ENTRY)
            return step == BZX_STEP_END;
        if (!put(copy, &entry, failure))
            return false;
        if (bzt_interrupted())
            return bzx_fail_stopped(failure);
        int64_t now_ms = bzs_clock_ms(CLOCK_MONOTONIC);
        if (now_ms - saved_ms >= copy->save_period_ms) {
            if (!save(copy, failure))
                return false;
            saved_ms = bzs_clock_ms(CLOCK_MONOTONIC); /* A slow save must leave time for the work. */
        }
    }
}

static bool move_blocks(struct bzx_copy *copy, struct bzx_failure *failure) {
    if (copy->source->next_block == NULL || copy->sink->put_block == NULL)
        return true;
    for (;;) {
        struct bzx_block block;
        enum bzx_step step = copy->source->next_block(copy->source, &block, failure);
        if (step != BZX_STEP_ENTRY)
            return step == BZX_STEP_END;
        if (!copy->sink->put_block(copy->sink, &block, failure))
            return false;
        bzx_progress_show(copy->progress, done_in_all(copy), copy->tally->bytes);
        if (bzt_interrupted())
            return bzx_fail_stopped(failure);
    }
}

static bool put_index(struct bzx_copy *copy, const struct bzs_listed_index *listed,
                      struct bzx_failure *failure) {
    if (copy->deployment != NULL)
        return bzx_index_restore_on_server(copy->deployment, listed, copy->keeps_existing, copy->tally,
                                           failure);
    if (copy->sink->put_index != NULL)
        return copy->sink->put_index(copy->sink, listed, failure);
    bzx_tally_skip_index(copy->omitted_indexes, listed->index.name, bzs_index_list_alias_of(listed) != NULL);
    return true;
}

/* The indexes go first, so that they are complete as soon as the last key has arrived. */
static bool move_indexes(struct bzx_copy *copy, struct bzx_failure *failure) {
    struct bzs_listed_index listed;
    for (struct bzs_slice list = copy->source->indexes;
         copy->pattern == NULL && bzs_index_list_next(&list, &listed);)
        if ((copy->keyspace < 0 || listed.keyspace == (unsigned)copy->keyspace) &&
            !put_index(copy, &listed, failure))
            return false;
    return true;
}

/* Reports the indexes that the source cannot deliver. A user who relies on the copy must know about them. */
static bool name_indexes(struct bzx_copy *copy, struct bzx_failure *failure) {
    if (copy->pattern != NULL || copy->source->name_indexes == NULL)
        return true;
    /* If the indexes do not count for the exit status, neither does a failure to list them. */
    const bool is_required = copy->omitted_indexes == copy->tally;
    struct bzx_failure ignored = {BZX_EXIT_OK, ""};
    enum bzx_step step = BZX_STEP_ENTRY;
    for (int keyspace = 0; keyspace < BLITZDB_KEYSPACES_MAX && step == BZX_STEP_ENTRY; keyspace++)
        if (copy->keyspace < 0 || copy->keyspace == keyspace)
            step = copy->source->name_indexes(copy->source, (unsigned)keyspace, copy->omitted_indexes,
                                              is_required ? failure : &ignored);
    return step != BZX_STEP_FAILED || !is_required;
}

/* Writes down how far a run came that failed; false: it put nothing for certain, so there is nothing to go on
 * from. An older state is as true, so a failure here changes nothing. */
static bool save_after_failure(struct bzx_copy *copy) {
    struct bzx_failure ignored = {BZX_EXIT_OK, ""};
    bool is_settled = save(copy, &ignored);
    return !is_settled || copy->tally->entries > 0;
}

bool bzx_copy(struct bzx_copy *copy, struct bzx_failure *failure) {
    bool is_continued = copy->state != NULL && copy->state->position[0] != '\0';
    if (!begin(copy, failure))
        return false;
    bool is_done = move_indexes(copy, failure) && move_blocks(copy, failure) && move_all(copy, failure) &&
                   name_indexes(copy, failure) && copy->sink->finish(copy->sink, failure);
    progress_line_clear(&copy->progress->line);
    bzx_library_versions_clear(&copy->libraries);
    if (copy->state != NULL)
        copy->state->has_ended = true;
    if (copy->state != NULL && !is_done && !save_after_failure(copy) && !is_continued)
        bzx_resume_state_remove(copy->state);
    return is_done;
}
