"""A leader keeps its lease while its entries are stuck in the network: group_congestion.py SERVER"""

import contextlib
import sys

from group_process import Group, until
from proxy import CongestedProxy, join_behind_proxy
from wire import encode, expect

VALUE = b"v" * 1000000


def main(program):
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


if __name__ == "__main__":
    main(sys.argv[1])
