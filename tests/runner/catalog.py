# SPDX-License-Identifier: GPL-2.0-or-later
"""Every test of the project, and the builds that the tests need."""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from dataclasses import replace
from pathlib import Path

from job import TOP, Pool, Test, name_of_node

SANITIZED, ORDINARY = "build-check", "build"
# Labs start thousands of programs, which takes a quarter less with static sanitizers.
BUILD_SANITIZED = ("tests/build", SANITIZED, "--enable-werror", "--enable-sanitize=trap", "CFLAGS=-O2 -g1", "LDFLAGS=-static-libasan")
QUICK_LINKER = "-fuse-ld=gold" if shutil.which("ld.gold") else ""
# The product is built already. Optimizing the tests' own code takes longer than running it.
TEST_FLAGS = ("CFLAGS=-O0 -g1", f"LDFLAGS={QUICK_LINKER}")
BUILD_OF = {SANITIZED: "build/sanitized", ORDINARY: "build/ordinary"}
PYTEST = (sys.executable, "-B", "-m", "pytest", "-q", "-p", "no:cacheprovider", "-p", "pytest_plugin", f"--rootdir={TOP}")
PYTEST_ENV = {"PYTHONPATH": str(TOP / "tests/runner")}
# Recording whole stacks of allocations takes a tenth of the time. A deterministic test shows them when it is run by hand.
SHORT_STACKS = {"ASAN_OPTIONS": "malloc_context_size=2"}
DETERMINISTIC = ("tests/sim/", "tests/unit/test_brain_")
# The plain part of a dear test, as its variables and words. All of it runs in turn, as NAME-long.
PLAIN_PART: dict[str, tuple[dict[str, str], tuple[str, ...]]] = {
    "sim/law": ({"LAW_EVERY": "11", "LAW_SEQUENCES": "40", "LAW_CLUSTERS": "8"}, ()),
    "sim/seeds": ({"SEEDS_DIVISOR": "8"}, ()),
    "unit/test_brain_drill": ({}, ("--filter", "drill/!(it_ends_and_cleans_up_*)")),
    "unit/test_brain_fill": ({}, ("--filter", "brain_fill/!(a_full_task_table_*)")),
    "unit/test_brain_random": ({}, ("--filter", "brain_random/!(*_2)")),
    "unit/test_brain_rules_random": ({"HV_SEEDS": "1..10"}, ()),
    "unit/test_brain_tangle": ({}, ("--filter", "brain_tangle/!(three_*)")),
    "unit/test_firewall_changes": ({"CHANGES_STEPS": "120"},
                                   ("--filter", "changes/!(among_many_*|another_hyp*|turns_*|a_follower_*|the_finder_*)")),
    "unit/test_survive_bound": ({"SURVIVE_SEEDS": "20"}, ()),
    "integration/firewall_kernel": ({}, ("--quick",)),
    "integration/keeper": ({}, ("Rounds", "Damage", "Stopped"))}
LONG_PROGRAMS = {"integration/cpu_models"}
# Each former release takes minutes to build. --all has the first, 0.4.0 and the latest.
RELEASES = re.findall(r"^\| \d+ \| [\d.]+ \| (\w{7,}) \|$", (TOP / "doc/internals/releases.md").read_text(), re.M)
USUAL_RELEASES = {"dd12675", "1632118", RELEASES[-1]}
# tests/sim/seeds has the first hundred.
SEEDS, SEEDS_A_TEST = range(101, 2001), 100
MAIN_JOB = ("tests/e2e/test_failover.py", "tests/e2e/test_drain.py")
MUTATED = ("tests/sim/hvsim-mutants", "tests/sim/keeper-mutants", "tests/sim/unit-mutants")


class CatalogError(Exception):
    """The tests cannot be listed."""


def output(*command: str, env: dict[str, str] | None = None) -> str:
    try:
        done = subprocess.run(command, cwd=TOP, env=os.environ | (env or {}), capture_output=True, text=True, check=False, timeout=900)
    except subprocess.TimeoutExpired as error:
        raise CatalogError(str(error)) from None
    if done.returncode != 0:
        raise CatalogError(f"{' '.join(command)}\n{done.stdout}{done.stderr}")
    return done.stdout


def make(name: str, folder: str, *words: str, short: bool = False) -> Test:
    return Test(f"build/{name}", Pool.BUILD, ("make", f"-j{os.cpu_count()}", *words), short, (BUILD_OF[folder],), folder)


def builds() -> list[Test]:
    return [Test(BUILD_OF[SANITIZED], Pool.BUILD, BUILD_SANITIZED, short=True, env={"MAKE_GOAL": "all CFLAGS=$(QUICK_CFLAGS)"}),
            Test(BUILD_OF[ORDINARY], Pool.BUILD, ("tests/build-ordinary",), short=True),
            make("unit-tests", SANITIZED, "check", "TESTS=", *TEST_FLAGS, short=True),
            make("benchmarks", ORDINARY, "benchmarks", short=True),
            make("faulty", ORDINARY, "tests/integration/vm_backup_faulty"),
            make("mutants", ORDINARY, *MUTATED),
            make("fuzzers", ORDINARY, "fuzzers"),
            # These wait for the network, mostly.
            Test("build/guests", Pool.PROGRAM, ("tests/lab/guest/build",)),
            Test("build/appliance", Pool.PROGRAM, ("tests/lab/guest/appliance",)),
            Test("build/debian", Pool.PROGRAM, ("tests/machines/root",)),
            Test("build/emulated", Pool.PROGRAM, ("tests/machines/image",)),
            Test("build/packages", Pool.BUILD, ("tests/machines/release",), needs=(BUILD_OF[ORDINARY],))]


def named_build(name: str) -> Test:
    """build/release-COMMIT, build/release-next, build/packages-COMMIT, or build/tests/PROGRAM"""
    if name.startswith("build/tests/"):
        return make(name.removeprefix("build/"), SANITIZED, name.removeprefix("build/"), *TEST_FLAGS)
    kind, _, commit = name.removeprefix("build/").partition("-")
    tool = {"release": (sys.executable, "-B", "tests/e2e/releases.py"), "packages": ("tests/machines/release",)}
    if kind not in tool or not commit:
        raise CatalogError(f"a test needs {name}, which nothing builds")
    return Test(name, Pool.BUILD, (*tool[kind], commit))


def inputs(path: str) -> tuple[str, ...]:
    """Of a test of `make check`; none if it is not deterministic. passes.py tells which unit tests are."""
    known = {"tests/unit/": (f"{SANITIZED}/{path}",),
             "tests/fuzz/": (f"{SANITIZED}/{path}", "tests/fuzz/seeds"),
             "tests/sim/": (f"{SANITIZED}/tests/sim/hvsim", path, "tests/scenarios"),
             "tests/compat/": (f"{SANITIZED}/tests/compat/opens", "tests/compat")}
    return next(((*files, "tests/unit/with-limit") for folder, files in known.items() if path.startswith(folder)), ())


def programs() -> list[Test]:
    """The tests of `make check`."""
    output(*BUILD_SANITIZED, env={"MAKE_GOAL": "Makefile"})
    found = []
    for path in output("make", "-s", "--no-print-directory", "-C", SANITIZED, "list-tests").split():
        program = f"../{path}" if (TOP / path).exists() else path
        # The runner's own limit follows the usual time, and comes first.
        found.append(Test(path.removeprefix("tests/"), Pool.PROGRAM, ("../tests/unit/with-limit", program), True, ("build/unit-tests",),
                          SANITIZED, {"srcdir": "..", "TEST_LIMIT": "86400"} | (SHORT_STACKS if path.startswith(DETERMINISTIC) else {}),
                          inputs=inputs(path)))
    return [part for test in found for part in parts_of(test)]


def parts_of(test: Test) -> list[Test]:
    if test.name in LONG_PROGRAMS:
        return [replace(test, short=False)]
    if test.name not in PLAIN_PART:
        return [test]
    env, words = PLAIN_PART[test.name]
    return [replace(test, env=test.env | env, command=(*test.command, *words)), replace(test, name=f"{test.name}-long", short=False)]


def simulator() -> list[Test]:
    seeds = [Test(f"sim/seeds-{first}..{last}", Pool.IDLE, ("tests/sim/hvsim", "run", "--seeds", f"{first}..{last}"), False,
                  (BUILD_OF[SANITIZED],), SANITIZED, SHORT_STACKS, inputs=(f"{SANITIZED}/tests/sim/hvsim",))
             for first in SEEDS[::SEEDS_A_TEST] for last in [first + SEEDS_A_TEST - 1]]
    mutants = [Test(f"mutants/{path.stem}", Pool.IDLE, ("../tests/mutants/hunt", "--jobs", "1", *names), False,
                    ("build/mutants",), ORDINARY,
                    inputs=(*(f"{ORDINARY}/{program}" for program in MUTATED), "tests/mutants", "tests/scenarios"))
               for path in sorted((TOP / "tests/mutants").glob("*.list"))
               for names in [re.findall(r"^mutant (\S+)", path.read_text(), re.M)]]
    days = [Test(f"sim/days-{numbers}", Pool.IDLE, ("tests/sim/hvsim", "run", "--days", "60", "--seeds", numbers), short,
                 (BUILD_OF[ORDINARY],), ORDINARY, inputs=(f"{ORDINARY}/tests/sim/hvsim",))
            for numbers, short in (("1..2", True), ("3..200", False))]
    lun = Test("sim/lun-1..2000", Pool.IDLE, ("tests/sim/hvsim", "lun", "--seeds", "1..2000"), False,
               (BUILD_OF[ORDINARY],), ORDINARY, inputs=(f"{ORDINARY}/tests/sim/hvsim",))
    law = [Test(f"sim/law-{first}..{first + 499}", Pool.IDLE, ("tests/sim/hvsim", "law", "--seed", str(first), "--sequences", "500"), False,
                (BUILD_OF[ORDINARY],), ORDINARY, inputs=(f"{ORDINARY}/tests/sim/hvsim",))
           for first in range(1, 2001, 500)]
    return seeds + days + [lun] + law + mutants


def others() -> list[Test]:
    lint = [Test("lint/changed", Pool.IDLE, ("make", "-s", "lint"), True, (BUILD_OF[SANITIZED],), SANITIZED,
                 {"LINT_ALL": "1", "LINT_CHANGED": "1"}),
            *(Test(f"lint/all-{folder}", Pool.IDLE, ("make", "-s", "lint-c", f"FOLDER={folder}"), False, (BUILD_OF[SANITIZED],), SANITIZED)
              for folder in sorted({path.parent.name for path in TOP.glob("*/*.am") if any(path.parent.rglob("*.c"))}))]
    structure = [Test("structure/tables", Pool.PROGRAM, (sys.executable, "-B", "tests/runner/tables.py"), True),
                 # Optimized code calls other functions.
                 Test("structure/check-ordinary", Pool.IDLE, ("../tests/structure/check", "--src", "..", "--build", "."), False,
                      (BUILD_OF[ORDINARY],), ORDINARY)]
    fuzz = Test("fuzz/libfuzzer", Pool.IDLE, ("../tests/fuzz/fuzzers", "run", "10000"), False, ("build/fuzzers",), ORDINARY)
    model = [Test("model/" + re.sub(r"\W+", "-", name), Pool.IDLE, ("tests/model/run", name), inputs=("tests/model",))
             for name in output("tests/model/run", "--list").splitlines()]
    bench = [Test(f"bench/{name}", Pool.ALONE, ("tests/bench/run", "--short", ORDINARY, name), False, ("build/benchmarks",))
             for name in output("tests/bench/run", "--list").split()]
    return [*lint, *structure, fuzz, *model, *bench]


def end_to_end_test(node: str, marks: dict[str, list[str]], batch: str) -> Test:
    folder = ORDINARY if marks.keys() & {"plain", "timing"} else SANITIZED
    needs = [BUILD_OF[folder]]
    if os.geteuid() == 0:
        needs += ["build/guests", *(f"build/{name}" for name in marks.get("needs", []))]
        needs += [f"build/release-{commit}" for commit in marks.get("former", [])]
        needs += ["build/debian", "build/packages"] if "machines" in marks else []
        needs += ["build/emulated", "build/packages"] if "emulated" in marks else []
    alone = bool(marks.keys() & {"alone", "timing", "emulated"})
    env = PYTEST_ENV | {"LAB_BINDIR": str(TOP / folder)}
    return Test(name_of_node(node), Pool.ALONE if alone else Pool.LAB, (node,),
                "telling" in marks, tuple(needs), env=env, batch=batch, before_release=bool(set(marks.get("former", [])) - USUAL_RELEASES))


def end_to_end(paths: tuple[str, ...] = ("tests/e2e",)) -> list[Test]:
    with tempfile.TemporaryDirectory() as folder:
        listed = Path(folder) / "tests"
        output(*PYTEST, "--collect-only", "--strict-markers", f"--list-to={listed}", *paths, env=PYTEST_ENV)
        return [end_to_end_test(**item) for item in json.loads(listed.read_text())]


def first_run() -> list[Test]:
    """A newcomer's tests: one build, the unit tests, the simulator's seeds, and the main job on real hosts."""
    return [*(test for test in programs() if test.part in ("unit", "sim")), *end_to_end(MAIN_JOB)]


def everything(first: bool = False) -> dict[str, Test]:
    """`first`: only what the first run chooses from. Listing the other tests needs further packages."""
    tests = [*builds(), *first_run()] if first else [*builds(), *programs(), *simulator(), *others(), *end_to_end()]
    found = {test.name: test for test in tests}
    if len(found) != len(tests):
        raise CatalogError("two tests have one name: " + " ".join(test.name for test in tests if found[test.name] is not test))
    return found | {name: named_build(name) for test in tests for name in test.needs if name not in found}
