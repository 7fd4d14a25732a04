"""Two sites: pairing them, the line between them, and a first replica."""

import base64
import subprocess
import time

import pytest

from labkit import PATIENCE, wait_until
from sites import error_of


def programs(site, host="host1"):
    return sorted(set(site.lab.exec(host, "ps", "-eo", "comm=").stdout.split()) & {"site-server", "site-link", "site-tunnel"})


def refusal(site, *words):
    error = error_of(site.run("site", *words, "--json", check=False))
    assert error["hint"], error
    return error["text"]


def test_pairing_and_its_end(sites):
    east, west = sites.east, sites.west
    assert not programs(east) and not east.sites()

    printed = west.run("site", "token", "east", "--storage", "vms", "--quota", "1G", "--bridge", "br0").stdout
    command, = [line.split() for line in printed.splitlines() if line.startswith("  hvcluster ")]
    east.lab.exec("host1", *command)
    east.wait_site(west.lab.name, "connected")
    seen = west.wait_site("east", "connected")
    assert seen["grant"] == {"storages": ["vms"], "quota_bytes": 1 << 30, "bridges": ["br0"]}
    assert seen["cluster"] == east.lab.name and seen["hosts"] == [{"name": "host1", "addresses": ["10.77.10.1"]}]
    east.lab.exec("host1", *command)        # as after a run that broke off

    # Asking for the word writes nothing to the log.
    west.wait_settled()
    applied = west.status()["applied"]
    time.sleep(5)
    assert west.status()["applied"] == applied

    west.run("site", "set", "east", "--quota", "2G", "--bridge", "none", "--address", "10.77.10.1:5421")
    seen = west.sites()["east"]
    assert seen["grant"] == {"storages": ["vms"], "quota_bytes": 2 << 30, "bridges": []}
    assert seen["addresses"] == ["10.77.10.1:5421"]

    for program in ("site-link", "site-server"):
        west.lab.signal("host1", program)
    wait_until(lambda: west.lab.exec("host1", "pgrep", "-c", "-r", "S,R", "site-", check=False).stdout.strip() == "3",
               PATIENCE, "the link, the server and its connection")

    west.run("site", "remove", "east")
    assert not west.sites()
    east.wait_site(west.lab.name, "ended")
    assert "has ended the pairing" in east.run("site", "list").stdout
    east.run("site", "remove", west.lab.name)

    sites.pair()
    east.run("site", "remove", "west")
    west.wait_site("east", "ended")


def test_bad_tokens(sites):
    east, west = sites.east, sites.west
    expired, token = west.token("--valid", 1), west.token("east", "--storage", "vms")
    assert "no token" in refusal(east, "pair", "hello")
    assert "not the whole token" in refusal(east, "pair", token[:-8])
    assert "hvcluster join" in refusal(east, "pair", "aHYB" + token[4:])
    assert "this very cluster" in refusal(west, "pair", token)
    assert "no storage 'tape'" in refusal(east, "pair", token, "--storage", "tape")
    assert "10.77.20.1:5422: Connection refused" in refusal(east, "pair", west.token("--address", "10.77.20.1:5422"))
    time.sleep(2)
    assert "expired" in refusal(east, "pair", expired)

    # Another secret under a right checksum. A stranger cannot make the log grow.
    west.wait_settled()
    applied = west.status()["applied"]
    assert "token" in refusal(east, "pair", with_other_secret(token))
    assert west.status()["applied"] == applied

    certificate = "/etc/pki/libvirt/servercert.pem"
    east.lab.exec("host1", "mv", certificate, "/root")
    assert certificate in refusal(east, "pair", token)
    east.lab.exec("host1", "mv", "/root/servercert.pem", certificate)
    assert not east.sites() and not west.sites()

    east.run("site", "pair", token, "--as", "west")
    sites.wait_connected()

    # With a new CA, east is another site, for which the token is used up.
    east.lab.exec("host1", "sh", "-c", "export HVCLUSTER_PKI_DIR=/root/pki; "
                  "hvcluster pki init other && hvcluster pki issue host1 && hvcluster pki install")
    assert "used" in refusal(east, "pair", token, "--as", "west")


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
    return (crc ^ 0xFFFFFFFF).to_bytes(4, "little")


def with_other_secret(token):
    raw = bytearray(base64.urlsafe_b64decode(token)[:-4])
    raw[10] ^= 1
    return base64.urlsafe_b64encode(raw + crc32c(raw)).decode()


CALL = """
import socket, ssl, sys
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
line = tls.wrap_socket(socket.create_connection(("10.77.20.1", 5421), 20))
line.sendall(bytes.fromhex(sys.argv[1]))
print(line.recv(4096))
"""
IDLE = """
import socket, sys
lines = [socket.create_connection(("10.77.20.1", 5421), 20) for _ in range(60)]
print(flush=True)
sys.stdin.read()
"""


def test_strangers_and_another_version(sites):
    east, west = sites.east, sites.west
    token = west.token("east")

    def ask_for_word(version):
        request = bytes([0x08, version, 0x1A, 0])
        frame = b"HVF1" + len(request).to_bytes(4, "little") + crc32c(request) + request
        return east.lab.exec("host1", "/usr/bin/python3", "-c", CALL, frame.hex()).stdout
    assert "speaks version 1 between sites, not 2" in ask_for_word(2)
    assert "only hosts with a certificate" in ask_for_word(1)

    with west.lab.start("host1", "/usr/bin/python3", "-c", IDLE, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as idle:
        assert idle.stdout.readline()
        east.run("site", "pair", token, "--as", "west")
        assert int(west.lab.exec("host1", "pgrep", "-c", "-r", "S,R", "site-server").stdout) <= 1 + 32 + 1
        sites.wait_connected()


def test_an_offer_that_clashes_is_refused_and_holds_no_other_up(sites):
    east, west = sites.east, sites.west
    sites.pair()
    for site, name, mac in ((west, "web1", 1), (east, "web1", 2), (east, "web2", 1), (east, "web3", 3)):
        site.lab.exec("host1", "sh", "-c", "ip link show br0 || ip link add br0 type bridge")
        site.add_tiny(name, f"<interface type='bridge'><source bridge='br0'/><mac address='52:54:00:00:00:0{mac}'/>"
                            "<model type='virtio'/></interface>")
    assert "web1" in error_of(east.run("replica", "add", "web1", "west", "--json", check=False))["text"]
    assert "is that of VM web1" in error_of(east.run("replica", "add", "web2", "west", "--json", check=False))["text"]
    east.run("replica", "add", "web3", "west", "--wait")
    assert {name: vm["state"] for name, vm in east.replicas().items()} == {"web1": "refused", "web2": "refused", "web3": "ok"}
    assert list(west.replicas()) == ["web3"]


@pytest.mark.site_hosts(1, 3)
def test_a_cut_line_and_a_dead_host(sites):
    east, west = sites.east, sites.west
    sites.pair()
    assert [host["name"] for host in east.sites()["west"]["hosts"]] == west.lab.hosts
    assert programs(west, "host2") == ["site-server"]

    sites.cut()
    assert "10.77.20.3: no answer" in east.wait_site("west", "unreachable")["problem"]
    west.wait_site("east", "unreachable")
    assert "TCP port 5421" in east.run("site", "list").stdout.replace("\n", " ")

    # host1 has made the token, has answered, and has asked.
    west.host = "host2"
    west.lab.off("host1")
    sites.restore()
    sites.wait_connected()


def write(site, pattern):
    """Fills 4 MiB of web1's disk, as its guest would."""
    order = f'qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend "write -P {pattern} 1M 4M"'
    site.lab.exec(site.vms()["web1"]["node"], "virsh", "qemu-monitor-command", "--hmp", "web1", order)


def has_pattern(disk, pattern):
    words = ["qemu-io", "-r", "-U", "-c", f"read -q -P {pattern} 1M 4M", disk]
    return subprocess.run(words, capture_output=True, check=False).returncode == 0


def reads(site, vm, pattern):
    """As has_pattern(), through all files of the stopped VM's disk."""
    source = site.json("disk", "list", vm)["disks"][0]["source"]
    return site.lab.exec("host1", "qemu-io", "-r", "-U", "-c", f"read -q -P {pattern} 1M 4M", source, check=False).returncode == 0


@pytest.mark.site_hosts(1, 2)
def test_a_first_replica(sites):
    east, west = sites.east, sites.west
    sites.pair()
    disk = east.add_tiny("web1")
    write(east, 7)
    sites.slow("20mbit")
    east.run("replica", "add", "web1", "west", "--interval", 10, "--wait")
    east.wait_replica("web1", state="ok", role="source")
    west.wait_replica("web1", state="ok", role="copy")
    copy, = west.lab.shared.glob("*/vda.qcow2")
    wait_until(lambda: has_pattern(copy, 7), PATIENCE, "the first copy")
    assert not west.lab.guests()

    sites.cut()
    write(east, 8)
    assert not has_pattern(copy, 8)
    wait_until(lambda: "the connection to site west has ended" in east.lab.run("logs", "host1"), PATIENCE, "the end of the stream")
    sites.restore()
    wait_until(lambda: has_pattern(copy, 8), PATIENCE, "the write during the cut")

    # The keeper's changed definition goes through clusterd's check into the log.
    east.run("vm", "stop", "web1", "--force", "--wait")
    east.run("vm", "set", "web1", "memory=24M", "--wait")
    wait_until(lambda: west.vms()["web1"]["mem_mib"] == 24, PATIENCE, "the new definition")

    east.run("replica", "handover", "web1", "--wait")
    west.wait_replica("web1", role="source")
    west.run("vm", "start", "web1", "--wait")
    write(west, 9)
    wait_until(lambda: has_pattern(disk, 9), PATIENCE, "a round in the other direction")
    assert not east.lab.guests()

    east.power_off()
    west.wait_site("east", "unreachable")
    east.power_on()
    sites.wait_connected()
    east.wait_replica("web1", state="ok", role="copy")


def test_snapshots_outlast_a_stay_at_the_other_site(sites):
    east, west = sites.east, sites.west
    sites.pair()
    base = east.add_tiny("web1")
    write(east, 7)
    east.run("vm", "snapshot-create", "web1", "before", "--wait")
    east.run("vm", "stop", "web1", "--force", "--wait")
    east.run("replica", "add", "web1", "west", "--interval", 10, "--wait")
    east.run("replica", "handover", "web1", "--wait")

    west.run("vm", "start", "web1", "--wait")
    write(west, 9)
    west.run("vm", "stop", "web1", "--force", "--wait")
    wait_until(lambda: west.run("replica", "handover", "web1", "--wait", check=False).returncode == 0, PATIENCE, "the way back")
    assert has_pattern(base, 7)
    assert reads(east, "web1", 9)
    east.run("vm", "snapshot-revert", "web1", "before", "--wait")
    assert reads(east, "web1", 7)
    copy, = west.lab.shared.glob("*/vda.qcow2")
    wait_until(lambda: has_pattern(copy, 7), PATIENCE, "the reverted disk at the copy")


def test_the_quota_refuses_at_once_and_a_former_copy_is_used_again(sites):
    east, west = sites.east, sites.west
    sites.pair()
    east.add_tiny("web1")
    write(east, 7)
    west.run("site", "set", "east", "--quota", "4M")
    refused = east.run("replica", "add", "web1", "west", check=False)
    assert refused.returncode and "its disks have 8 MiB" in refused.stderr
    west.run("site", "set", "east", "--quota", "8M")
    east.wait_replica("web1", state="ok")

    east.run("replica", "remove", "web1")
    assert east.json("replica", "add", "web1", "west", "--interval", 10, "--wait")["replica"]["sent_bytes"] < 1 << 16
    west.wait_replica("web1", state="ok")
    write(east, 8)
    copy, = west.lab.shared.glob("*/vda.qcow2")
    wait_until(lambda: has_pattern(copy, 8), PATIENCE, "a round of the new replication")
