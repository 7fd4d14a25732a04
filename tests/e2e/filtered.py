# SPDX-License-Identifier: GPL-2.0-or-later
"""What a lab's hosts have of the firewall."""

import re
import subprocess

from labkit import PATIENCE, Lab, wait_until

BOTH = {"hvcluster", "hvcluster_owned"}


def tables(lab: Lab, host: str) -> set[str]:
    return set(re.findall(r"table bridge (hvcluster\w*)", lab.exec(host, "nft", "list", "tables").stdout))


def taps(lab: Lab, host: str, vm: str) -> list[str]:
    return [line.split()[0] for line in lab.exec(host, "virsh", "-q", "domiflist", vm).stdout.splitlines() if line]


def rules(lab: Lab, host: str) -> str:
    return str(lab.exec(host, "nft", "list", "table", "bridge", "hvcluster_owned", check=False).stdout)


def keeper(lab: Lab, host: str) -> str:
    """Its pid, or nothing."""
    return str(lab.exec(host, "pgrep", "-x", "-r", "R,S,D,T", "firewall-keeper", check=False).stdout.strip())


def wait_new_keeper(lab: Lab, host: str, former: str) -> None:
    wait_until(lambda: keeper(lab, host) not in ("", former) and tables(lab, host) == BOTH, PATIENCE, "another keeper with both tables")


def replace_keeper(lab: Lab, host: str, signal: str = "KILL") -> None:
    former = keeper(lab, host)
    lab.exec(host, "kill", f"-{signal}", former)
    wait_new_keeper(lab, host, former)


def wire(lab: Lab) -> None:
    """Each host's br0 leads to the hub `guests` of the lab's switch. Nothing is learnt, so each tap is offered each packet."""
    switch = lab.network_of("sw").name

    def ip_link(words: str) -> None:
        subprocess.run(["ip", "-n", switch, "link", *words.split()], check=True)
    # A bridge takes another address when a port goes, and then forgets its neighbours.
    ip_link("add guests address 02:00:00:00:09:01 up type bridge ageing_time 0")
    for host in lab.hosts:
        ip_link(f"add to-{host} up master guests type veth peer name cable netns {lab.network_of(host).name}")
        lab.exec(host, "sh", "-ec", "ip link add br0 up type bridge ageing_time 0; ip link set cable master br0 up")
