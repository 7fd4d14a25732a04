"""`hvcluster recover`, and the restores that it rests on. tests/unit/test_cli_recover.c has more plans."""

import json
import random
import shutil
import subprocess
import uuid
from pathlib import Path
from xml.etree import ElementTree

import pytest

from ceph_lab import Ceph
from labkit import PATIENCE, Cluster, Lab, wait_until
from test_backup_copy import by_the_manual

SHARED, OWN, FAR = "/srv/vms", "/var/own", "/srv/vms/far"
PASSWORD = "--password-file", "/srv/vms/password"
HALTS = b"\xfa\xf4\xeb\xfc".ljust(510, b"\0") + b"\x55\xaa"     # a boot sector that takes no CPU
LONG = 10 * PATIENCE


def do(cluster: Cluster, *lines: str) -> None:
    for line in lines:
        cluster.run(*line.split(), timeout=LONG)


def add(cluster: Cluster, name: str, folders: tuple[str, ...] = (SHARED,), kind: str = "qcow2", host: str = "host1",
        more: str = "") -> None:
    """A stopped VM with a disk of random data in each folder."""
    lab, devices = cluster.lab, more
    for letter, folder in zip("abc", folders):
        path = f"{folder}/{name}-{letter}.{kind}"
        (lab.shared / "new").write_bytes((HALTS + random.Random(path).randbytes(1 << 18)).ljust(1 << 21, b"\0"))
        lab.exec(host, "qemu-img", "convert", "-f", "raw", "-O", kind, f"{SHARED}/new", path)
        devices += (f"<disk type='file' device='disk'><driver name='qemu' type='{kind}'/><source file='{path}'/>"
                    f"<target dev='vd{letter}' bus='virtio'/></disk>")
    (lab.shared / "new.xml").write_text(
        f"<domain type='qemu'><name>{name}</name><uuid>{uuid.uuid4()}</uuid><memory unit='MiB'>16</memory><vcpu>1</vcpu>"
        "<os><type arch='x86_64' machine='pc-i440fx-7.2'>hvm</type></os><features><acpi/></features>"
        "<cpu mode='custom' match='exact' check='none'><model fallback='forbid'>qemu64</model></cpu>"
        f"<devices>{devices}<controller type='usb' model='none'/><memballoon model='none'/></devices></domain>")
    cluster.run("vm", "add", f"{SHARED}/new.xml", "--stopped", "--wait", host=host)


def files(cluster: Cluster, name: str) -> dict[str, str]:
    return {disk["target"]: disk["source"] for disk in cluster.json("disk", "list", name)["disks"] if disk["target"].startswith("vd")}


def write(cluster: Cluster, name: str, byte: int) -> None:
    for path in files(cluster, name).values():
        cluster.lab.exec(cluster.host, "qemu-io", "-c", f"write -P {byte} 1M 64k", path)


def sums(cluster: Cluster, hosts: dict[str, str] | None = None) -> dict[tuple[str, str], str]:
    """Of each disk's contents, by VM and target. `hosts` have the VMs' local disks."""
    script = 'qemu-img convert -U -O raw "$0" /tmp/read && sha256sum </tmp/read || echo none'
    return {(name, target): cluster.lab.exec((hosts or {}).get(name, cluster.host), "sh", "-c", script, path).stdout.split()[0]
            for name in cluster.vms() for target, path in files(cluster, name).items()}


def prepare(lab: Lab, cluster: Cluster) -> None:
    for host in lab.hosts:
        lab.exec(host, "mkdir", "-p", OWN)
    (lab.shared / "password").write_text("a password for tests\n")
    do(cluster, f"storage add own {OWN} --local", f"storage add vms {SHARED}", f"backups target add far {FAR} {' '.join(PASSWORD)}",
       "backups job add nightly --all --schedule 2099-01-01 --keep-last 1")
    cluster.wait_settled()


def burn(lab: Lab, hosts: int, kept: Path, *survivors: str) -> None:
    """A new lab, which has only the target and these files of the shared storage."""
    for pattern in "far", "password", *survivors:
        subprocess.run(["cp", "-a", *lab.shared.glob(pattern), kept], check=True)
    lab.down()
    lab.up(hosts)
    subprocess.run(["cp", "-a", *kept.iterdir(), lab.shared], check=True)
    for host in lab.hosts:
        lab.exec(host, "mkdir", "-p", OWN)


def named(plan: dict) -> set[str]:
    return {loss["object"] for loss in plan["losses"]}


def actions(plan: dict) -> dict[str, str]:
    return {vm["name"]: vm["action"] for vm in plan["vms"]}


def twenty_vms(lab: Lab, cluster: Cluster) -> None:
    for name in "web1", "web2", "app", "retired", "gold", "snapped", "team", "unsaved", "removed":
        add(cluster, name)
    add(cluster, "raw", kind="raw")
    add(cluster, "rawgold", kind="raw")
    add(cluster, "scratch", (SHARED, SHARED))
    add(cluster, "split", (OWN, SHARED))
    add(cluster, "db", (OWN,), host="host2")
    add(cluster, "cold", (OWN,), host="host2")
    add(cluster, "copied", (OWN,))
    add(cluster, "tpm", more="<tpm model='tpm-tis'><backend type='emulator' version='2.0'/></tpm>")
    add(cluster, "diskless", ())
    do(cluster, "vm template gold", "vm template rawgold", "vm clone gold thin --storage vms --wait",
       "vm snapshot create snapped first --wait", "vm set scratch backup_skip=vdb", "vm set db priority=5",
       "tag add web1 web", "tag add web2 web", "rule add spread apart --tag web",
       "rule add licence hosts db host2", "rule add not-there ban raw host1", "rule add order after app db",
       "project add shop --max-vms 5 --template gold --storage vms", "project assign shop team",
       "access grant add user:ann owner --project shop",
       "settings set stop_timeout_s 7", "backups job set nightly --exclude unsaved", "vm backup removed --wait",
       "vm remove removed --delete-disks --yes --wait")
    cluster.run("vm", "create", "uefi", "--uefi", "--memory", "256M", "--disk", "2M", "--storage", "vms", "--stopped", "--wait")
    write(cluster, "thin", 1)
    write(cluster, "snapped", 2)
    do(cluster, *(f"vm start {name} --wait" for name in ("db", "app", "web1", "web2", "raw", "scratch", "split", "copied", "thin")),
       "replica add copied host2 --max-loss 10m", "backups job run nightly --wait")
    add(cluster, "late")
    do(cluster, "project assign shop late", "vm start late --wait", "vm backup late --wait")
    assert len(cluster.vms()) == 20 and len(lab.guests()) == 10


def without_paths(xml: str) -> str:
    root = ElementTree.fromstring(xml)
    for parent in list(root.iter()):
        parent[:] = [child for child in parent if child.tag not in ("source", "backingStore", "nvram", "metadata")]
        if parent.tag == "driver":
            parent.attrib.pop("type", None)
    return ElementTree.canonicalize(ElementTree.tostring(root), strip_text=True)


def exported(cluster: Cluster) -> dict[str, object]:
    """By section and name, without what the plan says of all VMs: the hosts' new names, and the disks' new paths."""
    config = json.loads(json.dumps(cluster.json("export")["config"]).replace("host3", "host1").replace("host4", "host2"))
    for vm in config["vms"].values():
        vm["xml"] = without_paths(vm["xml"])
        for disk in () if vm.get("is_template") else vm.get("disks", {}).values():
            disk.update(file="", format="")
    return {f"{section} {name}": value for section, items in config.items() if isinstance(items, dict) for name, value in items.items()}


@pytest.mark.hosts(2)
def test_twenty_vms_come_back_on_other_hosts_through_a_power_cut(lab: Lab, cluster: Cluster, tmp_path: Path) -> None:
    prepare(lab, cluster)
    twenty_vms(lab, cluster)
    disks, before, ran = sums(cluster, {"db": "host2", "cold": "host2"}), exported(cluster), set(lab.guests())
    feared = cluster.json("recover", "far", "--if-lost", timeout=LONG)

    burn(lab, 4, tmp_path)
    cluster = Cluster(lab, "host3")
    cluster.protect()
    for host in "host1", "host2":
        cluster.run("host", "remove", host, "--wait")
        lab.off(host)
        lab.hosts.remove(host)
    script = by_the_manual("recover", backup=FAR).replace("--password-file -", " ".join(PASSWORD)).replace("--off lab", f"--off {lab.name}")
    look, recover = (line.split("#")[0].split()[1:] for line in script.splitlines())
    plan = cluster.json(*look, timeout=LONG)
    assert not cluster.vms() and not cluster.json("backups", "target", "list")["targets"]
    assert actions(plan) == actions(feared) and {vm["name"] for vm in plan["vms"] if vm["starts"]} == ran
    assert {name for name in named(plan) if "vm " in name} ^ {"vm diskless"} == {
        "vm unsaved", "vm removed", "vm scratch", "vm snapped", "vm late", "replica of vm copied"} <= named(feared)

    def restored() -> int:
        return sum(bool(vm["restored_index"]) for vm in cluster.vms().values())

    with lab.start("host3", "hvcluster", *recover, "--parallel", "1"):
        wait_until(lambda: restored() >= 7, LONG, "half of the restores")
        assert cluster.run("backups", "job", "run", "nightly", check=False).returncode and restored() < 18
        lab.off(*lab.hosts)
    lab.on(*lab.hosts)
    wait_until(lambda: cluster.run("host", "list", check=False).stdout.count("online") == 2 and cluster.status()["active"],
               PATIENCE, "both hosts")
    done = cluster.run(*recover, check=False, timeout=LONG)
    assert done.returncode == 4 and done.stderr.rstrip().endswith("as before: unsaved"), done.stdout + done.stderr

    cluster.wait_running(ran)
    assert set(lab.guests()) == ran and lab.guests()["db"] == lab.guests()["raw"] == ["host4"]
    del disks["scratch", "vdb"]
    assert sums(cluster, {"db": "host4", "cold": "host4"}) == disks | {("unsaved", "vda"): "none"}
    after = exported(cluster)
    different = {key: (before.get(key), after.get(key)) for key in before | after if before.get(key) != after.get(key)}
    do(cluster, "vm overlay diskless none", "vm clone gold fresh --storage vms --start --wait", "backups job run nightly --wait")
    assert {"paths of disks", "fence device host3 ipmi", "fence device host4 ipmi"} <= named(plan)
    assert set(different) == {"vms scratch", "vms unsaved", "replicas copied", "fence_devices host1:ipmi", "fence_devices host2:ipmi"}


@pytest.mark.hosts(1)
@pytest.mark.telling
def test_surviving_disks_are_kept_and_a_clone_gets_its_template_back(lab: Lab, cluster: Cluster, tmp_path: Path) -> None:
    prepare(lab, cluster)
    add(cluster, "gold", kind="raw")
    add(cluster, "whole")
    add(cluster, "homeless", (OWN,))
    add(cluster, "first", (SHARED, SHARED))
    add(cluster, "second", (SHARED, SHARED))
    do(cluster, "vm template gold", "vm clone gold thin --storage vms --wait", "vm start thin whole first --wait",
       "backups job run nightly --wait", "vm stop thin whole first --force --wait")
    then = sums(cluster)
    for name in "thin", "whole", "first", "second":
        write(cluster, name, 9)
    wanted = sums(cluster) | {key: then[key] for key in (("first", "vdb"), ("second", "vda"))}

    burn(lab, 1, tmp_path, "thin-*", "whole-*", "first-a.*", "second-b.*")
    lab.exec("host1", "rmdir", OWN)
    next(lab.shared.glob("thin-*/.hvcluster-*")).write_bytes(b"")      # as before level 20, so nothing tells that it was stopped
    shutil.move(lab.shared / "far", lab.shared / "moved")
    recover = "recover", f"{SHARED}/moved", *PASSWORD, "--off", lab.name, "--json"
    done = cluster.run(*recover, check=False, timeout=LONG)
    assert done.returncode == 4, done.stdout + done.stderr
    assert actions(json.loads(done.stdout)) == {"gold": "restore", "first": "restore", "second": "restore", "thin": "keep", "whole": "keep",
                                                "homeless": "define"}
    assert set(lab.guests()) == {"thin", "whole"}
    assert not any(point["foreign"] for point in cluster.json("backups", "list", "--target", "far")["points"])

    do(cluster, "vm stop whole --force --wait")
    done = cluster.run(*recover, "--storage", "vms", check=False, timeout=LONG)
    assert [name for name, action in actions(json.loads(done.stdout)).items() if action != "present"] == ["homeless"]
    assert set(lab.guests()) == {"thin"} and sums(cluster) == wanted, done.stdout + done.stderr
    assert cluster.json("vm", "show", "gold")["thin_clones"] == ["thin"]


@pytest.mark.hosts(2)
def test_a_restore_respects_clones_copies_and_rules(lab: Lab, cluster: Cluster) -> None:
    def refused(text: str, line: str) -> None:
        done = cluster.run(*line.split(), "--replace", "--yes", "--wait", check=False)
        assert done.returncode and text in done.stderr, done.stderr

    prepare(lab, cluster)
    add(cluster, "gold")
    add(cluster, "db", (OWN, OWN))
    add(cluster, "app", (OWN, OWN))
    do(cluster, "vm template gold", "vm set app backup_skip=vdb", "vm backup gold db app --wait", "vm untemplate gold")
    [early] = cluster.json("backups", "list", "gold")["points"]
    write(cluster, "gold", 3)
    do(cluster, "vm template gold", "vm backup gold --wait", "vm clone gold thin --storage vms --wait", "replica add db host2")
    wanted = sums(cluster)
    refused("not on local storage", "vm restore db --place vdb=vms")
    refused("has its disks", "vm restore gold")
    lab.exec("host1", "sh", "-c", f"echo ruin >{SHARED}/gold-a.qcow2; rm {OWN}/app-*")
    refused("thin clone thin", f"vm restore gold {early['id']}")
    do(cluster, "rule add there hosts app host2", "backups restore gold app --replace --start --yes")
    del wanted["app", "vdb"]
    assert sums(cluster, {"app": "host2"}) == wanted and lab.guests() == {"app": ["host2"]}
    assert [file.read_text() for file in lab.shared.glob("gold-a.qcow2.replaced-*")] == ["ruin\n"]
    lab.exec("host1", "rm", f"{SHARED}/gold-a.qcow2")
    do(cluster, "vm restore gold --replace --yes --wait", "vm start thin --wait")


@pytest.mark.hosts(1)
def test_a_pool_is_searched_before_it_is_a_storage(lab: Lab, cluster: Cluster, ceph: Ceph) -> None:
    prepare(lab, cluster)
    ceph.add_storage()
    for name in "gold", "kept":
        add(cluster, name)
        do(cluster, f"disk move {name} vda ceph --wait")
    do(cluster, "vm template gold --wait", "backups job run nightly --wait")
    gold, kept = ceph.disks("gold"), ceph.sources("kept")
    do(cluster, "vm remove gold --delete-disks --purge --yes --wait", "vm remove kept --yes --wait", "storage remove ceph")
    assert actions(cluster.json("recover", "far", "--off", lab.name, timeout=LONG)) == {"gold": "restore", "kept": "keep"}
    do(cluster, "vm clone gold thin --wait")
    assert ceph.disks("thin") == gold and ceph.sources("kept") == kept
