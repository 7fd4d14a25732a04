# SPDX-License-Identifier: GPL-2.0-or-later
"""Which tests a run has, and which of them share a process."""

from collections.abc import Iterable

from job import Pool, Test

SHARE_SECONDS = 600
RELEASE_SECONDS = 200       # of a cold build, at least
BATCH_SECONDS = 240
# How many tests of a pool run at a time on 2 cores. Fixed, so that shares are the same on every machine.
SHARE_WIDTH = {Pool.PROGRAM: 2, Pool.LAB: 4, Pool.IDLE: 2, Pool.ALONE: 1}


def cold_seconds(build: str, seconds: dict[str, float]) -> float:
    """tests/times has a second for a release that was in the cache whenever it was timed."""
    return max(seconds[build], RELEASE_SECONDS) if build.startswith("build/release-") else seconds[build]


def shares(tests: Iterable[Test], seconds: dict[str, float]) -> list[list[Test]]:
    """The tests that plain ./check leaves out, in portions of ten minutes. Neighbours stay together: they need the same builds.

    The builds that plain ./check does not make get another ten minutes, unless a single test needs more.
    """
    every = {test.name: test for test in tests}
    usual = {test.name for test in with_needs((test for test in every.values() if test.short), every)}
    found: list[list[Test]] = [[]]
    used = 0.0
    builds: set[str] = set()
    for test in sorted(every.values(), key=lambda test: test.name):
        if test.short or test.part == "build":
            continue
        cost = seconds[test.name] / SHARE_WIDTH[test.pool]
        needed = {need.name for need in with_needs([test], every) if need.part == "build"} - usual
        builds_too_much = builds and needed - builds and sum(cold_seconds(name, seconds) for name in builds | needed) > SHARE_SECONDS
        if found[-1] and (used + cost > SHARE_SECONDS or builds_too_much):
            found.append([])
            used = 0.0
            builds = set()
        found[-1].append(test)
        used += cost
        builds |= needed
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
