#include "acl/login_limit.h"

#include <string.h>

enum { SAID_MS = 60000 }; /* how often the log hears of one address */

void bzs_login_limit_init(struct bzs_login_limit *limit) {
    memset(limit, 0, sizeof(*limit));
    bzs_hash_key_init(&limit->hash_key);
    pthread_mutex_init(&limit->mutex, NULL);
}

void bzs_login_limit_deinit(struct bzs_login_limit *limit) {
    pthread_mutex_destroy(&limit->mutex);
}

static struct bzs_login_address *find(struct bzs_login_limit *limit, const unsigned char *key) {
    for (size_t i = 0; i < BZS_LOGIN_ADDRESSES; i++)
        if (limit->addresses[i].counted_ms != 0 &&
            memcmp(limit->addresses[i].key, key, BZS_LOGIN_KEY_SIZE) == 0)
            return &limit->addresses[i];
    return NULL;
}

/** Remembers a new address in the place that has been quiet the longest. */
static struct bzs_login_address *add(struct bzs_login_limit *limit, const unsigned char *key,
                                     int64_t tick_ms) {
    struct bzs_login_address *address = &limit->addresses[0];
    for (size_t i = 1; i < BZS_LOGIN_ADDRESSES; i++)
        if (limit->addresses[i].counted_ms < address->counted_ms)
            address = &limit->addresses[i];
    *address = (struct bzs_login_address){.free_failures = BZS_LOGIN_FAILURES_MAX, .counted_ms = tick_ms};
    memcpy(address->key, key, BZS_LOGIN_KEY_SIZE);
    return address;
}

/** Gives what the time has brought. */
static void refill(struct bzs_login_address *address, int64_t tick_ms) {
    int64_t earned = (tick_ms - address->counted_ms) / BZS_LOGIN_REFILL_MS;
    address->counted_ms += earned * BZS_LOGIN_REFILL_MS;
    address->free_failures += earned;
    if (address->free_failures > BZS_LOGIN_FAILURES_MAX)
        address->free_failures = BZS_LOGIN_FAILURES_MAX;
}

bool bzs_login_limit_allows(struct bzs_login_limit *limit, const unsigned char key[BZS_LOGIN_KEY_SIZE],
                            int64_t tick_ms) {
    if (!atomic_load_explicit(&limit->used, memory_order_relaxed))
        return true;
    pthread_mutex_lock(&limit->mutex);
    struct bzs_login_address *address = find(limit, key);
    if (address != NULL)
        refill(address, tick_ms);
    bool allowed = address == NULL || address->free_failures > 0;
    pthread_mutex_unlock(&limit->mutex);
    return allowed;
}

static struct bzs_login_guess *oldest_guess(struct bzs_login_address *address) {
    struct bzs_login_guess *oldest = &address->guesses[0];
    for (size_t i = 1; i < BZS_LOGIN_GUESSES_MAX; i++)
        if (address->guesses[i].until_ms < oldest->until_ms)
            oldest = &address->guesses[i];
    return oldest;
}

bool bzs_login_limit_has_fast_path(struct bzs_login_limit *limit, const unsigned char key[BZS_LOGIN_KEY_SIZE],
                                   int64_t tick_ms) {
    pthread_mutex_lock(&limit->mutex);
    struct bzs_login_address *address = find(limit, key);
    bool is_open = address == NULL || oldest_guess(address)->until_ms <= tick_ms;
    pthread_mutex_unlock(&limit->mutex);
    return is_open;
}

/**
 * Returns the entry in which to record a guess: its existing entry, or else the oldest entry. A repeated
 * guess needs no new entry, because it teaches an attacker nothing new.
 */
static struct bzs_login_guess *entry_for(struct bzs_login_address *address, uint64_t hash) {
    for (size_t i = 0; i < BZS_LOGIN_GUESSES_MAX; i++)
        if (address->guesses[i].hash == hash)
            return &address->guesses[i];
    return oldest_guess(address);
}

void bzs_login_limit_note_guess(struct bzs_login_limit *limit, const unsigned char key[BZS_LOGIN_KEY_SIZE],
                                struct bzs_slice name, struct bzs_slice password, int64_t tick_ms) {
    const uint64_t parts[] = {bzs_hash(&limit->hash_key, name.data, name.size),
                              bzs_hash(&limit->hash_key, password.data, password.size)};
    uint64_t hash = bzs_hash(&limit->hash_key, parts, sizeof(parts));
    pthread_mutex_lock(&limit->mutex);
    struct bzs_login_address *address = find(limit, key);
    if (address != NULL)
        *entry_for(address, hash) = (struct bzs_login_guess){hash, tick_ms + BZS_LOGIN_DELAY_MS};
    pthread_mutex_unlock(&limit->mutex);
}

bool bzs_login_limit_failed(struct bzs_login_limit *limit, const unsigned char key[BZS_LOGIN_KEY_SIZE],
                            int64_t tick_ms) {
    limit->used = true;
    pthread_mutex_lock(&limit->mutex);
    struct bzs_login_address *address = find(limit, key);
    if (address == NULL)
        address = add(limit, key, tick_ms);
    refill(address, tick_ms);
    if (address->free_failures > 0)
        address->free_failures--;
    bool is_new =
        address->free_failures == 0 && (address->said_ms == 0 || tick_ms - address->said_ms >= SAID_MS);
    if (is_new)
        address->said_ms = tick_ms;
    pthread_mutex_unlock(&limit->mutex);
    return is_new;
}

struct bzs_login_permit *bzs_login_limit_take_permit(struct bzs_login_limit *limit,
                                                     const unsigned char key[BZS_LOGIN_KEY_SIZE]) {
    struct bzs_login_permit *vacant = NULL;
    size_t own = 0;
    pthread_mutex_lock(&limit->mutex);
    for (size_t i = 0; i < BZS_LOGIN_PERMITS; i++)
        if (limit->permits[i].is_taken)
            own += memcmp(limit->permits[i].key, key, BZS_LOGIN_KEY_SIZE) == 0;
        else
            vacant = &limit->permits[i];
    struct bzs_login_permit *permit = own < BZS_LOGIN_PERMITS_EACH ? vacant : NULL;
    if (permit != NULL) {
        memcpy(permit->key, key, BZS_LOGIN_KEY_SIZE);
        permit->is_taken = true;
    }
    pthread_mutex_unlock(&limit->mutex);
    return permit;
}
