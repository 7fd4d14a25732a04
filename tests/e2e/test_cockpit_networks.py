# SPDX-License-Identifier: GPL-2.0-or-later
"""The Cockpit page's networks, clicked in a browser and checked with the CLI."""

import pytest

from browser import Browser
from cockpit_server import ADMINISTRATOR, CockpitServer
from cockpit_steps import choose, submit
from labkit import Cluster, Lab

pytestmark = pytest.mark.hosts(2)


def add_a_bridge(page: Browser) -> None:
    page.click("button", "Add network")
    page.fill("Name", "lan")
    page.fill("Kind", "A bridge that the hosts have")
    page.wait_text("br7 (bridge of host1)", "dialog")
    page.fill("Bridge", "br7 (bridge of host1)")
    page.click("button", "Add", page.find("dialog"))
    page.wait_text("on host2: bridge br7 does not exist", "dialog")
    page.click("checkbox", "Go on if hosts lack the bridge")
    submit(page, "Add")
    page.wait_text("not on host2", "table", "Networks")
    choose(page, "lan", "Edit")
    page.click("checkbox", "host2")
    submit(page, "Save")
    page.wait_text("on host1", "table", "Networks")


def add_a_vlan(page: Browser) -> None:
    page.click("button", "Add network")
    page.fill("Name", "dmz")
    page.fill("VLAN ID", "20")
    page.fill("Uplink", "eth0 (adapter)")
    page.click("checkbox", "Some hosts have another uplink")
    page.fill("Uplink of host2", "eth1 (adapter)")
    page.click("checkbox", "Go on if hosts lack the uplink")  # the lab's kernel may have no VLANs
    submit(page, "Add")
    page.wait_text("VLAN 20", "table", "Networks")


def add_and_change_a_private_network(page: Browser) -> None:
    page.click("button", "Add network")
    page.fill("Name", "backend")
    page.fill("Kind", "A private network, only between its VMs")
    page.wait_text("corosync's only link", "dialog")
    submit(page, "Add")
    page.wait_text("MTU 1450", "table", "Networks")
    choose(page, "backend", "Edit")
    page.fill("MTU", "1400")
    submit(page, "Save")
    page.wait_text("MTU 1400", "table", "Networks")


def test_networks(lab: Lab) -> None:
    cluster = Cluster(lab)
    lab.exec("host1", "ip", "link", "add", "br7", "up", "type", "bridge")
    with CockpitServer(lab) as server, Browser(server.url, record_requests=False) as page:
        page.login(ADMINISTRATOR, server.password, administrative=True)
        page.click("link", "Networks")
        add_a_bridge(page)
        add_a_vlan(page)
        dmz, lan = cluster.json("network", "list")["networks"]
        assert (dmz["vlan"], dmz["uplink"], dmz["host_uplinks"]) == (20, "eth0", [{"node": "host2", "uplink": "eth1"}])
        assert (lan["bridge"], lan["only_hosts"]) == ("br7", ["host1"])
        choose(page, "dmz", "Remove")
        submit(page, "Remove")
        page.wait_no_text("VLAN 20", "table", "Networks")
        add_and_change_a_private_network(page)
        assert not page.errors()
