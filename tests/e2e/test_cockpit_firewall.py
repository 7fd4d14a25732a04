# SPDX-License-Identifier: GPL-2.0-or-later
"""The page's firewall, for an administrator and for a project's owner. With SCREENSHOTS=FOLDER it leaves pictures there."""

import re
import shutil
from typing import Any

import pytest

from api import Api
from cockpit_steps import MARKUP, problem_at
from labkit import Cluster, Lab
from new_vms import prepare
from talkers import Talkers
from test_api_page import judge_looks, log_in
from test_cockpit_ordinary import search
from test_page_projects import FOREIGN, RemotePage

pytestmark = [pytest.mark.hosts(1), pytest.mark.skipif(not shutil.which("npm"), reason="axe-core comes from npm")]
MAC = "52:54:00:00:00:01"  # of the first talker
ASKING = "region", "Can A reach B?"
RULES = "table", "Rules of the group"
NICS = "table", "Guards of the interfaces"


@pytest.fixture(autouse=True)
def no_kvm(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("LAB_NO_KVM", "1")


def populate(lab: Lab, cluster: Cluster) -> None:
    """`db` runs, and sends frames that are not IP."""
    prepare(lab, cluster)
    Talkers(lab, cluster).start("db", "br0", "host1")
    for name in "app", FOREIGN:
        cluster.run("vm", "create", name, "--memory", "64M", "--disk", "8M", "--net", "br0", "--tag", name, "--stopped", "--wait")
    cluster.run("project", "add", "team")
    cluster.run("project", "assign", "team", "app", "db")
    cluster.run("vm", "set", "db", "guard=off")


def group(cluster: Cluster, name: str) -> Any:
    return cluster.json("firewall", "show", name)["groups"][0]


def guards(cluster: Cluster) -> tuple[str, list[str]]:
    [nic] = cluster.json("nic", "list", "db")["nics"]
    return nic["guard"], nic["addresses"]


def ask(page: RemotePage, client: str, server: str, service: str, *answers: str) -> None:
    for label, value in ("From", client), ("To", server), ("Service", service):
        page.fill(label, value)
    page.click("button", "Ask")
    for text in answers:
        page.wait_text(text, *ASKING)


def add_a_group(cluster: Cluster, page: RemotePage) -> None:
    page.click("link", "Firewall")
    page.wait_text("No firewall groups")
    page.press("Add group")
    page.answer({"Name": "base", "Description": MARKUP})
    page.click("checkbox", "db")
    page.wait_text("VM db becomes closed", "dialog")
    page.fill("Allow", "ping\ntcp/99999")
    assert "'99999' is no port" in problem_at(page, "Allow")
    judge_looks(page, "group-dialog")
    page.click("button", "Add", page.answer({"Allow": "ping\ntcp/5432,from=tag:app,comment=a, to=b", "Deny": "tcp/23"}))
    page.wait_text(MARKUP, "table", "Firewall groups")
    made = group(cluster, "base")
    assert (made["allow"], made["deny"], made["named"]) == (["ping", "tcp/5432,from=tag:app,comment=a, to=b"], ["tcp/23"], ["db"])

    page.press("Edit", "Actions for base")
    page.answer({"Description": "", "All VMs with these tags": "shared", "Deny": ""})
    cluster.run("firewall", "set", "base", "--deny", "udp/69")
    page.click("button", "Save")
    page.wait_text("shared", "table", "Firewall groups")
    changed = group(cluster, "base")
    assert (changed["description"], changed["tags"], changed["named"]) == ("", ["shared"], ["db"])
    assert changed["deny"] == ["udp/69"], "another administrator's change stays"


def ask_who_reaches_whom(page: RemotePage) -> None:
    ask(page, "app", "db", "tcp/5432", "app reaches db with tcp/5432", "group base allows tcp/5432,from=tag:app")
    judge_looks(page, "groups")
    ask(page, "192.0.2.9", "db", "udp/69", "192.0.2.9 does not reach db", "group base denies udp/69")
    ask(page, "db", "2001:db8::1", "udp/53", "db reaches 2001:db8::1")
    ask(page, "app", "db", "tcp", "'tcp' is not one service")


def change_rules(cluster: Cluster, page: RemotePage) -> None:
    page.click("link", "base")
    page.wait(lambda: re.search(r"tcp/5432\s+from tag:app\s+a, to=b\s+0", page.text(*RULES)), "a rule with its counter")
    page.press("Add rule")
    page.answer({"Direction": "Outgoing", "Protocol and ports": "udp/53", "Destination": "10.0.0.1/8"})
    page.wait_text("may mean one address or its whole network", "dialog")
    judge_looks(page, "rule-dialog")
    page.click("button", "Add", page.answer({"Destination": ""}))
    page.wait_text("to any", *RULES)
    page.do("Edit", {"Action": "Deny", "Destination": "10.0.0.0/8"}, "Actions for allow udp/53,to=any", "Save")
    page.do("Remove", menu="Actions for allow ping")
    changed = group(cluster, "base")
    assert (changed["allow"], changed["deny"]) == (["tcp/5432,from=tag:app,comment=a, to=b"], ["udp/69", "udp/53,to=10.0.0.0/8"])
    page.wait_no_text("ping", *RULES)
    judge_looks(page, "group")


def guard_a_vm(cluster: Cluster, page: RemotePage) -> None:
    page.visit("/vms/db")
    page.wait_text("base", "region", "Overview")
    page.click("link", "Firewall", page.find("navigation", "VM"))
    page.do("Change the VM's guards", {"Guards": "All"}, submit="Save")
    page.wait(lambda: re.search(r"all\s+not known\s+\d+\s+\d+\s+[1-9]", page.text(*NICS)), "frames that a guard has dropped")
    page.press(f"Edit guards of {MAC}")
    page.click("button", "Save", page.answer({"Guards": "Some", "Answers of a DHCP server (dhcp)": True, "Addresses": "10.0.7.400"}))
    assert "no IPv4 or IPv6 address" in problem_at(page, "Addresses")
    judge_looks(page, "guard-dialog")
    page.click("button", "Save", page.answer({"Addresses": "10.0.7.4, 2001:db8::4"}))
    page.wait_text("its own", *NICS)
    assert guards(cluster) == ("mac,vlan,protocol,router,address", ["10.0.7.4", "2001:db8::4"])
    judge_looks(page, "vm")
    page.do(f"Edit guards of {MAC}", {"Guards": "Those of the VM", "Addresses": ""}, submit="Save")
    assert guards(cluster) == ("on", [])
    page.visit("/vms/db/hardware")
    page.do("Edit", {"Link": "down", "Addresses": "10.0.7.5"}, f"Actions for {MAC}", "Apply")
    assert guards(cluster) == ("on", ["10.0.7.5"])


def open_a_closed_vm(cluster: Cluster, page: RemotePage) -> None:
    copy = f"{FOREIGN}-copy"
    cluster.run("firewall", "add", "gone", "--vm", FOREIGN)
    cluster.run("vm", "export", FOREIGN, "/srv/vms/export.tar", "--wait")
    cluster.run("firewall", "remove", "gone", "--force")
    cluster.run("vm", "import", "/srv/vms/export.tar", copy, "--wait")
    page.visit(f"/vms/{copy}/firewall")
    page.wait_text("lacks firewall group gone", "alert")
    judge_looks(page, "closed")
    page.do("Change groups", {"gone": True}, submit="Save")
    page.wait_text("accepts every connection", "region", "Groups")
    page.wait_no_text("lacks firewall group")


def own_a_group(cluster: Cluster, page: RemotePage) -> None:
    page.visit("/firewall")
    page.wait_text("base", "table", "Firewall groups")
    assert not page.all("button", "Actions for base")
    page.press("Add group")
    page.expect_choices("Belongs to", "team")
    page.click("button", "Add", page.answer({"Name": "web", "Allow": "tcp/80"}))
    page.click("link", "team:web")
    page.do("Add rule", {"Protocol and ports": "ping"}, submit="Add")
    assert group(cluster, "team:web")["allow"] == ["tcp/80", "ping"]
    search(page, "base", ("base", "Firewall group"))
    page.click("option", "")
    page.wait_text("read-only")
    page.wait_text("udp/69", *RULES)
    assert not page.all("button", "Add rule") + page.all("button", "Edit")

    page.visit("/vms/db/firewall")
    page.do("Change groups", {"team:web": True}, submit="Save")
    assert cluster.json("vm", "show", "db")["firewall_groups"] == ["base", "team:web"]
    assert not page.all("button", "Change the VM's guards") + page.all("button", f"Edit guards of {MAC}")
    ask(page, "app", "db", "tcp/5432", "app does not reach db", "no rule of the project's groups")
    page.click("link", "team:web")
    page.find("button", "Add rule")
    page.do("Remove", refused="still has VMs")
    page.do("Remove", {"Take it from its 1 VM": True})
    page.wait_text("base", "table", "Firewall groups")
    assert cluster.json("vm", "show", "db")["firewall_groups"] == ["base"]
    assert page.script("return offences") == []


def test_administrator_and_owner(lab: Lab, cluster: Cluster) -> None:
    populate(lab, cluster)
    api = Api(cluster)
    administrator, owner = api.token("anna"), api.token("olga", "owner", "--project", "team")
    with api.inside(), RemotePage(api) as page:
        log_in(page, administrator)
        add_a_group(cluster, page)
        ask_who_reaches_whom(page)
        change_rules(cluster, page)
        guard_a_vm(cluster, page)
        open_a_closed_vm(cluster, page)
        cluster.run("firewall", "add", FOREIGN, "--vm", FOREIGN)
        page.visit("/vms")
        page.become(owner)
        own_a_group(cluster, page)
        assert page.errors() == []
