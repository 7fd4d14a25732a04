# SPDX-License-Identifier: GPL-2.0-or-later
"""Subnets, DHCP, names and routers, and the firewall's rules about them, with real packets."""

import json
import re
import shlex
import socket
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from filtered import wire
from labkit import PATIENCE, wait_until
from new_vms import KEY
from stacks import NO_BR_NETFILTER, Guest, machine, shell
from test_cloud_init import seed
from test_firewall_groups import NOT_PERMITTED, Owner

TINY = "--memory 32M --vcpus 1 --disk 1M --wait"
SERVER = "10.0.7.254"
EXISTS = REFUSED = 4


class Site:
    def __init__(self, cluster):
        self.cluster, self.lab = cluster, cluster.lab
        wire(self.lab)
        for host in self.lab.hosts:
            shell(self.lab.network_of(host), NO_BR_NETFILTER)
        (self.lab.shared / "new").mkdir()
        self.run("storage add new /srv/vms/new", "settings set vm_storage=new", "settings set stop_timeout_s=1",
                 "network add lan --bridge br0")
        cluster.ignore_full_machine()

    def run(self, *lines):
        """Returns all that the last one has said."""
        done = [self.cluster.run(*shlex.split(line)) for line in lines][-1]
        return done.stdout + done.stderr

    def refusal(self, line):
        done = self.cluster.run(*shlex.split(line), check=False)
        assert done.returncode, done.stdout
        return done.stderr

    def guest(self, name, options, host="host1"):
        self.run(f"vm create {name} {TINY} --stopped {options}", f"vm start {name} {host} --wait")
        return Guest(self.lab, name)

    def ips(self, vm):
        return [ip for nic in self.cluster.json("nic", "list", vm)["nics"] for ip in nic["ips"]]

    def servers(self, host):
        return self.lab.exec(host, "pgrep", "-x", "-r", "R,S,D", "-u", "dnsmasq", "dnsmasq", check=False).stdout.split()


@pytest.fixture(name="site")
def wired_site(monkeypatch, request):
    monkeypatch.setenv("LAB_NO_KVM", "1")
    return Site(request.getfixturevalue("cluster"))


def soon(condition, what):
    return wait_until(condition, PATIENCE, what, step=0.3)


@pytest.mark.hosts(2)
def test_guests_get_addresses_and_names_from_their_own_host(site):
    assert not site.servers("host1")
    site.run("network add back --private --subnet 10.0.7.0/24,fd00:7::/64 --gateway 10.0.7.1")
    web, db = site.guest("Web_1", "--net back"), site.guest("db", "--net back", "host2")
    site.run("vm set db guard=on")
    assert site.ips("db") == ["10.0.7.3", "fd00:7::3"]
    assert web.lease() == ["10.0.7.2/24", "10.0.7.1", SERVER, "back.internal", "1450", SERVER]
    assert db.lease()[0] == "10.0.7.3/24"
    assert web.resolves(SERVER, "db.back.internal") == "10.0.7.3" and db.resolves(SERVER, "web-1.back.internal") == "10.0.7.2"
    assert not web.resolves(SERVER, "outside.example")
    soon(lambda: "fd00:7::/64" in db.sh("ip -6 route"), "the prefix is advertised")
    assert "default" not in db.sh("ip -6 route")
    db.serve(80)
    soon(lambda: web.connects("10.0.7.3", 80), "the guests reach each other")

    [server] = site.servers("host1")
    site.lab.signal("host1", "hypervisord", "KILL")
    soon(lambda: not site.cluster.run("vm", "migrate", "db", "host1", "--wait", check=False).returncode, "the new hypervisord takes it")
    db.plug()
    assert db.lease()[0] == "10.0.7.3/24" and site.servers("host1") == [server]
    site.lab.exec("host1", "kill", "-STOP", server)
    assert not db.lease(tries=2), "the other host's server does not hear it"
    site.lab.exec("host1", "kill", "-KILL", server)
    assert db.lease()

    site.lab.exec("host1", "kill", "-STOP", *site.servers("host1"))
    soon(db.lease, "a hung server is replaced")
    site.lab.exec("host1", "sh", "-c", "ip link set $(ls /run/hvcluster-dhcp) down")
    soon(db.lease, "a server whose port is down is replaced")

    site.run("nic set db 1 ip=10.0.7.50", "nic set Web_1 1 ip=10.0.7.3")
    soon(lambda: web.lease()[:1] == ["10.0.7.3/24"], "an address that was leased goes to another NIC")
    assert "'Web_1' has the address" in site.refusal("network set back --subnet none")
    site.run("network set back --subnet none --force")
    soon(lambda: not site.servers("host1") and not site.servers("host2"), "the servers end")
    assert not site.ips("db")


@pytest.mark.hosts(2)
def test_guests_on_a_host_that_is_left_out_are_named(site):
    site.run("network set lan --subnet 10.9.0.0/24 --dhcp on")
    for name, host in ("web", "host1"), ("db", "host2"):
        site.guest(name, "--net lan", host)
    assert re.search("NO DHCP LEASES.*: db$", site.run("network set lan --hosts host1 --dry-run"), re.M)


@pytest.mark.hosts(1)
def test_other_names_are_forwarded_only_where_that_is_allowed(site):
    def answer():
        while True:
            question, peer = upstream.recvfrom(512)
            head = question[:2] + b"\x81\x80\0\1\0\1\0\0\0\0"
            upstream.sendto(head + question[12:question.index(0, 12) + 5] + b"\xc0\x0c\0\1\0\1\0\0\0\0\0\4\xc0\0\2\x50", peer)
    upstream = machine(site.lab, "10.9.0.53/24").socket(socket.SOCK_DGRAM)
    upstream.bind(("", 53))
    threading.Thread(target=answer, daemon=True).start()
    site.lab.exec("host1", "sh", "-ec", """ip address add 10.9.0.11/24 dev br0; echo nameserver 10.9.0.53 >/run/resolv.conf
        mount --bind /run/resolv.conf /etc/resolv.conf""")
    site.run("network add back --private --subnet 10.0.7.0/24")
    web = site.guest("web", "--net back")
    assert web.lease()[1] == "", "the server is no router"
    assert not web.resolves(SERVER, "www.example")
    site.run("network set back --forward-dns on")
    soon(lambda: web.resolves(SERVER, "www.example") == "192.0.2.80", "the host's name server answers")
    web.sh(f"ip route add default via {SERVER}")
    assert not web.resolves("10.9.0.53", "www.example")


@pytest.mark.hosts(1)
def test_no_address_is_given_twice(site):
    site.run(f"vm create old {TINY} --stopped --net lan --ip 10.9.0.11/24", f"vm create listed {TINY} --stopped --net lan",
             "nic set listed 1 addresses=10.9.0.12/31", "backups target add nas /srv/vms/nas")
    assert "old" in site.run("network set lan --subnet 10.9.0.0/24 --gateway 10.9.0.1 --range 10.9.0.10-10.9.0.18 --dns 10.9.0.53")
    assert not site.ips("old") and not site.servers("host1")
    with ThreadPoolExecutor() as pool:
        list(pool.map(site.run, [f"vm create vm{number} {TINY} --stopped --net lan --ssh-key '{KEY}'" for number in range(4)]))
    given = {vm: site.ips(vm)[0] for vm in ("vm0", "vm1", "vm2", "vm3")}
    assert sorted(given.values()) == ["10.9.0.10", "10.9.0.14", "10.9.0.15", "10.9.0.16"]
    assert json.loads(seed(site.lab, "vm0", "network-config"))["config"][0]["subnets"] == [
        {"type": "static", "address": f"{given['vm0']}/24", "gateway": "10.9.0.1", "dns_nameservers": ["10.9.0.53"]}]
    assert site.cluster.json("vm", "show", "vm0")["given_addresses"] == [given["vm0"]]
    for ip, cause in (("10.9.0.11/24", "VM old has it"), ("10.9.1.5/24", "no machine's address"), ("10.9.0.30/16", "prefix is /24"),
                      ("10.9.0.1/24", "gateway's")):
        assert cause in site.refusal(f"vm create new {TINY} --net lan --ip {ip}")

    site.run("vm clone vm0 copy --wait", "vm backup vm2 --target nas --wait")
    assert site.ips("copy") == ["10.9.0.17"] and "10.9.0.17/24" in seed(site.lab, "copy", "network-config")
    site.run("vm remove vm1 --delete-disks --yes --wait", "vm remove vm2 --delete-disks --purge --yes --wait", "trash restore vm1 --wait")
    assert site.ips("vm1") == [given["vm1"]]
    site.run(f"nic set vm3 1 ip={given['vm2']}", "vm cloud-init set vm3 --ip auto")
    assert "cannot keep" in site.run("vm restore vm2 --target nas --wait")
    site.run("nic add vm3 lan")
    assert "no free address" in site.refusal("nic add vm3 lan")
    site.run("nic remove vm3 2", "nic add old lan", "nic set old 1 ip=auto")
    assert f"{given['vm2']}/24" in seed(site.lab, "vm3", "network-config")
    everybody = [ip for vm in ("old", "copy", *given) for ip in site.ips(vm)]
    assert len(set(everybody)) == len(everybody) == 7 and "10.9.0.11" in site.ips("old")
    (site.lab.shared / "saved.yaml").write_text(site.cluster.run("export").stdout)
    assert not site.cluster.json("apply", "/srv/vms/saved.yaml", "--exact")["steps"]
    site.run("network set lan --dhcp on --dhcp-address 10.9.0.254 --forward-dns on --dns none", "apply /srv/vms/saved.yaml --exact")
    assert site.cluster.run("export").stdout == (site.lab.shared / "saved.yaml").read_text()


@pytest.mark.hosts(1)
def test_an_address_comes_back_with_its_guest(site):
    site.run(f"vm create old {TINY} --stopped --net lan --ip 10.9.0.2/24", "backups target add nas /srv/vms/nas",
             "network set lan --subnet 10.9.0.0/24 --gateway 10.9.0.1", "nic add old lan")
    assert site.ips("old") == ["10.9.0.3"], "its first NIC has the one before"
    site.run(f"vm create web {TINY} --stopped --net lan --ip auto,dhcp6", "vm backup web --target nas --wait", "nic set web 1 ip=10.9.0.9")
    site.run("vm restore web --target nas --replace --yes --wait")
    assert site.ips("web") == ["10.9.0.4"]
    site.run("vm snapshot create web before --wait", "nic remove web 1", "nic add web lan", "vm snapshot revert web before --yes --wait")
    assert site.ips("web") == ["10.9.0.4"]
    site.run("nic remove web 1", "nic set old 2 ip=10.9.0.4")
    assert "gets a new address" in site.run("vm snapshot revert web before --yes --wait")
    assert len(site.ips("web")) == 1 and site.ips("web") != site.ips("old") == ["10.9.0.4"]


@pytest.mark.hosts(1)
def test_what_brings_a_former_definition_back_says_what_it_opens(site):
    site.run(f"vm create web {TINY} --stopped --net lan", "vm snapshot create web before --wait", "network add back --private",
             "nic set web 1 network=back", "firewall add web --vm web --network back --allow tcp/80")
    for how in "--dry-run", "--wait":
        assert "VM web becomes OPEN" in site.run(f"vm snapshot revert web before --yes {how}")
    site.run("vm snapshot remove web --all --yes --wait")
    kept = re.search(r"vm add (\S+)'", site.run("vm remove web --wait"))[1]
    assert "VM web is added OPEN" in site.run(f"vm add {kept} --dry-run")


@pytest.mark.hosts(1)
def test_an_owners_revert_is_checked_as_an_administrators(site):
    def told(line, status=0):
        done = owner.client.post("/v1/run", {"words": line.split()}).json()
        assert done["exit_status"] == status, (line, done)
        return done["output"] + done["errors"]
    site.run("api enable", "network add back --private --subnet 10.0.7.0/24", "project add red --storage new --network lan --network back",
             *(f"vm create {vm} {TINY} --stopped --project red --net back" for vm in ("web", "db")), "vm snapshot create web before --wait",
             "nic set web 1 network=lan", "nic set db 1 ip=10.0.7.2", "firewall add web --vm web --network lan --allow ssh",
             "project set red --network lan")
    owner = Owner(site.cluster)
    for how in "--dry-run", "--wait":
        assert "would get back a network" in told(f"vm snapshot revert web before --yes {how}", REFUSED)
    assert "web" not in site.run("network show back")
    site.run("project set red --network lan --network back")
    for how in "--dry-run", "--wait":
        said = told(f"vm snapshot revert web before --yes {how}")
        assert "gets a new address" in said and "VM web becomes OPEN" in said
    assert len(site.ips("web")) == 1 and site.ips("web") != site.ips("db")


@pytest.mark.hosts(1)
def test_what_cuts_a_guest_off_says_so(site):
    site.run("network add back --private --subnet 10.0.7.0/24", "network add other --private --subnet 10.0.8.0/24", "project add red",
             "network set lan --subnet 10.9.0.0/24", f"vm create untold {TINY} --stopped --net lan", "nic add untold lan",
             f"vm create seeded {TINY} --stopped --net back --ssh-key '{KEY}'", f"vm create web {TINY} --net back")
    for line in "vm set untold guard=on", "nic set untold 1 guard=on", "project assign red untold":
        assert "10.9.0.2 of VM untold" in site.run(f"{line} --dry-run")
    assert "cut off" not in site.run("vm set web guard=on"), "DHCP has told it"
    assert "cut off" in site.run("nic set seeded 1 network=other --dry-run"), "cloud-init keeps the former address"
    for network in "other", "back":
        assert "cut off" in site.run(f"nic set web 1 network={network} --wait")
    assert "another MTU" in site.refusal("nic set web 1 network=lan --dry-run")
    before = site.cluster.json("nic", "list", "web")["nics"]
    told = site.refusal("nic set web 1 network=lan guard=off addresses=10.9.0.99 --skip-host-check --wait")
    assert "another MTU" in told and "all the same" not in told and site.cluster.json("nic", "list", "web")["nics"] == before
    assert "LOSE THEIR ADDRESSES within an hour: seeded, web" in site.run("network set back --dhcp off --dry-run")
    site.run("network set lan --dhcp on")
    assert "LOSE THEIR ADDRESSES within an hour: untold" in site.run("network remove lan --force --dry-run")
    site.run("network set back --subnet fd00:7::/64", "nic set web 1 ip=auto --wait")
    assert site.run("network set back --gateway 10.0.7.1,fd00:7::1 --dry-run").count("keep the former gateway") == 1
    assert site.run("network set lan --subnet fd00:9::/64 --dry-run").count("untold") == 1


@pytest.mark.hosts(1)
def test_what_the_trash_gives_back_on_a_network(site):
    site.run("network add back --private --subnet 10.0.7.0/24", "project add red --storage new", "settings set trash_days 3",
             f"vm create web {TINY} --stopped --project red --tag front --net back --ssh-key '{KEY}'", "vm snapshot create web one --wait")
    entry = re.search(r"trash restore (\w+)", site.run("vm snapshot revert web one --yes --wait"))[1]
    assert "VM copy cannot keep 10.0.7.2" in site.run(f"trash restore {entry} --as copy --dry-run")
    site.run(f"vm create free {TINY} --stopped", "firewall add shut --deny any,from=vm:free --deny any,from=vm:web",
             "vm remove free --delete-disks --yes --wait", "vm remove web --delete-disks --yes --wait")
    for name in "free", "web":
        entry = next(e["id"] for e in site.cluster.json("trash", "list")["entries"] if e["kind"] == "vm" and e["vm"] == name)
        assert f"vm:{name} in firewall group shut NO LONGER MATCH" in site.run(f"trash restore {entry} --as other --dry-run")
        assert "NO LONGER" not in site.run(f"trash restore {entry} --dry-run")
    site.run("network remove back --yes")
    assert "no host can run" in site.refusal("trash restore web --start --dry-run")
    for peer in "vm:web", "tag:front":
        assert "removed VM web of project red" in site.run(f"firewall add db --allow ssh,from={peer} --dry-run")
        assert "removed VM" not in site.run(f"firewall add db --incoming allow --block ssh,from={peer} --dry-run")


@pytest.mark.hosts(1)
def test_a_second_project_on_a_network_is_said_to_end_its_names(site):
    def warns(line):
        return "project red LOSE THEIR DNS NAMES on network back" in site.run(f"{line} --dry-run")
    site.run("network add back --private --subnet 10.0.7.0/24", "project add red --network back", "project add blue")
    assert warns("project set blue --network back") and not warns("project set red --network back --network lan")
    site.run(f"vm create web {TINY} --stopped --project red --net back", f"vm create free {TINY} --stopped --net back",
             f"vm create far {TINY} --stopped --project blue --net lan")
    for line in "project assign blue free", "nic add far back", "nic set far 1 network=back", "vm clone free new --project blue":
        assert warns(line), line
    for line in "project assign red free", "project assign blue web free", "nic add web back", "nic add free back":
        assert not warns(line), line
    site.run("vm start web --wait")
    web = Guest(site.lab, "web")
    assert web.lease() and web.resolves(SERVER, "web.back.internal")
    site.run("project assign blue free")
    soon(lambda: not web.resolves(SERVER, "web.back.internal"), "a lease keeps no name")

    site.run("project add green", "firewall add green:own --allow ssh", "firewall add all --project green --allow ssh")
    told = site.run("project remove green --dry-run")
    assert "deleted with it: green:own" in told and "a later project of its name: all" in told


@pytest.mark.hosts(1)
def test_a_nic_whose_address_changes(site):
    site.run("network add back --private --subnet 10.0.7.0/29 --gateway 10.0.7.1 --range 10.0.7.2-10.0.7.3",
             f"vm create seeded {TINY} --stopped --net back --ssh-key '{KEY}'")
    web = site.guest("web", "--net back")
    site.run("vm set web guard=on")
    assert web.lease()[0] == "10.0.7.3/29"
    assert "its address is changed" in site.run("nic set seeded 1 ip=10.0.7.4 --wait")
    assert "no free address" in site.refusal(f"vm create late {TINY} --stopped --net back"), "cloud-init still sets the former one"
    site.run("vm cloud-init set seeded --ip auto --wait", f"vm create late {TINY} --stopped --net back")
    assert site.ips("late") == ["10.0.7.2"] and "10.0.7.4/29" in seed(site.lab, "seeded", "network-config")

    assert "cut off" in site.run("nic set web 1 ip=10.0.7.5 --wait")
    soon(web.is_refused_its_lease, "the guest is told that its address is gone")
    assert "loses a guard: dhcp,router" in site.run("nic set web 1 serves=dhcp,router --dry-run")
    told = site.run("network set back --subnet 10.0.8.0/29 --gateway none --range none --force --dry-run")
    assert "lose an address" in told and "VM web loses a guard: address" in told

    mac = site.cluster.json("nic", "list", "web")["nics"][0]["mac"]
    assert "gets no address" in site.run(f"vm create twin {TINY} --stopped --net back --mac {mac}") and not site.ips("twin")
    assert "matches no NIC" in site.run("firewall add web --vm web --incoming allow --block ssh,from=vm:late@bakc")
    site.run("firewall set web --block ssh,from=vm:late@lan")
    assert "group web names" in site.refusal("network remove lan --force")
    site.run("network set lan --subnet 10.9.0.0/24 --range 10.9.0.20-10.9.0.39")
    assert "takes the address 10.9.0.39" in site.run("network set lan --dhcp on")


@pytest.mark.hosts(1)
def test_a_projects_network_and_its_addresses_come_back(site):
    def remove_all():
        site.run("vm remove router --yes --wait", "vm remove db --yes --wait", "firewall remove inner --force", "network remove own")

    def nics():
        return [[nic[key] for key in ("ips", "gateway", "serves")] for vm in ("router", "db")
                for nic in site.cluster.json("nic", "list", vm)["nics"]]
    site.run("project add red --storage new", "network add own --private --project red --subnet 10.0.7.0/24 --gateway 10.0.7.1",
             f"vm create router {TINY} --stopped --project red --net own --ip gateway",
             f"vm create db {TINY} --stopped --project red --net own", "nic set db 1 ip=10.0.7.77 serves=dhcp --wait",
             "firewall add inner --vm db --network own --allow ssh", "config save /root/saved")
    before = nics()
    (site.lab.shared / "saved.yaml").write_text(site.cluster.run("export").stdout)
    remove_all()
    site.run("project remove red", "config restore /root/saved --yes")
    assert nics() == before and site.cluster.json("firewall", "show", "inner")["groups"][0]["networks"] == ["own"]
    remove_all()
    site.run("apply /srv/vms/saved.yaml --yes")
    assert nics() == before and not site.cluster.json("apply", "/srv/vms/saved.yaml", "--exact")["steps"]
    assert "10.0.7.2" not in site.run("vm show router --xml"), "it has had no other address meanwhile"

    for ip in "10.0.7.77/24", "auto, 10.0.7.77":
        (site.lab.shared / "own.yaml").write_text(f"vms:\n  db: {{nics: [{{ip: [{ip}]}}]}}\n  router: {{nics: [{{serves: [router]}}]}}\n")
        assert not site.cluster.json("apply", "/srv/vms/own.yaml")["steps"]
    for more in "", "ips: [10.0.7.99/24], ":
        (site.lab.shared / "own.yaml").write_text(f"vms:\n  copy: {{template: db, {more}nics: [{{ip: [10.0.7.9]}}]}}\n")
        assert "would not learn" in site.refusal("apply /srv/vms/own.yaml")
    site.run("project add blue --storage new", "firewall add blue:any --allow ssh,from=vm:db@lan", "network remove lan --force")


@pytest.mark.hosts(1)
def test_a_guarded_guest_passes_for_no_other_vm(site):
    site.run("network add back --private --subnet 10.0.7.0/24", "project add red --storage new --network lan --network back",
             f"vm create Far_1 {TINY} --stopped --net back", f"vm create far-1 {TINY} --stopped --project red --net back")
    assert {one["host_name"]: one["vm"] for one in site.cluster.json("network", "show", "back")["networks"][0]["addresses"]} == {
        "far-1.back.internal": "Far_1", "": "far-1"}
    server, forger = site.guest("server", "--net lan").serve(22), site.guest("forger", "--net lan --project red")
    router = machine(site.lab, "10.0.7.2/32")
    site.run("vm set forger guard=on", "firewall add server --vm server --allow ssh,from=vm:Far_1 --wait")
    server.sh("ip address add 10.9.0.2/24 dev eth0; ip route add default dev eth0")
    router.sh("ip route add default dev eth0")
    assert router.connects("10.9.0.2", 22)
    router.sh("ip link set eth0 down")
    forger.sh("ip address add 10.0.7.2/32 dev eth0; ip route add default dev eth0")
    server.sh("ip neighbour flush all")
    assert not forger.connects("10.9.0.2", 22)


@pytest.mark.hosts(3)
def test_wait_names_a_host_that_lacks_the_rules(site):
    web = site.guest("web", "--net lan", "host2").serve(22)
    desk = machine(site.lab, "10.9.0.1/24")
    web.sh("ip address add 10.9.0.2/24 dev eth0")
    site.run("firewall add web --vm web --allow ssh --wait")
    soon(lambda: desk.connects("10.9.0.2", 22), "the network works")
    for _ in range(3):
        site.run("firewall set web --remove-allow ssh --wait")
        assert not desk.connects("10.9.0.2", 22)
        site.run("firewall set web --allow ssh --wait")
        assert desk.connects("10.9.0.2", 22)
    site.lab.signal("host2", "join-server", "STOP")
    assert "stored, but host2 may still have the former rules" in site.refusal("firewall set web --allow ping --wait")
    site.lab.end_service("host2", "clusterd")
    site.cluster.wait_node("host2", "manager-down")
    for change in "firewall set web --remove-allow ssh", "vm set web guard=on", "tag add web old":
        assert "VMs on host2 KEEP THEIR FORMER firewall rules" in site.run(change)
    assert "MAY NOT HOLD YET" in site.run("firewall explain web --from 10.9.0.1 tcp/22") and desk.connects("10.9.0.2", 22)
    site.lab.off("host2")
    site.cluster.wait_node("host2", "offline")
    assert "host2 gets the rules when it is back" in site.run("firewall set web --allow gre --wait")


@pytest.mark.telling
@pytest.mark.hosts(1)
def test_an_owners_router_lends_nothing(site):
    stranger = machine(site.lab, "10.9.0.1/24").serve(443)
    site.run("api enable", "project add red --storage new --network lan --max-networks 1",
             "network set lan --subnet 10.9.0.0/24 --gateway 10.9.0.1 --range 10.9.0.20-10.9.0.29")
    owner = Owner(site.cluster)
    owner.run("network add red.back --private --subnet 10.0.7.0/24")
    owner.run("network set red.back --gateway 10.0.7.1")
    for line in "network set red.back --forward-dns on", f"vm create bad {TINY} --net lan --ip gateway", \
            f"vm create bad {TINY} --net lan --ip 10.9.0.5/24":
        owner.run(line, NOT_PERMITTED)
    owner.run(f"vm create router {TINY} --net lan --net red.back --ip auto --ip gateway")
    owner.run(f"vm create db {TINY} --net red.back")
    site.run("nic set router 1 addresses=10.9.0.20")
    for setting in "serves=dhcp", "ip=none", "ip=10.9.0.25":
        owner.run(f"nic set router 1 {setting}", NOT_PERMITTED)
    site.run(f"vm create lent {TINY} --stopped --net lan", f"vm create other {TINY} --stopped --net lan",
             "access grant add token:ann owner --vm lent")
    assert "another VM has it" in owner.run(f"nic set lent 1 ip={site.ips('other')[0]}", EXISTS), "neither has a project"
    owner.run("firewall add red:own --vm db --incoming allow --block ssh,from=vm:router --wait")
    assert "from cloud-init" in owner.run("nic set router 2 ip=10.0.7.9", NOT_PERMITTED)
    site.run("nic set router 1 addresses=none", "network set red.back --forward-dns on")
    (site.lab.shared / "own.yaml").write_text("networks:\n  red.back: {private: true, project: red, domain: red.example}\n")
    assert "network set red.back" in site.run("apply /srv/vms/own.yaml"), "an owner may not use network add for this"
    assert "db.red.example" in site.run("network show red.back")
    router, db = Guest(site.lab, "router"), Guest(site.lab, "db").serve(5432)
    assert router.lease(1)[:2] == ["10.0.7.1/24", ""] and db.lease()[1] == "10.0.7.1"
    db.sh("ip route add default via 10.0.7.1")
    router.sh("ip address add 10.9.0.20/24 dev eth0; echo 1 >/proc/sys/net/ipv4/ip_forward")
    stranger.sh("ip route add 10.0.7.0/24 via 10.9.0.20")
    assert not db.connects("10.9.0.1", 443), "the router's other NIC keeps its guards"
    router.sh("nft 'table ip nat { chain out { type nat hook postrouting priority 100; oifname eth0 masquerade; }; "
              "chain in { type nat hook prerouting priority -100; iifname eth0 tcp dport 5432 dnat to 10.0.7.2; }; }'")
    soon(lambda: db.connects("10.9.0.1", 443) and stranger.connects("10.9.0.20", 5432), "NAT and a forwarded port")

    site.run("firewall add db --vm db --allow postgresql,from=project:red")
    soon(lambda: not stranger.connects("10.9.0.20", 5432), "the router's MAC address counts no more")
    assert router.connects("10.0.7.2", 5432)
    router.sh("ip address add 10.9.0.1/32 dev eth0; ip address add 10.0.7.2/32 dev lo")
    desk = machine(site.lab, "10.9.0.5/24")
    router.sh("busybox arping -U -c 1 -w 1 -I eth0 10.9.0.1", check=False)
    assert desk.connects("10.9.0.1", 443), "no guarded guest takes the gateway's address"


@pytest.mark.hosts(1)
def test_the_internet_but_not_the_lan_except_one_server(site):
    others = machine(site.lab, "10.9.0.1/24", "10.9.0.7/24", "192.0.2.80/32").serve(22, 443)
    web = site.guest("web", "--net lan").serve(22)
    web.sh("ip address add 10.9.0.2/24 dev eth0; ip route add default via 10.9.0.1")
    soon(lambda: web.connects("10.9.0.1", 443), "the network works")
    line = "firewall add no-lan --vm web --incoming allow --block any,to=10.0.0.0/8 --except https,to=10.9.0.5-10.9.0.9"
    told = site.run(f"{line} --dry-run")
    assert "all traffic to 10.0.0.0/8 but 10.9.0.5-10.9.0.9" in " ".join(told.split()) and " from " not in told
    site.run(f"{line} --wait")
    assert not web.connects("10.9.0.1", 443), "the LAN is blocked"
    for address, port, passes in ("192.0.2.80", 22, True), ("10.9.0.7", 443, True), ("10.9.0.7", 22, False):
        assert web.connects(address, port) == passes
        assert site.cluster.json("firewall", "explain", "web", "--to", address, f"tcp/{port}")["reaches"] == passes
    assert others.connects("10.9.0.2", 22), "answers are spared"
    assert "answers" in site.run("firewall set no-lan --deny tcp/1024-49151")
    assert "32768-49151" in site.run("firewall explain web --to 192.0.2.80 tcp/22")
    assert "before comment=" in site.refusal("firewall set no-lan --allow 'tcp/22,comment=x;FROM=10.9.0.1'")

    site.run("network add back --private", "firewall set no-lan --replace --vm web --network back")
    soon(lambda: web.connects("10.9.0.1", 443) and others.connects("10.9.0.2", 22), "the group is for another NIC")
    assert "no-lan" in site.refusal("network remove back")
    site.run("firewall set no-lan --replace --allow ssh --outgoing deny")
    soon(lambda: not web.connects("192.0.2.80", 22), "nothing goes out")
    assert others.connects("10.9.0.2", 22)


@pytest.mark.hosts(1)
def test_a_busy_server_goes_on_and_a_full_set_is_a_condition(site):
    def flood():
        for number in range(66000):
            with clients.socket(socket.SOCK_DGRAM) as client:
                client.bind((f"10.9.0.{100 + number % 6}", 32768 + number // 6))
                client.sendto(b"question", ("10.9.0.2", 53))
                service.sendto(*service.recvfrom(99))
                client.settimeout(5)
                assert client.recv(99) == b"question"

    def is_full():
        return any("UDP flows" in line for line in site.cluster.status()["warnings"])
    clients = machine(site.lab, *(f"10.9.0.{100 + number}/24" for number in range(6))).serve(53)
    dns = site.guest("dns", "--net lan").serve(22)
    dns.sh("ip address add 10.9.0.2/24 dev eth0")
    soon(lambda: clients.connects("10.9.0.2", 22), "the network works")
    site.run("firewall add dns --vm dns --allow dns")
    soon(lambda: not clients.connects("10.9.0.2", 22), "the group is in force")
    service = dns.socket(socket.SOCK_DGRAM)
    service.bind(("", 53))
    service.settimeout(5)
    flood()
    assert "10.9.0.100 . " not in site.lab.exec("host1", "nft", "list", "table", "bridge", "hvcluster_owned").stdout and not is_full()
    site.run("firewall set dns --outgoing deny")
    soon(lambda: not dns.connects("10.9.0.100", 53), "nothing goes out")
    flood()
    soon(is_full, "the condition")
