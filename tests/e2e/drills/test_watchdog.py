"""Hosts with nothing but watchdogs: who is cut off, or whose daemons stand still, resets itself, and
its VMs run elsewhere by the deadline, never twice."""

import time

import pytest

from labkit import wait_until
from support import qemu_starts, wait_conditions

from .drill import SETTLE
from .ring import commits

TOKEN = 3000
LEASE_S, TIMEOUT_S = 7.5, 9     # about the shortest that this token allows
OPTIONS = f"--watchdog-timeout {TIMEOUT_S} --watchdog-lease {LEASE_S * 1000:.0f}"
DEADLINE_S = 38.8               # (lease + 3 T) * 1.11 + 0.5 s (fence/timing.h), from the loss that is seen
MOST_S = 1.2 * DEADLINE_S

pytestmark = [pytest.mark.watchdog(OPTIONS, TOKEN), pytest.mark.unprotected]


@pytest.fixture
def guarded(drill):
    """A cluster without fence devices, whose hosts have opened their watchdogs and said so."""
    wait_known(drill.cluster)
    return drill


def wait_figures(cluster, **figures):
    wait_until(lambda: all(figures.items() <= node.items() for node in cluster.nodes().values()), 90,
               f"every host's watchdog has {figures}")


def wait_known(cluster):
    wait_figures(cluster, watchdog_ms=TIMEOUT_S * 1000)


def assert_proven_in_time(drill, victim):
    """By the cluster's own account, from the moment at which it saw the loss."""
    report = drill.cluster.report()
    assert report["victim"] == victim and "watchdog" in report["proof"], report
    drill.note(f"watchdog only: {victim} proven off after {report['fenced_us'] / 1e6:.1f} s of {DEADLINE_S} s")
    assert DEADLINE_S - 0.1 < report["fenced_us"] / 1e6 < MOST_S, report
    assert all(vm["decided_us"] / 1e6 < MOST_S for vm in report["vms"]), report


def assert_reset_before_starts(lab, wanted, victim):
    off = lab.seen_off(victim)
    assert off, f"{victim} was never off"
    for name, when in qemu_starts(lab).items():
        assert name not in wanted or when > off[0] - 0.05, f"{name} started {off[0] - when:.2f} s early"


def test_power_cut(guarded, drill):
    """watchdogs only: power cut of a host with three VMs, and back"""
    wanted = drill.guests(3, on="host3", linux=0)
    drill.cut("host3")
    drill.speak(wanted, elsewhere_than=["host3"])
    assert_proven_in_time(drill, "host3")
    drill.lab.on("host3")
    drill.cluster.wait_node("host3", "online")


@pytest.mark.telling
def test_network_cut(guarded, drill):
    """watchdogs only: a host with three VMs is cut off, and back"""
    lab = drill.lab
    wanted = drill.guests(3, on="host3", linux=0)
    drill.must_fence("host3")
    began = time.time()
    lab.run("cut", "host3")
    wait_until(lambda: lab.bitten("host3"), 90, "host3's watchdog runs out")
    assert lab.bitten("host3")[0] - began < DEADLINE_S
    drill.speak(wanted, elsewhere_than=["host3"])
    assert_reset_before_starts(lab, wanted, "host3")
    assert_proven_in_time(drill, "host3")
    lab.run("join", "host3")
    drill.cluster.wait_node("host3", "online")
    assert not lab.bitten("host1") and not lab.bitten("host2")


def test_clusterd_stands_still(guarded, drill):
    """watchdogs only: clusterd and lease-keeper stand still on a host with three VMs; it resets itself and may be back early"""
    lab = drill.lab
    wanted = drill.guests(3, on="host3", linux=0)
    drill.must_fence("host3")
    lab.signal("host3", "lease-keeper", "STOP")
    lab.signal("host3", "clusterd", "STOP")
    wait_until(lambda: lab.bitten("host3"), 2 * TIMEOUT_S + 2, "host3's watchdog runs out")
    wait_until(lambda: all(len(drill.boots(vm)) == 2 for vm in wanted), SETTLE, "every guest has booted anew")
    drill.speak(wanted)
    assert_reset_before_starts(lab, wanted, "host3")


@pytest.mark.telling
def test_a_host_without_clusterd_keeps_its_guests_until_it_is_fenced(guarded, drill):
    """watchdogs only: clusterd stays dead on a host with two VMs, which run on until 'fence host' ends its lease"""
    lab = drill.lab
    wanted = drill.guests(2, on="host3", linux=0)
    lab.end_service("host3", "clusterd")
    time.sleep(LEASE_S + TIMEOUT_S + 2)
    assert "2 of its VMs run on" in drill.cluster.run("status").stdout and not lab.bitten("host3")
    drill.must_fence("host3")
    drill.cluster.run("fence", "host", "host3", "--yes")
    wait_until(lambda: all(len(drill.boots(vm)) == 2 for vm in wanted), SETTLE, "every guest has booted anew")
    assert_reset_before_starts(lab, wanted, "host3")


def test_clusterd_is_killed_and_back(guarded, drill):
    """watchdogs only: clusterd is killed twice and back within the timeout: nobody notices"""
    wanted = drill.guests(3, on="host3", linux=0)
    for _ in range(2):
        drill.lab.signal("host3", "clusterd", "KILL")
        time.sleep(1)
        drill.cluster.wait_node("host3", "online")
        wait_until(lambda: drill.cluster.nodes()["host3"].get("watchdog_ms") == TIMEOUT_S * 1000, 90,
                   "host3's watchdog is known again")
    time.sleep(TIMEOUT_S + 1)
    drill.untouched(wanted)


def test_clusterd_that_stays_dead(guarded, drill):
    """watchdogs only: clusterd and lease-keeper are killed and stay dead: the host is reset, whatever else works"""
    lab = drill.lab
    wanted = drill.guests(2, on="host3", linux=0)
    drill.must_fence("host3")
    lab.end_service("host3", "lease-keeper")
    lab.end_service("host3", "clusterd")
    wait_until(lambda: lab.bitten("host3"), TIMEOUT_S + 5, "host3's watchdog runs out")
    wait_until(lambda: all(len(drill.boots(vm)) == 2 for vm in wanted), SETTLE, "every guest has booted anew")


def test_disarmed_watchdogs_bite_nobody(guarded, drill):
    """watchdogs only: disarm, a host with two VMs is cut off for longer than lease and timeout, back, arm: nobody is reset"""
    cluster, lab = drill.cluster, drill.lab
    wanted = drill.guests(2, on="host3", linux=0)
    cluster.run("disarm")
    wait_until(lambda: not any(node.get("watchdog_ms") for node in cluster.nodes().values()), 60,
               "no watchdog counts")
    time.sleep(1)
    lab.run("cut", "host3")
    time.sleep(LEASE_S + TIMEOUT_S + 2)
    lab.run("join", "host3")
    cluster.wait_node("host3", "online")
    cluster.run("arm")
    wait_known(cluster)
    drill.untouched(wanted)


@pytest.mark.alone
@pytest.mark.watchdog("1", 1000)
def test_a_cable_loses_packets(drill):
    """watchdogs only, the timers of 'init': one host's cable loses 10 % of its packets for 40 s: nobody is reset"""
    lab = drill.lab
    wait_figures(drill.cluster, watchdog_ms=5000)
    wanted = drill.guests(3, linux=0)
    lab.run("lossy", "host3", "10")
    time.sleep(40)
    assert all(commits(lab, host, 601) for host in lab.hosts)
    lab.run("lossy", "host3", "0")
    assert not any(lab.bitten(host) for host in lab.hosts)
    drill.speak(wanted)
    drill.untouched(wanted)


def test_a_switch_reboots(guarded, drill):
    """watchdogs only, network_outage_s=90: no network for 60 s, a clusterd is killed in it, one port is late: no guest reboots"""
    cluster, lab = drill.cluster, drill.lab
    wanted = [vm for host in lab.hosts for vm in drill.guests(1, on=host, linux=0, stem=f"{host}vm")]
    assert "proves it off after 138 s" in cluster.run("set", "network_outage_s", 90).stderr
    wait_figures(cluster, outage_ms=90000, watchdog_ms=TIMEOUT_S * 1000)
    for host in lab.hosts:
        lab.run("cut", host)
    time.sleep(20)
    lab.signal("host2", "clusterd", "KILL")
    time.sleep(40)
    lab.run("join", "host1")
    lab.run("join", "host2")
    time.sleep(15)
    lab.run("join", "host3")
    cluster.wait_settled()
    time.sleep(15 + LEASE_S + TIMEOUT_S)    # until a host without a new lease would be reset
    assert not any(lab.bitten(host) for host in lab.hosts)
    drill.speak(wanted)
    drill.untouched(wanted)


def set_token(lab, token):
    for host in lab.hosts:
        lab.exec(host, "sed", "-i", f"s/ token: .*/ token: {token}/", "/etc/corosync/corosync.conf")
    lab.exec("host1", "corosync-cfgtool", "-R")


def raise_token(lab, token):
    set_token(lab, token)
    for host in lab.hosts:
        wait_until(lambda host=host: "timeouts were changed" in lab.exec(host, "cat", "/var/log/hvcluster/clusterd.log").stdout, 60,
                   f"{host} has read the new token")


def test_the_token_is_raised_too_far(guarded, drill):
    """watchdogs only: disarm, a token that no lease fits, arm: clusterd runs on and warns; the former token brings the watchdogs back"""
    cluster = drill.cluster
    cluster.run("disarm")
    cluster.wait_settled()
    raise_token(drill.lab, 10000)
    cluster.run("arm")
    wait_until(lambda: "cannot be opened" in cluster.run("status").stdout, 60, "the warning")
    cluster.wait_settled()
    assert not any(node.get("watchdog_ms") for node in cluster.nodes().values())
    set_token(drill.lab, TOKEN)
    wait_known(cluster)


@pytest.mark.watchdog("1", TOKEN)
def test_the_token_is_raised_while_armed(drill):
    """watchdogs only: a token that no lease fits is an error, one that fits is followed; a later reset names the watchdog"""
    cluster, lab = drill.cluster, drill.lab
    wait_figures(cluster, lease_ms=7100, watchdog_ms=9000)
    set_token(lab, 10000)
    wait_conditions(cluster, {(host, "watchdog-unsafe") for host in lab.hosts})
    assert cluster.status()["health"]["severity"] == "error" and not cluster.status()["vms_protected"]
    assert "watchdog-unsafe" in cluster.run("check", check=False).stdout
    assert "DO NOT RELY" in cluster.run("what-if", "lose", "host2").stdout
    assert "cannot ride out" in cluster.run("set", "network_outage_s", 90, check=False).stderr
    set_token(lab, 6000)
    wait_figures(cluster, lease_ms=13700, watchdog_ms=15000)
    wait_conditions(cluster, set())

    drill.must_fence("host3")
    lab.run("cut", "host3")
    wait_until(lambda: lab.bitten("host3"), 90, "host3's watchdog runs out")
    wait_until(lambda: lab.run("power-log").count("host3 on") == 2, 90, "host3 has its network devices again")
    lab.run("join", "host3")
    wait_until(lambda: "host3 was reset by its watchdog" in cluster.run("events", "--json").stdout, SETTLE, "the event")
    assert not lab.bitten("host1") and not lab.bitten("host2")
    set_token(lab, TOKEN)
    wait_figures(cluster, lease_ms=7100, watchdog_ms=9000)


@pytest.mark.watchdog("1", TOKEN)
def test_the_token_is_raised_while_disarmed(drill):
    """watchdogs only: disarm, raise corosync's token, arm: each host has a longer timeout, and no VM is touched"""
    cluster, lab = drill.cluster, drill.lab

    def timeouts():
        cluster.wait_settled()
        return [node.get("watchdog_ms", 0) for node in cluster.nodes().values()]
    wanted = drill.guests(1, on="host3", linux=0)
    before = wait_until(lambda: min(timeouts()), 90, "every host's watchdog is known")
    cluster.run("disarm")
    cluster.wait_settled()
    raise_token(lab, TOKEN + 2000)
    cluster.run("arm")
    wait_until(lambda: min(timeouts()) > before, 90, "every watchdog has a longer timeout")
    drill.untouched(wanted)


def test_the_driver_is_loaded_late(guarded, drill):
    """watchdogs only: a host's device is missing when clusterd starts: the host joins, and its watchdog counts once it is there"""
    cluster, lab = drill.cluster, drill.lab
    lab.exec("host3", "sh", "-ec", "umount -l /dev/watchdog; rm /dev/watchdog")
    lab.signal("host3", "clusterd", "TERM")
    wait_conditions(cluster, {("host3", "watchdog-closed")})
    assert not cluster.nodes()["host3"].get("watchdog_ms")
    lab.exec("host3", "sh", "-ec", "touch /dev/watchdog; mount --bind /run/lab/dog /dev/watchdog")
    wait_known(cluster)
    wait_conditions(cluster, set())


def test_figures_that_cannot_hold_are_refused(guarded, drill):
    """clusterd with timeouts that do not fit together, or a device that is none"""
    drill.lab.forbid_restart("host3", "clusterd")
    drill.cluster.run("disarm")
    time.sleep(1)
    drill.lab.signal("host3", "clusterd", "KILL")

    def start(*words):
        return drill.lab.exec("host3", "timeout", 50, "clusterd", "--foreground", "--state-dir",
                              "/var/lib/hvcluster", "--hypervisord", "/run/lab/bin/hypervisord",
                              "--watchdog", "/dev/watchdog", *words, check=False)
    short = start("--watchdog-any-file", "--watchdog-lease", 1000)
    assert short.returncode == 78 and "lease is shorter" in short.stderr, short
    plain = start()
    assert plain.returncode == 78 and "character device" in plain.stderr, plain
    long = start("--watchdog-any-file", "--watchdog-timeout", 60)
    assert long.returncode == 78 and "66 s" in long.stderr, long
