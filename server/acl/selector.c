#include "acl/selector.h"

#include <string.h>

#include <blitzdb/blitzdb.h>

#include "base/grow.h"
#include "catalog/catalog.h"

#define UNKNOWN_NAME "Unknown command or category name in ACL"
#define AFTER_ALL(what)                                                                                      \
    "Adding a pattern after the * pattern (or the 'all" what "' flag) is not valid and does not have any "   \
    "effect. Try 'reset" what "' to start with an empty list of "

static void reset(struct bzs_rules *rules, bool has_all) {
    for (size_t i = 0; i < rules->count; i++)
        free((char *)rules->items[i].text.data);
    free(rules->items);
    *rules = (struct bzs_rules){.has_all = has_all};
}

/** Appends a rule with a copy of its text. Returns the copy, or NULL if memory ran out. */
static char *append(struct bzs_rules *rules, struct bzs_rule rule) {
    struct bzs_rule *items = bzs_grow(rules->items, rules->count, &rules->capacity, sizeof(*items));
    if (items == NULL)
        return NULL;
    rules->items = items;
    char *text = strndup(rule.text.data, rule.text.size);
    rule.text.data = text;
    if (text != NULL)
        items[rules->count++] = rule;
    return text;
}

static bool copy(struct bzs_rules *to, const struct bzs_rules *from) {
    to->has_all = from->has_all;
    for (size_t i = 0; i < from->count; i++)
        if (append(to, from->items[i]) == NULL)
            return false;
    return true;
}

static void reset_commands(struct bzs_selector *selector, bool has_all) {
    reset(&selector->commands, has_all);
    memset(selector->allowed, has_all ? 0xFF : 0, sizeof(selector->allowed));
}

void bzs_selector_deinit(struct bzs_selector *selector) {
    reset_commands(selector, false);
    reset(&selector->keys, false);
    reset(&selector->channels, false);
}

bool bzs_selector_copy(struct bzs_selector *to, const struct bzs_selector *from) {
    memcpy(to->allowed, from->allowed, sizeof(to->allowed));
    return copy(&to->commands, &from->commands) && copy(&to->keys, &from->keys) &&
           copy(&to->channels, &from->channels);
}

bool bzs_rule_is_word(struct bzs_slice text) {
    for (size_t i = 0; i < text.size; i++)
        if (strchr(" \t\n\v\f\r", text.data[i]) != NULL) /* strchr() also finds the zero byte. */
            return false;
    return true;
}

/* ---- Keys and channels ---- */

static const char *add_pattern(struct bzs_rules *rules, struct bzs_slice pattern, unsigned rights) {
    if (!bzs_rule_is_word(pattern))
        return BZS_RULE_SYNTAX;
    for (size_t i = 0; i < rules->count; i++)
        if (bzs_slice_equals(rules->items[i].text, pattern)) {
            rules->items[i].rights |= rights;
            return NULL;
        }
    return append(rules, (struct bzs_rule){pattern, .rights = rights}) != NULL ? NULL : BZS_RULE_NO_MEMORY;
}

static const char *add_keys(struct bzs_rules *keys, struct bzs_slice rule) {
    unsigned rights = rule.data[0] == '~' ? BZS_MAY_BOTH : 0;
    size_t at = rule.data[0] == '%';
    for (; at < rule.size && rule.data[at] != '~'; at++) {
        char letter = bzs_lower(rule.data[at]);
        unsigned right = letter == 'r' ? BZS_MAY_READ : letter == 'w' ? BZS_MAY_WRITE : 0;
        if ((right & ~rights) == 0)
            return BZS_RULE_SYNTAX;
        rights |= right;
    }
    return rights != 0 ? add_pattern(keys, bzs_slice_from(rule, at + 1), rights) : BZS_RULE_SYNTAX;
}

/**
 * Returns true if a glob pattern matches a name. The pattern's literal prefix is compared first, because that
 * quickly rules out most of a user's patterns.
 */
static bool matches(struct bzs_slice pattern, struct bzs_slice name) {
    for (size_t i = 0; i < pattern.size; i++) {
        const char c = pattern.data[i];
        if (c == '*' || c == '?' || c == '[' || c == '\\')
            break;
        if (i == name.size || name.data[i] != c)
            return false;
    }
    return blitzdb_glob_match(pattern.data, pattern.size, name.data, name.size, 0) == BLITZDB_OK;
}

bool bzs_rules_match(const struct bzs_rules *rules, struct bzs_slice name, unsigned rights, bool literally) {
    for (size_t i = 0; i < rules->count; i++) {
        const struct bzs_rule *rule = &rules->items[i];
        if ((rights & ~rule->rights) == 0 &&
            (literally ? bzs_slice_equals(rule->text, name) : matches(rule->text, name)))
            return true;
    }
    return rules->has_all;
}

bool bzs_rules_cover(const struct bzs_rules *rules, struct bzs_slice prefix, unsigned rights) {
    for (size_t i = 0; i < rules->count; i++) {
        struct bzs_slice text = rules->items[i].text;
        /*
         * Only a pattern that ends with a wildcard star covers a whole prefix. Patterns with a backslash or a
         * character class are excluded, because their last star might be a literal character.
         */
        bool is_open = text.size > 0 && text.data[text.size - 1] == '*' && strpbrk(text.data, "[\\") == NULL;
        if ((rights & ~rules->items[i].rights) == 0 && is_open && matches(text, prefix))
            return true;
    }
    return rules->has_all;
}

/* ---- Commands ---- */

/** Finds a command by its declared name. ACL rules use these names even after rename-command. */
static const struct bzs_command *find_declared(struct bzs_slice name) {
    const struct bzs_command *command = bzs_command_find_full(name);
    if (command != NULL && bzs_slice_is(name, command->name))
        return command;
    for (size_t i = 0; i < bzs_command_row_count(); i++)
        if (bzs_command_rows[i].name != NULL && bzs_slice_is(name, bzs_command_rows[i].name))
            return &bzs_command_rows[i];
    return NULL;
}

/**
 * Returns true for the commands of Redis 7 that this server lacks. ACL files name them, usually to forbid
 * them.
 */
static bool is_unsupported(struct bzs_slice name) {
    return bzs_slice_is(name, "migrate") || bzs_slice_is(name, "restore-asking");
}

/** Looks up the category or command that a rule names. Returns NULL or the error. */
static const char *resolve(struct bzs_rule *rule) {
    struct bzs_slice text = rule->text;
    if (text.size > 0 && text.data[0] == '@')
        rule->category = bzs_catalog_category(bzs_slice_from(text, 1));
    else
        rule->command = find_declared(text);
    if (rule->category != 0 || rule->command != NULL || is_unsupported(text))
        return NULL;
    const char *bar = memrchr(text.data, '|', text.size);
    if (bar == NULL || rule->rights == 0)
        return UNKNOWN_NAME;
    rule->argument_at = (size_t)(bar - text.data) + 1;
    rule->command = find_declared((struct bzs_slice){text.data, rule->argument_at - 1});
    if (rule->command == NULL)
        return UNKNOWN_NAME;
    if (strchr(rule->command->name, '|') != NULL)
        return "Allowing first-arg of a subcommand is not supported";
    if (rule->argument_at == text.size || !bzs_rule_is_word(text))
        return BZS_RULE_SYNTAX;
    return rule->command->subcommands != NULL ? UNKNOWN_NAME : NULL;
}

/** Returns true if `other` is `name`, or is `name` followed by '|' and more. */
static bool includes(struct bzs_slice name, const char *other) {
    return strncmp(other, name.data, name.size) == 0 && (other[name.size] == '\0' || other[name.size] == '|');
}

static bool covers(const struct bzs_rule *rule, const struct bzs_command *command) {
    return rule->category != 0 ? (rule->category & command->categories) != 0
                               : includes(rule->text, command->name);
}

/** Removes the earlier rules that the last rule overrides by naming the same command or its parent. */
static void drop_overridden(struct bzs_rules *rules) {
    struct bzs_slice last = rules->items[rules->count - 1].text;
    size_t kept = 0;
    for (size_t i = 0; i < rules->count; i++)
        if (i + 1 < rules->count && includes(last, rules->items[i].text.data))
            free((char *)rules->items[i].text.data);
        else
            rules->items[kept++] = rules->items[i];
    rules->count = kept;
}

static void mark(struct bzs_selector *selector, const struct bzs_rule *rule) {
    const size_t count = bzs_command_row_count();
    for (size_t id = rule->command != NULL ? bzs_command_id(rule->command) : 0; id < count; id++) {
        uint64_t *word = &selector->allowed[id / 64], bit = UINT64_C(1) << id % 64;
        if (bzs_command_rows[id].name != NULL && covers(rule, &bzs_command_rows[id]))
            *word = rule->rights != 0 ? *word | bit : *word & ~bit;
        else if (rule->category == 0)
            break; /* The rows of a command and of its subcommands are adjacent. */
    }
}

static const char *add_commands(struct bzs_selector *selector, struct bzs_slice word) {
    struct bzs_rules *rules = &selector->commands;
    struct bzs_rule rule = {bzs_slice_from(word, 1), .rights = word.data[0] == '+'};
    const char *why = resolve(&rule);
    if (why != NULL)
        return why;
    char *text = append(rules, rule);
    if (text == NULL)
        return BZS_RULE_NO_MEMORY;
    for (; *text != '\0'; text++)
        *text = bzs_lower(*text);
    mark(selector, &rules->items[rules->count - 1]);
    drop_overridden(rules);
    return NULL;
}

bool bzs_selector_has_command(const struct bzs_selector *selector, const struct bzs_command *command,
                              const struct bzs_slice *argv, size_t argc) {
    size_t id = bzs_command_id(command);
    if ((selector->allowed[id / 64] >> id % 64 & 1) != 0)
        return true;
    for (size_t i = selector->commands.count; i > 0 && argc > 1; i--) {
        const struct bzs_rule *rule = &selector->commands.items[i - 1];
        /* A rule for the whole command overrides all earlier rules that allow single first arguments. */
        if (covers(rule, command))
            break;
        if (rule->command == command && bzs_slice_is(argv[1], rule->text.data + rule->argument_at))
            return true;
    }
    return false;
}

/** Applies a rule that allows or forbids everything of one kind. Returns false for any other rule. */
static bool apply_all_or_none(struct bzs_selector *selector, struct bzs_slice rule) {
    if (bzs_slice_is(rule, "allkeys") || bzs_slice_is(rule, "~*"))
        reset(&selector->keys, true);
    else if (bzs_slice_is(rule, "resetkeys"))
        reset(&selector->keys, false);
    else if (bzs_slice_is(rule, "allchannels") || bzs_slice_is(rule, "&*"))
        reset(&selector->channels, true);
    else if (bzs_slice_is(rule, "resetchannels"))
        reset(&selector->channels, false);
    else if (bzs_slice_is(rule, "allcommands") || bzs_slice_is(rule, "+@all"))
        reset_commands(selector, true);
    else if (bzs_slice_is(rule, "nocommands") || bzs_slice_is(rule, "-@all"))
        reset_commands(selector, false);
    else
        /* This rule of Valkey has no effect, because every user may use all databases. */
        return bzs_slice_is(rule, "alldbs");
    return true;
}

const char *bzs_selector_apply(struct bzs_selector *selector, struct bzs_slice rule) {
    char sign = rule.data[0];
    if (apply_all_or_none(selector, rule))
        return NULL;
    if (sign == '~' || sign == '%')
        return selector->keys.has_all ? AFTER_ALL("keys") "patterns" : add_keys(&selector->keys, rule);
    if (sign == '&')
        return selector->channels.has_all ? AFTER_ALL("channels") "channels"
                                          : add_pattern(&selector->channels, bzs_slice_from(rule, 1), 0);
    return sign == '+' || sign == '-' ? add_commands(selector, rule) : BZS_RULE_SYNTAX;
}
