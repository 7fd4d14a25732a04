# SPDX-License-Identifier: GPL-2.0-or-later
"""VMs of VMware, VirtualBox and Proxmox VE are imported, and boot."""

import hashlib
import json
import shutil
import subprocess
from pathlib import Path
from xml.etree import ElementTree

import pytest

from foreign_vms import SAMPLES, blank, make_ova
from labkit import wait_until
from new_vms import cloud_image, file_of, folders, login_screen, prepare, refused

pytestmark = pytest.mark.hosts(2)
BAD_INPUT = 7
VARIABLES = Path("/usr/share/OVMF/OVMF_VARS_4M.fd")


@pytest.fixture(autouse=True)
def no_kvm(monkeypatch):
    """Not every nested KVM can run Linux."""
    monkeypatch.setenv("LAB_NO_KVM", "1")


def dry_run(cluster, *words: str) -> tuple[int, dict]:
    done = cluster.run("vm", "import", *words, "--dry-run", "--json", check=False)
    return done.returncode, json.loads(done.stdout)


def needs(report: dict) -> list[str]:
    return [need["option"] for need in report["needs"]]


def xml_of(cluster, name: str) -> str:
    return cluster.run("vm", "show", name, "--xml").stdout.replace("'", '"')


def test_an_ova_of_a_linux_guest_boots(lab, cluster):
    prepare(lab, cluster)
    cloud_image(lab, "small")
    ova = make_ova(lab, lab.shared / "cloud.qcow2")
    done = cluster.run("vm", "import", ova, "--net", "br0", "--net", "br0", "--start", "--wait")
    assert "dropped: the device 'Floppy'" in done.stderr
    xml = xml_of(cluster, "Web-Shop")
    assert all(part in xml for part in ("00:50:56:0a:0b:0c", 'bus="sata"', 'type="vmxnet3"', 'type="e1000"'))
    assert "BIOS" in login_screen(lab, "Web-Shop", hostname="unnamed")
    cluster.run("vm", "migrate", "Web-Shop", "--wait")


@pytest.mark.skipif(not VARIABLES.exists(), reason="needs the package ovmf")
def test_a_vm_of_proxmox_boots_with_its_disks(lab, cluster):
    prepare(lab, cluster)
    image = cloud_image(lab, "small")
    shutil.copy(SAMPLES / "100.conf", lab.shared)
    subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", lab.shared / "vm-100-disk-0.qcow2", "8M"], check=True)
    blank(Path(shutil.copy(VARIABLES, lab.shared / "vm-100-disk-2")), 4)
    for host in lab.hosts:
        lab.exec(host, "install", "-d", "-o", "tss", "-g", "tss", "/var/lib/swtpm-localca")
    result = cluster.json("vm", "import", "/srv/vms/100.conf", "--disk", f"scsi1={image}", "--net", "br0", "--net", "none", "--wait")
    assert [disk["key"] for disk in result["definition"]["disks"] if disk["kept"]] == ["scsi1", "scsi0", "efidisk0"]
    assert any("BitLocker" in line for line in result["dropped"])
    xml = xml_of(cluster, "shop")
    assert all(part in xml for part in ("bc:24:11:0a:0b:0c", "5f0c1d52-7a43-4e0b-9d55-3c1b2a4e6f70", 'bus="scsi"', "<tpm"))
    assert "bc:24:11:0a:0b:0d" not in xml
    assert cluster.vms()["shop"]["tags"] == ["prod", "web"]
    assert "Bücher: ask Ada" in cluster.run("vm", "notes", "shop").stdout
    cluster.run("vm", "set", "shop", "boot=disk", "--wait")     # the image boots from the UEFI shell, which comes after the network
    cluster.run("vm", "start", "shop", "--wait")
    assert "UEFI" in login_screen(lab, "shop", hostname="unnamed")


def settings_of(xml: str) -> tuple:
    root = ElementTree.fromstring(xml)
    order = sorted((device.find("boot").get("order"), device.tag) for device in root.findall("devices/*[boot]"))
    return ([int(root.find("cpu/topology").get(key)) for key in ("sockets", "cores")], [tag for _, tag in order],
            root.find("clock").get("offset"), root.findtext("sysinfo/system/entry[@name='serial']"))


def test_topology_boot_order_clock_and_smbios_are_kept(lab, cluster):
    prepare(lab, cluster)
    shutil.copy(SAMPLES / "settings.conf", lab.shared)
    for number in 0, 1:
        blank(lab.shared / f"vm-101-disk-{number}.raw", 2)
    words = "/srv/vms/settings.conf", "--net", "none", "--net", "br0"
    shown = cluster.run("vm", "import", *words, "--dry-run").stdout
    assert all(part in shown for part in ("sockets=2, cores=2", "virtio1, nic2", "local time", "serial: A&B, <7>"))
    report = dry_run(cluster, *words, "--vcpus", "3", "--disk", "virtio1=none")[1]
    assert [report["definition"][key] for key in ("sockets", "cores", "boot_order")] == [1, 3, []]
    assert all(part in str(report["dropped"]) for part in ("the topology", "the boot order"))
    cluster.run("vm", "import", *words, "--wait")
    cluster.run("vm", "clone", "till", "twin", "--wait")
    cluster.run("vm", "export", "till", "/srv/vms/till.tar", "--wait")
    cluster.run("vm", "import", "/srv/vms/till.tar", "third", "--wait")
    for name in "till", "twin", "third":    # two of the sockets are spare
        xml = cluster.run("vm", "show", name, "--xml").stdout
        assert settings_of(xml) == ([4, 2], ["disk", "interface", "disk"], "localtime", "A&B, <7>")
    cluster.run("vm", "set", "twin", "vcpus=9", "boot=cdrom,disk", "--wait")
    assert settings_of(cluster.run("vm", "show", "twin", "--xml").stdout)[:2] == ([4, 3], [])
    for name in "till", "twin":
        cluster.run("vm", "start", name, "--wait")


def check_ova(lab, cluster):
    ova = make_ova(lab, blank(lab.shared / "blank.raw", 2))
    status, report = dry_run(cluster, ova)
    assert (status, needs(report), report["name"]) == (BAD_INPUT, ["--net NETWORK"] * 2, "Web-Shop")
    refused(lab, cluster, "NIC 2 was on 'Back'", "import", ova, "--net", "br0")
    refused(lab, cluster, "the VM's disks are: disk1, disk2", "import", ova, "--disk", "scsi0=none")
    refused(lab, cluster, "more often than", "import", ova, *["--net", "br0"] * 3)
    cluster.run("network", "add", "front", "--bridge", "br0")
    assert [nic["network"] for nic in dry_run(cluster, ova)[1]["definition"]["nics"]] == ["front", ""]
    words = ova, "--net", "front", "--net", "none", "--profile", "large"
    shown = cluster.run("vm", "import", *words, "--dry-run").stdout
    assert "Web-Shop: linux, 256 MiB, 4 vCPUs, BIOS" in shown and "the medium tools.iso" in shown and not cluster.vms()
    cluster.run("vm", "import", *words, "--disk", "disk2=none", "--wait")
    assert needs(dry_run(cluster, *words)[1]) == ["NAME"]
    assert "00:50:56:0a:0b:0c is that of VM Web-Shop" in dry_run(cluster, *words, "twin")[1]["warnings"][0]
    cluster.run("vm", "import", *words, "twin", "--new-identity", "--memory", "1G", "--disk-bus", "virtio", "--nic-model", "virtio",
                "--wait")
    first, twin = xml_of(cluster, "Web-Shop"), xml_of(cluster, "twin")
    assert "00:50:56:0a:0b:0c" in first and 'bridge="br0"' in first and "sdb.qcow2" not in first
    assert "00:50:56" not in twin and "vmxnet3" not in twin and file_of(lab, "twin", "vdb.qcow2")
    cluster.run("vm", "export", "twin", "/srv/vms/twin.tar", "--wait")
    refused(lab, cluster, "--memory does not apply", "import", "/srv/vms/twin.tar", "third", "--memory", "1G")


def check_proxmox(lab, cluster):
    (lab.shared / "7.conf").write_text("net0: virtio=BC:24:11:0A:0B:0C,bridge=br0\nnet1: virtio,bridge=br0,tag=20\n"
                                       "virtio0: tank:vm-7-disk-0,size=2M\n")
    status, report = dry_run(cluster, "/srv/vms/7.conf")
    assert (status, needs(report)) == (BAD_INPUT, ["NAME", "--disk virtio0=FILE", "--net NETWORK"])
    assert [nic["network"] for nic in report["definition"]["nics"]] == ["br0", ""], "a tagged NIC stays off the plain bridge"
    words = "/srv/vms/7.conf", "seven", "--disk", "virtio0=/srv/vms/blank.raw"
    refused(lab, cluster, "was in VLAN 20", "import", *words)
    status, report = dry_run(cluster, *words, "--net", "br0", "--net", "br0")
    assert status == 0 and any("VLAN tag 20" in line for line in report["dropped"])
    cluster.run("network", "add", "dmz", "--vlan", "20", "--uplink", "eth9", "--skip-host-check")
    assert [nic["network"] for nic in dry_run(cluster, *words)[1]["definition"]["nics"]] == ["br0", "dmz"]


def check_second_copy(lab, cluster):
    (lab.shared / "8.conf").write_text("name: eight\nmemory: 64\nsmbios1: uuid=5f0c1d52-7a43-4e0b-9d55-3c1b2a4e6f70\n")
    cluster.run("vm", "import", "/srv/vms/8.conf", "--wait")
    assert needs(dry_run(cluster, "/srv/vms/8.conf")[1]) == ["NAME", "--new-identity"]
    refused(lab, cluster, "--new-identity", "import", "/srv/vms/8.conf", "nine")
    assert dry_run(cluster, "/srv/vms/8.conf", "nine", "--new-identity")[0] == 0


@pytest.mark.telling
def test_dry_runs_options_and_refusals(lab, cluster):
    prepare(lab, cluster)
    check_ova(lab, cluster)
    check_proxmox(lab, cluster)
    check_second_copy(lab, cluster)
    shutil.copy(SAMPLES / "virtualbox.ovf", lab.shared)
    refused(lab, cluster, "several VMs", "import", "/srv/vms/virtualbox.ovf", "--net", "none")
    assert needs(dry_run(cluster, "/srv/vms/virtualbox.ovf", "--vm", "old")[1]) == ["--memory SIZE", "--vcpus N"]


def test_a_failed_or_cancelled_import_leaves_nothing(lab, cluster):
    prepare(lab, cluster)
    words = "import", "/srv/vms/shop.ovf", "--net", "none", "--net", "none"
    shutil.copy(SAMPLES / "vmware.ovf", lab.shared / "shop.ovf")
    descriptor = hashlib.sha1((lab.shared / "shop.ovf").read_bytes()).hexdigest()
    (lab.shared / "shop.mf").write_text(f"SHA1(shop.ovf)= {descriptor}\nSHA1(shop-disk1.vmdk)= {'0' * 40}\n")
    subprocess.run(["qemu-img", "create", "-q", "-f", "vmdk", lab.shared / "shop-disk1.vmdk", "64M"], check=True)
    refused(lab, cluster, "another checksum", *words)

    blank(lab.shared / "shop-disk1.vmdk", 1 << 20)      # the checksum of a TiB takes long
    operation = cluster.json("vm", *words)["op"]
    wait_until(lambda: folders(lab), 60, "the VM's folder")
    cluster.run("op", "cancel", str(operation))
    wait_until(lambda: not cluster.vms() and not folders(lab), 60, "the import to be undone")


@pytest.mark.hosts(3)
def test_an_import_that_fills_one_hosts_own_folder_leaves_nothing(lab, cluster):
    (lab.shared / "small").mkdir()
    lab.exec(cluster.host, "mount", "-t", "tmpfs", "-o", "size=2M", "small", "/srv/vms/small")
    (lab.shared / "full.raw").write_bytes(b"\1" * (4 << 20))
    refused(lab, cluster, "no room", "import", make_ova(lab, lab.shared / "full.raw"), "--net", "none", "--net", "none",
            "--folder", "/srv/vms/small", "--force")
    assert not lab.exec(cluster.host, "ls", "/srv/vms/small").stdout
