"""System disks and storages that are full, read-only or slow: no working guest pays for it (I11)."""

import time

import pytest

from labkit import wait_until
from support import EXTRA, bindfs
from test_failed_flush import mount_lun, wait_storages

from .harm import ASK_S, NAMED_S
from .log_disk import STATE, fill_with_reserve, move_log, small_disk
from .partial import LASTS_S, MARKS, guarded_guests, wait_recovered, wait_said
from .ring import commits

pytestmark = MARKS
WHERE = pytest.mark.parametrize("hosts", [["host3"], ["host1", "host2", "host3"]], ids=["one", "all"])
LUN = 'truncate -s 256M "$0/lun"; mkfs.ext4 -q -m 0 -b 4096 "$0/lun"; losetup -f --show "$0/lun"'
SERVER = "/srv/server"
STALL_S = 12    # of each request to a slow disk; longer than lease and watchdog together


@pytest.fixture
def disk(lab, tmp_path):
    """Each host reaches the ext4 in SERVER as EXTRA, through a FUSE process that can be stopped."""
    mount_lun(lab, LUN, tmp_path, SERVER, lab.hosts)
    for host in lab.hosts:
        lab.exec(host, "sh", "-ec", f"mkdir -p {EXTRA}; bindfs -o subtype=glusterfs,entry_timeout=0,attr_timeout=0 {SERVER} {EXTRA}")


def refuse_writes(lab, flag):
    """As after an error of the file system, this also stops those who have a file open."""
    lab.exec("host1", "chattr", "-R", "+i" if flag else "-i", SERVER)


def be_slow(lab, hosts, seconds):
    until = time.monotonic() + seconds
    while time.monotonic() < until:
        for signal, lasts_s in ("STOP", STALL_S), ("CONT", 0.1):
            for host in hosts:
                bindfs(lab, host, signal)
            time.sleep(lasts_s)


# --- the system disk

def logs_in(drill, hosts, folder):
    for host in hosts:
        drill.lab.exec(host, "mkdir", f"{folder}/{host}")
        move_log(drill, host, f"{folder}/{host}")


@pytest.mark.parametrize("full", [1, 2, 3])
def test_system_disks_are_full(drill, full):
    """one, most or all hosts cannot write their logs, not even into the reserve"""
    hosts = drill.lab.hosts[-full:]
    for host in hosts:
        small_disk(drill, host)
    wanted = guarded_guests(drill)
    for host in hosts:
        fill_with_reserve(drill, host)
    assert all(commits(drill.lab, "host1", 601 + i, 15) for i in range(50)) == (full == 1)
    time.sleep(LASTS_S)
    for host in hosts:
        drill.lab.exec(host, "rm", f"{STATE}/fill")
    wait_recovered(drill, wanted)


@WHERE
def test_system_disks_are_read_only(drill, disk, hosts):
    """the disk of the log takes no writes, on one host or on all"""
    logs_in(drill, hosts, SERVER)
    wanted = guarded_guests(drill)
    refuse_writes(drill.lab, True)
    assert commits(drill.lab, "host1", 601, 15) == (len(hosts) == 1)
    time.sleep(LASTS_S)
    refuse_writes(drill.lab, False)
    for host in hosts:
        assert "repair the disk and restart clusterd" in drill.cluster.run("status", host=host, check=False).stdout
        drill.signal(host, "clusterd", "TERM")
    wait_recovered(drill, wanted)
    assert commits(drill.lab, "host1", 602)


@WHERE
def test_system_disks_are_slow(drill, disk, hosts):
    """the disk of the log takes 12 s for a request, on one host or on all, while the cluster has things to decide"""
    logs_in(drill, hosts, EXTRA)
    wanted = guarded_guests(drill)
    with drill.lab.start("host1", "timeout", 2 * LASTS_S, "sh", "-c",
                         "for i in $(seq 601 700); do hvcluster set restart_window_s $i; sleep 1; done"):
        be_slow(drill.lab, hosts, 2 * LASTS_S)
    wait_recovered(drill, wanted)


# --- the guests' storage

def writers(drill, hosts):
    """A Linux guest on each of these, which writes to its thin disk in EXTRA once a second."""
    lab, made = drill.lab, [f"{host}writer" for host in hosts]
    drill.cluster.run("storage", "add", "extra", EXTRA)
    wait_storages(drill.cluster)
    for host, name, path in zip(hosts, made, lab.mkguest(*made)):
        lab.exec(host, "sh", "-ec", f"mv /srv/vms/{name}.img {EXTRA}; fallocate -d {SERVER}/{name}.img;"
                                    f"sed -i 's|/srv/vms/{name}.img|{EXTRA}/{name}.img|' {path}")
        drill.cluster.run("vm", "add", path, "--stopped", "--wait")
        drill.cluster.run("vm", "start", name, "--on", host, "--wait")
    drill.running(*made)
    drill.speak(made)
    return made


def wait_writing(drill, vms):
    def contents(vm):
        return drill.lab.exec("host1", "md5sum", f"{SERVER}/{vm}.img").stdout
    for vm, before in {vm: contents(vm) for vm in vms}.items():
        wait_until(lambda vm=vm, before=before: contents(vm) != before, 60, f"{vm} writes again", step=0.5)


@WHERE
def test_a_storage_is_full(drill, disk, hosts):
    """guests of one host or of all find no room for over a minute: they are named, and go on by themselves"""
    struck = writers(drill, hosts)
    wanted = guarded_guests(drill)
    drill.lab.exec("host1", "sh", "-c", f"fallocate -l 1G {SERVER}/fill; cat /dev/zero >{SERVER}/fill2", check=False)
    wait_until(lambda: all(drill.cluster.vms()[vm]["state"] == "paused" for vm in struck), 60, "the writers are paused", step=1)
    time.sleep(NAMED_S + 2 * ASK_S)
    drill.lab.exec("host1", "sh", "-c", f"rm {SERVER}/fill*")
    wait_recovered(drill, wanted + struck)
    wait_writing(drill, struck)


@WHERE
def test_a_storage_is_read_only(drill, disk, hosts):
    """all writes of guests on one host or on all fail: guests and storage are named, and nothing is killed"""
    struck = writers(drill, hosts)
    wanted = guarded_guests(drill)
    refuse_writes(drill.lab, True)
    for words in *struck, "no longer takes writes":
        wait_said(drill, words)
    time.sleep(LASTS_S)
    refuse_writes(drill.lab, False)
    wait_recovered(drill, wanted + struck)
    wait_writing(drill, struck)


@WHERE
def test_a_storage_is_slow(drill, disk, hosts):
    """the storage takes 12 s for a request, on one host or on all"""
    struck = writers(drill, hosts)
    wanted = guarded_guests(drill)
    be_slow(drill.lab, hosts, 2 * LASTS_S)
    wait_recovered(drill, wanted + struck)
    wait_writing(drill, struck)


@WHERE
def test_a_storage_hangs(drill, disk, hosts):
    """the storage answers nothing for over a minute, on one host or on all: its guests are named, and the others work"""
    struck = writers(drill, hosts)
    wanted = guarded_guests(drill)
    for host in hosts:
        bindfs(drill.lab, host, "STOP")
    time.sleep(NAMED_S + 3 * ASK_S)
    for host in hosts:
        bindfs(drill.lab, host, "CONT")
    wait_recovered(drill, wanted + struck)
    wait_writing(drill, struck)
