"""A VM returns to a host whose libvirt has not yet removed the copy that left it.

A migration is done when the source's QEMU is gone (hypervisor/migration/handover.h), and libvirt clears up after that.
"""

import contextlib
import subprocess
import time

from drills.phases import inside, install_hook
from labkit import wait_until
from support import add_guests, assert_alive, assert_once, boots

VM = "ball"


@contextlib.contextmanager
def held(lab, call):
    """Within, host1's libvirtd stands still in that call of its hook. Yields a function that waits until it does."""
    hold = inside(lab, "host1", f"/run/hold/{VM}.{call}")
    there = hold.with_name(hold.name + ".there")
    hold.parent.mkdir(exist_ok=True)
    hold.touch()
    try:
        yield lambda: wait_until(there.exists, 120, f"libvirtd calls its hook for {call}")
    finally:
        hold.unlink()
        there.unlink(missing_ok=True)


def begin(lab, *words):
    return lab.start("host3", "hvcluster", *words, "--wait", stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def migrate_back(lab, _cluster):
    with held(lab, "migrate.begin") as arrived:
        command = begin(lab, "vm", "migrate", VM, "--to", "host1")
        arrived()
    return command


def start_there(lab, cluster):
    cluster.run("vm", "stop", VM, "--force", "--wait")
    return begin(lab, "vm", "start", VM, "host1")


def test_a_vm_returns_while_its_former_copy_is_removed(lab, cluster):
    cluster.host = "host3"
    install_hook(lab, "host1")
    add_guests(lab, cluster, [VM], on="host1")
    for way_back, boots_then in ((migrate_back, 1), (start_there, 2)):
        cluster.wait_settled()
        with held(lab, "release.end") as removing:
            cluster.run("vm", "migrate", VM, "--to", "host2", "--wait")
            removing()
            command = way_back(lab, cluster)
            time.sleep(1)       # the request reaches libvirtd, and waits there
        said, _ = command.communicate(timeout=180)
        assert command.returncode == 0, said
        assert lab.guests() == {VM: ["host1"]}
        assert_alive(lab, [VM])
        assert_once(lab, cluster, [VM])
        assert len(boots(lab, VM)) == boots_then
    assert not [event for event in cluster.json("events")["events"] if "failed" in event["cause"]]
