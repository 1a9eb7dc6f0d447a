#!/usr/bin/python3
"""Tests the tools over TLS: they work, they verify certificates, and each error message names its remedy.

    tools_tls.py --server build/dev/bin/blitzdb-server --without-tls PROGRAM

The tools are taken from the directory of the server. PROGRAM is blitzdb-benchmark built without TLS.
"""

import argparse
import contextlib
import json
import os
import socket
import subprocess
from pathlib import Path

from certificates import Certificates
from redis_process import RedisProcess, need_redis
from server_process import TIMEOUT_S, ServerProcess, free_port, stopped_at_end
from wire import expect

ALL = (("cli", "-e", "PING"), ("top", "--once"), ("benchmark", "-c", 2, "-n", 10, "-q"))
LARGE = bytes(range(256)) * 32768  # more than a socket takes at once


def run(program, *words, status=0, given=b"", variables=()):
    """Runs a tool without a terminal. Returns its output, or its error message if `status` is not 0."""
    environment = {name: value for name, value in os.environ.items() if not name.endswith("_AUTH")}
    done = subprocess.run([program, *map(str, words)], input=given, capture_output=True, timeout=TIMEOUT_S,
                          env={**environment, **dict(variables)}, start_new_session=True)
    expect(done.returncode == status, "%s %r ended with %d: %r" % (program, words, done.returncode, done.stderr))
    return done.stderr.decode() if status else done.stdout


def cli(*words, **keywords):
    return run("blitzdb-cli", *words, **keywords)


def refused(advice, *options, tools=ALL[:1]):
    for name, *words in tools:
        said = run("blitzdb-" + name, *options, *words, status=1)
        expect(advice in said, "%s %r names %r: %s" % (name, options, advice, said))


def identity(pair, prefix="--"):
    return [prefix + "cert", pair[0], prefix + "key", pair[1]]


class End:
    """A server that requires client certificates, and has its own authority."""

    def __init__(self, stack, start):
        self.files = stack.enter_context(Certificates())
        self.port = free_port()
        self.server = stack.enter_context(stopped_at_end(start(*self.files.server_arguments(self.port))))
        self.url = "rediss://127.0.0.1:%d" % self.port
        self.anonymous = ["-p", self.port, "--cacert", self.files.ca]
        self.distrustful = ["-u", self.url, *identity(self.files.client)]
        self.options = self.anonymous + identity(self.files.client)

    def configure(self, *words):
        cli("-s", self.server.socket, "-e", "CONFIG", "SET", *words)


def check_cli(end):
    cli(*end.options, "-x", "SET", "large", given=LARGE)
    expect(cli(*end.options, "GET", "large") == LARGE + b"\n", "a value of many records")
    expect(b"large" in cli(*end.options, "--bigkeys") and cli(*end.options, "--scan") == b"large\n", "the keys")
    expect(cli(*end.options, given=b"DEL large\nPING\n") == b"1\nPONG\n", "commands on standard input")
    expect(b"errors: 0, replies: 20000" in cli(*end.options, "--pipe", given=b"INCR n\r\n" * 20000), "--pipe")
    expect("middle" in cli(*end.options, "--pipe", given=b"INCR n\r\n*2\r\n", status=1), "an unfinished command")
    expect(cli(*end.options, "GET", "n") == b"20001\n", "what came before it was done")


def check_top_and_benchmark(end):
    lines = run("blitzdb-top", *end.options, "--json", "-n", 2, "-d", 0.1).splitlines()
    expect(len([json.loads(line) for line in lines]) == 2, "two looks")
    for load in (("-n", 500, "--idle", 2), ("-n", 32, "-d", "500kb")):
        run("blitzdb-benchmark", *end.options, *load, "-c", 2, "-t", 2, "-P", 16, "-r", 4, "--fill", "--verify", "--db", 1)
    cli(*end.options, "-n", 1, "FLUSHDB")


def check_transfer(source, target):
    cli("restore", *source.options, given=cli("dump", *target.options))
    cli(*source.options, given=b"INCR n\nACL SETUSER mover on >word ~* +@all\n")
    origin = ["import", "--from", source.url, "--replace", "--no-state", *target.options]
    expect("--from-cacert" in cli(*origin, status=1), "the target's authority is not the source's")
    origin += ["--from-cacert", source.files.ca]
    expect("--from-cert" in cli(*origin, status=1), "nor is its certificate")
    origin += identity(source.files.client, "--from-")
    cli(*origin, "--from-user", "mover", variables={"BLITZDBCLI_FROM_AUTH": "word"})
    expect(b"20002" in cli("export", *target.options), "there and back")


def check_users(end):
    cli(*end.options, given=b"ACL SETUSER anna on >word ~* +@all\nACL SETUSER guest on nopass +@all\n")
    for name, *words in ALL:
        run("blitzdb-" + name, *end.options, "--user", "anna", "-a", "word", *words)
    refused("check the user", *end.options, "--user", "anna", "-a", "wrong", tools=ALL)
    refused("check the user", *end.options, "--user", "anna")
    expect(cli(*end.options, "--user", "guest", "ACL", "WHOAMI") == b"guest\n", "a user without a password")


def check_trust(end, strange):
    refused("signed it with --cacert", *end.distrustful, "--cacert", strange.ca, tools=ALL)
    cli(*end.distrustful, "--insecure", "PING")
    refused("signed it with --cacert", *end.distrustful)
    cli(*end.distrustful, "--cacertdir", end.files.folder, "-h", "localhost", "PING")
    refused("with --sni", *end.options, "--sni", "other.test")
    refused("--sni needs", *end.options, "--sni", "")
    end.configure("tls-cert-file", end.files.issue("server", hosts="DNS:other.test")[0])
    refused("with --sni", *end.options)
    cli(*end.options, "--sni", "other.test", "PING")


def check_old_server(end):
    end.configure("tls-protocols", "TLSv1.2")
    refused("give one with --cert", *end.anonymous)
    end.configure("tls-cert-file", end.files.issue("server", days=-1)[0])
    refused("expired; renew", *end.options)


def check_refusals(end, strange):
    refused("give one with --cert", *end.anonymous, tools=ALL)
    refused("that the server trusts", *end.anonymous, *identity(strange.client))
    refused("--tls", "-p", end.port, tools=ALL)


def check_plain_ports(program):
    with stopped_at_end(ServerProcess(program)) as plain:
        refused("is this its tls-port?", "-p", plain.port, "--insecure")
    with socket.create_server(("127.0.0.1", 0)) as silent:
        refused("within --connect-timeout", "-p", silent.getsockname()[1], "--insecure", "--connect-timeout", 0.05)


def check_files(end):
    both = Path(end.files.folder, "both")
    for option in ("--cacert", "--cacertdir", "--cert", "--key"):
        refused("%s: No such file" % both, *end.options, option, both)
    both.write_text("".join(Path(path).read_text() for path in end.files.client))
    cli(*end.anonymous, "--cert", both, "PING")
    refused("and its private key", *end.anonymous, "--cert", end.files.client[0])
    refused("--key needs --cert", *end.anonymous, "--key", both)
    refused("do not match", *end.options, "--key", end.files.ca_key)
    refused("pass phrase", *end.anonymous, *identity(end.files.issue("locked", password="word")))


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--without-tls", required=True)
    arguments = parser.parse_args()
    need_redis("redis-server")
    os.environ["PATH"] = os.path.dirname(arguments.server) + os.pathsep + os.environ["PATH"]
    check_plain_ports(arguments.server)
    with contextlib.ExitStack() as stack:
        ours = End(stack, lambda *words: ServerProcess(arguments.server, *words))
        redis = End(stack, lambda *words: RedisProcess("--bind", "127.0.0.1", *words))
        expect("built without TLS" in run(arguments.without_tls, "-u", ours.url, status=2), "a build without TLS")
        check_cli(ours)
        check_top_and_benchmark(ours)
        check_transfer(redis, ours)
        check_users(redis)
        check_files(ours)
        check_refusals(ours, redis.files)
        check_refusals(redis, ours.files)
        check_trust(ours, redis.files)
        check_old_server(redis)


if __name__ == "__main__":
    main()
