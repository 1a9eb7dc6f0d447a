#!/usr/bin/python3
"""Overlaps an import with a signal, another import or a change of its target.

    transfer_overlaps.py --server build/dev/bin/blitzdb-server CASE...
"""

import argparse
import concurrent.futures
import contextlib
import itertools
import os
import select
import signal
import socket
import subprocess

from group_process import until
from server_process import TIMEOUT_S
from transfer_data import same
from transfer_target import Scene, ask, lines
from wire import connect


def read_message(reader):
    """Returns the bytes of one request or reply, or no bytes at the end of the connection."""
    line = reader.readline()
    if line.startswith((b"*", b"%")):
        count = int(line[1:]) * (2 if line.startswith(b"%") else 1)
        return line + b"".join(read_message(reader) for _ in range(count))
    return line + reader.read(int(line[1:]) + 2) if line.startswith((b"$", b"=")) and int(line[1:]) >= 0 else line


def run_through_proxy(scene, server, words, on_request):
    """Runs the tool, whose requests to the socket `proxy` go to the server one at a time. Returns its exit status.

    `on_request` is called first with the tool's process and the request, and may return a reply of its own.
    """
    def serve(near):
        with near, near.makefile("rb") as requests, connect(server) as far, far.makefile("rb") as replies:
            with contextlib.suppress(ConnectionError):
                while request := read_message(requests):
                    reply = on_request(tool, request)
                    if reply is None:
                        far.sendall(request)
                    near.sendall(reply or read_message(replies))

    def accept_until_exit():
        if select.select([listener], [], [], 0)[0]:
            connections.append(pool.submit(serve, listener.accept()[0]))
        return tool.poll() is not None

    connections = []
    with contextlib.ExitStack() as stack:
        listener = stack.enter_context(socket.create_server(str(scene.folder / "proxy"), family=socket.AF_UNIX))
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor())
        tool = stack.enter_context(subprocess.Popen(scene.command(*words), cwd=scene.folder))
        stack.callback(tool.kill)
        until(accept_until_exit, "the tool exits", pause_max_s=0.005)
    for connection in connections:
        connection.result()
    os.remove(scene.folder / "proxy")
    return tool.returncode


def case_early_interrupt(scene):
    """Ctrl-C arrives while the tool asks a Redis Cluster or a Sentinel for its masters."""
    def on_request(tool, request):
        if b"NODES" in request or b"MASTERS" in request:
            tool.send_signal(signal.SIGINT)
            tool.wait(TIMEOUT_S)
        return b"$%d\r\n%s\r\n" % (len(info), info) if b"INFO" in request else None

    server, words = scene.blitzdb(), ("import", "--from", "unix://%s/proxy" % scene.folder, "--dir", "out")
    for info in b"redis_mode:cluster\r\n", b"redis_mode:sentinel\r\n":
        same("the status", run_through_proxy(scene, server, words, on_request), 130)


def case_same_state_file(scene):
    """A second run must not resume the first one, because it would then overwrite keys without --replace."""
    def on_request(_, request):
        if b"key1" in request and not held_requests:
            held_requests.append(request)
            scene.run(*words, status=1, says="another run is using it")

    def create_state(_, request):
        state.write_text("of another run")

    server, state, held_requests = scene.blitzdb(), scene.folder / "blitzdb-import.state", []
    words = "import", "--jsonl", "lines", "-s", "proxy", "--state-every", 0, "--connect-timeout", TIMEOUT_S
    (scene.folder / "lines").write_text(lines(range(3)))
    same("the status", run_through_proxy(scene, server, words, on_request), 0)
    same("the keys and files", (ask(server, ("DBSIZE",)), os.listdir(scene.folder)), ([3], ["lines"]))
    same("the status of the slower run", run_through_proxy(scene, server, (*words, "--replace"), create_state), 1)
    same("the state", state.read_text(), "of another run")


def case_lost_temporary_key(scene):
    """Eviction or another import deletes a half-built collection, whose rest must not replace the old value."""
    def on_request(_, request):
        if command in request and next(requests) == 1:
            ask(server, ("DEL", "key.blitzdb-tmp"))

    source, server = scene.blitzdb(), scene.blitzdb()
    words = ("restore", "-i", "dump", "--replace", "--connect-timeout", TIMEOUT_S, "-s")
    for command, *before in (b"RPUSH",), (b"SADD",), (b"ZADD", 1), (b"HSET", None), (b"XADD", "*", "field"):
        elements = [[word or i for word in before] + ["%600000d" % i] for i in range(4)]
        ask(source, ("FLUSHALL",), *[(command, "key", *element) for element in elements])
        scene.run("dump", "-s", source.socket, "-o", "dump")
        ask(server, ("SET", "key", "old"))
        requests = itertools.count()
        same("the status", run_through_proxy(scene, server, (*words, "proxy"), on_request), 3)
        same("the target", ask(server, ("DBSIZE",), ("GET", "key")), [1, b"old"])
    ask(server, ("ACL", "SETUSER", "default", "-xlen"))
    scene.run(*words, server.socket)
    same("the type for a user who may not ask for the length", ask(server, ("TYPE", "key")), [b"stream"])


def case_new_group(scene):
    """A group joins during the import, receives an imported key, and is flushed."""
    old, new = (group.leader() for group in scene.groups([1, 1]))
    tool = scene.piped_import("-p", old.port, "--connect-timeout", TIMEOUT_S)
    tool.stdin.write(lines(range(3000)))
    tool.stdin.flush()
    until(lambda: old.ask("EXISTS", "key0") == 1, "the key arrives")
    slot = old.ask("CLUSTER", "KEYSLOT", "key0")
    same("MEET", old.ask("CLUSTER", "MEET", new.host, new.port), b"OK")
    scene.move(slot, slot, old, new)
    same("the flush", new.ask("FLUSHALL"), b"OK")
    said = tool.communicate("", TIMEOUT_S)[1]
    same("the status and mark after " + said, (tool.returncode, new.info("all")["import_partial"]), (3, "1"))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", required=True, type=os.path.abspath)
    parser.add_argument("cases", nargs="+")
    options = parser.parse_args()
    for case in options.cases:
        print(case, flush=True)
        with Scene(options) as scene:
            globals()["case_" + case](scene)


if __name__ == "__main__":
    main()
