"""After a migration or a change of snapshots, a host copy goes on without a comparison of the whole disks."""

import random
import re
import subprocess
from pathlib import Path

import pytest

from drills.phases import processes
from labkit import PATIENCE, wait_until
from local_disks import OWN, files, on_host
from test_copy_layers import disk_of, read
from test_host_replica import cut, replica, replicated, wait_replica, wait_round

BYTES = 64 << 20


class Copy:
    """The replica is paused except in catch_up(), so that each step has writes before and after it."""

    def __init__(self, lab, cluster, thin=False):
        noise = random.Random(1).randbytes(BYTES)

        def with_noise(xml):
            (lab.shared / "noise").write_bytes(noise)
            lab.exec("host1", "qemu-img", "convert", "-O", "qcow2", "/srv/vms/noise", f"{OWN}/db.qcow2")
            if thin:
                lab.exec("host1", "sh", "-ec", f"cd {OWN}; mv db.qcow2 base.qcow2; "
                         f"qemu-img create -f qcow2 -o extended_l2=on,cluster_size=128k -F qcow2 -b {OWN}/base.qcow2 db.qcow2")
            return xml
        self.lab, self.cluster, self.db = lab, cluster, replicated(cluster, edit=with_noise)
        self.db.data = bytearray(noise[:68 << 10] + self.db.data[68 << 10:72 << 10] + noise[72 << 10:])
        cluster.run("replica", "pause", "db")

    def do(self, *lines):
        for line in lines:
            if line == "write":
                self.db.write()
            else:
                verb, *rest = line.split()
                self.cluster.run("vm", verb, "db", *rest, "--wait")

    def read_by_keeper(self, host):
        """With its children that have ended. The sender reads no block whose hash it has not asked for."""
        return sum(int(re.search(r"rchar: (\d+)", Path(f"/proc/{pid}/io").read_text())[1])
                   for pid in processes(self.lab, host, "vm-replica"))

    def catch_up(self, *lines):
        """Returns the share of the disk that was read after these steps."""
        self.do(*lines)
        wait_replica(self.cluster, whole=True)
        host = replica(self.cluster)["copy_host"]
        before, wanted = self.read_by_keeper(host), self.lab.shared / "wanted"
        self.cluster.run("replica", "resume", "db")
        wait_round(self.cluster)
        self.cluster.run("replica", "pause", "db")
        wanted.write_bytes(self.db.data)
        [copy] = on_host(self.lab, host, OWN).glob("replica-*/vda.qcow2")
        wait_until(lambda: not subprocess.run(["qemu-img", "compare", "-qU", copy, wanted], check=False).returncode, PATIENCE, "the copy")
        share = (self.read_by_keeper(host) - before) / BYTES
        print(f"{share:.2f} after {lines}")
        return share

    def inode(self, host, pattern):
        [file] = on_host(self.lab, host, OWN).glob(pattern)
        return file.stat().st_ino

    def fail_over(self):
        self.cluster.host = replica(self.cluster)["copy_host"]
        self.do("stop --force")
        cut(self.cluster, self.cluster.vms()["db"]["disk_host"])
        self.cluster.run("replica", "failover", "db", "--yes", "--wait")
        self.do("start")
        same = disk_of(self.cluster) == self.db.data
        assert same and self.db.host() == self.cluster.host


def test_migrations(lab, cluster):
    copy = Copy(lab, cluster)
    assert copy.catch_up("write", "migrate host2", "write") < 0.3
    assert copy.catch_up("write", "stop --force", "migrate host1", "start", "write") < 0.3
    assert copy.catch_up("write", "migrate host3", "write") < 0.3
    assert copy.catch_up("write", "stop --force", "migrate host1") < 0.3
    copy.do("migrate host2")
    cluster.run("replica", "resync", "db")
    assert copy.catch_up() > 0.9


def test_migrations_with_a_snapshot(lab, cluster):
    copy = Copy(lab, cluster)
    assert copy.catch_up("write", "snapshot-create a", "write", "migrate host3", "write") < 0.3
    assert copy.catch_up("write", "stop --force", "migrate host2", "start", "write") < 0.3
    lowest = copy.inode("host2", "db.qcow2")
    assert copy.catch_up("write", "snapshot-create b", "write", "migrate host3", "write") < 0.3
    assert copy.inode("host2", "replica-*/vda.qcow2") == lowest
    assert all(file.startswith("replica-") for file in files(lab, "host2"))
    copy.fail_over()


@pytest.mark.hosts(2)
def test_migrations_of_a_thin_clone(lab, cluster):
    copy = Copy(lab, cluster, thin=True)
    top, base = copy.inode("host1", "db.qcow2"), read(lab, "host1", f"{OWN}/base.qcow2")
    assert copy.catch_up("write", "migrate host2", "write") < 0.3
    assert copy.inode("host1", "replica-*/vda.qcow2") == top
    assert copy.catch_up("write", "stop --force", "migrate host1", "start", "write") < 0.3
    assert copy.catch_up("snapshot-create a", "write", "migrate host2", "write") < 0.3
    same = read(lab, "host1", f"{OWN}/base.qcow2") == base
    assert same, "the base has other data"
    copy.fail_over()


@pytest.mark.hosts(2)
def test_snapshots(lab, cluster):
    copy = Copy(lab, cluster)
    assert copy.catch_up("write", "snapshot-create a", "write") < 0.3
    assert copy.catch_up("write", "snapshot-create b", "write", "snapshot-delete a --yes", "write") < 0.3
    assert copy.catch_up("write", "snapshot-delete b --yes", "write") < 0.3
    assert copy.catch_up("write", "stop --force", "snapshot-create c", "start", "write") < 0.3
    assert copy.catch_up("write", "stop --force", "snapshot-create d", "snapshot-delete c --yes", "snapshot-delete d --yes") < 0.3

    # The base keeps a sound bitmap of the same name, which lacks the write that the copy has got.
    then = bytearray(copy.db.data)
    assert copy.catch_up("snapshot-create e", "start", "write", "stop --force") < 0.3
    copy.db.data = then
    assert copy.catch_up("snapshot-revert e --yes", "snapshot-delete e --yes") > 0.9
