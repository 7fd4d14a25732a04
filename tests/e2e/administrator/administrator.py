"""The random administrator: takes one action after the other, lets the guests write, and compares with the model after each step."""

import collections
import random

from labkit import PATIENCE, wait_until

from .actions import ACTIONS, FIRST_ACTIONS, NVRAM_TEMPLATE, NothingToDo
from .look import FOLDER, Images, batch, compare, look, shared_path
from .model import CELL, NVRAM, Model


class Administrator:
    reader = Images
    folder = FOLDER         # of new VMs and disks
    formats = "qcow2", "qcow2", "raw"
    nvram_template, first_variables = NVRAM_TEMPLATE, (0, 0)

    def __init__(self, cluster, seed):
        self.cluster, self.lab = cluster, cluster.lab
        self.random = random.Random(seed)
        self.model = Model()
        self.number = 0
        self.outcomes = collections.Counter()
        self.refused = False
        self.answer = ""        # to the latest attempt, on one line
        self.backups = None
        self.announced = []     # see compare()
        self.shell(("mkdir", FOLDER), ("hvcluster", "set", "vm_folder", self.folder), ("truncate", "-s", 2 * CELL, NVRAM_TEMPLATE))
        for host in self.lab.hosts:
            self.lab.exec(host, "install", "-d", "-o", "tss", "-g", "tss", "/var/lib/swtpm-localca")
        self.sight = self.look()
        self.images = self.reader(cluster)

    def pick(self, things):
        things = list(things)
        if not things:
            raise NothingToDo
        return self.random.choice(things)

    def chance(self, share):
        return self.random.random() < share

    def fresh(self, stem):
        self.number += 1
        return f"{stem}{self.number}"

    def shell(self, *commands):
        return batch(self.cluster, commands)

    def new_guest(self, name):
        """The path of a definition without disks, and its text."""
        [path] = self.lab.mkguest(name, tiny=True)
        return path, shared_path(self.lab, path).read_text()

    def look(self):
        return look(self.cluster)

    def announce(self, keeper, *endings):
        """This step may make one file with each ending. The set `keeper` of the model takes them."""
        self.announced += [(keeper, ending) for ending in endings]

    def attempt(self, *words, must=True, never=False):
        """Was the command carried out? Unless it `must` be, the cluster may refuse it."""
        done = self.cluster.run(*words, check=False)
        print(f"  {self.cluster.host}# hvcluster {' '.join(words)}: {done.returncode} {done.stderr.strip()}", flush=True)
        self.refused, self.answer = done.returncode != 0, " ".join((done.stdout + done.stderr).split())
        assert not self.refused or "hvcluster: " in done.stderr and 0 < done.returncode < 128, f"crashed: {words}"
        assert self.refused or not never, f"not refused: {words}"
        must = must and (words[1] == "start" or not any(vm.restored and vm.name in words for vm in self.model.vms))
        assert not self.refused or not must or never, f"refused: {words}: {done.stderr}"
        return not self.refused

    def write_command(self, disk):
        """Changes a cell in the model. Returns the same as a command of qemu-io."""
        cell, byte = self.random.randrange(len(disk.cells)), self.random.randrange(1, 256)
        disk.cells[cell] = byte
        return f"write -P {byte} {cell * CELL} {CELL}"

    def guests_write(self):
        """QEMU writes for the guest. It keeps the NVRAM in its memory, so that is written while the VM is stopped."""
        for vm in self.model.vms:
            if vm.state == "stopped" and NVRAM in vm.disks:
                file = self.sight.file(vm, NVRAM)
                self.lab.exec(self.images.host_of(file), "qemu-io", "-f", "raw", "-c", self.write_command(vm.disks[NVRAM]), file)
            if vm.state == "running":
                self.guest_writes(vm, self.lab, self.sight.host(vm))

    def guest_writes(self, vm, lab, host):
        commands = [(target, command) for target, disk in vm.real_disks() for command in (self.write_command(disk), "flush")]
        self.guest_does(vm, lab, host, commands)

    def guest_does(self, vm, lab, host, commands):
        lines = [f"qemu-monitor-command {vm.name} --hmp 'qemu-io -d /machine/peripheral/virtio-disk{ord(target[-1]) - ord('a')}"
                 f"/virtio-backend \"{command}\"'" for target, command in commands]
        said = lab.exec(host, "virsh", ";".join(lines)).stdout
        assert not said.strip(), said

    def guest_sets_a_variable(self, vm):
        """Writes to a host-local NVRAM. Only right before QEMU ends, because a migration would write the file again from memory."""
        if vm.variables and vm.state == "running":
            vm.variables = (vm.variables[-1], self.random.randrange(1, 256))
            with self.sight.local_nvram(vm).open("r+b") as file:
                file.write(b"".join(bytes([byte]) * CELL for byte in vm.variables))

    def firmware_copies(self, uuid):
        return (copy.read_bytes() for copy in shared_path(self.lab, FOLDER).rglob(f"{uuid}.firmware"))

    def wait_copied(self, vm, uuid):
        """A host copies local firmware state in the background."""
        data = b"".join(bytes([byte]) * CELL for byte in vm.variables if byte is not None)
        wait_until(lambda: any(data in copy for copy in self.firmware_copies(uuid)), PATIENCE, f"the copy of {vm.name}'s firmware state")

    def step(self, action):
        self.refused, self.announced = False, []
        self.cluster.host = self.pick(self.lab.hosts)
        action(self)
        before, self.sight = self.sight, self.look()
        changed = [part for part, value in vars(before).items() if vars(self.sight)[part] != value]
        assert not self.refused or not changed, f"a refusal has changed the {changed}"
        compare(self.images, self.model, self.sight, self.sight.files - before.files, self.announced)
        self.outcomes[action.__name__, "refused" if self.refused else "done"] += 1
        self.guests_write()

    def work(self, steps, first=FIRST_ACTIONS, actions=ACTIONS):
        """Returns how often each action was done and refused."""
        for action in first:
            self.step(action)
        while self.outcomes.total() < len(first) + steps:
            [action] = self.random.choices(list(actions), weights=list(actions.values()))
            try:
                self.step(action)
            except NothingToDo:
                pass
        compare(self.images, self.model, self.sight)
        return self.outcomes
