"""The administrator's actions on backups of VMs, as in actions.py. restic reads each new point."""

import re

from backups import Backups

from . import actions
from .actions import detach_in_model, free_name, new_vm, some_vm
from .look import cells_of, files_of, shared_path
from .model import NVRAM


def add_target(admin):
    admin.backups = Backups(admin.cluster)


def back_up(admin):
    vm = some_vm(admin)
    print(f"  {admin.cluster.host}# hvcluster vm backup {vm.name}", flush=True)
    add_point(admin, vm, admin.backups.take(vm.name))


def add_point(admin, vm, point):
    for target, disk in vm.real_disks():
        assert cells_of(admin.backups.disk(point, target)) == disk.cells, f"the point has other data than {target} of {vm.name}"
    admin.model.points[point["uuid"], point["id"]] = vm.copy(vm.name)


def back_up_damaged(admin):
    """Only --full stores a damaged disk, and the last good point gets a pin. Afterwards the file is as before."""
    vm, file = admin.pick((vm, file) for vm in admin.model.vms if vm.state in ("stopped", "running") and not vm.restored
                          for target, _ in vm.real_disks() if (file := admin.sight.file(vm, target)).endswith(".qcow2"))
    uuid, path = admin.sight.uuid(vm), shared_path(admin.lab, file)
    good = admin.backups.take(vm.name)
    add_point(admin, vm, good)
    if vm.active:
        admin.attempt("vm", "stop", vm.name, "--force", "--wait")
        vm.state = "stopped"
    whole = path.read_bytes()
    how = actions.damage(admin, path)
    admin.attempt("vm", "backup", vm.name, "--wait", never=True)
    if how is not actions.cut_short:
        point = admin.backups.named_in(vm.name, admin.cluster.run("vm", "backup", vm.name, "--full", "--wait").stdout)
        assert point["consistency"] == "disk-damaged" and "warning" in point["said"]
        add_point(admin, vm, point)
    path.write_bytes(whole)
    points = {point["id"]: point for point in admin.backups.points(uuid)}
    assert set(points) == {point for owner, point in admin.model.points if owner == uuid}
    [pinned] = [point for point in points.values() if point["pin"]]
    assert pinned["time_s"] == good["time_s"]
    admin.attempt("backups", "unpin", uuid, pinned["id"], "--wait")


def some_places(admin, then, folders):
    """{target: folder} for some of the point's disks, and the same as options."""
    told = {target: admin.pick(folders) for target, _ in then.real_disks() if folders and admin.chance(0.6)}
    return told, [f"--place={target}={folder}" for target, folder in told.items()]


def restore_point(admin, folders=()):
    name, (point, vm) = free_name(admin), admin.pick(admin.model.points.items())
    instant, copy = admin.chance(0.5), vm.copy(name)
    told, places = some_places(admin, copy, folders)
    if admin.attempt("vm", "restore", *point, "--as", name, *["--instant"] * instant, *places, "--wait") and told:
        assert_places(admin, copy, told)
    copy.state = "running" if instant else "stopped"
    new_vm(admin, copy)


def places_of(admin, vm):
    """Of each disk its pool, or its folder without the VM's own."""
    files = files_of(admin.cluster.run("vm", "show", vm.name, "--xml").stdout)
    return {target: re.sub(r"(/[^/]*\.hvm)?/[^/]*$", "", file) for target, file in files.items() if target != NVRAM}


def assert_places(admin, vm, wanted):
    assert all(place == wanted.get(target, place) for target, place in places_of(admin, vm).items()), f"a disk is not in {wanted}"


def restore_in_place(admin, ways=("--start", "--instant"), folders=()):
    vm, point, then = admin.pick((vm, point, then) for vm in admin.model.vms for (uuid, point), then in admin.model.points.items()
                                 if uuid == admin.sight.uuid(vm))
    then, start = then.copy(vm.name), admin.chance(0.5)
    if not vm.variables and vm.tpm is None and admin.chance(0.4):      # the hosts move the copy of those in the background
        target = admin.pick(target for target, _ in then.real_disks() if target in vm.disks)
        options, then.disks = ["--disk", target], {target: then.disks[target]}
    else:
        options = []
    if vm.active:
        admin.cluster.run("vm", "set", vm.name, "stop_timeout_s=1")       # these guests ignore the power button
    starts, before = [admin.pick(ways)] * start, places_of(admin, vm)
    told, places = some_places(admin, then, folders)
    if not admin.attempt("vm", "restore", vm.name, point, "--replace", *options, "--stop", *starts, *places, "--wait",
                         must=not admin.model.has_clones(vm), never=bool(vm.snapshots) or vm.state == "saved"):
        return
    assert_places(admin, vm, before | told)
    replace_in_model(admin, vm, then, start, whole=not options)


def restore_many(admin):
    """The model cannot tell whose new firmware copy is whose, so VMs with a TPM are left out."""
    model, start = admin.model, admin.chance(0.5)
    newest = {uuid: then for (uuid, _), then in model.points.items()}
    fit = [(vm, then) for vm in model.vms if (then := newest.get(admin.sight.uuid(vm))) and then.tpm is None
           and not (vm.snapshots or vm.restored or vm.state == "saved" or model.has_clones(vm))]
    first, _ = admin.pick(fit)
    chosen = [(vm, then, places_of(admin, vm)) for vm, then in fit if vm is first or admin.chance(0.7)]
    for vm, _, _ in chosen:
        admin.cluster.run("vm", "set", vm.name, "stop_timeout_s=1")
    admin.attempt("backups", "restore", *(vm.name for vm, _, _ in chosen), "--replace", "--stop", "--again", "--yes", *["--start"] * start)
    for vm, then, before in chosen:
        assert_places(admin, vm, before)
        replace_in_model(admin, vm, then.copy(vm.name), start, whole=True)


def replace_in_model(admin, vm, then, start, whole):
    for target, disk in list(vm.disks.items()):
        if target == NVRAM and whole:
            del vm.disks[target]
        elif admin.model.is_base(disk) if target in then.disks else whole:
            detach_in_model(admin, vm, target)
    vm.disks |= then.disks
    vm.state = "running" if start else "stopped"
    if whole:
        vm.variables, vm.tpm, vm.former_tpm = (), then.tpm, ""
        vm.files = {file for file in vm.files if not file.endswith(".firmware")}
        admin.announce(vm.files, *[".firmware"] * (vm.tpm is not None))


def boot_point(admin):
    """No file of a VM may change, which the comparison after each action shows."""
    point, vm = admin.pick(admin.model.points.items())
    admin.attempt("backups", "test", *point, "--timeout", "1", "--wait", must=vm.tiny)      # the others' agents never answer


def forget_point(admin):
    uuid, point = admin.pick(admin.model.points)
    admin.attempt("backups", "forget", uuid, point, "--yes", "--wait")
    del admin.model.points[uuid, point]
    admin.backups.check({"uuid": uuid})


def prune_backups(admin):
    """With --removed, the points of the VMs that are gone leave the model. restic reads what is left of one VM."""
    uuid, _ = admin.pick(admin.model.points)
    expires = admin.chance(0.3)
    admin.attempt("backups", "prune", *["--removed", "0", "--yes"] * expires, "--wait")
    present = {vm["uuid"] for vm in admin.cluster.vms().values()}
    for point in [point for point in admin.model.points if expires and point[0] not in present]:
        del admin.model.points[point]
    assert {point["id"] for point in admin.backups.points(uuid)} == {point for owner, point in admin.model.points if owner == uuid}
    admin.backups.check({"uuid": uuid})


FIRST_ACTIONS = add_target, *actions.FIRST_ACTIONS
ACTIONS = actions.ACTIONS | {back_up: 50, back_up_damaged: 15, restore_point: 10, restore_in_place: 25, boot_point: 8, forget_point: 8,
                             prune_backups: 8}
