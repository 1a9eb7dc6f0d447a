#!/usr/bin/python3
"""Tests users, HTTP, TLS and scripts of a server that is embedded in a program with a German locale:
served_interfaces.py LIBRARY INTERFACE...
"""

import locale
import os
import re
import socket
import struct
import subprocess
import sys
import tempfile
from http.client import HTTPConnection
from pathlib import Path

import redis
from attack_tools import wait_until
from certificates import Certificates, openssl
from server_process import free_port

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "examples/bindings/python"))

import blitzdb  # noqa: E402


def refusal(call, *arguments):
    try:
        call(*arguments)
    except (redis.RedisError, blitzdb.Error) as error:
        return str(error)
    return ""


def users(db):
    with db.serve("port 0\nuser default off\nuser ann on >secret ~k +get") as server, db.serve("port 0") as other:
        ann = redis.Redis("127.0.0.1", server.port, username="ann", password="secret")
        assert ann.get("k") == b"v"
        assert "permissions" in refusal(ann.set, "k", "w")
        assert "Authentication" in refusal(redis.Redis("127.0.0.1", server.port).ping)
        assert redis.Redis("127.0.0.1", other.port).acl_users() == ["default"]
    for wrong, reason in (("user ann +absent", "settings:2: rule 1: Unknown command"), ("aclfile absent", "absent")):
        said = refusal(db.serve, "port 0\n" + wrong)
        assert reason in said and "memory" not in said, said


def indexes(db):
    fields = {"id": blitzdb.Field("number", 0, 8, "unsigned", unique=True), "place": blitzdb.Field("point", 8, 16)}
    db.create_index("i", fields, prefixes=[b"s:"])
    db[b"s:1"], db[b"s:2"] = (struct.pack("Qdd", 2**64 - less, 1.5, 2) for less in (1, 2))
    with db.serve("port 0", read_only=True) as server, db.serve("port 0") as other:
        reader, writer = (redis.Redis("127.0.0.1", each.port).execute_command for each in (server, other))
        found = reader("FT.SEARCH", "i", "@id:[%d] @place:[1.5 2 0.5 m]" % (2**64 - 1))
        assert found == [1, b"s:1", [b"id", b"%d" % (2**64 - 1), b"place", b"1.5,2"]], found
        assert "read" in refusal(reader, "FT.DROPINDEX", "i")
        assert "read" in refusal(reader, *"FT.CREATE j SCHEMA f TAG".split())
        assert "a program has declared" in refusal(writer, *"FT.ALTER i SCHEMA ADD f TAG".split())
        for write in (("SET", "s:3", db[b"s:1"]), ("MSET", "s:3", db[b"s:1"]), ("COPY", "s:1", "s:3")):
            assert refusal(writer, *write).startswith("DUPLICATE"), write
        writer("FLUSHALL")
        for dropping in (("FT.DROPINDEX", "i"), ("FT.DROP", "i")):
            assert "belongs to the program" in refusal(writer, *dropping)
        assert writer(*"FT.CREATE j SCHEMA f TAG".split()) and writer("FT.DROPINDEX", "j")
        assert reader("FT._LIST") == [b"i"]
    db[b"k"] = b"v"


def http(db):
    port = free_port()
    with db.serve(f"port 0\nhttp-port {port}\nhttp-console yes") as server:
        redis.Redis("127.0.0.1", server.port).get("k")
        pages = {}
        for path in ("/", "/metrics"):
            connection = HTTPConnection("127.0.0.1", port)
            connection.request("GET", path)
            pages[path] = connection.getresponse().read()
        assert b"<html" in pages["/"]
        assert re.search(rb" \d+\.\d+\n", pages["/metrics"]) and not re.search(rb"\d,\d", pages["/metrics"])


def tls(db):
    port = free_port()
    with Certificates() as made:
        settings = " ".join(made.server_arguments(port, "no")).replace("--tls", "\ntls")
        with db.serve(settings) as server:
            assert server.port == 0
            assert redis.Redis("127.0.0.1", port, ssl=True, ssl_ca_certs=made.ca).get("k") == b"v"
        said = refusal(db.serve, settings + "\ntls-key-file absent")
        assert "absent" in said and "memory" not in said, said
        settings += "\ntls-auth-clients yes\ntls-auth-clients-user CN\ntls-auto-reload-interval 1\nuser client on +info"
        with db.serve(settings):
            client = redis.Redis("127.0.0.1", port, ssl=True, ssl_ca_certs=made.ca, ssl_certfile=made.client[0],
                                 ssl_keyfile=made.client[1])
            assert "permissions" in refusal(client.get, "k")
            certificate, key = made.issue("renewed", days=1)
            openssl("ec", "-in", key, "-no_public", "-out", made.server[1])  # as Java writes it
            os.replace(certificate, made.server[0])
            wait_until(lambda: client.info("server")["tls_server_cert_expires_in_seconds"] <= 86400, "it is reloaded")


def scripts(db):
    """The program keeps working while an endless script runs, and can stop the server."""
    with db.serve("port 0\nbusy-reply-threshold 1") as server, socket.create_connection(("127.0.0.1", server.port)) as client:
        client.sendall(b"""EVAL "redis.call('set', 'k', 'w') while true do end" 0\r\n""")
        other = redis.Redis("127.0.0.1", server.port)
        while not any(row["cmd"] == "eval" for row in other.client_list()):
            pass
        db[b"beside"] = db[b"k"]
    assert db[b"beside"] == db[b"k"] == b"v"


def main(library, *interfaces):
    with tempfile.TemporaryDirectory(prefix="blitzdb-test-") as folder, blitzdb.open(library=library) as db:
        subprocess.run(["localedef", "-i", "de_DE", "-f", "ISO-8859-1", folder + "/de_DE"], check=True)
        os.environ["LOCPATH"] = folder
        locale.setlocale(locale.LC_NUMERIC, "de_DE")
        db[b"k"] = b"v"
        for interface in filter(None, interfaces):
            globals()[interface](db)


if __name__ == "__main__":
    main(*sys.argv[1:])
