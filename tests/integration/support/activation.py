"""Holds listening sockets across the restarts of a server and passes them on, as a socket unit of systemd does."""

import fcntl
import socket

from group_process import SentinelMember

FIRST_FD = 3
HELD_FD_MIN = 100  # A held socket must not have a number that another one gets in the server.


def hold(original):
    """Moves a socket to a high descriptor, and returns it."""
    with original:
        return socket.socket(fileno=fcntl.fcntl(original, fcntl.F_DUPFD_CLOEXEC, HELD_FD_MIN))


def listen(port, host="127.0.0.1"):
    return hold(socket.create_server((host, port)))


def launcher(sockets, pid="$$"):
    """Returns the words that precede a command so that it inherits the sockets. They must also be in `pass_fds`."""
    moves = " ".join(f"{fd}<&{held.fileno()}-" for fd, held in enumerate(sockets, FIRST_FD))
    return ["bash", "-c", f'LISTEN_PID={pid} LISTEN_FDS={len(sockets)} exec "$@" {moves}', "bash"]


class ActivatedMember(SentinelMember):
    """A member whose client port stays open while it is down. A test may add to `held` before a start."""

    def __init__(self, program, *arguments):
        super().__init__(program, *arguments)
        self.held = [listen(self.port, self.host)]

    def start(self, **popen):
        self.prefix = launcher(self.held)
        super().start(pass_fds=[held.fileno() for held in self.held], **popen)

    def discard(self):
        super().discard()
        for held in self.held:
            held.close()
