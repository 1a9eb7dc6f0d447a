"""Simulated machines and their faults for failover.py. The process needs its own network and mount namespaces.

Each machine is a network namespace with a cable to one switch, to which the test and its clients are also connected. A
fault lasts as long as its `with` block.
"""

import contextlib
import itertools
import os
import subprocess

from group_process import Member, until

NETWORK = "192.0.2.%d"
NOBODY = "02:00:00:00:00:01"  # Frames for this MAC address are silently dropped.


def ip(*commands, prefix=()):
    subprocess.run([*prefix, "ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


def mount(folder, *options):
    subprocess.run(["mount", "-t", "tmpfs", *options, "none", folder], check=True)


def lay_network():
    mount("/run")  # where namespaces get their names
    ip(
        "link set lo up",
        # Otherwise its address would change with its ports.
        "link add name switch address 02:00:00:00:00:02 up type bridge",
        "address add %s/24 dev switch" % (NETWORK % 254),
    )


class Machine(Member):
    numbers = itertools.count(1)

    def __init__(self, *arguments):
        number = next(self.numbers)
        self.host = NETWORK % number
        self.name = "machine%d" % number  # of its namespace, and of its cable
        self.prefix = ("nsenter", "--net=/run/netns/" + self.name)
        ip(
            f"netns add {self.name}",
            f"link add name {self.name} master switch up type veth peer name eth0 netns {self.name}",
        )
        ip("link set lo up", "link set eth0 up", f"address add {self.host}/24 dev eth0", prefix=self.prefix)
        super().__init__(*arguments)


class SmallMachine(Machine):
    """A machine whose disk is small enough to be filled."""

    def __init__(self, *arguments):
        super().__init__(*arguments, "--group-journal-size", "1mb")
        self.disk = os.path.join(self.folder, "disk")
        self.data = os.path.join(self.disk, "data")
        os.mkdir(self.disk)
        mount(self.disk, "-o", "size=128m")

    def discard(self):
        self.kill()
        subprocess.run(["umount", self.disk], check=True)
        super().discard()


@contextlib.contextmanager
def killed(machine, _):
    machine.kill()
    yield
    machine.start()


@contextlib.contextmanager
def paused(machine, _):
    machine.pause()
    yield
    machine.resume()


@contextlib.contextmanager
def partitioned(machine, others):
    """Cuts a machine off from the others. Clients still reach it."""
    ways = [way for other in others for way in ((other, machine), (machine, other))]
    for source, target in ways:
        ip(f"neighbour replace {target.host} lladdr {NOBODY} dev eth0", prefix=source.prefix)
    yield
    for source, target in ways:
        ip(f"neighbour delete {target.host} dev eth0", prefix=source.prefix)


@contextlib.contextmanager
def unplugged(machine, _):
    ip(f"link set {machine.name} nomaster")
    yield
    ip(f"link set {machine.name} master switch")


@contextlib.contextmanager
def disk_full(machine, _):
    """Another file takes all space that is or becomes free, and large values use up the space that the server has
    reserved.
    """

    def has_resigned():
        disk = os.statvfs(machine.disk)
        with contextlib.suppress(OSError):  # nothing is left, or the server was faster
            os.posix_fallocate(ballast.fileno(), os.path.getsize(ballast.name), disk.f_bavail * disk.f_frsize)
        machine.attempt(lambda: machine.ask("SET", "large", bytes(256 << 10)))
        return machine.state() != "leader"

    with open(os.path.join(machine.disk, "ballast"), "wb") as ballast:
        until(has_resigned, "%s stops leading with a full disk" % machine)
    yield
    os.remove(ballast.name)


FAULTS = (killed, paused, partitioned, unplugged, disk_full)
