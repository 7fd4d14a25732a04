"""The administrator moves VMs in from VMware and Proxmox VE. From then on they are VMs like the others."""

import uuid
from pathlib import Path

from foreign_vms import small_ovf

from . import actions, backup_actions
from .actions import free_name, new_vm
from .administrator import Administrator
from .look import shared_path
from .model import MIB, Disk, Vm


def new_folder(admin: Administrator) -> str:
    folder = f"/srv/vms/{admin.fresh('foreign')}"
    shared_path(admin.lab, folder).mkdir()
    return folder


def written_disk(admin: Administrator, file: str, *format_options: str) -> Disk:
    disk, source = Disk([0] * MIB), f"{file}.source"
    admin.shell(("truncate", "-s", "1M", source), *(("qemu-io", "-f", "raw", "-c", admin.write_command(disk), source) for _ in range(4)),
                ("qemu-img", "convert", "-f", "raw", "-O", *format_options, source, file), ("rm", source))
    return disk


def write_ova(admin: Administrator, damaged: bool = False) -> tuple[str, Disk]:
    """The second disk of the descriptor is blank. The first may come in parts, and the archive may be compressed."""
    folder = new_folder(admin)
    shared_path(admin.lab, f"{folder}/shop.ovf").write_text(small_ovf())
    disk = written_disk(admin, f"{folder}/shop-disk1.vmdk", "vmdk", "-o", "subformat=streamOptimized")
    script = [f"cd {folder}", *["split -n 3 -d -a 9 *.vmdk shop-disk1.vmdk.", "rm *.vmdk"] * admin.chance(0.5), "sha256sum --tag * >../m",
              "mv ../m shop.mf", *["echo >>$(ls shop-disk1* | tail -1)"] * damaged,
              f"tar c{admin.pick(['', 'z'])}f shop.ova shop.ovf shop.mf shop-disk1*"]
    admin.shell(("sh", "-ec", ";".join(script)))
    return f"{folder}/shop.ova", disk


def attempt_ova(admin: Administrator, ova: str, name: str, never: bool = False) -> None:
    """The model's guests write to virtio disks."""
    admin.attempt("vm", "import", ova, name, "--net", "none", "--net", "none", "--memory", "32M", "--disk-bus", "virtio", "--wait",
                  never=never)


def import_ova(admin: Administrator) -> None:
    name = free_name(admin)
    ova, disk = write_ova(admin)
    attempt_ova(admin, ova, name)
    new_vm(admin, Vm(name, {"vda": disk, "vdb": Disk([0] * MIB)}, tiny=False))


def import_damaged_ova(admin: Administrator) -> None:
    name = free_name(admin)
    attempt_ova(admin, write_ova(admin, damaged=True)[0], name, never=True)


def import_proxmox(admin: Administrator) -> None:
    name, folder = free_name(admin), new_folder(admin)
    numbers = sorted(admin.random.sample([0, 2, 10], admin.pick([1, 2, 3])))
    boot, disks = admin.pick(numbers), {}
    lines = [f"name: {name}", "memory: 32", f"boot: order=virtio{boot}", f"smbios1: uuid={uuid.UUID(int=admin.random.getrandbits(128))}"]
    for number in numbers:
        file = Path(folder, f"vm-100-disk-{number}.{admin.pick(['raw', 'qcow2', 'vmdk'])}")
        disks[number] = written_disk(admin, str(file), file.suffix[1:])
        lines.append(f"virtio{number}: local:100/{file.name},size=1M")
    shared_path(admin.lab, f"{folder}/100.conf").write_text("\n".join(sorted(lines)) + "\n")
    admin.attempt("vm", "import", f"{folder}/100.conf", "--wait")
    new_vm(admin, Vm(name, dict(zip(("vda", "vdb", "vdc"), [disks.pop(boot), *disks.values()])), tiny=False))


FIRST_ACTIONS = backup_actions.add_target, import_ova, import_proxmox, actions.start, actions.snapshot_create
ACTIONS = actions.ACTIONS | {actions.add: 0, actions.create: 0, actions.remove: 12, import_ova: 8, import_proxmox: 8, import_damaged_ova: 4,
                             backup_actions.back_up: 4, backup_actions.restore_point: 3, backup_actions.restore_in_place: 5}
