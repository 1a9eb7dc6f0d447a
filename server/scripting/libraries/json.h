/**
 * @file
 * @brief The JSON encoder and decoder of `cjson`.
 *
 * The lua-cjson package is not used, because its buffers do not count towards a script's limit, need a
 * finalizer, and abort the process if they cannot grow.
 */
#ifndef BLITZDB_SERVER_JSON_H
#define BLITZDB_SERVER_JSON_H

#include "scripting/libraries/coding.h"

/** The indexes in the array of settings. */
enum bzs_json_setting {
    BZS_JSON_SPARSE_CONVERT,
    BZS_JSON_SPARSE_RATIO,
    BZS_JSON_SPARSE_SAFE,
    BZS_JSON_ENCODE_DEPTH,
    BZS_JSON_DECODE_DEPTH,
    BZS_JSON_PRECISION,
    BZS_JSON_KEEP_BUFFER, /**< This setting has no effect. */
    BZS_JSON_ENCODE_INVALID,
    BZS_JSON_DECODE_INVALID,
    BZS_JSON_MARK_ARRAYS,
    BZS_JSON_SETTINGS
};

/** The values of a setting that takes the words "off", "on" or "null". */
enum { BZS_JSON_OFF, BZS_JSON_ON, BZS_JSON_NULL };

/** A table whose metatable has this field is an array, even if it is empty. */
#define BZS_JSON_ARRAY_MARK "__is_cjson_array"

/** Both functions convert the only argument on the stack, push the result and return 1. */
int bzs_json_encode(lua_State *lua, const int settings[]);
int bzs_json_decode(lua_State *lua, const int settings[]);

#endif
