# SPDX-License-Identifier: GPL-2.0-or-later
"""Which tests a change concerns. The change is what differs from the tree of this machine's last whole run, or of its first.

tests/concerns names the sources of each end-to-end module and integration test. Unit tests and the simulator are always chosen:
passes.py leaves out those whose programs have not changed.
"""

import ast
import functools
import hashlib
import itertools
import json
import re
import subprocess
from collections import Counter
from collections.abc import Iterable
from dataclasses import asdict, dataclass
from pathlib import Path

import history
from choice import with_needs
from job import CACHE, TOP, Pool, Test, file_of, module_of

TABLE, BASELINE = TOP / "tests/concerns", CACHE / "whole-run"
ALWAYS = ("e2e/failover", "e2e/tls")    # a failover and a migration
TESTS, SECONDS, LONG_SECONDS = 10, 900, 240     # of the sources' tests: how many, their sum, and the most for one that is not plain
NAMED = 3       # changed files that a run names
MENTIONING, MENTIONING_SECONDS = 4, 150    # further plain tests that have the words of a file's name: how many, and the most for one
SOURCE = re.compile(r"(?!tests/).*\.(c|h|proto|js)$")
NO_LAB = re.compile(r"(doc|man|tests/(unit|sim|fuzz|scenarios|mutants|model|structure|runner|integration|bench))/|.*\.md$|"
                    r"tests/(times|concerns)$")
CHEAP_BUILD = re.compile(r"build/(sanitized|unit-tests|guests|tests/)")

Tree = dict[str, str]           # a checksum for each file, and for each end-to-end test as FILE::FUNCTION
Table = dict[str, list[str]]


@dataclass
class Baseline:
    tree: Tree
    failed: list[str]       # or skipped for lack of root


def read_baseline(path: Path = BASELINE) -> Baseline | None:
    try:
        return Baseline(**json.loads(path.read_text()))
    except (OSError, ValueError, TypeError):
        return None


def write_baseline(baseline: Baseline, path: Path = BASELINE) -> None:
    history.write(path, json.dumps(asdict(baseline)))


def read_tree(top: Path = TOP) -> Tree:
    """Empty without git."""
    def checksum(data: bytes) -> str:
        return hashlib.sha1(data).hexdigest()
    listed = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], cwd=top, capture_output=True,
                            text=True, check=False)
    tree = {}
    for name in (name for name in listed.stdout.split("\0") if (top / name).is_file()):
        data = (top / name).read_bytes()
        tree[name] = checksum(data)
        if re.match(r"tests/e2e/(.*/)?test_\w+\.py$", name):
            tree |= {f"{name}::{node.name}": checksum(ast.dump(node).encode())
                     for node in ast.parse(data).body if isinstance(node, ast.FunctionDef)}
    return tree


def committed(tree: Tree, top: Path = TOP) -> Tree:
    """Without the files that differ from HEAD: CI has run all plain tests on the others."""
    def git(*words: str) -> list[str]:
        return subprocess.run(["git", *words, "-z"], cwd=top, capture_output=True, text=True, check=False).stdout.split("\0")
    edited = {*git("diff", "--name-only", "HEAD"), *git("ls-files", "--others", "--exclude-standard")}
    return {name: checksum for name, checksum in tree.items() if name not in edited}


def changes(before: Tree, now: Tree) -> set[str]:
    return {name for name in before.keys() | now.keys() if before.get(name) != now.get(name)}


def change_in_words(before: Tree, now: Tree) -> str:
    files = sorted(name for name in changes(before, now) if "::" not in name)
    return (", ".join(files[:NAMED]) or "nothing") + (f" and {len(files) - NAMED} more" if len(files) > NAMED else "")


def read_table(path: Path = TABLE) -> Table:
    return {words[0]: words[1:] for line in path.read_text().replace("\\\n", "").splitlines()
            for words in [line.split()] if words and not line.startswith("#")}


def complaints(tests: Iterable[Test], table: Table, tree: Tree) -> list[str]:
    modules, patterns = {module_of(test) for test in tests} - {""}, set(itertools.chain(*table.values()))
    files = [name for name in tree if "::" not in name]
    return [f"tests/concerns {fault}" for fault in (
        *(f"has no row for {name}" for name in sorted(modules - table.keys())),
        *(f"has a row for {name}, which is no test" for name in sorted(table.keys() - modules)),
        *(f"has the pattern {word}, which no file matches" for word in sorted(patterns)
          if files and not any(word in name for name in files)),
        *(f"names no test for {name}" for name in files if SOURCE.match(name) and not any(word in name for word in patterns)))]


def in_turn(lists: Iterable[list[str]]) -> list[str]:
    """The first of each list, then the second of each, and so on; each once."""
    return list(dict.fromkeys(filter(None, itertools.chain(*itertools.zip_longest(*lists)))))


def modules_for(files: list[str], table: Table, tree: Tree) -> list[str]:
    """A pattern that matches few files says more. Each file gets its closest module before any gets a second."""
    @functools.cache
    def breadth(word: str) -> int:
        return sum(word in name and not name.startswith("tests/") for name in tree)

    def closest(file: str) -> list[str]:
        # The names of tests have the words of their topics, too.
        hits = [(breadth(word), module) for module, words in table.items() for word in words
                if word in file and word.startswith("tests/") == file.startswith("tests/")]
        return [module for _, module in sorted(hits)]
    return in_turn(map(closest, files))


def importers(files: list[str], tests: Iterable[Test]) -> list[str]:
    """The modules that import a changed helper of the tests."""
    stems = "|".join(re.escape(Path(name).stem) for name in files if name.startswith("tests/") and name.endswith(".py"))
    paths = {module_of(test): TOP / file_of(test) for test in tests if module_of(test)} if stems else {}
    return [module for module, path in paths.items()
            if path.is_file() and re.search(rf"^(from|import) (\S*\.)?({stems})\b", path.read_text(), re.M)]


def text_of(test: Test, top: Path) -> str:
    """The test's name, and its module's source without the other tests."""
    path, _, function = test.command[0].split("[")[0].partition("::")
    parts = re.split(r"^(?=def |class )", (top / path).read_text(), flags=re.M) if (top / path).is_file() else []
    return " ".join([test.name, *(part for part in parts if not part.startswith("def test_") or part.startswith(f"def {function}("))])


def mentioning(files: list[str], tests: list[Test], top: Path = TOP) -> list[Test]:
    """The tests whose source has rare words of the files' names. A test often uses commands that its row does not list."""
    def words(text: str) -> set[str]:
        return {word.removesuffix("s") for word in re.findall("[a-z]{3,}", text)}
    known = {test.name: words(text_of(test, top)) for test in tests}
    spread = Counter(itertools.chain(*known.values()))

    def closest(file: str) -> list[str]:
        rare = {word for word in words(Path(file).stem) if spread[word] <= len(tests) / 3}
        scores = Counter({name: sum(len(tests) // spread[word] for word in rare & has) for name, has in known.items()})
        return [name for name, _ in (+scores).most_common()]
    by_name = {test.name: test for test in tests}
    return [by_name[name] for name in in_turn(map(closest, filter(SOURCE.match, files)))[:MENTIONING]]


def tests_of(modules: list[str], tests: list[Test], seconds: dict[str, float], record: history.Record) -> list[Test]:
    def rank(test: Test) -> tuple[bool, bool, float]:
        return not test.short, not record.get(test.name, history.Row()).date, seconds[test.name]
    fit = {test.name: test for test in sorted(tests, key=rank)
           if test.short or test.pool != Pool.ALONE and seconds[test.name] <= LONG_SECONDS}
    by_module: Table = {module: [] for module in modules}
    for test in fit.values():
        by_module.get(module_of(test), []).append(test.name)
    chosen: list[Test] = []
    for name in in_turn(by_module.values()):
        if len(chosen) < TESTS and sum(seconds[test.name] for test in chosen) < SECONDS:
            chosen.append(fit[name])
    return chosen


def plain_or_instead(tests: list[Test]) -> list[Test]:
    """The plain tests, and of a module that has none, the long ones that need no further build."""
    plain = [test for test in tests if test.short]
    modules, builds = {module_of(test) for test in plain}, {name for test in plain for name in test.needs}
    return plain + [test for test in tests if module_of(test) not in modules and builds.issuperset(test.needs)]


def concerned(every: dict[str, Test], baseline: Baseline, tree: Tree, table: Table, record: history.Record) -> list[Test]:
    changed = changes(baseline.tree, tree)
    files = sorted(name for name in changed if "::" not in name and not name.startswith(("doc/", "man/")))
    tests = [test for test in every.values() if test.part != "build" and not test.before_release]
    further = {test.name: {need.name for need in with_needs([test], every) if need.part == "build" and not CHEAP_BUILD.match(need.name)}
               for test in tests}
    # Unless a header has changed, the ordinary build takes seconds.
    quick = set() if any(name.endswith((".h", ".proto")) for name in files) else {"build/ordinary"}
    cheap = [test for test in tests if further[test.name] <= (quick if module_of(test) else set())]
    seconds, modules = history.usual_seconds(tests, record), in_turn([modules_for(files, table, tree), importers(files, tests)])
    labs = any(not NO_LAB.match(name) for name in files)
    chosen = [test for test in cheap if test.short and (not module_of(test) or labs and module_of(test) in ALWAYS)]
    chosen += [test for test in tests if test.short and (test.name in baseline.failed or changed & {file_of(test), file_of(test) + ".c"})]
    chosen += [test for test in tests if test.pytest and test.command[0].split("[")[0] in changed]
    # Only a file that no cheap test reaches, such as the packaging, is worth a second build.
    reached = {module_of(test) for test in cheap}
    rest = [name for name in files if not SOURCE.match(name) and not reached & set(modules_for([name], table, tree))]
    chosen += tests_of(modules_for(rest, table, tree), plain_or_instead(tests), seconds, record)
    chosen += tests_of(modules, [test for test in cheap if test not in chosen], seconds, record)
    left = [test for test in cheap if test.short and test.pytest and test not in chosen and seconds[test.name] <= MENTIONING_SECONDS]
    return list(dict.fromkeys(chosen + mentioning(files, sorted(left, key=lambda test: seconds[test.name]))))
