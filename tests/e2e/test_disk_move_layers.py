# SPDX-License-Identifier: GPL-2.0-or-later
"""`disk move` with snapshots, from a LUN, and under a guest that writes fast. drills/test_disk_move_steps.py has the kills."""

import subprocess

import pytest

from labkit import PATIENCE, wait_until
from moved_disks import Layered, Mover, contents, sources
from test_disk_move import OWN, image, refused, storages  # noqa: F401
from test_host_replica import cut, wait_protection, wait_round
from test_kept import TPM, Firmware, disk_xml, run, sh, with_nvram

pytestmark = pytest.mark.hosts(2)
OLD, NEW = "/srv/vms/old", "/srv/vms/new"


def test_snapshots_keep_their_bytes_through_moves(lab, cluster):
    vm = Layered(cluster, "web", "raw")
    vm.branch_out()
    qemu, count = lab.run("guests"), len(contents(lab))
    assert "old: drained" in run(cluster, "storage drain old --to new")
    assert lab.run("guests") == qemu and len(contents(lab)) == count and not contents(lab, folders=OLD)
    vm.write(vm.host)
    vm.verify()
    vm.do("migrate")
    vm.revert("warm")
    vm.do("stop", "--force")
    for words in ("old",), ("old", "--force"):
        vm.move(*words)
        vm.verify()
        assert len(contents(lab)) == count and not contents(lab, folders=NEW)
    for name in vm.sums:
        vm.revert(name)
    vm.move("new")
    vm.do("snapshot-delete", "--all")
    assert contents(lab) == {vm.disk} and vm.sum_of(vm.disk) == vm.sums["late"]


def test_a_full_target_and_a_cancel_leave_no_layer(lab, cluster):
    vm = Layered(cluster, "web")
    vm.branch_out()
    host, before = vm.host, contents(lab)
    sh(lab, host, f"mount -t tmpfs -o size=8m,mode=755 none {OWN}")
    refused(cluster, f"disk move web vda {OWN} --force", "no room")
    sh(lab, host, f"mount -o remount,size=64m {OWN}")
    op = cluster.json("disk", "move", "web", "vda", OWN, "--force", "--bandwidth", "64K")["op"]
    wait_until(lambda: any(file.endswith(".part") for file in contents(lab, host, OWN)), PATIENCE, "the copy has begun")
    sh(lab, host, f"head -c 64M /dev/zero >{OWN}/.filler || true")
    refused(cluster, f"op show {op}", "vda stays")
    assert not contents(lab, host, OWN)

    op = cluster.json("disk", "move", "web", "vda", "new", "--bandwidth", "64K")["op"]
    wait_until(lambda: any(file.endswith(".part") for file in contents(lab)), PATIENCE, "the copy has begun")
    cluster.run("op", "cancel", op)
    refused(cluster, f"op show {op}", "cancelled")
    [memory] = (file for file in before if file.endswith(".save"))
    sh(lab, host, f"mv {memory} /srv/vms/aside")
    refused(cluster, "disk move web vda new", "is missing")
    sh(lab, host, f"mv /srv/vms/aside {memory}")
    assert contents(lab) == before

    # A linked clone keeps only the layer that it lies on.
    base = vm.snapshot_files()["cold"]
    clone = Mover(cluster, "clone", base=base)
    assert f"{base} is kept (something else needs it)" in vm.move("new").stdout
    assert contents(lab, folders=OLD) == {base, clone.disk}
    vm.verify()


def test_a_thin_clone_keeps_a_template_that_the_target_has(lab, cluster):
    vm = Layered(cluster, "gold", folder=NEW)
    template = vm.disk
    run(cluster, "vm template gold")
    run(cluster, f"vm clone gold web --folder {OLD}")
    vm.name = "web"
    vm.take("one")
    vm.do("start")
    for storage, base in ("new", template), ("old", None):
        vm.write(vm.host)
        assert ("independent of its template" in vm.move(storage).stderr) == (not base)
        vm.verify()
        assert image(lab, vm.snapshot_files()["one"]).get("backing-filename") == base
        if not base:
            run(cluster, "vm untemplate gold")
            run(cluster, "vm remove gold --delete-disks --yes")
        vm.revert("one")
        assert (template in cluster.run("vm", "show", "web", "--xml").stdout) == bool(base)


def test_a_detached_disk_moves_and_ends_as_a_file_of_its_own(lab, cluster):
    vm = Layered(cluster, "web")
    vm.take("one")
    run(cluster, f"disk add web 8M file={OLD}/data.qcow2")
    sh(lab, "host1", f"qemu-io -c 'write -P 1 0 1M' {OLD}/data.qcow2")
    vm.take("two")
    sh(lab, "host1", f"qemu-io -c 'write -P 2 0 4k' {sources(cluster, 'web')['vdb']}")
    vm.revert("one")
    vm.do("start")
    vm.move("new")
    assert "old: drained" in run(cluster, "storage drain old --to new") and not contents(lab, folders=OLD)
    vm.revert("two")
    said = run(cluster, "vm snapshot-delete web --all")
    [kept] = contents(lab) - set(sources(cluster, "web").values())
    assert f"{kept} is kept" in said and not any("backing-filename" in image(lab, file) for file in contents(lab))
    for file, byte in (kept, 2), (sources(cluster, "web")["vdb"], 1):
        assert "failed" not in sh(lab, "host1", f"qemu-io -r -U -c 'read -P {byte} 0 4k' -c 'read -P 1 4k 1020k' {file}")


def twin_with_nvram(lab, cluster):
    """A clone has its NVRAM beside its disk."""
    sh(lab, "host1", "qemu-img create -f qcow2 /srv/vms/keeper.qcow2 8M; echo '#cloud-config' >/srv/vms/user-data")
    run(cluster, f"vm add {with_nvram(lab, 'keeper', TPM + disk_xml('/srv/vms/keeper.qcow2'))}")
    Firmware(cluster, "keeper").write("one")
    run(cluster, "vm stop keeper --force")
    run(cluster, f"vm clone keeper twin --folder {OLD} --cloud-init /srv/vms/user-data --start")
    return Firmware(cluster, "twin")


def test_the_nvram_follows_into_a_pool(lab, cluster, ceph):
    ceph.add_storage()
    vm = twin_with_nvram(lab, cluster)
    certificate = vm.certificate()
    run(cluster, "disk move twin all ceph")
    vm.write("two")
    vm.restart("host2")
    assert (vm.word(), vm.certificate()) == ("two", certificate) and not contents(lab)


def test_the_nvram_follows_at_the_next_start_and_snapshots_find_it(lab, cluster):
    vm = twin_with_nvram(lab, cluster)
    certificate = vm.certificate()
    run(cluster, "vm snapshot-create twin warm --with-memory")
    assert "next start" in run(cluster, "disk move twin all new")
    refused(cluster, "storage drain old --to new", "not drained")
    assert contents(lab, folders=OLD) == {vm.nvram()}
    vm.write("two")
    vm.restart("host2")
    assert vm.word() == "two" and not contents(lab, folders=OLD)
    for option in "", "--without-memory":
        run(cluster, f"vm snapshot-revert twin warm {option}")
        assert (vm.word(), vm.certificate()) == ("one", certificate) and vm.nvram().startswith(NEW)
        assert len(sources(cluster, "twin")) == 2 and not contents(lab, folders=OLD)
    run(cluster, f"vm clone twin third --snapshot warm --folder {NEW} --start")
    assert Firmware(cluster, "third").word() == "one"


@pytest.mark.parametrize("layers", [False, True], ids=["flat", "layers"])
def test_a_move_ends_although_the_guest_writes_faster(lab, cluster, layers):
    vm = Layered(cluster, "web")
    if layers:
        vm.take("one")
    vm.do("start", "host1")
    vm.guest_does("host1", "write -P 9 64M 48M")
    op = cluster.json("disk", "move", "web", "vda", "new", "--bandwidth", "4M")["op"]

    def outrun():
        vm.guest_does("host1", "write -P 9 64M 48M")
        return "slowing the guest" in " ".join(cluster.run("op", "list").stdout.split())
    wait_until(outrun, 4 * PATIENCE, "the mirror blocks writes", step=1)
    wait_until(lambda: "<mirror" in (xml := sh(lab, "host1", "virsh dumpxml web")) and "'abort'" not in xml, PATIENCE, "the second mirror")
    vm.guest_does("host1", "write -P 255 17M 512")      # the rest of this cluster must come from the base
    wait_until(lambda: not outrun(), 4 * PATIENCE, "the copy has ended", step=1)
    run(cluster, f"op show {op}")
    vm.write("host1")
    vm.verify()
    assert "failed" not in sh(lab, "host1", f"qemu-io -r -U -c 'read -P 9 64M 48M' {vm.disk}") and not contents(lab, folders=OLD)


@pytest.fixture(name="lun")
def loop_device(lab, tmp_path):
    (tmp_path / "lun").write_bytes(bytes(16 << 20) + b"\xff" * (16 << 20))
    device = subprocess.check_output(["losetup", "-f", "--show", tmp_path / "lun"], text=True).strip()
    try:
        numbers = subprocess.check_output(["stat", "-c", "0x%t 0x%T", device], text=True).strip()
        for host in lab.hosts:
            sh(lab, host, f"mknod {device}.lun b {numbers}")
        yield f"{device}.lun"
    finally:
        subprocess.run(["losetup", "-d", device], check=True)


def move_off_lun(cluster, lun, storage, ceph=None):
    for name in "stopped", "running":
        vm = Mover(cluster, name, "raw", lun=lun)
        refused(cluster, f"disk move {name} all {storage}", "name its disk")
        if name == "running":
            vm.do("start", "host1")
            vm.write("host1")
        assert f"{lun} is kept" in vm.move(storage).stdout and vm.disk != lun
        vm.do("start")
        vm.write(vm.host)
        vm.verify(ceph)
        assert "failed" not in sh(cluster.lab, "host1", f"qemu-io -f raw -r -c 'read -P 255 16M 16M' {lun}")


def test_the_data_of_a_lun_moves_to_a_file(cluster, lun):
    move_off_lun(cluster, lun, "new")


def test_ceph_takes_the_data_of_a_lun_and_no_snapshots(lab, cluster, lun, ceph):
    ceph.add_storage()
    move_off_lun(cluster, lun, "ceph", ceph)
    Mover(cluster, "web")
    for name, storage in ("web", "ceph"), ("running", "new"):
        run(cluster, f"vm snapshot-create {name} one")
        refused(cluster, f"disk move {name} all {storage}", "snapshot remove")
    assert len(ceph.images()) == 2 and not contents(lab, folders=NEW)


@pytest.mark.hosts(3)
def test_a_replica_follows_to_another_local_storage(lab, cluster):
    for name in "one", "two":
        for host in lab.hosts:
            sh(lab, host, f"mkdir /var/{name}")
        cluster.run("storage", "add", name, f"/var/{name}", "--local")
    vm = Mover(cluster, "db", folder="/var/one")
    vm.do("start", "host1")
    run(cluster, "replica add db host2 --max-loss 10m")
    vm.do("snapshot-create", "one")
    refused(cluster, "disk move db vda new", "stay on local storage")
    assert "not protected" in vm.move("two").stderr
    vm.write("host1")
    wait_round(cluster)
    wait_protection(cluster, "protected")
    assert not any(contents(lab, host, "/var/one") for host in lab.hosts)

    [copy] = (file for file in contents(lab, "host2", "/var/two") if file.endswith("/vda.qcow2"))
    vm.write("host1")
    assert "compared with the disks" in vm.move("two", "--force").stderr
    vm.write("host1")
    wait_round(cluster)
    wait_protection(cluster, "protected")
    assert copy in contents(lab, "host2", "/var/two")
    cluster.host = "host3"
    cut(cluster, "host1")
    assert cluster.wait_running(["db"], 3 * PATIENCE)["db"]["node"] == "host2"
    reads = " ".join(f"-c 'read {vm.record(number)}'" for number in (1, 2, 3))
    assert "failed" not in sh(lab, "host2", f"qemu-io -r -U {reads} -c 'read -P 255 16M 16M' {vm.disk}")
