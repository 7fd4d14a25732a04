"""The administrator of local disks with replicas on the other host. A failover shows that a copy has all that the model has."""

from labkit import PATIENCE, wait_until

from . import actions, local
from .model import Disk


class WithCopies(local.LocalAdministrator):
    formats = ("qcow2",)

    def files_on(self, host):
        """Only a replicated VM may have a copy or old disks."""
        uuids = [vm["uuid"] for vm in self.cluster.vms().values() if vm["replica_role"]]
        return {file for file in super().files_on(host)
                if not any(f"/{kind}-{uuid}-" in file for uuid in uuids for kind in ("replica", "before-failover"))}

    def replica(self, vm):
        return self.cluster.json("replica", "list", vm.name)["vms"][0]

    def wait_replica(self, vm, **wanted):
        wait_until(lambda: wanted.items() <= self.replica(vm).items(), 2 * PATIENCE, f"{vm.name} has a replica with {wanted}")


def replica_add(admin):
    vm = admin.pick(vm for vm in admin.model.vms if vm.state == "running" and not vm.replica)
    [host] = set(admin.lab.hosts) - {admin.sight.host(vm)}
    admin.attempt("replica", "add", vm.name, host, "--max-loss", "1h", "--wait")
    vm.replica = "on"


def migrate(admin):
    vm = admin.pick(vm for vm in admin.model.vms if vm.active)
    admin.attempt("vm", "migrate", vm.name, "--wait")
    if vm.replica:
        admin.wait_replica(vm, whole=True)


def failover(admin, before=lambda admin, vm: None):
    vm = admin.pick(vm for vm in admin.model.vms if vm.replica and vm.active)
    admin.guest_sets_a_variable(vm)
    admin.attempt("vm", "stop", vm.name, "--force", "--wait")
    admin.wait_replica(vm, automatic=True, loss_ms=0)
    before(admin, vm)
    admin.attempt("replica", "failover", vm.name, "--yes", "--wait")
    admin.attempt("vm", "start", vm.name, "--wait")
    vm.state = "running"
    if vm.snapshots or any(disk.base for disk in vm.disks.values()):
        vm.snapshots = {}
        vm.disks |= {target: Disk(disk.cells) for target, disk in vm.real_disks()}
    admin.wait_replica(vm, whole=True)


def damage_source(admin, vm):
    file = admin.sight.file(vm, admin.pick(target for target, _ in vm.real_disks()))
    actions.damage(admin, admin.images.path_on(admin.sight.host(vm), file))
    admin.wait_replica(vm, source_damaged=True, whole=True)
    admin.attempt("replica", "resync", vm.name)
    for words in ("vm", "migrate", vm.name, "--wait"), ("replica", "remove", vm.name, "--wait"), ("disk", "add", vm.name, "1M"):
        admin.attempt(*words, never=True)


def failover_from_damage(admin):
    """Nothing may replace the copy of a damaged disk."""
    failover(admin, damage_source)


def replica_discard(admin):
    vm = admin.pick(vm for vm in admin.model.vms if vm.replica)
    admin.attempt("replica", "discard", vm.name, "--yes", "--wait", never=not admin.replica(vm)["old_disks"])


def replica_remove(admin):
    vm = admin.pick(vm for vm in admin.model.vms if vm.replica)
    if admin.replica(vm)["old_disks"]:
        admin.attempt("replica", "discard", vm.name, "--yes", "--wait")
    admin.attempt("replica", "remove", vm.name, "--wait")
    vm.replica = None


FIRST_ACTIONS = local.add, replica_add, actions.disk_add, failover, actions.create
ACTIONS = {
    replica_add: 8, failover: 8, migrate: 6, replica_discard: 3, replica_remove: 2, local.add: 1, actions.clone: 2, actions.start: 9,
    actions.stop: 3, actions.pause_or_resume: 2, actions.disk_add: 5, actions.disk_resize: 5, actions.disk_remove: 5, actions.edit: 1,
    actions.rename: 2, actions.remove: 2, failover_from_damage: 6,
}
