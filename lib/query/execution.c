#include "query/execution.h"

#include "base/alloc.h"
#include "base/error.h"
#include "write/core.h"

enum { CHUNK_WORDS = 8000 };

struct bzd_chunk {
    struct bzd_chunk *next;
    uint64_t words[];
};

bool bzd_execution_fail(struct bzd_execution *execution, blitzdb_status status, const char *name,
                        const char *text) {
    blitzdb_error *error = execution->query.error;
    if (execution->status == BLITZDB_OK)
        execution->status = name != NULL ? bzd_error_set(error, status, 0, "'%.64s' %s", name, text)
                                         : bzd_error_set(error, status, 0, "%s", text);
    return false;
}

bool bzd_execution_fail_over_budget(struct bzd_execution *execution) {
    return bzd_execution_fail(execution, BLITZDB_TOO_LARGE, NULL,
                              "the query must examine more keys; raise its effort");
}

void bzd_execution_read_clock(struct bzd_execution *execution) {
    execution->steps = 0;
    if (execution->deadline_ns != 0 &&
        execution->env->monotonic_ns(execution->env->user) >= execution->deadline_ns)
        bzd_execution_fail(execution, BLITZDB_CANCELED, NULL,
                           "the query ran out of time; narrow its filter or raise its time limit");
    if (execution->status == BLITZDB_OK && execution->query.cancel != NULL &&
        execution->query.cancel(execution->query.cancel_user) != 0)
        bzd_execution_fail(execution, BLITZDB_CANCELED, NULL, "the query was canceled by its callback");
}

/**
 * Checks the keys that the query lists, and allocates the array for their entries. Returns false if the query
 * has failed.
 */
static bool prepare_listed(struct bzd_execution *execution) {
    const blitzdb_query *query = &execution->query;
    bool is_valid = query->key_count <= UINT32_MAX && bzd_size_is_valid(query->keys, query->key_count);
    for (size_t i = 0; is_valid && i < query->key_count; i++)
        is_valid = bzd_size_is_valid(query->keys[i].data, query->keys[i].size);
    if (!is_valid)
        return bzd_execution_fail(execution, BLITZDB_INVALID, NULL,
                                  "keys or one of the keys is NULL, or key_count is too large");
    execution->listed = (struct bzd_listed_keys){
        .keys = query->keys,
        .count = query->key_count,
        .found = bzd_execution_alloc(execution, query->key_count, sizeof(struct bzd_pair))};
    return execution->status == BLITZDB_OK;
}

static void free_chunks(struct bzd_execution *execution) {
    while (execution->chunks != NULL) {
        struct bzd_chunk *chunk = execution->chunks;
        execution->chunks = chunk->next;
        bzd_free(execution->env, chunk);
    }
}

static void open_view(struct bzd_execution *execution, const blitzdb *db) {
    const char *name = execution->query.index;
    struct bzd_listed_keys *listed = execution->query.keys != NULL ? &execution->listed : NULL;
    blitzdb_status status;
    while ((status = bzd_view_open(&execution->view, db, name, listed)) == BLITZDB_BUSY) {
        if (execution->query.effort != 0)
            bzd_execution_fail(execution, BLITZDB_TOO_LARGE, name,
                               "is being built; set effort to 0 to wait for it");
        if (!bzd_execution_step(execution, BZD_STEPS_PER_CLOCK))
            return;
    }
    if (status == BLITZDB_NOT_FOUND)
        bzd_execution_fail(execution, status, name, "is not an index of this keyspace; create it first");
    const blitzdb_index *expected = execution->query.declaration;
    if (status == BLITZDB_OK && expected != NULL && expected != execution->view.declared) {
        bzd_view_close(&execution->view);
        status = BLITZDB_CONDITION_FAILED;
    }
    execution->status = status;
    if (status == BLITZDB_OK)
        execution->key_count =
            bzd_pairs_count(execution->view.keys[0]) + bzd_pairs_count(execution->view.keys[1]);
}

blitzdb_status bzd_execution_begin(struct bzd_execution *execution, const blitzdb *db,
                                   const blitzdb_query *query) {
    const blitzdb_env *env = &db->core->env;
    execution->query = *query;
    execution->env = env;
    execution->status = BLITZDB_OK;
    execution->deadline_ns =
        query->timeout_ms != 0 ? env->monotonic_ns(env->user) + (uint64_t)query->timeout_ms * 1000000 : 0;
    execution->steps = execution->postings = 0;
    execution->text = NULL;
    execution->json_text = (struct bzd_buffer){0};
    execution->allowed_words = query->max_memory_bytes != 0 ? query->max_memory_bytes / 8 : UINT64_MAX;
    execution->spare = execution->inline_memory;
    execution->spare_words = BZD_EXECUTION_INLINE_WORDS;
    execution->chunks = NULL;
    if (prepare_listed(execution))
        open_view(execution, db);
    if (execution->status != BLITZDB_OK)
        free_chunks(execution);
    return execution->status;
}

blitzdb_status bzd_execution_end(struct bzd_execution *execution) {
    bzd_view_close(&execution->view);
    free_chunks(execution);
    return execution->status;
}

static bool add_chunk(struct bzd_execution *execution, size_t words) {
    if (words >= execution->allowed_words) /* One more word is needed to link the chunk. */
        return bzd_execution_fail(
            execution, BLITZDB_TOO_LARGE, NULL,
            "the result needs more than max_memory_bytes; ask for fewer rows or groups");
    if (words < CHUNK_WORDS)
        words = CHUNK_WORDS < execution->allowed_words ? CHUNK_WORDS : (size_t)execution->allowed_words - 1;
    execution->allowed_words -= words + 1;
    struct bzd_chunk *chunk =
        words < SIZE_MAX / 16 ? bzd_alloc(execution->env, sizeof *chunk + 8 * words) : NULL;
    if (chunk == NULL)
        return bzd_execution_fail(execution, BLITZDB_NO_MEMORY, NULL,
                                  "the result could not be allocated; ask for fewer rows or groups");
    chunk->next = execution->chunks;
    execution->chunks = chunk;
    execution->spare = chunk->words;
    execution->spare_words = words;
    return true;
}

void *bzd_execution_alloc(struct bzd_execution *execution, size_t count, size_t size) {
    size_t bytes;
    size_t words = __builtin_mul_overflow(count, size, &bytes) ? SIZE_MAX / 8 : bytes / 8 + (bytes % 8 != 0);
    if (words > execution->spare_words && !add_chunk(execution, words))
        return NULL;
    execution->spare += words;
    execution->spare_words -= words;
    return memset(execution->spare - words, 0, bytes);
}

void *bzd_execution_grow(struct bzd_execution *execution, const void *items, size_t count, size_t capacity,
                         size_t size) {
    void *grown = bzd_execution_alloc(execution, capacity, size);
    return grown != NULL && count > 0 ? memcpy(grown, items, count * size) : grown;
}

/**
 * Reallocates a block in the arena. Each block is preceded by a word with its size, so that the block can be
 * copied when it grows.
 */
static void *arena_realloc(void *execution, void *memory, size_t size) {
    uint64_t *block = bzd_execution_alloc(execution, size / sizeof *block + 2, sizeof *block);
    if (block == NULL)
        return NULL;
    *block++ = size;
    const size_t old_size = memory != NULL ? (size_t)((uint64_t *)memory)[-1] : 0;
    return old_size > 0 ? memcpy(block, memory, old_size < size ? old_size : size) : block;
}

static void *arena_alloc(void *execution, size_t size) {
    return arena_realloc(execution, NULL, size);
}

static void arena_free(void *execution, void *memory) {
    (void)execution;
    (void)memory;
}

__attribute__((noinline)) blitzdb_env bzd_execution_env(struct bzd_execution *execution) {
    return (blitzdb_env){
        .user = execution, .alloc = arena_alloc, .realloc = arena_realloc, .free = arena_free};
}

const struct bzd_field *bzd_execution_field(const struct bzd_execution *execution, const char *name) {
    for (size_t i = 0; i < execution->view.declared->field_count; i++)
        if (strcmp(execution->view.fields[i].is.name, name) == 0)
            return &execution->view.fields[i];
    return NULL;
}

__attribute__((noinline)) const struct bzd_pairs *bzd_execution_tree(const struct bzd_execution *execution,
                                                                     const struct bzd_field *field) {
    return execution->view.trees[field - execution->view.fields];
}
