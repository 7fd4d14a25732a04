# SPDX-License-Identifier: GPL-2.0-or-later
"""Each VM's record beside its disks (doc/internals/records.md)."""

import time
from concurrent.futures import ThreadPoolExecutor

import pytest

import local_disks
import lun_lab
from ceph_lab import MONITOR
from conftest import bindir
from labkit import PATIENCE, wait_until
from moved_disks import Mover, add_storages
from storage_kinds import PLACES, Storages
from support import EXTRA, bindfs, guests_on_extra, restart_daemon
from test_host_replica import wait_replica
from vm_records import file_of, finds_records, newest, plain_record, record_in, records, roles, search

pytestmark = [finds_records, pytest.mark.hosts(2)]
PRIORITY = {"key": "priority", "value": "5"}
NEW = "--memory", "32M", "--disk", "1M", "--stopped", "--wait"


def codes(cluster):
    return {condition["code"] for condition in cluster.status().get("conditions", [])}


def file_in(lab, folder):
    [file] = (lab.shared / folder).glob(".hvcluster-????????-*")
    return file


def test_a_record_follows_its_vm(lab, cluster):
    """Neither a migration nor a failover writes it, and it has no secret."""
    add_storages(cluster)
    vm = Mover(cluster, "web")
    xml = lab.shared / "web.xml"
    xml.write_text(xml.read_text().replace("</devices>", "<graphics type='vnc' listen='127.0.0.1' passwd='sesame42'/></devices>"))
    cluster.run("vm", "remove", "web", "--wait")
    cluster.run("vm", "add", "/srv/vms/web.xml", "--stopped", "--wait")
    for line in ("project add shop", "project assign shop web", "rule add home nodes web host1,host2 --soft", "vm set web priority=7",
                 "vm snapshot-create web first --wait", "vm start web host2 --wait"):
        cluster.run(*line.split())
    [found] = records(cluster)
    record, file = found["record"], file_in(lab, "old")
    assert (found["role"], record["cluster_id"], record["beside"]) == ("VM", cluster.status()["cluster_id"], [vm.disk])
    assert record["vm"]["started"] and record["vm"]["snapshots"]
    assert record["vm"]["project"] == "shop" and record["ties"]["rules"] == ["home"]
    assert {"key": "priority", "value": "7"} in record["vm"]["attributes"] and [one["name"] for one in record["storages"]] == ["old"]
    assert b"sesame42" not in file.read_bytes() and record["left_out"] == ["the password of its display"]

    before = file.read_bytes()
    vm.do("migrate", "host1")
    vm.do("migrate", "host2")
    lab.off("host2")
    wait_until(lambda: (cluster.vms()["web"]["state"], vm.host) == ("running", "host1"), 2 * PATIENCE, "the failover")
    time.sleep(3)       # a new writer checks what has changed lately
    cluster.wait_settled()
    assert file.read_bytes() == before

    file.write_bytes(before[:100])
    wait_until(lambda: len(file.read_bytes()) > 100, PATIENCE, "the damaged record is written again")
    cluster.run("rule", "remove", "home")
    assert not records(cluster)[0]["record"]["ties"]["rules"]
    vm.do("stop", "--force")
    vm.do("snapshot-delete", "first")
    vm.do("remove")
    assert roles(cluster) == [("REMOVED", "/srv/vms/old", "")]
    cluster.run("vm", "add", "/srv/vms/web.xml", "--stopped", "--wait")
    assert roles(cluster) == [("VM", "/srv/vms/old", "")]
    (lab.shared / "old" / "notes").touch()
    vm.do("remove", "--delete-disks", "--yes", "--purge")
    assert not roles(cluster) and (lab.shared / "old" / "notes").exists()


def test_a_guest_writes_to_new_disks_only_after_their_record(lab, cluster):
    """The program that writes records is made slow, and a moved or new VM waits for it."""
    add_storages(cluster)
    vm = Mover(cluster, "web")
    vm.do("start", "host1")
    slow = "cp $0 /run/vm-records; printf '#!/bin/sh\\n[ $1 != write ] || sleep 1; exec /run/vm-records $1' >/run/slow; chmod +x /run/slow"
    for host in lab.hosts:
        lab.exec(host, "sh", "-ec", f"{slow}; mount -n --bind /run/slow $0", "/run/lab/build/libexec/vm-records")
    for words in ("disk", "move", "web", "vda", "new", "--keep-old"), ("vm", "snapshot-create", "web", "first"):
        cluster.run(*words, "--wait")
        written = [record_in(file.read_bytes()) for file in lab.shared.glob("new/*/.hvcluster-*") if file.stat().st_size]
        assert [record["beside"] for record in written] == [[vm.disk]]
    assert [role for role, _, _ in roles(cluster)] == ["SUPERSEDED", "VM"]
    cluster.run("vm", "create", "made", "--storage", "old", "--memory", "32M", "--disk", "1M", "--wait")
    [made] = lab.shared.glob("old/made-*/.hvcluster-*")
    assert not record_in(made.read_bytes())["unfinished"]


def test_a_storage_that_hangs_or_is_full_fails_no_command(lab, cluster):
    add_storages(cluster)
    guests_on_extra(lab, cluster, ["stuck"])
    cluster.run("vm", "stop", "stuck", "--force", "--wait")
    lab.exec("host1", "sh", "-ec", "mkdir /var/small; mount -t tmpfs -o size=4m,mode=755 tmpfs /var/small")
    cluster.run("storage", "add", "small", "/var/small", "--local", "--hosts", "host1")
    Mover(cluster, "fine")
    local_disks.Writer(cluster, "tight", "/var/small/tight.qcow2")
    cluster.wait_settled()
    lab.exec("host1", "sh", "-c", "cat /dev/zero >/var/small/ballast", check=False)
    for host in lab.hosts:
        bindfs(lab, host, "STOP")
    try:
        cluster.run("vm", "set", "stuck,tight,fine", "priority=5")
        wait_until(lambda: PRIORITY in record_in(file_in(lab, "old").read_bytes())["vm"]["attributes"], 10, "its record")
        found, silent = search(cluster)
        assert {one["record"]["vm"]["name"] for one in found} >= {"fine", "tight"} and [place for _, place in silent] == [EXTRA]

        def behind():
            texts = [one["text"] for one in cluster.status().get("conditions", []) if one["code"] == "record-behind"]
            return len(texts) + sum("(and 1 more)" in text for text in texts)
        wait_until(lambda: behind() == 2, PATIENCE, "both storages are a condition")
    finally:
        for host in lab.hosts:
            bindfs(lab, host, "CONT")
    lab.exec("host1", "rm", "/var/small/ballast")
    wait_until(lambda: "record-behind" not in codes(cluster), 2 * PATIENCE, "the condition ends")
    assert all(PRIORITY in one["record"]["vm"]["attributes"] for one in records(cluster))


def test_records_of_others_and_of_a_time_when_the_host_was_away(lab, cluster):
    add_storages(cluster)
    local_disks.add_storage(cluster)
    own = local_disks.Writer(cluster, "own")
    own.move("host2")
    assert roles(cluster) == [("VM", local_disks.OWN, "host2")]
    cluster.run("vm", "stop", "own", "--force", "--wait")
    cluster.wait_settled()
    lab.off("host2")
    cluster.wait_node("host2", "offline")
    cluster.run("vm", "remove", "own", "--wait")
    lab.on("host2")
    wait_until(lambda: [one["role"] for one in search(cluster)[0]] == ["REMOVED"], PATIENCE, "the returned host marks the record")

    vm = Mover(cluster, "web")
    uuid = cluster.vms()["web"]["uuid"]
    cluster.wait_settled()
    theirs = file_of(plain_record(uuid, vm.disk, cluster_id="00000000000000b3"))
    file_in(lab, "old").write_bytes(theirs)
    restart_daemon(lab, "host1", "clusterd")
    wait_until(lambda: "record-foreign" in cluster.run("status", "--json", check=False).stdout, PATIENCE, "the condition")
    assert file_in(lab, "old").read_bytes() == theirs
    vm.do("start")
    wait_until(lambda: "record-foreign" not in codes(cluster), PATIENCE, "the condition ends")
    assert record_in(file_in(lab, "old").read_bytes())["cluster_id"] == cluster.status()["cluster_id"]


def test_a_copy_on_a_host_and_old_disks_say_what_they_are(lab, cluster):
    local_disks.add_storage(cluster)
    local_disks.Writer(cluster, "db")
    cluster.run("replica", "add", "db", "host2", "--interval", "10s", "--wait")

    def by_host():
        return sorted((one["host"], one["role"]) for one in search(cluster)[0])
    wait_until(lambda: by_host() == [("host1", "VM"), ("host2", "COPY")], PATIENCE, "the copy has a record")
    lab.off("host1")
    cluster.host = "host2"
    wait_until(lambda: cluster.run("replica", "failover", "db", "--yes", "--wait", check=False).returncode == 0 or
               cluster.vms()["db"].get("node") == "host2", 2 * PATIENCE, "the failover")
    cluster.wait_running(["db"])
    found, silent = search(cluster)
    assert (newest(found)["host"], list(silent)) == ("host2", [("host1", local_disks.OWN)])
    lab.on("host1")
    wait_replica(cluster, whole=True)
    wait_until(lambda: by_host() == [("host1", "COPY"), ("host1", "SUPERSEDED"), ("host2", "VM")], PATIENCE, "the old disks have a record")


def test_a_copy_at_another_site_has_that_clusters_record(sites):
    def seen(site):
        return [(one["role"], one["record"]["cluster_id"]) for one in search(site)[0] if one["record"]]
    sites.pair()
    sites.east.add_tiny("web")
    sites.east.run("replica", "add", "web", "west", "--wait")
    east, west = sites.east.status()["cluster_id"], sites.west.status()["cluster_id"]
    assert east != west
    wait_until(lambda: seen(sites.east) + seen(sites.west) == [("VM", east), ("COPY", west)], PATIENCE, "both records")
    sites.east.power_off()
    sites.west.run("replica", "failover", "web", "--yes", "--wait")
    wait_until(lambda: seen(sites.west) == [("VM", west)], PATIENCE, "the copy is the VM")
    sites.east.power_on()
    sites.east.wait_replica("web", role="superseded")
    wait_until(lambda: seen(sites.east) == [("SUPERSEDED", east)], PATIENCE, "the former disks are marked")


def test_ten_thousand_records_are_found_and_none_in_a_guests_share(lab, cluster):
    place = lab.shared / "many"
    uuids = [f"0b0e5c1a-7d52-4f0e-9c55-{n:012}" for n in range(10000)]
    for n, uuid in enumerate(uuids):
        record = plain_record(uuid, f"/srv/vms/many/vm{n}.hvm/vda.qcow2", f"vm{n}")
        record["shares"] = {0: ["/srv/vms/many/vm1.hvm"], 1: ["/srv/vms/many"]}.get(n, [])
        record["vm"]["xml"] += " " * 2000
        record["beside"] += [f"/srv/vms/many/vm4.hvm/.hvcluster-{uuids[4]}"] * (n == 3)
        record["level"] = 999 if n == 2 else 20
        (place / f"vm{n}.hvm").mkdir(parents=True)
        (place / f"vm{n}.hvm" / f".hvcluster-{uuid}").write_bytes(file_of(record))
    found, silent = search(cluster, "folder", "/srv/vms/many", "", "")
    assert [one["uuid"] for one in found] == uuids and not silent
    assert [one["role"] for one in found] == ["VM", "SHARED", "LATER", "VM", "SHARED"] + ["VM"] * 9995
    assert list(search(cluster, "folder", "/srv/vms/none", "", "")[1]) == [("", "/srv/vms/none")]


@pytest.mark.former("22d5769c")
def test_existing_vms_get_records_when_the_upgrade_is_finished(lab, cluster):
    cluster.run("vm", "create", "old", "--folder", "/srv/vms", *NEW)
    [mark] = lab.shared.glob("old-*.hvm/.hvcluster-*")
    for host in lab.hosts:
        lab.install(host, bindir())
        lab.exec(host, "hvcluster", "upgrade", "restart")
    cluster.wait_settled()
    assert not cluster.status().get("cluster_id") and not mark.stat().st_size
    cluster.run("upgrade", "finish")
    cluster.wait_settled()
    assert record_in(mark.read_bytes())["cluster_id"] == cluster.status("host2")["cluster_id"]
    cluster.run("vm", "remove", "old", "--delete-disks", "--yes", "--wait")
    assert not mark.parent.exists()


@pytest.fixture(name="storages", scope="module")
def lab_with_all_kinds():
    with Storages.in_new_lab() as storages:
        yield storages


@pytest.mark.parametrize("kind", PLACES)
def test_on_each_kind_of_storage(storages, kind):
    cluster, before = storages.cluster, storages.everything()

    def sites():
        return {one["record"]["beside"][0].removeprefix("rbd:"): one["role"] for one in records(cluster)}
    vm = storages.create("db", kind)
    assert sites() == {vm.source(): "VM"}
    vm.do("start", "host1")
    vm.do("migrate", "host2")
    vm.do("snapshot-create", "first")
    vm.do("snapshot-delete", "first")
    assert sites() == {vm.source(): "VM"}
    if kind == "ceph":
        found, silent = search(cluster, "rbd", "rbd:vms", f"hv@{MONITOR}", storages.ceph.key)
        assert len(found) == 1 and not silent and storages.ceph.key.encode() not in file_of(found[0]["record"])
    if kind == "san":
        found, silent = search(cluster, "lvm", lun_lab.PLACE, lun_lab.wwid(), "")
        assert found == [one | {"written_ms": 0} for one in records(cluster)] and not silent
        assert search(cluster, "lvm", lun_lab.PLACE, lun_lab.wwid(7), "")[1]
    cluster.run("disk", "move", "db", "vda", "own" if kind == "shared" else "shared", "--force", "--wait")
    assert sites() == {vm.source(): "VM"}
    vm.do("stop", "--force")
    cluster.run("disk", "move", "db", "vda", kind, "--force", "--wait")
    vm.remove()
    assert not sites()
    cluster.run("trash", "restore", cluster.json("trash", "list")["entries"][0]["id"], "--wait")
    assert sites() == {vm.source(): "VM"}

    def change_and_remove(name):
        storages.cluster.run("vm", "create", name, "--storage", kind, *NEW)
        cluster.run("vm", "set", name, "priority=3")
        time.sleep(int(name[-1]) * 0.04)
        cluster.run("vm", "remove", name, "--delete-disks", "--yes", "--purge", "--wait")
    with ThreadPoolExecutor(2) as pool:
        list(pool.map(change_and_remove, [f"brief{n}" for n in range(6)]))
    storages.remove_vms(before)
    assert not sites()
