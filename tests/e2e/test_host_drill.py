"""hvcluster drill, with the lab's BMCs and watchdogs."""

import json
import pathlib
from concurrent.futures import ThreadPoolExecutor

import pytest

from labkit import PATIENCE, wait_until
from local_disks import OWN, add_storage
from support import add_guests, assert_once, boots


def files(lab):
    return sorted(lab.exec("host1", "find", "/srv/vms", "-path", "*drill*").stdout.split())


def drill(cluster, status, *words):
    done = cluster.run(*words, "--wait", "--json", check=False, timeout=6 * PATIENCE)
    print(cluster.run("roll", "status").stdout)
    assert done.returncode == status, done.stdout + done.stderr
    return json.loads(done.stdout)


def refusal(cluster, *words):
    done = cluster.run("drill", *words, check=False)
    return " ".join((done.stdout + done.stderr).split()) if done.returncode else ""


def assert_tidy(lab, cluster, result):
    node = cluster.nodes()["host3"]
    assert (node["state"], node["admin"], node["drill"]) == ("online", "active", result)
    assert list(cluster.vms()) == ["web1"] and not files(lab)
    assert_once(lab, cluster, ["web1"])
    assert len(boots(lab, "web1")) == 1


def assert_all_phases(report):
    phases = report["drill_phases"]
    assert [it["phase"] for it in phases] == ["lost", "proven", "running", "back"], report
    for key in ("forecast_ms", "measured_ms"):
        assert 0 < phases[0][key] <= phases[1][key] < phases[2][key], report


@pytest.mark.telling
@pytest.mark.watchdog("1", 3000)
def test_a_drill_passes_by_bmc_and_by_watchdog(lab, cluster):
    cluster.run("storage", "add", "vms", "/srv/vms")
    add_guests(lab, cluster, ["web1"], on="host3")
    cluster.run("drill", "host3", "--yes", host="host3")
    assert_all_phases(drill(cluster, 0, "roll", "status"))
    assert_tidy(lab, cluster, "passed by device")
    presses = lab.run("presses")
    assert [line.split()[1:] for line in presses.splitlines()] == [["host3", "off"], ["host3", "on"]]

    cluster.run("drill", "host3", "--by", "watchdog", "--yes")
    # A lab's host boots in seconds. Held up like a real server, it is proven off by time.
    wait_until(lambda: len(lab.seen_off("host3")) == 2 and lab.run("power", "host3").strip() == "on", 2 * PATIENCE, "the reset")
    lab.off("host3")
    cluster.wait_node("host3", "offline", 2 * PATIENCE)
    lab.on("host3")
    assert_all_phases(drill(cluster, 0, "roll", "status"))
    assert cluster.json("report", "failover")["fence_outcome"] == "watchdog"
    assert_tidy(lab, cluster, "passed by watchdog")
    assert lab.run("presses") == presses and "host3" in lab.run("bites")
    assert "Drill passed" in cluster.run("roll", "status").stdout and "DRILL" in cluster.run("node", "list").stdout


def add_local_guest(lab, cluster, host):
    name = f"on-{host}"
    [path] = lab.mkguest(name, tiny=True)
    lab.exec(host, "qemu-img", "create", "-f", "qcow2", f"{OWN}/{name}.qcow2", "1M")
    disk = f"<disk type='file'><driver type='qcow2' cache='none'/><source file='{OWN}/{name}.qcow2'/><target dev='vdb'/></disk>"
    xml = lab.shared / f"{name}.xml"
    xml.write_text(xml.read_text().replace("</devices>", disk + "</devices>"))
    cluster.run("vm", "add", path, "--stopped", "--wait", host=host)
    cluster.run("vm", "start", name, host, "--wait")


def test_beside_local_disks_and_over_a_restart_of_clusterd(lab, cluster):
    cluster.run("storage", "add", "vms", "/srv/vms")
    add_storage(cluster)
    for host in "host1", "host2":
        add_local_guest(lab, cluster, host)
    assert "no host" in refusal(cluster, "host9")
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(drill, cluster, 0, "drill", "host3", "--yes")
        wait_until(lambda: cluster.json("roll", "status")["phase"] == "returning", 3 * PATIENCE, "the failover")
        cluster.wait_node("host3", "online", 3 * PATIENCE)
        lab.signal("host1", "clusterd")
        assert_all_phases(waiting.result())
    assert sorted(cluster.vms()) == ["on-host1", "on-host2"] and not files(lab)


def assert_refusals(lab, cluster):
    assert "--yes" in refusal(cluster, "host3")
    assert "no host" in refusal(cluster, "host9", "--yes")
    assert "feeds no watchdog" in refusal(cluster, "host3", "--yes", "--by", "watchdog")
    lab.exec("host3", "sh", "-ec", "mkdir -p /var/lib/nfs; echo '/srv/vms *(rw)' >/var/lib/nfs/etab")
    assert "serves a storage" in refusal(cluster, "host3", "--yes")
    lab.exec("host3", "rm", "/var/lib/nfs/etab")
    lab.exec("host3", "virsh", "create", *lab.mkguest("foreign", tiny=True))
    wait_until(lambda: "VM foreign" in refusal(cluster, "host3", "--dry-run"), PATIENCE, "the foreign VM is in the way")
    lab.exec("host3", "virsh", "destroy", "foreign")
    wait_until(lambda: not refusal(cluster, "host3", "--dry-run"), PATIENCE, "the foreign VM is gone")
    assert cluster.vms()["web1"]["node"] == "host3" and not files(lab)


def test_refusals_and_a_bmc_that_does_not_switch(lab, cluster):
    cluster.run("set", "vm_folder", "/srv/vms")
    add_guests(lab, cluster, ["web1"], on="host3")
    assert_refusals(lab, cluster)
    pathlib.Path(f"/run/hvlab/{lab.name}/bmc/host3/unwired").touch()
    assert "'ipmi' did not switch host3 off" in drill(cluster, 1, "drill", "host3", "--yes")["text"]
    assert_tidy(lab, cluster, "failed by device")
    assert not lab.seen_off("host3") and any("FAILED ITS DRILL" in it for it in cluster.status()["warnings"])
    assert "failed its drill" in cluster.run("check", "--json", check=False).stdout
    cluster.run("vm", "migrate", "web1", "host3", "--wait", check=False)
    assert "failed its drill" in cluster.run("vm", "show", "web1", "--json").stdout


def test_a_bmc_without_the_hosts_uuid(lab, cluster):
    def unknown():
        cluster.run("fence", "test", "host3")
        return "hvcluster drill host3 --trust-wiring" in refusal(cluster, "host3", "--dry-run")

    cluster.run("set", "vm_folder", "/srv/vms")
    lab.exec("host3", "sed", "-i", '1i host_uuid = "03000200-0400-0500-0006-000700080009"', "/etc/libvirt/libvirtd.conf")
    lab.exec("host2", "virsh", "create", *lab.mkguest("foreign", tiny=True))
    wait_until(unknown, PATIENCE, "a guest that is not the cluster's could be hurt")
    lab.exec("host2", "virsh", "destroy", "foreign")
    wait_until(lambda: not unknown(), PATIENCE, "no guest could be hurt")
    assert "no guest runs" in cluster.json("drill", "host3", "--dry-run")["warning"]

    add_guests(lab, cluster, ["web1"], on="host2")
    assert "not known to be that of host3" in refusal(cluster, "host3", "--yes") and not lab.seen_off("host3")
    assert "another machine's power" in drill(cluster, 0, "drill", "host3", "--yes", "--trust-wiring")["warning"]
    assert cluster.json("drill", "host3", "--dry-run")["warning"] == ""
    cluster.run("fence", "set", "host3", "ipmi", "--delay", "1")
    wait_until(unknown, PATIENCE, "a changed device is a new one")


@pytest.mark.hosts(2)
@pytest.mark.quorum("two_node: 0")
def test_no_spare_vote(cluster):
    said = refusal(cluster, "host2", "--yes")
    assert "no quorum without it" in said and "nothing was changed" in said, said


def test_a_drill_on_ceph(lab, cluster, ceph):
    ceph.add_storage()
    assert_all_phases(drill(cluster, 0, "drill", "host3", "--yes"))
    assert not cluster.vms() and not ceph.images()


@pytest.mark.watchdog("1", 3000)
def test_a_watchdog_that_does_not_fire(lab, cluster):
    add_guests(lab, cluster, ["web1"], on="host3")
    pathlib.Path(f"/run/hvlab/{lab.name}/watchdog/host3.unwired").touch()
    assert "has not reset it" in drill(cluster, 1, "drill", "host3", "--by", "watchdog", "--yes")["text"]
    assert_tidy(lab, cluster, "failed by watchdog")
