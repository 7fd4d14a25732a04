# SPDX-License-Identifier: GPL-2.0-or-later
"""Templates and their thin clones; clones of snapshots and of running VMs. The random administrator's model compares the data."""

from concurrent.futures import ThreadPoolExecutor
from functools import partial

import pytest

from administrator import actions, backup_actions, replica_actions, template_actions
from administrator.look import files_of, shared_path
from administrator.model import MIB
from administrator.two_sites import TwoSites
from holds import Hold
from labkit import PATIENCE, wait_until
from new_vms import FOLDER, KEY, cloud_image, file_of, folders, login_screen, prepare, refused


@pytest.fixture(autouse=True)
def no_kvm(monkeypatch):
    monkeypatch.setenv("LAB_NO_KVM", "1")


def steps(admin, *all_actions):
    for action in all_actions:
        admin.step(action)


def on(vm, action):
    """The action, with this VM wherever it has the choice."""
    def chosen(admin):
        pick = admin.pick
        admin.pick = lambda things: vm if vm in (choices := list(things)) else pick(choices)
        action(admin)
        del admin.pick
    return chosen


def with_thin_clone(admin):
    steps(admin, actions.add, actions.stop, template_actions.make_template, template_actions.clone_template)
    return admin.model.vms


@pytest.mark.telling
@pytest.mark.hosts(2)
def test_a_template_and_many_clones_at_once(lab, cluster):
    prepare(lab, cluster)
    refuse = partial(refused, lab, cluster)
    cluster.run("vm", "create", "gold", "--memory", "32M", "--disk", "8M", "--net", "br0", "--tag", "web", "--stopped", "--wait")
    base = cluster.json("vm", "show", "gold")["drives"][0]["source"]
    lab.exec("host1", "qemu-io", "-c", "write -P 7 0 8M", base)
    cluster.run("vm", "template", "gold")
    data = file_of(lab, "gold").read_bytes()
    cluster.run("vm", "start", "--tag", "web", "--wait")
    refuse("is a template", "start", "gold")
    refuse("is a template", "snapshot-create", "gold", "s")
    refuse("needs a disk of 8 MiB", "clone", "gold", "small", "--disk", "4M")
    refuse("more often", "clone", "gold", "more", "--disk", "8M", "--disk", "8M")
    refuse("has no snapshot", "clone", "gold", "then", "--snapshot", "s")
    assert "1 template" in cluster.run("status").stdout and not lab.guests()

    cluster.run("backup", "/srv/vms/night.backup")
    cluster.run("vm", "remove", "gold", "--wait")
    cluster.run("restore", "/srv/vms/night.backup", "gold", "--start", "--yes")
    cluster.wait_settled()
    assert cluster.vms()["gold"]["state"] == "template"

    names = [f"web{i}" for i in range(6)]
    with ThreadPoolExecutor(len(names)) as pool:
        list(pool.map(lambda name: cluster.run("vm", "clone", "gold", name, "--disk", "16M", "--memory", "48M", "--vcpus", "2", "--wait"),
                      names))
    cluster.run("vm", "clone", "gold", "whole", "--full", "--wait")
    assert cluster.json("vm", "show", "gold")["thin_clones"] == names
    for name in names:
        shown = cluster.json("vm", "show", name)
        assert (shown["templates"], shown["vm"]["mem_mib"], shown["vm"]["vcpus"]) == (["gold"], 48, 2)
        lab.exec("host2", "qemu-io", "-r", "-c", "read -P 7 0 8M", "-c", "read -P 0 8M 8M", shown["drives"][0]["source"])
        assert file_of(lab, name).stat().st_size < 1 << 20
    refuse("VM web0", "untemplate", "gold")
    refuse("VM web0", "remove", "gold", "--delete-disks", "--yes")
    for name in names:
        cluster.run("vm", "remove", name, "--delete-disks", "--yes", "--wait")
    assert folders(lab) == ["gold", "whole"] and file_of(lab, "gold").read_bytes() == data
    cluster.run("vm", "untemplate", "gold")
    cluster.run("vm", "remove", "gold", "--delete-disks", "--yes", "--wait")
    lab.exec("host2", "qemu-io", "-r", "-c", "read -P 7 0 8M", cluster.json("vm", "show", "whole")["drives"][0]["source"])


def test_a_thin_clone_does_all_that_other_vms_do(lab, cluster):
    admin = template_actions.WithTemplates(cluster, 1)
    template, vm = with_thin_clone(admin)
    base = shared_path(lab, admin.sight.file(template, "vda"))
    before = base.read_bytes(), base.stat().st_mtime_ns, base.stat().st_uid
    admin.step(template_actions.clone_template)
    sibling = admin.model.vms[-1]
    steps(admin, on(sibling, actions.stop), on(sibling, template_actions.delete), backup_actions.add_target)
    assert base.stat().st_uid == before[2] != 0, "libvirt has taken the base from the clone that still runs"
    admin.step(on(template, backup_actions.back_up))
    for action in (actions.migrate, backup_actions.back_up, actions.snapshot_create, actions.power_cut, actions.snapshot_revert,
                   actions.snapshot_delete, backup_actions.back_up, actions.stop, actions.export, actions.import_copy):
        admin.step(on(vm, action))
        assert not admin.refused and cluster.json("vm", "show", template.name)["thin_clones"] == [vm.name]
    admin.model.points = {point: then for point, then in admin.model.points.items() if then.name == vm.name}
    steps(admin, backup_actions.restore_in_place, template_actions.untemplate)
    assert template.state == "stopped" and (base.read_bytes(), base.stat().st_mtime_ns) == before[:2]


@pytest.mark.hosts(2)
def test_a_template_of_a_thin_clone_and_a_move_that_frees_its_clone(lab, cluster):
    prepare(lab, cluster)

    def show(name):
        return cluster.json("vm", "show", name)

    cluster.run("vm", "create", "gold", "--memory", "32M", "--disk", "2M", "--stopped", "--wait")
    for number, (name, clone) in enumerate((("gold", "silver"), ("silver", "web"))):
        lab.exec("host1", "qemu-io", "-c", f"write -P {number + 1} {number}M 1M", show(name)["drives"][0]["source"])
        cluster.run("vm", "template", name)
        cluster.run("vm", "clone", name, clone, "--wait")
    cluster.run("vm", "start", "web", "--wait")
    assert show("web")["templates"] == ["gold", "silver"]
    assert "is a template" in cluster.run("disk", "move", "gold", "vda", FOLDER, "--force", check=False).stderr
    cluster.run("disk", "move", "web", "vda", FOLDER, "--force", "--wait")
    cluster.run("vm", "snapshot-create", "web", "free", "--wait")
    for name in "silver", "gold":
        cluster.run("vm", "remove", name, "--delete-disks", "--yes", "--wait")
    lab.exec("host1", "qemu-io", "-r", "-U", "-c", "read -P 1 0 1M", "-c", "read -P 2 1M 1M", show("web")["drives"][0]["source"])


@pytest.mark.site_hosts(1, 1)
def test_a_thin_clone_is_replicated_whole(sites):
    admin = TwoSites(sites, 1)
    admin.formats = ["qcow2"]
    template, vm = with_thin_clone(admin)
    assert "is a template" in admin.cluster.run("replica", "add", template.name, "west", check=False).stderr
    steps(admin, on(vm, replica_actions.replica_add), replica_actions.compare_copies, replica_actions.handover_and_back)
    assert admin.cluster.json("vm", "show", vm.name)["templates"] == [template.name]


@pytest.mark.hosts(2)
def test_a_clone_has_its_own_cloud_init_and_needs_its_templates_storage(lab, cluster):
    prepare(lab, cluster)
    (lab.shared / "gold").mkdir()
    cluster.run("vm", "create", "gold", "--memory", "256M", "--image", cloud_image(lab, "small"), "--folder", "/srv/vms/gold",
                "--stopped", "--wait")
    cluster.run("vm", "template", "gold")
    cluster.run("vm", "clone", "gold", "web", "--disk", "1G", "--user", "tester", "--ssh-key", KEY, "--wait")
    cluster.run("vm", "snapshot-create", "web", "new", "--wait")
    cluster.run("storage", "add", "gold", "/srv/vms/gold", "--hosts", "host2")
    refused(lab, cluster, "gold", "start", "web", "host1")
    cluster.run("vm", "start", "web", "--wait")
    assert "boot 1, BIOS, 1024 MiB, key tester@example" in login_screen(lab, "web")


@pytest.mark.hosts(2)
def test_clones_of_a_snapshot_and_of_a_running_vm(lab, cluster):
    admin = template_actions.WithTemplates(cluster, 2)
    steps(admin, actions.add, actions.disk_add, actions.snapshot_create, template_actions.clone_snapshot, template_actions.clone_live)
    vm = admin.model.vms[0]

    def write(number, disk):
        lab.exec(admin.sight.host(vm), "virsh", "qemu-monitor-command", vm.name, "--hmp",
                 f'qemu-io -d /machine/peripheral/virtio-disk{disk}/virtio-backend "write -P {number} 0 64k"')

    # The guest counts on both disks in turn, so at any one instant the second is at most one behind.
    write(1, 0)
    write(1, 1)
    with ThreadPoolExecutor(1) as pool:
        cloning = pool.submit(cluster.run, "vm", "clone", vm.name, "busy", "--live", "--wait")
        for turn in range(4, 512):
            if not cloning.done():
                write(turn // 2, turn % 2)
        cloning.result()
    files = files_of(cluster.run("vm", "show", "busy", "--xml").stdout)
    first, second = (cells for cells, _ in admin.images.read([files["vda"], files["vdb"]]).values())
    assert first[0] - second[0] in (0, 1) and first[1:MIB] == vm.disks["vda"].cells[1:]


@pytest.mark.needs("tests/integration/vm_backup_faulty")
def test_the_original_of_a_live_clone_fails_over_during_the_copy(lab, cluster):
    admin = template_actions.WithTemplates(cluster, 1)
    steps(admin, actions.add)
    [vm] = admin.model.vms
    (lab.shared / "backups").mkdir(exist_ok=True)

    def clone_with_power_cut(admin):
        hold, host = Hold(lab, "make"), admin.sight.host(vm)
        cluster.host = next(other for other in lab.hosts if other != host)
        op = cluster.json("vm", "clone", vm.name, "copy", "--live")["op"]
        hold.host()
        actions.new_vm(admin, vm.copy("copy"))
        admin.guest_writes(vm, lab, host)
        lab.off(host)
        wait_until(lambda: set(lab.guests().get(vm.name, [host])) != {host}, 2 * PATIENCE, "the failover")
        hold.release()
        lab.on(host)
        cluster.run("op", "show", str(op), "--wait")
        cluster.wait_node(host, "online")
    admin.step(clone_with_power_cut)


@pytest.mark.hosts(1)
def test_a_clone_stays_in_its_storage_if_no_folder_is_named(lab, cluster):
    for name in "fast", "slow":
        (lab.shared / name).mkdir()
        cluster.run("storage", "add", name, f"/srv/vms/{name}")
    cluster.run("vm", "create", "gold", "--storage", "fast", "--memory", "32M", "--disk", "8M", "--stopped", "--wait")
    cluster.run("vm", "clone", "gold", "near", "--wait")
    cluster.run("set", "vm_folder", "/srv/vms/slow")
    cluster.run("vm", "clone", "gold", "far", "--wait")
    assert [len(list(lab.shared.glob(pattern))) for pattern in ("fast/near*", "slow/far*")] == [1, 1]
