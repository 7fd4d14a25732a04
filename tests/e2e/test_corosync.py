"""corosync is there, but not as it should be."""

import json

import pytest

from labkit import PATIENCE, wait_until
from node_lists import DEFAULT_PINGS, SECOND_LINK, assert_one_cluster, edit_conf
from support import add_guests, assert_once, boots, names, wait_conditions

SAMPLE = """totem {
  version: 2
  cluster_name: debian
  crypto_cipher: none
  crypto_hash: none
}
nodelist {
  node {
    name: node1
    nodeid: 1
    ring0_addr: 127.0.0.1
  }
}
quorum {
  provider: corosync_votequorum
}
"""
CONFIG = "/etc/corosync/corosync.conf"


def configure(lab, host, text):
    """Another corosync.conf, and corosync started anew."""
    lab.exec(host, "sh", "-c", f"cat >{CONFIG}", stdin=text)
    lab.signal(host, "corosync", "KILL")


def said(cluster, host, *command):
    """Also where it fails."""
    done = cluster.run(*command, host=host, check=False)
    return done.stdout + done.stderr


def active(cluster, host):
    return '"active":true' in said(cluster, host, "status", "--json").replace(" ", "")


def test_a_host_whose_corosync_hangs_does_not_keep_its_guests(lab, cluster):
    """Without probes and fence devices the host itself has to end them: clusterd must not hang with corosync."""
    cluster.run("set", "quorum_loss", "stop")
    cluster.run("set", "quorum_loss_grace_ms", "3000")
    cluster.run("set", "stop_timeout_s", "3")
    for host in lab.hosts:
        cluster.run("fence", "remove", host, "ipmi")
    add_guests(lab, cluster, names(1), on="host1")
    lab.end_service("host1", "lease-keeper")
    lab.signal("host1", "corosync", "STOP")
    wait_until(lambda: not lab.guests(), PATIENCE, "no guest is left on the host")
    lab.signal("host1", "clusterd", "KILL")
    wait_until(lambda: "does not answer" in said(cluster, "host1", "status"), PATIENCE, "a new clusterd says what it waits for")
    lab.signal("host1", "corosync", "CONT")
    cluster.wait_node("host1", "online", host="host2")
    cluster.wait_running(names(1), host="host2")
    assert_once(lab, cluster, names(1))


@pytest.mark.parametrize("alone", [SAMPLE, SAMPLE.replace("debian", "trial").replace("nodeid: 1", "nodeid: 7")],
                         ids=["sample", "trial"])
def test_a_host_that_was_alone_joins_the_cluster(lab, cluster, alone):
    """The first has corosync's sample file, of which no cluster is made. The second was a cluster of one."""
    add_guests(lab, cluster, names(1), on="host1")
    cluster.run("disarm")
    ours = lab.exec("host3", "cat", CONFIG).stdout
    lab.exec("host3", "sh", "-c", "rm -rf /var/lib/hvcluster/*")
    configure(lab, "host3", alone)
    lab.exec("host3", "pkill", "-KILL", "-x", "clusterd", check=False)  # it may have ended by itself: it is another node
    if alone == SAMPLE:
        wait_until(lambda: "sample configuration" in said(cluster, "host3", "status"), PATIENCE, "the sample file is named")
    else:
        wait_until(lambda: active(cluster, "host3"), PATIENCE, "a cluster of one")
    configure(lab, "host3", ours)
    wait_until(lambda: "host1" in said(cluster, "host3", "node", "list"), PATIENCE, "host3 knows the cluster")
    cluster.wait_node("host3", "online")
    cluster.run("arm")
    assert_once(lab, cluster, names(1))


def corosync_findings(cluster):
    findings = json.loads(cluster.run("check", "--json", check=False).stdout)["findings"]
    return [(f["code"], f["fix"]) for f in findings if f["code"].startswith("corosync-")]


@pytest.mark.watchdog("1", 3000)
def test_the_timers_are_set_under_a_running_vm(lab, cluster):
    """First corosync's defaults, then a second link that is added by hand."""
    add_guests(lab, cluster, names(1), on="host2")
    for script, code, timeout in ((DEFAULT_PINGS + "/token_retransmits/d", "corosync-timers", 3000),
                                  (SECOND_LINK, "corosync-ping-timeout", 1500)):
        edit_conf(lab, script)
        assert (code, "hvcluster quorum tune") in corosync_findings(cluster)
        cluster.run("quorum", "tune")
        for host in lab.hosts:
            in_use = lab.exec(host, "corosync-cmapctl", "runtime.config.totem.").stdout
            assert f"0.knet_ping_timeout (u32) = {timeout}\n" in in_use and "before_loss_const (u32) = 20\n" in in_use
        assert_one_cluster(lab, cluster, lab.hosts)
        wait_until(lambda: not corosync_findings(cluster), PATIENCE, "no finding", step=1)
    assert len(boots(lab, "vm01")) == 1 and not lab.run("presses")


def test_a_second_link_that_would_not_help_is_a_condition(lab, cluster):
    edit_conf(lab, SECOND_LINK)
    wait_conditions(cluster, {(host, "corosync-ping-timeout") for host in lab.hosts})
    cluster.run("quorum", "tune")
    lab.run("cut", "host3", "mgmt")
    wait_conditions(cluster, {(host, "corosync-link-down") for host in lab.hosts})
    assert "host3: link 1" in " ".join(cluster.run("status").stdout.split())
    lab.off("host3")
    wait_conditions(cluster, set())
