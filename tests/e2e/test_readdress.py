"""The alert program readdress, called as clusterd calls it, with a real guest and its agent."""

import shutil

import pytest

from labkit import TOP, Cluster, wait_until

BOOT = 240


@pytest.mark.hosts(1)
def test_the_script_runs_once_the_agent_answers(lab):
    cluster = Cluster(lab)
    shutil.copy(TOP / "clusterd/alerts/readdress", lab.shared)
    log = lab.shared / "outcomes"
    log.touch()
    (lab.shared / "note").write_text('#!/bin/sh\necho "$1" >>/srv/vms/outcomes\n')
    (lab.shared / "note").chmod(0o755)
    (lab.shared / "scripts").mkdir()
    script = lab.shared / "scripts/web"
    script.write_text("echo 10.2.0.11 >/address\n")

    def call(vm="web", to="taken over", patience_s=BOOT):
        (lab.shared / "readdress.conf").write_text(f"SCRIPTS=/srv/vms/scripts PATIENCE_S={patience_s} LOG=/srv/vms/note\n")
        alert = ["HVCLUSTER_KIND=vm", f"HVCLUSTER_VM={vm}", f"HVCLUSTER_TO={to}"]
        return lab.exec("host1", "env", *alert, "timeout", 3, "/srv/vms/readdress")

    [path] = lab.mkguest("web", options=("--agent",))
    cluster.run("vm", "add", path, "--stopped", "--wait")
    call(to="down")
    call(vm="db")
    call(patience_s=1)
    wait_until(lambda: "agent does not answer" in log.read_text(), BOOT, "the wait for a silent guest ends")
    call()      # returns at once, so the next VM's alert does not wait
    cluster.run("vm", "start", "web")
    wait_until(lambda: "has run" in log.read_text(), BOOT, "the script runs")
    assert cluster.run("vm", "exec", "web", "cat", "/address").stdout == "10.2.0.11\n"
    script.write_text("echo secret; false\n")
    call(patience_s=1)
    wait_until(lambda: "has failed" in log.read_text(), BOOT, "the failure is told")
    assert "secret" not in log.read_text() and "VM db" not in log.read_text()
