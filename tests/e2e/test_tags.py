# SPDX-License-Identifier: GPL-2.0-or-later
"""Tags and notes on real hosts: commands for several VMs, and what a clone and an export keep."""

import json

import pytest

from labkit import Cluster, Lab, wait_until
from new_vms import prepare

pytestmark = pytest.mark.hosts(1)

NOTES = "Grüße <b>\n  second line"


def shown(cluster: Cluster, *words: str) -> dict:
    return dict(json.loads(cluster.run(*words, "--json").stdout))


def test_labels_go_along_and_select_vms(lab: Lab, cluster: Cluster) -> None:
    prepare(lab, cluster)
    cluster.run("vm", "create", "a", "--memory", "64M", "--disk", "8M", "--stopped", "--tag", "Web,eu", "--notes", NOTES, "--wait")
    cluster.run("vm", "export", "a", "/srv/vms/a.tar", "--wait")
    cluster.run("vm", "import", "/srv/vms/a.tar", "b", "--wait")
    cluster.run("vm", "clone", "a", "c", "--tag", "other", "--wait")
    for name, tags in (("b", ["eu", "web"]), ("c", ["other"])):
        details = shown(cluster, "vm", "show", name)
        assert (details["vm"]["tags"], details["notes"]) == (tags, NOTES)

    started = shown(cluster, "vm", "start", "--tag", "web", "--wait")
    assert [(vm["name"], vm["operation"]["rc"]) for vm in started["vms"]] == [("a", 0), ("b", 0)]
    wait_until(lambda: shown(cluster, "vm", "list", "--wide")["vms"][0]["cpu_permille"] is not None, 60, "the CPU use of a")
    assert "1 VM skipped" in cluster.run("vm", "stop", "--all", "--force", "--wait").stdout
    assert len(shown(cluster, "vm", "list", "--state", "stopped")["vms"]) == 3
