"""Cases of end_to_end.py: settings from files and from clients, and what they do to a running server."""

import json
import os
import select
import signal
import socket
import subprocess
import tempfile

from attack_tools import wait_until
from redis_process import RedisProcess
from server_process import TIMEOUT_S, ServerProcess, ServiceManager, stopped_at_end
from wire import Client, Failure, ask, connect, expect, receive_rest


class Files:
    """A folder for configuration files; goes with the block."""

    def __enter__(self):
        self.folder = tempfile.TemporaryDirectory(prefix="blitzdb-test-")
        return self

    def __exit__(self, *_):
        self.folder.cleanup()

    def path(self, name):
        return os.path.join(self.folder.name, name)

    def write(self, name, text, mode=0o600):
        with open(self.path(name), "w") as file:
            file.write(text)
        os.chmod(self.path(name), mode)
        return self.path(name)

    def read(self, name):
        with open(self.path(name)) as file:
            return file.read()


class ConfiguredServer(ServerProcess):
    """A server with a configuration file, which comes before the options."""

    def __init__(self, program, config, *arguments, **popen):
        self.prefix = ()
        self.config = config
        super().__init__(program, *arguments, **popen)

    def command(self):
        return [self.program, self.config]


def case_config_set(program):
    """CONFIG SET changes the running server, all settings or none, and REWRITE makes that last."""
    with Files() as files:
        config = files.write("blitzdb.conf", "# mine\nmaxmemory 64mb\ndir DATA\nmaxclients 100\n")
        files.write("blitzdb.conf", files.read("blitzdb.conf").replace("DATA", files.path("data")), 0o640)
        server = ConfiguredServer(program, config, "--threads", "2")
        try:
            client, other = Client(server), connect(server)
            expect(isinstance(client.ask("CONFIG", "SET", "timeout", "7", "maxmemory", "x"), Failure), "refused")
            expect(client.ask_map("CONFIG", "GET", "timeout") == {b"timeout": b"0"}, "none of both")
            ask(other, "CONFIG", "SET", "maxmemory", "1mb", "maxmemory-policy", "noeviction", answer=b"+OK\r\n")
            replies = {client.ask("SET", "k%d" % number, b"x" * 1000) for number in range(3000)}
            expect(any(str(reply).startswith("OOM") for reply in replies), "the limit is in force: %r" % replies)
            ask(other, "CONFIG", "SET", "maxmemory", "0", "appendfsync", "always", answer=b"+OK\r\n")
            expect(client.ask("SET", "k", "v") == b"OK", "and raised again")
            expect(client.ask("CONFIG", "SET", "maxclients", "2") == b"OK", "fewer clients")
            expect(receive_rest(connect(server)) == b"-ERR max number of clients reached\r\n", "a third one is refused")
            expect(client.ask("CONFIG", "SET", "maxclients", "200") == b"OK", "more clients")
            expect(client.ask("CONFIG", "SET", "save", "") == b"OK", "no snapshots")
            expect(client.ask("CONFIG", "REWRITE") == b"OK", "REWRITE")
            ask(connect(server), "PING", answer=b"+PONG\r\n")
            expect(server.signal(signal.SIGTERM) == 0, "the server ends")
            text = files.read("blitzdb.conf")
            expect(text.startswith("# mine\nmaxmemory 0\ndir ") and "\nmaxclients 200\n" in text, "the file: " + text)
            expect('\nsave ""\n' in text, "the file: " + text)
            expect(os.stat(config).st_mode & 0o777 == 0o640, "its mode stays")
            server.start()
            found = Client(server).ask_map("CONFIG", "GET", "appendfsync", "maxclients", "maxmemory")
            expect(found == {b"appendfsync": b"always", b"maxclients": b"200", b"maxmemory": b"0"}, "%r" % found)
        finally:
            server.stop()


def case_config_rewrite_without_file(program):
    """Without a file there is nothing to rewrite, without a folder nothing to save, and no log to sync."""
    server = ServerProcess(program)
    try:
        client = connect(server)
        ask(client, "CONFIG", "REWRITE", answer=b"-ERR The server is running without a config file\r\n")
        why = b"-ERR CONFIG SET failed (possibly related to argument '%s') - this server %s\r\n"
        ask(client, "CONFIG", "SET", "save", "60 1", answer=why % (b"save", b"keeps its data in memory only"))
        answer = why % (b"appendfsync", b"has no log that could be synced")
        ask(client, "CONFIG", "SET", "appendfsync", "always", answer=answer)
        ask(client, "CONFIG", "SET", "save", "", "appendfsync", "no", answer=b"+OK\r\n")
    finally:
        server.stop()


def case_long_path_of_config(program):
    """INFO names the configuration file as a whole, however long its path is."""
    with Files() as files:
        folder = "/".join(["d" * 200] * 5)
        os.makedirs(files.path(folder))
        config = files.write(folder + "/blitzdb.conf", "maxclients 100\n")
        with stopped_at_end(ConfiguredServer(program, config)) as server:
            info = Client(server).info("server")
            expect(info["config_file"] == config and "io_threads_active" in info, "INFO: %r" % info)


def case_executable_in_info(program):
    """INFO names the running program each time, although the server looks the path up only once."""
    with stopped_at_end(ServerProcess(program)) as server:
        client = Client(server)
        running = os.readlink("/proc/%s/exe" % client.info("server")["process_id"])
        expect(client.info("server")["executable"] == running, "INFO does not name " + running)


def case_rename_command(program):
    """A renamed command answers to its new name only, a removed one to none; a wrong renaming stops the start."""
    with Files() as files:
        renamings = 'FLUSHALL ""', 'Set "Put-It_2"', "select sel", "exec go"
        config = files.write("a.conf", "".join("rename-command %s\n" % renaming for renaming in renamings))
        server = ConfiguredServer(program, config)
        try:
            client = Client(server)
            expect(client.ask("FLUSHALL").startswith("ERR unknown command 'FLUSHALL'"), "removed")
            expect(client.ask("SET", "a", "1").startswith("ERR unknown command 'SET'"), "renamed")
            expect(client.ask("put-it_2", "a", "1") == b"OK" and client.ask("PUT-IT_2", "a", "1") == b"OK", "new name")
            expect(client.ask("GET", "a") == b"1", "and the command is the same")
            for words in (("MULTI",), ("SEL", "3"), ("PUT-IT_2", "b", "2"), ("GET", "b")):
                client.ask(*words)
            expect(client.ask("GO") == [b"OK", b"OK", b"2"], "a transaction knows them, too")
            client.ask("MULTI")
            expect(client.ask("GO", "now").startswith("EXECABORT"), "and the number of their arguments")
            expect(client.ask("DISCARD").startswith("ERR DISCARD without MULTI"), "which ends it")
            expect(client.ask("COMMAND", "INFO", "flushall") == [None], "COMMAND does not know it")
            expect(b"flushall" not in client.ask("COMMAND", "LIST"), "nor lists it")
            expect(client.ask("COMMAND", "COUNT") == len(client.ask("COMMAND")), "nor counts it")
        finally:
            server.stop()
        for text, why in (("NOSUCH x", "there is no such command"), ("GET set", "there is a command of the new name")):
            done = subprocess.run(
                [program, files.write("b.conf", "rename-command %s\n" % text)], capture_output=True, timeout=TIMEOUT_S
            )
            expect(done.returncode == 1 and why in done.stderr.decode(), "%s: %r" % (text, done))


def case_check_config(program):
    """--check-config names every mistake with its place, starts nothing, and tells by its exit status."""
    with Files() as files:
        config = files.write("a.conf", "port 1\nmaxmemroy 1\ninclude b.conf\n")
        files.write("b.conf", "\ntimeout soon\n")
        done = subprocess.run([program, config, "--check-config"], capture_output=True, timeout=TIMEOUT_S)
        expect(done.returncode == 1, "exit status %d" % done.returncode)
        lines = done.stderr.decode().splitlines()
        expect(
            lines
            == [
                files.path("a.conf") + ":2: unknown setting 'maxmemroy'; did you mean 'maxmemory'?",
                files.path("b.conf") + ":2: 'timeout' must be a number, not 'soon'",
            ],
            "what is said: %r" % lines,
        )
        files.write("a.conf", "port 1\n")
        done = subprocess.run([program, config, "--check-config"], capture_output=True, timeout=TIMEOUT_S)
        expect((done.returncode, done.stdout[:3], done.stderr) == (0, b"OK:", b""), "all is well: %r" % done)
        for setting in ("logfile", "unixsocket"):
            done = subprocess.run([program, "--port", "0", "--" + setting, "/no/dir/x"], capture_output=True, timeout=TIMEOUT_S)
            said = (done.stdout + done.stderr).decode()
            expect(done.returncode != 0 and "'%s' /no/dir/x" % setting in said, "the setting is named: " + said)


def case_log_of_a_life(program):
    """The log begins with the features and the place, names port and socket when ready, and says that the end was in order."""
    server = ServerProcess(program, "--dir", "DATA", "--threads", "2")
    try:
        place = "port %d and %s" % (server.port, server.socket)
        begin = ", process %d, directory %s, 2 threads, %s" % (server.process.pid, server.data, place)
        begin += " (a free port, since 'port' is 0; bind \"\" opens none)\n"
        expect("Ready to accept connections on " + place + "\n" in server.output, server.output)
        first, second = server.output.splitlines(keepends=True)[:2]
        expect(" is starting, features: " in first and second.endswith(begin), server.output)
        expect(server.signal(signal.SIGTERM) == 0, "it ends")
        expect(server.said().endswith("stopped in order, everything is saved\n"), server.said())
    finally:
        server.stop()


def stock_settings():
    """The file that Debian's redis-server comes with, or as many settings if it is not readable for everybody."""
    try:
        with open("/etc/redis/redis.conf") as file:
            return file.read()
    except PermissionError:
        with stopped_at_end(RedisProcess("--save", "3600 1 300 100 60 10000")) as redis:
            done = subprocess.run(["redis-cli", "-s", redis.socket, "CONFIG", "GET", "*"], capture_output=True)
        words = done.stdout.decode().split("\n")
        pairs = [pair for pair in zip(words[::2], words[1::2]) if pair[1] and "/" not in pair[1]]
        return "daemonize yes\n" + "".join("%s %s\n" % pair for pair in pairs if pair[0] != "port")


def wait_for_end(process):
    """Waits for the end of a process that is nobody's child here."""
    watched = select.poll()
    watched.register(os.pidfd_open(process), select.POLLIN)
    expect(watched.poll(TIMEOUT_S * 1000), "the server ends")


def case_stock_redis_conf(program):
    """The configuration of Debian's redis-server starts this server, too, in the background, and says what is idle."""
    with Files() as files:
        own = {"dir": "data", "pidfile": "pid", "logfile": "log", "unixsocket": "socket"}
        lines = [line for line in stock_settings().split("\n") if line.split(" ")[0] not in own]
        lines += ["%s %s" % (name, files.path(value)) for name, value in own.items()] + ["port 0", ""]
        config = files.write("redis.conf", "\n".join(lines))
        done = subprocess.run([program, config], capture_output=True, timeout=TIMEOUT_S, stdin=subprocess.DEVNULL)
        log = files.read("log")
        expect(done.returncode == 0, "the start: %r %s" % (done, log))
        try:
            expect("Ready to accept connections" in log, "it waits until all is ready: " + log)
            idle = [line for line in log.split("\n") if "Redis settings that have no effect" in line]
            expect(len(idle) == 1 and "activerehashing" in idle[0], "one line: %r" % idle)
            expect(os.stat(files.path("log")).st_mode & 0o777 == 0o600, "nobody else reads the log")
        finally:
            process = int(files.read("pid"))
            connection = socket.socket(socket.AF_UNIX)
            connection.settimeout(TIMEOUT_S)
            connection.connect(files.path("socket"))
            found = "*2\r\n$9\r\nappendonly\r\n$2\r\nno\r\n".replace("$9", "$10").encode()
            ask(connection, "CONFIG", "GET", "appendonly", answer=found)
            ask(connection, "SHUTDOWN", answer=b"")
            receive_rest(connection)
            wait_for_end(process)
            expect(not os.path.exists(files.path("pid")), "the file with the number of the process is gone")


def case_data_of_redis(program):
    """In the folder of a Redis the server says that it does not read those files; in its own it is silent."""
    with Files() as files:
        files.write("dump.rdb", "REDIS0010")
        for warns in (True, False):
            server = ServerProcess(program, "--dir", files.folder.name)
            try:
                expect(server.signal(signal.SIGTERM) == 0, "the server ends")
                expect(("dump.rdb is a Redis file and is not loaded" in server.said()) == warns, server.said())
            finally:
                server.stop()


def case_daemonize_says_why(program):
    """Who starts a server in the background sees its warnings, with a log file as well, and why it failed."""
    with Files() as files, socket.socket() as busy:
        busy.bind(("127.0.0.1", 0))
        busy.listen()
        port = str(busy.getsockname()[1])
        for more in ((), ("--logfile", files.path("log"))):
            words = [program, "--daemonize", "yes", "--pidfile", files.path("no/pid"), *more]
            done = subprocess.run([*words, "--port", port], capture_output=True, timeout=TIMEOUT_S)
            said = done.stdout + done.stderr
            expect(done.returncode == 2 and b"cannot listen on 127.0.0.1 port" in said, "%r" % done)
        words += ["--bind", "", "--unixsocket", files.path("socket")]
        done = subprocess.run(words, capture_output=True, timeout=TIMEOUT_S)
        log = files.read("log")
        try:
            expect(done.returncode == 0 and b"the pid file" in done.stderr, "a warning reaches the terminal: %r" % done)
            expect("Ready to accept connections on " + files.path("socket") in log, "no port is named: " + log)
        finally:
            connection = socket.socket(socket.AF_UNIX)
            connection.settimeout(TIMEOUT_S)
            connection.connect(files.path("socket"))
            ask(connection, "SHUTDOWN", answer=b"")
            receive_rest(connection)


def case_closed_streams(program):
    """Where a standard stream is closed no file and no socket takes its place."""
    close = 'exec "$0" "$@" <&- >&- 2>&-'
    with Files() as files:
        words = [program, "--port", "0", "--dir", files.path("data"), "--logfile", files.path("log")]
        process = subprocess.Popen(["sh", "-c", close, *words])
        while not os.path.exists(files.path("log")) or "Ready" not in files.read("log"):
            expect(process.poll() is None, "the server goes on")
        places = [os.readlink("/proc/%d/fd/%d" % (process.pid, number)) for number in range(3)]
        process.terminate()
        expect(process.wait(TIMEOUT_S) == 0 and places == ["/dev/null"] * 3, "%r" % places)


def case_log(program):
    """The log as JSON lines; SIGHUP begins a new file after the old one was moved away."""
    with Files() as files:
        server = ServerProcess(program, "--log-format", "json", "--loglevel", "debug")
        try:
            expect(server.signal(signal.SIGTERM) == 0, "the server ends")
            lines = [json.loads(line) for line in server.said().splitlines()]
            expect(all(set(line) == {"time", "level", "message"} for line in lines), "each line is one: %r" % lines)
        finally:
            server.stop()
        config = files.write("a.conf", "logfile %s\nunixsocket %s\n" % (files.path("log"), files.path("socket")))
        process = subprocess.Popen([program, config, "--port", "0"], stdin=subprocess.DEVNULL)
        while not os.path.exists(files.path("log")) or "Ready" not in files.read("log"):
            expect(process.poll() is None, "the server goes on")
        os.rename(files.path("log"), files.path("log.1"))
        process.send_signal(signal.SIGHUP)
        while not os.path.exists(files.path("log")) or "opened again" not in files.read("log"):
            expect(process.poll() is None, "SIGHUP does not end it")
        process.terminate()
        expect(process.wait(TIMEOUT_S) == 0 and "stopping" in files.read("log"), "the end is in the new file")
        expect("stopping" not in files.read("log.1"), "and not in the old one")


def case_service_manager(program):
    """Readiness, reload, watchdog and stop are told over NOTIFY_SOCKET, with an abstract name as well."""
    for has_path in (True, False):
        with Files() as files, ServiceManager(files.path("notify") if has_path else None) as manager:
            environment = {**os.environ, "WATCHDOG_USEC": "100000"}
            with stopped_at_end(ServerProcess(program, "--threads", "2", env=environment)) as server:
                for text in ("READY=1\nSTATUS=", "WATCHDOG=1", "WATCHDOG=1"):
                    manager.until(text)
                server.process.send_signal(signal.SIGHUP)
                manager.until("RELOADING=1\nMONOTONIC_USEC=")
                manager.until("READY=1")
                server.process.send_signal(signal.SIGTERM)
                manager.until("STOPPING=1")
                expect(server.wait() == 0, "the server ends")


def keepalive_s(port):
    """Seconds until the system probes the silent peer of a server's connection; 0: something is on its way still."""
    with open("/proc/net/tcp") as table:
        rows = [line.split() for line in table][1:]
    # While others connect, the table may show a row twice, or not at all.
    timers = [row[5].split(":") for row in rows if row[1].endswith(":%04X" % port) and row[3] == "01"]
    return max((int(ticks, 16) / os.sysconf("SC_CLK_TCK") for kind, ticks in timers if kind == "02"), default=0)


def case_more_than_the_system_takes(program):
    """What Linux would cut or ignore is lowered at the start, with a word, and refused later, with the bound."""
    with open("/proc/sys/net/core/somaxconn") as file:
        backlog = min(65535, int(file.read()))
    with stopped_at_end(ServerProcess(program, "--tcp-keepalive", "40000", "--tcp-backlog", "65535")) as server:
        expect("tcp-keepalive lowered from 40000 to 32767" in server.output, "the log: " + server.output)
        client = Client(server)
        expect(client.ask("PING") == b"PONG", "PING")
        wait_until(lambda: 32000 < keepalive_s(server.port) <= 32767, "the connection is probed as late as was said")
        found = client.ask_map("CONFIG", "GET", "tcp-keepalive", "tcp-backlog")
        expect(found == {b"tcp-keepalive": b"32767", b"tcp-backlog": b"%d" % backlog}, "CONFIG GET: %r" % found)
        refusal = client.ask("CONFIG", "SET", "tcp-keepalive", "32768")
        expect("between 0 and 32767" in refusal, "CONFIG SET: %r" % refusal)
        expect(client.ask("CONFIG", "SET", "tcp-keepalive", "32767") == b"OK", "the bound itself")


def case_secrets_and_sizes(program):
    """MONITOR shows no password, however it is sent; no value grows beyond proto-max-bulk-len."""
    server = ServerProcess(program, "--proto-max-bulk-len", "1mb")
    with stopped_at_end(server):
        client, monitor = Client(server), connect(server)
        ask(monitor, "MONITOR", answer=b"+OK\r\n")
        for words in (("AUTH", "secret"), ("HELLO", "2", "AUTH", "default", "secret"), ("HELLO", "AUTH", "u", "secret")):
            client.ask(*words)
        half, too_large = b"x" * 600000, "ERR string exceeds maximum allowed size (proto-max-bulk-len)"
        expect(client.ask("SET", "k", half) == b"OK" and client.ask("APPEND", "k", half) == too_large, "APPEND")
        expect(client.ask("SETRANGE", "k", 600000, half) == too_large, "SETRANGE")
        expect(client.ask("APPEND", "k", "y") == 600001 and client.ask("SETRANGE", "k", 5, "y") == 600001, "else it grows")
        client.ask("PING", "seen")
        seen = b""
        while b"seen" not in seen:
            seen += monitor.recv(1 << 20)
        expect(b"redacted" in seen and b"secret" not in seen, "%r" % seen[:500])


ON_THEIR_OWN = [
    case_secrets_and_sizes,
    case_config_set,
    case_config_rewrite_without_file,
    case_long_path_of_config,
    case_executable_in_info,
    case_rename_command,
    case_check_config,
    case_log_of_a_life,
    case_stock_redis_conf,
    case_data_of_redis,
    case_daemonize_says_why,
    case_closed_streams,
    case_log,
    case_service_manager,
    case_more_than_the_system_takes,
]
