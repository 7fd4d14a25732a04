"""A restore in place: the VM is wholly on its old disks or wholly on its new ones."""

import os
import pty
import re
import select
import shutil
import subprocess

import pytest

from administrator.actions import TPM
from administrator.look import files_of, shared_path
from backups import Backups, write
from labkit import PATIENCE, wait_until
from support import assert_alive
from test_backup import lose_all_hosts

VM = "web"


class Web:
    """A tiny guest with a TPM and three disks, of which backups leave out vdc."""

    def __init__(self, lab, cluster):
        self.lab, self.cluster = lab, cluster
        for host in lab.hosts:
            lab.exec(host, "install", "-d", "-o", "tss", "-g", "tss", "/var/lib/swtpm-localca")
        [path] = lab.mkguest(VM, tiny=True)
        lab.give_disk(VM)
        (lab.shared / "noise").write_bytes(os.urandom(8 << 20))
        subprocess.run(["qemu-img", "convert", "-O", "qcow2", lab.shared / "noise", lab.shared / f"{VM}.qcow2"], check=True)
        xml = lab.shared / f"{VM}.xml"
        xml.write_text(xml.read_text().replace("</devices>", f"{TPM}</devices>").replace("<disk ", "<disk device='disk' "))
        cluster.run("vm", "add", path, "--stopped", "--wait")
        for _ in "bc":
            cluster.run("disk", "add", VM, "1M")
        cluster.run("vm", "set", VM, "backup_skip=vdc")
        self.name = VM

    def files(self):
        return files_of(self.cluster.run("vm", "show", self.name, "--xml").stdout)

    def fill(self, byte):
        for file in self.files().values():
            self.lab.exec(self.cluster.host, "qemu-io", "-c", f"write -P {byte} 0 4k", file)

    def first_bytes(self):
        """Of the disks, in the order of their targets."""
        return [int(self.lab.exec(self.cluster.host, "qemu-io", "-rU", "-c", "read -v 0 1", file).stdout.split()[1], 16)
                for _, file in sorted(self.files().items())]

    def start(self):
        self.cluster.run("vm", "start", self.name, "--wait")

    def stop(self):
        self.cluster.run("vm", "stop", self.name, "--force", "--wait")

    def tpm_key(self):
        [host] = self.lab.guests()[self.name]
        state = self.lab.exec(host, "sh", "-c", "od -An -v -tx1 /var/lib/libvirt/swtpm/*/tpm2/tpm2-00.permall | tr -d ' \n'").stdout
        return re.search("3082010a0282010100(.{64})", state)[1]

    def lose_tpm(self):
        for host in self.lab.hosts:
            self.lab.exec(host, "sh", "-c", "rm -rf /var/lib/libvirt/swtpm/* /srv/vms/*.firmware")

    def restore(self, *words, check=True):
        return self.cluster.run("vm", "restore", self.name, *words, "--replace", "--wait", check=check)

    def restore_when_asked(self, meanwhile):
        """On a terminal. Returns the question."""
        master, terminal = pty.openpty()
        command = self.lab.start(self.cluster.host, "hvcluster", "vm", "restore", self.name, "--replace", "--wait",
                                 stdin=terminal, stdout=subprocess.DEVNULL, stderr=terminal)
        said = b""
        while b"Go on?" not in said:
            assert select.select([master], [], [], PATIENCE)[0], said
            said += os.read(master, 4096)
        meanwhile()
        os.write(master, b"y\n")
        assert command.wait(2 * PATIENCE) == 0
        os.close(master)
        os.close(terminal)
        return said.decode()

    def folders(self):
        return {f"/srv/vms/{folder.name}" for folder in self.lab.shared.glob("*.hvm")}


@pytest.mark.hosts(2)
def test_a_vm_goes_back_to_a_point(lab, cluster):
    backups, web = Backups(cluster), Web(lab, cluster)
    cluster.run("vm", "set", VM, "stop_timeout_s=1")
    web.fill(1)
    web.start()
    key = web.tpm_key()
    backups.take(VM)
    web.stop()
    web.lose_tpm()
    cluster.run("disk", "add", VM, "1M")
    cluster.run("vm", "rename", VM, "www", "--wait")
    cluster.run("vm", "set", "www", "priority=4711")
    web.name = "www"
    web.fill(2)
    web.start()
    old = web.files()
    assert web.tpm_key() != key

    # Refusals and a failure leave the VM as it is.
    assert "--stop" in web.restore(check=False).stderr
    assert "has no disk 'vdc'" in web.restore("--disk", "vdc", "--stop", check=False).stderr
    processes = lab.run("guests")
    pack = max(backups.folder.glob("*/data/*/*"), key=lambda file: file.stat().st_size)
    whole = pack.read_bytes()
    pack.write_bytes(whole[:50000] + bytes(16) + whole[50016:])
    assert "damaged" in web.restore("--stop", check=False).stderr
    assert "not done" in cluster.run("events").stdout
    pack.write_bytes(whole)
    assert (web.files(), web.first_bytes(), web.folders(), lab.run("guests")) == (old, [2, 2, 2, 2], set(), processes)

    # Only one disk is restored, and a linked clone needs its old file.
    subprocess.run(["qemu-img", "create", "-q", "-u", "-f", "qcow2", "-F", "qcow2", "-b", old["vdb"], lab.shared / "clone.qcow2", "1M"],
                   check=True)
    assert f"{old['vdb']} is kept" in web.restore("--disk", "vdb", "--stop").stdout
    assert web.first_bytes() == [2, 1, 2, 2] and shared_path(lab, old["vdb"]).exists()
    assert cluster.vms()["www"]["state"] == "stopped"

    # The whole VM.
    web.start()
    before = web.folders()
    assert f"disk vdd is detached, and kept: {old['vdd']}" in web.restore("--stop", "--start").stdout
    assert web.first_bytes() == [1, 1, 2] and web.files()["vdc"] == old["vdc"] and web.tpm_key() == key
    assert [shared_path(lab, old[target]).exists() for target in sorted(old)] == [False, True, True, True]
    assert len(web.folders()) == 1 and not web.folders() & before
    assert "4711" in cluster.run("vm", "show", "www").stdout
    assert_alive(lab, [VM])     # its heartbeats still go to the file of the former name

    write(lab, "www", 3, 0)
    assert backups.disk(backups.take("www"))[0] == 3
    cluster.run("vm", "snapshot-create", "www", "a", "--wait")
    assert "has snapshots" in web.restore("--stop", check=False).stderr

    # Snapshots go with their files.
    cluster.run("vm", "snapshot-create", "www", "b", "--with-memory", "--wait")
    web.restore("--stop", "--delete-snapshots")
    [folder] = web.folders()
    assert web.first_bytes() == [3, 1, 2] and not cluster.json("vm", "snapshot-list", "www").get("snapshots")
    assert all(file.startswith(folder) for target, file in web.files().items() if target != "vdc")

    # A disk that the VM has lost comes back. The TPM's copy follows the first disk.
    cluster.run("disk", "remove", "www", "vdb")
    web.restore("--disk", "vdb", "--disk", "vda", "--start")
    assert web.first_bytes() == [3, 1, 2] and web.tpm_key() == key

    # The point that was confirmed is restored, although a newer one is made meanwhile.
    web.stop()
    web.fill(4)
    old = web.files()
    assert old["vda"] in web.restore_when_asked(lambda: backups.take("www"))
    assert web.first_bytes() == [3, 1, 4]


@pytest.mark.hosts(2)
def test_a_vm_that_cannot_start_is_restored(lab, cluster):
    backups, web = Backups(cluster), Web(lab, cluster)
    cluster.run("disk", "remove", VM, "vdc")
    web.fill(1)
    web.start()
    key = web.tpm_key()
    backups.take(VM)

    def crash():
        lab.signal(lab.guests()[VM][0], "qemu-system-x86")
        wait_until(lambda: cluster.vms()[VM]["state"] in ("failed", "blocked"), PATIENCE, "the VM cannot start")

    def restore():
        """The cluster tries a start now and then, and takes no task meanwhile."""
        def once():
            done = web.restore("--start", check=False)
            assert not done.returncode or re.search("is (starting|checking)|another request", done.stderr), done.stderr
            return not done.returncode
        wait_until(once, PATIENCE, "the restore")
        assert web.first_bytes() == [1, 1] and web.tpm_key() == key and len(web.folders()) == 1

    with open(shared_path(lab, web.files()["vda"]), "r+b") as image:
        image.write(bytes(512))
    crash()
    restore()

    # The folder is gone, with the snapshots.
    cluster.run("vm", "snapshot-create", VM, "a", "--wait")
    shutil.rmtree(shared_path(lab, *web.folders()))
    crash()
    restore()

    # Snapshots that are still of use are not given up by a slip.
    cluster.run("vm", "snapshot-create", VM, "a", "--wait")
    web.stop()
    assert "--delete-snapshots" in web.restore(check=False).stderr

    # A new cluster has the configuration, and no disks.
    cluster.run("backup", "/srv/vms/lab.backup")
    lose_all_hosts(lab, cluster)
    web.lose_tpm()
    shutil.rmtree(shared_path(lab, *web.folders()))
    wait_until(lambda: cluster.run("restore", "/srv/vms/lab.backup", "--dry-run", check=False).returncode == 0, PATIENCE,
               "the hosts have told which machines they are")
    cluster.run("restore", "/srv/vms/lab.backup", "--yes")
    restore()
    assert_alive(lab, [VM])
