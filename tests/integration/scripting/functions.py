"""Tests that functions reply as in Redis, are persisted, are updated in every thread, and can be transferred.

usage: functions.py BLITZDB_SERVER BLITZDB_CLI REDIS_SERVER
"""

import concurrent.futures
import contextlib
import os
import signal
import subprocess
import sys

sys.dont_write_bytecode = True
from function_cases import REFUSALS, USES, library, load  # noqa: E402
from redis_process import RedisProcess, need_redis  # noqa: E402
from server_process import TIMEOUT_S, ServerProcess, stopped_at_end  # noqa: E402
from wire import Client, connect, expect  # noqa: E402


def same(got, wanted):
    expect(got == wanted, "%r, not %r" % (got, wanted))


def client_of(server):
    return Client(server, 3, connect(server, unix=True))


def in_order(reply):
    """Sorts a reply, because lists of maps have no defined order."""
    if isinstance(reply, dict):
        return {name: in_order(value) for name, value in reply.items()}
    if isinstance(reply, list) and all(isinstance(each, dict) for each in reply):
        return sorted(map(in_order, reply), key=repr)
    return reply


def listed(server):
    return in_order(client_of(server).ask("FUNCTION", "LIST", "WITHCODE"))


def run(server, *command, status=0, given=b""):
    done = subprocess.run(command, cwd=server.folder, input=given, capture_output=True, timeout=TIMEOUT_S)
    expect(done.returncode == status, "%r: %r" % (command, done))
    return done.stdout


def answers_as_redis(ours, theirs):
    pair = client_of(ours), client_of(theirs)
    differences = []
    for command in REFUSALS + USES:
        got, wanted = (in_order(each.ask(*(command.split() if isinstance(command, str) else command))) for each in pair)
        if got != wanted:
            differences.append("%r: %r, not %r" % (command, got, wanted))
    expect(not differences, "\n".join(differences))


def payloads_both_ways(ours, theirs):
    for source, target in (ours, theirs), (theirs, ours):
        giver, taker = client_of(source), client_of(target)
        giver.ask("FUNCTION", "FLUSH")
        giver.ask(*load(library("one", "a", "b") + "-- packed" * 3000))
        giver.ask(*load(library("two", "c")))
        restore = ("FUNCTION", "RESTORE", giver.ask("FUNCTION", "DUMP"))
        taker.ask("FUNCTION", "FLUSH")
        taker.ask(*load(library("two", "old")))
        same(taker.ask(*restore), "ERR Library two already exists")
        taker.ask(*load(library("other", "c")))
        same(taker.ask(*restore, "REPLACE"), "ERR Function c already exists")
        same((taker.ask("FCALL", "old", 0, "x"), taker.ask("FCALL", "a", 0)), (b"x", "ERR Function not found"))
        for policy in "FLUSH", "REPLACE":
            same(taker.ask(*restore, policy), b"OK")
            same(listed(target), listed(source))


def kept_over_restarts(ours, _):
    for number, (command, end) in enumerate((("PING", signal.SIGKILL), ("SAVE", signal.SIGKILL), ("FLUSHALL", signal.SIGTERM))):
        client = client_of(ours)
        client.ask(*load(library("kept", "a", "b", body="return %d" % number), "REPLACE"))
        client.ask(*load(library("gone", "c")))
        client.ask(command)
        client.ask("FUNCTION", "DELETE", "gone")
        ours.signal(end)
        ours.start()
        client = client_of(ours)
        memory = client.info("memory")
        same((memory["number_of_libraries"], memory["number_of_functions"]), ("1", "2"))
        same(client.ask("FCALL", "a", 0), number)


def threads_follow_and_lose_nothing(ours, _):
    def work(name):
        loader, caller = client_of(ours), client_of(ours)
        for number in range(25):
            code = library(name, name, body="return %d" % number) + "for i = 1, 1e5 do end"
            same(loader.ask(*load(code, "REPLACE")), name.encode())
            same(caller.ask("FCALL", name, 0), number)

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(work, "abcd"))
    same([client_of(ours).ask("FCALL", name, 0) for name in "abcd"], [24] * 4)


def endless_code_ends(ours, _):
    client = client_of(ours)
    same(client.ask(*load("#!lua name=e\nwhile 1 do end")), "ERR Error registering functions: ERR FUNCTION LOAD timeout")
    client.ask(*load(library("e", "e", body="while 1 do end")))
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        answer = pool.submit(client_of(ours).ask, "FCALL", "e", 0)
        while (running := client.ask("FUNCTION", "STATS")[b"running_script"]) is None:
            expect(not answer.done(), "it has ended")
        same((running[b"name"], running[b"command"]), (b"e", [b"FCALL", b"e", b"0"]))
        same(client.ask("FUNCTION", "FLUSH"), b"OK")
        same(client.ask("FUNCTION", "KILL"), b"OK")
        expect("killed by user" in answer.result(), answer.result())


def scripts_from_files(ours, _):
    with open(os.path.join(ours.folder, "s.lua"), "w") as file:
        file.write("return table.concat(KEYS) .. '/' .. table.concat(ARGV)")
    for program in CLI, "redis-cli":
        for words, wanted in ("", b"/\n"), ("dump", b"dump/\n"), ("a b , c , d", b"ab/c,d\n"):
            same(run(ours, program, "-s", ours.socket, "--eval", "s.lua", *words.split()), wanted)
        run(ours, program, "-s", ours.socket, "--eval", "absent", status=1)
    same(run(ours, CLI, "-s", ours.socket, "-x", "--eval", "s.lua", "k", given=b"in"), b"k/in\n")


def moved_by_the_tools(ours, theirs):
    def arrive(*command, given=b""):
        client_of(ours).ask("FUNCTION", "FLUSH")
        run(ours, CLI, *command, "-s", ours.socket, given=given)
        same(listed(ours), listed(theirs))

    redis = client_of(theirs)
    for name in "a", "b", "c":
        redis.ask(*load(library(name, name)))
    redis.ask("BGREWRITEAOF")
    while redis.info("persistence")["aof_rewrite_in_progress"] == "1":
        continue
    redis.ask("FUNCTION", "DELETE", "a")
    redis.ask(*load(library("b", "d"), "REPLACE"))
    redis.ask("SAVE")
    arrive("import", "--from", "unix://" + theirs.socket)
    arrive("import", "--rdb", os.path.join(theirs.folder, "dump.rdb"))
    arrive("import", "--aof", os.path.join(theirs.folder, "appendonlydir"))
    run(ours, "redis-cli", "-s", ours.socket, "--functions-rdb", "dump.rdb")
    with stopped_at_end(RedisProcess("--dir", ours.folder, program=REDIS)) as loaded:
        same(listed(loaded), listed(theirs))
    run(ours, CLI, "import", "--rdb", "dump.rdb", "--dir", "copy")
    expect(b"keys together    0" in run(ours, CLI, "info", "copy"), "a library is no key")
    same(run(ours, CLI, "export", "--dir", "copy"), b"")
    same(run(ours, CLI, "export", "--dir", "copy", "--format", "resp", "-n", "0"), b"")
    arrive("--pipe", given=run(ours, CLI, "export", "--dir", "copy", "--format", "resp"))
    arrive("restore", given=run(ours, CLI, "dump", "--dir", "copy"))


def namesakes_in_the_target(ours, theirs):
    client_of(theirs).ask(*load(library("a", "a", body="return 2")))
    for target in ("-s", ours.socket), ("--dir", ours.data):
        client_of(ours).ask(*load(library("a", "a", body="return 1"), "REPLACE"))
        for mode, wanted in ("--skip-existing", 1), ("--replace", 2):
            with contextlib.ExitStack() as later:
                if "--dir" in target:
                    same(ours.signal(signal.SIGTERM), 0)
                    later.callback(ours.start)
                run(ours, CLI, "import", "--from", "unix://" + theirs.socket, mode, *target)
            same(client_of(ours).ask("FCALL", "a", 0), wanted)


def stored_code_that_does_not_load(ours, _):
    codes = [code.encode() for code in ("", "#!js name=js\n", "#!lua name=bad\n(", library("good", "a"))]
    rdb = b"REDIS0010" + b"".join(b"\xf5\x40%c%s" % (len(code), code) for code in codes) + b"\xff" + bytes(8)
    run(ours, CLI, "import", "--rdb", "-", "-s", ours.socket, given=rdb, status=3)
    same(ours.signal(signal.SIGTERM), 0)
    run(ours, CLI, "import", "--rdb", "-", "--dir", ours.data, given=rdb, status=3)
    ours.start()
    same(client_of(ours).ask("FCALL", "a", 0, "x"), b"x")
    same(client_of(ours).ask("FUNCTION", "DELETE", "js"), b"OK")
    same([len(each[b"functions"]) for each in listed(ours)], [0, 1])


def appended_one_by_one(ours, theirs):
    """FUNCTION LOAD extends the stored payload and its checksum, which a restart verifies."""
    for server in ours, theirs:
        client = client_of(server)
        for i in range(40):
            code = library("l%d" % i, "f%d" % i, "g%d" % i) + "\n--" + "x" * i ** 3
            same(client.ask(*load(code)), b"l%d" % i)
            same(client.ask(*load(library("other", "new", "f%d" % i))), "ERR Function f%d already exists" % i)
            if i % 10 == 0:
                same(client.ask("FUNCTION", "DELETE", "l%d" % i), b"OK")
        same(client.ask("FUNCTION", "STATS")[b"engines"][b"LUA"], {b"libraries_count": 36, b"functions_count": 72})
    same(listed(ours), listed(theirs))
    same(ours.signal(signal.SIGTERM), 0)
    ours.start()
    same(listed(ours), listed(theirs))


def a_load_logs_and_reads_only_its_library(ours, _):
    """The clients are on different threads, each of which must notice appended and replaced libraries."""
    clients = [client_of(ours) for _ in range(4)]

    def load_and_call(number, result, *options):
        code = "#!lua name=l%d\nredis.register_function('f%d', function() return %d end)" % (number, number, result)
        same(clients[number % 4].ask("FUNCTION", "LOAD", *options, code + " " * 1000), b"l%d" % number)
        same([client.ask("FCALL", "f%d" % number, 0) for client in clients], [result] * 4)
        return int(clients[0].info("persistence")["aof_current_size"])

    sizes = [load_and_call(number, 1) for number in range(60)]
    expect(20 * 1000 < sizes[-1] - sizes[-21] < 20 * 1200, "20 loads have logged %d bytes" % (sizes[-1] - sizes[-21]))
    load_and_call(3, 2, "REPLACE")  # The payload keeps its size.
    load_and_call(60, 3)
    same(clients[1].ask("FUNCTION", "STATS")[b"engines"][b"LUA"], {b"libraries_count": 61, b"functions_count": 61})
    before = listed(ours)
    ours.signal(signal.SIGKILL)
    ours.start()
    same(listed(ours), before)


CASES = [answers_as_redis, payloads_both_ways, kept_over_restarts, threads_follow_and_lose_nothing,
         endless_code_ends, scripts_from_files, moved_by_the_tools, namesakes_in_the_target,
         stored_code_that_does_not_load, appended_one_by_one, a_load_logs_and_reads_only_its_library]

if __name__ == "__main__":
    SERVER, CLI, REDIS = os.path.abspath(sys.argv[1]), os.path.abspath(sys.argv[2]), need_redis(sys.argv[3])
    for case in CASES:
        print(case.__name__, flush=True)
        with stopped_at_end(ServerProcess(SERVER, "--dir", "DATA", "--appendonly", "yes", "--threads", "2")) as blitzdb:
            with stopped_at_end(RedisProcess("--appendonly", "yes", "--appendfsync", "always", program=REDIS)) as peer:
                case(blitzdb, peer)
