#!/usr/bin/python3
"""Compares APPLY, FILTER and the reducers with Debian's redis-redisearch: aggregate_peer.py --server PROGRAM

That module is version 1.2. The test avoids what Redis has changed or added since: it puts every operation in
parentheses, takes remainders of integers only, and uses no missing values. Its QUANTILE is one rank too high.
"""

import argparse
import math
import random

from redis_process import RedisProcess
from server_process import ServerProcess, stopped_at_end
from wire import Client, Failure, connect, expect

MODULE = "/usr/lib/redis/modules/redisearch.so"
SCHEMA = "SCHEMA id NUMERIC SORTABLE a NUMERIC SORTABLE b NUMERIC SORTABLE t NUMERIC SORTABLE s TEXT SORTABLE".split()
ROW_COUNT = 40
YEARS = (1483228800, 1577836800)  # 2017 to 2019; the module is one day off at the start of a leap year
rng = random.Random(1)


def number(depth):
    if depth == 0:
        return rng.choice(("@a", "@b", "@id", "2", "0.25", "-3", "1000"))
    x, y = number(depth - 1), number(rng.randrange(depth))
    return rng.choice((
        "(%s + %s)" % (x, y), "(%s - %s)" % (x, y), "(%s * %s)" % (x, y), "(%s / (abs(%s) + 1))" % (x, y),
        "(floor(%s) %% 7)" % x, "(%s ^ 2)" % x, "ceil(%s)" % x, "exp(@b / 9)", "((abs(%s) + 1) ^ 0.3)" % x,
        "%s(abs(%s) + 1)" % (rng.choice(("log", "log2", "sqrt")), x)))


def condition(depth):
    if depth == 0:
        operator = rng.choice(("==", "!=", "<", "<=", ">", ">="))
        return rng.choice(("(@a %s @b)", "(floor(@b) %s 2)", "(@s %s 'red,fox')", "((@id * 2) %s 30)")) % operator
    x, y = condition(depth - 1), condition(rng.randrange(depth))
    return rng.choice(("(%s && %s)" % (x, y), "(%s || %s)" % (x, y), "(!%s)" % x))


def pipelines():
    expressions = [number(rng.randrange(1, 4)) for _ in range(150)]
    expressions += ["substr(@s, %d, %d)" % (offset, count) for offset in (0, 1, -2) for count in (1, 3, 50, -1)]
    expressions += ["%s(@t)" % name for name in "minute hour day month dayofweek dayofmonth dayofyear monthofyear year".split()]
    expressions += ["upper(substr(@s, 0, 9))", "lower(format('A-%s', @s))", "format('%s: %s%%', @s, @id)", "split(@s)", "split(@s, 'o ', 'r')",
                    "timefmt(@t)", "timefmt(@t, '%A %d %B %y, %I %p')", "'it\\'s'"]
    for expression in expressions:
        yield ["APPLY", expression, "AS", "x", "SORTBY", 1, "@k", "MAX", 100]
    for _ in range(100):
        yield ["FILTER", condition(rng.randrange(3)), "SORTBY", 1, "@k", "MAX", 100]
    reducers = ["COUNT 0", *("%s 1 @b" % name for name in "SUM MIN MAX AVG STDDEV".split()), "COUNT_DISTINCT 1 @a",
                "TOLIST 1 @s", "FIRST_VALUE 4 @s BY @id DESC", "FIRST_VALUE 4 @a BY @t ASC", "RANDOM_SAMPLE 2 @id 100"]
    for reducer in reducers:
        for key in ("@s", "@id % 3", "split(@s)"):
            yield ["APPLY", key, "AS", "k", "GROUPBY", 1, "@k", "REDUCE", *reducer.split(), "AS", "x",
                   "SORTBY", 1, "@k", "MAX", 100]


def rows_of(client, steps):
    reply = client.ask("FT.AGGREGATE", "i", "*", "APPLY", "@id", "AS", "k", *steps)
    expect(not isinstance(reply, Failure), "%r gives %r" % (steps, reply))
    rows = [dict(zip(row[::2], row[1::2])) for row in reply[1:]]
    return [(row[b"k"], row.get(b"x")) for row in rows]


def agree(ours, theirs):
    """The lists of reducers have no order, and the sums of a group depend on the order of its rows."""
    if isinstance(ours, list) and isinstance(theirs, list):
        return sorted(ours) == sorted(theirs)
    try:
        return ours == theirs or math.isclose(float(ours), float(theirs), rel_tol=1e-10, abs_tol=1e-10)
    except (TypeError, ValueError):
        return False


def compare(ours, theirs):
    for client in (ours, theirs):
        expect(client.ask("FT.CREATE", "i", *SCHEMA) == b"OK", "the index is created")
    for i in range(ROW_COUNT):
        fields = ["id", i, "a", rng.randrange(-3, 6), "b", rng.randrange(1, 40) / 4, "t", rng.randrange(*YEARS),
                  "s", rng.choice(("red,fox", "dog", "fox, old dog ,,cat", "zebra crossing"))]
        ours.ask("HSET", i, *fields)
        expect(theirs.ask("FT.ADD", "i", i, 1, "FIELDS", *fields) == b"OK", "the document is added")
    differences = []
    for steps in pipelines():
        got, wanted = rows_of(ours, steps), rows_of(theirs, steps)
        pairs = [(a, b) for a, b in zip(got, wanted) if a[0] != b[0] or not agree(a[1], b[1])]
        if pairs or len(got) != len(wanted):
            differences.append("%r: %d and %d rows, %r" % (steps, len(got), len(wanted), pairs[:2]))
    expect(not differences, "\n".join(differences))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", required=True)
    with stopped_at_end(ServerProcess(parser.parse_args().server, "--search-timeout", "0")) as server, \
            stopped_at_end(RedisProcess("--crash-log-enabled", "no", "--loadmodule", MODULE, "SAFEMODE", "TIMEOUT", "0")) as peer:
        compare(Client(server), Client(peer, connection=connect(peer, unix=True)))


if __name__ == "__main__":
    main()
