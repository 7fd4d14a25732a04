# SPDX-License-Identifier: GPL-2.0-or-later
"""A lab's cluster with something to see on every page."""

import contextlib
import os
from collections.abc import Iterator

from cockpit_server import add_users
from labkit import Cluster, Lab, LabError

CLUSTER = "production"  # a lab's name is also its cluster's
# MiB of memory; a tiny guest touches almost none of it.
TINY_GUESTS = {4096: ("db1", "db2", "erp"), 2048: ("web1", "web2", "web3", "mail"), 1024: ("dns", "wiki", "staging")}
LINUX_GUEST = "app1"


@contextlib.contextmanager
def showcase(running: str | None, failover: bool = True) -> Iterator[Lab]:
    """The running lab of that name, or else a new one, which is taken down afterwards."""
    os.environ["LAB_ALLOW_EMULATION"] = "1"
    os.environ["LAB_NO_KVM"] = "1"  # nested KVM may be there and fail
    lab = Lab(running or CLUSTER)
    if running:
        yield lab
        return
    if lab.shared.exists():
        raise LabError(f"the lab '{lab.name}' exists already (try: --lab {lab.name})")
    try:
        lab.up(3)
        populate(lab, failover)
        yield lab
    finally:
        lab.down()


def fail_over(lab: Lab, cluster: Cluster) -> None:
    vms = cluster.vms()
    lab.off("host3")
    cluster.wait_node("host3", "offline")
    cluster.wait_running(list(vms), timeout=180)
    lab.on("host3")
    cluster.wait_node("host3", "online")
    for name in (name for name, vm in vms.items() if vm["node"] == "host3"):
        cluster.run("vm", "migrate", name, "host3", "--wait", check=False)  # a rule may have moved the VM already


def populate(lab: Lab, failover: bool = True) -> None:
    """Users, fence devices, VMs, rules, a firewall group, a snapshot, backups, a lock and a past failover."""
    cluster = Cluster(lab)
    add_users(lab, "host1")
    cluster.protect()
    cluster.run("set", "vm_folder", "/srv/vms")
    for memory, names in TINY_GUESTS.items():
        cluster.add(*lab.mkguest(*names, tiny=True, mem=memory))
    cluster.add(*lab.mkguest(LINUX_GUEST, mem=1024, options=("--rich",)))
    everything = list(cluster.vms())
    cluster.wait_running(everything, timeout=180)
    cluster.run("rule", "add", "databases", "apart", "db1,db2")
    cluster.run("rule", "add", "web-spread", "apart", "web1,web2,web3", "--soft")
    cluster.run("rule", "add", "erp-licence", "nodes", "erp", "host2,host3")
    cluster.run("rule", "add", "wiki-needs-db", "after", "wiki", "db1", "--soft")
    cluster.wait_running(everything, timeout=180)
    if failover:
        fail_over(lab, cluster)
    cluster.run("vm", "stop", "staging", "--force", "--reason", "not needed until the next release", "--wait")
    for host in lab.hosts:
        lab.exec(host, "ip", "link", "add", "br0", "up", "type", "bridge")
    cluster.run("network", "add", "lan", "--bridge", "br0")
    cluster.run("vm", "tag", f"web1,web2,web3,{LINUX_GUEST}", "web", "production")
    cluster.run("vm", "notes", LINUX_GUEST, "The shop's application server. Ask the web team before a restart.")
    cluster.run("vm", "tag", "db1,db2,erp", "production")
    cluster.run("vm", "tag", "db1,db2", "db")
    cluster.run("vm", "tag", LINUX_GUEST, "app")
    cluster.run("firewall", "add", "db", "--tag", "db", "--allow", "tcp/5432,from=tag:app", "--allow", "tcp/22,from=10.0.5.0/24")
    lab.wait_agent(cluster.vms()[LINUX_GUEST]["node"], LINUX_GUEST)  # or its backup gets a warning
    cluster.run("vm", "snapshot", "create", LINUX_GUEST, "before-upgrade", "--wait")
    (lab.shared / "backups").mkdir()
    cluster.run("backups", "target", "add", "nas", "/srv/vms/backups")
    cluster.run("backups", "job", "add", "nightly", "--all", "--schedule", "daily", "--target", "nas")
    cluster.run("backups", "job", "run", "nightly", "--wait", timeout=600)
    cluster.run("vm", "lock", "db1", "schema upgrade")
