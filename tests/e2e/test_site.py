"""The whole site goes down and comes back: on machines with systemd and watchdogs, with a guest that ignores the power button."""

import json
import time

import pytest

from labkit import PATIENCE, Cluster, wait_until
from machines import Reader, assert_nobody_was_reset, by_hand, init, install, use_lab_watchdog
from support import assert_once, boots

pytestmark = [pytest.mark.machines, pytest.mark.plain, pytest.mark.watchdog("1", 3000)]

GRACE_S = 25  # of the deaf guest: longer than a watchdog takes to reset a host without quorum


def three_hosts(lab):
    install(lab, *lab.hosts)
    for host in lab.hosts:
        lab.exec(host, "sh", "-c", "echo 'CLUSTERD_OPTIONS=\"--watchdog=/dev/watchdog0 --watchdog-any-file\"' >/etc/default/hvcluster")
    cluster = by_hand(lab)
    cluster.protect()
    return Site(lab, cluster, lab.hosts)


def two_hosts(lab, witness):
    """With a witness on host3 the watchdogs are the only fence; without one there are BMCs."""
    pair = lab.hosts[:2]
    install(lab, *pair)
    use_lab_watchdog(lab, *pair)
    init(lab)
    cluster = Cluster(lab)
    cluster.run("join", cluster.json("token")["token"], "--yes", host="host2", timeout=300)
    if witness:
        cluster.run("quorum", "device", "add", "10.77.0.3", check=False)  # writes the request that the next line needs
        Reader(lab, "doc/guide/fencing.md", {"10.0.0.": "10.77.0."}).type("without ssh")
    else:
        cluster.protect()
    return Site(lab, cluster, pair)


class Site:
    """web ignores the power button, and starts after db. db is on host2, web on the last host."""

    def __init__(self, lab, cluster, hosts):
        self.lab, self.cluster, self.hosts = lab, cluster, hosts
        self.cluster.run("set", "startup_grace_ms", 1000 * PATIENCE)
        for name, host, options in (("db", "host2", ()), ("web", hosts[-1], ("--deaf",))):
            self.cluster.run("vm", "add", *lab.mkguest(name, tiny=True, options=("--accel", "qemu", *options)), "--stopped", "--wait")
            self.cluster.run("vm", "start", name, host, "--wait")
        self.cluster.run("vm", "set", "web", f"stop_timeout_s={GRACE_S}")
        self.cluster.run("rule", "add", "order", "after", "web", "db", "--soft")
        self.boots = 0
        self.runs()

    def runs(self, host="host1"):
        """Both guests have booted once more, and every host that is on feeds its watchdog."""
        self.boots += 1
        wait_until(lambda: [len(boots(self.lab, name)) for name in ("db", "web")] == [self.boots] * 2, 2 * PATIENCE, "both guests boot")
        self.cluster.wait_settled(host=host)
        wait_until(lambda: all(node["watchdog"] for node in self.cluster.nodes(host).values() if node["state"] == "online"),
                   PATIENCE, "watchdogs")
        assert_nobody_was_reset(self.lab)

    def systemctl(self, verb, *hosts):
        for process in [self.lab.start(host, "systemctl", verb) for host in hosts]:
            process.wait(PATIENCE)

    def wait_off(self, *hosts):
        wait_until(lambda: all(self.lab.run("power", host).strip() == "off" for host in hosts), 2 * PATIENCE, f"{hosts} are off")

    def last_word(self, name):
        return (self.lab.shared / f"{name}.log").stat().st_mtime

    def went_down(self, since, in_order=True):
        """All hosts are off, and each guest has had its time."""
        self.wait_off(*self.hosts)
        assert_nobody_was_reset(self.lab)
        assert self.last_word("web") - since > GRACE_S - 2
        assert (self.lab.shared / "db.log").read_text().count("power button") == self.boots
        assert not in_order or self.last_word("db") > self.last_word("web")

    def comes_back(self):
        self.lab.on(*self.hosts)
        self.runs()
        assert_once(self.lab, self.cluster, ["db", "web"])

    def wait_phase(self, phase):
        def reached():
            status = json.loads(self.cluster.run("status", "--json", check=False).stdout or "{}")
            return status.get("active") and status["site"] == phase
        wait_until(reached, 2 * PATIENCE, f"the site is {phase}")


def test_the_command_on_every_host_and_a_held_startup(lab):
    site = three_hosts(lab)
    began = time.time()
    site.cluster.run("shutdown", "--yes", "--hold")
    for host in lab.hosts:
        lab.exec(host, "sh", "-c", "/usr/sbin/hvcluster shutdown --yes")
    site.went_down(began)
    lab.on(*lab.hosts)
    site.wait_phase("held")
    assert not lab.guests()
    site.cluster.run("startup")
    site.runs()
    assert {name: vm["node"] for name, vm in site.cluster.vms().items()} == {"db": "host2", "web": "host3"}
    starts = [event["object"] for event in site.cluster.json("events")["events"] if event["to"] in ("starting", "running")]
    assert starts[-4:] == ["vm db", "vm db", "vm web", "vm web"]

    # The host where it was typed dies; then the others lose each other, and with that their quorum.
    began = time.time()
    site.cluster.run("shutdown", "--yes")
    lab.off("host1")
    site.cluster.wait_node("host1", "offline", host="host2")
    lab.run("cut", "host3")
    site.went_down(began, in_order=False)
    lab.run("join", "host3")
    site.comes_back()


@pytest.mark.parametrize("armed", [True, False], ids=["armed", "disarmed"])
def test_poweroff_at_once_and_in_turn(lab, armed):
    site = three_hosts(lab)
    for in_turn in (False, True):
        if not armed:
            site.cluster.run("disarm")
        for host in lab.hosts[:-1] if in_turn else ():
            site.systemctl("poweroff", host)
            site.wait_off(host)
        if in_turn and armed:
            time.sleep(GRACE_S)  # a watchdog would have fired
            assert lab.guests() == {"db": ["host3"], "web": ["host3"]}
        began = time.time()
        site.systemctl("poweroff", *(lab.hosts[-1:] if in_turn else lab.hosts))
        site.went_down(began, in_order=armed)
        assert time.time() - began < GRACE_S + PATIENCE, "a host has waited for nothing"
        lab.on(*lab.hosts)
        if not armed:
            site.wait_phase("up")
            site.cluster.run("arm")
        site.runs()


@pytest.mark.parametrize("witness", [pytest.param(False, marks=pytest.mark.hosts(2), id="bmc"), pytest.param(True, id="witness")])
def test_two_hosts(lab, witness):
    """A host reboots while its guests move live, and is not fenced for it. Then both go down, by the command and in turn."""
    site = two_hosts(lab, witness)
    site.systemctl("reboot", "host2")
    wait_until(lambda: len(lab.seen_off("host2")) == 1, PATIENCE, "host2 goes down")
    wait_until(lambda: lab.guests() == {"db": ["host2"], "web": ["host2"]}, 2 * PATIENCE, "the guests are back")
    site.cluster.wait_settled()
    assert [len(boots(lab, name)) for name in ("db", "web")] == [1, 1]
    began = time.time()
    site.cluster.run("shutdown", "--yes", "--wait")
    site.went_down(began)
    site.comes_back()

    site.systemctl("poweroff", "host1")
    site.wait_off("host1")
    began = time.time()
    site.systemctl("poweroff", "host2")
    site.went_down(began)
    site.comes_back()
