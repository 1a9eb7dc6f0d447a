"""A program in a real terminal (tmux): keys in, the screen out, and waiting for what it shows."""

import os
import re
import select
import shlex
import shutil
import signal
import subprocess
import tempfile
import time

from server_process import TIMEOUT_S
from wire import expect


class Terminal:
    """Runs a command; when it ends the screen has `status N`, and the terminal stays until close()."""

    def __init__(self, *command, width=80, height=24, **environment):
        self.folder = tempfile.mkdtemp(prefix="blitzdb-test-")
        self.tmux = ["tmux", "-u", "-f", os.devnull, "-S", os.path.join(self.folder, "socket")]
        kept = {name: value for name, value in os.environ.items() if name == "PATH" or name.endswith("SAN_OPTIONS")}
        settings = {**kept, "TERM": "screen-256color", "LC_ALL": "C.UTF-8", **environment}
        words = ["env", "-i", *["%s=%s" % pair for pair in settings.items()], *[str(word) for word in command]]
        modes = "stty -a | tr ' ' '\\n' | grep -Ex -- '-?(icanon|echo)' | tr '\\n' ' '"
        line = "trap : INT; echo before; %s; echo status $?; %s; exec cat" % (shlex.join(words), modes)
        self.ask("new-session", "-d", "-x", str(width), "-y", str(height), line)
        self.shell = int(self.ask("display-message", "-p", "#{pane_pid}"))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def ask(self, *words):
        done = subprocess.run([*self.tmux, *words], capture_output=True, timeout=TIMEOUT_S, check=False)
        expect(done.returncode == 0, "tmux %r: %r" % (words, done.stderr))
        return done.stdout.decode()

    def rows(self, *options):
        return self.ask("capture-pane", "-p", *options).split("\n")

    def screen(self, *options):
        """The rows as one text, without the blanks at their ends."""
        return "\n".join(row.rstrip(" ") for row in self.rows(*options))

    def press(self, *keys):
        """Keys by tmux's names, such as h, Tab, Down, Enter."""
        self.ask("send-keys", *keys)

    def type(self, text):
        self.ask("send-keys", "-l", text)

    def enter(self, line):
        self.type(line)
        self.press("Enter")

    def resize(self, width, height):
        self.ask("resize-window", "-x", str(width), "-y", str(height))

    def wait(self, fact, what):
        """Waits until the rows of the screen are as wanted; returns them."""
        end = time.monotonic() + TIMEOUT_S
        while True:
            rows = self.rows()
            if fact(rows):
                return rows
            expect(time.monotonic() < end, "%s is not on the screen:\n%s" % (what, "\n".join(rows)))

    def wait_text(self, *texts):
        """Waits until all of them are on the screen at once."""
        return self.wait(lambda rows: all(text in "\n".join(rows) for text in texts), texts)

    def wait_match(self, pattern, what=""):
        """Waits until the screen matches; the match."""
        end = time.monotonic() + TIMEOUT_S
        while True:
            screen = self.screen()
            found = re.search(pattern, screen, re.MULTILINE)
            if found:
                return found
            expect(time.monotonic() < end, "%s: %r does not appear:\n%s" % (what, pattern, screen))

    def wait_end(self, status=0):
        self.wait_match("status %d$" % status, "the end of the program")

    def is_restored(self):
        """The screen from before is back, the cursor shows, lines are edited and echoed."""
        rows = "\n".join(self.wait_text("status", "echo"))
        state = self.ask("display-message", "-p", "#{alternate_on} #{cursor_flag}").strip()
        return "before" in rows and state == "0 1" and "icanon echo" in rows and "-icanon" not in rows

    def program(self):
        """Process of the command; None: it has ended, or not begun."""
        with open("/proc/%d/task/%d/children" % (self.shell, self.shell)) as file:
            children = file.read().split()
        return int(children[0]) if children else None

    def has_ended(self):
        """True once nothing but the last word of the shell is there."""
        with open("/proc/%d/comm" % self.shell) as file:
            return file.read() == "cat\n"

    def end_program(self):
        while not self.has_ended():
            program = self.program()
            if program is not None and not ends_on(program, signal.SIGTERM):
                ends_on(program, signal.SIGKILL)
                raise AssertionError("the program does not end on SIGTERM")

    def close(self):
        """Ends the program first: a terminal that goes away signals all its processes, the leak detector's too, which
        then waits for itself for ever."""
        try:
            self.end_program()
        finally:
            subprocess.run([*self.tmux, "kill-server"], capture_output=True, timeout=TIMEOUT_S, check=False)
            shutil.rmtree(self.folder, ignore_errors=True)


def ends_on(process, number):
    """Sends a signal to a process that is no child; true once it has ended."""
    try:
        watched = os.pidfd_open(process)
    except ProcessLookupError:
        return True
    try:
        poll = select.poll()
        poll.register(watched, select.POLLIN)
        signal.pidfd_send_signal(watched, number)
        return bool(poll.poll(TIMEOUT_S * 1000))
    except ProcessLookupError:
        return True
    finally:
        os.close(watched)
