"""The administrator's actions on templates and clones, as in actions.py."""

from . import actions, backup_actions
from .actions import free_name, new_vm, some_vm
from .administrator import Administrator
from .model import MIB, Disk, Vm


class WithTemplates(Administrator):
    def attempt(self, *words, must=True, never=False):
        """The other actions know no templates, which must refuse whatever starts them or changes their disks."""
        if any(vm.state == "template" and vm.name in words[2:3] for vm in self.model.vms):
            writes = words[0] == "disk" or words[1] in ("start", "edit", "restore", "snapshot-create")
            must, never = must or words[1] in ("export", "rename"), writes or never
        return super().attempt(*words, must=must, never=never)


def make_template(admin):
    vm = some_vm(admin, "stopped")
    fit = vm.state in ("stopped", "template") and not vm.snapshots
    if admin.attempt("vm", "template", vm.name, must=fit, never=not fit):
        vm.state = "template"


def some_template(admin):
    return admin.pick(vm for vm in admin.model.vms if vm.state == "template")


def untemplate(admin):
    vm = some_template(admin)
    needed = any(admin.model.is_base(disk) for _, disk in vm.real_disks())
    if admin.attempt("vm", "untemplate", vm.name, never=needed):
        vm.state = "stopped"


def clone_template(admin, full=False, template=None, options=()):
    name, template, grows = free_name(admin), template or some_template(admin), admin.chance(0.5)
    vm = template.copy(name)
    vm.disks["vda"].cells += [0] * MIB * grows
    size = ["--disk", f"{len(vm.disks['vda'].cells) // MIB}M"] * grows
    admin.attempt("vm", "clone", template.name, name, *["--full"] * full, *size, *options, "--start", "--wait")
    for target, disk in [] if full else vm.real_disks():
        disk.base, disk.base_file = template.disks[target], admin.sight.file(template, target)
    vm.state = "running"
    new_vm(admin, vm)


def clone_template_fully(admin):
    clone_template(admin, full=True)


def clone_snapshot(admin):
    name, vm = free_name(admin), some_vm(admin, having=lambda vm: vm.snapshots)
    which, then = admin.pick(vm.snapshots.items())
    admin.attempt("vm", "clone", vm.name, name, "--snapshot", which, "--wait")
    disks = {target: Disk(cells) for target, (_, cells) in then.disks.items()}
    new_vm(admin, Vm(name, disks, vm.tiny, variables=then.variables, tpm=then.tpm).copy(name))


def clone_live(admin):
    name, vm = free_name(admin), admin.pick(vm for vm in admin.model.vms if vm.active)
    admin.attempt("vm", "clone", vm.name, name, "--live", "--wait")
    new_vm(admin, vm.copy(name))


def delete(admin):
    """Frees a name for the next clone."""
    vm = some_vm(admin, having=lambda vm: not vm.snapshots and not vm.active)
    needed = any(admin.model.is_base(disk) for _, disk in vm.real_disks())
    if admin.attempt("vm", "remove", vm.name, "--delete-disks", "--yes", "--wait", never=needed):
        admin.model.vms.remove(vm)


FIRST_ACTIONS = backup_actions.add_target, actions.add, actions.stop, make_template, clone_template
ACTIONS = actions.ACTIONS | {
    actions.add: 1, actions.create: 0, actions.clone: 0, actions.add_linked_clone: 0, actions.restore: 0, actions.backup: 0,
    backup_actions.back_up: 8, backup_actions.restore_point: 3, backup_actions.restore_in_place: 6,
    make_template: 6, untemplate: 6, clone_template: 16, clone_template_fully: 4, clone_snapshot: 16, clone_live: 12, delete: 20,
}
