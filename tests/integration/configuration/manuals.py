#!/usr/bin/python3
"""The manual pages, the annotated configuration and the units fit the server that comes with them.

    manuals.py --server build/dev/bin/blitzdb-server
"""

import argparse
import glob
import os
import re
import shutil
import subprocess
import sys
import tempfile

ROOT = os.path.normpath(os.path.join(os.path.abspath(__file__), "../../../.."))
NO_SETTINGS = {"include", "rename-command", "user"}  # directives of the file


def expect(fact, what):
    if not fact:
        raise SystemExit(what)


def read(*path):
    with open(os.path.join(ROOT, *path)) as file:
        return file.read()


def run(*command):
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60)


def changeable(server, names):
    """The settings that CONFIG SET takes: asked of the table, by what the source says."""
    table = read("server", "settings", "config_table.c")
    rows = re.findall(r'\{"([a-z-]+)", BZS_.*?BZS_(CHANGES|FIXED|PROTECTED|RELOADS)\}', table, re.S)
    expect({name for name, _ in rows} == names, "the rows of the table: %r" % (set(dict(rows)) ^ names))
    return {name for name, change in rows if change == "CHANGES"}


def check_settings(server):
    """Every setting is in the manual page, in the annotated file and in docs/settings.md, and nothing else is."""
    names = set(re.findall(r"^  --([a-z-]+)", run(server, "--help").stdout, re.M))
    expect(len(names) > 40, "--help names the settings: %r" % names)
    page = read("server", "packaging", "man", "blitzdb.conf.5")
    items = re.findall(r"^\.It Cm ([a-z-]+)(.*)$", page, re.M)
    expect({name for name, _ in items} - NO_SETTINGS == names, "blitzdb.conf(5): %r" % ({n for n, _ in items} ^ names))
    marked = {name for name, rest in items if rest.endswith("No *")}
    expect(marked == changeable(server, names), "marked with *: %r" % (marked ^ changeable(server, names)))
    lines = re.findall(r"^(?:# )?([a-z-]+) (?=\S)", read("server", "packaging", "blitzdb.conf"), re.M)
    missing = names - set(lines)
    expect(not missing, "blitzdb.conf lacks %r" % missing)
    documented = set(re.findall(r"^\| `([a-z-]+)` \|", read("docs", "settings.md"), re.M))
    expect(names <= documented, "docs/settings.md lacks %r" % (names - documented))


def check_annotated(server):
    """The annotated file is in order, and so is every line of it that is a comment now."""
    with tempfile.TemporaryDirectory(prefix="blitzdb-test-") as folder:
        text = read("server", "packaging", "blitzdb.conf")
        text = text.replace("/var/log/blitzdb/", folder + "/")  # which packages make
        text = text.replace("/var/lib/blitzdb/users.acl", os.devnull)  # which the operator makes
        path = os.path.join(folder, "blitzdb.conf")
        known = r"(?m)^# (?=[a-z-]+ )(?!requirepass|include)(?=(?:%s) )"
        names = re.findall(r"^  --([a-z-]+)", run(server, "--help").stdout, re.M) + ["rename-command"]
        for content in (text, re.sub(known % "|".join(names), "", text)):
            with open(path, "w") as file:
                file.write(content)
            done = run(server, path, "--check-config")
            expect((done.returncode, done.stdout[:3]) == (0, "OK:"), "%s:\n%s" % (done, content))


def lint(pages):
    """mandoc finds nothing to say."""
    expect(pages, "there are manual pages")
    done = run("mandoc", "-T", "lint", "-W", "warning", *pages)
    expect((done.returncode, done.stdout) == (0, ""), done.stdout)


def check_programs(folder, pages):
    """Every program has a page, and page and --help name the same options; the server's are in blitzdb.conf(5)."""
    known = {os.path.basename(page)[:-2]: page for page in pages if page.endswith(".1")}
    programs = [name for name in os.listdir(folder) if name.startswith("blitzdb-")]
    expect(len(programs) >= 4, "the programs are in %s: %r" % (folder, programs))
    for name in programs:
        expect(name in known, "%s has no page" % name)
        if name == "blitzdb-server":
            continue
        told = set(re.findall(r"(?<![\w-])--([a-z][a-z-]*)", run(os.path.join(folder, name), "--help").stdout))
        shown = set(re.findall(r"(?:\bFl -|--)([a-z][a-z-]*)", read(known[name])))
        expect(told <= shown, "%s(1) lacks %r" % (name, told - shown))


def check_units(server):
    """systemd understands every line of the units, and finds little to attack."""
    with tempfile.TemporaryDirectory(prefix="blitzdb-test-") as folder:
        for name in ("blitzdb-server.service", "blitzdb@.service"):
            with open(os.path.join(ROOT, "server", "packaging", "systemd", name + ".in")) as file:
                text = file.read().replace("@CMAKE_INSTALL_FULL_BINDIR@/blitzdb-server", server)
            text = text.replace("@BLITZDB_CONFIG_DIR@", "/etc/blitzdb")
            path = os.path.join(folder, name.replace("@", "@one"))
            with open(path, "w") as file:
                file.write(text)
            paced = re.search(r"^StartLimitIntervalSec=0$(?s:.*)^RestartSec=[1-9]", text, re.M)
            expect(paced, "%s gives up when an address is late" % name)
            expect("RuntimeDirectory=blitzdb/%i" in text or "RuntimeDirectoryPreserve=yes" in text, "shared sockets")
            done = run("systemd-analyze", "verify", "--man=no", path)
            about = [line for line in done.stdout.splitlines() if "blitzdb" in line]
            expect(done.returncode == 0 and not about, "%s: %s" % (name, done.stdout))
            done = run("systemd-analyze", "security", "--offline=true", "--threshold=20", path)
            expect(done.returncode == 0, "%s is exposed: %s" % (name, done.stdout[-400:]))
        path = shutil.copy(os.path.join(ROOT, "server", "packaging", "systemd", "blitzdb-server.socket"), folder)
        done = run("systemd-analyze", "verify", "--man=no", path)
        expect(done.returncode == 0 and "blitzdb" not in done.stdout, "the socket unit: " + done.stdout)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--library-pages", help="folder with the pages of the library's functions")
    options = parser.parse_args()
    pages = glob.glob(os.path.join(ROOT, "server", "**", "*.[1-9]"), recursive=True)
    lint(pages)
    check_programs(os.path.dirname(options.server), pages)
    if options.library_pages:
        lint(glob.glob(os.path.join(options.library_pages, "*.3")))
    check_settings(options.server)
    check_annotated(options.server)
    check_units(options.server)


if __name__ == "__main__":
    sys.exit(main())
