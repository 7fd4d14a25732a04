# SPDX-License-Identifier: GPL-2.0-or-later
"""A host's part of the firewall, with tiny guests. A talker's frames are not IP, so its guard silences it."""

import pytest

from filtered import BOTH, keeper, replace_keeper, rules, tables, taps, wait_new_keeper, wire
from labkit import PATIENCE, Cluster, Lab, wait_until
from support import wait_conditions
from talkers import Talkers
from test_networks import join_bridges, wait_protection

pytestmark = pytest.mark.hosts(2)

LIBEXEC = "/run/lab/build/libexec"
KEEPER = f"{LIBEXEC}/firewall-keeper"
ON_BRIDGE = "<interface type='bridge'><source bridge='br0'/><model type='virtio'/>{}</interface>"


def start(lab: Lab, cluster: Cluster, name: str, guard: str, nics: str = ON_BRIDGE.format("")) -> None:
    [path] = lab.mkguest(name, tiny=True)
    file = lab.shared / f"{name}.xml"
    file.write_text(file.read_text().replace("</devices>", nics + "</devices>"))
    cluster.run("vm", "add", path, "--stopped")
    cluster.run("vm", "set", name, f"guard={guard}")
    cluster.run("vm", "start", name, "host1", "--wait")


def wait_port(lab: Lab, host: str, tap: str, present: bool = True) -> None:
    wait_until(lambda: (f'"{tap}"' in rules(lab, host)) == present, PATIENCE, f"rules for {tap}: {present}")


def has_nothing(lab: Lab) -> bool:
    return not any(tables(lab, host) or keeper(lab, host) for host in lab.hosts)


def test_a_running_vm_becomes_filtered_and_unfiltered(lab: Lab, cluster: Cluster) -> None:
    join_bridges(lab)
    talkers = Talkers(lab, cluster)
    talkers.start("a", "br0", "host1")
    talkers.start("b", "br0", "host2")
    assert has_nothing(lab)
    cluster.run("vm", "set", "a", "guard=on")
    [first] = taps(lab, "host1", "a")
    wait_port(lab, "host1", first)
    talkers.expect(a=["b"], b=[])
    cluster.run("vm", "migrate", "a", "host2", "--wait")
    [tap] = taps(lab, "host2", "a")
    assert first.startswith("vnet") and tap.startswith("hvt")
    wait_port(lab, "host1", first, present=False)
    talkers.expect(a=["b"], b=[])

    cluster.run("vm", "set", "a", "guard=off")
    wait_until(lambda: has_nothing(lab), PATIENCE, "no table and no keeper")
    cluster.run("firewall", "add", "unused", "--allow", "ping")
    wait_port(lab, "host2", tap)
    talkers.expect(a=["b"], b=["a"])
    cluster.run("vm", "migrate", "a", "host1", "--wait")
    assert taps(lab, "host1", "a")[0].startswith("vnet")


def test_a_host_that_cannot_load_takes_no_filtered_vm(lab: Lab, cluster: Cluster) -> None:
    wire(lab)
    lab.exec("host2", "mount", "-n", "--bind", "/bin/false", KEEPER)
    start(lab, cluster, "plain", "off")
    start(lab, cluster, "db", "off")
    wait_protection(cluster, "db", "protected")
    cluster.run("vm", "set", "db", "guard=on")
    wait_protection(cluster, "db", "unprotected", "rules cannot be loaded")
    wait_conditions(cluster, {("host2", "firewall-unloaded")})
    wait_protection(cluster, "plain", "protected")
    assert "rules cannot be loaded" in cluster.run("vm", "migrate", "db", "host2", "--force", "--wait", check=False).stderr

    cluster.host = "host2"
    lab.off("host1")
    wait_until(lambda: "VM db: " in lab.run("logs", "host2", "clusterd"), 2 * PATIENCE, "the start as a last resort", step=1)
    wait_until(lambda: lab.guests() == {"plain": ["host2"]}, PATIENCE, "only the unfiltered VM runs")
    lab.exec("host2", "umount", "-n", KEEPER)
    wait_until(lambda: "db" in lab.guests(), 3 * PATIENCE, "the filtered VM starts by itself")


def test_the_keeper_is_replaced(lab: Lab, cluster: Cluster) -> None:
    wire(lab)
    lab.exec("host1", "sh", "-ec", f"cp {KEEPER} /var/old-keeper; mount -n --bind /var/old-keeper {KEEPER}")
    start(lab, cluster, "db", "on")
    [tap] = taps(lab, "host1", "db")
    outdated = keeper(lab, "host1")
    lab.exec("host1", "sh", "-ec", f"umount -n --lazy {KEEPER}; rm /var/old-keeper")
    wait_new_keeper(lab, "host1", outdated)
    replace_keeper(lab, "host1", "STOP")

    lab.signal("host1", "libvirtd", "STOP")
    lab.signal("host1", "hypervisord")
    replace_keeper(lab, "host1")
    assert tap in rules(lab, "host1")
    lab.signal("host1", "libvirtd", "CONT")
    wait_conditions(cluster, set())

    hung = keeper(lab, "host1")
    lab.exec("host1", "sh", "-ec", f"nft list ruleset >/etc/nftables.conf; kill -STOP {hung}; nft flush ruleset; kill -KILL {hung}")
    wait_conditions(cluster, {("host1", "firewall-was-open"), ("host1", "firewall-saved")})
    assert tap in rules(lab, "host1")

    lab.end_service("host1", "clusterd")
    assert tables(lab, "host1") == BOTH
    lab.exec("host1", f"{LIBEXEC}/hypervisord", "--remove-firewall")
    assert not tables(lab, "host1") and not keeper(lab, "host1")


def test_nics_of_all_kinds(lab: Lab, cluster: Cluster) -> None:
    wire(lab)
    networks = {"lan": "<forward mode='bridge'/><bridge name='br0'/>", "direct": "<forward mode='bridge'><interface dev='br1'/></forward>"}
    for host in lab.hosts:
        lab.exec(host, "ip", "link", "add", "br1", "up", "type", "bridge")
        for name, inner in networks.items():
            (lab.shared / "net.xml").write_text(f"<network><name>{name}</name>{inner}</network>")
            lab.exec(host, "virsh", "net-create", "/srv/vms/net.xml")
    start(lab, cluster, "db", "on", ON_BRIDGE.format("<mac address='52:54:00:AB:00:01'/><target dev='mine'/>")
          + "<interface type='network'><source network='lan'/><model type='virtio'/></interface>")
    names = taps(lab, "host1", "db")
    assert [name[:3] for name in names] == ["hvt", "hvt"]
    cluster.run("nic", "set", "db", "1", "bridge=br1")
    assert "is no Linux bridge" in cluster.run("nic", "add", "db", "network:direct", "--skip-host-check", check=False).stderr
    lab.exec("host1", "virsh", "attach-interface", "db", "bridge", "br0", "--model", "virtio")
    wait_port(lab, "host1", taps(lab, "host1", "db")[2])

    cluster.run("vm", "migrate", "db", "host2", "--wait")
    arrived = taps(lab, "host2", "db")
    assert arrived[:2] == names and all(name.startswith("hvt") and name in rules(lab, "host2") for name in arrived)
    (lab.shared / "nic.xml").write_text("<interface type='user'><model type='virtio'/></interface>")
    lab.exec("host2", "virsh", "attach-device", "db", "/srv/vms/nic.xml")
    wait_conditions(cluster, {("host2", "nic-unfiltered")})
    wait_protection(cluster, "db", "unprotected", "cannot be filtered")
    definition = cluster.run("vm", "show", "db", "--xml").stdout
    assert definition.count("<interface") == 4 and "hvt" not in definition
    cluster.run("vm", "stop", "db", "--force", "--wait")
    wait_conditions(cluster, set())
