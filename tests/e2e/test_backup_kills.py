"""A program or a host dies in each step of a backup and of a restore, and in a prune."""

import itertools

import pytest

from backups import Backups, add_tiny, contents, disk_file, write
from holds import Hold
from labkit import PATIENCE, wait_until
from support import allow_slow_restarts, assert_alive, restart_daemon

VM = "web"
VICTIMS = ["writer", "hypervisord", "clusterd", "qemu", "host"]
pytestmark = [pytest.mark.hosts(2), pytest.mark.needs("tests/integration/vm_backup_faulty")]


class Scene:
    """A running VM with two points. One pack has data of the second point, and nothing that a plan reads."""

    def __init__(self, lab, cluster, victim):
        self.lab, self.cluster, self.victim = lab, cluster, victim
        self.bytes = itertools.count(1)
        allow_slow_restarts(cluster)
        self.backups = Backups(cluster)
        add_tiny(cluster, VM)
        cluster.run("vm", "set", VM, "stop_timeout_s=1")
        self.held = []
        self.take()
        self.change(range(12))
        self.pack = self.take()

    def packs(self):
        return set(self.backups.folder.glob(f"{self.cluster.vms()[VM]['uuid']}/data/*/*"))

    def change(self, chunks):
        for chunk in chunks:
            write(self.lab, VM, next(self.bytes), 256 * chunk)
        return contents(self.cluster, VM)

    def take(self):
        """Returns the largest new pack."""
        before = self.packs()
        self.held.append((self.backups.take(VM), contents(self.cluster, VM)))
        return max(self.packs() - before, key=lambda pack: pack.stat().st_size)

    def kill_in(self, hold, *command):
        """Returns when the cluster has nothing more to do."""
        lab, cluster = self.lab, self.cluster
        cluster.run(*command)
        host = hold.host()
        hold.spare_later_runs()
        cluster.host = next(other for other in lab.hosts if other != host)
        if self.victim == "writer":
            lab.signal(host, hold.program)
        elif self.victim == "qemu":
            lab.signal(lab.guests()[VM][0], "qemu-system-x86")
        elif self.victim == "host":
            lab.off(host)
            cluster.wait_node(host, "offline", 2 * PATIENCE)
            lab.on(host)
            cluster.wait_node(host, "online")
        else:
            restart_daemon(lab, host, self.victim)
        hold.release()
        cluster.wait_settled(3 * PATIENCE)

    def folders(self):
        return {f"/srv/vms/{folder.name}" for folder in self.lab.shared.glob("*.hvm")}

    def assert_points_are_whole(self):
        self.backups.check(self.held[0][0])
        assert [self.backups.disk(point) == then for point, then in self.held] == [True] * len(self.held)


@pytest.mark.parametrize("victim", VICTIMS)
def test_a_restore_in_place_and_the_death_of(lab, cluster, victim):
    scene = Scene(lab, cluster, victim)
    point, then = scene.held[-1]
    command = "vm", "restore", VM, point["id"], "--replace", "--stop", "--start"
    steps = ["begin", "check-shared", "restore", "ready", "drop"]
    for step in steps[:3] if victim == "qemu" else steps:       # the VM is stopped for the last two
        now, old_file = scene.change([0]), disk_file(cluster, VM)
        scene.kill_in(Hold(lab, step, scene.pack.name if step == "restore" else ""), *command)
        cluster.wait_running([VM])
        if victim == "writer" and step not in ("restore", "drop"):
            assert (contents(cluster, VM) == now, disk_file(cluster, VM)) == (True, old_file), step
            assert scene.folders() <= {old_file.rpartition("/")[0]}, step
            cluster.run(*command, "--wait")
        assert contents(cluster, VM) == then, step
        assert scene.folders() == {disk_file(cluster, VM).rpartition("/")[0]} and not (lab.shared / f"{VM}.qcow2").exists(), step
    assert_alive(lab, [VM])
    scene.take()
    scene.assert_points_are_whole()


@pytest.mark.parametrize("victim", [victim for victim in VICTIMS if victim != "qemu"])      # a copy has none yet
def test_a_restore_as_a_copy_and_the_death_of(lab, cluster, victim):
    scene = Scene(lab, cluster, victim)
    point, then = scene.held[-1]
    for number, step in enumerate(["begin", "check-shared", "restore"], 1):
        name = f"copy{number}"
        command = "vm", "restore", VM, point["id"], "--as", name, "--folder", "/srv/vms"
        scene.kill_in(Hold(lab, step, scene.pack.name if step == "restore" else ""), *command)
        if (victim == "writer" and step != "restore") or (victim, step) == ("host", "begin"):       # no other host takes that step over
            assert name not in cluster.vms() and len(scene.folders()) == number - 1, step
            cluster.run(*command, "--wait")
        assert contents(cluster, name) == then and len(scene.folders()) == number, step
    scene.assert_points_are_whole()


@pytest.mark.parametrize("victim", VICTIMS)
def test_a_prune_and_the_death_of(lab, cluster, victim):
    scene = Scene(lab, cluster, victim)
    cluster.run("backups", "job", "add", "last", VM, "--schedule", "2099-01-01", "--keep-last", 1)
    scene.change(range(12))
    before = scene.packs()
    cluster.run("backups", "job", "run", "last", "--wait")
    pack = max(scene.packs() - before, key=lambda file: file.stat().st_size)

    # The job's next point needs a sixth of that pack, so the prune has to read it.
    now = scene.change(range(10))
    scene.kill_in(Hold(lab, "work", pack.name), "backups", "job", "run", "last")
    wait_until(lambda: not pack.exists(), PATIENCE, "the pack is pruned")
    *earlier, last = scene.backups.points(VM)
    assert [point["id"] for point in earlier] == [point["id"] for point, _ in scene.held]
    assert cluster.json("backups", "status", VM)["vms"][0]["state"] == "ok"
    scene.held.append((last, now))
    cluster.wait_running([VM])
    scene.change([0])
    scene.take()
    scene.assert_points_are_whole()


@pytest.mark.parametrize("victim", VICTIMS)
def test_each_step_of_a_backup_and_the_death_of(lab, cluster, victim):
    scene = Scene(lab, cluster, victim)
    # Before the first pack, between the new bitmap and its basis, and before the draft becomes a point.
    for file in ">/data/", ">.basis", ">/snapshots/":
        now = scene.change([0, 20])
        scene.kill_in(Hold(lab, "work", file), "vm", "backup", VM)
        *earlier, last = scene.backups.points(VM)
        assert [point["id"] for point in earlier] == [point["id"] for point, _ in scene.held], file
        scene.held.append((last, now))
        cluster.wait_running([VM])
    scene.change([1])
    scene.take()
    scene.assert_points_are_whole()
