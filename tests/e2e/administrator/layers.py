"""The administrator of a small cluster: thin clones and snapshots on local disks, with copies, migrations and moves."""

from . import actions, host_copies, local, template_actions
from .look import FOLDER
from .model import MIB, Disk

SECOND = f"{FOLDER}/second"


class WithLayers(template_actions.WithTemplates, host_copies.WithCopies):
    def files_on(self, host):
        """Each host may have a template's disks. The template's own are the ones that count."""
        vms = self.cluster.vms()
        bases = {disk.origin for vm in self.model.vms if vm.state == "template" and vms[vm.name]["disk_host"] != host
                 for _, disk in vm.real_disks()}
        return super().files_on(host) - bases - {SECOND}


def add_second_storage(admin):
    for host in admin.lab.hosts:
        admin.lab.exec(host, "mkdir", SECOND)
    admin.attempt("storage", "add", "second", SECOND, "--local")


def add_template(admin):
    disk = Disk([0] * MIB, f"{FOLDER}/golden.qcow2")
    admin.shell(("qemu-img", "create", "-q", "-f", "qcow2", disk.origin, "1M"),
                *(("qemu-io", "-c", admin.write_command(disk), disk.origin) for _ in range(4)))
    actions.add_with(admin, actions.free_name(admin), disk)
    template = admin.model.vms[-1]
    admin.attempt("vm", "stop", template.name, "--force", "--wait")
    admin.attempt("vm", "template", template.name)
    template.state = "template"


def migrate(admin):
    vm = admin.pick(vm for vm in admin.model.vms if admin.cluster.vms()[vm.name]["disk_host"])
    admin.attempt("vm", "migrate", vm.name, "--wait")
    if vm.replica:
        admin.wait_replica(vm, whole=True)


def disk_move(admin):
    """The model takes the files' new names from what it sees. Their data is compared as after each step."""
    vm = admin.pick(vm for vm in admin.model.vms if vm.state != "template")
    admin.attempt("disk", "move", vm.name, "all", "site" if admin.sight.file(vm, "vda").startswith(SECOND) else "second", "--wait")
    sight = admin.look()
    for target, disk in vm.real_disks():
        [(_, chain)] = admin.images.read([sight.file(vm, target)]).values()
        if disk.base_file not in chain:
            disk.base = disk.base_file = None
        disk.origin = chain[-2 if disk.base else -1]
    for ending in ".domain.xml", ".memory.save":        # the names are in the order of the snapshots
        new = iter(sorted(file for file in sight.files - admin.sight.files if file.endswith(ending)))
        for snapshot in vm.snapshots.values():
            snapshot.files = {next(new) if file.endswith(ending) else file for file in snapshot.files}


def remove(admin):
    """Frees a name for the next clone."""
    vm = admin.pick(vm for vm in admin.model.vms if vm.state == "stopped" and not vm.replica and not vm.snapshots)
    admin.attempt("vm", "remove", vm.name, "--delete-disks", "--yes", "--wait")
    admin.model.vms.remove(vm)


FIRST_ACTIONS = (add_second_storage, add_template, template_actions.clone_template, host_copies.replica_add, host_copies.migrate,
                 actions.disk_add)
ACTIONS = {
    migrate: 14, host_copies.failover: 5, host_copies.replica_add: 6, host_copies.replica_discard: 2, host_copies.replica_remove: 1,
    actions.snapshot_create: 14, actions.snapshot_revert: 8, actions.snapshot_delete: 5, template_actions.clone_template: 3,
    template_actions.clone_live: 2, template_actions.clone_snapshot: 1, local.add: 1, remove: 6, actions.start: 6, actions.stop: 3,
    actions.pause_or_resume: 1, actions.disk_resize: 3, disk_move: 6,
}
