# SPDX-License-Identifier: GPL-2.0-or-later
"""The law of dry runs: one writes nothing, has the real command's exit status, and has the effects that the views show afterwards."""

import json
import os
import random
import re
from collections import Counter
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from answers import documents
from dry_run_lines import draw_line, setup_lines
from labkit import Cluster
from new_vms import prepare

# These keep the exit statuses that their plans have always had.
PLANS = set("host drain,vm create,vm clone,vm import,vm remove,vm migrate,vm restore,storage grow,storage drain,firewall add,firewall set,"
            "backups restore,backups prune,backups job add,recover,replica failover,replica discard,shutdown,apply,config restore,"
            "project add,project set".split(","))
COMPARED = {"vm-stops", "vm-starts", "vm-moves", "vm-restarts", "vm-removed",
            "vm-leaves-job", "vm-leaves-rule", "vm-leaves-group", "vm-leaves-project"}
SECRET = re.compile(r"hvt_[0-9a-f]{16}|hvcluster join |\"(password|token)\": *\"[^\"]")
ALWAYS_WRITTEN = re.compile(r"\.log$|^\.hvcluster-probe-host\d$")  # by guests, and by the hosts' checks of a storage
FORESEEABLE = {6, 24}  # a step on a host may fail, but a dry run must know of its refusals and limits (proto/rc.h)
SETUP_EVERY = 40
Effect = tuple[str, str, str]  # kind, VM, object


@dataclass
class Look:
    """The cluster by its ordinary views. VMs are known by their UUIDs."""
    vms: dict[str, Any]
    members: set[tuple[str, str, str]]  # the kind of effect if it ends, UUID, object


def look(cluster: Cluster) -> Look:
    script = "; ".join(f"hvcluster {view} list --json" for view in ("vm", "rule", "firewall", "backups job"))
    vms, rules, groups, jobs = documents(cluster.lab.exec("host1", "sh", "-c", script).stdout)
    members = set()
    for vm in vms["vms"]:
        name, tags = vm["name"], set(vm["tags"])
        has = {"project": [vm["project"]] if vm["project"] else [],
               "rule": [rule["name"] for rule in rules["rules"] if name in rule["vms"] or tags & set(rule["tags"])],
               "group": [group["name"] for group in groups["groups"] if name in group["names"]],
               "job": [job["name"] for job in jobs["jobs"] if name in job["vms"] or (job["all"] or tags & set(job["tags"]))
                       and name not in job["excluded_vms"] and not tags & set(job["excluded_tags"])]}
        members |= {(f"vm-leaves-{kind}", vm["uuid"], it) for kind, objects in has.items() for it in objects}
    return Look({vm["uuid"]: vm for vm in vms["vms"]}, members)


def is_up(vm: Any) -> bool:
    return bool(vm) and vm["state"] in ("running", "paused")


def difference(before: Look, after: Look) -> set[Effect]:
    found = {(kind, after.vms[uuid]["name"], it) for kind, uuid, it in before.members - after.members if uuid in after.vms}
    for uuid, vm in (before.vms | after.vms).items():
        was, now = before.vms.get(uuid), after.vms.get(uuid)
        if not now:
            found.add(("vm-removed", vm["name"], ""))
        if is_up(was) and not is_up(now):
            found.add(("vm-stops", vm["name"], ""))
        elif is_up(now) and not is_up(was):
            found.add(("vm-starts", vm["name"], vm["node"]))
        elif was and is_up(now) and was["booted_wall_ms"] != vm["booted_wall_ms"]:
            found.add(("vm-restarts", vm["name"], vm["node"]))
        elif was and is_up(now) and was["node"] != vm["node"]:
            found.add(("vm-moves", vm["name"], vm["node"]))
    return found


def told(answer: Any) -> set[Effect]:
    return {(it["kind"], vm, it["object"]) for it in answer["effects"] if it["kind"] in COMPARED for vm in it["vms"]}


def files(cluster: Cluster) -> dict[str, Any]:
    """All that is in the storages and targets, and in /etc and root's home of each host."""
    found: dict[str, Any] = {}
    for folder, folders, names in os.walk(cluster.lab.shared):
        found |= {f"{folder}/{name}": "folder" for name in folders}
        for path in (Path(folder, name) for name in names if not ALWAYS_WRITTEN.search(name)):
            state = path.lstat()
            found[str(path)] = state.st_size, state.st_ctime_ns
    for host in cluster.lab.hosts:
        lines = cluster.lab.exec(host, "find", "/etc", "/root", "-xdev", "-printf", "%p\\t%s %C@\\n").stdout.splitlines()
        found |= {f"{host}:{path}": state for path, state in (line.split("\t") for line in lines)}
    return found


def make_world(cluster: Cluster) -> None:
    lab = cluster.lab
    prepare(lab, cluster)
    lab.exec("host1", "sh", "-c", "mkdir /srv/vms/more /srv/vms/other; umask 077; echo only-for-this-lab >/root/password; "
             "{ head -c 32769 /dev/zero; printf CD001; head -c 32762 /dev/zero; } >/root/x.iso; "
             "echo '{rules: {extra: {kind: ban, vms: [c], hosts: [host2]}}}' >/root/wish.yaml")
    (lab.shared / "saved").mkdir()
    for host in lab.hosts:
        lab.exec(host, "ln", "-s", "/srv/vms/saved", "/var/lib/hvcluster/saved")
    cluster.add(*lab.mkguest("a", "b", "c", tiny=True))
    cluster.run("vm", "set", "a,b,c", "stop_timeout=5s")
    for words in setup_lines():
        cluster.run(*words)
    cluster.wait_settled()


class Law:
    """`faults` has a sentence for each breach, and `counts` says what was compared."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.faults: list[str] = []
        self.counts: Counter[str] = Counter()

    def log_entry(self) -> tuple[int, str]:
        status = self.cluster.status()
        return status["applied"], status["digest"]

    def dry_run(self, words: list[str]) -> tuple[int, Any]:
        """The hosts report by themselves now and then, but not during each of three tries."""
        before = files(self.cluster)
        for _ in range(3):
            entry = self.log_entry()
            done = self.cluster.run(*words, "--dry-run", "--json", check=False)
            if self.log_entry() == entry:
                break
            self.cluster.wait_settled()
        else:
            self.fault(words, "the log has grown")
        after = files(self.cluster)
        if changed := [path for path in before | after if before.get(path) != after.get(path)]:
            self.fault(words, f"files have changed: {changed}")
        if SECRET.search(done.stdout + done.stderr):
            self.fault(words, "it shows a secret")
        answers = list(documents(done.stdout))
        if len(answers) != 1:
            self.fault(words, f"it prints {len(answers)} documents: {done.stderr}")
        return done.returncode, answers[-1] if answers else {}

    def fault(self, words: list[str], text: str) -> None:
        self.faults.append(f"{' '.join(words)}: {text}")
        print("BREACH", self.faults[-1], flush=True)

    def failed_ops(self) -> set[tuple[int, int]]:
        return {(op["id"], op["rc"]) for op in self.cluster.json("op", "list", "--all")["ops"] if op["state"] == "failed"}

    def check(self, row: str, words: list[str], is_real: bool = True) -> None:
        status, answer = self.dry_run(words)
        self.counts["dry runs"] += 1
        if not is_real:
            return
        before, failed = (look(self.cluster), self.failed_ops()) if status == 0 else (None, set())
        done = self.cluster.run(*words, "--json", check=False)
        print(status, done.returncode, *words, done.stderr[:150].split("\n")[0], flush=True)
        self.counts["real commands"] += 1
        self.counts["refused"] += bool(status and done.returncode)
        if status == 0 or status != done.returncode or "would_change" in answer:
            self.cluster.wait_settled()
        codes = {rc for _, rc in self.failed_ops() - failed} if status == 0 else set()
        on_host = bool(codes) and (row in PLANS or not codes & FORESEEABLE)
        self.counts["with a failed operation"] += on_host
        if status != done.returncode and not on_host and (row not in PLANS or "would_change" in answer):
            self.fault(words, f"the dry run ends with {status}, the command with {done.returncode}: {done.stderr}")
        if not before or on_host or done.returncode or "effects" not in answer or answer["not_computed"]:
            return
        found = difference(before, look(self.cluster))
        self.counts["effects"] += len(found)
        if told(answer) != found:
            self.fault(words, f"only told: {told(answer) - found}; only found: {found - told(answer)}")

    def points(self) -> str:
        answer = json.loads(self.cluster.run("backups", "list", "d", "--target", "far", "--json", check=False).stdout)
        return " ".join([point["id"] for point in answer.get("points", [])] + ["0badc0de"])

    def run(self, rng: random.Random, rows: list[str]) -> None:
        for done, row in enumerate(rows):
            if done and done % SETUP_EVERY == 0:
                for words in setup_lines():
                    self.cluster.run(*words, check=False)
                self.cluster.wait_settled()
            self.check(row, *draw_line(rng, row, {"point": self.points()} if row.startswith("backups") else {}))
