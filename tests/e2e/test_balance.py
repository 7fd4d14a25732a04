"""Balance by the measured load of real guests."""

import os
import pty

import pytest

from labkit import PATIENCE, wait_until

pytestmark = pytest.mark.hosts(2)

SPINS = bytes(0xfff0) + b"\xeb\xfe".ljust(16, b"\0")  # a ROM whose first instruction jumps to itself


def start_spinning(lab, cluster, name, host):
    path, = lab.mkguest(name, tiny=True, options=["--accel", "qemu"])
    (lab.shared / "spins.rom").write_bytes(SPINS)
    xml = lab.shared / f"{name}.xml"
    xml.write_text(xml.read_text().replace("guest/tiny.rom", "spins.rom"))
    cluster.run("vm", "add", path, "--stopped", "--wait")
    cluster.run("vm", "start", name, "--on", host, "--wait")


def wait_for_proposal(lab, cluster):
    """While `top` is watched a host samples every 2 s, which the shortest window needs."""
    master, slave = pty.openpty()
    top = lab.start("host1", "env", "TERM=xterm", "hvcluster", "top", stdin=slave, stdout=slave)
    os.set_blocking(master, False)

    def look():
        try:
            os.read(master, 1 << 20)
        except BlockingIOError:
            pass
        plan = cluster.json("balance", host="host2")
        return plan if plan["moves"] else None
    try:
        return wait_until(look, 2 * PATIENCE, "a proposal", step=1)
    finally:
        os.write(master, b"q")
        top.wait(PATIENCE)
        os.close(master)
        os.close(slave)


def test_busy_guests_are_measured_and_spread(lab, cluster):
    cluster.run("set", "load_window_s", "10")
    cluster.run("set", "placement", "load")
    for name in ("a", "b"):
        start_spinning(lab, cluster, name, "host1")

    plan = wait_for_proposal(lab, cluster)

    move, = plan["moves"]
    assert (move["from"], move["to"], move["resource"]) == ("host1", "host2", "cpu")
    assert plan["unmeasured"] == 0 and plan["hosts"][0]["cpu_percent"] > plan["hosts"][1]["cpu_percent"] == 0
    assert "host1 is busier" in cluster.run("balance").stdout
    assert {vm["node"] for vm in cluster.vms().values()} == {"host1"}

    cluster.run("balance", "apply", "--wait")

    assert {vm["node"] for vm in cluster.vms().values()} == {"host1", "host2"}
    assert "moved for balance: host1 is busier" in cluster.run("events").stdout
