"""VMs on a storage that each host has for itself: they take their disks along, or stay with a reason."""

import signal
import subprocess

import pytest

from administrator.actions import TPM
from administrator.look import files_of, tpm_key_in
from backups import Backups
from drills.phases import PHASES, Hold, Missed, install_hook, processes, qemus, send
from drills.test_matrix import ACTORS, NOBODY
from labkit import PATIENCE, wait_until
from local_disks import OWN, Writer, add_storage, files, on_host, refused
from new_vms import KEY
from support import allow_slow_restarts, boots
from test_roll import write_program


@pytest.mark.telling
@pytest.mark.hosts(2)
def test_a_vm_takes_its_local_disks_along(lab, cluster):
    add_storage(cluster)
    db = Writer(cluster, "db", f"{OWN}/db.qcow2", "/srv/vms/db.qcow2", f"{OWN}/db.raw")
    # A host that has just booted may not have reported its TLS port yet.
    wait_until(lambda: "db can move" in cluster.run("vm", "migrate", "db", "--dry-run", check=False).stdout, PATIENCE, "no obstacle")
    assert not files(lab, "host2")
    db.move("host2")
    db.write()
    cluster.run("node", "drain", "host2", "--wait")
    assert db.check() == "host1"
    assert len(boots(lab, "db")) == 1


@pytest.mark.hosts(2)
def test_a_restored_definition_finds_disks_that_have_moved(lab, cluster):
    add_storage(cluster)
    db = Writer(cluster, "db")
    cluster.run("backup", "/srv/vms/night.backup")
    stale = on_host(lab, "host1", f"{OWN}/db.qcow2")
    former = stale.read_bytes()
    db.move("host2")
    cluster.run("vm", "stop", "db", "--force", "--wait")
    cluster.run("vm", "remove", "db", "--wait")
    restore = "restore", "/srv/vms/night.backup", "--start", "--yes"
    stale.write_bytes(former)
    refused(cluster, "both host1 and host2", *restore)
    assert not cluster.vms()
    stale.unlink()
    cluster.run(*restore)
    assert db.check() == "host2"

    cluster.run("backup", "/srv/vms/night.backup", "--overwrite")
    cluster.run("vm", "stop", "db", "--force", "--wait")
    cluster.run("vm", "remove", "db", "--wait")
    stale.write_bytes(former)
    lab.off("host2")
    cluster.wait_node("host2", "offline", 2 * PATIENCE)
    refused(cluster, "not started: host2", *restore)
    refused(cluster, "its disk is on host2", "vm", "start", "db", "host1")
    listed = cluster.run("disk", "list", "db")
    assert "host2, which is not online" in listed.stdout + listed.stderr
    lab.on("host2")
    cluster.run("vm", "start", "db")
    db.copy_hosts = ["host1"]
    assert db.check() == "host2"


@pytest.mark.hosts(2)
def test_what_cannot_move_is_refused_and_nothing_changes(lab, cluster):
    add_storage(cluster)
    db = Writer(cluster, "db")
    db.write()
    move, foreign = ("vm", "migrate", "db", "host2", "--wait"), on_host(lab, "host2", f"{OWN}/db.qcow2")
    foreign.write_text("somebody else's")
    refused(cluster, "exists there already", *move)
    cluster.wait_settled()
    assert foreign.read_text() == "somebody else's"
    foreign.unlink()
    lab.exec("host1", "qemu-img", "create", "-u", "-f", "qcow2", "-F", "qcow2", "-b", "db.qcow2", f"{OWN}/overlay", "8M")
    refused(cluster, f"is a backing file of {OWN}/overlay", *move)
    on_host(lab, "host1", f"{OWN}/overlay").unlink()

    lab.exec("host2", "mount", "-n", "-t", "tmpfs", "-o", "size=64k", "tmpfs", OWN)
    refused(cluster, "disks need", "vm", "migrate", "db", "--dry-run")
    refused(cluster, "disks need", *move)
    lab.exec("host2", "umount", "-nl", OWN)

    refused(cluster, "only a live migration", *move, "--save")
    db.move("host2")

    cluster.run("vm", "stop", "db", "--force", "--wait")
    refused(cluster, "is not shared", "vm", "start", "db", "host1")
    lab.exec("host2", "qemu-img", "snapshot", "-c", "internal", f"{OWN}/db.qcow2")
    cluster.run("vm", "start", "db", "--wait")
    refused(cluster, "has internal snapshots", "vm", "migrate", "db", "--wait")
    forecast = cluster.json("what-if", "drain", "host2")
    assert forecast["vms_stuck"] == 1 and "has internal snapshots" in forecast["vms"][0]["reason"]
    assert db.check() == "host2"
    lab.exec("host2", "sh", "-ec", "mkdir -p /etc/hvcluster; cd /etc/hvcluster; echo '#!/bin/sh' >update; chmod 755 update")
    dry = cluster.run("roll", "host2", "--dry-run", check=False)
    assert dry.returncode and "has internal snapshots" in " ".join((dry.stdout + dry.stderr).split()), dry

    (lab.shared / "both").mkdir()
    cluster.run("storage", "add", "both", "/srv/vms/both", "--local")
    Writer(cluster, "web", "/srv/vms/both/web.qcow2")
    refused(cluster, "in fact shared", "vm", "migrate", "web", "host2", "--wait")
    assert (lab.shared / "both/web.qcow2").exists()


def test_the_forecast_of_a_drain_knows_which_host_has_room_for_the_disks(lab, cluster):
    add_storage(cluster)
    Writer(cluster, "db")

    def forecast():
        [vm] = cluster.json("what-if", "drain", "host1")["vms"]
        return vm
    wait_until(lambda: forecast()["change"] == "migrated", PATIENCE, "the hosts accept migrations")
    first = forecast()["to"]
    [second] = {"host2", "host3"} - {first}
    wait_until(lambda: cluster.run("vm", "migrate", "db", second, "--dry-run", check=False).returncode == 0, PATIENCE, "both do")
    lab.exec(first, "mount", "-n", "-t", "tmpfs", "-o", "size=64k", "tmpfs", OWN)
    assert forecast()["to"] == second
    lab.exec(second, "mount", "-n", "-t", "tmpfs", "-o", "size=64k", "tmpfs", OWN)
    assert forecast()["change"] == "stuck" and "disks need" in forecast()["reason"]
    lab.exec(second, "umount", "-n", "-l", OWN)
    cluster.run("node", "drain", "host1", "--wait")
    assert lab.guests() == {"db": [second]}


@pytest.mark.hosts(2)
def test_a_created_vm_moves_with_its_folder_and_seed(lab, cluster):
    add_storage(cluster)
    (lab.shared / "key.pub").write_text(KEY)
    lab.exec("host2", "qemu-img", "create", "-f", "qcow2", "/srv/vms/image.qcow2", "4M")
    cluster.run("set", "vm_folder", OWN)
    cluster.run("vm", "create", "web", "--memory", "32M", "--image", "/srv/vms/image.qcow2", "--ssh-key", "/srv/vms/key.pub", "--wait",
                host="host2")
    cluster.run("disk", "add", "web", "8G")
    made = files(lab, "host2")
    [seed] = [f"{OWN}/{file}" for file in made if file.endswith("seed.iso")]
    data = on_host(lab, "host2", seed).read_bytes()
    cluster.run("vm", "migrate", "web", "--wait")
    cluster.wait_settled()
    assert (files(lab, "host1"), files(lab, "host2")) == (made, [])
    assert on_host(lab, "host1", seed).read_bytes() == data
    assert sum(on_host(lab, "host1", f"{OWN}/{file}").stat().st_blocks for file in made) * 512 < 20 << 20, "the disks stay thin"

    cluster.host = "host2"
    cluster.run("vm", "stop", "web", "--force", "--wait")
    cluster.run("disk", "remove", "web", "vdb", "--delete")
    on_host(lab, "host1", f"{OWN}/only.iso").write_bytes(data)
    cluster.run("media", "insert", "web", "own:only.iso")
    cluster.run("media", "eject", "web")
    assert "other hosts have their own images" in cluster.run("image", "list").stdout
    assert "removed on host1" in cluster.run("image", "remove", "own:only.iso", "--yes", host="host1").stdout
    cluster.run("vm", "clone", "web", "twin", "--wait")
    cluster.run("vm", "start", "twin", "--wait")
    assert lab.guests() == {"twin": ["host1"]}
    cluster.run("vm", "stop", "twin", "--force", "--wait")
    for name in "web", "twin":
        cluster.run("vm", "remove", name, "--delete-disks", "--yes", "--wait")
    assert files(lab, "host1") == files(lab, "host2") == []


@pytest.mark.hosts(2)
def test_nvram_and_tpm_move_and_backups_stay_right(lab, cluster):
    add_storage(cluster)
    variables = bytes(range(256)) * 512
    on_host(lab, "host1", f"{OWN}/db.fd").write_bytes(variables)
    for host in lab.hosts:
        lab.exec(host, "install", "-d", "-o", "tss", "-g", "tss", "/var/lib/swtpm-localca")
    db = Writer(cluster, "db", edit=lambda xml: xml.replace("</loader>", f"</loader><nvram>{OWN}/db.fd</nvram>")
                .replace("type='rom'", "type='pflash'").replace("</devices>", f"{TPM}</devices>"))
    tpm = f"/var/lib/libvirt/swtpm/{cluster.vms()['db']['uuid']}/tpm2/tpm2-00.permall"
    key, backups = tpm_key_in(on_host(lab, "host1", tpm)), Backups(cluster)
    backups.take("db")
    for host in "host2", "host1":
        db.move(host)
        db.write()
        same = backups.disk(backups.take("db")) == db.data
        assert same
    cluster.run("vm", "pause", "db", "--wait")      # so that QEMU never writes these files at the target
    cluster.run("vm", "migrate", "db", "--wait")
    cluster.run("vm", "stop", "db", "--force", "--wait")
    for host in "host2", "host1":
        if host == "host1":
            cluster.run("vm", "stop", "db", "--force", "--wait")
            on_host(lab, host, tpm).unlink(missing_ok=True)
            cluster.run("vm", "migrate", "db", "--wait")
        assert "TPM" not in cluster.run("vm", "start", "db", "--wait").stderr
        assert db.check() == host
        assert on_host(lab, host, f"{OWN}/db.fd").read_bytes() == variables
        assert tpm_key_in(on_host(lab, host, tpm)) == key
        db.write()
        same = backups.disk(backups.take("db")) == db.data
        assert same
    assert "not copied" not in cluster.run("events").stdout


def test_a_cancel_leaves_nothing_and_a_lost_host_is_waited_for(lab, cluster):
    add_storage(cluster)
    db = Writer(cluster, "db", options=["--full"])
    wait_until(lambda: cluster.vms()["db"]["protection"] == "unprotected", PATIENCE, "the VM is called unprotected")
    assert "not shared" in cluster.vms()["db"]["protection_reason"]
    db.write()
    hold = Hold(lab, "db", "host1", "host2", "Perform")
    operation = cluster.json("vm", "migrate", "db", "host2")["op"]
    hold.until_there()
    assert files(lab, "host2") == ["db.qcow2"]
    cluster.run("op", "cancel", operation)
    assert db.check() == "host1"

    cluster.run("vm", "migrate", "db", "host2")
    hold.until_there()
    db.write()      # the disk has been copied by now
    assert db.check() == "host2"
    lab.off("host2")
    wait_until(lambda: cluster.vms()["db"]["state"] == "blocked", 2 * PATIENCE, "the VM waits for its host")
    lab.on("host2")
    assert db.check() == "host2"


@pytest.mark.hosts(2)
def test_a_target_that_fills_up_after_the_first_pass_gets_no_vm(lab, cluster):
    add_storage(cluster)
    lab.exec("host2", "mount", "-n", "-t", "tmpfs", "-o", "size=80m", "tmpfs", OWN)
    db = Writer(cluster, "db", options=["--full"], edit=lambda xml: xml.replace("cache='none'", "cache='writeback'"))
    hold = Hold(lab, "db", "host1", "host2", "Perform")
    cluster.run("vm", "migrate", "db", "host2")
    hold.until_there()
    lab.exec("host2", "cp", "/dev/zero", f"{OWN}/filler", check=False)
    db.write()
    assert db.check() == "host1"
    assert lab.exec("host2", "ls", OWN).stdout.split() == ["filler"]
    assert len(boots(lab, "db")) == 1


@pytest.mark.hosts(2)
def test_a_roll_and_moves_between_local_and_shared_storage(lab, cluster):
    add_storage(cluster)
    db = Writer(cluster, "db")
    db.write()
    for host in lab.hosts:
        write_program(lab, host, "")
    cluster.run("roll", "--wait")
    assert db.check() == "host1" and "migrating" in cluster.run("events").stdout
    cluster.run("storage", "add", "vms", "/srv/vms")
    for storage, host in ("vms", "host2"), ("own", "host1"):
        cluster.wait_settled()
        cluster.run("disk", "move", "db", "vda", storage, "--force", "--wait")
        db.disks = list(files_of(cluster.run("vm", "show", "db", "--xml").stdout).values())
        db.move(host)
    assert len(boots(lab, "db")) == 1


@pytest.mark.hosts(2)
def test_clones_move_and_a_dead_hosts_vm_is_restored_elsewhere(lab, cluster):
    add_storage(cluster)
    cluster.run("set", "vm_folder", OWN)
    db, backups = Writer(cluster, "db"), Backups(cluster)
    db.write()
    cluster.host = "host2"
    cluster.run("vm", "clone", "db", "model", "--live", "--wait")
    cluster.run("vm", "template", "model")
    cluster.run("vm", "clone", "model", "thin", "--wait")
    cluster.run("vm", "start", "thin", "--wait")
    cluster.run("disk", "move", "thin", "vda", "own", "--force", "--wait")
    cluster.run("vm", "migrate", "thin", "host2", "--wait")
    cluster.wait_settled()
    assert not [file for file in files(lab, "host1") if "thin" in file]

    backups.take("db")
    lab.off("host1")
    wait_until(lambda: cluster.vms()["db"]["state"] == "blocked", 2 * PATIENCE, "the VM waits for its host")
    cluster.run("vm", "restore", "db", "--replace", "--yes", "--start", "--wait")
    assert db.host() == "host2"
    same = [backups.disk(backups.take(name)) == db.data for name in ("db", "thin")]
    assert all(same)


@pytest.mark.hosts(2)
def test_a_restore_goes_to_the_host_of_a_local_disk_that_stays(lab, cluster):
    add_storage(cluster)
    cluster.run("backups", "target", "add", "nas", "/srv/vms/nas")
    cluster.run("vm", "create", "db", "--memory", "32M", "--disk", "8M", "--disk", "8M", "--storage", "own", "--stopped", "--wait",
                host="host2")
    cluster.run("vm", "set", "db", "backup_skip=vdb")
    cluster.run("vm", "backup", "db", "--target", "nas", "--wait")
    cluster.run("vm", "restore", "db", "--replace", "--yes", "--start", "--wait", host="host1")
    assert cluster.vms()["db"]["node"] == "host2"
    cluster.run("vm", "remove", "db", "--stop", "--wait")
    assert "only host2 has" in cluster.run("vm", "restore", "db", "--force", host="host1", check=False).stderr
    cluster.run("vm", "restore", "db", "--start", "--wait", host="host2")


def migrate_and_kill(db, actor, phase, cut):
    lab, source = db.lab, db.host()
    target = "host2" if source == "host1" else "host1"
    side, what = actor.split()
    victim = source if side == "source" else target
    hold = Hold(lab, db.name, source, target, phase)
    command = lab.start("host3", "hvcluster", "vm", "migrate", db.name, target, "--wait", stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    try:
        hold.until_there()
        if phase == "Perform":
            db.write(source)
        if what == "power":
            cut(victim)
        else:
            pids = qemus(lab, victim, db.name) if what == "QEMU" else processes(lab, victim, what)
            assert pids
            send(pids, signal.SIGKILL)
    finally:
        hold.let_go()
        print(actor, phase, command.communicate(timeout=240)[0].strip().splitlines()[-2:], flush=True)
    if what == "power":
        wait_until(lambda: db.cluster.nodes()[victim]["state"] in ("offline", "lost"), 2 * PATIENCE, f"{victim} is missed")
        lab.on(victim)
        db.cluster.wait_node(victim, "online", 2 * PATIENCE)


def kill_in_phase(db, actor, phase, cut):
    db.write()
    try:
        migrate_and_kill(db, actor, phase, cut)
    except Missed:
        db.check()
        migrate_and_kill(db, actor, phase, cut)


@pytest.mark.parametrize("actor", [pytest.param(actor, id=actor.replace(" ", "-")) for actor in ACTORS if " " in actor])
def test_no_death_in_any_phase_loses_a_write(lab, cluster, actor):
    cluster.host = "host3"
    allow_slow_restarts(cluster)
    for setting in "fence_window_s", "quarantine_fences":
        cluster.run("set", setting, "0")
    add_storage(cluster)
    for host in lab.hosts:
        install_hook(lab, host)
    db = Writer(cluster, "db", options=["--full"])
    for phase in (phase for phase in PHASES if (actor, phase) not in NOBODY):
        kill_in_phase(db, actor, phase, lab.off)
        db.check()


@pytest.mark.hosts(2)
def test_the_host_of_a_moved_disk_is_named_and_no_other_is_asked_to_have_it(lab, cluster):
    add_storage(cluster)
    cluster.run("vm", "create", "db", "--memory", "32M", "--disk", "8M", "--folder", "/srv/vms", "--stopped", "--wait")
    said = cluster.run("disk", "move", "db", "all", "own", "--force", "--wait").stdout
    [host] = [host for host in lab.hosts if files(lab, host)]
    assert f"its local disks are on {host}" in said
    cluster.run("vm", "start", "db", "--wait")
    cluster.wait_settled()
    assert "host-unfit" not in cluster.run("check", check=False).stdout
