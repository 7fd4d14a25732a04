# SPDX-License-Identifier: GPL-2.0-or-later
"""Named networks on bridges that the hosts have. VLANs need Debian's kernel: test_vlans.py."""

import json
import re
import subprocess

import pytest

from conftest import bindir
from labkit import PATIENCE, Cluster, Lab, wait_until
from new_vms import prepare
from sites import Site, Sites
from talkers import Talkers

pytestmark = pytest.mark.hosts(2)

MAKE_BRIDGE = "ip link add br0 up type bridge; ip link set cable master br0 up"


@pytest.fixture(name="no_kvm")
def without_kvm(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("LAB_NO_KVM", "1")


def refused(cluster: Cluster, text: str, *words: str) -> None:
    before = cluster.json("network", "list")["networks"]
    done = cluster.run(*words, check=False)
    assert done.returncode and text in done.stderr, done.stdout + done.stderr
    assert cluster.json("network", "list")["networks"] == before


def states(cluster: Cluster, name: str) -> list[str]:
    return [host["state"] for host in cluster.json("network", "list", name)["networks"][0]["hosts"]]


def wait_protection(cluster: Cluster, name: str, verdict: str, words: str = "") -> None:
    def found() -> bool:
        vm = cluster.vms()[name]
        return bool(vm["protection"] == verdict and words in vm["protection_reason"])
    wait_until(found, PATIENCE, f"{name} {verdict}: {words}")


def nothing_is_taken_from_a_host(lab: Lab, cluster: Cluster) -> None:
    before = lab.exec("host1", "ip", "-br", "address").stdout
    refused(cluster, "has the host's address 10.77.0.1", "network", "add", "lan", "--bridge", "eth0", "--skip-host-check")
    refused(cluster, "on host2: bridge br7 does not exist", "network", "add", "lan", "--bridge", "br7")
    refused(cluster, "br7 is the name of another bridge", "network", "add", "br7", "--vlan", "7", "--uplink", "eth0")
    refused(cluster, "on host1: uplink eno1 does not exist", "network", "add", "dmz", "--vlan", "7", "--uplink", "eno1")
    refused(cluster, "there is no host 'host9'", "network", "add", "dmz", "--vlan", "7", "--uplink", "host9=eth0")
    refused(cluster, "a VLAN needs --uplink", "network", "add", "dmz", "--vlan", "7")
    assert lab.exec("host1", "ip", "-br", "address").stdout == before


@pytest.mark.telling
def test_a_network_that_one_host_lacks(lab: Lab, cluster: Cluster) -> None:
    lab.exec("host1", "ip", "link", "add", "br7", "up", "type", "bridge")
    nothing_is_taken_from_a_host(lab, cluster)
    assert "host2 lacks network lan" in cluster.run("network", "add", "lan", "--bridge", "br7", "--skip-host-check").stderr
    assert states(cluster, "lan") == ["ready", "lacking"]
    talkers = Talkers(lab, cluster)
    talkers.start("a", "lan", "host1")
    talkers.start("b", "br7", "host1")
    talkers.expect(a=["b"], b=["a"])
    assert [(nic["source"], nic["network"]) for nic in cluster.json("nic", "list", "a")["nics"]] == [("br7", "lan")]
    assert cluster.json("network", "list")["networks"][0]["names"] == ["a", "b"]

    lacks = "network lan: bridge br7 does not exist"
    wait_protection(cluster, "a", "unprotected", lacks)
    assert any(warning.startswith(f"host host2: it lacks {lacks}; ") for warning in cluster.status()["warnings"])
    refused(cluster, lacks, "vm", "migrate", "a", "host2", "--wait")
    lab.exec("host2", "ip", "link", "add", "br7", "up", "type", "bridge")
    wait_protection(cluster, "a", "protected")
    assert not any("lacks" in warning for warning in cluster.status()["warnings"])

    refused(cluster, "VM 'a' is on network 'lan'", "network", "remove", "lan")
    cluster.run("network", "remove", "lan", "--force")
    talkers.expect(a=["b"], b=["a"])


def test_new_vms_and_the_backup_of_the_configuration(lab: Lab, cluster: Cluster) -> None:
    prepare(lab, cluster)
    cluster.run("network", "add", "lan", "--bridge", "br0")
    cluster.run("network", "add", "dmz", "--vlan", "20", "--uplink", "eno1", "--uplink", "host2=bond0", "--skip-host-check")
    findings = json.loads(cluster.run("check", "--json", check=False).stdout)["findings"]
    assert [f["node"] for f in findings if f["code"] == "network-missing"] == ["host1", "host2"]
    assert all("does not exist" in f["text"] and "--hosts" in f["fix"] for f in findings if f["code"] == "network-missing")
    new = "vm", "create", "web", "--memory", "32M", "--disk", "1M", "--stopped", "--wait"
    refused(cluster, "on host1 network dmz: uplink eno1 does not exist", *new, "--net", "dmz")
    refused(cluster, "on host1 interface eth0 is no bridge", *new, "--net", "eth0")
    cluster.run(*new, "--net", "lan")
    cluster.run("nic", "add", "web", "dmz", "--skip-host-check")
    assert [nic["source"] for nic in cluster.json("nic", "list", "web")["nics"]] == ["br0", "hv-dmz"]
    refused(cluster, "VM 'web' is on network 'dmz'", "network", "remove", "dmz", "--force")
    cluster.run("nic", "remove", "web", "2")
    refused(cluster, "must name network lan by its bridge, br0", "nic", "add", "web", "network:lan")

    saved = cluster.json("network", "list")["networks"]
    cluster.run("backup", "/root/saved")
    cluster.run("network", "remove", "dmz")
    cluster.run("network", "remove", "lan", "--force")
    cluster.run("restore", "/root/saved", "--yes")
    wait_until(lambda: cluster.json("network", "list")["networks"] == saved, PATIENCE, "the networks as they were")

    # host2 has a br0, which is declared to lead elsewhere.
    assert "cannot fail over" in cluster.run("network", "add", "lan", "--bridge", "br0", "--hosts", "host1").stderr
    assert states(cluster, "lan") == ["ready", "excluded"]
    cluster.run("vm", "create", "db", *new[3:], "--net", "lan")
    cluster.run("nic", "remove", "web", "1")
    cluster.run("nic", "add", "web", "lan")
    cluster.run("vm", "start", "web", "host2", "--wait", check=False)
    assert "host2" not in lab.guests().get("web", [])
    assert "network lan: it is only for other hosts" in cluster.run("events").stdout + cluster.run("vm", "explain", "web").stdout


def join_bridges(lab: Lab) -> None:
    """Each host gets a br0 with the port `cable`, which leads to the other's."""
    one, two = (lab.network_of(host).name for host in lab.hosts)
    subprocess.run(["ip", "link", "add", "cable", "netns", one, "type", "veth", "peer", "name", "cable", "netns", two], check=True)
    for host in lab.hosts:
        lab.exec(host, "sh", "-ec", MAKE_BRIDGE)


def wait_warnings(cluster: Cluster, about: str, *wanted: str) -> None:
    """All are patterns, because after 10 s uplink-lost tells of a VM that is cut off, in its own words."""
    def agree() -> bool:
        said = [text for text in cluster.status()["warnings"] if re.search(about, text)]
        return len(said) == len(wanted) and all(map(re.match, wanted, said))
    wait_until(agree, PATIENCE, f"warnings {wanted}")


def test_guests_are_put_back_into_a_bridge(lab: Lab, cluster: Cluster) -> None:
    """The bridge has no name in the cluster."""
    cluster.run("set", "uplink_loss", "stay")
    join_bridges(lab)
    talkers = Talkers(lab, cluster)
    talkers.start("a", "br0", "host1")
    talkers.start("b", "br0", "host2")
    lab.exec("host1", "sh", "-ec", f"ip link delete br0; {MAKE_BRIDGE}")
    talkers.expect(a=["b"], b=["a"])

    lab.exec("host1", "ip", "link", "delete", "br0")
    wait_warnings(cluster, "its network", "host host1: .*(VM a is cut off|network: a:).* bridge br0 does not exist")
    lab.signal("host1", "hypervisord")
    lab.exec("host1", "sh", "-ec", MAKE_BRIDGE)
    talkers.expect(a=["b"], b=["a"])
    wait_warnings(cluster, "its network")


def test_an_unnamed_bridge_without_a_link(lab: Lab, cluster: Cluster) -> None:
    join_bridges(lab)
    Talkers(lab, cluster).start("a", "br0", "host1")
    wait_protection(cluster, "a", "protected")
    lab.exec("host2", "ip", "link", "set", "cable", "down")
    wait_protection(cluster, "a", "unprotected", "port cable of bridge br0 is down")
    lab.exec("host2", "ip", "link", "set", "cable", "up")
    wait_protection(cluster, "a", "protected")


def test_a_vm_leaves_a_failed_uplink(lab: Lab, cluster: Cluster) -> None:
    for host in lab.hosts:
        lab.exec(host, "sh", "-ec", f"ip link add switch up type veth peer name cable; {MAKE_BRIDGE}")
    Talkers(lab, cluster).start("a", "br0", "host1")
    cluster.run("set", "uplink_loss", "stay")
    lab.exec("host1", "ip", "link", "set", "switch", "down")
    wait_warnings(cluster, "its network", "host host1: .*(VM a is cut off|network: a:).* port cable of bridge br0 has no link")
    wait_until(lambda: "uplink_loss" in " ".join(cluster.json("vm", "explain", "a")["explain"]), PATIENCE, "why the VM stays")
    wait_until(lambda: "uplink-lost" in cluster.run("metrics").stdout, PATIENCE, "the condition")
    cluster.run("set", "uplink_loss", "evacuate")
    wait_until(lambda: lab.guests().get("a") == ["host2"], 2 * PATIENCE, "the VM's move")
    wait_warnings(cluster, "its network")
    wait_until(lambda: "moved here" in cluster.json("vm", "explain", "a")["explain"][0], PATIENCE, "the move is told as past")
    assert "moves away, because it is cut off" in " ".join(cluster.run("events").stdout.split())
    refused(cluster, "has no link", "vm", "migrate", "a", "host1", "--wait")


def test_mtus_that_differ(lab: Lab, cluster: Cluster) -> None:
    join_bridges(lab)
    lab.exec("host2", "ip", "link", "set", "cable", "mtu", "9000")
    warning = "the MTU is 9000 on host2 and 1500 on host1"
    assert warning in cluster.run("network", "add", "lan", "--bridge", "br0").stderr
    assert warning in cluster.run("network", "list").stdout
    lab.exec("host1", "ip", "link", "set", "cable", "mtu", "9000")
    network, = cluster.json("network", "list")["networks"]
    assert network["warning"] == "" and [host["mtu"] for host in network["hosts"]] == [9000, 9000]


def test_a_network_without_a_link(lab: Lab, cluster: Cluster) -> None:
    join_bridges(lab)
    cluster.run("network", "add", "lan", "--bridge", "br0")
    talkers = Talkers(lab, cluster)
    talkers.start("a", "lan", "host1")
    talkers.start("b", "lan", "host2")
    lab.exec("host1", "ip", "link", "set", "cable", "down")
    wait_warnings(cluster, "it lacks", *(
        f"host {host}: (VM {vm} is cut off from its network: {cause}; )?it lacks network lan: {cause}"
        for host, vm, cause in (("host1", "a", "port cable of bridge br0 is down"),
                                ("host2", "b", "port cable of bridge br0 has no link"))))
    wait_protection(cluster, "a", "unprotected", "has no link")
    cluster.run("vm", "migrate", "a", "host2", "--wait")  # it loses no link
    cluster.run("vm", "migrate", "a", "host1", "--wait")

    # No host has a link, and the VM still fails over.
    lab.off("host2")
    wait_until(lambda: lab.guests().get("b") == ["host1"] and cluster.vms()["b"]["state"] == "running", PATIENCE, "b's failover")
    talkers.expect(a=["b"], b=["a"])


def test_copies_of_a_vm_whose_network_has_gone(no_kvm: None, lab: Lab, cluster: Cluster) -> None:
    def networks(vm: str) -> list[str]:
        return [nic["network"] for nic in cluster.json("nic", "list", vm)["nics"]]

    prepare(lab, cluster)
    for host in lab.hosts:
        lab.exec(host, "ip", "link", "add", "br1", "up", "type", "bridge")
    cluster.run("network", "add", "lan", "--bridge", "br0")
    cluster.run("network", "add", "test", "--bridge", "br1")
    cluster.run("backups", "target", "add", "nas", "/srv/vms/backups")
    cluster.run("vm", "create", "web", "--memory", "32M", "--disk", "1M", "--stopped", "--wait", "--net", "test")
    cluster.run("vm", "snapshot-create", "web", "before", "--wait")
    cluster.run("vm", "backup", "web", "--wait")
    cluster.run("vm", "export", "web", "/srv/vms/web.tar", "--wait")
    cluster.run("nic", "set", "web", "1", "network=lan", "--wait")
    assert networks("web") == ["lan"]
    cluster.run("vm", "snapshot-revert", "web", "before", "--yes", "--wait")
    assert networks("web") == ["test"]
    cluster.run("vm", "clone", "web", "clone", "--net", "lan", "--wait")
    cluster.run("nic", "set", "web", "1", "bridge=lan", "--wait")

    cluster.run("network", "remove", "test")
    for host in lab.hosts:
        lab.exec(host, "ip", "link", "delete", "br1")
    for words in ("import", "/srv/vms/web.tar", "imported"), ("restore", "web", "--as", "restored"):
        refused(cluster, "try: --net with a network", "vm", *words, "--wait")
        cluster.run("vm", *words, "--net", "lan", "--wait")
    cluster.run("vm", "rename", "clone", "copy", "--wait")
    assert cluster.json("network", "list", "lan")["networks"][0]["names"] == ["copy", "imported", "restored", "web"]
    done = cluster.run("backups", "test", "web", "--timeout", "5", "--wait", check=False)
    assert "did not answer" in done.stdout + done.stderr     # the guest has run, and its disk is empty
    done = cluster.run("vm", "snapshot-revert", "web", "before", "--yes", "--wait")
    assert "bridge br1 does not exist" in done.stdout + done.stderr, done.stdout + done.stderr


@pytest.mark.former("6aa32c2")
def test_beside_a_host_without_named_networks(lab: Lab, cluster: Cluster) -> None:
    """host2 keeps the release of level 12 for a while."""
    def upgrade(host: str) -> None:
        lab.install(host, bindir())
        cluster.run("upgrade", "restart", host=host)
        cluster.wait_settled()

    join_bridges(lab)
    upgrade("host1")
    talkers = Talkers(lab, cluster)
    talkers.start("a", "br0", "host1")
    talkers.start("b", "br0", "host2")
    refused(cluster, "upgrade", "network", "add", "lan", "--bridge", "br0")
    assert cluster.json("network", "list")["upgrading"]
    cluster.run("nic", "set", "b", "1", "network=br0", "link=up", "--wait")
    lab.exec("host1", "ip", "link", "delete", "br0")
    wait_warnings(cluster, "its network", "host host1: .*(VM a is cut off|network: a:).* bridge br0 does not exist")
    cluster.wait_settled()      # both releases have one state
    lab.exec("host1", "sh", "-ec", MAKE_BRIDGE)
    talkers.expect(a=["b"], b=["a"])

    upgrade("host2")
    cluster.run("upgrade", "finish")
    cluster.run("network", "add", "lan", "--bridge", "br0")
    assert states(cluster, "lan") == ["ready", "ready"]
    assert cluster.json("network", "list", "lan")["networks"][0]["names"] == ["a", "b"]


def test_a_replica_comes_back_to_its_own_network(sites: Sites) -> None:
    """The bridge hv-dmz stands for a VLAN's. Both sites have a br0, but only west's is the DMZ."""
    east, west = sites.east, sites.west

    def hand_over(source: Site, copy: Site) -> list[str]:
        wait_until(lambda: source.run("replica", "handover", "web", "--wait", check=False).returncode == 0, PATIENCE, "the handover", 2)
        copy.wait_running(["web"])
        return [nic["source"] for nic in copy.json("nic", "list", "web")["nics"]]

    for site, bridges in (east, ["br0", "hv-dmz", "br1"]), (west, ["br0", "br2"]):
        for bridge in bridges:
            site.lab.exec("host1", "ip", "link", "add", bridge, "up", "type", "bridge")
    east.run("network", "add", "lan", "--bridge", "br1")
    west.run("network", "add", "office", "--bridge", "br2")
    west.run("network", "add", "dmz", "--bridge", "br0")
    sites.pair()
    east.add_tiny("web", "".join(f"<interface type='bridge'><mac address='52:54:00:00:00:0{i}'/><source bridge='{bridge}'/>"
                                 "<model type='virtio'/></interface>" for i, bridge in enumerate(["hv-dmz", "br1"])))
    east.run("vm", "set", "web", "stop_timeout_s=1")
    add = "replica", "add", "web", "west", "--wait", "--bridge", "lan=office"
    # A match by name alone would leave no map for the way back, and the VM would come home to br0.
    assert "has no bridge hv-dmz" in east.run(*add, check=False).stderr
    east.run("replica", "set", "web", "--bridge", "lan=office", "--bridge", "hv-dmz=dmz")
    assert hand_over(east, west) == ["br0", "br2"]
    assert hand_over(west, east) == ["hv-dmz", "br1"]
