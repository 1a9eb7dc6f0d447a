#!/usr/bin/python3
"""Programs of others, unmodified, each on a durable server of its own.

    run.py --server build/dev/bin/blitzdb-server NAME...              these; exit status 1 if one does not work
    run.py --server build/dev/bin/blitzdb-server --table PAGE         all, and the table of that page is written anew
    run.py --server build/dev/bin/blitzdb-server --group [NAME...]    on the leader of three, which must end up equal
    run.py --redis redis-server [NAME...]                             the same on Redis, to see whose fault it is

A file of programs/ finds its server at 127.0.0.1:$PORT and ends with 0 if the job was done. Its first line is a comment,
"Title (npm or Debian: packages): what it does", with the program's own package first. What is missing is installed: that
of npm into build/applications, that of Debian as tests/run.sh does it.
"""

import argparse
import contextlib
import fcntl
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "tests/integration/support"))
from group_process import Group  # noqa: E402
from redis_process import RedisProcess  # noqa: E402
from server_process import TIMEOUT_S, ServerProcess, free_port, stopped_at_end  # noqa: E402
from wire import client_of  # noqa: E402

MODULES = ROOT / "build/applications"
MANIFEST = json.loads((HERE / "package.json").read_text())
INTERPRETERS = {".mjs": ["node"], ".py": ["/usr/bin/python3", "-B"], ".rb": ["ruby", "-W0"], ".php": ["php"], ".sh": ["sh"]}
# Groups of COMMAND DOCS that are worth telling.
FEATURES = {
    b"string": "strings",
    b"hash": "hashes",
    b"list": "lists",
    b"set": "sets",
    b"sorted-set": "sorted sets",
    b"stream": "streams",
    b"pubsub": "pub/sub",
    b"transactions": "transactions",
    b"scripting": "scripts",
    b"search": "search",
}


def install_from_npm(packages):
    """Installs the packages, and returns the version of the first one."""
    is_test = set(packages) <= set(MANIFEST["dependencies"])
    wanted = {**MANIFEST["dependencies"], **({} if is_test else MANIFEST["devDependencies"])}
    MODULES.mkdir(parents=True, exist_ok=True)
    with open(MODULES / "installed", "a+") as installed:
        fcntl.flock(installed, fcntl.LOCK_EX)  # The tests of two builds may run at the same time.
        installed.seek(0)
        if not wanted.items() <= json.loads(installed.read() or "{}").items():
            installed.truncate(0)
            (MODULES / "package.json").write_text(json.dumps({"dependencies": wanted}))
            quietly = ["--loglevel=error", "--no-audit", "--no-fund"]
            subprocess.run(["npm", "install", "--ignore-scripts", "--legacy-peer-deps", *quietly], cwd=MODULES, check=True)
            json.dump(wanted, installed)
    return wanted[packages[0]]


def install_from_debian(packages):
    """Installs the packages, and returns the upstream version of the first one."""
    probes = "\n".join("%s dpkg -s %s | grep -q 'ok installed'" % (name, name) for name in packages)
    subprocess.run(["sh", "-c", '. tests/common.sh && install_missing "$0"', probes], cwd=ROOT, check=True)
    version = subprocess.check_output(["dpkg-query", "-Wf", "${source:Upstream-Version}", packages[0]], text=True)
    return version.split("+")[0]


def read_header(path):
    """Returns the title, the source, the packages and the workload that the first line of a program names."""
    return re.match(r".*?(?://|#) (.+) \((npm|Debian|conda-forge): (.+?)\): (.+)", path.read_text()).groups()


def install(source, packages):
    return (install_from_npm if source == "npm" else install_from_debian)(packages.split())


def execute(path, port):
    """Runs a copy of the program in a folder from which node finds the modules. Returns its output if it fails."""
    MODULES.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=MODULES) as folder, tempfile.TemporaryFile("w+", errors="replace") as output:
        shutil.copy(HERE / "support.mjs", folder)
        work = Path(folder, "work")
        work.mkdir()
        command = [*INTERPRETERS[path.suffix], shutil.copy(path, work / ("program" + path.suffix))]
        streams = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output}
        process = subprocess.Popen(command, cwd=work, env={**os.environ, "PORT": str(port)}, start_new_session=True, **streams)
        try:
            status = process.wait(TIMEOUT_S)
        except subprocess.TimeoutExpired:
            status = "none in %d s" % TIMEOUT_S
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)  # with the workers that it has started
        output.seek(0)
        return None if status == 0 else "%s\nexit status: %s" % (output.read(), status)


def hidden_errors(client, has_default_options):
    """Asks the server for errors, because programs swallow them. Two are expected: NOSCRIPT tells a client to send its
    script, and Redis OM drops an index before it creates it. With its default options, ioredis also follows each HELLO with
    a command that only Redis Enterprise has (see support.mjs).
    """
    codes = [name.removeprefix("errorstat_") for name in client.info("errorstats") if name != "errorstat_NOSCRIPT"]
    failed_drops = client.info("commandstats").get("cmdstat_ft.dropindex", "").partition("failed_calls=")[2]
    if client.info("errorstats").get("errorstat_Unknown") == "count=" + failed_drops:
        codes.remove("Unknown")
    if has_default_options and "ERR" in codes:
        errors, hellos = client.info("errorstats")["errorstat_ERR"], client.info("commandstats").get("cmdstat_hello", "0")
        if int(re.search(r"\d+", errors)[0]) <= int(re.search(r"\d+", hellos)[0]):
            codes.remove("ERR")
    return "it ends well, but got errors: " + ", ".join(codes) if codes else None


def features_used(client):
    names = [name.removeprefix("cmdstat_") for name in client.info("commandstats")]
    groups = {client.as_map(document)[b"group"] for document in client.ask_map("COMMAND", "DOCS", *names).values()}
    return ", ".join(feature for group, feature in FEATURES.items() if group in groups)


def reason_in(failure):
    unknown = re.search(r"unknown command '([^']+)'", failure)
    return "it needs " + unknown[1] if unknown else failure.splitlines()[-1]


@contextlib.contextmanager
def leader_of_three(program):
    with Group(program, "--threads", "2") as group:
        yield group.leader()
        group.digest()


def running(options):
    if options.redis:
        return stopped_at_end(RedisProcess("--bind", "127.0.0.1", program=options.redis, port=free_port()))
    if options.group:
        return leader_of_three(options.server)
    return stopped_at_end(ServerProcess(options.server, "--dir", "DATA", "--threads", "2"))


def try_program(path, options):
    """Runs a program, and returns the cells of its row in the table."""
    title, source, packages, job = read_header(path)
    version = install(source, packages)
    with running(options) as server:
        failure = execute(path, server.port)
        with contextlib.closing(client_of(server)) as client:
            failure = failure or hidden_errors(client, has_default_options=path.parent.name == "examples")
            features = features_used(client)
    print("%s: %s" % (path.stem, "FAILED\n" + failure if failure else "works"), flush=True)
    return ["%s %s (%s)" % (title, version, source), job, features, "no: " + reason_in(failure) if failure else "yes"]


def write_table(page, rows, total):
    """Replaces the text between the two marks."""
    lines = [total, "", "| Program | Workload | Features used |", "|---|---|---|"]
    for program, job, features, works in sorted(rows, key=lambda row: row[0].lower()):
        lines.append("| %s | %s | %s |" % (program, job, features if works == "yes" else "FAILS" + works.removeprefix("no")))
    before, _, behind = re.split(r"(?<=<!-- table -->)|(?=<!-- end of table -->)", page.read_text())
    page.write_text("\n\n".join([before, "\n".join(lines), behind]))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    servers = parser.add_mutually_exclusive_group(required=True)
    servers.add_argument("--server")
    servers.add_argument("--redis")
    parser.add_argument("--group", action="store_true")
    parser.add_argument("--table", type=Path)
    parser.add_argument("names", nargs="*", help="of files in programs/, without the ending, or paths of other such files")
    options = parser.parse_args()
    programs = {path.stem: path for path in sorted((HERE / "programs").glob("*.*"))}
    rows = [try_program(programs.get(name, Path(name)), options) for name in options.names or programs]
    working = sum(row[-1] == "yes" for row in rows)
    total = "%d of %d programs work." % (working, len(rows))
    print(total)
    if options.table:
        write_table(options.table, rows, total)
    return int(working < len(rows) and not options.table)


if __name__ == "__main__":
    sys.exit(main())
