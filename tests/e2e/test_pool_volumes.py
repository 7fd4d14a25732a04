# SPDX-License-Identifier: GPL-2.0-or-later
"""A disk that is named as a volume of a libvirt pool is a disk like any other."""

import pytest

from backups import Backups
from labkit import PATIENCE, wait_until
from local_disks import Writer
from test_kept import TPM, Firmware, disk, guest, refused, run, sh

pytestmark = pytest.mark.hosts(1)
POOL = "/srv/vms/pool"
VM_FILES = "/run/lab/build/libexec/vm-files"


@pytest.fixture(autouse=True)
def pool(lab, cluster):
    lab.exec("host1", "mkdir", POOL, "/srv/vms/other")
    for host in lab.hosts:
        lab.exec(host, "virsh", f"pool-define-as p dir --target {POOL}; pool-start p")


def volume_xml(pool, volume, more=""):
    return (f"<disk type='volume' {more}><driver type='raw' cache='none'/><source pool='{pool}' volume='{volume}'/>"
            "<target dev='vdb' bus='virtio'/></disk>")


def on_volume(cluster, name, running):
    def edit(xml):
        return xml.replace(f"file='{POOL}/", "pool='p' volume='").replace("disk type='file' device='disk'", "disk type='volume'")

    vm = Writer(cluster, name, f"{POOL}/{name}.qcow2", edit=edit)
    vm.write()
    if not running:
        cluster.run("vm", "stop", name, "--force", "--wait")
    return vm


def has(cluster, name, data):
    [source] = [disk["source"] for disk in cluster.json("disk", "list", name)["disks"] if disk["target"] == "vda"]
    cluster.lab.exec("host1", "qemu-img", "convert", "-U", source if source.startswith("/") else f"{POOL}/{source}", "/srv/vms/contents")
    return (cluster.lab.shared / "contents").read_bytes() == data


@pytest.mark.parametrize("running", [False, True])
def test_each_command_takes_a_volume(lab, cluster, running):
    Backups(cluster)
    db, web, mail = (on_volume(cluster, name, running) for name in ("db", "web", "mail"))

    run(cluster, "vm backup db")
    run(cluster, "vm clone db copy --folder /srv/vms" + " --live" * running)
    assert has(cluster, "copy", db.data)
    run(cluster, "disk resize db vda +1M")
    assert has(cluster, "db", db.data + bytes(1 << 20))
    run(cluster, "vm stop db --force")
    run(cluster, "vm export db /srv/vms/db.tar")
    run(cluster, "vm restore db --replace --yes")
    assert "pool/db.qcow2" not in sh(lab, "host1", "virsh vol-list p")
    assert has(cluster, "db", db.data)
    run(cluster, "trash restore db --as former")
    assert has(cluster, "former", db.data + bytes(1 << 20))

    run(cluster, "vm snapshot-create web one" + " --with-memory" * running)
    before = bytes(web.data)
    run(cluster, "vm start web")
    web.write()
    run(cluster, "vm snapshot-revert web one --yes")
    run(cluster, "vm snapshot-delete web one --yes")
    assert has(cluster, "web", before)

    run(cluster, "disk move mail vda /srv/vms/other")
    assert has(cluster, "mail", mail.data) and not (lab.shared / "pool/mail.qcow2").exists()
    assert "mail.qcow2" not in sh(lab, "host1", "virsh vol-list p")


def test_a_volume_is_a_template_and_is_deleted_when_nothing_needs_it(lab, cluster):
    db = on_volume(cluster, "db", running=False)
    assert cluster.json("disk", "list", "db")["disks"][0]["own_file"]
    run(cluster, "vm template db")
    run(cluster, "vm clone db thin --folder /srv/vms")
    assert has(cluster, "thin", db.data) and cluster.json("vm", "show", "db")["thin_clones"] == ["thin"]
    for line in "vm untemplate db", "vm remove db --delete-disks --yes":
        assert "VM thin" in refused(cluster, line)
    run(cluster, "vm remove thin --delete-disks --yes")
    assert has(cluster, "db", db.data)
    for line in "vm remove db --delete-disks --yes", "trash restore db":
        run(cluster, line)
    assert has(cluster, "db", db.data)
    run(cluster, "vm remove db --delete-disks --yes")
    assert not (lab.shared / "pool/db.qcow2").exists()

    sh(lab, "host1", "virsh vol-create-as p db.qcow2 1M")
    run(cluster, f"vm add {guest(lab, 'web', volume_xml('p', 'db.qcow2'))} --stopped")
    run(cluster, "disk add web 8M")
    run(cluster, "disk remove web vdb --delete --yes")
    assert [file.name[:4] for file in (lab.shared / "pool").glob("*.qcow2")] == ["web-"]
    sh(lab, "host1", "virsh vol-create-as p db.qcow2 1M")

    # libvirt stops a pool whose refresh meets a damaged image.
    sh(lab, "host1", f"cd {POOL}; qemu-img create -f qcow2 damaged 1M; truncate -s 50 damaged")
    run(cluster, "vm remove web --delete-disks --yes")
    assert sh(lab, "host1", "virsh pool-list --name") == "p"


@pytest.mark.hosts(3)
def test_a_volume_that_one_host_has_made_migrates_and_fails_over(lab, cluster):
    sh(lab, "host1", "virsh vol-create-as p db.raw 1M")
    run(cluster, f"vm add {guest(lab, 'db', volume_xml('p', 'db.raw'))} --stopped")
    run(cluster, "vm start db host1")
    assert "cannot leave" not in cluster.run("what-if", "drain", "host1").stdout

    def unlist(host, meanwhile=":"):
        return sh(lab, host, f"mv {POOL}/db.raw /srv/vms; virsh pool-refresh p; {meanwhile}; mv /srv/vms/db.raw {POOL}")

    assert "volume p/db.raw" in unlist("host2", "hvcluster vm migrate db host2 --dry-run 2>&1 || :")
    wait_until(lambda: cluster.run("vm", "migrate", "db", "host2", "--dry-run", check=False).returncode == 0, PATIENCE, "the volume")
    run(cluster, "vm migrate db host2")
    run(cluster, "vm stop db --force")
    unlist("host2")
    run(cluster, "vm start db host2")
    lab.off("host2")
    wait_until(lambda: cluster.wait_running(["db"], 3 * PATIENCE)["db"]["node"] != "host2", 3 * PATIENCE, "the failover")


def test_a_volume_that_is_a_device_is_left_out_only_on_request(lab, cluster):
    """The lab has no LVM or iSCSI. Of a stopped VM's pool the cluster reads only this file."""
    for kind in "logical", "iscsi":
        lab.exec("host1", "tee", f"/run/libvirt/storage/{kind}.xml",
                 stdin=f"<poolstate><pool type='{kind}'><target><path>/dev/vg</path></target></pool></poolstate>")
        for name, more in (kind, ""), (f"no-{kind}", "snapshot='no'"):
            run(cluster, f"vm add {guest(lab, name, disk(lab, name) + volume_xml(kind, name, more))} --stopped")
        assert "snapshot='no'" in refused(cluster, f"vm snapshot-create {kind} one")
        assert "must be files" in refused(cluster, f"vm template {kind}")
        assert f"1 file deleted; volume {kind} of pool {kind} is kept" in run(cluster, f"vm remove {kind} --delete-disks --purge --yes")
        assert "vdb" in run(cluster, f"vm snapshot-create no-{kind} one")
        assert "pool=" in cluster.run("vm", "show", f"no-{kind}", "--xml").stdout


def test_the_step_that_changes_the_first_file_takes_the_tpm_along(lab, cluster):
    sh(lab, "host1", "install -d -o tss -g tss /var/lib/swtpm-localca; virsh vol-create-as p db.raw 1M")
    run(cluster, f"vm add {guest(lab, 'db', TPM + volume_xml('p', 'db.raw') + disk(lab, 'db'))}")
    vm = Firmware(cluster, "db")
    key = bytes.fromhex(vm.certificate())
    vm.wait_copied(key)
    run(cluster, "vm stop db --force")
    # From here on no host moves the copy by itself.
    (lab.shared / "idle").write_text('#!/bin/sh\n[ "$1" = firmware-sync ] || exec /run/vm-files "$@"\n')
    sh(lab, "host1", f"install {VM_FILES} /srv/vms/idle /run; mount -n --bind /run/idle {VM_FILES}")
    former, copy = (lab.shared / folder / f"{vm.uuid}.firmware" for folder in ("", "pool"))
    run(cluster, "vm snapshot-create db one")
    assert key in copy.read_bytes()
    former.unlink()
    run(cluster, "vm snapshot-delete db one --yes")
    run(cluster, "disk remove db vdb")
    assert key in former.read_bytes()
