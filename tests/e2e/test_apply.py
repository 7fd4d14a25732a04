# SPDX-License-Identifier: GPL-2.0-or-later
"""`export` and `apply`: the configuration as one file."""

import json
import re
from concurrent.futures import ThreadPoolExecutor

import pytest

from backups import Backups
from ceph_lab import MONITOR
from labkit import PATIENCE
from new_vms import KEY, file_of, folders, prepare
from test_backup import lose_all_hosts

FILE = "/srv/vms/cluster.yaml"
SECRETS = {"backups": "tin-can-17", "mail": "letter-box-4", "hook": "https://chat.invalid/hook/s3cr3t", "guest": "open-sesame-9"}
# Only a host finds this fault, so the last of the new VMs fails.
LOST_IMAGE = {"zero": {"image": "/srv/vms/lost.qcow2", "memory": "32M", "state": "stopped"}}

EVERY_KIND = f"""
x-small: &small {{memory: 32M, state: stopped}}
settings: {{stickiness: no, survive: 0, stop_timeout_s: 2s, vm_storage: vms}}
storages:
  vms: {{path: /srv/vms/new/}}
  own: {{path: /var/lib/own, local: yes}}
networks:
  lan: {{bridge: br0}}
alerts:
  mail:
    kind: mail
    to: [ops@example.org]
    server: 127.0.0.1:1
    user: cluster
    password: {{file: /root/mail}}
  chat: {{kind: webhook, url: {{file: /root/hook}}, min_severity: error}}
vms:
  gold: {{<<: *small, is_template: true, disks: {{vda: 8M}}, nics: [lan], tags: [Base]}}
  app:
    template: gold
    memory: 48M
    user: admin
    ssh_keys: ["{KEY}"]
    password: {{file: /root/guest}}
    ips: [192.0.2.7/24]
    nics: [{{network: lan, mac: 52:54:00:12:34:56}}, {{network: br0, link: down}}]
    disks: {{vda: 16M, vdc: {{size: 4M, iops: 100}}}}
    tags: web, prod
    notes: |
      two
      lines
    priority: 010
    state: running
  db: {{memory: 32M, disks: {{vda: 4M}}, state: running, live_migration: off, boot: [disk]}}
  007: {{<<: *small, firmware: uefi, tpm: on, disks: {{sda: {{size: 4M, bus: scsi}}}},
        nics: [{{network: lan, inbound: 10M, model: e1000}}]}}
  near: {{<<: *small, storage: own, disks: {{vda: 4M}}}}
rules:
  order: {{kind: after, vms: [app, db]}}
  home: {{kind: hosts, tags: [web], hosts: [host2=2, host1=0], soft: true}}
backup_targets:
  nas: {{location: /srv/vms/backups, password: {{file: /root/backups}}, bandwidth: 50M}}
backup_jobs:
  nightly: {{schedule: 02:30, all: true, exclude: [gold], keep_daily: 7, paused: true}}
replicas:
  near: {{to: host2, interval: 1m}}
"""


@pytest.fixture(autouse=True)
def no_kvm(monkeypatch):
    monkeypatch.setenv("LAB_NO_KVM", "1")


def apply(cluster, document, *options, error=None):
    """The answer. With `error` the command must fail with this text."""
    (cluster.lab.shared / "cluster.yaml").write_text(document if isinstance(document, str) else json.dumps(document))
    done = cluster.run("apply", FILE, "--json", *options, check=not error, timeout=10 * PATIENCE)
    print(done.stdout, done.stderr)
    assert not any(secret in done.stdout + done.stderr for secret in SECRETS.values())
    answer = json.loads(done.stdout)
    assert not error or error in answer["error"]["text"]
    return answer


def commands(answer):
    return [step["command"].removeprefix("hvcluster ") for step in answer["steps"]]


def notices(answer):
    return [notice["code"] for notice in answer["notices"]]


def exported(cluster, *words):
    return cluster.json("export", *words)["config"]


def vm_of(cluster, name):
    return exported(cluster, "vms", name)["vms"][name]


def refused(cluster, document, text, *options):
    before = exported(cluster)
    apply(cluster, document, *options, error=text)
    assert exported(cluster) == before


def with_secrets(text):
    """What the administrator does with an export: names a source for each secret."""
    for object_name, key, file in ("mail", "password", "mail"), ("chat", "url", "hook"), ("nas", "password", "backups"):
        text = re.sub(rf"(\n  {object_name}:\n(?:    .*\n)*?    {key}:) null", rf"\1 {{file: /root/{file}}}", text)
    return text.replace("password: null", "password: {file: /root/bmc-password}")


@pytest.mark.hosts(2)
def test_an_export_makes_the_same_cluster_again(lab, cluster):
    prepare(lab, cluster)
    for name, secret in SECRETS.items():
        lab.exec("host1", "sh", "-c", f"umask 077; cat >/root/{name}", stdin=secret + "\n")
    for host in lab.hosts:
        lab.exec(host, "mkdir", "-p", "/var/lib/own")
    first = apply(cluster, EVERY_KIND)
    assert commands(first)[-2:] == ["vm start db --wait", "vm start app --wait"]
    assert apply(cluster, EVERY_KIND)["steps"] == []
    cluster.run("fence", "set", "host2", "ipmi", "--delay", "3")
    text = cluster.run("export").stdout
    print(text)
    config = exported(cluster)
    assert {section for section in config if not config[section]} == {"projects", "grants", "zones", "devices", "boot_certificates",
                                                                      "firewall_groups", "arrays", "proxy"}
    assert len(config) == 20
    assert not any(secret in text for secret in [*SECRETS.values(), "secret_digests", "$6$"])
    app = config["vms"]["app"]
    assert (app["template"], app["priority"], app["tags"], app["notes"]) == ("gold", 10, ["prod", "web"], "two\nlines")
    assert app["nics"][0]["mac"] == "52:54:00:12:34:56" and sorted(app["disks"]) == ["vda", "vdc"]
    assert not apply(cluster, text, "--prune")["changed"] and not apply(cluster, with_secrets(text))["changed"]
    others = {name: {} for name in config["vms"] if name != "near"}
    renamed = {"cluster": config["cluster"], "vms": {**others, "far": {"uuid": config["vms"]["near"]["uuid"]}},
               "replicas": {"far": config["replicas"]["near"]}}
    assert commands(apply(cluster, renamed, "--prune", "--dry-run")) == ["vm rename near far"]
    lab.exec("host1", "qemu-io", "-c", "write -P 7 0 1M", config["vms"]["007"]["disks"]["sda"]["file"])

    lose_all_hosts(lab, cluster)
    for host in lab.hosts:
        lab.exec(host, "ip", "link", "add", "br0", "up", "type", "bridge")
    apply(cluster, text, error="needs its secret 'password'")
    for _ in range(2):
        assert "not-started" in notices(apply(cluster, with_secrets(text))) and not lab.guests()
    assert not apply(cluster, {"vms": {"db": {"state": "running"}}})["changed"]
    assert not apply(cluster, {"replicas": config["replicas"]})["changed"]
    assert commands(apply(cluster, with_secrets(text), "--off-elsewhere")) == [
        "replica add near host2 --interval=60", "vm start db --wait", "vm start app --wait"]
    assert cluster.run("export").stdout == text and sorted(lab.guests()) == ["app", "db"]
    assert not apply(cluster, with_secrets(text), "--prune")["changed"] and not apply(cluster, EVERY_KIND)["changed"]
    assert cluster.json("vm", "show", "app")["templates"] == ["gold"]
    lab.exec("host1", "qemu-io", "-c", "read -P 7 0 1M", config["vms"]["007"]["disks"]["sda"]["file"])
    cluster.run("fence", "test", "host2")

    changes = {"alerts": {"mail": {"password": {"value": SECRETS["guest"]}}, "chat": {"min_severity": "notice"}},
               "fence_devices": {"host2:ipmi": {"delay": 0, "require": "seen"}, "host1:pdu": {"agent": "fence_dummy", "plug": 3}},
               "storages": {"vms": {"hosts": ["host1", "host2"]}}, "networks": {"lan": {"hosts": ["host1", "host2"]}},
               "rules": {"home": {"kind": "apart", "vms": ["db", "app"]}, "order": {"delay": "1m"}},
               "backup_targets": {"nas": {"bandwidth": 0}}, "backup_jobs": {"nightly": {"paused": False, "exclude": ["gold", "db"]}},
               "replicas": {"near": {"max_loss": "5m", "paused": True}}}
    assert len(apply(cluster, changes)["steps"]) == 14 and not apply(cluster, changes)["changed"]
    refused(cluster, {"backup_targets": {"nas": {"password": {"value": "another"}}}}, "is not the target's")
    refused(cluster, {"backup_jobs": {"nightly": {"keep_daily": 1}}}, "no longer keeps")

    rest = {kind: {} for kind in config} | {"format": 1, "cluster": config["cluster"], "fence_devices": config["fence_devices"]}
    rest["settings"] = {"stop_timeout_s": 1}
    apply(cluster, rest, "--prune", "--delete-disks", "--yes")
    assert not folders(lab) and not lab.guests()
    assert [kind for kind, objects in exported(cluster).items() if objects] == ["format", "cluster", "settings", "fence_devices"]
    assert exported(cluster)["settings"] == rest["settings"]


@pytest.mark.telling
@pytest.mark.hosts(1)
def test_a_plan_is_shown_refused_or_finished_after_a_failure(lab, cluster):
    prepare(lab, cluster)
    name = exported(cluster)["cluster"]
    web = {"memory": "32M", "disks": {"vda": "4M", "vdb": "4M"}, "nics": ["br0"], "state": "stopped"}
    file = {"cluster": name, "vms": {"web": web, **LOST_IMAGE}, "rules": {"home": {"kind": "hosts", "vms": ["web"], "hosts": ["host1"]}},
            "settings": {"vm_folder": "/srv/vms/new", "survive": 1}}
    assert [step["result"] for step in apply(cluster, file, "--dry-run")["steps"]] == ["planned"] * 4 and not cluster.vms()
    failed = apply(cluster, file, error="lost.qcow2")
    assert [step["result"] for step in failed["steps"]] == ["done", "failed", "skipped", "skipped"] and failed["changed"]
    assert commands(failed)[-1] == "settings set survive=1"     # set earlier, it could refuse the other steps
    del file["vms"]["zero"], file["settings"]
    assert commands(apply(cluster, file)) == ["rule add home hosts web host1"] and folders(lab) == ["web"]

    refused(cluster, "vms:\n  web:\n    vcpus: 2\n    memmory: 1G\n",
            "line 4: vms.web.memmory: there is no such key; the nearest is 'memory'")
    refused(cluster, {"vms": {"web": {"vcpus": 2, "disks": {"vda": "2M"}}}}, "cannot shrink")
    refused(cluster, {"vms": {"web": {"image": "/srv/vms/other.qcow2"}}}, "counts only when a VM is made")
    refused(cluster, "# nothing\n", "is empty", "--prune", "--yes")
    refused(cluster, {"cluster": name, "vms": {}}, "is empty", "--prune", "--yes")
    refused(cluster, {"vms": {"other": web}}, "names its cluster", "--prune", "--yes")
    refused(cluster, {"cluster": "other", "vms": {"other": web}}, "is for cluster other", "--prune", "--yes")
    refused(cluster, cluster.run("export", "vms", "web").stdout, "names its cluster", "--prune", "--yes")

    second = file_of(lab, "web", "vdb.qcow2")
    path = vm_of(cluster, "web")["disks"]["vdb"]["file"]
    del web["disks"]["vdb"]
    assert not apply(cluster, file)["changed"]
    refused(cluster, file, "loses its disk vdb", "--prune")
    assert commands(apply(cluster, file, "--prune", "--yes")) == ["disk remove web vdb"] and second.exists()
    attach = {"vms": {"web": {"disks": {"vdb": {"file": path}}}}}
    refused(cluster, attach, "exists already")
    apply(cluster, attach, "--off-elsewhere")
    apply(cluster, file, "--prune", "--delete-disks", "--yes")
    (lab.shared / "fast").mkdir()
    named = {"storages": {"all": {"path": "/srv/vms/new"}}, "vms": {"web": {"disks": {"vda": {"storage": "all"}}}}}
    assert commands(apply(cluster, named)) == ["storage add all /srv/vms/new"]
    (lab.shared / "fast/boot.iso").write_bytes(bytes(4096))
    moved = {"storages": {"fast": {"path": "/srv/vms/fast"}},
             "vms": {"web": {"disks": {"vda": {"storage": "fast"}}, "cdroms": ["fast:boot.iso"]}}}
    assert commands(apply(cluster, moved))[1:] == ["disk move web vda fast --wait", "media insert web fast:boot.iso sda"]
    assert not apply(cluster, moved)["changed"]
    assert not second.exists() and exported(cluster)["fence_devices"]


@pytest.mark.hosts(1)
def test_a_dry_run_finds_wrong_names_and_pruned_objects_in_use(lab, cluster):
    prepare(lab, cluster)
    nas = {"location": "/srv/vms/backups", "password": {"value": SECRETS["backups"]}}
    apply(cluster, {"storages": {"vms": {"path": "/srv/vms/new"}}, "networks": {"lan": {"bridge": "br0"}}, "projects": {"red": {}},
                    "vms": {"web": {"memory": "32M", "disks": {"vda": "4M"}, "nics": ["lan"], "project": "red", "state": "stopped"}},
                    "rules": {"home": {"kind": "hosts", "vms": ["web"], "hosts": ["host1"]}},
                    "backup_targets": {"nas": nas}, "backup_jobs": {"nightly": {"schedule": "yearly", "vms": ["web"]}}})
    config = exported(cluster)
    base = {"cluster": config["cluster"], "settings": config["settings"]}
    for part, error in (
            ({"rules": {"home": {"vms": ["wbe"]}}}, "rule home: there is no VM 'wbe'"),
            ({"rules": {"home": {"hosts": ["host9=2"]}}}, "there is no host 'host9'"),
            ({"backup_jobs": {"nightly": {"copy_to": "far"}}}, "there is no backup target 'far'"),
            ({"vms": {"web": {"disks": {"vda": {"storage": "fast"}}}}}, "there is no storage 'fast'"),
            ({"projects": {"red": {"networks": ["br0"]}}}, "there is no network 'br0'"),
            ({"grants": {"user:ann": {"projects": {"blue": "owner"}}}}, "there is no project 'blue'"),
            ({"replicas": {"wbe": {"to": "host1"}}}, "there is no VM 'wbe'"),
            (config | {"vms": {"shop": config["vms"]["web"]}}, "names VM web, which the file renames to shop"),
            (config | {"vms": {}}, "rule home: it names VM web, which --prune removes"),
            (config | {"networks": {}}, "VM web: it names network lan, which --prune removes"),
            ({"networks": {"office": {"bridge": "br0"}}}, "it exists as 'lan'"),
            ({"storages": {"all": {"path": "/srv/vms/new/"}}}, "it exists as 'vms'"),
            ({"backup_targets": {"near": nas}}, "it exists as 'nas'"),
            *(({section: {}}, "but VM web uses it") for section in ("networks", "storages", "projects")),
            ({"storages": {"fast": {"path": "/srv/vms/fast"}}}, "but VM web uses it"),
            ({"backup_targets": {}}, "but backup job nightly uses it")):
        apply(cluster, base | part, "--prune", "--dry-run", error=error)
    refused(cluster, {"vms": {"web": {"vcpus": 2}}, "rules": {"home": {"vms": ["wbe"]}}}, "nothing was changed")

    released = {"vms": {"shop": {"uuid": config["vms"]["web"]["uuid"], "nics": [], "project": "none"}},
                "networks": {}, "projects": {}, "backup_targets": {}, "backup_jobs": {}}
    apply(cluster, base | released, "--prune", "--yes")
    assert [section for section in released if exported(cluster)[section]] == ["vms"]


@pytest.mark.hosts(2)
def test_entries_go_by_identity_and_a_reverted_line_is_reverted(lab, cluster):
    prepare(lab, cluster)
    for name, secret in SECRETS.items():
        lab.exec("host1", "sh", "-c", f"umask 077; cat >/root/{name}", stdin=secret + "\n")
    for host in lab.hosts:
        lab.exec(host, "mkdir", "-p", "/var/lib/own")
    apply(cluster, EVERY_KIND)
    config = exported(cluster)
    assert commands(apply(cluster, EVERY_KIND, "--exact", "--dry-run")) == ["settings set vm_folder="]
    answer = apply(cluster, config, "--exact", "--prune", "--dry-run")
    assert not answer["steps"] and not answer["notices"]

    drift = {"vms": {"007": {"managed": False, "backup_skip": "sda", "notes": "x", "boot": ["disk"], "max_vcpus": 7}},
             "backup_jobs": {"nightly": {"verify_days": 3, "test_days": 2}}, "rules": {"order": {"delay": 5}},
             "replicas": {"near": {"paused": True, "bandwidth": "1M"}}, "alerts": {"mail": {"from": "a@example.org"}}}
    apply(cluster, drift)
    said = str(apply(cluster, config, "--dry-run")["notices"])
    assert all(f"{name} ({key}" in said for section in drift.values() for name, keys in section.items() for key in keys)
    apply(cluster, config, "--exact")
    assert "not-default" not in notices(apply(cluster, config, "--dry-run"))
    said = str(apply(cluster, {"vms": {"app": {"disks": {"vda": None}, "nics": None}}, "rules": None})["notices"])
    assert all(text in said for text in ("app (disk vdc)", "app (interface 2)", "rule home, order", "gold"))

    other = {"cluster": "staging", "settings": {"start_parallel": 7}, "projects": {"red": {}},
             "vms": {"db": {"priority": 3}, "mon": {"template": "gold", "project": "red", "state": "stopped"}},
             "rules": {"far": {"kind": "ban", "tags": ["web"], "hosts": ["host2"]}}}
    assert {step["name"] for step in apply(cluster, other)["steps"]} == {"red", "mon"}
    assert len(apply(cluster, other, "--any-cluster", "--dry-run")["steps"]) == 3
    refused(cluster, {"vms": {"mon": {"priority": 3}}}, "is in project red")
    assert apply(cluster, {"vms": {"mon": {"priority": 3}}}, "--any-project")["changed"]

    cluster.run("vm", "start", "near", "--wait")
    for name in "near", "007":
        cluster.run("vm", "snapshot", "create", name, "a", "--wait")
    config["vms"]["007"]["disks"]["sda"]["size"] = "8M"
    assert commands(apply(cluster, config, "vms", "007")) == ["disk resize 007 sda 8M"]
    rest = {"cluster": config["cluster"], "vms": {name: {} for name in ("app", "db", "gold")}}
    apply(cluster, rest, "--prune", "--dry-run", error="it has snapshots")
    apply(cluster, rest, "--prune", "--delete-disks", "--yes")
    assert folders(lab) == ["app", "db", "gold"]
    assert not any(lab.exec(host, "ls", "/var/lib/own").stdout for host in lab.hosts)


@pytest.mark.hosts(1)
def test_a_named_part_of_a_file_leaves_all_else_alone(lab, cluster):
    prepare(lab, cluster)
    vm = {"memory": "32M", "disks": {"vda": "4M", "vdb": "4M"}, "state": "stopped"}
    apply(cluster, {"vms": {"a": vm, "b": vm}, "grants": {who: {"vms": {"a": "viewer"}} for who in ("user:ann", "user:bob")},
                    "rules": {name: {"kind": "hosts", "vms": [name], "hosts": ["host1"]} for name in "ab"}})
    file = {"settings": {"start_parallel": 7}, "vms": {"a": {"disks": {"vda": "4M"}}}, "rules": {"a": {}}, "grants": {"user:ann": {}}}
    for words, steps in ((("vms", "a"), ["disk remove a vdb"]), (("rules", "a"), []),
                         (("settings", "start_parallel"), ["settings set start_parallel=7"]),
                         (("grants", "user:ann"), ["access grant remove user:ann --vm=a"])):
        assert commands(apply(cluster, file, *words, "--prune", "--dry-run")) == steps
    copied = {"vms": dict.fromkeys("ac", {"uuid": vm_of(cluster, "a")["uuid"]})}
    refused(cluster, copied, "it has the UUID of VM a", "vms", "c")
    refused(cluster, file, "the file has no VM 'b'", "vms", "b", "--prune", "--yes")
    refused(cluster, file, "the file has no section 'networks'", "networks")
    refused(cluster, file, "names its cluster", "vms", "--prune", "--yes")
    refused(cluster, file | {"cluster": "other"}, "is for cluster other", "vms", "a", "--prune", "--yes")
    assert commands(apply(cluster, file | {"cluster": exported(cluster)["cluster"]}, "rules", "--prune", "--yes")) == ["rule remove b"]


@pytest.mark.hosts(1)
def test_clones_at_once_a_restart_a_new_name_and_a_viewer(lab, cluster):
    prepare(lab, cluster)
    apply(cluster, {"vms": {"debian": {"memory": "32M", "disks": {"vda": "4M"}, "nics": ["br0"], "is_template": True},
                            "plain": {"memory": "32M", "disks": {"vda": "4M"}, "state": "stopped"}}})

    def put(name, body):
        lab.exec("host1", "hvcluster", "apply", "-", stdin=json.dumps({"vms": {name: body}}), timeout=5 * PATIENCE)
        assert body.items() <= vm_of(cluster, name).items()

    body = {"template": "debian", "memory": "48M", "vcpus": 1, "max_vcpus": 2, "tags": ["web"], "state": "stopped"}
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(put, [f"web{n}" for n in range(8)], [body] * 5 + [body | {"template": "plain"}] * 3))
    put("web0", {"state": "running", "stop_timeout_s": 1})
    grown = apply(cluster, {"vms": {"web0": {"memory": "65536K", "disks": {"vda": "8M"}}}})
    assert [(step["command"], step["needs_restart"]) for step in grown["steps"]] == [
        ("hvcluster disk resize web0 vda 8M", False), ("hvcluster vm set web0 memory=64M", True)]
    refused(cluster, {"vms": {"web0": {"firmware": "uefi"}}}, "while the VM runs")
    refused(cluster, {"vms": {"web0": {"template": "plain"}}}, "was made with debian")

    uuid = vm_of(cluster, "web0")["uuid"]
    refused(cluster, {"vms": {"web1": {"uuid": uuid}}}, "another VM has this name")
    refused(cluster, {"vms": {"first": {"uuid": uuid}}}, "cannot be renamed while it runs")
    assert commands(apply(cluster, {"vms": {"first": {"uuid": uuid, "state": "stopped"}}})) == [
        "vm stop web0 --wait", "vm rename web0 first"]

    # A new VM on a disk that exists already.
    lab.exec("host1", "qemu-img", "create", "-q", "-f", "qcow2", "/srv/vms/old.qcow2", "4M")
    old = {"vms": {"old": {"memory": "32M", "disks": {"vda": {"file": "/srv/vms/old.qcow2"}}, "state": "running"}}}
    assert "not-started" in notices(apply(cluster, old)) and not apply(cluster, old)["changed"]
    assert commands(apply(cluster, old, "--off-elsewhere")) == ["vm start old --wait"]

    # Without `state` a new VM starts, also if the first run has failed before that.
    new = {"new": {"template": "debian"}}
    apply(cluster, {"vms": new | LOST_IMAGE}, error="lost.qcow2")
    assert commands(apply(cluster, {"vms": new})) == ["vm start new --wait"]

    # The task of an interrupted command is awaited.
    cluster.run("vm", "clone", "plain", "late")
    apply(cluster, {"vms": {"late": {"vcpus": 2}}})
    assert cluster.run("export", "vms", "nobody", check=False).returncode == cluster.run("vm", "show", "nobody", check=False).returncode

    cluster.run("settings", "set", "viewers=nogroup")
    lab.exec("host1", "sh", "-c", 'install -m 755 "$(command -v hvcluster)" /tmp/hvcluster')
    viewer = "setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "/tmp/hvcluster"
    seen = json.loads(lab.exec("host1", *viewer, "export", "--json").stdout)
    whole = vm_of(cluster, "first")
    del whole["xml"]
    assert seen["config"]["vms"]["first"] == whole and "not-exported" in notices(seen)
    assert "options" not in seen["config"]["fence_devices"]["host1:ipmi"]


@pytest.mark.hosts(1)
def test_a_ceph_storage_and_its_vms_come_back(lab, cluster, ceph):
    key = {"value": f"[client.hv]\n\tkey = {ceph.key}\n"}
    file = {"storages": {"ceph": {"path": "rbd", "monitors": [MONITOR], "pool": "vms", "user": "client.hv", "key": key}},
            "vms": {"gold": {"memory": "32M", "storage": "ceph", "disks": {"vda": "4M"}, "is_template": True},
                    "web": {"template": "gold", "disks": {"vda": "8M", "vdb": {"size": "4M", "storage": "ceph"}}, "state": "stopped"}}}
    assert ceph.key not in json.dumps(apply(cluster, file)) and not apply(cluster, file)["changed"]
    config, images = exported(cluster), ceph.images()
    assert config["storages"]["ceph"] == file["storages"]["ceph"] | {"user": "hv", "key": None}
    assert [(disk["size"], disk["storage"]) for disk in config["vms"]["web"]["disks"].values()] == [("8M", "ceph"), ("4M", "ceph")]
    apply(cluster, config | {"vms": {}, "storages": {}}, "--prune", "--yes")
    assert not cluster.vms() and ceph.images() == images
    apply(cluster, config, error="needs its secret 'key'")
    apply(cluster, config | {"storages": file["storages"]})
    assert exported(cluster) == config and cluster.json("vm", "show", "web")["templates"] == ["gold"]


def test_a_vm_that_was_handed_over_is_not_pruned(sites):
    east, west = sites.east, sites.west
    sites.pair()
    east.add_tiny("db")
    east.run("replica", "add", "db", "west", "--wait")
    standby = west.run("export").stdout
    east.run("replica", "handover", "db", "--wait")
    west.wait_replica("db", role="source")
    answer = apply(west, standby, "--prune", "--delete-disks", "--yes")
    assert not answer["changed"] and "not pruned" in str(answer["notices"]) and "db" in west.replicas()


@pytest.mark.hosts(1)
def test_an_export_is_not_outdated_by_a_snapshot_a_move_or_a_restore(lab, cluster):
    def is_outdated(document):
        answer = apply(cluster, document, "--dry-run")
        assert not answer["steps"]
        return "not-applied" in notices(answer)
    prepare(lab, cluster)
    backups = Backups(cluster)
    (lab.shared / "other").mkdir()
    cluster.run("vm", "create", "a", "--memory", "32M", "--disk", "8M", "--disk", "8M", "--stopped", "--wait")
    text = json.dumps(exported(cluster, "vms", "a"))
    point = backups.take("a")
    for words in [("vm", "snapshot", "create", "a", "s"), ("vm", "snapshot", "remove", "a", "s", "--yes"),
                  ("vm", "restore", "a", point["id"], "--replace", "--yes"), ("disk", "move", "a", "vdb", "/srv/vms/other")]:
        cluster.run(*words, "--wait")
        assert not is_outdated(text), (words, text, exported(cluster, "vms", "a"))
    assert is_outdated(text.replace("<os>", "<os><bootmenu enable='yes'/>"))
    edited = json.loads(text)
    edited["vms"]["a"]["disks"]["vda"]["file"] = "/srv/vms/elsewhere/vda.qcow2"
    assert is_outdated(edited)
