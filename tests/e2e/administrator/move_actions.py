# SPDX-License-Identifier: GPL-2.0-or-later
"""The administrator's moves of disks, as in actions.py, mixed with backups and with replicas."""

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


def moving(vm, word, away):
    """The targets in `away` that `disk move VM WORD` takes."""
    return [target for target in away if (word in ("all", "vda") and not vm.active if target == NVRAM else word in ("all", target))]


def disk_move(admin):
    model, vm, folder = admin.model, some_vm(admin), admin.pick(TARGETS)
    away = [target for target in vm.disks if not admin.sight.file(vm, target).startswith(folder)]
    word = admin.pick(target for target in away if target != NVRAM)
    word, keep = "all" if admin.chance(0.4) else word, admin.chance(0.2)
    moved = moving(vm, word, away)
    admin.cluster.wait_settled()
    if not admin.attempt("disk", "move", vm.name, word, folder, *["--keep-old"] * keep, "--wait",
                         must=all(model.is_one_file(vm, disk) for disk in vm.disks.values()),
                         never=bool(vm.snapshots) or vm.state == "saved"):
        return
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


def restore_copy_to(admin):
    backup_actions.restore_point(admin, TARGETS)


def restore_in_place_to(admin):
    backup_actions.restore_in_place(admin, folders=TARGETS)


MOVES = {disk_move: 70, actions.snapshot_create: 4}
FIRST_ACTIONS = add_folders, backup_actions.add_target, actions.add, actions.add
ACTIONS = actions.ACTIONS | MOVES | {backup_actions.back_up: 35, restore_copy_to: 10, restore_in_place_to: 25,
                                     backup_actions.restore_many: 20}
FIRST_REPLICA_ACTIONS = add_folders, *replica_actions.FIRST_ACTIONS
REPLICA_ACTIONS = MOVES | {actions.start: 10, actions.stop: 10, replica_actions.compare_copies: 40, replica_actions.handover_and_back: 15}
