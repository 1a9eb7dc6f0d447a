#!/usr/bin/python3
"""Takes backups while workers move jobs between lists and money between accounts, and checks that each backup has
every job once and the right sum: backup_campaign.py --server PROGRAM [--backups N] [server] [leader] [follower]
"""

import argparse
import concurrent.futures
import contextlib
import json
import random
import threading

from backup import Tools, backups, write
from group_process import ask_all, until
from seed import default_seed
from wire import client_of, expect

JOBS, QUEUES, ACCOUNTS, BALANCE = 5000, 100, 1000, 100
OTHER_KEYS = 20000  # They lie between the queues and accounts, so that the scan takes a while.
WORKERS, BATCH = 3, 20


def fill(server):
    write(server, [("RPUSH", "queue:%d" % queue, *range(queue, JOBS, QUEUES)) for queue in range(QUEUES)])
    write(server, [("SET", "account:%d" % account, BALANCE) for account in range(ACCOUNTS)])
    write(server, [("MSET", *[word for i in range(first, first + 1000) for word in ("other:%d" % i, "v" * 100)])
                   for first in range(0, OTHER_KEYS, 1000)])


def moves(chance):
    """Returns one LMOVE and one transfer."""
    queues = ["queue:%d" % chance.randrange(QUEUES) for _ in range(2)]
    payer, payee = ("account:%d" % chance.randrange(ACCOUNTS) for _ in range(2))
    amount = chance.randrange(1, 50)
    return [("LMOVE", *queues, "LEFT", "RIGHT"), ("MULTI",), ("DECRBY", payer, amount), ("INCRBY", payee, amount), ("EXEC",)]


def work(server, seed, stop, batches):
    chance = random.Random(seed)
    with contextlib.closing(client_of(server)) as client:
        while not stop.is_set():
            ask_all(client, [command for _ in range(BATCH) for command in moves(chance)])
            batches.append(seed)


def check_dump(tools):
    def entries(pattern):
        return map(json.loads, tools.run("export", "--dump", "dump", "--pattern", pattern).splitlines())

    jobs = sorted(int(job["value"]) for queue in entries("queue:*") for job in queue["list"])
    expect(jobs == list(range(JOBS)), "%d jobs are lost and %d doubled" % (JOBS - len(set(jobs)), len(jobs) - len(set(jobs))))
    balances = [int(account["value"]) for account in entries("account:*")]
    expect(len(balances) == ACCOUNTS and sum(balances) == ACCOUNTS * BALANCE, "the accounts hold %d" % sum(balances))


def campaign(tools, leader, member):
    """The workers write to `leader`, and the backups come from `member`."""
    stop, batches = threading.Event(), []
    completed = backups(member)["completed"]
    with concurrent.futures.ThreadPoolExecutor(WORKERS) as pool:
        workers = [pool.submit(work, leader, tools.options.seed + i, stop, batches) for i in range(WORKERS)]
        try:
            for _ in range(tools.options.backups):
                seen = len(batches)
                until(lambda: len(batches) > seen or all(worker.done() for worker in workers), "the workers work")
                tools.dump(member, *["--scan"] * tools.options.scan)
                check_dump(tools)
        finally:
            stop.set()
        for worker in workers:
            worker.result()
    return backups(member)["completed"] - completed, len(batches) * BATCH


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", required=True)
    parser.add_argument("--backups", type=int, default=100, help="for each source")
    parser.add_argument("--seed", type=int, default=default_seed())
    parser.add_argument("--scan", action="store_true", help="shows that dumps without a read view fail the check")
    parser.add_argument("sources", nargs="*", default=["server", "leader", "follower"])
    options = parser.parse_args()
    print("seed", options.seed, flush=True)
    with contextlib.ExitStack() as stack:
        tools = Tools(options, stack)
        pairs = {}
        if "server" in options.sources:
            pairs["server"] = [tools.server()] * 2
            fill(pairs["server"][0])
        if options.sources != ["server"]:
            group = tools.group()
            pairs.update(leader=[group.leader()] * 2, follower=[group.leader(), group.followers()[0]])
            fill(group.leader())
        for source in options.sources:
            sent, moved = campaign(tools, *pairs[source])
            print("%s: %d exact backups, %d of them sent by it, during %d moves and as many transfers"
                  % (source, options.backups, sent, moved), flush=True)


if __name__ == "__main__":
    main()
