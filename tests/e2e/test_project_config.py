# SPDX-License-Identifier: GPL-2.0-or-later
"""Projects and grants in `export`, `apply`, `config restore` and the metrics."""

import json

import pytest

from api import Api
from new_vms import folders, prepare
from test_api import done
from test_apply import apply, commands, exported, no_kvm, refused  # noqa: F401
from test_backup import lose_all_hosts

TEAMS = """
x-small: &small {memory: 32M, state: stopped}
settings: {vm_storage: vms, stop_timeout_s: 1}
storages: {vms: {path: /srv/vms/new}}
networks: {lan: {bridge: br0}}
projects:
  web: {description: The shop, max_vms: 3, max_memory: 1G, networks: [lan], storages: [vms], templates: [gold], images: ["vms:*"],
        backup_targets: [nas], tags: [prod, test]}
  hidden: {max_snapshots: 0}
  closed: {max_disk: 0}
vms:
  gold: {<<: *small, is_template: true, disks: {vda: 8M}, nics: [lan]}
  app: {<<: *small, template: gold, project: web}
  hidden-db: {<<: *small, disks: {vda: 4M}, project: hidden}
  lent: {<<: *small, disks: {vda: 4M}}
backup_targets: {nas: {location: /srv/vms/backups, password: {value: tin-can-18}}}
grants:
  group:Web Team: {projects: {web: owner}}
  user:alice@example.org: {cluster: viewer, vms: {lent: operator}}
  token:ci: {projects: {web: owner}, vms: {lent: viewer}}
"""


def rights(cluster):
    config = exported(cluster)
    return (config["projects"], config["grants"], {name: vm.get("project") for name, vm in config["vms"].items()},
            [project["used"] for project in cluster.json("project", "list")["projects"]])


@pytest.mark.hosts(1)
def test_projects_and_grants_come_back_from_an_export_and_from_a_backup(lab, cluster):
    prepare(lab, cluster)
    assert "token:ci gets no grants" in str(apply(cluster, TEAMS)["notices"])
    assert apply(cluster, TEAMS)["steps"] == []
    apply(cluster, {"projects": {"web": {"max_vms": 0}}})
    refused(cluster, {"vms": {"more": {"template": "gold", "project": "web"}}}, "quota")
    config, before = exported(cluster), rights(cluster)
    assert config["projects"]["closed"] == {"max_disk": "0"} and config["projects"]["web"]["templates"] == ["gold"]
    assert config["grants"]["user:alice@example.org"] == {"cluster": "viewer", "vms": {"lent": "operator"}}
    cluster.run("config", "save", "/srv/vms/saved")

    lose_all_hosts(lab, cluster)
    cluster.run("config", "restore", "/srv/vms/saved", "--yes", "--same-fencing", "--off", "host1")
    assert rights(cluster) == before

    lose_all_hosts(lab, cluster)
    cluster.protect()
    lab.exec("host1", "ip", "link", "add", "br0", "up", "type", "bridge")
    apply(cluster, config | {"backup_targets": {"nas": config["backup_targets"]["nas"] | {"password": {"value": "tin-can-18"}}}})
    assert exported(cluster) == config and rights(cluster) == before

    config["vms"]["kept"] = config["vms"].pop("lent")
    config["vms"]["hidden-db"]["project"] = "none"
    config["grants"] = {"user:alice@example.org": {"vms": {"kept": "operator"}}}
    del config["projects"]["hidden"]
    assert commands(apply(cluster, config, "--prune", "--yes")) == [
        "project release hidden-db", "vm rename lent kept", "access grant remove 'group:Web Team' --project=web",
        "access grant remove user:alice@example.org --cluster", "project remove hidden"]
    assert exported(cluster)["grants"] == config["grants"]


@pytest.mark.hosts(1)
def test_an_owner_exports_applies_and_measures_only_his_own(lab, cluster):
    prepare(lab, cluster)
    api = Api(cluster)
    admin, owner = api.client(api.token("root")), api.client(api.token("ci", "none"))
    apply(cluster, TEAMS)
    for vm in "app", "hidden-db":
        cluster.run("vm", "backup", vm, "--wait")

    def run(*words, document=None):
        return json.loads(done(owner.post("/v1/run", {"words": [*words, "--json"], "input": json.dumps(document)}))["output"])

    assert done(admin.request("PUT", "/v1/projects/new", {"max_vms": 2, "templates": ["gold"]}), 201)["max_vms"] == 2
    assert done(owner.get("/v1/projects/web"))["max_vms"] == 3
    assert owner.request("PUT", "/v1/projects/web", {"max_vms": 9}).status == 403
    assert {owner.get(f"/v1/{path}").status for path in ("vms/hidden-db", "vms/gold", "projects/hidden")} == {404}
    assert "grants" not in done(api.client(api.token("eye", "viewer")).get("/v1/export"))["config"]

    metrics = owner.get("/metrics").body.decode()
    series = [line for line in metrics.splitlines() if not line.startswith("#")]
    assert all(any(label in line for label in ('vm="app"', 'project="web"')) for line in series), metrics
    values = {line.split("{")[0].removeprefix("hvcluster_"): int(line.split()[-1]) for line in series}
    assert (values["project_used_vms"], values["project_quota_vms"], values["project_quota_memory_bytes"]) == (1, 3, 1 << 30)
    assert values["project_used_disk_bytes"] == 8 << 20 and values["vm_backup_timestamp_seconds"]
    assert "project_quota_vcpus" not in values and b'project="hidden"' in admin.get("/metrics").body

    answer, before = run("export"), exported(cluster)
    own = answer["config"]
    assert set(own) == {"format", "cluster", "vms"} and set(own["vms"]) == {"app", "lent"} and "hidden" not in str(answer)
    assert own["vms"]["app"]["disks"]["vda"]["size"] == "8M" and run("apply", "-", document=own)["steps"] == []
    for name, wish in (("app", {"memory": "48M", "priority": 5}), ("app", {"project": "none"}), ("lent", {"memory": "48M"}),
                       ("app", {"disks": {"vdb": {"file": before["vms"]["hidden-db"]["disks"]["vda"]["file"], "readonly": True}}}),
                       ("x", {"xml": before["vms"]["lent"]["xml"]}), ("x", {"template": "gold", "priority": 5}),
                       ("x", {"template": "gold", "nics": [{"network": "lan", "mac": "52:54:00:00:00:01"}]})):
        assert owner.request("PUT", f"/v1/vms/{name}", wish).error == (403, "NOT_PERMITTED"), wish
    assert owner.request("PUT", "/v1/vms/hidden-db", {"template": "gold"}).error == (409, "EXISTS")
    assert exported(cluster) == before

    for name, wish in (("b", {"template": "gold", "tags": ["test"], "user": "admin", "password": {"value": "open-sesame"}}),
                       ("c", {"memory": "32M", "disks": {"vda": "4M"}, "nics": ["lan"], "state": "stopped"})):
        assert done(owner.request("PUT", f"/v1/vms/{name}", wish), 201)["project"] == "web"
        assert done(owner.request("PUT", f"/v1/vms/{name}", wish))["changed"] is False
    assert b"quota" in owner.request("PUT", "/v1/vms/d", {"template": "gold"}).body
    grown = done(owner.request("PATCH", "/v1/vms/c", {"memory": "48M", "disks": {"vda": "8M", "vdb": "4M"}}))
    assert grown["memory"] == "48M" and [disk["size"] for disk in grown["disks"].values()] == ["8M", "4M"]
    assert owner.request("DELETE", "/v1/vms/b?stop=true").status == 403
    done(owner.request("DELETE", "/v1/vms/b?stop=true&delete_disks=true&yes=true&wait=true"))

    own["vms"] = {"c": {"disks": {"vda": "8M"}}}
    assert run("apply", "-", "--prune", "--yes", document=own)["error"]["code"] == "NOT_PERMITTED"
    assert "error" not in run("apply", "-", "--prune", "--yes", "--delete-disks", document=own)
    assert set(cluster.vms()) == {"gold", "hidden-db", "lent", "c"} and len(folders(lab)) == 4
