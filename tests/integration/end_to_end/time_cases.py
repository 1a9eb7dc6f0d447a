"""Cases of end_to_end.py: what time it is for a command, and who still runs one, while another takes long."""

import time

from server_process import ServerProcess
from wire import Client, encode, expect

SLEEP_MS = 300
DEADLINE_MS = 100000


def case_time_behind_a_slow_command(program):
    """A relative expiry counts from its own command, not from one that kept the thread busy before."""
    server = ServerProcess(program, "--enable-debug-command", "local", "--threads", "1")
    try:
        client = Client(server)
        begin_ms = int(time.time() * 1000)
        slow = encode("DEBUG", "SLEEP", SLEEP_MS / 1000)
        client.connection.sendall(slow + encode("SET", "k", "v", "PX", DEADLINE_MS) + encode("PEXPIRETIME", "k"))
        replies = [client.read() for _ in range(3)]
        behind_ms = replies[-1] - DEADLINE_MS - begin_ms
        expect(behind_ms >= SLEEP_MS - 1, "a SET behind %d ms of sleep counts from %d ms" % (SLEEP_MS, behind_ms))
    finally:
        server.stop()


def case_kill_in_one_turn(program):
    """Once CLIENT KILL was answered, the killed client changes nothing, although its command had come already."""
    server = ServerProcess(program, "--enable-debug-command", "local", "--threads", "1")
    try:
        for _ in range(5):
            slow, killer, victim = Client(server), Client(server), Client(server)
            killer.ask("SET", "x", "old")
            identity = victim.ask("CLIENT", "ID")
            slow.connection.sendall(encode("DEBUG", "SLEEP", 0.05))
            killer.connection.sendall(encode("CLIENT", "KILL", "ID", identity) + encode("GET", "x"))
            victim.connection.sendall(encode("SET", "x", "new"))
            expect(killer.read() == 1, "killed")
            seen = killer.read()
            slow.read()
            expect(slow.ask("GET", "x") == seen, "x changed from %r behind the kill" % seen)
    finally:
        server.stop()


def case_crowd_in_one_turn(program):
    """What many clients sent while the thread was busy is run for each of them: short, long, in pieces, elsewhere."""
    server = ServerProcess(program, "--enable-debug-command", "local", "--threads", "1")
    try:
        slow, *crowd = (Client(server) for _ in range(151))
        for number, client in enumerate(crowd):
            client.ask("SELECT", number // 5 % 2)
            client.ask("SET", number, "old %d" % number)
        commands = [encode("GETSET", i, b"%d" % i * (1 + i % 5 * 100)) for i in range(len(crowd))]
        cuts = [len(command) if i % 3 == 0 else 10 * (i % 3) for i, command in enumerate(commands)]
        slow.connection.sendall(encode("DEBUG", "SLEEP", 0.2))
        for client, command, cut in zip(crowd, commands, cuts):
            client.connection.sendall(command[:cut])
        slow.read()
        for client, command, cut in zip(crowd, commands, cuts):
            client.connection.sendall(command[cut:])
        for number, client in enumerate(crowd):
            expect(client.read() == b"old %d" % number, "client %d is told its own old value" % number)
            value = client.ask("GET", number)
            expect(value == b"%d" % number * (1 + number % 5 * 100), "client %d reads what it wrote" % number)
    finally:
        server.stop()


ON_THEIR_OWN = [case_time_behind_a_slow_command, case_kill_in_one_turn, case_crowd_in_one_turn]
