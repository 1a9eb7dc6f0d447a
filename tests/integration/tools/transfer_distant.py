"""Cases of transfer.py with a server at the end of a slow link. Costs are counted, not timed."""

from proxy import DistantProxy
from transfer_costs import import_entries
from transfer_data import same
from wire import client_of, expect

CASES = []


def case(function):
    CASES.append(function)
    return function


def slow_link(place, server, **options):
    link = DistantProxy(place.path("link%d" % len(place.servers)), server.socket, **options)
    place.servers.append(link)
    return link


@case
def reply_that_arrives_slowly(place):
    """A timeout limits the server's silence. The reply as a whole takes longer than the timeout."""
    source, target, value = place.redis(), place.blitzdb(), b"x" * 850000
    client_of(source).ask("SET", "k", value)
    link = slow_link(place, source, bytes_per_trip=10000)
    place.run(0, "import", "--from", "unix://" + link.address, "--from-timeout", 3, "-s", target.socket)
    same("the value", client_of(target).ask("GET", "k"), value)


@case
def large_collections_for_a_distant_server(place):
    """A large collection costs one round trip. The limit leaves room for a tool that pauses between two keys."""
    target, keys = place.redis(), 30
    link, elements = slow_link(place, target), [{"value": "x" * 100000}] * 3
    import_entries(place, 0, ({"key": str(i), "list": elements} for i in range(keys)), "--dir", "data")
    place.run(0, "dump", "--dir", "data", "-o", "all.dump")
    place.run(0, "restore", "all.dump", "--no-state", "-s", link.address)
    same("the keys", sorted(map(int, client_of(target).ask("KEYS", "*"))), list(range(keys)))
    expect(link.round_trips < 3 * keys, "%d round trips" % link.round_trips)
