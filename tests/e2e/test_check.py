"""`hvcluster check` finds misconfigurations that are really made, one after the other, and nothing else."""

import json
import re
from dataclasses import dataclass

import pytest

from labkit import PATIENCE, Cluster, LabError, wait_until
from machines import init, install
from node_lists import DEFAULT_PINGS, SECOND_LINK, edit_conf
from support import assert_once, boots
from test_clock import LIBRARY
from test_join import join, new_token

pytestmark = pytest.mark.plain      # thousands of short processes, and libfaketime

CONF = "/etc/corosync/corosync.conf"
KEY = "/etc/corosync/authkey"
LIBVIRTD = "/etc/libvirt/libvirtd.conf"
HOOK = "/etc/libvirt/hooks/qemu.d/hvcluster"
DISKS = "/srv/vms/disks"
ALL = ("host1", "host2", "host3")
RESTART_LIBVIRTD = "kill $(cat /run/libvirtd.pid)"


@dataclass
class Fault:
    code: str
    make: str                   # shell commands, run on each host of `on`
    undo: str
    on: tuple = ("host3",)
    node: str = "host3"         # that the finding names
    also: tuple = ()            # other codes that may follow from the fault


def edit(path, command, then="true"):
    return f"cp -p {path} /root/saved; {command} {path}; {then}", f"cp -p /root/saved {path}; {then}"


def firewall(rule):
    return (f"nft 'add table ip t; add chain ip t c {{ type filter hook input priority 0; }}; add rule ip t c {rule}'",
            "nft delete table ip t")


def mount(command, place):
    return f"{command} {place}", f"umount -l {place}"


REJECT = "reject with icmp type admin-prohibited"
# Network faults are made on the second link, so that no host is fenced for them.
QUICK = [
    Fault("host-unreachable", *firewall(f"tcp dport 5420 {REJECT}")),
    Fault("port-join", *firewall("ip saddr 10.77.0.2 tcp dport 5420 reject with tcp reset")),
    Fault("port-libvirt", *firewall("tcp dport 16514 reject with tcp reset")),
    Fault("port-migration", *firewall(f"tcp dport 49152-49215 ip saddr 10.77.0.2 tcp flags == syn {REJECT}")),
    Fault("name-wrong", *edit("/etc/hosts", "sed -i 's/^10.77.0.3 /10.77.0.1 /'"), on=("host2",), also=("tls-handshake",)),
    Fault("mtu-differs", "ip link set eth1 mtu 1400", "ip link set eth1 mtu 1500"),
    # A filter stands in for the switch: corosync hangs in libknet when a veth's MTU is above its peer's.
    Fault("mtu-path", *firewall("iifname eth1 meta l4proto != udp meta length gt 1400 drop")),
    Fault("packet-loss", *firewall("iifname eth1 numgen inc mod 7 0 drop"), also=("corosync-link-down",)),
    Fault("corosync-conf-differs", *edit(CONF, "sed -i 's/token: .*/token: 7000/'")),
    Fault("corosync-link-down", *firewall("udp dport 5406 drop")),
    Fault("corosync-conf-invalid", *edit(CONF, "echo 'totem {' >>")),
    Fault("corosync-unencrypted", *edit(CONF, "sed -i /crypto_/d"), on=ALL),
    Fault("corosync-key-differs", *edit(KEY, "head -c 256 /dev/urandom >"), on=("host1",), node="host1"),
    Fault("corosync-key-exposed", *edit(KEY, "chmod 644")),
    Fault("storage-missing", *mount("mount -t tmpfs none", "/srv/vms")),
    Fault("storage-differs", *mount("mount -t tmpfs none", DISKS)),
    Fault("storage-read-only", *mount(f"mount --bind -o ro {DISKS}", DISKS)),
    Fault("root-squash", *mount(f"bindfs --force-user=nobody -o direct_io,nonempty {DISKS}", DISKS)),
    Fault("disk-local", *mount("mount -t tmpfs none", DISKS), on=ALL, node=""),
    Fault("cpu-differs", *mount("sed 's/ sse2 / /' /proc/cpuinfo >/run/cpu; mount --bind /run/cpu", "/proc/cpuinfo")),
    Fault("tls-off", "hvcluster set migration_tls off", "hvcluster set migration_tls required", node="", also=("port-libvirt",)),
    Fault("disk-lock", "hvcluster set disk_lock lockd", "hvcluster set disk_lock none"),
    Fault("disarmed", "hvcluster disarm", "hvcluster arm", node=""),
]
# These wait for time-outs, or for hypervisord's next look at its host.
SLOW = [
    Fault("storage-slow", *mount(f"bindfs --write-rate=16k -o direct_io,nonempty {DISKS}", DISKS)),
    Fault("storage-hangs", f"bindfs -f -o nonempty {DISKS} {DISKS} >/dev/null 2>&1 & echo $! >/run/bindfs; "
          f"until mountpoint -q {DISKS}; do sleep .1; done; kill -STOP $!", f"kill -CONT $(cat /run/bindfs); umount -l {DISKS}"),
    Fault("host-unreachable", *firewall("tcp dport 5420 drop")),
    Fault("tls-handshake", *edit(LIBVIRTD, """echo 'tls_allowed_dn_list = ["CN=nobody"]' >>""", RESTART_LIBVIRTD)),
    Fault("tls-listener", *edit(LIBVIRTD, "sed -i 's/^listen_tls.*/listen_tls = 0/'", RESTART_LIBVIRTD)),
    Fault("tls-certificate", *edit("/etc/pki/libvirt/clientcert.pem", "rm"), also=("tls-handshake",)),
    Fault("hook-missing", *edit(HOOK, "rm", RESTART_LIBVIRTD)),
    Fault("name-unknown", *edit("/etc/hosts", "sed -i '/ host2$/d'")),
    Fault("host-uuid-same", *edit(LIBVIRTD, """sed -i '1i host_uuid = "03000200-0400-0500-0006-000700080009"'"""), on=ALL[1:]),
    Fault("fence-unverified", "hvcluster fence add host3 spare --level 2 --agent fence_ipmilan $(cat /root/login) "
          "--secret-file password=/root/wrong", "hvcluster fence remove host3 spare"),
    Fault("failover-capacity", "for i in 1 2 3; do hvcluster vm add /srv/vms/big$i.xml --wait; done",
          "for i in 1 2 3; do hvcluster vm stop big$i --force --wait; done"),
]


def findings(lab, *before):
    done = lab.exec("host1", *before, "hvcluster", "check", "--json", check=False)
    report = json.loads(done.stdout)
    assert done.returncode == (1 if report["errors"] else 0), done.stderr
    return report["findings"]


def expect(lab, code=None, node=None, also=(), before=()):
    """Waits for a report with this finding and no unrelated one; without a code, for an empty report."""
    found = []
    if code:
        also = (*also, "vm-unprotected")  # follows from many faults

    def fits():
        found[:] = findings(lab, *before)
        return (all(f["code"] in (code, *also) for f in found) and
                (not code or any((f["code"], f["node"]) == (code, node) for f in found)))
    try:
        wait_until(fits, PATIENCE, f"{code or 'no finding'}", step=0.5)
    except LabError as error:
        raise type(error)(f"{error}: {json.dumps(found, indent=1)}") from None
    for f in found:
        assert f["text"] and f["meaning"] and f["fix"], f
        print(f["code"], f["node"], f["seen_from"], f["text"], "=>", f["fix"])


def wait_no_findings(cluster, *storage):
    """On a busy machine a single check can rightly find the storage slow."""
    def clean():
        done = cluster.run("check", *storage, check=False)
        return done.returncode == 0 and "no findings" in done.stdout
    wait_until(clean, PATIENCE, f"no findings for {storage}", step=0.5)


def try_each(lab, faults):
    """Each report also shows that the finding before it is gone."""
    for fault in faults:
        for host in fault.on:
            lab.exec(host, "sh", "-ec", fault.make)
        expect(lab, fault.code, fault.node, fault.also)
        for host in fault.on:
            lab.exec(host, "sh", "-ec", fault.undo)
    expect(lab)


@pytest.fixture
def sound(lab, cluster):
    """Three hosts with two links and BMCs, a running VM, and a stopped one with a disk."""
    edit_conf(lab, SECOND_LINK + DEFAULT_PINGS)
    running, stopped = lab.mkguest("web1", "db1", tiny=True)
    disk = f"<disk type='file'><driver type='raw' cache='none'/><source file='{DISKS}/db1.img'/><target dev='vdz' bus='virtio'/></disk>"
    lab.exec("host1", "sh", "-ec", f'mkdir {DISKS}; truncate -s 1M {DISKS}/db1.img; sed -i "s|</devices>|{disk}&|" {stopped}')
    cluster.run("vm", "add", running, "--wait")
    cluster.run("vm", "add", stopped, "--stopped")
    expect(lab, "check-incomplete", "")
    cluster.run("pki", "init")  # a token needs a CA on its host; no host joins with this one
    cluster.run("token")
    expect(lab)
    return cluster


@pytest.mark.telling
def test_a_sound_cluster_one_fault_and_the_report(lab, sound):
    wait_until(lambda: sound.run("check", check=False).stdout == "Checked 3 hosts and 1 storage path: no findings.\n", PATIENCE, "one line")
    assert "  10. add a backup target: " in sound.run("check").stderr
    sound.run("backups", "target", "add", "nas", "/srv/vms/backups")
    steps = {step["code"]: step for step in sound.json("check")["open_steps"]}
    assert "backup-target" not in steps and "first-vm" not in steps and "safe-copy" in steps and steps["drill"]["nodes"] == list(ALL)
    sound.run("backups", "target", "remove", "nas", "--yes")
    sound.run("vm", "list", "--wide")
    assert not [host for host in ALL if "agent is not configured" in lab.exec(host, "cat", "/var/log/libvirt/libvirtd.log").stdout]
    assert not list((lab.shared / "disks").glob(".hvcluster-check-*"))
    try_each(lab, QUICK[:1])

    said = sound.run("check", "/srv/<b>", "--html", "/srv/vms/report.html", host="host2", check=False)
    assert said.returncode == 1 and "error storage-missing: host1\n  found: /srv/<b>: No such file" in said.stdout
    page = (lab.shared / "report.html").read_text()
    assert "/srv/&#60;b&#62;" in page and "host3 (10.77.1.3)" in page and not re.search("<b>|<script|src=|href=", page)
    assert "/nowhere/x cannot be written" in sound.run("check", "--html", "/nowhere/x", check=False).stderr
    assert sound.run("check", "relative", check=False).returncode == 7


def test_misconfigurations(lab, sound):
    try_each(lab, QUICK)
    assert_once(lab, sound, ["web1"])
    assert len(boots(lab, "web1")) == 1


@pytest.mark.luns(1)
def test_misconfigurations_that_take_time(lab, sound):
    login = " ".join(f"-o {key}={value}" for key, value in lab.bmc("host3").items() if key != "password")
    lab.exec("host3", "sh", "-c", f"umask 077; echo {login} >/root/login; echo wrong >/root/wrong")
    lab.mkguest("big1", "big2", "big3", tiny=True, mem=sound.nodes()["host1"]["mem_mib"] * 6 // 10, options=("--accel", "qemu"))
    expect(lab, "clock-differs", "host1", before=("env", f"LD_PRELOAD={LIBRARY}", "FAKETIME=+90", "DONT_FAKE_MONOTONIC=1"))
    wait_no_findings(sound, "/dev/lun1")
    for host in ALL:
        lab.exec(host, "ln", "-s", "/tmp" if host == "host2" else "/dev/lun1", "/dev/data")
    assert "storage-differs: host2" in sound.run("check", "/dev/data", check=False).stdout
    for fault in SLOW:  # libvirtd must be back before the next one
        try_each(lab, [fault])
    sound.run("fence", "remove", "host2", "ipmi")
    expect(lab, "fence-missing", "host2")
    lab.off("host3")
    expect(lab, "host-not-ready", "host3", also=("fence-missing", "host-unreachable"))
    expect(lab, "vm-unprotected", "", also=("fence-missing", "host-unreachable", "host-not-ready"))


@pytest.mark.machines
def test_init_and_join_check(lab):
    """A host with another CPU and without the storage is told so before it joins."""
    install(lab, *lab.hosts)
    cluster = Cluster(lab)
    said = init(lab)
    assert "Checked 1 host and 0 storage paths: no findings." in said, said
    said = join(lab, "host2", new_token(said)).stdout
    assert "differs" not in said and not re.findall(r"(?m)^(?:error|warning) (\S+):", said), said
    assert " ".join(said.split()).count("a third host") == 1, said

    lab.exec("host3", "sh", "-ec", "sed 's/ sse2 / /' /proc/cpuinfo >/run/cpu; mount --bind /run/cpu /proc/cpuinfo; "
             "mount -t tmpfs none /srv/vms")
    token = new_token(cluster.run("token").stdout)
    said = lab.exec("host3", "hvcluster", "join", token, stdin="", check=False).stdout  # without --yes it stops at its question
    assert "missing flags: sse2" in said and "storage-differs: host3" in said, said
    assert set(cluster.nodes()) == {"host1", "host2"}
    lab.exec("host3", "umount", "/proc/cpuinfo", "/srv/vms")
    join(lab, "host3", token)
    cluster.protect()
    for host in ALL:
        lab.exec(host, "virsh", "pool-create-as", "vms", "dir", "--target", "/srv/vms")
    expect(lab)
    wait_no_findings(cluster, "pool:vms", "/srv/vms")
    lab.exec("host3", "virsh", "pool-destroy", "vms")
    assert "on host3: virsh pool-start vms" in cluster.run("check", "pool:vms", check=False).stdout
    try_each(lab, [Fault("service-disabled", "systemctl disable clusterd", "systemctl enable clusterd")])
