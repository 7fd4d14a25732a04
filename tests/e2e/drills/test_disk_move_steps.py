# SPDX-License-Identifier: GPL-2.0-or-later
"""A disk moves, with a kill in each step: each synced record is on the VM's disk afterwards, and no other file is left.

All cases share one lab and one guest. Choose with -k, for example -k "libvirtd and switch".
"""

import itertools
import shutil
from pathlib import Path

import pytest

from ceph_lab import Ceph
from labkit import Cluster, wait_until
from moved_disks import STORAGES, Layered, add_storages, contents, sources, volumes
from snapshots import NAME, SLOW
from test_disk_move_layers import twin_with_nvram

from .ring import one
from .test_snapshot_steps import VICTIMS, kill, lab_with_relay  # noqa: F401

# The steps and moments (job_relay.py) at which the victim dies. A move that reaches abort or undo was cancelled.
EARLY = "check:after", "begin:after", "copy:during", "copy:after", "switch:during", "switch:after"
LATE = "resume:before", "resume:after", "drop:before", "drop:after"
CANCELLED = "abort:before", "undo:before"
# No QEMU runs in the move of a stopped VM. The copy and the switch are one step there.
STOPPED_VICTIMS = [victim for victim in VICTIMS if victim != "qemu"]
STOPPED = "copy:during", "copy:after", "drop:after"


@pytest.fixture(name="db", scope="module")
def guest(lab):
    cluster = Cluster(lab)
    cluster.protect()
    for setting in ("fence_window_s", "quarantine_fences", "restart_window_s"):
        cluster.run("set", setting, 0)
    add_storages(cluster)
    return Layered(cluster, NAME)


def wait_idle(db, state="running", name=NAME):
    """Returns the VM's host."""
    def idle():
        shown = db.cluster.json("vm", "show", name)
        return not shown.get("task") and shown["vm"]["state"] == state and shown["vm"]
    wait_until(lambda: one(db.cluster), SLOW, "all hosts online", step=0.3)
    return wait_until(idle, SLOW, f"{name} is {state} without a task", step=0.3)["node"]


def hold_at(lab, point):
    (lab.shared / "hold").write_text(f"move-{point.replace(':', ' ')}")


def wait_held(lab, point):
    """Returns the file that holds the step, and the step's host."""
    [held] = wait_until(lambda: list(lab.shared.glob("held-*")), SLOW, f"the task reaches {point}", step=0.01)
    return held, held.name.split("-")[1]


def move_until(db, point, *options, target=None):
    hold_at(db.lab, point)
    target = target or next(name for name in STORAGES if f"/{name}/" not in db.disk)
    op = db.cluster.json("disk", "move", NAME, "vda", target, *options)["op"]
    if options:
        wait_until(lambda: db.cluster.json("op", "show", op)["permille"], SLOW, "the copy is under way")
    if point in CANCELLED:
        db.cluster.run("op", "cancel", op)
    return wait_held(db.lab, point)


def kill_and_release(db, held, host, victim):
    db.cluster.host = next(other for other in db.lab.hosts if other != host)
    kill(db, host, victim)
    held.unlink()
    if victim == "host":
        db.cluster.wait_node(host, "offline", timeout=SLOW)
        db.lab.on(host)


def verify_running(db, ceph=None, files=1):
    wait_until(lambda: db.lab.guests().get(NAME), SLOW, "a QEMU runs")
    host = wait_idle(db)
    wait_until(lambda: "running" in db.lab.exec(host, "virsh", "domstate", NAME, check=False).stdout, SLOW, "libvirt has the guest")
    db.write(host)
    db.verify(ceph)
    assert db.disk in volumes(db.lab, ceph) and len(volumes(db.lab, ceph)) == files and db.lab.guests()[NAME] == [host]


@pytest.mark.parametrize("victim", VICTIMS)
@pytest.mark.parametrize("point", EARLY + LATE + CANCELLED)
def test_a_kill_in_a_step(lab, db, victim, point):
    db.do("start")
    former, slow = db.disk, point in ("copy:during", *CANCELLED)
    held, host = move_until(db, point, *["--bandwidth", "64K"] * slow)
    # Writes at the critical moment are the ones that a wrong order loses.
    if point != "switch:during" and "running" in lab.exec(host, "virsh", "domstate", NAME).stdout:
        db.write(host)
    kill_and_release(db, held, host, victim)
    survives = victim not in ("host", "qemu")
    if point == "copy:during" and survives:
        wait_until(lambda: not lab.exec(host, "virsh", "blockjob", NAME, "vda", "--bandwidth", "0", check=False).returncode,
                   SLOW, "the mirror has survived")
    verify_running(db)
    # Within the switch either disk is right.
    if not point.startswith("switch") or victim in ("hypervisord", "clusterd"):
        assert (db.disk != former) == (point in LATE or (survives and point in EARLY))


def test_libvirtd_dies_before_it_has_recorded_a_pivot(lab, db):
    status = f"/run/libvirt/qemu/{NAME}.xml"
    db.do("start")
    held, host = move_until(db, "switch:before")
    db.write(host)
    lab.exec(host, "sh", "-ec", f"virsh suspend {NAME}; cp {status} /run/status; virsh blockjob {NAME} vda --pivot;"
             f"pid=$(pgrep -o -x libvirtd); kill -STOP $pid; cp /run/status {status}; kill -KILL $pid")
    held.unlink()
    verify_running(db)


@pytest.mark.parametrize("victim", ["host", "hypervisord"])
@pytest.mark.parametrize("point", ["copy:during", "copy:after", "drop:before"])
def test_a_kill_while_the_vm_is_stopped(lab, db, victim, point):
    db.do("stop", "--force")
    former = db.disk
    kill_and_release(db, *move_until(db, point), victim)
    wait_idle(db, "stopped")
    db.verify()
    assert contents(lab) == {db.disk} and (db.disk != former) == (victim != "host" or point in LATE)


@pytest.mark.parametrize("victim", VICTIMS)
def test_kills_while_snapshots_move(lab, db, victim):
    db.branch_out()
    files = len(contents(lab))
    for point in "copy:during", "switch:after", "drop:after":
        held, host = move_until(db, point, *["--bandwidth", "4M"] * (point == "copy:during"))
        kill_and_release(db, held, host, victim)
        verify_running(db, files=files)
        assert len({Path(file).parent for file in contents(lab)}) == 1
    db.revert("warm")
    db.do("snapshot-delete", "--all")
    db.sums.clear()


@pytest.mark.parametrize("victim", STOPPED_VICTIMS)
def test_kills_while_the_snapshots_of_a_stopped_vm_move(lab, db, victim):
    db.branch_out()
    db.do("stop", "--force")
    files = len(contents(lab))
    for point in STOPPED:
        former = db.disk
        kill_and_release(db, *move_until(db, point, *["--bandwidth", "4M"] * (point == "copy:during")), victim)
        wait_idle(db, "stopped")
        db.verify()
        assert [Path(file).parent for file in contents(lab)] == [Path(db.disk).parent] * files
        assert (db.disk != former) == (victim != "host" or point in LATE)
    db.revert("warm")
    db.do("snapshot-delete", "--all")
    db.sums.clear()


def test_kills_while_the_nvram_follows(lab, db):
    def files():
        return {file for file in contents(lab) if "/twin-" in file}

    cluster, vm = db.cluster, twin_with_nvram(lab, db.cluster)
    certificate, count = vm.certificate(), len(files())
    for number, (victim, point) in enumerate(itertools.product(STOPPED_VICTIMS, STOPPED), 100):
        former = vm.nvram()
        if len({Path(file).parent for file in files()}) == 1:       # else the former start has failed to move it
            cluster.run("disk", "move", "twin", "all", "new" if "/old/" in former else "old", "--wait")
        vm.write(str(number))
        cluster.run("vm", "stop", "twin", "--force", "--wait")
        hold_at(lab, point)
        cluster.run("vm", "start", "twin")
        kill_and_release(db, *wait_held(lab, point), victim)
        wait_idle(db, name="twin")
        assert (vm.word(), vm.certificate(), len(files())) == (str(number), certificate, count), (victim, point)
        assert (vm.nvram() != former) == (victim != "host" or point in LATE), (victim, point)
    cluster.run("vm", "stop", "twin", "--force", "--wait")
    cluster.run("vm", "remove", "twin", "--delete-disks", "--yes", "--wait")


@pytest.mark.parametrize("victim, moment", [("host", "during"), ("hypervisord", "during"), ("hypervisord", "after")])
def test_a_kill_while_a_detached_branch_becomes_independent(lab, db, victim, moment):
    data = "/srv/vms/old/data.qcow2"
    db.do("stop", "--force")
    db.cluster.run("disk", "add", NAME, "32M", f"file={data}")
    lab.exec("host1", "qemu-io", "-c", "write -P 1 0 32M", data)
    db.do("snapshot-create", "one")
    branch = sources(db.cluster, NAME)["vdb"]
    lab.exec("host1", "qemu-io", "-c", "write -P 2 0 1M", branch)
    db.cluster.run("disk", "remove", NAME, "vdb")
    db.do("snapshot-revert", "one")
    (lab.shared / "hold").write_text(f"snapshot-separate {moment}")
    db.cluster.run("vm", "snapshot-delete", NAME, "--all")
    [held] = wait_until(lambda: list(lab.shared.glob("held-*")), SLOW, "the task reaches the step", step=0.01)
    kill_and_release(db, held, held.name.split("-")[1], victim)
    wait_idle(db, "stopped")
    assert contents(lab) == {db.disk, data, branch}
    db.cluster.run("disk", "remove", NAME, "vdb", "--delete", "--yes")
    assert "failed" not in lab.exec("host1", "qemu-io", "-c", "read -P 2 0 1M", "-c", "read -P 1 1M 31M", branch).stdout
    lab.exec("host1", "rm", branch)


@pytest.fixture(name="pool", scope="module")
def ceph_storage(db):
    if not shutil.which("ceph-osd"):
        pytest.skip("Ceph is not installed: tests/packages/install ceph")
    ceph = Ceph(db.cluster)
    ceph.ceph("config", "set", "osd", "osd_client_watch_timeout", 10)       # an image is deleted only when its dead user is forgotten
    ceph.add_storage()
    return ceph


@pytest.mark.parametrize("victim, point", [("qemu", "copy:after"), ("host", "switch:after"), ("host", "resume:before"),
                                           ("libvirtd", "copy:after")])
@pytest.mark.parametrize("source, target", [("old", "ceph"), ("ceph", "old")])
def test_a_kill_on_the_way_to_and_from_ceph(lab, db, pool, source, target, victim, point):
    pool.wait_storage("shown")
    db.do("start")
    db.move(source, "--force")
    held, host = move_until(db, point, target=target)
    if point == "copy:after":
        db.write(host)
    kill_and_release(db, held, host, victim)
    verify_running(db, pool)
    db.move("new", "--force")
