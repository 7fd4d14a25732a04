"""The documents' own commands, typed on three machines as Debian's installer leaves them."""

import re
import time

import pytest

from labkit import Cluster, wait_until
from machines import Reader, bring, by_hand, install, packages, use_lab_watchdog
from new_vms import KEY, cloud_image, login_screen
from support import assert_once

pytestmark = [pytest.mark.machines, pytest.mark.plain]


def survives(lab, cluster, *names):
    """The VMs' host loses its power: they start on other ones."""
    [victim] = {cluster.vms()[name]["node"] for name in names}
    cluster.host = next(host for host in lab.hosts if host != victim)
    lab.off(victim)
    wait_until(lambda: all(vm["state"] == "running" and vm["node"] != victim for vm in map(cluster.vms().get, names)), 60,
               f"{', '.join(names)} running elsewhere")
    assert_once(lab, cluster, names)


def guest(lab, name):
    """The XML of an existing VM, which an administrator has."""
    path = lab.mkguest(name, tiny=True, options=("--accel", "qemu"))[0]
    for host in lab.hosts:
        lab.exec(host, "cp", path, f"/{name}.xml")


def prepare_for_create(lab):
    """What a newcomer brings: a bridge on each host, a cloud image and an SSH key."""
    for host in lab.hosts:
        lab.exec(host, "ip", "link", "add", "br0", "up", "type", "bridge")
    lab.exec("host1", "sh", "-c", f"mv {cloud_image(lab, 'small')} ~; mkdir -p ~/.ssh; echo {KEY} >~/.ssh/id_ed25519.pub")


@pytest.mark.alone  # `init` sets a token of 1 s, and the watchdog's timeout follows it
@pytest.mark.telling
@pytest.mark.watchdog("1", None)
def test_the_readmes_commands(lab):
    """From nothing to a VM that survives its host: at most five different commands, and five minutes."""
    guest(lab, "db1")
    prepare_for_create(lab)
    packages()
    began = time.monotonic()
    install(lab, *lab.hosts)
    use_lab_watchdog(lab, *lab.hosts)
    reader = Reader(lab, "README.md", {"10.0.0.": "10.77.0.", "--memory 1G": "--memory 256M"})
    assert len({" ".join(command.split()[:2]) for _, command in reader.commands("first steps")}) <= 4, "beside apt-get"
    reader.type("first steps")
    reader.type("existing vm")
    cluster = Cluster(lab)
    bring(cluster, "db1", cluster.vms()["web1"]["node"])
    survives(lab, cluster, "web1", "db1")
    assert time.monotonic() - began < 300


@pytest.mark.alone  # `init` sets a token of 1 s
@pytest.mark.watchdog("1", None)
def test_a_first_cluster_without_shared_storage(lab):
    prepare_for_create(lab)
    install(lab, *lab.hosts)
    use_lab_watchdog(lab, *lab.hosts)
    Reader(lab, "doc/guide/storage.md", {"10.0.0.": "10.77.0.", "--memory 1G": "--memory 256M"}).type("first cluster")
    cluster = Cluster(lab)
    assert [storage["kind"] for storage in cluster.json("storage", "list")["storages"]] == ["local"]
    repeated = lab.exec("host1", "hvcluster", "init", "lab", "--local", "--yes", check=False)
    hints = re.findall(r"'(hvcluster [^']+)'", " ".join(repeated.stderr.split()))
    assert repeated.returncode and len(hints) == 3
    for command in hints:
        lab.exec("host1", *command.split())
    cluster.run("vm", "migrate", "web1", "host2", "--wait", timeout=180)
    wait_until(lambda: cluster.vms()["web1"]["protection"] == "protected", 180, "the copy on host1")
    survives(lab, cluster, "web1")
    assert cluster.vms()["web1"]["node"] == "host1" and not list(lab.shared.glob("web1*"))


@pytest.mark.alone  # `init` sets a token of 1 s
@pytest.mark.hosts(2)
def test_the_manuals_new_vm(lab):
    """The commands together, where QEMU has a user of its own and systemd confines the daemons."""
    install(lab, *lab.hosts)
    invitation = lab.exec("host1", "hvcluster", "init", "lab", "--yes", "--watchdog", "none", timeout=120).stdout
    lab.exec("host2", *re.findall(r"hvcluster join \S+ \S+", invitation)[-1].split(), "--yes", "--watchdog", "none", timeout=120)
    cluster = Cluster(lab)
    for host in lab.hosts:
        cluster.wait_node(host, "online")
    prepare_for_create(lab)
    Reader(lab, "doc/guide/vms.md", {"--memory 1G": "--memory 256M"}).type("new vm")
    assert "boot 1, BIOS, 20480 MiB" in login_screen(lab, "web2")
    cluster.run("disk", "add", "web2", "1G", timeout=120)
    for command in ("snapshot-create web2 warm --with-memory", "migrate web2", "snapshot-revert web2 warm", "save web2",
                    "start web2", "snapshot-delete web2 warm"):
        cluster.run("vm", *command.split(), "--wait", timeout=180)
    assert "boot 1, BIOS" in login_screen(lab, "web2")
    for command in ("stop web2 --force", "export web2 /root/web2.tar", "remove web2 --delete-disks --yes"):
        cluster.run("vm", *command.split(), "--wait", timeout=180)
    assert not list(lab.shared.glob("web2*"))


def test_setup_by_hand(lab):
    """doc/reference/by-hand.md, from the first step to the last."""
    guest(lab, "web1")
    install(lab, *lab.hosts)
    cluster = by_hand(lab)
    secret = lab.bmc("host1")["password"]
    for host in lab.hosts:
        lab.exec("host1", "sh", "-c", f"umask 077; cat >/root/bmc{host[-1]}", stdin=secret)
    # What the lab's BMCs want, and real ones do not.
    reader = Reader(lab, "doc/reference/by-hand.md", {"10.9.0.": "10.77.1.10", "lanplus=1": "lanplus=1 -o cipher=3 -o power_wait=0"})
    reader.type("fencing")
    reader.type("vm")
    wait_until(lambda: not cluster.status()["warnings"], 40, "nothing is left to be mended")
    for target in ("host2", "host3"):
        cluster.run("vm", "migrate", "web1", "--to", target, "--wait")
    survives(lab, cluster, "web1")
