"""The first steps of doc/guide/replicas.md, typed at two sites."""

import re

import pytest

from labkit import PATIENCE
from machines import Reader


@pytest.mark.telling
def test_from_two_clusters_to_a_test_failover(sites):
    at = {"hamburg": sites.east, "berlin": sites.west}
    sites.east.add_tiny("web1")
    reader = Reader(None, "doc/guide/replicas.md", {})
    commands = reader.commands("replica")
    assert len(commands) <= 5
    tested = False
    for site, command in commands:
        said = at[site].lab.exec("host1", "bash", "-c", reader.here(command), timeout=2 * PATIENCE).stdout
        token = re.search(r"hvcluster site pair (\S+)", said)
        if token:
            reader.words["TOKEN"] = token[1]
        for name in sites.east.sites():
            reader.words["berlin"] = name
        tested = tested or sites.west.vms().get("web1-test", {}).get("state") == "running"
    assert tested and "web1-test" not in sites.west.vms()
    assert sites.west.wait_replica("web1", role="copy", state="ok")["tested_wall_ms"]
    assert sites.east.vms()["web1"]["state"] == "running"
