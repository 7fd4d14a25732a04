# SPDX-License-Identifier: GPL-2.0-or-later
"""The runner's files.

tests/times              each test's cost and last pass. In the repository, so that the long tests take turns across machines.
build-results/times      the same for the passes in this folder, until --keep-times takes them over.
build-results/by-hand    the same for passes of plain pytest, which may run beside ./check.
build-results/results    how each test ended when it was last chosen, and how long it took.
"""

import os
import subprocess
import time
from collections.abc import Iterable
from dataclasses import dataclass, replace
from pathlib import Path

from job import RESULTS, TOP, Outcome, Pool, Result, Test, module_of

TIMES, OWN_TIMES, BY_HAND = TOP / "tests/times", RESULTS / "times", RESULTS / "by-hand"
HEADING = """\
# Each test's seconds beside other tests on 2 cores, its CPU seconds, and when and at which commit it last passed.
# A + after the commit: with uncommitted changes. ./check --keep-times writes this file.
"""
UNKNOWN_SECONDS = {Pool.BUILD: 60, Pool.PROGRAM: 2, Pool.LAB: 90, Pool.IDLE: 120, Pool.ALONE: 60}
NEVER, SKIPPED, UNKNOWN = "never", "skipped", "-"
DATE = "%Y-%m-%dT%H:%M"
PLAIN_CPU_MINUTES = 55


@dataclass(frozen=True)
class Row:
    seconds: float | None = None
    cpu: float | None = None
    date: str = ""          # UTC; empty: it has never passed
    commit: str = UNKNOWN   # or SKIPPED: it had its turn on a machine that cannot run it


Record = dict[str, Row]


def rows(path: Path) -> list[list[str]]:
    lines = path.read_text().splitlines() if path.exists() else []
    return [line.split("\t") for line in lines if not line.startswith("#")]


def write(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.with_suffix(".new").write_text(text)
    path.with_suffix(".new").replace(path)


def read_record(*paths: Path) -> Record:
    """Of each test the latest row."""
    def number(text: str) -> float | None:
        return None if text == UNKNOWN else float(text)
    record: Record = {}
    for seconds, cpu, date, commit, name in (row for path in paths for row in rows(path)):
        row = Row(number(seconds), number(cpu), "" if date == NEVER else date, commit)
        if row.date >= record.get(name, row).date:
            record[name] = row
    return record


def line(name: str, row: Row) -> str:
    def text(number: float | None) -> str:
        return UNKNOWN if number is None else f"{round(number, 1 if number < 10 else 0):g}"
    return f"{text(row.seconds)}\t{text(row.cpu)}\t{row.date or NEVER}\t{row.commit}\t{name}\n"


def write_record(record: Record, names: Iterable[str], path: Path) -> None:
    write(path, HEADING + "".join(line(name, record.get(name, Row())) for name in sorted(names)))


def add_row(name: str, row: Row, path: Path) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("a") as file:
        file.write(line(name, row))


def now() -> str:
    return time.strftime(DATE, time.gmtime())


def present_commit() -> str:
    done = subprocess.run(["git", "describe", "--always", "--exclude=*", "--abbrev=8", "--dirty=+"], cwd=TOP, capture_output=True,
                          text=True, check=False)
    return done.stdout.strip() or UNKNOWN


def renewed(row: Row, test: Test, result: Result, commit: str) -> Row:
    if result.outcome.bad or result.lacked_root:
        return row
    date = now()
    if result.outcome == Outcome.SKIPPED:
        return row if test.short and row.date else replace(row, date=date, commit=SKIPPED)
    if result.outcome == Outcome.UNCHANGED:
        return replace(row, date=date, commit=commit)
    # A build that was up to date says nothing about how long it takes.
    least = row if test.part == "build" else Row()
    return Row(max(result.seconds, least.seconds or 0), max(result.cpu, least.cpu or 0), date, commit)


def usual_seconds(tests: Iterable[Test], record: Record) -> dict[str, float]:
    known = {name: row.seconds for name, row in record.items() if row.seconds is not None}
    return {test.name: known.get(test.name, UNKNOWN_SECONDS[test.pool]) for test in tests}


def without_pass(tests: Iterable[Test], record: Record, since: str = "") -> dict[str, list[Test]]:
    """The modules, checks of models and lists of mutants of which no test has passed after that date, with their tests."""
    groups: dict[str, list[Test]] = {}
    for test in tests:
        groups.setdefault(test.name if test.part in ("model", "mutants") else module_of(test), []).append(test)
    return {name: group for name, group in groups.items()
            if name and not any(row.date > since and row.commit != SKIPPED for test in group for row in [record.get(test.name, Row())])}


def with_last_passes(tests: Iterable[Test], record: Record, kept: Record) -> Record:
    """The record, but with the passes in `kept` of each module whose tests were all skipped since."""
    bare = [test.name for group in without_pass(tests, record).values() for test in group]
    return record | {name: kept[name] for name in bare if name in kept and kept[name].date and kept[name].commit != SKIPPED}


def date_of(commit: str) -> str:
    return subprocess.check_output(["git", "show", "-s", "--format=%cd", f"--date=format-local:{DATE}", commit], cwd=TOP, text=True,
                                   env=os.environ | {"TZ": "UTC"}).strip()


def complaints(tests: list[Test], record: Record) -> list[str]:
    found, plain_cpu = [], 0.0
    for test in (test for test in tests if test.part != "build"):
        row = record.get(test.name)
        if not row:
            found.append(f"tests/times has no row for {test.name}; try: ./check --keep-times")
        elif test.short and row.commit != SKIPPED and (row.cpu is None or not row.date):
            found.append(f"tests/times has no pass of the plain test {test.name}; run it, and then: ./check --keep-times")
        elif test.short:
            plain_cpu += row.cpu or 0
    for module in without_pass((test for test in tests if test.pytest), record):
        found.append(f"tests/times has no pass of any test of {module}; run one, and then: ./check --keep-times")
    if plain_cpu > 60 * PLAIN_CPU_MINUTES:
        found.append(f"the plain tests cost {plain_cpu / 60:.1f} CPU minutes, and may cost {PLAIN_CPU_MINUTES}: let one run only in turn")
    return found


def read_results(folder: Path = RESULTS) -> dict[str, Result]:
    return {name: Result(Outcome(outcome), float(seconds)) for outcome, seconds, name in rows(folder / "results")}


def write_results(results: dict[str, Result], folder: Path = RESULTS) -> None:
    write(folder / "results",
          "".join(f"{result.outcome.value}\t{result.seconds:.1f}\t{name}\n" for name, result in sorted(results.items())))
