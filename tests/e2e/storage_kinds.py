# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster with a storage of each kind, and VMs whose disks are compared with what was written to them.

STORAGES=shared,own,san leaves the other storages out, for a quick run of the tests of one kind.
"""

import contextlib
import os
import random
import re

import local_disks
import lun_lab
from backups import Backups, write
from ceph_lab import Ceph
from conftest import SANITIZERS, bindir, lab_name, running, sanitized
from labkit import PATIENCE, Cluster, Lab, wait_until
from moved_disks import contents, sources
from new_vms import KEY

MIB = 1 << 20
SHARED = "/srv/vms/shared"
# {storage: how its disks' sources begin}
PLACES = {"shared": f"{SHARED}/", "own": f"{local_disks.OWN}/", "ceph": "vms/", "san": f"{lun_lab.PLACE}/"}
PLACES = {name: place for name, place in PLACES.items() if name in os.environ.get("STORAGES", name).split(",")}


class Storages:
    """The setting vm_folder stays empty, so a command that needs more than the VM's own storage fails."""

    def __init__(self, cluster, ceph):
        self.cluster, self.lab, self.ceph = cluster, cluster.lab, ceph
        self.random = random.Random(1)
        (self.lab.shared / "shared").mkdir()
        cluster.run("storage", "add", "shared", SHARED)
        local_disks.add_storage(cluster)
        lun_lab.add_storage(cluster)
        if ceph:
            ceph.add_storage()
        self.backups = Backups(cluster)

    @classmethod
    @contextlib.contextmanager
    def in_new_lab(cls, with_ceph="ceph" in PLACES):
        with running(Lab(lab_name(), bindir=bindir(), env=SANITIZERS if sanitized() else "", luns=1, lun_mib=lun_lab.LUN_MIB), 2) as lab:
            cluster = Cluster(lab)
            cluster.protect()
            (lab.shared / "key.pub").write_text(KEY)
            yield cls(cluster, Ceph(cluster) if with_ceph else None)

    def everything(self):
        """With what is in the trash, but without the marks that outlast a deletion there by a minute."""
        own = {f"{host}:{path}" for host in self.lab.hosts for path in local_disks.files(self.lab, host, with_trash=True)}
        files = contents(self.lab, folders=f"{SHARED} {lun_lab.PLACE}", with_trash=True)
        found = own | files | set(lun_lab.volumes(self.lab)) | (self.ceph.objects() if self.ceph else set())
        return {name for name in found if not re.search(r"\.gone\.\d+\.\d+$", name)}

    def read(self, source):
        if not source.startswith("/"):
            return self.ceph.contents(source)
        host = "host1"
        if source.startswith(local_disks.OWN):
            self.cluster.wait_settled()
            [host] = [host for host in self.lab.hosts if local_disks.on_host(self.lab, host, source).exists()]
        self.lab.exec(host, "qemu-img", "convert", "-U", source, "/srv/vms/contents")
        return (self.lab.shared / "contents").read_bytes()

    def create(self, name, kind, *options):
        """A stopped VM from an image. The disk is larger than one object of Ceph, and has data in two."""
        data = os.urandom(MIB // 4) + bytes(4 * MIB) + os.urandom(MIB // 4)
        (self.lab.shared / "image.raw").write_bytes(data)
        self.cluster.run("vm", "create", name, "--storage", kind, "--image", "/srv/vms/image.raw", "--disk", "6M", "--memory", "32M",
                         *options, "--stopped", "--wait")
        return Vm(self, name, {"vda": data.ljust(6 * MIB, b"\0")})

    def remove_vms(self, before):
        """Nothing but `before` may be left. Ceph deletes the data of snapshots in the background."""
        self.cluster.empty_trash()
        for name, vm in sorted(self.cluster.vms().items(), key=lambda pair: pair[1]["state"] == "template"):
            if vm["state"] not in ("stopped", "template"):
                self.cluster.run("vm", "stop", name, "--force", "--wait")
            if self.cluster.json("vm", "snapshot-list", name).get("snapshots"):
                self.cluster.run("vm", "snapshot-delete", name, "--all", "--wait")
            Vm(self, name, {}).remove("--purge")
        try:
            wait_until(lambda: self.everything() <= before, PATIENCE, "the storages are empty", step=1)
        finally:
            assert not self.everything() - before


class Vm:
    def __init__(self, storages, name, disks):
        self.storages, self.cluster, self.name = storages, storages.cluster, name
        self.disks = {target: bytearray(data) for target, data in disks.items()}

    def do(self, verb, *words):
        return self.cluster.run("vm", verb, self.name, *words, "--wait").stdout

    def refuses(self, text, verb, *words):
        local_disks.refused(self.cluster, text, "vm", verb, self.name, *words, "--wait")

    def remove(self, *options):
        return self.do("remove", "--delete-disks", "--yes", *options)

    def source(self, target="vda"):
        return sources(self.cluster, self.name)[target]

    def as_now(self, name=None):
        return Vm(self.storages, name or self.name, self.disks)

    def clone(self, name, *options):
        self.do("clone", name, *options)
        return self.as_now(name)

    def add_disk(self, *settings):
        self.cluster.run("disk", "add", self.name, "1M", *settings)
        self.disks[f"vd{'abc'[len(self.disks)]}"] = bytearray(MIB)

    def write(self):
        for target, data in self.disks.items():
            byte, block = self.storages.random.randrange(1, 256), self.storages.random.randrange(len(data) // 4096)
            write(self.cluster.lab, self.name, byte, 4 * block, disk="abc".index(target[-1]))
            data[4096 * block:4096 * (block + 1)] = bytes([byte]) * 4096

    def run_and_write(self):
        self.do("start")
        self.write()
        self.do("stop", "--force")

    def check(self, *kinds):
        """One storage for all disks, or one for each."""
        found = {target: source for target, source in sources(self.cluster, self.name).items() if target != "vdz"}
        assert set(found) == set(self.disks)
        assert not lun_lab.open_in_guests(self.cluster.lab, lun_lab.PLACE), "a guest depends on lun-server"
        for (target, data), kind in zip(self.disks.items(), kinds * len(found)):
            assert found[target].startswith(PLACES[kind])
            same = self.storages.read(found[target]) == data       # pytest would print megabytes
            assert same, f"{target} of {self.name} has other data"
