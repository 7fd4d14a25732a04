# SPDX-License-Identifier: GPL-2.0-or-later
"""tables.py: tests/times and tests/concerns fit the tests and sources that exist. ./check runs it, and leaves it the list of tests."""

import pickle
import sys

import concern
import history
from job import CATALOG

if __name__ == "__main__":
    # This test could not pass for the first time if it needed a pass of its own.
    tests = [test for test in pickle.loads(CATALOG.read_bytes()) if test.name != "structure/tables"]
    faults = concern.complaints(tests, concern.read_table(), concern.read_tree())
    sys.exit("\n".join(faults + history.complaints(tests, history.read_record(history.TIMES))) or 0)
