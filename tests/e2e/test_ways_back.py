# SPDX-License-Identifier: GPL-2.0-or-later
"""The two laws of the ways back (administrator/undo.py and disaster.py), on each kind of storage.

ADMINISTRATOR_SEEDS=FIRST..LAST chooses other seeds. A failed test shows the commands that were typed.
"""

import pytest

from administrator import disaster, everyday, undo
from administrator.ways_back import WaysBack
from lun_lab import with_lun
from test_administrator import STEPS, seeds

pytestmark = [pytest.mark.hosts(2), pytest.mark.parametrize("seed", seeds(1, 2, 3, 4))]


def work(admin):
    """The first disaster comes at a random step, and the second meets what the first recovery has left."""
    actions, first = everyday.ACTIONS | undo.ACTIONS, admin.random.randrange(STEPS // 4, STEPS * 3 // 4)
    for action in everyday.FIRST_ACTIONS:
        admin.step(action)
    admin.work(first, actions)
    admin.step(disaster.with_backup)
    admin.work(STEPS - first, actions)
    admin.step(disaster.without_backup)
    print(sorted(admin.outcomes.items()))
    assert sum(admin.outcomes[action.__name__] for action in undo.ACTIONS) > 3


def test_on_folders(cluster, seed):
    work(WaysBack(cluster, "other", seed))


def test_on_local_disks(cluster, seed):
    work(WaysBack(cluster, "own", seed))


@with_lun
def test_on_a_lun(cluster, seed):
    work(WaysBack(cluster, "san", seed))


def test_on_ceph(cluster, ceph, seed):
    work(WaysBack(cluster, "ceph", seed, ceph))
