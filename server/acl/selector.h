/**
 * @file
 * @brief A selector: commands, and the keys and channels that they may be called with.
 *
 * All zeros allows nothing. Functions that answer a text answer NULL, or why they could not do it.
 */
#ifndef BLITZDB_SERVER_SELECTOR_H
#define BLITZDB_SERVER_SELECTOR_H

#include "catalog/lookup.h"

/** Reasons that several kinds of rules have. */
#define BZS_RULE_SYNTAX "Syntax error"
#define BZS_RULE_NO_MEMORY "Out of memory"

/** What a pattern of keys allows. */
enum bzs_key_rights { BZS_MAY_READ = 1, BZS_MAY_WRITE = 2, BZS_MAY_BOTH = 3 };

/** One rule. */
struct bzs_rule {
    struct bzs_slice text; /**< owned and zero-terminated: a pattern, or what stands behind + or - */
    unsigned rights;       /**< of keys: ::bzs_key_rights; of commands: 1 for +, 0 for - */
    unsigned category;     /**< that it names, or else ... */
    const struct bzs_command *command;
    size_t argument_at; /**< where the text has the only first argument that it allows; 0: any */
};

/** The rules about commands, keys or channels, in their order. */
struct bzs_rules {
    bool has_all; /**< they begin with everything instead of nothing */
    struct bzs_rule *items;
    size_t count, capacity;
};

/** One selector. */
struct bzs_selector {
    struct bzs_rules commands, keys, channels;
    uint64_t allowed[BZS_COMMAND_ROWS_MAX / 64]; /**< what `commands` come to, by bzs_command_id() */
};

/** Releases everything, and leaves zeros. */
void bzs_selector_deinit(struct bzs_selector *selector);

/** Copies into one of zeros; false: no memory, and it has to be released. */
bool bzs_selector_copy(struct bzs_selector *to, const struct bzs_selector *from);

/** Applies a rule that is not empty. */
const char *bzs_selector_apply(struct bzs_selector *selector, struct bzs_slice rule);

/** True if it allows a command, whatever its keys and channels. */
bool bzs_selector_has_command(const struct bzs_selector *selector, const struct bzs_command *command,
                              const struct bzs_slice *argv, size_t argc);

/** True if one of the patterns that give all these rights matches a name, or, literally, is that name. */
bool bzs_rules_match(const struct bzs_rules *rules, struct bzs_slice name, unsigned rights, bool literally);

/** True if one such pattern is sure to match every name that begins like this. */
bool bzs_rules_cover(const struct bzs_rules *rules, struct bzs_slice prefix, unsigned rights);

/** True if a text has neither blanks nor zeros, and so stays one word in a file. */
bool bzs_rule_is_word(struct bzs_slice text);

#endif
