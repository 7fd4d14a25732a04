# SPDX-License-Identifier: GPL-2.0-or-later
"""The tab Screen of the Cockpit page, used by mouse and keyboard."""

from __future__ import annotations

from pathlib import Path

import pytest
from selenium.webdriver import ActionChains

from browser import Browser
from cockpit_server import ADMINISTRATOR, CockpitServer
from labkit import Cluster, Lab
from new_vms import prepare
from screens import BLACK, GREEN, MAGENTA, RED, menu_iso, wait_typed

pytestmark = pytest.mark.hosts(2)
COLOUR = """
const canvas = document.querySelector("[role=application] canvas");
if (!canvas?.width) return [];
const copy = new OffscreenCanvas(1, 1).getContext("2d");  // Chromium warns of repeated reads from one canvas
copy.drawImage(canvas, 9 - canvas.width, 9 - canvas.height);
return [...copy.getImageData(0, 0, 1, 1).data];
"""


@pytest.fixture(autouse=True)
def no_kvm(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("LAB_NO_KVM", "1")


def expect_colour(page: Browser, colour: tuple[int, ...]) -> None:
    page.wait(lambda: [int(value > 0) for value in page.script(COLOUR)] == [*colour, 1], f"the colour {colour} on the screen")


def type_keys(page: Browser, *keys: str) -> None:
    """To whatever has the focus."""
    ActionChains(page.driver).send_keys(*keys).perform()


def click_screen(page: Browser) -> None:
    ActionChains(page.driver).click_and_hold(page.find("application")).pause(0.2).release().perform()


def submit(page: Browser, opener: str, fields: dict[str, str], label: str) -> None:
    page.click("button", opener)
    dialog = page.find("dialog")
    for name, value in fields.items():
        if name == "File":
            page.find("field", name).send_keys(value)
        else:
            page.fill(name, value)
    page.click("button", label, dialog)
    page.wait(lambda: not page.all("dialog"), f"the dialog of {opener} closes")


def test_from_an_upload_to_typing_after_a_migration(lab: Lab, cluster: Cluster, tmp_path: Path) -> None:
    """Only the hosts' bridge and the VMs' folder are made outside the browser."""
    prepare(lab, cluster)
    with CockpitServer(lab) as server, Browser(server.url) as page:
        page.login(ADMINISTRATOR, server.password, administrative=True, framed=True)
        page.click("link", "Networks")
        submit(page, "Add network", {"Name": "office", "Kind": "bridge", "Bridge": "br0"}, "Add")
        page.click("link", "Storage")
        submit(page, "Upload image", {"File": str(menu_iso(tmp_path / "menu.iso"))}, "Upload")
        page.wait_text("menu.iso", "table", "Images")
        [image] = cluster.json("image", "list")["images"]
        page.click("link", "VMs")
        submit(page, "Create VM", {"Name": "menu", "Operating system": "Another system", "Installation ISO": image["id"],
                                   "Memory": "64M", "Disks": "8M", "Network": "office"}, "Create")

        page.wait_text("connected to host", "region", "Screen")
        wait_typed(lab, "menu", "")
        expect_colour(page, BLACK)
        click_screen(page)
        expect_colour(page, MAGENTA)
        type_keys(page, "2")
        expect_colour(page, GREEN)
        assert [nic["network"] for nic in cluster.json("vm", "show", "menu")["nics"]] == ["office"]

        [target] = set(lab.hosts) - set(lab.guests()["menu"])
        submit(page, "Migrate", {"Host": target}, "Migrate")
        page.wait_text(f"connected to {target}", "region", "Screen")
        expect_colour(page, GREEN)
        type_keys(page, " moved 4")
        expect_colour(page, RED)
        wait_typed(lab, "menu", "2 moved 4")
        assert lab.guests() == {"menu": [target]} and page.errors() == []
        assert {url for url in page.requests() if server.url.removeprefix("http") not in url} == set()
