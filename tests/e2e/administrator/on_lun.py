# SPDX-License-Identifier: GPL-2.0-or-later
"""The administrator of a shared LUN. Disks also move to a shared folder and back."""

from lun_lab import DEVICES, PLACE, add_storage, mounted_on, open_in_guests

from . import actions, backup_actions, move_actions, template_actions
from .look import FOLDER, Images, files_in


class LunImages(Images):
    def checksums(self, _chain):
        """Never equal: a volume is much larger than its data, so reading the image again is quicker."""
        return object()

    def read(self, files):
        return super().read(files, self.cluster.host)


class OnLun(template_actions.WithTemplates):
    reader, folder = LunImages, PLACE

    def __init__(self, cluster, seed):
        add_storage(cluster)
        super().__init__(cluster, seed)
        cluster.run("storage", "add", "site", FOLDER)

    def top(self):
        return mounted_on(self.lab, self.cluster.host)

    def look(self):
        sight = super().look()
        sight.files |= files_in(self.lab, self.top(), PLACE)
        assert not open_in_guests(self.lab, PLACE), "a guest depends on lun-server"
        assert DEVICES not in str(sight)
        return sight

    def firmware_copies(self, uuid):
        yield from super().firmware_copies(uuid)
        yield from (copy.read_bytes() for copy in self.top().rglob(f"{uuid}.firmware"))


def disk_move(admin):
    move_actions.disk_move(admin, (PLACE, FOLDER))


FIRST_ACTIONS = backup_actions.add_target, actions.add, actions.add
ACTIONS = template_actions.ACTIONS | {actions.start: 14, actions.migrate: 9, actions.snapshot_create: 12, disk_move: 10}
