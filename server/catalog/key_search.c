#include "catalog/key_search.h"

#include "base/decimal.h"

/** Finds the keys that follow a count. */
static void count_keys(const struct bzs_slice *argv, size_t argc, struct bzs_key_range *range) {
    int64_t count;
    size_t number = range->first;
    range->first = 0;
    if (!bzs_parse_integer(argv[number], &count) || count < 1 ||
        (uint64_t)count > (argc - number - 2 + range->step) / range->step)
        return;
    range->first = number + 1;
    range->last = range->first + (size_t)(count - 1) * range->step;
}

static bool is_keyword(const struct bzs_command *command, struct bzs_slice word) {
    for (size_t i = 0; i < BZS_KEY_SPECS_MAX; i++)
        if (command->keys[i].keyword != NULL && bzs_slice_is(word, command->keys[i].keyword))
            return true;
    return false;
}

/**
 * Finds the key that follows the last occurrence of `keyword`. The argument after a keyword is a key, even if
 * it is spelled like a keyword.
 */
static void find_after_keyword(const struct bzs_command *command, const char *keyword,
                               const struct bzs_slice *argv, size_t argc, struct bzs_key_range *range) {
    size_t from = range->first;
    range->first = 0;
    for (size_t i = from; i + 1 < argc; i += is_keyword(command, argv[i]) ? 2 : 1)
        if (bzs_slice_is(argv[i], keyword))
            range->first = range->last = i + 1;
}

/** Finds the keys of one specification. Returns false if there are none. */
static bool find_range(const struct bzs_command *command, const struct bzs_key_spec *keys,
                       const struct bzs_slice *argv, size_t argc, struct bzs_key_range *range) {
    *range = (struct bzs_key_range){.step = keys->step > 0 ? (size_t)keys->step : 1, .flags = keys->flags};
    if (!keys->is_unknown && (size_t)keys->first < argc) {
        range->first = (size_t)keys->first;
        range->last = keys->last < 0 ? argc - (size_t)-keys->last : range->first + (size_t)keys->last;
        if (keys->is_counted)
            count_keys(argv, argc, range);
        if (keys->keyword != NULL)
            find_after_keyword(command, keys->keyword, argv, argc, range);
    }
    if (keys->adjust != NULL)
        keys->adjust(argv, argc, range);
    if (range->last >= argc)
        range->last = argc - 1;
    return range->first > 0 && range->last >= range->first;
}

size_t bzs_keys_find(const struct bzs_command *command, const struct bzs_slice *argv, size_t argc,
                     struct bzs_key_range ranges_out[BZS_KEY_SPECS_MAX]) {
    size_t count = 0;
    for (size_t i = 0; i < BZS_KEY_SPECS_MAX && command->keys[i].flags != 0; i++)
        if ((command->keys[i].flags & BZS_NOT_KEY) == 0)
            count += find_range(command, &command->keys[i], argv, argc, &ranges_out[count]);
    return count;
}

bool bzs_keys_are_miscounted(const struct bzs_command *command, const struct bzs_slice *argv, size_t argc) {
    struct bzs_key_range range;
    for (size_t i = 0; i < BZS_KEY_SPECS_MAX; i++)
        if (command->keys[i].is_counted && !find_range(command, &command->keys[i], argv, argc, &range))
            return (command->flags & BZS_NO_MANDATORY_KEYS) == 0;
    return false;
}

bool bzs_keys_are_declared(const struct bzs_command *command) {
    return command->keys[0].flags != 0 && (command->keys[0].flags & BZS_NOT_KEY) == 0;
}

/** Summarizes the keys as one range. Adjacent ranges are joined, and otherwise only the first is reported. */
struct bzs_key_summary bzs_keys_summary(const struct bzs_command *command) {
    struct bzs_key_summary all = {0, 0, 0};
    for (size_t i = 0; i < BZS_KEY_SPECS_MAX; i++) {
        const struct bzs_key_spec *keys = &command->keys[i];
        bool is_fixed = keys->first > 0 && !keys->is_counted && !keys->is_unknown && keys->keyword == NULL;
        bool is_next = all.last > 0 && keys->first == all.last + 1;
        if (!is_fixed || (all.first > 0 && !is_next))
            continue;
        all.first = all.first > 0 ? all.first : keys->first;
        all.last = keys->last < 0 ? keys->last : keys->first + keys->last;
        all.step = keys->step > 0 ? keys->step : 1;
    }
    return all;
}
