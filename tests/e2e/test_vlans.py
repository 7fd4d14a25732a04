# SPDX-License-Identifier: GPL-2.0-or-later
"""VLANs on emulated machines, because Debian's kernel has them, and with clusterd in systemd's sandbox."""

import json

import pytest

from labkit import Cluster, Lab, wait_until
from machines import packages
from talkers import Talkers

pytestmark = [pytest.mark.emulated, pytest.mark.plain, pytest.mark.hosts(2)]

SLOW = 900      # seconds
TOKEN_MS = 20000
LONG = "a-long-name-for-a-vlan"


class Site:
    def __init__(self, lab: Lab) -> None:
        self.lab, self.cluster = lab, Cluster(lab)

    def sh(self, host: str, script: str) -> str:
        return str(self.lab.exec(host, "sh", "-ec", script, timeout=SLOW).stdout)

    def run(self, *words: str, host: str = "host1") -> None:
        print("hvcluster", *words, flush=True)
        self.cluster.run(*words, host=host, timeout=SLOW)

    def refused(self, text: str, *words: str) -> None:
        done = self.cluster.run(*words, check=False, timeout=SLOW)
        assert done.returncode and text in done.stderr, done.stdout + done.stderr

    def addresses(self, host: str) -> dict[str, list[str]]:
        return {link["ifname"]: [a["local"] for a in link["addr_info"]] for link in json.loads(self.sh(host, "ip -json address"))}


def found_cluster(site: Site) -> None:
    for host in site.lab.hosts:
        site.lab.install(host, *packages().glob("hvcluster_*.deb"), timeout=SLOW)
        site.sh(host, "virsh capabilities >/dev/null")      # the first time takes longer than `join` waits
    site.run("init", "lab", "--yes", "--address", "10.77.0.1", "--watchdog", "none")
    # By default an idle token goes round 30 times after each message, which takes a third of an emulated core.
    timers = f"token: {TOKEN_MS}\\n    seqno_unchanged_const: 2"
    site.sh("host1", f"sed -i 's/token: .*/{timers}/' /etc/corosync/corosync.conf; corosync-cfgtool -R")
    site.run("set", "manager_grace_ms", "300000")
    site.run("set", "start_timeout_s", str(SLOW))       # AppArmor's parser is slow by emulation


def one_host_gets_the_networks(site: Site) -> None:
    site.sh("host1", "ip link add link eth0 name eth0.9 type vlan id 9; ip address add 10.77.9.1/24 dev eth0.9")
    before = site.addresses("host1")
    site.refused("in use by eth0.9, with the host's address 10.77.9.1", "network", "add", "own", "--vlan", "9", "--uplink", "eth0")
    site.run("network", "add", "red", "--vlan", "10", "--uplink", "eth0")
    site.run("network", "add", LONG, "--vlan", "20", "--uplink", "eth0")
    after = site.addresses("host1")
    assert [after.pop(name) for name in list(after) if name.startswith("hv")] == [[]] * 4
    assert after == before


def guests_hear_only_their_vlan(site: Site) -> Talkers:
    token = site.cluster.json("token", timeout=SLOW)["token"]
    site.run("join", "10.77.0.1", token, "--yes", "--address", "10.77.0.2", "--watchdog", "none", host="host2")
    site.cluster.wait_node("host2", "online", SLOW)
    talkers = Talkers(site.lab, site.cluster, SLOW)
    talkers.start("b", "red", "host2")
    talkers.start("a", "red", "host1")
    talkers.start("c", LONG, "host2")
    talkers.expect(a=["b"], b=["a"], c=[])
    assert not any(found for name, found in site.addresses("host2").items() if name.startswith("hv"))
    site.run("nic", "set", "a", "1", f"bridge={LONG}")
    talkers.expect(a=["c"], b=[], c=["a"])
    return talkers


def a_host_makes_again_what_it_has_lost(site: Site, talkers: Talkers) -> None:
    """After a reboot a host has neither the interfaces nor a daemon that knows them."""
    site.refused("VM 'b' is on network 'red'", "network", "remove", "red")
    site.sh("host1", "systemctl stop clusterd; ip link delete hv-red; ip link delete hv.red; systemctl start clusterd")
    site.cluster.wait_node("host1", "online", SLOW, host="host2")
    site.run("vm", "migrate", "b", "host1", "--wait", host="host2")
    site.run("nic", "set", "c", "1", "bridge=red")
    site.run("network", "list")     # the hosts look at their interfaces
    site.sh("host2", "ip link set eth0 mtu 1400; ip link set eth0 mtu 1500; ip link delete hv-red")
    wait_until(lambda: [link["mtu"] for link in json.loads(site.sh("host2", "ip -json link")) if link.get("master") == "hv-red"]
               == [1500, 1500], SLOW, "the VLAN and the guest in a new bridge", step=3)
    talkers.expect(a=[], b=["c"], c=["b"])


def test_guests_on_vlans(lab: Lab) -> None:
    site = Site(lab)
    found_cluster(site)
    one_host_gets_the_networks(site)
    talkers = guests_hear_only_their_vlan(site)
    a_host_makes_again_what_it_has_lost(site, talkers)
    site.run("nic", "set", "a", "1", "bridge=red")
    site.run("network", "remove", LONG)
    for host in lab.hosts:
        wait_until(lambda: sorted(name for name in site.addresses(host) if name.startswith("hv")) == ["hv-red", "hv.red"], SLOW,
                   f"{host} has removed the other VLAN", step=3)
    talkers.expect(a=["b", "c"], b=["a", "c"], c=["a", "b"])


# The namespace "switch" is at the cable's far end, and "guest" stands for a VM.
AWARE_BRIDGE = """ip netns add switch; ip netns add guest
    ip link add vmbr0 up type bridge vlan_filtering 1; ip address add 192.0.2.1/24 dev vmbr0
    ip link add cable up master vmbr0 type veth peer name port netns switch
    bridge vlan add dev cable vid 2-100; bridge vlan add dev vmbr0 vid 30 self
    ip -n switch link set port up; ip -n switch link add link port name port.20 up type vlan id 20
    ip -n switch address add 192.0.2.2/24 dev port; ip -n switch address add 198.51.100.2/24 dev port.20"""
GUEST = """ip link add veth0 up master hv-dmz type veth peer name eth0 netns guest
    ip -n guest link set eth0 up; ip -n guest address add 198.51.100.3/24 dev eth0"""


@pytest.mark.hosts(1)
def test_a_vlan_aware_bridge(lab: Lab) -> None:
    def own_vlans() -> list[int]:
        return [item["vlan"] for item in json.loads(site.sh("host1", "bridge -json vlan show dev vmbr0"))[0]["vlans"]]

    def answers(address: str, prefix: str = "") -> bool:
        return "refused" in site.sh("host1", f"{prefix} bash -c ': </dev/tcp/{address}/9' 2>&1 || true")

    site = Site(lab)
    found_cluster(site)
    site.sh("host1", AWARE_BRIDGE)
    for text, vlan, uplink in ("the host's own", "1", "vmbr0"), ("no port", "200", "vmbr0"), ("--uplink vmbr0", "20", "cable"):
        site.refused(text, "network", "add", "dmz", "--vlan", vlan, "--uplink", uplink)
    site.run("network", "add", "dmz", "--vlan", "20", "--uplink", "vmbr0")
    site.run("network", "add", "old", "--vlan", "30", "--uplink", "vmbr0")
    site.sh("host1", GUEST)
    assert answers("198.51.100.2", "ip netns exec guest") and answers("192.0.2.2")
    site.sh("host1", "bridge vlan delete dev vmbr0 vid 20 self; ip link delete veth0")     # ifreload takes the id away
    wait_until(lambda: own_vlans() == [1, 20, 30], SLOW, "the id is back", step=3)
    site.run("network", "remove", "dmz")
    site.run("network", "remove", "old")
    wait_until(lambda: not any(name.startswith("hv") for name in site.addresses("host1")), SLOW, "the interfaces are gone", step=3)
    assert own_vlans() == [1, 30] and answers("192.0.2.2")
