#include "session/shared/script_store.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/byte_order.h"

#define HEAD_NAME "blitzdb.scripts"

enum {
    DIGEST_SIZE = 40,
    NAME_SIZE = 64,
    HEAD_SIZE = 56,
    PLACE_SIZE = DIGEST_SIZE + 8,
    OVERHEAD_BYTES = 512, /* The bytes that are charged for a script besides its text, as in the cache. */
    /* Version 0.1.1 searches the attachments one by one, so their number is limited too. */
    LOADED_MAX = 10000,
    EVALUATED_MAX = 1000,
    EVALUATED_SHARE = 4,          /* Evaluated scripts may use script-cache-size divided by this. */
    OFFER_BYTES_MAX = 128 * 1024, /* EVAL makes no more offers once this many bytes wait. */
};

/** The first byte of a stored script, and the letter in the names of its queue. Both are indexed by
 * `is_loaded`. */
static const char kinds[2] = {'e', 'l'};

/**
 * The number of flushes and the state of the two queues. The places (entries) of a queue are numbered from
 * `begin` to `end` - 1.
 */
struct head {
    uint64_t flushes;
    struct queue {
        uint64_t begin, end, bytes;
    } queues[2];
};

/** A script that is not stored yet. */
struct offer {
    struct bzs_link link;
    char digest[DIGEST_SIZE];
    bool is_loaded;
    size_t size;
    char value[]; /**< The kind, followed by the text. */
};

/* ---- The attachments ---- */

static const char *script_name(const char *digest, char name_out[NAME_SIZE]) {
    (void)snprintf(name_out, NAME_SIZE, "blitzdb.script.%.*s", DIGEST_SIZE, digest);
    for (char *at = name_out; *at != '\0'; at++)
        *at = bzs_lower(*at);
    return name_out;
}

static const char *place_name(bool is_loaded, uint64_t number, char name_out[NAME_SIZE]) {
    (void)snprintf(name_out, NAME_SIZE, HEAD_NAME ".%c%" PRIu64, kinds[is_loaded], number);
    return name_out;
}

/** Reads an attachment of a fixed size. One that is absent or too short is read as zeros. */
static blitzdb_status read_fixed(blitzdb *db, const char *name, uint8_t *bytes_out, size_t wanted) {
    void *value = NULL;
    size_t size = 0;
    memset(bytes_out, 0, wanted);
    blitzdb_status status = blitzdb_attachment_get(db, name, &value, &size);
    if (status != BLITZDB_OK)
        return status == BLITZDB_NOT_FOUND ? BLITZDB_OK : status;
    if (size >= wanted)
        memcpy(bytes_out, value, wanted);
    blitzdb_free(db, value);
    return BLITZDB_OK;
}

static blitzdb_status read_head(blitzdb *db, struct head *head_out) {
    uint8_t bytes[HEAD_SIZE];
    blitzdb_status status = read_fixed(db, HEAD_NAME, bytes, sizeof(bytes));
    head_out->flushes = bzs_load_u64(bytes);
    for (size_t i = 0; i < 2; i++) {
        const uint8_t *at = bytes + 8 + 24 * i;
        struct queue queue = {bzs_load_u64(at), bzs_load_u64(at + 8), bzs_load_u64(at + 16)};
        if (queue.end - queue.begin > LOADED_MAX)
            return BLITZDB_CORRUPT;
        head_out->queues[i] = queue;
    }
    return status;
}

static blitzdb_status write_head(blitzdb *db, const struct head *head) {
    uint8_t bytes[HEAD_SIZE], *at = bzs_put_u64(bytes, head->flushes);
    for (const struct queue *queue = head->queues; queue < head->queues + 2; queue++)
        at = bzs_put_u64(bzs_put_u64(bzs_put_u64(at, queue->begin), queue->end), queue->bytes);
    return blitzdb_attachment_set(db, HEAD_NAME, bytes, sizeof(bytes));
}

blitzdb_status bzs_script_store_get(blitzdb *db, struct bzs_slice digest,
                                    struct bzs_stored_script *script_out) {
    char name[NAME_SIZE];
    size_t size = 0;
    *script_out = (struct bzs_stored_script){0};
    if (digest.size != DIGEST_SIZE)
        return BLITZDB_NOT_FOUND;
    blitzdb_status status =
        blitzdb_attachment_get(db, script_name(digest.data, name), &script_out->bytes, &size);
    if (status != BLITZDB_OK)
        return status;
    const char *value = script_out->bytes;
    script_out->text = (struct bzs_slice){value + 1, size - 1};
    script_out->is_loaded = value[0] == kinds[true];
    return BLITZDB_OK;
}

/** Returns true if a script is stored. With `as_loaded`, an evaluated script does not count. */
static bool is_stored(blitzdb *db, const char *digest, bool as_loaded) {
    struct bzs_stored_script script;
    if (bzs_script_store_get(db, (struct bzs_slice){digest, DIGEST_SIZE}, &script) != BLITZDB_OK)
        return false;
    blitzdb_free(db, script.bytes);
    return script.is_loaded || !as_loaded;
}

/* ---- Changes, which are made under all locks of the database ---- */

/** Removes the oldest entry of a queue and its script. An evaluated script stays if it was loaded later. */
static blitzdb_status drop_oldest(blitzdb *db, struct queue *queue, bool is_loaded) {
    char name[NAME_SIZE];
    uint8_t place[PLACE_SIZE];
    const char *digest = (const char *)place;
    blitzdb_status status = read_fixed(db, place_name(is_loaded, queue->begin, name), place, sizeof(place));
    if (status == BLITZDB_OK && (is_loaded || !is_stored(db, digest, true)))
        status = blitzdb_attachment_set(db, script_name(digest, name), NULL, 0);
    if (status == BLITZDB_OK)
        status = blitzdb_attachment_set(db, place_name(is_loaded, queue->begin, name), NULL, 0);
    if (status != BLITZDB_OK)
        return status;
    uint64_t bytes = bzs_load_u64(place + DIGEST_SIZE);
    queue->begin++;
    queue->bytes = queue->begin < queue->end && bytes < queue->bytes ? queue->bytes - bytes : 0;
    return BLITZDB_OK;
}

static size_t bytes_max_of(const struct bzs_script_store *store, bool is_loaded) {
    return (size_t)store->config->script_cache_max / (is_loaded ? 1 : EVALUATED_SHARE);
}

/**
 * Adds a script to its queue. The text is written last, so that a failure never leaves a text that is in no
 * queue and would never be dropped.
 */
static blitzdb_status add(struct bzs_script_store *store, blitzdb *db, struct head *head,
                          const struct offer *offer) {
    char name[NAME_SIZE];
    uint8_t place[PLACE_SIZE];
    struct queue *queue = &head->queues[offer->is_loaded];
    uint64_t bytes = offer->size + OVERHEAD_BYTES, count_max = offer->is_loaded ? LOADED_MAX : EVALUATED_MAX;
    blitzdb_status status = BLITZDB_OK;
    while (status == BLITZDB_OK && queue->begin < queue->end &&
           (queue->end - queue->begin >= count_max ||
            queue->bytes + bytes > bytes_max_of(store, offer->is_loaded)))
        status = drop_oldest(db, queue, offer->is_loaded);
    memcpy(place, offer->digest, DIGEST_SIZE);
    bzs_put_u64(place + DIGEST_SIZE, bytes);
    if (status == BLITZDB_OK)
        status =
            blitzdb_attachment_set(db, place_name(offer->is_loaded, queue->end, name), place, sizeof(place));
    queue->end++;
    queue->bytes += bytes;
    if (status == BLITZDB_OK)
        status = write_head(db, head);
    if (status != BLITZDB_OK)
        return status;
    return blitzdb_attachment_set(db, script_name(offer->digest, name), offer->value, offer->size + 1);
}

static blitzdb_status remove_all(struct bzs_script_store *store, blitzdb *db, struct head *head) {
    blitzdb_status status = BLITZDB_OK;
    for (size_t i = 0; i < 2; i++)
        while (status == BLITZDB_OK && head->queues[i].begin < head->queues[i].end)
            status = drop_oldest(db, &head->queues[i], i != 0);
    head->flushes++;
    if (status == BLITZDB_OK)
        status = write_head(db, head);
    if (status == BLITZDB_OK)
        store->flushes_seen = head->flushes;
    return status;
}

/** Adds a script, or removes all scripts if `offer` is NULL. The caller holds `write_mutex`. */
static blitzdb_status change(struct bzs_script_store *store, const struct offer *offer) {
    blitzdb_section_options options = BLITZDB_SECTION_OPTIONS_INIT;
    blitzdb_section *section;
    blitzdb *inside;
    struct head head;
    if (offer != NULL && is_stored(store->db, offer->digest, offer->is_loaded))
        return BLITZDB_OK;
    options.whole = 1;
    options.kind = BLITZDB_SECTION_WRITES;
    blitzdb_status status = blitzdb_section_begin(store->db, &options, &section);
    if (status != BLITZDB_OK)
        return status;
    status = blitzdb_section_handle(section, 0, &inside);
    if (status == BLITZDB_OK)
        status = read_head(inside, &head);
    if (status == BLITZDB_OK)
        status = offer != NULL ? add(store, inside, &head, offer) : remove_all(store, inside, &head);
    blitzdb_status ended = blitzdb_section_end(section, BLITZDB_DURABILITY_NONE);
    return status == BLITZDB_OK ? ended : status;
}

/* ---- Offers ---- */

static struct offer *create_offer(const char *digest, struct bzs_slice text, bool is_loaded) {
    struct offer *offer = malloc(sizeof(*offer) + text.size + 1);
    if (offer == NULL)
        return NULL;
    bzs_link_init(&offer->link);
    memcpy(offer->digest, digest, DIGEST_SIZE);
    offer->is_loaded = is_loaded;
    offer->size = text.size;
    offer->value[0] = kinds[is_loaded];
    memcpy(offer->value + 1, text.data, text.size);
    return offer;
}

void bzs_script_store_offer(struct bzs_script_store *store, const char *digest, struct bzs_slice text,
                            bool is_loaded) {
    size_t bytes_max = bytes_max_of(store, is_loaded);
    pthread_mutex_lock(&store->offers_mutex);
    bool fits = text.size <= bytes_max && store->offer_bytes < (is_loaded ? bytes_max : OFFER_BYTES_MAX);
    struct offer *offer = fits ? create_offer(digest, text, is_loaded) : NULL;
    if (offer != NULL) {
        bzs_link_append(&store->offers, &offer->link);
        store->offer_bytes += text.size + OVERHEAD_BYTES;
    }
    pthread_mutex_unlock(&store->offers_mutex);
}

/** Takes only the offers that are already queued, which limits how much EVAL can make the group write. */
static bool take_offers(struct bzs_script_store *store, bool stores) {
    struct bzs_link taken;
    bzs_link_init(&taken);
    pthread_mutex_lock(&store->offers_mutex);
    bool has_offers = store->offer_bytes > 0;
    while (!bzs_link_is_alone(&store->offers))
        bzs_link_append(&taken, store->offers.next);
    store->offer_bytes = 0;
    pthread_mutex_unlock(&store->offers_mutex);
    for (struct bzs_link *link = taken.next, *next; link != &taken; link = next) {
        struct offer *offer = BZS_LINK_OWNER(link, struct offer, link);
        next = link->next;
        /* A script that is not stored costs its client one NOSCRIPT error after a failover. */
        stores = stores && change(store, offer) == BLITZDB_OK;
        free(offer);
    }
    return has_offers;
}

bool bzs_script_store_take_offers(struct bzs_script_store *store, bool leads) {
    pthread_mutex_lock(&store->write_mutex);
    bool has_offers = take_offers(store, leads);
    pthread_mutex_unlock(&store->write_mutex);
    return has_offers;
}

blitzdb_status bzs_script_store_load(struct bzs_script_store *store, const char *digest,
                                     struct bzs_slice text) {
    struct offer *offer = create_offer(digest, text, true);
    if (offer == NULL)
        return BLITZDB_NO_MEMORY;
    pthread_mutex_lock(&store->write_mutex);
    blitzdb_status status = change(store, offer);
    pthread_mutex_unlock(&store->write_mutex);
    free(offer);
    return status;
}

blitzdb_status bzs_script_store_flush(struct bzs_script_store *store) {
    pthread_mutex_lock(&store->write_mutex);
    (void)take_offers(store, false);
    blitzdb_status status = change(store, NULL);
    pthread_mutex_unlock(&store->write_mutex);
    return status;
}

blitzdb_status bzs_script_store_follow(struct bzs_script_store *store) {
    struct head head;
    pthread_mutex_lock(&store->write_mutex);
    blitzdb_status status = read_head(store->db, &head);
    if (status == BLITZDB_OK) {
        store->clearings += store->flushes_seen != UINT64_MAX && store->flushes_seen != head.flushes;
        store->flushes_seen = head.flushes;
    }
    pthread_mutex_unlock(&store->write_mutex);
    return status;
}

void bzs_script_store_init(struct bzs_script_store *store, blitzdb *db, const struct bzs_config *config) {
    *store = (struct bzs_script_store){.db = db, .config = config, .flushes_seen = UINT64_MAX};
    pthread_mutex_init(&store->write_mutex, NULL);
    pthread_mutex_init(&store->offers_mutex, NULL);
    bzs_link_init(&store->offers);
}

void bzs_script_store_deinit(struct bzs_script_store *store) {
    (void)take_offers(store, false);
    pthread_mutex_destroy(&store->write_mutex);
    pthread_mutex_destroy(&store->offers_mutex);
}
