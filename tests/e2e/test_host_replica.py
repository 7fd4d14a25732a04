"""VMs on local storage with a copy on another host (doc/guide/replicas.md)."""

import fcntl
import re
import shlex
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from administrator.actions import TPM
from administrator.look import tpm_key_in
from labkit import PATIENCE, TOP, wait_until
from local_disks import OWN, Writer, add_storage, files, on_host, refused
from new_vms import KEY
from recorder import Recorder, records_of
from support import boots
from test_roll import write_program


def replica(cluster, name="db"):
    return cluster.json("replica", "list", name)["vms"][0]


def wait_replica(cluster, name="db", **wanted):
    try:
        wait_until(lambda: wanted.items() <= replica(cluster, name).items(), 2 * PATIENCE, f"a replica with {wanted}")
    finally:
        print(replica(cluster, name))


def wait_round(cluster):
    """Until the copy has all that was written so far."""
    now_ms = time.time() * 1000
    wait_until(lambda: replica(cluster)["point_wall_ms"] > now_ms, 2 * PATIENCE, "a new round")


def wait_protection(cluster, word):
    wait_until(lambda: cluster.vms()["db"]["protection"] == word, 2 * PATIENCE, f"the VM is {word}")
    return cluster.vms()["db"]["protection_reason"]


def replicated(cluster, *options, **how):
    add_storage(cluster)
    cluster.host = cluster.lab.hosts[-1]
    for setting in "fence_window_s", "quarantine_fences":
        cluster.run("set", setting, "0")
    db = Writer(cluster, "db", **how)
    db.copy_hosts = "host1", "host2"
    db.write()
    cluster.run("replica", "add", "db", "host2", *options, "--wait")
    return db


def cut(cluster, host):
    cluster.lab.off(host)
    cluster.wait_node(host, "offline", 2 * PATIENCE)


def bring_back(cluster, host):
    cluster.lab.on(host)
    cluster.wait_node(host, "online", 2 * PATIENCE)


def old_disks(lab, host):
    return sorted(on_host(lab, host, OWN).glob("before-failover-*/*.qcow2"))


@pytest.mark.telling
def test_a_vm_fails_over_to_its_copy(lab, cluster):
    db = replicated(cluster, "--max-loss", "10m")
    assert "replica on host2" in wait_protection(cluster, "protected")
    namesake = on_host(lab, "host2", db.disks[0])
    namesake.write_bytes(bytes(512))
    with namesake.open("rb") as foreign_guest:
        fcntl.lockf(foreign_guest, fcntl.LOCK_SH, 1, 101)
        assert "in the replica's way" in wait_protection(cluster, "unprotected")
        assert "stays down" in cluster.run("what-if", "lose", "host1", check=False).stdout
    namesake.unlink()
    wait_protection(cluster, "protected")
    assert "on its replica" in cluster.run("what-if", "lose", "host1").stdout
    cut(cluster, "host1")
    assert db.check() == "host2"
    assert "lacks the writes of up to" in cluster.run("events").stdout


def test_a_damaged_copy_is_repaired_and_never_replaces_the_disks(lab, cluster):
    db = replicated(cluster, "--max-loss", "10m")
    [copy] = on_host(lab, "host2", OWN).glob("replica-*/vda.qcow2")
    cluster.run("replica", "pause", "db")
    copy.write_bytes(b"")
    wait_replica(cluster, state="damaged", automatic=False)
    assert "damaged" in wait_protection(cluster, "unprotected")
    assert "vda.qcow2 is empty" in replica(cluster)["text"] and "replica is damaged" in " ".join(cluster.status()["warnings"])
    cluster.run("replica", "resume", "db")
    wait_replica(cluster, state="ok", automatic=True)
    lab.off("host1")
    copy.write_bytes(b"")
    wait_replica(cluster, state="decide")
    refused(cluster, "no complete replica", "replica", "failover", "db", "--yes")
    bring_back(cluster, "host1")
    assert db.check() == "host1"


def test_a_copy_with_another_date_starts_only_by_force(lab, cluster):
    db = replicated(cluster, "--max-loss", "10m")
    [copy] = on_host(lab, "host2", OWN).glob("replica-*/vda.qcow2")
    cluster.run("replica", "pause", "db")
    lab.off("host1")
    copy.touch()
    wait_replica(cluster, state="decide")
    refused(cluster, "--force", "replica", "failover", "db", "--yes")
    cluster.run("replica", "failover", "db", "--yes", "--force", "--wait")
    assert db.check() == "host2"


def local_recorder(lab, cluster):
    add_storage(cluster)
    cluster.host = lab.hosts[-1]
    guest = Recorder(cluster, "db", add=False)
    lab.exec("host1", "sh", "-ec", f"mv /srv/vms/db-vd?.qcow2 {OWN}; sed -i s,/srv/vms/db-vd,{OWN}/db-vd,g /srv/vms/db.xml")
    cluster.run("vm", "add", "/srv/vms/db.xml", "--stopped", "--wait", host="host1")
    cluster.run("vm", "start", "db", "host1", "--wait")
    return guest


def test_the_manuals_vm_loses_no_record_older_than_is_said(lab, cluster):
    guest = local_recorder(lab, cluster)
    boot = guest.listen(cluster).boot
    manual = re.findall(r"^    host1# hvcluster (.*)", (TOP / "doc/guide/replicas.md").read_text(), re.M)
    *setup, discard = (shlex.split(line, comments=True) for line in manual)
    for words in setup:
        cluster.run(*words)
    wait_protection(cluster, "protected")
    wait_round(cluster)
    shown = replica(cluster)["point_wall_ms"] / 1000
    cut_at = time.time()
    cut(cluster, "host1")
    first, second = guest.listen(cluster).found
    said = int(re.search(r"lacks the writes of up to (\d+) s", " ".join(cluster.run("events").stdout.split()))[1])
    assert first - second in (0, 1) and second >= guest.acked(boot, shown) > 0
    assert second >= guest.acked(boot, cut_at - said)

    bring_back(cluster, "host1")
    wait_replica(cluster, copy_host="host1", automatic=True, old_disks=["host1"])
    assert [len(records_of(disk)) >= guest.acked(boot) for disk in old_disks(lab, "host1")] == [True, True]
    cluster.run(*discard, "--yes")
    assert not old_disks(lab, "host1")


def test_the_copy_has_the_last_writes_after_a_shutdown_of_the_site(lab, cluster):
    db = replicated(cluster, "--max-loss", "1h", "--interval", "10m")
    cluster.run("set", "stop_timeout_s", "1")
    db.write()
    cluster.run("shutdown", "--yes", check=False)
    wait_until(lambda: all(lab.run("power", host).strip() == "off" for host in lab.hosts), 3 * PATIENCE, "all hosts are off")
    with ThreadPoolExecutor() as pool:
        list(pool.map(lab.on, ("host2", "host3")))
    wait_until(lambda: lab.guests().get("db"), 3 * PATIENCE, "the VM's start")
    assert db.check() == "host2"


def test_a_stale_copy_waits_for_the_host_or_a_decision(lab, cluster):
    db = replicated(cluster)
    assert "no loss is accepted" in wait_protection(cluster, "unprotected")
    refused(cluster, "vm migrate", "replica", "failover", "db", "--yes")
    cluster.run("replica", "pause", "db")
    cluster.run("replica", "set", "db", "--max-loss", "10s")
    wait_until(lambda: replica(cluster)["loss_ms"] > 15000, PATIENCE, "a stale copy")
    copied = bytes(db.data)
    db.write()
    cut(cluster, "host1")
    wait_replica(cluster, state="decide")
    refused(cluster, "replica failover", "vm", "start", "db", "host2")
    refused(cluster, "all that is left", "replica", "remove", "db")
    bring_back(cluster, "host1")
    assert db.check() == "host1"

    cut(cluster, "host1")
    assert "lacks the writes" in cluster.run("replica", "failover", "db", "--yes", "--wait").stderr
    latest, db.data = db.data, bytearray(copied)
    assert db.check() == "host2"

    bring_back(cluster, "host1")        # and the other one dies before any round
    cluster.run("replica", "set", "db", "--max-loss", "1h")
    wait_replica(cluster, whole=True, copy_host="host1")
    cut(cluster, "host2")
    wait_replica(cluster, state="decide")
    cluster.run("replica", "failover", "db", "--yes", "--wait")
    db.data = latest
    assert db.check() == "host1"
    bring_back(cluster, "host2")
    cluster.run("replica", "remove", "db", "--wait")
    refused(cluster, "old disks", "vm", "remove", "db", "--stop")
    cluster.run("replica", "discard", "db", "--yes", "--wait")
    assert (files(lab, "host1"), files(lab, "host2")) == (["db.qcow2"], [])


@pytest.mark.hosts(2)
def test_migrations_turn_the_direction_and_firmware_state_arrives(lab, cluster):
    variables = bytes(range(256)) * 512
    for host in lab.hosts:
        lab.exec(host, "install", "-d", "-o", "tss", "-g", "tss", "/var/lib/swtpm-localca")
        write_program(lab, host, "")

    def with_firmware(xml):
        on_host(lab, "host1", f"{OWN}/db.fd").write_bytes(variables)
        xml = xml.replace("</loader>", f"</loader><nvram>{OWN}/db.fd</nvram>").replace("type='rom'", "type='pflash'")
        return xml.replace("</devices>", f"{TPM}</devices>")
    db = replicated(cluster, "--max-loss", "10m", edit=with_firmware)
    tpm = f"/var/lib/libvirt/swtpm/{cluster.vms()['db']['uuid']}/tpm2/tpm2-00.permall"
    key = tpm_key_in(on_host(lab, "host1", tpm))
    cut(cluster, "host1")
    assert db.check() == "host2"
    assert on_host(lab, "host2", f"{OWN}/db.fd").read_bytes() == variables
    assert tpm_key_in(on_host(lab, "host2", tpm)) == key
    bring_back(cluster, "host1")
    cluster.run("replica", "discard", "db", "--yes", "--wait")
    wait_replica(cluster, automatic=True)

    db.move("host1")
    wait_replica(cluster, copy_host="host2", automatic=True, old_disks=[])
    assert not [file for file in files(lab, "host1") if "replica" in file]
    cluster.run("roll", "--wait")
    cluster.run("replica", "remove", "db", "--wait")
    db.copy_hosts = ()
    db.check()
    assert len(boots(lab, "db")) == 2


@pytest.mark.hosts(2)
def test_a_first_copy_stops_at_the_reserve(lab, cluster):
    add_storage(cluster)
    lab.exec("host1", "sh", "-c", "yes | head -c 12M >/srv/vms/data.raw")
    cluster.run("vm", "create", "db", "--memory", "32M", "--image", "/srv/vms/data.raw", "--storage", "own", "--wait")
    lab.exec("host2", "mount", "-n", "-t", "tmpfs", "-o", "size=32m", "tmpfs", OWN)
    lab.exec("host2", "fallocate", "-l", "24M", f"{OWN}/.filler")
    cluster.run("replica", "add", "db", "host2")
    wait_until(lambda: "free some space" in replica(cluster)["text"], 2 * PATIENCE, "the full storage is named")
    lab.exec("host2", "sh", "-c", f"[ $(df -k --output=avail {OWN} | tail -1) -ge 2048 ]")
    lab.exec("host2", "rm", f"{OWN}/.filler")
    wait_replica(cluster, whole=True)


@pytest.mark.hosts(2)
def test_a_created_vm_changes_and_what_a_copy_would_lack_is_refused(lab, cluster):
    add_storage(cluster)
    (lab.shared / "key.pub").write_text(KEY)
    lab.exec("host1", "qemu-img", "create", "-f", "qcow2", "/srv/vms/image.qcow2", "4M")
    cluster.run("set", "vm_folder", OWN)
    cluster.run("vm", "create", "db", "--memory", "32M", "--image", "/srv/vms/image.qcow2", "--ssh-key", "/srv/vms/key.pub", "--wait")
    refused(cluster, "itself", "replica", "add", "db", "host1")
    refused(cluster, "for another site", "replica", "add", "db", "host2", "--skip-disk", "vda")
    lab.exec("host2", "mount", "-n", "-t", "tmpfs", "-o", "size=64k", "tmpfs", OWN)
    cluster.run("replica", "add", "db", "host2", "--max-loss", "10m")
    wait_until(lambda: "free some space" in replica(cluster)["text"], 2 * PATIENCE, "the full storage is named")
    lab.exec("host2", "mount", "-n", "-o", "remount,size=64m", OWN)
    refused(cluster, "not on local storage", "disk", "attach", "db", "/srv/vms/image.qcow2")
    refused(cluster, "keeps the replica", "node", "remove", "host2")
    cluster.run("disk", "add", "db", "8M")
    cluster.run("backup", "/srv/vms/night.backup")
    cluster.run("vm", "stop", "db", "--force", "--wait")
    wait_replica(cluster, automatic=True, loss_ms=0)
    made = files(lab, "host1")
    [seed] = [f"{OWN}/{file}" for file in made if file.endswith("seed.iso")]
    data = on_host(lab, "host1", seed).read_bytes()
    cluster.run("replica", "failover", "db", "--yes", "--wait")
    assert lab.exec("host2", "sh", "-c", f"cd {OWN}; ls -d * */*").stdout.split() == made
    lab.exec("host2", "cp", seed, "/srv/vms/seed")
    assert (lab.shared / "seed").read_bytes() == data
    wait_replica(cluster, copy_host="host1", whole=True)
    old = old_disks(lab, "host1")[0].relative_to(on_host(lab, "host1", OWN))
    cluster.run("vm", "create", "rescue", "--memory", "32M", "--disk", "4M", "--stopped", "--wait")
    cluster.run("disk", "attach", "rescue", f"{OWN}/{old}", "--skip-host-check")
    refused(cluster, "VM 'rescue' uses an old disk", "replica", "discard", "db", "--yes", "--wait")
    cluster.run("disk", "remove", "rescue", "vdb")
    cluster.run("vm", "remove", "rescue", "--delete-disks", "--yes", "--wait")

    cluster.run("replica", "discard", "db", "--yes", "--wait")
    cluster.run("replica", "remove", "db", "--wait")
    assert not files(lab, "host1")
    cluster.run("vm", "remove", "db", "--wait")
    plan = " ".join(cluster.run("restore", "/srv/vms/night.backup", "--start", "--yes", check=False).stdout.split())
    assert "replica add db host2 --interval 10s --max-loss 600s" in plan and cluster.vms()["db"]["state"] == "stopped"


@pytest.mark.hosts(2)
def test_old_disks_and_copies_stay_while_something_needs_them(lab, cluster):
    replicated(cluster)
    cluster.run("vm", "stop", "db", "--force", "--wait")
    cluster.run("replica", "failover", "db", "--yes", "--wait")
    wait_replica(cluster, whole=True, copy_host="host1", old_disks=["host1"])
    [old] = old_disks(lab, "host1")
    discard = "replica", "discard", "db", "--yes", "--wait"
    Writer(cluster, "rescue")
    cluster.run("vm", "stop", "rescue", "--force", "--wait")
    lab.exec("host1", "ln", "-sf", f"{old.parent.name}/{old.name}", f"{OWN}/rescue.qcow2")
    refused(cluster, "VM rescue uses", *discard)
    assert old.exists()
    cluster.run("vm", "start", "db", "--wait")
    wait_round(cluster)
    cluster.run("vm", "remove", "rescue", "--wait")
    cluster.run(*discard)
    assert not old.exists()

    [copy] = [f"{OWN}/{file}" for file in files(lab, "host1") if file.endswith(".hvm/vda.qcow2")]
    lab.exec("host1", "qemu-img", "create", "-u", "-f", "qcow2", "-F", "qcow2", "-b", copy, f"{OWN}/overlay", "8M")
    refused(cluster, f"is a backing file of {OWN}/overlay", "replica", "remove", "db", "--wait")
    assert on_host(lab, "host1", copy).exists()


@pytest.mark.hosts(2)
def test_the_copy_of_a_damaged_disk_is_kept_and_takes_over(lab, cluster):
    db = replicated(cluster)
    cluster.run("vm", "stop", "db", "--force", "--wait")
    wait_replica(cluster, loss_ms=0)
    lab.exec("host1", "truncate", "-s", "256K", db.disks[0])
    wait_replica(cluster, state="decide", source_damaged=True, whole=True)
    refused(cluster, "all that is left", "replica", "remove", "db")
    refused(cluster, "would replace its replica", "vm", "migrate", "db", "host2")
    cluster.run("replica", "failover", "db", "--yes", "--wait")
    cluster.run("vm", "start", "db", "--wait")
    assert db.check() == "host2"
    wait_replica(cluster, state="ok", source_damaged=False)


@pytest.mark.hosts(2)
def test_the_copy_of_a_lost_disk_is_offered_and_not_removed(lab, cluster):
    db = replicated(cluster)
    cluster.run("vm", "stop", "db", "--force", "--wait")
    on_host(lab, "host1", db.disks[0]).unlink()
    refused(cluster, "all that is left: host1 lacks", "replica", "remove", "db")
    refused(cluster, db.disks[0], "vm", "start", "db", "--wait")
    wait_replica(cluster, state="decide")
    wait_until(lambda: "starts it on its replica" in " ".join(cluster.run("vm", "explain", "db").stdout.split()), PATIENCE, "the remedy")
    cluster.run("vm", "stop", "db", "--force", "--wait")
    cluster.run("replica", "failover", "db", "--yes", "--wait")
    cluster.run("vm", "start", "db", "--wait")
    assert db.check() == "host2"

    wait_round(cluster)
    cluster.run("vm", "stop", "db", "--force", "--wait")
    on_host(lab, "host2", db.disks[0]).unlink()
    cluster.run("replica", "remove", "db", "--force", "--wait")
    assert not files(lab, "host1")
