# SPDX-License-Identifier: GPL-2.0-or-later
"""The Cockpit page in daily use: the lists of "Create VM", a VM's first card, greyed actions, finished tasks, settings and the check."""

import json
import ssl
from collections.abc import Iterator

import pytest

from cockpit_server import ADMINISTRATOR, VIEWER, CockpitServer
from labkit import Cluster, Lab
from new_vms import boot_certificate, file_of, prepare
from test_cockpit_vms import Page

pytestmark = pytest.mark.hosts(2)


@pytest.fixture(name="page")
def administrator_page(lab: Lab, cluster: Cluster) -> Iterator[Page]:
    prepare(lab, cluster)
    with CockpitServer(lab) as server, Page(server, cluster) as page:
        page.login(ADMINISTRATOR, server.password, administrative=True)
        yield page
        assert page.errors() == []


def value_of(page: Page, label: str) -> str:
    return str(page.find("field", label).get_property("value"))


def create_from_lists(lab: Lab, cluster: Cluster, page: Page) -> None:
    for host in lab.hosts:
        lab.exec(host, "ip", "link", "add", "br1", "up", "type", "bridge")
    cluster.run("network", "add", "lan", "--bridge", "br1")
    lab.exec("host1", "qemu-img", "create", "-f", "qcow2", "/srv/vms/cloud.qcow2", "8M")
    page.go("/vms")
    page.press("Create VM")
    page.answer({"Name": "shop", "Disks": "16M", "Operating system": "windows"})
    page.wait(lambda: value_of(page, "Memory") == "4G", "the memory of Windows")
    assert value_of(page, "Disks") == "16M", "what the user has typed stays"
    page.wait_text("lan (bridge br1)", "dialog")
    page.answer({"Operating system": "linux", "Memory": "128M"})
    page.click("radio", "Copy a disk image")
    page.find("field", "Upload a disk image").send_keys(str(lab.shared / "cloud.qcow2"))
    page.wait(lambda: value_of(page, "Disk image").endswith(":cloud.qcow2"), "the uploaded image is chosen")
    page.wait_text("Nobody can log in", "dialog")
    page.answer({"User": "admin", "Password": "sesame 1", "Address": "192.0.2.10/24", "Tags": "web, eu", "First host": "host2"})
    page.wait_no_text("Nobody can log in", "dialog")
    page.click("button", "Create")
    assert page.driver.switch_to.active_element == page.find("field", "Network") and not cluster.vms(), "a network must be chosen"
    page.fill("Network", "lan")
    page.click("button", "Create")
    page.expect("shop", node="host2", tags=["eu", "web"])
    seed = file_of(lab, "shop", "seed.iso").read_bytes()
    assert b"192.0.2.10/24" in seed and b"admin" in seed and b"sesame" not in seed


@pytest.mark.hosts(1)
def test_a_certificate_is_added_enrolled_and_removed(lab: Lab, cluster: Cluster, page: Page) -> None:
    cluster.run("vm", "create", "win", "--secure-boot", "--memory", "128M", "--disk", "8M", "--stopped", "--wait")
    page.go("/settings")
    page.do("Add certificates", {"Certificates": "text"}, submit="Add", refused="no X.509")
    page.do("Add certificates", {"Certificates": ssl.DER_cert_to_PEM_cert(boot_certificate(lab, "Own")[1])}, submit="Add")
    page.go("/vms/win/hardware")
    page.wait_text("db-own")
    page.do("Enrol certificates", submit="Enrol")
    page.wait_no_text("db-own")
    page.go("/settings")
    page.do("Remove", menu="Actions for certificate db-own")
    assert "db-own" not in cluster.run("secure-boot", "list").stdout


def test_create_first_card_and_finished_tasks(lab: Lab, cluster: Cluster, page: Page) -> None:
    create_from_lists(lab, cluster, page)
    cluster.wait_running(["shop"])
    page.click("link", "shop")
    for text in ("192.0.2.10", "Linux", "vda: 16 MiB", "lan", "no backup target"):
        page.wait_text(text, "region", "Overview")
    page.wait_text("running", "region", "Latest events")

    start = page.find("button", "Start")
    assert not start.is_enabled() and start.get_attribute("title") == "The VM is running"
    page.click("button", "More actions for shop")
    clone = page.find("menuitem", "Clone")
    assert not clone.is_enabled() and "Only while it is stopped" in clone.text
    cluster.run("vm", "stop", "shop", "--force", "--wait")
    page.wait(clone.is_enabled, "the open menu follows the VM's state")
    page.wait_text("desired state: started → stopped", "region", "Latest events")

    page.click("link", "Earlier actions")
    for text in ("vm create", "vm stop", "force"):
        page.wait_text(text, "table", "History")
    assert "start of shop" in cluster.run("op", "list", "--all").stdout and not cluster.json("op", "list")["ops"]


def test_settings_and_check(cluster: Cluster, page: Page) -> None:
    def setting(key: str) -> str:
        return str({item["key"]: item["value"] for item in cluster.json("settings")["settings"]}[key])

    page.click("link", "Settings")
    page.do("Edit: After fencing", {"After fencing": "power it on (on)"}, submit="Save")
    page.wait_text("power it on", "region", "Fencing")
    assert setting("after_fence") == "on" and not page.all("region", "Other")
    page.do("Edit: After fencing", {"Use the default": True}, submit="Save")
    assert setting("after_fence") == "off"
    page.fill("Search settings", "stop_timeout")
    page.wait_no_text("After fencing")
    page.do("Edit: Time for a guest to shut down", {"Time for a guest to shut down (seconds)": "soon"}, submit="Save", refused="0 to 86400")
    page.do("Edit: Time for a guest to shut down", {"Time for a guest to shut down (seconds)": "600"}, submit="Save")
    page.wait_text("10 min", "region", "Starting and stopping VMs")

    cluster.run("fence", "remove", "host2", "ipmi")
    page.click("link", "Check")
    page.press("Run the check")
    page.find("button", "Check again")
    shown = page.text("main")
    findings = json.loads(cluster.run("check", "--json", check=False).stdout)["findings"]
    assert findings and all(finding["code"] in shown for finding in findings)
    assert "5. add a fence device: host2" in shown

    cluster.run("set", "viewers", "hv-operators")
    page.login(VIEWER, page.password)
    page.wait_text(f"sudo adduser {VIEWER} hv-operators", "alert")
