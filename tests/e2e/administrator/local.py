"""The administrator of hosts that each have the folder for themselves."""

import zlib
from pathlib import Path

from . import actions, tuning_actions
from .administrator import Administrator
from .look import FOLDER, Images, files_in


def own_folder(lab, host):
    return lab.shared / f"own-{host}"


class LocalImages(Images):
    def host_of(self, file):
        return next((host for host in self.cluster.lab.hosts if self.path_on(host, file).exists()), None)

    def path_on(self, host, file):
        return own_folder(self.cluster.lab, host) / Path(file).relative_to(FOLDER)

    def checksums(self, chain):
        return [self.host_of(file) and zlib.crc32(self.path_on(self.host_of(file), file).read_bytes()) for file in chain]

    def read(self, files):
        found = {}
        for host in self.cluster.lab.hosts:
            found |= super().read([file for file in files if self.host_of(file) == host], host)
        return found


class LocalAdministrator(Administrator):
    reader = LocalImages

    def __init__(self, cluster, seed):
        for host in cluster.lab.hosts:
            own_folder(cluster.lab, host).mkdir()
        super().__init__(cluster, seed)
        for host in self.lab.hosts:
            self.lab.exec(host, "mount", "-n", "--bind", f"/srv/vms/own-{host}", FOLDER)
        cluster.run("storage", "add", "site", FOLDER, "--local")

    def files_on(self, host):
        return files_in(self.lab, own_folder(self.lab, host))

    def look(self):
        self.cluster.wait_settled()
        sight = super().look()
        for host in self.lab.hosts:
            own = self.files_on(host)
            assert not own & sight.files, f"two hosts have {own & sight.files}"
            sight.files |= own
        return sight


def add(admin):
    kind, name = admin.pick(admin.formats), actions.free_name(admin)
    disk = actions.Disk([0] * actions.MIB, f"{FOLDER}/{admin.fresh('disk')}.{kind}")
    admin.shell(("qemu-img", "create", "-q", "-f", kind, disk.origin, "1M"))
    actions.add_with(admin, name, disk)


def migrate(admin):
    vm = admin.pick(admin.model.vms)
    known = admin.cluster.vms()[vm.name]["disk_host"]
    admin.attempt("vm", "migrate", vm.name, "--wait", must=vm.active or bool(known), never=vm.state == "saved")


FIRST_ACTIONS = add, migrate, tuning_actions.set_migration, migrate, actions.create
ACTIONS = {
    add: 2, migrate: 16, actions.create: 2, actions.clone: 4, actions.start: 9, actions.stop: 5, actions.pause_or_resume: 3,
    actions.save: 2, actions.discard: 2, actions.disk_add: 5, actions.disk_resize: 4, actions.disk_remove: 5, actions.edit: 1,
    actions.rename: 2, actions.snapshot_create: 3, actions.snapshot_delete: 9, actions.snapshot_revert: 4, actions.remove: 4,
    tuning_actions.set_migration: 8,
}
