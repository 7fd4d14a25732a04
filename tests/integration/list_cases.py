# SPDX-License-Identifier: GPL-2.0-or-later
"""More tests of ./repository: which points a name finds, and with how many requests."""
import copy
import shutil
import tarfile
import threading
import uuid
from collections import Counter
from pathlib import Path

from copy_cases import TwoTargets
from far_bucket import Bucket, far_bucket
from many_points import add_daily_points, add_twins
from repository_cases import LAST_ONE, change_byte, noise
from vm_backup import Vm


class Lists(TwoTargets):
    def setUp(self) -> None:
        super().setUp()
        self.first = self.backup(noise(1, 1), **LAST_ONE)["id"]
        self.hint = self.repo / "hvcluster/names"

    def another(self, name: str) -> Vm:
        vm = copy.deepcopy(self.vm)
        vm.name, vm.uuid = name, str(uuid.uuid4())
        return vm

    def far(self, vm: Vm) -> tuple[Vm, Bucket]:
        bucket = self.enterContext(far_bucket(self.folder / vm.target["location"]))
        vm = copy.deepcopy(vm)
        vm.target |= bucket.settings
        return vm, bucket

    def found(self, name: str) -> list[str]:
        return [point["id"] for point in self.vm.listing(name)["points"]]

    def assert_skipped(self, vm: Vm) -> None:
        vm, bucket = self.far(vm)
        self.assertEqual(vm.listing("nobody")["points"], [])
        self.assertEqual([name for _, name in bucket.requests if vm.uuid in name], [f"{vm.uuid}/hvcluster/names"])

    def test_stored_names_count(self) -> None:
        shutil.rmtree(self.target)
        with tarfile.open(Path(__file__).parents[1] / "compat/level18.names.tar.xz") as archive:
            archive.extractall(self.folder)
        self.assertEqual(len(self.found("web")), 1)
        self.assert_skipped(self.vm)

    def test_another_vm_costs_two_requests_and_nothing_is_written(self) -> None:
        vm, bucket = self.far(self.vm)
        points = vm.listing("web")["points"]
        alone = len(bucket.requests)
        add_daily_points(other := self.another("db"), 10)
        add_twins(other, 19)
        bucket.count_from_now(0)
        self.assertEqual(vm.listing("web")["points"], points)
        self.assertEqual([method for method, _ in bucket.requests], ["GET"] * (alone + 2 * 20))

    def test_all_vms_are_read_side_by_side_on_few_connections(self) -> None:
        add_daily_points(self.vm, 7)
        add_twins(self.vm, 69)
        vm, bucket = self.far(self.vm)
        connections: set[threading.Thread] = set()
        bucket.interfere = lambda method, name: connections.add(threading.current_thread())
        bucket.count_from_now(0.05)
        self.assertEqual(list(Counter(point["uuid"] for point in vm.listing()["points"]).values()), [8] * 70)
        self.assertLess(bucket.in_a_row, len(bucket.requests) / 4)
        self.assertLessEqual(len(connections), 128)

    def test_each_job_leaves_a_current_hint(self) -> None:
        self.assert_skipped(self.vm)
        point = self.backup(**LAST_ONE)["id"]
        self.assert_skipped(self.vm)
        self.copy(**LAST_ONE)
        self.assert_skipped(self.second)
        self.backup()
        for verb in "PIN", "VERIFY", "FORGET":
            self.hint.unlink()
            self.vm.work(verb, point=point)
            self.assert_skipped(self.vm)

    def test_no_hint_hides_a_renamed_or_former_vm(self) -> None:
        stale = self.hint.read_bytes()
        self.vm.name = "web-shop"
        own = [self.first, self.backup()["id"]]
        former = self.backup(vm=self.another("web-shop"))["id"]
        self.backup(vm=(other := self.another("db")))
        good = self.hint.read_bytes()
        self.assertNotIn(b"web-shop", good)
        change_byte(self.hint, -20)
        for hint in good, stale, self.hint.read_bytes(), (self.target / other.uuid / "hvcluster/names").read_bytes(), good[:-40], b"", None:
            self.hint.unlink()
            if hint is not None:
                self.hint.write_bytes(hint)
            self.assertEqual((self.found("web"), self.found("web-shop")), (own, [*own, former]))

    def test_a_point_that_was_damaged_for_a_while_is_found_again(self) -> None:
        [snapshot] = self.files("snapshots")
        self.vm.name = "shop"
        point = self.backup()["id"]
        self.faulty(zeros=snapshot.name).work("PIN", point=point)
        self.assertEqual(self.found("web"), [self.first, point])

    def test_a_repository_that_was_copied_in_is_found(self) -> None:
        (self.place / "hvcluster-target").unlink()
        self.second.check_target(create=True)  # with another salt
        shutil.copytree(self.repo, self.place / self.vm.uuid)
        self.assertEqual(self.second.listing("web"), self.vm.listing("web"))
        self.assert_skipped(self.second)

    def test_a_backup_reads_keys_and_config_once(self) -> None:
        vm, bucket = self.far(self.vm)
        vm.work("READ")
        self.assertEqual(sum("/keys/" in name or name.endswith("/config") for _, name in bucket.requests), 3)
