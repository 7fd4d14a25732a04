# SPDX-License-Identifier: GPL-2.0-or-later
"""An imported guest keeps its UUID and serial number, and no other VM gets them."""

import json
import re
import subprocess
from pathlib import Path

import pytest

from backups import Backups

pytestmark = pytest.mark.hosts(1)
BYTES = "42 1f 01 02 03 04 05 06-07 08 09 0a 0b 0c 0d 0e"
AS_WRITTEN, IN_GUEST = "421f0102-0304-0506-0708-090a0b0c0d0e", "02011f42-0403-0605-0708-090a0b0c0d0e"
SOURCE = "2cc4ac79c0ffeefcc0434ce0bc633f20"     # of crm; later releases must come to the same
BAD_INPUT = 7


@pytest.fixture(autouse=True)
def with_bridge(lab, cluster, monkeypatch):
    monkeypatch.setenv("LAB_NO_KVM", "1")
    lab.exec("host1", "sh", "-ec", "ip link add br0 type bridge; ip link set br0 up")


def vmware(lab, store, name, mac, suffix="vmx"):
    home = lab.shared / store / name
    home.mkdir(parents=True)
    subprocess.run(["qemu-img", "create", "-q", "-f", "vmdk", home / "disk.vmdk", "1M"], check=True)
    (home / f"{name}.{suffix}").write_text(f"""virtualHW.version = "19"
        displayName = "{name}"
        guestOS = "debian12-64"
        memSize = "32"
        uuid.bios = "{BYTES}"
        sata0:0.present = "TRUE"
        sata0:0.fileName = "disk.vmdk"
        ethernet0.present = "TRUE"
        ethernet0.virtualDev = "e1000"
        ethernet0.networkName = "LAN"
        ethernet0.generatedAddress = "00:50:56:0a:0b:0{mac}"
        """)


def results(cluster, store, *words, status=0):
    done = cluster.run("vm", "import", f"/srv/vms/{store}", "--folder", "/srv/vms", "--map-net", "LAN=br0", "--json", *words, check=False)
    assert done.returncode == status, done.stdout + done.stderr
    return {vm["name"]: vm["result"] for vm in json.loads(done.stdout)["vms"]}


def seen_by(lab, cluster, name):
    """The UUID and the serial number in QEMU's command line."""
    cluster.run("vm", "start", name, "--wait")
    [pid] = [line.split()[2] for line in lab.run("guests").splitlines() if line.split()[1] == name]
    words = Path(f"/proc/{pid}/cmdline").read_text().split("\0")
    cluster.run("vm", "stop", name, "--force", "--wait")
    serials = [serial for word in words if word.startswith("type=1,") for serial in re.findall("serial=([^,]*)", word)]
    return words[words.index("-uuid") + 1], serials


def test_the_guest_keeps_its_identity_and_copies_get_their_own(lab, cluster):
    vmware(lab, "esx", "crm", 1)
    assert results(cluster, "esx", "--all") == {"crm": "imported"}
    assert seen_by(lab, cluster, "crm") == (IN_GUEST, [f"VMware-{BYTES}"])
    assert re.findall("source=.(\\w+)", cluster.run("vm", "show", "crm", "--xml").stdout) == [SOURCE]
    Backups(cluster).take("crm")
    cluster.run("vm", "clone", "crm", "clone", "--wait")
    cluster.run("vm", "restore", "crm", "--as", "restored", "--folder", "/srv/vms", "--wait")
    cluster.run("vm", "import", "/srv/vms/esx/crm/crm.vmx", "second", "--new-identity", "--net", "br0", "--folder", "/srv/vms", "--wait")
    cluster.run("vm", "remove", "crm", "--delete-disks", "--yes", "--wait")
    cluster.run("vm", "restore", "crm", "--folder", "/srv/vms", "--wait")
    cluster.run("trash", "restore", "crm", "--as", "untrashed", "--wait")
    assert seen_by(lab, cluster, "crm") == (IN_GUEST, [f"VMware-{BYTES}"])
    for name in "clone", "restored", "second", "untrashed":
        uuid, serials = seen_by(lab, cluster, name)
        assert uuid != IN_GUEST and not serials, name


def test_different_vms_with_one_uuid_all_arrive_once(lab, cluster):
    for store, name, mac in ("one", "crm", 1), ("one", "wiki", 2), ("two", "payroll", 3), ("three", "crm-copy", 1):
        vmware(lab, store, name, mac)
    vmware(lab, "two", "golden", 4, "vmtx")
    assert results(cluster, "one", "--dry-run") == {"crm": "ready", "wiki": "ready"}
    assert results(cluster, "one", "--all") == {"crm": "imported", "wiki": "imported"}
    assert results(cluster, "two", "--all") == {"golden": "skipped", "payroll": "imported"}
    assert results(cluster, "three", "--all", status=BAD_INPUT) == {"crm-copy": "refused"}
    assert results(cluster, "two", "--vm", "golden") == {"golden": "imported"}
    cluster.run("vm", "rename", "crm", "sales", "--wait")
    for store in "one", "two":
        assert set(results(cluster, store, "--all").values()) == {"present"}
    assert len({vm["uuid"] for vm in cluster.vms().values()}) == 4

    for number, name in enumerate(("shop", "mail"), 1):
        (lab.shared / f"pve{number}").mkdir()
        (lab.shared / f"pve{number}/100.conf").write_text(f"name: {name}\nmemory: 32\nsmbios1: uuid=5f0c1d52-7a43-4e0b-9d55-3c1b2a4e6f70\n")
        assert results(cluster, f"pve{number}", "--all") == {name: "imported"}
        assert results(cluster, f"pve{number}", "--all") == {name: "present"}


def test_an_import_of_0_19_is_still_present(lab, cluster):
    """That release kept the order of the UUID's bytes, and left no note."""
    [path] = lab.mkguest("sales", tiny=True)
    file = lab.shared / "sales.xml"
    nic = "<interface type='bridge'><source bridge='br0'/><mac address='00:50:56:0a:0b:01'/></interface></devices>"
    xml = re.sub("<uuid>.*</uuid>", "", file.read_text()).replace("</name>", f"</name><uuid>{AS_WRITTEN}</uuid>")
    file.write_text(xml.replace("</devices>", nic))
    cluster.run("vm", "add", path, "--stopped", "--wait")
    vmware(lab, "esx", "crm", 1)
    vmware(lab, "esx", "payroll", 2)
    assert results(cluster, "esx", "--all") == {"crm": "present", "payroll": "imported"}
    assert results(cluster, "esx", "--all") == {"crm": "present", "payroll": "present"}
