#include "scripting/script_cache.h"

#include <stdlib.h>
#include <string.h>

/** The bytes that are charged for a script besides its text: its entry and its minimum compiled size. */
enum { OVERHEAD_BYTES = 512 };

/*
 * A client that builds a new text for every EVAL would fill the whole cache with scripts that never run
 * again. So a new epoch keeps only the scripts from EVAL that fit into 1/EVALUATED_SHARE of the cache, which
 * is about what two epochs add. It keeps at least EVALUATED_KEPT of them if the cache has room. Redis keeps
 * 500.
 */
enum { EPOCH_SHARE = 16, EVALUATED_SHARE = EPOCH_SHARE / 2, EVALUATED_KEPT = 1000 };

struct script {
    struct bzs_node node;
    struct bzs_link age;
    char digest[BZS_DIGEST_SIZE + 1];
    bool is_loaded;
    size_t size;
    char text[];
};

void bzs_script_cache_init(struct bzs_script_cache *cache) {
    *cache = (struct bzs_script_cache){.epoch = 1};
    bzs_hash_key_init(&cache->key);
    pthread_mutex_init(&cache->mutex, NULL);
    bzs_link_init(&cache->evaluated);
    bzs_link_init(&cache->loaded);
}

void bzs_script_cache_deinit(struct bzs_script_cache *cache) {
    bzs_script_cache_clear(cache);
    bzs_map_deinit(&cache->texts);
    pthread_mutex_destroy(&cache->mutex);
}

static uint64_t hash_of(const struct bzs_script_cache *cache, const char *digest) {
    char lower[BZS_DIGEST_SIZE];
    for (size_t i = 0; i < sizeof(lower); i++)
        lower[i] = bzs_lower(digest[i]);
    return bzs_hash(&cache->key, lower, sizeof(lower));
}

static struct script *find(const struct bzs_script_cache *cache, const char *digest) {
    struct bzs_node *node = bzs_map_first(&cache->texts, hash_of(cache, digest));
    for (; node != NULL; node = bzs_map_next(node)) {
        struct script *script = BZS_NODE_OWNER(node, struct script, node);
        if (bzs_slice_is((struct bzs_slice){digest, BZS_DIGEST_SIZE}, script->digest))
            return script;
    }
    return NULL;
}

static void touch(struct bzs_script_cache *cache, struct script *script) {
    bzs_link_append(script->is_loaded ? &cache->loaded : &cache->evaluated, &script->age);
}

static size_t bytes_of(const struct script *script) {
    return script->size + OVERHEAD_BYTES;
}

/** Takes a script out of the counts of the scripts from EVAL, if it is one of them. */
static void uncount_evaluated(struct bzs_script_cache *cache, const struct script *script) {
    if (script->is_loaded)
        return;
    cache->evaluated_count--;
    cache->evaluated_bytes -= bytes_of(script);
}

static bool is_too_full(const struct bzs_script_cache *cache, size_t bytes_max) {
    return cache->bytes > bytes_max ||
           (cache->evaluated_count > EVALUATED_KEPT && cache->evaluated_bytes > bytes_max / EVALUATED_SHARE);
}

static void remove_oldest(struct bzs_script_cache *cache, struct bzs_link *list, size_t bytes_max) {
    for (struct bzs_link *link = list->next; link != list && is_too_full(cache, bytes_max);) {
        struct script *script = BZS_LINK_OWNER(link, struct script, age);
        link = link->next;
        bzs_link_remove(&script->age);
        bzs_map_remove(&cache->texts, &script->node);
        uncount_evaluated(cache, script);
        cache->bytes -= bytes_of(script);
        cache->count--;
        free(script);
    }
}

/** Begins a new epoch and evicts scripts down to `bytes_max`. Returns the number of evicted scripts. */
static size_t begin_epoch(struct bzs_script_cache *cache, size_t bytes_max) {
    size_t count = cache->count;
    cache->epoch++;
    cache->added_bytes = 0;
    remove_oldest(cache, &cache->evaluated, bytes_max);
    remove_oldest(cache, &cache->loaded, bytes_max);
    return count - cache->count;
}

static struct script *insert(struct bzs_script_cache *cache, const char *digest, struct bzs_slice text) {
    struct script *script = calloc(1, sizeof(*script) + text.size);
    if (script == NULL || !bzs_map_add(&cache->texts, &script->node, hash_of(cache, digest))) {
        free(script);
        return NULL;
    }
    bzs_link_init(&script->age);
    memcpy(script->digest, digest, BZS_DIGEST_SIZE);
    memcpy(script->text, text.data, text.size);
    script->size = text.size;
    cache->count++;
    cache->bytes += bytes_of(script);
    cache->added_bytes += bytes_of(script);
    cache->evaluated_count++;
    cache->evaluated_bytes += bytes_of(script);
    return script;
}

bool bzs_script_cache_add(struct bzs_script_cache *cache, const char *digest, struct bzs_slice text,
                          bool is_loaded, size_t bytes_max) {
    size_t epoch_bytes = bytes_max / EPOCH_SHARE;
    pthread_mutex_lock(&cache->mutex);
    struct script *script = find(cache, digest);
    if (script == NULL) {
        /* The new script is in no LRU list yet, so begin_epoch() cannot evict it. */
        script = insert(cache, digest, text);
        if (cache->added_bytes > epoch_bytes || cache->bytes > bytes_max)
            cache->evicted += begin_epoch(cache, bytes_max - epoch_bytes);
    }
    if (script != NULL) {
        if (is_loaded)
            uncount_evaluated(cache, script);
        script->is_loaded |= is_loaded;
        touch(cache, script);
    }
    pthread_mutex_unlock(&cache->mutex);
    return script != NULL;
}

size_t bzs_script_cache_read(struct bzs_script_cache *cache, struct bzs_slice digest, char *text_out,
                             size_t capacity) {
    pthread_mutex_lock(&cache->mutex);
    struct script *script = digest.size == BZS_DIGEST_SIZE ? find(cache, digest.data) : NULL;
    size_t size = SIZE_MAX;
    if (script != NULL) {
        touch(cache, script);
        size = script->size;
        if (size > 0 && size <= capacity)
            memcpy(text_out, script->text, size);
    }
    pthread_mutex_unlock(&cache->mutex);
    return size;
}

void bzs_script_cache_clear(struct bzs_script_cache *cache) {
    pthread_mutex_lock(&cache->mutex);
    begin_epoch(cache, 0);
    pthread_mutex_unlock(&cache->mutex);
}
