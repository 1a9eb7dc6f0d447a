"""Cases of transfer.py with a server at the end of a slow link. Costs are counted, not timed."""

import contextlib
import select
import socket
import threading

from transfer_costs import import_entries
from transfer_data import same
from wire import client_of, expect

CASES = []
DELAY_S = 0.04


def case(function):
    CASES.append(function)
    return function


class SlowLink:
    """A proxy that holds replies back until both sides have been silent for DELAY_S, and counts round trips."""

    def __init__(self, place, server, bytes_per_trip=1 << 30):
        self.socket, self.round_trips = place.path("link%d" % len(place.servers)), 0
        self.server, self.bytes_per_trip = server, bytes_per_trip
        self.listener = socket.create_server(self.socket, family=socket.AF_UNIX)
        threading.Thread(target=self.accept, daemon=True).start()
        place.servers.append(self)

    def stop(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.relay, args=self.listener.accept()[:1], daemon=True).start()

    def relay(self, client):
        with client, socket.socket(socket.AF_UNIX) as server, contextlib.suppress(OSError):
            server.connect(self.server.socket)
            replies = bytearray()
            while True:
                ready = select.select([client, server], [], [], DELAY_S if replies else None)[0]
                for sender in ready:
                    data = sender.recv(1 << 20)
                    if not data:
                        return
                    (server.sendall if sender is client else replies.extend)(data)
                if not ready:
                    self.round_trips += 1
                    client.sendall(replies[:self.bytes_per_trip])
                    del replies[:self.bytes_per_trip]


@case
def reply_that_arrives_slowly(place):
    """A timeout limits the server's silence. The reply as a whole takes longer than the timeout."""
    source, target, value = place.redis(), place.blitzdb(), b"x" * 850000
    client_of(source).ask("SET", "k", value)
    link = SlowLink(place, source, bytes_per_trip=10000)
    place.run(0, "import", "--from", "unix://" + link.socket, "--from-timeout", 3, "-s", target.socket)
    same("the value", client_of(target).ask("GET", "k"), value)


@case
def large_collections_for_a_distant_server(place):
    """A large collection costs one round trip. The limit leaves room for a tool that pauses between two keys."""
    target, keys = place.redis(), 30
    link, elements = SlowLink(place, target), [{"value": "x" * 100000}] * 3
    import_entries(place, 0, ({"key": str(i), "list": elements} for i in range(keys)), "--dir", "data")
    place.run(0, "dump", "--dir", "data", "-o", "all.dump")
    place.run(0, "restore", "all.dump", "--no-state", "-s", link.socket)
    same("the keys", sorted(map(int, client_of(target).ask("KEYS", "*"))), list(range(keys)))
    expect(link.round_trips < 3 * keys, "%d round trips" % link.round_trips)
