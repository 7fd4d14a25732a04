"""Ceph RBD as a storage, on a real Ceph."""

import os

import pytest

from backups import Backups, add_tiny, write
from ceph_lab import MONITOR, SECOND_MONITOR, Ceph
from conftest import bindir
from labkit import PATIENCE, wait_until
from support import restart_libvirtd
from test_storages import refused

MIB = 1 << 20


def start_on(cluster, path, name, host):
    said = cluster.run("vm", "add", path, "--stopped").stderr
    cluster.run("vm", "start", name, host, "--wait")
    return said


def disks(cluster, vm):
    return {disk["target"]: disk for disk in cluster.json("disk", "list", vm)["disks"]}


def qemu_of(lab, host, name):
    return lab.exec(host, "cat", f"/run/libvirt/qemu/{name}.pid").stdout.strip()


def kill_and_wait(lab, cluster, name):
    [host] = lab.guests()[name]
    epoch = cluster.vms()[name]["epoch"]
    lab.exec(host, "kill", "-KILL", qemu_of(lab, host, name))
    wait_until(lambda: cluster.vms()[name]["epoch"] != epoch, PATIENCE, "another start")
    cluster.wait_running([name])


@pytest.mark.telling
@pytest.mark.hosts(2)
def test_a_vm_gets_its_key_and_leaves_no_lock(lab, cluster, ceph):
    ceph.never_expire_locks()
    ceph.add_storage()
    assert "Ceph" not in start_on(cluster, ceph.guest("db"), "db", "host1")
    assert ceph.storage()["names"] == ["db"]
    refused(cluster, "is that of VM db", "vm", "add", ceph.guest("twin", image="db", host="name='localhost'"))
    write(lab, "db", 1, 0)
    cluster.run("vm", "migrate", "db", "--to", "host2", "--wait")
    write(lab, "db", 2, 4)
    assert not ceph.blocklist(), "the source has given its lock up"
    kill_and_wait(lab, cluster, "db")
    write(lab, "db", 3, 8)
    assert ceph.contents("vms/db")[:12288:4096] == b"\1\2\3"


@pytest.mark.hosts(2)
def test_adding_a_pool_names_each_fault_and_hides_the_key(lab, cluster, ceph):
    def fails(words, **how):
        done = ceph.try_storage(**how)
        assert done.returncode != 0 and words in done.stderr and ceph.key not in done.stderr, done.stderr

    reader = ceph.ceph("auth", "get-or-create", "client.reader", "mon", "profile rbd", "osd", "profile rbd-read-only")
    weak = ceph.ceph("auth", "get-or-create", "client.weak", "mon", "allow r", "osd", "profile rbd")
    fails("host1, host2 cannot use the pool: Ceph does not accept client.hv", key=reader.split()[-1])
    fails("lacks the right to write to pool vms", key=reader, user="reader")
    fails("lacks the right to break", key=reader + weak, user="client.weak")
    fails("nor a keyring with client.hv", key=reader)
    fails("no monitor", monitors=f"{MONITOR}:3301")
    fails("--monitors takes", monitors="a/b")
    fails("has no pool other", pool="other")
    refused(cluster, "--key-file", "storage", "add", "ceph", "rbd")
    assert not cluster.json("storage", "list").get("storages")

    ceph.add_storage(key=weak + ceph.ceph("auth", "get", "client.hv"))
    assert not ceph.blocklist()
    cluster.run("backup", "/root/saved.backup")
    cluster.run("storage", "remove", "ceph")
    cluster.run("restore", "/root/saved.backup", "--yes")
    ceph.wait_storage("shown")
    start_on(cluster, ceph.guest("db"), "db", "host1")
    refused(cluster, "would lack its key", "storage", "remove", "ceph", "--force")
    restart_libvirtd(lab, cluster, "host2")
    cluster.run("vm", "migrate", "db", "--to", "host2", "--wait")
    assert "rbd:vms" not in cluster.run("check", check=False).stdout

    for words in ("status",), ("storage", "list"), ("storage", "rbd:vms"), ("events",), ("vm", "show", "db"), ("image", "list"):
        assert ceph.key not in cluster.run(*words, "--json").stdout
    cluster.run("debug", "bundle", "/root/bundle.tar.gz")
    lab.exec("host1", "tar", "-xf", "/root/bundle.tar.gz", "-C", "/var/log")
    assert not lab.exec("host1", "grep", "-rlFf", "-", "/var/log", "/etc/libvirt", stdin=ceph.key, check=False).stdout

    lab.exec("host1", "sh", "-c", "mount --bind /dev/null /usr/lib/*/librbd.so.1")
    wait_until(lambda: "install the packages librbd1" in cluster.run("status").stdout, PATIENCE, "the missing library")
    assert "rbd:vms cannot be used on host1" in cluster.run("check", check=False).stdout
    refused(cluster, "librbd1", "vm", "migrate", "db", "--to", "host1")


def test_only_a_dead_qemu_loses_its_lock(lab, cluster, ceph):
    """First with secrets of the administrator and no storage."""
    ceph.never_expire_locks()
    ceph.run("secret", "host2", "host3")
    assert "storage add NAME rbd --pool vms" in start_on(cluster, ceph.guest("db"), "db", "host3")
    assert "Ceph pool vms is not watched" in cluster.run("status").stdout
    assert "secret" in cluster.run("vm", "migrate", "db", "--dry-run", check=False).stdout
    write(lab, "db", 1, 0)
    kill_and_wait(lab, cluster, "db")
    write(lab, "db", 2, 4)
    ceph.add_storage()
    assert "not watched" not in cluster.run("status").stdout
    wait_until(lambda: cluster.vms()["db"]["protection"] == "protected", PATIENCE, "db is protected")

    [victim] = lab.guests()["db"]
    cluster.run("disarm")
    lab.run("cut", victim, "cluster")
    cluster.wait_node(victim, "lost")
    assert ceph.lock_holders("db") == [victim]
    cluster.run("arm")
    wait_until(lambda: cluster.vms()["db"].get("node") not in (None, "", victim), PATIENCE, "the failover")
    cluster.wait_running(["db"])
    write(lab, "db", 3, 8)

    cluster.run("vm", "stop", "db", "--force", "--wait")
    lab.exec("host1", "virsh", "create", ceph.guest("outsider", image="db"))
    write(lab, "outsider", 4, 12)
    refused(cluster, "is being written by client.", "vm", "start", "db", "--wait")
    write(lab, "outsider", 5, 16)
    assert ceph.contents("vms/db")[:20480:4096] == b"\1\2\3\4\5"


@pytest.mark.hosts(2)
def test_the_target_breaks_the_lock_of_a_source_that_had_to_be_killed(lab, cluster, ceph):
    ceph.never_expire_locks()
    ceph.add_storage()
    start_on(cluster, ceph.guest("db"), "db", "host1")
    write(lab, "db", 1, 0)
    lab.exec("host1", "ip", "route", "add", "blackhole", MONITOR)
    cluster.run("vm", "migrate", "db", "--to", "host2", "--wait")
    write(lab, "db", 2, 4)
    for verb in "pause", "resume":
        cluster.run("vm", verb, "db", "--wait")
    write(lab, "db", 3, 8)
    assert [line.split(":")[0] for line in ceph.blocklist()] == ["10.77.1.1"]


@pytest.mark.hosts(2)
def test_a_ceph_that_hangs_or_is_full_holds_nothing_else_up(lab, cluster, ceph):
    ceph.add_storage()
    start_on(cluster, ceph.guest("db"), "db", "host1")
    cluster.run("vm", "add", ceph.guest("late"), "--stopped")
    write(lab, "db", 1, 0, length="4M")

    ceph.run("hang", "osd")
    cluster.run("vm", "start", "late")
    lab.exec("host1", "virsh", "qemu-monitor-command", "db", "--hmp",
             'qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend "aio_write 0 4k"')
    ceph.wait_storage("fails", "does not")
    assert "storage rbd:vms cannot be used on host1" in cluster.run("status", check=False).stdout
    assert "rbd:vms cannot be used on several hosts" in cluster.run("status", check=False).stdout
    cluster.run("vm", "stop", "late", "--force", "--wait")
    add_tiny(cluster, "web")
    for host in lab.hosts:
        cluster.run("vm", "migrate", "web", "--to", host, "--wait")
    cluster.run("vm", "stop", "db", "--force", "--wait")
    assert list(lab.guests()) == ["web"]
    assert "Ceph does not answer for" not in cluster.run("events", "-n", 1000).stdout, "the stop has not waited for the start"
    ceph.run("unhang", "osd")
    ceph.wait_storage("shown")

    ceph.run("start", "mgr")
    wait_until(lambda: ceph.storage().get("size_bytes"), PATIENCE, "the pool's size", step=2)
    ceph.ceph("osd", "pool", "set-quota", "vms", "max_bytes", MIB)
    ceph.wait_storage("fails", "pool vms is full")
    assert "set-quota" in cluster.run("status", check=False).stdout
    refused(cluster, "is full", "disk", "add", "late", "4M")
    refused(cluster, "is full", "vm", "create", "new", "--storage", "ceph", "--folder", "/srv/vms", "--disk", "8M", "--memory", "64M",
            "--wait")
    assert ceph.images() == ["db", "late"] and not list(lab.shared.glob("*.hvm"))
    Backups(cluster)
    for words in ("backup", "db"), ("remove", "late", "--delete-disks", "--yes"):
        done = cluster.run("vm", *words)
        assert "pool vms is full" in done.stdout + done.stderr
    cluster.run("vm", "start", "db")
    ceph.ceph("osd", "pool", "set-quota", "vms", "max_bytes", 0)
    cluster.wait_running(["db"])
    write(lab, "db", 2, 0)


@pytest.mark.hosts(1)
def test_deleting_a_vm_frees_a_full_pool_or_says_that_it_cannot(lab, cluster, ceph):
    ceph.run("start", "mgr")
    ceph.add_storage()
    for name in "db", "web":
        start_on(cluster, ceph.guest(name), name, "host1")
        write(lab, name, 1, 0, length="4M")
        cluster.run("vm", "stop", name, "--force", "--wait")
    ceph.ceph("osd", "pool", "set-quota", "vms", "max_bytes", MIB)
    ceph.wait_storage("fails", "pool vms is full")
    cluster.run("vm", "remove", "db", "--delete-disks", "--yes", "--wait")
    assert ceph.images() == ["web"]
    ceph.rados("rm", "--force-full", "rbd_trash")
    cluster.run("vm", "remove", "web", "--delete-disks", "--yes")
    wait_until(lambda: "add or free space" in " ".join(cluster.run("op", "list", "--all").stdout.split()), PATIENCE, "the cause", step=1)
    assert ceph.images() == ["web"] == list(cluster.vms())


@pytest.mark.hosts(2)
def test_images_are_made_grown_attached_and_deleted(lab, cluster, ceph):
    ceph.add_storage()
    data = os.urandom(MIB)
    (lab.shared / "base.raw").write_bytes(data)
    new = "--storage", "ceph", "--folder", "/srv/vms", "--memory", "64M", "--stopped", "--wait"
    cluster.run("vm", "create", "a", *new, "--image", "/srv/vms/base.raw", "--disk", "16M")
    assert not list(lab.shared.glob("*.hvm"))
    assert "warning" not in cluster.run("vm", "create", "b", *new, "--disk", "8M", "--uefi", "--tpm").stderr
    first = disks(cluster, "a")["vda"]["source"]
    cluster.run("disk", "resize", "a", "vda", "+8M")
    assert ceph.contents(first) == data + bytes(23 * MIB)
    usage = ceph.storage()["usage"]
    assert (usage["provisioned_bytes"], usage["used_bytes"]) == (32 * MIB, 4 * MIB)
    for target in "/srv/vms", "ceph":
        assert "vda is now" in cluster.run("disk", "move", "b", "all", target, "--wait").stdout
    backups = Backups(cluster)
    assert backups.disk(backups.take("a")) == data + bytes(23 * MIB)

    cluster.run("vm", "start", "a", "host1", "--wait")
    cluster.run("disk", "add", "a", "4M")
    cluster.run("disk", "resize", "a", "vdb", "8M")
    cluster.run("vm", "migrate", "a", "--to", "host2", "--wait")
    write(lab, "a", 7, 0, disk=1)
    point = backups.take("a")
    assert backups.disk(point, "vdb")[0] == 7 and backups.restore(point, "copy") == data + bytes(23 * MIB)
    cluster.run("vm", "stop", "a", "--force", "--wait")

    second = disks(cluster, "a")["vdb"]["source"].removeprefix("vms/")
    refused(cluster, "is that of VM a", "disk", "attach", "b", second, "storage=ceph")
    refused(cluster, "has no image none", "disk", "attach", "b", "none", "storage=ceph")
    refused(cluster, "no Ceph storage", "disk", "add", "b", "4M", "storage=none")
    cluster.run("disk", "remove", "a", "vdb")
    cluster.run("disk", "attach", "b", second, "storage=ceph")
    ceph.rbd("snap", "create", f"vms/{second}@keep")
    refused(cluster, "has snapshots", "disk", "remove", "b", "vdb", "--delete", "--yes")
    refused(cluster, "has snapshots", "vm", "remove", "b", "--delete-disks", "--yes", "--wait")
    assert len(ceph.images()) == 3 and "vdb" in disks(cluster, "b")
    ceph.rbd("snap", "purge", f"vms/{second}")
    cluster.run("disk", "remove", "b", "vdb", "--delete", "--yes")
    cluster.run("disk", "add", "copy", "4M", "storage=ceph")
    for verb in "snapshot-create", "snapshot-delete":
        cluster.run("vm", verb, "copy", "s", "--wait")
    for name in "a", "b", "copy":
        cluster.run("vm", "remove", name, "--stop", "--delete-disks", "--yes", "--wait")
    cluster.empty_trash()
    assert not ceph.images() and not list(lab.shared.glob("*.hvm"))


@pytest.mark.hosts(2)
def test_a_migration_copies_the_local_disk_and_not_the_image(lab, cluster, ceph):
    for host in lab.hosts:
        lab.exec(host, "mkdir", "/var/own")
    cluster.run("storage", "add", "own", "/var/own", "--local")
    ceph.add_storage()
    cluster.run("vm", "create", "a", "--storage", "own", "--disk", "8M", "--memory", "64M", "--wait")
    cluster.run("disk", "add", "a", "4M", "storage=ceph")
    image = disks(cluster, "a")["vdb"]["source"]
    write(lab, "a", 1, 0, disk=1)
    cluster.run("vm", "migrate", "a", "--to", "host2", "--wait")
    assert not ceph.lock_holders(image.removeprefix("vms/")), "the target has not written to it"
    write(lab, "a", 2, 4, disk=1)
    assert ceph.contents(image)[:8192:4096] == b"\1\2"


@pytest.mark.former("c9a725d")
def test_vms_of_the_former_release_join_their_pool(lab, cluster, ceph):
    def upgrade(host):
        lab.install(host, bindir())
        cluster.run("upgrade", "restart", host=host)
        cluster.wait_settled()

    ceph.run("secret", *lab.hosts)
    start_on(cluster, ceph.guest("old"), "old", "host1")
    upgrade("host1")
    cluster.run("vm", "add", ceph.guest("between"), "--stopped")
    cluster.run("disk", "set", "old", "vda", "iops=1000")
    assert "needs level 15" in ceph.try_storage().stderr
    assert sorted(cluster.vms("host2")) == ["between", "old"]
    upgrade("host2")
    upgrade("host3")
    cluster.run("upgrade", "finish")
    wait_until(lambda: "Ceph pool vms is not watched" in cluster.run("status").stdout, PATIENCE, "the warning")
    ceph.add_storage()
    assert ceph.storage()["names"] == ["between", "old"]


@pytest.mark.hosts(2)
def test_disks_follow_the_settings_of_their_storage(lab, cluster, ceph):
    """The former user is deleted, and the former monitor's name leads nowhere."""
    def name_monitor(address):
        for host in lab.hosts:
            lab.exec(host, "sh", "-ec", f'rest=$(grep -v former-mon /etc/hosts); printf "%s\\n" "$rest" "{address} former-mon" >/etc/hosts')

    name_monitor(MONITOR)
    ceph.add_storage(monitors="former-mon")
    names = "moving", "saved", "reverted"
    for name in names:
        start_on(cluster, ceph.guest(name, host="name='former-mon'"), name, "host1")
        write(lab, name, 1, 0)
    cluster.run("vm", "add", ceph.guest("stranger", host=f"name='{MONITOR}' port='3301'"), "--stopped")
    cluster.run("vm", "save", "saved", "--wait")
    cluster.run("vm", "snapshot-create", "reverted", "old", "--with-memory", "--wait")
    cluster.run("vm", "stop", "reverted", "--force", "--wait")

    key = ceph.ceph("auth", "get-or-create-key", "client.next", "mon", "profile rbd", "osd", "profile rbd pool=vms")
    assert "VM stranger" in ceph.try_storage(user="next", key=key).stderr
    ceph.wait_storage("shown")
    name_monitor("127.0.0.1")
    cluster.run("vm", "migrate", "moving", "--to", "host2", "--wait")
    ceph.ceph("auth", "del", "client.hv")
    Backups(cluster)
    cluster.run("vm", "backup", "reverted", "--wait")
    cluster.run("vm", "clone", "reverted", "copy", "--wait")
    cluster.run("vm", "snapshot-revert", "reverted", "old", "--yes", "--wait")
    for name in *names, "copy":
        cluster.run("vm", "start", name, "--wait")
        write(lab, name, 2, 4)
        assert ceph.disks(name)[0][:8192:4096] == b"\1\2"


@pytest.mark.hosts(1)
def test_new_monitors_are_compared_with_former_ones_that_are_dead(lab, cluster, ceph):
    other = Ceph(cluster, second=True)
    ceph.add_storage()
    cluster.run("vm", "add", ceph.guest("db"), "--stopped")
    same = ceph.try_storage(monitors=f"{MONITOR}:3300")
    assert not same.returncode and "another Ceph" not in same.stderr, same
    ceph.wait_storage("shown")
    ceph.run("stop", "mon")
    proven = other.try_storage(monitors=SECOND_MONITOR)
    assert proven.returncode and "two Ceph clusters" in proven.stderr, proven

    lab.exec("host1", "rm", "/var/lib/hvcluster/rbd:vms.marker")
    for unknown in other.try_storage(monitors=SECOND_MONITOR), ceph.try_storage(options=["--skip-host-check"]):
        assert not unknown.returncode and "compare 'ceph fsid'" in unknown.stderr, unknown
