"""What the tests of changes of corosync's node list share."""

from contextlib import contextmanager
from typing import Iterator

from labkit import PATIENCE, Cluster, Lab, wait_until

CONF = "/etc/corosync/corosync.conf"
# Scripts for edit_conf(). The lab's ping timers are those for one link.
SECOND_LINK = r"s/ring0_addr: 10.77.0.\(.\)/&\n        ring1_addr: 10.77.1.\1/;"
DEFAULT_PINGS = "/interface {/,/}/d;"


def node_list(lab: Lab, host: str) -> str:
    """corosync.conf of a host."""
    return lab.exec(host, "cat", CONF).stdout


def edit_conf(lab: Lab, script: str) -> None:
    """Changes corosync.conf on all hosts with sed, and has corosync read it."""
    for host in lab.hosts:
        lab.exec(host, "sed", "-i", script, CONF)
    lab.exec("host1", "corosync-cfgtool", "-R")


@contextmanager
def file_held_back(lab: Lab, host: str) -> Iterator[None]:
    """The host cannot write its next corosync.conf, so a change stays in its phase."""
    lab.exec(host, "mkdir", f"{CONF}.new", f"{CONF}.{host}.partial")
    yield
    lab.exec(host, "rmdir", f"{CONF}.new", f"{CONF}.{host}.partial")


def drop_address(lab: Lab, host: str, address: str) -> None:
    """Without promote_secondaries, Linux would delete the subnet's other addresses, too."""
    lab.exec(host, "sh", "-c", f"echo 1 >/proc/sys/net/ipv4/conf/eth0/promote_secondaries && ip address del {address}/24 dev eth0")


def break_network(lab: Lab, hosts: list[str]) -> None:
    """Pulls the hosts' cables until each has formed a ring of its own."""
    for host in hosts:
        lab.run("cut", host, "cluster")
    wait_until(lambda: all(lab.exec(host, "corosync-cmapctl", "runtime.members").stdout.count("= joined") == 1 for host in hosts),
               PATIENCE, "the ring breaks")
    for host in hosts:
        lab.run("join", host, "cluster")


def assert_one_cluster(lab: Lab, cluster: Cluster, hosts: list[str]) -> None:
    """Exactly these hosts are online with a vote, and corosync has read the same file on each."""
    def agrees(host: str) -> bool:
        version = lab.exec(host, "corosync-cmapctl", "-g", "totem.config_version", check=False).stdout.rpartition("= ")[2]
        text = node_list(lab, host)
        return (bool(version) and f"config_version: {version}" in text and text == node_list(lab, hosts[0])
                and {name: (node["state"], node["votes"]) for name, node in cluster.nodes(host).items()}
                == dict.fromkeys(hosts, ("online", 1)))
    wait_until(lambda: all(agrees(host) for host in hosts), PATIENCE, "one cluster with one node list", step=0.5)
    cluster.wait_settled()
