# SPDX-License-Identifier: GPL-2.0-or-later
"""Dialogs tell a command's effects beforehand, and keep a colleague's change. With SCREENSHOTS=FOLDER it leaves pictures there."""

import shutil
from typing import Any

import pytest
from selenium.webdriver import ActionChains

from api import Api
from backups import Backups
from cockpit_steps import choose, submit
from labkit import Cluster, Lab
from new_vms import prepare
from test_api_page import judge_looks, log_in
from test_page_projects import RemotePage

pytestmark = [pytest.mark.hosts(1), pytest.mark.skipif(not shutil.which("npm"), reason="axe-core comes from npm")]
EFFECTS = "region", "Effects"
HARD = "Also stop the VM while the other VM does not run"
RECORD = """
const spawn = cockpit.spawn;
window.sent = [];
cockpit.spawn = (words, options) => (sent.push(words.slice(1).filter((word) => word !== "--json").join(" ")), spawn(words, options));
"""


@pytest.fixture(autouse=True)
def no_kvm(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("LAB_NO_KVM", "1")


def sent(page: RemotePage, verb: str) -> list[str]:
    return [line for line in page.script("return sent") if line.startswith(f"{verb} ")]


def expect_effect(page: RemotePage, kind: str, vm: str, asked: bool = False) -> None:
    selector = f".dialog-effects[aria-busy=false] {'.dialog-asked' if asked else '.alert'} [data-kind={kind}]"
    page.wait(lambda: vm in page.script("return [...document.querySelectorAll(arguments[0])].map(e => e.innerText).join()", selector),
              f"the effect {kind} on {vm}")


def rule(cluster: Cluster) -> Any:
    [only] = cluster.json("rule", "list")["rules"]
    return only


def add_a_start_order(cluster: Cluster, page: RemotePage) -> None:
    page.visit("/rules")
    page.press("Add rule")
    page.answer({"Name": "order", "Kind": "Start after another VM", "VM": "shop"})
    assert not page.all("alert") and not sent(page, "rule add"), "a required field is still empty"
    page.fill("Other VM", "db")
    page.wait_text("no side effect", *EFFECTS)
    page.click("checkbox", HARD)
    expect_effect(page, "vm-stops", "shop")
    judge_looks(page, "rule")
    page.click("checkbox", HARD)
    page.wait_text("no side effect", *EFFECTS)
    submit(page, "Add")
    assert not rule(cluster)["mandatory"] and cluster.vms()["shop"]["state"] == "running"

    choose(page, "order", "Edit")
    page.answer({"Other VM": "dns", HARD: True})
    cluster.run("rule", "set", "order", "--delay", "1")
    submit(page, "Save")
    assert [rule(cluster)[key] for key in ("vms", "mandatory", "delay_s")] == [["shop", "dns"], True, 1]


def stop_a_needed_vm(cluster: Cluster, page: RemotePage) -> None:
    page.visit("/vms")
    page.click("checkbox", "Select all")
    page.press("Power off", "Actions for the selection")
    expect_effect(page, "vm-stops", "shop", asked=True)
    assert "This also happens" not in page.text(*EFFECTS)
    page.click("button", "Cancel")

    choose(page, "dns", "Shut down")
    expect_effect(page, "vm-stops", "shop")
    expect_effect(page, "vm-stops", "dns", asked=True)
    judge_looks(page, "stop")
    page.click("button", "Cancel")

    # The buttons stay under the pointer, however long the answer is.
    page.script("""const { act } = await import("./lib/actions.js");
        await act("Stop dns", { verb: "vm stop", args: ["dns"], options: { force: true } });""")
    button = page.find("button", "Go on")
    ActionChains(page.driver).move_to_element(button).perform()
    place = button.rect
    expect_effect(page, "vm-stops", "shop")
    page.script("document.querySelector('.dialog-effects').style.height = '20rem'")
    assert button.rect == place
    assert cluster.vms()["dns"]["state"] == "running"
    submit(page, "Go on")
    page.expect("shop", node="")
    page.visit("/tasks")
    page.wait_text("Effects: VM shop stops")


def open_a_vm(cluster: Cluster, page: RemotePage) -> None:
    cluster.run("firewall", "add", "database", "--vm", "db", "--allow", "tcp/5432")
    for name in "web", "monitoring":
        cluster.run("firewall", "add", name, "--allow", "tcp/443")
    page.visit("/vms/db/firewall")
    page.press("Change groups")
    page.click("checkbox", "database")
    expect_effect(page, "port-opens", "db")
    judge_looks(page, "firewall")
    page.click("checkbox", "web")
    cluster.run("firewall", "set", "monitoring", "--vm", "db")
    submit(page, "Save")
    assert sorted(cluster.json("vm", "show", "db")["firewall_groups"]) == ["monitoring", "web"]


def edit_a_job_in_two_windows(cluster: Cluster, page: RemotePage) -> None:
    def job() -> Any:
        return cluster.json("backups", "jobs")["jobs"][0]

    def edit_in(window: str, fields: dict[str, Any]) -> None:
        page.driver.switch_to.window(window)
        choose(page, "job nightly", "Edit")
        page.answer(fields)

    Backups(cluster)
    cluster.run("backups", "job", "add", "nightly", "db", "dns", "--schedule", "02:30", "--keep-daily", "7")
    page.visit("/backups")
    first, address = page.driver.current_window_handle, page.driver.current_url
    page.driver.switch_to.new_window("window")
    second = page.driver.current_window_handle
    page.driver.get(address)

    edit_in(first, {"Time of day": "01:00", "Keep daily": "3", "dns": True})
    expect_effect(page, "retention-shorter", "db")
    page.wait_text("01:00:00", "dialog")
    edit_in(second, {"Keep monthly": "12", "Keep daily": "14", "shop": True})
    submit(page, "Save")
    page.driver.close()
    page.driver.switch_to.window(first)
    page.wait_text("“Keep daily” is now “14”", *EFFECTS)
    page.wait_text("and kept: Keep monthly, VMs", *EFFECTS)
    expect_effect(page, "vm-loses-backups", "dns")
    assert not page.find("button", "Save").is_enabled()
    judge_looks(page, "job")
    page.click("checkbox", "Replace it with my value")
    submit(page, "Save")
    assert (job()["keep"]["daily"], job()["keep"]["monthly"], job()["vms"]) == (3, 12, ["db", "shop"])
    assert job()["schedule"].startswith("01:00")
    assert "monthly" not in sent(page, "backups job set")[-1]

    # `job set` cannot turn all VMs into named ones.
    cluster.run("backups", "job", "set", "nightly", "--all")
    page.wait_no_text("db, shop", "table", "Jobs")
    edit_in(first, {"All VMs, also those that are added later": True})
    page.click("checkbox", "dns")
    cluster.run("backups", "job", "set", "nightly", "--keep-yearly", "2")
    submit(page, "Save")
    assert (job()["all"], job()["vms"], job()["keep"]["yearly"]) == (False, ["dns"], 2)


def keep_secrets(page: RemotePage) -> None:
    page.visit("/access")
    page.press("Add user")
    page.answer({"Name": "olga", "Password": "correct horse battery"})
    page.wait_text("Not checked while you type", *EFFECTS)
    assert not sent(page, "access user add")
    page.click("button", "Check now")
    page.wait(lambda: sent(page, "access user add") and "Checking" not in page.text(*EFFECTS), "the dry run")
    assert ["--dry-run" in line for line in sent(page, "access user add")] == [True]
    page.click("button", "Cancel")

    page.visit("/replicas")
    page.press("Pair with a token")
    page.answer({"Token": "no token"})
    page.wait_text("cannot be checked", *EFFECTS)
    assert not sent(page, "site pair")
    page.click("button", "Cancel")


def test_effects_and_edits(lab: Lab, cluster: Cluster) -> None:
    prepare(lab, cluster)
    cluster.add(*lab.mkguest("dns", "shop", tiny=True))
    cluster.run("vm", "create", "db", "--memory", "64M", "--disk", "8M", "--net", "br0", "--stopped", "--wait")
    cluster.run("vm", "set", "shop", "stop_timeout_s=1")  # a tiny guest does not shut down
    cluster.wait_running(["dns", "shop"])
    api = Api(cluster)
    token = api.token("anna")
    with api.inside(), RemotePage(api) as page:
        log_in(page, token)
        page.wait_text("as anna")
        page.script(RECORD)
        add_a_start_order(cluster, page)
        stop_a_needed_vm(cluster, page)
        open_a_vm(cluster, page)
        edit_a_job_in_two_windows(cluster, page)
        keep_secrets(page)
        assert [error for error in page.errors() if "status of 401" not in error] == []
