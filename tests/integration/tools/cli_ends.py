#!/usr/bin/python3
"""How blitzdb-cli and blitzdb-top end: by signals, when nobody reads what they write, and after wrong answers.

    cli_ends.py --server build/dev/bin/blitzdb-server --cli build/dev/bin/blitzdb-cli
"""

import argparse
import os
import pty
import signal
import socket
import subprocess
import termios
import threading

from attack_tools import wait_until
from benchmark_tool import stopped_at_end
from cli_tool import FAILED, INTERRUPTED, Cli, Scripted
from server_process import TIMEOUT_S, ServerProcess
from wire import Client, encode, expect

MIB = 1 << 20
UNKNOWN = b"-ERR unknown command `HELLO`, with args beginning with: `3`\r\n"


class Flood:
    """A server that takes no commands and sends replies, so many bytes."""

    def __init__(self, size):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.has_sent, self.may_end = threading.Event(), threading.Event()
        threading.Thread(target=self.serve, args=(size,), daemon=True).start()

    def serve(self, size):
        connection, _ = self.listener.accept()
        for _ in range(size // MIB):
            connection.sendall((b"+%s\r\n" % (b"x" * 1021)) * (MIB // 1024))
        self.has_sent.set()
        self.may_end.wait(TIMEOUT_S)
        connection.close()
        self.listener.close()


def check_flood(cli_program):
    """What comes while a program sends takes no memory that grows with it."""
    flood = Flood(256 * MIB)
    command = [cli_program, "-2", "-p", str(flood.port), "--pipe"]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    # A build that looks for wrong uses of memory keeps what was freed, else.
    environment = {**os.environ, "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":quarantine_size_mb=8"}
    with subprocess.Popen(command, env=environment, **pipes) as cli:
        feeder = threading.Thread(target=feed, args=(cli.stdin, encode("PING") * MIB))
        feeder.start()
        expect(flood.has_sent.wait(TIMEOUT_S), "it receives while it sends")
        with open("/proc/%d/status" % cli.pid) as status:
            peak = next(int(line.split()[1]) // 1024 for line in status if line.startswith("VmHWM"))
        flood.may_end.set()
        cli.stdout.read()
        expect(cli.wait(TIMEOUT_S) == FAILED, "the connection was closed")
        feeder.join(TIMEOUT_S)
    expect(peak < 128, "%d MiB for replies that nobody waits for" % peak)


def feed(pipe, data):
    try:
        pipe.write(data)
        pipe.close()
    except BrokenPipeError:
        pass


def check_wrong_keys(cli_program):
    """SCAN answers with keys that are no texts."""
    step = b"*2\r\n$1\r\n0\r\n*1\r\n:1\r\n"
    survey = [UNKNOWN, b":1\r\n", step]
    for mode, answers in {"--scan": [step], "--bigkeys": survey, "--memkeys": survey}.items():
        cli = Cli(cli_program, "-p", str(Scripted(UNKNOWN, *answers).port))
        cli.run(mode, status=FAILED)
        expect("answers SCAN with something else" in cli.error, "%s: %s" % (mode, cli.error))


def ignore_pipe():
    signal.signal(signal.SIGPIPE, signal.SIG_IGN)


def check_no_reader(cli, server):
    """Modes without an end notice that nobody reads any more, also where that is no signal."""
    client = Client(server)
    for mode in (["--stat", "-i", "0.01"], ["--latency-history", "-i", "0.05"], ["monitor"]):
        command = [cli.program, *cli.options, *mode]
        program = subprocess.Popen(
            command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, preexec_fn=ignore_pipe, env=cli.environment
        )
        program.stdout.readline()
        program.stdout.close()

        def has_ended():
            client.ask("PING")  # MONITOR shows it
            return program.poll() is not None

        wait_until(has_ended, "%s ends" % mode)
        said = program.stderr.read()
        expect(program.returncode == FAILED and b"cannot write to standard output" in said,
               "%s: %d %r" % (mode, program.returncode, said))


def check_full(cli):
    """Output that was lost is no success."""
    for arguments in (["ping"], ["--stat", "-r", "1"], ["--latency", "--samples", "1"], ["--help"], []):
        with open("/dev/full", "w") as full:
            done = subprocess.run(
                [cli.program, *cli.options, *arguments], input=b"ping\n", stdout=full, stderr=subprocess.PIPE,
                timeout=TIMEOUT_S, check=False, env=cli.environment
            )
        expect(done.returncode == FAILED, "%r into a full disk: %d %r" % (arguments, done.returncode, done.stderr))
        expect(b"cannot write to standard output" in done.stderr, "why: %r" % done.stderr)


def check_input(cli):
    """Ctrl-C while commands are read, and input that cannot be read."""
    command = [cli.program, *cli.options]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=cli.environment) as program:
        program.stdin.write(b"ping\n")
        program.stdin.flush()
        expect(program.stdout.readline() == b"PONG\n", "it runs commands of a pipe")

        def has_ended():
            program.send_signal(signal.SIGINT)  # again if it did not wait for input yet
            return program.poll() is not None

        wait_until(has_ended, "Ctrl-C ends it")
        expect(program.returncode == INTERRUPTED, "Ctrl-C: %d" % program.returncode)
    folder = os.open("/", os.O_RDONLY)
    done = subprocess.run(
        command, stdin=folder, capture_output=True, timeout=TIMEOUT_S, check=False, env=cli.environment
    )
    os.close(folder)
    expect(done.returncode == FAILED and b"cannot be read" in done.stderr, "%d %r" % (done.returncode, done.stderr))


def check_lost_transaction(cli, server):
    """No command runs outside the transaction that it was written for."""
    client = Client(server)
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    for begin, rest in (b"multi\n", b"set lost 1\nexec\n"), (b"watch lost\n", b"multi\nset lost 1\nexec\n"):
        with subprocess.Popen([cli.program, *cli.options], env=cli.environment, **pipes) as program:
            program.stdin.write(b"client id\n" + begin)
            program.stdin.flush()
            number, _ = program.stdout.readline(), program.stdout.readline()
            client.ask("CLIENT", "KILL", "ID", int(number))
            wait_until(lambda: not client.ask("CLIENT", "LIST", "ID", int(number)), "the connection is closed")
            _, error = program.communicate(rest, timeout=TIMEOUT_S)
        expect(program.returncode == FAILED and client.ask("EXISTS", "lost") == 0, "%r: %r" % (begin, error))
    for options, status in ((), 0), (("-e",), FAILED), (("--pipe",), FAILED):
        cli.run(*options, input=b"multi\r\nset lost 1\r\n", status=status)
        expect("input ends without EXEC" in cli.error, cli.error)
    said = cli.run("--pipe", "--read-timeout", "3600", input=b"multi\r\nset lost 1\r\n", status=FAILED)
    expect(said == "errors: 0, replies: 2\n" and client.ask("EXISTS", "lost") == 0, said)
    cli.run(input=b"multi\nexit\n")
    expect("input ends without EXEC" in cli.error, cli.error)


def check_slow_exec(cli_program):
    """--pipe succeeds if EXEC takes so long that the tool asks whether a transaction is still open."""
    def serve():
        with listener.accept()[0] as connection, connection.makefile("rb") as lines:
            def skip_to(word):
                next(line for line in lines if line.strip() == word)

            def read_echo():
                skip_to(b"ECHO")
                return next(lines) + next(lines)

            mark = read_echo()
            connection.sendall(b"+OK\r\n+QUEUED\r\n")
            skip_to(b"DISCARD")
            connection.sendall(b"*1\r\n+PONG\r\n" + mark + b"-ERR DISCARD without MULTI\r\n" + read_echo())

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=serve, daemon=True).start()
        cli = Cli(cli_program, "-2", "-p", str(listener.getsockname()[1]))
        said = cli.run("--pipe", input=b"multi\r\nping\r\nexec\r\n")
    expect(said == "errors: 0, replies: 3\n" and cli.error == "", said + cli.error)


class AtTerminal:
    """A program at a terminal of its own."""

    def __init__(self, *command):
        self.pid, self.terminal = pty.fork()
        if self.pid == 0:
            os.environ.update(TERM="xterm", BLITZDBCLI_HISTFILE="")
            os.execv(command[0], command)

    def wait_text(self, text):
        shown = b""
        while text not in shown:
            shown += os.read(self.terminal, 4096)

    def modes(self):
        """Whether it shows what is typed, and waits for whole lines."""
        local = termios.tcgetattr(self.terminal)[3]
        return bool(local & termios.ECHO), bool(local & termios.ICANON)

    def end(self):
        """Waits for the end; what waitpid() says."""
        status = []

        def has_ended():
            pid, code = os.waitpid(self.pid, os.WNOHANG)
            status.append(code)
            return pid != 0

        wait_until(has_ended, "it ends")
        return status[-1]


def check_terminal(command, prompt, quiet, ends):
    """Signals end the program, and the terminal is as it was. `ends` has the status of waitpid() by signal."""
    for number, wanted in ends.items():
        program = AtTerminal(*command)
        program.wait_text(prompt)
        wait_until(lambda: program.modes() == quiet, "%r changes the terminal" % (command,))
        os.kill(program.pid, number)
        status = program.end()
        expect(program.modes() == (True, True), "%r restores the terminal after %d" % (command, number))
        expect(status & 0xFF7F == wanted, "%r after %d: %#x" % (command, number, status))  # but for the core dump
        os.close(program.terminal)


def check_terminals(cli, top, server):
    interrupted = INTERRUPTED << 8
    port = ["-p", str(server.port)]
    by_signal = {number: int(number) for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT)}
    if os.path.exists(top):
        check_terminal([top, *port, "--askpass"], b"password: ", (False, True), by_signal)
    check_terminal([cli, *port, "--askpass"], b"password: ", (False, True), {**by_signal, signal.SIGINT: interrupted})
    ends = {number: 0 for number in (signal.SIGTERM, signal.SIGHUP, signal.SIGQUIT)}  # as Ctrl-D does
    check_terminal([cli, *port], b"> ", (False, False), ends)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--cli", required=True)
    arguments = parser.parse_args()
    check_flood(arguments.cli)
    check_slow_exec(arguments.cli)
    check_wrong_keys(arguments.cli)
    with stopped_at_end(ServerProcess(arguments.server, "--appendonly", "no", "--save", "")) as server:
        cli = Cli(arguments.cli, "-p", str(server.port))
        check_no_reader(cli, server)
        check_full(cli)
        check_input(cli)
        check_lost_transaction(cli, server)
        top = os.path.join(os.path.dirname(arguments.cli), "blitzdb-top")
        check_terminals(arguments.cli, top, server)


if __name__ == "__main__":
    main()
