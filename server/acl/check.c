#include "acl/check.h"

#include <blitzdb/index.h>

#include "catalog/key_search.h"

/**
 * Returns the permissions that a command needs on a key. A command that neither reveals nor changes a value,
 * such as EXISTS, needs only a matching pattern.
 */
static unsigned rights_needed(const struct bzs_command *command, unsigned key_flags) {
    if ((command->traits & BZS_READS_AND_WRITES_KEYS) != 0)
        return BZS_MAY_BOTH;
    return ((key_flags & BZS_ACCESS) != 0 ? BZS_MAY_READ : 0U) |
           ((key_flags & (BZS_INSERT | BZS_UPDATE | BZS_DELETE)) != 0 ? BZS_MAY_WRITE : 0U);
}

static struct bzs_decision decide(const struct bzs_selector *selector, const struct bzs_command *command,
                                  const struct bzs_slice *argv, size_t argc) {
    if ((command->flags & BZS_NOAUTH) == 0 && !bzs_selector_has_command(selector, command, argv, argc))
        return (struct bzs_decision){BZS_DENIED_COMMAND, 0};

    struct bzs_key_range ranges[BZS_KEY_SPECS_MAX];
    size_t count = selector->keys.has_all || argc == 1 ? 0 : bzs_keys_find(command, argv, argc, ranges);
    for (size_t i = 0; i < count; i++)
        for (size_t key = ranges[i].first; key <= ranges[i].last; key += ranges[i].step)
            if (!bzs_rules_match(&selector->keys, argv[key], rights_needed(command, ranges[i].flags), false))
                return (struct bzs_decision){BZS_DENIED_KEY, key};

    size_t end = command->channels == BZS_CHANNEL_FIRST && argc > 2 ? 2 : argc;
    for (size_t i = 1; command->channels != BZS_CHANNELS_NONE && i < end; i++)
        if (!bzs_rules_match(&selector->channels, argv[i], 0, command->channels == BZS_CHANNEL_PATTERNS))
            return (struct bzs_decision){BZS_DENIED_CHANNEL, i};
    return (struct bzs_decision){BZS_DENIED_NOTHING, 0};
}

struct bzs_decision bzs_check_call(const struct bzs_user *user, const struct bzs_command *command,
                                   const struct bzs_slice *argv, size_t argc) {
    struct bzs_decision furthest = {BZS_DENIED_COMMAND, 0};
    for (size_t i = 0; i < user->selector_count; i++) {
        struct bzs_decision decision = decide(&user->selectors[i], command, argv, argc);
        if (decision.denied == BZS_DENIED_NOTHING)
            return decision;
        if (decision.argument > furthest.argument)
            furthest = decision;
    }
    return furthest;
}

bool bzs_check_unknown_keys(const struct bzs_user *user, const struct bzs_command *command,
                            const struct bzs_slice *argv, size_t argc) {
    for (size_t i = 0; i < user->selector_count; i++)
        if (bzs_rules_match(&user->selectors[i].keys, bzs_slice_of("*"), BZS_MAY_READ, true) &&
            decide(&user->selectors[i], command, argv, argc).denied == BZS_DENIED_NOTHING)
            return true;
    return false;
}

static bool covers_index(const struct bzs_rules *keys, const blitzdb_index *index, unsigned rights) {
    for (size_t i = 0; i < index->prefix_count; i++) {
        const blitzdb_bytes *prefix = &index->prefixes[i];
        if (!bzs_rules_cover(keys, (struct bzs_slice){prefix->size > 0 ? prefix->data : "", prefix->size},
                             rights))
            return false;
    }
    return index->prefix_count > 0 || bzs_rules_cover(keys, bzs_slice_of(""), rights);
}

bool bzs_check_index(const struct bzs_user *user, const struct bzs_command *command,
                     const struct bzs_slice *argv, size_t argc, const blitzdb_index *index) {
    unsigned rights = (command->flags & BZS_WRITE) != 0 ? BZS_MAY_BOTH : BZS_MAY_READ;
    for (size_t i = 0; i < user->selector_count; i++)
        if (covers_index(&user->selectors[i].keys, index, rights) &&
            decide(&user->selectors[i], command, argv, argc).denied == BZS_DENIED_NOTHING)
            return true;
    return false;
}

bool bzs_check_subscription(const struct bzs_user *user, struct bzs_slice name, bool is_pattern) {
    for (size_t i = 0; i < user->selector_count; i++)
        if (bzs_rules_match(&user->selectors[i].channels, name, 0, is_pattern))
            return true;
    return false;
}
