"""Planned and unplanned failovers of a Linux guest that writes numbered records to two disks."""

import hashlib
import random
import time

import pytest

from labkit import PATIENCE, TOP, wait_until
from recorder import Recorder, disks_of, records_of

INTERVAL_S = 10


def replicate(sites):
    guest = Recorder(sites.east, "db")
    sites.pair()
    sites.east.run("replica", "add", "db", "west", "--interval", INTERVAL_S, "--wait")
    return guest, guest.listen(sites.east).boot


def fingerprints(disks):
    return [(disk.stat().st_mtime_ns, hashlib.sha256(disk.read_bytes()).digest()) for disk in disks]


def check_records(disks, inherited, boot, acked):
    """Both disks have the records that the boot began with, and then its own. Returns those of vdb."""
    first, second = map(records_of, disks)
    assert len(first) - len(second) in (0, 1) and len(second) >= acked
    for records in (first, second):
        assert records == inherited + [boot] * (len(records) - len(inherited))
    return second


def test_a_planned_failover_and_back_loses_no_record(sites):
    guest, boot = replicate(sites)
    records = []
    for old, new in ((sites.east, sites.west), (sites.west, sites.east)):
        wait_until(lambda: guest.acked(boot) > len(records) + 30, PATIENCE, "some records")
        old.wait_replica("db", state="ok", text="")
        old.run("replica", "handover", "db", "--wait")
        assert not old.lab.guests()
        ack = guest.listen(new)
        records = check_records(disks_of(old, "db"), records, boot, guest.acked(boot))
        assert ack.found[1] == len(records)
        boot = ack.boot
    sites.east.run("vm", "stop", "db", "--wait")
    check_records(disks_of(sites.east, "db"), records, boot, guest.acked(boot))


def await_moment(chance, copy):
    """A round takes a small part of the interval, so half of the moments are drawn from that part."""
    if chance.random() < 0.5:
        time.sleep(chance.uniform(0, INTERVAL_S))
    else:
        wait_until(lambda: any(copy.parent.glob("*.round")), PATIENCE, "a round", step=0.01)
        time.sleep(chance.uniform(0, 0.5))


def shown_date(site):
    """The later one of what the age and the date say."""
    now, shown = time.time(), site.replicas()["db"]
    return max(now - shown["behind_ms"] / 1000, shown["point_wall_ms"] / 1000)


@pytest.mark.parametrize("seed", range(4))
def test_power_cuts(sites, seed):
    chance = random.Random(seed)
    guest, boot = replicate(sites)
    old, new, records = sites.east, sites.west, []
    new.wait_round("db", guest.acks[0].heard + 1)
    for _ in range(5):
        disks = disks_of(old, "db")
        await_moment(chance, disks_of(new, "db")[0])
        old.power_off()
        cut, left = time.time(), fingerprints(disks)
        date = shown_date(new)
        new.run("replica", "failover", "db", "--yes", "--wait")
        old.power_on()
        old.wait_replica("db", role="superseded", state="decide")
        ack = guest.listen(new)

        promised, acked = guest.acked(boot, before=date), guest.acked(boot)
        print(f"shown {cut - date:.1f} s old: up to record {promised}; found {ack.found}; acknowledged {acked}")
        assert ack.found[0] - ack.found[1] in (0, 1) and ack.found[1] >= promised > len(records)
        records = check_records(disks, records, boot, acked)[:ack.found[1]]
        assert len(records) == ack.found[1]
        boot = ack.boot

        assert old.run("vm", "start", "db", check=False).returncode
        assert new.wait_replica("db", role="taken-over", state="decide")["node"] == ""
        assert not old.lab.guests() and fingerprints(disks) == left

        began, before = time.time(), sites.line_bytes()
        old.run("replica", "discard", "db", "--yes", "--wait")
        old.wait_round("db", began + 1)
        sent = sites.line_bytes() - before
        print(f"the way back: {sent} bytes")
        assert sent < disks[0].stat().st_size / 20
        old, new = new, old
    old.run("vm", "stop", "db", "--wait")
    check_records(disks_of(old, "db"), records, boot, guest.acked(boot))


def test_a_source_that_ran_on_is_stopped_and_the_other_readdressed(sites):
    east, west = sites.east, sites.west
    guest, boot = replicate(sites)
    west.lab.exec("host1", "sh", "-ec", """mkdir -p /etc/hvcluster/alerts.d /etc/hvcluster/readdress; cd /etc/hvcluster
                  echo 'PATH=$PATH:/run/lab/bin' >alerts.d/readdress.conf
                  cat >alerts.d/readdress; chmod +x alerts.d/readdress; echo 'echo 10.2.0.11 >/address' >readdress/db""",
                  stdin=(TOP / "clusterd/alerts/readdress").read_text())
    sites.cut()
    west.wait_site("east", "unreachable")
    assert "run at both sites" in west.run("replica", "failover", "db", "--yes", "--wait").stderr
    guest.listen(west)
    wait_until(lambda: west.run("vm", "exec", "db", "cat", "/address", check=False).stdout == "10.2.0.11\n", PATIENCE, "the address")
    assert east.lab.guests()

    sites.restore()
    east.wait_replica("db", role="superseded", state="decide")
    wait_until(lambda: not east.lab.guests(), PATIENCE, "the VM stops at the old site")
    records = check_records(disks_of(east, "db"), [], boot, guest.acked(boot))
    assert west.lab.guests()

    # The failover was a mistake.
    west.run("vm", "stop", "db", "--wait")
    west.run("replica", "discard", "db", "--yes", "--wait")
    east.wait_replica("db", role="source")
    east.run("vm", "start", "db", "--wait")
    assert guest.listen(east).found[1] == len(records)
