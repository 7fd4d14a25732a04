# SPDX-License-Identifier: GPL-2.0-or-later
"""The room of a shared LUN: who may take its reserve, and what comes back. LVM and qemu-img are the witnesses."""

import contextlib
import random
import time

import pytest

from backups import write
from labkit import PATIENCE, wait_until
from local_disks import refused
from lun_lab import PLACE, active, add_storage, group, leave_free, mounted_on, reserve, spare_of_layers, stop_in_lvm, volumes
from moved_disks import sources
from test_administrator import STEPS, seeds

MIB, GIB = 1 << 20, 1 << 30
IDLE_S = 10     # after so long without a writer a volume shrinks
pytestmark = [pytest.mark.luns(1, mib=200 << 10), pytest.mark.hosts(2)]


def create(cluster, name, size="40G", host=None):
    cluster.run("vm", "create", name, "--storage", "san", "--disk", size, "--memory", "32M", "--stopped", "--wait")
    if host:
        cluster.run("vm", "start", name, host, "--wait")
    return sources(cluster, name)["vda"]


def room_of(lab, file):
    return volumes(lab)[f"v{mounted_on(lab, 'host1', file).stat().st_ino}"]


def wait_shrunk(lab, file):
    wait_until(lambda: room_of(lab, file) < 32 * MIB, PATIENCE, f"{file} shrinks", step=1)


def holds(lab, file, cells):
    lab.exec("host2", "qemu-io", "-rU", *(f"-cread -P {cells.get(cell, 0)} {cell}G 256k" for cell in range(8)), file)


class Walk:
    """Random commands on a storage that has room ahead for few guests. Any of them may be refused."""

    def __init__(self, cluster, seed):
        self.cluster, self.lab, self.random = cluster, cluster.lab, random.Random(seed)
        self.disks, self.snapshots, self.trash, self.done = {}, {}, set(), []

    def attempt(self, *words):
        done = self.cluster.run(*words, check=False)
        print(*words, done.returncode, done.stderr.strip(), flush=True)
        self.done += [] if done.returncode else [words]
        return not done.returncode

    def command(self, new):
        """True: it is urgent."""
        pick = self.random.choice
        vm = pick(sorted(self.disks)) if self.disks else None
        verb = pick(["create", "start", "start", "start", "stop", "snapshot", "snapshot", "snapshot", "delete", "revert", "clone",
                     "migrate", "remove", "restore", "resize", "choose"]) if len(self.disks) > 1 else "create"
        snapshot = pick([name for name, (owner, _) in self.snapshots.items() if owner == vm] or ["none"])
        if verb == "create" and self.attempt("vm", "create", new, "--storage", "san", "--disk", "8G", "--memory", "32M", "--wait"):
            self.disks[new] = {}
        elif verb in ("start", "stop", "migrate"):
            self.attempt("vm", verb, vm, *["--force"] * (verb == "stop"), "--wait")
        elif verb == "snapshot" and self.attempt("vm", "snapshot", "create", vm, new, "--wait"):
            self.snapshots[new] = vm, dict(self.disks[vm])
        elif verb == "delete" and self.attempt("vm", "snapshot", "delete", vm, snapshot, "--yes", "--wait"):
            del self.snapshots[snapshot]
        elif verb == "revert" and self.attempt("vm", "snapshot", "revert", vm, snapshot, "--yes", "--wait"):
            self.disks[vm] = dict(self.snapshots[snapshot][1])
        elif verb == "clone" and self.attempt("vm", "clone", vm, new, "--wait"):
            self.disks[new] = dict(self.disks[vm])
        elif verb == "remove" and self.attempt("vm", "stop", vm, "--force", "--wait"):
            if self.attempt("vm", "remove", vm, "--delete-disks", "--delete-snapshots", "--yes", "--wait"):
                self.trash.add((vm, tuple(self.disks.pop(vm).items())))
        elif verb == "restore" and self.trash:
            vm, cells = pick(sorted(self.trash))
            if self.attempt("trash", "restore", vm, "--wait"):
                self.trash.remove((vm, cells))
                self.disks[vm] = dict(cells)
        elif verb == "resize":
            self.attempt("disk", "resize", vm, "vda", "+1G")
        elif verb == "choose":
            self.attempt("storage", "set", "san", pick(["--thin", "--full-size"]))
        return verb == "delete"

    def guests_write(self):
        for vm in self.lab.guests():
            cell, byte = self.random.randrange(8), self.random.randrange(1, 256)
            write(self.lab, vm, byte, cell << 20, length="256k")
            self.disks[vm][cell] = byte

    def step(self, number):
        least = min(group(self.lab)[1], reserve(self.lab))
        urgent = self.command(f"n{number}")
        self.cluster.wait_settled()
        time.sleep(1.5)     # hypervisord looks at a guest a second after its job
        wait_until(lambda: urgent or group(self.lab)[1] >= least, 10, "the reserve is whole")
        for vm, cells in self.disks.items():
            holds(self.lab, sources(self.cluster, vm)["vda"], cells)
        if self.random.random() < 0.4:
            self.guests_write()
            time.sleep(1)


@pytest.mark.parametrize("seed", seeds(1, 2, 3, 4, 5, 6))
def test_no_command_takes_the_reserve_and_all_room_comes_back(lab, cluster, seed):
    cluster.run("set", "trash_days", 3)
    add_storage(cluster)
    leave_free(lab, (5, 16, 40)[seed % 3] * GIB)
    walk = Walk(cluster, seed)
    for number in range(STEPS):
        walk.step(number)
    assert len(walk.done) > STEPS / 3
    cluster.run("storage", "set", "san", "--thin")
    for vm in walk.disks:
        cluster.run("vm", "stop", vm, "--force", "--wait")
    if walk.attempt("vm", "create", "last", "--storage", "san", "--disk", "8G", "--memory", "32M", "--wait"):
        cluster.run("vm", "stop", "last", "--force", "--wait")
        cluster.run("vm", "remove", "last", "--delete-disks", "--yes", "--wait")      # it shrinks in the trash
        walk.trash.add(("last", ()))
    wait_until(lambda: max(spare_of_layers(lab)) < 32 * MIB, 2 * PATIENCE, "each layer has shrunk", step=3)
    listed = [entry["vm"] for entry in cluster.json("trash", "list")["entries"] if entry["kind"] == "vm"]
    for vm, cells in sorted(walk.trash):
        if vm in listed:    # or it has given way
            cluster.run("trash", "restore", vm, "--wait")
            holds(lab, sources(cluster, vm)["vda"], dict(cells))
    for vm, cells in walk.disks.items():
        holds(lab, sources(cluster, vm)["vda"], cells)
    for name, (vm, cells) in walk.snapshots.items():
        if vm in walk.disks:
            cluster.run("vm", "snapshot", "revert", vm, name, "--yes", "--wait")
            holds(lab, sources(cluster, vm)["vda"], cells)


def test_a_frozen_layer_shrinks_under_its_guest_and_grows_for_a_merge(lab, cluster):
    add_storage(cluster)
    base = create(cluster, "db", host="host2")
    write(lab, "db", 1, 0, length="256k")
    cluster.run("vm", "snapshot", "create", "db", "one", "--wait")
    assert "WRITTEN" in cluster.run("storage", "show", "san").stdout
    time.sleep(1)
    before = mounted_on(lab, "host1", base).stat()
    wait_shrunk(lab, base)
    after = mounted_on(lab, "host1", base).stat()
    assert (after.st_size, after.st_mtime_ns) == (before.st_size, before.st_mtime_ns), "it would count as changed"
    write(lab, "db", 2, 1 << 20, length="40M")
    cluster.run("vm", "migrate", "db", "host1", "--wait")
    cluster.run("vm", "snapshot", "delete", "db", "one", "--yes", "--wait")
    holds(lab, base, {0: 1, 1: 2})
    cluster.run("vm", "stop", "db", "--force", "--wait")
    wait_until(lambda: room_of(lab, base) < 64 * MIB, PATIENCE, "the merged base shrinks", step=1)
    cluster.run("vm", "start", "db", "host2", "--wait")
    write(lab, "db", 3, 2 << 20, length="40M")
    holds(lab, base, {0: 1, 1: 2, 2: 3})


def test_a_raw_base_stays_raw_after_a_merge_in_the_middle(lab, cluster):
    add_storage(cluster)
    lab.exec("host1", "truncate", "-s", "8M", f"{PLACE}/data.raw")
    create(cluster, "db", "8M")
    cluster.run("disk", "attach", "db", f"{PLACE}/data.raw", "format=raw")
    cluster.run("vm", "start", "db", "--wait")
    for byte, name in enumerate(("one", "two"), 1):
        cluster.run("vm", "snapshot", "create", "db", name, "--wait")
        write(lab, "db", byte, byte << 10, disk=1)
    cluster.run("vm", "snapshot", "delete", "db", "one", "--yes", "--wait")
    for words in ("stop", "--force"), ("start",):
        cluster.run("vm", words[0], "db", *words[1:], "--wait")
        lab.exec("host2", "qemu-io", "-rU", "-c", "read -P 1 1M 4k", "-c", "read -P 2 2M 4k", sources(cluster, "db")["vdb"])


def test_a_damaged_image_and_a_raw_disk_that_looks_like_one_keep_their_room(lab, cluster):
    add_storage(cluster)
    raw = f"{PLACE}/data.raw"
    lab.exec("host1", "sh", "-ec", f"qemu-img create -f qcow2 /tmp/a 1G; truncate -s 64M /tmp/a; cp --sparse=never /tmp/a {raw}")
    damaged, sound = create(cluster, "damaged", host="host1"), create(cluster, "sound")
    cluster.run("disk", "attach", "sound", raw, "format=raw", "--skip-host-check")
    cluster.run("vm", "start", "sound", "--wait")
    write(lab, "damaged", 1, 0, length="4M")
    cluster.run("vm", "stop", "damaged", "--force", "--wait")
    lab.exec("host1", "dd", "if=/dev/zero", f"of={damaged}", "bs=1", "seek=131088", "count=200", "conv=notrunc")    # refcounts
    cluster.run("vm", "stop", "sound", "--force", "--wait")
    wait_shrunk(lab, sound)
    time.sleep(3)
    assert room_of(lab, damaged) > GIB and room_of(lab, raw) >= 64 * MIB


def test_a_host_that_dies_within_a_shrink_leaves_only_waste(lab, cluster):
    add_storage(cluster)
    disk = create(cluster, "db", host="host2")
    write(lab, "db", 1, 0, length="256k")
    with stop_in_lvm(lab, "host2", "before lvreduce", "hvcluster vm snapshot create db one --wait"):
        cluster.run("vm", "migrate", "db", "host1", "--wait")
        lab.off("host2")
    lab.on("host2")
    cluster.wait_node("host2", "online")
    other = create(cluster, "other", host="host1")
    write(lab, "other", 2, 0, length="40M")
    wait_shrunk(lab, disk)
    cluster.run("vm", "snapshot", "delete", "db", "one", "--yes", "--wait")
    holds(lab, disk, {0: 1})
    holds(lab, other, {0: 2})


def test_the_disk_of_a_dead_host_keeps_its_room_for_the_failover(lab, cluster):
    add_storage(cluster)
    disk = create(cluster, "db", host="host2")
    cluster.run("host", "drain", "host1", "--wait")
    lab.off("host2")
    cluster.wait_node("host2", "offline")
    time.sleep(IDLE_S + 5)
    assert room_of(lab, disk) > GIB


def test_full_size_tells_its_cost_gets_the_room_of_the_trash_and_is_undone(lab, cluster):
    cluster.run("set", "trash_days", 3)
    add_storage(cluster)
    old = create(cluster, "old", "120G", "host1")
    create(cluster, "large", "120G")
    refused(cluster, "do not fit at full size", "storage", "set", "san", "--full-size")
    cluster.run("vm", "remove", "large", "--delete-disks", "--purge", "--yes", "--wait")
    wait_until(lambda: "GiB more" in cluster.run("storage", "set", "san", "--full-size", check=False).stderr, PATIENCE, "the cost", step=2)
    wait_until(lambda: room_of(lab, old) > 120 * GIB, 2 * PATIENCE, "the running disk has its full size", step=2)
    cluster.run("vm", "stop", "old", "--force", "--wait")
    cluster.run("vm", "remove", "old", "--delete-disks", "--yes", "--wait")
    new = create(cluster, "new", "120G")
    assert room_of(lab, new) > 120 * GIB and group(lab)[1] >= reserve(lab)
    cluster.run("storage", "set", "san", "--thin")
    wait_shrunk(lab, new)


def test_the_trash_counts_what_its_disks_take_now(lab, cluster):
    def listed():
        return int(cluster.json("trash", "list")["entries"][0]["bytes"])
    cluster.run("set", "trash_days", 3)
    add_storage(cluster)
    for name in "db", "web", "mail":
        create(cluster, name, host="host1")
        write(lab, name, 1, 0, length="256k")
        cluster.run("vm", "stop", name, "--force", "--wait")
        cluster.run("vm", "remove", name, "--delete-disks", "--yes", "--wait")
    wait_until(lambda: sum(volumes(lab).values()) < 32 * MIB, PATIENCE, "the disks shrink", step=1)
    assert 0 < listed() < 32 * MIB
    cluster.run("trash", "restore", "db", "--start", "--wait")
    holds(lab, sources(cluster, "db")["vda"], {0: 1})
    cluster.run("trash", "empty", "web", "--yes")
    leave_free(lab, reserve(lab) + 64 * MIB)
    wait_until(lambda: not cluster.json("trash", "list")["entries"], 2 * PATIENCE, "the last entry gives way", step=1)


def test_a_stopped_disk_grows_only_if_it_can_then_start(lab, cluster):
    add_storage(cluster)
    create(cluster, "db", "1G")
    lab.exec("host1", "truncate", "-s", "8M", f"{PLACE}/data.raw")
    cluster.run("disk", "attach", "db", f"{PLACE}/data.raw", "format=raw")
    refused(cluster, "is full", "disk", "resize", "db", "vdb", "300G")
    cluster.run("storage", "set", "san", "--full-size")
    refused(cluster, "is full", "disk", "resize", "db", "vda", "300G")
    cluster.run("disk", "resize", "db", "vda", "2G")
    cluster.run("disk", "resize", "db", "vdb", "1G")
    assert room_of(lab, f"{PLACE}/data.raw") >= GIB
    cluster.run("vm", "start", "db", "--wait")


@pytest.mark.luns(1, mib=4 << 10)
def test_a_running_disk_whose_storage_hides_holes_gets_room_for_all_of_them(lab, cluster):
    add_storage(cluster)
    create(cluster, "db", "1G", "host1")
    lab.exec("host1", "sh", "-ec", "truncate -s 1G /srv/vms/data.raw; qemu-io -f raw -c 'write -P 5 900M 1M' /srv/vms/data.raw")
    cluster.run("disk", "attach", "db", "/srv/vms/data.raw", "format=raw")
    cluster.run("disk", "move", "db", "vdb", "san", "--wait")
    lab.exec("host2", "qemu-io", "-rU", "-c", "read -P 5 900M 1M", sources(cluster, "db")["vdb"])


def test_a_disk_from_before_full_size_starts_also_if_it_no_longer_fits(lab, cluster):
    add_storage(cluster)
    disk = create(cluster, "old", "120G")
    cluster.run("storage", "set", "san", "--full-size")
    create(cluster, "new", "120G")
    cluster.run("vm", "start", "old", "--wait")
    write(lab, "old", 1, 0, length="256k")
    holds(lab, disk, {0: 1})


def test_a_guest_that_writes_gets_the_reserve(lab, cluster):
    add_storage(cluster)
    disk = create(cluster, "db")
    leave_free(lab, reserve(lab) + 8 * MIB)
    cluster.run("vm", "start", "db", "--wait")
    time.sleep(2)
    assert group(lab)[1] >= reserve(lab)
    write(lab, "db", 1, 0, length="3M")
    wait_until(lambda: room_of(lab, disk) > GIB, PATIENCE, "the volume grows")
    refused(cluster, "room", "vm", "snapshot", "create", "db", "one", "--wait")


def test_a_hung_server_is_named_and_replaced_and_a_drain_waits_for_that(lab, cluster):
    add_storage(cluster)
    create(cluster, "db", host="host2")
    cluster.run("vm", "stop", "db", "--force", "--wait")
    with lab.start("host2", "sh", "-c", f"exec 3<>{sources(cluster, 'db')['vda']}; touch /run/open; sleep 8"):
        wait_until(mounted_on(lab, "host2", "/run/open").exists, PATIENCE, "a program holds the volume")
        lab.signal("host2", "lun-server", "STOP")
        cluster.run("host", "drain", "host2")
        time.sleep(3)
        assert cluster.nodes()["host2"]["admin"] == "draining"
        wait_until(lambda: cluster.nodes()["host2"]["admin"] != "draining", PATIENCE, "a new server gives the hold back", step=1)
    wait_until(lambda: "lun-server-hung" in str(cluster.status()["conditions"]), PATIENCE, "the condition")
    assert not active(lab, "host2")
    cluster.run("vm", "start", "db", "--wait")


def test_a_server_that_waits_for_its_lun_stays(lab, cluster):
    add_storage(cluster)
    server = lab.exec("host2", "pgrep", "-x", "lun-server").stdout
    with contextlib.ExitStack() as stack:
        lab.exec("host2", "sh", "-ec", "mv /dev/lun1 /dev/away; mkfifo /dev/lun1")
        stack.callback(lab.exec, "host2", "mv", "/dev/away", "/dev/lun1")
        lab.signal("host2", "lun-server", "STOP")
        stack.callback(lab.signal, "host2", "lun-server", "CONT")
        time.sleep(35)
    assert lab.exec("host2", "pgrep", "-x", "lun-server").stdout == server


def test_a_raw_disk_gets_whole_sectors_of_4_kib(lab, cluster):
    for host in lab.hosts:
        lab.exec(host, "losetup", "--sector-size", "4096", "/dev/lun1")
    add_storage(cluster)
    raw = f"{PLACE}/data.raw"
    lab.exec("host1", "truncate", "-s", str(8 * MIB + 512), raw)
    create(cluster, "db")
    cluster.run("disk", "attach", "db", raw, "format=raw")
    cluster.run("vm", "start", "db", "--wait")
    write(lab, "db", 7, 8 << 10, disk=1)
    lab.exec("host2", "qemu-io", "-rU", "-f", "raw", "-c", "read -P 7 8M 4k", raw)


def test_a_copy_grows_in_few_steps_unless_its_spare_room_would_be_missed(lab, cluster):
    def copy(name):
        lab.exec("host1", "sh", "-ec", f": >/run/lvm-verbs; dd if=/dev/zero of={PLACE}/{name} bs=1M count=300")
        return lab.exec("host1", "cat", "/run/lvm-verbs").stdout.count("lvextend"), room_of(lab, f"{PLACE}/{name}")
    add_storage(cluster)
    lab.exec("host1", "sh", "-ec", "cat >/run/lab/bin/lvm; chmod +x /run/lab/bin/lvm",
             stdin='#!/bin/sh\necho "$1" >>/run/lvm-verbs\nexec /usr/sbin/lvm "$@"\n')
    assert 0 < copy("quick")[0] <= 4
    wait_until(lambda: room_of(lab, f"{PLACE}/quick") == 300 * MIB, PATIENCE, "the spare room comes back", step=1)
    leave_free(lab, reserve(lab) + GIB)
    assert copy("tight")[1] <= 350 * MIB
