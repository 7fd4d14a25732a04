"""A witness is added and removed under running VMs (doc/guide/fencing.md). host3 runs corosync-qnetd."""

import pytest

from labkit import PATIENCE, Cluster, wait_until
from machines import (Reader, add_guests, assert_nobody_was_reset, bring, corosync_runs, init, install, install_from_debian,
                      qemu, use_lab_watchdog)
from support import assert_once

pytestmark = [pytest.mark.machines, pytest.mark.plain]

PAIR = ("host1", "host2")
WITNESS = "10.77.0.3"


def join(cluster, host):
    said = cluster.run("join", cluster.json("token")["token"], "--yes", host=host, timeout=300)
    return " ".join(said.stdout.split())


def make_pair(lab, watchdog=False):
    install(lab, *PAIR)
    use_lab_watchdog(lab, *PAIR)
    cluster = Cluster(lab)
    if watchdog:  # its timeout follows from the token that `init` sets
        cluster.run("init", "lab", "--yes")
    else:
        init(lab)
    for said in (join(cluster, "host2"), " ".join(cluster.run("status").stdout.split())):
        assert all(words in said for words in ("NOT PROTECTED", "watchdog is no proof", "quorum device add", "BMC")), said
    return cluster


def manual(lab):
    return Reader(lab, "doc/guide/fencing.md", {"10.0.0.": "10.77.0."})


def assert_not_added(cluster, words, *arguments):
    said = cluster.run("quorum", "device", "add", *arguments, check=False)
    assert said.returncode != 0 and words in " ".join(said.stderr.split()), said.stderr


def add_without_ssh(lab, cluster):
    assert_not_added(cluster, "--certificate", WITNESS)
    manual(lab).type("without ssh")


def wait_votes(cluster, hosts, *expected):
    """(votes, votes needed, the device's state), as each host sees them."""
    def seen(host):
        quorum = cluster.json("quorum", host=host)
        return quorum["votes"], quorum["votes_needed"], quorum["device_state"]
    wait_until(lambda: all(seen(host) == expected for host in hosts), PATIENCE, f"votes {expected}")
    assert len({cluster.lab.exec(host, "cat", "/etc/corosync/corosync.conf").stdout for host in hosts}) == 1


def test_add_and_remove(lab):
    cluster = make_pair(lab)
    add_guests(lab, cluster, ["web1"])
    before = qemu(lab), corosync_runs(lab, *PAIR)
    assert_not_added(cluster, "another machine", "10.77.0.2")
    add_without_ssh(lab, cluster)
    wait_votes(cluster, PAIR, 3, 2, "votes")
    wait_until(lambda: lab.exec("host3", "corosync-qnetd-tool", "-l", "-v").stdout.count("client certificate verified") == 2,
               PATIENCE, "both hosts use TLS")
    assert not cluster.status()["vms_protected"], "these hosts have no watchdog"
    assert_not_added(cluster, "already", WITNESS)
    lab.off("host3")
    wait_votes(cluster, PAIR, 2, 2, "silent")
    assert "witness" in cluster.status()["unprotected_reason"]
    cluster.run("quorum", "device", "remove")
    wait_votes(cluster, PAIR, 2, 1, "")
    assert (qemu(lab), corosync_runs(lab, *PAIR)) == before


@pytest.mark.alone  # the watchdog's figures are those of the token that `init` sets
@pytest.mark.watchdog("1", None)
def test_added_by_ssh_then_a_power_cut(lab):
    """The host that breaks ties loses power, and its watchdog is the only proof."""
    install_from_debian(lab, ["openssh-server"], "host1", "host3")
    lab.exec("host1", "sh", "-ec", "mkdir -p ~/.ssh; cd ~/.ssh; ssh-keygen -q -N '' -t ed25519 -f id_ed25519; "
             f"ssh-keyscan {WITNESS} >known_hosts")
    lab.exec("host3", "sh", "-c", "mkdir -p ~/.ssh; cat >~/.ssh/authorized_keys",
             stdin=lab.exec("host1", "cat", "/root/.ssh/id_ed25519.pub").stdout)
    cluster = make_pair(lab, watchdog=True)
    add_guests(lab, cluster, ["web1"])
    bring(cluster, "web1", "host1")
    manual(lab).type("add")
    wait_until(lambda: "VMs are protected" in cluster.run("status").stdout, PATIENCE, "protected")
    assert "proven off 27.3 s after" in " ".join(cluster.run("node", "show", "host1").stdout.split()), "with the device's timeouts"
    assert_nobody_was_reset(lab)

    cluster.host = "host2"
    survivor = corosync_runs(lab, "host2")
    lab.off("host1")
    wait_until(lambda: (cluster.vms()["web1"]["state"], cluster.vms()["web1"]["node"]) == ("running", "host2"), PATIENCE, "failover")
    assert_once(lab, cluster, ["web1"])
    assert not cluster.status()["vms_protected"]
    lab.on("host1")
    cluster.wait_node("host1", "online")
    wait_votes(cluster, PAIR, 3, 2, "votes")
    assert corosync_runs(lab, "host2") == survivor


@pytest.mark.hosts(4)
def test_failures_are_undone_and_hosts_come_and_go(lab):
    cluster = make_pair(lab)
    add_guests(lab, cluster, ["web1"])
    bring(cluster, "web1", "host1")
    before = qemu(lab), corosync_runs(lab, "host1")
    assert_not_added(cluster, "--certificate", WITNESS)
    lab.exec("host3", "sh", "-c", "sh >/srv/vms/old.pem", stdin=lab.exec("host1", "cat", "/etc/hvcluster/witness.sh").stdout)
    old = (WITNESS, "--certificate", "/srv/vms/old.pem")
    assert_not_added(cluster, "lacks the two certificates", WITNESS, "--certificate", "/etc/hosts")
    lab.exec("host3", "systemctl", "stop", "corosync-qnetd")
    assert_not_added(cluster, "cannot be reached at TCP port 5403", *old)
    # The witness is installed again, with a new CA: TLS fails when corosync.conf has the device already.
    lab.exec("host3", "sh", "-c", "rm -r /etc/corosync/qnetd/nssdb; dpkg-reconfigure corosync-qnetd; systemctl restart corosync-qnetd")
    assert_not_added(cluster, "journalctl", *old)
    wait_votes(cluster, PAIR, 2, 1, "")
    assert_not_added(cluster, "--certificate", WITNESS)
    assert_not_added(cluster, "is not the answer", *old)
    manual(lab).type("without ssh")
    wait_votes(cluster, PAIR, 3, 2, "votes")

    install(lab, "host4")
    join(cluster, "host4")
    wait_votes(cluster, (*PAIR, "host4"), 3, 2, "standby")
    cluster.run("node", "remove", "host2", "--wait")
    wait_votes(cluster, ("host1", "host4"), 3, 2, "votes")
    lab.off("host4")
    cluster.wait_node("host4", "lost")
    wait_until(lambda: cluster.run("fence", "confirm", "host4", "--yes", check=False).returncode == 0, PATIENCE, "confirmed")
    cluster.run("node", "remove", "host4", "--wait")
    wait_votes(cluster, ["host1"], 1, 1, "standby")
    assert (qemu(lab), corosync_runs(lab, "host1")) == before
