#include "data.h"

#include <string.h>

#include "world.h"

/*
 * A key is one letter: C (counter), T (text), R (register), E (with a distant expiry), L (list) or H (hash).
 * The expiring keys are in lower case.
 */

enum { VALUE_WORDS_MAX = 100 };

static blitzdb_status write_batch(blitzdb *db, int64_t mark) {
    blitzdb_batch *batch = NULL;
    blitzdb_status status = blitzdb_batch_create(db, &batch);
    if (status == BLITZDB_OK)
        status = blitzdb_batch_increment(batch, "C", 1, mark);
    if (status == BLITZDB_OK)
        status = blitzdb_batch_del(batch, &"TRELH"[below(5)], 1);
    if (status == BLITZDB_OK)
        status = blitzdb_batch_append(batch, "T", 1, &mark, sizeof(mark));
    if (status == BLITZDB_OK)
        status = blitzdb_batch_commit(batch, BLITZDB_DURABILITY_DEFAULT, NULL);
    blitzdb_batch_destroy(batch);
    return status;
}

static blitzdb_status write_register(blitzdb *db) {
    uint64_t value[VALUE_WORDS_MAX];
    size_t count = one_in(2) ? 1 : 1 + below(VALUE_WORDS_MAX);
    for (size_t i = 0; i < count; i++)
        value[i] = rng_next(&world.rng);
    return blitzdb_set(db, "R", 1, value, count * sizeof(*value));
}

blitzdb_status data_write(blitzdb *db) {
    int64_t mark = 1 + (int64_t)(rng_next(&world.rng) >> 14), sum;
    blitzdb_set_options expiring = {.struct_size = sizeof(expiring), .ttl_ms = INT32_MAX};
    switch (below(7)) {
    case 0:
        return blitzdb_increment(db, "C", 1, mark, &sum);
    case 1:
        return blitzdb_append(db, "T", 1, &mark, sizeof(mark), NULL);
    case 2:
        return write_register(db);
    case 3:
        return blitzdb_set_with(db, "E", 1, &mark, sizeof(mark), &expiring);
    case 4:
        return blitzdb_list_push(db, "L", 1, below(2), &mark, sizeof(mark));
    case 5:
        return blitzdb_hash_increment(db, "H", 1, &"abc"[below(3)], 1, mark, &sum);
    default:
        return write_batch(db, mark);
    }
}

blitzdb_status data_write_expiring(blitzdb *db) {
    const char *key = one_in(2) ? "t" : "l";
    uint32_t mark = below(UINT32_MAX), next_ms;
    if (one_in(4))
        return blitzdb_pump(db, &next_ms);
    if (one_in(2))
        return one_in(3) ? blitzdb_persist(db, key, 1) : blitzdb_expire(db, key, 1, up_to(8 * TIMEOUT / MS));
    return *key == 't' ? blitzdb_append(db, key, 1, &mark, sizeof(mark), NULL)
                       : blitzdb_list_push(db, key, 1, BLITZDB_LIST_TAIL, &mark, sizeof(mark));
}

static uint64_t mix(uint64_t digest, uint64_t word) {
    return rng_next(&(struct rng){digest ^ word});
}

static uint64_t mix_bytes(uint64_t digest, const uint8_t *bytes, size_t size) {
    uint64_t word;
    digest = mix(digest, size);
    for (; size >= sizeof(word); size -= sizeof(word), bytes += sizeof(word)) {
        memcpy(&word, bytes, sizeof(word));
        digest = mix(digest, word);
    }
    for (word = 0; size > 0; size--)
        word = word << 8 | *bytes++;
    return mix(digest, word);
}

static void see_key(void *user, const blitzdb_view_entry *entry) {
    if (entry->type != BLITZDB_TYPE_NONE)
        *(uint64_t *)user += mix_bytes((uint64_t)entry->expire_at_ms << 20 | entry->index << 16, entry->value,
                                       entry->type == BLITZDB_TYPE_STRING ? entry->value_size : 0);
}

static int see_element(void *user, const blitzdb_element *element) {
    uint64_t *digest = user;
    *digest = mix_bytes(*digest, element->data, element->size);
    return 0;
}

static int see_field(void *user, const blitzdb_element *field) {
    *(uint64_t *)user += mix_bytes(mix_bytes(0, field->data, field->size), field->value, field->value_size);
    return 0;
}

static void check_read(blitzdb_status status) {
    if (status != BLITZDB_OK && status != BLITZDB_NOT_FOUND)
        fail("a read: %s", blitzdb_status_text(status));
}

/** The first key is a list, and the second is a hash. */
static uint64_t digest_of(blitzdb *db, size_t count, const void *const keys[]) {
    static const size_t sizes[] = {1, 1, 1, 1, 1, 1};
    static const blitzdb_range all = BLITZDB_RANGE_INIT;
    uint64_t digest = 0;
    check_read(blitzdb_view(db, count, keys, sizes, see_key, &digest));
    check_read(blitzdb_collection_range(db, keys[0], 1, BLITZDB_TYPE_LIST, &all, see_element, &digest, NULL));
    check_read(blitzdb_collection_range(db, keys[1], 1, BLITZDB_TYPE_HASH, &all, see_field, &digest, NULL));
    return digest;
}

uint64_t data_digest(blitzdb *db) {
    return digest_of(db, 6, (const void *const[]){"L", "H", "C", "T", "R", "E"});
}

uint64_t data_key_digest(blitzdb *db) {
    uint64_t digest = 0;
    check_read(blitzdb_view(db, 1, (const void *const[]){"R"}, (const size_t[]){1}, see_key, &digest));
    return digest;
}

uint64_t data_key_position(blitzdb *db) {
    return blitzdb_consensus_key_position(db, "R", 1);
}

uint64_t data_digest_expiring(blitzdb *db) {
    return digest_of(db, 3, (const void *const[]){"l", "h", "t"});
}
