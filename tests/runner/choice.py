# SPDX-License-Identifier: GPL-2.0-or-later
"""Which tests a run has, and which of them share a process."""

from collections.abc import Iterable

from job import Pool, Test

SHARE_SECONDS = 600
BATCH_SECONDS = 240
# How many tests of a pool run at a time on 2 cores. Fixed, so that shares are the same on every machine.
SHARE_WIDTH = {Pool.PROGRAM: 2, Pool.LAB: 4, Pool.IDLE: 2, Pool.ALONE: 1}


def shares(tests: Iterable[Test], seconds: dict[str, float]) -> list[list[Test]]:
    """The tests that plain ./check leaves out, in portions of ten minutes. Neighbours stay together: they need the same builds."""
    found: list[list[Test]] = [[]]
    used = 0.0
    for test in sorted(tests, key=lambda test: test.name):
        if test.short or test.part == "build":
            continue
        cost = seconds[test.name] / SHARE_WIDTH[test.pool]
        if found[-1] and used + cost > SHARE_SECONDS:
            found.append([])
            used = 0.0
        found[-1].append(test)
        used += cost
    return found


def with_needs(chosen: Iterable[Test], every: dict[str, Test]) -> list[Test]:
    found: dict[str, Test] = {}

    def add(test: Test) -> None:
        if test.name not in found:
            for name in test.needs:
                add(every[name])
            found[test.name] = test
    for test in chosen:
        add(test)
    return list(found.values())


def batches(tests: Iterable[Test], seconds: dict[str, float]) -> list[list[Test]]:
    """The tests of each process. A batch is cut after some minutes, so that several labs can work on it."""
    found: list[list[Test]] = []
    filling: dict[tuple[object, ...], list[Test]] = {}
    for test in tests:
        key = (test.batch, test.pool, test.needs)
        if not test.batch or key not in filling or sum(seconds[other.name] for other in filling[key]) >= BATCH_SECONDS:
            filling[key] = []
            found.append(filling[key])
        filling[key].append(test)
    return found


def longest_first(found: list[list[Test]], seconds: dict[str, float]) -> list[list[Test]]:
    """A build counts with the time of the tests that wait for it."""
    waiting = {test.name: 0.0 for batch in found for test in batch}
    for test in (test for batch in found for test in batch):
        for name in test.needs:
            waiting[name] += seconds[test.name]
    return sorted(found, key=lambda batch: -sum(seconds[test.name] + waiting[test.name] for test in batch))
