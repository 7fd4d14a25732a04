# SPDX-License-Identifier: GPL-2.0-or-later
"""A VM's firewall groups and guards go where it goes: into files, backups, copies and other sites."""

from typing import Any

import pytest

from api import Api
from backups import Backups
from filtered import rules, taps
from labkit import PATIENCE, Cluster, Lab, wait_until
from new_vms import prepare
from sites import Sites
from test_api import done
from test_apply import apply, commands, exported, no_kvm, refused  # noqa: F401
from test_backup import lose_all_hosts
from test_recover import add, do

pytestmark = pytest.mark.hosts(1)

MAC = "52:54:00:00:07:04"
NIC = f"<interface type='bridge'><mac address='{MAC}'/><source bridge='br0'/><model type='virtio'/><rom enabled='no'/></interface>"
CLOSED = "passes no packet, because it lacks firewall group"

FILE = """
x-small: &small {memory: 32M, disks: {vda: 4M}}
settings: {stop_timeout_s: 1}
projects: {team: {}, other: {}}
firewall_groups:
  base: {projects: [team], allow: [ping]}
  db:
    description: Databases
    tags: [db]
    allow:
    - tcp/5432,from=group:admin
    - udp/53,123,to=10.0.0.0/8,comment=it's time
    deny: ["any,from=10.0.9.0/24"]
  admin: {allow: [tcp/22]}
  team:web: {allow: ["tcp/80,443"]}
vms:
  db: {<<: *small, tags: [db], guard: "on,-dhcp", nics: [{network: br0, guard: on, addresses: [10.0.7.4, "fd00::/64"]}, br0]}
  router: {<<: *small, project: team, guard: off, firewall: ["team:web"], nics: [br0], state: stopped}
"""


def firewall_of(cluster: Cluster, vm: str) -> tuple[list[str], list[tuple[str, list[str]]]]:
    """Its groups, and each NIC's guards and addresses."""
    shown = cluster.json("vm", "show", vm)
    return shown["firewall_groups"], [(nic["guard"], nic["addresses"]) for nic in shown["nics"]]


def problem_of(cluster: Cluster, vm: str) -> str:
    return str(cluster.json("vm", "show", vm)["firewall_problem"])


def assert_filtered(cluster: Cluster, vm: str) -> None:
    """A tap has such a name only if its rules were there before it."""
    names, loaded = taps(cluster.lab, "host1", vm), rules(cluster.lab, "host1")
    assert names and all(name.startswith("hvt") and name in loaded for name in names), loaded


def said(cluster: Cluster, line: str) -> str:
    answer = cluster.run(*line.split(), timeout=600)
    return " ".join((answer.stdout + answer.stderr).split())


def start_anew(lab: Lab, cluster: Cluster) -> None:
    lose_all_hosts(lab, cluster)
    cluster.protect()
    lab.exec("host1", "ip", "link", "add", "br0", "up", "type", "bridge")


def check_changes(cluster: Cluster, config: dict[str, Any]) -> None:
    """Of the cluster of FILE, in which db runs."""
    groups, named = config["firewall_groups"], {"cluster": config["cluster"]}
    refused(cluster, "firewall_groups:\n  db:\n    deny: [tcp/0-70000]\n", "line 3: firewall_groups.db.deny: rule 'tcp/0-70000'")
    refused(cluster, {"firewall_groups": {"a": {}, "b": {"allow": ["any,from=group:team:web"]}}}, "firewall group b: --allow", "--dry-run")
    refused(cluster, {"firewall_groups": {"lost:a": {}}}, "there is no project 'lost'")
    refused(cluster, {"vms": {"db": {"firewall": "lost"}}}, "there is no firewall group 'lost'")
    for lacking, text in ("db", "OPEN VM db"), ("admin", "names firewall group admin"):
        refused(cluster, named | {"firewall_groups": {name: {} for name in groups if name != lacking}}, text, "--prune", "--yes")
    for opens in {"vms": {"db": {"tags": []}}}, {"firewall_groups": {"db": {"tags": []}}}:
        assert "VM db becomes OPEN" in str(apply(cluster, opens, "--dry-run")["notices"])
        refused(cluster, opens, "OPEN")
    part = {"firewall_groups": {"new": {"tags": ["new"]}}, "vms": {"new": {"disks": {"vda": "4M"}, "tags": ["new"]}}}
    refused(cluster, part, "would lack the file's firewall group new", "vms")

    moved = named | {"firewall_groups": {"base": {}, "team:web": {}, "sql": {"tags": ["sql"]}},
                     "vms": {"db": {"tags": ["sql"]}, "router": {}}}
    assert commands(apply(cluster, moved, "--prune", "--yes")) == [
        "firewall add sql --tag=sql", "vm set db tags=sql", "firewall remove admin --force", "firewall remove db"]
    apply(cluster, {"vms": {"db": {"project": "team", "tags": [], "firewall": ["team:web"]}}}, "--any-project")
    away = {"firewall_groups": {"other:own": {}}, "vms": {"db": {"project": "other", "firewall": ["other:own"]}}}
    refused(cluster, away, "no firewall group for a moment", "--any-project")
    assert commands(apply(cluster, {"vms": {"db": {"project": "none", "firewall": ["sql"]}}}, "--any-project")) == [
        "vm set db firewall=sql,team:web", "project release db", "vm set db firewall=sql"]


def test_an_export_and_a_saved_configuration_have_the_groups(lab: Lab, cluster: Cluster) -> None:
    prepare(lab, cluster)
    planned = commands(apply(cluster, FILE, "--dry-run"))
    assert "vm set router guard=off" in planned or "vm set router firewall=team:web guard=off" in planned
    steps = commands(apply(cluster, FILE))
    assert [kind for i, step in enumerate(steps) if (kind := step.split()[0]) != steps[i - 1].split()[0]][:4] == [
        "settings", "project", "firewall", "vm"]
    assert steps[-1] == "vm start db --wait"
    assert_filtered(cluster, "db")
    before = {vm: firewall_of(cluster, vm) for vm in ("db", "router")}
    assert before == {"db": (["db"], [("on", ["10.0.7.4", "fd00::/64"]), ("mac,vlan,protocol,router,address", [])]),
                      "router": (["base", "team:web"], [("off", [])])}
    text, config = cluster.run("export").stdout, exported(cluster)
    assert apply(cluster, FILE)["steps"] == apply(cluster, text, "--prune", "--exact")["steps"] == []
    cluster.run("config", "save", "/srv/vms/saved")
    check_changes(cluster, config)

    do(cluster, "vm stop db --force --wait", "vm remove db --wait")
    assert f"{CLOSED} db" in said(cluster, "config restore /srv/vms/saved db --yes")
    assert f"{CLOSED} db" in problem_of(cluster, "db")

    start_anew(lab, cluster)
    do(cluster, "config restore /srv/vms/saved --yes --off host1 --start")
    cluster.wait_running(["db"])
    assert_filtered(cluster, "db")
    assert exported(cluster) == config
    assert {step["action"] for step in cluster.json("config", "restore", "/srv/vms/saved", "--dry-run")["steps"]} == {"present"}

    start_anew(lab, cluster)
    apply(cluster, text, "--off-elsewhere")
    assert_filtered(cluster, "db")
    assert {vm: firewall_of(cluster, vm) for vm in before} == before
    assert exported(cluster)["firewall_groups"] == config["firewall_groups"] and apply(cluster, text)["steps"] == []


def test_copies_of_a_vm_have_its_groups(lab: Lab, cluster: Cluster) -> None:
    lab.exec("host1", "ip", "link", "add", "br0", "up", "type", "bridge")
    backups = Backups(cluster)
    add(cluster, "db", more=NIC)
    do(cluster, "storage add vms /srv/vms", "set vm_storage vms", "set stop_timeout_s 1", "tag add db db",
       "firewall add db --tag db --allow tcp/5432", "firewall add admin --vm db --allow tcp/22",
       "vm set db guard=mac", "nic set db 1 guard=on addresses=10.0.7.4")
    whole, copied = (["admin", "db"], [("on", ["10.0.7.4"])]), (["admin", "db"], [("on", [])])
    uuid = backups.take("db")["uuid"]
    do(cluster, "vm export db /srv/vms/db.tar --wait", "vm clone db clone --wait", "vm import /srv/vms/db.tar imported --wait",
       "vm restore db --as restored --wait")
    assert [firewall_of(cluster, vm) for vm in ("clone", "imported", "restored")] == [copied] * 3
    do(cluster, *(f"vm remove {vm} --delete-disks --purge --yes --wait" for vm in ("clone", "imported", "restored")))

    # The trash comes last, because it takes the VM that the step before has brought back.
    ways = f"vm restore {uuid} --wait", "vm import /srv/vms/db.tar --wait", "trash restore db"
    for missing in False, True:
        for way in ways:
            do(cluster, f"vm remove db --delete-disks --yes --wait {'' if 'trash' in way else '--purge'}")
            if missing:
                do(cluster, "firewall remove db")
            assert (f"{CLOSED} db" in said(cluster, way)) == missing, way
            assert firewall_of(cluster, "db") == whole and bool(problem_of(cluster, "db")) == missing, way
            if missing:
                assert CLOSED in said(cluster, "status")
                assert not cluster.json("firewall", "explain", "db", "--from", "10.0.0.1", "tcp/22")["reaches"]
                do(cluster, "firewall add db --tag db --allow tcp/5432")
            assert cluster.json("firewall", "explain", "db", "--from", "10.0.0.1", "tcp/22")["reaches"]

    add(cluster, "web", more=NIC.replace(MAC, "52:54:00:00:07:05"))
    do(cluster, "vm start db --wait", "backups job add nightly --all --schedule 2099-01-01 --keep-last 1", "backups job run nightly --wait",
       "firewall add later --vm web", "vm backup web --wait")
    start_anew(lab, cluster)
    assert f"vm web: {CLOSED} later" in said(cluster, "recover /srv/vms/backups --password-file /srv/vms/password --off host1 --yes")
    cluster.wait_running(["db"])
    assert_filtered(cluster, "db")
    assert firewall_of(cluster, "db") == whole and not problem_of(cluster, "db") and CLOSED in problem_of(cluster, "web")


def test_a_replica_is_closed_until_its_site_has_the_group(sites: Sites) -> None:
    east, west = sites.east, sites.west
    for site in east, west:
        site.lab.exec("host1", "ip", "link", "add", "br0", "up", "type", "bridge")
    sites.pair()
    east.add_tiny("db", NIC)
    do(east, "set stop_timeout_s 1", "tag add db db", "firewall add db --tag db --allow tcp/5432",
       "nic set db 1 guard=on addresses=10.0.7.4", "replica add db west --wait")
    assert firewall_of(west, "db") == firewall_of(east, "db") == (["db"], [("on", ["10.0.7.4"])])
    assert "would pass no packet after a failover" in problem_of(west, "db") and "lacks firewall group db" in said(west, "status")

    apply(west, exported(east, "firewall_groups"), "--any-cluster")
    assert not problem_of(west, "db")
    refused(west, {"cluster": exported(west)["cluster"], "firewall_groups": {"other": {}}}, "another site needs it", "--prune", "--yes")
    do(east, "firewall add admin --vm db --allow tcp/22")
    wait_until(lambda: "lacks firewall group admin" in problem_of(west, "db"), PATIENCE, "the replica follows its source")

    east.power_off()
    print(said(west, "replica failover db --yes --wait"))
    assert_filtered(west, "db")
    assert f"{CLOSED} admin" in problem_of(west, "db")
    assert not west.json("firewall", "explain", "db", "--from", "10.0.0.1", "tcp/5432")["reaches"]
    do(west, "firewall add admin --allow tcp/22")
    assert west.json("firewall", "explain", "db", "--from", "10.0.0.1", "tcp/5432")["reaches"]


def test_the_routes_of_the_firewall(lab: Lab, cluster: Cluster) -> None:
    prepare(lab, cluster)
    for number, name in enumerate(["web", "secret"]):
        add(cluster, name, (), more=NIC.replace(MAC, f"52:54:00:00:08:0{number}"))
    api = Api(cluster)
    admin, owner, viewer = (api.client(api.token(*who)) for who in (("root",), ("ci", "none"), ("eye", "viewer")))
    do(cluster, "project add team", "project add hidden", "project assign team web", "project assign hidden secret",
       "access grant add token:ci owner --project team")
    groups = "/v1/firewall-groups"

    done(admin.post(groups, {"name": "hidden:own", "vm": ["secret"], "allow": ["ping"]}), 201)
    base = {"projects": ["team"], "allow": ["tcp/22,80"]}
    assert done(admin.request("PUT", f"{groups}/base", base), 201)["status"]["groups"][0]["names"] == ["web"]
    assert done(admin.request("PUT", f"{groups}/base", base))["changed"] is False
    assert done(admin.request("PATCH", f"{groups}/base", {"description": "all"}))["allow"] == base["allow"]
    done(admin.post(f"{groups}/base/set", {"deny": ["udp/53"]}))
    assert done(viewer.get(f"{groups}/base"))["deny"] == ["udp/53"]
    bad = admin.request("PATCH", f"{groups}/base", {"allow": ["tcp/http"]})
    assert bad.status == 400 and b"firewall_groups.base.allow: rule 'tcp/http'" in bad.body
    assert b"OPEN" in admin.request("PATCH", f"{groups}/base", {"projects": []}).body
    assert viewer.request("PUT", f"{groups}/new", {}).status == 403

    done(owner.post(groups, {"name": "team:ping", "allow": ["ping"]}), 201)
    done(owner.request("PUT", f"{groups}/team:web", {"allow": ["tcp/80,443"]}), 201)
    assert done(owner.request("PATCH", "/v1/vms/web", {"firewall": ["team:web"]}))["firewall"] == ["team:web"]
    assert [group["name"] for group in done(owner.get(groups))["groups"]] == ["base", "team:ping", "team:web"]
    assert [done(owner.get(f"/v1/vms/web/firewall/explain?from=10.0.0.1&service=tcp/{port}"))["reaches"] for port in (22, 80, 443)] == [
        False, True, False]
    before = exported(cluster)
    for method, path, body, status in (
            ("PATCH", f"{groups}/base", {"allow": ["any"]}, 403), ("POST", f"{groups}/base/set", {"allow": ["any"]}, 403),
            ("DELETE", f"{groups}/base?force=true", None, 403), ("PUT", f"{groups}/new", {}, 403),
            ("GET", f"{groups}/hidden:own", None, 404), ("PUT", f"{groups}/hidden:new", {}, 404),
            ("POST", f"{groups}/team:web/set", {"vm": ["secret"]}, 404), ("DELETE", f"{groups}/team:web", None, 409),
            ("GET", "/v1/vms/secret/firewall/explain?from=10.0.0.1&service=ping", None, 404),
            ("PATCH", "/v1/vms/web", {"guard": "off"}, 403), ("PATCH", "/v1/vms/web", {"nics": [{"guard": "off"}]}, 403)):
        answer = owner.request(method, path, body)
        assert answer.status == status, (method, path, answer.body)
    assert exported(cluster) == before

    own = {"cluster": before["cluster"], "firewall_groups": {"team:web": {}}}
    assert commands(done(owner.post("/v1/apply?prune=true&yes=true", own))) == ["firewall remove team:ping"]
    done(owner.request("DELETE", f"{groups}/team:web?force=true"))
    assert firewall_of(cluster, "web") == (["base"], [("on", [])])
