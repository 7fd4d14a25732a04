"""VMs under QEMU's own user, on QEMU 7.2 and on a file server: owners of files, inactive disks, locks of dead hosts."""

import re
import xml.etree.ElementTree as tree

import pytest

from labkit import PATIENCE, wait_until
from snapshots import Guest
from support import assert_alive, assert_once, boots, restart_daemon

QEMU = 64055


def start_db(lab, cluster, edit=lambda xml: xml):
    """A tiny guest with a disk, on host1. Returns the disk's path."""
    [path] = lab.mkguest("db", tiny=True)
    disk = lab.give_disk("db")
    (lab.shared / "db.xml").write_text(edit((lab.shared / "db.xml").read_text()))
    cluster.run("vm", "add", path, "--stopped", "--wait")
    cluster.run("vm", "start", "db", "--on", "host1", "--wait")
    wait_until(lambda: lab.beats("db"), PATIENCE, "the guest speaks")
    return disk


def with_nvram(xml):
    return xml.replace("type='rom'", "type='pflash'").replace("</os>", "<nvram>/srv/vms/db.vars</nvram></os>")


def written_files(lab, host):
    live = tree.fromstring(lab.exec(host, "virsh", "dumpxml", "db").stdout)
    return [source.get("file") for source in live.findall("devices/disk/source")] + ["/srv/vms/db.vars"]


def owners(lab, files):
    return {int(word) for word in lab.exec("host1", "stat", "-c", "%u", *files).stdout.split()}


def wait_removed(lab, host):
    wait_until(lambda: "db" not in lab.exec(host, "virsh", "list", "--all", "--name").stdout, PATIENCE, f"libvirt on {host} is done")


@pytest.mark.hosts(2)
def test_the_end_of_a_copy_that_came_by_migration_leaves_the_owners_alone(lab, cluster):
    """A surplus copy is such a one: complete at the target, and destroyed there while the guest runs at the source."""
    lab.exec("host1", "sh", "-c", "umask 077; truncate -s 64k /srv/vms/db.vars")
    start_db(lab, cluster, with_nvram)
    files = written_files(lab, "host1")
    assert owners(lab, files) == {QEMU}
    cluster.run("vm", "stop", "db", "--force", "--wait")
    assert owners(lab, files) == {0}, "the lab's libvirt takes the files back"

    cluster.run("vm", "start", "db", "--on", "host1", "--wait")
    cluster.run("vm", "snapshot-create", "db", "before", "--wait")
    lab.exec("host1", "sh", "-c", "umask 077; truncate -s 1M /srv/vms/db.more")
    lab.exec("host1", "virsh", "attach-disk", "db", "/srv/vms/db.more", "vdb", "--subdriver", "raw", "--cache", "none", "--live")
    files = written_files(lab, "host1")
    assert len(files) == 3 and "/srv/vms/db.qcow2" not in files
    cluster.run("vm", "migrate", "db", "--to", "host2", "--wait")
    wait_removed(lab, "host1")
    cluster.run("vm", "save", "db", "--wait")
    wait_removed(lab, "host2")
    assert owners(lab, files) == {QEMU}

    # Neither the saved memory nor the definition keeps libvirt from handing the files over again.
    def starts_with_files_of_root():
        lab.exec("host1", "chown", "0:0", *files, "/srv/vms/db.qcow2")
        cluster.run("vm", "start", "db", "--on", "host1", "--wait")
        assert written_files(lab, "host1") == files and owners(lab, files) == {QEMU}
    starts_with_files_of_root()
    cluster.run("vm", "migrate", "db", "--to", "host2", "--wait")
    wait_removed(lab, "host1")
    cluster.run("vm", "stop", "db", "--force", "--wait")
    assert owners(lab, files) == {QEMU}
    starts_with_files_of_root()


@pytest.mark.hosts(2)
def test_a_paused_vm_survives_every_command_and_stays_paused(lab, cluster):
    def does(*words):
        cluster.run(*words, "--wait")
        vm = cluster.vms()["db"]
        assert vm["state"] == "paused" and "not by the cluster" not in str(vm), cluster.run("events").stdout
        assert lab.exec(vm["node"], "virsh", "domstate", "db").stdout.strip() == "paused", words

    start_db(lab, cluster)
    does("vm", "pause", "db")
    beats = len(lab.beats("db"))
    does("vm", "snapshot-create", "db", "plain")
    does("vm", "migrate", "db", "--to", "host2")
    assert len(lab.beats("db")) == beats, "active disks need no resume"
    does("vm", "migrate", "db", "--to", "host1")
    restart_daemon(lab, "host1", "hypervisord")
    cluster.wait_settled()
    does("vm", "snapshot-delete", "db", "plain")
    does("vm", "migrate", "db", "--to", "host2")
    does("disk", "resize", "db", "vda", "16M")
    does("vm", "snapshot-create", "db", "whole", "--with-memory")
    does("vm", "snapshot-delete", "db", "whole")
    does("vm", "snapshot-create", "db", "whole", "--with-memory")
    does("node", "drain", "host2")
    cluster.run("vm", "save", "db", "--wait")
    cluster.run("vm", "start", "db", "--wait")
    assert_alive(lab, ["db"])

    lab.exec("host1", "virsh", "suspend", "db")
    wait_until(lambda: cluster.vms()["db"]["state"] == "paused", PATIENCE, "a pause from outside is seen")
    for words in (("snapshot-create", "db", "last", "--with-memory"), ("snapshot-delete", "db", "last")):
        cluster.run("vm", *words, "--wait")
        assert lab.exec("host1", "virsh", "domstate", "db").stdout.strip() == "paused", words
    assert len(boots(lab, "db")) == 1


def test_a_dead_hosts_lock_is_waited_for(lab, cluster):
    disk = start_db(lab, cluster)
    cluster.host = "host2"

    def tries():
        return sum(len(re.findall(r'vm-start: BUSY: .*"write" lock', lab.run("logs", host))) for host in ("host2", "host3"))
    with lab.lock_kept("host2", disk):
        lab.off("host1")
        wait_until(lambda: tries() >= 3, PATIENCE, "three tries")
        assert cluster.vms()["db"]["state"] == "starting"
        assert "waits for the storage to drop host1's lock" in cluster.run("status").stdout
        cluster.run("vm", "add", *lab.mkguest("other", tiny=True), "--wait")
    assert_once(lab, cluster, ["db", "other"])
    events = [event for event in cluster.json("events", "-n", 1000)["events"] if event["object"] == "vm db"]
    assert sum("lock" in event["cause"] for event in events) == 1 and not any("failed" in str(event) for event in events), events


@pytest.mark.harmless
def test_an_io_weight_says_where_it_has_no_effect(lab, cluster):
    cluster.run("vm", "add", *lab.mkguest("weighed", tiny=True), "--stopped", "--wait")
    said = [cluster.run("vm", "set", "weighed", change, "--skip-host-check").stdout
            for change in ("io_weight=500", "vcpus=2", "io_weight=default")]
    assert ["no effect on NFS" in text for text in said] == [True, False, False], said


def assert_freezes_slowly(lab, cluster, db):
    """The freeze has to write 3 MiB at 200 KiB a second, which takes longer than the default allows."""
    lab.exec(db.host, "virsh", "blkdeviotune", "db", "vda", "--write-bytes-sec", 200 << 10, "--live")
    db.run("for n in $(seq 48); do head -c 65536 /dev/zero >/data/f/$n; done")
    assert "crash-consistent" not in db.snapshot("create", "slow").stdout
    assert "frozen" in cluster.run("vm", "snapshot-list", "db").stdout


@pytest.mark.hosts(2)
def test_a_slow_freeze_gets_the_time_of_its_attribute(lab, cluster):
    db = Guest(cluster, second_disk=False)
    cluster.run("vm", "set", "db", "freeze_timeout_s=90")
    assert_freezes_slowly(lab, cluster, db)


@pytest.mark.hosts(1)
def test_windows_gets_time_for_a_slow_freeze(lab, cluster):
    db = Guest(cluster, second_disk=False)
    cluster.run("vm", "stop", "db", "--force", "--wait")
    cluster.run("vm", "set", "db", "os=windows")
    xml = cluster.run("vm", "show", "db", "--xml").stdout
    (lab.shared / "new.xml").write_text(re.sub("(?s)<hyperv.*</hyperv>", "", xml))  # the lab's guests are emulated
    cluster.run("vm", "edit", "db", "/srv/vms/new.xml")
    cluster.run("vm", "start", "db", "--wait")
    db.wait()
    assert_freezes_slowly(lab, cluster, db)
