#!/usr/bin/python3
"""The server's side of TLS: settings, certificates, reloading, failures, limits, and records cut anywhere.

    tls.py --server build/dev/bin/blitzdb-server [CASE...]
"""

import argparse
import contextlib
import os
import random
import shutil
import signal
import socket
import ssl
import struct
import sys
from pathlib import Path

sys.dont_write_bytecode = True
from attack_tools import wait_until  # noqa: E402
from certificates import CURVE, RSA, Certificates, openssl  # noqa: E402
from monitoring import get, values  # noqa: E402
from server_process import ServerProcess, free_port, stopped_at_end  # noqa: E402
from wire import Client, Failure, ask, client_of, connect, encode, expect, receive, receive_rest  # noqa: E402

OLD, NEW = ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3


class Server(ServerProcess):
    """A server whose only TCP port uses TLS. `admin` is connected to its Unix socket."""

    def __init__(self, program, certificates):
        self.certificates = certificates
        self.file = Path(certificates.folder, "blitzdb.conf")
        self.file.write_text("")
        super().__init__(program, *certificates.server_arguments(free_port(), "no"), "--threads", "2")

    def command(self):
        return [self.program, self.file]

    def start(self):
        super().start()
        self.admin = client_of(self)

    def restart(self, *more):
        expect(self.signal(signal.SIGTERM) == 0, "it ends in order")
        self.arguments += more
        self.start()

    def set(self, *words):
        answer = self.admin.ask("CONFIG", "SET", *words)
        expect(answer == b"OK", "%r: %r" % (words, answer))

    def context(self, version=NEW, identity=None):
        context = self.certificates.context(identity)
        context.maximum_version = version
        context.options &= ~ssl.OP_IGNORE_UNEXPECTED_EOF
        return context

    def visit(self, context=None, session=None):
        connection = (context or self.context()).wrap_socket(
            connect(self), server_hostname="localhost", session=session, suppress_ragged_eofs=False)
        ask(connection, "PING", answer=b"+PONG\r\n")
        return connection

    @contextlib.contextmanager
    def saying(self, text):
        begin = len(self.output)
        yield
        try:
            wait_until(lambda: text in self.output[begin:], text, 20)
        except AssertionError as problem:
            raise AssertionError("the log lacks %r:\n%s" % (text, self.output)) from problem

    def turns_away(self, context, why):
        with self.saying(why), contextlib.suppress(ssl.SSLError, ConnectionError):
            self.visit(context)
            expect(False, "let in despite: " + why)


class Records:
    """A client that controls how its TLS records are written to the socket."""

    def __init__(self, server, version=NEW):
        self.socket = connect(server)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.incoming, self.outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.tls = server.context(version).wrap_bio(self.incoming, self.outgoing, server_hostname="localhost")
        self.complete(self.tls.do_handshake)

    def complete(self, step):
        while True:
            try:
                return step()
            except ssl.SSLWantReadError:
                if self.outgoing.pending:
                    self.socket.sendall(self.outgoing.read())
                came = self.socket.recv(65536)
                expect(came, "the connection closed without a farewell")
                self.incoming.write(came)

    def seal(self, data):
        self.tls.write(data)
        return self.outgoing.read()

    def recv(self, size):
        return self.complete(lambda: self.tls.read(size))


def case_ports(server):
    info = Client(server, connection=server.visit()).info()
    expect(info["tcp_port"] == info["tls_port"] == str(server.port) and "on TLS port" in server.output, "one port")
    expect(info["tls_handshakes"] == "1" and int(info["tls_server_cert_expires_in_seconds"]) > 29 * 86400, info)
    with server.saying("the client does not speak TLS"):
        plain = connect(server)
        plain.sendall(b"\n")
        expect(receive_rest(plain) == b"-ERR this port speaks TLS\r\n", "a plain client is told")
    server.restart("--port", str(free_port()))
    ask(connect(server), "PING", answer=b"+PONG\r\n")
    server.turns_away(None, "spoke TLS")


def case_sizes(server):
    """Many clients at once go through io_uring, and the largest value fills the socket buffers."""
    clients = [server.visit(server.context(version)) for version in (OLD, NEW) * 6]
    for size in (1, 4100, 4200, 16384, 70000, 300000, 6 << 20):
        value = random.Random(size).randbytes(size)
        answer = b"+OK\r\n" + b"$%d\r\n%s\r\n" % (size, value) * 2
        some = clients if size < 1 << 20 else clients[:2]
        server.process.send_signal(signal.SIGSTOP if size < 20000 else signal.SIGCONT)
        for connection in some:
            connection.sendall(encode("SET", "k", value) + encode("GET", "k") * 2)
        server.process.send_signal(signal.SIGCONT)
        expect(all(receive(connection, len(answer)) == answer for connection in some), "%d bytes" % size)
    clients[0].sendall(encode("QUIT"))
    expect(receive_rest(clients[0]) == b"+OK\r\n", "a farewell follows the last reply")
    clients[1].sendall(encode("SHUTDOWN"))
    expect(receive_rest(clients[2]) == b"" and server.wait() == 0, "and the end of the server")
    expect(socket.socket.recv(clients[1], 1) == b"", "the socket that outlasts its session just closes")


def case_metrics(server):
    if "+http" not in server.output:
        return
    port = free_port()
    server.restart("--http-port", str(port))
    numbers = values(get(port, "/metrics")[1])
    expect(29 * 86400 < numbers["blitzdb_tls_server_cert_expires_in_seconds"] <= 30 * 86400, numbers)
    expect(numbers["blitzdb_tls_failures_total"] == numbers["blitzdb_tls_reload_failures_total"] == 0, numbers)


def case_records(server):
    """The reply to a complete record shows that the partial record after it has been read."""
    for version in (OLD, NEW):
        client = Records(server, version)
        for size, cut in [(3, cut) for cut in range(1, 40)] + [(60000, cut) for cut in (16000, 20000, 49000)]:
            whole, second = client.seal(b"PING\r\n"), client.seal(encode("EXISTS", b"k" * size))
            for piece, answer in ((whole + second[:cut], b"+PONG\r\n"), (second[cut:], b":0\r\n")):
                client.socket.sendall(piece)
                expect(receive(client, len(answer)) == answer, "cut at %d" % cut)
        last = client.seal(b"PING\r\n")
        with contextlib.suppress(ssl.SSLWantReadError):
            client.tls.unwrap()
        client.socket.sendall(last + client.outgoing.read())
        expect(receive(client, 7) == b"+PONG\r\n", "a command that comes with the farewell is answered")
        receive_rest(client.socket)
        for spoil in (lambda good: good[:-1] + bytes([good[-1] ^ 1]), lambda good: b"\x17\x03\x03\xff\xff" + good):
            client = Records(server, version)
            with server.saying("failed"):
                client.socket.sendall(client.seal(b"PING\r\n") + spoil(client.seal(b"SET k 1\r\n")))
                receive_rest(client.socket)
    expect(server.admin.ask("DBSIZE") == 0, "a damaged record is not run")


def case_client_certificates(server):
    own = server.certificates
    expired = own.issue("expired", days=-1)
    with Certificates() as other:
        server.turns_away(other.context(), "the client says: CA is unknown")
        for version in (OLD, NEW):
            for mode in ("yes", "optional"):
                server.set("tls-auth-clients", mode)
                server.visit(server.context(version, own.client))
                server.turns_away(server.context(version, other.client), "unknown authority")
                server.turns_away(server.context(version, expired), "has expired")
            server.visit(server.context(version))
            server.set("tls-auth-clients", "yes")
            server.turns_away(server.context(version), "ertificate")
        server.restart("--tls-auth-clients", "yes", "--tls-ca-cert-dir", other.folder)
        server.visit(server.context(NEW, other.issue("later")))


def with_subject(own, subject, *more):
    """Returns a certificate with this subject, and its key."""
    path = own.paths("subject")[0]
    openssl("req", "-utf8", "-multivalue-rdn", "-key", own.client[1], "-subj", subject, *more, "-CA", own.ca,
            "-CAkey", own.ca_key, "-out", path)
    return path, own.client[1]


def with_zero_byte(own):
    """Returns a certificate for reader, a zero byte and x. The program openssl cannot write one, but signs it again."""
    path, key = with_subject(own, "/CN=reader#x")
    changed = openssl("x509", "-in", path, "-outform", "DER").replace(b"reader#x", b"reader\0x")
    request = openssl("x509", "-inform", "DER", "-x509toreq", "-key", key, given=changed)
    openssl("x509", "-req", "-CA", own.ca, "-CAkey", own.ca_key, "-out", path, given=request)
    return path, key


def client_with(server, identity, version=NEW):
    connection = server.context(version, identity).wrap_socket(connect(server), server_hostname="localhost")
    return Client(server, connection=connection)


def case_user_names(server):
    """The expected users and log entries are those of Redis 8.8 and Valkey 9.1."""
    own = server.certificates
    for name in ("reader", "Doe,\u00e9+1", "spiffe://test/app"):
        server.admin.ask("ACL", "SETUSER", name.encode(), "on", ">secret", "+@all")
    server.admin.ask("ACL", "SETUSER", "disabled", "off", "+@all")
    uris = ("-addext", "subjectAltName=DNS:reader,URI:spiffe://test/other,URI:spiffe://test/app")
    for field, subject, user, refused in (
        ("off", ("/CN=reader",), "default", None),
        ("CN", ("/O=disabled/CN=reader",), "reader", None),
        ("CN", ("/O=x+CN=reader",), "reader", None),
        ("CN", ("/CN=reader/CN=disabled",), "reader", None),
        ("CN", ("/CN=Doe,\u00e9\\+1",), "Doe,\u00e9+1", None),
        ("CN", ("/O=reader",), "default", None),
        ("CN", ("/CN=unknown/CN=reader",), "default", b"unknown"),
        ("CN", ("/CN=READER",), "default", b"READER"),
        ("CN", ("/CN=disabled",), "default", b"disabled"),
        ("CN", None, "default", b"reader\0x"),
        ("URI", ("/CN=reader", *uris), "spiffe://test/app", None),
        ("URI", ("/CN=reader",), "default", None),
        ("URI", ("/CN=reader", "-addext", "subjectAltName=URI:spiffe://test/no"), "default", b"spiffe://test/no"),
    ):
        server.set("tls-auth-clients", "optional", "tls-auth-clients-user", field)
        server.admin.ask("ACL", "LOG", "RESET")
        server.admin.ask("CONFIG", "RESETSTAT")
        found = client_with(server, with_subject(own, *subject) if subject else with_zero_byte(own)).ask("ACL", "WHOAMI")
        expect(found == user.encode(), "%r is %r" % (subject, found))
        entries = [(entry[3], entry[9]) for entry in server.admin.ask("ACL", "LOG")]
        expect(entries == ([(b"tls-cert", refused)] if refused else []), "%r: %r" % (subject, entries))
        expect(server.admin.info("stats")["acl_access_denied_tls_cert"] == str(len(entries)), "INFO counts the entry")
    expect(client_with(server, None).ask("ACL", "WHOAMI") == b"default", "a client without a certificate")


def case_user_sessions(server):
    """The user of a certificate is subject to its rules, to RESET and to later changes, in every kind of handshake."""
    own = server.certificates
    server.restart("--tls-auth-clients", "yes", "--tls-auth-clients-user", "cn")
    server.admin.ask("ACL", "SETUSER", "client", "on", "~*", "+@read", "+ping")
    server.set("requirepass", "secret")
    for version, option in ((NEW, 0), (OLD, 0), (OLD, ssl.OP_NO_TICKET)):
        context = server.context(version, own.client)
        context.options |= option
        first = server.visit(context)
        resumed = server.visit(context, first.session)
        expect(resumed.session_reused, "the session is resumed")
        for client in (Client(server, connection=first), Client(server, connection=resumed)):
            expect(client.ask("GET", "k") is None and "NOPERM" in client.ask("SET", "k", 1), "it can only read")
            expect(client.ask("RESET") == b"RESET" and "NOAUTH" in client.ask("GET", "k"), "RESET logs it out")
    expect("NOAUTH" in client_with(server, own.server).ask("GET", "k"), "an unknown user needs the password")
    silent = server.context(NEW, own.client).wrap_socket(connect(server), server_hostname="localhost")
    wait_until(lambda: b"cmd=NULL user=client" in server.admin.ask("CLIENT", "LIST"), "the login needs no command")
    server.admin.ask("ACL", "DELUSER", "client")
    expect(receive_rest(silent) == b"", "deleting the user closes its connection")


def case_security_level(server):
    own = server.certificates
    rsa = own.issue("rsa", kind=RSA)
    server.set("tls-auth-clients", "yes", "tls-ciphers", "DEFAULT@SECLEVEL=2")
    server.visit(server.context(NEW, rsa))
    server.set("tls-ciphers", "DEFAULT:@SECLEVEL=3")
    for version in (OLD, NEW):
        server.visit(server.context(version, own.client))
        server.turns_away(server.context(version, rsa), "weak key")


def case_expiring(server):
    """A certificate that was accepted is rejected after its one second of validity."""
    def is_let_in(identity):
        with contextlib.suppress(ssl.SSLError, ConnectionError):
            return server.visit(server.context(NEW, identity))

    own = server.certificates
    server.set("tls-auth-clients", "yes")
    wait_until(lambda: is_let_in(own.issue("brief", days=0)), "one is let in")
    with server.saying("has expired"):
        wait_until(lambda: not is_let_in(own.paths("brief")), "it is turned away")


def case_signatures(server):
    """Every kind of key signs in every way that a client may ask for."""
    both = ("-tls1_2", "-tls1_3")
    for kind, ways in (
        (RSA, {"RSA+SHA256": both[:1], "RSA+SHA512": both[:1], "rsa_pss_rsae_sha256": both, "rsa_pss_rsae_sha384": both}),
        (CURVE, {"ECDSA+SHA256": both, "ECDSA+SHA512": both[:1]}),
        (("ec", "-pkeyopt", "ec_paramgen_curve:P-384"), {"ECDSA+SHA384": both}),
        (("ed25519",), {"ed25519": both}),
        (("ed448",), {"ed448": both}),
    ):
        certificate, key = server.certificates.issue("signing", kind=kind)
        server.restart("--tls-cert-file", certificate, "--tls-key-file", key)
        for way, versions in ways.items():
            for version in versions:
                answer = openssl("s_client", "-quiet", "-connect", "127.0.0.1:%d" % server.port, version, "-sigalgs", way,
                                 given=b"QUIT\r\n")
                expect(answer == b"+OK\r\n", "%s %s: %r" % (way, version, answer))


def case_second_signer(server):
    """GnuTLS signs when OpenSSL is configured so that it cannot."""
    barren = Path(server.certificates.folder, "openssl.cnf")
    barren.write_text("openssl_conf = all\n[all]\nproviders = these\n[these]\nnull = on\n[on]\nactivate = 1\n")
    server.popen["env"] = {**os.environ, "OPENSSL_CONF": str(barren)}
    for kind in (RSA, CURVE):
        certificate, key = server.certificates.issue("signing", kind=kind)
        server.restart("--tls-cert-file", certificate, "--tls-key-file", key)
        for version in (OLD, NEW):
            server.visit(server.context(version))


def case_reset(server):
    """A client that rejects the certificate has closed its socket by the time the server reads its alert."""
    client = Records(server, OLD)
    with server.saying("TLS with %s:%d failed" % client.socket.getsockname()):
        server.process.send_signal(signal.SIGSTOP)
        client.socket.sendall(b"\x15\x03\x03\x00\x02\x02\x2a")
        client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        client.socket.close()
        server.process.send_signal(signal.SIGCONT)


def case_chains(server):
    """Clients know only the root. Intermediate certificates are in the file of authorities, or follow the server's
    certificate.
    """
    own = server.certificates
    upper, _ = own.issue("upper", extension="basicConstraints=CA:true")
    lower, _ = own.issue("lower", extension="basicConstraints=CA:true", signer="upper")
    leaf, key = own.issue("leaf", signer="lower")
    bundle = Path(own.folder, "bundle")
    bundle.write_text("".join(Path(path).read_text() for path in (leaf, lower, upper, own.ca)))
    for certificate, authorities in ((leaf, str(bundle)), (str(bundle), lower)):
        server.restart("--tls-cert-file", certificate, "--tls-key-file", key, "--tls-ca-cert-file", authorities)
        server.visit()


def case_bad_settings(server):
    own = server.certificates
    expired, locked = own.issue("expired", days=-1), own.issue("locked", password="sesame")
    weak, unfit = own.issue("weak", kind=("rsa:1024",)), own.issue("unfit", extension="keyUsage=keyAgreement")
    for wrong, why in (
        (("--tls-cert-file", weak[0], "--tls-key-file", weak[1]), "less than 2048 bits"),
        (("--tls-cert-file", unfit[0], "--tls-key-file", unfit[1]), "lacks digitalSignature"),
        (("--tls-cert-file", ""), "needs 'tls-cert-file'"),
        (("--tls-key-file", own.folder + "/none"), "No such file"),
        (("--tls-key-file", own.folder), "no regular file"),
        (("--tls-key-file", own.client[1]), "do not match"),
        (("--tls-cert-file", expired[0], "--tls-key-file", expired[1]), "has expired"),
        (("--tls-cert-file", locked[0], "--tls-key-file", locked[1]), "does not open the key"),
        (("--tls-ca-cert-file", own.ca_key), "holds no certificate"),
        (("--tls-ca-cert-dir", server.data), "holds no certificate"),
        (("--tls-ca-cert-file", "", "--tls-auth-clients", "yes"), "or 'tls-auth-clients no'"),
        (("--tls-protocols", "TLSv1.1"), "must name"),
        (("--tls-protocols", "TLSv1.2 TLSv9"), "must name"),
        (("--tls-ciphersuites", "HIGH"), "names no suite"),
        (("--port", str(server.port)), "are the same"),
    ):
        for check in ((), ("--check-config",)):
            status, said = server.refuse("--port", "0", *server.arguments, *wrong, *check)
            expect(status == 1 and why in said, "%r: %d, %s" % (wrong, status, said))
    server.restart("--tls-cert-file", locked[0], "--tls-key-file", locked[1], "--tls-key-file-pass", "sesame")
    server.set("tls-key-file", locked[1])
    server.visit()
    expect(b"sesame" not in server.admin.ask("CONFIG", "GET", "*"), "clients do not see the password")
    expect(b"sesame" not in Path("/proc/%d/cmdline" % server.process.pid).read_bytes(), "nor does ps")


def case_reloading(server):
    own = server.certificates
    visitors = [server.visit()]
    own.issue("server")
    with server.saying("were read again"):
        server.process.send_signal(signal.SIGHUP)
    visitors.append(server.visit())
    own.issue("server")
    server.set("tls-cert-file", own.server[0])
    expect("configured path" in server.admin.ask("CONFIG", "SET", "tls-ca-cert-dir", own.folder), "no new path")
    expect(isinstance(server.admin.ask("CONFIG", "SET", "tls-auth-clients", "yes", "save", "1 1"), Failure), "or none")
    shutil.copy(own.client[1], own.server[1])
    expect("do not match" in server.admin.ask("CONFIG", "SET", "tls-key-file", own.server[1]), "half a renewal")
    with server.saying("stay in use"):
        server.process.send_signal(signal.SIGHUP)
    visitors.append(server.visit())
    expect(len({visitor.getpeercert(True) for visitor in visitors}) == 3, "each has seen another certificate")
    for visitor in visitors:
        ask(visitor, "PING", answer=b"+PONG\r\n")
    own.issue("server")


def case_auto_reload(server):
    """Each file is replaced in one step, so that the server sees exactly the states that are listed here."""
    def replace(path, content):
        Path(server.folder, "new").write_bytes(content)
        os.replace(Path(server.folder, "new"), path)

    def failures():
        return int(server.admin.info("stats")["tls_reload_failures"])

    own = server.certificates
    certificate, key = (Path(path).read_bytes() for path in own.issue("renewed"))
    os.mkdir(server.data)
    shutil.copy(own.ca, server.data)
    server.restart("--tls-ca-cert-dir", server.data, "--tls-auth-clients", "optional")
    server.set("tls-auto-reload-interval", 1)
    first = server.visit()
    for content, why in ((certificate[:300], "stay in use"), (certificate, "do not match")):
        with server.saying(why):
            replace(own.server[0], content)
        expect(server.visit().getpeercert() == first.getpeercert(), "the old certificate stays")
    before = failures()
    wait_until(lambda: failures() > before, "the server tries again")
    with server.saying("were read again"):
        replace(own.server[1], key)
    expect(server.output.count("stay in use") == 2, "one warning for each state: " + server.output)
    expect("renewed" in str(server.visit().getpeercert()["subject"]), "new connections get the new certificate")
    ask(first, "PING", answer=b"+PONG\r\n")
    with Certificates() as other:
        with server.saying("were read again"):
            replace(Path(server.data, "other.crt"), Path(other.ca).read_bytes())
        server.visit(server.context(NEW, other.client))
    expect(server.output.count("were read again") == 2, "unchanged files are not loaded: " + server.output)


def compare_ciphers(server, key):
    """A cipher list means the same as in OpenSSL. A client that removes each negotiated cipher from its offer finds the
    same order.
    """
    offered = ["ECDHE-%s-%s" % (key, name) for name in ("AES128-GCM-SHA256", "CHACHA20-POLY1305", "AES256-GCM-SHA384")]
    context = server.context(OLD)
    for rules in ("DEFAULT:!MEDIUM", "HIGH:!aNULL:!RSA:+AES256", "EECDH+AESGCM,EDH+AESGCM", "ALL:-AES:AES128",
                  "!CHACHA20:ALL:!SHA256", "AES128:CHACHA20:@STRENGTH", "aRSA+AES128:ECDSA+AES256", "AES128-SHA", offered[1]):
        context.set_ciphers(rules)
        expected = [cipher["name"] for cipher in context.get_ciphers() if cipher["name"] in offered]
        answer = server.admin.ask("CONFIG", "SET", "tls-ciphers", rules, "tls-prefer-server-ciphers", "yes")
        found = []
        with contextlib.suppress(ssl.SSLError):
            while answer == b"OK":
                context.set_ciphers(":".join(name for name in offered if name not in found))
                found.append(server.visit(context).cipher()[0])
        expect(found == expected, "%s: %r, not %r" % (rules, found, expected))
    expect(server.visit().cipher()[0] == "TLS_AES_256_GCM_SHA384", "TLS 1.3 has its own list")


def case_ciphers(server):
    compare_ciphers(server, "ECDSA")
    with Certificates(RSA) as certificates, stopped_at_end(Server(server.program, certificates)) as other:
        compare_ciphers(other, "RSA")


def case_protocols(server):
    server.set("tls-protocols", "TLSv1.1 TLSv1.2")
    expect(server.visit().version() == "TLSv1.2", "the older one")
    server.set("tls-protocols", "TLSv1.3", "tls-ciphersuites", "TLS_AES_128_GCM_SHA256")
    expect(server.admin.ask("CONFIG", "REWRITE") == b"OK", "they go into the file")
    server.restart()
    expect(server.visit().cipher()[0] == "TLS_AES_128_GCM_SHA256", "the one suite")
    server.turns_away(server.context(OLD), "failed")
    server.set("tls-protocols", "")
    expect(server.visit(server.context(OLD)).cipher()[2] == 256, "TLS 1.2 has its own list")


def case_resumption(server):
    for version, option in ((NEW, 0), (OLD, 0), (OLD, ssl.OP_NO_TICKET)):
        context = server.context(version, server.certificates.client)
        context.options |= option
        for caching in ("no", "yes"):
            server.set("tls-session-caching", caching, "tls-auth-clients", "yes")
            first = server.visit(context)
            second = server.visit(context, first.session)
            expect(second.session_reused == (caching == "yes"), "%r, %r, %s" % (version, option, caching))
        server.set("tls-ca-cert-file", server.certificates.ca)
        expect(not server.visit(context, first.session).session_reused, "other authorities judge anew")
    expect(server.admin.info("stats")["tls_handshakes_resumed"] == "3", "they are counted")


def case_limits(server):
    """Even without a password, handshakes may use only half of the connection slots, and are subject to login-timeout."""
    server.set("maxclients", 40, "login-timeout", 1000)
    witness = server.visit()
    silent = [connect(server) for _ in range(20)]
    for size, connection in enumerate(silent):
        connection.sendall((b"\x16\x03\x01\x00\x04\x01\x00\x01\x00" + b"\x16\x03\x01\x01\x00")[:size])
    wait_until(lambda: server.admin.info("clients")["connected_clients"] == "22", "they are in")
    server.turns_away(None, "that have not logged in")
    with server.saying("longer than 'login-timeout'"):
        server.set("login-timeout", 1)
        expect(all(receive_rest(connection) == b"" for connection in silent), "they are closed")
    ask(witness, "PING", answer=b"+PONG\r\n")
    expect(server.admin.info("stats")["tls_handshakes_pending"] == "0", "their places are free")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    with Certificates() as certificates:
        for name in options.cases or [name[5:] for name in globals() if name.startswith("case_")]:
            with stopped_at_end(Server(options.server, certificates)) as server:
                globals()["case_" + name](server)
            print("ok", name, flush=True)


if __name__ == "__main__":
    main()
