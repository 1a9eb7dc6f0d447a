#include "catalog/catalog.h"

/* In these tables, the name at index n belongs to bit n. */

static const char *const categories[] = {
    "@keyspace", "@read",        "@write",      "@set",         "@sortedset", "@list",   "@hash", "@string",
    "@bitmap",   "@hyperloglog", "@geo",        "@stream",      "@pubsub",    "@admin",  "@fast", "@slow",
    "@blocking", "@dangerous",   "@connection", "@transaction", "@scripting", "@search", "@json",
};

static const char *const flags_of_commands[] = {
    "write",        "readonly",          "denyoom",     "admin",    "pubsub",
    "noscript",     "blocking",          "loading",     "stale",    "fast",
    "no_auth",      "no_async_loading",  "allow_busy",  "no_multi", "skip_slowlog",
    "skip_monitor", "no_mandatory_keys", "movablekeys",
};

static const char *const flags_of_keys[] = {
    "RO", "RW", "OW", "RM", "access", "update", "insert", "delete", "not_key", "variable_flags",
};

enum { CATEGORY_COUNT = sizeof(categories) / sizeof(categories[0]) };

_Static_assert(1 << (CATEGORY_COUNT - 1) == BZS_AT_JSON, "a word for each category");
_Static_assert(1 << (sizeof(flags_of_commands) / sizeof(char *) - 1) == BZS_MOVABLE_KEYS,
               "one for each flag");
_Static_assert(1 << (sizeof(flags_of_keys) / sizeof(char *) - 1) == BZS_VARIABLE,
               "one for each flag of a key");

const struct bzs_command *bzs_catalog_next(struct bzs_catalog_walk *walk) {
    if (walk->child != NULL && walk->child->name != NULL)
        return walk->child++;
    const struct bzs_command *command = bzs_command_at(walk->next++);
    walk->child = command != NULL ? command->subcommands : NULL;
    return command;
}

static void write_words(const char *const words[], unsigned bits, struct bzs_reply *reply) {
    bzs_reply_set(reply, (size_t)__builtin_popcount(bits));
    for (; bits != 0; bits &= bits - 1)
        bzs_reply_simple(reply, words[__builtin_ctz(bits)]);
}

void bzs_catalog_write_flags(unsigned flags, struct bzs_reply *reply) {
    write_words(flags_of_commands, flags, reply);
}

void bzs_catalog_write_key_flags(unsigned flags, struct bzs_reply *reply) {
    write_words(flags_of_keys, flags, reply);
}

void bzs_catalog_write_categories(unsigned bits, struct bzs_reply *reply) {
    write_words(categories, bits, reply);
}

unsigned bzs_catalog_category(struct bzs_slice name) {
    for (size_t i = 0; i < CATEGORY_COUNT; i++)
        if (bzs_slice_is(name, categories[i] + 1))
            return 1U << i;
    return 0;
}

void bzs_catalog_reply_categories(struct bzs_reply *reply) {
    bzs_reply_array(reply, CATEGORY_COUNT);
    for (size_t i = 0; i < CATEGORY_COUNT; i++)
        bzs_reply_text(reply, categories[i] + 1);
}

void bzs_catalog_reply_category(struct bzs_reply *reply, unsigned category) {
    struct bzs_reply names;
    size_t count = 0;
    bzs_reply_init(&names);
    struct bzs_catalog_walk walk = {0};
    for (const struct bzs_command *command; (command = bzs_catalog_next(&walk)) != NULL;) {
        if ((command->categories & category) != 0) {
            bzs_reply_text(&names, command->name);
            count++;
        }
    }
    bzs_reply_array(reply, count);
    bzs_reply_take(reply, &names);
}
