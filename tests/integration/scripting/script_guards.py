"""Scripts that have broken other servers get an error, and the server survives: script_guards.py --server PROGRAM

Each row is a script and its expected reply. A text is a pattern for the error, and anything else is the reply itself.
"""

import argparse
import re

from server_process import ServerProcess, stopped_at_end
from wire import Client, Failure, expect

MEMORY = "memory"
READONLY = "readonly|protected|nonexistent"
NESTED = "local t = {} for i = 1, 20000 do t = {t} end "
DOUBLING = "local t = {('x'):rep(1000)} for i = 1, 15 do t = {t, t, t, t} end "
MANY = "local t = {} for i = 1, 7990 do t[i] = i end "
# `return 1`, as LuaJIT 2.1 compiles it.
BYTECODE = b"\x1bLJ\x02\x0a\x0f\x02\x00\x01\x00\x00\x00\x02\x29\x00\x01\x00\x4c\x00\x02\x00\x00"
BYTECODE_LITERAL = "'%s'" % "".join("\\%d" % byte for byte in BYTECODE)

GUARDS = {
    "CVE-2015-4335, bytecode": [
        (BYTECODE, "compiling"),
        (b"#!lua\n" + BYTECODE, "compiling"),
        (b"\xef\xbb\xbf" + BYTECODE, "compiling"),
        ("return type((loadstring(%s)))" % BYTECODE_LITERAL, b"nil"),
        ("return type((loadstring(%s, 'name', 'b')))" % BYTECODE_LITERAL, b"nil"),
        ("return type((load((%s):gmatch('.+'))))" % BYTECODE_LITERAL, b"nil"),
    ],
    "CVE-2018-11218, cmsgpack and the stack": [
        (MANY + "return #cmsgpack.pack(unpack(t))", 23588),
        (r"cmsgpack.unpack(('\1'):rep(100000))", "too many return values"),
        (r"cmsgpack.unpack(('\145'):rep(100000))", "stack overflow"),
        (r"cmsgpack.unpack(('\129\1'):rep(100000))", "stack overflow"),
        ("local t = {} t[1] = t return #cmsgpack.pack(t)", 17),
    ],
    "CVE-2020-14147, sizes in struct": [
        *(("struct.%s('%s4294967297', '1')" % (name, letter), "size overflow") for name in ("pack", "unpack") for letter in "cI!"),
        ("struct.pack('I2147483647', 1)", "larger than limit"),
        ("struct.unpack('c2147483647', 'a')", "too short"),
        (r"struct.unpack('bc0', '\255a')", "too short"),
        ("struct.unpack('dc0', struct.pack('d', 0/0))", "too short"),
        *(("struct.unpack('!i', 'abcdefgh', %s)" % offset, "too short") for offset in ("-1", "-3", "6", "2^32 + 1", "2^63")),
        ("struct.unpack(('b'):rep(100000), ('a'):rep(100000))", "too many results"),
    ],
    "CVE-2022-24834, sizes in cjson and cmsgpack": [
        (r"cjson.encode(('\1'):rep(2^21))", MEMORY),
        (DOUBLING + "cjson.encode(t)", MEMORY),
        (DOUBLING + "cmsgpack.pack(t)", MEMORY),
        ("cjson.encode_sparse_array(false, 0) cjson.encode({[2^31 - 1] = 1})", MEMORY),
        ("cjson.decode('[' .. ('{},'):rep(2^18) .. '1]')", MEMORY),
        *((r"cmsgpack.unpack('\%d\255\255\255\255\1')" % tag, "Missing bytes") for tag in (0xDB, 0xDD, 0xDF)),
        ("cjson.decode_max_depth(2^30) cjson.decode(('['):rep(100000))", "too many nested"),
        ("cjson.encode_max_depth(2^30) local t = {} t.t = t cjson.encode(t)", "excessive nesting"),
    ],
    "CVE-2024-31449, bit.tohex": [
        ("return {bit.tohex(65535, -2^31), bit.tohex(65535, 2^31 - 1)}", [b"0000FFFF", b"0000ffff"]),
    ],
    "CVE-2021-32626, the stack of Lua": [
        (MANY + "redis.call('rpush', 'list', unpack(t)) return #redis.call('lrange', 'list', 0, -1)", 7990),
        ("local function f() return 1 + f() end f()", "stack overflow"),
        ("local function f() string.gsub('a', 'a', f) end f()", "stack overflow"),
        ("local function f() table.sort({1, 2}, f) end f()", "stack overflow"),
        ("local function f() coroutine.wrap(f)() end f()", "stack overflow|memory"),
        ("local function f() assert(load(f)) end f()", "stack overflow"),
        ("local function f() return 1 + f() end return (xpcall(f, f))", None),
        ("local function f() redis.call('ping') return 1 + f() end f()", "stack overflow"),
    ],
    "CVE-2022-0543, ways out": [
        *(
            ("return " + name, "nonexistent global")
            for name in ("package", "require", "module", "io", "debug", "ffi", "jit", "dofile", "loadfile")
        ),
        ("return loadstring('return package')()", "nonexistent global"),
        ("return coroutine.wrap(function() return package end)()", "nonexistent global"),
        ("return rawget(_G, 'package')", None),
        ("assert(os.execute)", "nonexistent global|assertion"),
        *(("return type(%s)" % literal, "compiling") for literal in ("1LL", "0x1ull", "1i")),
    ],
    "CVE-2022-24735, shared globals": [
        ("left = 1", READONLY),
        ("rawset(_G, 'left', 1)", READONLY),
        ("loadstring('left = 1')()", READONLY),
        *(
            (change % name, READONLY)
            for name in ("redis", "string", "table", "math", "cjson", "cmsgpack", "struct", "bit")
            for change in ("%s.left = 1", "rawset(%s, 'left', 1)", "table.insert(%s, 1)", "setmetatable(%s, {})")
        ),
        ("KEYS.left = 1 ARGV.left = 1 return cjson.encode_number_precision(1)", 1),
        ("cjson.decode_array_with_array_mt(true) getmetatable(cjson.decode('[]')).left = 1", None),
    ],
    "CVE-2025-46818, shared metatables and environments": [
        ("getmetatable('').__index = {left = 1}", READONLY + "|index"),
        ("getmetatable('').__index.left = 1", READONLY + "|index"),
        ("getmetatable(_G).__index = {left = 1}", READONLY + "|index"),
        ("select(2, pairs(string)).left = 1", None),
        ("setmetatable(_G, nil)", READONLY),
        ("setfenv(0, {left = 1})", READONLY),
        ("getfenv(redis.call).left = 1", READONLY),
    ],
    "CVE-2024-46981, finalizers": [
        ("newproxy(true)", "nonexistent global"),
        ("return getmetatable(cjson.null)", None),
        ("for i = 1, 20000 do setmetatable({}, {__gc = function() redis.call('set', 'left', 1) end}) end", None),
    ],
    "CVE-2025-49844, the parser and the collector": [
        (
            "local n = 0 local function more() n = n + 1 local waste = ('x'):rep(100000 + n) "
            "return n < 200 and 'do local a = \"' .. n .. '\" end ' or n == 200 and '(' or nil end "
            "error(select(2, load(more, '=' .. ('name'):rep(3))))",
            "namenamename|compil",
        ),
        ("return " + "(" * 100000, "compiling"),
        ("return " + "{" * 100000, "compiling"),
    ],
    "CVE-2025-46817, unpack": [
        *(("unpack({1}, %s)" % span, "too many results") for span in ("0, 2^31 - 1", "-2^31, 2^31 - 1", "-2^31, 1", "1, 1e6")),
        ("return select('#', unpack({1}, 2^31 - 1, 2^31 - 1))", 1),
    ],
    "CVE-2025-46819, long strings": [
        ("return [{0}[a]{0}]".format("=" * 100000), b"a"),
        ("return [{0}[a]{0}".format("=" * 100000), "unfinished long string"),
        ("local s = ('='):rep(2^16) local first = 'return [' assert(load(function() local t = first first = s return t end))", MEMORY),
    ],
}

UNTOUCHED = """
cjson.decode_array_with_array_mt(true)
for _, t in ipairs({redis, string, table, math, cjson, cmsgpack, struct, bit, KEYS, ARGV, '', getmetatable(cjson.decode('[]'))}) do
    assert(not t.left and not t[1])
end
assert(not pcall(function() return left end) and not redis.call('get', 'left'))
return cjson.encode({0.125})
"""


def holds(answer, wanted):
    if isinstance(wanted, str):
        return isinstance(answer, Failure) and re.search(wanted, answer)
    return answer == wanted


def check_rows(client):
    failures = []
    for name, rows in GUARDS.items():
        for script, wanted in rows:
            try:
                answer = client.ask("EVAL", script, 0)
                expect(client.ask("EVAL", UNTOUCHED, 0) == b"[0.125]", "the next script finds a trace")
            except (AssertionError, OSError) as error:
                raise AssertionError("\n".join([*failures, "%s: %.200r" % (name, script)])) from error
            if not holds(answer, wanted):
                failures.append("%s: %.200r answered %.200r, not %r" % (name, script, answer, wanted))
        expect(client.ask("SCRIPT", "FLUSH") == b"OK", "scripts are flushed")
    expect(not failures, "\n".join(failures))


def check_deep_replies(client):
    """An endlessly nested reply is cut off with an error. This also covers CVE-2021-32626."""
    for script in (NESTED + "return t", "local t = {} t[1] = t return t"):
        client.connection.sendall(b'EVAL "%s" 0\r\n' % script.encode())
        line = next(line for line in client.reader if line != b"*1\r\n")
        expect(line.startswith(b"-ERR") and client.ask("PING") == b"PONG", "%s ends with %r" % (script, line))


def check_order_of_members(client):
    """Equal tables are encoded as equal bytes, however they were built."""
    table = "{b = 1, ab = 2, [2.5] = 3, a = 4, [-1] = 5}"
    wanted = [b'{"-1":5,"2.5":3,"a":4,"ab":2,"b":1}', b"\x85\xff\x05\xca@ \0\0\x03\xa1a\x04\xa2ab\x02\xa1b\x01"]
    expect(client.ask("EVAL", "local t = %s return {cjson.encode(t), cmsgpack.pack(t)}" % table, 0) == wanted, table)


def check_libraries_in_a_new_interpreter(client):
    """Each library is within the memory limit, but all of them together are not."""
    for number in range(12):
        code = "#!lua name=l%d\nlocal s = ('x'):rep(2^20) .. %d redis.register_function('f%d', function() return #s end)"
        expect(client.ask("FUNCTION", "LOAD", code % (number, number, number)) == b"l%d" % number, "a library loads")
    refusal = client.ask("EVAL", "local t while true do t = {t} end", 0)
    expect("script-memory-limit" in refusal, "the interpreter runs out of memory and is replaced")
    reply = client.ask("FCALL", "f0", 0)
    expect(reply == 2**20 + 1, "the function replies %r" % reply)
    dump = client.ask("FUNCTION", "DUMP")
    expect(client.ask("FUNCTION", "FLUSH") == b"OK", "the libraries are removed")
    expect("script-memory-limit" in client.ask("EVAL", "local t while true do t = {t} end", 0), "it is replaced again")
    reply = client.ask("FUNCTION", "RESTORE", dump)
    expect(reply == b"OK", "the restore replies %r" % reply)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    server = ServerProcess(parser.parse_args().server, "--threads", "1", "--script-memory-limit", "8mb")
    with stopped_at_end(server):
        client = Client(server)
        check_order_of_members(client)
        check_deep_replies(client)
        check_rows(client)
        check_libraries_in_a_new_interpreter(client)


if __name__ == "__main__":
    main()
