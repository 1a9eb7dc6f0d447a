"""Proxies that imitate a distant or a congested network. Tests count what passes them, and measure no times."""

import contextlib
import select
import socket
import threading

from group_process import LINK_OFFSET


class Flow:
    """One direction of a connection."""

    def __init__(self, destination, is_reply):
        self.destination, self.is_reply = destination, is_reply
        self.waiting = bytearray()
        self.total_bytes = 0


class Proxy:
    """Passes connections on from one address to another. An address is a host with a port, or the path of a socket."""

    silence_s: float | None = None

    def __init__(self, address, target):
        self.family = socket.AF_UNIX if isinstance(address, str) else socket.AF_INET
        self.listener = socket.create_server(address, family=self.family)
        self.address, self.target, self.flows = self.listener.getsockname(), target, []
        threading.Thread(target=self.accept, daemon=True).start()

    def stop(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def passing_bytes(self, flow, is_silent):
        """Returns how many waiting bytes pass now. It is called when data arrives, and after `silence_s` without any."""
        raise NotImplementedError

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.relay, args=self.listener.accept()[:1], daemon=True).start()

    def relay(self, client):
        with client, socket.socket(self.family) as server, contextlib.suppress(OSError):
            server.connect(self.target)
            flows = {client: Flow(server, is_reply=False), server: Flow(client, is_reply=True)}
            self.flows += flows.values()
            while True:
                has_waiting = any(flow.waiting for flow in flows.values())
                ready = select.select(flows, [], [], self.silence_s if has_waiting else None)[0]
                for sender in ready:
                    data = sender.recv(1 << 20)
                    if not data:
                        return
                    flows[sender].waiting += data
                    flows[sender].total_bytes += len(data)
                for flow in flows.values():
                    size = flow.waiting and self.passing_bytes(flow, not ready)
                    if size:
                        flow.destination.sendall(flow.waiting[:size])
                        del flow.waiting[:size]


class DistantProxy(Proxy):
    """Holds the replies, or else the requests, back until both sides are silent. That counts as one round trip."""

    silence_s = 0.04

    def __init__(self, address, target, bytes_per_trip=1 << 30, delays_replies=True):
        self.bytes_per_trip, self.delays_replies = bytes_per_trip, delays_replies
        self.round_trips = self.most_bytes_in_flight = 0
        super().__init__(address, target)

    def passing_bytes(self, flow, is_silent):
        if flow.is_reply != self.delays_replies:
            return len(flow.waiting)
        self.round_trips += is_silent
        self.most_bytes_in_flight = max(self.most_bytes_in_flight, len(flow.waiting))
        return self.bytes_per_trip if is_silent else 0


class CongestedProxy(Proxy):
    """While it is congested, it holds back each flow that has carried more than `limit_bytes`.

    `held_reads` counts the reads that it holds back after twice that many bytes.
    """

    def __init__(self, address, target, limit_bytes):
        self.limit_bytes, self.is_congested, self.held_reads = limit_bytes, True, 0
        super().__init__(address, target)

    def passing_bytes(self, flow, is_silent):
        if not self.is_congested or flow.total_bytes <= self.limit_bytes:
            return len(flow.waiting)
        self.held_reads += flow.total_bytes > 2 * self.limit_bytes
        return 0


def join_behind_proxy(group, proxy_class, **proxy_options):
    """Adds a member that the others reach through a proxy, and returns that proxy once the member is a voter."""
    leader = group.leader()
    member = group.new_member("--group-join", "%s@%d" % (leader, leader.port + LINK_OFFSET))
    proxy = proxy_class((member.host, 0), (member.host, member.port + LINK_OFFSET), **proxy_options)
    member.arguments += ["--group-port", member.port + LINK_OFFSET]
    member.arguments += ["--group-address", "%s@%d" % (member.address, proxy.address[1])]
    group.members.append(member)
    member.start()
    group.settle()
    return proxy
