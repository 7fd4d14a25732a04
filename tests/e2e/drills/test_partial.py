"""Hosts that fail by halves, with the token and the watchdogs of 'init': no working guest pays for it (I11)."""

import time

import pytest

from labkit import wait_until
from support import wait_conditions

from .drill import SETTLE
from .harm import ASK_S, NAMED_S
from .log_disk import STATE, fill_with_reserve, small_disk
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
    drill.fail_partly()
    return wanted


def wait_said(drill, words):
    wait_until(lambda: words in drill.cluster.run("status", check=False).stdout, 60, f"status says '{words}'", step=0.5)


def wait_recovered(drill, wanted):
    wait_one(drill.cluster)
    wait_until(lambda: all(node.get("watchdog_ms") for node in drill.cluster.nodes().values()), 60, "all watchdogs count again")
    drill.speak(wanted)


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
        elif where == "one" and program in ("corosync", "clusterd"):
            wait_said(drill, "1 of its VMs runs on")
            assert "not off" in drill.cluster.run("fence", "confirm", last, "--yes", check=False).stderr
    fault(drill, [last] if where == "one" else drill.lab.hosts, program, is_named)
    wait_recovered(drill, wanted)


@pytest.mark.parametrize("where", ["one", "all"])
@pytest.mark.parametrize("fault", [stopped, hung, crashing])
@pytest.mark.parametrize("program", ["corosync", "clusterd", "lease-keeper"])
def test_a_daemon_fails(drill, program, fault, where):
    """a daemon is stopped, hangs or crashes again and again, on one host or on all"""
    play(drill, program, fault, where)


@pytest.mark.parametrize("program, fault, where", [
    ("corosync", stopped, "one"), ("corosync", stopped, "all"), ("clusterd", hung, "all"), ("clusterd", crashing, "one"),
    ("lease-keeper", hung, "all")])
@pytest.mark.parametrize("size", [pytest.param("witness", marks=pytest.mark.witness), pytest.param("five", marks=pytest.mark.hosts(5))])
def test_other_clusters(drill, size, program, fault, where):
    """the same on two hosts with a witness, and on five"""
    play(drill, program, fault, where)


@pytest.mark.parametrize("fault", [hung, crashing])
@pytest.mark.parametrize("program", ["hypervisord", "libvirtd"])
def test_the_kvm_layer_fails(drill, program, fault):
    """hypervisord or libvirtd hangs, or crashes again and again, on all hosts"""
    play(drill, program, fault, "all")


@pytest.mark.parametrize("full", [2, 3])
def test_system_disks_are_full(drill, full):
    """most or all hosts cannot write their logs, not even into the reserve"""
    hosts = drill.lab.hosts[-full:]
    for host in hosts:
        small_disk(drill, host)
    wanted = guarded_guests(drill)
    for host in hosts:
        fill_with_reserve(drill, host)
    assert not all(commits(drill.lab, "host1", 601 + i, 5) for i in range(50))
    time.sleep(LASTS_S)
    for host in hosts:
        drill.lab.exec(host, "rm", f"{STATE}/fill")
    wait_recovered(drill, wanted)


@pytest.mark.parametrize("begin, end, bad_s", [
    pytest.param("lossy host3 70", "lossy host3 0", 3, id="bursts"),
    pytest.param("cut host3 cluster", "join host3 cluster", 0.5, id="flapping"),
    pytest.param("drop host3 host1", "undrop", LASTS_S, id="one_way")])
def test_a_link_fails_now_and_then(drill, begin, end, bad_s):
    """one host's link loses packets in bursts, flaps, or loses all packets to one peer"""
    wanted = guarded_guests(drill)
    until = time.monotonic() + LASTS_S
    while time.monotonic() < until:
        drill.lab.run(*begin.split())
        time.sleep(bad_s)
        drill.lab.run(*end.split())
        time.sleep(2)
    wait_recovered(drill, wanted)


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
    wait_recovered(drill, wanted)


def test_a_bad_cable_beside_a_migration_network(drill):
    """one host's corosync cable loses 15 % of its packets: its guest leaves live"""
    drill.set(migration_network="10.77.1.0/24")
    wanted = guarded_guests(drill)
    drill.lab.run("lossy", "host3", 15)
    drill.speak(wanted, elsewhere_than=["host3"])
    drill.lab.run("lossy", "host3", 0)
    wait_recovered(drill, wanted)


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
    wait_recovered(drill, wanted)


def kill_guest(drill, vm):
    drill.expected.partial.struck.add(vm)
    drill.lab.exec(drill.where(vm)[0], "sh", "-c", f"kill -KILL $(cat /run/libvirt/qemu/{vm}.pid)")


def test_a_dead_guest_waits_for_a_working_one(drill):
    """clusterd is stopped, and then one of the host's two guests dies: it is named, and the host is spared"""
    [victim] = drill.guests(1, on="host3", linux=0, stem="victim")
    wanted = guarded_guests(drill)
    drill.lab.end_service("host3", "clusterd")
    kill_guest(drill, victim)
    drill.expected.partial.waiting.add(victim)
    time.sleep(NAMED_S + 3 * ASK_S)
    drill.lab.allow_restart("host3", "clusterd")
    wait_recovered(drill, [*wanted, victim])


@pytest.mark.unprotected
def test_a_host_whose_last_guest_dies_is_given_up(drill):
    """watchdogs only: corosync is stopped, and then the host's only guest dies: it is named, and comes back"""
    drill.set(apart_grace_s=10)
    *others, victim = guarded_guests(drill)
    drill.lab.end_service("host3", "corosync")
    wait_said(drill, "1 of its VMs runs on")
    drill.must_fence("host3")
    kill_guest(drill, victim)
    wait_said(drill, f"not running: {victim}")
    wait_until(lambda: len(drill.boots(victim)) == 2, SETTLE, "the guest has booted again")
    wait_recovered(drill, others)


@pytest.mark.unprotected
def test_a_blocked_port_is_named_and_as_safe_as_no_probes(drill):
    """watchdogs only: a firewall drops a host's probes, and later its corosync stops: it is reset before its guest starts elsewhere"""
    lab = drill.lab
    *others, victim = guarded_guests(drill)
    lab.exec("host3", "nft", "table inet f { chain in { type filter hook input priority 0; udp dport 5420 drop; }; }")
    wait_conditions(drill.cluster, {(host, "probes-lost") for host in lab.hosts})
    drill.must_fence("host3")
    drill.expected.partial.struck.add(victim)
    lab.end_service("host3", "corosync")
    wait_until(lambda: len(drill.boots(victim)) == 2, SETTLE, "the guest has booted again")
    wait_recovered(drill, others)
