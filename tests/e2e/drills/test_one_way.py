"""Packets are lost in one direction between two hosts: the one that nobody can work with goes by itself.

The lonely host forms ring after ring and keeps the others from working for as long as the loss lasts, unless it takes
its corosync down. Which of the two hosts it is depends on corosync; the drills ask the hosts.
"""

import itertools
import time

import pytest

from labkit import wait_until

from .ring import commits, gone, wait_one

PAIRS = list(itertools.permutations(("host1", "host2", "host3"), 2))
LIMIT = 10.0


def title(pair):
    return "-".join(pair)


def lose_one_way(drill, pair, value):
    """Without VMs on it the lonely host is not fenced: nothing but corosync and the log. The host that went."""
    lab = drill.lab
    began = time.monotonic()
    lab.run("drop", *pair)
    time.sleep(2.5)     # until the ring has noticed, it works
    wait_until(lambda: any(commits(lab, host, value, 2) for host in lab.hosts), 2 * LIMIT, "a commit")
    took = time.monotonic() - began
    [victim] = wait_until(lambda: gone(lab), 15, "one host that goes by itself")
    went = time.monotonic() - began
    drill.note(f"one way {title(pair)}: commits again after {took:.1f} s, {victim} had gone after {went:.1f} s")
    assert took < LIMIT and went < 15 and victim in pair
    first, second = [host for host in lab.hosts if host != victim]
    wait_until(lambda: commits(lab, first, value, 2), 5, "a commit")
    assert commits(lab, second, value + 1, 2)
    assert not commits(lab, victim, value + 2, 2)
    # The latter while it tries again.
    wait_until(lambda: any(words in drill.cluster.run("status", host=victim, check=False).stdout
                           for words in ("ring after ring", "clusterd has stopped corosync")), 20, f"{victim} says why")
    return victim


@pytest.mark.alone
@pytest.mark.parametrize("half", [PAIRS[:3], PAIRS[3:]], ids=["first-three", "other-three"])
def test_the_majority_commits_again_within_ten_seconds(drill, half):
    """one-way loss between two of three hosts, three ordered pairs in turn, nothing on them: nobody is fenced"""
    for turn, pair in enumerate(half):
        victim = lose_one_way(drill, pair, 601 + 10 * turn)
        drill.lab.run("undrop")
        began = time.monotonic()
        for host in drill.lab.hosts:
            if host != victim:
                drill.cluster.host = host
        wait_one(drill.cluster)
        drill.note(f"one way {title(pair)}: one cluster {time.monotonic() - began:.1f} s after the loss")
        assert not gone(drill.lab) and commits(drill.lab, victim, 700 + turn)


# ./check tries one pair, ./check --all each.


@pytest.mark.parametrize("pair", PAIRS, ids=title)
def test_vms_of_the_lonely_host_run_elsewhere(drill, pair):
    """one-way loss between two of three hosts, each with a VM; the lonely one boots while it lasts; then it ends"""
    lab, cluster = drill.lab, drill.cluster
    drill.set(after_fence="on", apart_limit_s=1)
    wanted = drill.guests(3, linux=0)
    homes = {vm: drill.where(vm)[0] for vm in wanted}
    assert set(homes.values()) == set(lab.hosts), "one on each"
    began = time.time()
    lab.run("drop", *pair)
    drill.may_fence(*pair)

    def fenced():
        return [host for host in lab.hosts if lab.seen_off(host)]
    [victim] = wait_until(fenced, 180, "one host fenced")
    drill.note(f"one way {title(pair)}: {victim} off after {lab.seen_off(victim)[0] - began:.1f} s")
    assert victim in pair
    cluster.host = next(host for host in lab.hosts if host != victim)
    [moved] = [vm for vm, host in homes.items() if host == victim]
    drill.speak([moved], elsewhere_than=[victim])
    time.sleep(10 * drill.token)    # it is back, and the loss goes on
    began = time.monotonic()
    wait_until(lambda: commits(lab, cluster.host, 601, 2), 90, "a commit")
    drill.note(f"one way {title(pair)}: with {victim} back, a commit took {time.monotonic() - began:.1f} s")
    lab.run("undrop")
    wait_one(cluster)
    assert fenced() == [victim] and len(lab.seen_off(victim)) <= 2, lab.run("power-log")
    drill.untouched([vm for vm in wanted if vm != moved])
    assert len(drill.boots(moved)) == 2, "started anew once"
