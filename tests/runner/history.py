# SPDX-License-Identifier: GPL-2.0-or-later
"""The runner's two files.

tests/times              each test's usual seconds. In the repository, so that a commit always has the same order and shares.
build-results/results    how each test ended when it was last chosen, and how long it took.
"""

from collections.abc import Iterable
from pathlib import Path

from job import RESULTS, TOP, Outcome, Pool, Result, Test

TIMES = TOP / "tests/times"
UNKNOWN_SECONDS = {Pool.BUILD: 60, Pool.PROGRAM: 2, Pool.LAB: 90, Pool.IDLE: 120, Pool.ALONE: 60}


def rows(path: Path) -> list[list[str]]:
    lines = path.read_text().splitlines() if path.exists() else []
    return [line.split("\t") for line in lines if not line.startswith("#")]


def usual_seconds(tests: Iterable[Test]) -> dict[str, float]:
    known = {name: float(seconds) for seconds, name in rows(TIMES)}
    return {test.name: known.get(test.name, UNKNOWN_SECONDS[test.pool]) for test in tests}


def keep_times(tests: Iterable[Test], results: dict[str, Result], path: Path = TIMES) -> None:
    known = {name: int(seconds) for seconds, name in rows(path)}
    for name, result in results.items():
        if result.outcome == Outcome.PASSED:
            # A build that was up to date says nothing about how long it takes.
            least = known.get(name, 1) if name.startswith("build/") else 1
            known[name] = max(least, round(result.seconds))
    path.write_text("# Seconds of each test on 2 cores, beside other tests. ./check --keep-times writes this file.\n" +
                    "".join(f"{known[name]}\t{name}\n" for name in sorted(test.name for test in tests) if name in known))


def read_results(folder: Path = RESULTS) -> dict[str, Result]:
    return {name: Result(Outcome(outcome), float(seconds)) for outcome, seconds, name in rows(folder / "results")}


def write_results(results: dict[str, Result], folder: Path = RESULTS) -> None:
    folder.mkdir(exist_ok=True)
    (folder / "results.new").write_text("".join(f"{result.outcome.value}\t{result.seconds:.1f}\t{name}\n"
                                                for name, result in sorted(results.items())))
    (folder / "results.new").replace(folder / "results")
