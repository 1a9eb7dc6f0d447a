/**
 * @file
 * @brief OBJECT: how a value is kept, and how much its key is used.
 */

#include "commands/data.h"
#include "engine/shared.h"

/** Sizes by which Redis chooses a form for a string; clients and tools know them. */
enum { INTEGER_SIZE_MAX = 20, EMBEDDED_SIZE_MAX = 44 };

/** What is known about the key in argument 2; false: the answer, null or an error, has been written. */
static bool inspect(struct bzs_call *call, blitzdb_key_info *info_out) {
    *info_out = (blitzdb_key_info)BLITZDB_KEY_INFO_INIT;
    blitzdb_status status = blitzdb_inspect(call->db, call->argv[2].data, call->argv[2].size, info_out);
    if (status == BLITZDB_OK) {
        bzs_call_hit(call);
    } else if (status == BLITZDB_NOT_FOUND) {
        bzs_call_miss(call);
        bzs_reply_null(call->reply);
    } else {
        bzs_reply_status(call, status);
    }
    return status == BLITZDB_OK;
}

/** True for a value that is an integer in its shortest form, as Redis would keep it. */
static bool is_integer(struct bzs_call *call) {
    char value[INTEGER_SIZE_MAX];
    size_t size;
    int64_t number;
    blitzdb_status status =
        blitzdb_get(call->db, call->argv[2].data, call->argv[2].size, value, sizeof(value), &size);
    return status == BLITZDB_OK && bzs_parse_integer((struct bzs_slice){value, size}, &number);
}

/** What Redis chooses the form of a collection by. */
struct survey {
    int64_t size_max; /**< of any field, value or member */
    int64_t bytes;    /**< that a list would take in one block, roughly */
    bool has_text, has_expiry;
};

static int note_element(void *user, const blitzdb_element *element) {
    struct survey *survey = user;
    int64_t size = (int64_t)(element->size > element->value_size ? element->size : element->value_size);
    int64_t number;
    bool is_text = !bzs_parse_integer((struct bzs_slice){element->data, element->size}, &number);
    survey->size_max = size > survey->size_max ? size : survey->size_max;
    survey->bytes += is_text ? size + (size < 64 ? 2 : 3) : 2 + (size - 1) / 2;
    survey->has_text |= is_text;
    survey->has_expiry |= element->expire_at_ms != 0;
    return 0;
}

/** Looks at all elements, unless they are more than `length_max`: false then. */
static bool look(struct bzs_call *call, int64_t length, int64_t length_max, struct survey *survey_out) {
    *survey_out = (struct survey){0};
    return length <= length_max &&
           blitzdb_collection_range(call->db, call->argv[2].data, call->argv[2].size, BLITZDB_TYPE_NONE, NULL,
                                    note_element, survey_out, NULL) == BLITZDB_OK;
}

static bool is_packed(struct bzs_call *call, int64_t length, const struct bzs_packed_limit *limit,
                      struct survey *survey_out) {
    return look(call, length, limit->length_max, survey_out) && survey_out->size_max <= limit->size_max;
}

static bool is_packed_list(struct bzs_call *call, int64_t length) {
    int64_t limit = call->server->config->list_packed_max;
    int64_t bytes_max = limit >= 0 ? 8192 : 2048 << (limit < -5 ? 5 : -limit);
    struct survey survey;
    return look(call, length, limit >= 0 ? limit : bytes_max / 2, &survey) && survey.bytes < bytes_max;
}

/** The form that Redis would give the value if it loaded it now. */
static const char *encoding_of(struct bzs_call *call, int64_t length) {
    const struct bzs_config *config = call->server->config;
    struct survey survey;
    switch (bzs_data_type(call, call->argv[2])) {
    case BLITZDB_TYPE_HASH:
        if (!is_packed(call, length, &config->hash_packed, &survey))
            return "hashtable";
        return survey.has_expiry ? "listpackex" : "listpack";
    case BLITZDB_TYPE_SET:
        if (look(call, length, config->intset_length_max, &survey) && !survey.has_text)
            return "intset";
        return is_packed(call, length, &config->set_packed, &survey) ? "listpack" : "hashtable";
    case BLITZDB_TYPE_SORTED_SET:
        return is_packed(call, length, &config->sorted_set_packed, &survey) ? "listpack" : "skiplist";
    case BLITZDB_TYPE_LIST:
        return is_packed_list(call, length) ? "listpack" : "quicklist";
    case BLITZDB_TYPE_STREAM:
        return "stream";
    default:
        if (length <= INTEGER_SIZE_MAX && is_integer(call))
            return "int";
        return length <= EMBEDDED_SIZE_MAX ? "embstr" : "raw";
    }
}

static void run_encoding(struct bzs_call *call) {
    blitzdb_key_info info;
    if (inspect(call, &info))
        bzs_reply_text(call->reply, encoding_of(call, (int64_t)info.value_size));
}

static bool goes_by_frequency(const struct bzs_call *call) {
    int64_t eviction = call->server->config->eviction;
    return eviction == BLITZDB_EVICTION_ALLKEYS_LFU || eviction == BLITZDB_EVICTION_VOLATILE_LFU;
}

/** Four levels, 0 to 3, where Redis has 256: the two marks eviction goes by; see blitzdb_inspect(). */
static void run_freq(struct bzs_call *call) {
    blitzdb_key_info info;
    if (!inspect(call, &info))
        return;
    if (goes_by_frequency(call))
        bzs_reply_integer(call->reply, info.use);
    else
        bzs_reply_error(
            call->reply,
            "ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note "
            "that when switching between policies at runtime LRU and LFU data will take some time to "
            "adjust.");
}

/** There is no time of the last use, under no policy, and none is made up. */
static void run_idletime(struct bzs_call *call) {
    blitzdb_key_info info;
    if (!inspect(call, &info))
        return;
    if (goes_by_frequency(call))
        bzs_reply_error(
            call->reply,
            "ERR An LFU maxmemory policy is selected, idle time not tracked. Please note that when "
            "switching between policies at runtime LRU and LFU data will take some time to adjust.");
    else
        bzs_reply_error(call->reply,
                        "ERR idle time not tracked: this server remembers that a key was used, not "
                        "when");
}

static void run_refcount(struct bzs_call *call) {
    blitzdb_key_info info;
    if (inspect(call, &info))
        bzs_reply_integer(call->reply, 1);
}

static void run_help(struct bzs_call *call) {
    static const char *const lines[] = {"ENCODING <key>",
                                        "    The form that Redis would choose for the value.",
                                        "FREQ <key>",
                                        "    0 to 3: how much the key is used, with an LFU maxmemory-policy.",
                                        "IDLETIME <key>",
                                        "    Refused: times of use are not kept.",
                                        "REFCOUNT <key>",
                                        "    Always 1: values are not shared.",
                                        NULL};
    bzs_reply_help(call, lines);
}

static const struct bzs_command object_commands[] = {
    {.name = "object|encoding",
     .handler = run_encoding,
     .arity = 3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO, .first = 2}},
     .since = "2.2.3",
     .summary = "Tells the form a value would have in Redis.",
     .arguments = "key:key",
     .tips = "nondeterministic_output"},
    {.name = "object|freq",
     .handler = run_freq,
     .arity = 3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO, .first = 2}},
     .since = "4.0.0",
     .summary = "Tells how much a key is used.",
     .arguments = "key:key",
     .tips = "nondeterministic_output"},
    {.name = "object|help",
     .handler = run_help,
     .arity = 2,
     .flags = BZS_LOADING | BZS_STALE,
     .since = "6.2.0",
     .summary = "Explains the subcommands."},
    {.name = "object|idletime",
     .handler = run_idletime,
     .arity = 3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO, .first = 2}},
     .since = "2.2.3",
     .summary = "Refused: times of use are not kept.",
     .arguments = "key:key",
     .tips = "nondeterministic_output"},
    {.name = "object|refcount",
     .handler = run_refcount,
     .arity = 3,
     .flags = BZS_READONLY,
     .keys = {{BZS_RO, .first = 2}},
     .since = "2.2.3",
     .summary = "Tells how many share a value: one.",
     .arguments = "key:key",
     .tips = "nondeterministic_output"},
    {.name = NULL},
};

const struct bzs_command bzs_commands_object[] = {
    {.name = "object",
     .arity = -2,
     .subcommands = object_commands,
     .group = BZS_GROUP_GENERIC,
     .since = "2.2.3",
     .summary = "Groups the commands about values."},
    {.name = NULL},
};
