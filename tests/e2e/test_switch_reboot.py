"""Three machines with systemd and watchdogs, made as the README says, ride out the loss of their network, or of corosync."""

import contextlib
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from labkit import PATIENCE, Cluster, wait_until
from machines import assert_nobody_was_reset, init, install, use_lab_watchdog
from support import boots

pytestmark = [pytest.mark.machines, pytest.mark.plain, pytest.mark.watchdog("1", 3000)]


@contextlib.contextmanager
def unharmed(lab):
    """A cluster with a guest on each host, none of which may notice."""
    install(lab, *lab.hosts)
    use_lab_watchdog(lab, *lab.hosts)
    init(lab)
    cluster = Cluster(lab)
    for host in lab.hosts[1:]:
        cluster.run("join", cluster.json("token")["token"], "--yes", host=host, timeout=300)
    names = {f"on-{host}": host for host in lab.hosts}
    for name, host in names.items():
        cluster.run("vm", "add", *lab.mkguest(name, tiny=True, options=("--accel", "qemu")), "--stopped", "--wait")
        cluster.run("vm", "start", name, host, "--wait")
    wait_until(lambda: all(node["watchdog"] for node in cluster.nodes().values()), PATIENCE, "watchdogs")
    processes = lab.run("guests")
    yield cluster
    cluster.wait_settled()
    assert_nobody_was_reset(lab)
    assert lab.run("guests") == processes and [len(boots(lab, name)) for name in names] == [1, 1, 1]


def test_no_guest_reboots_in_a_minute_without_network(lab):
    with unharmed(lab) as cluster:
        assert cluster.status()["single_network"]
        cluster.run("set", "network_outage_s", 90)
        assert not cluster.status()["single_network"]
        wait_until(lambda: all(node["outage_ms"] for node in cluster.nodes().values()), PATIENCE, "the watchdogs follow")
        cluster.wait_settled()
        for verb in "cut", "join":
            for host in lab.hosts:
                lab.run(verb, host)
            time.sleep(60)      # the second time: until a host without a new lease would be reset


def test_no_guest_notices_that_corosync_is_reinstalled_on_all_hosts(lab):
    def pids():
        return [lab.exec(host, "pgrep", "-x", "corosync").stdout for host in lab.hosts]

    subprocess.run(["apt-get", "-qq", "download", "corosync"], cwd=lab.shared, check=True)
    with unharmed(lab) as cluster, ThreadPoolExecutor() as pool:
        before = pids()
        list(pool.map(lambda host: lab.exec(host, "sh", "-c", "dpkg --force-confold -i /srv/vms/corosync_*.deb", timeout=300), lab.hosts))
        assert all(old != new for old, new in zip(before, pids()))
        wait_until(lambda: '"active": true' in cluster.run("status", "--json", check=False).stdout, PATIENCE, "a quorum")
        cluster.wait_settled()
        lab.exec("host3", "systemctl", "stop", "clusterd", "corosync")
        time.sleep(30)      # longer than lease and watchdog
        assert "1 of its VMs runs on" in cluster.run("status").stdout
        lab.exec("host3", "systemctl", "start", "corosync", "clusterd")
        cluster.wait_node("host3", "online")
