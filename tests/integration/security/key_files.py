#!/usr/bin/python3
"""The server and the tools accept certificates and keys in the forms that other programs write.

    key_files.py --server build/dev/bin/blitzdb-server --libcrypto=1

Each form is used on both sides of a handshake. --libcrypto says whether the programs were built with that library.
"""

import argparse
import base64
import os
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
from certificates import CURVE, RSA, Certificates, openssl  # noqa: E402
from server_process import TIMEOUT_S, ServerProcess, free_port, stopped_at_end  # noqa: E402
from wire import expect  # noqa: E402

LOCK = ("-passout", "pass:sesame")
TEXT_FORMS = {
    "CRLF": lambda text: text.replace(b"\n", b"\r\n"),
    "CR": lambda text: text.replace(b"\n", b"\r"),
    "byte order mark": lambda text: b"\xef\xbb\xbf" + text,
    "UTF-16": lambda text: text.decode().replace("\n", "\r\n").encode("utf-16"),
    "UTF-16, big-endian": lambda text: text.decode().encode("utf-16-be"),
    "indented": lambda text: b"  " + text.replace(b"\n", b" \n  "),
    "no final newline": bytes.rstrip,
}


def pem(label, der):
    return b"-----BEGIN %s-----\n%s-----END %s-----\n" % (label, base64.encodebytes(der), label)


def pkcs8(key, *options):
    return openssl("pkcs8", "-topk8", *(options or ("-nocrypt",)), given=key)


def with_field(key, field, version=0):
    """Appends a field to a PKCS #8 key that is shorter than 128 bytes."""
    content = bytes([2, 1, version]) + pkcs8(key, "-nocrypt", "-outform", "DER")[5:] + field
    return pem(b"PRIVATE KEY", bytes([0x30, len(content)]) + content)


def like_java(key):
    """Java leaves the public point out of an elliptic-curve key."""
    return pkcs8(openssl("ec", "-no_public", given=key))


class Trial:
    """The programs, an authority, and one file each for the chain, the key and the authority."""

    def __init__(self, program, certificates):
        self.program, self.certificates = program, certificates
        self.authority = Path(certificates.ca).read_bytes()
        self.paths = [os.path.join(certificates.folder, name) for name in ("chain", "key", "authority")]

    def issue(self, kind=CURVE):
        return [Path(path).read_bytes() for path in self.certificates.issue("own", kind=kind)]

    def key_store(self, chain, key):
        self.write(chain, key, None)
        return openssl("pkcs12", "-export", "-in", self.paths[0], "-inkey", self.paths[1], "-name", "own", *LOCK)

    def write(self, chain, key, authority):
        for path, content in zip(self.paths, (chain, key, authority or self.authority)):
            Path(path).write_bytes(content)
        self.port = str(free_port())
        return ["--tls-port", self.port, "--tls-cert-file", self.paths[0], "--tls-key-file", self.paths[1],
                "--tls-ca-cert-file", self.paths[2], "--tls-key-file-pass", "sesame"]

    def ping(self, chain_path, key_path):
        command = [Path(self.program).with_name("blitzdb-cli"), "-p", self.port, "--cacert", self.paths[2],
                   "--cert", chain_path, "--key", key_path, "PING"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S, start_new_session=True)
        return done.stdout + done.stderr

    def accepts(self, form, chain, key, authority=None, is_encrypted=False):
        """The tool has no terminal on which it could ask for a password, so it must say that it needs one."""
        print(form, flush=True)
        with stopped_at_end(ServerProcess(self.program, *self.write(chain, key, authority), "--threads", "1")):
            said = self.ping(*self.paths[:2])
            if is_encrypted:
                expect("needs its pass phrase" in said, said)
                said = self.ping(*self.certificates.client)
            expect(said == "PONG\n", said)

    def refuses(self, why, chain, key, authority=None):
        command = [self.program, *self.write(chain, key, authority), "--check-config"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S)
        expect(done.returncode == 1 and why in done.stderr, "the server says %r: %r" % (why, done))
        said = self.ping(*self.paths[:2])
        expect(why in said or "does not open" in why, "the tool says %r: %s" % (why, said))


def check_elliptic_curves(trial):
    for curve in ("P-521", "P-384", "P-256"):
        chain, key = trial.issue(("ec", "-pkeyopt", "ec_paramgen_curve:" + curve))
        trial.accepts("Java, " + curve, chain, like_java(key))
    trial.accepts("Java, DER", chain, pkcs8(like_java(key), "-nocrypt", "-outform", "DER"))
    trial.accepts("attributes", chain, with_field(like_java(key), bytes.fromhex("a00d300b0603551d0f310403020080")))
    for options in (("-no_public",), ("-conv_form", "compressed"), ("-param_enc", "explicit")):
        trial.accepts(" ".join(options), chain, openssl("ec", *options, given=key))
    trial.accepts("EC PARAMETERS", chain, openssl("ecparam", "-name", "prime256v1") + openssl("ec", given=key))
    both = openssl("pkcs12", "-noenc", "-passin", "pass:sesame", given=trial.key_store(chain, like_java(key)))
    trial.accepts("bag attributes", both, both)
    chain, key = trial.issue(("ed25519",))
    public = openssl("pkey", "-pubout", "-outform", "DER", given=key)[-32:]
    trial.accepts("PKCS #8, version 2", chain, with_field(key, b"\x81\x21\x00" + public, version=1))


def check_encodings(trial):
    chain, key = trial.issue(RSA)
    trial.accepts("DER", openssl("x509", "-outform", "DER", given=chain), openssl("pkey", "-outform", "DER", given=key),
                  openssl("x509", "-outform", "DER", given=trial.authority))
    trial.accepts("PKCS #1, encrypted", chain, openssl("rsa", "-traditional", "-aes256", *LOCK, given=key), is_encrypted=True)
    trial.accepts("DER, encrypted", chain, pkcs8(key, "-outform", "DER", *LOCK), is_encrypted=True)
    chain, key = trial.issue()
    both = like_java(key) + chain + trial.authority
    for form, change in TEXT_FORMS.items():
        trial.accepts(form, change(both), change(both), change(trial.authority))


def check_decryption_by_libcrypto(trial):
    chain, key = trial.issue()
    trial.accepts("scrypt", chain, pkcs8(key, "-scrypt", *LOCK), is_encrypted=True)
    trial.accepts("Java, encrypted", chain, pkcs8(like_java(key), *LOCK), is_encrypted=True)
    trial.accepts("Java, encrypted DER", chain, pkcs8(like_java(key), "-outform", "DER", *LOCK), is_encrypted=True)
    trial.refuses("does not open the key", chain, pkcs8(key, "-scrypt", "-passout", "pass:other"))


def check_refusals(trial):
    """A key that takes its public point from the certificate must still belong to that certificate."""
    others = [like_java(trial.issue(kind)[1]) for kind in (CURVE, ("ec", "-pkeyopt", "ec_paramgen_curve:P-384"))]
    chain, key = trial.issue()
    for other in others:
        trial.refuses("do not match", chain, other)
    trial.refuses("do not match", trial.issue(("ed25519",))[0], like_java(key))
    trial.refuses("do not match", trial.authority + chain, key)
    trial.refuses("openssl pkcs12", trial.key_store(chain, key), key)
    trial.refuses("openssl pkcs7", openssl("crl2pkcs7", "-nocrl", "-certfile", trial.certificates.ca), key)
    trial.refuses("openssl x509", openssl("x509", "-trustout", given=chain), key)
    trial.refuses("keytool -importkeystore", b"\xfe\xed\xfe\xed\0\0\0\2", key)
    for cut in (b"", chain[:200], chain + trial.authority[:200]):
        trial.refuses("holds no certificate", cut, key)
    trial.refuses("incomplete", chain, key, trial.authority + chain[:200])
    der = pkcs8(like_java(key), "-nocrypt", "-outform", "DER")
    for cut in (b"", der[:1], der[:30], der[:-1], b"\x30\x84\xff", key[:100]):
        trial.refuses("holds no private key", chain, cut)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--server", required=True)
    parser.add_argument("--libcrypto", type=int, required=True)
    options = parser.parse_args()
    with Certificates() as certificates:
        trial = Trial(options.server, certificates)
        check_elliptic_curves(trial)
        check_encodings(trial)
        check_refusals(trial)
        if options.libcrypto:
            check_decryption_by_libcrypto(trial)


if __name__ == "__main__":
    main()
