"""Checks the replies that the clients of failover.py received against the final data.

All clients push unique tokens to one list, and read its last token. So the final list shows which writes happened, how
often, and in which order. Each client also increments its own counter, and switches to a new counter after an increment
without a reply, so that no counter is uncertain by more than one.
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
    """A read must include everything that any client had been told before the read began."""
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
    """Finds the violations, as pairs of a verdict and a call. The calls of each client must be given in order."""
    return [*check_pushes(calls, tokens), *check_reads(calls, tokens), *check_increments(calls, counters)]


def check_itself():
    """Checks the checker: each kind of violation must be detected."""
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
