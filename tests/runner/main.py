# SPDX-License-Identifier: GPL-2.0-or-later
"""Builds hvcluster and runs its tests. Without options: those that concern what has changed since this machine's last whole run,
and the first time the unit tests, the simulator and the main job. Labs of hosts need root; without it their tests are skipped."""

import argparse
import fcntl
import os
import pickle
import signal
import subprocess
import sys
import time
import zlib
from collections import Counter

import catalog
import choice
import concern
import history
import report
from job import CACHE, CATALOG, RESULTS, TOP, Outcome, Pool, Result, Test
from passes import Passes
from schedule import Run


def options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./check", description=__doc__, epilog="Logs and results are kept in build-results/.")
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--whole", action="store_true",
                       help="all plain tests: both builds, unit tests, linters, the simulator, and end-to-end tests of the main features")
    which.add_argument("--oldest", type=float, metavar="MINUTES",
                       help="the long tests whose turn it is: modules without a pass, new tests, then the oldest passes")
    which.add_argument("--all", action="store_true", help="the plain and the long tests")
    which.add_argument("--release", action="store_true",
                       help="the upgrades that --all leaves out; fails while a module, model or list of mutants has no recent pass")
    which.add_argument("--failed", action="store_true", help="the tests that failed or were not reached when they were last chosen")
    parser.add_argument("-k", action="append", default=[], metavar="WORD", dest="words",
                        help="the test of that name, or else those with WORD in their name, plain or not; may be repeated")
    parser.add_argument("--again", action="store_true", help="also run deterministic tests that have passed and are unchanged")
    parser.add_argument("--list", action="store_true", help="name the chosen tests with their usual seconds, and run none")
    parser.add_argument("--labs", type=int, metavar="N", default=min(2 * cores(), 16),
                        help="labs of hosts at a time (default: %(default)s)")
    parser.add_argument("--keep-times", action="store_true", help="write this folder's costs and passes into tests/times, and run nothing")
    args = parser.parse_args()
    if not 1 <= args.labs <= 32:
        parser.error("--labs takes 1 to 32")
    if args.oldest is not None and not args.oldest > 0:
        parser.error("--oldest takes a number of minutes above 0")
    if args.keep_times and (args.list or not is_for_change(args)):
        parser.error("--keep-times runs and lists nothing: give it alone, after the run")
    return args


def cores() -> int:
    return len(os.sched_getaffinity(0))


def widths(labs: int) -> dict[Pool, int]:
    return {Pool.BUILD: 1, Pool.PROGRAM: cores(), Pool.LAB: labs, Pool.IDLE: cores(), Pool.ALONE: 1}


def is_for_change(args: argparse.Namespace) -> bool:
    return not (args.whole or args.all or args.release or args.failed or args.words) and args.oldest is None


def choose(args: argparse.Namespace, every: dict[str, Test], record: history.Record, last: dict[str, Result]) -> list[Test]:
    tests = list(every.values())
    if args.failed:
        tests = [test for test in tests if test.name in last and last[test.name].outcome.bad]
    elif args.oldest is not None:
        tests = choice.oldest(every, history.usual_seconds(tests, record), record, widths(args.labs), args.oldest)
    elif args.all or args.release:
        tests = [test for test in tests if test.before_release == args.release and test.part != "build"]
    elif args.whole or not args.words:
        tests = [test for test in tests if test.short and (args.whole or test.part != "build")]
    for word in args.words:
        if not any(word in test.name for test in tests):
            sys.exit(f"check: no test has '{word}' in its name\n  try: ./check --all --list")
    return [test for test in tests if not args.words or any(choice.is_named(test, word, every) for word in args.words)]


def install(*lists: str) -> None:
    if subprocess.run(["timeout", "--foreground", "3600", TOP / "tests/packages/install", *lists], check=False).returncode != 0:
        sys.exit(1)


def run(tests: list[Test], record: history.Record, results: dict[str, Result], labs: int, passes: Passes) -> bool:
    """Adds to `results` and `record`, and keeps their files up to date, so that --failed can go on after any end. False: interrupted."""
    def tell(test: Test, result: Result) -> None:
        results[test.name] = result
        record[test.name] = history.renewed(record.get(test.name, history.Row()), test, result, commit)
        if result.outcome != Outcome.UNCHANGED:
            save()
        progress.ended(test, result)

    def save() -> None:
        history.write_results(results, RESULTS)
        history.write_record(record, (name for name, row in record.items() if row.date), RESULTS / history.OWN_TIMES.name)

    commit = history.present_commit()
    results.update({test.name: Result(Outcome.NOT_REACHED) for test in tests})
    save()
    # Checks in two folders do not take each other's labs.
    lab = os.environ.get("LAB_NAME", f"check{zlib.crc32(bytes(TOP)) % 1000:03}")[:8]
    running = Run(tests, history.usual_seconds(tests, record), widths(labs), lab, RESULTS, passes, tell)
    progress = report.Progress(running, record)
    running.waiting = progress.waiting
    signal.signal(signal.SIGINT, signal.default_int_handler)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    # The tests have sessions of their own, so a closed terminal does not reach them.
    if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:
        signal.signal(signal.SIGHUP, signal.default_int_handler)
    progress.say("beginning")
    try:
        running.run()
    except KeyboardInterrupt:
        print("\ncheck: interrupted")
        return False
    finally:
        save()
    return True


def list_everything(first: bool) -> dict[str, Test]:
    print("check: configuring, and listing the tests", file=sys.stderr, flush=True)
    RESULTS.mkdir(exist_ok=True)
    try:
        fcntl.flock(os.open(RESULTS, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
        every = catalog.everything(first)
    except BlockingIOError:
        sys.exit("check: another check runs in this folder")
    except catalog.CatalogError as error:
        sys.exit(f"check: the tests cannot be listed: {error}")
    CATALOG.write_bytes(pickle.dumps(list(every.values())))
    return every


def main() -> int:
    args = options()
    first = is_for_change(args) and not args.keep_times and not concern.read_baseline()
    if not args.list and not args.keep_times:
        later = ["lint", "ceph", "machines", "emulated", "cockpit", "browser", "logins", "repository"]
        install("build", "check", "lab", *([] if first else later))
    began, every = time.monotonic(), list_everything(first)
    record, results = history.read_record(history.TIMES, history.OWN_TIMES, history.BY_HAND), history.read_results()
    if args.keep_times:
        history.write_record(history.with_last_passes(every.values(), record, history.read_record(history.TIMES)), every, history.TIMES)
        print("check: wrote tests/times")
        return 0
    tree = concern.read_tree()
    baseline = concern.read_baseline() if tree and is_for_change(args) else None
    if baseline:
        print(f"check: changed since the first or the last whole run: {concern.change_in_words(baseline.tree, tree)}", file=sys.stderr)
    chosen = concern.concerned(every, baseline, tree, concern.read_table(), record) if baseline else choose(args, every, record, results)
    tests = choice.with_needs(chosen, every)
    if args.list:
        seconds = history.usual_seconds(tests, record)
        print(*(f"{seconds[test.name]:5.0f} s  {test.pool.value:8} {test.name}" for test in tests), sep="\n")
        return 0
    if any(not test.short and test.part != "build" for test in tests):
        install("model", "extra", *(["files"] if any(test.name == "build/appliance" for test in tests) else []))
    again = {test.name for test in tests if args.again or record.get(test.name, history.Row()).cpu is None}
    ended = run(tests, record, results, args.labs, Passes(CACHE / "passes", for_change=bool(baseline), again=again))
    left_out = Counter(test.part for test in set(every.values()) - set(tests) if test.short)
    if ended and tree and (first or not baseline and not left_out):
        failed = [test.name for test in tests if results[test.name].outcome.bad or results[test.name].lacked_root]
        concern.write_baseline(concern.Baseline(concern.committed(tree) if first else tree, failed))
    remark = "Left out, since the change does not seem to concern them: " + ", ".join(f"{n} {part}" for part, n in left_out.most_common())
    report.summary(tests, results, time.monotonic() - began, [remark + "; see ./check --whole"] if baseline and left_out else [])
    if first:
        print("This first run had the unit tests, the simulator and the main job. For the rest and the linters: ./check --whole")
    unproven = history.without_pass(every.values(), record, history.date_of(catalog.RELEASES[-1])) if args.release else {}
    if unproven:
        print("No pass since the latest release:", *unproven, "\n  try: ./check --oldest 60")
    return int(bool(unproven) or any(results[test.name].outcome.bad for test in tests))


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit("\ncheck: interrupted")
