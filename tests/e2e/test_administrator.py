"""A random administrator types the commands that touch VMs' data. After each, disks and snapshots must hold what a model says.

ADMINISTRATOR_SEEDS=FIRST..LAST chooses other seeds. A failed test shows the commands that were typed.
"""

import os

import pytest

from administrator.administrator import Administrator

STEPS = 40


def seeds():
    """The telling seed must fail without the check for other users of a file, and without the checks before a revert."""
    first, _, last = os.environ.get("ADMINISTRATOR_SEEDS", "").partition("..")
    return range(int(first), int(last or first) + 1) if first else [pytest.param(28, marks=pytest.mark.telling), 12, 31]


@pytest.mark.parametrize("seed", seeds())
def test_no_command_loses_data(cluster, seed):
    outcomes = Administrator(cluster, seed).work(STEPS)
    print(sorted(outcomes.items()))
    assert sum(count for (_, outcome), count in outcomes.items() if outcome == "done") > STEPS / 3
