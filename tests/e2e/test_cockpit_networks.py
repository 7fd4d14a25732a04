# SPDX-License-Identifier: GPL-2.0-or-later
"""The Cockpit page's networks, clicked in a browser and checked with the CLI."""

import re
import shutil
from typing import Any

import pytest

from api import Api
from browser import Browser
from cockpit_server import ADMINISTRATOR, CockpitServer
from cockpit_steps import choose, problem_at, submit
from labkit import Cluster, Lab
from new_vms import prepare
from test_api_page import judge_looks, log_in
from test_page_projects import FOREIGN, SMALL, RemotePage

pytestmark = pytest.mark.hosts(2)
DHCP = "Answer DHCP and the guests' names"
FORWARD = "Forward other names through the hosts"
FORCE = "Also if NICs lose addresses that the new subnet lacks"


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


def subnets(cluster: Cluster, name: str) -> Any:
    """The parts that are set."""
    stored = cluster.json("network", "show", name)["networks"][0]["subnets"]
    return stored and {key: value for key, value in stored.items() if value and value != "off"}


def ips(cluster: Cluster, vm: str) -> Any:
    return cluster.json("nic", "list", vm)["nics"][0]["ips"]


def add_subnets(cluster: Cluster, page: RemotePage) -> None:
    page.click("link", "Networks")
    page.press("Add network")
    page.answer({"Name": "back", "Kind": "private", "Subnets": "10.0.7.0/24, fd00:7::/64"})
    page.find("field", "Address of the DHCP server")
    page.answer({"Gateway": "10.0.8.1", "Range": "10.0.7.100-10.0.7.199", "Name servers": "10.0.7.2, 10.0.7.3", "Domain": "shop.example",
                 FORWARD: True})
    assert "outside the subnet" in problem_at(page, "Gateway")
    judge_looks(page, "network-dialog")
    page.fill("Gateway", "10.0.7.1 fd00:7::1")
    submit(page, "Add")
    assert subnets(cluster, "back") == {
        "subnets": ["10.0.7.0/24", "fd00:7::/64"], "gateways": ["10.0.7.1", "fd00:7::1"], "ranges": ["10.0.7.100-10.0.7.199"],
        "dns": ["10.0.7.2", "10.0.7.3"], "domain": "shop.example", "dhcp": "on", "dhcp_addresses": ["10.0.7.254", "fd00:7::fffe"],
        "forward_dns": "on"}
    page.wait_text("fd00:7::/64", "table", "Networks")
    judge_looks(page, "networks")
    page.do("Edit", {"Subnets": "192.0.2.0/24"}, "Actions for lan", "Save")
    assert subnets(cluster, "lan") == {"subnets": ["192.0.2.0/24"]}, "a bridge gets no DHCP unasked"
    page.wait_text("192.0.2.0/24", "table", "Networks")
    page.do("Edit", {"Subnets": ""}, "Actions for lan", "Save")
    assert subnets(cluster, "lan") is None


def see_addresses(cluster: Cluster, page: RemotePage) -> None:
    cluster.run("vm", "create", FOREIGN, *SMALL, "--net", "back")
    for tab, place in {"summary": ("region", "Overview"), "hardware": ("table", "Network interfaces"),
                       "firewall": ("table", "Guards of the interfaces")}.items():
        page.visit(f"/vms/{FOREIGN}/{tab}")
        page.wait_text(", ".join(ips(cluster, FOREIGN)), *place)
    page.click("link", "Networks")
    page.click("link", "back")
    row = rf"10\.0\.7\.100\s+{FOREIGN}\s+\S+\s+{FOREIGN}\.shop\.example"
    page.wait(lambda: re.search(row, page.text("table", "Given addresses")), "an address with its VM and name")
    judge_looks(page, "network")


def take_an_address_away(cluster: Cluster, page: RemotePage) -> None:
    page.press("Edit")
    page.answer({"Subnets": "10.0.7.0/24", "Gateway": "10.0.7.1", "Range": "", "Name servers": "", "Domain": "", FORWARD: True})
    page.click("button", "Save")
    page.wait_text("Not done", "dialog")
    assert "could no longer give" in problem_at(page, FORCE)
    assert len(ips(cluster, FOREIGN)) == 2
    judge_looks(page, "network-force")
    page.click("checkbox", FORCE)
    submit(page, "Save")
    assert subnets(cluster, "back") == {"subnets": ["10.0.7.0/24"], "gateways": ["10.0.7.1"], "dhcp": "on",
                                        "dhcp_addresses": ["10.0.7.254"]}
    assert ips(cluster, FOREIGN) == ["10.0.7.100"]


def own_a_subnet(cluster: Cluster, page: RemotePage) -> None:
    page.press("Add private network")
    page.answer({"Name": "in", "Subnets": "10.1.0.0/24"})
    page.find("field", "Address of the DHCP server")
    assert not page.all("checkbox", FORWARD)
    page.fill("Domain", "team.example")
    submit(page, "Add")
    cluster.run("network", "set", "team.in", "--forward-dns", "on")
    cluster.run("vm", "create", "app", *SMALL, "--net", "team.in", "--project", "team")
    page.press("Addresses", "Actions for team.in")
    page.wait_text("app.team.example", "table", "Given addresses")
    page.click("button", "Close", page.find("dialog"))
    page.press("Edit", "Actions for team.in")
    page.answer({"Subnets": "10.2.0.0/24", "Gateway": "10.2.0.1"})
    assert "could no longer give" in problem_at(page, FORCE)
    assert not page.all("field", "MTU")
    page.click("checkbox", FORCE)
    submit(page, "Save")
    changed = {"subnets": ["10.2.0.0/24"], "gateways": ["10.2.0.1"], "domain": "team.example", "forward_dns": "on"}
    assert subnets(cluster, "team.in") == changed | {"dhcp": "on", "dhcp_addresses": ["10.2.0.254"]}
    assert ips(cluster, "app") == []
    page.wait_text("10.2.0.0/24", "region", "Project team")
    page.do("Edit", {DHCP: True}, "Actions for team.in", "Save")
    assert subnets(cluster, "team.in") == changed
    assert page.script("return offences") == []


@pytest.mark.hosts(1)
@pytest.mark.skipif(not shutil.which("npm"), reason="axe-core comes from npm")
def test_subnets(lab: Lab, cluster: Cluster) -> None:
    prepare(lab, cluster)
    cluster.run("network", "add", "lan", "--bridge", "br0")
    cluster.run("project", "add", "team", "--max-networks", "1")
    api = Api(cluster)
    administrator, owner = api.token("anna"), api.token("olga", "owner", "--project", "team")
    with api.inside(), RemotePage(api) as page:
        log_in(page, administrator)
        add_subnets(cluster, page)
        see_addresses(cluster, page)
        take_an_address_away(cluster, page)
        page.visit("/vms")
        page.become(owner)
        own_a_subnet(cluster, page)
        assert page.errors() == []
