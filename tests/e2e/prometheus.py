"""A real Prometheus with the shipped rules, and a node_exporter for each of some hosts; all on the loopback of the lab's host1."""

import json
import re
import subprocess
import urllib.parse
from pathlib import Path

from labkit import PATIENCE, wait_until

MONITORING = Path(__file__).resolve().parents[2] / "monitoring"
ADDRESS = "127.0.0.1:9090"
FOLDER = "/srv/vms/metrics"


class Prometheus:
    def __init__(self, lab, hosts):
        self.lab = lab
        self.folder = lab.shared / "metrics"
        self.processes = []
        targets = []
        for port, host in enumerate(hosts, 9101):
            (self.folder / host).mkdir(parents=True)
            targets.append({"targets": [f"127.0.0.1:{port}"], "labels": {"instance": host}})
            self._start("prometheus-node-exporter", f"--web.listen-address=127.0.0.1:{port}", "--web.disable-exporter-metrics",
                        "--collector.disable-defaults", "--collector.textfile", f"--collector.textfile.directory={FOLDER}/{host}")
        (self.folder / "alerts.yml").write_text((MONITORING / "alerts.yml").read_text())
        (self.folder / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "rule_files": ["alerts.yml"],
            "scrape_configs": [{"job_name": "node", "static_configs": targets}]}))
        self._start("prometheus", f"--config.file={FOLDER}/prometheus.yml", "--storage.tsdb.path=/tmp/prometheus",
                    f"--web.listen-address={ADDRESS}")

    def _start(self, *words):
        self.processes.append(self.lab.start("host1", *words, "--log.level=warn"))

    def stop(self):
        self.lab.off("host1")
        for process in self.processes:
            process.wait(PATIENCE)

    def sample(self, host, pattern):
        """Does the timer's work until the metrics match; returns their text, which promtool has accepted."""
        def match():
            self.lab.exec(host, "hvcluster", "metrics", "--output", f"{FOLDER}/{host}/hvcluster.prom")
            return re.search(f"^hvcluster_{pattern}$", (self.folder / host / "hvcluster.prom").read_text(), re.MULTILINE)

        text = wait_until(match, PATIENCE, f"{pattern} on {host}").string
        subprocess.run(["promtool", "check", "metrics"], input=text, text=True, check=True)
        return text

    def query(self, expression):
        """The series of an instant query; none while Prometheus starts, or if it refuses the query."""
        url = f"http://{ADDRESS}/api/v1/query?query={urllib.parse.quote(expression)}"
        done = self.lab.exec("host1", "busybox", "wget", "-Y", "off", "-qO-", url, check=False)
        return json.loads(done.stdout)["data"]["result"] if done.returncode == 0 else []
