"""The migration matrix: each actor of a live migration dies in each phase of it (phases.py).

A drill is a row: one actor, all phases, one after the other in one lab. Besides what the oracle says of every drill:
the command ends and says what is true, the VM speaks again, and no host is fenced for a daemon's or a QEMU's death.
"""

import signal
import subprocess
import time

import pytest

from labkit import wait_until
from support import qemu_starts

from .partial import wait_said
from .phases import PHASES, Hold, Missed, found, install_hook, lose, processes, qemus, send
from .ring import wait_one

# source host and target host (power), both libvirtds, both hypervisords, both clusterds (one of the two is the
# coordinator, in turn), both QEMUs, the network between the two libvirtds and QEMUs; and, to compare with, nobody.
ACTORS = ("source power", "target power", "source libvirtd", "target libvirtd", "source hypervisord", "target hypervisord",
          "source clusterd", "target clusterd", "source QEMU", "target QEMU", "network", "nobody")
# Who is not there (yet, any more) cannot die.
NOBODY = {("source QEMU", "Confirm"), ("source QEMU", "Resume"), ("target QEMU", "Begin")}
# libvirt needs 30 s to see it: only where it matters. In `Answer` two copies are whole, and neither is told of the other.
CUT_IN = ("Perform", "Answer", "Resume")
LINK = "tcp sport { 16514, 49152-49215 }"
ENDS = 240      # a command ends within; two minutes are not enough where nothing comes through
BEAT = 0.5      # the guest speaks twice a second


def rows():
    for actor in ACTORS:
        phases = CUT_IN if actor == "network" else PHASES
        yield pytest.param(actor, [p for p in phases if (actor, p) not in NOBODY], id=actor.replace(" ", "-"))


class Matrix:
    """The guest that moves, the one that does not, and what a cell needs to know."""

    def __init__(self, drill):
        self.drill, self.lab, self.cluster = drill, drill.lab, drill.cluster
        self.cluster.host = "host3"
        drill.brakes_off()
        drill.set(after_fence="on")
        for host in self.lab.hosts:
            install_hook(self.lab, host)
        [self.stayer] = drill.guests(1, on="host3", linux=0, stem="stayer")
        self.mover = "mover"
        self.cluster.add(*self.lab.mkguest("--full", self.mover))
        drill.running(self.mover)
        drill.speak([self.mover])

    def place(self, host):
        wait_one(self.cluster)
        if self.drill.where(self.mover) != [host]:
            self.cluster.run("vm", "migrate", self.mover, "--to", host, "--wait")
        self.drill.speak([self.mover])
        assert self.drill.where(self.mover) == [host]

    def kill(self, actor, source, target):
        side, _, what = actor.partition(" ")
        host = source if side == "source" else target
        if what == "power":
            self.drill.cut(host)
        elif what == "QEMU":
            self.send_kill(qemus(self.lab, host, self.mover), actor)
        elif what:
            self.send_kill(processes(self.lab, host, what), actor)
        elif actor == "network":
            lose(self.lab, target, LINK, "cut")

    @staticmethod
    def send_kill(pids, actor):
        assert pids, f"no {actor} to kill"
        send(pids, signal.SIGKILL)

    def silence(self, since):
        heard = [h.t for h in self.drill.record().heard[self.mover]]
        times = [max(t for t in heard if t <= since)] + [t for t in heard if t > since]
        return max(b - a for a, b in zip(times, times[1:])) - BEAT

    def agreed(self):
        vm = self.cluster.vms().get(self.mover, {})
        return vm.get("state") == "running" and self.drill.where(self.mover) == [vm["node"]]

    def cell(self, actor, phase, source, target):
        """One death; returns what to write down."""
        self.place(source)
        boots, since = self.drill.boots(self.mover), time.time()
        hold = Hold(self.lab, self.mover, source, target, phase)
        command = self.lab.start("host3", "hvcluster", "vm", "migrate", self.mover, "--to", target, "--wait",
                                 stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        try:
            try:
                hold.until_there()
                at = time.time()
                self.kill(actor, source, target)
            except Missed:      # nobody has died: it arrives
                hold.let_go()
                command.communicate(timeout=ENDS)
                raise
            finally:
                hold.let_go()
            said, _ = command.communicate(timeout=ENDS)
            ended = time.time()
            there = self.drill.where(self.mover)
        finally:
            if actor == "network":
                found(self.lab, target, "cut")
        self.drill.speak([self.mover])
        if actor.endswith("power"):     # nobody fences it, and switches it on, when nothing depended on it any more
            for host in self.drill.dark():
                self.lab.on(host)
        wait_until(self.agreed, 90, "the cluster says where it is")
        anew = self.drill.boots(self.mover)[len(boots):]
        home = self.drill.where(self.mover)
        assert len(anew) <= 1, f"started more than once: {anew}"
        if command.returncode == 0:
            assert target in there + home, f"not there, but the command said: {said}"
        else:
            assert anew or home != [target], f"it has arrived, but the command said: {said}"
        how = f"started anew {qemu_starts(self.lab)[self.mover] - at:.1f} s later" if anew else "the same boot"
        words = said.strip().splitlines()
        text = "migrated" if command.returncode == 0 else next(w for w in words if "not migrated" in w).split(": ", 2)[2]
        return f"{actor} | {phase} | {'target' if home == [target] else 'source' if home == [source] else 'third'}, {how}" \
               f" | {max(self.silence(since), 0):.1f} s | {text[:90]} | {ended - at:.1f} s"

    def hit(self, *words):
        """A cell whose phase was hit: on a busy machine it may pass unseen."""
        for _ in range(2):
            try:
                return self.cell(*words)
            except Missed as missed:
                self.drill.note(f"(once more: {missed})")
        return self.cell(*words)


@pytest.mark.parametrize("actor,phases", rows())
def test_migration_matrix(drill, actor, phases):
    """dies in each phase of a live migration, one after the other"""
    matrix = Matrix(drill)
    drill.note("MATRIX | who dies | in | where it runs then | silent for | the command said | after")
    for turn, phase in enumerate(phases):
        source, target = ("host1", "host2") if turn % 2 else ("host2", "host1")
        drill.note("MATRIX | " + matrix.hit(actor, phase, source, target))
    wait_one(drill.cluster)
    drill.untouched([matrix.stayer])


@pytest.mark.parametrize("phase,stuck", [("Perform", False), ("Perform", True), ("Greet", False)])
def test_a_half_arrived_copy_does_not_delay_the_failover(drill, phase, stuck):
    """power cut of a migration's source, while the target's QEMU waits for data or does not react at all"""
    matrix = Matrix(drill)
    matrix.place("host1")
    hold = Hold(drill.lab, matrix.mover, "host1", "host2", phase)
    try:
        drill.cluster.run("vm", "migrate", matrix.mover, "--to", "host2")
        hold.until_there()
        if stuck:
            send(qemus(drill.lab, "host2", matrix.mover), signal.SIGSTOP)
        drill.cut("host1")
    finally:
        hold.let_go()
    drill.speak([matrix.mover])
    wait_until(matrix.agreed, 60, "the cluster says where the VM is")
    report = drill.cluster.report()
    waited = (report["vms"][0]["decided_us"] - report["fenced_us"]) / 1e6
    drill.note(f"the start was decided {waited:.1f} s after the proof")
    assert waited < 9, "libvirt's own patience with QEMU is 10 s"
    wait_one(drill.cluster)


def paused_s(matrix):
    """The latest outage, as `vm history` has it."""
    return matrix.cluster.json("vm", "history", matrix.mover)["outages"][0]["duration_ms"] / 1000


def migrate_without(matrix, phase, host, program):
    """A daemon dies in that phase of a migration from host1 to host2, and stays dead. Returns when."""
    matrix.place("host1")
    hold = Hold(matrix.lab, matrix.mover, "host1", "host2", phase)
    try:
        matrix.cluster.run("vm", "migrate", matrix.mover, "--to", "host2")
        hold.until_there()
        since = time.time()
        matrix.lab.end_service(host, program)
    finally:
        hold.let_go()
    return since


@pytest.mark.parametrize("program,phases", [("clusterd", ("Prepare", "Perform", "Finish", "Confirm")), ("corosync", ("Finish",))],
                         ids=["clusterd", "corosync"])
def test_a_guest_goes_on_while_its_source_is_apart(drill, program, phases):
    """a daemon of a migration's source dies in each phase, and stays dead: the same boot of the guest goes on at the target"""
    matrix = Matrix(drill)
    drill.guests(1, on="host1", linux=0, stem="keeps")    # or host1 would be given up
    boots = drill.boots(matrix.mover)
    for phase in phases:
        since = migrate_without(matrix, phase, "host1", program)
        wait_until(lambda: matrix.agreed() and drill.where(matrix.mover) == ["host2"], 60, f"{phase}: it runs on host2")
        drill.speak([matrix.mover])
        silent, counted = matrix.silence(since), paused_s(matrix)
        drill.note(f"{phase}: silent for {silent:.1f} s, and the history has {counted:.1f} s")
        assert drill.cluster.nodes()["host1"]["state"] == "manager-down" and drill.boots(matrix.mover) == boots
        assert phase in ("Finish", "Confirm") or abs(silent - counted) < 2      # those two hold the guest themselves
        drill.lab.allow_restart("host1", program)
    wait_one(drill.cluster)


def test_a_pause_that_nobody_watched_is_named_and_counted(drill):
    """a migration ends while its source has no clusterd and no proof: the guest waits, and the history has all of its pause"""
    matrix = Matrix(drill)
    drill.guests(1, on="host1", linux=0, stem="keeps")
    matrix.place("host1")
    readers = processes(drill.lab, "host1", "disk-reader")
    send(readers, signal.SIGSTOP)
    since = migrate_without(matrix, "Perform", "host1", "clusterd")
    wait_until(lambda: not qemus(drill.lab, "host1", matrix.mover), 60, "the guest has left")
    wait_said(drill, f"VM {matrix.mover} may stay paused")
    time.sleep(10)
    assert drill.cluster.vms()[matrix.mover]["state"] == "migrating", "a guest that is missing at its source proves nothing"
    drill.lab.allow_restart("host1", "clusterd")
    wait_until(matrix.agreed, 60, "it runs again")
    send(readers, signal.SIGCONT)
    drill.speak([matrix.mover])
    assert paused_s(matrix) > 10 and abs(matrix.silence(since) - paused_s(matrix)) < 2
    wait_one(drill.cluster)
