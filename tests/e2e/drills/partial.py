"""What the drills of partial failures share."""

import pytest

from labkit import wait_until

from .ring import wait_one

LASTS_S = 25    # longer than manager_grace_ms, lease and watchdog together
MARKS = [pytest.mark.watchdog("1", 1000), pytest.mark.alone]


def guarded_guests(drill):
    """One on each host, once all keepers have their watchdogs."""
    lab = drill.lab
    wanted = [vm for host in lab.hosts for vm in drill.guests(1, on=host, linux=0, stem=f"{host}vm")]
    for host in lab.hosts:
        wait_until(lambda host=host: "watchdog" in lab.exec(host, "sh", "-c", "ls -l /proc/$(pgrep -x lease-keeper)/fd").stdout, 60,
                   f"lease-keeper on {host} has the watchdog")
    drill.fail_partly()
    return wanted


def wait_said(drill, words):
    wait_until(lambda: words in drill.cluster.run("status", check=False).stdout, 60, f"status says '{words}'", step=0.5)


def wait_recovered(drill, wanted):
    wait_one(drill.cluster)
    wait_until(lambda: all(node.get("watchdog_ms") for node in drill.cluster.nodes().values()), 60, "all watchdogs count again")
    drill.speak(wanted)
