"""Backups of VMs on a real Ceph."""

import os

import pytest

from backups import Backups, bitmaps, mib_read, write
from labkit import PATIENCE, wait_until
from recorder import Recorder, records_in
from sites import Site
from test_ceph_only import UEFI, Ovmf, assert_nothing_left, emulated_guests, prepare  # noqa: F401
from test_kept import run
from test_storages import refused

MIB = 1 << 20


class Subject:
    """The tiny guest db, whose one disk is the image vms/db."""

    def __init__(self, cluster, ceph):
        self.cluster, self.ceph, self.lab = cluster, ceph, cluster.lab
        self.backups = Backups(cluster)
        self.fill("vms/db")
        cluster.run("vm", "add", ceph.guest("db", image="db"), "--wait")

    def fill(self, image, *options):
        (self.lab.shared / "data").write_bytes(os.urandom(12 * MIB) + bytes(4 * MIB))
        self.ceph.rbd("import", "--no-progress", *options, self.lab.shared / "data", image)

    def stop(self):
        self.cluster.run("vm", "stop", "db", "--force", "--wait")

    def start(self):
        self.cluster.run("vm", "start", "db", "--wait")

    def take(self):
        """Returns the MiB that were read for a point, which must equal the image."""
        self.point = self.backups.take("db")
        same = self.backups.disk(self.point) == self.ceph.contents("vms/db")
        assert same, self.point["said"]
        return mib_read(self.point)

    def take_both(self):
        """Of the stopped VM, and then of the running one."""
        stopped = self.take()
        self.start()
        return stopped, self.take()


@pytest.mark.hosts(3)
def test_increments_outlive_moves_and_power_cuts(lab, cluster, ceph):
    ceph.add_storage()
    db = Subject(cluster, ceph)
    assert db.take() == 12 and db.take() == 0
    write(lab, "db", 1, 0)
    cluster.run("vm", "migrate", "db", "--to", "host2" if lab.guests()["db"] == ["host3"] else "host3", "--wait")
    write(lab, "db", 2, 5000)
    assert db.take() == 0.5
    write(lab, "db", 3, 9000)
    [host] = lab.guests()["db"]
    lab.off(host)
    wait_until(lambda: cluster.vms()["db"]["node"] not in ("", host), 3 * PATIENCE, "a failover")
    cluster.wait_running(["db"])
    assert db.take() == 0.25
    assert len(ceph.snapshots("vms/db")) == 1 and len(bitmaps(lab, "db")) <= 2
    run(cluster, "vm snapshot-create db before")
    write(lab, "db", 4, 0)
    assert db.take() == 0.25
    db.stop()
    run(cluster, "vm snapshot-revert db before --yes")
    assert db.take_both() == (12, 12)


@pytest.mark.hosts(1)
def test_points_are_right_whatever_was_done_to_the_image(lab, cluster, ceph):
    """The pool is no storage, so the key is that of the administrator's secret."""
    ceph.run("secret", "host1")
    db = Subject(cluster, ceph)
    db.take()
    for fast_diff in True, False:
        ceph.rbd("snap", "create", "vms/db@mine")
        write(lab, "db", 1, 5000)
        assert db.take() == 0.25
        db.stop()
        ceph.rbd("snap", "rollback", "vms/db@mine")
        assert max(db.take_both()) <= 4
        ceph.rbd("snap", "rm", "vms/db@mine")
        if fast_diff:
            ceph.rbd("feature", "disable", "vms/db", "object-map", "fast-diff")

    db.stop()
    ceph.rbd("resize", "--allow-shrink", "--size", "9300K", "vms/db")
    ceph.rbd("resize", "--size", "16M", "vms/db")
    assert max(db.take_both()) <= 4
    cluster.run("disk", "resize", "db", "vda", "20M")
    write(lab, "db", 2, 18000)
    db.take()
    write(lab, "db", 3, 0)
    ceph.rbd("snap", "purge", "vms/db")
    assert db.take() > 9

    # Another image of that name: a thin clone, even with a snapshot of the basis's name.
    db.stop()
    [basis] = ceph.snapshots("vms/db")
    ceph.rbd("rename", "vms/db", "vms/former")
    db.fill("vms/parent")
    ceph.rbd("snap", "create", "vms/parent@base")
    ceph.rbd("clone", "--rbd-default-clone-format=2", "vms/parent@base", "vms/db")
    ceph.rbd("snap", "create", f"vms/db@{basis}")
    assert min(db.take_both()) >= 12
    db.stop()
    ceph.run("do", "qemu-io", "-f", "raw", "-d", "unmap", "-c", "discard 3M 5M", "rbd:vms/db")
    assert ceph.contents("vms/db")[3 * MIB:8 * MIB].count(0) == 5 * MIB and max(db.take_both()) <= 8
    ceph.rbd("flatten", "vms/db")
    assert db.take() >= 7 and db.take() == 0

    ceph.rbd("feature", "disable", "vms/db", "object-map", "fast-diff", "exclusive-lock")
    assert db.take() >= 7 and "lacks the feature exclusive-lock" in db.point["said"] and not ceph.snapshots("vms/db")
    cluster.run("backups", "target", "remove", "nas", "--yes")
    assert not ceph.snapshots("vms/former") and ceph.snapshots("vms/parent") == ["base"]


@pytest.mark.hosts(1)
def test_no_snapshot_is_left_and_a_hang_pauses_no_guest(lab, cluster, ceph):
    ceph.add_storage()
    db = Subject(cluster, ceph)
    write(lab, "db", 1, 0)
    ceph.rbd("snap", "create", "vms/db@mine")
    db.backups.set_target("--bandwidth", "200K")
    for _ in range(3):
        op = cluster.json("vm", "backup", "db")["op"]
        db.backups.wait_open_job("db")
        cluster.run("op", "cancel", op)
        cluster.wait_settled()
        wait_until(lambda: not db.backups.has_open_job("db"), PATIENCE, "the end of the job")
        assert len(ceph.snapshots("vms/db")) == 2
    db.backups.set_target("--bandwidth", "0")

    ceph.run("hang", "mon")
    command = db.backups.begin("db")
    wait_until(lambda: "rbd-volume tidy" in lab.exec("host1", "ps", "-eo", "args").stdout, PATIENCE, "a call that hangs")
    assert lab.exec("host1", "virsh", "domstate", "db").stdout.strip() == "running"
    write(lab, "db", 2, 0)
    ceph.run("unhang", "mon")
    assert db.backups.disk(db.backups.finish("db", command))[0] == 2

    first = ceph.snapshots("vms/db")
    cluster.run("backups", "target", "add", "far", "/srv/vms/far", "--password-file", "/srv/vms/password")
    cluster.run("vm", "backup", "db", "--target", "far", "--wait")
    assert len(ceph.snapshots("vms/db")) == 3
    cluster.run("backups", "target", "remove", "far", "--yes")
    assert ceph.snapshots("vms/db") == first and db.take() == 0
    cluster.run("vm", "set", "db", "backup_skip=vda")
    db.backups.take("db")
    assert ceph.snapshots("vms/db") == ["mine"]


@pytest.mark.hosts(1)
def test_the_disks_of_a_writing_guest_are_of_one_moment(lab, cluster, ceph):
    ceph.add_storage()
    site = Site(lab, "here")
    guest, backups = Recorder(site, "db"), Backups(cluster)
    boot = guest.listen(site).boot
    for moved in "vda", "vdb":
        cluster.run("disk", "move", "db", moved, "ceph", "--wait")
        for _ in range(3):
            acked = guest.acked(boot)
            point = backups.take("db")
            first, second = (len(records_in(backups.disk(point, disk))) for disk in ("vda", "vdb"))
            assert first - second in (0, 1) and second >= acked
        assert mib_read(point) <= 16, "only the places of the records"

    run(cluster, "disk move db vda /srv/vms")
    run(cluster, "vm stop db --force")

    # The point has writes that its snapshot lacks. Ceph sees no difference after a rollback to that.
    former, image = ceph.images(), ceph.sources("db")[1]
    ceph.rbd("snap", "rollback", f"{image}@{ceph.snapshots(image)[0]}")
    assert len(records_in(backups.disk(backups.take("db"), "vdb"))) == len(records_in(ceph.contents(image))) <= second

    run(cluster, f"vm restore db {point['id']} --replace --purge --storage ceph --start --yes")
    assert guest.listen(site).found == (first, second)
    assert len(ceph.images()) == 2 and not set(former) & set(ceph.images())
    run(cluster, "vm stop db --force")
    assert "its agent answered" in run(cluster, "backups test db")


@pytest.mark.hosts(2)
def test_a_restore_goes_where_the_disks_were_or_where_it_is_sent(lab, cluster, ceph):
    def pooled(vm):
        return [source.startswith("vms/") for source in ceph.sources(vm)]

    ceph.add_storage()
    cluster.run("storage", "add", "files", "/srv/vms")
    db = Subject(cluster, ceph)
    db.stop()
    cluster.run("disk", "add", "db", "4M", "file=/srv/vms/second.qcow2")
    db.start()
    write(lab, "db", 7, 0, disk=1)
    db.take()
    then = ceph.disks("db")
    cluster.run("set", "vm_folder", "/srv/vms")
    refused(cluster, "cannot restore into Ceph", *"vm restore db --as a --instant --storage ceph".split())
    for how, places in (("", [True, False]), ("--storage ceph", [True, True]), ("--storage files --instant", [False, False]),
                        ("--instant", [False, False]), ("--place vda=files --place vdb=ceph", [False, True]),
                        ("--storage ceph --place vdb=files", [True, False]), ("--place vdb=ceph", [True, True])):
        run(cluster, f"vm restore db --as a {how}")
        wait_until(lambda: not list(lab.shared.glob("*.hvm/.filling")), PATIENCE, "whole disks")
        assert pooled("a") == places and ceph.disks("a") == then
        run(cluster, "vm stop a --force")
        run(cluster, "vm remove a --delete-disks --purge --yes")

    write(lab, "db", 8, 0)
    write(lab, "db", 8, 0, disk=1)
    db.stop()
    now = ceph.disks("db")
    with db.backups.damaged("db"):
        refused(cluster, "damaged", *"vm restore db --replace --yes --wait".split())
    assert ceph.images() == ["db"] and ceph.disks("db") == now

    ceph.rbd("snap", "create", "vms/db@mine")
    assert "rbd:vms/db is kept" in run(cluster, "vm restore db --replace --disk vda --yes")
    assert pooled("db") == [True, False] and ceph.disks("db") == [then[0], now[1]] and ceph.contents("vms/db") == now[0]
    run(cluster, "vm restore db --replace --storage files --yes")
    cluster.empty_trash()
    assert ceph.images() == ["db"] and ceph.disks("db") == then


@pytest.mark.hosts(2)
def test_firmware_state_and_seed_come_back_without_a_folder(lab, cluster, ceph):
    prepare(lab, ceph)
    run(cluster, f"vm create db {UEFI} --storage ceph")
    vm = Ovmf(cluster, "db")
    certificate, disks = vm.certificate(), ceph.disks("db")
    vm.write("one")
    run(cluster, "vm stop db --force")
    Backups(cluster).take("db")
    run(cluster, "vm snapshot-create db before")
    refused(cluster, "has snapshots", *"vm restore db --replace --yes --wait".split())
    run(cluster, "vm start db")
    for lines, word in ((["vm restore db --replace --disk vda --delete-snapshots --yes"], "two"),
                        (["vm restore db --replace --yes"], "one"),
                        (["vm remove db --delete-disks --yes", "vm restore db"], "one")):
        vm.write("two")
        for line in "vm stop db --force", *lines, "vm start db":
            run(cluster, line)
        cluster.empty_trash()
        assert (vm.word(), vm.certificate()) == (word, certificate) and ceph.disks("db") == disks and len(ceph.images()) == 2
    run(cluster, "vm stop db --force")
    run(cluster, "vm remove db --delete-disks --yes")
    assert_nothing_left(lab, ceph)


@pytest.mark.hosts(3)
def test_another_host_goes_on_with_the_image_of_a_restore(lab, cluster, ceph):
    def begin():
        op = cluster.json(*"vm restore db --as new --bandwidth 4M".split())["op"]     # a checkpoint after 16 s of 32
        wait_until(ceph.small_files, PATIENCE, "a checkpoint", step=1)
        return op, next(name for name in ceph.images() if name != original)

    def identity():
        return ceph.rados("get", f"rbd_id.{image}", "-")

    ceph.add_storage()
    with open(lab.shared / "sparse.raw", "wb") as file:
        for segment in range(64):
            file.seek(segment * 64 * MIB)
            file.write(os.urandom(2 * MIB))
    run(cluster, "vm create db --memory 32M --storage ceph --image /srv/vms/sparse.raw --stopped")
    [original] = ceph.images()
    Backups(cluster).take("db")
    cluster.run("op", "cancel", begin()[0])
    wait_until(lambda: "new" not in cluster.vms(), 2 * PATIENCE, "the restore is undone")
    assert ceph.images() == [original] and not ceph.small_files()

    op, image = begin()
    [writer], first = ceph.lock_holders(image), identity()
    lab.off(writer)
    cluster.host = next(host for host in lab.hosts if host != writer)
    cluster.wait_node(writer, "offline", 2 * PATIENCE)
    cluster.run("op", "show", op, "--wait", timeout=3 * PATIENCE)
    assert (identity(), ceph.small_files()) == (first, [])
    ceph.rbd("export", "--no-progress", f"vms/{image}", lab.shared / "restored.raw")
    lab.exec(cluster.host, *"qemu-img compare -f raw -F raw /srv/vms/sparse.raw /srv/vms/restored.raw".split())


@pytest.mark.hosts(1)
def test_a_restore_clone_or_import_that_fills_the_pool_fails_and_leaves_nothing(lab, cluster, ceph):
    ceph.run("start", "mgr")
    ceph.add_storage()
    db = Subject(cluster, ceph)
    db.stop()
    db.take()
    lab.exec("host1", *"tc qdisc add dev eth1 root tbf rate 2mbit burst 32k latency 200ms".split())
    for line in ("vm restore db --as new", "vm restore db --replace --yes", "vm clone db new",
                 "vm create new --memory 32M --storage ceph --image /srv/vms/data"):
        op = cluster.json(*line.split())["op"]
        wait_until(lambda: any(map(ceph.lock_holders, set(ceph.images()) - {"db"})), PATIENCE, "the new image is written")
        ceph.ceph("osd", "pool", "set-quota", "vms", "max_bytes", MIB)
        refused(cluster, "pool vms has filled up: raise its quota", "op", "show", op, "--wait")
        assert ceph.images() == ["db"]
        ceph.wait_storage("fails")
        ceph.ceph("osd", "pool", "set-quota", "vms", "max_bytes", 0)
        ceph.wait_storage("shown")
