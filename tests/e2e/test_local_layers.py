"""VMs on local storage migrate with their snapshots and bases."""

import hashlib
import os
import signal

import pytest

from administrator.actions import TPM
from administrator.look import files_of
from backups import Backups, write
from drills.phases import processes, qemus, send
from labkit import PATIENCE, wait_until
from local_disks import OWN, Writer, add_storage, base_copies, files, on_host, refused, wait_swept
from support import allow_slow_restarts
from test_host_replica import bring_back, cut
from test_roll import write_program


def tops(cluster, name):
    return list(files_of(cluster.run("vm", "show", name, "--xml").stdout).values())


def seen(cluster, name):
    """The checksums of what the guest reads."""
    host = cluster.vms()[name]["disk_host"] or "host2"
    return [cluster.lab.exec(host, "sh", "-ec", f"qemu-img convert -U {top} /srv/vms/read.raw; sha256sum </srv/vms/read.raw").stdout
            for top in tops(cluster, name)]


def at_rest(cluster, name):
    """The checksums of the files on the VM's host that it does not write to."""
    vm = cluster.vms()[name]
    top, busy = on_host(cluster.lab, vm["disk_host"], OWN), [*tops(cluster, name), f"{OWN}/{vm['uuid']}.firmware"]
    return {file: hashlib.sha256((top / file).read_bytes()).hexdigest() for file in files(cluster.lab, vm["disk_host"])
            if f"{OWN}/{file}" not in busy and (top / file).is_file()}


def move(cluster, name, host):
    before = seen(cluster, name)
    cluster.run("vm", "migrate", name, host, "--wait")
    cluster.wait_settled()
    assert (cluster.vms()[name]["disk_host"], seen(cluster, name)) == (host, before)


def wait_empty(lab, host):
    wait_until(lambda: not lab.exec(host, "ls", OWN).stdout, PATIENCE, f"nothing is left on {host}")


def make_template(cluster, mib=8):
    """Returns its disk, which is on host1 and full of random bytes."""
    add_storage(cluster)
    cluster.run("set", "vm_folder", OWN)
    Writer(cluster, "first", f"{OWN}/first.raw")
    cluster.run("vm", "stop", "first", "--force", "--wait")
    on_host(cluster.lab, "host1", f"{OWN}/first.raw").write_bytes(os.urandom(mib << 20))
    cluster.run("vm", "clone", "first", "model", "--wait")
    delete(cluster, "first")
    cluster.run("vm", "template", "model")
    return tops(cluster, "model")[0]


def delete(cluster, name):
    cluster.run("vm", "remove", name, "--delete-disks", "--yes", "--wait")


@pytest.mark.hosts(2)
def test_a_tree_of_snapshots_goes_there_and_back(lab, cluster):
    add_storage(cluster)
    for host in lab.hosts:
        lab.exec(host, "install", "-d", "-o", "tss", "-g", "tss", "/var/lib/swtpm-localca")
    db = Writer(cluster, "db", f"{OWN}/db.qcow2", "/srv/vms/db.qcow2", f"{OWN}/db.raw",
                edit=lambda xml: xml.replace("</devices>", f"{TPM}</devices>"))
    held, backups = {}, Backups(cluster)

    def snapshot(name, *options):
        db.write()
        held[name] = seen(cluster, "db")
        cluster.run("vm", "snapshot-create", "db", name, *options, "--wait")
    snapshot("root", "--with-memory")
    snapshot("side")
    cluster.run("vm", "snapshot-revert", "db", "root", "--yes", "--wait")
    backups.take("db")
    snapshot("main")
    db.write()
    layers = at_rest(cluster, "db")
    assert {"save", "xml", "firmware", "raw", "qcow2"} == {file.split(".")[-1] for file in layers}
    wait_until(lambda: cluster.json("what-if", "drain", "host1")["vms"][0]["change"] == "migrated", PATIENCE, "no obstacle")
    assert not files(lab, "host2")
    move(cluster, "db", "host2")
    assert (at_rest(cluster, "db"), files(lab, "host1")) == (layers, [])
    db.write()
    now = seen(cluster, "db")
    assert hashlib.sha256(backups.disk(backups.take("db"))).hexdigest() in now[0]
    cluster.run("node", "drain", "host2", "--wait")
    cluster.wait_settled()
    assert (seen(cluster, "db"), at_rest(cluster, "db"), files(lab, "host2")) == (now, layers, [])

    cluster.run("vm", "stop", "db", "--force", "--wait")
    cluster.run("node", "resume", "host2")
    move(cluster, "db", "host2")
    assert (at_rest(cluster, "db"), files(lab, "host1")) == (layers, [])
    for name in "side", "main", "root":
        cluster.run("vm", "snapshot-revert", "db", name, "--yes", "--wait")
        assert seen(cluster, "db") == held[name]
    move(cluster, "db", "host1")
    cluster.run("vm", "snapshot-delete", "db", "--all", "--wait")
    assert (seen(cluster, "db"), at_rest(cluster, "db")) == (held["root"], {})


@pytest.mark.hosts(2)
@pytest.mark.no_trash
def test_a_base_is_sent_once_and_goes_with_its_last_clone(lab, cluster):
    base = make_template(cluster)
    original, copy = (on_host(lab, host, base) for host in lab.hosts)

    def received():
        return int(lab.exec("host2", "awk", "/eth0:/ {print $2}", "/proc/net/dev").stdout)
    cluster.run("vm", "clone", "model", "a", "--disk", "16M", "--start", "--wait")
    cluster.run("vm", "clone", "model", "b", "--wait")
    write(lab, "a", 7, 68)
    write(lab, "a", 0, 1024, length="256k")
    move(cluster, "a", "host2")
    assert on_host(lab, "host2", tops(cluster, "a")[0]).stat().st_blocks * 512 < 4 << 20, "the clone stays thin"
    before = received()
    move(cluster, "b", "host2")
    refused(cluster, "VM a", "vm", "untemplate", "model", "--wait")
    refused(cluster, "VM a", "vm", "remove", "model", "--delete-disks", "--yes", "--wait")
    move(cluster, "a", "host1")
    assert base_copies(lab, "host2") == {base} and not base_copies(lab, "host1")

    move(cluster, "model", "host2")
    assert received() - before < 6 << 20
    assert base_copies(lab, "host1") == {base} and not base_copies(lab, "host2")
    cluster.run("backup", "/srv/vms/night.backup")
    cluster.run("vm", "remove", "model", "--wait")
    cluster.run("restore", "/srv/vms/night.backup", "--yes")
    cluster.run("vm", "clone", "model", "c", "--wait")
    assert cluster.vms()["c"]["disk_host"] == "host2" and original.exists()
    move(cluster, "a", "host2")
    wait_empty(lab, "host1")

    move(cluster, "b", "host1")
    delete(cluster, "b")
    wait_empty(lab, "host1")
    cluster.run("vm", "stop", "a", "--force", "--wait")
    for name in "a", "c":
        delete(cluster, name)
    wait_swept(lab)
    assert copy.exists()
    delete(cluster, "model")
    assert not files(lab, "host2")


@pytest.mark.hosts(2)
def test_a_base_of_the_same_name_counts_only_with_the_same_bytes(lab, cluster):
    base = make_template(cluster)
    cluster.run("vm", "clone", "model", "a", "--start", "--wait")
    data, theirs = on_host(lab, "host1", base).read_bytes(), on_host(lab, "host2", base)
    theirs.parent.mkdir()
    theirs.write_text("somebody else's")
    refused(cluster, "other contents", "vm", "migrate", "a", "--dry-run")
    other = bytearray(data)
    other[100_000] ^= 1     # between two samples
    theirs.write_bytes(other)
    before = files(lab, "host2")
    refused(cluster, "other contents", "vm", "migrate", "a", "host2", "--wait")
    cluster.wait_settled()
    same = theirs.read_bytes() == other
    assert same and files(lab, "host2") == before and lab.guests() == {"a": ["host1"]}
    theirs.write_bytes(data)
    for host in "host2", "host1":
        move(cluster, "a", host)
    refused(cluster, "exists there already", "vm", "migrate", "model", "--wait")
    assert files(lab, "host2") == before and not base_copies(lab, "host2")


@pytest.mark.hosts(2)
def test_the_copy_of_a_base_goes_when_a_disk_move_ends_the_need(lab, cluster):
    base = make_template(cluster)
    cluster.run("storage", "add", "site", "/srv/vms")
    cluster.run("vm", "clone", "model", "a", "--start", "--wait")
    write(lab, "a", 1, 0)
    cluster.run("vm", "snapshot-create", "a", "before", "--wait")
    move(cluster, "a", "host2")
    data = seen(cluster, "a")
    cluster.run("disk", "move", "a", "all", "site", "--wait")
    wait_empty(lab, "host2")
    cluster.run("vm", "snapshot-revert", "a", "before", "--yes", "--wait")
    assert seen(cluster, "a") == data and on_host(lab, "host1", base).exists()


def test_a_roll_takes_chains_with_shared_and_relative_bases_along(lab, cluster):
    add_storage(cluster)
    db = Writer(cluster, "db")
    cluster.run("vm", "stop", "db", "--force", "--wait")
    (lab.shared / "low.raw").write_bytes(os.urandom(8 << 20))
    cluster.run("storage", "add", "site", "/srv/vms")
    lab.exec("host1", "sh", "-ec", f"""cd {OWN}
        qemu-img create -f qcow2 -F raw -b /srv/vms/low.raw middle.qcow2
        qemu-io -c 'write -P 9 1M 2M' middle.qcow2
        qemu-img create -f qcow2 -o extended_l2=on -F qcow2 -b middle.qcow2 db.qcow2
        qemu-io -c 'write -z 0 1536k' -c 'write -z 2052k 4k' -c 'discard 4M 1M' db.qcow2""")
    cluster.run("vm", "start", "db", "--wait")
    move(cluster, "db", "host2")
    assert base_copies(lab, "host2") == {f"{OWN}/middle.qcow2"}
    cluster.run("vm", "snapshot-create", "db", "forgotten", "--wait")
    db.write()
    before = seen(cluster, "db"), at_rest(cluster, "db")
    write_program(lab, "host2", "true")
    cluster.run("roll", "host2", "--wait")
    cluster.wait_settled()
    assert (db.host(), seen(cluster, "db"), at_rest(cluster, "db")) == ("host2", *before)
    wait_empty(lab, "host3")
    assert files(lab, "host1") == ["middle.qcow2"]


@pytest.mark.hosts(2)
def test_a_layer_that_another_vm_reads_keeps_its_vm_on_the_host(lab, cluster):
    add_storage(cluster)
    Writer(cluster, "db", f"{OWN}/db.qcow2")
    cluster.run("vm", "snapshot-create", "db", "one", "--wait")
    [middle] = tops(cluster, "db")
    cluster.run("vm", "snapshot-create", "db", "two", "--wait")
    lab.exec("host1", "ln", "-s", middle, f"{OWN}/link")
    disk = f"<disk type='file'><driver type='qcow2'/><source file='{OWN}/link'/><target dev='vdb' bus='virtio'/><readonly/></disk>"
    Writer(cluster, "reader", f"{OWN}/reader.qcow2", edit=lambda xml: xml.replace("</devices>", f"{disk}</devices>"))
    for option in "--dry-run", "--wait":
        refused(cluster, f"VM reader uses {middle}", "vm", "migrate", "db", "host2", option)
    cluster.run("vm", "stop", "reader", "--force", "--wait")
    cluster.run("disk", "remove", "reader", "vdb", "--wait")
    move(cluster, "db", "host2")
    assert not on_host(lab, "host1", middle).exists()


class SlowMove:
    """A running thin clone with a snapshot, whose layers take 20 s to host2."""

    def __init__(self, cluster):
        self.cluster, self.lab, self.count = cluster, cluster.lab, 1
        allow_slow_restarts(cluster)
        make_template(cluster, 80)
        cluster.run("vm", "clone", "model", "a", "--start", "--wait")
        write(self.lab, "a", 1, 0)
        cluster.run("vm", "snapshot-create", "a", "before", "--wait")
        self.layers = at_rest(cluster, "a")

    def meets(self, fault):
        """Returns the host that the VM had afterwards, and brings it back."""
        cluster, lab = self.cluster, self.lab
        cluster.run("set", "migration_bandwidth", "4M")
        self.count += 1
        write(lab, "a", self.count, self.count * 68)
        data, operation = seen(cluster, "a"), cluster.json("vm", "migrate", "a", "host2")["op"]
        wait_until(lambda: any("model" in file and "partial" in file for file in files(lab, "host2")), PATIENCE, "the base is under way")
        cluster.run("set", "migration_bandwidth", "off")
        fault(operation)
        done = cluster.run("op", "show", operation, "--wait", check=False)
        print(done.stdout, done.stderr)
        cluster.wait_settled(3 * PATIENCE)
        host = cluster.wait_running(["a"], 3 * PATIENCE)["a"]["node"]
        assert (seen(cluster, "a"), at_rest(cluster, "a")) == (data, self.layers)
        if host == "host2":
            move(cluster, "a", "host1")
        wait_empty(lab, "host2")
        return host


@pytest.mark.hosts(2)
def test_a_cancel_or_a_full_target_leaves_nothing(lab, cluster):
    slow = SlowMove(cluster)
    assert slow.meets(lambda operation: cluster.run("op", "cancel", operation)) == "host1"
    lab.exec("host2", "mount", "-n", "-t", "tmpfs", "-o", "size=4G", "tmpfs", OWN)
    cluster.run("set", "migration_bandwidth", "4M")
    data, operation = seen(cluster, "a"), cluster.json("vm", "migrate", "a", "host2")["op"]
    wait_until(lambda: lab.exec("host2", "ls", OWN).stdout, PATIENCE, "the copy has begun")
    lab.exec("host2", "mount", "-n", "-o", "remount,size=60M", OWN)
    refused(cluster, "space", "op", "show", operation, "--wait")
    wait_empty(lab, "host2")
    assert lab.guests() == {"a": ["host1"]} and seen(cluster, "a") == data


@pytest.mark.hosts(2)
@pytest.mark.parametrize("verb", ["add", "adopt"])
def test_an_added_vm_has_the_files_of_the_host_that_added_it(lab, cluster, verb):
    add_storage(cluster)
    [path] = lab.mkguest("db", tiny=True)
    xml = lab.shared / "db.xml"
    disk = f"<disk type='file'><source file='{OWN}/db.raw'/><target dev='vda'/></disk>"
    xml.write_text(xml.read_text().replace("</devices>", f"{disk}</devices>"))
    for host in lab.hosts:
        lab.exec(host, "truncate", "-s", "1M", f"{OWN}/db.raw")
    if verb == "add":
        cluster.run("vm", "add", path, "--stopped", "--wait", host="host2")
    else:
        lab.exec("host2", "virsh", "define", path)
        cluster.run("vm", "adopt", "db", "--wait", host="host1")
    cluster.run("vm", "remove", "db", "--delete-disks", "--yes", "--wait", host="host1")
    assert (files(lab, "host1"), files(lab, "host2")) == (["db.raw"], [])


@pytest.mark.parametrize("victim", ["host1", "host2"], ids=["source", "target"])
def test_no_death_while_layers_are_sent_loses_a_write(lab, cluster, victim):
    slow = SlowMove(cluster)
    cluster.host = "host3"
    for program in "vm-files", "hypervisord", "clusterd", "libvirtd":
        slow.meets(lambda _, name=program: send(processes(lab, victim, name), signal.SIGKILL))
    if victim == "host1":
        slow.meets(lambda _: send(qemus(lab, victim, "a"), signal.SIGKILL))
    slow.meets(lambda _: (cut(cluster, victim), bring_back(cluster, victim)))
