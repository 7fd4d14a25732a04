"""A backup target that gets full: its figures and alerts, prunes, and the expiry of a removed VM's points."""

import re

import pytest

from backups import TARGET, Backups, add_tiny, contents


def free_mib(lab):
    return int(lab.exec("host1", "df", "-m", "--output=avail", TARGET).stdout.split()[-1])


def target(cluster):
    return cluster.json("backups", "targets")["targets"][0]


def usage(cluster):
    return {one["vm"]: one for one in cluster.json("backups", "usage")["targets"][0]["repositories"]}


@pytest.mark.hosts(1)
def test_a_full_target_is_announced_and_freed(lab, cluster):
    lab.exec("host1", "sh", "-ec", f"mkdir {TARGET}; mount -t tmpfs -o size=96m tmpfs {TARGET}")
    backups = Backups(cluster, "--keep-removed", "30")
    for name, mib in ("web", 4), ("old", 8), ("huge", 120):
        add_tiny(cluster, name, mib=mib, filled=mib)
    point, then = backups.take("web"), contents(cluster, "web")
    backups.take("old")
    assert target(cluster)["used_bytes"] == sum(one["bytes"] for one in usage(cluster).values()) > 12 << 20
    assert abs((target(cluster)["free_bytes"] >> 20) - free_mib(lab)) <= 1 and not target(cluster)["room_problem"]

    room = free_mib(lab)
    assert "'hvcluster backups prune'" in cluster.run("vm", "backup", "huge", "--wait", check=False).stderr
    for words in ["status"], ["backups", "status"], ["backups", "targets"]:
        assert "nas is nearly full" in cluster.run(*words, check=False).stdout
    assert re.search(r'^hvcluster_backup_target_nearly_full{.*target="nas"} 1$', cluster.run("metrics").stdout, re.M)
    assert usage(cluster)["huge"]["points"] == 0

    lab.exec("host1", "sh", "-c", f"! cat /dev/zero >{TARGET}/filler")
    foreseen = cluster.json("backups", "prune", "--dry-run")["bytes"]
    assert foreseen > 16 << 20 and free_mib(lab) == 0
    assert abs(cluster.json("backups", "prune", "--wait")["freed_bytes"] - foreseen) < 1 << 20
    lab.exec("host1", "rm", f"{TARGET}/filler")
    cluster.run("backups", "prune", "web", "--wait")
    assert abs(free_mib(lab) - room) <= 1 and not target(cluster)["room_problem"]
    events = cluster.run("events", "--lines", "200").stdout
    assert events.count("has room -> nearly full") == events.count("nearly full -> has room") == 1, events

    assert "expire in 30 days" in cluster.run("vm", "remove", "old", "--stop", "--wait").stdout
    assert "expires " in usage(cluster)["old"]["remark"]
    cluster.run("backups", "prune", "--removed", "1", "--wait")
    assert "--yes" in cluster.run("backups", "prune", "--removed", "0", "--wait", check=False).stderr and backups.points("old")
    cluster.run("backups", "prune", "--removed", "0", "--yes", "--wait")
    assert list(usage(cluster)) == ["web"] and not target(cluster)["removed"]
    cluster.run("backups", "verify", "web", "--wait")
    assert backups.restore(point, "again") == then
    lab.exec("host1", "restic", "--no-cache", "-p", "/srv/vms/password", "-r", f"{TARGET}/{point['uuid']}", "check", "--read-data")
