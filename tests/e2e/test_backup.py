"""Backup and restore of the cluster's configuration."""

import pytest

from labkit import PATIENCE, wait_until
from new_vms import prepare
from support import add_guests, assert_once

FILE = "/srv/vms/lab.backup"
DISK, OVERLAY, LATER_OVERLAY = (f"/srv/vms/db.{n}.qcow2" for n in range(3))


def configuration(cluster):
    shown = [cluster.json("vm", "show", name) for name in cluster.vms()]
    return ([(vm["vm"]["name"], vm["vm"]["uuid"], vm["attributes"]) for vm in shown],
            [(rule["name"], rule["kind"], sorted(rule["vms"])) for rule in cluster.json("rule", "list")["rules"]],
            [(device["node"], device["agent"], device["options"]) for device in cluster.json("fence", "list")["devices"]],
            cluster.json("settings")["settings"])


def add_db(lab, cluster):
    """Adds a VM whose disk is OVERLAY, by a snapshot that is taken while it runs."""
    path = lab.mkguest("db", tiny=True)[0]
    disk = f"<disk type='file' device='disk'><driver name='qemu' type='qcow2' cache='none'/><source file='{DISK}'/>" \
        "<target dev='vdz' bus='virtio'/></disk>"
    lab.exec("host1", "qemu-img", "create", "-f", "qcow2", DISK, "1M")
    lab.exec("host1", "sed", "-i", f"s|<disk |<disk snapshot='no' |; s|</devices>|{disk}</devices>|", path)
    cluster.run("vm", "add", path, "--wait")
    lab.exec(cluster.vms()["db"]["node"], "virsh", "snapshot-create-as", "db", "--disk-only", "--no-metadata",
             "--diskspec", f"vdz,file={OVERLAY}")
    wait_until(lambda: OVERLAY in cluster.run("vm", "show", "db", "--xml").stdout, PATIENCE, "the cluster knows the overlay")


def lose_all_hosts(lab, cluster):
    """The hosts come back as a new cluster; only the shared storage is left."""
    for host in lab.hosts:
        lab.exec(host, "mv", "/var/lib/hvcluster", "/var/lib/hvcluster.lost")
    lab.off(*lab.hosts)
    lab.on(*lab.hosts)
    wait_until(lambda: cluster.run("node", "list", check=False).stdout.count(" online ") == len(lab.hosts), PATIENCE,
               "all hosts are online")
    cluster.wait_settled()
    assert not cluster.vms()


@pytest.mark.telling
def test_restore_after_a_mistake_and_after_the_loss_of_all_hosts(lab, cluster):
    add_guests(lab, cluster, ["web"])
    add_db(lab, cluster)
    cluster.run("vm", "set", "web", "priority=7", "failback=off")
    cluster.run("rule", "add", "order", "after", "db", "web", "--soft")
    cluster.run("set", "start_parallel=3")
    before, processes = configuration(cluster), lab.run("guests")
    assert cluster.json("backup", FILE)["vms"] == 2
    assert lab.exec("host1", "stat", "-c", "%a", FILE).stdout == "600\n"

    # web is removed and goes on running: it is adopted, not started again.
    cluster.run("vm", "set", "web", "managed=off")
    cluster.run("vm", "remove", "web", "--wait")
    plan = cluster.json("restore", FILE, "--dry-run")["steps"]
    assert [step["object"] for step in plan if step["action"] != "present"] == ["vm web", "rule order"]
    assert "web" not in cluster.vms()
    cluster.run("restore", FILE, "web", "--yes", "--start")
    cluster.wait_running(["web"])
    assert (configuration(cluster), lab.run("guests")) == (before, processes)

    # db has data in an overlay that the backup does not know.
    lose_all_hosts(lab, cluster)
    lab.exec("host1", "qemu-img", "create", "-f", "qcow2", "-F", "qcow2", "-b", OVERLAY, LATER_OVERLAY)
    lab.exec("host1", "qemu-io", "-c", "write 0 64k", LATER_OVERLAY)
    wait_until(lambda: cluster.run("restore", FILE, "--dry-run", check=False).returncode == 0, PATIENCE,
               "the hosts have told which machines they are")
    print(cluster.run("restore", FILE, "--yes").stdout)
    assert configuration(cluster) == before and not lab.guests()
    cluster.run("fence", "test", "host2")  # with the restored password
    cluster.run("restore", FILE, "--yes", "--start")
    wait_until(lambda: LATER_OVERLAY in cluster.vms()["db"]["reason"], PATIENCE, "db is held")
    assert "db" not in lab.guests()
    cluster.run("vm", "overlay", "db", LATER_OVERLAY)
    host = cluster.wait_running(["db", "web"])["db"]["node"]
    assert LATER_OVERLAY in lab.exec(host, "virsh", "domblklist", "db").stdout
    assert_once(lab, cluster, ["db", "web"])
    assert "Restored: 0." in cluster.run("restore", FILE, "--start").stdout


@pytest.mark.hosts(1)
def test_a_vm_is_not_started_on_the_disk_that_it_has_left_since_the_backup(lab, cluster):
    prepare(lab, cluster)
    (lab.shared / "more").mkdir()
    for name in "moved", "changed":
        cluster.run("vm", "create", name, "--memory", "32M", "--disk", "4M", "--wait")
    cluster.run("backup", FILE)
    cluster.run("disk", "move", "moved", "vda", "/srv/vms/more", "--keep-old", "--wait")
    cluster.run("vm", "set", "changed", "priority=7")
    wait_until(lambda: [it for it in (lab.shared / "more").rglob(".hvcluster-*-*") if it.stat().st_size], PATIENCE, "the record")

    lose_all_hosts(lab, cluster)
    wait_until(lambda: "--off" not in cluster.run("restore", FILE, "--dry-run", check=False).stderr, PATIENCE, "the host is known")
    done = cluster.run("restore", FILE, "--yes", "--start", check=False)
    assert done.returncode == 4 and "its disks have changed after the backup" in " ".join(done.stdout.split())
    assert {name: vm["intent"] for name, vm in cluster.vms().items()} == {"moved": "stopped", "changed": "started"}


def test_a_restored_site_starts_no_vm_of_the_other_and_replicates_again(sites):
    east, west = sites.east, sites.west
    sites.pair()
    for name in "web", "late":
        east.add_tiny(name)
    west.add_tiny("db")
    east.run("replica", "add", "web", "west", "--interval", "1m", "--bandwidth", "50M", "--storage", "vms=vms", "--wait")
    west.run("replica", "add", "db", "east", "--wait")
    assert "pairings (1), replicas (2)" in east.run("backup", FILE).stdout
    east.run("replica", "add", "late", "west", "--wait")
    east.run("vm", "set", "late", "stop_timeout_s=1")
    east.run("replica", "handover", "late", "--wait")
    east.wait_copies("late")

    lose_all_hosts(east.lab, east)
    done = east.run("restore", FILE, "--start", "--yes", check=False)
    assert done.returncode == 4 and "the pairing with site west is not restored" in done.stderr
    assert {name: vm["intent"] for name, vm in east.vms().items()} == {"web": "stopped"} and not east.lab.guests()
    steps = {step["object"]: step["remark"] for step in east.json("restore", FILE, "--dry-run")["steps"]}
    assert "has become a replica since the backup" in steps["vm late"]
    assert "nor is the VM" in steps["replica of vm db"]
    assert east.run("restore", FILE, "db", check=False).returncode == 4

    # The way back of doc/reference/replicas.md, with the command that the plan has named.
    east.run("vm", "start", "web", "--wait")
    west.run("site", "remove", "east", "--force")
    sites.pair()
    wait_until(lambda: not west.replicas()["web"]["node"], PATIENCE, "the former copy is closed")
    west.run("vm", "remove", "web", "--delete-disks", "--yes", "--wait")
    east.run(*steps["replica of vm web"].split("'")[-2].split()[1:], "--wait")
    settings = east.wait_replica("web", role="source", state="ok")["settings"]
    assert (settings["interval_s"], settings["bytes_per_s"], len(settings["storages"])) == (60, 50 << 20, 1)
    west.run("replica", "add", "db", "east", "--wait")
    east.wait_replica("db", role="copy", state="ok")
