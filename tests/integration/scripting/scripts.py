#!/usr/bin/python3
"""Tests the interpreter, its limits and the script cache: scripts.py SERVER. To compare replies with Redis: scripts.py
SERVER REDIS
"""

import hashlib
import select
import sys
import tempfile

import script_cases
from redis_process import RedisProcess, need_redis
from server_process import ServerProcess, stopped_at_end
from wire import Client, Failure, client_of, encode, expect


def digest(script):
    return hashlib.sha1(script.encode()).hexdigest()


def expect_error(answer, text):
    expect(isinstance(answer, Failure) and text in answer, "%.200r is no error with %r" % (answer, text))


def case_reachable_names(_, client):
    wanted = {path + name for path, names in script_cases.REACHABLE.items() for name in names.split()}
    found = client.ask("EVAL", script_cases.WALK, 0)
    expect(isinstance(found, list), found)
    others = wanted ^ {name.decode() for name in found}
    expect(not others, "missing or new: %s" % sorted(others))


def case_nothing_is_left_behind(_, client):
    drawn = set()
    for _ in range(3):
        client.ask("EVAL", "math.randomseed(1) redis.setresp(3) collectgarbage('stop')", 0)
        number, null = client.ask("EVAL", "return {math.random(2^30), type(redis.call('get', 'none'))}", 0)
        expect(null == b"boolean", "the protocol is 2 again")
        drawn.add(number)
    expect(len(drawn) > 1, "the seed is forgotten")


def case_helpers_see_the_current_run(_, client):
    for script in script_cases.WITH_HELPERS:
        replies = [client.ask("EVAL", script, 0, word) for word in "abc"]
        expect(replies == [b"a", b"b", b"c"], "%s: %r" % (script, replies))
    expect_error(client.ask("EVAL", "local function f() end f() end, function()", 0), "Error compiling")
    expect_error(client.ask("EVAL", "local\nfunction\nf()\nend f()\nerror('x')", 0), "user_script:5: x")


def case_helpers_are_created_once(_, client):
    """The second run also shows that EVALSHA uses the script that EVAL has just compiled."""
    script = """local before = collectgarbage('count')
    local call = redis.call
    local function f(n) return n > 0 and f(n - 1) or call('ping') end
    local g = function() return f(1) end
    return (collectgarbage('count') - before) * 1024"""
    expect(client.ask("EVAL", script, 0) > 0, "the first run creates the closures")
    expect(client.ask("EVALSHA", digest(script), 0) == 0, "the second run allocates nothing")


def heap_growth(client, script, runs):
    """Returns the ratio of the largest heap to the smallest one while a script runs repeatedly."""
    sizes = [client.ask("EVAL", script + " return collectgarbage('count')", 0) for _ in range(runs)][runs // 2 :]
    return max(sizes) / min(sizes)


def case_a_heap_of_compiled_scripts_is_collected_sooner(_, client):
    """Scripts that allocate little leave less garbage. A large heap gets the default pause."""
    large = "return #'%s'" % ("x" * 100000)
    expect([client.ask("EVAL", large, 0) for _ in range(2)] == [100000] * 2, "the script stays in the heap")
    growth = heap_growth(client, "for i = 1, 10 do local t = {i} end", 3000)
    expect(growth < 1.6, "short scripts let the heap grow by %g" % growth)
    script = """local kept, least, most = string.rep('y', 700000), math.huge, 0
    for i = 1, 200000 do
        local t, size = {i}, collectgarbage('count')
        if i > 100000 then least, most = math.min(least, size), math.max(most, size) end
    end
    return most / least * 100"""
    percent = client.ask("EVAL", script, 0)
    expect(percent > 160, "a large heap grows to %d %%" % percent)


def case_a_large_script_with_helpers_fits(_, client):
    """One more copy of the text during its compilation would exceed the limit."""
    client.ask("CONFIG", "SET", "script-memory-limit", "1mb")
    script = "local function f() return 1 end return f() --" + "x" * 300000
    expect(client.ask("EVAL", script, 0) == 1, "the script runs")


def case_globals_cannot_be_assigned(_, client):
    for script in script_cases.ASSIGNING_GLOBALS:
        expect_error(client.ask("EVAL", script, 0), "Attempt to modify a readonly table")


def case_clock_goes_on(_, client):
    script = "local begin = os.clock() repeat until os.clock() > begin + 0.005 return 1"
    expect(client.ask("EVAL", script, 0) == 1, "also beyond the move to another thread")


def case_numbers_are_sorted(_, client):
    script = """for length = 0, 140 do
        local ours, reference = {}, {}
        for i = 1, length do ours[i] = math.random(-40, 40) / 4 + 0 reference[i] = ours[i] end
        table.sort(ours)
        table.sort(reference, function(a, b) return a < b end)
        if table.concat(ours, ' ') ~= table.concat(reference, ' ') then return length end
    end return 'same'"""
    expect(client.ask("EVAL", script, 0) == b"same", "the order is that of a comparison function")
    expect_error(client.ask("EVAL", "table.sort({2, 1, '3'})", 0), "attempt to compare")


def case_long_tables_are_sorted(_, client):
    """Many values differ only in their last bits. With the small limit, the sort has no room for its array."""
    script = """local ours, reference = {}, {}
    for i = 1, ARGV[1] do ours[i] = %s reference[i] = ours[i] end
    table.sort(ours)
    table.sort(reference, function(a, b) return a < b end)
    for i = 1, ARGV[1] do if ours[i] ~= reference[i] then return i end end return 'same'"""
    values = ("(2^52 + math.random(99)) * (-1)^i", "('p'):rep(70) .. math.random(99)",
              r"'user:' .. ('\0'):rep(math.random(0, 9)) .. string.char(math.random(126, 129)):rep(i % 3)")
    for limit, length in (("64mb", 7), ("64mb", 3000), ("1mb", 30000)):
        expect(client.ask("CONFIG", "SET", "script-memory-limit", limit) == b"OK", "the limit is set")
        for value in values:
            reply = client.ask("EVAL", script % value, 0, length)
            expect(reply == b"same", "%d times %s: %r" % (length, value, reply))


def case_many_keys_are_encoded_in_order(_, client):
    """The keys of these tables do not all fit on the Lua stack."""
    script = """local inner = 0
    for level = 1, ARGV[1] do
        inner = {key = inner}
        for i = 1, ARGV[2] do inner['key' .. i] = i end
    end return cjson.encode(inner)"""
    for depth, width in ((2, 9000), (1000, 10)):
        tail = "".join(',"key%s":%s' % (i, i) for i in sorted(map(str, range(1, width + 1)))) + "}"
        reply = client.ask("EVAL", script, 0, depth, width)
        expect(reply == ('{"key":' * depth + "0" + tail * depth).encode(), "%.200r" % reply)


def case_freed_blocks_are_reused(_, client):
    """The garbage has every small size, and is several times as large as the free lists may become."""
    script = """local kept = {}
    for round = 1, 4 do
        local garbage = {}
        for i = 1, 8000 do garbage[i] = ('x'):rep(i % 600) .. i .. round end
        for i = 1, 600 do kept[i] = garbage[i] end
    end
    for i = 1, 600 do if kept[i] ~= ('x'):rep(i % 600) .. i .. 4 then return i end end return 'intact'"""
    for _ in range(2):
        expect(client.ask("EVAL", script, 0) == b"intact", "live strings keep their bytes")


def check_long_script_runs_once(program):
    """A rollback does not undo the upvalue that counts the runs. With one thread there is only one interpreter."""
    code = """#!lua name=counting
    local runs = 0
    redis.register_function('spin', function(keys, seconds)
        runs = runs + 1
        redis.call('incr', keys[1])
        local begin = os.clock()
        while os.clock() < begin + seconds[1] do end
        return runs
    end)"""
    with stopped_at_end(ServerProcess(program, "--threads", "1")) as server:
        client = Client(server)
        client.ask("FUNCTION", "LOAD", code)
        runs = [client.ask("FCALL", "spin", 1, "k", seconds) for seconds in ["0.02"] * 4 + ["0", "0.02"]]
        expect(runs == [2, 4, 5, 6, 7, 9], "only the first two of consecutive long runs are repeated: %r" % runs)
        expect(client.ask("GET", "k") == b"6", "each call has written once")


def check_long_writers_take_turns(program):
    """The function increments a key, and then computes. A call that does not wait for its turn overtakes the first."""
    code = """#!lua name=turns
    redis.register_function('spin', function(keys, args)
        local count = redis.call('incr', args[2] or keys[1])
        local begin = os.clock()
        while os.clock() < begin + args[1] do end
        return count
    end)"""
    with stopped_at_end(ServerProcess(program, "--threads", "1", "--busy-reply-threshold", "3000000")) as server:
        client = Client(server)
        client.ask("FUNCTION", "LOAD", code)

        def start(key, *args):
            caller = Client(server)
            caller.ask("PING")
            caller.connection.sendall(encode("FCALL", "spin", 1, key, *args))
            client.ask("PING")  # The server's only thread has then read the call too.
            return caller

        def call(key, *args):
            return client.ask("FCALL", "spin", 1, key, "0.02", *args)

        expect([call("warm-up"), call("warm-up")] == [1, 2], "the function is known to be long")
        callers = [start("early", "100000")]
        expect(call("early", "a") == 1, "no call waits before the first conflict")
        restarted = start("contested", "0.1")
        while not select.select([restarted.connection], [], [], 0)[0]:
            client.ask("INCR", "contested")
        first = start("k", "0.3")
        counts = [call("k"), first.read()]
        expect(counts == [2, 1], "the second call waits for the first: %r" % counts)

        callers.append(start("endless", "100000"))
        expect(call("other") == 1, "a call on another key does not wait")
        client.ask("CONFIG", "SET", "busy-reply-threshold", "100")
        expect(call("endless", "b") == 1, "the wait for an endless call is limited")
        client.ask("CONFIG", "SET", "busy-reply-threshold", "3000000")
        callers += [start("endless", "0", "c%d" % i) for i in range(62)]
        expect(call("other") == 2, "waiting calls do not keep all 64 threads from another call")


def case_waiting_answers_at_once(_, client):
    script = "return {redis.call('wait', 1, 0), redis.call('waitaof', 0, 1, 0)}"
    expect(client.ask("EVAL", script, 0) == [0, [0, 0]], "as in a transaction")


def case_every_loop_can_be_killed(server, client):
    killer = Client(server)
    for script in script_cases.ENDLESS:
        print(" ", script, flush=True)
        client.connection.sendall(encode("EVAL", script, 0))
        while killer.ask("SCRIPT", "KILL") != b"OK" and not select.select([client.connection], [], [], 0.005)[0]:
            pass
        expect_error(client.read(), "killed by user")


def case_recursion_in_c_ends(_, client):
    for script in (
        "tostring(setmetatable({}, {__tostring = tostring}))",
        "string.find(('a'):rep(1e5), ('a?'):rep(1e5))",
        "local t = {} for i = 1, 7000 do t[i] = pcall end pcall(unpack(t))",
    ):
        expect_error(client.ask("EVAL", script, 0), "stack overflow")
    expect_error(client.ask("EVAL", "error({})", 0), "unknown error")


def case_memory_is_bounded(_, client):
    client.ask("CONFIG", "SET", "script-memory-limit", "1mb")
    for script in (
        "local t while true do t = {t} end",
        "local s = 'x' while true do pcall(function() s = s .. s end) end",
        "pcall(string.rep, 'x', 2^30) redis.call('set', 'after', 1)",
        "local t = {('x'):rep(1000)} for i = 1, 50 do t = {t, t} end return t",
    ):
        expect_error(client.ask("EVAL", script, 0), "script-memory-limit")
    expect(client.ask("EXISTS", "after") == 0, "a stopped script calls nothing")
    garbage = "local kept = {} for i = 1, 20000 do kept[i % 600] = ('x'):rep(1000) .. i end return 1"
    expect(client.ask("EVAL", garbage, 0) == 1, "garbage does not count")


def case_flush_reaches_every_thread(server, client):
    clients = [Client(server) for _ in range(4)]
    for script in ("", "return nil", "--" + "x" * 100000):
        expect(client.ask("SCRIPT", "LOAD", script).decode() == digest(script), "the name is the digest")
        for other in clients:
            expect(other.ask("EVALSHA", digest(script).upper(), 0) is None, "known to all, in capitals too")
            other.ask("EVAL", script, 0)
        client.ask("SCRIPT", "FLUSH")
        for other in clients:
            expect_error(other.ask("EVALSHA", digest(script).upper(), 0), "NOSCRIPT")
        clients[0].ask("EVAL", script, 0)
        expect(client.ask("SCRIPT", "EXISTS", digest(script), "x") == [1, 0], "EVAL brings it back")


def case_loading_again(_, client):
    for _ in range(2):
        expect_error(client.ask("SCRIPT", "LOAD", "return +"), "Error compiling")
    client.ask("CONFIG", "SET", "script-cache-size", 30000)
    client.ask("EVAL", "return 'sent'", 0)
    expect(client.ask("SCRIPT", "LOAD", "return 'sent'").decode() == digest("return 'sent'"), "the digest is returned")
    for number in range(150):
        client.ask("EVAL", "return %d" % number, 0)
    expect(client.ask("EVALSHA", digest("return 'sent'"), 0) == b"sent", "it is now kept as a loaded script")


def case_scripts_that_run_once_are_not_kept_compiled(_, client):
    body = "a = a + 1 " * 100
    for number in range(1000):
        expect(client.ask("EVAL", "local a = %d %s return a" % (number, body), 0) == number + 100, "the script runs")
    used = int(client.info()["used_memory_lua"])
    expect(used < 1000000, "the interpreters hold %d bytes" % used)
    expect(client.ask("EVALSHA", digest("local a = 0 %s return a" % body), 0) == 100, "the cache still has its text")


def case_a_new_script_that_fails_is_named(_, client):
    """In some of these runs, the garbage collector works between the error and its reply."""
    body = "local t = {} for i = 1, 2000 do t[i] = i end error('job %09d is not in the queue', 0)"
    for number in range(3000):
        script = "--%s\n%s" % ("c" * (int(digest(str(number)), 16) % 300), body % number)
        expect_error(client.ask("EVAL", script, 0), "script: " + digest(script))


def case_cache_is_bounded(_, client):
    client.ask("CONFIG", "SET", "script-cache-size", 30000)
    client.ask("SCRIPT", "LOAD", "return 'loaded'")
    client.ask("EVAL", "return 'used'", 0)
    for number in range(150):
        client.ask("EVAL", "return %d" % number, 0)
        expect(client.ask("EVALSHA", digest("return 'used'"), 0) == b"used", "what is used stays")
    expect(client.ask("SCRIPT", "EXISTS", digest("return 'loaded'"), digest("return 0")) == [1, 0], "EVAL goes first")
    for number in range(150, 250):
        client.ask("SCRIPT", "LOAD", "return %d" % number)
    info = client.info()
    expect(20000 < int(info["used_memory_scripts_eval"]) <= 30000 < int(info["used_memory_lua"]), "sizes are told")
    expect(int(info["number_of_cached_scripts"]) + int(info["evicted_scripts"]) == 252, "all are counted")
    expect_error(client.ask("EVAL", " " * 30001, 0), "script-cache-size")


def case_a_flood_of_evals_uses_a_part_of_the_cache(_, client):
    client.ask("CONFIG", "SET", "script-cache-size", "4mb")
    loaded = ["return 'loaded %d'" % number for number in range(1100)]
    for script in loaded:
        client.ask("SCRIPT", "LOAD", script)
    client.ask("EVAL", "return 'used'", 0)
    flood = ["return %d" % number for number in range(3000)]
    for script in flood:
        client.ask("EVAL", script, 0)
        expect(client.ask("EVALSHA", digest("return 'used'"), 0) == b"used", "what is used stays")
    expect(all(client.ask("SCRIPT", "EXISTS", *map(digest, loaded + flood[-990:]))), "loaded and recent scripts stay")
    expect(not any(client.ask("SCRIPT", "EXISTS", *map(digest, flood[:1400]))), "old scripts go although there is room")


def check_overhead_is_bounded(program):
    with tempfile.TemporaryDirectory() as directory:
        with stopped_at_end(ServerProcess(program, "--dir", directory, "--script-memory-limit", "1mb")) as server:
            client = Client(server)
            for script in (
                "local part = ('x'):rep(100000) for i = 1, 100 do redis.call('setrange', 'text', i, part) end",
                "for i = 1, 200000 do redis.call('exists', i) end",
            ):
                expect_error(client.ask("EVAL", script, 0), "script-memory-limit")
            expect(client.ask("DBSIZE") == 0, "all is taken back")
            client.ask("MSET", *(number // 2 for number in range(40000)))
            script = "for i = 1, 20000 do redis.call('exists', i) end"
            expect(client.ask("EVAL", script, 0) is None, "keys that are there do not count")


def check_turned_off(program):
    with stopped_at_end(ServerProcess(program, "--enable-scripts", "no")) as server:
        client = Client(server)
        for command in ("EVAL x 0", "EVALSHA_RO %s 0" % digest(""), "SCRIPT LOAD x", "FCALL f 0", "FUNCTION LOAD x"):
            expect_error(client.ask(*command.split()), "enable-scripts")
        expect_error(client.ask("CONFIG", "SET", "enable-scripts", "yes"), "immutable")


def bytes_of(client, words):
    client.connection.sendall(encode(*words) + encode("ECHO", "the end"))
    return b"".join(iter(lambda: next(client.reader), b"the end\r\n"))


def compare(ours, theirs):
    scripts = [line.replace("\\n", "\n") if line.startswith("#!") else line for line in script_cases.AS_IN_REDIS]
    commands = [["EVAL", script, 1, "k", "argument"] for script in scripts]
    commands += [[name, text, count] for name in ("EVAL", "EVALSHA") for text in ("x", "a" * 40) for count in (-1, 1, "y")]
    differences = []
    for protocol in (2, 3):
        for client in (ours, theirs):
            client.ask("HELLO", protocol)
        answers = [(words, bytes_of(ours, words), bytes_of(theirs, words)) for words in commands]
        differences += [row for row in answers if row[1] != row[2]]
    for seed in range(30):
        results = [client.ask("EVAL", script_cases.PATTERNS, 0, seed) for client in (ours, theirs)]
        expect(all(isinstance(result, list) for result in results), results)
        differences += [(seed, left, right) for left, right in zip(*results) if left != right]
    expect(not differences, "\n".join("%r\n  here  %r\n  Redis %r" % row for row in differences[:10]))


def main():
    if len(sys.argv) > 2:
        with stopped_at_end(RedisProcess(program=need_redis(sys.argv[2]))) as redis:
            with stopped_at_end(ServerProcess(sys.argv[1])) as server:
                compare(Client(server), client_of(redis))
        return
    for case in [value for name, value in globals().items() if name.startswith("case_")]:
        print(case.__name__, flush=True)
        with stopped_at_end(ServerProcess(sys.argv[1], "--threads", "2")) as server:
            case(server, Client(server))
    check_long_script_runs_once(sys.argv[1])
    check_long_writers_take_turns(sys.argv[1])
    check_turned_off(sys.argv[1])
    check_overhead_is_bounded(sys.argv[1])


if __name__ == "__main__":
    main()
