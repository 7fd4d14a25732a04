# SPDX-License-Identifier: GPL-2.0-or-later
"""A name that several VMs have had is ambiguous, and the answer lists them."""

import re

import pytest

from backups import Backups

pytestmark = pytest.mark.hosts(1)


def create(cluster, name, size):
    cluster.run("vm", "create", name, "--memory", "32M", "--disk", size, "--folder", "/srv/vms", "--stopped", "--wait")
    return cluster.vms()[name]["uuid"]


def lists(cluster, uuids, line):
    done = cluster.run(*line.split(), check=False)
    return done.returncode and all(re.search(rf"{uuid} .*\d{{4}}-\d\d-\d\d", done.stderr) for uuid in uuids)


def test_a_name_of_several_vms_chooses_none(lab, cluster):
    backups = Backups(cluster)
    uuids = create(cluster, "web", "1M"), create(cluster, "next", "2M")
    backups.take("web")
    point = backups.take("next")["id"]
    cluster.run("vm", "rename", "web", "old", "--wait")
    cluster.run("vm", "rename", "next", "web", "--wait")
    assert point in cluster.run("vm", "restore", "web", "--as", "test", "--folder", "/srv/vms", "--dry-run").stderr

    cluster.run("vm", "remove", "web", "--delete-disks", "--yes", "--wait")
    for line in ("vm restore web", "vm restore web --as web", "vm restore web --dry-run", "backups restore web", "backups verify web",
                 "backups files web", "backups test web"):
        assert lists(cluster, uuids, line), line
    cluster.run("backups", "pin", "web", point, "audit", "--wait")
    cluster.run("vm", "restore", "web", point, "--as", "by-point", "--folder", "/srv/vms", "--wait")
    cluster.run("vm", "restore", uuids[1], "--as", "by-uuid", "--folder", "/srv/vms", "--wait")
    assert all(" 2 MiB" in cluster.run("disk", "list", name).stdout for name in ("by-point", "by-uuid"))

    cluster.run("vm", "rename", "old", "web", "--wait")
    cluster.run("vm", "remove", "web", "--delete-disks", "--yes", "--wait")
    for line in "trash restore web", "trash empty web --yes", "backups prune web":
        assert lists(cluster, uuids, line), line
    cluster.run("trash", "empty", uuids[0], "--yes")
    cluster.run("trash", "restore", "web", "--wait")
    assert cluster.vms()["web"]["uuid"] == uuids[1]


def test_a_vm_made_again_does_not_hide_the_lost_one(lab, cluster):
    backups = Backups(cluster)
    lost = create(cluster, "web", "2M")
    backups.take("web")
    cluster.run("vm", "remove", "web", "--delete-disks", "--purge", "--yes", "--wait")
    new = create(cluster, "web", "1M")
    answer = cluster.json("vm", "restore", "web", "--as", "former", "--folder", "/srv/vms", "--wait")
    [notice] = [it["text"] for it in answer["notices"] if it["code"] == "namesake"]
    assert lost in notice and new in notice and " 2 MiB" in cluster.run("disk", "list", "former").stdout

    backups.take("web")
    cluster.run("vm", "remove", "web", "--delete-disks", "--purge", "--yes", "--wait")
    answer = cluster.json("backups", "restore", "--all", "--folder", "/srv/vms", "--dry-run")
    [notice] = [it["text"] for it in answer["notices"] if it["code"] == "namesake"]
    assert f"{new} is taken" in notice
