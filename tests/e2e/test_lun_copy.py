# SPDX-License-Identifier: GPL-2.0-or-later
"""Data on a LUN can always be reached: on an array's snapshot, and without the cluster. The LUNs' own files are the witnesses."""

import hashlib
import subprocess
import time

import pytest

from backups import write
from labkit import PATIENCE, wait_until
from local_disks import refused
from lun_lab import add_storage, lun_file, mounted_on, wwid
from machines import marked
from moved_disks import sources
from test_lun_room import MIB, create, holds, room_of, wait_shrunk

pytestmark = [pytest.mark.hosts(2), pytest.mark.luns(4, mib=1024)]


@pytest.fixture
def no_kvm(monkeypatch):
    monkeypatch.setenv("LAB_NO_KVM", "1")


def take_snapshot(lab, original, copy):
    subprocess.run(["cp", "--sparse=always", lun_file(lab, original), lun_file(lab, copy)], check=True)
    subprocess.run(["sync", lun_file(lab, copy)], check=True)


def checksum(lab, number):
    with lun_file(lab, number).open("rb") as lun:
        return hashlib.file_digest(lun, "md5").hexdigest()


def wait_recorded(lab, disk):
    folder = mounted_on(lab, "host1", disk).parent
    wait_until(lambda: any(disk.encode() in file.read_bytes() for file in folder.glob("*") if file.stat().st_size < 64 << 10
                           and file.is_file()), PATIENCE, "the record names the disk")


def vm_with_two_layers(lab, cluster):
    create(cluster, "db", "8G", "host2")
    write(lab, "db", 1, 0, length="256k")
    cluster.run("vm", "snapshot", "create", "db", "one", "--wait")
    write(lab, "db", 2, 1 << 20, length="256k")
    cluster.run("vm", "stop", "db", "--force", "--wait")
    wait_recorded(lab, sources(cluster, "db")["vda"])


def test_a_vm_is_fetched_after_the_base_of_its_original_has_changed(lab, cluster):
    add_storage(cluster)
    cluster.run("storage", "grow", "san", "--lun", wwid(2))
    vm_with_two_layers(lab, cluster)
    cluster.run("storage", "add", "files", "/srv/vms")
    cluster.run("disk", "add", "db", "8M", "storage=files")
    time.sleep(3)
    take_snapshot(lab, 1, 3)
    take_snapshot(lab, 2, 4)
    sums, copy = [checksum(lab, 3), checksum(lab, 4)], f"{wwid(4)},{wwid(3)}"
    cluster.run("vm", "start", "db", "--wait")
    write(lab, "db", 9, 0, length="256k")
    cluster.run("vm", "snapshot", "delete", "db", "one", "--yes", "--wait")

    assert [lun["copy"] for lun in cluster.json("storage", "luns")["luns"]] == [False, False, True, True]
    refused(cluster, "storage browse", "storage", "add", "monday", "--lun", wwid(3), "--take-over", "--yes")
    refused(cluster, "is no copy", "storage", "browse", wwid(1))
    refused(cluster, "name the copy of each", "storage", "fetch", wwid(3), "db", "monday", "--storage", "san")
    refused(cluster, "has no VM", "storage", "fetch", copy, "web", "monday", "--storage", "san")
    assert [vm["name"] for vm in cluster.json("storage", "browse", copy)["vms"]] == ["db"]
    cluster.run("storage", "fetch", copy, "db", "monday", "--storage", "san", "--dry-run")
    assert "vdb lies outside" in cluster.run("storage", "fetch", copy, "db", "monday", "--storage", "san", "--wait").stderr

    vms = cluster.vms()
    assert vms["monday"]["state"] == "stopped" and vms["monday"]["uuid"] != vms["db"]["uuid"]
    holds(lab, sources(cluster, "monday")["vda"], {0: 1, 1: 2})
    holds(lab, sources(cluster, "db")["vda"], {0: 9, 1: 2})
    cluster.run("vm", "start", "monday", "--wait")
    assert sums == [checksum(lab, 3), checksum(lab, 4)]
    assert not any(lab.exec(host, "pgrep", "-f", "lun-server --cop[y]", check=False).stdout for host in lab.hosts)


def test_a_fetched_vm_has_the_firmware_state_and_the_firewall_of_that_time(no_kvm, lab, cluster):
    add_storage(cluster)
    lab.exec("host1", "install", "-d", "-o", "tss", "-g", "tss", "/var/lib/swtpm-localca")
    cluster.run("firewall", "add", "web", "--allow", "tcp/80")
    cluster.run("vm", "create", "db", "--storage", "san", "--disk", "8G", "--memory", "128M", "--uefi", "--tpm", "--stopped", "--wait")
    cluster.run("vm", "set", "db", "firewall=web")
    cluster.run("vm", "start", "db", "host1", "--wait")
    cluster.run("vm", "stop", "db", "--force", "--wait")
    folder = mounted_on(lab, "host1", sources(cluster, "db")["vda"]).parent
    [state] = wait_until(lambda: list(folder.glob("*.firmware")), PATIENCE, "the TPM's state is copied")
    time.sleep(3)
    nvram, tpm = (folder / "nvram.fd").read_bytes(), state.read_bytes()
    take_snapshot(lab, 1, 2)
    cluster.run("vm", "remove", "db", "--delete-disks", "--purge", "--yes", "--wait")
    cluster.run("storage", "fetch", wwid(2), "db", "db", "--wait")
    folder = mounted_on(lab, "host1", sources(cluster, "db")["vda"]).parent
    assert (folder / "nvram.fd").read_bytes() == nvram and tpm[200:1000] in next(folder.glob("*.firmware")).read_bytes()
    assert cluster.json("vm", "show", "db")["firewall_groups"] == ["web"]


def test_a_disk_comes_out_as_the_reference_says(lab, cluster):
    add_storage(cluster)
    vm_with_two_layers(lab, cluster)
    top = mounted_on(lab, "host1", sources(cluster, "db")["vda"])
    wait_shrunk(lab, sources(cluster, "db")["vda"])
    take_snapshot(lab, 1, 2)
    script = "\n".join(marked("doc/reference/san.md", "by hand")).replace("/dev/mapper/mpatha", "/dev/lun2")
    script = script.replace("v12", "TOP").replace("v7", f"v{top.with_name('vda.qcow2').stat().st_ino}")
    script = script.replace("TOP", f"v{top.stat().st_ino}")
    said = lab.exec("host2", "sh", "-ec", f"cd /tmp\n{script}").stdout
    assert f"file={top.parent.name}/{top.name}" in said and f"{top.parent.name}/vda.qcow2" in said
    holds(lab, "/tmp/disk.qcow2", {0: 1, 1: 2})


def taken_of_array(lab):
    return lun_file(lab).stat().st_blocks * 512


def test_holes_are_compacted_and_the_array_gets_freed_room_only_if_asked(lab, cluster):
    add_storage(cluster)
    create(cluster, "first", "8G", "host2")
    for cell in range(8):
        write(lab, "first", 5, (cell << 20) + 1024, length="12M")
        time.sleep(1)
    cluster.run("vm", "stop", "first", "--force", "--wait")
    before = taken_of_array(lab)
    cluster.run("vm", "clone", "first", "db", "--wait")
    cluster.run("vm", "remove", "first", "--delete-disks", "--purge", "--yes", "--wait")
    time.sleep(5)
    assert taken_of_array(lab) > before + 90 * MIB

    cluster.run("storage", "set", "san", "--unmap")
    disk = sources(cluster, "db")["vda"]
    lab.exec("host1", "qemu-io", "-dunmap", "-cwrite -P 1 7G 256k", *(f"-cdiscard {cell}G 64M" for cell in range(7)), disk)
    before = taken_of_array(lab)
    assert room_of(lab, disk) > 96 * MIB
    cluster.run("vm", "start", "db", "host2", "--wait")
    cluster.run("disk", "compact", "db", "vda", "--wait")
    write(lab, "db", 2, 0, length="256k")
    cluster.run("vm", "stop", "db", "--force", "--wait")
    disk = sources(cluster, "db")["vda"]
    wait_until(lambda: room_of(lab, disk) < 40 * MIB, PATIENCE, "the copy shrinks", step=1)
    wait_until(lambda: taken_of_array(lab) < before - 64 * MIB, PATIENCE, "the array has the former disk's room", step=1)
    holds(lab, disk, {0: 2, 7: 1})
    lab.exec("host1", "qemu-io", "-r", f"-cread -P 5 {(7 << 10) + 1}M 12M", disk)
