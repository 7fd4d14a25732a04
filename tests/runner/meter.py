# SPDX-License-Identifier: GPL-2.0-or-later
"""The processor time of a test: from a cgroup of its own, which also counts children that nobody waits for, and from its labs."""

import contextlib
import os
import re
from pathlib import Path


def own_cgroup() -> Path | None:
    mount = re.search(r"^\S+ (\S+) cgroup2 ", Path("/proc/mounts").read_text(), re.M)
    place = re.search(r"^0::/(.*)", Path("/proc/self/cgroup").read_text(), re.M)
    return Path(mount[1]) / place[1] if mount and place else None


def usage(stat: Path) -> float:
    return sum(map(int, re.findall(r"^usage_usec (\d+)", stat.read_text(), re.M))) / 1e6 if stat.exists() else 0


class Meter:
    def __init__(self, name: str, labs: Path) -> None:
        """`labs`: a file to which each lab adds its cpu.stat when it is removed."""
        self.labs = labs
        self.labs.unlink(missing_ok=True)
        self.group: Path | None = None
        with contextlib.suppress(OSError):
            if parent := own_cgroup():
                (parent / f"hvcheck-{name}").mkdir(exist_ok=True)
                self.group = parent / f"hvcheck-{name}"
        self.before = usage(self.group / "cpu.stat") if self.group else 0

    def enter(self) -> None:
        """In the child, before it executes the test."""
        with contextlib.suppress(OSError):
            if self.group:
                (self.group / "cgroup.procs").write_text(str(os.getpid()))

    def close(self, waited_for: float) -> float:
        """Seconds. `waited_for` stands in where there is no cgroup, as without root."""
        own = usage(self.group / "cpu.stat") - self.before if self.group else 0
        seconds = (own or waited_for) + usage(self.labs)
        self.labs.unlink(missing_ok=True)
        for folder, _, _ in os.walk(self.group, topdown=False) if self.group else ():
            with contextlib.suppress(OSError):
                os.rmdir(folder)
        return seconds
