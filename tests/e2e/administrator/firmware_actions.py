"""The administrator's changes of firmware and TPM, as in actions.py."""

import re
from pathlib import Path

from new_vms import boot_certificate

from . import actions, backup_actions
from .actions import ROM, edit_with, some_vm
from .look import FOLDER, files_of, shared_path
from .model import CELL, NVRAM, Disk


def has_uefi(vm):
    return bool(vm.variables) or NVRAM in vm.disks


def boot_the_rom_again(admin, vm):
    """OVMF would be slow, and write to the NVRAM. The test makes the new NVRAM, as the first start would."""
    xml = admin.cluster.run("vm", "show", vm.name, "--xml").stdout
    nvram = files_of(xml).get(NVRAM)
    loader = f"<loader readonly='yes' type='{'pflash' if nvram else 'rom'}'>{ROM}</loader>"
    define(admin, vm, re.sub("<loader.*</loader>", "", xml).replace("</os>", f"{loader}</os>"))
    if nvram:
        admin.shell(("truncate", "-s", 2 * CELL, nvram))
        vm.disks[NVRAM] = Disk([0, 0], nvram)


def set_firmware(admin):
    vm = some_vm(admin, "stopped", having=lambda vm: vm.tiny)
    value = "bios" if has_uefi(vm) else "uefi"
    if admin.attempt("vm", "set", vm.name, f"firmware={value}", "--yes", must=vm.state == "stopped", never=vm.state != "stopped"):
        vm.variables = ()
        vm.disks.pop(NVRAM, None)
        boot_the_rom_again(admin, vm)


def set_tpm(admin):
    """A VM that gets a TPM is started, because only then it is certain to have the copy of its state."""
    vm = some_vm(admin, "stopped", having=lambda vm: not admin.model.has_clones(vm))
    value = "on" if vm.tpm is None else "off"
    if not admin.attempt("vm", "set", vm.name, f"tpm={value}", "--yes", must=vm.state == "stopped", never=vm.state != "stopped"):
        return
    if value == "off":
        vm.tpm, vm.former_tpm = None, vm.tpm
        return
    admin.attempt("vm", "start", vm.name, "--wait")
    vm.tpm, vm.state, vm.restored = vm.former_tpm, "running", False
    admin.announce(vm.files, ".firmware")


def define(admin, vm, xml):
    (admin.lab.shared / "edit.xml").write_text(xml)
    admin.attempt("vm", "edit", vm.name, "/srv/vms/edit.xml")


def enrol(admin):
    """The model knows only cells, so the VM has Secure Boot and OVMF's variables for this step alone."""
    vm = some_vm(admin, "stopped", having=lambda vm: vm.tiny and NVRAM in vm.disks and not vm.restored)
    admin.attempt("vm", "enrol", vm.name, "--yes", never=True)
    if vm.state != "stopped":
        return
    plain, nvram = admin.sight.definitions[vm.name], shared_path(admin.lab, admin.sight.file(vm, NVRAM))
    secure = re.sub(r"<features.*</features>| template=[^ >]*", "", plain, flags=re.S).replace("<loader ", "<loader secure='yes' ")
    define(admin, vm, re.sub(r"<type .*</type>", "<type arch='x86_64' machine='q35'>hvm</type>", secure)
           .replace("</os>", "</os><features><acpi/><smm state='on'/></features>"))
    name, cells = admin.fresh("signer"), nvram.read_bytes()
    file, certificate = boot_certificate(admin.lab, name)
    admin.attempt("secure-boot", "add", file)
    admin.attempt("vm", "enrol", vm.name, "--yes", never=True)
    assert nvram.read_bytes() == cells
    nvram.write_bytes(Path("/usr/share/OVMF/OVMF_VARS_4M.ms.fd").read_bytes())
    admin.attempt("vm", "enrol", vm.name, "--yes")
    assert certificate in nvram.read_bytes()
    nvram.write_bytes(cells)
    admin.attempt("secure-boot", "remove", f"db-{name}")
    define(admin, vm, plain)


def drop_by_edit(admin):
    """Without --yes."""
    vm = some_vm(admin, having=lambda vm: vm.tpm is not None or NVRAM in vm.disks)
    element = re.search("<tpm.*</tpm>|<nvram.*</nvram>" if NVRAM in vm.disks else "<tpm.*</tpm>", admin.sight.definitions[vm.name], re.S)
    edit_with(admin, vm, element[0], "", never=True)


def add_with_nvram(admin):
    disk = Disk([0] * actions.MIB, f"{FOLDER}/{admin.fresh('disk')}.qcow2")
    admin.shell(("qemu-img", "create", "-q", "-f", "qcow2", disk.origin, "1M"))
    actions.add_with(admin, actions.free_name(admin), disk, nvram="shared")


FIRST_ENROL_ACTIONS = add_with_nvram, actions.stop, actions.snapshot_create, enrol
ENROL_ACTIONS = {enrol: 2, actions.clone: 1, actions.snapshot_revert: 1, actions.start: 1, actions.stop: 2}
FIRST_ACTIONS = backup_actions.add_target, actions.add, actions.snapshot_create, actions.stop
ACTIONS = {
    set_firmware: 14, set_tpm: 14, drop_by_edit: 3,
    actions.add: 1, actions.clone: 2, actions.export: 1, actions.import_copy: 2, actions.rename: 3, actions.remove: 2,
    actions.start: 5, actions.stop: 20, actions.save: 1, actions.migrate: 4,
    actions.snapshot_create: 7, actions.snapshot_revert: 10, actions.snapshot_delete: 5,
    backup_actions.back_up: 4, backup_actions.restore_point: 1, backup_actions.restore_in_place: 6,
}
