# SPDX-License-Identifier: GPL-2.0-or-later
"""What a run prints: each end, what is running, the time left, and the summary."""

import time
from collections import Counter
from pathlib import Path

import history
from job import Outcome, Pool, Result, Test
from schedule import Run

LOG_LINES = 120
SILENCE_SECONDS = 30
DEAREST = 10


def seconds_left(run: Run, record: history.Record) -> float:
    """By the usual costs, which for builds are those without a cache. Either the processors or a pool's width set the pace."""
    ran = {test.name: (time.monotonic() - process.began) / len(process.tests) for process in run.running for test in process.tests}
    walls, cpu = dict.fromkeys(Pool, 0.0), 0.0
    for test in (test for test in run.tests if test.name not in run.results):
        usual = run.seconds[test.name]
        part = max(0.1, 1 - ran.get(test.name, 0) / max(usual, 1))
        walls[test.pool] += part * usual / run.width[test.pool]
        cpu += 0 if test.pool == Pool.ALONE else part * (record.get(test.name, history.Row()).cpu or 0)
    return walls.pop(Pool.ALONE) + max(cpu / run.width[Pool.PROGRAM], *walls.values())


class Progress:
    def __init__(self, run: Run, record: history.Record) -> None:
        self.run, self.record = run, record
        self.began = self.said = time.monotonic()

    def say(self, text: str) -> None:
        self.said = time.monotonic()
        minutes, rest = divmod(int(self.said - self.began), 60)
        print(f"{minutes:3}:{rest:02} {len(self.run.results):4}/{len(self.run.tests)} "
              f"{seconds_left(self.run, self.record) / 60:3.0f} min left  {text}", flush=True)

    def ended(self, test: Test, result: Result) -> None:
        if result.outcome != Outcome.UNCHANGED:
            self.say(f"{result.outcome.value:11} {result.seconds:5.0f} s  {test.name}")
        if result.outcome.bad and result.log:
            lines = Path(result.log).read_text(errors="replace").splitlines()
            # pytest has the failure at the top, other programs at the end.
            print(*(lines[:LOG_LINES] if test.pytest else lines[-LOG_LINES:]), f"--- all of it: {result.log}", sep="\n", flush=True)

    def waiting(self) -> None:
        if time.monotonic() - self.said >= SILENCE_SECONDS:
            self.say("running: " + ", ".join(process.tests[0].name[:40] for process in self.run.running))


def summary(tests: list[Test], results: dict[str, Result], took: float, remarks: list[str]) -> None:
    print(f"\n== Summary ({took:.0f} s; the parts ran side by side)")
    for part in dict.fromkeys(test.part for test in tests):
        own = [results[test.name] for test in tests if test.part == part]
        counts = ", ".join(f"{count} {outcome.value}" for outcome, count in Counter(result.outcome for result in own).items())
        print(f"{part:12} {sum(result.cpu for result in own) / 60:5.1f} CPU min  {counts}")
    costs = Counter({test.name: round(results[test.name].cpu) for test in tests if test.part != "build"})
    if +costs:
        print("The dearest tests:", *(f"{cpu:6} CPU s  {name}" for name, cpu in (+costs).most_common(DEAREST)), sep="\n")
    for remark in remarks:
        print(remark)
    for outcome in (Outcome.SKIPPED, Outcome.FLAKY, Outcome.TIMED_OUT, Outcome.FAILED):
        for test in tests:
            if results[test.name].outcome == outcome:
                print(f"{outcome.value}: {test.name}: {results[test.name].note}")
    bad = sum(results[test.name].outcome.bad for test in tests)
    skipped = sum(results[test.name].outcome == Outcome.SKIPPED for test in tests)
    left = sum(results[test.name].outcome == Outcome.NOT_REACHED for test in tests)
    if bad:
        print("  try: ./check --failed")
    print(f"{len(tests) - bad - skipped} passed, {bad - left} failed" + (f", {skipped} skipped" if skipped else "") +
          (f", {left} not reached" if left else ""))
