# SPDX-License-Identifier: GPL-2.0-or-later
"""io_uring, metadata caches and subclusters, as the running VMs have them."""

import json
from concurrent.futures import ThreadPoolExecutor
from xml.etree import ElementTree

import pytest

from labkit import PATIENCE, wait_until
from moved_disks import add_storages, sources
from test_kept import run, sh

pytestmark = pytest.mark.hosts(2)
CREATE = "vm create db --folder /srv/vms --memory 32M --stopped --disk"


def live(cluster, target="vda", vm="db"):
    domain = ElementTree.fromstring(sh(cluster.lab, cluster.vms()[vm]["node"], f"virsh dumpxml {vm}"))
    return domain.find(f"devices/disk/target[@dev='{target}']/..")


def caches(cluster, target="vda", vm="db"):
    """In MiB, from the top of the chain down."""
    assert "metadata_cache" not in cluster.run("vm", "show", vm, "--xml").stdout
    return [int(size.text) >> 20 for size in live(cluster, target, vm).iter("max_size")]


def has_subclusters(cluster, vm="db"):
    info = json.loads(sh(cluster.lab, "host1", f"qemu-img info -U --output=json {sources(cluster, vm)['vda']}"))
    return info["format-specific"]["data"]["extended-l2"]


def do(cluster, *lines):
    for line in lines:
        run(cluster, line)


def write(cluster, pattern):
    for command in f"write -P {pattern} {pattern * 8}k 4k", "flush":
        cluster.lab.exec(cluster.vms()["db"]["node"], "virsh", "qemu-monitor-command", "--hmp", "db",
                         f'qemu-io -d /machine/peripheral/virtio-disk0/virtio-backend "{command}"')


def check(cluster, *patterns, vm="db"):
    cluster.lab.exec("host1", "qemu-io", "-r", "-U", *(f"-cread -P {n} {n * 8}k 4k" for n in patterns), sources(cluster, vm)["vda"])


def test_a_large_disk_keeps_its_cache_through_snapshots_and_moves(lab, cluster):
    add_storages(cluster)
    do(cluster, f"{CREATE} 256G", "vm start db host1", "disk add db 512G")
    started = sh(lab, "host1", "cat /var/log/libvirt/qemu/db.log")
    assert '"aio":"io_uring"' in started and '"free-page-reporting":true' in started
    assert caches(cluster) == [] and caches(cluster, "vdb") == [72] and live(cluster, "vdb").find("driver").get("io") == "io_uring"
    write(cluster, 1)
    do(cluster, "disk resize db vda 1T", "vm stop db --force", "vm start db host1", "vm snapshot-create db one --with-memory")
    assert caches(cluster) == [136, 136] and has_subclusters(cluster)
    do(cluster, "vm snapshot-revert db one")
    assert caches(cluster) == [136, 136] and has_subclusters(cluster)
    write(cluster, 2)
    do(cluster, "vm snapshot-create db two", "vm stop db --force", "vm start db host1", "vm migrate db host2")
    assert caches(cluster) == [136, 136, 136]
    write(cluster, 3)
    do(cluster, "vm snapshot-delete db one", "vm snapshot-delete db two", "disk move db vda new")
    assert caches(cluster) == [136]
    check(cluster, 1, 2, 3)


def test_a_thin_clone_that_has_grown_keeps_its_small_base(cluster):
    do(cluster, f"{CREATE} 16M", "vm start db")
    write(cluster, 1)
    do(cluster, "vm stop db --force", "vm template db", "vm clone db thin --folder /srv/vms --disk 1T")
    assert has_subclusters(cluster, "thin")
    do(cluster, "vm snapshot-create thin one", "vm start thin")
    assert caches(cluster, vm="thin") == [136, 136]
    assert live(cluster, vm="thin").find("backingStore/backingStore/source").get("file") == sources(cluster, "db")["vda"]
    check(cluster, 1, vm="thin")


def test_copy_on_read_never_meets_subclusters(lab, cluster):
    do(cluster, f"{CREATE} 16M", "vm snapshot-create db one")
    xml = cluster.run("vm", "show", "db", "--xml").stdout
    (lab.shared / "edit.xml").write_text(xml.replace(" discard=", ' copy_on_read="on" discard='))
    do(cluster, "vm edit db /srv/vms/edit.xml", "vm start db")
    assert has_subclusters(cluster) and not live(cluster).find("driver").get("copy_on_read")
    do(cluster, "vm stop db --force", "vm snapshot-create db plain", "vm start db")
    assert not has_subclusters(cluster)
    do(cluster, "vm snapshot-delete db plain")      # the running guest goes down to the subclusters
    assert has_subclusters(cluster) and not live(cluster).find("driver").get("copy_on_read")
    do(cluster, "vm stop db --force", "vm snapshot-delete db one", "vm start db", "vm snapshot-create db two")
    assert not has_subclusters(cluster) and live(cluster).find("driver").get("copy_on_read") == "on"


def test_a_host_without_io_uring_starts_the_vm_with_threads(lab, cluster):
    setting = "/proc/sys/kernel/io_uring_disabled"
    if lab.exec("host2", "test", "-e", setting, check=False).returncode:
        pytest.skip("this kernel cannot disable io_uring")
    sh(lab, "host2", f"echo 2 >/run/disabled; mount --bind /run/disabled {setting}")        # only in this host's namespace
    do(cluster, f"{CREATE} 16M", "vm start db host1")
    done = cluster.run("vm", "migrate", "db", "host2", "--wait", check=False)
    assert done.returncode and "kernel.io_uring_disabled" in done.stderr, done
    do(cluster, "vm stop db --force", "vm start db host2")
    assert not live(cluster).find("driver").get("io")


def test_a_large_disk_moves_to_ceph_and_back(cluster, ceph):
    ceph.add_storage()
    do(cluster, f"{CREATE} 264G", "vm start db")
    assert caches(cluster) == [41]
    write(cluster, 1)
    do(cluster, "vm stop db --force", "disk move db vda ceph", "vm start db")
    assert caches(cluster) == []
    write(cluster, 2)
    do(cluster, "disk move db vda /srv/vms")
    assert caches(cluster) == [41] and live(cluster).find("driver").get("io") == "io_uring"
    check(cluster, 1, 2)


HOLD_COMPARISON = """cp /usr/bin/qemu-img /run/qemu-img.real
cat >/run/qemu-img <<'END'
#!/bin/sh
if [ "$1" = compare ] && mv /srv/vms/hold /srv/vms/held 2>/dev/null; then
    while [ -e /srv/vms/held ]; do sleep 0.1; done
fi
exec /run/qemu-img.real "$@"
END
chmod +x /run/qemu-img
mount -n --bind /run/qemu-img /usr/bin/qemu-img
"""


@pytest.mark.hosts(1)
def test_a_stopped_disk_of_terabytes_is_compared_with_its_image_in_ceph(lab, cluster, ceph):
    def move_with_stray_block(place):
        before = sources(cluster, "db")
        (lab.shared / "hold").touch()
        with ThreadPoolExecutor() as pool:
            move = pool.submit(cluster.run, "disk", "move", "db", "vda", place, "--wait", check=False)
            wait_until((lab.shared / "held").exists, PATIENCE, "the copy is made")
            image, = (name for name in ceph.images() if name.startswith("db-"))
            ceph.rbd("bench", "--io-type=write", "--io-pattern=rand", "--io-size=4K", "--io-total=4K", "--io-threads=1", f"vms/{image}")
            (lab.shared / "held").unlink()
        assert move.result().returncode and "differs from its original" in move.result().stderr
        assert sources(cluster, "db") == before

    ceph.add_storage()
    lab.exec("host1", "sh", "-ec", HOLD_COMPARISON)
    do(cluster, f"{CREATE} 2T", "vm start db")
    write(cluster, 1)
    do(cluster, "vm stop db --force")
    move_with_stray_block("ceph")
    do(cluster, "disk move db vda ceph")
    move_with_stray_block("/srv/vms")
    do(cluster, "disk move db vda /srv/vms")
    check(cluster, 1)
    assert not sh(lab, "host1", "ls /tmp | grep hvcluster-compare || true")
