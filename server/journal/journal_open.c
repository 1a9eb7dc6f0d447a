/**
 * @file
 * @brief Opens a journal: reads all of it, and changes nothing unless it is sound.
 */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "journal/journal.h"
#include "journal/journal_state.h"

enum { REWRITE_BYTES = 1 << 20 };

struct opening {
    struct bzs_journal *journal;
    uint64_t proven;  /**< the stream is known to be durable up to here */
    char damage[160]; /**< what is wrong, should EBADMSG be the answer */
};

/** Makes the name of the directory durable. */
static int sync_parent(const struct bzs_journal *journal) {
    struct bzs_file_path path = bzs_file_path(journal->dir, "");
    size_t size = strlen(path.text);
    while (size > 0 && path.text[size - 1] == '/')
        size--;
    while (size > 0 && path.text[size - 1] != '/')
        size--;
    path.text[size > 1 ? size - 1 : size] = '\0';
    return bzs_file_sync_names(journal->env, size > 0 ? path.text : ".");
}

static int create_root(struct bzs_journal *journal) {
    uint64_t place;
    int failure = bzs_segment_find_stray(journal, &place);
    if (failure == EEXIST)
        return EBADMSG;
    if (failure == 0)
        failure = sync_parent(journal);
    return failure != 0 ? failure : bzs_ballot_create(&journal->root, journal->env, journal->dir);
}

static int list_records(struct opening *opening) {
    struct bzs_journal *journal = opening->journal;
    for (;;) {
        struct bzs_record record;
        const uint8_t *bytes;
        int failure = bzs_segment_read(journal, journal->end, &record, &bytes);
        if (failure != 0)
            return failure == ENODATA ? 0 : failure;
        /* The oldest segment may begin with entries that a later record replaces, and more. */
        if (journal->slots.size == 0 || record.index < journal->root.first)
            journal->root.first = record.index;
        if (record.index > bzs_journal_last(journal) + 1)
            return EBADMSG;
        if (bzs_journal_list_record(journal, &record) != 0)
            return ENOMEM;
        opening->proven = record.flushed;
    }
}

/** Reads the segment that begins where the last one has ended. */
static int load_segment(struct opening *opening) {
    struct bzs_journal *journal = opening->journal;
    uint64_t segment = journal->end, size = 0;
    int failure = bzs_segment_visit(journal, segment);
    if (failure == 0)
        failure = journal->env->file_size(journal->env->user, journal->window.file, &size);
    if (failure == 0)
        failure = bzs_journal_list_segment(journal);
    if (failure != 0)
        return failure == ENOENT ? EBADMSG : failure;
    journal->window.limit = segment + size;
    opening->proven = segment;
    failure = list_records(opening);
    journal->flushed = journal->end;
    snprintf(opening->damage, sizeof opening->damage, "what follows offset %" PRIu64 " of %s",
             journal->end - segment, bzs_segment_name(segment).text);
    return failure;
}

static int load_segments(struct opening *opening) {
    struct bzs_journal *journal = opening->journal;
    uint64_t first = journal->root.first, newest = journal->root.limit - 1;
    snprintf(opening->damage, sizeof opening->damage, "%s", bzs_segment_name(journal->end).text);
    for (;;) {
        uint64_t segment = journal->end;
        int failure = load_segment(opening);
        if (failure != 0)
            return failure;
        if (segment == newest)
            return journal->root.first == first ? bzs_segment_check_torn(journal, journal->end) : EBADMSG;
        if (journal->end == segment || journal->end > newest)
            return EBADMSG;
    }
}

/** After a failed sync the system shows bytes that it will never write, unless they are written again. */
static int rewrite(struct bzs_journal *journal, uint64_t place) {
    const struct bzs_journal_window *window = &journal->window;
    int failure = 0;
    for (; failure == 0 && place < journal->end; place += REWRITE_BYTES) {
        size_t size = journal->end - place < REWRITE_BYTES ? (size_t)(journal->end - place) : REWRITE_BYTES;
        const uint8_t *bytes = NULL;
        failure = bzs_segment_peek(journal, place, size, &bytes);
        if (failure == 0)
            failure = bzs_file_write(journal->env, window->file, bytes, size, place - window->segment);
    }
    return failure;
}

/** A torn tail may hold whole records, which new ones could join up with: it is gone before any is written.
 */
static int resume_newest(struct bzs_journal *journal, uint64_t proven) {
    const blitzdb_env *env = journal->env;
    int failure = rewrite(journal, proven);
    journal->newest = journal->window.file;
    journal->window.file = NULL;
    if (failure == 0)
        failure = env->truncate(env->user, journal->newest, journal->end - journal->window.segment);
    return failure != 0 ? failure : bzs_file_sync(env, journal->newest);
}

static int resume(struct bzs_journal *journal, uint64_t proven) {
    int failure = bzs_file_sync(journal->env, journal->root.file);
    if (failure == 0 && journal->segments.size > 0)
        failure = resume_newest(journal, proven);
    if (failure == 0)
        failure = bzs_file_sync_names(journal->env, journal->dir);
    journal->has_new_root = journal->has_strays = true;
    return failure != 0 ? failure : bzs_journal_flush(journal);
}

static int open_directory(struct opening *opening) {
    struct bzs_journal *journal = opening->journal;
    const blitzdb_env *env = journal->env;
    bool writes = journal->mode == BLITZDB_FILE_WRITE;
    int failure = writes ? env->make_dir(env->user, journal->dir) : 0;
    if (failure == 0)
        failure = env->lock(env->user, bzs_file_path(journal->dir, "LOCK").text, &journal->lock);
    if (failure != 0)
        return failure;
    failure = bzs_ballot_open(&journal->root, env, journal->dir, journal->mode);
    if (failure == ENOENT)
        return writes ? create_root(journal) : EBADMSG;
    journal->flushed = journal->end = journal->root.begin;
    if (failure == 0 && journal->root.begin < journal->root.limit)
        failure = load_segments(opening);
    return failure == 0 && writes ? resume(journal, opening->proven) : failure;
}

static struct bzs_journal *open_as(const struct bzs_journal *blank, const char *dir, blitzdb_error *error) {
    struct bzs_journal *journal = blank->env->alloc(blank->env->user, sizeof *journal + strlen(dir) + 1);
    struct opening opening = {.journal = journal, .damage = "the file " BZS_BALLOT_NAME};
    int failure = ENOMEM;
    if (journal != NULL) {
        *journal = *blank;
        memcpy(journal->dir, dir, strlen(dir) + 1);
        failure = open_directory(&opening);
    }
    if (failure == 0)
        return journal;
    if (error != NULL)
        bzs_file_explain(failure, dir, opening.damage, error);
    bzs_journal_close(journal);
    return NULL;
}

struct bzs_journal *bzs_journal_open(const blitzdb_env *env, const char *dir, uint64_t segment_bytes,
                                     blitzdb_error *error) {
    assert(segment_bytes >= BZS_RECORD_HEADER_SIZE);
    struct bzs_journal blank = {.env = env, .segment_bytes = segment_bytes, .mode = BLITZDB_FILE_WRITE};
    return open_as(&blank, dir, error);
}

struct bzs_journal *bzs_journal_inspect(const blitzdb_env *env, const char *dir, blitzdb_error *error) {
    struct bzs_journal blank = {.env = env, .mode = BLITZDB_FILE_READ};
    return open_as(&blank, dir, error);
}

void bzs_journal_close(struct bzs_journal *journal) {
    if (journal == NULL)
        return;
    const blitzdb_env *env = journal->env;
    bzs_file_close(env, &journal->window.file);
    bzs_file_close(env, &journal->newest);
    bzs_file_close(env, &journal->root.file);
    if (journal->lock != NULL)
        env->unlock(env->user, journal->lock);
    env->free(env->user, journal->window.bytes.memory);
    env->free(env->user, journal->tail.memory);
    env->free(env->user, journal->segments.memory);
    env->free(env->user, journal->slots.memory);
    env->free(env->user, journal);
}
