"""What the Python programs of the failover campaign share."""

import collections
import itertools
import os
import select

DB = int(os.environ["DB"])
PORT = os.environ.get("PORT")
SENTINELS = [("127.0.0.1", int(port)) for port in os.environ.get("SENTINELS", "").split(",") if port]


def say(*words):
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def submit_for_ever(submit):
    for number in itertools.count():
        try:
            submit(number)
        except Exception as error:
            say("request failed:", repr(error))
        select.select([], [], [], 0.05)  # The pause only limits the load. Nothing depends on its length.


def write_and_read_for_ever(write, read):
    """Reads each acknowledged key after the next write, which may go to a new leader."""
    unread = collections.deque()

    def submit(number):
        write("job:%d" % number, number)
        say("sent", number)
        unread.append(number)
        while len(unread) > 1:
            if read("job:%d" % unread[0]) in (unread[0], b"%d" % unread[0]):
                say("done", unread[0])
            unread.popleft()

    submit_for_ever(submit)
