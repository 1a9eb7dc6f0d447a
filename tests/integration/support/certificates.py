"""Certificates for tests of TLS, made by the program openssl: an authority, and what it has signed."""

import os
import shutil
import ssl
import subprocess
import tempfile

CURVE = ("ec", "-pkeyopt", "ec_paramgen_curve:P-256")
RSA = ("rsa:2048",)


def openssl(*arguments, given=b""):
    return subprocess.run(["openssl", *arguments], input=given, capture_output=True, check=True).stdout


class Certificates:
    """A folder that is removed at the end of its `with` block. `ca` is a path. `server` and `client` are each the paths
    of a certificate and its key.
    """

    def __init__(self, kind=CURVE):
        self.kind = kind
        self.folder = tempfile.mkdtemp(prefix="blitzdb-test-")
        self.ca, self.ca_key = self.paths("ca")
        openssl("req", "-x509", "-newkey", *kind, "-noenc", "-subj", "/CN=" + os.path.basename(self.folder),
                "-addext", "keyUsage=keyCertSign", "-keyout", self.ca_key, "-out", self.ca)
        self.server = self.issue("server")
        self.client = self.issue("client")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        shutil.rmtree(self.folder)

    def paths(self, name):
        return os.path.join(self.folder, name + ".crt"), os.path.join(self.folder, name + ".key")

    def issue(self, name, days=30, hosts="DNS:localhost,IP:127.0.0.1", password=None, kind=None, extension=None,
              signer="ca"):
        """Makes or replaces a certificate and its key; with days=-1 it has expired."""
        certificate, key = self.paths(name)
        protection = ("-passout", "pass:" + password) if password else ("-noenc",)
        authority, its_key = self.paths(signer)
        request = openssl("req", "-newkey", *(kind or self.kind), *protection, "-subj", "/CN=" + name,
                          "-addext", extension or "subjectAltName=" + hosts, "-keyout", key)
        openssl("x509", "-req", "-CA", authority, "-CAkey", its_key, "-days", str(days), "-copy_extensions", "copy",
                "-out", certificate, given=request)
        return certificate, key

    def renew(self, name, new_name):
        """Makes a certificate with another name for the key of an existing certificate."""
        key, new = self.paths(name)[1], self.paths(new_name)[0]
        openssl("req", "-key", key, "-subj", "/CN=" + new_name, "-CA", self.ca, "-CAkey", self.ca_key, "-out", new)
        return new, key

    def server_arguments(self, port, auth_clients="yes"):
        """Returns the TLS arguments for blitzdb-server and redis-server."""
        return ["--tls-port", str(port), "--tls-cert-file", self.server[0], "--tls-key-file", self.server[1],
                "--tls-ca-cert-file", self.ca, "--tls-auth-clients", auth_clients]

    def context(self, identity=None):
        """Returns a context for a client that trusts the authority, and presents this certificate and key."""
        context = ssl.create_default_context(cafile=self.ca)
        if identity:
            context.load_cert_chain(*identity)
        return context
