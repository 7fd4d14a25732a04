# SPDX-License-Identifier: GPL-2.0-or-later
"""The administrator of a shared LUN. Disks also move to a shared folder and back."""

from labkit import PATIENCE, wait_until
from lun_lab import DEVICES, PLACE, add_storage, group, leave_free, mounted_on, open_in_guests, reserve, spare_of_layers, volumes

from . import actions, backup_actions, move_actions, template_actions
from .administrator import Administrator
from .look import FOLDER, Images, compare, files_in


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


class OnFullLun(OnLun):
    """Half of the commands find the storage full, or nearly so. One that is refused then is typed again with room."""

    URGENT = "snapshot-delete", "drain"
    squeezed = 0

    def attempt(self, *words, must=True, never=False):
        if never or self.chance(0.5):
            return super().attempt(*words, must=must, never=never)
        # A command whose second step fails cannot be typed again.
        has_two_steps = words[:2] == ("vm", "add") or bool({"--start", "--instant"} & set(words))
        leave_free(self.lab, reserve(self.lab) + ((64 if has_two_steps else self.pick([0, 0, 4, 12])) << 20))
        least, former = min(group(self.lab)[1], reserve(self.lab)), volumes(self.lab)
        done = Administrator.attempt(self, *words, must=False)
        self.cluster.wait_settled()
        if words[1] == "start":     # an NVRAM or a tiny raw disk gets one extent at its first use
            least -= sum(size for name, size in volumes(self.lab).items() if name not in former and size == 4 << 20)
        wait_until(lambda: words[1] in self.URGENT or group(self.lab)[1] >= least, 10, f"the reserve is whole after {words}")
        self.lab.exec("host1", "rm", f"{PLACE}/ballast")
        wait_until(lambda: group(self.lab)[1] > 4 * reserve(self.lab), PATIENCE, "the ballast's room is free")
        self.squeezed += 1
        return done or super().attempt(*words, must=must)

    def stop_all(self):
        while any(vm.active for vm in self.model.vms):
            self.step(actions.stop)
        wait_until(lambda: max(spare_of_layers(self.lab), default=0) < 32 << 20, 2 * PATIENCE, "each layer has shrunk", step=3)
        compare(self.images, self.model, self.look())


def disk_move(admin):
    move_actions.disk_move(admin, (PLACE, FOLDER))


FIRST_ACTIONS = backup_actions.add_target, actions.add, actions.add
ACTIONS = template_actions.ACTIONS | {actions.start: 14, actions.migrate: 9, actions.snapshot_create: 12, disk_move: 10}
