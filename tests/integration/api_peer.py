# SPDX-License-Identifier: GPL-2.0-or-later
"""hvcluster-api on loopback, and a stand-in for api-runner whose workers a test scripts (proto/api.proto)."""

from __future__ import annotations

import contextlib
import functools
import os
import re
import shutil
import socket
import struct
import subprocess
import sys
import threading
import time
from collections import defaultdict
from collections.abc import Callable
from pathlib import Path
from typing import Any

TOP = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TOP / "tests/lab"))
from web_client import Client  # noqa: E402

TOKEN = "hvt_" + "0123456789abcdef" * 4
PIECE = 32768
NOBODY = 65534
LIMITS = {name: int(value) for name, value in re.findall(r"#define (\w+) (\d+)", (TOP / "api/daemon/limits.h").read_text())}
CRC_TABLE = [functools.reduce(lambda crc, _: crc >> 1 ^ (0x82F63B78 if crc & 1 else 0), range(8), byte) for byte in range(256)]


def until(condition: Callable[[], Any], seconds: float = 60) -> Any:
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        assert time.monotonic() < deadline, "waited in vain"
        time.sleep(0.02)
    return result


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([128 | number & 127]) + varint(number >> 7)


def field(number: int, value: int | bytes) -> bytes:
    return varint(number << 3) + varint(value) if isinstance(value, int) else varint(number << 3 | 2) + varint(len(value)) + value


def fields(message: bytes) -> dict[int, list[Any]]:
    found: dict[int, list[Any]] = defaultdict(list)
    at = 0

    def number() -> int:
        nonlocal at
        at += 1
        return message[at - 1] if message[at - 1] < 128 else message[at - 1] & 127 | number() << 7
    while at < len(message):
        key, value = number(), number()
        found[key >> 3].append(message[at:at + value] if key & 7 else value)
        at += value if key & 7 else 0
    return found


@functools.lru_cache(maxsize=16)
def frame(payload: bytes) -> bytes:
    crc = 0xFFFFFFFF
    for byte in payload:
        crc = CRC_TABLE[(crc ^ byte) & 255] ^ crc >> 8
    return b"HVF1" + struct.pack("<II", len(payload), crc ^ 0xFFFFFFFF) + payload


class Worker:
    def __init__(self, stream: socket.socket) -> None:
        self.stream, self.reader = stream, stream.makefile("rb")
        call = self.message()
        self.token, self.method, self.path = call[1][0].decode(), call[2][0].decode(), [segment.decode() for segment in call[3]]
        self.query, self.headers = ([tuple(b"".join(fields(pair)[n]).decode() for n in (1, 2)) for pair in call[k]] for k in (4, 5))
        self.body_bytes, self.websocket = sum(call[6]), bool(call[7])

    def message(self) -> dict[int, list[Any]]:
        head = self.reader.read(12)
        if not head:
            raise EOFError
        return fields(self.reader.read(struct.unpack("<I", head[4:8])[0]))

    def piece(self) -> tuple[bytes, bool, bool, bool]:
        """data, text, more, end"""
        piece = self.message()
        assert sum(map(len, piece[3])) <= PIECE
        return b"".join(piece[3]), bool(piece[4]), bool(piece[5]), bool(piece[6])

    def body(self) -> bytes:
        pieces = [self.piece()]
        while not pieces[-1][3]:
            pieces.append(self.piece())
        return b"".join(piece[0] for piece in pieces)

    def send(self, data: bytes = b"", status: int = 0, headers: dict[str, Any] | None = None, text: bool = False, more: bool = False,
             end: bool = False) -> None:
        pairs = b"".join(field(2, field(1, name.encode()) + field(2, str(value).encode())) for name, value in (headers or {}).items())
        self.stream.sendall(frame(field(1, status) + pairs + field(3, data) + field(4, text) + field(5, more) + field(6, end)))


def certificate(folder: Path, *key: str) -> str:
    """Puts a new self-signed one into tls.pem, and returns it."""
    pem = subprocess.run(["openssl", "req", "-x509", "-newkey", *(key or ("ec", "-pkeyopt", "ec_paramgen_curve:P-256")), "-nodes",
                          "-subj", "/CN=test", "-addext", "subjectAltName=IP:127.0.0.1", "-addext", "keyUsage=keyCertSign,digitalSignature",
                          "-keyout", folder / "key"], check=True, capture_output=True, text=True).stdout
    put(folder / "tls.pem", pem + (folder / "key").read_text())
    return pem


def put(path: Path, text: str) -> None:
    new = path.with_suffix(".new")
    new.write_text(text)
    new.chmod(0o644)
    new.replace(path)


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as probe:
        return int(probe.getsockname()[1])


class Daemon:
    """`script` is called with a Worker for each request, in a thread."""

    def __init__(self, program: Path, folder: Path) -> None:
        self.folder, self.port, self.ca = folder, free_port(), certificate(folder)
        self.script: Callable[[Worker], object] = lambda worker: worker.send(b"fine", 200, end=True)
        self.workers: list[Worker] = []
        put(folder / "port", f"{self.port}\n")
        (folder / "page").mkdir()
        folder.chmod(0o755)
        self.runner = socket.create_server(str(folder / "run.sock"), family=socket.AF_UNIX, backlog=512)
        (folder / "run.sock").chmod(0o666)
        threading.Thread(target=self.serve, daemon=True).start()
        account: dict[str, Any] = {"user": NOBODY, "group": NOBODY} if os.geteuid() == 0 else {}
        with open(folder / "log", "w") as log:
            self.process = subprocess.Popen([shutil.copy(program, folder), "--folder", folder, "--listen", "127.0.0.1",
                                             "--page", folder / "page"], stderr=log, **account)
        until(lambda: "listening" in self.log() or self.process.poll() is not None)
        assert self.process.poll() is None, self.log()

    def log(self) -> str:
        return (self.folder / "log").read_text()

    def client(self, source: str = "127.0.0.1") -> Client:
        return Client(lambda: socket.create_connection(("127.0.0.1", self.port), 60, (source, 0)), "127.0.0.1", self.port, self.ca, TOKEN)

    def serve(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.work, args=(self.runner.accept()[0],), daemon=True).start()

    def work(self, stream: socket.socket) -> None:
        with stream, contextlib.suppress(OSError, EOFError):
            worker = Worker(stream)
            self.workers.append(worker)
            with worker.reader:
                self.script(worker)

    def peak_mib(self) -> float:
        return int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{self.process.pid}/status").read_text())[0]) / 1024

    def is_sanitized(self) -> bool:
        return b"__asan_init" in Path(f"/proc/{self.process.pid}/exe").read_bytes()

    def cpu_ticks(self) -> int:
        return sum(map(int, Path(f"/proc/{self.process.pid}/stat").read_text().split()[13:15]))

    def stop(self) -> None:
        alive = self.process.poll() is None
        self.process.terminate()
        self.process.wait()
        self.runner.shutdown(socket.SHUT_RDWR)
        self.runner.close()
        assert alive and TOKEN not in self.log(), self.log()
