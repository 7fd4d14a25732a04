# SPDX-License-Identifier: GPL-2.0-or-later
"""lun-server with real LVM: the folder against a model, and hosts that die or hang within a change."""

import hashlib
import mmap
import os
import random
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from backups import write
from drills.phases import processes
from labkit import PATIENCE, Cluster, wait_until
from lun_lab import DEVICES, PLACE, active, add_storage, kill_server, lun_file, lvm, mounted_on, stop_in_lvm, volumes, with_lun, wwid
from new_vms import KEY

pytestmark = with_lun
MIB = 1 << 20
LABELS = 128 * MIB
TABLES = 136 * MIB, 144 * MIB
HEARTBEAT = 132 * MIB + 1000 * 4096
FIRST_VOLUME = 192 * MIB
FORMER = b"a former tenant\n"


def sh(lab, host, script, **options):
    return lab.exec(host, "sh", "-ec", f"cd {PLACE}; {script}", **options)


def peek(lab, at, length):
    with open(lun_file(lab), "rb") as lun:
        return os.pread(lun.fileno(), length, at)


def overwrite(lab, at, data):
    with open(lun_file(lab), "r+b") as lun:
        os.pwrite(lun.fileno(), data, at)
        os.fsync(lun.fileno())


@pytest.fixture(name="san")
def storage_on_a_used_lun(cluster):
    add_storage(cluster)
    overwrite(cluster.lab, FIRST_VOLUME, FORMER * (256 * MIB // len(FORMER)))
    return cluster


def wait_attached(lab, host):
    wait_until(lambda: not sh(lab, host, "ls", check=False).returncode, PATIENCE, f"{host} has the storage")


def put(lab, host, name, mib=3):
    """Returns what `sha256sum -c` checks it by."""
    return sh(lab, host, f"head -c {mib}M /dev/urandom | tee {name} | sha256sum").stdout.replace("-", name)


def assert_intact(lab, host, sums):
    sh(lab, host, "sha256sum -c", stdin=sums)


def random_step(chance, lab, files):
    name, other = chance.sample(["a", "b", "c", "d/a", "d/ü b"], 2)
    at = chance.choice([0, 511, 4096, 2 * MIB, 4 * MIB, 21 * MIB]) + chance.choice([0, 0, chance.randrange(5000)])
    verb = chance.choice(["write"] * 4 + ["truncate", "replace", "move", "remove"]) if name in files else "write"
    if verb == "move":
        files[other] = files.pop(name)
        return f"mv '{name}' '{other}'"
    if verb == "remove":
        del files[name]
        return f"rm '{name}'"
    if verb == "truncate":
        files[name] = files[name][:at].ljust(at, b"\0")
        return f"truncate -s {at} '{name}'"
    data = chance.randbytes(chance.choice([1, 513, 4096, 70000, 3 * MIB]))
    source = f"data{chance.getrandbits(32)}"
    (lab.shared / source).write_bytes(data)
    if verb == "replace":
        files[name] = data
        return f"cat /srv/vms/{source} >'{name}'"
    old = files.get(name, b"").ljust(at, b"\0")
    files[name] = old[:at] + data + old[at + len(data):]
    return f"dd if=/srv/vms/{source} of='{name}' bs=700001 seek={at} oflag=seek_bytes conv=notrunc"


@pytest.mark.hosts(2)
def test_random_changes_on_any_host_read_back_on_the_other(san):
    lab, chance, files = san.lab, random.Random(1), {}
    sh(lab, "host1", "mkdir d")
    for step in range(80):
        writer, reader = chance.sample(lab.hosts, 2)
        script = random_step(chance, lab, files)
        sh(lab, writer, script)
        if step % 30 == 29:
            kill_server(lab, writer)
            wait_attached(lab, writer)
        found = sh(lab, reader, "find * -type f -exec sha256sum {} +").stdout.splitlines()
        assert set(found) == {f"{hashlib.sha256(data).hexdigest()}  {name}" for name, data in files.items()}, script
    sh(lab, "host2", "rm -r *")
    wait_until(lambda: not volumes(lab), PATIENCE, "all volumes are removed", step=1)


@pytest.mark.hosts(1)
def test_runs_of_large_writes_at_any_sector_show_no_former_data(san):
    chance, model = random.Random(1), bytearray()
    file = os.open(mounted_on(san.lab, "host1") / "runs", os.O_RDWR | os.O_CREAT)
    for _ in range(40):
        at = chance.randrange(len(model) + MIB) // 512 * 512
        for _ in range(chance.randrange(1, 9)):
            data = mmap.mmap(-1, chance.choice([MIB // 4, MIB - 512, 2 * MIB]))  # FUSE splits unaligned memory within a sector
            data.write(chance.randbytes(len(data)))
            model.extend(bytes(max(at - len(model), 0)))
            model[at:at + len(data)] = data
            at += os.pwrite(file, data, at)
        at = max(at - chance.randrange(3 * MIB), 0) // 512 * 512
        assert os.pread(file, 4 * MIB, at) == model[at:at + 4 * MIB]
    os.close(file)
    assert_intact(san.lab, "host1", f"{hashlib.sha256(model).hexdigest()}  runs\n")


@pytest.mark.hosts(1)
@pytest.mark.plain      # the sanitizer keeps freed memory
def test_a_server_gives_back_the_memory_of_busy_times(san):
    def anonymous_mib():
        [server] = processes(san.lab, "host1", "lun-server")
        return int(Path(f"/proc/{server}/status").read_text().split("RssAnon:")[1].split()[0]) >> 10

    sh(san.lab, "host1", "dd if=/dev/urandom of=data bs=1M count=32 conv=fsync")
    before = anonymous_mib()
    for _ in range(6):
        sh(san.lab, "host1", "for i in $(seq 24); do dd if=data of=/dev/null bs=1M iflag=direct & done; wait")
    assert anonymous_mib() <= before + 24       # bulk.c keeps 20 MiB


@pytest.mark.hosts(1)
def test_a_large_write_is_seen_at_once_and_its_failure_fails_the_sync(san):
    file = os.open(mounted_on(san.lab, "host1") / "bulk", os.O_RDWR | os.O_CREAT)
    data = mmap.mmap(-1, MIB)  # aligned, or the kernel would split the write within a sector
    try:
        for number in range(12):
            data[:] = bytes([number]) * MIB
            os.pwrite(file, data, number * MIB)
            assert os.pread(file, MIB, number * MIB) == data[:] and os.fstat(file).st_size == (number + 1) * MIB
        os.fsync(file)
        sh(san.lab, "host1", "blockdev --setro /dev/lun1")
        try:
            os.pwrite(file, data, 0)
            os.fstat(file)
        finally:
            sh(san.lab, "host1", "blockdev --setrw /dev/lun1")
        with pytest.raises(OSError):
            os.fsync(file)
    finally:
        with pytest.raises(OSError):
            os.close(file)
    assert_intact(san.lab, "host1", put(san.lab, "host1", "bulk"))


def test_45_creates_from_three_hosts_give_45_volumes(san):
    lab = san.lab
    with ThreadPoolExecutor(45) as pool:
        sums = "".join(pool.map(lambda i: put(lab, lab.hosts[i % 3], f"disk{i}"), range(45)))
    assert len(volumes(lab)) == 45
    assert_intact(lab, "host2", sums)


def test_a_hanging_lvm_holds_up_changes_but_no_failover(san):
    lab = san.lab
    (lab.shared / "key.pub").write_text(KEY)
    (lab.shared / "image.raw").write_bytes(bytes(MIB))
    san.run("vm", "create", "db", "--storage", "san", "--image", "/srv/vms/image.raw", "--ssh-key", "/srv/vms/key.pub", "--memory", "32M",
            "--stopped", "--wait")
    san.run("vm", "start", "db", "host3", "--wait")
    san.run("vm", "cloud-init", "set", "db", "--user", "anna")
    write(lab, "db", 7, 64)
    with stop_in_lvm(lab, "host2", "before lvcreate", "head -c 3M /dev/zero >late"), \
            lab.start("host1", "mkdir", f"{PLACE}/waits") as waiter:
        try:
            kill_server(lab, "host2")
            wait_until(lambda: "may still write" in san.run("storage", "list", "--json").stdout, PATIENCE, "no new server starts")
            lab.off("host3")
            wait_until(lambda: lab.guests().get("db") == ["host1"], PATIENCE, "db fails over")
            san.wait_running(["db"])
            sh(lab, "host1", "qemu-io -rU -c 'read -P 7 64k 4k' db-*/vda.qcow2")
            assert waiter.poll() is None
        finally:
            lab.exec("host2", "rm", "/run/stop-lvm")
        assert waiter.wait(PATIENCE) == 0
    wait_until(lambda: len(volumes(lab)) == 2, PATIENCE, "the late volume is removed", step=1)


@pytest.mark.watchdog("1", 3000)
def test_a_host_that_blocks_growth_is_drained_and_resets_itself(lab):
    cluster = Cluster(lab)
    cluster.wait_settled()
    add_storage(cluster)
    for name, host in ("db", "host1"), ("other", "host3"):
        cluster.run("vm", "create", name, "--storage", "san", "--disk", "1G", "--memory", "32M", "--stopped", "--wait")
        cluster.run("vm", "start", name, host, "--wait")
    before = max(volumes(lab).values())
    hanging = stop_in_lvm(lab, "host3", "before lvcreate", "head -c 3M /dev/zero >late")
    write(lab, "db", 7, 0, length="30M")
    wait_until(lambda: lab.guests().get("other") in (["host1"], ["host2"]), 2 * PATIENCE, "host3 is drained", step=1)
    assert hanging.poll() is None and max(volumes(lab).values()) == before
    wait_until(lambda: max(volumes(lab).values()) > before, 2 * PATIENCE, "the disk grows", step=2)
    assert hanging.poll() is not None


@pytest.mark.parametrize("moment", ["after lvcreate", "after lvextend", "before lvremove"])
def test_a_host_dies_within_a_change(san, moment):
    lab = san.lab
    sums = put(lab, "host1", "before")
    sh(lab, "host3", "touch torn")
    for host in "host1", "host2":       # so that host3 is the one that removes
        lab.signal(host, "lun-server", "STOP")
    with stop_in_lvm(lab, "host3", moment, "head -c 9M /dev/zero >torn; rm torn"):
        for host in "host1", "host2":
            lab.signal(host, "lun-server", "CONT")
        lab.off("host3")
    sums += put(lab, "host2", "after", 30)
    assert san.nodes()["host3"]["state"] != "online"
    sums += put(lab, "host1", "torn", 30)
    assert_intact(lab, "host2", sums)
    wait_until(lambda: len(volumes(lab)) == 3, PATIENCE, "nothing else is left", step=1)


@pytest.mark.hosts(2)
@pytest.mark.telling
def test_a_guests_disk_is_neither_written_elsewhere_nor_given_away(san):
    lab = san.lab
    sh(lab, "host2", "echo new >sparse.raw; truncate -s 9M sparse.raw")
    san.run("vm", "create", "db", "--storage", "san", "--disk", "8M", "--memory", "32M", "--stopped", "--wait")
    san.run("disk", "attach", "db", f"{PLACE}/sparse.raw", "format=raw")
    san.run("vm", "start", "db", "host1", "--wait")
    assert len(active(lab, "host1")) == 2 and not active(lab, "host2")
    assert lab.exec("host1", "cat", f"{DEVICES}/sparse.raw").stdout.encode() == b"new\n".ljust(9 * MIB, b"\0")
    sh(lab, "host1", f"qemu-io -rU -c 'read -P 0 0 8M' {DEVICES}/db-*/vda.qcow2")
    for host in lab.hosts:
        assert "busy" in sh(lab, host, "echo mine >sparse.raw", check=False).stderr
        assert "lock" in sh(lab, host, "qemu-img check db-*/vda.qcow2", check=False).stderr
    for device, *more in ["/dev/lun1"], [f"/dev/disk/by-id/scsi-{wwid()}", "--skip-host-check"]:
        refused = san.run("disk", "attach", "db", device, *more, check=False)
        assert refused.returncode and "is a LUN of storage san" in refused.stderr
    beat = peek(lab, HEARTBEAT, 16)
    wait_until(lambda: peek(lab, HEARTBEAT, 16) != beat, PATIENCE, "another cluster would see the use")
    sh(lab, "host2", "rm sparse.raw")
    sums = put(lab, "host2", "next", 30)
    write(lab, "db", 7, 0, disk=1, length="9M")
    assert_intact(lab, "host2", sums)
    assert len(volumes(lab)) == 3
    san.run("vm", "stop", "db", "--force", "--wait")
    wait_until(lambda: len(volumes(lab)) == 2 and not active(lab, "host1"), PATIENCE, "the volume goes with its guest", step=1)


@pytest.mark.hosts(2)
def test_old_metadata_of_lvm_gives_no_extent_away(san):
    lab = san.lab
    group = lvm(lab, "vgs", "--noheadings", "-o", "name").strip()
    lvm(lab, "vgcfgbackup", "--file", "/root/old", group)
    sums = put(lab, "host1", "first")
    lvm(lab, "vgcfgrestore", "--yes", "--file", "/root/old", group)
    assert "cleaning" in sh(lab, "host2", "head -c 3M /dev/zero >second", check=False).stderr
    assert_intact(lab, "host2", sums)
    wait_until(lambda: "storage repair" in san.run("status", check=False).stdout, PATIENCE, "the status names the damage")
    assert "is restored" in san.run("storage", "repair", "san", "--yes").stderr
    assert_intact(lab, "host1", sums + put(lab, "host2", "second"))
    wait_until(lambda: "storage repair" not in san.run("status", check=False).stdout, PATIENCE, "the warning goes")


@pytest.mark.hosts(2)
def test_a_damaged_copy_of_the_catalog_loses_nothing_and_an_old_one_is_refused(san):
    lab, sums = san.lab, ""
    old = peek(lab, TABLES[0], MIB)
    for at in TABLES:
        sums += put(lab, "host1", f"before{at}")
        overwrite(lab, at + 100, bytes(20))
        kill_server(lab, "host2")
        wait_attached(lab, "host2")
        assert_intact(lab, "host2", sums)
    sh(lab, "host2", "touch last")
    san.wait_settled()
    for at in TABLES:
        overwrite(lab, at, old)
    wait_until(lambda: "rolled back" in san.run("storage", "list", "--json", check=False).stdout, PATIENCE, "the storage is refused")
    assert sh(lab, "host1", "touch more", check=False).returncode


@pytest.mark.hosts(2)
def test_a_tag_follows_its_file_and_a_repair_restores_small_files(san):
    lab, state = san.lab, b"the state of a TPM"
    sums = put(lab, "host2", "first")
    sh(lab, "host2", f"mkdir d; mv first d/second; printf '{state.decode()}' >small; echo gone >former; sleep 2; rm former")
    wait_until(lambda: lvm(lab, "lvs", "--readonly", "--noheadings", "-o", "tags").split() == ["file=d/second"],
               PATIENCE, "the tag", step=1)
    copies = mounted_on(lab, "host1", "/var/lib/hvcluster/luns/san.small")
    wait_until(lambda: {state, b"gone\n"} & {copy.read_bytes() for copy in copies.glob("?" * 64)} == {state}, PATIENCE, "the copies")
    overwrite(lab, TABLES[1] + peek(lab, TABLES[1], 16 * MIB).index(state), b"x")
    assert sh(lab, "host1", "cat small", check=False).returncode
    assert "1 are restored" in san.run("storage", "repair", "san", "--yes").stderr
    assert sh(lab, "host1", "cat small").stdout.encode() == state
    assert_intact(lab, "host1", sums.replace("first", "d/second"))


@pytest.mark.hosts(2)
def test_an_old_copy_of_the_catalog_needs_force_and_zeroes_nothing(san):
    lab, copy = san.lab, "/var/lib/hvcluster/luns/san"
    san.run("vm", "create", "db", "--storage", "san", "--disk", "64M", "--memory", "32M", "--stopped", "--wait")
    sh(lab, "host1", "truncate -s 9M data.raw deleted; touch marker")
    wait_until(lambda: not lab.exec("host1", "grep", "-q", "marker", copy, check=False).returncode, PATIENCE, "the copy has the files")
    sh(lab, "host1", f"cp {copy} /root/old; rm deleted")
    san.run("disk", "attach", "db", f"{PLACE}/data.raw", "format=raw")
    san.run("vm", "start", "db", "--wait")
    for disk in 0, 1:
        write(lab, "db", 7, 0, disk=disk, length="9M")
    san.run("vm", "stop", "db", "--force", "--wait")
    wait_until(lambda: len(volumes(lab)) == 2, PATIENCE, "the deleted file's volume is gone", step=1)
    san.wait_settled()
    for at in TABLES:
        overwrite(lab, at, bytes(4096))
    wait_until(lambda: "is missing or damaged" in san.run("storage", "list", "--json").stdout, PATIENCE, "the storage fails")
    lab.exec("host1", "cp", "/root/old", copy)
    for labels in peek(lab, LABELS, 3 * MIB), bytes(3 * MIB):
        overwrite(lab, LABELS, labels)
        assert "--force" in san.run("storage", "repair", "san", "--from-copy", "--yes", check=False).stderr
        assert peek(lab, LABELS, 3 * MIB) == labels
    san.run("storage", "repair", "san", "--from-copy", "--force", "--yes")
    san.run("vm", "start", "db", "--wait")
    san.run("disk", "resize", "db", "vdb", "20M")
    sh(lab, "host1", "qemu-io -rU -c 'read -P 7 0 9M' db-*/vda.qcow2; test ! -e deleted;"
                     "qemu-io -rU -f raw -c 'read -P 7 0 9M' -c 'read -P 0 9M 11M' data.raw")


@pytest.mark.hosts(1)
def test_a_stored_lun_of_format_1_is_taken_over_once_it_is_silent(cluster):
    lab = cluster.lab
    sample = Path(__file__).parents[1] / "compat/format1.lun.xz"
    subprocess.run(f"xz -dc '{sample}' | dd of='{lun_file(lab)}' conv=notrunc,sparse,fsync bs=64k iflag=fullblock", shell=True, check=True)
    beats = f"for i in $(seq 600); do dd if=/dev/urandom of=/dev/lun1 bs=4k count=1 seek={HEARTBEAT // 4096} oflag=direct; sleep 0.2"
    with lab.start("host1", "sh", "-c", f"{beats}; test ! -e /run/off || exit; done", stderr=subprocess.DEVNULL):
        refusal = cluster.run("storage", "add", "san", "--lun", wwid(), "--take-over", "--yes", check=False).stderr
        lab.exec("host1", "touch", "/run/off")
    assert "still uses" in refusal
    add_storage(cluster, "--take-over", "--yes")
    assert sh(lab, "host1", "cat s").stdout == "hi\n"
    sh(lab, "host1", "qemu-io -c 'write -P 7 0 9M' -c 'read -P 7 0 9M' a; qemu-img check a")
