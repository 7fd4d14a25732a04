"""Replicas together with failovers of hosts, drains, backups, rules, full storages and disks that are left out."""

import os
import re
import subprocess

import pytest

from backups import Backups, bitmaps, mib_read, write
from labkit import PATIENCE, wait_until
from sites import error_of
from test_kept import TPM, Firmware

MIB = 1 << 20


def add_filled(site, name, mib=16):
    """A running VM whose disk does not compress."""
    disk = site.add_tiny(name)
    site.run("vm", "stop", name, "--force", "--wait")
    site.run("vm", "set", name, "stop_timeout_s=1")     # the guest ignores the power button
    (site.lab.shared / "noise").write_bytes(os.urandom(mib * MIB))
    subprocess.run(["qemu-img", "convert", "-O", "qcow2", site.lab.shared / "noise", disk], check=True)
    site.run("vm", "start", name, "--wait")


def disks(site, name):
    return {disk["target"]: disk["source"] for disk in site.json("disk", "list", name)["disks"]}


def data(site, name, target="vda"):
    site.lab.exec(site.host, "qemu-img", "convert", "-U", disks(site, name)[target], "/srv/vms/contents")
    return (site.lab.shared / "contents").read_bytes()


def replicate(sites, name, *options):
    sites.east.run("replica", "add", name, "west", "--interval", 10, *options, "--wait")


def check_copy(sites, name):
    sites.west.wait_copies(name)
    assert data(sites.west, name) == data(sites.east, name), "the copy differs"


def events(site):
    return site.json("events", "-n", 500)["events"]


def lose(site, host):
    site.host = next(other for other in site.lab.hosts if other != host)
    site.lab.off(host)


@pytest.mark.site_hosts(2, 2)
def test_only_differences_are_sent_after_a_failover_or_a_drain_at_either_site(sites):
    east, west = sites.east, sites.west
    sites.pair()
    add_filled(east, "web")
    replicate(sites, "web")
    assert not [event for event in events(west) if event["to"] == "unfit"]

    def drain(site, host):
        site.run("node", "drain", host, "--wait")

    for number, (site, fault) in enumerate(((east, drain), (west, drain), (east, lose), (west, lose))):
        before, host = sites.line_bytes(), site.replicas()["web"]["node"]
        write(east.lab, "web", 1 + number, 1024 * number)
        fault(site, host)
        wait_until(lambda: site.replicas()["web"]["node"] not in ("", host) and east.vms()["web"]["state"] == "running"
                   and east.lab.guests(), PATIENCE, f"another host of {site.name} has the duty")
        write(east.lab, "web", 11 + number, 8192 + 1024 * number)
        check_copy(sites, "web")
        print(site.name, fault.__name__, sites.line_bytes() - before, "bytes")
        assert sites.line_bytes() - before < MIB
        if fault is drain:
            site.run("node", "resume", host)
            site.wait_settled()
    assert len(bitmaps(east.lab, "web")) == 1


def test_backups_at_both_sites_and_a_failover_to_an_older_point(sites):
    east, west = sites.east, sites.west
    sites.pair()
    add_filled(east, "db")
    replicate(sites, "db")
    here, there = Backups(east), Backups(west)
    here.take("db")

    # Neither takes the other's changes away.
    before = sites.line_bytes()
    write(east.lab, "db", 1, 0)
    check_copy(sites, "db")
    write(east.lab, "db", 2, 4096)
    point = here.take("db")
    assert here.disk(point) == data(east, "db") and mib_read(point) < 4
    check_copy(sites, "db")
    assert sites.line_bytes() - before < MIB and len(bitmaps(east.lab, "db")) == 2

    # The backups are slow, and rounds go on meanwhile.
    east.lab.exec("host1", "virsh", "qemu-monitor-command", "--hmp", "db",
                  'qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend "write -s /srv/vms/noise 4097k 11M"')
    check_copy(sites, "db")
    then = data(east, "db")
    for backups in here, there:
        backups.set_target("--bandwidth", "400K")
    slow_here, slow_there = here.begin("db"), there.begin("db")
    wait_until(there.packs, PATIENCE, "the copy is read")
    write(east.lab, "db", 4, 16000)
    west.wait_copies("db")
    assert slow_there.poll() is None
    layer, = west.lab.shared.glob("*/*.layer")
    usage = west.json("storage", "show", "vms")
    assert not usage["storages"][0]["usage"]["unneeded"]["files"]
    assert usage["disks"][0]["used_bytes"] >= sum(file.stat().st_blocks * 512 for file in (layer, layer.with_name("vda.qcow2")))
    here.finish("db", slow_here)
    older = there.finish("db", slow_there)
    assert there.disk(older) == then
    check_copy(sites, "db")

    # A test failover keeps its moment.
    tested = data(east, "db")
    west.run("replica", "test", "db", "--wait")
    write(east.lab, "db", 5, 100)
    check_copy(sites, "db")
    assert data(west, "db-test") == tested != data(west, "db")
    west.run("replica", "test", "db", "--end", "--wait")

    there.set_target("--bandwidth", "100M")
    west.run("replica", "failover", "db", "--point", older["id"], "--yes")
    west.wait_running(["db"])
    assert data(west, "db") == then

    # The way back sends what differs from the restored disk.
    east.wait_replica("db", role="superseded")
    wait_until(lambda: not east.lab.guests(), PATIENCE, "db is stopped at east")
    east.wait_settled()
    before = sites.line_bytes()
    east.run("replica", "discard", "db", "--yes", "--wait")
    east.wait_copies("db")
    assert data(east, "db") == then and sites.line_bytes() - before < MIB


@pytest.mark.site_hosts(1, 2)
def test_a_failover_to_a_point_ends_without_its_client(sites):
    east, west = sites.east, sites.west
    sites.pair()
    add_filled(east, "db", mib=4)
    replicate(sites, "db")
    older, then = Backups(west).take("db"), data(east, "db")
    write(east.lab, "db", 1, 0)
    check_copy(sites, "db")
    assert data(west, "db") != then
    east.power_off()

    # While its keeper is stopped the copy is not closed, so the client dies before the VM is taken over.
    keeper = west.replicas()["db"]["node"]
    west.lab.signal(keeper, "vm-replica", "STOP")
    client = west.lab.start("host1", "hvcluster", "replica", "failover", "db", "--point", older["id"], "--yes", stderr=subprocess.DEVNULL)
    west.wait_replica("db", role="taking-over")
    [op] = [op["id"] for op in west.json("op", "list")["ops"] if op["vm"] == "db"]
    west.lab.signal("host1", "hvcluster")
    assert client.wait(PATIENCE) and west.run("vm", "start", "db", check=False).returncode
    west.lab.signal(keeper, "vm-replica", "CONT")

    assert west.json("op", "show", op, "--wait", host="host2", timeout=2 * PATIENCE)["state"] == "done"
    assert west.vms()["db"]["state"] == "running" and data(west, "db") == then
    steps = [event["to"] for event in events(west) if event["object"] == "vm db"]
    assert [to for to in steps if to in ("taken-over", "restored", "starting")] == ["taken-over", "restored", "starting"]
    [line] = [line for line in west.json("op", "history")["actions"] if line["op"] == op]
    assert (line["action"], line["vm"], line["result"]) == ("replica failover", "db", "done")


def test_a_failover_of_the_site_starts_the_vms_in_the_order_of_their_rules(sites):
    east, west = sites.east, sites.west
    sites.pair()
    order = ["db", "cache", "app"]      # against the alphabet
    for name in order:
        east.add_tiny(name)
        replicate(sites, name)
    east.run("rule", "add", "second", "after", "cache", "db", "--delay", 3)
    east.run("rule", "add", "third", "after", "app", "cache")
    wait_until(lambda: len(west.json("rule", "list").get("rules", [])) == 2, PATIENCE, "the rules at west")
    east.power_off()
    west.run("replica", "failover", "--site", "east", "--yes", "--wait")
    west.wait_running(order)
    steps = [event for event in events(west) if event["object"].startswith("vm ") and event["to"] in ("starting", "running")]
    assert [(step["object"], step["to"]) for step in steps] == [(f"vm {name}", to) for name in order for to in ("starting", "running")]
    assert steps[2]["wall_ms"] - steps[1]["wall_ms"] >= 2900


def test_a_site_is_lost_between_a_rename_and_the_next_sync(sites):
    east, west = sites.east, sites.west
    sites.pair()
    east.add_tiny("web")
    east.run("replica", "add", "web", "west", "--interval", "10s", "--wait")
    east.run("vm", "stop", "web", "--force", "--wait")
    east.run("replica", "pause", "web")
    assert "if site west has a VM of its own" in east.run("vm", "rename", "web", "shop", "--yes", "--wait").stderr
    east.run("vm", "start", "shop", "--wait")
    wait_until(lambda: west.replicas().get("shop", {}).get("started"), PATIENCE, "the name has followed")
    east.power_off()
    west.run("replica", "failover", "shop", "--yes", "--wait")
    assert "shop" in west.lab.guests()
    assert "<name>shop</name>" in west.run("vm", "show", "shop", "--xml").stdout

    sites.cut()
    east.lab.on("host1")
    east.lab.run("wait-ready", PATIENCE)
    east.wait_replica("shop", state="waiting")
    assert "VM shop starts" in east.run("replica", "set", "shop", "--after-outage", "start", "--dry-run").stdout


def test_a_full_storage_and_a_quota_leave_the_copy_whole(sites):
    east, west = sites.east, sites.west

    def at_west(script):
        west.lab.exec("host1", "sh", "-ec", script)

    def wait_cause(words):
        for site in east, west:
            wait_until(lambda: re.search(words, site.replicas()["web"]["text"]), PATIENCE, f"'{words}' at {site.name}")

    at_west("mkdir /srv/small; mount -t tmpfs -o size=8m,mode=755 small /srv/small")
    west.run("storage", "add", "small", "/srv/small")
    sites.pair()
    west.run("site", "set", "east", "--storage", "small", "--quota", "20M")
    add_filled(east, "web")
    east.run("replica", "add", "web", "west", "--interval", 10)
    wait_cause("space")
    assert "never completed" in west.run("replica", "failover", "web", "--yes", check=False).stderr
    at_west("mount -o remount,size=40m /srv/small")
    check_copy(sites, "web")

    then = data(west, "web")
    at_west("head -c 40M /dev/zero >/srv/small/filler || truncate -s -1M /srv/small/filler")
    east.lab.exec("host1", "virsh", "qemu-monitor-command", "--hmp", "web",
                  'qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend "write -P 7 0 4M"')
    wait_cause("space")
    assert west.replicas()["web"]["whole"] and data(west, "web") == then
    at_west("! head -c 40M /dev/zero >>/srv/small/filler")      # now the keeper cannot even start
    wait_cause("replica: No space left.*free some space")
    at_west("rm /srv/small/filler")
    check_copy(sites, "web")

    then = data(west, "web")
    east.run("disk", "resize", "web", "vda", "24M")
    write(east.lab, "web", 8, 0)
    wait_cause("quota")
    assert data(west, "web") == then
    west.run("site", "set", "east", "--quota", "24M")
    check_copy(sites, "web")
    east.add_tiny("more")
    assert "quota" in error_of(east.run("replica", "add", "more", "west", "--json", check=False))["text"]


def test_a_raw_disk_is_converted_or_left_out(sites):
    east, west = sites.east, sites.west
    sites.pair()
    add_filled(east, "web", 1)
    contents = {name: os.urandom(MIB) for name in ("data", "swap")}
    for name, noise in contents.items():
        (east.lab.shared / f"{name}.raw").write_bytes(noise)
        east.run("disk", "attach", "web", f"/srv/vms/{name}.raw")

    error = error_of(east.run("replica", "add", "web", "west", "--json", check=False))
    assert "disk vdb" in error["text"]
    east.lab.exec("host1", "sh", "-c", error["hint"].partition("To convert it: ")[2])
    east.run("vm", "start", "web", "--wait")
    assert "disk vdc" in error_of(east.run("replica", "add", "web", "west", "--json", check=False))["text"]
    replicate(sites, "web", "--skip-disk", "vdc")
    at_first = disks(east, "web")
    assert set(disks(west, "web")) == {"vda", "vdb"} and data(west, "web", "vdb") == contents["data"]

    # A changed definition comes back too, and must not take the left-out disk away.
    east.run("replica", "handover", "web", "--wait")
    west.wait_running(["web"])
    write(west.lab, "web", 1, 0, disk=1)
    west.run("disk", "set", "web", "vda", "iops=500")
    west.wait_replica("web", state="ok", text="")
    west.run("replica", "handover", "web", "--wait")
    east.wait_running(["web"])
    assert disks(east, "web") == at_first and "500" in east.run("vm", "show", "web", "--xml").stdout
    assert data(east, "web", "vdb") == b"\1" * 4096 + contents["data"][4096:]
    assert data(east, "web", "vdc") == contents["swap"]

    # At west a new disk takes the name that is left out.
    east.wait_replica("web", state="ok", text="")
    east.run("replica", "handover", "web", "--wait")
    west.wait_running(["web"])
    assert "vdc" in west.run("disk", "add", "web", "1M").stderr
    west.wait_replica("web", state="ok", text="")
    west.run("replica", "handover", "web", "--wait")
    east.wait_running(["web"])
    assert disks(east, "web") == at_first and data(east, "web", "vdc") == contents["swap"]

    east.run("replica", "remove", "web")
    wait_until(lambda: not bitmaps(east.lab, "web") and not list(east.lab.shared.glob("*.replica*")), PATIENCE, "nothing is left")


def test_no_round_writes_to_the_base_of_a_linked_clone(sites):
    east, west = sites.east, sites.west

    def link_to_template(site):
        site.lab.exec("host1", "qemu-img", "create", "-f", "qcow2", "-F", "qcow2", "-b", disks(site, "template")["vda"],
                      "/srv/vms/linked.qcow2")
        return site.run("disk", "attach", "user", "/srv/vms/linked.qcow2", check=False)

    sites.pair()
    for site in east, west:
        site.add_tiny("user")
    east.add_tiny("template")
    east.run("vm", "stop", "template", "--force", "--wait")
    replicate(sites, "template")
    assert "writes to" in link_to_template(west).stderr
    assert link_to_template(east).returncode == 0

    for which in ["template"], ["--site", "west"]:
        assert "a disk of VM user" in east.run("replica", "handover", *which, check=False).stderr
    west.run("replica", "failover", "template", "--yes", "--stopped", "--wait")
    east.wait_replica("template", role="superseded")
    assert "a disk of VM user" in east.run("replica", "discard", "template", "--yes", check=False).stderr
    assert east.replicas()["template"]["role"] == "superseded"


def test_nvram_and_tpm_outlast_failovers_over_ipv6(sites):
    """Also: a map that is given after a failover, and a stopped VM whose host was lost."""
    east, west = sites.east, sites.west

    def prepare(site):
        site.lab.exec("host1", "sh", "-ec", "install -d -o tss -g tss /var/lib/swtpm-localca; ip link add br0 type bridge; "
                                            "ip link add dmz type bridge")

    def hand_over(site):
        wait_until(lambda: site.run("replica", "handover", "web", "--wait", check=False).returncode == 0, PATIENCE, "the handover", 2)

    def firmware(site):
        site.wait_running(["web"])
        return Firmware(site, "web").word(), Firmware(site, "web").certificate()

    sites.use_ipv6()
    prepare(east)
    prepare(west)
    east.run("site", "pair", west.token("east", "--storage", "vms", "--address", "[fd77:2::1]:5421"), "--as", "west")
    sites.wait_connected()
    assert west.sites()["east"]["addresses"] == ["fd77:1::1"]

    # SeaBIOS in the flash stands in for OVMF, which is slow by emulation and writes to the NVRAM itself.
    (east.lab.shared / "web.fd").write_bytes(bytes(65536))
    east.add_tiny("web", TPM + "<interface type='bridge'><source bridge='br0'/><model type='virtio'/></interface>",
                  "<loader readonly='yes' type='pflash'>/usr/share/seabios/bios-256k.bin</loader><nvram>/srv/vms/web.fd</nvram>")
    east.run("vm", "set", "web", "stop_timeout_s=1")
    certificate = Firmware(east, "web").certificate()
    replicate(sites, "web")
    Firmware(east, "web").write("one")
    hand_over(east)
    assert firmware(west) == ("one", certificate)

    # Only the rounds bring east the new NVRAM and the bridge. Its own TPM state must not be needed.
    east.lab.exec("host1", "rm", Firmware(west, "web").tpm)
    Firmware(west, "web").write("two")
    west.run("replica", "set", "web", "--bridge", "br0=dmz")
    wait_until(lambda: "dmz" in east.run("vm", "show", "web", "--xml").stdout, PATIENCE, "the new bridge")
    east.wait_copies("web")
    west.power_off()
    east.run("replica", "failover", "web", "--yes", "--wait")
    assert firmware(east) == ("two", certificate)

    sites.restore()
    west.power_on()
    west.wait_replica("web", role="superseded")
    west.run("replica", "discard", "web", "--yes")
    east.wait_replica("web", role="source")
    write(east.lab, "web", 9, 0)
    sites.cut()
    east.power_off()
    east.lab.on("host1")
    wait_until(lambda: "1 pending" in east.run("status", check=False).stdout, PATIENCE, "the VM waits for the other site")
    east.run("vm", "stop", "web", "--wait")
    sites.restore()
    check_copy(sites, "web")
    assert any("no overlay" in str(event) for event in events(east))


def test_the_end_of_a_test_keeps_disks_that_it_has_not_made(sites):
    east, west = sites.east, sites.west
    sites.pair()
    (east.lab.shared / "user-data").write_text("#cloud-config\n")
    east.run(*"vm create db --folder /srv/vms --memory 32M --disk 8M --cloud-init /srv/vms/user-data --stopped --wait".split())
    east.run("replica", "add", "db", "west", "--wait")
    west.run("replica", "test", "db", "--wait")
    west.run("vm", "stop", "db-test", "--force", "--wait")
    west.lab.exec(west.host, "qemu-img", "create", "-f", "qcow2", "/srv/vms/records.qcow2", "1M")
    west.run("disk", "attach", "db-test", "/srv/vms/records.qcow2", "--wait")
    west.run("disk", "add", "db-test", "1M", "--wait")
    files = disks(west, "db-test")
    for target in "vdb", "vdc":
        done = west.run("replica", "test", "db", "--end", "--wait", check=False)
        assert done.returncode and files[target] in done.stderr and f"disk remove db-test {target}" in done.stderr, done
        west.run("disk", "remove", "db-test", target, "--wait")
    west.run("replica", "test", "db", "--end", "--wait")
    west.lab.exec(west.host, "test", "-e", files["vdb"], "-a", "-e", files["vdc"], "-a", "!", "-e", files["vda"])
