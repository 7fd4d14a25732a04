"""Reads what the cluster and the storage have, and compares it with the model. Images are read by qemu-img, not by the cluster."""

import json
import re
import shlex
import xml.etree.ElementTree as ElementTree
import zlib
from dataclasses import dataclass
from pathlib import Path

from local_disks import OWN
from lun_lab import PLACE

from .model import CELL, NVRAM

FOLDER = "/srv/vms/site"
SCRATCH = "/srv/vms/.look"
MARKER = re.compile(r"\.hvcluster-(storage|trash|probe-host\d|[-0-9a-f]{36}(\.record)?)")


def batch(cluster, commands, host=None):
    """The output of each command; one visit to the host is much quicker than one for each."""
    script = "".join(f"{shlex.join(map(str, words))}; printf '\\0'\n" for words in commands)
    return cluster.lab.exec(host or cluster.host, "sh", "-e", stdin=script).stdout.split("\0")[:-1]


def files_of(xml):
    """{target: file}"""
    domain = ElementTree.fromstring(xml)
    found = {disk.find("target").get("dev"): disk.find("source").get("file") or f"rbd:{disk.find('source').get('name')}"
             for disk in domain.iterfind("devices/disk[@device='disk']")}
    nvram = domain.findtext("os/nvram")
    return {**found, NVRAM: nvram} if nvram and nvram.startswith((FOLDER, OWN, PLACE)) else found


def cells_of(data):
    """A cell with different bytes is None."""
    parts = (data[at:at + CELL] for at in range(0, len(data), CELL))
    return [part[0] if part.count(part[0]) == len(part) else None for part in parts]


@dataclass
class Sight:
    """Two sights are equal if nothing has changed but what guests write."""
    states: dict        # {VM: (state, host)}
    definitions: dict
    snapshots: dict     # {VM: {snapshot: its JSON}}
    processes: list     # of QEMU
    files: set

    def file(self, vm, target):
        return files_of(self.definitions[vm.name])[target]

    def host(self, vm):
        return self.states[vm.name][1]

    def snapshot_file(self, vm, snapshot, target):
        return next(disk["file"] for disk in self.snapshots[vm.name][snapshot]["disks"] if disk["target"] == target)

    def uuid(self, vm):
        return ElementTree.fromstring(self.definitions[vm.name]).findtext("uuid")

    def qemu(self, vm):
        return next(Path("/proc", pid) for _, name, pid in map(str.split, self.processes) if name == vm.name)

    def local_nvram(self, vm):
        """The file that the VM's QEMU has opened."""
        return self.qemu(vm) / "root" / re.search(r'"/(var/lib/libvirt/[^"]*\.fd)"', (self.qemu(vm) / "cmdline").read_text())[1]

    def tpm_key(self, vm):
        return tpm_key_in(self.qemu(vm) / f"root/var/lib/libvirt/swtpm/{self.uuid(vm)}/tpm2/tpm2-00.permall")


def tpm_key_in(file):
    """The start of the key in the endorsement certificate."""
    return re.search("3082010a0282010100(.{64})", file.read_bytes().hex())[1]


def shared_path(lab, file):
    """A file of the shared storage, as seen from outside the hosts."""
    return lab.shared / Path(file).relative_to("/srv/vms")


def files_in(lab, top=None, place=FOLDER):
    """All files but markers, and the folders that have no other."""
    def entries(folder):
        return [path for path in folder.iterdir() if not MARKER.fullmatch(path.name)]

    def leaves(path):
        return [leaf for entry in entries(path) for leaf in leaves(entry)] or [path] if path.is_dir() else [path]
    top = top or shared_path(lab, FOLDER)
    return {f"{place}/{path.relative_to(top)}" for path in leaves(top) if path != top}


def look(cluster):
    vms = cluster.vms()
    answers = iter(batch(cluster, [("hvcluster", "vm", *words) for name in vms
                                   for words in (("show", name, "--xml"), ("snapshot-list", name, "--json"))]))
    definitions, snapshots = {}, {}
    for name in vms:
        definitions[name] = next(answers)
        snapshots[name] = {one["name"]: one for one in json.loads(next(answers)).get("snapshots", [])}
    states = {name: (vm["state"], vm.get("node") if vm["state"] in ("running", "paused") else None) for name, vm in vms.items()}
    return Sight(states, definitions, snapshots, sorted(cluster.lab.run("guests").splitlines()), files_in(cluster.lab))


class Images:
    """Reads images. One is read again only if a byte of a file in its chain has changed, which halves a step's work."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.scratch = shared_path(cluster.lab, SCRATCH)
        self.scratch.mkdir()
        self.known = {}     # {file: (cells, chain, the chain's checksums)}

    def host_of(self, _file):
        return self.cluster.host

    def checksums(self, chain):
        paths = (shared_path(self.cluster.lab, file) for file in chain)
        return [path.exists() and zlib.crc32(path.read_bytes()) for path in paths]

    def read(self, files, host="host1"):
        """{file: (its cells, its chain of files)}"""
        changed = [file for file in files if file not in self.known or self.checksums(self.known[file][1]) != self.known[file][2]]
        commands = [*(("qemu-img", "info", "-U", "--backing-chain", "--output=json", file) for file in changed),
                    *(("qemu-img", "convert", "-U", file, f"{SCRATCH}/{i}") for i, file in enumerate(changed))]
        infos = batch(self.cluster, commands, host) if changed else []
        for i, file in enumerate(changed):
            chain = [layer["filename"] for layer in json.loads(infos[i])]
            self.known[file] = cells_of((self.scratch / str(i)).read_bytes()), chain, self.checksums(chain)
        return {file: self.known[file][:2] for file in files}


def compare_records(model, sight):
    assert {name: state for name, (state, _) in sight.states.items()} == {vm.name: vm.state for vm in model.vms}
    assert sorted(line.split()[:2] for line in sight.processes) == sorted([sight.host(vm), vm.name] for vm in model.vms if vm.active)
    for vm in model.vms:
        assert set(files_of(sight.definitions[vm.name])) == set(vm.disks), f"the disks of {vm.name}"
        assert set(sight.snapshots[vm.name]) == set(vm.snapshots), f"the snapshots of {vm.name}"


def compare_local_firmware(model, sight):
    for vm in model.vms:
        if vm.state == "running" and vm.variables:      # after a migration QEMU writes the file when the guest resumes
            assert cells_of(sight.local_nvram(vm).read_bytes()) == list(vm.variables), f"the NVRAM of {vm.name} has other data"
        if vm.active and vm.tpm is not None:
            vm.tpm = vm.tpm or sight.tpm_key(vm)
            assert sight.tpm_key(vm) == vm.tpm, f"{vm.name} has another TPM"


def expected_images(model, sight):
    """Yields (words for it, file, cells, the Disk if it must be one file)."""
    for vm in model.vms:
        for target, disk in vm.disks.items():
            file = sight.file(vm, target)
            disk.origin = disk.origin or file
            yield f"{target} of {vm.name}", file, disk.cells, model.is_one_file(vm, disk) and disk
        for name, snapshot in vm.snapshots.items():
            for target, (_, cells) in snapshot.disks.items():
                if target != NVRAM:     # shows at a revert
                    yield f"{target} in snapshot {name} of {vm.name}", sight.snapshot_file(vm, name, target), cells, None
    for loose in model.loose:
        if loose.file not in sight.files:       # merged
            loose.file = loose.disk.origin
        yield f"a former disk of {loose.former.name}", loose.file, loose.cells, model.is_one_file(loose.former, loose.disk) and loose.disk


def compare(reader, model, sight, new_files=(), announced=()):
    """`announced` has (a set of the model, an ending) for each of `new_files` that is no disk image."""
    compare_records(model, sight)
    compare_local_firmware(model, sight)
    expected = list(expected_images(model, sight))
    lost = {file for _, file, _, _ in expected} - sight.files
    assert not lost, f"files are gone: {lost}"
    images = reader.read(sorted({file for _, file, _, _ in expected}))
    for what, file, cells, single in expected:
        found, chain = images[file]
        assert found == list(cells), f"{what} has other data; its files: {chain}"
        assert not single or chain[0] == single.origin and (chain + [None])[1] == single.base_file, f"{what} is not one file: {chain}"
    layers = {layer for _, chain in images.values() for layer in chain}
    for keeper, ending in announced:
        keeper.update([file for file in new_files if file.endswith(ending)][:1])
    needed = layers | model.other_files()
    assert not sight.files - needed, f"files are left over: {sight.files - needed}"
    assert not needed - sight.files, f"files are gone: {needed - sight.files}"
