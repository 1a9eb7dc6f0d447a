#!/usr/bin/python3
"""A large value that is received into the database's memory is stored intact, or is freed if it is not stored.
One that is sent from that memory arrives intact.

    large_values.py --server build/dev/bin/blitzdb-server [CASE ...]
"""

import argparse
import contextlib
import random
import re
import sys

sys.dont_write_bytecode = True
from group_process import until  # noqa: E402
from server_process import ServerProcess, stopped_at_end  # noqa: E402
from wire import Client, Failure, encode, expect  # noqa: E402

SIZE = 1000000
VALUE = random.Random(1).randbytes(SIZE)
BEGINNING = 60000  # The server takes a buffer when this much of a value has arrived.


def used_memory(client):
    return int(client.info("memory")["used_memory"])


def send_until(sender, observer, request, begin, end):
    """Sends a part of a request, and waits until the server has read it."""
    def input_bytes():
        return int(observer.info("stats")["total_net_input_bytes"])

    question, target, asked = len(encode("INFO", "stats")), input_bytes() + end - begin, 0
    sender.connection.sendall(request[begin:end])

    def has_arrived():
        nonlocal asked
        asked += question
        return input_bytes() >= target + asked

    until(has_arrived, "the server has read %d bytes" % end)


def send_in_parts(sender, observer, *words):
    """Sends a command, and lets the server see the beginning of each large argument before the rest."""
    request, sent = encode(*words), 0
    for index, word in enumerate(words):
        if isinstance(word, bytes) and len(word) > 2 * BEGINNING:
            end = len(encode(*words[:index])) + BEGINNING
            send_until(sender, observer, request, sent, end)
            sent = end
    sender.connection.sendall(request[sent:])


def ask_in_parts(sender, observer, *words):
    send_in_parts(sender, observer, *words)
    return sender.read()


def until_freed(observer, before):
    until(lambda: used_memory(observer) < before + SIZE // 2, "the buffer is freed")


def every_command_stores_the_value(client, observer):
    for words, reply in (
        (("SET", "k", VALUE), b"OK"),
        (("set", "k", VALUE[::-1], "GET", "EX", 1000), VALUE),
        (("SETEX", "k", 1000, VALUE[1:]), b"OK"),
        (("PSETEX", "k", 1000000, VALUE[2:]), b"OK"),
        (("GETSET", "k", VALUE[3:]), VALUE[2:]),
        (("SETNX", "new", VALUE), 1),
        (("SET", "k", VALUE, "IFEQ", VALUE[3:]), b"OK"),
        (("SET", VALUE, VALUE[4:]), b"OK"),
    ):
        expect(ask_in_parts(client, observer, *words) == reply, "%s has its usual reply" % words[0])
        stored = words[3 if words[0].endswith("SETEX") else 2]
        expect(observer.ask("GET", words[1]) == stored, "%s has stored its value" % words[0])


def the_request_may_be_cut_anywhere(client, observer):
    command = encode("SET", "k", VALUE)
    request = command + encode("APPEND", "k", "!") + encode("SET", "next", VALUE[::-1])
    for distance in (-40000, -100, -3, -2, -1, 0, 1, 20, BEGINNING):
        send_until(client, observer, request, 0, BEGINNING)
        send_until(client, observer, request, BEGINNING, len(command) + distance)
        client.connection.sendall(request[len(command) + distance:])
        expect([client.read() for _ in range(3)] == [b"OK", SIZE + 1, b"OK"], "the replies at %d" % distance)
        expect(observer.ask("MGET", "k", "next") == [VALUE + b"!", VALUE[::-1]], "the values at %d" % distance)
        observer.ask("FLUSHALL")


def a_disconnection_frees_the_buffer(client, observer):
    before, client_id = used_memory(observer), client.ask("CLIENT", "ID")
    send_until(client, observer, encode("SET", "k", VALUE), 0, BEGINNING)
    until(lambda: used_memory(observer) >= before + SIZE, "the buffer counts as used memory")

    def buffered():
        return int(observer.ask("CLIENT", "LIST", "ID", client_id).split(b" qbuf=")[1].split()[0])

    until(lambda: buffered() > BEGINNING - 100, "CLIENT LIST shows the bytes that have arrived")
    client.close()
    until_freed(observer, before)
    expect(observer.ask("DBSIZE") == 0, "nothing was stored")


def a_refusal_frees_the_buffer(client, observer):
    before, request = used_memory(observer), encode("SET", "k", VALUE)
    expect(ask_in_parts(client, observer, "SET", "k", VALUE, "XX") is None, "the condition fails")
    expect(isinstance(ask_in_parts(client, observer, "SET", "k", VALUE, "NONSENSE"), Failure), "a syntax error")

    send_until(client, observer, request, 0, BEGINNING)
    observer.ask("CONFIG", "SET", "maxmemory", SIZE // 2)
    client.connection.sendall(request[BEGINNING:])
    expect(client.read().startswith("OOM"), "the limit refuses the value")
    observer.ask("CONFIG", "SET", "maxmemory", 0)

    observer.ask("ACL", "SETUSER", "reader", "on", ">secret", "~*", "+@read")
    client.ask("AUTH", "reader", "secret")
    expect(ask_in_parts(client, observer, "SET", "k", VALUE).startswith("NOPERM"), "the user may not write")
    until_freed(observer, before)
    expect(observer.ask("DBSIZE") == 0, "nothing was stored")


def a_delayed_command_keeps_its_value(client, observer):
    client.ask("MULTI")
    expect(ask_in_parts(client, observer, "SET", "queued", VALUE) == b"QUEUED", "the command is queued")
    expect(client.ask("EXEC") == [b"OK"], "the transaction runs")

    observer.ask("CLIENT", "PAUSE", 600000, "WRITE")
    request = encode("SET", "paused", VALUE)
    send_until(client, observer, request, 0, BEGINNING)
    send_until(client, observer, request, BEGINNING, len(request))
    observer.ask("CLIENT", "UNPAUSE")
    expect(client.read() == b"OK", "the command runs after the pause")
    expect(observer.ask("MGET", "queued", "paused") == [VALUE, VALUE], "both values are intact")


def mset_stores_several_values(client, observer):
    pairs = {"a": VALUE, "small": b"x", "b": VALUE[1:], VALUE[2:]: VALUE[::-1], "medium": VALUE[:100000]}
    for command, reply in ("MSETNX", 1), ("MSET", b"OK"):
        words = [word for pair in pairs.items() for word in pair]
        expect(ask_in_parts(client, observer, command, *words) == reply, "%s has its usual reply" % command)
        expect(observer.ask("MGET", *pairs) == list(pairs.values()), "%s has stored its values" % command)
        observer.ask("FLUSHALL")


def the_input_limit_counts_all_values(client, observer):
    before, client_id = used_memory(observer), client.ask("CLIENT", "ID")
    request = encode("MSET", "a", VALUE, "b", VALUE, "c", VALUE)
    send_until(client, observer, request, 0, BEGINNING)
    send_until(client, observer, request, BEGINNING, SIZE + BEGINNING)
    until(lambda: used_memory(observer) >= before + 2 * SIZE, "each value has a buffer")
    observer.ask("CONFIG", "SET", "client-query-buffer-limit", 2 * SIZE + SIZE // 2)
    with contextlib.suppress(ConnectionError):
        client.connection.sendall(request[SIZE + BEGINNING:-100])
    until(lambda: not observer.ask("CLIENT", "LIST", "ID", client_id), "the client is dropped")
    until_freed(observer, before)


def a_transaction_takes_over_the_buffers(client, observer):
    before = used_memory(observer)
    for end in "DISCARD", "EXEC":
        client.ask("MULTI")
        for words in (("SET", "k", VALUE), ("GET", "k"), ("SETRANGE", "k", 0, "!"), ("GETSET", "k", VALUE[1:]),
                      ("HSET", "h", "a", VALUE[2:], "b", VALUE[3:]), ("HVALS", "h"), ("FLUSHALL",)):
            expect(ask_in_parts(client, observer, *words) == b"QUEUED", "%s is queued" % words[0])
        until(lambda: used_memory(observer) >= before + 4 * SIZE - 100, "the queue holds four buffers")
        reply = client.ask(end)
        until_freed(observer, before)
    expect(reply[:5] == [b"OK", VALUE, SIZE, b"!" + VALUE[1:], 2], "GET has the value from before SETRANGE")
    expect(sorted(reply[5]) == sorted([VALUE[2:], VALUE[3:]]), "the fields are intact")

    client.ask("MULTI")
    ask_in_parts(client, observer, "RPUSH", "list", VALUE)
    client.close()
    until_freed(observer, before)


def a_transaction_takes_buffers_for_smaller_values(client, observer):
    """A queued value of 64 KiB gets a buffer even if only its last byte is missing."""
    value = VALUE[:65536]
    request, cuts = encode("SET", "k", value), (50000, 20000, 3, 2, 1)
    client.ask("MULTI")
    for missing in cuts:
        expected = used_memory(observer) + len(value)
        send_until(client, observer, request, 0, len(request) - missing)
        if missing > len("\r\n"):
            until(lambda expected=expected: used_memory(observer) >= expected, "the value has a buffer")
        client.connection.sendall(request[-missing:] + encode("APPEND", "k", "!") + encode("GETDEL", "k"))
        expect([client.read() for _ in range(3)] == [b"QUEUED"] * 3, "the replies with %d bytes missing" % missing)
    expect(client.ask("EXEC") == [b"OK", len(value) + 1, value + b"!"] * len(cuts), "the values are intact")


def a_transaction_keeps_commands_with_many_values(client, observer):
    """Such a command takes over the input buffer, which may hold a part of the next command by then."""
    lists = [[VALUE[start:start + 1000] for start in range(count, 2 * count)] for count in (1100, 1500, 5000, 40000)]
    request = b"".join(encode("RPUSH", key, *elements) for key, elements in enumerate(lists))
    lengths = [len(elements) for elements in lists]
    for end, reply in ("DISCARD", b"OK"), ("EXEC", lengths):
        client.connection.sendall(encode("MULTI") + request + encode(end) + encode("PING"))
        expected = [b"OK", *[b"QUEUED"] * len(lists), reply, b"PONG"]
        expect([client.read() for _ in expected] == expected, "the replies with %s" % end)
    for key, elements in enumerate(lists):
        expect(observer.ask("LRANGE", key, 0, -1) == elements, "list %d is intact" % key)


def a_script_gets_whole_replies(client, observer):
    """A transaction with an administrative command runs its script without a rollback."""
    script = "return {redis.call('MGET', 'k')[1], redis.call('GETSET', 'k', ARGV[1])}"
    for other in ("PING",), ("CONFIG", "SET", "maxmemory", 0):
        client.ask("MULTI")
        ask_in_parts(client, observer, "SET", "k", VALUE)
        ask_in_parts(client, observer, "EVAL", script, 1, "k", VALUE[1:])
        client.ask("GETSET", "k", "small")
        client.ask(*other)
        expect(client.ask("EXEC")[:3] == [b"OK", [VALUE, VALUE], VALUE[1:]], "the replies beside %s" % other[0])


def a_transaction_cannot_pin_more_than_the_reply_limit(client, observer):
    observer.ask("SET", "k", VALUE * 8)
    client_id = client.ask("CLIENT", "ID")
    client.connection.sendall(encode("MULTI") + encode("GET", "k") * 140 + encode("EXEC"))
    until(lambda: not observer.ask("CLIENT", "LIST", "ID", client_id), "the client is dropped")


def an_unread_reply_holds_little_of_the_limit(client, observer):
    values = [VALUE[number:number + 200000] for number in range(200)]
    for number, value in enumerate(values):
        observer.ask("SET", number, value)
    client.connection.sendall(encode("MGET", *range(len(values))))
    client.reader.peek(1)
    observer.ask("FLUSHALL", "SYNC")
    observer.ask("CONFIG", "SET", "maxmemory", "16mb")
    expect(observer.ask("SET", "k", VALUE) == b"OK", "the deleted values leave room for a new one")
    expect(client.read() == values, "the reply is intact")


def unread_replies_cannot_fill_a_small_limit(client, observer):
    keys, value = list(range(16)), VALUE[:400000]
    for key in keys:
        observer.ask("SET", key, value)
    observer.ask("SET", "first", VALUE)
    observer.ask("CONFIG", "SET", "maxmemory", "11mb")
    client.connection.sendall(encode("MGET", *["first"] * 30, *keys))  # The first values fill the socket.
    client.reader.peek(1)
    for key in keys:
        expect(observer.ask("SET", key, value[::-1]) == b"OK", "the old values leave room for the new ones")
    expect(client.read()[30:] == [value] * len(keys), "the reply has the old values")


def an_unread_reply_pins_its_values(client, observer):
    """Each round pins 6 MB, so the second is within the server's limit only if the first was subtracted."""
    keys, value = list(range(15)), VALUE[:400000]
    observer.ask("SET", "first", VALUE)
    for _ in range(2):
        for key in keys:
            observer.ask("SET", key, value)
        client.connection.sendall(encode("MGET", *["first"] * 30, *keys))
        client.reader.peek(1)
        observer.ask("DEL", "k", *keys)
        observer.ask("CONFIG", "SET", "maxmemory", "6mb")
        expect(observer.ask("SET", "k", value) != b"OK", "the deleted values are still in the database's memory")
        expect(client.read()[30:] == [value] * len(keys), "the reply has the deleted values")
        expect(client.ask("SET", "k", value) == b"OK", "sending the reply frees them")
        observer.ask("CONFIG", "SET", "maxmemory", "0")


def kept_bytes(client):
    """Returns how much unused memory the server's buffer heap keeps."""
    return int(re.search(rb"kept for reuse: (\d+)", client.ask("MEMORY", "MALLOC-STATS"))[1])


def large_buffers_are_kept_for_a_while(client, observer):
    elements = [VALUE[number:number + 10000] for number in range(500)]
    client.ask("RPUSH", "list", *elements)
    payload = client.ask("DUMP", "list")
    expect(client.ask("RESTORE", "copy", 0, payload) == b"OK", "an offloaded command takes over the input buffer")
    until(lambda: kept_bytes(observer) == 0, "the input's pages are returned")
    # Only the database needs a large buffer for this command. On a busy machine the pages may be returned before the
    # check, so it is repeated.
    until(lambda: client.ask("SORT", "list", "ALPHA", "STORE", "sorted") == len(elements) and kept_bytes(observer) > 0,
          "the database's buffers come from the buffer heap")
    expect(client.ask("LPOP", "sorted", len(elements)) == sorted(elements), "reused pages give the right reply")
    until(lambda: kept_bytes(observer) == 0, "the kept pages are returned without a request")
    until(lambda: all(client.ask("LRANGE", "list", 0, -1) == elements for _ in range(4))
          and observer.ask("MEMORY", "PURGE") == b"OK" and kept_bytes(observer) == 0, "MEMORY PURGE returns the pages of a reply")


CASES = [every_command_stores_the_value, the_request_may_be_cut_anywhere, a_disconnection_frees_the_buffer,
         a_refusal_frees_the_buffer, a_delayed_command_keeps_its_value, mset_stores_several_values,
         the_input_limit_counts_all_values, a_transaction_takes_over_the_buffers,
         a_transaction_takes_buffers_for_smaller_values, a_transaction_keeps_commands_with_many_values,
         a_script_gets_whole_replies, a_transaction_cannot_pin_more_than_the_reply_limit,
         an_unread_reply_holds_little_of_the_limit, unread_replies_cannot_fill_a_small_limit,
         an_unread_reply_pins_its_values, large_buffers_are_kept_for_a_while]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--server", required=True)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    for case in CASES:
        if not options.cases or case.__name__ in options.cases:
            with stopped_at_end(ServerProcess(options.server)) as server:
                case(Client(server), Client(server))
            print("%s: passed" % case.__name__, flush=True)


if __name__ == "__main__":
    main()
