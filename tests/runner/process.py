# SPDX-License-Identifier: GPL-2.0-or-later
"""One process of a run: a program, or pytest with a batch of tests. It has a time limit, and leaves no lab behind."""

import contextlib
import json
import os
import re
import signal
import subprocess
import time
from dataclasses import replace
from pathlib import Path

from catalog import PYTEST
from job import TOP, Outcome, Pool, Result, Test
from meter import Meter

SKIP_STATUS = 77
GRACE_SECONDS = 60      # to clean up after the limit
FAILURE = re.compile(r"\[FAIL\].*|ERROR: \w+Sanitizer.*|runtime error:.*")     # as Criterion and the sanitizers report one


def with_priority(test: Test) -> str:
    """The kernel shares processors between sessions (autogroup), and each host of a lab is one.

    Among them a build would starve, and an integration test would meet the time limits of the daemons that it talks to.
    """
    if test.pool == Pool.IDLE:
        return '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; exec chrt --idle 0 "$@"'
    if test.pool == Pool.BUILD or test.part == "integration":
        return '{ echo -5 >/proc/self/autogroup; } 2>/dev/null; exec "$@"'
    return 'exec "$@"'


def children_seconds() -> float:
    """Processor time of the children that were waited for."""
    times = os.times()
    return times.children_user + times.children_system


class Process:
    def __init__(self, tests: list[Test], limit: float, lab: str, logs: Path, suffix: str = "") -> None:
        """`limit`: seconds for each test. `lab`: what the names of its labs begin with."""
        self.tests, self.lab, self.limit = tests, lab, limit
        first = tests[0]
        self.log = logs / (re.sub(r"[^\w.]+", "-", first.name)[:200] + suffix + ".log")
        self.report = self.log.with_suffix(".report")
        self.report.unlink(missing_ok=True)
        command = first.command
        if first.pytest:
            command = (*PYTEST, "-rP", f"--limit={limit:.0f}", f"--report-to={self.report}", *(test.command[0] for test in tests))
        self.began = time.monotonic()
        # pytest keeps the limit itself. After it the oracle may still wait for minutes, and must get to its verdict.
        self.deadline = self.began + ((2 * limit + GRACE_SECONDS) * len(tests) if first.pytest else limit)
        self.interrupted = False
        self.computed = 0.0
        self.meter = Meter(lab, self.log.with_suffix(".cpu"))
        self.env = os.environ | {"LAB_NAME": lab, "LAB_CPU_LOG": str(self.meter.labs)}
        with self.log.open("w") as log:
            self.child = subprocess.Popen(("sh", "-c", with_priority(first), "check", *command),
                                          cwd=TOP / first.folder, env=self.env | first.env, preexec_fn=self.meter.enter,
                                          stdin=subprocess.DEVNULL, stdout=log, stderr=subprocess.STDOUT, start_new_session=True)

    def send(self, number: int) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.child.pid, number)

    def interrupt(self) -> None:
        self.interrupted = True
        self.deadline = time.monotonic() + min(GRACE_SECONDS, self.limit)
        self.send(signal.SIGINT)

    def restart_limit(self) -> None:
        if not self.interrupted:
            self.deadline = time.monotonic() + self.limit

    def ended(self) -> bool:
        before = children_seconds()
        if self.child.poll() is None:
            if time.monotonic() < self.deadline:
                return False
            if not self.interrupted:
                self.interrupt()
                return False
        self.computed = children_seconds() - before
        self.kill()
        return True

    def kill(self) -> None:
        self.send(signal.SIGKILL)
        self.child.wait()
        self.remove_labs()
        self.computed = self.meter.close(self.computed)

    def remove_labs(self) -> None:
        for lab in Path("/run/hvlab").glob(f"{self.lab}*"):
            subprocess.run(["timeout", "1800", TOP / "tests/lab/lab", "down"], env=self.env | {"LAB_NAME": lab.name}, check=False)

    def results(self) -> dict[str, Result]:
        status, seconds, log = self.child.returncode, time.monotonic() - self.began, str(self.log)
        if self.tests[0].pool == Pool.IDLE:     # its wait for a processor says nothing about it
            seconds = self.computed
        said = self.log.read_text(errors="replace")
        last = (said.strip().splitlines() or [""])[-1][:200]
        if self.interrupted and not self.tests[0].pytest and (failure := FAILURE.search(said)):
            whole = Result(Outcome.FAILED, seconds, failure[0][:200], log)
        elif self.interrupted:
            whole = Result(Outcome.TIMED_OUT, seconds, f"no end within {self.limit:.0f} s", log)
        elif self.tests[0].pytest:
            whole = Result(Outcome.FAILED, seconds, f"pytest ended with status {status} and did not report it", log)
        else:
            whole = Result({0: Outcome.PASSED, SKIP_STATUS: Outcome.SKIPPED}.get(status, Outcome.FAILED), seconds, last, log)
        lines = self.report.read_text().splitlines() if self.report.exists() else []
        self.report.unlink(missing_ok=True)
        reported = {row["node"]: Result(Outcome(row["outcome"]), row["seconds"], row["note"], log) for row in map(json.loads, lines)}
        results = {test.name: reported.get(test.command[0], whole) for test in self.tests}
        # The tests of a batch share their lab, and its cost by their durations.
        rate = self.computed / (sum(result.seconds for result in results.values()) or 1)
        return {name: replace(result, cpu=rate * result.seconds) for name, result in results.items()}
