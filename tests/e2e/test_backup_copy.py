"""Second copies of backups, and the recovery of a lost cluster from them. tests/integration has the copy by itself."""

import re
import shutil
import subprocess

import pytest

from backups import Backups, add_tiny, contents, write
from labkit import PATIENCE, wait_until
from machines import TOP
from support import assert_alive

FAR = "/srv/vms/far"
FAR_PASSWORD = "another password"
JOB = "backups job add nightly web1 --schedule 2099-01-01 --keep-last 1 --copy-to far".split()


def by_the_manual(name, **words):
    script = re.search(rf"<!-- tested: {name} -->\n\n((?:    .*\n)+)", "".join(p.read_text() for p in TOP.glob("doc/*/backups.md")))[1]
    for there, here in words.items():
        script = script.replace(f"/srv/{there}", here)
    return script


def state(cluster):
    [vm] = cluster.json("backups", "status")["vms"]
    return vm["state"], vm["copy_state"]


@pytest.mark.hosts(2)
def test_a_lost_cluster_comes_back_from_the_second_copy(lab, cluster, tmp_path):
    backups, far = Backups(cluster), lab.shared / "far"
    lab.exec("host1", "hvcluster", "backups", "target", "add", "far", FAR, "--password-file", "-", "--parallel", 1,
             stdin=FAR_PASSWORD + "\n")
    add_tiny(cluster, "web1")
    cluster.run("vm", "set", "web1", "priority=4711")
    cluster.run("rule", "add", "home", "nodes", "web1", "host1,host2")
    cluster.run(*JOB)
    assert "nightly" in cluster.run("backups", "target", "remove", "far", "--yes", check=False).stderr
    assert state(cluster) == ("never", "never")
    cluster.run("backups", "job", "run", "nightly", "--wait")
    first, copied = backups.points("web1")
    assert first["id"] == copied["id"] and state(cluster) == ("ok", "ok")
    assert "--target" in cluster.run("backups", "forget", "web1", first["id"], "--yes", check=False).stderr
    cluster.run("backups", "pin", "web1", first["id"], "the first", "--wait")

    far.rename(lab.shared / "away")
    assert "mounted" in cluster.run("backups", "copy", "web1", "--to", "far", "--wait", check=False).stderr
    assert state(cluster) == ("ok", "failed")
    assert re.search(r'hvcluster_vm_backup_copy_failed\{.*"web1"\} 1', cluster.run("metrics").stdout)
    (lab.shared / "away").rename(far)
    cluster.run("vm", "snapshot-create", "web1", "a", "--wait")
    write(lab, "web1", 1, 100)
    cluster.run("backups", "job", "run", "nightly", "--wait")
    assert [point["pin"] for point in backups.points("web1") if point["target"] == "far"] == ["the first", ""]
    assert state(cluster) == ("ok", "ok") and len(cluster.json("backups", "configurations")["points"]) == 4
    then = contents(cluster, "web1")

    shutil.copytree(far, tmp_path / "far")
    subprocess.run(["bash", "-euc", by_the_manual("restic-configuration", backup=str(far))], cwd=tmp_path, check=True, timeout=PATIENCE,
                   env={"RESTIC_PASSWORD": FAR_PASSWORD, "RESTIC_CACHE_DIR": str(tmp_path), "PATH": "/usr/bin"})
    lab.down()
    lab.up(2)
    cluster.protect()
    lab.mkguest("other", tiny=True)     # brings the guests' ROM
    shutil.copytree(tmp_path / "far", far)
    (lab.shared / "password").write_text(FAR_PASSWORD + "\n")
    script = by_the_manual("recovery", far=FAR).replace("--password-file -", "--password-file /srv/vms/password")
    lab.exec("host1", "bash", "-euc", script.replace("/root/", "/srv/vms/"), timeout=3 * PATIENCE)
    assert (lab.shared / "lab.backup").read_bytes() == (tmp_path / "lab.backup").read_bytes()
    assert (lab.shared / "lab.backup").stat().st_mode & 0o777 == 0o600
    wait_until(lambda: "web1" in lab.guests(), PATIENCE, "web1 runs")
    assert_alive(lab, ["web1"])
    assert contents(cluster, "web1") == then
    assert "4711" in cluster.run("vm", "show", "web1").stdout and "home" in cluster.run("rule", "list").stdout
    assert not any(point["foreign"] for point in cluster.json("backups", "list", "web1", "--target", "far")["points"])

    # The first target is made again, and the job goes on: the copy's retention knows the former cluster's point as its own.
    assert cluster.json("backups", "jobs")["jobs"][0]["copy_to"] == "far"
    cluster.run("backups", "job", "remove", "nightly")
    cluster.run("backups", "target", "remove", "nas", "--yes")
    backups.set_target()
    cluster.run("backups", "copy", "web1", "--to", "nas", "--wait")
    assert backups.disk([point for point in backups.points("web1") if point["target"] == "nas"][-1]) == then
    cluster.run(*JOB)
    cluster.run("backups", "job", "run", "nightly", "--wait")
    assert [point["pin"] for point in backups.points("web1") if point["target"] == "far"] == ["the first", ""]
