"""Hosts as Debian's packages leave them: status says what is missing, and what it says mends that."""

import re

import pytest

from labkit import PATIENCE, wait_until
from support import add_guests, assert_once, boots, restart_libvirtd

PKI = "/etc/hvcluster/pki"
# What the lab has instead of systemd: libvirtd is started again when it ends.
SYSTEMCTL = """#!/bin/sh
[ "$*" != "restart libvirtd" ] || kill "$(cat /run/libvirtd.pid)"
"""


def certify(lab):
    """The README's commands; the CA is on host1."""
    lab.exec("host1", "hvcluster", "pki", "init")
    for host in lab.hosts:
        said = lab.exec("host1", "hvcluster", "pki", "issue", host).stdout
        assert re.search(rf"for {host},.* 10\.77\.0\.\d", said), said
        for name in ("ca-cert.pem", "cert.pem", "key.pem"):
            text = lab.exec("host1", "cat", f"{PKI}/{host}/{name}").stdout
            lab.exec(host, "sh", "-c", f"mkdir -p /root/pki && cat >/root/pki/{name}", stdin=text)
        lab.exec(host, "hvcluster", "pki", "install", "/root/pki")


def warning(cluster, host, text):
    """What status says of this host with these words in it; None: nothing."""
    said = [str(line) for line in cluster.status()["warnings"]]
    return next((line for line in said if line.startswith(f"host {host}: ") and text in line), None)


def wait_said(cluster, host, text):
    return wait_until(lambda: warning(cluster, host, text), PATIENCE, f"status says of {host}: {text}")


def do_as_told(lab, host, said):
    """Types the commands behind the first semicolon."""
    lab.exec(host, "sh", "-c", "cat >/run/lab/bin/systemctl; chmod +x /run/lab/bin/systemctl", stdin=SYSTEMCTL)
    lab.exec(host, "sh", "-ec", said.split("; ", 1)[1])


@pytest.mark.stock
@pytest.mark.hosts(2)
def test_a_cluster_of_stock_hosts_is_mended_as_status_says(lab, cluster):
    add_guests(lab, cluster, ["vm01"], on="host1")
    for host in lab.hosts:
        do_as_told(lab, host, wait_said(cluster, host, "libvirt's hook is not installed"))
        assert warning(cluster, host, f"hvcluster pki issue {host}")
    certify(lab)
    for host in lab.hosts:
        assert "listen_tls = 1" in wait_said(cluster, host, "libvirtd takes no connections by TLS")
        lab.exec(host, "sed", "-i", "s/^listen_tls.*/listen_tls = 1/", "/etc/libvirt/libvirtd.conf")
        restart_libvirtd(lab, cluster, host)
    wait_until(lambda: not cluster.status()["warnings"], PATIENCE, "nothing is left to be mended")
    for target in ("host2", "host1"):
        cluster.run("vm", "migrate", "vm01", "--to", target, "--wait")
    assert_once(lab, cluster, ["vm01"])
    assert len(boots(lab, "vm01")) == 1
