# SPDX-License-Identifier: GPL-2.0-or-later
"""More tests of ./repository: which of a VM's present files a restore in place, or a removal, deletes."""
import subprocess

from repository_cases import Case, noise
from vm_backup import UUID, Message, pack


class Plans(Case):
    def replacement(self, present: str) -> Message:
        spec = {"source_xml": present, "parent_folder": str(self.folder)}
        return dict(self.vm.call("plan", "BackupPlan", {}, query={"vm": UUID, "spec": spec})["plan"]["files"]["replacement"])

    def test_a_replaced_lun_is_not_called_detached(self) -> None:
        self.backup(noise(1, 1))
        lun = self.vm.xml().replace("type='file'", "type='block'").replace(f"file='{self.vm.disks['vda']}'", "dev='/dev/lun1'")
        plan = self.replacement(lun)
        self.assertEqual((plan["remarks"], plan["old_files"]), ("disk vda is a new file, and the former disk is kept: /dev/lun1", []))

    def test_the_state_of_a_removed_tpm_goes_with_the_first_disk(self) -> None:
        self.backup(noise(1, 1))
        disk, left = str(self.vm.disks["vda"]), self.folder / f"{UUID}.firmware"
        self.assertEqual(self.replacement(self.vm.xml())["old_files"], [disk])
        left.touch()
        self.assertEqual(self.replacement(self.vm.xml())["old_files"], [disk, str(left)])

    def test_the_state_of_a_removed_tpm_goes_with_the_vm(self) -> None:
        folder = self.folder / "web-0b0e5c1a.hvm"
        folder.mkdir()
        self.vm.disks["vda"] = folder / "vda.raw"
        for name in f".hvcluster-{UUID}", f"{UUID}.firmware", "vda.raw":
            (folder / name).touch()
        plan = pack("VmPlan", {"name": "web", "uuid": UUID, "xml": self.vm.xml(), "files": {}})
        subprocess.run(["libexec/vm-files", "delete"], input=plan, capture_output=True, check=True)
        self.assertFalse(folder.exists())
