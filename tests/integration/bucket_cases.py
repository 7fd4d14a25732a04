# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests of ./repository: a bucket that is away, slow, or behind TLS."""
import os
import socket
import ssl
import subprocess
import time
from collections.abc import Callable
from typing import Any

from far_bucket import Answer, Handler, far_bucket
from repository_cases import LAST_ONE, Case, noise

SLOW_DOWN: Answer = (503, {}, b"<Error><Code>SlowDown</Code></Error>")


def cut() -> Answer:
    raise ConnectionAbortedError


class Trickle:
    """A socket's file that moves 128 KiB a second."""
    PIECE = 16 << 10

    def __init__(self, file: Any) -> None:
        self.file = file

    def __getattr__(self, name: str) -> Any:
        return getattr(self.file, name)

    def read(self, size: int) -> bytes:
        data = self.file.read(size % self.PIECE)
        for _ in range(size // self.PIECE):
            time.sleep(1 / 8)
            data += self.file.read(self.PIECE)
        return bytes(data)


class SlowUploads(Handler):
    def setup(self) -> None:
        super().setup()
        self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 128 << 10)  # or loopback takes it all at once
        vars(self)["rfile"] = Trickle(self.rfile)


class InBucket(Case):
    def setUp(self) -> None:
        super().setUp()
        self.bucket = self.enterContext(far_bucket(self.target))
        self.vm.target |= self.bucket.settings

    def away(self, seconds: float, fault: Callable[[], Answer], start: str = "", start_method: str = "") -> list[float]:
        """The outage begins at the first such request. Returns the times of the requests that meet it."""
        met: list[float] = []

        def interfere(method: str, name: str) -> Answer | None:
            if time.monotonic() - met[0] < seconds if met else start in name and start_method in method:
                met.append(time.monotonic())
                return fault()
            return None
        self.bucket.interfere = interfere
        return met


class Outages(InBucket):
    def test_work_waits_and_a_query_does_not(self) -> None:
        old = self.backup(noise(1, 20), **LAST_ONE)
        self.vm.disks["vda"].write_bytes(noise(2, 20))
        met = [self.away(2, lambda: SLOW_DOWN, "/data/", "PUT")]
        draft = self.vm.work("READ")["draft"]
        met.append(self.away(2, cut))
        point = self.vm.work("COMMIT", draft=draft, **LAST_ONE)["point"]
        self.assertTrue(all(met) and old["id"] not in self.ids())
        self.held[point["id"]] = noise(2, 20)
        self.assert_restores(point["id"])
        asked = self.away(600, cut)
        with self.fails("FAILED", "the connection to the server has failed"):
            self.vm.listing()
        self.assertEqual(len(asked), 2)
        with self.fails("FAILED", "the connection to the server has failed"):
            self.vm.work("READ")
        self.assertEqual(len(asked), 4)
        with self.fails("HELD", "the connection to the server has failed"):
            self.vm.work("READ", **LAST_ONE)

    def test_the_end_of_patience_names_the_cause(self) -> None:
        self.vm.disks["vda"].write_bytes(noise(1, 2))
        self.vm.settings["patience_s"] = 14
        met = self.away(600, lambda: SLOW_DOWN, "hvcluster-reserve")
        with self.fails("FAILED", "HTTP 503 SlowDown"):
            self.vm.work("READ")
        self.assertGreaterEqual(met[-1] - met[0], 8)

    def test_a_restore_does_without_its_lock(self) -> None:
        point, began = self.backup(noise(1, 20)), time.monotonic()
        self.bucket.interfere = lambda method, name: None if method == "GET" else SLOW_DOWN
        self.assert_restores(point["id"])
        self.assertLess(time.monotonic() - began, 300)

    def test_a_slow_upload_does_not_hang(self) -> None:
        self.backup(noise(1, 2))
        self.bucket.RequestHandlerClass = SlowUploads
        self.vm.settings |= {"patience_s": 10, "chunk_bytes": 1 << 20}
        self.backup(noise(2, 768))

    def delay_lock(self, minutes: int, start: str, start_method: str) -> None:
        age = self.folder / "age"
        self.backup(noise(1, 2))
        self.vm = self.faulty(age=age)
        self.vm.disks["vda"].write_bytes(noise(2, 2))

        def interfere(method: str, name: str) -> None:
            if start in name and method == start_method and not age.exists():
                age.write_bytes(bytes(minutes))
        self.bucket.interfere = interfere
        self.bucket.count_from_now(0)

    def test_a_lock_that_arrives_late_is_renewed_before_it_counts(self) -> None:
        self.delay_lock(16, "/locks/", "PUT")
        self.vm.work("READ")
        written = [name.split("/")[1] for method, name in self.bucket.requests if method == "PUT" and "/" in name]
        self.assertEqual(written[:written.index("index")].count("locks"), 2)
        self.assertFalse(self.files("locks"))

    def test_a_lock_that_was_stale_ends_the_work(self) -> None:
        self.delay_lock(31, "/data/", "PUT")
        with self.fails("TIMEOUT", "could not be renewed in time"):
            self.vm.work("READ")
        self.assertFalse(self.files("locks"))


class Certificates(InBucket):
    """Each request needs a new connection, and the program sees only the test's CAs."""

    def setUp(self) -> None:
        if os.geteuid():
            self.skipTest("a mount needs root")
        super().setUp()
        for seed in range(2):
            self.backup(noise(seed, 2))
        self.trusted = self.folder / "certs/ca-certificates.crt"
        self.trusted.parent.mkdir()
        self.contexts = {name: self.make_context(name) for name in ("first", "second", "stranger")}
        self.trusted.write_text("".join((self.folder / f"{name}.pem").read_text() for name in ("first", "second")))
        self.vm.launcher = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/ssl/certs && exec "$@"', str(self.trusted.parent)]
        self.vm.target["location"] = self.vm.target["location"].replace("http:", "https:")

    def make_context(self, name: str) -> ssl.SSLContext:
        new = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc"]
        for words in (["-subj", f"/CN={name}", "-keyout", "ca.key", "-out", f"{name}.pem"],
                      ["-subj", "/CN=bucket", "-addext", "subjectAltName=IP:127.0.0.1", "-CA", f"{name}.pem", "-CAkey", "ca.key",
                       "-keyout", "key", "-out", "cert"]):
            subprocess.run(new + words, cwd=self.folder, check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.folder / "cert", self.folder / "key")
        return context

    def serve(self, later: str) -> list[Any]:
        """All connections but the first get that CA's certificate. Returns them."""
        connections: list[Any] = []

        def handle(plain: Any, address: Any, server: Any) -> Any:
            connections.append(address)
            try:
                with self.contexts[later if connections[1:] else "first"].wrap_socket(plain, server_side=True) as secured:
                    ClosingHandler(secured, address, server)
            except ssl.SSLError:
                pass
        self.bucket.RequestHandlerClass = handle
        return connections

    def test_the_hosts_cas_are_read_once(self) -> None:
        connections = self.serve("first")
        self.bucket.interfere = lambda method, name: self.trusted.unlink(missing_ok=True)
        self.assertEqual(len(self.ids()), 2)
        self.assertGreater(len(connections), 2)

    def test_the_server_may_change_to_a_trusted_ca_only(self) -> None:
        self.serve("second")
        self.assertEqual(len(self.ids()), 2)
        self.serve("stranger")
        with self.fails("FAILED", "certificate is not trusted"):
            self.ids()


class ClosingHandler(Handler):
    protocol_version = "HTTP/1.0"
