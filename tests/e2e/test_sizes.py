# SPDX-License-Identifier: GPL-2.0-or-later
"""Sizes of disks and storages. tests/unit/test_usage.c has the ways in which files count."""

import re
import threading

from labkit import PATIENCE, wait_until
from support import bad_storage, bindfs, guests_on_extra

MIB = 1 << 20
SMALL = "/srv/small"
ALERTS = "/etc/hvcluster/alerts.d"


def disk(cluster, name, host="host1"):
    """The figures of the first disk. On a busy machine an answer can come without them."""
    return wait_until(lambda: cluster.json("disk", "list", name, host=host)["disks"][0]["usage"], PATIENCE, f"the figures of {name}")


def metric(cluster, name, host="host1", **labels):
    """The values of the samples with these labels."""
    found = re.findall(rf"^hvcluster_{name}{{(.*)}} (\d+)$", cluster.run("metrics", host=host).stdout, re.MULTILINE)
    return [int(value) for text, value in found if all(f'{key}="{wanted}"' in text for key, wanted in labels.items())]


def test_a_small_storage_fills_up(lab, cluster):
    """Only host1 has the storage, and host2 is asked."""
    def sh(script):
        return lab.exec("host1", "sh", "-ec", script).stdout.strip()

    def show():
        return cluster.json("storage", "show", "small", host="host2")["storages"][0]

    def fill(percent):
        """The use goes straight to the new figure: a probe that saw the storage empty would end the warning."""
        sh(f"""cd {SMALL}; touch filler; others=$(($(df -k --output=used . | tail -1) - $(du -k filler | cut -f1)))
            size=$((1024 * {percent} - others - 512))K; truncate -s $size filler; fallocate -l $size filler""")
        wait_until(lambda: show()["used_percent"] == percent, PATIENCE, f"{percent} % used")

    def alerts():
        return sh("cat /run/alerts").splitlines()

    def warned():
        return any("storage small is nearly full" in text for text in cluster.status()["warnings"])

    sh(f"""mkdir -p {SMALL} {ALERTS}; mount -t tmpfs -o size=100M,mode=755 none {SMALL}; touch /run/alerts
        echo '#!/bin/sh
        [ "$HVCLUSTER_OBJECT" != "storage small" ] || echo "$HVCLUSTER_TO" >>/run/alerts' >/run/note
        install -m 755 /run/note {ALERTS}/note
        cd {SMALL}; qemu-img create -q -f qcow2 gold.qcow2 1G; qemu-io -c 'write 0 4M' gold.qcow2
        for name in a b left; do qemu-img create -q -f qcow2 -F qcow2 -b gold.qcow2 $name.qcow2; done""")
    wait_until(lambda: cluster.json("alert", "list")["programs"], PATIENCE, "the alert program")
    cluster.run("set", "storage_warn_percent", 85)  # the default, but for ignore_full_machine()
    cluster.run("storage", "add", "small", SMALL, "--hosts", "host1")
    wait_until(lambda: show()["hosts"][0]["usable"], PATIENCE, "the first look")
    for name, path in zip("ab", lab.mkguest("a", "b", tiny=True)):
        sh(f"""sed -i "s|</devices>|<disk type='file'><driver type='qcow2'/><source file='{SMALL}/{name}.qcow2'/>\
            <target dev='vdz' bus='virtio'/></disk></devices>|" {path}""")
        cluster.run("vm", "add", path, "--stopped")
    cluster.run("vm", "start", "a", "--wait")

    gold, top = (int(sh(f"du -B1 {SMALL}/{name}.qcow2 | cut -f1")) for name in ("gold", "a"))
    for name in "ab":
        usage = disk(cluster, name, "host2")
        assert (usage["size_bytes"], usage["used_bytes"], usage["layers"], usage["storage"]) == (1024 * MIB, gold + top, 2, "small")
    found = show()
    assert found["usage"]["used_bytes"] == gold + 2 * top and found["usage"]["provisioned_bytes"] == 2048 * MIB
    assert 1948 * MIB < found["usage"]["overcommit_bytes"] < 1956 * MIB
    assert [file["path"] for file in found["usage"]["unneeded"]["files"]] == [f"{SMALL}/left.qcow2"]
    wait_until(lambda: re.search(r"vdz +1 GiB .* 2 +small", cluster.run("vm", "show", "b").stdout), PATIENCE, "the disk in vm show")
    assert re.search(r"left.qcow2 +image .*gold.qcow2", cluster.run("storage", "show", "small").stdout)
    wait_until(lambda: metric(cluster, "disk_used_bytes", vm="b", storage="small") == [gold + top], PATIENCE, "the disk's metric")
    wait_until(lambda: metric(cluster, "storage_size_bytes", "host2", storage="small") == [100 * MIB], PATIENCE, "the storage's metric")

    fill(86)
    wait_until(warned, PATIENCE, "the warning")
    assert "storage-nearly-full" in cluster.run("check", check=False).stdout
    assert metric(cluster, "storage_nearly_full", storage="small") == [1]
    for percent in (82, 87, 81):
        fill(percent)
        assert warned()
    cluster.run("set", "storage_warn_percent", "90")
    wait_until(lambda: "has room" in alerts(), PATIENCE, "the end of the alert")
    assert [line for line in alerts() if line in ("nearly full", "has room")] == ["nearly full", "has room"] and not warned()
    sh(f"test -e {SMALL}/left.qcow2")


def test_an_export_outwaits_a_storage_that_is_slow(lab, cluster):
    guests_on_extra(lab, cluster, ["far"])
    whole = wait_until(lambda: "size: 1M" in (text := cluster.run("export").stdout) and text, PATIENCE, "an export with the size")
    goes_on = threading.Timer(5, bindfs, (lab, "host1", "CONT"))
    bindfs(lab, "host1", "STOP")
    goes_on.start()
    try:
        assert cluster.run("export", host="host1").stdout == whole
    finally:
        goes_on.join()


def test_a_storage_that_hangs_costs_only_its_own_figures(lab, cluster):
    guests_on_extra(lab, cluster, ["far"])
    cluster.run(*"vm create near --memory 32M --disk 8M --folder /srv/vms --stopped --wait".split())

    # Each command has to return while the storage is stopped, before and after the host has noticed.
    def commands_return():
        assert cluster.json("vm", "show", "far")["vm"]["node"] == "host1"
        assert "hvcluster_node_vms" in cluster.run("metrics").stdout
        assert "srv-extra" in cluster.run("storage", "list").stdout
        return bad_storage(cluster)

    bindfs(lab, "host1", "STOP")
    try:
        wait_until(commands_return, 2 * PATIENCE, "the probe's word")
        assert disk(cluster, "far")["size_bytes"] == MIB, "another host measures"
        wait_until(lambda: metric(cluster, "disk_size_bytes") == [8 * MIB], 3 * PATIENCE, "the other disk alone")
        assert "/srv/extra" in cluster.json("storage", "show", "srv-vms")["storages"][0]["usage"]["unneeded"]["doubt"]
    finally:
        bindfs(lab, "host1", "CONT")
    wait_until(lambda: metric(cluster, "disk_size_bytes", vm="far") == [MIB], 3 * PATIENCE, "the figures again")
