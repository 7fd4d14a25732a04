# SPDX-License-Identifier: GPL-2.0-or-later
"""The trash when room runs out, when its work is interrupted, with copies, and for owners."""

import json
import os
import time

import pytest

from api import Api
from backups import Backups, write
from labkit import PATIENCE, wait_until
from new_vms import prepare
from local_disks import OWN, add_storage, files, on_host, refused
from moved_disks import sources
from test_host_replica import bring_back, cut, old_disks, replicated, wait_round
from test_replica_kills import content
from test_trash import entry_in

MIB = 1 << 20
SMALL = "/srv/small"
NEW = "--memory 32M --stopped --wait"
# The file "stop" names a verb of vm-files, and maybe a rename that takes back half of its work. The program hangs after both.
STOP_HALF_WAY = """set -e
mkdir /run/half
cd /run/half
cp /run/lab/build/libexec/vm-files .
cat >wrapper <<'END'
#!/bin/sh
{ read -r verb from to </srv/vms/stop; } 2>/dev/null && [ "$verb" = "$1" ] || exec /run/half/vm-files "$@"
rm /srv/vms/stop
/run/half/vm-files "$@" >/dev/null && [ "$from" ] && mv $from $to
echo "$(hostname) $$" >/srv/vms/stopped
exec sleep 600
END
chmod +x wrapper
mount -n --bind wrapper /run/lab/build/libexec/vm-files
"""


@pytest.fixture(autouse=True)
def no_kvm(monkeypatch):
    monkeypatch.setenv("LAB_NO_KVM", "1")


def run(cluster, *lines):
    return "".join(cluster.run(*line.split()).stdout for line in lines)


def entries(cluster):
    return cluster.json("trash", "list")["entries"]


def with_storage(cluster):
    (cluster.lab.shared / "new").mkdir()
    run(cluster, "storage add new /srv/vms/new")
    cluster.wait_settled()
    return cluster.lab.shared / "new"


def told(cluster, *texts):
    wait_until(lambda: all(text in run(cluster, "events -n 300") for text in texts), PATIENCE, f"the events have {texts}")


@pytest.mark.hosts(1)
def test_the_trash_gives_way_to_a_guest_and_to_a_command(lab, cluster):
    def fill(name, mib):
        run(cluster, f"vm create {name} --storage small --disk 2G {NEW}")
        lab.exec("host1", "qemu-io", "-c", f"write -P 1 0 {mib}M", sources(cluster, name)["vda"])

    def in_trash():
        return [path.split("/")[-2] for path in lab.exec("host1", "find", SMALL, "-name", "0-vda.qcow2", check=False).stdout.split()]

    lab.exec("host1", "sh", "-ec", f"mkdir {SMALL}; mount -t tmpfs -o size=2g,mode=755 tmpfs {SMALL}")
    run(cluster, f"storage add small {SMALL} --local")
    ids = []
    for n in range(4):
        fill(f"old{n}", 256)
        ids.append(entry_in(run(cluster, f"vm remove old{n} --delete-disks --yes --wait")))
    run(cluster, f"vm create db --storage small --disk 4G {NEW}", "vm start db --wait")
    began = time.monotonic()
    for mib in range(0, 1900, 100):
        time.sleep(max(0, began + mib * MIB / 200e6 - time.monotonic()))
        write(lab, "db", 7, mib << 10, length="100M", host="host1")
        left = in_trash()
        assert set(left) == set(ids[len(ids) - len(left):]), "the oldest go first"
        assert mib > 300 or len(left) == 4
    print(f"{1900 * MIB / (time.monotonic() - began) / 1e6:.0f} MB/s")
    assert not entries(cluster) and "running" in lab.exec("host1", "virsh", "domstate", "db").stdout
    told(cluster, *(f"entry {entry} in {SMALL}: the storage has only" for entry in ids))

    assert "too full for the trash" in run(cluster, "vm stop db --force --wait", "vm remove db --delete-disks --yes --wait")
    fill("old", 700)
    fill("web", 700)
    entry_in(run(cluster, "vm remove old --delete-disks --yes --wait"))
    run(cluster, "vm clone web twin --storage small --wait")
    assert not entries(cluster)


@pytest.mark.hosts(1)
def test_an_owner_gets_his_own_vm_back_and_entries_expire(lab, cluster):
    def as_owner(line, refusal=""):
        done = owner.post("/v1/run", {"words": line.split()}).json()
        assert bool(done["exit_status"]) == bool(refusal) and refusal in str(done), done
        return json.dumps(done)

    folder = with_storage(cluster)
    run(cluster, "project add red --storage new --max-vms 1", f"vm create secret --storage new --disk 8M {NEW}",
        f"vm create db --project red --disk 8M --uefi {NEW}")
    nvram, variables = next(folder.glob("db-*.hvm")) / "nvram.fd", os.urandom(4096)
    nvram.write_bytes(variables)
    api = Api(cluster)
    owner = api.client(api.token("ann", "owner", "--project", "red"))
    other = entry_in(run(cluster, "vm remove secret --delete-disks --yes --wait"))
    as_owner("vm remove db --delete-disks --yes --wait")
    assert not list(folder.glob("*.hvm")) and "secret" not in as_owner("trash list")
    for verb in "restore", "empty":
        as_owner(f"trash {verb} {other}", "the trash has no")
    as_owner(f"vm create web --disk 8M {NEW}")
    as_owner("trash restore db", "would exceed its quota")
    as_owner("vm remove web --delete-disks --yes --wait")
    as_owner("trash restore db")
    assert cluster.vms()["db"]["project"] == "red" and nvram.read_bytes() == variables
    for line in "disk add db 1M", "vm snapshot create db early --wait", "vm snapshot revert db early --yes --wait":
        answer = as_owner(line)
    as_owner(f"trash restore {entry_in(answer)} --swap --yes")
    as_owner("vm snapshot remove db --all --yes --wait")
    as_owner(f"trash restore {entry_in(as_owner('disk remove db vdb --delete --yes'))} --swap --yes")
    assert "vdb" in sources(cluster, "db")
    as_owner("trash empty --all --yes")
    assert [entry["id"] for entry in entries(cluster)] == [other]

    [mark] = folder.glob(f".hvcluster-trash/{other}.*")
    mark.rename(mark.with_suffix(f".{int(mark.suffix[1:]) - 3 * 86400_000}"))
    kept = entry_in(run(cluster, "vm remove db --delete-disks --yes --wait"))
    told(cluster, f"entry {other} in /srv/vms/new: its time is over")
    assert [entry["id"] for entry in entries(cluster)] == [kept]


def half_way(cluster, verb, source, target, line):
    stopped = cluster.lab.shared / "stopped"
    stopped.unlink(missing_ok=True)
    (cluster.lab.shared / "stop").write_text(f"{verb} {source} {target}\n")
    cluster.run(*line.split(), check=False)
    return wait_until(lambda: stopped.exists() and stopped.read_text().split(), PATIENCE, verb)


def lose(cluster, host):
    cluster.host = next(other for other in cluster.lab.hosts if other != host)
    cut(cluster, host)


def test_interrupted_work_leaves_each_disk_in_one_place(lab, cluster):
    def places():
        cluster.wait_settled(3 * PATIENCE)
        return sorted("trash" if ".hvcluster-trash" in path.parts else "vm" for path in folder.rglob("*.qcow2"))

    folder = with_storage(cluster)
    run(cluster, "settings set fence_window_s 0", f"vm create db --storage new --disk 8M --disk 8M {NEW}")
    for host in lab.hosts:
        lab.exec(host, "sh", "-c", STOP_HALF_WAY)
    vdb, trash = sources(cluster, "db")["vdb"], "/srv/vms/new/.hvcluster-trash"
    removal = "trash-put", f"{trash}/*/1-vdb.qcow2", vdb, "vm remove db --delete-disks --yes"
    host, pid = half_way(cluster, *removal)
    lab.exec(host, "kill", "-KILL", pid)
    assert places() == ["vm", "vm"] and not entries(cluster)
    told(cluster, "the VM keeps its files")

    host, _ = half_way(cluster, *removal)
    lose(cluster, host)
    assert places() == ["trash", "trash"] and not cluster.vms()
    bring_back(cluster, host)
    lab.exec(host, "sh", "-c", STOP_HALF_WAY)
    [entry] = entries(cluster)
    return_ = "trash-take", vdb, f"{trash}/{entry['id']}/1-vdb.qcow2", "trash restore db --timeout 3"
    host, pid = half_way(cluster, *return_)
    refused(cluster, "is being restored", "trash", "empty", "db", "--force")
    lab.exec(host, "kill", "-KILL", pid)
    assert places() == ["trash", "trash"] and not cluster.vms() and not entries(cluster)[0]["problem"]

    lose(cluster, half_way(cluster, *return_)[0])
    assert places() == ["vm", "vm"] and not entries(cluster)
    run(cluster, "vm start db --wait")


def test_an_interrupted_swap_keeps_both_states(lab, cluster):
    def fill(byte):
        lab.exec(cluster.host, "qemu-io", "-c", f"write -P {byte} 0 1M", sources(cluster, "db")["vda"])

    def stopped_at(verb):
        [entry] = entries(cluster)
        return half_way(cluster, verb, "", "", f"trash restore {entry['id']} --swap --yes --timeout 1")

    def assert_has(byte):
        cluster.wait_settled(3 * PATIENCE)
        lab.exec(cluster.host, "qemu-io", "-r", "-c", f"read -P {byte} 0 1M", sources(cluster, "db")["vda"])
        assert [entry["problem"] for entry in entries(cluster)] == [""] and len(list(folder.rglob("*.qcow2"))) == 2

    folder = with_storage(cluster)
    run(cluster, "settings set fence_window_s 0", f"vm create db --storage new --disk 8M --uefi {NEW}")
    fill(1)
    Backups(cluster).take("db")
    fill(2)
    run(cluster, "vm restore db --replace --yes --wait")
    for host in lab.hosts:
        lab.exec(host, "sh", "-c", STOP_HALF_WAY)
    for verb in "trash-take", "trash-keep":
        stopped_at(verb)
        cluster.run("op", "cancel", cluster.json("vm", "show", "db")["task"]["op"])
        assert_has(1)
    for verb, byte in ("trash-install", 2), ("trash-end", 1):
        host, pid = stopped_at(verb)
        lab.exec(host, "kill", "-KILL", pid)
        assert_has(byte)
    for verb, byte in ("trash-take", 2), ("trash-install", 1), ("trash-put", 2):
        host, _ = stopped_at(verb)
        lose(cluster, host)
        assert_has(byte)
        bring_back(cluster, host)
        lab.exec(host, "sh", "-c", STOP_HALF_WAY)


@pytest.mark.hosts(2)
def test_an_ended_copy_and_discarded_old_disks_come_back(lab, cluster):
    def restored(answer, name):
        run(cluster, f"trash restore {entry_in(answer)} --as {name}")
        return content(on_host(lab, "host1", sources(cluster, name)["vda"])) == db.data

    db = replicated(cluster)
    run(cluster, "vm stop db --force --wait", "replica failover db --yes --wait")
    wait_until(lambda: old_disks(lab, "host1"), PATIENCE, "host1 has set its disks aside")
    wait_round(cluster)
    assert restored(run(cluster, "replica discard db --yes --wait"), "old")
    assert restored(run(cluster, "replica remove db --wait"), "copy")
    run(cluster, "replica add db host1 --wait", "vm stop db --force --wait")
    run(cluster, *(f"vm remove {name} --delete-disks --purge --yes --wait" for name in ("db", "old", "copy")))
    assert not entries(cluster) and not [file for host in lab.hosts for file in files(lab, host, with_trash=True) if "qcow2" in str(file)]


@pytest.mark.hosts(1)
def test_an_undo_with_new_paths_deletes_no_removed_clone_unasked(lab, cluster):
    prepare(lab, cluster)
    cluster.run("vm", "create", "gold", "--memory", "32M", "--disk", "4M", "--stopped", "--wait")
    cluster.run("vm", "template", "gold", "--wait")
    cluster.run("vm", "clone", "gold", "web", "--wait")
    cluster.run("vm", "stop", "web", "--force", "--wait")
    for line in "vm untemplate gold", "vm remove gold --delete-disks --yes":
        assert [cluster.run(*line.split(), how, check=False).returncode for how in ("--dry-run", "--wait")] == [4, 4]
    (lab.shared / "twin.xml").write_text(f"<domain type='kvm'><name>twin</name><uuid>{cluster.vms()['gold']['uuid']}</uuid>"
                                         "<memory>32768</memory><os><type>hvm</type></os></domain>")
    for name in "web", "gold":
        cluster.run("vm", "remove", name, "--delete-disks", "--yes", "--wait")
    cluster.run("vm", "add", "/srv/vms/twin.xml", "--stopped")
    done = cluster.run("trash", "restore", "gold", check=False)
    assert done.returncode == 4 and "VM 'web'" in done.stderr and "deleted for good" in done.stderr
    tried = cluster.json("trash", "restore", "gold", "--yes", "--dry-run")
    assert ("data-deleted", ["web"]) in [(it["kind"], it["vms"]) for it in tried["effects"]]
    tried = cluster.json("trash", "empty", "gold", "--dry-run")
    assert [(it["vms"], it["asked"]) for it in tried["effects"]] == [(["gold"], True), (["web"], False)]
    cluster.run("vm", "remove", "twin", "--wait")
    cluster.run("trash", "restore", "gold")
    assert "of VM web lies on this template" in cluster.run("vm", "remove", "gold", "--delete-disks", "--purge", "--dry-run").stderr
    assert "only with --stopped" in cluster.run("vm", "remove", "gold", "--dry-run").stderr
    cluster.run("trash", "restore", "web")


@pytest.mark.hosts(2)
def test_a_swap_names_the_disks_that_it_discards_or_cannot_set_aside(lab, cluster):
    prepare(lab, cluster)
    add_storage(cluster)
    small = "--memory", "32M", "--disk", "4M", "--stopped", "--wait"
    cluster.run("vm", "create", "db", *small)
    cluster.run("vm", "snapshot", "create", "db", "early", "--wait")
    cluster.run("backups", "target", "add", "far", "/srv/vms/far")
    cluster.run("vm", "backup", "db", "--wait")
    cluster.run("vm", "snapshot", "revert", "db", "early", "--yes", "--wait")
    said = cluster.run("vm", "restore", "db", "--replace", "--delete-snapshots", "--purge", "--dry-run").stderr
    assert "goes from the trash when" in said
    entry = entry_in(cluster.run("vm", "restore", "db", "--replace", "--delete-snapshots", "--yes", "--wait").stdout)
    cluster.run("disk", "add", "db", "4M", "target=vdc")
    swap = "trash", "restore", entry, "--swap", "--dry-run"
    said = cluster.run(*swap).stderr
    assert "disk vdc is newer than the entry" in said and "loose files" not in said

    cluster.run("vm", "create", "two", *small, "--disk", "4M")
    cluster.run("vm", "snapshot", "create", "two", "both", "--wait")
    removal = "vm", "remove", "two", "--delete-disks", "--dry-run"
    assert "cannot come back" not in cluster.run(*removal).stderr
    cluster.run("disk", "remove", "two", "vdb", "--wait")
    assert "snapshots cannot come back" in cluster.run(*removal).stderr

    cluster.run("vm", "create", "other", "--storage", "own", "--host", "host2", *small)
    lab.exec("host2", "qemu-img", "create", "-q", "-f", "qcow2", f"{OWN}/data.qcow2", "8M")
    cluster.run("disk", "attach", "other", f"{OWN}/data.qcow2", "--skip-host-check", "--wait")
    lab.off("host2")
    cluster.wait_node("host2", "offline")
    assert "loose files" in cluster.run(*swap).stderr
    assert "may refuse" in cluster.run("vm", "remove", "db", "--delete-disks", "--dry-run").stderr
