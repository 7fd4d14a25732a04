"""What drills about rings and votes ask: does a host work, are all one cluster again, who took its corosync down."""

import json

from labkit import wait_until


def commits(lab, host, value, within=30):
    """Does a change get committed there, within so many seconds?"""
    return lab.exec(host, "timeout", within, "hvcluster", "set", "restart_window_s", str(value),
                    check=False).returncode == 0


def gone(lab):
    """The hosts whose corosync was taken down by clusterd."""
    return [host for host in lab.hosts
            if lab.exec(host, "test", "-e", "/var/lib/hvcluster/corosync-taken-down", check=False).returncode == 0]


def one(cluster):
    """Is every node in one cluster that works, by the words of the host that is asked?"""
    done = cluster.run("status", "--json", check=False)
    status = json.loads(done.stdout) if done.returncode == 0 else {}
    return status.get("active") and all(n["state"] == "online" and n["hypervisor_ok"] for n in status["nodes"])


def wait_one(cluster, what="one cluster again, without help"):
    wait_until(lambda: one(cluster), 300, what, step=0.3)
    cluster.wait_settled()
