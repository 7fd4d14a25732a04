# SPDX-License-Identifier: GPL-2.0-or-later
"""vm import --instant: a VM runs on the files of VMware, Proxmox VE or Hyper-V, which stay as they are."""

import hashlib
import json
import os
import re
import subprocess

import pytest

from backups import Backups
from foreign_vms import convert, vmware
from labkit import wait_until
from new_vms import cloud_image, prepare
from recorder import Recorder, disks_of, records_of

pytestmark = pytest.mark.hosts(2)
BAD_INPUT = 7
INSTANT = "--instant", "--original-off", "--wait"
HYPER_V = "--os", "linux", "--bios", "--memory", "128M", "--vcpus", "1"


@pytest.fixture(autouse=True)
def no_kvm(monkeypatch):
    """Not every nested KVM can run Linux."""
    monkeypatch.setenv("LAB_NO_KVM", "1")


def proxmox(lab, first, second):
    convert(first, lab.shared / "old/images/100/vm-100-disk-0.qcow2", "qcow2")
    convert(second, lab.shared / "old/images/100/vm-100-disk-1.raw", "raw")
    (lab.shared / "old/100.conf").write_text("name: shop\nmemory: 128\nvirtio0: nas:100/vm-100-disk-0.qcow2\n"
                                             "virtio1: nas:100/vm-100-disk-1.raw\n")
    return ["/srv/vms/old/100.conf"]


def hyper_v(lab, first, second):
    convert(first, lab.shared / "old/shop.vhdx", "vhdx")
    convert(second, lab.shared / "old/data.vhdx", "vhdx")
    return ["/srv/vms/old/shop.vhdx", "--disk", "disk2=/srv/vms/old/data.vhdx", *HYPER_V]


def small_disk(lab):
    disk = lab.shared / "small.raw"
    disk.write_bytes(bytes(range(256)) * 4096 + bytes(3 << 20))
    return disk


def old_files(lab):
    """A change of the owner, even one that is taken back, shows in the time of the inode."""
    found = {}
    for path in (lab.shared / "old").rglob("[!.]*"):
        if path.is_file():
            st = path.stat()
            found[path] = hashlib.sha256(path.read_bytes()).hexdigest(), st.st_uid, st.st_gid, st.st_mode, st.st_mtime_ns, st.st_ctime_ns
    return found


def shown(cluster, name="shop"):
    return cluster.json("vm", "show", name)


def wait_moving(cluster):
    return wait_until(lambda: (vm := shown(cluster))["task"] and vm["task"]["step"] == "move-copy" and vm["task"]["permille"]
                      and vm["vm"]["node"], 120, "the move is under way")


def wait_independent(cluster, name="shop"):
    wait_until(lambda: not (vm := shown(cluster, name))["originals"] and not vm["task"], 400, f"{name} needs no original", step=1)


def spoil(original):
    """Writes to it, as its former VM would. Returns a function that puts the former file back."""
    data, former = original.read_bytes(), original.stat()

    def put_back():
        original.write_bytes(data)
        os.utime(original, ns=(former.st_atime_ns, former.st_mtime_ns))
    with open(original, "r+b") as file:
        file.write(b"spoiled")
    return put_back


def raw_original(lab, cluster):
    """Imports `shop`, which stays on its one original."""
    prepare(lab, cluster)
    convert(small_disk(lab), lab.shared / "old/shop.raw", "raw")
    cluster.run("vm", "import", "/srv/vms/old/shop.raw", *HYPER_V, "--disk-bus", "virtio", "--no-move", *INSTANT)
    return lab.shared / "old/shop.raw"


def refusal(cluster, *words):
    done = cluster.run(*words, check=False)
    assert done.returncode != 0, done.stdout
    return done.stderr


@pytest.mark.hosts(3)
@pytest.mark.parametrize("product", [vmware, proxmox, hyper_v])
def test_a_writing_guest_moves_in_across_a_power_cut(lab, cluster, product):
    prepare(lab, cluster)
    guest = Recorder(cluster, "shop", add=False)
    words = product(lab, lab.shared / "shop-vda.qcow2", lab.shared / "shop-vdb.qcow2")
    before = old_files(lab)
    # The move is slow enough for the guest to boot, and for the cut to land in it.
    done = cluster.run("vm", "import", *words, "--disk-bus", "virtio", "--bandwidth", "64K", *INSTANT)
    assert "the way back, without the writes from now on" in done.stderr
    assert len(shown(cluster)["originals"]) == 2
    first = guest.listen(cluster)
    wait_until(lambda: cluster.vms()["shop"]["protection"] == "protected", 60, "shop is protected")
    host = wait_moving(cluster)
    wait_until(lambda: guest.acked(first.boot) > first.number + 5, 60, "the guest writes during the move")
    lab.off(host)
    cluster.host = next(other for other in lab.hosts if other != host)
    wait_until(lambda: lab.guests().get("shop"), 180, "the failover", step=1)
    second = guest.listen(cluster)
    assert second.boot != first.boot and min(second.found) >= guest.acked(first.boot)

    for disk in ("vda", "vdb"):
        host = wait_until(lambda: lab.guests()["shop"][0], 10, "its host")
        wait_until(lambda: lab.exec(host, "virsh", "blockjob", "shop", disk, "--bandwidth", "0", check=False).returncode == 0
                   or disk not in [original["disk"] for original in shown(cluster)["originals"]], 120, f"{disk} moves by itself", step=1)
    wait_independent(cluster)
    heard = guest.acked(second.boot)
    wait_until(lambda: guest.acked(second.boot) > heard + 5, 60, "the guest writes after the move")
    cluster.run("vm", "stop", "shop", "--force", "--wait")
    assert old_files(lab) == before
    (lab.shared / "old").rename(lab.shared / "gone")
    for disk in disks_of(cluster, "shop"):
        records = records_of(disk)
        assert len(records) >= guest.acked(second.boot) and set(records[:guest.acked(first.boot)]) == {first.boot}


def test_the_original_outlives_what_is_done_to_the_vm(lab, cluster):
    prepare(lab, cluster)
    disk = small_disk(lab)
    words = proxmox(lab, disk, disk)
    before = old_files(lab)
    assert "--original-off" in refusal(cluster, "vm", "import", *words, "--instant")
    cluster.run("vm", "import", *words, "--no-move", *INSTANT)
    assert "still needs the original /srv/vms/old/images/100/vm-100-disk-0.qcow2" in cluster.run("vm", "show", "shop").stdout
    assert "in use" in refusal(cluster, "vm", "import", *words, "twin", *INSTANT)
    for step in ("vm migrate shop", "vm snapshot create shop a --with-memory", "vm migrate shop", "vm save shop", "vm start shop",
                 "vm snapshot create shop b", "vm snapshot revert shop a --yes", "vm clone shop twin --live",
                 "vm snapshot remove shop --all --yes", "vm migrate shop", "vm stop shop --force",
                 "vm remove shop --delete-disks --yes", "trash restore shop", "vm start shop", "vm stop shop --force"):
        cluster.run(*step.split(), "--wait")
        assert old_files(lab) == before, step
    assert not shown(cluster, "twin")["originals"]
    assert "still lies on the original" in refusal(cluster, "vm", "template", "shop", "--wait")
    assert "still lies on the original" in refusal(cluster, "disk", "remove", "shop", "vdb")
    assert "backing file" in refusal(cluster, "disk", "attach", "twin", "/srv/vms/old/images/100/vm-100-disk-1.raw")
    cluster.run("disk", "move", "shop", "vda", "/srv/vms/new", "--wait")
    assert [original["disk"] for original in shown(cluster)["originals"]] == ["vdb"]
    subprocess.run(["qemu-img", "compare", disk, disks_of(cluster, "shop")[0]], check=True)
    cluster.run("vm", "remove", "shop", "--delete-disks", "--purge", "--yes", "--wait")
    cluster.empty_trash()
    assert old_files(lab) == before


def test_a_changed_original_stops_the_move_and_the_next_start(lab, cluster):
    prepare(lab, cluster)
    disk = small_disk(lab)
    cluster.run("vm", "import", *hyper_v(lab, disk, disk), "--bandwidth", "64K", *INSTANT)
    wait_moving(cluster)
    overlays, original = disks_of(cluster, "shop"), lab.shared / "old/shop.vhdx"
    former = original.stat().st_mtime_ns
    original.touch()
    wait_until(lambda: "has changed since the import" in cluster.run("status", check=False).stdout, 120, "status tells", step=1)
    wait_until(lambda: "original-changed" in cluster.run("status", "--json", check=False).stdout, 120, "the condition", step=1)
    assert "original-needed" not in cluster.run("status", "--json", check=False).stdout
    assert disks_of(cluster, "shop") == overlays and sorted(overlays[0].parent.glob("*.qcow2")) == overlays
    cluster.run("vm", "stop", "shop", "--force", "--wait")
    assert "has changed since the import" in refusal(cluster, "vm", "start", "shop", "--wait")
    cluster.run("vm", "stop", "shop", "--force", "--wait")
    subprocess.run(["touch", "-d", f"@{former // 10**9}.{former % 10**9:09}", original], check=True)
    cluster.run("vm", "start", "shop", "--wait")
    wait_moving(cluster)
    cluster.run("op", "cancel", shown(cluster)["task"]["op"])
    wait_until(lambda: not shown(cluster)["task"], 60, "the move that began by itself is cancelled")
    cluster.run("vm", "snapshot", "create", "shop", "a", "--wait")
    cluster.run("disk", "move", "shop", "all", "/srv/vms/new", "--wait")
    wait_until(lambda: "former product" not in cluster.run("status", check=False).stdout, 120, "the warning ends", step=1)
    (lab.shared / "old").rename(lab.shared / "gone")
    cluster.run("vm", "snapshot", "revert", "shop", "a", "--yes", "--wait")
    cluster.run("vm", "start", "shop", "--wait")


@pytest.mark.hosts(1)
def test_a_changed_original_makes_no_good_point(lab, cluster):
    original, backups = raw_original(lab, cluster), Backups(cluster)
    data = original.read_bytes()
    good = backups.take("shop")
    put_back = spoil(original)
    said = refusal(cluster, "vm", "backup", "shop", "--wait")
    assert "has changed since the import" in said and f"{good['id']} is pinned" in said
    cluster.run("vm", "backup", "shop", "--full", "--wait")
    assert [point["consistency"] for point in backups.points("shop")] == ["crash", "disk-damaged"]
    put_back()
    assert backups.disk(backups.take("shop")) == data
    cluster.run("vm", "stop", "shop", "--force", "--wait")
    spoil(original)
    assert "has changed since the import" in refusal(cluster, "vm", "backup", "shop", "--wait")
    assert len(backups.points("shop")) == 3
    before = old_files(lab)
    cluster.run("vm", "restore", "shop", good["id"], "--replace", "--yes", "--wait")
    assert not shown(cluster)["originals"] and old_files(lab) == before
    subprocess.run(["qemu-img", "compare", "-U", lab.shared / "small.raw", *disks_of(cluster, "shop")], check=True)


def test_a_vm_on_a_changed_original_is_not_protected(lab, cluster):
    def wait_for(protected):
        wait_until(lambda: (cluster.vms()["shop"]["protection"] == "protected") == protected
                   and ("former product" in cluster.run("status", check=False).stdout) != protected, 90, "the hosts notice", step=1)

    original = raw_original(lab, cluster)
    cluster.run("vm", "snapshot", "create", "shop", "a", "--wait")
    wait_for(protected=True)
    put_back = spoil(original)
    wait_for(protected=False)
    said = cluster.run("vm", "show", "shop").stdout
    print(said, cluster.run("status", check=False).stdout)
    assert "/srv/vms/old/shop.raw has changed since the import" in said and lab.guests()["shop"]
    put_back()
    wait_for(protected=True)


@pytest.mark.hosts(1)
def test_no_command_loses_sight_of_an_original(lab, cluster):
    original = raw_original(lab, cluster)
    cluster.run("storage", "add", "old", "/srv/vms/old")
    assert not cluster.json("storage", "show", "old")["storages"][0]["usage"]["unneeded"]["files"]
    assert "shop" in refusal(cluster, "image", "remove", "old/shop.raw", "--yes") and original.exists()
    xml = cluster.run("vm", "show", "shop", "--xml").stdout
    (lab.shared / "bare.xml").write_text(re.sub(r"<hvcluster:bases.*</hvcluster:bases>", "", xml, flags=re.S))
    assert "still lies on the original" in refusal(cluster, "vm", "edit", "shop", "/srv/vms/bare.xml", "--yes")
    cluster.run("vm", "snapshot", "create", "shop", "a", "--wait")
    spoil(original)
    for how in (["--live"], ["--snapshot", "a"]):
        assert "has changed since the import" in refusal(cluster, "vm", "clone", "shop", "twin", *how, "--wait")
    cluster.run("vm", "stop", "shop", "--force", "--wait")
    cluster.run("vm", "snapshot", "revert", "shop", "a", "--yes", "--wait")
    assert "has changed since the import" in refusal(cluster, "vm", "start", "shop", "--wait")
    [entry] = cluster.json("trash", "list")["entries"]
    done = cluster.run("trash", "restore", entry["id"], "--as", "before", "--wait")
    assert "has changed since the import" in done.stdout + done.stderr


@pytest.mark.parametrize("lost", ["file", "folder"])
def test_a_vm_with_the_last_copy_of_its_original_is_not_stopped(lab, cluster, lost):
    original, backups = raw_original(lab, cluster), Backups(cluster)
    data = original.read_bytes()
    (original if lost == "file" else original.parent).rename(lab.shared / "elsewhere")
    wait_until(lambda: "original-unreadable" in cluster.run("status", "--json", check=False).stdout, 150, "the condition", step=1)
    for verb in "restart", "stop":
        said = refusal(cluster, "vm", verb, "shop", "--wait")
        assert "last copy" in said and "vm backup shop" in said and lab.guests()["shop"]
    assert backups.disk(backups.take("shop")) == data
    cluster.run("vm", "stop", "shop", "--force", "--wait")
    wait_until(lambda: "original-unreadable" not in cluster.run("status", "--json", check=False).stdout, 90, "its end", step=1)


@pytest.mark.hosts(1)
def test_a_vm_whose_disk_was_deleted_is_not_restarted(lab, cluster):
    prepare(lab, cluster)
    cluster.run("vm", "create", "shop", "--memory", "32M", "--disk", "1M", "--net", "br0", "--wait")
    disks_of(cluster, "shop")[0].unlink()
    wait_until(lambda: "does not exist" in cluster.run("check", check=False).stdout, 150, "the host notices", step=5)
    assert "would not start again" in refusal(cluster, "vm", "restart", "shop", "--wait") and lab.guests()["shop"]
    assert "cannot be started again" in cluster.run("vm", "stop", "shop", "--force", "--wait").stderr


@pytest.mark.hosts(1)
def test_an_original_is_no_image_and_no_medium(lab, cluster):
    original = raw_original(lab, cluster)
    cluster.run("storage", "add", "old", "/srv/vms/old")
    cluster.run("vm", "create", "two", "--memory", "32M", "--disk", "1M", "--net", "br0", "--stopped", "--wait")
    twice = cluster.run("vm", "import", "/srv/vms/small.raw", *HYPER_V, "--disk", "disk2=/srv/vms/small.raw",
                        "--instant", "--original-off", "--dry-run")
    assert "have the same file" in twice.stderr
    assert "is the original of" in refusal(cluster, "media", "insert", "two", "/srv/vms/old/shop.raw")
    cluster.run("vm", "stop", "shop", "--force", "--wait")
    cluster.run("vm", "remove", "shop", "--delete-disks", "--yes", "--wait")
    assert "from the trash" in refusal(cluster, "image", "remove", "old:shop.raw", "--yes")
    cluster.empty_trash()
    cluster.run("image", "remove", "old:shop.raw", "--yes")
    assert not original.exists()
    for name in "a.vmx", "a.vmdk":
        (lab.shared / "old" / name).write_text("x")
    assert "a.vmx" in refusal(cluster, "image", "remove", "old:a.vmdk", "--yes")


def test_a_vm_on_a_vhdx_migrates_only_after_its_move(lab, cluster):
    prepare(lab, cluster)
    disk = small_disk(lab)
    cluster.run("vm", "import", *hyper_v(lab, disk, disk), "--no-move", *INSTANT)
    [host] = lab.guests()["shop"]
    running = lab.exec(host, "virsh", "domid", "shop").stdout
    for step in (f"host drain {host} --dry-run", "vm migrate shop --dry-run", "vm snapshot create shop a --with-memory --wait",
                 "vm migrate shop --wait", "vm save shop --wait", f"host drain {host} --wait"):
        done = cluster.run(*step.split(), check=False)
        print(done.stdout + done.stderr)
        assert done.returncode and "/srv/vms/old/shop.vhdx" in done.stdout + done.stderr, step
        assert "hvcluster disk move shop all" in done.stdout + done.stderr, step
        cluster.wait_running(["shop"])
    assert lab.exec(host, "virsh", "domid", "shop").stdout == running and "running" in lab.exec(host, "virsh", "domstate", "shop").stdout
    cluster.run("disk", "move", "shop", "all", "/srv/vms/new", "--wait")
    cluster.run("host", "drain", host, "--wait")
    assert lab.guests()["shop"] != [host]


def test_a_datastore_is_listed_and_imported(lab, cluster):
    prepare(lab, cluster)
    disk = small_disk(lab)
    for number, name in enumerate(("busy", "shop", "snapped", "wiki")):
        vmware(lab, disk, disk, name, number)
    (lab.shared / "old/busy/busy.vswp").touch()
    (lab.shared / "old/snapped/shop-000001.vmdk").touch()
    before = old_files(lab)

    def results(*words):
        done = cluster.run("vm", "import", "/srv/vms/old", *words, "--json", check=False)
        answer = json.loads(done.stdout)
        assert done.returncode == (BAD_INPUT if answer["failed"] else 0)
        return {vm["name"]: f"{vm['result']}: {vm['text']}" for vm in answer["vms"]}, answer["networks"]

    assert "--dry-run lists" in refusal(cluster, "vm", "import", "/srv/vms/old")
    assert results("--dry-run")[1] == [{"source": "VM Network", "network": ""}]
    mapped = "--map-net", "VM Network=br0"
    print(cluster.run("vm", "import", "/srv/vms/old", "--instant", "--dry-run", *mapped, check=False).stdout)
    assert results("--vm", "wiki", *mapped)[0] == {"wiki": "imported: "}
    found = results("--all", *mapped, *INSTANT)[0]
    assert "busy.vswp" in found["busy"] and "snapshots" in found["snapped"] and found["wiki"].startswith("present")
    assert found["shop"] == "imported: " and sorted(cluster.vms()) == ["shop", "wiki"]
    assert shown(cluster)["nics"][0]["source"] == "br0"
    wait_independent(cluster)
    assert old_files(lab) == before


def test_several_images_and_a_converted_disk(lab, cluster):
    prepare(lab, cluster)
    disk = small_disk(lab)
    hyper_v(lab, cloud_image(lab, "small").replace("/srv/vms", str(lab.shared)), disk)
    cluster.run("vm", "create", "db", "--memory", "32M", "--image", "/srv/vms/old/shop.vhdx", "--image", "/srv/vms/old/data.vhdx", "--wait")
    cluster.run("disk", "add", "db", "image=/srv/vms/old/data.vhdx")
    cluster.run("disk", "add", "db", "8M", "image=/srv/vms/small.raw")
    assert "needs a disk of 4 MiB" in refusal(cluster, "disk", "add", "db", "1M", "image=/srv/vms/small.raw")
    assert "needs a SIZE" in refusal(cluster, "disk", "add", "db", "bus=virtio")
    cluster.run("vm", "stop", "db", "--force", "--wait")
    first, *others = disks_of(cluster, "db")
    assert len(others) == 3 and len(list(first.parent.glob("*.qcow2"))) == 4
    for other in others:
        subprocess.run(["qemu-img", "compare", disk, other], check=True)
    assert "no OVA" in cluster.run("vm", "export", "db", "/srv/vms/db.ova", "--wait").stderr
