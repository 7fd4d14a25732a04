# SPDX-License-Identifier: GPL-2.0-or-later
"""A tiny guest whose disk moves. QEMU writes numbered records for it, and qemu-io reads them from the disk that the cluster names."""

from ceph_lab import MONITOR
from labkit import PATIENCE, wait_until

STORAGES = "old", "new"
BALLAST = "-P 255 16M 16M"      # makes a copy last


def add_storages(cluster):
    for name in STORAGES:
        (cluster.lab.shared / name).mkdir()
        cluster.run("storage", "add", name, f"/srv/vms/{name}")
    wait_until(lambda: all(host["state"] == "shown" for one in cluster.json("storage", "list")["storages"] for host in one["hosts"]),
               PATIENCE, "the hosts have the storages")


def contents(lab, host="host1", folders="/srv/vms/old /srv/vms/new"):
    """Files, and folders without any."""
    found = lab.exec(host, "sh", "-c", f"find {folders} -mindepth 1 ! -name '.*'").stdout.split()
    return {path for path in found if not any(other.startswith(f"{path}/") for other in found)}


def volumes(lab, ceph):
    return contents(lab) | {f"vms/{name}" for name in (ceph.images() if ceph else ())}


def sources(cluster, name):
    return {disk["target"]: disk["source"] for disk in cluster.json("disk", "list", name)["disks"] if disk["source"]}


class Mover:
    def __init__(self, cluster, name, kind="qcow2", base=None, folder="/srv/vms/old"):
        self.cluster, self.lab, self.name, self.records = cluster, cluster.lab, name, 0
        disk = f"{folder}/{name}.{kind}"
        self.lab.exec("host1", "qemu-img", "create", "-f", kind, *(["-F", "qcow2", "-b", base] if base else []), disk, "128M")
        if not base:
            self.lab.exec("host1", "qemu-io", "-f", kind, "-c", f"write {BALLAST}", disk)
        [path], file = self.lab.mkguest(name, tiny=True), self.lab.shared / f"{name}.xml"
        device = f"<disk type='file'><driver type='{kind}' cache='none'/><source file='{disk}'/><target dev='vda' bus='virtio'/></disk>"
        file.write_text(file.read_text().replace("</devices>", f"{device}</devices>"))
        cluster.run("vm", "add", path, "--stopped", "--wait")

    @property
    def disk(self):
        return sources(self.cluster, self.name)["vda"]

    def do(self, verb, *words):
        self.cluster.run("vm", verb, self.name, *words, "--wait")

    def move(self, *words, check=True):
        return self.cluster.run("disk", "move", self.name, "vda", *words, "--wait", check=check)

    def write(self, host):
        """One more synced record."""
        self.records += 1
        lines = [f"qemu-monitor-command {self.name} --hmp 'qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend \"{command}\"'"
                 for command in (f"write {self.record(self.records)}", "flush")]
        assert not self.lab.exec(host, "virsh", ";".join(lines)).stdout.strip()

    @staticmethod
    def record(number):
        return f"-P {number % 250 + 1} {number * 16}k 4k"

    def verify(self, ceph=None):
        disk = self.disk
        if not disk.startswith("/"):
            disk = f"rbd:{disk}:id=hv:conf=/dev/null:mon_host={MONITOR}:key={ceph.key}"
        reads = [f"-cread {place}" for place in (BALLAST, *map(self.record, range(1, self.records + 1)))]
        assert "failed" not in self.lab.exec("host1", "qemu-io", "-r", "-U", *reads, disk).stdout
