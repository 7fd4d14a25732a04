"""`node set NODE address=` under running VMs, in a cluster that was set up by hand."""

import os
from pathlib import Path

import pytest

from labkit import PATIENCE, Cluster, Lab, wait_until
from node_lists import CONF, SECOND_LINK, assert_one_cluster, break_network, drop_address, edit_conf, node_list
from support import add_guests, assert_once, boots, names

CA = Path(os.environ.get("XDG_CACHE_HOME", "/var/cache")) / "hvlab" / "pki"  # the lab's
OLD, NEW = "10.77.0.2", "10.77.0.22"
COMMAND = ("node", "set", "host2", f"address={NEW}")


def add_address(lab: Lab) -> None:
    lab.exec("host2", "ip", "address", "add", f"{NEW}/24", "dev", "eth0")


def unpin_libvirt(lab: Lab) -> None:
    """The lab names each host's address in libvirt's configuration."""
    lab.exec("host2", "sed", "-i", f'/"{OLD}"/d', "/etc/libvirt/libvirtd.conf", "/etc/libvirt/qemu.conf")
    lab.signal("host2", "libvirtd", "TERM")
    wait_until(lambda: "0.0.0.0:16514" in lab.exec("host2", "ss", "-ltn").stdout, PATIENCE, "libvirtd listens on all addresses")


def give_ca(lab: Lab, host: str = "host2") -> None:
    """As `join` does."""
    for name in ("ca-cert.pem", "ca-key.pem"):
        lab.exec(host, "sh", "-c", f"umask 077; cat >/etc/hvcluster/pki/{name}", stdin=(CA / name).read_text())


def prepare(lab: Lab) -> None:
    add_address(lab)
    unpin_libvirt(lab)
    give_ca(lab)


def assert_moved(lab: Lab, cluster: Cluster) -> None:
    """Without the old address the guest migrates to host2 and away from it."""
    assert_one_cluster(lab, cluster, lab.hosts)
    assert f"ring0_addr: {NEW}\n" in node_list(lab, "host1") and node_list(lab, "host1").count(NEW) == 1
    drop_address(lab, "host2", OLD)
    for _ in range(2):
        cluster.run("vm", "migrate", "vm01", "--to", "host1" if cluster.vms()["vm01"]["node"] == "host2" else "host2", "--wait")
    assert_once(lab, cluster, names(1))
    assert len(boots(lab, "vm01")) == 1 and not lab.run("presses")


def test_one_link(lab: Lab, cluster: Cluster) -> None:
    """Each missing precondition is named and changes nothing; then the address changes."""
    before = node_list(lab, "host1")
    add_guests(lab, cluster, names(1), on="host2")
    for pair in ("address=", "address=10.77.0", "name=x", NEW):
        assert "address=IP" in cluster.run("node", "set", "host2", pair, check=False).stderr
    for words, remedy in (("no interface has", add_address), ("listen_addr", unpin_libvirt), ("pki issue", give_ca)):
        assert words in cluster.run(*COMMAND, check=False).stderr
        assert node_list(lab, "host1") == before
        remedy(lab)
    cluster.run(*COMMAND)
    with_spare = lab.exec("host1", "cat", f"{CONF}.old").stdout
    assert "ring1_addr" in with_spare and "knet_ping_timeout" not in with_spare
    assert "knet_ping_timeout: 3000" in node_list(lab, "host1")
    assert_moved(lab, cluster)


@pytest.mark.hosts(2)
@pytest.mark.watchdog("1", 3000)
def test_both_links_of_a_pair(lab: Lab, cluster: Cluster) -> None:
    """With options for link 0, which is missing for a while."""
    edit_conf(lab, SECOND_LINK + "/knet_p[io]ng/d; /linknumber/a knet_link_priority: 5")
    add_guests(lab, cluster, names(1), on="host2")
    prepare(lab)
    lab.exec("host2", "ip", "address", "add", "10.77.1.22/24", "dev", "eth1")
    cluster.run("node", "set", "host2", "link2=10.77.1.22")
    cluster.run(*COMMAND)
    assert "ring1_addr: 10.77.1.22\n" in node_list(lab, "host1")
    assert_moved(lab, cluster)


def test_an_unreachable_address_is_undone(lab: Lab, cluster: Cluster) -> None:
    prepare(lab)
    lab.exec("host2", "ip", "address", "add", "10.77.9.2/24", "dev", "eth0")
    assert "check routes" in cluster.run("node", "set", "host2", "address=10.77.9.2", check=False).stderr
    assert_one_cluster(lab, cluster, lab.hosts)
    assert "ring1_addr" not in node_list(lab, "host1") and f"ring0_addr: {OLD}\n" in node_list(lab, "host1")


@pytest.mark.parametrize("cut, moment", [("host3", f"grep -q ring1_addr {CONF}"), ("host2", f"! grep -q ring0_addr {CONF}")],
                         ids=["adding-spare", "unlinking"])
def test_the_network_breaks_meanwhile(lab: Lab, cluster: Cluster, cut: str, moment: str) -> None:
    """The change is undone or waits, and the same command finishes it."""
    add_guests(lab, cluster, names(1), on="host1")
    prepare(lab)
    first = lab.start("host1", "hvcluster", *COMMAND)
    lab.exec(cut, "sh", "-c", f"until {moment}; do sleep 0.02; done")
    break_network(lab, [cut])
    first.wait(240)
    wait_until(lambda: cluster.run(*COMMAND, check=False).returncode == 0, 240, "the same command", step=1)
    assert_moved(lab, cluster)
