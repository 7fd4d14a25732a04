# SPDX-License-Identifier: GPL-2.0-or-later
"""What the runner's parts share: a test, and how it ended."""

import os
import re
from dataclasses import dataclass, field
from enum import Enum
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
RESULTS = TOP / "build-results"
CATALOG = RESULTS / "catalog"
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "hvlab"    # all clones share it


class Pool(Enum):
    """Each pool runs some tests at a time, beside the other pools."""
    BUILD = "build"         # uses all processors
    PROGRAM = "program"     # has time-outs of its own
    LAB = "lab"             # waits most of the time
    IDLE = "idle"           # only computes, in the time that the others leave
    ALONE = "alone"         # measures or detects: nothing else runs meanwhile


class Outcome(str, Enum):
    PASSED = "passed"
    UNCHANGED = "unchanged"  # passed earlier, with the same program and inputs
    FLAKY = "flaky"         # ran into a time-out, then passed alone
    SKIPPED = "skipped"
    TIMED_OUT = "timed out"
    FAILED = "FAILED"
    NOT_REACHED = "not reached"

    @property
    def bad(self) -> bool:
        return self in (Outcome.TIMED_OUT, Outcome.FAILED, Outcome.NOT_REACHED)


@dataclass(frozen=True)
class Test:
    """A test, or a build that tests need."""
    name: str                       # PART/NAME
    pool: Pool
    command: tuple[str, ...]        # of an end-to-end test: pytest's name for it
    short: bool = False             # a plain test: ./check --whole runs it
    needs: tuple[str, ...] = ()
    folder: str = "."
    env: dict[str, str] = field(default_factory=dict, compare=False)
    batch: str = ""                 # end-to-end tests with the same word can share a lab
    inputs: tuple[str, ...] = ()    # of a deterministic test: its program, and all files and folders that it reads
    before_release: bool = False    # only ./check --release runs it

    @property
    def part(self) -> str:
        return self.name.split("/")[0]

    @property
    def pytest(self) -> bool:
        return self.part == "e2e"


def name_of_node(node: str) -> str:
    """Of an end-to-end test, by pytest's name for it."""
    return re.sub(r"^tests/|\btest_|\.py", "", node).replace("::", "/")


def file_of(test: Test) -> str:
    return test.command[0].split("::")[0] if test.pytest else f"tests/{test.name.removesuffix('-long')}"


def module_of(test: Test) -> str:
    """Its row of tests/concerns; empty if it needs none."""
    if test.part not in ("e2e", "integration", "runner", "monitoring"):
        return ""
    return re.sub(r"^tests/|\btest_|\.py$", "", file_of(test))


@dataclass(frozen=True)
class Result:
    outcome: Outcome
    seconds: float = 0.0
    note: str = ""                  # why it failed or was skipped
    log: str = ""
    cpu: float = 0.0

    @property
    def lacked_root(self) -> bool:
        """Such a test has not had its turn."""
        return self.outcome == Outcome.SKIPPED and os.geteuid() != 0
