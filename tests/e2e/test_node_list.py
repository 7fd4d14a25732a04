"""Hosts leave a working cluster for good: corosync's node list changes under running VMs."""

import re

import pytest

from labkit import PATIENCE, Cluster, Lab, LabError, wait_until
from node_lists import assert_one_cluster, break_network, file_held_back, node_list
from support import add_guests, assert_alive, assert_once, boots, names


def assert_same_list(lab: Lab, hosts: list[str], version: int, gone: str) -> None:
    """All of them have the same file, and corosync has read it."""
    files = {node_list(lab, host) for host in hosts}
    assert len(files) == 1, files
    text = files.pop()
    assert f"config_version: {version}" in text and f"name: {gone}\n" not in text, text
    for host in hosts:
        keys = lab.exec(host, "corosync-cmapctl", "-g", "totem.config_version").stdout
        assert keys.split()[-1] == str(version), f"{host}: {keys}"


@pytest.mark.telling
def test_a_host_is_removed_and_its_guests_run_on(lab: Lab, cluster: Cluster) -> None:
    """Its guests leave live, it is not fenced, and the two that stay survive the loss of one."""
    wanted = names(2)
    add_guests(lab, cluster, wanted, on="host3")
    assert "another host" in cluster.run("node", "remove", "host3", host="host3", check=False).stderr
    assert "host3 keeps the cluster's keys" in cluster.run("node", "remove", "host3", "--wait").stderr
    assert set(cluster.nodes()) == {"host1", "host2"}
    assert_same_list(lab, ["host1", "host2"], 2, "host3")
    assert_once(lab, cluster, wanted)
    assert_alive(lab, wanted)
    assert all(len(boots(lab, name)) == 1 for name in wanted), "a guest was restarted"
    assert not any(lab.seen_off(host) for host in lab.hosts), "a host was fenced"
    assert lab.exec("host3", "pgrep", "-x", "corosync", check=False).returncode == 1

    lab.off("host2")
    wait_until(lambda: all(lab.guests().get(name) == ["host1"] for name in wanted), PATIENCE, "guests on host1")


def test_a_dead_host_is_removed_and_does_no_harm_when_it_boots(lab: Lab, cluster: Cluster) -> None:
    """It still has the former list."""
    lab.exec("host3", "touch", "/etc/hvcluster/adopted")  # else its file, which has no version, counts as kept by hand
    lab.off("host3")
    wait_until(lambda: cluster.nodes()["host3"]["state"] == "offline", PATIENCE, "host3 offline")
    cluster.run("node", "remove", "host3", "--wait")
    assert set(cluster.nodes()) == {"host1", "host2"}
    assert_same_list(lab, ["host1", "host2"], 1, "host3")

    add_guests(lab, cluster, names(1))
    off = len(lab.seen_off("host3"))
    lab.on("host3")
    with pytest.raises(LabError):
        wait_until(lambda: len(cluster.nodes()) != 2 or len(lab.seen_off("host3")) > off, 20, "nothing happens")
    assert_alive(lab, names(1))
    assert not lab.seen_off("host1") and not lab.seen_off("host2"), "a host was fenced"
    # It would keep a member that boots with it in a ring of the former list, which stalls the others.
    wait_until(lambda: lab.exec("host3", "pgrep", "-x", "corosync", check=False).returncode == 1, PATIENCE, "the end of its corosync")


@pytest.mark.hosts(2)
def test_a_drained_host_of_two_is_stopped_by_hand_and_not_fenced(lab: Lab, cluster: Cluster) -> None:
    """clusterd says goodbye, so the other host needs no proof that it is off."""
    add_guests(lab, cluster, names(1), on="host1")
    cluster.run("node", "drain", "host2", "--wait")
    for program in ("clusterd", "corosync"):
        lab.forbid_restart("host2", program)
        lab.signal("host2", program, "TERM")
        wait_until(lambda name=program: lab.exec("host2", "pgrep", "-x", name, check=False).returncode == 1, PATIENCE, program)
    wait_until(lambda: cluster.nodes()["host2"]["state"] == "offline", PATIENCE, "host2 offline")
    cluster.run("vm", "set", "vm01", "priority=1")     # no barrier is left
    cluster.run("node", "remove", "host2", "--wait")
    assert set(cluster.nodes()) == {"host1"}
    assert not lab.seen_off("host2"), "host2 was fenced"
    assert_alive(lab, names(1))


def reload_by_hand(lab: Lab, host: str, text: str) -> None:
    """Gives one host another corosync.conf."""
    lab.exec(host, "sh", "-c", "cat >/etc/corosync/corosync.conf && corosync-cfgtool -R", stdin=text)


def without_host2(text: str) -> str:
    """The corosync.conf of a pair, for host1 alone."""
    return re.sub(r"node \{\s*nodeid: 2[^}]*\}|two_node: 1", "", text)


@pytest.mark.hosts(2)
def test_a_host_of_two_is_dropped_by_a_reload_on_the_other_only(lab: Lab, cluster: Cluster) -> None:
    """host2 still has two_node, and must not fence the host with the VMs. Afterwards it can be forgotten."""
    add_guests(lab, cluster, names(1), on="host1")
    reload_by_hand(lab, "host1", without_host2(node_list(lab, "host1")))
    with pytest.raises(LabError):
        wait_until(lambda: lab.run("presses"), 40, "nobody is fenced")
    assert not cluster.status("host2")["active"]
    assert_once(lab, cluster, names(1))
    cluster.run("node", "remove", "host2")
    assert set(cluster.nodes()) == {"host1"}


@pytest.mark.hosts(2)
def test_a_host_with_a_fence_device_on_record_is_added_by_hand(lab: Lab, cluster: Cluster) -> None:
    """two_node comes into force before the host's corosync runs, and the host is not fenced."""
    pair = node_list(lab, "host1")
    cluster.run("node", "drain", "host2", "--wait")
    for program in ("clusterd", "corosync"):
        lab.forbid_restart("host2", program)
        lab.signal("host2", program, "TERM")
        wait_until(lambda name=program: lab.exec("host2", "pgrep", "-x", name, check=False).returncode == 1, PATIENCE, program)
    reload_by_hand(lab, "host1", without_host2(pair))
    wait_until(lambda: cluster.nodes()["host2"]["votes"] == 0, PATIENCE, "host2 is out of the list")
    add_guests(lab, cluster, names(1))

    reload_by_hand(lab, "host1", pair)
    with pytest.raises(LabError):
        wait_until(lambda: lab.run("presses"), 20, "nobody is fenced")
    for program in ("corosync", "clusterd"):
        lab.allow_restart("host2", program)
    cluster.wait_node("host2", "online")
    assert not lab.run("presses")
    assert_alive(lab, names(1))


@pytest.mark.parametrize("cut", [["host2"], ["host3"], ["host1", "host2", "host3"]], ids="+".join)
def test_the_network_breaks_during_a_removal(lab: Lab, cluster: Cluster, cut: list[str]) -> None:
    """Some hosts have the new file and one has not. The same command finishes the removal."""
    add_guests(lab, cluster, names(1), on="host1")
    with file_held_back(lab, cut[0]):
        cluster.run("node", "remove", "host3")
        wait_until(lambda: all("quorum_votes: 0" in node_list(lab, host) for host in lab.hosts if host != cut[0]), PATIENCE, "the file")
        break_network(lab, cut)
    wait_until(lambda: cluster.run("node", "remove", "host3", "--wait", check=False).returncode == 0
               or "host3" not in cluster.nodes(), 240, "the removal ends", step=1)
    assert_one_cluster(lab, cluster, ["host1", "host2"])
    assert_once(lab, cluster, names(1))
    assert len(boots(lab, "vm01")) == 1
