# SPDX-License-Identifier: GPL-2.0-or-later
"""Which tests a run has, and which of them share a process."""

from collections.abc import Iterable

from history import Record, Row, without_pass
from job import Pool, Test, module_of

RELEASE_SECONDS = 200       # of a cold build, at least
BATCH_SECONDS = 240


def cold_seconds(build: str, seconds: dict[str, float]) -> float:
    """tests/times has a second for a release that was in the cache whenever it was timed."""
    return max(seconds[build], RELEASE_SECONDS) if build.startswith("build/release-") else seconds[build]


def first_tries(tests: list[Test], seconds: dict[str, float], record: Record) -> set[str]:
    """The cheapest untried test of each module without any pass. A skipped test has been tried."""
    def cost(test: Test) -> tuple[bool, int, float]:
        return test.pool == Pool.ALONE, len(test.needs), seconds[test.name]
    untried = ([test for test in group if module_of(test) and not test.before_release and not record.get(test.name, Row()).date]
               for group in without_pass(tests, record).values())
    return {min(group, key=cost).name for group in untried if group}


def oldest(every: dict[str, Test], seconds: dict[str, float], record: Record, width: dict[Pool, int], minutes: float) -> list[Test]:
    """The long tests whose turn it is, for so many minutes with the builds that only they need.

    First comes one test of each module without a pass, those that run alone last. Then new tests, then those whose last pass is oldest.
    A test is never passed over for its length, or it would not get its turn. Among equals neighbours stay together.
    """
    def age(test: Test) -> tuple[bool, bool, str, bool, str]:
        row = record.get(test.name, Row())
        return test.name not in first, test.name in first and test.pool == Pool.ALONE, row.date, row.seconds is not None, test.name
    first = first_tries(list(every.values()), seconds, record)
    paid = {test.name for test in with_needs((test for test in every.values() if test.short), every)}
    found: list[Test] = []
    used = 0.0
    for test in sorted((test for test in every.values() if not (test.short or test.before_release or test.part == "build")), key=age):
        builds = {need.name for need in with_needs([test], every) if need.part == "build"} - paid
        used += seconds[test.name] / width[test.pool] + sum(cold_seconds(name, seconds) for name in builds)
        if found and used > 60 * minutes:
            break
        found.append(test)
        paid |= builds
    return found


def is_named(test: Test, word: str, every: dict[str, Test]) -> bool:
    """A whole name means that test alone, although it may begin other names."""
    return test.name == word if word in every else word in test.name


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
