#!/usr/bin/python3
"""Reads the files in server/packaging/container, and checks that they fit each other and the server.

    container_files.py SERVER

The check starts no member. containers.py uses the same descriptions to build the image and to run the members.
"""

import json
import re
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

import yaml

SOURCE = Path(__file__).resolve().parents[2]
FOLDER = SOURCE / "server" / "packaging" / "container"
SECRETS = {"PASSWORD": "password of this test", "GROUP_SECRET": "group secret of this test"}
NAMESPACE = "shop"


def expect(fact, what):
    if not fact:
        raise SystemExit("this does not hold: " + what)


def stages():
    """Returns the stages of the Containerfile. Each is a list of instructions with their arguments."""
    found = []
    for line in (FOLDER / "Containerfile").read_text().replace("\\\n", " ").splitlines():
        instruction, _, arguments = line.partition(" ")
        if instruction == "FROM":
            found.append([])
        if instruction and not instruction.startswith("#"):
            found[-1].append((instruction, arguments))
    return found


class Image:
    """What the last stage says about running the image."""

    def __init__(self):
        last = stages()[-1]
        given = dict(last)
        words = [word for instruction, text in last if instruction == "ENV" for word in shlex.split(text)]
        self.environment = dict(word.split("=", 1) for word in words)
        self.command = json.loads(given["ENTRYPOINT"])
        self.user, self.volume, self.folder = given["USER"], given["VOLUME"], given["WORKDIR"]
        self.ports = {int(port) for port in given["EXPOSE"].split()}


class Compose:
    """The members of compose.yaml."""

    def __init__(self):
        text = re.sub(r"\$\{(\w+)[^}]*\}", lambda found: SECRETS[found[1]], (FOLDER / "compose.yaml").read_text())
        self.services = yaml.safe_load(text)["services"]
        self.names = list(self.services)

    def environment(self, name, _address):
        return self.services[name]["environment"]

    def host_names(self, name):
        return [name]

    def published(self, name):
        """Returns the address and the port on the host, and the port in the container."""
        [mapping] = self.services[name]["ports"]
        host, outer, inner = mapping.split(":")
        return host, int(outer), int(inner)


class Kubernetes:
    """The members of kubernetes.yaml."""

    def __init__(self):
        documents = [each for name in ("kubernetes.yaml", "secret.yaml")
                     for each in yaml.safe_load_all((FOLDER / name).read_text())]
        self.objects = {(each["kind"], each["metadata"]["name"]): each for each in documents}
        [(self.name, self.set)] = [(name, each["spec"]) for (kind, name), each in self.objects.items()
                                   if kind == "StatefulSet"]
        self.pod = self.set["template"]["spec"]
        [self.container] = self.pod["containers"]
        self.ports = {port["name"]: port["containerPort"] for port in self.container["ports"]}
        self.names = ["%s-%d" % (self.name, index) for index in range(self.set["replicas"])]

    def secret(self, name, key):
        expect(self.objects["Secret", name]["stringData"][key] == "", "the Secret has no value that all would share")
        return SECRETS[key.upper().replace("-", "_")]

    def environment(self, name, address):
        fields = {"metadata.name": name, "metadata.namespace": NAMESPACE, "status.podIP": address}
        values = {}
        for variable in self.container["env"]:
            source = variable.get("valueFrom", {})
            if "fieldRef" in source:
                value = fields[source["fieldRef"]["fieldPath"]]
            elif "secretKeyRef" in source:
                value = self.secret(**source["secretKeyRef"])
            else:
                value = re.sub(r"\$\((\w+)\)", lambda found: values[found[1]], variable["value"])
            values[variable["name"]] = value
        return values

    def host_names(self, name):
        short = "%s.%s" % (name, self.set["serviceName"])
        return [short, "%s.%s.svc" % (short, NAMESPACE)]


def check_image(image):
    copies = [text.split()[:-1] for stage in stages() for instruction, text in stage if instruction == "COPY"]
    for path in (path for words in copies if not words[0].startswith("--from") for path in words):
        expect((SOURCE / path).exists(), "COPY finds " + path)
    control = (FOLDER.parent / "debian" / "control").read_text()
    for package in re.findall(r"\blib[\w.-]+-dev\b", (FOLDER / "Containerfile").read_text()):
        expect(package == "libc6-dev" or package in control, "the Debian packages are built with %s too" % package)
    expect(image.environment["BLITZDB_DIR"] == image.volume, "the data is in the volume")


def check_members(server, image, deployment):
    for name in deployment.names:
        given = {**image.environment, **deployment.environment(name, "192.0.2.1")}
        founders = [deployment.host_names(each)[0] for each in deployment.names]
        expect(given["BLITZDB_GROUP"].split(",") == founders, "%s lists all members" % name)
        expect(given["BLITZDB_GROUP_ADDRESS"] == deployment.host_names(name)[0], "%s has its own address" % name)
        expect(given["BLITZDB_GROUP_FORWARD"] == "yes", "%s forwards" % name)
        with tempfile.TemporaryDirectory(prefix="blitzdb-test-") as folder:
            done = subprocess.run([server, *image.command[1:], "--check-config"], env={**given, "BLITZDB_DIR": folder},
                                  capture_output=True, text=True)
        said = done.stdout + done.stderr
        expect(done.returncode == 0 and "not a setting" not in said, "the server accepts %s: %s" % (name, said))


def check_compose(image, compose, tag):
    for name, service in compose.services.items():
        host, outer, inner = compose.published(name)
        announced = [service["environment"]["BLITZDB_CLUSTER_ANNOUNCE_" + part] for part in ("IP", "PORT")]
        expect(announced == [host, str(outer)] and inner in image.ports, "%s announces its published port" % name)
        expect(service["volumes"] == ["%s:%s" % (name, image.volume)], "%s has a volume of its own" % name)
        expect(service["image"] == tag, "%s runs %s" % (name, tag))
    [build] = [service["build"] for service in compose.services.values() if "build" in service]
    expect((FOLDER / build["context"]).resolve() == SOURCE and SOURCE / build["dockerfile"] == FOLDER / "Containerfile",
           "compose builds the Containerfile")


def check_kubernetes(image, cluster, tag):
    labels, given = cluster.set["template"]["metadata"]["labels"], cluster.environment(cluster.names[0], "")
    headless = cluster.objects["Service", cluster.set["serviceName"]]["spec"]
    expect(headless["clusterIP"] == "None" and headless["publishNotReadyAddresses"], "founders can find each other")
    expect(cluster.set["podManagementPolicy"] == "Parallel", "founders start together")
    expect(given["BLITZDB_CLUSTER_ANNOUNCE_HOSTNAME"] in cluster.host_names(cluster.names[0]), "the name resolves")
    for (kind, name), each in cluster.objects.items():
        if kind == "Service":
            expect(each["spec"]["selector"] == labels, "the Service %s selects the pods" % name)
            expect({cluster.ports[port["targetPort"]] for port in each["spec"]["ports"]} <= image.ports, "its ports")
        elif kind != "Secret":
            expect(each["spec"]["selector"]["matchLabels"] == labels, "the %s selects the pods" % kind)
    for probe in ("startupProbe", "livenessProbe", "readinessProbe"):
        port = cluster.ports[cluster.container[probe]["httpGet"]["port"]]
        expect(str(port) == given["BLITZDB_HTTP_PORT"], "the %s uses the HTTP port" % probe)
    [claim] = cluster.set["volumeClaimTemplates"]
    mount = {"name": claim["metadata"]["name"], "mountPath": image.volume}
    expect(cluster.container["volumeMounts"] == [mount], "the data is in the claimed volume")
    expect("%(runAsUser)d:%(runAsGroup)d" % cluster.pod["securityContext"] == image.user, "the pods run as the user")
    expect(cluster.container["image"] == tag, "the pods run " + tag)


def main():
    [server] = sys.argv[1:]
    version = subprocess.run([server, "--version"], capture_output=True, text=True, check=True).stdout
    tag = "blitzdb:" + re.search(r"\d+\.\d+\.\d+", version)[0]
    image, compose, cluster = Image(), Compose(), Kubernetes()
    check_image(image)
    expect("-t %s " % tag in (FOLDER / "Containerfile").read_text(), "the Containerfile names " + tag)
    check_compose(image, compose, tag)
    check_kubernetes(image, cluster, tag)
    for deployment in (compose, cluster):
        check_members(server, image, deployment)


if __name__ == "__main__":
    main()
