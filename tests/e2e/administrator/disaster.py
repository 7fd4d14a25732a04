# SPDX-License-Identifier: GPL-2.0-or-later
"""The law of the disaster: all hosts are lost, also in the middle of a task, and the storages stay. After `recover`, with and without a
backup, every VM is there with its last written byte. The plan names no VM as lost."""

import json
import shutil
import time

from local_disks import on_host

from .actions import NothingToDo
from .everyday import is_running, move_line
from .ways_back import PASSWORD, SETUP, TARGET

HOSTS_MEMORY = "/var/lib/hvcluster", "/var/lib/corosync", "/var/lib/libvirt/qemu", "/etc/libvirt/secrets"


def task_line(admin, vm):
    """A task that leaves the guest's data as they are."""
    lines = [move_line(admin, vm), move_line(admin, vm), f"vm snapshot create {vm.name} {admin.fresh('s')}", f"vm migrate {vm.name}"]
    return admin.pick(lines + [f"vm snapshot delete {vm.name} {name} --yes" for name in vm.snapshots])


def work_until_the_end(admin):
    """Returns the writes that QEMU has not confirmed, as {(UUID, target, cell): bytes}."""
    vm, doubtful = admin.some_vm(is_running), {}
    uuid, end = admin.uuid_of(vm), time.monotonic() + admin.random.uniform(0, 1.5)
    admin.attempt(task_line(admin, vm) + " --no-wait", must=False)
    while time.monotonic() < end:
        writes, confirmed = admin.guest_writes(uuid)
        for target, (cell, byte) in writes.items():
            if confirmed:
                admin.cells[uuid][target][cell] = byte
                doubtful.pop((uuid, target, cell), None)
            else:
                doubtful.setdefault((uuid, target, cell), set()).add(byte)
    return doubtful


def lose_hosts(admin):
    """They come back as a new cluster of the same name, and keep only their local storage."""
    lab = admin.lab
    print("  all hosts are lost", flush=True)
    lab.off(*lab.hosts)
    for path in (path for host in lab.hosts for folder in HOSTS_MEMORY for path in on_host(lab, host, folder).glob("*")):
        (shutil.rmtree if path.is_dir() else type(path).unlink)(path)
    lab.on(*lab.hosts)
    admin.add_bridges()
    admin.cluster.wait_settled()
    assert not admin.cluster.vms()
    admin.cluster.ignore_full_machine()


def recover(admin, *source):
    words = "recover", *source, "--off", admin.cluster_id, "--start-found", "--yes", "--json"
    done = admin.cluster.run(*words, check=False, timeout=600)
    plan = json.loads(done.stdout)
    print(f"  hvcluster {' '.join(words)}: {done.returncode}",
          *(f"    {loss['object']}: {loss['text']}" for loss in plan.get("losses", ())),
          done.stderr, sep="\n", flush=True)
    assert done.returncode in (0, 4) and not [vm["name"] for vm in plan["vms"] if vm["lost"]]


def expect_all_back(admin, before, doubtful):
    admin.look()
    assert {uuid: vm.name for uuid, vm in admin.vms.items()} == {uuid: vm.name for uuid, vm in before.items()}
    for vm in admin.vms.values():       # only a start finds the newest overlay
        admin.attempt(f"vm start {vm.name} --wait")
    admin.look()
    for uuid, vm in admin.vms.items():
        found = admin.read(vm)
        for (_, target, cell), possible in ((key, possible) for key, possible in doubtful.items() if key[0] == uuid):
            if found[target][cell] in possible:
                admin.cells[uuid][target][cell] = found[target][cell]
        assert found == admin.cells[uuid], f"{vm.name} has come back with other data, in {vm.files}"
        assert vm.macs == before[uuid].macs


def disaster(admin, has_backup):
    admin.cluster_id = admin.cluster.status()["cluster_id"]
    before, doubtful = dict(admin.vms), {}
    try:
        doubtful = work_until_the_end(admin) if admin.chance(0.7) else {}
    except NothingToDo:
        pass
    lose_hosts(admin)
    if not has_backup or admin.kind == "san":
        admin.add_storages("--take-over", "--yes")
    recover(admin, *(TARGET, *PASSWORD) * has_backup)
    if not has_backup:      # a VM whose groups are missing stays closed, but runs
        for line in SETUP[-5:]:
            admin.attempt(line, must=False)
    expect_all_back(admin, before, doubtful)


def with_backup(admin):
    disaster(admin, True)
    admin.find_owner()


def without_backup(admin):
    disaster(admin, False)
