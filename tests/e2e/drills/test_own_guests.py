"""A host restarts its own crashed guests while nothing can be decided."""

import pytest

from labkit import wait_until

from .drill import SETTLE, Drill
from .partial import wait_said


def crash_and_return(drill: Drill, host: str, vm: str) -> None:
    boots = len(drill.boots(vm))
    drill.lab.exec(host, "sh", "-c", f"kill -KILL $(cat /run/libvirt/qemu/{vm}.pid)")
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
