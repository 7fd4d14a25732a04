# SPDX-License-Identifier: GPL-2.0-or-later
"""A revert is judged by what it brings back, before the VM is stopped."""

import re

import pytest

from support import restart_libvirtd

EMULATOR = "/srv/vms/emulator"
# On a host with that file, QEMU offers no BMI2.
WRAPPER = """#!/bin/bash
[ -e /etc/without-bmi2 ] || exec /usr/bin/qemu-system-x86_64 "$@"
for word; do
    [ "$before" = -cpu ] && word+=,bmi2=off
    words+=("$word") before=$word
done
exec /usr/bin/qemu-system-x86_64 "${words[@]}" -global x86_64-cpu.bmi2=off
"""


@pytest.fixture(autouse=True)
def no_kvm(monkeypatch):
    """Only an emulated processor can differ between the hosts of one machine."""
    monkeypatch.setenv("LAB_NO_KVM", "1")


def start_db(lab, cluster, mem=None, edit=lambda xml: xml):
    [path] = lab.mkguest("db", mem=mem, options=["--tiny", "--accel", "qemu"])
    lab.give_disk("db")
    file = lab.shared / "db.xml"
    file.write_text(edit(file.read_text()))
    cluster.run("vm", "add", path, "--stopped", "--wait")
    cluster.run("vm", "start", "db", "host1", "--wait")


def boot_anew(cluster):
    cluster.run("vm", "stop", "db", "--force", "--wait")
    cluster.run("vm", "start", "db", "--wait")


def refusal(lab, cluster, snapshot, *options):
    """The dry run and the command refuse alike, and the guest's process stays."""
    before = lab.run("guests")
    dry, real = (cluster.run("vm", "snapshot", "revert", "db", snapshot, *options, last, check=False) for last in ("--dry-run", "--wait"))
    assert real.returncode and dry.returncode == real.returncode, dry.stderr + real.stderr
    cause = real.stderr.splitlines()[0].removeprefix("hvcluster: ")
    assert cause in dry.stdout + dry.stderr and lab.run("guests") == before
    return cause


@pytest.mark.hosts(2)
@pytest.mark.parametrize("mode", ["host-model", "maximum"])
def test_memory_goes_only_to_a_host_with_its_processor(lab, cluster, mode):
    def with_cpu(xml):
        cpu = f"<cpu mode='{mode}'><feature policy='disable' name='apic'/></cpu>"
        return re.sub("<cpu .*</cpu>", cpu, xml, flags=re.S).replace("/usr/bin/qemu-system-x86_64", EMULATOR)

    (lab.shared / "emulator").write_text(WRAPPER)
    (lab.shared / "emulator").chmod(0o755)
    lab.exec("host2", "sh", "-ec", """touch /etc/without-bmi2
        sed -i "/property name='bmi2'/s/true/false/" /var/cache/libvirt/qemu/capabilities/*.xml""")
    restart_libvirtd(lab, cluster, "host2")
    start_db(lab, cluster, edit=with_cpu)
    cluster.run("vm", "snapshot", "create", "db", "warm", "--with-memory", "--wait")
    cluster.run("vm", "set", "db", "live_migration=off")
    cluster.run("host", "drain", "host1", "--wait")
    cluster.wait_running(["db"])
    assert re.search("host2: .*bmi2", refusal(lab, cluster, "warm"))

    cluster.run("host", "resume", "host1")
    cluster.run("vm", "stop", "db", "--force", "--wait")
    cluster.run("vm", "start", "db", "host2", "--wait")
    cluster.run("vm", "snapshot", "revert", "db", "warm", "--wait")
    assert lab.guests()["db"] == ["host1"]


@pytest.mark.hosts(1)
def test_size_and_devices_are_those_of_the_memory(lab, cluster):
    def counted():
        return cluster.nodes()["host1"]["mem_used_mib"]

    start_db(lab, cluster, mem=256)
    cluster.run("vm", "snapshot", "create", "db", "large", "--wait")
    cluster.run("vm", "set", "db", "memory=64M", "--wait")
    cluster.run("vm", "snapshot", "create", "db", "warm", "--with-memory", "--wait")
    cluster.run("vm", "snapshot", "revert", "db", "warm", "--wait")
    assert counted() == 256 and re.search(r"Max memory: +262144", lab.exec("host1", "virsh", "dominfo", "db").stdout)
    cluster.run("vm", "save", "db", "--wait")
    cluster.run("vm", "start", "db", "--wait")
    assert counted() == 256
    boot_anew(cluster)
    assert counted() == 64

    [path] = lab.mkguest("rest", mem=cluster.nodes()["host1"]["mem_mib"] - 128, options=["--tiny", "--accel", "qemu"])
    cluster.run("vm", "add", path, "--wait")
    assert "no room for 256 MiB" in refusal(lab, cluster, "warm")
    assert "no room for 256 MiB" in refusal(lab, cluster, "large")
    cluster.run("vm", "stop", "rest", "--force", "--wait")

    xml = cluster.run("vm", "show", "db", "--xml").stdout
    lab.exec("host1", "install", "-d", "-m", "777", "/srv/vms/printer")
    port = "<parallel type='file'><source path='/srv/vms/printer/out'/></parallel></devices>"
    (lab.shared / "with.xml").write_text(xml.replace("</devices>", port))
    cluster.run("vm", "edit", "db", "/srv/vms/with.xml", "--wait")
    boot_anew(cluster)
    (lab.shared / "without.xml").write_text(xml)
    cluster.run("vm", "edit", "db", "/srv/vms/without.xml", "--wait")
    cluster.run("vm", "snapshot", "create", "db", "plugged", "--with-memory", "--wait")
    boot_anew(cluster)
    lab.exec("host1", "rm", "-r", "/srv/vms/printer")
    assert "/srv/vms/printer" in refusal(lab, cluster, "plugged")
    cluster.run("vm", "snapshot", "revert", "db", "plugged", "--without-memory", "--wait")
