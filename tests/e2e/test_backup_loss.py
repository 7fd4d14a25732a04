"""What is lost on a backup target: the salvage of a damaged point, vanished points, and a target that is gone."""

import pytest

from backups import TARGET, Backups, add_tiny, contents
from labkit import PATIENCE, wait_until


@pytest.mark.hosts(1)
def test_losses_are_salvaged_and_reported(lab, cluster):
    def wait_conditions(*codes):
        wait_until(lambda: {it["code"] for it in cluster.status()["conditions"] if "backup" in it["code"]} == set(codes), PATIENCE, codes)

    backups = Backups(cluster)
    add_tiny(cluster, "web", mib=4, filled=4)
    point, then = backups.take("web"), contents(cluster, "web")
    cluster.run("backups", "target", "add", "far", "/srv/vms/far")
    cluster.run("backups", "copy", "web", "--to", "far", "--wait")
    with max(backups.packs(), key=lambda pack: pack.stat().st_size).open("r+b") as pack:
        pack.write(bytes(8))
    cluster.run("vm", "stop", "web", "--force", "--wait")
    salvage = "vm", "restore", "web", "--target", "nas", "--salvage", "--replace", "--yes", "--wait"
    report = cluster.json(*salvage)["salvage"]
    assert (report["lost_bytes"], report["other_targets_bytes"]) == (0, 256 << 10)

    lab.exec("host1", "mv", "/srv/vms/far", "/srv/vms/away")
    said = cluster.run(*salvage, check=False).stderr
    assert "target far is not tried" in said and "--accept-loss" in said and contents(cluster, "web") == then
    [lost] = cluster.json(*salvage, "--accept-loss")["salvage"]["lost_ranges"]
    assert contents(cluster, "web") == then[:lost["offset"]] + bytes(lost["bytes"]) + then[lost["offset"] + lost["bytes"]:]
    assert "lost in 1 range" in cluster.run("backups", "status", "web").stdout

    lab.exec("host1", "rm", "-r", f"{TARGET}/{point['uuid']}")
    cluster.run("vm", "backup", "web", "--target", "nas", "--wait")
    cluster.run(*"backups job add j web --schedule 2099-01-01 --target far".split())
    assert cluster.run("vm", "backup", "web", "--target", "far", "--wait", check=False).returncode
    wait_conditions("backup-points-vanished", "backup-target-gone")
    lab.exec("host1", "mv", "/srv/vms/away", "/srv/vms/far")
    cluster.run("backups", "job", "run", "j", "--wait")
    wait_conditions("backup-points-vanished")
    cluster.json("backups", "acknowledge", "--all")
    wait_conditions()
    assert cluster.json("backups", "status", "web")["vms"][0]["state"] == "ok"


@pytest.mark.hosts(1)
def test_a_verification_tells_of_a_vanished_pinned_point(lab, cluster):
    backups = Backups(cluster)
    add_tiny(cluster, "web", mib=1, filled=1)
    point = backups.take("web")
    cluster.run("backups", "pin", "web", point["id"], "audit", "--wait")
    [pinned] = lab.exec("host1", "find", f"{TARGET}/{point['uuid']}/snapshots", "-type", "f").stdout.split()
    backups.take("web")
    lab.exec("host1", "rm", pinned)
    [warning] = [it["text"] for it in cluster.json("backups", "verify", "web", "--wait")["notices"] if it["code"] == "operation-warning"]
    assert "1 more has vanished" in warning and "pinned" in warning
    cluster.run("backups", "acknowledge", "web")
    done = cluster.run("backups", "verify", "web", "--wait")
    assert "vanished" not in done.stdout + done.stderr
