# SPDX-License-Identifier: GPL-2.0-or-later
"""Two hosts with watchdogs, and a storage that decides between them. No BMC is known to the cluster."""

import contextlib
import time

import pytest

import lun_lab
from ceph_lab import Ceph
from labkit import wait_until
from test_failed_flush import mount_lun

from .test_partial_disks import LUN
from .test_watchdog import LEASE_S, OPTIONS, TIMEOUT_S, TOKEN, assert_reset_before_starts, wait_known

pytestmark = [pytest.mark.hosts(2), pytest.mark.watchdog(OPTIONS, TOKEN), pytest.mark.unprotected]
MEDIA = pytest.mark.parametrize("medium", ["folder", "ceph", pytest.param("san", marks=lun_lab.with_lun)])
FOLDER = "/srv/witness"
RESET_S = LEASE_S + TIMEOUT_S + 2   # a host without a lease is reset by then
TIE_S = 15


def wait_state(cluster, state):
    wait_until(lambda: cluster.json("quorum")["disk_state"] == state, 90, f"the disk witness is {state}", step=1)


def add_folder(cluster, tmp_path):
    """The lab's own share is FUSE, which is refused. Its hosts have one kernel, so they can share an ext4."""
    mount_lun(cluster.lab, LUN, tmp_path, FOLDER, cluster.lab.hosts)
    cluster.run("storage", "add", "folder", FOLDER)


class Witness:
    """A storage of this name, which is the disk witness. The guests are on another one."""

    def __init__(self, drill, medium):
        self.lab, self.medium, cluster = drill.lab, medium, drill.cluster
        if medium == "ceph":
            self.ceph = Ceph(cluster)
            self.ceph.add_storage()
        elif medium == "san":
            lun_lab.add_storage(cluster)
        else:
            add_folder(cluster, drill.out.parent)
        wait_known(cluster)
        assert cluster.json("quorum", "disk", "add", medium)["disk_state"] == "ready"

    def mount(self, host, cluster):
        """After that host's boot. No fstab mounts the folder."""
        if self.medium == "folder":
            device = self.lab.exec(cluster.host, "stat", "-c", "%Hd %Ld", FOLDER).stdout.strip()
            self.lab.exec(host, "sh", "-ec", f"mkdir -p {FOLDER}; mknod /dev/witness b {device}; mount -n /dev/witness {FOLDER}")

    def fail(self, hosts, fails):
        if self.medium == "ceph":
            self.ceph.run("hang" if fails else "unhang", "osd")
        for host in hosts:
            if self.medium == "san":
                self.lab.exec(host, "blockdev", "--setro" if fails else "--setrw", "/dev/lun1")
            elif self.medium == "folder":   # a bare mount point
                self.lab.exec(host, "sh", "-ec", f"mount --bind $(mktemp -dp /var/tmp) {FOLDER}" if fails else f"umount -l {FOLDER}")

    @contextlib.contextmanager
    def outage(self, hosts):
        try:
            self.fail(hosts, True)
            yield
        finally:
            self.fail(hosts, False)


@pytest.mark.telling
@lun_lab.with_lun
def test_a_power_cut(drill):
    """one of two hosts loses its power: with their shared LUN as the witness, the other one starts its VM"""
    Witness(drill, "san")
    wanted = drill.guests(1, on="host1", linux=0)
    wait_until(lambda: drill.cluster.status()["vms_protected"], 60, "the VM is protected")
    drill.cut("host1")
    drill.speak(wanted, elsewhere_than=["host1"])
    assert "watchdog" in drill.cluster.report()["proof"] and not drill.lab.bitten("host2")


@MEDIA
def test_outage_then_power_cut(drill, medium):
    """a disk witness fails and returns; then a power cut, and the survivor loses the witness"""
    cluster, witness = drill.cluster, Witness(drill, medium)
    wanted = drill.guests(2, on="host1", linux=0)
    with witness.outage(drill.lab.hosts):
        wait_state(cluster, "failing")
        assert "disk witness" in cluster.status()["unprotected_reason"]
        assert all("cannot be fenced" in loss["harm"] for loss in cluster.json("quorum")["losses"])
    wait_state(cluster, "ready")
    wait_until(lambda: cluster.status()["vms_protected"], 60, "the VMs are protected")
    drill.untouched(wanted)
    drill.cut("host1")
    drill.speak(wanted, elsewhere_than=["host1"])
    report = cluster.report()
    assert "watchdog" in report["proof"]
    drill.note(f"disk witness on {medium}: proven off after {report['fenced_us'] / 1e6:.1f} s")
    with witness.outage(["host2"]):
        time.sleep(RESET_S)
    drill.on("host1")
    witness.mount("host1", cluster)
    wait_state(cluster, "ready")
    assert not drill.lab.bitten("host2")


@MEDIA
def test_partition(drill, medium):
    """two hosts lose each other and keep their disk witness: the one with more VMs goes on, and the other boots and waits"""
    cluster, lab = drill.cluster, drill.lab
    witness = Witness(drill, medium)
    drill.set(apart_grace_s=TIE_S)
    kept = drill.guests(2, on="host2", linux=0)
    moved = drill.guests(1, on="host1", linux=0, stem="lone")
    cluster.host = "host2"
    drill.must_fence("host1")
    began = time.time()
    lab.run("drop", "host1", "host2")
    lab.run("drop", "host2", "host1")
    wait_until(lambda: cluster.nodes()["host1"]["state"] == "fencing", 60, "host1 is lost")
    assert "switch it off first" in cluster.run("fence", "confirm", "host1", "--yes", check=False).stderr
    status = cluster.run("status").stdout
    assert "but alive" in status and "fence confirm" not in status
    assert "but alive" in cluster.json("quorum")["disk_text"] and not cluster.nodes()["host1"]["proof_in_ms"]
    drill.speak(moved, elsewhere_than=["host1"])
    assert "needs a working witness" not in cluster.run("status").stdout
    assert lab.bitten("host1")[0] - began > TIE_S and not lab.bitten("host2")
    assert_reset_before_starts(lab, moved, "host1")
    assert not cluster.json("quorum", host="host1")["active"]
    witness.mount("host1", cluster)
    if medium != "ceph":    # whose key a host gets only as a member
        # No host has this name, so nothing is forced while the answer is awaited.
        force = "quorum", "force", "--yes", "--off", "nobody"
        wait_until(lambda: "host2" in cluster.run(*force, host="host1", check=False).stderr, 60, "host2 is seen to live", step=1)
    lab.run("undrop")
    cluster.wait_node("host1", "online")
    wait_state(cluster, "ready")
    drill.untouched(kept)


def test_the_survivors_clusterd_restarts(drill):
    """clusterd restarts before the disk witness has decided, with a snapshot that knows no witness: its VMs run on"""
    Witness(drill, "folder")
    wanted = drill.guests(1, on="host2", linux=0)
    drill.cut("host1")
    drill.signal("host2", "clusterd")
    time.sleep(drill.detection + RESET_S)
    assert not drill.lab.bitten("host2")
    drill.on("host1", wait=False)
    drill.all_online()
    drill.untouched(wanted)


@lun_lab.with_lun
def test_daemons_stop_and_a_drill(drill):
    """with a disk witness, a stopped clusterd or corosync resets nobody; the product's own drill passes"""
    cluster = drill.cluster
    Witness(drill, "san")
    wanted = drill.guests(2, linux=0)
    for program in "clusterd", "corosync":
        assert drill.stand_still("host2", program, drill.detection + RESET_S)
        drill.all_online()
        wait_state(cluster, "ready")
    assert not drill.lab.bitten("host2")
    drill.must_fence("host2")
    cluster.run("drill", "host2", "--yes", "--wait", timeout=400)
    drill.untouched(wanted)


@lun_lab.with_lun
def test_a_rolling_reboot(drill):
    """with a disk witness, both hosts reboot in turn and no watchdog fires"""
    Witness(drill, "san")
    wanted = drill.guests(2, linux=0)
    drill.may_fence(*drill.lab.hosts)
    for host, other in ("host1", "host2"), ("host2", "host1"):
        drill.cluster.host = other
        drill.cluster.run("roll", host, "--reboot", "only", "--wait", timeout=300)
        assert drill.lab.seen_off(host) and not drill.lab.bitten(host) and not drill.lab.bitten(other)
    wait_state(drill.cluster, "ready")
    drill.untouched(wanted)


def test_commands(drill):
    """what cannot be a disk witness is refused; it is exported, applied and removed"""
    cluster, lab = drill.cluster, drill.lab

    def refuses(words, *command):
        done = cluster.run(*command, check=False)
        assert done.returncode and words in " ".join(done.stderr.split()), done.stderr

    def forgets():
        wait_until(lambda: "disk witness" not in cluster.run("status").stdout, 60, "the condition has ended", step=1)

    wait_known(cluster)
    refuses("no such storage", "quorum", "disk", "add", "nothing")
    refuses("has no disk witness", "quorum", "disk", "remove")
    cluster.run("storage", "add", "vms", "/srv/vms")
    refuses("may wait for a dead host", "quorum", "disk", "add", "vms")
    forgets()
    witness = Witness(drill, "folder")
    refuses("quorum disk remove", "storage", "remove", "folder")
    refuses("already", "quorum", "disk", "add", "other")
    (lab.shared / "exported").write_text(cluster.run("export").stdout)
    with witness.outage(["host2"]):
        assert "not protected" in cluster.run("quorum", "disk", "remove").stdout.lower()
        refuses("writes do not show", "quorum", "disk", "add", "folder")
    assert not cluster.json("quorum")["disk"]
    forgets()
    lab.exec("host2", "sh", "-ec", "mkdir -p /var/lib/nfs; echo /export >/var/lib/nfs/etab")
    refuses("an NFS export", "quorum", "disk", "add", "folder")
    lab.exec("host2", "rm", "/var/lib/nfs/etab")
    cluster.run("apply", "/srv/vms/exported", "--yes")
    wait_state(cluster, "ready")
    assert "Disk witness folder: ready" in cluster.run("quorum").stdout
