# SPDX-License-Identifier: GPL-2.0-or-later
"""Changing a real guest, from a host on which it does not run."""

import re
import subprocess

import pytest

from inside import Console, boot, fails, kill
from labkit import PATIENCE, wait_until
from support import allow_slow_restarts

FAILED, NOT_FOUND, REFUSED, BAD_INPUT, NO_CAPACITY = 1, 3, 4, 7, 9
MAC = "52:54:00:00:00:42"
PCI_DEVICES = "ls -d /sys/bus/pci/devices/*/virtio*/block/* /sys/bus/pci/devices/*/virtio*/net/* | cut -d/ -f6,8"


class Web:
    """The guest, and commands about it."""

    def __init__(self, lab):
        self.lab = lab
        self.cluster = boot(lab)

    def run(self, line):
        return self.cluster.run(*line.split(), timeout=300).stdout

    def refused(self, line, status, text):
        before = self.xml(), self.files()
        fails(self.cluster.run(*line.split(), check=False, timeout=300), status, text)
        assert (self.xml(), self.files()) == before

    def xml(self):
        return self.run("vm show web --xml")

    def files(self):
        return sorted(path.name for path in self.lab.shared.glob("*.qcow2"))

    def disks(self):
        return {disk["target"]: disk for disk in self.cluster.json("disk", "list", "web")["disks"]}

    def host(self):
        return self.cluster.vms()["web"]["node"]

    def shell(self, script):
        return self.lab.guest_output(self.host(), "web", script).strip()

    def sees(self, script, expected):
        wait_until(lambda: self.shell(f"{script}; true") == expected, PATIENCE, f"{script} gives {expected}")

    def edit(self, script):
        (self.lab.shared / "editor").write_text(script)
        return self.lab.exec("host1", "env", "EDITOR=sh /srv/vms/editor", "TMPDIR=/srv/vms", "hvcluster", "vm", "edit", "web",
                             check=False, timeout=300)

    def wait_booted(self):
        self.cluster.wait_running(["web"], timeout=PATIENCE)
        self.lab.wait_agent(self.host(), "web")


def add_bridge(lab, name, *hosts):
    for host in hosts:
        lab.exec(host, "ip", "link", "add", name, "up", "type", "bridge")


def check_disks(web):
    web.refused("disk add web 40", BAD_INPUT, "unit")
    web.refused("disk add web 8M file=/srv/none/a.qcow2", REFUSED, "folder /srv/none")
    assert "vdb is /srv/vms/web-vdb-" in web.run("disk add web 8M")
    web.sees("cat /sys/block/vdb/size", "16384")
    web.run("disk resize web vdb +8M")
    web.sees("cat /sys/block/vdb/size", "32768")
    web.refused("disk resize web vdb 8M", REFUSED, "shrinking")
    web.run("disk set web vdb iops=500")
    assert re.search(r"total_iops_sec *: 500", web.lab.exec("host2", "virsh", "blkdeviotune", "web", "vdb").stdout)
    web.run("disk add web 4M file=/srv/vms/kept.qcow2")
    web.sees("cat /sys/block/vdc/size", "8192")
    web.run("disk remove web vdb --delete")
    assert web.files() == ["kept.qcow2", "web.qcow2"]
    assert web.shell("ls /sys/block | grep vd").split() == ["vda", "vdc"]


def check_nics(web):
    add_bridge(web.lab, "br7", "host2")
    web.refused("nic add web br7", REFUSED, "on host1: bridge br7 does not exist")
    add_bridge(web.lab, "br7", "host1")
    web.run(f"nic add web br7 mac={MAC}")
    web.sees("ip link set eth0 up; cat /sys/class/net/eth0/address", MAC)
    web.run(f"nic set web {MAC} link=down")
    web.sees("cat /sys/class/net/eth0/carrier", "0")


def check_media(web):
    web.refused("media insert web /srv/vms/a.iso", REFUSED, "file /srv/vms/a.iso")
    (web.lab.shared / "a.iso").write_bytes(b"first".ljust(1 << 20))
    web.run("media insert web /srv/vms/a.iso")
    web.sees("head -c5 /dev/sr0", "first")
    web.run("media eject web --force")
    web.sees("head -c5 /dev/sr0 2>/dev/null", "")


def check_resources(web):
    web.refused("vm set web memory=9T", NO_CAPACITY, "largest host")
    assert "now: vcpus 2" in web.run("vm set web vcpus=2 memory=240M")
    assert web.lab.exec("host2", "virsh", "vcpucount", "web", "--active", "--live").stdout.strip() == "2"
    # Linux 6.12 keeps no room for further CPUs when it is emulated.
    if web.shell("cat /sys/devices/system/cpu/possible") != "0":
        web.sees("grep -c ^processor /proc/cpuinfo", "2")
    wait_until(lambda: "actual 245760" in web.lab.exec("host2", "virsh", "dommemstat", "web").stdout, PATIENCE, "the balloon")
    assert "at the next start: vcpus 1 (now 2), max_memory 320 MiB" in web.run("vm set web vcpus=1 memory=320M")
    assert [web.cluster.vms()["web"][key] for key in ("mem_mib", "vcpus")] == [256, 2]


def check_edit(web):
    fails(web.edit("sed -i 's|<devices>|<titel>x</titel>&|' $1"), BAD_INPUT, "schema")
    [kept] = web.lab.shared.glob("hvcluster-web-*.xml")
    kept.write_text(kept.read_text().replace("titel", "title"))
    assert "at the next start: <title>" in web.run(f"vm edit web /srv/vms/{kept.name}")
    kept.write_text(kept.read_text().replace(">x<", ">y<"))
    web.refused(f"vm edit web /srv/vms/{kept.name}", REFUSED, "changed meanwhile")
    fails(web.edit("sed -i s/pc-q35-7.2/pc-q99/ $1"), BAD_INPUT, "libvirt refuses")
    assert "unchanged" in web.edit("true").stdout


def check_an_edit_unplugs_last(web):
    """The VM has no free port, and vdb is /srv/vms/deaf.qcow2."""
    def replace_vdb(**files):
        disks = "".join(f'<disk type="file"><source file="/srv/vms/{file}"/><target dev="{dev}"/></disk>' for dev, file in files.items())
        return web.edit(f"""perl -0pi -e 's|<disk(?:(?!<disk).)*?deaf.qcow2.*?</disk>|{disks}|s' $1""")

    for name in "xy":
        (web.lab.shared / name).write_bytes(bytes(1 << 20))
    (web.lab.shared / "folder").mkdir()
    fails(replace_vdb(vdx="x", vdy="y"), FAILED, "too few free PCIe ports")
    web.run("disk remove web vdc")
    fails(replace_vdb(vdx="folder"), FAILED, "vdx cannot be attached")
    assert "deaf.qcow2" in web.lab.exec("host2", "virsh", "domblklist", "web").stdout
    assert "vdx attached, vdb detached, vdy attached" in replace_vdb(vdx="x", vdy="y").stdout


@pytest.mark.telling
@pytest.mark.hosts(2)
def test_a_new_disk_is_written_from_the_console_and_top_shows_it(lab):
    def is_writing():
        figures = web.cluster.json("vm", "show", "web")["statistics"]
        return figures and figures["figures"]["disk_write_bytes_per_s"]["now"]

    web = Web(lab)
    web.run("disk add web 8M")
    web.sees("cat /sys/block/vdb/size", "16384")
    console = Console(lab, "host1")
    console.type("while echo typed | dd of=/dev/vdb conv=fsync 2>/dev/null; do echo wrote-$((6 * 7)); sleep 1; done")
    console.expect("wrote-42")
    console.leave()
    assert web.shell("head -n 1 /dev/vdb") == "typed"
    wait_until(lambda: "\nweb " in web.run("top") and is_writing(), PATIENCE, "the guest's writes are measured", step=1)


@pytest.mark.hosts(2)
def test_changes_apply_live_and_outlive_a_restart(lab):
    web = Web(lab)
    for check in check_disks, check_nics, check_media, check_resources, check_edit:
        check(web)
    addresses = web.shell(PCI_DEVICES)
    web.run("vm stop web --force --wait")
    web.run("disk resize web vdc 12M")
    web.run("vm start web --on host1 --wait")
    web.wait_booted()
    assert web.shell(PCI_DEVICES) == addresses
    assert "24576" in web.shell("cat /sys/block/vd*/size").split()
    assert web.cluster.vms()["web"]["mem_mib"] == 320


@pytest.mark.hosts(2)
def test_failed_changes_leave_nothing_and_delete_nothing(lab):
    web = Web(lab)
    web.cluster.run("vm", "add", *lab.mkguest("deaf", tiny=True, mem=16), "--stopped", "--wait")
    web.run("disk add deaf 4M file=/srv/vms/deaf.qcow2")
    web.refused("disk attach web /srv/vms/deaf.qcow2", REFUSED, "is that of VM deaf")
    web.run("vm start deaf --wait")
    web.refused("disk remove deaf vda --delete", REFUSED, "has not released vda")
    web.run("vm stop deaf --force --wait")
    web.run("disk remove deaf vda")
    web.refused("disk add web 4M file=/srv/vms/deaf.qcow2", REFUSED, "exists already")
    web.run("disk attach web /srv/vms/deaf.qcow2")
    for host in lab.hosts:
        lab.exec(host, "sh", "-ec", "mkdir /tmp/small; mount -t tmpfs -o size=64k none /tmp/small")
    web.refused("disk add web 1G file=/tmp/small/a.qcow2", FAILED, "No space")
    assert lab.exec("host2", "ls", "/tmp/small").stdout == ""
    web.run("vm pause web --wait")
    web.refused("disk remove web vdb --delete", REFUSED, "paused")
    assert "still has 256 MiB" in web.run("vm set web memory=240M")
    web.run("vm resume web --wait")
    while web.cluster.run("disk", "add", "web", "1M", check=False).returncode == 0:
        pass
    web.refused("disk add web 1M", FAILED, "stop the VM")
    check_an_edit_unplugs_last(web)


@pytest.mark.hosts(2)
def test_changes_go_with_snapshots_of_other_tools_and_migration(lab):
    web = Web(lab)
    lab.exec("host2", "sh", "-c", "virsh snapshot-create-as web b --disk-only --no-metadata --diskspec vda,file=/srv/vms/top.qcow2;"
             "hvcluster vm set web vcpus=2 || hvcluster vm set web vcpus=2")
    assert web.disks()["vda"]["source"] == "/srv/vms/top.qcow2"
    for bridge in "br7", "br8":
        add_bridge(lab, bridge, *lab.hosts)
    nic = '<interface type="bridge"><source bridge="br7"/><model type="virtio"/></interface>'
    assert "attached" in web.edit(f"sed -i 's|<devices>|&{nic}|' $1").stdout
    web.run("nic set web 1 bridge=br8")
    assert "vnet" in lab.exec("host2", "ip", "link", "show", "master", "br8").stdout
    web.run("vm migrate web host1 --wait")
    web.run("nic remove web 1")
    web.sees("ls /sys/class/net", "lo")
    for name in "one", "two":
        (lab.shared / f"{name}.iso").write_bytes(name.encode().ljust(1 << 20))
    web.run("media insert web /srv/vms/one.iso")
    web.sees("head -qc3 /dev/sr*", "one")
    web.shell("sleep 999 <$(ls /dev/sr*) >/dev/null 2>&1 &")
    web.refused("media insert web /srv/vms/two.iso", FAILED, "--force")
    web.run("media insert web /srv/vms/two.iso --force")
    web.sees("killall -q sleep; head -qc3 /dev/sr*", "two")
    web.run("disk remove web sda")
    web.run("media insert web /srv/vms/one.iso")
    web.sees("head -qc3 /dev/sr*", "one")
    web.refused("media eject web", FAILED, "disk remove")


def test_a_disk_is_added_once_whoever_dies(lab):
    """A stopped QEMU holds the task in the step that attaches the disk."""
    web = Web(lab)
    web.cluster.protect()
    allow_slow_restarts(web.cluster)
    for count, victim in enumerate(["hypervisord", "clusterd", "libvirtd", "qemu-system-x86_64", "host"], 2):
        host = web.host()
        web.cluster.host = next(other for other in lab.hosts if other != host)
        qemu = lab.exec(host, "cat", "/run/libvirt/qemu/web.pid").stdout.strip()
        lab.exec(host, "kill", "-STOP", qemu)
        command = lab.start(web.cluster.host, "hvcluster", "disk", "add", "web", "4M", stderr=subprocess.PIPE)
        wait_until(lambda: "step change-apply" in web.run("vm show web"), PATIENCE, "the step")
        if victim == "host":
            lab.off(host)
        else:
            kill(lab, host, victim)
            lab.exec(host, "kill", "-CONT", qemu, check=False)
        errors = command.communicate(timeout=300)[1]
        assert command.returncode == 0, (victim, errors)
        web.wait_booted()
        web.sees("ls /sys/block | grep -c vd", str(count))
        assert len(web.files()) == len(web.disks()) - 1 == count, victim
