"""A restore in place: the VM is wholly on its old disks or wholly on its new ones."""

import os
import re
import subprocess

import pytest

from administrator.actions import TPM
from administrator.look import files_of, shared_path
from backups import Backups, write
from labkit import PATIENCE
from support import allow_slow_restarts, assert_alive, restart_daemon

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
            subprocess.run(["qemu-io", "-c", f"write -P {byte} 0 4k", shared_path(self.lab, file)], check=True, capture_output=True)

    def first_bytes(self):
        """Of the disks, in the order of their targets."""
        return [int(subprocess.run(["qemu-io", "-rU", "-c", "read -v 0 1", shared_path(self.lab, file)], check=True, capture_output=True,
                                   text=True).stdout.split()[1], 16) for _, file in sorted(self.files().items())]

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

    def folders(self):
        return {f"/srv/vms/{folder.name}" for folder in self.lab.shared.glob(f"{VM}-*.hvm")}


@pytest.mark.hosts(2)
def test_a_vm_goes_back_to_a_point(lab, cluster):
    allow_slow_restarts(cluster)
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

    # One disk, whose old file a linked clone needs.
    subprocess.run(["qemu-img", "create", "-q", "-u", "-f", "qcow2", "-F", "qcow2", "-b", old["vdb"], lab.shared / "clone.qcow2", "1M"],
                   check=True)
    assert f"{old['vdb']} is kept" in web.restore("--disk", "vdb", "--stop").stdout
    assert web.first_bytes() == [2, 1, 2, 2] and shared_path(lab, old["vdb"]).exists()
    assert cluster.vms()["www"]["state"] == "stopped"

    # The whole VM, while hypervisord dies.
    web.start()
    [host] = lab.guests()["www"]
    before = web.folders()
    holder = lab.start(host, "sh", "-c", "until pid=$(pgrep -fx '[^ ]*/vm-backup restore'); do sleep 0.01; done; kill -STOP $pid")
    command = lab.start(cluster.host, "hvcluster", "vm", "restore", "www", "--replace", "--stop", "--start", "--wait",
                        stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert holder.wait(PATIENCE) == 0
    assert web.first_bytes() == [2, 1, 2, 2] and "www" in lab.guests()
    restart_daemon(lab, host, "hypervisord")
    said, _ = command.communicate(timeout=3 * PATIENCE)
    assert command.returncode == 0 and f"disk vdd is detached, and kept: {old['vdd']}" in said, said
    assert web.first_bytes() == [1, 1, 2] and web.files()["vdc"] == old["vdc"] and web.tpm_key() == key
    assert [shared_path(lab, old[target]).exists() for target in sorted(old)] == [False, True, True, True]
    assert len(web.folders()) == 1 and not web.folders() & before
    assert "4711" in cluster.run("vm", "show", "www").stdout
    assert_alive(lab, [VM])     # its heartbeats still go to the file of the former name

    write(lab, "www", 3, 0)
    assert backups.disk(backups.take("www"))[0] == 3
    cluster.run("vm", "snapshot-create", "www", "a", "--wait")
    assert "has snapshots" in web.restore("--stop", check=False).stderr
