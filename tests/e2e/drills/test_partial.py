"""Hosts that fail by halves, with the token and the watchdogs of 'init': no working guest pays for it (I11)."""

import re
import time

import pytest

from labkit import wait_until
from support import wait_conditions

from .drill import SETTLE
from .harm import ASK_S, NAMED_S
from .partial import LASTS_S, MARKS, guarded_guests, wait_recovered, wait_said
from .ring import commits, gone

pytestmark = MARKS
OTHER_SIZES = [pytest.param("witness", marks=pytest.mark.witness), pytest.param("five", marks=pytest.mark.hosts(5))]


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
@pytest.mark.parametrize("size", OTHER_SIZES)
def test_other_clusters(drill, size, program, fault, where):
    """the same on two hosts with a witness, and on five"""
    play(drill, program, fault, where)


@pytest.mark.parametrize("program, fault, where", [
    *((program, fault, where) for program in ("hypervisord", "libvirtd") for fault in (hung, crashing) for where in ("one", "all")),
    ("libvirtd", stopped, "one"), ("libvirtd", stopped, "all")])
def test_the_kvm_layer_fails(drill, program, fault, where):
    """the same for hypervisord and libvirtd; hypervisord cannot stay stopped, since clusterd starts it"""
    play(drill, program, fault, where)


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


@pytest.mark.parametrize("percent", [40, pytest.param(70, marks=pytest.mark.telling)])
def test_a_bad_cable(drill, percent):
    """one host's cable loses many packets: that host is named, and the others go on deciding"""
    lab, wanted = drill.lab, guarded_guests(drill)
    lab.run("lossy", "host3", percent)
    time.sleep(2 * LASTS_S)
    assert "loses packets" in drill.cluster.run("status", host="host3", check=False).stdout
    wait_until(lambda: re.search("(link|host) loses packets", drill.cluster.run("status", check=False).stdout), 30, "host1 names it")
    wait_until(lambda: commits(lab, "host1", 601, 5), 30, "a commit")
    assert set(gone(lab)) <= {"host3"}
    drill.speak(wanted)
    lab.run("lossy", "host3", 0)
    wait_recovered(drill, wanted)


@pytest.mark.parametrize("percent", [10, 40])
def test_all_cables_are_bad(drill, percent):
    """the switch loses packets at each port"""
    lose_packets(drill, "all", percent)


@pytest.mark.parametrize("size", OTHER_SIZES)
def test_a_bad_cable_in_other_clusters(drill, size):
    """one cable loses 40 % of its packets, with two hosts and a witness, and with five"""
    lose_packets(drill, drill.lab.hosts[-1], 40)


def lose_packets(drill, where, percent):
    wanted = guarded_guests(drill)
    drill.lab.run("lossy", where, percent)
    time.sleep(2 * LASTS_S)
    wait_said(drill, "loses packets" if len(drill.lab.hosts) == 5 else "packets to or from another host are lost")
    drill.lab.run("lossy", where, 0)
    wait_recovered(drill, wanted)


def test_a_port_loses_large_packets(drill):
    """one host's switch port gets a smaller MTU: 'status' names it, and corosync adapts by itself"""
    lab, wanted = drill.lab, guarded_guests(drill)
    lab.run("lossy", "host3", 100, 1000)
    drill.cluster.run("vm", "add", *lab.mkguest("large"), "--stopped", check=False)
    wait_until(lambda: re.search(r"host3\W+its port on link 0 drops", " ".join(drill.cluster.run("status", check=False).stdout.split())),
               60, "status names the port", step=1)
    time.sleep(LASTS_S)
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
    wait_said(drill, f"VM {victim} is down")
    wait_said(drill, f"while its own is apart: {victim}: on host3")
    assert drill.cluster.vms()[victim]["state"] == "checking"
    assert "its host is apart" in drill.cluster.run("vm", "start", victim, "--wait", check=False).stderr
    assert "held by host3" in drill.cluster.run("host", "drain", "host3", "--wait", "--timeout", 2, check=False).stderr
    drill.cluster.run("host", "resume", "host3")
    assert "host3 is apart and STAYS ARMED" in drill.cluster.run("disarm").stderr
    drill.cluster.run("arm")
    time.sleep(NAMED_S + 3 * ASK_S)
    drill.lab.allow_restart("host3", "clusterd")
    wait_recovered(drill, [*wanted, victim])


def test_a_shutdown_reaches_a_host_that_is_apart(drill):
    """corosync is stopped on one host, and then the site is shut down: its guest shuts down, too, and the host stays off"""
    lab, wanted = drill.lab, guarded_guests(drill)
    lab.end_service("host3", "corosync")
    wait_said(drill, "1 of its VMs runs on")
    drill.may_fence(*lab.hosts)
    drill.expected.partial.struck.update(wanted)
    assert "host3 is apart" in drill.cluster.run("shutdown", "--yes").stderr
    wait_until(lambda: drill.dark() == lab.hosts, 100, "all hosts are off", step=1)
    assert all("power button: off" in (lab.shared / f"{vm}.log").read_text() for vm in wanted)
    assert not drill.power().bitten
    lab.on(*lab.hosts)
    wait_recovered(drill, wanted)


@pytest.mark.unprotected
def test_a_host_whose_last_guest_dies_is_given_up(drill):
    """watchdogs only: corosync is stopped, and then the host's only guest dies for good: it is named, and comes back"""
    drill.set(apart_grace_s=10)
    *others, victim = guarded_guests(drill)
    drill.cluster.run("vm", "set", victim, "restart_limit=0")
    drill.lab.end_service("host3", "corosync")
    wait_said(drill, "1 of its VMs runs on")
    drill.must_fence("host3")
    kill_guest(drill, victim)
    wait_said(drill, f"not running: {victim}")
    wait_said(drill, "host3 is given up in")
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


@pytest.mark.unprotected
@pytest.mark.hosts(2)
def test_a_fence_that_nothing_can_prove_is_no_success(drill):
    """two hosts without fence devices, and corosync stops on one: 'fence host' ends it, and says that this is no proof"""
    wanted = guarded_guests(drill)
    drill.lab.end_service("host2", "corosync")
    wait_said(drill, "1 of its VMs runs on")
    drill.must_fence("host2")
    drill.expected.partial.struck.add(wanted[1])
    done = drill.cluster.run("fence", "host", "host2", "--yes", "--wait", check=False)
    assert done.returncode == 1 and "not proven off" in done.stderr
    wait_until(lambda: len(drill.boots(wanted[1])) == 2, SETTLE, "the guest has booted again")


def test_status_tells_what_it_sees_without_the_log(drill):
    """clusterd is stopped on one host, and a second one loses its power: status names both, and its step brings the cluster back"""
    cluster, lab, wanted = drill.cluster, drill.lab, guarded_guests(drill)
    lab.end_service("host3", "clusterd")
    wait_said(drill, "Host host3 is apart")
    assert "host1 and host3 keep their VMs" in " ".join(cluster.run("what-if", "lose", "host2").stdout.split())
    drill.expected.partial.struck.add(wanted[1])
    drill.cut("host2")
    wait_until(lambda: cluster.status()["state_age_ms"] > 8000, 60, "decisions have stopped for a while")
    status = cluster.status()
    assert not status["quorate"] and not status["deciding"] and cluster.nodes()["host2"]["state"] == "lost"
    assert [cluster.vms()[vm]["state"] for vm in wanted] == ["running", "recovering", "running"]
    assert not cluster.json("quorum")["can_force"]
    step = status["health"]["step"]
    assert (step["code"], step["node"]) == ("restart-clusterd", "host3")
    lab.allow_restart("host3", "clusterd")
    drill.speak([wanted[1]], elsewhere_than=["host2"])
    assert cluster.json("report", "failover")["undecided_ms"] >= 5000
    lab.on("host2")
    wait_recovered(drill, wanted)
