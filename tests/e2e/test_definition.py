# SPDX-License-Identifier: GPL-2.0-or-later
"""Disks that a VM gets while it runs, by a backup tool or an administrator: its next start has them."""

import json
import time

import pytest

from labkit import PATIENCE, lineage, wait_until
from support import allow_slow_restarts

BASE, OVERLAY, MOVED = "/srv/vms/db.qcow2", "/srv/vms/db.backup.qcow2", "/srv/vms/db.moved.qcow2"
EXTRA = "/srv/vms/db.extra.img"
MAC = "52:54:00:00:00:77"
NIC = f"<interface type='user'><mac address='{MAC}'/><model type='virtio'/></interface>"


def disks(lab, host, name="db"):
    """{target: source} as libvirt has them now."""
    lines = lab.exec(host, "virsh", "domblklist", name).stdout.splitlines()[2:]
    return dict(line.split(None, 1) for line in lines if line.strip())


def snapshot(lab, host, file):
    lab.exec(host, "virsh", "snapshot-create-as", "db", "backup", "--disk-only", "--no-metadata",
             "--diskspec", f"vda,file={file}")


def known(cluster, *words):
    """The cluster would start it with these."""
    def says():
        xml = cluster.run("vm", "show", "db", "--xml").stdout
        return all(word in xml for word in words)
    wait_until(says, PATIENCE, f"the cluster knows of {words}")


def last_boot(lab):
    return lineage(lab.beats("db"))[-1]


def test_a_snapshot_outlives_the_host(lab, cluster):
    """The guest's writes since the snapshot are there after a fail-over; so they are after a stop."""
    cluster.run("vm", "add", *lab.mkguest("db"), "--wait")
    wait_until(lambda: len(lab.beats("db")) > 3, PATIENCE, "db speaks")
    host = cluster.vms()["db"]["node"]
    snapshot(lab, host, OVERLAY)
    known(cluster, OVERLAY)
    before = len(lab.beats("db"))
    wait_until(lambda: len(lab.beats("db")) > before + 3, PATIENCE, "db writes to its overlay")
    cluster.host = next(other for other in lab.hosts if other != host)
    lab.off(host)
    cluster.wait_running(["db"])
    wait_until(lambda: len(lineage(lab.beats("db"))) == 2, PATIENCE, "db speaks again")
    host = cluster.vms()["db"]["node"]
    assert disks(lab, host)["vda"] == OVERLAY

    # Changed right before it is stopped: nobody had the time to look.
    lab.exec(host, "truncate", "-s", "1M", EXTRA)
    (lab.shared / "nic.xml").write_text(NIC)
    lab.exec(host, "virsh", "attach-device", "db", "/srv/vms/nic.xml", "--live")
    lab.exec(host, "virsh", "attach-disk", "db", EXTRA, "vdb", "--driver", "qemu", "--subdriver", "raw", "--live")
    cluster.run("vm", "stop", "db", "--force", "--wait")
    cluster.run("vm", "start", "db", "--wait")
    host = cluster.vms()["db"]["node"]
    assert disks(lab, host) == {"vda": OVERLAY, "vdb": EXTRA}
    assert MAC in lab.exec(host, "virsh", "domiflist", "db").stdout
    changed = json.loads(cluster.run("vm", "show", "db", "--json").stdout)["changed"]
    assert changed == [f"disk vda is on {OVERLAY}", f"disk vdb is on {EXTRA}", f"interface {MAC} is attached"]


@pytest.mark.harmless
def test_a_disk_that_was_moved_and_a_medium_that_was_ejected(lab, cluster):
    """As after `blockcopy --pivot` and `change-media --eject`; a live migration takes them along."""
    path = lab.mkguest("db")[0]
    lab.exec("host1", "truncate", "-s", "1M", "/srv/vms/db.iso")
    cdrom = "<disk type='file' device='cdrom'><driver name='qemu' type='raw'/><source file='/srv/vms/db.iso'/>" \
        "<target dev='sdc' bus='sata'/><readonly/></disk>"
    lab.exec("host1", "sed", "-i", f"s|</devices>|{cdrom}</devices>|", path)
    cluster.run("vm", "add", path, "--wait")
    wait_until(lambda: len(lab.beats("db")) > 1, PATIENCE, "db speaks")
    host = cluster.vms()["db"]["node"]
    lab.exec(host, "virsh", "blockcopy", "db", "vda", MOVED, "--transient-job", "--wait", "--pivot")
    lab.exec(host, "virsh", "change-media", "db", "sdc", "--eject", "--live")
    known(cluster, MOVED)
    wait_until(lambda: "db.iso" not in cluster.run("vm", "show", "db", "--xml").stdout, PATIENCE, "the medium is out")
    to = next(other for other in lab.hosts if other != host)
    cluster.run("vm", "migrate", "db", "--to", to, "--wait")
    time.sleep(7)  # it is looked at there, too
    cluster.run("vm", "stop", "db", "--force", "--wait")
    cluster.run("vm", "start", "db", "--wait")
    assert disks(lab, cluster.vms()["db"]["node"]) == {"vda": MOVED, "sdc": "-"}


def test_a_chain_of_unreported_overlays_is_used_whole(lab, cluster):
    cluster.run("vm", "add", *lab.mkguest("db"), "--wait")
    wait_until(lambda: len(lab.beats("db")) > 3, PATIENCE, "db speaks")
    host = cluster.vms()["db"]["node"]
    cluster.host = next(other for other in lab.hosts if other != host)
    allow_slow_restarts(cluster)
    lab.signal(host, "clusterd", "STOP")
    for file in OVERLAY, MOVED:
        snapshot(lab, host, file)
        before = len(lab.beats("db"))
        wait_until(lambda: len(lab.beats("db")) > before + 2, PATIENCE, "db writes to its overlay")
    lab.off(host)
    wait_until(lambda: set(lab.guests().get("db", [])) - {host}, PATIENCE, "db runs elsewhere")
    assert disks(lab, cluster.wait_running(["db"])["db"]["node"])["vda"] == MOVED


def test_in_doubt_the_vm_is_held_until_somebody_decides(lab, cluster):
    """Two overlays that its host had no time to report: none is taken for the right one."""
    cluster.run("vm", "add", *lab.mkguest("db"), "--wait")
    wait_until(lambda: len(lab.beats("db")) > 3, PATIENCE, "db speaks")
    host = cluster.vms()["db"]["node"]
    cluster.host = next(other for other in lab.hosts if other != host)
    allow_slow_restarts(cluster)
    lab.signal(host, "clusterd", "STOP")
    snapshot(lab, host, OVERLAY)
    before = len(lab.beats("db"))
    wait_until(lambda: len(lab.beats("db")) > before + 2, PATIENCE, "db writes to its overlay")
    lab.exec(host, "cp", OVERLAY, MOVED)
    lab.off(host)
    wait_until(lambda: cluster.vms()["db"]["state"] == "failed", PATIENCE, "db is held")
    assert "hvcluster vm overlay db none" in cluster.vms()["db"]["reason"]
    cluster.run("vm", "overlay", "db", OVERLAY)
    cluster.wait_running(["db"])
    assert disks(lab, cluster.vms()["db"]["node"])["vda"] == OVERLAY
