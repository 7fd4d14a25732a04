"""Writers that must stay out of an image, or in it: fenced hosts, and clients outside the cluster."""

import pytest

from backups import write
from ceph_lab import BLOCKLIST_RIGHTS
from labkit import PATIENCE, wait_until
from test_ceph import qemu_of, start_on
from test_storages import refused

HOST3 = "10.77.1.3:0/0"


def blocked(ceph):
    return dict(line.split() for line in ceph.blocklist())


def test_a_host_that_was_wrongly_confirmed_off_cannot_write(lab, cluster, ceph):
    def try_writes(byte=9):
        for name in "db", "outsider":
            lab.exec("host3", "timeout", 10, "virsh", "qemu-monitor-command", name, "--hmp",
                     f'qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend "write -P {byte} 0 4k"', check=False)
            assert ceph.contents(f"vms/{name}")[0] == 1

    assert BLOCKLIST_RIGHTS in ceph.try_storage(options=["--blocklist"]).stderr
    ceph.allow_blocklist()
    ceph.add_storage(options=["--blocklist"])
    assert ceph.storage()["blocklist"] and not ceph.blocklist()
    start_on(cluster, ceph.guest("db"), "db", "host3")
    outsider = ceph.guest("outsider")
    ceph.rbd("feature", "disable", "vms/outsider", "fast-diff", "object-map", "exclusive-lock")  # such a client would write again
    lab.exec("host3", "virsh", "create", outsider)
    try_writes(1)

    cluster.run("disarm")
    lab.run("cut", "host3", "cluster")
    cluster.wait_node("host3", "lost")
    assert not ceph.blocklist()
    cluster.run("fence", "confirm", "host3", "--yes")
    cluster.run("arm")
    wait_until(lambda: blocked(ceph).get(HOST3, "").startswith("2100-"), PATIENCE, "the entry")
    wait_until(lambda: len(lab.guests()["db"]) == 2, PATIENCE, "the second QEMU")
    try_writes()

    lab.run("join", "host3", "cluster")
    wait_until(lambda: "host3" not in lab.guests()["db"], PATIENCE, "the end of the former QEMU")
    wait_until(lambda: "stays on Ceph's blocklist until VM" in cluster.run("status", check=False).stdout, PATIENCE, "the reason")
    try_writes()
    lab.exec("host3", "kill", "-KILL", qemu_of(lab, "host3", "outsider"))
    ceph.wait_storage("shown")
    assert HOST3 not in blocked(ceph)
    cluster.run("vm", "migrate", "db", "host3", "--wait")
    write(lab, "db", 2, 0)

    cluster.run("set", "after_fence", "off")
    lab.off("host3")
    wait_until(lambda: HOST3 in blocked(ceph), PATIENCE, "the entry after a real fence")
    lab.on("host3")
    cluster.wait_node("host3", "online")
    wait_until(lambda: HOST3 not in blocked(ceph), PATIENCE, "the host's return")
    ceph.wait_storage("shown")

    ceph.ceph("osd", "blocklist", "add", HOST3)
    wait_until(lambda: "this host is on Ceph's blocklist" in cluster.run("status", check=False).stdout, PATIENCE, "the fault")
    assert HOST3 in blocked(ceph), "an administrator's entry stays"


@pytest.mark.hosts(2)
def test_a_silent_client_outside_the_cluster_keeps_its_lock(lab, cluster, ceph):
    ceph.never_expire_locks()
    assert ceph.try_storage(options=["--hosts", "host1"]).returncode == 0
    wait_until(lambda: ceph.storage()["hosts"][0]["usable"], PATIENCE, "the storage")
    ceph.run("secret", "host2")
    cluster.run("vm", "add", ceph.guest("db"), "--stopped")
    lab.exec("host2", "virsh", "create", ceph.guest("outsider", image="db"))
    write(lab, "outsider", 1, 0)
    lab.exec("host2", "kill", "-STOP", qemu_of(lab, "host2", "outsider"))
    refused(cluster, "is being written by client.", "vm", "start", "db", "--wait")
    lab.exec("host2", "kill", "-CONT", qemu_of(lab, "host2", "outsider"))
    write(lab, "outsider", 2, 0)
    assert not ceph.blocklist() and ceph.contents("vms/db")[0] == 2
