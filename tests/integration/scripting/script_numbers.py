"""Passes large, negative, fractional and non-finite numbers to every library function of Lua that takes a number, and
compares the results and the error messages with those of Redis.

    script_numbers.py --server PROGRAM --redis PROGRAM

C leaves the conversion of an out-of-range number to an integer undefined. BlitzDB has the results of Redis on x86-64.
"""

import argparse
import itertools
import sys

from redis_process import RedisProcess, need_redis
from server_process import ServerProcess, stopped_at_end
from wire import client_of, expect

POSITIVE = ("0", "0.5", "1", "1.5", "2", "2.5", "3.9", "16", "255", "256", "2^31-1", "2^31", "2^31+2", "2^32-1", "2^32",
            "2^32+2", "2^32+16", "2^32+65", "2^51+1", "2^53", "2^62", "2^63", "2^64", "1e300", "math.huge")
NUMBERS = (*POSITIVE, *("-(%s)" % number for number in POSITIVE[1:]), "-1/math.huge", "0/0",
           "'2'", "'2.7'", "'4294967298'", "'x'", "nil")

# Each call is made with every number as x, and with every pair of numbers as x and y. The table t is {'a', 'b', 'c'}.
CALLS = """
('abc'):sub(x); ('abc'):sub(x, y); ('abc'):byte(x); ('abc'):byte(x, y); string.char(x); string.char(65, x)
('abcabc'):find('b', x); ('abcabc'):find('', x); ('abcabc'):find('b', x, true); ('abcabc'):match('.', x)
('abc'):gsub('.', 'x', x); is_small(x) and ('ab'):rep(x)
('%d'):format(x); ('%5i'):format(x); ('%u'):format(x); ('%x'):format(x); ('%X'):format(x); ('%o'):format(x)
('%c'):format(x); ('%e'):format(x); ('%.3f'):format(x); ('%g'):format(x); ('%s'):format(x)
table.concat(t, ',', x); table.concat(t, ',', x, y); table.remove(t, x); table.remove({}, x)
is_small(x) and table.insert(t, x, 'new'); table.maxn({[x] = 1}); unpack(t, x); unpack(t, x, y)
select(x, 'a', 'b', 'c'); select(x); rawget(t, x); error('text', x)
tonumber(x); tonumber('10', x); tonumber(x, 16); tonumber(x, 10); tostring(x); tonumber(tostring(x))
math.abs(x); math.ceil(x); math.floor(x); math.sqrt(x); math.exp(x); math.log(x); math.log10(x); math.deg(x); math.rad(x)
math.sin(x); math.cos(x); math.tan(x); math.asin(x); math.acos(x); math.atan(x); math.sinh(x); math.cosh(x); math.tanh(x)
math.modf(x); math.frexp(x); math.ldexp(x, y); math.fmod(x, y); math.mod(x, y); math.pow(x, y); math.atan2(x, y)
math.min(x, y); math.max(x, y); math.random(x); fits_int(x, y) and math.random(x, y)
math.randomseed(x) or math.random(1000)
bit.tobit(x); bit.bnot(x); bit.bswap(x); bit.tohex(x); bit.tohex(x, y); bit.band(x, y); bit.bor(x, y); bit.bxor(x, y)
bit.lshift(x, y); bit.rshift(x, y); bit.arshift(x, y); bit.rol(x, y); bit.ror(x, y)
struct.pack('b', x); struct.pack('>H', x); struct.pack('i', x); struct.pack('I3', x); struct.pack('l', x)
struct.pack('L', x); struct.pack('f', x); struct.pack('d', x); struct.unpack('b', 'abc', x)
struct.unpack('dc0', struct.pack('d', x) .. 'abc')
cjson.encode(x); cjson.encode({[x == 0 and 0 or x] = 1}); cjson.decode(x); cjson.new().encode_max_depth(x)
cjson.new().decode_max_depth(x); cjson.new().encode_number_precision(x); cjson.new().encode_sparse_array(true, x, y)
cmsgpack.pack(x); cmsgpack.pack({[x] = 1}); cmsgpack.unpack(cmsgpack.pack(x)); cmsgpack.unpack_one('\\1\\2\\3', x)
cmsgpack.unpack_limit('\\1\\2\\3', x); cmsgpack.unpack_limit('\\1\\2\\3', x, y)
redis.setresp(x); redis.set_repl(x); (pcall(redis.log, x, '')); redis.call('echo', x)
"""

# These calls turn x into text. They are not made with NaN, whose text has a sign in Redis and none in LuaJIT.
TEXT_CALLS = """
string.len(x); string.upper(x); string.lower(x); string.reverse(x); string.sub(x, 2); string.rep(x, 2); string.find(x, '1')
('abc'):gsub('b', x); string.byte(x, 1, -1); ('%q'):format(x); table.concat({x, 1}, y); tonumber(x, 36)
struct.pack('s', x); redis.sha1hex(x)
"""

SCRIPT = """
-- Returns false for a count or a position with which the call would take gigabytes or minutes.
local function is_small(x)
    x = tonumber(x) or 0
    return x ~= x or math.abs(x) >= 2^63 or (x + 1000) %% 2^32 < 2000
end
-- Returns false for an interval whose width overflows in Redis, which then returns numbers outside the interval.
local function fits_int(x, y)
    return is_small(x) and is_small(y)
end
local function call(t, x, y) return (function(...) return ... end)(%s) end
local numbers, count, results = {%s}, %d, {}
local function show(...)
    local texts = {}
    for i = 1, select('#', ...) do
        local value = select(i, ...)
        texts[i] = value ~= value and 'nan' or type(value) == 'number' and ('%%.17g'):format(value) or tostring(value)
    end
    return table.concat(texts, ' ')
end
for i = 1, count do
    for j = 1, %s do
        local t = {'a', 'b', 'c'}
        math.randomseed(1)
        local result = show(pcall(call, t, numbers[i], numbers[j]))
        results[#results + 1] = result .. ' / ' .. show(t[-1], t[0], t[1], t[2], t[3], t[4], t[16])
    end
end
return results
"""


def split(calls):
    return [call for line in calls.strip().split("\n") for call in line.split("; ")]


def differences(ours, theirs, call, numbers):
    """Returns a line for each choice of arguments for which the servers disagree."""
    has_two = "y)" in call
    script = SCRIPT % (call, ", ".join(numbers), len(numbers), "count" if has_two else "1")
    choices = list(itertools.product(numbers, repeat=2 if has_two else 1))
    got, wanted = ours.ask("EVAL", script, 0), theirs.ask("EVAL", script, 0)
    expect(len(got) == len(wanted) == len(choices), "%s: %.200r, and Redis: %.200r" % (call, got, wanted))
    # If both arguments are wrong, the compiler of Redis decides which one the message names.
    return ["%s with %s: %r, and Redis: %r" % (call, ", ".join(choice), one, other)
            for choice, one, other in zip(choices, got, wanted)
            if one != other and not (has_two and set(choice) <= {"'x'", "nil"})]


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--redis", required=True, type=need_redis)
    options = parser.parse_args()
    calls = {call: NUMBERS for call in split(CALLS)}
    calls |= {call: [number for number in NUMBERS if number != "0/0"] for call in split(TEXT_CALLS)}
    failed = 0
    with stopped_at_end(ServerProcess(options.server)) as server, stopped_at_end(RedisProcess(program=options.redis)) as redis:
        ours, theirs = client_of(server), client_of(redis)
        for call, numbers in calls.items():
            lines = differences(ours, theirs, call, numbers)
            failed += bool(lines)
            for line in lines[::max(1, len(lines) // 3)]:
                print(line)
    print("%d of %d calls agree with Redis" % (len(calls) - failed, len(calls)))
    sys.exit(failed > 0)


if __name__ == "__main__":
    main()
