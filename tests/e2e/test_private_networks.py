# SPDX-License-Identifier: GPL-2.0-or-later
"""Private networks: VXLAN between the lab's hosts."""

import json
import os
import select
import socket
import subprocess
import time
from typing import Any

import pytest

from api import Api
from labkit import PATIENCE, Cluster, Lab, wait_until
from netns import inside
from sites import Sites
from talkers import Talkers

PORT = 5422
EXPERIMENT = b"\x88\xb6"    # the type of our own frames
QUIET = "52:54:00:00:07:07"
ETH_P_ALL = 3


@pytest.fixture(autouse=True)
def no_kvm(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("LAB_NO_KVM", "1")


def wire(interface: str) -> socket.socket:
    raw = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
    raw.bind((interface, ETH_P_ALL))
    return raw


def received(sock: socket.socket, seconds: float = 0.5) -> list[bytes]:
    found, end = [], time.monotonic() + seconds
    while select.select([sock], [], [], max(0, end - time.monotonic()))[0]:
        found.append(sock.recv(9999))
    return found


class Station:
    """An IP stack on a host's bridge, with an MTU of 1500. Its addresses follow from the host alone. It ends with its sockets."""

    def __init__(self, lab: Lab, host: str, bridge: str) -> None:
        self.address, self.mac, port = f"192.0.2.{host[-1]}", f"02:00:00:00:00:0{host[-1]}", "veth" + bridge[-8:]
        with inside(None):
            subprocess.run(["sh", "-ec", f"""echo 1 >/proc/sys/net/ipv6/conf/default/disable_ipv6
                ip link add eth0 address {self.mac} up type veth peer name {port} netns {lab.network_of(host)}
                ip address add {self.address}/24 dev eth0"""], check=True)
            self.wire, self.udp = wire("eth0"), socket.socket(type=socket.SOCK_DGRAM)
        self.udp.bind((self.address, 7))
        lab.exec(host, "sh", "-ec", f"echo 1 >/proc/sys/net/ipv6/conf/{port}/disable_ipv6; ip link set {port} master {bridge} up")

    def reaches(self, other: "Station", size: int = 100) -> bool:
        """With an IP packet of that size."""
        data = os.urandom(size - 28)
        self.udp.sendto(data, (other.address, 7))
        return data in received(other.udp)

    def frame_to(self, mac: str) -> bytes:
        return bytes.fromhex((mac + self.mac).replace(":", "")) + EXPERIMENT + os.urandom(50)


def run(cluster: Cluster, *lines: str) -> str:
    return "".join(cluster.run(*line.split()).stderr for line in lines)


def network(cluster: Cluster, name: str) -> Any:
    return cluster.json("network", "show", name)["networks"][0]


def stations(lab: Lab, cluster: Cluster, name: str) -> list[Station]:
    return [Station(lab, host, network(cluster, name)["bridge"]) for host in lab.hosts]


def wait_joined(group: list[Station]) -> None:
    wait_until(lambda: all(a.reaches(b) for a in group for b in group if a != b), PATIENCE, "all stations reach each other")


def own_links(lab: Lab, host: str) -> list[Any]:
    return [link for link in json.loads(lab.exec(host, "ip", "-d", "-j", "address").stdout) if link["ifname"][:3] in ("hvp", "hvx")]


def findings(cluster: Cluster) -> set[tuple[str, str]]:
    found = json.loads(cluster.run("check", "--json", check=False).stdout)["findings"]
    assert not [f for f in found if "private networks' way" in f["text"] or "only this host" in f["text"]]
    return {(f["code"], f["node"]) for f in found if f["code"].endswith("-private-network")}


def wait_warning(cluster: Cluster, text: str, present: bool = True) -> None:
    wait_until(lambda: any(text in line for line in cluster.status()["warnings"]) == present, 2 * PATIENCE, f"{text}: {present}", step=1)


def start_quiet(lab: Lab, cluster: Cluster, host: str) -> None:
    """The guest has no driver for its NIC, and so never sends."""
    run(cluster, f"vm add {lab.mkguest('quiet', tiny=True)[0]} --stopped", f"nic add quiet lan mac={QUIET} model=virtio",
        f"vm start quiet {host} --wait")


def live_xml(lab: Lab) -> str:
    return str(lab.exec(lab.guests()["quiet"][0], "virsh", "dumpxml", "quiet").stdout)


def only_hosts_may_send(lab: Lab, target: Station, bridge: str) -> None:
    [vni] = [link["linkinfo"]["info_data"]["id"] for link in own_links(lab, "host1") if link.get("master") == bridge]
    with inside(lab.network_of("sw")):
        subprocess.run(["ip", "address", "add", "10.77.0.99/24", "dev", "cluster"], check=True)
    with inside(lab.network_of("host1")):
        cable = wire("eth0")
    for sender, delivered in ("sw", False), ("host2", True):
        frame = b"\xff" * 6 + b"\x02" * 6 + EXPERIMENT + os.urandom(50)
        received(cable, 0)
        with inside(lab.network_of(sender)), socket.socket(type=socket.SOCK_DGRAM) as udp:
            udp.sendto(b"\x08\0\0\0" + (vni << 8).to_bytes(4, "big") + frame, ("10.77.0.1", PORT))
        assert any(packet.endswith(frame) for packet in received(cable))
        assert (frame in received(target.wire)) == delivered


@pytest.mark.telling
def test_two_projects_with_the_same_addresses(lab: Lab, cluster: Cluster) -> None:
    for name in "red", "blue":
        assert "corosync's only link" in run(cluster, f"project add {name}", f"network add {name} --private --project {name}")
    red, blue = stations(lab, cluster, "red"), stations(lab, cluster, "blue")
    for speaking, other in (red, blue), (blue, red):
        wait_joined(speaking)
        frames = [(a, a.frame_to(mac)) for a in speaking for mac in ["ff:ff:ff:ff:ff:ff", *(b.mac for b in speaking if b != a)]]
        for sender, frame in frames:
            sender.wire.send(frame)
        sent, leaked = {frame for _, frame in frames}, {frame for station in other for frame in received(station.wire)}
        assert sent <= {frame for station in speaking for frame in received(station.wire)}
        assert not leaked & sent and not any(received(station.udp, 0) for station in other)
        assert other is red or not leaked   # blue has not spoken yet, so not even ARP is its own
    assert [link["addr_info"] for link in own_links(lab, "host1")] == [[]] * 5
    only_hosts_may_send(lab, red[0], network(cluster, "red")["bridge"])

    talkers = Talkers(lab, cluster)
    for vm, name, host in ("a", "red", "host1"), ("b", "red", "host2"), ("c", "blue", "host2"), ("d", "blue", "host3"):
        talkers.start(vm, name, host)
    for listener, speaker in (red[2], ["a", "b"]), (blue[0], ["c", "d"]):
        assert sorted({talkers.names.get(frame[6:12].hex(), "") for frame in received(listener.wire, 3)} - {""}) == speaker
    for vm, neighbour in zip("abcd", "badc"):
        wait_until(lambda: set(talkers.heard(vm, {})) & set("abcd") == {neighbour}, PATIENCE, f"{vm} hears only {neighbour}", step=1)
    wait_warning(cluster, "corosync's only link")


def test_a_silent_guest_and_its_mtu(lab: Lab, cluster: Cluster) -> None:
    run(cluster, "network add lan --private")
    bridge, group = network(cluster, "lan")["bridge"], stations(lab, cluster, "lan")
    wait_joined(group)
    assert network(cluster, "lan")["mtu"] == 1450 and group[0].reaches(group[1], 1450)
    assert any(group[0].reaches(group[1], 1500) for _ in range(2))      # the first one earns a "packet too big"
    start_quiet(lab, cluster, "host2")
    lab.exec("host2", "ln", "-s", "/srv/vms", "/var/lib/hvcluster/saved")
    run(cluster, "network set lan --mtu 1400", "vm save quiet --wait", "vm start quiet host2 --wait", "vm migrate quiet host3 --wait")
    assert "<mtu size='1450'/>" in live_xml(lab) and "<mtu" not in cluster.json("vm", "show", "quiet", "--xml")["xml"]
    assert "keep their MTU" not in run(cluster, "network add other --private --mtu 1350")
    assert "keep their MTU" in run(cluster, "network add other --private --mtu 1300")
    assert "needs another MTU" in cluster.run("nic", "set", "quiet", "1", "network=other", "--wait", check=False).stderr
    for host in "host1", "host2":
        wait_until(lambda: f"{QUIET} dev hvx{bridge[3:]} dst 10.77.0.3" in lab.exec(host, "bridge", "fdb").stdout, PATIENCE, "its place")

    lab.off("host3")
    wait_until(lambda: (vm := cluster.vms()["quiet"])["node"] != "host3" and vm["state"] == "running", 2 * PATIENCE, "the failover")
    xml = live_xml(lab)
    with inside(lab.network_of(lab.guests()["quiet"][0])):
        tap = wire(xml.split("<interface")[1].split("<target dev='")[1].split("'")[0])
    for station in group[:2]:
        frame = station.frame_to(QUIET)
        station.wire.send(frame)
        assert frame in received(tap), station.address
    assert "<mtu size='1400'/>" in xml

    run(cluster, "host remove host3 --wait")
    wait_until(lambda: "10.77.0.3" not in lab.exec("host1", "bridge", "fdb").stdout, PATIENCE, "host3 is no peer")
    wait_joined(group[:2])


@pytest.mark.hosts(2)
def test_the_underlay_changes_and_fails(lab: Lab, cluster: Cluster) -> None:
    for host in lab.hosts:
        lab.exec(host, "sh", "-ec", f"echo 0 >/proc/sys/net/ipv6/conf/eth1/disable_ipv6; ip addr add fd77::{host[-1]}/64 dev eth1 nodad")
    run(cluster, "network add lan --private", "pki init", "token")      # hosts answer checks once there is a token
    group = stations(lab, cluster, "lan")
    wait_joined(group)
    assert not findings(cluster)
    lab.exec("host2", "nft", f"table inet own {{ chain in {{ type filter hook input priority 0; udp dport {PORT} drop; }}; }}")
    assert findings(cluster) == {("port-private-network", "host2")}
    lab.exec("host2", "nft", "delete table inet own")

    wait_until(lambda: cluster.run("set", "migration_network", "fd77::/64", check=False).returncode == 0, PATIENCE, "the addresses", 2)
    wait_warning(cluster, "has room for 1430")
    wait_joined(group)
    assert "10.77.0." not in lab.exec("host1", "bridge", "fdb").stdout
    assert findings(cluster) == {("mtu-private-network", host) for host in lab.hosts}
    assert "corosync" not in run(cluster, "network set lan --mtu 1430")
    assert not findings(cluster) and group[0].reaches(group[1], 1430)

    start_quiet(lab, cluster, "host2")
    lab.run("cut", "host2", "mgmt")
    wait_until(lambda: lab.guests().get("quiet") == ["host1"], 3 * PATIENCE, "the VM leaves the host without a link", step=1)
    lab.run("join", "host2", "mgmt")
    wait_joined(group)
    wait_warning(cluster, "private network", False)


@pytest.mark.hosts(1)
def test_owners_and_the_saved_configuration(lab: Lab, cluster: Cluster) -> None:
    def owner(line: str, refusal: str = "") -> str:
        done = client.post("/v1/run", {"words": line.split()}).json()
        assert bool(done["exit_status"]) == bool(refusal) and refusal in done["errors"], (line, done)
        return str(done["output"])

    (lab.shared / "new").mkdir()
    run(cluster, "storage add new /srv/vms/new", "project add red --storage new", "project add blue",
        "network add blue.lan --private --project blue")
    api = Api(cluster)
    client = api.client(api.token("ann", "owner", "--project", "red"))
    owner("network add red.lan --private", "quota of networks")
    run(cluster, "project set red --max-networks 1")
    owner("network add br0 --private", "PROJECT.NAME")
    owner("network add red.lan --bridge br0", "no grant allows")
    owner("network remove blue.lan", "no network")
    owner("network add red.lan --private")
    assert [(net["name"], net["mtu"]) for net in json.loads(owner("network list --json"))["networks"]] == [("red.lan", 1450)]
    owner("vm create web --memory 32M --disk 1M --stopped --wait --net red.lan")
    owner("nic add web blue.lan", "blue.lan")
    owner("vm snapshot create web before --wait")
    owner("network remove red.lan", "VM 'web' is on network")
    owner("nic remove web 1 --wait")

    saved = cluster.json("network", "list")["networks"]
    (lab.shared / "all.yaml").write_text(cluster.run("export").stdout)
    run(cluster, "config save /root/saved", "network remove blue.lan", "project remove blue")
    owner("network remove red.lan")
    wait_until(lambda: not own_links(lab, "host1") and str(PORT) not in lab.exec("host1", "nft", "list", "ruleset").stdout, PATIENCE,
               "nothing is left on the host")
    run(cluster, "apply /srv/vms/all.yaml --yes", "vm snapshot revert web before --yes --wait")
    assert network(cluster, "blue.lan")["project"] == "blue"
    assert network(cluster, "red.lan")["vms"] == 0      # a namesake inherits no guest
    run(cluster, "network remove red.lan", "network remove blue.lan", "project remove blue", "config restore /root/saved --yes")
    assert [net["bridge"] for net in cluster.json("network", "list")["networks"]] == [net["bridge"] for net in saved]
    run(cluster, "vm start web --wait")


def test_replicas_are_tested_together(sites: Sites) -> None:
    east, west = sites.east, sites.west
    for site in east, west:
        site.lab.exec("host1", "ip", "link", "add", "br0", "up", "type", "bridge")
    sites.pair()
    west.run("network", "add", "drill", "--private")
    for number, name in enumerate(["web", "db"]):
        east.add_tiny(name, "".join(f"<interface type='bridge'><mac address='52:54:00:00:0{number}:0{i}'/><source bridge='br0'/>"
                                    "<model type='virtio'/></interface>" for i in range(2)))
        east.run("replica", "add", name, "west", "--wait")
        assert "must be a private network" in west.run("replica", "test", name, "--net", "br0", check=False).stderr
        west.run("replica", "test", name, "--net", "drill", "--wait")
        first, second = west.json("nic", "list", f"{name}-test")["nics"]
        assert (first["network"], first["mac"], second["link"]) == ("drill", f"52:54:00:00:0{number}:00", "down")
    west.wait_running(["web-test", "db-test"])
    masters = [link.get("master") for link in json.loads(west.lab.exec("host1", "ip", "-j", "link").stdout)]
    assert masters.count(first["source"]) == 3 and "br0" not in masters
