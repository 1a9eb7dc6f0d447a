#include "store/old_versions.h"

#include "base/alloc.h"

enum { CHAINS_MIN = 16, CHAINS_MAX = 1 << 30, ALLOCATOR_OVERHEAD = 16 };

uint64_t bzd_old_version_bytes(const uint8_t *entry) {
    return sizeof(struct bzd_old_version) + bzd_entry_block_size(entry) + ALLOCATOR_OVERHEAD +
           2 * sizeof(struct bzd_old_version *);
}

static void link_version(struct bzd_old_versions *all, struct bzd_old_version *version) {
    struct bzd_old_version **chain = &all->chains[version->hash & (all->chain_count - 1)];
    version->next = *chain;
    *chain = version;
}

/** Doubles the number of chains. Without the memory for that, the chains just become longer. */
static void grow(struct bzd_old_versions *all, const blitzdb_env *env) {
    const struct bzd_old_versions before = *all;
    const uint32_t count = before.chain_count > 0 ? 2 * before.chain_count : CHAINS_MIN;
    struct bzd_old_version **chains =
        (struct bzd_old_version **)bzd_alloc_zeroed(env, count * sizeof(struct bzd_old_version *));
    if (chains == NULL)
        return;
    all->chains = chains;
    all->chain_count = count;
    for (uint32_t i = 0; i < before.chain_count; i++)
        for (struct bzd_old_version *version = before.chains[i], *next; version != NULL; version = next) {
            next = version->next;
            link_version(all, version);
        }
    bzd_free(env, (void *)before.chains);
}

struct bzd_old_version *bzd_old_versions_add(struct bzd_old_versions *all, struct bzd_heap *heap,
                                             uint64_t hash, const uint8_t *entry) {
    const blitzdb_env *env = heap->arenas->env;
    const size_t size = bzd_entry_block_size(entry);
    struct bzd_old_version *version = bzd_alloc(env, sizeof *version + size);
    if (version != NULL && all->count >= all->chain_count && all->chain_count < CHAINS_MAX)
        grow(all, env);
    if (version == NULL || all->chain_count == 0) {
        bzd_free(env, version);
        return NULL;
    }
    *version = (struct bzd_old_version){.hash = hash};
    memcpy(version->entry, entry, size);
    if (bzd_entry_has_anchor(entry))
        bzd_value_retain_anchor((struct bzd_home){.heap = heap}, entry);
    link_version(all, version);
    all->count++;
    return version;
}

struct bzd_old_version *bzd_old_versions_find(const struct bzd_old_versions *all, uint64_t hash,
                                              struct bzd_slice key) {
    struct bzd_old_version *version = bzd_old_versions_chain(all, hash);
    while (version != NULL && (version->hash != hash || !bzd_entry_has_key(version->entry, key)))
        version = version->next;
    return version;
}

struct bzd_old_version *bzd_old_versions_any(struct bzd_old_versions *all) {
    while (all->count > 0 && bzd_old_versions_chain(all, all->next_chain) == NULL)
        all->next_chain++;
    return bzd_old_versions_chain(all, all->next_chain);
}

void bzd_old_versions_remove(struct bzd_old_versions *all, struct bzd_heap *heap,
                             struct bzd_old_version *version) {
    const blitzdb_env *env = heap->arenas->env;
    struct bzd_old_version **link = &all->chains[version->hash & (all->chain_count - 1)];
    while (*link != version)
        link = &(*link)->next;
    *link = version->next;
    if (bzd_entry_has_anchor(version->entry))
        bzd_value_release_anchor((struct bzd_home){.heap = heap}, version->entry);
    bzd_free(env, version);
    if (--all->count > 0)
        return;
    bzd_free(env, (void *)all->chains);
    *all = (struct bzd_old_versions){0};
}
