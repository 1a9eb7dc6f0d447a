/**
 * @file
 * @brief JSON as `cjson` reads and writes it.
 *
 * The package lua-cjson will not do: its buffers are outside of a script's limit, are freed by a finalizer,
 * and end the process when they cannot grow. Other parsers of JSON accept other texts and name other errors.
 */
#ifndef BLITZDB_SERVER_JSON_H
#define BLITZDB_SERVER_JSON_H

#include <locale.h>

#include "scripting/libraries/coding.h"

/** The settings are an array of int with these places. */
enum bzs_json_setting {
    BZS_JSON_SPARSE_CONVERT,
    BZS_JSON_SPARSE_RATIO,
    BZS_JSON_SPARSE_SAFE,
    BZS_JSON_ENCODE_DEPTH,
    BZS_JSON_DECODE_DEPTH,
    BZS_JSON_PRECISION,
    BZS_JSON_KEEP_BUFFER, /**< has no effect */
    BZS_JSON_ENCODE_INVALID,
    BZS_JSON_DECODE_INVALID,
    BZS_JSON_MARK_ARRAYS,
    BZS_JSON_SETTINGS
};

/** Values of a setting that is a switch. */
enum { BZS_JSON_OFF, BZS_JSON_ON, BZS_JSON_NULL };

/** A table whose metatable has this field is an array, even if it is empty. */
#define BZS_JSON_ARRAY_MARK "__is_cjson_array"

/**
 * Gives this thread the C locale, whatever a program around the server has chosen, and returns the former one
 * for uselocale(). It is a constant of the C library: naming it takes no memory and cannot fail.
 */
static inline locale_t bzs_json_use_c_locale(void) {
    return uselocale(newlocale(LC_ALL_MASK, "C", (locale_t)0));
}

/** Both convert the one argument on the stack, push the result and return 1. */
int bzs_json_encode(lua_State *lua, const int settings[]);
int bzs_json_decode(lua_State *lua, const int settings[]);

#endif
