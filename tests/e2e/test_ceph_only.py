# SPDX-License-Identifier: GPL-2.0-or-later
"""A Ceph pool as the only storage: firmware state, seeds, ISOs and disk images are there, too."""

import hashlib
import os

import pytest

from conftest import bindir
from foreign_vms import make_ova
from labkit import PATIENCE, wait_until
from media import write_iso
from new_vms import boot_certificate
from test_ceph import MIB, disks
from test_images import images
from test_kept import TPM, Firmware, run, sh, with_nvram
from test_storages import refused

UNUSED = 0x40000  # OVMF leaves this part of its NVRAM alone
UEFI = "--uefi --tpm --memory 128M --vcpus 1 --disk 8M --cloud-init /root/user-data"


@pytest.fixture(autouse=True)
def emulated_guests(monkeypatch):
    """Nested KVM may be unable to run UEFI."""
    monkeypatch.setenv("LAB_NO_KVM", "1")


class Ovmf(Firmware):
    def write(self, word):
        self.sh(f"printf {word} | dd of={self.nvram()} bs=1 seek={UNUSED} conv=notrunc")

    def word(self):
        return self.sh(f"dd if={self.nvram()} bs=1 skip={UNUSED} count=3 | tr -cd a-z")


def prepare(lab, ceph):
    ceph.add_storage()
    for host in lab.hosts:
        sh(lab, host, "install -d -o tss -g tss /var/lib/swtpm-localca; echo '#cloud-config' >/root/user-data")


def wait_copied(ceph, data):
    wait_until(lambda: any(data in ceph.rados("get", name, "-") for name in ceph.small_files()), PATIENCE, "the copy", step=1)


def assert_nothing_left(lab, ceph):
    ceph.cluster.empty_trash()
    assert not ceph.images() and not ceph.small_files() and not list(lab.shared.rglob("*.hvm"))
    for host in lab.hosts:
        assert not sh(lab, host, "find /var/lib/hvcluster /var/lib/libvirt -name '*.hvm' -o -name '*.permall' -o -name '*.firmware'")


@pytest.mark.hosts(2)
def test_a_snapshot_has_variables_and_keys_in_the_pool(lab, cluster, ceph):
    prepare(lab, ceph)
    run(cluster, f"vm create db {UEFI} --storage ceph")
    vm = Ovmf(cluster, "db")
    certificate = vm.certificate()
    wait_copied(ceph, "BootOrder".encode("utf-16-le"))
    for word in "one", "two":
        vm.write(word)
        run(cluster, f"vm snapshot-create db {word}")
    for word in "one", "two":
        run(cluster, f"vm snapshot-revert db {word}")
        assert (vm.word(), vm.certificate()) == (word, certificate)
    for line in "vm stop db --force", "vm snapshot-delete db --all", "vm remove db --delete-disks --yes":
        run(cluster, line)
    assert_nothing_left(lab, ceph)


@pytest.mark.hosts(2)
def test_certificates_are_enrolled_in_the_pool(lab, cluster, ceph):
    def starts_with_it(name, host):
        run(cluster, f"vm start {name} {host}")
        vm = Ovmf(cluster, name)
        found = vm.sh(f"grep -ao Ourselves {vm.nvram()} || true")
        run(cluster, f"vm stop {name} --force")
        return bool(found)

    small = "--memory 128M --vcpus 1 --disk 8M --storage ceph --stopped"
    prepare(lab, ceph)
    run(cluster, f"vm create old --secure-boot {small}")
    assert not starts_with_it("old", "host1")
    cluster.run("secure-boot", "add", boot_certificate(lab, "Ourselves")[0])
    for line in f"create new --secure-boot {small}", "clone old clone", f"create later --uefi {small}", "set later secure_boot=on --yes":
        run(cluster, f"vm {line}")
    found = cluster.json("secure-boot", "status")["vms"]
    assert [vm["name"] for vm in found if vm["error"] or "db-ourselves" in vm["missing"]] == ["old"], found
    assert "1 certificate added" in run(cluster, "vm enrol old --yes")
    assert starts_with_it("old", "host1") and starts_with_it("new", "host2")
    for vm in found:
        run(cluster, f"vm remove {vm['name']} --delete-disks --yes")
    assert_nothing_left(lab, ceph)


def test_variables_keys_and_seed_survive_a_migration_and_a_power_cut(lab, cluster, ceph):
    prepare(lab, ceph)
    refused(cluster, "without a disk", *"vm create none --storage ceph --uefi --net br0".split())
    cluster.run("set", "vm_storage", "ceph")
    assert "TPM" not in run(cluster, f"vm create db {UEFI} --stopped")
    assert [storage["name"] for storage in cluster.json("storage", "list")["storages"]] == ["ceph"]
    run(cluster, "vm start db host1")
    vm = Ovmf(cluster, "db")
    certificate = vm.certificate()
    assert vm.uuid.encode() in ceph.contents(disks(cluster, "db")["vdz"]["source"])
    wait_copied(ceph, "BootOrder".encode("utf-16-le"))
    vm.write("one")
    vm.restart("host2")
    run(cluster, "vm migrate db host3")
    assert (vm.word(), vm.certificate()) == ("one", certificate)
    wait_until(lambda: cluster.vms()["db"]["protection"] == "protected", PATIENCE, "db is protected")

    vm.write("cutoff")
    wait_copied(ceph, b"cutoff")
    lab.off("host3")
    wait_until(lambda: cluster.vms()["db"].get("node") in ("host1", "host2"), PATIENCE, "the failover")
    cluster.wait_running(["db"])
    assert (vm.word(), vm.certificate()) == ("cut", certificate)
    vm.write("new")
    run(cluster, "vm stop db --force")
    lab.on("host3")
    cluster.wait_node("host3", "online")
    ceph.wait_storage("shown")
    run(cluster, "vm start db host3")
    assert (vm.word(), vm.certificate()) == ("new", certificate)

    for line in "vm stop db --force", "vm set db secure_boot=on --yes", "vm start db":
        run(cluster, line)
    assert (vm.word(), vm.certificate()) == ("", certificate)
    run(cluster, "vm stop db --force")
    run(cluster, "vm remove db --delete-disks --yes")
    assert_nothing_left(lab, ceph)


@pytest.mark.hosts(2)
def test_an_added_vm_gets_its_state_into_the_pool_and_keeps_it_through_a_hang(lab, cluster, ceph):
    ceph.run("secret", *lab.hosts)
    for host in lab.hosts:
        sh(lab, host, "mkdir -p /var/lib/hvcluster/saved")
    ceph.rbd("create", "vms/db", "--size", "8M")
    assert "has no disk file" in run(cluster, f"vm add {with_nvram(lab, 'db', TPM + ceph.disk_xml('db'))} --stopped")
    run(cluster, "vm start db host1")
    vm = Firmware(cluster, "db")
    certificate = vm.certificate()
    vm.write("first")
    run(cluster, "vm stop db --force")
    ceph.add_storage()
    wait_copied(ceph, b"first")
    run(cluster, "vm start db host2")
    assert (vm.word(), vm.certificate()) == ("first", certificate)

    ceph.run("hang", "osd")
    vm.write("later")
    run(cluster, "vm stop db --force")
    cluster.run("node", "drain", "host2", "--wait")
    cluster.run("vm", "start", "db")
    ceph.run("unhang", "osd")
    cluster.wait_running(["db"])
    assert (lab.guests()["db"], vm.word(), vm.certificate()) == (["host1"], "later", certificate)
    run(cluster, "vm stop db --force")
    run(cluster, "vm remove db --delete-disks --yes")
    assert_nothing_left(lab, ceph)


@pytest.mark.hosts(2)
def test_firmware_state_and_seed_move_into_the_pool_and_out(lab, cluster, ceph):
    prepare(lab, ceph)
    cluster.run("storage", "add", "files", "/srv/vms")
    run(cluster, f"vm create db {UEFI} --storage files")
    vm = Ovmf(cluster, "db")
    certificate = vm.certificate()
    seed = next(lab.shared.glob("*.hvm/seed.iso")).read_bytes()
    vm.write("one")
    assert "only while the VM is stopped" in run(cluster, "disk move db all ceph")
    for line, stopped, host in (("storage drain files --to ceph", True, "host2"), ("storage drain ceph --to files", False, "host1"),
                                ("disk move db all ceph", False, "host2"), ("disk move db all files", True, "host1"),
                                ("disk move db all ceph", True, "host2")):
        word = vm.word()
        if stopped:
            run(cluster, "vm stop db --force")
        run(cluster, line)
        if line.endswith("ceph"):
            assert ceph.contents(disks(cluster, "db")["vdz"]["source"]) == seed and not list(lab.shared.glob("*.hvm"))
        else:
            assert next(lab.shared.glob("*.hvm/seed.iso")).read_bytes() == seed and not ceph.images() and not ceph.small_files()
        vm.restart(host)
        assert word and (vm.word(), vm.certificate()) == (word, certificate)
        vm.write(word[1:] + word[0])
    run(cluster, "vm stop db --force")
    run(cluster, "vm remove db --delete-disks --yes")
    assert_nothing_left(lab, ceph)


@pytest.mark.hosts(2)
def test_isos_and_disk_images_in_the_pool(lab, cluster, ceph):
    ceph.add_storage()
    iso, data = write_iso(lab.shared / "a b.iso", 9), os.urandom(MIB)
    (lab.shared / "base.raw").write_bytes(data)
    sh(lab, "host1", "cd /srv/vms; qemu-img convert -O qcow2 base.raw base.qcow2; gzip base.qcow2;"
                     "qemu-img create -f qcow2 -F raw -b /srv/vms/base.raw thin.qcow2; gzip thin.qcow2")
    add = "image", "add", "/srv/vms/a b.iso", "--storage", "ceph"
    refused(cluster, "was not added", *add, "--checksum", "0" * 64)
    refused(cluster, "cannot contain", *add, "--name", "a@b.iso")
    refused(cluster, "archive", *add, "--name", "a.ova")
    assert not ceph.images()
    assert cluster.json(*add, "--checksum", hashlib.sha256(iso).hexdigest())["image"]["size_bytes"] == len(iso)
    refused(cluster, "exists already", *add)
    assert ceph.contents("vms/hvcluster-image-a b.iso") == iso
    for name in "base", "thin":
        cluster.run("image", "add", f"/srv/vms/{name}.qcow2.gz")

    new = "--storage", "ceph", "--memory", "64M", "--wait"
    refused(cluster, "backing", "vm", "create", "a", *new, "--image", "ceph:thin.qcow2.gz")
    cluster.run("vm", "create", "a", *new, "--image", "ceph:base.qcow2.gz", "--disk", "8M", "--cdrom", "ceph:a b.iso", host="host2")
    assert ceph.contents(disks(cluster, "a")["vda"]["source"]) == data + bytes(7 * MIB)
    cluster.run("vm", "create", "b", *new, "--disk", "8M")
    cluster.run("media", "insert", "b", "ceph:a b.iso")
    run(cluster, "vm migrate b")
    for name, [host] in lab.guests().items():
        assert f" {len(iso)}\n" in sh(lab, host, f"virsh domblkinfo {name} sda")
    assert images(cluster, "host2") == {"ceph:a b.iso": ["a", "b"], "ceph:base.qcow2.gz": [], "ceph:thin.qcow2.gz": []}
    remove = "image", "remove", "ceph:a b.iso", "--yes"
    refused(cluster, "is used by VMs a, b", *remove)
    run(cluster, "vm stop a --force")
    cluster.run("media", "eject", "b")
    refused(cluster, "is used by VM a", *remove)

    ceph.rbd("rename", "vms/hvcluster-image-a b.iso", "vms/away")
    assert "drive sda is empty" in run(cluster, "vm start a")
    ceph.rbd("rename", "vms/away", "vms/hvcluster-image-a b.iso")
    for name in "a", "b":
        run(cluster, f"vm stop {name} --force")
        run(cluster, f"vm remove {name} --delete-disks --yes")
    for name in "a b.iso", "base.qcow2.gz", "thin.qcow2.gz":
        cluster.run("image", "remove", f"ceph:{name}", "--yes")
    assert_nothing_left(lab, ceph)


@pytest.mark.hosts(2)
@pytest.mark.former("ac644b6")
def test_a_pool_takes_files_only_when_the_upgrade_is_finished(lab, cluster, ceph):
    prepare(lab, ceph)
    for host in lab.hosts:
        sh(lab, host, "mkdir -p /srv/vms/saved; rm -rf /var/lib/hvcluster/saved; ln -s /srv/vms/saved /var/lib/hvcluster/saved")
    run(cluster, f"vm create made {UEFI} --storage ceph --folder /srv/vms")
    ceph.rbd("create", "vms/added", "--size", "8M")
    run(cluster, f"vm add {with_nvram(lab, 'added', TPM + ceph.disk_xml('added'))}")
    certificates = {vm: vm.certificate() for vm in (Ovmf(cluster, "made"), Firmware(cluster, "added"))}

    def restart_all(host, word):
        for vm, certificate in certificates.items():
            vm.write(word)
            vm.restart(host)
            assert (vm.word(), vm.certificate()) == (word, certificate)

    for host in lab.hosts:
        lab.install(host, bindir())
        cluster.run("upgrade", "restart", host=host)
        cluster.wait_settled()
        restart_all("host1", "one")
        restart_all("host2", "two")
    refused(cluster, "upgrade", *f"vm create new {UEFI} --storage ceph".split())
    refused(cluster, "upgrade", "image", "list", "ceph")
    assert not ceph.small_files()
    cluster.run("upgrade", "finish")
    wait_until(lambda: not list(lab.shared.glob("saved/*.firmware")), PATIENCE, "the move of the copy")
    restart_all("host1", "new")
    assert [name.split("/")[1] for name in ceph.small_files()] == ["added"] and list(lab.shared.glob("made-*.hvm/*.firmware"))


@pytest.mark.hosts(1)
def test_half_removed_images_are_removed_at_the_next_attempt(lab, cluster, ceph):
    ceph.add_storage()
    write_iso(lab.shared / "new.iso", 9)
    for moment in "early", "late":
        run(cluster, "vm create db --storage ceph --memory 64M --disk 8M --stopped")
        [disk] = ceph.images()
        memory = f"{cluster.vms()['db']['uuid']}.memory.1.save"
        ceph.half_remove(moment, f"{disk}.hvcluster-layer", memory, "hvcluster-partial-1", "hvcluster-image-old.iso")
        run(cluster, "vm remove db --delete-disks --purge --yes")
        cluster.run("image", "add", "/srv/vms/new.iso", "--storage", "ceph")
        assert set(ceph.images()) == {"hvcluster-image-new.iso", "hvcluster-image-old.iso"}
        assert cluster.run("image", "list").stdout.count("ceph:old.iso") == 1
        for name in "old", "new":
            cluster.run("image", "remove", f"ceph:{name}.iso", "--yes")
        assert not ceph.images() and not ceph.objects()


@pytest.mark.hosts(2)
def test_interrupted_work_leaves_nothing_and_the_state_outlives_the_first_disk(lab, cluster, ceph):
    prepare(lab, ceph)
    cluster.run("set", "vm_storage", "ceph")
    sh(lab, "host1", "mkfifo /root/pipe; hvcluster image add - --name cut.raw </root/pipe & exec 3>/root/pipe;"
                     "head -c 12M /dev/urandom >&3; kill -KILL $!")
    wait_until(lambda: not ceph.images(), PATIENCE, "the end of the upload", step=1)

    work, data = "/var/lib/hvcluster/work", os.urandom(6 * MIB)
    (lab.shared / "base.raw").write_bytes(data)
    sh(lab, "host1", f"gzip -k /srv/vms/base.raw; mkdir {work}; mount -t tmpfs -o size=4m none {work}; mkdir {work}/crashed-1.hvm")
    refused(cluster, "name a larger folder", *"vm create big --memory 64M --image /srv/vms/base.raw.gz --wait".split())
    assert_nothing_left(lab, ceph)
    run(cluster, f"vm import {make_ova(lab, lab.shared / 'base.raw')} --net none --net none")
    assert ceph.contents(disks(cluster, "Web-Shop")["sda"]["source"]).startswith(data)
    run(cluster, "vm remove Web-Shop --delete-disks --yes")

    run(cluster, f"vm create db {UEFI} --disk 8M --stopped")
    run(cluster, "vm start db host1")
    vm = Ovmf(cluster, "db")
    certificate = vm.certificate()
    vm.write("one")
    for line in "vm stop db --force", "disk remove db vda --delete --yes", "vm clone db twin", "vm start db host2", "vm start twin":
        run(cluster, line)
    for each in vm, Ovmf(cluster, "twin"):
        assert (each.word(), each.certificate()) == ("one", certificate)
        run(cluster, f"vm stop {each.name} --force")
        run(cluster, f"vm remove {each.name} --delete-disks --yes")
    assert_nothing_left(lab, ceph)
