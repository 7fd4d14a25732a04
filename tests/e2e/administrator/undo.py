# SPDX-License-Identifier: GPL-2.0-or-later
"""The law of the undo: after any command that fills the trash, and its undo, `export` and all bytes are as before."""

import re

from .actions import NothingToDo
from .everyday import is_running


def differences(before, after, path=""):
    if not (isinstance(before, dict) and isinstance(after, dict)):
        return [f"{path}: {before} -> {after}"] * (before != after)
    return [line for key in before | after for line in differences(before.get(key), after.get(key), f"{path}/{key}")]


def is_owners(admin, vm):
    grants = admin.cluster.json("access", "grant", "list")["grants"]
    return vm.project == "red" and all(grant["vm"] != vm.name for grant in grants) and admin.chance(0.6)


def discard(admin, line, as_owner):
    """Returns the entry's ID."""
    if not admin.attempt(f"{line} --yes", must=False, as_owner=as_owner):
        raise NothingToDo
    return re.search(r"trash restore ([0-9a-f]{10})", admin.answer)[1]


def expect_as_before(admin, before):
    """An undo leaves a VM stopped, and a stop may have taken others along."""
    for name, vm in before["export"]["vms"].items():
        if vm.get("state") == "running":
            admin.attempt(f"vm start {name} --wait")
    found = differences(before, admin.picture())
    assert not found, "; ".join(found)


def remove_and_undo(admin):
    """One VM or two, which return in any order."""
    vms = [admin.some_vm()]
    vms += [vm for vm in admin.vms.values() if vm is not vms[0]][:admin.chance(0.3)]
    owned = {vm.name: is_owners(admin, vm) for vm in vms}
    before = admin.picture()
    entries = [(discard(admin, f"vm remove {vm.name} --stop --delete-disks --wait", owned[vm.name]), owned[vm.name]) for vm in vms]
    admin.random.shuffle(entries)
    for entry, as_owner in entries:
        admin.attempt(f"trash restore {entry}", as_owner=as_owner)
    expect_as_before(admin, before)


def remove_disk_and_undo(admin):
    """A tiny guest releases no device, so it is stopped."""
    vm = admin.some_vm(lambda vm: len(vm.files) > 1 and not vm.snapshots)
    before = admin.picture()
    admin.attempt(f"vm stop {vm.name} --force --wait")
    entry = discard(admin, f"disk remove {vm.name} {admin.pick(sorted(vm.files)[1:])} --delete", False)
    admin.attempt(f"trash restore {entry}")
    expect_as_before(admin, before)


def swap_back(admin, vm, line):
    as_owner, before = is_owners(admin, vm), admin.picture()
    entry = discard(admin, line, as_owner)
    admin.attempt(f"trash restore {entry} --swap --stop --yes", as_owner=as_owner)
    admin.cluster.wait_settled()
    if not is_running(vm):
        admin.attempt(f"vm stop {vm.name} --force --wait")
    expect_as_before(admin, before)


def revert_and_undo(admin):
    vm = admin.some_vm(lambda vm: vm.snapshots)
    swap_back(admin, vm, f"vm snapshot revert {vm.name} {admin.pick(vm.snapshots)} --wait")


def restore_and_undo(admin):
    points = admin.cluster.json("backups", "list")["points"]
    point = admin.pick(sorted((point["time_s"], admin.vms[point["uuid"]].name, point["id"])
                              for point in points if point["uuid"] in admin.vms))
    vm = admin.some_vm(lambda vm: vm.name == point[1])
    swap_back(admin, vm, f"vm restore {vm.name} {point[2]} --replace --stop {'--delete-snapshots' * bool(vm.snapshots)} --wait")


ACTIONS = {remove_and_undo: 5, remove_disk_and_undo: 5, revert_and_undo: 5, restore_and_undo: 4}
