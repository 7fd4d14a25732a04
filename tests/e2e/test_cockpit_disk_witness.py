# SPDX-License-Identifier: GPL-2.0-or-later
"""The disk witness in the Cockpit page."""

from pathlib import Path

import pytest

from cockpit_server import ADMINISTRATOR, CockpitServer
from drills.test_disk_witness import add_folder
from labkit import Cluster, Lab
from test_cockpit_vms import Page

MENU = "Actions for the cluster"


@pytest.mark.hosts(2)
@pytest.mark.watchdog("--watchdog-timeout 20", 3000)
def test_it_is_added_shown_and_removed(lab: Lab, cluster: Cluster, tmp_path: Path) -> None:
    add_folder(cluster, tmp_path)
    with CockpitServer(lab) as server, Page(server, cluster) as page:
        page.login(ADMINISTRATOR, server.password, administrative=True)
        page.wait_text("may lose 1 more host")
        page.go("/hosts")
        page.do("Add a disk witness", {"Storage": "folder"}, MENU, "Add")
        page.go("/")
        page.wait_text("Disk witness folder: ready")
        page.go("/hosts")
        page.do("Remove the disk witness", menu=MENU, submit="Remove")
        assert not cluster.json("quorum")["disk"] and page.errors() == []
