# SPDX-License-Identifier: GPL-2.0-or-later
"""The same tests on each kind of storage. They share a lab; after each its VMs are removed, and must leave nothing."""

import json
import os
import re
from concurrent.futures import ThreadPoolExecutor

import pytest

from ceph_lab import MONITOR
from foreign_vms import small_ovf
from labkit import PATIENCE, wait_until
from local_disks import refused
from storage_kinds import MIB, PLACES, SHARED, Storages, Vm
from test_ceph_snapshots import Db

each_kind = pytest.mark.parametrize("kind", PLACES)


@pytest.fixture(name="all_kinds", scope="module")
def lab_with_all_kinds():
    with Storages.in_new_lab() as storages:
        yield storages


@pytest.fixture(name="storages")
def emptied_afterwards(all_kinds):
    before = all_kinds.everything()
    yield all_kinds
    all_kinds.remove_vms(before)


def login(user):
    return "--user", user, "--ssh-key", "/srv/vms/key.pub"


def assert_seed(vm, user):
    seed = vm.storages.read(vm.source("vdz"))
    assert user.encode() in seed and f'local-hostname: "{vm.name}"'.encode() in seed


@each_kind
def test_disks_are_made_grown_and_attached(storages, kind):
    cluster, first = storages.cluster, storages.create("first", kind)
    cluster.run("vm", "create", "blank", "--storage", kind, "--disk", "1M", "--memory", "32M", "--wait")
    blank = Vm(storages, "blank", {"vda": bytes(MIB)})
    for vm in first, blank:
        cluster.run("disk", "resize", vm.name, "vda", "+1M")
        vm.disks["vda"] += bytes(MIB)
    first.add_disk()
    first.run_and_write()
    source = first.source("vdb")
    cluster.run("disk", "remove", "first", "vdb")
    cluster.run("disk", "attach", "blank", *([source] if source.startswith("/") else [source.removeprefix("vms/"), f"storage={kind}"]))
    blank.disks["vdb"] = first.disks.pop("vdb")
    blank.write()
    first.check(kind)
    blank.check(kind)


@each_kind
def test_a_vm_migrates_and_is_drained(storages, kind):
    cluster, vm = storages.cluster, storages.create("db", kind, *login("anna"))
    vm.do("start", "host1")
    vm.write()
    vm.do("migrate", "host2")
    vm.write()
    vm.check(kind)
    cluster.run("node", "drain", "host2", "--wait")
    assert storages.lab.guests() == {"db": ["host1"]}
    vm.write()
    cluster.run("node", "resume", "host2")
    cluster.wait_settled()
    vm.check(kind)
    assert_seed(vm, "anna")


@each_kind
def test_snapshots_are_reverted_and_deleted(storages, kind):
    vm = storages.create("db", kind)
    vm.add_disk()
    vm.do("snapshot-create", "cold")
    cold = vm.as_now()
    vm.do("start")
    vm.write()
    vm.do("snapshot-create", "warm", "--with-memory")
    warm = vm.as_now()
    vm.write()
    for name, then in ("cold", cold), ("warm", warm):
        vm.do("snapshot-revert", name)
        then.write()
        then.check(kind)
    vm.do("snapshot-delete", "--all")
    warm.check(kind)


@each_kind
def test_a_stopped_vm_is_cloned_to_each_kind(storages, kind):
    vm = storages.create("db", kind, *login("anna"))
    vm.refuses("needs a disk of 6", "clone", "small", "--storage", kind, "--disk", "1M")
    clones = {to: vm.clone(f"in-{to}", "--storage", to, "--disk", "7M") for to in PLACES}
    vm.remove()
    for to, clone in clones.items():
        clone.disks["vda"] += bytes(MIB)
        clone.run_and_write()
        clone.check(to)
        assert_seed(clone, "anna")


@each_kind
def test_a_running_vm_and_its_snapshot_are_cloned(storages, kind):
    vm = storages.create("db", kind)
    vm.add_disk()
    vm.do("start")
    vm.write()
    vm.do("snapshot-create", "then")
    then = vm.as_now()
    storages.cluster.run("disk", "resize", "db", "vda", "+1M")
    vm.disks["vda"] += bytes(MIB)
    vm.write()
    live = vm.clone("live", "--live", "--storage", kind)
    assert [one["name"] for one in storages.cluster.json("vm", "snapshot-list", "db")["snapshots"]] == ["then"]
    vm.write()
    for one in vm, live, then.clone("old", "--snapshot", "then", "--storage", kind):
        one.check(kind)


@each_kind
def test_a_template_has_thin_clones(storages, kind):
    cluster, gold = storages.cluster, storages.create("gold", kind)
    gold.do("template")
    with ThreadPoolExecutor(4) as pool:
        web, *others = pool.map(lambda i: gold.clone(f"web{i}", "--storage", kind, "--disk", "7M", *login(f"user{i}")), range(4))
    full = gold.clone("full", "--full", "--storage", kind)
    assert sorted(cluster.json("vm", "show", "gold")["thin_clones"]) == ["web0", "web1", "web2", "web3"]
    for i, clone in enumerate([web, *others]):
        clone.disks["vda"] += bytes(MIB)
        clone.check(kind)
        assert_seed(clone, f"user{i}")
    for clone in others:
        clone.remove()
    web.do("start")
    web.write()
    gold.refuses("web0", "untemplate")
    gold.refuses("web0", "remove", "--delete-disks", "--yes")
    refused(cluster, "is a template", "disk", "move", "gold", "vda", kind, "--force", "--wait")
    assert web.disks["vda"] == storages.backups.disk(storages.backups.take("web0")), "a backup has the template's data, too"
    cluster.run("disk", "move", "web0", "vda", kind, "--force", "--wait")
    assert not cluster.json("vm", "show", "gold").get("thin_clones")

    gold.do("untemplate")
    gold.run_and_write()
    gold.do("template")
    for vm in gold, web, full, gold.clone("next", "--storage", kind):
        vm.check(kind)


@each_kind
def test_an_export_is_imported(storages, kind):
    vm, file = storages.create("db", kind, *login("anna")), f"/srv/vms/{kind}.tar"
    vm.add_disk()
    vm.run_and_write()
    vm.do("export", file)
    vm.remove()
    for to, name in (kind, []), ("shared", ["copy"]):
        storages.cluster.run("vm", "import", file, *name, "--storage", to, "--start", "--wait")
        imported = vm.as_now(*name)
        imported.write()
        imported.check(to)
        assert_seed(imported, "anna")


@each_kind
def test_vms_of_other_products_are_imported(storages, kind):
    folder, data = storages.lab.shared / f"foreign-{kind}", os.urandom(MIB)
    folder.mkdir()
    (folder / "vm-100-disk-0.raw").write_bytes(data)
    (folder / "100.conf").write_text("name: pve\nmemory: 32\nvirtio0: local:100/vm-100-disk-0.raw,size=1M\n")
    (folder / "shop.ovf").write_text(small_ovf())
    storages.lab.exec("host1", "sh", "-ec", f"cd /srv/vms/{folder.name}; qemu-img convert -O vmdk -o subformat=streamOptimized *.raw "
                                            "shop-disk1.vmdk; tar cf shop.ova shop.ovf *.vmdk")
    for file, *words in ["100.conf"], ["shop.ova", "shop", "--net", "none", "--net", "none", "--memory", "32M", "--disk-bus", "virtio"]:
        storages.cluster.run("vm", "import", f"/srv/vms/{folder.name}/{file}", *words, "--storage", kind, "--wait")
    Vm(storages, "pve", {"vda": data}).check(kind)
    Vm(storages, "shop", {"vda": data, "vdb": bytes(MIB)}).check(kind)


@each_kind
def test_backups_are_restored(storages, kind):
    vm, points = storages.create("db", kind, *login("anna")), []

    def back_up():
        points.append((storages.backups.take("db"), vm.as_now()))
    back_up()
    vm.do("start")
    for _ in range(2):
        vm.write()
        back_up()
    vm.do("stop", "--force")
    for i, (point, then) in enumerate(points):
        vm.do("restore", point["id"], "--as", f"copy{i}", "--storage", kind)
        then.as_now(f"copy{i}").check(kind)
    point, then = points[1]
    vm.do("restore", point["id"], "--replace", "--start")
    then.write()
    then.check(kind)
    assert_seed(then, "anna")


# ---- what only Ceph has

def parent_of(vm, target="vda"):
    return json.loads(vm.storages.ceph.rbd("info", "--format=json", vm.source(target))).get("parent", {}).get("image")


def add_by_xml(storages, name, path):
    storages.cluster.run("vm", "add", path, "--stopped", "--wait")
    return Vm(storages, name, {"vda": storages.read(f"vms/{name}")})


def test_each_disk_of_a_mixed_vm_keeps_its_kind(storages):
    """The image's monitors are only in a ceph.conf."""
    path, xml = storages.ceph.guest("mixed"), storages.lab.shared / "mixed.xml"
    (storages.lab.shared / "ceph.conf").write_text(f"[global]\nmon_host = {MONITOR}\n[client.hv]\nrbd_cache = false\n")
    xml.write_text(re.sub("<host [^>]*>", "<config file='/srv/vms/ceph.conf'/>", xml.read_text()))
    vm = add_by_xml(storages, "mixed", path)
    vm.add_disk(f"file={SHARED}/mixed.qcow2")
    vm.run_and_write()
    full = vm.clone("full", "--folder", SHARED)
    vm.do("template")
    for kind in "ceph", "shared":
        vm.refuses("add --full", "clone", "thin", "--storage", kind)
    thin = vm.clone("thin", "--folder", SHARED)
    assert (parent_of(full), parent_of(thin)) == (None, "mixed")
    for clone in full, thin:
        clone.run_and_write()
        clone.check("ceph", "shared")
    thin.do("export", "/srv/vms/thin.tar")
    storages.cluster.run("vm", "import", "/srv/vms/thin.tar", "back", "--trust", "--storage", "shared", "--start", "--wait")
    thin.as_now("back").check("shared")
    vm.check("ceph", "shared")


def test_a_template_that_left_the_cluster_and_changed_gives_new_clones(storages):
    path = storages.ceph.guest("gold")
    gold = add_by_xml(storages, "gold", path)
    gold.run_and_write()
    gold.do("template")
    before = storages.ceph.objects()
    old = gold.clone("old")
    assert not [name for name in storages.ceph.objects() - before if name.startswith("rbd_data")], "nothing is copied"
    gold.do("remove")
    gold = add_by_xml(storages, "gold", path)
    gold.run_and_write()
    gold.do("template")
    gold.refuses("old", "untemplate")
    storages.ceph.rbd("snap", "rm", "--no-progress", "vms/gold@hvcluster-base-template")
    gold.refuses("repeat 'hvcluster vm template'", "clone", "new")
    gold.do("template")
    gold.clone("new").check("ceph")
    old.check("ceph")


def test_a_restored_template_that_has_run_gives_no_outdated_clone(storages):
    path = storages.ceph.guest("gold")
    gold = add_by_xml(storages, "gold", path)
    gold.do("template")
    storages.cluster.run("backup", "/root/gold.backup")
    gold.do("remove")
    gold = add_by_xml(storages, "gold", path)
    gold.run_and_write()
    gold.do("remove")
    storages.cluster.run("restore", "/root/gold.backup", "gold", "--yes")
    gold.refuses("repeat 'hvcluster vm template'", "clone", "new")
    gold.do("template")
    gold.clone("new").check("ceph")


def test_a_template_that_was_written_far_from_its_start_gives_no_outdated_clone(storages):
    ceph = storages.ceph
    path = ceph.guest("gold")
    ceph.rbd("resize", "--no-progress", "--size", "4G", "vms/gold")
    gold = add_by_xml(storages, "gold", path)
    gold.do("template")
    image = f"rbd:vms/gold:id=hv:conf=/dev/null:mon_host={MONITOR}:key={ceph.key}:rbd_mtime_update_interval=1"
    ceph.lab.exec("host1", "qemu-io", "-f", "raw", "-c", "sleep 2000", "-c", "write 3G 4k", image)
    gold.refuses("repeat 'hvcluster vm template'", "clone", "new")


@pytest.mark.parametrize("host", ["host1", "host2"])
def test_a_removed_clone_on_any_host_keeps_its_template(storages, host):
    gold = storages.create("gold", "shared")
    gold.do("template")
    storages.cluster.run("vm", "clone", "gold", "thin", "--storage", "own", "--wait", host=host)
    thin = gold.as_now("thin")
    file = thin.source()
    thin.do("remove")
    for words in ["untemplate"], ["remove", "--delete-disks", "--yes"]:
        gold.refuses(f"is a backing file of {file}", *words)
    storages.lab.exec(host, "rm", "-r", os.path.dirname(file))


def test_a_disk_is_added_in_a_storage_of_any_kind(storages):
    vm = storages.create("db", "own")
    for kind in "shared", "own":
        vm.add_disk(f"storage={kind}")
    vm.run_and_write()
    vm.check("own", "shared", "own")


def test_a_revert_spares_a_detached_image(storages):
    cluster, vm = storages.cluster, storages.create("db", "ceph")
    vm.add_disk()
    image, then = vm.source("vdb").removeprefix("vms/"), vm.as_now()
    vm.do("snapshot-create", "one")
    vm.run_and_write()
    cluster.run("disk", "remove", "db", "vdb")
    vm.refuses("would overwrite the detached image", "snapshot-revert", "one")
    cluster.run("disk", "attach", "db", image, "storage=ceph")
    vm.check("ceph")
    vm.do("snapshot-create", "two")
    cluster.run("disk", "remove", "db", "vdb")
    for name, expected in ("one", then), ("two", vm):
        vm.do("snapshot-revert", name)
        expected.check("ceph")


def test_nobody_gets_an_image_that_a_restore_is_about_to_delete(storages):
    vm, db = storages.create("db", "ceph"), Db(storages.ceph)
    old = vm.source().removeprefix("vms/")
    storages.backups.take("db")
    db.hold("remove", "before", "restore", "db", "--replace", "--purge", "--yes")
    try:
        assert vm.source() != f"vms/{old}"
        refused(storages.cluster, "is that of VM db", "vm", "add", storages.ceph.guest("other", image=old), "--stopped")
    finally:
        db.held.unlink()
        db.outcome()
    vm.check("ceph")


def test_an_image_without_layering_makes_no_template(storages):
    storages.ceph.rbd("create", "vms/plain", "--size", "1M", "--image-feature", "exclusive-lock")
    vm = add_by_xml(storages, "plain", storages.ceph.guest("plain", image="plain"))
    vm.refuses("layering", "template")
    assert storages.cluster.vms()["plain"]["state"] == "stopped"
    vm.clone("gold").do("template")


def test_a_clone_that_fails_or_is_cancelled_leaves_no_image(storages):
    cluster, ceph, vm = storages.cluster, storages.ceph, storages.create("db", "ceph")
    cluster.run("disk", "add", "db", "64M")
    images = ceph.images()
    vm.refuses("needs a disk of 64", "clone", "copy", "--disk", "6M", "--disk", "1M")
    assert ceph.images() == images
    ceph.rbd("bench", "--io-type=write", "--io-size=4M", "--io-total=64M", vm.source("vdb"))
    ceph.rbd("config", "image", "set", vm.source("vdb"), "rbd_qos_read_bps_limit", MIB // 4)
    operation = cluster.json("vm", "clone", "db", "copy")["op"]
    wait_until(lambda: any(name.startswith("copy") and name.endswith("vdb") and ceph.lock_holders(name) for name in ceph.images()),
               PATIENCE, "the second disk is being written", step=1)
    cluster.run("op", "cancel", operation)
    wait_until(lambda: "copy" not in cluster.vms(), 2 * PATIENCE, "the clone is undone", step=1)
    assert ceph.images() == images
