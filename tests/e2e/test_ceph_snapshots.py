"""Snapshots and saved memory of VMs on a real Ceph."""

import json

import pytest

from backups import add_tiny, write
from labkit import PATIENCE, wait_until
from snapshots import NAME, SLOW, Guest
from support import restart_daemon
from test_ceph import MIB, disks, qemu_of, start_on
from test_storages import refused

STAGING = "/var/lib/hvcluster/memory"
# One run of `rbd-volume VERB` stops: before its work, after it, or killed when it has told some progress.
INSTALL_HOLD = """set -e
mkdir /run/held-rbd 2>/dev/null || exit 0
cd /run/held-rbd
cp /run/lab/build/libexec/rbd-volume .
mkfifo progress
cat >wrapper <<'END'
#!/bin/bash
cd /run/held-rbd
mv "/srv/vms/hold-$1" /srv/vms/moment 2>/dev/null || exec ./rbd-volume "$@"
read -r moment </srv/vms/moment
case $moment in
after) ./rbd-volume "$@" || exit ;;
within) ./rbd-volume "$@" <&0 >progress & { read -r -N 50; kill -KILL $!; } <progress ;;
esac
hostname >/srv/vms/moment
mv /srv/vms/moment /srv/vms/held
while [ -e /srv/vms/held ]; do sleep 0.1; done
[ "$moment" != before ] || exec ./rbd-volume "$@"
END
chmod +x wrapper
mount -n --bind wrapper /run/lab/build/libexec/rbd-volume
"""


class Db:
    """The stopped or running VM db, whose disks are read from outside."""

    def __init__(self, ceph):
        self.ceph, self.cluster, self.lab = ceph, ceph.cluster, ceph.lab
        self.op, self.held = None, self.lab.shared / "held"

    def snapshot(self, verb, *words):
        done = self.cluster.run("vm", f"snapshot-{verb}", "db", *words, "--wait")
        return done.stdout + done.stderr

    def names(self):
        return [one["name"] for one in self.cluster.json("vm", "snapshot-list", "db").get("snapshots", [])]

    def write(self, byte):
        for disk in range(len(disks(self.cluster, "db"))):
            write(self.lab, "db", byte, 0, disk=disk)

    def read(self):
        """The first byte of each disk."""
        def first(source):
            if not source.startswith("/"):
                return self.ceph.contents(source)[0]
            return int(self.lab.exec(self.cluster.host, "qemu-io", "-U", "-r", "-c", "read -v 0 1", source).stdout.split()[1], 16)
        return [first(disk["source"]) for disk in disks(self.cluster, "db").values()]

    def state(self):
        return self.lab.exec(self.lab.guests()["db"][0], "virsh", "domstate", "db").stdout.strip()

    def hold(self, verb, moment, *command):
        """Begins the command, and returns the host on which rbd-volume has stopped."""
        self.held.unlink(missing_ok=True)
        for host in self.lab.hosts:
            self.lab.exec(host, "sh", "-c", INSTALL_HOLD)
        (self.lab.shared / f"hold-{verb}").write_text(f"{moment}\n")
        self.op = self.cluster.json("vm", *command)["op"]
        wait_until(self.held.exists, 2 * PATIENCE, f"rbd-volume {verb} has stopped")
        return self.held.read_text().strip()

    def outcome(self, check=True):
        done = self.cluster.run("op", "show", self.op, "--wait", check=check, timeout=SLOW)
        return done.stdout + done.stderr

    def leftovers(self):
        images = json.loads(self.ceph.rbd("ls", "-l", "--format=json", "vms"))
        staged = [name for host in self.lab.hosts for name in self.lab.exec(host, "ls", STAGING, check=False).stdout.split()]
        return [one for one in images if "snapshot" in one or ".memory." in one["image"]] + staged + \
            self.ceph.small_files() + list(self.lab.shared.glob("db-*"))

    def delete_all(self):
        self.snapshot("delete", "--all")
        self.cluster.empty_trash()
        # An entry that has lost its base is deleted in the background.
        wait_until(lambda: not self.leftovers(), PATIENCE, "nothing of the snapshots is left")


@pytest.fixture(name="db")
def two_images(cluster, ceph):
    """The first image has many small objects, so that its rollback can be interrupted."""
    ceph.add_storage()
    ceph.rbd("create", "vms/db", "--size", "8M", "--object-size", "16K")
    cluster.run("vm", "add", ceph.guest("db", image="db"), "--stopped")
    cluster.run("disk", "add", "db", "4M")
    cluster.run("vm", "start", "db", "host2", "--wait")
    return Db(ceph)


@pytest.mark.hosts(2)
def test_reverts_go_back_forward_and_across_branches(lab, cluster, ceph, db):
    db.write(1)
    db.snapshot("create", "one")
    cluster.run("disk", "resize", "db", "vda", "12M")
    db.write(2)
    write(lab, "db", 2, 10240)
    cluster.run("vm", "stop", "db", "--force", "--wait")
    cluster.run("disk", "add", "db", "4M")
    third = disks(cluster, "db")["vdc"]["source"]
    db.snapshot("create", "two")
    grown = ceph.contents("vms/db")
    refused(cluster, "part of the snapshots", "disk", "remove", "db", "vdc", "--delete", "--yes")
    assert "discards its later data" in cluster.run("disk", "remove", "db", "vdb").stderr

    said = db.snapshot("revert", "one")
    assert "vdc is detached" in said and "vda is detached" not in said
    assert db.read() == [1, 1] and len(ceph.contents("vms/db")) == 8 * MIB
    refused(cluster, "VM db", "vm", "add", ceph.guest("other", image=third.removeprefix("vms/")))
    cluster.run("vm", "start", "db", "host1", "--wait")
    db.write(3)
    db.snapshot("create", "three")
    db.snapshot("revert", "two")
    assert db.read() == [2, 2, 0] and ceph.contents("vms/db") == grown
    db.snapshot("delete", "one")
    db.snapshot("revert", "three")
    assert db.read() == [3, 3] and db.names() == ["two", "three"]

    db.write(4)
    lab.exec("host1", "virsh", "create", ceph.guest("outsider", image="db"))
    refused(cluster, "is still open", "vm", "snapshot-revert", "db", "two", "--wait")
    lab.exec("host1", "virsh", "destroy", "outsider")
    cluster.wait_running(["db"])
    assert db.read() == [4, 4]

    assert "snapshot" not in cluster.run("check", check=False).stdout
    ceph.rbd("snap", "purge", third)
    assert "of snapshot 'two' is missing" in cluster.run("check", check=False).stdout
    refused(cluster, "is missing", "vm", "snapshot-revert", "db", "two", "--wait")
    db.snapshot("merge")
    cluster.run("vm", "stop", "db", "--force", "--wait")
    cluster.run("backup", "/root/backup")
    cluster.run("vm", "set", "db", "managed=off")
    cluster.run("vm", "remove", "db", "--wait")
    cluster.run("restore", "/root/backup", "--yes")
    cluster.run("vm", "start", "db", "--wait")
    assert db.names() == ["three"]
    db.delete_all()
    assert db.read() == [4, 4]


@pytest.mark.hosts(2)
def test_a_file_and_an_image_are_of_one_moment(lab, cluster, ceph):
    ceph.run("secret", "host1", "host2")
    start_on(cluster, ceph.guest("early"), "early", "host1")
    refused(cluster, "storage add NAME rbd --pool vms", "vm", "snapshot-create", "early", "one", "--wait")
    ceph.add_storage()
    add_tiny(cluster, "db")
    cluster.run("vm", "stop", "db", "--force", "--wait")
    cluster.run("disk", "add", "db", "4M", "storage=ceph")
    cluster.run("vm", "start", "db", "--wait")
    db = Db(ceph)
    db.write(1)
    db.snapshot("create", "one", "--with-memory")
    db.write(2)
    host = db.hold("resnapshot", "after", "snapshot-create", "db", "two")
    assert db.state() == "paused"
    restart_daemon(lab, host, "hypervisord")
    db.outcome()
    db.write(3)
    host = db.hold("resnapshot", "after", "snapshot-create", "db", "lost")
    lab.exec(host, "kill", "-KILL", qemu_of(lab, host, "db"))
    db.held.unlink()
    assert "take it again" in db.outcome(check=False)
    cluster.wait_running(["db"])
    assert db.read() == [3, 3] and db.names() == ["one", "two"]
    for byte, name in (1, "one"), (2, "two"):
        db.snapshot("revert", name)
        assert db.read() == [byte, byte]
    db.delete_all()
    assert db.read() == [2, 2]


@pytest.mark.hosts(2)
def test_a_real_guest_has_its_memory_in_the_pool(lab, cluster, ceph):
    ceph.add_storage()
    guest, db = Guest(cluster), Db(ceph)
    cluster.run("disk", "move", NAME, "all", "ceph", "--wait", timeout=SLOW)
    guest.write("a")
    guest.snapshot("create", "cold")
    guest.write("b")
    guest.run("echo kept >/in-memory")
    guest.snapshot("create", "warm", "--with-memory")
    assert [one["consistency"] for one in guest.snapshots().values()] == ["frozen", "memory"] and not guest.snapshot_files()
    guest.write("c")
    guest.run("echo later >/in-memory")
    first = guest.host
    cluster.run("vm", "migrate", NAME, "--save", "--wait", timeout=SLOW)
    guest.wait()
    assert guest.host != first and guest.run("cat /in-memory") == "later\n"
    guest.snapshot("revert", "warm")
    guest.wait()
    assert (guest.files(), guest.second_disk(), guest.run("cat /in-memory")) == ({"a", "b"}, "b", "kept\n")
    guest.snapshot("revert", "cold")
    guest.wait()
    assert (guest.files(), guest.second_disk()) == ({"a"}, "a")
    db.delete_all()


@pytest.mark.hosts(2)
def test_saved_memory_survives_faults_and_goes_with_the_vm(lab, cluster, ceph, db):
    def resume_on(host):
        assert cluster.vms()["db"]["state"] == "saved"
        cluster.run("vm", "start", "db", host, "--wait")
        assert "-incoming" in lab.exec(host, "cat", f"/proc/{qemu_of(lab, host, 'db')}/cmdline").stdout
        wait_until(lambda: not db.leftovers(), PATIENCE, "the memory is deleted", step=1)

    restart_daemon(lab, db.hold("store-memory", "after", "save", "db"), "hypervisord")
    db.outcome()
    resume_on("host1")

    db.hold("store-memory", "before", "save", "db")
    ceph.ceph("auth", "caps", "client.hv", "mon", "profile rbd", "osd", "profile rbd-read-only")
    db.held.unlink()
    assert "only this host can resume" in db.outcome()
    ceph.ceph("auth", "caps", "client.hv", "mon", "profile rbd", "osd", "profile rbd")
    ceph.wait_storage("shown")
    resume_on("host1")

    lab.exec("host1", "mount", "-n", "-t", "tmpfs", "-o", "size=1M", "small", STAGING)
    refused(cluster, "passes through", "vm", "save", "db", "--wait")
    lab.exec("host1", "umount", "-n", STAGING)
    cluster.wait_running(["db"])
    cluster.run("vm", "save", "db", "--wait")
    cluster.run("vm", "discard", "db", "--wait")
    assert not db.leftovers()
    for verb in "start", "save":
        cluster.run("vm", verb, "db", "--wait")
    assert len(ceph.images()) == 3
    cluster.run("vm", "remove", "db", "--delete-disks", "--yes", "--wait")
    cluster.empty_trash()
    assert not ceph.images()


@pytest.mark.parametrize("victim", ["hypervisord", "host"])
def test_a_take_and_a_rollback_are_finished_after_a_kill(lab, cluster, ceph, db, victim):
    def kill(host):
        if victim == "host":
            cluster.host = next(other for other in lab.hosts if other != host)
            lab.off(host)
        else:
            restart_daemon(lab, host, victim)
        db.outcome()
        if victim == "host":
            lab.on(host)
            cluster.wait_node(host, "online")
        cluster.wait_running(["db"])

    for setting in "fence_window_s", "quarantine_fences":
        cluster.run("set", setting, 0)
    db.write(1)
    then = ceph.contents("vms/db")
    kill(db.hold("resnapshot", "before", "snapshot-create", "db", "one"))
    if victim == "hypervisord":
        kill(db.hold("store-memory", "before", "snapshot-create", "db", "warm", "--with-memory"))
        db.snapshot("revert", "warm")
    db.write(2)
    write(lab, "db", 2, 0, length="8M")
    host = db.hold("rollback", "within", "snapshot-revert", "db", "one")
    assert db.read() == [1, 2] and not lab.guests()
    kill(host)
    assert db.read() == [1, 1] and ceph.contents("vms/db") == then
    write(lab, "db", 3, 8188)
    assert ceph.contents("vms/db")[-16384:] == bytes(12288) + b"\3" * 4096, "no object that is newer than the snapshot is left"
    db.delete_all()


@pytest.mark.hosts(2)
def test_a_half_reverted_vm_does_not_start_and_a_hanging_ceph_pauses_nothing(lab, cluster, ceph, db):
    db.write(1)
    db.snapshot("create", "one")
    db.write(2)
    db.hold("rollback", "after", "snapshot-revert", "db", "one")
    cluster.run("op", "cancel", db.op)
    assert "snapshot revert db one" in db.outcome(check=False)
    assert db.read() == [1, 2]
    for words in ("start", "db"), ("snapshot-create", "db", "torn"):
        refused(cluster, "only partly reverted", "vm", *words, "--wait")
    assert "only partly reverted" in cluster.run("status", check=False).stdout and not lab.guests()
    db.snapshot("revert", "before-revert")
    assert db.read() == [2, 2]

    db.write(3)
    db.hold("resnapshot", "before", "snapshot-create", "db", "hangs")
    assert db.state() == "paused"
    ceph.run("hang", "osd")
    db.held.unlink()
    wait_until(lambda: db.state() == "running", PATIENCE, "the guest is resumed", step=1)
    cluster.run("vm", "stop", "db", "--force", "--wait")
    ceph.run("unhang", "osd")
    assert "Ceph does not answer" in db.outcome(check=False)
    ceph.wait_storage("shown")
    cluster.run("vm", "start", "db", "--wait")
    write(lab, "db", 3, 0, length="4M")

    ceph.run("start", "mgr")
    ceph.ceph("osd", "pool", "set-quota", "vms", "max_bytes", MIB)
    ceph.wait_storage("fails", "pool vms is full")
    for words in ("snapshot-create", "db", "full"), ("snapshot-revert", "db", "one"), ("save", "db"):
        refused(cluster, "is full", "vm", *words, "--wait")
        assert db.state() == "running"
    ceph.ceph("osd", "pool", "set-quota", "vms", "max_bytes", 0)
    ceph.wait_storage("shown")
    db.delete_all()
    assert db.read() == [3, 3]
