"""Live migrations of large and of busy guests, and their network (doc/reference/migration.md)."""

import json
import re
import time
from pathlib import Path

import pytest

from backups import write
from drills.phases import found as mend, net, qemus
from labkit import PATIENCE, wait_until
from local_disks import OWN, Writer, add_storage, refused
from support import assert_alive, assert_once, boots, restart_libvirtd
from test_host_replica import wait_replica, wait_round

pytestmark = pytest.mark.hosts(2)


def add(lab, cluster, *options):
    cluster.run("vm", "add", *lab.mkguest("db", options=options), "--stopped", "--wait")
    cluster.run("vm", "start", "db", "host1", "--wait")
    assert_alive(lab, ["db"])


def sent_mib(lab, host, interface):
    return json.loads(lab.exec(host, "ip", "-j", "-s", "link", "show", interface).stdout)[0]["stats64"]["tx"]["bytes"] / 2**20


def copy_goes_to(lab, address):
    return "site-tunnel" in lab.exec("host1", "ss", "-tnp", "state", "established", "dst", address).stdout


def replace_file(lab, hosts, path, content):
    copy = lab.shared / path.name
    copy.write_bytes(content)
    copy.chmod(0o755)
    for host in hosts:
        lab.exec(host, "mount", "-n", "--bind", f"/srv/vms/{path.name}", path)


def change_keys_early(lab, records):
    """New programs get a GnuTLS that changes its key after so many records, in place of 2^24."""
    library = Path("/usr/lib/x86_64-linux-gnu/libgnutls.so.30").resolve()
    code, found = re.subn(rb"\xff\xff\xff\x00(.{1,3})\xfd\xff\xff\x00",
                          lambda m: (records - 1).to_bytes(4, "little") + m[1] + (records - 3).to_bytes(4, "little"), library.read_bytes())
    if found != 1:
        pytest.skip(f"the count of records was not found in {library}")
    replace_file(lab, lab.hosts, library, code)


def give_another_qemu(lab, cluster, host):
    """The same program, whose newest machine type has another version."""
    qemu = Path("/usr/bin/qemu-system-x86_64")
    newest = re.search(r"alias of (pc-q35-[0-9.]+)", lab.exec(host, qemu, "-machine", "help").stdout)[1].encode()
    if newest not in qemu.read_bytes():
        pytest.skip("this QEMU puts the names of its machine types together when it runs")
    replace_file(lab, [host], qemu, qemu.read_bytes().replace(newest, newest[:-1] + b"9"))
    restart_libvirtd(lab, cluster, host)


def move(lab, cluster, host):
    """Returns whether the VM came on one connection."""
    cluster.run("vm", "migrate", "db", host, "--wait")
    return "GNUTLS_SYSTEM_PRIORITY_FILE" in lab.exec(host, "virsh", "dumpxml", "db").stdout


@pytest.mark.telling
def test_a_guest_goes_there_and_back_with_its_memory(lab, cluster):
    cluster.run("set", "migration_network", "10.77.1.0/24")
    add(lab, cluster, "--full")
    for source, target in ("host1", "host2"), ("host2", "host1"):
        before = sent_mib(lab, source, "eth1")
        cluster.run("vm", "migrate", "db", target, "--wait")
        assert sent_mib(lab, source, "eth1") - before > 31
        assert_once(lab, cluster, ["db"])
        assert lab.guests() == {"db": [target]}
        assert_alive(lab, ["db"])
    assert len(boots(lab, "db")) == 1, "one boot, in which no heartbeat is missing"


@pytest.mark.parametrize("replace", ["cp db.qcow2 new; mv new db.qcow2", "mv db.qcow2 old; cp old db.qcow2"], ids=["deleted", "renamed"])
def test_a_guest_whose_disk_file_was_replaced_stays_until_the_disk_is_moved(lab, cluster, replace):
    def wait_protection(verdict):
        wait_until(lambda: cluster.vms()["db"]["protection"] == verdict, 2 * PATIENCE, f"db is {verdict}")

    db = Writer(cluster, "db", "/srv/vms/db.qcow2")
    wait_protection("protected")
    lab.exec("host1", "sh", "-ec", f"cd /srv/vms; mkdir saved; {replace}")
    db.write()
    said = cluster.run("vm", "migrate", "db", "host2", "--dry-run", check=False)
    assert said.returncode and "/srv/vms/db.qcow2 was replaced" in said.stdout
    said = cluster.run("vm", "migrate", "db", "host2", "--wait", check=False)
    assert said.returncode and "/srv/vms/db.qcow2 was replaced" in said.stderr
    wait_protection("unprotected")
    assert "db: disk vda, /srv/vms/db.qcow2" in cluster.vms()["db"]["protection_reason"]
    for command in "stop", "restart":
        assert "disk move db" in cluster.run("vm", command, "db", check=False).stderr

    cluster.run("disk", "move", "db", "vda", "/srv/vms/saved", "--wait")
    wait_protection("protected")
    cluster.run("vm", "migrate", "db", "host2", "--wait")
    db.disks = [f"/srv/vms/{file.relative_to(lab.shared)}" for file in lab.shared.glob("saved/*/vda.qcow2")]
    assert db.disks and db.check() == "host2"


@pytest.mark.parametrize("records", [2**11, 2**14])
def test_memory_and_disks_pass_changes_of_the_key(lab, cluster, records):
    """A record has 4 KiB of memory, or 16 of a disk. GnuTLS refuses more than 8 changes in a second."""
    memory, disk = 8 * records * 4 >> 10, 3 * records * 16 >> 10
    change_keys_early(lab, records)
    add_storage(cluster)
    db = Writer(cluster, "db", options=["--full", "--mem", memory])
    lab.exec("host1", "virsh", "blockresize", "db", "vda", f"{8 + disk}M")
    write(lab, "db", 7, 8192, length=f"{disk}M")
    db.data += bytes([7]) * (disk << 20)
    assert_alive(lab, ["db"])
    assert not move(lab, cluster, "host2")
    assert sent_mib(lab, "host1", "eth0") >= memory + disk - 1
    db.write()
    db.check()

    give_another_qemu(lab, cluster, "host1")
    wait_until(lambda: move(lab, cluster, "host1") or move(lab, cluster, "host2"), PATIENCE, "host1's new QEMU is known")
    assert db.check() == "host1"
    assert not move(lab, cluster, "host2")
    assert_alive(lab, ["db"])
    assert len(boots(lab, "db")) == 1


def test_parallel_connections_that_fail_as_they_are_made_spare_the_guest(lab, cluster):
    """The first connection is the main one. Of the others all fail, or all but one."""
    add(lab, cluster, "--full")
    process = qemus(lab, "host1", "db")
    for good in 1, 2:
        for fault in "reject with tcp reset", "meta length > 100 reject with tcp reset", "meta length > 100 drop":
            net(lab, "host2", f"""table inet hold {{
                set bad {{ type inet_service; flags dynamic; }}
                chain in {{
                    type filter hook input priority 0;
                    tcp dport 49152-49215 tcp flags == syn numgen inc mod 1000 >= {good} add @bad {{ tcp sport }}
                    tcp dport 49152-49215 tcp sport @bad {fault}
                }}
            }}""")
            operation = cluster.json("vm", "migrate", "db", "host2")["op"]
            wait_until(lambda: "elements" in lab.exec("host2", "nft", "list", "table", "inet", "hold").stdout, PATIENCE, "a connection")
            time.sleep(2)       # for QEMU to meet the fault
            cluster.run("op", "cancel", operation, check=False)
            cluster.wait_settled()
            assert qemus(lab, "host1", "db") == process, (good, fault, lab.exec("host1", "tail", "/var/log/libvirt/qemu/db.log").stdout)
            mend(lab, "host2")
    assert not move(lab, cluster, "host2")
    assert_alive(lab, ["db"])
    assert len(boots(lab, "db")) == 1


def test_a_busy_guest_holds_the_drain_until_it_may_pause_longer(lab, cluster):
    add(lab, cluster, "--busy")
    lab.exec("host1", "tc", "qdisc", "replace", "dev", "eth1", "root", "tbf", "rate", "30mbit", "burst", "64k", "latency", "20ms")
    cluster.run("set", "migration_network", "10.77.1.0/24")
    cluster.run("vm", "set", "db", "max_pause_ms=10")
    drain = cluster.json("node", "drain", "host1")["op"]
    wait_until(lambda: "guest throttled by" in cluster.run("vm", "explain", "db").stdout, PATIENCE, "the throttle is shown")
    held = cluster.run("op", "show", drain, "--wait", check=False)
    assert held.returncode == 4 and "vm set db max_pause_ms=" in " ".join(held.stderr.split()), held.stdout + held.stderr
    assert "throttle" not in lab.exec("host1", "virsh", "qemu-monitor-command", "db", "query-migrate").stdout
    forecast = " ".join(cluster.run("what-if", "drain", "host1", check=False).stdout.split())
    assert "changed its memory too fast" in forecast and "migrated" not in forecast, forecast

    cluster.run("vm", "set", "db", "max_pause_ms=10000")
    assert "migrated" in cluster.run("what-if", "drain", "host1").stdout
    cluster.run("node", "drain", "host1", "--wait")
    [outage] = cluster.json("vm", "history", "db")["outages"]
    assert outage["planned"] and outage["duration_ms"] > 500, "the last pass is a part of the pause"
    assert_alive(lab, ["db"])
    assert len(boots(lab, "db")) == 1


def test_memory_disks_and_copies_take_the_migration_network(lab, cluster):
    def sends(host, least_mib, *words):
        before = sent_mib(lab, host, "eth1")
        cluster.run(*words, "--wait")
        assert sent_mib(lab, host, "eth1") - before > least_mib, words

    refused(cluster, "host1 has no address in 10.77.9.0/24", "set", "migration_network", "10.77.9.0/24")
    refused(cluster, "a subnet such as", "set", "migration_network", "eth1")
    cluster.run("set", "migration_network", "10.77.1.0/24")
    cluster.run("set", "migration_bandwidth", "8M")
    add_storage(cluster)
    Writer(cluster, "db", options=["--full"])
    write(lab, "db", 7, 0, length="8M")
    sends("host1", 31 + 8, "vm", "migrate", "db", "host2")
    assert next(op for op in cluster.json("op", "list", "--all")["ops"] if op["kind"] == "vm-migrate")["age_ms"] > 3000
    cluster.run("vm", "stop", "db", "--wait")
    sends("host2", 8, "vm", "migrate", "db", "host1")
    cluster.run("vm", "start", "db", "--wait")
    cluster.run("replica", "add", "db", "host2", "--wait")
    wait_replica(cluster, whole=True)
    assert copy_goes_to(lab, "10.77.1.2")
    [move] = cluster.json("what-if", "drain", "host1")["vms"]
    assert move["to_copy"] and not move["disk_bytes"], move

    lab.exec("host2", "ip", "link", "set", "eth1", "down")
    wait_until(lambda: "migration network" in " ".join(cluster.run("status").stdout.split()), PATIENCE, "the lost link is shown")
    wait_round(cluster)
    cluster.run("vm", "migrate", "db", "host2", "--wait")


@pytest.mark.hosts(1)
def test_an_address_on_a_bridge_without_a_cable_is_no_migration_network(lab, cluster):
    def accepted():
        return cluster.run("set", "migration_network", "10.77.9.0/24", check=False).returncode == 0

    # A container keeps the bridge's own carrier up.
    lab.exec("host1", "sh", "-ec", """ip link add br9 up type bridge; ip address add 10.77.9.1/24 dev br9
             ip link add cable up master br9 type veth peer name switch; ip link set switch up
             ip netns add box; ip link add vethbox up master br9 type veth peer name inner netns box; ip -n box link set inner up""")
    wait_until(accepted, PATIENCE, "the address counts", step=1)
    lab.exec("host1", "ip", "link", "set", "switch", "down")
    wait_until(lambda: not accepted(), PATIENCE, "the address counts no more", step=1)
    assert "LOWER_UP" in lab.exec("host1", "ip", "link", "show", "br9").stdout


def test_migrations_and_copies_go_round_a_migration_network_without_a_path(lab, cluster):
    def block(rule):
        net(lab, "host2", f"table inet hold {{ chain in {{ type filter hook input priority 0; iifname eth1 {rule}; }}; }}")

    def is_told():
        return "migration-path-lost" in cluster.run("metrics").stdout

    add_storage(cluster)
    db = Writer(cluster, "db")
    block("tcp dport 49152-49215 reject with tcp reset")
    cluster.run("set", "migration_network", "10.77.1.0/24")
    cluster.run("vm", "migrate", "db", "host2", "--wait")
    block("meta l4proto tcp drop")
    cluster.run("vm", "migrate", "db", "host1", "--wait")
    moves = [op for op in cluster.json("op", "list", "--all")["ops"] if op["kind"] == "vm-migrate"]
    assert ["has no path" in op["text"] for op in moves] == [True, True], moves
    db.check()

    cluster.run("replica", "add", "db", "host2", "--wait")
    wait_until(is_told, PATIENCE, "the condition")
    codes = {finding["code"] for finding in json.loads(cluster.run("check", "--json", check=False).stdout)["findings"]}
    assert "migration-network" in codes and "port-migration" not in codes, codes

    mend(lab, "host2")
    wait_until(lambda: copy_goes_to(lab, "10.77.1.2") and not copy_goes_to(lab, "10.77.0.2"), PATIENCE, "the copy returns")
    wait_until(lambda: not is_told(), PATIENCE, "the condition ends")
    block("meta l4proto tcp drop")
    wait_round(cluster)


def test_a_migration_that_loses_its_path_begins_again_on_the_cluster_link(lab, cluster):
    add(lab, cluster, "--full", "--mem", "128")
    cluster.run("set", "migration_network", "10.77.1.0/24")
    cluster.run("set", "migration_bandwidth", "10M")
    before = sent_mib(lab, "host1", "eth1")
    operation = cluster.json("vm", "migrate", "db", "host2")["op"]
    wait_until(lambda: sent_mib(lab, "host1", "eth1") > before + 4, PATIENCE, "memory is sent")
    net(lab, "host2", "table inet hold { chain in { type filter hook input priority 0; iifname eth1 meta l4proto tcp drop; }; }")
    wait_until(lambda: cluster.json("op", "show", operation)["ended"], 120 + PATIENCE, "the migration ends")
    moves = [op for op in cluster.json("op", "list", "--all")["ops"] if op["kind"] == "vm-migrate"]
    assert [(op["rc"], "has no path" in op["text"]) for op in moves] == [(0, True)], moves
    assert_alive(lab, ["db"])
    assert len(boots(lab, "db")) == 1


def begin_slow_move(lab, cluster, via_copy=False):
    """Returns the VM and the operation, when its disk is on the way; via the copy, its memory."""
    add_storage(cluster)
    db = Writer(cluster, "db", options=["--full", "--mem", "32"] if via_copy else [])
    lab.exec("host1", "virsh", "blockresize", "db", "vda", "40M")
    write(lab, "db", 7, 8192, length="32M")
    db.data += bytes([7]) * (32 << 20)
    cluster.run("set", "migration_network", "10.77.1.0/24")
    if via_copy:
        db.copy_hosts = lab.hosts
        cluster.run("replica", "add", "db", "host2", "--wait")
        wait_replica(cluster, whole=True)
    cluster.run("set", "migration_bandwidth", "3M")
    before = sent_mib(lab, "host1", "eth1")
    operation = cluster.json("vm", "migrate", "db", "host2")["op"]
    wait_until(lambda: sent_mib(lab, "host1", "eth1") > before + 4, PATIENCE, "data is sent")
    return db, operation


@pytest.mark.parametrize("fault, via_copy", [("link", False), ("one way", False), ("link", True)])
def test_a_guest_writes_on_when_its_disks_lose_their_path(lab, cluster, fault, via_copy):
    db, operation = begin_slow_move(lab, cluster, via_copy)
    if fault == "link":
        lab.run("cut", "host2", "mgmt")
    else:
        net(lab, "host2", "table inet hold { chain in { type filter hook input priority 0; iifname eth1 meta l4proto tcp drop; }; }")
    began = time.monotonic()
    db.write("host1")
    assert time.monotonic() - began < 20
    cluster.run("op", "show", operation, "--wait", timeout=60 + PATIENCE)
    assert db.check() == "host2"


def test_a_cancel_frees_the_disks_from_a_target_that_hangs(lab, cluster):
    db, operation = begin_slow_move(lab, cluster)
    lab.exec("host2", "sh", "-c", "kill -STOP $(cat /run/libvirt/qemu/db.pid)")
    cluster.run("op", "cancel", operation)
    began = time.monotonic()
    db.write("host1")
    assert time.monotonic() - began < 15
    lab.exec("host2", "sh", "-c", "kill -CONT $(cat /run/libvirt/qemu/db.pid) || true")
    refused(cluster, "cancelled", "op", "show", operation, "--wait")
    assert db.check() == "host1"
    assert "mirror" not in lab.exec("host1", "virsh", "qemu-monitor-command", "db", "query-block-jobs").stdout


def test_a_target_that_hangs_is_given_up(lab, cluster):
    db, _ = begin_slow_move(lab, cluster)
    lab.exec("host2", "sh", "-c", "kill -STOP $(cat /run/libvirt/qemu/db.pid)")
    db.write("host1")
    wait_until(lambda: "given up" in str(cluster.json("op", "list", "--all")), PATIENCE, "the operation says so")
    lab.exec("host2", "sh", "-c", "kill -CONT $(cat /run/libvirt/qemu/db.pid) || true")
    wait_until(lambda: "took no more data" in str(cluster.json("op", "list", "--all")), PATIENCE, "the cause is named")
    assert len(boots(lab, "db")) == 1


def test_a_migration_network_that_drops_large_packets_or_qemus_ports_is_left(lab, cluster):
    add(lab, cluster, "--full")
    cluster.run("set", "migration_network", "10.77.1.0/24")
    net(lab, "host2", "table inet hold { chain in { type filter hook input priority 0; tcp dport 49152-49215 iifname eth1 drop; }; }")
    cluster.run("vm", "migrate", "db", "host2", "--wait")
    mend(lab, "host2")
    for host in lab.hosts:
        lab.exec(host, "ip", "link", "set", "eth1", "mtu", "9000")
    cluster.run("vm", "migrate", "db", "host1", "--wait")
    texts = sorted(op["text"] for op in cluster.json("op", "list", "--all")["ops"] if op["kind"] == "vm-migrate")
    assert len(texts) == 2 and re.search("10.77.1.1.*MTU of 9000", texts[0]) and "no path to 10.77.1.2" in texts[1], texts
    assert_alive(lab, ["db"])
    assert len(boots(lab, "db")) == 1


def test_local_disks_count_in_the_bandwidth_the_progress_and_the_forecast(lab, cluster):
    def watch():
        seen.append(cluster.json("op", "show", operation))
        return seen[-1]["ended"]

    add_storage(cluster)
    Writer(cluster, "db", f"{OWN}/a.qcow2", f"{OWN}/b.qcow2", options=["--full"])
    for disk, name in enumerate(["vda", "vdb"]):
        lab.exec("host1", "virsh", "blockresize", "db", name, "100M")
        write(lab, "db", 7, 0, disk, length="100M")
    cluster.run("set", "migration_bandwidth", "10M")
    forecast = cluster.json("what-if", "drain", "host1")
    assert 20000 < forecast["duration_ms"] < 30000 and not forecast["vms_disks_uncounted"], forecast

    seen, operation = [], cluster.json("vm", "migrate", "db", "host2")["op"]
    wait_until(watch, 3 * PATIENCE, "the migration ends")
    of_disks = [op for op in seen if op["migration"] and not op["migration"]["pass"]]
    assert seen[-1]["rc"] == 0 and seen[-1]["migration"] is None
    assert of_disks[-1]["age_ms"] > 13000, "with the bandwidth for each, the disks take 10 s"
    assert of_disks[-1]["permille"] < 900 and any(op["migration"]["left_s"] for op in of_disks)

    cluster.run("vm", "stop", "db", "--wait")
    began = time.monotonic()
    cluster.run("vm", "migrate", "db", "host1", "--wait")
    assert time.monotonic() - began > 19
