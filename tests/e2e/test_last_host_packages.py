# SPDX-License-Identifier: GPL-2.0-or-later
"""Packages are updated on the last of two hosts, under a real systemd. Its guest must not notice."""

import shutil
import subprocess
import time

import pytest

from labkit import PATIENCE, Cluster, wait_until
from machines import add_guests, assert_nobody_was_reset, bring, corosync_runs, init, install, packages, qemu, use_lab_watchdog
from support import assert_alive, names
from test_packages import daemon
from test_quorum_device import join

pytestmark = [pytest.mark.machines, pytest.mark.plain, pytest.mark.hosts(2), pytest.mark.watchdog("1", 3000)]
WITHOUT_NOTE = "22d5769c"
RESET_S = 20    # a lease and a watchdog's timeout


def last_host(lab, commit=None):
    install(lab, *lab.hosts, commit=commit)
    use_lab_watchdog(lab, *lab.hosts)
    cluster = Cluster(lab)
    init(lab)
    join(cluster, "host2")
    wait_until(lambda: all(node.get("watchdog_ms") for node in cluster.nodes().values()), PATIENCE, "both watchdogs")
    cluster.protect()
    guest, = names(1)
    add_guests(lab, cluster, [guest])
    bring(cluster, guest, "host1")
    cluster.run("host", "drain", "host2", "--wait")
    lab.exec("host2", "systemctl", "poweroff", check=False)
    wait_until(lambda: lab.run("power", "host2").strip() == "off", PATIENCE, "host2 is off")
    cluster.wait_node("host2", "offline")
    cluster.wait_settled()
    return cluster, guest


def reinstall(lab, package):
    shutil.copy(package, lab.shared)
    done = lab.exec("host1", "dpkg", "--force-confold", "--install", f"/srv/vms/{package.name}")
    return done.stdout + done.stderr


def assert_unnoticed(lab, cluster, guest, ran):
    time.sleep(RESET_S)
    cluster.wait_settled()
    cluster.run("vm", "set", guest, "priority=3")
    assert qemu(lab) == ran
    assert_alive(lab, [guest])
    assert_nobody_was_reset(lab)


@pytest.mark.needs(f"packages-{WITHOUT_NOTE}")
def test_a_lone_host_is_updated_from_a_release_that_would_not_come_back(lab):
    cluster, guest = last_host(lab, WITHOUT_NOTE)
    ran, before = qemu(lab), daemon(lab, "host1")
    assert "would not come back as the cluster" in install(lab, "host1")
    assert lab.exec("host1", "/etc/needrestart/restart.d/clusterd.service", check=False).returncode != 0
    assert daemon(lab, "host1") == before
    assert_unnoticed(lab, cluster, guest, ran)
    lab.on("host2")
    cluster.wait_node("host2", "online")
    assert "runs here and takes part" in cluster.run("upgrade", "restart").stdout
    assert qemu(lab) == ran


def test_hvcluster_and_corosync_are_reinstalled_on_the_last_host(lab, tmp_path):
    cluster, guest = last_host(lab)
    ran, before = qemu(lab), daemon(lab, "host1")
    assert "runs here and takes part" in reinstall(lab, *packages().glob("hvcluster_*.deb"))
    assert daemon(lab, "host1") not in ("0", before)
    before = corosync_runs(lab, "host1")
    subprocess.run(["apt-get", "-qq", "download", "corosync"], cwd=tmp_path, check=True)
    reinstall(lab, *tmp_path.glob("corosync_*.deb"))
    assert corosync_runs(lab, "host1") != before
    assert_unnoticed(lab, cluster, guest, ran)
