# SPDX-License-Identifier: GPL-2.0-or-later
"""A deterministic test that has passed is not run again until its program, its inputs or the machine's packages change."""

import hashlib
import os
import re
import subprocess
from pathlib import Path

from job import TOP, Test

PACKAGES = Path("/var/lib/dpkg/status")
# Functions through which a unit test could depend on files, other programs, threads or time.
OUTSIDE = re.compile(r"open(?!_memstream)|[Ff]ile|\bl?stat|access|scandir|glob|spawn|exec|fork|clone|socket|pthread_create|clock|sleep|"
                     r"random|\b(vir|qb_|sqlite3|gnutls|curl|sd_)")


def reaches_outside(program: Path) -> bool:
    listed = subprocess.run(["nm", "-Du", "--just-symbols", program], capture_output=True, text=True, check=False)
    return listed.returncode != 0 or any(OUTSIDE.search(name) for name in listed.stdout.split() if not name.startswith("__asan_"))


def key(test: Test) -> str:
    """Of all that the outcome depends on. Empty: the test must run."""
    named = [TOP / name for name in test.inputs]
    if not named or not all(path.exists() for path in (*named, PACKAGES)) or test.part == "unit" and reaches_outside(named[0]):
        return ""
    digest = hashlib.sha256(repr((test.name, test.command, test.env)).encode() + PACKAGES.read_bytes())
    for path in (path for top in named for path in (top, *sorted(top.rglob("*"))) if path.is_file()):
        data = path.read_bytes()
        # A variable counts if the file has its name.
        variables = sorted(item for item in os.environb.items() if b"SAN_OPTIONS" in item[0] or len(item[0]) > 3 and item[0] in data)
        digest.update(repr((path, len(data), variables)).encode() + data)
    return digest.hexdigest()


class Passes:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.begun: dict[str, str] = {}

    def file(self, test: Test) -> Path:
        return self.folder / test.name.replace("/", "-")

    def holds(self, test: Test) -> bool:
        """Asked when the test's builds are done."""
        self.begun[test.name] = key(test)
        return bool(self.begun[test.name]) and self.file(test).exists() and self.file(test).read_text() == self.begun[test.name]

    def keep(self, test: Test) -> None:
        """Not if an input has changed while the test ran."""
        if self.begun.get(test.name) and self.begun[test.name] == key(test):
            self.folder.mkdir(exist_ok=True)
            self.file(test).write_text(self.begun[test.name])
