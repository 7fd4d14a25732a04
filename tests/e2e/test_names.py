"""Live migrations between hosts whose names lead nowhere, as Debian's installer leaves /etc/hosts."""

import re
from pathlib import Path

import pytest

from labkit import PATIENCE, Cluster, LabError, wait_until
from support import add_guests, assert_once, boots, restart_libvirtd
from test_stock import certify


def forget_names(lab, cluster):
    """Each host knows its own name only, as 127.0.1.1, and libvirt has no address for migrations."""
    for i, host in enumerate(lab.hosts, 1):
        etc = Path(lab.run("path", host).strip()) / "etc"
        names = re.sub(r"(?m)^10\.77\.0\.\d+ .*\n", "", lab.exec(host, "cat", "/etc/hosts").stdout)
        lab.exec(host, "sh", "-c", "cat >/etc/hosts", stdin=f"127.0.1.1 {host}.example.com {host}\n{names}")
        lab.exec(host, "sed", "-i", "/^migration_/d", "/etc/libvirt/qemu.conf")
        assert f"10.77.0.{i}" in (etc / "corosync/corosync.conf").read_text()
        restart_libvirtd(lab, cluster, host)


def warned(cluster, text):
    return any(text in str(warning) for warning in cluster.status()["warnings"])


@pytest.mark.hosts(2)
def test_hosts_that_do_not_know_each_others_names(lab, cluster):
    add_guests(lab, cluster, ["vm01"], on="host1")
    forget_names(lab, cluster)
    wait_until(lambda: warned(cluster, "it does not know the name host2"), PATIENCE, "status names the host")
    certify(lab)
    for host in lab.hosts:
        restart_libvirtd(lab, cluster, host)
    wait_until(lambda: not warned(cluster, "does not know the name"), PATIENCE, "the addresses are enough")
    for target in ("host2", "host1"):
        cluster.run("vm", "migrate", "vm01", "--to", target, "--wait")
    assert_once(lab, cluster, ["vm01"])
    assert len(boots(lab, "vm01")) == 1


def rename_nodes(lab):
    """Another cluster on the same hosts, whose corosync.conf has their full names."""
    for host in lab.hosts:
        for program in ("clusterd", "corosync"):
            lab.forbid_restart(host, program)
            lab.signal(host, program)
    for host in lab.hosts:
        lab.exec(host, "sed", "-i", r"s/name: host.$/&.example.org/", "/etc/corosync/corosync.conf")
        lab.exec(host, "sh", "-c", "rm -rf /var/lib/hvcluster/*")
    for host in lab.hosts:
        for program in ("corosync", "clusterd"):
            lab.allow_restart(host, program)


def online(cluster):
    try:
        return [node["name"] for node in cluster.status()["nodes"] if node["state"] == "online"]
    except (LabError, ValueError):
        return []


@pytest.mark.hosts(2)
def test_nodes_that_are_called_by_their_full_names(lab):
    full = [f"{host}.example.org" for host in lab.hosts]
    cluster = Cluster(lab)
    rename_nodes(lab)
    wait_until(lambda: online(cluster) == full, PATIENCE, "the nodes are online by their full names")
    wait_until(lambda: warned(cluster, "is for host2, not for host2.example.org"), PATIENCE, "status judges certificates by them")
    certify(lab)
    for host in lab.hosts:
        restart_libvirtd(lab, cluster, host)
    wait_until(lambda: not warned(cluster, "pki"), PATIENCE, "certificates have both names")
    cluster.run("vm", "add", *lab.mkguest("vm01", tiny=True), "--wait")
    for _ in full:
        target = next(name for name in full if name != cluster.vms()["vm01"]["node"])
        cluster.run("vm", "migrate", "vm01", "--to", target, "--wait")
    assert len(boots(lab, "vm01")) == 1
