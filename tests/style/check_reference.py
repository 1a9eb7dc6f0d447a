#!/usr/bin/python3
"""Every exported function is described completely: check_reference.py DOXYGEN DOXYFILE SYMBOLS.

Runs doxygen, whose warnings are errors (an argument without a word is one), and looks at what it has understood:

brief       of every function
directions  of every argument: in, out or both
statuses    a call that answers blitzdb_status lists BLITZDB_OK, what it answers to a wrong argument, and nothing
            that is no status; one on a handle says what becomes of it behind a fork; every status of the list is
            answered by some call
result      any other answer is explained
Ownership   wherever a call hands out a pointer
Threads, Complexity, since   everywhere
Durability  wherever a call can meet the log

The comment at the top of a header may state the threads and the durability for all of its functions.
"""

import subprocess
import sys
import tempfile
from pathlib import Path
from xml.etree import ElementTree

OBJECTS = {"blitzdb", "blitzdb_batch", "blitzdb_txn", "blitzdb_section", "blitzdb_watch", "blitzdb_iterator"}
# Calls that answer without a look at the handle: nothing of it can be the parent's.
WITHOUT_FORKED = {"blitzdb_open", "blitzdb_verify", "blitzdb_salvage", "blitzdb_glob_match"}
WITHOUT_FORKED |= {"blitzdb_history_list", "blitzdb_history_restore"}
# What only adds to memory of its own.
BATCH_PARTS = {"select", "set", "del", "increment", "append", "expire_at", "check_present", "check_absent"}
BATCH_PARTS |= {"set_range", "set_packed", "del_packed"}
WITHOUT_FORKED |= {f"blitzdb_batch_{part}" for part in BATCH_PARTS}
# Sentences at the top of a header that take the place of a paragraph in each of its functions.
DEFAULTS = {"Threads": "any thread may call it", "Durability": "A write is as durable as its handle"}


def text_of(element):
    return " ".join("".join(element.itertext()).split()) if element is not None else ""


class Function:
    """What doxygen knows of one function."""

    def __init__(self, member, header):
        self.name = member.findtext("name")
        self.returns = text_of(member.find("type"))
        self.arguments = {text_of(p.find("declname")): text_of(p.find("type")) for p in member.findall("param")}
        self.arguments.pop("", None)  # of (void)
        self.brief = text_of(member.find("briefdescription"))
        detail = member.find("detaileddescription")
        self.directions = {}
        self.statuses = {}
        for item in detail.iter("parameteritem"):
            text = text_of(item.find("parameterdescription"))
            for name in item.iter("parametername"):
                if name.get("direction"):
                    self.directions[name.text] = name.get("direction")
                else:
                    for status in name.text.split(","):
                        self.statuses[status.strip()] = text
        sections = list(detail.iter("simplesect"))
        self.paragraphs = {s.findtext("title"): text_of(s.find("para")) for s in sections if s.get("kind") == "par"}
        self.paragraphs = {title: text for title, text in DEFAULTS.items() if text in header} | self.paragraphs
        self.others = {s.get("kind"): text_of(s) for s in sections}

    def hands_out(self):
        return any(kind.count("*") > 1 and name.endswith("_out") for name, kind in self.arguments.items())


def faults(function, known):
    """What is missing in the description of one function."""
    if not function.brief.endswith("."):
        yield "no brief sentence"
    for name in function.arguments:
        if name not in function.directions:
            yield f"argument {name} has no direction"
    for title in ("Threads", "Complexity"):
        if not function.paragraphs.get(title):
            yield f"no paragraph {title}"
    if not function.others.get("since"):
        yield "no @since"
    if function.hands_out() and not function.paragraphs.get("Ownership"):
        yield "hands out a pointer and does not say whose it is"
    if function.returns == "blitzdb_status":
        yield from faults_of_statuses(function, known)
    elif function.returns != "void" and not function.others.get("return"):
        yield "no @return"


def faults_of_statuses(function, known):
    for status, text in function.statuses.items():
        if status not in known:
            yield f"{status} is no status"
        if not text:
            yield f"{status} is not explained"
    required = {"BLITZDB_OK", "BLITZDB_INVALID"}
    if function.name not in WITHOUT_FORKED and OBJECTS.intersection(" ".join(function.arguments.values()).split()):
        required.add("BLITZDB_FORKED")
    for status in sorted(required - set(function.statuses)):
        yield f"does not list {status}"
    if "BLITZDB_LOG_FAILED" in function.statuses and not function.paragraphs.get("Durability"):
        yield "meets the log and says nothing of durability"


def read(doxygen, doxyfile):
    """The functions and the statuses; doxygen ends with an error if it has a warning."""
    with tempfile.TemporaryDirectory(prefix="blitzdb-test-") as folder:
        settings = Path(doxyfile).read_text() + f"\nOUTPUT_DIRECTORY={folder}\nGENERATE_HTML=NO\nGENERATE_XML=YES\n"
        done = subprocess.run([doxygen, "-"], input=settings, text=True, stderr=subprocess.STDOUT, stdout=subprocess.PIPE)
        if done.returncode != 0:
            raise SystemExit(done.stdout)
        trees = [ElementTree.parse(path) for path in Path(folder, "xml").glob("*_8h*.xml")]
    members = [member for tree in trees for member in tree.iter("memberdef")]
    functions = {}
    for tree in trees:
        header = text_of(tree.find("compounddef/detaileddescription"))
        functions |= {m.findtext("name"): Function(m, header) for m in tree.iter("memberdef") if m.get("kind") == "function"}
    codes = [m for m in members if m.get("kind") == "enum" and m.findtext("name") == "blitzdb_status_code"]
    return functions, {value.findtext("name") for value in codes[0].findall("enumvalue")}


def main(doxygen, doxyfile, symbols):
    functions, known = read(doxygen, doxyfile)
    found = 0
    exported = {name for name in Path(symbols).read_text().split() if name.startswith("blitzdb_")}
    for name in sorted(exported - set(functions)):
        print(f"{name}: exported, but doxygen does not know it")
        found += 1
    for function in functions.values():
        for fault in faults(function, known):
            print(f"{function.name}: {fault}")
            found += 1
    for status in sorted(known - {status for function in functions.values() for status in function.statuses}):
        print(f"{status}: answered by no call")
        found += 1
    print(f"{len(functions)} functions, {len(known)} statuses, {found} faults")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
