# SPDX-License-Identifier: GPL-2.0-or-later
"""A tiny guest whose disk moves. QEMU writes numbered records for it, and qemu-io reads them from the disk that the cluster names."""

from ceph_lab import MONITOR
from labkit import PATIENCE, wait_until
from local_disks import TRASH

STORAGES = "old", "new"
BALLAST = "-P 255 16M 16M"      # makes a copy last


def add_storages(cluster):
    for name in STORAGES:
        (cluster.lab.shared / name).mkdir()
        cluster.run("storage", "add", name, f"/srv/vms/{name}")
    wait_until(lambda: all(host["state"] == "shown" for one in cluster.json("storage", "list")["storages"] for host in one["hosts"]),
               PATIENCE, "the hosts have the storages")


def contents(lab, host="host1", folders="/srv/vms/old /srv/vms/new", with_trash=False):
    """Files, and folders without any."""
    skipped = "" if with_trash else f"-name {TRASH} -prune -o"
    found = lab.exec(host, "sh", "-c", f"find {folders} -mindepth 1 {skipped} ! -name '.*' -print").stdout.split()
    return {path for path in found if not any(other.startswith(f"{path}/") for other in found)}


def volumes(lab, ceph):
    return contents(lab) | {f"vms/{name}" for name in (ceph.images() if ceph else ())}


def sources(cluster, name):
    return {disk["target"]: disk["source"] for disk in cluster.json("disk", "list", name)["disks"] if disk["source"]}


class Mover:
    def __init__(self, cluster, name, kind="qcow2", base=None, folder="/srv/vms/old", lun=None):
        self.cluster, self.lab, self.name, self.records = cluster, cluster.lab, name, 0
        disk = lun or f"{folder}/{name}.{kind}"
        if not lun:
            self.lab.exec("host1", "qemu-img", "create", "-f", kind, *(["-F", "qcow2", "-b", base] if base else []), disk, "128M")
        if not base:
            self.lab.exec("host1", "qemu-io", "-f", kind, "-c", f"write {BALLAST}", disk)
        [path], file = self.lab.mkguest(name, tiny=True), self.lab.shared / f"{name}.xml"
        device = f"<disk type='file'><driver type='{kind}' cache='none'/><source file='{disk}'/><target dev='vda' bus='virtio'/></disk>"
        if lun:
            device = device.replace("type='file'", "type='block'").replace("file=", "dev=")
        file.write_text(file.read_text().replace("</devices>", f"{device}</devices>"))
        cluster.run("vm", "add", path, "--stopped", "--wait")

    @property
    def disk(self):
        return sources(self.cluster, self.name)["vda"]

    @property
    def host(self):
        return self.cluster.vms()[self.name]["node"]

    def do(self, verb, *words):
        self.cluster.run("vm", verb, self.name, *words, "--wait")

    def move(self, *words, check=True):
        return self.cluster.run("disk", "move", self.name, "vda", *words, "--wait", check=check)

    def write(self, host):
        """One more synced record."""
        self.records += 1
        self.guest_does(host, f"write {self.record(self.records)}")

    def guest_does(self, host, write):
        lines = [f"qemu-monitor-command {self.name} --hmp 'qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend \"{command}\"'"
                 for command in (write, "flush")]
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


class Layered(Mover):
    """Also remembers the bytes of each snapshot."""

    def __init__(self, *words, **options):
        super().__init__(*words, **options)
        self.sums, self.counts = {}, {}

    def sum_of(self, file):
        script = f"qemu-img convert -U {file} /run/flat; cksum </run/flat; rm /run/flat"
        return self.lab.exec("host1", "sh", "-ec", script).stdout

    def snapshot_files(self):
        return {one["name"]: one["disks"][0]["file"] for one in self.cluster.json("vm", "snapshot-list", self.name).get("snapshots", [])}

    def take(self, name, *options):
        self.do("snapshot-create", name, *options)
        self.sums[name], self.counts[name] = self.sum_of(self.snapshot_files()[name]), self.records

    def revert(self, name):
        self.do("snapshot-revert", name)
        self.records = self.counts[name]
        assert self.sum_of(self.disk) == self.sums[name]

    def branch_out(self):
        """The running VM descends from "cold" and "late". "warm" has memory, and is a side branch."""
        self.take("cold")
        self.do("start")
        self.guest_does(self.host, "write -P 7 100M 1M")
        self.take("warm", "--with-memory")
        self.revert("cold")
        self.write(self.host)
        self.take("late")
        self.write(self.host)

    def verify(self, ceph=None):
        super().verify(ceph)
        assert {name: self.sum_of(file) for name, file in self.snapshot_files().items()} == self.sums
