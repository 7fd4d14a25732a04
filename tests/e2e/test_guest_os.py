# SPDX-License-Identifier: GPL-2.0-or-later
"""The hardware of `vm create --os`, and its changes. Windows is not to be had for tests, so Debian's signed loader stands in."""

import json
import os
import re
import struct
import subprocess

import pytest

from backups import Backups, contents
from labkit import PATIENCE, wait_until
from new_vms import KEY, TESTS, boot_certificate, file_of, folders, prepare, refused
from test_kept import Firmware, run, tpm_command

pytestmark = pytest.mark.skipif(not os.path.exists("/usr/share/OVMF"), reason="needs the package ovmf")
USAGE, REFUSED = 2, 4


@pytest.fixture(autouse=True)
def no_kvm(monkeypatch):
    """Not every nested KVM can run UEFI."""
    monkeypatch.setenv("LAB_NO_KVM", "1")


def prepare_tpm(lab, cluster):
    prepare(lab, cluster)
    for host in lab.hosts:      # a host of the lab has a /var of its own
        lab.exec(host, "install", "-d", "-o", "tss", "-g", "tss", "/var/lib/swtpm-localca")


def create_windows(lab, cluster, kind, *more):
    prepare_tpm(lab, cluster)
    subprocess.run([TESTS / "lab/guest/efi-disk", kind, lab.shared / "efi.raw"], check=True)
    cluster.run("vm", "create", "win", "--os", "windows", "--memory", "512M", "--image", "/srv/vms/efi.raw", *more, "--stopped", "--wait")


def hardware(cluster, name):
    shown = cluster.json("vm", "show", name)
    return [shown[key] for key in ("os", "firmware", "secure_boot", "tpm", "boot_order")]


def devices(cluster, name):
    shown = cluster.json("vm", "show", name)
    return [f"{d['target']} {d['bus']} {os.path.basename(d['source'])}" for d in shown["drives"]] + [n["model"] for n in shown["nics"]]


def firmware_says(lab, cluster, name):
    """Starts the VM, and returns whether its firmware runs the loader or refuses it."""
    run(cluster, f"vm start {name} host1")
    tty = lab.exec("host1", "virsh", "ttyconsole", name).stdout.strip()
    log = lab.shared / "serial.log"
    log.write_bytes(b"")
    reader = lab.start("host1", "sh", "-c", f"exec <>{tty}; stty raw -echo; exec cat >>/srv/vms/serial.log 2>&-")
    lab.exec("host1", "virsh", "reset", name)       # the reader may have missed the first words
    said = wait_until(lambda: re.search(rb"GRUB runs|Access Denied", log.read_bytes()), 300, "the firmware's verdict")
    run(cluster, f"vm stop {name} --force")
    reader.wait(60)
    return said[0].decode()


@pytest.mark.hosts(1)
def test_secure_boot_refuses_an_unsigned_loader_until_it_is_turned_off(lab, cluster):
    create_windows(lab, cluster, "unsigned", "--vcpus", "1")
    assert firmware_says(lab, cluster, "win") == "Access Denied"
    run(cluster, "vm snapshot-create win secure")
    nvram = file_of(lab, "win", "nvram.fd")
    settings = nvram.read_bytes()

    run(cluster, "vm set win secure_boot=off --yes")
    assert not nvram.exists()
    assert firmware_says(lab, cluster, "win") == "GRUB runs"
    run(cluster, "vm snapshot-revert win secure --purge --yes")
    assert cluster.json("vm", "show", "win")["secure_boot"] and nvram.read_bytes() == settings
    assert list(lab.shared.rglob("*.fd")) == [nvram]


def lacking(cluster):
    found = cluster.json("secure-boot", "status")["vms"]
    assert not any(vm["error"] for vm in found), found
    return {vm["name"]: vm["missing"] for vm in found if vm["missing"]}


@pytest.mark.hosts(1)
def test_a_loader_boots_only_after_its_certificate_is_enrolled(lab, cluster):
    create_windows(lab, cluster, "direct", "--vcpus", "1")
    cluster.run("secure-boot", "add", "/srv/vms/efi.raw.pem")
    assert firmware_says(lab, cluster, "win") == "Access Denied"
    run(cluster, "vm snapshot-create win before")
    assert "keys in its TPM" in run(cluster, "vm clone win sealed")
    before = lacking(cluster)
    assert before["sealed"] == before["win"]

    assert "BitLocker" in run(cluster, "vm enrol win", check=False) and lacking(cluster) == before
    assert "1 certificate added" in run(cluster, "vm enrol win --yes")
    assert "BootOrder".encode("utf-16-le") in file_of(lab, "win", "nvram.fd").read_bytes()
    assert firmware_says(lab, cluster, "win") == "GRUB runs"
    assert lacking(cluster) != before
    run(cluster, "vm snapshot-revert win before --yes")
    assert lacking(cluster) == before


@pytest.mark.hosts(2)
@pytest.mark.skipif(os.path.exists("/usr/bin/virt-fw-vars"), reason="python3-virt-firmware supplies the certificates")
def test_new_vms_get_the_certificates_of_2023_and_check_names_the_others(lab, cluster):
    def findings():
        report = json.loads(cluster.run("check", "--json", check=False).stdout)
        return {one["code"]: one["text"] for one in report["findings"] if one["code"].startswith("secure-boot")}

    names = ["Microsoft Corporation KEK 2K CA 2023", "Windows UEFI CA 2023", "Microsoft UEFI CA 2023"]
    small = "--memory 64M --disk 1M --net br0 --stopped"
    prepare(lab, cluster)
    assert names[1] in " ".join(run(cluster, f"vm create old --secure-boot {small}").split())
    assert set(findings()) == {"secure-boot-certificates", "secure-boot-outdated"}
    assert "secure-boot add" in run(cluster, "vm enrol old --yes", check=False)

    files = [boot_certificate(lab, name)[0] for name in names]
    assert [cluster.json("secure-boot", "add", *files)["changed"] for _ in range(2)] == [True, False]
    stored = cluster.json("secure-boot", "list")["certificates"]
    assert "remove that first" in cluster.run("secure-boot", "add", boot_certificate(lab, names[1])[0], check=False).stderr
    cluster.run("config", "save", "/root/config")
    cluster.run("secure-boot", "remove", stored[0]["name"])
    cluster.run("config", "restore", "/root/config", "--yes")
    cluster.host = "host2"
    assert cluster.json("secure-boot", "list")["certificates"] == stored

    config = cluster.run("export", "boot_certificates").stdout
    (lab.shared / "boot.yaml").write_text(config.replace(stored[0]["name"], "other"))
    assert stored[0]["name"] in cluster.run("apply", "/srv/vms/boot.yaml", check=False).stderr
    (lab.shared / "boot.yaml").write_text(config)
    for one in stored:
        cluster.run("secure-boot", "remove", one["name"])
    cluster.run("secure-boot", "add", files[1], boot_certificate(lab, "Pruned")[0])  # the first has another key by now
    assert [cluster.json("apply", "/srv/vms/boot.yaml", "--prune", "--yes")["changed"] for _ in range(2)] == [True, False]
    assert cluster.json("secure-boot", "list")["certificates"] == stored

    for line in (f"create new --secure-boot {small}", "clone old clone", "export old /srv/vms/old.tar", "import /srv/vms/old.tar imported",
                 f"create later --uefi {small}", "set later secure_boot=on --yes"):
        assert "certificates" not in run(cluster, f"vm {line}")
    assert lacking(cluster) == {"old": names}
    assert findings() == {"secure-boot-outdated": f"Secure Boot of old lacks {', '.join(names)}"}
    run(cluster, "vm template old")
    assert [cluster.json("vm", "enrol", "old", "--yes")["changed"] for _ in range(2)] == [True, False]
    assert not lacking(cluster)


def test_a_signed_loader_boots_and_the_tpm_survives_a_failover(lab, cluster):
    owner, index = 0x40000001, 0x01500000
    create_windows(lab, cluster, "signed", "--net", "br0")
    run(cluster, "vm start win host3")
    lab.wait_agent("host3", "win")
    said = lab.guest_output("host3", "win", "dmesg | grep -i 'secure boot'; cat /sys/devices/system/cpu/cpu*/topology/physical_package_id")
    assert "Secure boot enabled" in said and said.split()[-2:] == ["0", "0"], said
    tpm_command(lab, "host3", "win", 0x12a, [owner], struct.pack(">HHIHIHH", 0, 14, index, 0xb, 0x02020002, 0, 8))
    tpm_command(lab, "host3", "win", 0x137, [owner, index], struct.pack(">H8sH", 8, b"a secret", 0))
    Firmware(cluster, "win").wait_copied(b"a secret")

    lab.off("host3")
    cluster.wait_node("host3", "offline")
    cluster.wait_running(["win"])
    host = cluster.vms()["win"]["node"]
    lab.wait_agent(host, "win")
    assert "Secure boot enabled" in lab.guest_output(host, "win", "dmesg | grep -i 'secure boot'")
    assert b"a secret" in tpm_command(lab, host, "win", 0x14e, [owner, index], struct.pack(">HH", 8, 0))
    for command in "pause win", "migrate win", "resume win":
        run(cluster, f"vm {command}")


def definition(cluster, name):
    return cluster.run("vm", "show", name, "--xml").stdout


def check_losses(lab, cluster):
    (lab.shared / "edit.xml").write_text(re.sub("<tpm.*</tpm>", "", definition(cluster, "win"), flags=re.S))
    done = cluster.run("vm", "edit", "win", "/srv/vms/edit.xml", check=False)
    assert done.returncode == REFUSED and "--yes if VM win is to lose its TPM" in done.stderr, done
    run(cluster, "vm edit win /srv/vms/edit.xml --yes")
    run(cluster, "vm set win tpm=on")
    for change, loss in ("firmware=bios", "UEFI settings"), ("secure_boot=off", "recovery key"), ("tpm=off", "loses its TPM"):
        done = cluster.run("vm", "set", "win", change, check=False)
        assert done.returncode == USAGE and loss in done.stderr and "--yes" in done.stderr, done
    run(cluster, "vm set win secure_boot=on tpm=on")
    assert file_of(lab, "win", "nvram.fd")
    run(cluster, "vm set win firmware=bios tpm=off os=other --yes")
    assert hardware(cluster, "win")[:4] == ["other", "bios", False, ""] and not list(lab.shared.rglob("*.fd"))
    run(cluster, "vm set win firmware=uefi")


@pytest.mark.hosts(1)
@pytest.mark.telling
def test_hardware_is_chosen_shown_and_changed(lab, cluster):
    prepare(lab, cluster)
    for name in "setup.iso", "drivers.iso":
        (lab.shared / name).write_bytes(bytes(1 << 16))
    small = "--memory", "256M", "--disk", "8M"
    refused(lab, cluster, "takes linux, windows or other", "create", "win", *small, "--os", "win11")
    refused(lab, cluster, "takes virtio, sata or scsi", "create", "win", *small, "--disk-bus", "ide")
    refused(lab, cluster, "excludes", "create", "win", *small, "--bios", "--secure-boot")
    run(cluster, "vm create win --os Windows --memory 256M --disk 8M --net br0 --cdrom /srv/vms/setup.iso --cdrom /srv/vms/drivers.iso "
        "--stopped")
    assert hardware(cluster, "win") == ["windows", "uefi", True, "2.0", ["hd", "cdrom", "network"]]
    assert devices(cluster, "win") == ["sda sata sda.qcow2", "sdb sata setup.iso", "sdc sata drivers.iso", "e1000e"]
    assert re.fullmatch(r"pc-q35-\d+\.\d+", cluster.json("vm", "show", "win")["machine"])

    check_losses(lab, cluster)
    for line in "media eject win sdc", "vm set win drives=1", "disk set win sda bus=virtio", "nic set win 1 model=virtio":
        run(cluster, line)
    assert devices(cluster, "win") == ["vda virtio sda.qcow2", "sdb sata setup.iso", "virtio"]
    run(cluster, "vm clone win copy")
    run(cluster, "vm start win")
    assert "at the next start" in run(cluster, "vm set win boot=cdrom,vda")
    assert hardware(cluster, "win") == ["other", "uefi", False, "", ["sdb", "vda"]]
    assert "stop the VM first" in cluster.run("vm", "set", "win", "tpm=on", check=False).stderr
    run(cluster, "vm stop win --force")
    for name in "win", "copy":
        run(cluster, f"vm remove {name} --delete-disks --yes")
    assert folders(lab) == []


@pytest.mark.hosts(1)
def test_every_bus_starts_and_the_seed_has_addresses_and_a_hash(lab, cluster):
    prepare(lab, cluster)
    (lab.shared / "password").write_text("open sesame\n")
    (lab.shared / "image.raw").write_bytes(bytes(510) + b"\x55\xaa" + bytes((1 << 20) - 512))
    for name, system, bus, model in ("a", "linux", "scsi", "e1000"), ("b", "other", "sata", "vmxnet3"):
        cluster.run("vm", "create", name, "--os", system, "--memory", "64M", *["--disk", "1M"] * 16, "--disk-bus", bus, "--net", "br0",
                    "--nic-model", model, "--image", "/srv/vms/image.raw", "--ssh-key", KEY, "--password-file", "/srv/vms/password",
                    "--ip", "192.0.2.10/24", "--gateway", "192.0.2.1", "--dns", "192.0.2.53", "--wait")
        run(cluster, f"vm stop {name} --force")
    run(cluster, "vm clone b c --ip 192.0.2.11/24")
    refused(lab, cluster, "--ip or --mac is given more often", "clone", "b", "d", "--ip", "dhcp", "--ip", "dhcp")
    for name, address in ("a", "192.0.2.10/24"), ("c", "192.0.2.11/24"):
        seed = file_of(lab, name, "seed.iso").read_bytes().decode("latin1")
        assert address in seed and cluster.json("nic", "list", name)["nics"][0]["mac"] in seed
        assert '"password": "$6$' in seed and "sesame" not in seed
    assert lab.exec("host1", "grep", "-rl", "sesame", "/var/lib/hvcluster", "/var/log", check=False).stdout == ""
    assert "$6$" not in cluster.run("events").stdout


def tpm_key(cluster, name):
    """Starts the VM for a look at its TPM."""
    run(cluster, f"vm start {name}")
    key = Firmware(cluster, name).certificate()
    run(cluster, f"vm stop {name} --force")
    return key


def generation(cluster, name):
    return re.search("<genid>(.+)</genid>", definition(cluster, name))[1]


@pytest.mark.hosts(1)
def test_copies_of_a_windows_vm_have_its_hardware_and_its_tpm(lab, cluster):
    prepare_tpm(lab, cluster)
    backups = Backups(cluster)
    run(cluster, "vm create win --os windows --memory 128M --vcpus 1 --disk 8M --net br0 --stopped")
    key, first = tpm_key(cluster, "win"), generation(cluster, "win")
    run(cluster, "vm set win secure_boot=off --yes")
    run(cluster, "vm set win tpm=off --yes")
    run(cluster, "vm set win secure_boot=on tpm=on --yes")
    assert tpm_key(cluster, "win") == key
    with file_of(lab, "win", "*.fd").open("r+b") as nvram:
        nvram.seek(0x30000)
        nvram.write(b"a variable")

    point = backups.take("win")["id"]
    for line in "clone win cloned", "export win /srv/vms/win.tar", "import /srv/vms/win.tar imported", f"restore win {point} --as restored":
        run(cluster, f"vm {line}")
    run(cluster, "vm set win firmware=bios tpm=off --yes")
    run(cluster, f"vm restore win {point} --replace --yes")
    run(cluster, "vm rename win renamed")
    names = "cloned", "imported", "restored", "renamed"
    for name in names:
        assert hardware(cluster, name)[:4] == ["windows", "uefi", True, "2.0"], name
        assert b"a variable" in file_of(lab, name.replace("renamed", "win"), "*.fd").read_bytes(), name
        assert tpm_key(cluster, name) == key, name
    run(cluster, "vm snapshot-create cloned before")
    generations = {first, *(generation(cluster, name) for name in names)}
    run(cluster, "vm snapshot-revert cloned before")
    assert len(generations | {generation(cluster, "cloned")}) == 6


@pytest.mark.hosts(1)
def test_disks_that_change_their_bus_keep_their_data_and_their_place_in_the_boot_order(lab, cluster):
    prepare(lab, cluster)
    backups = Backups(cluster)
    run(cluster, "vm create two --os other --memory 64M --disk 1M --stopped")
    run(cluster, "disk add two 1M bus=virtio")
    for pattern, file in (1, "sda.qcow2"), (2, "two-vda-*"):
        subprocess.run(["qemu-io", "-c", f"write -P {pattern} 0 1M", file_of(lab, "two", file)], check=True)
    run(cluster, "vm snapshot-create two before")
    assert "snapshot remove" in cluster.run("disk", "set", "two", "sda", "bus=virtio", check=False).stderr
    run(cluster, "vm snapshot-delete two before")
    run(cluster, "vm start two")
    backups.take("two")     # leaves a bitmap of the same name in both disks
    run(cluster, "vm stop two --force")

    run(cluster, "vm set two backup_skip=vdb")
    assert "backups leave out the new disk vdb" in run(cluster, "disk set two sda bus=virtio")
    run(cluster, "vm set two backup_skip=none")
    run(cluster, "disk set two vda bus=sata")
    assert hardware(cluster, "two")[4] == ["vdb", "sdb"]
    run(cluster, "vm start two")
    point = backups.take("two")
    assert [set(backups.disk(point, target)) for target in ("vdb", "sda")] == [{1}, {2}]


def test_a_replica_follows_changes_of_firmware_and_bus(sites):
    east, west = sites.east, sites.west
    for site in east, west:
        prepare_tpm(site.lab, site)
    sites.pair()
    run(east, "vm create win --os windows --memory 128M --vcpus 1 --disk 8M --net br0 --stopped")
    key = tpm_key(east, "win")
    subprocess.run(["qemu-io", "-c", "write -P 7 0 8M", file_of(east.lab, "win", "sda.qcow2")], check=True)
    run(east, "replica add win west --interval 10")
    run(east, "vm set win secure_boot=off --yes")
    run(east, "disk set win sda bus=virtio")
    wait_until(lambda: "vda" in definition(west, "win"), PATIENCE, "the new definition at west")
    west.wait_copies("win")
    run(west, "replica failover win --yes")
    assert generation(west, "win") != generation(east, "win")
    assert hardware(west, "win")[:4] == ["windows", "uefi", False, "2.0"]
    assert set(contents(west, "win")) == {7} and tpm_key(west, "win") == key
