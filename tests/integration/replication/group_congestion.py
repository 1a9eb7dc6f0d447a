"""A leader keeps its lease while its entries are stuck in the network: group_congestion.py SERVER"""

import contextlib
import selectors
import socket
import sys
import threading

from group_process import LINK_OFFSET, PATIENT_MS, Group, Member, until
from wire import encode, expect

VALUE = b"v" * 1000000


class Relay(threading.Thread):
    """Passes connections on to a port. While it is congested, it holds back those that have carried many bytes."""

    def __init__(self, target):
        super().__init__(daemon=True)
        self.target = target
        self.listener = socket.create_server((target[0], 0))
        self.selector = selectors.DefaultSelector()
        self.selector.register(self.listener, selectors.EVENT_READ)
        self.sizes = {}
        self.is_congested = True
        self.held_reads = 0

    def accept(self):
        caller, _ = self.listener.accept()
        try:
            callee = socket.create_connection(self.target)
        except ConnectionError:
            caller.close()
            return
        self.selector.register(caller, selectors.EVENT_READ, (callee, bytearray()))
        self.selector.register(callee, selectors.EVENT_READ, (caller, bytearray()))

    def forward(self, source, destination, pending):
        """Returns False if the connection has ended."""
        with contextlib.suppress(OSError):
            data = source.recv(1 << 20)
            pending += data
            self.sizes[source] = self.sizes.get(source, 0) + len(data)
            if self.is_congested and self.sizes[source] > len(VALUE) // 2:
                self.held_reads += self.sizes[source] > len(VALUE)
            else:
                destination.sendall(pending)
                pending.clear()
            return bool(data)
        return False

    def run(self):
        while True:
            key, _ = self.selector.select()[0]
            if key.fileobj is self.listener:
                self.accept()
            elif not self.forward(key.fileobj, *key.data):
                for end in key.fileobj, key.data[0]:
                    self.selector.unregister(end)
                    end.close()


class RelayedMember(Member):
    """A member that the others reach through a relay."""

    def __init__(self, program, *arguments):
        super().__init__(program, *arguments)
        self.relay = Relay((self.host, self.port + LINK_OFFSET))
        self.relay.start()
        self.arguments += ["--group-port", self.port + LINK_OFFSET]
        self.arguments += ["--group-address", "%s@%d" % (self.address, self.relay.listener.getsockname()[1])]


def main(program):
    with Group(program, size=1) as group:
        leader = group.leader()
        contact = "%s@%d" % (leader, leader.port + LINK_OFFSET)
        follower = RelayedMember(program, "--group-election-timeout", PATIENT_MS, "--group-join", contact)
        group.members.append(follower)
        follower.start()
        group.settle().ask("SET", "other", "kept")
        term, relay = leader.info()["group_term"], follower.relay
        with contextlib.closing(leader.client()) as writer:
            writer.connection.sendall(encode("SET", "large", VALUE))
            until(lambda: relay.held_reads > 25, "the heartbeats of two election timeouts are stuck behind the value")
            expect(leader.ask("GET", "other") == b"kept", "the leader still has its lease")
            relay.is_congested = False
            expect(writer.read() == b"OK" and leader.info()["group_term"] == term, "the write commits in the same term")
        expect(sum(list(relay.sizes.values())) < 1.5 * len(VALUE), "the value was sent once")


if __name__ == "__main__":
    main(sys.argv[1])
