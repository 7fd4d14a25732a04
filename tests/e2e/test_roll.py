"""hvcluster roll: with hosts' own programs in the lab, and with apt and real reboots on machines."""

import json
import subprocess

import pytest

import machines
from apt_repository import make_package
from labkit import PATIENCE, Cluster, lineage, wait_until
from support import add_guests, assert_alive, assert_once, boots, names, restart_daemon

PROGRAM = "/etc/hvcluster/update"


def write_program(lab, host, body):
    lab.exec(host, "sh", "-ec", f"mkdir -p /etc/hvcluster; cat >{PROGRAM}.new; chmod 755 {PROGRAM}.new; mv {PROGRAM}.new {PROGRAM}",
             stdin=f"#!/bin/sh\necho run >>/root/runs\n{body}\n")


def runs(lab):
    return [lab.exec(host, "cat", "/root/runs", check=False).stdout.count("run") for host in lab.hosts]


def refused(cluster, status, *words):
    """The command's output, on one line."""
    done = cluster.run(*words, check=False)
    assert done.returncode == status, done.stdout + done.stderr
    return " ".join((done.stdout + done.stderr).split())


def in_maintenance(cluster):
    return [name for name, node in cluster.nodes().items() if node["admin"] != "active"]


def assert_bad_programs_change_nothing(lab, cluster):
    assert "no host" in refused(cluster, 3, "roll", "host9")
    assert "host3: it has no update program" in refused(cluster, 3, "roll")
    write_program(lab, "host3", "echo one; echo 'E: broken \xff'; exit 100")
    lab.exec("host3", "chmod", "g+w", PROGRAM)
    said = refused(cluster, 4, "roll", "--dry-run")
    assert "host1 ready VMs to move: 1 live" in said and f"others than root may change {PROGRAM}" in said, said
    lab.exec("host3", "chmod", "g-w", PROGRAM)
    lab.exec("host3", "sh", "-ec", f"mv {PROGRAM} {PROGRAM}.real; mkdir -m 777 {PROGRAM}.d; ln -s ../update.real {PROGRAM}.d/link; "
                                   f"ln -s update.d/link {PROGRAM}")
    assert f"others than root may change {PROGRAM}.d" in refused(cluster, 4, "roll", "--dry-run")
    lab.exec("host3", "mv", f"{PROGRAM}.real", PROGRAM)
    assert runs(lab) == [0, 0, 0] and "draining" not in cluster.run("events", "-n", "5").stdout


@pytest.mark.telling
def test_each_host_is_updated_while_a_guest_runs(lab, cluster):
    add_guests(lab, cluster, ["web1"], on="host2")
    for host in lab.hosts:
        write_program(lab, host, "! pgrep qemu-system || exit 1" + "\ntouch /run/reboot-required" * (host == "host2"))
    said = cluster.run("roll", "--wait", timeout=4 * PATIENCE).stdout
    assert "3 of 3 hosts updated, 1 rebooted" in said, said
    assert runs(lab) == [1, 1, 1] and [len(lab.seen_off(host)) for host in lab.hosts] == [0, 1, 0]
    assert_once(lab, cluster, ["web1"])
    assert_alive(lab, ["web1"])
    assert len(boots(lab, "web1")) == 1 and not in_maintenance(cluster) and not lab.run("presses")


def test_programs_that_are_missing_hang_and_fail(lab, cluster):
    add_guests(lab, cluster, ["web1"], on="host1")
    write_program(lab, "host1", "touch /run/reboot-required")
    write_program(lab, "host2", "echo unpacking; until [ -e /root/go ]; do sleep 0.2; done")
    assert_bad_programs_change_nothing(lab, cluster)

    cluster.host = "host3"
    said = refused(cluster, 6, "roll", "--wait", "--update-timeout", "5")
    assert all(words in said for words in ("host1 reboots", "host2: after 5 s its update program still runs", "unpacking")), said
    assert len(lab.seen_off("host1")) == 1 and in_maintenance(cluster) == ["host2"]
    assert any("roll continue" in warning for warning in cluster.status()["warnings"])
    assert "still runs" in refused(cluster, 4, "roll", "continue")
    assert runs(lab) == [1, 1, 0]

    lab.exec("host2", "sh", "-c", "touch /root/go; flock /var/lib/hvcluster/update/lock rm /root/go")
    cluster.run("roll", "continue", "--update-timeout", "600")
    wait_until(lambda: cluster.json("roll", "status")["hosts"][1]["output"] == "unpacking", PATIENCE, "the program's latest line")
    restart_daemon(lab, "host2", "clusterd")
    lab.exec("host2", "touch", "/root/go")
    said = refused(cluster, 1, "roll", "status", "--wait")
    assert "host3: its update program has failed with exit status 100" in said and "E: broken" in said, said

    write_program(lab, "host3", "")
    roll = json.loads(cluster.run("roll", "continue", "--wait", "--json").stdout)
    assert [(host["state"], host["rebooted"]) for host in roll["hosts"]] == [("done", True), ("done", False), ("done", False)]
    assert runs(lab) == [1, 2, 2] and not in_maintenance(cluster)
    assert_once(lab, cluster, ["web1"])
    assert len(boots(lab, "web1")) == 1 and not lab.run("presses")


def test_a_reboot_without_updates(lab, cluster):
    add_guests(lab, cluster, ["web1"], on="host2")
    write_program(lab, "host3", "")
    assert "2 of 2 hosts rebooted" in cluster.run("roll", "host2", "host3", "--reboot", "only", "--wait").stdout
    assert [len(lab.seen_off(host)) for host in lab.hosts] == [0, 1, 1] and runs(lab) == [0, 0, 0]
    assert cluster.vms()["web1"]["node"] == "host2" and not in_maintenance(cluster)


@pytest.mark.hosts(2)
def test_two_hosts_of_which_one_loses_its_power_in_its_update(lab, cluster):
    add_guests(lab, cluster, ["web1"], on="host1")
    write_program(lab, "host1", "")
    write_program(lab, "host2", "exit 1")
    lab.exec("host2", "virsh", "create", *lab.mkguest("foreign", tiny=True))
    wait_until(lambda: "foreign, which is not the cluster's" in cluster.run("roll", "--dry-run", check=False).stdout.replace("\n", " "),
               PATIENCE, "the foreign VM is in the way")
    assert "such as foreign" in refused(cluster, 0, "roll", "--dry-run", "--restart-vms")
    lab.exec("host2", "virsh", "destroy", "foreign")
    wait_until(lambda: cluster.run("roll", "--dry-run", check=False).returncode == 0, PATIENCE, "the foreign VM is gone")

    refused(cluster, 1, "roll", "host2", "--wait")
    assert "not computed" in refused(cluster, 0, "roll", "continue", "--stop-tied-vms", "--dry-run")
    cluster.run("roll", "cancel")
    assert "has not ended well" in cluster.run("node", "resume", "host2").stderr

    write_program(lab, "host2", "[ -e /root/again ] || { touch /root/again; sleep 600; }")
    cluster.run("roll", "host2", "host1", "--reboot", "always")
    wait_until(lambda: lab.exec("host2", "test", "-e", "/root/again", check=False).returncode == 0, PATIENCE, "the program runs")
    lab.off("host2")
    cluster.wait_node("host2", "offline")
    presses = lab.run("presses")
    lab.on("host2")
    wait_until(lambda: state_of_roll(cluster)["state"] != "running", 3 * PATIENCE, "the roll ends", step=1)
    assert state_of_roll(cluster)["text"] == "2 of 2 hosts updated, 2 rebooted"
    assert runs(lab) == [1, 3] and lab.run("presses") == presses and len(boots(lab, "web1")) == 1


def offer_update(lab):
    """The machines' only source of packages has an update, which restarts the cluster's daemons as their own updates would."""
    folder = lab.shared / "repository"
    folder.mkdir()
    first = make_package(folder, "linux-image-lab", "1")    # update-apt takes it for a kernel
    make_package(folder, "linux-image-lab", "2", "echo run >>/root/runs; systemctl restart libvirtd; systemctl restart corosync; sleep 3\n"
                                                 "systemctl restart clusterd; sleep 3")
    (folder / "Packages").write_bytes(subprocess.run(["dpkg-scanpackages", "-m", "."], cwd=folder, check=True, capture_output=True).stdout)
    for host in lab.hosts:
        lab.exec(host, "sh", "-ec", "rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*; /usr/libexec/hvcluster/update-apt")
        assert lab.exec(host, "test", "-e", "/run/reboot-required", check=False).returncode, "only hvcluster was installed since the boot"
        lab.exec(host, "sh", "-ec", f"dpkg -i /srv/vms/repository/{first.name}\n"
                                    "echo 'deb [trusted=yes] file:/srv/vms/repository ./' >/etc/apt/sources.list")


def state_of_roll(cluster):
    """From whichever host is up."""
    for host in cluster.lab.hosts:
        done = cluster.run("roll", "status", "--json", host=host, check=False)
        if done.returncode == 0 and not json.loads(done.stdout)["stale"]:
            return json.loads(done.stdout)
    return {"state": "running"}


@pytest.mark.machines
@pytest.mark.plain
@pytest.mark.watchdog("1", None)
def test_apt_updates_and_reboots_three_machines_while_guests_run(lab):
    machines.install(lab, *lab.hosts)
    machines.use_lab_watchdog(lab, *lab.hosts)
    cluster = Cluster(lab)
    cluster.run("init", "lab", "--yes")
    for host in lab.hosts[1:]:
        cluster.run("join", cluster.json("token")["token"], "--yes", host=host, timeout=300)
    guests = names(3)
    machines.add_guests(lab, cluster, guests)
    for name, host in zip(guests, lab.hosts):
        machines.bring(cluster, name, host)
    wait_until(lambda: all(node["watchdog_ms"] for node in cluster.nodes().values()), PATIENCE, "each host feeds its watchdog")
    offer_update(lab)
    assert cluster.run("roll", "--dry-run", "--json").stdout.count("packages to install: 1;") == 3

    cluster.run("roll")
    wait_until(lambda: state_of_roll(cluster)["state"] != "running", 5 * PATIENCE, "the roll ends", step=2)
    roll = state_of_roll(cluster)
    assert roll["text"] == "3 of 3 hosts updated, 3 rebooted", roll
    assert all("Setting up linux-image-lab (2)" in host["output"] for host in roll["hosts"])
    assert runs(lab) == [1, 1, 1] and [len(lab.seen_off(host)) for host in lab.hosts] == [1, 1, 1]
    assert not in_maintenance(cluster)
    machines.assert_nobody_was_reset(lab)
    assert_alive(lab, guests)
    assert [len(lineage(lab.beats(name))) for name in guests] == [1, 1, 1], "one boot, in which no heartbeat is missing"

    assert "1 of 1 host updated, 0 rebooted" in cluster.run("roll", "host2", "--wait").stdout
