"""A random administrator types the commands that touch VMs' data. After each, disks and snapshots must hold what a model says.

ADMINISTRATOR_SEEDS=FIRST..LAST chooses other seeds. A failed test shows the commands that were typed.
"""

import os

import pytest

from administrator import backup_actions
from administrator.administrator import Administrator

STEPS = 40


def seeds(*usual):
    first, _, last = os.environ.get("ADMINISTRATOR_SEEDS", "").partition("..")
    return range(int(first), int(last or first) + 1) if first else usual


# The telling seed must fail without the check for other users of a file, and without the checks before a revert.
@pytest.mark.parametrize("seed", seeds(pytest.param(28, marks=pytest.mark.telling), 12, 31))
def test_no_command_loses_data(cluster, seed):
    outcomes = Administrator(cluster, seed).work(STEPS)
    print(sorted(outcomes.items()))
    assert sum(count for (_, outcome), count in outcomes.items() if outcome == "done") > STEPS / 3


@pytest.mark.parametrize("seed", seeds(1, 2))
def test_each_backup_has_what_the_disks_held(cluster, seed):
    outcomes = Administrator(cluster, seed).work(STEPS, backup_actions.FIRST_ACTIONS, backup_actions.ACTIONS)
    print(sorted(outcomes.items()))
    assert outcomes["back_up", "done"] > 3
