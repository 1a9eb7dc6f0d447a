/* The functions of `bit` agree with each other and with arithmetic, on any two doubles. */
#include "lua_check.h"

static const char check[] =
    "local x, y = struct.unpack('dd', ... .. ('0'):rep(16))\n"
    "local a, b = bit.tobit(x), bit.tobit(y)\n"
    "assert(bit.band(x, y) + bit.bor(x, y) == a + b and bit.bxor(x, y, y) == a)\n"
    "assert(bit.bnot(x) == -1 - a and bit.bswap(bit.bswap(x)) == a and bit.ror(bit.rol(x, y), y) == a)\n"
    "assert(bit.lshift(bit.rshift(x, y), y) == bit.lshift(bit.arshift(x, y), y))\n"
    "local hex = bit.tohex(x, y)\n"
    "assert(#hex <= 8 and tonumber('0' .. hex, 16) == a % 16 ^ #hex)\n"
    "pcall(bit.tohex, ..., ...)\n";

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    return check_input(check, data, size);
}
