"""A guest on KVM itself. Other tests take KVM for tiny guests where it exists, but pass on emulation as well."""

import contextlib
import os
import subprocess
from pathlib import Path

import pytest

from labkit import PATIENCE, read_beats, wait_until
from support import assert_alive, assert_once, boots

NAME = "onkvm"
GUESTS = Path(__file__).resolve().parents[1] / "lab/guest/build"


@pytest.fixture
def working_kvm(tmp_path):
    """Asks QEMU alone, so that a fault of the product is never taken for one of the machine."""
    if not os.access("/dev/kvm", os.W_OK) or os.environ.get("LAB_NO_KVM"):
        pytest.skip("this machine has no /dev/kvm, or LAB_NO_KVM is set")
    rom, log = Path(subprocess.check_output([GUESTS], text=True).strip()) / "tiny.rom", tmp_path / "serial"
    command = ["qemu-system-x86_64", "-accel", "kvm", "-cpu", "qemu64", "-m", "2", "-nodefaults", "-display", "none", "-bios", rom,
               "-serial", f"file:{log}"]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as qemu:
        with contextlib.suppress(TimeoutError):
            wait_until(lambda: read_beats(log) or qemu.poll() is not None, PATIENCE, "a heartbeat")
        qemu.kill()
        said = qemu.stderr.read().strip()
    if not read_beats(log):
        pytest.skip(f"this machine's KVM cannot run the tiny guest: {said or 'it stays silent'}")


def assert_on_kvm(lab, cluster, host):
    """By the kernel's word: the guest's QEMU has a vCPU of KVM open."""
    assert_once(lab, cluster, [NAME])
    (there, _, pid), = (line.split() for line in lab.run("guests").splitlines())
    assert there == host
    assert any(os.readlink(fd).startswith("anon_inode:kvm-vcpu") for fd in Path(f"/proc/{pid}/fd").iterdir() if fd.exists())
    assert_alive(lab, [NAME])


@pytest.mark.telling
def test_a_guest_starts_migrates_fails_over_and_returns_to_its_memory(working_kvm, lab, cluster):
    xml, = lab.mkguest(NAME, tiny=True, options=["--accel", "kvm"])
    lab.give_disk(NAME)
    cluster.run("vm", "add", xml, "--stopped")
    cluster.run("vm", "start", NAME, "host2", "--wait")
    assert_on_kvm(lab, cluster, "host2")

    cluster.run("vm", "migrate", NAME, "host3", "--wait")
    assert_on_kvm(lab, cluster, "host3")
    first, = boots(lab, NAME)

    before = lab.beats(NAME)[-1].n
    cluster.run("vm", "snapshot", "create", NAME, "warm", "--with-memory", "--wait")
    after = lab.beats(NAME)[-1].n

    lab.off("host3")
    survivor, = wait_until(lambda: lab.guests().get(NAME), PATIENCE, "the guest runs elsewhere")
    assert_on_kvm(lab, cluster, survivor)
    assert len(boots(lab, NAME)) == 2

    heard = len(lab.beats(NAME))
    cluster.run("vm", "snapshot", "revert", NAME, "warm", "--yes", "--wait")
    resumed = wait_until(lambda: [beat for beat in lab.beats(NAME)[heard:] if beat.boot == first], PATIENCE, "the first boot goes on")
    assert before < resumed[0].n <= after + 3       # a line may have been under way
