# SPDX-License-Identifier: GPL-2.0-or-later
"""The dry runs that print a plan, and the effects of commands on disks: each is compared with the real command."""

import json
import os

import pytest

from backups import Backups
from foreign_vms import convert
from labkit import PATIENCE, wait_until

pytestmark = pytest.mark.hosts(1)
SMALL = "--memory 32M --disk 8M"
NOT_FOUND, REFUSED, NO_ROOM = 3, 4, 9


def do(cluster, line, status=0):
    done = cluster.run(*line.split(), check=False)
    assert done.returncode == status, done.stdout + done.stderr
    return done


def effects(cluster, line, status=0):
    """The sentences of a dry run's effects, by kind and VM."""
    answer = json.loads(do(cluster, f"{line} --dry-run --json", status).stdout)
    assert not answer["not_computed"], answer
    return {(effect["kind"], vm): effect["text"] for effect in answer["effects"] for vm in effect["vms"]}


def foretold(cluster, line, *kinds):
    """The dry run has just these effects, and the real command has none beyond them."""
    told = effects(cluster, line)
    assert {f"{kind} {vm}" for kind, vm in told} == set(kinds), told
    answer = cluster.json(*line.split(), "--wait")
    assert not answer.get("effects") and not answer.get("not_computed"), answer
    return told


def test_tasks_do_what_their_dry_runs_tell(lab, cluster):
    for name in "old", "new":
        lab.exec("host1", "mkdir", f"/srv/vms/{name}")
        do(cluster, f"storage add {name} /srv/vms/{name}")
    assert "is then left" in effects(cluster, f"vm create a {SMALL} --folder /srv/vms")["room-needed", "a"]
    do(cluster, "set vm_storage old")
    cluster.wait_settled()
    assert do(cluster, f"vm create a {SMALL} --dry-run").stdout.strip().endswith("</domain>")
    assert ("vm-starts", "a") in effects(cluster, f"vm create a {SMALL} --host host1")
    told = foretold(cluster, f"vm create a {SMALL}", "vm-starts a", "room-needed a")
    assert "needs 8 MiB on old" in told["room-needed", "a"] and "is then left" in told["room-needed", "a"]
    do(cluster, f"vm create a {SMALL} --dry-run", REFUSED)
    do(cluster, "vm set a stop_timeout_s=1")
    foretold(cluster, "vm clone a b --live --start", "vm-starts b", "room-needed b")
    foretold(cluster, "vm set b memory=16M")
    told = foretold(cluster, "disk move b all new", "room-needed b")
    assert "as much as the disks take now" in told["room-needed", "b"]
    assert ("room-needed", "b") in effects(cluster, "storage drain new --to old")
    foretold(cluster, "vm snapshot create a one")
    foretold(cluster, "vm snapshot revert a one --yes", "vm-restarts a", "data-set-aside a")
    foretold(cluster, "vm snapshot remove a one --yes", "data-deleted a")
    Backups(cluster).take("a")
    assert "not stopped" in do(cluster, "vm restore a --replace --dry-run").stderr
    replaced = "vm-restarts a", "data-set-aside a", "room-needed a"
    assert {f"{kind} {vm}" for kind, vm in effects(cluster, "backups restore a --replace --stop --start")} == set(replaced)
    foretold(cluster, "vm restore a --replace --stop --start --yes", *replaced)
    foretold(cluster, "vm remove b --stop --delete-disks --purge --yes", "vm-stops b", "vm-removed b", "data-deleted b")
    do(cluster, "project add p --network nosuch --dry-run", NOT_FOUND)


def test_an_instant_import_is_refused_if_its_disks_cannot_follow(lab, cluster):
    lab.exec("host1", "sh", "-ec", "mkdir /srv/vms/small; mount -t tmpfs -o size=12m,mode=755 small /srv/vms/small")
    do(cluster, "storage add small /srv/vms/small")
    (lab.shared / "noise").write_bytes(os.urandom(24 << 20))
    convert(lab.shared / "noise", lab.shared / "old/shop.raw", "raw")
    wait_until(lambda: cluster.json("storage", "list")["storages"][0]["size_bytes"], PATIENCE, "the storage's size")
    line = "vm import /srv/vms/old/shop.raw --os linux --bios --memory 32M --vcpus 1 --storage small --instant --original-off"
    for last in "--dry-run", "--wait":
        assert "no room for 25 MiB" in do(cluster, f"{line} {last}", NO_ROOM).stderr
    assert not cluster.vms()
    assert "needs 24 MiB on small" in effects(cluster, f"{line} --force")["room-needed", "shop"]
    do(cluster, f"{line} --no-move --dry-run")


def test_a_vm_from_the_trash_is_warned_only_of_what_it_lacks(lab, cluster):
    def warnings():
        do(cluster, "vm remove a --delete-disks --yes --wait")
        return do(cluster, "trash restore a --wait").stderr

    lab.exec("host1", "ip", "link", "add", "br7", "type", "bridge")
    do(cluster, "vm create a --memory 32M --disk 1M --net br7 --folder /srv/vms --stopped --wait")
    assert "warning" not in warnings()
    lab.exec("host1", "ip", "link", "delete", "br7")
    do(cluster, "backups target add far /srv/vms/far")
    do(cluster, "backups job add tagged --tag web --target far --schedule daily")
    said = warnings()
    assert "bridge br7" in said and "no backup job covers VM a" in said, said
    do(cluster, "backups job add nightly a --target far --schedule daily")
    assert "no backup job" not in warnings()
