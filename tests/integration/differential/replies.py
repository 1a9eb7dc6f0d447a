"""Parses raw replies for differential.py, and decides when two replies with different bytes are equivalent."""

from command_stream import EXACT_MS

TOLERANCE_MS = 10_000


def parse(raw, start=0):
    """Returns (value, end): arrays, sets and maps become lists, everything else stays raw bytes."""
    line_end = raw.index(b"\r\n", start) + 2
    kind = raw[start : start + 1]
    if kind in b"$=":
        size = int(raw[start + 1 : line_end])
        end = line_end if size < 0 else line_end + size + 2
        return raw[start:end], end
    if kind in b"*~%>":
        count = int(raw[start + 1 : line_end]) * (2 if kind == b"%" else 1)
        items = []
        for _ in range(count):
            item, line_end = parse(raw, line_end)
            items.append(item)
        return (items if count >= 0 else raw[start:line_end]), line_end
    return raw[start:line_end], line_end


def elements(raw):
    """The raw elements of an array."""
    start = raw.index(b"\r\n") + 2
    parts = []
    while start < len(raw):
        _, end = parse(raw, start)
        parts.append(raw[start:end])
        start = end
    return parts


def kind_of(raw):
    return raw[:1]


def text_of(raw):
    """Returns the text of a string or a number in a reply."""
    return raw.split(b"\r\n", 1)[1][:-2] if kind_of(raw) == b"$" else raw[1:-2]


def pairs(items):
    return list(zip(items[::2], items[1::2]))


def has_word(command, *words):
    return any(part.lower() in words for part in command)


def same_members(_, ours, theirs):
    """Compares replies whose order is undefined, such as those of KEYS."""
    return kind_of(ours) == kind_of(theirs) in b"*~" and sorted(elements(ours)) == sorted(elements(theirs))


def both_some_key(_, ours, theirs):
    """RANDOMKEY: some key of the stream, or null on both sides (equal bytes then)."""
    return all(kind_of(raw) == b"$" and raw != b"$-1\r\n" for raw in (ours, theirs))


def numbers(ours, theirs):
    return (int(raw[1:]) if kind_of(raw) == b":" else None for raw in (ours, theirs))


def close(limit, exact_from):
    """TTL and relative EXPIRETIME: the servers ran the command some milliseconds apart."""

    def compare(_, ours, theirs):
        a, b = numbers(ours, theirs)
        return None not in (a, b) and min(a, b) >= 0 and abs(a - b) <= limit and max(a, b) < exact_from

    return compare


def same_kind(*kinds):
    """TIME and CLIENT ID: only the shape is defined."""

    def compare(_, ours, theirs):
        return kind_of(ours) == kind_of(theirs) and kind_of(ours) in kinds

    return compare


def packed(_, ours, theirs):
    """Compares replies of DUMP. Redis compresses where that saves space, and writes a later version and so another
    checksum.
    """
    ours, theirs = (text_of(raw)[:-10] for raw in (ours, theirs))
    return ours == theirs or (theirs.startswith(b"\x00\xc3") and len(ours) > len(theirs))


def client_reply(command, ours, theirs):
    """Compares replies of CLIENT, in which only the ID may differ."""
    return command[1].lower() == b"id" and same_kind(b":")(command, ours, theirs)


def hello(_, ours, theirs):
    """Compares replies of HELLO, in which the client's ID and the list of modules at the end may differ."""
    ours, theirs = parse(ours)[0], parse(theirs)[0]
    if not isinstance(ours, list) or not isinstance(theirs, list) or len(ours) != len(theirs):
        return False
    position = theirs.index(b"$2\r\nid\r\n") + 1
    return ours[:position] + ours[position + 1 : -1] == theirs[:position] + theirs[position + 1 : -1]


# SCAN has no row: Run.scan() walks both databases to the end and compares the sets of keys.
COMPARE = {
    b"keys": same_members,
    b"randomkey": both_some_key,
    b"ttl": close(TOLERANCE_MS // 1000, float("inf")),
    b"pttl": close(TOLERANCE_MS, float("inf")),
    b"expiretime": close(TOLERANCE_MS // 1000, EXACT_MS // 1000),
    b"pexpiretime": close(TOLERANCE_MS, EXACT_MS),
    b"time": same_kind(b"*"),
    b"dump": packed,
    b"client": client_reply,
    b"hello": hello,
}
