"""Starts and stops one redis-server for a test: own folder and socket, nothing saved, ready when it says so."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import threading

from server_process import TIMEOUT_S


def redis_version(program="redis-server"):
    """As HELLO names it, which --reported-version makes ours say as well."""
    about = subprocess.run([program, "--version"], stdout=subprocess.PIPE, text=True, check=True).stdout
    return re.search(r" v=(\S+)", about)[1]


def redis_release(program):
    """The major and the minor version."""
    return tuple(int(part) for part in redis_version(program).split(".")[:2])


def need_redis(program):
    """The whole path of the program. Without it the test ends as skipped."""
    if shutil.which(program) is None:
        print("%s is not installed; tests/run.sh installs Redis 7.0, and Redis 8 where micromamba is" % program)
        sys.exit(77)
    return os.path.abspath(shutil.which(program))


class RedisProcess:
    """A running redis-server; `folder` holds its data and goes with stop(). `port` is None unless one is given."""

    def __init__(self, *arguments, program="redis-server", port=None):
        self.port = port
        self.folder = tempfile.mkdtemp(prefix="blitzdb-test-")
        self.socket = os.path.join(self.folder, "socket")
        command = [program, "--port", str(port or 0), "--unixsocket", self.socket]
        command += ["--dir", self.folder, "--save", "", "--appendonly", "no", *arguments]
        self.process = subprocess.Popen(
            command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, cwd=self.folder
        )
        watchdog = threading.Timer(TIMEOUT_S, self.process.kill)
        watchdog.start()
        said = b""
        for line in self.process.stdout:
            said += line
            if b"ready to accept connections" in line.lower():
                break
        watchdog.cancel()
        if b"ready to accept connections" not in said.lower():
            raise SystemExit("redis-server did not start:\n" + said.decode(errors="replace"))
        self.listener = threading.Thread(target=self.process.stdout.read, daemon=True)
        self.listener.start()

    def stop(self):
        """Data that a test wrote is nobody's."""
        self.process.kill()
        self.process.wait(TIMEOUT_S)
        self.listener.join(TIMEOUT_S)
        self.process.stdout.close()
        shutil.rmtree(self.folder, ignore_errors=True)
