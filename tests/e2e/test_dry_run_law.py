# SPDX-License-Identifier: GPL-2.0-or-later
"""Dry runs against the real commands (dry_run_law.py). LAW_SEED and LAW_COMMANDS choose other random commands."""

import json
import os
import random
from typing import Any

import pytest

from api import Api
from dry_run_law import Law, make_world
from dry_run_lines import LEFT_OUT, LINES, draw_rows
from labkit import PATIENCE, Cluster, Lab, wait_until
from new_vms import prepare
from support import add_guests
from test_confirm import typed

pytestmark = pytest.mark.hosts(1)


def effects(answer: Any) -> set[tuple[str, str, bool]]:
    return {(it["kind"], vm, it["asked"]) for it in answer["effects"] for vm in it["vms"]}


def needing_guests(lab: Lab, cluster: Cluster) -> None:
    add_guests(lab, cluster, ["dns", "shop"])
    cluster.run("rule", "add", "order", "after", "shop", "dns")
    cluster.wait_settled()


@pytest.mark.telling
def test_a_dry_run_says_what_the_command_does(lab: Lab, cluster: Cluster) -> None:
    rows = {row["name"] for row in cluster.json("help")["commands"] if any(it["name"] == "dry-run" for it in row["options"])}
    assert rows == set(LINES) | LEFT_OUT
    needing_guests(lab, cluster)
    law = Law(cluster)
    for row, words in (("backups target add", "far /srv/vms/far"), ("access token add", "ci"), ("vm start", "nosuch"),
                       ("settings set", "trash_days=9 storage_warn_percent=0"), ("vm stop", "dns --force")):
        law.check(row, f"{row} {words}".split())
    assert not law.faults
    assert (law.counts["refused"], law.counts["effects"]) == (1, 2)


@pytest.mark.hosts(2)
def test_random_commands_of_all_rows(cluster: Cluster) -> None:
    make_world(cluster)
    law, count = Law(cluster), int(os.environ.get("LAW_COMMANDS", "300"))
    rng = random.Random(int(os.environ.get("LAW_SEED", "1")))
    law.run(rng, draw_rows(rng, count))
    print(dict(law.counts))
    assert not law.faults
    assert min(law.counts["refused"], law.counts["real commands"] - law.counts["refused"], 2 * law.counts["effects"]) >= count // 10


def test_refusals_of_hosts_and_waits_for_locks_are_foreseen(lab: Lab, cluster: Cluster) -> None:
    def statuses(line: str) -> tuple[int, int]:
        return cluster.run(*line.split(), "--dry-run", check=False).returncode, cluster.run(*line.split(), check=False).returncode

    prepare(lab, cluster)
    cluster.run("project", "add", "red", "--max-disk", "20M", "--max-memory", "100M")
    for name in "a", "b":
        cluster.run("vm", "create", name, "--memory", "32M", "--disk", "8M", "--project", "red", "--stopped", "--wait")
    (lab.shared / "wish.yaml").write_text("vms: {a: {memory: 1G}, b: {priority: 5}}")
    for line in "disk resize a vda 4M", "disk resize a vda 13M", "disk resize a vda +5M", "apply /srv/vms/wish.yaml":
        tried, done = statuses(line)
        assert tried == done != 0, line
    assert statuses("disk resize a vda 8M") == statuses("disk resize a vda 12M") == (0, 0)

    needing_guests(lab, cluster)
    cluster.run("vm", "lock", "shop", "tape")
    assert "until VM shop, which needs it" in cluster.run("vm", "stop", "dns", "--dry-run").stderr
    assert "unlocked" not in cluster.run("vm", "stop", "dns", "--force", "--dry-run").stderr


def test_several_vms_are_tried_together_and_asked_about(lab: Lab, cluster: Cluster) -> None:
    needing_guests(lab, cluster)
    add_guests(lab, cluster, ["other"])
    assert effects(cluster.json("vm", "stop", "dns,shop", "--dry-run")) == {("vm-stops", "dns", True), ("vm-stops", "shop", True)}

    # The CLI finds that no VM has a backup target, and clusterd that both run.
    for line, status in ("vm backup dns,shop", 3), ("vm remove dns,shop --yes", 4):
        done = cluster.run(*line.split(), "--dry-run", "--json", check=False)
        assert [it["code"] for it in json.loads(done.stdout)["notices"]].count("obstacle") == 2
        assert done.returncode == cluster.run(*line.split(), check=False).returncode == status

    cluster.run("settings", "set", "confirm_effects=on")
    for line in "vm stop dns,other --force", "vm stop dns --force":
        status, screen = typed(cluster, line, "n\n")
        assert status and "VM shop stops" in screen and cluster.vms()["dns"]["state"] == "running", screen
    assert typed(cluster, "vm stop dns,other --force --dry-run")[0] == 0
    # The restart of dns restarts the shop, which is no news here.
    tried, _ = typed(cluster, "vm restart dns,shop --grace 1 --dry-run")
    status, screen = typed(cluster, "vm restart dns,shop --grace 1")
    assert status == tried and "Go on" not in screen and "warning" not in screen, screen
    cluster.wait_settled()
    answer = cluster.json("vm", "stop", "dns,other", "--force")
    assert [effects(it) for it in answer["vms"] if it["name"] == "dns"] == [{("vm-stops", "shop", False)}]


@pytest.mark.hosts(3)
def test_votes_and_unmanaged_vms_are_not_forgotten(lab: Lab, cluster: Cluster) -> None:
    def tried(line: str, host: str = "host1") -> tuple[Any, str]:
        answer = cluster.json(*line.split(), "--dry-run", host=host)
        return answer, " ".join(notice["text"] for notice in answer["notices"])

    add_guests(lab, cluster, ["dns", "shop"])
    for name, host in ("dns", "host2"), ("shop", "host1"):
        cluster.run("vm", "migrate", name, host, "--wait", check=False)
    cluster.run("rule", "add", "order", "after", "shop", "dns")
    cluster.wait_settled()
    assert ("vm-unprotected", "shop", False) in effects(tried("vm set dns managed=off")[0])
    assert tried("storage add more /srv/vms")[0]["would_change"]
    cluster.run("vm", "set", "dns", "managed=off")
    assert "go down with the host: dns" in tried("host shutdown host2")[1]

    lab.off("host3")
    cluster.wait_node("host3", "offline")
    answer, notices = tried("fence host host2 --yes")
    assert "QUORUM IS LOST" in notices and "vms" in answer["not_computed"] and not answer["effects"]
    lab.off("host2")
    wait_until(lambda: "would be refused now" in tried("firewall add web --vm shop")[1], PATIENCE, "the plan names the lack of a quorum")


def test_the_api_tries_with_the_callers_rights_and_sight(lab: Lab, cluster: Cluster) -> None:
    prepare(lab, cluster)
    needing_guests(lab, cluster)
    for line in ("storage add vms /srv/vms/new", "project add red --storage vms", "project add blue", "project assign red dns",
                 "project assign blue shop"):
        cluster.run(*line.split())
    api = Api(cluster)
    admin, viewer = api.client(api.token("admin")), api.client(api.token("viewer", "viewer"))
    owner = api.client(api.token("owner", "owner", "--project", "red"))
    cluster.wait_settled()
    entry = cluster.status()["applied"]

    answer = admin.post("/v1/vms/dns/stop", {"dry_run": True, "wait": True})
    assert (answer.status, effects(answer.json())) == (200, {("vm-stops", "dns", True), ("vm-stops", "shop", False)})
    answer = admin.post("/v1/tokens", {"name": "ci", "dry_run": True})
    assert (answer.status, answer.json()["would_change"]) == (200, True) and "hvt_" not in json.dumps(answer.json())
    for client, method, path in ((admin, "DELETE", "/v1/rules/nosuch"), (admin, "POST", "/v1/vms/dns/template"),
                                 (viewer, "POST", "/v1/vms/dns/stop"), (owner, "POST", "/v1/vms/shop/stop"),
                                 (owner, "DELETE", "/v1/rules/order")):
        tried, real = client.request(method, path + "?dry_run=true"), client.request(method, path)
        assert tried.status >= 400 and tried.error == real.error, path
        entry = entry if client is not admin else cluster.status()["applied"]
    assert cluster.status()["applied"] == entry
    taken = {"name": "dns", "memory": "64M", "disk": ["8M"]}
    tried, real = admin.post("/v1/vms", taken | {"dry_run": True}), admin.post("/v1/vms", taken)
    assert tried.status == 409 and tried.error == real.error, tried.body

    # Two new VMs are two sealed plans in one trial.
    wish = {"vms": {name: {"project": "red", "memory": "64M", "disks": {"vda": "8M"}, "state": "running"} for name in ("one", "two")}}
    answer = owner.post("/v1/apply?dry_run=true", wish)
    assert answer.status == 200 and "obstacle" not in [it["code"] for it in answer.json()["notices"]], answer.body
    assert {("vm-starts", "one"), ("vm-starts", "two")} <= {it[:2] for it in effects(answer.json())}, answer.body

    for verb, body in ("restart", {"dry_run": True}), ("save", {"dry_run": True}), ("stop", {"dry_run": True}), ("stop", {"force": True}):
        answer = owner.post(f"/v1/vms/dns/{verb}", body)
        assert answer.status in (200, 202), answer.body
        assert not any(word in json.dumps(answer.json()) for word in ("shop", "blue", '"order"')), answer.body
