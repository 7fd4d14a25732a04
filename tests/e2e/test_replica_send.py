"""The sender of a replica and its supervision, with real QEMU and the real keeper, but without a cluster."""

import os
import re
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from backups import TARGET, bitmaps, write
from duties import CA, Hypervisord, install
from labkit import PATIENCE, wait_until
from snapshots import RESTART_AGENT
from vm_backup import Vm, answer_of, pack
from vm_replica import edited_state, rot

VM = "web"
MIB, BLOCK = 1 << 20, 1 << 16
GRANT = {"ca": CA, "storages": [{"from": "west", "to": "/srv/vms/west"}]}
pytestmark = pytest.mark.hosts(1)


class Replica:
    """A guest that runs, and its copy. A tiny one's disk of 16 MiB begins with 8 MiB that do not compress."""

    def __init__(self, lab, build, **guest):
        install(lab, build)
        lab.mkguest(VM, **guest)
        self.lab, self.disk = lab, lab.shared / f"{VM}.qcow2"
        if guest.get("tiny"):
            lab.give_disk(VM)
            (lab.shared / "raw").write_bytes(os.urandom(8 * MIB) + bytes(8 * MIB))
            subprocess.run(["qemu-img", "convert", "-O", "qcow2", lab.shared / "raw", self.disk], check=True)
        self.boot_xml = (lab.shared / f"{VM}.xml").read_text()
        # A copy cannot have the lab's boot files.
        self.xml = re.sub(r"<(loader|kernel|initrd|cmdline|serial|sysinfo)\b.*?</\1>", "", self.boot_xml, flags=re.S)
        self.uuid = re.search("<uuid>(.*)</uuid>", self.xml)[1]
        self.duty = {"uuid": self.uuid, "name": VM, "link": "ab" * 16, "term": 1, "serial": 1}
        self.sender, self.keeper = Hypervisord(lab, "send"), Hypervisord(lab, "keep")
        self.settings = {"peer": {"name": "west"}, "live": True, "interval_s": 1}
        self.copy_xml = self.plan_copy()
        self.copy = lab.shared / re.search(r"west/[^/]*/vda\.qcow2", self.copy_xml)[0]
        self.keep()
        self.job("start")

    def plan_copy(self):
        (self.lab.shared / "west").mkdir()
        (self.lab.shared / "west/.hvcluster-storage").touch()
        offer = {"word": {"uuid": self.uuid, "name": VM, "link": self.duty["link"], "settings": {}}, "xml": self.xml}
        said = subprocess.check_output(self.lab.command("host1", "/srv/vms/bin/vm-replica", "plan"), timeout=PATIENCE,
                                       input=pack("ReplicaPlanQuery", {"keep": GRANT, "offer": offer}))
        return answer_of("ReplicaPlan", said)["xml"]

    def keep(self, **more):
        self.keeper.ask(replica=self.duty | {"xml": self.copy_xml, "keep": GRANT | more})

    def send(self, **changes):
        self.settings |= changes
        self.sender.ask(replica=self.duty | {"xml": self.xml, "send": self.settings})
        return time.monotonic()

    def withdraw(self, **more):
        since = time.monotonic()
        self.sender.ask(replica=self.duty | more)
        self.sender.report(lambda r: r["released"], since)

    def job(self, word):
        self.sender.job(word, self.uuid, VM, self.boot_xml)

    def redefine(self, old, new):
        self.xml, self.boot_xml = self.xml.replace(old, new), self.boot_xml.replace(old, new)
        self.duty["serial"] += 1

    def has_open_job(self):
        return self.lab.exec("host1", "virsh", "backup-dumpxml", VM, check=False).returncode == 0

    def is_equal(self):
        files = (Path("/srv/vms") / path.relative_to(self.lab.shared) for path in (self.disk, self.copy))
        return self.lab.exec("host1", "qemu-img", "compare", "-qU", *files, check=False).returncode == 0

    def caught_up(self, since):
        """Returns the bytes of all rounds since then."""
        self.sender.round(time.monotonic())
        wait_until(self.is_equal, PATIENCE, "the copy is the disk")
        return sum(r["sent_bytes"] for r in self.sender.reports if r["at"] > since and r["whole"] and not r["problem"])

    def signal(self, name):
        self.lab.exec("host1", "sh", "-c", f"read group session </run/send/replica/{self.uuid}.group; kill -{name} $group")


@pytest.fixture
def replica(request, lab, build):
    made = Replica(lab, build, **getattr(request, "param", {"tiny": True}))
    yield made
    print(lab.exec("host1", "tail", "-n", "5", f"/var/log/libvirt/qemu/{VM}.log").stdout, (lab.shared / "send.log").read_text())
    made.sender.close()
    made.keeper.close()


def test_only_differences_are_sent_whatever_happens_to_the_disk(lab, replica):
    (lab.shared / "delay").write_text("0.05")
    assert 8 * MIB < replica.caught_up(replica.send()) < 8.1 * MIB

    def sent_for(*steps):
        since = time.monotonic()
        for step in steps:
            step()
        return replica.caught_up(since) // BLOCK

    def virsh(*words):
        return lambda: lab.exec("host1", "virsh", *words)

    def writes(*places):
        return lambda: [write(lab, VM, 1 + kib % 255, kib) for kib in places]

    def cut():
        for change in ("--shrink", replica.disk, "7000k"), (replica.disk, "32M"):
            subprocess.run(["qemu-img", "resize", "-q", *change], check=True)
    stop, start = (lambda: (replica.withdraw(), replica.job("destroy"))), (lambda: (replica.job("start"), replica.send()))

    assert sent_for(writes(0, 1000, 5000)) == 0
    idle = bitmaps(lab, VM)
    assert sent_for() == 0 and bitmaps(lab, VM) == idle and len(idle) == 1
    assert sent_for(virsh("blockresize", VM, "vda", "32M"), writes(30000)) == 0
    assert sent_for(stop, cut, start) == 0
    assert sent_for(replica.withdraw, writes(2000), lambda: lab.signal("host1", "qemu-system-x86"),
                    lambda: wait_until(lambda: not lab.guests(), PATIENCE, "QEMU's end"), stop, start) == 0
    subprocess.run(["qemu-io", "-r", "-U", "-c", "read -q -P 216 2000k 4k", replica.copy], check=True)
    assert sent_for(lambda: replica.send(resyncs=1)) == 0 and bitmaps(lab, VM) != idle

    # A planned failover: the point waits for the confirmation.
    replica.withdraw()
    writes(3000)()
    replica.job("destroy")
    since = replica.send(live=False, last_round=7)
    assert not replica.sender.report(lambda r: r["read"], since)["whole"] and not replica.is_equal()
    last = replica.sender.report(lambda r: r["last_round"] == 7, replica.send(confirmed=True))
    wait_until(replica.is_equal, PATIENCE, "the last round is merged")
    assert last["sent_bytes"] < 2 * BLOCK

    replica.withdraw(ended=True)
    wait_until(lambda: b"hvcluster" not in subprocess.check_output(["qemu-img", "info", "-U", replica.disk]), PATIENCE, "no bitmap")


def test_an_idle_vms_copy_is_verified_and_repaired(replica):
    replica.caught_up(replica.send())
    replica.withdraw()
    since = time.monotonic()
    replica.keeper.ask(replica=replica.duty)
    replica.keeper.report(lambda r: r["released"], since)
    rot(replica.copy, MIB)
    with edited_state(replica.copy.with_name(f"{replica.uuid}.replica")) as kept:
        kept["basis"].update(verified_s=1, verify_at=0)
    replica.keep()
    found = replica.keeper.report(lambda r: r["damage"], replica.send())
    assert "has other data" in found["damage"] and not found["whole"]
    replica.keeper.report(lambda r: r["whole"], found["at"])
    assert replica.caught_up(since) < 2 * BLOCK


def test_a_running_vms_damaged_disk_is_not_compared(lab, replica):
    replica.caught_up(replica.send())
    replica.withdraw()
    os.truncate(replica.disk, MIB)
    assert "is cut short" in replica.sender.report(lambda r: r["source_damaged"], replica.send(resyncs=1))["problem"]
    subprocess.run(["qemu-img", "compare", "-U", "-f", "raw", lab.shared / "raw", replica.copy], check=True)


@pytest.mark.parametrize("live", [True, False])
def test_a_changed_original_does_not_reach_the_copy(lab, replica, live):
    """The VM is as after `vm import --instant`."""
    original, good = lab.shared / "original", lab.shared / "raw"
    shutil.copy(good, original)
    replica.job("destroy")
    lab.exec("host1", "qemu-img", "create", "-f", "qcow2", "-F", "raw", "-b", "/srv/vms/original", f"/srv/vms/{VM}.qcow2")
    note = (f"<h:bases xmlns:h='urn:hvcluster:bases'><base overlay='/srv/vms/{VM}.qcow2' file='/srv/vms/original' format='raw' "
            f"original-bytes='{16 * MIB}' original-written='{original.stat().st_mtime_ns}'/></h:bases>")
    replica.redefine("</uuid>", f"</uuid><metadata>{note}</metadata>")
    replica.job("start")
    replica.caught_up(replica.send())
    if not live:
        replica.withdraw()
        replica.job("destroy")
    since = time.monotonic()
    original.write_bytes(os.urandom(16 * MIB))
    if not live:
        replica.send(live=False, confirmed=True, resyncs=1)
    assert "has changed since the import" in replica.sender.report(lambda r: r["source_damaged"], since)["problem"]
    subprocess.run(["qemu-img", "compare", "-U", "-f", "raw", good, replica.copy], check=True)


def test_a_vm_that_runs_on_a_new_image_keeps_its_copy(lab, replica):
    replica.caught_up(replica.send())
    replica.withdraw()
    replica.job("destroy")
    subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", replica.disk, "4M"], check=True)
    replica.job("start")
    for _ in range(2):
        assert "reads zeros" in replica.sender.report(lambda r: r["source_damaged"], replica.send())["problem"]
        replica.withdraw()
    subprocess.run(["qemu-img", "compare", "-U", "-f", "raw", lab.shared / "raw", replica.copy], check=True)
    replica.caught_up(replica.send(resyncs=1))


def test_no_job_of_libvirt_stays_open(lab, replica):
    def while_open(step):
        wait_until(replica.has_open_job, PATIENCE, "libvirt's job")
        step()
        assert not replica.has_open_job()

    def has_tunnel():
        return lab.exec("host1", "pgrep", "-x", "site-tunnel", check=False).returncode == 0

    def stall():
        (lab.shared / "stall").touch()
        wait_until(lambda: not replica.has_open_job(), PATIENCE, "the job's end")

    def lose_hypervisord():
        """The stalled tunnel outlives the sender."""
        (lab.shared / "stall").touch()
        lab.exec("host1", "kill", "-KILL", replica.sender.pid)
        wait_until(lambda: not replica.has_open_job(), 5, "the job's end")
        assert has_tunnel()
        replica.sender = Hypervisord(lab, "send")
        replica.withdraw()
        assert not has_tunnel()
        (lab.shared / "stall").unlink()

    def crash():
        since = time.monotonic()
        replica.signal("KILL")
        assert "killed" in replica.sender.report(lambda r: r["problem"], since)["problem"]

    replica.send(bytes_per_s=100_000)
    while_open(lambda: replica.job("pause"))
    while_open(lambda: (replica.signal("STOP"), replica.job("resume")))
    while_open(crash)
    while_open(lose_hypervisord)
    replica.send()
    while_open(stall)
    (lab.shared / "stall").unlink()
    replica.caught_up(replica.send(bytes_per_s=0))
    assert len(bitmaps(lab, VM)) == 1


def backup_of(lab, replica, **settings):
    backup = Vm(Path("/srv/vms/bin/vm-backup"), Path("/run/send"), TARGET)
    backup.uuid, backup.xml, backup.launcher = replica.uuid, lambda: replica.xml, lab.command("host1")
    backup.settings = {"uri": "qemu:///system"} | settings
    backup.check_target(create=True)
    return backup


def test_a_backup_and_a_replica_take_turns(lab, replica):
    backup = backup_of(lab, replica, slice_ms=1)
    since = replica.send()
    replica.caught_up(since)
    with ThreadPoolExecutor() as pool:
        running = pool.submit(backup.work, "READ", live=True)
        for kib in range(0, 16000, 70):
            write(lab, VM, 1 + kib % 255, kib)
            lab.exec("host1", "virsh", f"domstats {VM} --block;" * 20)     # aborts a QEMU that is formatting a scratch file
            if running.done():
                break
        assert running.result()["draft"]["read_bytes"] >= 8 * MIB
    replica.caught_up(since)
    rounds = [r for r in replica.sender.reports if r["whole"]]
    assert not any(r["problem"] for r in replica.sender.reports[replica.sender.reports.index(rounds[0]):])
    assert max(later["at"] - earlier["at"] for earlier, later in zip(rounds, rounds[1:])) < 10
    assert len(bitmaps(lab, VM)) == 2


@pytest.mark.needs("tests/integration/vm_backup_faulty")
def test_a_backup_whose_target_hangs_gives_way_to_the_replica(build, lab, replica):
    shutil.copy(build / "tests/integration/vm_backup_faulty", lab.shared)
    backup = backup_of(lab, replica, patience_s=200)
    backup.program = Path("/srv/vms/vm_backup_faulty")
    backup.launcher += ["env", "FAULT_PAUSE=>/data/"]
    backup.target["bytes_per_s"] = 100000       # makes packs small, so that one is stored within libvirt's job
    replica.caught_up(replica.send())
    with ThreadPoolExecutor() as pool:
        running = pool.submit(backup.work, "READ", live=True)
        while not running.done():
            write(lab, VM, 1, 9000)
            time.sleep(2)
    assert running.exception().rc == "TRY_AGAIN" and "replica waits" in running.exception().text
    replica.caught_up(replica.send())


def test_a_backup_does_not_wait_for_a_job_that_runs_to_its_end(lab, replica):
    """The guest rewrites its disk faster than the line takes it, until a job stays open beyond its 10 s."""
    backup = backup_of(lab, replica)
    replica.caught_up(replica.send())
    replica.send(bytes_per_s=200)
    write(lab, VM, 1, 0, length="16M")
    job, since, began = None, 0.0, time.monotonic()
    while not job or time.monotonic() - since < 11:
        assert time.monotonic() - began < 150, "no job runs to its end"
        write(lab, VM, 2 + int(time.monotonic() - began), 0, length="16M")
        now = lab.exec("host1", "virsh", "checkpoint-list", VM, "--name", check=False).stdout.strip()
        if now != job:
            job, since = now, time.monotonic()
        time.sleep(1)
    replica.send(bytes_per_s=8)
    began = time.monotonic()
    backup.work("READ", live=True)
    assert time.monotonic() - began < 30
    replica.caught_up(replica.send(bytes_per_s=0))


def test_snapshots_and_new_disks_are_followed(lab, replica):
    base, overlay = replica.disk, lab.shared / "overlay.qcow2"
    replica.caught_up(replica.send())
    replica.withdraw()
    write(lab, VM, 1, 0)
    lab.exec("host1", "virsh", "snapshot-create-as", VM, "--disk-only", "--no-metadata", "--diskspec", "vda,file=/srv/vms/overlay.qcow2")
    write(lab, VM, 2, 1000)
    replica.redefine(base.name, overlay.name)
    replica.disk = overlay
    assert replica.caught_up(replica.send()) < BLOCK

    # A revert. The former bitmap is in the base, and knows nothing of the second write.
    replica.withdraw()
    replica.job("destroy")
    replica.redefine(overlay.name, base.name)
    replica.disk = base
    subprocess.run(["qemu-img", "create", "-q", lab.shared / "new.img", "1M"], check=True)
    replica.redefine("</devices>", "<disk type='file'><driver type='raw'/><source file='/srv/vms/new.img'/>"
                                   "<target dev='vdb' bus='virtio'/></disk></devices>")
    replica.job("start")
    assert "disk vdb cannot keep a bitmap" in replica.sender.report(lambda r: r["problem"], replica.send())["problem"]
    replica.withdraw()
    replica.job("destroy")
    subprocess.run(["qemu-img", "convert", "-O", "qcow2", lab.shared / "raw", lab.shared / "new.img"], check=True)
    replica.redefine("'raw'", "'qcow2'")
    replica.job("start")
    assert 8 * MIB < replica.caught_up(replica.send()) < 8 * MIB + 3 * BLOCK
    subprocess.run(["qemu-img", "compare", "-qU", lab.shared / "raw", replica.copy.with_name("vdb.qcow2")], check=True)


@pytest.mark.parametrize("replica", [{"options": ["--rich"]}], indirect=True, ids=["agent"])
def test_the_guest_is_frozen_on_request_and_once_an_hour(lab, replica):
    """Also long before the next round is due."""
    lab.wait_agent("host1", VM)
    assert not replica.sender.round(replica.send(freeze_timeout_s=90, interval_s=3600))["frozen"]
    since = time.monotonic()
    replica.keep(hold=True, want_frozen=True)
    assert replica.keeper.report(lambda r: r["held"], since)["held_frozen"]
    assert lab.ask_agent("host1", VM, "guest-fsfreeze-status") == "thawed"

    replica.keep()
    replica.withdraw()
    replica.keep(hold=True, want_frozen=True)
    assert not replica.sender.round(replica.send())["frozen"]
    assert sum(r["frozen"] for r in replica.sender.reports) == 1


@pytest.mark.parametrize("replica", [{"options": ["--rich"]}], indirect=True, ids=["agent"])
def test_an_agent_that_restarts_in_a_long_job_stays_in_reach(lab, replica):
    """A frozen job runs to its end, which takes 80 s here. libvirt waits 30 s for that with each of the two events."""
    lab.wait_agent("host1", VM)
    replica.caught_up(replica.send(freeze_timeout_s=90))
    replica.withdraw()
    lab.guest_output("host1", VM, "dd if=/dev/urandom of=/data/noise bs=1M count=16; sync")
    replica.keep(hold=True, want_frozen=True)
    replica.send(bytes_per_s=200_000)
    wait_until(replica.has_open_job, PATIENCE, "a job")
    lab.in_guest("host1", VM, RESTART_AGENT)
    time.sleep(70)
    assert lab.ask_agent("host1", VM, "guest-ping") is not None
    replica.keep()
    replica.caught_up(replica.send(bytes_per_s=0))


def test_the_nvram_is_sent_only_when_it_has_changed(lab, replica):
    def sent_for_new_nvram():
        since, data = time.monotonic(), os.urandom(2 * BLOCK)
        (lab.shared / "new").write_bytes(data)
        (lab.shared / "new").rename(lab.shared / "vars.fd")
        replica.send()
        sent = replica.caught_up(since) + replica.caught_up(time.monotonic())
        wait_until(lambda: any(data in file.read_bytes() for file in replica.copy.parent.glob("*.fd")), PATIENCE, "the copy's NVRAM")
        return sent // BLOCK
    replica.xml = replica.xml.replace("</os>", "<loader readonly='yes' type='pflash'>/usr/share/OVMF/OVMF_CODE.fd</loader>"
                                               "<nvram>/srv/vms/vars.fd</nvram></os>")
    assert sent_for_new_nvram() == 2 + 8 * MIB // BLOCK
    assert sent_for_new_nvram() == 2
