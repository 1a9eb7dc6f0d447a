/* Implements cjson.decode() with the JSON parser of libblitzdb. It accepts the texts that lua-cjson accepts,
 * and gives the same error messages. The text ends at its first zero byte. Every Lua string has a terminating
 * zero byte. */
#include <blitzdb/json.h>

#include "base/slice.h"
#include "scripting/libraries/json.h"

struct decoder {
    lua_State *lua;
    const int *settings;
    struct bzs_slice text;
    int depth;
    bool expects_name;
    /**
     * For each open table, this is the length of the array so far, or -1 for an object. The name of an
     * object's current member is on the Lua stack.
     */
    int lengths[BZS_CODING_DEPTH_MAX + 1];
};

/** The parser accepts any number and any depth. push_number() and begin_table() check them instead. */
static const blitzdb_json_parser lenient = {sizeof lenient, BLITZDB_JSON_ANY_BYTES | BLITZDB_JSON_ANY_NUMBERS,
                                            UINT32_MAX, NULL};

static bool is_digit(char c) {
    return c >= '0' && c <= '9';
}

/** Returns lua-cjson's description of a token that is neither punctuation nor a valid value. */
static const char *name_bad_token(const struct decoder *decoder, char first) {
    const bool is_lenient = decoder->settings[BZS_JSON_DECODE_INVALID];
    return is_digit(first) || first == '-' || (is_lenient && first == '+') ? "invalid number"
                                                                           : "invalid token";
}

/**
 * Returns true if a number that strtod() reads is allowed. Infinity, NaN, a plus sign, leading zeros and
 * hexadecimal digits need decode_invalid_numbers.
 */
static bool is_allowed_number(const struct decoder *decoder, const char *text) {
    const char *at = text + (*text == '-');
    if (decoder->settings[BZS_JSON_DECODE_INVALID])
        return is_digit(*text) || strchr("+-iInN", *text) != NULL;
    if (*at == '0')
        return !is_digit(at[1]) && bzs_lower(at[1]) != 'x';
    return is_digit(*at) || (*at == '.' && at > text);
}

static bool is_number(uint32_t kind) {
    return kind >= BLITZDB_JSON_INTEGER && kind <= BLITZDB_JSON_DOUBLE;
}

/* ---- Errors ---- */

static int keep_kind(void *kind, const blitzdb_json_value *value) {
    *(uint32_t *)kind = value->kind;
    return 1;
}

/** Returns the name of an error inside a string, or NULL for any other problem. */
static const char *name_string_problem(uint32_t problem) {
    return problem == BLITZDB_JSON_OPEN_STRING   ? "unexpected end of string"
           : problem == BLITZDB_JSON_BAD_ESCAPE  ? "invalid escape code"
           : problem == BLITZDB_JSON_BAD_UNICODE ? "invalid unicode escape code"
                                                 : NULL;
}

/**
 * Returns lua-cjson's name for the token at `*offset`. If the token is a string with an error, it also moves
 * `*offset` to that error.
 */
static const char *name_token(const struct decoder *decoder, size_t *offset) {
    static const char signs[] = "{}[]:,";
    static const char *const names[] = {"T_OBJ_BEGIN", "T_OBJ_END", "T_ARR_BEGIN", "T_ARR_END",
                                        "T_COLON",     "T_COMMA",   "T_END"};
    const struct bzs_slice rest = bzs_slice_from(decoder->text, *offset);
    const char first = decoder->text.data[*offset], *sign = strchr(signs, first);
    blitzdb_json_error error = {0};
    uint32_t kind = BLITZDB_JSON_END;
    if (sign != NULL)
        return names[sign - signs];
    if (first == '"') {
        if (blitzdb_json_parse(rest.data, rest.size, &lenient, NULL, NULL, &error) == BLITZDB_OK ||
            name_string_problem(error.problem) == NULL)
            return "T_STRING";
        *offset += error.problem == BLITZDB_JSON_OPEN_STRING ? rest.size : error.offset;
        return name_string_problem(error.problem);
    }
    /* Without a scratch buffer, the parser calls its callback only if the text has no backslash. The text is
     * therefore cut at its first backslash. */
    const blitzdb_status status =
        blitzdb_json_parse(rest.data, strcspn(rest.data, "\\"), &lenient, keep_kind, &kind, NULL);
    if (status == BLITZDB_CANCELED && !is_number(kind))
        return kind == BLITZDB_JSON_NULL ? "T_NULL" : "T_BOOLEAN";
    return status == BLITZDB_CANCELED && is_allowed_number(decoder, rest.data)
               ? "T_NUMBER"
               : name_bad_token(decoder, first);
}

static int fail(const struct decoder *decoder, const char *expected, const char *found, size_t offset) {
    return luaL_error(decoder->lua, "Expected %s but found %s at character %d", expected, found,
                      (int)offset + 1);
}

static int fail_to_parse(const struct decoder *decoder, const blitzdb_json_error *error) {
    static const char *const expectations[] = {[BLITZDB_JSON_EXPECTED_COLON] = "colon",
                                               [BLITZDB_JSON_EXPECTED_ARRAY_END] = "comma or array end",
                                               [BLITZDB_JSON_EXPECTED_OBJECT_END] = "comma or object end",
                                               [BLITZDB_JSON_EXPECTED_END] = "the end"};
    const char *expected = decoder->expects_name ? "object key string" : "value";
    if (error->problem >= BLITZDB_JSON_EXPECTED_COLON && error->problem <= BLITZDB_JSON_EXPECTED_END)
        expected = expectations[error->problem];
    size_t offset = error->problem == BLITZDB_JSON_OPEN_STRING ? decoder->text.size : error->offset;
    const char *found = name_string_problem(error->problem);
    if (found == NULL)
        found = name_token(decoder, &offset);
    return fail(decoder, expected, found, offset);
}

/* ---- Values ---- */

static void push_number(const struct decoder *decoder, const blitzdb_json_value *value) {
    const char *text = decoder->text.data + value->index;
    if (!is_allowed_number(decoder, text))
        (void)fail(decoder, "value", name_bad_token(decoder, *text), value->index);
    lua_pushnumber(decoder->lua, value->number == 0 && *text == '-' ? -0.0 : value->number);
}

static void begin_table(struct decoder *decoder, const blitzdb_json_value *value) {
    lua_State *lua = decoder->lua;
    const bool is_object = value->kind == BLITZDB_JSON_OBJECT;
    const int depth = ++decoder->depth;
    if (depth > decoder->settings[BZS_JSON_DECODE_DEPTH] || !bzs_coding_has_room(lua, depth))
        luaL_error(lua, "Found too many nested data structures (%d) at character %d", depth,
                   (int)value->index + 1);
    decoder->lengths[depth] = is_object ? -1 : 0;
    decoder->expects_name = is_object;
    lua_createtable(lua, 0, is_object ? 4 : 0);
    if (!is_object && decoder->settings[BZS_JSON_MARK_ARRAYS]) {
        lua_createtable(lua, 0, 1); /* Each array gets its own metatable, because a script can change it. */
        lua_pushboolean(lua, true);
        lua_setfield(lua, -2, BZS_JSON_ARRAY_MARK);
        lua_setmetatable(lua, -2);
    }
}

/** Moves the value on top of the stack into the innermost open table. */
static void end_value(struct decoder *decoder) {
    int *length = &decoder->lengths[decoder->depth];
    bzs_lua_count_work(decoder->lua, 8);
    decoder->expects_name = *length < 0;
    if (*length < 0)
        lua_rawset(decoder->lua, -3);
    else if (decoder->depth > 0)
        lua_rawseti(decoder->lua, -2, ++*length);
}

static int push(void *user, const blitzdb_json_value *value) {
    struct decoder *decoder = user;
    switch (value->kind) {
    case BLITZDB_JSON_ARRAY:
    case BLITZDB_JSON_OBJECT:
        begin_table(decoder, value);
        return 0;
    case BLITZDB_JSON_NAME:
        decoder->expects_name = false;
        lua_pushlstring(decoder->lua, value->data, value->size);
        return 0;
    case BLITZDB_JSON_END:
        decoder->depth--;
        break;
    case BLITZDB_JSON_STRING:
        lua_pushlstring(decoder->lua, value->data, value->size);
        break;
    case BLITZDB_JSON_BOOLEAN:
        lua_pushboolean(decoder->lua, value->integer != 0);
        break;
    case BLITZDB_JSON_NULL:
        lua_pushlightuserdata(decoder->lua, NULL);
        break;
    default:
        push_number(decoder, value);
        break;
    }
    end_value(decoder);
    return 0;
}

int bzs_json_decode(lua_State *lua, const int settings[]) {
    /* The struct is not zeroed, so only the `lengths` that are in use are initialized. */
    struct decoder decoder;
    struct bzs_lua_buffer scratch;
    blitzdb_json_parser parser = lenient;
    blitzdb_json_error error;
    size_t size = 0;
    const char *text = luaL_checklstring(lua, 1, &size);
    if (size >= 2 && memchr(text, 0, 2) != NULL)
        return luaL_error(lua, "JSON parser does not support UTF-16 or UTF-32");
    bzs_lua_count_work(lua, size / 8);
    decoder.lua = lua;
    decoder.settings = settings;
    decoder.text = bzs_slice_of(text);
    decoder.depth = decoder.lengths[0] = 0;
    decoder.expects_name = false;
    bzs_lua_buffer_init(&scratch, lua);
    if (strchr(text, '\\') != NULL)
        parser.scratch = bzs_lua_buffer_extend(&scratch, decoder.text.size);
    return blitzdb_json_parse(text, decoder.text.size, &parser, push, &decoder, &error) == BLITZDB_OK
               ? 1
               : fail_to_parse(&decoder, &error);
}
