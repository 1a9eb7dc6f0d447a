#!/usr/bin/python3
"""A database that is served through the Python binding. BLITZDB_LIBRARY names the shared library."""

import gc
import socket
import unittest

import blitzdb


class Serving(unittest.TestCase):
    def setUp(self):
        self.db = blitzdb.open()

    def connect(self, port):
        client = socket.create_connection(("127.0.0.1", port), timeout=60)
        self.addCleanup(client.close)
        self.assertEqual(self.ask(client, b"PING"), b"+PONG\r\n")
        return client

    def ask(self, client, command):
        client.sendall(command + b"\r\n")
        return client.recv(4096)

    def test_both_see_the_same_keys(self):
        self.db[b"n"] = b"1"
        with self.db.keyspace(3).serve("port 0") as server:
            client = self.connect(server.port)
            self.assertEqual(self.ask(client, b"INCR n"), b":2\r\n")
        self.assertEqual((client.recv(1), self.db[b"n"]), (b"", b"2"))
        server.stop()

    def test_closing_stops_the_server(self):
        server = self.db.serve("port 0", read_only=True)
        client = self.connect(server.port)
        self.assertIn(b"-READONLY", self.ask(client, b"INCR n"))
        self.db.close()
        self.assertEqual(client.recv(1), b"")
        server.stop()
        self.assertRaises(blitzdb.ClosedError, self.db.serve, "port 0")

    def test_the_end_of_the_last_object_stops_it(self):
        client = self.connect(self.db.serve("port 0").port)
        del self.db
        gc.collect()
        self.assertEqual(client.recv(1), b"")

    def test_a_section_is_not_served(self):
        with self.db.section() as section:
            self.assertRaisesRegex(blitzdb.InvalidError, "a section cannot be served", section.serve, "port 0")

    def test_wrong_settings(self):
        self.assertRaisesRegex(blitzdb.InvalidError, "settings:2: 'save'", self.db.serve, "port 0\nsave 1 1")
        self.assertRaises(ValueError, self.db.serve, "port 0\0requirepass lost")


if __name__ == "__main__":
    unittest.main()
