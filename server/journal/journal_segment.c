/**
 * @file
 * @brief The segments of a journal: their names, and the records in them.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <blitzdb/checksum.h>

#include "base/byte_order.h"
#include "journal/journal_state.h"

enum { READ_AHEAD_BYTES = 64 << 10, FLUSHED_OFFSET = 40 };

struct bzs_segment_name bzs_segment_name(uint64_t place) {
    struct bzs_segment_name name;
    snprintf(name.text, sizeof name.text, "%016" PRIx64 ".journal", place);
    return name;
}

struct search {
    const struct bzs_ballot_file *root;
    uint64_t place;
};

static int stop_at_stray(void *caller, const char *name) {
    struct search *search = caller;
    search->place = strtoull(name, NULL, 16);
    bool is_outside = search->place < search->root->begin || search->place >= search->root->limit;
    return is_outside && strcmp(name, bzs_segment_name(search->place).text) == 0 ? EEXIST : 0;
}

int bzs_segment_find_stray(const struct bzs_journal *journal, uint64_t *place_out) {
    struct search search = {.root = &journal->root};
    int answer = journal->env->list_dir(journal->env->user, journal->dir, stop_at_stray, &search);
    *place_out = search.place;
    return answer;
}

void bzs_segment_remove_strays(struct bzs_journal *journal) {
    const blitzdb_env *env = journal->env;
    journal->has_strays = false;
    bzs_file_close(env, &journal->window.file);
    uint64_t place;
    while (bzs_segment_find_stray(journal, &place) == EEXIST)
        if (env->remove(env->user, bzs_file_path(journal->dir, bzs_segment_name(place).text).text) != 0)
            break;
}

int bzs_segment_visit(struct bzs_journal *journal, uint64_t segment) {
    const blitzdb_env *env = journal->env;
    struct bzs_journal_window *window = &journal->window;
    if (window->file != NULL && window->segment == segment)
        return 0;
    bzs_file_close(env, &window->file);
    window->segment = segment;
    window->bytes.size = 0;
    struct bzs_file_path path = bzs_file_path(journal->dir, bzs_segment_name(segment).text);
    return env->open(env->user, path.text, journal->mode, &window->file);
}

static int fill_window(struct bzs_journal *journal, uint64_t place, size_t size) {
    struct bzs_journal_window *window = &journal->window;
    size += READ_AHEAD_BYTES;
    if (size > window->limit - place)
        size = (size_t)(window->limit - place);
    window->place = place;
    window->bytes.size = 0;
    int failure = bzs_fifo_reserve(journal->env, &window->bytes, size);
    if (failure == 0)
        failure =
            bzs_file_read(journal->env, window->file, window->bytes.memory, size, place - window->segment);
    if (failure == 0)
        window->bytes.size = size;
    return failure;
}

int bzs_segment_peek(struct bzs_journal *journal, uint64_t place, size_t size, const uint8_t **bytes_out) {
    const struct bzs_journal_window *window = &journal->window;
    if (place > window->limit || size > window->limit - place)
        return ENODATA;
    bool is_inside = place >= window->place && place + size <= window->place + window->bytes.size;
    int failure = is_inside ? 0 : fill_window(journal, place, size);
    if (failure == 0)
        *bytes_out = window->bytes.memory + (place - window->place);
    return failure;
}

static uint32_t checksum_of(const struct bzs_journal *journal, uint64_t place, const uint8_t *header) {
    uint8_t seed[8];
    bzs_put_u64(seed, journal->root.salt + place);
    return blitzdb_crc32c(blitzdb_crc32c(0, seed, sizeof seed), header + 4, BZS_RECORD_HEADER_SIZE - 4);
}

void bzs_segment_encode(const struct bzs_journal *journal, uint64_t place, const struct bzs_record *record,
                        const void *bytes, uint8_t *to) {
    const struct bzs_entry *entry = &record->entry;
    if (entry->size > 0)
        memcpy(to + BZS_RECORD_HEADER_SIZE, bytes, entry->size);
    uint8_t *at = bzs_put_u32(to + 4, blitzdb_crc32c(0, to + BZS_RECORD_HEADER_SIZE, entry->size));
    at = bzs_put_u32(at, entry->size);
    at = bzs_put_u32(at, entry->kind);
    at = bzs_put_u64(at, record->index);
    at = bzs_put_u64(at, entry->term);
    at = bzs_put_u64(at, entry->position);
    bzs_put_u64(at, record->flushed);
    bzs_put_u32(to, checksum_of(journal, place, to));
}

static bool decode(const struct bzs_journal *journal, uint64_t place, const uint8_t *header,
                   struct bzs_record *record) {
    record->entry.size = bzs_load_u32(header + 8);
    record->entry.kind = bzs_load_u32(header + 12);
    record->index = bzs_load_u64(header + 16);
    record->entry.term = bzs_load_u64(header + 24);
    record->entry.position = bzs_load_u64(header + 32);
    record->flushed = bzs_load_u64(header + FLUSHED_OFFSET);
    return record->index > 0 && record->entry.size <= BZS_ENTRY_SIZE_MAX &&
           record->flushed >= journal->window.segment && record->flushed <= place &&
           bzs_load_u32(header) == checksum_of(journal, place, header);
}

int bzs_segment_read(struct bzs_journal *journal, uint64_t place, struct bzs_record *record_out,
                     const uint8_t **bytes_out) {
    const uint8_t *header = NULL;
    int failure = bzs_segment_peek(journal, place, BZS_RECORD_HEADER_SIZE, &header);
    if (failure != 0)
        return failure;
    if (!decode(journal, place, header, record_out))
        return ENODATA;
    uint32_t checksum = bzs_load_u32(header + 4), size = record_out->entry.size;
    failure = bzs_segment_peek(journal, place + BZS_RECORD_HEADER_SIZE, size, bytes_out);
    return failure == 0 && blitzdb_crc32c(0, *bytes_out, size) != checksum ? ENODATA : failure;
}

int bzs_segment_check_torn(struct bzs_journal *journal, uint64_t place) {
    for (uint64_t at = place + BZS_RECORD_HEADER_SIZE;; at++) {
        const uint8_t *header = NULL;
        struct bzs_record record;
        int failure = bzs_segment_peek(journal, at, BZS_RECORD_HEADER_SIZE, &header);
        if (failure != 0)
            return failure == ENODATA ? 0 : failure;
        if (bzs_load_u64(header + FLUSHED_OFFSET) > place && decode(journal, at, header, &record))
            return EBADMSG;
    }
}
