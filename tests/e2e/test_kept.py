# SPDX-License-Identifier: GPL-2.0-or-later
"""All that a VM keeps goes with it. tests/unit/test_firmware.c has the rules by which a host's files and the copy compete."""

import os
import re
import struct

import pytest

from conftest import bindir
from labkit import PATIENCE, wait_until

REFUSED = 4
TPM = "<tpm model='tpm-tis'><backend type='emulator' version='2.0'/></tpm>"


def sh(lab, host, script):
    return lab.exec(host, "sh", "-ec", script).stdout.strip()


def run(cluster, line, **kwargs):
    done = cluster.run(*line.split(), "--wait", **kwargs)
    return done.stdout + done.stderr


def refused(cluster, line):
    done = cluster.run(*line.split(), "--wait", check=False)
    assert done.returncode == REFUSED, done
    return done.stderr


def disk(lab, name, base=None):
    path = f"/srv/vms/{name}.qcow2"
    sh(lab, "host1", f"qemu-img create -f qcow2 {f'-F qcow2 -b {base}' if base else ''} {path} 8M")
    return disk_xml(path)


def disk_xml(path):
    return f"<disk type='file'><driver type='qcow2' cache='none'/><source file='{path}'/><target dev='vda' bus='virtio'/></disk>"


def guest(lab, name, devices, edit=lambda xml: xml, **kinds):
    path, file = lab.mkguest(name, **(kinds or {"tiny": True}))[0], lab.shared / f"{name}.xml"
    file.write_text(edit(file.read_text().replace("</devices>", devices + "</devices>")))
    return path


def with_nvram(lab, name, devices):
    """A tiny guest whose XML names no file for its NVRAM."""
    (lab.shared / "variables").write_bytes(bytes(65536))
    for host in lab.hosts:
        sh(lab, host, "install -d -o tss -g tss /var/lib/swtpm-localca")
    return guest(lab, name, devices,
                 lambda xml: xml.replace("type='rom'", "type='pflash'").replace("</os>", "<nvram template='/srv/vms/variables'/></os>"))


class Firmware:
    """Looks at the files that a VM's QEMU and swtpm use."""

    def __init__(self, cluster, name):
        self.cluster, self.lab, self.name = cluster, cluster.lab, name
        self.uuid = cluster.vms()[name]["uuid"]
        self.tpm = f"/var/lib/libvirt/swtpm/{self.uuid}/tpm2/tpm2-00.permall"

    def sh(self, script):
        return sh(self.lab, self.cluster.vms()[self.name]["node"], script)

    def nvram(self):
        return re.search(r"<nvram[^>]*>\s*(?:<source file=')?([^<']+)", self.sh(f"virsh dumpxml {self.name}"))[1]

    def write(self, word):
        self.sh(f"printf {word} | dd of={self.nvram()} conv=notrunc")

    def word(self):
        return self.sh(f"head -c 8 {self.nvram()} | tr -d '\\0'")

    def certificate(self):
        """The start of the key in the endorsement certificate, which no two TPMs have in common."""
        return re.search("3082010a0282010100(.{64})", self.sh(f"od -An -v -tx1 {self.tpm} | tr -d ' \\n'"))[1]

    def wait_copied(self, data):
        wait_until(lambda: any(data in file.read_bytes() for file in self.lab.shared.rglob(f"{self.uuid}.firmware")), PATIENCE, "the copy")

    def restart(self, host):
        run(self.cluster, f"vm stop {self.name} --force")
        assert "warning" not in run(self.cluster, f"vm start {self.name} {host}")


@pytest.mark.telling
@pytest.mark.harmless
def test_nvram_and_tpm_go_with_a_vm_and_its_copies(lab, cluster):
    run(cluster, f"vm add {with_nvram(lab, 'keeper', TPM + disk(lab, 'keeper'))} --stopped")
    run(cluster, "vm start keeper host1")
    vm = Firmware(cluster, "keeper")
    certificate = vm.certificate()
    vm.write("one")
    vm.restart("host2")
    assert (vm.word(), vm.certificate()) == ("one", certificate)
    vm.write("two")
    sh(lab, "host1", "touch /var/lib/libvirt/qemu/nvram/keeper_VARS.fd")
    vm.restart("host1")
    assert vm.word() == "two", "the file of an earlier stay does not count"

    run(cluster, "vm snapshot-create keeper before")
    vm.write("new")
    run(cluster, "vm snapshot-revert keeper before")
    assert vm.word() == "two"
    run(cluster, "vm snapshot-delete keeper before")
    run(cluster, "vm migrate keeper host3")
    vm.write("far")
    run(cluster, "vm stop keeper --force")
    run(cluster, "vm rename keeper keeper1")
    sh(lab, "host1", "mkdir /srv/vms/keeper-moved; mv /srv/vms/keeper.qcow2 /srv/vms/keeper-moved")
    xml = cluster.run("vm", "show", "keeper1", "--xml").stdout
    (lab.shared / "keeper.xml").write_text(xml.replace("/keeper.q", "/keeper-moved/keeper.q"))
    run(cluster, "vm edit keeper1 /srv/vms/keeper.xml")
    wait_until(lambda: not (lab.shared / f"{vm.uuid}.firmware").exists(), PATIENCE, "the copy follows the disk")

    assert "its TPM is a copy" in run(cluster, "vm clone keeper1 keeper2 --folder /srv/vms")
    run(cluster, "vm export keeper1 /srv/vms/keeper.tar")
    run(cluster, "vm import /srv/vms/keeper.tar keeper3 --folder /srv/vms --trust")
    for name in "keeper1", "keeper2", "keeper3":
        run(cluster, f"vm start {name} host2")
        each = Firmware(cluster, name)
        assert (each.word(), each.certificate()) == ("far", certificate), name
        run(cluster, f"vm stop {name} --force")
        run(cluster, f"vm remove {name} --delete-disks --yes")
        cluster.empty_trash()
        for host in lab.hosts:
            assert not sh(lab, host, f"find /srv/vms /var/lib/libvirt -name '{each.uuid}*' -o -name '{name}[-_]*'")
    assert not list(lab.shared.rglob("keeper*.firmware")), "the snapshot's file has gone with it"


def test_an_nvram_on_the_hosts_own_disks_is_copied_or_the_cluster_says_that_it_is_not(lab, cluster):
    def warned():
        return "state of VM apart" in cluster.run("status", check=False).stdout
    path, file = with_nvram(lab, "apart", disk(lab, "apart")), lab.shared / "apart.xml"
    file.write_text(file.read_text().replace("variables'/>", "variables'>/etc/vm/x.fd</nvram>"))
    for host in lab.hosts:
        sh(lab, host, "mkdir /etc/vm")
    run(cluster, f"vm add {path} --stopped")
    run(cluster, "vm start apart host1")
    vm = Firmware(cluster, "apart")
    vm.write("one")
    vm.wait_copied(b"one")
    obstacle = lab.shared / f"{vm.uuid}.firmware.host2.partial"
    obstacle.mkdir()
    run(cluster, "vm stop apart --force")
    assert "will miss this run's UEFI settings" in run(cluster, "vm start apart host2")
    assert vm.word() == "one"
    vm.write("two")
    wait_until(warned, PATIENCE, "the warning")
    assert "not copied" in cluster.run("events").stdout and "VM apart would fail over without" in cluster.run("status", check=False).stdout
    run(cluster, "vm stop apart --force")
    run(cluster, "vm start apart host2")
    assert vm.word() == "two"
    run(cluster, "vm stop apart --force")
    assert "the latest are on host2" in run(cluster, "vm start apart host3")
    wait_until(lambda: not warned(), PATIENCE, "host2 gives up its run")
    assert sh(lab, "host2", "head -c 3 /etc/vm/x.fd.replaced") == "two"


@pytest.mark.harmless
@pytest.mark.skipif(not os.path.exists("/usr/share/OVMF"), reason="needs the package ovmf")
def test_the_clone_of_a_vm_whose_firmware_libvirt_chooses_has_its_nvram(lab, cluster):
    efi = "<os firmware='efi'><type machine='q35'>hvm</type><firmware><feature enabled='no' name='secure-boot'/></firmware></os>"

    def on_q35(xml):
        # Without KVM a tiny guest has no APIC, which q35 needs.
        return re.sub("(?s)<os>.*</os>", efi, xml).replace("<feature policy='disable' name='apic'/>", "")

    run(cluster, f"vm add {guest(lab, 'chosen', disk(lab, 'chosen'), on_q35)} --stopped")
    assert "without UEFI settings" in run(cluster, "vm export chosen /srv/vms/chosen.tar")
    run(cluster, "vm start chosen host2")
    Firmware(cluster, "chosen").write("mine")
    run(cluster, "vm stop chosen --force")
    run(cluster, "vm clone chosen chosen2 --folder /srv/vms --start")
    clone = Firmware(cluster, "chosen2")
    assert clone.nvram().startswith("/srv/vms/chosen2-") and clone.word() == "mine"


@pytest.mark.harmless
def test_a_tpm_that_was_taken_out_comes_back_as_it_was_on_any_host(lab, cluster):
    run(cluster, f"vm add {guest(lab, 'resting', TPM + disk(lab, 'resting'))} --stopped")
    for host in lab.hosts:
        sh(lab, host, "install -d -o tss -g tss /var/lib/swtpm-localca")
    run(cluster, "vm start resting host1")
    vm = Firmware(cluster, "resting")
    certificate = vm.certificate()
    vm.restart("host2")
    run(cluster, "vm stop resting --force")
    run(cluster, "vm set resting tpm=off --yes")
    sh(lab, "host1", f"printf stale >{vm.tpm}; touch -d +1day {vm.tpm}")     # an earlier stay, by a wrong clock
    sh(lab, "host2", f"rm -r /var/lib/libvirt/swtpm/{vm.uuid}")              # the last host was installed again
    sh(lab, "host1", "mkdir /srv/vms/resting-moved; mv /srv/vms/resting.qcow2 /srv/vms/resting-moved")
    xml = cluster.run("vm", "show", "resting", "--xml").stdout
    (lab.shared / "resting.xml").write_text(xml.replace("/resting.q", "/resting-moved/resting.q"))
    run(cluster, "vm edit resting /srv/vms/resting.xml")
    assert [file.parent.name for file in lab.shared.rglob(f"{vm.uuid}.firmware")] == ["resting-moved"]

    run(cluster, "vm set resting tpm=on")
    run(cluster, "vm start resting host1")
    assert vm.certificate() == certificate
    run(cluster, "vm stop resting --force")
    run(cluster, "vm set resting tpm=off --yes")
    run(cluster, "vm remove resting --delete-disks --yes")
    cluster.empty_trash()
    for host in lab.hosts:
        assert not sh(lab, host, f"find /srv/vms /var/lib/libvirt -name '{vm.uuid}*'")


@pytest.mark.harmless
def test_a_guest_never_gets_its_generation_id_again_after_a_revert(lab, cluster):
    def generation():
        return re.search(r"vmgenid\W+guid\W+([-\w]+)", vm.sh("tr '\\0' ' ' </proc/$(cat /run/libvirt/qemu/ages.pid)/cmdline"))[1]

    genid = "<genid>7d4b9c1e-52a0-4c39-9a57-0c3f6e1b8d22</genid><devices>"
    run(cluster, f"vm add {guest(lab, 'ages', disk(lab, 'ages'), lambda xml: xml.replace('<devices>', genid))}")
    vm = Firmware(cluster, "ages")
    seen = [generation()]
    run(cluster, "vm snapshot-create ages warm --with-memory")
    run(cluster, "vm migrate ages")
    assert generation() == seen[0]
    for options in "", "", "--without-memory":
        run(cluster, f"vm snapshot-revert ages warm {options}")
        seen.append(generation())
        if not options:
            vm.restart("host1")
            seen.append(generation())
    assert len(set(seen)) == len(seen)
    run(cluster, "vm stop ages --force")


def tpm_command(lab, host, name, code, handles, parameters):
    """Has the guest send a command of TPM 2.0 with the empty password, and returns the response's body."""
    body = struct.pack(f">I{len(handles)}IIIHBH", code, *handles, 9, 0x40000009, 0, 0, 0) + parameters
    text = "".join(f"\\{byte:03o}" for byte in struct.pack(">HI", 0x8002, len(body) + 6) + body)
    said = lab.guest_output(host, name, f"printf '{text}' >/command; exec 3<>/dev/tpm0; cat /command >&3; "
                            "dd bs=4096 count=1 <&3 2>&- | od -An -v -tx1")
    response = bytes.fromhex(said)
    assert response[6:10] == bytes(4), said
    return response[10:]


def test_a_guest_finds_its_secret_in_the_tpm_after_a_failover(lab, cluster):
    owner, index = 0x40000001, 0x01500000
    for host in lab.hosts:
        sh(lab, host, "install -d -o tss -g tss /var/lib/swtpm-localca")
    run(cluster, f"vm add {guest(lab, 'safe', TPM, options=['--agent'])} --stopped")
    run(cluster, "vm start safe host2")
    lab.wait_agent("host2", "safe")
    tpm_command(lab, "host2", "safe", 0x12a, [owner], struct.pack(">HHIHIHH", 0, 14, index, 0xb, 0x02020002, 0, 8))
    # Without KVM, a guest that runs while it migrates may arrive with stale pages: its kernel panics about one time in twenty.
    for command in "pause safe", "migrate safe host3", "resume safe":
        run(cluster, f"vm {command}")
    lab.wait_agent("host3", "safe")
    tpm_command(lab, "host3", "safe", 0x137, [owner, index], struct.pack(">H8sH", 8, b"a secret", 0))
    Firmware(cluster, "safe").wait_copied(b"a secret")
    lab.off("host3")
    cluster.wait_node("host3", "offline")
    cluster.wait_running(["safe"])
    host = cluster.vms()["safe"]["node"]
    lab.wait_agent(host, "safe")
    assert b"a secret" in tpm_command(lab, host, "safe", 0x14e, [owner, index], struct.pack(">HH", 8, 0))


@pytest.mark.former("1632118")
def test_an_upgrade_finds_the_latest_firmware_state(lab, cluster):
    """Release 0.4.0 has left an older state of both VMs on host1. One runs during the upgrade, and has a snapshot."""
    vms = {}
    for name in "runs", "rests":
        path, file = with_nvram(lab, name, TPM + disk(lab, name)), lab.shared / f"{name}.xml"
        file.write_text(file.read_text().replace("pc-i440fx-7.2", "pc"))
        run(cluster, f"vm add {path} --stopped")
        run(cluster, f"vm start {name} host1")
        vm = Firmware(cluster, name)
        vm.write("old")
        vm.restart("host2")
        vm.write("new")
        vms[vm] = vm.certificate()
    run(cluster, "vm snapshot-create runs early")
    run(cluster, "vm stop rests --force")
    for host in lab.hosts:
        lab.install(host, bindir())
        lab.exec(host, "hvcluster", "upgrade", "restart")
        cluster.wait_node(host, "online")
    cluster.run("upgrade", "finish")
    machine = re.search("machine=.([^'\"]+)", sh(lab, "host2", "virsh dumpxml runs"))[1]
    wait_until(lambda: machine in cluster.run("vm", "show", "runs", "--xml").stdout, PATIENCE, "the version that it runs with")
    for vm, certificate in vms.items():
        vm.wait_copied(bytes.fromhex(certificate))
        vm.restart("host1")
        assert (vm.word(), vm.certificate()) == ("new", certificate), vm.name
    assert "stay as they are" in run(cluster, "vm snapshot-revert runs early")
    assert Firmware(cluster, "runs").word() == "new"


@pytest.mark.harmless
def test_a_vm_without_a_folder_is_warned_about(lab, cluster):
    assert "no disk file to keep its UEFI settings" in run(cluster, f"vm add {with_nvram(lab, 'homeless', '')} --stopped")
    assert "a start on another host will miss" in run(cluster, "vm start homeless")


@pytest.mark.harmless
def test_a_removed_vm_leaves_its_definition_with_a_machine_version(lab, cluster):
    run(cluster, "vm create leaver --memory 32M --disk 8M --folder /srv/vms --stopped")
    wait_until(lambda: all(host["known"] for host in cluster.json("cpu")["hosts"]), PATIENCE, "what the hosts have")
    plain = re.sub("pc-q35-[0-9.]+", "q35", cluster.run("vm", "show", "leaver", "--xml").stdout)
    (lab.shared / "leaver.xml").write_text(plain.replace("</name>", "</name><title>t</title>"))
    run(cluster, "vm edit leaver /srv/vms/leaver.xml")
    xml, [folder] = cluster.run("vm", "show", "leaver", "--xml").stdout, lab.shared.glob("leaver-*")
    assert "pc-q35-" in xml
    run(cluster, "vm start leaver")
    refused(cluster, "vm remove leaver")
    assert not list(folder.glob("*.xml"))
    run(cluster, "vm stop leaver --force")
    hint = re.search("'hvcluster (vm add /srv/vms/leaver-[^']*)'", run(cluster, "vm remove leaver"))[1]
    run(cluster, f"{hint} --stopped")
    assert cluster.run("vm", "show", "leaver", "--xml").stdout == xml
    run(cluster, "vm remove leaver --delete-disks --yes")
    assert not folder.exists()

    run(cluster, f"vm add {guest(lab, 'diskless', '', lambda xml: xml.replace('pc-i440fx-7.2', 'pc'))} --stopped")
    path = re.search("kept on host1 .*'hvcluster vm add ([^']*)'", run(cluster, "vm remove diskless"))[1]
    assert "machine='pc-i440fx-" in sh(lab, "host1", f"cat {path}")


@pytest.mark.harmless
def test_a_missing_medium_leaves_its_drive_empty(lab, cluster):
    def drive(path):
        return f"<disk type='file' device='cdrom'><source file='{path}'/><target dev='hdc' bus='ide'/></disk>"
    said = run(cluster, f"vm add {guest(lab, 'installed', disk(lab, 'installed') + drive('/srv/unmounted/setup.iso'))}")
    assert "drive hdc is empty, because /srv/unmounted/setup.iso" in said
    assert "drive hdc is empty" in cluster.run("events").stdout
    live = cluster.run("vm", "add", guest(lab, "live", drive("/srv/vms/live.iso")), "--wait", check=False)
    assert live.returncode != 0 and "live.iso" in live.stderr, live


@pytest.mark.harmless
def test_no_vm_is_added_or_started_on_what_another_one_needs(lab, cluster):
    template = guest(lab, "master", disk(lab, "master"))
    run(cluster, f"vm add {guest(lab, 'linked', disk(lab, 'linked', '/srv/vms/master.qcow2'))} --stopped")
    assert "a disk of VM linked" in refused(cluster, f"vm add {template}")
    run(cluster, f"vm add {template} --stopped")
    assert "a disk of VM linked" in refused(cluster, "vm start master")
    sh(lab, "host1", "ln -s linked.qcow2 /srv/vms/second-name.qcow2")
    assert "VM linked uses" in refused(cluster, f"vm add {guest(lab, 'twin', disk_xml('/srv/vms/second-name.qcow2'))} --stopped")
    assert "twin" not in cluster.vms() and cluster.vms()["master"]["intent"] == "stopped"
    run(cluster, "vm start linked")

    late = guest(lab, "late", disk_xml("/srv/vms/late.qcow2"))
    sh(lab, "host1", "qemu-img create -f qcow2 -u -F qcow2 -b linked.qcow2 /srv/vms/late.qcow2 8M")
    assert "VM linked writes to" in refused(cluster, f"vm add {late} --stopped --force")

    # A link to /proc/self/mem gives an I/O error.
    sh(lab, "host1", "mkdir /srv/vms/doubt; ln -s /proc/self/mem /srv/vms/doubt/broken; qemu-img create -f qcow2 /srv/vms/late.qcow2 8M")
    broken = guest(lab, "broken", disk_xml("/srv/vms/doubt/broken"))
    run(cluster, f"vm add {broken} --stopped --force")
    assert "broken cannot be read" in refused(cluster, f"vm add {late}")
    assert "warning: it is not known" in run(cluster, f"vm add {late} --force")
    run(cluster, "vm stop late --force")
    assert "warning: it is not known" in run(cluster, "vm start late")
    run(cluster, "vm remove broken")
