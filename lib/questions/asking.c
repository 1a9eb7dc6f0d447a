#include "questions/asking.h"

#include "base/alloc.h"
#include "base/error.h"
#include "write/core.h"

enum { CHUNK_WORDS = 8000 };

struct bzd_chunk {
    struct bzd_chunk *next;
    uint64_t words[];
};

bool bzd_asking_fail(struct bzd_asking *asking, blitzdb_status status, const char *name, const char *text) {
    blitzdb_error *error = asking->question.error;
    if (asking->status == BLITZDB_OK)
        asking->status = name != NULL ? bzd_error_set(error, status, 0, "'%.64s' %s", name, text)
                                      : bzd_error_set(error, status, 0, "%s", text);
    return false;
}

void bzd_asking_read_clock(struct bzd_asking *asking) {
    asking->steps = 0;
    if (asking->deadline_ns != 0 && asking->env->monotonic_ns(asking->env->user) >= asking->deadline_ns)
        bzd_asking_fail(asking, BLITZDB_CANCELED, NULL,
                        "the question ran out of time; narrow its filter or raise its time limit");
    if (asking->status == BLITZDB_OK && asking->question.cancel != NULL &&
        asking->question.cancel(asking->question.cancel_user) != 0)
        bzd_asking_fail(asking, BLITZDB_CANCELED, NULL, "the question was canceled by its callback");
}

static void open_view(struct bzd_asking *asking, const blitzdb *db) {
    const char *name = asking->question.index;
    blitzdb_status status;
    while ((status = bzd_view_open(&asking->view, db, name)) == BLITZDB_BUSY) {
        if (asking->question.effort != 0)
            bzd_asking_fail(asking, BLITZDB_TOO_LARGE, name, "is being built; ask with an effort of 0");
        if (!bzd_asking_step(asking, BZD_STEPS_PER_CLOCK))
            return;
    }
    if (status == BLITZDB_NOT_FOUND)
        bzd_asking_fail(asking, status, name, "is no index of this keyspace; create it first");
    asking->status = status;
}

blitzdb_status bzd_asking_begin(struct bzd_asking *asking, const blitzdb *db,
                                const blitzdb_question *question) {
    const blitzdb_env *env = &db->core->env;
    asking->question = *question;
    asking->env = env;
    asking->status = BLITZDB_OK;
    asking->deadline_ns = question->timeout_ms != 0
                              ? env->monotonic_ns(env->user) + (uint64_t)question->timeout_ms * 1000000
                              : 0;
    asking->steps = 0;
    asking->allowed_words = question->max_memory_bytes != 0 ? question->max_memory_bytes / 8 : UINT64_MAX;
    asking->spare = asking->room;
    asking->spare_words = BZD_ASKING_ROOM_WORDS;
    asking->chunks = NULL;
    open_view(asking, db);
    if (asking->status == BLITZDB_OK)
        asking->key_count = bzd_pairs_count(asking->view.keys[0]) + bzd_pairs_count(asking->view.keys[1]);
    return asking->status;
}

blitzdb_status bzd_asking_end(struct bzd_asking *asking) {
    bzd_view_close(&asking->view);
    while (asking->chunks != NULL) {
        struct bzd_chunk *chunk = asking->chunks;
        asking->chunks = chunk->next;
        bzd_free(asking->env, chunk);
    }
    return asking->status;
}

static bool add_chunk(struct bzd_asking *asking, size_t words) {
    if (words >= asking->allowed_words) /* one is the link */
        return bzd_asking_fail(asking, BLITZDB_TOO_LARGE, NULL,
                               "the answer needs more than max_memory_bytes; ask for fewer rows or groups");
    if (words < CHUNK_WORDS)
        words = CHUNK_WORDS < asking->allowed_words ? CHUNK_WORDS : (size_t)asking->allowed_words - 1;
    asking->allowed_words -= words + 1;
    struct bzd_chunk *chunk =
        words < SIZE_MAX / 16 ? bzd_alloc(asking->env, sizeof *chunk + 8 * words) : NULL;
    if (chunk == NULL)
        return bzd_asking_fail(asking, BLITZDB_NO_MEMORY, NULL,
                               "memory for the answer was refused; ask for fewer rows or groups");
    chunk->next = asking->chunks;
    asking->chunks = chunk;
    asking->spare = chunk->words;
    asking->spare_words = words;
    return true;
}

void *bzd_asking_alloc(struct bzd_asking *asking, size_t count, size_t size) {
    size_t bytes;
    size_t words = __builtin_mul_overflow(count, size, &bytes) ? SIZE_MAX / 8 : bytes / 8 + (bytes % 8 != 0);
    if (words > asking->spare_words && !add_chunk(asking, words))
        return NULL;
    asking->spare += words;
    asking->spare_words -= words;
    return memset(asking->spare - words, 0, bytes);
}

const struct bzd_field *bzd_asking_field(const struct bzd_asking *asking, const char *name) {
    for (size_t i = 0; i < asking->view.declared->field_count; i++)
        if (strcmp(asking->view.fields[i].is.name, name) == 0)
            return &asking->view.fields[i];
    return NULL;
}
