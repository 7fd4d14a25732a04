# SPDX-License-Identifier: GPL-2.0-or-later
"""One of two hosts is away for repair, and its BMC is dead. Each next event meets the host that is left."""

import json
import time

import pytest

import lun_lab
from labkit import wait_until

from .test_disk_witness import wait_state

TOKEN = 2000
OUTLASTS_S = 15     # a lease and a watchdog's timeout, with this token
pytestmark = [pytest.mark.watchdog("1", TOKEN), pytest.mark.unprotected]
PAIRS = [pytest.param("bmcs", marks=pytest.mark.hosts(2)),
         pytest.param("witness", marks=[pytest.mark.hosts(3), pytest.mark.witness]),
         pytest.param("disk", marks=[pytest.mark.hosts(2), lun_lab.with_lun])]


def make_pair(drill, kind):
    cluster = drill.cluster
    if kind == "bmcs":
        cluster.protect()
    if kind == "witness":
        wait_until(lambda: cluster.json("quorum").get("device_state") == "votes", 90, "the witness's vote")
    wait_until(lambda: all(node.get("watchdog_ms") for node in cluster.nodes().values()), 90, "all watchdogs")
    if kind == "disk":
        lun_lab.add_storage(cluster)
        cluster.run("quorum", "disk", "add", "san")
        wait_state(cluster, "ready")


def send_away(drill, how):
    """Returns the guests, which run on host1 then."""
    cluster, lab = drill.cluster, drill.lab
    wanted = drill.guests(2, on="host2" if how == "fenced" else "host1", linux=0)
    if how == "drained":
        cluster.run("host", "drain", "host2", "--wait")
        lab.forbid_restart("host2", "clusterd")
        lab.signal("host2", "clusterd", "TERM")
        wait_until(lambda: cluster.nodes()["host2"]["state"] == "offline", 60, "host2 has said goodbye")
    else:
        wait_until(lambda: cluster.status()["vms_protected"], 60, "the VMs are protected")
    drill.cut("host2")
    drill.speak(wanted, elsewhere_than=["host2"])
    wait_until(lambda: cluster.status()["last_host"], 60, "host1 is the last host")
    if cluster.nodes()["host2"]["fence_devices"]:
        cluster.run("fence", "set", "host2", "ipmi", "-o", "ipport=9")    # as on the bench, where nothing answers
    cluster.wait_settled()
    return wanted


def stay_down(lab, *programs):
    for program in programs:
        lab.end_service("host1", program)
    time.sleep(OUTLASTS_S)
    for program in programs:
        lab.allow_restart("host1", program)


def hang(lab, program):
    lab.signal("host1", program, "STOP")
    time.sleep(OUTLASTS_S)
    lab.signal("host1", program, "KILL")


def hang_corosync(lab):
    def step():
        answer = lab.exec("host1", "hvcluster", "status", "--json", check=False)
        return json.loads(answer.stdout).get("health", {}).get("step") or {}      # an error, while clusterd waits for corosync

    lab.signal("host1", "corosync", "STOP")
    wait_until(lambda: step().get("code") == "restart-corosync", 60, "status names corosync")
    hang(lab, "corosync")


def hang_keeper(lab):
    lab.signal("host1", "lease-keeper", "STOP")
    wait_until(lambda: "lease-keeper does not work" in lab.exec("host1", "hvcluster", "status", check=False).stdout, 60, "the warning")
    assert lab.exec("host1", "hvcluster", "upgrade", "restart", check=False).returncode != 0
    lab.signal("host1", "lease-keeper")


def restart_corosync(lab):
    """As its package does."""
    lab.exec("host1", "corosync-cfgtool", "-H", "--force")


def restart_keeper_alone(lab):
    lab.end_service("host1", "clusterd")
    lab.signal("host1", "lease-keeper")
    time.sleep(OUTLASTS_S)
    lab.allow_restart("host1", "clusterd")


EVENTS = {
    "clusterd is restarted": lambda lab: lab.exec("host1", "hvcluster", "upgrade", "restart"),
    "corosync is restarted": restart_corosync,
    "clusterd and corosync crash, and stay down": lambda lab: stay_down(lab, "clusterd", "corosync"),
    "clusterd hangs": lambda lab: hang(lab, "clusterd"),
    "corosync hangs": hang_corosync,
    "lease-keeper hangs": hang_keeper,
    "lease-keeper crashes": lambda lab: lab.signal("host1", "lease-keeper"),
    "lease-keeper is restarted without clusterd": restart_keeper_alone,
    "libvirtd crashes": lambda lab: lab.signal("host1", "libvirtd"),
}


def assert_decides(drill, spare):
    """A VM is stopped and started, which needs the log and libvirt."""
    drill.all_online()
    boots = len(drill.boots(spare))
    drill.cluster.run("vm", "stop", spare, "--force", "--wait")
    drill.cluster.run("vm", "start", spare, "--wait")
    wait_until(lambda: len(drill.boots(spare)) > boots, 60, f"{spare} has booted")


@pytest.mark.telling
@pytest.mark.hosts(2)
def test_the_last_host_outlasts_a_crash_of_its_services(drill):
    """the last of two hosts: clusterd and corosync stay down for longer than its watchdog waits, and then it decides again"""
    make_pair(drill, "bmcs")
    kept, spare = send_away(drill, "fenced")
    boots = drill.boots(kept)
    stay_down(drill.lab, "clusterd", "corosync")
    assert_decides(drill, spare)
    drill.speak([kept])
    assert drill.boots(kept) == boots and not drill.lab.bitten("host1")


@pytest.mark.parametrize("how", ["drained", "fenced"])
@pytest.mark.parametrize("kind", PAIRS)
def test_the_last_host_stays_the_cluster(drill, kind, how):
    """the last of two hosts: each service is restarted, crashes or hangs; a guest crashes; the other host returns"""
    cluster, lab = drill.cluster, drill.lab
    make_pair(drill, kind)
    kept, spare = send_away(drill, how)
    boots, failovers = drill.boots(kept), cluster.status()["failovers"]
    events = EVENTS | ({"the witness is lost": lambda _: drill.cut(lab.witness)} if kind == "witness" else {})
    for name, event in events.items():
        print(name)
        event(lab)
        time.sleep(OUTLASTS_S if "witness" in name else 1)
        assert not lab.bitten("host1"), name
        assert_decides(drill, spare)
    before = len(drill.boots(spare))
    lab.exec("host1", "sh", "-c", f"kill -KILL $(cat /run/libvirt/qemu/{spare}.pid)")
    wait_until(lambda: len(drill.boots(spare)) > before, 60, f"{spare} is restarted")
    assert cluster.status()["failovers"] == failovers, "host2 was not lost again"
    drill.on("host2")
    assert not cluster.status()["last_host"]
    drill.speak([kept])
    assert drill.boots(kept) == boots and not lab.bitten("host1")


@pytest.mark.hosts(2)
def test_the_other_host_is_removed_after_a_restart_of_corosync(drill):
    """the last of two hosts, whose corosync waits for all: the other one is removed for good"""
    cluster = drill.cluster
    make_pair(drill, "bmcs")
    kept, spare = send_away(drill, "drained")
    restart_corosync(drill.lab)
    assert_decides(drill, spare)
    cluster.run("host", "remove", "host2", "--wait")
    time.sleep(OUTLASTS_S)
    assert_decides(drill, spare)
    assert list(cluster.nodes()) == ["host1"]
    drill.untouched([kept])


@pytest.mark.hosts(3)
def test_a_forced_host_of_three_is_not_restarted(drill):
    """the only host of three, by 'quorum force': status warns, and 'upgrade restart' refuses"""
    cluster, lab = drill.cluster, drill.lab
    drill.cut("host1", "host2", "host3")
    lab.run("press", "host1", "on")
    cluster.host = "host1"
    wait_until(lambda: cluster.run("quorum", "force", "--off", "host2,host3", "--yes", check=False).returncode == 0, 90, "the force")
    wait_until(lambda: "last-host-needs-services" in [one["code"] for one in cluster.status().get("conditions", [])], 60, "the warning")
    pid = lab.exec("host1", "pgrep", "-x", "clusterd").stdout
    refused = cluster.run("upgrade", "restart", check=False)
    assert refused.returncode != 0 and "would not come back" in refused.stderr
    assert lab.exec("host1", "pgrep", "-x", "clusterd").stdout == pid
