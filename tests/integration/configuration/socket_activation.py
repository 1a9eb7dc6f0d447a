"""Tests that the server adopts the sockets of a service manager, and that a restart then refuses no connection.

    tests/integration/run.py configuration/socket_activation.py --server build/dev/bin/blitzdb-server [--group 1] [--tls 1]
"""

import argparse
import contextlib
import os
import socket
import subprocess
import tempfile

from activation import ActivatedMember, hold, launcher, listen
from certificates import Certificates
from group_process import LINK_OFFSET, Group, until
from server_process import TIMEOUT_S, free_port
from wire import Client, encode, expect, receive, receive_rest

OK = b"+OK\r\n"
EXIT_CONFIG, EXIT_BIND = 1, 2


def listen_at_path(path, mode):
    listener = hold(socket.socket(socket.AF_UNIX))
    listener.bind(path)
    os.chmod(path, mode)
    listener.listen()
    return listener


def connect(address):
    connection = socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET)
    connection.settimeout(TIMEOUT_S)
    connection.connect(address)
    return connection


def send(address, *words):
    """Sends a command on a new connection, and does not wait for the reply."""
    connection = connect(address)
    connection.sendall(encode(*words))
    return connection


def expect_reply(connection, wanted):
    with connection:
        got = receive(connection, len(wanted))
        expect(got == wanted, f"got {got!r} instead of {wanted!r}")


@contextlib.contextmanager
def started(program, sockets, *arguments, pid="$$"):
    command = [*launcher(sockets, pid), program, *map(str, arguments)]
    with subprocess.Popen(command, pass_fds=[each.fileno() for each in sockets], stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True) as process:  # fmt: skip
        try:
            yield process
        finally:
            process.kill()


def await_ready(process):
    said = ""
    for line in process.stdout:
        said += line
        if "Ready to accept connections" in line:
            return
    raise AssertionError("the server did not start:\n" + said)


def stop(process):
    process.terminate()
    expect(process.wait(TIMEOUT_S) == 0, "the server stops cleanly")


def sockets_outlive_the_server(program, folder):
    path = os.path.join(folder, "socket")
    os.symlink(folder, os.path.join(folder, "alias"))
    port = free_port()
    sockets = [listen_at_path(path, 0o660), listen(port)]
    settings = ["--port", port, "--bind", "127.0.0.2 127.0.0.1"]
    settings += ["--unixsocket", os.path.join(folder, "alias", "socket"), "--unixsocketperm", 770]
    for _ in range(2):
        queued = [send(address, "SET", "key", 1) for address in (path, ("127.0.0.1", port))]
        with started(program, sockets, *settings) as process:
            await_ready(process)
            for connection in [*queued, send(("127.0.0.2", port), "SET", "key", 1)]:  # The server binds the last one.
                expect_reply(connection, OK)
            stop(process)


def unfit_sockets_prevent_the_start(program, folder):
    port, path = free_port(), os.path.join(folder, "open")

    def expect_refusal(held, advice, *settings, status=EXIT_CONFIG, pid="$$"):
        with held, started(program, [held], "--port", port, *settings, pid=pid) as process:
            said = process.communicate(timeout=TIMEOUT_S)[0]
            expect(process.returncode == status and advice in said, f"status {process.returncode} after:\n{said}")

    expect_refusal(listen(free_port()), "matches no setting")
    expect_refusal(listen(port, "127.0.0.2"), f"127.0.0.2:{port} matches no setting")
    expect_refusal(listen(port), "matches no setting", "--bind", "*")
    expect_refusal(listen_at_path(os.path.join(folder, "other"), 0o600), "matches no setting")
    expect_refusal(listen_at_path(path, 0o666), "SocketMode=", "--unixsocket", path, "--unixsocketperm", 770)
    expect_refusal(hold(socket.socket()), "Accept=no")
    expect_refusal(hold(socket.socket(type=socket.SOCK_DGRAM)), "not a listening stream socket")
    expect_refusal(listen(port), "cannot listen", status=EXIT_BIND, pid="1")  # The sockets are for another process.
    if socket.has_dualstack_ipv6():
        both = socket.create_server(("::", port), family=socket.AF_INET6, dualstack_ipv6=True)
        expect_refusal(hold(both), "BindIPv6Only=", "--bind", "::*")


def the_tls_port_still_needs_tls(program):
    port = free_port()
    sockets = [listen(port)]
    with Certificates() as certificates:
        plain = send(("127.0.0.1", port), "PING")
        with started(program, sockets, "--port", 0, *certificates.server_arguments(port, "no")) as process:
            await_ready(process)
            expect(b"PONG" not in receive_rest(plain), "a client without TLS is not served")
            secure = certificates.context().wrap_socket(connect(("127.0.0.1", port)), server_hostname="localhost")
            expect(Client(None, connection=secure).ask("PING") == b"PONG", "a client with TLS is served")
            stop(process)


def is_refused(port):
    with socket.socket() as connection:
        return connection.connect_ex(("127.0.0.1", port)) != 0


def a_rolling_restart_serves_queued_clients(group):
    for member in [*group.followers(), group.leader()]:
        member.end()
        expect(is_refused(member.port + LINK_OFFSET), "the other members do not wait for a stopped member")
        expect(is_refused(member.sentinel_port), "Sentinel clients do not wait for a stopped member")
        queued = send((member.host, member.port), "SET", "key", 1)
        member.start()
        expect_reply(queued, OK)
        group.settle()


def a_stopping_member_accepts_only_sentinel_clients(group):
    member, leader = group.followers()[0], group.leader()
    member.end()
    member.held.append(listen(member.sentinel_port))
    member.start()
    group.settle()
    admin, consumer = member.client(), send((member.host, member.port), "BRPOP", "jobs", 0)
    until(lambda: leader.info("clients")["total_blocking_keys"] == "1", "the consumer is blocked")
    member.process.terminate()
    until(lambda: leader.info("clients")["total_blocking_keys"] == "0", "the drain has begun")
    queued = send((member.host, member.port), "INFO", "server")
    expect_reply(send((member.host, member.sentinel_port), "PING"), b"+PONG\r\n")
    for connection in (consumer, admin.connection):
        receive_rest(connection)
    expect(member.wait() == 0, "the member stops cleanly")
    member.start()
    queued.shutdown(socket.SHUT_WR)
    expect(b"process_id:%d\r\n" % member.process.pid in receive_rest(queued), "the next process serves the client")


def a_queued_sentinel_client_is_closed_by_a_former_leader(group):
    """Such a client does not understand MOVED, but asks Sentinel again when its connection is closed."""
    former = group.leader()
    former.end()
    queued = send((former.host, former.port), "SET", "key", 1)
    group.leader()
    former.start()
    got = queued.recv(100)
    expect(got == b"", f"the client got {got!r}")


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("--group", type=int, default=1)
    parser.add_argument("--tls", type=int, default=1)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="blitzdb-test-") as folder:
        sockets_outlive_the_server(options.server, folder)
        unfit_sockets_prevent_the_start(options.server, folder)
    if options.tls:
        the_tls_port_still_needs_tls(options.server)
    if not options.group:
        return
    # The drain lasts for half an election timeout, and must outlast two connections even on a busy machine.
    with Group(options.server, "--threads", 2, "--group-forward", "yes", election_ms=6000, member=ActivatedMember) as group:
        a_rolling_restart_serves_queued_clients(group)
        a_stopping_member_accepts_only_sentinel_clients(group)
    with Group(options.server, "--threads", 2, member=ActivatedMember) as group:
        a_queued_sentinel_client_is_closed_by_a_former_leader(group)


if __name__ == "__main__":
    main()
