# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests of ./repository: which parts of a VM a point holds, and which identity a restored VM gets."""
import subprocess
import time
from pathlib import Path
from typing import Any
from unittest import mock
from xml.etree import ElementTree

from repository_cases import CHUNK, SEGMENT, Case, noise
from vm_backup import UUID, Message, contents

MAC = "52:54:00:12:34:56"


class Contents(Case):
    def change_xml(self, before: str, text: str) -> None:
        """Inserts the text into the VM's definition."""
        self.enterContext(mock.patch.object(self.vm, "xml", return_value=self.vm.xml().replace(before, text + before, 1)))

    def restore_as(self, name: str) -> tuple[ElementTree.Element, Path]:
        """The new VM's definition and folder. Without a name the VM keeps its identity."""
        plan: Message = {**self.vm.plan(name=name)["plan"], "state_dir": str(self.folder)}
        self.vm.call("restore", "", {}, plan=plan)
        return ElementTree.fromstring(plan["xml"]), Path(plan["files"]["folder"])

    def test_a_copy_shares_no_identity_and_no_disk(self) -> None:
        def facts(xml: ElementTree.Element) -> tuple[str | None, list[str], list[str]]:
            return (xml.findtext("uuid"), [mac.attrib["address"] for mac in xml.iterfind("devices/interface/mac")],
                    [source.attrib["file"] for source in xml.iterfind("devices/disk/source")])

        self.vm.disks["vdb"] = left_out = self.folder / "vdb.raw"
        left_out.write_bytes(noise(2, 1))
        self.change_xml("</devices>", f"<interface type='bridge'><mac address='{MAC}'/><source bridge='br0'/></interface>")
        self.backup(noise(1, 1), skipped_disks=["vdb"])
        left_out.write_bytes(noise(3, 1))

        xml, folder = self.restore_as("")
        self.assertEqual(facts(xml), (UUID, [MAC], [str(folder / "vda.qcow2"), str(left_out)]))
        seen = {UUID, MAC}
        for name in "one", "two":
            xml, folder = self.restore_as(name)
            uuid, [mac], files = facts(xml)
            self.assertEqual((xml.findtext("name"), files), (name, [str(folder / "vda.qcow2")]))
            self.assertTrue(uuid and seen.isdisjoint({uuid, mac}))
            seen |= {str(uuid), mac}
        self.assertTrue(left_out.read_bytes() == noise(3, 1))

    def test_nvram_and_seed_come_back(self) -> None:
        files = {"nvram.fd": noise(2, 100), "seed.iso": noise(3, 90)}
        own = self.own_folder()
        for name, data in files.items():
            (own / name).write_bytes(data)
        self.change_xml("</os>", f"<loader readonly='yes' type='pflash'>/code.fd</loader><nvram>{own}/nvram.fd</nvram>")
        self.change_xml("</devices>", f"<disk type='file' device='cdrom'><driver type='raw'/><source file='{own}/seed.iso'/>"
                                      "<target dev='sda' bus='sata'/><readonly/></disk>")
        point = self.backup(noise(1, 1))
        for name in files:
            (own / name).unlink()

        xml, folder = self.restore_as("")
        self.assertEqual(xml.findtext("os/nvram"), str(folder / "nvram.fd"))
        self.assertIsNotNone(xml.find(f"devices/disk[@device='cdrom']/source[@file='{folder}/seed.iso']"))
        for name, data in files.items():
            self.assertTrue((folder / name).read_bytes() == data == self.vm.restic("--no-lock", "dump", point["snapshot"], f"/{name}"))

    def test_disks_come_go_and_change_their_size(self) -> None:
        held = {}
        for disks in ({"vda": noise(1, 3)[:-512]}, {"vda": noise(1, 3) + bytes(SEGMENT), "vdb": noise(2, 2)},
                      {"vda": noise(2, 2), "vdb": noise(1, 2)}, {"vda": noise(2, 1)}):
            self.vm.disks = {name: self.folder / f"{name}.raw" for name in disks}
            for name, data in disks.items():
                self.vm.disks[name].write_bytes(data)
            held[self.backup()["id"]] = disks
        for point, disks in held.items():
            self.assertTrue({name: contents(image) for name, image in self.vm.restore(point).items()} == disks)

    def test_a_disk_that_cannot_be_stored_makes_no_point(self) -> None:
        point = self.backup(noise(1, 2))
        xml, overlay = self.vm.xml(), self.folder / "overlay.qcow2"
        subprocess.run(["qemu-img", "create", "-q", "-u", "-f", "qcow2", "-b", "gone", "-F", "raw", overlay, "1M"], check=True)
        for rc, words, disk in (
                ("REFUSED", "encrypted", f"type='file'><source file='{overlay}'><encryption format='luks'/></source>"),
                ("REFUSED", "passed through", f"type='block' device='lun'><source dev='{overlay}'/>"),
                ("REFUSED", "only while the VM runs", "type='network'><driver type='qcow2'/><source protocol='rbd' name='pool/image'/>"),
                ("IO", "in no Ceph storage", "type='network'><source protocol='rbd' name='pool/image'/>"),
                ("IO", f"vdb: {self.folder}/gone does not exist", f"type='file'><source file='{self.folder}/gone'/>"),
                ("IO", "cannot open disk vdb", f"type='file'><driver type='qcow2'/><source file='{overlay}'/>")):
            with self.subTest(disk):
                changed = xml.replace("</devices>", f"<disk {disk}<target dev='vdb'/></disk></devices>")
                with self.fails(rc, words):
                    self.vm.call("work", "BackupResult", {}, xml=changed)
                self.assertIn("leaves out disk vdb", self.vm.call("work", "BackupResult", {"skipped_disks": ["vdb"]}, xml=changed)["text"])
        self.assert_whole(point)

    def make_image(self, name: str, *options: str, ending: str = "flush") -> Path:
        image = self.vm.disks["vda"] = self.folder / name
        subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", *options, image, "1M"], check=True)
        subprocess.run(["qemu-io", "-c", "write -q -P 7 0 512k", "-c", "flush", "-c", ending, image])
        return image

    def test_a_damaged_layer_makes_no_point_but_a_crash_does(self) -> None:
        base = self.make_image("base.qcow2")
        dirty = self.make_image("dirty.qcow2", "-o", "lazy_refcounts=on", "-b", str(base), "-F", "qcow2", ending="sigraise 9")
        with base.open("r+b") as file:      # the first entry of the L2 table, whose cluster then leaks
            file.seek(4 << 16)
            file.write(bytes(8))
        self.assertEqual([subprocess.run(["qemu-img", "check", image], capture_output=True).returncode for image in (base, dirty)], [3, 2])
        point = self.backup()
        for image in base, dirty:
            whole = image.read_bytes()
            for length in 0, 3 << 16, 4 << 16, len(whole) - (1 << 16):
                image.write_bytes(whole[:length])
                with self.subTest(f"{image.name} {length}"), self.fails("CORRUPT", f"vda is damaged: {image}"):
                    self.vm.work("READ")
            image.write_bytes(whole)
        self.assert_whole(point)

    def test_many_leaked_clusters_are_no_damage(self) -> None:
        image = self.vm.disks["vda"] = self.folder / "leaky.qcow2"
        subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", "-o", "cluster_size=512,preallocation=metadata", image, "16M"],
                       check=True)
        with image.open("r+b") as file:     # the whole L1 table: qemu-img prints a line for each cluster
            file.seek(int.from_bytes(file.read(48)[40:], "big"))
            file.write(bytes(4096))
        self.assertEqual(subprocess.run(["qemu-img", "check", image], capture_output=True).returncode, 3)
        self.assertEqual([self.backup(full_run=run)["consistency"] for run in (0, 1)], ["stopped"] * 2)

    def test_a_full_backup_stores_a_damaged_disk_and_the_last_sound_point_stays(self) -> None:
        image = self.make_image("disk.qcow2")
        job: dict[str, Any] = {"job": "nightly", "keep": {"last": 1}}
        whole, sound, stored = image.read_bytes(), self.backup(**job), []
        refcount = (2 << 16) + 2 * 5        # of the first cluster with data
        for damaged in whole[:refcount] + bytes(2) + whole[refcount + 2:], whole[:79] + b"\2" + whole[80:], whole[:-(2 << 16)]:
            image.write_bytes(damaged)
            self.assertIn("warning: disk vda is damaged", self.vm.work("READ", full_run=1)["text"])
            stored.append(self.backup(full_run=1))
            self.assertEqual((stored[-1]["consistency"], stored[-1]["newest_good_s"]), ("disk-damaged", sound["time_s"]))
            with self.fails("CORRUPT", "--full"):
                self.vm.work("READ", **job)
        self.assertEqual(self.vm.plan()["point"]["id"], sound["id"])
        subprocess.run(["qemu-img", "check", "-r", "all", image], capture_output=True)
        image.write_bytes(image.read_bytes().ljust(len(whole), b"\0"))      # sound tables, and zeros for the lost data
        self.assert_whole(sound, *stored, self.backup(**job))

    def test_the_bandwidth_holds(self) -> None:
        self.backup(noise(1, 1))
        self.vm.target["bytes_per_s"] = 100 * CHUNK
        self.vm.disks["vda"].write_bytes(noise(2, 200))
        begun = time.monotonic()
        self.vm.work("READ")
        self.assertGreater(time.monotonic() - begun, 2)
