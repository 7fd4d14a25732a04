"""The administrator of east, whose VMs are replicated to west. Between two actions no VM runs at west."""

import json
import re
from pathlib import Path

from backups import bitmaps
from labkit import PATIENCE, wait_until

from .administrator import Administrator
from .look import FOLDER, Images, cells_of, files_of, look, shared_path, tpm_key_in
from .model import NVRAM


class TwoSites(Administrator):
    """A copy may have only firmware that a package has installed, so the guests have SeaBIOS."""
    formats = *["qcow2"] * 5, "raw"
    nvram_template = "/usr/share/OVMF/OVMF_VARS.fd"

    def __init__(self, sites, seed):
        self.first_variables = tuple(cells_of(Path(self.nvram_template).read_bytes()))
        super().__init__(sites.east, seed)
        self.west, self.west_images = sites.west, Images(sites.west)
        self.comparisons = 0
        self.used_at_west = set()       # like any detached disk, these files stay
        self.west.lab.exec("host1", "mkdir", FOLDER)
        self.west.lab.exec("host1", "install", "-d", "-o", "tss", "-g", "tss", "/var/lib/swtpm-localca")
        for site in sites.east, sites.west:
            site.run("storage", "add", "site", FOLDER)
        sites.pair("site")

    def new_guest(self, name):
        [path] = self.lab.mkguest(name, tiny=True, mem=16, options=["--accel", "qemu"])
        text = re.sub(r"<serial.*</serial>|<feature .*?/>", "", shared_path(self.lab, path).read_text(), flags=re.S)
        return path, text.replace("/srv/vms/guest/tiny.rom", "/usr/share/seabios/bios.bin")

    def look(self):
        """A replicated VM that has been a copy keeps the keeper's state."""
        sight = look(self.cluster)
        states = tuple(f"/{sight.uuid(vm)}.replica" for vm in self.model.vms if vm.replica)
        sight.files = {file for file in sight.files if not file.endswith(states)}
        return sight

    def at_west(self, *words):
        print(f"  west# hvcluster {' '.join(words)}", flush=True)
        return self.west.run(*words)

    def has_bitmaps(self, vm):
        return all(self.sight.file(vm, target).endswith(".qcow2") for target, _ in vm.real_disks())

    def is_sent(self, vm):
        """QEMU cannot read the disks of a VM that has been paused since a migration."""
        return vm.replica == "on" and self.has_bitmaps(vm) and vm.state != "paused" and not vm.restored

    def compare_at_west(self, name, vm):
        """Is west's VM of that name a copy of `vm`? Returns its files."""
        disks = vm.copy(name).disks

        def defined():
            files = files_of(self.west.run("vm", "show", name, "--xml").stdout)
            return set(files) == set(disks) and files
        files = wait_until(defined, PATIENCE, f"the disks {list(disks)} in the definition of {name} at west")
        images = self.west_images.read(sorted(files.values()))
        for target, file in files.items():
            assert images[file] == (disks[target].cells, [file]), f"{target} of {name} at west has other data"
        if vm.tpm:
            state, = shared_path(self.west.lab, files["vda"]).parent.glob("*.firmware")
            assert tpm_key_in(state) == vm.tpm, f"{name} at west has another TPM"
        self.comparisons += 1
        return set(files.values())

    def replica_bitmaps(self, vm):
        """Of the files that the guest writes to."""
        if vm.active:
            names = bitmaps(self.lab, vm.name)
        else:
            infos = self.shell(*(("qemu-img", "info", "-U", "--output=json", self.sight.file(vm, target)) for target, _ in vm.real_disks()))
            names = [bitmap["name"] for info in infos
                     for bitmap in json.loads(info).get("format-specific", {}).get("data", {}).get("bitmaps", [])]
        return {name for name in names if name.startswith("hvcluster-replica-")}

    def files_at_west(self, uuid):
        folders = [marker.parent for marker in shared_path(self.west.lab, FOLDER).glob(f"*/.hvcluster-{uuid}")]
        return {f"{FOLDER}/{folder.name}/{file.name}" for folder in folders for file in folder.glob("[!.]*")}

    def check_tidy(self, vm, files):
        """Of a VM whose copy has caught up, and has these files. Rounds without data go on meanwhile."""
        uuid = self.sight.uuid(vm)
        own = (f"/{uuid}.replica", *[f"/{uuid}.firmware"] * (vm.tpm is not None))

        def left():
            return {file for file in self.files_at_west(uuid) - files - self.used_at_west if not file.endswith(own)}
        wait_until(lambda: not left(), PATIENCE, f"no file is left over at west: {left()}")
        if vm.active:
            wait_until(lambda: len(self.replica_bitmaps(vm)) == 1, PATIENCE, f"one bitmap of {vm.name}'s replica")

    def vms_at_west(self):
        return {vm["uuid"]: name for name, vm in self.west.vms().items()}

    def guest_works_at_west(self, vm):
        """The VM is west's. Its guest writes, gets more room, and sets a variable."""
        self.used_at_west |= self.compare_at_west(vm.name, vm)
        if vm.state == "running":
            self.guest_writes(vm, self.west.lab, "host1")
        if vm.state == "running" and vm.tpm:
            assert look(self.west).tpm_key(vm) == vm.tpm, f"{vm.name} runs with another TPM at west"
        if vm.state == "running" and self.chance(0.5):
            self.at_west("vm", "stop", vm.name, "--force", "--wait")
            vm.state = "stopped"
        nvram = files_of(self.west.run("vm", "show", vm.name, "--xml").stdout).get(NVRAM)
        if nvram and vm.state == "stopped":
            variables = vm.copy(vm.name).disks[NVRAM]
            self.west.lab.exec("host1", "qemu-io", "-f", "raw", "-c", self.write_command(variables), nvram)
            if vm.variables:
                vm.variables = tuple(variables.cells)
            else:
                vm.disks[NVRAM].cells = variables.cells
