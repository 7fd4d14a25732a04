# SPDX-License-Identifier: GPL-2.0-or-later
"""The trash on each kind of storage. The tests share a lab; after each, an emptied trash must leave nothing."""

import re

import pytest

from backups import Backups
from local_disks import refused
from moved_disks import add_storages, sources
from storage_kinds import PLACES, Storages

each_kind = pytest.mark.parametrize("kind", PLACES)
LOGIN = "--user", "anna", "--ssh-key", "/srv/vms/key.pub"


class WithTrash(Storages):
    def entries(self):
        return {entry["id"]: entry for entry in self.cluster.json("trash", "list")["entries"]}

    def restore(self, *words):
        return self.cluster.json("trash", "restore", *words)


@pytest.fixture(name="all_kinds", scope="module")
def lab_with_all_kinds():
    with WithTrash.in_new_lab() as storages:
        yield storages


@pytest.fixture(name="storages")
def emptied_afterwards(all_kinds):
    before = all_kinds.everything()
    yield all_kinds
    all_kinds.remove_vms(before)


def entry_in(answer):
    [entry] = re.findall(r"in the trash for 3 days: 'hvcluster trash restore (\w+)", answer)
    return entry


def xml_of(vm):
    return vm.cluster.run("vm", "show", vm.name, "--xml").stdout


def with_snapshots(storages, kind):
    """A stopped VM with two branches, and its state at each snapshot."""
    vm, states = storages.create("db", kind, *LOGIN), {}
    vm.do("snapshot-create", "cold")
    states["cold"] = vm.as_now()
    vm.do("start")
    vm.write()
    vm.do("snapshot-create", "warm", "--with-memory")
    states["warm"] = vm.as_now()
    assert "the former state is deleted" in vm.do("snapshot-revert", "cold", "--purge")
    vm = states["cold"].as_now()
    vm.write()
    vm.do("stop", "--force")
    return vm, states


@pytest.mark.telling
@pytest.mark.hosts(1)
def test_a_new_cluster_undoes_a_removal_a_revert_and_a_restore(lab, cluster):
    """Has a lab of its own, and so must come before the tests that share one."""
    def do(line):
        return cluster.run(*line.split(), "--wait").stdout

    def fill(byte):
        lab.exec("host1", "qemu-io", "-c", f"write -P {byte} 0 1M", sources(cluster, "db")["vda"])

    def assert_filled(name, byte):
        lab.exec("host1", "qemu-io", "-r", "-c", f"read -P {byte} 0 1M", sources(cluster, name)["vda"])

    add_storages(cluster)
    do("vm create db --storage new --disk 1M --memory 32M --stopped")
    fill(1)
    Backups(cluster).take("db")
    fill(2)
    disk, uuid = sources(cluster, "db")["vda"], cluster.vms()["db"]["uuid"]
    do("vm remove db --delete-disks --yes")
    assert not cluster.vms() and lab.exec("host1", "test", "-e", disk, check=False).returncode
    do("trash restore db")
    assert cluster.vms()["db"]["uuid"] == uuid
    assert_filled("db", 2)

    do("vm snapshot create db early")
    fill(3)
    do(f"trash restore {entry_in(do('vm snapshot revert db early --yes'))} --as reverted")
    assert_filled("db", 2)
    do(f"trash restore {entry_in(do('vm restore db --replace --delete-snapshots --yes'))} --as replaced")
    for name, byte in ("db", 1), ("replaced", 2), ("reverted", 3):
        assert_filled(name, byte)
    assert not cluster.json("trash", "list")["entries"]


@each_kind
def test_a_removed_vm_comes_back_as_it_was(storages, kind):
    vm, states = with_snapshots(storages, kind)
    storages.cluster.run("vm", "set", "db", "priority=7", "tags=prod")
    xml, attributes = xml_of(vm), storages.cluster.json("vm", "show", "db")["attributes"]
    entry = entry_in(vm.remove())
    assert [(e["id"], e["kind"], e["snapshots"], e["problem"]) for e in storages.entries().values()] == [(entry, "vm", 2, "")]
    assert storages.restore("db")["name"] == "db"
    assert not storages.entries() and storages.cluster.vms()["db"]["state"] == "stopped"
    assert xml_of(vm) == xml and storages.cluster.json("vm", "show", "db")["attributes"] == attributes
    vm.check(kind)
    vm.do("snapshot-revert", "warm", "--purge")
    states["warm"].check(kind)


@each_kind
def test_a_replaced_state_comes_back_beside_the_vm_with_its_snapshots(storages, kind):
    vm, states = with_snapshots(storages, kind)
    storages.backups.take("db")
    restored = vm.as_now()
    vm.run_and_write()
    entry = entry_in(vm.do("restore", "--replace", "--delete-snapshots", "--yes"))
    assert storages.restore(entry)["uuid"] != storages.cluster.vms()["db"]["uuid"]
    former = vm.as_now("db-restored")
    former.check(kind)
    former.do("snapshot-revert", "warm", "--purge")
    former = states["warm"].as_now("db-restored")
    former.run_and_write()
    former.check(kind)
    restored.check(kind)


@each_kind
def test_a_reverted_state_comes_back_until_its_base_changes(storages, kind):
    vm = storages.create("db", kind)
    vm.do("snapshot-create", "early")
    early = vm.as_now()
    vm.run_and_write()
    first = entry_in(vm.do("snapshot-revert", "early"))
    vm.do("start")
    early.as_now().write()
    second = entry_in(vm.do("snapshot-revert", "early"))
    vm.do("stop", "--force")
    entry = entry_in(vm.remove())
    refused(storages.cluster, f"restore entry {entry} first", "trash", "restore", first)
    storages.restore(entry)
    storages.restore(first, "--as", "late")
    answer = vm.do("snapshot-delete", "--all") + vm.remove("--purge")
    assert f"because the base has changed: {second}" in answer and not storages.entries()
    vm.as_now("late").check(kind)


@each_kind
def test_a_removed_disk_returns_to_its_vm(storages, kind):
    vm = storages.create("db", kind)
    vm.add_disk()
    vm.run_and_write()
    source = vm.source("vdb")
    entry = entry_in(storages.cluster.run("disk", "remove", "db", "vdb", "--delete").stdout)
    do(storages, "vm lock db tool")
    for options in ["--dry-run"], []:
        refused(storages.cluster, "is locked", "trash", "restore", entry, *options)
    do(storages, "vm unlock db")
    assert storages.restore(entry)["name"] == "db"
    assert vm.source("vdb") == source
    vm.check(kind)
    storages.restore(entry_in(storages.cluster.run("disk", "remove", "db", "vdb", "--delete").stdout), "--as", "carrier")
    del vm.disks["vda"]
    vm.as_now("carrier").check(kind)


@each_kind
def test_a_clone_in_the_trash_does_not_block_its_template(storages, kind):
    gold = storages.create("gold", kind)
    gold.do("template")
    web, other = gold.clone("web", "--storage", kind), gold.clone("other", "--storage", kind)
    web.run_and_write()
    for vm in web, other, gold:
        vm.remove()
    refused(storages.cluster, "is in the trash, too", "trash", "restore", "web")
    storages.restore("gold")
    storages.restore("web")
    assert storages.cluster.json("vm", "show", "gold")["thin_clones"] == ["web"]
    web.check(kind)
    web.remove("--purge")
    assert "of VM other lies on this template" in storages.cluster.run("vm", "untemplate", "gold", "--dry-run").stderr
    assert "because the base has changed" in gold.remove("--purge") and not storages.entries()


def test_a_vm_on_two_storages_is_one_entry_and_leaves_its_name_free(storages):
    vm = storages.create("db", "shared")
    vm.add_disk("storage=ceph")
    vm.run_and_write()
    uuid = storages.cluster.vms()["db"]["uuid"]
    entry = entry_in(vm.remove())
    assert len(storages.entries()[entry]["places"]) == 2
    namesake = storages.create("db", "shared")
    assert storages.restore(entry)["uuid"] == uuid
    vm.as_now("db-restored").check("shared", "ceph")
    namesake.check("shared")


# ---- undo

def do(storages, *lines):
    return "".join(storages.cluster.run(*line.split()).stdout for line in lines)


def seen(vm):
    """All that must be as before, except the disks' data."""
    tree = vm.cluster.json("vm", "snapshot-list", vm.name)
    snapshots = [(s["name"], s["parent"], s["name"] == tree["current"]) for s in tree["snapshots"]]
    return (xml_of(vm) + vm.cluster.run("export").stdout).splitlines() + snapshots


def swap(vm, entry, *options):
    """Returns the entry of the state that it has replaced."""
    return entry_in(vm.cluster.run("trash", "restore", entry, "--swap", "--yes", *options).stdout)


@each_kind
def test_a_restore_in_place_is_undone_and_done_again(storages, kind):
    vm, states = with_snapshots(storages, kind)
    storages.backups.take("db")
    restored = vm.as_now()
    vm.run_and_write()
    do(storages, "vm set db vcpus=2")
    before = seen(vm)
    entry = entry_in(vm.do("restore", "--replace", "--delete-snapshots", "--yes", "--start"))
    restored.write()
    after = seen(vm)
    refused(storages.cluster, "--stop", "trash", "restore", entry, "--swap", "--yes")
    vm.do("stop", "--force")
    entry = swap(vm, entry)
    assert seen(vm) == before and list(storages.entries()) == [entry]
    vm.check(kind)
    entry = swap(vm, entry, "--start")
    assert seen(vm) == after
    restored.check(kind)
    vm.do("stop", "--force")
    swap(vm, entry)
    vm.do("snapshot-revert", "warm", "--purge")
    states["warm"].check(kind)


@pytest.mark.parametrize("kind", ["shared", "ceph"])
def test_snapshots_return_also_if_the_restore_has_left_a_disk_alone(storages, kind):
    vm = storages.create("db", kind)
    vm.add_disk()
    do(storages, "vm set db backup_skip=vdb")
    storages.backups.take("db")
    vm.do("snapshot-create", "early")
    early = vm.as_now()
    vm.run_and_write()
    before = seen(vm)
    entry = entry_in(vm.do("restore", "--replace", "--delete-snapshots", "--yes"))
    for _ in range(3):
        entry = swap(vm, entry)
    assert seen(vm) == before
    vm.check(kind)
    vm.do("snapshot-revert", "early", "--purge")
    early.check(kind)
    if kind == "ceph":      # the entry has a snapshot of an image that the VM still uses
        vm.do("restore", "--replace", "--delete-snapshots", "--yes")
        do(storages, "trash empty --all --yes")
        early.check(kind)


def test_a_restore_is_undone_although_an_image_with_a_foreign_snapshot_has_stayed(storages):
    vm = storages.create("db", "ceph")
    vm.add_disk()
    storages.backups.take("db")
    restored = vm.as_now()
    vm.run_and_write()
    image = vm.source()
    storages.ceph.rbd("snap", "create", f"{image}@mine")
    entry = entry_in(vm.do("restore", "--replace", "--yes"))
    refused(storages.cluster, "has stayed", "trash", "restore", entry, "--as", "other")
    storages.create("user", "ceph")
    do(storages, f"disk attach user {image.removeprefix('vms/')} storage=ceph")
    refused(storages.cluster, "that of VM user", "trash", "restore", entry, "--swap", "--yes")
    do(storages, "disk remove user vdb")
    entry = swap(vm, entry)
    vm.check("ceph")
    entry = swap(vm, entry)
    restored.check("ceph")
    do(storages, "trash empty --all --yes")
    assert storages.ceph.snapshots(image) == ["mine"] and storages.read(image) == vm.disks["vda"]
    storages.ceph.rbd("snap", "purge", "--no-progress", image)
    do(storages, f"disk attach user {image.removeprefix('vms/')} storage=ceph")     # goes with that VM


@pytest.mark.parametrize("snapshots", ["none", "early"])
def test_a_restore_is_undone_although_the_only_image_has_stayed(storages, snapshots):
    vm = storages.create("db", "ceph")
    storages.backups.take("db")
    early = vm.as_now()
    if snapshots == "early":
        vm.do("snapshot-create", "early")
    vm.run_and_write()
    do(storages, "vm set db vcpus=2")
    before, image = seen(vm), vm.source()
    storages.ceph.rbd("snap", "create", f"{image}@mine")
    had = storages.ceph.snapshots(image)
    assert "is kept" in vm.do("restore", "--replace", "--delete-snapshots", "--yes")
    assert storages.ceph.snapshots(image) == had
    [entry] = storages.entries()
    swap(vm, entry)
    assert seen(vm) == before
    vm.check("ceph")
    if snapshots == "early":
        vm.do("snapshot-revert", "early", "--purge")
        early.check("ceph")
    storages.ceph.rbd("snap", "rm", f"{image}@mine")


@each_kind
def test_a_revert_is_undone_and_done_again(storages, kind):
    vm, states = with_snapshots(storages, kind)
    before = seen(vm)
    entry = entry_in(vm.do("snapshot-revert", "warm"))
    reverted = states["warm"].as_now()
    reverted.write()
    vm.do("stop", "--force")
    after = seen(vm)
    entry = swap(vm, entry)
    assert seen(vm) == before
    vm.check(kind)
    entry = swap(vm, entry)
    assert seen(vm) == after
    reverted.check(kind)
    swap(vm, entry)
    vm.do("snapshot-delete", "--all")
    vm.run_and_write()
    vm.check(kind)


@each_kind
def test_the_backup_after_a_swap_has_the_swapped_state(storages, kind):
    def write_and_back_up(vm):
        vm.write()
        storages.backups.take("db")
        vm.write()

    vm = storages.create("db", kind)
    do(storages, "vm set db stop_timeout_s=1")
    vm.do("snapshot-create", "early")
    early = vm.as_now()
    vm.do("start")
    for undone in ("snapshot-revert", "early"), ("restore", "--replace", "--delete-snapshots", "--yes", "--stop", "--start"):
        write_and_back_up(vm)
        entry = entry_in(vm.do(*undone))
        write_and_back_up(early.as_now())
        vm.do("stop", "--force")
        swap(vm, entry, "--start")
        storages.backups.take("db")
        vm.do("restore", "--as", "proof")
        vm.as_now("proof").check(kind)
        vm.as_now("proof").remove("--purge")


def test_what_would_lose_a_reverted_state_warns_beforehand(storages):
    vm = storages.create("db", "shared")
    vm.do("snapshot-create", "early")
    entry = entry_in(vm.do("snapshot-revert", "early"))
    for line in "vm snapshot remove db early --yes", "disk move db vda own", "storage drain shared --to own":
        said = storages.cluster.run(*line.split(), "--dry-run", check=False)
        assert f"the reverted state {entry} goes from the trash" in said.stdout + said.stderr, line
    local = storages.create("local", "own")
    local.do("snapshot-create", "early")
    entry = entry_in(local.do("snapshot-revert", "early"))
    local.do("start")
    said = storages.cluster.run("host", "drain", storages.lab.guests()["local"][0], "--dry-run", check=False)
    assert f"the reverted state {entry} goes from the trash" in said.stdout + said.stderr


def test_a_swap_stops_no_guest_for_a_state_that_cannot_start(storages):
    def bridge(*words):
        for host in storages.lab.hosts:
            storages.lab.exec(host, "ip", "link", *words)
    bridge("add", "gone0", "up", "type", "bridge")
    vm = storages.create("db", "shared")
    vm.do("snapshot-create", "early")
    do(storages, "nic add db gone0 --wait")
    entry = entry_in(vm.do("snapshot-revert", "early"))
    vm.do("start")
    bridge("del", "gone0")
    qemu = storages.lab.run("guests")
    for more in ["--dry-run"], ["--yes"]:
        refused(storages.cluster, "no host can run", "trash", "restore", entry, "--swap", "--stop", "--start", *more)
    assert storages.lab.run("guests") == qemu


@each_kind
def test_a_disk_has_its_settings_again(storages, kind):
    vm = storages.create("db", kind)
    vm.add_disk()
    do(storages, "disk set db vdb iops=500", "vm set db backup_skip=vdb")
    before = seen(vm)
    for options in (), ("--swap", "--yes"):
        storages.restore(entry_in(do(storages, "disk remove db vdb --delete")), *options)
        assert seen(vm) == before
        vm.check(kind)


def test_running_vms_return_to_their_jobs_rules_and_replica(storages):
    db, web = storages.create("db", "own"), storages.create("web", "shared")
    home = storages.cluster.vms()["db"]["disk_host"]
    target = storages.cluster.json("backups", "target", "list")["targets"][0]["name"]
    other = next(host for host in storages.lab.hosts if host != home)
    do(storages, "vm set db,web stop_timeout_s=1", "vm start db web --wait", f"replica add db {other} --wait",
       "rule add order after web db",
       f"backups job add named db web --target {target} --schedule 2099-01-01 --keep-last 3",
       f"backups job add others --all --exclude web --target {target} --schedule 2099-01-01 --keep-last 3")
    before = do(storages, "export")
    for vm in db, web:
        assert "with --start it runs again" in vm.remove("--stop")
        storages.cluster.wait_settled()
    assert "db has backup job named again" in do(storages, "trash restore db --dry-run")
    do(storages, "trash restore db --start", "trash restore web --start")
    assert do(storages, "export") == before
    db.check("own")
    do(storages, "replica remove db --purge --wait", "backups job remove named --yes", "backups job remove others --yes")


def test_a_vm_returns_to_its_replication_unless_the_other_site_has_taken_it(sites):
    east, west = sites.east, sites.west

    def remove():
        east.run("vm", "remove", "web", "--stop", "--delete-disks", "--yes", "--wait")
        west.wait_replica("web", state="ended")
    sites.pair()
    east.run("settings", "set", "trash_days", "3")
    east.add_tiny("web")
    east.run("vm", "set", "web", "stop_timeout_s=1")
    east.run("replica", "add", "web", "west", "--interval", "20s", "--wait")
    uuid, before = east.vms()["web"]["uuid"], east.run("export").stdout
    remove()
    east.run("trash", "restore", "web", "--start", "--wait")
    east.wait_replica("web", state="ok")
    west.wait_copies("web")
    assert (east.vms()["web"]["uuid"], east.run("export").stdout) == (uuid, before)

    remove()
    west.run("replica", "failover", "web", "--yes", "--wait")
    done = east.run("trash", "restore", "web", "--wait")
    assert "its replication to site west" in done.stdout + done.stderr
    assert east.vms()["web"]["uuid"] != uuid and not east.replicas()
