# SPDX-License-Identifier: GPL-2.0-or-later
"""A folder served as the S3 bucket "far" on loopback, for what a real server cannot be told to do: be far, be away, count requests.

Signatures are not checked. The files are those of a folder target, so a test can prepare and judge them without the delay.
"""
import os
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlsplit

PAGE = 1000
Answer = tuple[int, dict[str, str], bytes]
OF_A_FILE = {"ETag": '"1"', "Last-Modified": "Sat, 01 Jan 2000 00:00:00 GMT"}


def without_signatures(body: bytes) -> bytes:
    """Over plain HTTP restic sends a file in signed pieces."""
    pieces, at = [], 0
    while size := int(body[at:body.index(b";", at)], 16):
        at = body.index(b"\n", at) + 1
        pieces.append(memoryview(body)[at:at + size])
        at += size + 2
    return b"".join(pieces)


class Bucket(ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, folder: Path) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.folder, self.lock = folder, threading.Lock()
        self.settings = {"location": f"s3:http://127.0.0.1:{self.server_address[1]}/far", "key_id": "id", "secret_key": "secret"}
        self.interfere: Callable[[str, str], Answer | None] = lambda method, name: None
        self.count_from_now(0)

    def count_from_now(self, delay_s: float) -> None:
        self.delay_s, self.sent_bytes = delay_s, 0
        self.requests: list[tuple[str, str]] = []  # method and name; a listing has no name
        self.in_a_row = 0  # the longest chain of requests of which each began after the one before had ended

    def handle_error(self, request: Any, client_address: Any) -> None:
        if not isinstance(sys.exception(), ConnectionError):
            super().handle_error(request, client_address)

    def listing(self, query: dict[str, str]) -> bytes:
        prefix = query.get("prefix", "")
        names = []
        for folder, folders, files in os.walk(self.folder / prefix.rpartition("/")[0]):
            start = f"{folder}/"[len(str(self.folder)) + 1:]
            names += [start + name for name in files]
            if query.get("delimiter"):
                names += [f"{start}{name}/" for name in folders]
                break
        names = sorted(name for name in names if name.startswith(prefix) and name > query.get("continuation-token", ""))
        more = f"<NextContinuationToken>{names[PAGE - 1]}</NextContinuationToken>" if names[PAGE:] else ""
        return (f"<ListBucketResult><IsTruncated>{'true' if more else 'false'}</IsTruncated>{more}"
                f"{''.join(map(self.entry, names[:PAGE]))}</ListBucketResult>").encode()

    def entry(self, name: str) -> str:
        if name.endswith("/"):
            return f"<CommonPrefixes><Prefix>{name}</Prefix></CommonPrefixes>"
        try:
            return f"<Contents><Key>{name}</Key><Size>{(self.folder / name).stat().st_size}</Size></Contents>"
        except FileNotFoundError:
            return ""

    def read(self, name: str, wanted: str | None) -> Answer:
        try:
            file = (self.folder / name).open("rb")
        except FileNotFoundError:
            return 404, {}, b"<Error><Code>NoSuchKey</Code></Error>"
        with file:
            if not wanted:
                return 200, OF_A_FILE, file.read()
            size = os.fstat(file.fileno()).st_size
            first, last = (int(word or size) for word in wanted.removeprefix("bytes=").split("-"))
            last = min(last, size - 1)
            if first > last:
                return 416, {}, b""
            return 206, OF_A_FILE | {"Content-Range": f"bytes {first}-{last}/{size}"}, os.pread(file.fileno(), last + 1 - first, first)

    def write(self, name: str, data: bytes) -> Answer:
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        with tempfile.NamedTemporaryFile(dir=self.folder.parent, delete=False) as file:
            file.write(data)
        os.rename(file.name, self.folder / name)
        return 200, OF_A_FILE, b""


class Handler(BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True
    server: Bucket

    def log_message(self, *_: Any) -> None:
        pass

    def answer(self, name: str, body: bytes) -> Answer:
        query = dict(parse_qsl(urlsplit(self.path).query, keep_blank_values=True))
        if not name:
            return 200, {}, b"<LocationConstraint/>" if "location" in query else self.server.listing(query)
        if self.command == "PUT":
            return self.server.write(name, without_signatures(body) if "X-Amz-Decoded-Content-Length" in self.headers else body)
        if self.command == "DELETE":
            (self.server.folder / name).unlink(missing_ok=True)
            return 204, {}, b""
        return self.server.read(name, self.headers["Range"])

    def serve(self) -> None:
        bucket, name = self.server, urlsplit(self.path).path[len("/far/"):]
        place = bucket.in_a_row + 1
        bucket.requests.append((self.command, name))
        size = int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(size)
        if len(body) < size or not (bucket.folder / name).is_relative_to(bucket.folder) or ".." in name:
            raise ConnectionAbortedError
        time.sleep(bucket.delay_s)
        status, headers, data = bucket.interfere(self.command, name) or self.answer(name, body)
        with bucket.lock:
            bucket.in_a_row = max(bucket.in_a_row, place)
            bucket.sent_bytes += len(data)
        self.send_response(status)
        for key, value in ({"Content-Length": str(len(data))} | headers).items():
            self.send_header(key, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(data)

    do_GET = do_HEAD = do_PUT = do_DELETE = serve


@contextmanager
def far_bucket(folder: Path) -> Iterator[Bucket]:
    """`vm.target |= bucket.settings` turns a Vm to it."""
    with Bucket(folder) as bucket:
        threading.Thread(target=bucket.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield bucket
        finally:
            bucket.shutdown()
