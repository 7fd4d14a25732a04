# SPDX-License-Identifier: GPL-2.0-or-later
"""The administrator of a shared folder, a local storage and Ceph. All in the pool counts as a file named rbd:POOL/NAME."""

import base64
import collections
import json
import re
from pathlib import Path

import local_disks
from local_disks import OWN, base_copies, on_host

from . import actions, backup_actions, template_actions
from .actions import free_name, new_vm, some_vm
from .local import LocalImages
from .look import FOLDER, cells_of, files_in, files_of, shared_path
from .model import MIB, NVRAM, Disk, Vm
from .move_actions import finish_move

POOL = "rbd:vms/"
PLACES = {"site": FOLDER, "own": OWN, "ceph": POOL}
FIRMWARE_COPY = r".*/([-0-9a-f]{36})\.firmware"


def kind_of(file):
    return next(kind for kind, place in PLACES.items() if file.startswith(place))


def read_pool(ceph, *images):
    return json.loads(ceph.run("do", "/usr/bin/python3", Path(__file__).with_name("read_pool.py"), *images))


class AllImages(LocalImages):
    def __init__(self, cluster, ceph, own):
        super().__init__(cluster)
        self.ceph, self.own = ceph, own

    def host_of(self, file):
        lab = self.cluster.lab
        hosts = [host for host in lab.hosts if self.path_on(host, file).exists()]
        if len(hosts) > 1 and kind_of(file) == "own":
            hosts = [host for host in hosts if file not in base_copies(lab, host)]
        return next(iter(hosts), None)

    def path_on(self, host, file):
        return self.own[host] / Path(file).relative_to(OWN) if kind_of(file) == "own" else shared_path(self.cluster.lab, file)

    def read(self, files):
        images = [file for file in files if kind_of(file) == "ceph"]
        found = super().read([file for file in files if file not in images])
        for image, (data, parents) in zip(images, images and read_pool(self.ceph, *images)):
            found[image] = cells_of(base64.b64decode(data)), [image, *parents]
        return found


def take(files, pattern):
    """Removes the matches from the set, and counts them by the pattern's group."""
    matches = [match for file in files if (match := re.fullmatch(pattern, file))]
    files -= {match[0] for match in matches}
    return collections.Counter(match[1] for match in matches)


class AllKinds(template_actions.WithTemplates):
    def __init__(self, cluster, ceph, seed):
        self.ceph, self.own = ceph, {host: on_host(cluster.lab, host, OWN) for host in cluster.lab.hosts}
        self.moves = set()      # (from, to)
        local_disks.add_storage(cluster)
        super().__init__(cluster, seed)
        cluster.run("storage", "add", "site", FOLDER)
        ceph.add_storage()

    def reader(self, cluster):
        return AllImages(cluster, self.ceph, self.own)

    def all_files(self):
        own = [file for host, top in self.own.items() for file in files_in(self.lab, top, OWN) - base_copies(self.lab, host)]
        assert len(own) == len(set(own)), f"two hosts have one of {own}"
        return {*files_in(self.lab), *own, *read_pool(self.ceph)}

    def look(self):
        """The model does not know where the copy of a VM's firmware state is, nor the snapshots of templates and backups."""
        self.cluster.wait_settled()
        local_disks.wait_swept(self.lab)
        sight = super().look()
        sight.files = self.all_files()
        templates = {sight.file(vm, target) for vm in self.model.vms if vm.state == "template" for target, _ in vm.real_disks()}
        assert set(take(sight.files, "(.*)@hvcluster-base-template")) == {file for file in templates if kind_of(file) == "ceph"}
        assert set(take(sight.files, "(.*)@hvcluster-backup-.*").values()) <= {1}
        assert not take(sight.files, FIRMWARE_COPY) - collections.Counter(map(sight.uuid, self.model.vms)), "firmware state is left over"
        for vm in self.model.vms:
            if NVRAM in vm.disks and NVRAM not in files_of(sight.definitions[vm.name]):      # on Ceph it is a file of each host
                vm.variables = tuple(vm.disks.pop(NVRAM).cells)
        return sight

    def firmware_copies(self, uuid):
        for file in (file for file in self.all_files() if file.endswith(f"/{uuid}.firmware")):
            if kind_of(file) == "ceph":
                yield self.ceph.rados("get", file.replace(POOL, "hvcluster/"), "-")
            else:
                yield self.images.path_on(self.images.host_of(file), file).read_bytes()

    def local_files(self, vm):
        files = [*files_of(self.sight.definitions[vm.name]).values(), *(disk.base_file for disk in vm.disks.values())]
        return [file for file in files if file and kind_of(file) == "own"]


def expect_in(admin, kind, name, targets=None):
    files = files_of(admin.cluster.run("vm", "show", name, "--xml").stdout)
    assert {kind_of(files[target]) for target in targets or files} == {kind}, files


def make(admin, vm, *words):
    """A new VM in one storage."""
    kind = admin.pick(PLACES)
    admin.attempt("vm", *words, "--storage", kind, "--wait")
    expect_in(admin, kind, vm.name)
    new_vm(admin, vm)


def create(admin):
    name = free_name(admin)
    make(admin, Vm(name, {"vda": Disk([0] * MIB)}, tiny=False), "create", name, "--memory", "32M", "--disk", "1M", "--stopped")


def clone_fully(admin):
    name, vm = free_name(admin), some_vm(admin, having=lambda vm: vm.state != "saved")
    make(admin, vm.copy(name), "clone", vm.name, name, "--live" if vm.active else "--full")


def clone_template(admin):
    """Only one host could read a shared overlay of a local file, so the clone of a local template is local."""
    template = template_actions.some_template(admin)
    template_actions.clone_template(admin, template=template, options=["--folder", OWN] if admin.local_files(template) else [])


def export_and_import(admin):
    name, vm = free_name(admin), some_vm(admin, having=lambda vm: vm.state in ("stopped", "template"))
    file = f"/srv/vms/{admin.fresh('export')}.tar"
    for local in admin.local_files(vm):
        admin.cluster.host = admin.images.host_of(local)
    admin.attempt("vm", "export", vm.name, file, "--wait")
    make(admin, vm.copy(name), "import", file, name, "--trust")


def restore_point(admin):
    name, (point, vm) = free_name(admin), admin.pick(admin.model.points.items())
    make(admin, vm.copy(name), "restore", *point, "--as", name)


def restore_in_place(admin):
    backup_actions.restore_in_place(admin, ways=["--start"])


def disk_add(admin):
    """On Ceph a revert is refused for a changed disk that an earlier revert has detached, so the VM has no snapshots."""
    vm = some_vm(admin, having=lambda vm: actions.with_room(vm) and not vm.snapshots and vm.state != "saved")
    place = admin.pick([[], ["storage=ceph"], [f"file={FOLDER}/{admin.fresh('disk')}.qcow2"]])
    if admin.attempt("disk", "add", vm.name, "1M", *place):
        actions.attach_in_model(vm, Disk([0] * MIB))


def disk_delete(admin):
    vm = some_vm(admin, having=lambda vm: vm.state == "stopped" and not vm.snapshots)
    target = admin.pick(target for target, _ in vm.real_disks() if target != "vda")
    admin.attempt("disk", "remove", vm.name, target, "--delete")
    del vm.disks[target]


def disk_move(admin, to=None):
    def can_move(vm):
        return vm.state not in ("saved", "template")
    mistake = not to and admin.chance(0.1)
    vm, to = some_vm(admin, having=lambda vm: not vm.snapshots and (mistake or can_move(vm))), to or admin.pick(PLACES)
    away = [target for target in vm.disks if kind_of(admin.sight.file(vm, target)) != to]
    word = admin.pick([admin.pick(target for target in away if target != NVRAM), "all"])
    if not admin.attempt("disk", "move", vm.name, word, to, *["--force"] * (to == "own"), "--wait", never=not can_move(vm)):
        return
    moved = finish_move(admin, vm, word, away)
    expect_in(admin, to, vm.name, set(moved) - {NVRAM})
    for target in moved:
        admin.moves.add((kind_of(admin.sight.file(vm, target)), to))
        vm.disks[target] = Disk(list(vm.disks[target].cells))


def move_to_ceph(admin):
    disk_move(admin, "ceph")


def migrate(admin):
    vm = some_vm(admin, having=lambda vm: vm.active)
    admin.attempt("vm", "migrate", vm.name, "--wait")


def power_cut(admin):
    if any(vm.active and admin.local_files(vm) for vm in admin.model.vms):
        raise actions.NothingToDo
    actions.power_cut(admin)


FIRST_ACTIONS = backup_actions.add_target, actions.add, move_to_ceph, actions.add
ACTIONS = {
    actions.add: 2, create: 1, clone_fully: 6, clone_template: 14, template_actions.clone_snapshot: 6, export_and_import: 6,
    template_actions.make_template: 4, template_actions.untemplate: 6, template_actions.delete: 8,
    actions.start: 12, actions.stop: 7, actions.pause_or_resume: 1, actions.save: 2, actions.discard: 2, migrate: 7, power_cut: 1,
    disk_add: 6, disk_delete: 4, actions.disk_resize: 3, disk_move: 30, actions.rename: 2,
    actions.snapshot_create: 6, actions.snapshot_delete: 10, actions.snapshot_revert: 10,
    backup_actions.back_up: 9, restore_point: 4, restore_in_place: 6,
}
