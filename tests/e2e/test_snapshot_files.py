# SPDX-License-Identifier: GPL-2.0-or-later
"""Snapshots and their files: disks that are left out or detached, room, layers, and records that are older than the files.

The guests do not write: qemu-io does, while they are stopped. tests/unit/test_brain_snapshot.c has more ways in which files can differ.
"""

import json
import os
import re
import subprocess

import pytest

from labkit import PATIENCE, wait_until

pytestmark = pytest.mark.hosts(2)
REFUSED = 4


class Site:
    def __init__(self, cluster):
        self.cluster, self.lab = cluster, cluster.lab

    def sh(self, script):
        return self.lab.exec("host1", "sh", "-ec", script).stdout.strip()

    def run(self, *lines):
        """Returns what the last command has said."""
        for line in lines:
            done = self.cluster.run(*line.split(), "--wait")
        return done.stdout + done.stderr

    def fails(self, line):
        done = self.cluster.run(*line.split(), "--wait", check=False)
        assert done.returncode, done
        return done.stderr

    def refused(self, why, line):
        """A refusal changes nothing."""
        def state():
            return self.xml(), self.snapshots(), self.sh("ls -R /srv/vms/*.hvm"), self.lab.run("guests")
        before = state()
        assert why in self.fails(line)
        assert state() == before

    def create(self):
        self.run("vm create db --memory 32M --disk 16M --folder /srv/vms --stopped")
        return self.sh("echo /srv/vms/db-*.hvm")

    def xml(self):
        return self.cluster.run("vm", "show", "db", "--xml").stdout

    def edit(self, pattern, new):
        xml, count = re.subn(pattern, new, self.xml(), count=1, flags=re.S)
        assert count, pattern
        (self.lab.shared / "edit.xml").write_text(xml)
        self.run("vm edit db /srv/vms/edit.xml")

    def snapshots(self):
        return [one["name"] for one in self.cluster.json("vm", "snapshot-list", "db")["snapshots"]]

    def top(self, target="vda"):
        return next((one["source"] for one in self.cluster.json("disk", "list", "db")["disks"] if one["target"] == target), None)

    def write(self, byte, target="vda", where="0 64k"):
        self.sh(f"qemu-io -c 'write -P {byte} {where}' {self.top(target)}")

    def holds(self, path, byte):
        return self.lab.exec("host1", "qemu-io", "-r", "-U", "-c", f"read -P {byte} 0 64k", path, check=False).returncode == 0

    def findings(self):
        report = json.loads(self.cluster.run("check", "--json", check=False).stdout)
        return [one for one in report["findings"] if one["code"] == "snapshot-files"]

    def restore(self):
        self.cluster.run("vm", "set", "db", "managed=off")
        self.run("vm remove db")
        self.cluster.run("restore", "/srv/vms/night.backup", "db", "--yes")


def hint(text):
    return re.search(r"'hvcluster ([^']*)'", text)[1].replace(" --wait", "")


def test_disks_that_are_left_out_or_detached(cluster):
    site = Site(cluster)
    folder = site.create()
    data = f"{folder}/data.qcow2"
    site.run(f"disk add db 8M file={data}")
    site.edit(r"<disk ((?:(?!<disk ).)*data\.qcow2)", r"<disk snapshot='no' \1")
    assert "left out, and not changed by a revert: vdb" in site.run("vm snapshot-create db one")
    site.run("vm start db")
    site.refused("leave out --with-memory", "vm snapshot-create db warm --with-memory")
    assert "left out" in site.run("vm snapshot-create db live")
    site.run("vm stop db --force", "vm snapshot-delete db live")
    site.write(1, "vdb")

    # The disk's file of then is the base of a later snapshot.
    site.edit(r"snapshot=.no.", "")
    site.run("vm snapshot-create db two")
    site.write(2, "vdb")
    overlay = site.top("vdb")
    site.run("vm snapshot-revert db one")
    assert site.top("vdb") == overlay != data and site.holds(overlay, 2) and site.holds(data, 1)

    # The disk has got the mark since the snapshot.
    site.edit(r"<disk ((?:(?!<disk ).)*\.vdb\.qcow2)", r"<disk snapshot='no' \1")
    site.run("vm snapshot-revert db two")
    assert site.top("vdb") == overlay and site.holds(overlay, 2)

    site.sh(f"mkdir {folder}/aside; mv $(ls {folder}/*.domain.xml | head -1) {folder}/aside")
    said = site.run("disk remove db vdb")
    assert f"merged into {data}" in said and "of snapshot 'one' is missing" in said
    site.sh(f"mv {folder}/aside/* {folder}; rmdir {folder}/aside")
    assert "vdb is not part of the snapshot" in site.run("vm snapshot-revert db one")
    assert site.top("vdb") is None
    site.run("vm start db")
    assert f"is {data} now" in site.run("vm snapshot-delete db --all")
    assert site.holds(data, 2) and site.sh(f"ls {folder}").split() == ["data.qcow2", "vda.qcow2"]

    # The definition alone says that a disk is a LUN.
    site.run("vm stop db --force")
    site.edit(r"</devices>", f"<disk type='block'><driver type='qcow2'/><source dev='{data}'/><target dev='vdc'/></disk></devices>")
    assert "left out, and not changed by a revert: vdc" in site.run("vm snapshot-create db lun")
    site.run(f"disk add db 8M file={folder}/later.qcow2")
    assert f"disk vdb is detached, and {folder}/later.qcow2 is kept" in site.run("vm snapshot-revert db lun")
    assert site.top("vdc") == data

    # A read-only disk of the snapshot has become another VM's.
    site.run(f"disk attach db {folder}/later.qcow2 readonly=on", "vm snapshot-create db reads", "disk remove db vdb")
    site.run("vm create other --memory 32M --disk 1M --folder /srv/vms --stopped", f"disk attach other {folder}/later.qcow2")
    site.refused("VM other uses", "vm snapshot-revert db reads")
    site.run("disk remove other vdb", f"disk attach other {folder}/later.qcow2 readonly=on", "vm snapshot-revert db reads")
    assert site.top("vdb") == f"{folder}/later.qcow2"
    site.run("disk remove db vdb")
    site.sh(f"rm {folder}/later.qcow2")
    assert f"cannot start until this is mended: file {folder}/later.qcow2" in site.run("vm snapshot-revert db reads")


@pytest.mark.hosts(1)
def test_an_overlay_that_has_shrunk_is_not_merged(cluster):
    site = Site(cluster)
    site.create()
    site.write(9, where="0 16M")
    site.run("vm snapshot-create db large")
    site.sh(f"qemu-img resize --shrink {site.top()} 2M")     # as a replica's does
    site.refused("has shrunk to 2 MiB", "vm snapshot remove db large --yes")
    site.run("disk resize db vda 16M", "vm snapshot remove db large --yes")
    site.sh(f"qemu-io -r -c 'read -P 9 0 2M' -c 'read -P 0 2M 14M' {site.top()}")


def test_a_vm_that_is_added_again_does_not_start_below_its_latest_data(cluster):
    site = Site(cluster)
    folder = site.create()
    (site.lab.shared / "first.xml").write_text(site.xml())
    site.run("vm snapshot-create db one")
    site.write(1)
    cluster.run("vm", "set", "db", "managed=off")
    site.run("vm remove db")
    assert "is a backing file of" in site.fails("vm add /srv/vms/first.xml")
    site.run("vm add /srv/vms/first.xml --stopped")
    site.refused("this VM's latest data", "vm start db")
    site.run("vm start db --ignore-images")
    assert site.top() == f"{folder}/vda.qcow2"


@pytest.mark.hosts(1)
def test_a_linked_clone_of_another_tool_forbids_no_reading_of_its_base(cluster):
    site = Site(cluster)
    folder = site.create()
    site.run("vm stop db --force")
    site.sh(f"qemu-img create -f qcow2 -F qcow2 -b {site.top()} {folder}/mine.qcow2 && qemu-io -c 'write 0 1M' {folder}/mine.qcow2")
    cluster.run("backups", "target", "add", "nas", "/srv/vms/nas")
    for words in "vm backup db", "vm clone db twin", "vm export db /srv/vms/db.tar", "vm snapshot create db new":
        assert "mine.qcow2" in cluster.run(*words.split(), "--wait").stderr, words


def test_an_overlay_that_cannot_get_its_bases_owner_is_a_failure(build, tmp_path):
    base, overlay = tmp_path / "base", tmp_path / "overlay"
    base.write_bytes(bytes(65536))
    os.chown(base, 4711, 4711)
    fields = {2: bytes(base), 3: b"raw", 4: bytes(overlay)}     # of a SnapshotDisk; each length takes two bytes
    disk = b"".join(bytes([number << 3 | 2, len(text) % 128 | 128, len(text) // 128]) + text for number, text in fields.items())
    make = [build / "libexec/vm-files", "overlay"]
    squashed = subprocess.run(["setpriv", "--bounding-set=-chown", "--inh-caps=-chown", *make], input=disk, capture_output=True)
    assert squashed.returncode and b"no_root_squash" in squashed.stderr
    subprocess.run(make, input=disk, check=True)
    assert overlay.stat().st_uid == 4711


@pytest.mark.hosts(1)
def test_a_merge_needs_room_only_for_data_that_the_base_lacks(lab, cluster):
    site = Site(cluster)
    site.create()
    site.sh("mkdir /run/small; mount -t tmpfs -o size=21m small /run/small; qemu-img create -f qcow2 /run/small/db.qcow2 32M")
    site.edit(r"</devices>", "<disk type='file'><driver type='qcow2'/><source file='/run/small/db.qcow2'/>"
              "<target dev='vdb' bus='virtio'/></disk></devices>")
    site.run("vm snapshot-create db one")
    site.write(1, "vdb", "0 8M")
    site.run("vm snapshot-create db two")
    site.write(2, "vdb", "0 8M")
    site.refused("free space", "vm snapshot-delete db --all")

    # Room for the first merge is enough for both, because the second only overwrites.
    site.sh("mount -o remount,size=27m /run/small")
    site.run("vm snapshot-delete db --all", "vm snapshot-create db three")
    site.write(3, "vdb", "0 8M")
    for line in ("vm stop db --force", "vm start db"):
        site.run(line)
        with lab.lock_kept("host1", "/run/small/db.qcow2", byte=201):
            site.refused("locked by another process", "vm snapshot-delete db three")
    site.sh("cat /dev/zero >/run/small/filler || true; truncate -s -256K /run/small/filler")
    site.run("vm snapshot-delete db three")
    assert site.top("vdb") == "/run/small/db.qcow2" and site.holds("/run/small/db.qcow2", 3)


@pytest.mark.hosts(1)
def test_a_merge_of_subclusters_needs_room_for_whole_clusters(cluster):
    site = Site(cluster)
    site.create()
    site.sh("mkdir /run/small; mount -t tmpfs -o size=10m small /run/small; qemu-img create -f qcow2 /run/small/db.qcow2 32M")
    site.edit(r"</devices>", "<disk type='file'><driver type='qcow2'/><source file='/run/small/db.qcow2'/>"
              "<target dev='vdb' bus='virtio'/></disk></devices>")
    site.run("vm snapshot-create db one")
    site.sh(f"seq -f 'write -P 1 %gk 4k' 0 128 32767 | qemu-io -t writeback {site.top('vdb')}")     # 1 MiB here, 16 in the base
    site.refused("needs 17 MiB of free space", "vm snapshot-delete db one")
    site.sh("mount -o remount,size=21m /run/small")
    site.run("vm snapshot-delete db one")
    site.sh("qemu-io -r -c 'read -P 1 32640k 4k' -c 'read -P 0 32644k 4k' /run/small/db.qcow2")


def test_layers_are_bounded(lab, cluster):
    site = Site(cluster)
    folder = site.create()
    site.sh(f"cd {folder}; cp vda.qcow2 1.img; for n in $(seq 2 24); do qemu-img create -u -f qcow2 -F qcow2 -b $PWD/$((n-1)).img $n.img"
            " 16M; done; chmod a+r *.img")
    site.edit(r"vda\.qcow2", "24.img")
    site.run("vm snapshot-create db last")
    site.refused("has 25 layers", "vm snapshot-create db more")
    site.run("vm snapshot-delete db last")

    # Another tool is not bounded. The XML of the running VM nests one element for each of its snapshots.
    site.edit(r"24\.img", "vda.qcow2")
    site.run("vm start db host1")
    tool = f"for n in $(seq 31); do virsh snapshot-create-as db --disk-only --no-metadata --diskspec vda,file={folder}/tool$n || exit; done"
    if lab.exec("host1", "sh", "-c", tool, check=False).returncode == 0:    # libvirt 11.3 gives up earlier
        wait_until(lambda: site.top() == f"{folder}/tool31", PATIENCE, "the cluster follows the tool")
        site.refused("has 32 layers", "vm snapshot-create db more")


def test_a_restored_vm_starts_on_its_latest_data(lab, cluster):
    site = Site(cluster)
    folder = site.create()
    site.run("vm snapshot-create db one")
    site.write(1)
    cluster.run("backup", "/srv/vms/night.backup")

    # A later branch, while the recorded disk is whole.
    site.run("vm snapshot-create db two", "vm snapshot-revert db one")
    site.write(2)
    latest = site.top()
    site.restore()
    assert latest in site.findings()[0]["text"]
    cluster.run(*hint(site.fails("vm start db")).split())
    site.run("vm start db")
    assert site.top() == latest and site.holds(latest, 2) and not site.findings()

    # The recorded disk was merged.
    site.run("vm stop db --force")
    site.sh(f"cd {folder}; rm $(ls *.vda.qcow2 | grep -v {latest.split('/')[-1]})")
    site.run("vm snapshot-delete db one")
    site.restore()
    site.run("vm start db")
    assert site.top() == f"{folder}/vda.qcow2" and site.holds(site.top(), 2) and not site.snapshots()

    # A file was deleted by hand.
    site.run("vm snapshot-create db three")
    site.sh(f"rm {folder}/*.xml")
    assert "snapshot merge db" in site.findings()[0]["fix"]
    site.run(hint(site.fails("vm snapshot-create db four")), "vm stop db --force", "vm remove db --delete-disks --yes")


def test_a_revert_checks_attributes_and_keeps_the_former_state_until_the_vm_runs(lab, cluster):
    site = Site(cluster)
    site.create()
    site.edit(r"</devices>", "<filesystem><source dir='/srv/vms/share'/><target dir='share'/></filesystem></devices>")
    site.edit(r"<channel .*?</channel>", "")
    site.run("vm snapshot-create db old")
    site.edit(r"<filesystem.*?</filesystem>", "<channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>")
    site.write(1)
    cluster.run("vm", "set", "db", "heartbeat_s=600")
    site.refused("heartbeat_s=600", "vm snapshot-revert db old")

    cluster.run("vm", "set", "db", "heartbeat_s=0")
    site.run("vm start db")
    assert "kept as snapshot 'before-revert'" in site.fails("vm snapshot-revert db old")
    site.run("vm stop db --force", "vm snapshot-revert db before-revert", "vm start db", "vm snapshot-delete db --all")
    assert site.holds(site.top(), 1)
