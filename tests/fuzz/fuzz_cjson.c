/*
 * Any text is decoded or refused, and a decoded value encodes to a text that survives another round trip. Any
 * value that cmsgpack makes from the input is refused, or encodes to a text that can be decoded.
 */
#include "lua_check.h"

static const char check[] =
    "local input = ...\n"
    "assert(cjson.decode(cjson.encode(input)) == input)\n"
    "local ok, text = pcall(function() return cjson.encode((cmsgpack.unpack(input))) end)\n"
    "if ok then cjson.decode(text) end\n"
    "cjson.encode_invalid_numbers(true)\n"
    "cjson.decode_array_with_array_mt(#input % 2 == 0)\n"
    "local ok, value = pcall(cjson.decode, input)\n"
    "if ok then\n"
    "  text = cjson.encode(cjson.decode(cjson.encode(value)))\n"
    "  assert(cjson.encode(cjson.decode(text)) == text)\n"
    "end\n"
    "cjson.decode_invalid_numbers(false)\n"
    "assert(not pcall(cjson.decode, input) or ok)\n";

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    return check_input(check, data, size);
}
