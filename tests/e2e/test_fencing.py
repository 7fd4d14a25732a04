"""Fencing to the end, with real BMCs: duels, self-tests, brakes, quarantine, the second level."""

import time

import pytest

from labkit import PATIENCE, wait_until
from support import add_guests, assert_once, names


def settings(cluster, **values):
    for key, value in values.items():
        cluster.run("set", key, str(value))


def off_since(lab, host, before):
    """How often a host was seen off beyond the times in `before`."""
    return len(lab.seen_off(host)) - before.get(host, 0)


def count_off(lab):
    return {host: len(lab.seen_off(host)) for host in lab.hosts}


def words(options):
    """A device's options for `fence add`, but for the secret one."""
    return [word for key, value in options.items() if key != "password" for word in ("-o", f"{key}={value}")]


def fence_and_return(lab, cluster, host):
    """The host's power goes, a device sees it off, and it comes back."""
    lab.off(host)
    cluster.wait_node(host, "offline")
    lab.on(host)
    cluster.wait_node(host, "online")
    cluster.wait_settled()


@pytest.mark.telling
@pytest.mark.hosts(2)
def test_of_two_hosts_that_lose_each_other_one_stays_on(lab, cluster):
    """Both reach both BMCs. Whose VMs matter more shoots first; the other's shot is never fired."""
    # The machine of a test may be slow: an agent may need longer than the default's 3 s.
    settings(cluster, fence_priority_delay_ms=60000, fence_window_s=0, quarantine_fences=0)
    wanted = names(2)
    add_guests(lab, cluster, wanted, on="host2")
    cluster.run("vm", "set", "vm01", "priority=10")
    for loser in ("host1", "host2"):
        winner = "host2" if loser == "host1" else "host1"
        before = count_off(lab)
        lab.run("cut", loser, "cluster")
        wait_until(lambda: off_since(lab, loser, before), PATIENCE, f"{loser} fenced")
        cluster.host = winner
        cluster.wait_running(wanted)
        assert off_since(lab, winner, before) == 0, "both were switched off"
        assert_once(lab, cluster, wanted)
        lab.run("join", loser)
        lab.on(loser)
        cluster.wait_node(loser, "online")
        cluster.wait_settled()
        assert off_since(lab, winner, before) == 0 and off_since(lab, loser, before) == 1, \
            "the host that came back was fenced for it"
        for name in wanted:     # now the other side has what matters
            cluster.run("vm", "migrate", name, "--to", loser, "--wait")


def test_self_tests_find_the_way_that_is_broken(lab, cluster):
    settings(cluster, fence_test_interval_s=6)
    wait_until(lambda: cluster.status()["fence_able"] == 3, PATIENCE, "three hosts can be fenced")
    assert "fencing: 3 of 3 hosts can be fenced, checked " in cluster.run("status").stdout

    def paths():
        return {(d["node"], p["node"]): p["ok"] for d in cluster.json("fence", "list")["devices"]
                for p in d.get("paths", [])}
    wait_until(lambda: len(paths()) == 6 and all(paths().values()), PATIENCE, "each way has been tried")

    lab.run("cut", "host3", "mgmt")
    failing = {("host1", "host3"), ("host2", "host3")}
    wait_until(lambda: {way for way, ok in paths().items() if not ok} == failing, PATIENCE,
               "host3's two ways fail")
    status = cluster.status()
    assert status["fence_able"] == 3, "others can still fence host1 and host2"
    assert any("HOST host1 CANNOT BE FENCED with ipmi by host3" in w for w in status["warnings"])
    assert "ipmi test failed" in cluster.run("events", "-n", "200").stdout

    lab.run("join", "host3", "mgmt")
    wait_until(lambda: all(paths().values()), PATIENCE, "the ways work again")
    assert not any("CANNOT BE FENCED" in w for w in cluster.status().get("warnings", []))
    done = cluster.run("fence", "test", "--all")
    assert "3 of 3 fence devices answer" in done.stdout


def test_a_host_fenced_too_often_gets_no_vms_until_it_is_released(lab, cluster):
    settings(cluster, quarantine_fences=2, fence_window_s=0, fence_lost="always")
    [path] = lab.mkguest("vm01", tiny=True)
    for _ in range(2):
        assert not cluster.nodes()["host3"]["quarantined"]
        fence_and_return(lab, cluster, "host3")
    assert cluster.nodes()["host3"]["quarantined"]
    assert "HOST host3 IS IN QUARANTINE" in cluster.run("status").stdout
    cluster.add(path)
    cluster.wait_running(["vm01"])
    cluster.run("rule", "add", "home", "nodes", "vm01", "host3")
    refused = cluster.run("vm", "migrate", "vm01", "--to", "host3", check=False)
    assert refused.returncode and "quarantine" in refused.stderr, refused.stderr
    assert "in quarantine" in cluster.run("vm", "explain", "vm01").stdout

    cluster.run("node", "release", "host3")
    wait_until(lambda: cluster.vms()["vm01"]["node"] == "host3" and
               cluster.vms()["vm01"]["state"] == "running", PATIENCE, "vm01 goes where its rule wants it")
    assert_once(lab, cluster, ["vm01"])
    again = cluster.run("node", "release", "host3", check=False)
    assert again.returncode and "not in quarantine" in again.stderr


def test_the_brake_lets_go_of_a_second_host_when_the_first_is_back(lab, cluster):
    """Within the window: what is away counts, not what was fenced."""
    wanted = names(1)
    add_guests(lab, cluster, wanted, on="host2")
    settings(cluster, fence_lost="always")
    fence_and_return(lab, cluster, "host3")
    before = count_off(lab)
    lab.run("hang", "host2")
    wait_until(lambda: off_since(lab, "host2", before), PATIENCE, "host2 is fenced")
    cluster.wait_running(wanted)
    assert_once(lab, cluster, wanted)


def test_a_bmc_says_in_whose_machine_it_is(lab, cluster):
    """Two hosts that run have each other's BMC: both are found on, and neither counts."""
    mine, other = lab.bmc("host1"), lab.bmc("host2")
    for host in ("host1", "host2"):
        cluster.run("fence", "remove", host, "ipmi")
    for host, options in (("host1", other), ("host2", mine)):
        cluster.run("fence", "add", host, "swapped", "--agent", "fence_ipmilan", *words(options),
                    "--secret-file", "password=/root/bmc-password")
    for host, owner in (("host1", "host2"), ("host2", "host1")):
        wait_until(lambda text=f"OF HOST {host} IS THAT OF {owner}": text in cluster.run("status").stdout, PATIENCE, f"status names {host}")
    tested = cluster.run("fence", "test", "host1", check=False)
    assert tested.returncode and "machine of host2" in tested.stderr, tested.stderr


@pytest.mark.hosts(5)
def test_the_device_of_another_host_is_no_proof(lab, cluster):
    """host3 has inherited the BMC of host4, which is off: it says so of host3, too."""
    wanted = names(1)
    add_guests(lab, cluster, wanted, on="host3")    # a VM added later would wait until host4 is proven off
    options = lab.bmc("host4")
    refused = cluster.run("fence", "add", "host3", "second", "--agent", "fence_ipmilan", *words(options),
                          "--secret-file", "password=/root/bmc-password", check=False)
    assert refused.returncode and "of host 'host4'" in refused.stderr, refused.stderr
    cluster.run("fence", "remove", "host4", "ipmi")
    cluster.run("fence", "remove", "host3", "ipmi")
    lab.off("host4")
    cluster.wait_settled()
    cluster.run("fence", "add", "host3", "inherited", "--agent", "fence_ipmilan", *words(options),
                "--secret-file", "password=/root/bmc-password")
    wait_until(lambda: "OF HOST host3 IS THAT OF host4" in cluster.run("status").stdout, PATIENCE, "status says so")
    tested = cluster.run("fence", "test", "host3", check=False)
    assert tested.returncode and "another host" in tested.stderr, tested.stderr

    lab.run("cut", "host3", "cluster")
    wait_until(lambda: cluster.vms()["vm01"]["state"] == "recovering", PATIENCE, "host3 is missed")
    time.sleep(10)
    assert lab.guests() and list(lab.guests()["vm01"]) == ["host3"], "it runs there, and nowhere else"
    lab.off("host3")
    cluster.run("fence", "confirm", "host3", "--yes")
    cluster.wait_running(wanted)
    assert_once(lab, cluster, wanted)


def test_when_the_first_level_fails_the_second_one_proves_it(lab, cluster):
    """Level 1 has a wrong password and was never answered: it is left out. The login of level 2 may ask
    for the power, but not switch it: another executor tries level 3, and succeeds."""
    options = lab.bmc("host3")
    cluster.run("fence", "remove", "host3", "ipmi")
    for level, device, password, more in ((1, "wrong", "not-its-password", ()),
                                          (2, "reader", options["password"], ("-o", "privlvl=user")),
                                          (3, "right", options["password"], ())):
        lab.exec("host1", "sh", "-c", "umask 077; cat >/root/pw", stdin=password)
        cluster.run("fence", "add", "host3", device, "--level", level, "--agent", "fence_ipmilan",
                    *words(options), *more, "--secret-file", "password=/root/pw")
    failed = cluster.run("fence", "test", "host3", check=False)
    assert failed.returncode and "wrong" in failed.stderr
    assert cluster.nodes()["host3"]["fencing"] == "test-failed"
    wanted = names(1)
    add_guests(lab, cluster, wanted, on="host3")
    lab.run("hang", "host3")
    wait_until(lambda: lab.guests().get("vm01", ["host3"]) != ["host3"], PATIENCE, "vm01 elsewhere")
    cluster.wait_running(wanted)
    report = cluster.report()
    assert "fence device right, run by host2" in report["proof"], report["proof"]
    assert_once(lab, cluster, wanted)
