# SPDX-License-Identifier: GPL-2.0-or-later
"""Records the passes of a plain pytest run, so that they count like those of ./check. tests/e2e/conftest.py registers it."""

import os
from collections.abc import Generator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

import history
from job import TOP, name_of_node


class Recorder:
    def __init__(self, path: Path = history.BY_HAND) -> None:
        self.path, self.commit = path, history.present_commit()
        self.record = history.read_record(history.TIMES, history.OWN_TIMES)
        self.reports: list[pytest.TestReport] = []

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_makereport(self, item: pytest.Item) -> Generator[None, Any, None]:
        self.reports.append((yield).get_result())
        if self.reports[-1].when != "teardown":
            return
        reports, self.reports = self.reports, []
        if [report.outcome for report in reports] != ["passed"] * 3:
            return
        name = name_of_node(f"{os.path.relpath(item.path, TOP)}::{item.name}")
        row = self.record.get(name, history.Row())
        # A known cost stays: it was measured beside other tests.
        seconds = sum(report.duration for report in reports) if row.seconds is None else row.seconds
        history.add_row(name, replace(row, seconds=seconds, date=history.now(), commit=self.commit), self.path)
