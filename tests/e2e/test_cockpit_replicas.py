"""The Cockpit page Replicas, at the site that keeps the copy."""

import pytest

from browser import Browser
from cockpit_server import ADMINISTRATOR, CockpitServer
from cockpit_steps import choose, press, submit
from labkit import Cluster
from local_disks import Writer, add_storage
from sites import Sites

TABLE = ("table", "Replicated VMs")


def pair(page: Browser, sites: Sites) -> None:
    page.click("button", "Invite a site")
    page.fill("The other site's name", "east")
    page.fill("Storages", "vms")
    press(page, "Make a token")
    page.find("dialog", "The token")
    token = page.script("return document.querySelector('dialog textarea').value")
    press(page, "Close")
    sites.east.run("site", "pair", token, "--as", "west", "--storage", "vms")
    page.wait_text("connected", "table", "Sites")


def test_from_pairing_to_the_way_back(sites: Sites) -> None:
    sites.east.add_tiny("web")
    sites.east.run("vm", "set", "web", "stop_timeout_s=1")
    with CockpitServer(sites.west.lab) as server, Browser(server.url, record_requests=False) as page:
        page.login(ADMINISTRATOR, server.password, administrative=True)
        page.go("/replicas")
        pair(page, sites)
        sites.east.run("replica", "add", "web", "west", "--interval", 10, "--wait")
        sites.west.wait_replica("web", state="ok")
        page.wait_text("never", *TABLE)

        sites.cut()
        page.wait_text("unreachable", "table", "Sites")
        page.click("button", "Actions for replica web")
        assert "Only at the site that sends" in page.find("menuitem", "Hand over").text
        enabled = [item.text for item in page.all("menuitem") if item.is_enabled()]
        assert enabled == ["Test failover", "Test on a private network", "Take over", "End replication"]
        page.click("menuitem", "Take over")
        page.wait_text("web: its replica is", "dialog")
        page.wait_text("run at both sites", "dialog")
        submit(page, "Take over", typed="failover")
        page.wait_text("taken-over", *TABLE)

        sites.restore()
        sites.east.wait_replica("web", role="superseded")
        sites.east.wait_settled()
        sites.east.run("replica", "discard", "web", "--yes", "--wait")
        sites.west.wait_replica("web", role="source", state="ok")
        page.click("link", "web")
        choose(page, "replica web", "Edit")
        page.fill("Interval", "1m")
        submit(page, "Save")
        page.wait_text("1 min 0 s", "region", "Replica")
        page.go("/")
        page.wait_text("1 of 1 replica up to date")
        assert not page.errors()


@pytest.mark.hosts(2)
def test_a_copy_on_a_host(cluster: Cluster) -> None:
    add_storage(cluster)
    Writer(cluster, "db")
    with CockpitServer(cluster.lab) as server, Browser(server.url, record_requests=False) as page:
        page.login(ADMINISTRATOR, server.password, administrative=True)
        page.go("/vms/db/replica")
        page.click("button", "Replicate to a host")
        page.fill("Accepted loss", "10m")
        submit(page, "Replicate")
        page.wait_text("Accepted loss", "region", "Replica")
        cluster.run("vm", "stop", "db", "--force", "--wait")
        page.wait_text("Latest sync", "region", "Replica")
        choose(page, "replica db", "End replication")
        page.wait_no_text("Checking…")
        cluster.run("vm", "rename", "db", "former", "--wait")
        cluster.run("vm", "add", *cluster.lab.mkguest("db", tiny=True), "--stopped")
        press(page, "End")
        page.wait_text("changed, renamed or removed", "dialog")
        press(page, "Cancel")
        cluster.run("vm", "remove", "db", "--wait")
        cluster.run("vm", "rename", "former", "db", "--wait")
        page.wait_text("Latest sync", "region", "Replica")
        choose(page, "replica db", "Take over")
        page.wait_text("its replica on host2", "dialog")
        submit(page, "Take over", typed="failover")
        page.wait_text("Old disks on", "region", "Replica")


def test_the_forecast_of_a_failover_and_the_move_of_stopped_disks(cluster: Cluster) -> None:
    add_storage(cluster)
    Writer(cluster, "db")
    cluster.run("replica", "add", "db", "host2", "--max-loss", "10m", "--wait")
    with CockpitServer(cluster.lab) as server, Browser(server.url, record_requests=False) as page:
        page.login(ADMINISTRATOR, server.password, administrative=True)
        page.click("link", "What if")
        page.click("checkbox", "host1")
        page.wait_text("on its replica", "dialog")
        assert "started on host2" in page.text("dialog")
        page.click("button", "Close")

        cluster.run("vm", "stop", "db", "--force", "--wait")
        page.go("/vms")
        page.wait_text("stopped", "table")
        choose(page, "db", "Move to another host")
        page.fill("Host", "host3")
        submit(page, "Move")
        page.wait(lambda: cluster.vms()["db"]["disk_host"] == "host3", "host3 has the disks")
