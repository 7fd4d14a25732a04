"""The migration of stopped VMs with local disks."""

import filecmp
import signal

import pytest

from drills.phases import processes, send
from labkit import PATIENCE, wait_until
from local_disks import OWN, Writer, add_storage, files, on_host, refused
from test_host_replica import bring_back, cut, wait_replica, wait_round


@pytest.mark.hosts(2)
def test_a_stopped_vm_and_a_template_move(lab, cluster):
    add_storage(cluster)
    db = Writer(cluster, "db", f"{OWN}/db.qcow2", "/srv/vms/db.qcow2", f"{OWN}/db.raw")
    db.write()
    cluster.run("vm", "stop", "db", "--force", "--wait")
    move, foreign = ("vm", "migrate", "db", "host2", "--wait"), on_host(lab, "host2", f"{OWN}/db.raw")
    foreign.write_text("somebody else's")
    refused(cluster, "exists there already", "vm", "migrate", "db", "--dry-run")
    refused(cluster, "exists there already", *move)
    cluster.wait_settled()
    assert foreign.read_text() == "somebody else's"
    foreign.unlink()
    assert cluster.json("vm", "migrate", "db", "--dry-run")["target"] == "host2"
    lab.exec("host1", "qemu-img", "snapshot", "-c", "internal", f"{OWN}/db.qcow2")
    before = on_host(lab, "host1", f"{OWN}/db.qcow2").read_bytes()
    for host in "host2", "host1", "host2":
        cluster.run("vm", "migrate", "db", host, "--wait")
    same = on_host(lab, "host2", f"{OWN}/db.qcow2").read_bytes() == before
    assert same and foreign.stat().st_blocks * 512 < 1 << 20
    assert "local disks: on host2" in cluster.run("vm", "show", "db").stdout
    cluster.run("vm", "start", "db", "--wait")
    assert db.check() == "host2"

    lab.exec("host1", "mkdir", "/var/small")        # host2 lacks it, and cannot have the bases of its disks
    cluster.run("storage", "add", "small", "/var/small", "--local")
    Writer(cluster, "other", "/var/small/other.qcow2")
    cluster.run("set", "vm_folder", OWN)
    cluster.run("vm", "clone", "db", "model", "--live", "--wait")
    cluster.run("vm", "template", "model")
    cluster.run("vm", "migrate", "model", "--wait")
    cluster.run("vm", "clone", "model", "thin", "--wait")
    assert cluster.vms()["thin"]["disk_host"] == "host1"


@pytest.mark.hosts(2)
def test_a_move_to_the_copys_host_turns_the_replica(cluster):
    add_storage(cluster)
    db = Writer(cluster, "db")
    db.copy_hosts = "host1", "host2"
    cluster.run("replica", "add", "db", "host2", "--wait")
    db.write()
    cluster.run("vm", "stop", "db", "--force", "--wait")
    cluster.run("vm", "migrate", "db", "--wait")
    cluster.run("vm", "start", "db", "--wait")
    assert db.check() == "host2"
    db.write()
    wait_replica(cluster, copy_host="host1", old_disks=[])
    wait_round(cluster)
    cluster.run("vm", "stop", "db", "--force", "--wait")
    cluster.run("replica", "failover", "db", "--yes", "--wait")
    cluster.run("vm", "start", "db", "--wait")
    assert db.check() == "host1"


def stopped_behind_a_slow_link(lab, cluster):
    add_storage(cluster)
    disk = f"{OWN}/db.raw"
    Writer(cluster, "db", disk)
    cluster.run("vm", "stop", "db", "--force", "--wait")
    lab.exec("host1", "sh", "-ec", f"head -c 24M /dev/urandom | tee /srv/vms/same >{disk}")
    lab.exec("host1", "tc", "qdisc", "replace", "dev", "eth0", "root", "tbf", "rate", "32mbit", "burst", "64k", "latency", "20ms")
    return disk


def assert_one_whole_disk(cluster, operation, disk, keeper):
    lab, done = cluster.lab, cluster.run("op", "show", operation, "--wait", check=False)
    cluster.wait_settled()
    assert {host: files(lab, host) for host in lab.hosts if files(lab, host)} == {keeper: ["db.raw"]}, done.stdout + done.stderr
    assert cluster.vms()["db"]["disk_host"] == keeper
    assert filecmp.cmp(on_host(lab, keeper, disk), lab.shared / "same", shallow=False)


@pytest.mark.hosts(2)
def test_an_interrupted_copy_leaves_one_whole_disk(lab, cluster):
    disk = stopped_behind_a_slow_link(lab, cluster)

    def kill(host):
        return lambda _: send(processes(lab, host, "hypervisord"), signal.SIGKILL)
    for fault, keeper in ((lambda op: cluster.run("op", "cancel", op), "host1"), (lambda _: on_host(lab, "host1", disk).touch(), "host1"),
                          (kill("host2"), "host1"), (kill("host1"), "host2")):
        operation = cluster.json("vm", "migrate", "db")["op"]
        wait_until(lambda: files(lab, "host2"), PATIENCE, "the copy has begun")
        fault(operation)
        assert_one_whole_disk(cluster, operation, disk, keeper)


def test_a_power_cut_of_either_host_leaves_the_disk_at_the_source(lab, cluster):
    disk = stopped_behind_a_slow_link(lab, cluster)
    for setting in "fence_window_s", "quarantine_fences":
        cluster.run("set", setting, "0")
    cluster.host = "host3"
    for victim in "host2", "host1":
        operation = cluster.json("vm", "migrate", "db", "host2")["op"]
        wait_until(lambda: files(lab, "host2"), PATIENCE, "the copy has begun")
        cut(cluster, victim)
        bring_back(cluster, victim)
        assert_one_whole_disk(cluster, operation, disk, "host1")


def test_the_host_of_a_local_disk_tells_what_it_needs(lab, cluster):
    add_storage(cluster)
    Writer(cluster, "db")
    cluster.run("vm", "stop", "db", "--force", "--wait")
    Writer(cluster, "web", "/srv/vms/web.qcow2")
    cluster.run("vm", "migrate", "web", "host2", "--wait")
    grow = "disk", "resize", "web", "vda", "+1M", "--wait"
    cluster.run(*grow)
    lab.exec("host1", "qemu-img", "rebase", "-u", "-F", "qcow2", "-b", "/srv/vms/web.qcow2", f"{OWN}/db.qcow2")
    refused(cluster, "a disk of VM db", *grow)
    cluster.host = "host2"
    lab.off("host1")
    refused(cluster, "when its host answers (start host1)", *grow)
    refused(cluster, "try: hvcluster vm edit db", *grow)
    xml = cluster.run("vm", "show", "db", "--xml").stdout
    (lab.shared / "new.xml").write_text(xml.replace("</disk>", "<backingStore/></disk>"))
    cluster.run("vm", "edit", "db", "/srv/vms/new.xml", "--wait")
    cluster.run(*grow)
