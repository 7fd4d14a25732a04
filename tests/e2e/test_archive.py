# SPDX-License-Identifier: GPL-2.0-or-later
"""The archive on real hosts: load and actions follow a VM, and outlast a host, its file and its disk."""

import time
from typing import Any

import pytest

from cockpit_server import ADMINISTRATOR, CockpitServer
from labkit import PATIENCE, Cluster, Lab, wait_until
from support import restart_daemon, wait_conditions
from test_cockpit_vms import Page

ARCHIVE = "/var/lib/hvcluster/archive"


def start_on(lab: Lab, cluster: Cluster, name: str, host: str) -> None:
    cluster.run("vm", "add", *lab.mkguest(name, tiny=True), "--stopped", "--wait")
    cluster.run("vm", "start", name, "--on", host, "--wait")


def known(cluster: Cluster, *words: str, figure: str = "memory_mib", host: str | None = None) -> list[int]:
    """The minutes, since the epoch, in which the figure is known."""
    load = cluster.json(*words, "--range", "hour", host=host)
    means = load["figures"].get(figure, {"means": []})["means"]
    return [load["first_wall_ms"] // 60000 + i for i, mean in enumerate(means) if mean is not None]


def wait_minute(cluster: Cluster, name: str, after: int = 0) -> int:
    def newest() -> int:
        return max((minute for minute in known(cluster, "vm", "stats", name) if minute > after), default=0)
    return int(wait_until(newest, PATIENCE + 120, f"a minute of {name}", step=2))


def history(cluster: Cluster, *options: str) -> list[dict[str, Any]]:
    return list(cluster.json("op", "history", *options)["actions"])


def short(lines: list[dict[str, Any]]) -> list[tuple[str, str, str]]:
    return [(line["user"].split()[-1], line["action"], line["result"]) for line in reversed(lines)]


def test_load_and_actions_follow_a_vm_and_outlast_its_host(lab: Lab, cluster: Cluster) -> None:
    cluster.run("storage", "add", "vms", "/srv/vms")
    start_on(lab, cluster, "web", "host2")
    first = wait_minute(cluster, "web")
    cluster.run("vm", "migrate", "web", "--to", "host3", "--wait", host="host2")
    lab.off("host3")
    wait_until(lambda: cluster.vms()["web"]["node"] in ("host1", "host2"), PATIENCE, "the failover")
    cluster.wait_running(["web"])
    second = wait_minute(cluster, "web", after=first)
    cluster.run("vm", "stop", "web", "--force", "--reason", "patch day", "--wait")
    cluster.run("vm", "rename", "web", "shop", "--wait")

    # host1 has lost its own archive, so all of this is host2's copy.
    lab.exec("host1", "rm", "-r", ARCHIVE)
    assert {first, second} <= set(known(cluster, "vm", "stats", "shop"))
    assert first in known(cluster, "host", "stats", "host3")
    assert known(cluster, "storage", "stats", "vms", figure="free_mib")
    for name in ("day", "week", "month", "year"):
        assert any(cluster.json("vm", "stats", "shop", "--range", name)["figures"]["memory_mib"]["peaks"])
    assert "memory" in cluster.run("vm", "stats", "shop").stdout
    lines = history(cluster, "--vm", "shop")
    assert short(lines) == [("root@host1", "vm add", "done"), ("root@host1", "vm start", "done"), ("root@host2", "vm migrate", "done"),
                            ("cluster", "vm start", "done"), ("root@host1", "vm stop", "done"), ("root@host1", "vm rename", "done")]
    assert (lines[3]["node"], lines[3]["target"]) == ("host2", "host3") and "patch day" in lines[1]["details"]
    assert ("cluster", "fence host", "done") in short(history(cluster, "--host", "host3", "--user", "cluster", "--since", "1h"))
    page = cluster.json("op", "history", "--vm", "shop", "--lines", "4")
    assert page["actions"] + history(cluster, "--vm", "shop", "--before", page["next"]) == lines
    assert history(cluster, "--action", "vm start") == [lines[2], lines[4]] and not history(cluster, "--action", "vm st")
    page = cluster.json("op", "history", "--action", "vm start", "--search", "web", "--lines", "1")
    assert page["actions"] == [lines[2]] and history(cluster, "--action", "vm start", "--before", page["next"]) == [lines[4]]
    cluster.run("vm", "remove", "shop", "--wait")
    wait_until(lambda: "vm remove" in cluster.run("op", "history", "--vm", "shop").stdout, PATIENCE, "a removed VM, by its name")
    for words in (("op", "history", "--since", "x"), ("op", "history", "--before", "7"), ("host", "stats", "host1", "--range", "x")):
        assert cluster.run(*words, check=False).returncode in (2, 7)


@pytest.mark.hosts(2)
def test_a_full_disk_and_a_damaged_file_cost_only_history(lab: Lab, cluster: Cluster) -> None:
    def act(value: int) -> None:
        cluster.run("vm", "set", "web", f"priority={value}")

    def on_host1(value: int) -> bool:
        return not lab.exec("host1", "grep", "-rqa", f"priority={value}", ARCHIVE, check=False).returncode

    start_on(lab, cluster, "web", "host1")
    lab.exec("host1", "sh", "-c", f"mount -t tmpfs -o size=1M none {ARCHIVE} && (cat /dev/zero >{ARCHIVE}/ballast; true)")
    act(101)
    wait_conditions(cluster, {("host1", "archive-unwritten")})
    answer = cluster.json("op", "history", "--search", "priority=101")
    assert len(answer["actions"]) == 1 and "host1 may have gaps" in answer["notices"][0]["text"]
    assert cluster.vms()["web"]["state"] == "running"
    lab.exec("host1", "umount", ARCHIVE)
    act(102)
    wait_conditions(cluster, set())
    assert on_host1(102)

    lab.exec("host1", "sh", "-c", f"for file in {ARCHIVE}/*.db {ARCHIVE}/*-wal; do head -c 64K /dev/urandom >$file; done")
    restart_daemon(lab, "host1", "hypervisord")
    wait_until(lambda: on_host1(102), PATIENCE, "a new archive, with the recent lines")
    lab.exec("host1", "test", "-d", f"{ARCHIVE}.damaged")
    assert [line["details"] for line in history(cluster, "--search", "priority")] == ["priority=102", "priority=101"]


@pytest.mark.hosts(2)
def test_the_page_shows_the_week_across_a_migration_and_who_stopped_the_vm(lab: Lab, cluster: Cluster) -> None:
    start_on(lab, cluster, "web", "host1")
    first = wait_minute(cluster, "web")
    cluster.run("vm", "migrate", "web", "--to", "host2", "--wait")
    wait_minute(cluster, "web", after=int(time.time()) // 60 - 1)
    with CockpitServer(lab) as server, Page(server, cluster) as page:
        page.login(ADMINISTRATOR, server.password, administrative=True)
        page.go("/vms/web")
        page.click("button", "Week")
        page.wait(lambda: page.script("return document.querySelector('svg[aria-label^=\"CPU in the last week, at most\"]')"), "the week")
        page.wait_text("Dashed lines are starts, stops and migrations", "region", "Load")
        page.click("button", "Hour")
        steps = "return document.querySelector('svg[aria-label^=\"Memory\"][aria-label*=hour] .chart-line')?.getAttribute('d') ?? ''"
        page.wait(lambda: page.script(steps).count("h1") >= 2, "minutes from both hosts")
        assert first in known(cluster, "vm", "stats", "web")

        cluster.run("vm", "stop", "web", "--force", "--reason", "<b>patch day</b>", "--wait", host="host2")
        page.wait_text("<b>patch day</b>", "table", "Latest actions")
        page.click("link", "All actions")
        page.fill("Search actions", "stop")
        page.wait_no_text("vm migrate", "table", "History")
        page.wait_text("root@host2", "table", "History")
        page.fill("Result", "Failed, refused or switched off")
        page.wait_text("No action matches")
        assert page.errors() == []
