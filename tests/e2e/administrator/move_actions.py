# SPDX-License-Identifier: GPL-2.0-or-later
"""The administrator's moves of disks, as in actions.py, mixed with backups and with replicas."""

import json

from . import actions, backup_actions, replica_actions
from .actions import detach_in_model, some_vm
from .look import FOLDER
from .model import NVRAM, Disk

TARGETS = [f"{FOLDER}/{name}" for name in ("left", "right")]


def add_folders(admin):
    """An empty folder would count as left over."""
    for folder in TARGETS:
        admin.shell(("mkdir", folder), ("touch", f"{folder}/note"))
        admin.model.isos.add(f"{folder}/note")


def finish_move(admin, vm, word, away):
    """Returns the targets in `away` that `disk move VM WORD` has taken. A running VM is restarted, so that its NVRAM follows."""
    moved = [target for target in away if word in ("all", "vda" if target == NVRAM else target)]
    if NVRAM in moved and vm.active:
        admin.attempt("vm", "stop", vm.name, "--force", "--wait")
        admin.attempt("vm", "start", vm.name, "--wait")
        vm.state = "running"
    return moved


def disk_move(admin, targets=tuple(TARGETS)):
    """layers.py moves disks with snapshots."""
    model, vm, folder = admin.model, some_vm(admin, having=lambda vm: not vm.snapshots), admin.pick(targets)
    away = [target for target in vm.disks if not admin.sight.file(vm, target).startswith(folder)]
    word = admin.pick(target for target in away if target != NVRAM)
    word, keep = "all" if admin.chance(0.4) else word, admin.chance(0.2)
    admin.cluster.wait_settled()
    if not admin.attempt("disk", "move", vm.name, word, folder, *["--keep-old"] * keep, "--wait",
                         must=all(model.is_one_file(vm, disk) for disk in vm.disks.values()),
                         never=vm.state == "saved"):
        return
    move_in_model(admin, vm, finish_move(admin, vm, word, away), keep)


def move_in_model(admin, vm, moved, keep):
    model = admin.model
    for target in moved:
        old = vm.disks[target]
        if keep or model.is_base(old):
            detach_in_model(admin, vm, target)
        vm.disks[target] = Disk(list(old.cells))
    firmware = {file for file in vm.files if file.endswith(".firmware")}
    if "vda" in moved and firmware:
        vm.files -= firmware
        admin.announce(vm.files, ".firmware")
    for vms in model.backups.values():      # they name the old files
        vms.pop(vm, None)


def name_storages(admin):
    for folder in TARGETS:
        admin.attempt("storage", "add", folder.rpartition("/")[2], folder)


def storage_drain(admin):
    """Any VM may stay. The answer must name exactly those whose disks have left."""
    source, target = admin.random.sample(TARGETS, 2)
    inside = {vm: [name for name in vm.disks if admin.sight.file(vm, name).startswith(source)] for vm in admin.model.vms}
    if not any(inside.values()) or any(vm.snapshots for vm in inside if inside[vm]):
        raise actions.NothingToDo
    keep = admin.chance(0.2)
    admin.cluster.wait_settled()
    done = admin.cluster.run("storage", "drain", source.rpartition("/")[2], "--to", target, *["--keep-old"] * keep, "--json", check=False)
    print(f"  hvcluster storage drain {source}: {done.returncode} {done.stdout}", flush=True)
    named = {vm["name"] for vm in json.loads(done.stdout)["vms"] if vm["moved"]}
    admin.refused = not named
    for vm in inside:
        if vm.name in named:
            move_in_model(admin, vm, finish_move(admin, vm, "all", inside[vm]), keep)
    sight = admin.look()
    assert named == {vm.name for vm in inside if any(sight.file(vm, name).startswith(target) for name in inside[vm])}


def restore_copy_to(admin):
    backup_actions.restore_point(admin, TARGETS)


def restore_in_place_to(admin):
    backup_actions.restore_in_place(admin, folders=TARGETS)


MOVES = {disk_move: 70, actions.snapshot_create: 4}
FIRST_ACTIONS = add_folders, backup_actions.add_target, actions.add, actions.add
ACTIONS = actions.ACTIONS | MOVES | {backup_actions.back_up: 35, restore_copy_to: 10, restore_in_place_to: 25,
                                     backup_actions.restore_many: 20}
FIRST_DRAIN_ACTIONS = add_folders, name_storages, actions.add, actions.add, disk_move
DRAIN_ACTIONS = {storage_drain: 10, disk_move: 8, actions.add: 1, actions.start: 4, actions.stop: 3, actions.save: 1, actions.disk_add: 2}
FIRST_REPLICA_ACTIONS = add_folders, *replica_actions.FIRST_ACTIONS
REPLICA_ACTIONS = MOVES | {actions.start: 10, actions.stop: 10, replica_actions.compare_copies: 40, replica_actions.handover_and_back: 15}
