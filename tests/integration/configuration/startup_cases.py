"""Options, environment variables and relative paths at the start: startup_cases.py --server PROGRAM [CASE...]"""

import argparse
import os
import subprocess

from access_cases import Place, check
from access_stream import must
from server_process import TIMEOUT_S, ServerProcess, stopped_at_end
from wire import client_of, expect


def start(place, *arguments, **variables):
    server = ServerProcess(place.program, *arguments, cwd=place.files.path(""), env={**os.environ, **variables})
    place.server = place.enter_context(stopped_at_end(server))
    return client_of(server)


def check_config(place, *arguments, text="", **variables):
    """Returns whether the settings are accepted, and all messages."""
    done = subprocess.run([place.program, "--check-config", *arguments], input=text, text=True, capture_output=True,
                          cwd=place.files.path(""), env={**os.environ, **variables}, timeout=TIMEOUT_S)
    return done.returncode == 0, done.stderr


def expect_settings(client, settings):
    for name, value in settings.items():
        check(client, "CONFIG GET " + name, [name.encode(), value.encode()])


def case_options(place):
    place.files.write("more.conf", "tcp-keepalive 7\n")
    client = start(place, "--maxmemory 700mb", '--syslog-ident "a b"', "--dir data", "--save 60", "1", "--include", "more.conf",
                   "--rename-command", "keys", "", "--user u on >secret +@all", "--requirepass secret")
    must(client, "AUTH secret", "AUTH u secret")
    expect_settings(client, {"maxmemory": "734003200", "syslog-ident": "a b", "save": "60 1", "tcp-keepalive": "7"})
    check(client, "KEYS *", "ERR unknown command")
    with open("/proc/%d/cmdline" % place.server.process.pid) as command_line:
        expect("secret" not in command_line.read(), "the process list shows no password")
    client = start(place, "--dir", "other", "--appendonly", "no", "--save", "--requirepass", "--secret", "--syslog-ident", "-")
    must(client, "AUTH --secret")
    expect_settings(client, {"save": "", "syslog-ident": "-"})


def case_standard_input_last(place):
    expect(check_config(place, "--appendonly", "yes", "-", text="dir data\n")[0], "the directory comes from standard input")


def case_refused_options(place):
    for arguments in (["--requirepass", "--port", "1"], ["--requirepass my secret"], ["--requirepass=secret"], ["-- "],
                      ["--requirepass \u201csecret\u201d"], ["--requirepass " + "secret" * 1000], ["--maxmemory 1mb --port 1"]):
        is_accepted, said = check_config(place, *arguments)
        expect(not is_accepted and said.startswith("command line: ") and "secret" not in said, "%s: %s" % (arguments, said))


def case_unknown_variables(place):
    names = "VERSION HOME HOST URL USER PASSWORD BIN DATA DATA_DIR DATABASE DB CONFIG CFGFILE IMAGE TAG UID PID TLS HTTP_HOST".split()
    services = {"BLITZDB_PORT": "tcp://127.0.0.1:6379", "BLITZDB_SERVICE_HOST": "127.0.0.1"}
    client = start(place, BLITZDB_LUA_TIME_LIMIT="7", BLITZDB_HZ="20", **services, **{"BLITZDB_" + name: "secret" for name in names})
    expect_settings(client, {"busy-reply-threshold": "7"})
    said = place.server.output
    expect(all("BLITZDB_%s is not a setting" % name in said for name in names), said)
    expect(said.count("is not a setting") == len(names) and "secret" not in said, said)
    is_accepted, said = check_config(place, BLITZDB_REQUIREPASS="secret\r", BLITZDB_REQUIREPASS_FILE="file")
    expect(is_accepted and "BLITZDB_REQUIREPASS contains a line break" in said, said)


def case_misspelt_variables(place):
    for name, meant in (("PROT", "PORT"), ("DRI", "DIR"), ("MAX_MEMORY", "MAXMEMORY"), ("maxmemory", "MAXMEMORY"),
                        ("REQUIERPAS", "REQUIREPASS"), ("REQUIRE_PASS", "REQUIREPASS"), ("REQUIREPASS_FILE", "REQUIREPASS"),
                        ("ACL_FILE", "ACLFILE"), ("TLSPORT", "TLS_PORT"), ("UNIX_SOCKET_PERM", "UNIXSOCKETPERM")):
        is_accepted, said = check_config(place, **{"BLITZDB_" + name: "secret"})
        expect(not is_accepted and "use BLITZDB_%s," % meant in said and "secret" not in said, "%s: %s" % (name, said))
    expect(not check_config(place, BLITZDB_REPLICAOF="127.0.0.1 1")[0], "an unsupported setting is still refused")


def case_paths_inside_dir(place):
    os.makedirs(place.files.path("data/run"))
    place.files.write("data/users.acl", "user inside on nopass\n")
    place.files.write("data/one.conf", "tcp-keepalive 7\n")
    place.files.write("data/two.inc", "maxclients 77\n")
    options = ("--aclfile", "users.acl", "--dir", "data", "--include", "one.conf", "--include", "*.inc")
    client = start(place, *options, "--pidfile", "run/pid")
    expect_settings(client, {"tcp-keepalive": "7", "maxclients": "77"})
    must(client, "ACL SETUSER new", "ACL SAVE", "ACL LOAD")
    check(client, "ACL USERS", [b"default", b"inside", b"new"])
    expect("user new" in place.files.read("data/users.acl") and place.files.read("data/run/pid"), "the files are inside dir")
    place.server.stop()

    place.files.write("users.acl", "user outside on nopass\n")
    check(start(place, *options, "--pidfile", "pid"), "ACL USERS", [b"default", b"outside"])
    expect(place.files.read("pid") and "data/users.acl exists too" in place.server.output, "the working directory comes first")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("cases", nargs="*", default=[name[5:] for name in globals() if name.startswith("case_")])
    options = parser.parse_args()
    for name in options.cases:
        print(name, flush=True)
        with Place(os.path.abspath(options.server)) as place:
            globals()["case_" + name](place)


if __name__ == "__main__":
    main()
