# SPDX-License-Identifier: GPL-2.0-or-later
"""The ways back take what they are asked for, and first name every newer state with the command for it."""

import json
import re

import pytest

from backups import Backups
from labkit import PATIENCE, wait_until

pytestmark = pytest.mark.hosts(1)
CREATE = "--memory", "32M", "--disk", "1M", "--folder", "/srv/vms", "--stopped", "--wait"


def told(cluster, *words, code="newer-state"):
    """The notices of a command, which its dry run has given before."""
    answers = [json.loads(cluster.run(*words, "--json", *last).stdout) for last in (["--dry-run"], [])]
    dry, real = ([it["text"] for it in answer["notices"] if it["code"] == code] for answer in answers)
    assert dry == real
    return "\n".join(real)


def entry_in(done):
    return re.search(r"hvcluster trash restore (\w+)", done.stdout + done.stderr)[1]


def remove(cluster):
    return entry_in(cluster.run("vm", "remove", "db", "--delete-disks", "--yes", "--wait"))


def records(lab):
    return lab.exec("host1", "sh", "-c", "find /srv/vms/*.hvm -name '.hvcluster-*' -size +0").stdout.split()


def test_restores_name_the_trash_and_later_points(lab, cluster):
    backups = Backups(cluster)
    cluster.run("vm", "create", "db", *CREATE)
    first = backups.take("db")
    wait_until(lambda: backups.take("db")["time_s"] > first["time_s"], PATIENCE, "a later point")
    latest = backups.points("db")[-1]["id"]
    assert f"vm restore db {latest}" in told(cluster, "vm", "restore", "db", first["id"], "--replace", "--purge", "--yes", "--wait")
    assert not told(cluster, "vm", "restore", "db", "--replace", "--purge", "--yes", "--wait")

    older = remove(cluster)
    assert f"hvcluster trash restore {older}" in told(cluster, "vm", "restore", "db", "--folder", "/srv/vms", "--wait")
    newer = remove(cluster)
    said = told(cluster, "backups", "restore", "db", "--folder", "/srv/vms", "--yes")
    assert older in said and newer in said
    cluster.run("vm", "remove", "db", "--delete-disks", "--purge", "--yes", "--wait")
    said = told(cluster, "trash", "restore", older, "--wait")
    assert f"hvcluster trash restore {newer}" in said and "restore point" not in said


def test_apply_names_the_data_of_a_new_vm_or_disk(lab, cluster):
    def apply(disks, name="db"):
        vms = f"{name}: {{memory: 32M, vcpus: 1, state: stopped, nics: [], storage: vms, disks: {{{disks}}}}}"
        (lab.shared / "cluster.yaml").write_text(f"cluster: {lab.name}\nvms: {{{vms}}}\n")
        return told(cluster, "apply", "/srv/vms/cluster.yaml", "--prune", "--delete-disks", "--yes", code="restore-warning")

    def entry(kind):
        [found] = [it["id"] for it in cluster.json("trash", "list")["entries"] if (it["vm"], it["kind"]) == ("db", kind)]
        return f"hvcluster trash restore {found}"

    cluster.run("storage", "add", "vms", "/srv/vms")
    backups = Backups(cluster)
    assert not apply("vda: 1M, vdb: 2M") and not apply("vda: 1M") and not apply("vda: 1M, vdc: 1M")
    assert entry("disk") in apply("vda: 1M, vdb: 2M, vdc: 1M")
    point = backups.take("db")["id"]
    assert not apply("vda: 1M", "other")
    said = apply("vda: 1M")
    assert entry("vm") in said and point in said


def test_config_restore_names_what_came_after_the_file(lab, cluster):
    for name in "db", "same":
        cluster.run("vm", "create", name, *CREATE)
    cluster.run("config", "save", "/srv/vms/saved")
    entry = remove(cluster)
    done = cluster.run("config", "restore", "/srv/vms/saved", "--dry-run", check=False)
    assert f"hvcluster trash restore {entry}" in done.stderr and "VM same" not in done.stderr

    cluster.run("trash", "restore", entry, "--wait")
    cluster.run("disk", "add", "db", "1M", "--wait")
    cluster.run("vm", "remove", "db", "--yes", "--wait")
    wait_until(lambda: "recover --record" in cluster.run("config", "restore", "/srv/vms/saved", "--dry-run", check=False).stderr,
               PATIENCE, "the record with the added disk is named")


def test_check_names_records_that_the_cluster_cannot_explain(lab, cluster):
    def findings():
        done = cluster.run("check", "--json", check=False)
        return done.returncode, {it["code"]: it for it in json.loads(done.stdout)["findings"] if re.search("record|cluster$", it["code"])}

    def sh(script):
        lab.exec("host1", "sh", "-ec", f"cd /srv/vms; {script}")

    for name in "db", "gone", "moved":
        cluster.run("vm", "create", name, *CREATE)
    wait_until(lambda: len(records(lab)) == 3, PATIENCE, "the records")
    status, found = findings()
    assert not found

    sh("cp -a gone-*.hvm /tmp/gone; cp -a moved-*.hvm /tmp/moved; ls -d gone-*.hvm >/tmp/name")
    for name in "gone", "moved":
        cluster.run("vm", "remove", name, "--delete-disks", "--purge", "--yes", "--wait")
    wait_until(lambda: len(records(lab)) == 1, PATIENCE, "the records have gone")
    sh("""mv /tmp/gone $(cat /tmp/name); mv /tmp/moved elsewhere-00000000.hvm
          cp -a db-*.hvm copy-00000000.hvm; cp -a db-*.hvm cut-00000000.hvm; truncate -s 50 cut-00000000.hvm/.hvcluster-*""")
    later_status, found = findings()
    assert later_status == status and set(found) == {"record-faulty", "record-displaced", "record-twice", "vm-not-in-cluster"}
    assert "cut-0" in found["record-faulty"]["text"] and "copy-0" in found["record-twice"]["text"]
    assert "VM moved" in found["record-displaced"]["text"] and "hvcluster recover --record" in found["vm-not-in-cluster"]["fix"]
