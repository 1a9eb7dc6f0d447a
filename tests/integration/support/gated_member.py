"""A member of a Raft group whose syncs a test can hold or delay; see sync_gate.c."""

import contextlib
import os
import select
import threading

from group_process import Member


def gated_member(gate):
    """Returns a class for the `member` of a Group. `gate` is the path of libsync_gate.so."""

    class GatedMember(Member):
        def __init__(self, *arguments):
            super().__init__(*arguments)
            self.pipes = {}
            for name in ("begun", "verdicts"):
                os.mkfifo(os.path.join(self.folder, name))
                self.pipes[name] = os.open(os.path.join(self.folder, name), os.O_RDWR)

        def start(self):
            environment = dict(os.environ, LD_PRELOAD=os.path.abspath(gate), SYNC_GATE_SOCKET=self.folder)
            environment["ASAN_OPTIONS"] = os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"
            super().start(env=environment)

        def discard(self):
            super().discard()
            for pipe in self.pipes.values():
                os.close(pipe)

        @contextlib.contextmanager
        def syncs_held(self):
            """No sync that begins within the `with` block ends before the block does."""
            for pipe in self.pipes.values():
                while select.select([pipe], [], [], 0)[0]:
                    os.read(pipe, 1024)
            shut = os.path.join(self.folder, "shut")
            open(shut, "wb").close()
            try:
                yield
            finally:
                os.unlink(shut)
                os.write(self.pipes["verdicts"], b"y" * 16)

        @contextlib.contextmanager
        def syncs_delayed(self, seconds):
            """Each sync within the `with` block takes so much longer."""
            is_over = threading.Event()

            def let_pass():
                while not is_over.is_set():
                    if select.select([self.pipes["begun"]], [], [], 0.1)[0]:
                        count = len(os.read(self.pipes["begun"], 16))
                        is_over.wait(seconds)
                        os.write(self.pipes["verdicts"], b"y" * count)

            with self.syncs_held():
                thread = threading.Thread(target=let_pass)
                thread.start()
                try:
                    yield
                finally:
                    is_over.set()
                    thread.join()

    return GatedMember
