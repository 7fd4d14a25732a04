"""Backup jobs that are changed and summed up, and the ledger under a running VM."""

import json
import os
import subprocess

import pytest

from backups import Backups, add_tiny, contents, mib_read, write
from labkit import PATIENCE, wait_until

CHUNK = 256 << 10


@pytest.mark.hosts(1)
def test_a_run_is_one_alert_and_copies_stay_longer(lab, cluster):
    inbox = lab.shared / "alerts"
    inbox.touch()
    lab.exec("host1", "install", "-D", "/dev/stdin", "/etc/hvcluster/alerts.d/file", stdin="#!/bin/sh\ncat >>/srv/vms/alerts\n")
    backups = Backups(cluster)
    cluster.run("backups", "target", "add", "far", "/srv/vms/far")
    for name in "web1", "web2", "scratch":
        add_tiny(cluster, name, mib=2, filled=1)
        cluster.run("vm", "set", name, "freeze=off")
    cluster.run(*"backups job add j --all --schedule 2099-01-01 --keep-last 1 --target nas --summary always".split())
    cluster.run(*"backups job set j --exclude scratch --copy-to far --copy-keep-last 2".split())
    wait_until(lambda: cluster.run("alert", "test", check=False).returncode == 0 and inbox.read_text(), PATIENCE, "the program")

    def alerts(count):
        def found():
            return [it for it in map(json.loads, inbox.read_text().splitlines()) if "backup" in it["object"] + it["from"]]
        wait_until(lambda: len([it for it in found() if it["from"] == "run"]) == count, 5 * PATIENCE, "the summary")
        return found()
    for count in 1, 2, 3:
        write(lab, "web1", count, 100)
        cluster.run("backups", "job", "run", "j", "--wait")
        assert [it["to"] for it in alerts(count)] == ["all backed up"] * count
    assert sorted(point["target"] for point in backups.points("web1")) == ["far", "far", "nas"]
    assert not backups.points("scratch")

    for repository in backups.folder.glob("*-*-*-*-*"):
        if not repository.name.startswith("00000000-0000-0000"):
            for key in (repository / "keys").iterdir():
                key.write_text("damaged")
    assert cluster.run("backups", "job", "run", "j", check=False).returncode == 0
    [last] = alerts(4)[3:]
    assert last["to"] == "incomplete" and "Failed: web1, web2" in last["cause"]


@pytest.mark.hosts(2)
def test_a_running_vm_relies_on_no_pack_that_is_gone(lab, cluster):
    backups = Backups(cluster)
    [path] = lab.mkguest("web", tiny=True)
    lab.give_disk("web")
    with open(lab.shared / "contents", "wb") as raw:    # enough chunks for a ledger
        for chunk in range(2048):
            os.pwrite(raw.fileno(), os.urandom(4096), chunk * CHUNK)
        raw.truncate(2048 * CHUNK)
    subprocess.run(["qemu-img", "convert", "-O", "qcow2", raw.name, lab.shared / "web.qcow2"], check=True)
    cluster.run("vm", "add", path, "--wait")
    first = backups.take("web")
    assert (backups.folder / first["uuid"] / "hvcluster/ledger").exists()

    write(lab, "web", 1, 100)
    cluster.run("vm", "migrate", "web", "--wait")
    write(lab, "web", 2, 300000)
    assert mib_read(second := backups.take("web")) == 0.5
    assert backups.disk(second) == contents(cluster, "web")

    cluster.run("backups", "forget", "web", first["id"], "--yes", "--wait")     # so that the VM still has all that is lost
    max(backups.packs(), key=lambda pack: pack.stat().st_size).unlink()
    assert mib_read(third := backups.take("web")) > 50
    assert backups.restore(third, "copy") == contents(cluster, "web")
