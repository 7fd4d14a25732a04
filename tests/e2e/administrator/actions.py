"""The administrator's actions. Each types one command and, if that is carried out, changes the model.

An action that finds nothing to work on raises NothingToDo before it has changed anything. A new one gets a weight in ACTIONS.
"""

import contextlib
import json

from labkit import PATIENCE, wait_until

from .look import shared_path
from .model import CELL, MIB, NVRAM, Disk, Loose, Snapshot, Vm

NAMES = "ant", "bee", "cat", "dog"      # few, so that names are used again
ROM = "/srv/vms/guest/tiny.rom"
NVRAM_TEMPLATE = "/srv/vms/variables"
TPM = "<tpm model='tpm-tis'><backend type='emulator' version='2.0'/></tpm>"
MOST_DISKS = 3
MOST_SNAPSHOTS = 4


class NothingToDo(Exception):
    pass


def free_name(admin):
    return admin.pick(name for name in NAMES if all(vm.name != name for vm in admin.model.vms))


def some_vm(admin, *states, having=lambda vm: True):
    """Mostly a VM in one of these states; now and then another, for which the command may be refused."""
    anyone = not states or admin.chance(0.15)
    return admin.pick(vm for vm in admin.model.vms if (anyone or vm.state in states) and having(vm))


def new_vm(admin, vm):
    admin.model.vms.append(vm)
    if vm.variables or vm.tpm is not None:
        admin.announce(vm.files, ".firmware")


def become(admin, vm, *states):
    """For commands after which more than one state is right."""
    vm.state = admin.cluster.vms()[vm.name]["state"]
    assert vm.state in states


# ---- new VMs

def add_with(admin, name, disk, nvram=None, tpm=False):
    """Adds a tiny guest with this disk. Its NVRAM is "shared" or "local"."""
    path, text = admin.new_guest(name)
    xml = shared_path(admin.lab, path)
    kind = "qcow2" if disk.origin.endswith(".qcow2") else "raw"
    text = text.replace("</devices>", f"<disk type='file' device='disk'><driver name='qemu' type='{kind}' cache='none'/>"
                                      f"<source file='{disk.origin}'/><target dev='vda' bus='virtio'/></disk></devices>")
    vm = Vm(name, {"vda": disk}, tiny=ROM in text, state="running")
    if nvram == "shared":
        vm.disks[NVRAM] = variables = Disk([0, 0], f"{admin.folder}/{admin.fresh('vars')}.fd")
        admin.shell(("truncate", "-s", 2 * CELL, variables.origin))
        text = text.replace("</loader>", f"</loader><nvram>{variables.origin}</nvram>")
    if nvram == "local":
        vm.variables = admin.first_variables
        text = text.replace("</loader>", f"</loader><nvram template='{admin.nvram_template}'/>")
    if tpm:
        vm.tpm = ""
        text = text.replace("</devices>", f"{TPM}</devices>")
    xml.write_text(text.replace("type='rom'", "type='pflash'") if nvram else text)
    admin.attempt("vm", "add", path, "--wait")
    if vm.variables or tpm:
        admin.wait_copied(vm, admin.cluster.vms()[name]["uuid"])
    new_vm(admin, vm)


def add(admin):
    name, kind = free_name(admin), admin.pick(admin.formats)
    disk = Disk([0] * MIB, f"{admin.folder}/{admin.fresh('disk')}.{kind}")
    admin.shell(("qemu-img", "create", "-q", "-f", kind, disk.origin, "1M"))
    add_with(admin, name, disk, nvram=admin.pick([None, "shared", "local"]), tpm=admin.chance(0.25))


def add_linked_clone(admin):
    """On a snapshot, or on the disk of a stopped VM."""
    bases = [(disk, cells, admin.sight.snapshot_file(vm, name, target)) for vm in admin.model.vms
             for name, snapshot in vm.snapshots.items() for target, (disk, cells) in snapshot.disks.items() if target != NVRAM]
    bases += [(disk, disk.cells, admin.sight.file(vm, target)) for vm in admin.model.vms if vm.state == "stopped"
              for target, disk in vm.real_disks()]
    name, (base, cells, file) = free_name(admin), admin.pick(bases)
    disk = Disk(list(cells), f"{admin.folder}/{admin.fresh('linked')}.qcow2", base, file)
    admin.shell(("qemu-img", "create", "-q", "-f", "qcow2", "-b", file, "-F", "qcow2" if file.endswith(".qcow2") else "raw", disk.origin))
    add_with(admin, name, disk)


def create(admin):
    name = free_name(admin)
    admin.attempt("vm", "create", name, "--memory", "32M", "--disk", "1M", "--stopped", "--wait")
    new_vm(admin, Vm(name, {"vda": Disk([0] * MIB)}, tiny=False))


def clone(admin):
    name, vm = free_name(admin), some_vm(admin, "stopped")
    if admin.attempt("vm", "clone", vm.name, name, "--wait", must=vm.state == "stopped", never=vm.active):
        new_vm(admin, vm.copy(name))


def export(admin):
    vm, file = some_vm(admin, "stopped"), f"/srv/vms/{admin.fresh('export')}.tar"
    if admin.attempt("vm", "export", vm.name, file, "--wait", must=vm.state == "stopped", never=vm.active):
        admin.model.exports[file] = vm.copy(vm.name)


def import_copy(admin):
    name, (file, vm) = free_name(admin), admin.pick(admin.model.exports.items())
    admin.attempt("vm", "import", file, name, "--trust", "--wait")
    new_vm(admin, vm.copy(name))


# ---- power and place

def start(admin):
    vm = admin.pick(vm for vm in admin.model.vms if not vm.active)
    if admin.attempt("vm", "start", vm.name, "--wait", must=not admin.model.has_clones(vm)):
        become(admin, vm, "running", *["paused"] * (vm.state == "saved"))
        vm.restored = False


def stop(admin):
    vm = admin.pick(vm for vm in admin.model.vms if vm.active)
    admin.guest_sets_a_variable(vm)
    admin.attempt("vm", "stop", vm.name, "--force", "--wait")
    vm.state = "stopped"


def pause_or_resume(admin):
    vm = admin.pick(vm for vm in admin.model.vms if vm.active)
    verb, state = ("pause", "paused") if vm.state == "running" else ("resume", "running")
    admin.attempt("vm", verb, vm.name, "--wait")
    vm.state = state


def save(admin):
    vm = admin.pick(vm for vm in admin.model.vms if vm.active)
    admin.attempt("vm", "save", vm.name, "--wait")
    vm.state, vm.saved_files = "saved", set()
    admin.announce(vm.saved_files, ".save")


def discard(admin):
    vm = admin.pick(vm for vm in admin.model.vms if vm.state == "saved")
    admin.attempt("vm", "discard", vm.name, "--wait")
    vm.state = "stopped"


def migrate(admin):
    admin.attempt("vm", "migrate", admin.pick(vm for vm in admin.model.vms if vm.active).name, "--wait")


def busy_host(admin):
    return admin.sight.host(admin.pick(vm for vm in admin.model.vms if vm.active))


def drain(admin):
    host = busy_host(admin)
    admin.attempt("node", "drain", host, "--wait")
    admin.attempt("node", "resume", host)
    admin.cluster.wait_settled()


def power_cut(admin):
    host, cluster = busy_host(admin), admin.cluster
    victims = [vm for vm in admin.model.vms if admin.sight.host(vm) == host]
    cluster.host = next(other for other in admin.lab.hosts if other != host)
    for vm in victims:
        if vm.variables:
            admin.guest_sets_a_variable(vm)
            admin.wait_copied(vm, admin.sight.uuid(vm))
    print(f"  {host} loses its power")
    admin.lab.off(host)
    wait_until(lambda: all(set(admin.lab.guests().get(vm.name, [host])) != {host} for vm in victims), 2 * PATIENCE, "the failover")
    admin.lab.on(host)
    wait_until(lambda: cluster.nodes()[host]["state"] == "online" and cluster.nodes()[host]["hypervisor_ok"], PATIENCE, f"{host} is back")
    cluster.wait_settled()
    for vm in victims:
        become(admin, vm, "running", vm.state)


# ---- disks and the definition

def with_room(vm):
    return len(vm.real_disks()) < MOST_DISKS


def attach_in_model(vm, disk):
    vm.disks[next(target for target in ("vda", "vdb", "vdc") if target not in vm.disks)] = disk


def detach_in_model(admin, vm, target):
    disk = vm.disks.pop(target)
    admin.model.loose.append(Loose(disk, list(disk.cells), admin.sight.file(vm, target), vm, target == NVRAM))


def disk_add(admin):
    vm = some_vm(admin, "running", "paused", "stopped", having=with_room)
    if admin.attempt("disk", "add", vm.name, "1M", must=vm.state != "saved"):
        attach_in_model(vm, Disk([0] * MIB))


def disk_resize(admin):
    vm = some_vm(admin, "running", "paused", "stopped")
    target, disk = admin.pick(vm.real_disks())
    if admin.attempt("disk", "resize", vm.name, target, "+1M", must=vm.state != "saved" and not admin.model.is_base(disk)):
        disk.cells += [0] * MIB


def apply_disks(admin):
    """A file that grows, adds, lacks or shrinks a disk. Only the first two may change anything."""
    vm = some_vm(admin, "running", "paused", "stopped")
    disks = {target: {"size": f"{len(disk.cells) * CELL}B"} for target, disk in vm.real_disks()}
    target, disk = admin.pick(vm.real_disks())
    change = admin.pick(["grow", "lack", "shrink"] + ["add"] * with_room(vm))
    if change == "lack":
        del disks[target]
    elif change == "add":
        disks[next(free for free in ("vda", "vdb", "vdc") if free not in vm.disks)] = {"size": "1M"}
    else:
        disks[target]["size"] = f"{(len(disk.cells) + (MIB if change == 'grow' else -MIB)) * CELL}B"
    file = f"/srv/vms/{admin.fresh('wanted')}.json"
    shared_path(admin.lab, file).write_text(json.dumps({"vms": {vm.name: {"disks": disks}}}))
    must = change == "lack" or vm.state != "saved" and not vm.restored and not admin.model.is_base(disk) and change != "shrink"
    if not admin.attempt("apply", file, must=must):
        return
    if change == "add":
        attach_in_model(vm, Disk([0] * MIB))
    if change == "grow":
        disk.cells += [0] * MIB
    assert not admin.cluster.json("apply", file)["changed"]


def disk_remove(admin):
    """A tiny guest does not release devices, so the VM is not running."""
    vm = admin.pick(vm for vm in admin.model.vms if not vm.active and len(vm.real_disks()) > 1)
    target, disk = admin.pick(pair for pair in vm.real_disks() if pair[0] != "vda")
    delete = admin.chance(0.3)
    must = vm.state == "stopped" and (not delete or admin.model.is_one_file(vm, disk))
    if admin.attempt("disk", "remove", vm.name, target, *["--delete"] * delete, must=must):
        detach_in_model(admin, vm, target)
        if delete:
            admin.model.loose.pop()


def disk_attach(admin):
    vm = some_vm(admin, "running", "paused", "stopped", having=with_room)
    loose = admin.pick(loose for loose in admin.model.loose if not loose.is_nvram and loose.disk not in vm.disks.values())
    free = admin.model.is_one_file(loose.former, loose.disk)
    on_written = any(loose.disk.base_file == admin.sight.file(other, target) for other in admin.model.vms if other is vm or other.active
                     for target, _ in other.real_disks())
    if not admin.attempt("disk", "attach", vm.name, loose.file, must=free and vm.state != "saved", never=on_written):
        return
    admin.model.loose.remove(loose)
    if free or loose.former is vm:      # the same disk again, also for the VM's snapshots
        loose.disk.cells = loose.cells
        attach_in_model(vm, loose.disk)
    else:
        loose.disk.branched = True
        attach_in_model(vm, Disk(loose.cells, loose.file, loose.disk, branched=True))


def edit_with(admin, vm, old, new, **expected):
    (admin.lab.shared / "edit.xml").write_text(admin.sight.definitions[vm.name].replace(old, new, 1))
    admin.attempt("vm", "edit", vm.name, "/srv/vms/edit.xml", **expected)


def edit(admin):
    vm = some_vm(admin)
    edit_with(admin, vm, "</uuid>", f"</uuid><!-- {admin.fresh('edit')} -->", must=vm.state != "saved")


def rename(admin):
    name, vm = free_name(admin), some_vm(admin, "stopped")
    if admin.attempt("vm", "rename", vm.name, name, "--wait", must=vm.state == "stopped"):
        vm.name = name


# ---- snapshots

def snapshot_create(admin, having=lambda vm: len(vm.snapshots) < MOST_SNAPSHOTS):
    vm, name = some_vm(admin, having=having), admin.fresh("s")
    memory = vm.active and admin.chance(0.3)
    if admin.attempt("vm", "snapshot-create", vm.name, name, *["--with-memory"] * memory, "--wait", must=vm.state != "saved"):
        disks = {target: (disk, list(disk.cells)) for target, disk in vm.disks.items()}
        vm.snapshots[name] = Snapshot(disks, memory, vm.name, vm.variables, admin.sight.definitions[vm.name], vm.tpm)
        firmware = bool(vm.variables) or vm.tpm is not None or NVRAM in vm.disks
        admin.announce(vm.snapshots[name].files, ".domain.xml", *[".memory.save"] * memory, *[".firmware"] * firmware)


def snapshot_delete(admin):
    vm = some_vm(admin, having=lambda vm: vm.snapshots)
    name = "--all" if admin.chance(0.25) else admin.pick(vm.snapshots)
    if admin.attempt("vm", "snapshot-delete", vm.name, name, "--wait", must=vm.state != "saved" and not admin.model.has_clones(vm)):
        vm.snapshots = {other: snapshot for other, snapshot in vm.snapshots.items() if name not in (other, "--all")}


def revert_in_model(admin, vm, snapshot):
    then = [disk for disk, _ in snapshot.disks.values()]
    for target, disk in list(vm.disks.items()):
        if disk not in then and target != NVRAM:
            detach_in_model(admin, vm, target)
    for disk, cells in snapshot.disks.values():
        disk.branched = disk.branched or disk not in vm.disks.values()
        disk.cells = list(cells)
    vm.disks = {target: disk for target, (disk, _) in snapshot.disks.items()}
    vm.variables, vm.tpm, vm.former_tpm = snapshot.variables, snapshot.tpm, vm.tpm or vm.former_tpm


def snapshot_revert(admin):
    vm = some_vm(admin, having=lambda vm: vm.snapshots)
    name, snapshot = admin.pick(vm.snapshots.items())
    memory = snapshot.memory and snapshot.vm_name == vm.name
    options = ["--without-memory"] * (snapshot.memory and not memory)
    must = vm.state != "saved" and not admin.model.has_clones(vm)
    if admin.attempt("vm", "snapshot-revert", vm.name, name, *options, "--wait", must=must):
        revert_in_model(admin, vm, snapshot)
        become(admin, vm, *(("running", "paused") if memory or vm.active else ("stopped",)))


# ---- remove and restore

def remove(admin):
    vm, delete = some_vm(admin, "stopped"), admin.chance(0.6)
    delete = delete and not vm.replica      # the model does not follow the end of a replication here
    must = vm.state == "stopped" and not vm.snapshots and not (delete and admin.model.has_clones(vm))
    if not admin.attempt("vm", "remove", vm.name, *["--delete-disks", "--yes"] * delete, "--wait", must=must,
                         never=vm.active or bool(vm.replica)):
        return
    admin.model.vms.remove(vm)
    if not delete:
        for target in list(vm.disks):
            detach_in_model(admin, vm, target)
        admin.model.removed.append(vm)
        admin.announce(vm.files, ".xml")


def backup(admin):
    file = f"/srv/vms/{admin.fresh('night')}.backup"
    admin.attempt("backup", file)
    admin.model.backups[file] = {vm: (vm.name, dict(vm.disks)) for vm in admin.model.vms}


def restore(admin):
    """A removed VM whose disks are still there. They hold what they held last, whatever snapshots the backup names."""
    model = admin.model
    there = {loose.disk: loose for loose in model.loose if not loose.disk.branched}
    file, vm, name, disks = admin.pick(
        (file, vm, name, disks) for file, vms in model.backups.items() for vm, (name, disks) in vms.items()
        if vm in model.removed and all(disk in there for disk in disks.values()) and all(other.name != name for other in model.vms))
    admin.attempt("restore", file, name, "--yes")
    admin.cluster.wait_settled()
    model.removed.remove(vm)
    vm.name, vm.disks, vm.state, vm.restored = name, dict(disks), "stopped", True
    for disk in disks.values():
        model.loose.remove(there[disk])
    model.vms.append(vm)


# ---- mistakes, which must be refused

def foreign_file(admin, vm):
    """A disk or a snapshot of another VM."""
    other = admin.pick(other for other in admin.model.vms if other is not vm)
    return admin.pick([*(admin.sight.file(other, target) for target, _ in other.real_disks()),
                       *(admin.sight.snapshot_file(other, name, "vda") for name in other.snapshots)])


def attach_foreign_file(admin):
    vm = some_vm(admin, having=with_room)
    file, link = foreign_file(admin, vm), f"/srv/vms/{admin.fresh('link')}"
    admin.shell(("ln", "-s", file, link))
    kind = "qcow2" if file.endswith(".qcow2") else "raw"
    admin.attempt("disk", "attach", vm.name, admin.pick([file, link]), f"format={kind}", never=True)


def export_over_foreign_file(admin):
    vm = some_vm(admin, "stopped")
    admin.attempt("vm", "export", vm.name, foreign_file(admin, vm), "--wait", never=True)


def move_running_disk(admin):
    edit_with(admin, admin.pick(vm for vm in admin.model.vms if vm.active), "vda", "vdq", never=True)


@contextlib.contextmanager
def without_rom(admin):
    admin.shell(("mv", ROM, f"{ROM}.away"))
    try:
        yield
    finally:
        admin.shell(("mv", f"{ROM}.away", ROM))


def revert_without_firmware(admin):
    vm = admin.pick(vm for vm in admin.model.vms if vm.tiny and vm.active and vm.snapshots)
    with without_rom(admin):
        admin.attempt("vm", "snapshot-revert", vm.name, admin.pick(vm.snapshots), "--without-memory", "--wait", never=True)


# ---- damaged sources, for the actions on backups and copies

def cut_short(image):
    return image[:2 * CELL]


def mark_corrupt(image):
    return image[:79] + bytes([image[79] | 2]) + image[80:]


def lose_refcount(image):
    """That of the header. All data can still be read."""
    table = int.from_bytes(image[48:56], "big")
    block = int.from_bytes(image[table:table + 8], "big")
    return image[:block] + bytes(2) + image[block + 2:]


def damage(admin, path):
    """Damages a qcow2 file that no QEMU writes to. Returns how."""
    how = admin.pick([cut_short, mark_corrupt, lose_refcount])
    print(f"  {how.__name__}: {path.name}", flush=True)
    data = how(path.read_bytes())
    with path.open("r+b") as file:
        file.write(data)
        file.truncate()
    return how


FIRST_ACTIONS = add, add, snapshot_create
ACTIONS = {
    add: 2, add_linked_clone: 5, create: 2, clone: 4, export: 3, import_copy: 4,
    start: 8, stop: 7, pause_or_resume: 4, save: 2, discard: 2, migrate: 5, drain: 1, power_cut: 1,
    disk_add: 5, disk_resize: 3, disk_remove: 8, disk_attach: 6, apply_disks: 4, edit: 2, rename: 3,
    snapshot_create: 8, snapshot_delete: 9, snapshot_revert: 7,
    remove: 7, backup: 2, restore: 15,
    attach_foreign_file: 2, export_over_foreign_file: 1, move_running_disk: 1, revert_without_firmware: 2,
}
