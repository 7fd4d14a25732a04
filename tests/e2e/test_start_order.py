"""An `after` rule that waits for a real guest agent."""

import pytest

from labkit import PATIENCE, Cluster, wait_until

BOOT = 240      # seconds that a guest may take to boot and its agent to answer, on a busy machine


@pytest.mark.hosts(1)
def test_a_vm_starts_when_the_other_guest_is_ready(lab):
    cluster = Cluster(lab)

    def events(name):
        return [event for event in cluster.json("events", "-n", 200)["events"] if event["object"] == f"vm {name}"]

    for path in lab.mkguest("db", options=("--agent",)) + lab.mkguest("app", "web", tiny=True):
        cluster.run("vm", "add", path, "--stopped")
    cluster.run("rule", "add", "app-db", "after", "app", "db", "--agent", "--limit", 2 * BOOT)
    assert "until the limit" in cluster.run("rule", "add", "web-app", "after", "web", "app", "--agent", "--limit", 2, "--soft").stderr
    assert f"agent, limit {2 * BOOT} s" in cluster.run("rule", "list").stdout

    cluster.run("vm", "start", "db", "--wait")
    cluster.run("vm", "start", "app")
    cluster.run("vm", "start", "web")
    assert "its guest agent has not answered" in cluster.run("vm", "explain", "app").stdout
    cluster.wait_running(["app"], timeout=BOOT)
    lab.exec("host1", "virsh", "-q", "qemu-agent-command", "db", '{"execute":"guest-ping"}')
    cluster.wait_running(["web"])
    assert [[event["to"] for event in events(name)].count("limit reached") for name in ("app", "web")] == [0, 1]

    cluster.run("backup", "/root/backup")
    rules = cluster.json("rule", "list")["rules"]
    cluster.run("rule", "remove", "app-db")
    cluster.run("restore", "/root/backup", "--yes")
    wait_until(lambda: cluster.json("rule", "list")["rules"] == rules, PATIENCE, "the rule is restored as it was")
