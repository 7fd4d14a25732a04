# SPDX-License-Identifier: GPL-2.0-or-later
"""The Cockpit page's dialogs for shared LUNs."""

import pytest

from browser import Browser
from cockpit_server import ADMINISTRATOR, CockpitServer
from cockpit_steps import choose, submit
from lun_lab import wwid
from test_lun_admin import MIB, VMFS, overwrite, states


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
