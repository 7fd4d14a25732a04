"""The administrator's actions on backups of VMs, as in actions.py. restic reads each new point."""

from backups import Backups

from . import actions
from .actions import free_name, new_vm, some_vm
from .look import cells_of


def add_target(admin):
    admin.backups = Backups(admin.cluster)


def back_up(admin):
    vm = some_vm(admin)
    print(f"  {admin.cluster.host}# hvcluster vm backup {vm.name}", flush=True)
    point = admin.backups.take(vm.name)
    for target, disk in vm.real_disks():
        assert cells_of(admin.backups.disk(point, target)) == disk.cells, f"the point has other data than {target} of {vm.name}"
    admin.model.points[point["uuid"], point["id"]] = vm.copy(vm.name)


def restore_point(admin):
    name, (point, vm) = free_name(admin), admin.pick(admin.model.points.items())
    admin.attempt("vm", "restore", *point, "--as", name, "--wait")
    new_vm(admin, vm.copy(name))


def forget_point(admin):
    uuid, point = admin.pick(admin.model.points)
    admin.attempt("backups", "forget", uuid, point, "--yes", "--wait")
    del admin.model.points[uuid, point]
    admin.backups.check({"uuid": uuid})


FIRST_ACTIONS = add_target, *actions.FIRST_ACTIONS
ACTIONS = actions.ACTIONS | {back_up: 50, restore_point: 10, forget_point: 8}
