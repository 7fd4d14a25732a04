# SPDX-License-Identifier: GPL-2.0-or-later
"""The guide's tasks in the page of showcase.py. Each function fills in a form without submitting it, and names its picture."""

from browser import Browser
from cockpit_steps import choose
from labkit import Lab
from showcase import LINUX_GUEST

CHECKED = "Checked: no side effect"


def prepare(lab: Lab) -> None:
    lab.exec("host1", "truncate", "-s", "750M", "/srv/vms/debian.iso")


def fill(browser: Browser, fields: dict[str, str]) -> None:
    for label, value in fields.items():
        browser.fill(label, value)


def log_in(browser: Browser, user: str, password: str) -> None:
    fill(browser, {"User name": user, "Password": password})


def create_vm(browser: Browser) -> None:
    browser.go("/vms")
    browser.click("button", "Create VM")
    fill(browser, {"Name": "db3", "Installation ISO": "srv-vms:debian.iso", "Memory": "1G", "Disks": "4G", "Network": "lan"})
    browser.wait_text(CHECKED, "dialog")


def drain(browser: Browser) -> None:
    browser.go("/hosts")
    choose(browser, "host2", "Drain")
    browser.wait_text("can move", "dialog")


def fence_device(browser: Browser) -> None:
    browser.go("/hosts")
    browser.click("button", "Add fence device")
    fill(browser, {"Host": "host1", "Name": "ipmi", "Agent": "fence_ipmilan", "Options": "ip=10.9.0.1\nusername=admin\nlanplus=1",
                   "Password": "never sent"})
    browser.find("button", "Check now")


def backup_job(browser: Browser) -> None:
    browser.go("/backups")
    browser.click("button", "Add job")
    fill(browser, {"Name": "weekdays", "Schedule": "Monday to Friday", "Time zone": "Europe/Berlin"})
    browser.wait_text("02:30:00 CE", "dialog")


def restore(browser: Browser) -> None:
    browser.go(f"/vms/{LINUX_GUEST}/backups")
    browser.click("button", "Restore as a copy")
    browser.fill("New name", f"{LINUX_GUEST}-old")
    browser.wait_no_text("The effects will be shown here", "dialog")


def firewall(browser: Browser) -> None:
    browser.go("/firewall/db")
    browser.click("button", "Edit")
    browser.find("field", "Service of rule 2")


def alert_receiver(browser: Browser) -> None:
    browser.go("/alerts")
    browser.click("button", "Add receiver")
    fill(browser, {"Recipients": "ops@example.org", "SMTP server": "mail.example.org"})
    browser.wait_no_text("The effects will be shown here", "dialog")


def second_factor(browser: Browser) -> None:
    """The key is never stored, and so opens nothing."""
    browser.click("button", "Account")
    browser.click("button", "Set up second factor")
    browser.find("img", "QR code of the key")


# The last one leaves the page.
TASKS = (create_vm, drain, fence_device, backup_job, restore, firewall, alert_receiver, second_factor)
