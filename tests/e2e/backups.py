"""Backups of VMs in a lab, and what Debian's restic finds in them."""

import contextlib
import json
import os
import re
import shutil
import subprocess

from labkit import PATIENCE, wait_until

TARGET = "/srv/vms/backups"
PASSWORD = "correct horse"


class Backups:
    """The cluster's one target, a folder on the shared storage."""

    def __init__(self, cluster, *options):
        self.cluster, self.lab = cluster, cluster.lab
        self.folder = self.lab.shared / "backups"
        self.set_target(*options)

    def set_target(self, *options):
        (self.lab.shared / "password").write_text(PASSWORD + "\n")
        self.cluster.run("backups", "target", "add", "nas", TARGET, "--password-file", "/srv/vms/password", *options)

    def points(self, vm):
        return self.cluster.json("backups", "list", vm).get("points", [])

    def packs(self):
        return set(self.folder.glob("*/data/*/*"))

    @contextlib.contextmanager
    def damaged(self, vm):
        """For a restore that meets damage. The verification that follows rewrites the pack, so the whole repository is put back."""
        repository, whole = self.folder / self.points(vm)[0]["uuid"], self.lab.shared / "whole"
        subprocess.run(["cp", "-a", repository, whole], check=True)
        Damage(repository.glob("data/*/*"))
        yield
        wait_until(lambda: any(point["damaged"] for point in self.points(vm)), PATIENCE, "the verification")
        self.cluster.wait_settled()
        shutil.rmtree(repository)
        whole.rename(repository)

    def take(self, vm):
        """Returns the new point, with the cluster's sentence about it in "said"."""
        return self.named_in(vm, self.cluster.run("vm", "backup", vm, "--wait").stdout)

    def named_in(self, vm, said):
        [point] = [point for point in self.points(vm) if f"point {point['id']}" in said]
        return point | {"said": said}

    def begin(self, vm):
        """Returns the command, which waits for the backup's end."""
        return self.lab.start(self.cluster.host, "hvcluster", "vm", "backup", vm, "--wait",
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def finish(self, vm, command):
        said, _ = command.communicate(timeout=3 * PATIENCE)
        assert command.returncode == 0, said
        return self.named_in(vm, said)

    def has_open_job(self, vm):
        [host] = self.lab.guests().get(vm, [None])
        return host and self.lab.exec(host, "virsh", "backup-dumpxml", vm, check=False).returncode == 0

    def wait_open_job(self, vm):
        wait_until(lambda: self.has_open_job(vm), PATIENCE, f"a backup job of libvirt on {vm}")

    def restic(self, point, *words):
        env = os.environ | {"RESTIC_PASSWORD": PASSWORD, "RESTIC_REPOSITORY": str(self.folder / point["uuid"])}
        done = subprocess.run(["restic", "--no-cache", "--no-lock", *words], env=env, capture_output=True, check=False, timeout=PATIENCE)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def check(self, point):
        self.restic(point, "check", "--read-data")

    def disk(self, point, name="vda"):
        return subprocess.run(["tar", "-xO"], input=self.restic(point, "dump", point["snapshot"], f"/{name}"), capture_output=True,
                              check=True).stdout

    def restore(self, point, name):
        """The first disk of a copy."""
        self.cluster.run("vm", "restore", point["uuid"], point["id"], "--as", name, "--folder", "/srv/vms", "--wait")
        return contents(self.cluster, name)


class Damage:
    """A changed byte in the largest of these packs."""

    def __init__(self, packs):
        self.pack = max(packs, key=lambda file: file.stat().st_size)
        self.flip()

    def flip(self):
        with open(self.pack, "r+b") as file:
            middle = self.pack.stat().st_size // 2
            os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, middle)[0] ^ 1]), middle)


def mib_read(point):
    number, unit = re.search(r": ([\d.]+) (\w+) read", point["said"]).groups()
    return float(number) * {"B": 2 ** -20, "bytes": 2 ** -20, "KiB": 2 ** -10, "MiB": 1}[unit]


def disk_file(cluster, vm):
    return re.search(r"<source file=.([^'\"]*\.qcow2)", cluster.run("vm", "show", vm, "--xml").stdout)[1]


def contents(cluster, vm):
    """Of the first disk, read by qemu-img."""
    cluster.lab.exec(cluster.host, "qemu-img", "convert", "-U", disk_file(cluster, vm), "/srv/vms/contents")
    return (cluster.lab.shared / "contents").read_bytes()


def bitmaps(lab, vm):
    said = lab.exec(lab.guests()[vm][0], "virsh", "qemu-monitor-command", vm, '{"execute":"query-named-block-nodes"}').stdout
    return [bitmap["name"] for node in json.loads(said)["return"] if not node["ro"] for bitmap in node.get("dirty-bitmaps", [])]


def add_tiny(cluster, name, mib=8, filled=4):
    """A tiny guest whose disk begins with so many MiB that do not compress."""
    lab = cluster.lab
    [path] = lab.mkguest(name, tiny=True)
    lab.give_disk(name)
    raw = lab.shared / "contents"
    raw.write_bytes(os.urandom(filled << 20))
    os.truncate(raw, mib << 20)
    subprocess.run(["qemu-img", "convert", "-O", "qcow2", raw, lab.shared / f"{name}.qcow2"], check=True)
    cluster.run("vm", "add", path, "--wait")


def write(lab, vm, byte, kib, disk=0, length="4k", host=None):
    """QEMU writes for the guest. A VM that migrates has two, and `host` is its source."""
    lines = [f"qemu-monitor-command {vm} --hmp 'qemu-io -d /machine/peripheral/virtio-disk{disk}/virtio-backend \"{command}\"'"
             for command in (f"write -P {byte} {kib}k {length}", "flush")]
    assert not lab.exec(host or lab.guests()[vm][0], "virsh", ";".join(lines)).stdout.strip()
