#include "query_text/query_arena.h"

#include "base/alloc.h"

struct query_piece {
    struct query_piece *next;
    max_align_t bytes[];
};

struct owned_query {
    blitzdb_search search; /**< comes first, so that both structures have the same address */
    blitzdb_env env;       /**< a copy, because the query may outlive the database */
    struct query_piece *pieces;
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
    struct query_piece *piece = bzd_alloc_zeroed(&owned->env, sizeof *piece + size);
    if (piece == NULL)
        return NULL;
    piece->next = owned->pieces;
    owned->pieces = piece;
    return piece->bytes;
}

void blitzdb_search_destroy(blitzdb_search *search) {
    if (search == NULL)
        return;
    struct owned_query *owned = (struct owned_query *)search;
    const blitzdb_env env = owned->env;
    while (owned->pieces != NULL) {
        struct query_piece *piece = owned->pieces;
        owned->pieces = piece->next;
        bzd_free(&env, piece);
    }
    bzd_free(&env, owned);
}
