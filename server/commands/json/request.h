/**
 * @file
 * @brief Runs a request of the library's json.h for a command, and shapes its reply as Redis does.
 *
 * The reply depends on the syntax of the path. A JSONPath, which starts with `$`, gives an array with a
 * result for each match, which is null if the match has the wrong kind. Any other path is a legacy path, as
 * in RedisJSON 1. It gives one result, or an error if there is none. A read returns the result of the first
 * match. A write changes all matches and returns the result of the last.
 */
#ifndef BLITZDB_SERVER_JSON_REQUEST_H
#define BLITZDB_SERVER_JSON_REQUEST_H

#include <blitzdb/json.h>

#include "commands/data.h"

/** The replies for a key or a match that is absent or unsuitable. They differ from command to command. */
enum bzs_json_failure {
    BZS_JSON_NO_KEY,       /**< the error that the key does not exist */
    BZS_JSON_NO_PATH,      /**< the error that the path does not exist */
    BZS_JSON_NO_SUCH_KIND, /**< the error that the path does not exist or has another kind */
    BZS_JSON_WRONG_KIND,   /**< the error that names the expected kind and the one that was found */
    BZS_JSON_NULL,
    BZS_JSON_ZERO,
    BZS_JSON_EMPTY_ARRAY,
};

/** Describes a JSON command that replies with a result for each match of its path. */
struct bzs_json_command {
    uint32_t operation; /**< a ::blitzdb_json_operation */
    uint32_t kind;      /**< the ::blitzdb_json_kind that a read needs, or 0 for any */
    /** Writes the result for a match. Some reads also call it for each value that is nested in the match. */
    void (*write)(struct bzs_reply *reply, const blitzdb_json_value *value);
    const char *event;        /**< the keyspace event of a write, or NULL for a read */
    const char *complaint;    /**< the text that ends the error message for BZS_JSON_NO_SUCH_KIND */
    bool has_no_legacy_reply; /**< a legacy path gets the reply of a JSONPath */
    enum bzs_json_failure no_key;
    /** The replies for a legacy path if the key is absent, nothing matches, or no match has the right kind.
     */
    struct {
        enum bzs_json_failure no_key, no_match, wrong_kind;
    } legacy;
};

/**
 * Returns a request whose path is the argument at `index`, or the legacy root path `.` if there is no such
 * argument.
 */
blitzdb_json_request bzs_json_request(const struct bzs_call *call, size_t index);

/** Returns true if the path of a request has the legacy syntax. */
bool bzs_json_is_legacy(const blitzdb_json_request *request);

/**
 * Returns true if the client gets Redis's RESP3 layout of those JSON replies that differ between RESP2 and
 * RESP3.
 */
bool bzs_json_has_resp3_shape(const struct bzs_call *call);

/** Returns the name of a ::blitzdb_json_kind, as JSON.TYPE shows it. */
const char *bzs_json_kind_name(uint32_t kind);

/** Writes the `result` of a value as an integer. */
void bzs_json_write_result(struct bzs_reply *reply, const blitzdb_json_value *value);

/** Writes a number as an integer if it is one, and otherwise as a double. */
void bzs_json_write_number(struct bzs_reply *reply, const blitzdb_json_value *value);

/**
 * Writes the reply for a failure. BZS_JSON_NO_SUCH_KIND and BZS_JSON_WRONG_KIND are not supported, because
 * their messages depend on the command.
 */
void bzs_json_reply_failure(struct bzs_call *call, enum bzs_json_failure failure, struct bzs_slice path);

/** Returns true if the status is ::BLITZDB_OK. Otherwise it writes the error reply. */
bool bzs_json_succeeded(struct bzs_call *call, blitzdb_status status, const blitzdb_json_error *error);

/** Runs a whole command on the key in argument `key_index`, including its reply, statistics and event. */
void bzs_json_run(struct bzs_call *call, size_t key_index, const struct bzs_json_command *command,
                  blitzdb_json_request *request);

/** Counts the steps of a path that can have several matches. A `..` counts twice. */
size_t bzs_json_count_branches(struct bzs_slice path);

/**
 * Returns true if a path may visit or return so much of a document that the call should be offloaded.
 * `uses_contents` says that the command also reads or removes everything inside the matches.
 */
bool bzs_json_is_long(const struct bzs_call *call, struct bzs_slice key, struct bzs_slice path,
                      bool uses_contents);

/** The `is_long` callback for a command with a key and a path, if only finding the matches takes time. */
bool bzs_json_long_search(const struct bzs_call *call);

/** Like bzs_json_long_search(), but for a command that also reads or removes the contents of the matches. */
bool bzs_json_long_contents(const struct bzs_call *call);

#endif
