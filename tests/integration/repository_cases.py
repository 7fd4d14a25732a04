# SPDX-License-Identifier: GPL-2.0-or-later
"""The tests of ./repository. vm_backup_faulty.c describes the faults."""
import copy
import hashlib
import json
import os
import random
import shutil
import subprocess
import tarfile
import tempfile
import time
import unittest
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager
from itertools import count
from pathlib import Path
from typing import Any

from vm_backup import UUID, Failure, Message, Vm, contents, unpack

CHUNK = 4096
SEGMENT = 256 * CHUNK
DAY_S = 86400
START_S = 1700000000
# A marker for vm_backup.PASSWORD whose key derivation takes no time. The repositories' key files take its parameters over.
QUICK_MARKER = {"format": 1, "key": {
    "kdf": "scrypt", "N": 16, "r": 8, "p": 1,
    "salt": "AeP0mZLPVxkQNU7ane8kwfY0EgDb+K++x6dM+jYyGLxC6lU+CdvJeqgWjQWIu0prO3fHVDmj8gdKHmp+Bd2FJQ==",
    "data": "DQcFn4rtZCJiid4AHlRWTNC/fz0VtOB6HHv0fvl3Et0PQqk4P4qb0yTWO/JlE9KYZt6ZUZhWbnua2IpCbcrF/UJKSMHutqO6aU7wxLeyHlruMm+0owBBLk36"
            "int7PRZRCl3kTnM8DIHyeJ8WDFPOkU7eXNH4hqjtphLw7Pme6fPYgcNumEfENDqDbhwKiCNh/R1uBQp8eraEBm1+R8z8eg=="}}
LAST_ONE: Message = {"job": "nightly", "keep": {"last": 1}}


def noise(seed: int, chunks: int) -> bytes:
    return random.Random(seed).randbytes(chunks * CHUNK)


def change_byte(path: Path, offset: int = 20) -> None:
    data = bytearray(path.read_bytes())
    data[offset] ^= 1
    path.write_bytes(data)


def wait_until(condition: Callable[[], Any]) -> None:
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.02)


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.target = self.folder / "target"
        self.repo = self.target / UUID
        self.target.mkdir()
        (self.target / "hvcluster-target").write_text(json.dumps(QUICK_MARKER))
        self.vm = Vm(Path("tests/integration/vm_backup_faulty").resolve(), self.folder, str(self.target))
        self.vm.settings["chunk_bytes"] = CHUNK
        self.vm.disks["vda"] = self.folder / "vda.raw"
        self.held: dict[str, bytes] = {}  # by each point's vda
        self.dates = count(START_S, DAY_S)

    def own_folder(self) -> Path:
        """A seed counts only there."""
        (own := self.folder / "own.hvm").mkdir()
        (own / f".hvcluster-{UUID}").touch()
        return own

    def backup(self, data: bytes | None = None, vm: Vm | None = None, **work: Any) -> Message:
        if data is not None:
            self.vm.disks["vda"].write_bytes(data)
        result = (vm or self.vm).backup(next(self.dates), **work)
        self.held[result["point"]["id"]] = contents(self.vm.disks["vda"])
        return {**result, **result["point"]}

    def faulty(self, **faults: Any) -> Vm:
        vm = copy.deepcopy(self.vm)
        vm.environment = {f"FAULT_{name.upper()}": str(value) for name, value in faults.items()}
        return vm

    def other_cluster(self) -> Vm:
        vm = copy.deepcopy(self.vm)
        vm.target |= {"cluster": "two", "writer": "e5f6"}
        return vm

    def files(self, folder: str) -> set[Path]:
        return {path for path in (self.repo / folder).rglob("*") if path.is_file()}

    def size(self, folder: str = "data") -> int:
        return sum(path.stat().st_size for path in self.files(folder))

    def packs(self) -> list[Path]:
        """The largest first. Each backup of one segment makes one pack of trees, and one or two of data."""
        return sorted(self.files("data"), key=lambda path: -path.stat().st_size)

    def ids(self) -> list[str]:
        return [point["id"] for point in self.vm.points()]

    def assert_restores(self, point: str, vm: Vm | None = None) -> None:
        self.assertTrue(contents((vm or self.vm).restore(point)["vda"]) == self.held[point])

    def assert_whole(self, *points: Message) -> None:
        """Exactly these points are there, and restic reads them."""
        self.vm.restic_check()
        listed = self.vm.points()
        self.assertEqual([(point["id"], point["damaged"]) for point in listed], [(point["id"], 0) for point in points])
        for point in listed:
            self.assertTrue(self.vm.restic_disk(point) == self.held[point["id"]])

    @contextmanager
    def fails(self, rc: str, words: str = "") -> Iterator[None]:
        with self.assertRaises(Failure) as caught:
            yield
        self.assertEqual(caught.exception.rc, rc, caught.exception.text)
        self.assertIn(words, caught.exception.text)

    @contextmanager
    def paused(self, name: str, job: Callable[[Vm], Any]) -> Iterator[Future[Any]]:
        """Runs the block while the job stands before its first use of such a file."""
        with ThreadPoolExecutor() as pool:
            future = pool.submit(job, self.faulty(pause=name))
            try:
                wait_until(lambda: (self.target / "paused").exists() or future.done())
                self.assertFalse(future.done())
                yield future
            finally:
                (self.target / "paused").unlink(missing_ok=True)


class Points(Case):
    def test_disks_that_are_left_out_are_named(self) -> None:
        self.assertRegex(self.backup(noise(1, 1))["text"], r"^[\d.]+ \w+ read, [\d.]+ \w+ stored")
        self.vm.disks["vdb"] = self.vm.disks["vda"]
        self.assertEqual(self.vm.work("READ", skipped_disks=["vdb", "vdc"])["text"], "backup_skip leaves out disk vdb")
        self.assertIn("warning: the restore point has none", self.vm.work("READ", skipped_disks=["vda", "vdb"])["text"])
        xml = self.vm.xml().replace("<target dev='vdb'", "<readonly/><target dev='vdb'")
        self.assertEqual(self.vm.call("work", "BackupResult", {}, xml=xml)["text"], "without the read-only disk vdb")

    def test_the_seed_is_not_named_as_left_out(self) -> None:
        own = self.own_folder()
        for name, file in ("vda", "vda.raw"), ("vdz", "seed.iso"):
            self.vm.disks[name] = own / file
            self.vm.disks[name].write_bytes(noise(1, 1))
        xml = self.vm.xml().replace("<target dev='vdz'", "<readonly/><target dev='vdz'")
        self.assertEqual(self.vm.call("work", "BackupResult", {}, xml=xml)["text"], "")

    def test_disks_of_each_kind(self) -> None:
        base, top = self.folder / "base.raw", self.folder / "top,1.qcow2"
        base.write_bytes(noise(1, 20) + bytes(SEGMENT) + b"text" * 3200)
        subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", "-b", base, "-F", "raw", top, "3M"], check=True)
        subprocess.run(["qemu-io", "-c", "write -q -P 7 5k 9k", "-c", "write -q -z 64k 64k", top], check=True)
        self.vm.disks |= {"vdb": top, "vdc": self.folder / "empty.raw", "vdd": self.folder / "left-out.raw"}
        self.vm.disks["vdc"].write_bytes(bytes(2 * SEGMENT + 512))
        point = self.backup(noise(2, 3) + b"x" * 1536, skipped_disks=["vdd"], attribute_keys=["priority"], attribute_values=["7"])
        self.assert_whole(point)
        restored = self.vm.restore()
        self.assertEqual(sorted(restored), ["vda", "vdb", "vdc"])
        for name, image in restored.items():
            self.assertTrue(contents(image) == self.vm.restic_disk(point, name) == contents(self.vm.disks[name]), name)
        plan = self.vm.plan(name="")
        self.assertEqual((plan["plan"]["uuid"], plan["skipped_disks"]), (UUID, ["vdd"]))
        point = plan["plan"]["files"]["backup"]
        attributes = zip(point["attribute_keys"], point["attribute_values"])
        self.assertEqual([value for key, value in attributes if not key.startswith("written_")], ["7"])

    def test_only_changes_are_stored(self) -> None:
        data = noise(1, 300)
        first, same = self.backup(data), self.backup()
        self.assertEqual(same["stored_bytes"], 0)
        grown = self.backup(noise(2, 1) + data[CHUNK:] + noise(3, 1) + bytes(SEGMENT))
        self.assertLess(grown["stored_bytes"], 10 * CHUNK)
        self.assert_whole(first, same, grown)
        self.assertEqual(self.files("locks"), set())

    def test_a_disk_without_zeros_stores_none(self) -> None:
        self.vm.disks["vda"].write_bytes(noise(1, 3))
        self.vm.work("READ")  # without a COMMIT, whose prune might remove the chunk
        self.assertNotIn(hashlib.sha256(bytes(CHUNK)).hexdigest(), self.vm.restic("--no-lock", "list", "blobs").decode())

    def test_retention_pin_and_forget(self) -> None:
        pinned = self.backup(noise(1, 100), **LAST_ONE)
        self.vm.work("PIN", point=pinned["id"], note="before the upgrade")
        self.backup(noise(2, 100), **LAST_ONE)
        last = self.backup(noise(1, 30) + bytes(70 * CHUNK), **LAST_ONE)
        self.assertEqual((last["points"], last["newest_good_s"]), (2, last["time_s"]))
        self.assertLess(self.size(), 110 * CHUNK)
        with self.fails("REFUSED", "pinned"):
            self.vm.work("FORGET", point=pinned["id"])
        self.vm.work("PIN", point=pinned["id"])
        self.vm.work("FORGET", point=pinned["id"][:5])
        self.assertLess(self.size(), 35 * CHUNK)  # only a repack gets there
        self.assert_whole(last)
        basis = self.repo / "hvcluster" / "a1b2c3d4.basis"
        basis.touch()
        self.vm.work("FORGET", point=last["id"])
        self.assertEqual(self.files("data") | self.files("index") | self.files("hvcluster"), set())

    def test_damage_is_marked_and_healed(self) -> None:
        hit = self.backup(noise(1, 50))
        pack = self.packs()[0]
        good = self.backup(noise(2, 40))
        change_byte(pack, 10 * CHUNK)
        with self.fails("CORRUPT", "damaged"):
            self.vm.restore(hit["id"])
        self.assertEqual(self.vm.work("VERIFY")["damaged_points"], 1)
        self.assertEqual([point["damaged"] for point in self.vm.points()], [1, 0])
        again = self.backup(noise(1, 50))
        self.assertLess(again["stored_bytes"], 2 * CHUNK)
        self.assert_whole(hit, good, again)

    def test_a_backup_notices_a_lost_pack(self) -> None:
        self.assertFalse(self.backup(noise(1, 50))["found_damage"])
        self.packs()[0].unlink()
        self.assertTrue(self.backup(noise(2, 50))["found_damage"])
        self.assertEqual(self.vm.work("VERIFY")["damaged_points"], 1)
        self.assertFalse(self.backup()["found_damage"])

    def test_what_an_earlier_release_stored(self) -> None:
        shutil.rmtree(self.target)
        with tarfile.open(Path(__file__).parents[1] / "compat/format1.repository.tar.xz") as archive:
            archive.extractall(self.folder)
        self.vm.target["password"] = (self.folder / "password").read_text().strip()
        points = self.vm.listing("web")["points"]
        stored = json.loads((self.folder / "points.json").read_text())
        self.assertEqual(points, [unpack("BackupPoint", b"") | point for point in stored])
        self.assertEqual(self.vm.work("VERIFY")["text"], "2 restore points, 0 damaged")
        for point in points:
            self.held[point["id"]] = (self.folder / f"{point['id']}.raw").read_bytes()
            self.assert_restores(point["id"])


class Targets(Case):
    def test_password_and_missing_target(self) -> None:
        point = self.backup(noise(1, 2))
        wrong = copy.deepcopy(self.vm)
        wrong.target["password"] = "wrong"
        with self.fails("NOT_PERMITTED", "password"):
            wrong.work("READ")
        (self.target / "hvcluster-target").unlink()
        self.assert_restores(point["id"])
        with self.fails("NOT_FOUND", "mounted"):
            wrong.work("READ")
        with self.fails("NOT_PERMITTED", "password"):
            wrong.check_target(create=True)
        self.assertFalse(self.vm.check_target(create=True)["created"])
        self.assertEqual(self.ids(), [point["id"]])
        shutil.rmtree(self.target)
        with self.fails("NOT_FOUND", "mounted"):
            self.vm.work("READ")
        self.assertFalse(self.target.exists())
        self.target.mkdir()  # a bare mount point
        with self.fails("NOT_FOUND", "mounted"):
            self.vm.work("READ")

    def test_read_only(self) -> None:
        point = self.backup(noise(1, 2))
        with self.fails("FAILED", "Read-only"):
            self.faulty(read_only=1).work("READ")
        self.assert_restores(point["id"], self.faulty(read_only=1))
        self.assert_restores(point["id"], self.faulty(no_remove=1))

    def test_full(self) -> None:
        old, new = self.backup(noise(1, 100)), self.backup(noise(2, 10))
        room = sum(path.stat().st_size for path in self.target.rglob("*") if path.is_file())
        with self.fails("NO_CAPACITY", "No space"):
            self.backup(noise(3, 50), self.faulty(room=room + 1000))
        self.faulty(room=room).work("FORGET", point=old["id"])
        self.assert_whole(new, self.backup(None, self.faulty(room=room)))
        self.assertTrue((self.target / "hvcluster-reserve").exists())

    def test_hanging(self) -> None:
        self.vm.disks["vda"].write_bytes(noise(1, 2))
        hanging = self.faulty(pause="hvcluster-target")
        hanging.settings["patience_s"] = 1
        with self.fails("TIMEOUT", "no answer for 1 s"):
            hanging.work("READ")


class Rivals(Case):
    def test_restic_prunes_and_adds(self) -> None:
        old, new = self.backup(noise(1, 100)), self.backup(noise(1, 30) + b"text" * 5120)
        self.vm.restic("forget", "--prune", "--max-unused", "0", old["snapshot"])
        self.assert_restores(new["id"])
        (self.folder / "notes").write_bytes(noise(5, 10) + b"text" * 1000000)
        before = self.files("data")
        odd = self.folder / 'a"],"content":{\\'
        odd.write_bytes(noise(6, 1))
        self.vm.restic("backup", str(odd), str(self.folder / "notes"))
        theirs = self.files("data") - before
        self.vm.work("FORGET", point=new["id"])
        last = self.backup(noise(2, 10))
        self.assertEqual(self.vm.work("VERIFY")["text"], "1 restore point, 0 damaged")
        self.assert_whole(last)
        self.assertTrue(self.vm.restic("dump", "latest", str(self.folder / "notes")) == (self.folder / "notes").read_bytes())
        for pack in sorted(theirs):  # of data, and of trees
            pack.rename(self.folder / "away")
            self.assertIn("restic forget", self.backup()["text"])
            (self.folder / "away").rename(pack)

    def test_restic_honours_our_lock(self) -> None:
        point = self.backup(noise(1, 2))
        with self.paused("/index/", lambda vm: vm.work("READ")) as job:
            with self.assertRaisesRegex(AssertionError, "already locked"):
                self.vm.restic("prune")
        job.result()
        self.assert_whole(point)

    def test_we_honour_restics_lock(self) -> None:
        old = self.backup(noise(1, 2), **LAST_ONE)
        with subprocess.Popen(self.vm.restic_command("backup", "--quiet", "--stdin"), stdin=subprocess.PIPE) as restic:
            assert restic.stdin
            restic.stdin.write(bytes(SEGMENT))  # more than a pipe holds, and restic reads only once it has the lock
            with self.fails("BUSY", "in use"):
                self.vm.work("FORGET", point=old["id"])
            self.assertIn("older restore points stay", self.backup(noise(2, 2), **LAST_ONE)["text"])
            restic.kill()
        self.assert_whole(self.backup(None, **LAST_ONE))

    def test_a_long_note_that_restic_has_set_pins(self) -> None:
        pinned = self.backup(noise(1, 2), **LAST_ONE)
        self.vm.restic("tag", "--add", "pin=x" + "ü" * 400)
        self.assert_whole(pinned, self.backup(noise(2, 2), **LAST_ONE))

    def test_two_clusters(self) -> None:
        other = self.other_cluster()
        ours = self.backup(noise(1, 5), **LAST_ONE)
        with self.paused("/index/", lambda vm: vm.work("FORGET", point="0" * 8)):
            with self.fails("BUSY", "cluster 'one'"):
                other.work("READ")
        self.vm.disks["vda"].write_bytes(noise(2, 5))
        draft = self.vm.work("READ")["draft"]
        theirs = self.backup(noise(3, 5), other, **LAST_ONE)
        with self.fails("TRY_AGAIN", "gone"):
            self.vm.work("COMMIT", draft=draft)
        self.assertEqual(self.vm.work("VERIFY")["newest_good_s"], ours["time_s"])
        self.assert_whole(ours, theirs)
        # Both may have a host of this name, so the missing process proves nothing.
        with self.fails("SIGNAL"):
            self.faulty(kill=2).work("READ")
        with self.fails("BUSY", "cluster 'one'"):
            other.work("FORGET", point=theirs["id"])

    def test_a_writer_notices_that_its_lock_was_taken(self) -> None:
        point = self.backup(noise(1, 5))
        with self.paused("/snapshots/", lambda vm: vm.work("FORGET", point=point["id"])) as job:
            self.vm.work("READ")
        with self.fails("BUSY", "lock"):
            job.result()
        self.assert_whole(point)

    def test_a_point_from_the_future_is_not_the_newest(self) -> None:
        point = self.backup(noise(1, 2))
        self.assertEqual(self.vm.backup(int(time.time()) + 30 * DAY_S)["newest_good_s"], point["time_s"])

    def test_damage_is_marked_and_healed_under_a_restore(self) -> None:
        point = self.backup(noise(1, 50))
        pack = self.packs()[0]
        change_byte(pack, 10 * CHUNK)
        plan = self.vm.plan()["plan"]
        with self.paused(pack.name, lambda vm: vm.call("restore", "BackupResult", {}, plan=plan)) as job:
            self.assertEqual(self.vm.work("VERIFY")["damaged_points"], 1)
            self.backup()
        job.result()
        self.assertTrue(contents(Path(plan["files"]["folder"]) / "vda.qcow2") == self.held[point["id"]])

    def test_a_restore_follows_a_prune(self) -> None:
        old = self.backup(noise(1, 100))
        pack = self.packs()[0]
        new = self.backup(noise(1, 30))
        plan = self.vm.plan(new["id"])["plan"]
        with self.paused(pack.name, lambda vm: vm.call("restore", "BackupResult", {}, plan=plan)) as job:
            self.vm.work("FORGET", point=old["id"])
            self.assertFalse(pack.exists())
        job.result()
        self.assertTrue(contents(Path(plan["files"]["folder"]) / "vda.qcow2") == noise(1, 30))


class Repeated(Case):
    def states(self) -> Iterator[int]:
        """Counts from 1, and puts the target back before each number."""
        kept = Path(tempfile.mkdtemp(dir=self.folder)) / "target"
        shutil.copytree(self.target, kept)
        for number in count(1):
            shutil.rmtree(self.target)
            shutil.copytree(kept, self.target)
            yield number

    def kill_each_change(self, job: Callable[[Vm], Any], afterwards: Callable[[], None], least: int) -> None:
        for number in self.states():
            try:
                job(self.faulty(kill=number))
                break
            except Failure as failure:
                self.assertEqual(failure.rc, "SIGNAL", failure.text)
            with self.subTest(change=number):
                afterwards()
                self.assertEqual(self.files("locks"), set())
                self.assertNotIn(b"several indexes", self.vm.restic("--no-lock", "check"))
        self.assertGreater(number, least)


class Damage(Repeated):
    def backup_of_state(self, number: int) -> Message:
        """A point has its disk's date, so only the same data with the same date gives the same point again."""
        self.vm.disks["vda"].write_bytes(noise(number, 20))
        os.utime(self.vm.disks["vda"], (START_S + number, START_S + number))
        return self.backup()

    def test_each_file(self) -> None:
        first = self.backup_of_state(1)
        of_first = self.files("data")
        second = self.backup_of_state(2)
        faults: list[Callable[[Path], Any]] = [change_byte, lambda path: change_byte(path, -10), Path.unlink,
                                               lambda path: path.write_bytes(path.read_bytes()[:50])]
        cases = [(path, fault) for path in sorted(self.files(".")) for fault in faults]
        for (path, fault), _ in zip(cases, self.states()):
            with self.subTest(path=str(path.relative_to(self.repo)), fault=faults.index(fault)):
                fault(path)
                points = [point for point in (first, second) if point["snapshot"] != path.name]
                self.vm.work("VERIFY")
                listed = self.vm.points()
                self.assertEqual([point["id"] for point in listed], [point["id"] for point in points])
                for point in listed:
                    if not point["damaged"]:
                        self.assert_restores(point["id"])
                    else:
                        # Both points have the first one's definition.
                        self.assertIn(path, of_first if point["id"] == first["id"] else self.files("data") | {path})
                        self.assertEqual(path.parent.parent.name, "data")
                self.assert_whole(*points, self.backup_of_state(1), self.backup_of_state(2))
                self.assertEqual(len(self.files("keys")), 2)

    def test_marker_reserve_lock_and_basis(self) -> None:
        point = self.backup(noise(1, 2))
        marker = self.target / "hvcluster-target"
        change_byte(marker, marker.read_text().index("AeP0") + 2)
        (self.target / "hvcluster-reserve").unlink()
        (self.repo / "locks" / ("ab" * 32)).write_bytes(noise(2, 1))
        (self.repo / "hvcluster").mkdir(exist_ok=True)
        (self.repo / "hvcluster/a1b2c3d4.basis").write_bytes(noise(3, 1))
        self.assert_whole(point, self.backup())
        self.assertEqual(self.files("locks"), set())

    def test_a_backup_stores_a_damaged_tree_again(self) -> None:
        first = self.backup(noise(1, 50))
        trees = self.packs()[1]
        for place in range(20, trees.stat().st_size - 400, 100):
            change_byte(trees, place)
        with self.fails("CORRUPT"):
            self.vm.restore()
        second = self.backup()
        self.assert_restores(first["id"])
        self.vm.work("VERIFY")
        self.assert_whole(first, second)

    def test_a_bad_sector(self) -> None:
        self.vm.disks["vda"].write_bytes(noise(9, 1) + noise(1, 50))
        self.vm.work("READ")
        point = self.backup(noise(1, 50))
        self.assert_restores(point["id"], self.faulty(sector="/index/"))
        self.assertEqual(self.faulty(sector=self.packs()[0].name).work("VERIFY")["damaged_points"], 0)  # no point has that chunk
        self.assertEqual(self.faulty(sector=self.packs()[0].name).work("VERIFY")["damaged_points"], 1)
        again = self.backup()
        self.assertLess(again["stored_bytes"], 2 * CHUNK)
        self.assert_whole(point, again)

    def test_a_host_that_misreads_removes_nothing(self) -> None:
        points = [self.backup(noise(seed, 2)) for seed in range(4)]
        for folder in "/data/", "/snapshots/":
            with self.fails("CORRUPT", "nothing was changed"):
                self.faulty(zeros=folder).work("VERIFY")
        self.assert_whole(*points)

    def test_two_master_keys(self) -> None:
        foreign = self.backup(noise(1, 2))
        self.repo.rename(self.folder / "foreign")
        point = self.backup(noise(2, 2))
        ours = self.files("keys")
        shutil.copytree(self.folder / "foreign/keys", self.repo / "keys", dirs_exist_ok=True)
        for _ in range(2):
            self.assertEqual(self.vm.work("VERIFY")["points"], 1)
            (self.repo / "config").unlink()
        for path in ours:
            path.rename(self.folder / path.name)
        with self.fails("CORRUPT", "key"):
            self.vm.work("VERIFY")
        for path in ours:
            (self.folder / path.name).rename(path)
        self.vm.work("VERIFY")
        for folder in "data", "snapshots":
            shutil.copytree(self.folder / "foreign" / folder, self.repo / folder, dirs_exist_ok=True)
            before = self.files(folder)
            with self.fails("CORRUPT", "another key"):
                self.vm.work("VERIFY")
            self.assertEqual(self.files(folder), before)
        self.assertTrue((self.repo / "snapshots" / foreign["snapshot"]).exists())
        self.assert_restores(point["id"])


class Kills(Repeated):
    def test_first_read(self) -> None:
        self.vm.disks["vda"].write_bytes(noise(1, 300))
        self.kill_each_change(lambda vm: vm.work("READ"), lambda: self.assert_whole(self.backup()), 8)

    def test_read(self) -> None:
        def afterwards() -> None:
            self.assert_whole(old)
            self.assert_whole(old, self.backup())

        old = self.backup(noise(1, 20))
        self.vm.disks["vda"].write_bytes(noise(2, 300))
        self.kill_each_change(lambda vm: vm.work("READ"), afterwards, 4)

    def test_commit_with_prune(self) -> None:
        def afterwards() -> None:
            self.vm.restic_check()
            self.assertIn(self.ids()[1:], ([old["id"]], [old["id"], new["id"]], [new["id"]]))
            for point in self.ids():
                self.assert_restores(point)
            self.assertEqual(self.vm.work("COMMIT", draft=new["draft"], **LAST_ONE)["point"]["id"], new["id"])
            self.assert_whole(by_hand, new)
            self.assertLess(self.size(), 50 * CHUNK)

        by_hand, old = self.backup(noise(3, 5)), self.backup(noise(1, 100), **LAST_ONE)
        new = self.backup(noise(1, 30) + noise(2, 5) + bytes(65 * CHUNK), job="nightly")
        (self.repo / "snapshots" / new["snapshot"]).unlink()
        self.kill_each_change(lambda vm: vm.work("COMMIT", draft=new["draft"], **LAST_ONE), afterwards, 10)

    def test_verify(self) -> None:
        def afterwards() -> None:
            self.assert_restores(good["id"])
            self.assertEqual(self.vm.work("VERIFY")["damaged_points"], 1)
            self.assert_whole(hit, good, self.backup(noise(1, 50)))

        hit = self.backup(noise(1, 50))
        pack = self.packs()[0]
        good = self.backup(noise(1, 10))
        change_byte(pack, 30 * CHUNK)
        self.kill_each_change(lambda vm: vm.work("VERIFY"), afterwards, 10)

    def test_pin(self) -> None:
        def afterwards() -> None:
            self.assert_whole(point)
            self.vm.work("PIN", point=point["id"])
            self.assert_whole(self.backup(noise(2, 2), **LAST_ONE))
            self.assertEqual(len(self.files("snapshots")), 1)

        point = self.backup(noise(1, 2), **LAST_ONE)
        self.kill_each_change(lambda vm: vm.work("PIN", point=point["id"], note="note"), afterwards, 4)
