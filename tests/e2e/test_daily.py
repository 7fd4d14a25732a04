"""Commands of every day, as a script meets them."""

import pytest

from labkit import PATIENCE, Cluster, Lab, wait_until
from support import add_guests


@pytest.mark.hosts(2)
def test_answers_say_what_has_happened(lab: Lab, cluster: Cluster) -> None:
    add_guests(lab, cluster, ["web", "db"], on="host2")
    answer = cluster.json("vm", "start", "web", "--wait")
    assert (answer["object"], answer["changed"]) == ("web", False)
    assert cluster.json("set", "migrate_parallel=1", "stop_timeout_s=40")["changed"]
    assert [each["value"] for each in cluster.json("settings", "migrate_parallel")["settings"]] == ["1"]
    assert "1 VMs" not in cluster.run("events").stdout

    cluster.run("node", "drain", "host2", "--wait")
    cluster.run("node", "resume", "host2", "--wait")
    assert {(vm["node"], vm["state"]) for vm in cluster.vms().values()} == {("host2", "running")}
    assert {event["object"] for event in cluster.json("events", "--vm", "web", "--since", "1h")["events"]} == {"vm web"}

    cluster.run("vm", "stop", "db", "--grace", "1", "--wait", "--timeout", "60")
    assert cluster.json("vm", "set", "db", "priority=5", "vcpus=2")["changed"]
    disk = cluster.json("disk", "add", "db", "1M", "file=/srv/vms/db-data.qcow2")["disk"]
    shown = cluster.json("vm", "show", "db")
    assert disk in shown["drives"] and disk["source"] == "/srv/vms/db-data.qcow2"
    assert {"key": "priority", "value": "5"} in shown["changed_attributes"] and shown["resources"]["vcpus"] == 2
    text = cluster.run("vm", "show", "db").stdout
    assert disk["source"] in text and "failback" not in text, text

    cluster.run("vm", "remove", "db", "--delete-disks", "--yes", "--wait")
    wait_until(lambda: "db" not in cluster.vms(), PATIENCE, "the removal")
    [removed] = [event for event in cluster.json("events", "--vm", "db")["events"] if event["to"] == "removed"]
    assert "requested by" not in removed["cause"], "that would be the user who has stopped the VM"

    cluster.run("vm", "set", "web", "managed=off")
    xml = cluster.run("vm", "show", "web", "--xml").stdout
    cluster.run("vm", "remove", "web", "--wait")
    assert "found running, and taken over" in lab.exec("host1", "hvcluster", "vm", "add", "-", "--wait", stdin=xml).stdout


@pytest.mark.hosts(2)
def test_a_restart_applies_what_waits_and_a_host_tells_its_facts(lab: Lab, cluster: Cluster) -> None:
    add_guests(lab, cluster, ["web", "db"], on="host2")
    assert "next start" in cluster.run("vm", "set", "web", "boot=network,disk").stdout
    assert cluster.json("vm", "restart", "web", "--wait")["operation"]["ended"]
    assert "a reboot does not apply" not in cluster.run("vm", "reboot", "web").stderr
    cluster.run("vm", "stop", "db", "--wait")
    assert "only a running VM" in cluster.run("vm", "restart", "db", check=False).stderr
    assert [vm["name"] for vm in cluster.json("vm", "restart", "--all", "--grace", "5", "--wait")["vms"]] == ["web"]
    assert (cluster.vms()["web"]["state"], cluster.vms()["web"]["node"]) == ("running", "host2")

    facts = cluster.json("host", "show", "host2")["facts"]
    assert all(facts[key] for key in ("address", "kernel", "qemu", "libvirt", "system", "uptime_s")), facts
    assert facts["updates"] is None and not facts["reboot_needed"], "a lab host has no list of packages"
    lab.exec("host2", "sh", "-ec", "mkdir -p /var/lib/dpkg /var/lib/apt/lists; touch /var/lib/dpkg/status /run/reboot-required")
    wait_until(lambda: "updates: none" in cluster.run("host", "show", "host2").stdout, PATIENCE, "apt's count")
    assert cluster.json("host", "show", "host2")["facts"]["reboot_needed"]
    lab.off("host2")
    assert cluster.json("host", "show", "host2")["facts"] is None


@pytest.mark.hosts(2)
def test_a_changed_fence_device_keeps_its_password(cluster: Cluster) -> None:
    [before] = cluster.json("fence", "list", "host2")["devices"]
    cluster.run("fence", "set", "host2", before["device"], "--delay", "2", "-o", "login_timeout=9")
    [after] = cluster.json("fence", "list", "host2")["devices"]
    assert after["delay_s"] == 2 and after["options"] == before["options"] + [{"key": "login_timeout", "value": "9"}]
    cluster.run("fence", "test", "host2")


def test_a_restart_outlasts_the_loss_of_the_vms_host(lab: Lab, cluster: Cluster) -> None:
    add_guests(lab, cluster, ["web"], on="host3", options=["--deaf"])
    cluster.run("vm", "restart", "web", "--grace", "10m", host="host3")
    lab.off("host3")
    wait_until(lambda: (vm := cluster.vms()["web"])["state"] == "running" and vm["node"] != "host3", PATIENCE, "web's next run")
    line = cluster.json("op", "history", "--vm", "web")["actions"][0]
    assert (line["action"], line["user"], line["result"]) == ("vm restart", "root@host3", "done")
