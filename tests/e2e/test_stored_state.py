# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster's stored state, as an earlier release left it, opens with real daemons, and says the same."""

import json
import shutil
import subprocess
import tarfile
import time
from pathlib import Path

import pytest

import lun_lab
from conftest import TOP
from labkit import PATIENCE, wait_until

# What belongs to the administrator: command, list, what names an item, what must be equal.
EQUAL = {
    "vms": (("vm", "list"), "vms", ("name",), ("uuid", "intent", "mem_mib", "vcpus", "priority")),
    "rules": (("rule", "list"), "rules", ("name",), ("kind", "hard", "mandatory", "vms", "nodes")),
    "fence": (("fence", "list"), "devices", ("node", "device"),
              ("agent", "level", "options", "secret_names", "timeout_s", "delay_s", "delay_random_s",
               "proof", "require", "shared", "unfence")),
    "settings": (("settings",), "settings", ("key",), ("value",)),
    "nodes": (("node", "list"), "nodes", ("name",), ("id", "admin", "fence_devices")),
    "sites": (("site", "list"), "sites", ("name",), ("grant",)),
    "replicas": (("replica", "list"), "vms", ("name",), ("site", "role", "settings")),
    "projects": (("project", "list"), "projects", ("name",), ("quota", "networks", "storages", "templates", "images", "backup_targets")),
    "tokens": (("access", "token", "list"), "tokens", ("name",), ("role", "granted", "created_by")),
    "grants": (("access", "grant", "list"), "grants", ("id",), ("who", "role", "project", "vm")),
    "users": (("access", "user", "list"), "users", ("name",), ("role", "note", "valid_s", "disabled", "grants", "created_wall_ms")),
    "groups": (("firewall", "list"), "groups", ("name",), ("allow", "deny", "tags", "projects", "named", "names", "description")),
    "networks": (("network", "list"), "networks", ("name",), ("kind", "bridge", "vlan", "project", "uplink")),
    "devices": (("device", "list"), "devices", ("name",), ("model", "names")),
    "storages": (("storage", "list"), "storages", ("name",), ("kind", "place", "source", "full_size", "names")),
}


def missing_keys(old, new, where=""):
    """JSON keys that an answer had, and has no more."""
    if isinstance(old, dict) and isinstance(new, dict):
        for key, value in old.items():
            if key not in new:
                yield f"{where}.{key}"
            else:
                yield from missing_keys(value, new[key], f"{where}.{key}")
    elif isinstance(old, list) and isinstance(new, list) and old and new:
        yield from missing_keys(old[0], new[0], where + "[]")


def without_new_keys(old, new):
    if isinstance(old, dict):
        return {key: without_new_keys(value, new[key]) for key, value in old.items()}
    if isinstance(old, list):
        return [without_new_keys(*pair) for pair in zip(old, new, strict=True)]
    return new


def by_name(items, names):
    return {tuple(item[name] for name in names): item for item in items}


def unpack(name, folder):
    """Returns what the release has said."""
    with tarfile.open(TOP / f"tests/compat/{name}.tar.xz") as archive:
        archive.extractall(folder)
    return json.loads((folder / "says.json").read_text(encoding="utf-8"))


def restore(lab, folder):
    """Every host boots with the stored state as its own, and with the stored LUN if there is one."""
    for host in lab.hosts:
        lab.forbid_restart(host, "clusterd")
        lab.signal(host, "clusterd", "KILL")
    time.sleep(0.3)
    lab.off(*lab.hosts)
    for host in lab.hosts:
        state = Path(lab.run("path", host).strip()) / "var/lib/hvcluster"
        shutil.rmtree(state, ignore_errors=True)
        shutil.copytree(folder / host, state)
        state.chmod(0o700)
    for lun in folder.glob("lun1.img"):
        subprocess.run(["dd", f"if={lun}", f"of={lun_lab.lun_file(lab)}", "bs=1M", "conv=sparse,notrunc,fsync", "status=none"], check=True)
    lab.on(*lab.hosts)


def is_present(lab):
    """A host without quorum answers, too: with its latest snapshot."""
    answer = lab.exec(lab.hosts[0], "hvcluster", "vm", "list", "--json", check=False)
    return answer.returncode == 0 and not json.loads(answer.stdout)["stale"]


def assert_same_lists(cluster, says):
    for what, (words, items, names, fields) in EQUAL.items():
        if what not in says:
            continue
        now = cluster.json(*words)
        assert not list(missing_keys(says[what], now, what))
        new = by_name(now[items], names)
        for name, item in by_name(says[what][items], names).items():
            assert name in new, f"{what}: {name} is gone"
            stored_fields = {f: item[f] for f in fields}
            assert without_new_keys(stored_fields, new[name]) == stored_fields, f"{what}: {name}"


def assert_same_trash(cluster, says):
    """Only the storage has the entries. Each is kept for a year."""
    kept = [entry for entry in says["trash"]["entries"] if entry["expires_wall_ms"] > (time.time() + 86400) * 1000]

    def listed():
        now = by_name(cluster.json("trash", "list")["entries"], ("id",))
        return all((entry["id"],) in now for entry in kept) and [now[entry["id"], ] for entry in kept]

    if kept:
        fields = ("kind", "vm", "uuid", "disks", "cause", "problem", "expires_wall_ms")
        now = wait_until(listed, PATIENCE, "the entries of the trash")
        assert [[entry[f] for f in fields] for entry in now] == [[entry[f] for f in fields] for entry in kept]


@pytest.mark.parametrize("stored", [pytest.param("format1", marks=pytest.mark.telling), "level4", "level5", "level6", "level7",
                                    "level8", "level9", "level10", "level11", "level12", "level13", "level14", "level15", "level16",
                                    "level17", "level18", "level19"])
def test_the_former_releases_state_says_the_same(lab, cluster, tmp_path, stored):
    says = unpack(f"{stored}-snapshot", tmp_path)
    lab.mkguest(*says["xml"], tiny=True)
    restore(lab, tmp_path)
    wait_until(lambda: is_present(lab), 60, "a cluster that is quorate")
    # A lock ends with the loss of its host, so the locked VM is started again, too.
    # This lab lacks the disks that the cluster has made. A task in progress may still change its VM's XML.
    in_task = {name for name, shown in says["show"].items() if shown.get("task")}
    wanted = [vm["name"] for vm in says["vms"]["vms"]
              if vm["intent"] == "started" and not says["show"][vm["name"]]["lock"] and ".qcow2" not in says["xml"][vm["name"]]]
    cluster.wait_running(wanted, timeout=90)

    assert_same_lists(cluster, says)
    for name, old in says["show"].items():
        now = cluster.json("vm", "show", name)
        assert name in in_task or not list(missing_keys(old, now, f"vm {name}"))
        assert (now["vm"]["state"] == "saved") == (old["vm"]["state"] == "saved")
        attributes = {a["key"]: a["value"] for a in now["attributes"]}
        for attribute in old["attributes"]:
            assert attributes[attribute["key"]] == attribute["value"], (name, attribute)
        assert name in in_task or cluster.run("vm", "show", name, "--xml").stdout == says["xml"][name]
    for name, old in says.get("snapshots", {}).items():
        now = cluster.json("vm", "snapshot-list", name)
        assert now["current"] == old["current"]
        assert without_new_keys(old["snapshots"], now["snapshots"]) == old["snapshots"]
    for name in in_task:
        wait_until(lambda: not cluster.json("vm", "show", name).get("task"), 60, "the former release's task has ended")
    # The archive forgets what is a year old.
    recent = [one for one in says.get("actions", {}).get("actions", []) if one["wall_ms"] > (time.time() - 360 * 86400) * 1000]
    if recent:
        now = by_name(cluster.json("op", "history", "--vm", "tree", "--lines", 1000)["actions"], ("id",))
        assert [without_new_keys(one, now[one["id"], ]) for one in recent] == recent
    barred = {vm["name"] for vm in says.get("replicas", {}).get("vms", []) if vm["role"] in ("copy", "superseded")}
    for name in barred:
        assert "site west" in cluster.run("vm", "start", name, check=False).stderr
    assert not list(missing_keys(says["status"], cluster.status(), "status"))


@pytest.mark.hosts(2)
@pytest.mark.watchdog("--watchdog-timeout 9 --watchdog-lease 7500", 3000)
@lun_lab.with_lun
@pytest.mark.parametrize("stored", ["level19"])
def test_the_former_releases_disk_witness_still_decides(lab, cluster, tmp_path, stored):
    says = unpack(f"{stored}-witness", tmp_path)
    lab.mkguest("web", "db", tiny=True)
    restore(lab, tmp_path)
    wait_until(lambda: is_present(lab), 60, "a cluster that is quorate")
    cluster.wait_running(["web", "db"])
    wait_until(lambda: cluster.json("quorum")["disk_state"] == "ready", PATIENCE, "the disk witness is ready")
    assert_same_lists(cluster, says)
    assert not list(missing_keys(says["quorum"], cluster.json("quorum"), "quorum"))
    assert_same_trash(cluster, says)
    # The sample's VM has the CPU features of the machine that recorded it.
    cluster.run("vm", "set", "onlun", "cpu_model=cluster", "--wait")
    cluster.run("vm", "start", "onlun", "host1", "--wait")

    cluster.run("vm", "migrate", "web", "host2", "--wait", check=cluster.vms()["web"]["node"] != "host2")
    lab.off("host2")
    wait_until(lambda: "web" in lab.exec("host1", "virsh", "list", "--name").stdout.split(), 2 * PATIENCE, "the failover")
