# SPDX-License-Identifier: GPL-2.0-or-later
"""`hvcluster recover` when the hosts are lost and the storages stay, so that VMs' records count."""

import json
import re
import shutil
import time
from datetime import datetime, timedelta, timezone
from pathlib import Path

import pytest

from backups import write as guest_writes
from ceph_lab import Ceph
from labkit import PATIENCE, Cluster, Lab, wait_until
from lun_lab import PLACE, add_storage, wwid
from test_recover import FAR, LONG, OWN, PASSWORD, SHARED, actions, add, do, files, prepare, sums, write
from test_storages import MOUNT, NAS, wait_states

FAST, SLOW = f"{SHARED}/fast", f"{SHARED}/slow"
TARGET = (FAR, *PASSWORD)


def lose_hosts(lab: Lab, cluster: Cluster) -> str:
    """The hosts come back as a new cluster of the same name. Returns the lost one's id."""
    wait_until(lambda: not any(cluster.status(host)["records_pending"] for host in lab.hosts), PATIENCE, "the records are written")
    lost = cluster.status()["cluster_id"]
    for host in lab.hosts:
        lab.forbid_restart(host, "clusterd")
        lab.signal(host, "clusterd")
        lab.exec(host, "sh", "-c", "rm -rf /var/lib/hvcluster/*")
    lab.off(*lab.hosts)
    lab.on(*lab.hosts)
    cluster.wait_settled()
    return lost


def recover(cluster: Cluster, *words: str, status: int = 0) -> dict:
    done = cluster.run("recover", *words, "--json", check=False, timeout=LONG)
    assert done.returncode == status, done.stdout + done.stderr
    return json.loads(done.stdout)


def losses(plan: dict, name: str) -> str:
    return "\n".join(f"{loss['text']} / {loss['command']}" for loss in plan["losses"] if loss["object"].startswith(name))


def vm_of(plan: dict, name: str) -> dict:
    return next(vm for vm in plan["vms"] if vm["name"] == name)


def with_two_folders(lab: Lab, cluster: Cluster) -> None:
    for name in "fast", "slow":
        (lab.shared / name).mkdir()
        cluster.run("storage", "add", name, f"{SHARED}/{name}")


def create(cluster: Cluster, name: str, storage: str, *options: str) -> None:
    cluster.run("vm", "create", name, "--storage", storage, "--disk", "2M", "--memory", "32M", "--stopped", "--wait", *options)


@pytest.mark.hosts(1)
def test_all_that_has_changed_since_the_job_comes_back_also_a_second_time(lab: Lab, cluster: Cluster) -> None:
    prepare(lab, cluster)
    with_two_folders(lab, cluster)
    for name in "db", "web", "mail", "trashed", "kept", "quiet":
        add(cluster, name, (SLOW,))
    do(cluster, "settings set trash_days 3", "rule add spread apart db,quiet --soft", "project add shop",
       "firewall add front --allow tcp/80",
       "backups job add named web --schedule 2099-01-01 --keep-last 1", "vm start db --wait", "backups job run nightly --wait",
       "vm stop db --force --wait", "disk move db vda fast --wait", "disk add db 2M", "vm snapshot create db later --wait",
       "vm rename web other --wait", "vm rename mail web --wait", "vm remove trashed --delete-disks --yes --wait",
       "vm remove kept --yes --wait")
    create(cluster, "late", "own")
    do(cluster, "rule set spread --vms db,quiet,late", "backups job set named --add late", "project assign shop late",
       "vm set late firewall=front")
    for name in "db", "late":
        write(cluster, name, 7)
    do(cluster, "vm start db late --wait")
    data, config = sums(cluster), cluster.json("export")["config"]

    first = lose_hosts(lab, cluster)
    plan = recover(cluster, *TARGET, "--off", lab.name, status=4)
    assert actions(plan) == dict.fromkeys(("db", "other", "web", "quiet", "late"), "keep") | {"trashed": "skip", "kept": "skip"}
    assert set(lab.guests()) == {"db"} and "--start-found" in losses(plan, "vm late") and "trash restore" in losses(plan, "vm trashed")
    recover(cluster, *TARGET, "--off", lab.name, "--start-found")
    assert set(lab.guests()) == {"db", "late"} and sums(cluster) == data
    assert [snapshot["name"] for snapshot in cluster.json("vm", "snapshot", "list", "db")["snapshots"]] == ["later"]
    after = cluster.json("export")["config"]
    assert all(after[section] == config[section] for section in ("rules", "backup_jobs", "projects", "storages"))
    assert after["vms"]["late"]["project"] == "shop"

    do(cluster, "vm rename quiet calm --wait")
    second = lose_hosts(lab, cluster)
    refused = cluster.run("recover", *TARGET, "--off", lab.name, check=False, timeout=LONG)
    assert refused.returncode and first in refused.stderr and second in refused.stderr and not cluster.vms()
    recover(cluster, *TARGET, "--off", second, "--start-found")
    data["calm", "vda"] = data.pop(("quiet", "vda"))
    assert set(lab.guests()) == {"db", "late"} and sums(cluster) == data
    recover(cluster, "--record", vm_record(lab, plan, "kept"), "--off-elsewhere")
    assert "kept" in cluster.vms()


def vm_record(lab: Lab, plan: dict, name: str) -> str:
    [file] = lab.shared.glob(f"**/.hvcluster-{vm_of(plan, name)['uuid']}")
    return f"{SHARED}/{file.relative_to(lab.shared)}"


@pytest.mark.hosts(2)
def test_the_storages_alone_bring_vms_back_and_bad_records_are_named(lab: Lab, cluster: Cluster) -> None:
    for host in lab.hosts:
        lab.exec(host, "mkdir", "-p", OWN)
    do(cluster, f"storage add own {OWN} --local", "project add shop", "firewall add front --tag web --allow tcp/80")
    with_two_folders(lab, cluster)
    create(cluster, "web", "fast", "--uefi", "--tpm", "--memory", "256M")
    for name in "copied", "cut", "snapped", "linked":
        create(cluster, name, "fast")
    add(cluster, "db", (OWN, SLOW), host="host2")
    add(cluster, "logger", (SLOW,), more="<serial type='file'><source path='/root/log'/><target port='0'/></serial>")
    do(cluster, "tag add web web", "project assign shop web", "vm snapshot create web first --wait", "vm start db --wait")
    feared = recover(cluster, "--if-lost")
    assert set(actions(feared).values()) == {"keep"} and [vm["name"] for vm in feared["vms"] if vm["host_uses"]] == ["logger"]
    folder = {name: lab.shared / files(cluster, name)["vda"].removeprefix(f"{SHARED}/").rpartition("/")[0]
              for name in ("copied", "cut", "snapped", "linked")}
    disk, data = files(cluster, "snapped")["vda"], sums(cluster, {"db": "host2"})

    lose_hosts(lab, cluster)
    shutil.copytree(folder["copied"], lab.shared / "slow" / folder["copied"].name)
    record = lab.shared / vm_record(lab, feared, "cut").removeprefix(f"{SHARED}/")
    record.write_bytes(record.read_bytes()[:200])
    lab.exec("host1", "qemu-img", "create", "-f", "qcow2", "-F", "qcow2", "-b", disk, f"{disk}.new")
    lab.exec("host1", "qemu-io", "-c", "write -P 5 1M 64k", f"{disk}.new")
    lab.exec("host1", "qemu-img", "rebase", "-u", "-F", "raw", "-b", "/etc/passwd", f"{FAST}/{folder['linked'].name}/vda.qcow2")
    assert not recover(cluster)["vms"]
    assert "--local" in losses(recover(cluster, "--folder", SLOW), "storage own")
    folders = "--folder", FAST, "--folder", SLOW, "--folder", OWN
    assert cluster.run("recover", *folders, "--off", "another", check=False).returncode and not cluster.vms()
    plan = recover(cluster, *folders, "--off", lab.name, "--start-found", status=4)
    assert actions(plan) == dict.fromkeys(("web", "copied", "snapped", "db"), "keep") | {"logger": "skip", "linked": "skip"}
    assert lab.guests() == {"db": ["host2"]} and not any(vm["lost"] for vm in plan["vms"])
    assert "/root/log" in losses(plan, "vm logger") and "/etc/passwd" in losses(plan, "vm linked")
    assert "project shop" in losses(plan, "vm web") and "lacks firewall group front" in losses(plan, "vm web")
    assert "copied or moved" in losses(plan, f"record {SLOW}") and losses(plan, f"record {FAST}/{folder['cut'].name}")
    assert files(cluster, "snapped")["vda"] == f"{disk}.new"
    assert all(data[key] == found for key, found in sums(cluster, {"db": "host2"}).items() if key[0] != "snapped")
    plan = recover(cluster, "--record", vm_record(lab, plan, "logger"), "--off", lab.name, "--trust")
    assert actions(plan) == {"logger": "keep"} and "linked" not in cluster.vms()


@pytest.mark.hosts(1)
def test_a_repeated_command_decides_as_the_first(lab: Lab, cluster: Cluster) -> None:
    """By then the cluster has replaced the records."""
    prepare(lab, cluster)
    with_two_folders(lab, cluster)
    for name in "a", "b", "paused", "cut", "left":
        add(cluster, name, (SLOW,))
    do(cluster, "rule add spread apart a,b --soft", "vm start paused cut left --wait", "backups job run nightly --wait",
       "vm stop paused --force --wait", "vm snapshot create b first --wait", "rule remove spread", "vm rename a c --wait",
       "disk move cut vda fast --wait", "disk move left vda fast --keep-old --wait")
    lose_hosts(lab, cluster)
    next(lab.shared.glob("fast/cut-*/.hvcluster-*")).write_bytes(b"hvcluster-record ")
    next(lab.shared.glob("fast/left-*/.hvcluster-*")).unlink()
    recover(cluster, *TARGET, "--off", lab.name, status=4)
    cluster.run("vm", "overlay", "left", "none")        # the cluster then takes its record over, too
    cluster.wait_settled()
    config = cluster.json("export")["config"]
    assert set(actions(recover(cluster, *TARGET, "--off", lab.name, status=4))) == {"b", "c", "paused", "cut", "left"}
    assert not lab.guests() and cluster.json("export")["config"] == config
    cluster.run("vm", "backup", "b", "--wait")      # a VM with snapshots needs no start for that


@pytest.mark.hosts(1)
def test_a_disk_that_was_rolled_back_behind_its_restore_point_is_not_started(lab: Lab, cluster: Cluster) -> None:
    prepare(lab, cluster)
    with_two_folders(lab, cluster)
    for name, folder in ("db", FAST), ("idle", FAST), ("web", SLOW):
        add(cluster, name, (folder,))
    do(cluster, "vm start db web --wait", "backups job run nightly --wait")
    lab.exec("host1", "cp", "-a", FAST, f"{SHARED}/.snapshot")
    time.sleep(1)
    for name in "db", "web":
        guest_writes(lab, name, 7, 64)
    do(cluster, "backups job run nightly --wait")
    lose_hosts(lab, cluster)
    lab.exec("host1", "sh", "-ec", f"rm -r {FAST}; mv {SHARED}/.snapshot {FAST}")
    for _ in range(2):
        plan = recover(cluster, *TARGET, "--off", lab.name, status=4)
        assert "is older than its restore point" in losses(plan, "vm db") and set(lab.guests()) == {"web"}
        assert "is older" not in str([loss for loss in plan["losses"] if "db" not in loss["object"]])
    do(cluster, "vm restore db --replace --yes --wait")
    assert "is older" not in cluster.run("recover", *TARGET, "--off", lab.name, check=False, timeout=LONG).stdout


@pytest.mark.hosts(2)
def test_a_new_replica_does_not_replace_the_only_newest_data(lab: Lab, cluster: Cluster) -> None:
    prepare(lab, cluster)
    for name in "db", "web":
        cluster.run("vm", "create", name, "--storage", "own", "--host", "host1", "--disk", "2M", "--memory", "32M", "--wait")
        cluster.run("replica", "add", name, "host2", "--wait")
    do(cluster, "backups job run nightly --wait")
    lose_hosts(lab, cluster)
    lab.exec("host1", "sh", "-c", f"rm -r {OWN}/db-*")
    cluster.run("recover", *TARGET, "--off", lab.name, check=False, timeout=LONG)
    cluster.run("replica", "add", "web", "host2", "--wait")
    for more in ["--dry-run"], []:
        refusal = cluster.run("replica", "add", "db", "host2", *more, check=False)
        assert refusal.returncode and "may have the newest data" in refusal.stdout + refusal.stderr
    lab.exec("host2", "rm", "-r", re.search(r"delete (\S+) there", refusal.stderr)[1])
    cluster.run("replica", "add", "db", "host2", "--wait")


@pytest.mark.hosts(1)
def test_a_restore_from_the_trash_that_the_disaster_has_cut_short_goes_on(lab: Lab, cluster: Cluster) -> None:
    prepare(lab, cluster)
    with_two_folders(lab, cluster)
    create(cluster, "db", "fast")
    do(cluster, "settings set trash_days 3", "disk add db 2M storage=slow", "vm snapshot create db first --wait")
    write(cluster, "db", 7)
    before, first = sums(cluster), files(cluster, "db")["vda"]
    do(cluster, "backups job run nightly --wait", "vm remove db --delete-disks --yes --wait")
    lose_hosts(lab, cluster)
    for mark in lab.shared.glob("*/.hvcluster-trash/*.kept.*"):     # as the first step of the restore leaves it
        mark.rename(str(mark).replace(".kept.", ".held."))
    moved = lab.shared / Path(first).relative_to(SHARED)
    moved.parent.mkdir(exist_ok=True)
    next(lab.shared.glob(f"fast/.hvcluster-trash/*/*{moved.name}")).rename(moved)
    recover(cluster, *TARGET, "--off", lab.name)
    do(cluster, "trash restore db --wait")
    assert sums(cluster) == before and "first" in cluster.run("vm", "snapshot", "list", "db").stdout
    assert not cluster.json("trash", "list")["entries"]


@pytest.mark.hosts(2)
def test_local_disks_count_where_their_record_is(lab: Lab, cluster: Cluster) -> None:
    """The host that the configuration names no longer has the storage."""
    prepare(lab, cluster)
    add(cluster, "db", (OWN,))
    do(cluster, "vm start db --wait", "backups job run nightly --wait", "vm migrate db host2 --wait")
    cluster.wait_settled()
    lose_hosts(lab, cluster)
    lab.exec("host1", "rm", "-r", OWN)
    recover(cluster, *TARGET, "--off", lab.name)
    assert lab.guests() == {"db": ["host2"]}


@pytest.mark.hosts(1)
def test_the_plan_tries_an_export_and_leaves_nothing_mounted(lab: Lab, cluster: Cluster) -> None:
    def server(mode: str) -> None:
        lab.exec("host1", "sh", "-ec",
                 f"echo {mode} >/run/nas; mount -t tmpfs none /usr/local/sbin; install /srv/vms/mount /usr/local/sbin")
    prepare(lab, cluster)
    (lab.shared / "export").mkdir()
    (lab.shared / "mount").write_text(MOUNT)
    server("works")
    cluster.run("storage", "add", "nas", NAS, "--nfs", "localhost:/vms")
    wait_states(cluster, "nas", "shown")
    create(cluster, "db", "nas")
    do(cluster, "backups job run nightly --wait")
    create(cluster, "late", "nas")
    write(cluster, "db", 7)
    data = sums(cluster)
    lose_hosts(lab, cluster)

    server("fails")
    plan = recover(cluster, *TARGET)
    assert actions(plan) == {"db": "skip"} and "Connection refused" in losses(plan, "storage nas")
    server("works")
    done = cluster.run("recover", *TARGET, "--json")
    assert actions(json.loads(done.stdout)) == {"db": "keep"} and "also has VM late" in done.stdout + done.stderr
    assert NAS not in lab.exec("host1", "cat", "/proc/mounts").stdout
    assert actions(recover(cluster, *TARGET, "--off", lab.name)) == {"db": "keep", "late": "keep"} and sums(cluster) == data


@pytest.mark.hosts(1)
def test_a_date_counts_against_newer_disks_and_times_are_not_mixed_unsaid(lab: Lab, cluster: Cluster) -> None:
    prepare(lab, cluster)
    with_two_folders(lab, cluster)
    for name in "moved", "attacked":
        add(cluster, name, (SLOW,))
    do(cluster, "vm start moved attacked --wait", "backups job run nightly --wait", "vm stop moved attacked --force --wait")
    night, date = sums(cluster), datetime.now(timezone.utc) + timedelta(minutes=2)
    do(cluster, "disk move moved vda fast --wait")
    create(cluster, "late", "fast")
    for name in "moved", "attacked":
        write(cluster, name, 9)
        lab.exec("host1", "touch", "-d", "+1 hour", files(cluster, name)["vda"])
    bad = files(cluster, "attacked")["vda"]

    lose_hosts(lab, cluster)
    plan = recover(cluster, *TARGET, "--off", lab.name, "--at", date.astimezone().strftime("%Y-%m-%dT%H:%M"))
    assert sums(cluster) == night and set(lab.guests()) == {"moved", "attacked"}
    assert FAST in vm_of(plan, "moved")["newer"][0]["command"] and "--record" in losses(plan, "vm late")
    lab.exec("host1", "test", "-s", bad)
    named = vm_of(plan, "moved")["newer"][0]["command"].split()[2:]
    assert "vm remove moved" in losses(recover(cluster, *named, "--off-elsewhere", status=4), "vm moved")

    do(cluster, "backups job run nightly --wait", "disk add moved 2M storage=own")
    gone = files(cluster, "moved")["vda"]
    second = lose_hosts(lab, cluster)
    lab.exec("host1", "rm", gone)
    plan = recover(cluster, *TARGET, "--off", second, status=4)
    assert "what has survived (vdb) is newer" in losses(plan, "vm moved") and "moved" not in lab.guests()
    assert set(files(cluster, "moved")) == {"vda", "vdb"}


@pytest.mark.hosts(1)
@pytest.mark.luns(2, mib=1024)
def test_a_lun_is_taken_over_or_replaced(lab: Lab, cluster: Cluster) -> None:
    prepare(lab, cluster)
    add_storage(cluster)
    add(cluster, "db", (PLACE,))
    do(cluster, "vm start db --wait", "backups job run nightly --wait")
    night = sums(cluster)
    create(cluster, "late", "san")
    write(cluster, "late", 3)
    do(cluster, "vm snapshot create late first --wait")
    data = sums(cluster)

    lose_hosts(lab, cluster)
    assert f"storage add san --lun {wwid()} --take-over" in losses(recover(cluster), "LUN")
    add_storage(cluster, "--take-over", "--yes")
    recover(cluster, "--off", lab.name, "--start-found")
    assert sums(cluster) == data and set(lab.guests()) == {"db"}

    lose_hosts(lab, cluster)
    lab.exec("host1", "dd", "if=/dev/zero", "of=/dev/lun1", "bs=1M", "count=200", "conv=fsync")
    plan = recover(cluster, *TARGET, "--off", lab.name, status=4)
    assert actions(plan) == {"db": "skip"} and wwid() in losses(plan, "storage san")
    cluster.run("storage", "add", "san", "--lun", wwid(2))
    assert actions(recover(cluster, *TARGET, "--off", lab.name)) == {"db": "restore"}
    assert sums(cluster) == night and set(lab.guests()) == {"db"}


@pytest.mark.hosts(1)
@pytest.mark.luns(1, mib=1024)
def test_a_restore_point_is_not_started_while_a_surviving_lun_is_unsearched(lab: Lab, cluster: Cluster) -> None:
    prepare(lab, cluster)
    add_storage(cluster)
    for name in "db", "hasty":
        add(cluster, name)
    do(cluster, "vm start db hasty --wait", "backups job run nightly --wait", "vm stop db hasty --force --wait")
    for name in "db", "hasty":
        do(cluster, f"disk move {name} vda san --wait")
        write(cluster, name, 7)
    do(cluster, "vm start db hasty --wait")
    data = sums(cluster)

    lose_hosts(lab, cluster)
    assert "was not searched" in losses(recover(cluster, *TARGET, "--off", lab.name, status=4), "vm db") and not lab.guests()
    do(cluster, "vm start hasty --wait")
    add_storage(cluster, "--take-over", "--yes")
    plan = recover(cluster, *TARGET, "--off", lab.name, status=4)
    assert all(vm_of(plan, name)["newer"] and PLACE in losses(plan, f"vm {name}") for name in ("db", "hasty"))
    assert set(lab.guests()) == {"hasty"}
    do(cluster, "vm stop hasty --force --wait", "vm remove db --wait", "vm remove hasty --wait")
    recover(cluster, *TARGET, "--off", lab.name)
    assert sums(cluster) == data and set(lab.guests()) == {"db", "hasty"}


@pytest.mark.hosts(3)
def test_a_restore_point_is_not_started_while_a_host_with_local_disks_is_off(lab: Lab, cluster: Cluster) -> None:
    prepare(lab, cluster)
    add(cluster, "db", host="host3")
    do(cluster, "vm start db --wait", "backups job run nightly --wait")
    if lab.guests() != {"db": ["host3"]}:
        do(cluster, "vm migrate db host3 --wait")
    do(cluster, "disk move db vda own --force --wait")
    cluster.wait_settled()
    lose_hosts(lab, cluster)
    do(cluster, f"storage add own {OWN} --local")
    lab.off("host3")
    wait_until(lambda: cluster.nodes()["host3"]["state"] != "online", PATIENCE, "host3 is missed")
    assert "fence confirm host3" in losses(recover(cluster, *TARGET), "host host3")
    do(cluster, "fence confirm host3 --yes")
    assert "host3 was not searched" in losses(recover(cluster, *TARGET, "--off", lab.name, status=4), "vm db") and not lab.guests()
    lab.on("host3")
    cluster.wait_settled()
    plan = recover(cluster, *TARGET, "--off", lab.name, status=4)
    assert OWN in losses(plan, "vm db") and vm_of(plan, "db")["newer"] and not lab.guests()


@pytest.mark.hosts(1)
def test_going_back_to_a_date_keeps_the_record_of_the_newer_disks(lab: Lab, cluster: Cluster) -> None:
    prepare(lab, cluster)
    with_two_folders(lab, cluster)
    create(cluster, "db", "fast")
    do(cluster, "project add shop", "vm start db --wait", "backups job run nightly --wait", "project assign shop db")
    date = datetime.now(timezone.utc) + timedelta(minutes=2)
    disk = files(cluster, "db")["vda"]
    lose_hosts(lab, cluster)
    lab.exec("host1", "touch", "-d", "+1 hour", disk)
    [record] = lab.shared.glob("fast/db-*/.hvcluster-*")
    before = record.read_bytes()
    assert actions(recover(cluster, *TARGET, "--off", lab.name, "--at", date.astimezone().strftime("%Y-%m-%dT%H:%M"))) == {"db": "restore"}
    wait_until(lambda: not cluster.status()["records_pending"], PATIENCE, "the records are written")
    assert record.read_bytes() == before


@pytest.mark.hosts(1)
def test_images_on_ceph_come_back_with_and_without_a_target(lab: Lab, cluster: Cluster, ceph: Ceph) -> None:
    def contents() -> dict:
        return {name: ceph.disks(name) for name in cluster.vms()}

    prepare(lab, cluster)
    ceph.add_storage()
    add(cluster, "moved")
    create(cluster, "trashed", "ceph")
    do(cluster, "settings set trash_days 3", "backups job run nightly --wait", "vm remove trashed --delete-disks --yes --wait")
    write(cluster, "moved", 4)
    create(cluster, "late", "ceph", "--uefi", "--memory", "256M")
    do(cluster, "disk move moved vda ceph --wait", "vm snapshot create late first --wait", "vm start moved --wait")
    data = contents()

    lose_hosts(lab, cluster)
    assert actions(recover(cluster, *TARGET, "--off", lab.name)) == {"moved": "keep", "late": "keep", "trashed": "skip"}
    assert contents() == data and set(lab.guests()) == {"moved"}
    lose_hosts(lab, cluster)
    ceph.add_storage()
    recover(cluster, "--off", lab.name, "--start-found")
    assert contents() == data and set(lab.guests()) == {"moved"}
