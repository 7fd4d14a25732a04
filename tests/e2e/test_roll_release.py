"""Machines with systemd install the former release from a repository, and `roll` takes them to this one while guests run."""

import shutil

import pytest

import machines
from apt_repository import OWN, SUITES, Publisher
from labkit import PATIENCE, Cluster, lineage, wait_until
from releases import this_level
from support import assert_alive, names
from test_confirm import typed
from test_quorum_device import join
from test_roll import in_maintenance, refused, state_of_roll

FORMER, FORMER_VERSION = "22d5769c", "0.19.0"
SOURCE = "/etc/apt/sources.list.d/hvcluster.sources"
ROLL_S = 6 * PATIENCE
GUESTS = names(3)
pytestmark = [pytest.mark.machines, pytest.mark.plain, pytest.mark.watchdog("1", None), pytest.mark.needs(f"packages-{FORMER}")]


@pytest.fixture(name="publish")
def publisher(lab, tmp_path):
    """Adds a commit's package, or this source's, to a repository on the shared storage. Each keyring has its own key."""
    with Publisher(tmp_path / "own") as own, Publisher(tmp_path / "other") as other:
        def publish(commit=None, folder="apt", other_key=False):
            (other if other_key else own).run(lab.shared / folder, "--make-key", "--url", "file:/srv/vms/apt", "--debian", OWN,
                                              "--add", *machines.packages(commit).glob("hvcluster_*.deb"))
        yield publish


@pytest.fixture(name="cluster")
def former_cluster(lab, publish):
    """Installed as README says. The machines reach none of Debian's servers, and have nobody to answer apt."""
    publish(FORMER)
    for host in lab.hosts:
        lab.exec(host, "sh", "-ec", "rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*")
    words = {"debian/repository /srv/vms/apt --make-key": "true", "trixie": SUITES[OWN], "apt-get install": "apt-get -y install"}
    machines.Reader(lab, "README.md", words).type("install")
    machines.use_lab_watchdog(lab, *lab.hosts)
    cluster = Cluster(lab)
    machines.init(lab)
    for host in lab.hosts[1:]:
        join(cluster, host)
    machines.add_guests(lab, cluster, GUESTS)
    for name, host in zip(GUESTS, lab.hosts):
        machines.bring(cluster, name, host)
    wait_until(lambda: all(node["watchdog_ms"] for node in cluster.nodes().values()), PATIENCE, "each host feeds its watchdog")
    assert upgraded(cluster) == []
    publish()
    return cluster


def upgraded(cluster):
    return [host["name"] for host in cluster.json("upgrade")["hosts"] if host["version"] != FORMER_VERSION]


def rolled(cluster, *words, status=0):
    done = cluster.run("roll", *words, "--wait", check=False, timeout=ROLL_S)
    assert done.returncode == status, done.stdout + done.stderr
    return " ".join((done.stdout + done.stderr).split())


def assert_guests_ran_on(lab):
    machines.assert_nobody_was_reset(lab)
    assert_alive(lab, GUESTS)
    assert [len(lineage(lab.beats(name))) for name in GUESTS] == [1, 1, 1], "one boot, in which no heartbeat is missing"


def test_one_roll_takes_the_cluster_to_this_release(lab, cluster):
    cluster.run("roll")
    wait_until(lambda: state_of_roll(cluster)["state"] != "running", ROLL_S, "the roll ends", step=2)
    roll = state_of_roll(cluster)
    assert "3 of 3 hosts updated" in roll["text"] and "'hvcluster upgrade finish'" in roll["hint"], roll
    assert upgraded(cluster) == lab.hosts and not in_maintenance(cluster)
    assert any("hvcluster upgrade finish" in warning for warning in cluster.status()["warnings"])
    assert FORMER_VERSION in lab.exec("host3", "apt-cache", "madison", "hvcluster").stdout, "a new host can get the former release"

    for line, keys, asked in (("roll status --wait", "y\n", True), ("roll host2 --yes --wait", "finish\n", False)):
        status, screen = typed(cluster, line, keys)
        assert status == 0 and ("Type 'finish'" in screen) == asked and "upgrade finish" in screen, screen
        assert cluster.json("upgrade")["level"] == 19
    status, screen = typed(cluster, "roll status --wait", "finish\n")
    assert status == 0 and cluster.json("upgrade")["level"] == this_level(), screen
    assert cluster.json("roll", "status")["hint"] == ""
    assert_guests_ran_on(lab)


def assert_checks_tell_what_apt_would_do(lab, cluster):
    lab.exec("host1", "mv", SOURCE, "/root/source")
    lab.exec("host2", "apt-mark", "hold", "hvcluster")
    lists = lab.exec("host1", "ls", "-l", "--full-time", "/var/lib/apt/lists").stdout
    found = [host["finding"] for host in cluster.json("roll", "--dry-run")["hosts"]]
    for finding, words in zip(found, ("no source offers hvcluster", "hvcluster is held", "hvcluster stays as it is")):
        assert f"packages to install: 0; {words}" in finding, found
    assert lab.exec("host1", "ls", "-l", "--full-time", "/var/lib/apt/lists").stdout == lists
    lab.exec("host1", "mv", "/root/source", SOURCE)


def test_a_wrong_key_and_a_host_that_stays_behind(lab, cluster, publish):
    publish(folder="other", other_key=True)
    lab.exec("host2", "cp", f"/srv/vms/other/{SUITES[OWN]}/hvcluster.sources", SOURCE)
    lab.exec("host3", "apt-mark", "hold", "hvcluster")
    lacks_key = "NO_PUBKEY" if OWN == "12" else "Missing key"

    # The former release finds it only when it has drained the host. Its waiting command outlives the update of its own host.
    said = rolled(cluster, "--reboot", "never", status=1)
    assert "host2: its update program has failed" in said and lacks_key in said and "roll continue" in said, said
    assert upgraded(cluster) == ["host1"] and cluster.nodes()["host2"]["state"] == "online"
    assert not lab.exec("host2", "dpkg", "--audit").stdout
    lab.exec("host2", "cp", f"/srv/vms/apt/{SUITES[OWN]}/hvcluster.sources", SOURCE)
    said = rolled(cluster, "continue")
    assert f"does not run yet on host3 ({FORMER_VERSION})" in said and "held" in said and "upgrade finish" not in said, said
    lab.exec("host3", "apt-mark", "unhold", "hvcluster")
    assert "'hvcluster upgrade finish'" in rolled(cluster, "host3", "--reboot", "never")
    assert_checks_tell_what_apt_would_do(lab, cluster)

    # This one finds it before. The hosts have read the repository already, so apt could go on with its old lists.
    shutil.rmtree(lab.shared / "apt")
    publish(other_key=True)
    processes = machines.qemu(lab)
    assert lacks_key in refused(cluster, 4, "roll", "--dry-run")
    said = rolled(cluster, status=1)
    assert "host1: apt cannot read its sources" in said and lacks_key in said and "no host was updated" in said, said
    assert cluster.run("roll", "--dry-run", "--reboot", "only", check=False).returncode == 0, "a reboot needs no source"
    lab.exec("host1", "sh", "-c", f"cat >{SOURCE}", stdin="Types: deb\nURIs: http://user:secret@127.0.0.1:1/secret/debian\nSuites: ./\n")
    said = refused(cluster, 4, "roll", "host1", "--dry-run")
    assert "127.0.0.1" in said and "secret" not in said, said
    assert machines.qemu(lab) == processes and not in_maintenance(cluster)
    assert_guests_ran_on(lab)
