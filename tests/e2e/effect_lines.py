# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads the effects port-opens and port-closes as a person would, by the manual."""

import ipaddress
import re
from typing import NamedTuple


class Peer(NamedTuple):
    """A machine as a filtered NIC sees it. With a change of its address it has two."""
    addresses: frozenset
    names: frozenset = frozenset()  # "tag:app", "VM db1"


def lists(text, service):
    name, _, port = service.partition("/")
    for item in text.split(", "):
        if item in (service, f"all of {name}") or (item, name) == ("icmp", "ping"):
            return True
        for span in item.removeprefix(f"{name}/").split(",") if item.startswith(f"{name}/") else ():
            if int(span.split("-")[0]) <= int(port) <= int(span.split("-")[-1]):
                return True
    return False


def is_within(address, text):
    one = ipaddress.ip_address(address)
    if "-" not in text:
        return one in ipaddress.ip_network(text)
    first, last = map(ipaddress.ip_address, text.split("-"))
    return one.version == first.version and first <= one <= last


class Line:
    def __init__(self, effect):
        self.text, self.vms, self.network = effect["text"], effect["vms"], effect["object"]
        self.opens = effect["kind"] == "port-opens"
        self.ports, way, self.who = re.fullmatch(r"(.*?) (from|to) (.*)", effect["detail"]).groups()
        self.who, self.is_routed = self.who.removesuffix(" behind a router"), self.who.endswith(" behind a router")
        self.outgoing = way == "to"
        # Such an opening is told with the ports that were open before.
        self.is_wide = self.opens and bool(re.search(r"all |\d-65535|/1-", self.ports))

    def has_service(self, service):
        if self.ports.startswith("all traffic"):
            return not lists(self.ports.partition(" but ")[2], service)
        return lists(self.ports, service)

    def has_nic(self, vm, network):
        return vm in self.vms and self.network in ("", network)

    def has_peer(self, peer):
        if self.who.startswith(("everybody", "all whom no rule names")):
            return True
        if self.who.endswith(" more"):
            return any(name.startswith("VM ") for name in peer.names)
        return all(part in peer.names if re.match("tag:|project:|group:|VM ", part) else
                   any(is_within(address, part.partition(" but ")[0]) for address in peer.addresses)
                   for part in re.split(" that is also | within ", self.who))


def lines_of(answer):
    assert "firewall" not in answer.get("not_computed", [])
    return [Line(effect) for effect in answer["effects"] if effect["kind"] in ("port-opens", "port-closes")]
