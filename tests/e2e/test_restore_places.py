"""A restore puts each disk on its own storage, restores many VMs, and asks paired sites."""

import json
import os
import re
import subprocess
from pathlib import Path

import pytest

from backups import Backups, add_tiny, contents, write
from holds import Hold
from labkit import PATIENCE, wait_until
from local_disks import OWN, add_storage
from support import allow_slow_restarts, restart_daemon

FAST, BIG = "/srv/vms/fast", "/srv/vms/big"
AT_HOME = {"vda": FAST, "vdb": BIG}


def sources(cluster, vm):
    return {disk["target"]: disk["source"] for disk in cluster.json("disk", "list", vm)["disks"] if disk["source"]}


def places(cluster, vm):
    return {disk: str(Path(file).parents[1]) for disk, file in sources(cluster, vm).items()}


def disks(cluster, vm):
    def read(file):
        cluster.lab.exec(cluster.vms()[vm]["disk_host"] or cluster.host, "qemu-img", "convert", "-U", file, "/srv/vms/contents")
        return (cluster.lab.shared / "contents").read_bytes()
    return {disk: read(file) for disk, file in sources(cluster, vm).items()}


def assert_nothing_is_left(cluster):
    cluster.empty_trash()
    used = {str(Path(file).parent) for vm in cluster.vms() for file in sources(cluster, vm).values()}
    shared = cluster.lab.shared
    assert {f"/srv/vms/{folder.relative_to(shared)}" for folder in shared.glob("**/*.hvm")} == {f for f in used if f.startswith("/srv/vms")}
    assert not list(shared.glob("**/*.checkpoint"))


def add_spread_vm(cluster):
    """The running VM web with its disks AT_HOME, and a point. Returns the target, the disks, and a pack with only data of vdb."""
    lab, backups = cluster.lab, Backups(cluster)
    for folder in FAST, BIG:
        lab.exec(cluster.host, "mkdir", folder)
        cluster.run("storage", "add", Path(folder).name, folder)
    add_tiny(cluster, "web")
    cluster.run("vm", "set", "web", "stop_timeout_s=1")
    cluster.run("vm", "stop", "web", "--force", "--wait")
    cluster.run("disk", "add", "web", "8M", "--wait")
    for disk, place in AT_HOME.items():
        cluster.run("disk", "move", "web", disk, Path(place).name, "--wait")
    backups.take("web")
    before = backups.packs()
    (lab.shared / "noise").write_bytes(os.urandom(4 << 20))
    lab.exec(cluster.host, "qemu-io", "-c", "write -s /srv/vms/noise 0 4M", sources(cluster, "web")["vdb"])
    backups.take("web")
    cluster.run("vm", "start", "web", "--wait")
    return backups, disks(cluster, "web"), max(backups.packs() - before, key=lambda pack: pack.stat().st_size)


@pytest.mark.hosts(2)
def test_each_disk_goes_back_to_its_storage(lab, cluster):
    _, then, _ = add_spread_vm(cluster)
    cluster.run("set", "vm_folder", "/srv/vms")

    def restored(vm, wanted, *options):
        answer = cluster.json("vm", "restore", "web", *options, "--wait")
        assert (places(cluster, vm), disks(cluster, vm) == then) == (wanted, True)
        assert {disk["name"]: disk["source"] for disk in answer["disks"]} == sources(cluster, vm)
        assert_nothing_is_left(cluster)
        return answer

    assert f"vdb goes to storage big: {BIG}/web-" in cluster.run("vm", "restore", "web", "--replace", "--dry-run").stderr
    for way in "--start", "--instant":
        write(lab, "web", 7, 0, disk=1)
        answer = restored("web", AT_HOME, "--replace", "--stop", way)
        assert ([disk["storage"] for disk in answer["disks"]], answer["warnings"]) == (["fast", "big"], [])
        cluster.wait_running(["web"])
    restored("a", AT_HOME, "--as", "a")
    restored("b", {"vda": BIG, "vdb": FAST}, "--as", "b", "--storage", "big", "--place", "vdb=fast", "--instant")

    add_storage(cluster)
    restored("c", {"vda": FAST, "vdb": OWN}, "--as", "c", "--place", f"vdb={OWN}", "--start")
    assert cluster.vms()["c"]["node"] == cluster.vms()["c"]["disk_host"]

    for vm in "a", "b", "c", "web":
        cluster.run("vm", "stop", vm, "--force", "--wait")
        cluster.run("vm", "remove", vm, "--delete-disks", "--yes", "--wait")
    wait_until(lambda: not cluster.vms(), PATIENCE, "the VMs are gone")
    assert_nothing_is_left(cluster)
    assert not any(lab.exec(host, "find", OWN, "-name", "*.hvm").stdout for host in lab.hosts)
    cluster.run("storage", "remove", "big")
    [warning] = restored("web", {"vda": FAST, "vdb": "/srv/vms"})["warnings"]
    assert "disk vdb goes to /srv/vms" in warning


@pytest.mark.hosts(2)
@pytest.mark.needs("tests/integration/vm_backup_faulty")
def test_kills_and_an_outage_in_a_restore_to_two_storages(lab, cluster):
    allow_slow_restarts(cluster)
    backups, then, pack = add_spread_vm(cluster)
    command = "vm", "restore", "web", "--replace", "--stop", "--start"
    for step, victim in [(step, victim) for step in ("begin", "check-shared", "restore", "ready") for victim in ("writer", "hypervisord")]:
        write(lab, "web", 7, 0, disk=1)
        now, hold = disks(cluster, "web"), Hold(lab, step, pack.name if step == "restore" else "")
        cluster.run(*command)
        host = hold.host()
        hold.spare_later_runs()
        if victim == "writer":
            lab.signal(host, hold.program)
        else:
            restart_daemon(lab, host, victim)
        hold.release()
        cluster.wait_settled(3 * PATIENCE)
        cluster.wait_running(["web"])
        fails = victim == "writer" and step != "restore"
        assert (places(cluster, "web"), disks(cluster, "web") == (now if fails else then)) == (AT_HOME, True), (step, victim)
        assert_nothing_is_left(cluster)

    # The first disk is whole when the target goes away.
    away = backups.folder.with_name("away")
    for cancels in True, False:
        write(lab, "web", 9, 0, disk=1)
        now, hold = disks(cluster, "web"), Hold(lab, "restore", pack.name)
        op = cluster.json(*command)["op"]
        host = hold.host()
        hold.spare_later_runs()
        backups.folder.rename(away)
        lab.signal(host, hold.program)
        wait_until(lambda: f"op cancel {op}" in " ".join(cluster.json("status")["warnings"]), PATIENCE, "the restore waits")
        assert list(lab.shared.glob("fast/*.hvm/vda.qcow2.checkpoint"))
        if cancels:
            cluster.run("op", "cancel", op)
            cluster.wait_settled()
        away.rename(backups.folder)
        hold.release()
        cluster.wait_settled(3 * PATIENCE)
        assert disks(cluster, "web") == (now if cancels else then)
        assert_nothing_is_left(cluster)


def restore_op(cluster):
    return next((op for op in cluster.json("op", "list")["ops"] if op["kind"] == "restore"), None)


def results(done):
    return {vm["name"]: (vm["result"], vm["runs"]) for vm in json.loads(done.stdout)["vms"]}


@pytest.mark.hosts(1)
def test_many_vms_in_one_command(lab, cluster):
    backups, names = Backups(cluster), ["app", "db", "mail"]
    cluster.run("set", "vm_folder", "/srv/vms")
    for name in names:
        add_tiny(cluster, name, filled=2)
        cluster.run("vm", "set", name, "stop_timeout_s=1")
    cluster.run("vm", "set", "mail", "priority=5")
    cluster.run("vm", "tag", "mail", "post")
    cluster.run("rule", "add", "order", "after", "app", "db")
    points = {name: backups.take(name) for name in names}
    then = {name: contents(cluster, name) for name in names}

    def scribble():
        for name in names:
            write(lab, name, 7, 0)

    # It is cancelled while the second VM is restored.
    scribble()
    command = "backups", "restore", "--all", "--replace", "--stop", "--start", "--yes"
    plan = cluster.json(*command, "--dry-run")["vms"]
    assert [(vm["name"], vm["point"]["id"]) for vm in plan] == [(name, points[name]["id"]) for name in ("mail", "db", "app")]
    with lab.start(cluster.host, "hvcluster", *command, "--parallel", "1", "--bandwidth", "512K", stdout=subprocess.DEVNULL) as first:
        wait_until(lambda: cluster.vms()["db"]["task_kind"] == "replace" and cluster.vms()["mail"]["state"] == "running", PATIENCE, "db")
        cluster.run("op", "cancel", restore_op(cluster)["id"])
        assert first.wait()
    write(lab, "mail", 8, 0)
    kept = contents(cluster, "mail")
    backups.take("mail")
    repeated = results(cluster.run(*command, "--json"))
    assert repeated.pop("db") in (("restored", True), ("restored-before", True))        # its task may have ended by now
    assert repeated == {"mail": ("restored-before", True), "app": ("restored", True)}
    assert {name: contents(cluster, name) for name in names} == then | {"mail": kept}
    done = cluster.run(*command, check=False)
    assert done.returncode and "--again" in done.stderr

    # --at leaves the newer point alone, and a failure stops only what depends on it.
    scribble()
    data = max((backups.folder / points["db"]["uuid"]).glob("data/*/*"), key=lambda pack: pack.stat().st_size)
    whole = data.read_bytes()
    data.write_bytes(bytes(len(whole) // 2) + whole[len(whole) // 2:])
    at = lab.exec(cluster.host, "date", "+%FT%T", "-d", f"@{points['mail']['time_s']}").stdout.strip()
    done = cluster.run(*command, "--at", at, check=False)
    assert done.returncode and re.search(r"db .* failed .*\n.*app .* restored +no +it depends on VM db", done.stdout), done.stdout
    assert [contents(cluster, name) == then[name] for name in names] == [True, False, True]
    wait_until(lambda: any(point["damaged"] for point in backups.points("db")), PATIENCE, "the verification that follows")
    wait_until(lambda: not cluster.json("backups", "status", "db")["vms"][0]["run"], PATIENCE, "its end")
    data.write_bytes(whole)
    cluster.run("backups", "verify", "db", "--wait")
    assert results(cluster.run(*command, "--at", at, "--json")) == {"mail": ("restored-before", True), "db": ("restored", True),
                                                                    "app": ("restored-before", True)}
    assert {result for result, _ in results(cluster.run(*command, "--at", at, "--again", "--json")).values()} == {"restored"}

    cluster.run("rule", "remove", "order")
    for name in names:
        cluster.run("vm", "remove", name, "--stop", "--delete-disks", "--yes", "--wait")
    wait_until(lambda: not cluster.vms(), PATIENCE, "the VMs are gone")
    assert results(cluster.run("backups", "restore", "--tag", "post", "--at", at, "--json")) == {"mail": ("restored", False)}
    assert results(cluster.run("backups", "restore", "--all", "--start", "--json")) == {"app": ("restored", True), "db": ("restored", True)}
    assert {name: contents(cluster, name) for name in names} == then
    assert_nothing_is_left(cluster)


def backed_up(cluster, names, filled):
    backups = Backups(cluster)
    cluster.run("set", "vm_folder", "/srv/vms")
    for name in names:
        add_tiny(cluster, name, filled=filled)
        cluster.run("vm", "set", name, "stop_timeout_s=1")
        backups.take(name)
    return {name: contents(cluster, name) for name in names}


def copying_host(cluster, vm):
    task = vm in cluster.vms() and cluster.json("vm", "show", vm)["task"]
    return task and task["step"] == "backup-restore" and task["node"]


def test_a_restore_of_many_vms_outlives_its_client_and_its_host(lab, cluster):
    names = ["a", "b", "c"]
    then = backed_up(cluster, names, 2)
    for name in names:
        cluster.run("vm", "remove", name, "--stop", "--delete-disks", "--yes", "--wait")
    wait_until(lambda: not cluster.vms(), PATIENCE, "the VMs are gone")
    cluster.host = "host2"
    command = "backups", "restore", "--all", "--start", "--parallel", "1", "--bandwidth", "256K"
    with lab.start("host1", "hvcluster", *command, stdout=subprocess.DEVNULL) as client:
        wait_until(lambda: copying_host(cluster, "a"), PATIENCE, "the first restore")
        lab.signal("host1", "hvcluster")
        client.wait()
    op = restore_op(cluster)
    assert (op["title"], op["total"], op["cancellable"]) == ("backups restore", 3, True)
    wait_until(lambda: copying_host(cluster, "b"), 2 * PATIENCE, "the second restore")
    lab.off("host1")
    wait_until(lambda: copying_host(cluster, "c"), 4 * PATIENCE, "the third restore")
    assert {name: runs for name, (_, runs) in results(cluster.run(*command, "--json")).items()} == dict.fromkeys(names, True)
    assert cluster.json("op", "show", op["id"])["state"] == "done"
    assert {name: contents(cluster, name) for name in names} == then
    assert_nothing_is_left(cluster)


def test_a_drain_moves_the_restore_of_a_running_vm(lab, cluster):
    then = backed_up(cluster, ["web"], 2)
    write(lab, "web", 7, 0)
    cluster.run("set", "survive", "1")
    command = "backups", "restore", "web", "--replace", "--stop", "--start", "--yes", "--bandwidth", "64K"
    with lab.start(cluster.host, "hvcluster", *command, stdout=subprocess.DEVNULL) as client:
        host = wait_until(lambda: copying_host(cluster, "web"), PATIENCE, "the restore")
        cluster.run("host", "drain", host, "--wait")
        wait_until(lambda: copying_host(cluster, "web") == cluster.vms()["web"]["node"] != host, PATIENCE, "the restore on the new host")
        cluster.run("host", "resume", host)
        assert client.wait(4 * PATIENCE) == 0
    assert contents(cluster, "web") == then["web"]
    assert_nothing_is_left(cluster)


def test_a_vm_that_the_other_site_runs_is_left_stopped(sites):
    east, west = sites.east, sites.west
    sites.pair()
    backups = Backups(east)
    east.add_tiny("db")
    east.run("vm", "set", "db", "stop_timeout_s=1")
    backups.take("db")

    def restore(*options):
        answer = east.json("vm", "restore", "db", *options, "--wait")
        assert answer["starts"] == ("db" in east.lab.guests())
        return answer["starts"], " ".join(answer["warnings"])

    east.run("replica", "add", "db", "west", "--interval", "10s", "--wait")
    assert restore("--replace", "--stop", "--start") == (True, "")
    answer = east.run("backups", "restore", "--all", "--replace", "--stop", "--start", "--yes", "--json")
    assert results(answer) == {"db": ("restored", True)}
    east.run("replica", "handover", "db", "--wait")
    west.wait_running(["db"])
    west.run("replica", "remove", "db", "--wait")
    wait_until(lambda: not east.run("vm", "remove", "db", "--delete-disks", "--yes", "--wait", check=False).returncode, PATIENCE, "no copy")

    starts, said = restore("--instant")
    assert not starts and "site west runs VM db" in said
    [vm] = east.json("backups", "restore", "db", "--replace", "--start", "--yes")["vms"]
    assert (vm["result"], vm["runs"]) == ("restored", False) and "site west runs VM db" in " ".join(vm["warnings"])
    for options in ["--dry-run"], ["--wait"]:
        done = east.run("vm", "start", "db", *options, check=False)
        assert done.returncode and "it would run at both sites" in done.stderr and "db" not in east.lab.guests()
    assert "runs VM db too" in east.run("vm", "start", "db", "--force", "--wait").stderr
    east.run("vm", "stop", "db", "--force", "--wait")

    sites.cut()
    starts, said = restore("--replace", "--start")
    assert not starts and "cannot tell" in said
    assert restore("--replace", "--start", "--off", "west") == (True, "")
    starts, said = restore("--replace", "--stop", "--start")
    assert starts and "cannot tell" in said


@pytest.mark.hosts(2)
def test_the_last_vm_of_a_folder_comes_back_to_it(lab, cluster):
    def remove():
        cluster.run("vm", "remove", "web", "--delete-disks", "--purge", "--yes", "--wait")
        assert not {FAST, BIG} & {storage["place"] for storage in cluster.json("storage", "list")["storages"]}

    lab.exec(cluster.host, "mkdir", FAST, BIG)
    cluster.run("vm", "create", "web", "--memory", "32M", "--disk", "1M", "--disk", "1M", "--folder", FAST, "--stopped", "--wait")
    cluster.run("disk", "move", "web", "vdb", BIG, "--wait")
    Backups(cluster).take("web")
    remove()
    cluster.run("vm", "restore", "web", "--wait")
    assert places(cluster, "web") == AT_HOME
    remove()
    cluster.run("set", "vm_folder", "/srv/vms")
    assert f"--place vdb={BIG}" in cluster.run("vm", "restore", "web", "--dry-run").stderr


@pytest.mark.hosts(1)
def test_a_folder_goes_with_its_last_disk(lab, cluster):
    lab.exec(cluster.host, "mkdir", FAST, BIG)
    cluster.run("storage", "add", "big", BIG)
    cluster.run("vm", "create", "web", "--memory", "32M", "--disk", "1M", "--disk", "1M", "--folder", FAST, "--stopped", "--wait")
    cluster.run("disk", "move", "web", "vdb", BIG, "--wait")
    cluster.run("disk", "remove", "web", "vdb", "--delete", "--yes")
    assert not list((lab.shared / "big").glob("*.hvm"))
    [entry] = cluster.json("trash", "list")["entries"]
    cluster.run("trash", "restore", entry["id"], "--wait")
    assert places(cluster, "web") == AT_HOME
    cluster.run("disk", "remove", "web", "vdb", "--delete", "--purge", "--yes")
    assert not list((lab.shared / "big").glob("*.hvm"))


@pytest.mark.hosts(1)
def test_restore_with_the_name_of_a_vm_names_vm_restore(lab, cluster):
    add_tiny(cluster, "web")
    said = lab.exec(cluster.host, "sh", "-c", "cd /root && hvcluster backup web && hvcluster restore web").stderr
    assert "hvcluster vm backup web" in said and "hvcluster vm restore web" in said
