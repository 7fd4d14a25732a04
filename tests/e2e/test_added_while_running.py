# SPDX-License-Identifier: GPL-2.0-or-later
"""VMs that run under plain libvirt are handed to the cluster while they run."""

import pytest

from labkit import PATIENCE, wait_until
from support import add_guests, assert_alive, assert_once, boots, names, restart_daemon


@pytest.fixture
def shop(lab, cluster):
    """A guest that somebody started on host3, speaking; the path of its XML."""
    [path] = lab.mkguest("shop", tiny=True)
    lab.exec("host3", "virsh", "create", path)
    wait_until(lambda: len(lab.beats("shop")) > 2, PATIENCE, "shop speaks")
    return path


@pytest.mark.harmless
@pytest.mark.telling
def test_it_runs_on_where_it_is(lab, cluster, shop):
    cluster.run("vm", "add", shop, "--wait")
    assert cluster.vms()["shop"]["node"] == "host3"
    assert_once(lab, cluster, ["shop"])
    # the cluster lets go of it, and takes it back
    cluster.run("vm", "set", "shop", "managed=off")
    cluster.run("vm", "remove", "shop", "--wait")
    done = cluster.run("vm", "add", shop, "--stopped", "--wait")
    assert "found running on host3" in done.stdout
    assert_once(lab, cluster, ["shop"])
    assert_alive(lab, ["shop"])
    assert len(boots(lab, "shop")) == 1
    cluster.run("vm", "stop", "shop", "--force", "--wait")
    assert lab.guests() == {}


def test_one_that_libvirt_defines_is_taken_over_too(lab, cluster):
    """Nobody has to undefine it: its definition cannot start it any more."""
    [path] = lab.mkguest("shop", tiny=True)
    for words in (("define", path), ("autostart", "shop"), ("start", "shop")):
        lab.exec("host2", "virsh", *words)
    wait_until(lambda: len(lab.beats("shop")) > 2, PATIENCE, "shop speaks")
    cluster.run("vm", "add", path, "--wait")
    cluster.run("vm", "migrate", "shop", "--to", "host1", "--wait")
    assert_once(lab, cluster, ["shop"])
    assert len(boots(lab, "shop")) == 1
    assert lab.exec("host2", "virsh", "start", "shop", check=False).returncode != 0


def test_a_dry_run_finds_it_where_it_runs(lab, cluster):
    def effects(*words):
        return {it["kind"]: it["text"] for it in cluster.json("vm", *words, "--dry-run")["effects"]}

    [path] = lab.mkguest("shop", tiny=True)
    file = lab.shared / "shop.xml"
    nic = "<interface type='bridge'><mac address='52:54:00:09:00:02'/><source bridge='br0'/><model type='virtio'/></interface>"
    file.write_text(file.read_text().replace("</devices>", nic + "</devices>"))
    for host in lab.hosts:
        lab.exec(host, "ip", "link", "add", "br0", "up", "type", "bridge")
    cluster.run("firewall", "add", "web", "--tag", "web", "--allow", "tcp/80")
    assert effects("add", path, "--tag", "web").keys() == {"vm-starts"}

    lab.exec("host3", "virsh", "create", path)
    adopted = {"vm-adopted": "VM shop is adopted on host3, where it runs already"}
    closed = {"port-closes": "VM shop becomes closed: all traffic but tcp/80 from everybody"}
    for words in ("add", path), ("add", path, "--stopped"), ("adopt", "shop"):
        assert effects(*words) == adopted
        assert effects(*words, "--tag", "web") == adopted | closed
    lab.exec("host3", "virsh", "suspend", "shop")
    assert effects("add", path) == adopted
    cluster.run("vm", "add", path)
    wait_until(lambda: cluster.vms()["shop"]["node"] == "host3", PATIENCE, "shop is found")


def test_a_libvirtd_that_hangs_is_waited_for(lab, cluster, shop):
    """The new VM is not started meanwhile; another one is, when that is asked for."""
    add_guests(lab, cluster, names(1), on="host1")
    lab.signal("host3", "libvirtd", "STOP")
    restart_daemon(lab, "host3", "clusterd")    # which knows what runs from libvirt's events
    cluster.wait_settled(host="host3")
    cluster.wait_node("host3", "online")
    done = cluster.run("vm", "add", shop, "--wait", "--timeout", 12, check=False)
    assert done.returncode != 0
    assert [vm["name"] for vm in cluster.status()["attention"] if "host3" in vm["reason"]] == ["shop"]
    assert "not answered yet: host3" in cluster.run("vm", "explain", "shop").stdout
    [path] = lab.mkguest("other", tiny=True)
    cluster.run("vm", "add", path, "--stopped")
    cluster.run("vm", "start", "other", "--force", "--wait")
    lab.signal("host3", "libvirtd", "CONT")
    wait_until(lambda: cluster.vms()["shop"]["state"] == "running", PATIENCE, "shop is found")
    assert_once(lab, cluster, ["shop", "other", "vm01"])
    assert len(boots(lab, "shop")) == 1
