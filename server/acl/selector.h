/**
 * @file
 * @brief An ACL selector: a set of commands, and the keys and channels that they may be called with.
 *
 * A zeroed selector allows nothing. Functions that return a text return NULL on success, and otherwise the
 * error.
 */
#ifndef BLITZDB_SERVER_SELECTOR_H
#define BLITZDB_SERVER_SELECTOR_H

#include "catalog/lookup.h"

/** Errors that several kinds of rules share. */
#define BZS_RULE_SYNTAX "Syntax error"
#define BZS_RULE_NO_MEMORY "Out of memory"

/** The access that a key pattern grants. */
enum bzs_key_rights { BZS_MAY_READ = 1, BZS_MAY_WRITE = 2, BZS_MAY_BOTH = 3 };

/** One rule. */
struct bzs_rule {
    /** A pattern, or the text after + or -. The rule owns this zero-terminated string. */
    struct bzs_slice text;
    unsigned rights;   /**< For keys, the ::bzs_key_rights. For commands, 1 means + and 0 means -. */
    unsigned category; /**< The category that the rule names. If it is 0, the rule names `command`. */
    const struct bzs_command *command;
    /** For a rule such as `+select|0`, the offset in `text` of the allowed first argument. Otherwise 0. */
    size_t argument_at;
};

/** An ordered list of the rules for commands, for keys or for channels. */
struct bzs_rules {
    bool has_all; /**< The rules start from allowing everything instead of nothing. */
    struct bzs_rule *items;
    size_t count, capacity;
};

/** One selector. */
struct bzs_selector {
    struct bzs_rules commands, keys, channels;
    /** The commands that the rules in `commands` allow, with one bit for each bzs_command_id(). */
    uint64_t allowed[BZS_COMMAND_ROWS_MAX / 64];
};

/** Frees the rules and leaves the selector zeroed. */
void bzs_selector_deinit(struct bzs_selector *selector);

/** Copies into a zeroed selector. Returns false if memory ran out; `to` must be released even then. */
bool bzs_selector_copy(struct bzs_selector *to, const struct bzs_selector *from);

/** Applies a rule, which must not be empty. */
const char *bzs_selector_apply(struct bzs_selector *selector, struct bzs_slice rule);

/** Returns true if the selector allows a command, regardless of its keys and channels. */
bool bzs_selector_has_command(const struct bzs_selector *selector, const struct bzs_command *command,
                              const struct bzs_slice *argv, size_t argc);

/**
 * Returns true if one pattern grants all of `rights` and matches the name. With `literally`, the pattern must
 * equal the name.
 */
bool bzs_rules_match(const struct bzs_rules *rules, struct bzs_slice name, unsigned rights, bool literally);

/** Returns true if one pattern that grants these rights is certain to match every name with this prefix. */
bool bzs_rules_cover(const struct bzs_rules *rules, struct bzs_slice prefix, unsigned rights);

/** Returns true if a text has no white space and no zero byte, and so remains one word in a file. */
bool bzs_rule_is_word(struct bzs_slice text);

#endif
