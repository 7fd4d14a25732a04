# SPDX-License-Identifier: GPL-2.0-or-later
"""Random groups, guards, routers and addresses, on networks that share addresses. Real packets are the judge.

1. `firewall explain` says what becomes of a connection.
2. A dry run names each flow that changes, and each of its lines has a flow that changes.
3. A router lends nothing to a stranger behind it.

FIREWALL_LAW=SEED,CLUSTERS chooses another run.
"""

import itertools
import json
import os
import random
import shlex
from collections import Counter
from typing import NamedTuple

import pytest

from conftest import bindir
from effect_lines import Peer, is_within, lines_of
from frames import STRANGER_MAC, End, Hop, Wire, connect, outside
from labkit import PATIENCE, wait_until
from stacks import Guest
from test_subnets import TINY, wired_site  # noqa: F401  # a fixture
from test_upgrade import restart

SUBNETS = {"lan": "10.9.0.", "red.back": "10.0.7.", "blue.back": "10.0.7."}
VMS = {"r1": ("red", ["red.back"]), "r2": ("red", ["red.back", "lan"]), "b1": ("blue", ["blue.back"]),
       "b2": ("blue", ["blue.back", "lan"]), "a1": ("", ["lan"]), "a2": ("", ["lan"])}
TAGS, GROUPS = ("app", "db"), ("one", "two", "three", "red:own", "blue:own")
MEMBERS = ("--tag app", "--vm r2,a1,b1", "--tag db", "--vm r1", "--vm b2")
RANGES = ("10.0.0.0/8", "10.0.7.0/24", "10.0.7.8-10.0.7.11", "10.9.0.0/24", "10.9.0.12-10.9.0.41", "10.9.0.40-10.9.0.99", "192.0.2.0/24")
# One in each piece into which the ranges cut the addresses.
STRANGERS = ("10.5.5.5", "10.0.7.200", "10.0.7.9", "10.9.0.200", "10.9.0.39", "10.9.0.41", "10.9.0.90", "192.0.2.7", "203.0.113.7")
SERVICES = ("tcp/22", "tcp/80", "udp/5000", "ping", "gre")
RULE_SERVICES = ("any", "any", "ssh", "tcp/22", "tcp/22,80", "tcp/80", "udp/5000-5999", "ping", "gre")
CLIENT_PORTS = range(36000, 65000)
OF_CLIENT_PORTS = f"tcp+udp/{CLIENT_PORTS[0]}-{CLIENT_PORTS[-1]}"
COMMANDS_A_CLUSTER, QUESTIONS_A_CLUSTER = 3, 8


class Nic(NamedTuple):
    vm: str
    number: int
    network: str
    mac: str
    homes: tuple  # the addresses that it is ever given
    wire: Wire = None


class State:
    """What an administrator sees of the VMs."""

    def __init__(self, world):
        self.vms = world.cluster.vms()
        self.groups = {group["name"]: group for group in world.cluster.json("firewall", "list")["groups"]}

    def names(self, vm):
        one = self.vms[vm]
        return {f"VM {vm}", f"project:{one['project']}", *(f"tag:{tag}" for tag in one["tags"]),
                *(f"group:{name}" for name, group in self.groups.items() if vm in group["names"])}


class World:
    def __init__(self, site, vms):
        self.site, self.cluster, self.nics, self.shown = site, site.cluster, [], {}
        self.ports, self.udp = self.new_ports(), SERVICES[2]
        for name, (project, networks) in vms.items():
            site.run(self.create_line(name, project, networks), f"vm start {name} host1 --wait")
            guest = Guest(site.lab, name)
            for index, nic in enumerate(self.cluster.json("nic", "list", name)["nics"]):
                count = sum(other.network == networks[index] for other in self.nics)
                homes = tuple(f"{SUBNETS[networks[index]]}{first + count}" for first in (10, 50))
                self.nics.append(Nic(name, index + 1, networks[index], nic["mac"], homes, Wire(guest, f"eth{index}")))
        self.outside = {net["name"]: outside(site.lab, "host1", net["bridge"]) for net in self.cluster.json("network", "list")["networks"]}
        self.wires = [*self.outside.values(), *(nic.wire for nic in self.nics)]

    def new_ports(self):
        """A UDP flow outlives a change, so no pair of ports comes twice."""
        for port in range(5000, 6000):
            self.udp = f"udp/{port}"
            yield from CLIENT_PORTS

    def port_of(self, service):
        return self.udp if service == SERVICES[2] else service

    @staticmethod
    def create_line(name, project, networks):
        return f"vm create {name} {TINY} --stopped" + "".join(f" --net {net}" for net in networks) + f" --project {project}" * bool(project)

    def look_at(self, *vms):
        for vm in vms:
            self.shown |= {nic["mac"]: nic for nic in self.cluster.json("nic", "list", vm)["nics"]}

    def address(self, nic):
        shown = self.shown[nic.mac]
        return next(iter(shown.get("ips", []) + shown["addresses"]), None)

    def routes(self, nic):
        shown = self.shown[nic.mac]
        return shown["gateway"] or "router" in shown["serves"] or shown["guard"] not in ("on", "off", "")

    def own_end(self, nic, is_6=False):
        """An address that is not known is in no rule's range."""
        number = self.nics.index(nic) + 1
        return End(nic.wire, nic.mac, f"2001:db8::{number}" if is_6 else self.address(nic) or f"198.51.100.{number}")

    def measure(self, flows):
        """Each flow is (NIC, the peer's MAC address, its address, outgoing, service). Only that NIC's filter is on the way."""
        ends, ports, hops = {nic: self.own_end(nic) for nic in self.nics}, {}, []
        for nic, mac, address, outgoing, service in flows:
            pair = ends[nic], End(self.outside[nic.network], mac, address)
            if (mac, address) not in ports:
                ports[mac, address] = next(self.ports)
            hops.append(Hop(*(pair if outgoing else pair[::-1]), self.port_of(service), ports[mac, address]))
        return dict(zip(flows, connect(self.wires, hops)))

    def load(self, group="one"):
        self.site.run(f"firewall set {group} --description {next(self.ports)} --wait")


# ---- random commands

def random_rule(rng, group, action, has_new_words=True):
    project = group.partition(":")[0] if ":" in group else ""
    vms = [name for name, (owner, _) in VMS.items() if project in ("", owner)]
    vm = rng.choice(vms)
    peers = [["any"], [f"tag:{tag}" for tag in TAGS], [f"project:{project or rng.choice(['red', 'blue'])}"], ["group:one", "group:two"],
             *[[one for one in RANGES if has_new_words or "-" not in one]] * 2,
             *[[f"vm:{vm}", f"vm:{vm}@{VMS[vm][1][-1]}"]] * has_new_words]
    services = [one for one in RULE_SERVICES + (OF_CLIENT_PORTS,) * (action == "deny")
                if has_new_words or one not in ("ssh", OF_CLIENT_PORTS)]
    return f"{rng.choice(services)},{rng.choice(['from', 'from', 'to'])}={rng.choice(rng.choice(peers))}"


def random_group_change(rng, state):
    name = rng.choice(GROUPS)
    group, words = state.groups[name], []
    for _ in range(rng.choice((1, 1, 2, 4))):
        action = rng.choice(["allow"] * 4 + ["deny", "block", "block", "except", "except"])
        if len(group[action]) > rng.randrange(6 if action == "allow" else 3):
            words.append(f"--remove-{action} {rng.choice(group[action])}")
        else:
            words.append(f"--{action} {random_rule(rng, name, action)}")
    vm, tag, network = rng.choice(list(VMS)), rng.choice(TAGS), rng.choice(list(SUBNETS))
    if rng.random() < 0.45:
        words = words[:rng.randrange(2)] + [rng.choice([
            *[f"--remove-vm {vm}" if vm in group["named"] else f"--vm {vm}"] * 2,
            f"--remove-tag {tag}" if tag in group["tags"] else f"--tag {tag}",
            f"--remove-network {rng.choice(group['networks'])}" if group["networks"] else f"--network {network}",
            f"--incoming {rng.choice(['allow', 'deny'])}", f"--outgoing {rng.choice(['allow', 'allow', 'auto', 'deny'])}"])]
    return f"firewall set {name} {' '.join(words)}"


def random_command(rng, world, state):
    nic = rng.choice(world.nics)
    shown, home = world.shown[nic.mac], rng.choice(nic.homes)
    if rng.random() < 0.65:
        return random_group_change(rng, state)
    if rng.random() < 0.35:
        return f"vm set {nic.vm} tags={','.join(rng.sample(TAGS, rng.randrange(3)))}"
    # A NIC has one known address at most.
    settings = (["addresses=none", f"addresses={home}"] if shown["addresses"] else
                [f"ip={home}", "ip=none", "ip=gateway"] + [f"addresses={home}"] * (not shown["ips"]))
    return f"nic set {nic.vm} {nic.number} " + rng.choice(
        settings + ["serves=none" if shown["serves"] else "serves=router", "guard=on", "guard=off", "guard=on,-router"])


# ---- the laws

def check_explain(rng, world, seen):
    one, other = rng.sample(list(VMS), 2)
    other = rng.choice([other, other, rng.choice(STRANGERS + ("2001:db8:5::1",))])
    way, service, port = rng.choice(["--from", "--to"]), rng.choice(SERVICES), next(world.ports)
    service = world.port_of(service)
    words = ["firewall", "explain", one, way, other, service]
    if service.startswith("tcp") and rng.random() < 0.5:
        port = 50000
    elif "/" in service:
        port = rng.choice([port, port, port - CLIENT_PORTS[0] + 2000])
        words += ["--client-port", port]
    if rng.random() < 0.15 and other in VMS:
        words += ["--multicast", rng.choice(["224.0.0.18", "ff02::12"])]
    for path in world.cluster.json(*words)["paths"]:
        nics = [next((nic for nic in world.nics if nic.mac == path[f"{side}_mac"]), None) for side in ("client", "server")]
        ends = [world.own_end(nic, path["family"] == "IPv6") if nic else End(None, STRANGER_MAC, other) for nic in nics]
        # A router is an unfiltered port on each of the two networks.
        hops = [ends] if all(nics) and nics[0].network == nics[1].network else [
            [end if end is ends[side] else End(world.outside[nic.network], STRANGER_MAC, end.address) for end in ends]
            for side, nic in enumerate(nics) if nic]
        if not all(nics) and (":" in other) != (path["family"] == "IPv6"):
            assert not path["client_address" if nics[1] else "server_address"]
            continue
        reaches = all(connect(world.wires, [Hop(*pair, service, port, path["multicast"]) for pair in hops]))
        assert reaches == path["reaches"], (words, path)
        seen["explain", "multicast" if path["multicast"] else "routed" if path["routed"] else "direct", reaches] += 1


def peers_of(world, nic):
    """The NICs with which it can talk, and by which MAC address it sees them. VMs that share a network talk on that one."""
    for vm, (_, networks) in VMS.items():
        for other in world.nics:
            if vm == other.vm != nic.vm and (other.network == nic.network or nic.network not in networks):
                yield other, other.mac if other.network == nic.network else STRANGER_MAC


def usual_flows(world):
    def faces(nic):
        yield from ((STRANGER_MAC, address) for address in STRANGERS)
        for other, mac in peers_of(world, nic):
            yield from ((mac, address) for address in {*other.homes, f"{SUBNETS[other.network]}1", STRANGERS[-1],
                                                       *STRANGERS * (not world.address(other))})
    return list({(nic, *face, outgoing, service) for nic in world.nics for face in faces(nic)
                 for outgoing in (False, True) for service in SERVICES})


def pairs_of(world, nic, former, states):
    """Each peer, with its MAC address and its addresses before and after."""
    def names(*vms):
        return frozenset(name for state in states for vm in vms for name in state.names(vm))
    for address in STRANGERS:
        yield Peer(frozenset([address])), STRANGER_MAC, address, address
    for other, mac in peers_of(world, nic):
        was, now = former[other], world.address(other)
        for pair in [(was or now, now or was)] if was or now else [(one, one) for one in STRANGERS if mac != STRANGER_MAC]:
            if mac == STRANGER_MAC and is_within(pair[0], f"{SUBNETS[nic.network]}0/24"):
                continue
            # Behind a router, VMs with the same address are one.
            twins = [one.vm for one in world.nics if mac == STRANGER_MAC and {former[one], world.address(one)} & set(pair)]
            yield Peer(frozenset(pair), names(other.vm, *twins)), mac, *pair


def changes_of(world, former, states, before, after):
    return [(nic, peer, outgoing, service, after[nic, mac, now, outgoing, service])
            for nic in world.nics for peer, mac, was, now in pairs_of(world, nic, former, states)
            for outgoing in (False, True) for service in SERVICES
            if before[nic, mac, was, outgoing, service] != after[nic, mac, now, outgoing, service]]


def witness_flows(world, state, lines):
    """A line about a tag or a project also speaks of future VMs. Stopped ones with each choice of them stand for those."""
    return {(nic, other.mac, address, line.outgoing, service): Peer(frozenset([address]), frozenset(state.names(other.vm)))
            for line in lines if not line.who.startswith("VM ") for nic in world.nics if line.has_nic(nic.vm, nic.network)
            for other in world.witnesses if other.network == nic.network for address in STRANGERS
            if line.has_peer(Peer(frozenset([address]), frozenset(state.names(other.vm))))
            for service in SERVICES if line.has_service(service)}


def lacks_witness(line, project):
    """A group may be empty. No witness is behind a router, on another project's network, or measured as one VM."""
    return ("group:" in line.who or line.is_routed or line.who.startswith("VM w") or
            project and "project:" in line.who and f"project:{project}" not in line.who)


def check_effects(lines, changes, future, seen):
    def tells(line, nic, peer, outgoing, service, opens):
        return ((line.opens, line.outgoing) == (opens, outgoing) and line.has_nic(nic.vm, nic.network) and line.has_service(service) and
                line.has_peer(peer))
    told = [line.text for line in lines]
    for nic, peer, outgoing, service, opens in changes:
        # Behind a router, a VM that takes the address of another network's VM becomes that one. No effect can say so.
        if len(peer.addresses) > 1 and sum(name.startswith("VM ") for name in peer.names) > 1:
            continue
        # The answers of GRE are a flow of the other direction.
        ways = (False, True) if service == "gre" else (outgoing,)
        assert any(tells(line, nic, peer, way, service, opens) for line in lines for way in ways), \
            f"a flow changes unsaid: {nic[:4], peer, outgoing, service, opens}"
    seen["flows that change"] += len(changes)
    for line in lines:
        for vm in set(line.vms) & set(VMS):
            changed = {change[3] for change in changes + future if change[0].vm == vm and tells(line, *change)} - {"gre"}
            named = {service for service in SERVICES if line.has_service(service)} - {"gre"}
            assert changed == named or line.is_wide or lacks_witness(line, VMS[vm][0]), \
                ("no such flow changes", vm, named - changed, line.text, told)
            seen["lines", "of a VM" if line.who.startswith("VM ") else "of a class"] += 1


def check_routers(world, flows, seen):
    for (nic, mac, address, *rest), passes in flows.items():
        if address == STRANGERS[-1] and any(other.mac == mac and world.routes(other) for other in world.nics):
            assert not passes or flows[nic, STRANGER_MAC, address, *rest], ("a router lends", nic[:4], mac, rest)
            seen["through a router", passes] += 1


def add_witnesses(world):
    world.witnesses = []
    for number, (project, tags) in enumerate(itertools.product(("", "red", "blue"), ("", "app", "db", "app,db"))):
        name, networks = f"w{number}", [net for net in SUBNETS if not project or net in ("lan", f"{project}.back")]
        world.site.run(world.create_line(name, project, networks), f"vm set {name} guard=on tags={tags}")
        world.witnesses += [Nic(name, 0, nic["network"], nic["mac"], ()) for nic in world.cluster.json("nic", "list", name)["nics"]]


def set_up(site):
    site.run("project add red --storage new --network lan", "project add blue --storage new --network lan",
             "network add red.back --private --project red", "network add blue.back --private --project blue")
    world = World(site, VMS)
    add_witnesses(world)
    site.run(*(f"network set {name} --subnet {first}0/24 --gateway {first}1" for name, first in SUBNETS.items()),
             *(f"nic set {nic.vm} {nic.number} ip={nic.homes[0]}" for nic in world.nics),
             *(f"firewall add {name} {whom}" for name, whom in zip(GROUPS, MEMBERS)))
    world.look_at(*VMS)
    world.load()
    return world


def try_command(world, line, state, before, seen):
    """Returns the state and the flows after it."""
    tried = world.cluster.run(*shlex.split(line), "--dry-run", "--json", check=False)
    lines = [] if tried.returncode else lines_of(json.loads(tried.stdout))
    witnessed, former = witness_flows(world, state, lines), {nic: world.address(nic) for nic in world.nics}
    future_before = world.measure(list(witnessed))
    done = world.cluster.run(*shlex.split(line), *["--wait"] * (not line.startswith("vm")), check=False)
    print(line, done.returncode, *(one.text for one in lines), sep="\n    ")
    assert done.returncode == tried.returncode, done.stderr
    if done.returncode:
        return state, before
    if not line.startswith("firewall"):
        world.look_at(line.split()[2])
        world.load()
    states = state, State(world)
    after, future_after = world.measure(usual_flows(world)), world.measure(list(witnessed))
    future = [(flow[0], peer, *flow[3:], future_after[flow])
              for flow, peer in witnessed.items() if future_before[flow] != future_after[flow]]
    check_effects(lines, changes_of(world, former, states, before, after), future, seen)
    check_routers(world, after, seen)
    return states[1], after


@pytest.mark.plain
@pytest.mark.hosts(1)
def test_explain_and_dry_runs_agree_with_real_packets(site):
    seed, clusters = map(int, os.environ.get("FIREWALL_LAW", "1,300").split(","))
    rng, world, seen = random.Random(seed), set_up(site), Counter()
    state, flows = State(world), world.measure(usual_flows(world))
    for _ in range(clusters):
        for _ in range(COMMANDS_A_CLUSTER):
            state, flows = try_command(world, random_command(rng, world, state), state, flows, seen)
        for _ in range(QUESTIONS_A_CLUSTER):
            check_explain(rng, world, seen)
    print(seen)
    assert len(seen) == 11 and min(seen.values()) > clusters / 20, seen


@pytest.mark.former("22d5769c")
@pytest.mark.hosts(1)
def test_the_groups_of_the_former_release_judge_as_before(site):
    """r2 is a router without known addresses. It alone loses what rules allow to its MAC address."""
    rng = random.Random(1)
    site.run("project add red --storage new --network lan", "project add blue --storage new --network lan")
    world = World(site, {name: (project, ["lan"]) for name, (project, _) in VMS.items()})
    site.run("vm set r2 guard=on,-router", *(f"nic set {nic.vm} 1 addresses={nic.homes[0]}" for nic in world.nics[::2]),
             *(f"vm set {name} tags={TAGS[number % 2]}" for number, name in enumerate(VMS)))
    for name, whom in zip(GROUPS, MEMBERS):
        site.run(f"firewall add {name} {whom}")
    for name in GROUPS:
        for action in ["allow"] * 7 + ["deny"]:
            world.cluster.run("firewall", "set", name, f"--{action}", random_rule(rng, name, action, has_new_words=False), check=False)
    site.run("firewall set three --allow any,from=project:red")
    world.look_at(*VMS)
    flows = [(nic, mac, address, outgoing, service) for nic in world.nics for outgoing in (False, True) for service in SERVICES
             for mac, address in [*(world.own_end(other)[1:] for other in world.nics if other != nic),
                                  *((STRANGER_MAC, one) for one in STRANGERS)]]
    last = (world.nics[-1], world.nics[0].mac, world.address(world.nics[0]), False, "gre")
    wait_until(lambda: world.measure([last])[last], PATIENCE, "the last rule is in force")
    before = world.measure(flows)
    site.lab.install("host1", bindir())
    restart(site.lab, "host1")
    world.cluster.wait_node("host1", "online")
    world.load()
    assert world.measure(flows) == before and 200 < sum(before.values()) < len(flows) - 200
    assert any("VM r2 routes" in line for line in world.cluster.status()["warnings"])
    site.run("upgrade finish")
    world.load()
    changed = [flow for flow, passes in world.measure(flows).items() if passes != before[flow]]
    assert changed and not [(flow[0].vm, *flow[1:], before[flow]) for flow in changed if not before[flow] or flow[1] != world.nics[1].mac]
