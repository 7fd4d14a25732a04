"""Daemons that die, stand still, or cannot write: running VMs are not touched, and nobody is fenced but where the
host's own clusterd stays silent for longer than its grace (manager_grace_ms, 10 s) and apart_limit_s."""

import time

import pytest

from labkit import wait_until

from .log_disk import FILL, STATE, fill_with_reserve, small_disk

ROLES = pytest.mark.parametrize("host", ["host1", "host2"], ids=["coordinator", "other"])


def settle(drill, vms):
    drill.all_online()
    drill.speak(vms)
    drill.untouched(vms)


def test_clusterd_is_killed_on_all_hosts_at_once(drill):
    """kill -9 of clusterd on all three hosts at once"""
    vms = drill.guests(3)
    for host in drill.lab.hosts:
        drill.signal(host, "clusterd")
    settle(drill, vms)


@ROLES
def test_clusterd_is_killed_five_times(drill, host):
    """kill -9 of clusterd, five times with a second between"""
    vms = drill.guests(3, on=host)
    for _ in range(5):
        drill.lab.exec(host, "pkill", "-KILL", "-x", "clusterd", check=False)   # it may be dead just now
        time.sleep(1)
    settle(drill, vms)


@ROLES
@pytest.mark.parametrize("seconds", [1, 5])
def test_clusterd_stands_still(drill, host, seconds):
    """clusterd is stopped for less than its grace: nothing happens to its VMs"""
    vms = drill.guests(3, on=host)
    other = "host3"
    drill.cluster.host = other
    assert drill.stand_still(host, "clusterd", seconds)
    settle(drill, vms)


@ROLES
def test_clusterd_stands_still_for_a_minute(drill, host):
    """clusterd is stopped for 60 s, with apart_limit_s: its host is fenced after the grace, once, and its VMs start elsewhere"""
    drill.set(apart_limit_s=1)
    vms = drill.guests(3, on=host)
    drill.cluster.host = "host3"
    drill.must_fence(host)
    assert not drill.stand_still(host, "clusterd", 60)
    drill.speak(vms, elsewhere_than=[host])


def test_clusterd_of_an_empty_host_stands_still_for_a_minute(drill):
    """clusterd of a host without VMs is stopped for 60 s: nothing depends on it, nobody is fenced"""
    vms = drill.guests(2, on="host1")
    assert drill.stand_still("host3", "clusterd", 60)
    settle(drill, vms)


def test_clusterd_stays_dead(drill):
    """clusterd is killed and not started again, with apart_limit_s: its host is fenced after the grace"""
    drill.set(apart_limit_s=1)
    vms = drill.guests(2, on="host3")
    drill.must_fence("host3")
    drill.lab.forbid_restart("host3", "clusterd")
    drill.signal("host3", "clusterd")
    drill.speak(vms, elsewhere_than=["host3"])


def test_everything_but_the_vms_is_killed(drill):
    """kill -9 of clusterd, hypervisord and libvirtd on all hosts, three times"""
    vms = drill.guests(4)
    for _ in range(3):
        for host in drill.lab.hosts:
            drill.lab.exec(host, "pkill", "-KILL", "-x", "clusterd|hypervisord|libvirtd", check=False)
        time.sleep(2)
    settle(drill, vms)


def test_hypervisord_stands_still(drill):
    """hypervisord is stopped for 25 s on a host with VMs: unknown is not dead"""
    vms = drill.guests(3, on="host2")
    drill.stand_still("host2", "hypervisord", 25)
    settle(drill, vms)


def test_hypervisord_is_killed_again_and_again(drill):
    """kill -9 of hypervisord, eight times, while VMs are started and stopped there"""
    vms = drill.guests(3, on="host2")
    for turn in range(8):
        drill.cluster.run("vm", ("stop", "start")[turn % 2], vms[2], "--wait" if turn % 2 else "--force", check=False)
        drill.lab.exec("host2", "pkill", "-KILL", "-x", "hypervisord", check=False)
        time.sleep(1)
    drill.cluster.run("vm", "start", vms[2], check=False)
    drill.all_online()
    drill.speak(vms)
    drill.untouched(vms[:2])


def test_libvirtd_stands_still(drill):
    """libvirtd is stopped for 30 s on a host with VMs: they are left alone, a new one is started elsewhere with --force"""
    vms = drill.guests(3, on="host2")
    drill.signal("host2", "libvirtd", "STOP")
    wait_until(lambda: not drill.cluster.nodes()["host2"]["hypervisor_ok"], 60, "the freeze is noticed")
    [path] = drill.lab.mkguest("late", tiny=True)
    drill.cluster.run("vm", "add", path, "--stopped")
    drill.cluster.run("vm", "start", "late", "--force", "--wait")   # host2 cannot say that it does not run it
    drill.running("late")
    assert drill.where("late") != ["host2"]
    time.sleep(15)
    drill.signal("host2", "libvirtd", "CONT")
    settle(drill, vms + ["late"])


def test_a_vm_dies_behind_a_libvirtd_that_stands_still(drill):
    """libvirtd is stopped, a QEMU there is killed meanwhile: it is started again, once, when that is certain"""
    vms = drill.guests(2, on="host2")
    drill.signal("host2", "libvirtd", "STOP")
    drill.lab.exec("host2", "pkill", "-KILL", "-f", f"guest={vms[0]},")
    time.sleep(20)
    drill.signal("host2", "libvirtd", "CONT")
    drill.all_online()
    drill.speak(vms)
    drill.untouched(vms[1:])


def test_libvirtd_is_killed_under_load(drill):
    """kill -9 of libvirtd on both hosts that start ten VMs, three times meanwhile"""
    vms = drill.guests(10, on="host3", linux=0)
    drill.cut("host3")
    wait_until(lambda: any(set(drill.where(vm)) - {"host3"} for vm in vms), 120, "the first start")
    for _ in range(3):
        for host in ("host1", "host2"):
            drill.lab.exec(host, "pkill", "-KILL", "-x", "libvirtd", check=False)
        time.sleep(1.5)
    drill.speak(vms, elsewhere_than=["host3"])


def test_corosync_is_killed(drill):
    """kill -9 of corosync on a host with VMs: nobody is fenced"""
    vms = drill.guests(3, on="host3")
    drill.signal("host3", "corosync")
    time.sleep(drill.detection + 3)
    drill.speak(vms)
    drill.all_online()


def test_corosync_stands_still_for_a_token_time(drill):
    """corosync is stopped for one token time on a host with VMs, below the token and consensus: nobody notices"""
    vms = drill.guests(3, on="host3")
    assert drill.stand_still("host3", "corosync", drill.token)
    time.sleep(drill.detection + 3)
    settle(drill, vms)


# --- the disk under clusterd's log

def write_something(drill, count=3):
    for value in range(count):
        drill.cluster.run("set", "restart_window_s", str(601 + value))


def test_clusterds_disk_is_full(drill):
    """the disks under clusterd's log are full on two of three hosts: the logs go on in their reserves, and status says it"""
    full = ("host2", "host3")
    vms = drill.guests(3, linux=0)
    for host in full:
        small_disk(drill, host)
        wait_until(lambda host=host: int(drill.lab.exec(host, "du", "-k", f"{STATE}/log.db").stdout.split()[0]) >= 1024, 60, "the reserve")
        drill.lab.exec(host, "sh", "-c", FILL, check=False)
    wait_until(lambda: "log is full" in " ".join(drill.cluster.run("status").stdout.split()), 60, "the condition")
    write_something(drill, 20)
    for host in full:
        drill.lab.exec(host, "rm", f"{STATE}/fill")
    settle(drill, vms)


def test_clusterds_disk_is_full_where_vms_run(drill):
    """the disk under clusterd's log is full on the coordinator, reserve and all: its VMs leave live; freed, it is back by itself"""
    vms = drill.guests(3, on="host1")
    small_disk(drill, "host1")
    fill_with_reserve(drill, "host1")
    write_something(drill)
    drill.speak(vms, elsewhere_than=["host1"])
    drill.untouched(vms)
    refused = drill.cluster.run("vm", "migrate", vms[0], "--to", "host1", check=False)
    assert refused.returncode and "log" in refused.stderr, f"{refused}"
    assert "CANNOT WRITE THE CLUSTER'S LOG" in drill.cluster.run("status").stdout, "status says so"
    write_something(drill)
    drill.lab.exec("host1", "rm", "-f", f"{STATE}/fill")
    wait_until(lambda: "CANNOT WRITE" not in drill.cluster.run("status").stdout, 60, "host1 writes its log again")
    drill.all_online()
    settle(drill, vms)


def fuse_disk(drill, host):
    """clusterd's folder lies on a disk that can fail, or hang."""
    drill.lab.forbid_restart(host, "clusterd")
    drill.signal(host, "clusterd")
    drill.lab.exec(host, "sh", "-ec", f"mkdir -p /run/real; mount --bind {STATE} /run/real")
    drill.lab.start(host, "bindfs", "-f", "-o", "nonempty", "/run/real", STATE)
    wait_until(lambda: "fuse" in drill.lab.exec(host, "findmnt", "-no", "FSTYPE", STATE, check=False).stdout, 60,
               "the disk is mounted")
    drill.lab.allow_restart(host, "clusterd")
    drill.all_online()


def test_clusterds_disk_fails(drill):
    """the disk under clusterd's log answers with errors on a host with VMs: they leave it live, it is not fenced"""
    vms = drill.guests(3, on="host2")
    fuse_disk(drill, "host2")
    drill.signal("host2", "bindfs")
    write_something(drill)
    drill.speak(vms, elsewhere_than=["host2"])
    drill.untouched(vms)
    write_something(drill)


def test_clusterds_disk_hangs_for_five_seconds(drill):
    """the disk under clusterd's log does not answer for 5 s on a host with VMs: they are not touched"""
    vms = drill.guests(3, on="host2")
    fuse_disk(drill, "host2")
    drill.signal("host2", "bindfs", "STOP")
    write_something(drill)
    time.sleep(5)
    drill.signal("host2", "bindfs", "CONT")
    settle(drill, vms)
