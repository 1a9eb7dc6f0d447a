/**
 * @file
 * @brief JSON documents, whose parts are read and changed by path, and a JSON parser for any text.
 *
 * A path that starts with `$` is a JSONPath, such as `$.items[*].price`. Any other path has the legacy syntax
 * of Redis, such as `.items[0].price`. A NULL path means the whole document.
 *
 * A document keeps the order of its members and integers of 64 bits, and distinguishes `1.0` from `1`. If a
 * name is repeated in an object, the last value counts. A large document is stored in several parts, so the
 * time and the log bytes of a call depend on what the call reads or changes, not on the size of the document.
 *
 * Unless a function says otherwise, any thread may call it, and each call is atomic. A write is as durable as
 * its handle (see durability.h), and keeps the expiry of the key. Besides the statuses that it lists, a call
 * with a handle may return ::BLITZDB_WRONG_TYPE if the key holds another type, ::BLITZDB_DAMAGED_VALUE if the
 * stored document is damaged, and the common statuses of status.h.
 */
#ifndef BLITZDB_JSON_H
#define BLITZDB_JSON_H

#include <blitzdb/collection.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The most arrays and objects that may be nested in a document. @since 0.1.2 */
#define BLITZDB_JSON_DEPTH_MAX 128

/** The kinds of values, followed by the other things that a parser can find. @since 0.1.2 */
enum blitzdb_json_kind {
    BLITZDB_JSON_NULL = 0,     /**< `null` */
    BLITZDB_JSON_BOOLEAN = 1,  /**< `true` or `false` */
    BLITZDB_JSON_INTEGER = 2,  /**< a number without a fraction or an exponent that fits `int64_t` */
    BLITZDB_JSON_UNSIGNED = 3, /**< such a number that fits only `uint64_t` */
    BLITZDB_JSON_DOUBLE = 4,   /**< any other number */
    BLITZDB_JSON_STRING = 5,   /**< a string */
    BLITZDB_JSON_ARRAY = 6,    /**< an array */
    BLITZDB_JSON_OBJECT = 7,   /**< an object */
    BLITZDB_JSON_NAME = 8,     /**< only from blitzdb_json_parse(): the name of the member that follows */
    BLITZDB_JSON_END = 9,      /**< only from blitzdb_json_parse(): the end of an array or an object */
};

/** What is wrong with a JSON text, a path or a change. @since 0.1.2 */
enum blitzdb_json_problem {
    BLITZDB_JSON_NO_PROBLEM = 0,          /**< There are no details beyond the status. */
    BLITZDB_JSON_EXPECTED_VALUE = 1,      /**< No value starts at the position. */
    BLITZDB_JSON_EXPECTED_NAME = 2,       /**< The name of a member is missing. */
    BLITZDB_JSON_EXPECTED_COLON = 3,      /**< The colon after a name is missing. */
    BLITZDB_JSON_EXPECTED_ARRAY_END = 4,  /**< Neither `,` nor `]` follows an element. */
    BLITZDB_JSON_EXPECTED_OBJECT_END = 5, /**< Neither `,` nor `}` follows a member. */
    BLITZDB_JSON_EXPECTED_END = 6,        /**< More text follows the value. */
    BLITZDB_JSON_BAD_NUMBER = 7,          /**< The number at the position is malformed or too large. */
    BLITZDB_JSON_OPEN_STRING = 8,         /**< The text ends inside a string. */
    BLITZDB_JSON_BAD_ESCAPE = 9,          /**< The backslash at the position starts no escape sequence. */
    BLITZDB_JSON_BAD_UNICODE = 10,        /**< A Unicode escape is malformed, or is half a surrogate pair. */
    BLITZDB_JSON_BAD_CHARACTER = 11,      /**< A string has a control character that is not escaped. */
    BLITZDB_JSON_BAD_UTF8 = 12,           /**< A string is not valid UTF-8. */
    BLITZDB_JSON_TOO_DEEP = 13,           /**< The text, or the document after the change, is too deep. */
    BLITZDB_JSON_BAD_PATH = 14,           /**< The path is malformed or exceeds a limit. */
    BLITZDB_JSON_BAD_OPERAND = 15,        /**< The operation needs a value of another kind. */
};

/** The details of why a JSON text, a path or a change was refused. @since 0.1.2 */
typedef struct blitzdb_json_error {
    uint32_t problem;    /**< a ::blitzdb_json_problem */
    uint32_t argument;   /**< which of several values or paths has the problem, from 0 */
    size_t offset;       /**< the position in the text or the path, in bytes from 0 */
    size_t line;         /**< the line of that position, from 1 */
    size_t column;       /**< its column, in bytes from 1 */
    const char *message; /**< a static English text, such as "expected value"; never NULL */
} blitzdb_json_error;

/** A value as a callback sees it. It is valid only during the callback. @since 0.1.2 */
typedef struct blitzdb_json_value {
    uint32_t kind;    /**< a ::blitzdb_json_kind */
    uint32_t depth;   /**< 0 for a match or a whole text, 1 for its children, and so on */
    int64_t integer;  /**< an integer, the bits of an unsigned one, or 0 or 1 for a boolean */
    double number;    /**< a number of any kind, rounded if necessary */
    const char *data; /**< a string without its escapes, or JSON text where stated; not zero-terminated */
    size_t size;      /**< the size of `data` */
    const char *name; /**< for a child of a match: its name if it is a member, and otherwise NULL */
    size_t name_size; /**< the size of `name` */
    /**
     * The length of a string in bytes, or the number of children of an array or an object, unless the
     * operation defines another result.
     */
    int64_t result;
    size_t index;        /**< the number of the match, from 0; in a parser, the offset of the token */
    size_t count;        /**< the number of matches; in a parser, the size of the token */
    uint32_t is_skipped; /**< 1 if the operation does not apply to this match, which is unchanged */
} blitzdb_json_value;

/**
 * Receives a value, and returns 0 to continue. It must not call the database, because a lock may be held.
 * @since 0.1.2
 */
typedef int (*blitzdb_json_fn)(void *user, const blitzdb_json_value *value);

/**
 * @brief Stores a document, replaces the values that a path matches, or adds a member to an object.
 *
 * If the path consists of single names and indexes, and only its last name is missing, that member is added.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] path a zero-terminated path. It must be NULL or the root if the key does not exist.
 * @param[in] json,json_size the JSON text of the value.
 * @param[out] error_out receives the details of ::BLITZDB_INVALID; may be NULL.
 * @retval BLITZDB_OK stored.
 * @retval BLITZDB_NOT_FOUND the key does not exist, and the path is not the root.
 * @retval BLITZDB_CONDITION_FAILED the document has no place for the value.
 * @retval BLITZDB_INVALID the text or the path is invalid, or the document would be too deep.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the size of the text and of the values that it replaces.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_json_set(blitzdb *db, const void *key, size_t key_size,
                                                              const char *path, const char *json,
                                                              size_t json_size,
                                                              blitzdb_json_error *error_out);

/**
 * @brief Copies the first value that a path matches, as JSON text.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] path a zero-terminated path, or NULL.
 * @param[out] buffer receives the text, and a zero byte if there is room; may be NULL if its size is 0.
 * @param[in] buffer_size the size of the buffer.
 * @param[out] size_out receives the full size, even if the buffer is too small; may be NULL.
 * @retval BLITZDB_OK copied.
 * @retval BLITZDB_NOT_FOUND the key does not exist, or the path matches nothing.
 * @retval BLITZDB_BUFFER_TOO_SMALL only the first bytes were copied.
 * @retval BLITZDB_INVALID the path is invalid.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the size of the value.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_json_get(blitzdb *db, const void *key, size_t key_size,
                                                              const char *path, char *buffer,
                                                              size_t buffer_size, size_t *size_out);

/**
 * @brief Copies the first value that a path matches, which must be a string, without quotes and escapes.
 *
 * @param[in] db,key,key_size,path as in blitzdb_json_get().
 * @param[out] buffer,size_out as in blitzdb_json_get().
 * @param[in] buffer_size the size of the buffer.
 * @retval BLITZDB_OK copied.
 * @retval BLITZDB_NOT_FOUND, BLITZDB_BUFFER_TOO_SMALL, BLITZDB_INVALID as in blitzdb_json_get().
 * @retval BLITZDB_WRONG_TYPE the value is not a string.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in the size of the string.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_json_get_string(blitzdb *db, const void *key,
                                                                     size_t key_size, const char *path,
                                                                     char *buffer, size_t buffer_size,
                                                                     size_t *size_out);

/**
 * @brief Reads the first value that a path matches, which must be a number or a boolean (0 or 1).
 *
 * @param[in] db,key,key_size,path as in blitzdb_json_get().
 * @param[out] integer_out receives the value as an integer; may be NULL.
 * @param[out] number_out receives the value as a double; may be NULL.
 * @retval BLITZDB_OK success.
 * @retval BLITZDB_NOT_FOUND, BLITZDB_INVALID as in blitzdb_json_get().
 * @retval BLITZDB_NOT_A_NUMBER the value has another kind, or `integer_out` is given and cannot hold it.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * logarithmic in the size of the document, for each step of the path.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_json_get_number(blitzdb *db, const void *key,
                                                                     size_t key_size, const char *path,
                                                                     int64_t *integer_out,
                                                                     double *number_out);

/**
 * @brief Removes the values that a path matches. Removing the root removes the key.
 *
 * @param[in] db,key,key_size,path as in blitzdb_json_get().
 * @param[out] count_out receives the number of values that were removed; may be NULL.
 * @retval BLITZDB_OK success, even if the path matches nothing.
 * @retval BLITZDB_NOT_FOUND the key does not exist.
 * @retval BLITZDB_INVALID the path is invalid.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * at most linear in the size of the values.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_json_del(blitzdb *db, const void *key, size_t key_size,
                                                              const char *path, size_t *count_out);

/** What blitzdb_json_read() or blitzdb_json_update() does with each match. @since 0.1.2 */
enum blitzdb_json_operation {
    BLITZDB_JSON_VALUES = 0,   /**< Reads the match. */
    BLITZDB_JSON_LENGTHS = 1,  /**< Reads the match, but not the bytes of a string. */
    BLITZDB_JSON_CHILDREN = 2, /**< Reads the match and then its children, but not the bytes of strings. */
    BLITZDB_JSON_WALK = 3,     /**< Reads the match and then everything in it, in the order of its text. */
    BLITZDB_JSON_TEXTS = 4,    /**< Passes the match as JSON text in `data`. */
    /**
     * Calls back once, with the reply of JSON.GET in `data`. The `values` are the paths; none means the root.
     * A JSONPath gives an array of its matches, and a legacy path gives its first match. Several paths give
     * an object with one member for each path. If any of them is a JSONPath, all are treated as JSONPaths. If
     * a legacy path matches nothing, `is_skipped` is set and `index` is the number of that path.
     */
    BLITZDB_JSON_PRINT = 5,
    /**
     * Searches an array for the value, from index `start` to before `stop`; a `stop` of 0 means the end.
     * `result` is the first index, or -1.
     */
    BLITZDB_JSON_FIND = 6,
    BLITZDB_JSON_MEMORY = 7, /**< `result` is the number of bytes in which the match is stored. */

    BLITZDB_JSON_SET = 16,    /**< Works like blitzdb_json_set(), with the value and the `flags`. */
    BLITZDB_JSON_MERGE = 17,  /**< Applies the value as a merge patch (RFC 7396), or adds it as SET does. */
    BLITZDB_JSON_DELETE = 18, /**< Removes the match. It is skipped if it is inside another match. */
    /** Empties an array or an object, or sets a number to 0. It is skipped if that would change nothing. */
    BLITZDB_JSON_CLEAR = 19,
    BLITZDB_JSON_TOGGLE = 20,    /**< Negates a boolean, and passes the new value. */
    BLITZDB_JSON_INCREMENT = 21, /**< Adds the value to a number, and passes the sum, also as text. */
    /** Multiplies a number by the value, and passes the product, also as text. */
    BLITZDB_JSON_MULTIPLY = 22,
    BLITZDB_JSON_CONCAT = 23, /**< Appends the value to a string. `result` is the new size. */
    BLITZDB_JSON_APPEND = 24, /**< Appends the values to an array. `result` is the new length. */
    BLITZDB_JSON_INSERT = 25, /**< Inserts the values before index `start`. `result` is the new length. */
    /**
     * Removes the element of an array that is nearest to index `start`, and passes it as JSON text in `data`,
     * which is NULL if the array was empty. `result` is the new length.
     */
    BLITZDB_JSON_POP = 26,
    BLITZDB_JSON_TRIM = 27, /**< Keeps the elements from `start` to `stop`. `result` is the new length. */
    /** Raises a number to the power of the value, and passes the result, also as text. */
    BLITZDB_JSON_POWER = 28,
};

/** The arguments of blitzdb_json_read() and blitzdb_json_update(). @since 0.1.2 */
typedef struct blitzdb_json_request {
    size_t struct_size; /**< set by ::BLITZDB_JSON_REQUEST_INIT */
    uint32_t operation; /**< a ::blitzdb_json_operation */
    uint32_t flags;     /**< for ::BLITZDB_JSON_SET: 0, ::BLITZDB_ONLY_NEW or ::BLITZDB_ONLY_EXISTING */
    const char *path;   /**< the path, or NULL for the root */
    size_t path_size;   /**< the size of the path */
    size_t count;       /**< the number of values; it is 1 for an operation that takes "the value" */
    const blitzdb_element *values; /**< JSON texts, each in `data` and `size` */
    int64_t start;                 /**< an index in an array; -1 is the last element */
    int64_t stop;                  /**< another such index */
    const char *indent;  /**< for JSON text: a zero-terminated string for each level of nesting, or NULL */
    const char *newline; /**< for JSON text: the zero-terminated line ending, or NULL */
    const char *space;   /**< for JSON text: the zero-terminated string after a colon, or NULL */
} blitzdb_json_request;

/** Initializes a ::blitzdb_json_request. @since 0.1.2 */
#define BLITZDB_JSON_REQUEST_INIT BLITZDB_INIT(blitzdb_json_request)

/**
 * @brief Passes every value that a path matches to a callback.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] request the path, and a read operation (one that is listed before ::BLITZDB_JSON_SET).
 * @param[in] see,user the callback and its first argument.
 * @param[out] error_out receives the details of ::BLITZDB_INVALID; may be NULL.
 * @retval BLITZDB_OK success, even if the path matches nothing or the callback has stopped the call.
 * @retval BLITZDB_NOT_FOUND the key does not exist.
 * @retval BLITZDB_INVALID the path, a value or another argument is invalid.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in what the path visits and the operation reads.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_json_read(blitzdb *db, const void *key, size_t key_size,
                                                               const blitzdb_json_request *request,
                                                               blitzdb_json_fn see, void *user,
                                                               blitzdb_json_error *error_out);

/**
 * @brief Changes every value that a path matches, and then passes a result for each match to a callback.
 *
 * If the operation does not apply to the kind of a match, that match is skipped, and the callback receives
 * the kind of the match. A value that the path matches several times is changed once. Through the handle of a
 * batch, the callback is not called.
 *
 * @param[in] db,key,key_size the handle and the key.
 * @param[in] request the path, and a write operation (::BLITZDB_JSON_SET or one listed after it); copied.
 * @param[in] see,user the callback, which may be NULL, and its first argument.
 * @param[out] error_out receives the details of ::BLITZDB_INVALID; may be NULL.
 * @retval BLITZDB_OK success. Except in SET and MERGE, the path may have matched nothing.
 * @retval BLITZDB_NOT_FOUND the key does not exist, and the call does not set or merge the root.
 * @retval BLITZDB_CONDITION_FAILED SET or MERGE has found no place for the value, or the flags forbid it.
 * @retval BLITZDB_OUT_OF_RANGE the index of an insertion is outside an array, or a result is not finite.
 * @retval BLITZDB_INVALID the path, a value or another argument is invalid, or the document would be too
 * deep.
 * @retval BLITZDB_FORKED the handle belongs to the parent process.
 * @par Complexity
 * linear in what the path visits, and in the size of the values that are added and removed.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_json_update(blitzdb *db, const void *key,
                                                                 size_t key_size,
                                                                 const blitzdb_json_request *request,
                                                                 blitzdb_json_fn see, void *user,
                                                                 blitzdb_json_error *error_out);

/**
 * @brief Appends a value to a buffer of packed.h, as two elements. It is a ::blitzdb_json_fn, for bindings.
 *
 * The members of `value` are stored in those of two ::blitzdb_element structs. The first element has `name`
 * in `data`, `kind` in `score` and `is_skipped` in `expire_at_ms`. The second has `data` in `data`, the bytes
 * of `integer` in `value`, `number` in `score` and `result` in `expire_at_ms`.
 *
 * @param[in,out] user a ::blitzdb_packed_elements.
 * @param[in] value the value.
 * @return the `status` of the buffer.
 * @par Threads
 * one thread at a time for each buffer.
 * @par Complexity
 * linear in the bytes, amortised.
 * @since 0.1.2
 */
BLITZDB_API int blitzdb_pack_json_value(void *user, const blitzdb_json_value *value);

/** What a parser accepts beyond RFC 8259; combined with `|`. @since 0.1.2 */
enum blitzdb_json_leniency {
    /** Strings may hold control characters and invalid UTF-8. */
    BLITZDB_JSON_ANY_BYTES = 1,
    /** A number is whatever strtod() reads in the C locale, such as `+1`, `01`, `0x1F`, `1e999` or `nan`. */
    BLITZDB_JSON_ANY_NUMBERS = 2,
};

/** The options of blitzdb_json_parse(). @since 0.1.2 */
typedef struct blitzdb_json_parser {
    size_t struct_size; /**< set by ::BLITZDB_JSON_PARSER_INIT */
    uint32_t flags;     /**< ::blitzdb_json_leniency */
    /** The deepest nesting; 0 means ::BLITZDB_JSON_DEPTH_MAX. A level takes about 250 bytes of stack. */
    uint32_t depth_max;
    /**
     * A buffer that is as large as the text. The parser decodes each string with escapes into this buffer, at
     * the offset that the string has in the text, and the decoded string stays valid. The buffer may be the
     * text itself, but then the line and the column of an error also count the decoded newlines. The buffer
     * may be NULL if there is no callback or no backslash in the text.
     */
    char *scratch;
} blitzdb_json_parser;

/** Initializes a ::blitzdb_json_parser. @since 0.1.2 */
#define BLITZDB_JSON_PARSER_INIT BLITZDB_INIT(blitzdb_json_parser)

/**
 * @brief Parses a JSON text without a database, and passes its values, names and ends to a callback.
 *
 * The callback sees an array or an object before its children, and ::BLITZDB_JSON_END after them. For a
 * number, `data` holds its text. The parser allocates nothing, so the callback may exit from the parser with
 * longjmp().
 *
 * @param[in] text,size the text.
 * @param[in] options the options; NULL means the defaults.
 * @param[in] see,user the callback and its first argument. Without a callback the text is only checked.
 * @param[out] error_out receives the details of ::BLITZDB_INVALID; may be NULL.
 * @retval BLITZDB_OK the text is one valid value.
 * @retval BLITZDB_INVALID the text or an argument is invalid. The callback has seen what precedes the error.
 * @retval BLITZDB_CANCELED the callback has returned a value other than 0.
 * @par Complexity
 * linear in the size of the text.
 * @since 0.1.2
 */
BLITZDB_API BLITZDB_NODISCARD blitzdb_status blitzdb_json_parse(const char *text, size_t size,
                                                                const blitzdb_json_parser *options,
                                                                blitzdb_json_fn see, void *user,
                                                                blitzdb_json_error *error_out);

#ifdef __cplusplus
}
#endif

#endif
