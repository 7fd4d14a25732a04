"""A local storage in a lab, and tiny guests on it whose writes are remembered."""

import itertools
import re
import subprocess
from pathlib import Path

from backups import write
from labkit import PATIENCE, wait_until

OWN = "/var/own"
TRASH = ".hvcluster-trash"
MIB = 8


def add_storage(cluster):
    for host in cluster.lab.hosts:
        cluster.lab.exec(host, "mkdir", OWN)
    cluster.run("storage", "add", "own", OWN, "--local")


def on_host(lab, host, path):
    """A host's own file, as seen from here."""
    return Path(lab.run("path", host).strip() + path)


def files(lab, host, with_trash=False):
    """All files and folders of a host's storage, but for the hidden ones."""
    top = on_host(lab, host, OWN)
    return sorted(str(path.relative_to(top)) for path in top.rglob("[!.]*") if with_trash or TRASH not in path.parts)


def base_copies(lab, host):
    """The bases that a host has only for its thin clones."""
    entries = on_host(lab, host, "/var/lib/hvcluster/base-copies").glob("*")
    return {re.search(rb"/var/[ -~]*?\.(qcow2|raw)", entry.read_bytes())[0].decode() for entry in entries}


def wait_swept(lab):
    """Until each copy of a base is named in the header of an image on its host."""
    def header(path):
        with path.open("rb") as file:
            return file.read(4096)

    def swept(host):
        try:
            return all(any(base.encode() in header(path) for path in on_host(lab, host, OWN).rglob("*.qcow2"))
                       for base in base_copies(lab, host))
        except FileNotFoundError:
            return False
    wait_until(lambda: all(map(swept, lab.hosts)), PATIENCE, "unused copies of bases are deleted")


def refused(cluster, text, *words):
    done = cluster.run(*words, check=False)
    assert done.returncode and text in done.stdout + done.stderr, done.stdout + done.stderr


class Writer:
    """Starts on host1. A disk's suffix is its format."""

    def __init__(self, cluster, name, *disks, options=(), edit=lambda xml: xml):
        self.cluster, self.lab, self.name = cluster, cluster.lab, name
        self.disks = disks or (f"{OWN}/{name}.qcow2",)
        self.data = bytearray(MIB << 20)
        self.copy_hosts = ()
        self.count = itertools.count(1)
        [path] = self.lab.mkguest(name, tiny=True, options=options)
        devices = ""
        for letter, disk in zip("abc", self.disks):
            kind = Path(disk).suffix[1:]
            self.lab.exec("host1", "qemu-img", "create", "-f", kind, disk, f"{MIB}M")
            devices += (f"<disk type='file' device='disk'><driver name='qemu' type='{kind}' cache='none'/>"
                        f"<source file='{disk}'/><target dev='vd{letter}' bus='virtio'/></disk>")
        xml = self.lab.shared / f"{name}.xml"
        xml.write_text(edit(xml.read_text().replace("</devices>", devices + "</devices>")))
        cluster.run("vm", "add", path, "--stopped", "--wait", host="host1")
        cluster.run("vm", "start", name, "host1", "--wait")

    def host(self):
        return self.cluster.wait_running([self.name], 3 * PATIENCE)[self.name]["node"]

    def write(self, host=None):
        """The next block of each disk, flushed."""
        number = next(self.count)
        for disk in range(len(self.disks)):
            write(self.lab, self.name, number, number * 68, disk, host=host)
        self.data[number * 68 << 10:(number * 68 + 4) << 10] = bytes([number]) * 4096

    def check(self):
        """The VM runs once, its host has all that was written, and no other but `copy_hosts` has anything. Returns that host."""
        self.host()
        self.cluster.wait_settled(3 * PATIENCE)
        host, raw = self.host(), self.lab.shared / "read.raw"
        wait_until(lambda: self.lab.guests().get(self.name) == [host], PATIENCE, "one QEMU")
        for disk in self.disks:
            file = on_host(self.lab, host, disk) if disk.startswith(OWN) else self.lab.shared / Path(disk).relative_to("/srv/vms")
            subprocess.run(["qemu-img", "convert", "-U", file, raw], check=True)
            same = raw.read_bytes() == self.data
            assert same, f"{disk} on {host} has other data"
        left = [(other, file) for other in self.lab.hosts if other not in (host, *self.copy_hosts) for file in files(self.lab, other)]
        assert not left, f"left over: {left}"
        return host

    def move(self, host):
        self.write()
        self.cluster.run("vm", "migrate", self.name, host, "--wait")
        assert self.check() == host
