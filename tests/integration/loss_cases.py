# SPDX-License-Identifier: GPL-2.0-or-later
"""More tests of ./repository: the last good point stays, a loss is counted, and a damaged point is salvaged."""
import copy
import hashlib
import json
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from far_bucket import far_bucket
from repository_cases import CHUNK, LAST_ONE, SEGMENT, Case, Repeated, change_byte, noise
from vm_backup import Message, contents


class LastGood(Repeated):
    def test_a_disk_that_has_shrunk_or_is_empty_pushes_out_no_good_point(self) -> None:
        for harmed in noise(1, 2), bytes(4 * CHUNK):
            shutil.rmtree(self.repo, ignore_errors=True)
            good = self.backup(noise(1, 4), **LAST_ONE)
            self.backup(harmed, **LAST_ONE)
            last = self.backup(**LAST_ONE)
            self.assertEqual(self.ids(), [good["id"], last["id"]])

    def test_retention_rests_for_a_disk_in_doubt(self) -> None:
        self.backup(noise(1, 4), **LAST_ONE)
        self.assertEqual(self.backup(noise(2, 4), disk_in_doubt=True, **LAST_ONE)["points"], 2)

    def test_damage_that_a_replica_finds_pins_one_earlier_point(self) -> None:
        good = self.backup(noise(1, 4), **LAST_ONE)["point"]["id"]
        for seed in 2, 3:
            self.backup(noise(seed, 4), disk_in_doubt=True, pins_last_good=True, **LAST_ONE)
        self.assertEqual(self.backup(noise(4, 4), **LAST_ONE)["points"], 2)
        self.assertIn("no longer pinned", self.vm.work("PIN", point=good)["text"])

    def test_a_removed_jobs_points_stay_for_a_disk_in_doubt(self) -> None:
        _, last = (self.backup(noise(seed, 4), job="nightly") for seed in (1, 2))
        pruning = {"expired_job": "nightly", "job_removed_s": last["time_s"]}
        self.assertEqual(self.vm.work("PRUNE", pruning=pruning, disk_in_doubt=True)["points"], 2)
        self.vm.work("PRUNE", pruning=pruning)
        self.assert_whole(last)

    def test_room_is_made_first_but_only_for_a_whole_point(self) -> None:
        self.backup(noise(1, 20), job="nightly")
        last = self.backup(noise(2, 30), job="nightly")
        self.packs()[0].unlink()
        self.vm.work("READ", makes_room=True, **LAST_ONE)  # stores the lost data again
        self.assertEqual(len(self.ids()), 2)
        self.vm.work("READ", makes_room=True, **LAST_ONE)
        self.assertLess(self.size(), 35 * CHUNK)
        self.assert_whole(last)

    def test_no_kill_in_a_retention_looks_like_a_loss(self) -> None:
        def afterwards() -> None:
            found = self.vm.work("VERIFY")["found"]
            self.assertGreaterEqual(found["points"] + found["removed"], 3)

        for _ in range(3):
            draft = self.backup(noise(1, 1), job="nightly")["draft"]
        self.kill_each_change(lambda vm: vm.work("COMMIT", draft=draft, **LAST_ONE), afterwards, 4)
        self.files("snapshots").pop().unlink()
        found = self.backup()["found"]
        self.assertEqual((found["points"], found["removed"]), (0, 2))


class Salvages(Case):
    def setUp(self) -> None:
        super().setUp()
        self.other = copy.deepcopy(self.vm)
        self.other.target |= {"name": "other", "location": str(shutil.copytree(self.target, self.folder / "other"))}
        self.data = noise(1, 3 * 256 + 7)
        self.backup(self.data)
        self.blobs = {blob["id"]: (pack["id"], blob) for index in self.files("index")
                      for pack in json.loads(self.vm.restic("--no-lock", "cat", "index", index.name))["packs"] for blob in pack["blobs"]}

    def harm(self, name: str) -> None:
        pack, blob = self.blobs[name]
        change_byte(self.repo / "data" / pack[:2] / pack, blob["offset"] + 20)

    def harm_chunks(self, *numbers: int) -> None:
        for number in numbers:
            self.harm(hashlib.sha256(self.data[number * CHUNK:][:CHUNK]).hexdigest())

    def node(self, *path: str) -> Message:
        node = {"subtree": json.loads(self.vm.restic("--no-lock", "snapshots", "--json"))[0]["tree"]}
        for name in path:
            [node] = [it for it in json.loads(self.vm.restic("--no-lock", "cat", "blob", node["subtree"]))["nodes"] if it["name"] == name]
        return node

    def plan(self, accepts_loss: bool = True) -> Any:
        spec = {"name": "copy", "parent_folder": tempfile.mkdtemp(dir=self.folder)}
        query = {"vm": self.vm.uuid, "spec": spec, "salvage": {"accepts_loss": accepts_loss}}
        return self.vm.call("plan", "BackupPlan", {}, query=query)["plan"]

    def salvage(self, plan: Message, *lost: tuple[int, int]) -> Message:
        """Exactly these chunks, by first and count, are reported and read as zeros."""
        report = self.vm.call("restore", "Salvage", {}, plan=plan)
        listed = [*lost[:63], (lost[63][0], sum(lost[-1]) - lost[63][0])] if len(lost) > 64 else list(lost)
        self.assertEqual([(it["offset"] // CHUNK, it["bytes"] // CHUNK) for it in report["lost_ranges"]], listed)
        self.assertEqual((report["lost_range_count"], report["lost_bytes"]), (len(lost), sum(count for _, count in lost) * CHUNK))
        wanted = bytearray(self.data)
        for first, count in lost:
            wanted[first * CHUNK:(first + count) * CHUNK] = bytes(count * CHUNK)
        self.assertTrue(contents(Path(plan["files"]["folder"], "vda.qcow2")) == wanted)
        return report

    def test_chunks_and_trees_are_lost_alone(self) -> None:
        self.harm(self.node("vda", "00000", "001")["subtree"])
        self.harm_chunks(3, 4, 255, *range(600, 760, 2))
        with self.fails("CORRUPT", "--salvage"):
            self.vm.restore()
        with self.fails("REFUSED", "--accept-loss"):
            self.salvage(self.plan(accepts_loss=False))
        self.salvage(self.plan(), (3, 2), (255, 257), *((at, 1) for at in range(600, 760, 2)))

    def test_another_targets_other_point_has_the_blocks(self) -> None:
        self.backup(self.data[:SEGMENT], self.other)
        self.harm_chunks(3, 300)
        self.vm.work("VERIFY")
        with self.fails("CORRUPT", "--salvage"):
            self.vm.restore()
        self.vm.settings["other_targets"] = [self.other.target]
        self.assertEqual(self.salvage(self.plan(), (300, 1))["other_targets_bytes"], CHUNK)

    def test_the_disks_outlive_definition_and_manifest(self) -> None:
        names = ["domain.xml", "hvcluster-vm.json"]
        for name in names:
            self.harm(self.node(name)["content"][0])
        self.assertEqual(self.salvage(self.plan())["lost_files"], names)

    def test_a_checkpoint_keeps_the_losses(self) -> None:
        self.harm_chunks(3, 700)
        plan = self.plan()
        checkpoint = Path(plan["files"]["folder"], "vda.qcow2.checkpoint")
        bucket = self.enterContext(far_bucket(self.target))
        self.vm.target |= bucket.settings
        self.vm.settings["slice_ms"] = 1
        with subprocess.Popen([self.vm.program, "restore"], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as child:
            bucket.interfere = lambda *_: child.kill() if checkpoint.exists() and checkpoint.read_text() else None
            child.communicate(self.vm.request({}, plan=plan))
        self.assertEqual(child.returncode, -9)
        bucket.interfere = lambda *_: None
        self.harm_chunks(3)  # heals it, so only the checkpoint knows of the loss
        self.salvage(plan, (3, 1), (700, 1))
