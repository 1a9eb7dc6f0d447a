/**
 * @file
 * @brief Parses the options of the string commands; see string_options.h.
 */
#include "commands/strings/string_options.h"

#include "session/changes.h"

/**
 * The options of the string commands. Options in the same `group` exclude each other. The same option may be
 * repeated, and its last occurrence counts.
 */
static const struct option_word {
    const char *word;
    unsigned option;
    unsigned group;
    unsigned time; /**< ::bzs_data_time_flags of the time that follows the word */
} option_words[] = {
    {"nx", BZS_OPTION_NX, BZS_OPTIONS_CONDITION, 0},
    {"xx", BZS_OPTION_XX, BZS_OPTIONS_CONDITION, 0},
    {"get", BZS_OPTION_GET, BZS_OPTION_GET, 0},
    {"keepttl", BZS_OPTION_KEEPTTL, BZS_OPTIONS_EXPIRY, 0},
    {"persist", BZS_OPTION_PERSIST, BZS_OPTIONS_EXPIRY, 0},
    {"ex", BZS_OPTION_EX, BZS_OPTIONS_EXPIRY, BZS_TIME_POSITIVE | BZS_TIME_SECONDS | BZS_TIME_RELATIVE},
    {"px", BZS_OPTION_PX, BZS_OPTIONS_EXPIRY, BZS_TIME_POSITIVE | BZS_TIME_RELATIVE},
    {"exat", BZS_OPTION_EXAT, BZS_OPTIONS_EXPIRY, BZS_TIME_POSITIVE | BZS_TIME_SECONDS},
    {"pxat", BZS_OPTION_PXAT, BZS_OPTIONS_EXPIRY, BZS_TIME_POSITIVE},
    {"ifeq", BZS_OPTION_IFEQ, BZS_OPTIONS_CONDITION, 0},
    {"ifne", BZS_OPTION_IFNE, BZS_OPTIONS_CONDITION, 0},
    {"ifdeq", BZS_OPTION_IFDEQ, BZS_OPTIONS_CONDITION, 0},
    {"ifdne", BZS_OPTION_IFDNE, BZS_OPTIONS_CONDITION, 0},
};

static const struct option_word *find_option(struct bzs_slice argument) {
    for (size_t i = 0; i < sizeof(option_words) / sizeof(option_words[0]); i++)
        if (bzs_arg_is(argument, option_words[i].word))
            return &option_words[i];
    return NULL;
}

unsigned bzs_string_options_find(struct bzs_slice argument) {
    const struct option_word *found = find_option(argument);
    return found != NULL ? found->option : 0;
}

bool bzs_string_options_parse(struct bzs_call *call, size_t index, unsigned allowed,
                              struct bzs_string_options *options_out) {
    struct bzs_string_options options = {0};

    for (; index < call->argc; index++) {
        const struct option_word *found = find_option(call->argv[index]);

        if (found == NULL || (found->option & allowed) == 0 ||
            (options.given & found->group & ~found->option) != 0 ||
            ((found->option & (BZS_OPTIONS_TIME | BZS_OPTIONS_COMPARISON)) != 0 && index + 1 == call->argc)) {
            bzs_reply_syntax_error(call);
            return false;
        }
        options.given |= found->option;
        if (found->time != 0) {
            options.time = found->time;
            options.time_index = ++index;
        } else if ((found->option & BZS_OPTIONS_COMPARISON) != 0) {
            options.compared = call->argv[++index];
        }
    }
    *options_out = options;
    return true;
}

uint32_t bzs_string_options_condition(unsigned given) {
    if ((given & (BZS_OPTION_NX | BZS_OPTION_XX)) != 0)
        return (given & BZS_OPTION_NX) != 0 ? BLITZDB_IF_ABSENT : BLITZDB_IF_PRESENT;
    if ((given & (BZS_OPTION_IFEQ | BZS_OPTION_IFNE)) != 0)
        return (given & BZS_OPTION_IFEQ) != 0 ? BLITZDB_IF_EQUAL : BLITZDB_IF_NOT_EQUAL;
    return BLITZDB_IF_ANY;
}

bool bzs_string_options_expiry(struct bzs_call *call, const struct bzs_string_options *options,
                               blitzdb_set_options *how) {
    how->keep_ttl = (options->given & BZS_OPTION_KEEPTTL) != 0;
    return options->time_index == 0 || bzs_data_set_expiry(call, options->time_index, options->time, how);
}

void bzs_string_options_note(const struct bzs_call *call, struct bzs_slice key,
                             const blitzdb_set_options *how) {
    bzs_call_changed(call, BZS_EVENTS_STRING, "set", key);
    if (how->ttl_ms != 0 || how->expire_at_ms != 0)
        bzs_call_event(call, BZS_EVENTS_GENERIC, "expire", key);
    if (how->expire_at_ms != 0 && how->expire_at_ms <= bzs_call_now_ms(call))
        bzs_call_event(call, BZS_EVENTS_EXPIRED, "expired", key);
}
