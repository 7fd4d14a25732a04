# SPDX-License-Identifier: GPL-2.0-or-later
"""Save and restore, pause, and moves between hosts that differ in CPU, bridges and files."""

import json
import time
from pathlib import Path

import pytest

from labkit import PATIENCE, Cluster, wait_until
from processors import pretend
from support import assert_alive, assert_once, boots

pytestmark = pytest.mark.hosts(2)


def add(lab, cluster, name, *options, changes=()):
    [path] = lab.mkguest(name, options=options)
    file = lab.shared / f"{name}.xml"
    for old, new in changes:
        assert old in file.read_text()
        file.write_text(file.read_text().replace(old, new))
    cluster.run("vm", "add", path, "--stopped")
    cluster.run("vm", "start", name, "host1", "--wait")


def refusal(cluster, *words):
    done = cluster.run(*words, check=False)
    assert done.returncode != 0, done.stdout
    return done.stdout + done.stderr


def obstacles(cluster, name):
    done = cluster.run("vm", "migrate", name, "--dry-run", "--json", check=False)
    [target] = json.loads(done.stdout)["targets"]
    assert not target["unchecked"]
    assert done.returncode == (4 if target["obstacles"] else 0)
    return {found["kind"]: found["text"] for found in target["obstacles"]}


def hide_cpu_feature(lab, cluster, host, feature):
    """libvirtd knows the host's CPU from its cache of QEMU's capabilities."""
    lab.exec(host, "sh", "-c", f"sed -i \"/property name='{feature}'/s/true/false/\" /var/cache/libvirt/qemu/capabilities/*.xml")
    lab.signal(host, "libvirtd")
    wait_until(lambda: feature in cluster.json("cpu")["disabled"], PATIENCE, f"a CPU without {feature}")
    wait_until(lambda: cluster.nodes()[host]["hypervisor_ok"], PATIENCE, f"libvirt on {host}")


def saved_guest_goes_on(lab, cluster):
    lab.wait_agent("host1", "web")
    lab.guest_output("host1", "web", "echo kept >/in-memory; date -s 2001-01-01")
    cluster.run("vm", "pause", "web", "--wait")
    assert lab.exec("host1", "virsh", "-q", "domstate", "web").stdout.strip() == "paused"
    cluster.run("vm", "resume", "web", "--wait")
    cluster.run("vm", "save", "web", "--wait", host="host2")
    assert cluster.vms()["web"]["state"] == "saved" and "web" not in lab.guests()
    assert cluster.vms()["web"]["stopped_by"].endswith("root@host2") and "1 saved" in cluster.run("status").stdout
    [file] = lab.shared.glob("web-*.save")
    assert "is saved" in refusal(cluster, "vm", "remove", "web")
    assert "is saved" in refusal(cluster, "vm", "set", "web", "vcpus=2")

    cluster.run("vm", "start", "web", "host2", "--wait")
    word, clock = lab.guest_output("host2", "web", "cat /in-memory; date +%s").split()
    assert word == "kept" and abs(int(clock) - time.time()) < 600
    assert not file.exists() and len(boots(lab, "web")) == 1
    cluster.run("vm", "save", "web", "--wait")
    cluster.run("vm", "remove", "web", "--delete-disks", "--yes", "--wait")
    assert not list(lab.shared.glob("web-*.save"))


def obstacles_hold_a_drain(lab, cluster):
    lab.exec("host1", "sh", "-c", "ip link add br7 type bridge && truncate -s 1M /var/local.iso")
    add(lab, cluster, "picky", "--tiny", "--accel", "qemu", changes=[("</devices>", """
        <interface type='bridge'><source bridge='br7'/><model type='virtio'/><rom enabled='no'/></interface>
        <disk type='file' device='cdrom'><source file='/var/local.iso'/><target dev='hda'/></disk></devices>""")])
    assert obstacles(cluster, "picky") == {"network": "bridge br7 does not exist",
                                           "file": "file /var/local.iso does not exist ('hvcluster media eject picky' empties the drive)"}
    assert "bridge br7" in refusal(cluster, "node", "drain", "host1", "--dry-run")
    assert cluster.nodes()["host1"]["admin"] == "active"
    assert "host2: bridge br7 does not exist" in refusal(cluster, "node", "drain", "host1", "--wait")
    assert "migration" not in lab.exec("host1", "cat", "/var/log/libvirt/qemu/picky.log").stdout

    lab.exec("host2", "sh", "-c", "ip link add br7 type bridge && truncate -s 1M /var/local.iso")
    assert not obstacles(cluster, "picky")
    cluster.run("node", "drain", "host1", "--wait")
    cluster.run("set", "maintenance_return", "off")
    cluster.run("node", "resume", "host1")


def move_by_save(lab, cluster):
    assert "link this path" in refusal(cluster, "vm", "save", "picky", "--wait")
    cluster.wait_running(["picky"])
    for host in lab.hosts:
        lab.exec(host, "ln", "-s", "/srv/vms", "/var/lib/hvcluster/saved")
    cluster.run("vm", "migrate", "picky", "host1", "--save", "--wait")
    assert "reason=saved" in lab.exec("host2", "cat", "/var/log/libvirt/qemu/picky.log").stdout
    assert_alive(lab, ["picky"])
    assert_once(lab, cluster, ["picky"])
    assert len(boots(lab, "picky")) == 1


def older_host_lowers_the_cpu(lab, cluster):
    wait_until(lambda: all(host["known"] for host in cluster.json("cpu")["hosts"]), PATIENCE, "both CPUs")
    before = cluster.json("cpu")["xml"]
    hide_cpu_feature(lab, cluster, "host2", "cx16")

    def accepts(host, xml):
        script = "cat >/tmp/cpu.xml; virsh hypervisor-cpu-compare /tmp/cpu.xml $([ -w /dev/kvm ] && echo kvm || echo qemu) --error"
        return lab.exec(host, "sh", "-c", script, stdin=xml, check=False).returncode == 0
    assert [accepts(host, before) for host in lab.hosts] == [True, False]
    assert all(accepts(host, cluster.run("cpu", "--xml").stdout) for host in lab.hosts)
    assert obstacles(cluster, "picky") == {"cpu": "the CPU lacks cx16"}
    assert "host2: the CPU lacks cx16" in refusal(cluster, "vm", "migrate", "picky", "host2", "--wait")


def damaged_file_is_discarded(lab, cluster):
    cluster.run("vm", "save", "picky", "--wait")
    [file] = lab.shared.glob("picky-*.save")
    lab.exec("host1", "truncate", "-s", "10", f"/srv/vms/{file.name}")
    assert "vm discard" in refusal(cluster, "vm", "start", "picky", "--wait")
    cluster.run("vm", "stop", "picky", "--wait")
    cluster.run("vm", "discard", "picky", "--wait")
    assert cluster.vms()["picky"]["state"] == "stopped" and not file.exists()
    cluster.run("vm", "start", "picky", "host1", "--wait")
    wait_until(lambda: len(boots(lab, "picky")) == 2, PATIENCE, "a new boot")


@pytest.mark.hosts(1)
def test_saved_memory_is_not_restored_on_a_changed_disk(lab):
    cluster, disk = Cluster(lab), "/srv/vms/data.qcow2"
    lab.exec("host1", "qemu-img", "create", "-f", "qcow2", disk, "8M")
    lab.exec("host1", "qemu-img", "bitmap", "--add", disk, "backup")  # QEMU writes it whenever it lets go of the file
    add(lab, cluster, "web", changes=[("</devices>", f"<disk type='file'><driver type='qcow2' cache='none'/><source file='{disk}'/>"
                                                     "<target dev='vdb' bus='virtio'/></disk></devices>")])
    assert_alive(lab, ["web"])
    cluster.run("vm", "save", "web", "--wait")
    cluster.run("vm", "start", "web", "--wait")
    cluster.run("vm", "save", "web", "--wait")
    lab.exec("host1", "qemu-io", "-c", "write 0 4k", disk)
    assert f"{disk} was changed after" in refusal(cluster, "vm", "start", "web", "--wait")
    assert "web" not in lab.guests()
    cluster.run("vm", "stop", "web", "--wait")
    [memory] = lab.shared.glob("web-*.save")
    memory.touch()
    cluster.run("vm", "start", "web", "--wait")
    assert_once(lab, cluster, ["web"])
    assert len(boots(lab, "web")) == 1


@pytest.mark.cpu_query
def test_save_restore_and_checked_moves(lab):
    cluster = Cluster(lab)
    add(lab, cluster, "web", "--rich")
    saved_guest_goes_on(lab, cluster)
    obstacles_hold_a_drain(lab, cluster)
    move_by_save(lab, cluster)
    damaged_file_is_discarded(lab, cluster)
    older_host_lowers_the_cpu(lab, cluster)


def change_processors(lab, cluster, model, **processors):
    for host, processor in processors.items():
        pretend(Path(lab.run("path", host).strip()) / "var/cache/libvirt/qemu/capabilities", processor)
        lab.signal(host, "libvirtd")

    def reported():
        cpu = cluster.json("cpu")
        return cpu["model"] == model and all(host["vendor"] for host in cpu["hosts"])
    wait_until(reported, PATIENCE, f"the model {model}")
    wait_until(lambda: all(host["hypervisor_ok"] for host in cluster.nodes().values()), PATIENCE, "libvirt")


def findings(cluster, code):
    return [found for found in json.loads(cluster.run("check", "--json", check=False).stdout)["findings"] if found["code"] == code]


def newer_hosts_change_no_vm(lab, cluster):
    change_processors(lab, cluster, "Broadwell-noTSX-IBRS", host1="Icelake-Server-v6", host2="Broadwell-v4")
    for name in "db1", "db2":
        cluster.run("vm", "create", name, "--memory", "64M", "--disk", "8M", "--folder", "/srv/vms", "--wait")
    (lab.shared / "cluster.yaml").write_text(cluster.run("export").stdout)
    assert not findings(cluster, "cpu-outdated")
    change_processors(lab, cluster, "Icelake-Server", host2="Icelake-Server-v6")
    cluster.run("apply", "/srv/vms/cluster.yaml")
    assert cluster.json("vm", "show", "db1")["cpu_loss"] == "Broadwell-noTSX-IBRS lacks avx512f vaes rdctl-no mds-no ibrs-all"
    [found] = findings(cluster, "cpu-outdated")
    cluster.run(*found["fix"].split(";")[0].split()[1:], "--wait")
    assert cluster.json("vm", "show", "db2")["cpu"] == "Icelake-Server" and not findings(cluster, "cpu-outdated")


def memory_stays_with_its_vendor(lab, cluster):
    change_processors(lab, cluster, "qemu64", host2="EPYC-Milan-v1")
    assert findings(cluster, "cpu-vendors")
    wait_until(lambda: any("cpu_model=cluster" in found["fix"] for found in findings(cluster, "host-unfit")), PATIENCE, "host2's verdict")
    cluster.run("vm", "set", "db1", "cpu_model=cluster", "--wait")
    cluster.run("vm", "start", "db1", "host1", "--wait")
    cluster.run("vm", "snapshot", "create", "db1", "warm", "--with-memory", "--wait")
    for words in ("vm", "migrate", "db1", "host2"), ("vm", "migrate", "db1", "--dry-run"), ("host", "drain", "host1", "--dry-run"):
        assert "from Intel to AMD" in refusal(cluster, *words)
    assert "live_migration=off offline_move=restart" in cluster.run("what-if", "drain", "host1", "--json", check=False).stdout
    assert "name of a host" in refusal(cluster, "vm", "migrate", "db1", "--force")
    cluster.run("vm", "migrate", "db1", "host2", "--force", "--dry-run")
    cluster.run("vm", "migrate", "db1", "host2", "--force", "--wait")
    cluster.run("host", "drain", "host1", "--wait")
    revert = "vm", "snapshot", "revert", "db1", "warm", "--yes", "--wait"
    assert "needs a processor of Intel" in refusal(cluster, *revert)
    cluster.run("host", "resume", "host1")
    cluster.run(*revert)
    assert cluster.vms()["db1"]["node"] == "host1"
    cluster.run("vm", "save", "db1", "--wait")
    assert "saved on Intel" in refusal(cluster, "vm", "start", "db1", "host2")
    cluster.run("vm", "start", "db1", "host2", "--force", "--wait")


@pytest.fixture
def no_kvm(monkeypatch):
    """The machine's own KVM cannot run the processors that the hosts pretend to have."""
    monkeypatch.setenv("LAB_NO_KVM", "1")


@pytest.mark.cpu_query
def test_generations_and_vendors(no_kvm, lab):
    cluster = Cluster(lab)
    wait_until(lambda: all(host["known"] for host in cluster.json("cpu")["hosts"]), PATIENCE, "both CPUs")
    newer_hosts_change_no_vm(lab, cluster)
    memory_stays_with_its_vendor(lab, cluster)
