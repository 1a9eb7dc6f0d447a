#!/usr/bin/python3
"""blitzdb-cli without a terminal: its answers, its modes and its exit statuses, against BlitzDB and Redis.

    cli_tool.py --server build/dev/bin/blitzdb-server --cli build/dev/bin/blitzdb-cli

Where redis-cli is installed, both show the same replies of the same server, and must show them alike.
"""

import argparse
import hashlib
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import threading

from redis_process import RedisProcess
from server_process import TIMEOUT_S, ServerProcess, free_port, stopped_at_end
from wire import Client, encode, expect

OK, FAILED, USAGE, INTERRUPTED = 0, 1, 2, 130

STRINGS = r"""
set key value
get key
get absent
set "with blank" 'single \n'
get "with blank"
set bin "\x00\xff\r\n\t\a\b\"\\"
get bin
append key "\xc3\xa4"
get key
incr key
incr number
incrbyfloat number 0.5
mset a 1 b 2 c 3
mget a b absent c
exists a b absent
strlen key
expire a 100
persist a
type a
type absent
echo ""
ping
ping "a b"
nonsense "x"
get
select 1
dbsize
select 0
select 99
multi
set in multi
incr in
nonsense
exec
multi
set in 1
incr in
get in
exec
discard
getset a new
getrange key 0 2
scan 0 match nothing*
object encoding number
config get maxmemory-policy
client setname me
client getname
set key value nx
"""

COLLECTIONS = r"""
rpush list a b c d e f g h i j k
lrange list 0 -1
lrange absent 0 -1
sadd set a
smembers set
hset hash f v
hgetall hash
hgetall absent
zadd zset 1.5 a
zscore zset a
zrange zset 0 -1 withscores
xadd stream 1-1 f v
xrange stream - +
xread streams stream 0
command docs get select
multi
lrange list 0 2
hgetall hash
smembers set
exec
"""


class Cli:
    """The program. Variables of the caller that it would read are taken away."""

    def __init__(self, program, *options):
        self.program = program
        self.options = options
        self.error = ""
        self.environment = {
            name: value for name, value in os.environ.items() if name not in ("REDISCLI_AUTH", "BLITZDBCLI_AUTH")
        }

    def at(self, *options):
        """The same program with more options."""
        other = Cli(self.program, *self.options, *map(str, options))
        other.environment = self.environment
        return other

    def bytes(self, *arguments, status=OK, input=b""):
        command = [self.program, *self.options, *[a if isinstance(a, bytes) else str(a) for a in arguments]]
        done = subprocess.run(
            command, input=input, capture_output=True, timeout=TIMEOUT_S, check=False, env=self.environment
        )
        self.error = done.stderr.decode(errors="replace")
        expect(done.returncode == status, "%r ended with %d: %r %s" % (command, done.returncode, done.stdout, self.error))
        return done.stdout

    def run(self, *arguments, **how):
        return self.bytes(*arguments, **how).decode(errors="surrogateescape")

    def start(self, *arguments):
        return subprocess.Popen(
            [self.program, *self.options, *map(str, arguments)],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            env=self.environment,
        )


def check_alike(cli, other, script):
    """Both programs show a script of lines alike; HELLO and the like differ by the connection and are left out."""
    client_of = {"-2": [], "-3": ["-3"]}
    for protocol, redis_options in client_of.items():
        for form in ("--raw", "--no-raw"):
            shown = []
            for program in (cli.at(protocol, form), other.at(*redis_options, form)):
                program.run("flushall")
                shown.append(program.bytes(input=script.encode()))
            # In its raw form redis-cli writes an empty line behind an error, which is no part of it.
            shown[1] = re.sub(rb"(?m)^((ERR|EXECABORT|WRONGTYPE) .*\n)\n", rb"\1", shown[1])
            ours, theirs = (text.split(b"\n") for text in shown)
            for number, (our, their) in enumerate(zip(ours, theirs)):
                expect(our == their, "%s %s line %d: %r, redis-cli: %r" % (protocol, form, number, our, their))
            expect(len(ours) == len(theirs), "%s %s: %r" % (protocol, form, ours[len(theirs):]))


def check_forms(cli):
    cli.run("flushall")
    cli.bytes("-x", "set", b"bytes\xff", input=b"\x00\xc3\xa4\xfe\"")
    text = json.loads(cli.run("--json", "get", b"bytes\xff"))
    expect(text.encode("utf-8", "surrogateescape") == b"\x00\xc3\xa4\xfe\"", "JSON keeps bytes: %r" % text)
    hello = json.loads(cli.run("--json", "hello", 3))
    expect(hello["proto"] == 3 and isinstance(hello["modules"], list), "JSON of a map: %r" % hello)
    expect(isinstance(json.loads(cli.run("-2", "--json", "hello")), list), "RESP2 has no maps")
    expect(json.loads(cli.run("--json", "nonsense"))["error"].startswith("ERR unknown command"), "JSON of an error")
    keys = [json.loads(line) for line in cli.run("--json", "--scan").splitlines()]
    expect([key.encode("utf-8", "surrogateescape") for key in keys] == [b"bytes\xff"], "JSON of --scan: %r" % keys)
    expect("redis_version:" in cli.run("--no-raw", "info", "server").splitlines()[1], "INFO is a text for people")


def check_statuses(cli, server):
    nowhere = Cli(cli.program)
    nowhere.run("-p", 1, "ping", status=FAILED)
    expect("127.0.0.1:1" in nowhere.error and "-h and -p" in nowhere.error, "where, and what to do: " + nowhere.error)
    for port in ([f"-p{server.port}"], ["--port", server.port], [f"--port={server.port}", "--host", "127.0.0.1"]):
        expect(nowhere.run(*port, "ping") == "PONG\n", "%r" % port)
    expect(nowhere.run("--socket", server.socket, "ping") == "PONG\n", "--socket")
    nowhere.run("-p6x", "ping", status=USAGE)
    expect("STRLEN key" in cli.run("help", "strlen") and "help COMMAND" in cli.run("help"), "help without a prompt")
    nowhere.run("-s", "/nowhere/socket", "ping", status=FAILED)
    expect("/nowhere/socket" in nowhere.error, nowhere.error)
    for wrong in (["--nonsense"], ["-p"], ["-p", "x"], ["-r", "x", "ping"], ["--write"], ["-x"], ["--dir", "x", "-p", "1"],
                  ["--dir", "x", "--pipe"], ["--stat", "ping"]):
        nowhere.run(*wrong, status=USAGE)
        expect(nowhere.error.startswith("blitzdb-cli: "), "%r: %s" % (wrong, nowhere.error))
    for late in (["dump"], ["dump", "-o", "x"], ["restore", "x"], ["info", "--quiet"], ["check", "x"], ["export"], ["import"]):
        cli.run(*late, status=USAGE)
        expect("blitzdb-cli %s OPTION..." % late[0] in cli.error, "%r: %s" % (late, cli.error))
    expect("redis_version" in cli.run("info"), "info is a command of the server, too")
    expect(cli.run("dump", "absent") == "\n" and "ERR" in cli.run("restore", "key", 0, "x"), "so are these with a key")
    expect("ERR" in cli.run("DUMP"), "a command in upper case")
    cli.run("nonsense")
    cli.run("-e", "nonsense", status=FAILED)
    cli.run("-e", input=b"nonsense\nset after it\n", status=FAILED)
    expect(cli.run("exists", "after") == "0\n", "-e ends at the error")
    expect(cli.run(input=b"exit\nping\n") == "", "nothing runs after exit")
    expect("balanced" in cli.run(input=b'get "a\n'), "quotes")
    for beginning in b'multi\nset other "1', b' WATCH "a\nmulti', b'multi "':
        cli.run(input=beginning + b"\nset half 1\nexec\n", status=FAILED)
    expect(cli.run("exists", "half") == "0\n", "a transaction with an invalid line does not run")
    expect(cli.run("-r", 3, "-i", 0.01, "incr", "repeated") == "1\n2\n3\n", "-r")
    expect("Usage" in cli.run("--help") and cli.run("--version").startswith("blitzdb-cli "), "help and version")
    muted = cli.run(input=b"client reply off\nping\nclient reply on\nmulti\nclient reply off\nexec\nping\n")
    expect(muted.startswith("OK\nOK\nERR") and muted.endswith("\nPONG\n"), "CLIENT REPLY, refused in MULTI: " + muted)
    expect(cli.run("-n", 3, "set", "third", 1) == "OK\n" and cli.run("exists", "third") == "0\n", "-n")
    expect(cli.run("-n", 3, input=b"exists third\nselect 0\nexists third\n") == "1\nOK\n0\n", "SELECT")
    cli.run("-n", 99, "ping", status=FAILED)
    big = bytes(range(256)) * 4000
    cli.bytes("-x", "set", "big", input=big)
    expect(cli.bytes("get", "big") == big + b"\n", "-x keeps bytes")
    local = Cli(cli.program, "-s", server.socket)
    expect(local.run("ping") == "PONG\n", "a Unix socket")
    expect(Cli(cli.program, "-u", "unix://" + server.socket).run("ping") == "PONG\n", "its address")
    expect(Cli(cli.program, "-u", "redis://localhost:%d/3" % server.port).run("exists", "third") == "1\n", "an address")


def check_password(program, cli_program):
    with stopped_at_end(ServerProcess(program, "--appendonly", "no", "--save", "", "--requirepass", "pw")) as server:
        cli = Cli(cli_program, "-p", str(server.port))
        expect(cli.run("ping").startswith("NOAUTH"), "without a password")
        for mode in ("--stat", "--latency", "--bigkeys", "--memkeys", "--scan"):
            cli.run(mode, status=FAILED)
            expect("NOAUTH" in cli.error and "BLITZDBCLI_AUTH or -a" in cli.error, "%s: %s" % (mode, cli.error))
        subcommand = Cli(cli_program)
        for words, advice in ((["info", "-s", server.socket], "--askpass, BLITZDBCLI_AUTH or -a"),
                              (["import", "--no-state", "--from", "unix://" + server.socket], "its URI or BLITZDBCLI_FROM_AUTH")):
            subcommand.run(*words, status=FAILED)
            expect("give the password with %s: NOAUTH" % advice in subcommand.error, subcommand.error)
        expect(cli.run("-a", "pw", "ping") == "PONG\n" and "Warning" in cli.error, "-a works and warns: " + cli.error)
        cli.run("-a", "pw", "--no-auth-warning", "ping")
        expect(cli.error == "", "no warning: " + cli.error)
        cli.run("-a", "wrong", "ping", status=FAILED)
        expect("WRONGPASS" in cli.error and "wrong" not in cli.error, cli.error)
        expect(cli.run("-a", "pw", "-2", "ping") == "PONG\n", "AUTH of RESP2")
        expect(cli.run("--user", "default", "-a", "pw", "ping") == "PONG\n", "--user")
        expect(cli.run(input=b"auth pw\nping\n") == "OK\nPONG\n", "AUTH as a command")
        cli.environment["REDISCLI_AUTH"] = "pw"
        expect(cli.run("ping") == "PONG\n" and cli.error == "", "REDISCLI_AUTH")
        cli.environment["BLITZDBCLI_AUTH"] = "wrong"
        cli.run("ping", status=FAILED)


def check_needless_password(cli):
    for protocol in ("-2", "-3"):
        expect(cli.run(protocol, "-a", "needless", "--no-auth-warning", "ping") == "PONG\n", "it works all the same")
        expect(cli.error.startswith("AUTH failed: ERR AUTH") and cli.error.count("\n") == 1, cli.error)


def check_pipe(cli):
    cli.run("flushall")
    commands = b"".join(encode("SET", "key:%d" % i, "x" * (i % 100)) for i in range(30000))
    expect(cli.run("--pipe", input=commands) == "errors: 0, replies: 30000\n", "--pipe")
    expect(cli.run("dbsize") == "30000\n", "all of them arrived")
    expect(cli.run("--pipe", input=b"PING\r\n" + encode("NONSENSE"), status=FAILED) == "errors: 1, replies: 2\n", "an error")
    expect("ERR unknown command" in cli.error, cli.error)
    expect(cli.run("--pipe", input=b"") == "errors: 0, replies: 0\n", "nothing")
    # Programs on Windows begin a text with a byte order mark; cat puts one into the middle.
    mark = b"\xef\xbb\xbf"
    for start in (b"PING\r\n", encode("PING")):
        expect(cli.run("--pipe", input=mark + start) == "errors: 0, replies: 1\n", "a mark before a pipe")
    expect(cli.run(input=(mark + b"ECHO a\r\n") * 2) == "a\na\n", "marks before lines")
    whole, cut = encode("SET", "whole", "\r\n*1"), encode("SET", "cut", "x" * 40)
    for end in range(1, len(cut)):
        said = cli.run("--pipe", input=whole + cut[:end], status=FAILED)
        expect(said == "errors: 0, replies: 1\n" and "middle of a command" in cli.error, "%d: %s" % (end, cli.error))
    cli.run("--pipe", input=b"SET cut x", status=FAILED)
    expect(cli.run("del", "whole", "cut") == "1\n", "what is whole is done, the rest is not")


def check_scan(cli):
    keys = set(cli.run("--scan", "--count", 1000).split())
    expect(keys == {"key:%d" % i for i in range(30000)}, "--scan: %d" % len(keys))
    expect(set(cli.run("--scan", "--pattern", "key:2999?").split()) == {"key:%d" % i for i in range(29990, 30000)}, "pattern")
    expect(cli.run("--scan", "--type", "list") == "", "--type")
    big = cli.run("--bigkeys", "--count", 1000)
    expect("30000 keys" in big and "largest 99: " in big, big)
    expect("30000 keys" in cli.run("--memkeys", "--count", 1000), "--memkeys")


def check_figures(cli):
    lines = cli.run("--stat", "-r", 2, "-i", 0.01).splitlines()
    expect(len(lines) == 3 and lines[0].startswith("keys") and lines[1].split()[0] == "30000", "--stat: %r" % lines)
    expect(len(cli.run("--stat", "-r", 1).splitlines()) == 2, "one line")
    figures = json.loads(cli.run("--latency", "--samples", 20, "--json"))
    expect(figures["samples"] == 20 and 0 < figures["min_us"] <= figures["p50_us"] <= figures["max_us"], str(figures))
    drawn = cli.run("--latency", "--samples", 20, "--ascii", "get", "key:1")
    expect("20 samples" in drawn and "p99.9" in drawn and "####" in drawn, drawn)
    # Two samples are further apart than an interval, so there is more than one line; every sample is in one.
    history = cli.run("--latency-history", "-i", 0.001, "--samples", 5).splitlines()
    counts = [int(re.search(r"\((\d+) samples in", line)[1]) for line in history]
    expect(len(counts) > 1 and sum(counts) == 5, "--latency-history: %r" % history)
    expect("samples" in cli.run("--latency-history", "--samples", 1, "get", "a"), "of a command")
    cli.run("--latency", "nonsense", status=FAILED)
    expect("ERR unknown command" in cli.error, cli.error)


def check_redis_types(cli):
    """Against a server that has them: the largest key of each type."""
    cli.run("flushall")
    cli.run(input=COLLECTIONS.encode() + b"rpush short a\nset text 12345\n")
    expect(cli.run("--scan", "--type", "zset") == "zset\n", "--type")
    big = cli.run("--bigkeys")
    for found in ('list', 'largest 11: "list"', 'largest 5: "text"', "stream", "zset", "hash", "set"):
        expect(found in big, "%s in %s" % (found, big))


def check_login_again(cli):
    """A connection that was lost is logged in again as the last AUTH said, with its user or without."""
    cli.run("acl", "setuser", "bob", "on", ">pw1", "+@all")
    cli.run("config", "set", "requirepass", "pw2")
    admin = cli.at("-a", "pw2", "--no-auth-warning")
    process = subprocess.Popen(
        [cli.program, *cli.options], stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=cli.environment
    )
    with process:
        for login, user in ((b"auth bob pw1\n", b"bob\n"), (b"auth pw2\n", b"default\n")):
            process.stdin.write(login)
            process.stdin.flush()
            expect(process.stdout.readline() == b"OK\n", "%r" % login)
            admin.run("client", "kill", "type", "normal")
            process.stdin.write(b"acl whoami\n")
            process.stdin.flush()
            expect(process.stdout.readline() == user, "%r is forgotten" % login)
        process.stdin.close()
    admin.run("config", "set", "requirepass", "")


def digest(folder):
    """Every file's name, size, time and contents."""
    return {
        path.name: (path.stat().st_mtime_ns, hashlib.sha256(path.read_bytes()).hexdigest())
        for path in pathlib.Path(folder).iterdir()
    }


def check_direct(program, cli_program):
    folder = tempfile.mkdtemp(prefix="blitzdb-test-")
    cli = Cli(cli_program)
    cli.environment["TMPDIR"] = folder
    server = ServerProcess(program, "--dir", "DATA")
    with stopped_at_end(server):
        data = cli.at("--dir", server.data)
        Client(server).ask("SET", "key", "value")
        Client(server).ask("SET", "brief", "life", "PX", "3600000")
        data.run("get", "key", status=FAILED)
        expect("is open in another process" in data.error and "-p PORT" in data.error, data.error)
        server.signal(signal.SIGKILL)
        before = digest(server.data)
        cli.environment["REDISCLI_AUTH"] = "meant for servers"
        expect(data.run("get", "key") == "value\n" and data.error == "", "what a killed server left is there")
        expect(3500 < int(data.run("ttl", "brief")) <= 3600, "its time to live, too")
        refused = data.run("set", "key", "other")
        expect(refused.startswith("READONLY") and "--write" in refused, "read only: " + refused)
        script = b"multi\nset key other\nexec\nflushall\nsave\nget key\nselect 1\ndbsize\nconfig set save '1 1'\n"
        expect("value\nOK\n0\n" in data.run(input=script), "nothing changes: " + data.run(input=script))
        expect('largest 5: "key"' in data.run("--bigkeys") and set(data.run("--scan").split()) == {"key", "brief"}, "modes")
        expect(digest(server.data) == before, "no file has changed")
        expect(data.run("--write", "set", "key", "written") == "OK\n", "--write")
        expect(data.run("get", "key") == "written\n", "it is there at the next open")
        listener = data.start("subscribe", "channel")
        listener.stdout.readline()
        listener.send_signal(signal.SIGTERM)
        listener.communicate(timeout=TIMEOUT_S)
        for line in ("shutdown", "shutdown nosave"):
            for writes in ([], ["--write"]):
                said = data.run(*writes, input=b"get key\n" + line.encode() + b"\nget key\n")
                expect(said == "written\n" and "is closed" in data.error, "SHUTDOWN ends it: %r %s" % (said, data.error))
        data.run("shutdown")
        server.start()
        expect(Client(server).ask("GET", "key") == b"written", "and for a server")
    cli.run("--dir", os.path.join(folder, "absent"), "ping", status=FAILED)
    expect("cannot open" in cli.error, cli.error)
    cli.run("--dir", folder, "ping", status=FAILED)
    expect("no database" in cli.error, cli.error)
    expect(os.listdir(folder) == [], "the folder of the socket is gone: %r" % os.listdir(folder))
    cli.environment["TMPDIR"] = "/nonexistent"
    cli.run("--dir", folder, "ping", status=FAILED)
    expect("TMPDIR must name a writable" in cli.error, cli.error)
    os.rmdir(folder)


def check_direct_databases(program, cli_program):
    """--dir opens a directory with keys in a high database, and offers high databases in no other directory."""
    with stopped_at_end(ServerProcess(program, "--dir", "DATA", "--databases", "64")) as server:
        data = Cli(cli_program, "--dir", server.data)
        server.signal(signal.SIGTERM)
        expect("out of range" in data.run("--write", "select", 40), "a server could not open it afterwards")
        server.start()
        Cli(cli_program, "-p", str(server.port)).run("-n", 40, "set", "high", "value")
        server.signal(signal.SIGTERM)
        expect(data.run("-n", 40, "get", "high") == "value\n", data.error)
        for command in ("select 41", "move high 1000", "copy high copy db 1000", "swapdb 40 1000"):
            expect("out of range" in data.run("--write", "-n", 40, *command.split()), command + " is refused")
        data.run("--write", "-n", 1000, "set", "higher", "value", status=FAILED)
        expect(data.run("--write", "-n", 40, "set", "high", "new") == "OK\n", data.error)
        server.start()


def check_estimate_without_rights(cli):
    cli.run(input=b"flushall\nmset open 1 secret 2\nacl setuser limited on >word +@all ~open\n")
    limited = cli.at("--user", "limited", "-a", "word")
    expect("may not read 1 of the keys" in limited.run("--estimate-compression"), "one key is left out")
    cli.run("acl", "setuser", "limited", "-get")
    limited.run("--estimate-compression", status=FAILED)
    expect("may not read the values" in limited.error, limited.error)
    cli.run("acl", "deluser", "limited")


def check_messages(cli, server):
    """SUBSCRIBE and MONITOR go on until Ctrl-C."""
    for protocol in ("-2", "-3"):
        channel = "channel" + protocol  # The server may not have noticed yet that the previous listener has gone.
        listener = cli.at(protocol).start("subscribe", channel)
        said = [listener.stdout.readline() for _ in range(3)]
        expect(said == [b"subscribe\n", channel.encode() + b"\n", b"1\n"], "%r" % said)
        expect(Client(server).ask("PUBLISH", channel, "hello") == 1, "one hears it")
        said = [listener.stdout.readline() for _ in range(3)]
        expect(said == [b"message\n", channel.encode() + b"\n", b"hello\n"], "%r" % said)
        listener.send_signal(signal.SIGINT)
        listener.communicate(timeout=TIMEOUT_S)
        expect(listener.returncode == INTERRUPTED, "Ctrl-C: %d" % listener.returncode)
    monitor = cli.start("monitor")
    expect(monitor.stdout.readline() == b"OK\n", "MONITOR")
    Client(server).ask("GET", "watched")
    line = monitor.stdout.readline()
    while b"watched" not in line:
        expect(line != b"", "the command is shown")
        line = monitor.stdout.readline()
    monitor.send_signal(signal.SIGINT)
    monitor.communicate(timeout=TIMEOUT_S)


class Scripted:
    """A server that answers each piece it receives with the next answer, then closes."""

    def __init__(self, *answers):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.thread = threading.Thread(target=self.serve, args=(answers,), daemon=True)
        self.thread.start()

    def serve(self, answers):
        connection, _ = self.listener.accept()
        for answer in answers:
            connection.recv(65536)
            connection.sendall(answer)
        connection.close()
        self.listener.close()


def check_other_servers(cli_program):
    """Servers that know less, or say nonsense."""

    def ask(*answers, options=(), status=OK):
        cli = Cli(cli_program, "-p", str(Scripted(*answers).port), *options)
        return cli.run("ping", status=status), cli.error

    unknown = b"-ERR unknown command `HELLO`, with args beginning with: `3`\r\n"
    expect(ask(unknown, b"+PONG\r\n") == ("PONG\n", ""), "falls back to RESP2")
    expect(ask(unknown, b"+OK\r\n", b"+PONG\r\n", options=["-a", "x", "--no-auth-warning"])[0] == "PONG\n", "and to AUTH")
    expect("refuses RESP3" in ask(unknown, options=["-3"], status=FAILED)[1], "-3 insists")
    expect("does not speak" in ask(b"HTTP/1.1 400 Bad Request\r\n", status=FAILED)[1], "HTTP")
    expect("closed the connection" in ask(unknown, b"$10\r\nabc", status=FAILED)[1], "an end in the middle")
    expect("closed the connection" in ask(status=FAILED)[1], "an end at once")
    late = socket.create_server(("127.0.0.1", 0))
    cli = Cli(cli_program, "-p", str(late.getsockname()[1]), "--read-timeout", "0.1")
    cli.run("ping", status=FAILED)
    expect("--read-timeout" in cli.error, cli.error)
    late.close()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--cli", required=True)
    arguments = parser.parse_args()
    redis_cli = shutil.which("redis-cli")
    with stopped_at_end(ServerProcess(arguments.server, "--appendonly", "no", "--save", "")) as server:
        cli = Cli(arguments.cli, "-p", str(server.port))
        if redis_cli:
            check_alike(cli, Cli(redis_cli, "-p", str(server.port)), STRINGS)
        check_forms(cli)
        check_statuses(cli, server)
        check_pipe(cli)
        check_scan(cli)
        check_figures(cli)
        check_messages(cli, server)
        check_needless_password(cli)
        check_estimate_without_rights(cli)
    check_password(arguments.server, arguments.cli)
    check_direct(arguments.server, arguments.cli)
    check_direct_databases(arguments.server, arguments.cli)
    check_other_servers(arguments.cli)
    if redis_cli and shutil.which("redis-server"):
        with stopped_at_end(RedisProcess("--bind", "127.0.0.1", port=free_port())) as other:
            cli = Cli(arguments.cli, "-p", str(other.port))
            check_alike(cli, Cli(redis_cli, "-p", str(other.port)), STRINGS + COLLECTIONS)
            check_redis_types(cli)
            check_login_again(cli)


if __name__ == "__main__":
    main()
