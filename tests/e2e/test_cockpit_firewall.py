# SPDX-License-Identifier: GPL-2.0-or-later
"""The page's firewall, for an administrator and for a project's owner. With SCREENSHOTS=FOLDER it leaves pictures there."""

import re
import shutil
from typing import Any

import pytest

from api import Api
from cockpit_steps import MARKUP, problem_at, submit
from labkit import TOP, Cluster, Lab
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
ACTIONS = "allow", "block", "except", "deny"
# Allowing rules as the command line stores them, and as the dialog writes them when they get the comment "x".
SPELLINGS = {
    "udp/53,123,8000-8100": "udp/53,123,8000-8100,comment=x",
    "ip/47,to=any": "ip/47,to=any,comment=x",
    "ALL , from=2001:db8::/32": "any,from=2001:db8::/32,comment=x",
    "TCP / 1, 5:9, to=10.0.5.7-10.0.5.20 , comment= a, b; from=c": "tcp/1, 5:9,to=10.0.5.7-10.0.5.20,comment=x",
    "ssh,2222,from=vm:gone@lost": "ssh,2222,from=vm:gone@lost,comment=x",
    f"tcp+udp,from=tag:Env:Gone,comment={MARKUP}": "tcp+udp,from=tag:env:gone,comment=x",
    "icmp,from=project:gone": "icmp,from=project:gone,comment=x",
    "vrrp,from=group:gone": "vrrp,from=group:gone,comment=x",
}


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


def rules(cluster: Cluster, name: str) -> dict[str, list[str]]:
    stored = group(cluster, name)
    return {action: stored[action] for action in ACTIONS if stored[action]}


def fill_rule(page: RemotePage, number: int, parts: dict[str, str]) -> None:
    for label, value in parts.items():
        page.fill(f"{label} of rule {number}", value)


def add_rule(page: RemotePage, number: int, parts: dict[str, str]) -> None:
    page.click("button", "Add rule", page.find("dialog"))
    fill_rule(page, number, parts)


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
    add_rule(page, 1, {"Service": "ping"})
    add_rule(page, 2, {"Service": "tcp", "Ports": "99999", "Peer": "Tag", "Tag": "app", "Comment": "a, to=b"})
    assert "'99999' is no port" in problem_at(page, "Ports of rule 2")
    add_rule(page, 3, {"Action": "Deny", "Service": "tcp", "Ports": "23"})
    page.click("button", "Add", page.find("dialog"))
    page.wait_text("Not done", "dialog")
    judge_looks(page, "group-dialog")
    fill_rule(page, 2, {"Ports": "5432"})
    submit(page, "Add")
    page.wait_text(MARKUP, "table", "Firewall groups")
    made = group(cluster, "base")
    assert (made["allow"], made["deny"], made["named"]) == (["ping", "tcp/5432,from=tag:app,comment=a, to=b"], ["tcp/23"], ["db"])

    page.press("Edit", "Actions for base")
    page.answer({"Description": "", "All VMs with these tags": "shared"})
    page.click("button", "Remove rule 1")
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
    page.answer({"Direction": "Outgoing", "Service": "udp", "Ports": "53", "Peer": "Address", "Address": "10.0.0.1/8"})
    page.wait_text("may mean one address or its whole network", "dialog")
    judge_looks(page, "rule-dialog")
    page.click("button", "Add", page.answer({"Peer": "Anywhere"}))
    page.wait_text("to any", *RULES)
    page.do("Edit", {"Action": "Deny", "Peer": "Address", "Address": "10.0.0.0/8"}, "Actions for allow udp/53,to=any", "Save")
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
    page.fill("Name", "web")
    add_rule(page, 1, {"Service": "tcp", "Ports": "80"})
    submit(page, "Add")
    page.click("link", "team:web")
    page.do("Add rule", {"Service": "ping"}, submit="Add")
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


def choose_every_part(cluster: Cluster, page: RemotePage) -> None:
    page.press("Add group")
    page.answer({"Name": "all", "lan": True, "Other incoming connections": "allow", "Other outgoing connections": "deny"})
    add_rule(page, 1, {"Service": "ssh", "Peer": "VM", "VM": "app"})
    page.expect_choices("VM of rule 1", "app", FOREIGN, "another name")
    add_rule(page, 2, {"Service": "ip", "Protocol number": "47", "Peer": "VM on a network", "VM": "app", "Network": "lan"})
    add_rule(page, 3, {"Service": "ping", "Comment": "from=a; b, c"})
    add_rule(page, 4, {"Service": "smtp"})
    add_rule(page, 5, {"Action": "Block", "Direction": "Outgoing", "Service": "any", "Peer": "Project", "Project": "team"})
    add_rule(page, 6, {"Action": "Except", "Direction": "Outgoing", "Service": "dns", "Peer": "Group", "Group": "odd"})
    add_rule(page, 7, {"Action": "Deny", "Service": "udp", "Ports": "69", "Peer": "Tag", "Tag": "Another name…"})
    fill_rule(page, 7, {"Tag": "later"})
    page.click("button", "Remove rule 4")
    judge_looks(page, "rows")
    submit(page, "Add")
    assert rules(cluster, "all") == {
        "allow": ["ssh,from=vm:app", "ip/47,from=vm:app@lan", "ping,from=any,comment=from=a; b, c"],
        "block": ["any,to=project:team"], "except": ["dns,to=group:odd"], "deny": ["udp/69,from=tag:later"]}
    assert [group(cluster, "all")[key] for key in ("networks", "incoming", "outgoing")] == [["lan"], "allow", "deny"]
    page.do("Edit", {"lan": True, "Other incoming connections": "deny", "Other outgoing connections": "auto"}, "Actions for all", "Save")
    assert [group(cluster, "all")[key] for key in ("networks", "incoming", "outgoing")] == [[], "deny", "auto"]


def keep_every_spelling(cluster: Cluster, page: RemotePage) -> None:
    page.press("Edit", "Actions for odd")
    page.wait_text("Nothing is changed yet", "dialog")
    judge_looks(page, "odd-rows")
    page.fill("Description", "the same")
    submit(page, "Save")
    assert rules(cluster, "odd") == {"allow": list(SPELLINGS)}
    page.press("Edit", "Actions for odd")
    for number in range(1, len(SPELLINGS) + 1):
        fill_rule(page, number, {"Comment": "x"})
    submit(page, "Save")
    assert rules(cluster, "odd") == {"allow": list(SPELLINGS.values())}
    assert not page.script("return document.getElementById('injected')")


def edit_as_an_owner(cluster: Cluster, page: RemotePage) -> None:
    page.visit("/firewall")
    page.press("Edit", "Actions for team:web")
    page.click("button", "Remove rule 1")
    add_rule(page, 3, {"Action": "Block", "Service": "http", "Peer": "Tag"})
    page.expect_choices("Tag of rule 3", "", "app", "another name")
    fill_rule(page, 3, {"Peer": "Group"})
    page.expect_choices("Group of rule 3", "", "team:web", "another name")
    fill_rule(page, 3, {"Peer": "VM on a network"})
    page.expect_choices("VM of rule 3", "", "app", "another name")
    page.expect_choices("Network of rule 3", "", "lan")
    fill_rule(page, 3, {"VM": "app", "Network": "lan"})
    page.click("checkbox", "lan")
    submit(page, "Save")
    stored = rules(cluster, "team:web")
    assert sorted(stored["allow"]) == [f"ping,comment=not for project:{FOREIGN}", "ssh,comment=twin"]
    assert (stored["block"], group(cluster, "team:web")["networks"]) == (["http,from=vm:app@lan"], ["lan"])
    assert page.script("return offences") == []


def test_rules_in_rows(lab: Lab, cluster: Cluster) -> None:
    prepare(lab, cluster)
    cluster.run("network", "add", "lan", "--bridge", "br0")
    cluster.run("network", "add", FOREIGN, "--private")
    for name in "app", FOREIGN:
        cluster.run("vm", "create", name, "--memory", "64M", "--disk", "8M", "--net", "lan", "--tag", name, "--stopped", "--wait")
    cluster.run("project", "add", "team", "--network", "lan")
    cluster.run("project", "assign", "team", "app")
    cluster.run("firewall", "add", "odd", *(f"--allow={rule}" for rule in SPELLINGS))
    # The cluster removes the second rule with the first, and shows the owner only a part of the third.
    cluster.run("firewall", "add", "team:web", "--allow=ssh", "--allow=ssh,comment=twin", f"--allow=ping,comment=not for project:{FOREIGN}")
    api = Api(cluster)
    administrator, owner = api.token("anna"), api.token("olga", "owner", "--project", "team")
    with api.inside(), RemotePage(api) as page:
        log_in(page, administrator)
        page.click("link", "Firewall")
        choose_every_part(cluster, page)
        keep_every_spelling(cluster, page)
        page.become(owner)
        edit_as_an_owner(cluster, page)
        assert page.errors() == []


def test_the_page_names_the_services_of_the_cluster() -> None:
    known = re.findall(r'{"(\w+)", "([\w+]+/\d+)"}', (TOP / "proto/firewall_rule.c").read_text())
    offered = re.findall(r'(\w+): "([\w+]+/\d+)"', (TOP / "cockpit/firewall/choices.js").read_text())
    assert known and sorted(offered) == sorted(known)
