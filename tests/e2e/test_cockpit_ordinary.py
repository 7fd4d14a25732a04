# SPDX-License-Identifier: GPL-2.0-or-later
"""The Cockpit page on ordinary days: search, a VM's screen, templates, copies, hosts and accessibility. The steps share one lab."""

import re
import shutil

import pytest
from selenium.webdriver import ActionChains, Keys

from browser import NARROW, WIDE
from cockpit_server import ADMINISTRATOR, VIEWER, CockpitServer
from new_vms import KEY, prepare
from test_cockpit_screen import errors
from test_cockpit_vms import MARKUP, Page

pytestmark = pytest.mark.hosts(2)
SEARCH = "Search the cluster"
VM_TABS = ("summary", "screen", "snapshots", "backups", "hardware", "firewall", "downtime", "policy", "access")
ROUTES = ("/", "/vms", "/hosts", "/hosts/host2", "/storage", "/networks", "/backups", "/backups/nas", "/replicas", "/rules", "/events",
          "/failovers", "/check", "/settings", "/tasks", "/projects", "/trash", "/snapshots", "/devices", "/alerts", "/access",
          "/firewall", "/firewall/web", "/networks/lan", "/screen/shop", *(f"/vms/shop/{tab}" for tab in VM_TABS))
OVERLAPS = """
const box = document.querySelector(".toasts").getBoundingClientRect();
return [...document.querySelectorAll("main button, header a")].filter((control) => {
    control.scrollIntoView({ block: "nearest" });
    const { top, bottom } = control.getBoundingClientRect();
    return bottom > box.top + 1 && top < box.bottom;
}).map((control) => control.outerHTML);
"""


def populate(lab, cluster):
    prepare(lab, cluster)
    lab.exec("host1", "qemu-img", "create", "-f", "qcow2", "/srv/vms/cloud.qcow2", "8M")
    lab.exec("host1", "truncate", "-s", "64K", "/srv/vms/tools.iso")
    small = "--memory", "64M", "--vcpus", "1", "--disk", "8M", "--net", "br0", "--wait"
    cloud = "--image", "/srv/vms/cloud.qcow2", "--ssh-key", KEY
    cluster.run("vm", "create", "shop", *small, *cloud, "--ip", "192.0.2.10/24", "--tag", "production",
                "--notes", f"Invoices go through here. {MARKUP}")
    cluster.run("vm", "create", "gold", *small, *cloud, "--ip", "192.0.2.100/24", "--stopped")
    cluster.run("vm", "template", "gold", "--wait")
    cluster.run("network", "add", "lan", "--bridge", "br0")
    cluster.run("firewall", "add", "web", "--allow", "tcp/80,443")
    (lab.shared / "backups").mkdir()
    cluster.run("backups", "target", "add", "nas", "/srv/vms/backups")
    cluster.run("backups", "job", "add", "nightly", "--tag", "production", "--schedule", "daily", "--target", "nas")
    cluster.run("vm", "backup", "shop", "--wait")


def keys(page, *pressed):
    ActionChains(page.driver).send_keys(*pressed).perform()


def search(page, text, first):
    """Types with the keyboard alone, and waits for the first result's lines."""
    keys(page, Keys.ESCAPE, "/", text)
    page.wait(lambda: all(line in "".join(page.texts("option")[:1]) for line in first), f"'{text}' finds {first}")


def wait_route(page, route):
    page.wait(lambda: page.script("return location.hash") == f"#{route}", f"the page {route}")


def find_things(cluster, page):
    [mac] = [nic["mac"] for nic in cluster.json("vm", "show", "shop")["nics"]]
    digits = mac.replace(":", "")
    page.go("/rules")
    page.find("combobox", SEARCH)
    search(page, "192.0.2.10", ("shop", "address: 192.0.2.10"))
    assert "gold" in page.texts("option")[1], "192.0.2.100 comes after the whole address"
    keys(page, Keys.ARROW_DOWN, Keys.ARROW_DOWN, Keys.ENTER)
    wait_route(page, "/vms/shop")
    page.wait_text("192.0.2.10", "region", "Overview")
    dotted = ".".join(digits[i:i + 4] for i in (0, 4, 8))
    for spelling in mac, mac.upper().replace(":", "-"), digits, dotted, mac.replace(":", " "), mac[-8:]:
        search(page, spelling, ("shop", mac))
    search(page, "INVOICES", ("shop", "notes: Invoices"))
    search(page, "<img", ("shop", "<img src=x>"))
    search(page, "production shop", ("shop", "tag: production"))
    for text, kind in ("host2", "Host"), ("lan", "Network"), ("nightly", "Backup job"), ("srv", "Storage"), ("sett", "Page"):
        search(page, text, (kind,))
    page.click("option", "")
    wait_route(page, "/settings")
    keys(page, "/", "no such thing")
    page.wait_text("Nothing matches", "search")
    keys(page, Keys.ESCAPE)
    page.go("/vms")
    for text in dotted, "invoices", "192.0.2.10/24 production":
        page.fill("Search VMs", text)
        page.expect_rows("shop")
        page.fill("Search VMs", "")
        page.expect_rows("gold", "shop")


def read_overview_and_list(page):
    page.go("/")
    page.wait_text("VMs running\n1 of 1", "region", "Health")
    page.wait_text("free of", "region", "Storage")
    page.wait_text("1 VM backed up", "region", "Backups")
    page.wait(lambda: all("iB" in text for text in page.texts("meter", "Memory used") or [""]), "the hosts' used memory")
    page.go("/vms")
    row = re.compile(r"host\d\s+192\.0\.2\.10\s+(\d+%\s+)?64 MiB\s+8\.\d MiB\s+\d+ (s|min)\s+\d+ (s|min) ago")
    page.wait(lambda: row.search(page.text("table", "VMs")), "address, memory, disks, uptime and backup")
    page.click("button", "Actions for shop")
    page.find("menu")
    assert [item.text for item in page.all("menuitem") if item.is_enabled()][:4] == ["Screen", "Console", "Shut down", "Reboot"]
    keys(page, Keys.ESCAPE)
    page.click("button", "Actions for gold")
    page.find("menuitem", "New VM from template")
    assert all(item.is_enabled() for item in page.all("menuitem"))
    keys(page, Keys.ESCAPE)


def use_the_screen(cluster, page):
    def medium():
        return [drive["source"] for drive in cluster.json("vm", "show", "shop")["drives"] if drive["device"] == "cdrom"]

    page.go("/vms/shop")
    page.wait(lambda: page.find("img", "Thumbnail of shop").get_property("naturalWidth"), "the thumbnail")
    page.click("link", "Open the screen")
    page.wait_text("connected to", "region", "Screen")
    assert page.find("application").size["height"] > 0.7 * WIDE[1]
    page.do("Change CD", {"File": "Other…", "File: other": "/srv/vms/tools.iso"}, submit="Insert ISO")
    assert medium() == ["/srv/vms/tools.iso"]
    page.do("Eject CD", submit="Eject")
    assert medium() == [""]
    first = page.driver.current_window_handle
    page.press("New window")
    page.driver.switch_to.window(page.wait(lambda: set(page.driver.window_handles) - {first}, "the new window").pop())
    page.wait_text("connected to", "region", "Screen")
    assert page.driver.title == "shop" and not page.all("navigation")
    page.driver.close()
    page.driver.switch_to.window(first)


def clone_the_template(cluster, page):
    page.go("/vms")
    page.press("Create VM")
    page.fill("Name", "thin")
    page.click("radio", "Clone a template")
    page.answer({"Template": "gold", "Memory": "48M", "Address": "192.0.2.77/24"})
    page.click("button", "Create")
    page.expect("thin", state="running", mem_mib=48)
    shown = cluster.json("vm", "show", "thin")
    assert (shown["templates"], shown["given_addresses"]) == (["gold"], ["192.0.2.77"])
    page.go("/vms/thin/hardware")
    common = shown["cpu"]
    for choice, model in ("host-model", "host-model"), ("cluster", common):
        page.do("Change CPU model", {"CPU model": choice}, submit="Apply")
        assert cluster.json("vm", "show", "thin")["cpu"] == model
    booted = cluster.vms()["thin"]["booted_wall_ms"]
    page.do("Stop and start", {"Seconds to wait": "1"}, "More actions for thin")
    page.wait(lambda: cluster.vms()["thin"]["booted_wall_ms"] > booted + 1000, "a new boot")
    page.press("Add interface")
    [model] = [key for key in cluster.json("help", "nic", "add")["commands"][0]["keys"] if key["name"] == "model"]
    page.wait(lambda: page.find("field", "Model").text.split()[1:] == model["choices"], "the models of the help")
    page.click("button", "Cancel")
    cluster.run("vm", "stop", "thin", "--force", "--wait")


def restore_a_copy(cluster, page):
    page.go("/vms/shop/backups")
    page.press("Restore as a copy")
    page.wait_text("Restore as a copy: shop of ", "dialog")
    storage = cluster.json("vm", "show", "shop")["disks"][0]["storage"]
    page.click("button", "Restore", page.answer({"New name": "shop-old", "Network": "lan", "Storage": storage}))
    page.expect("shop-old", state="stopped", task="", tags=[])
    shown = cluster.json("vm", "show", "shop-old")
    assert ([nic["link"] for nic in shown["nics"]], shown["given_addresses"]) == (["down"], [])
    page.wait_text("no backup job covers", "region", "Messages")
    assert page.script(OVERLAPS) == [], "a toast covers no control"


def edit_target_and_look_at_host(cluster, page):
    def limits():
        [target] = cluster.json("backups", "targets")["targets"]
        return target["bytes_per_s"], target["capacity_bytes"]

    page.go("/backups")
    page.do("Edit", {"Bandwidth": "50M", "Capacity": "1T"}, "Actions for target nas", "Save")
    assert limits() == (50 << 20, 1 << 40)
    page.wait_text("free of", "table", "Targets")
    page.wait_text("50 MiB/s", "table", "Targets")
    page.do("Edit", {"Bandwidth": ""}, "Actions for target nas", "Save")
    assert limits() == (0, 1 << 40)
    page.go("/hosts/host2")
    page.wait_text(cluster.json("host", "show", "host2")["facts"]["kernel"], "region", "Machine")
    page.press("Reboot")
    assert page.find("radio", "Reboot without updates").is_selected() and not page.all("radio", "Reboot without a drain")
    page.click("button", "Cancel")


def check_accessibility(page):
    found = {}

    def judge(name):
        page.wait_no_text("Loading")
        found[name] = page.accessibility_findings()

    for route in ROUTES:
        page.go(route)
        judge(route)
    for look, dark, size in ("dark", True, WIDE), ("narrow", False, NARROW):
        page.appearance(dark, size)
        for route in "/", "/vms", "/vms/shop/summary", "/hosts/host2":
            page.go(route)
            judge(f"{route}, {look}")
    page.appearance()
    search(page, "o", ())
    page.find("option")
    judge("search")
    keys(page, Keys.ESCAPE)
    page.go("/vms")
    page.press("Create VM")
    for source in "Install from an ISO", "Copy a disk image", "Clone a template":
        page.click("radio", source)
        judge(source)
    page.click("button", "Cancel")
    assert {name: findings for name, findings in found.items() if findings} == {}


def look_as_a_viewer(page):
    page.login(VIEWER, page.password)
    page.find("combobox", SEARCH)
    search(page, "192.0.2.77", ("thin",))
    page.go("/vms/shop")
    page.find("region", "Overview")
    assert not page.all("region", "Screen")


@pytest.mark.skipif(not shutil.which("npm"), reason="axe-core comes from npm")
def test_ordinary_days(lab, cluster):
    populate(lab, cluster)
    with CockpitServer(lab) as server, Page(server, cluster) as page:
        page.login(ADMINISTRATOR, server.password, administrative=True)
        find_things(cluster, page)
        read_overview_and_list(page)
        use_the_screen(cluster, page)
        clone_the_template(cluster, page)
        restore_a_copy(cluster, page)
        edit_target_and_look_at_host(cluster, page)
        check_accessibility(page)
        look_as_a_viewer(page)
        assert errors(page) == []
