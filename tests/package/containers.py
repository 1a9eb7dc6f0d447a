#!/usr/bin/python3
"""Builds and runs what server/packaging/container describes, without a container engine: containers.py FOLDER

The image is built in FOLDER (container_image.py). Then the members of the compose file, and those of the StatefulSet,
run from it. Each is process 1 of its own namespaces, with the image's user, a read-only root and a volume. A bridge
connects them, a shared /etc/hosts stands in for DNS, and a TCP relay for published ports. All of this is inside
namespaces that end with the script, so the machine's network is not touched.

It needs root, debootstrap, iproute2, procps, python3-yaml and the network, and takes minutes.
"""

import contextlib
import http.client
import itertools
import os
import shutil
import signal
import socket
import subprocess
import sys
import threading
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "integration" / "support"))

from container_files import Compose, Image, Kubernetes, expect  # noqa: E402
from container_image import PATH, build  # noqa: E402
from group_process import until  # noqa: E402

SUBNET = "192.0.2."  # reserved for documentation
TIMEOUT_S = 60
ENTER = """root=$1 volume=$2 at=$3 hosts=$4; shift 4
mount --bind -o ro "$root" "$root"
mount -t proc proc "$root/proc"
mount --rbind /dev "$root/dev"
mount --bind "$volume" "$root$at"
mount --bind "$hosts" "$root/etc/hosts"
mount --bind /dev/null "$root/etc/resolv.conf"
exec "$@"
"""


def ip(text):
    subprocess.run(["ip", *text.split()], check=True)


def pump(source, target):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
    for end in (source, target):
        with contextlib.suppress(OSError):
            end.shutdown(socket.SHUT_RDWR)


def publish(host, port, member, inner_port):
    """Relays a port of the host to the address that the member has at the time."""

    def relay(client):
        with client, contextlib.suppress(OSError), socket.create_connection((member.address, inner_port), 1) as server:
            server.settimeout(None)
            threading.Thread(target=pump, args=(client, server), daemon=True).start()
            pump(server, client)

    def accept(listener):
        while True:
            threading.Thread(target=relay, args=(listener.accept()[0],), daemon=True).start()

    threading.Thread(target=accept, args=(socket.create_server((host, port)),), daemon=True).start()


class Container:
    """A member. It keeps its name and its volume, and gets a new network and address at every start."""

    numbers = itertools.count(10)

    def __init__(self, site, name):
        self.site, self.name = site, name
        self.volume, self.log = site.folder / name, site.folder / (name + ".log")
        (self.volume / "lost+found").mkdir(0o700, parents=True)
        os.chown(self.volume, *map(int, site.image.user.split(":")))
        self.address = self.network = self.process = None

    def command(self, words, on_host=False):
        site, image = self.site, self.site.image
        hosts = "/dev/null" if on_host else site.hosts
        given = {"PATH": PATH, **image.environment, **site.deployment.environment(self.name, self.address)}
        return [*(() if on_host else ("nsenter", "--net=/run/netns/" + self.network)),
                "unshare", "--mount", "--pid", "--fork", "--kill-child", "sh", "-ec", ENTER, "sh",
                site.root, self.volume, image.volume, hosts,
                "chroot", "--userspec=" + image.user, site.root,
                "env", "-i", "-C", image.folder, *("%s=%s" % pair for pair in given.items()), *map(str, words)]

    def run(self, *words, on_host=False):
        """Runs a program of the image beside the member, or in the host's network. Returns its output or None."""
        done = subprocess.run(self.command(words, on_host), capture_output=True, text=True, timeout=TIMEOUT_S)
        self.site.last_said = done.stdout + done.stderr
        return self.site.last_said.strip() or "OK" if done.returncode == 0 else None

    def cli(self, *words, **where):
        return self.run("blitzdb-cli", "-e", *words, **where)

    def start(self):
        number = next(self.numbers)
        self.address, self.network = SUBNET + str(number), "member%d" % number
        ip("netns add " + self.network)
        ip("link add %s master bridge0 up type veth peer name eth0 netns %s" % (self.network, self.network))
        for text in ("address add %s/24 dev eth0" % self.address, "link set eth0 up", "link set lo up"):
            subprocess.run(["nsenter", "--net=/run/netns/" + self.network, "ip", *text.split()], check=True)
        self.site.write_hosts()
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(self.command(self.site.image.command), stdout=log, stderr=log)

    def remove(self, number):
        """Signals the server and removes its network. SIGKILL stands for a lost machine, which closes nothing."""
        if number == signal.SIGKILL:
            ip("link set %s down" % self.network)
        children = subprocess.run(["pgrep", "-P", str(self.process.pid)], capture_output=True, check=True).stdout
        os.kill(int(children), number)
        status = self.process.wait(TIMEOUT_S)
        expect(number == signal.SIGKILL or status == 0, "%s ends with status 0" % self.name)
        ip("link delete " + self.network)
        ip("netns delete " + self.network)
        self.address = self.process = None
        self.site.write_hosts()


class Site:
    """The members of one deployment. A subclass says how clients and health checks reach them."""

    def __init__(self, folder, root, deployment):
        self.folder, self.root, self.deployment, self.image = folder, root, deployment, Image()
        self.members = [Container(self, name) for name in deployment.names]
        self.hosts, self.last_said = folder / "hosts", ""

    def write_hosts(self):
        lines = [" ".join([each.address, *self.deployment.host_names(each.name)]) for each in self.members
                 if each.address]
        self.hosts.write_text("\n".join(["127.0.0.1 localhost", *lines, ""]))

    def running(self):
        return [each for each in self.members if each.process]

    def await_whole(self):
        for member in self.members:
            until(lambda: self.is_ready(member), member.name + " is ready", TIMEOUT_S)
        said = until(lambda: self.members[0].cli("cluster", "status"), "cluster status succeeds", TIMEOUT_S)
        expect("warning" not in said, "the settings agree: " + said)

    def leader(self):
        def find():
            return next((each for each in self.running() if "role:master" in (each.cli("info", "replication") or "")),
                        None)

        return until(find, "there is a leader", TIMEOUT_S)

    def check_service(self, step):
        """Every running member takes a write from a plain client, has the earlier ones, and names the leader."""
        leader = self.leader()
        for member in self.running():
            until(lambda: self.client(member, "sadd", "steps", step), member.name + " takes a write", TIMEOUT_S)
            until(lambda: self.client(member, "scard", "steps") == str(step), "no write is lost", TIMEOUT_S)
            endpoint = "0\n16383\n%s\n%d\n" % self.endpoint(leader)
            until(lambda: (self.client(member, "cluster", "slots") or "").startswith(endpoint),
                  member.name + " names the leader's endpoint", TIMEOUT_S)

    def live(self):
        steps = itertools.count(1)
        self.members[0].start()
        until(lambda: self.members[0].cli("info", "server"), "the first founder answers", TIMEOUT_S)
        expect(not self.is_ready(self.members[0]), "a founder is not ready alone")
        for member in self.members[1:]:
            member.start()
        self.await_whole()
        self.check_service(next(steps))
        for number in (signal.SIGKILL, signal.SIGTERM):
            leader = self.leader()
            print("the leader %s at %s gets %s" % (leader.name, leader.address, number.name), flush=True)
            self.stop(leader, number)
            self.check_service(next(steps))
            leader.start()
            self.await_whole()
            self.hand_over(leader)
            self.check_service(next(steps))
            print("it is back at %s, and leads again" % leader.address, flush=True)
        for member in self.members:
            member.remove(signal.SIGKILL)
        for member in self.members:
            member.start()
        self.await_whole()
        self.check_service(next(steps))
        print("all members are back under new addresses", flush=True)
        for member in self.members:
            member.remove(signal.SIGTERM)

    def stop(self, member, number):
        member.remove(number)

    def hand_over(self, member):
        """The tool works wherever the clients run, and takes the endpoint that they see."""
        other = next(each for each in self.members if each is not member)
        words = "cluster", "hand-over", "%s:%d" % self.endpoint(member)
        until(lambda: self.leader() is member or self.client(other, *words), "the leadership is handed over", TIMEOUT_S)
        expect(self.leader() is member, member.name + " leads")


class ComposeSite(Site):
    """The clients run on the host, where the members' names do not resolve."""

    def __init__(self, folder, root):
        super().__init__(folder, root, Compose())
        for member in self.members:
            host, port, inner_port = self.deployment.published(member.name)
            publish(host, port, member, inner_port)

    def endpoint(self, member):
        return self.deployment.published(member.name)[:2]

    def client(self, member, *words):
        host, port = self.endpoint(member)
        return member.cli("-h", host, "-p", port, *words, on_host=True)

    def is_ready(self, member):
        kind, *words = self.deployment.services[member.name]["healthcheck"]["test"]
        expect(kind == "CMD", "the health check is a command")
        return member.run(*words)


class KubernetesSite(Site):
    """The clients use the pods' addresses, as the Service does."""

    def __init__(self, folder, root):
        super().__init__(folder, root, Kubernetes())

    def endpoint(self, member):
        return self.deployment.host_names(member.name)[-1], self.deployment.ports["client"]

    def client(self, member, *words):
        return member.cli("-h", member.address, "-p", self.deployment.ports["client"], *words)

    def passes(self, member, probe):
        request = self.deployment.container[probe]["httpGet"]
        connection = http.client.HTTPConnection(member.address, self.deployment.ports[request["port"]], TIMEOUT_S)
        with contextlib.closing(connection), contextlib.suppress(OSError):
            connection.request("GET", request["path"])
            return connection.getresponse().status == 200
        return False

    def is_ready(self, member):
        for probe in ("startupProbe", "livenessProbe"):
            until(lambda: self.passes(member, probe), "%s passes its %s" % (member.name, probe), TIMEOUT_S)
        return self.passes(member, "readinessProbe")

    def stop(self, member, number):
        hook = self.deployment.container["lifecycle"]["preStop"]["exec"]["command"]
        expect(number == signal.SIGKILL or member.run(*hook), "the preStop hook runs")
        member.remove(number)


def run_sites(folder, root):
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/run"], check=True)
    for text in ("link set lo up", "link add bridge0 up type bridge", "address add %s1/24 dev bridge0" % SUBNET):
        ip(text)
    for kind in (ComposeSite, KubernetesSite):
        print("==", kind.__name__, flush=True)
        shutil.rmtree(folder / kind.__name__, ignore_errors=True)
        site = kind(folder / kind.__name__, root)
        try:
            site.live()
        except BaseException:
            print("The logs are in %s. The last command said: %s" % (site.folder, site.last_said), file=sys.stderr)
            raise
    print("== the members of both files kept every write")


def main():
    if sys.argv[1:2] == ["--enter"]:
        run_sites(Path(sys.argv[2]), Path(sys.argv[3]))
        return
    if len(sys.argv) != 2:
        raise SystemExit(__doc__)
    folder = Path(sys.argv[1]).resolve()
    folder.mkdir(parents=True, exist_ok=True)
    root = build(folder)
    namespaces = ["unshare", "--net", "--mount", "--pid", "--mount-proc", "--fork", "--kill-child"]
    sys.exit(subprocess.run([*namespaces, sys.executable, __file__, "--enter", folder, root]).returncode)


if __name__ == "__main__":
    main()
