# SPDX-License-Identifier: GPL-2.0-or-later
"""The Cockpit page's dialogs for shared LUNs."""

import pytest

from browser import Browser
from cockpit_server import ADMINISTRATOR, CockpitServer
from cockpit_steps import choose, press, submit
from labkit import PATIENCE, wait_until
from lun_lab import add_storage, wwid
from test_lun_admin import MIB, VMFS, overwrite, states
from test_lun_copy import take_snapshot, vm_with_two_layers


@pytest.mark.hosts(2)
@pytest.mark.luns(3, mib=1024)
def test_add_grow_and_repair(lab, cluster):
    overwrite(lab, MIB, VMFS, 3)
    with CockpitServer(lab) as server, Browser(server.url) as page:
        page.login(ADMINISTRATOR, server.password, administrative=True)
        page.click("link", "Storage")
        page.click("button", "Add LUN")
        page.wait_text("VMFS", "dialog")
        page.fill("LUN", f"{wwid()} (1 GiB)")
        page.fill("Name", "san")
        assert not page.accessibility_findings()
        submit(page, "Add")
        choose(page, "san", "Grow")
        page.fill("Further LUN", f"{wwid(2)} (1 GiB)")
        submit(page, "Grow")
        choose(page, "san", "Repair")
        submit(page, "Repair")
        choose(page, "san", "Use full-size volumes")
        page.click("link", "san")
        page.wait_text(wwid(2), "region", "LUNs")
        page.wait_text("full size", "region", "Details")
        assert states(cluster) == ["storage", "storage", "used"] and not page.errors()


@pytest.mark.hosts(2)
@pytest.mark.luns(2, mib=1024)
def test_arrays_and_a_vm_from_a_snapshot(lab, cluster):
    """No array answers at these portals. test_lun_kernel.py has one."""
    add_storage(cluster)
    vm_with_two_layers(lab, cluster)
    take_snapshot(lab, 1, 2)
    cluster.run("array", "add", "big", "--portals", "127.0.0.1:1,127.0.0.1:2", "--force")
    with CockpitServer(lab) as server, Browser(server.url) as page:
        page.login(ADMINISTRATOR, server.password, administrative=True)
        page.click("link", "Storage")
        page.click("button", "Connect iSCSI array")
        page.fill("Name", "other")
        page.fill("Portals", "127.0.0.1:3")
        page.fill("CHAP user", "hv")
        page.fill("CHAP secret", "a.long.secret")
        press(page, "Connect")
        page.wait_text("no host can log in there", "dialog")
        press(page, "Cancel")
        page.click("button", "Remove", page.find("region", "iSCSI arrays"))
        submit(page, "Remove")
        assert [array["portals"] for array in cluster.json("array", "list")["arrays"]] == [["127.0.0.1:2"]]
        choose(page, "san", "Fetch VM from array snapshot")
        page.click("checkbox", wwid(2))
        page.fill("VM", "db")
        page.fill("New name", "monday")
        assert not page.accessibility_findings()
        submit(page, "Fetch")
        wait_until(lambda: cluster.vms().get("monday", {}).get("state") == "stopped", PATIENCE, "the VM is fetched")
        assert not page.errors()
