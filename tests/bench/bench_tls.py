#!/usr/bin/python3
"""Compares TLS with Redis: server processor time for an operation and a connection, and memory for an idle connection.

    bench_tls.py --bin FOLDER --redis PROGRAM [--parts operations,connections,libraries]

The servers take turns; times are medians of the rounds. No session is resumed, and the client offers one group
for the key exchange, so that both servers do the same work. The part "libraries" is OpenSSL beside GnuTLS. Needs
two processors, redis-benchmark and openssl.
"""

import argparse
import contextlib
import itertools
import json
import os
import socket
import statistics
import subprocess
import sys
from pathlib import Path

os.environ["OPENSSL_CONF"] = str(Path(__file__).with_name("x25519.cnf"))  # before OpenSSL is loaded
sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).parent.parent / "integration/support"))
from certificates import CURVE, RSA, Certificates  # noqa: E402
from server_process import free_port  # noqa: E402

ROUNDS = 7
CONNECTIONS = 50  # of a round


class Server:
    def __init__(self, program, certificates, identities):
        """Clients present the identities in rotation. Without identities, the server asks for no client certificate."""
        auth_clients = "yes" if identities else "no"
        self.port = free_port()
        self.contexts = itertools.cycle([certificates.context(identity) for identity in identities or [None]])
        self.idle = []
        self.process = subprocess.Popen(
            ["taskset", "-c", "0", program, "--port", "0", "--bind", "127.0.0.1", "--save", "",
             *certificates.server_arguments(self.port, auth_clients)], stdout=subprocess.PIPE)
        if not any(b"Ready to accept" in line for line in self.process.stdout):
            sys.exit(f"{program} did not start")

    def close(self):
        self.process.kill()
        self.process.wait()
        for connection in self.idle:
            connection.close()

    def cpu_us(self):
        threads = Path(f"/proc/{self.process.pid}/task").glob("*/schedstat")
        return sum(int(thread.read_text().split()[0]) for thread in threads) / 1000

    def resident_kib(self):
        return int(Path(f"/proc/{self.process.pid}/smaps_rollup").read_text().split("Anonymous:")[1].split()[0])

    def connect(self):
        plain = socket.create_connection(("127.0.0.1", self.port))
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        connection = next(self.contexts).wrap_socket(plain, server_hostname="localhost")
        connection.sendall(b"PING\r\n")
        if connection.recv(7) != b"+PONG\r\n":
            sys.exit("PING was not answered")
        return connection


@contextlib.contextmanager
def running(options, *how):
    with contextlib.ExitStack() as stack:
        programs = (options.bin / "blitzdb-server", options.redis)
        yield [stack.enter_context(contextlib.closing(Server(program, *how))) for program in programs]


def load(server, program, *words):
    return subprocess.run(["taskset", "-c", "1", program, "--tls", "--insecure", "-p", str(server.port), "-d", "64",
                           "-r", "100000", *map(str, words)], check=True, capture_output=True).stdout


def operation_us(server, benchmark, command, pipeline):
    """Returns the processor time of an operation under the load of bench_server.py."""
    printed = load(server, benchmark, "-P", pipeline, "--ratio", "1:0" if command == "SET" else "0:1", "--warm-up", 0.1,
                   "--duration", 0.5, "--server-pid", server.process.pid, "--json", "--quiet")
    return json.loads(printed)["server_cpu_us_per_operation"]


def waiting_operation_us(server, command, pipeline):
    """Uses redis-benchmark, which is slower than the server, so the server sleeps between requests. The figure includes
    50 handshakes.
    """
    count, before = 50000 if pipeline == 1 else 400000, server.cpu_us()
    load(server, "redis-benchmark", "-P", pipeline, "-t", command, "-n", count)
    return (server.cpu_us() - before) / count


def connections_a_second(server):
    before = server.cpu_us()
    for _ in range(CONNECTIONS):
        server.connect().close()
    return CONNECTIONS * 1e6 / (server.cpu_us() - before)


def idle_kib(server):
    before = server.resident_kib()
    server.idle += [server.connect() for _ in range(CONNECTIONS)]
    return (server.resident_kib() - before) / CONNECTIONS


def compare(title, goal, servers, measure, *how):
    rounds = [[measure(server, *how) for server in servers] for _ in range(ROUNDS)]
    own, other = map(statistics.median, zip(*rounds))
    print(f"| {title} | {own:.2f} | {other:.2f} | {own / other:.2f} | {goal} |", flush=True)


def operations(options):
    with Certificates() as certificates, running(options, certificates, []) as servers:
        for pipeline, goal in ((1, "<= 0.85"), (16, "<= 0.6")):
            for command in ("SET", "GET"):
                title = f"µs a {command}, pipeline {pipeline}"
                compare(title, goal, servers, operation_us, options.bin / "blitzdb-benchmark", command, pipeline)
                compare(title + ", redis-benchmark", goal, servers, waiting_operation_us, command, pipeline)


def connections(options):
    for name, kind in (("P-256", CURVE), ("RSA 2048", RSA)):
        with Certificates(kind) as certificates:
            distinct = [certificates.renew("client", "client-%d" % i) for i in range(ROUNDS * CONNECTIONS)]
            for identities, whose in (([], ""), (distinct[:1], ", one client certificate"), (distinct, ", one for each client")):
                with running(options, certificates, identities) as servers:
                    compare(f"connections a processor second, {name}{whose}", ">= 1", servers, connections_a_second)
                    compare(f"KiB an idle connection, {name}{whose}", "<= 0.5", servers, idle_kib)


def handshakes(options, threads, files):
    """Returns the three figures of OpenSSL, then those of GnuTLS."""
    command = [options.bin / "bench_handshakes", str(threads), *files]
    rounds = [map(float, subprocess.check_output(command).split()) for _ in range(ROUNDS)]
    return [statistics.median(figures) for figures in zip(*rounds)]


def libraries(options):
    print("\n| us a handshake with 1 and 2 threads; us a record; kB when idle | OpenSSL | GnuTLS |\n|---|---|---|")
    for name, kind in (("P-256", CURVE), ("RSA 2048", RSA)):
        with Certificates(kind) as certificates:
            for more, whose in (((), ""), ((certificates.ca, *certificates.client), ", client certificate")):
                one, two = (handshakes(options, threads, certificates.server + more) for threads in (1, 2))
                cells = [f"{one[at]:.0f}, {two[at]:.0f}; {one[at + 1]:.2f}; {one[at + 2] / 1000:.0f}" for at in (0, 3)]
                print(f"| {name}{whose} | {cells[0]} | {cells[1]} |", flush=True)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--bin", required=True, type=Path)
    parser.add_argument("--redis", required=True)
    parser.add_argument("--parts", default="operations,connections,libraries")
    options = parser.parse_args()
    print("| | BlitzDB | Redis | ratio | goal |\n|---|---|---|---|---|")
    for part in options.parts.split(","):
        {"operations": operations, "connections": connections, "libraries": libraries}[part](options)


if __name__ == "__main__":
    main()
