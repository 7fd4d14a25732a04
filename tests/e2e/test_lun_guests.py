# SPDX-License-Identifier: GPL-2.0-or-later
"""Guests on a shared LUN: devices in place of files, thin growth, and faults. test_storage_kinds.py has what all kinds can do."""

import contextlib
import hashlib
import json
import os
import re
import subprocess

import pytest

from administrator.look import tpm_key_in
from backups import write
from labkit import PATIENCE, wait_until
from local_disks import on_host, refused
from lun_lab import DEVICES, PLACE, active, add_storage, kill_server, mounted_on, open_in_guests, volumes, with_lun
from moved_disks import Layered, Mover, sources
from storage_kinds import MIB, SHARED, Storages, Vm


@pytest.fixture(name="with_san", scope="module")
def lab_with_a_lun():
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("LAB_NO_KVM", "1")
        with Storages.in_new_lab(with_ceph=False) as storages:
            yield storages


@pytest.fixture(name="storages")
def emptied_afterwards(with_san):
    before = with_san.everything()
    yield with_san
    assert not open_in_guests(with_san.lab, PLACE), "a guest depends on lun-server"
    with_san.remove_vms(before)


def device_of(file):
    return file.replace(PLACE, DEVICES)


def device_mib(lab, host, file):
    return int(lab.exec(host, "blockdev", "--getsize64", device_of(file)).stdout) // MIB


def cannot_grow(cluster):
    return [it for it in cluster.status()["conditions"] if it["code"] == "disk-cannot-grow"]


def fill_group(lab):
    assert "No space left" in lab.exec("host2", "sh", "-c", f"! cat /dev/zero >{PLACE}/ballast", timeout=3 * PATIENCE).stderr


class Writer:
    """A Linux guest on host1 that fills a thin disk from its start. Only a guest's own writes pause it."""

    def __init__(self, storages):
        self.cluster, self.lab, self.host, self.mib = storages.cluster, storages.lab, "host1", 0
        self.cluster.run("vm", "add", *self.lab.mkguest("db", options=["--agent"]), "--stopped", "--wait")
        self.cluster.run("disk", "add", "db", "1G", "storage=san")
        self.cluster.run("vm", "start", "db", self.host, "--wait")
        self.file = sources(self.cluster, "db")["vdb"]
        self.lab.wait_agent(self.host, "db")
        self.run("dd if=/dev/urandom of=/one bs=1M count=1")

    def run(self, script):
        return self.lab.guest_output(self.host, "db", script)

    def size(self):
        return device_mib(self.lab, self.host, self.file)

    def begin(self, until_mib):
        self.lab.in_guest(self.host, "db", f"for i in $(seq {self.mib} {until_mib - 1}); do "
                                           f"dd if=/one of=/dev/vdb bs=1M seek=$i conv=fsync || exit; done; touch /done{until_mib}")
        self.mib = until_mib

    def finish(self):
        self.run(f"until [ -e /done{self.mib} ]; do sleep 1; done")

    def write(self, until_mib):
        self.begin(until_mib)
        self.finish()

    def grows(self):
        """Stays within the volume, and waits for less than the periodic look."""
        size = self.size()
        self.write(size - 8)
        wait_until(lambda: self.size() > size, 30, "the volume grows")

    def verify(self):
        """Through QEMU at the end, and all of it through the other host's folder."""
        one = self.run("md5sum </one").split()[0]
        assert one in self.run(f"echo 3 >/proc/sys/vm/drop_caches; dd if=/dev/vdb bs=1M skip={self.mib - 1} count=1 | md5sum")
        other = next(host for host in self.lab.hosts if host != self.host)
        sums = self.lab.exec(other, "sh", "-ec", f"cd /srv/vms; qemu-img convert -U {self.file} flat; "
                                                 f"head -c {self.mib}M flat | split -b 1M --filter=md5sum; rm flat").stdout
        assert sums.count(one) == self.mib


# ---- growth

def test_a_thin_disk_grows_also_after_restarts_and_a_migration(storages):
    cluster, lab, db = storages.cluster, storages.lab, Writer(storages)
    assert db.size() < 100
    db.grows()
    for daemon in "hypervisord", "libvirtd":
        lab.signal("host1", daemon)
        lab.wait_agent("host1", "db")
        db.grows()
    cluster.wait_settled()
    cluster.run("vm", "migrate", "db", "host2", "--wait")
    db.host = "host2"
    wait_until(lambda: not active(lab, "host1"), PATIENCE, "the source has no device")
    lab.wait_agent("host2", "db")
    db.grows()
    db.verify()


def test_a_full_group_pauses_the_guest_until_there_is_room(storages):
    cluster, lab, db = storages.cluster, storages.lab, Writer(storages)
    fill_group(lab)
    db.begin(db.size() + 100)
    wait_until(lambda: "no space left" in cluster.run("status").stdout and cannot_grow(cluster), 2 * PATIENCE, "the pause, and its cause")
    assert db.file in str(cannot_grow(cluster)) and DEVICES not in str(cluster.status())
    for words in ("vm", "migrate", "db"), ("host", "drain", "host1"):
        plan = cluster.run(*words, "--dry-run", check=False)
        assert plan.returncode and "paused by an I/O error" in " ".join(plan.stdout.split())
    lab.exec("host2", "rm", f"{PLACE}/ballast")
    cluster.wait_running(["db"])
    db.finish()
    wait_until(lambda: not cannot_grow(cluster), PATIENCE, "the condition ends")
    db.verify()


def test_a_guest_writes_on_while_its_server_is_stopped_and_killed(storages):
    lab, db = storages.lab, Writer(storages)
    qemu, size = lab.run("guests"), db.size()
    lab.signal("host1", "lun-server", "STOP")
    db.write(4)
    db.begin(size - 8)
    kill_server(lab, "host1")
    db.finish()
    wait_until(lambda: db.size() > size, PATIENCE, "the next server lets the volume grow")
    db.grows()
    db.verify()
    assert lab.run("guests") == qemu


def test_a_migration_gives_way_to_growth(storages):
    cluster, lab, db = storages.cluster, storages.lab, Writer(storages)
    before = db.size()
    cluster.run("set", "migration_bandwidth", "1M")
    with lab.start("host1", "hvcluster", "vm", "migrate", "db", "host2", "--wait", stderr=subprocess.PIPE) as command:
        wait_until(lambda: len(lab.guests()["db"]) == 2, PATIENCE, "the migration is under way")
        cluster.run("set", "migration_bandwidth", "off")
        size = db.size()
        assert size > before, "the volume has grown ahead"
        db.begin(size - 8)
        said = command.communicate(timeout=2 * PATIENCE)[1]
    assert "cannot grow during a migration" in said + lab.run("logs", "host1", "clusterd")
    cluster.wait_settled()
    if lab.guests()["db"] == ["host1"]:
        cluster.run("vm", "migrate", "db", "host2", "--wait")
    db.host = "host2"
    assert db.size() > size + 3 * before, "the next try has more room"
    lab.wait_agent("host2", "db")
    db.finish()
    db.verify()


# ---- chains

def test_merges_grow_their_base_and_leave_files_in_the_headers(storages):
    cluster, lab = storages.cluster, storages.lab
    vm = Layered(cluster, "db", folder=PLACE)
    vm.do("start", "host1")
    for number in range(4):
        vm.do("snapshot-create", f"s{number}")
        vm.guest_does("host1", f"write -P {number + 1} {32 + 24 * number}M 24M")
    whole = vm.sum_of(vm.disk)
    for name in "s0", "s2":
        vm.do("snapshot-delete", name)
        chain = json.loads(lab.exec("host2", "qemu-img", "info", "-U", "--backing-chain", "--output=json", vm.disk).stdout)
        assert open_in_guests(lab, DEVICES) == {device_of(layer["filename"]) for layer in chain}
        assert DEVICES not in str(chain)
    vm.do("migrate", "host2")
    vm.do("snapshot-delete", "--all")
    assert vm.sum_of(vm.disk) == whole and active(lab, "host2") == {"db.qcow2"}


def test_a_merge_of_overwritten_data_frees_a_full_group(storages):
    cluster, lab = storages.cluster, storages.lab
    vms = {}
    for name, mib in ("large", 100), ("small", 20):
        vms[name] = vm = Layered(cluster, name, folder=PLACE)
        vm.do("start", "host1")
        vm.guest_does("host1", "write -P 8 24M 20M")
        vm.do("snapshot-create", "one")
        for at in range(0, mib, 20):
            wait_until(lambda: device_mib(lab, "host1", vm.disk) > at + 24, PATIENCE, "the overlay has room")
            vm.guest_does("host1", f"write -P 9 {at + 24}M 20M")
    sums = {name: vm.sum_of(vm.disk) for name, vm in vms.items()}
    fill_group(lab)
    try:
        refused(cluster, "make room", "vm", "snapshot-delete", "large", "one", "--wait")
        vms["small"].do("snapshot-delete", "one")
    finally:
        lab.exec("host2", "rm", f"{PLACE}/ballast")
    assert sums == {name: vm.sum_of(vm.disk) for name, vm in vms.items()}


def test_a_long_chain_is_saved_and_merged(storages):
    vm = storages.create("a-vm-with-a-rather-long-name-that-makes-each-path-long", "san")
    vm.do("start")
    for number in range(22):
        vm.do("snapshot-create", f"s{number}")
    vm.write()
    vm.do("save")
    vm.do("start")
    qemu = storages.lab.run("guests")
    vm.do("snapshot-delete", "s21")
    for storage in "shared", "san":
        storages.cluster.run("disk", "move", vm.name, "vda", storage, "--wait")
    vm.check("san")
    assert storages.lab.run("guests") == qemu


@pytest.mark.parametrize("kind", ["qcow2", "raw"])
def test_a_disk_moves_out_and_in_with_its_snapshots(storages, kind):
    vm = Layered(storages.cluster, "db", kind, folder=PLACE)
    vm.branch_out()
    vm.move("shared")
    assert sum(file.stat().st_size for file in (storages.lab.shared / "shared").rglob("*.qcow2")) < 24 * MIB
    vm.write(vm.host)
    vm.verify()
    vm.move("san")
    vm.write(vm.host)
    vm.do("migrate")
    vm.verify()
    vm.revert("warm")


def test_a_running_disk_grows_and_moves_with_more_data_than_a_new_volume_has(storages):
    vm = Mover(storages.cluster, "db", "raw", folder=PLACE)
    vm.do("start", "host1")
    storages.cluster.run("disk", "resize", "db", "vda", "200M")
    vm.guest_does("host1", "write -P 9 60M 140M")
    for storage in "shared", "san":
        vm.move(storage)
        vm.write("host1")
    vm.verify()
    storages.lab.exec("host2", "qemu-io", "-r", "-U", "-c", "read -P 9 60M 140M", vm.disk)


@pytest.mark.parametrize("base, top", [("san", "shared"), ("shared", "san"), ("san", "own")])
def test_a_chain_may_span_storages(storages, base, top):
    gold = storages.create("gold", base)
    gold.do("template")
    vm = gold.clone("web", "--storage", top)
    vm.do("start")
    vm.write()
    vm.do("migrate")
    assert len(open_in_guests(storages.lab, DEVICES)) == 1
    vm.do("snapshot-create", "one")
    vm.write()
    vm.check(top)


def test_a_header_that_names_a_device_is_read_and_merged(storages):
    """As QEMU leaves it if it dies right after a merge."""
    vm = storages.create("db", "san")
    base = vm.source()
    vm.do("snapshot-create", "one")
    storages.lab.exec("host1", "qemu-img", "rebase", "-u", "-F", "qcow2", "-b", device_of(base), vm.source())
    vm.run_and_write()
    vm.do("snapshot-delete", "one")
    vm.check("san")


def test_a_clone_with_snapshots_moves_off_the_lun_of_its_template(storages):
    gold = storages.create("gold", "san")
    gold.do("template")
    vm = gold.clone("web", "--storage", "san")
    vm.do("start")
    vm.do("snapshot-create", "one")
    vm.write()
    storages.cluster.run("disk", "move", "web", "vda", "shared", "--wait")
    vm.do("stop", "--force")
    vm.check("shared")


def test_a_link_to_a_file_is_refused(storages):
    cluster, lab, vm = storages.cluster, storages.lab, storages.create("db", "shared")
    vm.do("start")
    lab.exec("host1", "sh", "-ec", f"qemu-img create -f qcow2 {PLACE}/a.qcow2 1M; ln -s {PLACE}/a.qcow2 /srv/vms/link.qcow2")
    refused(cluster, f"name it {PLACE}/a.qcow2", "disk", "attach", "db", "/srv/vms/link.qcow2")
    cluster.run("disk", "attach", "db", f"{PLACE}/a.qcow2")


def test_an_instant_restore_and_an_instant_import_fill_their_volumes(storages):
    cluster, lab = storages.cluster, storages.lab
    vm = Layered(cluster, "db", folder=SHARED)
    lab.exec("host1", "qemu-io", "-c", "write -P 9 32M 96M", vm.disk)
    storages.backups.take("db")
    vm.do("restore", "--as", "copy", "--storage", "san", "--instant")
    wait_until(lambda: "nbd" not in lab.exec("host1", "qemu-img", "info", "-U", sources(cluster, "copy")["vda"]).stdout,
               2 * PATIENCE, "the disk is filled", step=1)
    assert vm.sum_of(sources(cluster, "copy")["vda"]) == vm.sum_of(vm.disk)
    data = os.urandom(MIB)
    (lab.shared / "old").mkdir()
    (lab.shared / "old/shop.raw").write_bytes(data)
    cluster.run("vm", "import", "/srv/vms/old/shop.raw", "--os", "linux", "--bios", "--memory", "32M", "--vcpus", "1", "--disk-bus",
                "virtio", "--net", "none", "--storage", "san", "--instant", "--original-off", "--wait")
    shop = Vm(storages, "shop", {"vda": data})
    shop.write()
    wait_until(lambda: not open_in_guests(lab, "/srv/vms/old"), PATIENCE, "the disk has moved in")
    cluster.wait_settled()
    shop.check("san")


# ---- other files

def test_media_and_seeds_are_devices_on_any_host(storages):
    cluster, lab = storages.cluster, storages.lab
    for name, size in ("a.iso", 4 * MIB), ("b.iso", 2048):
        (lab.shared / name).write_bytes(data := os.urandom(size))
        cluster.run("image", "add", f"/srv/vms/{name}", "--storage", "san", "--checksum", hashlib.sha256(data).hexdigest())
    web = storages.create("web", "san", "--cdrom", "san:a.iso", "--user", "anna", "--ssh-key", "/srv/vms/key.pub")
    db = storages.create("db", "shared", "--cdrom", "san:a.iso")
    web.do("start", "host1")
    db.do("start", "host2")
    cluster.run("media", "insert", "web", "san:b.iso", "--force")
    cluster.run("vm", "cloud-init", "set", "web", "--user", "berta")
    web.do("migrate", "host2")
    devices = {os.path.basename(path): path for path in open_in_guests(lab, DEVICES)}
    assert set(devices) == {"a.iso", "b.iso", "seed.iso", "vda.qcow2"}
    assert DEVICES not in cluster.run("export").stdout
    for vm, name in ("db", "a.iso"), ("web", "b.iso"):
        lab.exec("host2", "cmp", devices[name], f"/srv/vms/{name}")
        cluster.run("media", "eject", vm, "--force")
        cluster.run("image", "remove", f"san:{name}", "--yes")


@pytest.mark.parametrize("chosen_by_libvirt", [False, True])
def test_a_missing_nvram_is_made_from_its_template(storages, chosen_by_libvirt):
    cluster, lab, vm = storages.cluster, storages.lab, storages.create("db", "san", "--uefi")
    xml = cluster.run("vm", "show", "db", "--xml").stdout
    nvram = re.search(r">([^<]*)</nvram>", xml)[1]
    if chosen_by_libvirt:
        (lab.shared / "db.xml").write_text(re.sub(r'<loader.*</loader>| template="[^"]*"', "", xml).replace("<os>", "<os firmware='efi'>"))
        vm.do("remove")
        cluster.run("vm", "add", "/srv/vms/db.xml", "--stopped", "--wait")
    lab.exec("host1", "rm", nvram)
    for verb in "start", "migrate", "save", "start":
        vm.do(verb)
    assert device_of(nvram) in open_in_guests(lab, DEVICES)


def test_quotas_count_disks_and_not_volumes(storages):
    cluster = storages.cluster
    cluster.run("project", "add", "red", "--storage", "san", "--max-disk", "1100M")
    cluster.run("vm", "create", "db", "--project", "red", "--disk", "1G", "--memory", "32M", "--wait")
    cluster.run("disk", "add", "db", "1M")
    assert cluster.json("project", "show", "red")["projects"][0]["used"]["disk_mib"] == 1025
    refused(cluster, "would exceed its quota", "disk", "resize", "db", "vda", "+100M")
    assert sum(volumes(storages.lab).values()) < 100 * MIB


# ---- labs of their own

@contextlib.contextmanager
def lock_held(lab, host):
    """The host hangs in LVM."""
    script = '#!/bin/sh\ntouch /run/held; while [ -e /run/held ]; do sleep 0.1; done; rm "$0"; exec /usr/sbin/lvm "$@"\n'
    lab.exec(host, "install", "/dev/stdin", "/run/lab/bin/lvm", stdin=script)
    with lab.start(host, "dd", "if=/dev/zero", f"of={PLACE}/large", "bs=8M", "count=1", "conv=fsync", "status=none"):
        try:
            wait_until(mounted_on(lab, host, "/run/held").exists, PATIENCE, "LVM hangs")
            yield
        finally:
            lab.exec(host, "rm", "-f", "/run/held")


@pytest.fixture
def no_kvm(monkeypatch):
    monkeypatch.setenv("LAB_NO_KVM", "1")


@with_lun
def test_a_start_does_not_wait_for_the_lock_to_delete_saved_memory(lab, cluster):
    def saved():
        return list(mounted_on(lab, "host1").glob("*/*.save"))
    add_storage(cluster)
    cluster.run("vm", "create", "db", "--storage", "san", "--disk", "64M", "--memory", "32M", "--wait")
    cluster.run("vm", "save", "db", "--wait")
    with lock_held(lab, "host2"):
        cluster.run("vm", "start", "db", "host1", "--wait")
        assert saved()
    wait_until(lambda: not saved(), PATIENCE, "the memory file is deleted")


@with_lun
@pytest.mark.telling
@pytest.mark.hosts(2)
def test_a_guest_keeps_its_writes_through_a_migration_and_a_failover(no_kvm, lab, cluster):
    add_storage(cluster)
    cluster.run("vm", "create", "db", "--storage", "san", "--disk", "8M", "--memory", "32M", "--stopped", "--wait")
    cluster.run("vm", "start", "db", "host1", "--wait")
    file = sources(cluster, "db")["vda"]
    write(lab, "db", 1, 64)
    cluster.run("vm", "migrate", "db", "host2", "--wait")
    write(lab, "db", 2, 128)
    cluster.wait_settled()
    lab.off("host2")
    wait_until(lambda: lab.guests() == {"db": ["host1"]} and cluster.vms()["db"]["node"] == "host1", PATIENCE, "the failover")
    cluster.wait_running(["db"])
    write(lab, "db", 3, 192)
    assert len(open_in_guests(lab, DEVICES)) == 1 and not open_in_guests(lab, PLACE)
    lab.exec("host1", "qemu-io", "-r", "-U", *(f"-cread -P {byte} {64 * byte}k 4k" for byte in (1, 2, 3)), file)


@with_lun
def test_a_vm_with_uefi_and_tpm_fails_over_while_another_host_has_the_lock(no_kvm, lab, cluster):
    def tpm_key(host):
        return tpm_key_in(on_host(lab, host, f"/var/lib/libvirt/swtpm/{uuid}/tpm2/tpm2-00.permall"))

    def copy():
        return b"".join(file.read_bytes() for file in mounted_on(lab, "host1").glob(f"*/{uuid}.firmware"))
    add_storage(cluster)
    lab.exec("host3", "install", "-d", "-o", "tss", "-g", "tss", "/var/lib/swtpm-localca")
    cluster.run("vm", "create", "db", "--storage", "san", "--disk", "1G", "--memory", "128M", "--uefi", "--tpm", "--stopped", "--wait")
    cluster.run("vm", "start", "db", "host3", "--wait")
    cluster.run("vm", "snapshot-create", "db", "one", "--wait")
    write(lab, "db", 7, 64)
    uuid, devices = cluster.vms()["db"]["uuid"], open_in_guests(lab, DEVICES)
    key = tpm_key("host3")
    wait_until(lambda: key in copy().hex(), PATIENCE, "the TPM's state is copied")
    with lock_held(lab, "host2"):
        lab.off("host3")
        cluster.wait_node("host3", "offline")
        host = cluster.wait_running(["db"])["db"]["node"]
    assert tpm_key(host) == key
    assert len(devices) == 3 and open_in_guests(lab, DEVICES) == devices and not open_in_guests(lab, PLACE)
    lab.exec(host, "qemu-io", "-r", "-U", "-c", "read -P 7 64k 4k", sources(cluster, "db")["vda"])
    wait_until(lambda: f"{host}:".encode() in copy(), PATIENCE, "the new host keeps the copy")


@with_lun
def test_a_vm_on_a_lun_is_replicated(sites):
    east, west = sites.east, sites.west
    add_storage(east)
    sites.pair()
    east.run("vm", "create", "db", "--storage", "san", "--disk", "8M", "--memory", "32M", "--wait")
    east.run("replica", "add", "db", "west", "--interval", "10", "--storage", "san=vms", "--wait")
    for byte, words in enumerate((["snapshot-create", "db", "one"], ["snapshot-delete", "db", "one"], ["stop", "db", "--force"]), 1):
        write(east.lab, "db", byte, 64 * byte)
        east.run("vm", *words, "--wait")
        west.wait_copies("db")
    east.run("vm", "start", "db", "--wait")
    write(east.lab, "db", 4, 256)
    west.wait_copies("db")
    assert not open_in_guests(east.lab, PLACE)
    east.power_off()
    west.run("replica", "failover", "db", "--yes", "--wait")
    reads = [f"-cread -P {byte} {64 * byte}k 4k" for byte in range(1, 5)]
    west.lab.exec("host1", "qemu-io", "-r", "-U", *reads, sources(west, "db")["vda"])
