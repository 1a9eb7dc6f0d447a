"""A group on a congested or distant network: group_congestion.py SERVER"""

import concurrent.futures
import contextlib
import sys

from group_process import Group, until
from large_changes import settle_format
from proxy import CongestedProxy, DistantProxy, join_behind_proxy
from wire import encode, expect

VALUE = b"v" * 1000000


def a_leader_keeps_its_lease_while_entries_are_stuck(program):
    with Group(program, size=1) as group:
        proxy = join_behind_proxy(group, CongestedProxy, limit_bytes=len(VALUE) // 2)
        leader = group.leader()
        leader.ask("SET", "other", "kept")
        term = leader.info()["group_term"]
        with contextlib.closing(leader.client()) as writer:
            writer.connection.sendall(encode("SET", "large", VALUE))
            until(lambda: proxy.held_reads > 25, "the heartbeats of two election timeouts are stuck behind the value")
            expect(leader.ask("GET", "other") == b"kept", "the leader still has its lease")
            proxy.is_congested = False
            expect(writer.read() == b"OK" and leader.info()["group_term"] == term, "the write commits in the same term")
        expect(sum(flow.total_bytes for flow in proxy.flows) < 1.5 * len(VALUE), "the value was sent once")


def a_large_change_fills_a_distant_link(program):
    with Group(program, size=1) as group:
        proxy = join_behind_proxy(group, DistantProxy, delays_replies=False)
        leader = settle_format(group)

        def has_large_window():
            expect(leader.ask("SET", "large", VALUE * 8) == b"OK", "the write commits")
            return proxy.most_bytes_in_flight > 1 << 20

        until(has_large_window, "more than 1 MiB travels in one round trip")
        expect(proxy.most_bytes_in_flight < 5 << 20, "the change still travels in pieces")


if __name__ == "__main__":
    with concurrent.futures.ThreadPoolExecutor() as pool:
        cases = a_leader_keeps_its_lease_while_entries_are_stuck, a_large_change_fills_a_distant_link
        list(pool.map(lambda case: case(sys.argv[1]), cases))
