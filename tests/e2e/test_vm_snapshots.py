# SPDX-License-Identifier: GPL-2.0-or-later
"""Snapshots of a real guest. drills/test_snapshot_steps.py kills a process or the host in each step."""

import pytest

from labkit import wait_until
from snapshots import NAME, SECOND, SLOW, Guest

pytestmark = pytest.mark.hosts(2)


@pytest.mark.telling
def test_snapshots_are_taken_reverted_and_merged_across_a_migration(lab, cluster):
    db = Guest(cluster)
    db.write("a")
    db.snapshot("create", "first", "--description", "before the upgrade")
    db.write("b")
    db.run("echo kept >/in-memory")
    db.snapshot("create", "second", "--with-memory")
    db.write("c")
    db.snapshot("create", "third")
    assert db.snapshots()["second"]["consistency"] == "memory"
    assert db.snapshot("create", "third", check=False).returncode == 4
    assert "snapshots: 3, the oldest taken" in cluster.run("status").stdout

    cluster.run("vm", "migrate", NAME, "--wait", timeout=SLOW)
    db.snapshot("delete", "first")      # in the middle of the chain; the files of "second" change
    db.wait()
    assert db.files() == {"a", "b", "c"}

    db.snapshot("revert", "second")
    db.wait()
    assert (db.files(), db.second_disk(), db.run("cat /in-memory")) == ({"a", "b"}, "b", "kept\n")
    tree = cluster.run("vm", "snapshot-list", NAME).stdout.splitlines()[1:]
    assert [line.split()[0] for line in tree] == ["second", "|-third", "`-(now)"]

    db.write("d")
    db.snapshot("delete", "--all")      # a branch, and the overlays that the guest writes to
    assert (db.files(), db.second_disk()) == ({"a", "b", "d"}, "d")
    assert not db.snapshots() and not db.snapshot_files()
    assert SECOND in cluster.run("vm", "show", NAME, "--xml").stdout
    assert (lab.shared / "db.second.img").read_bytes().startswith(b"d\n")


def test_branches_survive_merges_and_a_failover(lab, cluster):
    db = Guest(cluster)
    for name in "abc":
        db.write(name)
        db.snapshot("create", name)
    assert db.snapshots()["a"]["consistency"] == "frozen"
    db.snapshot("revert", "b")
    db.wait()
    db.write("d")
    db.snapshot("delete", "a")      # both branches get another backing file
    db.snapshot("delete", "b")      # the fork stays
    cluster.host = next(host for host in lab.hosts if host != db.host)
    lab.off(db.host)
    db.wait()
    assert db.files() == {"a", "b", "d"}

    cluster.run("vm", "stop", NAME, "--force", "--wait")
    assert db.snapshot("create", "d", "--with-memory", check=False).returncode == 4
    db.snapshot("create", "d")
    assert db.snapshots()["d"]["consistency"] == "stopped"
    assert "has snapshots" in cluster.run("vm", "remove", NAME, check=False).stderr
    assert "snapshots of VM" in cluster.run("disk", "remove", NAME, "vdb", "--delete", check=False).stderr
    assert "belongs to a snapshot" in cluster.run("disk", "attach", NAME, SECOND, "format=raw", check=False).stderr
    cluster.run("set", "snapshot_warn_count", 2)
    assert "db has 2 snapshots, up to 0 days old" in " ".join(cluster.status()["warnings"])

    cluster.run("backup", "/srv/vms/backup")
    before = db.snapshots()
    cluster.run("vm", "set", NAME, "managed=off")
    cluster.run("vm", "remove", NAME, "--wait")
    cluster.run("restore", "/srv/vms/backup", "--yes")
    assert db.snapshots() == before
    cluster.run("vm", "overlay", NAME, "none")

    db.snapshot("revert", "c")
    db.snapshot("delete", "--all")
    assert cluster.vms()[NAME]["state"] == "stopped" and not db.snapshot_files()
    cluster.run("vm", "start", NAME)
    db.wait()
    assert (db.files(), db.second_disk()) == ({"a", "b", "c"}, "c")


def test_a_disk_grows_and_the_storage_fills_up(lab, cluster):
    db = Guest(cluster, second_disk=False)
    lab.exec(db.host, "sh", "-c", "mkdir /run/small && mount -t tmpfs -o size=12m tmpfs /run/small"
             " && truncate -s 4M /run/small/disk")
    lab.exec(db.host, "virsh", "attach-disk", NAME, "/run/small/disk", "vdb", "--subdriver", "raw", "--live")
    wait_until(lambda: db.snapshot("create", "a", check=False).returncode == 0, SLOW, "the new disk is known")
    lab.exec(db.host, "virsh", "blockresize", NAME, "vdb", "8M")
    wait_until(lambda: db.run("cat /sys/block/vdb/size; true") == "16384\n", SLOW, "the guest sees the size")
    written = db.run("yes | head -c 8388608 >/dev/vdb; sync; md5sum </dev/vdb")

    assert "free space" in db.snapshot("delete", "a", check=False).stderr
    assert list(db.snapshots()) == ["a"]
    lab.exec(db.host, "mount", "-o", "remount,size=32m", "/run/small")

    lab.exec(db.host, "chmod", "a-w", "/run/small/disk")
    assert "Permission denied" in db.snapshot("delete", "a", check=False).stderr
    assert "snapshot merge db" in " ".join(cluster.status()["warnings"])
    assert db.run("md5sum </dev/vdb") == written
    lab.exec(db.host, "chmod", "u+w", "/run/small/disk")
    db.snapshot("merge")
    assert lab.exec(db.host, "sh", "-c", "ls /run/small; md5sum </run/small/disk").stdout == "disk\n" + written

    # A changed file is found before the VM is switched off.
    db.snapshot("create", "b")
    db.run("touch /same-boot")
    files = db.snapshot_files()
    next(file for file in files if file.suffix == ".xml").write_text("<domain/>")
    assert "was changed" in db.snapshot("revert", "b", check=False).stderr
    assert db.run("ls /same-boot") and db.snapshot_files() == files


def test_a_revert_checks_the_former_definition_before_it_destroys(lab, cluster):
    def run(line, check=True):
        return cluster.run(*line.split(), "--wait", check=check)

    for name in ("setup.iso", "tools.raw"):
        (lab.shared / name).write_bytes(bytes(102400))
    run("vm create old --memory 32M --disk 8M --folder /srv/vms --cdrom /srv/vms/setup.iso --stopped")
    run("disk attach old /srv/vms/tools.raw readonly=on")
    run("vm snapshot-create old fresh")
    run("media eject old")
    run("disk remove old vdb")
    run("vm start old")
    [host] = lab.guests()["old"]        # it would remember the files for a moment, if they went from outside
    lab.exec(host, "sh", "-ec", "cd /srv/vms; rm setup.iso; mv tools.raw aside")

    def now():
        return cluster.run("vm", "show", "old", "--xml").stdout, sorted(lab.shared.glob("old-*/*")), lab.run("guests")
    before = now()
    refused = run("vm snapshot-revert old fresh", check=False)
    assert refused.returncode == 4 and "tools.raw" in refused.stderr, refused
    assert now() == before

    lab.exec(host, "mv", "/srv/vms/aside", "/srv/vms/tools.raw")
    assert "setup.iso is gone" in run("vm snapshot-revert old fresh").stdout
    assert cluster.vms()["old"]["state"] == "running" and "tools.raw" in now()[0] and "setup.iso" not in now()[0]
