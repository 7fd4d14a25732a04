# SPDX-License-Identifier: GPL-2.0-or-later
"""A timed failover in a lab."""

from __future__ import annotations

import time
from typing import Any

from labkit import Cluster, Lab, wait_until

ADD = 'for vm in "$@"; do hvcluster vm add "$vm" $HOW >/dev/null || exit; done'


def add(lab: Lab, cluster: Cluster, paths: list[str], stopped: bool = False) -> None:
    lab.exec(cluster.host, "env", f"HOW={'--stopped' if stopped else ''}", "sh", "-c", ADD, "add",
             *paths, timeout=120)


def prepare(lab: Lab, cluster: Cluster, names: list[str]) -> None:
    add(lab, cluster, lab.mkguest(*names, tiny=True))
    cluster.wait_running(names)
    only_fail_over(cluster)


def only_fail_over(cluster: Cluster) -> None:
    """No brake after several fences, and no VM on its way home from a drain."""
    for setting in ("fence_window_s=0", "quarantine_fences=0", "maintenance_return=off"):
        cluster.run("set", *setting.split("="))


def gather(lab: Lab, cluster: Cluster, host: str) -> None:
    """Every started VM onto one host."""
    others = [name for name in lab.hosts if name != host]
    for name in others:
        cluster.run("node", "drain", name, "--wait")
    wait_until(lambda: all(vm["node"] == host and vm["state"] == "running"
                           for vm in cluster.vms().values() if vm["state"] != "stopped"), 60, f"every VM on {host}")
    for name in others:
        cluster.run("node", "resume", name)


def one_failover(lab: Lab, cluster: Cluster, victim: str, names: list[str], poll_s: float) -> tuple[dict[str, Any], float]:
    """Power off; the report, and how long it took from the switch to the QEMUs elsewhere."""
    gather(lab, cluster, victim)
    time.sleep(2)
    began = time.monotonic()
    lab.off(victim)
    wait_until(lambda: set(lab.guests()) == set(names), 60, "every QEMU elsewhere", step=poll_s)
    elsewhere = time.monotonic() - began
    cluster.wait_running(names)
    report = cluster.report()
    assert report["victim"] == victim and report["done"], report
    lab.on(victim)
    cluster.wait_node(victim, "online")
    return report, elsewhere


def phases(report: dict[str, Any]) -> dict[str, float]:
    """What each phase took, in ms."""
    vms = report["vms"]
    first_start = min(vm["began_us"] for vm in vms)
    times = {
        "detected_to_view": report["view_us"],
        "view_to_fence_started": report["fence_began_us"] - report["view_us"],
        "fence_agent": report["fence_ended_us"] - report["fence_began_us"],
        "fence_agent_to_proof_committed": report["fenced_us"] - report["fence_ended_us"],
        "proof_to_first_start": first_start - report["fenced_us"],
        "first_start_to_first_vm_running": min(vm["running_us"] for vm in vms) - first_start,
        "detected_to_first_vm_running": min(vm["running_us"] for vm in vms),
        "detected_to_last_vm_running": max(vm["running_us"] for vm in vms),
        "one_create_call": min(vm["ended_us"] - vm["began_us"] for vm in vms),
        "own_share_first_vm": report["own_first_us"],
        "own_share_last_vm": report["own_last_us"],
    }
    return {name: us / 1000 for name, us in times.items()}
