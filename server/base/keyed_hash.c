#include "base/keyed_hash.h"

#include <sys/random.h>
#include <time.h>

#include <blitzdb/checksum.h>

void bzs_hash_key_init(struct bzs_hash_key *key) {
    struct timespec now;
    if (getrandom(key->words, sizeof(key->words), 0) == (ssize_t)sizeof(key->words))
        return;
    clock_gettime(CLOCK_REALTIME, &now);
    key->words[0] = (uint64_t)now.tv_nsec * UINT64_C(0x9E3779B97F4A7C15) ^ (uint64_t)now.tv_sec;
    key->words[1] = (uint64_t)(uintptr_t)key;
}

uint64_t bzs_hash(const struct bzs_hash_key *key, const void *data, size_t size) {
    return blitzdb_siphash(key->words[0], key->words[1], data, size);
}
