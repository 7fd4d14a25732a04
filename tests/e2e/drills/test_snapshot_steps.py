"""Snapshot, merge and revert, with a kill in each step: the guest's synced files are all there afterwards.

All cases share one lab and one guest. Choose with -k, for example -k "libvirtd and merge".
"""

import itertools
import shutil
from pathlib import Path

import pytest

from conftest import SANITIZERS, lab_name, running, sanitized
from labkit import Cluster, Lab, wait_until
from snapshots import NAME, SLOW, Guest

from .ring import one

COMMANDS = {"create": "create new", "memory": "create new --with-memory", "merge": "delete old", "middle": "delete old",
            "revert": "revert old"}
# An operation, and the jobs and moments (job_relay.py) at which the victim dies, one after the other. Capitals: no step's own job.
# Where the guest dies, it has fresh writes only at the first point, because waiting for each boot would double the time.
CASES = [line.split() for line in """
    create inspect:after,prepare:after
    create take:before
    create take:during
    create take:after
    memory take:during
    memory take:after
    merge inspect:after,remove:after,commit:after
    merge commit:during,pivot:before
    merge pivot:during
    merge pivot:after,resume:after
    merge resume:before,remove:before
    middle commit:during
    middle commit:after,rebase:after
    revert inspect:after,branch:after,switch:after
    revert DESTROY:before,START:after
    revert RESUME:after
    revert remove:after
""".strip().splitlines()]
VICTIMS = ("host", "qemu", "libvirtd", "hypervisord", "clusterd")
# QEMU dies once in a case, because the next step may find none. No QEMU runs in the step "switch".
MATRIX = [(victim, operation, part) for victim in VICTIMS for operation, points in CASES
          for part in (points.split(",") if victim == "qemu" else [points]) if part != "switch:after"]
STEMS = (f"w{number}" for number in itertools.count())


@pytest.fixture(name="lab", scope="module")
def lab_with_relay(tmp_path_factory, build):
    folder = tmp_path_factory.mktemp("build")
    for part in ("cli", "clusterd", "libexec"):
        shutil.copytree(build / part, folder / part, ignore=shutil.ignore_patterns("*.o", ".deps"))
    shutil.copytree(folder / "libexec", folder / "real")
    shutil.copy(Path(__file__).with_name("job_relay.py"), folder / "libexec/hypervisord")
    folder.chmod(0o755)
    with running(Lab(lab_name(), bindir=folder, token=3000, env=SANITIZERS if sanitized() else ""), 3) as lab:
        yield lab


@pytest.fixture(name="db", scope="module")
def guest(lab):
    cluster = Cluster(lab)
    cluster.protect()
    for setting in ("fence_window_s", "quarantine_fences", "restart_window_s"):
        cluster.run("set", setting, 0)
    return Guest(cluster)


def arm(lab, point):
    job, moment = point.split(":")
    (lab.shared / "hold").write_text(f"{job.lower() if job.isupper() else 'snapshot-' + job} {moment}")


def kill(db, host, victim):
    if victim == "host":
        db.cluster.host = next(other for other in db.lab.hosts if other != host)
        db.lab.off(host)
    else:
        pid = f"cat /run/libvirt/qemu/{NAME}.pid" if victim == "qemu" else f"pgrep -o -x {victim}"
        db.lab.exec(host, "sh", "-c", f"kill -KILL $({pid})")


def run_with_kills(db, command, victim, points, stem):
    lab = db.lab
    arm(lab, points[0])
    db.cluster.run("vm", f"snapshot-{command[0]}", NAME, *command[1:])
    for point, following in itertools.zip_longest(points, points[1:]):
        held = wait_until(lambda: list(lab.shared.glob("held-*")), SLOW, f"the task reaches {point}", step=0.02)[0]
        host = held.name.split("-")[1]
        # Writes at the critical moment are the ones that a wrong order loses.
        if stem and "during" not in point and "running" in lab.exec(host, "virsh", "domstate", NAME).stdout:
            db.wait_synced(stem)
        if following:
            arm(lab, following)
        kill(db, host, victim)
        held.unlink()
        stem = None if victim in ("qemu", "host") else stem
        if victim == "host":
            db.cluster.wait_node(host, "offline", timeout=SLOW)
            lab.on(host)
        wait_until(lambda: one(db.cluster), SLOW, "all hosts online", step=0.3)     # not at rest: the task goes on


@pytest.mark.parametrize("victim, operation, points", MATRIX)
def test_a_kill_in_a_step(lab, db, victim, operation, points):
    stem = next(STEMS)
    db.cluster.host = next(host for host in lab.hosts if host != db.host)
    db.write(stem)
    expected = db.files()
    if operation in ("merge", "middle", "revert"):
        db.snapshot("create", "old", *(["--with-memory"] if operation == "revert" else []))
        db.write(stem + "-later")
    if operation != "revert":
        db.start_writer(stem)
    if operation == "middle":
        db.snapshot("create", "new")

    run_with_kills(db, COMMANDS[operation].split(), victim, points.split(","), stem if operation != "revert" else None)
    db.wait()
    db.run("rm -f /writing")
    merges = operation in ("merge", "middle")
    expected |= db.synced(stem) | ({stem + "-later"} if merges else set())
    found, names = db.files(), set(db.snapshots())
    db.snapshot("delete", "--all")

    assert expected <= found and (operation != "revert" or expected == found)
    assert found <= db.files() and db.second_disk() == stem + ("-later" if merges else "")
    assert lab.guests()[NAME] == [db.host] and not db.snapshot_files()
    # The death of libvirtd may fail a snapshot; so may the VM's, if its memory is wanted. Everything else is finished.
    may_fail = (victim, points) == ("libvirtd", "take:during") or (operation == "memory" and victim in ("qemu", "host"))
    # A revert keeps the former state if its start has failed, or is not known to have succeeded.
    if ("START" in points and victim != "clusterd") or ("RESUME" in points and victim in ("qemu", "host")):
        names.discard("before-revert")
    assert names == {"merge": set(), "revert": {"old"}}.get(operation, {"new"}) or (may_fail and not names)
    db.run("rm -f /data/f/*-*")


@pytest.mark.parametrize("damage", ["", "s/ job=.active-commit./ job=\"\"/"], ids=["stale", "unreadable"])
def test_libvirtd_dies_before_it_has_recorded_a_pivot(lab, db, damage):
    """QEMU is on the base. The next libvirtd names the overlay, or loses the domain. A kill rarely hits these moments."""
    status = f"/run/libvirt/qemu/{NAME}.xml"
    db.snapshot("create", "old")
    db.write("before-pivot")
    arm(lab, "pivot:before")
    db.cluster.run("vm", "snapshot-delete", NAME, "old")
    [held] = wait_until(lambda: list(lab.shared.glob("held-*")), SLOW, "the task reaches the pivot")
    lab.exec(db.host, "sh", "-ec", f"virsh suspend {NAME}; cp {status} /run/status; virsh blockjob {NAME} vda --pivot;"
             f"pid=$(pgrep -o -x libvirtd); kill -STOP $pid; sed '{damage}' /run/status >{status}; kill -KILL $pid")
    held.unlink()
    db.wait()
    db.write("after-pivot")
    db.cluster.run("vm", "stop", NAME, "--force", "--wait")
    db.cluster.run("vm", "start", NAME, "--wait")
    db.wait()
    assert {"before-pivot", "after-pivot"} <= db.files() and not db.snapshot_files()
    db.run("rm -f /data/f/*-pivot; sync")
