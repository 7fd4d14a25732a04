# SPDX-License-Identifier: GPL-2.0-or-later
"""The page's messages and sentences, and a form whose login ends."""

import json
import shutil
from contextlib import contextmanager

import pytest

from api import Api
from browser import NARROW, Browser
from cockpit_steps import choose, problem_at, submit
from login_provider import TITLE, Provider
from test_api_page import judge_looks, log_in

pytestmark = pytest.mark.hosts(1)
MESSAGES = "region", "Messages"
SHARE_OF_WINDOW = "return document.querySelector('.toasts').offsetHeight / innerHeight"
FORM = "return [...new FormData(document.querySelector('dialog form'))]"


@pytest.fixture
def api(lab, cluster):
    (lab.shared / "backups").mkdir()
    cluster.add(*lab.mkguest("shop", "wiki", tiny=True))
    cluster.run("backups", "target", "add", "nas", "/srv/vms/backups")
    return Api(cluster)


@pytest.fixture
def page(api):
    with api.inside(), Browser(api.url(), timeout=40, record_requests=False) as made:
        made.driver.get(api.url() + "/#/backups")
        log_in(made, api.token("anna"))
        made.wait_text("as anna")
        yield made


def act(page, title, verb, name):
    """What a click does after a colleague has removed or changed the VM."""
    page.script("""const { act } = await import("./lib/actions.js"), [title, verb, name] = arguments;
        await act(title, { verb, args: [name] });""", title, verb, name)
    page.wait_text(f"{title}: not done", *MESSAGES)


def start(page, name):
    act(page, f"Start {name}", "vm start", name)


def test_messages_do_not_pile_up_and_no_error_is_lost(page):
    for name in "one", "two", "three", "three", "four":
        start(page, name)
    assert len(page.all("alert", within=page.find(*MESSAGES))) == 1 and page.script(SHARE_OF_WINDOW) < 0.15
    judge_looks(page, "messages")
    page.click("button", "Dismiss")
    page.wait_text("Start three: not done (2 times)", *MESSAGES)
    page.appearance(size=NARROW)
    assert page.script(SHARE_OF_WINDOW) < 0.26
    page.appearance()

    page.go("/hosts")
    page.go("/backups")
    assert not page.all(*MESSAGES)
    page.click("button", "Messages, 3 unread")
    page.wait_text("Start one: not done", "dialog")
    assert [page.text("dialog").count(f"Start {name}:") for name in ("one", "two", "three", "four")] == [1, 1, 1, 1]
    judge_looks(page, "message-list")
    submit(page, "Close")
    page.find("button", "Messages")


def test_a_sentence_is_that_of_the_command(cluster, page):
    cluster.run("backups", "job", "add", "nightly", "--all", "--schedule", "daily")
    error = json.loads(cluster.run("vm", "start", "nosuch", "--json", check=False).stdout)["error"]
    start(page, "nosuch")
    assert error["text"] in page.text(*MESSAGES) and error["hint"] in page.text(*MESSAGES)
    page.click("link", "Open VMs", page.find(*MESSAGES))
    page.find("table", "VMs")

    cluster.wait_running(["shop"])
    error = json.loads(cluster.run("vm", "template", "shop", "--json", check=False).stdout)["error"]
    assert [part["verb"] for way in error["ways"] for part in way["parts"] if part["kind"] == "command"] == ["vm stop"]
    act(page, "Convert", "vm template", "shop")
    assert error["hint"] in page.text(*MESSAGES)
    assert page.find("link", "Open VMs", page.find(*MESSAGES)).get_attribute("href").endswith("#/vms/shop")

    cluster.run("backups", "job", "pause", "nightly")
    page.go("/backups")
    choose(page, "job nightly", "Edit")
    page.fill("Keep last", "3")
    submit(page, "Save")
    page.wait_text("the job is paused until hvcluster backups job resume nightly", *MESSAGES)


def test_a_job_has_a_time_zone(cluster, page):
    def saved():
        [job] = cluster.json("backups", "jobs")["jobs"]
        return job["schedule"], job["keep"]["time_zone"]

    page.click("button", "Add job")
    page.fill("Name", "nightly")
    page.fill("Time zone", "Asia/Tokio")
    assert "'Asia/Tokio' is not the name of a time zone" in problem_at(page, "Time zone")
    page.fill("Time zone", "Asia/Tokyo")
    page.fill("Time of day", "25:00")
    page.wait(lambda: "is not a calendar" in problem_at(page, "Time of day"), "the error of the time")
    page.fill("Time of day", "03:00")
    page.wait_text("03:00:00 JST", "dialog")
    submit(page, "Add")
    assert saved() == ("03:00 Asia/Tokyo", "Asia/Tokyo")
    for field, value, wanted in (("Time zone", "Europe/Berlin", "03:00 Europe/Berlin"), ("Schedule", "Every hour", "hourly Europe/Berlin")):
        page.wait_text(saved()[0], "table", "Jobs")
        choose(page, "job nightly", "Edit")
        page.fill(field, value)
        submit(page, "Save")
        assert saved() == (wanted, "Europe/Berlin")


def fill_in_a_job(page, name):
    page.click("button", "Add job")
    page.fill("Name", name)
    page.fill("Schedule", "Every Sunday")
    page.fill("Alerts", "One for each run")
    page.click("checkbox", "All VMs, also those that are added later")
    page.click("checkbox", "wiki")
    page.wait_drawn()
    return page.script(FORM)


@contextmanager
def login_window(page):
    first = page.driver.current_window_handle
    page.click("button", "Log in again")
    page.driver.switch_to.window(page.wait(lambda: set(page.driver.window_handles) - {first}, "the login's window").pop())
    yield
    page.driver.switch_to.window(first)
    page.wait(lambda: page.driver.window_handles == [first], "the login's window closes")


def log_in_again(page, user, password):
    with login_window(page):
        page.fill("User name", user)
        page.fill("Password", password)
        page.find("button", "Log in").click()


def test_a_form_outlasts_the_login_of_its_user(cluster, api, page):
    passwords = {name: cluster.json("access", "user", "add", name, "--role", "administrator")["password"] for name in ("anna", "bob")}
    fill_in_a_job(page, "of-the-token")
    cluster.run("access", "token", "remove", "anna")
    page.wait_text("Your form is kept")
    assert not page.all("dialog") and "wiki" not in page.text()
    judge_looks(page, "form-kept")
    log_in_again(page, "anna", passwords["anna"])
    page.find("button", "Add job")
    assert page.script("return !document.querySelector('dialog')"), "the user anna is not the token anna"

    typed = fill_in_a_job(page, "weekly")
    cluster.run("access", "login", "remove", "anna")
    log_in_again(page, "anna", passwords["anna"])
    page.find("dialog", "Add backup job")
    page.wait_text("Checked", "dialog")
    assert page.script(FORM) == typed
    submit(page, "Add")
    [job] = cluster.json("backups", "jobs")["jobs"]
    assert (job["name"], job["vms"], job["summary"]) == ("weekly", ["wiki"], "always")

    fill_in_a_job(page, "private")
    cluster.run("access", "login", "remove", "anna")
    log_in_again(page, "bob", passwords["bob"])
    page.wait_text("as bob")
    assert page.script("return !document.querySelector('dialog')")

    # A login in another tab replaces the cookie, although bob's login has not ended.
    fill_in_a_job(page, "private")
    page.script("await fetch('v1/session', { method: 'POST', headers: { Authorization: `Bearer ${arguments[0]}` } })", api.token("vera"))
    page.wait_text("as vera")
    assert page.script("return !document.querySelector('dialog')")


@pytest.mark.skipif(not shutil.which("npm"), reason="oidc-provider comes from npm")
def test_a_form_outlasts_a_login_at_the_provider(cluster, api):
    cluster.run("access", "grant", "add", "group:staff", "administrator", "--cluster")
    with Provider(api, {"alice": ["staff"]}) as provider, api.inside(), Browser(api.url(), other_host=provider.address) as page:
        page.driver.get(api.url() + "/#/backups")
        provider.log_in(page, "alice")
        typed = fill_in_a_job(page, "weekly")
        cluster.run("access", "login", "remove", "alice@example.org")
        page.driver.execute_cdp_cmd("Network.clearBrowserCookies", {})  # or the provider asks for no name
        with login_window(page):
            page.click("button", f"Log in with {TITLE}")
            page.fill("User", "alice")
            page.find("button", "Sign in").click()
        page.find("dialog", "Add backup job")
        assert page.script(FORM) == typed
