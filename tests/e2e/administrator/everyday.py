# SPDX-License-Identifier: GPL-2.0-or-later
"""What the administrator of ways_back.py does between mistakes and disasters. The cluster may refuse most of it."""

import uuid

from test_recover import HALTS

from .look import FOLDER, batch
from .ways_back import PLACES


def is_running(vm):
    return vm.state == "running"


def storage_of(file):
    return next(name for name, place in PLACES.items() if file.startswith(place))


def add(admin):
    """A guest that uses nothing of its host, as an owner's must."""
    name, file = admin.free_name(), f"{FOLDER}/{admin.fresh('disk')}.qcow2"
    (admin.lab.shared / "new.raw").write_bytes(HALTS.ljust(1 << 20, b"\0"))
    batch(admin.cluster, [("qemu-img", "convert", "-f", "raw", "-O", "qcow2", "/srv/vms/new.raw", file)])
    (admin.lab.shared / "new.xml").write_text(
        f"<domain type='qemu'><name>{name}</name><uuid>{uuid.UUID(int=admin.random.getrandbits(128), version=4)}</uuid>"
        "<memory unit='MiB'>16</memory><vcpu>1</vcpu><os><type arch='x86_64' machine='pc-i440fx-7.2'>hvm</type></os>"
        "<features><acpi/></features><cpu mode='custom' match='exact' check='none'><model fallback='forbid'>qemu64</model></cpu><devices>"
        f"<disk type='file' device='disk'><driver name='qemu' type='qcow2' cache='none'/><source file='{file}'/>"
        "<target dev='vda' bus='virtio'/></disk><interface type='bridge'><source bridge='br0'/><model type='virtio'/>"
        f"<mac address='52:54:00:00:00:{admin.number:02x}'/><rom enabled='no'/></interface>"
        "<controller type='usb' model='none'/><memballoon model='none'/></devices></domain>")
    admin.attempt("vm add /srv/vms/new.xml --wait")
    admin.attempt(f"disk move {name} all {admin.kind} --force --wait")


def start(admin):
    admin.attempt(f"vm start {admin.some_vm(lambda vm: not is_running(vm)).name} --wait", must=False)


def stop(admin):
    admin.attempt(f"vm stop {admin.some_vm(is_running).name} --force --wait")


def rename(admin):
    """The names are few, so the new one was mostly another VM's."""
    name, vm = admin.free_name(), admin.some_vm()
    admin.attempt(f"vm stop {vm.name} --force --wait")
    admin.attempt(f"vm rename {vm.name} {name} --wait")
    admin.attempt(f"vm start {name} --wait", must=False)


def disk_add(admin):
    vm = admin.some_vm(lambda vm: len(vm.files) < 3 and not vm.snapshots)
    settings = admin.pick(["", "throughput=500M", "iops=5000"])
    admin.attempt(f"disk add {vm.name} 1M storage={admin.pick(['site', admin.kind])} {settings}", must=False)


def move_line(admin, vm):
    target = admin.pick(vm.files)
    to = admin.kind if storage_of(vm.files[target]) == "site" else "site"
    return f"disk move {vm.name} {admin.pick([target, 'all'])} {to} --force"


def disk_move(admin):
    admin.attempt(move_line(admin, admin.some_vm()) + " --wait", must=False)


def snapshot_create(admin):
    vm = admin.some_vm(lambda vm: len(vm.snapshots) < 2)
    admin.attempt(f"vm snapshot create {vm.name} {admin.fresh('s')} --wait", must=False)


def snapshot_delete(admin):
    vm = admin.some_vm(lambda vm: vm.snapshots)
    admin.attempt(f"vm snapshot delete {vm.name} {admin.pick(vm.snapshots)} --yes --wait", must=False)


def migrate(admin):
    admin.attempt(f"vm migrate {admin.some_vm(is_running).name} --wait", must=False)


def run_job(admin):
    admin.some_vm()
    admin.attempt("backups job run all --wait")


def join_job(admin):
    vm = admin.some_vm().name
    admin.attempt(admin.pick([f"backups job add of-{vm} {vm} --schedule 2099-01-01", f"backups job set tagged --add {vm}",
                              f"backups job set tagged --exclude {vm}"]), must=False)


def add_rule(admin):
    """None that stops a VM."""
    one = admin.some_vm()
    other = admin.some_vm(lambda vm: vm is not one)
    admin.attempt(f"rule add {admin.fresh('rule')} " + admin.pick([f"apart {one.name},{other.name} --soft",
                                                                   f"after {one.name} {other.name} --soft",
                                                                   f"hosts {one.name} host1,host2"]), must=False)


def set_attribute(admin):
    vm = admin.some_vm().name
    admin.attempt(admin.pick([f"tag add {vm} gold", f"vm set {vm} firewall=web", f"vm set {vm} priority={admin.pick([1, 5])}",
                              f"vm set {vm} notes={admin.fresh('note')}", f"vm set {vm} guard=mac",
                              f"vm set {vm} backup_skip=vdc"]), must=False)


def assign(admin):
    admin.attempt(f"project assign {admin.pick(['red', 'red', 'blue'])} {admin.some_vm().name}", must=False)


def grant(admin):
    """Only an administrator brings a grant back, so the owner's VMs get none."""
    vm = admin.some_vm(lambda vm: vm.project == "blue")
    admin.attempt(f"access grant add user:bob operator --vm {vm.name}", must=False)


def purge(admin):
    vm = admin.some_vm(lambda _: len(admin.vms) > 2)
    admin.attempt(f"vm remove {vm.name} --stop --delete-disks --purge --yes --wait")


FIRST_ACTIONS = add, add, disk_add, assign, add_rule, join_job, run_job
ACTIONS = {add: 3, start: 6, stop: 1, rename: 3, disk_add: 4, disk_move: 4, snapshot_create: 4, snapshot_delete: 3, migrate: 1, run_job: 2,
           join_job: 2, add_rule: 2, set_attribute: 4, assign: 2, grant: 1, purge: 1}
