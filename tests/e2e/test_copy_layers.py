"""A VM with a copy on another host has snapshots, is a thin clone, and is cloned while it runs."""

import re
import signal
import time
import xml.etree.ElementTree as ElementTree
from concurrent.futures import ThreadPoolExecutor

import pytest

from drills.phases import processes, send
from labkit import PATIENCE, wait_until
from local_disks import OWN, Writer, add_storage, files, on_host, refused
from recorder import Recorder, records_in
from test_host_replica import bring_back, cut, replica, replicated, wait_protection, wait_replica, wait_round
from test_roll import write_program


def read(lab, host, file):
    """On the host, because an overlay names its base by a path there."""
    lab.exec(host, "sh", "-ec", f"qemu-img convert -U {file} /srv/vms/read.raw")
    return (lab.shared / "read.raw").read_bytes()


def disk_of(cluster, name="db"):
    source = ElementTree.fromstring(cluster.run("vm", "show", name, "--xml").stdout).find("devices/disk/source")
    return read(cluster.lab, cluster.vms()[name]["disk_host"], source.get("file"))


def snapshots_of(cluster):
    host = cluster.vms()["db"]["disk_host"]
    return {one["name"]: [read(cluster.lab, host, disk["file"]) for disk in one["disks"]]
            for one in cluster.json("vm", "snapshot-list", "db")["snapshots"]}


def said(done):
    return " ".join((done.stdout + done.stderr).split())


@pytest.mark.hosts(2)
def test_the_copy_follows_a_revert_and_a_failover_says_that_it_loses_the_snapshots(lab, cluster):
    db = replicated(cluster, "--max-loss", "10m")
    first = bytes(db.data)
    assert "loses its snapshots" in said(cluster.run("vm", "snapshot-create", "db", "a", "--wait"))
    db.write()
    cluster.run("vm", "clone", "db", "twin", "--live", "--wait")
    assert disk_of(cluster, "twin") == db.data
    cluster.run("vm", "remove", "twin", "--delete-disks", "--yes", "--wait")
    cluster.run("vm", "snapshot-create", "db", "b", "--wait")
    wait_round(cluster)
    cluster.run("vm", "snapshot-revert", "db", "a", "--wait")
    db.data = bytearray(first)
    db.write()
    wait_round(cluster)
    assert "2 snapshots" in wait_protection(cluster, "protected")
    assert "2 snapshots" in said(cluster.run("what-if", "lose", "host1"))

    cut(cluster, "host1")
    assert db.host() == "host2" and disk_of(cluster) == db.data and not snapshots_of(cluster)
    assert "2 snapshots" in said(cluster.run("events"))
    cluster.run("vm", "snapshot-create", "db", "c", "--wait")       # the disk gets a name that host1 has never seen
    bring_back(cluster, "host1")
    wait_replica(cluster, automatic=True, old_disks=["host1"])
    assert read(lab, "host1", f"{OWN}/before-failover-*/vda.qcow2") == db.data
    assert read(lab, "host1", f"{OWN}/before-failover-*/snapshot-*-db.qcow2") == first
    cluster.run("replica", "discard", "db", "--yes", "--wait")
    cluster.run("vm", "snapshot-delete", "db", "c", "--wait")
    cluster.run("replica", "remove", "db", "--wait")
    assert not files(lab, "host1") and len(files(lab, "host2")) == 1 and disk_of(cluster) == db.data


# qemu-img with the two words in the file `hold` stops before it has ended. The mount ends with the host's power.
HOLD_QEMU_IMG = """cp /usr/bin/qemu-img /run/qemu-img.real
cat >/run/qemu-img <<'END'
#!/bin/sh
[ "$1 $2" = "$(cat /srv/vms/hold 2>/dev/null)" ] || exec /run/qemu-img.real "$@"
if [ "$1" = rebase ]; then shift; set -- rebase -u "$@"; fi     # the base is dropped, but its data was not flushed
/run/qemu-img.real "$@" || exit
mv /srv/vms/hold /srv/vms/held
while [ -e /srv/vms/held ]; do sleep 0.1; done
END
chmod +x /run/qemu-img
mount -n --bind /run/qemu-img /usr/bin/qemu-img
"""


def test_no_death_while_layers_become_the_copy_loses_a_write(lab, cluster):
    db = replicated(cluster, "--max-loss", "10m")
    cluster.run("vm", "snapshot-create", "db", "a", "--wait")
    for _ in range(20):     # the middle layer is the largest
        db.write()
    cluster.run("vm", "snapshot-create", "db", "b", "--wait")
    for host in "host1", "host2":
        lab.exec(host, "sh", "-ec", HOLD_QEMU_IMG)
    for victim, verb in ("vm-replica", "rebase -p"), ("hypervisord", "commit -p"), ("clusterd", "commit -p"), ("power", "rebase -p"):
        former = db.host()
        db.write()
        (lab.shared / "hold").write_text(verb)
        cluster.run("vm", "migrate", "db", replica(cluster)["copy_host"], "--wait")
        wait_until((lab.shared / "held").exists, PATIENCE, "the former host merges the chain")
        if victim == "power":
            cut(cluster, former)
            bring_back(cluster, former)
        else:
            send(processes(lab, former, victim), signal.SIGKILL)
        (lab.shared / "held").unlink()
        wait_replica(cluster, automatic=True, copy_host=former, old_disks=[])
        assert all(file.startswith("replica-") and "partial" not in file for file in files(lab, former))
        same = read(lab, former, f"{OWN}/replica-*/vda.qcow2") == db.data
        assert same, f"the copy has other data after the death of {victim}"
    cluster.run("vm", "stop", "db", "--force", "--wait")
    cut(cluster, cluster.vms()["db"]["disk_host"])
    refused(cluster, "loses its snapshots", "vm", "start", "db")
    cluster.run("replica", "failover", "db", "--yes", "--wait")
    cluster.run("vm", "start", "db", "--wait")
    assert db.host() == former and disk_of(cluster) == db.data


@pytest.mark.hosts(2)
@pytest.mark.parametrize("user", ["image", "vm"])
def test_layers_that_another_image_or_vm_needs_are_not_merged(lab, cluster, user):
    db = replicated(cluster)
    if user == "vm":
        Writer(cluster, "reader", f"{OWN}/linked.qcow2", edit=lambda xml: xml.replace("</disk>", "<readonly/></disk>"))
        cluster.run("vm", "stop", "reader", "--force", "--wait")
    for _ in range(10):
        db.write()
    cluster.run("vm", "snapshot-create", "db", "a", "--wait")
    first = bytes(db.data)
    db.write()
    lab.exec("host1", "sh", "-ec", HOLD_QEMU_IMG)
    (lab.shared / "hold").write_text("bitmap --add")        # the migration itself would refuse the image
    cluster.run("vm", "migrate", "db", "host2", "--wait")
    wait_until((lab.shared / "held").exists, PATIENCE, "the former host's chore")
    link = ("ln", "-sf") if user == "vm" else ("qemu-img", "create", "-f", "qcow2", "-F", "qcow2", "-b")
    lab.exec("host1", *link, f"{OWN}/db.qcow2", f"{OWN}/linked.qcow2")
    (lab.shared / "held").unlink()
    wait_replica(cluster, whole=True, copy_host="host1")
    same = [read(lab, "host1", f"{OWN}/{name}.qcow2") for name in ("linked", "replica-*/vda")] == [first, db.data]
    assert same


def thin_recorder(lab, cluster):
    add_storage(cluster)
    guest = Recorder(cluster, "golden", add=False)
    lab.exec("host1", "sh", "-ec", f"mv /srv/vms/golden-vd?.qcow2 {OWN}; sed -i s,/srv/vms/golden-vd,{OWN}/golden-vd,g /srv/vms/golden.xml")
    cluster.run("set", "vm_folder", OWN)
    cluster.run("vm", "add", "/srv/vms/golden.xml", "--stopped", "--wait", host="host1")
    cluster.run("vm", "template", "golden")
    cluster.run("vm", "clone", "golden", "db", "--start", "--wait")
    guest.name = "db"
    return guest


def test_a_thin_clone_with_snapshots_goes_through_a_roll_a_shutdown_and_a_power_cut(lab, cluster):
    guest = thin_recorder(lab, cluster)
    cluster.host = "host3"
    boot = guest.listen(cluster).boot
    cluster.run("vm", "snapshot-create", "db", "a", "--wait")
    cluster.run("replica", "add", "db", "host2", "--max-loss", "10m", "--wait")
    cluster.run("vm", "snapshot-create", "db", "b", "--wait")
    snapshots = snapshots_of(cluster)
    assert 0 < len(records_in(snapshots["a"][0])) < len(records_in(snapshots["b"][0]))
    wait_protection(cluster, "protected")

    for host in lab.hosts:
        write_program(lab, host, "")
    cluster.run("roll", "--wait", timeout=10 * PATIENCE)
    assert guest.listen(cluster).boot == boot
    wait_replica(cluster, automatic=True, old_disks=[])

    cluster.run("shutdown", "--yes", check=False)
    wait_until(lambda: all(lab.run("power", host).strip() == "off" for host in lab.hosts), 3 * PATIENCE, "all hosts are off")
    with ThreadPoolExecutor() as pool:
        list(pool.map(lab.on, lab.hosts))
    wait_until(lambda: lab.guests().get("db"), 3 * PATIENCE, "the VM's start")
    again = guest.listen(cluster)
    assert min(again.found) >= guest.acked(boot)
    same = snapshots_of(cluster) == snapshots
    assert same, "a snapshot has other data"

    wait_protection(cluster, "protected")
    wait_round(cluster)
    shown, cut_at = replica(cluster), time.time()
    cluster.host = shown["copy_host"]
    cut(cluster, cluster.vms()["db"]["node"])
    found = min(guest.listen(cluster).found)
    lost_s = int(re.search(r"lacks the writes of up to (\d+) s", said(cluster.run("events")))[1])
    assert found >= guest.acked(again.boot, max(shown["point_wall_ms"] / 1000, cut_at - lost_s)) > 0
    assert "golden-vda" not in cluster.run("vm", "show", "db", "--xml").stdout
    cluster.run("vm", "stop", "db", "--force", "--wait")
    assert len(records_in(disk_of(cluster))) >= found


@pytest.mark.hosts(2)
def test_old_disks_have_the_overlay_that_a_forced_quorum_has_forgotten(lab, cluster):
    db = replicated(cluster, "--max-loss", "10m")
    wait_protection(cluster, "protected")
    cluster.host = "host1"
    cut(cluster, "host2")
    cluster.run("vm", "snapshot", "create", "db", "late", "--wait")
    assert "deletes the reverted state" in said(cluster.run("vm", "snapshot", "revert", "db", "late", "--dry-run"))
    db.write()
    latest = disk_of(cluster)
    lab.off("host1")
    lab.on("host2")
    cluster.host = "host2"
    wait_until(lambda: not cluster.run("quorum", "force", "--off", "host1", "--yes", check=False).returncode, PATIENCE, "the force")
    cluster.wait_running(["db"])
    bring_back(cluster, "host1")
    wait_protection(cluster, "protected")
    [found] = on_host(lab, "host1", OWN).glob("before-failover-*/found-*")
    assert read(lab, "host1", f"{OWN}/{found.parent.name}/{found.name}") == latest
    assert not list(on_host(lab, "host1", OWN).glob("db*.qcow2"))
    cluster.run("replica", "discard", "db", "--yes", "--wait")
    assert not found.exists()
