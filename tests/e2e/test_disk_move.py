# SPDX-License-Identifier: GPL-2.0-or-later
"""`disk move` and `storage drain`. drills/test_disk_move_steps.py has the kills."""

import json
import random

import pytest

from labkit import PATIENCE, wait_until
from moved_disks import Mover, add_storages, contents, sources, volumes
from snapshots import Guest
from test_fitness import wait_protection
from test_kept import TPM, Firmware, disk_xml, run, sh, with_nvram

pytestmark = pytest.mark.hosts(2)
OWN = "/mnt"


@pytest.fixture(autouse=True)
def storages(cluster):
    add_storages(cluster)


def refused(cluster, line, words):
    done = cluster.run(*line.split(), "--wait", check=False)
    assert done.returncode and words in done.stderr, done


def image(lab, path):
    return json.loads(sh(lab, "host1", f"qemu-img info -U --output=json {path}"))


def slow_move(cluster, *words):
    """Returns the operation, once it shows progress."""
    op = cluster.json("disk", "move", *words, "--bandwidth", "64K")["op"]
    wait_until(lambda: cluster.json("op", "show", op)["permille"], PATIENCE, "the copy shows progress")
    return op


@pytest.mark.telling
def test_a_disk_moves_while_its_vm_runs_and_while_it_is_stopped(lab, cluster):
    vm = Mover(cluster, "web")
    vm.do("start", "host1")
    vm.write("host1")
    qemu = lab.run("guests")
    vm.move("new")
    vm.write("host1")
    assert lab.run("guests") == qemu and cluster.vms()["web"]["state"] == "running"
    assert contents(lab) == {vm.disk} and vm.disk.startswith("/srv/vms/new/") and image(lab, vm.disk)["actual-size"] < 20 << 20
    vm.do("migrate", "host2")
    vm.write("host2")
    vm.do("pause")
    vm.move("old")
    assert sh(lab, "host2", "virsh domstate web") == "paused"
    vm.do("stop", "--force")
    former = vm.disk
    assert f"{former} is kept" in vm.move("/srv/vms/new/", "--keep-old").stdout
    assert contents(lab) == {former, vm.disk} and image(lab, vm.disk)["actual-size"] < 20 << 20
    vm.do("start")
    vm.verify()


def test_a_guest_writes_through_the_moves_of_its_two_disks(cluster):
    db = Guest(cluster)
    db.write("first")
    db.start_writer("w")
    for storage in ("new", "old"):
        run(cluster, f"disk move db all {storage}")
        db.wait_synced("w")
    run(cluster, "vm stop db --force")
    run(cluster, "vm start db")
    db.wait()
    assert db.synced("w") <= db.files() and db.second_disk() == "first"
    assert contents(cluster.lab) == set(sources(cluster, "db").values())


def test_refusals_a_cancel_and_a_full_target_leave_nothing(lab, cluster):
    vm = Mover(cluster, "web")
    before = {vm.disk}
    sh(lab, "host1", f"mount -t tmpfs -o size=8m,mode=755 none {OWN}")
    vm.do("start", "host1")
    for line, words in {"vda nowhere": "no storage", "vdq new": "no disk", "vda old": "already", "vda /srv/vms/none": "No such file",
                        "vda /dev/sda": "must be a folder", "vda /srv/../etc": "must be a folder", "vda new --bandwidth 5": "--bandwidth",
                        f"vda {OWN} --force": "no room"}.items():
        refused(cluster, f"disk move web {line}", words)
    assert "not enough room" in cluster.run("op", "list", "--all").stdout
    sh(lab, "host1", f"mount -o remount,size=24m {OWN}")
    refused(cluster, f"disk move web vda {OWN}", "not shared")

    op = slow_move(cluster, "web", "vda", OWN, "--force")
    sh(lab, "host1", f"head -c 24M /dev/zero >{OWN}/.filler || true")
    vm.write("host1")
    sh(lab, "host1", "virsh blockjob web vda --bandwidth 0 || true")
    refused(cluster, f"op show {op}", " space")      # the watch or QEMU is first
    assert not contents(lab, folders=OWN)

    for state in ("running", "stopped"):
        op = slow_move(cluster, "web", "vda", "new")
        cluster.run("op", "cancel", op)
        refused(cluster, f"op show {op}", "cancelled")
        assert contents(lab) == before == {vm.disk} and cluster.vms()["web"]["state"] == state
        vm.do("stop", "--force")
    vm.verify()


def test_linked_clones_become_independent_and_a_drain_names_what_stays(lab, cluster):
    base = Mover(cluster, "base")
    shared = base.disk
    live, stopped, held = (Mover(cluster, name, base=shared) for name in ("live", "stopped", "held"))
    live.do("start", "host1")
    live.write("host1")
    cluster.run("vm", "set", "held", "managed=off")
    before = contents(lab)
    done = cluster.run("storage", "drain", "old", "--to", "new", "--dry-run", "--json", check=False)
    plan = {vm["name"]: vm for vm in json.loads(done.stdout)["vms"]}
    assert plan["live"]["moves"] == [live.disk] and "managed" in plan["held"]["refusal"] and contents(lab) == before
    refused(cluster, "storage drain old --to old", "itself")

    assert f"{shared} is kept (something else needs it)" in base.move("new").stdout
    done = cluster.run("storage", "drain", "old", "--to", "new", "--json", check=False)
    assert done.returncode == 4 and {vm["name"] for vm in json.loads(done.stdout)["vms"] if vm["moved"]} == {"live", "stopped"}
    cluster.run("vm", "set", "held", "managed=on")
    cluster.wait_settled()
    assert "old: drained" in run(cluster, "storage drain old --to new")
    assert contents(lab) == {shared, base.disk, live.disk, stopped.disk, held.disk}
    for vm in (live, stopped, held):
        assert "backing-filename" not in image(lab, vm.disk)
        vm.verify()

    sh(lab, "host1", f"qemu-img rebase -u -F qcow2 -b {shared} {stopped.disk}")
    refused(cluster, "storage drain old --to new", "backing files")
    stopped.move("new", "--force")
    run(cluster, "storage drain old --to new")


def test_firmware_state_nvram_and_seed_follow(lab, cluster):
    sh(lab, "host1", "qemu-img create -f qcow2 /srv/vms/old/keeper.qcow2 8M; echo '#cloud-config' >/root/user-data")
    run(cluster, f"vm add {with_nvram(lab, 'keeper', TPM + disk_xml('/srv/vms/old/keeper.qcow2'))} --stopped")
    run(cluster, "vm start keeper host1")
    vm = Firmware(cluster, "keeper")
    certificate = vm.certificate()
    run(cluster, "disk move keeper vda new")
    assert not contents(lab, folders="/srv/vms/old")
    vm.write("one")
    run(cluster, "vm stop keeper --force")
    run(cluster, "disk move keeper vda old")
    assert not contents(lab, folders="/srv/vms/new")
    vm.restart("host2")
    assert (vm.word(), vm.certificate()) == ("one", certificate)
    run(cluster, "vm stop keeper --force")

    # A clone has its NVRAM beside its disk.
    run(cluster, "vm clone keeper twin --folder /srv/vms/old --start")
    for system in ("linux", "other"):       # the seed is a disk, or a CD
        run(cluster, f"vm create {system} --os {system} --memory 32M --disk 1M --cloud-init /root/user-data --folder /srv/vms/old")
    for name, words in {"twin": "only while the VM is stopped", "linux": "seed.iso", "other": "seed.iso"}.items():
        assert words in run(cluster, f"disk move {name} all new")
        assert not any("/old/" in source for source in sources(cluster, name).values())
        run(cluster, f"vm migrate {name}")
        run(cluster, f"vm stop {name} --force")
    run(cluster, "storage drain old --to new")
    assert not contents(lab, folders="/srv/vms/old") and len(list((lab.shared / "new").glob("*.hvm"))) == 4
    run(cluster, "vm start twin")
    assert Firmware(cluster, "twin").word() == "one"
    run(cluster, "vm stop twin --force")
    for name in ("keeper", "twin", "linux", "other"):
        run(cluster, f"vm remove {name} --delete-disks --yes")
    assert not contents(lab)


def test_a_folder_of_one_host_ties_the_vm_until_the_disk_leaves_it(lab, cluster):
    for host in lab.hosts:
        sh(lab, host, f"mount -t tmpfs -o size=64m,mode=755 none {OWN}")
    cluster.run("storage", "add", "own", OWN)
    vm = Mover(cluster, "web")
    vm.do("start", "host2")
    wait_until(lambda: "not shared" in vm.move("own", check=False).stderr, PATIENCE, "the refusal")
    assert "cannot fail over" in vm.move("own", "--force").stderr
    wait_protection(cluster, "web", "unprotected", "host2")
    vm.write("host2")
    vm.do("stop", "--force")
    namesake = vm.disk
    sh(lab, "host1", f"mkdir $(dirname {namesake}); qemu-img create -f qcow2 {namesake} 1G")
    vm.move("new")
    assert not contents(lab, "host2", OWN) and contents(lab, "host1", OWN) == {namesake}
    vm.do("start", "host1")
    wait_protection(cluster, "web", "protected")
    vm.verify()

    # Unlike the lab's shared folder, this file system tells where a raw file has holes.
    raw = Mover(cluster, "raw", "raw", folder=OWN)
    raw.do("start", "host1")
    raw.move("new")
    assert image(lab, raw.disk)["actual-size"] < 20 << 20
    raw.do("migrate", "host2")
    raw.verify()


def test_a_disk_moves_to_ceph_within_it_and_back(lab, cluster, ceph):
    def move(*words):
        vm.move(*words)
        assert volumes(lab, ceph) == {vm.disk}
        if words[0] == "ceph":
            assert json.loads(ceph.rbd("du", "--format=json", vm.disk))["images"][0]["used_size"] < 24 << 20
        else:
            assert image(lab, vm.disk)["actual-size"] < 24 << 20
        vm.verify(ceph)

    ceph.add_storage()
    vm = Mover(cluster, "web")
    route = ("ceph",), ("ceph", "--force", "--bandwidth", "1G"), ("new",)
    for words in route:
        move(*words)
    vm.do("start", "host1")
    op = slow_move(cluster, "web", "vda", "ceph")
    cluster.run("op", "cancel", op)
    refused(cluster, f"op show {op}", "cancelled")
    assert not ceph.images()
    for words in route:
        move(*words)
        vm.do("migrate")
        vm.write(cluster.vms()["web"]["node"])
    move("ceph")
    former = vm.disk
    ceph.rbd("snap", "create", f"{former}@mine")
    assert f"{former} is kept (something else needs it)" in run(cluster, "storage drain ceph --to old")
    vm.verify()

    # A TPM's state follows the disk. The clone has its NVRAM in its folder.
    sh(lab, "host1", "qemu-img create -f qcow2 /srv/vms/keeper.qcow2 8M")
    run(cluster, f"vm add {with_nvram(lab, 'keeper', TPM + disk_xml('/srv/vms/keeper.qcow2'))}")
    certificate = Firmware(cluster, "keeper").certificate()
    for storage in "ceph", "old":
        run(cluster, f"disk move keeper all {storage}")
    run(cluster, "vm stop keeper --force")
    run(cluster, "vm clone keeper twin --folder /srv/vms/new")
    for storage, host in (("ceph", "host1"), ("old", "host2")):
        run(cluster, f"disk move twin all {storage}")
        run(cluster, f"vm start twin {host}")
        assert Firmware(cluster, "twin").certificate() == certificate
        run(cluster, "vm stop twin --force")
    assert not contents(lab, folders="/srv/vms/new")


def quota(ceph, mib, pool="vms"):
    ceph.ceph("osd", "pool", "set-quota", pool, "max_bytes", mib << 20)


def fill_under_a_write(ceph, vm, pool="vms"):
    """hypervisord sees the full pool only when a write of the mirror hangs."""
    pid = sh(vm.lab, "host1", "pidof hypervisord")
    sh(vm.lab, "host1", f"kill -STOP {pid}")
    quota(ceph, 1, pool)
    wait_until(lambda: "full_quota" in ceph.ceph("osd", "pool", "ls", "detail"), PATIENCE, "the pool is full", step=1)
    vm.write("host1")
    # On a busy machine clusterd has replaced the silent hypervisord, and the new one may have ended the mirror.
    sh(vm.lab, "host1", f"virsh blockjob {vm.name} vda --bandwidth 0 || true; kill -CONT {pid} || true")


def wait_reason(cluster, words):
    wait_until(lambda: words in " ".join(cluster.run("op", "list").stdout.split()), PATIENCE, words, step=1)


def test_a_pool_without_room_is_refused_and_one_that_fills_up_holds_only_the_move(lab, cluster, ceph):
    ceph.run("start", "mgr")
    ceph.add_storage()
    vm = Mover(cluster, "web")
    former = vm.disk
    vm.do("start", "host1")
    quota(ceph, 8)
    wait_until(lambda: ceph.storage().get("size_bytes") == 8 << 20, PATIENCE, "the pool's size", step=2)
    refused(cluster, "disk move web vda ceph", "no room")
    quota(ceph, 0)
    op = slow_move(cluster, "web", "vda", "ceph")
    ceph.rbd("create", "--thick-provision", "--size", "4M", "vms/filler")
    fill_under_a_write(ceph, vm)
    wait_reason(cluster, "giving up the copy of vda, which waits: pool vms has filled up")
    vm.write("host1")
    assert sh(lab, "host1", "virsh domstate web") == "running"
    vm.do("stop", "--force")
    vm.do("start", "host1")
    refused(cluster, f"op show {op}", "raise its quota")
    assert volumes(lab, ceph) == {former, "vms/filler"} and vm.disk == former
    vm.verify()


@pytest.mark.parametrize("pool", ["vms", "data"])
def test_a_copy_that_fills_its_pool_fails_and_gives_the_room_back(lab, cluster, ceph, pool):
    if pool == "data":
        ceph.ceph("osd", "pool", "create", pool, 8)
        ceph.rbd("pool", "init", pool)
        ceph.ceph("auth", "caps", "client.hv", "mon", "profile rbd", "osd", "profile rbd")
        ceph.rbd("config", "pool", "set", "vms", "rbd_default_data_pool", pool)
    ceph.run("start", "mgr")
    ceph.add_storage()
    vm = Mover(cluster, "web")
    former = vm.disk
    sh(lab, "host1", f"qemu-io -c 'write 0 16M' -c 'write 32M 64M' {former}")     # the first chunk fills the pool
    vm.do("start", "host1")
    for state in "running", "stopped":
        op = slow_move(cluster, "web", "vda", "ceph")
        if state == "running":
            fill_under_a_write(ceph, vm, pool)
        else:
            quota(ceph, 1, pool)
        refused(cluster, f"op show {op}", f"pool {pool} has filled up: raise its quota")
        assert volumes(lab, ceph) == {former} and vm.disk == former and cluster.vms()["web"]["state"] == state
        wait_until(lambda: "full_quota" not in ceph.ceph("osd", "pool", "ls", "detail"), PATIENCE, "the pool has room", step=1)
        ceph.wait_storage("shown")
        quota(ceph, 0, pool)
        vm.do("stop", "--force")
    vm.do("start")
    vm.verify()


def test_a_move_says_that_its_pool_hangs_and_goes_on_after_that(lab, cluster, ceph):
    ceph.add_storage()
    vm = Mover(cluster, "web")
    vm.do("start", "host1")
    op = slow_move(cluster, "web", "vda", "ceph")
    ceph.run("stop", "osd")
    wait_reason(cluster, "moving vda, which waits: Ceph's monitors answer, but pool vms does not")
    vm.write("host1")
    sh(lab, "host1", "virsh blockjob web vda --bandwidth 0")
    ceph.run("start", "osd")
    run(cluster, f"op show {op}")
    assert volumes(lab, ceph) == {vm.disk} and vm.disk.startswith("vms/")
    vm.verify(ceph)


def test_an_nvram_that_stays_in_a_folder_of_one_host_keeps_the_vm_unprotected(lab, cluster):
    for host in lab.hosts:
        sh(lab, host, f"mount -t tmpfs -o size=64m,mode=755 none {OWN}")
    sh(lab, "host1", "qemu-img create -f qcow2 /srv/vms/keeper.qcow2 8M")
    run(cluster, f"vm add {with_nvram(lab, 'keeper', disk_xml('/srv/vms/keeper.qcow2'))}")
    Firmware(cluster, "keeper").write("one")
    for line in ("vm stop keeper --force", "vm clone keeper twin --folder /srv/vms/old", f"disk move twin all {OWN} --force",
                 "vm start twin", "disk move twin all new"):
        run(cluster, line)
    home = cluster.vms()["twin"]["node"]
    wait_protection(cluster, "twin", "unprotected", f"{OWN}/twin")
    run(cluster, "vm stop twin --force")
    run(cluster, "disk move twin all new")
    run(cluster, f"vm start twin {next(host for host in lab.hosts if host != home)}")
    wait_protection(cluster, "twin", "protected")
    assert Firmware(cluster, "twin").word() == "one" and not contents(lab, home, OWN)


@pytest.mark.parametrize("seed", [1])
def test_random_moves_among_a_shared_folder_a_local_storage_and_ceph(lab, cluster, ceph, seed):
    chance, running = random.Random(seed), False
    for host in lab.hosts:
        sh(lab, host, f"mount -t tmpfs -o size=256m,mode=755 none {OWN}")
    cluster.run("storage", "add", "own", OWN, "--local")
    ceph.add_storage()
    vm = Mover(cluster, "web")
    for _ in range(20):
        if chance.random() < 0.4:
            vm.do(*(["stop", "--force"] if running else ["start"]))
            running = not running
        vm.move(chance.choice(["new", "own", "ceph"]), "--force")
        if running and chance.random() < 0.5:
            vm.do("migrate")
        if running:
            vm.write(cluster.vms()["web"]["node"])
        cluster.wait_settled()
        assert [*volumes(lab, ceph), *(file for host in lab.hosts for file in contents(lab, host, OWN))] == [vm.disk]
    vm.move("old")
    vm.verify()
