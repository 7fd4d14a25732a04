# SPDX-License-Identifier: GPL-2.0-or-later
"""The sidebar, a VM's tabs and the manual behind the help link: in Cockpit's frame, and as hvcluster-api serves the page."""

import re
import subprocess

import pytest
from selenium.webdriver import Keys

from api import Api
from browser import NARROW, Browser
from cockpit_server import ADMINISTRATOR, CockpitServer
from labkit import TOP
from test_api_page import log_in
from test_cockpit_ordinary import keys, wait_route

pytestmark = pytest.mark.hosts(1)
PICTURES_DRAWN = "return [...document.images].every(image => image.naturalWidth)"


def test_the_links_of_the_manual_lead_somewhere(tmp_path):
    subprocess.run([TOP / "cockpit/install-page", tmp_path], check=True)
    pages = list(tmp_path.glob("doc/**/*.html"))
    assert len(pages) == 1 + len([*TOP.glob("doc/guide/*.md"), *TOP.glob("doc/reference/*.md")])
    links = [(page, url) for page in pages for url in re.findall(r'<(?:a|img|link|script) [^>]*(?:href|src)="([^"]*)"', page.read_text())]
    helps = re.findall(r'"(doc/.*?)\.md(#.*?)?"', (TOP / "cockpit/pages.js").read_text())
    assert helps
    links += [(tmp_path / "index.html", f"{name}.html{anchor}") for name, anchor in helps]
    for page, url in links:
        if not re.match(r"https?:|data:", url):
            file, _, anchor = url.partition("#")
            target = page.parent / file if file else page
            assert target.is_file() and (not anchor or f' id="{anchor}"' in target.read_text()), f"{page.name}: {url}"


def test_the_page_alone_outlasts_a_slow_load(lab, cluster):
    """Cockpit ends a session that has no WebSocket for 15 s."""
    with CockpitServer(lab) as server, Browser(server.url) as page:
        server.forwarder.delays["app.js"] = 25
        page.login(ADMINISTRATOR, server.password, administrative=True)
        page.wait_text(lab.name, "navigation", "Cluster")


def focused(page):
    return page.driver.switch_to.active_element.accessible_name


def read_help(page, title):
    """Follows the help link to a page with a diagram, and from there to one with screenshots."""
    first = page.driver.current_window_handle
    page.click("link", "Help")
    page.driver.switch_to.window(page.wait(lambda: set(page.driver.window_handles) - {first}, "the manual's tab").pop())
    page.appearance()
    page.find("heading", title)
    assert page.all("img", within=page.find("main"))
    page.wait(lambda: page.script(PICTURES_DRAWN), "the diagram")
    assert page.script("return getComputedStyle(document.body).display") == "flex", "the style sheets are loaded"
    assert page.accessibility_findings() == []
    page.click("link", "Tour of the web page")
    page.find("heading", "Find your way")
    page.wait(lambda: page.script(PICTURES_DRAWN), "the screenshots")
    page.driver.close()
    page.driver.switch_to.window(first)


def use_the_narrow_sidebar(page):
    page.appearance(size=NARROW)
    page.wait(lambda: not page.all("navigation", "Cluster"), "the sidebar folds")
    page.click("button", "Pages")
    page.wait(lambda: focused(page) == "Cluster", "the sidebar has the focus")
    assert page.accessibility_findings() == []
    keys(page, Keys.ESCAPE)
    page.wait(lambda: not page.all("navigation", "Cluster") and focused(page) == "Pages", "Escape folds it")
    keys(page, Keys.ENTER)
    page.wait(lambda: focused(page) == "Cluster", "the sidebar has the focus again")
    keys(page, Keys.TAB, Keys.TAB, Keys.ENTER)
    wait_route(page, "/vms")
    page.wait(lambda: not page.all("navigation", "Cluster"), "a link folds it")
    page.appearance()


def read_stopped_vms(page):
    page.wait(lambda: re.findall(r"vm\d+", page.text("table", "VMs")) == ["vm2", "vm10"], "vm2 before vm10")
    assert "root@" not in page.text("table", "VMs")
    page.click("checkbox", "Select vm2")
    page.wait_text("1 VM selected")
    page.click("button", "State")  # a click on a covered heading fails
    page.click("link", "Overview")
    page.wait_text("2 stopped", "group", "Not running")
    page.find("region", "Load of the cluster")


def test_at_the_address_of_the_api(lab, cluster):
    for path in lab.mkguest("vm10", "vm2", tiny=True):
        cluster.run("vm", "add", path, "--stopped")
    api = Api(cluster)
    with api.inside(), Browser(api.url()) as page:
        page.driver.get(api.url())
        log_in(page, api.token("anna"))
        page.wait_text(f"hvcluster\nCluster {lab.name}", "navigation", "Cluster")
        page.use("button", "Skip to the content", None, lambda button: button.send_keys(Keys.ENTER))
        assert page.driver.switch_to.active_element.tag_name == "main"
        use_the_narrow_sidebar(page)
        read_stopped_vms(page)
        page.go("/vms/vm2")
        page.wait(lambda: page.find("button", "Hour").get_attribute("aria-pressed") == "true", "a new VM's load of an hour")
        page.click("link", "Protection")
        page.click("link", "Replica", page.find("navigation", "Protection"))
        wait_route(page, "/vms/vm2/replica")
        read_help(page, "Replicas")
        assert page.errors() == []
        assert {url.split("/")[2] for url in page.requests()} == {api.url().split("/")[2]}


def test_in_cockpit(lab, cluster):
    with CockpitServer(lab) as server, Browser(server.url) as page:
        page.login(ADMINISTRATOR, server.password, administrative=True, framed=True)
        page.click("link", "Storage", page.find("navigation", "Cluster"))
        page.find("region", "Images")
        read_help(page, "Storage")
        assert page.errors() == []
