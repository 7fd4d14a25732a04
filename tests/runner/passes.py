# SPDX-License-Identifier: GPL-2.0-or-later
"""A deterministic test that has passed is not run again until its program or its inputs change, or a package is upgraded or removed.

A run for a change also takes a unit test's pass if the test uses files, time or the product's programs, as long as those programs
are the same. The passes lie in the machine's cache, so that every clone has them.
"""

import contextlib
import functools
import hashlib
import os
import re
import subprocess
import time
from collections.abc import Collection
from pathlib import Path

import history
from job import TOP, Test

# Functions through which a unit test could depend on files, other programs, threads or time.
OUTSIDE = re.compile(r"open(?!_memstream)|[Ff]ile|\bl?stat|access|scandir|glob|spawn|exec|fork|clone|socket|pthread_create|clock|sleep|"
                     r"random|\b(vir|qb_|sqlite3|gnutls|curl|sd_)")
STARTS = re.compile(r"spawn|exec")
READS_SOURCES = re.compile(rb"srcdir\0|/build-check/")
KEPT_SECONDS = 30 * 86400


@functools.cache
def installed_packages() -> frozenset[str]:
    """A line for each package, with its version."""
    listed = subprocess.check_output(["dpkg-query", "-W", "-f", "${db:Status-Status} ${binary:Package} ${Version}\n"], text=True)
    return frozenset(line for line in listed.splitlines() if line.startswith("installed "))


def imports(program: Path) -> str:
    listed = subprocess.run(["nm", "-Du", "--just-symbols", program], capture_output=True, text=True, check=False)
    return "exec" if listed.returncode else " ".join(name for name in listed.stdout.split() if not name.startswith("__asan_"))


@functools.cache
def helper_programs(build: Path) -> dict[bytes, bytes]:
    """The name and checksum of each program of the product."""
    return {path.name.encode(): hashlib.sha256(path.read_bytes()).digest() for folder in ("cli", "clusterd", "libexec")
            for path in sorted(build.glob(f"{folder}/*")) if path.is_file() and os.access(path, os.X_OK)}


def key(test: Test) -> tuple[str, bool]:
    """Of all that the outcome is known to depend on, and whether that is all. Empty: the test must run."""
    named = [TOP / name for name in test.inputs]
    if not named or not all(path.exists() for path in named):
        return "", False
    used = imports(named[0]) if test.part == "unit" else ""
    digest = hashlib.sha256(repr((test.name, test.command, test.env)).encode())
    for path in (path for top in named for path in (top, *sorted(top.rglob("*"))) if path.is_file()):
        data = path.read_bytes()
        # A variable counts if the file has its name.
        variables = sorted(item for item in os.environb.items() if b"SAN_OPTIONS" in item[0] or len(item[0]) > 3 and item[0] in data)
        digest.update(repr((os.path.relpath(path, TOP), len(data), variables)).encode() + data)
        if OUTSIDE.search(used) and READS_SOURCES.search(data):
            return "", False
        if STARTS.search(used):
            digest.update(b"".join(checksum for name, checksum in helper_programs(TOP / test.folder).items() if name + b"\0" in data))
    return digest.hexdigest(), not OUTSIDE.search(used)


class Passes:
    def __init__(self, folder: Path, for_change: bool = False, again: Collection[str] = ()) -> None:
        """`again`: these tests run in any case."""
        self.folder, self.for_change, self.again = folder, for_change, again
        self.begun: dict[str, str] = {}
        folder.mkdir(parents=True, exist_ok=True)
        # A further package voids nothing: the first long test of a change installs some.
        known = folder.with_suffix(".packages")
        outdated = not known.exists() or not installed_packages().issuperset(known.read_text().splitlines())
        for path in folder.iterdir():
            with contextlib.suppress(FileNotFoundError):
                if outdated or path.stat().st_mtime < time.time() - KEPT_SECONDS:
                    path.unlink()
        history.write(known, "\n".join(sorted(installed_packages())))

    def holds(self, test: Test) -> bool:
        """Asked when the test's builds are done."""
        name, complete = key(test)
        self.begun[test.name] = name
        return bool(name) and (complete or self.for_change) and test.name not in self.again and (self.folder / name).exists()

    def keep(self, test: Test) -> None:
        """Not if an input has changed while the test ran."""
        if self.begun.get(test.name) and self.begun[test.name] == key(test)[0]:
            (self.folder / self.begun[test.name]).touch()

    def forget(self, test: Test) -> None:
        if self.begun.get(test.name):
            (self.folder / self.begun[test.name]).unlink(missing_ok=True)
