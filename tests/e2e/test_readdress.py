"""The alert program readdress, called as clusterd calls it, with a real guest and its agent."""

import shutil

import pytest

from labkit import TOP, Cluster, wait_until

BOOT = 240


@pytest.mark.hosts(1)
def test_the_script_runs_once_the_agent_answers(lab):
    cluster = Cluster(lab)
    shutil.copy(TOP / "clusterd/alerts/readdress", lab.shared)
    (lab.shared / "readdress.conf").write_text("SCRIPTS=/srv/vms/scripts\n")
    (lab.shared / "scripts").mkdir()
    script = lab.shared / "scripts/web"
    script.write_text("echo 10.2.0.11 >/address\n")

    def call(vm="web", to="taken over"):
        alert = ["HVCLUSTER_KIND=vm", f"HVCLUSTER_VM={vm}", f"HVCLUSTER_TO={to}"]
        return lab.exec("host1", "env", *alert, "timeout", 30, "/srv/vms/readdress", check=False)

    [path] = lab.mkguest("web", options=("--agent",))
    cluster.run("vm", "add", path, "--stopped", "--wait")
    assert call(to="down").returncode == 0 and call(vm="db").returncode == 0
    early = call()
    assert early.returncode == 1 and "does not answer yet" in early.stderr
    cluster.run("vm", "start", "web")
    wait_until(lambda: call().returncode == 0, BOOT, "a call succeeds")
    assert cluster.run("vm", "exec", "web", "cat", "/address").stdout == "10.2.0.11\n"
    script.write_text("echo secret; false\n")
    failed = call()
    assert failed.returncode == 1 and "has failed" in failed.stderr and "secret" not in failed.stdout + failed.stderr
