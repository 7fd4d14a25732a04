# SPDX-License-Identifier: GPL-2.0-or-later
"""A dialog does what it has shown, to the object that it was opened for, whatever a colleague does while it is open."""

from collections.abc import Iterator

import pytest

from api import Api
from cockpit_steps import choose, press, submit
from labkit import Cluster, Lab
from new_vms import prepare
from test_api_page import log_in
from test_page_projects import RemotePage

pytestmark = pytest.mark.hosts(1)
EFFECTS = "region", "Effects"
UNSEEN = "Not done yet"
REPLACED = "changed, renamed or removed"
# Opens "Power off" and presses its button in one go, so that no dry run can have answered.
HASTE = """
const { perform } = await import("./vms/perform.js");
const { GROUPS } = await import("./vms/actions/menu.js");
perform(GROUPS.flat().find(({ label }) => label === "Power off"), arguments[0]);
while (!document.querySelector("dialog[open]")) await new Promise(requestAnimationFrame);
document.querySelector("dialog form").requestSubmit();
"""
# Makes the dry runs' answers late, as in a cluster that is in trouble.
DELAY = """
const { spawn } = window.cockpit;
const silent = new Proxy({}, { get: () => () => silent });
window.cockpit.spawn = (words, options) => (words.includes("--dry-run") ? silent : spawn(words, options));
"""


@pytest.fixture(autouse=True)
def no_kvm(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("LAB_NO_KVM", "1")


@pytest.fixture
def page(lab: Lab, cluster: Cluster) -> Iterator[RemotePage]:
    prepare(lab, cluster)
    for name in "db", "spare":
        cluster.run("vm", "create", name, "--memory", "64M", "--disk", "8M", "--disk", "4M", "--stopped", "--wait")
    api = Api(cluster)
    token = api.token("anna")
    with api.inside(), RemotePage(api) as made:
        log_in(made, token)
        made.wait_text("as anna")
        yield made
        assert [error for error in made.errors() if "status of 401" not in error] == []


def expect_stop(page: RemotePage, words: str) -> None:
    page.wait(lambda: not page.all("dialog") or words in page.text(*EFFECTS), "the answer to the button")
    assert page.all("dialog"), "the command was carried out"


def refused(page: RemotePage, label: str) -> None:
    press(page, label)
    expect_stop(page, REPLACED)
    press(page, "Cancel")


def snapshots(cluster: Cluster) -> list[str]:
    return [snapshot["name"] for snapshot in cluster.json("vm", "snapshot", "list", "db")["snapshots"]]


def take(cluster: Cluster, name: str) -> None:
    cluster.run("vm", "snapshot", "create", "db", name, "--wait")


def test_a_new_loss_is_shown_first(lab: Lab, cluster: Cluster, page: RemotePage) -> None:
    take(cluster, "mine")
    page.visit("/vms/db/snapshots")
    page.press("Delete all snapshots")
    page.wait_text("snapshot mine", *EFFECTS)
    take(cluster, "theirs")
    press(page, "Delete all snapshots")
    expect_stop(page, UNSEEN)
    assert snapshots(cluster) == ["mine", "theirs"] and "theirs" in page.text(*EFFECTS)
    submit(page, "Delete all snapshots")
    page.wait(lambda: snapshots(cluster) == [], "the second click deletes")
    cluster.wait_settled()

    cluster.run("disk", "remove", "db", "vdb", "--delete", "--yes", "--wait")
    page.visit("/trash")
    page.press("Empty")
    page.wait_text("disk vdb", *EFFECTS)
    page.fill("Type empty to confirm", "empty")
    cluster.run("vm", "remove", "spare", "--delete-disks", "--yes", "--wait")
    press(page, "Empty")
    expect_stop(page, UNSEEN)
    assert len(cluster.json("trash", "list")["entries"]) == 2 and "VM spare" in page.text(*EFFECTS)
    press(page, "Cancel")

    cluster.add(*lab.mkguest("dns", "shop", tiny=True))
    cluster.wait_running(["dns", "shop"])
    cluster.run("rule", "add", "order", "after", "shop", "dns")
    page.visit("/vms")
    page.script(HASTE, cluster.vms()["dns"])
    expect_stop(page, UNSEEN)
    assert "VM shop stops" in page.text(*EFFECTS) and set(lab.guests()) == {"dns", "shop"}
    press(page, "Cancel")

    # What was asked for is no news, and neither is a change that only lessens the harm.
    page.script(HASTE, cluster.vms()["shop"])
    page.expect("shop", node="")
    cluster.run("vm", "start", "shop", "--wait")
    choose(page, "dns", "Power off")
    page.wait_text("VM shop stops", *EFFECTS)
    cluster.run("rule", "remove", "order")
    submit(page, "Power off")
    page.expect("dns", node="")


def test_without_an_answer_the_button_asks_again(cluster: Cluster, page: RemotePage) -> None:
    take(cluster, "mine")
    page.visit("/vms/db/snapshots")
    page.press("Delete all snapshots")
    page.wait_text("snapshot mine", *EFFECTS)
    page.script(DELAY)
    press(page, "Delete all snapshots")
    expect_stop(page, "did not say in time")
    assert snapshots(cluster) == ["mine"]
    submit(page, "Delete all snapshots")
    page.wait(lambda: snapshots(cluster) == [], "the second click deletes")


def swap_names(cluster: Cluster) -> None:
    for old, new in ("db", "between"), ("spare", "db"), ("between", "spare"):
        cluster.run("vm", "rename", old, new, "--wait")


def test_a_namesake_is_left_alone(cluster: Cluster, page: RemotePage) -> None:
    page.visit("/vms")
    choose(page, "db", "Delete with disks")
    page.answer({"Delete at once": True, "Type db to confirm": "db"})
    page.wait_text("for good", *EFFECTS)
    swap_names(cluster)
    refused(page, "Delete with disks")
    assert set(cluster.vms()) == {"db", "spare"}

    page.click("checkbox", "Select all")
    page.press("Take snapshot", "Actions for the selection")
    page.fill("Name", "first")
    swap_names(cluster)
    refused(page, "Take snapshot")

    page.visit("/vms/db")
    page.press("Edit tags")
    page.fill("Tags", "mine")
    swap_names(cluster)
    press(page, "Save")
    expect_stop(page, "Not done")
    press(page, "Cancel")
    assert not any(vm["tags"] for vm in cluster.vms().values())

    page.visit("/vms/db/hardware")
    page.wait_text(cluster.json("disk", "list", "db")["disks"][1]["source"])
    choose(page, "vdb", "Detach")
    page.click("checkbox", "Delete the file")
    cluster.run("disk", "remove", "db", "vdb", "--delete", "--yes", "--wait")
    cluster.run("disk", "add", "db", "5M", "--wait")
    refused(page, "Detach")
    assert "vdb" in [disk["target"] for disk in cluster.json("disk", "list", "db")["disks"]]

    def take_anew() -> None:
        cluster.run("vm", "snapshot", "remove", "db", "daily", "--wait")
        take(cluster, "daily")

    take(cluster, "daily")
    page.visit("/vms/db/snapshots")
    page.press("Delete")
    take_anew()
    refused(page, "Delete")
    page.visit("/snapshots")
    page.click("checkbox", "Select daily of db")
    page.press("Delete selected")
    take_anew()
    refused(page, "Delete")
    assert snapshots(cluster) == ["daily"]

    page.visit("/vms/db/snapshots")
    page.do("Delete")
    assert snapshots(cluster) == []
