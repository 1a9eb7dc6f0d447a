#include "entry_commands.h"

#include <string.h>

#include "base/floating.h"

enum { ELEMENTS_MAX = BZX_COMMAND_WORDS_MAX / 2 - 1, BYTES_MAX = 1 << 20 };

/* One command that adds elements from `*offset` on. */
static bool add_some(const struct bzx_entry *entry, size_t *offset, bzx_command_fn take, void *user) {
    static const char *const names[] = {[BLITZDB_TYPE_HASH] = "HSET",
                                        [BLITZDB_TYPE_SET] = "SADD",
                                        [BLITZDB_TYPE_SORTED_SET] = "ZADD",
                                        [BLITZDB_TYPE_LIST] = "RPUSH"};
    struct bzs_slice words[BZX_COMMAND_WORDS_MAX];
    char scores[ELEMENTS_MAX][BZS_DOUBLE_SIZE];
    size_t count = 0, end = *offset + BYTES_MAX;
    blitzdb_element element;
    words[count++] = (struct bzs_slice){names[entry->type], strlen(names[entry->type])};
    words[count++] = (struct bzs_slice){entry->key, entry->key_size};
    for (size_t i = 0; i < ELEMENTS_MAX && *offset < end && bzx_entry_next(entry, offset, &element); i++) {
        if (entry->type == BLITZDB_TYPE_SORTED_SET)
            words[count++] = (struct bzs_slice){scores[i], bzs_format_double(element.score, scores[i])};
        words[count++] = (struct bzs_slice){element.data, element.size};
        if (entry->type == BLITZDB_TYPE_HASH)
            words[count++] = (struct bzs_slice){element.value, element.value_size};
    }
    return take(user, words, count);
}

static bool expire_fields(const struct bzx_entry *entry, bzx_command_fn take, void *user) {
    char time[BZS_DECIMAL_SIZE];
    blitzdb_element field;
    for (size_t offset = 0; entry->type == BLITZDB_TYPE_HASH && bzx_entry_next(entry, &offset, &field);) {
        const struct bzs_slice words[] = {{"HPEXPIREAT", 10},
                                          {entry->key, entry->key_size},
                                          {time, bzs_format_integer(field.expire_at_ms, time)},
                                          {"FIELDS", 6},
                                          {"1", 1},
                                          {field.data, field.size}};
        if (field.expire_at_ms != 0 && !take(user, words, 6))
            return false;
    }
    return true;
}

bool bzx_entry_commands(const struct bzx_entry *entry, bzx_command_fn take, void *user) {
    char time[BZS_DECIMAL_SIZE];
    const struct bzs_slice key = {entry->key, entry->key_size};
    const struct bzs_slice expire[] = {
        {"PEXPIREAT", 9}, key, {time, bzs_format_integer(entry->expire_at_ms, time)}};
    bool is_taken = take(user, (struct bzs_slice[]){{"DEL", 3}, key}, 2);
    for (size_t offset = 0; is_taken && offset < entry->value_size;)
        is_taken = add_some(entry, &offset, take, user);
    return is_taken && expire_fields(entry, take, user) &&
           (entry->expire_at_ms == 0 || take(user, expire, 3));
}
