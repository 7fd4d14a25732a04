# SPDX-License-Identifier: GPL-2.0-or-later
"""Lets one thread of a test work in another network namespace."""

import ctypes
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

CLONE_NEWNET = 0x40000000
LIBC = ctypes.CDLL(None, use_errno=True)


def succeed(result: int, what: str) -> None:
    if result != 0:
        raise OSError(ctypes.get_errno(), f"cannot {what}")


@contextmanager
def inside(namespace: Path | str | None) -> Iterator[None]:
    """Meanwhile this thread's new sockets and programs are in that namespace, or with None in a new one."""
    with open("/proc/thread-self/ns/net", "rb") as own:
        if namespace:
            with open(namespace, "rb") as other:
                succeed(LIBC.setns(other.fileno(), CLONE_NEWNET), f"enter {namespace}")
        else:
            succeed(LIBC.unshare(CLONE_NEWNET), "make a network namespace")
        try:
            yield
        finally:
            succeed(LIBC.setns(own.fileno(), CLONE_NEWNET), "return to the thread's network namespace")
