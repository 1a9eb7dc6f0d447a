"""Cases of background_commands.py with collections that have few but large elements."""

from durability_cases import is_silent
from wire import encode, expect

LENGTH = 1200
ELEMENT = "%032000d"

# Each row has the command that adds an element, the long commands and the short commands.
TYPES = [
    ("HSET k {}", ["HGETALL k", "HSCAN k 0 COUNT 1100", "HRANDFIELD k -1100 WITHVALUES"], ["HKEYS k"]),
    ("RPUSH k", ["LRANGE k 0 1100", "SORT k ALPHA LIMIT 0 1", "LPOS k " + ELEMENT % (LENGTH - 1)],
     ["LRANGE k 1000 -1", "LPOS k absent", "LPOS k " + ELEMENT % 5]),
    ("SADD k", ["SMEMBERS k", "SUNIONSTORE union k", "SINTERCARD 2 k k", "SRANDMEMBER k 1100"],
     ["SRANDMEMBER k 150"]),
    ("ZADD k {}", ["ZRANGE k 0 -1", "ZRANGEBYSCORE k 0 1100"], ["ZRANGEBYSCORE k 0 150"]),
    ("XADD k 1-{} field", ["XRANGE k - +", "XRANGE k - + COUNT 1100", "XREAD STREAMS k 0",
                           "XREAD COUNT 1100 STREAMS absent k 0 0"],
     ["XRANGE k - + COUNT 150", "XREAD STREAMS k 1-1000"]),
    ("RPUSH k", ["LMPOP 2 absent k LEFT COUNT 1100"], ["LMPOP 1 absent LEFT COUNT 1100"]),
    ("ZADD k {}", ["ZMPOP 2 absent k MIN COUNT 1100"], ["ZMPOP 1 absent MIN COUNT 1100"]),
]

# These reads have too few elements to be weighed in advance.
UNWEIGHED = [
    ("HSET k {}", ["HGETALL k", "HMGET k" + " 1" * 40, "HRANDFIELD k -40 WITHVALUES"], ["HMGET k 1 2 3 4 5 6"]),
    ("RPUSH k", ["LRANGE k 0 999"], ["LRANGE k 0 5"]),
    ("SADD k", ["SMEMBERS k"], ["SRANDMEMBER k 6"]),
    ("XADD k 1-{} field", ["XRANGE k - + COUNT 100"], ["XRANGE k - + COUNT 6"]),
]


def few_large_elements(stage):
    """A command needs a pool thread if it reads many bytes, and not merely because its key is large."""
    for add, long_commands, short_commands in TYPES:
        with stage.pool_held():
            stage.run(*(add.format(i) + " " + ELEMENT % i for i in range(LENGTH)))
            waiting = {line: stage.client() for line in long_commands}
            for line, client in waiting.items():
                client.connection.sendall(encode(*line.split()))
            stage.run(*short_commands)
            stage.run("PING")  # The replies of the previous iteration have now been sent.
            for line, client in waiting.items():
                expect(is_silent(client), "%.40s waits for the pool" % line)
        for line, client in waiting.items():
            reply = client.read()
            expect(reply and isinstance(reply, (list, int)), "%.40s returns its result" % line)
        stage.run("FLUSHALL")


def restarted_reads(stage):
    """A read starts again in a pool thread when its reply grows large, and is answered and counted only once."""
    for add, long_commands, short_commands in UNWEIGHED:
        with stage.pool_held():
            stage.run(*(add.format(i) + " %01000000d" % i for i in range(40)))
            waiting = {line: stage.client() for line in long_commands}
            for line, client in waiting.items():
                client.connection.sendall(encode("ECHO", "before") + encode(*line.split()) + encode("ECHO", "after"))
                expect(client.read() == b"before", "the earlier reply is kept")
            stage.run(*short_commands)
            expect(stage.own.info("stats")["keyspace_hits"] == "1", "%s wait for the pool" % long_commands)
        for line, client in waiting.items():
            expect(len(client.read()) in (40, 80) and client.read() == b"after", "%.40s returns its result" % line)
        expect(int(stage.own.info("stats")["keyspace_hits"]) == 1 + len(waiting), "each read is one hit")
        stage.run("MULTI", long_commands[0])
        expect(len(stage.run("EXEC")[0]) in (40, 80), "a transaction does not restart the read")
        stage.run("FLUSHALL")
    with stage.pool_held():
        stage.run("RPUSH k" + " %01100000d" % 1 * 3 + " small" * 200)
        expect(len(stage.run("LRANGE k 0 -1")) == 203, "a few large elements among small ones need no pool thread")
