# SPDX-License-Identifier: GPL-2.0-or-later
"""Hosts check each VM's next definition, with real libvirt: a bridge, a disk and an edit that only some hosts can start."""

import json

import pytest

from api import Api
from labkit import PATIENCE, Cluster, LabError, wait_until

pytestmark = pytest.mark.hosts(3)

NIC = "<interface type='bridge'><source bridge='br7'/><model type='virtio'/><rom enabled='no'/></interface>"
DISK = "<disk type='file'><driver type='{}'/><source file='{}'/><target dev='vdx'/></disk>"
PORT = "<parallel type='dev'><source path='/dev/parport9'/></parallel>"
NO_BRIDGE = "bridge br7 does not exist"


def add(lab, cluster, name, device, *options, start=True):
    [path] = lab.mkguest(name, tiny=True)
    file = lab.shared / f"{name}.xml"
    file.write_text(file.read_text().replace("</devices>", device + "</devices>"))
    cluster.run("vm", "add", path, "--stopped", *options)
    if start:
        cluster.run("vm", "start", name, "host1", "--wait")


def wait_protection(cluster, name, verdict, words=""):
    def found():
        vm = cluster.vms()[name]
        return vm["protection"] == verdict and words in vm["protection_reason"]
    wait_until(found, PATIENCE, f"{name} {verdict}: {words}")


def an_edit_that_cannot_start(lab, cluster):
    add(lab, cluster, "edited", "")
    wait_protection(cluster, "edited", "protected")
    xml = (lab.shared / "edited.xml").read_text().replace("</devices>", PORT + "</devices>")
    (lab.shared / "new.xml").write_text(xml)
    cluster.run("vm", "edit", "edited", "/srv/vms/new.xml", "--skip-host-check")
    wait_protection(cluster, "edited", "unprotected", "host2, host3: device /dev/parport9 does not exist")
    assert "host1 cannot start it again: device /dev/parport9" in cluster.run("vm", "explain", "edited").stdout
    cluster.run("vm", "migrate", "edited", "host2", "--wait")
    cluster.run("vm", "stop", "edited", "--force", "--wait")
    failed = cluster.run("vm", "start", "edited", "--wait", check=False)
    assert failed.returncode and "parport9" in failed.stderr and "No such file" in failed.stderr, "libvirt's own error"
    cluster.run("vm", "stop", "edited", "--force", "--wait")


def what_only_libvirt_or_an_image_knows(lab, cluster):
    add(lab, cluster, "odd", "<interface type='user'><model type='virtio'/><teaming type='transient' persistent='ua-x'/></interface>",
        "--force", start=False)
    wait_until(lambda: "libvirt refuses" in cluster.run("vm", "explain", "odd").stdout, PATIENCE, "libvirt's objection")
    lab.exec("host1", "sh", "-ec", "truncate -s 1M /var/base.img; cd /srv/vms; qemu-img create -f qcow2 -b /var/base.img -F raw mid.qcow2;"
             "qemu-img create -f qcow2 -b mid.qcow2 -F qcow2 top.qcow2")
    add(lab, cluster, "linked", DISK.format("qcow2", "/srv/vms/top.qcow2"), start=False)
    wait_until(lambda: cluster.run("vm", "explain", "linked").stdout.count("lies on /var/base.img") == 2, PATIENCE, "the missing base")


def test_hosts_that_cannot_start_a_vm(lab):
    cluster = Cluster(lab)
    cluster.protect()
    lab.exec("host1", "ip", "link", "add", "br7", "type", "bridge")
    for host in ("host1", "host3"):
        lab.exec(host, "sh", "-ec", "mkdir -p /srv/own; mount -t tmpfs none /srv/own; truncate -s 1M /srv/own/db.img")
    add(lab, cluster, "web", NIC)
    add(lab, cluster, "db", DISK.format("raw", "/srv/own/db.img"))
    wait_protection(cluster, "web", "unprotected", f"host2, host3: {NO_BRIDGE}")
    wait_protection(cluster, "db", "unprotected", "host3: its disk is on host1")
    an_edit_that_cannot_start(lab, cluster)
    what_only_libvirt_or_an_image_knows(lab, cluster)

    lab.exec("host3", "ip", "link", "add", "br7", "type", "bridge")
    wait_protection(cluster, "web", "protected")
    findings = json.loads(cluster.run("check", "--json", check=False).stdout)["findings"]
    assert [f["node"] for f in findings if f["code"] == "host-unfit" and NO_BRIDGE in f["text"]] == ["host2"]

    lab.off("host1")
    cluster.host = "host2"
    cluster.wait_node("host1", "offline")  # web may have left before, because its bridge there is down
    wait_until(lambda: cluster.vms()["web"]["node"] == "host3" and cluster.vms()["web"]["state"] == "running", PATIENCE, "web on host3")
    assert lab.exec("host2", "test", "-e", "/var/log/libvirt/qemu/web.log", check=False).returncode, "host2 was not tried"
    assert cluster.vms()["db"]["state"] == "blocked", "host3's file of the same name is not its disk"


def effects(cluster, *words):
    return {it["kind"]: it["text"] for it in cluster.json(*words, "--dry-run")["effects"]}


def assert_cannot_move(cluster, name, cause):
    for words in ("vm", "migrate", name, "host2"), ("host", "drain", "host1"):
        tried = cluster.run(*words, "--dry-run", check=False)
        assert tried.returncode and cause in " ".join(tried.stdout.split()), tried.stdout + tried.stderr


@pytest.mark.hosts(2)
def test_a_broken_emulator(lab, cluster):
    """/var is each host's own."""
    def install(host, script):
        lab.exec(host, "sh", "-ec", f"rm -f /var/qemu; {script}")

    works = "ln -s /usr/bin/qemu-system-x86_64 /var/qemu"
    broken = "emulator /var/qemu does not work"
    for host in lab.hosts:
        install(host, works)
    [path] = lab.mkguest("web", tiny=True)
    file = lab.shared / "web.xml"
    file.write_text(file.read_text().replace("/usr/bin/qemu-system-x86_64", "/var/qemu"))
    cluster.run("vm", "add", path, "--stopped")
    cluster.run("vm", "start", "web", "host1", "--wait")
    wait_protection(cluster, "web", "protected")
    for script in "true", "touch /var/qemu", "ln -s /bin/true /var/qemu", "ln -s /bin/false /var/qemu":
        install("host2", script)
        assert_cannot_move(cluster, "web", broken)
    wait_protection(cluster, "web", "unprotected", broken)

    cluster.run("vm", "stop", "web", "--force", "--wait")
    said = effects(cluster, "vm", "start", "web", "host2")["vm-starts"]
    assert said.startswith(f"VM web starts on host1: its start fails on host2, where {broken}")
    cluster.run("vm", "start", "web", "host2")
    assert cluster.wait_running(["web"])["web"]["node"] == "host1"
    install("host2", works)
    wait_protection(cluster, "web", "protected")


@pytest.mark.hosts(2)
@pytest.mark.parametrize("damage", ["chmod 0 db.qcow2", "dd if=/dev/zero of=db.qcow2 bs=512 count=1 conv=notrunc"], ids=["mode", "header"])
def test_a_dry_run_looks_at_the_disks_afresh(lab, cluster, damage):
    def on_disk(script):
        lab.exec("host1", "sh", "-ec", f"cd /srv/vms; {script}")

    cause = "file /srv/vms/db.qcow2 "
    on_disk("qemu-img create -f qcow2 db.qcow2 1M; cp db.qcow2 sound")
    add(lab, cluster, "db", DISK.format("qcow2", "/srv/vms/db.qcow2"))
    assert effects(cluster, "vm", "restart", "db").keys() == {"vm-restarts"}
    on_disk(damage)
    assert cause in effects(cluster, "vm", "restart", "db")["vm-stops"]
    assert_cannot_move(cluster, "db", cause)
    cluster.run("vm", "stop", "db", "--force", "--wait")
    assert cause in effects(cluster, "vm", "start", "db")["vm-cannot-start"]

    cluster.run("project", "add", "red")
    cluster.run("project", "assign", "red", "db")
    api = Api(cluster)
    member = api.client(api.token("ann", "operator", "--project", "red"))
    assert "VM db cannot start" in member.post("/v1/run", {"words": ["vm", "start", "db", "--dry-run"]}).json()["output"]

    # Now the hosts' verdicts know it, and the real command tries a host all the same.
    wait_until(lambda: cluster.run("vm", "explain", "db").stdout.count(cause) >= 2, PATIENCE, "both verdicts")
    assert cause in effects(cluster, "vm", "start", "db")["vm-cannot-start"]
    assert cluster.run("vm", "start", "db", "--wait", check=False).returncode
    cluster.run("vm", "remove", "db", "--stop", "--wait")
    assert cause in effects(cluster, "vm", "add", "/srv/vms/db.xml")["vm-cannot-start"]
    on_disk("cp sound db.qcow2; chmod 644 db.qcow2")
    assert effects(cluster, "vm", "add", "/srv/vms/db.xml").keys() == {"vm-starts"}


def test_a_network_without_its_bridge(lab, cluster):
    networks = {"lan": "<forward mode='bridge'/><bridge name='br7'/>", "tap": "<forward mode='vepa'><interface dev='eth7'/></forward>"}
    for name, uplink in networks.items():
        (lab.shared / "net.xml").write_text(f"<network><name>{name}</name>{uplink}</network>")
        for host in lab.hosts:
            lab.exec(host, "virsh", "net-create", "/srv/vms/net.xml")
    add(lab, cluster, "direct", NIC.replace("'bridge'><source bridge='br7'", "'network'><source network='tap'"), start=False)
    wait_until(lambda: "network tap needs eth7" in cluster.run("vm", "explain", "direct").stdout, PATIENCE, "the missing interface")
    lab.exec("host1", "ip", "link", "add", "br7", "type", "bridge")
    add(lab, cluster, "web", NIC.replace("'bridge'><source bridge='br7'", "'network'><source network='lan'"))
    wait_protection(cluster, "web", "unprotected", "host2, host3: libvirt's network lan needs br7")
    lab.exec("host3", "ip", "link", "add", "br7", "type", "bridge")
    wait_protection(cluster, "web", "protected")


@pytest.mark.hosts(1)
def test_a_check_makes_no_tap_and_runs_no_script(lab):
    def next_index():
        """The kernel numbers network devices in the order of their making."""
        shown = lab.exec("host1", "sh", "-ec", "ip link add mark type bridge; ip -o link show mark; ip link del mark").stdout
        return int(shown.split(":")[0])

    cluster = Cluster(lab)
    script = lab.shared / "ifup"
    script.write_text("#!/bin/sh\ntouch /srv/vms/ifup-ran\n")
    script.chmod(0o755)
    lab.exec("host1", "ip", "link", "add", "br7", "up", "type", "bridge")
    before = next_index()
    nics = NIC + "".join(f"<interface type='{kind}'>{more}<model type='virtio'/></interface>"
                         for kind, more in (("ethernet", "<script path='/srv/vms/ifup'/>"), ("user", "")))
    add(lab, cluster, "routed", nics, start=False)
    cluster.run("nic", "add", "routed", "br7", "--wait")
    cluster.run("vm", "set", "routed", "memory=32M", "--wait")

    # libvirt still judges the NICs, and what it finds only after their validation.
    two_listeners = "<graphics type='vnc'><listen type='address'/><listen type='address'/></graphics>"
    for name, fault, cause in (("nic", "<interface type='user'><teaming type='transient' persistent='ua-x'/></interface>", "teaming"),
                               ("display", two_listeners, "listen"),
                               ("line", "<shmem name='m'><model type='ivshmem-plain'/><size unit='M'>3</size></shmem>", "power of two")):
        with pytest.raises(LabError, match=f"libvirt refuses.*{cause}"):
            add(lab, cluster, name, nics + fault, start=False)
    assert next_index() == before + 1 and not (lab.shared / "ifup-ran").exists()
    cluster.run("vm", "start", "routed", "--wait")
    assert (lab.shared / "ifup-ran").exists()
