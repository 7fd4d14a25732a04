# SPDX-License-Identifier: GPL-2.0-or-later
"""Dialogs show errors and obstacles at their fields, and name options by their labels."""

import re

import pytest

from cockpit_server import ADMINISTRATOR, CockpitServer
from cockpit_steps import choose, press, problem_at, submit
from new_vms import prepare
from test_api_page import judge_looks
from test_cockpit_vms import Page, create


@pytest.fixture
def page(lab, cluster):
    with CockpitServer(lab) as server, Page(server, cluster) as made:
        made.login(ADMINISTRATOR, server.password, administrative=True)
        yield made
        assert made.errors() == []


def has_no_command_line(page):
    text = page.text("dialog")
    assert not re.search(r"(^|\s)--[a-z]|hvcluster ", text), text


def refused_at(page, label, fields, button):
    page.answer(fields)
    press(page, button)
    page.wait_text(f"See “{label}”", "dialog")
    has_no_command_line(page)
    text = problem_at(page, label)
    press(page, "Cancel")
    return text


@pytest.mark.hosts(2)
def test_a_new_vm_its_export_and_a_project(lab, cluster, page):
    for host in lab.hosts:
        lab.exec(host, "ip", "link", "add", "br0", "up", "type", "bridge")
    create(cluster, "gold", "--folder", "/srv/vms", "--net", "br0", "--stopped")
    page.go("/vms")
    page.press("Create VM")
    page.answer({"Name": "db", "Memory": "32", "Disks": "1 XB", "Network": "br0"})
    page.wait(lambda: "'1 XB' is not a size" in problem_at(page, "Disks") and "no unit" in problem_at(page, "Memory"), "both errors")
    judge_looks(page, "create")
    page.answer({"Memory": "32 MB", "Disks": "1 MB"})
    assert "no folder or storage" in problem_at(page, "Storage")
    assert "--" not in page.text("dialog")
    page.find("link", "Open Settings", page.find("dialog"))
    page.fill("Storage", "/srv/vms")
    submit(page, "Create")
    page.expect("db", state="running", mem_mib=32)

    page.do("Export", menu="Actions for gold")
    assert "srv-vms:gold.tar" in cluster.run("image", "list").stdout
    page.press("Export", "Actions for gold")
    assert "exists already" in refused_at(page, "File name", {}, "Export")

    cluster.run("vm", "template", "gold")
    page.go("/projects")
    page.press("Add project")
    page.wait_text("Owners can only use named networks", "dialog")
    page.answer({"Name": "web", "gold": True})
    page.wait_text("template gold is on network br0", "dialog")
    judge_looks(page, "project")
    assert "not 'much'" in refused_at(page, "Memory", {"Memory": "much"}, "Add")
    assert cluster.json("project", "list")["projects"] == []


@pytest.mark.hosts(2)
def test_errors_of_other_dialogs_and_a_plain_reboot(lab, cluster, page):
    prepare(lab, cluster)
    create(cluster, "db", "--uefi", "--stopped")
    page.go("/vms/db/hardware")
    page.press("Add disk")
    refused_at(page, "Size", {"Size": "8"}, "Add disk")
    page.go("/storage")
    page.press("Add storage")
    refused_at(page, "Name", {"Name": "a b", "Folder": "/srv/vms"}, "Add")
    page.press("Add storage")
    refused_at(page, "NFS export", {"Name": "nfs", "Folder": "/srv/nfs", "NFS export": "no colon"}, "Add")
    page.go("/networks")
    page.press("Add network")
    refused_at(page, "VLAN ID", {"Name": "lan", "VLAN ID": "5000"}, "Add")
    page.go("/settings")
    title = "VMs wait for a host that has shut down"
    page.press(f"Edit: {title}")
    refused_at(page, f"{title} (seconds)", {f"{title} (seconds)": "long"}, "Save")

    # A dialog that lacks the remedy gets a field for it.
    page.script("""const { openDialog } = await import("./lib/dialog.js"), { submit } = await import("./lib/actions.js");
        const command = { verb: "vm set", args: ["db", "firmware=bios"] };
        openDialog({ title: "Firmware", label: "Save", body: () => null, submit: () => submit("Firmware", command) });""")
    press(page, "Save")
    assert "UEFI settings" in problem_at(page, "I accept this loss")
    has_no_command_line(page)
    page.click("checkbox", "I accept this loss")
    submit(page, "Save")
    assert cluster.json("vm", "show", "db")["firmware"] == "bios"

    page.go("/hosts")
    choose(page, "host2", "Reboot")
    judge_looks(page, "reboot")
    page.click("radio", "Only prepare")
    page.wait_text("The VMs of host2 ", "dialog")
    assert "node_shutdown" not in page.text("dialog")
    page.click("radio", "Reboot without updates")
    submit(page, "Begin")
    page.wait_text("1 of 1 hosts rebooted, without updates", "region", "Rolling update")
