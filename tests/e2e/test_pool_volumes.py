# SPDX-License-Identifier: GPL-2.0-or-later
"""A disk that is named as a volume of a libvirt pool is a disk like any other."""

import pytest

from backups import Backups
from local_disks import Writer

POOL = "/srv/vms/pool"


def on_volume(cluster, name, running):
    def edit(xml):
        cluster.lab.exec("host1", "virsh", "pool-refresh", "p")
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


@pytest.mark.hosts(1)
@pytest.mark.parametrize("running", [False, True])
def test_each_command_takes_a_volume(lab, cluster, running):
    def run(line):
        cluster.run(*line.split(), "--wait")

    lab.exec("host1", "mkdir", POOL, "/srv/vms/other")
    lab.exec("host1", "virsh", f"pool-define-as p dir --target {POOL}; pool-start p")
    Backups(cluster)
    db, web, mail = (on_volume(cluster, name, running) for name in ("db", "web", "mail"))

    run("vm backup db")
    run("vm clone db copy --folder /srv/vms" + " --live" * running)
    assert has(cluster, "copy", db.data)
    run("disk resize db vda +1M")
    assert has(cluster, "db", db.data + bytes(1 << 20))
    run("vm stop db --force")
    run("vm export db /srv/vms/db.tar")
    run("vm restore db --replace --yes")
    assert has(cluster, "db", db.data)

    run("vm snapshot-create web one" + " --with-memory" * running)
    before = bytes(web.data)
    run("vm start web")
    web.write()
    run("vm snapshot-revert web one --yes")
    run("vm snapshot-delete web one --yes")
    assert has(cluster, "web", before)

    run("disk move mail vda /srv/vms/other")
    assert has(cluster, "mail", mail.data) and not (lab.shared / "pool/mail.qcow2").exists()
