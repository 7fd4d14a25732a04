# SPDX-License-Identifier: GPL-2.0-or-later
"""The random administrator with a trash (administrator/mistakes.py). The seeds share a lab, and each leaves it empty."""

import pytest

from administrator import mistakes
from ceph_lab import Ceph
from conftest import SANITIZERS, bindir, lab_name, running, sanitized
from labkit import Cluster, Lab
from test_administrator import seeds


@pytest.fixture(name="admin", scope="module")
def administrator_with_trash():
    with running(Lab(lab_name(), bindir=bindir(), env=SANITIZERS if sanitized() else ""), 2) as lab:
        cluster = Cluster(lab)
        cluster.protect()
        yield mistakes.WithTrash(cluster, Ceph(cluster))


@pytest.mark.parametrize("seed", seeds(1, 2, 3, 4, 5, 6))
def test_what_was_discarded_comes_back(admin, seed):
    admin.make_mistakes(seed)
    admin.step(mistakes.bring_all_back)
    print(sorted(admin.returned.items()))
    admin.step(mistakes.purge_all)
    assert admin.returned.total() > 2 and not admin.trash_files()
