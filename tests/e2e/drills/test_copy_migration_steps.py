# SPDX-License-Identifier: GPL-2.0-or-later
"""A migration via the VM's copy, with a kill in each step: the VM has each flushed write afterwards, and a copy."""

import signal

import pytest

from labkit import PATIENCE
from support import allow_slow_restarts, boots
from test_copy_migration import check_copy, leave_without_last_writes, migrate_slowly
from test_host_replica import bring_back, old_disks, replicated, wait_replica, wait_round
from test_local_disks import kill_in_phase

from .phases import PHASES, install_hook, processes, send
from .test_matrix import ACTORS, NOBODY

PROGRAMS = "source vm-replica", "target vm-replica"


@pytest.fixture(name="db")
def guest(lab, cluster):
    allow_slow_restarts(cluster)
    for host in lab.hosts:
        install_hook(lab, host)
    return replicated(cluster, options=["--full"])


def ends(db):
    return ("host1", "host2") if db.host() == "host1" else ("host2", "host1")


@pytest.mark.parametrize("actor", [pytest.param(actor, id=actor.replace(" ", "-")) for actor in ACTORS + PROGRAMS if " " in actor])
def test_a_death_in_each_phase_of_libvirt(drill, db, actor):
    """migration via the copy: a death in each phase"""
    for phase in PHASES[:PHASES.index("Confirm")] if actor in PROGRAMS else PHASES:
        if (actor, phase) in NOBODY:
            continue
        kill_in_phase(db, actor, phase, drill.cut)
        check_copy(db)


def test_a_death_before_the_last_writes(drill, lab, cluster, db):
    """migration via the copy: a death when only the last writes are missing"""
    for side, program in (0, "vm-replica"), (1, "vm-replica"), (0, "clusterd"), (1, "hypervisord"), (0, None), (1, None):
        hosts = ends(db)
        keeper = leave_without_last_writes(db, *hosts)
        if program:
            send(processes(lab, hosts[side], program), signal.SIGKILL)
        else:
            drill.cut(hosts[side])
            cluster.wait_node(hosts[side], "offline", 2 * PATIENCE)
        send(keeper, signal.SIGCONT)
        if not program:
            bring_back(cluster, hosts[side])
        host = check_copy(db)
        assert not program or (host, len(boots(lab, "db"))) == (hosts[1], 1)


def test_the_source_dies_and_the_vm_fails_over_with_the_writes_of_its_migration(drill, lab, cluster, db):
    """migration via the copy: power cut of the source, and failover"""
    cluster.run("replica", "set", "db", "--max-loss", "10m")
    migrate_slowly(db, "host1", "host2")
    db.write()
    wait_round(cluster)
    drill.cut("host1")
    cluster.wait_node("host1", "offline", 2 * PATIENCE)
    assert db.check() == "host2" and not old_disks(lab, "host2")
    assert "lacks the writes of up to" in cluster.run("events").stdout
    bring_back(cluster, "host1")
    wait_replica(cluster, old_disks=["host1"])
    cluster.run("replica", "discard", "db", "--yes", "--wait")
    assert check_copy(db) == "host2"
