"""What waits for a host that is apart, and what ends the wait."""

import pytest

from .drill import Drill
from .partial import wait_said


def test_a_paused_guest_spares_no_host(drill: Drill) -> None:
    """the only guest of a host that is apart is paused: it is named, and starts again elsewhere"""
    vm, = drill.guests(1, on="host1", linux=0)
    drill.cluster.run("vm", "migrate", vm, "host3", "--wait")   # it arrives paused, which libvirt's files must not go on saying
    drill.lab.end_service("host3", "clusterd")
    wait_said(drill, "1 of its VMs runs on")
    drill.lab.exec("host3", "virsh", "suspend", vm)
    wait_said(drill, f"not running: {vm} (paused)")
    wait_said(drill, f"VM {vm} is down")
    drill.must_fence("host3")
    drill.set(apart_grace_s=10)
    drill.speak([vm], elsewhere_than=["host3"])


@pytest.mark.hosts(2)
def test_a_shutdown_of_two_names_the_way_out(drill: Drill) -> None:
    """one of two hosts is apart: the other refuses a shutdown, and its advice works"""
    vms = drill.guests(1, on="host2", linux=0)
    drill.lab.end_service("host2", "clusterd")
    wait_said(drill, "1 of its VMs runs on")
    refused = drill.cluster.run("shutdown", "--yes", check=False)
    said = " ".join(refused.stderr.split())
    assert refused.returncode and "hvcluster fence host host2" in said and "systemctl poweroff" in said and "confirm" not in said, said
    drill.must_fence("host2")
    drill.cluster.run("fence", "host", "host2", "--yes")
    drill.speak(vms, elsewhere_than=["host2"])
