/* The input is a format, a line break and data. Unpacking must stay within the data, and agree with packing
 * on sizes.
 */
#include "lua_check.h"

static const char check[] =
    "local format, data = (...):match('([^\\n]*).?(.*)')\n"
    "pcall(struct.unpack, format, data, tonumber(data))\n"
    "pcall(struct.pack, format, data, #data, data)\n"
    "local is_fixed, size = pcall(struct.size, format)\n"
    "local results = {pcall(struct.unpack, format, data)}\n"
    "if not results[1] then return end\n"
    "local taken = results[#results] - 1\n"
    "assert(taken <= #data)\n"
    "if is_fixed then assert(size == taken and #struct.pack(format, unpack(results, 2)) == size) end\n";

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    return check_input(check, data, size);
}
