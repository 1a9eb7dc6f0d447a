/**
 * @file
 * @brief Parses the conditions and expiry options of SET, MSETEX, GETEX and DELEX.
 */
#ifndef BLITZDB_SERVER_STRING_OPTIONS_H
#define BLITZDB_SERVER_STRING_OPTIONS_H

#include "commands/data.h"

/** The options, as flags. */
enum bzs_string_option {
    BZS_OPTION_NX = 1,
    BZS_OPTION_XX = 2,
    BZS_OPTION_GET = 4,
    BZS_OPTION_KEEPTTL = 8,
    BZS_OPTION_PERSIST = 16,
    BZS_OPTION_EX = 32,
    BZS_OPTION_PX = 64,
    BZS_OPTION_EXAT = 128,
    BZS_OPTION_PXAT = 256,
    BZS_OPTION_IFEQ = 512,
    BZS_OPTION_IFNE = 1024,
    BZS_OPTION_IFDEQ = 2048,
    BZS_OPTION_IFDNE = 4096,

    BZS_OPTIONS_TIME = BZS_OPTION_EX | BZS_OPTION_PX | BZS_OPTION_EXAT | BZS_OPTION_PXAT,
    BZS_OPTIONS_EXPIRY = BZS_OPTIONS_TIME | BZS_OPTION_KEEPTTL | BZS_OPTION_PERSIST,
    BZS_OPTIONS_DIGEST = BZS_OPTION_IFDEQ | BZS_OPTION_IFDNE,
    BZS_OPTIONS_COMPARISON = BZS_OPTION_IFEQ | BZS_OPTION_IFNE | BZS_OPTIONS_DIGEST,
    BZS_OPTIONS_CONDITION = BZS_OPTION_NX | BZS_OPTION_XX | BZS_OPTIONS_COMPARISON,
    BZS_OPTIONS_MSETEX = BZS_OPTION_NX | BZS_OPTION_XX | BZS_OPTIONS_TIME | BZS_OPTION_KEEPTTL,
    BZS_OPTIONS_SET = BZS_OPTIONS_CONDITION | BZS_OPTION_GET | BZS_OPTIONS_TIME | BZS_OPTION_KEEPTTL,
    BZS_OPTIONS_GETEX = BZS_OPTIONS_TIME | BZS_OPTION_PERSIST,
};

/** The parsed options of one command. The time is parsed later, after all options are known to be valid. */
struct bzs_string_options {
    unsigned given;            /**< a bit mask of ::bzs_string_option */
    unsigned time;             /**< ::bzs_data_time_flags of the time, if one was given */
    size_t time_index;         /**< the index of the time's argument, or 0 if no time was given */
    struct bzs_slice compared; /**< the value or digest to compare with */
};

/** Returns the ::bzs_string_option that an argument names, or 0. */
unsigned bzs_string_options_find(struct bzs_slice argument);

/**
 * Parses the options from argument `index` on. `allowed` is a bit mask of the ::bzs_string_option values that
 * the command accepts. Returns false after an error reply.
 */
bool bzs_string_options_parse(struct bzs_call *call, size_t index, unsigned allowed,
                              struct bzs_string_options *options_out);

/** Returns the ::blitzdb_condition for NX, XX, IFEQ or IFNE among the given options. */
uint32_t bzs_string_options_condition(unsigned given);

/** Stores the expiry of the options in `how`. Returns false after an error reply. */
bool bzs_string_options_expiry(struct bzs_call *call, const struct bzs_string_options *options,
                               blitzdb_set_options *how);

/**
 * Sends the keyspace events for a key that was set with these options. If the expiry is in the past, the key
 * is already gone, and `expired` is sent too.
 */
void bzs_string_options_note(const struct bzs_call *call, struct bzs_slice key,
                             const blitzdb_set_options *how);

#endif
