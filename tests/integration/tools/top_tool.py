#!/usr/bin/python3
"""blitzdb-top as text and in a real terminal, on blitzdb-server and redis-server.

    top_tool.py --server build/dev/bin/blitzdb-server --top build/dev/bin/blitzdb-top [CASE...]

No case measures a time: they wait until something is on the screen.
"""

import argparse
import contextlib
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import threading

from redis_process import RedisProcess
from server_process import TIMEOUT_S, ServerProcess, stopped_at_end
from terminal import Terminal
from wire import client_of, expect

QUICK = ("-d", "0.1")


@contextlib.contextmanager
def terminal(top, server, *arguments, **how):
    with Terminal(top, "-s", server.socket, *QUICK, *arguments, **how) as opened:
        yield opened


def run(top, status, *arguments, **environment):
    """Standard output and error of a run that must end with this status."""
    done = subprocess.run(
        [top, *arguments],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        timeout=TIMEOUT_S,
        check=False,
        env={**{key: value for key, value in os.environ.items() if "AUTH" not in key}, "LC_ALL": "C", **environment},
    )
    output, error = done.stdout.decode("ascii"), done.stderr.decode()
    expect(done.returncode == status, "%r ended with %d: %s%s" % (arguments, done.returncode, output, error))
    return output, error


def use(client):
    """Something to see: 3 hits, a miss, an error, a slow command."""
    client.ask("CONFIG", "RESETSTAT")
    client.ask("CONFIG", "SET", "slowlog-log-slower-than", "0")
    client.ask("SET", "a\x1b[31m", "1")
    client.ask("CONFIG", "SET", "slowlog-log-slower-than", "10000")
    for key in ("a\x1b[31m",) * 3 + ("none",):
        client.ask("GET", key)
    client.ask("GET")


def case_text(program, top):
    """Frames as text: what was before, then the interval; every theme, and nothing but ASCII in the locale C."""
    for start in (lambda: ServerProcess(program, "--dir", "DATA"), RedisProcess):
        with stopped_at_end(start()) as server:
            client = client_of(server)
            use(client)
            output, _ = run(top, 0, "-s", server.socket, "-b", "-n", "2", *QUICK)
            frames = output.strip().split("\n\n")
            heads = [frame for frame in output.split("\n") if frame.startswith("blitzdb-top")]
            expect(len(heads) == 2 and "since its start" in heads[0] and "last 0." in heads[1], "heads: %r" % heads)
            for label in "operations latency memory lookups keys log clients traffic processor snapshot".split():
                expect(len(re.findall(r"(?m)^%s +\S" % label, output)) == 2, "%s in %s" % (label, output))
            expect("75.0% hits" in frames[0], "lookups: %s" % frames[0])
            expect(re.search(r"(?m)^keys +1 ", output), "one key: %s" % output)
            expect("SET a\\x1b[31m 1" in output and "\x1b" not in output, "the slow log is harmless: %s" % output)
            ours = isinstance(server, ServerProcess)
            expect(("tables -" in output) != ours, "tables: %s" % output)
            expect(("off" if not ours else "not synced") in output, "the log: %s" % output)
            client.close()


def case_json(program, top):
    """JSON agrees with what the server itself tells; what Redis does not tell is null."""
    for start in (lambda: ServerProcess(program, "--dir", "DATA"), RedisProcess):
        with stopped_at_end(start()) as server:
            client = client_of(server)
            use(client)
            output, _ = run(top, 0, "-s", server.socket, "--json", "-n", "2", *QUICK)
            first, second = [json.loads(line) for line in output.splitlines()]
            expect(first["since_start"] and not second["since_start"], "%r" % output)
            expect(first["hit_percent"] == 75 and first["keys"] == 1 and first["clients"] == 2, "%r" % first)
            names = {command["name"]: command for command in first["commands"]}
            expect(names["get"]["failed_per_s"] > 0 and names["set"]["calls_per_s"] > 0, "%r" % names)
            expect(second["keys"] == 1 and second["clients"] == 2 and second["operations_per_s"] > 0, "%r" % second)
            expect({command["name"] for command in second["commands"]} >= {"info"}, "the tool itself: %r" % second)
            for percentiles in (first, names["get"]):
                values = [percentiles["%s_us" % name] for name in ("p50", "p90", "p99", "p99.9")]
                expect(values == sorted(values) and values[0] > 0, "%r" % values)
            ours = isinstance(server, ServerProcess)
            for name in ("memory_tables_bytes", "log_unsynced_bytes"):
                expect((first[name] is not None) == ours, "%s: %r" % (name, first))
            if ours:
                expect(first["memory_tables_bytes"] == int(client.info("memory")["blitzdb_table_bytes"]), "%r" % first)
            client.close()


def case_cost(program, top):
    """A look costs INFO and SLOWLOG GET, CLIENT LIST for who shows it, LATENCY HISTOGRAM where INFO does not say it."""
    for start, histograms in ((lambda: ServerProcess(program), 3), (RedisProcess, 8)):
        with stopped_at_end(start()) as server:
            client = client_of(server)
            run(top, 0, "-s", server.socket, "-b", "-n", "4", *QUICK)
            run(top, 0, "-s", server.socket, "-b", "-n", "2", "--panel", "slow", *QUICK)
            run(top, 0, "-s", server.socket, "--json", "-n", "2", *QUICK)
            lines = client.ask("INFO", "commandstats").decode().splitlines()
            calls = dict(re.findall(r"cmdstat_(\S+):calls=(\d+)", "\n".join(lines)))
            wanted = {"info": 8, "slowlog|get": 8, "client|list": 4, "latency|histogram": histograms}
            found = {name: int(calls.get(name, 0)) for name in wanted}
            expect(found == wanted, "%r, not %r" % (found, wanted))
            client.close()


def case_once(program, top):
    """One frame, of an interval."""
    with stopped_at_end(ServerProcess(program)) as server:
        output, _ = run(top, 0, "-s", server.socket, "--once", "--panel", "commands", *QUICK)
        expect(output.count("blitzdb-top") == 1 and "last 0." in output and "info " in output, output)
        with open("/dev/full", "wb") as full:
            for arguments in (["--once"], ["-b", "--json"], ["--help"]):
                command = [top, "-s", server.socket, *QUICK, *arguments]
                done = subprocess.run(command, stdout=full, stderr=subprocess.PIPE, timeout=TIMEOUT_S)
                expect(done.returncode == 1 and b"cannot write" in done.stderr, done)
    with stopped_at_end(ServerProcess(program, "--databases", "256")) as server:
        client = client_of(server)
        client.ask("SELECT", 255)
        client.ask("SET", "k", 1)
        output, _ = run(top, 0, "-s", server.socket, "--once", "--json", *QUICK)
        expect(json.loads(output)["keys"] == 1, output)
        client.ask("CONFIG", "RESETSTAT")
        with subprocess.Popen([top, "-s", server.socket, "--once", "-d", "60"], stdin=subprocess.DEVNULL) as process:
            while b"cmdstat_slowlog" not in client.ask("INFO", "commandstats") and process.poll() is None:
                continue
            server.signal(signal.SIGTERM)
            expect(process.wait(TIMEOUT_S) == 1, "it does not wait for the server to return")


def case_mistakes(program, top):
    """Wrong words, no server, no login, no terminal: said in a sentence, with an exit status."""
    for words in (["-d", "0"], ["-d"], ["-n", "0"], ["-n", "x"], ["--panel", "x"], ["--nosuch"], ["-p", "x"], ["x"]):
        output, error = run(top, 2, *words)
        expect(output == "" and error.startswith("blitzdb-top: ") and "--help" in error, "%r: %s" % (words, error))
    expect("usage: blitzdb-top" in run(top, 0, "--help")[0] and "  -n COUNT" in run(top, 0, "--help")[0], "--help")
    expect("DATABASE" not in run(top, 0, "--help")[0], "-n is no database here")
    expect(run(top, 0, "--version")[0].startswith("blitzdb-top "), "--version")
    expect("not a terminal" in run(top, 2)[1], "no terminal")
    _, error = run(top, 1, "-b", "-s", "/nonexistent/socket")
    expect("cannot connect to /nonexistent/socket" in error, error)
    with stopped_at_end(ServerProcess(program, "--requirepass", "right")) as server:
        where = ("-b", "-n", "1", "-s", server.socket)
        expect("NOAUTH" in run(top, 1, *where)[1], "no password")
        expect("WRONGPASS" in run(top, 1, *where, REDISCLI_AUTH="wrong")[1], "a wrong password")
        expect("operations" in run(top, 0, *where, REDISCLI_AUTH="right")[0], "the right one")


class OldServer(threading.Thread):
    """Answers as Redis 6 does, which does not know two sections of INFO; or refuses INFO, with a wink to terminals."""

    def __init__(self, refuses):
        super().__init__(daemon=True)
        self.refuses = refuses
        self.listener = socket.socket()
        self.listener.bind(("127.0.0.1", 0))
        self.listener.listen()
        self.start()

    def answer(self, words):
        if words[0] != b"INFO":
            return b"-ERR unknown command\r\n"
        if self.refuses:
            return b"-NOPERM this user has no permissions to run \x1b[31minfo\r\n"
        if len(words) > 2:
            return b"-ERR syntax error\r\n"
        text = b"redis_version:6.0.16\r\nuptime_in_seconds:9\r\ntotal_commands_processed:90\r\n"
        return b"$%d\r\n%s\r\n" % (len(text), text)

    def run(self):
        connection, _ = self.listener.accept()
        with connection, connection.makefile("rb") as reader:
            for line in reader:
                words = []
                for _ in range(int(line[1:])):
                    size = int(reader.readline()[1:])
                    words.append(reader.read(size + 2)[:-2])
                connection.sendall(self.answer(words))


def case_other_servers(program, top):
    """An old server is asked in its own way, and what it does not know shows "-"; one that refuses INFO is of no use."""
    port = str(OldServer(False).listener.getsockname()[1])
    output, _ = run(top, 0, "-p", port, "-b", "-n", "1")
    expect("Redis 6.0.16" in output and "10/s" in output and "latency     p50 -" in output, output)
    port = str(OldServer(True).listener.getsockname()[1])
    output, error = run(top, 1, "-p", port, "-b", "-n", "1")
    expect(output == "" and "NOPERM" in error and "\\x1b[31m" in error and "\x1b" not in error, error)


def case_signals(program, top):
    """A run without an end ends by a signal, and by the end of its reader."""
    with stopped_at_end(ServerProcess(program)) as server:
        command = [top, "-s", server.socket, "--json", *QUICK]
        for number in (signal.SIGTERM, signal.SIGINT):
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
            expect(process.stdout.readline().startswith(b"{"), "a line")
            process.send_signal(number)
            process.stdout.read()
            expect(process.wait(TIMEOUT_S) == -number, "%r" % process.returncode)
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
        process.stdout.readline()
        process.stdout.close()
        expect(process.wait(TIMEOUT_S) in (1, -signal.SIGPIPE), "%r" % process.returncode)


def case_panels(program, top):
    """Keys lead to every panel, to the help and back; lists are sorted by any column; q gives the terminal back."""
    with stopped_at_end(ServerProcess(program)) as server, contextlib.ExitStack() as stack:
        client = client_of(server)
        client.ask("CLIENT", "SETNAME", "idler")
        use(client)  # This runs first, so that the polls of blitzdb-top do not get into the slow log.
        screen = stack.enter_context(terminal(top, server, width=100, height=30))
        rows = screen.wait_text("[1 overview]", "operations", "last 0.", "CALLS/S", "SET a\\x1b")
        expect(rows[29].startswith("q quit") and "BlitzDB" in rows[0], "%r" % rows)
        screen.press("2")
        rows = screen.wait_text("[2 commands]", "info ", "slowlog|get ")
        expect(rows[2].split()[:3] == ["COMMAND", "CALLS/S", "TIME"], "%r" % rows)
        screen.press("<")  # by name
        screen.wait(lambda rows: [row.split()[0] for row in rows[3:5]] == ["info", "slowlog|get"], "sorted by name")
        screen.press("r")
        screen.wait(lambda rows: [row.split()[0] for row in rows[3:5] if row] == ["slowlog|get", "info"], "and back")
        screen.press("Tab")
        screen.wait_text("[3 clients]", "idler", "blitzdb-top")
        for _ in range(3):
            screen.press("Right")  # to the name
        screen.wait(lambda rows: "blitzdb-top" in rows[3] and "idler" in rows[4], "sorted by name")
        screen.press("4")
        screen.wait_text("[4 slow]", "SET a\\x1b[31m 1")
        screen.press("h")
        screen.wait_text("another panel")
        screen.press("h")
        screen.wait_text("[4 slow]", "TOOK")
        screen.press("q")
        expect(screen.is_restored() and "status 0" in "\n".join(screen.rows()), "restored: %r" % screen.rows())
        client.close()


def case_windows(program, top):
    """The window may shrink to 40x10 and below, and grow again."""
    with stopped_at_end(ServerProcess(program)) as server, terminal(top, server, width=100) as screen:
        screen.wait_text("operations", "processor")
        screen.resize(40, 10)
        foot = "q quit  h help  tab next  p pause"  # what has no room is left out whole
        screen.wait(lambda rows: rows[2].startswith("operations") and rows[9] == foot, "ten rows")
        screen.resize(12, 3)
        screen.wait(lambda rows: rows[0].startswith("blitzdb-top") and rows[2].startswith("q quit"), "three rows")
        screen.resize(120, 40)
        screen.wait(lambda rows: rows[39].startswith("q quit") and "snapshot" in "\n".join(rows), "40 rows")
        screen.press("h")
        screen.wait_text("another panel")
        screen.resize(60, 20)
        screen.wait(lambda rows: rows[19].startswith("q quit") and "another panel" in "\n".join(rows), "still the help")


def case_pause_and_interval(program, top):
    """p keeps the picture, though the server goes on; s takes an interval."""
    with stopped_at_end(ServerProcess(program)) as server, terminal(top, server, width=100) as screen:
        client = client_of(server)
        screen.wait_text("operations", "last 0.")
        screen.press("p")
        screen.wait_text("PAUSED", "p go on")
        client.ask("CONFIG", "RESETSTAT")
        client.ask("SET", "key", "value")
        run(top, 0, "-s", server.socket, "-b", "-n", "4", *QUICK)  # takes longer than some intervals
        looks = re.search(r"cmdstat_slowlog\|get:calls=(\d+)", client.ask("INFO", "commandstats").decode())
        expect(looks.group(1) == "4", "only the other one looked: %s" % looks.group(0))
        expect(re.search(r"(?m)^keys +0 ", "\n".join(screen.rows())), "the old picture: %r" % screen.rows())
        screen.press("Space")
        screen.wait(lambda rows: re.search(r"(?m)^keys +1 ", "\n".join(rows)), "one key")
        screen.press("p")
        screen.wait_text("p pause")
        screen.press("s", "9", "9", "9", "9", "Enter")
        screen.wait_text("0.1 to 3600")
        screen.press("BSpace", "BSpace", "BSpace", "BSpace", ".", "3", "Enter")
        screen.wait_text("s every 0.3s")
        screen.press("+")
        screen.wait_text("s every 0.6s")
        client.close()


def case_reconnect(program, top):
    """A server that went away is missed, and found again when it is back; so is one that says nothing."""
    with stopped_at_end(ServerProcess(program, "--dir", "DATA")) as server, terminal(top, server, width=100) as screen:
        screen.wait_text("operations", "last 0.")
        server.signal(signal.SIGTERM)
        screen.wait_text("cannot connect to", "operations")
        server.start()
        rows = screen.wait(lambda rows: "cannot connect" not in "\n".join(rows), "no complaint any more")
        expect("operations" in "\n".join(rows), "%r" % rows)
        screen.wait_text("last 0.")
        screen.press("p")
        screen.wait_text("PAUSED")
        server.signal(signal.SIGTERM)
        screen.wait_text("cannot connect to")  # which is told though nothing is asked for
        server.start()
        screen.press("p")
        screen.wait(lambda rows: "cannot connect" not in "\n".join(rows), "no complaint any more")
        server.process.send_signal(signal.SIGSTOP)
        try:
            screen.wait_text("no answer for")
            screen.press("2")
            screen.wait_text("[2 commands]", "no answer for")
        finally:
            server.process.send_signal(signal.SIGCONT)
        screen.wait(lambda rows: "no answer" not in "\n".join(rows), "an answer")


def case_end_by_signal(program, top):
    """The terminal is as it was also when a signal ends the program, or Ctrl-C does."""
    with stopped_at_end(ServerProcess(program)) as server:
        for end in ("SIGTERM", "C-c"):
            with terminal(top, server) as screen:
                screen.wait_text("operations")
                if end == "C-c":
                    screen.press("C-c")
                else:
                    os.kill(screen.program(), signal.SIGTERM)
                expect(screen.is_restored(), "after %s: %r" % (end, screen.rows()))
                status = "status 143" if end == "SIGTERM" else "status 130"
                expect(status in "\n".join(screen.rows()), "%r" % screen.rows())


def case_looks(program, top):
    """Colours where the terminal has them and NO_COLOR is not set; blocks in UTF-8, ASCII otherwise."""
    colour = "\x1b[32m"  # green: the last minute
    with stopped_at_end(ServerProcess(program)) as server:
        for environment, has_colour, has_blocks in (
            ({}, True, True),
            ({"NO_COLOR": "1"}, False, True),
            ({"LC_ALL": "C", "TERM": "vt100"}, False, False),
        ):
            with terminal(top, server, width=100, **environment) as screen:
                screen.wait_text("last 0.", " max ")
                shown = "\n".join(screen.rows("-e"))
                expect((colour in shown) == has_colour, "%r: %r" % (environment, shown))
                row = next(row for row in screen.rows() if row.startswith("operations"))
                expect(("\u2588 max" if has_blocks else "# max") in row, "%r: %r" % (environment, row))
        with terminal(top, server, TERM="nosuch") as screen:
            screen.wait_text("the terminal (variable TERM) is not known", "status 2")


CASES = [
    case_text,
    case_json,
    case_cost,
    case_once,
    case_mistakes,
    case_other_servers,
    case_signals,
    case_panels,
    case_windows,
    case_pause_and_interval,
    case_reconnect,
    case_end_by_signal,
    case_looks,
]


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--top", required=True)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    for program in ("tmux", "redis-server"):
        if shutil.which(program) is None:
            print("%s is not installed" % program)
            return 77
    chosen = [case for case in CASES if not options.cases or case.__name__[len("case_") :] in options.cases]
    for case in chosen:
        print(case.__name__[len("case_") :], flush=True)
        case(options.server, options.top)
    print("%d cases" % len(chosen))
    return 0


if __name__ == "__main__":
    sys.exit(main())
