# SPDX-License-Identifier: GPL-2.0-or-later
"""A virsh that stays open, because starting one costs far more than a command does."""

import re
import shlex
import socket
import subprocess
from collections.abc import Callable

REPLY = re.compile(rb"BEGIN_REPLY(.*)END_REPLY", re.S)


class OpenVirsh:
    def __init__(self, start: Callable[..., subprocess.Popen], timeout: float) -> None:
        """`start` takes a command's words, and keywords for Popen."""
        self._socket, theirs = socket.socketpair()
        self._socket.settimeout(timeout)
        with theirs:
            self._process = start("virsh", "-q", stdin=theirs, stdout=theirs, stderr=subprocess.DEVNULL)

    def alive(self) -> bool:
        return self._process.poll() is None

    def run(self, *words: str) -> str:
        """What a command prints; nothing if it fails or virsh has ended. The words are printable ASCII, as readline reads them."""
        heard = b""
        try:
            # readline echoes the line. The quotes keep the marks out of that echo.
            self._socket.sendall(f"echo BEGIN''_REPLY; {shlex.join(words)}; echo END''_REPLY\n".encode())
            while more := self._socket.recv(1 << 20):
                heard += more
                if reply := REPLY.search(heard):
                    return reply[1].decode().strip()
        except ConnectionError:
            pass
        return ""

    def close(self) -> None:
        self._socket.close()
        try:
            self._process.wait(1)
        except subprocess.TimeoutExpired:     # libvirtd hangs
            self._process.kill()
            self._process.wait()
