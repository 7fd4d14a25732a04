# SPDX-License-Identifier: GPL-2.0-or-later
"""Builds hvcluster and runs its tests. Without options: both builds, unit tests, linters, some hundred seeds of the simulator,
and one end-to-end test of each feature. Labs of hosts need root; without it their tests are skipped."""

import argparse
import fcntl
import os
import shutil
import signal
import subprocess
import sys
import time
import zlib
from collections import Counter
from pathlib import Path

import catalog
import choice
import history
from job import RESULTS, TOP, Outcome, Pool, Result, Test
from schedule import PASSES, Run

LOG_LINES = 120


def options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./check", description=__doc__, epilog="Logs and results are kept in build-results/.")
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--all", action="store_true", help="every test that exists")
    which.add_argument("--failed", action="store_true", help="the tests that failed or were not reached when they were last chosen")
    which.add_argument("--share", type=int, metavar="N", help="ten minutes of the tests that only --all runs; N goes round")
    parser.add_argument("-k", action="append", default=[], metavar="WORD", dest="words",
                        help="the tests with WORD in their name, of both levels; may be repeated")
    parser.add_argument("--again", action="store_true", help="also run deterministic tests that have passed and are unchanged")
    parser.add_argument("--list", action="store_true", help="name the chosen tests with their usual seconds, and run none")
    parser.add_argument("--labs", type=int, choices=range(1, 33), metavar="N", default=min(2 * cores(), 16),
                        help="labs of hosts at a time (default: %(default)s)")
    parser.add_argument("--keep-times", action="store_true", help="write the times of the last results into tests/times, and run nothing")
    return parser.parse_args()


def cores() -> int:
    return len(os.sched_getaffinity(0))


def choose(args: argparse.Namespace, every: dict[str, Test], seconds: dict[str, float], last: dict[str, Result]) -> list[Test]:
    tests = list(every.values())
    if args.failed:
        tests = [test for test in tests if test.name in last and last[test.name].outcome.bad]
    elif args.share is not None:
        shares = choice.shares(tests, seconds)
        tests = shares[args.share % len(shares)]
        print(f"share {args.share % len(shares)} of 0 to {len(shares) - 1}")
    elif not args.all and not args.words:
        tests = [test for test in tests if test.short]
    if args.words:
        tests = [test for test in tests if any(word in test.name for word in args.words)]
        if not tests:
            sys.exit(f"check: no test has '{' or '.join(args.words)}' in its name\n  try: ./check --all --list")
    return tests


def install(*lists: str) -> None:
    if subprocess.run(["timeout", "--foreground", "3600", TOP / "tests/packages/install", *lists], check=False).returncode != 0:
        sys.exit(1)


def show(test: Test, result: Result, position: str) -> None:
    print(f"{position} {result.outcome.value:11} {result.seconds:5.0f} s  {test.name}", flush=True)
    if result.outcome.bad and result.log:
        lines = Path(result.log).read_text(errors="replace").splitlines()
        # pytest has the failure at the top, other programs at the end.
        print(*(lines[:LOG_LINES] if test.pytest else lines[-LOG_LINES:]), f"--- all of it: {result.log}", sep="\n", flush=True)


def summary(tests: list[Test], results: dict[str, Result], took: float) -> None:
    print(f"\n== Summary ({took:.0f} s; the parts ran side by side)")
    for part in dict.fromkeys(test.part for test in tests):
        own = [results[test.name] for test in tests if test.part == part]
        counts = ", ".join(f"{count} {outcome.value}" for outcome, count in Counter(result.outcome for result in own).items())
        print(f"{part:12} {sum(result.seconds for result in own):6.0f} s  {counts}")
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


def run(tests: list[Test], seconds: dict[str, float], results: dict[str, Result], labs: int) -> None:
    """Adds to `results`, and keeps their file up to date, so that --failed can go on after any end."""
    began = time.monotonic()

    def tell(test: Test, result: Result) -> None:
        results[test.name] = result
        history.write_results(results)
        minutes, rest = divmod(int(time.monotonic() - began), 60)
        show(test, result, f"{minutes:3}:{rest:02} {len(running.results):4}/{len(tests)}")

    results.update({test.name: Result(Outcome.NOT_REACHED) for test in tests})
    history.write_results(results)
    width = {Pool.BUILD: 1, Pool.PROGRAM: cores(), Pool.LAB: labs, Pool.IDLE: cores(), Pool.ALONE: 1}
    # Checks in two folders do not take each other's labs.
    lab = os.environ.get("LAB_NAME", f"check{zlib.crc32(bytes(TOP)) % 1000:03}")[:8]
    running = Run(tests, seconds, width, lab, RESULTS, tell)
    signal.signal(signal.SIGINT, signal.default_int_handler)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    # The tests have sessions of their own, so a closed terminal does not reach them.
    if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:
        signal.signal(signal.SIGHUP, signal.default_int_handler)
    try:
        running.run()
    except KeyboardInterrupt:
        print("\ncheck: interrupted")


def main() -> int:
    args = options()
    if not args.list and not args.keep_times:
        install("build", "check", "lab", "ceph", "machines", "cockpit", "browser")
    began = time.monotonic()
    RESULTS.mkdir(exist_ok=True)
    try:
        fcntl.flock(os.open(RESULTS, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
        every = catalog.everything()
    except BlockingIOError:
        sys.exit("check: another check runs in this folder")
    except catalog.CatalogError as error:
        sys.exit(f"check: the tests cannot be listed: {error}")
    seconds, results = history.usual_seconds(every.values()), history.read_results()
    if args.keep_times:
        history.keep_times(every.values(), results)
        return 0
    tests = choice.with_needs(choose(args, every, seconds, results), every)
    if args.list:
        print(*(f"{seconds[test.name]:5.0f} s  {test.pool.value:8} {test.name}" for test in tests), sep="\n")
        return 0
    if any(not test.short and test.part != "build" for test in tests):
        install("model", "extra", *(["files"] if any(test.name == "build/appliance" for test in tests) else []))
    if args.again:
        shutil.rmtree(RESULTS / PASSES, ignore_errors=True)
    run(tests, seconds, results, args.labs)
    summary(tests, results, time.monotonic() - began)
    return int(any(results[test.name].outcome.bad for test in tests))


if __name__ == "__main__":
    sys.exit(main())
