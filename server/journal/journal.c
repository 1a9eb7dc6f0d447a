#include "journal/journal.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "journal/journal_state.h"

enum { PREPARE_BYTES_MAX = 256 << 10 };

struct slot {
    struct bzs_entry entry;
    uint64_t place;
};

static const struct slot *slot_of(const struct bzs_journal *journal, uint64_t index) {
    assert(index >= journal->root.first && index <= bzs_journal_last(journal));
    return bzs_fifo_at(&journal->slots, (index - journal->root.first) * sizeof(struct slot));
}

static size_t segment_count(const struct bzs_journal *journal) {
    return journal->segments.size / sizeof(uint64_t);
}

/** Where a segment begins, and the one before it ends. */
static uint64_t segment_place(const struct bzs_journal *journal, size_t number) {
    const uint64_t *places = bzs_fifo_at(&journal->segments, 0);
    return number < segment_count(journal) ? places[number] : journal->flushed;
}

static uint8_t *tail_at(const struct bzs_journal *journal, uint64_t place) {
    return bzs_fifo_at(&journal->tail, journal->tail.size - (journal->end - place));
}

struct bzs_ballot bzs_journal_ballot(const struct bzs_journal *journal) {
    return journal->root.ballot;
}

void bzs_journal_set_ballot(struct bzs_journal *journal, struct bzs_ballot ballot) {
    journal->has_new_root |= memcmp(&ballot, &journal->root.ballot, sizeof ballot) != 0;
    journal->root.ballot = ballot;
}

bool bzs_journal_is_raised(const struct bzs_journal *journal) {
    return journal->root.is_raised;
}

void bzs_journal_raise(struct bzs_journal *journal) {
    journal->has_new_root |= !journal->root.is_raised;
    journal->root.is_raised = true;
}

uint32_t bzs_journal_promise_ms(const struct bzs_journal *journal) {
    return journal->root.promise_ms;
}

void bzs_journal_set_promise_ms(struct bzs_journal *journal, uint32_t promise_ms) {
    assert(promise_ms > 0);
    journal->has_new_root |= promise_ms != journal->root.promise_ms;
    journal->root.promise_ms = promise_ms;
}

uint64_t bzs_journal_first(const struct bzs_journal *journal) {
    return journal->root.first;
}

uint64_t bzs_journal_last(const struct bzs_journal *journal) {
    return journal->root.first + journal->slots.size / sizeof(struct slot) - 1;
}

struct bzs_entry bzs_journal_entry(const struct bzs_journal *journal, uint64_t index) {
    return slot_of(journal, index)->entry;
}

static int read_from_file(struct bzs_journal *journal, const struct slot *slot, const uint8_t **bytes_out) {
    size_t low = 0, high = segment_count(journal);
    while (high - low > 1) {
        size_t middle = (low + high) / 2;
        if (segment_place(journal, middle) <= slot->place)
            low = middle;
        else
            high = middle;
    }
    struct bzs_record record;
    journal->window.limit = segment_place(journal, high);
    int failure = bzs_segment_visit(journal, segment_place(journal, low));
    if (failure == 0)
        failure = bzs_segment_read(journal, slot->place, &record, bytes_out);
    return failure == ENODATA || (failure == 0 && record.entry.size != slot->entry.size) ? EBADMSG : failure;
}

int bzs_journal_read(struct bzs_journal *journal, uint64_t index, void *bytes_out) {
    const struct slot *slot = slot_of(journal, index);
    const uint8_t *bytes = NULL;
    int failure = 0;
    if (journal->end - slot->place <= journal->tail.size)
        bytes = tail_at(journal, slot->place) + BZS_RECORD_HEADER_SIZE;
    else
        failure = read_from_file(journal, slot, &bytes);
    if (failure == 0 && slot->entry.size > 0)
        memcpy(bytes_out, bytes, slot->entry.size);
    return failure;
}

int bzs_journal_list_record(struct bzs_journal *journal, const struct bzs_record *record) {
    struct slot slot = {record->entry, journal->end};
    /* If this drops a slot there is room for the new one: a failure changes nothing. */
    journal->slots.size = (size_t)(record->index - journal->root.first) * sizeof slot;
    int failure = bzs_fifo_push(journal->env, &journal->slots, &slot, sizeof slot);
    if (failure == 0)
        journal->end += BZS_RECORD_HEADER_SIZE + record->entry.size;
    return failure;
}

int bzs_journal_list_segment(struct bzs_journal *journal) {
    return bzs_fifo_push(journal->env, &journal->segments, &journal->flushed, sizeof journal->flushed);
}

int bzs_journal_put(struct bzs_journal *journal, uint64_t index, struct bzs_entry entry, const void *bytes) {
    uint64_t last = bzs_journal_last(journal), place = journal->end;
    if (index < journal->root.first || index > last + 1 || entry.size > BZS_ENTRY_SIZE_MAX)
        return EINVAL;
    struct bzs_record record = {entry, index, journal->flushed};
    size_t size = BZS_RECORD_HEADER_SIZE + (size_t)entry.size;
    /* With room for one more segment, a flush needs no memory. */
    if (bzs_fifo_reserve(journal->env, &journal->segments, sizeof place) != 0 ||
        bzs_fifo_reserve(journal->env, &journal->tail, size) != 0 ||
        bzs_journal_list_record(journal, &record) != 0)
        return ENOMEM;
    journal->tail.size += size;
    bzs_segment_encode(journal, place, &record, bytes, tail_at(journal, place));
    journal->has_replaced |= index <= last;
    return 0;
}

void bzs_journal_restart(struct bzs_journal *journal, uint64_t index) {
    bzs_file_close(journal->env, &journal->newest);
    bzs_fifo_drop(journal->env, &journal->slots, journal->slots.size);
    bzs_fifo_drop(journal->env, &journal->tail, journal->tail.size);
    journal->segments.size = 0;
    journal->root.begin = journal->root.limit = journal->flushed = journal->end;
    journal->root.first = index;
    journal->has_new_root = journal->has_strays = true;
}

static uint64_t place_of(const struct bzs_journal *journal, uint64_t index) {
    return index > bzs_journal_last(journal) ? journal->end : slot_of(journal, index)->place;
}

void bzs_journal_trim(struct bzs_journal *journal, uint64_t index) {
    uint64_t first = journal->root.first;
    if (segment_count(journal) < 2 || index < first || place_of(journal, index) < segment_place(journal, 1))
        return;
    uint64_t begin = segment_place(journal, 1);
    while (place_of(journal, first) < begin)
        first++;
    /* The ballot is written first, and must name the entry that the other files begin with even then. */
    if (journal->has_replaced && place_of(journal, first) >= journal->flushed)
        return;
    bzs_fifo_drop(journal->env, &journal->slots, (size_t)(first - journal->root.first) * sizeof(struct slot));
    bzs_fifo_drop(journal->env, &journal->segments, sizeof begin);
    journal->root.first = first;
    journal->root.begin = begin;
    journal->has_new_root = journal->has_strays = true;
}

static int flush_root(struct bzs_journal *journal) {
    int failure = journal->has_new_root ? bzs_ballot_store(&journal->root, journal->env) : 0;
    if (failure != 0)
        return failure;
    journal->has_new_root = false;
    if (journal->has_strays)
        bzs_segment_remove_strays(journal);
    return 0;
}

static int begin_segment(struct bzs_journal *journal) {
    const blitzdb_env *env = journal->env;
    bzs_file_close(env, &journal->newest);
    int failure =
        bzs_file_create(env, journal->dir, bzs_segment_name(journal->flushed).text, &journal->newest);
    if (failure == 0)
        failure = bzs_file_sync_names(env, journal->dir);
    if (failure == 0)
        failure = bzs_journal_list_segment(journal);
    if (failure != 0)
        return failure;
    journal->prepared = journal->flushed;
    journal->root.limit = journal->flushed + 1;
    journal->has_new_root = true;
    return flush_root(journal);
}

static uint64_t offset_in_newest(const struct bzs_journal *journal, uint64_t place) {
    return place - (journal->root.limit - 1);
}

/** The sync of a file that has grown costs a second write, of the file system's own. So small flushes go over
 * zeros; for large ones, writing everything twice would cost more. */
static int prepare_space(struct bzs_journal *journal) {
    static uint8_t zeros[PREPARE_BYTES_MAX];
    size_t size =
        journal->segment_bytes / 4 < sizeof zeros ? (size_t)journal->segment_bytes / 4 : sizeof zeros;
    uint64_t offset = offset_in_newest(journal, journal->end);
    if (journal->end <= journal->prepared || journal->end - journal->flushed > size / 16 ||
        offset >= journal->segment_bytes)
        return 0;
    journal->prepared = journal->end + size;
    int failure = bzs_file_write(journal->env, journal->newest, zeros, size, offset);
    return failure == ENOSPC ? 0 : failure;
}

/** The tail only grows until this succeeds: a repetition puts the same bytes over what a failure has left. */
static int flush_tail(struct bzs_journal *journal) {
    int failure = bzs_file_write(journal->env, journal->newest, tail_at(journal, journal->flushed),
                                 (size_t)(journal->end - journal->flushed),
                                 offset_in_newest(journal, journal->flushed));
    if (failure == 0)
        failure = prepare_space(journal);
    if (failure == 0)
        failure = bzs_file_sync(journal->env, journal->newest);
    if (failure != 0)
        return failure;
    journal->flushed = journal->end;
    journal->has_replaced = false;
    size_t recent = (size_t)journal->segment_bytes / 16;
    if (journal->tail.size > 4 * recent)
        bzs_fifo_drop(journal->env, &journal->tail, journal->tail.size - recent);
    return 0;
}

int bzs_journal_flush(struct bzs_journal *journal) {
    int failure = flush_root(journal);
    if (failure != 0 || journal->flushed == journal->end)
        return failure;
    if (journal->newest == NULL || offset_in_newest(journal, journal->flushed) >= journal->segment_bytes)
        failure = begin_segment(journal);
    return failure != 0 ? failure : flush_tail(journal);
}
