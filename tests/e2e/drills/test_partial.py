"""Hosts that fail by halves, with the token and the watchdogs of 'init': no working guest pays for it (I11)."""

import time

import pytest

from labkit import wait_until
from support import wait_conditions

from .drill import SETTLE
from .ring import commits, gone, wait_one

LASTS_S = 25    # longer than manager_grace_ms, lease and watchdog together
pytestmark = [pytest.mark.watchdog("1", 1000), pytest.mark.alone]


def guarded_guests(drill):
    """One on each host, once all keepers have their watchdogs."""
    lab = drill.lab
    wanted = [vm for host in lab.hosts for vm in drill.guests(1, on=host, linux=0, stem=f"{host}vm")]
    for host in lab.hosts:
        wait_until(lambda host=host: "watchdog" in lab.exec(host, "sh", "-c", "ls -l /proc/$(pgrep -x lease-keeper)/fd").stdout, 60,
                   f"lease-keeper on {host} has the watchdog")
    return wanted


def wait_said(drill, words):
    wait_until(lambda: words in drill.cluster.run("status", check=False).stdout, 60, f"status says '{words}'", step=0.5)


def assert_unharmed(drill, wanted):
    wait_one(drill.cluster)
    wait_until(lambda: all(node.get("watchdog_ms") for node in drill.cluster.nodes().values()), 60, "all watchdogs count again")
    drill.speak(wanted)
    drill.untouched(wanted)


def stopped(drill, hosts, program, meanwhile):
    for host in hosts:
        drill.lab.end_service(host, program)
    time.sleep(LASTS_S)
    meanwhile()
    for host in hosts:
        drill.lab.allow_restart(host, program)


def hung(drill, hosts, program, meanwhile):
    for host in hosts:
        drill.signal(host, program, "STOP")
    time.sleep(LASTS_S)
    meanwhile()
    for host in hosts:
        drill.signal(host, program, "CONT")


def crashing(drill, hosts, program, _):
    until = time.monotonic() + LASTS_S
    while time.monotonic() < until:
        for host in hosts:
            drill.lab.exec(host, "pkill", "-KILL", "-x", program, check=False)
        time.sleep(1)


def play(drill, program, fault, where):
    wanted, last = guarded_guests(drill), drill.lab.hosts[-1]

    def is_named():
        if program == "lease-keeper":
            wait_said(drill, "does not exchange probes")
        elif where == "one":
            wait_said(drill, "1 of its VMs runs on")
            assert "not off" in drill.cluster.run("fence", "confirm", last, "--yes", check=False).stderr
    fault(drill, [last] if where == "one" else drill.lab.hosts, program, is_named)
    assert_unharmed(drill, wanted)


@pytest.mark.parametrize("where", ["one", "all"])
@pytest.mark.parametrize("fault", [stopped, hung, crashing])
@pytest.mark.parametrize("program", ["corosync", "clusterd", "lease-keeper"])
def test_a_daemon_fails(drill, program, fault, where):
    """a daemon is stopped, hangs or crashes again and again, on one host or on all"""
    play(drill, program, fault, where)


@pytest.mark.parametrize("program, fault, where", [("corosync", stopped, "one"), ("clusterd", hung, "all")])
@pytest.mark.parametrize("size", [pytest.param("witness", marks=pytest.mark.witness), pytest.param("five", marks=pytest.mark.hosts(5))])
def test_other_clusters(drill, size, program, fault, where):
    """the same on two hosts with a witness, and on five"""
    play(drill, program, fault, where)


@pytest.mark.parametrize("percent", [40, 70])
def test_a_bad_cable(drill, percent):
    """one host's cable loses many packets: that host is named, and the others go on deciding"""
    lab, wanted = drill.lab, guarded_guests(drill)
    lab.run("lossy", "host3", percent)
    time.sleep(2 * LASTS_S)
    assert "loses packets" in drill.cluster.run("status", host="host3", check=False).stdout
    wait_until(lambda: commits(lab, "host1", 601, 5), 30, "a commit")
    assert set(gone(lab)) <= {"host3"}
    drill.speak(wanted)
    lab.run("lossy", "host3", 0)
    assert_unharmed(drill, wanted)


def test_a_bad_cable_beside_a_migration_network(drill):
    """one host's corosync cable loses 15 % of its packets: its guest leaves live"""
    drill.set(migration_network="10.77.1.0/24")
    wanted = guarded_guests(drill)
    drill.lab.run("lossy", "host3", 15)
    drill.speak(wanted, elsewhere_than=["host3"])
    drill.lab.run("lossy", "host3", 0)
    assert_unharmed(drill, wanted)


def test_corosyncs_switch_dies_beside_a_migration_network(drill):
    """no host reaches another on corosync's only link, but all do in the migration network"""
    lab = drill.lab
    drill.set(migration_network="10.77.1.0/24")
    wanted = guarded_guests(drill)
    for host in lab.hosts:
        lab.run("cut", host, "cluster")
    time.sleep(LASTS_S)
    assert "still sends probes" in drill.cluster.run("quorum", "force", "--off", "host2,host3", "--yes", check=False).stderr
    for host in lab.hosts:
        lab.run("join", host, "cluster")
    assert_unharmed(drill, wanted)


@pytest.mark.unprotected
def test_a_host_whose_last_guest_dies_is_given_up(drill):
    """watchdogs only: corosync is stopped, and then the host's only guest dies: it is named, and comes back"""
    drill.set(apart_grace_s=10)
    *others, victim = guarded_guests(drill)
    drill.lab.end_service("host3", "corosync")
    wait_said(drill, "1 of its VMs runs on")
    drill.must_fence("host3")
    drill.lab.exec("host3", "sh", "-c", f"kill -KILL $(cat /run/libvirt/qemu/{victim}.pid)")
    wait_said(drill, f"not running: {victim}")
    wait_until(lambda: len(drill.boots(victim)) == 2, SETTLE, "the guest has booted again")
    assert_unharmed(drill, others)


@pytest.mark.unprotected
def test_a_blocked_port_is_named_and_as_safe_as_no_probes(drill):
    """watchdogs only: a firewall drops a host's probes, and later its corosync stops: it is reset before its guest starts elsewhere"""
    lab = drill.lab
    *others, victim = guarded_guests(drill)
    lab.exec("host3", "nft", "table inet f { chain in { type filter hook input priority 0; udp dport 5420 drop; }; }")
    wait_conditions(drill.cluster, {(host, "probes-lost") for host in lab.hosts})
    drill.must_fence("host3")
    lab.end_service("host3", "corosync")
    wait_until(lambda: len(drill.boots(victim)) == 2, SETTLE, "the guest has booted again")
    assert_unharmed(drill, others)
