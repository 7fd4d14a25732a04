"""A restore at once: the VM runs from a point while its disks fill. A damaged chunk holds a fill in its middle."""

import json
import os
import re
import subprocess

import pytest

from administrator.look import shared_path
from backups import TARGET, Backups, Damage, add_tiny, contents, write
from labkit import PATIENCE, LabError, wait_until
from snapshots import NAME, SECOND, SLOW, Guest
from support import allow_slow_restarts, restart_daemon

MIB = 1 << 20
SERVER = "[^ ]*/vm-backup serve"


def task_of(cluster, vm):
    return cluster.json("vm", "show", vm).get("task")


def wait_stuck(cluster, vm):
    return wait_until(lambda: [line for line in cluster.json("status").get("warnings", []) if f"VM {vm} " in line and "is stuck" in line],
                      SLOW, "a warning of the fill")[0]


def follow_advice(cluster, vm):
    """Runs the command that `status` names for a damaged point, and returns its output."""
    return cluster.run(*re.search(r"'hvcluster (backups copy .*?)'", wait_stuck(cluster, vm))[1].split(), "--wait").stdout


def wait_whole(cluster, vm):
    wait_until(lambda: not task_of(cluster, vm), SLOW, "the fill's end")
    assert not any(bases(cluster, vm).values())


def files(cluster, vm):
    return {disk["target"]: disk["source"] for disk in cluster.json("disk", "list", vm)["disks"] if disk["source"]}


def bases(cluster, vm):
    return {target: json.loads(subprocess.check_output(["qemu-img", "info", "-U", "--output=json", shared_path(cluster.lab, file)]))
            .get("backing-filename") for target, file in files(cluster, vm).items()}


def servers(lab, host):
    return lab.exec(host, "pgrep", "-fx", SERVER, check=False).stdout.split()


def wait_guest(db):
    def answers():
        [db.host] = db.lab.guests().get(NAME, [db.host])
        try:
            return "up" in db.run("echo up")
        except LabError:
            return False
    wait_until(answers, SLOW, "the guest answers", step=0.5)


def test_a_guest_keeps_its_writes_while_its_disks_fill(lab, cluster):
    allow_slow_restarts(cluster)
    backups, db = Backups(cluster), Guest(cluster)
    db.write("before")
    cluster.run("vm", "stop", NAME, "--force", "--wait")
    cluster.run("disk", "resize", NAME, "vda", "256M")
    second = bytearray(os.urandom(8 * MIB))
    shared_path(lab, SECOND).write_bytes(second)
    backups.take(NAME)
    old, first_packs, noise = files(cluster, NAME), backups.packs(), lab.shared / "noise"
    noise.write_bytes(os.urandom(4 * MIB))
    subprocess.run(["qemu-io", "-c", f"write -s {noise} 200M 4M", shared_path(lab, old["vda"])], check=True, capture_output=True)
    point = backups.take(NAME)
    damage = Damage(backups.packs() - first_packs)

    def record(number):
        """A part of a cluster of the disk that is still empty, so QEMU needs the rest from the server."""
        db.run(f"echo record {number} | dd of=/dev/vdb bs=512 seek={number * 1024 + 1} conv=fsync,sync")
        at = (number * 1024 + 1) * 512
        second[at:at + 512] = f"record {number}\n".encode().ljust(512, b"\0")

    cluster.run("vm", "restore", NAME, "--replace", "--instant")
    wait_guest(db)
    wait_stuck(cluster, NAME)
    assert all(bases(cluster, NAME).values())
    db.start_writer("a")
    record(1)
    for words in (("vm", "migrate", NAME), ("vm", "snapshot-create", NAME, "a"), ("vm", "backup", NAME), ("vm", "remove", NAME, "--stop"),
                  ("backups", "forget", NAME, point["id"], "--yes"), ("backups", "target", "remove", "nas", "--yes"),
                  ("op", "cancel", str(task_of(cluster, NAME)["op"]))):
        assert "needs its backup" in cluster.run(*words, check=False).stderr, words

    # The server outlives the daemons.
    cluster.host = next(host for host in lab.hosts if host != db.host)
    [server] = servers(lab, db.host)
    for number, daemon in enumerate(("hypervisord", "clusterd"), 2):
        restart_daemon(lab, db.host, daemon)
        record(number)
    assert servers(lab, db.host) == [server]

    # The guest meets a dead server, which hypervisord cannot start again before then.
    wait_until(lambda: cluster.nodes()[db.host]["hypervisor_ok"], PATIENCE, "the host is back")
    lab.signal(db.host, "hypervisord", "STOP")
    lab.exec(db.host, "kill", "-KILL", server)
    lab.in_guest(db.host, NAME, "sleep 1; dd if=/dev/vdb of=/dev/null bs=1M skip=7 count=1 && echo 'read well' >/dev/ttyS0")
    wait_until(lambda: "I/O error" in lab.exec(db.host, "virsh", "domstate", "--reason", NAME).stdout or
               servers(lab, db.host), SLOW, "the guest is paused")
    lab.signal(db.host, "hypervisord", "CONT")
    wait_until(lambda: "read well" in (lab.shared / f"{NAME}.log").read_text(errors="replace"), SLOW, "the guest's read")
    record(4)
    db.wait_synced("a")

    lost = db.host
    lab.off(lost)
    synced = db.synced("a")
    wait_until(lambda: lab.guests().get(NAME, [lost]) != [lost], SLOW, "the failover")
    wait_guest(db)
    assert synced | {"before"} <= db.files() and all(bases(cluster, NAME).values())
    assert all(shared_path(lab, file).exists() for file in old.values())
    record(5)

    damage.flip()
    wait_whole(cluster, NAME)
    wait_until(lambda: not servers(lab, db.host), PATIENCE, "the server's end")
    assert not any(shared_path(lab, file).exists() for file in old.values())

    # Nothing of the disks is left only in QEMU's memory, or in the point.
    backups.folder.rename(lab.shared / "gone")
    lab.exec(db.host, "sh", "-c", f"kill -KILL $(cat /run/libvirt/qemu/{NAME}.pid)")
    wait_guest(db)
    assert synced | {"before"} <= db.files()
    assert contents(cluster, NAME)[200 * MIB:204 * MIB] == noise.read_bytes()
    subprocess.run(["qemu-img", "convert", "-U", shared_path(lab, files(cluster, NAME)["vdb"]), noise], check=True)
    assert noise.read_bytes() == second


@pytest.mark.hosts(3)
def test_a_stopped_copy_fills_and_a_lost_point_has_ways_out(lab, cluster):
    backups = Backups(cluster)
    add_tiny(cluster, "web")
    cluster.run("backups", "job", "add", "nightly", "web", "--schedule", "2099-01-01", "--keep-last", "1")
    cluster.run("backups", "job", "run", "nightly", "--wait")
    [point], expected = backups.points("web"), bytearray(contents(cluster, "web"))
    damage = Damage(backups.packs())

    def restore(name):
        cluster.run("vm", "restore", "web", point["id"], "--as", name, "--folder", "/srv/vms", "--instant")
        cluster.wait_running([name])
        return lab.guests()[name][0]
    host = restore("copy")
    socket = bases(cluster, "copy")["vda"].partition("socket=")[2]
    assert lab.exec(host, "stat", "-c", "%U %a", socket).stdout.split() == ["libvirt-qemu", "700"]
    assert "does not exist" not in cluster.run("disk", "list", "copy").stdout
    write(lab, "copy", 7, 6000)
    expected[6000 << 10:6004 << 10] = bytes([7]) * 4096

    # The original's backups go on, and its retention waits.
    cluster.run("backups", "job", "run", "nightly", "--wait")
    assert len(backups.points("web")) == 2

    # A host without the target is no place for the VM.
    others = [other for other in lab.hosts if other != host]
    for other in others:
        lab.exec(other, "mount", "-t", "tmpfs", "tmpfs", TARGET)
    wait_until(lambda: "config does not exist" in str(cluster.status().get("unprotected")), SLOW, "the copy is unprotected")
    for other in others:
        lab.exec(other, "umount", TARGET)

    for name, way_out in (("deleted", "--delete-disks"), ("abandoned", "--abandon")):
        restore(name)
        disk = shared_path(lab, files(cluster, name)["vda"])
        cluster.run("vm", "stop", name, "--force", "--wait")
        cluster.run("vm", "remove", name, way_out, "--yes", "--wait")
        assert name not in cluster.vms() and disk.exists() == (way_out == "--abandon")

    cluster.run("vm", "stop", "copy", "--force", "--wait")
    wait_stuck(cluster, "copy")
    cluster.run("vm", "start", "copy", others[0], "--wait")
    cluster.run("vm", "stop", "copy", "--force", "--wait")
    damage.flip()
    wait_whole(cluster, "copy")
    assert contents(cluster, "copy") == expected and "copy" not in lab.guests()

    # A VM that the cluster has lost comes back at once. Its second restore fails, and its third succeeds.
    cluster.run("vm", "stop", "web", "--force", "--wait")
    cluster.run("vm", "remove", "web", "--delete-disks", "--yes", "--wait")
    cluster.run("backups", "job", "remove", "nightly")
    damage.flip()
    cluster.run("vm", "restore", "web", "--folder", "/srv/vms", "--instant")
    cluster.wait_running(["web"])
    cluster.run("vm", "stop", "web", "--force", "--wait")
    assert "damaged" in cluster.run("vm", "restore", "web", "--replace", "--wait", check=False).stderr
    assert task_of(cluster, "web")["kind"] == "fill"
    damage.flip()
    cluster.run("vm", "restore", "web", "--replace", "--stop", "--instant", "--wait", timeout=SLOW)
    wait_whole(cluster, "web")
    assert contents(cluster, "web") == backups.disk(point) and len(list(lab.shared.glob("web-*.hvm"))) == 1


@pytest.mark.hosts(2)
def test_a_second_copy_heals_a_fill_and_whole_disks_need_no_point(lab, cluster):
    backups, expected = Backups(cluster), {}
    cluster.run("backups", "target", "add", "far", "/srv/vms/far")
    for name in ("a", "b"):
        add_tiny(cluster, name)
        before, expected[name] = backups.packs(), bytearray(contents(cluster, name))
        cluster.run("vm", "backup", name, "--target", "nas", "--wait")
        cluster.run("backups", "copy", name, "--target", "nas", "--to", "far", "--wait")
        Damage(backups.packs() - before)
        cluster.run("vm", "restore", name, "--as", f"{name}2", "--target", "nas", "--folder", "/srv/vms", "--instant")
        cluster.wait_running([f"{name}2"])
        write(lab, f"{name}2", 7, 6000)
        expected[name][6000 << 10:6004 << 10] = bytes([7]) * 4096
    cluster.run("backup", "/srv/vms/lab.backup")

    def comes_back(name, stop=True):
        if stop:
            cluster.run("vm", "stop", name, "--force", "--wait")
        if task_of(cluster, name):
            cluster.run("vm", "remove", name, "--abandon", "--yes", "--wait")
        else:
            cluster.run("vm", "set", name, "managed=off")
            cluster.run("vm", "remove", name, "--wait")
        cluster.run("restore", "/srv/vms/lab.backup", name, "--yes", "--start")
        cluster.wait_running([name], SLOW)

    # Disks that are not whole go on filling. One point has a changed byte, and the other's repository is lost.
    comes_back("a2")
    assert "1 healed" in follow_advice(cluster, "a2")
    # On a host, because the hosts' mount remembers for a second what is deleted beneath it.
    lab.exec("host1", "rm", "-r", f"/srv/vms/backups/{backups.points('b')[0]['uuid']}")
    assert "1 restore point copied" in follow_advice(cluster, "b2")
    for name, disk in expected.items():
        wait_whole(cluster, f"{name}2")
        assert contents(cluster, f"{name}2") == disk

    # The stored configuration still has both fills, when a2's point is deleted and b2's target is lost.
    def comes_back_whole(name, stop=True):
        comes_back(f"{name}2", stop)
        wait_until(lambda: not task_of(cluster, f"{name}2"), SLOW, "the fill's end")
        assert contents(cluster, f"{name}2") == expected[name]
    cluster.run("backups", "forget", "a", backups.points("a")[0]["id"], "--target", "nas", "--yes", "--wait")
    comes_back_whole("a")
    cluster.run("vm", "snapshot-create", "a2", "later", "--wait")
    comes_back_whole("a", stop=False)
    assert bases(cluster, "a2")["vda"], "the snapshot's overlay was filled"
    lab.exec("host1", "rm", "-r", "/srv/vms/backups")
    comes_back_whole("b")
