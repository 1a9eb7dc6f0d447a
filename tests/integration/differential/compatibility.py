#!/usr/bin/python3
"""docs/commands.md and docs/compatibility.md list every command of Redis, and say truly which ones this server has.

    compatibility.py --server build/dev/bin/blitzdb-server [--redis redis-server]
"""

import argparse
import re
import sys
from pathlib import Path

sys.dont_write_bytecode = True
from redis_process import RedisProcess, need_redis  # noqa: E402
from server_process import ServerProcess, stopped_at_end  # noqa: E402
from wire import client_of  # noqa: E402

DOCS = Path(__file__).resolve().parents[3] / "docs"
PAGES = (DOCS / "commands.md").read_text() + (DOCS / "compatibility.md").read_text()


def cells(heading, column):
    """Returns a column of the first table below a heading."""
    table = re.search(r"(?ms)^#+ %s\n.*?^\|-[^\n]*\n(.*?)\n\n" % heading, PAGES)[1]
    return [row.split("|")[column + 1] for row in table.splitlines()]


def named(heading, column, known):
    """Parses `GET, CONFIG (GET, SET), MEMORY (all)`. Text after a semicolon is a remark, and is ignored."""
    names = set()
    for cell in cells(heading, column):
        for name, children in re.findall(r"([A-Z][A-Z_.-]+)(?: \((.*?)\))?", cell.split(";")[0]):
            if children == "all":
                names |= {each for each in known if each.startswith(name + "|")}
            else:
                names |= {name + "|" + child for child in children.split(", ")} if children else {name}
    return names


def commands_of(server):
    """Returns the commands of a server. A command that has subcommands is represented by them."""
    names = {name.decode().upper() for name in client_of(server).ask("COMMAND", "LIST")}
    return names - {name.split("|")[0] for name in names if "|" in name}


def is_declared_refused(client, name):
    return client.as_map(client.ask("COMMAND", "DOCS", name)[1])[b"summary"].startswith(b"Refused")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--redis", default="redis-server", type=need_redis)
    options = parser.parse_args()
    with stopped_at_end(ServerProcess(options.server)) as server, stopped_at_end(RedisProcess(program=options.redis)) as redis:
        ours, theirs, client = commands_of(server), commands_of(redis), client_of(server)
        refused = {name for name in ours if is_declared_refused(client, name)}
    known = ours | theirs
    there = named("All commands", 1, known)
    declined, absent = named("Refused commands", 0, known), named("Unknown commands", 0, known)
    faults = {
        "not on the page": known - there - declined - absent,
        "said to be there, and is not": there - (ours - refused),
        "said to be refused, and is unknown": {name for name in declined - ours if "|" not in name},
        "said to be unknown, and is not": absent & ours,
        "in two tables": there & declined,
    }
    for fault, names in faults.items():
        print("%s: %s" % (fault, ", ".join(sorted(names)) or "none"))
    return int(any(faults.values()))


if __name__ == "__main__":
    sys.exit(main())
