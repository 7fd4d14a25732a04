"""What the cluster costs, in terms that no load changes. How long things take is measured by tests/bench/cluster."""

import os
import time

import pytest

from support import add_guests, assert_once, names


def test_no_timer_stands_between_the_proof_and_the_starts(lab, cluster):
    """The entry that commits the proof also decides the first start."""
    add_guests(lab, cluster, names(10), on="host3")
    lab.off("host3")
    assert_once(lab, cluster, names(10))
    report = cluster.report()
    first = min(report["vms"], key=lambda vm: vm["running_us"])
    assert min(vm["decided_us"] for vm in report["vms"]) == report["fenced_us"], report
    assert 0 < report["own_first_us"] < first["running_us"] - report["own_first_us"], f"less than the agent's and libvirt's share: {report}"


def processes(lab, host, program):
    out = lab.exec(host, "pgrep", "-x", program[:15]).stdout
    return [int(pid) for pid in out.split()]


def cpu_and_memory(lab, host):
    """Seconds of CPU used so far, and MiB resident, of our daemons on a host."""
    seconds = mib = 0.0
    for program in ("clusterd", "hypervisord"):
        for pid in processes(lab, host, program):
            stat = lab.exec(host, "cat", f"/proc/{pid}/stat").stdout.rsplit(")", 1)[1].split()
            seconds += (int(stat[11]) + int(stat[12])) / os.sysconf("SC_CLK_TCK")
            mib += int(stat[21]) * os.sysconf("SC_PAGE_SIZE") / 2**20
    return seconds, mib


@pytest.mark.timing
def test_idle_and_status_at_a_hundred_vms(lab, cluster):
    """A hundred VMs, of which ten run: what is not running costs as much to know."""
    wanted = names(100)
    paths = lab.mkguest(*wanted, tiny=True)
    for path in paths[10:]:
        cluster.run("vm", "add", path, "--stopped")
    cluster.add(*paths[:10])
    cluster.wait_running(wanted[:10])
    cluster.wait_settled()
    time.sleep(3)

    before = {host: cpu_and_memory(lab, host) for host in lab.hosts}
    time.sleep(10)
    for host in lab.hosts:
        used, mib = cpu_and_memory(lab, host)
        percent = (used - before[host][0]) * 10
        print(f"{host}: {percent:.2f} % of a core, {mib:.1f} MiB resident")
        assert percent < 1.0
        assert mib < 40

    runs = 50
    script = "import os, subprocess\n" \
             f"for i in range({runs}): subprocess.run(['hvcluster', 'status'], stdout=subprocess.DEVNULL, check=True)\n" \
             "print(os.times().children_user + os.times().children_system)"
    daemons = cpu_and_memory(lab, "host1")[0]
    client = float(lab.exec("host1", "/usr/bin/python3", "-c", script).stdout)
    each_ms = (client + cpu_and_memory(lab, "host1")[0] - daemons) * 1000 / runs
    print(f"hvcluster status: {each_ms:.1f} ms of processor time, with clusterd's")
    assert each_ms < 20
