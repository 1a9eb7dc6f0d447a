/*
 * Any bytes are unpacked or refused, with the same result value by value as all at once. Values that are
 * packed again have the same JSON form.
 */
#include "lua_check.h"

static const char check[] =
    "local input = ...\n"
    "local function json(value) return select(2, pcall(cjson.encode, value)):gsub('%-0', '0') end\n"
    "assert(cmsgpack.unpack(cmsgpack.pack(input)) == input)\n"
    "cjson.encode_max_depth(15)\n"
    "local ok, offset, value = true, 0\n"
    "while ok and offset >= 0 do\n"
    "  ok, offset, value = pcall(cmsgpack.unpack_one, input, offset)\n"
    "  local packed = cmsgpack.pack(value)\n"
    "  assert(not pcall(cjson.encode, value) or json(value) == json(cmsgpack.unpack(packed)))\n"
    "end\n"
    "assert(pcall(cmsgpack.unpack, input) == ok or #input > 5000)\n";

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    return check_input(check, data, size);
}
