/**
 * @file
 * @brief DIGEST, DELEX, and SET with a digest; see compare.h.
 */
#include "commands/strings/compare.h"

#include <inttypes.h>
#include <stdio.h>
#if BZS_HAS_XXHASH
#include <xxhash.h>
#endif

#include "session/changes.h"

enum { DIGEST_SIZE = 16 };

/**
 * Writes the 64-bit XXH3 hash of a value in hexadecimal. Clients compute the same hash themselves. Returns
 * false after an error reply.
 */
static bool make_digest(struct bzs_call *call, struct bzs_slice value, char digest_out[DIGEST_SIZE + 1]) {
#if BZS_HAS_XXHASH
    (void)call;
    snprintf(digest_out, DIGEST_SIZE + 1, "%016" PRIx64, XXH3_64bits(value.data, value.size));
    return true;
#else
    (void)value;
    digest_out[0] = '\0';
    return bzs_refuse(call, "ERR digests are not available: this server was built without libxxhash.");
#endif
}

static void reply_digest(void *user, const blitzdb_view_entry *entry) {
    struct bzs_call *call = user;
    char digest[DIGEST_SIZE + 1];

    if (entry->value == NULL)
        bzs_reply_null(call->reply);
    else if (make_digest(call, (struct bzs_slice){entry->value, entry->value_size}, digest))
        bzs_reply_text(call->reply, digest);
}

static void run_digest(struct bzs_call *call) {
    bzs_data_view_string(call, reply_digest, call);
}

/** The condition of a SET or DELEX, as the argument of a predicate. */
struct comparison {
    struct bzs_call *call;
    const struct bzs_string_options *options;
    bool has_replied;
};

/**
 * Returns true if the IFDEQ or IFDNE condition holds for an entry. An absent key matches no digest. An
 * invalid condition gets an error reply, but only if the key holds a string.
 */
static int digest_holds(void *user, const blitzdb_view_entry *entry) {
    struct comparison *comparison = user;
    struct bzs_call *call = comparison->call;
    const struct bzs_string_options *options = comparison->options;
    const bool wants_equal = (options->given & BZS_OPTION_IFDEQ) != 0;
    char digest[DIGEST_SIZE + 1];

    if (entry->value == NULL)
        return !wants_equal;
    if ((options->given & BZS_OPTIONS_DIGEST) == 0)
        bzs_refuse(call, "ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
    else if (options->compared.size != DIGEST_SIZE)
        bzs_refuse(call, "ERR must be exactly 16 hexadecimal characters");
    else if (make_digest(call, (struct bzs_slice){entry->value, entry->value_size}, digest))
        return bzs_arg_is(options->compared, digest) == wants_equal;
    comparison->has_replied = true;
    return false;
}

/**
 * Tests the digest and writes the reply to SET. The reply is written here because SET with GET returns the
 * old value, which the write then replaces.
 */
static int answer_set(void *user, const blitzdb_view_entry *entry) {
    struct comparison *comparison = user;
    struct bzs_call *call = comparison->call;
    const bool wants_old = (comparison->options->given & BZS_OPTION_GET) != 0;

    if (wants_old)
        bzs_data_looked_up(call, call->argv[1], entry->value != NULL);

    const int holds = digest_holds(comparison, entry);

    if (comparison->has_replied)
        return false;
    if (wants_old && entry->value != NULL)
        bzs_reply_bulk(call->reply, entry->value, entry->value_size);
    else if (wants_old || !holds)
        bzs_reply_null(call->reply);
    else
        bzs_reply_simple(call->reply, "OK");
    return holds;
}

void bzs_compare_digest_and_set(struct bzs_call *call, const struct bzs_string_options *options,
                                const blitzdb_set_options *how) {
    const uint64_t reply_start = bzs_reply_stream_end(call->reply);
    const struct bzs_slice key = call->argv[1], value = call->argv[2];
    blitzdb_status status = blitzdb_set_when(call->db, key.data, key.size, value.data, value.size, how,
                                             answer_set, &(struct comparison){call, options, false});

    if (status == BLITZDB_WRONG_TYPE && (options->given & BZS_OPTION_GET) != 0)
        bzs_data_looked_up(call, key, true);
    if (status == BLITZDB_OK) {
        bzs_string_options_note(call, key, how);
    } else if (status != BLITZDB_CONDITION_FAILED) {
        bzs_reply_truncate(call->reply, reply_start);
        bzs_reply_status(call, status);
    }
}

static void reply_deleted(struct bzs_call *call, blitzdb_status status) {
    if (status == BLITZDB_OK)
        bzs_call_changed(call, BZS_EVENTS_GENERIC, "del", call->argv[1]);
    if (status == BLITZDB_WRONG_TYPE)
        bzs_reply_error(call->reply, "ERR Key should be of string type if conditions are specified");
    else if (status == BLITZDB_NOT_FOUND || status == BLITZDB_CONDITION_FAILED ||
             bzs_data_succeeded(call, status))
        bzs_reply_integer(call->reply, status == BLITZDB_OK);
}

/**
 * Runs DELEX with a digest or with an unknown condition. An unknown condition is an error only if the key
 * holds a string.
 */
static void delete_by_digest(struct bzs_call *call, const struct bzs_string_options *options) {
    struct comparison comparison = {call, options, false};
    blitzdb_status status =
        blitzdb_del_when(call->db, call->argv[1].data, call->argv[1].size, digest_holds, &comparison);

    if (!comparison.has_replied)
        reply_deleted(call, status);
}

static void delete_on_condition(struct bzs_call *call) {
    const struct bzs_slice key = call->argv[1], expected = call->argv[3];
    const struct bzs_string_options options = {.given = bzs_string_options_find(call->argv[2]),
                                               .compared = expected};

    if ((options.given & (BZS_OPTION_IFEQ | BZS_OPTION_IFNE)) != 0)
        reply_deleted(call, blitzdb_del_if(call->db, key.data, key.size,
                                           bzs_string_options_condition(options.given), expected.data,
                                           expected.size));
    else
        delete_by_digest(call, &options);
}

static void run_delex(struct bzs_call *call) {
    if (call->argc == 2)
        reply_deleted(call, blitzdb_del(call->db, call->argv[1].data, call->argv[1].size));
    else if (call->argc == 4)
        delete_on_condition(call);
    else
        bzs_reply_arity_error(call);
}

/** Adjusts the key's flags: without a comparison, the command does not read the value. */
static void look_for_comparison(const struct bzs_slice *argv, size_t argc, struct bzs_key_range *range) {
    bool compares = argc > 2 && (bzs_string_options_find(argv[2]) & BZS_OPTIONS_COMPARISON) != 0;

    range->flags = compares ? BZS_RW | BZS_DELETE : BZS_RM | BZS_DELETE;
}

const struct bzs_command bzs_commands_compare[] = {
    {.name = "digest",
     .handler = run_digest,
     .arity = 2,
     .flags = BZS_READONLY | BZS_FAST,
     .keys = {{BZS_RO | BZS_ACCESS, .first = 1}},
     .family = BZS_FAMILY_STRING,
     .since = "8.4.0",
     .summary = "Returns a 16-character digest of a value, for IFDEQ and IFDNE.",
     .complexity = "O(N) for N bytes",
     .arguments = "key:key"},
    {.name = "delex",
     .handler = run_delex,
     .arity = -2,
     .flags = BZS_WRITE | BZS_FAST,
     .keys = {{BZS_RW | BZS_DELETE | BZS_VARIABLE, .first = 1, .adjust = look_for_comparison}},
     .family = BZS_FAMILY_STRING,
     .since = "8.4.0",
     .summary = "Deletes a key depending on a comparison with its value.",
     .complexity = "O(N) for N bytes compared",
     .arguments = "key:key ?condition(ifeq-value:string=IFEQ ifne-value:string=IFNE "
                  "ifdeq-digest:integer=IFDEQ ifdne-digest:integer=IFDNE)"},
    {.name = NULL},
};
