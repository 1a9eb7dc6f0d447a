#!/usr/bin/python3
"""blitzdb-cli at a real terminal (tmux): editing, hints, completion, history, prompts and what is drawn.

    cli_terminal.py --server build/dev/bin/blitzdb-server --cli build/dev/bin/blitzdb-cli

Every wait is for something to appear on the screen, with a deadline.
"""

import argparse
import fcntl
import os
import pty
import re
import shutil
import signal
import stat
import subprocess
import sys
import tempfile
import termios

from server_process import TIMEOUT_S, ServerProcess, stopped_at_end
from terminal import Terminal
from wire import Client, expect

SKIPPED = 77
COLUMNS, LINES = 100, 30


class Home:
    """The folder of somebody who works at a terminal."""

    def __init__(self, cli):
        self.cli = cli
        self.folder = tempfile.mkdtemp(prefix="blitzdb-test-")

    def path(self, *names):
        return os.path.join(self.folder, *names)

    def terminal(self, *arguments, **environment):
        """blitzdb-cli at a terminal of its own."""
        return Terminal(self.cli, *arguments, width=COLUMNS, height=LINES, HOME=self.folder, **environment)


def check_editing(terminal, server):
    """Hints appear while a line is typed and are gone when it runs; Tab completes; help explains."""
    prompt = "127.0.0.1:%d>" % server.port
    terminal.wait_match("^" + re.escape(prompt) + "$", "a prompt")
    terminal.type("set ")
    terminal.wait_match(r"> set key value \[", "a hint")
    terminal.type("k ")
    terminal.wait_match(r"> set k value \[", "the hint follows")
    terminal.press("C-u")
    terminal.wait_match("^" + re.escape(prompt) + "$", "the hint is gone with the line")
    terminal.type("hel")
    terminal.press("Tab")
    terminal.wait_match(r"^hello +help$", "help is offered")
    terminal.press("C-u")
    terminal.type("getr")
    terminal.press("Tab")
    terminal.wait_match("> getrange ", "completion")
    terminal.press("C-u")
    terminal.type("CONFIG ")
    terminal.press("Tab")
    terminal.wait_match(r"^GET +.*(RESETSTAT|REWRITE)", "what could be meant")
    terminal.type("RES")
    terminal.press("Tab")
    terminal.press("Enter")
    terminal.wait_match("> CONFIG RESETSTAT *\nOK\n", "a subcommand, run")
    terminal.press("C-l")
    terminal.enter("set k \"a\\x00b\"")
    terminal.wait_match("set k \"a\\\\x00b\"\nOK\n", "no hint stays behind a line that ran")
    terminal.enter("help strlen")
    terminal.wait_match(r"STRLEN key\n +summary: ", "help")
    terminal.enter("get \"k")
    terminal.wait_match(r"Invalid argument\(s\)", "unbalanced quotes")
    terminal.type("get nonsen")
    terminal.wait_match("> get nonsen")
    terminal.press("C-c")
    terminal.wait_match(r"nonsen.*\^C\n" + re.escape(prompt) + "$", "Ctrl-C drops the line")


def check_states(terminal, server):
    """The prompt says database and transaction; messages come until Ctrl-C."""
    where = re.escape("127.0.0.1:%d" % server.port)
    terminal.enter("select 3")
    terminal.wait_match("^" + where + r"\[3\]>$", "the database")
    terminal.enter("multi")
    terminal.wait_match("^" + where + r"\[3\]\(TX\)>$", "a transaction")
    terminal.enter("incr n")
    terminal.enter("exec")
    terminal.wait_match(r"1\) \(integer\) 1\n" + where + r"\[3\]>$", "its end")
    for database in (99, 5, 3):
        terminal.enter("multi")
        terminal.enter("select %d" % database)
        terminal.enter("exec")
        there = 3 if database == 99 else database
        terminal.wait_match(r"1\) .*\n" + where + r"\[%d\]>$" % there, "a database that a transaction chose")
        terminal.press("C-l")
    terminal.enter("subscribe channel")
    terminal.wait_match(r"1\) \"subscribe\"\n2\) \"channel\"\n3\) \(integer\) 1\nReading messages", "subscribed")
    Client(server).ask("PUBLISH", "channel", "hello")
    terminal.wait_match(r"3\) \"hello\"$", "a message")
    terminal.press("C-c")
    terminal.wait_match(r"^\^C\n" + where + r"\[3\]>$", "the prompt after one ^C, in the same database")
    terminal.enter("get n")
    terminal.wait_match("> get n\n\"1\"\n", "and it works")


def check_reconnect(terminal, server):
    """A server that went away and came back is found again."""
    terminal.press("C-l")
    terminal.enter("multi")
    terminal.wait_match(r"\(TX\)>$", "a transaction")
    server.signal(signal.SIGTERM)
    terminal.enter("get n")
    terminal.wait_match("the transaction", "a lost transaction is said")
    terminal.wait_match("^Error: cannot connect", "where to and why")
    terminal.wait_match("^not connected>$", "the prompt says it")
    server.arguments = (*server.arguments, "--port", str(server.port))
    server.start()
    terminal.enter("ping")
    terminal.wait_match(r"^127.0.0.1:%d\[3\]>$" % server.port, "connected again, in the same database")
    terminal.enter("exit")
    terminal.wait_end()


def check_locales(home, server):
    """Text outside ASCII is sent unchanged, even if the locale is not UTF-8 or is not installed."""
    for locale in "C", "xx_XX.UTF-8":
        with home.terminal("-p", server.port, LC_ALL=locale) as terminal:
            terminal.wait_match(r"^127.0.0.1:\d+>$", "a prompt")
            terminal.enter("set %s café" % locale)
            terminal.wait_match("^OK$", "the reply")
        expect(Client(server).ask("GETDEL", locale) == "café".encode(), locale)


def check_history(home, server):
    """Lines come back in the next session, but for those with passwords; nobody else may read the file."""
    with home.terminal("-p", server.port) as terminal:
        terminal.wait_match(">$")
        for line in ("auth secret1", "hello 3 auth default secret2", "config set requirepass ''",
                     "acl setuser x >secret3", "set remembered 1"):
            terminal.enter(line)
            terminal.wait_match(re.escape(line) + ".*\n(.*\n)+127.0.0.1:.*>$", "its answer")
            terminal.press("C-l")
        terminal.enter("quit")
        terminal.wait_end()
    history = home.path(".blitzdb_history")
    with open(history) as file:
        kept = file.read()
    expect("remembered" in kept and "secret" not in kept and "requirepass" not in kept, "the history: " + kept)
    expect(stat.S_IMODE(os.stat(history).st_mode) == 0o600, "its mode")
    with home.terminal("-p", server.port) as terminal:
        check_recall(terminal)
    state = home.path("state")
    os.mkdir(state)
    with home.terminal("-p", server.port, XDG_STATE_HOME=state) as terminal:
        terminal.wait_match(">$")
        terminal.enter("get elsewhere")
        terminal.wait_match(r"\(nil\)")
        terminal.press("C-d")
        terminal.wait_end()
    with open(os.path.join(state, "blitzdb", "history")) as file:
        expect("elsewhere" in file.read(), "XDG_STATE_HOME")


def check_recall(terminal):
    """Lines of the session before are found with Up and with Ctrl-R; Ctrl-D ends."""
    terminal.wait_match(">$")
    terminal.press("Up")
    terminal.wait_match("> quit", "the last line")
    terminal.press("Up")
    terminal.wait_match("> set remembered 1", "the line before it")
    terminal.press("C-c")
    terminal.wait_match(r"\^C\n127.0.0.1:.*>$")
    terminal.press("C-r")
    terminal.type("remem")
    terminal.wait_match("set remembered 1", "a search")
    terminal.press("Enter")
    terminal.wait_match("OK\n127.0.0.1:.*>$", "and it runs")
    terminal.press("C-d")
    terminal.wait_end()


def check_login(home, program):
    """A wrong password is said; --askpass asks without showing; AUTH works in the middle."""
    with stopped_at_end(ServerProcess(program, "--appendonly", "no", "--save", "", "--requirepass", "right")) as server:
        with home.terminal("-p", server.port, "-a", "wrong") as terminal:
            terminal.wait_match("Warning: a password")
            terminal.wait_match("^Error: .*refuses the login")
            terminal.wait_match("^not connected>$")
            terminal.press("C-d")
            terminal.wait_end()
        with home.terminal("-p", server.port) as terminal:
            terminal.wait_match(">$")
            terminal.enter("ping")
            terminal.wait_match(r"\(error\) NOAUTH")
            terminal.enter("auth right")
            terminal.wait_match("^OK$")
            terminal.enter("config get maxclients")
            terminal.wait_match('^1# "maxclients" => ', "RESP3 after the login")
            terminal.press("C-d")
            terminal.wait_end()
        with home.terminal("-p", server.port, "--askpass") as terminal:
            terminal.wait_match("^Please input password:$")
            terminal.enter("right")
            terminal.wait_match("127.0.0.1:.*>$")
            expect("right" not in terminal.screen(), "the password is not shown")
            terminal.enter("ping")
            terminal.wait_match("^PONG$")
            terminal.press("C-d")
            terminal.wait_end()


def check_drawings(home, server):
    """--stat, --latency and --bigkeys as they look while they run."""
    client = Client(server)
    for number in range(500):
        client.ask("SET", "key:%d" % number, "x" * (number + 1))
    figures = r"^keys +memory +clients +blocked +commands +hits +connections\n50\d +[\d.]+ [KM]iB +\d+ +0 "
    with home.terminal("-p", server.port, "--stat", "-i", "0.05") as terminal:
        terminal.wait_match(figures, "--stat")
        terminal.press("C-c")
        terminal.wait_end()
        expect(re.search(r"(?m)^\^C$", terminal.screen()), "^C in a line of its own: " + terminal.screen())
    with home.terminal("-p", server.port, "--latency") as terminal:
        terminal.wait_match(r"\(Ctrl-C ends\)\nmean .* p50 .* p99 .* p99.9 .* max ", "--latency")
        terminal.wait_match(r"us +▕█+", "a histogram")
        first = terminal.wait_match(r"(\d+) samples").group(1)
        terminal.wait_match(r"^127.0.0.1:\d+: (?!%s )\d+ samples" % first, "it goes on")
        everything = terminal.screen("-S", "-")  # what has left the screen included
        expect(len(re.findall("samples in", everything)) == 1, "in its place: " + everything)
        terminal.press("C-c")
        terminal.wait_end()
        last = terminal.screen()
        expect(re.search(r"(?m)^127.0.0.1:\d+: \d+ samples in [\d.]+ s$", last), "drawn over ^C: " + last)
    with home.terminal("-p", server.port, "--latency", "--ascii", "--samples", "50") as terminal:
        terminal.wait_match(r"50 samples in [^(]*\n(.*\n)+.*\|#+", "ASCII")
        terminal.wait_end()
    with home.terminal("-p", server.port, "--bigkeys", "-i", "0.1", "--count", "20") as terminal:
        terminal.wait_match(r"scanning \[.* %", "a progress bar")
        terminal.wait_match(r'^50\d keys(.*\n)+.*largest 500: "key:499"', "--bigkeys")
        expect("scanning" not in terminal.screen(), "the bar is gone at the end")


def check_direct(home, server):
    """A directory at the terminal."""
    data = home.path("data")
    other = ServerProcess(server.program, "--dir", data)
    with stopped_at_end(other):
        Client(other).ask("SET", "key", "value")
        other.signal(signal.SIGTERM)
        with home.terminal("--dir", data) as terminal:
            terminal.wait_match("^" + re.escape(data) + r" \(read only\)>$", "the prompt")
            terminal.enter("get key")
            terminal.wait_match('^"value"$')
            terminal.enter("set key 1")
            terminal.wait_match(r"\(error\) READONLY")
            terminal.press("C-d")
            terminal.wait_end()
        other.start()


def check_hang_up(cli, *arguments):
    """A terminal that goes away ends the program, also where the signal about it is ignored."""
    for handling in (signal.SIG_DFL, signal.SIG_IGN):
        outside, inside = pty.openpty()
        process = subprocess.Popen(
            [cli, *[str(word) for word in arguments]],
            stdin=inside,
            stdout=inside,
            stderr=inside,
            start_new_session=True,
            env={**os.environ, "ASAN_OPTIONS": "detect_leaks=0"},  # the signal would hit the leak detector as well
            preexec_fn=lambda: (fcntl.ioctl(0, termios.TIOCSCTTY, 0), signal.signal(signal.SIGHUP, handling)),
        )
        os.close(inside)
        try:
            said = b""
            while b"> " not in said:
                said += os.read(outside, 4096)
            os.close(outside)
            process.wait(TIMEOUT_S)
        finally:
            process.kill()
            process.wait()
        expect(process.returncode in (0, -signal.SIGHUP), "a hang-up, %r: %d" % (handling, process.returncode))


def check_hang_ups(home, cli, server):
    """Connected, not connected, and in a directory."""
    check_hang_up(cli, "-p", server.port)
    check_hang_up(cli, "-s", home.path("nobody"))
    check_hang_up(cli, "--dir", home.path("data"))


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--cli", required=True)
    arguments = parser.parse_args()
    if shutil.which("tmux") is None:
        print("tmux is not installed")
        sys.exit(SKIPPED)
    home = Home(arguments.cli)
    try:
        with stopped_at_end(ServerProcess(arguments.server, "--appendonly", "no", "--save", "")) as server:
            with home.terminal("-p", server.port) as terminal:
                check_editing(terminal, server)
                check_states(terminal, server)
                check_reconnect(terminal, server)
            check_history(home, server)
            check_locales(home, server)
            check_drawings(home, server)
            check_direct(home, server)
            check_hang_ups(home, arguments.cli, server)
        check_login(home, arguments.server)
    finally:
        shutil.rmtree(home.folder, ignore_errors=True)


if __name__ == "__main__":
    main()
