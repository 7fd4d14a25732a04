# SPDX-License-Identifier: GPL-2.0-or-later
"""Projects on the web page, for an administrator and for members. With SCREENSHOTS=FOLDER it leaves pictures there."""

import shutil

import pytest

from api import Api
from browser import Browser
from login_provider import SECRET, Provider
from new_vms import prepare
from screens import BLACK, GREEN, menu_iso, wait_typed
from test_api_page import install_novnc, judge_looks, log_in
from test_cockpit_ordinary import search
from test_cockpit_screen import click_screen, errors, expect_colour, type_keys
from test_cockpit_vms import Page

pytestmark = [pytest.mark.hosts(1), pytest.mark.skipif(not shutil.which("npm"), reason="axe-core and the provider come from npm")]
FOREIGN = "payroll"  # in the name of everything that members must not see
SMALL = "--memory", "64M", "--vcpus", "1", "--disk", "8M", "--stopped", "--wait"
# Notes each command that is refused for its rights, and each text with the foreign mark, however briefly it is shown.
WATCH = """
window.offences = [];
const spawn = cockpit.spawn;
cockpit.spawn = (argv, options) => spawn(argv, options).fail((_, output) => /NOT_PERMITTED/.test(output) && offences.push(argv + output));
new MutationObserver(() => document.body.innerHTML.includes(arguments[0]) && offences.push(location.hash))
    .observe(document.body, { subtree: true, childList: true, characterData: true, attributes: true });
"""


class RemotePage(Page):
    def __init__(self, api):
        Browser.__init__(self, api.url(), record_requests=False, other_host=Provider.address)
        self.cluster = api.cluster
        self.driver.get(api.url())

    def visit(self, route):
        self.go(route)
        self.wait_no_text("Loading…")

    def become(self, token):
        self.click("button", "Log out")
        log_in(self, token)
        self.find("button", "Log out")
        self.script(WATCH, FOREIGN)

    def menu_of(self, subject):
        self.click("button", f"Actions for {subject}")
        self.find("menuitem")
        labels = {text.split("\n")[0] for text in self.texts("menuitem")}
        self.click("button", f"Actions for {subject}")
        return labels

    def expect_choices(self, label, *values):
        self.wait(lambda: self.script("return [...arguments[0]].map(o => o.value)", self.find("field", label)) == list(values), label)


@pytest.fixture(autouse=True)
def no_kvm(monkeypatch):
    monkeypatch.setenv("LAB_NO_KVM", "1")


@pytest.fixture
def api(lab, cluster):
    prepare(lab, cluster)
    lab.exec("host1", "ip", "link", "add", "br1", "up", "type", "bridge")
    for name, bridge in ("team", "br0"), (FOREIGN, "br1"):
        (lab.shared / name).mkdir()
        (lab.shared / f"nas-{name}").mkdir()
        menu_iso(lab.shared / name / f"{name}.iso")
        cluster.run("storage", "add", name, f"/srv/vms/{name}")
        cluster.run("network", "add", f"{name}-lan", "--bridge", bridge)
        cluster.run("backups", "target", "add", f"{name}-nas", f"/srv/vms/nas-{name}")
    cluster.run("vm", "create", "gold", *SMALL, "--storage", "team", "--net", "team-lan", "--cdrom", "team:team.iso")
    cluster.run("vm", "template", "gold", "--wait")
    cluster.run("vm", "create", FOREIGN, *SMALL, "--storage", "team", "--net", "team-lan", "--tag", FOREIGN, "--notes", FOREIGN)
    return Api(cluster)


def project(cluster):
    return cluster.json("project", "show", "web")["projects"][0]


def grants(cluster):
    return {(grant["who"], grant["role"], grant["scope"]) for grant in cluster.json("access", "grant", "list")["grants"]}


def make_a_project(cluster, page):
    page.visit("/vms")
    page.wait_text("gold", "table")
    assert "Project" not in page.text("main") and "Assign to project" not in page.menu_of(FOREIGN)
    page.click("link", "Projects")
    page.press("Add project")
    for name in "team-lan", "team", FOREIGN, "gold", "all ISOs of team", "team-nas":
        page.click("checkbox", name)
    page.answer({"Name": "web", "Description": "The shop", "VMs": "3", "Memory": "1G", "Storage for new VMs": "team", "Tags": "a, b"})
    judge_looks(page, "project-dialog")
    page.click("button", "Add")
    page.wait_text("0 of 1 GiB", "table", "Projects")
    made = project(cluster)
    assert made["quota"] == {"vms": 3, "vcpus": None, "memory_mib": 1024, "disk_mib": None, "snapshots": None,
                             "snapshot_mib": None, "backup_mib": None}
    assert [made[key] for key in ("networks", "storages", "templates", "images", "backup_targets", "tags")] == \
        [["team-lan"], ["team", FOREIGN], ["gold"], ["team:*"], ["team-nas"], ["a", "b"]]
    page.do("Edit", {"Description": "", "Memory": "", "team-nas": True}, "Actions for web", "Save")
    assert project(cluster) == made | {"description": "", "backup_targets": [], "quota": made["quota"] | {"memory_mib": None}}


def fill_the_project(cluster, page):
    page.visit("/vms")
    page.do("Assign to project", {"Project": "web"}, f"Actions for {FOREIGN}", "Assign")
    page.fill("Project", "web")
    page.expect_rows(FOREIGN)
    page.do("Create VM", {"Name": "blank", "Memory": "64M", "Disks": "8M", "Network": "team-lan", "Do not start the VM": True},
            submit="Create")
    page.expect("blank", project="web", task="")
    assert cluster.json("vm", "show", "blank")["disks"][0]["storage"] == "team"
    judge_looks(page, "vms-of-project")
    search(page, "web", ("web", "Project"))
    page.find("option").click()
    page.wait_text("2 of 3", "region", "Quota")
    page.do("Release from project", menu=f"Actions for {FOREIGN}", submit="Release")
    page.expect(FOREIGN, project="")
    page.do("Assign VMs", {"VMs": f"gold, {FOREIGN}"}, submit="Assign")
    page.wait_text("3 of 3", "region", "Quota")


def give_grants(cluster, page):
    page.do("Add grant", {"Name": "shop", "Role": "owner"}, submit="Add")
    judge_looks(page, "project")
    page.visit("/settings?search=tokens")
    page.press("Add token")
    page.click("button", "Add", page.answer({"Name": "ci", "Access to": "One VM", "VM": "blank", "Role": "operator"}))
    page.find("dialog", "Token ci")
    page.visit("/projects")
    page.do("Add grant", {"Who": "user", "Name": "alice@example.org", "Access to": "cluster"}, submit="Add")
    kept = {("user:alice@example.org", "viewer", "cluster")}
    assert grants(cluster) == kept | {("group:shop", "owner", "project"), ("token:ci", "operator", "vm")}
    judge_looks(page, "projects")
    page.visit("/vms/blank/access")
    page.press("Explain access")
    page.click("button", "Explain", page.answer({"Who": "user", "Name": "bob", "Groups": "shop"}))
    page.wait_text("group:shop is owner of project web", "dialog")
    judge_looks(page, "explain")
    page.click("button", "Close")
    page.do("Remove grant of token:ci on VM blank", submit="Remove")
    cluster.run("project", "release", "gold", "blank", FOREIGN)
    page.visit("/projects/web")
    page.do("Remove")
    page.wait_text("No projects.")
    assert grants(cluster) == kept


def set_up_the_provider(api, provider, page):
    page.visit("/settings?search=provider")
    page.do("Remove")
    page.do("Set up", {"Issuer": provider.issuer, "Client ID": "hvcluster", "Client secret": SECRET,
                       "The provider's CA": provider.client.ca}, submit="Save")
    page.do("Change", {"A login lasts": "2h"}, submit="Save", within=page.find("region", "Single sign-on"))
    alice = api.client(provider.token("alice"))
    [login] = api.cluster.json("access", "login", "list")["logins"]
    assert login["expires_wall_ms"] - login["created_wall_ms"] == 7200000
    page.wait_text("alice@example.org", "table", "Logins")
    judge_looks(page, "provider")
    page.do("End this login", menu=f"Actions for login {login['id']}", submit="End")
    assert alice.get("/v1/vms").status == 401


def test_an_administrator(cluster, api):
    with Provider(api, {"alice": []}) as provider, api.inside(), RemotePage(api) as page:
        log_in(page, api.token("anna"))
        page.wait_text("as anna")
        make_a_project(cluster, page)
        fill_the_project(cluster, page)
        give_grants(cluster, page)
        set_up_the_provider(api, provider, page)
        assert page.errors() == []


def clone_and_use_the_screen(lab, page):
    page.wait_text("You have no VMs yet.")
    links = page.all("link", within=page.find("navigation"))
    assert [link.text for link in links] == ["VMs", "Firewall", "Backups", "Snapshots", "Trash", "History", "Events"]
    page.press("Clone gold")
    page.expect_choices("Project", "", "web")
    page.expect_choices("Network", "", "team-lan")
    page.expect_choices("Storage", "", "team")
    judge_looks(page, "member-create")
    page.click("button", "More options")
    assert page.all("field", "Notes") and not page.all("field", "First host")
    page.click("button", "Create", page.answer({"Name": "shop", "Tags": "nightly"}))
    page.expect("shop", state="running", project="web", tags=["nightly"])
    wait_typed(lab, "shop", "")
    page.press("Screen", "Actions for shop")
    expect_colour(page, BLACK)
    click_screen(page)
    type_keys(page, "2")
    expect_colour(page, GREEN)


def snapshot_and_restore(cluster, page):
    page.visit("/vms/shop/snapshots")
    page.do("Take snapshot", {"Name": "before"})
    page.expect("shop", snapshots=1, task="")
    page.do("Take snapshot", {"Name": "more"}, refused="quota of snapshots")
    page.do("Power off", menu="More actions for shop")
    page.visit("/vms/shop/backups")
    page.do("Back up now", submit="Back up")
    page.do("Restore as a copy", {"New name": "shop-old"}, submit="Restore")
    page.expect("shop-old", project="web", task="")
    cluster.run("vm", "set", "shop", "memory=48M", "--wait")
    [point] = cluster.json("backups", "list", "shop")["points"]
    page.do("Restore in place", {"Delete the VM's snapshots": True}, f"Actions for restore point {point['id']}", "Replace")
    page.expect("shop", mem_mib=64, snapshots=0, task="")
    page.do("Delete with disks", {"Type shop to confirm": "shop"}, "More actions for shop")
    page.click("link", "Backups")
    page.do("Restore", menu=f"Actions for restore point {point['id']}")
    page.expect("shop", uuid=point["uuid"], project="web", task="")


def meet_the_quota(page):
    page.visit("/")
    page.wait_text("2 of 2", "meter", "VMs")
    page.expect_rows("shop", "shop-old")
    judge_looks(page, "member-start")
    page.do("Clone gold", {"Name": "third"}, submit="Create", refused="it uses 2, this needs 1 more, and the limit is 2")
    page.do("Delete with disks", {"Type shop-old to confirm": "shop-old"}, "Actions for shop-old")
    page.press("Create VM")
    page.click("radio", "Install from an ISO")
    page.click("button", "Create", page.answer({"Name": "third", "Installation ISO": "team:team.iso", "Memory": "64M", "Disks": "8M"}))
    page.expect("third", state="running", project="web")
    page.wait_text("connected to", "region", "Screen")  # the buttons move when it connects
    page.do("Eject CD", submit="Eject")
    page.do("Change CD", submit="Insert ISO")


def look_everywhere(page):
    page.visit("/vms")
    assert not page.menu_of("shop") & {"Migrate", "Start on host", "Lock", "Export", "Remove", "Assign to project"}
    page.visit("/vms/shop")
    page.do("Edit notes", {"Notes": "Ours"}, submit="Save")
    page.do("Edit tags", {"Tags": ""}, submit="Save")
    page.expect("shop", tags=[])
    page.visit("/vms/shop/hardware")
    page.do("Add interface")
    assert page.menu_of("vda") == {"Grow", "Change bus", "Delete"}
    assert not page.all("button", "Edit XML") + page.all("button", "Attach image")
    page.do("Add disk", {"Size": "8M"})
    page.do("Delete", menu="Actions for vdb")
    page.wait_no_text("vdb", "table", "Disks")
    assert page.text("navigation", "VM").split() == \
        ["Summary", "Console", "Hardware", "Firewall", "Snapshots", "Backups", "Monitor", "Policy"]
    tabs = "summary", "screen", "console", "snapshots", "backups", "hardware", "firewall", "guest", "downtime", "policy"
    for route in "/firewall", "/backups", "/trash", "/tasks", "/events", *(f"/vms/third/{tab}" for tab in tabs):
        page.visit(route)
        assert "Your role does not" not in page.text() and not page.script("return document.querySelector('.alert.tone-error')"), route
        linked = page.script("return [...document.links].filter(link => link.hash.startsWith('#/'))"
                             ".map(link => link.hash.split(/[/?]/)[1])")
        assert set(linked) <= {"vms", "firewall", "backups", "snapshots", "trash", "tasks", "events"}, route
        if route in ("/backups", "/vms/third/summary", "/vms/third/policy"):
            judge_looks(page, "member" + route.replace("/", "-"))
    search(page, FOREIGN[:-1], ())
    page.wait_text("Nothing matches.")
    page.visit("/hosts")
    page.wait_text("There is no such page.")


def have_a_role_on_each_vm(api, page):
    mixed, viewer = api.token("mixed", "operator", "--vm", "shop"), api.token("vera", "viewer")
    api.cluster.run("access", "grant", "add", "token:mixed", "owner", "--vm", "third")
    api.cluster.run("access", "grant", "add", "token:vera", "owner", "--project", "web")
    page.visit("/vms")
    page.become(mixed)
    page.wait(lambda: "Back up now" in page.menu_of("shop"), "an operator's actions")
    assert page.menu_of("third") - page.menu_of("shop") == {"Take snapshot", "Add tags", "Rename", "Delete with disks"}
    assert not page.all("button", "Create VM")
    page.click("checkbox", "Select all")
    page.do("Take snapshot", {"Name": "mine"}, "Actions for the selection")
    page.expect("third", snapshots=1)
    assert page.script("return offences") == []
    page.become(viewer)
    page.wait_text(FOREIGN, "table")
    assert "Take snapshot" in page.menu_of("shop") and not page.all("button", f"Actions for {FOREIGN}")
    page.press("Create VM")
    page.click("radio", "Install from an ISO")
    page.expect_choices("Installation ISO", "", "team:team.iso")


def test_members(lab, cluster, api):
    install_novnc(lab)
    cluster.run("project", "add", "web", "--max-vms", "2", "--max-memory", "1G", "--max-snapshots", "1", "--network", "team-lan",
                "--storage", "team", "--template", "gold", "--image", "team:*", "--target", "team-nas", "--tag", "nightly")
    cluster.run("access", "grant", "add", "group:shop", "owner", "--project", "web")
    with Provider(api, {"alice": ["shop"]}) as provider, api.inside(), RemotePage(api) as page:
        provider.log_in(page, "alice")
        page.script(WATCH, FOREIGN)
        cluster.run("vm", "backup", FOREIGN, "--target", "team-nas", "--wait")
        clone_and_use_the_screen(lab, page)
        snapshot_and_restore(cluster, page)
        meet_the_quota(page)
        look_everywhere(page)
        assert page.script("return offences") == []
        have_a_role_on_each_vm(api, page)
        assert errors(page) == []


@pytest.mark.no_trash  # the page turns it on
def test_the_trash(cluster, api):
    def entries():
        return {entry["vm"]: f"Actions for entry {entry['id']}" for entry in cluster.json("trash", "list")["entries"]}

    def delete(name, warning, fields=()):
        page.visit("/vms")
        page.press("Delete with disks", f"Actions for {name}")
        page.wait_text("trash", "dialog")
        dialog = page.answer({f"Type {name} to confirm": name, **dict(fields)})
        page.wait_text(warning, "dialog")
        page.click("button", "Delete with disks", dialog)
        page.wait(lambda: name not in cluster.vms(), f"{name} is gone")
        page.visit("/trash")

    cluster.run("project", "add", "web", "--storage", "team", "--network", "team-lan")
    for name in "shop", "old", "older":
        cluster.run("vm", "create", name, *SMALL, "--project", "web", "--storage", "team", "--net", "team-lan")
    uuid = cluster.vms()["shop"]["uuid"]
    with api.inside(), RemotePage(api) as page:
        log_in(page, api.token("anna"))
        page.wait_text("as anna")
        delete("gold", "the trash is off")
        page.do("Turn on", submit="Save")
        for name in FOREIGN, "old", "older":
            cluster.run("vm", "remove", name, "--delete-disks", "--yes", "--wait")
        page.do("Delete", menu=entries()["older"])
        page.become(api.token("bob", "owner", "--project", "web"))
        delete("shop", "up to 3 days")
        page.expect_rows("shop", "old")
        judge_looks(page, "member-trash")
        page.do("Restore", menu=entries()["shop"])
        page.expect("shop", uuid=uuid, project="web", state="stopped")
        delete("shop", "cannot be undone", {"Delete at once": True})
        assert set(entries()) == {FOREIGN, "old"}
        page.do("Empty", {"Type empty to confirm": "empty"})
        page.wait_text("The trash is empty.")
        assert set(entries()) == {FOREIGN} and page.script("return offences") == []


def test_a_revert_is_undone_from_its_message_and_from_the_trash(cluster, api):
    def current():
        return cluster.json("vm", "snapshot", "list", "shop")["current"]

    cluster.run("vm", "create", "shop", *SMALL, "--storage", "team")
    for name in "early", "late":
        cluster.run("vm", "snapshot", "create", "shop", name, "--wait")
    with api.inside(), RemotePage(api) as page:
        log_in(page, api.token("anna"))
        page.wait_text("as anna")
        page.visit("/vms/shop/snapshots")
        page.do("Revert", within=page.find("group", "early"))
        page.wait_text("The former state is in the trash.")
        judge_looks(page, "undo-message")
        page.do("Undo")
        assert current() == "late"
        [entry] = cluster.json("trash", "list")["entries"]
        page.visit("/trash")
        page.press("Undo", f"Actions for entry {entry['id']}")
        judge_looks(page, "undo-dialog")
        page.click("button", "Undo", page.answer({"Start the VM afterwards": True}))
        page.expect("shop", state="running")
        assert current() == "early"
