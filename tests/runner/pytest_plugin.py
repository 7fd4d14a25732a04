# SPDX-License-Identifier: GPL-2.0-or-later
"""The runner's side inside pytest: lists the end-to-end tests, limits the time of each, and reports how each ended."""

import json
import os
import signal
import subprocess
from collections.abc import Generator
from pathlib import Path
from typing import Any

import pytest

from job import Outcome

TIME_OUTS = (TimeoutError, subprocess.TimeoutExpired)
ENDED = pytest.StashKey[dict[str, Any]]()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--list-to", type=Path, help="write the tests and their marks to this file")
    parser.addoption("--report-to", type=Path, help="add a line of JSON to this file after each test")
    parser.addoption("--limit", type=int, default=0, help="seconds for a test with its set-up")


def node_of(item: pytest.Item) -> str:
    """The word that chooses the test on pytest's command line."""
    return f"{os.path.relpath(item.path, item.config.invocation_params.dir)}::{item.name}"


def batch_of(item: Any) -> str:
    if item.get_closest_marker("harmless"):
        return "harmless"
    shared = any(fixtures[-1].scope == "module" for fixtures in item._fixtureinfo.name2fixturedefs.values())
    return item.module.__name__ if shared or not {"lab", "sites"} & set(item.fixturenames) else ""


def pytest_collection_finish(session: pytest.Session) -> None:
    path = session.config.getoption("list_to")
    if path:
        path.write_text(json.dumps([{"node": node_of(item), "batch": batch_of(item),
                                     "marks": {mark.name: [str(word) for word in mark.args] for mark in item.iter_markers()}}
                                    for item in session.items]))


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """The limit is an exception in the test, so that the oracle still judges and the lab is described and removed."""
    limit = item.config.getoption("limit")

    def expire(*_: object) -> None:
        raise TimeoutError(f"the test did not end within {limit} s")
    signal.signal(signal.SIGALRM, expire)
    signal.alarm(limit)


def is_time_out(error: BaseException) -> bool:
    """Selenium's urllib3 takes the limit's exception for its socket's, and raises one of its own."""
    from_urllib3 = type(error).__module__.startswith("urllib3")
    return isinstance(error.__context__ if from_urllib3 else error, TIME_OUTS)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> Generator[None, Any, None]:
    report = (yield).get_result()
    ended = item.stash.setdefault(ENDED, {"node": node_of(item), "outcome": Outcome.PASSED, "seconds": 0.0, "note": ""})
    ended["seconds"] += report.duration
    if report.skipped:
        ended.update(outcome=Outcome.SKIPPED, note=report.longrepr[2].removeprefix("Skipped: "))
    elif report.failed and ended["outcome"] != Outcome.FAILED:
        timed_out = call.excinfo and is_time_out(call.excinfo.value)
        ended.update(outcome=Outcome.TIMED_OUT if timed_out else Outcome.FAILED,
                     note=call.excinfo.exconly().splitlines()[0][:200] if call.excinfo else "")
    if report.when == "teardown":
        signal.alarm(0)
    # A failure is written at once: if the clean-up hangs, it must not count as a time-out.
    path = item.config.getoption("report_to")
    if path and (report.when == "teardown" or ended["outcome"] == Outcome.FAILED):
        with path.open("a") as file:
            print(json.dumps(ended), file=file)
