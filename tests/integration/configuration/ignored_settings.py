#!/usr/bin/python3
"""Every setting of Redis that this server does not implement is either harmless to ignore, or refused.

    ignored_settings.py --server build/dev/bin/blitzdb-server --groups=1 [CASE...]

A setting that is added to server/settings/config_inert.c must be classified here.
"""

import argparse
import contextlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
from group_process import Group, Member, ask_all  # noqa: E402
from server_process import TIMEOUT_S, ServerProcess, free_port, stopped_at_end  # noqa: E402
from wire import Failure, client_of, expect  # noqa: E402

# Ignoring any value of these loses no data, widens no access and misdirects no client. The keys say why.
HARMLESS = {
    "It only tunes speed or memory.": """
        active-defrag-cycle-max active-defrag-cycle-min active-defrag-cycle-us active-defrag-ignore-bytes
        active-defrag-max-scan-fields active-defrag-threshold-lower active-defrag-threshold-upper active-expire-effort
        activedefrag activerehashing aof-rewrite-cpulist aof_rewrite_cpulist aof-rewrite-incremental-fsync
        auto-aof-rewrite-min-size auto-aof-rewrite-percentage bgsave-cpulist bgsave_cpulist bio-cpulist bio_cpulist
        disable-thp dynamic-hz hz io-threads io-threads-do-reads jemalloc-bg-thread lazyfree-lazy-eviction
        lazyfree-lazy-expire lazyfree-lazy-server-del lazyfree-lazy-user-del lazyfree-lazy-user-flush lfu-decay-time
        lfu-log-factor lookahead max-new-connections-per-cycle max-new-tls-connections-per-cycle
        maxmemory-eviction-tenacity maxmemory-samples mptcp oom-score-adj oom-score-adj-values prefetch-batch-max-size
        rdb-save-incremental-fsync rdbcompression server-cpulist server_cpulist tcp-keepalive-probes""",
    "It only changes logs, statistics or labels.": """
        always-show-logo availability-zone cluster-announce-human-nodename cluster-compatibility-sample-ratio
        cluster-slot-migration-log-max-len cluster-slot-stats-enabled commandlog-large-reply-max-len
        commandlog-large-request-max-len commandlog-reply-larger-than commandlog-request-larger-than crash-log-enabled
        crash-memcheck-enabled extended-redis-compatibility ignore-warnings key-memory-histograms log-timestamp-format
        proc-title-template set-proc-title slowlog-entry-max-argc slowlog-entry-max-string-len""",
    "It only changes the order of results.": "hash-seed locale-collate",
    "This server always takes the safer choice.": """
        aof-load-corrupt-tail-max-size cluster-allow-reads-when-down cluster-config-save-behavior hide-user-data-from-log
        no-appendfsync-on-rewrite propagation-error-behavior rdb-version-check rdbchecksum replica-ignore-disk-write-errors
        replica-read-only sanitize-dump-payload slave-read-only""",
    "It is about files of Redis. The log warns if such files are found.": """
        aof-disable-auto-gc aof-timestamp-enabled aof-use-rdb-preamble appenddirname appendfilename cluster-config-file
        dbfilename rdb-del-sync-files""",
    "It is about a feature whose use fails with an error.": """
        array-slice-size array-sparse-kmax array-sparse-kmin cluster-databases rdma-bind rdma-completion-vector rdma-rx-size
        stream-idmp-duration stream-idmp-maxsize tls-dh-params-file vset-force-single-threaded-execution""",
    "Members authenticate each other with group-secret or tls-cert-file, or fail to connect.": """
        masterauth masteruser primaryauth primaryuser tls-client-cert-file tls-client-key-file tls-client-key-file-pass""",
    "It is about the replication of Redis. A group commits by majority, and group-max-lag limits stale reads.": """
        cluster-allow-pubsubshard-when-down cluster-allow-replica-migration cluster-blacklist-ttl cluster-link-sendbuf-limit
        cluster-manual-failover-timeout cluster-migration-barrier cluster-node-timeout cluster-replica-validity-factor
        cluster-require-full-coverage cluster-slave-validity-factor cluster-slot-migration-handoff-max-lag-bytes
        cluster-slot-migration-write-pause-timeout dual-channel-replication-enabled min-replicas-max-lag min-slaves-max-lag
        repl-backlog-size repl-backlog-ttl repl-disable-tcp-nodelay repl-diskless-load repl-diskless-sync
        repl-diskless-sync-delay repl-diskless-sync-max-replicas repl-mptcp repl-ping-replica-period repl-ping-slave-period
        repl-timeout replica-announced replica-full-sync-buffer-limit replica-ignore-maxmemory replica-lazy-flush
        replica-serve-stale-data shutdown-timeout slave-ignore-maxmemory slave-lazy-flush slave-serve-stale-data
        slot-migration-max-failover-repl-bytes""",
    "Queries are limited by search-timeout, search-memory-limit and search-reply-limit, and never return a part.": """
        search-max-aggregate-results search-max-prefix-expansions search-max-search-results search-min-prefix
        search-on-timeout""",
    "Each client has limits of its own, which a warning names.": "maxmemory-clients",
}

# Each line is refused with a message that contains the fix.
REFUSED = {
    "aof-load-truncated no": "blitzdb-check",
    "cluster-enabled yes": "'group'",
    "enable-module-command yes": "leave it out",
    "enable-protected-configs yes": "leave it out",
    "import-mode yes": "blitzdb-cli import",
    "min-replicas-to-write 2": "'group'",
    "min-slaves-to-write 2": "'group'",
    "rdma-port 6380": "leave it out",
    "replicaof 127.0.0.1 1": "'group'",
    "slaveof 127.0.0.1 1": "'group'",
    "socket-mark-id 7": "firewall",
    "tls-cluster yes": "'group-tls'",
    "tls-replication yes": "'group-tls'",
    "unixsocketgroup staff": "leave it out",
}

# The same on a member only. The second value is accepted there, because it agrees with MEMBER.
REFUSED_ON_MEMBER = {
    "cluster-announce-bus-port 17001": ("'group-address", "17000"),
    "cluster-announce-client-ipv4 127.0.0.9": ("'cluster-announce-ip'", "127.0.0.1"),
    "cluster-announce-client-ipv6 ::1": ("'cluster-announce-ip'", '""'),
    "cluster-announce-client-port 6379": ("'cluster-announce-ip'", "7000"),
    "cluster-announce-client-tls-port 6379": ("'cluster-announce-ip'", "7000"),
    "cluster-port 17001": ("'group-port'", "17000"),
    "cluster-replica-no-failover yes": ("group-replica yes", "no"),
    "cluster-slave-no-failover yes": ("group-replica yes", "no"),
    "replica-announce-ip 127.0.0.9": ("'cluster-announce-ip'", "127.0.0.1"),
    "replica-announce-port 7001": ("'cluster-announce-ip'", "7000"),
    "replica-priority 0": ("group-replica yes", "10"),
    "slave-announce-ip 127.0.0.9": ("'cluster-announce-ip'", "127.0.0.1"),
    "slave-announce-port 7001": ("'cluster-announce-ip'", "7000"),
    "slave-priority 0": ("group-replica yes", "10"),
}

MEMBER = "group-address 127.0.0.1:7000@17000\ngroup 127.0.0.1:7000@17000,127.0.0.1:7001,127.0.0.1:7002\n"


def check(options, text, *arguments):
    """Returns what --check-config finds wrong with a configuration that has a directory."""
    with tempfile.TemporaryDirectory(prefix="blitzdb-test-") as folder:
        done = subprocess.run([options.server, "-", "--dir", folder, *arguments, "--check-config"], input=text,
                              capture_output=True, text=True, timeout=TIMEOUT_S)
    expect(done.returncode == (1 if done.stderr else 0), "%r: %r" % (text, done))
    return done.stderr


def accepts(options, text, *arguments):
    said = check(options, text, *arguments)
    expect(said == "", "%r is accepted: %s" % (text, said))


def refuses(options, line, fix, base=""):
    said = check(options, line + "\n" + base)
    expect("standard input:1: '" + line.split()[0] in said and fix in said, "%r is refused: %r" % (line, said))


def case_classification(options):
    table = Path(__file__).parents[3].joinpath("server", "settings", "config_inert.c").read_text()
    defaults = dict(re.findall(r'\{"([\w-]+)", "(.*)", BZS_INERT', table))
    harmless = " ".join(HARMLESS.values()).split()
    names = harmless + [line.split()[0] for line in (*REFUSED, *REFUSED_ON_MEMBER)]
    expect(sorted(names) == sorted(defaults), "not classified, or no longer ignored: %r" % (set(names) ^ set(defaults)))
    for base in ("", MEMBER) if options.groups else ("",):
        accepts(options, base + "".join('%s "%s"\n' % pair for pair in defaults.items()))
        accepts(options, base + "".join(name + " 77\n" for name in harmless))
        for line, fix in REFUSED.items():
            refuses(options, line, fix, base)
    accepts(options, "\n".join(REFUSED_ON_MEMBER))
    for line, (fix, agreeing) in REFUSED_ON_MEMBER.items() if options.groups else ():
        refuses(options, line, fix, MEMBER)
        accepts(options, MEMBER + line.split()[0] + " " + agreeing)


def case_conditions(options):
    """The last value counts, from any source, and other settings can make it harmless."""
    expect("command line: 'min-replicas-to-write 1'" in check(options, "", "--min-replicas-to-write", "1"), "an option")
    expect(check(options, "import-mode yes\nsocket-mark-id 1").count("not supported") == 2, "all are named at once")
    accepts(options, "min-replicas-to-write 1", "--min-replicas-to-write", "0")
    accepts(options, "min-replicas-to-write 1\nmin-replicas-max-lag 0")
    accepts(options, "aof-load-truncated no\nappendonly no")
    if options.groups:
        accepts(options, MEMBER + "min-replicas-to-write 1")
        accepts(options, "group-address localhost\ncluster-announce-hostname LocalHost\ncluster-announce-ip 127.0.0.1\n"
                         "cluster-preferred-endpoint-type hostname")
        accepts(options, "group-address [::1]:7000@17000\ncluster-announce-ip 0::1")
        accepts(options, MEMBER + "cluster-announce-ip 192.0.2.1\nreplica-announce-ip 192.0.2.1")
        refuses(options, "replica-announce-port 7000", "'cluster-announce-port'", MEMBER + "cluster-announce-port 1")
        for line in ("cluster-announce-ip 0.0.0.0", "cluster-announce-hostname db.test:6379"):
            refuses(options, line, "without a port", MEMBER)
            accepts(options, line)
        refuses(options, "bind-source-addr db.test", "must be an address", MEMBER)


def case_running_server(options):
    """CONFIG SET ignores nothing, unused passwords are hidden, and the log names what the operator should know."""
    with tempfile.TemporaryDirectory(prefix="blitzdb-test-") as folder:
        Path(folder, "shop.rdb").touch()
        arguments = ("--dir", folder, "--dbfilename", "shop.rdb", "--masterauth", "sesame", "--maxmemory-clients", "5%")
        with stopped_at_end(ServerProcess(options.server, *arguments)) as server:
            expect("shop.rdb is a Redis file" in server.output and "client-output-buffer-limit" in server.output, server.output)
            expect(b"sesame" not in Path("/proc/%d/cmdline" % server.process.pid).read_bytes(), "ps shows no password")
            client = client_of(server)
            expect(client.ask("CONFIG", "SET", "bind-source-addr", "") == b"OK", "0.1.1 accepted the default")
            for line in (*REFUSED, *REFUSED_ON_MEMBER, "bind-source-addr 127.0.0.1"):
                expect(isinstance(client.ask("CONFIG", "SET", *line.split()[:2]), Failure), line)


def case_rewrite(options):
    """CONFIG REWRITE saves no endpoint that an ignored setting contradicts, because the next start would fail."""
    class MemberWithFile(Member):
        def command(self):
            Path(self.folder, "conf").write_text("replica-announce-ip 127.0.0.1\n")
            return [self.program, self.folder + "/conf", *super().command()[1:]]

    if not options.groups:
        return
    with Group(options.server, size=1, member=MemberWithFile) as group:
        client = group.leader().client()
        ask_all(client, [("CONFIG", "REWRITE"), ("CONFIG", "SET", "cluster-announce-ip", "127.0.0.2")])
        expect("conf:1: 'replica-announce-ip" in str(client.ask("CONFIG", "REWRITE")), "the refusal names the line")
        Path(group.members[0].folder, "conf").write_text("")
        ask_all(client, [("CONFIG", "REWRITE")])


def case_shutdown_on_signal(options):
    for number, name in ((signal.SIGTERM, "shutdown-on-sigterm"), (signal.SIGINT, "shutdown-on-sigint")):
        arguments = ("--dir", "DATA", "--appendonly", "no", "--save", "", "--" + name, "now", "save")
        with stopped_at_end(ServerProcess(options.server, *arguments)) as server:
            client_of(server).ask("SET", "k", "saved")
            expect(server.signal(number) == 0, "it ends")
            server.start()
            client = client_of(server)
            expect(client.ask("GET", "k") == b"saved", "the signal has saved the key")
            expect(client.ask("CONFIG", "GET", name)[1] == b"save now", "CONFIG GET shows the options")
            for wrong in ("save nosave", "later", ""):
                expect(isinstance(client.ask("CONFIG", "SET", name, wrong), Failure), wrong)
            expect(client.ask("CONFIG", "SET", "save", "3600 1", name, "nosave failover") == b"OK", "they can be changed")
            client.ask("SET", "k", "discarded")
            expect(server.signal(number) == 0, "it ends")
            server.start()
            client = client_of(server)
            expect(client.ask("GET", "k") == b"saved", "nosave has kept the old snapshot")
            client.ask("CONFIG", "SET", name, "save force")
            client.ask("SET", "k", "cannot be saved")
            shutil.rmtree(server.data)
            server.signal(number)
            expect("keeps running" not in server.said(), "force ends it although the snapshot fails")
    with stopped_at_end(ServerProcess(options.server)) as server:
        expect("memory only" in client_of(server).ask("CONFIG", "SET", "shutdown-on-sigint", "save"), "nowhere to save")
        status, said = server.refuse("--shutdown-on-sigterm", "save", "--check-config")
        expect(status == 1 and "set 'dir'" in said, said)
    accepts(options, 'shutdown-on-sigterm "nosave now"')


def case_source_address(options):
    """This test plays the other member of a group, and sees where the connection comes from."""
    if not options.groups:
        return
    with contextlib.ExitStack() as stack:
        peer = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="blitzdb-test-"))
        peer.settimeout(TIMEOUT_S)
        port = free_port()
        own, other = "127.0.0.1:%d@%d" % (port, free_port()), "127.0.0.1:%d@%d" % (free_port(), peer.getsockname()[1])
        server = subprocess.Popen([options.server, "--port", str(port), "--dir", folder, "--group-address", own, "--group",
                                   own + "," + other, "--bind-source-addr", "127.0.0.2"], stdout=subprocess.DEVNULL)
        stack.callback(server.wait)
        stack.callback(server.kill)
        connection, (host, _) = peer.accept()
        connection.close()
        expect(host == "127.0.0.2", "the connection comes from " + host)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--groups", type=int, required=True)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    for name in options.cases or [name[5:] for name in globals() if name.startswith("case_")]:
        globals()["case_" + name](options)
        print("ok", name, flush=True)


if __name__ == "__main__":
    main()
