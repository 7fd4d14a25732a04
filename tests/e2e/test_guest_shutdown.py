# SPDX-License-Identifier: GPL-2.0-or-later
"""Guests that shut themselves down: started again, or left off, also when nobody heard it."""

import pytest

from labkit import PATIENCE, Cluster, lineage, wait_until

pytestmark = pytest.mark.hosts(1)


def shut_down(lab, name):
    """As by the guest's power button."""
    wait_until(lambda: len(lab.beats(name)) > 2, PATIENCE, f"heartbeats of {name}")
    lab.exec("host1", "virsh", "shutdown", name)


def test_a_guest_that_shuts_itself_down_stays_off_if_that_is_wanted(lab):
    cluster = Cluster(lab)
    cluster.add(*lab.mkguest("again", "off", "unheard", tiny=True))
    cluster.wait_running(["again", "off", "unheard"])
    for name in ("off", "unheard"):
        cluster.run("vm", "set", name, "guest_shutdown=stay-off")
    for name in ("again", "off"):
        shut_down(lab, name)
    wait_until(lambda: cluster.vms()["off"]["state"] == "stopped", PATIENCE, "'off' off")
    wait_until(lambda: len(lineage(lab.beats("again"))) == 2, PATIENCE, "'again' started again")

    lab.forbid_restart("host1", "clusterd")
    lab.signal("host1", "clusterd")
    shut_down(lab, "unheard")
    wait_until(lambda: "unheard" not in lab.guests(), PATIENCE, "'unheard' gone")
    lab.allow_restart("host1", "clusterd")
    cluster.wait_settled()
    wait_until(lambda: cluster.vms()["unheard"]["state"] == "stopped", PATIENCE, "'unheard' off")
    assert "shut itself down" in cluster.vms()["unheard"]["reason"]
    assert sorted(lab.guests()) == ["again"]

    cluster.run("vm", "start", "off", "--wait")
    assert sorted(lab.guests()) == ["again", "off"]
