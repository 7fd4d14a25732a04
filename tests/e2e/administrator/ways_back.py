# SPDX-License-Identifier: GPL-2.0-or-later
"""The administrator of the ways back: jobs, rules, groups and projects, on one kind of storage beside a shared folder.

The oracle is what was there before: `export`, the identities, and each disk as qemu-img or rbd reads it. undo.py and disaster.py have
the two laws.
"""

import collections
import random
import re
from dataclasses import dataclass
from xml.etree import ElementTree

import local_disks
import lun_lab
from api import Api

from .actions import NAMES, NothingToDo
from .look import FOLDER, batch, cells_of, files_of, shared_path
from .model import CELL

PLACES = {"site": FOLDER, "other": "/srv/vms/other", "own": local_disks.OWN, "san": lun_lab.PLACE, "ceph": "rbd:vms/"}
TARGET, PASSWORD = "/srv/vms/nas", ("--password-file", "/srv/vms/password")
SETUP = (f"backups target add nas {TARGET} {' '.join(PASSWORD)}", "backups job add all --all --schedule 2099-01-01",
         "backups job add tagged --tag gold --schedule 2099-01-01", "network add lan --bridge br0",
         "firewall add web --allow tcp/443",
         "firewall add gold --tag gold --allow tcp/22", "project add blue", "settings set stop_timeout_s 1")


@dataclass
class Seen:
    """A VM as found from outside."""
    name: str
    state: str
    project: str
    host: str           # that runs it, or has its disks
    macs: list
    files: dict         # {target: file}
    snapshots: list


class WaysBack:
    def __init__(self, cluster, kind, seed, ceph=None):
        self.cluster, self.lab, self.kind, self.ceph = cluster, cluster.lab, kind, ceph
        self.random, self.number = random.Random(seed), 0
        self.outcomes = collections.Counter()
        self.vms = {}       # {UUID: Seen}
        self.cells = {}     # {UUID: {target: what its guest has written}}
        self.answer, self.owner = "", None
        (self.lab.shared / "password").write_text("a password for tests\n")
        batch(cluster, [("mkdir", FOLDER, PLACES["other"])])
        for host in self.lab.hosts:
            self.lab.exec(host, "mkdir", PLACES["own"])
        self.add_bridges()
        self.add_storages()
        for line in *SETUP, f"project add red --storage site --storage {kind} --network lan":
            cluster.run(*line.split())
        self.find_owner()

    def add_bridges(self):
        for host in self.lab.hosts:
            self.lab.exec(host, "ip", "link", "add", "br0", "up", "type", "bridge")

    def add_storages(self, *lun_options):
        self.cluster.run("storage", "add", "site", FOLDER)
        if self.kind == "ceph":
            self.ceph.add_storage()
        elif self.kind == "san":
            lun_lab.add_storage(self.cluster, *lun_options)
        else:
            self.cluster.run("storage", "add", self.kind, PLACES[self.kind], *["--local"] * (self.kind == "own"))

    def find_owner(self):
        api = Api(self.cluster)
        self.owner = api.client(api.token(self.fresh("ann"), "owner", "--project", "red"))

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

    def some_vm(self, having=lambda vm: True):
        return self.pick(sorted(filter(having, self.vms.values()), key=lambda vm: vm.name))

    def free_name(self):
        return self.pick(name for name in NAMES if all(vm.name != name for vm in self.vms.values()))

    def uuid_of(self, vm):
        return next(uuid for uuid, other in self.vms.items() if other.name == vm.name)

    def attempt(self, line, must=True, as_owner=False):
        if as_owner:
            done = self.owner.post("/v1/run", {"words": line.split()}).json()
            status, self.answer = done["exit_status"], done["output"] + done["errors"]
        else:
            done = self.cluster.run(*line.split(), check=False)
            status, self.answer = done.returncode, done.stdout + done.stderr
        print(f"  {'owner$' if as_owner else self.cluster.host + '#'} hvcluster {line}: {status} {' '.join(self.answer.split())}",
              flush=True)
        assert status < 128 and not (status and must), f"{line}: {self.answer}"
        return not status

    # ---- looking

    def look(self):
        self.cluster.wait_settled()
        listed = self.cluster.vms()
        answers = iter(batch(self.cluster, [("hvcluster", "vm", *words) for name in listed
                                            for words in (("show", name, "--xml"), ("snapshot-list", name, "--json"))]))
        self.vms = {}
        for name, vm in listed.items():
            xml, snapshots = next(answers), re.findall(r'"name": "(s\d+)"', next(answers))
            macs = [mac.get("address") for mac in ElementTree.fromstring(xml).iterfind("devices/interface/mac")]
            self.vms[vm["uuid"]] = Seen(name, vm["state"], vm["project"], vm.get("node") or vm["disk_host"], macs, files_of(xml),
                                        sorted(set(snapshots)))

    def read(self, vm):
        """{target: its cells}"""
        def data(file):
            if file.startswith("rbd:"):
                return self.ceph.contents(file.removeprefix("rbd:"))
            self.lab.exec(self.host_with(vm, file), "qemu-img", "convert", "-U", file, "/srv/vms/.look")
            return shared_path(self.lab, "/srv/vms/.look").read_bytes()
        return {target: cells_of(data(file)) for target, file in vm.files.items()}

    def host_with(self, vm, file):
        if file.startswith(PLACES["own"]):
            hosts = [host for host in self.lab.hosts if local_disks.on_host(self.lab, host, file).exists()]
            [host] = [vm.host] if vm.host in hosts else hosts       # a migration that was cut off leaves a second file
            return host
        return vm.host or self.cluster.host

    def take_as_written(self, uuid):
        """After a command that is meant to change a VM's data."""
        self.cells[uuid] = self.read(self.vms[uuid])

    def picture(self):
        """All that an undo must bring back."""
        self.look()
        return {"export": self.cluster.json("export")["config"],
                "vms": {uuid: (vm.name, vm.project, vm.macs, vm.snapshots, self.read(vm)) for uuid, vm in self.vms.items()}}

    # ---- the guests

    def guest_writes(self, uuid):
        """QEMU writes a cell of each disk, but not the boot sector's. Returns {target: (cell, byte)}, and whether QEMU confirmed."""
        vm = self.vms[uuid]
        writes = {target: (self.random.randrange(1, len(cells)), self.random.randrange(1, 256))
                  for target, cells in self.cells[uuid].items()}
        lines = [f"qemu-monitor-command {uuid} --hmp 'qemu-io -d /machine/peripheral/virtio-disk{ord(target[-1]) - ord('a')}"
                 f"/virtio-backend \"{command}\"'"
                 for target, (cell, byte) in writes.items() for command in (f"write -P {byte} {cell * CELL} {CELL}", "flush")]
        done = self.lab.exec(vm.host, "virsh", ";".join(lines), check=False)
        return writes, not (done.returncode or done.stdout.strip() or done.stderr.strip())

    def guests_write(self):
        for uuid in (uuid for uuid, vm in self.vms.items() if vm.state == "running"):
            writes, confirmed = self.guest_writes(uuid)
            assert confirmed, f"{self.vms[uuid].name} cannot write"
            for target, (cell, byte) in writes.items():
                self.cells[uuid][target][cell] = byte

    # ---- steps

    def step(self, action):
        self.cluster.host = self.pick(self.lab.hosts)
        action(self)
        self.look()
        self.cells = {uuid: cells for uuid, cells in self.cells.items() if uuid in self.vms}
        for uuid, vm in self.vms.items():
            if set(vm.files) != set(self.cells.get(uuid, ())):
                self.take_as_written(uuid)
        self.outcomes[action.__name__] += 1
        self.guests_write()

    def work(self, steps, actions):
        goal = self.outcomes.total() + steps
        while self.outcomes.total() < goal:
            [action] = self.random.choices(list(actions), weights=list(actions.values()))
            try:
                self.step(action)
            except NothingToDo:
                pass
