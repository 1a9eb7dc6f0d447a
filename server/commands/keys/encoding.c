#include "commands/keys/encoding.h"

#include "session/shared/shared.h"

/** The size limits up to which Redis reports the encodings `int` and `embstr` for a string. */
enum { INTEGER_SIZE_MAX = 20, EMBEDDED_SIZE_MAX = 44 };

/** Returns true if the key's value is an integer in canonical form, which Redis would encode as `int`. */
static bool is_integer(struct bzs_call *call, struct bzs_slice key) {
    char value[INTEGER_SIZE_MAX];
    size_t size;
    int64_t number;
    blitzdb_status status = blitzdb_get(call->db, key.data, key.size, value, sizeof(value), &size);
    return status == BLITZDB_OK && bzs_parse_integer((struct bzs_slice){value, size}, &number);
}

/** The properties of a collection by which Redis chooses its encoding. */
struct value_stats {
    int64_t size_max; /**< the size of the largest field, value or member */
    int64_t room;     /**< the bytes that a list may still add before it is too large for one listpack */
    bool has_expiry;
};

static int note_element(void *user, const blitzdb_element *element) {
    struct value_stats *value_stats = user;
    int64_t size = (int64_t)(element->size > element->value_size ? element->size : element->value_size);
    value_stats->size_max = size > value_stats->size_max ? size : value_stats->size_max;
    value_stats->has_expiry |= element->expire_at_ms != 0;
    return 0;
}

static int note_list_element(void *user, const blitzdb_element *element) {
    struct value_stats *value_stats = user;
    int64_t size = (int64_t)element->size, number;
    bool is_text = !bzs_parse_integer((struct bzs_slice){element->data, element->size}, &number);
    value_stats->room -= is_text ? size + (size < 64 ? 2 : 3) : 2 + (size - 1) / 2;
    return value_stats->room <= 0;
}

/**
 * Passes all elements to `note`, which updates `stats`. Returns false if there are more than
 * `length_max` elements, or if they cannot be read.
 */
static bool look(struct bzs_call *call, struct bzs_slice key, int64_t length, int64_t length_max,
                 blitzdb_element_fn note, struct value_stats *stats) {
    return length <= length_max && blitzdb_collection_range(call->db, key.data, key.size, BLITZDB_TYPE_NONE,
                                                            NULL, note, stats, NULL) == BLITZDB_OK;
}

static bool is_packed(struct bzs_call *call, struct bzs_slice key, int64_t length,
                      const struct bzs_packed_limit *limit, struct value_stats *stats_out) {
    *stats_out = (struct value_stats){0};
    return look(call, key, length, limit->length_max, note_element, stats_out) &&
           stats_out->size_max <= limit->size_max;
}

static bool is_packed_list(struct bzs_call *call, struct bzs_slice key, int64_t length) {
    int64_t limit = call->server->config->list_packed_max;
    int64_t bytes_max = limit >= 0 ? 8192 : 2048 << (limit < -5 ? 5 : -limit);
    struct value_stats value_stats = {.room = bytes_max};
    return look(call, key, length, limit >= 0 ? limit : bytes_max / 2, note_list_element, &value_stats) &&
           value_stats.room > 0;
}

static int find_text(void *has_text, const blitzdb_element *element) {
    int64_t number;
    *(bool *)has_text = !bzs_parse_integer((struct bzs_slice){element->data, element->size}, &number);
    return *(bool *)has_text;
}

/** Returns true if Redis would call a set an intset. The library stores only some such sets in that way. */
static bool is_intset(struct bzs_call *call, struct bzs_slice key, int64_t length) {
    blitzdb_key_info info = BLITZDB_KEY_INFO_INIT;
    bool has_text = false;
    if (length > call->server->config->intset_length_max)
        return false;
    if (blitzdb_inspect(call->db, key.data, key.size, &info) == BLITZDB_OK && info.is_intset)
        return true;
    return blitzdb_collection_range(call->db, key.data, key.size, BLITZDB_TYPE_SET, NULL, find_text,
                                    &has_text, NULL) == BLITZDB_OK &&
           !has_text;
}

const char *bzs_encoding_name(struct bzs_call *call, struct bzs_slice key, const blitzdb_key_info *info) {
    const int64_t length = (int64_t)info->value_size;
    const struct bzs_config *config = call->server->config;
    struct value_stats value_stats;
    switch (bzs_data_type(call, key)) {
    case BLITZDB_TYPE_HASH:
        if (!info->is_compact || !is_packed(call, key, length, &config->hash_packed, &value_stats))
            return "hashtable";
        return value_stats.has_expiry ? "listpackex" : "listpack";
    case BLITZDB_TYPE_SET:
        if (is_intset(call, key, length))
            return "intset";
        return info->is_compact && is_packed(call, key, length, &config->set_packed, &value_stats)
                   ? "listpack"
                   : "hashtable";
    case BLITZDB_TYPE_SORTED_SET:
        return is_packed(call, key, length, &config->sorted_set_packed, &value_stats) ? "listpack"
                                                                                      : "skiplist";
    case BLITZDB_TYPE_LIST:
        return is_packed_list(call, key, length) ? "listpack" : "quicklist";
    case BLITZDB_TYPE_STREAM:
        return "stream";
    case BLITZDB_TYPE_JSON:
        return "raw";
    default:
        if (length <= INTEGER_SIZE_MAX && is_integer(call, key))
            return "int";
        return length <= EMBEDDED_SIZE_MAX ? "embstr" : "raw";
    }
}

bool bzs_encoding_is_sorted(struct bzs_call *call, struct bzs_slice key, uint32_t type, int64_t length) {
    struct value_stats value_stats;
    if (type == BLITZDB_TYPE_SET)
        return is_intset(call, key, length);
    return type == BLITZDB_TYPE_SORTED_SET &&
           is_packed(call, key, length, &call->server->config->sorted_set_packed, &value_stats);
}
