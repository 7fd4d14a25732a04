"""hypervisord alone, between two real hosts: what the cluster's tests cannot time so exactly.

tests/hvdrive plays clusterd. The migrations are slowed down, so that there is a middle to hit.
"""

import itertools
import re
import subprocess
import time

import pytest

from conftest import SANITIZERS, bindir, lab_name, sanitized, sanitizer_reports
from labkit import PATIENCE, Lab, wait_until

HVDRIVE = "/run/lab/build/tests/hvdrive/hvdrive"
HYPERVISORD = "/run/lab/build/libexec/hypervisord"
URI = "qemu+tls://host2/system"
NUMBERS = itertools.count(1)


@pytest.fixture(scope="module")
def lab():
    """Two hosts for all tests of this file: none of them leaves anything behind."""
    made = Lab(lab_name(), bindir=bindir(),
               env=SANITIZERS if sanitized() else "")
    made.down()
    made.up(2)
    yield made
    crashes = sanitizer_reports(made)
    made.down()
    assert not crashes, crashes


class Drive:
    """An hvdrive that takes commands while it runs. Each of its waits has a limit."""

    def __init__(self, lab, host, *commands):
        self.process = lab.start(host, HVDRIVE, HYPERVISORD, "--run-dir", "/run/hvdrive",
                                 stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.output = ""
        self.send("until complete", *commands)

    def send(self, *commands):
        limit = f" {PATIENCE * 1000}"
        self.process.stdin.write("".join(line + limit * line.startswith(("wait", "until")) + "\n" for line in commands))
        self.process.stdin.flush()

    def read_until(self, text):
        while text not in self.output:
            line = self.process.stdout.readline()
            assert line, f"no {text!r} in:\n{self.output}"
            self.output += line

    def end(self, *commands):
        """All of its output."""
        self.send(*commands)
        self.process.stdin.close()
        self.output += self.process.stdout.read()
        assert self.process.wait(PATIENCE) == 0, self.output
        return self.output


def drive(lab, host, *commands):
    return Drive(lab, host).end(*commands)


def set_speed(lab, name, mib_per_s, check=True):
    lab.exec("host1", "virsh", "-q", "migrate-setspeed", name, mib_per_s, check=check)


def begin_migration(lab, name, uuid, *commands):
    """Returns host1's Drive when the guest's memory is on its way."""
    source = Drive(lab, "host1", f"migrate {uuid} {name} {URI}", *commands)
    wait_until(lambda: re.search(r"Memory processed: +[\d.]+ MiB", lab.exec("host1", "virsh", "domjobinfo", name).stdout), PATIENCE,
               "memory is on its way")
    return source


def outlive_hypervisord(lab, name, uuid):
    """Returns the Drive of a second hypervisord, which has found the migration of the first."""
    begin_migration(lab, name, uuid).end("kill", "quit")
    source = Drive(lab, "host1", f"migrate {uuid} {name} {URI}", "wait 1")
    source.read_until("progress 1")
    return source


def freeze_libvirtd(lab, host, source):
    """For 6 s, and on the source until hypervisord has noticed it."""
    lab.signal(host, "libvirtd", "STOP")
    try:
        time.sleep(6)
        if host == "host1":
            source.read_until("health ill")
    finally:
        lab.signal(host, "libvirtd", "CONT")


@pytest.fixture
def guest(lab):
    """A Linux guest on host1 whose migration takes minutes until a test speeds it up: name and UUID."""
    if lab.exec("host1", "test", "-x", HVDRIVE, check=False).returncode:
        pytest.skip("hvdrive is not built (make check builds it)")
    name = f"slow{next(NUMBERS)}"
    [path] = lab.mkguest(name, mem=256)
    drive(lab, "host1", f"start {path}", "wait 1", "expect 1 OK RUNNING")
    wait_until(lambda: lab.beats(name), PATIENCE, "the guest has booted")
    set_speed(lab, name, 1)
    uuid = re.search("<uuid>(.*)</uuid>", lab.exec("host1", "cat", path).stdout).group(1)
    yield name, uuid
    for host in lab.hosts:
        drive(lab, host, f"destroy {uuid} {name}", "wait 1", "expect 1 OK ABSENT")


def states(lab, name):
    """The state of the guest on each host where it is."""
    found = {}
    for host in lab.hosts:
        text = lab.exec(host, "virsh", "-q", "domstate", name, check=False)
        if text.returncode == 0:
            found[host] = text.stdout.strip()
    return found


def assert_arrived(lab, name):
    """The job ends with the source's QEMU, a moment before libvirt drops the domain (hypervisor/migration/handover.h)."""
    assert lab.guests()[name] == ["host2"] and states(lab, name)["host2"] == "paused"
    wait_until(lambda: states(lab, name) == {"host2": "paused"}, PATIENCE, "the source's libvirt has dropped the domain")


def test_a_migration_that_outlives_hypervisord_is_waited_for(lab, guest):
    name, uuid = guest
    source = outlive_hypervisord(lab, name, uuid)
    set_speed(lab, name, 1000)
    source.end("expect 1 OK ABSENT")
    assert_arrived(lab, name)   # paused until it is told to run
    drive(lab, "host2", f"resume {uuid} {name}", "wait 1", "expect 1 OK RUNNING")
    assert states(lab, name) == {"host2": "running"}


def test_a_later_look_sees_that_a_guest_is_arriving(lab, guest):
    """And that copy is killed, not asked to end: if its source had died, libvirt would wait for it for ten seconds."""
    name, uuid = guest
    source = begin_migration(lab, name, uuid, "wait 1")
    drive(lab, "host2", f"probe {uuid} {name}", "wait 1", "expect 1 OK INCOMING")
    drive(lab, "host2", f"destroy {uuid} {name}", "wait 1", "expect 1 OK ABSENT")
    log = lab.exec("host2", "cat", f"/var/log/libvirt/qemu/{name}.log").stdout
    assert "-incoming" in log and "terminating on signal" not in log, log
    source.end()
    assert set(states(lab, name)) == {"host1"}


def test_a_migration_can_be_cancelled_and_has_a_deadline(lab, guest):
    name, uuid = guest
    drive(lab, "host1",
          f"migrate {uuid} {name} {URI}", "until progress", "sleep 500", "cancel 1", "wait 1",
          "expect 1 CANCELLED RUNNING",
          f"migrate {uuid} {name} {URI} 1500", "wait 2", "expect 2 TIMEOUT RUNNING",
          f"migrate {uuid} {name} {URI}", "sleep 700", f"destroy {uuid} {name}", "wait 3", "wait 4",
          "expect 3 SUPERSEDED RUNNING", "expect 4 OK ABSENT")
    assert states(lab, name) == {}


@pytest.mark.parametrize("host", ["host1", "host2"], ids=["source", "destination"])
def test_libvirtd_killed_in_a_migration(lab, guest, host):
    """It is tried again and succeeds, or the guest stays where it was: once, in either case."""
    name, uuid = guest
    source = begin_migration(lab, name, uuid, "wait 1")
    lab.signal(host, "libvirtd")
    source.send("quit")

    def ended():
        set_speed(lab, name, 1000, check=False)     # each new try begins at the low speed
        return source.process.poll() is not None
    wait_until(ended, PATIENCE, "the job has ended", step=1)
    out = source.end()
    if "result 1 attempt 1 OK ABSENT" in out:
        assert_arrived(lab, name)
    else:
        assert "result 1 attempt 1 HYPERVISOR RUNNING" in out, out
        wait_until(lambda: states(lab, name) == {"host1": "running"}, PATIENCE, "the guest on its host only")


@pytest.mark.parametrize("host", ["host1", "host2"], ids=["source", "destination"])
def test_libvirtd_frozen_in_a_migration(lab, guest, host):
    name, uuid = guest
    source = begin_migration(lab, name, uuid, "wait 1")
    set_speed(lab, name, 20)
    freeze_libvirtd(lab, host, source)
    out = source.end()
    assert "result 1 attempt 1 OK ABSENT" in out, out
    assert ("health ill" in out) == (host == "host1")
    assert_arrived(lab, name)


def test_libvirtd_frozen_in_a_migration_that_outlived_hypervisord(lab, guest):
    """Nobody holds the call any more, and the one that looks loses its connection: that is not the end of the migration."""
    name, uuid = guest
    source = outlive_hypervisord(lab, name, uuid)
    set_speed(lab, name, 12)
    freeze_libvirtd(lab, "host1", source)
    source.end("expect 1 OK ABSENT")
    assert_arrived(lab, name)
