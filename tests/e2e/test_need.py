# SPDX-License-Identifier: GPL-2.0-or-later
"""No command deletes or changes a file that another VM needs. tests/unit/test_need.c has the ways in which a file can be needed."""

import re

import pytest

from labkit import PATIENCE

pytestmark = pytest.mark.harmless
REFUSED = 4


class Site:
    """Stopped VMs of `vm create`, whose names begin alike."""

    def __init__(self, cluster, prefix):
        self.cluster, self.prefix = cluster, prefix

    def sh(self, script):
        return self.cluster.lab.exec("host1", "sh", "-ec", script).stdout.strip()

    def run(self, line, check=True):
        return self.cluster.run(*line.replace("@", self.prefix).split(), "--wait", check=check)

    def create(self, name):
        self.run(f"vm create {name} --memory 32M --disk 8M --folder /srv/vms --stopped")
        return self.sh(f"echo /srv/vms/{name.replace('@', self.prefix)}-*.hvm")

    def top(self, name):
        return self.cluster.json("disk", "list", name.replace("@", self.prefix))["disks"][0]["source"]

    def contents(self):
        vms = [name for name in sorted(self.cluster.vms()) if name.startswith(self.prefix)]
        said = [self.cluster.run("vm", "show", name, "--xml").stdout for name in vms]
        said += [[each["name"] for each in self.cluster.json("vm", "snapshot-list", name)["snapshots"]] for name in vms]
        return said, self.sh(f"sha256sum /srv/vms/{self.prefix}*.hvm/*")

    def refused(self, why, *lines):
        before = self.contents()
        for line in lines:
            done = self.run(line, check=False)
            assert done.returncode == REFUSED and why.replace("@", self.prefix) in done.stderr, (line, done)
        assert self.contents() == before


def test_the_base_of_a_linked_clone_is_neither_deleted_nor_merged_into(cluster):
    site = Site(cluster, "linked-")
    base, clone = site.create("@gold") + "/vda.qcow2", site.create("@kid") + "/clone.qcow2"
    site.sh(f"qemu-img create -f qcow2 -F qcow2 -b {base} {clone}")
    site.run(f"disk attach @kid {clone}")
    site.refused("a disk of VM @kid", "vm remove @gold --delete-disks --yes", "disk remove @gold vda --delete",
                 "disk resize @gold vda +1M")

    site.run("vm snapshot-create @gold first")
    site.run("vm snapshot-create @gold second")
    site.sh(f"qemu-io -c 'write -P 2 0 64k' {site.top('@gold')}")
    site.refused("a disk of VM @kid", "vm snapshot-delete @gold first", "vm snapshot-delete @gold --all")
    site.run("vm snapshot-delete @gold second")
    site.sh(f"qemu-io -r -c 'read -P 0 0 64k' {clone}; qemu-img rebase -b '' {clone}")
    site.run("vm snapshot-delete @gold first")
    site.sh(f"qemu-io -r -c 'read -P 2 0 64k' {base}")
    site.run("vm remove @gold --delete-disks --yes")
    site.sh(f"test ! -e {base}; qemu-io -r -c 'read -P 0 0 64k' {clone}")


def test_a_revert_keeps_a_present_state_that_an_image_lies_on(cluster):
    site = Site(cluster, "revert-")
    folder = site.create("@gold")
    site.run("vm snapshot-create @gold first")
    site.sh(f"qemu-img create -f qcow2 -F qcow2 -b {site.top('@gold')} {folder}/trial.qcow2")
    site.refused("trial.qcow2: ", "vm snapshot-revert @gold first")
    site.sh(f"rm {folder}/trial.qcow2")
    site.run("vm snapshot-revert @gold first")
    site.run("vm snapshot-delete @gold --all")


def test_another_name_is_no_other_disk(cluster):
    site = Site(cluster, "alias-")
    theirs, mine = site.create("@one") + "/vda.qcow2", site.create("@two")
    site.sh(f"ln -s {theirs} {mine}/soft.qcow2; ln {theirs} {mine}/hard.qcow2")
    site.refused("VM @one uses", f"disk attach @two {mine}/soft.qcow2", f"disk attach @two {mine}/hard.qcow2")
    site.run(f"disk attach @two {mine}/soft.qcow2 readonly=on")
    site.refused("VM @two uses", "vm remove @one --delete-disks --yes", "disk remove @one vda --delete")


def test_no_foreign_image_becomes_a_raw_disk(cluster):
    site = Site(cluster, "format-")
    folder = site.create("@db")
    image, raw, xml = f"{folder}/data.vhdx", f"{folder}/data.raw", f"{folder}/new.xml"
    site.sh(f"qemu-img create -f vhdx {image} 8M; cp {image} {raw}")

    def refused(why, line):
        done = site.run(line, check=False)
        assert done.returncode and why in done.stderr, (line, done)

    for words in image, f"{image} format=raw", f"{image} format=raw --skip-host-check", raw, f"{raw} readonly=on":
        refused("qemu-img convert", f"disk attach @db {words}")
    site.sh(f"hvcluster vm show format-db --xml | sed -E 's/type=(.)qcow2/type=\\1raw/' >{xml}")
    refused("is a qcow2 image", f"vm edit @db {xml} --yes")
    site.sh(f"sed -i '/<uuid>/d; s/vda.qcow2/data.raw/' {xml}")
    refused("a VHDX image", f"vm add {xml} --name @new --stopped")
    site.run(f"vm add {xml} --name @new --stopped --force")     # as if its guest had written that header
    for line in "disk add @new 1M", "vm start @new", "vm stop @new --force":
        site.run(line)
    assert cluster.json("disk", "list", "format-new")["disks"][0]["format"] == "raw"


def test_an_inactive_pool_is_where_its_xml_says(cluster):
    site = Site(cluster, "pool-")
    base, _ = site.create("@gold") + "/vda.qcow2", site.create("@free")
    site.sh(f"mkdir /srv/vms/idle; qemu-img create -f qcow2 -F qcow2 -b {base} /srv/vms/idle/vda.qcow2")
    for host in cluster.lab.hosts:
        cluster.lab.exec(host, "virsh", "pool-define-as", "idle", "dir", "--target", "/srv/vms/idle")
    (cluster.lab.shared / "idle.xml").write_text(
        "<domain type='qemu'><name>idler</name><memory>32768</memory><os><type>hvm</type></os><devices><disk type='volume'>"
        "<driver type='qcow2'/><source pool='idle' volume='vda.qcow2'/><target dev='vda'/></disk></devices></domain>")
    site.run("vm add /srv/vms/idle.xml --stopped")
    site.run("vm remove @free --delete-disks --yes")
    site.refused("a disk of VM idler", "vm remove @gold --delete-disks --yes")
    site.run("vm remove idler")


def test_an_edit_takes_no_disk_of_another_vm_and_may_rename_its_own(cluster):
    site = Site(cluster, "edit-")
    theirs, mine = site.create("@one") + "/vda.qcow2", site.create("@two")
    site.sh(f"ln -s {theirs} /srv/vms/edit-theirs; ln -s {mine} /srv/vms/edit-mine")
    xml, file = cluster.run("vm", "show", "edit-two", "--xml").stdout, cluster.lab.shared / "edit.xml"
    for device in ("<serial type='file'><source path='/srv/vms/edit-theirs'/><target port='1'/></serial>",
                   "<disk type='file'><source file='/srv/vms/edit-theirs'/><target dev='vdb'/><shareable/></disk>"):
        file.write_text(xml.replace("</devices>", device + "</devices>"))
        site.refused("VM @one uses", "vm edit @two /srv/vms/edit.xml")
    file.write_text(xml.replace(mine, "/srv/vms/edit-mine"))
    site.run("vm edit @two /srv/vms/edit.xml")


def test_an_overlay_of_another_tool_keeps_no_snapshot_from_being_deleted(cluster):
    site = Site(cluster, "tool-")
    folder = site.create("@one")
    site.run("vm snapshot-create @one first")
    top = site.top("@one")
    site.sh(f"qemu-io -c 'write -P 3 0 64k' {top}; qemu-img create -f qcow2 -F qcow2 -b {top} {folder}/tool.qcow2")
    (cluster.lab.shared / "tool.xml").write_text(cluster.run("vm", "show", "tool-one", "--xml").stdout.replace(top, f"{folder}/tool.qcow2"))
    site.run("vm edit @one /srv/vms/tool.xml")
    site.run("vm snapshot-delete @one first")
    site.sh(f"qemu-io -r -c 'read -P 3 0 64k' {folder}/tool.qcow2")


def test_the_last_of_many_vms_is_asked_too(cluster):
    """clusterd reads their definitions in several turns."""
    site = Site(cluster, "many-")
    base = site.create("@gold") + "/vda.qcow2"
    site.sh(f"ln -s {base} /srv/vms/many-link")
    linked = "<disk type='file'><driver type='qcow2'/><source file='/srv/vms/many-link'/><target dev='vda'/><readonly/></disk>"
    for number in range(40):
        disk = linked if number == 39 else ""
        (cluster.lab.shared / "many.xml").write_text(f"<domain type='qemu'><name>other{number:02}</name><memory>32768</memory>"
                                                     f"<os><type>hvm</type></os><devices>{disk}</devices></domain>")
        cluster.run("vm", "add", "/srv/vms/many.xml", "--stopped")
    site.refused("VM other39 uses", "vm remove @gold --delete-disks --yes")


def test_no_output_is_written_over_a_disk(cluster):
    site = Site(cluster, "output-")
    disk = site.create("@one") + "/vda.qcow2"
    site.run("vm start @one")
    site.sh("cd /tmp; truncate -s 1M raw; mknod device b 7 4000; ln -s raw soft.html; ln raw hard.png; truncate -s 1M raw.backup")
    before = site.sh(f"sha256sum {disk} /tmp/raw; ls -l /tmp/device")
    for command in ("check --html", "backup --overwrite", "metrics --output", "vm screenshot --overwrite output-one"):
        for file in (disk, "/tmp/raw", "/tmp/device", "/tmp/soft.html", "/tmp/hard.png", "/tmp/raw.backup"):
            done = cluster.lab.exec("host1", "hvcluster", *command.split(), file, check=False)
            assert done.returncode != 0 and re.search("so it is not replaced|is a device|not a regular file", done.stderr), done
        for _ in range(2):
            done = cluster.lab.exec("host1", "hvcluster", *command.split(), "/tmp/output", check=False, timeout=PATIENCE)
            assert "not replaced" not in done.stderr and site.sh("head -c 100 /tmp/output | wc -c") == "100", done
        site.sh("rm /tmp/output")
    assert site.sh(f"sha256sum {disk} /tmp/raw; ls -l /tmp/device; cd /tmp; rm raw raw.backup device soft.html hard.png") == before
