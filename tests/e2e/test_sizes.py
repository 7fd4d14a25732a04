# SPDX-License-Identifier: GPL-2.0-or-later
"""Sizes of disks and storages. tests/unit/test_usage.c has the ways in which files count."""

import re

from labkit import PATIENCE, wait_until
from support import bad_storage, bindfs, guests_on_extra

MIB = 1 << 20


def disk(cluster, name, host="host1"):
    return cluster.json("disk", "list", name, host=host)["disks"][0]


def metric(cluster, name, host="host1", **labels):
    """The values of the samples with these labels."""
    found = re.findall(rf"^hvcluster_{name}{{(.*)}} (\d+)$", cluster.run("metrics", host=host).stdout, re.MULTILINE)
    return [int(value) for text, value in found if all(f'{key}="{wanted}"' in text for key, wanted in labels.items())]


def test_a_storage_that_hangs_costs_only_its_own_figures(lab, cluster):
    def without_figures():
        shown = cluster.json("vm", "show", "far")
        return shown["usage_error"] or shown["disks"][0]["error"]

    guests_on_extra(lab, cluster, ["far"])
    cluster.run(*"vm create near --memory 32M --disk 8M --folder /srv/vms --stopped --wait".split())
    assert disk(cluster, "far", "host2")["usage"]["size_bytes"] == MIB

    # Each command has to return while the storage is stopped, before and after the host has noticed.
    bindfs(lab, "host1", "STOP")
    try:
        for _ in range(2):
            wait_until(without_figures, PATIENCE, "vm show without figures")  # the kernel answers from its cache at first
            assert "hvcluster_node_vms" in cluster.run("metrics").stdout
            wait_until(lambda: bad_storage(cluster), PATIENCE, "the probe's word")
        wait_until(lambda: metric(cluster, "disk_size_bytes") == [8 * MIB], 3 * PATIENCE, "the other disk alone")
        assert "cannot be read" in cluster.run("disk", "list", "far").stdout
    finally:
        bindfs(lab, "host1", "CONT")
    wait_until(lambda: (disk(cluster, "far")["usage"] or {}).get("size_bytes") == MIB, PATIENCE, "the figures again")
