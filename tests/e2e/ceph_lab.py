"""A real Ceph in a lab (tests/lab/lab-ceph), and guests on it."""

import json
import os
import shutil
import subprocess
from pathlib import Path

import pytest

from labkit import HERE, PATIENCE, wait_until

MONITOR = "10.77.1.200"
BLOCKLIST_RIGHTS = 'profile rbd, allow command "osd blocklist", allow command "osd blocklist ls"'
SECOND_MONITOR = "10.77.1.201"
SECRET = "11111111-2222-4333-8444-555555555555"
TRASH_INDEX = "hvcluster/trash"     # stays when the trash is empty


class Ceph:
    """The pool vms, with the user hv."""

    def __init__(self, cluster, second=False):
        if not shutil.which("ceph-osd"):
            pytest.skip("Ceph is not installed: tests/packages/install ceph")
        self.cluster, self.lab = cluster, cluster.lab
        self.env = {"LAB_NAME": self.lab.name, "SECOND": "1" * second}
        self.run("up")
        self.key = Path(f"/var/lib/hvlab/{self.lab.name}/ceph{self.env['SECOND']}/hv.key").read_text().strip()

    def run(self, *words):
        done = subprocess.run([HERE / "lab-ceph", *map(str, words)], env=os.environ | self.env,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=3 * PATIENCE, check=False)
        assert done.returncode == 0, done.stderr.decode()
        return done.stdout

    def ceph(self, *words):
        return self.run("do", "ceph", *words).decode()

    def rbd(self, *words):
        return self.run("do", "rbd", *words)

    def images(self):
        return self.rbd("ls", "vms").decode().split()

    def half_remove(self, moment, *names):
        self.run("do", "/usr/bin/python3", Path(__file__).with_name("half_remove.py"), moment, *names)

    def rados(self, *words):
        return self.run("do", "rados", "-p", "vms", *words)

    def small_files(self):
        """Without the records of images that exist."""
        usual = {TRASH_INDEX, *(f"hvcluster/{image}/.hvcluster-record" for image in self.images())}
        return [name for name in self.rados("ls").decode().splitlines() if name.startswith("hvcluster/") and name not in usual]

    def objects(self):
        """Those of the pool itself and of the hosts' probes are left out."""
        names = {line.split()[-1] for line in self.rados("--all", "ls").decode().splitlines()}
        return {name for name in names if not name.startswith("hvcluster-probe")} - {"rbd_directory", "rbd_info", "rbd_trash", TRASH_INDEX}

    def contents(self, image):
        return self.rbd("export", "--no-progress", image, "-")

    def snapshots(self, image):
        return [snapshot["name"] for snapshot in json.loads(self.rbd("snap", "ls", "--format=json", image))]

    def disks(self, vm):
        """The contents of the VM's disks, be they images or qcow2 files."""
        def read(source):
            if not source.startswith("/"):
                return self.contents(source)
            self.lab.exec("host1", "qemu-img", "convert", "-U", source, "/srv/vms/contents")
            return (self.lab.shared / "contents").read_bytes()
        return [read(source) for source in self.sources(vm)]

    def sources(self, vm):
        return [disk["source"] for disk in self.cluster.json("disk", "list", vm)["disks"] if disk["target"].startswith("vd")]

    def lock_holders(self, name):
        return ["host" + lock["address"].split(":")[0].split(".")[-1]
                for lock in json.loads(self.rbd("lock", "ls", "--format=json", f"vms/{name}"))]

    def blocklist(self):
        return self.ceph("osd", "blocklist", "ls").splitlines()

    def allow_blocklist(self):
        self.ceph("auth", "caps", "client.hv", "mon", BLOCKLIST_RIGHTS, "osd", "profile rbd pool=vms")

    def never_expire_locks(self):
        """Then a write after a QEMU's death proves that somebody has broken its lock."""
        self.ceph("config", "set", "osd", "osd_client_watch_timeout", 3600)

    def try_storage(self, key=None, monitors=MONITOR, pool="vms", user="hv", options=()):
        return self.lab.exec("host1", "hvcluster", "storage", "add", "ceph", "rbd", "--monitors", monitors, "--pool", pool,
                             "--user", user, "--key-file", "-", *options, stdin=key or self.key, check=False)

    def add_storage(self, **how):
        done = self.try_storage(**how)
        assert done.returncode == 0, done.stderr
        self.wait_storage("shown")

    def storage(self):
        return self.cluster.json("storage", "show", "ceph")["storages"][0]

    def wait_storage(self, state, words=""):
        wait_until(lambda: all(host["state"] == state and words in host.get("text", "") for host in self.storage()["hosts"]),
                   PATIENCE, f"the storage: {state} {words}", step=1)

    @staticmethod
    def disk_xml(image, host=f"name='{MONITOR}' port='3300'"):
        return (f"<disk type='network'><driver type='raw' cache='none'/><source protocol='rbd' name='vms/{image}'><host {host}/>"
                f"</source><auth username='hv'><secret type='ceph' uuid='{SECRET}'/></auth><target dev='vda' bus='virtio'/></disk>")

    def guest(self, name, image=None, host=f"name='{MONITOR}' port='3300'"):
        """The XML of a tiny guest, as an administrator writes it. Without `image` it gets a new one."""
        [path] = self.lab.mkguest(name, tiny=True)
        if not image:
            self.rbd("create", f"vms/{name}", "--size", "8M")
        disk = self.disk_xml(image or name, host)
        xml = self.lab.shared / f"{name}.xml"
        xml.write_text(xml.read_text().replace("</devices>", f"{disk}</devices>"))
        return path
