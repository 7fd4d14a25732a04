"""Hosts that go down on purpose, and the whole cluster's hands off."""

import json
import time

import pytest

from labkit import PATIENCE, wait_until
from support import add_guests, assert_alive, assert_once, boots, names


def fences(cluster):
    return [event for event in cluster.json("events", "-n", 1000)["events"] if event["to"] == "fencing"]


def test_a_host_that_is_to_go_down_is_left_live(lab, cluster):
    wanted = names(2)
    cluster.run("set", "node_shutdown", "migrate")
    add_guests(lab, cluster, wanted, on="host2")
    cluster.run("node", "shutdown", "host2")
    assert "host2" not in {host for hosts in lab.guests().values() for host in hosts}
    lab.off("host2")
    cluster.wait_node("host2", "offline")
    assert_once(lab, cluster, wanted)
    assert_alive(lab, wanted)
    assert all(len(boots(lab, name)) == 1 for name in wanted), "a guest was restarted"
    assert not fences(cluster), "who goes as announced is not fenced"


def test_a_host_that_is_to_go_down_hands_its_guests_over(lab, cluster):
    wanted = names(2)
    cluster.run("set", "node_shutdown", "failover")
    add_guests(lab, cluster, wanted, on="host2")
    cluster.run("node", "shutdown", "host2")
    lab.off("host2")
    cluster.wait_running(wanted)
    assert_once(lab, cluster, wanted)
    assert "host2" not in {host for hosts in lab.guests().values() for host in hosts}
    assert not fences(cluster), "who goes as announced is not fenced"


def is_active(cluster):
    done = cluster.run("status", "--json", check=False)
    return done.returncode == 0 and json.loads(done.stdout)["active"]


@pytest.mark.parametrize("policy", ["stop", "self-fence"])
def test_a_host_without_quorum_does_not_keep_its_guests(lab, cluster, policy):
    """No fence device is at work here: the host itself ends them."""
    cluster.run("set", "quorum_loss", policy)
    cluster.run("set", "quorum_loss_grace_ms", "3000")
    cluster.run("set", "stop_timeout_s", "3")
    add_guests(lab, cluster, names(1), on="host1")
    still_active = time.monotonic()
    lab.off("host2", "host3")
    deadline = still_active + PATIENCE
    while (asked := time.monotonic()) < deadline and is_active(cluster):
        still_active = asked
        time.sleep(0.1)
    wait_until(lambda: not lab.guests(), PATIENCE, "no guest is left")
    assert time.monotonic() - still_active >= 3, "the grace is granted"


@pytest.mark.telling
def test_the_site_is_shut_down_and_comes_back(lab, cluster):
    """A paused guest shuts down, too. test_site.py has the same with systemd and watchdogs."""
    guests = names(2)
    add_guests(lab, cluster, guests)
    cluster.run("vm", "pause", guests[0], "--wait")
    cluster.run("shutdown", "--yes", "--wait")
    wait_until(lambda: all(lab.run("power", host).strip() == "off" for host in lab.hosts), PATIENCE, "all hosts are off")
    assert all("power button" in (lab.shared / f"{name}.log").read_text() for name in guests)
    lab.on(*lab.hosts)
    wait_until(lambda: all(len(boots(lab, name)) == 2 for name in guests), PATIENCE, "the guests boot again")
    assert_once(lab, cluster, guests)
    assert not fences(cluster)
