"""A host without quorum is powered off while its guests are paused for a migration and a save."""

import pathlib
import signal
import subprocess

import pytest

from drills.phases import Hold, install_hook, processes, send
from labkit import PATIENCE, wait_until
from support import add_guests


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
