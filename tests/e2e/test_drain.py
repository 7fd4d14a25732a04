"""Maintenance: a host is drained by live migration, and no guest notices."""

import random
import re
import subprocess
import time

import pytest

from labkit import PATIENCE, wait_until
from support import add_guests, allow_slow_restarts, assert_alive, assert_once, boots, names


@pytest.mark.harmless
@pytest.mark.parametrize("count", [pytest.param(4, marks=pytest.mark.telling), 10])
def test_drain_of_running_guests(lab, cluster, count):
    wanted = names(count, f"drained{count}-")
    add_guests(lab, cluster, wanted, on="host2")
    out = cluster.run("node", "drain", "host2", "--wait").stdout
    assert re.search(rf"\b{count}\b", out), f"no progress shown: {out}"
    assert "host2" not in {host for hosts in lab.guests().values() for host in hosts}
    assert_once(lab, cluster, wanted)
    assert_alive(lab, wanted)
    assert all(len(boots(lab, name)) == 1 for name in wanted), "a guest was restarted"

    assert cluster.nodes()["host2"]["admin"] == "maintenance"
    cluster.run("node", "resume", "host2")
    assert cluster.nodes()["host2"]["admin"] == "active"


@pytest.mark.harmless
def test_a_linux_guest_keeps_its_uptime(lab, cluster):
    add_guests(lab, cluster, ["linux"], on="host1", tiny=False)
    wait_until(lambda: len(lab.beats("linux")) > 3, PATIENCE, "heartbeats")
    cluster.run("vm", "migrate", "linux", "--to", "host3", "--wait")
    assert lab.guests() == {"linux": ["host3"]}
    assert_alive(lab, ["linux"])
    assert len(boots(lab, "linux")) == 1


@pytest.mark.parametrize("program", ["clusterd", "hypervisord"])
def test_killed_twenty_times_during_a_drain(lab, cluster, program):
    """kill -9 at random moments on random hosts: no VM lost, none doubled, the drain ends."""
    wanted = names(10)
    add_guests(lab, cluster, wanted, on="host2")
    allow_slow_restarts(cluster)
    dice = random.Random(program)
    drain = lab.start("host1", "hvcluster", "node", "drain", "host2",
                      stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    for _ in range(20):
        time.sleep(dice.uniform(0.1, 0.9))
        lab.exec(dice.choice(lab.hosts), "pkill", "-KILL", "-x", program, check=False)
    drain.wait(PATIENCE)

    def drained():
        guests = lab.guests()
        return set(guests) == set(wanted) and all(hosts != ["host2"] and len(hosts) == 1
                                                  for hosts in guests.values())
    # The first request may have been lost with the daemon that had it; asking twice is harmless.
    wait_until(lambda: cluster.run("status", check=False).returncode == 0, PATIENCE, "an answer")
    cluster.run("node", "drain", "host2", "--wait", check=False)
    wait_until(drained, PATIENCE, "all away from host2")
    assert_once(lab, cluster, wanted)
    assert_alive(lab, wanted)
    assert all(len(boots(lab, name)) == 1 for name in wanted), "a guest was restarted"
    assert not any(lab.seen_off(host) for host in lab.hosts), "a host was fenced"


@pytest.mark.harmless
def test_a_drain_that_cannot_end_says_what_holds_it(lab, cluster):
    """No other host may hold the VM: the drain does not hang in silence."""
    add_guests(lab, cluster, ["held"], on="host2")
    for host in ("host1", "host3"):
        cluster.run("node", "drain", host, "--wait")
    done = cluster.run("node", "drain", "host2", "--wait", "--timeout", "10", check=False)
    assert done.returncode not in (0, 2)
    assert "held" in done.stdout + done.stderr
    cluster.run("node", "resume", "host1")
    wait_until(lambda: lab.guests() == {"held": ["host1"]}, PATIENCE, "held on host1")
    assert len(boots(lab, "held")) == 1
    for host in ("host2", "host3"):
        cluster.run("node", "resume", host)
