/**
 * @file
 * @brief Formats the numbers of scripts with a limited number of significant digits.
 */
#ifndef BLITZDB_SERVER_SCRIPTING_NUMBER_TEXT_H
#define BLITZDB_SERVER_SCRIPTING_NUMBER_TEXT_H

#include "base/floating.h"

/** The number of significant digits that Lua 5.1 prints. */
enum { BZS_LUA_PRECISION = 14 };

/**
 * Writes the text that printf() gives for `%.*g` in the C locale, and returns its size. `precision` is from 1
 * to ::BZS_LUA_PRECISION. A tie is rounded to the even digit as in Redis, whereas LuaJIT rounds it up.
 */
size_t bzs_lua_number_text(double number, int precision, char text_out[BZS_DOUBLE_SIZE]);

#endif
