"""Reads what the cluster and the storage have, and compares it with the model. Images are read by qemu-img, not by the cluster."""

import json
import shlex
import xml.etree.ElementTree as ElementTree
from dataclasses import dataclass
from pathlib import Path

from .model import CELL, NVRAM

FOLDER = "/srv/vms/site"
SCRATCH = "/root/look"


def batch(cluster, commands):
    """The output of each command; one visit to the host is much quicker than one for each."""
    script = "".join(f"{shlex.join(map(str, words))}; printf '\\0'\n" for words in commands)
    return cluster.lab.exec(cluster.host, "sh", "-e", stdin=script).stdout.split("\0")[:-1]


def files_of(xml):
    """{target: file}"""
    domain = ElementTree.fromstring(xml)
    found = {disk.find("target").get("dev"): disk.find("source").get("file") for disk in domain.iterfind("devices/disk[@device='disk']")}
    nvram = domain.findtext("os/nvram")
    return {**found, NVRAM: nvram} if nvram else found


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


def look(cluster):
    vms = cluster.vms()
    answers = iter(batch(cluster, [("hvcluster", "vm", *words) for name in vms
                                   for words in (("show", name, "--xml"), ("snapshot-list", name, "--json"))]))
    definitions, snapshots = {}, {}
    for name in vms:
        definitions[name] = next(answers)
        snapshots[name] = {one["name"]: one for one in json.loads(next(answers)).get("snapshots", [])}
    folder = cluster.lab.shared / Path(FOLDER).name
    files = {f"{FOLDER}/{path.relative_to(folder)}" for path in folder.rglob("[!.]*") if path.is_file() or not any(path.glob("[!.]*"))}
    states = {name: (vm["state"], vm.get("node") if vm["state"] in ("running", "paused") else None) for name, vm in vms.items()}
    return Sight(states, definitions, snapshots, sorted(cluster.lab.run("guests").splitlines()), files)


def read_images(cluster, files):
    """{file: (its cells, its chain of files)}"""
    infos = batch(cluster, [*(("qemu-img", "info", "-U", "--backing-chain", "--output=json", file) for file in files),
                            ("mkdir", "-p", SCRATCH),
                            *(("qemu-img", "convert", "-U", file, f"{SCRATCH}/{i}") for i, file in enumerate(files))])
    scratch = Path(cluster.lab.run("path", cluster.host).strip() + SCRATCH)
    return {file: (cells_of((scratch / str(i)).read_bytes()), [layer["filename"] for layer in json.loads(infos[i])])
            for i, file in enumerate(files)}


def compare_records(model, sight):
    assert {name: state for name, (state, _) in sight.states.items()} == {vm.name: vm.state for vm in model.vms}
    assert sorted(line.split()[:2] for line in sight.processes) == sorted([sight.host(vm), vm.name] for vm in model.vms if vm.active)
    for vm in model.vms:
        assert set(files_of(sight.definitions[vm.name])) == set(vm.disks), f"the disks of {vm.name}"
        assert set(sight.snapshots[vm.name]) == set(vm.snapshots), f"the snapshots of {vm.name}"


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


def compare(cluster, model, sight, new_files=(), keeper=None):
    """`keeper` is the set of the model that takes those of `new_files` that are in no disk's chain."""
    compare_records(model, sight)
    expected = list(expected_images(model, sight))
    lost = {file for _, file, _, _ in expected} - sight.files
    assert not lost, f"files are gone: {lost}"
    images = read_images(cluster, sorted({file for _, file, _, _ in expected}))
    for what, file, cells, single in expected:
        found, chain = images[file]
        assert found == list(cells), f"{what} has other data; its files: {chain}"
        assert not single or chain[0] == single.origin and (chain + [None])[1] == single.base_file, f"{what} is not one file: {chain}"
    layers = {layer for _, chain in images.values() for layer in chain}
    if keeper is not None:
        keeper.update(file for file in new_files if file not in layers and not file.endswith(".qcow2"))
    needed = layers | model.other_files()
    assert not sight.files - needed, f"files are left over: {sight.files - needed}"
    assert not needed - sight.files, f"files are gone: {needed - sight.files}"
