"""Reading a running VM: its short jobs, the kinds of disks, and faults that must not reach the guest."""

import os
import random
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from backups import TARGET, Backups, add_tiny, bitmaps, contents, mib_read, write
from holds import FAULTY, Hold
from labkit import PATIENCE, wait_until
from snapshots import NAME, SLOW, Guest
from support import allow_slow_restarts, assert_alive, boots, restart_daemon

sys.path.append(str(Path(__file__).resolve().parents[1] / "integration"))
from vm_backup import Failure, Vm  # noqa: E402

VM = "web"
MIB = 1 << 20
SCRATCH = "/var/lib/libvirt/qemu"
pytestmark = [pytest.mark.hosts(2), pytest.mark.needs("tests/integration/vm_backup_faulty", "faulty")]


class SlicedVm(Vm):
    """vm-backup on the VM's host, without the cluster, in jobs of a millisecond."""

    def __init__(self, lab, cluster):
        super().__init__(Path(FAULTY), Path("/run/hvcluster"), TARGET)
        self.lab, self.uuid, self.definition = lab, cluster.vms()[VM]["uuid"], cluster.run("vm", "show", VM, "--xml").stdout
        self.settings = {"slice_ms": 1, "uri": "qemu:///system"}

    def xml(self):
        return self.definition

    def take(self, killed_at=0, **work):
        """Returns the point and the draft. None: the program was killed."""
        self.launcher = self.lab.command(self.lab.guests()[VM][0], "env", f"FAULT_KILL={killed_at}")
        try:
            draft = self.work("READ", live=True, **work)["draft"]
        except Failure as failure:
            assert killed_at and failure.rc in ("SIGNAL", "137"), failure
            return None
        self.launcher[-1] = "FAULT_KILL=0"
        return self.work("COMMIT", draft=draft)["point"] | {"draft": draft}


def test_short_jobs_make_one_moment(lab, cluster):
    backups, chance = Backups(cluster), random.Random(1)
    add_tiny(cluster, VM, mib=4, filled=4)
    vm, states = SlicedVm(lab, cluster), [contents(cluster, VM)]

    def record():
        byte, kib = len(states) % 256, 4 * chance.randrange(1024)
        write(lab, VM, byte, kib)
        states.append(states[-1][:kib << 10] + bytes([byte]) * 4096 + states[-1][(kib + 4) << 10:])

    # Each try gets one change of the target further, and goes on from the jobs that were saved.
    killed_at = 2
    while not (first := vm.take(killed_at)):
        record()
        killed_at += 1
    assert killed_at > 8 and first["draft"]["read_bytes"] < 4 * MIB
    assert backups.disk(first) == (then := states[-1]) and len(bitmaps(lab, VM)) == 1

    # The disk is written all the time, also where it was read already, and faster than it is read.
    del states[:-1]
    with ThreadPoolExecutor() as pool:
        running = pool.submit(vm.take, full_run=1)
        while not running.done() and len(states) < 3000:
            record()
        assert running.done(), "the backup ends only when the guest stops writing"
    assert backups.disk(running.result()) in states
    assert backups.disk(vm.take()) == states[-1]

    # The bitmap is lost after a saved job, and with it the note of a write to what that job has read.
    assert not vm.take(8, full_run=2)
    write(lab, VM, 255, 0)
    lab.signal(lab.guests()[VM][0], "qemu-system-x86")
    wait_until(lambda: len(boots(lab, VM)) == 2, PATIENCE, "the VM runs again")
    cluster.wait_settled()
    last = vm.take(full_run=2)
    assert backups.disk(last) == contents(cluster, VM)
    assert last["draft"]["read_bytes"] == 4 * MIB and last["stored_bytes"] < MIB
    assert backups.disk(first) == then
    backups.check(last)


@pytest.mark.hosts(1)
def test_a_disk_grows_above_a_snapshot(lab, cluster):
    backups = Backups(cluster)
    add_tiny(cluster, VM)
    backups.take(VM)
    cluster.run("vm", "snapshot", "create", VM, "small", "--wait")
    cluster.run("disk", "resize", VM, "vda", "+4M")
    for byte in 1, 2:
        write(lab, VM, byte, 9 << 10)
        point = backups.take(VM)
        assert backups.disk(point)[9 * MIB] == byte
    assert mib_read(point) < 1


@pytest.mark.luns(1)
def test_disks_are_added_and_grown_and_a_lun_is_read_whole(lab, cluster):
    backups = Backups(cluster, "--bandwidth", "4M")     # which makes packs small
    add_tiny(cluster, VM)
    backups.take(VM)

    cluster.run("disk", "resize", VM, "vda", "+60M")
    cluster.run("disk", "add", VM, "1M")
    write(lab, VM, 1, 67 << 10)
    point = backups.take(VM)
    assert backups.disk(point) == contents(cluster, VM) and backups.disk(point, "vdb") == bytes(MIB)

    # A paused guest's images are inactive after a migration.
    write(lab, VM, 2, 0)
    cluster.run("vm", "pause", VM, "--wait")
    cluster.run("vm", "migrate", VM, "--wait")
    point = backups.take(VM)
    assert (point["consistency"], mib_read(point), cluster.vms()[VM]["state"]) == ("crash", 0.25, "paused")
    assert backups.disk(point) == contents(cluster, VM)
    cluster.run("vm", "resume", VM, "--wait")

    def lun():
        lab.exec("host1", "dd", "if=/dev/lun1", "of=/srv/vms/lun", "bs=1M", "iflag=direct")
        return (lab.shared / "lun").read_bytes()
    (lab.shared / "lun").write_bytes(os.urandom(len(lun())))
    lab.exec("host1", "dd", "if=/srv/vms/lun", "of=/dev/lun1", "bs=1M", "oflag=direct")
    cluster.run("disk", "attach", VM, "/dev/lun1", "format=raw")

    # The LUN's first chunks are read when the backup gives way, and are written afterwards.
    hold, command = Hold(lab, "work", ">/data/"), backups.begin(VM)
    hold.host()
    assert backups.has_open_job(VM)
    write(lab, VM, 3, 0, disk=2)
    cluster.run("vm", "migrate", VM, "--wait")
    hold.release()
    assert backups.disk(backups.finish(VM, command), "vdc") == lun()

    for byte, stopped in (4, False), (5, True):
        write(lab, VM, byte, 1024, disk=2)
        if stopped:
            cluster.run("vm", "stop", VM, "--force", "--wait")
        point, held = backups.take(VM), lun()
        assert backups.disk(point, "vdc") == held and mib_read(point) == len(held) / MIB and int(point["stored_bytes"]) < MIB


def test_a_backup_that_activates_the_disks_keeps_the_administrators_pause(lab, cluster):
    backups = Backups(cluster)
    add_tiny(cluster, VM)
    cluster.run("vm", "pause", VM, "--wait")
    cluster.run("vm", "migrate", VM, "--wait")
    backups.take(VM)
    cluster.wait_settled()
    assert "not by the cluster" not in cluster.run("events").stdout
    assert cluster.vms()[VM]["state"] == "paused"

    lab.exec(cluster.vms()[VM]["node"], "virsh", "resume", VM)
    wait_until(lambda: cluster.vms()[VM]["state"] == "running", PATIENCE, "the cluster follows a resume by hand")


@pytest.mark.timing
def test_a_backup_gives_way_within_15_s(lab, cluster):
    backups = Backups(cluster, "--bandwidth", "1M")
    add_tiny(cluster, VM, mib=64)
    hold, command = Hold(lab, "work", ">/data/"), backups.begin(VM)
    hold.host()
    wait_until(lambda: cluster.json("backups", "status", VM)["vms"][0]["run"]["permille"], PATIENCE, "the backup's progress")
    for words in (f"vm migrate {VM} --wait", f"disk add {VM} 1M", f"vm snapshot-create {VM} a --wait", "node drain HOST --wait",
                  f"vm stop {VM} --force --wait"):
        backups.wait_open_job(VM)
        [host], begun = lab.guests()[VM], time.monotonic()
        cluster.run(*words.replace("HOST", host).split())
        assert time.monotonic() - begun < 15, words
    hold.release()
    assert backups.disk(backups.finish(VM, command)) == contents(cluster, VM)


def kill_under_the_freeze(backups, db, victim):
    lab, cluster = db.lab, db.cluster
    hold, command = Hold(lab, "work", "thaw"), backups.begin(NAME)
    host = hold.host()
    assert list(backups.folder.glob("*/hvcluster/*.basis")), "the jobs before the last one have no freeze"
    Hold(lab, "work", "hvcluster-target")       # the next try would thaw the guest, too
    if victim == "writer":
        lab.signal(host, hold.program)
    else:
        restart_daemon(lab, host, victim)
    db.wait()
    db.write(victim)
    hold.release()
    point = backups.finish(NAME, command)
    assert point["consistency"] == "frozen" and backups.disk(point, "vdb").startswith(victim.encode())
    cluster.wait_settled()


def fill_the_scratch_disk(backups, db, freed):
    """`freed`: the room is back before the job ends, as when another VM's job has ended first."""
    lab, done = db.lab, f"written-{freed}"
    db.run("dd if=/dev/urandom of=/data/noise bs=1M count=6; sync")
    backups.set_target("--bandwidth", "1M")
    hold, command = Hold(lab, "work", ">/data/"), backups.begin(NAME)
    hold.host()
    assert backups.has_open_job(NAME)
    lab.signal(db.host, hold.program, "STOP")       # else it ends the job before the disk is full
    lab.exec(db.host, "sh", "-c", f"! cat /dev/zero >{SCRATCH}/filler")
    lab.in_guest(db.host, NAME, f"sleep 1; dd if=/dev/urandom of=/data/noise bs=1M count=6 conv=notrunc,fsync && echo {done} >/dev/ttyS0")
    wait_until(lambda: "I/O error" in lab.exec(db.host, "virsh", "domstate", "--reason", NAME).stdout, SLOW, "the guest is paused")
    if freed:
        lab.exec(db.host, "rm", f"{SCRATCH}/filler")
        hold.release()
    lab.signal(db.host, hold.program, "CONT")
    said, _ = command.communicate(timeout=SLOW)
    assert command.returncode == 0 if freed else "free some space" in said, said
    wait_until(lambda: done in (lab.shared / f"{NAME}.log").read_text(errors="replace"), SLOW, "the guest's write")
    lab.exec(db.host, "rm", "-f", f"{SCRATCH}/filler")
    hold.release()
    db.wait()


def test_no_guest_stays_frozen_or_paused(lab, cluster):
    allow_slow_restarts(cluster)
    for host in lab.hosts:
        lab.exec(host, "mount", "-t", "tmpfs", "-o", "size=300m", "tmpfs", SCRATCH)
    backups, db = Backups(cluster), Guest(cluster)
    cluster.host = next(host for host in lab.hosts if host != db.host)
    cluster.run("disk", "resize", NAME, "vda", "256M")      # enough for several short jobs
    cluster.run("vm", "set", NAME, "freeze_timeout_s=90")
    db.run("touch /tmp/same-boot")
    for victim in "writer", "hypervisord", "clusterd":
        kill_under_the_freeze(backups, db, victim)
    for freed in False, True:
        fill_the_scratch_disk(backups, db, freed)
    backups.check(backups.take(NAME))
    db.run("test -e /tmp/same-boot")


@pytest.mark.hosts(1)
def test_a_file_system_that_is_full_or_read_only_loses_no_point(lab, cluster):
    def take():
        return cluster.run("vm", "backup", VM, "--wait", check=False).stderr

    def restores(point, name):
        return backups.restore(point, name) == then

    lab.exec("host1", "sh", "-ec", f"mkdir {TARGET}; mount -t tmpfs -o size=16m tmpfs {TARGET}")
    backups = Backups(cluster)
    add_tiny(cluster, VM)
    first, then = backups.take(VM), contents(cluster, VM)
    write(lab, VM, 1, 0)
    second = backups.take(VM)

    write(lab, VM, 2, 0)
    lab.exec("host1", "sh", "-c", f"! cat /dev/zero >{TARGET}/filler")
    assert "No space left on device; free some space" in take() and restores(first, "full")
    cluster.run("backups", "forget", VM, second["id"], "--yes", "--wait")
    lab.exec("host1", "sh", "-ec", f"rm {TARGET}/filler; mount -o remount,ro {TARGET}")
    assert "Read-only file system; mount or export it for writing" in take() and restores(first, "read-only")
    assert cluster.json("backups", "status", VM)["vms"][0]["state"] == "failed" and not backups.has_open_job(VM)
    assert_alive(lab, [VM])

    lab.exec("host1", "mount", "-o", "remount,rw", TARGET)
    last, then = backups.take(VM), contents(cluster, VM)
    assert restores(last, "last") and cluster.json("backups", "status", VM)["vms"][0]["state"] == "ok"
    assert "2 restore points, 0 damaged" in cluster.run("backups", "verify", VM, "--wait").stdout
