# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests of ./repository: the cost of a job follows the change, and saving that cost loses nothing.

Chunks of 512 bytes give a disk of 16 MiB the index and the trees of one of 8 GiB.
"""
import copy
import os
import random
import shutil
import subprocess
import tarfile
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any

from far_bucket import far_bucket
from repository_cases import LAST_ONE, START_S, Repeated, change_byte, noise
from vm_backup import Message, contents

SECTOR = 512
SMALL_SEGMENT = 256 * SECTOR
LARGE_INDEX = 1 << 20
MANY_SEGMENTS = 128  # their index is large


class LargeCase(Repeated):
    def setUp(self) -> None:
        super().setUp()
        self.vm.settings["chunk_bytes"] = SECTOR
        self.ledger = self.repo / "hvcluster/ledger"
        self.bucket = self.enterContext(far_bucket(self.target))
        self.far = copy.copy(self.vm)
        self.far.target = self.vm.target | self.bucket.settings
        self.chance = random.Random(1)

    def begin(self, segments: int, **work: Any) -> Message:
        """The first point of a full disk with a bitmap."""
        raw, image = self.folder / "first.raw", self.folder / "vda.qcow2"
        shutil.rmtree(self.repo, ignore_errors=True)
        raw.write_bytes(b"".join((chunk + 1).to_bytes(SECTOR, "little") for chunk in range(256 * segments)))
        subprocess.run(["qemu-img", "convert", "-f", "raw", "-O", "qcow2", raw, image], check=True)
        subprocess.run(["qemu-img", "bitmap", "--add", "-g", str(SECTOR), image, "bench"], check=True)
        self.vm.disks["vda"] = image
        subprocess.run(["tests/bench/hvchunks", image, str(segments * SMALL_SEGMENT)], input=self.vm.request({}), check=True)
        return self.backup(**work)

    def change(self, offset: int, size: int = SECTOR) -> None:
        (self.folder / "change").write_bytes(self.chance.randbytes(size))
        subprocess.run(["qemu-io", "-c", f"write -q -s {self.folder}/change {offset} {size}", self.vm.disks["vda"]], check=True)

    def asked(self, method: str, folder: str) -> list[str]:
        return [name for verb, name in self.bucket.requests if verb == method and f"/{folder}/" in name]

    def assert_good(self, *points: Message) -> None:
        """As assert_whole(), without restic's request for each chunk."""
        self.vm.restic_check()
        self.assertEqual([(point["id"], point["damaged"]) for point in self.vm.points()], [(point["id"], 0) for point in points])
        for point in points:
            self.assert_restores(point["id"])

    def add_index_files(self, number: int) -> None:
        """The config is sealed JSON that names no pack, so it stands in for a short job's index file."""
        for _ in range(number):
            os.link(self.repo / "config", self.repo / "index" / self.chance.randbytes(32).hex())


class Ledgers(LargeCase):
    def test_no_point_relies_on_a_pack_that_is_gone(self) -> None:
        first = self.begin(8)
        self.assertTrue(self.ledger.exists())
        self.packs()[0].unlink()
        self.assert_whole(first, self.backup())
        draft = self.vm.work("READ")["draft"]
        os.truncate(self.packs()[0], 1000)
        with self.fails("TRY_AGAIN", "gone"):
            self.vm.work("COMMIT", draft=draft)

    def test_a_stored_ledger_holds(self) -> None:
        shutil.rmtree(self.target)
        with tarfile.open(Path(__file__).parents[1] / "compat/level18.repository.tar.xz") as archive:
            archive.extractall(self.folder)
        self.vm.disks["vda"].write_bytes(b"".join((chunk + 1).to_bytes(SECTOR, "little") for chunk in range(256 * 8)))
        self.assertLess(self.far.work("READ")["draft"]["stored_bytes"], 4 * SECTOR)  # the definition has another path
        self.assertEqual(self.asked("GET", "data"), [])
        self.assertTrue(contents(self.vm.restore()["vda"]) == self.vm.disks["vda"].read_bytes())


class Costs(LargeCase):
    def test_a_backup_costs_what_has_changed(self) -> None:
        requests = []
        for segments in MANY_SEGMENTS // 10, MANY_SEGMENTS:
            first = self.begin(segments)
            self.bucket.count_from_now(0)
            same = self.backup(vm=self.far)
            self.assertEqual((same["stored_bytes"], self.asked("GET", "data")), (0, []))
            requests.append(len(self.bucket.requests))
        self.assertLessEqual(requests[1], requests[0])
        self.assertGreater(self.size("index"), LARGE_INDEX)
        self.change(5 * SMALL_SEGMENT)
        self.bucket.count_from_now(0)
        changed = self.backup(vm=self.far)
        self.assertLess(self.bucket.sent_bytes, LARGE_INDEX / 10)
        again = self.backup()  # a stopped VM keeps its bitmap
        self.assertEqual((again["draft"]["read_bytes"], again["stored_bytes"]), (SECTOR, 0))
        self.vm.work("FORGET", point=changed["id"])
        self.assert_good(first, same, again)
        self.assertTrue(self.vm.restic_disk(again) == self.held[again["id"]])

    def test_a_copy_costs_what_has_changed(self) -> None:
        source = self.folder / "source"
        shutil.copytree(self.target, source)
        self.vm.target["location"] = str(source)
        first = self.begin(MANY_SEGMENTS, job="nightly")
        self.far.work("COPY", source=self.vm.target, job="nightly")
        self.change(5 * SMALL_SEGMENT)
        second = self.backup(job="nightly")
        self.bucket.count_from_now(0)
        self.far.work("COPY", source=self.vm.target, job="nightly")
        self.assertLess(self.bucket.sent_bytes, LARGE_INDEX / 10)
        self.packs()[0].unlink()
        third = self.backup(job="nightly")
        self.far.work("COPY", source=self.vm.target, job="nightly")
        self.vm.target["location"] = str(self.target)
        self.assert_good(first, second, third)

    def test_a_prune_waits_until_it_is_worth_it(self) -> None:
        data = noise(1, 256)
        self.backup(data, **LAST_ONE)
        whole, reads = self.size(), []
        for seed in range(2, 7):
            self.bucket.count_from_now(0)
            last = self.backup(noise(seed, 6) + data[len(noise(seed, 6)):], self.far, **LAST_ONE)
            reads.append(bool(self.asked("GET", "data")))
            self.assertLess(self.size(), 1.2 * whole)
        self.assertEqual((reads[0], sum(reads)), (False, 1))
        self.assertLessEqual(len(self.files("index")), 8)
        self.assert_whole(last)
        self.vm.work("FORGET", point=last["id"])
        self.assertEqual(self.files("data") | self.files("index") | self.files("hvcluster"), set())

    def test_a_restore_takes_few_round_trips(self) -> None:
        point = self.backup(noise(1, 8))
        self.bucket.count_from_now(0.3)
        self.assert_restores(point["id"], self.far)
        self.assertLessEqual(self.bucket.in_a_row, 24)  # 20, unless a busy machine lengthens the chains

    def test_a_restore_after_thousands_of_short_jobs(self) -> None:
        first = self.begin(8)
        plan = self.vm.plan()["plan"] | {"state_dir": str(self.folder)}
        self.add_index_files(7600)
        self.bucket.count_from_now(0.08)
        self.far.call("restore", "", {}, plan=plan)
        self.assertLess(self.bucket.in_a_row, 7600 / 10)  # a busy machine lengthens the chains
        second = self.backup()
        self.assertEqual(len(self.files("index")), 2)
        self.bucket.count_from_now(0)
        self.assert_restores(first["id"], self.far)
        self.assertLess(len(self.bucket.requests), 100)
        self.assert_whole(first, second)

    @unittest.skipIf(os.geteuid(), "needs root")
    def test_a_served_disk_reads_ahead(self) -> None:
        point = self.backup(noise(1, 100) + bytes(SMALL_SEGMENT) + noise(2, 100)[:-SECTOR])
        plan = {"name": "web", "xml": self.vm.xml(), "files": {"fill": {"source": {"uuid": self.vm.uuid, "point": point["id"]}}}}
        # The server has its socket in a /run of its own, and ends with the namespace.
        script = ('mount -t tmpfs none /run && mkdir /run/libvirt && "$0" serve && '
                  'qemu-img dd -f raw bs=1024 "if=nbd:unix:$(find /run -type s):exportname=vda" "$1"')
        subprocess.run(["unshare", "--mount-proc", "--pid", "--fork", "sh", "-c", script, self.vm.program, f"of={self.folder}/read"],
                       input=self.far.request({}, plan=plan), stdout=subprocess.DEVNULL, check=True)
        self.assertTrue((self.folder / "read").read_bytes() == self.held[point["id"]])
        self.assertLess(len(self.asked("GET", "data")), 1600 / 10)

    def test_packs_are_written_behind(self) -> None:
        self.vm.settings["chunk_bytes"] = 0
        self.bucket.count_from_now(0.02)
        point = self.backup(noise(1, 10000), self.far)
        self.assertGreater(len(self.files("data")), 3)
        self.assert_whole(point)
        self.bucket.count_from_now(0)
        self.assert_restores(point["id"], self.far)
        self.assertLess(len(self.asked("GET", "data")), 25)


class LedgerFaults(LargeCase):
    def test_a_ledger_that_is_lost_damaged_or_stale(self) -> None:
        self.backup(noise(1, 256), **LAST_ONE)
        stale = self.ledger.read_bytes()
        faults: list[Callable[[Path], Any]] = [Path.unlink, change_byte, lambda path: path.write_bytes(stale)]
        for fault in faults:
            self.backup(noise(2, 256), **LAST_ONE)
            fault(self.ledger)
            self.assert_good(self.backup(noise(1, 256), **LAST_ONE))

    def test_a_prune_takes_what_it_removes_out_of_the_ledger(self) -> None:
        old = self.backup(noise(1, 256) + bytes(SECTOR))
        new = self.backup(noise(2, 256))
        self.vm.disks["vda"].write_bytes(self.held[old["id"]])
        draft = self.vm.work("READ")["draft"]
        self.vm.work("FORGET", point=old["id"])
        with self.fails("TRY_AGAIN", "gone"):
            self.vm.work("COMMIT", draft=draft)
        self.assert_good(new, self.backup())

    def test_restic_prunes_between_two_backups(self) -> None:
        old = self.begin(8)
        self.change(0, SMALL_SEGMENT)
        new = self.backup()
        self.vm.restic("forget", "--prune", "--max-unused", "0", old["snapshot"])
        self.assert_whole(new, self.backup(), self.backup())

    def test_each_damaged_file_is_healed(self) -> None:
        first = self.begin(8)
        for path, _ in zip(sorted(self.files("data") | self.files("index")), self.states()):
            with self.subTest(path=str(path.relative_to(self.repo))):
                change_byte(path)
                second = self.backup()
                self.vm.work("VERIFY")
                self.assert_good(first, second, self.backup())

    def test_a_point_is_healed_although_no_prune_is_due(self) -> None:
        first, second = self.begin(8), self.backup()
        change_byte(self.packs()[0])
        self.assertEqual(self.vm.work("VERIFY")["damaged_points"], 2)
        self.vm.work("FORGET", point=first["id"])
        self.assert_good(second, self.backup())

    def test_an_index_file_is_damaged_before_its_rewrite(self) -> None:
        def interfere(method: str, name: str) -> None:
            if method == "GET" and self.asked("GET", "index").count(name) == 2:
                change_byte(self.target / name)

        first = self.backup(noise(1, 2))
        draft = self.vm.work("READ")["draft"]
        for number in range(8):
            shutil.copy(self.repo / "config", self.repo / "index" / (str(number) * 64))
        self.bucket.interfere = interfere
        self.far.work("COMMIT", draft=draft)
        self.assertTrue(self.vm.restic_disk(first) == self.held[first["id"]])

    def test_a_cut_is_found_without_opening_the_segment(self) -> None:
        first = self.begin(8)
        for size in 5 * SMALL_SEGMENT + 3 * SECTOR, 9 * SMALL_SEGMENT:
            subprocess.run(["qemu-img", "resize", "-q", "--shrink", self.vm.disks["vda"], str(size)], check=True)
        self.assert_good(first, self.backup())

    def test_data_that_the_file_has_lost_is_no_cut(self) -> None:
        first = self.begin(8, job="nightly")
        subprocess.run(["fallocate", "--punch-hole", "-o", "512K", "-l", "768K", self.vm.disks["vda"]], check=True)
        with self.fails("CORRUPT", "reads zeros"):
            self.vm.work("READ")
        self.assertIn("warning: a disk was found damaged", self.vm.work("READ", full_run=1)["text"])
        self.assert_good(first, self.backup(full_run=1), self.backup(job="nightly", keep={"last": 1}))

    def test_kills_in_a_backup_that_merges(self) -> None:
        def afterwards() -> None:
            self.assert_restores(first["id"])
            self.assert_restores(self.backup()["id"])
            self.vm.restic_check()

        first = self.begin(8)
        while len(self.files("index")) < 7:
            self.change(0)
            self.backup()
        self.change(SMALL_SEGMENT)
        self.kill_each_change(lambda vm: self.backup(vm=vm), afterwards, 12)
        self.assertEqual(len(self.files("index")), 2)

    def test_a_verification_goes_on_where_it_stopped(self) -> None:
        def backup(seed: int) -> Message:
            """A point's manifest has the disk's date, so only a backup with the same date can heal it."""
            self.vm.disks["vda"].write_bytes(noise(seed, 2))
            os.utime(self.vm.disks["vda"], (START_S + seed,) * 2)
            return self.backup()

        points = [backup(seed) for seed in range(4)]
        packs = sorted(self.files("data"))
        change_byte(packs[0])
        self.vm.settings["slice_ms"] = 1
        with self.fails("SIGNAL"):
            self.faulty(kill=5).work("VERIFY")  # after its lock and three slices
        change_byte(packs[1], -10)  # in the header, which only the reading of the whole pack meets
        text = self.vm.work("VERIFY")["text"]
        self.assertIn("went on from an interruption", text)
        self.assertEqual([pack.exists() for pack in packs[:3]], [False, True, True])
        self.assertNotIn("went on", self.vm.work("VERIFY")["text"])
        self.assertFalse(packs[1].exists())
        self.assert_whole(*points, *[backup(seed) for seed in range(4)])
