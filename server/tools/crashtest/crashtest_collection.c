#include "crashtest_collection.h"

#include <inttypes.h>
#include <stdio.h>

#include "crashtest_value.h"

enum { ELEMENT_SIZE = 1024, KEPT = 20 };
enum { HASH, SET, SORTED_SET, LIST, STREAM };

static unsigned type_of(uint32_t key) {
    return (key - LEDGER_FIRST_COLLECTION) % LEDGER_TYPES;
}

static uint64_t removed_by(uint64_t version) {
    return version > KEPT ? (version - KEPT) / 2 : 0;
}

bool collection_append_write(struct bzt_client *to, unsigned client, struct ledger_effect effect,
                             uint64_t *reply_out) {
    char name[16], number[24], element[ELEMENT_SIZE + 1] = "";
    const char *const commands[LEDGER_TYPES][2][4] = {
        [HASH] = {{"HSET", number, element}, {"HDEL", number}},
        [SET] = {{"SADD", element}, {"SREM", element}},
        [SORTED_SET] = {{"ZADD", number, element}, {"ZREMRANGEBYRANK", "0", "0"}},
        [LIST] = {{"RPUSH", element}, {"LREM", "1", element}},
        [STREAM] = {{"XADD", number, "f", element}, {"XDEL", number}},
    };
    unsigned type = type_of(effect.key);
    uint64_t removed = removed_by(effect.version), added = effect.version - removed;
    bool removes = removed > removed_by(effect.version - 1);
    const struct value_head head = {client, effect.key, removes ? removed : added, ELEMENT_SIZE};
    const char *const *words = commands[type][removes];
    snprintf(name, sizeof(name), "%u", effect.key);
    snprintf(number, sizeof(number), "%" PRIu64, head.version);
    value_make(&head, element);
    *reply_out = removes || type < LIST ? 1 : type == LIST ? added - removed : added;
    return bzt_client_append_words(to, words[0], name, words[1], words[2], words[3], NULL);
}

bool collection_append_read(struct bzt_client *to, uint32_t key) {
    static const char *const commands[LEDGER_TYPES][3] = {
        {"HVALS"}, {"SMEMBERS"}, {"ZRANGE", "0", "-1"}, {"LRANGE", "0", "-1"}, {"XRANGE", "-", "+"}};
    const char *const *words = commands[type_of(key)];
    char name[16];
    snprintf(name, sizeof(name), "%u", key);
    return bzt_client_append_words(to, words[0], name, words[1], words[2], NULL);
}

uint64_t collection_version(unsigned client, uint32_t key, const struct bzt_reply *reply) {
    uint64_t oldest = UINT64_MAX, newest = 0, seen = 0;
    if (reply->type != BZT_ARRAY)
        return LEDGER_DAMAGED;
    if (reply->count == 0)
        return 0;
    for (size_t i = 0; i < reply->count; i++) {
        const struct bzt_reply *element = &reply->elements[i];
        while (type_of(key) == STREAM && element->type == BZT_ARRAY && element->count == 2)
            element = &element->elements[1]; /* Skips the id and the field name. */
        uint64_t number;
        if (element->type != BZT_BULK || !value_check(element->text, element->size, client,
                                                      LEDGER_FIRST_COLLECTION + type_of(key), &number))
            return LEDGER_DAMAGED;
        if ((seen >> number % 64 & 1) != 0 || (type_of(key) >= SORTED_SET && number < newest))
            return LEDGER_DAMAGED; /* The element is a duplicate or out of order. */
        seen |= UINT64_C(1) << number % 64;
        oldest = number < oldest ? number : oldest;
        newest = number > newest ? number : newest;
    }
    uint64_t removed = oldest - 1, version = newest + removed;
    return newest - removed == reply->count && removed_by(version) == removed ? version : LEDGER_DAMAGED;
}
