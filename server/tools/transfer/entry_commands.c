#include "entry_commands.h"

#include <stdlib.h>
#include <string.h>

#include "base/floating.h"
#include "stream_entry.h"

enum { ELEMENTS_MAX = BZX_COMMAND_WORDS_MAX / 2 - 1, BYTES_MAX = 1 << 20 };

/* Emits one command that adds elements from `*offset` on. */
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

struct appending {
    struct bzs_slice key;
    bzx_command_fn take;
    void *user;
    bool is_taken;
};

static int append_entry(void *user, blitzdb_stream_entry *entry) {
    struct appending *to = user;
    char id[BZX_STREAM_ID_SIZE];
    struct bzs_slice *words = calloc(3 + 2 * entry->field_count, sizeof *words);
    size_t count = 0;
    to->is_taken = false;
    if (words == NULL)
        return 1;
    words[count++] = (struct bzs_slice){"XADD", 4};
    words[count++] = to->key;
    words[count++] = bzx_stream_id_text(entry->id, id);
    for (blitzdb_element field; blitzdb_stream_next_field(entry, &field);) {
        words[count++] = (struct bzs_slice){field.data, field.size};
        words[count++] = (struct bzs_slice){field.value, field.value_size};
    }
    to->is_taken = to->take(to->user, words, count);
    free(words);
    return !to->is_taken;
}

static bool set_ids(const struct appending *to, blitzdb *stream, unsigned version) {
    char last[BZX_STREAM_ID_SIZE], removed[BZX_STREAM_ID_SIZE], added[BZS_DECIMAL_SIZE];
    blitzdb_stream_info info;
    if (blitzdb_stream_describe(stream, NULL, 0, &info) != BLITZDB_OK)
        return false;
    const struct bzs_slice words[] = {{"XSETID", 6},
                                      to->key,
                                      bzx_stream_id_text(info.last_id, last),
                                      {"ENTRIESADDED", 12},
                                      {added, bzs_format_integer((int64_t)info.added, added)},
                                      {"MAXDELETEDID", 12},
                                      bzx_stream_id_text(info.max_removed_id, removed)};
    return to->take(to->user, words, version >= BLITZDB_RDB_REDIS_7 ? 7 : 3);
}

static bool build_stream(struct appending to, blitzdb *stream, unsigned version) {
    const blitzdb_dump_options options = {.flags = BLITZDB_DUMP_WITHOUT_ENTRIES, .stream_version = version};
    void *bare = NULL;
    size_t size = 0;
    bool is_packed = bzx_stream_dump(stream, options, &bare, &size);
    const struct bzs_slice words[] = {{"RESTORE", 7}, to.key, {"0", 1}, {bare, size}};
    to.is_taken = is_packed && to.take(to.user, words, 4);
    free(bare);
    if (!to.is_taken || blitzdb_stream_range(stream, NULL, 0, NULL, append_entry, &to, NULL) != BLITZDB_OK)
        return false;
    return to.is_taken && set_ids(&to, stream, version);
}

bool bzx_entry_value_commands(const struct bzx_entry *entry, blitzdb *stream, unsigned version,
                              bzx_command_fn take, void *user) {
    const struct bzs_slice key = {entry->key, entry->key_size};
    bool is_taken = take(user, (struct bzs_slice[]){{"DEL", 3}, key}, 2);
    const struct bzs_slice set[] = {{"JSON.SET", 8}, key, {"$", 1}, {entry->value, entry->value_size}};
    if (entry->type == BLITZDB_TYPE_JSON)
        is_taken = is_taken && take(user, set, 4);
    else if (stream != NULL)
        is_taken = is_taken && build_stream((struct appending){key, take, user, true}, stream, version);
    else
        for (size_t offset = 0; is_taken && offset < entry->value_size;)
            is_taken = add_some(entry, &offset, take, user);
    return is_taken;
}

bool bzx_entry_expiry_commands(const struct bzx_entry *entry, bzx_command_fn take, void *user) {
    char time[BZS_DECIMAL_SIZE];
    const struct bzs_slice expire[] = {{"PEXPIREAT", 9},
                                       {entry->key, entry->key_size},
                                       {time, bzs_format_integer(entry->expire_at_ms, time)}};
    return expire_fields(entry, take, user) && (entry->expire_at_ms == 0 || take(user, expire, 3));
}

bool bzx_entry_commands(const struct bzx_entry *entry, blitzdb *stream, unsigned version, bzx_command_fn take,
                        void *user) {
    return bzx_entry_value_commands(entry, stream, version, take, user) &&
           bzx_entry_expiry_commands(entry, take, user);
}
