#include "query_text/query_arena.h"

#include "base/alloc.h"

struct query_block {
    struct query_block *next;
    max_align_t bytes[];
};

struct owned_query {
    blitzdb_search search; /**< comes first, so that both structures have the same address */
    blitzdb_env env;       /**< a copy, because the query may outlive the database */
    struct query_block *blocks;
};

blitzdb_search *bzd_query_create(const blitzdb_env *env) {
    struct owned_query *owned = bzd_alloc_zeroed(env, sizeof *owned);
    if (owned == NULL)
        return NULL;
    owned->env = *env;
    return &owned->search;
}

void *bzd_query_alloc(blitzdb_search *search, size_t size) {
    struct owned_query *owned = (struct owned_query *)search;
    struct query_block *block = bzd_alloc_zeroed(&owned->env, sizeof *block + size);
    if (block == NULL)
        return NULL;
    block->next = owned->blocks;
    owned->blocks = block;
    return block->bytes;
}

void blitzdb_search_destroy(blitzdb_search *search) {
    if (search == NULL)
        return;
    struct owned_query *owned = (struct owned_query *)search;
    const blitzdb_env env = owned->env;
    while (owned->blocks != NULL) {
        struct query_block *block = owned->blocks;
        owned->blocks = block->next;
        bzd_free(&env, block);
    }
    bzd_free(&env, owned);
}
