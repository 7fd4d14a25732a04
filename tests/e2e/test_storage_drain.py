# SPDX-License-Identifier: GPL-2.0-or-later
"""`storage drain` as an operation of the cluster. test_disk_move.py has what a drain moves, and what it leaves."""

import json
import subprocess

import pytest

from labkit import PATIENCE, wait_until
from moved_disks import Mover, add_storages, contents

DRAIN = "storage", "drain", "old", "--to", "new"


def running_drain(cluster, host=None):
    return next((op for op in cluster.json("op", "list", host=host).get("ops", []) if op["kind"] == "storage-drain"), None)


def push_results_out_of_the_state(cluster, vm, host):
    """Each stop of a stopped VM is an operation that has ended."""
    cluster.lab.exec(host, "sh", "-ec", f"for i in $(seq 200); do hvcluster vm stop {vm} >/dev/null; done", timeout=4 * PATIENCE)


def test_a_drain_outlives_its_client_and_the_coordinator_and_its_result_the_state(lab, cluster):
    add_storages(cluster)
    first, held, last = (Mover(cluster, name) for name in ("a", "held", "last"))
    first.do("start", "host1")
    first.write("host1")
    cluster.run("vm", "set", "held", "managed=off")
    cluster.wait_settled()
    client = lab.start("host1", "hvcluster", *DRAIN, "--bandwidth", "1M", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    op = wait_until(lambda: (drain := running_drain(cluster, "host2")) and drain["permille"] and drain, PATIENCE, "a disk is copied")
    assert op["title"] == "storage drain old --to new" and op["text"].startswith("vm a: ") and op["total"] == 3

    # host1 has the client, the coordinator and the VM that moves.
    lab.off("host1")
    client.wait(PATIENCE)
    cluster.host = "host2"
    done = cluster.run("op", "show", op["id"], "--wait", check=False, timeout=4 * PATIENCE)
    assert done.returncode == 4 and "1 of its 3 VMs; held: " in done.stderr, done
    result = cluster.json("op", "show", op["id"], host="host3")
    assert result["storage_drain"]["moved"] == 2 and [vm["name"] for vm in result["storage_drain"]["vms"]] == ["held"]
    moves = [line for line in cluster.json("op", "history")["actions"] if line["part_of"] == op["id"]]
    assert [(line["vm"], line["result"]) for line in moves] == [("last", "done"), ("a", "done"), ("a", "failed")]
    assert {(line["action"], line["user"]) for line in moves} == {("disk move", "root@host1")}

    push_results_out_of_the_state(cluster, "last", "host2")
    assert op["id"] not in [one["id"] for one in cluster.json("op", "list", "--all")["ops"]]
    archived = cluster.json("op", "show", op["id"], host="host3")
    assert archived["ended_ago_ms"] > result["ended_ago_ms"]
    assert archived | {"ended_ago_ms": 0} == result | {"ended_ago_ms": 0}
    assert cluster.run("op", "show", op["id"], "--wait", check=False).stderr == done.stderr
    unknown = cluster.run("op", "show", 4095, "--json", check=False)
    assert json.loads(unknown.stdout)["error"]["code"] == "TRY_AGAIN" and "host1" in unknown.stdout

    # This host's archive has missed the end.
    lab.on("host1")
    cluster.wait_node("host1", "online")
    cluster.wait_settled()
    assert cluster.json("op", "show", op["id"], host="host1")["storage_drain"] == result["storage_drain"]
    assert json.loads(cluster.run("op", "show", 4095, "--json", check=False).stdout)["error"]["code"] == "NOT_FOUND"
    assert contents(lab) == {vm.disk for vm in (first, held, last)}
    assert [vm.disk.split("/")[3] for vm in (first, held, last)] == ["new", "old", "new"]
    first.verify()
    last.verify()


@pytest.mark.hosts(2)
def test_a_drain_without_waiting_is_joined_and_cancelled(lab, cluster):
    add_storages(cluster)
    vms = [Mover(cluster, name) for name in ("a", "b")]
    before = contents(lab)
    op = cluster.json(*DRAIN, "--bandwidth", "64K", "--no-wait")["op"]
    wait_until(lambda: cluster.json("op", "show", op)["permille"], PATIENCE, "a disk is copied")
    assert cluster.json(*DRAIN, "--bandwidth", "64K", "--no-wait", host="host2")["op"] == op
    assert "is being drained" in cluster.run(*DRAIN, check=False).stderr
    assert f"op show {op} --wait" in cluster.run(*DRAIN, "--bandwidth", "64K", "--timeout", 1, check=False).stderr
    cluster.run("op", "cancel", op, host="host2")
    assert "cancelled" in cluster.run("op", "show", op, "--wait", check=False).stderr
    assert contents(lab) == before

    assert [(vm["name"], vm["moved"]) for vm in cluster.json(*DRAIN)["vms"]] == [("a", True), ("b", True)]
    states = [event["to"] for event in cluster.json("events", "-n", 200)["events"] if event["object"] == "storage old"]
    assert states[-5:] == ["draining", "cancelling", "not drained", "draining", "drained"]
    for vm in vms:
        vm.verify()
