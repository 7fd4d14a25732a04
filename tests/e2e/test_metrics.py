"""Metrics, alert rules and the dashboard's queries with the real node_exporter and Prometheus; the timer under a real systemd."""

import json
import re

import pytest

from labkit import PATIENCE, wait_until
from machines import install, install_from_debian
from prometheus import MONITORING, Prometheus
from support import add_guests

SURVIVORS = ["host1", "host2"]


@pytest.fixture
def prometheus(lab):
    made = Prometheus(lab, SURVIVORS)
    yield made
    made.stop()


def assert_names_agree(text):
    """The manual has every metric, and the rules and the dashboard use no other."""
    names = set(re.findall(r"# TYPE hvcluster_(\w+)", text)) | {"quorum_device_voting"}  # the lab has no witness
    assert names <= set(re.findall(r"`(\w+)`", (MONITORING.parent / "doc/reference/monitoring.md").read_text()))
    for file in ("alerts.yml", "dashboard.json"):
        assert set(re.findall(r"hvcluster_(\w+)", (MONITORING / file).read_text())) <= names


def assert_dashboard_shows(prometheus, expected):
    """Every query has data; `expected` has the sorted values of some panels."""
    dashboard = json.loads((MONITORING / "dashboard.json").read_text())
    metric, label = re.fullmatch(r"label_values\((\w+), (\w+)\)", dashboard["templating"]["list"][1]["query"]).groups()
    name = wait_until(lambda: prometheus.query(metric), PATIENCE, "the cluster's name")[0]["metric"][label]
    assert set(expected) <= {panel["title"] for panel in dashboard["panels"]}

    def shows(title, expression):
        values = sorted(float(series["value"][1]) for series in prometheus.query(expression))
        return values and values == expected.get(title, values)

    for panel in dashboard["panels"]:
        for target in panel["targets"]:
            expression = target["expr"].replace("$cluster", name).replace("$__range", "1h")
            wait_until(lambda: shows(panel["title"], expression), PATIENCE, f"{panel['title']}: {expression}")


def test_a_power_cut_fires_node_lost(lab, prometheus, cluster):
    add_guests(lab, cluster, ["web", "pinned"], on="host3")
    prometheus.sample("host1", "health_status{.*} 0")
    cluster.run("rule", "add", "pin", "nodes", "pinned", "host3")
    for host in SURVIVORS:
        assert_names_agree(prometheus.sample(host, "vms_unprotected{.*} 1"))
    wait_until(lambda: prometheus.query("sum(hvcluster_active) == 2"), PATIENCE, "both hosts are scraped")
    assert prometheus.query('absent(ALERTS{alertname="HvclusterNodeLost"})')

    # No sample is taken before the fencing is over.
    lab.off("host3")
    cluster.wait_node("host3", "offline")
    for host in SURVIVORS:
        cluster.wait_running(["web"], host=host)
        prometheus.sample(host, "vms_down{.*} 1")
    [alert] = wait_until(lambda: prometheus.query('ALERTS{alertname="HvclusterNodeLost", alertstate="firing"}'), PATIENCE, "the alert")
    assert alert["metric"]["node"] == "host3"
    wait_until(lambda: prometheus.query("abs(time() - hvcluster_node_last_loss_timestamp_seconds) < 300"), PATIENCE, "the time of the loss")
    assert_dashboard_shows(prometheus, {"Health": [2], "Hosts online": [2], "Hosts to spare": [0], "VMs running": [1], "VMs down": [1],
                                        "Failovers in range": [1], "Hosts": [0, 0, 3], "VMs without a backup job": [2]})

    lab.off("host2")
    assert "hvcluster_node_" not in prometheus.sample("host1", "quorate{.*} 0")
    lab.signal("host1", "clusterd", "STOP")
    assert "cluster=" not in prometheus.sample("host1", "up 0")


@pytest.mark.machines
@pytest.mark.plain
@pytest.mark.hosts(2)
def test_the_timer_follows_the_exporter(lab):
    """host1 gets the exporter before hvcluster, host2 after it."""
    def timer(host):
        return lab.exec(host, "systemctl", "is-active", "hvcluster-metrics.timer", check=False).stdout.strip()

    def served(host):
        return lab.exec(host, "curl", "-s", "--noproxy", "*", "http://127.0.0.1:9100/metrics", check=False).stdout

    install_from_debian(lab, ["prometheus-node-exporter"], "host1")
    install(lab, *lab.hosts)
    assert [timer(host) for host in lab.hosts] == ["active", "inactive"]
    install_from_debian(lab, ["prometheus-node-exporter"], "host2")
    assert timer("host2") == "active"
    lab.exec("host1", "hvcluster", "init", "lab", "--yes", timeout=180)
    wait_until(lambda: "\nhvcluster_active 1\n" in served("host1"), PATIENCE, "metrics of the new cluster", step=1)
    lab.exec("host1", "systemctl", "restart", "prometheus-node-exporter")
    lab.exec("host1", "systemctl", "stop", "clusterd")
    wait_until(lambda: "\nhvcluster_up 0\n" in served("host1"), PATIENCE, "the stopped clusterd", step=1)
    assert "hvcluster_up" not in wait_until(lambda: served("host2"), PATIENCE, "the exporter"), "host2 is in no cluster"
    for host in lab.hosts:
        assert lab.exec(host, "journalctl", "-q", "-u", "hvcluster-metrics.service").stdout == ""
    lab.exec("host1", "apt-get", "-q", "-y", "remove", "hvcluster")
    assert timer("host1") == "inactive" and "hvcluster_up" not in served("host1")
