"""A host that is apart is spared only while a guest can work there, or could not elsewhere."""

import time

import pytest

import lun_lab
from ceph_lab import MONITOR, Ceph
from labkit import wait_until
from support import EXTRA, bindfs
from test_failed_flush import wait_storages

from .drill import Drill
from .partial import wait_said

GRACE_S = 15        # longer than a member takes to report its own hanging storage
SPARED_S = GRACE_S + 15
HANGS = "disk does not answer on its host"


def start(drill: Drill, path: str, vm: str, host: str) -> None:
    drill.cluster.run("vm", "add", path, "--stopped", "--wait")
    drill.cluster.run("vm", "start", vm, "--on", host, "--wait")
    drill.running(vm)
    drill.speak([vm])
    drill.set(apart_grace_s=GRACE_S)


def guest_with_disk(drill: Drill, vm: str, host: str, folder: str) -> None:
    path, = drill.lab.mkguest(vm, tiny=True)
    drill.lab.exec(host, "truncate", "-s", "1M", f"{folder}/{vm}.raw")
    disk = f"<disk type='file'><driver type='raw'/><source file='{folder}/{vm}.raw'/><target dev='vda' bus='virtio'/></disk>"
    xml = drill.lab.shared / f"{vm}.xml"
    xml.write_text(xml.read_text().replace("</devices>", f"{disk}</devices>"))
    start(drill, path, vm, host)


def guest_in_folder(drill: Drill, vm: str, host: str) -> None:
    """Each host reaches the guest's disk through a FUSE process that can be stopped."""
    lab = drill.lab
    (lab.shared / ".extra").mkdir()
    for each in lab.hosts:
        lab.exec(each, "sh", "-ec", f"mkdir -p {EXTRA}; bindfs -o subtype=glusterfs /srv/vms/.extra {EXTRA}")
    drill.cluster.run("storage", "add", "extra", EXTRA)
    wait_storages(drill.cluster)
    guest_with_disk(drill, vm, host, EXTRA)


def stays_spared(drill: Drill, host: str) -> None:
    wait_said(drill, HANGS)
    time.sleep(SPARED_S)
    assert drill.cluster.nodes()[host]["state"] == "manager-down" and not drill.dark()


@pytest.mark.parametrize("count", [pytest.param(count, marks=pytest.mark.hosts(count)) for count in (2, 3)])
def test_a_host_hangs_with_its_storage(drill: Drill, count: int) -> None:
    """daemons and a storage hang on one host: it is spared for its one working guest, and fenced after that one's end"""
    lab, host = drill.lab, f"host{count}"
    guest_in_folder(drill, "db", host)
    router, = drill.guests(1, on=host, linux=0, stem="router")
    bindfs(lab, host, "STOP")
    for program in "clusterd", "hypervisord", "libvirtd":
        drill.signal(host, program, "STOP")
    stays_spared(drill, host)
    said = " ".join(drill.cluster.run("status", check=False).stdout.split())
    assert "db (its storage hangs)" in said and "a storage that it uses does not answer" in said, said

    drill.must_fence(host)
    lab.exec(host, "sh", "-c", f"kill -KILL $(cat /run/libvirt/qemu/{router}.pid)")
    drill.speak(["db", router], elsewhere_than=[host])


@pytest.mark.hosts(2)
def test_a_storage_hangs_for_all(drill: Drill) -> None:
    """one of two hosts is apart, and the storage stops for both, then returns to the member first: nobody is fenced"""
    lab = drill.lab
    guest_in_folder(drill, "db", "host2")
    lab.end_service("host2", "clusterd")
    wait_said(drill, "1 of its VMs runs on")
    for host in lab.hosts:
        bindfs(lab, host, "STOP")
    stays_spared(drill, "host2")
    bindfs(lab, "host1", "CONT")
    stays_spared(drill, "host2")

    bindfs(lab, "host2", "CONT")
    wait_until(lambda: HANGS not in drill.cluster.run("status", check=False).stdout, 60, "the condition ends", step=1)
    lab.allow_restart("host2", "clusterd")
    drill.all_online()
    drill.untouched(["db"])


@pytest.mark.hosts(2)
def test_a_host_that_is_apart_loses_ceph(drill: Drill) -> None:
    """a host without clusterd is spared while it reaches Ceph, and fenced when it does not"""
    lab, ceph = drill.lab, Ceph(drill.cluster)
    ceph.add_storage()
    start(drill, ceph.guest("db"), "db", "host2")
    lab.end_service("host2", "clusterd")
    wait_said(drill, "1 of its VMs runs on")
    time.sleep(SPARED_S)
    assert not drill.dark() and HANGS not in drill.cluster.run("status", check=False).stdout

    drill.must_fence("host2")
    lab.exec("host2", "nft", "add table inet cut; add chain inet cut in { type filter hook input priority 0; }; "
                             f"add rule inet cut in ip saddr {MONITOR} drop")
    wait_said(drill, HANGS)
    drill.speak(["db"], elsewhere_than=["host2"])


@pytest.mark.hosts(2)
@lun_lab.with_lun
def test_a_lun_hangs_on_a_host_that_is_apart(drill: Drill) -> None:
    """a host whose clusterd and lun-server stand still is spared; it is fenced when the guest's device hangs, too"""
    lun_lab.add_storage(drill.cluster)
    wait_storages(drill.cluster)
    guest_with_disk(drill, "db", "host2", lun_lab.PLACE)
    for program in "clusterd", "lun-server":
        drill.signal("host2", program, "STOP")
    wait_said(drill, "1 of its VMs runs on")
    time.sleep(SPARED_S)
    assert not drill.dark() and HANGS not in drill.cluster.run("status", check=False).stdout

    drill.must_fence("host2")
    drill.signal("host2", "dmsetup", "STOP")    # tests/lab/labmapper, which serves the device
    wait_said(drill, HANGS)
    drill.speak(["db"], elsewhere_than=["host2"])
