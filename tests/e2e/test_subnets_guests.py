# SPDX-License-Identifier: GPL-2.0-or-later
"""Linux guests on a private network, behind the router that the guide makes from a cloud image.

router and db are Debian with cloud-init, netplan and systemd-networkd. web is the lab's guest with busybox's DHCP client.
"""

import json
import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from filtered import wire
from labkit import PATIENCE, wait_until
from machines import Reader
from new_vms import KEY, TESTS, cloud_image
from stacks import NO_BR_NETFILTER, machine, shell

WEB, DB, DHCP_SERVER = "10.0.7.2", "10.0.7.3", "10.0.7.254"
ROUTER, OUTSIDE = "192.0.2.100", "198.51.100.80"
BOOT_S = 1200    # two emulated Debians on a busy machine

WEB_INIT = r"""
cat >/lease <<'TEXT'
#!/bin/sh
if [ "$1" = bound ]; then
    ip address add "$ip/$mask" dev eth0
    ip route add default via "$router"
    printf 'search %s\nnameserver %s\n' "$domain" "$dns" >/etc/resolv.conf
fi
echo "$1" $ip $serverid
TEXT
chmod +x /lease
ip link set eth0 up
udhcpc -f -i eth0 -s /lease -p /udhcpc.pid >>/udhcpc.log 2>&1 &
for port in 443 444; do nc -ll -p $port -e cat & done
"""


class Site:
    def __init__(self, cluster):
        self.cluster, self.lab = cluster, cluster.lab

    def run(self, *lines):
        for line in lines:
            self.cluster.run(*line.split())

    def host_of(self, vm):
        [host] = self.lab.guests()[vm]
        return host

    def sh(self, vm, script):
        return self.lab.guest_output(self.host_of(vm), vm, script).strip()

    def wait_file(self, vm, path):
        host = self.host_of(vm)
        wait_until(lambda: self.lab.ask_agent(host, vm, "guest-ping") is not None, BOOT_S, f"{vm}'s agent", step=3)
        return wait_until(lambda: self.sh(vm, f"cat {path} 2>/dev/null || :"), BOOT_S, f"{path} in {vm}", step=3)

    def bring(self, host, *vms):
        for vm in vms:
            if self.host_of(vm) != host:
                self.run(f"vm migrate {vm} {host} --wait")


@pytest.fixture(autouse=True)
def no_kvm(monkeypatch):
    monkeypatch.setenv("LAB_NO_KVM", "1")


def add_networks(site):
    wire(site.lab)
    for host in site.lab.hosts:
        shell(site.lab.network_of(host), NO_BR_NETFILTER)
    (site.lab.shared / "new").mkdir()
    site.run("settings set vm_folder /srv/vms/new", "network add lan --bridge br0", "network add backend --private",
             "network set lan --subnet 192.0.2.0/24 --gateway 192.0.2.1 --range 192.0.2.100-192.0.2.199 --dns 192.0.2.53",
             "network set backend --subnet 10.0.7.0/24,fd00:7::/64 --gateway 10.0.7.1")


def add_web(site, folder):
    """The kernel unpacks a second archive over the first."""
    [path] = site.lab.mkguest("web", mem=160, options=("--rich",))
    (folder / "rich-init").write_text((TESTS / "lab/guest/rich-init").read_text() + WEB_INIT)
    more = subprocess.run(["busybox", "cpio", "-o", "-H", "newc"], input=b"rich-init\n", cwd=folder, capture_output=True, check=True).stdout
    with open(site.lab.shared / "guest/initrd-rich.cpio", "ab") as initrd:
        initrd.write(bytes(-initrd.tell() % 4) + more)
    site.run(f"vm add {path} --stopped", "nic add web backend", "vm set web guard=on", "vm start web host1 --wait")


def add_db_and_router(site):
    image = cloud_image(site.lab, "generic")
    site.run(f"vm create db --memory 384M --image {image} --net backend --ip auto,dhcp6 --host host2 --wait", "vm set db guard=on")
    guide = Reader(site.lab, "doc/guide/networks.md", {"~/cloud.qcow2": image, "ssh-ed25519 AAAA... you@example": KEY})
    guide.write("~/router.yaml", "host1")
    guide.type("router")
    assert ROUTER in guide.said
    site.run("vm set router guard=on")


def expect_addresses_and_names(site):
    for vm in "db", "router":
        result = json.loads(site.wait_file(vm, "/run/cloud-init/result.json"))
        assert not result["v1"]["errors"], result
    assert site.sh("router", "cat ~debian/.ssh/authorized_keys") == KEY
    expect_lease(site)
    assert f"inet {DB}/24" in site.sh("db", "ip -4 address show permanent"), "from the seed, and no lease"
    wait_until(lambda: "fd00:7::3/128" in site.sh("db", "ip -6 address show dynamic"), PATIENCE, "db's lease by DHCPv6")
    assert f"from {DB}:" in site.sh("web", "ping -4 -c 1 -w 60 db.backend.internal")
    assert site.sh("db", "getent ahostsv4 web").split()[0] == WEB
    assert site.sh("db", "bash -c 'exec 3<>/dev/tcp/web.backend.internal/443; echo hello >&3; head -n 1 <&3'") == "hello"


def expect_lease(site):
    site.wait_file("web", "/etc/resolv.conf")
    wait_until(lambda: f"bound {WEB} {DHCP_SERVER}" in site.sh("web", "cat /udhcpc.log"), PATIENCE, "web's lease")


def renew(site):
    """Whether the server answered at its own address: udhcpc says so if it had to broadcast."""
    site.sh("web", ": >/udhcpc.log; kill -USR1 $(cat /udhcpc.pid)")
    said = wait_until(lambda: site.sh("web", "! grep -qE '^(renew|bound)' /udhcpc.log || cat /udhcpc.log"), PATIENCE, "an answer")
    assert f"sending renew to server {DHCP_SERVER}" in said and said.endswith(f"renew {WEB} {DHCP_SERVER}"), said
    return "broadcast" not in said


def expect_renewal(site):
    """udhcpc misses an answer that comes before it has closed the socket of its request."""
    wait_until(lambda: renew(site), PATIENCE, "a renewal without a broadcast")


def echo(line, size=1):
    sent, got = os.urandom(size), b""
    line.sendall(sent)
    while len(got) < size and (more := line.recv(size)):
        got += more
    assert got == sent


def call_out(site, outside, vm):
    """The server's end of a connection that the guest has opened, and on which it repeats all."""
    with outside.socket() as listener:
        listener.bind((OUTSIDE, 0))
        listener.listen()
        listener.settimeout(PATIENCE)
        port = listener.getsockname()[1]
        client = f"nc {OUTSIDE} {port} -e cat" if vm == "web" else f"bash -c 'cat <>/dev/tcp/{OUTSIDE}/{port} >&0'"
        site.lab.in_guest(site.host_of(vm), vm, client)
        line, (peer, _) = listener.accept()
    assert peer == ROUTER
    line.settimeout(PATIENCE)
    return line


def call_in(outside):
    line = outside.socket()
    line.settimeout(PATIENCE)
    line.bind((OUTSIDE, 0))
    line.connect((ROUTER, 443))
    return line


def open_connections(site, outside):
    lines = [call_out(site, outside, "web"), call_out(site, outside, "db"), call_in(outside)]
    for line in lines:
        echo(line, 20000)    # full packets of the LAN do not fit into the private network
    return lines


def forward_another_port(site, outside):
    outside.sh(f"ip route add 10.0.7.0/24 via {ROUTER}")
    assert not outside.connects(ROUTER, 444) and not outside.connects(WEB, 444)
    outside.sh("ip route del 10.0.7.0/24")
    site.sh("router", "sed -i '/--dport 443/{p;s/443/444/}' /etc/router.rules; systemctl restart router")
    wait_until(lambda: outside.connects(ROUTER, 444), PATIENCE, "the second port")


def drain(site, outside):
    site.bring("host1", "router", "web")
    busy, silent = open_connections(site, outside), open_connections(site, outside)
    with ThreadPoolExecutor() as pool:
        draining = pool.submit(site.cluster.run, "host", "drain", "host1", "--wait", timeout=BOOT_S)
        while not draining.done():
            for line in busy:
                echo(line)
            time.sleep(0.1)
        draining.result()
    assert "host1" not in (site.host_of("router"), site.host_of("web"))
    for line in busy + silent:
        with line:
            echo(line, 20000)
    # The server of web's new host did not give this lease.
    expect_renewal(site)


def fail_over(site, outside):
    site.run("host resume host1 --wait")
    assert [site.host_of(vm) for vm in ("router", "web", "db")] == ["host1", "host1", "host2"]
    site.sh("router", "sync")    # its new rules may be only in memory
    site.cluster.wait_settled()
    site.cluster.host = "host2"
    site.lab.off("host1")
    wait_until(lambda: {"router", "web"} <= set(site.lab.guests()), PATIENCE, "both run on other hosts")
    expect_lease(site)
    expect_renewal(site)
    wait_until(lambda: outside.connects(ROUTER, 443), BOOT_S, "the router forwards after its second boot")
    for line in open_connections(site, outside):
        line.close()


def test_guests_reach_each_other_and_the_outside_through_a_drain_and_a_failover(lab, cluster, tmp_path):
    site = Site(cluster)
    add_networks(site)
    # It has no route to the private network, and its server's address is behind the LAN's gateway.
    outside = machine(lab, "192.0.2.1/24", f"{OUTSIDE}/32")
    add_web(site, tmp_path)
    add_db_and_router(site)
    expect_addresses_and_names(site)
    drain(site, outside)
    forward_another_port(site, outside)
    fail_over(site, outside)
