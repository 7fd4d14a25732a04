# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs tests side by side: each when its builds are there and its pool has room, the longest first."""

import itertools
import time
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from pathlib import Path

from choice import batches, longest_first
from job import Outcome, Pool, Result, Test
from passes import Passes
from process import Process

# The least limit of a test; a long one has five times its usual time. Idle tests may wait long for a processor.
LIMIT_SECONDS = {Pool.BUILD: 1800, Pool.PROGRAM: 900, Pool.LAB: 600, Pool.IDLE: 7200, Pool.ALONE: 600}


@dataclass
class Run:
    tests: list[Test]
    seconds: dict[str, float]
    width: dict[Pool, int]
    lab: str
    logs: Path
    passes: Passes
    tell: Callable[[Test, Result], None]
    limits: dict[Pool, int] = field(default_factory=LIMIT_SECONDS.copy)
    waiting: Callable[[], None] = lambda: None      # called ten times a second
    results: dict[str, Result] = field(default_factory=dict)
    running: list[Process] = field(default_factory=list)

    def run(self) -> None:
        ordered = longest_first(batches(self.tests, self.seconds), self.seconds)
        try:
            self.drain([batch for batch in ordered if batch[0].pool != Pool.ALONE])
            self.drain([batch for batch in ordered if batch[0].pool == Pool.ALONE])
            # A time-out may be the machine's load. Any other failure is a verdict.
            for test in self.tests:
                if test.part != "build" and self.results[test.name].outcome == Outcome.TIMED_OUT:
                    self.drain([[test]])
        finally:
            self.stop()

    def drain(self, waiting: list[list[Test]]) -> None:
        while waiting or self.running:
            waiting = [batch for batch in waiting if not self.take(batch)]
            for process in self.wait_for_ends():
                self.running.remove(process)
                results = process.results()
                for test in process.tests:
                    self.end(test, results[test.name])

    def wait_for_ends(self) -> list[Process]:
        """No waiting test can start before another one ends."""
        while self.running:
            time.sleep(0.1)
            self.excuse_idle_tests()
            self.waiting()
            if ended := [process for process in self.running if process.ended()]:
                return ended
        return []

    def excuse_idle_tests(self) -> None:
        """Labs can keep every processor busy for hours, so an idle test's limit counts from the end of the other tests."""
        idle = [process for process in self.running if process.tests[0].pool == Pool.IDLE]
        if len(idle) < len(self.running):
            for process in idle:
                process.restart_limit()

    def take(self, batch: list[Test]) -> bool:
        """Starts the batch or gives it up; False if it has to wait."""
        pool, needs = batch[0].pool, batch[0].needs
        if any(name not in self.results for name in needs):
            return False
        lacking = [name for name in needs if self.results[name].outcome != Outcome.PASSED]
        if lacking:
            skipped = all(self.results[name].outcome == Outcome.SKIPPED for name in lacking)
            for test in batch:
                self.end(test, Result(Outcome.SKIPPED if skipped else Outcome.NOT_REACHED, note=f"needs {lacking[0]}"))
            return True
        if sum(process.tests[0].pool == pool for process in self.running) >= self.width[pool]:
            return False
        if self.passes.holds(batch[0]):
            self.end(batch[0], Result(Outcome.UNCHANGED))
            return True
        taken = {process.lab for process in self.running}
        lab = next(name for number in itertools.count() if (name := f"{self.lab}{number:02}") not in taken)
        limit = max(self.limits[pool], *(5 * self.seconds[test.name] for test in batch))
        self.running.append(Process(batch, limit, lab, self.logs, "-again" if batch[0].name in self.results else ""))
        return True

    def end(self, test: Test, result: Result) -> None:
        first = self.results.get(test.name)
        if first and result.outcome == Outcome.PASSED:
            result = replace(first, outcome=Outcome.FLAKY, seconds=result.seconds, cpu=result.cpu)
        elif first and result.outcome == Outcome.SKIPPED:
            result = first
        if result.outcome == Outcome.PASSED:
            self.passes.keep(test)
        elif result.outcome.bad:
            self.passes.forget(test)
        self.results[test.name] = result
        self.tell(test, result)

    def stop(self) -> None:
        """A second interrupt does not wait for the tests to clean up."""
        try:
            for process in self.running:
                process.interrupt()
            while self.running:
                time.sleep(0.1)
                self.running = [process for process in self.running if not process.ended()]
        finally:
            for process in self.running:
                process.kill()
