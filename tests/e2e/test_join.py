"""What goes wrong while hosts join: one consistent cluster, or what was before, and one command that goes on."""

import re
import time

import pytest

from labkit import PATIENCE, Cluster, LabError, wait_until
from machines import init, install

pytestmark = [pytest.mark.machines, pytest.mark.plain]

CONF = "/etc/corosync/corosync.conf"


def new_token(said):
    return re.search(r"hvcluster join \S+ (\S+)", said)[1]


def join(lab, host, token, member="host1", **kwargs):
    return lab.exec(host, "hvcluster", "join", f"10.77.0.{member[-1]}", token, "--yes", timeout=300, **kwargs)


def traces(lab, host):
    """What a join changes."""
    return lab.exec(host, "sh", "-c", f"cat {CONF}; ls -R /etc/hvcluster /etc/pki /etc/libvirt/hooks; systemctl is-active clusterd; "
                    "systemctl is-enabled clusterd libvirtd-tls.socket", check=False).stdout


def assert_refused(lab, host, token, *words):
    before = traces(lab, host)
    said = join(lab, host, token, check=False)
    assert said.returncode != 0 and all(word in said.stderr for word in (*words, "try: ")), said.stderr
    assert traces(lab, host) == before


@pytest.mark.hosts(4)
def test_tokens(lab):
    """A part of one, one of another cluster, and one that was used: refused with the reason, and the host is as before."""
    install(lab, *lab.hosts)
    cluster = Cluster(lab)
    other = new_token(init(lab, "other", "host3"))
    token = new_token(init(lab))
    assert_refused(lab, "host2", token[:-9], "token")
    lab.off("host3")
    assert_refused(lab, "host2", other, "token")
    join(lab, "host2", token)
    assert_refused(lab, "host4", token, "host2")
    assert set(cluster.nodes()) == {"host1", "host2"}


@pytest.mark.hosts(2)
def test_an_expired_token(lab):
    install(lab, *lab.hosts)
    cluster = Cluster(lab)
    init(lab)
    token = cluster.json("token", "--valid", "1")
    time.sleep(token["valid_s"] + 1)  # the time is what is tested
    assert_refused(lab, "host2", token["token"], "the token expired", "hvcluster token")
    assert set(cluster.nodes()) == {"host1"}
    join(lab, "host2", cluster.json("token", "--valid", "600")["token"])
    assert set(cluster.nodes()) == {"host1", "host2"}


@pytest.mark.hosts(2)
def test_the_first_host_dies_while_the_second_joins(lab):
    """When it is back, the same command goes on."""
    install(lab, *lab.hosts)
    cluster = Cluster(lab)
    token = new_token(init(lab))
    joining = lab.start("host2", "hvcluster", "join", "10.77.0.1", token, "--yes")
    wait_until(lambda: "host2" in lab.exec("host1", "cat", CONF).stdout, PATIENCE, "host2 is in the node list", step=0.02)
    lab.off("host1")
    assert joining.wait(300) != 0, "nobody is there who could take it in"
    lab.on("host1")

    def joined():
        try:
            return join(lab, "host2", token, check=False).returncode == 0
        except LabError:
            return False
    wait_until(joined, PATIENCE, "the same command goes on", step=2)
    for host in lab.hosts:
        cluster.wait_node(host, "online")
        assert set(cluster.nodes(host)) == {"host1", "host2"}
    assert len({lab.exec(host, "cat", CONF).stdout for host in lab.hosts}) == 1


def test_the_network_breaks_while_the_third_host_joins(lab):
    """The two members keep their quorum, and the join ends when the network is back."""
    install(lab, *lab.hosts)
    cluster = Cluster(lab)
    join(lab, "host2", new_token(init(lab)))
    token = cluster.json("token")["token"]
    joining = lab.start("host3", "hvcluster", "join", "10.77.0.1", token, "--yes")
    wait_until(lambda: "host3" in lab.exec("host1", "cat", CONF).stdout, PATIENCE, "host3 is in the node list", step=0.02)
    lab.run("cut", "host3")
    for _ in range(15):
        assert cluster.status()["quorate"]
        time.sleep(1)
    assert joining.poll() != 0, "the join ended before the network broke"
    lab.run("join", "host3")
    if joining.wait(300) != 0:
        join(lab, "host3", token)
    for host in lab.hosts:
        cluster.wait_node(host, "online")
        assert set(cluster.nodes(host)) == set(lab.hosts)
    [conf] = {lab.exec(host, "cat", CONF).stdout for host in lab.hosts}
    assert "quorum_votes" not in conf and "two_node" not in conf
