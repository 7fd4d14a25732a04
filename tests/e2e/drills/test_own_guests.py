"""A host restarts its own crashed guests while nothing can be decided."""

import pytest

import lun_lab
from labkit import wait_until
from local_disks import Writer
from test_failed_flush import wait_storages
from test_host_replica import replicated, wait_round

from .drill import SETTLE, Drill
from .partial import wait_said


def crash(drill: Drill, host: str, vm: str) -> None:
    drill.lab.exec(host, "sh", "-c", f"kill -KILL $(cat /run/libvirt/qemu/{vm}.pid)")


def crash_and_return(drill: Drill, host: str, vm: str) -> None:
    boots = len(drill.boots(vm))
    crash(drill, host, vm)
    wait_until(lambda: len(drill.boots(vm)) > boots, SETTLE, f"a new boot of {vm}")
    drill.speak([vm])
    assert drill.where(vm) == [host]


@pytest.mark.hosts(2)
def test_a_guest_crashes_behind_a_barrier(drill: Drill) -> None:
    """one of two hosts is apart: the other restarts a crashed guest, and leaves one that was switched off"""
    crashing, ended = drill.guests(2, on="host1", linux=0)
    drill.guests(1, on="host2", linux=0, stem="far")
    drill.lab.end_service("host2", "clusterd")
    wait_said(drill, "1 of its VMs runs on")
    drill.lab.exec("host1", "virsh", "destroy", ended)
    crash_and_return(drill, "host1", crashing)
    assert not drill.where(ended)
    boots = drill.boots(crashing)
    drill.lab.allow_restart("host2", "clusterd")
    drill.speak([ended])
    drill.all_online()
    assert drill.boots(crashing) == boots


def test_a_host_that_is_apart_restarts_a_removed_vm(drill: Drill) -> None:
    """a VM of a host without corosync is removed and added again: it restarts there, and no start is forced beside it"""
    vm, _ = drill.guests(2, on="host3", linux=0)
    drill.lab.end_service("host3", "corosync")
    wait_said(drill, "2 of its VMs run on")
    (drill.lab.shared / "again.xml").write_text(drill.cluster.run("vm", "show", vm, "--xml").stdout)
    drill.cluster.run("vm", "set", vm, "managed=off")
    drill.cluster.run("vm", "remove", vm, "--yes", "--wait")
    drill.cluster.run("vm", "add", "/srv/vms/again.xml")
    crash_and_return(drill, "host3", vm)
    forced = drill.cluster.run("vm", "start", vm, "--force", check=False)
    assert forced.returncode and "could run twice" in forced.stderr, forced.stderr
    drill.lab.allow_restart("host3", "corosync")
    drill.all_online()
    wait_until(lambda: drill.cluster.vms()[vm]["state"] == "running", SETTLE, "the adoption")
    assert drill.where(vm) == ["host3"]


def wait_journalled(drill: Drill) -> None:
    wait_until(lambda: "restarted in place" in drill.cluster.run("events").stdout, SETTLE, "the restart's event")


@lun_lab.with_lun
def test_a_guest_on_a_lun_is_restarted_with_its_holds(drill: Drill) -> None:
    """a host without corosync restarts a guest with a thin and a raw disk on a LUN, and returns their holds once it is back"""
    lab, cluster = drill.lab, drill.cluster
    lun_lab.add_storage(cluster)
    wait_storages(cluster)
    cluster.host = "host3"
    db = Writer(cluster, "db", f"{lun_lab.PLACE}/db.qcow2", f"{lun_lab.PLACE}/db.raw")
    drill.running("db")
    drill.speak(["db"])
    db.write()
    lab.end_service("host1", "corosync")
    wait_said(drill, "1 of its VMs runs on")
    crash_and_return(drill, "host1", "db")
    db.write("host1")
    assert lab.exec("host2", "sh", "-c", f"echo >>{db.disks[1]}", check=False).returncode, "a second writer"
    lab.allow_restart("host1", "corosync")
    drill.all_online()
    wait_journalled(drill)

    cluster.run("vm", "stop", "db", "--force", "--wait")
    wait_until(lambda: not lun_lab.active(lab, "host1"), SETTLE, "the devices are removed")
    for disk in db.disks:
        lab.exec("host2", "qemu-img", "convert", disk, "/srv/vms/read.raw")
        same = (lab.shared / "read.raw").read_bytes() == db.data
        assert same, f"{disk} has other data"
    cluster.run("vm", "start", "db", "host2", "--wait")


def test_a_replica_gets_the_writes_around_a_restart(drill: Drill) -> None:
    """a guest is restarted on a host without corosync: its replica then gets the writes from before the crash and after it"""
    lab, cluster = drill.lab, drill.cluster
    db = replicated(cluster, "--max-loss", "10m", "--interval", "10s")
    drill.running("db")
    drill.speak(["db"])
    lab.end_service("host1", "corosync")
    wait_said(drill, "1 of its VMs runs on")
    db.write("host1")
    crash_and_return(drill, "host1", "db")
    db.write("host1")
    lab.allow_restart("host1", "corosync")
    drill.all_online()
    wait_journalled(drill)
    wait_round(cluster)
    drill.cut("host1")
    assert db.check() == "host2"


@pytest.mark.hosts(2)
@lun_lab.with_lun
def test_a_change_and_a_lun_behind_a_barrier(drill: Drill) -> None:
    """one of two hosts is apart: the other restarts a guest on a LUN and one that awaits less memory, but none that awaits more"""
    lab, cluster = drill.lab, drill.cluster
    lun_lab.add_storage(cluster)
    wait_storages(cluster)
    Writer(cluster, "db", f"{lun_lab.PLACE}/db.qcow2")
    Writer(cluster, "less", "/srv/vms/less.qcow2", options=["--mem", "64"])
    Writer(cluster, "more", "/srv/vms/more.qcow2", options=["--mem", "64"])
    drill.guests(1, on="host2", linux=0, stem="far")
    drill.running("db", "less", "more")
    drill.speak(["db", "less", "more"])
    cluster.run("vm", "set", "less", "memory=32M", "--wait")
    cluster.run("vm", "set", "more", "memory=96M", "--wait")
    assert cluster.vms()["less"]["mem_mib"] == 64
    lab.end_service("host2", "clusterd")
    wait_said(drill, "VM more stays down after a crash")
    crash(drill, "host1", "more")
    crash_and_return(drill, "host1", "db")
    crash_and_return(drill, "host1", "less")
    assert "32768 KiB" in lab.exec("host1", "virsh", "dominfo", "less").stdout and not drill.where("more")
    lab.allow_restart("host2", "clusterd")
    drill.all_online()
    wait_until(lambda: cluster.vms()["less"]["mem_mib"] == 32, SETTLE, "the log has the new size")
