"""Our units under a real systemd: what a host's own shutdown does to its VMs."""

import json

import pytest

from api import Api
from labkit import PATIENCE, wait_until
from machines import add_guests, assert_nobody_was_reset, bring, by_hand, install
from support import assert_once, boots, names

pytestmark = [pytest.mark.machines, pytest.mark.plain]


def placed(cluster, name, host):
    return wait_until(lambda: cluster.vms()[name]["node"] == host and cluster.vms()[name]["state"] == "running", PATIENCE,
                      f"{name} runs on {host}")


def known_boot(lab, cluster, host):
    """The boot id by which the cluster tells a reboot from a restart of clusterd. It is the machine's own."""
    known = cluster.nodes()[host]["boot_id"]
    assert known == lab.exec(host, "cat", "/proc/sys/kernel/random/boot_id").stdout.strip()
    return known


def journal(lab, *matches):
    lines = lab.exec("host1", "journalctl", "--quiet", "--output=json", "--unit=clusterd", *matches).stdout.splitlines()
    return [json.loads(line) for line in lines]


def assert_journal_has_fields(lab, vm):
    """After the VM has moved to host2, and host3 has gone down."""
    arrived = journal(lab, f"HVCLUSTER_VM={vm}", "HVCLUSTER_TO=running", "HVCLUSTER_NODE=host2")[-1]
    assert (arrived["HVCLUSTER_KIND"], arrived["PRIORITY"], arrived["SYSLOG_IDENTIFIER"]) == ("vm", "5", "clusterd")
    assert arrived["MESSAGE"] == f"vm {vm}: {arrived['HVCLUSTER_FROM']} -> running: {arrived['HVCLUSTER_CAUSE']}"
    off = wait_until(lambda: journal(lab, "HVCLUSTER_KIND=node", "HVCLUSTER_NODE=host3", "HVCLUSTER_TO=offline"), PATIENCE, "the event")
    assert "HVCLUSTER_VM" not in off[-1]
    assert journal(lab, "SYSLOG_IDENTIFIER=hypervisord", "_TRANSPORT=journal")


def assert_packaged_mail_program_works(lab, cluster):
    lab.exec("host1", "sh", "-ec", r"""
        printf '#!/bin/sh\ncat >/root/mail\n' >/root/sendmail; chmod +x /root/sendmail
        mkdir -p /etc/hvcluster/alerts.d; cd /etc/hvcluster/alerts.d
        echo SENDMAIL=/root/sendmail >mail.conf; ln -s /usr/libexec/hvcluster/alerts/mail .""")
    cluster.run("alert", "test", host="host1")
    assert "notice: test sent" in lab.exec("host1", "cat", "/root/mail").stdout


@pytest.mark.telling
def test_reboot_and_power_off_with_vms(lab):
    """Typed on the host itself: its VMs leave live before libvirt-guests or systemd ends them, and nobody is fenced."""
    guests = names(2)
    install(lab, *lab.hosts)
    cluster = by_hand(lab)
    cluster.protect()
    cluster.run("set", "node_shutdown", "migrate")
    add_guests(lab, cluster, guests)
    for name, host in zip(guests, ("host2", "host3")):
        bring(cluster, name, host)

    # Whether a guest loses serial output without this depends on how long its migration takes.
    outlasting = lab.exec("host2", "systemctl", "show", "--value", "--property=After", "clusterd").stdout.split()
    assert {"virtlogd.service", "virtlockd.service"} <= set(outlasting)

    first_boot = known_boot(lab, cluster, "host2")
    lab.exec("host2", "systemctl", "reboot", check=False)
    wait_until(lambda: len(lab.seen_off("host2")) == 1, PATIENCE, "host2 goes down")
    cluster.wait_node("host2", "online")
    placed(cluster, guests[0], "host2")
    assert known_boot(lab, cluster, "host2") != first_boot
    lab.exec("host3", "systemctl", "poweroff", check=False)
    wait_until(lambda: lab.run("power", "host3").strip() == "off", PATIENCE, "host3 is off")
    cluster.wait_node("host3", "offline")
    assert_once(lab, cluster, guests)
    assert [len(boots(lab, name)) for name in guests] == [1, 1], "they moved live"
    assert_nobody_was_reset(lab)
    assert_journal_has_fields(lab, guests[0])
    assert_packaged_mail_program_works(lab, cluster)


def test_the_api_runs_in_its_own_unit(lab):
    def shown(host, name):
        return lab.exec(host, "systemctl", "show", "--value", f"--property={name}", "hvcluster-api").stdout.strip()

    install(lab, *lab.hosts)
    cluster = by_hand(lab)
    assert shown("host1", "ActiveState") == "inactive"
    api = Api(cluster)
    viewer = api.client(api.token("eye", "viewer"))
    assert len(viewer.get("/v1/hosts").json()["nodes"]) == 3
    status = lab.exec("host1", "cat", f"/proc/{shown('host1', 'MainPID')}/status").stdout
    assert "Uid:\t0" not in status and "CapEff:\t0000000000000000" in status and "Seccomp:\t2" in status

    daemon = shown("host1", "MainPID")
    lab.exec("host1", "systemctl", "restart", "clusterd")
    wait_until(lambda: viewer.get("/v1/hosts").status == 200, PATIENCE, "the API answers again")
    assert shown("host1", "MainPID") == daemon
    cluster.wait_settled()
    cluster.run("api", "disable")
    wait_until(lambda: all(shown(host, "ActiveState") == "inactive" for host in lab.hosts), PATIENCE, "the daemons have stopped")
