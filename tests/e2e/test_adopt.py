"""init --adopt: an existing corosync cluster is taken over while corosync and the VMs keep running."""

import pytest

from labkit import PATIENCE, Cluster, wait_until
from machines import Reader, assert_nobody_was_reset, corosync_runs, install, install_from_debian, qemu, use_lab_watchdog

pytestmark = [pytest.mark.machines, pytest.mark.plain]

CONF = "/etc/corosync/corosync.conf"
PAIR = ("host1", "host2")


def start_corosync(lab, hosts, quorum, address):
    """Nodes with full names, corosync's default token, no config_version."""
    nodes = "".join(f"node {{\nring0_addr: {address.format(host[-1])}\nname: {host}.example.org\nnodeid: {host[-1]}\n}}\n"
                    for host in hosts)
    text = ("totem {\nversion: 2\ncluster_name: office\ntransport: knet\ncrypto_cipher: aes256\ncrypto_hash: sha256\n}\n"
            f"nodelist {{\n{nodes}}}\nquorum {{\nprovider: corosync_votequorum\n{quorum}\n}}\n")
    names = "".join(f"10.77.0.{host[-1]} {host}.example.org\n" for host in hosts)
    lab.exec("host1", "corosync-keygen", "-k", "/srv/vms/authkey")
    for host in hosts:
        lab.exec(host, "sh", "-c", "cat >>/etc/hosts", stdin=names)
        lab.exec(host, "sh", "-c", f"cat >{CONF}; cp /srv/vms/authkey /etc/corosync; systemctl restart corosync", stdin=text)
    wait_until(lambda: lab.exec("host1", "corosync-quorumtool", "-s", check=False).returncode == 0, PATIENCE, "corosync has quorum")


def must_stay(lab, hosts):
    files = [lab.exec(host, "sha256sum", CONF, "/etc/corosync/authkey").stdout for host in hosts]
    return files, corosync_runs(lab, *hosts), qemu(lab)


def assert_refused(lab, host, words):
    def files():
        return lab.exec(host, "ls", "-R", "/etc/hvcluster", "/etc/pki", "/etc/libvirt/hooks", "/etc/systemd/system", check=False).stdout
    before = files()
    said = lab.exec(host, "hvcluster", "init", "--adopt", "--yes", check=False)
    assert said.returncode != 0 and words in " ".join(said.stderr.split()), said.stderr
    assert files() == before


def guest(lab):
    return lab.mkguest("web1", tiny=True, options=("--accel", "qemu"))[0]


def take_over(lab, xml):
    cluster = Cluster(lab)
    cluster.add(xml)
    cluster.wait_running(["web1"])
    return cluster


@pytest.mark.hosts(2)
def test_two_hosts_with_a_running_vm(lab):
    install(lab, *PAIR)
    assert_refused(lab, "host1", "no corosync cluster")
    start_corosync(lab, PAIR, "two_node: 1", "host{}.example.org")
    xml = guest(lab)
    lab.exec("host2", "virsh", "create", xml)
    before = must_stay(lab, PAIR)
    assert_refused(lab, "host2", "on host1.example.org first")
    Reader(lab, "doc/reference/by-hand.md", {}).type("adopt")
    cluster = take_over(lab, xml)
    assert must_stay(lab, PAIR) == before
    cluster.run("vm", "migrate", "web1", "--to", "host1.example.org", "--wait")


@pytest.mark.hosts(4)
@pytest.mark.watchdog("1", None)
def test_three_hosts_from_pacemaker_and_a_fourth_joins(lab):
    hosts = lab.hosts[:3]
    install(lab, *lab.hosts)
    use_lab_watchdog(lab, *lab.hosts)
    start_corosync(lab, hosts, "expected_votes: 3\ntwo_node: 0", "10.77.0.{}")
    install_from_debian(lab, ["pacemaker"], "host2")
    lab.exec("host2", "systemctl", "enable", "--now", "pacemaker")
    wait_until(lambda: "crmd" in lab.exec("host1", "corosync-cpgtool").stdout, PATIENCE, "Pacemaker runs")
    xml = guest(lab)
    lab.exec("host3", "virsh", "create", xml)
    before = must_stay(lab, hosts)
    assert_refused(lab, "host1", "Pacemaker runs on host2.example.org")
    assert_refused(lab, "host2", "Pacemaker is set up on this host")
    lab.exec("host2", "systemctl", "disable", "--now", "pacemaker", timeout=300)

    cluster = Cluster(lab)
    assert cluster.json("init", "--adopt", "--yes")["pending"] == ["host2.example.org", "host3.example.org"]
    lab.exec("host2", "corosync-keygen")
    assert "same corosync key" in " ".join(cluster.run("init", "--adopt", "--yes", host="host2", check=False).stderr.split())
    lab.exec("host2", "cp", "/srv/vms/authkey", "/etc/corosync")
    for host in hosts[1:]:
        cluster.run("init", "--adopt", "--yes", host=host)
    take_over(lab, xml)
    wait_until(lambda: cluster.status()["vms_protected"], PATIENCE, "protected by the watchdogs")
    assert must_stay(lab, hosts) == before

    cluster.run("join", cluster.json("token", host="host3")["token"], "--yes", host="host4", timeout=300)
    wait_until(lambda: cluster.json("quorum")["votes_needed"] == 3, PATIENCE, "four votes")
    assert "expected_votes" not in lab.exec("host1", "cat", CONF).stdout
    cluster.run("vm", "migrate", "web1", "--to", "host4", "--wait")
    assert_nobody_was_reset(lab)
