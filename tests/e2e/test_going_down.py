"""Hosts that systemd takes down while the cluster lacks a host or its quorum."""

import pathlib
import signal
import subprocess

import pytest

from drills.phases import Hold, install_hook, processes, send
from labkit import PATIENCE, Cluster, wait_until
from support import add_guests, assert_alive, boots


def systemd_powers_off(lab, host):
    """The lab's hosts have no systemd, so clusterd asks a stand-in why it is stopped."""
    lab.exec(host, "install", "/dev/stdin", "/run/lab/bin/systemctl", stdin="#!/bin/sh\necho '7 poweroff.target start waiting'\n")
    lab.forbid_restart(host, "clusterd")
    lab.signal(host, "clusterd", "TERM")


def test_paused_guests_shut_down_after_their_migration_and_save_have_failed(lab, cluster):
    add_guests(lab, cluster, ["mover", "sleeper"], on="host1")
    lab.exec("host1", "ln", "-s", "/srv/vms", "/var/lib/hvcluster/saved")
    install_hook(lab, "host2")
    cluster.run("vm", "pause", "mover", "--wait")
    hold = Hold(lab, "mover", "host1", "host2", "Prepare")
    cluster.run("vm", "migrate", "mover", "host2")
    hold.until_there()
    with lab.start("host1", "hvcluster", "vm", "save", "sleeper", stdout=subprocess.DEVNULL):
        writers = wait_until(lambda: processes(lab, "host1", "libvirt_iohelper"), PATIENCE, "the file is written", step=0.001)
        send(writers, signal.SIGSTOP)

    lab.off("host2", "host3")
    systemd_powers_off(lab, "host1")
    send(writers, signal.SIGKILL)

    wait_until(lambda: not lab.guests(), 3 * PATIENCE, "no guest is left")
    assert [name for name in ("mover", "sleeper") if "power button" not in (lab.shared / f"{name}.log").read_text()] == []
    assert not list(lab.shared.glob("*.save"))


@pytest.mark.watchdog("1", 3000)
def test_an_unannounced_shutdown_is_not_blamed_on_the_watchdog(lab, cluster):
    """An unmanaged VM keeps the watchdog armed. On host2 only its two feeders are stopped."""
    lab.end_service("host2", "lease-keeper")
    add_guests(lab, cluster, ["web1", "web2"], on="host1")
    cluster.run("vm", "migrate", "web2", "host2", "--wait")
    cluster.run("vm", "set", "web1", "managed=off")
    for host in ("host1", "host2"):
        pathlib.Path(f"/run/hvlab/{lab.name}/watchdog/{host}.unwired").touch()
    lab.off("host3")
    lab.forbid_restart("host2", "clusterd")
    lab.signal("host2", "clusterd", "TERM")
    systemd_powers_off(lab, "host1")
    for host, blamed in (("host1", False), ("host2", True)):
        wait_until(lambda: not processes(lab, host, "clusterd"), PATIENCE, f"clusterd ends on {host}")
        assert ("watchdog" in lab.exec(host, "cat", "/var/lib/hvcluster/reset", check=False).stdout) == blamed, host


@pytest.mark.witness
def test_one_host_is_forced_although_its_witness_is_gone_too(lab):
    cluster = Cluster(lab)
    cluster.wait_settled()
    add_guests(lab, cluster, ["web1"])

    def force():
        lab.off("host3", "host2")
        wait_until(lambda: not cluster.run("quorum", "force", "--off", "host2", "--yes", check=False).returncode, 90, "force", step=3)
        cluster.wait_running(["web1"])

    def votes(host):
        return " ".join(lab.exec(host, "corosync-quorumtool", "-s", check=False).stdout.split())

    force()
    lab.on("host3", "host2")
    for host in "host1", "host2":
        wait_until(lambda: "Expected votes: 3 Highest expected: 3 Total votes: 3" in votes(host), 90, "the witness counts again")
    cluster.wait_node("host2", "online")
    force()
    # The removal reloads corosync.conf, which must not give the absent witness its vote back.
    cluster.run("host", "remove", "host2", "--yes", "--wait")
    cluster.wait_settled()
    assert "Quorate: Yes" in votes("host1") and lab.guests() == {"web1": ["host1"]}


@pytest.mark.witness
@pytest.mark.watchdog("1", 2000)
def test_without_the_witness_a_drain_warns_and_a_poweroff_by_systemd_spares_the_other_host(lab):
    cluster = Cluster(lab, host="host2")
    cluster.wait_settled()
    add_guests(lab, cluster, ["web1"])
    lab.off("host3")
    wait_until(lambda: "QUORUM IS LOST" in cluster.run("what-if", "lose", "host1", check=False).stdout, PATIENCE, "the vote is missed")
    assert "host2 resets itself" in cluster.run("host", "drain", "host1", "--wait").stderr
    systemd_powers_off(lab, "host1")
    wait_until(lambda: not processes(lab, "host1", "clusterd"), PATIENCE, "clusterd ends on host1")
    lab.off("host1")
    beats = len(lab.beats("web1"))
    # Two beats a second: longer than any watchdog of a lab waits.
    wait_until(lambda: lab.bitten("host2") or len(lab.beats("web1")) > beats + 140, 3 * PATIENCE, "the guest outlives the watchdog's time")
    assert not lab.bitten("host2") and len(boots(lab, "web1")) == 1
    assert_alive(lab, ["web1"])
