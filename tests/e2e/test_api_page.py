# SPDX-License-Identifier: GPL-2.0-or-later
"""The web page as hvcluster-api serves it, without Cockpit. With SCREENSHOTS=FOLDER it leaves pictures there."""

from __future__ import annotations

import hashlib
import os
import shutil
import subprocess
from pathlib import Path

import pytest
from selenium.webdriver import Keys

from api import ADDRESS, Api
from browser import NARROW, WIDE, Browser
from cockpit_steps import submit, wait_no_trouble
from holds import Hold
from labkit import PATIENCE, TOP, wait_until
from media import write_iso
from new_vms import prepare
from screens import BLACK, GREEN, boot_menu
from test_cockpit_images import WITHHOLD_PROGRESS, begin_upload
from test_cockpit_ordinary import ROUTES
from test_cockpit_screen import click_screen, errors, expect_colour, type_keys


@pytest.fixture(autouse=True)
def no_kvm(monkeypatch):
    monkeypatch.setenv("LAB_NO_KVM", "1")


def log_in(page: Browser, token: str) -> None:
    page.fill("Access token", token)
    page.click("button", "Log in")


def judge_looks(page: Browser, name: str) -> None:
    for look, dark, size in ("dark", True, WIDE), ("narrow", False, NARROW), ("light", False, WIDE):
        page.appearance(dark, size)
        assert page.accessibility_findings() == []
        assert page.script("return document.documentElement.scrollWidth <= innerWidth")
        if "SCREENSHOTS" in os.environ:
            page.screenshot(Path(os.environ["SCREENSHOTS"], f"{name}-{look}.png"))


def install_novnc(lab) -> None:
    shutil.copytree(subprocess.check_output([TOP / "tests/browser/novnc"], text=True).strip(), lab.shared / "novnc",
                    ignore_dangling_symlinks=True)
    lab.exec("host1", "cp", "-r", "/srv/vms/novnc", "/run/lab/page/")


@pytest.mark.hosts(1)
def test_login_roles_and_logout(lab, cluster):
    api = Api(cluster)
    anna, vera = api.token("anna"), api.token("vera", "viewer")
    cluster.add(*lab.mkguest("shop", tiny=True))
    cluster.wait_running(["shop"])
    with api.inside(), Browser(api.url()) as page:
        page.driver.get(api.url() + "/#/vms")
        page.find("heading", "Log in to the cluster")
        judge_looks(page, "login")
        log_in(page, "hvt_" + "0" * 64)
        page.wait_text("Not logged in", "alert")
        log_in(page, f" {anna} ")
        page.wait_text("On host1 as anna, administrator")
        page.wait_text("shop", "table")
        assert page.script("return [document.cookie, localStorage.length, sessionStorage.length]") == ["", 0, 0]
        page.click("link", "shop")
        page.click("button", "More actions for shop")
        page.click("menuitem", "Pause")
        submit(page, "Pause")
        page.wait(lambda: cluster.vms()["shop"]["state"] == "paused", "the pause")
        for route in (route for route in ROUTES if route.count("/") == 1):
            page.go(route)
            page.wait_no_text("Loading…")
        page.go("/")
        page.wait_no_text("Loading…")
        judge_looks(page, "overview")
        assert page.errors() == []
        assert {url.split("/")[2] for url in page.requests()} == {api.url().split("/")[2]}

        page.click("button", "Log out")
        page.find("heading", "Log in to the cluster")
        assert page.driver.get_cookies() == []
        log_in(page, vera)
        page.wait_text("as vera, viewer (read-only)")
        cluster.run("access", "token", "remove", "vera")
        page.wait_text("expired or was revoked", "alert")
        assert "shop" not in page.text()
        judge_looks(page, "revoked")


@pytest.mark.hosts(2)
def test_screen_console_and_upload(lab, cluster, tmp_path):
    boot_menu(lab, cluster)
    cluster.add(*lab.mkguest("web", options=["--rich"]))
    install_novnc(lab)
    api = Api(cluster)
    iso = write_iso(tmp_path / "big.iso", 20)
    with api.inside(), Browser(api.url(), record_requests=False) as page:
        page.driver.get(api.url() + "/#/vms/menu/screen")
        log_in(page, api.token("anna"))
        page.wait_text("connected to host2")
        expect_colour(page, BLACK)
        click_screen(page)
        type_keys(page, "2")
        expect_colour(page, GREEN)

        lab.wait_agent(cluster.wait_running(["web"])["web"]["node"], "web")
        page.go("/vms/web/console")
        page.find("button", "Only watch")
        page.find("field", "Console input").send_keys("echo $((6 * 7))x", Keys.ENTER)
        page.wait_text("42x", "log")

        page.click("link", "Storage")
        page.script(WITHHOLD_PROGRESS)
        begin_upload(page, tmp_path / "big.iso")
        page.wait(lambda: page.script("return window.sent") == 8 << 20, "as much as may be on its way")
        submit(page, "Close")
        page.click("button", "Cancel big.iso")
        page.wait(lambda: not list((lab.shared / "new").rglob("*big.iso*")), "nothing is left of the upload")
        begin_upload(page, tmp_path / "big.iso", hashlib.sha256(iso).hexdigest())
        page.wait_text("big.iso was added")
        assert errors(page) == []


@pytest.mark.needs("tests/integration/vm_backup_faulty")
def test_the_holder_of_the_address_loses_its_power(lab, cluster):
    prepare(lab, cluster)
    (lab.shared / "backups").mkdir()
    api = Api(cluster, "--address", f"{ADDRESS}/24")
    api.wait_ready(ADDRESS)
    token = api.token("anna")
    client = api.client(token, ADDRESS)
    cluster.run("vm", "create", "gold", "--memory", "32M", "--disk", "8M", "--net", "br0", "--stopped", "--wait")
    cluster.run("vm", "template", "gold")
    holder = client.get("/v1/session").json()["host"]
    cluster.host = next(host for host in lab.hosts if host != holder)
    with api.inside(), Browser(api.url(ADDRESS), record_requests=False) as page:
        page.driver.get(api.url(ADDRESS) + "/#/vms")
        log_in(page, token)
        page.wait_text(f"On {holder} as anna")
        page.wait_text("gold", "table")
        page.script("window.notReloaded = true")

        hold = Hold(lab, "make")
        accepted = client.post("/v1/vms/gold/clone", {"name": "copy"})
        assert accepted.status == 202
        hold.host()
        lab.off(holder)
        page.wait(lambda: "as anna" in page.text() and f"On {holder} " not in page.text(), "another host answers the page")
        hold.release()

        def outcome():
            answer = client.get(accepted.headers["Location"])
            return answer.status == 200 and answer.json()["state"] in ("done", "failed") and answer.json()
        assert wait_until(outcome, 2 * PATIENCE, "the clone's end", step=1)["state"] == "done"
        page.wait_text("copy", "table")
        wait_no_trouble(page)
        page.go("/events")
        page.wait_text("copy", "main")  # only a new stream brings this event
        assert page.script("return window.notReloaded")
