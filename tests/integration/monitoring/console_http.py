#!/usr/bin/python3
"""Tests the console's HTTP requests without a browser: console_http.py requests|remote --server PROGRAM"""

import argparse
import contextlib
import http.client
import os
import resource
import select
import socket
import subprocess
import sys
import time
from pathlib import Path

from monitoring import SKIPPED
from server_process import TIMEOUT_S, ServerProcess, free_port, stopped_at_end
from wire import Client, Failure, encode, expect

PAGE = Path(__file__).resolve().parents[3] / "server/admin/console/page"
BODY_MAX = 32 * 1024
CONNECTIONS_MAX = 40
SESSIONS_MAX = 64
REMOTE_ADDRESS = "192.0.2.1"


def until(fact, what):
    deadline = time.monotonic() + TIMEOUT_S
    while not fact():
        expect(time.monotonic() < deadline, what)


class Port:
    """A client of the HTTP port that sends requests as the page does, from the address `source`."""

    def __init__(self, source="127.0.0.1"):
        self.number = free_port()
        self.source = source
        self.host = "127.0.0.1:%d" % self.number
        self.options = ("--http-port", str(self.number), "--http-console", "yes")

    def request(self, method, path, body=b"", **changes):
        """Returns the status, the body and the headers. A header that is changed to None is left out."""
        headers = {"Host": self.host, "Origin": "http://" + self.host, "Content_Length": len(body), **changes}
        connection = http.client.HTTPConnection("127.0.0.1", self.number, TIMEOUT_S, (self.source, 0))
        with contextlib.closing(connection):
            connection.putrequest(method, path, skip_host=True)
            for name, value in headers.items():
                if value is not None:
                    connection.putheader(name.replace("_", "-"), value)
            connection.endheaders(body)
            answer = connection.getresponse()
            return answer.status, answer.read(), answer.headers

    def open(self, **changes):
        return self.request("POST", "/session/open", **changes)


class Session:
    def __init__(self, port):
        self.port = port
        status, self.token, _ = port.open()
        expect(status == 200, "a session opens: %r" % self.token)

    def post(self, body=b"", action="exchange", **changes):
        return self.port.request("POST", "/session/" + action, body, **{"Console_Token": self.token, **changes})[:2]

    def ask(self, *words, holds):
        """Sends a command, if there are words, and reads until the reply holds these bytes."""
        unsent, received = bytearray(encode(*words) if words else b""), bytearray()

        def step():
            status, piece = self.post(bytes(unsent[:BODY_MAX]))
            expect(status == 200 and len(piece) <= BODY_MAX, "%d behind %r" % (status, received[:200]))
            del unsent[:BODY_MAX]
            received.extend(piece)
            return holds in received

        until(step, "%r is answered with %r" % (words[:2], holds[:50]))

    def expect_end(self):
        until(lambda: self.post()[0] == 410, "the session ends")


def case_files(port, _):
    for path in set(PAGE.iterdir()) - {PAGE / "jsconfig.json"}:
        expect(port.request("GET", "/" + path.name)[:2] == (200, path.read_bytes()), path.name + " is embedded")
    headers = port.request("GET", "/")[2]
    policy = headers["Content-Security-Policy"]
    expect("default-src 'none'" in policy and "frame-ancestors 'none'" in policy and "unsafe" not in policy, policy)
    expect(headers["Content-Type"].startswith("text/html") and headers["X-Frame-Options"] == "DENY", str(headers))
    for path in ("/jsconfig.json", "/../index.html", "/session/open"):
        expect(port.request("GET", path)[0] == 404, path)
    expect(port.request("OPTIONS", "/session/exchange")[0] == 405, "no site is given leave")


def case_cookies(port, _):
    """A browser sends the cookies that programs on other ports of the same host have set."""
    for count, size in ((1, 3500), (180, 400), (50, 4000)):
        cookies = "; ".join("name%d=%s" % (i, "x" * size) for i in range(count))
        for path in ("/", "/leaderz"):
            expect(port.request("GET", path, Cookie=cookies)[0] == 200, "%s with %d bytes of cookies" % (path, len(cookies)))
        session = Session(port)
        expect(session.post(encode("ECHO", "e" * 30000), Cookie=cookies)[0] == 200, "a command with cookies")
        session.ask("PING", holds=b"+PONG")
        session.post(action="close")


def case_health_with_slow_clients(port, client):
    """Health checks are answered while other connections are idle or stuck in the middle of a request."""
    descriptors = "/proc/%s/fd" % client.info("server")["process_id"]
    before = len(os.listdir(descriptors))
    upload = "POST /session/exchange HTTP/1.1\r\nHost: {0}\r\nOrigin: http://{0}\r\nContent-Length: 9\r\n\r\nx".format(port.host)
    for beginning in ("GET /metrics HTTP/1.1\r\nHost:", upload, ""):
        with contextlib.ExitStack() as stack:
            for _ in range(320):
                newest = stack.enter_context(socket.create_connection(("127.0.0.1", port.number), TIMEOUT_S))
                newest.sendall(beginning.encode())
            for path in ("/healthz", "/readyz", "/leaderz", "/metrics"):
                expect(port.request("GET", path)[0] == 200, path)
            if beginning:  # the kernel hands silent connections over in any order
                expect(not select.select([newest], [], [], 0)[0], "the checks did not wait for a connection to time out")
            expect(len(os.listdir(descriptors)) <= before + CONNECTIONS_MAX, "the descriptors are bounded")
    until(lambda: len(os.listdir(descriptors)) <= before, "the descriptors are released")


def case_health_at_descriptor_limit(program):
    """Clients cannot take the descriptors that the HTTP port needs."""
    port = Port()
    limit = lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (256, 256))
    with stopped_at_end(ServerProcess(program, *port.options, "--threads", "2", preexec_fn=limit)) as server:
        with contextlib.ExitStack() as stack:
            client = Client(server)
            sessions = [Session(port) for _ in range(SESSIONS_MAX)]
            for _ in range(int(client.ask("CONFIG", "GET", "maxclients")[1]) - len(sessions) - 1):
                stack.callback(Client(server).close)
            for _ in range(100):
                stack.enter_context(socket.create_connection(("127.0.0.1", port.number), TIMEOUT_S)).sendall(b"GET")
            expect(port.request("GET", "/leaderz")[0] == 200, "the health check")
            expect(len(os.listdir("/proc/%d/fd" % server.process.pid)) < 256, "descriptors are left")


def case_other_sites(port, client):
    before = client.info("stats")["total_connections_received"]
    for origin in (None, "", "null", "http://example.org", "http://127.0.0.1", "http://%s0" % port.host):
        expect(port.open(Origin=origin)[0] == 403, "origin %r" % origin)
    for host in (None, "", "example.org", "localhost.example.org", "127.0.0.1:1.example.org", "[::1", "[x]", "1" * 99):
        expect(port.open(Host=host, Origin="http://%s" % host)[0] in (400, 403), "host %r" % host)
    expect(port.open(X_Forwarded_For="127.0.0.3")[0] == 403, "through a proxy")
    expect(client.info("stats")["total_connections_received"] == before, "none of them has connected")
    for host, status in (("localhost", 200), ("localhost:1", 200), ("[::1]:80", 200), ("example.org", 403)):
        expect(port.request("GET", "/", Host=host)[0] == status, "the page at " + host)
        expect(port.request("GET", "/metrics", Host=host)[0] == 200, "metrics by any name")


def case_refused_requests_run_nothing(port, client):
    session, command = Session(port), encode("SET", "forged", 1)
    for token, status in ((None, 400), ("0" * 64, 410), (session.token[:-1], 410), (session.token + b"0", 410)):
        expect(session.post(command, Console_Token=token)[0] == status, "token %r" % token)
    with contextlib.suppress(ConnectionError):  # the body is not even read
        expect(session.post(command, Origin="http://example.org")[0] == 403, "the token alone is not enough")
    expect(session.post(command, "other")[0] == 400, "another path")
    expect(session.post(Content_Length=BODY_MAX + 1)[0] == 400, "a long body")
    expect(session.post(Content_Length=None, Transfer_Encoding="chunked")[0] == 400, "a body without length")
    session.ask("PING", holds=b"+PONG")
    expect(client.ask("EXISTS", "forged") == 0, "nothing has run")


def case_ordinary_client(port, client):
    session, value = Session(port), bytes(range(256)) * 300
    session.ask("CLIENT", "INFO", holds=b" addr=127.0.0.2:")
    session.ask("ECHO", value, holds=value)
    expect(client.ask("CLIENT", "KILL", "LADDR", port.host) >= 1, "it is known by the HTTP port")
    session.expect_end()


def case_waiting(port, client):
    blocked, listening = Session(port), Session(port)
    expect(blocked.post(encode("BLPOP", "jobs", 0)) == (200, b""), "the request does not wait")
    listening.ask("SUBSCRIBE", "news", holds=b":1\r\n")
    until(lambda: client.info("clients")["blocked_clients"] == "1", "the session does")
    expect(port.request("GET", "/metrics")[0] == 200, "metrics meanwhile")
    client.ask("PUBLISH", "news", "extra")
    listening.ask(holds=b"extra")
    blocked.post(action="close")
    until(lambda: client.info("clients")["blocked_clients"] == "0", "closing ends the wait")
    blocked.expect_end()


def case_many_sessions(port, client):
    for _ in range(2):  # Sessions that have ended free their slots.
        client.ask("CLIENT", "KILL", "LADDR", port.host)
        for _ in range(SESSIONS_MAX):
            until(lambda: port.open()[0] == 200, "a place is free")
        expect(port.open()[0] == 503 and port.request("GET", "/metrics")[0] == 200, "one too many")


def case_rights(port, client):
    client.ask("ACL", "SETUSER", "reader", "on", ">secret", "~open:*", "+@read")
    client.ask("CONFIG", "SET", "requirepass", "other")
    session = Session(port)
    session.ask("GET", "open:1", holds=b"-NOAUTH")
    session.ask("AUTH", "reader", "wrong", holds=b"-WRONGPASS")
    session.ask("AUTH", "reader", "secret", holds=b"+OK")
    session.ask("GET", "open:1", holds=b"$-1")
    session.ask("GET", "closed", holds=b"-NOPERM")
    session.ask("SET", "open:1", 1, holds=b"-NOPERM")
    client.ask("ACL", "DELUSER", "reader")
    session.expect_end()
    client.ask("CONFIG", "SET", "requirepass", "")


def case_off_by_default(program):
    port = Port()
    with stopped_at_end(ServerProcess(program, "--http-port", str(port.number))) as server:
        expect(isinstance(Client(server).ask("CONFIG", "SET", "http-console", "yes"), Failure), "no client turns it on")
        expect(port.request("GET", "/")[0] == 404 and port.open()[0] == 405, "a port for metrics has no console")


def case_remote(program):
    """Runs in a separate network namespace, which has an address that is not loopback."""
    port = Port(source=REMOTE_ADDRESS)
    with stopped_at_end(ServerProcess(program, *port.options, "--enable-debug-command", "local")) as server:
        Session(port).ask("PING", holds=b"-DENIED")
        Client(server).ask("CONFIG", "SET", "protected-mode", "no")
        Session(port).ask("DEBUG", "HELP", holds=b"not allowed")


def run_in_own_network(program):
    prepare = 'ip link set lo up && ip address add %s dev lo && exec "$@"' % REMOTE_ADDRESS
    inside = ["unshare", "--map-root-user", "--net", "sh", "-c", prepare, "sh"]
    if subprocess.call([*inside, "true"]) != 0:
        return SKIPPED
    return subprocess.call([*inside, sys.executable, __file__, "inside", "--server", program])


def run_requests(program):
    case_off_by_default(program)
    case_health_at_descriptor_limit(program)
    port = Port(source="127.0.0.2")
    with stopped_at_end(ServerProcess(program, *port.options, "--threads", "2")) as server:
        client = Client(server)
        for case in (case_files, case_health_with_slow_clients, case_other_sites, case_refused_requests_run_nothing,
                     case_ordinary_client, case_cookies, case_waiting, case_rights, case_many_sessions):
            case(port, client)


def main():
    runs = {"requests": run_requests, "remote": run_in_own_network, "inside": case_remote}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("run", choices=runs)
    parser.add_argument("--server", required=True)
    options = parser.parse_args()
    return runs[options.run](options.server)


if __name__ == "__main__":
    sys.exit(main())
