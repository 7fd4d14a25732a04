"""Alerts and the downtime ledger, with the shipped alert programs and receivers inside the lab."""

import json
import shutil
import subprocess
import time
from pathlib import Path

import pytest

from labkit import PATIENCE, wait_until
from support import add_guests, names, protection_events

HERE = Path(__file__).resolve().parent
ALERTS = "/etc/hvcluster/alerts.d"
INBOX = "/srv/vms/inbox"


@pytest.fixture
def inbox(lab):
    """The folder, seen from here, of a receiver on host3."""
    folder = Path(lab.run("path").strip()) / "inbox"
    shutil.copytree(HERE.parents[1] / "clusterd/alerts", folder)
    shutil.copy(HERE / "alert_receiver.py", folder)
    (folder / "sendmail").write_text(f"#!/bin/sh\ncat >>{INBOX}/mails\n")
    (folder / "sendmail").chmod(0o755)
    receiver = lab.start("host3", "/usr/bin/python3", f"{INBOX}/alert_receiver.py", "host3", INBOX, stderr=subprocess.DEVNULL)
    wait_until((folder / "posts").exists, PATIENCE, "the receiver listens")
    yield folder
    lab.off("host3")
    receiver.wait(PATIENCE)


def install(lab, cluster, **programs):
    """name=(shipped program, settings), on every host"""
    script = f"set -e; mkdir -p {ALERTS}; cd {ALERTS}\n"
    for name, (program, settings) in programs.items():
        script += f'echo "{settings}" >{name}.conf; ln -sf {INBOX}/{program} {name}\n'
    for host in lab.hosts:
        lab.exec(host, "sh", "-c", script)
    wait_until(lambda: all(listed(cluster).get(name, {}).get("nodes") == lab.hosts for name in programs), PATIENCE, "programs known")


def listed(cluster):
    return {program["name"]: program for program in cluster.json("alert", "list")["programs"]}


def posts(inbox):
    return [json.loads(line) for line in (inbox / "posts").read_text().splitlines()]


def history(cluster, name, host):
    return cluster.json("vm", "history", name, host=host)["outages"]


def test_power_cut_of_the_sending_host(lab, cluster, inbox):
    """host1 dies with two VMs, in the middle of a call."""
    guests = names(2)
    add_guests(lab, cluster, guests, on="host1")
    cluster.host = "host2"
    # The drains for that may have lasted long enough for an event about protection, whose end would be an alert.
    wait_until(lambda: protection_events(cluster)[-1:] != ["unprotected"], PATIENCE, "protected")
    assert "no host has an alert program" in cluster.run("alert", "test", check=False).stderr
    # The host that has a program first becomes its sender.
    lab.exec("host1", "sh", "-c", f"mkdir {ALERTS}; cd {ALERTS}; echo URL=http://host3:8080/hook >webhook.conf; ln -s {INBOX}/webhook")
    assert cluster.run("alert", "test", host="host1").stdout == "webhook: delivered by host1\n"
    install(lab, cluster, webhook=("webhook", "URL=http://host3:8080/hook"), mail=("mail", f"SENDMAIL={INBOX}/sendmail"))

    (inbox / "stall").touch()
    test = lab.start("host2", "hvcluster", "alert", "test", stdout=subprocess.PIPE)
    wait_until(lambda: len(posts(inbox)) == 2, PATIENCE, "host1 calls the webhook")
    cut = time.time()
    lab.off("host1")
    assert "webhook: delivered by host2" in test.communicate(timeout=PATIENCE)[0]
    wait_until(lambda: sum(post["to"] == "up" for post in posts(inbox)) == 2, PATIENCE, "both VMs are told to be up")
    back = time.time()
    wait_until(lambda: not any(program["waiting"] for program in listed(cluster).values()), PATIENCE, "all is delivered")

    got = posts(inbox)
    assert [(post["id"], post["sender"]) for post in got[:3]] == [(1, "host1"), (2, "host1"), (2, "host2")]
    assert [post["id"] for post in got[2:]] == list(range(2, len(got))), "every other alert once, in order"
    assert {"lost", "offline"} <= {post["to"] for post in got if post["object"] == "node host1"}
    for name in guests:
        assert [post["to"] for post in got if post["vm"] == name] == ["down", "up"]
        assert (inbox / "mails").read_text().count(f"error: vm {name} down\n") == 1

    cluster.run("vm", "pause", guests[0], "--wait")
    cluster.run("vm", "resume", guests[0], "--wait")
    paused, lost = outages = history(cluster, guests[0], "host2")
    assert paused["planned"] and (lost["planned"], lost["node"], lost["code"]) == (False, "host1", "NODE_LOST")
    assert cut < lost["began_wall_ms"] / 1000 < (lost["began_wall_ms"] + lost["duration_ms"]) / 1000 < back + 1
    assert {"fencing", "starting"} <= {phase["name"] for phase in lost["phases"]}
    assert "host host1 was lost" in cluster.run("vm", "history", guests[0]).stdout
    lab.on("host1")
    cluster.wait_node("host1", "online")
    cluster.wait_settled()
    for host in lab.hosts:
        assert history(cluster, guests[0], host) == outages
        row = cluster.json("report", "availability", "--since", "2020-11", host=host)["vms"][0]
        assert (row["unplanned_ms"], row["planned_ms"]) == (lost["duration_ms"], paused["duration_ms"])


def test_a_failing_webhook_is_reported_and_mail_goes_by_smtp(lab, cluster, inbox):
    install(lab, cluster, chat=("webhook", "URL=http://host3:8080/wrong"),
            mail=("mail", "SMTP_URL=smtp://host3:2525 MAIL_TO='a@lab.invalid, b@lab.invalid' MIN_SEVERITY=error"))
    failed = cluster.run("alert", "test", check=False)
    assert failed.returncode and "HTTP status 404" in failed.stderr and "mail: delivered" in failed.stdout
    assert any("alert program chat failed" in warning for warning in cluster.status()["warnings"])
    mail = (inbox / "smtp").read_text()
    assert mail.count("RCPT TO") == 2 and "notice: test sent" in mail

    install(lab, cluster, chat=("webhook", "URL=http://host3:8080/hook"))
    wait_until(lambda: listed(cluster)["chat"]["delivered"] == 1, PATIENCE, "the call is repeated")
    assert not any("alert" in warning for warning in cluster.status()["warnings"])

    lab.off("host1", "host2")
    wait_until(lambda: "error: host host3 inactive" in (inbox / "smtp").read_text(), PATIENCE, "the loss of quorum is told")


def test_the_history_survives_a_snapshot_a_blackout_and_a_lost_disk(lab, cluster):
    name, = names(1)
    add_guests(lab, cluster, [name], on="host1")
    cluster.run("vm", "pause", name, "--wait")
    cluster.run("vm", "resume", name, "--wait")
    before = history(cluster, name, "host1")
    # More entries than the log keeps, and more lines than the journal.
    lab.exec("host1", "sh", "-c", f"seq 2300 | xargs -P 8 -I N hvcluster vm set {name} priority=N", timeout=600)
    lab.off(*lab.hosts)
    time.sleep(4)  # the blackout
    shutil.rmtree(Path(lab.run("path", "host3").strip()) / "var/lib/hvcluster")
    lab.on(*lab.hosts)
    lab.run("wait-ready", PATIENCE, timeout=2 * PATIENCE)
    cluster.wait_node("host3", "online")
    wait_until(lambda: [outage["ongoing"] for outage in history(cluster, name, "host3")] == [False, False], PATIENCE, "the VM is back")
    blackout, *older = outages = history(cluster, name, "host3")
    assert older == before and not blackout["planned"] and blackout["unobserved_ms"] >= 4000
    cluster.wait_settled()
    assert history(cluster, name, "host1") == outages
    lab.exec("host3", "env", "HVCLUSTER_STATE_DIR=/var/lib/hvcluster", "hvcluster", "replay", "--local")
