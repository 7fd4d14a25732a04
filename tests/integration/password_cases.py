# SPDX-License-Identifier: GPL-2.0-or-later
"""More tests of ./repository: changing a target's password."""
import copy
import json

from repository_cases import Repeated, noise
from vm_backup import PASSWORD, Message, Vm

NEW = "battery staple"
OTHER_UUID = "0b0e5c1a-7d52-4f0e-9c55-3a1f6f1d2b02"
CHANGING: Message = {"password": NEW, "former_password": PASSWORD, "password_change": 7}


def rekey(vm: Vm) -> Message:
    return vm.call("rekey", "BackupRekeyed", {})


class PasswordCase(Repeated):
    def with_only(self, password: str) -> Vm:
        vm = copy.deepcopy(self.vm)
        vm.target |= {"password": password, "former_password": "", "password_change": 0}
        return vm

    def add_second_vm(self) -> Vm:
        vm = copy.deepcopy(self.vm)
        vm.name, vm.uuid = "db", OTHER_UUID
        self.backup(vm=vm)
        return vm

    def opens_all(self, password: str) -> bool:
        listing = self.with_only(password).listing()
        return len(listing["points"]) == len(self.held) and not listing["unreadable"]

    def assert_changed(self) -> None:
        self.assertTrue(self.opens_all(NEW))
        with self.fails("NOT_PERMITTED"):
            self.with_only(PASSWORD).listing()
        # The former key files have the quick marker's parameters.
        for path in *self.target.glob("*/keys/*"), *self.target.glob("*/hvcluster/names"):
            self.assertGreater(json.loads(path.read_bytes().split(b"\n")[0])["N"], 16, path)


class Passwords(PasswordCase):
    def test_restic_opens_with_the_new_password_and_not_with_the_former(self) -> None:
        point = self.backup(noise(1, 3))
        self.add_second_vm()
        self.vm.target |= CHANGING
        self.assertEqual(rekey(self.vm), {"password_change": 7, "repositories": 2, "warnings": [], "versioned": 0})
        self.assert_changed()
        keys = self.files("keys")
        self.assertEqual(len({json.loads(path.read_text())["salt"] for path in self.target.glob("*/keys/*")}), 1)
        self.assertTrue(rekey(self.vm)["repositories"] == len(keys) == 2 and self.files("keys") == keys)
        self.assert_whole(point)
        with self.assertRaisesRegex(AssertionError, "wrong password"):
            self.with_only(PASSWORD).restic("snapshots")

    def test_the_same_password_removes_nothing(self) -> None:
        self.backup(noise(1, 3))
        keys = self.files("keys")
        self.vm.target |= CHANGING | {"password": PASSWORD}
        rekey(self.vm)
        self.assertEqual(self.files("keys"), keys)

    def test_keys_of_other_passwords_stay_and_are_named(self) -> None:
        self.backup(noise(1, 3))
        (self.folder / "third").write_text("third")
        self.vm.restic("key", "add", "--new-password-file", str(self.folder / "third"))
        self.vm.target |= CHANGING
        self.assertIn("also has a key of another password", rekey(self.vm)["warnings"][0])
        self.with_only("third").restic("snapshots")

    def test_a_repository_whose_key_files_cannot_be_read_is_named(self) -> None:
        """They may come back, and then need the former password."""
        self.backup(noise(1, 3))
        for path in self.files("keys"):
            path.unlink()
            path.write_bytes(b"")
        self.vm.target |= CHANGING
        self.assertIn("keep the former password", " ".join(rekey(self.vm)["warnings"]))

    def test_a_backup_whose_key_files_are_replaced_finds_the_new_ones(self) -> None:
        """The repository has no point yet, so one without keys would be begun anew."""
        self.vm.disks["vda"].write_bytes(noise(1, 3))
        draft = self.vm.work("READ")["draft"]
        self.vm.target |= CHANGING
        min(self.files("keys")).unlink()  # only the first read of a key file is paused
        with self.paused("/keys/", lambda vm: vm.work("COMMIT", draft=draft)) as job:
            rekey(self.vm)
        self.held[job.result()["point"]["id"]] = noise(1, 3)
        self.assert_whole(job.result()["point"])


class PasswordKills(PasswordCase):
    def test_a_kill_leaves_one_password_that_opens_all(self) -> None:
        self.backup(noise(1, 3))
        self.add_second_vm()
        self.vm.target |= CHANGING

        def afterwards() -> None:
            marker_is_new = json.loads((self.target / "hvcluster-target").read_text())["key"]["N"] > 16
            self.assertTrue(self.opens_all(NEW if marker_is_new else PASSWORD))
            self.vm.work("VERIFY")
            rekey(self.vm)
            self.assert_changed()
        self.kill_each_change(rekey, afterwards, 11)
