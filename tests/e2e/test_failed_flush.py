# SPDX-License-Identifier: GPL-2.0-or-later
"""Copies to a storage that is too small, and to a thin LUN whose pool is full: writes succeed, and only their flush fails."""

import re
import subprocess
import time

import pytest

from backups import Backups, write
from labkit import PATIENCE, wait_until
from local_disks import OWN, Writer, add_storage
from moved_disks import sources
from test_disk_move import slow_move
from test_kept import run, sh
from test_vm_instant import task_of

pytestmark = pytest.mark.hosts(2)
DATA = "-P 7 0 32M"
# The file system shows 230 MiB as free, and the pool below it has 16.
THIN_LUN = """mount -t tmpfs -o size=24M none "$0"; truncate -s 256M "$0/lun"
    mkfs.ext4 -q -b 4096 -N 256 -J size=4 -E packed_meta_blocks=1,nodiscard,lazy_itable_init=0,lazy_journal_init=0 "$0/lun"
    fallocate -l 8M "$0/lun"; losetup -f --show "$0/lun"
"""
SMALL = "/srv/small"
# Sparse. Its reserve is 1 GiB, of which 256 MiB stay in any case.
LARGE_LUN = '''truncate -s 17G "$0/large"; mkfs.ext4 -q -m 0 -N 2048 -O ^has_journal "$0/large"; losetup -f --show "$0/large"'''
# Each command that writes a disk.
WRITERS = [
    "disk move db vda {storage} --force --wait",
    "disk move live vda {storage} --force --wait",
    "vm clone db new --folder {folder} --force --wait",
    "vm clone live new --live --folder {folder} --force --wait",
    *("vm create new --folder {folder} --force --memory 32M --stopped --wait --image /srv/vms/data." + end
      for end in ("qcow2", "raw", "raw.gz")),
    "vm export db {folder}/db.tar --wait",
    "vm import /srv/vms/db.tar new --folder {folder} --force --wait",
    "vm restore db --as new --folder {folder} --force --wait",
    "vm restore db --replace --yes --folder {folder} --force --wait",
    "image add /srv/vms/data.qcow2 --storage {storage}",
]
# The next writers go on after the command has ended, so a failed flush has a test of its own.
LATE_WRITERS = ["vm restore db --as new --instant --folder {folder} --force --wait"]
LOST = "has not kept the data|No space left|Input/output error|QEMU has given up"
FITS_ONCE = "-P 7 0 11M"
# hypervisord looks too soon after its own job for a test to get in between. So this vm-files holds it, and runs the job.
MERGES_AND_CRASHES = """#!/bin/sh
if [ "$1" = snapshots ] && /run/lab/build/cli/hvcluster vm show db --json | grep -q snapshot-commit && mkdir /srv/vms/tried; then
    kill -STOP $PPID
    virsh blockcommit db vda --top {overlay} --wait && touch /srv/vms/crashed && kill -9 "$(cat /run/libvirt/qemu/db.pid)"
    while [ -e /srv/vms/crashed ] && virsh domid db; do sleep 0.1; done
    kill -CONT $PPID
fi </dev/null >>/srv/vms/crash.log 2>&1
exec /run/vm-files "$@"
"""


def wait_storages(cluster):
    wait_until(lambda: all(host["state"] in ("shown", "local")
                           for one in cluster.json("storage", "list")["storages"] for host in one["hosts"]),
               PATIENCE, "the hosts have the storage")


def mount_lun(lab, script, tmp_path, folder, hosts):
    """The loop device ends with its mount, and so with the lab."""
    device = subprocess.check_output(["unshare", "-m", "sh", "-ec", script, tmp_path], text=True).split()[-1]
    try:
        numbers = subprocess.check_output(["stat", "-c", "0x%t 0x%T", device], text=True).strip()
        for host in hosts:      # which share one kernel
            sh(lab, host, f"mkdir -p {folder}; mknod {device}.lun b {numbers}; mount -n {device}.lun {folder}")
    finally:
        subprocess.run(["losetup", "-d", device], check=True)


def leave_free(lab, host, folder, mib):
    free = int(sh(lab, host, f"rm -f {folder}/filler; df -B1 --output=avail {folder}").split()[1])
    sh(lab, host, f"fallocate -l {free - (mib << 20)} {folder}/filler")


@pytest.fixture(autouse=True)
def thin_storage(lab, cluster, tmp_path):
    mount_lun(lab, THIN_LUN, tmp_path, "/mnt", lab.hosts)
    cluster.run("storage", "add", "thin", "/mnt")
    wait_storages(cluster)
    sh(lab, "host1", f"qemu-img create -f qcow2 /srv/vms/data.qcow2 64M; qemu-io -c 'write {DATA}' /srv/vms/data.qcow2")


def fails(cluster, line, words="has not kept the data"):
    done = cluster.run(*line.split(), "--wait", check=False)
    assert done.returncode and words in done.stderr, done


def check_data(cluster, data=DATA):
    sh(cluster.lab, "host1", f"qemu-io -r -t none -c 'read {data}' {sources(cluster, 'db')['vda']}")


def prepare_writers(lab, cluster):
    for name in "db", "live":
        run(cluster, f"vm create {name} --folder /srv/vms --memory 32M --image /srv/vms/data.qcow2 --stopped")
    run(cluster, "vm start live host1")
    run(cluster, "vm export db /srv/vms/db.tar")
    sh(lab, "host1", "cd /srv/vms; qemu-img convert data.qcow2 data.raw; gzip -1k data.raw")
    Backups(cluster).take("db")


def add_small_storage(lab, cluster, size):
    sh(lab, "host1", f"mkdir {SMALL}; mount -t tmpfs -o size={size},mode=755 none {SMALL}")
    cluster.run("storage", "add", "small", SMALL)
    wait_storages(cluster)


@pytest.mark.hosts(1)
def test_each_writer_fails_on_a_small_storage_and_at_a_flush_and_loses_nothing(lab, cluster):
    prepare_writers(lab, cluster)
    add_small_storage(lab, cluster, "33m")      # the data would fit, but only with the reserve
    before = {name: sources(cluster, name) for name in ("db", "live")}
    wrong = []
    for storage, folder, words, lines in (("small", SMALL, "there is no room", WRITERS + LATE_WRITERS), ("thin", "/mnt", LOST, WRITERS)):
        for line in lines:
            done = cluster.run(*line.format(storage=storage, folder=folder).split(), check=False)
            print(storage, line, done.returncode, done.stderr)
            cluster.wait_settled()
            if storage == "small" and done.returncode != (9 if line.startswith("disk move") else 1):
                wrong.append((line, done.returncode))
            if not done.returncode or not re.search(words, done.stderr) or sh(lab, "host1", f"find {folder} -type f -size +8k"):
                wrong.append((storage, line))
            sh(lab, "host1", "sync -f /mnt || true; fstrim /mnt")
    assert not wrong and {name: sources(cluster, name) for name in cluster.vms()} == before
    check_data(cluster)


@pytest.mark.hosts(1)
def test_the_reserve_ends_a_copy_that_has_begun_and_spares_a_copy_of_zeros(lab, cluster):
    add_small_storage(lab, cluster, "64m")
    run(cluster, "vm create db --folder /srv/vms --memory 32M --image /srv/vms/data.qcow2 --stopped")
    for then in "vm start db", "vm stop db --force":
        op = slow_move(cluster, "db", "vda", "small", "--force")
        time.sleep(2)       # for the writes of the first burst
        leave_free(lab, "host1", SMALL, 1)
        fails(cluster, f"op show {op}", "left to running VMs")
        sh(lab, "host1", f"rm {SMALL}/filler")
        run(cluster, then)
    check_data(cluster)

    sh(lab, "host1", "head -c 80M /dev/zero >/srv/vms/zeros.raw")
    run(cluster, "vm create zeros --storage small --force --memory 32M --image /srv/vms/zeros.raw")
    (lab.shared / "password").write_text("correct horse")
    cluster.run("backups", "target", "add", "near", f"{SMALL}/backups", "--password-file", "/srv/vms/password")
    run(cluster, "vm backup zeros")
    leave_free(lab, "host1", SMALL, 1)
    for line in "vm save zeros", "vm snapshot-create zeros one --with-memory", "vm backup db":
        fails(cluster, line, "left to running VMs")
    run(cluster, "vm restore zeros --as again --folder /srv/vms")


def test_recovery_may_use_most_of_the_reserve(lab, cluster, tmp_path):
    large = "/srv/large"
    mount_lun(lab, LARGE_LUN, tmp_path, large, lab.hosts)
    cluster.run("storage", "add", "large", large)
    wait_storages(cluster)
    db = Writer(cluster, "db", f"{large}/db.qcow2")
    db.write()
    (lab.shared / "password").write_text("correct horse")
    cluster.run("backups", "target", "add", "near", f"{large}/backups", "--password-file", "/srv/vms/password")
    leave_free(lab, "host1", large, 600)
    run(cluster, "vm backup db")
    for line in "vm save db", f"vm restore db --as new --folder {large}":
        fails(cluster, line, "left to running VMs")
    run(cluster, "vm migrate db host2 --save")
    run(cluster, f"vm restore db --as new --instant --folder {large}")
    wait_until(lambda: not task_of(cluster, "new"), 2 * PATIENCE, "the fill's end")
    leave_free(lab, "host1", large, 200)
    for line in "vm migrate db host1 --save", f"vm restore db --as more --instant --folder {large}":
        fails(cluster, line, "left to running VMs")


@pytest.mark.hosts(1)
def test_memory_and_backups_that_are_not_flushed_do_not_count(lab, cluster):
    db = Writer(cluster, "db", "/mnt/db.qcow2")
    (lab.shared / "password").write_text("correct horse")
    cluster.run("backups", "target", "add", "near", "/mnt/backups", "--password-file", "/srv/vms/password")
    sh(lab, "host1", "dd if=/dev/zero of=/mnt/ballast bs=1M count=24 conv=fsync || true")
    for line in "vm save db", "vm snapshot-create db one --with-memory", "vm backup db":
        done = cluster.run(*line.split(), "--wait", check=False)
        assert done.returncode and re.search(LOST, done.stderr) and db.host(), done


def on_local_disk(cluster, cache="none"):
    add_storage(cluster)
    db = Writer(cluster, "db", edit=lambda xml: xml.replace("cache='none'", f"cache='{cache}'"))
    write(cluster.lab, "db", 7, 0, length="8M")
    db.data[:] = b"\7" * len(db.data)
    return db


def test_the_reserve_of_the_target_ends_a_move_of_local_disks(lab, cluster, tmp_path):
    db = on_local_disk(cluster)
    mount_lun(lab, LARGE_LUN, tmp_path, OWN, ["host2"])
    sh(lab, "host2", f"rmdir {OWN}/lost+found")
    cluster.run("set", "migration_bandwidth", "1M")
    op = cluster.json("vm", "migrate", "db", "host2")["op"]
    wait_until(lambda: sh(lab, "host2", f"ls {OWN}"), PATIENCE, "the copy")
    leave_free(lab, "host2", OWN, 600)
    fails(cluster, f"op show {op}", "left to running VMs")
    run(cluster, "vm stop db --force")
    fails(cluster, "vm migrate db host2", "left to running VMs")
    sh(lab, "host2", f"rm {OWN}/filler")
    run(cluster, "vm start db")
    assert db.check() == "host1" and not sh(lab, "host2", f"ls {OWN}")
    run(cluster, "vm migrate db host2")


def test_local_disks_stay_if_the_target_fails_at_the_flush(lab, cluster, tmp_path):
    db = on_local_disk(cluster, "writeback")
    mount_lun(lab, THIN_LUN, tmp_path, OWN, ["host2"])
    sh(lab, "host2", f"rmdir {OWN}/lost+found; dd if=/dev/zero of={OWN}/.ballast bs=1M count=12 conv=fsync")
    for then in "vm stop db --force", "vm start db":
        done = cluster.run("vm", "migrate", "db", "host2", "--wait", check=False)
        assert done.returncode and re.search(LOST, done.stderr), done
        cluster.wait_settled()
        sh(lab, "host2", f"sync -f {OWN} || true; fstrim {OWN}")
        run(cluster, then)
    assert db.check() == "host1"
    cluster.run("replica", "add", "db", "host2")
    wait_until(lambda: re.search(LOST, str(cluster.json("replica", "list"))), PATIENCE, "the round fails", step=1)
    assert cluster.vms()["db"]["protection"] != "protected"


def test_a_move_from_ceph_fails_and_keeps_the_image(cluster, ceph):
    ceph.add_storage()
    run(cluster, "vm create db --storage ceph --memory 32M --image /srv/vms/data.qcow2 --stopped")
    fails(cluster, "disk move db vda thin")
    run(cluster, "disk move db vda /srv/vms")
    check_data(cluster)


def create_with_host_cache(cluster, place):
    run(cluster, f"vm create db {place} --memory 32M --disk 64M --stopped")
    xml = cluster.run("vm", "show", "db", "--xml").stdout
    (cluster.lab.shared / "edit.xml").write_text(xml.replace('cache="none"', 'cache="writeback"'))
    run(cluster, "vm edit db /srv/vms/edit.xml")


def write_data(cluster):
    file = sources(cluster, "db")["vda"]
    sh(cluster.lab, "host1", f"qemu-io -c 'write {FITS_ONCE}' {file}")
    return file


def write_between_snapshots(cluster):
    create_with_host_cache(cluster, "--storage thin")
    run(cluster, "vm snapshot-create db one")
    overlay = write_data(cluster)
    run(cluster, "vm snapshot-create db two")
    return overlay


def test_a_live_fill_waits_for_room_and_a_new_start(lab, cluster):
    create_with_host_cache(cluster, "--folder /srv/vms")
    write_data(cluster)
    Backups(cluster).take("db")
    run(cluster, "vm remove db --delete-disks --yes")
    sh(lab, "host1", "dd if=/dev/zero of=/mnt/ballast bs=1M count=11 conv=fsync")
    cluster.run("vm", "restore", "db", "--folder", "/mnt", "--instant")
    wait_until(lambda: not task_of(cluster, "db") or "has not kept the data" in str(cluster.status()["warnings"]),
               2 * PATIENCE, "the flush")
    assert task_of(cluster, "db"), "the disk counts as whole"
    run(cluster, "vm stop db --force")
    sh(lab, "host1", "rm /mnt/ballast; sync -f /mnt || true; fstrim /mnt")
    run(cluster, "vm start db")
    wait_until(lambda: not task_of(cluster, "db"), 2 * PATIENCE, "the fill's end")
    run(cluster, "vm stop db --force")
    check_data(cluster, FITS_ONCE)


def test_a_vm_that_dies_right_after_the_merge_keeps_the_overlay(lab, cluster):
    (lab.shared / "crash").write_text(MERGES_AND_CRASHES.format(overlay=write_between_snapshots(cluster)))
    run(cluster, "vm start db host1")
    program = "/run/lab/build/libexec/vm-files"
    sh(lab, "host1", f"install {program} /srv/vms/crash /run; mount -n --bind /run/crash {program}")
    done = cluster.run("vm", "snapshot-delete", "db", "one", "--wait", check=False)
    assert (lab.shared / "crashed").exists(), (lab.shared / "crash.log").read_text()
    cluster.wait_running(["db"])
    run(cluster, "vm stop db --force")
    check_data(cluster, FITS_ONCE)
    assert "has not kept the data" in done.stderr, done


@pytest.mark.parametrize("state", ["stopped", "running"])
def test_a_merge_fails_and_keeps_the_overlay(cluster, state):
    write_between_snapshots(cluster)
    if state == "running":
        run(cluster, "vm start db")
    fails(cluster, "vm snapshot-delete db one", "has not kept the data" if state == "running" else "qemu-img")
    fails(cluster, "vm snapshot-merge db", "")
    run(cluster, "vm stop db --force")
    check_data(cluster, FITS_ONCE)


def test_a_base_that_an_aborted_merge_left_writable_is_no_failure(lab, cluster):
    run(cluster, "vm create db --folder /srv/vms --memory 32M --image /srv/vms/data.qcow2 --stopped")
    run(cluster, "vm snapshot-create db one")
    run(cluster, "vm start db host1")
    sh(lab, "host1", "virsh blockcommit db vda --active --wait; virsh blockjob db vda --abort")
    run(cluster, "vm snapshot-create db two")
    run(cluster, "vm snapshot-delete db one")
    run(cluster, "vm snapshot-delete db two")
    run(cluster, "vm stop db --force")
    check_data(cluster)
