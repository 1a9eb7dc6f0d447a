"""What the clients of failover.py were told, and whether it was true.

All push tokens that are unique to one list, and read its last one; so the list tells in the end which writes happened,
how often, and in which order. Each also increments a counter of its own, and takes a new one after an
increment without a reply, so that no counter is in doubt by more than one.
"""

import collections

from wire import expect

DONE, REFUSED, UNKNOWN = "done", "refused", "unknown"  # a result, an error reply, no reply
LIST = "ledger"
Call = collections.namedtuple("Call", "begin end client words outcome reply")


def answered(calls, *names):
    return [call for call in calls if call.words[0] in names and call.outcome == DONE]


def check_pushes(calls, tokens):
    copies = collections.Counter(tokens)
    for call in (call for call in calls if call.words[0] == "RPUSH"):
        token = call.words[2]
        if copies[token] > 1:
            yield "doubled write", call
        elif call.outcome == DONE and tokens[call.reply - 1:call.reply] != [token]:
            yield "lost write", call
        elif call.outcome == REFUSED and copies[token]:
            yield "done despite an error", call


def check_reads(calls, tokens):
    """A read shows at least all that anybody was told before it began."""
    places = {token: place for place, token in enumerate([None, *tokens])}
    reads = answered(calls, "LINDEX")
    told = [(call.end, call.reply) for call in answered(calls, "RPUSH")]
    told += [(call.end, places.get(call.reply, 0)) for call in reads]
    told.sort(reverse=True)
    known = 0
    for call in sorted(reads, key=lambda call: call.begin):
        while told and told[-1][0] < call.begin:
            known = max(known, told.pop()[1])
        if call.reply not in places:
            yield "read of what never was", call
        elif places[call.reply] < known:
            yield "stale read", call


def check_increments(calls, counters):
    done, last = collections.Counter(), {}
    for call in (call for call in calls if call.words[0] == "INCR"):
        done[call.words[1]] += call.outcome == DONE
        last[call.words[1]] = call
    for key, call in last.items():
        if counters.get(key, 0) < done[key]:
            yield "lost increment", call
        elif counters.get(key, 0) > done[key] + (call.outcome == UNKNOWN):
            yield "doubled increment", call


def untruths(calls, tokens, counters):
    """Pairs of a verdict and a call. The calls of one client come in their order."""
    return [*check_pushes(calls, tokens), *check_reads(calls, tokens), *check_increments(calls, counters)]


def check_itself():
    """Each verdict is reached where it is due."""
    push, read, increment = ("RPUSH", LIST, "a"), ("LINDEX", LIST, "-1"), ("INCR", "n")
    for verdict, tokens, *story in (
        ("lost write", [], (push, DONE, 1)),
        ("doubled write", ["a", "a"], (push, UNKNOWN, "")),
        ("done despite an error", ["a"], (push, REFUSED, "CLUSTERDOWN")),
        ("stale read", ["a"], (push, DONE, 1), (read, DONE, None)),
        ("stale read", ["a"], (push, UNKNOWN, ""), (read, DONE, "a"), (read, DONE, None)),
        ("read of what never was", [], (push, UNKNOWN, ""), (read, DONE, "a")),
        ("lost increment", [], (increment, DONE, 1), (increment, DONE, 1)),
        ("doubled increment", [], (increment, REFUSED, "MOVED")),
    ):
        calls = [Call(moment, moment + 0.5, "anybody", *step) for moment, step in enumerate(story)]
        expect(untruths(calls, tokens, {"n": 1}) == [(verdict, calls[-1])], "the ledger finds: " + verdict)
