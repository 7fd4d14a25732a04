"""Hosts are replaced, readdressed and stopped on machines with systemd, in a cluster that `init` and `join` made."""

import pytest

from labkit import PATIENCE, Cluster, Lab, wait_until
from machines import add_guests, init, install
from node_lists import assert_one_cluster
from support import assert_once

pytestmark = [pytest.mark.machines, pytest.mark.plain]


def pair(lab: Lab) -> Cluster:
    """A cluster of host1 and host2."""
    install(lab, *lab.hosts)
    cluster = Cluster(lab)
    init(lab)
    cluster.run("join", cluster.json("token")["token"], "--yes", host="host2", timeout=300)
    cluster.wait_settled()
    return cluster


def test_a_dead_host_of_two_is_replaced_and_the_new_one_readdressed(lab: Lab) -> None:
    """host3 takes host2's rule and outlet, and not its BMC."""
    cluster = pair(lab)
    bmc = lab.bmc("host2")
    lab.exec("host1", "sh", "-c", "printf on >/srv/vms/outlet; umask 077; cat >/root/bmc", stdin=bmc.pop("password"))
    cluster.run("fence", "add", "host2", "ipmi", "--agent", "fence_ipmilan", "--secret-file", "password=/root/bmc",
                *(f"-o{key}={value}" for key, value in bmc.items()))
    cluster.run("fence", "add", "host2", "outlet", "--agent", "fence_dummy", "--level", "2", "-o", "status_file=/srv/vms/outlet")
    cluster.run("set", "after_fence", "off")
    add_guests(lab, cluster, ["web1"])
    cluster.run("rule", "add", "pin", "nodes", "web1", "host2")
    wait_until(lambda: lab.guests().get("web1") == ["host2"], PATIENCE, "web1 on host2")
    token = cluster.json("token")["token"]

    def replace(*options: str, check: bool = False) -> str:
        done = cluster.run("node", "replace", "host2", "10.77.0.1", token, "--yes", *options, host="host3", check=check, timeout=300)
        return done.stdout + done.stderr

    assert "is running" in replace()
    lab.off("host2")
    cluster.wait_node("host2", "offline")
    assert "'host2' is off" in cluster.run("join", token, "--yes", host="host3", check=False).stderr
    assert "--fence-devices keep" in replace()
    assert lab.exec("host3", "test", "-e", "/etc/hvcluster/joining", check=False).returncode == 1
    assert "ipmi (fence_ipmilan): dropped" in replace("--fence-devices", "keep", check=True)

    assert_one_cluster(lab, cluster, ["host1", "host3"])
    assert [(d["node"], d["device"]) for d in cluster.json("fence", "list")["devices"]] == [("host3", "outlet")]
    assert cluster.wait_running(["web1"])["web1"]["node"] == "host3"

    cluster.run("rule", "remove", "pin")
    lab.exec("host3", "ip", "address", "add", "10.77.0.33/25", "dev", "eth0")  # with /24 it would be deleted along with the old one
    cluster.run("node", "set", "host3", "address=10.77.0.33")
    lab.exec("host3", "ip", "address", "del", "10.77.0.3/24", "dev", "eth0")
    for target in ("host1", "host3"):
        cluster.run("vm", "migrate", "web1", "--to", target, "--wait")
    assert_once(lab, cluster, ["web1"])
    assert "10.77.0.33:5420" in lab.exec("host3", "ss", "-ltn").stdout, "the join server follows"


def test_the_new_machine_has_the_old_name_and_address(lab: Lab) -> None:
    """Without a fence device the administrator gives the proof."""
    cluster = pair(lab)
    lab.off("host2")
    cluster.wait_node("host2", "lost")
    cluster.run("fence", "confirm", "host2", "--yes")
    lab.exec("host3", "sh", "-c", "hostname host2 && ip address flush dev eth0 && ip address add 10.77.0.2/24 dev eth0")
    cluster.run("node", "replace", "host2", cluster.json("token")["token"], "--yes", host="host3", timeout=300)
    assert [(name, node["id"], node["state"]) for name, node in cluster.nodes().items()] == [("host1", 1, "online"), ("host2", 3, "online")]


@pytest.mark.hosts(2)
def test_a_drained_host_of_two_stops_corosync_and_is_not_fenced(lab: Lab) -> None:
    """clusterd is left running, and the host comes back with corosync."""
    cluster = pair(lab)
    cluster.protect()
    cluster.run("node", "drain", "host2", "--wait")
    lab.exec("host2", "systemctl", "stop", "corosync")
    cluster.wait_node("host2", "offline")
    wait_until(lambda: cluster.run("set", "after_fence", "off", check=False).returncode == 0, PATIENCE, "no barrier is left")
    lab.exec("host2", "systemctl", "start", "corosync")
    cluster.wait_node("host2", "online")
    assert not lab.run("presses")
