# SPDX-License-Identifier: GPL-2.0-or-later
"""The administrator of all_kinds.py with a trash: discards VMs, disks and states, and brings them back."""

import collections
import dataclasses
import json
import re

from labkit import PATIENCE, wait_until

from . import actions, all_kinds, backup_actions, template_actions
from .actions import NothingToDo, free_name, some_vm
from .all_kinds import PLACES, POOL, kind_of, take
from .look import FOLDER, files_of, shared_path
from .model import NVRAM, Disk, Model, Vm

PROJECTS = "red", "blue"
# Ceph hides a deleted snapshot under a UUID for as long as it has a clone.
IN_POOL_TRASH = re.compile(POOL + r"(hvcluster-trash-.*|.*@[-0-9a-f]{36})")


@dataclasses.dataclass
class Entry:
    kind: str
    uuid: str
    vm: Vm                  # as it was discarded, and with only the discarded disks
    damage: tuple = ()      # the bytes of its first disk's file: (whole, damaged)

    @property
    def has_base(self):
        return self.kind == "reverted" or any(disk.base for disk in self.vm.all_disks())


class WithTrash(all_kinds.AllKinds):
    def __init__(self, cluster, ceph):
        self.entries, self.projects = {}, {}        # by ID, and by a VM's UUID
        self.returned = collections.Counter()       # by the kinds of entry and of storage
        self.emptied = set()                        # `disk remove` leaves the disk's folder, also if it is empty
        self.favourite, self.may_purge = None, True
        super().__init__(cluster, ceph, 0)
        self.shell(("hvcluster", "settings", "set", "stop_timeout_s", 1), *(("hvcluster", "project", "add", name) for name in PROJECTS))
        backup_actions.add_target(self)

    def attempt(self, *words, must=True, never=False):
        done = super().attempt(*words, must=must, never=never)
        for names in re.findall(r"because the base has changed: ([0-9a-f, ]+)", self.answer):
            for name in re.findall(r"\w{10}", names):
                self.lose_with_base(name)
        return done

    def lose_with_base(self, name):
        print(f"  entry {name} is gone", flush=True)
        assert name not in self.entries or self.entries.pop(name).has_base, f"entry {name} had no base"

    def wait_said_gone(self, name):
        wait_until(lambda: re.search(f"entry {name} in [^\"]*its base", self.cluster.run("events", "-n", "500", "--json").stdout),
                   2 * PATIENCE, f"an event says that entry {name} is gone")
        self.lose_with_base(name)

    def all_files(self):
        return {file for file in super().all_files() if not IN_POOL_TRASH.fullmatch(file)} - {f"{POOL}trash"} - self.emptied

    def in_trash_folders(self, pattern):
        return [path for top in (shared_path(self.lab, FOLDER), *self.own.values()) for path in top.glob(f".hvcluster-trash/{pattern}")]

    def trash_files(self):
        return [*self.in_trash_folders("*/*"), *filter(IN_POOL_TRASH.fullmatch, super().all_files())]

    def look(self):
        """The small files of snapshots may come back under new names, so they are only counted."""
        sight = super().look()
        snapshots = [snapshot for vm in self.model.vms for snapshot in vm.snapshots.values()]
        found = take(sight.files, r".*\.(domain\.xml|memory\.save|domain\.xml\.firmware)")
        assert found["domain.xml.firmware"] <= found["domain.xml"] == len(snapshots)
        assert found["memory.save"] == sum(snapshot.memory for snapshot in snapshots)
        for vm in self.model.vms:
            if vm.variables and NVRAM in files_of(sight.definitions[vm.name]):
                vm.disks[NVRAM], vm.variables = Disk(list(vm.variables)), ()
        listed = {entry["id"]: entry["kind"] for entry in self.cluster.json("trash", "list")["entries"]}
        for name in set(self.entries) - set(listed):
            self.wait_said_gone(name)
        assert listed == {name: entry.kind for name, entry in self.entries.items()}
        return sight

    def can_take(self, action):
        try:
            self.step(action)
        except NothingToDo:
            return False
        return True

    def make_mistakes(self, seed):
        """A short run by weights would miss most kinds of mistake, so each action of a shuffled list is taken as soon as it can be."""
        self.random.seed(seed)
        self.returned.clear()
        self.favourite, self.may_purge = list(PLACES)[seed % len(PLACES)], True
        left = [*CERTAIN, *(IN_TURN[(3 * seed + i) % len(IN_TURN)] for i in range(3))]
        self.random.shuffle(left)
        for action in FIRST_ACTIONS:
            self.step(action)
        while taken := next(filter(self.can_take, left), None):
            left.remove(taken)


# ---- preparations

def add(admin):
    actions.add(admin)
    assign(admin, admin.model.vms[-1])


def assign(admin, vm=None):
    vm, project = vm or some_vm(admin), admin.pick(PROJECTS)
    admin.attempt("project", "assign", project, vm.name)
    admin.projects[admin.cluster.vms()[vm.name]["uuid"]] = project


def move_to_favourite(admin):
    if admin.favourite != "site":
        all_kinds.disk_move(admin, admin.favourite)


def is_plain(vm):
    return vm.state not in ("template", "saved")


def switch_off(admin, vm):
    if vm.active:
        admin.guest_sets_a_variable(vm)
        admin.attempt("vm", "stop", vm.name, "--force", "--wait")
        vm.state = "stopped"


def switch_on(admin, vm):
    admin.attempt("vm", "start", vm.name, "--wait")
    vm.state = "running"


def clone_thinly(admin):
    free_name(admin)
    if all(vm.state != "template" for vm in admin.model.vms):
        vm = some_vm(admin, having=lambda vm: is_plain(vm) and not vm.snapshots and not any(disk.base for disk in vm.all_disks()))
        switch_off(admin, vm)
        admin.attempt("vm", "template", vm.name, "--wait")
        vm.state = "template"
    all_kinds.clone_template(admin)
    back_up(admin, admin.model.vms[-1])


def snapshot_create(admin):
    actions.snapshot_create(admin, having=is_plain)


def back_up(admin, vm):
    admin.attempt("vm", "backup", vm.name, "--wait")
    uuid = admin.cluster.vms()[vm.name]["uuid"]
    admin.model.points[uuid, admin.backups.named_in(uuid, admin.answer)["id"]] = vm.copy(vm.name)


def add_disk_and_back_up(admin):
    all_kinds.disk_add(admin)
    back_up(admin, admin.model.vms[0])


def restore_removed(admin):
    """From a backup, which takes the name and the UUID of a VM in the trash."""
    vms = admin.model.vms
    point, then = admin.pick((point, then) for point, then in admin.model.points.items()
                             if point[0] not in map(admin.sight.uuid, vms) and all(vm.name != then.name for vm in vms))
    admin.attempt("vm", "restore", *point, "--start", "--wait")
    vms.append(dataclasses.replace(then.copy(then.name), state="running"))


# ---- mistakes

def discard(admin, kind, vm, former, *words, damage=()):
    """Types a command that discards the state `former` of the VM. Returns the entry's ID, unless it purges."""
    purge = admin.may_purge and admin.chance(0.1)
    admin.may_purge &= not purge
    admin.attempt(*words, *["--purge"] * purge, "--yes")
    names = re.findall(r"in the trash for 3 days: 'hvcluster trash restore (\w+)[ ']", admin.answer)
    assert len(names) == (not purge) and (names or "deleted" in admin.answer), admin.answer
    for name in names:
        print(f"  entry {name}", flush=True)
        admin.entries[name] = Entry(kind, admin.sight.uuid(vm), former, damage)
    return next(iter(names), None)


def maybe_damage(admin, vm):
    """Returns an Entry's `damage`."""
    file = admin.sight.file(vm, "vda")
    if vm.snapshots or not is_plain(vm) or not file.endswith(".qcow2") or admin.chance(0.5):
        admin.guest_sets_a_variable(vm)
        return ()
    switch_off(admin, vm)
    path = admin.images.path_on(admin.images.host_of(file), file)
    whole = path.read_bytes()
    actions.damage(admin, path)
    return whole, path.read_bytes()


def pruning(admin, forget, *part):
    """The command that applies an export from whose VMs `forget` has taken something."""
    config, file = admin.cluster.json("export")["config"], f"/srv/vms/{admin.fresh('wanted')}.json"
    forget(config["vms"])
    shared_path(admin.lab, file).write_text(json.dumps(config))
    return "apply", file, "vms", *part, "--prune", "--delete-disks"


def remove(admin):
    vm = some_vm(admin, having=lambda vm: not admin.model.has_clones(vm))
    damage = maybe_damage(admin, vm)
    words = "vm", "remove", vm.name, "--stop", "--delete-disks", "--wait"
    if admin.chance(0.3):
        words = pruning(admin, lambda vms: vms.pop(vm.name))
    discard(admin, "vm", vm, vm, *words, damage=damage)
    admin.model.vms.remove(vm)


def disk_remove(admin):
    vm, target = admin.pick((vm, target) for vm in admin.model.vms if is_plain(vm) and not vm.snapshots
                            for target, _ in vm.real_disks() if target != "vda")
    switch_off(admin, vm)
    admin.emptied.add(admin.sight.file(vm, target).rpartition("/")[0])
    words = "disk", "remove", vm.name, target, "--delete"
    if admin.chance(0.3):
        words = pruning(admin, lambda vms: vms[vm.name]["disks"].pop(target), vm.name)
    discard(admin, "disk", vm, Vm(vm.name, {target: vm.disks.pop(target)}, vm.tiny), *words)
    switch_on(admin, vm)


def revert(admin):
    vm = some_vm(admin, having=lambda vm: vm.snapshots and is_plain(vm))
    name, snapshot = admin.pick(vm.snapshots.items())
    memory = snapshot.memory and snapshot.vm_name == vm.name
    if admin.chance(0.3):
        switch_off(admin, vm)
    admin.guest_sets_a_variable(vm)
    entry = discard(admin, "reverted", vm, vm.copy(vm.name), "vm", "snapshot-revert", vm.name, name,
                    *["--without-memory"] * (snapshot.memory and not memory), "--wait")
    actions.revert_in_model(admin, vm, snapshot)
    if not memory and not vm.active:
        switch_on(admin, vm)
    vm.state = "running"
    if entry and admin.chance(0.7):     # later its base has mostly changed
        bring_back(admin, entry)


def restore_in_place(admin):
    vm, point, then = admin.pick((vm, point, then) for vm in admin.model.vms for (uuid, point), then in admin.model.points.items()
                                 if uuid == admin.sight.uuid(vm) and is_plain(vm) and set(vm.disks) <= {NVRAM, *then.disks})
    damage = maybe_damage(admin, vm)
    discard(admin, "replaced", vm, dataclasses.replace(vm), "vm", "restore", vm.name, point, "--replace", "--stop", "--start",
            *["--delete-snapshots"] * bool(vm.snapshots), "--wait", damage=damage)
    vm.disks, vm.snapshots, vm.variables, vm.tpm, vm.state = then.copy(vm.name).disks, {}, (), then.tpm, "running"


def empty(admin):
    name = admin.pick(admin.entries)
    admin.attempt("trash", "empty", name, "--yes")
    del admin.entries[name]
    for other in re.findall(r"entry (\w+) of \S+ deleted with its base", admin.answer):
        admin.lose_with_base(other)


def damage_entry(admin):
    """Without its record an entry is refused, and stays. Afterwards the files are as before."""
    name = admin.pick(entry for entry in admin.entries if admin.in_trash_folders(f"{entry}/record"))
    if any(name in str(file) for file in admin.trash_files() if str(file).startswith(POOL)):
        raise NothingToDo
    records = {path: path.read_bytes() for path in admin.in_trash_folders(f"{name}/record")}
    for path, whole in records.items():
        path.write_bytes(whole[:len(whole) // 2])
    admin.attempt("trash", "restore", name, never=True)
    for path, whole in records.items():
        path.write_bytes(whole)


# ---- taking them back

def compare_disks(admin, entry, files):
    """`files` has the file that each disk has come back as. A damaged one must be as it was, and is then repaired."""
    if entry.damage:
        path = admin.images.path_on(admin.images.host_of(files["vda"]), files["vda"])
        assert path.read_bytes() == entry.damage[1], f"{path} has changed"
        path.write_bytes(entry.damage[0])
    for disk in entry.vm.all_disks():
        disk.origin = None
    images = admin.images.read([files[target] for target, _ in entry.vm.real_disks()])
    for target, disk in entry.vm.real_disks():
        cells, chain = images[files[target]]
        assert cells == disk.cells, f"{target} has come back with other data: {chain}"
        disk.origin = chain[chain.index(disk.base_file) - 1 if disk.base else -1]
        admin.returned[entry.kind, kind_of(files[target])] += 1


def disk_is_back(admin, entry, home, files):
    [(target, disk)] = entry.vm.real_disks()
    [now] = set(files) - set(home.disks) - {NVRAM}
    assert now == target or target in home.disks
    compare_disks(admin, entry, {target: files[now]})
    home.disks[now] = disk


def vm_is_back(admin, entry, shown, files, uuid_was_free):
    vm, same = entry.vm, entry.kind == "vm" and uuid_was_free
    vm.name, vm.state = shown["name"], "template" if vm.state == "template" else "stopped"
    assert (shown["uuid"] == entry.uuid, shown["state"], shown["project"]) == (same, vm.state, admin.projects.get(entry.uuid, ""))
    admin.projects[shown["uuid"]] = shown["project"]
    compare_disks(admin, entry, files)
    if entry.kind == "disk":        # the other actions need a first disk
        admin.attempt("vm", "remove", vm.name, "--delete-disks", "--purge", "--yes", "--wait")
        return
    for snapshot in vm.snapshots.values():
        snapshot.memory &= same
    if vm.state == "stopped":       # firmware state is compared while it runs
        switch_on(admin, vm)
    admin.model.vms.append(vm)


def bring_back(admin, name=None):
    """An entry that needs another is refused, and names it."""
    name = name or admin.pick(admin.entries)
    entry, before = admin.entries[name], admin.cluster.vms()
    home = next((vm for vm in admin.model.vms if before[vm.name]["uuid"] == entry.uuid), None)
    unfit = entry.kind == "disk" and home and (home.snapshots or not actions.with_room(home))       # see all_kinds.disk_add()
    wanted = admin.fresh("back") if unfit or admin.chance(0.2) else None
    if not admin.attempt("trash", "restore", name, *["--as", wanted] * bool(wanted), must=not entry.has_base):
        if first := re.search(r"restore entry (\w+) first", admin.answer):
            bring_back(admin, first[1])
        else:
            admin.wait_said_gone(name)
        return
    del admin.entries[name]
    [shown] = [vm for other, vm in admin.cluster.vms().items() if other not in before] or [before[home.name]]
    files = files_of(admin.cluster.run("vm", "show", shown["name"], "--xml").stdout)
    if shown["name"] in before:
        disk_is_back(admin, entry, home, files)
        return
    assert re.fullmatch(wanted or entry.vm.name + r"-restored(-\d+)?" * (entry.vm.name in before), shown["name"])
    vm_is_back(admin, entry, shown, files, uuid_was_free=not home)


def bring_all_back(admin):
    while admin.entries:
        bring_back(admin)
    admin.refused = False


def purge_all(admin):
    for vm in sorted(admin.model.vms, key=admin.model.has_clones):
        admin.attempt("vm", "remove", vm.name, "--stop", "--delete-disks", "--purge", "--yes", "--wait")
    admin.model = Model()


FIRST_ACTIONS = add, move_to_favourite, add_disk_and_back_up
CERTAIN = remove, remove, disk_remove, snapshot_create, revert, restore_in_place, clone_thinly, bring_back, restore_removed
IN_TURN = (empty, damage_entry, assign, all_kinds.migrate, actions.save, actions.snapshot_delete, all_kinds.disk_move,
           template_actions.untemplate, snapshot_create, revert)
