# SPDX-License-Identifier: GPL-2.0-or-later
"""The snapshots of all VMs, with their sizes: in the command, for a member, and in the page."""

import pytest

from api import Api
from browser import Browser
from cockpit_server import ADMINISTRATOR, CockpitServer
from cockpit_steps import submit
from local_disks import add_storage
from new_vms import KEY, prepare

pytestmark = pytest.mark.hosts(2)
TINY = "--memory 32M --disk 16M --stopped --wait".split()
MIB = 1 << 20


@pytest.fixture(autouse=True)
def no_kvm(monkeypatch):
    monkeypatch.setenv("LAB_NO_KVM", "1")


def snapshot_and_write(cluster, vm, name, mib, host="host1"):
    cluster.run("vm", "snapshot", "create", vm, name, "--wait")
    disk = cluster.json("disk", "list", vm)["disks"][0]["source"]
    cluster.lab.exec(host, "qemu-io", "-c", f"write -P 7 0 {mib}M", disk)


def sizes(answer):
    return [(row["vm"], row["name"], row["bytes"] and row["bytes"] // MIB) for row in answer["snapshots"]]


def test_each_snapshot_has_the_size_of_what_was_written_after_it(lab, cluster):
    prepare(lab, cluster)
    add_storage(cluster)
    for vm, where in ("a", []), ("b", ["--storage", "own", "--host", "host2"]), ("c", []), ("none", []):
        cluster.run("vm", "create", vm, *TINY, *where)
    snapshot_and_write(cluster, "a", "one", 2)
    snapshot_and_write(cluster, "a", "two", 5)
    snapshot_and_write(cluster, "b", "one", 3, "host2")
    snapshot_and_write(cluster, "c", "one", 4)
    listed = cluster.json("vm", "snapshot", "list", host="host1")
    assert (sizes(listed), listed["usage_error"]) == ([("a", "one", 2), ("a", "two", 5), ("b", "one", 3), ("c", "one", 4)], "")
    print(cluster.run("snapshot", "list").stdout)

    api = Api(cluster)
    member = api.client(api.token("anna", "viewer", "--vm", "a"))
    assert sizes(member.get("/v1/vms/-/snapshots").json()) == [("a", "one", 2), ("a", "two", 5)]
    for guess, command, status in (("vm shutdown a", "vm stop a", 8), ("Stop-VM -Name a", "vm stop a", 8),
                                   ("vm set a --cpus 2", "vm set a vcpus=2", 8), ("describe vm b", "vm show b", 3),
                                   ("get disks --vm a -o json", "disk list a --json", 0)):
        guessed, own = (member.post("/v1/run", {"words": line.split()}).json() for line in (guess, command))
        assert guessed["exit_status"] == own["exit_status"] == status, f"'{guess}' needs the same grant"


def test_the_page_deletes_selected_snapshots_and_edits_cloud_init(lab, cluster):
    prepare(lab, cluster)
    for vm in "a", "b":
        cluster.run("vm", "create", vm, *TINY, "--net", "br0", "--ip", "192.0.2.10/24", "--gateway", "192.0.2.1", "--ssh-key", KEY)
        for name in "before", "keep", "before-2":
            snapshot_and_write(cluster, vm, name, 1)
    with CockpitServer(lab) as server, Browser(server.url, record_requests=False) as page:
        page.login(ADMINISTRATOR, server.password, administrative=True)
        page.go("/snapshots")
        page.wait_text("6 snapshots")
        page.click("checkbox", "Select keep of a")
        page.fill("Filter snapshots", "before")
        page.wait_text("4 snapshots")
        page.click("checkbox", "Select all")
        page.click("button", "Delete selected")
        submit(page, "Delete")
        assert [row[:2] for row in sizes(cluster.json("vm", "snapshot", "list"))] == [("a", "keep"), ("b", "keep")]

        page.go("/vms/a/hardware")
        page.click("button", "Edit addresses")
        page.fill("Addresses", "192.0.2.20/24, 2001:db8::20/64")
        submit(page, "Save")
        page.click("button", "Edit login")
        page.fill("User", "anna")
        page.fill("New password", "a secret")
        submit(page, "Save")
        page.wait_text("Is set")
        shown = cluster.json("vm", "cloud-init", "show", "a")
        assert (shown["interfaces"][0]["addresses"], shown["gateways"]) == (["192.0.2.20/24", "2001:db8::20/64"], ["192.0.2.1"])
        assert (shown["user"], shown["ssh_keys"]) == ("anna", [KEY])
        assert not page.errors()
