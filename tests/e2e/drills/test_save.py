"""Each actor dies in the middle of a save and of a restore. The oracle notices a guest that runs twice from one file."""

import signal
import subprocess

from labkit import wait_until

from .drill import SETTLE
from .phases import inside, install_hook, processes, qemus, send

VM = "sleeper"
DAEMONS = ("hypervisord", "clusterd", "libvirtd")


def prepare(drill):
    drill.cluster.host = "host3"
    drill.brakes_off()
    for host in drill.lab.hosts:
        install_hook(drill.lab, host)
        drill.lab.exec(host, "ln", "-s", "/srv/vms", "/var/lib/hvcluster/saved")
    drill.cluster.run("vm", "add", *drill.lab.mkguest("--full", VM), "--stopped")
    drill.cluster.run("rule", "add", "away", "ban", VM, "host3")
    drill.cluster.run("vm", "start", VM, "--wait")
    drill.running(VM)
    settle(drill)


def settle(drill):
    drill.all_online()
    drill.cluster.wait_running([VM], SETTLE)
    drill.speak([VM])
    assert not list(drill.lab.shared.glob("*.save"))


def kill(drill, host, actor):
    if actor == "power":
        drill.cut(host)
        return
    pids = qemus(drill.lab, host, VM) if actor == "QEMU" else processes(drill.lab, host, actor)
    assert pids, f"no {actor} on {host}"
    send(pids, signal.SIGKILL)


def kill_in_save(drill, actor):
    """Holds the save by stopping the helper through which libvirt writes the file. True: the VM was saved."""
    [host] = drill.where(VM)
    with drill.lab.start("host3", "hvcluster", "vm", "save", VM, "--wait", stdout=subprocess.DEVNULL) as command:
        writers = wait_until(lambda: processes(drill.lab, host, "libvirt_iohelper"), 60, "the file is written", step=0.001)
        send(writers, signal.SIGSTOP)
        kill(drill, host, actor)
        send(writers, signal.SIGCONT)
        return command.wait(SETTLE) == 0


def test_deaths_in_a_save(drill):
    """each daemon, QEMU and the host die while a VM is saved"""
    prepare(drill)
    for actor in (*DAEMONS, "QEMU", "power"):
        boots = drill.boots(VM)
        saved = kill_in_save(drill, actor)
        assert saved == (drill.cluster.vms()[VM]["state"] == "saved")
        assert saved or actor not in ("hypervisord", "clusterd")
        if saved:
            drill.cluster.run("vm", "start", VM)
        settle(drill)
        assert (drill.boots(VM) == boots) == (saved or actor in DAEMONS), actor
        drill.note(f"{actor} dies in a save: {'saved' if saved else 'not saved'}")
    drill.on(*drill.dark())


def test_deaths_in_a_restore(drill):
    """each daemon, QEMU and the host die while a VM is restored, and QEMU after it"""
    prepare(drill)
    boots = drill.boots(VM)
    hold = inside(drill.lab, "host1", f"/run/hold/{VM}.started.begin")
    there = hold.with_name(hold.name + ".there")
    hold.parent.mkdir()
    for actor in (*DAEMONS, "QEMU", "power"):
        drill.cluster.run("vm", "save", VM, "--wait")
        hold.touch()
        drill.cluster.run("vm", "start", VM, "host1")
        wait_until(there.exists, 60, "QEMU has read the file")
        there.unlink()
        kill(drill, "host1", actor)
        if actor != "power":
            hold.unlink()
        settle(drill)
        assert drill.boots(VM) == boots, actor
    drill.on("host1")
    kill(drill, "host2", "QEMU")
    wait_until(lambda: drill.boots(VM) != boots, SETTLE, "the guest boots")
    settle(drill)
