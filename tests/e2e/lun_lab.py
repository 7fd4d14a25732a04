# SPDX-License-Identifier: GPL-2.0-or-later
"""A storage on the lab's LUNs, with real LVM. tests/lab/labmapper stands in for the device mapper."""

import contextlib
import json
import os
import subprocess
from pathlib import Path

import pytest

from drills.phases import processes
from labkit import PATIENCE, wait_until

LUN_MIB = 2048
PLACE = "/var/lib/hvcluster-lun/san"
DEVICES = "/run/hvcluster-lun/dev/san"
with_lun = pytest.mark.luns(1, mib=LUN_MIB)
# Stops before or after the verb that /run/stop-lvm names, for as long as that file exists.
STOPPING_LVM = """#!/bin/sh
stop() { while grep -qsx "$1" /run/stop-lvm; do touch /run/lvm-stopped; sleep 0.1; done; }
stop "before $1"
/usr/sbin/lvm "$@" || exit
stop "after $1"
"""


def wwid(number=1):
    return f"36001405{number:025}"


def lun_file(lab, number=1):
    return Path(f"/var/lib/hvlab/{lab.name}/lun{number}.img")


def add_storage(cluster, *options):
    return cluster.run("storage", "add", "san", "--lun", wwid(), *options)


def lvm(lab, verb, *words, host="host1", devices=""):
    """LVM's own view, without the product."""
    devices = devices or ",".join(lab.exec(host, "sh", "-c", "echo /dev/lun?").stdout.split())
    config = 'global{activation=0 system_id_source="lvmlocal"} local{system_id="hvcluster"} backup{backup=0 archive=0}'
    return lab.exec(host, "lvm", verb, "--devices", devices, "--driverloaded", "n", "--config", config, *words).stdout


def volumes(lab, host="host1", devices=""):
    """{name: bytes}. A file's volume is "v" and its inode number."""
    lines = lvm(lab, "lvs", "--readonly", "--noheadings", "--units", "b", "--nosuffix", "-o", "name,size", host=host,
                devices=devices).splitlines()
    return {name: int(size) for name, size in map(str.split, lines) if name != "catalog"}


def group(lab):
    """Its size without the catalog, and what is free."""
    free = int(lvm(lab, "vgs", "--readonly", "--noheadings", "--units", "b", "--nosuffix", "-o", "free"))
    return free + sum(volumes(lab).values()), free


def reserve(lab):
    size = group(lab)[0]
    return max(size // 50, min(size // 16, 1 << 30))


def leave_free(lab, free):
    mib = (group(lab)[1] - free) // (4 << 20) * 4
    lab.exec("host1", "sh", "-ec", f"cd {PLACE}; truncate -s {mib}M ballast; dd if=/dev/zero of=ballast bs=1M count=1 seek={mib - 1}")


def spare_of_layers(lab):
    top, sizes = mounted_on(lab, "host1"), volumes(lab)
    for file in top.rglob("*"):
        if file.is_file() and file.open("rb").read(4) == b"QFI\xfb":
            alone = {"driver": "qcow2", "backing": None, "file": {"filename": f"{PLACE}/{file.relative_to(top)}"}}
            done = lab.exec("host1", "qemu-img", "check", "-U", "--output=json", f"json:{json.dumps(alone)}", check=False)
            found = json.loads(done.stdout)
            assert not found.get("corruptions")
            yield sizes[f"v{file.stat().st_ino}"] - found["image-end-offset"]


def active(lab, host):
    """The files that are devices on this host."""
    return set(lab.exec(host, "find", DEVICES, "-type", "b", "-printf", "%P\n", check=False).stdout.split())


def mounted_on(lab, host, path=PLACE):
    """A path within a host's mounts, as seen from here."""
    return Path(f"/proc/{processes(lab, host, 'corosync')[0]}/root{path}")


def open_in_guests(lab, folder):
    """What any QEMU has open below the folder."""
    found = set()
    for line in lab.run("guests").splitlines():
        for descriptor in Path(f"/proc/{line.split()[2]}/fd").glob("*"):
            with contextlib.suppress(FileNotFoundError):
                found.add(os.readlink(descriptor))
    return {path for path in found if path.startswith(folder)}


def stop_in_lvm(lab, host, moment, script):
    lab.exec(host, "sh", "-ec", f"cat >/run/lab/bin/lvm; chmod +x /run/lab/bin/lvm; rm -f /run/lvm-stopped; echo {moment} >/run/stop-lvm",
             stdin=STOPPING_LVM)
    running = lab.start(host, "sh", "-c", f"cd {PLACE}; {script}", stderr=subprocess.DEVNULL)
    wait_until(lambda: not lab.exec(host, "test", "-e", "/run/lvm-stopped", check=False).returncode, PATIENCE, f"lvm stops {moment}")
    return running


def kill_server(lab, host):
    lab.signal(host, "lun-server")
