"""Backups of VMs that run, move and fail. tests/integration has the repository by itself."""

import re
import shutil
import subprocess

import pytest

from backups import PASSWORD, TARGET, Backups, add_tiny, bitmaps, contents, disk_file, mib_read, write
from holds import Hold
from labkit import PATIENCE, wait_until
from machines import TOP
from snapshots import NAME, RESTART_AGENT, SECOND, SLOW, Guest
from support import allow_slow_restarts, assert_alive, boots, restart_daemon

VM = "web"


def begin_held(lab, cluster):
    """Returns a backup that hangs in libvirt's first job, when it stores a pack. The limit makes packs small."""
    backups = Backups(cluster, "--bandwidth", "1M")
    add_tiny(cluster, VM, mib=256)
    away_from(lab, cluster, VM)
    hold = Hold(lab, "work", "/data/")
    return backups, hold, backups.begin(VM)


def fail_over(lab, cluster, vm):
    [host] = lab.guests()[vm]
    lab.off(host)
    wait_until(lambda: lab.guests().get(vm, [host]) != [host], 2 * PATIENCE, "the failover")
    lab.on(host)
    cluster.wait_node(host, "online")
    cluster.wait_running([vm])


def away_from(lab, cluster, vm):
    cluster.host = next(host for host in lab.hosts if host not in lab.guests()[vm])


def by_the_manual(backups, point, folder):
    """The disk vda, by the manual's commands for restic alone."""
    script = re.search(r"<!-- tested: restic -->\n\n((?:    .*\n)+)", (TOP / "doc/reference/backups.md").read_text())[1]
    script = script.replace("/srv/backup/UUID", str(backups.folder / point["uuid"])).replace("3fa81c07", point["id"])
    subprocess.run(["bash", "-euo", "pipefail", "-c", script], cwd=folder, check=True, timeout=PATIENCE,
                   env={"RESTIC_PASSWORD": PASSWORD, "RESTIC_CACHE_DIR": str(folder), "PATH": "/usr/bin"})
    return (folder / "vda.raw").read_bytes()


@pytest.mark.telling
@pytest.mark.hosts(2)
def test_points_are_incremental_and_restic_restores_them(lab, cluster, tmp_path):
    backups = Backups(cluster)
    add_tiny(cluster, VM)
    first, then = backups.take(VM), contents(cluster, VM)
    assert mib_read(first) == 4

    write(lab, VM, 1, 100)
    cluster.run("vm", "migrate", VM, "--wait")
    write(lab, VM, 2, 7000)
    second = backups.take(VM)
    assert mib_read(second) == 0.5 and len(bitmaps(lab, VM)) == 1
    assert by_the_manual(backups, second, tmp_path) == contents(cluster, VM)

    write(lab, VM, 3, 2000)
    cluster.run("vm", "stop", VM, "--force", "--wait")
    third = backups.take(VM)
    assert (third["consistency"], mib_read(third)) == ("stopped", 0.25)
    assert backups.restore(third, "new") == contents(cluster, VM)
    assert backups.restore(first, "old") == then


def test_a_bitmap_is_used_only_where_it_is_right(lab, cluster):
    backups = Backups(cluster)
    add_tiny(cluster, VM)

    def take(*commands, byte):
        for words in commands:
            cluster.run(*words, "--wait")
        if VM in lab.guests():
            write(lab, VM, byte, 256 * byte)
        point = backups.take(VM)
        assert backups.disk(point) == contents(cluster, VM), commands
        return mib_read(point)
    stop, start = ("vm", "stop", VM, "--force"), ("vm", "start", VM)
    take(byte=1)
    assert take(stop, start, byte=2) == 0.25
    assert take(("vm", "snapshot-create", VM, "a"), byte=3) == 0.25
    assert take(("vm", "snapshot-create", VM, "b"), ("vm", "snapshot-delete", VM, "b"), byte=4) == 0.25

    # A merge by qemu-img loses the note of this write, and the next by libvirt puts the bitmap into the lowest layer.
    write(lab, VM, 5, 5000)
    take(("vm", "snapshot-create", VM, "b"), stop, ("vm", "snapshot-delete", VM, "a"), start, ("vm", "snapshot-delete", VM, "b"), byte=5)

    # The stopped VM's point has a write that the revert takes back, and the bitmap is the same again after the merge.
    cluster.run("vm", "snapshot-create", VM, "c", "--wait")
    write(lab, VM, 6, 6000)
    take(stop, byte=0)
    take(("vm", "snapshot-revert", VM, "c"), ("vm", "snapshot-delete", VM, "c"), start, byte=7)

    away_from(lab, cluster, VM)
    cluster.run("vm", "migrate", VM, "--wait")
    away_from(lab, cluster, VM)
    fail_over(lab, cluster, VM)
    cluster.run("disk", "resize", VM, "vda", "+1M")     # QEMU refuses that while the image has a broken bitmap
    assert take(byte=8) >= 4
    assert take(("vm", "migrate", VM), byte=9) == 0.25 and len(bitmaps(lab, VM)) == 1

    # Shrinking an image sets no bit. The cut is inside a chunk.
    for byte, commands in (0, []), (10, [start]):
        cluster.run(*stop, "--wait")
        for change in ("--shrink", disk_file(cluster, VM), f"{3136 - 128 * byte}k"), (disk_file(cluster, VM), "9M"):
            lab.exec(cluster.host, "qemu-img", "resize", *change)
        take(*commands, byte=byte)

    assert mib_read(backups.named_in(VM, cluster.run("vm", "backup", VM, "--full", "--wait").stdout)) >= 2
    assert take(byte=11) == 0.25 and len(bitmaps(lab, VM)) == 1


def files_in(image, folder):
    """The files of the guest's writer that have their content, after the journal's replay."""
    (folder / "image").write_bytes(image)
    assert subprocess.run(["e2fsck", "-p", folder / "image"], capture_output=True, check=False).returncode in (0, 1)
    assert subprocess.run(["e2fsck", "-fn", folder / "image"], capture_output=True, check=False).returncode == 0
    subprocess.run(["rm", "-rf", folder / "f"], check=True)
    subprocess.run(["debugfs", "-R", f"rdump /f {folder}", folder / "image"], capture_output=True, check=True)
    return {file.name for file in (folder / "f").iterdir() if file.read_text() == file.name + "\n"}


def test_a_writing_guest_is_backed_up_while_it_moves_and_fails(lab, cluster, tmp_path):
    backups = Backups(cluster, "--bandwidth", "1M")
    db = Guest(cluster)
    cluster.run("disk", "resize", NAME, "vda", "256M")      # enough for several short jobs
    cluster.run("vm", "set", NAME, "freeze_timeout_s=90")
    points = []

    def lose_host():
        away_from(lab, cluster, NAME)
        fail_over(lab, cluster, NAME)
    for stem, event in (("a", lambda: cluster.run("vm", "migrate", NAME, "--wait", timeout=SLOW)),
                        ("b", lambda: db.snapshot("create", "meanwhile")), ("c", lose_host)):
        db.run("dd if=/dev/urandom of=/data/noise bs=1M count=14; sync")
        db.start_writer(stem)
        synced = db.synced(".")
        cluster.host = next(host for host in lab.hosts if host != db.host)
        command = backups.begin(NAME)
        backups.wait_open_job(NAME)
        event()
        db.wait()
        points.append((backups.finish(NAME, command), synced))
        db.run("rm -f /writing")
    assert points[0][0]["consistency"] == "frozen"
    backups.check(points[0][0])
    for number, (point, synced) in enumerate(points):
        image = backups.disk(point)
        assert synced <= files_in(image, tmp_path)
        assert backups.restore(point, f"copy{number}") == image
    db.write("thawed")

    db.run("(sleep 1; killall -STOP qemu-ga) >/dev/null 2>&1 &")
    wait_until(lambda: lab.ask_agent(db.host, NAME, "guest-ping", 2) is None, PATIENCE, "the agent hangs")
    point = backups.take(NAME)
    assert point["consistency"] == "crash" and "warning: file systems were not frozen" in point["said"]
    assert "freeze=off" in cluster.run("backups", "status").stdout and "not frozen" in cluster.run("events").stdout
    assert backups.disk(point, "vdb").startswith(b"thawed\n")      # a raw disk
    cluster.run("vm", "set", NAME, "freeze=off")
    assert "not frozen: the VM has freeze=off" in backups.take(NAME)["said"]
    assert cluster.json("backups", "status", NAME)["vms"][0]["state"] == "ok"


def begin_long_job(cluster, mib):
    """A raw disk is read in one job, which takes a second for each MiB."""
    backups = Backups(cluster, "--bandwidth", "1M")
    db = Guest(cluster)
    cluster.run("disk", "resize", NAME, "vdb", f"{mib}M")
    db.lab.exec(db.host, "dd", "if=/dev/urandom", f"of={SECOND}", "bs=1M", f"count={mib}", "conv=notrunc,fsync")
    command = backups.begin(NAME)
    backups.wait_open_job(NAME)
    return backups, db, command


@pytest.mark.hosts(2)
def test_an_agent_that_restarts_in_a_long_job_stays_in_reach(lab, cluster):
    """libvirt waits 30 s for the job's end with each of the two events."""
    backups, db, command = begin_long_job(cluster, 80)
    lab.in_guest(db.host, NAME, RESTART_AGENT)
    point = backups.finish(NAME, command)
    assert lab.ask_agent(db.host, NAME, "guest-ping") is not None
    assert backups.disk(point, "vdb") == (lab.shared / SECOND.removeprefix("/srv/vms/")).read_bytes()


@pytest.mark.hosts(2)
def test_an_agent_that_keeps_restarting_prevents_no_backup(lab, cluster):
    """Four jobs of 15 s do not get through the disk."""
    backups, db, command = begin_long_job(cluster, 110)
    lab.in_guest(db.host, NAME, f"while true; do {RESTART_AGENT} sleep 3; done")
    said, _ = command.communicate(timeout=2 * SLOW)
    assert command.returncode == 0, said
    assert backups.disk(backups.named_in(NAME, said), "vdb") == (lab.shared / SECOND.removeprefix("/srv/vms/")).read_bytes()


@pytest.mark.needs("tests/integration/vm_backup_faulty")
@pytest.mark.hosts(2)
def test_a_full_scratch_disk_ends_the_backup_and_not_the_guest(lab, cluster):
    for host in lab.hosts:
        lab.exec(host, "mount", "-t", "tmpfs", "-o", "size=300m", "tmpfs", "/var/lib/libvirt/qemu")
    backups, hold, command = begin_held(lab, cluster)
    host = hold.host()
    lab.exec(host, "fallocate", "-l", "285M", "/var/lib/libvirt/qemu/filler")
    said, _ = command.communicate(timeout=PATIENCE)
    assert command.returncode != 0 and "free some space" in said
    assert not backups.has_open_job(VM)
    assert_alive(lab, [VM])
    lab.exec(host, "rm", "/var/lib/libvirt/qemu/filler")
    hold.release()
    assert backups.disk(backups.take(VM)) == contents(cluster, VM)


@pytest.mark.needs("tests/integration/vm_backup_faulty")
@pytest.mark.parametrize("victim", ["vm-backup", "hypervisord", "clusterd", "libvirtd", "qemu-system-x86"])
def test_a_backup_outlives_the_death_of(lab, cluster, victim):
    allow_slow_restarts(cluster)
    backups, hold, command = begin_held(lab, cluster)
    host = hold.host()
    assert backups.has_open_job(VM)
    write(lab, VM, 1, 0)
    hold.spare_later_runs()
    if victim in ("vm-backup", "qemu-system-x86"):
        lab.signal(host, hold.program if victim == "vm-backup" else victim)
    else:
        restart_daemon(lab, host, victim)
    hold.release()
    point = backups.finish(VM, command)
    cluster.wait_running([VM])
    assert backups.disk(point) == contents(cluster, VM)
    backups.check(point)
    assert not backups.has_open_job(VM) and len(bitmaps(lab, VM)) <= 1
    assert not lab.exec(host, "sh", "-c", "ls /var/lib/libvirt/qemu/domain-*/hvcluster-backup.*", check=False).stdout


@pytest.mark.needs("tests/integration/vm_backup_faulty")
def test_nothing_waits_for_a_backup_that_hangs(lab, cluster):
    backups, hold, command = begin_held(lab, cluster)
    for words in (("vm", "migrate", VM), ("vm", "snapshot-create", VM, "a"), ("vm", "pause", VM), ("vm", "resume", VM),
                  ("vm", "stop", VM, "--force")):
        backups.wait_open_job(VM)
        lab.signal(lab.guests()[VM][0], hold.program, "STOP")
        cluster.run(*words, "--wait")
    # What was read of the stopped VM must not count once it runs.
    readers = wait_until(lambda: [host for host in lab.hosts if not lab.exec(host, "pgrep", "-x", "qemu-nbd", check=False).returncode],
                         PATIENCE, "the stopped VM is read")
    lab.signal(readers[0], hold.program, "STOP")
    cluster.run("vm", "start", VM, "--wait")
    write(lab, VM, 1, 0)
    hold.release()
    point = backups.finish(VM, command)
    assert point["consistency"] != "stopped" and backups.disk(point) == contents(cluster, VM)
    assert_alive(lab, [VM])
    assert len(boots(lab, VM)) == 2


def test_a_job_keeps_points_heals_damage_and_gives_a_lost_vm_back(lab, cluster):
    backups = Backups(cluster)
    cluster.run("backups", "job", "add", "often", "--all", "--schedule", "*:*:0/15 UTC", "--keep-last", 2)
    add_tiny(cluster, VM)
    cluster.run("vm", "set", VM, "priority=4711")
    seen = set()
    wait_until(lambda: seen.update(point["id"] for point in backups.points(VM)) or len(seen) > 2, 2 * PATIENCE, "three points", step=2)
    # A run that outlives its job applies no retention.
    cluster.run("backups", "job", "add", "often", "--all", "--schedule", "2099-01-01", "--keep-last", 2)
    cluster.wait_settled()
    assert len(backups.points(VM)) == 2

    pack = max(backups.folder.glob("*/data/*/*"), key=lambda file: file.stat().st_size)
    data = bytearray(pack.read_bytes())
    data[1000] ^= 1
    pack.write_bytes(data)
    cluster.run("backups", "verify", VM, "--wait", check=False)
    assert all(point["damaged"] for point in backups.points(VM))
    assert "damaged" in cluster.run("backups", "status").stdout
    assert "damaged" in cluster.run("vm", "restore", VM, "--as", "copy", "--folder", "/srv/vms", check=False).stderr
    healed = backups.take(VM)
    assert mib_read(healed) == 0.25 and not any(point.get("damaged") for point in backups.points(VM))
    backups.check(healed)

    then, uuid = contents(cluster, VM), cluster.vms()[VM]["uuid"]
    assert cluster.run("vm", "restore", VM, "--wait", check=False).returncode == 4
    cluster.run("vm", "remove", VM, "--stop", "--delete-disks", "--yes", "--wait")
    cluster.run("vm", "restore", VM, "--folder", "/srv/vms", "--start", "--wait")
    assert contents(cluster, VM) == then and cluster.vms()[VM]["uuid"] == uuid
    assert "4711" in cluster.run("vm", "show", VM).stdout
    assert_alive(lab, [VM])
    assert backups.disk(backups.take(VM)) == then

    backups.folder.rename(lab.shared / "unmounted")
    assert "see that it is mounted" in cluster.run("vm", "backup", VM, "--wait", check=False).stderr
    assert not backups.folder.exists()


@pytest.mark.hosts(2)
def test_a_new_cluster_needs_only_the_target_and_its_password(lab, cluster, tmp_path):
    backups = Backups(cluster)
    add_tiny(cluster, VM)
    backups.take(VM)
    then = contents(cluster, VM)
    shutil.copytree(backups.folder, tmp_path / "backups")
    lab.down()
    lab.up(2)
    cluster.protect()
    lab.mkguest("other", tiny=True)     # brings the guests' ROM
    shutil.copytree(tmp_path / "backups", backups.folder)
    wrong = lab.exec("host1", "hvcluster", "backups", "target", "add", "nas", TARGET, "--password-file", "-", stdin="wrong\n", check=False)
    assert wrong.returncode != 0 and "password" in wrong.stderr
    backups.set_target()
    [point] = backups.points(VM)
    assert "--off" in cluster.run("vm", "restore", VM, "--folder", "/srv/vms", "--wait", check=False).stderr
    cluster.run("vm", "restore", VM, "--folder", "/srv/vms", "--off", point["cluster"], "--wait")
    assert cluster.vms()[VM]["uuid"] == point["uuid"] and contents(cluster, VM) == then
